# yaml-language-server: $schema=../schema.json
driver: redis
about: Redis Cluster with three primaries and one replica each; asynchronous replication
nodes: "{n}"
private-tmp: true
sharded: true
operations: [read, write, cas, delete]
failover-allowance: 6s
settings:
  read: [primary, replica]       # replica: read from the client's node if it has the slot
  wait: ["0", "1"]               # replicas that must acknowledge each write (WAIT)
  min-replicas: ["0", "1"]       # min-replicas-to-write
  appendonly: ["no", "yes"]      # append-only file (AOF)
  appendfsync: [everysec, always, "no"]  # fsync policy of the AOF
  aof-rewrite-size: [64mb, 16kb, 1kb to 1gb]  # the least size at which the AOF is rewritten
  lock: [compare-and-set, set-nx]  # set-nx: SET NX PX, without a fencing token
  n: [6, 8, 10]                  # nodes; half are primaries, and a cluster requires three
  save: [default, "off"]         # off: no snapshots (RDB), not even at a clean shutdown
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { save: "off" }, flags: [--save, ""] }
  - { setting: { timers: vendor }, sysctl: {}, failover-allowance: 25s }
claim:
  verdict: [CP, AP]
  says: "CP: stops writes without a majority; elsewhere AP, as a cache"
  vendor: "asynchronous replication; acknowledged writes can be lost"
matrix:
  - { expect: neither, loses: true, vendor-default: true }
  - { set: { wait: "1" }, expect: neither, loses: true }
  - { set: { wait: "1", min-replicas: "1" }, expect: neither, loses: true }
  - { set: { read: replica }, expect: neither, loses: true }
hunt:
  stress: { aof-rewrite-size: 16kb }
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
  members: { each: "{ip}:6379", join: " " }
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
    cluster-enabled yes
    cluster-config-file nodes.conf
    cluster-node-timeout 2000
    min-replicas-to-write {min-replicas}
    min-replicas-max-lag 2
    repl-diskless-sync-delay 0
    appendonly {appendonly}
    appendfsync {appendfsync}
    auto-aof-rewrite-min-size {aof-rewrite-size}
start: exec redis-server {data}/redis.conf
options:
  redis:
    syntax: redis
    reserved: [port, "bind*", "unixsocket*", protected-mode, "tls-*", "rdma-*", dir, "*filename",
      appenddirname, logfile, pidfile, daemonize, supervised, "syslog-*", log-format, log-timestamp-format,
      locale-collate, "*cpulist", include, loadmodule, rename-command, "enable-*", requirepass, masterauth,
      masteruser, primaryauth, primaryuser, user, aclfile, replicaof, slaveof, "*-announce-*",
      cluster-enabled, cluster-config-file, cluster-port, cluster-preferred-endpoint-type]
    repeatable: [save, client-output-buffer-limit]
    file: redis.conf
    settings: { save: save, min-replicas-to-write: min-replicas, appendonly: appendonly, appendfsync: appendfsync,
      auto-aof-rewrite-min-size: aof-rewrite-size }
    timers: { cluster-node-timeout: 15000, min-replicas-max-lag: 10, repl-diskless-sync-delay: 5 }
    read-back: redis-cli -e -h {ip} config get '*' | paste - - | grep -v ^notify-keyspace-events
record:
  redis: [min-replicas-to-write, min-replicas-max-lag, appendonly, appendfsync, cluster-enabled,
    cluster-node-timeout, cluster-require-full-coverage]
  clients: [read, wait]
# Reports of a failure are valid for two timeouts, and a replica repeats a lost election after four.
failover-timers:
  detection: { cluster-node-timeout: 2ms }
  retry: { cluster-node-timeout: 4ms }
  allowed: 4s
  requires: { cluster-enabled: "yes" }
remedies:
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
errors: ["^*# * * crashed by signal", "^*# === ASSERTION FAILED ===", "^*# Guru Meditation"]
prepare: >
  for ip in {addresses}; do
  until redis-cli -h $ip ping 2>&1 | grep -q PONG; do sleep 0.1; done;
  done;
  redis-cli --cluster create {members} --cluster-replicas 1 --cluster-yes
# A primary fails over to its replica before it leaves. A node joins as a replica, and retries because
# `add-node` fails while a primary is marked as failed.
members:
  remove: >
    id=$(redis-cli -h {ip} cluster myid) &&
    replica=$(redis-cli -h {ip} cluster replicas $id | sed -n '1s/^[^ ]* \([^:]*\):.*/\1/p') &&
    if [ "$replica" ]; then
    redis-cli -h $replica cluster failover &&
    until redis-cli -h {ip} role | grep -q slave; do sleep 0.1; done;
    fi && redis-cli --cluster del-node {at}:6379 $id
  start: >
    rm -rf {data}/nodes.conf {data}/appendonlydir {data}/dump.rdb;
    (until redis-cli -h {ip} ping | grep -q PONG; do sleep 0.1; done;
    for ip in {addresses}; do [ $ip = {ip} ] || break; done;
    until redis-cli --cluster add-node {ip}:6379 $ip:6379 --cluster-slave; do sleep 1; done) & {start}
# Ready when every replica has finished its initial sync, so that it can be promoted.
# `connected_slaves` would also count replicas that are still syncing.
ready:
  command: >
    redis-cli -h {ip} cluster info | grep -q cluster_state:ok &&
    redis-cli -h {ip} info replication | grep -Eq 'state=online|master_link_status:up' &&
    echo replicated
  contains: replicated
  within: 60s
admin:
  # Promotes the node's replica.
  transfer-leader: >
    id=$(redis-cli -e -h {ip} cluster myid) &&
    replica=$(redis-cli -h {ip} cluster replicas $id | sed -n '1s/^[^ ]* \([^:]*\):[0-9].*/\1/p') &&
    if [ "$replica" ]; then redis-cli -e -h $replica cluster failover;
    else echo "{node} has no replica"; exit 1; fi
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
