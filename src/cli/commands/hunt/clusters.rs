//! Writes cases as workload files that name their target.

use std::collections::BTreeMap;

use crate::campaign::hunt::Case;
use crate::cli::commands::loading::with_registry;
use crate::plan::maelstrom::{names_workload, workload_setting};
use crate::plan::{Registry, load_target_spec, workload_yaml};
use crate::spec::{RunSpec, TargetRef, WorkloadSpec};

/// The target of a hunt, with its settings for each number of nodes.
pub struct Clusters {
    target: TargetRef,
    set: BTreeMap<usize, Vec<String>>,
    await_recovery: bool,
}

impl Clusters {
    /// The number of nodes can shrink if it is the value of a setting, and a smaller value gives that
    /// many nodes.
    pub fn of(plan: &RunSpec, is_drawn: bool) -> Clusters {
        let RunSpec { request, target, .. } = plan;
        let count = Case::of(plan).nodes.len();
        let mut given = request.set.clone();
        // The name of a built-in workload selects a program's RPCs, but a written case has another name.
        if target.is_maelstrom() && !names_workload(&given) {
            given.extend(target.settings.get("workload").map(|name| workload_setting(name)));
        }
        let mut set = BTreeMap::from([(count, given.clone())]);
        let is_number = |(_, value): &(&String, &String)| value.parse() == Ok(count);
        for (name, _) in target.settings.iter().filter(is_number) {
            let is_other =
                |set: &&String| set.split_once('=').is_none_or(|(other, _)| other.trim() != name);
            let others: Vec<String> = given.iter().filter(is_other).cloned().collect();
            for fewer in 1..count {
                let settings = [others.clone(), vec![format!("{name}={fewer}")]].concat();
                let cluster = |registry: &Registry| {
                    Ok(load_target_spec(&request.target, &settings, registry).ok())
                };
                let cluster = with_registry(cluster).ok().flatten();
                if cluster
                    .is_some_and(|cluster| cluster.nodes.topology().selectable().len() == fewer)
                {
                    set.insert(fewer, settings);
                }
            }
        }
        let await_recovery = is_drawn || plan.workload.await_recovery;
        Clusters { target: plan.absolute_target(std::path::absolute), set, await_recovery }
    }

    /// The numbers of nodes, ascending.
    pub fn sizes(&self) -> Vec<usize> {
        self.set.keys().copied().collect()
    }

    /// `NAME=VALUE` of the settings of a case.
    pub fn settings(&self, case: &Case) -> Vec<String> {
        self.set.get(&case.nodes.len()).into_iter().flatten().chain(&case.stress).cloned().collect()
    }

    /// Each line of `about` becomes a comment.
    pub fn written(&self, case: &Case, about: &str) -> String {
        let workload =
            WorkloadSpec { await_recovery: self.await_recovery, ..case.workload.clone() };
        workload_yaml(&workload, &self.target, &self.settings(case), about)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::load_spec;
    use crate::spec::RunRequest;

    #[test]
    fn a_cluster_can_be_smaller_where_a_setting_is_its_number_of_nodes() {
        let sizes = |target: &str, set: &[&str]| {
            let set = set.iter().map(|set| set.to_string()).collect();
            let (workload, target) = ("hunt".into(), target.into());
            let request = RunRequest { workload, target, set, ..RunRequest::default() };
            let plan = with_registry(|registry| load_spec(&request, registry)).expect("it fits");
            Clusters::of(&plan, false).set
        };
        let bug = "bug=stale-cache";
        let reference = sizes("reference", &["n=5", bug]);
        assert_eq!(reference.keys().copied().collect::<Vec<_>>(), [2, 3, 5]);
        assert_eq!(reference[&2], [bug, "n=2"]);
        assert_eq!(sizes("redis", &[]).into_keys().collect::<Vec<_>>(), [6]);
    }

    #[test]
    fn a_case_of_a_maelstrom_program_keeps_its_rpcs() {
        let load = |workload: &str, target: &str| {
            let (workload, target) = (workload.into(), target.into());
            let request = RunRequest { workload, target, ..RunRequest::default() };
            with_registry(|registry| load_spec(&request, registry)).expect("it is valid")
        };
        for name in ["broadcast", "g-set", "lin-kv"] {
            let plan = load(name, "maelstrom --node /bin/sh");
            let case = Case::of(&plan);
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, Clusters::of(&plan, false).written(&case, "")).unwrap();
            let replayed = load(file.path().to_str().unwrap(), "");
            assert_eq!(replayed.target.settings, plan.target.settings, "{name}");
        }
    }
}
