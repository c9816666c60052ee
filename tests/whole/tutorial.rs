//! Runs the commands of "Find a bug and fix it" in docs/start.md in order, as a reader would.

use std::path::Path;
use std::process::Command;

use crate::manual::{commands, section};
use crate::scene::Scene;
use crate::shared;
use crate::support::shows;

const TUTORIAL: &str = include_str!("../../docs/start.md");

#[test]
fn the_tutorial_goes_from_a_violation_to_a_pass() {
    let scene = Scene::new();
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples");
    std::os::unix::fs::symlink(examples, scene.path().join("examples")).unwrap();
    let programs = shared::binary().parent().unwrap().to_path_buf();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    let mut directory = scene.path().to_path_buf();
    let mut outcomes = Vec::new();
    for (command, shown) in commands(section(TUTORIAL, "## Find a bug and fix it")) {
        if let Some(name) = command.strip_prefix("cd ") {
            directory.push(name);
            continue;
        }
        let run = || {
            let mut shell = Command::new("sh");
            shell.args(["-c", command]).env("PATH", &path).current_dir(&directory);
            let output = shell.output().unwrap();
            let said =
                String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
            (output.status.code(), said)
        };
        let (exit, said) =
            shared::decided(run, |(exit, said)| (*exit == Some(2)).then(|| said.clone()));
        assert_eq!(exit, Some(i32::from(shown == Some("FAIL"))), "{command}\n{said}");
        assert!(shows(&said, shown.unwrap_or_default()), "{command}\n{said}");
        outcomes.extend(shown.filter(|word| ["FAIL", "PASS"].contains(word)));
    }
    assert_eq!(outcomes, ["FAIL", "PASS"]);
}
