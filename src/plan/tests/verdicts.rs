//! The partitions that a required CAP verdict needs.

use splitbrain_spec::{Partition, PhaseSpec};

use super::{TARGET, load_texts};

/// The shapes of the plan's partitions, or the error.
fn planned(partitions: &[&str], fields: &str, target: &str) -> Result<Vec<Partition>, String> {
    let phase = |it: &&str| format!("{{ partition: {it}, for: 15s }}, healthy: 3s, ");
    let phases = String::from_iter(partitions.iter().map(phase));
    let file = format!("type: register\nphases: [healthy: 3s, {phases}settle: 5s]\n{fields}");
    let plan = load_texts(&file, &format!("{TARGET}{target}\n"), &[], None)
        .map_err(|it| it.to_string())?;
    Ok(plan.workload.phases.iter().flat_map(PhaseSpec::shapes).collect())
}

#[test]
fn a_verdict_that_no_phase_could_refute_is_rejected_with_the_phase_to_add() {
    for (partitions, fields, role) in [
        (&["{ isolate: follower }"][..], "expect: CP", "leader"),
        (&["{ isolate: n1 }"], "expect: CP", "leader"),
        (&["{ isolate: n1 }"], "check: [linearizable, available]", "leader"),
        (&["{ isolate: leader }"], "expect: AP", "follower"),
        (&["{ isolate: one }"], "expect: AP", "follower"),
    ] {
        let error = planned(partitions, fields, "").unwrap_err();
        assert!(error.contains(&format!("isolate: {role}")), "{error}");
        assert!(planned(partitions, fields, "failover: false").is_ok(), "{fields}");
    }
    for (partitions, fields) in [
        (&["{ isolate: follower }"][..], ""),
        (&["{ isolate: follower }"], "expect: [CP, mixed]"),
        (&["{ isolate: n1 }", "{ isolate: n2 }", "{ isolate: n3 }"], "expect: AP"),
        (&["{ groups: 3 }"], "expect: AP"),
    ] {
        planned(partitions, fields, "").unwrap();
    }
}

#[test]
fn a_random_partition_picks_the_role_that_is_missing() {
    use Partition::{IsolateOne, IsolatePrimary, IsolateReplica};
    let one = "{ isolate: one }";
    for (partitions, fields, expected) in [
        (&[one][..], "", &[IsolateOne][..]),
        (&[one, one], "expect: CP", &[IsolatePrimary, IsolateOne]),
        (&["halves"], "expect: CP", &[IsolatePrimary]),
        (&[one, "minority"], "expect: AP", &[IsolatePrimary, IsolateReplica]),
        (&[one, "{ isolate: leader }"], "expect: CP", &[IsolateOne, IsolatePrimary]),
    ] {
        assert_eq!(planned(partitions, fields, "").unwrap(), expected, "{partitions:?}");
    }
}

#[test]
fn available_needs_a_verdict_or_a_limit() {
    let plan = |fields| planned(&["{ isolate: leader }"], fields, "");
    assert!(plan("check: [available]").unwrap_err().contains("available(majority)>=99%"));
    plan("check: [available]\nexpect: [\"available(majority)>=99%\"]").unwrap();
}
