//! `splitbrain list`: targets, workloads, data types, faults, checkers, metrics and earlier runs.

mod runs;
mod settings;
mod target_groups;
mod workloads;

use std::path::PathBuf;

use clap::builder::PossibleValue;
use clap::{Args, ValueEnum};
use serde::Serialize;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_faults::kinds::partition::PARTITION;
use splitbrain_faults::{Fault, KINDS};
use splitbrain_install::is_present;
use splitbrain_plan::{AUDIT_PREFIX, CUTS, WORKLOADS, for_any_target, is_listed};
use splitbrain_spec::CHECKS;
use splitbrain_spec::workload::expect::{ALIASES, FIGURES, Figure, Takes};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, Screen, wrap, wrap_beside};
use splitbrain_workload::TYPES;

use super::{harness_error, refuse};
use crate::cli::prepare::loading;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// What to list [default: these topics]
    #[arg(value_enum)]
    pub what: Option<Topic>,
    /// With `targets`: list the settings of this built-in target or target file
    #[arg(value_name = "TARGET")]
    pub name: Option<String>,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
    /// Directory of the results that `runs` lists
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Topic {
    /// Databases that can be tested
    Targets,
    /// Built-in workloads, including those that reproduce published bugs
    Workloads,
    /// Faults that can be injected: partitions, crashes, pauses and more
    Faults,
    /// Checks for runs, and consistency models for recorded histories
    Checkers,
    /// Metrics that `--expect` can limit, such as latency percentiles (alias: figures)
    #[value(alias = "figures")]
    Metrics,
    /// Data types that a workload can use
    Types,
    /// Earlier runs, audits and hunts with their outcomes; also writes index.html
    Runs,
}

/// One thing that there is.
#[derive(Serialize)]
struct Entry {
    name: String,
    about: String,
    /// How it is written; begins with the name.
    #[serde(skip_serializing_if = "Option::is_none")]
    example: Option<&'static str>,
    /// What it is one of, where a list has several kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<Kind>,
}

/// A group of entries.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(transparent)]
struct Kind {
    /// The value of `kind` in the JSON output. Scripts match on it, so it must not be reworded.
    value: &'static str,
    #[serde(skip)]
    heading: &'static str,
}

/// Kinds of targets.
const READY: Kind = Kind { value: "ready to run", heading: "ready to run" };
const MISSING: Kind = Kind {
    value: "to be installed first, by `splitbrain targets install NAME`",
    heading: "not installed (run `splitbrain targets install NAME`)",
};
const RUNS_ALREADY: Kind = Kind {
    value: "for a cluster that runs already, by `driver: NAME` in a file with its nodes",
    heading: "untested, for existing clusters only (use `driver: NAME` in a target file)",
};

/// Kinds of workloads, in JSON. The text output has finer groups.
const ANY_TARGET: Kind = Kind { value: "at any target that fits, by `--target NAME`", heading: "" };
const OWN_TARGET: Kind = Kind {
    value: "published findings, each at its own target; `--control` runs what passes",
    heading: "",
};
const AUDIT_SCHEDULE: Kind = Kind { value: "schedules of `splitbrain audit`", heading: "" };

/// Kinds of checkers.
const WORKLOAD_CHECK: Kind = Kind {
    value: "checks of a run, as `check:` in a workload has them",
    heading: "checks of a run (`check:` in a workload)",
};
const MODEL: Kind = Kind {
    value: "models of a recorded history, for `splitbrain check --model`",
    heading: "models of a recorded history (`splitbrain check --model`)",
};
const LEVEL: Kind = Kind {
    value: "isolation levels",
    heading: "isolation levels (`check --isolation`, `{ isolation: LEVEL }` in a workload)",
};

/// The models that `list checkers` shows without `-v`.
const COMMON_MODELS: [&str; 10] = [
    "register",
    "cas-register",
    "total-queue",
    "set-full",
    "counter",
    "lock",
    "bank",
    "list-append",
    "rw-register",
    "ladder",
];

/// Kinds of figures.
const OF_A_PART: Kind = Kind {
    value: "the worst of all nodes and operations, or of those in brackets: n2, majority, minority, reads, \
            writes",
    heading: "metrics by node and operation (narrow them in parentheses to \
              a node, leader, followers, untouched, majority, minority, reads or writes)",
};
const OF_ALL: Kind = Kind { value: "of the whole run", heading: "metrics of the whole run" };
const ALIAS: Kind = Kind { value: "other names", heading: "other names" };

const PARTITION_VARIANTS: [(&str, &str); 4] = [
    ("partition: { between: [[n1], [n2]] }", "blocks only the links between two lists of nodes"),
    (
        "partition: { between: [[clients], [n1]] }",
        "separates a node from all clients (no CP or AP verdict)",
    ),
    ("partition: { isolate: one, mode: reject }", "rejects packets instead of dropping them"),
    ("partition: { isolate: one, port: 2380 }", "blocks only this port (no CP or AP verdict)"),
];

const TIMED: Kind =
    Kind { value: "timing", heading: "timing of any fault in `faults:` or `--fault`" };
const TIMING: [(&str, &str); 7] = [
    ("{ pause: one, from: 2s, for: 3s }", "starts 2s into the phase and lasts 3s"),
    ("{ restart: all, rolling: 2s }", "affects one node after the other"),
    ("{ kill: follower, when: { log: TEXT } }", "starts when a node logs a line with this text"),
    ("{ pause: leader, until: new-leader }", "ends when another node has become the leader"),
    (
        "{ pause: leader, until: write-elsewhere }",
        "ends when an unaffected node has acknowledged a write",
    ),
    ("{ pause: one, until: others-end }", "ends when the other faults of the phase have ended"),
    (
        "{ kill: one, when: { log: TEXT, plus: 1s } }",
        "starts 1s after the event, which may also be `event: new-leader`",
    ),
];

pub(crate) fn execute(arguments: &ListArgs) -> Exit {
    let columns = Screen::stdout().columns;
    let Some(topic) = arguments.what else {
        let topics = topics();
        let mut lines = lines(&topics, columns);
        lines.extend([String::new(), "Run `splitbrain list TOPIC` for one of these.".into()]);
        return print(&topics, &lines, arguments.json);
    };
    if let Some(name) = &arguments.name {
        return match topic {
            Topic::Targets => match settings::load(name) {
                Ok(all) => print(&all, &settings::lines(name, &all, columns), arguments.json),
                Err(exit) => exit,
            },
            Topic::Workloads => {
                refuse(format!("to print a workload, use `splitbrain show workload {name}`"))
            }
            _ => refuse(format!("only `list targets` takes a name. Remove `{name}`")),
        };
    }
    let entries = match topic {
        Topic::Runs => return runs::list(&arguments.results, arguments.json),
        Topic::Targets => targets(),
        Topic::Workloads => {
            WORKLOADS.iter().filter(|(name, _)| is_listed(name)).map(workload).collect()
        }
        Topic::Types => TYPES.iter().map(|kind| entry(kind.name, kind.about)).collect(),
        Topic::Faults => {
            let cuts =
                CUTS.iter().chain(&PARTITION_VARIANTS).map(|(name, about)| entry(name, about));
            let written = |fault: &Fault| format!("{}: {}", fault.name, fault.example);
            let others = KINDS.iter().filter(|fault| fault.name != PARTITION.name);
            let others = others.map(|fault| entry(&written(fault), fault.about));
            let timed = TIMING
                .iter()
                .map(|(name, about)| Entry { kind: Some(TIMED), ..entry(name, about) });
            cuts.chain(others).chain(timed).collect()
        }
        Topic::Checkers => checkers(),
        Topic::Metrics => metrics(),
    };
    let is_brief = Detail::current() != Detail::Full;
    let lines = match topic {
        Topic::Workloads => workloads::lines(columns, Detail::current()),
        Topic::Targets if is_brief => target_groups::lines(columns),
        Topic::Checkers if is_brief => common_checkers(columns),
        _ => lines(&entries, columns),
    };
    print(&entries, &lines, arguments.json)
}

fn print(data: &impl Serialize, lines: &[String], json: bool) -> Exit {
    match json.then(|| serde_json::to_string_pretty(data)) {
        Some(Ok(text)) => println!("{text}"),
        Some(Err(error)) => return harness_error(error),
        None => println!("{}", lines.join("\n")),
    }
    Exit::Valid
}

/// The entries below the heading of their kind, each name beside what it is; above it where there is
/// not enough room.
fn lines(entries: &[Entry], columns: usize) -> Vec<String> {
    let shown = |entry: &Entry| entry.example.map_or(entry.name.clone(), str::to_string);
    let width = entries.iter().map(|entry| shown(entry).len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    let mut heading = None;
    for entry in entries {
        let (name, Entry { about, kind, .. }) = (shown(entry), entry);
        if *kind != heading {
            if !lines.is_empty() {
                lines.push(String::new());
            }
            lines.extend(wrap(&format!("{}:", kind.map_or("", |kind| kind.heading)), columns));
            heading = *kind;
        }
        if width + 2 <= columns * 2 / 3 {
            lines.extend(wrap_beside(&format!("{name:width$}  "), width + 2, about, columns));
        } else {
            lines.push(name);
            lines.extend(wrap_beside("    ", 4, about, columns));
        }
    }
    lines
}

fn entry(name: &str, about: &str) -> Entry {
    Entry { name: name.into(), about: about.into(), example: None, kind: None }
}

fn topics() -> Vec<Entry> {
    let topic = |value: PossibleValue| {
        entry(value.get_name(), &value.get_help().map(ToString::to_string).unwrap_or_default())
    };
    Topic::value_variants().iter().filter_map(Topic::to_possible_value).map(topic).collect()
}

fn metrics() -> Vec<Entry> {
    let mut figures = Vec::from_iter(&FIGURES);
    figures.sort_by_key(|figure| figure.takes == Takes::Nothing);
    let aliases = ALIASES.iter().map(|alias| Entry {
        example: Some(alias.example),
        kind: Some(ALIAS),
        ..entry(alias.names[0], alias.about)
    });
    figures.into_iter().map(figure).chain(aliases).collect()
}

fn figure(figure: &Figure) -> Entry {
    let kind = if figure.takes == Takes::Nothing { OF_ALL } else { OF_A_PART };
    Entry { example: Some(figure.example), kind: Some(kind), ..entry(figure.name, figure.about) }
}

/// What a run can be checked for, and what a recorded history can.
fn checkers() -> Vec<Entry> {
    let of_run = CHECKS.into_iter().map(|(name, about)| (name, about, WORKLOAD_CHECK));
    let models = registry::CHECKERS.iter().map(|model| (model.name, model.about, MODEL));
    of_run
        .chain(models)
        .chain(Level::all().map(|level| (level.name(), level.about(), LEVEL)))
        .map(|(name, about, kind)| Entry { kind: Some(kind), ..entry(name, about) })
        .collect()
}

fn common_checkers(columns: usize) -> Vec<String> {
    let (common, others): (Vec<Entry>, Vec<Entry>) = checkers().into_iter().partition(|entry| {
        let is_common_model = entry.kind == Some(MODEL) && COMMON_MODELS.contains(&&*entry.name);
        entry.kind == Some(WORKLOAD_CHECK) || is_common_model
    });
    let more = format!("`-v` adds {} more models and isolation levels.", others.len());
    [lines(&common, columns), vec![String::new()], wrap(&more, columns)].concat()
}

/// Every target with what its recipe says of it: first those that can run at once.
fn targets() -> Vec<Entry> {
    #[derive(Default, serde::Deserialize)]
    #[serde(default)]
    struct Recipe {
        about: String,
        access: Option<String>,
    }
    let read = |target: &splitbrain_targets::Target| {
        let recipe: Recipe = serde_yaml::from_str(target.recipe).unwrap_or_default();
        let kind = if recipe.access.is_some() {
            RUNS_ALREADY
        } else if loading::needs(&target.name.into())
            .is_ok_and(|needs| needs.iter().all(|need| need.only_for_members || is_present(need)))
        {
            READY
        } else {
            MISSING
        };
        Entry { kind: Some(kind), ..entry(target.name, &recipe.about) }
    };
    let mut entries: Vec<Entry> = splitbrain_targets::TARGETS.iter().map(read).collect();
    entries.sort_by_key(|entry| {
        [READY, MISSING, RUNS_ALREADY].iter().position(|kind| entry.kind == Some(*kind))
    });
    entries
}

/// What is run at any target, or brings its own.
fn workload((name, text): &(&str, &str)) -> Entry {
    let kind = match for_any_target().any(|(any, _)| any == name) {
        true => ANY_TARGET,
        false if name.starts_with(AUDIT_PREFIX) => AUDIT_SCHEDULE,
        false => OWN_TARGET,
    };
    Entry { kind: Some(kind), ..entry(name, &first_comment(text)) }
}

/// The comment at the top of a workload, as one line.
fn first_comment(text: &str) -> String {
    let comment = text.lines().map_while(|line| line.strip_prefix('#'));
    // The first line is for editors.
    let comment = comment.filter(|line| !line.contains("yaml-language-server:"));
    comment.map(str::trim).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_short_list_of_checkers_has_the_checks_and_the_common_models() {
        let text = common_checkers(80).join("\n");
        for name in COMMON_MODELS.iter().chain(&["linearizable", "durable"]) {
            assert!(text.contains(&format!("\n{name} ")), "{name}: {text}");
        }
        assert!(!text.contains("\nsemaphore "), "{text}");
    }

    #[test]
    fn every_topic_is_described() {
        assert_eq!(topics().iter().filter(|topic| !topic.about.is_empty()).count(), 7);
    }
}
