//! What a set may not do, one rule at a time.

use super::*;
use crate::checker::{Checker, Options};
use crate::finding::Finding;
use crate::history::{History, Operation, Time, Value};
use crate::notation;

fn anomalies(checker: &Checker, history: &History) -> Option<String> {
    let mut all = Anomalies::default();
    for operations in crate::keys::split_by_key(history).values() {
        all.merge(counting(checker).unwrap()(operations, &Options::default()).1);
    }
    all.summary()
}

fn run(checker: &Checker, lines: &str) -> Finding {
    checker.run(&notation::history(lines), &Options::default())
}

fn sentence(checker: &Checker, lines: &str) -> String {
    run(checker, lines).validity.witness().map(|w| w.sentence.clone()).unwrap_or_default()
}

#[test]
fn the_final_read_has_all_that_was_acknowledged() {
    let kept = "0 add 0 0..10 \n 0 add 1 20..30 \n 0 add 2 30..40 info \n 0 read -> [1 0 2] 50..60";
    assert!(run(&SET, kept).validity.is_valid());
    let lost = "0 add 0 0..10 \n 0 add 1 20..30 \n 0 read -> [0] 50..60";
    assert_eq!(
        sentence(&SET, lost),
        "Lost element: add(1) by process 0 was acknowledged at 30 ns, but 1 is missing from the \
         final read by process 0 that began 20 ns later."
    );
    let touching = lost.replace("50..60", "30..60");
    assert!(sentence(&SET, &touching).starts_with("Lost element"), "after the add of its process");
    assert_eq!(
        sentence(&SET, &touching.replace("0 read", "1 read")),
        "",
        "concurrent with the add"
    );
    let unexpected = "0 add 0 0..10 \n 0 read -> [0 7] 50..60 \n 0 read -> [0] 70..80";
    assert!(sentence(&SET, unexpected).ends_with("contains 7, but no operation added it."));
    let failed = "0 add 0 0..10 \n 1 add 7 0..10 fail \n 0 read -> [0 7] 50..60";
    assert!(sentence(&SET, failed).contains("add(7) by process 1 failed"));
    let late = "0 add 0 0..10 \n 0 read -> [0 7] 50..60 \n 1 add 7 70.. \n 1 read -> [0 7] 70..71";
    assert_eq!(run(&SET, late).validity.witness().unwrap().operations.len(), 2);
}

#[test]
fn without_a_final_read_nothing_was_exercised() {
    for lines in [
        "0 add 0 0..10 \n 0 read -> [] 3..20",
        "0 add 0 0..10",
        "0 read -> [] 3..20",
        "0 add 0 0..10 fail \n 0 read -> [] 20..30",
        "0 add 0 0..10 \n 0 read 20..30 info",
        "0 add 0 0..10 \n 0 read -> 3 20..30",
        "0 add 0 0..10 \n 0 pop 20..30",
    ] {
        assert_eq!(run(&SET, lines).validity.rank(), 1, "{lines}");
    }
    let history = notation::history("0 add 0 0..10 \n 1 add 1 0.. \n 0 read -> [0 1] 20..30");
    let operations: Vec<&Operation> = history.operations.iter().collect();
    let details = final_read::inspect(&operations, &Options::default()).unwrap();
    assert_eq!((details.attempted, details.acknowledged, details.recovered), (2, 1, 1));
}

fn fates(lines: &str) -> full::Details {
    let history = notation::history(lines);
    let operations: Vec<&Operation> = history.operations.iter().collect();
    full::inspect(&operations, &Options::default()).unwrap()
}

#[test]
fn each_element_has_its_fate() {
    let details = fates(
        "0 add 1 0..10
         0 add 2 0..10
         0 add 3 0..10
         0 add 4 0..
         1 read -> [1 2]   20..30
         1 read -> [1]     40..50
         1 read -> [1]     60..70
         0 add 5           80..90",
    );
    assert_eq!((details.known, details.stable, details.never_read), (4, 1, 1));
    let lost: Vec<_> = details.lost.iter().map(|l| (&l.element, l.wrong_from, l.reads)).collect();
    assert_eq!(lost, [(&Value::Int(2), Time(40), 2), (&Value::Int(3), Time(20), 3)]);
    assert_eq!(details.lost[0].since, Time(10));
}

#[test]
fn an_element_that_another_node_has_is_missing_and_not_lost() {
    let mut history = notation::history(
        "0 add@n1 1 0..1 \n 0 add@n2 2 2..3 \n 0 add@n1 3 4..5 \n 0 add@n1 4 6..7
         0 add@n1 5 8..9 \n 0 remove@n1 5 10..11
         0 read@n1 -> [1 3] 20..21 \n 0 read@n2 -> [2] 22..23",
    );
    history.operations.iter_mut().for_each(|it| it.node = it.key.take());
    let options = Options::default();
    let finding = SET_FULL.run(&history, &options);
    assert_eq!(
        anomalies(&SET_FULL, &history).unwrap(),
        "4 elements missing from reads (2 via n1, 3 via n2), 1 via every node"
    );
    let sentence = &finding.validity.witness().unwrap().sentence;
    assert!(sentence.starts_with("Missing element: 1") && sentence.contains("still at n1"));
    let lost = full::lost_everywhere(&Vec::from_iter(&history.operations), &options).unwrap();
    assert_eq!(Vec::from_iter(lost.into_iter().map(|it| it.element)), [4.into()]);
}

#[test]
fn stale_elements_come_back() {
    let lines = "0 add 1 0..10
                 1 read -> []  20..30
                 1 read -> [1] 40..50
                 1 read -> []  60..70
                 1 read -> [1] 80..90";
    let details = fates(lines);
    assert_eq!((details.stale.len(), details.stale[0].reads), (1, 2));
    assert_eq!(details.stale[0].lasted().as_nanos(), 50);
    assert!(run(&SET_FULL, lines).validity.is_valid());
}

#[test]
fn removed_elements_stay_removed() {
    let lines = "0 add 1 0..10 \n 0 remove 1 20..30 \n 1 read -> [1] 40..50";
    let details = fates(lines);
    assert_eq!(details.resurrected.len(), 1);
    assert!(sentence(&SET_FULL, lines).starts_with("Resurrected element: remove(1) by process 0"));
    assert_eq!(sentence(&SET_FULL, &lines.replace("20..30", "20..")), "");
    let gone_in_the_end = format!("{lines} \n 1 read -> [] 60..70");
    assert_eq!(sentence(&SET_FULL, &gone_in_the_end), "");
    assert_eq!(fates(&gone_in_the_end).stale.len(), 1);
    let added_again = format!("{lines} \n 2 add 1 25..45");
    assert_eq!(sentence(&SET_FULL, &added_again), "");
    let lost = "0 add 1 0..10 \n 0 remove 1 20..30 \n 0 add 1 40..50 \n 1 read -> [] 60..70";
    assert!(sentence(&SET_FULL, lost).contains("No remove explains this."));
}

#[test]
fn duplicates_and_what_nobody_added() {
    let lines = "0 add 1 0..10 \n 1 read -> [1 1 1] 20..30";
    assert!(sentence(&SET_FULL, lines).ends_with("contains 1 more than once."));
    assert_eq!(sentence(&LINEARIZABLE_SET, lines), sentence(&SET_FULL, lines));
    let lines = "0 add 1 0..10 \n 1 read -> [1 5] 20..30";
    assert!(sentence(&SET_FULL, lines).ends_with("no operation added it."));
}

#[test]
fn what_was_there_from_the_beginning_counts() {
    let options = Options { initial: Value::list([Value::Int(1)]), ..Default::default() };
    let history = notation::history("0 add 2 0..10 \n 1 read -> [2] 20..30");
    for checker in [SET, SET_FULL, LINEARIZABLE_SET] {
        let finding = checker.run(&history, &options);
        let sentence = &finding.validity.witness().unwrap().sentence;
        assert!(sentence.contains("1 was in the initial set"), "{sentence}");
    }
}

#[test]
fn contradictions_of_a_set_that_grows() {
    let says = |lines: &str, part: &str| {
        let sentence = sentence(&LINEARIZABLE_SET, lines);
        assert!(sentence.contains(part), "{sentence}");
    };
    says("0 add 1 0..10 \n 1 read -> [] 20..30", "is missing from the read by process 1");
    says("0 add 1 50.. \n 1 read -> [1] 20..30", "add(1) by process 0 did not begin until 50 ns");
    says(
        "0 add 1 0.. \n 0 add 2 0.. \n 1 read -> [1] 0..9 \n 2 read -> [2] 0..9",
        "No element is ever removed",
    );
    says(
        "0 add 1 0.. \n 1 read -> [1] 5..9 \n 2 read -> [] 10..12",
        "that began at 10 ns does not",
    );
    says("0 add 1 0..10 \n 0 add 2 20.. \n 1 read -> [2] 0..90", "contains 2 but not 1");
    says("0 add 1 0..10 \n 1 contains 1 -> false 20..30", "did not find 1");
    says("0 contains 1 -> true 20..30", "no add of it can have taken effect");
    says("0 add 1 0..90 \n 1 contains 1 -> true 2..3 \n 2 read -> [] 4..5", "was seen by");
}

#[test]
fn elements_that_are_removed_are_searched_one_by_one() {
    let lines = "0 add 1 0..10
                 0 remove 1 20..30
                 0 add 2 40..50
                 0 contains 1 -> true 60..70";
    assert_eq!(
        sentence(&LINEARIZABLE_SET, lines),
        "Element 1 has no linearization of remove(1) by process 0 and contains(1) -> true by \
         process 0. 1 other operation nearby cannot explain it."
    );
    assert_eq!(sentence(&LINEARIZABLE_SET, &lines.replace("20..30", "20..")), "");
    let whole = format!("{lines} \n 1 read -> [] 80..90");
    assert_eq!(run(&LINEARIZABLE_SET, &whole).validity.rank(), 2, "left to the general search");
}

#[test]
fn a_search_obeys_its_limits() {
    let mut options = Options::default();
    options.limits.steps = 1;
    let lines =
        "0 add 1 0..10 \n 0 remove 1 20..30 \n 0 add 1 40..50 \n 0 contains 1 -> true 60..70";
    let finding = LINEARIZABLE_SET.run(&notation::history(lines), &options);
    assert!(finding.summary.contains("the step limit was reached"), "{}", finding.summary);
}

#[test]
fn a_summary_names_only_the_anomalies_that_were_found() {
    let two_keys =
        "0 add@a 1 0..1 \n 0 read@a -> [] 2..3 \n 0 add@b 1 4..5 \n 0 read@b -> [1 7 8] 6..7";
    for (checker, lines, summary) in [
        (SET_FULL, "0 add 1 0..1 \n 0 read -> [1 1] 2..3", "1 duplicate element"),
        (
            SET_FULL,
            "0 add 1 0..1 \n 0 remove 1 2..3 \n 0 read -> [1] 4..5",
            "1 resurrected element",
        ),
        (SET_FULL, two_keys, "1 missing element, 2 unexpected elements"),
        (SET, two_keys, "1 lost element, 2 unexpected elements"),
        (super::EVENTUAL_SET, "0 broadcast 1 0..1 \n 0 read -> [] 2..3", "1 lost element"),
        (SET, "0 add 1 0..1 \n 0 read -> [1] 2..3", "2 operations on 1 key"),
    ] {
        let (history, options) = (crate::notation::history(lines), Options::default());
        let finding = checker.run(&history, &options);
        assert_eq!(anomalies(&checker, &history).unwrap_or(finding.summary), summary);
    }
}
