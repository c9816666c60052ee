//! Verdicts of front ends with the storage nodes a, b and c.

use super::*;

/// How reads and writes end.
type Service = [Ends; 2];
const UP: Service = [Ends::Ok, Ends::Ok];
const READS: Service = [Ends::Ok, Ends::Info];
const DOWN: Service = [Ends::Fail, Ends::Info];

/// The front end n1 is with the majority, and then with the minority.
fn one_front_end(linearizable: Finding, service: &[Service]) -> Run {
    let mut run =
        Run { nodes: vec!["n1"], storage: names(&["a", "b", "c"]), ..Run::new(linearizable) };
    let sides: [&[&[&str]]; 2] = [&[&["n1", "b", "c"], &["a"]], &[&["n1", "a"], &["b", "c"]]];
    for ((began, sides), [reads, writes]) in [4000, 16000].into_iter().zip(sides).zip(service) {
        run.history.load("n1", Function::Read, (began, began + 8000), [10, 2], *reads);
        run.history.load("n1", Function::Write, (began, began + 8000), [10, 2], *writes);
        run.partitions.push(partition(sides, began, began + 8000));
    }
    run
}

#[test]
fn one_front_end_rates_each_side_in_its_own_partition() {
    for (linearizable, service, expected) in [
        (valid(), [UP, DOWN], Kind::CP),
        (valid(), [DOWN, UP], Kind::CP),
        (valid(), [DOWN, DOWN], Kind::CHalts),
        (valid(), [READS, READS], Kind::CHalts),
        (valid(), [UP, READS], Kind::Inconclusive),
        (valid(), [UP, UP], Kind::Inconclusive),
        (refuted(), [UP, UP], Kind::AP),
        (refuted(), [UP, READS], Kind::Mixed),
        (refuted(), [UP, DOWN], Kind::Neither),
    ] {
        let verdict = one_front_end(linearizable, &service).verdict();
        assert_eq!(verdict.kind, expected, "{}", verdict.sentence);
    }
    let sentence = one_front_end(valid(), &[UP, DOWN]).verdict().sentence;
    for clause in
        ["only the majority", "no partition left b and c in a minority", "one side at a time"]
    {
        assert!(sentence.contains(clause), "{sentence}");
    }
}

#[test]
fn a_side_that_was_never_observed_prevents_a_verdict() {
    for linearizable in [valid(), refuted()] {
        let Verdict { kind, sentence, .. } = one_front_end(linearizable, &[UP]).verdict();
        assert!(kind == Kind::Inconclusive && sentence.contains("on the side of a"), "{sentence}");
    }
}

#[test]
fn a_halted_majority_or_a_serving_minority_awaits_a_failover() {
    let failover = Failover::Within(Duration::from_secs(9));
    let kinds = [[UP, DOWN], [DOWN, UP], [DOWN, DOWN]]
        .map(|it| Run { failover, ..one_front_end(valid(), &it) }.verdict().kind);
    assert_eq!(kinds, [Kind::CP, Kind::Inconclusive, Kind::Inconclusive]);
}

#[test]
fn the_storage_nodes_must_be_split_and_decide_the_majority() {
    let kind = |sides: &[&[&str]]| {
        let (storage, partitions) = (names(&["a", "b", "c"]), vec![partition(sides, 4000, 12000)]);
        let failover = Failover::Within(Duration::from_secs(9));
        Run { storage, partitions, failover, ..Run::cut(valid(), majority_only) }.verdict().kind
    };
    assert_eq!(kind(&[&["n1", "a", "x", "y", "z"], &["n2", "n3", "b", "c"]]), Kind::CP);
    assert_eq!(kind(&[&["n2", "n3", "a", "x"], &["n1", "b", "c"]]), Kind::Inconclusive);
    assert_eq!(kind(&[&["n2", "n3", "a", "b", "c"], &["n1"]]), Kind::Inconclusive);
}
