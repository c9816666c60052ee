//! The released table of metrics. It cannot grow, so it has the first rows of the internal one.

use std::cmp::Ordering;

use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::{Needs, Takes, Unit};

/// A metric that can have a limit.
#[derive(Debug)]
pub struct Figure {
    /// A metric that is not in [`FIGURES`] has the nearest quantity. Its `name` identifies it.
    pub quantity: Quantity,
    pub name: &'static str,
    pub unit: Unit,
    pub takes: Takes,
    pub needs: Needs,
    /// Whether more of it is worse, or less.
    pub worse: Ordering,
    pub about: &'static str,
    /// An example of a limit.
    pub example: &'static str,
}

/// What is measured, in the order of [`FIGURES`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quantity {
    Available,
    Failover,
    ReadsBack,
    WritesBack,
    Outage,
    Uptime,
    P50,
    P95,
    P99,
    Stale,
    StaleBy,
    VersionsBehind,
    Agreed,
    Lost,
    MadeUp,
}

static ALL: [Figure; expect::FIGURES.len()] = first_rows();

const fn first_rows<const N: usize>() -> [Figure; N] {
    let (mut rows, mut index) = ([const { row(0) }; N], 1);
    while index < N {
        rows[index] = row(index);
        index += 1;
    }
    rows
}

const fn row(index: usize) -> Figure {
    use expect::Quantity as Internal;
    let expect::Figure { quantity, name, unit, takes, needs, worse, about, example } =
        expect::FIGURES[index];
    let quantity = match quantity {
        Internal::Available | Internal::Errors | Internal::Conflicts => Quantity::Available,
        Internal::Failover | Internal::Elections | Internal::Leader => Quantity::Failover,
        Internal::ReadsBack => Quantity::ReadsBack,
        Internal::WritesBack => Quantity::WritesBack,
        Internal::Outage | Internal::Outages | Internal::Mttr | Internal::Downtime => {
            Quantity::Outage
        }
        Internal::Uptime => Quantity::Uptime,
        Internal::P50 => Quantity::P50,
        Internal::P95 => Quantity::P95,
        Internal::P99 => Quantity::P99,
        Internal::Stale => Quantity::Stale,
        Internal::StaleBy | Internal::EventDelay => Quantity::StaleBy,
        Internal::VersionsBehind => Quantity::VersionsBehind,
        Internal::Agreed
        | Internal::MessagesPerOp
        | Internal::PropagationP50
        | Internal::PropagationMax => Quantity::Agreed,
        Internal::Lost | Internal::LossWindow => Quantity::Lost,
        Internal::MadeUp | Internal::Memory => Quantity::MadeUp,
    };
    Figure { quantity, name, unit, takes, needs, worse, about, example }
}

impl Figure {
    pub(super) fn of(figure: &expect::Figure) -> &'static Figure {
        ALL.iter().find(|it| it.name == figure.name).expect("`ALL` has every row")
    }

    /// Outside code may have made a figure with a name of its own.
    pub(super) fn internal(&self) -> &'static expect::Figure {
        let index = ALL.iter().position(|it| it.name == self.name);
        let rows: &'static [expect::Figure] = &expect::FIGURES;
        &rows[index.unwrap_or(self.quantity as usize)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_metric_survives_conversion() {
        for figure in &expect::FIGURES {
            assert_eq!(Figure::of(figure).internal().quantity, figure.quantity);
        }
        for figure in &ALL[..15] {
            let name = figure.name;
            assert_eq!(Figure { name: "own", ..*figure }.internal().name, name);
        }
    }
}
