//! The registers of a stored run around one fault that lasts from time 40 to 50. The final reads begin at 100.

use splitbrain_checkers::history::{Event, Kind, Process, Value};
use splitbrain_checkers::notation;

use super::*;
use crate::synthetic;

/// `finals`: the value that every node holds for each key.
fn judged(lines: &str, finals: &[(&str, Value)], writes_per_key: Option<u32>) -> CheckResult {
    after(("kill", 3), lines, finals, writes_per_key)
}

/// The same with a fault that hits this many of the three nodes.
fn after(
    fault: (&str, usize),
    lines: &str,
    finals: &[(&str, Value)],
    writes_per_key: Option<u32>,
) -> CheckResult {
    let mut plan = synthetic::consistent().plan;
    plan.workload.writes_per_key = writes_per_key;
    of_plan(plan, fault, lines, finals)
}

fn of_plan(
    plan: RunSpec,
    (fault, nodes): (&str, usize),
    lines: &str,
    finals: &[(&str, Value)],
) -> CheckResult {
    let mut history = notation::history(lines);
    let template = notation::history("9 replica-read 0..1").operations.remove(0);
    let mut time = 100;
    for node in (0..3).flat_map(|_| plan.target.nodes.database_names()) {
        for (key, value) in finals {
            time += 2;
            history.operations.push(Operation {
                index: time,
                node: Some(node.clone()),
                key: Some((*key).into()),
                output: value.clone(),
                invoke: Time(time),
                complete: Some(Time(time + 1)),
                ..template.clone()
            });
        }
    }
    history.nemesis.push(Event {
        index: 100,
        time: Time(100),
        process: Process::Nemesis,
        node: None,
        kind: Kind::Info,
        f: Function::from_name("settle"),
        key: None,
        value: Value::Nil,
        intended: None,
        error: None,
    });
    let faults = [fault_of(&plan, fault, nodes)];
    let run =
        Run { plan: &plan, history: &history, windows: &[], faults: &faults, is_complete: true };
    let (replicas, convergent) = replicas::compare(&plan, &history).unwrap();
    let finding = durable(&run, assess(&run, Some(&replicas)), Some((&replicas, &convergent)));
    assert!(convergent.keys.starts_with(&finding.keys), "{convergent:?}");
    finding
}

fn fault_of(plan: &RunSpec, fault: &str, nodes: usize) -> FaultRecord {
    FaultRecord {
        fault: fault.into(),
        name: fault.into(),
        nodes: plan.target.nodes.database_names()[..nodes].to_vec(),
        commanded: Time(40),
        heal_commanded: Time(50),
        ..crate::synthetic::cost::slow(0, 5)
    }
}

const BEFORE: &str = "0 write@a 1 0..1 \n 0 write@a 2 2..3";

#[test]
fn data_that_is_never_overwritten_decides() {
    assert!(judged(BEFORE, &[("a", 2.into())], None).validity.is_valid());
    let timed_out = format!("{BEFORE} \n 1 write@a 3 4..30 info");
    assert!(judged(&timed_out, &[("a", 3.into())], None).validity.is_valid());
    let both = format!("{BEFORE} \n 0 write@b 1 4..5");
    let lost = judged(&both, &[("a", Value::Nil), ("b", Value::Nil)], None);
    assert!(lost.validity.is_invalid());
    assert_eq!((lost.violations, &*lost.summary), (3, "at least 3 of 3 writes lost"));
    assert_eq!(lost.keys, ["a", "b"]);
    assert_eq!(judged(BEFORE, &[], None).validity.rank(), 1, "never read");
}

#[test]
fn an_undone_remove_violates_it_and_is_no_lost_write() {
    let ending_with = |elements: &[i64]| {
        let mut plan = synthetic::consistent().plan;
        plan.workload.data_type = splitbrain_workload::find("set").unwrap();
        let lines = "0 add@a 1 0..1 \n 0 add@a 2 2..3 \n 0 remove@a 2 4..5";
        let set = Value::list(elements.iter().copied().map(Value::Int));
        of_plan(plan, ("kill", 3), lines, &[("a", set)])
    };
    assert!(ending_with(&[1]).validity.is_valid());
    // Nothing added 9, which is another check's violation.
    for elements in [&[1, 2][..], &[1, 2, 9]] {
        let undone = ending_with(elements);
        assert_eq!((undone.lost_writes, &*undone.summary), (0, "1 removed value reappeared"));
        assert!(undone.validity.witness().unwrap().sentence.contains("remove(2)"));
    }
    let both = ending_with(&[2]);
    assert_eq!(both.summary, "1 of 3 writes lost, 1 removed value reappeared");
}

#[test]
fn overwritten_data_needs_a_read_in_between() {
    let with = |read: &str| {
        judged(&format!("{BEFORE} \n {read} \n 0 write@a 3 70..71"), &[("a", 3.into())], None)
    };
    assert!(with("1 read@a -> 2 60..61").validity.is_valid());
    for read in ["", "1 read@a -> 2 10..11", "1 read@a -> 1 60..61", "1 read@a -> nil 60..61"] {
        let finding = with(read);
        assert_eq!(finding.validity.rank(), 1, "{read}: {finding:?}");
        assert_eq!(finding.cause, Some(Cause::StoredPlan));
    }
}

#[test]
fn an_old_key_that_survived_does_not_excuse_a_rollback() {
    let lines =
        format!("{BEFORE} \n 0 write@b 1 4..5 \n 1 read@a -> 1 60..61 \n 0 write@a 3 70..71");
    let finals = [("a", 3.into()), ("b", 1.into())];
    assert_eq!(judged(&lines, &finals, Some(50)).validity.rank(), 1);
    let only_stale = format!("{lines} \n 2 read@a -> 2 62..63");
    assert!(judged(&only_stale, &finals, Some(50)).validity.is_valid());
}

#[test]
fn a_fault_before_any_write_tests_nothing() {
    let finding = judged("0 write@a 1 60..61", &[("a", 1.into())], None);
    assert!(finding.summary.starts_with("no write was acknowledged before"), "{finding:?}");
}

#[test]
fn only_a_fault_that_can_wipe_the_store_needs_a_read_of_older_data() {
    let rewritten = format!("{BEFORE} \n 0 write@a 3 70..71 \n 1 read@a -> 3 72..73");
    let missed = format!("{rewritten} \n 2 read@a -> 1 45..46");
    let rank = |fault, lines: &str| after(fault, lines, &[("a", 3.into())], None).validity.rank();
    for fault in [("pause", 3), ("kill", 1)] {
        assert_eq!((rank(fault, &rewritten), rank(fault, &missed)), (0, 1), "{fault:?}");
    }
    for fault in [("kill", 2), ("power-cut", 3), ("run", 1)] {
        assert_eq!(rank(fault, &rewritten), 1, "{fault:?}");
    }
}

#[test]
fn a_queued_value_is_evidence_only_if_it_outlasts_a_wipe() {
    let mut plan = synthetic::consistent().plan;
    plan.workload.data_type = splitbrain_workload::find("queue").unwrap();
    let is_hidden = |nodes: usize, dequeued: u64| {
        let history = notation::history(&format!(
            "0 enqueue@q 1 9..10 \n 0 enqueue@q 2 19..20 \n 1 dequeue@q -> 1 {dequeued}..{}",
            dequeued + 1
        ));
        let faults = [fault_of(&plan, "kill", nodes)];
        let run = Run {
            plan: &plan,
            history: &history,
            windows: &[],
            faults: &faults,
            is_complete: true,
        };
        stored::hidden_loss(&run, &audit::trails(plan.workload.data_type, &history)).is_some()
    };
    assert!(is_hidden(3, 41));
    assert!(!is_hidden(3, 60));
    assert!(!is_hidden(1, 41));
}
