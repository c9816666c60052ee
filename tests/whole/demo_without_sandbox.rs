//! The demo on a host that allows no sandbox.

use std::process::{Command, Output};

use crate::scene::Scene;
use crate::shared::tier;
use crate::support::splitbrain;

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts");

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

/// Runs a command where no sandbox is possible. `None` if this host allows one and cannot be restricted.
fn without_sandbox(scene: &Scene, words: &[&str]) -> Option<Output> {
    let restricted = format!("{SCRIPTS}/tiers/restricted");
    let wrapper = if succeeds(Command::new(&restricted).arg("true")) {
        &restricted
    } else if !succeeds(Command::new(format!("{SCRIPTS}/check-host")).args(["sandbox", &binary()]))
    {
        "env"
    } else {
        tier::skip("cannot create a user namespace");
        return None;
    };
    Some(Command::new(wrapper).args(words).current_dir(scene.path()).output().unwrap())
}

fn binary() -> String {
    splitbrain().get_program().to_string_lossy().into_owned()
}

#[test]
fn the_program_reports_one_error() {
    let scene = Scene::new();
    let Some(output) = without_sandbox(&scene, &[&binary(), "demo"]) else { return };
    assert_eq!(output.status.code(), Some(255), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stderr).matches("splitbrain: ").count(), 1);
    assert!(output.stdout.is_empty() && !scene.results().exists(), "{output:?}");
}

#[test]
fn make_judges_recordings_and_ends_with_the_fix() {
    let scene = Scene::new();
    let words = [&format!("{SCRIPTS}/demo/run")[..], &binary()];
    let Some(output) = without_sandbox(&scene, &words) else { return };
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    let (reports, last_lines) = text.split_once("RECORDINGS").expect(&text);
    assert!(reports.contains("How it happened") && last_lines.lines().count() > 3, "{text}");
    for (mode, verdict) in [("majority", "CP"), ("gossip-lww", "AP")] {
        let run = scene.results().join("demo-recordings").join(mode);
        let summary = crate::scene::text(&run.join("summary.json"));
        let summary: serde_json::Value = serde_json::from_str(&summary).unwrap();
        assert_eq!(summary["kind"], verdict);
        assert!(run.join("report.html").exists());
    }
}
