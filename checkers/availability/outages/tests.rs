//! The outage list, downtime and recovery times of the same small runs.

use super::*;
use crate::availability::{FirstSuccess, Settings, check};
use crate::history::{Function, Value};
use crate::synthetic::{Ends, Synthetic, ms, names, partition};

const NODES: [&str; 3] = ["n1", "n2", "n3"];

/// Reads at three nodes every 10 ms until 12 s. n3 is isolated from 4 s to 8 s. `out` lists further
/// intervals in which a node fails every read.
fn run(out: &[(&str, u64, u64)]) -> (History, Availability) {
    let mut history = Synthetic::new();
    for node in NODES {
        for at in (0..12_000).step_by(10) {
            let is_out = out.iter().any(|(n, from, to)| *n == node && (*from..*to).contains(&at));
            let is_isolated = node == "n3" && (4_000..8_000).contains(&at);
            let ends = if is_out || is_isolated { Ends::Fail } else { Ends::Ok };
            history.load(node, Function::Read, (at, at + 1), [10, 2], ends);
        }
    }
    history.nemesis("settle", 12_000);
    let history = history.finish();
    let cut = partition(&[&["n1", "n2"], &["n3"]], 4_000, 8_000);
    let (availability, _) = check(&history, &[cut], &names(&NODES), &Settings::default());
    (history, availability)
}

fn listed(out: &[(&str, u64, u64)]) -> Vec<String> {
    let (history, availability) = run(out);
    let describe =
        |outage: &Outage| format!("{} {}", outage.who(&availability), outage.when(&availability));
    availability.outages(&history).iter().map(describe).collect()
}

fn recovery(out: &[(&str, u64, u64)], node: &str) -> FirstSuccess {
    let recoveries = run(out).1.recoveries;
    recoveries.into_iter().find(|recovery| &*recovery.node == node).unwrap().after_heal
}

fn after(milliseconds: u64) -> FirstSuccess {
    FirstSuccess::After { time: Duration::from_millis(milliseconds) }
}

#[test]
fn a_node_has_recovered_when_no_outage_follows() {
    let silent = [("n1", 8_020, 8_900), ("n3", 8_000, 8_900)];
    assert_eq!(recovery(&silent, "n1"), after(902));
    assert_eq!(recovery(&silent, "n2"), after(2));
    assert_eq!(recovery(&silent, "n3"), after(902));
    assert_eq!(recovery(&[("n1", 10_000, 10_500)], "n1"), after(2_502));
    assert!(matches!(recovery(&[("n1", 11_000, 12_000)], "n1"), FirstSuccess::Never { .. }));
    // A single error is not an outage. A node that fails every other request has not recovered.
    assert_eq!(recovery(&[("n1", 9_000, 9_010)], "n1"), after(2));
    let every_other: Vec<_> = (0..100).map(|i| ("n1", 8_000 + 20 * i, 8_010 + 20 * i)).collect();
    assert_eq!(recovery(&every_other, "n1"), after(1_992));
    assert_eq!(listed(&every_other), Vec::<String>::new());
}

#[test]
fn outages_are_listed_unless_the_partition_explains_them() {
    assert_eq!(listed(&[]), Vec::<String>::new());
    assert_eq!(
        listed(&NODES.map(|node| (node, 8_020, 8_900))),
        ["all nodes were unavailable for 0.882 s after partition 1 healed (from 8.020 s)"]
    );
    assert_eq!(
        listed(&[("n1", 4_000, 5_000), ("n2", 4_000, 5_000), ("n3", 8_000, 8_300)]),
        [
            "all nodes were unavailable for 1.002 s during partition 1 (from 4.000 s)",
            "n3 was unavailable for 0.302 s after partition 1 healed (from 8.000 s)"
        ]
    );
    assert_eq!(
        listed(&[("n2", 1_000, 1_500)]),
        ["n2 was unavailable for 0.502 s before the first partition (from 1.000 s)"]
    );
}

#[test]
fn a_cluster_outage_is_listed_once_with_the_length_of_its_downtime() {
    // The ends are staggered, so that n1 resembles n2 and n2 resembles n3, but n1 not n3.
    let out = [("n1", 9_000, 10_000), ("n2", 9_000, 10_200), ("n3", 9_000, 10_400)];
    let (history, availability) = run(&out);
    let outages = availability.outages(&history);
    let total: Vec<&Outage> = outages.iter().filter(|outage| outage.nodes.len() == 3).collect();
    assert_eq!(total.len(), 1, "{outages:?}");
    assert_eq!(total[0].length(), Duration::from_millis(1_002));
    let downtime = Outages::of(&history, &availability).cluster(Class::Read);
    assert_eq!((downtime[0].outages, downtime[0].total), (1, total[0].length()));
    let longest = outages.iter().map(Outage::length).max();
    assert_eq!(longest, Some(Duration::from_millis(1_402)));
}

#[test]
fn the_cluster_is_down_only_while_every_node_is() {
    let downtime = |out: &[(&str, u64, u64)]| {
        let (history, availability) = run(out);
        let outages = Outages::of(&history, &availability);
        assert_eq!(outages.cluster(Class::Write), []);
        let [cluster, n1] = [outages.cluster(Class::Read), outages.node("n1", Class::Read)];
        (cluster[0].total.as_millis(), n1[0].total.as_millis())
    };
    assert_eq!(downtime(&[]), (0, 0));
    assert_eq!(downtime(&[("n1", 4_000, 5_000), ("n2", 6_000, 7_000)]), (0, 1_002));
    assert_eq!(downtime(&[("n1", 4_000, 5_000), ("n2", 4_500, 7_000)]), (502, 1_002));
    // Operations in flight at the start of the fault belong to it. An earlier outage does not.
    assert_eq!(downtime(&[("n1", 3_950, 5_000)]), (0, 1_052));
    assert_eq!(downtime(&[("n1", 1_000, 2_000)]), (0, 0));
}

#[test]
fn an_outage_that_lasts_until_clients_stop_is_a_lower_bound() {
    let out = [("n2", 9_000, 12_000)];
    assert_eq!(
        listed(&out),
        ["n2 was unavailable for at least 3.000 s after partition 1 healed (from 9.000 s)"]
    );
    let (mut history, availability) = run(&out);
    let mut final_read = Synthetic::new();
    final_read.read("n2", "k", Value::Nil, (16_000, 16_002), Ends::Ok);
    history.operations.extend(final_read.finish().operations);
    history.end = ms(16_002);
    let downtime = Outages::of(&history, &availability).node("n2", Class::Read)[0];
    assert_eq!((downtime.total, downtime.ongoing), (Duration::from_secs(3), true));
}

#[test]
fn operations_in_flight_at_the_end_of_the_recording_are_no_outage() {
    let mut history = Synthetic::new();
    history.load("n1", Function::Read, (0, 2_000), [10, 2], Ends::Ok);
    history.load("n1", Function::Read, (2_000, 2_500), [10, 2], Ends::Never);
    let mut history = history.finish();
    history.end = ms(2_500);
    let (availability, _) = check(&history, &[], &names(&["n1"]), &Settings::default());
    assert_eq!(availability.outages(&history), Vec::new());
}
