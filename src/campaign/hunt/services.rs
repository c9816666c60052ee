//! The faults that a hunt draws on and between supporting services.

use rand::seq::IndexedRandom;
use splitbrain_checkers::history::Name;

use super::faults::Random;
use crate::plan::in_yaml;
use crate::spec::Topology;

/// A fault's name, a weight and the value in a workload. Each is drawn for every supporting service.
///
/// `$SERVICE` is all replicas of that service and `$REPLICA` one of them. `$OTHER` is another service or
/// the database, and `$EVERY` all nodes.
///
/// I/O errors are left out. A correct server may give up on them long after the heal (PostgreSQL takes 5 s
/// to exit), which would count as a crash.
pub const VARIANTS: &[(&str, u32, &str)] = &[
    ("partition", 6, "{ isolate: $REPLICA }"),
    ("partition", 3, "{ between: [$SERVICE, $OTHER] }"),
    ("partition", 2, "{ between: [$SERVICE, $OTHER] }, mode: reject"),
    ("partition", 1, "{ one-way: { from: $SERVICE, to: $OTHER } }"),
    ("partition", 1, "{ between: [[clients], $SERVICE] }"),
    ("kill", 3, "$SERVICE"),
    ("kill", 2, "$REPLICA"),
    ("power-cut", 4, "$SERVICE"),
    ("power-cut", 2, "$EVERY"),
    ("power-cut", 1, "{ node: $SERVICE, keep: 50% }"),
    ("link", 3, "{ node: $SERVICE, delay: $DELAY, jitter: 20ms }"),
    ("link", 1, "{ between: [$SERVICE, $OTHER], delay: 1500ms }"),
    ("link", 1, "{ node: $SERVICE, loss: $SHARE }"),
    ("link", 1, "{ node: $SERVICE, hold: true }"),
    ("link", 1, "{ node: $SERVICE, flaky: { up: 700ms, down: 700ms } }"),
    ("link", 2, "{ node: $SERVICE, reset: $SHARE }"),
    ("pause", 2, "$REPLICA"),
    ("pause", 1, "$SERVICE"),
    ("clock", 2, "{ node: $REPLICA, jump: $JUMP }"),
    ("disk", 2, "{ node: $SERVICE, slow: $DELAY }"),
    ("disk", 1, "{ node: $REPLICA, full: true }"),
    ("stutter", 1, "{ node: $REPLICA, still: 600ms, every: 1s }"),
    ("restart", 2, "$SERVICE"),
    ("stop", 2, "$SERVICE"),
    ("load", 1, "{ node: $REPLICA, processor: 80% }"),
    ("load", 1, "{ node: $REPLICA, memory: 80% }"),
    ("name", 1, "{ of: $REPLICA, answers: nothing }"),
];

/// Fills in the parameters for the supporting service at this position. `None` if the value needs another
/// service and there is none.
pub fn fill(
    value: &str,
    topology: &Topology,
    service: usize,
    random: &mut Random,
) -> Option<String> {
    let mut others = groups(topology);
    let own = others.remove(service);
    let mut value = value.replace("$SERVICE", &list(&own));
    value = value.replace("$EVERY", &list(topology.long_running()));
    value = value.replace("$REPLICA", &in_yaml(own.choose(random)?));
    if value.contains("$OTHER") {
        value = value.replace("$OTHER", &list(others.choose(random)?));
    }
    Some(value)
}

/// The nodes of each supporting service, and then those of the database if there is one.
pub fn groups(topology: &Topology) -> Vec<Vec<Name>> {
    let database = Some(topology.database().to_vec()).filter(|nodes| !nodes.is_empty());
    topology.supporting_services().into_iter().chain(database).collect()
}

fn list(nodes: &[Name]) -> String {
    format!("[{}]", nodes.iter().map(|node| in_yaml(node)).collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn parameters_become_nodes_and_jobs_are_left_out() {
        let filled = |services, value| {
            fill(value, &Topology::of_services(services), 0, &mut Random::seed_from_u64(0))
        };
        let all = filled("worker worker db* migrate!", "$SERVICE $OTHER $EVERY").unwrap();
        assert_eq!(all, "[worker-1, worker-2] [n1] [n1, worker-1, worker-2]");
        assert_eq!(filled("web migrate!", "$REPLICA").unwrap(), "web");
        assert_eq!(filled("web migrate!", "$OTHER"), None);
    }
}
