//! Every built-in workload on several targets. Its plan survives `plan.yaml`, fits 80 columns, and equals the
//! plan of a copy of its file.

use splitbrain_spec::built_in::{self, is_for_services};
use splitbrain_spec::{RatePolicy, RunRequest, RunSpec};
use splitbrain_targets::TARGETS;

use super::round_trip::assert_round_trip;
use crate::tests::built_ins::with_registry;
use crate::workload::adapt::mode::Mode;
use crate::workload::read_built_in;
use crate::{AUDIT_PREFIX, WORKLOADS, load_spec, partitions, plan_on_pods, summary, tier};

const PROGRAM: &str = "maelstrom --node /bin/sh";
const COLUMNS: usize = 80;

/// A target, with an optional setting and fault. The empty target is the workload's own.
type Case = (&'static str, Option<&'static str>, Option<&'static str>);

fn planned(workload: &str, (target, set, fault): Case) -> Option<RunSpec> {
    let request = RunRequest {
        workload: workload.into(),
        target: target.into(),
        set: Vec::from_iter(set.map(String::from)),
        fault: Vec::from_iter(fault.map(String::from)),
        seed: Some(1),
        ..RunRequest::default()
    };
    with_registry(|it| Ok(load_spec(&request, it).ok())).unwrap()
}

/// Plans the workload, and asserts that a copy of its file gets the same plan or is rejected too.
fn planned_like_its_copy(workload: &str, case: Case) -> Option<RunSpec> {
    let directory = tempfile::tempdir().unwrap();
    let copy = directory.path().join("mine.yaml");
    std::fs::write(&copy, built_in::text(workload).unwrap()).unwrap();
    let unnamed = |mut plan: RunSpec| {
        plan.request.workload.clear();
        plan.workload.name.clear();
        if let Some(shell) = &mut plan.workload.shell {
            shell.script.file.clear();
        }
        // Only a file has changed fields, and can be edited to lengthen a partition.
        let members = plan.workload.members.iter_mut().map(|it| &mut it.decisions);
        for it in members.chain([&mut plan.decisions]) {
            (it.changes, it.short_partition, it.phase_lines) = Default::default();
        }
        plan
    };
    let (original, copy) = (planned(workload, case), planned(copy.to_str().unwrap(), case));
    assert_eq!(copy.map(unnamed), original.clone().map(unnamed), "{workload} {case:?}");
    original
}

fn assert_fits(plan: &RunSpec) {
    let text = summary::printed(plan, COLUMNS, false, &|phase| {
        partitions(plan, phase, Some(|_, _| String::new()))
    });
    // Firewall rules are meant to be copied, so they are never wrapped.
    let can_wrap = |line: &str| line.contains(' ') && !line.starts_with("-A SPLITBRAIN");
    let wide = text.lines().find(|line| line.chars().count() > COLUMNS && can_wrap(line.trim()));
    assert_eq!(wide, None, "{:?}", plan.request);
}

#[test]
#[ignore = "long: make test-all"]
fn every_built_in_workload_is_copied_stored_and_printed() {
    let targets = ["reference", "etcd", "memcached", "postgres", PROGRAM, "", "etcd@3.6.4,3.6.5"];
    let mut unused = targets.to_vec();
    for (name, _) in tier::sample(21, WORKLOADS.iter()) {
        let mut plans = Vec::new();
        for target in targets {
            // The plan of `sql` names its file, and a second version adds nothing to a copy.
            let is_copied = target != "postgres" && !target.contains('@');
            let plan = if is_copied { planned_like_its_copy } else { planned };
            let Some(plan) = plan(name, (target, None, None)) else { continue };
            unused.retain(|it| *it != target);
            plans.push(plan);
        }
        plans.iter().take(1).for_each(assert_fits);
        plans.extend(plan_on_pods(name, &[]));
        plans.iter().for_each(assert_round_trip);
        planned(name, ("reference", Some("n=5"), None)).inspect(assert_fits);
        assert!(!plans.is_empty(), "no target supports {name}");
    }
    assert!(unused.is_empty(), "no workload runs on {unused:?}");
}

/// Plans for existing clusters have commands to copy, which may be wider.
#[test]
fn a_plan_of_every_target_fits_80_columns() {
    let targets = TARGETS.iter().filter(|it| !it.recipe.contains("\naccess:"));
    let plans = tier::sample(4, targets).filter_map(|it| {
        WORKLOADS.iter().find_map(|(name, _)| planned(name, (it.name, None, None)))
    });
    assert!(plans.inspect(assert_fits).count() >= if tier::is_full() { 15 } else { 3 });
}

#[test]
#[ignore = "long: make test-all"]
fn a_copy_plans_as_its_original_with_flags() {
    for case in [
        ("reference", None, Some("power-cut")),
        ("reference", Some("mode=quorum"), Some("kill")),
        ("etcd --attach 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", None, None),
        (PROGRAM, Some("workload=g-set"), None),
        (PROGRAM, Some("n=1"), None),
    ] {
        let plans = WORKLOADS.iter().filter_map(|(name, _)| planned_like_its_copy(name, case));
        assert!(plans.count() > 0, "{case:?}");
    }
}

#[test]
fn built_in_workloads_state_how_they_adapt() {
    for (name, text) in WORKLOADS.iter() {
        // A file with several workloads has no single draft.
        let Some(draft) = read_built_in(name, 0) else {
            assert!(text.contains("\nadapt: true\n"), "`adapt` of {name}");
            continue;
        };
        let mode = match name.starts_with(AUDIT_PREFIX) {
            true if is_for_services(name) => Mode::AuditServices,
            true => Mode::Audit,
            false => Mode::Target,
        };
        assert_eq!(draft.adapt, mode, "`adapt` of {name}");
        let load = &draft.workload.load;
        let needs_its_rate =
            name.starts_with("findings/") || !draft.workload.phase_rates().is_empty();
        let policy = if needs_its_rate { RatePolicy::Kept } else { RatePolicy::UpTo };
        assert_eq!(load.policy, policy, "`rate` of {name}");
        let maelstrom = splitbrain_targets::maelstrom::workloads().find(|it| it.0 == *name);
        assert_eq!(draft.maelstrom, maelstrom.map(|it| it.0), "`maelstrom-workload` of {name}");
    }
}
