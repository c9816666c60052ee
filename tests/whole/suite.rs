//! `run` and `plan` with several workloads.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;
use quick_junit::Report;

use crate::released::assert_keeps_names;
use crate::scene::{Scene, text};
use crate::support::splitbrain;

const WORKLOAD: &str = "target: reference\ntype: register\nkeys: 2\nclients: 2\nrate: 50/s\n\
                        phases: [healthy: 1s]\ncheck: [linearizable]\nset: { mode: single }\n";

fn scene_with(files: &[(&str, &str)]) -> Scene {
    let scene = Scene::new();
    fs::create_dir_all(scene.path().join("tests/sub")).unwrap();
    for (name, content) in files {
        scene.file(&format!("tests/{name}"), content);
    }
    scene
}

/// Returns the standard error, followed by the standard output.
#[track_caller]
fn run(scene: &Scene, line: &str, exit: i32) -> String {
    let mut command = splitbrain();
    command.args(line.split(' ')).current_dir(scene.path()).env("SPLITBRAIN_DETAIL", "brief");
    let output = command.output().unwrap();
    let printed = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
    assert_eq!(output.status.code(), Some(exit), "{line}: {printed}");
    printed
}

fn junit(scene: &Scene) -> Report {
    Report::deserialize_from_str(&text(&scene.results().join("suite/junit.xml"))).unwrap()
}

#[test]
fn a_directory_has_one_outcome_one_junit_file_and_one_page() {
    let scene = scene_with(&[
        ("a.yaml", &WORKLOAD.replace("single", "majority")),
        ("broken.yaml", &WORKLOAD.replace("reference", "target.yaml")),
        ("sub/a.yaml", &format!("{WORKLOAD}command: echo ran >> log; exit 7")),
        ("target.yaml", "extends: reference\nstart: exit 3"),
    ]);
    let printed = run(&scene, "run tests --set mode=single", 1);
    let last = printed.lines().last().unwrap();
    assert!(last.starts_with("FAIL  1 of 3 runs failed, 1 with an error"), "{printed}");
    for row in ["✓ a.yaml", "? broken.yaml", "✗ sub/a.yaml"] {
        assert!(printed.contains(row), "{printed}");
    }
    assert!(printed.contains("    ! `mode=majority` is not applied"), "{printed}");
    assert!(printed.contains("--command-dir"), "{printed}");
    let junit = junit(&scene);
    assert_eq!((junit.test_suites.len(), junit.failures), (3, 1));
    let page = text(&scene.results().join("suite/index.html"));
    let mut properties = junit.test_suites[0].properties.iter();
    assert!(
        properties.any(|it| it.value.contains("is not applied")) && page.contains("is not applied")
    );
    let links = page.split("href=\"../").skip(1).map(|it| it.split('"').next().unwrap());
    assert_eq!(links.filter(|it| scene.results().join(it).exists()).count(), 3);
    assert_eq!(run(&scene, "list runs", 0).matches("ERROR").count(), 1);

    for replay in ["run results/a-reference/latest", "run tests/a.yaml results/a-reference/latest"]
    {
        assert!(run(&scene, replay, 254).contains("never executed"));
    }
    assert_eq!(text(&scene.path().join("tests/sub/log")), "ran\n");
    assert!(!scene.results().join("suite/junit.xml").exists(), "it outlived a rejected suite");
}

#[test]
fn a_suite_keeps_the_json_keys_and_junit_names_of_its_release() {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/runs/a2de69f-suite");
    let scene = Scene::new();
    let files = ["passes.yaml", "fails.yaml"].map(|it| scene.file(it, &text(&released.join(it))));
    let mut started = scene.start(&["run", &files[0], &files[1], "--seed", "1", "--json"]);
    assert_eq!(started.end(), 1, "{}", started.stderr());
    assert_keeps_names(&released.join("printed.json"), &scene.path().join("stdout"));
    assert_keeps_names(&released.join("suite/junit.xml"), &scene.results().join("suite/junit.xml"));
}

#[test]
fn an_invalid_suite_starts_nothing() {
    let scene = scene_with(&[("a.yaml", WORKLOAD), ("t.yaml", "extends: reference")]);
    assert!(run(&scene, "plan tests", 0).ends_with("Valid: 1 workload.\n"));
    for (line, error) in [
        ("run tests/sub", "no workload files"),
        ("run tests --show-requests", "only a single run"),
        ("run tests --cuts-per-year 1", "only a single run"),
        ("run tests --control", "no `control`"),
        ("run tests none.yaml", "1 of 2 workloads cannot run"),
        ("run tests/a.yaml tests/t.yaml", "--target tests/t.yaml"),
    ] {
        assert!(run(&scene, line, 254).contains(error), "{line}");
    }
    scene.file("tests/b.yaml", &WORKLOAD.replace("phases", "phasse"));
    scene.file("tests/sub/c.yaml", "type: [");
    assert!(run(&scene, "run tests", 254).contains("tests/b.yaml, tests/sub/c.yaml"));
    assert!(!scene.results().exists());
}

#[test]
fn commands_run_one_at_a_time_and_an_interrupt_is_no_pass() {
    let workload = format!("{WORKLOAD}command: sleep 1; echo ran >> log; exec sleep 50");
    let scene = scene_with(&[("a.yaml", &workload), ("b.yaml", &workload)]);
    let mut command = splitbrain();
    command.args(["run", "tests"]).current_dir(scene.path());
    let mut started = scene.start_as(command);
    started.until("the first command", |_| scene.path().join("tests/log").exists());
    started.signal(Signal::SIGINT);
    assert_eq!(started.end(), 2, "{}", started.stdout());
    assert!(!scene.results().join("b-reference").exists());
    let suites = junit(&scene).test_suites;
    assert_eq!(Vec::from_iter(suites.iter().map(|it| it.errors > 0)), [true, true]);
    assert!(started.stdout().contains("1 unknown, 1 not completed"), "{}", started.stdout());
    assert!(text(&scene.results().join("suite/index.html")).contains("href=\"../a-reference/"));
    scene.assert_nothing_is_left();
}

#[test]
fn a_quiet_run_or_suite_prints_only_its_outcome() {
    let scene = scene_with(&[("a.yaml", WORKLOAD)]);
    for line in ["run tests -q", "run tests/a.yaml -q"] {
        let printed = run(&scene, line, 0);
        assert!(printed.starts_with("PASS") && printed.lines().count() == 1, "{printed}");
    }
}

#[test]
fn a_known_failure_passes_only_if_exactly_that_check_fails() {
    let known = format!("{WORKLOAD}name: Exits with 7\nknown-failure: command\ncommand: exit 7");
    let scene = scene_with(&[("a.yaml", &known), ("c.yaml.off", WORKLOAD)]);
    let printed = run(&scene, "run tests", 0);
    for file in ["suite.json", "index.html", "junit.xml"] {
        let written = text(&scene.results().join("suite").join(file));
        assert!(written.contains("c.yaml.off has "), "{written}");
    }
    assert!(printed.contains("Exits with 7: known failure of command"), "{printed}");
    assert!(text(&scene.results().join("suite/index.html")).contains("Exits with 7"));
    let page = text(&scene.results().join("a-reference/latest/report.html"));
    assert!(page.contains("so this failure does not fail a suite"));
    let report = junit(&scene);
    assert_eq!((report.failures, report.errors), (0, 0));
    assert!(run(&scene, "report results/a-reference/latest", 1).contains("Exits with 7"));

    let limit = "known-failure: p50<1us\nexpect: p50<1us";
    scene.file("tests/a.yaml", &known.replace("known-failure: command", limit));
    scene.file("tests/b.yaml", &format!("{WORKLOAD}known-failure: linearizable"));
    let printed = run(&scene, "run tests", 1);
    for headline in ["`command` is not a known failure", "`linearizable` did not fail"] {
        assert!(printed.contains(headline), "{printed}");
    }
    assert!(junit(&scene).test_suites.iter().all(|it| it.failures > 0));
}

#[test]
fn no_file_is_left_out_or_rejected_without_advice() {
    for (name, content, exit, advice) in [
        ("b.yaml", "extends: a.yaml\nconfig: { a: b }", 254, "Only targets can be extended"),
        ("b.yaml", "- { model: item }", 254, "`_b.yaml`"),
        ("b.yaml", "kind: Service\n---\nkind: Pod", 254, "`_b.yaml`"),
        ("b.yaml", &format!("{WORKLOAD}known-failure: sequential"), 254, "not a check or a limit"),
        ("b.yaml", &format!("{WORKLOAD}expect: fail"), 254, "`known-failure: linearizable`"),
        ("b.json", r#"{"phases": []}"#, 0, "b.json has `phases`, but is not run"),
    ] {
        let printed =
            run(&scene_with(&[("a.yaml", WORKLOAD), (name, content)]), "plan tests", exit);
        assert!(printed.contains(advice), "{printed}");
    }
    let scene = Scene::new();
    assert!(!run(&scene, "plan kill -t reference", 0).contains("`kill/`"));
    fs::create_dir(scene.path().join("kill")).unwrap();
    assert!(run(&scene, "plan kill -t reference", 0).contains("`kill/`"));
}
