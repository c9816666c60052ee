//! Targets that load: placeholders, settings, what is started, rows to measure, and every recipe of
//! the repository.

use std::path::Path;
use std::time::Duration;

use splitbrain_checkers::history::Function;
use splitbrain_checkers::verdict::Kind as Verdict;
use splitbrain_spec::{Behaviour, Process, ReadyProbe, RunRequest};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;

use super::super::{Able, Claim, Mistakes, Registry, Row, load_matrix, load_spec};
use super::{TARGET, WORKLOAD, built_in, good, registry, server, with};
use crate::cluster::recipe;
use crate::yaml::fields::Reader;

#[test]
fn what_runs_beside_a_server_is_started_in_the_order_of_the_file() {
    let target = with(
        TARGET,
        "start: ",
        "beside:\n  proxy: exec proxy {ip}\n  agent: exec agent {node}\nrestart: true\n\
         in-turn: true\nerrors: ['panic:']\nstart: ",
    );
    let target = good(WORKLOAD, &target, &[], None).target;
    let process = |name: &str, start: &str| Process { name: name.into(), start: start.into() };
    let expected = [process("proxy", "exec proxy 10.77.0.2"), process("agent", "exec agent n2")];
    assert_eq!(server(&target.nodes.all()[1]).beside, expected);
    assert!(server(&target.nodes.all()[1]).restart && target.in_turn);
    assert_eq!(server(&target.nodes.all()[1]).errors, ["panic:"]);
    let alone = good(WORKLOAD, TARGET, &[], None).target;
    assert!(!server(&alone.nodes.all()[1]).restart && !alone.in_turn);
}

#[test]
fn the_target_has_its_placeholders_filled_in() {
    let target = good(WORKLOAD, TARGET, &["read=serializable"], None).target;
    assert_eq!((target.name.as_str(), target.driver_name()), ("t", "http"));
    assert_eq!(target.driver_config, serde_json::json!({ "read": { "method": "GET" } }));
    assert_eq!(target.settings["read"], "serializable");
    assert_eq!(target.settings["mode"], "quorum");
    assert_eq!(target.failover_allowance, Duration::from_secs(2));
    let node = &target.nodes.all()[1];
    assert_eq!((&*node.name, node.ip.to_string().as_str()), ("n2", "10.77.0.2"));
    let start = "exec store --data {data} --peers n1=10.77.0.1,n2=10.77.0.2,n3=10.77.0.3";
    assert_eq!(server(node).start, start);
    let ready = server(node).ready.as_ref().unwrap();
    assert_eq!(ready.probe, ReadyProbe::Http("http://10.77.0.2:80/health".to_string()));
    assert_eq!((ready.contains.as_str(), ready.within), ("ok", Duration::from_secs(30)));
}

#[test]
fn settings_change_what_when_says_and_later_entries_win() {
    let workload = built_in("single");
    let target = with(
        TARGET,
        "lists:",
        "  - { setting: { mode: single, read: [serializable] }, start: 'exec other {mode}' }\nlists:",
    );
    let nodes = |set: &[&str]| {
        let target = good(workload, &target, set, None).target;
        (target.nodes.all().len(), server(&target.nodes.all()[0]).start.clone())
    };
    let usual = |peers: &str| format!("exec store --data {{data}} --peers {peers}");
    assert_eq!(nodes(&["mode=single"]), (1, usual("n1=10.77.0.1")));
    let other = "exec other single".to_string();
    assert_eq!(nodes(&["mode=single", "read=serializable"]), (1, other));
    assert_eq!(nodes(&["read=serializable"]).0, 3);
}

#[test]
fn a_setting_can_need_more_programs() {
    let when =
        "  - { setting: { read: serializable }, needs: [{ program: old, install: get it }] }";
    let needs = format!("{when}\nneeds: [{{ program: store, debian: store }}]\nlists:");
    let target = with(TARGET, "lists:", &needs);
    let programs = |set: &[&str]| -> Vec<String> {
        good(WORKLOAD, &target, set, None).target.needs.into_iter().map(|it| it.program).collect()
    };
    assert_eq!(programs(&[]), ["store"]);
    assert_eq!(programs(&["read=serializable"]), ["store", "old"]);
}

#[test]
fn a_claim_and_the_rows_to_measure() {
    let target = with(
        TARGET,
        "start:",
        "\
claim: { verdict: [CP, AP], says: tunable }
matrix:
  - { expect: CP }
  - { set: { read: serializable, mode: quorum }, expect: [mixed, C-halts], workload: demo,
      alone: true }
start:",
    );
    let measured = load_matrix("store", &registry(&[("store", &target)])).expect("loads");
    let claim = Claim { verdicts: vec![Verdict::CP, Verdict::AP], says: "tunable".into() };
    assert_eq!((measured.name.as_str(), measured.claim), ("store", Some(claim)));
    let row = |settings: &[(&str, &str)], expected: &[Verdict], workload: &str| Row {
        settings: settings
            .iter()
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect(),
        expected: expected.iter().map(|kind| (*kind).into()).collect(),
        promised: None,
        workload: workload.into(),
        alone: workload == "demo",
    };
    // A default is a default, written or not.
    let second = [("read", "serializable")];
    let expected = [
        row(&[], &[Verdict::CP], "register"),
        row(&second, &[Verdict::Mixed, Verdict::CHalts], "demo"),
    ];
    assert_eq!(measured.rows, expected);
    let kept = target.replace("{ expect: CP }", "{ expect: kept, workload: log }");
    let kept = load_matrix("store", &registry(&[("store", &kept)])).expect("loads");
    assert_eq!(kept.rows[0].expected, [Behaviour::Kept]);
    let without = load_matrix("store", &registry(&[("store", TARGET)])).expect("loads");
    assert_eq!((without.claim, without.rows), (None, Vec::new()));
}

/// Every recipe in the folder of targets, with every value of every setting.
#[test]
fn every_recipe_of_the_repository_loads() {
    let folder = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).join("targets");
    let drivers = splitbrain_targets::drivers();
    let targets: Vec<(&str, &str)> =
        splitbrain_targets::TARGETS.iter().map(|target| (target.name, target.recipe)).collect();
    for entry in std::fs::read_dir(folder).expect("the folder of targets") {
        let path = entry.expect("an entry").path().join("cluster.yaml");
        let Ok(text) = std::fs::read_to_string(&path) else { continue };
        let source = Source::new(path.display().to_string(), text);
        let root = document::parse(&source).unwrap_or_else(|m| panic!("{}", Mistakes::from(*m)));
        let reader = Reader::new(&source);
        let registry = Registry { drivers: &drivers, ..registry(&targets) };
        let mut recipe = recipe::read(&reader, &root, &registry);
        // Of a driver without registers nothing is written.
        recipe.base.operations.get_or_insert_default();
        let mistakes = Mistakes::new(reader.into_mistakes());
        assert!(mistakes.is_empty(), "{mistakes}");
        let line = Reader::new(&Source::new("command line", ""));
        for (name, values) in &recipe.settings {
            for value in values
                .iter()
                .flat_map(|it| recipe::range::bounds(it).map_or(vec![it.as_str()], Vec::from))
            {
                let settings = recipe.choose([(&line, &[(format!("{name}={value}"), 0..0)][..])]);
                assert_eq!(settings[name], value);
                let target = recipe.resolve("target", settings).expect("complete");
                assert!(!target.nodes.all().is_empty());
            }
        }
    }
}

#[test]
fn a_target_can_have_the_driver_and_the_requests_of_another() {
    let other = with(TARGET, "http: { read: { method: GET } }\n", "");
    let other = with(&other, "driver: http", "driver: store");
    let request =
        RunRequest { workload: "register".into(), target: "other".into(), ..RunRequest::default() };
    let plan = load_spec(&request, &registry(&[("store", TARGET), ("other", &other)]));
    let target = plan.unwrap_or_else(|mistakes| panic!("{mistakes}")).target;
    assert_eq!((target.name.as_str(), target.driver_name()), ("other", "http"));
    assert_eq!(target.driver_config["read"]["method"], "GET");
}

#[test]
fn rqlite_gets_the_heartbeat_flag_of_its_version() {
    let targets = [("rqlite", splitbrain_targets::target("rqlite").expect("built in").recipe)];
    let operations = vec![Function::Read, Function::Write, Function::Cas];
    let registry = Registry {
        check_section: &|_, _, _| {
            Ok(Able { operations: operations.clone(), types: Vec::new(), primary: true })
        },
        ..registry(&targets)
    };
    let request = RunRequest {
        workload: "register".into(),
        target: "rqlite".into(),
        ..RunRequest::default()
    };
    let target = load_spec(&request, &registry).unwrap_or_else(|errors| panic!("{errors}")).target;
    let folder = tempfile::tempdir().expect("a folder");
    for (version, flag) in [
        ("8", "-raft-timeout"),
        ("v9.3.20", "-raft-timeout"),
        ("10", "-raft-heartbeat-timeout"),
        ("v10.2.7", "-raft-heartbeat-timeout"),
    ] {
        let program = folder.path().join("rqlited");
        let stand_in = format!("#!/bin/sh\necho rqlited {version} linux \"$@\"\n");
        // Written by the shell: a file that this process has open for writing cannot be executed.
        let script = format!(
            "printf %s \"$1\" >\"$0\"; chmod +x \"$0\"; PATH=${{0%/*}}:$PATH; {}",
            server(&target.nodes.all()[0]).start
        );
        let mut shell = std::process::Command::new("sh");
        let output = shell.args(["-c", &script]).arg(program).arg(stand_in).output().expect("sh");
        let arguments = String::from_utf8_lossy(&output.stdout);
        let expected = format!("-raft-snap-int 10s {flag} 1s -raft-election-timeout");
        assert!(arguments.contains(&expected), "{output:?}");
    }
}

#[test]
fn diverges_applies_wherever_it_is_written() {
    let (folder, recipe) =
        (tempfile::tempdir().unwrap(), format!("{}diverges: true", super::TARGET));
    let path = folder.path().join("own.yaml");
    for (file, applies) in [
        (None, true),
        (Some("extends: store"), true),
        (Some("extends: store\ndiverges: true"), true),
        (Some("extends: store\ndiverges: false"), false),
        (Some(recipe.as_str()), true),
    ] {
        std::fs::write(&path, file.unwrap_or_default()).unwrap();
        let target = file.and(path.to_str()).unwrap_or("store").to_string().into();
        let request =
            super::RunRequest { workload: "register".into(), target, ..Default::default() };
        let plan = super::load_spec(&request, &super::registry(&[("store", &recipe)])).unwrap();
        assert_eq!(plan.may_diverge(), applies, "{file:?}");
    }
}

#[test]
fn every_pin_that_the_planner_reads_is_known() {
    use splitbrain_install::built_in::is_built_in;
    use splitbrain_install::identify::pin;

    let needs = splitbrain_targets::TARGETS
        .iter()
        .flat_map(|it| crate::load_recipe_needs(&it.name.into(), &super::built_ins::registry()));
    let needs = Vec::from_iter(needs.flatten());
    let pins = Vec::from_iter(needs.iter().filter_map(pin));
    assert!(!pins.is_empty() && pins.iter().all(|(_, checksum)| is_built_in(checksum)));
    assert!(!is_built_in("sha256:..."));
}
