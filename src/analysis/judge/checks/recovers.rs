//! `recovers`: at the end of a run, every node still serves what it served before the faults, and an existing
//! cluster has all its members and replication streams.
//!
//! The finding exists only if the check is violated or unknown.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::{Validity, Witness};
use splitbrain_checkers::history::{History, Name, Operation, Time};
use splitbrain_checkers::response::Response;
use splitbrain_drivers::errors::tagged;
use splitbrain_faults::{FaultRecord, wipe};
use splitbrain_spec::RunSpec;
use splitbrain_store::exits::{Exits, Reason};
use splitbrain_store::recovery::{
    CrashLoop, Degraded, Extent, Outage, Recovery, Service, Stall, Stalled,
};
use splitbrain_support::text;
use splitbrain_workload::WorkloadType;
use splitbrain_workload::types::shell::code::can_be_refused;

use super::{
    CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role, ServerFailure, client,
    failed_invariant,
};
use crate::input::describe::end;
use crate::measure::cluster_health::ClusterOutcome;
use crate::measure::{baseline, exceptions};
use crate::unknown::{Cause, Doubt};

pub(crate) static RECOVERS: CheckDef = CheckDef {
    name: "recovers",
    role: Role::Server(ServerFailure::NoRecovery),
    // It asks only for the service that the nodes gave before the faults.
    evidence: &[
        Evidence::CompleteRun,
        Evidence::VerifiedFaults,
        Evidence::Responses,
        Evidence::AcknowledgedWrites,
    ],
    request: None,
    listing: Listing::IfNotValid,
    label: Label::Text("no recovery"),
    rank: |result, _| match result.validity.is_invalid() {
        true if result.shows_two_primaries => Rank::Cause,
        true => Rank::NoRecovery,
        // An undecided recovery explains why other checks are unknown.
        false => Rank::Subject,
    },
    run,
};

/// What did not recover.
struct Failure {
    /// `n2 stopped serving writes`.
    what: String,
    evidence: String,
    /// A reason of its own why a correct system could behave so.
    doubt: Option<Doubt>,
    operations: Vec<Operation>,
    violations: usize,
}

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let results = [of_cluster(def, context), of_probes(def, context)];
    results
        .into_iter()
        .flatten()
        .max_by_key(|it| (it.validity.is_invalid(), it.shows_two_primaries))
}

/// A run that ends early or loses a node stops waiting, and cannot pass anyway.
fn is_due(context: &Context<'_>) -> bool {
    context.gaps.incomplete.is_none() && context.processes.exits.first_final().is_none()
}

fn of_cluster(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let ClusterOutcome { summary, comparison, deadline } = context.processes.cluster.as_ref()?;
    let survey = &context.recorded.plan.target.survey;
    let manager = survey.unfenced_manager.as_ref().filter(|_| comparison.is_final(survey));
    // Why a longer wait would not have helped.
    let why_final = match manager {
        Some(manager) => Some(format!("{manager} does not repair this")),
        None if comparison.is_recovered() || !is_due(context) => return None,
        None => deadline.map(|deadline| {
            format!(
                "The deadline was {}; `failover-allowance` extends it",
                text::duration(deadline)
            )
        }),
    };
    let finding = match why_final {
        Some(why_final) if !comparison.missing.is_empty() => {
            let sentence = format!("{}. {why_final}", comparison.missing.join("; "));
            let witness = Box::new(Witness {
                sentence,
                operations: Vec::new(),
                arrows: Vec::new(),
                instead: None,
            });
            def.finding(
                Validity::Invalid { witness },
                comparison.losses.join("; "),
                comparison.missing.len(),
            )
        }
        _ => def.finding(Validity::Unknown { reason: summary.clone() }, summary.clone(), 0),
    };
    let shows_two_primaries = comparison.has_extra_primary;
    Some(CheckResult { shows_two_primaries, ..CheckResult::new(def, finding) })
}

fn of_probes(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let Ok(recovery) = &context.processes.recovery else {
        let doubt = Cause::DamagedRecording.doubt("probes.jsonl is missing or incomplete");
        return is_due(context).then(|| CheckResult::unknown(def, doubt));
    };
    let recovery = recovery.as_ref().filter(|_| client::stuck(context).is_none())?;
    let (plan, history) = (&context.recorded.plan, context.history());
    let first_fault = context.cluster.windows.iter().map(|window| window.commanded).min();
    let doubt = damage(&context.processes.exits, &context.recorded.faults)
        .map(|reason| Cause::DamagedNode.doubt(format!("It may need an operator after {reason}")))
        .or_else(|| may_be_refusals(recovery, context, first_fault.unwrap_or(Time::MAX)))
        .or_else(|| overloaded(recovery, plan, history, first_fault.unwrap_or(Time::MAX)));
    let mut result = check(recovery, doubt, plan.workload.data_type, &history.operations)?;
    if let Some(summary) = of_invariant(recovery, context).filter(|_| result.validity.is_invalid())
    {
        if let Validity::Invalid { witness } = &mut result.validity {
            witness.sentence = format!("{summary}. {}", witness.sentence);
        }
        result.summary = summary;
    }
    Some(result)
}

/// The invariants of `shell` are its only reads, so one that keeps failing looks like an outage.
fn of_invariant(recovery: &Recovery, context: &Context<'_>) -> Option<String> {
    context.recorded.plan.workload.shell.as_ref()?;
    let since = recovery.outages.iter().map(|it| it.last_served).min()?;
    let operations = &context.history().operations;
    let later = &operations[operations.partition_point(|it| it.invoke < since)..];
    let check = failed_invariant::find(later, &context.cluster.windows, &[])?;
    recovery.outages.iter().all(|it| it.service == Service::Reads).then(|| {
        format!(
            "{}, and kept failing while the commands were served",
            failed_invariant::describe(check)
        )
    })
}

/// A function of `code` may report a refusal with an exception, as it did before any fault or with an ambiguous
/// result. Once everything is taken, that looks like an outage.
fn may_be_refusals(recovery: &Recovery, context: &Context<'_>, first_fault: Time) -> Option<Doubt> {
    let workload = &context.recorded.plan.workload;
    let code = workload.code()?;
    let mut usual = exceptions::all(&context.history().operations, &context.cluster.windows);
    usual.retain(|it| {
        can_be_refused(workload.data_type, &it.first.f)
            && (end(it.first) < first_fault || it.is_ambiguous())
    });
    let kinds =
        Vec::from_iter(usual.iter().filter_map(|it| exceptions::kind(it.first.error.as_deref()?)));
    let outages = recovery.outages.iter().map(|it| &it.error);
    let stalls = recovery.stalls.iter().map(|it| &it.error);
    let mut errors = outages.chain(stalls).chain(recovery.degraded.iter().map(|it| &it.error));
    errors.all(|error| exceptions::kind(error).is_some_and(|it| kinds.contains(&it))).then(|| {
        Cause::FailingRequests.doubt(format!("{} may report a refusal in this way", code.name()))
    })
}

/// A store that failed most requests between its successes, before any fault, may only be working off its
/// queue. One that hangs has served its load until its last success.
fn overloaded(
    recovery: &Recovery,
    plan: &RunSpec,
    history: &History,
    first_fault: Time,
) -> Option<Doubt> {
    let last_served = recovery.outages.iter().map(|outage| outage.last_served).min()?;
    let errors = baseline::until(plan, history, last_served.min(first_fault)).unusable()?;
    Some(Cause::HighLoad.doubt(format!("The load may be too high: {errors}")))
}

/// `doubt_of_run` is a reason why no outage of this run is a violation.
fn check(
    recovery: &Recovery,
    doubt_of_run: Option<Doubt>,
    data_type: &'static dyn WorkloadType,
    operations: &[Operation],
) -> Option<CheckResult> {
    let Failure { what, evidence, doubt, operations, violations } =
        of_outages(recovery, operations)
            .or_else(|| of_requests(recovery, data_type))
            .or_else(|| of_subscriptions(recovery))
            .or_else(|| of_degraded(recovery))?;
    let overload = recovery
        .overload()
        .map(|pulse| Cause::BusyHost.doubt(format!("The machine was overloaded: {pulse}")));
    let is_busy = overload.is_some();
    if let Some(mut doubt) = doubt_of_run.or(doubt).or(overload) {
        if is_busy && doubt.cause == Cause::HighLoad {
            doubt.cause = Cause::BusyHost;
        }
        let message = format!("{what}. {doubt}. {evidence}");
        return Some(CheckResult::unknown(&RECOVERS, Doubt { message, ..doubt }));
    }
    let deadline = recovery.deadline.map(text::duration);
    let advice = deadline.as_ref().map_or(String::new(), |deadline| {
        format!(". The deadline was {deadline}; `ready.within` or `failover-allowance` extends it")
    });
    let sentence = format!("{what}{advice}. {evidence}");
    let witness = Box::new(Witness { sentence, operations, arrows: Vec::new(), instead: None });
    let within = deadline.map_or(String::new(), |deadline| format!(" within {deadline}"));
    let summary = format!("{what} and did not recover{within}");
    let finding = RECOVERS.finding(Validity::Invalid { witness }, summary, violations);
    Some(CheckResult::new(&RECOVERS, finding))
}

/// The evidence of the outages, the stalls or the success rate, with the last success and the last failure of an
/// outage.
pub(super) fn failed_requests(
    recovery: &Recovery,
    data_type: &'static dyn WorkloadType,
    operations: &[Operation],
) -> Option<(String, Vec<Operation>)> {
    let degraded = || {
        let failure = of_degraded(recovery)?;
        Some(Failure {
            evidence: format!("Under load {}. {}", failure.what, failure.evidence),
            ..failure
        })
    };
    let failure = of_outages(recovery, operations)
        .or_else(|| of_requests(recovery, data_type))
        .or_else(degraded)?;
    Some((failure.evidence, failure.operations))
}

fn of_outages(recovery: &Recovery, operations: &[Operation]) -> Option<Failure> {
    let outages = most_telling(&recovery.outages);
    let first = *outages.first()?;
    let doubt = match first.extent {
        _ if recovery.new_client_was_served => Some(Cause::HighLoad.doubt(
            "A new client was served once the load had stopped, so the load or a stuck client may be the cause",
        )),
        Extent::Refusal => Some(Cause::UnhealthyNode.doubt("It refuses as a follower, which no node did before the faults")),
        Extent::Cluster | Extent::Node => None,
    };
    let nodes: BTreeSet<&Name> = outages.iter().map(|outage| &outage.node).collect();
    // A terminal cuts off the evidence, and only the error says which kind of probe it was.
    let cause =
        (first.service == Service::Ready).then(|| format!(" ({})", probe_error(&first.error)));
    let operations = last_requests(first, operations);
    let (what, evidence) = of_crash_loops(recovery, &outages).unwrap_or_else(|| {
        (
            describe(&outages) + &cause.unwrap_or_default(),
            evidence(recovery, &outages, operations.first()),
        )
    });
    Some(Failure { what, evidence, doubt, operations, violations: nodes.len() })
}

/// Shortened between words, so that names stay whole. The kubelet's reason fits with any one container name.
fn probe_error(error: &str) -> String {
    let fitted = text::fit(&text::plain(error), 120);
    match fitted.strip_suffix('…').and_then(|it| it.rsplit_once(' ')) {
        Some((words, _)) => format!("{words} …"),
        None => fitted,
    }
}

/// The description and the evidence, if the outages are only crash loops. Such a node may have no probe.
fn of_crash_loops(recovery: &Recovery, outages: &[&Outage]) -> Option<(String, String)> {
    let (mut clauses, mut counts) = (Vec::new(), Vec::new());
    for outage in outages {
        let is_cause = |it: &&CrashLoop| it.node == outage.node && outage.service == Service::Ready;
        let CrashLoop { node, exits, status } = recovery.crash_loops.iter().find(is_cause)?;
        clauses.push(format!("{node} keeps exiting with {status}"));
        counts.push(format!("{node} exited {exits} times"));
    }
    let length = text::duration(recovery.ended.since(recovery.healed));
    Some((
        clauses.join(", "),
        format!("In the last {length}, without a fault, {}", text::list(&counts)),
    ))
}

fn of_requests(recovery: &Recovery, data_type: &'static dyn WorkloadType) -> Option<Failure> {
    let writes = recovery.stalls.iter().filter_map(|stall| match &stall.subject {
        Stalled::Key(key) | Stalled::Read(key) => Some((text::fit(key, 40), stall)),
        Stalled::Operation(f) => Some((format!("`{f}`"), stall)),
        Stalled::Subscription(_) => None,
    });
    let (mut names, stalls): (Vec<String>, Vec<_>) = writes.unzip();
    names.sort();
    names.dedup();
    let may_be_size = |stall: &Stall| {
        matches!(stall.subject, Stalled::Key(_) | Stalled::Read(_))
            && !data_type.has_bounded_size()
            && !Response::from_tag(&tagged(&stall.error)).is_refusal()
    };
    let first = *stalls.iter().min_by_key(|stall| may_be_size(stall))?;
    let class = if matches!(first.subject, Stalled::Read(_)) { Class::Read } else { Class::Write };
    let (what, doubt) = match data_type.has_user_constraints() {
        true => (
            format!("transaction {} keeps failing", text::list(&names)),
            Some(Cause::RejectedWrites.doubt("Its SQL may be the cause")),
        ),
        false => (
            format!("the cluster stopped serving some {class} ({})", text::list(&names)),
            may_be_size(first).then(|| {
                Cause::LargeObjects.doubt("The workload may be the cause, such as a size limit")
            }),
        ),
    };
    let evidence = format!(
        "Other {class} succeed, but of these {} failed in {} (last error: {})",
        text::count(stalls.iter().map(|it| it.failures).sum(), "request", "requests"),
        text::duration(recovery.ended.since(first.since)),
        text::fit(&text::plain(&first.error), 200),
    );
    Some(Failure { what, evidence, doubt, operations: Vec::new(), violations: names.len() })
}

/// Some requests succeed, so the load may be the cause.
fn of_degraded(recovery: &Recovery) -> Option<Failure> {
    let Degraded { node, class, healthy, served, error } = recovery.degraded.first()?;
    Some(Failure {
        what: format!("after the last heal, {node} served only {served} {class}"),
        evidence: format!(
            "Before the faults, {healthy} were served. The latest error is: {}",
            text::fit(&text::plain(error), 200)
        ),
        doubt: Some(Cause::HighLoad.doubt("Single probes succeed, so the load may be the cause")),
        operations: Vec::new(),
        violations: 0,
    })
}

fn of_subscriptions(recovery: &Recovery) -> Option<Failure> {
    let nodes = recovery.stalls.iter().filter_map(|stall| match &stall.subject {
        Stalled::Subscription(node) => Some((node, stall)),
        Stalled::Key(_) | Stalled::Operation(_) | Stalled::Read(_) => None,
    });
    let (nodes, stalls): (Vec<&Name>, Vec<_>) = nodes.unzip();
    let first = stalls.first()?;
    Some(Failure {
        what: format!("a subscription at {} fell silent", text::list(&nodes)),
        evidence: format!(
            "After {} more, {}",
            text::duration(recovery.ended.since(first.since)),
            text::fit(&text::plain(&first.error), 300),
        ),
        doubt: None,
        operations: Vec::new(),
        violations: nodes.len(),
    })
}

/// The first fault that a correct system need not recover from by itself. Damage to one node can stop the others.
fn damage(exits: &Exits, faults: &[FaultRecord]) -> Option<Reason> {
    let wipe =
        faults.iter().any(|fault| wipe::is_requested(&fault.options)).then_some(Reason::Wipe);
    let mut reasons = exits.excuses.iter().map(|excuse| excuse.reason).chain(wipe);
    reasons.find(|reason| !matches!(reason, Reason::MemoryShortage | Reason::Removal))
}

/// The outages of the first kind that there is: of the cluster's clients, of a node's clients, of replica
/// reads, of `ready` probes, refusals.
fn most_telling(outages: &[Outage]) -> Vec<&Outage> {
    let rank = |outage: &Outage| match (outage.extent, outage.service) {
        (Extent::Refusal, _) => 4,
        (_, Service::Ready) => 3,
        (_, Service::ReplicaReads) => 2,
        (Extent::Node, _) => 1,
        (Extent::Cluster, _) => 0,
    };
    let best = outages.iter().map(rank).min();
    outages.iter().filter(|outage| Some(rank(outage)) == best).collect()
}

/// `the cluster stopped serving writes`, `n1 and n2 stopped serving reads and writes`.
fn describe(outages: &[&Outage]) -> String {
    let mut by_subject: BTreeMap<&str, BTreeSet<Service>> = BTreeMap::new();
    for outage in outages {
        let subject = if outage.extent == Extent::Cluster { "the cluster" } else { &*outage.node };
        by_subject.entry(subject).or_default().insert(outage.service);
    }
    let mut by_services: BTreeMap<BTreeSet<Service>, Vec<&str>> = BTreeMap::new();
    for (subject, services) in by_subject {
        by_services.entry(services).or_default().push(subject);
    }
    let clause = |(services, subjects): (BTreeSet<Service>, Vec<&str>)| {
        let verb = if services.contains(&Service::Ready) { "passing" } else { "serving" };
        let services: Vec<String> = services.iter().map(Service::to_string).collect();
        format!("{} stopped {verb} {}", text::list(&subjects), text::list(&services))
    };
    by_services.into_iter().map(clause).collect::<Vec<_>>().join(", ")
}

/// `success` is the last in the history. An outage does not record the replica reads between faults.
fn evidence(recovery: &Recovery, outages: &[&Outage], success: Option<&Operation>) -> String {
    let recorded = outages.iter().map(|outage| outage.last_served);
    let last_served = recorded.chain(success.map(end)).max().unwrap_or_default();
    let asked = outages.iter().map(|outage| outage.asked).min().unwrap_or_default();
    let failures = outages.iter().map(|outage| outage.failures).sum();
    let error = outages.iter().max_by_key(|outage| outage.failures).map_or("", |it| &*it.error);
    let after = match recovery.healed {
        Time(0) => ", without any fault. After it".into(),
        healed => format!(" and the last heal at {healed}. After both"),
    };
    format!(
        "The last success was at {last_served}{after}, {} failed in {} (most common error: {})",
        match outages.iter().all(|outage| outage.service == Service::Ready) {
            true => text::count(failures, "probe", "probes"),
            false => text::count(failures, "request", "requests"),
        },
        text::duration(asked),
        text::fit(&text::plain(error), 200),
    )
}

/// The last success and the last failure of the outage in the history, if it has both.
fn last_requests(outage: &Outage, operations: &[Operation]) -> Vec<Operation> {
    let class = match outage.service {
        Service::Reads => Some(Class::Read),
        Service::Writes => Some(Class::Write),
        Service::ReplicaReads => None,
        Service::Ready | Service::Restart => return Vec::new(),
    };
    let is_its =
        |it: &&Operation| it.node.as_ref() == Some(&outage.node) && Class::of(&it.f) == class;
    let mut latest_first = operations.iter().rev().filter(is_its);
    let failed = latest_first.next().filter(|operation| !operation.answered());
    let served = latest_first.find(|operation| operation.answered());
    served
        .zip(failed)
        .map_or_else(Vec::new, |(served, failed)| vec![served.clone(), failed.clone()])
}

#[cfg(test)]
mod tests;
