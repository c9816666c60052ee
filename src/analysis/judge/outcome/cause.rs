//! Whose fault a failure is. It is stored with the outcome, so that every result that contains a run has it.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// Who is responsible for a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Party {
    /// A setting, or behaviour that the vendor documents.
    Setting,
    /// The code, commands or SQL that the user supplied.
    Client,
    /// The workload or the test command.
    Test,
    /// The system under test.
    Store,
    /// The evidence fits several parties.
    Undetermined,
}

/// `cause` of a failed outcome. It is about the first reason, which is the headline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureCause {
    pub party: Party,
    /// False if the party is inferred. The text then begins with "Probably".
    pub certain: bool,
    /// The nodes that did wrong, where the record proves that.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<Name>,
    /// The number of operations that the text counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operations: Option<usize>,
    /// The party and the evidence, in full sentences.
    pub text: String,
    /// What to do, with its caveats, in full sentences.
    pub fix: String,
    /// What the fix costs, in full sentences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<String>,
    /// The command that tries the fix, or that distinguishes the parties.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The address of the vendor's documentation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The control runs of `splitbrain explain`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub experiments: Vec<ExperimentRow>,
}

/// The runs with one change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExperimentRow {
    /// `without faults`.
    pub change: String,
    /// The runs that failed as the original did. The unchanged ones include the original.
    pub failed: usize,
    pub passed: usize,
    pub other_failures: usize,
    pub unknown: usize,
    /// Why the run cannot have this change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped: Option<String>,
}

impl ExperimentRow {
    /// `2 failed, 1 passed`.
    pub fn result(&self) -> String {
        if let Some(reason) = &self.skipped {
            return format!("not possible: {reason}");
        }
        let counts = [
            (self.failed, "failed"),
            (self.other_failures, "failed otherwise"),
            (self.passed, "passed"),
            (self.unknown, "unknown"),
        ];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        Vec::from_iter(counts.map(|(count, words)| format!("{count} {words}"))).join(", ")
    }
}

impl FailureCause {
    pub fn fix_with_price(&self) -> String {
        self.price.iter().fold(self.fix.clone(), |fix, price| format!("{fix} {price}"))
    }
}
