use serde_json::json;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_faults::FaultRecord;
use splitbrain_spec::config::remedy::Remedy;
use splitbrain_spec::control::{ChangedSetting, Observation, Trial};
use splitbrain_spec::{Clients, Control};
use splitbrain_store::client::{ClientExit, Stuck};
use splitbrain_store::command::CommandStatus;
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::Code;

use super::*;
use crate::explain::violations;
use crate::judge::checks::CheckDef;
use crate::judge::checks::client::{CLIENT_CRASH_FREE, CLIENT_RECOVERS};
use crate::judge::checks::crash_states::CRASH_STATES;
use crate::judge::checks::crash_states::tests::lost_write;
use crate::judge::outcome::Party;
use crate::synthetic;

/// A stale read at n1 of etcd, which is isolated from 100 to 200.
fn stale_reads() -> RunData {
    let operations = "2 write 1 10..11; 2 write 2 110..111; 1 read -> 1 120..121";
    let mut run = synthetic::of_operations(operations, 1);
    run.plan.target.driver = Some("etcd".into());
    run.plan.request.target = "etcd".into();
    run.plan.workload.expect.clear();
    run.plan.request.set.clear();
    run.cluster.windows = vec![synthetic::fault_window(100, 200)];
    run.cluster.partitions = run.cluster.windows.clone();
    run.outcome.status = Status::Fail;
    run.outcome.reasons =
        vec![Reason::failure(Source::Check, &run.findings[0].check, String::new())];
    run.diagnosis.violations = violations::of_run(&run);
    run
}

fn with_code(mut run: RunData, file: &str) -> RunData {
    let shell =
        json!({ "script": Script::default(), "directory": "", "code": Code::of_file(file) });
    run.plan.workload.shell = serde_json::from_value(shell).unwrap();
    run
}

/// Makes `check` the one that failed.
fn failing(mut run: RunData, check: &'static CheckDef) -> RunData {
    run.findings[0].def = check;
    run.findings[0].finding.check = check.name.into();
    run.outcome.reasons = vec![Reason::failure(Source::Check, check.name, String::new())];
    run
}

fn fault(kind: &str, options: serde_json::Value) -> FaultRecord {
    let mut fault = FaultRecord {
        fault: kind.into(),
        options: Default::default(),
        ..synthetic::cost::slow(0, 5)
    };
    for (name, value) in options.as_object().unwrap() {
        fault.options.set(name, value.clone());
    }
    fault
}

fn party(run: &RunData) -> Party {
    of_run(run).unwrap().party
}

#[test]
fn only_a_failure_has_a_cause() {
    assert_eq!(of_run(&synthetic::consistent()), None);
    let cause = of_run(&stale_reads()).unwrap();
    assert!(!cause.certain && cause.text.starts_with("Probably the store, "), "{cause:?}");
}

#[test]
fn a_node_is_named_only_if_its_clients_could_reach_no_other() {
    let mut run = stale_reads();
    run.plan.target.clients = Clients::Beside;
    assert_eq!(of_run(&run).unwrap().nodes, [Name::from("n1")]);
    let mut sharded = run.clone();
    sharded.plan.target.traits.sharded = Some(true);
    assert!(of_run(&sharded).unwrap().nodes.is_empty());
    (run.plan.target.clients, run.plan.target.driver) = (Clients::Outside, Some("external".into()));
    assert!(of_run(&run).unwrap().nodes.is_empty());
}

/// Gives the run the experiments that end if every control for which `passes` holds does so, and the others fail.
fn explained(mut run: RunData, settings: &[&str], passes: fn(&Control) -> bool) -> RunData {
    let setting = |name: &&str| ChangedSetting {
        name: name.to_string(),
        input: None,
        file: None,
        line: None,
    };
    let candidates = Candidates {
        settings: settings.iter().map(setting).collect(),
        ..candidates(&run).unwrap()
    };
    let symptom = run.outcome.reasons[0].name.clone();
    let mut experiments = Experiments { symptom, candidates, ..Experiments::default() };
    while let Some((control, _)) = Results::of(&experiments).wanted.into_iter().next() {
        let observation =
            if passes(&control) { Observation::Passed } else { Observation::Recurred };
        experiments.trials.push(Trial {
            control,
            observation,
            headline: String::new(),
            directory: None,
        });
    }
    run.diagnosis.experiments = Some(experiments);
    run
}

#[test]
fn the_users_client_is_open_until_the_built_in_one_has_been_tried() {
    let run = || with_code(stale_reads(), "shop.py");
    let cause = of_run(&run()).unwrap();
    assert_eq!(cause.party, Party::Undetermined);
    assert!(cause.next.as_ref().unwrap().starts_with("splitbrain explain "), "{cause:?}");
    let cause = of_run(&explained(run(), &[], |it| *it == Control::BuiltInClient)).unwrap();
    assert_eq!((cause.party, cause.certain, &cause.next), (Party::Client, false, &None));
    assert!(cause.text.contains("passes 3 of 3 times with the built-in client"), "{cause:?}");
    assert_eq!(party(&explained(run(), &[], |_| false)), Party::Store);
}

#[test]
fn an_emulated_type_does_not_clear_a_store_that_the_user_wrote() {
    let cause = |driver: &str| {
        let mut run = with_code(stale_reads(), "shop.py");
        run.plan.target.driver = Some(driver.into());
        run.plan.request.target = "store.yaml".into();
        let mut run = explained(run, &[], |it| *it == Control::BuiltInClient);
        run.diagnosis.experiments.as_mut().unwrap().candidates.is_type_emulated = true;
        of_run(&run).unwrap()
    };
    assert_eq!(cause("etcd").party, Party::Client);
    let open = cause("http");
    assert_eq!(open.party, Party::Undetermined);
    assert!(open.text.contains("emulates the type"), "{open:?}");
}

#[test]
fn a_changed_setting_is_open_until_its_default_has_been_tried() {
    let mut run = stale_reads();
    run.plan.request.set = vec!["read=serializable".into()];
    assert_eq!(party(&run), Party::Undetermined);
    let is_default = |it: &Control| matches!(it, Control::Defaults(_));
    let cause = of_run(&explained(run.clone(), &["read"], is_default)).unwrap();
    assert_eq!(
        cause.text,
        "A setting: `read`. The run fails 3 of 3 times with it, also without a fault, and passes 3 of 3 times without it."
    );
    let rows = Vec::from_iter(
        cause.experiments.iter().map(|it| format!("{}: {}", it.change, it.result())),
    );
    assert_eq!(
        rows,
        ["unchanged: 3 failed", "without `read`: 3 passed", "without faults: 1 failed"]
    );
    assert_eq!(party(&explained(run, &["read"], |_| false)), Party::Store);
}

#[test]
fn experiments_on_another_failure_are_ignored() {
    let mut run =
        explained(with_code(stale_reads(), "shop.py"), &[], |it| *it == Control::BuiltInClient);
    run.diagnosis.experiments.as_mut().unwrap().symptom = "p99<1s".into();
    assert_eq!(party(&run), Party::Undetermined);
}

#[test]
fn a_command_is_the_test_itself_if_it_needs_no_fault_to_fail() {
    let run = |millisecond| {
        let mut run = synthetic::command::run(millisecond, CommandStatus::Code(4));
        run.plan.request.set.clear();
        run
    };
    assert_eq!([1000, 6000].map(|it| party(&run(it))), [Party::Test, Party::Undetermined]);
    assert_eq!(party(&explained(run(6000), &[], |_| false)), Party::Test);
    let needs_fault = |it: &Control| *it == Control::NoFaults;
    assert_eq!(party(&explained(run(6000), &[], needs_fault)), Party::Client);
    // Without checks of its own, nothing shows that the store was correct.
    let mut run = run(6000);
    run.findings.retain(|it| it.role() == Role::Command);
    let mut own_store = run.clone();
    own_store.plan.target.driver = Some("external".into());
    own_store.plan.request.target = "store.yaml".into();
    assert_eq!(party(&explained(own_store, &[], |_| false)), Party::Undetermined);
    assert_eq!(party(&explained(run, &[], needs_fault)), Party::Undetermined);
}

#[test]
fn a_documented_loss_explains_a_crash_state_only_if_that_lost_a_write() {
    let mut run = failing(stale_reads(), &CRASH_STATES);
    run.diagnosis.remedy = Some(Match::of(Remedy::default()));
    let mut state = lost_write(false);
    run.findings[0].crash_state = Some(state.clone().into());
    assert_eq!(party(&run), Party::Setting);
    state.write = None;
    run.findings[0].crash_state = Some(state.into());
    assert_eq!(party(&run), Party::Store);
}

#[test]
fn a_crashed_client_has_the_line_of_its_own_file() {
    let mut run = with_code(stale_reads(), "src/pool.mjs");
    let stack = "Error: closed\n    at end (/app/node_modules/pg/pool.mjs:90:1)\n    \
        at add (file:///app/src/pool.mjs:7:3)\n    at file:///app/src/pool.mjs:20:1";
    run.diagnosis.client.exits = vec![ClientExit {
        node: "n2".into(),
        time: Time(0),
        status: String::new(),
        was_killed: false,
        exception: Some(stack.into()),
        output: String::new(),
    }];
    let cause = of_run(&failing(run, &CLIENT_CRASH_FREE)).unwrap();
    assert_eq!(cause.text, "The client, src/pool.mjs: an exception from line 7 ended its process.");
    assert!(cause.certain && cause.fix.ends_with("driver/code/n2.log."), "{cause:?}");
}

#[test]
fn a_stuck_client_is_certain_only_beside_a_process_that_was_served() {
    let mut run = with_code(stale_reads(), "pool.py");
    for (stuck, certain) in [(Stuck::Alongside, true), (Stuck::AfterKill, false)] {
        run.diagnosis.client.stuck = Some(stuck);
        assert_eq!(of_run(&failing(run.clone(), &CLIENT_RECOVERS)).unwrap().certain, certain);
    }
}

#[test]
fn a_restart_is_named_if_the_later_writes_of_the_minority_survived() {
    let operations = "1 write@x 1 110..111; 1 write@y 1 150..151; 2 read@x -> nil 220..221";
    let mut run = stale_reads();
    run.history = synthetic::of_operations(operations, 1).history;
    run.plan.target.clients = Clients::Beside;
    run.diagnosis.violations.clear();
    let mut restart = fault("kill", json!({}));
    (restart.commanded, restart.began, restart.heal_commanded) = (Time(120), Time(120), Time(130));
    restart.nodes.truncate(1);
    run.cluster.faults = vec![restart];
    for (lost, fact) in
        [(1, "n1 lost the writes from before its restart"), (2, "without a majority")]
    {
        run.durability.lost_writes =
            run.history.operations[..lost].iter().map(|it| it.index).collect();
        let cause = of_run(&run).unwrap();
        assert!(cause.text.contains(fact), "{cause:?}");
    }
}

#[test]
fn a_write_that_succeeds_while_every_server_is_down_is_the_fault_of_the_client() {
    let mut run = with_code(stale_reads(), "tags.py");
    run.durability.lost = 1;
    for (kind, nodes, expected) in [
        ("kill", 3, Party::Client),
        ("kill", 2, Party::Undetermined),
        ("pause", 3, Party::Undetermined),
    ] {
        let mut outage = fault(kind, json!({}));
        (outage.began, outage.heal_commanded) = (Time(105), Time(115));
        outage.nodes.truncate(nodes);
        run.cluster.faults = vec![outage];
        assert_eq!(party(&run), expected, "{kind} of {nodes}");
    }
}
