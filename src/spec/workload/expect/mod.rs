//! The expectations of a run: `--expect` and the field `expect` of a workload. Verdicts are alternatives,
//! and all limits must hold.
//!
//! - `figures`: the table of metrics
//! - `limit`: the syntax of a limit
//! - `aliases`: the other names of metrics
//! - `group`: the words that select nodes
//! - `stopped`: whether stopped nodes count
//! - `window`: when a latency is measured
//! - `amount`: numbers with a unit, compared exactly

mod aliases;
mod amount;
mod figures;
mod group;
mod limit;
mod stopped;
mod window;

use std::fmt;
use std::str::FromStr;

pub use aliases::{ALIASES, availability, figure_named, with_metric_names};
pub use amount::{Amount, Unit};
pub use figures::{FIGURES, Figure, Needs, Quantity, Takes, may_conflict};
pub use group::{Group, INITIAL};
pub use limit::{Comparison, Limit, Part, SIGNS, Side};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;
pub use stopped::StoppedNodes;
pub use window::LatencyWindow;

/// One thing that is expected.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Expectation {
    /// One of the verdicts that would be right.
    Verdict(Kind),
    Limit(Limit),
}

/// Why a text is no expectation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message} (help: {accepted})")]
pub struct NotExpected {
    pub message: String,
    pub accepted: String,
}

impl NotExpected {
    fn new(message: impl Into<String>, accepted: impl Into<String>) -> NotExpected {
        NotExpected { message: message.into(), accepted: accepted.into() }
    }
}

impl FromStr for Expectation {
    type Err = NotExpected;

    fn from_str(text: &str) -> Result<Expectation, NotExpected> {
        if let Ok(kind) = text.parse() {
            return Ok(Expectation::Verdict(kind));
        }
        text.parse().map(Expectation::Limit)
    }
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expectation::Verdict(kind) => kind.fmt(f),
            Expectation::Limit(limit) => limit.fmt(f),
        }
    }
}

impl TryFrom<String> for Expectation {
    type Error = NotExpected;

    fn try_from(text: String) -> Result<Expectation, NotExpected> {
        text.parse()
    }
}

impl From<Expectation> for String {
    fn from(expectation: Expectation) -> String {
        expectation.to_string()
    }
}

/// The verdicts among them.
pub fn verdicts(expected: &[Expectation]) -> impl Iterator<Item = Kind> {
    expected.iter().filter_map(|expectation| match expectation {
        Expectation::Verdict(kind) => Some(*kind),
        Expectation::Limit(_) => None,
    })
}

/// The limits among them.
pub fn limits(expected: &[Expectation]) -> impl Iterator<Item = &Limit> {
    expected.iter().filter_map(|expectation| match expectation {
        Expectation::Verdict(_) => None,
        Expectation::Limit(limit) => Some(limit),
    })
}
