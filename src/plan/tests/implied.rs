//! The phases that a file may omit.

use splitbrain_spec::{Check, PhaseSpec, RunSpec};
use splitbrain_workload::write_once::Share;

use super::{TARGET, limit_warnings, load_texts};

const PAUSE: &str = "{ pause: n1, for: 1s }";

fn plan(fields: &str, phases: &str) -> RunSpec {
    let file = format!("{fields}\nphases: [{phases}]\n");
    load_texts(&file, TARGET, &[], None).unwrap_or_else(|errors| panic!("{errors}"))
}

fn outline(plan: &RunSpec) -> String {
    let letter = |phase: &PhaseSpec| match phase {
        PhaseSpec::Healthy { .. } => 'h',
        PhaseSpec::Faults { .. } => 'f',
        PhaseSpec::Settle { .. } => 's',
    };
    plan.workload.phases.iter().map(letter).collect()
}

#[test]
fn a_healthy_start_and_final_reads_are_added_without_a_note() {
    for (phases, expected) in [
        (PAUSE.to_string(), "hfs"),
        (format!("healthy: 1s, {PAUSE}, healthy: 1s"), "hfhs"),
        (format!("healthy: 1s, {PAUSE}, settle: 1s"), "hfs"),
        (format!("healthy: 0s, {PAUSE}, settle: 1s"), "fs"),
    ] {
        let plan = plan("type: register", &phases);
        assert_eq!((&*outline(&plan), plan.changes().len()), (expected, 0), "{phases}");
        assert!(plan.workload.checks.contains(&Check::Durable), "{phases}");
        assert!(plan.workload.lists_agreement(), "{phases}");
    }
}

#[test]
fn an_error_stays_at_its_phase() {
    for start in ["", "- healthy: 0s\n"] {
        let file =
            format!("type: register\nphases:\n{start}- {PAUSE}\n- {{ pause: n9, for: 1s }}\n");
        let errors = load_texts(&file, TARGET, &[], None).unwrap_err();
        let lines = Vec::from_iter(errors.iter().map(|it| it.place.line()));
        assert_eq!(lines, [file.lines().count()], "{errors}");
    }
}

#[test]
fn the_final_reads_are_the_only_reads_that_a_loss_check_needs() {
    let adds = "type: set\noperations: { add: 1 }";
    assert_eq!(plan(adds, PAUSE).workload.checks, [Check::Convergent, Check::Durable]);
    assert_eq!(
        plan(&format!("{adds}\ncheck: [set-full, durable]"), PAUSE).workload.checks.len(),
        2
    );
    let warnings = limit_warnings(&plan(&format!("{adds}\ncheck: [linearizable]"), PAUSE)).concat();
    assert!(warnings.contains("without reads"), "{warnings}");
}

#[test]
fn settle_only_sets_a_time() {
    for fields in
        ["", "check: [durable]", "check: [linearizable]\nadapt: true", "check: [convergent]"]
    {
        let [implied, listed] = ["", ", settle: 10s"].map(|settle| {
            let fields = format!("type: register\nseed: 1\n{fields}");
            let mut plan = plan(&fields, &format!("healthy: 1s, {PAUSE}{settle}"));
            plan.decisions.changes.clear();
            plan.decisions.phase_lines.clear();
            (
                plan.workload.phases,
                plan.workload.checks,
                plan.workload.writes_per_key,
                plan.decisions,
            )
        });
        assert_eq!(implied, listed, "{fields}");
    }
}

#[test]
fn every_type_that_can_hide_a_loss_has_write_once_keys() {
    for (fields, share) in [
        ("type: register", Some(Share::Usual)),
        ("type: register\nkeys: 5\ncheck: [durable]", Some(Share::Usual)),
        ("type: register\nkeys: 5\ncheck: [convergent]", Some(Share::Usual)),
        ("type: register\ncheck: [linearizable]\nexpect: [lost=0]", Some(Share::Dense)),
        ("type: register\ncheck: [eventual]\nexpect: [lost<3]", Some(Share::All)),
        ("type: counter\nkeys: 5", Some(Share::Sparse)),
        ("type: register\ncheck: [linearizable]", Some(Share::Usual)),
        ("type: register\ncheck: [cache]", Some(Share::Sparse)),
        ("type: set", Some(Share::Sparse)),
    ] {
        assert_eq!(plan(fields, PAUSE).write_once_share(), share, "{fields}");
    }
}
