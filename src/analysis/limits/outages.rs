//! The metrics `outage` and `uptime`. Both are only bounds if the end of an outage was not observed.

use std::cmp::Ordering::Less;
use std::time::Duration;

use splitbrain_checkers::availability::{Outage, Period};

use super::delays::Delays;
use super::measure::{Answer, Measured, covers, worst};
use crate::analysis::{Downtime, RunData, downtime};
use crate::spec::expect::{Amount, Part};
use crate::support::text;

pub(super) fn outage(run: &RunData, part: &Part, delays: &Delays) -> Answer {
    if run.availability.rows.iter().all(|row| row.answered.attempted == 0) {
        return Err("the run had no operations".into());
    }
    let mut outages = run.outages().list();
    outages.retain(|it| {
        it.nodes.iter().any(|node| it.classes.iter().any(|class| covers(part, node, *class)))
    });
    let open = ongoing(run, part).or_else(|| outages.iter().find_map(|it| cut_short(run, it)));
    let length = |it: &Outage| it.length().saturating_sub(delays.added(it.from..it.to));
    Ok(match outages.iter().max_by_key(|it| length(it)) {
        Some(outage) => Measured {
            amount: length(outage).into(),
            place: format!("{} from {}", outage.who(&run.availability), outage.from),
            open,
        },
        None => Measured { amount: Amount::ZERO, place: "no outage".into(), open },
    })
}

pub(super) fn uptime(run: &RunData, part: &Part, delays: &Delays) -> Answer {
    let all = downtime(&run.availability, |window| delays.added(window.from..window.to));
    let all = all.into_iter().filter(|it| covers(part, &it.node, it.class));
    let open = ongoing(run, part);
    let measured = all.map(|Downtime { node, class, down, of }| {
        let milliseconds = |time: Duration| time.as_millis() as usize;
        let amount = Amount::share(milliseconds(of - down.min(of)), milliseconds(of).max(1));
        let place = format!("{class} were down at {node} for {}", text::duration(down));
        Ok(Measured { amount, place, open: open.clone() })
    });
    worst(measured, Less)
}

/// Describes an outage that had not ended when clients stopped.
fn ongoing(run: &RunData, part: &Part) -> Option<String> {
    let outages = run.outages();
    let (node, class) = outages.ongoing().find(|(node, class)| covers(part, node, *class))?;
    Some(format!("{class} at {node} were still down at the end; add a longer `healthy` phase"))
}

/// Describes the outage if the next fault hides its end.
fn cut_short(run: &RunData, outage: &Outage) -> Option<String> {
    let window = run.availability.windows.iter().find(|it| it.from == outage.to)?;
    let Period::Cut { partition } = window.period else { return None };
    // The fault itself fails the operations that are in flight.
    let in_flight = run.partitions.get(partition)?.commanded - run.availability.latency_bound;
    (outage.from < in_flight).then(|| {
        let (fault, number) = (run.stretch(), partition + 1);
        format!("an outage lasted into {fault} {number}; add a longer `healthy` phase")
    })
}
