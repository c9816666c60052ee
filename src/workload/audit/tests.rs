//! Each audit on small histories. Operations from time 100 on are final reads.

use splitbrain_checkers::history::MISMATCH;
use splitbrain_checkers::notation;

use super::*;

fn audited(data_type: &str, lines: &str) -> Audit {
    let mut history = notation::history(lines);
    for refused in history.operations.iter_mut().filter(|it| it.outcome == Outcome::Fail) {
        refused.error = Some(MISMATCH.into());
    }
    let (workload, finals) = history.operations.iter().partition(|it| it.invoke < Time(100));
    let trail = Trail { key: "k".into(), workload, finals };
    let audit = audit(crate::find(data_type).unwrap(), &trail).unwrap();
    assert_eq!(audit.lost > 0, audit.counterexample.is_some(), "{lines}: {audit:?}");
    audit
}

#[test]
fn counts_lost_writes_and_asks_until_the_final_reads_are_complete() {
    let writes = "0 write 1 0..1 \n 0 write 2 2..3 \n 0 write 3 4..5";
    let txns = "0 txn [[w k 1] [w k 2]] 0..1 \n 0 txn [[w k 3] [w other 9]] 2..3";
    let appends = "0 txn [[append k 1] [append other 7]] 0..1 \n 0 txn [[append k 2]] 2..3";
    let sends = "0 send 1 -> [0 1] 0..1 \n 0 send 2 -> [1 2] 2..3";
    let items = "0 enqueue 1 0..1 \n 0 enqueue 2 2..3 \n 0 enqueue 3 4..5 \n 1 dequeue -> 1 6..7";
    let paid =
        "0 transfer {from 0, to 1, amount 5} 0..1 \n 1 transfer {from 1, to 2, amount 3} 2..";
    let takes = "0 take 7 0..1 \n 0 take 7 2..3 \n 0 take 7 4..5 \n 0 take 7 6..7";
    // Type, workload, final reads; then writes lost, completeness, and requests to send next.
    for (data_type, workload, finals, expected) in [
        ("causal", writes, "", (0, false, 1)),
        ("causal", writes, "1 read -> 3 100..101", (0, true, 0)),
        ("causal", writes, "1 read -> 1 100..101", (2, true, 1)),
        ("causal", writes, "1 read -> nil 100..101", (3, true, 1)),
        ("causal", writes, "1 read -> nil 100..101 \n 1 read -> 3 102..103", (0, true, 0)),
        ("causal", writes, "2 write 4 1.. \n 1 read -> 4 100..101", (0, true, 0)),
        ("rw-register", txns, "1 txn [[r k nil]] -> [[r k 3]] 100..101", (0, true, 0)),
        ("rw-register", txns, "1 txn [[r k nil]] -> [[r k 2]] 100..101", (1, true, 1)),
        ("list-append", appends, "1 txn [[r k nil]] -> [[r k [1 2]]] 100..101", (0, true, 0)),
        ("list-append", appends, "1 txn [[r k nil]] -> [[r k nil]] 100..101", (2, true, 1)),
        ("list-append", appends, "1 txn [[r k nil]] 100..101 info", (0, false, 1)),
        ("log", sends, "1 poll 0 -> [[0 1]] 100..101", (0, false, 1)),
        ("log", sends, "1 poll 0 -> [[0 1]] 100..101 \n 1 poll 1 -> [] 102..103", (1, true, 1)),
        ("log", sends, "1 poll 0 -> [[0 1] [1 2]] 100..101", (0, true, 0)),
        ("queue", items, "1 dequeue -> 2 100..101", (0, false, 1)),
        ("queue", items, "1 dequeue -> nil 100..101", (2, true, 1)),
        ("queue", items, "2 dequeue 8.. \n 1 dequeue -> nil 100..101", (1, true, 1)),
        ("counter", "0 add 1 0..1 \n 0 add 1 2..3", "1 read -> 2 100..101", (0, true, 0)),
        ("counter", "0 add 1 0..1 \n 0 add 1 2..3", "1 read -> nil 100..101", (2, true, 0)),
        ("g-counter", "0 add 4 0..1 \n 0 add 5 2..3", "1 read -> 2 100..101", (2, true, 0)),
        ("g-counter", "0 add 4 0..1 \n 0 add 5 2..3", "1 read -> 14 100..101", (0, true, 0)),
        ("pn-counter", "0 add 4 0..1 \n 0 add -5 2..3", "1 read -> 4 100..101", (1, true, 0)),
        ("pn-counter", "0 add 4 0..1 \n 2 add -5 2..", "1 read -> -1 100..101", (0, true, 0)),
        ("bank", paid, "2 read -> {0 15, 1 25, 2 20, 3 20, 4 20} 100..101", (0, true, 0)),
        ("bank", paid, "2 read -> {0 15, 1 22, 2 23, 3 20, 4 20} 100..101", (0, true, 0)),
        ("bank", paid, "2 read -> {0 20, 1 20, 2 20, 3 20, 4 20} 100..101", (1, true, 1)),
        ("ids", "0 generate -> 1 0..1 \n 1 generate 2..", "", (0, false, 2)),
        ("ids", "0 generate -> 1 0..1", "1 generate -> 2 100..101", (0, true, 0)),
        ("ids", "0 generate -> 1 0..1", "1 generate -> 1 100..101", (1, true, 0)),
        ("names", "0 claim a 0..1 \n 0 claim b 2..3", "1 claim a 100..101 fail", (0, false, 1)),
        ("names", "0 claim a 0..1", "1 claim a 100..101", (1, true, 0)),
        ("names", "0 claim a 0..5 \n 2 claim a 1..6", "1 claim a 100..101 fail", (0, true, 0)),
        ("stock", takes, "", (0, false, 2)),
        ("stock", takes, "1 take 7 100..101 \n 1 take 7 102..103 fail", (0, true, 0)),
        ("stock", takes, "1 take 7 100..101 \n 1 take 7 102..103", (1, true, 0)),
    ] {
        let audit = audited(data_type, &format!("{workload} \n {finals}"));
        let found = (audit.lost, audit.is_complete, audit.next.len());
        assert_eq!(found, expected, "{data_type}: {finals}");
    }
}

#[test]
fn every_type_that_stores_data_is_audited() {
    for data_type in
        crate::REGISTRY.iter().copied().filter(|it| !["set", "text"].contains(&it.name))
    {
        let audit = audit(data_type, &Trail::default());
        assert_eq!(audit.is_some(), data_type.stores_data(), "{}", data_type.name);
    }
}

#[test]
fn a_delete_explains_nil() {
    // What follows a write, and the lost updates.
    for (lines, lost) in [
        ("0 delete 4..5 \n 1 read -> nil 6..7 \n 1 read -> nil 100..101", 0),
        ("0 delete 4..5 \n 1 read -> 1 6..7 \n 1 read -> 1 100..101", 1),
        ("1 read -> nil 2..3 \n 0 delete 4..5 \n 1 read -> nil 100..101", 0),
        ("0 delete 4..5 \n 0 write 2 6..7 \n 1 read -> nil 100..101", 1),
        ("2 delete 2.. \n 0 delete 4..5 \n 0 write 2 6..7 \n 1 read -> nil 100..101", 0),
    ] {
        assert_eq!(
            audited("register", &format!("0 write 1 0..1 \n {lines}")).lost,
            lost,
            "{lines}"
        );
    }
}

#[test]
fn a_lost_write_is_a_conflict_only_if_it_has_a_rival() {
    for (writes, last, expected) in [
        ("0 write@k 1 0..1\n0 write@k 2 2..3", Value::Int(1), true),
        ("0 write@k 1 0..1\n0 write@k 2 2..3", Value::Nil, false),
        ("0 delete@k 0..1\n0 write@k 2 2..3", Value::Nil, true),
        ("0 write@k 1 0..1\n0 delete@k 2..3", Value::Int(1), false),
        ("0 write@k 1 0..1\n0 write@k 2 2..3\n0 delete@k 4..5", Value::Int(2), true),
    ] {
        let history = splitbrain_checkers::notation::history(writes);
        let (all, key) = (Vec::from_iter(&history.operations), "k".into());
        assert_eq!(
            registers::is_conflict(&all, &key, all[all.len() - 1], &last),
            expected,
            "{writes}"
        );
    }
}
