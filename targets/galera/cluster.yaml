# yaml-language-server: $schema=../schema.json
driver: mysql
about: MariaDB Galera; all three nodes accept writes, and conflicts are detected at commit
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
primary: false
failover-allowance: 7s
max-value-size: 16kB  # the column `value`
settings:
  wsrep-sync-wait: ["0", "3", 0 to 15]  # 3: reads and updates wait until earlier commits are applied
  isolation: [repeatable-read, read-committed, serializable]     # transaction isolation level
  flush: ["1", "0", 0 to 2]      # innodb-flush-log-at-trx-commit; 0: once a second
  n: [3, 4, 5, 7, 3 to 9]        # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { timers: vendor }, sysctl: {} }
claim:
  verdict: CP
  says: "replicated synchronously CP (PC/EC)"
  vendor: "reads can be stale unless they wait; isolation holds within one node"
matrix:
  # For a few milliseconds a node serves reads without another node's commit. A run with few
  # operations may miss that.
  - { expect: neither, workload: register-without-primary, vendor-default: true }
  - { set: { wsrep-sync-wait: "3" }, expect: CP, workload: register-light, audit: true }
  - { set: { isolation: read-committed }, promises: read-committed, called: READ COMMITTED, note: not promised across nodes }
  - { promises: repeatable-read, called: REPEATABLE READ, vendor-default: true, note: not promised across nodes }
  - { set: { isolation: serializable }, promises: serializable, called: SERIALIZABLE, note: not promised across nodes }
needs:
  - { program: /usr/sbin/mariadbd, debian: mariadb-server }
  - { program: /usr/lib/galera/libgalera_smm.so, or: /usr/lib*/galera*/libgalera_smm.so, debian: galera-4 }
  - { program: rsync, debian: rsync }
lists:
  addresses: { each: "{ip}", join: "," }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  my.cnf: |
    [mariadbd]
    datadir = {data}/mysql
    tmpdir = {data}
    socket = {data}/socket
    pid-file = {data}/pid
    bind-address = {ip}
    skip-name-resolve
    # Connections of clients that timed out stay open until their statements finish.
    max-connections = 4000
    # The clients' timeout. With the default of 50 s, hundreds would queue behind a blocked commit.
    innodb-lock-wait-timeout = 1
    # On by default from 11.6.2, which changes repeatable read. `loose`: old versions lack the option.
    loose-innodb-snapshot-isolation = OFF
    binlog-format = ROW
    # Lets a SQL workload create triggers and functions.
    log-bin-trust-function-creators = ON
    innodb-flush-log-at-trx-commit = {flush}
    innodb-log-file-size = 16M
    innodb-buffer-pool-size = 32M
    innodb-autoinc-lock-mode = 2
    wsrep-on = ON
    wsrep-provider = /usr/lib/galera/libgalera_smm.so
    wsrep-provider-options = "gmcast.listen_addr=tcp://{ip}:4567;gcache.size=32M"
    wsrep-cluster-address = gcomm://{addresses}
    wsrep-node-address = {ip}
    wsrep-node-name = {node}
    wsrep-sst-method = rsync
    wsrep-sync-wait = {wsrep-sync-wait}
  first.sql: |
    CREATE USER splitbrain IDENTIFIED BY 'splitbrain';
    GRANT ALL ON splitbrain.* TO splitbrain;
    GRANT ALL ON `splitbrain\_%`.* TO splitbrain;
    GRANT SHUTDOWN ON *.* TO splitbrain;
    CREATE DATABASE splitbrain;
    CREATE TABLE splitbrain.registers (name VARBINARY(255) PRIMARY KEY, value VARBINARY(16000) NOT NULL);
# The first node initializes the data and the others copy it when they join. A restarted node keeps
# its data. The server runs as a mapped user because rsync, as root, would switch to a user that the
# sandbox does not have.
# A copy of the server runs, because an AppArmor profile for /usr/sbin/mariadbd denies access to the node's
# directory. MYSQLD_BOOTSTRAP selects it for mariadb-install-db.
start: >
  provider=$([ -e /usr/lib/galera/libgalera_smm.so ] ||
  ls -v /usr/lib*/galera*/libgalera_smm.so | sed -n '$s/^/--wsrep-provider=/p');
  server={data}/../bin/{node}/mariadbd; export MYSQLD_BOOTSTRAP=$server;
  install -D /usr/sbin/mariadbd $server &&
  if mkdir {data}/mysql 2> /dev/null && [ {index} = 1 ]; then
  unshare --user --map-user=1000 --map-group=1000
  mariadb-install-db --defaults-file={data}/my.cnf $provider --skip-test-db > install.log &&
  set -- --wsrep-new-cluster --init-file={data}/first.sql;
  elif rm {data}/goes-first 2> /dev/null; then
  sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' {data}/mysql/grastate.dat;
  sync {data}/mysql/grastate.dat {data}/mysql;
  set -- --wsrep-new-cluster;
  fi && exec unshare --user --map-user=1000 --map-group=1000
  $server --defaults-file={data}/my.cnf $provider "$@"
options:
  mariadb:
    like: mariadb
    file: my.cnf
    memory: { innodb-buffer-pool-size: 1B, key-buffer-size: 1B }
    overridden: { transaction-isolation: isolation, tx-isolation: isolation, isolation: isolation }
    settings: { wsrep-sync-wait: wsrep-sync-wait, innodb-flush-log-at-trx-commit: flush }
    vendor: { max-connections: 151, innodb-buffer-pool-size: 128M, innodb-log-file-size: 96M,
      log-bin-trust-function-creators: "OFF", innodb-snapshot-isolation: ON from 11.6.2, binlog-format: MIXED,
      innodb-autoinc-lock-mode: 1 }
    timers: { innodb-lock-wait-timeout: 50 }
    # The server rounds or renames the values of the omitted options.
    read-back: >
      mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain -N -e "SHOW GLOBAL VARIABLES WHERE
      variable_name NOT REGEXP '^(character_set|collation|open_files|table_open_cache|innodb_buffer_pool_(size|inst))'"
record:
  mariadb: [wsrep_sync_wait, wsrep_dirty_reads, innodb_flush_log_at_trx_commit, innodb_snapshot_isolation]
  clients: [isolation]
remedies:
  - symptom: lost-writes
    at: all-nodes
    faults: [kill, power-cut]
    behaviour: InnoDB documents that a crash can lose the commits since the last log flush
    source: https://mariadb.com/kb/en/innodb-system-variables/
    setting: flush
    from: "0"
    to: "1"
    effect: prevents
    price: every commit waits for the disk
  - symptom: lost-writes
    at: all-nodes
    faults: [power-cut]
    behaviour: InnoDB documents that a power cut can lose the commits since the last log flush
    source: https://mariadb.com/kb/en/innodb-system-variables/
    setting: flush
    from: "2"
    to: "1"
    effect: prevents
    price: every commit waits for the disk
  - symptom: stale-reads
    behaviour: Galera documents that a read can miss commits that its node has not applied yet
    source: https://mariadb.com/kb/en/galera-cluster-system-variables/
    setting: wsrep-sync-wait
    from: ["0", "2"]
    to: "3"
    effect: prevents
    caveat: It does not prevent lost updates, and `wsrep_dirty_reads` overrides it
    price: each read waits until its node has caught up, and a minority blocks even health checks
  - symptom: anomalies
    behaviour: MariaDB documents that Galera allows anomalies such as lost updates
    source: https://mariadb.com/docs/galera-cluster/reference/mariadb-galera-cluster-known-limitations
    keeps: read-committed
    setting: isolation
    from: [repeatable-read, read-committed]
    to: serializable
    reaches: strong-session-snapshot-isolation
    effect: prevents
    caveat: >-
      That was only measured, on MariaDB 10.11, and transactions on different nodes are still not serializable. The
      vendor's remedy is `SELECT ... FOR UPDATE`
    price: reads take locks, and deadlocked transactions must be retried
errors:
  - "^*[ERROR] * got signal "
  - "^* * *  InnoDB: Assertion failure in file"
  - "^*[ERROR] [FATAL] InnoDB"
  - "^*[ERROR] WSREP: Inconsistency detected: "
# After all nodes have stopped, the one with the newest data must bootstrap the cluster.
recover: >
  provider=$([ -e /usr/lib/galera/libgalera_smm.so ] ||
  ls -v /usr/lib*/galera*/libgalera_smm.so | sed -n '$s/^/--wsrep-provider=/p');
  server={data}/../bin/mariadbd; install -D /usr/sbin/mariadbd $server &&
  for node in {data}/../n*; do
  rm -f $node/mysql/gvwstate.dat;
  position=$(unshare --user --map-user=1000 --map-group=1000
  $server --defaults-file=$node/my.cnf $provider --wsrep-recover 2>&1
  | sed -n 's/.*Recovered position: .*:\([0-9]*\)$/\1/p');
  echo "$position $node"; done | sort -n | tail -n 1 |
  (read position node && touch $node/goes-first)
members:
  remove: mariadb-admin --no-defaults -h {ip} -u splitbrain -psplitbrain shutdown
  start: rm -r {data}/mysql; mkdir {data}/mysql; {start}
ready:
  command: >
    mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain -N -e
    "SELECT GROUP_CONCAT(variable_value ORDER BY variable_name) FROM information_schema.global_status
    WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_local_state_comment')"
  contains: "{nodes},Synced"
  within: 90s
admin:
  # The client exits with code 0 even if the table reports an error.
  defragment: >
    mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain -N -e 'OPTIMIZE TABLE splitbrain.registers' |
    awk '{{ print }} /status\tOK/ {{ ok = 1 }} END {{ exit !ok }}'
version: /usr/sbin/mariadbd --version | sed 's/.*Ver \([^ -]*\).*/\1/'

mysql: { user: splitbrain, password: splitbrain, database: splitbrain }
