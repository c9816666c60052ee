# yaml-language-server: $schema=../schema.json
driver: mysql
about: one primary and two read-only replicas; asynchronous or semi-synchronous replication
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
failover: false
failover-allowance: 3s
max-value-size: 16kB  # the column `value`
settings:
  # semi-sync: a commit waits up to 2 s for a replica. semi-sync-strict: it waits indefinitely.
  replication: [async, semi-sync, semi-sync-strict]
  read: [primary, local]         # local: read from the client's node, which may be a replica
  isolation: [repeatable-read, read-committed, serializable]     # transaction isolation level
  queue: [skip-locked, compare-and-set]  # skip-locked: dequeue with SELECT ... SKIP LOCKED
  snapshot-isolation: ["OFF", "ON"]      # innodb_snapshot_isolation; on by default from 11.6.2
  n: [3, 4, 5, 7, 1 to 9]        # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { timers: vendor }, sysctl: {}, failover-allowance: 12s }
  - { setting: { n: 1 }, requires: { replication: async } }
claim:
  verdict: [AP, CP]
  says: "replicated asynchronously AP (PA/EL), synchronously CP (PC/EC)"
  vendor: "asynchronous by default; replicas can lag"
matrix:
  - expect: CP
    vendor-default: true
    audit: true
    note: "single primary, no failover"
    counterexample: lost writes after a power cut
  - { set: { read: local }, expect: mixed }
  - { set: { replication: semi-sync }, expect: CP, note: "single primary, no failover" }
  # A mismatched cas needs no commit, so it gets a response even while commits block.
  - set: { replication: semi-sync-strict }
    expect: C-halts
    workload: register-primary-without-cas
    note: "single primary, no failover"
  - { set: { isolation: read-committed }, promises: read-committed, called: READ COMMITTED }
  - { promises: repeatable-read, called: REPEATABLE READ, vendor-default: true }
  - { set: { snapshot-isolation: "ON" }, promises: snapshot-isolation, called: REPEATABLE READ }
  - { set: { isolation: serializable }, promises: serializable, called: SERIALIZABLE }
  - { set: { read: local }, promises: repeatable-read, called: REPEATABLE READ }
needs:
  - { program: /usr/sbin/mariadbd, debian: mariadb-server }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  my.cnf: |
    [mariadbd]
    user = root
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
    # `loose`: old versions lack the option.
    loose-innodb-snapshot-isolation = {snapshot-isolation}
    server-id = {index}
    log-bin = binlog
    binlog-format = ROW
    # Lets a SQL workload create triggers and functions.
    log-bin-trust-function-creators = ON
    innodb-log-file-size = 16M
    innodb-buffer-pool-size = 32M
    # By default a replica takes a minute to notice a dead connection.
    slave-net-timeout = 2
    rpl-semi-sync-slave-enabled = ON
    rpl-semi-sync-master-timeout = 2000
  # Replicas get the accounts and the table through replication. This runs at every start, and stops at its
  # first error. Only the first start logs it.
  primary.sql: |
    SET sql_log_bin = NOT EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = 'splitbrain');
    CREATE USER IF NOT EXISTS replica IDENTIFIED BY 'replica';
    GRANT REPLICATION SLAVE ON *.* TO replica;
    CREATE USER IF NOT EXISTS splitbrain IDENTIFIED BY 'splitbrain';
    GRANT ALL ON splitbrain.* TO splitbrain;
    GRANT ALL ON `splitbrain\_%`.* TO splitbrain;
    GRANT REPLICATION MASTER ADMIN, REPLICA MONITOR ON *.* TO splitbrain;
    CREATE DATABASE IF NOT EXISTS splitbrain;
    CREATE TABLE IF NOT EXISTS splitbrain.registers (name VARBINARY(255) PRIMARY KEY, value VARBINARY(16000) NOT NULL);
    SET GLOBAL rpl_semi_sync_master_timeout = IF('{replication}' = 'semi-sync-strict', 4294967295, @@rpl_semi_sync_master_timeout);
    SET GLOBAL rpl_semi_sync_master_enabled = ('{replication}' <> 'async' OR @@rpl_semi_sync_master_enabled);
  replica.sql: |
    SET GLOBAL read_only = ON;
    CHANGE MASTER TO MASTER_HOST = '{first-ip}', MASTER_USER = 'replica', MASTER_PASSWORD = 'replica', MASTER_CONNECT_RETRY = 1, MASTER_USE_GTID = slave_pos;
    START SLAVE;
# A copy of the server runs, because an AppArmor profile for /usr/sbin/mariadbd denies access to the node's
# directory. MYSQLD_BOOTSTRAP selects it for mariadb-install-db.
start: >
  server={data}/../bin/{node}/mariadbd; export MYSQLD_BOOTSTRAP=$server;
  install -D /usr/sbin/mariadbd $server &&
  mariadb-install-db --defaults-file={data}/my.cnf --skip-test-db > install.log &&
  if [ {ip} = {first-ip} ]; then role=primary; else role=replica; fi &&
  exec $server --defaults-file={data}/my.cnf --init-file={data}/$role.sql
options:
  mariadb:
    syntax: mysql
    file: my.cnf
    reserved: [user, port, socket, bind-address, skip-networking, skip-name-resolve, skip-grant-tables, chroot,
      "*dir", "*-file", "*-path", log-error, log-bin, log-bin-index, log-basename, relay-log, relay-log-index,
      lc-messages, secure-file-priv, server-id, "report-*", read-only, super-read-only, "init-*", "*plugin*",
      "provider-*", "mysqlx*", mysql-native-password, authentication-policy, "*ssl*", "tls-*",
      require-secure-transport, "*encrypt*", "file-key-management*", wsrep-on, wsrep-provider, "wsrep-cluster-*",
      "wsrep-node-*", "wsrep-sst-*", wsrep-notify-cmd, "*dirs", "*-directory", "*-directories", "*-filename",
      "*-log-bin", log-tc, log-isam, log-ddl-recovery, log-error-services, daemonize, bootstrap, "initialize*",
      extra-port, "admin-*", proxy-protocol-networks, master-connect-retry, "keyring*", "validate-password*",
      "*audit*", wsrep-new-cluster, wsrep-recover, wsrep-start-position, "wsrep-provider-options=*addr*",
      "wsrep-provider-options=*base_*", "wsrep-provider-options=*recv_bind*", "wsrep-provider-options=*ssl*",
      autocommit, completion-type, transaction-read-only, tx-read-only]
    repeatable: ["replicate-*-db", "replicate-*-table", "binlog-*-db", optimizer-switch,
      performance-schema-instrument]
    memory: { innodb-buffer-pool-size: 1B, key-buffer-size: 1B }
    overridden: { transaction-isolation: isolation, tx-isolation: isolation, isolation: isolation }
    settings: { innodb-snapshot-isolation: snapshot-isolation }
    sets: { master-connect-retry: 1 }
    vendor: { max-connections: 151, innodb-buffer-pool-size: 128M, innodb-log-file-size: 96M, binlog-format: MIXED,
      log-bin-trust-function-creators: "OFF", rpl-semi-sync-slave-enabled: "OFF", sync-binlog: 0,
      innodb-snapshot-isolation: ON from 11.6.2, log-bin: "OFF", master-connect-retry: 60 }
    timers: { slave-net-timeout: 60, rpl-semi-sync-master-timeout: 10000, innodb-lock-wait-timeout: 50 }
    # The server rounds or renames the values of the omitted options.
    read-back: >
      mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain -N -e "SHOW GLOBAL VARIABLES WHERE
      variable_name NOT REGEXP '^(character_set|collation|open_files|table_open_cache|innodb_buffer_pool_(size|inst))'"
record:
  # An existing cluster may be MySQL, which has the two options with `source` in their names.
  mariadb: [rpl_semi_sync_master_enabled, rpl_semi_sync_master_timeout, rpl_semi_sync_master_wait_point,
    rpl_semi_sync_source_enabled, rpl_semi_sync_source_timeout, sync_binlog, innodb_flush_log_at_trx_commit,
    innodb_snapshot_isolation]
  clients: [read, isolation]
remedies:
  - symptom: lost-writes
    faults: [kill]
    behaviour: InnoDB documents that a crash can lose the commits since the last log flush
    source: https://mariadb.com/kb/en/innodb-system-variables/
    option: innodb_flush_log_at_trx_commit
    from: "0"
    to: "1"
    effect: prevents
    price: every commit waits for the disk
  - symptom: lost-writes
    faults: [power-cut]
    behaviour: MariaDB documents that a power cut can lose commits unless the binary log is synced
    source: https://mariadb.com/kb/en/group-commit-for-the-binary-log/
    option: sync_binlog
    from: "0"
    to: "1"
    effect: prevents
    price: every commit also syncs the binary log
  - symptom: lost-writes
    faults: [power-cut]
    behaviour: InnoDB documents that a power cut can lose the commits since the last log flush
    source: https://mariadb.com/kb/en/innodb-system-variables/
    option: innodb_flush_log_at_trx_commit
    from: ["0", "2"]
    to: "1"
    effect: prevents
    price: every commit waits for the disk
  - symptom: stale-reads
    at: replica
    behaviour: MariaDB documents that replication is asynchronous
    source: https://mariadb.com/kb/en/replication-overview/
    setting: read
    from: local
    to: primary
    effect: prevents
    price: the primary serves every read
  - symptom: anomalies
    when: { isolation: repeatable-read }
    behaviour: MariaDB documents that writes at Repeatable Read bypass the transaction's snapshot
    source: https://mariadb.com/kb/en/set-transaction/
    keeps: read-committed
    setting: snapshot-isolation
    from: "OFF"
    to: "ON"
    with: { read: primary }
    reaches: strong-snapshot-isolation
    effect: prevents
    price: conflicting transactions are aborted with error 1020, and must be retried
  - symptom: anomalies
    behaviour: InnoDB documents that plain reads take no locks below Serializable
    source: https://mariadb.com/kb/en/set-transaction/
    keeps: read-committed
    setting: isolation
    from: [repeatable-read, read-committed]
    to: serializable
    with: { read: primary }
    reaches: strict-serializable
    effect: prevents
    price: reads take locks, and deadlocked transactions must be retried
errors: ["^*[ERROR] * got signal ", "^* * *  InnoDB: Assertion failure in file", "^*[ERROR] [FATAL] InnoDB"]
# A replica has the account and the table once it has caught up.
ready:
  command: >
    mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain splitbrain
    -e "SELECT 'replicated' FROM (SELECT COUNT(*) FROM registers) AS there"
  contains: replicated
  within: 60s
admin:
  # The client exits with code 0 even if the table reports an error.
  defragment: >
    mariadb --no-defaults -h {ip} -u splitbrain -psplitbrain -N -e 'OPTIMIZE TABLE splitbrain.registers' |
    awk '{{ print }} /status\tOK/ {{ ok = 1 }} END {{ exit !ok }}'
version: /usr/sbin/mariadbd --version | sed 's/.*Ver \([^ -]*\).*/\1/'

mysql: { user: splitbrain, password: splitbrain, database: splitbrain }
