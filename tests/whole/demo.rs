//! The demo: every mode of the reference cluster gets the verdict of its design.

use crate::support::{Traces, splitbrain};
use serde_json::Value;

#[test]
#[ignore = "long: make test-all"]
fn every_mode_gets_its_verdict_and_nothing_is_left() {
    expect_verdicts(&[], 8);
}

#[test]
#[ignore = "long: make test-all"]
fn the_other_modes_get_theirs_too() {
    expect_verdicts(&["--all"], 14);
}

fn expect_verdicts(arguments: &[&str], modes: usize) {
    let results = tempfile::tempdir().unwrap();
    let marker = results.path().to_string_lossy().into_owned();
    let before = Traces::of(&marker);
    let output = splitbrain()
        .arg("demo")
        .args(arguments)
        .args(["--json", "--results"])
        .arg(results.path())
        .output();
    let output = output.unwrap();
    let story = String::from_utf8_lossy(&output.stderr).into_owned();
    let table: Value = serde_json::from_slice(&output.stdout).expect(&story);
    let rows = table.as_array().expect("a row per mode");
    assert_eq!(rows.len(), modes, "{table:#}");
    for row in rows {
        assert_eq!(row["verdict"], row["expected"], "{row:#}\n{story}");
    }
    let of = |mode: &str, field: &str| &rows.iter().find(|row| row["mode"] == mode).unwrap()[field];
    for (mode, is_stale, has_lost) in
        [("majority", false, false), ("primary-async", true, false), ("gossip-lww", true, true)]
    {
        let found = ["stale_reads", "lost_writes"].map(|it| of(mode, it).as_u64() > Some(0));
        assert_eq!(found, [is_stale, has_lost], "{mode}: {table:#}");
    }
    assert_eq!(of("gossip-lww", "served_writes"), "both", "{table:#}");
    assert_eq!(of("primary-sync", "served_writes"), "none", "{table:#}");
    assert_eq!(of("quorum", "replicas_agree"), false, "{table:#}");
    assert_eq!(output.status.code(), Some(0), "{story}");
    assert!(results.path().join("demo.html").is_file());
    assert_eq!(Traces::of(&marker), before);
}
