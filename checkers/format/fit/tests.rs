use super::super::tests::read_text;
use super::*;
use crate::registry;

/// The history of pairs of events, checked: its answer, its operations, and the notes.
fn checked(model: &str, events: &[(&str, &str, &str)]) -> (u8, Vec<String>, Vec<String>) {
    let text: String = (0..)
        .zip(events)
        .map(|(process, (f, input, output))| {
            format!(
                "{{:process {process} :type :invoke :f {f} :value {input}}}
                 {{:process {process} :type :ok :f {f} :value {output}}}\n"
            )
        })
        .collect();
    let mut history = read_text(&text).history;
    let checker = registry::find(model).unwrap();
    let notes = fit(&mut history, checker);
    let shown = history.operations.iter().map(|o| format!("{o} {}", o.output)).collect();
    (checker.run(&history, &Default::default()).validity.rank(), shown, notes)
}

#[test]
fn a_fencing_token_counts_wherever_it_was_returned() {
    for (first, second) in [
        ("{:client :a :fence 2}", "{:client :b :fence 1}"),
        ("{:Token \"2\"}", "{:Token \"1\"}"),
        ("2", "1"),
    ] {
        let all =
            [(":acquire", ":u1", first), (":release", "nil", "nil"), (":lock", ":u2", second)];
        let (_, shown, notes) = checked("lock", &all);
        assert_eq!((shown[0].as_str(), shown[2].as_str()), ("acquire -> 2 2", "acquire -> 1 1"));
        assert_eq!(notes, ["`lock` is treated as `acquire`"]);
    }
    let (.., notes) = checked("lock", &[(":acquire", "nil", "{:serial 3}")]);
    assert!(notes[0].starts_with("unknown field `serial` in the output of acquire"));
}

#[test]
fn deletes_are_recognised_among_keys_and_versions() {
    for (write, delete, read, result) in [
        ("[:x 5]", "[:x nil]", "[:x nil]", "[:x nil]"),
        ("[:x 5]", "[:x]", "[:x nil]", "[:x nil]"),
        ("{:key :x :value 5}", "{:key :x}", "{:key :x}", "{:key :x :value nil}"),
        ("[nil 5]", "nil", "nil", "[2 nil]"),
    ] {
        for (value, is_valid) in [("nil", true), ("5", false)] {
            let result = result.replace("nil", value);
            let events =
                [(":write", write, write), (":delete", delete, delete), (":read", read, &result)];
            let (rank, shown, _) = checked("register", &events);
            assert_eq!((rank == 0, &*shown[1]), (is_valid, "delete nil"), "{shown:?}");
        }
    }
}

#[test]
fn reads_that_return_maps_have_their_value() {
    let events = [(":put", "5", "5"), (":get", "nil", "{:value 5 :version 9}")];
    let (rank, shown, notes) = checked("register", &events);
    assert_eq!((rank, shown[1].as_str()), (0, "r -> 5 5"));
    assert!(notes.last().unwrap().starts_with("unknown field `version` in the output of read"));
}

#[test]
fn maps_are_compared_whole_and_in_any_field_order() {
    let ids = |second| {
        let all = [(":generate", "nil", "{:host :a :id 7}"), (":generate", "nil", second)];
        checked("unique-ids", &all).0
    };
    assert_eq!((ids("{:host :b :id 7}"), ids("{:id 7 :host :a}")), (0, 2));
    let row = "{:id 3 :size 5}";
    let rows = |read| checked("register", &[(":write", row, row), (":read", "nil", read)]).0;
    assert_eq!((rows("{:size 5 :id 3}"), rows("{:id 3 :size 6}")), (0, 2));
    // A list of pairs is no map: its order matters.
    let pairs = [(":write", "[[:a 1] [:b 2]]", "nil"), (":read", "nil", "[[:b 2] [:a 1]]")];
    assert_eq!(checked("register", &pairs).0, 2);
    // Here `v` is one column of the row, and the stale read differs in another.
    let (old, new) = ("{:key 3 :v 1 :body :a}", "{:key 3 :v 1 :body :b}");
    let stale = [(":write", old, old), (":write", new, new), (":read", "{:key 3}", old)];
    assert_eq!(checked("register", &stale).0, 2);
    let row = "{:key 3 :size 5}";
    let keyed = |read| checked("register", &[(":write", row, row), (":read", "{:key 3}", read)]);
    assert_eq!((keyed("{:size 5 :key 3}").0, keyed("{:key 3 :size 6}").0), (0, 2));
}

#[test]
fn the_value_of_a_row_is_not_guessed() {
    let ambiguity = |read: &str| {
        let mut history = crate::notation::history(&format!("0 write 5 0..1 \n 0 {read} 2..3"));
        let checker = registry::find("register").unwrap();
        fit(&mut history, checker);
        super::super::ambiguous_reads(&history, checker)
    };
    let message = ambiguity("read -> {:id 5 :size 6}").unwrap();
    assert!(message.starts_with("unknown field `id` in the output of read"), "{message}");
    assert!(ambiguity("read -> {:id 0}").is_some() && ambiguity("read -> {:size 5}").is_some());
    for read in ["read -> {:id 1 :value 5}", "read -> 6", "read -> [5]"] {
        assert_eq!(ambiguity(read), None, "{read}");
    }
}

#[test]
fn a_drain_may_complete_as_a_dequeue() {
    let rank = |kind: &str, value: &str| {
        let text = format!(
            "0 :invoke :enqueue 4\n0 :ok :enqueue 4\n0 :invoke :enqueue 5\n0 :ok :enqueue 5
             1 :invoke :drain nil\n1 :ok :dequeue 5\n1 :invoke :drain nil\n1 {kind} :dequeue {value}
             2 :invoke :drain nil\n2 :ok :drain :exhausted\n"
        );
        let mut history = read_text(&text).history;
        let checker = registry::find("total-queue").unwrap();
        fit(&mut history, checker);
        checker.run(&history, &Default::default()).validity.rank()
    };
    let ranks = [(":ok", "4"), (":info", "nil"), (":fail", "nil"), (":ok", "5")];
    assert_eq!(ranks.map(|(kind, value)| rank(kind, value)), [0, 1, 2, 2]);
}

#[test]
fn registers_in_maps_and_with_versions() {
    let maps = [(":write", "{:x 5}", "{:x 5}"), (":read", "{:x nil}", "{:x 5}")];
    let (rank, shown, _) = checked("register", &maps);
    assert_eq!((rank, shown[1].as_str()), (0, "r -> 5 5"));
    let versions = [
        (":write", "[nil 5]", "[1 5]"),
        (":cas", "[nil [5 6]]", "[2 [5 6]]"),
        (":read", "[nil nil]", "[2 6]"),
    ];
    let (rank, shown, _) = checked("cas-register", &versions);
    assert_eq!((rank, shown[1].as_str()), (0, "cas(5 -> 6) [5 6]"));
}

#[test]
fn drains_balances_and_broadcasts_as_suites_record_them() {
    let drained =
        [(":enqueue", "1", "1"), (":dequeue", "nil", "1"), (":drain", "nil", ":exhausted")];
    assert_eq!(checked("total-queue", &drained).0, 0);
    let bank =
        [(":read", "nil", "[5 5]"), (":transfer", "[0 1 2]", "[0 1 2]"), (":read", "nil", "[3 7]")];
    assert_eq!(checked("bank", &bank).0, 0);
    let rows = [(":read", "nil", "[{:id 0 :balance 5}]"), (":read", "nil", "[{:id 0 :balance 4}]")];
    assert_eq!(checked("bank", &rows).0, 2);
    let lost = [(":read", "nil", "[5 5]"), (":read", "nil", "[\"3\" 5.0]")];
    assert_eq!(checked("bank", &lost).0, 2);
    assert_eq!(checked("set", &[(":broadcast", "1", "1"), (":read", "nil", "[1]")]).0, 0);
}
