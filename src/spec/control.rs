//! Control runs: a run with one thing changed. `splitbrain explain` plays them to find the cause of a failure, and
//! stores them as `controls.json`.

use std::fmt;

use serde::{Deserialize, Serialize};
use splitbrain_support::text;

use crate::TargetRef;

/// How a control run differs from its original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Control {
    /// In nothing, to measure how often the failure recurs.
    Repeat,
    NoFaults,
    WithoutFault(FaultPhase),
    /// The driver's requests replace `code` or `shell`.
    BuiltInClient,
    /// These settings have their defaults.
    Defaults(Vec<ChangedSetting>),
    Set(Assignments),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultPhase {
    /// Among all phases, from 0.
    pub position: usize,
    /// `kill leader`.
    pub name: String,
}

/// A setting or a server option that the user has changed. Its value may be a secret, and is not kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedSetting {
    pub name: String,
    /// Its position in the workload's `config`. `None` for an entry of `set`.
    pub input: Option<usize>,
    /// The name of the configuration file that has it.
    pub file: Option<String>,
    /// `None` if the file no longer has that statement.
    pub line: Option<usize>,
}

/// The values of `--set` and `--config`, and the version after the target's `@`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignments {
    pub set: Vec<String>,
    pub config: Vec<String>,
    pub version: Option<String>,
}

/// The `control` of a workload file or a bundle: the configuration in which the workload passes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DeclaredControl {
    /// Another built-in target, which has only the settings of `changes`.
    pub target: Option<TargetRef>,
    pub changes: Assignments,
}

/// What can be changed in a failed run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidates {
    pub settings: Vec<ChangedSetting>,
    /// Whether it has `code` or `shell`.
    pub has_client: bool,
    /// Whether the built-in client would emulate the workload's type with reads and compare-and-set.
    #[serde(default)]
    pub is_type_emulated: bool,
    pub remedy: Option<Assignments>,
    pub faults: Vec<FaultPhase>,
}

/// What a control run showed of the original's failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Observation {
    Recurred,
    Passed,
    /// It failed, but not in the same way.
    OtherFailure,
    Unknown,
    /// It could not be planned.
    Inapplicable,
}

/// One control run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    pub control: Control,
    pub observation: Observation,
    /// Its headline, or why it has none.
    pub headline: String,
    /// Relative to the directory of the original. `None` if it did not start.
    pub directory: Option<String>,
}

/// `controls.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Experiments {
    /// The check or limit whose failure they are about.
    pub symptom: String,
    /// Its workload, if the run has several.
    pub workload: Option<String>,
    pub candidates: Candidates,
    /// In the order in which they ended.
    pub trials: Vec<Trial>,
}

/// A failure that follows from the workload itself. Planning finds it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prediction {
    pub failure: Predicted,
    /// Why, and what to change, in sentences without the last full stop.
    pub text: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Predicted {
    /// As it was written.
    Limit(String),
    LostWrites,
    TwoLockHolders,
    RepeatedIncrements,
}

impl Experiments {
    /// Whether no run can have the default of some changed setting.
    pub fn has_untried_setting(&self) -> bool {
        self.trials.iter().any(|it| {
            matches!(&it.control, Control::Defaults(settings) if settings.len() == 1)
                && it.observation == Observation::Inapplicable
        })
    }

    /// Whether the failure of this check recurred in a run without faults.
    pub fn needs_no_fault(&self, check: &str) -> bool {
        let is_proof = |it: &Trial| {
            (&it.control, it.observation) == (&Control::NoFaults, Observation::Recurred)
        };
        self.symptom == check && self.trials.iter().any(is_proof)
    }
}

impl Candidates {
    /// Whether some control can tell two parties apart.
    pub fn has_suspects(&self) -> bool {
        !self.settings.is_empty() || self.has_client || self.remedy.is_some()
    }
}

impl Assignments {
    /// The `--set` and `--config` flags of a replay.
    pub fn flags(&self) -> Vec<String> {
        let set = self.set.iter().map(|it| ["--set", it]);
        let config = self.config.iter().map(|it| ["--config", it]);
        set.chain(config).flatten().map(String::from).collect()
    }
}

impl fmt::Display for Assignments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let assignments = self.set.iter().chain(&self.config).map(|it| format!("`{it}`"));
        let version = self.version.iter().map(|it| format!("version {it}"));
        f.write_str(&text::list(&Vec::from_iter(assignments.chain(version))))
    }
}

/// `` `maxmemory`, line 4 of my.conf ``.
impl fmt::Display for ChangedSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", text::plain(&self.name))?;
        match (self.file.as_deref().map(text::plain), self.line) {
            (Some(file), Some(line)) => write!(f, ", line {line} of {file}"),
            (Some(file), None) => write!(f, " in {file}"),
            (None, _) => Ok(()),
        }
    }
}

/// The label of its row in a table.
impl fmt::Display for Control {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Control::Repeat => f.write_str("unchanged"),
            Control::NoFaults => f.write_str("without faults"),
            Control::WithoutFault(FaultPhase { position, name }) => {
                write!(f, "without phase {}, `{name}`", position + 1)
            }
            Control::BuiltInClient => f.write_str("with the built-in client"),
            Control::Set(assignments) => write!(f, "with {assignments}"),
            Control::Defaults(settings) => {
                let names = settings.iter().map(|it| format!("`{}`", text::plain(&it.name)));
                match &Vec::from_iter(names)[..] {
                    // More names do not fit a row.
                    [first, _, _, ..] => {
                        write!(f, "without {} settings from {first}", settings.len())
                    }
                    names => write!(f, "without {}", text::list(names)),
                }
            }
        }
    }
}
