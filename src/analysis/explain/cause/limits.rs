//! An exceeded limit on time, availability or resources, and an unexpected CAP verdict.

use std::time::Duration;

use splitbrain_checkers::availability::{Period, Row};
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults::{FaultRecord, fault_names};
use splitbrain_spec::workload::expect::{self, LatencyWindow, Limit, Part, Quantity};
use splitbrain_support::text;

use super::client::UserClient;
use super::{TEST, system};
use crate::explain::remedy::leader_at;
use crate::input::describe::end;
use crate::judge::outcome::{FailureCause, Party, Reason};
use crate::measure::overlaps::is_decided;
use crate::measure::succession::Succession;
use crate::run_data::RunData;

/// What the limit in the headline measures.
pub(super) fn quantity(run: &RunData) -> Option<Quantity> {
    violated_limit(run).map(|it| it.figure.quantity)
}

fn violated_limit(run: &RunData) -> Option<&Limit> {
    let name = &run.outcome.reasons.first()?.name;
    let mut limits = expect::limits(&run.plan.workload.expect).zip(&run.limits);
    limits.find(|(_, view)| view.limit == *name).map(|(limit, _)| limit)
}

/// `None` for a limit on wrong or missing values.
pub(super) fn of_limit(run: &RunData, reason: &Reason) -> Option<FailureCause> {
    use Quantity::*;
    let limit = violated_limit(run)?;
    let (quantity, slowdown) = (limit.figure.quantity, slowdown(run, limit));
    let (evidence, fix) = match quantity {
        Lost | LossWindow | MadeUp => return None,
        Failover | Outage | Outages | Mttr | Downtime | ReadsBack | WritesBack | Available
        | Uptime | Errors => {
            return Some(
                unavoidable_outage(run, limit).unwrap_or_else(|| of_service(run, reason, quantity)),
            );
        }
        P50 | P95 | P99 => match &slowdown {
            Some(slowdown) => {
                if let Some(cause) = excessive_delay(run, limit) {
                    return Some(cause);
                }
                (
                    slowdown.as_str(),
                    "Check which requests wait for what the fault affects. If they must, raise the limit.",
                )
            }
            None => (
                "it responded too slowly at this load",
                "Compare it at a lower `--rate`. If it is as slow, check what each request waits for, such as a quorum.",
            ),
        },
        Stale | StaleBy | VersionsBehind => (
            "it served reads from data that was behind",
            "Look for a setting that reads from the leader or a quorum.",
        ),
        Agreed | PropagationP50 | PropagationMax | EventDelay => (
            "it delivered updates too slowly",
            "Shorten its intervals of replication, repair and reconnection.",
        ),
        Elections | Leader => (
            "its leadership changed in a way that the limit forbids",
            "Check its election timeout and priorities, and whether it has a pre-vote.",
        ),
        Conflicts => (
            "it aborted transactions that use the same keys",
            "Spread the load over more keys, or make the transactions shorter.",
        ),
        MessagesPerOp => {
            ("its nodes sent too many messages", "Batch the messages, or send them to fewer nodes.")
        }
        Memory => (
            "its processes used too much memory",
            "Check the size of its caches, and look for a leak.",
        ),
    };
    let is_of_requests =
        matches!(quantity, P50 | P95 | P99 | Stale | StaleBy | VersionsBehind | Conflicts);
    Some(match UserClient::of(&run.plan).filter(|_| is_of_requests) {
        Some(UserClient::Sql) if quantity == Conflicts => FailureCause::probable(
            Party::Client,
            "the workload's SQL",
            "its transactions contend for the same rows",
            fix,
        ),
        Some(client) => client.or_servers(run, BOTH, Some(&reason.name)),
        None => FailureCause::probable(Party::Store, system(&run.plan), evidence, fix),
    })
}

/// The rise of the median latency in the worst fault, if it at least doubled and the limit covers the faults.
pub(super) fn slowdown(run: &RunData, limit: &Limit) -> Option<String> {
    let window = limit.named_window?;
    if !matches!(window, LatencyWindow::DuringFaults | LatencyWindow::WholeRun) {
        return None;
    }
    let Part { nodes, classes, .. } = &limit.part;
    let rows = run.availability.rows.iter().filter(|row| {
        (nodes.is_empty() || nodes.contains(&row.node))
            && (classes.is_empty() || classes.contains(&row.class))
    });
    let in_faults = rows.clone().filter_map(|row| match row.period {
        Period::Cut { partition } => {
            Some((row, median_latency(run, row)?, run.partitions.get(partition)?))
        }
        _ => None,
    });
    let (slowest, during, fault) = in_faults.max_by_key(|(_, median, _)| *median)?;
    let mut healthy = rows.filter(|it| it.period == Period::Healthy);
    let baseline = healthy.find(|it| it.node == slowest.node && it.class == slowest.class)?;
    let before = median_latency(run, baseline)?;
    // The summary has the latency over other windows, so a second figure would seem to contradict it.
    let factor = during.as_nanos().checked_div(before.as_nanos())?;
    (factor >= 2).then(|| {
        let (class, node) = (slowest.class, &slowest.node);
        format!("during `{}`, the p50 of {class} at {node} rose {factor}-fold", fault.name)
    })
}

/// Over the row's whole period. Its own `p50` omits the failover allowance, which may span all of a short fault.
fn median_latency(run: &RunData, row: &Row) -> Option<Duration> {
    let window = run.availability.window(row.period)?;
    let responses = run.history.operations.iter().filter(|it| {
        is_decided(it)
            && it.node.as_ref() == Some(&row.node)
            && it.class() == Some(row.class)
            && (window.from..window.to).contains(&it.due())
    });
    let mut latencies = Vec::from_iter(responses.map(|it| end(it).since(it.due())));
    latencies.sort_unstable();
    latencies.get(latencies.len().checked_sub(1)? / 2).copied()
}

const BOTH: &str = "The limit measures both together";

/// A latency limit that a single round trip exceeds, while a fault delays every link.
pub(super) fn excessive_delay(run: &RunData, limit: &Limit) -> Option<FailureCause> {
    let nodes = run.plan.target.nodes.serving();
    let is_on_all_links = |fault: &&FaultRecord| {
        nodes.iter().all(|it| fault.nodes.contains(it))
            && ["between", "to"].iter().all(|it| fault.options.value(it).is_none())
    };
    let round_trips = run.faults.iter().filter(is_on_all_links).filter_map(|fault| {
        let directions = if fault.options.value("one-way").is_some() { 1 } else { 2 };
        Some((fault.one_way? * directions, fault))
    });
    let (round_trip, fault) = round_trips.max_by_key(|(time, _)| *time)?;
    let evidence = format!(
        "`{}` makes a round trip take {}, which is more than the limit allows",
        fault.label(&run.plan.target.nodes.all_names()),
        text::duration(round_trip)
    );
    let fix = "Raise the limit or lower the delay. Only a request that waits for no other node can be faster.";
    (limit.is_upper() && !limit.allows(round_trip.into()))
        .then(|| FailureCause::probable(Party::Test, TEST, &evidence, fix))
}

/// A limit on an outage that is shorter than a fault which stopped every node, or a majority.
pub(super) fn unavoidable_outage(run: &RunData, limit: &Limit) -> Option<FailureCause> {
    use Quantity::{Downtime, Failover, Outage};
    if !limit.is_upper() || !matches!(limit.figure.quantity, Downtime | Failover | Outage) {
        return None;
    }
    let (plan, nodes) = (&run.plan, &run.plan.target.nodes);
    let voters = plan.target.topology().voters();
    let may_need_quorum = voters.len() >= 3
        && slowest_election(run).is_none()
        && plan.target.traits.failover != Some(false)
        && plan.workload.weak_verdict() != Some(Kind::AP);
    let is_too_long = |it: &&FaultRecord| !limit.allows(it.heal_commanded.since(it.began).into());
    run.faults.iter().filter(is_too_long).find_map(|fault| {
        let stopped = voters.iter().filter(|it| fault.silences(it)).count();
        let effect = if stops_all(run, fault) {
            "left no node to serve requests"
        } else if may_need_quorum && 2 * stopped >= voters.len() {
            "left no majority, and a store that needs a quorum cannot serve without one"
        } else {
            return None;
        };
        let evidence = format!("`{}` {effect}", fault.label(&nodes.all_names()));
        let fix =
            "Apply the fault to fewer nodes, or limit the recovery after it with `writes-back`.";
        Some(FailureCause::probable(Party::Test, TEST, &evidence, fix))
    })
}

/// Of a limit on outages or errors.
pub(super) fn of_service(run: &RunData, reason: &Reason, quantity: Quantity) -> FailureCause {
    use Quantity::{Downtime, Failover, Outage, ReadsBack, WritesBack};
    if let Some(client @ (UserClient::Code(_) | UserClient::Commands)) = UserClient::of(&run.plan) {
        return client.or_servers(run, BOTH, Some(&reason.name));
    }
    if let [fault] = &run.faults[..]
        && run.partitions.len() == 1
        && stops_all(run, fault)
        && matches!(quantity, Downtime | Failover | Outage | ReadsBack | WritesBack)
    {
        let fault = fault.label(&run.plan.target.nodes.all_names());
        let evidence = format!("it took too long to serve again after `{fault}`");
        let fix =
            "Look in the logs for what delays it, such as the replay of its log or an election.";
        return FailureCause::probable(Party::Store, system(&run.plan), &evidence, fix);
    }
    let (evidence, fix) = match slowest_election(run) {
        Some(election) => (
            election,
            "Check its timeouts for elections, and for requests that wait for the old leader.",
        ),
        None if run.partitions.is_empty() => (
            "it failed requests without any fault".into(),
            "Read the errors on the page, and compare it at a lower `--rate`.",
        ),
        None if run.plan.target.traits.failover == Some(false) => (
            "it has no automatic failover".into(),
            "Add a failover manager, or test a target that has one.",
        ),
        None if has_leader_fault(run) => (
            "no new leader was observed while a fault affected the old one".into(),
            "Look in the logs for why no node was elected, and check its timeouts for failure detection.",
        ),
        None => (
            "it was unavailable for more than the limit allows".into(),
            "Read the errors on the page, and check its timeouts for failure detection and reconnection.",
        ),
    };
    FailureCause::probable(Party::Store, system(&run.plan), &evidence, fix)
}

fn stops_all(run: &RunData, fault: &FaultRecord) -> bool {
    run.plan.target.nodes.serving().iter().all(|it| fault.silences(it))
}

fn has_leader_fault(run: &RunData) -> bool {
    let nodes = run.plan.target.topology();
    let silences_leader = |fault: &FaultRecord| {
        leader_at(run, fault.commanded).is_some_and(|it| fault.silences(it)) && !fault.is_brief()
    };
    let isolates_leader =
        |window| nodes.database().iter().any(|node| fault_names::isolates_primary(window, node));
    run.faults.iter().any(silences_leader) || run.partition_records.iter().any(isolates_leader)
}

/// `n2 was first seen as the new leader 1.4 s after a fault`. Samples lag behind an election.
fn slowest_election(run: &RunData) -> Option<String> {
    let succession = Succession::of(run);
    let elections = run.partitions.iter().filter_map(|window| {
        let term = succession.during(window)?;
        Some((term.from.since(window.commanded), &term.node))
    });
    let (time, node) = elections.max()?;
    Some(format!("{node} was first seen as the new leader {} after a fault", text::duration(time)))
}

pub(super) fn of_verdict(run: &RunData) -> FailureCause {
    if let Some(client @ (UserClient::Code(_) | UserClient::Commands)) = UserClient::of(&run.plan) {
        return client.or_servers(run, "The verdict describes both together", None);
    }
    unexpected_verdict(system(&run.plan))
}

/// The cause of a CAP verdict that differs from the expected one. `system` names the servers, as in `the store`.
pub fn unexpected_verdict(system: &str) -> FailureCause {
    let evidence = "in this configuration, it handles partitions differently than expected";
    let fix = "Check its settings for quorums and failover. If it is designed to behave so, correct `expect`.";
    FailureCause::probable(Party::Store, system, evidence, fix)
}
