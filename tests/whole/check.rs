//! `splitbrain check` on files and directories.

use std::process::Command;

use serde_json::Value;

use crate::plan::say;
use crate::scene::Scene;
use crate::support::splitbrain;

/// A linearizable history of a register. Its last read returns 22.
const VALID: &str = include_str!("../../checkers/tests/samples/register.edn");

/// Makes the last read return the overwritten value.
fn stale(history: &str) -> String {
    let (before, after) = history.rsplit_once("22").unwrap();
    format!("{before}11{after}")
}

#[test]
fn recorded_histories_are_checked() {
    let scene = Scene::new();
    let check = |file: &str| say(&["check", "--model", "cas-register", file]);
    let valid = check(&scene.file("valid.edn", VALID));
    assert_eq!((valid.exit, &*valid.stderr), (0, ""), "{}", valid.stdout);
    assert!(valid.stdout.contains("valid: linearizable"), "{}", valid.stdout);
    let file = scene.file("invalid.edn", &stale(VALID));
    let invalid = check(&file);
    assert_eq!(invalid.exit, 1, "{}", invalid.stderr);
    assert!(invalid.stdout.contains("invalid: not linearizable"), "{}", invalid.stdout);
    let json = say(&["check", "--model", "cas-register", "--json", &file]);
    let json: Value = serde_json::from_str(&json.stdout).unwrap();
    assert_eq!(json["result"], "invalid");
    assert!(!json["witness"]["operations"].as_array().unwrap().is_empty(), "{json:#}");
    // What does not fit the model is refused, not skipped.
    let register = say(&["check", "--model", "register", &file]);
    assert_eq!(register.exit, 254, "{}", register.stdout);
    assert!(register.stderr.contains("try --model cas-register"), "{}", register.stderr);
}

#[test]
fn every_history_of_a_folder_is_checked() {
    let scene = Scene::new();
    let histories = Scene::new();
    std::fs::create_dir(histories.path().join("jepsen")).unwrap();
    let file = histories.file("jepsen/stale.edn", &stale(VALID));
    histories.file("jepsen/valid.edn", VALID);
    histories.file("queue.edn", &VALID.replace(":write", ":enqueue"));
    histories.file("NOTES.md", "Recorded on three nodes.\n");
    let folder = &histories.marker();
    let arguments = ["check", "--model", "cas-register", "--observe-failed-cas", folder];
    let said = say(&arguments);
    assert_eq!(said.exit, 1, "{}", said.stderr);
    let wide = said.stdout.lines().find(|line| line.chars().count() > 80);
    assert_eq!(wide, None);
    let row = |file: &str| {
        let row = said.stdout.lines().find(|line| line.starts_with(file)).expect(file);
        row.split_whitespace().map(str::to_string).collect::<Vec<_>>()
    };
    assert_eq!(row("jepsen/stale.edn")[1..3], ["4", "invalid"]);
    assert_eq!(row("jepsen/valid.edn")[2..], ["valid", "linearizable"]);
    // Neither what fits another model nor what is no history is passed over.
    assert_eq!(row("queue.edn")[1..3], ["-", "unknown"]);
    assert_eq!(row("NOTES.md")[1..4], ["-", "no", "history"]);
    let sum = said.stdout.lines().last().unwrap();
    assert!(sum.starts_with("4 files: ") && sum.ends_with("1 unknown, 1 no history"), "{sum}");

    let json = say(&[&arguments[..], &["--json"]].concat());
    assert_eq!(json.exit, 1);
    let rows: Vec<Value> = serde_json::from_str(&json.stdout).unwrap();
    let of = |file: &str| rows.iter().find(|row| row["file"] == file).unwrap();
    assert_eq!(of("jepsen/stale.edn")["invocations"], 4);
    assert_eq!(of("NOTES.md")["result"], "no-history");
    // The row has the explanation that a check of the single file prints.
    let one = say(&["check", "--model", "cas-register", "--observe-failed-cas", &file]);
    let sentence = of("jepsen/stale.edn")["witness"]["sentence"].as_str().unwrap();
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words(&one.stdout).contains(&words(sentence)), "{}", one.stdout);

    // The exit code is that of the worst: here nothing is refuted.
    let lines = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 7}\n";
    scene.file("a.edn", lines);
    let inside = scene.marker();
    let said = say(&["check", "--model", "register", "--initial", "7", &inside]);
    assert_eq!(said.exit, 0, "{}", said.stdout);
    let said = say(&["check", "--model", "register", "--initial", "8", &inside]);
    assert_eq!(said.exit, 1, "{}", said.stdout);
    scene.file("b.edn", &lines.replace(":read", ":enqueue"));
    let said = say(&["check", "--model", "register", "--initial", "7", &inside]);
    assert_eq!(said.exit, 2, "{}", said.stdout);
}

#[test]
fn arguments_of_a_check_say_what_they_want() {
    let file = "checkers/tests/samples/register.edn";
    let said = say(&["check", file]);
    assert_eq!((said.exit, &*said.stdout), (254, ""));
    for part in ["--model is missing", "  cas-register  ", "a linearizable register"] {
        assert!(said.stderr.contains(part), "{part} in {}", said.stderr);
    }
    for (arguments, part) in [
        (["--model", "registre"], "cas-register"),
        (["--time-limit", "60"], "expected a unit: `60s`"),
        (["--time-limit", "soon"], "a number with a unit"),
        (["--memory-limit", "4"], "such as `4GiB`"),
        (["--initial", "[1"], "unexpected end of input"),
        (["--initial", "1 2"], "more than one value"),
    ] {
        let model: &[&str] = if arguments[0] == "--model" { &[] } else { &["--model", "register"] };
        let said = say(&[&["check", file], model, &arguments].concat());
        assert_eq!((said.exit, &*said.stdout), (254, ""), "{arguments:?}");
        assert!(said.stderr.contains(part), "{part} in {}", said.stderr);
    }
    let said = say(&["list", "checkers"]);
    let place = |part: &str| said.stdout.find(part).expect(part);
    assert!(place("checks of a run") < place("\nlinearizable "));
    assert!(place("\nlinearizable ") < place("models of a recorded history"));
    assert!(place("models of a recorded history") < place("\ncas-register "));
}

#[test]
fn a_history_that_was_cut_off_is_read_as_far_as_it_goes() {
    let scene = Scene::new();
    let event = |index: u32, kind: &str, f: &str, value: &str| {
        format!(
            "{{\"index\":{index},\"time\":1{index},\"process\":0,\"type\":\"{kind}\",\
             \"f\":\"{f}\",\"key\":\"x\",\"value\":{value}}}\n"
        )
    };
    let mut lines = event(0, "invoke", "write", "1") + &event(1, "ok", "write", "1");
    lines += &(event(2, "invoke", "read", "null") + &event(3, "ok", "read", "1"));
    lines += &event(4, "invoke", "read", "null");
    lines += &event(5, "ok", "read", "1")[..30];
    let file = scene.file("cut.jsonl", &lines);
    let said = say(&["check", "--model", "register", &file]);
    assert_eq!(said.exit, 0, "{}{}", said.stdout, said.stderr);
    assert!(said.stdout.contains("line 6: the file is truncated in this line"), "{}", said.stdout);
    assert!(said.stdout.contains("3 invocations: 2 ok, 0 fail, 0 info, 1 without completion"));
    // A hole in the middle is another thing: what is missing may explain the rest.
    let hole = lines.replace("\"value\":1}\n{\"index\":1", "\"val\n{\"index\":1");
    assert_ne!(hole, lines);
    let file = scene.file("hole.jsonl", &hole);
    let said = say(&["check", "--model", "register", &file]);
    assert_eq!(said.exit, 2, "{}{}", said.stdout, said.stderr);
    assert!(said.stdout.contains("line 1"), "{}", said.stdout);
    assert!(said.stdout.contains("so the history is incomplete"), "{}", said.stdout);
    assert!(!said.stdout.contains("linearizable"), "{}", said.stdout);
}

#[test]
fn files_that_are_no_histories_are_refused() {
    let scene = Scene::new();
    let missing = scene.path().join("missing.jsonl").to_string_lossy().into_owned();
    let folder = scene.marker();
    let empty = scene.file("empty.jsonl", "");
    let prose = scene.file("prose.txt", "It was a dark and stormy night.\n");
    for path in [&missing, &empty, &prose] {
        let said = say(&["check", "--model", "register", path]);
        assert_eq!((said.exit, &*said.stdout), (254, ""), "{path}: {}", said.stderr);
        assert!(said.stderr.contains(&**path), "{}", said.stderr);
    }
    let said = say(&["check", "--model", "register", &folder]);
    assert_eq!(said.exit, 254, "{}", said.stdout);
    assert!(said.stdout.contains("2 files: 0 valid, 0 invalid, 0 unknown, 2 no history"));
    assert!(said.stderr.contains("the directory contains no history"), "{}", said.stderr);
    for path in [&missing, &folder] {
        let said = say(&["report", path]);
        assert_eq!(said.exit, 254, "{path}: {}", said.stderr);
        assert!(said.stderr.contains(&**path), "{}", said.stderr);
    }
}

#[test]
fn a_history_that_exceeds_an_rlimit_is_rejected() {
    let scene = Scene::new();
    let check = |script: &str| {
        let script =
            format!("ulimit -d 400000; {script} | \"$0\" check --model cas-register /dev/stdin");
        let mut shell = Command::new("sh");
        let output = shell.args(["-c", &script]).arg(splitbrain().get_program()).output().unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    let valid = scene.file("valid.edn", VALID);
    assert_eq!(check(&format!("cat {valid}")), (Some(0), String::new()));
    let (exit, error) = check("yes '0 :invoke :read nil' | head -c 2000000000");
    assert!(exit == Some(254) && error.contains("`ulimit -d`"), "{exit:?}: {error}");
}
