//! The metric `elections`. It is a lower bound wherever the samples could have missed one. In a sharded cluster, it
//! is the sum over the shards.

use splitbrain_spec::workload::expect::Amount;

use super::measure::{Answer, Measured};
use crate::run_data::RunData;
use crate::unknown::Cause;

/// The elections that the result names.
const SHOWN: usize = 3;

pub(super) fn elections(run: &RunData) -> Answer {
    let is_sharded = run.cluster.has_shard_leaders();
    if !is_sharded && run.plan.target.traits.sharded == Some(true) {
        return Err(Cause::UnobservedLeader.doubt("the leaders of the shards were not observed"));
    }
    let succession = run.cluster.succession_of_all_shards(&run.history);
    let first = succession.first.as_ref();
    let first = first.ok_or(Cause::UnobservedLeader.doubt("no leader was observed"))?;
    let elected =
        Vec::from_iter(succession.certain().map(|it| format!("{} at {}", it.node, it.from)));
    let place = match elected.len() {
        0 if is_sharded => "no shard got a new leader".into(),
        0 => format!("only {first} led"),
        1..=SHOWN => elected.join(", "),
        count => format!("{} and {} more", elected[..SHOWN].join(", "), count - SHOWN),
    };
    Ok(Measured { amount: Amount::count(elected.len()), place, open: succession.doubt })
}
