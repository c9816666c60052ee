//! The last stage: collects all mistakes, or makes the random choices and completes the run.

mod phase_lines;

use splitbrain_spec::command::UserCommand;
use splitbrain_spec::workload::expect;
use splitbrain_spec::{Adaptation, Check, Decisions, RunSpec};
use splitbrain_support::document::mistakes::Mistakes;
use splitbrain_support::text;

use super::input::Read;
use super::read::{Configured, Inputs};
use super::{Context, Loaded};
use crate::rules::admin;
use crate::workload::adapt::{allow_for_backoff, decisions, partition_length};
use crate::workload::{draw, known_failure, read_built_in};

pub fn resolve(
    Context { line, mut request, seed, is_built_in, .. }: Context,
    Inputs { workload, recipe, written, features, original, changes, member, mut mistakes, .. }: Inputs,
    Configured { cluster, target, origin, unasked }: Configured,
    command: Option<UserCommand>,
) -> Result<Loaded, Mistakes> {
    let rotates = workload.as_ref().is_some_and(|read| read.value.unrotated.is_some());
    let may_await_recovery =
        workload.as_ref().is_some_and(|read| read.value.entry("await-recovery").is_none());
    let lists_available = workload.as_ref().is_some_and(|read| read.value.lists(Check::Available));
    // A built-in workload is for any target, so it cannot insist on replica reads.
    let requires_agreement = workload.as_ref().is_some_and(|Read { value: draft, .. }| {
        !draft.adapts()
            && [Check::Convergent, Check::EVENTUAL].into_iter().any(|it| draft.lists(it))
    });
    let is_finding = workload.as_ref().is_some_and(|read| read.value.is_finding());
    let is_as_written = !is_built_in && request.time.is_none() && request.fault.is_empty();
    let phase_lines = workload.as_ref().filter(|_| is_as_written).map(phase_lines::find);
    let title = workload.as_ref().and_then(|read| read.value.title.as_deref());
    let title = title.map(|it| text::plain(it.trim())).filter(|it| !it.is_empty());
    let known_failure =
        workload.as_ref().map(|it| known_failure::read(&it.reader, &it.value, member.is_some()));
    let workload = workload.map(|read| read.finish(&mut mistakes).workload);
    let recipe = recipe.map(|read| read.finish(&mut mistakes).1);
    mistakes.extend(line.into_mistakes());
    let (Some(mut workload), Some(mut target), Some(recipe), []) =
        (workload, target, recipe, &mistakes[..])
    else {
        return Err(Mistakes::new(mistakes));
    };
    if let Some(pod) = target.nodes.all().first().and_then(|node| node.site.pod()) {
        request.target.source.pin_context(pod);
    }
    target.admin = recipe.admin_commands(&target, &admin::used(&workload));
    // A hunt may draw membership changes later.
    if !workload.needs().members && written.is_none() {
        target.forget_members();
    }
    if features.is_some() {
        allow_for_backoff(&mut workload, &target, may_await_recovery);
    }
    draw::draw(&mut workload.phases, &target.nodes.topology(), seed);
    let mut plan = RunSpec {
        format: RunSpec::FORMAT,
        request,
        seed,
        workload,
        target,
        decisions: Decisions::default(),
        command,
        fail_fast: false,
        for_hunt: false,
        member: member.map(|it| it.selected.name),
    };
    let built_in = |name: &str| decisions::features(&read_built_in(name, 0)?);
    plan.decisions = decisions::decide(&plan, features.as_deref(), built_in);
    plan.decisions.watches_replicas = true;
    plan.decisions.awaits_evidence = true;
    plan.cover_whole_run();
    plan.decisions.expects_leader =
        unasked.is_some_and(|(recipe, settings)| !recipe.is_leaderless(&settings));
    plan.decisions.writes_once = decisions::writes_once(&plan, is_built_in);
    let promised = recipe.promises.level(&plan.target.settings);
    plan.decisions.promised_isolation = promised.filter(|it| !plan.levels_beyond(*it).is_empty());
    let is_timed = is_finding || plan.request.time.is_some() || !may_await_recovery;
    plan.decisions.fixed_times = is_timed && !plan.workload.await_recovery && plan.has_canaries();
    plan.decisions.rotates_leader |= rotates;
    if rotates && !plan.decisions.adaptations.contains(&Adaptation::NoLeader) {
        plan.decisions.adaptations.push(Adaptation::NoLeader);
    }
    plan.decisions.advisory_available = plan.workload.checks.contains(&Check::Available)
        && !lists_available
        && expect::verdicts(&plan.workload.expect).next().is_none();
    plan.decisions.advisory_convergent = !requires_agreement;
    plan.decisions.phase_lines = phase_lines.unwrap_or_default();
    plan.decisions.title = title;
    plan.decisions.known_failure = known_failure.unwrap_or_default();
    plan.decisions.short_partition = partition_length::shortfall(&plan);
    plan.decisions.predictions = crate::rules::warnings::predictions(&plan);
    plan.decisions.changes =
        changes.into_iter().chain(original.iter().flat_map(|it| it.compare(&plan))).collect();
    plan.decisions.changes.extend(recipe.config_changes(&plan.target));
    Ok(Loaded { plan, cluster, recipe, written, origin })
}
