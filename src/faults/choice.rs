//! Node selection, the same for all faults.

use std::fmt;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

pub(super) const ALL_NODES: &str = "all nodes";
pub(super) const RANDOM: &str = "a random ";

/// The nodes that a workload selects for a fault. Random nodes are the first of an order that the seed
/// determines when the plan is made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    One,
    /// The leader at the start of the fault.
    Primary,
    /// One node that is not the leader at that time.
    Replica,
    /// The largest minority.
    Minority,
    /// The smallest majority.
    Majority,
    All,
    Nodes(Vec<Name>),
}

impl Choice {
    /// Every choice that has a keyword.
    pub const WORDS: [(&'static str, Choice); 6] = [
        ("one", Choice::One),
        ("primary", Choice::Primary),
        ("replica", Choice::Replica),
        ("minority", Choice::Minority),
        ("majority", Choice::Majority),
        ("all", Choice::All),
    ];

    /// The keyword, or an empty string for a list of nodes.
    pub fn word(&self) -> &'static str {
        Choice::WORDS.iter().find(|(_, choice)| choice == self).map_or("", |(word, _)| word)
    }

    /// Whether the leader must be known.
    pub fn needs_primary(&self) -> bool {
        matches!(self, Choice::Primary | Choice::Replica)
    }

    /// Selects from `drawn`, the cluster's nodes in random order. Empty if the leader is needed but
    /// unknown, or if the cluster is too small.
    pub fn pick(&self, drawn: &[Name], primary: Option<&Name>) -> Vec<Name> {
        let first = |count: usize| drawn.iter().take(count).cloned().collect();
        match self {
            Choice::One => first(1),
            Choice::Primary => primary.into_iter().cloned().collect(),
            Choice::Replica => {
                let others =
                    primary.map(|primary| drawn.iter().filter(move |node| *node != primary));
                others.into_iter().flatten().take(1).cloned().collect()
            }
            Choice::Minority => first(drawn.len().saturating_sub(1) / 2),
            Choice::Majority => first(drawn.len() / 2 + 1),
            Choice::All => first(drawn.len()),
            Choice::Nodes(nodes) => nodes.clone(),
        }
    }
}

/// As in `pause a random node`.
impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Choice::One => write!(f, "{RANDOM}node"),
            Choice::Primary => f.write_str("the leader"),
            Choice::Replica => write!(f, "{RANDOM}follower"),
            Choice::Minority => write!(f, "{RANDOM}minority"),
            Choice::Majority => write!(f, "{RANDOM}majority"),
            Choice::All => f.write_str(ALL_NODES),
            Choice::Nodes(nodes) => f.write_str(&nodes.join(" ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn as_many_as_the_word_says() {
        let order: Vec<Name> = ["n3", "n1", "n5", "n2", "n4"].map(Name::from).to_vec();
        let pick = |choice: Choice, count: usize| {
            choice.pick(&order[..count], Some(&order[0])).iter().map(ToString::to_string).collect()
        };
        let cases: [(Choice, usize, &[&str]); 12] = [
            (Choice::One, 3, &["n3"]),
            (Choice::Primary, 3, &["n3"]),
            (Choice::Replica, 3, &["n1"]),
            (Choice::Replica, 1, &[]),
            (Choice::Minority, 5, &["n3", "n1"]),
            (Choice::Minority, 4, &["n3"]),
            (Choice::Minority, 2, &[]),
            (Choice::Majority, 5, &["n3", "n1", "n5"]),
            (Choice::Majority, 4, &["n3", "n1", "n5"]),
            (Choice::Majority, 1, &["n3"]),
            (Choice::All, 2, &["n3", "n1"]),
            (Choice::Nodes(vec!["n9".into()]), 3, &["n9"]),
        ];
        for (choice, count, expected) in cases {
            let picked: Vec<String> = pick(choice.clone(), count);
            assert_eq!(picked, expected, "{choice:?} of {count}");
        }
        assert!(Choice::Replica.pick(&order, None).is_empty());
    }
}
