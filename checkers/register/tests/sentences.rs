//! Each kind of violation: the witness, and the sentence that explains it.

use super::*;
use crate::finding::{Arrow, Relation};

#[test]
fn stale_read() {
    let witness = refuted(vec![
        at("n3", write(5, 100, 200)),
        at("n2", write(7, 300, 3102)),
        at("n1", read(5, 4502, 4600)),
        read(7, 4700, 4800),
        write(9, 5000, 5100),
    ]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> 5 at n1 began 1.400 s after w(7) at n2 was acknowledged. By then 5 had \
         been overwritten, because w(5) at n3 completed before w(7) began."
    );
    assert_eq!(shown(&witness), ["w(5)", "w(7)", "r -> 5"]);
    let arrow = |from, to, relation| Arrow { from, to, relation };
    assert_eq!(
        witness.arrows,
        [
            arrow(0, 2, Relation::ReadsFrom),
            arrow(0, 1, Relation::RealTime),
            arrow(1, 2, Relation::RealTime)
        ]
    );
    assert_eq!(
        witness.instead.as_deref(),
        Some("the read at n1 could have returned 7 (w(7) at n2)")
    );
}

#[test]
fn stale_read_of_the_initial_value() {
    let witness = refuted(vec![write(7, 1, 2), read(Value::Nil, 4, 5)]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> nil at n1 began 2.0 ms after w(7) at n1 was acknowledged. By then the \
         initial value nil had been overwritten."
    );
    assert_valid(vec![write(7, 1, 4), read(Value::Nil, 4, 5)]);
    assert_valid(vec![read(Value::Nil, 0, 3), write(7, 1, 2), read(Value::Nil, 0, 3)]);
}

#[test]
fn stale_cas_loses_an_update() {
    let witness = refuted(vec![write(5, 1, 2), write(7, 3, 4), cas(5, 9, 6, 7)]);
    assert!(
        witness.sentence.starts_with(
            "Stale compare-and-set: cas(5 -> 9) at n1 began 2.0 ms after w(7) at n1 was"
        ),
        "{}",
        witness.sentence
    );
    assert_eq!(witness.instead.as_deref(), Some("cas(5 -> 9) at n1 should have failed"));
}

#[test]
fn old_value_comes_back_after_a_newer_one_was_read() {
    let witness = refuted(vec![
        write(5, 1, 2),
        unanswered(write(7, 3, 4)),
        at("n2", read(7, 5, 6)),
        at("n3", read(5, 8, 9)),
    ]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> 5 at n3 began 2.0 ms after r -> 7 at n2 completed. By then 5 had been \
         overwritten, because w(5) at n1 completed before r -> 7 began."
    );
    // The write of 7 itself may be at any time.
    assert_eq!(shown(&witness), ["w(5)", "r -> 7", "r -> 5"]);
}

#[test]
fn two_values_in_turn() {
    // 5 and 7 are written concurrently; 7 is found first, then 5, then 7.
    let witness =
        refuted(vec![write(5, 1, 9), write(7, 1, 9), read(7, 2, 3), read(5, 4, 5), read(7, 6, 7)]);
    assert_eq!(shown(&witness), ["r -> 7", "r -> 5", "r -> 7"]);
    // 7 ends before 5 is found first, and 5 before 7 is found last; neither stands alone.
    let witness = refuted(vec![
        write(5, 0, 3),
        write(7, 0, 3),
        read(7, 4, 5),
        read(5, 4, 9),
        read(5, 6, 7),
        write(8, 0, 3),
        read(7, 8, 9),
    ]);
    assert!(witness.operations.len() >= 3, "{witness:?}");
}

#[test]
fn interleaved_with_four_operations() {
    let witness = refuted(vec![write(5, 0, 2), write(7, 0, 2), read(5, 3, 9), read(7, 3, 9)]);
    assert_eq!(shown(&witness), ["w(5)", "w(7)", "r -> 5", "r -> 7"]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> 5 at n1 began 1.0 ms after w(7) at n1 was acknowledged. By then 5 had \
         been overwritten: 7 is newer, because w(5) at n1 completed before r -> 7 at n1 began."
    );
    assert_eq!(witness.arrows.len(), 4);
}

#[test]
fn value_nobody_wrote() {
    let witness = refuted(vec![write(5, 1, 2), at("n2", read(9, 3, 4))]);
    assert_eq!(witness.sentence, "No operation wrote 9, but r -> 9 at n2 observed it.");
    assert_eq!(shown(&witness), ["r -> 9"]);
    assert_eq!(
        witness.instead.as_deref(),
        Some("the read at n2 could have returned 5 (w(5) at n1)")
    );
}

#[test]
fn value_of_a_failed_write() {
    let witness = refuted(vec![failed(at("n3", write(9, 1, 2)), "no leader"), read(9, 3, 4)]);
    assert_eq!(
        witness.sentence,
        "Failed write visible: w(9) at n3 failed (no leader), but r -> 9 at n1 observed its value."
    );
}

#[test]
fn value_from_the_future() {
    let witness = refuted(vec![at("n2", write(5, 30, 40)), at("n1", read(5, 10, 20))]);
    assert_eq!(
        witness.sentence,
        "Value from the future: r -> 5 at n1 completed 10.0 ms before the only write of 5, w(5) at \
         n2, began."
    );
    assert_eq!(
        witness.instead.as_deref(),
        Some("the read at n1 could have returned nil (the initial value)")
    );
}

#[test]
fn two_winners() {
    let witness =
        refuted(vec![write(5, 1, 2), at("n1", cas(5, 7, 3, 9)), at("n2", cas(5, 8, 4, 9))]);
    assert_eq!(
        witness.sentence,
        "Lost update: cas(5 -> 7) at n1 and cas(5 -> 8) at n2 both replaced 5, which was written \
         only once."
    );
    let witness = refuted(vec![
        cas(Value::Nil, 7, 3, 9),
        unanswered(cas(Value::Nil, 8, 4, 9)),
        at("n3", read(8, 10, 11)),
    ]);
    assert!(witness.sentence.ends_with(
        "both replaced the initial value nil, which was never written again. cas(nil -> 8) at n1 \
         was not acknowledged, but r -> 8 at n3 observed its value."
    ));
}

#[test]
fn circle_of_cas() {
    let witness = refuted(vec![cas(1, 2, 1, 9), cas(2, 3, 1, 9), cas(3, 1, 1, 9)]);
    assert_eq!(shown(&witness), ["cas(1 -> 2)", "cas(2 -> 3)", "cas(3 -> 1)"]);
    assert!(witness.sentence.starts_with("Cycle: cas("), "{}", witness.sentence);
}

#[test]
fn replaced_value_comes_back() {
    let witness = refuted(vec![write(5, 1, 2), at("n2", cas(5, 7, 3, 4)), read(5, 6, 7)]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> 5 at n1 began 2.0 ms after cas(5 -> 7) at n2 was acknowledged. By then 5 \
         had been overwritten."
    );
    assert_eq!(shown(&witness), ["cas(5 -> 7)", "r -> 5"]);
    // Two links, of which neither was acknowledged in time to prove it alone.
    let witness = refuted(vec![
        write(5, 1, 2),
        cas(5, 6, 3, 99),
        cas(6, 7, 3, 99),
        read(7, 4, 5),
        read(5, 8, 9),
    ]);
    assert_eq!(shown(&witness), ["cas(5 -> 6)", "cas(6 -> 7)", "r -> 7", "r -> 5"]);
    assert_eq!(
        witness.sentence,
        "Stale read: r -> 5 at n1 began 3.0 ms after r -> 7 at n1 completed. By then cas(5 -> 6) \
         and cas(6 -> 7) had replaced 5 with 7."
    );
}

#[test]
fn write_between_two_ends_of_a_cas() {
    // 5 becomes 6 by cas, but 8 was written and acknowledged between the two.
    let witness = refuted(vec![write(5, 1, 2), write(8, 3, 4), cas(5, 6, 0, 9), read(6, 5, 9)]);
    assert_eq!(shown(&witness), ["cas(5 -> 6)", "w(5)", "w(8)", "r -> 6"]);
    assert!(
        witness.sentence.ends_with("Because of cas(5 -> 6), no other write fits between 5 and 6."),
        "{}",
        witness.sentence
    );
}

#[test]
fn slow_write_among_many_cas() {
    // No link of the chain can be missing, or the write could have been there.
    let count = crate::tier::size(300, 3_000);
    let mut operations = vec![write(0, 1, 2), write(-1, 5, 10 * count as u64)];
    operations.extend((0..=count).map(|i| {
        let start = 10 * i as u64 + if i == 0 { 3 } else { 0 };
        cas(i, i + 1, start, start + 1 + u64::from(i > 0))
    }));
    operations.push(read(count + 1, 10 * count as u64 + 5, 10 * count as u64 + 6));
    let witness = refuted(operations);
    assert_eq!(witness.operations.len(), count as usize + 3);
    assert!(witness.sentence.len() < 600, "{}", witness.sentence);
    assert!(witness.sentence.contains(" more, no other write fits"), "{}", witness.sentence);
}

#[test]
fn what_could_have_been_returned_holds_in_the_whole_history() {
    // Nobody knows whether the cas took effect; if it did, then before 3 was written. The witness
    // knows nothing of 2 and 3, so by itself it would let 9 pass.
    let history = |value: i64| {
        vec![
            write(1, 0, 10),
            write(2, 20, 30),
            unanswered(cas(2, 9, 22, 0)),
            write(3, 35, 40),
            write(4, 60, 70),
            read(value, 100, 110),
        ]
    };
    let expected = Some("the read at n1 could have returned 4 (w(4) at n1)");
    let witness = refuted(history(1));
    assert_eq!(shown(&witness), ["w(1)", "w(4)", "r -> 1"]);
    assert_eq!(witness.instead.as_deref(), expected);
    assert!(check(&numbered(history(9))).is_invalid());
    assert_valid(history(4));
    // Another read that is stale too does not speak against a value.
    let mut more = history(1);
    more.push(read(1, 90, 95));
    assert_eq!(refuted(more).instead.as_deref(), expected);
}
