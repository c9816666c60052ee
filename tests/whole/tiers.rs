//! The summaries of `scripts/tiers`, which must never count a skipped test as passed.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use crate::scene::Scene;

/// Runs a script with the scene's programs. Returns its exit code and its last line.
fn summary(scene: &Scene, script: &str, arguments: &[&str]) -> (i32, String) {
    let output = Command::new("python3")
        .args(["-B", &format!("{}/scripts/tiers/{script}", env!("CARGO_MANIFEST_DIR"))])
        .args(arguments)
        .env("PATH", format!("{}:{}", scene.path().display(), std::env::var("PATH").unwrap()))
        .current_dir(scene.path())
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    (output.status.code().unwrap(), text.lines().last().unwrap_or_default().into())
}

#[test]
fn the_first_tier_counts_skips_failures_and_crashes() {
    const OUTPUT: &str = "test a ... ok\ntest b ... \nSKIP [b] no sshd\nok\n\
        test c ... ignored, requires a driver\ntest d ... ignored, long: make test-all";
    for (ending, failed) in [("true", 0), ("echo test e ... FAILED; exit 101", 1), ("exit 101", 1)]
    {
        let scene = Scene::new();
        let script =
            format!("#!/bin/sh\ncase $* in *--doc*) ;; *) exit;; esac\necho '{OUTPUT}'\n{ending}");
        fs::set_permissions(scene.file("cargo", &script), Permissions::from_mode(0o755)).unwrap();
        fs::create_dir(scene.path().join(".config")).unwrap();
        scene.file(".config/slow-tests.txt", "");
        let expected = (failed, format!("1 passed, {failed} failed, 2 skipped"));
        assert_eq!(summary(&scene, "first.py", &["unit", "splitbrain", ""]), expected);
        let (code, line) = summary(&scene, "first.py", &["splitbrain", "splitbrain", "typo"]);
        assert!(code == 1 && line.contains("matches `typo`"), "{line}");
    }
}

#[test]
fn the_upper_tiers_count_skips_and_failures() {
    let scene = Scene::new();
    scene.file(
        "junit.xml",
        "<testsuite><testcase name='a'><system-err>RETRY [a] unknown</system-err></testcase>\
         <testcase name='b'><system-err>SKIP [b] no corpus</system-err></testcase>\
         <testcase name='c'><failure/><system-err>SKIP [c] no Consul</system-err></testcase></testsuite>",
    );
    assert_eq!(summary(&scene, "summary.py", &["junit.xml"]).1, "1 passed, 1 failed, 1 skipped");
}
