//! The table "From a lesson on CAP" in docs/start.md, and the suggestions for a lesson's words.

use std::path::Path;

use serde_json::Value;

use crate::plan::say;
use crate::scene::{Scene, text};
use crate::shared;
use crate::support::splitbrain;

/// A row of the table.
struct Claim {
    /// The command without the program's name.
    arguments: Vec<String>,
    /// 1 if the result begins with "Fails".
    exit: i32,
    /// The first quotation in the result.
    printed: String,
}

fn claims() -> Vec<Claim> {
    let page = text(&Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/start.md"));
    let claim = |line: &str| {
        let (command, result) = line.split_once(" | `splitbrain ")?.1.split_once("` | ")?;
        Some(Claim {
            arguments: command.split(' ').map(String::from).collect(),
            exit: i32::from(result.starts_with("Fails")),
            printed: result.split('`').nth(1).expect(line).into(),
        })
    };
    let claims = Vec::from_iter(page.lines().filter_map(claim));
    assert!(claims.len() >= 10, "the table is missing");
    claims
}

fn one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

fn assert_shown(claim: &Claim) {
    let scene = Scene::new();
    let run = || {
        let mut command = splitbrain();
        command.args(&claim.arguments).current_dir(scene.path()).env_remove("SPLITBRAIN_DETAIL");
        let output = command.output().unwrap();
        (output.status.code(), one_line(&String::from_utf8_lossy(&output.stdout)))
    };
    let (exit, said) =
        shared::decided(run, |(exit, said)| (*exit == Some(2)).then(|| said.clone()));
    assert_eq!(exit, Some(claim.exit), "{:?}: {said}", claim.arguments);
    // The heading `CAP` must not count as the verdict `AP`.
    let begins_word = |at: usize| !said[..at].ends_with(char::is_alphanumeric);
    let is_shown = said.match_indices(claim.printed.as_str()).any(|(at, _)| begins_word(at));
    assert!(is_shown, "{}: {said}", claim.printed);
}

#[test]
fn every_command_can_be_planned() {
    for claim in claims() {
        let line = claim.arguments.join(" ");
        let line = line.replace("demo --mode ", "demo --target reference --set mode=");
        let line = format!("plan {}", line.trim_start_matches("run "));
        let said = say(&Vec::from_iter(line.split(' ')));
        assert_eq!(said.exit, 0, "{line}: {}", said.stderr);
    }
}

#[test]
fn every_design_and_ca_can_be_guessed() {
    let listed = say(&["list", "targets", "reference", "--json"]).stdout;
    let settings: Vec<Value> = serde_json::from_str(&listed).unwrap();
    let modes = &settings.iter().find(|setting| setting["name"] == "mode").unwrap()["values"];
    let modes = modes.as_array().unwrap().iter().map(|mode| mode.as_str().unwrap());
    // `crdt` is also a target.
    for mode in modes.filter(|mode| *mode != "crdt") {
        let said = one_line(&say(&["plan", "register", "--target", mode]).stderr);
        assert!(said.contains(&format!("`--target reference --set mode={mode}`")), "{said}");
    }
    let said = say(&["plan", "register", "--target", "no-such-store"]).stderr;
    assert!(said.contains("etcd") && !said.contains("findings/"), "{said}");
    let said = say(&["plan", "register", "--target", "reference", "--expect", "CA"]).stderr;
    assert!(said.contains("use `single-copy`"), "{said}");
}

#[test]
#[ignore = "long: make test-all"]
fn the_first_command_shows_its_result() {
    assert_shown(&claims()[0]);
}

#[test]
#[ignore = "long: make test-all"]
fn every_command_shows_its_result() {
    claims().iter().for_each(assert_shown);
}

/// The table mentions these beside its commands.
#[test]
#[ignore = "long: make test-all"]
fn the_other_modes_show_their_results() {
    let modes = [("cost", "gossip-lww", "EL"), ("run feed", "causal", "PASS")];
    for (command, mode, printed) in modes {
        let line = format!("{command} --target reference --set mode={mode}");
        let arguments = line.split(' ').map(String::from).collect();
        assert_shown(&Claim { arguments, exit: 0, printed: printed.into() });
    }
}
