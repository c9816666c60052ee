use super::*;
use crate::notation;

/// The counterexample or the reason, after `a` and `b` were inserted. `@` names a node instead of a key.
fn result(lines: &str) -> String {
    let start = "0 insert@n1 [0 a] -> [a] 0..1; 1 insert@n2 [5 b] -> [b] 2..3";
    let mut history = notation::history(&format!("{start}; {lines}").replace(';', "\n"));
    for operation in &mut history.operations {
        operation.node = operation.key.take();
    }
    match TEXT.run(&history, &Options::default()).validity {
        Validity::Valid => "valid".into(),
        Validity::Unknown { reason } => reason,
        Validity::Invalid { witness } => witness.sentence,
    }
}

#[test]
fn each_anomaly_is_explained() {
    for (lines, expected) in [
        ("0 read@n1 -> [a b c] 8..9", "returned c, but no operation inserted it."),
        ("0 insert@n1 [0 c] 4..5 fail; 0 read@n1 -> [c a b] 8..9", "its insert at n1 failed"),
        ("0 read@n1 -> [c] 4..5; 0 insert@n1 [0 c] 6..", "began only at 6 ns."),
        ("0 read@n1 -> [a b a] 8..9", "returned a more than once."),
        ("0 insert@n1 [0 c] -> [a c] 4..5", "returned c at position 1 instead of 0."),
        ("0 insert@n1 [0 c] -> [] 4..5", "without its own character c."),
        (
            "0 read@n1 -> [a b] 4..5; 0 read@n2 -> [b a] 8..9",
            "Reordered characters: the read at n1, acknowledged at 5 ns, returned a before b, but \
             the read at n2, acknowledged at 9 ns, returned b before a.",
        ),
        ("0 read@n1 -> [b] 8..9", "Lost character: the final read at n1 lacks a, whose insert"),
        ("0 read@n1 -> [b] 6..7; 0 read@n2 -> [a b] 8..9", "n2 does not, so the replicas diverged"),
        ("0 remove@n1 a 4..5; 0 read@n1 -> [a b] 8..9", "contains a, whose remove at n1 was"),
    ] {
        assert!(result(lines).contains(expected), "{lines}: {}", result(lines));
    }
}

#[test]
fn a_cycle_through_a_removed_character_is_allowed() {
    let lines = "0 insert@n1 [1 x] -> [a x] 4..5; 1 read@n2 -> [x b] 6..7; 0 remove@n1 x 8..9
                 0 read@n1 -> [b a] 10..11; 1 read@n2 -> [b a] 10..11";
    assert_eq!(result(lines), "valid");
}

#[test]
fn an_incomplete_or_malformed_history_is_unknown() {
    for (lines, expected) in [
        ("", "no read after the last update"),
        ("0 read@n1 -> [a] 4..5; 0 read@n1 8..9 fail", "the last read at n1 did not succeed"),
        ("2 remove@n1 a 4..; 0 read@n1 -> [a b] 6..7; 0 read@n2 -> [b] 8..9", "indeterminate"),
        ("0 read@n1 -> [a b] 8..9", "the replica n2 has no read"),
        ("0 insert@n1 [0 a] -> [a a] 4..5", "both insert a"),
        ("0 insert@n1 [-1 c] -> [c] 4..5", "expected [position character]"),
        ("0 insert@n1 [0 c] -> nil 4..5", "expected the text after the insert"),
        ("0 read@n1 -> ab 4..5", "expected a list of characters"),
        ("0 write@n1 c 4..5", "a text supports"),
    ] {
        assert!(result(lines).contains(expected), "{lines}: {}", result(lines));
    }
    let echoed = notation::history("0 insert [0 a] 0..1 \n 0 read -> [a] 2..3");
    assert!(TEXT.run(&echoed, &Options::default()).summary.contains("the text after the insert"));
}

#[test]
fn a_swap_is_found_in_every_block_of_a_long_text() {
    let inserts: String = (0..300).map(|n| format!("0 insert@n1 [0 {n}] 4..; ")).collect();
    let read = |all: &[usize]| format!("0 read@n1 -> {all:?} 6..7; ");
    let ascending = Vec::from_iter(0..300);
    for pair in [[1, 0], [126, 125], [299, 3], [299, 298]] {
        let sentence = result(&format!("{inserts}{}{}", read(&ascending), read(&pair)));
        assert!(sentence.contains(&format!("{} before {}", pair[0], pair[1])), "{sentence}");
    }
}
