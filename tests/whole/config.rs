//! What real servers report about their configuration.

use std::collections::BTreeSet;
use std::fs;

use serde_json::{Value, json};
use splitbrain_targets::TARGETS;

use crate::scene::Scene;
use crate::support::{is_missing, run};

/// What each test gives to a target, and how its servers report their settings.
fn cases() -> Value {
    serde_yaml::from_str(&fs::read_to_string("tests/whole/config.yaml").unwrap()).unwrap()
}

/// The case's `report`, or else the recipe's `read-back` commands. Empty if there is neither.
fn report_command(target: &str, case: &Value) -> String {
    let recipe: Value =
        serde_yaml::from_str(splitbrain_targets::target(target).unwrap().recipe).unwrap();
    let services = recipe["options"].as_object().into_iter().flatten();
    let commands = Vec::from_iter(services.filter_map(|(_, it)| it["read-back"].as_str()));
    case["report"].as_str().map_or(commands.join("\n"), String::from)
}

/// Runs a target with these further fields. Returns the settings of its first two nodes at the start, and
/// after the fault if there is one.
fn settings(
    target: &str,
    case: &Value,
    mut fields: Value,
    fault: Option<Value>,
) -> Vec<BTreeSet<String>> {
    let scene = Scene::new();
    fields["extends"] = target.into();
    fields["files"]["report.sh"] =
        format!("set -e -o pipefail\n{}", report_command(target, case)).into();
    let report = |step: usize| {
        ["n1", "n2"].map(|node| {
            let path = scene.path().join(format!("{step}-{node}"));
            let command =
                format!("until bash {{data}}/report.sh > {}; do sleep 1; done", path.display());
            json!({ "run": { "node": node, "command": command, "undo": "true" }, "for": "1s" })
        })
    };
    let mut phases = vec![json!({ "healthy": "1s" })];
    phases.extend(report(0));
    if let Some(fault) = &fault {
        phases.extend([
            fault.clone(),
            json!({ "healthy": case["recovery"].as_str().unwrap_or("3s") }),
        ]);
        phases.extend(report(1));
    }
    phases.push(json!({ "healthy": "1s" }));
    let mut workload = cases()["workload"].take();
    workload["phases"] = phases.into();
    workload
        .as_object_mut()
        .unwrap()
        .extend(case["workload"].as_object().cloned().unwrap_or_default());
    let files =
        [("w.yaml", workload), ("t.yaml", fields)].map(|it| scene.file(it.0, &it.1.to_string()));
    let run = run(&scene.results(), &files[0], &files[1], &[]);
    let volatile = regex_lite::Regex::new(cases()["volatile"].as_str().unwrap()).unwrap();
    let read = |step| {
        let of_node = |node| {
            let text =
                fs::read_to_string(scene.path().join(format!("{step}-{node}"))).unwrap_or_default();
            assert!(!text.is_empty() && run.exit < 254, "{target}: {}", run.story());
            Vec::from_iter(
                text.lines().filter(|it| !volatile.is_match(it)).map(|it| format!("{node}: {it}")),
            )
        };
        ["n1", "n2"].into_iter().flat_map(of_node).collect()
    };
    (0..=usize::from(fault.is_some())).map(read).collect()
}

/// `SPLITBRAIN_TARGETS` selects some targets, separated by commas.
fn is_selected(target: &str) -> bool {
    std::env::var("SPLITBRAIN_TARGETS").map_or(true, |all| all.split(',').any(|it| it == target))
        && !is_missing(target)
}

#[track_caller]
fn assert_same(target: &str, reports: &[BTreeSet<String>]) {
    let differences = Vec::from_iter(reports[0].symmetric_difference(&reports[1]));
    assert!(differences.is_empty(), "{target}: {differences:#?}");
    println!("{target}: {} lines agree", reports[0].len());
}

#[test]
#[ignore = "long: make test-all"]
fn a_file_means_the_same_as_when_the_server_reads_it_directly() {
    for (target, case) in
        cases()["files"].as_object().unwrap().iter().filter(|it| is_selected(it.0))
    {
        let (mut direct, mut through) = (case["fields"].clone(), case["fields"].clone());
        for (service, file) in case["config"].as_object().unwrap() {
            let text = file["text"].as_str().unwrap();
            through["config"][service] = text.into();
            let frame = file["frame"].as_str().unwrap_or("{inherited}\nTEXT");
            let whole = frame.replace("TEXT", &text.replace('{', "{{").replace('}', "}}"));
            match file["path"].as_str() {
                Some(path) => direct["files"][path] = whole.into(),
                None => direct["flags"] = text.into(),
            }
        }
        assert_same(target, &[direct, through].map(|it| settings(target, case, it, None)).concat());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn settings_survive_a_kill_of_all_nodes() {
    for target in TARGETS.iter().map(|it| it.name) {
        let case = &cases()["restarts"][target];
        if !report_command(target, case).is_empty() && is_selected(target) {
            let kill = json!({ "kill": "all", "for": "1s" });
            assert_same(target, &settings(target, case, case["fields"].clone(), Some(kill)));
        }
    }
}

#[test]
fn only_the_server_gets_the_stop_signal_of_a_command() {
    let scene = Scene::new();
    let server = "import signal, subprocess, sys\n\
                  child = subprocess.Popen(['sleep', '600'])\n\
                  def stop(*_):\n    try: child.wait(0.2)\n    except Exception: sys.exit('the child still runs')\n\
                  signal.signal(signal.SIGUSR1, stop)\nsignal.pause()\n";
    let target = json!({
        "extends": "reference",
        "stop-signal": "SIGUSR1",
        "files": { "server.py": server },
        "start": "({inherited}) & python3 server.py; true",
    });
    let workload =
        "type: register\nrate: 10/s\nphases: [healthy: 2s, { stop: n1, for: 1s }, healthy: 1s]";
    let run = run(
        &scene.results(),
        &scene.file("w.yaml", workload),
        &scene.file("t.yaml", &target.to_string()),
        &[],
    );
    assert!(run.log_of("n1").contains("the child still runs"), "{}", run.story());
    let faults = fs::read_to_string(run.folder.join("faults.jsonl")).unwrap();
    assert!(faults.contains("exited on the stop signal"), "{faults}");
}
