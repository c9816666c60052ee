//! The released expectations. A [`Limit`] has its latency window and its choice of stopped nodes only in its text.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::{
    Amount, Comparison, LatencyWindow, NotExpected, Part, StoppedNodes,
};

use super::figures::Figure;

/// One thing that is expected.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Expectation {
    /// One of the acceptable verdicts.
    Verdict(Kind),
    Limit(Limit),
}

/// A threshold for a metric.
#[derive(Debug, Clone)]
pub struct Limit {
    /// As it was written, without blanks.
    pub text: String,
    pub figure: &'static Figure,
    /// The nodes and operations that it applies to; all if none are named.
    pub part: Part,
    pub comparison: Comparison,
    pub bound: Amount,
}

impl From<&expect::Limit> for Limit {
    fn from(limit: &expect::Limit) -> Limit {
        let expect::Limit { text, figure, part, comparison, bound, named_window: _, stopped: _ } =
            limit.clone();
        Limit { text, figure: Figure::of(figure), part, comparison, bound }
    }
}

impl From<&Limit> for expect::Limit {
    fn from(limit: &Limit) -> expect::Limit {
        let Limit { text, figure, part, comparison, bound } = limit.clone();
        let words = text.split(['(', ')']).nth(1).unwrap_or_default();
        let named_window = LatencyWindow::all_in(words).next();
        let stopped = StoppedNodes::all_in(words).next().unwrap_or_default();
        expect::Limit {
            text,
            figure: figure.internal(),
            part,
            comparison,
            bound,
            named_window,
            stopped,
        }
    }
}

impl From<&expect::Expectation> for Expectation {
    fn from(expectation: &expect::Expectation) -> Expectation {
        match expectation {
            expect::Expectation::Verdict(kind) => Expectation::Verdict(*kind),
            expect::Expectation::Limit(limit) => Expectation::Limit(limit.into()),
        }
    }
}

impl From<&Expectation> for expect::Expectation {
    fn from(expectation: &Expectation) -> expect::Expectation {
        match expectation {
            Expectation::Verdict(kind) => expect::Expectation::Verdict(*kind),
            Expectation::Limit(limit) => expect::Expectation::Limit(limit.into()),
        }
    }
}

/// Two limits with the same text are equal.
impl PartialEq for Limit {
    fn eq(&self, other: &Limit) -> bool {
        self.text == other.text
    }
}

impl FromStr for Limit {
    type Err = NotExpected;

    fn from_str(text: &str) -> Result<Limit, NotExpected> {
        text.parse().map(|limit: expect::Limit| (&limit).into())
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for Expectation {
    type Err = NotExpected;

    fn from_str(text: &str) -> Result<Expectation, NotExpected> {
        text.parse().map(|expectation: expect::Expectation| (&expectation).into())
    }
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        expect::Expectation::from(self).fmt(f)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_window_of_a_limit_survives_conversion() {
        for (word, window) in LatencyWindow::ALL {
            let limit: expect::Limit = format!("p99(writes,{word})<1s").parse().unwrap();
            assert_eq!(limit.named_window, Some(window));
            assert_eq!(expect::Limit::from(&Limit::from(&limit)).named_window, Some(window));
        }
    }
}
