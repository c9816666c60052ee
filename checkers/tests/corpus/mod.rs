//! Histories recorded by Porcupine, Knossos and elle-cli: all are readable and have the expected
//! results. CONTRIBUTING.md describes the directory layout.
//!
//! The columns of `expected.tsv` are the file, the model, the options and our result. Where the
//! original checker disagrees, two more give its result and the reason for ours. In Porcupine's logs a
//! failed cas proves that the value differed (`observe-failed-cas`).

mod directory;
mod search;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::format::{self, Format};
use splitbrain_checkers::history::Outcome;
use splitbrain_checkers::registry;

use directory::corpus;

fn load(corpus: &Path, file: &str) -> format::Reading {
    let bytes = std::fs::read(corpus.join(file)).unwrap_or_else(|error| panic!("{file}: {error}"));
    let reading = format::read(&bytes).unwrap_or_else(|error| panic!("{file}: {error}"));
    assert_eq!(reading.problems, [], "{file}");
    reading
}

/// A line of `expected.tsv`.
struct Row {
    file: &'static str,
    model: &'static str,
    options: &'static str,
    expected: &'static str,
    /// What their checker says where ours says something else, with the reason.
    theirs: Option<(&'static str, &'static str)>,
}

fn rows() -> Vec<Row> {
    let row = |line| {
        let [file, model, options, expected, theirs, why] = columns(line);
        let theirs = (theirs != "-").then_some((theirs, why));
        Row { file, model, options, expected, theirs }
    };
    include_str!("expected.tsv").lines().filter(|line| !line.starts_with('#')).map(row).collect()
}

fn columns(line: &str) -> [&str; 6] {
    line.split('\t')
        .collect::<Vec<_>>()
        .try_into()
        .unwrap_or_else(|_| panic!("six columns: {line}"))
}

fn options(text: &str, clock: Clock) -> Options<'static> {
    let mut options = Options { clock, ..Options::default() };
    for option in text.split(' ').filter(|option| *option != "-") {
        match option.split_once('=') {
            None if option == "observe-failed-cas" => options.observe_failed_cas = true,
            None if option == "negative-balances" => options.negative_balances = true,
            Some(("initial", value)) => options.initial = format::parse_value(value).unwrap(),
            _ => panic!("no such option: {option}"),
        }
    }
    options
}

fn word(validity: &Validity) -> &'static str {
    match validity {
        Validity::Valid => "valid",
        Validity::Unknown { .. } => "unknown",
        Validity::Invalid { .. } => "invalid",
    }
}

#[test]
fn recorded_histories_have_their_expected_verdicts() {
    let Some(corpus) = corpus("corpus test of expected results") else { return };
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut wrong = Vec::new();
    for row in rows() {
        let checker = registry::find(row.model).expect(row.model);
        *counts.entry(row.expected).or_default() += 1;
        wrong.extend(compare(&corpus, &row, checker));
    }
    println!("{counts:?}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(counts["valid"] >= 60 && counts["invalid"] >= 50, "{counts:?}");
}

/// What is not as the row says.
fn compare(corpus: &Path, row: &Row, checker: &Checker) -> Option<String> {
    let reading = load(corpus, row.file);
    if let Some((theirs, why)) = row.theirs {
        assert!(theirs != row.expected && why != "-", "{}: why {theirs}?", row.file);
    }
    let options = options(row.options, reading.clock);
    let validity = checker.run(&reading.history, &options).validity;
    if word(&validity) != row.expected {
        return Some(format!(
            "{}: {}, expected {}: {validity:?}",
            row.file,
            word(&validity),
            row.expected
        ));
    }
    // Without refused cas there is less evidence, so no more may be refuted.
    let lenient = Options { observe_failed_cas: false, ..options };
    let lenient = checker.run(&reading.history, &lenient).validity;
    (lenient.rank() > validity.rank())
        .then(|| format!("{}: with less evidence {}", row.file, word(&lenient)))
}

/// Every file under a folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[test]
fn every_recorded_history_reads_without_a_problem() {
    let Some(corpus) = corpus("corpus test of parsing") else { return };
    let about = ["README.md", "LICENSE.md", "EXPECTED.tsv"];
    let mut read = 0;
    for path in files(&corpus) {
        let bytes = std::fs::read(&path).unwrap();
        let reading = format::read(&bytes);
        if about.iter().any(|name| path.ends_with(name)) {
            let error = reading.expect_err("it is about histories").to_string();
            assert!(error.starts_with("not a history"), "{}: {error}", path.display());
            continue;
        }
        let reading = reading.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert_eq!(reading.problems, [], "{}", path.display());
        let events = reading.history.operations.len() + reading.history.nemesis.len();
        assert!(events > 0, "{}", path.display());
        read += 1;
    }
    assert!(read >= 140, "{read} files");
}

#[test]
fn the_formats_are_told_apart() {
    let Some(corpus) = corpus("corpus test of format detection") else { return };
    for (file, expected, operations) in [
        ("porcupine/jepsen/etcd_000.log", Format::JepsenLog, 85),
        ("porcupine/kv/c01-ok.txt", Format::Edn, 58),
        ("knossos/cas-register/bad/rethink-fail-minimal.edn", Format::Edn, 4),
        ("elle-cli/elle/rw-register.edn", Format::Edn, 3),
        ("elle-cli/elle/rw-register.json", Format::JsonArray, 3),
        ("elle-cli/elle/paper-example.json", Format::JsonArray, 4),
    ] {
        let reading = load(&corpus, file);
        assert_eq!(reading.format, expected, "{file}");
        assert_eq!(reading.history.operations.len(), operations, "{file}");
    }
}

#[test]
fn the_same_history_in_two_formats_is_the_same() {
    let Some(corpus) = corpus("corpus test of EDN against JSON") else { return };
    for name in ["elle/rw-register", "elle/paper-example", "jepsen/counter", "jepsen/set_full"] {
        let [edn, json] =
            ["edn", "json"].map(|end| load(&corpus, &format!("elle-cli/{name}.{end}")));
        assert_eq!(edn.history, json.history, "{name}");
    }
    let read = &load(&corpus, "elle-cli/elle/rw-register.edn").history.operations[1];
    assert_eq!((read.f.as_str(), read.output.to_string().as_str()), ("txn", "[[r x 3]]"));
}

#[test]
fn values_have_the_shape_that_checkers_expect() {
    let Some(corpus) = corpus("corpus test of value shapes") else { return };
    let last = |file: &str| load(&corpus, file).history.operations.pop().unwrap();
    // It looks like a set by key, [0 n] added and [0 nil] read, but what was read is [0 1 2 ...]:
    // so the pairs are the elements, and all of them are lost.
    let read = last("elle-cli/jepsen/set_full.edn");
    assert_eq!((read.key.as_deref(), read.input.to_string().as_str()), (None, "[0 nil]"));
    assert!(read.output.to_string().starts_with("[0 1 2 "), "{}", read.output);
    // Accounts with their balances, sorted by account.
    let [edn, json] = ["edn", "json"].map(|end| {
        load(&corpus, &format!("elle-cli/jepsen/bank.{end}")).history.operations[0]
            .output
            .to_string()
    });
    assert!(edn.starts_with("[[0 100] [1 0] [2 0]"), "{edn}");
    assert!(json.starts_with("[[0 100] [1 0] [2 0]"), "{json}");
    let bank = load(&corpus, "elle-cli/jepsen/bank-tidb.edn").history.operations;
    let transfer = bank.iter().find(|operation| operation.f.as_str() == "transfer").unwrap();
    assert_eq!(transfer.input.to_string(), "[[amount 1] [from 3] [to 0]]");
    // Strings by key.
    let get = last("porcupine/kv/c10-ok.txt");
    assert!(get.key.is_some() && get.f.as_str() == "get", "{get:?}");
}

#[test]
fn operations_whose_events_do_not_say_their_process_are_whole() {
    let Some(corpus) = corpus("corpus test of events without a process") else { return };
    let fork = load(&corpus, "elle-cli/jepsen/long-fork.edn").history.operations;
    let shown: Vec<String> = fork.iter().map(|o| format!("{} {}", o.process, o.output)).collect();
    assert_eq!(shown, ["0 [[r 0 1] [r 1 1] [r 2 nil]]", "1 [[r 2 1] [r 0 1] [r 1 nil]]"]);
    // The read overlaps both writes.
    let comments = load(&corpus, "elle-cli/custom/comments.edn").history.operations;
    assert!(comments.iter().all(|operation| operation.outcome == Outcome::Ok), "{comments:?}");
    let times: Vec<_> = comments.iter().map(|o| (o.invoke.0, o.complete.unwrap().0)).collect();
    assert_eq!(times, [(1, 6), (2, 3), (4, 5)]);
}

#[test]
fn what_is_no_register_is_unknown() {
    let Some(corpus) = corpus("corpus test of mismatched models") else { return };
    for file in ["porcupine/kv/c01-ok.txt", "elle-cli/elle/rw-register.edn"] {
        let checker = registry::find("cas-register").unwrap();
        let finding = checker.run(&load(&corpus, file).history, &Options::default());
        assert_eq!(word(&finding.validity), "unknown", "{file}: {finding:?}");
    }
}

#[test]
fn transactions_are_invalid_for_the_known_reason() {
    let Some(corpus) = corpus("corpus test of anomaly names") else { return };
    for (file, checker, reason) in [
        ("paper-example.json", "list-append", "G-single"),
        ("rw-register.edn", "rw-register", "garbage-read"),
        ("rw-register.json", "rw-register", "garbage-read"),
    ] {
        let history = load(&corpus, &format!("elle-cli/elle/{file}")).history;
        let finding = registry::find(checker).unwrap().run(&history, &Options::default());
        assert!(finding.validity.is_invalid(), "{file}: {finding:#?}");
        assert!(finding.summary.contains(reason), "{file}: {}", finding.summary);
    }
}
