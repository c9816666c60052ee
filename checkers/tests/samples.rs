//! A valid and an invalid history in every input format and for every model.

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::format::{self, Format};
use splitbrain_checkers::{notation, registry};

/// Parses and checks a file as `splitbrain check` does.
fn check(model: &str, initial: &str, bytes: &[u8]) -> Validity {
    let mut reading = format::read(bytes).unwrap();
    assert_eq!(reading.problems, [], "{model}");
    let checker = registry::find(model).unwrap();
    format::fit(&mut reading.history, checker);
    let initial = format::parse_value(initial).unwrap();
    let options = Options { initial, clock: reading.clock, ..Options::default() };
    checker.run(&reading.history, &options).validity
}

#[test]
fn every_format_has_a_valid_and_an_invalid_history() {
    for (file, expected) in [
        ("register.jsonl", Format::JsonLines),
        ("register.json", Format::JsonArray),
        ("register-porcupine.jsonl", Format::JsonArray),
        ("register-etcd.jsonl", Format::JsonArray),
        ("register.edn", Format::Edn),
        ("register-vector.edn", Format::Edn),
        ("register.txt", Format::JepsenLog),
        ("register.log", Format::JepsenLog),
        ("register.csv", Format::JepsenLog),
    ] {
        let path = format!("{}/tests/samples/{file}", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(path).unwrap();
        let reading = format::read(text.as_bytes()).unwrap();
        assert_eq!((reading.format, reading.history.operations.len()), (expected, 4), "{file}");
        assert_eq!(check("cas-register", "nil", text.as_bytes()), Validity::Valid, "{file}");
        // The last read returns the overwritten value.
        let (before, after) = text.rsplit_once("22").unwrap();
        let stale = format!("{before}11{after}");
        assert!(check("cas-register", "nil", stale.as_bytes()).is_invalid(), "{file}");
    }
}

/// Models, their initial value, common operations, and a valid and an invalid ending. Operations are
/// in [`notation`], separated by `;`, and run one after another.
const MODELS: &[(&str, &str, &str, &str, &str)] = &[
    ("register staleness", "nil", "0 write 1; 0 write 2", "1 read -> 2", "1 read -> 1"),
    ("cas-register", "nil", "0 write 1; 0 cas [1 2]", "1 cas [2 3]", "1 cas [1 3]"),
    ("cache", "nil", "0 write 1; 0 write 2; 1 read -> nil", "1 read -> 2", "1 read -> 1"),
    (
        "ladder sequential causal-convergence causal causal-memory pram monotonic-reads",
        "nil",
        "0 write 1; 0 write 2; 1 read -> 2",
        "1 read -> 2",
        "1 read -> nil",
    ),
    ("read-your-writes", "nil", "0 write 1; 1 read -> 1; 1 write 2", "1 read -> 2", "1 read -> 1"),
    (
        "monotonic-writes",
        "nil",
        "0 write@x 1; 0 write@y 1; 1 read@y -> 1",
        "1 read@x -> 1",
        "1 read@x -> nil",
    ),
    (
        "writes-follow-reads",
        "nil",
        "0 write@x 1; 1 read@x -> 1; 1 write@y 1; 2 read@y -> 1",
        "2 read@x -> 1",
        "2 read@x -> nil",
    ),
    (
        "eventual",
        "nil",
        "0 write 1; 1 read -> 1; 2 read -> 1; 2 read -> 1; 1 read -> 1",
        "2 read -> 1",
        "2 read -> nil",
    ),
    ("fifo-queue", "nil", "0 enqueue 1; 0 enqueue 2", "1 dequeue -> 1", "1 dequeue -> 2"),
    (
        "total-queue at-least-once",
        "nil",
        "0 enqueue 1; 0 enqueue 2",
        "1 drain -> [2 1]",
        "1 drain -> [2]",
    ),
    (
        "at-most-once",
        "nil",
        "0 enqueue 1; 0 enqueue 2; 1 dequeue -> 2",
        "1 drain -> []",
        "1 drain -> [2]",
    ),
    ("stack", "nil", "0 push 1; 0 push 2", "1 pop -> 2", "1 pop -> 1"),
    ("priority-queue", "nil", "0 add 2; 0 add 1", "1 poll -> 1", "1 poll -> 2"),
    (
        "set eventual-set set-full linearizable-set",
        "nil",
        "0 add 1; 0 add 2; 1 read -> [1 2]",
        "1 read -> [1 2]",
        "1 read -> [2]",
    ),
    (
        "text",
        "nil",
        "0 insert [0 7] -> [7]; 0 insert [0 8] -> [8 7]",
        "1 read -> [8 7]",
        "1 read -> [7 8]",
    ),
    ("comments", "nil", "0 write 1; 1 write 2", "2 read -> [1]", "2 read -> [2]"),
    (
        "counter eventual-counter linearizable-counter",
        "nil",
        "0 add 1; 0 add 2",
        "1 read -> 3",
        "1 read -> 2",
    ),
    ("lock mutex reentrant-mutex", "nil", "0 acquire", "0 release; 1 acquire", "1 acquire"),
    ("semaphore", "2", "0 acquire; 1 acquire", "0 release; 2 acquire", "2 acquire"),
    ("unique-ids", "nil", "0 generate -> 1", "1 generate -> 2", "1 generate -> 1"),
    ("echo", "nil", "0 echo 1 -> 1", "1 echo 2 -> 2", "1 echo 2 -> 1"),
    ("stock", "1", "0 take 7; 2 take 7 fail", "1 take 8", "1 take 7"),
    (
        "bank",
        "nil",
        "0 read -> {0 5, 1 5}; 1 transfer {from 0, to 1, amount 2}",
        "0 read -> {0 3, 1 7}",
        "0 read -> {0 5, 1 7}",
    ),
    (
        "long-fork",
        "nil",
        "0 write [[w x 1]]; 1 write [[w y 1]]; 2 read -> [[r x 1] [r y nil]]",
        "3 read -> [[r x 1] [r y 1]]",
        "3 read -> [[r x nil] [r y 1]]",
    ),
    ("monotonic monotonic-process", "nil", "0 read -> 2", "0 read -> 3", "0 read -> 1"),
    (
        "log",
        "nil",
        "0 send@x a -> [0 a]; 0 send@x b -> [1 b]",
        "1 poll@x 0 -> [[0 a] [1 b]]",
        "1 poll@x 0 -> [[1 b]]",
    ),
    (
        "watch",
        "nil",
        "0 batch@x [[a 1] [b 1] [c 1] [d 1] [e 1] [f 1] [g 1] [h 1] [i 1]] -> [2 []]; \
         0 put@x [[a 2]] -> [3 []]; 1 watch@x 2 -> 3",
        "1 receive@x -> [[events [[2 a 1] [2 b 1] [2 c 1] [2 d 1] [2 e 1] [2 f 1] [2 g 1] [2 h 1] \
         [2 i 1] [3 a 2]]]]",
        "1 receive@x -> [[events [[3 a 2]]]]",
    ),
    (
        "invariants",
        "nil",
        "0 invariant@funded -> [0 []]; 1 transaction@pay [[id 7]] -> [1 []]",
        "0 invariant@funded final -> [0 []]",
        "0 invariant@funded final -> [1 [[[id 7]]]]",
    ),
    (
        "versioned-kv",
        "nil",
        "0 kv-create@x {:value a}",
        "1 kv-put@x {:value b :if-version 1}",
        "1 kv-put@x {:value b :if-version 0}",
    ),
    ("append-string", "nil", "0 append a; 0 append b", "1 get -> ab", "1 get -> ba"),
    (
        "multi-register rw-register",
        "nil",
        "0 txn [[w x 1] [w y 1]]",
        "1 txn [[r x nil] [r y nil]] -> [[r x 1] [r y 1]]",
        "1 txn [[r x nil] [r y nil]] -> [[r x 1] [r y nil]]",
    ),
    (
        "list-append",
        "nil",
        "0 txn [[append x 1] [append y 1]]",
        "1 txn [[r x nil] [r y nil]] -> [[r x [1]] [r y [1]]]",
        "1 txn [[r x nil] [r y nil]] -> [[r x [1]] [r y []]]",
    ),
];

/// The operations as JSON Lines.
fn sequential(operations: &str) -> Vec<u8> {
    let timed = |(turn, operation): (usize, &str)| {
        let (call, outcome) =
            operation.strip_suffix(" fail").map_or((operation, ""), |it| (it, "fail"));
        format!("{call} {}..{} {outcome}", 10 * turn, 10 * turn + 5)
    };
    let lines: Vec<String> = operations.split(';').enumerate().map(timed).collect();
    format::write_history(&notation::history(&lines.join("\n")), Clock::Nanoseconds)
}

#[test]
fn every_model_has_a_valid_and_an_invalid_history() {
    for checker in registry::CHECKERS {
        let model = checker.name;
        let sample = MODELS.iter().find(|(models, ..)| models.split(' ').any(|name| name == model));
        let (_, initial, common, valid, invalid) = sample.expect(model);
        let run = |ending: &str| check(model, initial, &sequential(&format!("{common}; {ending}")));
        assert_eq!(run(valid), Validity::Valid, "{model}");
        assert!(run(invalid).is_invalid(), "{model}: {:?}", run(invalid));
    }
}
