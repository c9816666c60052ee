//! Rejects expectations that a workload can never measure.

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::DataType;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget};
use splitbrain_spec::workload::expect::{
    Expectation, Group, INITIAL, LatencyWindow, Limit, Needs, Quantity, Side, StoppedNodes, Takes,
    may_conflict,
};
use splitbrain_spec::{Check, PhaseSpec, WorkloadSpec, cap_phases};
use splitbrain_support::names::instead_of;

use super::{CAP_PHASE, Cluster, Unclear};

/// Why a limit would never be measured with this workload: each with what would do.
pub fn problems(
    expectation: &Expectation,
    workload: &WorkloadSpec,
    unclear: Unclear,
    cluster: &Cluster,
) -> Vec<(String, String)> {
    if workload.clients == 0 {
        let message = format!("`{expectation}` cannot be determined with `clients: 0`");
        return vec![(message, "remove it, or add clients".into())];
    }
    let limit = match expectation {
        Expectation::Limit(limit) => limit,
        Expectation::Verdict(kind) => return without_cuts(*kind, workload),
    };
    let mut problems = unknown_nodes(limit, cluster);
    let asks = |class: Class| {
        let of_class = |function: &&Function| Class::of(function) == Some(class);
        let mut asked = workload.operations.iter().filter(|(_, weight)| **weight > 0);
        asked.any(|(function, _)| of_class(&function))
    };
    let classes = match &limit.figure.takes {
        // A `cas` shows staleness too.
        Takes::Nodes(class) if limit.needs() != Needs::Linearizable => std::slice::from_ref(class),
        _ => &limit.part.classes,
    };
    for class in classes.iter().filter(|class| !unclear.operations && !asks(**class)) {
        let message = format!("`{limit}` cannot be measured: the workload has no {class}");
        problems.push((message, format!("add {class} to `operations`, or remove the limit")));
    }
    let unmeasurable = unsupported(limit, workload, unclear, cluster)
        .or_else(|| selects_nothing(limit, workload, cluster).filter(|_| !unclear.phases));
    if let Some((why, accepted)) = unmeasurable {
        problems.push((format!("`{limit}` cannot be measured: {why}"), accepted.into()));
        return problems;
    }
    let goes_on =
        |pair: &[PhaseSpec]| pair[0].is_fault() && matches!(pair[1], PhaseSpec::Healthy { .. });
    let is_loss = limit.figure.quantity.is_loss();
    let (is_met, why, accepted) = match limit.needs() {
        Needs::Nothing if limit.window() == LatencyWindow::DuringFaults => (
            unclear.phases || workload.phases.iter().any(PhaseSpec::is_fault),
            "the workload has no fault",
            "add a fault, or use `whole-run`",
        ),
        Needs::Nothing => return problems,
        Needs::Cut if limit.figure.quantity == Quantity::Failover => (
            unclear.phases
                || workload.faults().any(|it| it.shape().is_some() || it.stops_servers()),
            "no fault partitions the network or stops a server",
            "add a phase such as `- { kill: leader, for: 8s }`, or limit `outage`",
        ),
        Needs::Cut => (
            unclear.phases || workload.has_partitions(),
            "the workload has no partition",
            "add a phase such as `- { partition: { isolate: one }, for: 8s }`, or use \
             `uptime` or `untouched`, which suit any fault",
        ),
        Needs::Heal => (
            unclear.phases || workload.phases.windows(2).any(goes_on),
            "no `healthy` phase follows a fault",
            "add `- healthy: 5s` after a fault",
        ),
        Needs::Linearizable => (
            unclear.checks || workload.checks.contains(&Check::Linearizable),
            "the workload does not check `linearizable`",
            "add `linearizable` to `check`",
        ),
        Needs::Convergent if is_loss && !workload.data_type.stores_data() => (
            false,
            "this type does not track acknowledged writes",
            "use another `type`, or remove the limit",
        ),
        Needs::Convergent if is_loss => return problems,
        Needs::Convergent => (
            workload.data_type.copies.is_some(),
            "this type has no replica reads",
            "use a `type` such as `register`, `set` or `counter`, or remove the limit",
        ),
    };
    if !is_met {
        problems.push((format!("`{limit}` cannot be measured: {why}"), accepted.to_string()));
    }
    problems
}

/// The words for nodes that select none with clients, or for `leader` none of the database.
fn unknown_nodes(limit: &Limit, cluster: &Cluster) -> Vec<(String, String)> {
    let Some(topology) = &cluster.nodes else { return Vec::new() };
    let is_leader = limit.figure.quantity == Quantity::Leader;
    let nodes = if is_leader { topology.database().to_vec() } else { topology.serving() };
    let mut words = Vec::from_iter(nodes.iter().map(Name::as_str));
    if is_leader {
        words.push(INITIAL);
    } else {
        words.extend(["reads", "writes", "majority", "minority"]);
        words.extend(Group::ALL.map(Group::word));
        words
            .extend(LatencyWindow::ALL.iter().filter(|_| limit.figure.is_latency()).map(|it| it.0));
        let stopped = StoppedNodes::NAMED.iter().filter(|_| limit.figure.may_count_stopped());
        words.extend(stopped.map(|it| it.0));
    }
    let is_group = |word: &str| !is_leader && Group::of(word, topology.all()).is_some();
    let unknown =
        limit.part.nodes.iter().filter(|it| !words.contains(&it.as_str()) && !is_group(it));
    let problem = |node: &Name| {
        let message = match topology.all().contains(node) {
            true if is_leader => {
                format!("`{limit}` cannot be measured: {node} is no database node")
            }
            true => format!("`{limit}` cannot be measured: {node} has no clients"),
            false => format!("{} has no node `{node}`", cluster.description),
        };
        (message, instead_of(node, words.iter().copied()))
    };
    unknown.map(problem).collect()
}

/// Why the faults leave the limit's side or group without nodes, with advice.
fn selects_nothing(
    limit: &Limit,
    workload: &WorkloadSpec,
    cluster: &Cluster,
) -> Option<(String, &'static str)> {
    let untouched = limit.groups(cluster.database().unwrap_or_default()) == [Group::Untouched];
    let hits_all = |fault: &FaultSpec| {
        fault.target == FaultTarget::Nodes(Choice::All) && fault.timing.rolling.is_zero()
    };
    let has_partition = workload.has_partitions();
    let is_recovery = matches!(limit.figure.quantity, Quantity::ReadsBack | Quantity::WritesBack);
    let stops = Vec::from_iter(workload.faults().filter(|fault| fault.stops_servers()));
    if limit.figure.quantity == Quantity::Failover
        && !has_partition
        && !stops.is_empty()
        && stops.into_iter().all(hits_all)
    {
        let advice =
            "use `recovery`, which counts from the end of a fault, or stop only the leader";
        return Some(("no node is left to take over".into(), advice));
    }
    let why = match limit.part.side {
        side if (untouched || side.is_some()) && workload.faults().next().is_none() => {
            (limit.needs() == Needs::Nothing).then_some("the workload has no fault")?
        }
        _ if untouched && limit.part.nodes.len() == 1 && workload.faults().all(hits_all) => {
            "every fault hits all nodes"
        }
        // Stored plans may have a recovery time of the minority without a partition.
        Some(Side::Minority) if !has_partition && !is_recovery => "the workload has no partition",
        _ => return None,
    };
    Some((why.into(), "remove the word for the nodes, or add a fault that spares some"))
}

/// Why the target or the data type lacks this metric, with advice.
fn unsupported(
    limit: &Limit,
    workload: &WorkloadSpec,
    unclear: Unclear,
    cluster: &Cluster,
) -> Option<(String, &'static str)> {
    let conflicts = workload.operations.iter().any(|(it, weight)| *weight > 0 && may_conflict(it));
    let removes = workload.operations.get(&Function::from_name("remove")).is_some_and(|it| *it > 0);
    let is_grow_only = matches!(workload.data_type.copies, Some(DataType::Set))
        && !removes
        && !workload.data_type.features().is_ordered;
    let has_watchers = workload.data_type.features().has_watchers;
    let needs_leader = limit.needs_leader(cluster.database().unwrap_or_default());
    match limit.figure.quantity {
        _ if needs_leader && cluster.no_primary => Some((
            format!("{} has no known leader", cluster.description),
            "use a target that reports its leader, or remove the limit",
        )),
        Quantity::Memory if cluster.attached => Some((
            "the memory of an existing cluster is not sampled".into(),
            "use a target that splitbrain starts, or remove the limit",
        )),
        Quantity::EventDelay if !has_watchers => {
            Some(("the workload has no watchers".into(), "use `type: watch`"))
        }
        _ if limit.needs() == Needs::Linearizable && !workload.data_type.is_one_copy => Some((
            format!("`type: {}` has no stale reads", workload.data_type.name),
            if has_watchers {
                "limit the delay of its events, as in `event-delay<5s`"
            } else {
                "use `type: register`"
            },
        )),
        Quantity::Conflicts if !conflicts && !unclear.operations => Some((
            "the workload has neither `cas` nor transactions".into(),
            "add `cas` to `operations`, or use a type with transactions such as `bank`",
        )),
        Quantity::LossWindow if workload.data_type.copies == Some(DataType::Counter) => Some((
            "a counter does not show which of its updates were lost".into(),
            "use `type: set`, or limit their number, as in `lost<=100`",
        )),
        Quantity::PropagationP50 | Quantity::PropagationMax if !is_grow_only => Some((
            "the workload is not a grow-only set".into(),
            "use `broadcast`, or `type: set` with only `add` and `read`",
        )),
        _ => None,
    }
}

fn has_regions_and_partition(phase: &PhaseSpec) -> bool {
    phase.has_partition() && phase.faults().iter().any(|it| it.options.value("regions").is_some())
}

/// Why the workload cannot get a CAP verdict.
fn without_cuts(kind: Kind, workload: &WorkloadSpec) -> Vec<(String, String)> {
    const LIMIT: &str = "a limit such as `writes-back<2s` or `lost=0`";
    let is_unjudged = workload.faults().next().is_some() && cap_phases(&workload.phases).is_empty();
    let has_delay = workload.faults().any(|it| it.options.value("delay").is_some());
    let (why, accepted) = match (is_unjudged, workload.is_of_promise()) {
        _ if kind == Kind::Inconclusive => return Vec::new(),
        _ if workload.load.routing.moves() => {
            ("the CAP verdict requires sticky clients", format!("remove `routing`, or use {LIMIT}"))
        }
        (false, false) => return Vec::new(),
        (_, true) => (
            "this workload checks an invariant and gets no CAP verdict",
            format!("remove it, or use {LIMIT}"),
        ),
        (true, false) if workload.phases.iter().any(has_regions_and_partition) => (
            "no partition of this workload qualifies for a CAP verdict: with a latency limit or \
             other faults, `link: { regions }` is a fault",
            format!("move `regions` to `network:`, or use {LIMIT}"),
        ),
        (true, false) if has_delay && workload.has_partitions() => (
            "no partition of this workload qualifies for a CAP verdict: a `link` delay is a fault",
            "move the delays to `network: { delay: 40ms }`, or to its `regions` and `distances`, \
             and give the partition a phase of its own"
                .into(),
        ),
        (true, false) => (
            "no partition of this workload qualifies for a CAP verdict",
            format!("add {CAP_PHASE}, or use {LIMIT}"),
        ),
    };
    vec![(format!("cannot expect `{kind}`: {why}"), accepted)]
}
