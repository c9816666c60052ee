//! The notes, warnings and errors that `plan` gives with the real targets and drivers.

use crate::scene::Scene;
use crate::support::splitbrain;

/// Exit code and standard error, with line breaks and indentation reduced to single spaces.
fn plan(arguments: &[&str]) -> (i32, String) {
    let output = splitbrain().arg("plan").args(arguments).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    (output.status.code().unwrap(), stderr.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The same for standard output.
fn printed(arguments: &[&str]) -> String {
    let output = splitbrain().arg("plan").args(arguments).output().unwrap();
    Vec::from_iter(String::from_utf8_lossy(&output.stdout).split_whitespace()).join(" ")
}

#[test]
fn a_partition_that_is_too_short_gets_a_warning() {
    let scene = Scene::new();
    let workload = scene.file(
        "short.yaml",
        "type: register\nclients: 1\nrate: 10/s\ncheck: [linearizable, available]\n\
         phases: [{ healthy: 1s }, { partition: { isolate: leader }, for: 4s }, { healthy: 1s }]\n",
    );
    for more in [&[][..], &["--expect", "CP"], &["--time", "7s"]] {
        let (exit, stderr) = plan(&[&[&*workload, "--target", "reference"], more].concat());
        assert_eq!(exit, 0, "{stderr}");
        assert!(stderr.contains("warning: `available` will be unknown"), "{stderr}");
    }
    assert_eq!(plan(&["register", "--target", "reference"]), (0, String::new()));
}

#[test]
fn an_adapted_workload_says_so_in_one_line() {
    let expected = "Changed from what was written: - reference has no compare-and-set and no known leader, so `kill` \
                    uses `write` instead of `cas` and a random node instead of the leader";
    let text = printed(&["kill", "--target", "reference", "--set", "mode=quorum"]);
    assert!(text.contains(expected), "{text}");
}

#[test]
fn an_unsupported_type_names_the_setting_that_supports_it() {
    let (exit, stderr) = plan(&["bank", "--target", "reference"]);
    assert_eq!(exit, 254, "{stderr}");
    assert!(stderr.contains("use `--set mode=two-phase-commit`, which supports it"), "{stderr}");
    assert!(!stderr.contains("find-by"), "{stderr}");
    let set = ["bank", "--target", "reference", "--set", "mode=two-phase-commit"];
    assert_eq!(plan(&set).0, 0);
}

#[test]
fn a_missing_driver_section_is_named() {
    let scene = Scene::new();
    for (target, cause) in [
        ("driver: http\nnodes: 3\nstart: exec store\n", "requires the section `http:`"),
        ("driver: http\nnodes: 3\nstart: exec store\nhttp:\n", "requires the section `http:`"),
        ("driver: external\nnodes: 3\nstart: exec store\n", "requires the section `external:`"),
        ("driver: http\naccess: local\nnodes: { n1: 127.0.0.1:1 }\n", "the section `http:`"),
    ] {
        let (exit, stderr) = plan(&["single", "--target", &scene.file("store.yaml", target)]);
        assert_eq!(exit, 254, "{stderr}");
        assert!(stderr.contains(cause) && stderr.contains("1 error;"), "{stderr}");
    }
}

#[test]
fn variants_of_register_work_and_are_listed_separately() {
    let listed = splitbrain().args(["list", "workloads"]).output().unwrap().stdout;
    let listed = String::from_utf8_lossy(&listed);
    let (general, variants) = listed.split_once("\nvariants ").unwrap();
    assert!(general.contains("\nregister") && !general.contains("without-cas"), "{listed}");
    assert!(variants.contains("\nregister-without-cas "), "{listed}");
    assert_eq!(plan(&["register-without-cas", "--target", "reference"]), (0, String::new()));
}

#[test]
fn set_runs_on_a_single_grow_only_set() {
    let scene = Scene::new();
    let target = scene.file(
        "bag.yaml",
        "driver: http\nnodes: 3\nstart: exec bag\nhttp:\n  port: 80\n  types:\n    set:\n      \
         add: { method: POST, url: 'http://{address}/', body: { item: '{value}' } }\n      \
         read: { method: GET, url: 'http://{address}/', value: { pointer: /items } }\n",
    );
    let text = printed(&["set", "--target", &target]);
    assert!(text.contains("uses no `remove`, a single object and"), "{text}");
}
