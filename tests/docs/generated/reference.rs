//! The references that come from `--help`, `list` and `plan`.

use std::collections::BTreeMap;

use clap::Command;
use serde_json::Value;

use super::program::Program;
use super::{fenced, header, row};

const TYPES: [&str; 8] = ["register", "set", "counter", "queue", "lock", "log", "watch", "bank"];
/// A column's title, and its fault.
const FAULTS: [(&str, &str); 4] = [
    ("kill", "kill: one"),
    ("member", "member: { remove: n3 }"),
    ("snapshot", "admin: snapshot"),
    ("compact", "admin: compact"),
];

/// The flags under this heading are the same in many commands.
const SHARED_HEADING: &str = "\nKubernetes:\n";

pub fn commands() -> String {
    help(&Program::new(), &splitbrain::cli::definition(), &[], &mut BTreeMap::new())
}

/// Replaces the shared flags with a reference if they are `printed`, which has the command of each text.
fn without_repeats(help: String, command: &str, printed: &mut BTreeMap<String, String>) -> String {
    let Some((_, rest)) = help.split_once(SHARED_HEADING) else { return help };
    let lines = rest.split_inclusive('\n').take_while(|line| line.starts_with([' ', '\n']));
    let flags = String::from_iter(lines);
    let first = printed.entry(flags.clone()).or_insert_with(|| command.into());
    if *first == command { help } else { help.replace(&flags, &format!("  As in `{first}`.\n\n")) }
}

fn help(
    program: &Program,
    command: &Command,
    path: &[&str],
    printed: &mut BTreeMap<String, String>,
) -> String {
    let own = program.text(&[path, &["--help"]].concat());
    let mut text = fenced("text", &without_repeats(own, &path.join(" "), printed));
    for child in command.get_subcommands().filter(|it| !it.is_hide_set() && it.get_name() != "help")
    {
        let path = [path, &[child.get_name()]].concat();
        text += &format!("\n## {}\n\n{}", path.join(" "), help(program, child, &path, printed));
    }
    text
}

pub fn list(what: &str) -> String {
    fenced("text", &Program::new().text(&["list", what, "-v"]))
}

fn string(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Sorted by name, because `list` sorts by what is installed.
fn targets(program: &Program) -> Vec<Value> {
    let mut targets = program.list(&["targets"]);
    targets.sort_by(|a, b| string(&a["name"]).cmp(string(&b["name"])));
    targets
}

/// The matrix of the data types and faults that `plan` accepts for each target.
pub fn support() -> String {
    let program = Program::new();
    let mut text = header(&[&["target"][..], &TYPES, &FAULTS.map(|it| it.0)].concat());
    // For an existing cluster, `plan` inspects the host.
    let has_recipe = |target: &&Value| !string(&target["kind"]).contains("`driver: NAME`");
    for target in targets(&program).iter().filter(has_recipe) {
        let name = string(&target["name"]);
        let accepts = |data_type: &str, phase: &str| {
            let workload =
                format!("type: {data_type}\nphases: [healthy: 3s, {{ {phase} }}, healthy: 3s]");
            std::fs::write(program.directory().join("workload.yaml"), workload).unwrap();
            let output = program.output(&["plan", "workload.yaml", "--target", name]);
            assert!(matches!(output.status.code(), Some(0 | 254)), "{name}: {output:?}");
            let is_emulated = String::from_utf8_lossy(&output.stdout).contains("is emulated");
            output.status.success().then_some(if is_emulated { "emulated" } else { "native" })
        };
        let types = TYPES.map(|it| accepts(it, "healthy: 3s"));
        // `maelstrom` accepts nothing without a program.
        let Some(first) = types.iter().position(Option::is_some) else { continue };
        let faults =
            FAULTS.map(|(_, it)| accepts(TYPES[first], &format!("{it}, for: 5s")).and(Some("yes")));
        let marks = types.iter().chain(&faults).map(|it| it.unwrap_or("-"));
        text += &row(&Vec::from_iter([name].into_iter().chain(marks)));
    }
    text
}

/// One row for each target, with the default of each setting.
pub fn settings() -> String {
    let program = Program::new();
    let mut text = header(&["target", "system", "settings with their defaults"]);
    for target in targets(&program) {
        let name = string(&target["name"]);
        let with_default =
            |it: &Value| format!("`{}={}`", string(&it["name"]), string(&it["values"][0]));
        let settings = Vec::from_iter(program.list(&["targets", name]).iter().map(with_default));
        text += &row(&[&format!("`{name}`"), string(&target["about"]), &settings.join(", ")]);
    }
    text
}
