//! What a build server has of a run: exit codes, limits, `junit.xml`, the badge, what has changed.

use serde_json::Value;

use crate::scene::{Scene, text, workload};
use crate::support::{run_until_decided, splitbrain};

const PHASES: [&str; 4] =
    ["healthy: 1s", "{ partition: { isolate: n3 }, for: 8s }", "healthy: 2s", "settle: 5s"];

fn say(arguments: &[&str]) -> (i32, String) {
    let output = splitbrain().args(arguments).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn a_run_keeps_to_limits_and_is_compared_with_another() {
    let scene = Scene::new();
    let expected =
        workload(&PHASES).replace("convergent]", "convergent, available]").replace("n3", "leader")
            + "expect: [CP, writes-back<60s, lost=0]\n";
    let workload = scene.file("expected.yaml", &expected);
    let more = ["--set", "mode=majority", "--expect", "available(majority)>=50%"];
    let run = run_until_decided(&scene.results(), &workload, "reference", &more);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    let limits = run.verdict["limits"].as_array().unwrap();
    assert!(limits.len() == 3 && limits.iter().all(|limit| limit["result"] == "valid"));
    let junit = text(&run.folder.join("junit.xml"));
    assert!(junit.contains("failures=\"0\" errors=\"0\""), "{junit}");
    assert!(text(&run.folder.join("badge.svg")).contains("partitions: CP"));

    // Later more is asked of it, and then it is as it was.
    let folder = run.folder.to_string_lossy().into_owned();
    let (exit, said) = say(&["report", &folder, "--expect", "writes-back<1us"]);
    assert!(exit == 1 && said.contains("limit writes-back<1us violated: "), "{said}");
    assert!(said.contains(" --expect 'writes-back<1us'\n"), "the replay lacks the limit: {said}");
    assert_eq!(say(&["report", &folder, "--expect", "AP"]).0, 1);
    assert_eq!(say(&["report", &folder, "--expect", "AP", "--expect", "CP"]).0, 0);
    assert_eq!(say(&["report", &folder]).0, 0);

    let (exit, said) = say(&["compare", &folder, &folder]);
    assert!(exit == 0 && said.contains("CAP: CP in both runs. Same inputs."), "{said}");
    let (exit, said) = say(&["compare", &folder, &folder, "--json"]);
    let said: Value = serde_json::from_str(&said).unwrap();
    assert_eq!((exit, &said["verdicts"][1]), (0, &"CP".into()), "{said:#}");
    scene.assert_nothing_is_left();
}
