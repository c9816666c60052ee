//! The limit `leader`, and the leaders that other limits name.

use std::cmp::Ordering::Equal;

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_spec::workload::expect::{INITIAL, Limit};

use super::Held;
use super::delays::Delays;
use super::measure::doubt;
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// The leader when a fault window began.
pub(super) fn before<'a>(run: &'a RunData, window: &Partition) -> Option<&'a Name> {
    run.cluster.sole_leader_before(window, &run.availability.nodes)
}

/// As [`before`], with the leaders of all shards.
pub(super) fn all_before<'a>(
    run: &'a RunData,
    window: &Partition,
) -> impl Iterator<Item = &'a Name> + use<'a> {
    run.cluster.shard_leaders_at(window.commanded).into_iter().chain(before(run, window))
}

/// The result, and who led.
pub(super) fn judge(limit: &Limit, run: &RunData) -> Result<(Held, String), Doubt> {
    let leader = at_the_end(run)?;
    let (mut is_named, mut measured) = (false, format!("{leader} led at the end"));
    let nodes = run.plan.target.nodes.all_names();
    for word in &limit.part.nodes {
        if **word == *INITIAL && !nodes.contains(word) {
            let first = run
                .cluster
                .initial_leader()
                .ok_or(Cause::ShortBaseline.doubt("no leader was observed at the start"))?;
            measured += &format!(", and {first} at the start");
            is_named |= first == leader;
        } else {
            is_named |= word == leader;
        }
    }
    if is_named == limit.comparison.allows(Equal) {
        return Ok((Held::Valid, measured));
    }
    let delays = Delays::of(run);
    match delays.cause().filter(|_| delays.disrupt(Time(0)..run.history.end)) {
        Some(cause) => {
            Err(Cause::BusyHost.doubt(format!("{measured}, but {cause}, which can explain it")))
        }
        None => Ok((Held::Invalid, measured)),
    }
}

fn at_the_end(run: &RunData) -> Result<&Name, Doubt> {
    doubt(run).map_or_else(|| run.cluster.final_leader(run.history.end), Err)
}
