//! The planned start and end of each fault in a phase.

use splitbrain_support::document;
use splitbrain_support::document::source::Source;

use crate::workload::{self, draw};
use crate::yaml::fields::Reader;

/// The seconds of each turn, as in `2..5`. A turn without an end lasts until the phase ends.
fn scheduled(phase: &str) -> String {
    let source = Source::new("test.yaml", format!("phases: [{phase}]"));
    let tree = document::parse(&source).unwrap();
    let mut phases = workload::read(&Reader::new(&source), &tree, "test", 0).workload.phases;
    let nodes = splitbrain_spec::Topology::of_database(["n1", "n2", "n3"].map(Into::into));
    draw::draw(&mut phases, &nodes, 1);
    let turns = phases[0].faults().iter().flat_map(|fault| fault.turns(phases[0].length()));
    let seconds = turns.map(|turn| match turn.to {
        Some(to) => format!("{}..{}", turn.from.as_secs(), to.as_secs()),
        None => format!("{}..", turn.from.as_secs()),
    });
    Vec::from_iter(seconds).join(", ")
}

#[test]
fn each_fault_has_its_time() {
    for (phase, expected) in [
        ("{ kill: primary, for: 8s }", "0.."),
        ("{ kill: n1, after: 3s, for: 8s }", "0..3"),
        ("{ kill: n1, after: 9s, for: 8s }", "0.."),
        ("{ pause: all, rolling: 2s, for: 6s }", "0..2, 2..4, 4.."),
        (
            "{ faults: [{ partition: { isolate: one } }, { kill: n2, from: 2s, for: 3s }], for: 9s }",
            "0.., 2..5",
        ),
    ] {
        assert_eq!(scheduled(phase), expected, "{phase}");
    }
}
