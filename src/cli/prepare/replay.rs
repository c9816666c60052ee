//! `splitbrain run DIR`: reproduces a recorded run.

use std::path::Path;
use std::{fs, io};

use splitbrain_campaign::recorded::split_workload;
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::Spelling;
use splitbrain_faults::fault_names::record_name;
use splitbrain_plan::{load_target_spec, plan_file, stored_secrets};
use splitbrain_spec::{
    FailoverFlags, NodeRole, NodeSpec, Overrides, RunRequest, RunSpec, TargetRef, repeat_recorded,
};
use splitbrain_store::{PLAN, RunFolder};
use splitbrain_support::exit::Exit;

use super::criteria::Criteria;
use super::loading::{Planned, registry, with_registry};
use super::variation;
use crate::cli::commands::refuse;

/// The plan that does the same as the run with this `plan.yaml`; what does not fit has been said on
/// standard error.
pub fn planned(file: &Path, request: &RunRequest) -> Result<Planned, Exit> {
    let shown = file.display();
    let folder = file.parent().unwrap_or(Path::new("."));
    if !file.is_file() {
        let newest = folder.join("latest");
        let newest = match newest.join(PLAN).is_file() {
            true => format!(". The newest run in it is {}", newest.display()),
            false => String::new(),
        };
        let folder = folder.display();
        return Err(refuse(format!("{folder} is not a run directory: it has no {PLAN}{newest}")));
    }
    let text = fs::read_to_string(file).map_err(|error| refuse(format!("{shown}: {error}")))?;
    let tree: serde_json::Value = serde_yaml::from_str(&text).unwrap_or_default();
    let has = |key: &str| tree.get(key).is_some();
    if !has("format") && !["request", "workload", "target"].into_iter().all(has) {
        return Err(refuse(format!(
            "{shown} is not a splitbrain plan. Pass a run directory or a workload file"
        )));
    }
    let mut plan = with_registry(|_| plan_file::parse(&shown.to_string(), &text))?;
    refuse_changes(&plan, request)?;
    // The user passes the command again. A missing secret is an error only once the plan is to run.
    let command = plan.command.take();
    let _ = stored_secrets::restore(&mut plan, &registry());
    plan.command = command;
    plan.request.overrides.consent = request.overrides.consent;
    plan.keep_rates(RunSpec::adapts_rate);
    let cuts = recorded_cuts(file).map_err(|error| refuse(format!("{shown}: {error}")))?;
    repeat_recorded(&mut plan, &cuts);
    let mut plan = variation::planned(plan, request)?;
    let criteria = Criteria {
        expect: &request.expect,
        tolerance: request.tolerance.clone(),
        cluster: &request.overrides.cluster,
        workload: split_workload(request.workload.as_ref()).1,
    };
    criteria.apply(&mut plan)?;
    let has_flags = !criteria.flags().is_empty();
    if let Some(name) = criteria.workload.filter(|_| !has_flags) {
        let folder = folder.display();
        return Err(refuse(format!(
            "`{name}` cannot be replayed alone. To replay all workloads, pass {folder}"
        )));
    }
    if criteria.workload.is_none() {
        plan.request.tolerance.override_with(&request.tolerance);
    }
    plan.decisions.has_new_criteria |= has_flags;
    // A replay shows whether the failure recurs, also with `--times`.
    plan.decisions.known_failure.clear();
    plan.request.target = plan.recorded_target();
    if plan.target.is_attached() {
        find_nodes_again(&mut plan).map_err(refuse)?;
    }
    Ok(Planned { plan, cut_before: cuts.into_iter().map(|cut| cut.name).collect() })
}

/// Only the settings and the version of a recorded run can change.
fn refuse_changes(plan: &RunSpec, request: &RunRequest) -> Result<(), Exit> {
    let RunRequest { target, control, fault, seed, time, .. } = request;
    let given = [
        ("--control", *control),
        ("--fault", !fault.is_empty()),
        ("--seed", seed.is_some()),
        ("--time", time.is_some()),
    ];
    let mut given: Vec<&str> = given.iter().filter(|(_, is)| *is).map(|(name, _)| *name).collect();
    let overrides = Overrides {
        cluster: FailoverFlags::default(),
        config: Vec::new(),
        ..request.overrides.clone()
    };
    given.extend(overrides.given().map(|(it, _)| it.flag()));
    let [target, recorded] =
        [target, &plan.request.target].map(|it| TargetRef { versions: None, ..it.clone() });
    if !(target.is_empty() || target == recorded || target.to_string() == plan.target.name) {
        given.push("a different --target");
    }
    if given.is_empty() {
        return Ok(());
    }
    Err(refuse(format!(
        "a replay changes only the settings and the version, so it does not accept {}. To change that, \
         start a new run from this command: {}",
        given.join(" and "),
        plan.request.command(plan.seed)
    )))
}

/// The partitions of the run with this plan. None for a copy of its plan that lies elsewhere, or if its command
/// injected faults, because the records then do not correspond to the phases.
fn recorded_cuts(file: &Path) -> io::Result<Vec<Partition>> {
    let Some(folder) = file.parent().filter(|_| file.ends_with(PLAN)) else {
        return Ok(Vec::new());
    };
    let run = RunFolder::open(&Path::new(".").join(folder))?;
    if run.command_faults()?.is_empty() { run.partitions() } else { Ok(Vec::new()) }
}

/// Where the nodes of a cluster that runs already are now is up to its file, which is checked as for
/// a new run.
pub(crate) fn find_nodes_again(plan: &mut RunSpec) -> Result<(), String> {
    let (target, set) = (&plan.request.target, &plan.shared_settings());
    let mut now = load_target_spec(target, set, &registry())
        .map_err(|errors| format!("cannot find the nodes of {target}\n{errors}"))?;
    if let Some((before, now)) = plan.target.kubernetes().zip(now.kubernetes())
        && before.cluster != now.cluster
    {
        let (before, now) = (&before.cluster, &now.cluster);
        return Err(format!(
            "the plan is for the context {before}, but the target now has {now}. Start a new run"
        ));
    }
    now.nodes.name_replacements(&plan.target.nodes);
    let (before, names) = (plan.target.nodes.all_names(), now.nodes.all_names());
    // Supporting nodes may be new: earlier releases recorded none, and a setup job may be running.
    let is_gone = |name| {
        plan.target.nodes.topology().role(name) != Some(NodeRole::Job)
            && now.nodes.get(name).is_none()
    };
    let is_new = |node: &NodeSpec| !before.contains(&node.name);
    if before.iter().any(|name| is_gone(name)) || now.nodes.database().iter().any(is_new) {
        return Err(format!(
            "{target} now has the nodes {}, but the plan has {}",
            names.join(", "),
            before.join(", ")
        ));
    }
    plan.target.nodes = now.nodes;
    Ok(())
}

/// The partitions that differ from the recorded run, because another node led or a trigger fired at
/// another time. If their number differs too, only the first: the later ones no longer correspond.
pub fn differences(before: &[String], cuts: &[Partition]) -> Vec<String> {
    let pairs =
        before.iter().zip(cuts).enumerate().filter(|(_, (before, cut))| **before != cut.name);
    pairs
        .take(if before.len() == cuts.len() { usize::MAX } else { 1 })
        .map(|(number, (before, cut))| {
            let number = number + 1;
            let [before, now] = [before, &cut.name].map(|it| record_name(it, Spelling::Display));
            format!("partition {number} was `{now}`, but `{before}` in the recorded run")
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use splitbrain_campaign::recorded::stored_plan;

    use super::*;

    const RECORDED: &str = include_str!("../../plan/tests/stored/etcd/plan.yaml");

    fn replan(workload: &Path, change: impl FnOnce(&mut RunRequest)) -> Result<Planned, Exit> {
        let workload = workload.to_string_lossy().into_owned();
        let mut request = RunRequest { workload, ..RunRequest::default() };
        change(&mut request);
        planned(&stored_plan(&request.workload).expect("a recorded run"), &request)
    }

    #[test]
    fn a_run_is_named_by_its_folder_its_plan_or_a_copy_of_that() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = folder.path().join(name);
            fs::write(&path, text).unwrap();
            path
        };
        let (plan, copy) = (file(PLAN, RECORDED), file("copy.yaml", RECORDED));
        for path in [folder.path(), &plan, &copy] {
            let planned = replan(path, |_| {}).expect("a plan");
            assert_eq!((planned.plan.seed, planned.cut_before.len()), (289_573_478, 0));
        }
        assert!(replan(&plan, |request| request.target = "etcd".into()).is_ok());
        let changes: [fn(&mut RunRequest); 5] = [
            |request| request.target = "redis".into(),
            |request| request.set = vec!["n=5".into()],
            |request| request.control = true,
            |request| request.seed = Some(1),
            |request| request.time = Some("30s".into()),
        ];
        for change in changes {
            assert!(replan(&plan, change).is_err_and(|exit| exit == Exit::BadArguments));
        }
        // A workload may be called so too, and what another program calls so is neither.
        file(PLAN, "type: register\n");
        assert_eq!(stored_plan(&plan.to_string_lossy()), None);
        fs::create_dir(folder.path().join("workloads")).unwrap();
        let own = file("workloads/own.yaml", "type: register\n");
        assert_eq!(stored_plan(&own.to_string_lossy()), None);
        file(PLAN, "steps: []\n");
        assert!(replan(&plan, |_| {}).is_err());
        fs::remove_file(&plan).unwrap();
        assert!(replan(folder.path(), |_| {}).is_err());
        assert_eq!(stored_plan("register"), None);
        assert_eq!(stored_plan("/dev/null"), None);
    }

    #[test]
    fn a_replay_with_new_criteria_is_reproduced_from_its_own_directory() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(PLAN), RECORDED).unwrap();
        let plan = |change: fn(&mut RunRequest)| replan(folder.path(), change).unwrap().plan;
        let declared = plan(|it| it.overrides.cluster.failover = Some(false));
        assert_eq!(declared.target.traits.failover, Some(false));
        let plans = [plan(|_| {}), plan(|it| it.expect = vec!["stale=0".into()]), declared];
        let is_from_directory = plans.map(|mut it| {
            it.request.workload = "register".into();
            it.again("DIR".as_ref()) == "splitbrain run DIR"
        });
        assert_eq!(is_from_directory, [false, true, true]);
    }

    #[test]
    fn another_cut_than_before_is_told() {
        let line =
            include_str!("../../../tests/compat/runs/70d6cc6/partitions.jsonl").lines().last();
        let cut: Partition = serde_json::from_str(line.unwrap()).unwrap();
        let told = differences(&["isolate n2 (primary)".into()], std::slice::from_ref(&cut));
        assert_eq!(
            told,
            ["partition 1 was `isolate n1 (leader)`, but `isolate n2 (leader)` in the \
                 recorded run"]
        );
        let before = vec!["isolate n2".to_string(); 3];
        assert_eq!(differences(&before, &vec![cut.clone(); 3]).len(), 3);
        assert_eq!(differences(&before, &vec![cut.clone(); 4]).len(), 1);
        assert!(
            differences(std::slice::from_ref(&cut.name), std::slice::from_ref(&cut)).is_empty()
        );
    }
}
