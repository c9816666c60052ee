use super::*;
use crate::notation;

/// The result on one queue.
fn check(lines: &str) -> KeyResult {
    let history = notation::history(lines);
    let operations: Vec<&Operation> = history.operations.iter().collect();
    let options = Options { clock: crate::clock::Clock::Events, ..Options::default() };
    check_key(&operations, &options)
}

fn assert_valid(lines: &str) {
    let result = check(lines);
    assert!(result.validity.is_valid(), "{result:?}");
}

fn refuted(lines: &str) -> (String, usize) {
    let result = check(lines);
    let witness = result.validity.witness().unwrap_or_else(|| panic!("{result:?}"));
    (witness.sentence.clone(), witness.operations.len())
}

fn reason(lines: &str) -> String {
    match check(lines).validity {
        Validity::Unknown { reason } => reason,
        other => panic!("{other:?}"),
    }
}

#[test]
fn one_misplaced_value_is_one_violation() {
    for (order, violations) in [([4, 1, 2, 3], 1), ([2, 3, 4, 1], 1), ([2, 1, 4, 3], 2)] {
        let line = |(turn, value): (i32, i32)| {
            let (enqueue, dequeue) = (2 * turn, 20 + 2 * turn);
            format!(
                "0 enqueue {turn} {enqueue}..{enqueue} \n 1 dequeue -> {value} {dequeue}..{dequeue}"
            )
        };
        let lines: Vec<String> = (1..).zip(order).map(line).collect();
        assert_eq!(check(&lines.join("\n")).violations, violations, "{order:?}");
    }
}

#[test]
fn what_came_from_nowhere_or_twice() {
    assert_eq!(
        refuted("0 dequeue -> 7 1..2"),
        ("dequeue -> 7 by process 0 ended at event 2, but 7 was never enqueued".to_owned(), 1)
    );
    assert_eq!(
        refuted("1 enqueue 7 0..1 fail\n 0 dequeue -> 7 1..2").0,
        "dequeue -> 7 by process 0 ended at event 2, but enqueue(7) by process 1 failed"
    );
    assert_eq!(
        refuted("1 enqueue 7 0..1\n 0 dequeue -> 7 1..2\n 2 dequeue -> 7 3..4"),
        (
            "7 was enqueued at most once but dequeued twice: dequeue -> 7 by process 0 ended at event \
             2, and dequeue -> 7 by process 2 ended at event 4"
                .to_owned(),
            2
        )
    );
    assert_eq!(
        refuted("0 dequeue -> 7 1..2\n 1 enqueue 7 5.."),
        (
            "dequeue -> 7 by process 0 ended at event 2; 3 events later, enqueue(7) by process 1 \
             began, and nothing else put that value in"
                .to_owned(),
            2
        )
    );
    assert_valid("0 dequeue -> 7 1..2\n 1 enqueue 7 2..");
}

#[test]
fn first_in_first_out() {
    assert_eq!(
        refuted(
            "0 enqueue 1 0..1
             0 enqueue 2 2..3
             1 dequeue -> 2 4..5
             1 dequeue -> 1 6..7"
        ),
        (
            "enqueue(1) by process 0 ended at event 1, before enqueue(2) by process 0 began at \
             event 2; yet dequeue -> 2 by process 1 ended at event 5, 1 event before dequeue -> 1 \
             by process 1 began"
                .to_owned(),
            4
        )
    );
    assert_valid("0 enqueue 1 0..2\n 0 enqueue 2 2..3\n 1 dequeue -> 2 4..5\n 1 dequeue -> 1 6..7");
    assert_valid("0 enqueue 1 0..1\n 0 enqueue 2 2..3\n 1 dequeue -> 2 4..6\n 1 dequeue -> 1 6..7");
    // Nobody knows when an enqueue without an answer took effect, but it was before its dequeue.
    assert_valid("0 enqueue 1 0..\n 1 enqueue 2 2..3\n 1 dequeue -> 2 4..5\n 1 dequeue -> 1 6..7");
    let (sentence, operations) =
        refuted("0 enqueue 1 0..1\n 0 enqueue 2 2..3\n 1 dequeue -> 2 4..5");
    assert!(sentence.ends_with("ended at event 5, and 1 was never dequeued"), "{sentence}");
    assert_eq!(operations, 3);
}

#[test]
fn a_dequeue_without_an_answer_excuses_one_value_at_most() {
    let two = "0 enqueue 1 0..1\n 0 enqueue 2 2..3\n 0 enqueue 3 4..5\n 1 dequeue -> 3 6..9\n";
    let (sentence, operations) = refuted(&format!("{two} 2 dequeue 0.."));
    assert!(
        sentence.ends_with(
            "no response ever returned any of those 2 values; an indeterminate dequeue removes at most \
             one value, and only 1 began in time"
        ),
        "{sentence}"
    );
    assert_eq!(operations, 4);
    assert_valid(&format!("{two} 2 dequeue 0..\n 3 dequeue 9.."));
    refuted(&format!("{two} 2 dequeue 0..\n 3 dequeue 10.."));
}

#[test]
fn empty_needs_an_instant_with_nothing_inside() {
    assert_eq!(
        refuted("0 enqueue 1 0..1\n 1 dequeue -> nil 2..3\n 0 dequeue -> 1 4..5"),
        (
            "dequeue -> nil by process 1 (from event 2 to event 3) found the queue empty, but one \
             value was there all the time: enqueue(1) by process 0 ended at event 1 and dequeue \
             -> 1 by process 0 began at event 4"
                .to_owned(),
            3
        )
    );
    assert_valid("0 enqueue 1 0..2\n 1 dequeue -> nil 2..3\n 0 dequeue -> 1 4..5");
    assert_valid("0 enqueue 1 0..1\n 1 dequeue -> nil 2..4\n 0 dequeue -> 1 4..5");
    let (sentence, operations) = refuted(
        "0 enqueue 1 0..1
         1 dequeue -> nil 2..9
         2 enqueue 2 3..4
         0 dequeue -> 1 5..6
         3 dequeue 10..",
    );
    assert!(sentence.ends_with("ended at event 4 and its value was never dequeued"), "{sentence}");
    assert_eq!(operations, 4);
    assert_valid("0 enqueue 1 0..1\n 1 dequeue -> nil 2..9\n 3 dequeue 9..");
}

#[test]
fn histories_that_say_nothing() {
    let repeated = reason("0 enqueue 1 0..1\n 1 enqueue 1 2..3\n 1 dequeue -> 1 4..5");
    assert!(repeated.starts_with("enqueue(1) by process 1 put a value in"), "{repeated}");
    assert_eq!(reason("0 push 1 0..1"), "operation 0 is `push`; a queue has enqueue and dequeue");
    assert!(reason("0 enqueue nil 0..1").contains("any value but nil"));
    assert!(reason("0 enqueue 1 5..1").contains("ends before it begins"));
    refuted("0 enqueue 1 0..1\n 1 enqueue 1 2..3\n 1 dequeue -> 2 4..5");
}

/// The finding of a queue that promises no order.
fn total(lines: &str) -> crate::finding::Finding {
    let options = Options { clock: crate::clock::Clock::Events, ..Options::default() };
    total::TOTAL_QUEUE.run(&notation::history(lines), &options)
}

fn total_sentence(lines: &str) -> String {
    let finding = total(lines);
    finding.validity.witness().unwrap_or_else(|| panic!("{finding:?}")).sentence.clone()
}

#[test]
fn a_total_queue_may_reorder_but_not_lose() {
    let finding = total(
        "0 enqueue@x 1 0..1
         0 enqueue@x 2 2..3
         1 dequeue@x -> 2 4..5
         1 dequeue@x -> 1 6..7
         0 enqueue@y 5 8..
         1 drain@y -> [5] 9..10",
    );
    assert!(finding.validity.is_valid(), "{finding:?}");
    assert_eq!(finding.summary, "2 values");
    let lost = "0 enqueue 1 0..1\n 0 enqueue 2 2..3\n 1 dequeue -> nil 4..9\n";
    assert_eq!(
        total_sentence(lost),
        "enqueue(1) by process 0 was acknowledged by event 1 and never dequeued, but dequeue -> \
         nil by process 1 began at event 4 and found the queue empty"
    );
    assert_eq!(total(lost).violations, 2);
    let excused = format!("{lost} 2 dequeue 8..");
    assert_eq!(
        total_sentence(&excused),
        "enqueue(1) by process 0 and enqueue(2) by process 0 were acknowledged by event 3 and \
         never dequeued, but dequeue -> nil by process 1 began at event 4 and found the queue \
         empty (indeterminate dequeues explain only 1 of them)"
    );
    assert_eq!(total(&excused).validity.rank(), 2);
    assert_eq!(total(lost).summary, "2 values, 2 lost");
    assert_eq!(total(&excused).summary, "2 values, at least 1 lost");
    assert_eq!(total(&format!("{lost} 2 drain 8..")).validity.rank(), 1);
    assert_eq!(total(&format!("{excused}\n 3 dequeue 9..")).validity.rank(), 1);
}

#[test]
fn a_total_queue_may_not_double_or_invent() {
    let twice = "0 enqueue 1 0..1\n 1 enqueue 1 0..1\n 0 drain -> [1 1] 2..3\n";
    assert!(total(twice).validity.is_valid());
    let sentence = total_sentence(&format!("{twice} 0 dequeue -> 1 4..5"));
    assert!(
        sentence.starts_with("one value was enqueued at most 2 times but dequeued 3 times: "),
        "{sentence}"
    );
    assert_eq!(
        total_sentence("0 enqueue 1 0..1 fail\n 0 dequeue -> 1 4..5"),
        "dequeue -> 1 by process 0 ended at event 5, but enqueue(1) by process 0 failed"
    );
    let remaining = total("0 enqueue 1 0..1\n 0 enqueue 2 0..1\n 0 dequeue -> 1 4..5");
    assert!(
        remaining.summary.contains("1 acknowledged value was never dequeued"),
        "{}",
        remaining.summary
    );
    assert_eq!(total("0 drain -> 7 0..1").validity.rank(), 1);
    assert_eq!(total("0 pop -> 7 0..1").validity.rank(), 1);
}

#[test]
fn at_least_once_allows_duplicates_and_nothing_else() {
    let run =
        |lines: &str| total::AT_LEAST_ONCE.run(&notation::history(lines), &Default::default());
    let twice = "0 enqueue 1 0..1\n 1 dequeue -> 1 2..3\n 2 dequeue -> 1 4..5\n";
    assert!(total(twice).validity.is_invalid());
    let allowed = run(twice);
    assert!(allowed.validity.is_valid(), "{allowed:?}");
    assert_eq!((&*allowed.summary, allowed.violations), ("1 value, 1 duplicated", 0));
    let lost = run(&format!("{twice} 0 enqueue 2 6..7\n 1 dequeue -> nil 8..9"));
    assert!(lost.validity.witness().unwrap().sentence.contains("enqueue(2)"), "{lost:?}");
    assert_eq!((&*lost.summary, lost.violations), ("2 values, 1 lost, 1 duplicated", 1));
    assert!(run(&format!("{twice} 1 dequeue -> 7 6..7")).validity.is_invalid());
    assert_eq!(run(&format!("{twice} 0 enqueue 2 6..7")).validity.rank(), 1);
}

#[test]
fn at_most_once_is_violated_only_by_a_duplicate() {
    let run = |lines: &str| total::AT_MOST_ONCE.run(&notation::history(lines), &Default::default());
    let lost =
        "0 enqueue 1 0..1\n 0 enqueue 2 2..3\n 1 dequeue -> 2 4..5\n 1 dequeue -> nil 6..7\n";
    let allowed = run(lost);
    assert!(allowed.validity.is_valid(), "{allowed:?}");
    assert_eq!(allowed.summary, "2 values, 1 lost");
    let twice = run(&format!("{lost} 2 dequeue -> 2 8..9"));
    assert!(twice.validity.witness().unwrap().sentence.contains("dequeued 2 times"), "{twice:?}");
    assert_eq!(twice.violations, 1);
    let retried = format!("{lost} 3 enqueue 2 7..\n 2 dequeue -> 2 8..9");
    assert!(run(&retried).validity.is_valid());
    let invented = run(&format!("{lost} 2 dequeue -> 7 8..9"));
    assert_eq!(invented.validity.rank(), 1);
    assert_eq!(invented.summary, "1 dequeued value was never enqueued");
    let all_lost = run("0 enqueue 1 0..1\n 1 dequeue -> nil 2..3");
    assert!(all_lost.summary.starts_with("not exercised"), "{all_lost:?}");
}
