//! What a hunt leaves for whoever puts several together: `hunt.json` in its folder.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Not;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;
use std::{fmt, io};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::command;
use splitbrain_plan::search_space::DEFAULT;
use splitbrain_spec::command::{UserCommand, with_command};
use splitbrain_spec::hunt::mode_flags;
use splitbrain_spec::{Assumed, Diverges, Overrides, RunRequest, TargetRef, Tolerance};
use splitbrain_store::{RunFolder, finished_runs};
use splitbrain_support::duration;
use splitbrain_support::text::{aside, count};

use super::coverage::Coverage;
use super::findings::failure::Failure;
use super::findings::identity::Identity;
use super::findings::shrink::Case;
use crate::rate::Rate;

pub const RECORD: &str = "hunt.json";

/// No hunt is divided into more.
pub const MOST_PARTS: u64 = 10_000;

/// What is hunted for, the same for all parts of a hunt.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Asked {
    pub workload: String,
    pub target: TargetRef,
    /// `NAME=VALUE` of each `--set`.
    pub set: Vec<String>,
    /// How long each part searches.
    #[serde(with = "duration")]
    pub length: Duration,
    /// The first seed of the first part.
    pub seed: u64,
    pub parts: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    #[serde(default, skip_serializing_if = "Not::not")]
    pub keep_going: bool,
    #[serde(default, skip_serializing_if = "Not::not")]
    pub no_shrink: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_once: Option<u16>,
    #[serde(default, rename = "load", skip_serializing_if = "Overrides::is_empty")]
    pub overrides: Overrides,
    /// Each `--expect`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expect: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diverges: Option<Diverges>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loses: Option<bool>,
    /// It is stored only to be printed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<UserCommand>,
    /// The name of the target, if `target` is the file or directory of a Compose project, or is empty because the
    /// workload has its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
}

/// One of several hunts that share their seeds: `3/8`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Part {
    /// From 1 on.
    pub number: u64,
    pub of: u64,
}

/// What a part of a hunt came to. Its file also has the outcome and the notes, which follow from it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub asked: Asked,
    /// From 1 on.
    pub part: u64,
    pub ended: Ended,
    /// Why the search could not continue, unless it was interrupted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped: Option<String>,
    /// The runs and seeds of a search that has ended without a finding or an error. Older records lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub searched: Option<String>,
    /// The findings after the first, which is in `ended`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more: Vec<Shown>,
    #[serde(default)]
    pub coverage: Coverage,
    /// `None` in the records of releases in which hunts had no directory of their own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
}

/// Where, when and on what a hunt ran.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The name of its own directory.
    pub directory: String,
    #[serde(flatten)]
    pub subject: Subject,
    /// Unix time.
    pub started_ms: i64,
    /// When the record was last written.
    pub updated_ms: i64,
}

/// The system under test, however the command line spelled it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    /// A built-in name or a canonical path.
    pub target: String,
    /// Those that differ from the defaults, by `--set` or by the workload.
    pub settings: BTreeMap<String, String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ended {
    /// It is still running, was interrupted, or [has no result](has_result).
    CutShort,
    /// Nothing was refuted in the whole time, in so many runs.
    Nothing {
        runs: usize,
    },
    Found(Box<Shown>),
}

/// What was found, and how much is needed to see it. The smaller is less.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shown {
    pub faults: usize,
    pub nodes: usize,
    #[serde(with = "duration")]
    pub length: Duration,
    /// Beside each node.
    pub clients: usize,
    pub keys: usize,
    pub seed: u64,
    /// What proves it, as a sentence.
    pub witness: String,
    /// Equal for duplicates. See [`Failure::signature`].
    #[serde(default)]
    pub signature: String,
    /// How often this case failed.
    #[serde(default)]
    pub rate: Rate,
    /// Whether those runs stopped at their first failure.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub fail_fast: bool,
    /// The other seeds that failed in the same way.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub duplicates: Vec<u64>,
    /// With `--keep-going`, it decides about duplicates in place of the signature.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<Identity>,
    /// With `--keep-going`: the run of the witness, relative to the hunt's own directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<PathBuf>,
}

impl Shown {
    pub fn new(case: &Case, seed: u64, failure: &Failure, rate: Rate) -> Shown {
        let Case { workload, nodes, .. } = case;
        let each = workload.each();
        Shown {
            faults: workload.faults().count(),
            nodes: nodes.len(),
            length: workload.phases.iter().map(|phase| phase.length()).sum(),
            clients: each.iter().map(|it| it.clients).sum(),
            keys: each.iter().map(|it| it.keys).sum(),
            seed,
            witness: failure.evidence.clone(),
            signature: failure.signature(),
            rate,
            fail_fast: false,
            duplicates: Vec::new(),
            identity: None,
            // `WORKLOAD-TARGET/TIME`.
            run: failure
                .detail
                .as_ref()
                .and_then(|it| Some(it.run.strip_prefix(it.run.ancestors().nth(2)?).ok()?.into())),
        }
    }

    /// The last run in the hunt's directory that failed with its evidence, and the [`Failure::workload`].
    pub fn find_run(&self, directory: &Path) -> Option<(RunFolder, Option<String>)> {
        let mut runs = finished_runs(directory).ok()?;
        runs.retain(|run| self.run.as_ref().is_none_or(|its| run.ends_with(its)));
        let failures = if self.run.is_some() { Failure::by_symptom } else { Failure::of_run };
        runs.sort_by(|a, b| b.file_name().cmp(&a.file_name()));
        runs.iter().find_map(|run| {
            let folder = RunFolder::open(run).ok()?;
            // Classifying a run's violations takes several times as long as judging it.
            if self.run.is_some() && !folder.spec().ok()?.has_members() {
                return Some((folder, None));
            }
            let mut failures = failures(&folder).ok()?.into_iter();
            Some((folder, failures.find(|it| it.has_evidence(&self.witness))?.workload))
        })
    }
}

/// `2 faults, 3 nodes, 1 client per node, 4 keys`.
impl fmt::Display for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (faults, nodes) =
            (count(self.faults, "fault", "faults"), count(self.nodes, "node", "nodes"));
        if self.clients == 0 {
            return write!(f, "{faults}, {nodes}");
        }
        let clients = count(self.clients, "client", "clients");
        write!(f, "{faults}, {nodes}, {clients} per node, {}", count(self.keys, "key", "keys"))
    }
}

impl Part {
    pub const WHOLE: Part = Part { number: 1, of: 1 };

    /// Where it keeps its results, below those of the hunt.
    pub fn folder(self, hunt: &Path) -> PathBuf {
        match self {
            Part::WHOLE => hunt.to_path_buf(),
            Part { number, of } => hunt.join(format!("{number}-of-{of}")),
        }
    }

    /// The seed of its run with this number, from 0 on. The parts take turns with blocks of seeds, so no
    /// two have the same one.
    pub fn seed(self, asked: &Asked, run: u64) -> u64 {
        let size = asked.length.as_secs().saturating_add(1);
        let block = run / size * self.of + self.number - 1;
        asked.seed.wrapping_add(size.wrapping_mul(block)).wrapping_add(run % size)
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

impl FromStr for Part {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Part, Self::Err> {
        let part = text.split_once('/').and_then(|(number, of)| {
            Some(Part { number: number.trim().parse().ok()?, of: of.trim().parse().ok()? })
        });
        let fits = |part: &Part| (1..=part.of.min(MOST_PARTS)).contains(&part.number);
        part.filter(fits).ok_or("expected PART/PARTS, such as `3/8` for the third of eight parts")
    }
}

impl Asked {
    /// `lock on etcd (read=serializable)`.
    pub fn title(&self) -> String {
        let own = self.project.clone().filter(|_| self.target.is_empty());
        let target = own.unwrap_or_else(|| self.target.to_string());
        format!("{} on {target}{}", self.workload, aside(&self.set))
    }

    /// The workload and the target with a seed.
    pub fn request(&self, seed: u64) -> RunRequest {
        let (workload, target, set) =
            (self.workload.clone(), self.target.clone(), self.set.clone());
        // Most schedules get no CAP verdict, so it is assumed.
        let verdicts: Vec<Kind> = self.expect.iter().filter_map(|it| it.parse().ok()).collect();
        let tolerance = Tolerance {
            diverges: self.diverges.clone(),
            loses: self.loses,
            assume: Assumed::weakest(&verdicts),
        };
        let expect = self.expect.iter().filter(|it| it.parse::<Kind>().is_err()).cloned().collect();
        RunRequest {
            workload,
            target,
            set,
            overrides: self.overrides.clone(),
            expect,
            tolerance,
            seed: Some(seed),
            ..RunRequest::default()
        }
    }

    /// The words behind `splitbrain` that make a part of the hunt, with its results below that folder.
    pub fn words(&self, part: Part, results: &str) -> Vec<String> {
        let mut words = vec!["hunt".to_string()];
        words.extend((self.workload != DEFAULT).then(|| self.workload.clone()));
        if !self.target.is_empty() {
            words.extend(self.target.words());
        }
        let mut option = |name: &str, value: String| words.extend([name.into(), value]);
        self.set.iter().for_each(|setting| option("--set", setting.clone()));
        option("--for", duration::format(self.length));
        option("--seed", self.seed.to_string());
        if part != Part::WHOLE {
            option("--part", part.to_string());
        }
        self.overrides.given().for_each(|(it, value)| option(it.flag(), value.into()));
        self.exclude.iter().for_each(|fault| option("--exclude", fault.clone()));
        self.at_once.iter().for_each(|count| option("--at-once", count.to_string()));
        self.expect.iter().for_each(|expected| option("--expect", expected.clone()));
        option("--results", results.to_string());
        words.extend(self.diverges.iter().map(|it| format!("--diverges={it}")));
        words.extend(self.loses.map(|it| format!("--loses={it}")));
        words.extend(self.overrides.consent.words());
        words.extend(self.keep_going.then(|| "--keep-going".into()));
        words.extend(self.no_shrink.then(|| "--no-shrink".into()));
        words.extend(self.command.iter().flat_map(UserCommand::words));
        words
    }

    /// The command line that runs the workload of a finding as the hunt did.
    pub fn again(&self, found: &Path, shown: &Shown) -> String {
        let (workload, overrides) =
            (found.to_string_lossy().into(), self.overrides.without_field());
        let request =
            RunRequest { workload, overrides, seed: Some(shown.seed), ..RunRequest::default() };
        let mut words =
            [request.words(), mode_flags(true, shown.fail_fast), shown.rate.flags()].concat();
        if let Some(count) = shown.rate.repeats().and(self.at_once) {
            words.extend(["--at-once".into(), count.to_string()]);
        }
        with_command(command(&words), self.command.as_ref())
    }
}

impl Record {
    /// In the order of their [files](found).
    pub fn findings(&self) -> Vec<&Shown> {
        let first = match &self.ended {
            Ended::Found(shown) => Some(&**shown),
            _ => None,
        };
        first.into_iter().chain(&self.more).collect()
    }

    /// The number of clean runs, if the part passed.
    pub fn passed_runs(&self) -> Option<usize> {
        // Releases stored `Nothing` after a single clean run.
        match self.ended {
            Ended::Nothing { runs } if has_result(runs, self.coverage.unknown_runs()) => Some(runs),
            _ => None,
        }
    }

    /// Whether it is the same part for the same target and settings, and began after `earlier` had ended.
    pub fn supersedes(&self, earlier: &Record) -> bool {
        let Some(origin) = &self.origin else { return false };
        let is_same_part = (self.part, self.asked.parts) == (earlier.part, earlier.asked.parts);
        is_same_part
            && match &earlier.origin {
                Some(its) => origin.started_ms > its.updated_ms && origin.subject == its.subject,
                // It has only its command line.
                None => {
                    let (ours, its) = (&self.asked, &earlier.asked);
                    ours.target == its.target
                        && BTreeSet::from_iter(&ours.set) == BTreeSet::from_iter(&its.set)
                }
            }
    }

    /// That of this folder; `None` if no hunt kept its results there.
    pub fn read(folder: &Path) -> io::Result<Option<Record>> {
        match std::fs::read(folder.join(RECORD)) {
            Ok(text) => Ok(Some(serde_json::from_slice(&text)?)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Whether a search without a finding passes. It does not if most of its runs had no result.
pub fn has_result(clean_runs: usize, unknown_runs: usize) -> bool {
    clean_runs > 0 && clean_runs >= unknown_runs
}

/// The workload file of a finding, by its position.
pub fn found(folder: &Path, position: usize) -> PathBuf {
    folder.join(found_name(position))
}

/// `found.yaml`, `found-2.yaml`.
pub(super) fn found_name(position: usize) -> String {
    match position {
        0 => "found.yaml".into(),
        _ => format!("found-{}.yaml", position + 1),
    }
}

pub(super) fn is_found_name(name: &str) -> bool {
    let number = name.strip_prefix("found-").and_then(|rest| rest.strip_suffix(".yaml"));
    let number = number.and_then(|number| number.parse::<usize>().ok()).unwrap_or(1);
    name == found_name(number.saturating_sub(1))
}
