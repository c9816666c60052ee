//! The third stage: applies the rules, and reports each problem where its cause was written.

use std::collections::BTreeSet;
use std::ops::Range;

use splitbrain_spec::workload::expect::Quantity;
use splitbrain_spec::{TargetSpec, WorkloadSpec};

use super::input::Read;
use super::read::Configured;
use super::{Context, alternatives, extension};
use crate::cluster::fault_options;
use crate::cluster::recipe::Recipe;
use crate::rules::{self, Problem, Subject};
use crate::workload::script::sql;
use crate::workload::{Draft, expectations, fault_flag, regions, verdict};

/// Fault options and `--expect` are validated as they are applied, so this also completes the workload.
pub fn validate(
    context: &Context,
    Read { value: draft, reader }: &mut Read<Draft>,
    recipe: Option<&Recipe>,
    configured: &mut Configured,
    fault_flags: &fault_flag::Places,
) {
    let Context { arguments, line, .. } = context;
    if let Err(message) = draft.workload.tolerate(&context.request.tolerance) {
        line.refuse(&arguments.workload, message, "remove the verdict");
    }
    let mut problems = rules::problems(&draft.workload, draft.unclear, &configured.cluster);
    if draft.is_untyped {
        rules::command::blame_missing_type(&mut problems, &configured.cluster);
    }
    if let Some((recipe, target)) = recipe.zip(configured.target.as_mut()) {
        problems.extend(fault_options::render(&mut draft.workload, recipe, target));
    }
    let target = configured.target.as_ref();
    problems.extend(target.and_then(|it| rules::retried_transactions(&draft.workload, it)));
    report_at_flags(context, &mut problems, fault_flags);
    suggest_alternatives(context, &mut problems, &draft.workload, configured);
    let is_valid = problems.is_empty();
    for problem in problems {
        reader.refuse(&place(draft, &problem.subject), problem.message, problem.accepted);
    }
    super::lenient_commands::refuse(reader, draft);

    let cluster = &configured.cluster;
    let regions = cluster.nodes.as_ref().map(|it| regions::members(draft, it)).unwrap_or_default();
    expectations::replace_verdicts(&arguments.expect, draft);
    let (workload, unclear) = (&mut draft.workload, draft.unclear);
    expectations::add(line, &arguments.expect, workload, unclear, cluster, &regions);
    if is_valid {
        let topology = cluster.nodes.as_ref().filter(|_| has_replaceable_leader(configured));
        let spared = topology.and_then(|it| verdict::ensure_roles(draft, it).err());
        if let Some(Problem { subject, message, accepted }) =
            spared.or(verdict::idle_availability(draft))
        {
            match context.is_built_in {
                true => line.refuse(&arguments.workload, message, accepted),
                false => reader.refuse(&place(draft, &subject), message, accepted),
            }
        }
    }
    if draft.workload.limits(Quantity::MessagesPerOp)
        && recipe.is_some()
        && context.maelstrom().is_none()
    {
        let message = "`messages-per-op` cannot be measured: only the messages of a Maelstrom program are counted";
        line.refuse(&arguments.target, message, "use `--node PROGRAM`, or remove the limit");
    }
    if let Some(target) = configured.target.as_mut() {
        match (draft.workload.upgrades(), &target.versions.builds[..]) {
            (true, [] | [_])
                if !cluster.attached && recipe.is_some_and(|it| !it.versions.is_rejected) =>
            {
                let accepted = format!("use `--target {}@OLD,NEW`", context.request.target.base);
                line.refuse(&arguments.target, "`upgrade` requires two versions", accepted);
            }
            (false, [_, new]) if !cluster.has_command => target.stack.warnings.push(format!(
                "{} is not tested, because the workload has no `upgrade` fault",
                new.version
            )),
            _ => {}
        }
    }
    extension::set_maximum(context, draft, cluster);
    if let Some((recipe, target)) = recipe.zip(configured.target.as_ref()) {
        draft.data.check(reader, &draft.workload, target, recipe.max_value_size(target));
        draft
            .workload
            .sql
            .iter()
            .for_each(|script| sql::check(reader, script, target.driver_name()));
    }
}

/// Only the run shows whether an external driver reports a leader, or which storage node leads.
fn has_replaceable_leader(Configured { cluster, target, .. }: &Configured) -> bool {
    let is_known = |it: &TargetSpec| !it.has_driver("external") && !it.nodes.has_storage();
    !cluster.no_primary
        && cluster.traits.failover != Some(false)
        && target.as_ref().is_some_and(is_known)
}

/// Reports and removes the problems of faults that `--fault` added.
fn report_at_flags(context: &Context, problems: &mut Vec<Problem>, flags: &fault_flag::Places) {
    // The same fault may stand in several phases.
    let mut reported = BTreeSet::new();
    problems.retain(|problem| {
        let bytes = flags.of(&problem.subject);
        if let Some(bytes) = bytes
            && reported.insert((bytes.start, problem.message.clone()))
        {
            context.line.refuse(bytes, &*problem.message, &*problem.accepted);
        }
        bytes.is_none()
    });
}

/// Suggests settings with which the target supports the workload. A built-in workload cannot be edited,
/// so its problems become one error, which may suggest another workload.
fn suggest_alternatives(
    context: &Context,
    problems: &mut Vec<Problem>,
    workload: &WorkloadSpec,
    configured: &Configured,
) {
    let Context { registry, arguments, line, .. } = context;
    let unasked = configured.unasked.as_ref();
    let settings = unasked.filter(|_| problems.iter().any(alternatives::is_unsupported)).and_then(
        |(recipe, settings)| {
            alternatives::other_settings(workload, recipe, settings, arguments, registry)
        },
    );
    let more_nodes = alternatives::more_nodes(workload, &configured.cluster, problems);
    if context.is_built_in && !problems.is_empty() {
        let other = || alternatives::other_workload(workload, &configured.cluster);
        if let Some(advice) = settings.or(more_nodes).or_else(other) {
            line.refuse(&arguments.workload, alternatives::summary(workload, problems), advice);
            problems.clear();
        }
    } else if let Some(advice) = settings {
        let unsupported = problems.iter_mut().filter(|it| alternatives::is_unsupported(it));
        unsupported.for_each(|problem| problem.accepted = advice.clone());
    }
}

/// Where a part was written: itself, else its nearest ancestor, else the start of the file.
fn place(draft: &Draft, subject: &Subject) -> Range<usize> {
    let mut lineage = std::iter::successors(Some(subject.clone()), Subject::parent);
    lineage.find_map(|it| draft.places.get(&it).cloned()).unwrap_or(0..0)
}
