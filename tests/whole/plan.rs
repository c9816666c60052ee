//! What is said without running anything: plans, lists, the doctor, and what is refused.

use std::path::Path;

use serde_json::Value;

use crate::manual::{block, blocks, section};
use crate::scene::{Scene, text, workload};
use crate::support::{run, splitbrain};

const PHASES: [&str; 3] = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 3s }", "settle: 2s"];

/// What a command said.
pub struct Said {
    pub exit: i32,
    pub stdout: String,
    pub stderr: String,
}

/// At the default width.
pub fn say(arguments: &[&str]) -> Said {
    let output = splitbrain().env_remove("SPLITBRAIN_COLUMNS").args(arguments).output().unwrap();
    Said {
        exit: output.status.code().unwrap(),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

/// Returns the plan.
fn plan_without_warnings(workload: &str) -> String {
    let scene = Scene::new();
    let file = scene.file("mine.yaml", workload);
    let Said { exit, stdout, stderr } = say(&["plan", &file, "--target", "etcd"]);
    let printed = stdout + &stderr;
    assert_eq!(exit, 0, "{printed}");
    assert!(!printed.contains("note:") && !printed.contains("warning:"), "{printed}");
    printed
}

#[test]
fn the_workload_of_the_readme_plans_without_warnings() {
    let workload = block(include_str!("../../README.md"), "yaml");
    assert!(plan_without_warnings(workload).contains("durable"));
}

#[test]
fn every_step_of_the_workload_guide_plans_without_warnings() {
    let guide = section(include_str!("../../docs/start.md"), "## Write a workload");
    let [first, phases, checks] = blocks(guide, "yaml")[..] else { panic!("expected three steps") };
    let second = first.split_once("phases:").unwrap().0.to_string() + phases;
    assert!(plan_without_warnings(first).contains("linearizable"));
    assert!(plan_without_warnings(&second).contains("kill"));
    assert!(plan_without_warnings(&(second + checks)).contains("failover<10s"));
}

#[test]
fn the_long_plan_says_how_a_command_connects() {
    for (target, part) in [
        ("postgres", "connection port 5432, user postgres, database postgres"),
        ("etcd", "connection port 2379 "),
        ("redis-sentinel", "connection port 6379 "),
        ("redis-sentinel", "port 26379, group `main`"),
    ] {
        let Said { stdout, .. } = say(&["plan", "register", "--target", target, "-v"]);
        let words = Vec::from_iter(stdout.split_whitespace()).join(" ");
        assert!(words.contains(part), "{stdout}");
    }
}

#[test]
fn an_unwritable_results_directory_is_named_with_the_remedy() {
    let scene = Scene::new();
    let results = scene.file("a-file", "");
    for command in ["run register", "audit", "hunt", "demo"] {
        let mut arguments = Vec::from_iter(command.split(' '));
        if command != "demo" {
            arguments.extend(["--target", "reference"]);
        }
        arguments.extend(["--results", &results]);
        let Said { exit, stderr, .. } = say(&arguments);
        assert!(exit > 2 && stderr.contains("cannot write results to"), "{command}: {stderr}");
        assert!(stderr.contains("`--results`"), "{command}: {stderr}");
    }
}

#[test]
fn published_findings_and_their_controls_can_be_planned() {
    let findings = names(&["list", "workloads", "--json"]);
    let findings = findings.iter().filter(|name| name.starts_with("findings/"));
    let planned = findings.map(|name| {
        let plan = say(&["plan", name]);
        assert_eq!(plan.exit, 0, "{name}: {}", plan.stderr);
        if say(&["show", "workload", name]).stdout.contains("\ncontrol:") {
            let control = say(&["plan", name, "--control"]);
            assert_eq!(control.exit, 0, "{name}: {}", control.stderr);
            assert_ne!(plan.stdout, control.stdout, "{name}");
        }
    });
    assert!(planned.count() > 3);
}

#[test]
fn a_plan_shows_the_exact_rules_and_starts_nothing() {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    let elsewhere = scene.path().join("elsewhere");
    std::fs::create_dir(&elsewhere).unwrap();
    let brief = say(&["plan", &workload, "--target", "reference"]).stdout;
    assert!(brief.contains("isolate n3\n") && !brief.contains("iptables"), "{brief}");
    let mut command = splitbrain();
    command.args(["plan", &workload, "--target", "reference", "--seed", "7", "--rules"]);
    command.current_dir(&elsewhere);
    let mut plan = scene.start_as(command);
    assert_eq!(plan.end(), 0, "{}", plan.stderr());
    let said = plan.stdout();
    let rules: Vec<&str> = said
        .lines()
        .skip_while(|line| !line.contains("isolate n3:"))
        .skip(1)
        .take_while(|line| line.starts_with("        "))
        .collect();
    let expected = "
        n1 iptables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s 10.77.0.3 -m comment --comment \"n3 -> n1\" -j DROP
          COMMIT
        n1 ip6tables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s fd77::3 -m comment --comment \"n3 -> n1\" -j DROP
          COMMIT
        n2 iptables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s 10.77.0.3 -m comment --comment \"n3 -> n2\" -j DROP
          COMMIT
        n2 ip6tables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s fd77::3 -m comment --comment \"n3 -> n2\" -j DROP
          COMMIT
        n3 iptables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s 10.77.0.1 -m comment --comment \"n1 -> n3\" -j DROP
          -A SPLITBRAIN -s 10.77.0.2 -m comment --comment \"n2 -> n3\" -j DROP
          COMMIT
        n3 ip6tables-restore
          *filter
          :SPLITBRAIN - [0:0]
          -I INPUT 1 -j SPLITBRAIN
          -A SPLITBRAIN -s fd77::1 -m comment --comment \"n1 -> n3\" -j DROP
          -A SPLITBRAIN -s fd77::2 -m comment --comment \"n2 -> n3\" -j DROP
          COMMIT";
    assert_eq!(rules, expected.lines().skip(1).collect::<Vec<_>>(), "{said}");
    assert_eq!(std::fs::read_dir(&elsewhere).unwrap().count(), 0);
    scene.assert_nothing_is_left();
}

fn entries(arguments: &[&str]) -> Vec<Value> {
    let said = say(arguments);
    assert_eq!(said.exit, 0, "{}", said.stderr);
    serde_json::from_str(&said.stdout).unwrap()
}

fn names(arguments: &[&str]) -> Vec<String> {
    let name = |entry: Value| entry["name"].as_str().unwrap().to_string();
    entries(arguments).into_iter().map(name).collect()
}

#[test]
fn everything_that_there_is_can_be_listed() {
    for (what, some) in [
        ("targets", "etcd"),
        ("workloads", "register"),
        ("faults", "partition: ring"),
        ("checkers", "linearizable"),
        ("types", "queue"),
        ("metrics", "uptime"),
        ("figures", "uptime"),
    ] {
        let said = say(&["list", what]);
        assert_eq!(said.exit, 0, "{}", said.stderr);
        for name in names(&["list", what, "--json"]) {
            assert!(said.stdout.lines().any(|line| line.starts_with(&name)), "{name}");
        }
        assert!(said.stdout.lines().any(|line| line.starts_with(some)), "{}", said.stdout);
        assert!(said.stdout.lines().all(|line| line.chars().count() <= 80), "{}", said.stdout);
    }
    assert!(names(&["list", "targets", "etcd", "--json"]).contains(&"read".to_string()));
    let said = say(&["list", "dishes"]);
    assert_eq!(said.exit, 254);
    assert!(said.stderr.contains("targets, workloads, faults, checkers"), "{}", said.stderr);
}

#[test]
fn the_doctor_says_what_this_machine_allows() {
    let scene = Scene::new();
    let said = say(&["doctor"]);
    let checks: Vec<Value> = serde_json::from_str(&say(&["doctor", "--json"]).stdout).unwrap();
    let status = |name: &str| {
        let check = checks.iter().find(|check| check["name"] == name).expect(name);
        check["status"].as_str().unwrap().to_string()
    };
    // The other tests run clusters here, so these have to be in order.
    for name in ["user namespaces", "ip", "iptables", "ip6tables", "rehearsal"] {
        assert_eq!(status(name), "ok", "{}", said.stdout);
        assert!(said.stdout.contains(name), "{}", said.stdout);
    }
    assert_eq!(said.exit, 0, "{}", said.stdout);
    scene.assert_nothing_is_left();
}

#[test]
fn a_recorded_run_is_reported_and_run_again() {
    let scene = Scene::new();
    let phases = ["healthy: 1s", "{ partition: { isolate: one }, for: 3s }", "settle: 2s"];
    let workload = scene.workload(&phases);
    let first = run(&scene.results(), &workload, "reference", &[]);
    assert!(first.exit <= 2, "{}", first.story());
    let files = ["verdict.json", "findings.json", "junit.xml"];
    let of = |folder: &Path| files.map(|file| text(&folder.join(file)));
    let before = of(&first.folder);
    for file in files {
        std::fs::remove_file(first.folder.join(file)).unwrap();
    }
    let again = say(&["report", &first.folder.to_string_lossy()]);
    assert_eq!(again.exit, first.exit, "{}", again.stderr);
    let printed = again.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(printed.contains(first.verdict["outcome"]["headline"].as_str().unwrap()), "{printed}");
    assert_eq!(of(&first.folder), before);

    // From elsewhere, by the command that the report names, though the workload's file is gone.
    std::fs::remove_file(&workload).unwrap();
    let command = format!("splitbrain run {}", first.folder.display());
    assert!(text(&first.folder.join("junit.xml")).contains(&command), "{command}");
    let latest = first.folder.with_file_name("latest");
    let mut command = splitbrain();
    command.args(["run".as_ref(), latest.as_os_str(), "--results".as_ref()]);
    command.arg(scene.results()).current_dir("/");
    let mut second = scene.start_as(command);
    assert!(second.end() <= 2, "{}", second.stderr());
    assert_ne!(second.run(), first.folder);
    let cut = |folder: &Path| {
        let line: Value = serde_json::from_str(&text(&folder.join("partitions.jsonl"))).unwrap();
        line["name"].clone()
    };
    assert_eq!(cut(&second.run()), cut(&first.folder));
}

#[test]
fn every_mistake_of_a_workload_is_named_at_once_and_nothing_is_started() {
    let scene = Scene::new();
    let bad = workload(&["healthy: 2", "{ partition: { isolate: n9 }, for: 3s }"])
        .replace("keys: 4", "keys: none\ncolour: blue")
        .replace("cas: 2", "delete: 2");
    let file = scene.file("bad.yaml", &bad);
    let mut run = scene.start(&["run", &file, "--target", "reference", "--set", "mode=perfect"]);
    assert_eq!(run.end(), 254, "{}", run.stderr());
    let said = run.stderr();
    for mistake in ["`2` has no unit", "n9", "colour", "delete", "none", "perfect"] {
        assert!(said.contains(mistake), "{mistake}: {said}");
    }
    assert!(said.contains("bad.yaml:3:"), "{said}");
    assert!(said.contains("errors; nothing was started"), "{said}");
    assert!(!scene.results().exists());
    scene.assert_nothing_is_left();
    let said = say(&["run", &file, "--target", "oracle"]);
    assert_eq!(said.exit, 254);
    let words = Vec::from_iter(said.stderr.split_whitespace()).join(" ");
    assert!(words.contains("built-in target: reference,"), "{words}");
}

/// The lines of the default output on both streams.
fn brief(arguments: &[&str]) -> String {
    let mut command = splitbrain();
    command.env_remove("SPLITBRAIN_COLUMNS");
    let output = command.env("SPLITBRAIN_DETAIL", "brief").args(arguments).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn an_ordinary_plan_fits_one_screen() {
    for workload in ["register", "queue", "kill", "slow-links"] {
        let text = brief(&["plan", workload, "--target", "etcd"]);
        assert!(text.lines().count() < 24 && text.lines().all(|it| it.len() <= 80), "{text}");
    }
}

#[test]
fn the_brief_plan_has_everything_that_affects_an_existing_cluster() {
    let scene = Scene::new();
    let pauses = String::from_iter((1..=6).map(|it| format!("{{ pause: n1, for: {it}s }}, ")));
    let workload = format!("type: register\nphases: [healthy: 1s, {pauses}healthy: 5s]");
    let plan = ["plan", &scene.file("w.yaml", &workload), "--target", "etcd"];
    assert!(brief(&plan).contains("and 2 more"));
    let servers = [(); 3].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let addresses = servers.each_ref().map(|it| it.local_addr().unwrap().to_string());
    let text = brief(&[&plan[..], &["--attach", &addresses.join(",")]].concat());
    for part in ["pause n1 for 6s", &addresses[2], "prefix `splitbrain-`", "as root"] {
        assert!(text.contains(part), "{part}: {text}");
    }
}
