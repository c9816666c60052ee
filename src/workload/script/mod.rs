//! A setup, weighted transactions and invariants, in SQL or as shell commands. A [`Script`] has them as they were
//! written, with their line numbers, and is stored in `plan.yaml`.

mod final_checks;
mod requests;

use std::time::Duration;

pub(super) use final_checks::final_checks;
pub(super) use requests::Requests;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Value;
use splitbrain_checkers::invariants::{self, INVARIANT, TRANSACTION};
use splitbrain_support::duration;

use super::{DataType, PLAIN, Properties};

/// What the types with a script have in common.
pub(super) const INFO: DataType = DataType {
    // One operation in five evaluates an invariant, so a violation that is repaired quickly can go unnoticed.
    operations: &[(TRANSACTION, 4), (INVARIANT, 1)],
    needed: &[TRANSACTION, INVARIANT],
    model: "invariants",
    ..PLAIN
};

pub(super) const PROPERTIES: Properties = Properties {
    // Only the invariants know what the store must hold.
    stores_data: false,
    overwrites: false,
    can_hide_loss: false,
    infers_loss: false,
    has_bounded_size: false,
    can_be_padded: false,
    is_held: false,
    has_user_constraints: true,
    spans_run: true,
};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Script {
    /// The workload file, as the user named it.
    pub file: String,
    pub setup: Vec<Text>,
    pub transactions: Vec<Transaction>,
    pub invariants: Vec<Invariant>,
}

/// A string of the workload file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Text {
    pub text: String,
    /// The line of the file on which it starts, from 1.
    pub line: usize,
    /// For each following line of the file, the byte of `text` at which it starts. YAML may have folded
    /// the line breaks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub breaks: Vec<usize>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transaction {
    pub name: String,
    pub weight: u32,
    pub parameters: Vec<Parameter>,
    pub steps: Vec<Step>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Parameter {
    pub name: String,
    pub generator: Generator,
    /// Whether its values were written as strings although they look like numbers. A [`Value`] has
    /// no decimals, so `2.50` and `"2.50"` are both stored as text.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_text: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Generator {
    /// Uniform, including both ends.
    Range(i64, i64),
    OneOf(Vec<Value>),
    /// An integer that occurs once in the run.
    Unique,
    Uuid,
}

/// An item of `statements`, or a whole shell command.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    #[serde(rename = "sql")]
    pub source: Text,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<Text>,
    /// The variables for the columns of the first row.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub into: Vec<String>,
    /// The variable for the row count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<String>,
    /// How long the client waits before it sends the statement.
    #[serde(with = "duration", default, skip_serializing_if = "Duration::is_zero")]
    pub delay: Duration,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Invariant {
    pub name: String,
    pub query: Text,
}

impl Script {
    /// Whether there is a transaction to run and an invariant to check.
    pub fn is_complete(&self) -> bool {
        self.transactions.iter().any(|it| it.weight > 0) && !self.invariants.is_empty()
    }

    /// The lines of `splitbrain plan`. `label` is the plural for its transactions.
    pub(super) fn describe(&self, label: &'static str) -> [(&'static str, String); 3] {
        let weighted =
            self.transactions.iter().map(|it| format!("{} (weight {})", it.name, it.weight));
        [
            (label, Vec::from_iter(weighted).join(", ")),
            ("collisions", format!("some {label} start in pairs, with equal parameters")),
            ("invariants", Vec::from_iter(self.invariants.iter().map(|it| &*it.name)).join(", ")),
        ]
    }

    /// The checker's initial value: the transactions and invariants that a run has to execute.
    pub fn declared(&self) -> Value {
        let transactions = self.transactions.iter().filter(|it| it.weight > 0);
        let invariants = self.invariants.iter().map(|it| &*it.name);
        invariants::declared(transactions.map(|it| &*it.name), invariants)
    }
}

impl Text {
    /// The number of the file's line that has this byte, and the part of the text on that line.
    pub fn line_at(&self, byte: usize) -> (usize, &str) {
        let passed = self.breaks.partition_point(|&start| start <= byte);
        let start = passed.checked_sub(1).map_or(0, |line| self.breaks[line]);
        let end = self.breaks.get(passed).copied().unwrap_or(self.text.len());
        (self.line + passed, self.text.get(start..end).unwrap_or_default().trim())
    }
}

pub const UNIQUE: &str = "unique";
pub const UUID: &str = "uuid";
