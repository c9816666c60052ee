//! The failures that follow from a workload itself, whatever the store does. A run that has one names it as its cause.

use splitbrain_checkers::convergence;
use splitbrain_faults::wipe;
use splitbrain_spec::RunSpec;
use splitbrain_spec::control::{Predicted, Prediction};
use splitbrain_spec::workload::expect::{self, Quantity};
use splitbrain_support::{duration, text};

use super::Case;
use super::hits::{Hit, hits};

pub fn predictions(plan: &RunSpec) -> Vec<Prediction> {
    let hits = hits(plan);
    let limits = expect::limits(&plan.workload.expect).filter_map(|limit| {
        let reason = Case { plan, limit, hits: &hits }.prediction()?;
        Some((Predicted::Limit(limit.text.clone()), format!("`{limit}` {reason}")))
    });
    let others = [
        wiped_majority(plan, &hits).map(|it| (Predicted::LostWrites, it)),
        paused_lock_holder(plan).map(|it| (Predicted::TwoLockHolders, it)),
        retried_increments(plan).map(|it| (Predicted::RepeatedIncrements, it)),
    ];
    let all = limits.chain(others.into_iter().flatten());
    all.map(|(failure, text)| Prediction { failure, text }).collect()
}

impl Case<'_> {
    fn prediction(&self) -> Option<String> {
        self.without_quorum()
            .or_else(|| self.without_failover())
            .or_else(|| self.counts_a_stopped_node())
            .or_else(|| self.counts_a_stopped_cluster())
            .or_else(|| self.needs_more_elections())
            .or_else(|| self.is_below_a_delay())
            .or_else(|| self.counts_an_isolated_node())
    }

    /// A limit on latency that one round trip exceeds, while a fault delays every link.
    fn is_below_a_delay(&self) -> Option<String> {
        let (limit, serving) = (self.limit, self.plan.target.nodes.serving());
        let is_of_latency = self.is(&[Quantity::P50, Quantity::P95, Quantity::P99]);
        if !is_of_latency || !limit.is_upper() || limit.omits_faults() {
            return None;
        }
        self.hits.iter().filter(|it| it.fault.is_link()).find_map(|hit| {
            let options = &hit.fault.options;
            let is_on_all_links = serving.iter().all(|it| hit.nodes.contains(it))
                && ["between", "to"].iter().all(|it| options.value(it).is_none());
            let directions = if options.value("one-way").is_some() { 1 } else { 2 };
            let round_trip = duration::parse(&options.text("delay")?).ok()? * directions;
            (is_on_all_links && !limit.allows(round_trip.into())).then(|| {
                format!(
                    "is below the round trip of {} under `{}`. Raise the limit, or lower the delay",
                    text::duration(round_trip),
                    hit.name
                )
            })
        })
    }
}

/// A write at a majority may then have no other copy.
fn wiped_majority(plan: &RunSpec, hits: &[Hit<'_>]) -> Option<String> {
    let replicas = plan.target.nodes.replicas();
    let wipes = hits.iter().filter(|it| wipe::is_requested(&it.fault.options));
    let wiped =
        wipes.map(|hit| replicas.iter().filter(|it| hit.nodes.contains(it)).count()).max()?;
    (2 * wiped > replicas.len()).then(|| {
        let all = text::count(replicas.len(), "replica", "replicas");
        format!("a fault wipes the data of {wiped} of {all}. Wipe only a minority at a time")
    })
}

fn paused_lock_holder(RunSpec { workload, .. }: &RunSpec) -> Option<String> {
    let has_only_pauses = workload.faults().next().is_some()
        && workload.faults().all(|it| it.fault == "pause-clients");
    (workload.data_type.is_held() && has_only_pauses && workload.shell.is_none()).then(|| {
        "it pauses the holder of a lock, whose lease may then expire by design. Use a lease that outlasts the pause"
            .into()
    })
}

/// The user's own store or client may recognise a repeated request.
fn retried_increments(plan: &RunSpec) -> Option<String> {
    let has_built_in_requests = plan.workload.shell.is_none() && plan.target.folder.is_none();
    let has_increments = plan.workload.data_type.copies == Some(convergence::DataType::Counter);
    (plan.workload.load.retries > 0 && has_increments && has_built_in_requests).then(|| {
        "its `retries` repeat increments, which are not idempotent. Remove `retries`".into()
    })
}
