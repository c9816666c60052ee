//! Plans every workload of a suite, and reports the errors of all at once.

use std::fs;
use std::path::Path;

use splitbrain_campaign::recorded::stored_plan;
use splitbrain_campaign::suite::files::Files;
use splitbrain_plan::{Mistake, Mistakes, Planner, has_phases};
use splitbrain_spec::{RunRequest, RunSpec, quoted};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, say};
use splitbrain_support::text;

use crate::cli::commands::plan::{print_workload, review};
use crate::cli::commands::{refuse, run};
use crate::cli::prepare::command;
use crate::cli::prepare::loading::{planned_by, registry, report, request};
use crate::cli::{PlanArgs, RunOptions, TargetArgs, WorkloadOptions};

/// A workload of the suite.
pub(super) struct Test {
    pub path: String,
    /// The path without the directories that all tests share.
    pub name: String,
    /// One for each seed. The first is the plan of the same command line without `--times`.
    pub plans: Vec<RunSpec>,
    /// Whether `--times` counts from a random seed.
    pub has_drawn_seed: bool,
}

/// `splitbrain plan` for a suite.
pub(crate) fn plan(arguments: &PlanArgs) -> Result<(), Exit> {
    let files = arguments.more.find(&arguments.plan.workload, "results".as_ref())?;
    let mut tests = tests(&arguments.target(), &arguments.plan, &arguments.options, &files, None)?;
    let is_full = arguments.rules || arguments.commands || Detail::current() == Detail::Full;
    if is_full {
        all_valid(tests.iter().map(|test| {
            println!("{}", test.name);
            let workload =
                WorkloadOptions { workload: test.path.clone(), ..arguments.plan.clone() };
            let exit = print_workload(&workload, arguments);
            println!();
            (test.path.as_str(), if exit == Exit::Valid { Ok(()) } else { Err(exit) })
        }))?;
    } else {
        all_valid(tests.iter_mut().map(|Test { path, name, plans, .. }| {
            let notes = review(&mut plans[0], &arguments.options);
            (path.as_str(), notes.map(|notes| run::say_notes(&plans[0], notes, Some(name))))
        }))?;
    }
    if !is_full && Detail::current() == Detail::Brief {
        let width = tests.iter().map(|it| text::columns(&it.name)).max().unwrap_or_default();
        for Test { name, plans, .. } in &tests {
            let mode = if super::is_exclusive(&plans[0]) { ", alone" } else { "" };
            println!("{}  {}{mode}", text::left(name, width), text::plain(&plans[0].target.name));
        }
        println!();
    }
    println!("Valid: {}.", text::count(tests.len(), "workload", "workloads"));
    Ok(())
}

pub(super) fn tests(
    target: &TargetArgs,
    arguments: &WorkloadOptions,
    options: &RunOptions,
    files: &Files,
    times: Option<u16>,
) -> Result<Vec<Test>, Exit> {
    let (shared, mut mistakes) = (request(target, arguments)?, Vec::new());
    let is_common = |it: &&Path| files.workloads.iter().all(|file| Path::new(file).starts_with(it));
    let common = Path::new(&files.workloads[0]).ancestors().skip(1).find(is_common);
    let tests = Vec::from_iter(files.workloads.iter().map(|path| {
        let name = common.and_then(|it| Path::new(path).strip_prefix(it).ok()?.to_str());
        let name = text::plain(name.unwrap_or(path));
        let request = RunRequest { workload: path.clone(), ..shared.clone() };
        let plans = plans(&request, options, times, &mut mistakes);
        (
            path.as_str(),
            plans.map(|(plans, has_drawn_seed)| Test {
                path: path.clone(),
                name,
                plans,
                has_drawn_seed,
            }),
        )
    }));
    // Workloads that share a target have its errors in common.
    if !mistakes.is_empty() {
        report(&Mistakes::new(mistakes));
    }
    let invalid = tests.iter().filter(|it| it.1.is_err()).map(|it| Path::new(it.0));
    let foreign = invalid.filter(|it| it.is_file()).find(|it| !has_phases(it));
    let tests =
        all_valid(tests).inspect_err(|_| foreign.into_iter().for_each(say_how_to_exclude))?;
    if let ([test], [other]) = (&tests[..], &files.named_targets[..])
        && fs::canonicalize(&test.plans[0].request.target.base).ok() != fs::canonicalize(other).ok()
    {
        let other = quoted(other);
        return Err(refuse(format!(
            "{other} is not a workload. For a target, use `--target {other}`"
        )));
    }
    Ok(tests)
}

fn say_how_to_exclude(file: &Path) {
    let name = text::plain(&file.file_name().unwrap_or_default().to_string_lossy());
    say(format!(
        "splitbrain: to exclude a file that is not a workload, start its name or that of its directory with \
         `_`, as in `_{name}`"
    ));
}

fn plans(
    request: &RunRequest,
    options: &RunOptions,
    times: Option<u16>,
    mistakes: &mut Vec<Mistake>,
) -> Result<(Vec<RunSpec>, bool), Exit> {
    let planner = Planner::new(registry(), command::given(options));
    let mut plan = |request: &RunRequest| -> Result<RunSpec, Exit> {
        let collect = |found: &Mistakes| mistakes.extend(found.iter().cloned());
        Ok(planned_by(&planner, request, options, collect)?.with_mode(options)?.plan)
    };
    let mut plans = vec![plan(request)?];
    command::allowed_faults(&mut plans[0].clone())?;
    let is_recorded = stored_plan(&request.workload).is_some();
    for number in 1..times.unwrap_or(1) {
        let seed = plans[0].seed.wrapping_add(number.into());
        plans.push(match is_recorded {
            true => RunSpec { seed, ..plans[0].clone() },
            false => plan(&RunRequest { seed: Some(seed), ..request.clone() })?,
        });
    }
    // A flag, the file or a recorded run may fix the seed. Only a drawn one differs in a second plan.
    let has_drawn_seed = times.is_some() && plan(request)?.seed != plans[0].seed;
    Ok((plans, has_drawn_seed))
}

/// Takes the result of every workload. If some have printed errors, it names them.
pub(super) fn all_valid<'a, T>(
    results: impl IntoIterator<Item = (&'a str, Result<T, Exit>)>,
) -> Result<Vec<T>, Exit> {
    let results = Vec::from_iter(results);
    let invalid = Vec::from_iter(results.iter().filter(|it| it.1.is_err()).map(|it| it.0));
    if results.len() > 1 && !invalid.is_empty() {
        let (count, names) = (invalid.len(), text::plain(&invalid.join(", ")));
        return Err(refuse(format!("{count} of {} workloads cannot run: {names}", results.len())));
    }
    results.into_iter().map(|(_, result)| result).collect()
}
