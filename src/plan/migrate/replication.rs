//! What the built-in recipes declare about their replicas, for the plans up to 37b4dee. Frozen: it does not
//! follow `targets/`.

use splitbrain_spec::{Diverges, Replication, TargetSpec};

/// It goes by the driver where it can, so that it also covers the files that extend a recipe.
pub(super) fn implied(target: &TargetSpec) -> Replication {
    let has = |name: &str, value: &str| target.settings.get(name).is_some_and(|it| it == value);

    let never_repairs = match target.driver_name() {
        "reference-store" => has("mode", "quorum"),
        driver => driver == "olric",
    };
    // These runs did not wait for the `repair-time`, so a disagreement in them proves nothing.
    let repairs_slowly = match target.driver_name() {
        "reference-store" => has("mode", "causal") || has("mode", "session"),
        "cassandra" | "dns" => true,
        _ => ["redis-sentinel", "apache-couchdb"].contains(&target.name.as_str()),
    };
    let diverges = (never_repairs || repairs_slowly).then_some(Diverges::Always(true));
    let forwards = ["maelstrom", "nats", "olric"].contains(&target.driver_name())
        || ["cockroachdb", "spanner"].contains(&target.name.as_str());
    Replication { diverges, replica_reads: forwards.then_some(false), ..Replication::default() }
}

/// These systems fail over, so a verdict from a partition that healed before that was wrong.
pub(super) fn fails_over(target: &TargetSpec) -> bool {
    target.has_driver("redis-sentinel") || ["patroni", "mongodb"].contains(&target.name.as_str())
}
