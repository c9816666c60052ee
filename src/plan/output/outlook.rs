//! The notes and warnings that `plan` and `run` print before anything starts.

use std::collections::BTreeSet;

use splitbrain_checkers::verdict::{Failover, Kind};
use splitbrain_drivers::password;
use splitbrain_faults::kinds::partition::{Cut, CutError, union};
use splitbrain_faults::{FaultSpec, Roles};
use splitbrain_spec::config::failover::FAILOVER_WAIT;
use splitbrain_spec::config::recorded::RecordedSettings;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_spec::{
    Check, FAILOVER_ADVICE, Note, PartKind, Partition, PhaseSpec, RunSpec, TargetSpec, cap_phases,
    fail_fast,
};
use splitbrain_support::screen::announce;
use splitbrain_support::{duration, netns};

use crate::load::soak;
use crate::rules::warnings::warnings as limit_warnings;
use crate::workload::adapt::partition_length;

/// Why a partition that leaves a path between all data nodes gives no CAP verdict.
pub fn why_no_sides(target: &TargetSpec) -> String {
    match &target.topology().data_nodes()[..] {
        [only] => format!("only {only} has the role `data`"),
        _ => "it does not split the cluster into separate sides".into(),
    }
}

pub fn say_changes<'a>(changes: impl IntoIterator<Item = &'a Note>) {
    Note::condensed(changes.into_iter().cloned().collect())
        .into_iter()
        .for_each(|it| announce("changed", &it.message));
}

/// One line for each thing to know before the run: the risks for an existing cluster, and what prevents a verdict.
pub fn outlook(plan: &RunSpec) -> Vec<Note> {
    let each = plan.views().into_iter().map(|view| (view.part_name(), of_workload(&view)));
    [PartKind::Workloads.merge(each), soak::warnings(plan)].concat()
}

fn of_workload(plan: &RunSpec) -> Vec<Note> {
    let mut lines = Vec::from_iter(fail_fast::note(plan).map(Note::info));
    lines.extend(target_warnings(&plan.target));
    lines.extend(sharding_note(plan));
    let phases = &plan.workload.phases;
    let partitions: Vec<&PhaseSpec> = phases.iter().filter(|it| it.has_partition()).collect();
    if plan.target.is_attached()
        && let Some(longest) = partitions.iter().map(|phase| phase.longest()).max()
    {
        let longest = duration::format(longest);
        lines.push(Note::info(format!(
            "this cluster will be partitioned for up to {longest} at a time"
        )));
    }
    if plan.target.is_attached()
        && let Some(file) = password::written_in(&plan.target.driver_config)
    {
        lines.push(Note::warning(format!(
            "{file} contains a plain-text password. Use `password: {{ env: NAME }}` or \
             `password: {{ file: PATH }}`"
        )));
    }
    if plan.target.driver_config["tls"]["verify"] == false {
        lines.push(Note::info(
            "connections are encrypted, but the servers' certificates are not verified",
        ));
    }
    let is_asked = plan.asks_about_cap();
    let needs_availability = is_asked || plan.workload.limits(Quantity::Available);
    lines.extend(partition_length::warning(plan).filter(|_| needs_availability).map(Note::warning));
    lines.extend(limit_warnings(plan));
    lines.extend(failover_note(plan).filter(|_| is_asked));
    if !plan.for_hunt {
        let early = BTreeSet::from_iter(phases.iter().filter_map(early_heal_note));
        lines.extend(early.into_iter().map(Note::info));
    }
    if plan.command.is_some() && !phases.iter().any(PhaseSpec::is_fault) {
        lines.push(match plan.tests_after_recovery() {
            true => Note::warning("`command` cannot pass: the workload has no fault"),
            false => Note::info("no fault is scheduled, so the command must `inject` one to pass"),
        });
    }
    let judged: Vec<&PhaseSpec> = cap_phases(phases).into_iter().map(|at| &phases[at]).collect();
    if is_asked
        && !judged.is_empty()
        && !plan.workload.is_of_promise()
        && !plan.workload.checks.is_empty()
    {
        let reasons = why_no_verdict(plan, &judged).into_iter();
        lines
            .extend(reasons.map(|why| Note::info(format!("no CP or AP verdict is possible{why}"))));
        lines.extend(verdict_warning(plan, &judged));
        if judged.len() < partitions.len() {
            lines.push(Note::info(format!(
                "the CAP verdict covers {} of {} phases with partitions: those with only \
                 plain partitions, before any other kind of fault",
                judged.len(),
                partitions.len()
            )));
        }
    }
    lines
}

/// `after` is easily mistaken for the start of a fault.
fn early_heal_note(phase: &PhaseSpec) -> Option<String> {
    let [FaultSpec { fault, timing, .. }] = phase.faults() else { return None };
    let has_only_end = timing.has_only_end();
    let time = duration::format(timing.lasts);
    (has_only_end && !timing.lasts.is_zero()).then(|| {
        format!(
            "`{fault}` starts with its phase and heals after {time}. To start it later instead, \
             use `from: {time}`"
        )
    })
}

/// For an expected verdict that none of the `judged` partitions can give.
fn verdict_warning(plan: &RunSpec, judged: &[&PhaseSpec]) -> Option<Note> {
    let expected = Vec::from_iter(expect::verdicts(&plan.workload.expect));
    let kind = expected.first().filter(|_| !expected.contains(&Kind::Inconclusive))?;
    // A single node gets its verdict without sides.
    let needs_sides = plan.target.nodes.database().len() > 1;
    (needs_sides && judged.iter().all(|phase| without_sides(plan, phase).is_some())).then(|| {
        let (why, fix) = match plan.target.topology().data_nodes().len() {
            1 => (why_no_sides(&plan.target), "Give more nodes that role"),
            _ => (
                "no partition splits the cluster into separate sides".into(),
                "Use `partition: { isolate: one }`",
            ),
        };
        Note::warning(format!(
            "the run cannot pass: it expects `{kind}`, but {why}. {fix}, or remove the verdict"
        ))
    })
}

/// For a partition of the leader that may heal before a slow failover.
fn failover_note(plan: &RunSpec) -> Option<Note> {
    let phases = &plan.workload.phases;
    let of_leader = cap_phases(phases).into_iter().map(|number| &phases[number]);
    let of_leader = of_leader.filter(|it| it.shapes().contains(&Partition::IsolatePrimary));
    let longest = of_leader.map(PhaseSpec::longest).min().filter(|it| *it < FAILOVER_WAIT)?;
    // The servers' timers are read only when the run begins.
    let failover = plan.failover(&RecordedSettings::default());
    (plan.workload.wants_cap_verdict() && failover == Failover::Within(FAILOVER_WAIT)).then(|| {
        Note::info(format!(
            "without a failover within {}, there is no CAP verdict{FAILOVER_ADVICE}",
            duration::format(longest)
        ))
    })
}

/// Likely mistakes in the target file, and where the run differs from its Compose file.
pub fn target_warnings(target: &TargetSpec) -> Vec<Note> {
    let warnings = target.stack.warnings.iter().map(String::as_str).chain(pod_advice(target));
    warnings.map(Note::warning).collect()
}

/// The name of a target such as `redis` does not say that the user's client must find the shards.
fn sharding_note(plan: &RunSpec) -> Option<Note> {
    let has_own_client = plan.workload.shell.is_some() || plan.command.is_some();
    let is_sharded = plan.target.traits.sharded == Some(true);
    let about = plan.target.about.as_ref().filter(|_| is_sharded && has_own_client)?;
    Some(Note::info(format!(
        "`{}` is {about}. Use a client for a cluster, or another target (`splitbrain list targets`)",
        plan.target.name
    )))
}

/// For pods that were selected by their addresses.
pub fn pod_advice(target: &TargetSpec) -> Option<&'static str> {
    let mut processes = target.nodes.all().iter().filter_map(|node| node.site.namespace_process());
    processes.any(netns::is_pod).then_some(
        "these nodes are Kubernetes pods. Without `--kube`, partitions leave the API server reachable, and the \
         run is aborted if the kubelet restarts a paused container or a pod is replaced (docs/existing-cluster.md)",
    )
}

/// Each reason continues the sentence "no CP or AP verdict is possible".
fn why_no_verdict(plan: &RunSpec, partitions: &[&PhaseSpec]) -> Vec<String> {
    let joined = partitions.iter().filter_map(|phase| without_sides(plan, phase));
    let mut reasons: Vec<String> = joined
        .map(|Cut { name, .. }| format!(" for `{name}`: {}", why_no_sides(&plan.target)))
        .collect();
    let checks = &plan.workload.checks;
    if !checks.contains(&Check::Linearizable) {
        reasons.push(": the workload does not check `linearizable`".into());
    }
    if plan.workload.load.routing.moves() {
        return vec![": it requires sticky clients".into()];
    }
    let needed = partition_length::shortest(&plan.workload, plan.target.failover_allowance);
    // If `available` is checked, there is a warning already.
    if !plan.workload.judges_availability()
        && let Some(short) = partitions.iter().find(|phase| {
            without_sides(plan, phase).is_none() && partition_length::is_too_short(phase, needed)
        })
    {
        reasons.push(match needed {
            Some(needed) => format!(
                ": a partition of {} is too short. At this load it must last {}",
                duration::format(short.length()),
                duration::format(needed)
            ),
            None => ": the workload has too few reads".into(),
        });
    }
    reasons
}

/// The partition of a phase, if the run has clients and it does not split the database into sides.
pub fn without_sides(plan: &RunSpec, phase: &PhaseSpec) -> Option<Cut> {
    let topology = plan.target.nodes.topology();
    let partitions = phase.faults().iter().filter(|fault| fault.is_cap_partition(topology.all()));
    let cuts = partitions.map(|fault| likely_cut(&plan.target, fault));
    let cut = union(&cuts.collect::<Result<Vec<Cut>, _>>().ok()?);
    let is_relevant = plan.workload.clients > 0 && !cut.links.is_empty();
    (is_relevant && !topology.splits_database(&cut.links)).then_some(cut)
}

/// The links that a partition blocks. If they depend on the leader, a leader is assumed.
pub fn likely_cut(target: &TargetSpec, partition: &FaultSpec) -> Result<Cut, CutError> {
    let topology = target.nodes.topology();
    // Of a replica this is the second that was drawn, so that the first is isolated.
    let primary = partition.drawn.last().or(topology.database().first()).cloned();
    let resolved = partition.resolve(&topology, &Roles { primary, ..Roles::default() }, 0)?;
    resolved.cut.ok_or(CutError::Nothing("partition"))
}
