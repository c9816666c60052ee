//! Rejects expectations that a workload can never measure.

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::DataType;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_checkers::verdict::Kind;

use super::{CAP_PHASE, Cluster, Unclear};
use crate::spec::expect::{Expectation, LatencyWindow, Needs, Quantity, Takes};
use crate::spec::{Check, PhaseSpec, WorkloadSpec, cap_phases};
use crate::support::names::instead_of;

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
    let mut problems = Vec::new();
    if let Some(nodes) = cluster.serving() {
        for node in limit.part.nodes.iter().filter(|node| !nodes.contains(node)) {
            let windows = LatencyWindow::ALL.into_iter().filter(|_| limit.figure.is_latency());
            let known = (nodes.iter().map(Name::as_ref))
                .chain(["reads", "writes", "majority", "minority"])
                .chain(windows.map(|(word, _)| word));
            let message = match cluster.database().is_some_and(|all| all.contains(node)) {
                true => format!("`{limit}` cannot be measured: {node} has no clients"),
                false => format!("{} has no node `{node}`", cluster.description),
            };
            problems.push((message, instead_of(node, known)));
        }
    }
    let asks = |class: Class| {
        let of_class = |function: &&Function| Class::of(function) == Some(class);
        let mut asked = workload.operations.iter().filter(|(_, weight)| **weight > 0);
        asked.any(|(function, _)| of_class(&function))
    };
    let classes = match &limit.figure.takes {
        Takes::Nodes(class) => std::slice::from_ref(class),
        _ => &limit.part.classes,
    };
    for class in classes.iter().filter(|class| !unclear.operations && !asks(**class)) {
        let message = format!("`{limit}` cannot be measured: the workload has no {class}");
        problems.push((message, format!("add {class} to `operations`, or remove the limit")));
    }
    if let Some((why, accepted)) = unsupported(limit.figure.quantity, workload, cluster) {
        problems.push((format!("`{limit}` cannot be measured: {why}"), accepted.into()));
        return problems;
    }
    let goes_on =
        |pair: &[PhaseSpec]| pair[0].is_fault() && matches!(pair[1], PhaseSpec::Healthy { .. });
    let is_loss = limit.figure.quantity == Quantity::Lost;
    let (is_met, why, accepted) = match limit.needs() {
        Needs::Nothing if limit.window() == LatencyWindow::DuringFaults => (
            unclear.phases || workload.phases.iter().any(PhaseSpec::is_fault),
            "the workload has no fault",
            "add a fault, or use `whole-run`",
        ),
        Needs::Nothing => return problems,
        Needs::Cut => (
            unclear.phases || workload.phases.iter().any(PhaseSpec::has_partition),
            "the workload has no partition",
            "add a phase such as `- { partition: { isolate: one }, for: 8s }`",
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
        Needs::Convergent if is_loss => (
            unclear.phases || workload.phases.iter().any(PhaseSpec::is_settle),
            "there are no final reads without a `settle` phase",
            "add `- settle: 10s` as the last phase",
        ),
        Needs::Convergent => (
            unclear.checks || workload.checks_agreement(),
            "the workload does not check `convergent`",
            "add `convergent` or `eventual` to `check`",
        ),
    };
    if !is_met {
        problems.push((format!("`{limit}` cannot be measured: {why}"), accepted.to_string()));
    }
    problems
}

/// Why the target or the data type lacks this metric, with advice.
fn unsupported(
    quantity: Quantity,
    workload: &WorkloadSpec,
    cluster: &Cluster,
) -> Option<(String, &'static str)> {
    let removes = workload.operations.get(&Function::from_name("remove")).is_some_and(|it| *it > 0);
    let is_grow_only = matches!(workload.data_type.copies, Some(DataType::Set))
        && !removes
        && !workload.data_type.features().is_ordered;
    match quantity {
        Quantity::Elections if cluster.no_primary => Some((
            format!("{} has no known leader", cluster.description),
            "use a target that reports its leader, or remove the limit",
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
        (true, false) => (
            "no partition of this workload qualifies for a CAP verdict",
            format!("add {CAP_PHASE}, or use {LIMIT}"),
        ),
    };
    vec![(format!("cannot expect `{kind}`: {why}"), accepted)]
}
