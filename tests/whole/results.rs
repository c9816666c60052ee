//! Every kind of result has the notes of its parts in every output, and `report` opens each.

use std::fs;
use std::path::Path;

use quick_junit::{Report, TestCaseStatus};
use serde_json::Value;

use crate::scene::{Scene, text};
use crate::support::splitbrain;

/// Only the analysis of a run gives the warning [`UNTESTED`].
const CLIENTS: &str = "type: register, keys: 2, clients: 2, rate: 50/s, check: [linearizable]";
const UNTESTED: &str = "no write was retried";
const PHASES: &str = "phases: [healthy: 1s, { pause: n1, for: 300ms }, healthy: 1s, settle: 5s]";

fn scene() -> Scene {
    let (scene, target) = (Scene::new(), "target: reference, set: { mode: single }");
    let retried = format!("{CLIENTS}, retries: 1, timeout: 5s");
    scene.file("one.yaml", &format!("{{ {target}, {retried}, {PHASES} }}"));
    scene.file("plain.yaml", &format!("{{ {target}, {CLIENTS}, phases: [healthy: 1s] }}"));
    let workloads = format!("workloads: {{ a: {{ {CLIENTS} }}, b: {{ {retried} }} }}");
    scene.file("two.yaml", &format!("{{ {target}, {workloads}, {PHASES} }}"));
    scene.file("three.yaml", "extends: reference\nnodes: 3");
    scene
}

/// Returns the standard output and the standard error.
#[track_caller]
fn run(scene: &Scene, line: &str, exit: i32) -> (String, String) {
    let mut command = splitbrain();
    command.args(line.split(' ')).current_dir(scene.path()).env("SPLITBRAIN_DETAIL", "brief");
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(exit), "{line}: {output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn junit(directory: &Path) -> Report {
    Report::deserialize_from_str(&text(&directory.join("junit.xml"))).unwrap()
}

fn without_markup(page: &str) -> String {
    let page = page.replace("<code>", "`").replace("</code>", "`");
    page.replace("&#39;", "'").replace("&#34;", "\"").replace("&quot;", "\"")
}

#[test]
#[ignore = "long: make test-all"]
fn every_kind_of_result_has_the_notes_of_its_parts_in_every_output() {
    let audit = "audit -t three.yaml --set n=4 --only disk";
    for (line, directory, [json, page], note) in [
        ("run one.yaml", "one-reference/latest", ["summary.json", "report.html"], UNTESTED),
        ("run two.yaml", "two-reference/latest", ["summary.json", "report.html"], UNTESTED),
        (
            "run two.yaml --soak 5s",
            "two-reference/latest",
            ["summary.json", "report.html"],
            UNTESTED,
        ),
        ("run plain.yaml one.yaml", "suite", ["suite.json", "index.html"], UNTESTED),
        ("run one.yaml --times 2", "suite", ["suite.json", "index.html"], UNTESTED),
        ("hunt one.yaml --for 1s", "hunt", ["hunt.json", "hunt.html"], UNTESTED),
        (audit, "audit-three/latest", ["audit.json", "audit.html"], "`n=4` is not applied"),
    ] {
        let scene = scene();
        let printed: Value =
            serde_json::from_str(&run(&scene, &format!("{line} --json"), 0).0).unwrap();
        // Only a hunt names its own directory.
        let own = printed["origin"]["directory"].as_str().unwrap_or_default();
        let directory = scene.results().join(directory).join(own);
        let stored: Value = serde_json::from_str(&text(&directory.join(json))).unwrap();
        assert_eq!(printed, stored, "{line}");
        assert_eq!(stored["outcome"]["status"], "pass", "{line}");
        assert_eq!(stored["workloads"]["b"].is_object(), line.contains("two.yaml"), "{line}");
        let caveats: Vec<String> = serde_json::from_value(stored["caveats"].clone()).unwrap();
        assert_eq!(caveats.iter().filter(|it| it.contains(note)).count(), 1, "{line}: {caveats:?}");

        let files = [page, "junit.xml"].map(|name| directory.join(name));
        let written = files.each_ref().map(|file| text(file));
        files.iter().for_each(|file| fs::remove_file(file).unwrap());
        let screen = run(&scene, &format!("report {}", directory.display()), 0).0;
        assert_eq!(text(&files[1]), written[1], "{line}");
        assert_eq!(screen.matches(note).count(), 1, "{line}: {screen}");
        if line.starts_with("hunt") {
            let headline = stored["outcome"]["headline"].as_str().unwrap();
            assert!(headline.contains(", seed") && screen.contains(headline), "{screen}");
        }

        let suites = junit(&directory).test_suites;
        let properties = suites.iter().flat_map(|it| &it.properties);
        let properties = Vec::from_iter(properties.map(|it| it.value.as_str())).join("\n");
        for output in
            [screen, without_markup(&written[0]), without_markup(&text(&files[0])), properties]
        {
            for caveat in &caveats {
                // A part's own output does not name the part.
                let words = caveat.split(" (").next().unwrap().trim_end_matches('.');
                assert!(output.contains(words), "{line}: `{words}` is not in {output}");
            }
        }
        assert!(suites.iter().flat_map(|it| &it.test_cases).all(|it| it.time.is_some()), "{line}");
    }
}

#[test]
fn a_failed_suite_opens_again_and_its_junit_text_says_what_to_do() {
    let scene = scene();
    let fields = "target: reference, retries: 1, set: { mode: single, bug: stale-cache }";
    scene.file("bad.yaml", &format!("{{ {fields}, {CLIENTS}, phases: [healthy: 3s] }}"));
    let screen = run(&scene, "run bad.yaml --times 2 --at-once 2", 1).0;
    assert_eq!(screen.matches(UNTESTED).count(), 1, "{screen}");
    assert!(run(&scene, "report", 1).1.contains("`splitbrain report results/suite`"));

    let moved = scene.path().join("moved");
    fs::rename(scene.results(), &moved).unwrap();
    let again = run(&scene, "report moved/suite", 1).0;
    assert_eq!(again.lines().last(), screen.lines().last());
    let page = again.lines().find_map(|it| it.strip_prefix("report     ")).unwrap();
    assert!(page.starts_with("moved/") && scene.path().join(page).is_file(), "{again}");

    for (number, suite) in (1..).zip(junit(&moved.join("suite")).test_suites) {
        assert!(suite.name.starts_with(&format!("bad.yaml, run {number}: ")), "{:?}", suite.name);
        let TestCaseStatus::NonSuccess { message: Some(reason), description: Some(text), .. } =
            &suite.test_cases[0].status
        else {
            panic!("{suite:?}")
        };
        for part in [reason.as_str(), UNTESTED, "reproduce: splitbrain run "] {
            assert!(text.contains(part), "{part}: {text:?}");
        }
    }
    run(&scene, "run plain.yaml --times 1 --seed 7", 0);
    assert!(
        junit(&scene.results().join("suite")).test_suites[0]
            .name
            .starts_with("plain.yaml, seed 7: ")
    );
}
