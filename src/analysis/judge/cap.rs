//! The CAP verdict of a run. With other faults, it is that of the part before the first of them.

use std::time::Duration;

use splitbrain_checkers::availability::{self, Availability, Settings};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::Reading;
use splitbrain_checkers::history::{History, Name, Outcome, Time, Value};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::{
    Bypass, Context, Exercise, Inputs, Kind, Rank, Verdict, suspected_bypass, verdict_in,
};
use splitbrain_spec::{FAILOVER_ADVICE, LONGEST_PARTITION, PhaseSpec};
use splitbrain_store::Ending;

use super::evidence::Gaps;
use super::failovers;
use crate::cluster::failovers::leaders;
use crate::cluster::windows as window;
use crate::input::history;
use crate::input::recorded::Recorded;
use crate::unknown::{Cause, Doubt, partitions};

/// The verdict, and why it is inconclusive if it is.
pub fn verdict(recorded: &Recorded, inputs: &Inputs, gaps: &Gaps) -> (Verdict, Option<Cause>) {
    let ending = gaps.incomplete.as_ref();
    let (leaders, optional) = (leaders(recorded), timed_partitions(recorded, inputs.partitions));
    let nodes = recorded.plan.target.nodes.topology();
    let (storage, voters) = (nodes.storage(), nodes.known_voters());
    let overloads = Vec::from_iter(recorded.topology.overloads.iter().map(|it| it.from..it.to));
    let bypasses = failovers::unsettled(&recorded.topology.bypasses, inputs.partitions, &leaders);
    let mut context = context(recorded, &bypasses, &leaders);
    (context.storage, context.voters, context.overloads) = (&storage, &voters, &overloads);
    (context.ending, context.optional) = (ending.map(|it| &*it.message), &optional);
    let mut verdict = verdict_in(inputs, &context);
    if gaps.first().is_none() && is_single_copy(recorded, inputs, &verdict) {
        verdict.kind = Kind::SingleCopy;
        verdict.sentence =
            "behaved as a single copy: linearizable; CAP does not apply to shards without replicas"
                .into();
    }
    let outlasts_history =
        inputs.partitions.iter().any(|it| inputs.history.end < it.heal_commanded);
    let unread = ending.filter(|_| outlasts_history).cloned();
    let voters = recorded.plan.target.survey.missing_voters();
    // A failover can add a violation or availability, which changes no other verdict.
    let idle = failovers::idle_manager(recorded, &leaders)
        .or_else(|| failovers::undeclared_absence(recorded, &leaders))
        .filter(|_| matches!(verdict.kind, Kind::CP | Kind::CHalts | Kind::Mixed));
    if let Some(reason) = voters.map(|it| Cause::MissingVoters.doubt(it)).or(unread).or(idle) {
        let sentence = format!("has no CAP verdict: {reason}");
        let rank = verdict.rank.max(Rank::Unknown);
        return (
            Verdict { kind: Kind::Inconclusive, sentence, rank, ..verdict },
            Some(reason.cause),
        );
    }
    if !recorded.plan.workload.load.routing.moves() {
        let cause = (verdict.kind == Kind::Inconclusive).then(|| match gaps.first() {
            Some(gap) => gap.cause.clone(),
            None => partitions::of_verdict(&recorded.plan, inputs, &context, &verdict),
        });
        return (verdict, cause);
    }
    // A node may have to refuse a session that comes from the other side of a partition.
    let sentence = "has no CAP verdict: it requires sticky clients".into();
    (Verdict { kind: Kind::Inconclusive, sentence, ..verdict }, Some(Cause::MovingClients))
}

/// Whether the cluster reported shards without replicas, and the final reads confirm that. As for a single node,
/// it then does not matter that availability could not be rated.
fn is_single_copy(recorded: &Recorded, inputs: &Inputs, verdict: &Verdict) -> bool {
    let is_on_one_node = inputs.convergence.is_some_and(|(finals, finding)| {
        !finding.validity.is_invalid() && crate::measure::replicas::is_spread(finals)
    });
    let has_leak = verdict
        .partitions
        .iter()
        .any(|it| matches!(it.exercise, Exercise::Unproven { .. } | Exercise::Crossed { .. }));
    verdict.kind == Kind::Inconclusive
        && recorded.plan.target.has_shards_without_replicas()
        && inputs.linearizable.is_some_and(|it| it.validity.is_valid())
        && is_on_one_node
        && !has_leak
}

/// One sentence for each partition that may not have isolated the leader, or one for the missing voters, the
/// missing operator or an idle manager.
pub fn bypassed(recorded: &Recorded, inputs: &Inputs) -> Vec<Doubt> {
    let plan = &recorded.plan;
    if let Some(reason) = plan.missing_voters().and(plan.target.survey.missing_voters()) {
        // The early end has the same reason.
        let is_new = !recorded.record.ending.as_ref().is_some_and(Ending::precedes_faults);
        return Vec::from_iter(is_new.then(|| Cause::MissingVoters.doubt(reason)));
    }
    let leaders = leaders(recorded);
    if let Some(reason) = failovers::untested_failover(recorded, &leaders) {
        return vec![Cause::MissingOperator.doubt(reason)];
    }
    if let Some(doubt) = failovers::idle_manager(recorded, &leaders) {
        return vec![doubt];
    }
    let voters = recorded.plan.target.nodes.topology().known_voters();
    let bypasses = failovers::unsettled(&recorded.topology.bypasses, inputs.partitions, &leaders);
    let mut context = context(recorded, &bypasses, &leaders);
    context.voters = &voters;
    let sentence = |partition: &Partition| {
        let reason = suspected_bypass(inputs, &context, partition)?;
        let name = &partition.name;
        Some(Cause::Bypass.doubt(format!("partition \"{name}\" may have been bypassed: {reason}")))
    };
    inputs.partitions.iter().filter_map(sentence).collect()
}

fn context<'a>(
    recorded: &Recorded,
    bypasses: &'a [Bypass],
    leaders: &'a [(Time, Name)],
) -> Context<'a> {
    let Recorded { plan, settings, .. } = recorded;
    let mut context = Context::default();
    (context.bypasses, context.leaders) = (bypasses, leaders);
    context.failover = plan.failover(settings);
    context.requires_roles = plan.decisions.covers_whole_run && !plan.decisions.lacks_cap_phases;
    // A run that passes without a verdict has no next step.
    let is_optional = plan.workload.wants_cap_verdict() && !plan.asks_about_cap();
    if is_optional && plan.failover_wait(settings) < LONGEST_PARTITION {
        context.failover_advice = FAILOVER_ADVICE;
    }
    context
}

/// The positions of the partitions that belong to no qualifying phase.
fn timed_partitions(recorded: &Recorded, partitions: &[Partition]) -> Vec<usize> {
    let episodes = window::Episodes::of(recorded);
    let is_timed = |position: &usize| {
        let phases = episodes.at(partitions[*position].commanded);
        !phases.is_empty() && !phases.iter().any(PhaseSpec::has_only_plain_partitions)
    };
    (0..partitions.len()).filter(is_timed).collect()
}

/// The part of a run before its first fault other than a partition.
pub struct Prefix {
    reading: Reading,
    pub availability: (Availability, Finding),
}

impl Prefix {
    /// `None` unless a partition healed before another fault. `whole` is the availability in the whole run.
    pub fn of(recorded: &Recorded, windows: &[Partition], whole: &Availability) -> Option<Prefix> {
        let end = window::first_other_fault(&recorded.faults)?;
        let partitions = window::classified(windows, &recorded.faults);
        if partitions.is_empty() || recorded.partitions.is_empty() {
            return None;
        }
        let Reading { history, problems, format, clock } = &recorded.reading;
        let history = until(history, end);
        let settings = Settings {
            latency_bound: Some(whole.latency_bound),
            failover_allowance: whole.failover_allowance,
        };
        let availability = availability::check(&history, partitions, &whole.nodes, &settings);
        let reading =
            Reading { history, problems: problems.clone(), format: *format, clock: *clock };
        Some(Prefix { reading, availability })
    }
}

/// The verdict of a run that has partitions and other faults. `whole` has the results for the whole run.
pub fn before_other_faults(
    context: &super::context::Context<'_>,
    whole: Inputs,
) -> (Verdict, Option<Cause>) {
    let super::context::Context { recorded, gaps, .. } = context;
    let Some(Prefix { reading, availability: (availability, _) }) = &context.prefix else {
        return verdict(recorded, &Inputs { partitions: &[], ..whole }, gaps);
    };
    // Linearizability is prefix-closed, so only a violation has to be looked for again.
    let checker = super::checks::linearizable::checker(&recorded.plan);
    let linearizable = whole.linearizable.map(|finding| match finding.validity.is_invalid() {
        true => history::run(checker, reading, &context.options, Duration::MAX),
        false => finding.clone(),
    });
    let inputs = Inputs {
        history: &reading.history,
        partitions: window::classified(&context.cluster.windows, &recorded.faults),
        availability,
        linearizable: linearizable.as_ref(),
        // The final reads come after the other faults, which may be what lost a write.
        convergence: whole.convergence.filter(|(_, finding)| !finding.validity.is_invalid()),
    };
    verdict(recorded, &inputs, gaps)
}

/// The history as it was at `end`: operations in flight then are indeterminate.
fn until(history: &History, end: Time) -> History {
    let begun = history.operations.iter().filter(|operation| operation.invoke < end);
    let mut operations: Vec<_> = begun.cloned().collect();
    for operation in operations.iter_mut().filter(|it| it.complete.is_some_and(|at| at > end)) {
        (operation.complete, operation.outcome) = (None, Outcome::Info);
        (operation.output, operation.error) = (Value::Nil, None);
    }
    let nemesis = history.nemesis.iter().filter(|event| event.time < end).cloned().collect();
    History { operations, nemesis, end }
}
