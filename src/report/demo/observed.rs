//! The measurements of one design that the demo's table shows.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use splitbrain_analysis::Summary;
use splitbrain_checkers::availability::{Availability, Class, Level, Period};
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;

/// Which sides served one class of operations, over all partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Serving {
    None,
    Majority,
    /// Not always the majority.
    One,
    Both,
    OneOrBoth,
    /// Both sides served, but not all requests, or only some partitions had a side that served.
    Partly,
}

impl Serving {
    /// From the levels of the majority and the minority in each partition. `None` if one is not rated.
    fn of(partitions: impl IntoIterator<Item = [Level; 2]>) -> Option<Serving> {
        use Level::{Available, Partial, TooFew, Unavailable};
        let of_partition = |levels: [Level; 2]| match levels {
            [TooFew, _] | [_, TooFew] => None,
            [Available, Available] => Some(Serving::Both),
            [Unavailable, Unavailable] => Some(Serving::None),
            // As in the verdict, one side may start to serve late, but both must serve throughout.
            [Available | Partial, Unavailable] => Some(Serving::Majority),
            [Unavailable, Available | Partial] => Some(Serving::One),
            [Partial, _] | [_, Partial] => Some(Serving::Partly),
        };
        let all: BTreeSet<Serving> =
            partitions.into_iter().map(of_partition).collect::<Option<_>>()?;
        Some(match (*all.first()?, *all.last()?) {
            (first, last) if first == last => first,
            (Serving::Majority, Serving::One) => Serving::One,
            (Serving::Majority | Serving::One, Serving::Both) => Serving::OneOrBoth,
            _ => Serving::Partly,
        })
    }

    pub fn words(self) -> &'static str {
        match self {
            Serving::None => "none",
            Serving::Majority => "majority",
            Serving::One => "one",
            Serving::Both => "both",
            Serving::OneOrBoth => "one or both",
            Serving::Partly => "partly",
        }
    }
}

/// A field is `None` if the run did not measure it.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Observed {
    pub served_reads: Option<Serving>,
    pub served_writes: Option<Serving>,
    pub stale_reads: Option<usize>,
    /// A lower bound.
    pub lost_writes: Option<usize>,
    pub replicas_agree: Option<bool>,
}

/// The parts of `verdict.json` that `summary.json` lacks.
#[derive(Deserialize)]
pub struct VerdictFile {
    availability: Availability,
    partitions: Vec<Partition>,
    staleness: Option<Staleness>,
}

#[derive(Deserialize)]
struct Staleness {
    stale: usize,
}

impl Observed {
    pub fn of(summary: &Summary, verdict: &VerdictFile) -> Observed {
        let replicas = summary.replicas.as_ref();
        let is_replicated = verdict.availability.nodes.len() > 1;
        Observed {
            served_reads: verdict.serving(Class::Read),
            served_writes: verdict.serving(Class::Write),
            stale_reads: verdict.staleness.as_ref().map(|it| it.stale),
            lost_writes: replicas.and_then(|it| counted_loss(it.agree, it.discarded)),
            replicas_agree: replicas.filter(|_| is_replicated).and_then(|it| it.agree),
        }
    }
}

/// Replicas that differ have no final values, so they cannot show that nothing was lost.
fn counted_loss(agree: Option<bool>, discarded: usize) -> Option<usize> {
    (agree == Some(true) || discarded > 0).then_some(discarded)
}

impl VerdictFile {
    fn serving(&self, class: Class) -> Option<Serving> {
        let level = |partition: usize, side: &[Name]| {
            let rows = self.availability.rows.iter().filter(|row| {
                row.period == Period::Cut { partition }
                    && row.class == class
                    && side.contains(&row.node)
            });
            let worst_first = [Level::Unavailable, Level::TooFew, Level::Partial, Level::Available];
            worst_first.into_iter().find(|level| rows.clone().any(|row| row.level == *level))
        };
        Serving::of(self.partitions.iter().enumerate().filter_map(|(number, partition)| {
            let [majority, minority] = &partition.components[..] else { return None };
            Some([level(number, majority)?, level(number, minority)?])
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_replicas_that_agree_show_that_nothing_was_lost() {
        let agreements = [Some(true), Some(false), None];
        assert_eq!(agreements.map(|agree| counted_loss(agree, 0)), [Some(0), None, None]);
        assert_eq!(agreements.map(|agree| counted_loss(agree, 3)), [Some(3); 3]);
    }

    #[test]
    fn partitions_are_not_averaged() {
        use Level::{Available as Up, Partial, TooFew, Unavailable as Down};
        for (partitions, words) in [
            ([[Up, Down], [Up, Down]], "majority"),
            ([[Up, Down], [Down, Up]], "one"),
            ([[Up, Down], [Up, Up]], "one or both"),
            ([[Up, Up], [Up, Up]], "both"),
            ([[Down, Down], [Down, Down]], "none"),
            ([[Up, Up], [Down, Down]], "partly"),
            ([[Up, Down], [Partial, Down]], "majority"),
            ([[Up, Up], [Partial, Up]], "partly"),
        ] {
            assert_eq!(Serving::of(partitions).map(Serving::words), Some(words), "{partitions:?}");
        }
        assert_eq!([Serving::of([]), Serving::of([[Up, Up], [Up, TooFew]])], [None; 2]);
    }
}
