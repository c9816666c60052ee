//! The metrics `outage`, `outages`, `mttr` and `uptime`. They are only bounds if the end of an outage was not
//! observed.
//!
//! A partition without sides, such as a bridge, isolates the nodes with a blocked link. A ring isolates
//! none, and nor does a partition of a port or of clients that affects every node.

use std::cmp::Ordering::Less;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::availability::{Availability, Class, Level, Outages, Period};
use splitbrain_checkers::history::{Name, Time};

use super::delays::Delays;
use super::measure::{Answer, Measured, needs_fault, worst};
use super::scope::{Scope, isolates};
use crate::analysis::{Downtime, RunData, downtime};
use crate::spec::expect::Amount;
use crate::support::text;

/// As in the availability checker.
const SHORTEST: Duration = Duration::from_millis(100);

/// An outage of one node and class, or a part of one.
#[derive(Clone)]
pub(super) struct Outage<'a> {
    pub node: &'a Name,
    pub class: Class,
    pub during: Range<Time>,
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
        let is_early = run.partitions.iter().any(|it| {
            start < it.began
                && it.began < end
                && it.commanded <= start + run.availability.latency_bound
        });
        let note = if is_early { ", including requests in flight at the fault" } else { "" };
        format!("{} at {} from {start}{note}", self.class, self.node)
    }

    /// The parts outside these periods.
    fn without(self, periods: impl Iterator<Item = Range<Time>>) -> Vec<Outage<'a>> {
        let mut parts = vec![self.during.clone()];
        for Range { start, end } in periods {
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
        let faults = || run.partitions.iter().map(|window| window.commanded);
        let ends = faults().filter(|it| earliest < *it && *it < end).chain([end]);
        let part = |end: Time| {
            let during = std::mem::replace(&mut start, end)..end;
            Outage { during, fault: faults().rposition(|it| it < end), ..self.clone() }
        };
        ends.map(part).collect()
    }
}

/// Every outage of the covered nodes and classes, by node, class and time.
pub(super) fn of_each_node<'a>(run: &'a RunData, scope: &Scope) -> Vec<Outage<'a>> {
    let mut all = Vec::new();
    for node in &run.availability.nodes {
        let mut classes = run.availability.classes.clone();
        classes.retain(|class| scope.ever_covers(node, *class));
        if classes.is_empty() {
            continue;
        }
        // The list of several nodes shortens similar outages to what they share, and the rows hide some.
        let (nodes, rows) = (vec![node.clone()], Vec::new());
        let alone = Availability { nodes, classes, rows, ..run.availability.clone() };
        for outage in Outages::new(&run.history, &run.partitions, &alone).list() {
            let (during, end) = (outage.from..outage.to, outage.to);
            let of = |class| Outage { node, class, during: during.clone(), end, fault: None };
            all.extend(outage.classes.into_iter().map(of));
        }
    }
    all.sort_by_key(|it| (it.node, it.class, it.during.start));
    all
}

/// The covered parts of all outages, one per fault. A node that a partition isolates is expected to be unavailable,
/// but the majority is not.
fn covered<'a>(run: &'a RunData, scope: &Scope) -> Result<Vec<Outage<'a>>, String> {
    let mut cells = run.history.operations.iter().filter_map(|it| it.node.as_ref().zip(it.class()));
    if !cells.any(|(node, class)| scope.ever_covers(node, class)) {
        return Err("no operation matches this limit".into());
    }
    let unexplained = |outage: Outage<'a>| {
        let (node, class) = (outage.node, outage.class);
        let isolations = run.partitions.iter().enumerate().filter(|&(partition, window)| {
            let row = run.availability.row(Period::Cut { partition }, node, class);
            row.is_some_and(|row| row.level == Level::Unavailable) && isolates(run, window, node)
        });
        outage.without(isolations.map(|(_, window)| window.began..window.heal_commanded))
    };
    let parts = of_each_node(run, scope).into_iter().flat_map(unexplained);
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
    let outages = joined(&covered(run, scope)?);
    let open = ongoing(run, scope).or_else(|| cut_short(run, &outages));
    Ok(match outages.iter().max_by_key(|it| it.length(delays)) {
        Some(it) => Measured { amount: it.length(delays).into(), place: it.place(run), open },
        None => Measured { amount: Amount::ZERO, place: "no outage".into(), open },
    })
}

/// The most outages of which no two overlap. Simultaneous ones count once, and a long one hides no short ones.
pub(super) fn outages(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let mut outages = joined(&covered(run, scope)?);
    outages.retain(|it| it.length(delays) >= SHORTEST);
    outages.sort_by_key(|it| it.during.end);
    outages.dedup_by(|next, kept| next.during.start < kept.during.end);
    let place = outages.first().map_or("no outage".into(), |it| {
        format!("the first of {} at {} from {}", it.class, it.node, it.during.start)
    });
    Ok(Measured { amount: Amount::count(outages.len()), place, open: ongoing(run, scope) })
}

/// The mean is over faults, because brief outages would lower one over outages.
pub(super) fn mttr(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    needs_fault(run)?;
    let running = covered(run, scope)?.into_iter().flat_map(|part| {
        let node = part.node;
        let stops = run.faults.iter().filter(move |fault| fault.silences(node));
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
    let all = text::count(run.partitions.len(), "fault", "faults");
    Ok(Measured {
        amount: (total / faults.len().max(1) as u32).into(),
        place: format!("{} of {all} caused an outage", faults.len()),
        open: ongoing(run, scope).or_else(|| cut_short(run, &joined(&running))),
    })
}

pub(super) fn uptime(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let mut covered = run.availability.clone();
    covered.rows.retain(|row| scope.covers_in(row.period, &row.node, row.class));
    let all = downtime(&covered, |window| delays.added(window.from..window.to));
    let open = ongoing(run, scope);
    let measured = all.into_iter().map(|Downtime { node, class, down, of }| {
        let milliseconds = |time: Duration| time.as_millis() as usize;
        let amount = Amount::share(milliseconds(of - down.min(of)), milliseconds(of).max(1));
        let place = format!("{class} were down at {node} for {}", text::duration(down));
        Ok(Measured { amount, place, open: open.clone() })
    });
    worst(measured, Less)
}

/// Describes an outage that had not ended when clients stopped.
fn ongoing(run: &RunData, scope: &Scope) -> Option<String> {
    let outages = run.outages();
    let (node, class) =
        outages.ongoing().find(|(node, class)| scope.covers_at_the_end(node, *class))?;
    Some(format!("{class} at {node} were still down at the end; add a longer `healthy` phase"))
}

/// Describes an outage whose end the next fault hides.
fn cut_short(run: &RunData, outages: &[Outage]) -> Option<String> {
    outages.iter().filter(|it| it.during.end < it.end).find_map(|outage| {
        let fault = run.partitions.iter().rposition(|it| it.commanded <= outage.during.end)?;
        // The fault itself fails the operations that are in flight.
        let in_flight = run.partitions[fault].commanded - run.availability.latency_bound;
        (outage.during.start < in_flight).then(|| {
            let (kind, number) = (run.stretch(), fault + 1);
            format!("an outage lasted into {kind} {number}; add a longer `healthy` phase")
        })
    })
}
