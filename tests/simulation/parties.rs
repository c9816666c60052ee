//! A drawn setting, client, test or store is at fault. No cause names another party, before or after its experiments.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::json;
use splitbrain_analysis::{FailureCause, Party};
use splitbrain_campaign::explain::Investigation;
use splitbrain_checkers::history::Function;
use splitbrain_plan::{Able, Planner, Registry, plan_file};
use splitbrain_report::conclude::conclude;
use splitbrain_spec::{Control, RunRequest, RunSpec};
use splitbrain_store::{CONTROLS, PLAN};
use splitbrain_workload::TYPES;
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::Code;

use super::backend::{self, Recording};
use super::cluster::{Design, SimulatedCluster};
use super::process::{Lifecycle, Processes};
use super::{seeds, tier};

const PARTIES: [Party; 4] = [Party::Setting, Party::Client, Party::Test, Party::Store];
const TARGET: &str = "driver: memory\nnodes: 3\nstart: exec true\nsettings: { mode: [safe, fast], log: [quiet, all] }";

#[derive(Debug)]
struct Case {
    culprit: Party,
    /// Whether the flaw is stale reads at an isolated node, or else writes there.
    is_of_reads: bool,
    /// A setting that changes nothing.
    has_harmless_setting: bool,
    has_code: bool,
    /// A partition before the one that shows the flaw.
    has_idle_fault: bool,
}

impl Case {
    fn draw(seed: u64) -> Case {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let culprit = PARTIES[seed as usize % PARTIES.len()];
        Case {
            culprit,
            is_of_reads: random.random(),
            has_harmless_setting: random.random(),
            has_code: culprit == Party::Client || random.random(),
            has_idle_fault: *[false, false, true].choose(&mut random).unwrap(),
        }
    }

    fn plan(&self, planner: &Planner, directory: &std::path::Path, seed: u64) -> RunSpec {
        let idle = if self.has_idle_fault { "{ pause: n3, for: 500ms }, healthy: 1s," } else { "" };
        // A correct store refuses the requests at the isolated node.
        let limit = if self.culprit == Party::Test { "expect: [errors<1%]" } else { "" };
        let workload = format!(
            "type: register\nclients: 1\nrate: 10/s\nkeys: 2\ncheck: [linearizable]\n{limit}\n\
             phases: [healthy: 2s, {idle} {{ partition: {{ isolate: n1 }}, for: 4s }}, healthy: 2s]"
        );
        let write = |name: &str, text: &str| {
            fs::write(directory.join(name), text).unwrap();
            directory.join(name).to_str().unwrap().to_string()
        };
        let set =
            [("log=all", self.has_harmless_setting), ("mode=fast", self.culprit == Party::Setting)];
        let request = RunRequest {
            workload: write("workload.yaml", &workload),
            target: write("simulated.yaml", TARGET).as_str().into(),
            set: set.iter().filter(|it| it.1).map(|it| it.0.to_string()).collect(),
            seed: Some(seed),
            ..RunRequest::default()
        };
        planner.plan(&request).unwrap_or_else(|errors| panic!("{errors}"))
    }

    /// The simulation has no client processes, so the store acts out the flaw of the user's code.
    async fn play(&self, plan: &RunSpec) -> Recording {
        let is_flawed = match self.culprit {
            Party::Setting => plan.target.settings["mode"] == "fast",
            Party::Client => plan.workload.shell.is_some(),
            culprit => culprit == Party::Store,
        };
        let design = Design {
            failover: Some(Duration::from_secs(1)),
            has_fencing: !is_flawed || self.is_of_reads,
            has_stale_reads: is_flawed && self.is_of_reads,
            ..Design::default()
        };
        let mut built_in = RunSpec { fail_fast: false, ..plan.clone() };
        built_in.workload.shell = None;
        let processes = Processes::new(&built_in, Lifecycle::default());
        let cluster = Arc::new(SimulatedCluster::new(design, None, &built_in, &processes));
        let recording =
            backend::play(&built_in, &processes, cluster.clone(), cluster).await.unwrap();
        let mut stored = recording.folder.spec().unwrap();
        stored.workload.shell.clone_from(&plan.workload.shell);
        fs::write(recording.folder.file(PLAN), plan_file::to_yaml(&stored).unwrap()).unwrap();
        recording
    }

    /// The cause before and after the experiments.
    async fn causes(&self, seed: u64) -> [FailureCause; 2] {
        let (planner, directory) = (Planner::new(registry(), None), tempfile::tempdir().unwrap());
        let mut plan = self.plan(&planner, directory.path(), seed);
        if self.has_code {
            let shell = json!({ "script": Script::default(), "directory": "", "code": Code::of_file("client.py") });
            plan.workload.shell = serde_json::from_value(shell).unwrap();
        }
        let original = self.play(&plan).await;
        let folder = &original.folder;
        let conclusion = conclude(folder, folder.spec().unwrap()).unwrap();
        let investigation =
            Investigation::new(&planner, plan, folder, conclusion.workloads.worst());
        let mut investigation = investigation.unwrap().expect("a failure");
        while let Some(control) = investigation.next(&[]) {
            let Some(plan) = investigation.plan(&control) else {
                assert!(
                    matches!(control, Control::NoFaults | Control::WithoutFault(_)),
                    "{:?}",
                    investigation.experiments
                );
                continue;
            };
            let run = self.play(&plan).await;
            investigation.record(control, &run.folder, &run.outcome()).unwrap();
        }
        folder.write_json(CONTROLS, &investigation.experiments).unwrap();
        [conclusion.result.outcome, original.outcome()].map(|it| it.cause.unwrap())
    }
}

fn registry() -> Registry<'static> {
    Registry {
        targets: &[],
        drivers: &["memory"],
        check_section: &|_, _, _| {
            Ok(Able {
                operations: vec![Function::Read, Function::Write, Function::Cas],
                types: TYPES.iter().map(|it| it.name.to_string()).collect(),
                primary: true,
            })
        },
        find_container: &|_, _| Err("no containers".into()),
    }
}

#[tokio::test(start_paused = true)]
async fn no_cause_names_an_innocent_party_and_the_experiments_find_the_culprit() {
    for seed in seeds::selected(0..tier::size(4, 500)) {
        let case = Case::draw(seed);
        let [before, after] = case.causes(seed).await;
        let context = format!("seed {seed}: {case:?}\n{before:?}\n{after:?}");
        assert!([case.culprit, Party::Undetermined].contains(&before.party), "{context}");
        assert_eq!(after.party, case.culprit, "{context}");
        assert!(after.text.contains("`mode`") == (case.culprit == Party::Setting), "{context}");
        let needs_only_partition = after.text.ends_with("It needs `isolate n1`.");
        assert!(needs_only_partition || case.culprit == Party::Test, "{context}");
    }
}
