//! Workloads that name their target, and their controls.

use splitbrain_spec::{RunRequest, RunSpec};

use super::super::{Mistakes, load_spec};
use super::{TARGET, WORKLOAD, registry};

const OWN: &str = "\
target: store
set: { read: serializable, mode: single }
control: { set: { mode: quorum } }
";

/// Loads a workload that ends with these lines.
fn asked(own: &str, target: &str, set: &[&str], control: bool) -> Result<RunSpec, Mistakes> {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("w.yaml");
    // One node has no partitions.
    let workload = WORKLOAD.replace("  - partition: { isolate: one }\n    for: 8s\n", "");
    let workload = workload.replace(", available]", "]");
    std::fs::write(&path, workload + own).expect("written");
    std::fs::write(folder.path().join("mine.yaml"), TARGET).expect("written");
    let request = RunRequest {
        workload: path.to_string_lossy().into_owned(),
        target: target.into(),
        set: set.iter().map(ToString::to_string).collect(),
        control,
        ..RunRequest::default()
    };
    load_spec(&request, &registry(&[("store", TARGET), ("other", TARGET)]))
}

#[track_caller]
fn runs(asked: Result<RunSpec, Mistakes>, target: &str, read: &str, mode: &str) {
    let plan = asked.unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let settings = &plan.target.settings;
    let found = (&*plan.target.name, &*settings["read"], &*settings["mode"]);
    assert_eq!(found, (target, read, mode));
    // What the plan says was asked for does the same whatever becomes of the workload's file.
    assert!(plan.request.target.base.ends_with(target) || target == "mine", "{:?}", plan.request);
    assert!(!plan.request.control);
    let set = |name: &str| plan.request.set.iter().filter(|set| set.starts_with(name)).count();
    assert!(set("read=") <= 1 && set("mode=") <= 1, "{:?}", plan.request);
}

#[test]
fn the_command_line_wins_over_the_control_and_that_over_the_rest() {
    runs(asked(OWN, "", &[], false), "store", "serializable", "single");
    runs(asked(OWN, "", &[], true), "store", "serializable", "quorum");
    runs(asked(OWN, "", &["mode=single"], true), "store", "serializable", "single");
    runs(asked(OWN, "store", &["read=linearizable"], false), "store", "linearizable", "single");
    runs(asked(OWN, "other", &[], false), "other", "serializable", "single");
    let control = OWN.replace("set: { mode: quorum }", "target: other, set: { mode: single }");
    runs(asked(&control, "", &[], true), "other", "linearizable", "single");
    runs(asked("set: { mode: single }\n", "store", &[], false), "store", "linearizable", "single");
}

#[test]
fn an_existing_cluster_of_the_same_target_gets_the_workloads_settings() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let target = format!("store --attach {}", listener.local_addr().unwrap());
    for control in [false, true] {
        // `mode` applies only to the recipe's start-up.
        let settings = asked(OWN, &target, &[], control).unwrap().target.settings;
        assert_eq!(settings, [("read".into(), "serializable".into())].into());
    }
}

#[test]
fn a_target_may_lie_beside_the_workload() {
    runs(asked("target: mine.yaml\n", "", &[], false), "mine", "linearizable", "quorum");
}

#[test]
fn what_makes_no_sense_is_refused_where_it_is_written() {
    for (own, target, control, expected) in [
        ("", "", false, "no target given"),
        ("target: store\n", "", true, "the workload has no `control`"),
        (OWN, "other", true, "applies only to the workload's own target"),
        ("target: store\ncontrol: {}\n", "", false, "`control` is empty"),
        ("target: stor\n", "", false, "neither a built-in target nor a file"),
        ("target: redis://127.0.0.1:6379\n", "", false, "a URL is not a target"),
        ("target: w.yaml\n", "", false, "is a workload, not a target"),
        ("target: store\nset: { mod: single }\n", "", false, "unknown setting `mod`"),
        ("target: store\nset: single\n", "", false, "`set` must be a map, not a string"),
    ] {
        let mistakes = asked(own, target, &[], control).expect_err(expected);
        let mistake = mistakes.iter().next().expect("a mistake");
        assert!(mistakes.len() == 1 && mistake.message.contains(expected), "{mistakes}");
        let is_in_workload = mistake.place.source.name.ends_with("w.yaml");
        let is_of_line = own.is_empty() || control;
        assert_eq!(is_in_workload, !is_of_line, "{mistakes}");
    }
}
