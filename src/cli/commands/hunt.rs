//! `splitbrain hunt`: runs random fault schedules until one fails, then shrinks it. Also plans a hunt
//! for several machines and collects their results.

mod search;

use std::path::{Path, PathBuf};

use super::loading::{programs_present, with_registry};
use super::{print_plan, refuse};
use crate::campaign::hunt::{Asked, Part, Shown, Together, again, collect};
use crate::cli::HuntArguments;
use crate::plan::{Request, command, load};
use crate::support::exit::Exit;
use crate::support::screen::say;
use crate::support::text::{count, plain};
use search::search;

pub fn hunt(arguments: &HuntArguments) -> Exit {
    if let Some(folder) = arguments.collect.iter().find(|folder| !folder.is_dir()) {
        return refuse(format!("--collect: no such directory: {}", folder.display()));
    }
    if !arguments.collect.is_empty() {
        return put_together(&arguments.collect);
    }
    let planning = &arguments.planning;
    let is_planned = planning.plan.is_some();
    if let Err(exit) = fits(arguments, is_planned) {
        return exit;
    }
    let part = arguments.part.unwrap_or(Part::WHOLE);
    let asked = Asked {
        workload: arguments.workload.clone(),
        target: arguments.target.clone().unwrap_or_default(),
        set: arguments.set.clone(),
        length: arguments.length,
        seed: arguments.seed.unwrap_or_else(|| rand::random::<u32>().into()),
        parts: if is_planned { arguments.parts } else { part.of },
    };
    if is_planned {
        let results = arguments.results.to_string_lossy();
        let parts = (1..=asked.parts).map(|number| Part { number, of: asked.parts });
        let commands: Vec<_> = parts.map(|part| asked.words(part, &results)).collect();
        return print_plan(planning, &commands);
    }
    search(&asked, part, &part.folder(&arguments.results.join("hunt")))
}

/// Refuses what would be refused in each run, here or, if it is only planned here, elsewhere.
fn fits(arguments: &HuntArguments, is_planned: bool) -> Result<(), Exit> {
    let target = arguments.target.clone().unwrap_or_default();
    let request = Request {
        workload: arguments.workload.clone(),
        target: target.clone(),
        set: arguments.set.clone(),
        seed: arguments.seed,
        ..Request::default()
    };
    let plan = with_registry(|registry| load(&request, registry))?;
    if plan.target.is_attached() {
        return Err(refuse(
            "`hunt` does not support existing clusters. Use a target with `start:`",
        ));
    }
    if let Some(line) = plan.adaptation() {
        say(format!("splitbrain: note: {line}"));
    }
    if is_planned { Ok(()) } else { programs_present(&plan.target, &target) }
}

/// Says what the parts of hunts came to that lie in these folders.
fn put_together(folders: &[PathBuf]) -> Exit {
    let hunts = match collect(folders) {
        Ok(hunts) if hunts.is_empty() => {
            let folders: Vec<_> = folders.iter().map(|folder| folder.to_string_lossy()).collect();
            return refuse(format!("--collect: no hunt results in {}", folders.join(", ")));
        }
        Ok(hunts) => hunts,
        Err(error) => return refuse(format!("--collect: {error}")),
    };
    hunts.iter().for_each(tell);
    let is_whole = |hunt: &Together| hunt.cut_short.is_empty() && hunt.missing.is_empty();
    if hunts.iter().any(|hunt| !hunt.found.is_empty()) {
        Exit::Invalid
    } else if hunts.iter().all(is_whole) {
        Exit::Valid
    } else {
        Exit::Unknown
    }
}

fn tell(hunt: &Together) {
    let Together { asked, found, runs, cut_short, missing } = hunt;
    let missing = missing.iter().map(|part| (part, "is missing"));
    let unknown = cut_short.iter().map(|part| (part, "did not finish")).chain(missing);
    let unknown: Vec<_> = unknown.collect();
    for (part, what) in &unknown {
        let again = command(&asked.words(**part, "results"));
        say(format!("splitbrain: part {part} {what}. To run it: {again}"));
    }
    match &found[..] {
        [] => {
            let parts = count(asked.parts as usize, "part", "parts");
            let unknown = match unknown.len() {
                0 => String::new(),
                unknown => format!(", {unknown} of them without a result"),
            };
            println!("no failures in {} of {parts}{unknown}", count(*runs, "run", "runs"));
        }
        [(smallest, folder), others @ ..] => {
            let parts = count(others.len() + 1, "part", "parts");
            print_found(smallest, folder, &format!("{parts} found a failure."));
        }
    }
}

/// Prints the counterexample, the size of the case, a note, and the command that reproduces it.
fn print_found(shown: &Shown, folder: &Path, note: &str) {
    println!("FAIL  {}\n\nSmallest case: {shown}.\n{note}", plain(&shown.witness));
    println!("reproduce: {}", again(folder, shown.seed));
}
