# yaml-language-server: $schema=../schema.json
driver: postgres
about: PostgreSQL with automatic failover by Patroni and etcd
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
failover-allowance: 40s          # Patroni's defaults: 30 s lease, checked every 10 s
settings:
  synchronous-mode: ["false", "true"]    # true: commits wait for a standby, and only it can be promoted
  isolation: [read-committed, repeatable-read, serializable]
  n: [3, 4, 5, 7, 2 to 9]                # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
bootstrap-settings: [synchronous-mode]
when:
  - { setting: { timers: vendor }, sysctl: {} }
claim:
  verdict: CP
  says: "CP with synchronous replication"
  vendor: "a failover can lose commits, unless in synchronous mode"
matrix:
  # Writes that the old leader acknowledges are lost.
  - { expect: neither, loses: true, workload: failover, vendor-default: true }
  # Commits that timed out are visible until the failover rolls them back.
  - { set: { synchronous-mode: "true" }, expect: neither, workload: failover, guarantee: durable }
needs:
  - { program: /usr/lib/postgresql/*/bin/postgres, or: postgres, debian: postgresql }
  - { program: patroni, debian: patroni }
  # Without it, Debian 13 installs only Patroni's Consul client.
  - { program: patroni, debian: python3-etcd }
  - { program: etcd, debian: etcd-server }
  - { program: curl, debian: curl, for: admin }
versions:
  pypi: patroni
  with: ["patroni[etcd3]", psycopg2-binary]
  supported: "2.1.0.."
  programs: patroni
  # https://github.com/patroni/patroni/blob/master/docs/releases.rst#version-400
  upgrades: { "3": "3", "3.1..4": "4" }
  # The driver would report PostgreSQL's version.
  reported: >
    bash -c 'exec 3<>/dev/tcp/{ip}/8008 && printf "GET /patroni HTTP/1.0\r\n\r\n" >&3 && cat <&3' |
    sed -n 's/.*"version": *"\([^"]*\).*/\1/p'
lists:
  members: { each: "{node}=http://{ip}:2380", join: "," }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  patroni.yml: |
    scope: splitbrain
    name: {node}
    restapi:
      listen: {ip}:8008
      connect_address: {ip}:8008
    etcd3:
      host: {ip}:2379
    bootstrap:
      dcs:
        synchronous_mode: {synchronous-mode}
        postgresql:
          use_pg_rewind: true
          parameters:
            max_connections: 1000
            shared_buffers: 32MB
            wal_log_hints: on
            wal_sender_timeout: 3s
            wal_receiver_timeout: 3s
            wal_retrieve_retry_interval: 500ms
      initdb:
        - no-locale
        - encoding: UTF8
    postgresql:
      listen: {ip}:5432
      connect_address: {ip}:5432
      data_dir: {data}/database
      pg_hba:
        - host all,replication all all trust
      authentication:
        superuser:
          username: postgres
        replication:
          username: postgres
      parameters:
        unix_socket_directories: ''
        dynamic_shared_memory_type: mmap
  start.sh: |
    # Debian has a directory for each major version. Use the newest.
    PATH=$(ls -v /usr/lib/postgresql/*/bin/postgres 2> /dev/null | sed -n '$s,/postgres$,:,p')$PATH
    exec patroni{flags} {data}/patroni.yml
beside:
  etcd: >
    exec etcd --name {node} --data-dir {data}/etcd
    --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
    --listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379
    --initial-cluster {members} --initial-cluster-state new
    --heartbeat-interval 100 --election-timeout 1000 --pre-vote
    --log-outputs stderr --logger zap
# The server refuses to run as root.
start: exec unshare --user --map-user=postgres --map-group=postgres --ipc sh start.sh
stop-signal: SIGTERM             # only for Patroni, which stops PostgreSQL with a fast shutdown
options:
  patroni:
    syntax: yaml
    file: patroni.yml
    under: bootstrap.dcs
    outside: [scope, namespace, name, "bootstrap.*", "restapi.*", "log.*", "etcd*", "consul.*", "zookeeper.*",
      "kubernetes.*", "raft.*", "watchdog.*", "tags.*", postgresql.listen, postgresql.data_dir,
      "postgresql.authentication.*"]
    cluster-wide: true
    names: [ttl, loop_wait, retry_timeout, maximum_lag_on_failover, maximum_lag_on_syncnode, max_timelines_history,
      primary_start_timeout, primary_stop_timeout, master_start_timeout, master_stop_timeout, synchronous_mode,
      synchronous_mode_strict, synchronous_node_count, failsafe_mode, check_timeline, member_slots_ttl,
      postgresql.use_pg_rewind, postgresql.use_slots, "postgresql.remove_data_directory_on_*", primary_race_backoff,
      postgresql.pg_ctl_timeout]
    reserved: [scope, namespace, name, "log.*", "restapi.*", "ctl.*", "etcd*", "consul.*", "zookeeper.*",
      "exhibitor.*", "kubernetes.*", "raft.*", "citus.*", "watchdog.*", "bootstrap.*", "standby_cluster.*", "slots.*",
      ignore_slots, postgresql.listen, "postgresql.*_address", "postgresql.*_dir", postgresql.pgpass,
      postgresql.pre_promote, postgresql.before_stop, postgresql.custom_conf, "postgresql.use_unix_socket*",
      "postgresql.create_replica_method*", "postgresql.basebackup*", "thread_*", "postgresql.pg_hba*",
      "postgresql.pg_ident*", "postgresql.parameters_*", postgresql.rewind, "postgresql.*.*"]
    settings: { synchronous_mode: synchronous-mode }
    assumes: { ttl: 30, loop_wait: 10, retry_timeout: 10 }
    vendor: { postgresql.use_pg_rewind: false }
    read-back: >
      bash -c 'exec 3<>/dev/tcp/{ip}/8008 && printf "GET /config HTTP/1.0\r\n\r\n" >&3 && tail -n 1 <&3'
  postgres:
    like: postgres
    file: patroni.yml
    under: bootstrap.dcs.postgresql.parameters
    cluster-wide: true
    overridden: { default_transaction_isolation: isolation, isolation: isolation }
    standbys: [synchronous_standby_names]
    memory: { shared_buffers: 8kB }
    vendor: { max_connections: 100, shared_buffers: 128MB, wal_log_hints: "on", synchronous_commit: "on", fsync: "on" }
    timers: { wal_sender_timeout: 60s, wal_receiver_timeout: 60s, wal_retrieve_retry_interval: 5s }
    # The server rewrites the values of the masked options. Patroni converts `wal_keep_segments`.
    read-back: >
      psql --host {ip} --username postgres --no-align --tuples-only --field-separator = --command
      "SELECT name, unnest(CASE WHEN source = 'client' OR name ~ '^wal_(level|buffers|compression)$|^password_encryption$'
      THEN ARRAY['***'] ELSE ARRAY[setting, current_setting(name)] END) FROM pg_settings
      UNION SELECT 'wal_keep_segments', (setting::int / 16)::text FROM pg_settings WHERE name = 'wal_keep_size'"
    unknown: unreported          # Patroni removes a parameter that it does not know
  tags:
    syntax: yaml
    file: patroni.yml
    under: tags
    names: [nofailover, nosync, nostream, noloadbalance, clonefrom, replicatefrom, failover_priority, sync_priority]
record:
  # The API omits an option that is not configured.
  patroni: { synchronous_mode: false, synchronous_mode_strict: false, failsafe_mode: false, ttl: 30,
    maximum_lag_on_failover: 1048576 }
  postgres: [synchronous_commit, synchronous_commit.source, fsync]
  clients: [isolation]
# Twice the lease: an election in etcd renews it, and `loop_wait` is shorter than it.
failover-timers:
  detection: { ttl: 2s }
  allowed: 60s
remedies:
  - symptom: divergence
    behaviour: Patroni 3.0.3 fixed a bug in which the old leader takes the lease back at the heal
    source: https://github.com/patroni/patroni/pull/2689
    setting: "@version"
    from: "3.0.2"
    to: "4.1.5"
    effect: prevents
    caveat: Upgrade a running cluster to 3.1.0 or a later 3.x first, and read the breaking changes of 4.0.0 in the release notes
    price: an upgrade
  - symptom: lost-writes
    behaviour: Patroni documents that a failover can lose commits
    source: https://patroni.readthedocs.io/en/latest/replication_modes.html
    setting: synchronous-mode
    from: "false"
    to: "true"
    effect: prevents
    caveat: >-
      It is still not linearizable, and needs Patroni 3.0.3 or later. Without `synchronous_mode_strict`, a primary that
      has no standby commits alone. Even with it, a failover can lose a commit whose wait was cancelled
    price: commits block for up to `ttl` when the synchronous standby fails, and no other is promoted
    apply: Run `patronictl edit-config --set synchronous_mode=true`, and wait until `patronictl list` shows a Sync Standby
    apply-in-container: In a node's container, run `patronictl -c FILE edit-config --force --set synchronous_mode=true` with Patroni's configuration file, and wait until `list` shows a Sync Standby
  - symptom: lost-writes
    behaviour: Patroni documents that a failover can lose commits that did not wait for a standby
    source: https://patroni.readthedocs.io/en/latest/replication_modes.html
    option: synchronous_commit
    from: [local, "off"]
    to: "on"
    effect: prevents
    caveat: Commits wait for a standby only in synchronous mode
    price: every commit waits for the synchronous standby
    apply: >-
      Change `synchronous_commit` at its source in `pg_settings`: `client` is the URL's `options`, `user` is
      `ALTER ROLE`, `database` is `ALTER DATABASE`, and `configuration file` is usually Patroni's configuration
  - symptom: anomalies
    behaviour: PostgreSQL documents that Read Committed gives each statement its own snapshot
    source: https://www.postgresql.org/docs/current/transaction-iso.html
    keeps: read-committed
    setting: isolation
    from: read-committed
    to: serializable
    reaches: serializable
    effect: prevents
    caveat: That holds only if all transactions use it, and a standby rejects it
    price: some transactions are aborted, and must be retried
  - symptom: anomalies
    behaviour: PostgreSQL documents that Repeatable Read is snapshot isolation, which allows write skew
    source: https://www.postgresql.org/docs/current/transaction-iso.html
    keeps: snapshot-isolation
    setting: isolation
    from: repeatable-read
    to: serializable
    reaches: serializable
    effect: prevents
    caveat: That holds only if all transactions use it, and a standby rejects it
    price: some transactions are aborted, and must be retried
errors:
  - "^*] PANIC: "
  - "^TRAP: "
  - "^*] LOG:  *(PID *) was terminated by signal 11:"
  - "^*] LOG:  *(PID *) was terminated by signal 6:"
  - "^panic: "
  - "^fatal error: "
# Ready when all standbys are streaming and, in synchronous mode, the primary has a synchronous standby.
# Patroni records that standby in etcd 2 s later, and promotes no node before.
ready:
  command: >
    promotable=true; if {synchronous-mode}; then
    bash -c 'exec 3<>/dev/tcp/{ip}/8008 && printf "GET /cluster HTTP/1.0\r\n\r\n" >&3 && cat <&3' |
    grep -q '"sync_standby"' || promotable=false; fi;
    psql --host {ip} --username postgres --no-align --tuples-only --command
    "SELECT 'streams' WHERE {followers} = (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming')
    AND {synchronous-mode} = EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync') AND $promotable
    OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"
  contains: streams
  within: 180s
admin:
  transfer-leader: >
    curl -sS --fail-with-body http://{ip}:8008/switchover -d '{{"leader": "{node}", "candidate": "{to}"}}'
  snapshot: PGOPTIONS='-c statement_timeout=0 -c lock_timeout=0' psql --host {ip} --username postgres --command CHECKPOINT
  compact: PGOPTIONS='-c statement_timeout=0 -c lock_timeout=0' psql --host {ip} --username postgres --command VACUUM
  defragment: PGOPTIONS='-c statement_timeout=0 -c lock_timeout=0' psql --host {ip} --username postgres --command 'VACUUM FULL'
version: patroni --version | sed 's/[^0-9]*//'
