use std::time::Duration;

use serde_json::json;
use splitbrain_checkers::availability::Period;
use splitbrain_checkers::history::Time;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::Clients;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_store::LeaderSample;
use splitbrain_store::client::{ClientExit, Stuck};
use splitbrain_store::command::{CommandStatus, Ended, Execution};
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::Code;

use super::*;
use crate::explain::violations;
use crate::judge::checks::{ClientFailure, ServerFailure};
use crate::synthetic;

/// A stale read at n1 of etcd, which is isolated from 100 to 200.
fn stale_reads() -> RunData {
    let operations = "2 write 1 10..11; 2 write 2 110..111; 1 read -> 1 120..121";
    let mut run = synthetic::of_operations(operations, 1);
    run.plan.target.driver = Some("etcd".into());
    run.plan.request.target = "etcd".into();
    run.plan.workload.expect.clear();
    run.partitions = vec![synthetic::fault_window(100, 200)];
    run.partition_records = run.partitions.clone();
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

#[test]
fn the_client_is_suspected_only_if_no_fault_reached_a_server() {
    let mut run = with_code(stale_reads(), "likes.py");
    assert_eq!(party(&run), Party::Undetermined);
    run.partition_records.clear();
    for (kind, options, expected) in [
        ("link", json!({ "to": "clients" }), Party::Client),
        ("link", json!({ "between": [["clients"], ["n1", "n2"]] }), Party::Client),
        ("pause-clients", json!({}), Party::Client),
        ("link", json!({}), Party::Undetermined),
        ("link", json!({ "to": ["clients", "n1"] }), Party::Undetermined),
        ("link", json!({ "between": [["clients"], ["n1"], ["n2"]] }), Party::Undetermined),
        ("link", json!({ "between": [["clients", "n1"], ["n2"]] }), Party::Undetermined),
        ("kill", json!({}), Party::Undetermined),
    ] {
        run.faults = vec![fault(kind, options.clone())];
        let cause = of_run(&run).unwrap();
        assert_eq!((cause.party, cause.certain), (expected, false), "{kind} {options}");
    }
    for (shape, expected) in [
        ("between clients | n1 n2", Party::Client),
        ("one-way n1 -> clients", Party::Client),
        ("isolate clients", Party::Client),
        ("between clients n2 | n1", Party::Undetermined),
        ("groups clients | n1 | n2 n3", Party::Undetermined),
        ("one-way n2 -> n1", Party::Undetermined),
    ] {
        let name = format!("partition {shape}");
        run.faults = vec![FaultRecord { name, ..fault("partition", json!({})) }];
        assert_eq!(party(&run), expected, "{shape}");
    }
}

#[test]
fn a_client_that_was_wrong_before_any_fault_is_suspected_of_a_later_loss() {
    let early = "1 write 1 10..11; 1 write 2 20..21; 1 read -> 1 30..31";
    let loss = synthetic::lost_writes().findings.into_iter().find(CheckResult::shows_loss);
    for (operations, expected) in
        [(early, Party::Client), ("1 write 1 10..11", Party::Undetermined)]
    {
        let mut run = with_code(stale_reads(), "likes.py");
        let other = synthetic::of_operations(operations, 1);
        (run.history, run.findings) = (other.history, other.findings);
        run.diagnosis.violations = violations::of_run(&run);
        assert_eq!(of_data(&run, loss.as_ref()).party, expected, "{operations}");
    }
}

#[test]
fn an_undetermined_cause_names_the_run_with_the_built_in_client() {
    let cause = of_run(&with_code(stale_reads(), "likes.py")).unwrap();
    let next = cause.next.unwrap();
    assert!(next.starts_with("splitbrain run register --target etcd"), "{next}");
    assert!(next.contains("--fault '{ partition: ") && !next.contains("likes"), "{next}");
}

#[test]
fn a_command_that_fails_before_any_fault_is_the_test_itself() {
    let cause = |millisecond| {
        of_run(&synthetic::command::run(millisecond, CommandStatus::Code(4))).unwrap()
    };
    assert_eq!([1000, 6000].map(|it| cause(it).party), [Party::Test, Party::Client]);
    // Without checks of its own, nothing shows that the store was correct.
    let mut run = synthetic::command::run(6000, CommandStatus::Code(4));
    run.findings.retain(|it| it.role() == Role::Command);
    run.plan.workload.expect.clear();
    let cause = of_run(&run).unwrap();
    assert_eq!(cause.party, Party::Undetermined);
    assert!(cause.next.as_ref().unwrap().ends_with("--fault none -- pytest"), "{cause:?}");
}

#[test]
fn a_duplicate_in_a_later_execution_is_the_test_itself() {
    let mut run = synthetic::command::run(6000, CommandStatus::Code(1));
    run.findings.retain(|it| it.role() == Role::Command);
    run.findings[0].assertion = Some("UniqueViolation: duplicate key value".into());
    assert_eq!(party(&run), Party::Undetermined);
    let record = run.diagnosis.command.as_mut().unwrap().record.as_mut().unwrap();
    let ended = Ended { status: CommandStatus::Code(0), ..record.ended.clone().unwrap() };
    record.earlier.push(Execution { started: Time(0), ended });
    assert_eq!(party(&run), Party::Test);
    run.findings[0].assertion = Some("AssertionError: order 7 is missing".into());
    assert_eq!(party(&run), Party::Store);
}

#[test]
fn a_write_to_a_demoted_leader_is_the_fault_of_the_command() {
    let mut run = synthetic::command::run(6000, CommandStatus::Code(1));
    run.findings.retain(|it| it.role() == Role::Command);
    run.findings[0].assertion = Some("ReadOnlyError: You can't write against a replica".into());
    run.measurements.leaders.clear();
    assert_eq!(party(&run), Party::Undetermined);
    for (second, leader) in [(1, "n1"), (2, "n1"), (3, "n2"), (4, "n2")] {
        let (time, leader) = (Time(second * 1_000_000_000), Some(leader.into()));
        let sample = LeaderSample { asked: time, responded: time, node: None, leader };
        run.measurements.leaders.push(sample);
    }
    for (quote, expected) in [
        ("test_a: ReadOnlyError: You can't write against a read only replica.", Party::Client),
        ("pymongo.errors.NotPrimaryError: not primary", Party::Client),
        ("test_readonly_mode: KeyError: 1", Party::Undetermined),
        ("AssertionError: assert 'standby' == 'primary'", Party::Undetermined),
        ("OSError: [Errno 30] Read-only file system", Party::Undetermined),
    ] {
        run.findings[0].assertion = Some(quote.into());
        assert_eq!(party(&run), expected, "{quote}");
    }
}

#[test]
fn a_fault_explains_a_latency_only_if_the_limit_covers_it_and_the_median_rose() {
    let slowdown = |limit: &str, millis: u64| {
        let mut run = synthetic::consistent();
        let fault = run.partitions[1].began..run.partitions[1].heal_commanded;
        for window in &mut run.availability.windows {
            if window.period == (Period::Cut { partition: 1 }) {
                (window.from, window.to) = (fault.start, fault.end);
            }
        }
        for operation in &mut run.history.operations {
            let is_slow =
                fault.contains(&operation.due()) && operation.node.as_deref() == Some("n2");
            let latency = Duration::from_millis(if is_slow { millis } else { 5 });
            operation.complete = Some(operation.due() + latency);
        }
        // As when the failover allowance spans the fault.
        for row in &mut run.availability.rows {
            row.p50 = None;
        }
        limits::slowdown(&run, &limit.parse().unwrap())
    };
    let found = slowdown("p99(writes,during-faults)<50ms", 200).unwrap();
    assert!(found.ends_with("the p50 of writes at n2 rose 40-fold"), "{found}");
    assert_eq!(slowdown("p99(during-faults)<50ms", 9), None);
    assert_eq!(slowdown("p99(n1,during-faults)<50ms", 200), None);
    assert_eq!(slowdown("p99<50ms", 200), None);
}

#[test]
fn a_limit_below_the_injected_delay_is_the_test_itself() {
    let is_impossible = |limit: &str, options| {
        let mut run = synthetic::consistent();
        run.faults = vec![FaultRecord {
            one_way: Some(Duration::from_millis(80)),
            ..fault("link", options)
        }];
        limits::excessive_delay(&run, &limit.parse().unwrap()).is_some()
    };
    assert!(is_impossible("p50(during-faults)<100ms", json!({})));
    assert!(!is_impossible("p50(during-faults)<200ms", json!({})));
    assert!(!is_impossible("p50(during-faults)<100ms", json!({ "one-way": true })));
    assert!(!is_impossible("p50(during-faults)<100ms", json!({ "to": "n3" })));
}

#[test]
fn a_lost_majority_explains_only_an_outage_limit_that_is_shorter_than_the_fault() {
    let is_impossible = |limit: &str, nodes: &[&str]| {
        let mut run = synthetic::consistent();
        run.faults = vec![FaultRecord {
            nodes: nodes.iter().map(|it| Name::from(*it)).collect(),
            heal_commanded: Time(10_000_000_000),
            ..fault("kill", json!({}))
        }];
        run.measurements.leaders.clear();
        run.plan.workload.expect.clear();
        limits::unavoidable_outage(&run, &limit.parse().unwrap()).is_some()
    };
    assert!(is_impossible("outage(untouched)<3s", &["n2", "n3"]));
    assert!(is_impossible("downtime<3s", &["n1", "n2", "n3"]));
    assert!(!is_impossible("outage(untouched)<3s", &["n3"]));
    assert!(!is_impossible("downtime<20s", &["n2", "n3"]));
    assert!(!is_impossible("downtime<20s", &["n1", "n2", "n3"]));
}

#[test]
fn a_slow_start_of_all_nodes_is_no_failed_election() {
    let mut run = stale_reads();
    run.faults = vec![fault("kill", json!({}))];
    let cause = limits::of_service(&run, &run.outcome.reasons[0], Quantity::WritesBack);
    assert!(cause.text.contains("too long to serve again"), "{cause:?}");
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
    let cause = process::of_client(&run, ClientFailure::Crash).unwrap();
    assert_eq!(cause.text, "The client, src/pool.mjs: an exception from line 7 ended its process.");
    assert!(cause.certain && cause.fix.ends_with("driver/code/n2.log."), "{cause:?}");
}

#[test]
fn a_stuck_client_is_certain_only_beside_a_process_that_was_served() {
    let mut run = with_code(stale_reads(), "pool.py");
    for (stuck, certain) in [(Stuck::Alongside, true), (Stuck::AfterKill, false)] {
        run.diagnosis.client.stuck = Some(stuck);
        assert_eq!(process::of_client(&run, ClientFailure::Stuck).unwrap().certain, certain);
    }
}

#[test]
fn a_loss_is_the_fault_of_a_test_that_wipes_a_majority() {
    let mut run = synthetic::lost_writes();
    for (wiped, expected) in [(1, Party::Store), (2, Party::Test)] {
        let mut wipe = fault("kill", json!({ "wipe": true }));
        wipe.nodes.truncate(wiped);
        run.faults = vec![wipe];
        assert_eq!(party(&run), expected);
    }
}

#[test]
fn a_lock_that_expires_in_a_client_pause_is_no_fault_of_the_store() {
    let mut run = stale_reads();
    run.plan.workload.data_type = splitbrain_workload::find("lock").unwrap();
    run.partition_records.clear();
    for (kind, expected) in [("pause-clients", Party::Test), ("pause", Party::Store)] {
        run.faults = vec![fault(kind, json!({}))];
        run.faults[0].commanded = run.partitions[0].commanded;
        assert_eq!(party(&run), expected);
    }
}

#[test]
fn two_primaries_are_blamed_on_a_manager_that_does_not_fence() {
    let mut run = stale_reads();
    let result = CheckResult { shows_two_primaries: true, ..run.findings[0].clone() };
    let cause = |run: &RunData| process::of_server(run, &result, ServerFailure::NoRecovery);
    assert_eq!(cause(&run).party, Party::Store);
    run.plan.target.survey.unfenced_manager = Some("repmgrd".into());
    let FailureCause { party, text, fix, .. } = cause(&run);
    assert_eq!(party, Party::Setting);
    assert!(text.contains("repmgrd") && fix.contains("fence"), "{text} {fix}");
}

#[test]
fn the_options_of_a_run_are_the_first_suspects_of_an_unexplained_failure() {
    let mut run = stale_reads();
    (run.plan.target.clients, run.plan.target.traits.sharded) = (Clients::Outside, Some(true));
    assert!(!of_run(&run).unwrap().text.contains("Suspect"));
    let option = json!({ "service": "server", "name": "quota", "value": 3 });
    run.plan.workload.config = vec![serde_json::from_value(option).unwrap()];
    let cause = of_run(&run).unwrap();
    assert!(cause.text.ends_with("Suspect `quota` first, which this run sets."), "{}", cause.text);
    assert_eq!(cause.next, None, "no flag removes an option of the workload file");
    run.plan.request.overrides.config = vec!["quota=3".into()];
    let next = of_run(&run).unwrap().next.unwrap();
    assert!(next.starts_with("splitbrain run ") && !next.contains("quota"), "{next}");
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
        run.faults = vec![outage];
        assert_eq!(party(&run), expected, "{kind} of {nodes}");
    }
}

#[test]
fn a_loss_that_a_read_showed_before_any_fault_needs_none() {
    let mut run = stale_reads();
    (run.plan.target.clients, run.plan.target.traits.sharded) = (Clients::Outside, Some(true));
    run.durability.lost_writes = vec![run.history.operations[1].index];
    let loss = synthetic::lost_writes().findings.into_iter().find(CheckResult::shows_loss);
    for (start, expected) in [(100, false), (150, true)] {
        run.partitions = vec![synthetic::fault_window(start, 200)];
        let text = store::cause(&run, loss.as_ref()).text;
        assert_eq!(text.contains("without any fault"), expected, "{text}");
    }
}
