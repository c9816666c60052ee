//! What the name of a built-in workload implies in the plans up to 37b4dee, which store no decisions.

use splitbrain_spec::built_in::base_name;
use splitbrain_spec::{Decisions, RatePolicy, RunSpec};

use crate::workload::adapt::decisions::Feature::{self, *};
use crate::workload::adapt::decisions::decide;

/// The built-in workloads of 37b4dee, by their features. Frozen: it does not follow `workloads/`.
const BUILT_IN: &[(&[Feature], &str)] = &[
    (&[Generic], "cost"),
    (
        &[Generic, Cas, Keys],
        "load-spike register-many-keys register-without-primary single slow-links up",
    ),
    (&[Generic, Cas, Keys, Durable], "findings/pysyncobj-power-cut hunt power-cut"),
    (&[Generic, Cas, Keys, Durable, Roles], "findings/redis-empty-restart kill"),
    (&[Generic, Cas, Keys, Maelstrom], "lin-kv"),
    (
        &[Generic, Cas, Keys, Roles],
        "clock-jump demo dns-record failover failover-three-times findings/nats-deposed-leader \
         findings/pysyncobj-snapshot findings/rqlite-full-disk findings/rqlite-snapshot pause \
         permissions register register-replica-first",
    ),
    (&[Generic, Cas, Keys, Roles, Audit, LeaderEpisode], "audit/clean-partitions"),
    (
        &[Generic, Keys],
        "demo-without-cas findings/cassandra-rows findings/etcd-power-cut moving-clients \
         regions regions-partition register-light register-without-cas session",
    ),
    (
        &[Generic, Keys, Audit],
        "audit/isolate-services audit/kill-services audit/pause-services \
         audit/power-cut-services audit/restart-services audit/skew-services \
         audit/slow-services",
    ),
    (
        &[Generic, Keys, Durable],
        "findings/galera-crash findings/nats-kills findings/nats-power-cut",
    ),
    (&[Generic, Keys, Durable, Audit], "audit/kill-all audit/power-cut audit/rolling-restart"),
    (&[Generic, Keys, Durable, Roles, Audit, LeaderEpisode], "audit/kill-leader"),
    (&[Generic, Keys, Roles], "register-primary-without-cas replica-lag"),
    (&[Generic, Keys, Roles, Audit], "audit/membership-change"),
    (
        &[Generic, Keys, Roles, Audit, LeaderEpisode],
        "audit/clock-jump audit/clock-skew audit/late-packets audit/one-way-partitions \
         audit/partial-partition audit/pause-leader audit/slow-election",
    ),
    (&[Generic, Roles], "findings/leader-transfer"),
    (&[Generic, Roles, Audit, LeaderEpisode], "audit/leadership-transfer"),
    (
        &[Keys],
        "feed findings/confirmed-messages findings/etcd-locks findings/etcd-watch-compaction \
         findings/etcd-watch-future findings/galera findings/galera-prepare \
         findings/postgres-serializable findings/postgres-standbys findings/repeatable-read \
         findings/unclean-election isolation list-append paused-holder rw-register",
    ),
    (&[Keys, Durable], "findings/redis-py-retries"),
    (&[Keys, Durable, Roles], "bank causal counter ids log names priority-queue queue stock"),
    (&[Keys, Maelstrom], "kafka txn-list-append txn-rw-register"),
    (
        &[Keys, Roles],
        "findings/etcd-leases inventory leader likes lock messages order-numbers seats sql \
         tickets transfer user-names watch withdrawals",
    ),
    (&[Maelstrom], "broadcast echo g-counter g-set pn-counter unique-ids"),
    (&[Remove, Keys, Durable, Roles], "set"),
    (&[Remove, Keys, Roles], "cart"),
];

/// `None` for a file.
fn features(workload: &str) -> Option<Vec<Feature>> {
    let name = base_name(workload);
    let (features, _) = BUILT_IN.iter().find(|(_, names)| names.split(' ').any(|it| it == name))?;
    Some(features.to_vec())
}

pub(super) fn decisions(plan: &RunSpec) -> Decisions {
    let written = features(&plan.request.workload);
    let advisory_durable =
        plan.request.fault.is_empty() && written.as_ref().is_some_and(|it| !it.contains(&Durable));
    Decisions { advisory_durable, ..decide(plan, written.as_deref(), features) }
}

pub(super) fn rate_policy(workload: &str) -> RatePolicy {
    match features(workload).is_some() && !workload.starts_with("findings/") {
        true => RatePolicy::UpTo,
        false => RatePolicy::Kept,
    }
}
