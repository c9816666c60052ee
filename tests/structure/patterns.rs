//! Patterns that may appear only in the stored formats and in tests. Each is a way to keep data
//! in a field that means something else, or to branch on a name where a trait or a table should decide.

use std::fs;
use std::path::{Path, PathBuf};

use crate::{root, sources};

/// Whether the file has a stored format, which cannot change.
fn is_frozen(file: &Path) -> bool {
    ["faults/format", "plan/migrate", "workload/stored_types.rs"]
        .iter()
        .any(|it| file.starts_with(it))
}

/// A line of production code, or a whole `use` declaration.
struct Line {
    /// Relative to `src/`.
    file: PathBuf,
    number: usize,
    text: String,
}

/// The lines before the unit tests.
fn lines_of(file: &Path, code: &str) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    let is_use =
        |text: &str| text.split(' ').take(2).any(|word| word == "use") && text.contains("::");
    for (number, text) in (1..).zip(code.lines().take_while(|line| *line != "mod tests {")) {
        let text = text.trim();
        match lines.last_mut() {
            Some(last) if is_use(&last.text) && last.text.ends_with(['{', ',']) => {
                last.text += text
            }
            _ => lines.push(Line { file: file.into(), number, text: text.into() }),
        }
    }
    lines
}

/// Fails with every line that breaks the rule.
#[track_caller]
fn forbid(advice: &str, is_forbidden: impl Fn(&Line) -> bool) {
    let (root, mut found, mut files) = (root(), String::new(), 0);
    for path in sources(&root) {
        let file = path.strip_prefix(&root).unwrap();
        if is_frozen(file) {
            continue;
        }
        files += 1;
        for line in lines_of(file, &fs::read_to_string(&path).unwrap()) {
            if is_forbidden(&line) {
                found += &format!("\nsrc/{}:{}: {}", file.display(), line.number, line.text);
            }
        }
    }
    assert!(files > 100, "only {files} files in {}", root.display());
    assert!(found.is_empty(), "{advice}:{found}");
}

fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

fn first_word(text: &str) -> &str {
    text.split(|c| !is_in_word(c)).next().unwrap_or_default()
}

impl Line {
    fn is_in(&self, paths: &[&str]) -> bool {
        paths.iter().any(|path| self.file.starts_with(path))
    }

    fn has(&self, parts: &[&str]) -> bool {
        parts.iter().any(|part| self.text.contains(part))
    }

    fn has_word(&self, words: &[&str]) -> bool {
        self.text.split(|c| !is_in_word(c)).any(|word| words.contains(&word))
    }

    /// The text before and after each `==` and `!=`.
    fn comparisons(&self) -> impl Iterator<Item = (&str, &str)> {
        let operators = self.text.match_indices("==").chain(self.text.match_indices("!="));
        operators.map(|(at, _)| (self.text[..at].trim_end(), self.text[at + 2..].trim_start()))
    }

    /// Whether it names `parent::child`, also in a group such as `parent::{other, child}`.
    fn uses(&self, parent: &str, child: &str) -> bool {
        let names = |rest: &str| match rest.strip_prefix('{') {
            Some(group) => group.split(['{', ',']).any(|it| first_word(it.trim_start()) == child),
            None => first_word(rest) == child,
        };
        !self.text.starts_with("//") && self.text.split(&format!("{parent}::")).skip(1).any(names)
    }

    fn compares_a_data_type(&self) -> bool {
        let is_type = |(_, right): (&str, &str)| {
            let path = right.trim_start_matches(['&', '*']).split(|c| !is_in_word(c) && c != ':');
            let name = path.take(1).flat_map(|path| path.split("::")).last();
            name.is_some_and(|name| ["REGISTER", "WATCH", "SQL", "LOCK", "LOG"].contains(&name))
        };
        self.comparisons().any(is_type) || self.has(&["data_type.name ==", "data_type.name {"])
    }

    fn compares_a_check(&self) -> bool {
        let literals = ["\"linearizable\"", "\"convergent\"", "\"available\"", "\"durable\""];
        let is_check = |(left, right): (&str, &str)| {
            let is_name = literals.iter().any(|name| right.starts_with(name))
                || ["COMMAND", "CRASH_FREE", "RECOVERS"].contains(&first_word(right));
            is_name && (left.ends_with("check") || left.ends_with("name"))
        };
        self.comparisons().any(is_check) || self.has(&["SERVER_CHECKS"])
    }
}

#[test]
fn no_code_asks_which_data_type_it_has() {
    forbid("add a method or a property to `WorkloadType`", |line| {
        line.compares_a_data_type() || line.has_word(&["is_watch", "is_sql"])
    });
}

#[test]
fn no_code_compares_the_name_of_a_check() {
    forbid("ask the check's entry in the table of checks", Line::compares_a_check);
}

/// The options of a fault are JSON too, in `faults::Options`, and so are those of a server.
#[test]
fn the_spec_has_no_json_but_the_drivers_section() {
    forbid("use a typed field", |line| {
        line.is_in(&["spec"])
            && !line.is_in(&["spec/config", "spec/workload/script_yaml.rs"])
            && line.has(&["serde_json"])
            && !line.has(&["pub driver_config:"])
    });
}

#[test]
fn the_runner_and_the_analysis_know_no_particular_workload_type() {
    forbid("go through `WorkloadType`", |line| {
        line.is_in(&["run", "analysis"])
            && ["sql", "watch"].iter().any(|name| line.uses("types", name))
    });
}

#[test]
fn the_planner_is_grouped_by_stage() {
    let entries = fs::read_dir(root().join("plan")).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
    names.retain(|name| name.to_str().unwrap().starts_with(char::is_lowercase));
    assert!(names.len() <= 12, "move files of src/plan/ into its directories: {names:?}");
}

#[test]
fn the_rules_recognise_their_patterns() {
    let breaks =
        |code: &str, rule: fn(&Line) -> bool| lines_of(Path::new(""), code).iter().any(rule);
    let data_type = Line::compares_a_data_type;
    assert!(breaks("if *it == SQL {", data_type) && breaks("it != &watch::WATCH", data_type));
    assert!(breaks("match data_type.name {", data_type) && !breaks("it == LOGIN", data_type));
    assert!(breaks("it.check != \"durable\"", Line::compares_a_check));
    assert!(!breaks("mode == \"durable\" || name == COMMAND_HOST", Line::compares_a_check));
    let planner = |line: &Line| line.uses("crate", "plan");
    assert!(breaks("use crate::{\n    faults,\n    plan::Plan,\n};", planner));
    assert!(breaks("let it = crate::plan::load();", planner));
    assert!(!breaks("use crate::planned;\nmod tests {\nuse crate::plan;", planner));
}

#[test]
fn only_the_cluster_stage_reads_leader_samples_and_the_names_of_faults() {
    forbid("ask `ClusterHistory`", |line| {
        let is_later_stage =
            line.is_in(&["analysis/measure", "analysis/judge", "analysis/explain"]);
        let is_test = line.file.iter().any(|it| it == "tests" || it == "tests.rs");
        let is_of_earlier_release = line.is_in(&["analysis/judge/checks/durable/stored.rs"]);
        let reads_records = line.has_word(&["LeaderSample"]) || line.has(&["fault_names::"]);
        is_later_stage
            && !is_test
            && !is_of_earlier_release
            && reads_records
            && !line.text.starts_with("//")
    });
}

#[test]
fn the_choice_of_a_party_cannot_see_the_run() {
    forbid("add a fact or a control run", |line| {
        let parts_of_run = ["RunData", "RunSpec", "History", "Operation", "FaultRecord"];
        line.is_in(&["analysis/explain/cause/decide.rs"]) && line.has_word(&parts_of_run)
    });
}
