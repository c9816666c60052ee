//! Requests, responders and retries in the reports.

use splitbrain_store::REQUESTS;
use splitbrain_support::text;

use super::*;

struct Reports {
    data: RunData,
    terminal: String,
    page: String,
    findings: Value,
    summary: Value,
}

/// A run that loses writes and allows retries. Each operation for which `line` returns an object has that line.
fn reports(line: impl Fn(&Value) -> Value) -> Reports {
    let recording =
        Recording { forgets: true, promise: Some("no <order> is lost"), ..partitioned() };
    let mut plan = recording.plan();
    plan.workload.load.retries = 2;
    let results = tempfile::tempdir().unwrap();
    let folder = RunFolder::for_run(results.path(), &plan).unwrap();
    recording.write(&folder);
    let invocations = recording.history().into_iter().filter(|it| it["type"] == "invoke");
    let lines = String::from_iter(invocations.filter_map(|event| {
        let mut line = line(&event);
        line.as_object_mut()?.insert("operation".into(), event["index"].clone());
        Some(format!("{line}\n"))
    }));
    folder.write(REQUESTS, lines.as_bytes()).unwrap();
    let data = conclude(&folder, plan).unwrap().workloads.into_worst();
    Reports {
        terminal: terminal(&data, Screen::PLAIN),
        page: fs::read_to_string(folder.report()).unwrap(),
        findings: folder.read_json(FINDINGS).unwrap(),
        summary: folder.read_json(SUMMARY).unwrap(),
        data,
    }
}

#[test]
fn a_counterexample_shows_the_promise_and_every_attempt_as_text() {
    let Reports { terminal, page, findings, summary, .. } = reports(|event| {
        let response = format!("200 <img>\u{1b}[2J\n{}", "字".repeat(200));
        match event["f"] == "write" {
            true => json!({"retries": 2, "omitted": 3, "exchanges": [
                {"node": "n1", "request": "PUT /k"},
                {"retry": 2, "node": "n1", "request": "PUT /k", "response": "201"},
            ]}),
            false => {
                json!({"exchanges": [{"node": "n1", "request": "GET /k", "response": response}]})
            }
        }
    });
    for part in [
        "Promise: no <order> is lost",
        "ok, 2 retries",
        "n1: PUT /k -> no response",
        "(3 more requests not recorded)",
        "retry 2, n1: PUT /k -> 201",
        "-> 200 <img> [2J",
        "字…",
        "6,000 retries of 3,000 indeterminate writes",
    ] {
        assert!(terminal.contains(part), "{part}: {terminal}");
    }
    let mut indented = terminal.lines().filter(|it| it.starts_with("  "));
    assert!(
        indented.all(|it| text::columns(it) <= 80) && !terminal.contains("not tested"),
        "{terminal}"
    );
    assert!(
        page.contains("<samp>200 &lt;img&gt;") && page.contains("</b> no &lt;order&gt; is lost")
    );
    assert!(!page.contains("<img>") && !page.contains('\u{1b}'));
    assert_eq!(findings[0]["requests"][0]["exchanges"][1]["response"], "201");
    assert_eq!(summary["retries"]["total"], 6_000);
}

#[test]
fn the_responder_is_named_but_availability_is_that_of_the_clients_node() {
    let direct = reports(|_| Value::Null);
    assert!(direct.terminal.contains("Warning: no write was retried"), "{}", direct.terminal);
    assert!(!direct.terminal.contains("size limit"));
    let read = direct.data.worst_witness().unwrap().operations.last().unwrap();
    let leader = NODES.into_iter().find(|it| read.node.as_deref() != Some(*it)).unwrap();

    let Reports { data, terminal, summary, .. } =
        reports(|_| json!({"responder": leader, "over_limit": true}));
    let witness = data.worst_witness().unwrap();
    assert!(witness.operations.iter().all(|it| it.node.as_deref() == Some(leader)));
    for node in NODES {
        assert_eq!(terminal.contains(&format!("{node} served r ->")), node == leader, "{terminal}");
        assert_eq!(witness.sentence.contains(node), node == leader, "{terminal}");
    }
    assert!(data.availability == direct.data.availability);
    assert_eq!(data.verdict.kind, direct.data.verdict.kind);
    assert!(terminal.contains("requests.jsonl reached its size limit"), "{terminal}");
    assert_eq!(summary["requests_truncated"], true);
}
