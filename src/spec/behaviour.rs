//! The result of a run with partitions in one word: a CAP verdict, or whether an invariant held.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::verdict::Kind;

/// How a system behaved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Behaviour {
    /// The promise of a workload that CAP says nothing of was kept.
    Kept,
    /// It was broken.
    Broken,
    #[serde(untagged)]
    Cap(Kind),
}

impl Behaviour {
    pub fn as_str(self) -> &'static str {
        match self {
            Behaviour::Kept => "kept",
            Behaviour::Broken => "broken",
            Behaviour::Cap(kind) => kind.as_str(),
        }
    }

    /// The verdict, if it is one.
    pub fn kind(self) -> Option<Kind> {
        match self {
            Behaviour::Cap(kind) => Some(kind),
            Behaviour::Kept | Behaviour::Broken => None,
        }
    }
}

impl From<Kind> for Behaviour {
    fn from(kind: Kind) -> Behaviour {
        Behaviour::Cap(kind)
    }
}

impl fmt::Display for Behaviour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl FromStr for Behaviour {
    type Err = <Kind as FromStr>::Err;

    fn from_str(text: &str) -> Result<Behaviour, Self::Err> {
        match text {
            "kept" => Ok(Behaviour::Kept),
            "broken" => Ok(Behaviour::Broken),
            _ => text.parse().map(Behaviour::Cap),
        }
    }
}

/// A verdict without blanks, as command lines and YAML have it: `C-halts`.
pub fn word(verdict: Kind) -> String {
    verdict.as_str().replace(", ", "-").replace(' ', "-")
}
