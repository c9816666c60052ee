use super::*;
use crate::notation;

/// Revisions 2, 4 and 5 have ten events.
const WRITES: &str = "0 batch [[a 1] [b 2] [c 3] [d 4] [e 5] [f 6] [g 7]] -> [2 []]
                      0 batch [[a 8] [b nil] [x nil]] -> [4 [b]]
                      0 delete [[x nil]] -> [4 []]
                      0 delete [[a nil]] -> [5 [a]]";
const EVENTS: [(&str, &str); 3] = [
    ("R2", "[2 a 1] [2 b 2] [2 c 3] [2 d 4] [2 e 5] [2 f 6] [2 g 7]"),
    ("R4", "[4 a 8] [4 b nil]"),
    ("R5", "[5 a nil]"),
];
const COMPLETE: &str = "9 watch 1 -> 5; 9 receive -> [[events [R2 R4 R5]]]";

/// Checks [`WRITES`] and then these operations, one after the other.
fn finding(operations: &str) -> Finding {
    let expand = |text: String, (name, events): &(&str, &str)| text.replace(name, events);
    let all = EVENTS.iter().fold(format!("{WRITES};{operations}"), expand);
    let timed = |(turn, line): (usize, &str)| {
        let (operation, outcome) = line.split_once('!').unwrap_or((line, ""));
        format!("{operation} {}..{} {outcome}\n", 10 * turn, 10 * turn + 5)
    };
    let lines: String = all.split([';', '\n']).enumerate().map(timed).collect();
    WATCH.run(&notation::history(&lines), &Options::default())
}

#[test]
fn correct_subscriptions_pass() {
    assert_eq!(
        finding(COMPLETE).summary,
        "10 events in 1 subscription, 0 progress notifications, 0 compaction reports"
    );
    for operations in [
        "1 watch 3 -> 5; 1 receive -> [[progress 2] [events [R4]] [progress 4] [closed eof]]
         1 watch 5 -> 5; 1 receive -> []; 1 receive -> [[events [R5]] [progress 9]]",
        "1 watch 1 -> 5; 1 receive -> [[events [R2]] [compacted 5]]
         1 watch 5 -> 5; 1 receive -> [[events [R5]]]",
        "1 watch 1 -> 5; 1 receive !fail; 1 watch 5 -> 5; 1 receive -> [[events [R5]]]",
        "1 watch 1 -> 5; 1 receive -> [[events [R2]] [progress 3] [compacted 3]]
         1 watch 4 -> 5; 1 receive -> [[events [R4 R5]]]",
        "1 watch -> 4; 1 receive -> [[events [R5]]]",
        "1 watch -> 4; 1 receive -> [[events [R4 R5]]]",
        "2 put [[z 1]] !info; 1 watch 5 -> 5; 1 receive -> [[events [R5]] [progress 7]]",
        "2 delete [[c nil]] !info; 1 watch 5 -> 5; 1 receive -> [[events [R5 [6 c nil]]]]",
    ] {
        let finding = finding(&format!("{COMPLETE};{operations}"));
        assert!(finding.validity.is_valid(), "{operations}: {finding:?}");
    }
}

#[test]
fn each_anomaly_is_named() {
    let received = |responses| format!("1 watch 4 -> 5; 1 receive -> [{responses}]");
    let after = |before: &str, responses| format!("{before}; {}", received(responses));
    let seen = "2 put [[z 1]] !info; 3 watch 6 -> 6; 3 receive -> [[events [[6 z 1]]]]";
    for (operations, anomaly) in [
        (received("[events [R5]]"), "Gap"),
        (after(seen, "[events [R4 R5]] [progress 6]"), "Premature progress"),
        (received("[progress 4] [events [R4 R5]]"), "Premature progress"),
        (received("[events [R4]] [events [R4 R5]]"), "Duplicate"),
        (received("[events [R4 R5 R5]]"), "Duplicate"),
        (received("[events [R5 R4]]"), "Event out of order"),
        (received("[events [R2 R4 R5]]"), "Event before the start"),
        (received("[events [[4 a 8]]] [events [[4 b nil] R5]]"), "Split"),
        (received("[events [[4 a 8] R5]]"), "Incomplete"),
        (after("2 batch [[y 1] [z 1]] !info", "[events [R4 R5 [6 y 1]]]"), "Incomplete"),
        (received("[events [R4 R5 [6 z 1]]]"), "Phantom"),
        (after("2 put [[z 1]] !fail", "[events [R4 R5 [6 z 1]]]"), "Phantom"),
        (received("[events [R4 R5 [6 z 1]]]") + "; 2 put [[z 1]] -> [6 []]", "Phantom"),
        (after("2 delete [[c nil]] !fail", "[events [R4 R5 [6 c nil]]]"), "Phantom"),
        (after("2 put [[z 1]] !info", "[events [R4 [5 z 1]]]"), "Conflicting"),
        (after(seen, "[events [R4 R5 [7 z 1]]]"), "Conflicting"),
        ("2 put [[z 1]] -> [5 []]".into(), "Conflicting"),
        (after("2 delete [[a nil]] !info", "[events [R4 R5 [6 a nil]]]"), "Impossible deletion"),
        (received("[compacted 4]"), "False compaction"),
        (received("[compacted 99]") + "; 2 put [[z 1]] -> [6 []]", "False compaction"),
        (received("[events [R4 R5]] [progress 4]"), "Stale progress"),
        (received("[progress 2]"), "Stale progress"),
        ("1 watch 1 -> 5; 1 receive -> [[compacted 4] [events [R5]]]".into(), "Gap"),
        ("1 watch -> 9; 2 put [[z 1]] -> [6 []]; 1 receive -> [[progress 9]]".into(), "Premature"),
    ] {
        let finding = finding(&operations);
        let sentence = finding.validity.witness().map_or("", |it| &it.sentence);
        assert!(sentence.starts_with(anomaly), "{operations}: {finding:?}");
    }
}

#[test]
fn the_counterexample_of_a_gap_has_the_write_and_both_deliveries() {
    let finding = finding(
        "1 watch 2 -> 5; 1 receive -> [[events [R2]]]; 1 receive -> []; 1 receive -> [[events [R5]]]",
    );
    let witness = finding.validity.witness().unwrap();
    assert!(witness.sentence.ends_with(
        "then revision 5 (delete a). It missed revision 4: the batch by process 0 was acknowledged \
         as revision 4 (put a=8 and delete b)."
    ));
    let indexes: Vec<u64> = witness.operations.iter().map(|it| it.index).collect();
    assert_eq!((indexes, finding.summary.as_str()), (vec![1, 4, 5, 7], "1 violation: gap"));
    assert_eq!(witness.operations[1].to_string(), "watch(2) -> 5");
}

#[test]
fn missing_evidence_is_unknown() {
    let beside = |operations: &str| format!("{COMPLETE};{operations}");
    for (operations, reason) in [
        ("1 progress".to_string(), "received only 0 of 3"),
        (beside("1 watch 1 -> 5; 1 receive -> []"), "watcher 1 did not catch up"),
        (beside("1 watch -> 5; 1 receive -> []"), "watcher 1 did not catch up"),
        (beside("9 watch 1 -> 5; 9 receive -> [[events [R2]]]"), "watcher 9 did not catch up"),
        (beside("1 watch 1 !fail"), "watcher 1 could not subscribe"),
        ("1 watch 1 -> 5; 1 receive -> [[compacted 6]]".into(), "received only 0 of 3"),
        ("1 watch 4 -> 5; 1 receive -> [[events [R4 R5]]]".into(), "only 3 distinct events"),
        (beside("1 receive -> [[events [R5]]]"), "without a subscription"),
        (beside("9 receive -> [[events 7]]"), "expected a list of watch responses"),
        (beside("0 put [[a 1]] -> [6 []]"), "values must be unique"),
        (beside("0 put [[a 9]] -> [6 [b]]"), "expected [revision"),
    ] {
        let finding = finding(&operations);
        let is_unknown = matches!(finding.validity, Validity::Unknown { .. });
        assert!(is_unknown && finding.summary.contains(reason), "{operations}: {finding:?}");
    }
}
