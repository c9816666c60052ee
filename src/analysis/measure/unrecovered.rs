//! What the history shows of a node that had not recovered when a period ended.

use std::time::Duration;

use splitbrain_checkers::availability::{Availability, Period, Recovery};
use splitbrain_checkers::history::{History, Outcome};

/// The worst comes last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unrecovered {
    /// The period was shorter than a request may take.
    NotObserved,
    /// It failed some requests until the end, and served others.
    Intermittent,
    /// It was not serving at the end of a period of this length.
    Down(Duration),
}

impl Unrecovered {
    pub fn of(
        history: &History,
        availability: &Availability,
        Recovery { node, class, .. }: &Recovery,
        period: Period,
    ) -> Unrecovered {
        let bound = availability.latency_bound;
        let window = availability.window(period).filter(|it| it.to.since(it.from) >= bound);
        let Some(window) = window else { return Unrecovered::NotObserved };
        let all = &history.operations;
        let last = &all[all.partition_point(|it| it.invoke < window.to - bound)..];
        let mut last = last.iter().take_while(|it| it.invoke < window.to);
        let has_served = last.any(|it| {
            (it.node.as_ref(), it.class(), it.outcome) == (Some(node), Some(*class), Outcome::Ok)
                && it.complete.is_some_and(|time| time < window.to)
        });
        match has_served {
            true => Unrecovered::Intermittent,
            false => Unrecovered::Down(window.to.since(window.from)),
        }
    }
}
