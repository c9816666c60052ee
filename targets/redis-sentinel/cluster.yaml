# yaml-language-server: $schema=../schema.json
driver: redis-sentinel
about: Redis with one primary and two replicas; Sentinel (port 26379, group `main`) handles failover
nodes: "{n}"
private-tmp: true
operations: [read, write, cas, delete]
failover-allowance: 6s
repair-time: 15s                     # until the sentinels have demoted the old primary
settings:
  read: [primary, replica]       # replica: read from the client's node
  wait: ["0", "1", 0 to 8]       # replicas that must acknowledge each write (WAIT)
  min-replicas: ["0", "1", 0 to 8]  # min-replicas-to-write
  appendonly: ["no", "yes"]      # append-only file (AOF)
  appendfsync: [everysec, always, "no"]  # fsync policy of the AOF
  lock: [compare-and-set, set-nx]  # set-nx: SET NX PX, without a fencing token
  n: [3, 4, 5, 7, 3 to 9]        # nodes
  save: [default, "off"]         # off: no snapshots (RDB), not even at a clean shutdown
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { save: "off" }, flags: [--save, ""] }
  - { setting: { timers: vendor }, sysctl: {}, failover-allowance: 40s }
claim:
  verdict: AP
  says: "availability, as a cache"
  vendor: "asynchronous replication; acknowledged writes can be lost"
matrix:
  - { expect: neither, loses: true, workload: register-replica-first, vendor-default: true }
  - { set: { min-replicas: "1" }, expect: neither, loses: true, workload: register-replica-first }
  - { set: { wait: "1" }, expect: neither, loses: true, workload: register-replica-first }
  - { set: { wait: "1", min-replicas: "1" }, expect: neither, loses: true, workload: register-replica-first }
  - { set: { read: replica }, expect: neither, loses: true, workload: register-replica-first }
needs:
  - { program: redis-server, debian: redis-server }
  - { program: redis-cli, debian: redis-tools }
versions:
  conda: redis-server
  supported: "7.0.0.."           # for `bind-source-addr`
  programs: [redis-server, redis-cli]
  # https://redis.io/docs/latest/operate/oss_and_stack/install/upgrade/cluster
  upgrades: { "7..8": "7..8" }
lists:
  addresses: { each: "{ip}", join: " " }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  redis.conf: |
    port 6379
    bind {ip}
    bind-source-addr {ip}
    protected-mode no
    dir {data}
    min-replicas-to-write {min-replicas}
    min-replicas-max-lag 2
    repl-diskless-sync-delay 0
    appendonly {appendonly}
    appendfsync {appendfsync}
  # Sentinel rewrites this file.
  sentinel.conf: |
    port 26379
    bind {ip}
    sentinel announce-ip {ip}
    protected-mode no
    dir {data}
beside:
  # The port is taken if the `start` of a target with `extends` runs its own sentinel.
  sentinel: >
    redis-server {data}/sentinel.conf --sentinel; status=$?;
    redis-cli -h {ip} -p 26379 ping > /dev/null 2>&1 && exec sleep infinity; exit $status
start: exec redis-server {data}/redis.conf
options:
  redis:
    like: redis
    file: redis.conf
    settings: { save: save, min-replicas-to-write: min-replicas, appendonly: appendonly, appendfsync: appendfsync }
    timers: { min-replicas-max-lag: 10, repl-diskless-sync-delay: 5 }
    read-back: redis-cli -e -h {ip} config get '*' | paste - - | grep -v ^notify-keyspace-events
  sentinel:
    syntax: sentinel
    apply: redis-cli -e -h {ip} -p 26379 sentinel set main
    names: [down-after-milliseconds, failover-timeout, parallel-syncs, quorum, master-reboot-down-after-period]
    reserved: [monitor, myid, "known-*", "*-epoch", "auth-*", "sentinel-*", "*-script",
      deny-scripts-reconfig, "announce-*", resolve-hostnames, rename-command]
    aliases: { primary-reboot-down-after-period: master-reboot-down-after-period }
    sets: { down-after-milliseconds: 2000, failover-timeout: 2000 }
    timers: { down-after-milliseconds: 30000, failover-timeout: 180000 }
    read-back: redis-cli -e -h {ip} -p 26379 sentinel master main | paste - -
record:
  redis: [min-replicas-to-write, min-replicas-max-lag, appendonly, appendfsync]
  sentinel: [down-after-milliseconds, failover-timeout, quorum]
  clients: [read, wait]
# After a split vote, a sentinel waits for twice the `failover-timeout`.
failover-timers:
  detection: { down-after-milliseconds: 1ms }
  retry: { failover-timeout: 2ms }
  allowed: 2s
remedies:
  - symptom: lost-writes
    behaviour: Redis documents that a failover can lose writes
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
    setting: min-replicas
    from: "0"
    to: "1"
    effect: bounds
    caveat: The bound is `min-replicas-max-lag`, unless the old primary still reaches a replica
    price: a primary without a replica refuses writes
    apply: Run `CONFIG SET min-replicas-to-write 1` and `CONFIG REWRITE` on every server
    apply-in-container: Run `CONFIG SET min-replicas-to-write 1` on every server, and add `--min-replicas-to-write 1` to its container's command for the next start. Do not recreate the container for this, which can lose its data
  - symptom: lost-writes
    behaviour: Redis documents that a failover can lose writes
    source: https://redis.io/docs/latest/commands/wait/
    setting: wait
    from: ["0", unset]
    to: "1"
    effect: prevents
    caveat: The client must send WAIT on the connection of the write, give it a timeout and check its result. It is still not linearizable, and other failovers may lose writes
    price: each write is followed by WAIT, which times out without a replica
  - symptom: lost-writes
    faults: [kill]
    behaviour: Redis documents that a crash loses all writes since the last snapshot
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
    setting: appendonly
    from: "no"
    to: "yes"
    disables: { appendfsync: always }
    effect: prevents
    caveat: >-
      Restarting with it can delete all data. First back up `dump.rdb`, enable it on the running server, and wait
      until `INFO persistence` shows that the rewrite has succeeded
    price: every write is appended to a file
  - symptom: lost-writes
    faults: [power-cut]
    behaviour: Redis documents that a crash loses all writes since the last snapshot
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
    setting: appendonly
    from: "no"
    to: "yes"
    with: { appendfsync: always }
    disables: { appendfsync: always }
    effect: prevents
    caveat: >-
      Restarting with it can delete all data. First back up `dump.rdb`, enable it on the running server, and wait
      until `INFO persistence` shows that the rewrite has succeeded
    price: every write waits for the disk
  - symptom: lost-writes
    faults: [stop, restart]
    when: { save: "off" }
    behaviour: Redis documents that a server without persistence restarts empty
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
    setting: appendonly
    from: "no"
    to: "yes"
    disables: { appendfsync: always }
    effect: prevents
    caveat: >-
      Restarting with it can delete all data. First back up `dump.rdb`, enable it on the running server, and wait
      until `INFO persistence` shows that the rewrite has succeeded
    price: every write is appended to a file
  - symptom: lost-writes
    faults: [power-cut]
    when: { appendonly: "yes" }
    behaviour: Redis documents that a power cut can lose the writes since the last sync
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
    setting: appendfsync
    from: [everysec, "no"]
    to: always
    effect: prevents
    price: every write waits for the disk
    apply: Run `CONFIG SET appendfsync always` and `CONFIG REWRITE` on every server
    apply-in-container: Run `CONFIG SET appendfsync always` on every server, and add `--appendfsync always` to its container's command for the next start. Do not recreate the container for this, which can lose its data
  - faults: [disk]
    when: { appendonly: "no" }
    behaviour: With appendonly=no, a node that cannot write its snapshot loses writes at a restart
  - symptom: stale-reads
    at: replica
    behaviour: Redis documents that replicas lag behind their primary
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
    setting: read
    from: replica
    to: primary
    effect: prevents
    price: the primary serves every read
  - symptom: stale-reads
    at: replaced-leader
    behaviour: Redis documents that an isolated primary keeps serving its clients during a failover
    source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
errors: ["^*# * * crashed by signal", "^*# === ASSERTION FAILED ===", "^*# Guru Meditation"]
# The first node starts as the primary. Sentinels start monitoring after the replicas have
# connected, or they would discover them only ten seconds later. Without the rewrite, a replica
# would restart as a primary.
prepare: >
  set -- {addresses}; primary=$1;
  for ip in {addresses}; do
  until redis-cli -h $ip ping 2>&1 | grep -q PONG; do sleep 0.1; done;
  [ $ip = $primary ] || {{ redis-cli -h $ip replicaof $primary 6379; redis-cli -h $ip config rewrite; }};
  done;
  until [ $(redis-cli -h $primary info replication | grep -c state=online) = {followers} ]; do sleep 0.1; done;
  for ip in {addresses}; do
  redis-cli -h $ip -p 26379 sentinel monitor main $primary 6379 {majority};
  redis-cli -h $ip -p 26379 sentinel set main down-after-milliseconds 2000 failover-timeout 2000;
  done
# Ready when every sentinel knows all replicas and all other sentinels. A failover needs them as
# candidates and voters.
ready:
  command: redis-cli -h {ip} -p 26379 info sentinel
  contains: "slaves={followers},sentinels={nodes}"
  within: 60s
admin:
  transfer-leader: redis-cli -e -h {ip} -p 26379 sentinel failover main
  # BGSAVE is refused while the server saves for a replica or rewrites its AOF.
  snapshot: >
    until redis-cli -e -h {ip} bgsave; do redis-cli -e -h {ip} ping || exit; sleep 0.2; done &&
    while redis-cli -h {ip} info persistence | grep -q rdb_bgsave_in_progress:1; do sleep 0.1; done &&
    redis-cli -h {ip} info persistence | grep rdb_last_bgsave_status:ok
  compact: >
    redis-cli -e -h {ip} bgrewriteaof &&
    while redis-cli -h {ip} info persistence | grep -Eq 'aof_rewrite_(in_progress|scheduled):1';
    do sleep 0.1; done &&
    redis-cli -h {ip} info persistence | grep aof_last_bgrewrite_status:ok
version: redis-server --version | sed 's/.*v=\([^ ]*\).*/\1/'
