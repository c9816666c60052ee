//! `splitbrain hunt`: searches for fault schedules that fail, then shrinks them. Also plans a hunt for
//! several machines and collects their results.

mod collected;
mod host;
#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;

use host::Host;
use splitbrain_backend::attach;
use splitbrain_campaign::control::Controls;
use splitbrain_campaign::hunt::{
    Asked, Case, Clusters, Coverage, Explorer, HuntDirectory, Measurements, Part, Search, Subject,
    ending, report,
};
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::pool::AtOnce;
use splitbrain_plan::search_space::{DEFAULT, HuntInput, SearchSpace};
use splitbrain_plan::stored_secrets::concealed_request;
use splitbrain_plan::{Planner, load_target_spec, outlook};
use splitbrain_spec::{RunRequest, RunSpec};
use splitbrain_support::duration;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{inform, say};
use splitbrain_support::text::plain;

use super::{harness_error, print_plan, refuse, unwritable};
use crate::cli::prepare::consent::Faults;
use crate::cli::prepare::loading::{
    programs_present, registry, require_one_version, with_registry,
};
use crate::cli::prepare::{command, consent, discover};
use crate::cli::{HuntArgs, Selection, TargetUse};

pub(crate) fn execute(arguments: &HuntArgs) -> Exit {
    if let Some(folder) = arguments.collect.iter().find(|folder| !folder.is_dir()) {
        return refuse(format!("--collect: no such directory: {}", folder.display()));
    }
    if !arguments.collect.is_empty() {
        if !arguments.target().is_empty() {
            inform("`--collect` merges all hunts and ignores the target flags");
        }
        return collected::print(&arguments.collect);
    }
    hunted(arguments).unwrap_or_else(|exit| exit)
}

fn hunted(arguments: &HuntArgs) -> Result<Exit, Exit> {
    let target = &arguments.target();
    discover::require_consent(target, arguments.yes)?;
    let Selection { target, set } = discover::select(target, TargetUse::Run)?;
    let mut given = RunRequest { target: target.unwrap_or_default(), set, ..RunRequest::default() };
    arguments.overrides.apply(&mut given);
    let is_planned = arguments.planning.plan.is_some();
    let part = arguments.part.unwrap_or(Part::WHOLE);
    let mut asked = Asked {
        workload: arguments.workload.clone(),
        target: given.target,
        set: given.set,
        length: arguments.length,
        seed: arguments.seed.unwrap_or_else(|| rand::random::<u32>().into()),
        parts: if is_planned { arguments.parts } else { part.of },
        exclude: arguments.exclude.clone(),
        keep_going: arguments.keep_going,
        no_shrink: arguments.no_shrink,
        at_once: arguments.at_once,
        command: arguments.command.given(),
        overrides: given.overrides,
        expect: arguments.expect.clone(),
        diverges: arguments.tolerance.flags().diverges,
        loses: arguments.tolerance.flags().loses,
        project: None,
    };
    let planner = &Planner::new(registry(), asked.command.clone());
    let input = loaded(planner, &asked, is_planned)?;
    asked.command.clone_from(&input.plan().command);
    let target = &input.plan().target;
    // `@latest` becomes the exact version.
    asked.target.versions = asked.target.versions.and(input.plan().request.target.versions.clone());
    let is_named_elsewhere = asked.target.is_empty() || !target.stack.compose_files.is_empty();
    asked.project = is_named_elsewhere.then(|| target.name.clone());
    // Two instances of a command would share their files, and another cluster could violate a limit.
    let is_exclusive = asked.command.is_some()
        || input.plan().workload.each().iter().any(|it| !it.expect.is_empty());
    let at_once = AtOnce::new(asked.at_once, &input.plan().target, is_exclusive).map_err(refuse)?;
    let reload = |stress: &[String]| with_stress(planner, &input.plan().request, stress);
    let this_host = Host::default();
    // A planned hunt runs on other machines.
    let host = |plan: &RunSpec| if is_planned { None } else { this_host.rejection(plan) };
    let explorer = || match &input {
        HuntInput::Open(space) => Some(Explorer::new(space, &reload, &host, &asked.exclude)),
        HuntInput::Scheduled(_) => None,
    };
    let mut coverage = Coverage::default();
    if let Some(mut explorer) = explorer() {
        explorer
            .example(asked.seed)
            .map_err(|why| refuse(format!("cannot generate a schedule: {why}")))?;
        coverage = explorer.coverage();
    }
    if is_planned {
        let results = arguments.results.to_string_lossy();
        let parts = (1..=asked.parts).map(|number| Part { number, of: asked.parts });
        let commands: Vec<_> = parts.map(|part| asked.words(part, &results)).collect();
        return Ok(print_plan(&arguments.planning, &commands));
    }
    let explorer = explorer();
    if input.plan().target.is_attached() {
        let (mut plan, faults) = match &explorer {
            Some(explorer) => (explorer.examples(), Faults::Drawn),
            None => (input.plan().clone(), Faults::Repeated),
        };
        if let Some(why) = explorer.is_none().then(|| host(&plan)).flatten() {
            return Err(refuse(why));
        }
        consent::ask(&mut plan, faults, arguments.yes)?;
        attach::preflight(&plan).map_err(refuse)?;
    }
    let mut clusters = Clusters::of(planner, input.plan(), explorer.is_some());
    // Without clients, nothing is tested after the command has failed.
    clusters.may_fail_fast &= !asked.keep_going || input.plan().workload.clients == 0;
    let clusters = &clusters;
    let shared = part.folder(&arguments.results.join("hunt"));
    let unwritten = |error: io::Error| harness_error(unwritable(&shared, &error));
    let interrupt = &Interrupt::listen().map_err(harness_error)?;
    let directory = &HuntDirectory::create(&shared, concealed_request(subject(input.plan())))
        .map_err(unwritten)?;
    let (plan, set) = (input.plan(), clusters.settings(&Case::of(input.plan())));
    let controls = &Controls { plan, set, planner, directory: directory.path(), interrupt };
    // A store that is not tested with kills may lose its data in a restart by design.
    let has_kills = match &explorer {
        Some(explorer) => explorer.menu().has("kill"),
        None => plan.workload.faults().any(|it| it.fault == "kill"),
    };
    let (name, length) = (plain(&report::subject(&asked)), duration::format(asked.length));
    let until = if asked.keep_going { "" } else { ", or until the first finding" };
    say(format!("splitbrain: hunting on {name} for {length}{until}"));
    let search = Search {
        asked: &asked,
        part,
        directory,
        interrupt,
        at_once,
        clusters,
        controls,
        explorer,
        measured: Measurements::new(&plan.target),
        coverage,
        restarts_after_crash: asked.keep_going && has_kills && !plan.target.is_attached(),
        json: arguments.json,
    };
    search.run().map_err(unwritten)
}

/// `splitbrain report` for the directory of a hunt.
pub(super) fn reopen(directory: &Path, json: bool) -> Exit {
    ending::conclude(directory, json).unwrap_or_else(|error| match error.kind() {
        io::ErrorKind::InvalidData => refuse(format!("{}: {error}", directory.display())),
        _ => harness_error(format!("{}: {error}", directory.display())),
    })
}

/// Rejects what every run would reject.
fn loaded(planner: &Planner, asked: &Asked, is_planned: bool) -> Result<HuntInput, Exit> {
    let request = asked.request(asked.seed);
    let input = with_registry(|_| planner.hunt_input(&request))?;
    if let Some((flag, _)) = asked.overrides.given().find(|(it, _)| it.needs_clients())
        && input.plan().workload.clients == 0
    {
        return Err(refuse(format!(
            "`{flag}` has no effect without clients. To add them, name a data type: `hunt register`"
        )));
    }
    let mut target = input.plan().target.clone();
    if !input.plan().workload.upgrades() {
        require_one_version(&target)?;
    }
    if target.is_attached() && is_planned {
        return Err(refuse(
            "the parts of a planned hunt run at the same time, but an existing cluster takes one \
             schedule at a time. Remove `--plan`, or use a target that splitbrain starts",
        ));
    }
    match &input {
        HuntInput::Scheduled(_) if !asked.exclude.is_empty() => {
            return Err(refuse(format!(
                "`--exclude` applies only to random schedules, but `{}` has its own. Remove the \
                 option, or the workload's `phases`",
                asked.workload
            )));
        }
        HuntInput::Scheduled(_) => {}
        // Faults whose programs are missing are skipped.
        HuntInput::Open(_) => target.forget_members(),
    }
    let mut changes = input.plan().all_changes();
    // A hunt that draws its schedules chooses the faults and operations itself.
    changes.retain(|it| {
        it.kind != splitbrain_spec::NoteKind::Adaptation || matches!(input, HuntInput::Scheduled(_))
    });
    outlook::say_changes(&changes);
    let is_own_recipe = target.folder.is_some()
        && target.driver.is_some()
        && !target.is_attached()
        && !target.is_maelstrom();
    let lacks_stress =
        matches!(&input, HuntInput::Open(it) if !it.declares_stress && !it.tests_client());
    if is_own_recipe && lacks_stress {
        inform(
            "the target has no stress setting, so short runs may never take a \
             snapshot. Add one such as `hunt: { stress: { snapshot-count: [100] } }`",
        );
    }
    if target.driver.is_some() && input.plan().workload.clients == 0 && asked.workload == DEFAULT {
        inform(
            "only the command tests the target. To add clients and their checks, \
             name a data type: `hunt register`",
        );
    }
    if target.is_maelstrom() && asked.workload == DEFAULT {
        let workload = target.settings.get("workload").map_or("", String::as_str);
        inform(format!(
            "the program must implement `{workload}`. For another workload, name \
             it: `hunt broadcast`"
        ));
    }
    if !is_planned {
        programs_present(&target, &input.plan().request.target).map_err(refuse)?;
        command::executable(input.plan().command.as_ref())?;
    }
    Ok(input)
}

fn subject(plan: &RunSpec) -> Subject {
    let RunSpec { request, target, .. } = plan;
    let defaults =
        with_registry(|registry| Ok(load_target_spec(&request.target, &[], registry).ok()));
    let defaults = defaults.ok().flatten().map(|target| target.settings).unwrap_or_default();
    let mut settings = target.settings.clone();
    settings.retain(|name, value| defaults.get(name) != Some(value));
    Subject { target: plan.absolute_target(std::fs::canonicalize).to_string(), settings }
}

fn with_stress(planner: &Planner, request: &RunRequest, stress: &[String]) -> Option<SearchSpace> {
    let request = RunRequest { set: [&request.set, stress].concat(), ..request.clone() };
    match planner.hunt_input(&request).ok()? {
        HuntInput::Open(space) => Some(*space),
        HuntInput::Scheduled(_) => None,
    }
}
