//! Every anomaly by name, in the smallest history that has it.

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::notation;
use splitbrain_checkers::transactions::{
    LIST_APPEND, Level, RW_REGISTER, Standing, Workload, analyse,
};

use Workload::{ListAppend, RwRegister};

/// Workload, lines, the anomalies that it has, and the strongest models that are left.
type Row = (Workload, &'static str, &'static [&'static str], &'static [Level]);

const TABLE: &[Row] = &[
    (ListAppend, "0 txn [[r x nil]] -> [[r x [7]]] 0..1", &["garbage-read"], &[]),
    (
        ListAppend,
        "0 txn [[append x 1]]              0..1
         1 txn [[r x nil]] -> [[r x [1 1]]] 2..3",
        &["duplicate-elements"],
        &[],
    ),
    (
        ListAppend,
        "0 txn [[append x 1] [append y 1]] 0..9
         1 txn [[append x 2] [append y 2]] 0..9
         2 txn [[r x nil]] -> [[r x [1 2]]] 10..11
         2 txn [[r y nil]] -> [[r y [2 1]]] 12..13",
        &["G0"],
        &[],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]            0..1 fail
         1 txn [[r x nil]] -> [[r x [1]]] 2..3",
        &["G1a"],
        &[Level::ReadUncommitted],
    ),
    (
        ListAppend,
        "0 txn [[append x 1] [append x 2]] 0..9
         1 txn [[r x nil]] -> [[r x [1]]]   0..9
         1 txn [[r x nil]] -> [[r x [1 2]]] 10..11",
        &["G1b", "G-single"],
        &[Level::ReadUncommitted],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]              0..1 fail
         1 txn [[append x 2]]              2..3
         2 txn [[r x nil]] -> [[r x [1 2]]] 4..5",
        &["G1a", "dirty-update"],
        &[Level::ReadUncommitted],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]              0..9
         1 txn [[append x 2]]              0..9
         2 txn [[r x nil]] -> [[r x [1 2]]] 10..11
         3 txn [[r x nil]] -> [[r x [2 1]]] 10..11",
        &["incompatible-order"],
        &[],
    ),
    (
        RwRegister,
        "0 txn [[r x nil] [w x 1]] -> [[r x 2] [w x 1]] 0..9
         1 txn [[r x nil] [w x 2]] -> [[r x 1] [w x 2]] 0..9",
        &["cyclic-versions"],
        &[Level::ReadUncommitted],
    ),
    (
        ListAppend,
        "0 txn [[append x 1] [r y nil]] -> [[append x 1] [r y [1]]] 0..9
         1 txn [[append y 1] [r x nil]] -> [[append y 1] [r x [1]]] 0..9",
        &["G1c"],
        &[Level::ReadUncommitted],
    ),
    (
        RwRegister,
        "0 txn [[w x 1] [w y 1]]                           0..9
         1 txn [[r x nil] [r y nil]] -> [[r x 1] [r y nil]] 0..9",
        &["observed-transaction-vanishes", "G-single"],
        &[Level::ReadCommitted],
    ),
    // It saw the other below its own append.
    (
        ListAppend,
        "0 txn [[append x 1] [append y 1]] 0..5
         1 txn [[append x 2] [r x nil] [r y nil]] -> [[append x 2] [r x [1 2]] [r y nil]] 1..9
         2 txn [[r x nil] [r y nil]] -> [[r x [1 2]] [r y [1]]] 10..11",
        &["observed-transaction-vanishes", "G-single"],
        &[Level::ReadCommitted],
    ),
    (
        RwRegister,
        "0 txn [[w x 1] [w y 1]]                           0..9
         1 txn [[r y nil] [r x nil]] -> [[r y nil] [r x 1]] 0..9",
        &["fractured-read", "G-single"],
        &[Level::MonotonicAtomicView],
    ),
    // Two rows in one: whichever write was first, the other would have hidden it.
    (
        RwRegister,
        "0 txn [[w x 1] [w y 1]] 0..9
         1 txn [[w x 2] [w y 2]] 0..9
         2 txn [[r x nil] [r y nil]] -> [[r x 1] [r y 2]] 10..11",
        &["fractured-read"],
        &[Level::MonotonicAtomicView],
    ),
    (
        RwRegister,
        "0 txn [[w x 1] [r x nil]] -> [[w x 1] [r x nil]] 0..1",
        &["internal"],
        &[Level::MonotonicAtomicView],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]                                     0..1
         1 txn [[r x nil] [append y 1]] -> [[r x [1]] [append y 1]] 2..3
         2 txn [[r y nil] [r x nil]] -> [[r y [1]] [r x []]]       4..5",
        &["causality-violation", "G-single"],
        &[Level::ReadAtomic],
    ),
    (
        RwRegister,
        "0 txn [[r x nil] [w x 1]] -> [[r x nil] [w x 1]] 0..9
         1 txn [[r x nil] [w x 2]] -> [[r x nil] [w x 2]] 0..9
         2 txn [[r x nil]] -> [[r x 2]]                   10..11",
        &["lost-update", "G2-item"],
        &[Level::Causal],
    ),
    (
        ListAppend,
        "0 txn [[r x nil] [append x 1]] -> [[r x []] [append x 1]] 0..9
         1 txn [[r x nil] [append x 2]] -> [[r x []] [append x 2]] 0..9
         2 txn [[r x nil]] -> [[r x [1 2]]]                       10..11",
        &["lost-update", "G-single"],
        &[Level::Causal],
    ),
    (
        ListAppend,
        "0 txn [[append x 1] [append y 1]]                  0..1
         1 txn [[append y 2]]                               2..3
         2 txn [[r y nil] [r x nil]] -> [[r y [1 2]] [r x []]] 4..5",
        &["G-single"],
        &[Level::Causal],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]                                 0..9
         1 txn [[append y 1]]                                 0..9
         2 txn [[r x nil] [r y nil]] -> [[r x [1]] [r y []]]  10..11
         3 txn [[r x nil] [r y nil]] -> [[r x []] [r y [1]]]  10..11",
        &["long-fork", "G-nonadjacent"],
        &[Level::ParallelSnapshotIsolation],
    ),
    (
        ListAppend,
        "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
         1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..9",
        &["G2-item"],
        &[Level::StrongSnapshotIsolation],
    ),
    // Nobody read what was appended to z: one after the other fits.
    (
        ListAppend,
        "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
         1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..9
         0 txn [[append z 1]] 10..11
         0 txn [[append z 2]] 12..13",
        &["G2-item"],
        &[Level::StrongSnapshotIsolation],
    ),
    // The same two both appended to z, and neither can have been first.
    (
        ListAppend,
        "0 txn [[r x nil] [append y 1] [append z 1]] -> [[r x []] [append y 1] [append z 1]] 0..9
         1 txn [[r y nil] [append x 1] [append z 2]] -> [[r y []] [append x 1] [append z 2]] 0..9",
        &["G-single", "G2-item"],
        &[Level::Causal],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]            0..1
         0 txn [[r x nil]] -> [[r x []]] 1..3",
        &["G-single-process"],
        &[Level::Serializable],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]            0..1
         1 txn [[r x nil]] -> [[r x []]] 2..3",
        &["G-single-realtime"],
        &[Level::StrongSessionSerializable],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]               0..1
         0 txn [[append y 1]]               1..2
         1 txn [[r y nil]] -> [[r y [1]]]   3..4
         1 txn [[r x nil]] -> [[r x []]]    4..5
         2 txn [[r x nil]] -> [[r x [1]]]   0..9",
        &["G-single-process"],
        &[Level::Serializable],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]               2..3
         1 txn [[append x 2]]               0..1
         2 txn [[r x nil]] -> [[r x [1 2]]] 0..9",
        &["G0-realtime"],
        &[Level::StrongSessionSerializable],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]             2..3
         1 txn [[r x nil]] -> [[r x [1]]] 0..1",
        &["G1c-realtime"],
        &[Level::StrongSessionSerializable],
    ),
    (
        ListAppend,
        "0 txn [[append x 1]]                              0..10
         1 txn [[r x nil] [r y nil]] -> [[r x [1]] [r y []]] 1..9
         2 txn [[append y 1]]                              2..3
         3 txn [[r x nil]] -> [[r x []]]                   5..9",
        &["G-nonadjacent-realtime"],
        &[Level::StrongSessionSerializable],
    ),
    (
        ListAppend,
        "0 txn [[append y 1]]                                     0..1
         1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..20
         0 txn [[r x nil]] -> [[r x []]]                          1..2",
        &["G2-item-process"],
        &[Level::Serializable, Level::StrongSnapshotIsolation],
    ),
    (
        ListAppend,
        "0 txn [[append y 1]]                                     0..1
         1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..20
         2 txn [[r x nil]] -> [[r x []]]                          2..3",
        &["G2-item-realtime"],
        &[Level::StrongSessionSerializable, Level::StrongSnapshotIsolation],
    ),
    (
        RwRegister,
        "0 txn [[w x 1]]                0..1
         1 txn [[w x 2]]                2..3
         2 txn [[r x nil]] -> [[r x 1]] 4..5",
        &["nonlinearizable-key", "no-version-order"],
        &[Level::StrongSessionSerializable],
    ),
];

#[test]
fn every_anomaly_is_found_by_name() {
    for (workload, lines, expected, strongest) in TABLE {
        let history = notation::history(lines);
        let result = analyse(&history, *workload, &Options::default()).unwrap();
        let found: Vec<String> =
            result.anomalies.iter().map(|found| found.anomaly.name()).collect();
        assert_eq!(found, *expected, "{lines}\n{result:#?}");
        assert_eq!(result.strongest, *strongest, "{lines}\n{result:#?}");
        let json = serde_json::to_value(&result).unwrap();
        assert_eq!(json["anomalies"][0]["anomaly"], expected[0]);
    }
}

fn sentence(workload: Workload, lines: &str, model: Level) -> String {
    let checker = if workload == ListAppend { LIST_APPEND } else { RW_REGISTER };
    let options = Options { isolation: Some(model), clock: Clock::Events, ..Options::default() };
    let finding = checker.run(&notation::history(lines), &options);
    finding.validity.witness().unwrap_or_else(|| panic!("{finding:?}")).sentence.clone()
}

#[test]
fn a_lost_update_says_if_the_lists_were_equal_only_without_other_appends() {
    for (read, is_noted) in [("[]", false), ("[3]", true)] {
        let lines = format!(
            "0 txn [[append x 3]]                                           0..9
             1 txn [[r x nil] [append x 1]] -> [[r x []] [append x 1]]      0..9
             2 txn [[r x nil] [append x 6]] -> [[r x {read}] [append x 6]]  0..9"
        );
        let told = sentence(ListAppend, &lines, Level::Serializable);
        assert!(told.starts_with("Lost update"), "{told}");
        assert_eq!(told.contains("disregards"), is_noted, "{told}");
    }
}

#[test]
fn cycles_are_told_so_that_they_can_be_checked_by_hand() {
    let circle = "0 txn [[append x 5] [r y nil]] -> [[append x 5] [r y [3]]] 1000..2000
                  1 txn [[r x nil] [append y 3]] -> [[r x [5]] [append y 3]] 1000..3000";
    assert_eq!(
        sentence(ListAppend, circle, Level::Serializable),
        "G1c (circular information flow): T1 precedes T2, because T1 appended 5 to key x and T2 read \
         it. T2 precedes T1, because T2 appended 3 to key y and T1 read it. This is a cycle."
    );
    let skew = "0 txn [[append x 1]]                                  0..1
                1 txn [[append x 2] [append y 2]]                     2..3
                2 txn [[r y nil] [r x nil]] -> [[r y [2]] [r x [1]]] 4..5";
    assert_eq!(
        sentence(ListAppend, skew, Level::SnapshotIsolation),
        "Observed transaction vanishes: T2 saw that T1 appended 2 to key y, but then missed that T1 \
         also appended 2 to key x."
    );
    let late = "0 txn [[w x 1]]                  0..1
                1 txn [[r x nil]] -> [[r x nil]] 5..6";
    assert_eq!(
        sentence(RwRegister, late, Level::StrictSerializable),
        "G-single-realtime (stale read): T1 precedes T2, because T1 completed 4 \
         events before T2 began. T2 precedes T1, because T2 read the initial value of key x and T1 \
         wrote 1 to it. This is a cycle."
    );
    let own = "0 txn [[append x 1] [r x nil]] -> [[append x 1] [r x []]] 0..1";
    assert_eq!(
        sentence(ListAppend, own, Level::Serializable),
        "Internal inconsistency: on key x, T1 appended 1, but then read [] (unrelated elements \
         omitted)."
    );
}

#[test]
fn a_cycle_has_its_common_name_only_if_it_has_that_shape() {
    for (title, history) in [
        (
            "G2-item (write skew):",
            "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
             1 txn [[r y nil] [append x 1]] -> [[r y []] [append x 1]] 0..9",
        ),
        (
            "G2-item (read-only transaction anomaly):",
            "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
             1 txn [[append x 1]]                                      0..9
             2 txn [[r x nil] [r y nil]] -> [[r x [1]] [r y []]]       0..9",
        ),
        (
            "G2-item (anti-dependency cycle):",
            "0 txn [[r x nil] [append y 1]] -> [[r x []] [append y 1]] 0..9
             1 txn [[append x 1]]                                      0..9
             2 txn [[r x nil] [r y nil] [append z 1]] -> [[r x [1]] [r y []] [append z 1]] 0..9",
        ),
    ] {
        let told = sentence(ListAppend, history, Level::Serializable);
        assert!(told.starts_with(title), "{told}");
    }
}

/// Appends that nobody saw come after what was read in the version order.
#[test]
fn appends_that_nobody_saw_are_after_what_was_read() {
    let history = notation::history(
        "0 txn [[r 2 nil] [r 3 nil] [append 4 0]] -> [[r 2 []] [r 3 []] [append 4 0]] 2..8
         1 txn [[append 3 1] [append 2 4] [r 4 nil]] -> [[append 3 1] [append 2 4] [r 4 []]] 3..6
         2 txn [[append 4 2] [append 5 5]] 1..4
         2 txn [[append 2 8]] 5..9
         1 txn [[append 3 7] [append 4 10]] 7..10",
    );
    let finding = LIST_APPEND.run(&history, &Options::default());
    assert!(finding.validity.is_invalid(), "{finding:#?}");
    assert!(finding.summary.contains("G2-item"), "{}", finding.summary);
}

#[test]
fn blind_writes_are_decided_by_a_search() {
    // Of z, 2 and 5 see another as the last, and both after the writers of x and y.
    let mut lines = "0 txn [[w x 1] [w y 1]]                          0..9
         1 txn [[w x 2] [w y 2]]                          0..9
         2 txn [[r x nil] [r z nil]] -> [[r x 1] [r z 4]] 0..9
         3 txn [[w z 3] [r y nil]] -> [[w z 3] [r y 2]]   0..9
         4 txn [[r x nil] [w z 4]] -> [[r x 2] [w z 4]]   0..9
         5 txn [[r y nil] [r z nil]] -> [[r y 1] [r z 3]] 0..9"
        .to_owned();
    let finding = |lines: &str| RW_REGISTER.run(&notation::history(lines), &Options::default());
    let first = finding(&lines).validity.witness().unwrap().sentence.clone();
    assert!(first.starts_with("No version order: every order of the writes"), "{first}");
    assert!(first.contains("If T1 commits before T2") && first.contains("If T2 commits before T1"));
    // Further blind writes hide nothing.
    lines.extend((6..30).map(|process| format!("\n{process} txn [[w z {process}]] 0..9")));
    let result = analyse(&notation::history(&lines), RwRegister, &Options::default()).unwrap();
    assert!(
        matches!(result.standing(Level::Serializable), Standing::Refuted { .. }),
        "{result:#?}"
    );
    assert_eq!(*result.standing(Level::ReadCommitted), Standing::NotRefuted);
    assert_eq!(finding(&lines).validity.witness().unwrap().operations.len(), 6);
}

#[test]
fn what_is_no_transaction_or_says_nothing_is_unknown() {
    for (checker, lines, reason) in [
        (LIST_APPEND, "0 write 1 0..1", "expected `txn`, found `write`"),
        (LIST_APPEND, "0 txn [[w x 1]] 0..1", "element]` or `[r key list]`, found `[w x 1]`"),
        (LIST_APPEND, "0 txn [[r x 5]] 0..1", "`[r x 5]`"),
        (RW_REGISTER, "0 txn [[w x]] 0..1", "`[w key value]` or `[r key value]`, found `[w x]`"),
        (RW_REGISTER, "0 txn 7 0..1", "a list of micro-operations, found `7`"),
        (RW_REGISTER, "0 txn [[w x 1] [w x 2]] -> [[w x 1]] 0..1", "the completion has 1"),
        (LIST_APPEND, "0 txn [[append x 1]] 0..1", "not exercised"),
        (LIST_APPEND, "0 txn [[r x nil]] 0..1 fail", "not exercised"),
        (RW_REGISTER, "0 txn [[w x 1]] 0..1\n1 txn [[w x 1]] 0..1", "values are not unique"),
    ] {
        let finding = checker.run(&notation::history(lines), &Options::default());
        let Validity::Unknown { reason: found } = &finding.validity else {
            panic!("{lines}: {finding:?}")
        };
        assert!(found.contains(reason), "{lines}: {found}");
    }
}
