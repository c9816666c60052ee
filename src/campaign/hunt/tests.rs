//! Several hunts in one results directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

/// `hunt.json` as release 624a6d3 wrote it.
fn record(set: &str, ended: Value, unknown_runs: usize) -> Value {
    json!({
        "asked": {
            "workload": "hunt", "target": "etcd", "set": Vec::from_iter(set.split_whitespace()),
            "length": "1m", "seed": 1, "parts": 1,
        },
        "part": 1,
        "ended": ended,
        "coverage": { "operations": 90, "unknown": { "overloaded": ["overloaded", unknown_runs] } },
    })
}

fn stale_read() -> Value {
    json!({ "found": {
        "faults": 1, "nodes": 3, "length": "9s", "clients": 1, "keys": 1, "seed": 7,
        "witness": "Stale read", "signature": "linearizable", "rate": { "failed": 1, "runs": 1 },
    } })
}

fn clean() -> Value {
    json!({ "nothing": { "runs": 2 } })
}

struct Results(TempDir);

impl Results {
    fn new() -> Results {
        Results(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.path(name)).ok()
    }

    fn start(&self, set: &str) -> HuntDirectory {
        // Records have times in milliseconds.
        std::thread::sleep(Duration::from_millis(2));
        let settings = set.split_whitespace().filter_map(|it| it.split_once('='));
        let settings = settings.map(|(name, value)| (name.into(), value.into())).collect();
        let subject = Subject { target: "etcd".into(), settings };
        let hunt = HuntDirectory::create(self.0.path(), subject).unwrap();
        store(&hunt, set, json!("cut-short"), &[]);
        hunt
    }

    /// A whole hunt with at most one finding.
    fn hunt(&self, set: &str, found: Option<&str>) -> HuntDirectory {
        let hunt = self.start(set);
        let ended = found.map_or_else(clean, |_| stale_read());
        store(&hunt, set, ended, found.as_slice());
        hunt
    }

    /// The workloads of the current and of the earlier findings.
    fn findings(&self) -> [Vec<String>; 2] {
        let Collection { hunts, earlier } = collect(&[self.path("")]).unwrap();
        let read = |file: &Path| fs::read_to_string(file).unwrap();
        let current = hunts.iter().flat_map(|hunt| &hunt.found).map(|(_, file)| read(file));
        [current.collect(), earlier.iter().map(|(_, _, file)| read(file)).collect()]
    }
}

fn store(hunt: &HuntDirectory, set: &str, ended: Value, workloads: &[&str]) {
    let workloads: Vec<String> = workloads.iter().map(|it| it.to_string()).collect();
    hunt.store(serde_json::from_value(record(set, ended, 0)).unwrap(), &workloads).unwrap();
}

#[test]
fn parts_share_no_seed_however_many_runs_they_make() {
    let asked = r#"{"workload":"hunt","target":"etcd","set":[],"length":"1s","seed":10,"parts":2}"#;
    let asked: Asked = serde_json::from_str(asked).unwrap();
    let seeds = |part: Part| (0..5).map(|run| part.seed(&asked, run)).collect::<Vec<_>>();
    assert_eq!(seeds(Part { number: 1, of: 2 }), [10, 11, 14, 15, 18]);
    assert_eq!(seeds(Part { number: 2, of: 2 }), [12, 13, 16, 17, 20]);
    assert_eq!(seeds(Part::WHOLE), [10, 11, 12, 13, 14]);
}

#[test]
fn a_finding_counts_until_a_later_hunt_has_the_same_target_and_settings() {
    let results = Results::new();
    results.hunt("read=serializable", Some("first"));
    assert_eq!(results.read("found.yaml").unwrap(), "first");
    assert_eq!(results.findings(), [vec!["first"], vec![]]);
    results.hunt("", None);
    assert_eq!(results.read("found.yaml"), None);
    assert_eq!(results.findings(), [vec!["first"], vec![]]);
    results.hunt("read=serializable", Some("second"));
    assert_eq!(results.findings(), [vec!["second"], vec!["first"]]);
    results.hunt("read=serializable", None);
    assert_eq!(results.findings(), [vec![], vec!["second", "first"]]);
    assert!(!results.path("earlier").exists());
}

#[test]
fn an_interrupted_hunt_is_unknown_whatever_came_before() {
    let results = Results::new();
    results.hunt("", None);
    results.start("");
    let [hunt] = &collect(&[results.path("")]).unwrap().hunts[..] else { panic!("one hunt") };
    assert_eq!((&hunt.unknown[..], hunt.runs), (&[Part::WHOLE][..], 0));
}

#[test]
fn only_the_newest_hunt_replaces_the_shared_record() {
    let results = Results::new();
    let (first, second) = (results.start(""), results.start(""));
    first.replace_record("first").unwrap();
    assert_eq!(fs::read_to_string(first.path().join("hunt.json")).unwrap(), "first");
    assert_ne!(results.read("hunt.json").unwrap(), "first");
    second.replace_record("second").unwrap();
    assert_eq!(results.read("hunt.json").unwrap(), "second");
}

#[test]
fn concurrent_hunts_keep_their_findings_and_the_later_one_has_the_shared_files() {
    let results = Results::new();
    let (first, second) = (results.start(""), results.start(""));
    assert_ne!(first.path(), second.path());
    store(&second, "", clean(), &[]);
    store(&first, "", stale_read(), &["first"]);
    assert_eq!(results.read("found.yaml"), None);
    assert_eq!(results.read("hunt.json"), fs::read_to_string(second.path().join("hunt.json")).ok());
    assert_eq!(results.findings(), [vec!["first"], vec![]]);
}

#[test]
fn the_results_of_a_release_are_collected_and_survive() {
    let results = Results::new();
    let mut released = record("n=5 read=serializable", stale_read(), 0);
    released["more"] = json!([stale_read()["found"]]);
    let run = "drawn-etcd/20260101T000000/plan.yaml";
    fs::create_dir_all(results.path(run).parent().unwrap()).unwrap();
    fs::write(results.path("hunt.json"), released.to_string()).unwrap();
    for name in ["found.yaml", "found-2.yaml", "drawn.yaml", run] {
        fs::write(results.path(name), name).unwrap();
    }
    let both = vec!["found-2.yaml", "found.yaml"];
    assert_eq!(results.findings(), [both.clone(), vec![]]);
    results.hunt("", None);
    assert_eq!(results.findings(), [both, vec![]]);
    assert_eq!((results.read("found.yaml"), results.read("found-2.yaml")), (None, None));
    assert!(results.read("drawn.yaml").is_some() && results.read(run).is_some());
    results.hunt("read=serializable n=5", None);
    assert_eq!(results.findings(), [vec![], vec!["found.yaml", "found-2.yaml"]]);
}

#[test]
fn an_edited_finding_is_kept() {
    let results = Results::new();
    results.hunt("", Some("first"));
    for name in ["found.yaml", "found-by-me.yaml"] {
        fs::write(results.path(name), "edited").unwrap();
    }
    let subject = Subject { target: "etcd".into(), settings: Default::default() };
    let hunt = HuntDirectory::create(results.0.path(), subject).unwrap();
    store(&hunt, "", clean(), &[]);
    let saved = fs::read_dir(results.path("earlier")).unwrap().next().unwrap().unwrap().path();
    for file in [saved.join("found.yaml"), results.path("found-by-me.yaml")] {
        assert_eq!(fs::read_to_string(file).unwrap(), "edited");
    }
}

#[test]
fn the_shared_copies_are_collected_without_their_originals() {
    let results = Results::new();
    fs::remove_dir_all(results.hunt("", Some("first")).path()).unwrap();
    assert_eq!(results.findings(), [vec!["first"], vec![]]);
}

#[test]
fn a_part_in_which_most_runs_had_no_result_is_unknown() {
    for (unknown_runs, unknown_parts) in [(0, 0), (2, 0), (3, 1)] {
        let results = Results::new();
        let record = record("", clean(), unknown_runs);
        fs::write(results.path("hunt.json"), record.to_string()).unwrap();
        let hunts = collect(&[results.path("")]).unwrap().hunts;
        assert_eq!(hunts[0].unknown.len(), unknown_parts, "{unknown_runs}");
    }
}

#[test]
fn only_the_same_part_of_as_many_is_superseded() {
    let results = Results::new();
    let part = |number: u64, of: u64, seed: u64, ended: Value, workloads: &[String]| {
        std::thread::sleep(Duration::from_millis(2));
        let mut record: Record = serde_json::from_value(record("", ended, 0)).unwrap();
        (record.part, record.asked.parts, record.asked.seed) = (number, of, seed);
        let subject = Subject { target: "etcd".into(), settings: Default::default() };
        let shared = Part { number, of }.folder(results.0.path());
        HuntDirectory::create(&shared, subject).unwrap().store(record, workloads).unwrap();
    };
    part(1, 2, 10, stale_read(), &["one".into()]);
    part(2, 2, 10, stale_read(), &["two".into()]);
    part(1, 2, 20, clean(), &[]);
    part(2, 3, 30, clean(), &[]);
    assert_eq!(results.findings(), [vec!["two"], vec!["one"]]);
    let hunts = collect(&[results.path("")]).unwrap().hunts;
    assert_eq!(hunts.iter().map(|hunt| hunt.missing.len()).collect::<Vec<_>>(), [0, 1, 2]);
}
