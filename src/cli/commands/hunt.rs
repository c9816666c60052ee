//! `splitbrain hunt`: searches for fault schedules that fail, then shrinks them. Also plans a hunt for
//! several machines and collects their results.

mod clusters;
mod findings;
mod search;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use super::loading::{
    host_rejection, memory_groups, missing_programs, programs_present, with_registry,
};
use super::{fault, print_plan, refuse};
use crate::campaign::hunt::{Asked, Coverage, Explorer, Part, Shown, Together, again, collect};
use crate::campaign::interrupt::Interrupt;
use crate::cli::{HuntArguments, HuntOptions};
use crate::faults::admin::ADMIN;
use crate::plan::search_space::{HuntInput, SearchSpace, load_for_hunt};
use crate::plan::{Plan, command, quoted};
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};
use crate::support::text::{count, plain};
use clusters::Clusters;
use search::Search;

pub fn hunt(arguments: &HuntArguments) -> Exit {
    hunt_with(arguments, &HuntOptions::default())
}

/// [`hunt`] with all options of the command line.
pub fn hunt_with(arguments: &HuntArguments, options: &HuntOptions) -> Exit {
    if let Some(folder) = arguments.collect.iter().find(|folder| !folder.is_dir()) {
        return refuse(format!("--collect: no such directory: {}", folder.display()));
    }
    if !arguments.collect.is_empty() {
        return put_together(&arguments.collect);
    }
    hunted(arguments, options).unwrap_or_else(|exit| exit)
}

fn hunted(arguments: &HuntArguments, options: &HuntOptions) -> Result<Exit, Exit> {
    let is_planned = arguments.planning.plan.is_some();
    let part = arguments.part.unwrap_or(Part::WHOLE);
    let asked = Asked {
        workload: arguments.workload.clone(),
        target: arguments.target.clone().unwrap_or_default(),
        set: arguments.set.clone(),
        length: arguments.length,
        seed: arguments.seed.unwrap_or_else(|| rand::random::<u32>().into()),
        parts: if is_planned { arguments.parts } else { part.of },
        exclude: options.exclude.clone(),
        keep_going: options.keep_going,
        no_shrink: options.no_shrink,
    };
    let input = loaded(&asked, is_planned)?;
    let reload = |stress: &[String]| with_stress(&asked, stress);
    // A planned hunt runs on other machines.
    let host = |plan: &Plan| if is_planned { None } else { missing_here(plan, &asked.target) };
    let explorer = || match &input {
        HuntInput::Open(space) => Some(Explorer::new(space, &reload, &host, &asked.exclude)),
        HuntInput::Scheduled(_) => None,
    };
    let mut coverage = Coverage::default();
    if let Some(mut explorer) = explorer() {
        for (fault, why) in &explorer.menu().skipped {
            say(format!("splitbrain: skipping {fault}: {}", plain(why)));
        }
        explorer
            .draw(asked.seed)
            .map_err(|why| refuse(format!("cannot draw a schedule: {why}")))?;
        coverage = explorer.coverage();
    }
    if is_planned {
        let results = arguments.results.to_string_lossy();
        let parts = (1..=asked.parts).map(|number| Part { number, of: asked.parts });
        let commands: Vec<_> = parts.map(|part| asked.words(part, &results)).collect();
        return Ok(print_plan(&arguments.planning, &commands));
    }
    let explorer = explorer();
    let clusters = &Clusters::of(input.plan(), explorer.is_some());
    let folder = &part.folder(&arguments.results.join("hunt"));
    let interrupt = &Interrupt::listen().map_err(fault)?;
    let search = Search { asked: &asked, part, folder, interrupt, clusters, explorer, coverage };
    search.run().map_err(|error| fault(format!("{}: {error}", folder.display())))
}

/// Rejects what every run would reject.
fn loaded(asked: &Asked, is_planned: bool) -> Result<HuntInput, Exit> {
    let input = with_registry(|registry| load_for_hunt(&asked.request(asked.seed), registry))?;
    let mut target = input.plan().target.clone();
    if target.is_attached() {
        return Err(refuse(
            "`hunt` does not support existing clusters. Use a target with `start:`",
        ));
    }
    match &input {
        HuntInput::Scheduled(_) if !asked.exclude.is_empty() => {
            return Err(refuse(format!(
                "`--exclude` applies only to drawn schedules, but `{}` has its own. Remove the \
                 option, or the workload's `phases`",
                asked.workload
            )));
        }
        HuntInput::Scheduled(plan) => {
            plan.adaptation().iter().for_each(|line| say(format!("splitbrain: note: {line}")));
        }
        // Faults whose programs are missing are skipped.
        HuntInput::Open(_) => target.forget_members(),
    }
    if !is_planned {
        programs_present(&target, &asked.target)?;
    }
    Ok(input)
}

fn with_stress(asked: &Asked, stress: &[String]) -> Option<SearchSpace> {
    let mut request = asked.request(asked.seed);
    request.set.extend_from_slice(stress);
    match with_registry(|registry| Ok(load_for_hunt(&request, registry))).ok()?.ok()? {
        HuntInput::Open(space) => Some(*space),
        HuntInput::Scheduled(_) => None,
    }
}

/// What this host lacks for the faults of a plan, in one line.
fn missing_here(plan: &Plan, target: &str) -> Option<String> {
    let needs_tools =
        plan.workload.needs().members || plan.workload.faults().any(|it| it.fault == ADMIN.name);
    let missing = missing_programs(&plan.target).first().filter(|_| needs_tools).map(|need| {
        format!("{} is missing. Run `splitbrain targets install {}`", need.program, quoted(target))
    });
    let rejection = || host_rejection(plan).or_else(|| memory_groups(plan).err());
    missing.or_else(rejection).map(|why| why.replace('\n', ". "))
}

/// Prints the combined results of the parts in these directories.
fn put_together(folders: &[PathBuf]) -> Exit {
    let hunts = match collect(folders) {
        Ok(hunts) if hunts.is_empty() => {
            let folders: Vec<_> = folders.iter().map(|folder| folder.to_string_lossy()).collect();
            return refuse(format!("--collect: no hunt results in {}", folders.join(", ")));
        }
        Ok(hunts) => hunts,
        Err(error) => return refuse(format!("--collect: {error}")),
    };
    hunts.iter().for_each(print_parts);
    let is_whole = |hunt: &Together| hunt.cut_short.is_empty() && hunt.missing.is_empty();
    if hunts.iter().any(|hunt| !hunt.found.is_empty()) {
        Exit::Invalid
    } else if hunts.iter().all(is_whole) {
        Exit::Valid
    } else {
        Exit::Unknown
    }
}

fn print_parts(hunt: &Together) {
    let Together { asked, runs, coverage, cut_short, missing, .. } = hunt;
    let missing = missing.iter().map(|part| (part, "is missing"));
    let unknown = cut_short.iter().map(|part| (part, "did not finish")).chain(missing);
    let unknown: Vec<_> = unknown.collect();
    for (part, what) in &unknown {
        let again = command(&asked.words(**part, "results"));
        say(format!("splitbrain: part {part} {what}. To run it: {again}"));
    }
    if !hunt.found.is_empty() {
        return print_findings(&hunt.distinct());
    }
    let parts = count(asked.parts as usize, "part", "parts");
    let unknown = match unknown.len() {
        0 => String::new(),
        unknown => format!(", {unknown} of them without a result"),
    };
    let runs = count(*runs, "run", "runs");
    print_coverage(&format!("no failures in {runs} of {parts}{unknown}"), coverage);
}

fn print_coverage(heading: &str, coverage: &Coverage) {
    let table = coverage.table(Screen::stdout().columns);
    print!("{heading}\n{}{table}", if table.is_empty() { "" } else { "\n" });
}

/// Prints each counterexample, the size of its case, and the command that reproduces it.
fn print_findings(findings: &[(Shown, PathBuf)]) {
    for (position, (shown, file)) in findings.iter().enumerate() {
        let gap = if position == 0 { "" } else { "\n" };
        println!("{gap}FAIL  {}\n\nSmallest case: {shown}.", plain(&shown.witness));
        // The releases stored no rate.
        if shown.rate.runs > 0 {
            println!("{}", shown.rate);
        }
        if !shown.duplicates.is_empty() {
            println!(
                "{} failed in the same way.",
                count(shown.duplicates.len(), "other seed", "other seeds")
            );
        }
        println!("reproduce: {}", again(file, shown.seed));
    }
}
