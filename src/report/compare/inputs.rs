//! The inputs in which two runs differ.
//!
//! The run, its workload, its target and its nodes are destructured exhaustively, so a new field does not
//! compile until it is compared here, or left out with a reason.

use serde::Serialize;
use serde_json::{Value, json};
use splitbrain_analysis::RunData;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::Spelling;
use splitbrain_spec::config::Applied;
use splitbrain_spec::workload::phase_yaml::written_phase;
use splitbrain_spec::workload::script_yaml::transaction_lines;
use splitbrain_spec::{
    NodeSpec, PhaseSpec, RunSpec, ServerSpec, Site, TargetSpec, WorkloadSpec, repeat_recorded,
};
use splitbrain_support::duration;
use splitbrain_targets::members::Roles;
use splitbrain_workload::script::Script;
use splitbrain_workload::{AUTO_WRITES_PER_KEY, HOLD, Transaction};

/// The input whose value has a line for each phase.
pub const PHASES: &str = "phases";

/// The input that lists the fault windows.
pub const CUTS: &str = "cuts";

const VERSION: &str = "version";

/// Where an input comes from. Names are unique only within one source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// What the servers and the clients reported.
    Recorded,
    Run,
    /// The choice of the target: its name, size and settings.
    Target,
    /// What the target file makes of that choice.
    Recipe,
    Workload,
}

pub struct Difference {
    pub source: Source,
    pub name: String,
    /// Null if a run does not have it.
    values: [Value; 2],
    /// The recorded option that this setting or this option of `config` controls.
    recorded_as: Option<String>,
}

impl Difference {
    /// For readers: without JSON's punctuation, unless only that differs.
    pub fn values(&self) -> [String; 2] {
        let [first, second] = self.values.each_ref().map(words);
        if first == second { self.values.each_ref().map(Value::to_string) } else { [first, second] }
    }
}

pub fn differences(runs: [&RunData; 2]) -> Vec<Difference> {
    let mut all: Vec<Difference> = Vec::new();
    for (run, Inputs(inputs)) in runs.map(Inputs::of).into_iter().enumerate() {
        for (source, name, value) in inputs {
            let known = all.iter().position(|it| it.source == source && it.name == name);
            let at = known.unwrap_or(all.len());
            if known.is_none() {
                let recorded_as = runs.iter().find_map(|run| recorded_option(run, &name));
                all.push(Difference { source, name, values: Default::default(), recorded_as });
            }
            all[at].values[run] = value;
        }
    }
    all.retain(|it| it.values[0] != it.values[1]);
    let is_replay = || replays_phases(runs[0], runs[1]) || replays_phases(runs[1], runs[0]);
    all.retain(|it| it.name != PHASES || !is_replay());
    let changes = runs[0].recorded_settings.changes(&runs[1].recorded_settings).into_iter();
    let is_chosen =
        |name: &str| all.iter().any(|it| it.source == Source::Target && it.name == name);
    let recorded = changes.filter(|(name, _)| !is_chosen(name)).map(|(name, values)| Difference {
        source: Source::Recorded,
        name,
        values: values.map(Value::String),
        recorded_as: None,
    });
    let recorded = Vec::from_iter(recorded);
    recorded.into_iter().chain(all).collect()
}

fn config_name(option: &Applied) -> String {
    format!("config {}", option.label)
}

fn recorded_option(run: &RunData, input: &str) -> Option<String> {
    let config = &run.plan.target.config;
    let applied = || config.applied.iter().find(|it| config_name(it) == input)?.recorded_as.clone();
    config.record.settings.get(input).cloned().or_else(applied)
}

/// Whether it is a setting or an option of `config` that the servers reported too.
fn is_repeated(input: &Difference, all: &[Difference]) -> bool {
    let mut recorded = all.iter().filter(|it| it.source == Source::Recorded);
    input.source == Source::Target
        && recorded.any(|it| input.recorded_as.as_ref() == Some(&it.name))
}

/// Whether it probably follows from another input that differs. The faults also follow from who led.
pub fn is_derived(input: &Difference, all: &[Difference]) -> bool {
    match (input.source, input.name.as_str()) {
        (Source::Run, CUTS) => all.len() > 1,
        (Source::Recipe, _) => all
            .iter()
            .any(|it| matches!(it.source, Source::Target | Source::Recorded) || it.name == VERSION),
        _ => is_repeated(input, all),
    }
}

/// The value of [`CUTS`] in JSON output.
pub fn stored_cuts(run: &RunData) -> String {
    words(&names(&run.stored_windows()))
}

fn names(windows: &[Partition]) -> Value {
    windows.iter().map(|window| window.name.as_str()).collect()
}

/// The value of [`PHASES`].
fn phases(workload: &WorkloadSpec, cluster: &[Name]) -> String {
    let line = |phase: &PhaseSpec| on_one_line(&written_phase(phase, Spelling::Display, cluster));
    Vec::from_iter(workload.as_written().phases.iter().map(line)).join("\n")
}

/// A replay plans each partition for as long as it lasted, which is no change of the phases.
fn replays_phases(original: &RunData, replay: &RunData) -> bool {
    let mut plan = original.plan.clone();
    repeat_recorded(&mut plan, &original.cluster.partitions);
    let text = |it: &RunSpec| phases(&it.workload, &it.target.nodes.all_names());
    text(&plan) == text(&replay.plan)
}

/// An item of `phases` as `partition: { isolate: leader }, for: 5s`.
fn on_one_line(yaml: &str) -> String {
    let lines = yaml.lines().map(|line| line.trim_start_matches([' ', '-']));
    let line = Vec::from_iter(lines).join(", ").replacen("faults:, ", "faults: ", 1);
    line.strip_prefix("{ ").and_then(|it| it.strip_suffix(" }")).unwrap_or(&line).into()
}

struct Inputs(Vec<(Source, String, Value)>);

impl Inputs {
    fn of(run: &RunData) -> Inputs {
        let (scope, mut inputs) = (&run.scope, Inputs(Vec::new()));
        inputs.add(Source::Target, "target", &scope.target);
        inputs.add(Source::Run, VERSION, &scope.version);
        inputs.add(Source::Target, "nodes", run.plan.target.nodes.database().len());
        inputs.add(Source::Run, "workload", &scope.workload);
        scope.settings.iter().for_each(|(name, value)| inputs.add(Source::Target, name, value));
        scope.sysctl.iter().for_each(|(name, value)| inputs.add(Source::Run, name, value));
        inputs.add_spec(&run.plan);
        inputs.add(Source::Run, CUTS, names(&run.cluster.windows));
        inputs.add(Source::Run, "seed", scope.seed);
        inputs.add(Source::Run, "cores", scope.machine.cores);
        inputs.add(Source::Run, "kernel", &scope.machine.kernel);
        inputs.add(Source::Run, "splitbrain", &scope.machine.splitbrain);
        inputs
    }

    fn add(&mut self, source: Source, name: &str, value: impl Serialize) {
        self.0.push((source, name.to_string(), json(value)));
    }

    fn add_fields(&mut self, source: Source, object: Value) {
        let Value::Object(fields) = object else { return };
        self.0.extend(fields.into_iter().map(|(name, value)| (source, name, value)));
    }

    fn add_spec(&mut self, spec: &RunSpec) {
        // The other fields hold the effects of the request and the decisions, and the scope has the seed.
        let RunSpec {
            format: _,
            member: _,
            workload,
            target,
            command,
            fail_fast,
            for_hunt,
            request: _,
            decisions: _,
            seed: _,
        } = spec;
        self.add_workload(workload, &target.nodes.all_names());
        if let Some(command) = command {
            self.add(Source::Workload, "command", command.to_string());
            self.add(Source::Workload, "command-timeout", command.timeout);
        }
        self.add(Source::Workload, "fail-fast", fail_fast.then_some(true));
        self.add(Source::Workload, "for-hunt", for_hunt.then_some(true));
        self.add_target(target);
    }

    fn add_workload(&mut self, workload: &WorkloadSpec, cluster: &[Name]) {
        // The scope has the name.
        let WorkloadSpec {
            members: _,
            name: _,
            data_type,
            promise,
            operations,
            keys,
            writes_per_key,
            transaction,
            hold,
            clients,
            rate,
            load,
            timeout,
            phases: _,
            checks,
            expect,
            data,
            await_recovery,
            crash_states,
            network,
            // The target has them, with those of its own file.
            config: _,
            sql,
            shell,
            tolerance,
        } = workload;
        let fields = json!({
            "data-type": data_type.name,
            "operations": operations,
            "keys": keys,
            "writes-per-key": match *writes_per_key {
                Some(AUTO_WRITES_PER_KEY) => json("auto"),
                writes => json(writes),
            },
            "transaction": (*transaction != Transaction::default()).then_some(transaction),
            "hold": (*hold != HOLD).then(|| duration::format(*hold)),
            "clients": clients,
            "rate": rate,
            // The rate has the effect of the policy.
            "phase-rates": Some(workload.phase_rates()).filter(|it| !it.is_empty()),
            "routing": load.routing.moves().then_some(load.routing),
            "key-choice": load.key_choice.is_targeted().then_some(load.key_choice),
            "timeout": duration::format(*timeout),
            "long-timeout": load.long_timeout.map(duration::format),
            "retries": load.retries,
            PHASES: phases(workload, cluster),
            "checks": checks,
        });
        self.add_fields(Source::Workload, fields);
        // Its wording is only a headline, but without one the CAP verdict decides.
        self.add(Source::Workload, "promise", promise.is_some());
        let expected: Vec<String> = expect.iter().map(ToString::to_string).collect();
        self.add(Source::Workload, "expect", Some(expected).filter(|it| !it.is_empty()));
        tolerance.fields().for_each(|(name, value)| self.add(Source::Workload, name, value));
        for (name, value) in data.fields() {
            self.add(Source::Workload, name, value);
        }
        sql.iter().chain(shell.iter().map(|it| &it.script)).for_each(|it| self.add_script(it));
        self.add(Source::Workload, "network", (!network.is_empty()).then(|| network.to_string()));
        self.add(Source::Workload, "await-recovery", await_recovery.then_some(true));
        let search = workload.searches_crash_states().then(|| duration::format(*crash_states));
        self.add(Source::Workload, "crash-states", search);
    }

    /// Without the file's name and line numbers.
    fn add_script(&mut self, script: &Script) {
        let setup: Vec<&str> = script.setup.iter().map(|sql| sql.text.trim()).collect();
        self.add(Source::Workload, "setup", setup);
        for transaction in &script.transactions {
            let name = format!("transaction {}", transaction.name);
            self.add(Source::Workload, &name, transaction_lines(transaction));
        }
        for invariant in &script.invariants {
            let name = format!("invariant {}", invariant.name);
            self.add(Source::Workload, &name, invariant.query.text.trim());
        }
    }

    fn add_target(&mut self, target: &TargetSpec) {
        // The scope has the name, the settings, `sysctl` and the version that the nodes reported. The
        // description, the directory and the needs do not affect a run.
        let TargetSpec {
            driver,
            driver_config,
            no_primary,
            adopts_table: _,
            nodes,
            survey: _,
            start_commands: _,
            applications,
            stack,
            errors,
            second_ip,
            clients,
            operations,
            types,
            admin,
            hooks,
            config,
            in_turn,
            prepare,
            listens,
            failover_allowance,
            replication,
            traits,
            warm_up,
            name: _,
            about: _,
            settings: _,
            sysctl: _,
            version: _,
            versions: _,
            folder: _,
            needs: _,
        } = target;
        let secrets = config.secrets();
        for option in &config.applied {
            self.add(Source::Target, &config_name(option), secrets.mask_text(&option.value));
        }
        self.add(Source::Workload, "admin", Some(admin).filter(|it| !it.is_empty()));
        self.add(Source::Workload, "no-primary", no_primary.then_some(true));
        let fields = json!({
            "driver": driver,
            "second-ip": second_ip.then_some(true),
            "clients": clients,
            "operations": operations,
            "types": Some(types).filter(|it| !it.0.is_empty()),
            "in-turn": in_turn.then_some(true),
            "setup": hooks.setup,
            "after-start": Some(&hooks.after_start).filter(|it| !it.is_empty()),
            "primary": Some(&hooks.leader).filter(|it| !it.is_empty()),
            "prepare": prepare,
            "listens": listens,
            "failover-allowance": duration::format(*failover_allowance),
            "diverges": replication.diverges,
            "repair-time": replication.repair_time.map(duration::format),
            "replica-reads": replication.replica_reads,
            "failover": traits.failover,
            "applications": Some(applications).filter(|it| !it.is_empty()),
            "observe-failed-cas": traits.observe_failed_cas,
            "stop-signal": Some(&target.stack.stop_signals).filter(|it| !it.is_empty()),
            "private-tmp": traits.private_tmp,
            "warm-up": duration::format(*warm_up),
        });
        self.add_fields(Source::Recipe, portable(target, fields));
        self.add(Source::Recipe, "driver section", portable(target, driver_config));
        let addresses = nodes.all().iter().map(|node| format!("{}={}", node.name, node.address()));
        self.add(Source::Recipe, "addresses", addresses.collect::<Vec<_>>());
        // Each field with its distinct values, in the order of the nodes.
        let mut fields = std::collections::BTreeMap::<String, Vec<Value>>::new();
        let (mut services, mut known_roles) = (Vec::new(), Vec::new());
        // `addresses` has the rest.
        for NodeSpec { site, name, role, roles, service, ip: _, port: _, beside: _, daemons: _ } in
            nodes.all()
        {
            services.extend(service.as_ref().map(|service| (name, &service.name, role)));
            known_roles.extend(roles.filter(|it| *it != Roles::ALL).map(|roles| (name, roles)));
            let container = portable(target, site.container());
            let site = match site {
                Site::Sandbox(server) => {
                    portable(target, ServerSpec { container: None, ..server.clone() })
                }
                // Process IDs change with every restart.
                Site::Docker { container, .. } => json!({ "access": container }),
                Site::Local { .. } => json!({ "access": "local" }),
                Site::Namespace { .. } => json!({ "access": "namespace" }),
                Site::Pod(_) | Site::ApiServer(_) => json!({ "access": "kubernetes" }),
                Site::Ssh(host) => json!({ "access": host }),
            };
            for (name, value) in
                [&site, &container].into_iter().filter_map(Value::as_object).flatten()
            {
                let values = fields.entry(name.clone()).or_default();
                values.extend((!values.contains(value)).then(|| value.clone()));
            }
        }
        self.add(Source::Recipe, "services", Some(services).filter(|it| !it.is_empty()));
        self.add(Source::Recipe, "roles", Some(known_roles).filter(|it| !it.is_empty()));
        self.add(
            Source::Recipe,
            "errors in containers",
            (!errors.is_inherited).then_some(&errors.patterns).filter(|it| !it.is_empty()),
        );
        for (name, network) in &stack.networks {
            self.add(Source::Recipe, &format!("network {name}"), network);
        }
        for (node, deployment) in &stack.deployments {
            self.add(Source::Recipe, &format!("deployment of {node}"), deployment);
        }
        self.add_fields(Source::Recipe, json(fields));
    }
}

fn json(value: impl Serialize) -> Value {
    serde_json::to_value(value).unwrap_or_default()
}

/// With `{target-dir}` for the target's directory, so that two checkouts of one file are equal.
fn portable(target: &TargetSpec, value: impl Serialize) -> Value {
    let value = json(value);
    let mut text = target.config.secrets().mask_text(&value.to_string());
    let folder = target.folder.as_deref().filter(|it| it.parent().is_some());
    if let Some(folder) = folder.and_then(|it| it.to_str()) {
        text = text.replace(&format!("{folder}/"), "{target-dir}/");
    }
    serde_json::from_str(&text).unwrap_or(value)
}

fn words(value: &Value) -> String {
    match value {
        Value::Null => "-".to_string(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(words).collect::<Vec<_>>().join(", "),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| format!("{name} {}", words(value)));
            fields.collect::<Vec<_>>().join(", ")
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;
    use splitbrain_spec::command::UserCommand;
    use splitbrain_spec::config::recorded::ServerSetting;
    use splitbrain_workload::script::{Step, Text, Transaction};

    use super::*;

    fn with_sql(run: &mut RunData, sql: &str, line: usize) {
        let sql = Text { text: sql.into(), line, breaks: Vec::new() };
        let steps = vec![Step { source: sql, ..Step::default() }];
        let take = Transaction { name: "take".into(), weight: 1, parameters: Vec::new(), steps };
        let (file, transactions) = (format!("{line}.yaml"), vec![take]);
        run.plan.workload.sql = Some(Script { file, transactions, ..Script::default() });
    }

    fn with_start(run: &mut RunData, folder: &str, flag: &str) {
        run.plan.target.folder = Some(folder.into());
        let Site::Sandbox(server) = &mut run.plan.target.nodes.all_mut()[1].site else {
            panic!("no server")
        };
        server.start = format!("{folder}/store {flag}");
    }

    #[test]
    fn phases_rename_roles_but_neither_nodes_nor_commands() {
        let (first, mut second) = (synthetic::consistent(), synthetic::consistent());
        second.plan.target.nodes.all_mut()[0].name = "primary".into();
        let faults = ["kill: [primary, replica]", "run: { node: primary, command: a replica b }"];
        let phase = second.plan.workload.phases.iter_mut().find(|it| it.is_fault()).unwrap();
        phase.set_faults(
            faults.map(|it| splitbrain_plan::search_space::parse_fault(it).unwrap()).to_vec(),
        );
        let all = differences([&first, &second]);
        let [_, phases] = all.iter().find(|it| it.name == PHASES).unwrap().values();
        for part in ["kill: [primary, follower]", "node: leader", "a replica b"] {
            assert!(phases.contains(part), "{phases}");
        }
    }

    #[test]
    fn an_input_that_the_servers_reported_too_counts_once() {
        const OPTION: &str = "min-replicas-to-write";
        let reporting = |value: &str| {
            let (mut run, values) = (synthetic::consistent(), [("n1".into(), value.into())].into());
            run.recorded_settings.servers = vec![ServerSetting { name: OPTION.into(), values }];
            run.plan.target.config.record.settings.insert("min-replicas".into(), OPTION.into());
            run
        };
        let chosen = |first: &RunData, second: &RunData| {
            let all = differences([first, second]);
            Vec::from_iter(all.iter().filter(|it| !is_derived(it, &all)).map(|it| it.name.clone()))
        };
        let (first, mut second) = (reporting("0"), reporting("1"));
        second.scope.settings.insert("min-replicas".into(), "1".into());
        second.plan.target.config.applied.push(Applied {
            label: "min-slaves-to-write".into(),
            value: "1".into(),
            replaces: None,
            recorded_as: Some(OPTION.into()),
        });
        assert_eq!(chosen(&first, &second), [OPTION]);
        second.recorded_settings.servers.clear();
        assert_eq!(chosen(&first, &second), ["min-replicas", "config min-slaves-to-write"]);
    }

    #[test]
    fn a_replay_on_another_version_differs_only_in_that() {
        let mut first = synthetic::consistent();
        with_start(&mut first, "/one", "--old");
        first.cluster.partitions = first.cluster.windows.clone();
        let end = &mut first.cluster.partitions[0].heal_commanded;
        *end = *end + std::time::Duration::from_secs(60);
        let mut second = first.clone();
        repeat_recorded(&mut second.plan, &first.cluster.partitions);
        assert_ne!(first.plan.workload.phases, second.plan.workload.phases);
        with_start(&mut second, "/one", "--new");
        second.scope.version = Some("9.9".into());
        let all = differences([&first, &second]);
        let chosen = all.iter().filter(|it| !is_derived(it, &all)).map(|it| it.name.as_str());
        assert_eq!(Vec::from_iter(chosen), [VERSION]);
    }

    #[test]
    fn every_changed_input_is_listed_and_a_moved_file_is_none() {
        let mut first = synthetic::consistent();
        with_sql(&mut first, "DELETE FROM t", 1);
        with_start(&mut first, "/one", "--sync");
        let changed = |change: fn(&mut RunData)| -> Vec<String> {
            let mut second = first.clone();
            change(&mut second);
            differences([&first, &second]).into_iter().map(|it| it.name).collect()
        };
        assert_eq!(changed(|run| with_sql(run, "DELETE FROM u", 1)), ["transaction take"]);
        assert_eq!(changed(|run| with_sql(run, "DELETE FROM t", 2)), [""; 0]);
        assert_eq!(changed(|run| with_start(run, "/one", "--no-sync")), ["start"]);
        assert_eq!(changed(|run| with_start(run, "/other", "--sync")), [""; 0]);
        let command = |run: &mut RunData| {
            run.plan.command = UserCommand::new(&["false".into()], None);
        };
        assert_eq!(changed(command), ["command"]);
        assert_eq!(
            changed(|run| run.plan.target.warm_up += run.plan.workload.timeout),
            ["warm-up"]
        );
        assert_eq!(
            changed(|run| run.plan.target.driver_config["url"] = "/".into()),
            ["driver section"]
        );
        let both = |run: &mut RunData| {
            run.scope.settings.insert("clients".into(), "all".into());
            run.plan.workload.clients += 1;
        };
        assert_eq!(changed(both), ["clients", "clients"]);
    }
}
