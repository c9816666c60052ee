//! Clicks through the history browser, on the page of `check --html`.

use std::fs;

use serde_json::json;
use tempfile::TempDir;

use super::browser_directory;
use crate::plan::say;
use crate::scene::{Scene, eventually};
use crate::web::tab::Tab;

/// A key that would run a script if it were not kept as text.
const MARKUP: &str = "</script><img src=x onerror=alert(1)>";

/// n3 serves one stale read on key `0` and one on the key [`MARKUP`], during a partition.
fn history() -> String {
    let operations = [
        ("n1", "write", "0", 1),
        ("n1", "write", MARKUP, 7),
        ("n2", "read", "0", 1),
        ("n1", "write", "0", 2),
        ("n3", "read", "0", 1),
        ("n2", "read", "0", 2),
        ("n2", "write", MARKUP, 8),
        ("n3", "read", MARKUP, 7),
    ];
    let mut events = Vec::new();
    for (position, (node, f, key, value)) in operations.into_iter().enumerate() {
        if position == 3 {
            let start = json!({ "process": "nemesis", "type": "info", "f": "start-partition" });
            events.extend([start.clone(), start]);
        }
        for (kind, value) in [("invoke", (f == "write").then_some(value)), ("ok", Some(value))] {
            events.push(json!({
                "process": position, "node": node, "type": kind, "f": f, "key": key, "value": value
            }));
        }
    }
    let line = |(index, mut event): (usize, serde_json::Value)| {
        (event["index"], event["time"]) = (json!(index), json!(index * 100_000_000));
        format!("{event}\n")
    };
    events.into_iter().enumerate().map(line).collect()
}

/// The page of a history that violates the model, and its directory.
fn open(history: &str, model: &str) -> (Tab, TempDir) {
    let scene = Scene::new();
    let (file, directory) = (scene.file("history.jsonl", history), browser_directory());
    let page = directory.path().join("page.html").display().to_string();
    let said = say(&["check", &file, "--model", model, "--html", &page]);
    assert_eq!(said.exit, 1, "{}", said.stderr);
    let mut tab = Tab::open(&format!("file://{page}"));
    eventually("the page's scripts", || {
        tab.evaluate("!!document.querySelector('.canvas')") == true
    });
    (tab, directory)
}

#[test]
fn the_history_browser_leads_from_one_violation_to_the_next() {
    let (mut tab, _directory) = open(&history(), "register");
    tab.click("summary", "All violations");
    tab.wait_for(".card", "2 at n3 during fault 1");

    tab.click(".card a", "2 stale reads");
    tab.wait_for("#history-position", "1 of 2");
    tab.wait_for("#history-details", "Stale read at n3");
    for (role, text) in [("current", "r -> 1"), ("saw", "w(1)"), ("missed", "w(2)")] {
        tab.wait_for(&format!("#history-diagram .op.{role}"), text);
    }

    tab.click("#history-next", "Next");
    tab.wait_for("#history-position", "2 of 2");
    tab.wait_for("#history-diagram .op.missed", "w(8)");
    tab.wait_for("#history-key :checked", MARKUP);
    let link = tab.evaluate("location.href");

    tab.click("#history-previous", "Previous");
    tab.wait_for("#history-position", "1 of 2");
    tab.click("#history-scope", "Show all operations");
    tab.wait_for("#history-scope", "Show the evidence");
    let count = |selector: &str| format!("document.querySelectorAll('{selector}').length");
    assert_eq!(tab.evaluate(&count("#history-diagram .op")), 5);
    assert_eq!(tab.evaluate(&count("#history-diagram .culprit")), 1);

    let select = |id: &str, value: &str| {
        let menu = format!("document.getElementById('{id}')");
        format!("{menu}.value = '{value}'; {menu}.dispatchEvent(new Event('change'))")
    };
    tab.evaluate(&select("history-node", "n3"));
    tab.wait_for("#history-diagram .gap", "+1");
    assert_eq!(tab.evaluate(&count("#history-diagram .op")), 3);
    tab.evaluate(&select("history-node", ""));

    // A correct read names its write, and is no violation.
    tab.click("#history-diagram .op", "r -> 2");
    tab.wait_for("#history-details", "r -> 2 at n2 saw w(2) at n1");
    tab.evaluate("history.back()");
    tab.wait_for("#history-details", "Stale read at n3");
    assert_eq!(tab.evaluate(&count("img")), 0);
    assert!(tab.errors.is_empty(), "{:?}", tab.errors);

    let mut linked = Tab::open(link.as_str().unwrap());
    linked.wait_for("#history-position", "2 of 2");
    linked.wait_for("#history-diagram .op.current", "r -> 7");
}

#[test]
fn many_processes_share_a_few_lanes_above_the_values_of_their_node() {
    let mut operations = vec![
        ("n1", "write", 1, "ok", 0..5),
        ("n1", "write", 2, "ok", 10..15),
        ("n2", "read", 1, "ok", 20..25),
    ];
    operations.extend((30..90).map(|time| ("n2", "write", time, "info", time..time + 500)));
    operations.extend([("n2", "read", 2, "ok", 700..720), ("n2", "read", 2, "ok", 710..730)]);
    let mut events = Vec::new();
    for (process, (node, f, value, outcome, span)) in operations.into_iter().enumerate() {
        events.extend([("invoke", span.start), (outcome, span.end)].map(|(kind, time)| {
            json!({ "process": process, "node": node, "type": kind, "f": f, "value": value, "time": time })
        }));
    }
    events.sort_by_key(|event| event["time"].as_u64());
    let lines: Vec<String> = events.iter().map(ToString::to_string).collect();
    let (mut tab, _directory) = open(&lines.join("\n"), "register");
    tab.click("#why a", "Show in the history");
    for part in ["#history-details", "svg.witness"] {
        tab.wait_for(part, "0.000000020–0.000000025 s");
    }
    tab.click("#history-scope", "Show all operations");
    tab.wait_for("#history-scope", "Show the evidence");
    assert_eq!(tab.count(".canvas .op"), 65);
    let all = |selector: &str, field: &str| {
        format!("[...document.querySelectorAll({selector:?})].map((it) => it.{field})")
    };
    assert_eq!(tab.evaluate(&format!("new Set({}).size", all(".canvas .op", "offsetTop"))), 3);
    assert_eq!(tab.evaluate(&all(".seen[data-node=n2]", "textContent")), json!(["1", "2"]));
}

#[test]
fn a_long_key_leads_to_its_other_operations_and_a_filter_outlasts_a_change_of_key() {
    let stale = [("write", "x", 1), ("write", "x", 2), ("read", "x", 1), ("read", "invented", 9)];
    let operations = stale.into_iter().chain([("read", "x", 2); 400]);
    let mut lines = String::new();
    for (number, (f, key, value)) in operations.enumerate() {
        for (kind, time) in [("invoke", 10 * number), ("ok", 10 * number + 5)] {
            let event = json!({ "process": 0, "type": kind, "f": f, "key": key, "value": value, "time": time });
            lines += &(event.to_string() + "\n");
        }
    }
    let (mut tab, _directory) = open(&lines, "register");
    tab.click("#why a", "Show in the history");
    let select = |id: &str, text: &str| {
        let menu = format!("document.getElementById('{id}')");
        let index = format!("[...{menu}.options].findIndex((it) => it.text.startsWith('{text}'))");
        format!("{menu}.selectedIndex = {index}; {menu}.dispatchEvent(new Event('change'))")
    };
    tab.evaluate(&select("history-key", "x"));
    tab.wait_for("#history-details", "Stale read");
    tab.click("#history-scope", "Show all operations");
    tab.wait_for("#history-beyond", " later operations");
    tab.click("#history-beyond a", " later operations");
    tab.wait_for("#history-beyond", " earlier operations");

    tab.evaluate(&select("history-kind", "stale reads"));
    eventually("the filter's address", || tab.evaluate("location.hash.includes('stale')") == true);
    tab.evaluate(&select("history-key", "invented"));
    tab.wait_for("#history-unmatched", "This key has no stale reads.");
    tab.wait_for("#history-kind :checked", "stale reads");
}

#[test]
fn a_page_does_not_overwrite_a_history() {
    let scene = Scene::new();
    let file = scene.file("history.jsonl", &history());
    let said = say(&["check", &file, "--model", "register", "--html", &file]);
    assert_eq!(said.exit, 254, "{}", said.stderr);
    assert_eq!(fs::read_to_string(file).unwrap(), history());
}
