//! The files that are built into splitbrain: its workloads, and the targets and clients of its findings.
//!
//! This crate is internal to splitbrain, and has no stable API.

/// The workload of each data type.
pub mod types {
    pub const BANK: &str = include_str!("bank.yaml");
    pub const CAUSAL: &str = include_str!("causal.yaml");
    pub const COUNTER: &str = include_str!("counter.yaml");
    pub const ECHO: &str = include_str!("maelstrom/echo.yaml");
    pub const G_COUNTER: &str = include_str!("maelstrom/g-counter.yaml");
    pub const IDS: &str = include_str!("ids.yaml");
    pub const LIST_APPEND: &str = include_str!("list-append.yaml");
    pub const LOCK: &str = include_str!("lock.yaml");
    pub const LOG: &str = include_str!("log.yaml");
    pub const NAMES: &str = include_str!("names.yaml");
    pub const PN_COUNTER: &str = include_str!("maelstrom/pn-counter.yaml");
    pub const PRIORITY_QUEUE: &str = include_str!("priority-queue.yaml");
    pub const QUEUE: &str = include_str!("queue.yaml");
    pub const REGISTER: &str = include_str!("register.yaml");
    pub const RW_REGISTER: &str = include_str!("rw-register.yaml");
    pub const SET: &str = include_str!("set.yaml");
    pub const SQL: &str = include_str!("sql.yaml");
    pub const STOCK: &str = include_str!("stock.yaml");
    pub const TEXT: &str = include_str!("text.yaml");
    pub const WATCH: &str = include_str!("watch.yaml");
}

/// Fixed variants of `register` and `demo`, which commands, recipes and scripts refer to by name. They are not
/// suggested, because built-in workloads adapt to the target.
pub const VARIANTS: &[(&str, &str)] = &[
    ("register-without-cas", include_str!("register-without-cas.yaml")),
    ("register-without-primary", include_str!("register-without-primary.yaml")),
    ("register-primary-without-cas", include_str!("register-primary-without-cas.yaml")),
    ("register-replica-first", include_str!("register-replica-first.yaml")),
    ("register-light", include_str!("register-light.yaml")),
    ("register-many-keys", include_str!("register-many-keys.yaml")),
    ("up", include_str!("up.yaml")),
    ("demo-without-cas", include_str!("demo-without-cas.yaml")),
];

/// Workloads that are not named after a data type.
pub const OTHERS: &[(&str, &str)] = &[
    ("failover", include_str!("failover.yaml")),
    ("failover-three-times", include_str!("failover-three-times.yaml")),
    ("messages", include_str!("messages.yaml")),
    ("transfer", include_str!("scenarios/transfer.yaml")),
    ("tickets", include_str!("scenarios/tickets.yaml")),
    ("cart", include_str!("scenarios/cart.yaml")),
    ("likes", include_str!("scenarios/likes.yaml")),
    ("leader", include_str!("scenarios/leader.yaml")),
    ("order-numbers", include_str!("scenarios/order-numbers.yaml")),
    ("withdrawals", include_str!("scenarios/withdrawals.yaml")),
    ("inventory", include_str!("scenarios/inventory.yaml")),
    ("seats", include_str!("scenarios/seats.yaml")),
    ("user-names", include_str!("scenarios/user-names.yaml")),
    ("feed", include_str!("scenarios/feed.yaml")),
    ("permissions", include_str!("scenarios/permissions.yaml")),
    ("dns-record", include_str!("scenarios/dns-record.yaml")),
    ("session", include_str!("scenarios/session.yaml")),
    ("replica-lag", include_str!("scenarios/replica-lag.yaml")),
    ("moving-clients", include_str!("scenarios/moving-clients.yaml")),
    ("paused-holder", include_str!("scenarios/paused-holder.yaml")),
    ("shop", include_str!("shop.yaml")),
    ("cache", include_str!("cache.yaml")),
    ("lost-purge", include_str!("lost-purge.yaml")),
    ("deletes", include_str!("deletes.yaml")),
    ("single", include_str!("single.yaml")),
    ("demo", include_str!("demo.yaml")),
    ("pause", include_str!("pause.yaml")),
    ("kill", include_str!("kill.yaml")),
    ("power-cut", include_str!("power-cut.yaml")),
    ("clock-jump", include_str!("clock-jump.yaml")),
    ("upgrade", include_str!("upgrade.yaml")),
    ("upgrade-log", include_str!("upgrade-log.yaml")),
    ("upgrade-queue", include_str!("upgrade-queue.yaml")),
    ("hunt", include_str!("hunt.yaml")),
    ("slow-links", include_str!("slow-links.yaml")),
    ("load-spike", include_str!("load-spike.yaml")),
    ("cost", include_str!("cost.yaml")),
    ("regions", include_str!("regions.yaml")),
    ("regions-partition", include_str!("regions-partition.yaml")),
    ("isolation", include_str!("isolation.yaml")),
    ("findings/etcd-locks", include_str!("findings/etcd-locks.yaml")),
    ("findings/etcd-power-cut", include_str!("findings/etcd-power-cut.yaml")),
    ("findings/etcd-watch-compaction", include_str!("findings/etcd-watch-compaction.yaml")),
    ("findings/etcd-watch-future", include_str!("findings/etcd-watch-future.yaml")),
    ("findings/nats-power-cut", include_str!("findings/nats-power-cut.yaml")),
    ("findings/nats-kills", include_str!("findings/nats-kills.yaml")),
    ("findings/galera-crash", include_str!("findings/galera-crash.yaml")),
    ("findings/cassandra-tombstones", include_str!("findings/cassandra-tombstones.yaml")),
    ("findings/cassandra-rows", include_str!("findings/cassandra-rows.yaml")),
    ("findings/galera", include_str!("findings/galera.yaml")),
    ("findings/repeatable-read", include_str!("findings/repeatable-read.yaml")),
    ("findings/postgres-serializable", include_str!("findings/postgres-serializable.yaml")),
    ("findings/postgres-standbys", include_str!("findings/postgres-standbys.yaml")),
    ("findings/confirmed-messages", include_str!("findings/confirmed-messages.yaml")),
    ("findings/leader-transfer", include_str!("findings/leader-transfer.yaml")),
    ("findings/rqlite-snapshot", include_str!("findings/rqlite-snapshot.yaml")),
    ("findings/rqlite-full-disk", include_str!("findings/rqlite-full-disk.yaml")),
    ("findings/nats-deposed-leader", include_str!("findings/nats-deposed-leader.yaml")),
    ("findings/galera-prepare", include_str!("findings/galera-prepare.yaml")),
    ("findings/pysyncobj-power-cut", include_str!("findings/pysyncobj-power-cut.yaml")),
    ("findings/pysyncobj-snapshot", include_str!("findings/pysyncobj-snapshot.yaml")),
    ("findings/sqlite-journal", include_str!("findings/sqlite-journal.yaml")),
    ("findings/leveldb-full-disk", include_str!("findings/leveldb-full-disk.yaml")),
    ("findings/tinydb-torn-write", include_str!("findings/tinydb-torn-write.yaml")),
    ("findings/lowdb-power-cut", include_str!("findings/lowdb-power-cut.yaml")),
    ("findings/etcd-leases", include_str!("findings/etcd-leases.yaml")),
    ("findings/redis-empty-restart", include_str!("findings/redis-empty-restart.yaml")),
    ("findings/knex-timeout", include_str!("findings/knex-timeout.yaml")),
    ("findings/drizzle-pool", include_str!("findings/drizzle-pool.yaml")),
    ("findings/obstore-retries", include_str!("findings/obstore-retries.yaml")),
    ("findings/redis-py-retries", include_str!("findings/redis-py-retries.yaml")),
    (
        "findings/seaweedfs-conditional-writes",
        include_str!("findings/seaweedfs-conditional-writes.yaml"),
    ),
    ("findings/unclean-election", include_str!("findings/unclean-election.yaml")),
    ("findings/redis-mixed-versions", include_str!("findings/redis-mixed-versions.yaml")),
    ("findings/sentinel-manual-failover", include_str!("findings/sentinel-manual-failover.yaml")),
    ("findings/redis-aof-zeros", include_str!("findings/redis-aof-zeros.yaml")),
    ("findings/cassandra-commitlog", include_str!("findings/cassandra-commitlog.yaml")),
    ("findings/zookeeper-empty-log", include_str!("findings/zookeeper-empty-log.yaml")),
    ("findings/zookeeper-log-gap", include_str!("findings/zookeeper-log-gap.yaml")),
    ("findings/zookeeper-full-disk", include_str!("findings/zookeeper-full-disk.yaml")),
    ("findings/zookeeper-unsynced-log", include_str!("findings/zookeeper-unsynced-log.yaml")),
    ("findings/zookeeper-torn-write", include_str!("findings/zookeeper-torn-write.yaml")),
    ("findings/nats-no-leader", include_str!("findings/nats-no-leader.yaml")),
    ("findings/patroni-priority", include_str!("findings/patroni-priority.yaml")),
    ("findings/jgroups-raft-reads", include_str!("findings/jgroups-raft-reads.yaml")),
];

/// Maelstrom's workloads. Its two counters are named after their data types.
pub const MAELSTROM: &[(&str, &str)] = &[
    ("lin-kv", include_str!("maelstrom/lin-kv.yaml")),
    ("broadcast", include_str!("maelstrom/broadcast.yaml")),
    ("g-set", include_str!("maelstrom/g-set.yaml")),
    ("unique-ids", include_str!("maelstrom/unique-ids.yaml")),
    ("kafka", include_str!("maelstrom/kafka.yaml")),
    ("txn-list-append", include_str!("maelstrom/txn-list-append.yaml")),
    ("txn-rw-register", include_str!("maelstrom/txn-rw-register.yaml")),
];

/// The schedules of `splitbrain audit`, in the order of its batteries.
pub const AUDIT: &[(&str, &str)] = &[
    ("audit/clean-partitions", include_str!("audit/clean-partitions.yaml")),
    ("audit/partial-partition", include_str!("audit/partial-partition.yaml")),
    ("audit/one-way-partitions", include_str!("audit/one-way-partitions.yaml")),
    ("audit/slow-election", include_str!("audit/slow-election.yaml")),
    ("audit/late-packets", include_str!("audit/late-packets.yaml")),
    ("audit/pause-leader", include_str!("audit/pause-leader.yaml")),
    ("audit/kill-leader", include_str!("audit/kill-leader.yaml")),
    ("audit/kill-all", include_str!("audit/kill-all.yaml")),
    ("audit/clock-skew", include_str!("audit/clock-skew.yaml")),
    ("audit/clock-jump", include_str!("audit/clock-jump.yaml")),
    ("audit/power-cut", include_str!("audit/power-cut.yaml")),
    ("audit/leadership-transfer", include_str!("audit/leadership-transfer.yaml")),
    ("audit/membership-change", include_str!("audit/membership-change.yaml")),
    ("audit/rolling-restart", include_str!("audit/rolling-restart.yaml")),
    ("audit/isolate-services", include_str!("audit/isolate-services.yaml")),
    ("audit/slow-services", include_str!("audit/slow-services.yaml")),
    ("audit/reset-services", include_str!("audit/reset-services.yaml")),
    ("audit/mute-services", include_str!("audit/mute-services.yaml")),
    ("audit/pause-services", include_str!("audit/pause-services.yaml")),
    ("audit/kill-services", include_str!("audit/kill-services.yaml")),
    ("audit/skew-services", include_str!("audit/skew-services.yaml")),
    ("audit/power-cut-services", include_str!("audit/power-cut-services.yaml")),
    ("audit/restart-services", include_str!("audit/restart-services.yaml")),
    ("audit/api-server-partition", include_str!("audit/api-server-partition.yaml")),
    ("audit/delete-leader", include_str!("audit/delete-leader.yaml")),
];

/// Targets that workloads bring along: name and YAML text.
pub const OWN_TARGETS: &[(&str, &str)] = &[
    ("findings/etcd-3.5", include_str!("findings/targets/etcd-3.5.yaml")),
    ("findings/etcd-3.5.15", include_str!("findings/targets/etcd-3.5.15.yaml")),
    ("findings/etcd-3.5.21", include_str!("findings/targets/etcd-3.5.21.yaml")),
    ("findings/nats-2.10", include_str!("findings/targets/nats-2.10.yaml")),
    ("findings/galera-pymysql", include_str!("findings/targets/galera-pymysql.yaml")),
    ("findings/pysyncobj", include_str!("findings/targets/pysyncobj.yaml")),
    ("findings/embedded", include_str!("findings/targets/embedded.yaml")),
    ("findings/jgroups-raft", include_str!("findings/targets/jgroups-raft.yaml")),
    ("findings/node-postgres", include_str!("findings/targets/node-postgres.yaml")),
    ("findings/seaweedfs-obstore", include_str!("findings/targets/seaweedfs-obstore.yaml")),
    ("findings/redis-py", include_str!("findings/targets/redis-py.yaml")),
    ("findings/postgres-12.3", include_str!("findings/targets/postgres-12.3.yaml")),
    ("findings/valkey-sentinel", include_str!("findings/targets/valkey-sentinel.yaml")),
];

/// The clients of the published findings: name and source. They import the libraries that their targets install.
pub const CLIENTS: &[(&str, &str)] = &[
    ("findings/drizzle.cjs", include_str!("findings/clients/drizzle.cjs")),
    ("findings/knex.cjs", include_str!("findings/clients/knex.cjs")),
    ("findings/obstore-counter.py", include_str!("findings/clients/obstore-counter.py")),
    ("findings/redis-py.py", include_str!("findings/clients/redis-py.py")),
];
