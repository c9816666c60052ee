//! What a log may not do, one rule at a time, and what Kafka does not promise.

use super::{LOG, inspect};
use crate::finding::Finding;
use crate::history::{Event, Function, Kind, Process, Time, Value};
use crate::notation;

fn run(lines: &str) -> Finding {
    LOG.run(&notation::history(lines), &Default::default())
}

fn sentence(lines: &str) -> String {
    run(lines).validity.witness().map(|w| w.sentence.clone()).unwrap_or_default()
}

const SENT: &str = "0 send [[send x a] [send x b]] -> [[send x [0 a]] [send x [1 b]]] 0..10
                    0 send [[send x c]] -> [[send x [2 c]]] 20..30";

#[test]
fn every_rule_has_its_sentence() {
    for (lines, expected) in [
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [2 c]]}]] 40..50",
            "b was sent to x at offset 1 (send by process 0, acknowledged at 10 ns) and never \
             polled, but the poll by process 1 returned the later offset 2",
        ),
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [2 c]]}]] 40..50
             2 poll [[poll]] -> [[poll {x [[0 a] [1 b]]}]] 40..50",
            "process 1 polled offset 0 of x and then offset 2, skipping b",
        ),
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c] [3 d]]}]] 40..50",
            "the poll by process 1 found d in x, but it was never sent",
        ),
        (
            "2 send [[send x d]] 0..10 fail
             1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c] [3 d]]}]] 40..50",
            "the poll by process 1 found d in x, but its send by process 2 failed",
        ),
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [1 c]]}]] 40..50
             2 poll [[poll]] -> [[poll {x [[0 a] [1 b]]}]] 40..50",
            "offset 1 of x is b for the send by process 0, but c for the poll by process 1",
        ),
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c] [3 a]]}]] 40..50",
            "a was sent to x once, but is at offset 0 for the send by process 0 and at offset 3 \
             for the poll by process 1",
        ),
        (
            "1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c]]}]] 40..50
             1 poll [[poll]] -> [[poll {x [[1 b]]}]] 60..70",
            "process 1 polled offset 2 of x and then offset 1",
        ),
    ] {
        assert_eq!(sentence(&format!("{SENT} \n {lines}")), expected);
    }
    let backwards = SENT.replace("[2 c]", "[-1 c]");
    let all = "1 poll [[poll]] -> [[poll {x [[-1 c] [0 a] [1 b]]}]] 40..50";
    assert!(sentence(&format!("{backwards} \n {all}")).ends_with("have the offsets 1 and -1"));
}

const SENT_SHORT: &str = "0 send@x a -> [3 a] 0..10
                          0 send@x b -> [5 b] 20..30
                          0 send@x c -> [6 c] 31..32
                          2 send@x d -> d 31..32";

#[test]
fn a_poll_that_says_where_it_begins_leaves_nothing_out_from_there() {
    for (poll, expected) in [
        (
            "1 poll@x 4 -> [[6 c]] 40..50
             2 poll@x 5 -> [[5 b]] 51..52",
            "process 1 polled x from offset 4, but the response began at offset 6 and skipped b",
        ),
        (
            "1 poll@x 0 -> [[3 a] [6 c]] 40..50",
            "b was sent to x at offset 5 (send by process 0, acknowledged at 30 ns) and never \
             polled, but the poll by process 1 returned the later offset 6",
        ),
        (
            "1 poll@x 5 -> [[5 c]] 40..50",
            "offset 5 of x is b for the send by process 0, but c for the poll by process 1",
        ),
    ] {
        let finding = run(&format!("{SENT_SHORT} \n {poll}"));
        let witness = finding.validity.witness().expect(poll);
        assert_eq!(witness.sentence, expected);
    }
    // Each begins where it says, and what is at the end may come later.
    let valid = "1 poll@x 4 -> [[5 b] [6 c]] 40..50
                 1 poll@x 6 -> [[6 c] [7 d]] 51..52
                 1 poll@x 0 -> [[3 a]] 53..54
                 1 poll@x 9 -> [] 55..56
                 1 poll@x 0 -> nil 57..58 fail";
    let finding = run(&format!("{SENT_SHORT} \n {valid}"));
    assert!(finding.validity.is_valid(), "{finding:?}");
}

#[test]
fn what_kafka_does_not_promise_is_valid() {
    for lines in [
        // The end of the log is unseen, and an offset without a value is a mark.
        "1 poll [[poll]] -> [[poll {x [[0 a]]}]] 40..50",
        "2 send [[send x e]] -> [[send x [7 e]]] 31..32
         1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c] [7 e]]}]] 40..50",
        // It begins again.
        "1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c]]}]] 40..50
         1 assign [x] 51..52
         1 poll [[poll]] -> [[poll {x [[0 a]]}]] 60..70",
        "1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c]]}]] 40..50
         1 assign [y] 51..52
         1 assign [x] 53..54
         1 poll [[poll]] -> [[poll {x [[1 b]]}]] 60..70",
        "1 subscribe [x] 31..32
         1 poll [[poll]] -> [[poll {x [[0 a] [1 b] [2 c]]}]] 40..50
         1 poll [[poll]] -> [[poll {x [[0 a]]}]] 60..70",
        // The poll without an answer may have had b.
        "1 poll [[poll]] -> [[poll {x [[0 a]]}]] 40..50
         1 poll [[poll]] 51..52 fail
         1 poll [[poll]] -> [[poll {x [[2 c]]}]] 60..70",
    ] {
        let finding = run(&format!("{SENT} \n {lines}"));
        assert!(finding.validity.is_valid(), "{lines}: {finding:?}");
    }
    let unseen = format!("{SENT} \n 1 poll [[poll]] -> [[poll {{x [[0 a]]}}]] 40..50");
    let details = inspect(&notation::history(&unseen)).unwrap();
    assert_eq!((details.sent, details.polled, details.unseen), (3, 1, 2));
    assert_eq!(run(&unseen).summary, "3 messages, 2 never polled");
}

#[test]
fn what_is_no_log_or_says_nothing_is_unknown() {
    for (lines, reason) in [
        ("", "not exercised"),
        ("0 txn [[w x 1]] 40..50", "contains `[w x 1]`, expected `[send key value]`"),
        ("0 send 5 40..50", "expected a list of sends and polls"),
        ("0 send [[send x a]] 40..50", "sends a to x again"),
        ("0 poll [[poll]] -> [[poll {x 5}]] 40..50", "expected {key [[offset value]]}"),
        ("0 poll@x 0 -> 5 40..50", "polled `5`, expected [[offset value] ...]"),
    ] {
        let finding = run(&format!("{SENT} \n {lines}"));
        assert_eq!(finding.validity.rank(), 1, "{finding:?}");
        assert!(finding.summary.contains(reason), "{}", finding.summary);
    }
}

const TWO: &str = "0 send@x a -> [0 a] 0..10 \n 0 send@x b -> [1 b] 20..30";

#[test]
fn final_polls_that_reach_the_end_show_a_lost_tail() {
    // The polls, then the rank of the result and the number of violations.
    for (polls, expected) in [
        ("1 poll@x 0 -> [] 40..50", (2, 2)),
        ("1 poll@x 0 -> [[0 a] [1 b]] 40..50 \n 1 poll@x 0 -> [] 60..70", (2, 2)),
        ("1 poll@x 0 -> [[0 a]] 40..50 \n 1 poll@x 1 -> [] 60..70", (2, 1)),
        ("1 poll@x 0 -> [[0 a]] 40..50", (1, 0)),
        ("1 poll@x 0 -> [[0 a]] 40..50 \n 1 poll@x 2 -> [] 60..70", (1, 0)),
        ("1 poll@x 0 -> [] 40..50 \n 1 poll@x 0 -> [[0 a] [1 b]] 60..70", (0, 0)),
        (
            "1 poll@x 0 -> [[0 a]] 40..41 \n 1 poll@x 1 -> [[1 b]] 42..43 \n 1 poll@x 2 -> [] 44..45",
            (0, 0),
        ),
        // While sends go on, a replica may be behind.
        ("1 poll@x 0 -> [[0 a]] 11..12 \n 1 poll@x 0 -> [] 13..14", (0, 0)),
    ] {
        let finding = run(&format!("{TWO} \n {polls}"));
        assert_eq!((finding.validity.rank(), finding.violations), expected, "{polls}");
    }
    let unacknowledged = "0 send@x a 0.. \n 1 poll@x 0 -> [[0 a]] 5..6 \n 1 poll@x 0 -> [] 7..8";
    assert!(
        sentence(unacknowledged).ends_with(
            "and polled, but the final polls did not return it: the poll by process 1 found nothing \
             from offset 0 on"
        ),
        "{}",
        sentence(unacknowledged)
    );
}

#[test]
fn a_settle_phase_has_to_find_every_message_at_some_node() {
    let settled = |polls: &str| {
        let mut history =
            notation::history(&format!("{TWO} \n 1 poll@x 0 -> [[0 a] [1 b]] 40..50 \n {polls}"));
        history.nemesis.push(Event {
            index: 99,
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
        LOG.run(&history, &Default::default()).validity.rank()
    };
    assert_eq!(settled("1 poll@x 0 110..120 fail"), 1);
    assert_eq!(settled("1 poll@x 0 -> [] 110..120"), 2);
    assert_eq!(settled("1 poll@x 0 -> [[0 a] [1 b]] 110..120 \n 2 poll@x 0 -> [] 130..140"), 0);
}

/// The rank of the result after `SENT`, for operations of process 1 that run one after another.
fn consumer(operations: &[&str]) -> u8 {
    let line = |(turn, operation): (usize, &&str)| {
        let (start, end) = (100 + 10 * turn, 105 + 10 * turn);
        match operation.starts_with('{') {
            true => format!("1 poll [[poll]] -> [[poll {operation}]] {start}..{end}"),
            false => format!("1 {operation} {start}..{end}"),
        }
    };
    let lines: Vec<String> = operations.iter().enumerate().map(line).collect();
    run(&format!("{SENT} \n {}", lines.join("\n"))).validity.rank()
}

#[test]
fn an_unpolled_tail_counts_if_a_later_poll_reached_the_end() {
    let (first, rewind) = ("{x [[0 a]]}", "assign [x seek-to-beginning?]");
    for (operations, rank) in [
        (&["assign [x]", first][..], 0),
        (&["assign [x]", "{}", "{x [[0 a] [1 b] [2 c]]}", "{}"], 0),
        (&["assign [x]", first, "assign [y]", "{}"], 0),
        (&["assign [x]", first, "{}"], 2),
        (&[first, "{x []}"], 2),
        (&[rewind, "{}"], 2),
        (&["subscribe [x]", first, rewind, first, "{}"], 2),
        // The next poll shows that the empty one did not reach the end.
        (&[rewind, "{}", first], 1),
        // The consumer may have started at the end, or lost the key to another one.
        (&["assign [x]", first, "assign [y]", "assign [x]", "{}"], 1),
        (&["subscribe [x]", first, "{}"], 1),
        // It may have lagged while sends went on.
        (&["assign [x]", first, "{}", "send [[send y d]]"], 1),
    ] {
        assert_eq!(consumer(operations), rank, "{operations:?}");
    }
}

#[test]
fn a_key_that_stays_assigned_keeps_its_position() {
    let all = "{x [[0 a] [1 b] [2 c]]}";
    let after = |assigns: &[&str], poll: &str| {
        consumer(
            &[&[all, "assign [y]", "assign [x]", "{x [[0 a]]}"][..], assigns, &[poll]].concat(),
        )
    };
    assert_eq!(after(&["assign [x y]"], "{x [[1 b]]}"), 0);
    assert_eq!(after(&["assign [x y]"], "{x [[2 c]]}"), 2);
    assert_eq!(after(&["assign [y]", "assign [x]"], "{x [[2 c]]}"), 0);
    assert_eq!(after(&["assign [x seek-to-beginning?]"], all), 0);
    assert_eq!(after(&["assign [x seek-to-beginning?]"], "{x [[1 b]]}"), 2);
    assert_eq!(consumer(&[all, "assign [x y]", "{x [[1 b]]}"]), 2);
    assert_eq!(consumer(&[all, "subscribe [x]", "assign [x]", "{x [[0 a]]}", "{x [[2 c]]}"]), 2);
    let edn = "{:process 1 :type :invoke :f :assign :value [7] :seek-to-beginning? true}";
    let history = crate::format::read(edn.as_bytes()).unwrap().history;
    assert_eq!(history.operations[0].input.to_string(), "[7 seek-to-beginning?]");
}

#[test]
fn a_transaction_has_committed_if_one_of_its_messages_was_polled() {
    let polled = |found: &str| {
        format!(
            "0 txn [[send x a] [send y b]] -> [[send x [4 a]] [send y [2 b]]] 0..10 info
             1 send [[send y c]] -> [[send y [3 c]]] 20..30
             2 poll [[poll]] -> [[poll {found}]] 40..50"
        )
    };
    assert_eq!(
        sentence(&polled("{x [[4 a]] y [[3 c]]}")),
        "b was sent to y at offset 2 (txn by process 0, indeterminate) and never polled, but the \
         poll by process 2 returned the later offset 3. The send committed, because its a in x was \
         polled"
    );
    for found in ["{y [[3 c]]}", "{x [[4 a]] y [[2 b] [3 c]]}", "{x [[4 a]]}"] {
        assert!(run(&polled(found)).validity.is_valid(), "{found}");
    }
}

#[test]
fn a_message_is_not_polled_before_it_is_sent_or_committed() {
    let early = "0 poll@x 0 -> [[0 a]] 0..10 \n 1 send@x a -> [0 a] 11..20
                 0 poll@x 0 -> [[0 a]] 30..40";
    assert_eq!(
        sentence(early),
        "the poll by process 0 found a in x before its send by process 1 began"
    );
    assert!(run(&early.replace("11..", "10..")).validity.is_valid());
    let own = "0 txn [[send x a] [poll]] -> [[send x [0 a]] [poll {x [[0 a]]}]] 0..10";
    assert!(sentence(own).ends_with("within the transaction that sent it"), "{}", sentence(own));
    let cycle = "0 txn [[send x a] [poll]] -> [[send x [0 a]] [poll {y [[0 b]]}]] 0..10
                 1 txn [[send y b] [poll]] -> [[send y [0 b]] [poll {x [[0 a]]}]] 0..10";
    assert!(sentence(cycle).ends_with("committed first"), "{}", sentence(cycle));
    assert!(run(&cycle.replace("{x [[0 a]]}", "{}")).validity.is_valid());
}

#[test]
fn a_conflict_counts_once_however_often_it_is_polled() {
    let polls: String =
        (1..9).map(|client| format!("\n {client} poll@x 0 -> [[0 b]] 25..26")).collect();
    let history = notation::history(&format!("{TWO} {polls}"));
    let details = inspect(&history).unwrap();
    assert_eq!((details.conflicting, details.duplicated), (1, 1));
}
