//! The metrics `outage`, `outages`, `mttr` and `uptime`. They are only bounds if the end of an outage was not
//! observed.
//!
//! A partition without sides, such as a bridge, isolates the nodes with a blocked link. A ring isolates
//! none, and nor does a partition of a port or of clients that affects every node.

use std::cmp::Ordering::Less;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Class, Level, Outages, Period};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_spec::workload::expect::Amount;
use splitbrain_support::text;

use super::delays::Delays;
use super::measure::{Answer, Measured, needs_fault, worst};
use super::scope::{Scope, isolates};
use crate::measure::downtime::SHORTEST;
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// An outage of one node and class, or a part of one.
#[derive(Clone)]
struct Outage<'a> {
    node: &'a Name,
    class: Class,
    during: Range<Time>,
    is_partial: bool,
    /// The end of the whole outage.
    end: Time,
    /// The last fault that had begun.
    fault: Option<usize>,
}

impl<'a> Outage<'a> {
    fn length(&self, delays: &Delays) -> Duration {
        self.during.end.since(self.during.start).saturating_sub(delays.added(self.during.clone()))
    }

    /// `writes at n2 from 12.874 s`. An outage starts with its first failed request, which can precede the fault.
    fn place(&self, run: &RunData) -> String {
        let Range { start, end } = self.during;
        let is_early = run.cluster.windows.iter().any(|it| {
            start < it.began
                && it.began < end
                && it.commanded <= start + run.availability.latency_bound
        });
        let note = if is_early { ", including requests in flight at the fault" } else { "" };
        let some = if self.is_partial { "some " } else { "" };
        format!("{some}{} at {} from {start}{note}", self.class, self.node)
    }

    /// The parts outside these periods.
    fn without(self, periods: impl Iterator<Item = Range<Time>>) -> Vec<Outage<'a>> {
        let mut parts = vec![self.during.clone()];
        for Range { start, end } in
            periods.filter(|it| it.start < self.during.end && self.during.start < it.end)
        {
            let around =
                |it: &Range<Time>| [it.start..it.end.min(start), it.start.max(end)..it.end];
            parts = parts.iter().flat_map(around).filter(|it| !it.is_empty()).collect();
        }
        parts.retain(|it| it.end.since(it.start) >= SHORTEST);
        parts.into_iter().map(|during| Outage { during, ..self.clone() }).collect()
    }

    /// A part for each fault. A fault also fails the operations in flight, so an outage that began less than
    /// the latency bound earlier is not split.
    fn by_fault(self, run: &RunData) -> Vec<Outage<'a>> {
        let Range { mut start, end } = self.during.clone();
        let earliest = start + run.availability.latency_bound;
        let faults = || run.cluster.windows.iter().map(|window| window.commanded);
        let ends = faults().filter(|it| earliest < *it && *it < end).chain([end]);
        let part = |end: Time| {
            let during = std::mem::replace(&mut start, end)..end;
            Outage { during, fault: faults().rposition(|it| it < end), ..self.clone() }
        };
        ends.map(part).collect()
    }
}

fn cells(run: &RunData) -> impl Iterator<Item = (&Name, Class)> {
    let classes = &run.availability.classes;
    run.availability
        .nodes
        .iter()
        .flat_map(move |node| classes.iter().map(move |class| (node, *class)))
}

/// The covered parts of all outages, one per fault. A node that a partition isolates is expected to be unavailable,
/// but the majority is not.
fn covered<'a>(run: &'a RunData, scope: &Scope, all: &Outages) -> Result<Vec<Outage<'a>>, Doubt> {
    let mut used = run.history.operations.iter().filter_map(|it| it.node.as_ref().zip(it.class()));
    if !used.any(|(node, class)| scope.ever_covers(node, class)) {
        return Err(Cause::EmptyScope.doubt("no operation matches this limit"));
    }
    let unexplained = |outage: Outage<'a>| {
        let Outage { node, class, is_partial, .. } = outage;
        let Range { start, end } = outage.during;
        let windows = run.cluster.windows.iter().enumerate();
        let overlapping = windows.filter(|(_, it)| it.began < end && start < it.heal_commanded);
        let isolations = overlapping.filter(|&(partition, window)| {
            let row = run.availability.row(Period::Cut { partition }, node, class);
            row.is_some_and(|row| row.level == Level::Unavailable || is_partial)
                && isolates(run, window, node)
        });
        outage.without(isolations.map(|(_, window)| window.began..window.heal_commanded))
    };
    let outages = cells(run).flat_map(|(node, class)| {
        all.spans(node, class).into_iter().map(move |it| {
            let (during, is_partial) = (it.from..it.to, it.is_partial());
            Outage { node, class, during, is_partial, end: it.to, fault: None }
        })
    });
    let parts = outages.flat_map(unexplained);
    let parts = parts.flat_map(|outage| outage.by_fault(run));
    Ok(parts.filter(|it| scope.covers(it.fault.unwrap_or(0), it.node, it.class)).collect())
}

/// The outages that the covered parts make up.
fn joined<'a>(parts: &[Outage<'a>]) -> Vec<Outage<'a>> {
    let continues = |one: &Outage, next: &Outage| {
        (one.node, one.class, one.during.end) == (next.node, next.class, next.during.start)
    };
    let whole = |parts: &[Outage<'a>]| {
        let during = parts[0].during.start..parts[parts.len() - 1].during.end;
        Outage { during, ..parts[0].clone() }
    };
    let all = parts.chunk_by(continues).map(whole);
    all.filter(|it| it.length(&Delays::default()) >= SHORTEST).collect()
}

pub(super) fn outage(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let all = scope.outages(run);
    let outages = joined(&covered(run, scope, &all)?);
    let open = ongoing(&all, scope).or_else(|| cut_short(run, &outages));
    Ok(match outages.iter().max_by_key(|it| it.length(delays)) {
        Some(it) => Measured { amount: it.length(delays).into(), place: it.place(run), open },
        None => Measured { amount: Amount::ZERO, place: "no outage".into(), open },
    })
}

/// The most outages of which no two overlap. Simultaneous ones count once, and a long one hides no short ones.
pub(super) fn outages(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let all = scope.outages(run);
    let mut outages = joined(&covered(run, scope, &all)?);
    outages.retain(|it| it.length(delays) >= SHORTEST);
    outages.sort_by_key(|it| it.during.end);
    outages.dedup_by(|next, kept| next.during.start < kept.during.end);
    let place = outages.first().map_or("no outage".into(), |it| {
        format!("the first of {} at {} from {}", it.class, it.node, it.during.start)
    });
    Ok(Measured { amount: Amount::count(outages.len()), place, open: ongoing(&all, scope) })
}

/// The mean is over faults, because brief outages would lower one over outages.
pub(super) fn mttr(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    needs_fault(run)?;
    let outages = scope.outages(run);
    let running = covered(run, scope, &outages)?.into_iter().flat_map(|part| {
        let node = part.node;
        let stops = run.cluster.faults.iter().filter(move |fault| fault.silences(node));
        part.without(stops.map(|fault| fault.began..fault.heal_commanded))
    });
    let running = Vec::from_iter(running);
    let mut faults: BTreeMap<usize, BTreeMap<_, Duration>> = BTreeMap::new();
    for part in &running {
        if let Some(fault) = part.fault {
            let cells = faults.entry(fault).or_default();
            *cells.entry((part.node, part.class)).or_default() += part.length(delays);
        }
    }
    let total: Duration = faults.values().filter_map(|cells| cells.values().max()).sum();
    let all = text::count(run.cluster.windows.len(), "fault", "faults");
    Ok(Measured {
        amount: (total / faults.len().max(1) as u32).into(),
        place: format!("{} of {all} caused an outage", faults.len()),
        open: ongoing(&outages, scope).or_else(|| cut_short(run, &joined(&running))),
    })
}

pub(super) fn uptime(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let (availability, outages) = (&run.availability, scope.outages(run));
    let measured = cells(run).filter_map(|(node, class)| {
        let windows =
            availability.windows.iter().filter(|it| scope.covers_in(it.period, node, class));
        let (mut down, mut all) = (Duration::ZERO, Duration::ZERO);
        for part in windows.flat_map(|window| scope.stops.parts(run, window, node, class)) {
            let (time, _) = outages.within(node, class, part.clone());
            all += part.end.since(part.start);
            down += time.saturating_sub(delays.added(part));
        }
        let amount =
            Amount::share((all - down).as_millis() as usize, all.as_millis().max(1) as usize);
        let place = format!("{class} were down at {node} for {}", text::duration(down));
        (!all.is_zero()).then(|| Ok(Measured { amount, place, open: ongoing(&outages, scope) }))
    });
    worst(measured, Less)
}

/// Describes an outage that had not ended when clients stopped.
fn ongoing(outages: &Outages, scope: &Scope) -> Option<Doubt> {
    let (node, class) =
        outages.ongoing().find(|(node, class)| scope.covers_at_the_end(node, *class))?;
    Some(Cause::ShortRecovery.doubt(format!("{class} at {node} were still down at the end")))
}

/// Describes an outage whose end the next fault hides.
fn cut_short(run: &RunData, outages: &[Outage]) -> Option<Doubt> {
    outages.iter().filter(|it| it.during.end < it.end).find_map(|outage| {
        let fault = run.cluster.windows.iter().rposition(|it| it.commanded <= outage.during.end)?;
        // The fault itself fails the operations that are in flight.
        let in_flight = run.cluster.windows[fault].commanded - run.availability.latency_bound;
        (outage.during.start < in_flight).then(|| {
            let (kind, number) = (run.stretch(), fault + 1);
            Cause::ShortRest.doubt(format!("an outage lasted into {kind} {number}"))
        })
    })
}
