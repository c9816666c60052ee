//! Which links a phase cuts, where that waits for the run: who leads is known only then.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::time::{Instant, sleep, timeout};

use super::clients::Shared;
use crate::faults::Choice;
use crate::faults::partition::{Cut, cut_links, union};
use crate::plan::{NodeFault, Partition, Phase};
use crate::support::error::HarnessFault;

/// How long a cluster may take to name its primary when a fault asks for it.
const PRIMARY_WITHIN: Duration = Duration::from_secs(10);
/// How long it may take to name it where that is only good to know.
const LEADER_WITHIN: Duration = Duration::from_secs(1);

/// The links that the partitions of a phase cut now, all of them at once.
///
/// # Errors
/// If one of them needs a primary and none is found in time, or does not fit the nodes.
pub async fn choose(phase: &Phase, nodes: &[Name], shared: &Shared) -> Result<Cut, HarnessFault> {
    let primary = match phase.partitions().iter().any(Partition::needs_primary) {
        true => Some(primary(shared).await?),
        false => None,
    };
    let cuts: Result<Vec<Cut>, _> = phase
        .cuts()
        .map(|(partition, drawn)| cut_links(partition, drawn, nodes, primary.as_ref()))
        .collect();
    cuts.map(|cuts| union(&cuts)).map_err(|error| HarnessFault::Sandbox(error.to_string()))
}

/// The nodes that a fault hits now, and the fault in words: `kill n1 (primary)`. If they are hit one
/// after the other, the one of that number.
///
/// # Errors
/// If it needs a primary and none is found in time.
pub async fn hit(
    fault: &NodeFault,
    number: usize,
    shared: &Shared,
) -> Result<(Vec<Name>, String), HarnessFault> {
    let primary = match fault.nodes.needs_primary() {
        true => Some(primary(shared).await?),
        false => None,
    };
    let mut nodes = fault.nodes.pick(&fault.drawn, primary.as_ref());
    if fault.rolling.is_zero() {
        let place = |node: &Name| shared.cluster.nodes.iter().position(|other| other.name == *node);
        nodes.sort_by_key(place);
    } else {
        nodes = nodes.into_iter().skip(number).take(1).collect();
    }
    let role = match fault.nodes {
        Choice::Primary => " (primary)",
        Choice::Replica => " (replica)",
        _ => "",
    };
    let name = format!("{} {}{role}", fault.fault, nodes.join(" "));
    Ok((nodes, name))
}

/// Who leads at the moment, if somebody does and says so soon.
pub async fn leader(shared: &Shared) -> Option<Name> {
    let asked = timeout(LEADER_WITHIN, shared.driver.primary(&shared.cluster)).await;
    asked.ok()?.ok()?
}

async fn primary(shared: &Shared) -> Result<Name, HarnessFault> {
    let deadline = Instant::now() + PRIMARY_WITHIN;
    loop {
        let reason = match shared.driver.primary(&shared.cluster).await {
            Ok(Some(primary)) => return Ok(primary),
            Ok(None) => "no node is the leader".to_string(),
            Err(reason) => reason,
        };
        if Instant::now() >= deadline {
            return Err(HarnessFault::Sandbox(format!(
                "a fault targets the primary or a replica, but no primary was found \
                 within {PRIMARY_WITHIN:?}: {reason}"
            )));
        }
        sleep(Duration::from_millis(100)).await;
    }
}
