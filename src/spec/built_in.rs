//! The built-in workloads, and the targets that only the published findings use.

use std::sync::LazyLock;

use crate::workload::TYPES;

/// What the names of the built-in audit schedules begin with.
pub const AUDIT_PREFIX: &str = "audit/";

/// What the names of the audit schedules for supporting services end with.
const SERVICES_SUFFIX: &str = "-services";

/// After the name of a schedule: plan it as if the target had no leader query.
pub const EVERY_NODE: &str = "@every-node";

/// The workloads that come with the program: name and YAML text.
pub static WORKLOADS: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| {
    let of_types = TYPES.iter().map(|data_type| (data_type.name, data_type.workload));
    of_types.chain(VARIANTS.iter().chain(OTHERS).chain(MAELSTROM).chain(AUDIT).copied()).collect()
});

/// Fixed variants of `register` and `demo`, which commands, recipes and scripts refer to by name. They are not
/// suggested, because built-in workloads adapt to the target.
const VARIANTS: &[(&str, &str)] = &[
    ("register-without-cas", include_str!("../../workloads/register-without-cas.yaml")),
    ("register-without-primary", include_str!("../../workloads/register-without-primary.yaml")),
    (
        "register-primary-without-cas",
        include_str!("../../workloads/register-primary-without-cas.yaml"),
    ),
    ("register-replica-first", include_str!("../../workloads/register-replica-first.yaml")),
    ("register-light", include_str!("../../workloads/register-light.yaml")),
    ("register-many-keys", include_str!("../../workloads/register-many-keys.yaml")),
    ("up", include_str!("../../workloads/up.yaml")),
    ("demo-without-cas", include_str!("../../workloads/demo-without-cas.yaml")),
];

/// Workloads that are not named after a data type.
const OTHERS: &[(&str, &str)] = &[
    ("failover", include_str!("../../workloads/failover.yaml")),
    ("failover-three-times", include_str!("../../workloads/failover-three-times.yaml")),
    ("messages", include_str!("../../workloads/messages.yaml")),
    ("transfer", include_str!("../../workloads/scenarios/transfer.yaml")),
    ("tickets", include_str!("../../workloads/scenarios/tickets.yaml")),
    ("cart", include_str!("../../workloads/scenarios/cart.yaml")),
    ("likes", include_str!("../../workloads/scenarios/likes.yaml")),
    ("leader", include_str!("../../workloads/scenarios/leader.yaml")),
    ("order-numbers", include_str!("../../workloads/scenarios/order-numbers.yaml")),
    ("withdrawals", include_str!("../../workloads/scenarios/withdrawals.yaml")),
    ("inventory", include_str!("../../workloads/scenarios/inventory.yaml")),
    ("seats", include_str!("../../workloads/scenarios/seats.yaml")),
    ("user-names", include_str!("../../workloads/scenarios/user-names.yaml")),
    ("feed", include_str!("../../workloads/scenarios/feed.yaml")),
    ("permissions", include_str!("../../workloads/scenarios/permissions.yaml")),
    ("dns-record", include_str!("../../workloads/scenarios/dns-record.yaml")),
    ("session", include_str!("../../workloads/scenarios/session.yaml")),
    ("replica-lag", include_str!("../../workloads/scenarios/replica-lag.yaml")),
    ("moving-clients", include_str!("../../workloads/scenarios/moving-clients.yaml")),
    ("paused-holder", include_str!("../../workloads/scenarios/paused-holder.yaml")),
    ("shop", include_str!("../../workloads/shop.yaml")),
    ("cache", include_str!("../../workloads/cache.yaml")),
    ("lost-purge", include_str!("../../workloads/lost-purge.yaml")),
    ("deletes", include_str!("../../workloads/deletes.yaml")),
    ("single", include_str!("../../workloads/single.yaml")),
    ("demo", include_str!("../../workloads/demo.yaml")),
    ("pause", include_str!("../../workloads/pause.yaml")),
    ("kill", include_str!("../../workloads/kill.yaml")),
    ("power-cut", include_str!("../../workloads/power-cut.yaml")),
    ("clock-jump", include_str!("../../workloads/clock-jump.yaml")),
    ("upgrade", include_str!("../../workloads/upgrade.yaml")),
    ("upgrade-log", include_str!("../../workloads/upgrade-log.yaml")),
    ("upgrade-queue", include_str!("../../workloads/upgrade-queue.yaml")),
    ("hunt", include_str!("../../workloads/hunt.yaml")),
    ("slow-links", include_str!("../../workloads/slow-links.yaml")),
    ("load-spike", include_str!("../../workloads/load-spike.yaml")),
    ("cost", include_str!("../../workloads/cost.yaml")),
    ("regions", include_str!("../../workloads/regions.yaml")),
    ("regions-partition", include_str!("../../workloads/regions-partition.yaml")),
    ("isolation", include_str!("../../workloads/isolation.yaml")),
    ("findings/etcd-locks", include_str!("../../workloads/findings/etcd-locks.yaml")),
    ("findings/etcd-power-cut", include_str!("../../workloads/findings/etcd-power-cut.yaml")),
    (
        "findings/etcd-watch-compaction",
        include_str!("../../workloads/findings/etcd-watch-compaction.yaml"),
    ),
    ("findings/etcd-watch-future", include_str!("../../workloads/findings/etcd-watch-future.yaml")),
    ("findings/nats-power-cut", include_str!("../../workloads/findings/nats-power-cut.yaml")),
    ("findings/nats-kills", include_str!("../../workloads/findings/nats-kills.yaml")),
    ("findings/galera-crash", include_str!("../../workloads/findings/galera-crash.yaml")),
    (
        "findings/cassandra-tombstones",
        include_str!("../../workloads/findings/cassandra-tombstones.yaml"),
    ),
    ("findings/cassandra-rows", include_str!("../../workloads/findings/cassandra-rows.yaml")),
    ("findings/galera", include_str!("../../workloads/findings/galera.yaml")),
    ("findings/repeatable-read", include_str!("../../workloads/findings/repeatable-read.yaml")),
    (
        "findings/postgres-serializable",
        include_str!("../../workloads/findings/postgres-serializable.yaml"),
    ),
    ("findings/postgres-standbys", include_str!("../../workloads/findings/postgres-standbys.yaml")),
    (
        "findings/confirmed-messages",
        include_str!("../../workloads/findings/confirmed-messages.yaml"),
    ),
    ("findings/leader-transfer", include_str!("../../workloads/findings/leader-transfer.yaml")),
    ("findings/rqlite-snapshot", include_str!("../../workloads/findings/rqlite-snapshot.yaml")),
    ("findings/rqlite-full-disk", include_str!("../../workloads/findings/rqlite-full-disk.yaml")),
    (
        "findings/nats-deposed-leader",
        include_str!("../../workloads/findings/nats-deposed-leader.yaml"),
    ),
    ("findings/galera-prepare", include_str!("../../workloads/findings/galera-prepare.yaml")),
    (
        "findings/pysyncobj-power-cut",
        include_str!("../../workloads/findings/pysyncobj-power-cut.yaml"),
    ),
    (
        "findings/pysyncobj-snapshot",
        include_str!("../../workloads/findings/pysyncobj-snapshot.yaml"),
    ),
    ("findings/etcd-leases", include_str!("../../workloads/findings/etcd-leases.yaml")),
    (
        "findings/redis-empty-restart",
        include_str!("../../workloads/findings/redis-empty-restart.yaml"),
    ),
    ("findings/knex-timeout", include_str!("../../workloads/findings/knex-timeout.yaml")),
    ("findings/drizzle-pool", include_str!("../../workloads/findings/drizzle-pool.yaml")),
    ("findings/obstore-retries", include_str!("../../workloads/findings/obstore-retries.yaml")),
    ("findings/redis-py-retries", include_str!("../../workloads/findings/redis-py-retries.yaml")),
    (
        "findings/seaweedfs-conditional-writes",
        include_str!("../../workloads/findings/seaweedfs-conditional-writes.yaml"),
    ),
    ("findings/unclean-election", include_str!("../../workloads/findings/unclean-election.yaml")),
    (
        "findings/redis-mixed-versions",
        include_str!("../../workloads/findings/redis-mixed-versions.yaml"),
    ),
    (
        "findings/sentinel-manual-failover",
        include_str!("../../workloads/findings/sentinel-manual-failover.yaml"),
    ),
    ("findings/zookeeper-log-gap", include_str!("../../workloads/findings/zookeeper-log-gap.yaml")),
    ("findings/nats-no-leader", include_str!("../../workloads/findings/nats-no-leader.yaml")),
    ("findings/patroni-priority", include_str!("../../workloads/findings/patroni-priority.yaml")),
];

/// Maelstrom's workloads. Its two counters are named after their data types.
const MAELSTROM: &[(&str, &str)] = &[
    ("lin-kv", include_str!("../../workloads/maelstrom/lin-kv.yaml")),
    ("broadcast", include_str!("../../workloads/maelstrom/broadcast.yaml")),
    ("g-set", include_str!("../../workloads/maelstrom/g-set.yaml")),
    ("unique-ids", include_str!("../../workloads/maelstrom/unique-ids.yaml")),
    ("kafka", include_str!("../../workloads/maelstrom/kafka.yaml")),
    ("txn-list-append", include_str!("../../workloads/maelstrom/txn-list-append.yaml")),
    ("txn-rw-register", include_str!("../../workloads/maelstrom/txn-rw-register.yaml")),
];

/// The schedules of `splitbrain audit`, in the order of its batteries.
const AUDIT: &[(&str, &str)] = &[
    ("audit/clean-partitions", include_str!("../../workloads/audit/clean-partitions.yaml")),
    ("audit/partial-partition", include_str!("../../workloads/audit/partial-partition.yaml")),
    ("audit/one-way-partitions", include_str!("../../workloads/audit/one-way-partitions.yaml")),
    ("audit/slow-election", include_str!("../../workloads/audit/slow-election.yaml")),
    ("audit/late-packets", include_str!("../../workloads/audit/late-packets.yaml")),
    ("audit/pause-leader", include_str!("../../workloads/audit/pause-leader.yaml")),
    ("audit/kill-leader", include_str!("../../workloads/audit/kill-leader.yaml")),
    ("audit/kill-all", include_str!("../../workloads/audit/kill-all.yaml")),
    ("audit/clock-skew", include_str!("../../workloads/audit/clock-skew.yaml")),
    ("audit/clock-jump", include_str!("../../workloads/audit/clock-jump.yaml")),
    ("audit/power-cut", include_str!("../../workloads/audit/power-cut.yaml")),
    ("audit/leadership-transfer", include_str!("../../workloads/audit/leadership-transfer.yaml")),
    ("audit/membership-change", include_str!("../../workloads/audit/membership-change.yaml")),
    ("audit/rolling-restart", include_str!("../../workloads/audit/rolling-restart.yaml")),
    ("audit/isolate-services", include_str!("../../workloads/audit/isolate-services.yaml")),
    ("audit/slow-services", include_str!("../../workloads/audit/slow-services.yaml")),
    ("audit/reset-services", include_str!("../../workloads/audit/reset-services.yaml")),
    ("audit/mute-services", include_str!("../../workloads/audit/mute-services.yaml")),
    ("audit/pause-services", include_str!("../../workloads/audit/pause-services.yaml")),
    ("audit/kill-services", include_str!("../../workloads/audit/kill-services.yaml")),
    ("audit/skew-services", include_str!("../../workloads/audit/skew-services.yaml")),
    ("audit/power-cut-services", include_str!("../../workloads/audit/power-cut-services.yaml")),
    ("audit/restart-services", include_str!("../../workloads/audit/restart-services.yaml")),
    ("audit/api-server-partition", include_str!("../../workloads/audit/api-server-partition.yaml")),
    ("audit/delete-leader", include_str!("../../workloads/audit/delete-leader.yaml")),
];

/// The general workloads: neither findings, which name their target, nor audit schedules.
pub fn for_any_target() -> impl Iterator<Item = &'static (&'static str, &'static str)> {
    WORKLOADS.iter().filter(|(name, _)| !name.contains('/'))
}

/// Whether suggestions and `list workloads --json` show this name.
pub fn is_listed(name: &str) -> bool {
    VARIANTS.iter().all(|(variant, _)| *variant != name)
}

/// Whether the audit schedule of this name has an episode for each supporting service.
pub fn is_for_services(schedule: &str) -> bool {
    base_name(schedule).ends_with(SERVICES_SUFFIX)
}

/// The name of a schedule without [`EVERY_NODE`]. Any other name is returned as it is.
pub fn base_name(workload: &str) -> &str {
    let base = workload.strip_suffix(EVERY_NODE);
    base.filter(|base| base.starts_with(AUDIT_PREFIX)).unwrap_or(workload)
}

/// The YAML of the built-in workload of that name.
pub fn text(name: &str) -> Option<&'static str> {
    let name = base_name(name);
    WORKLOADS.iter().find(|(known, _)| *known == name).map(|(_, text)| *text)
}

/// Every built-in target, including [`OWN_TARGETS`]: name and YAML text.
pub static TARGETS: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| {
    let targets = splitbrain_targets::TARGETS.iter().map(|target| (target.name, target.recipe));
    targets.chain(OWN_TARGETS.iter().copied()).collect()
});

/// Targets that workloads bring along: name and YAML text.
pub const OWN_TARGETS: &[(&str, &str)] = &[
    ("findings/etcd-3.5", include_str!("../../workloads/findings/targets/etcd-3.5.yaml")),
    ("findings/etcd-3.5.15", include_str!("../../workloads/findings/targets/etcd-3.5.15.yaml")),
    ("findings/etcd-3.5.21", include_str!("../../workloads/findings/targets/etcd-3.5.21.yaml")),
    ("findings/nats-2.10", include_str!("../../workloads/findings/targets/nats-2.10.yaml")),
    (
        "findings/galera-pymysql",
        include_str!("../../workloads/findings/targets/galera-pymysql.yaml"),
    ),
    ("findings/pysyncobj", include_str!("../../workloads/findings/targets/pysyncobj.yaml")),
    ("findings/node-postgres", include_str!("../../workloads/findings/targets/node-postgres.yaml")),
    (
        "findings/seaweedfs-obstore",
        include_str!("../../workloads/findings/targets/seaweedfs-obstore.yaml"),
    ),
    ("findings/redis-py", include_str!("../../workloads/findings/targets/redis-py.yaml")),
    ("findings/postgres-12.3", include_str!("../../workloads/findings/targets/postgres-12.3.yaml")),
    (
        "findings/valkey-sentinel",
        include_str!("../../workloads/findings/targets/valkey-sentinel.yaml"),
    ),
];
