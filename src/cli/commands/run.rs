//! `splitbrain run`: plan, record inside the sandbox, conclude outside of it.

use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use nix::sys::signal::Signal;
use splitbrain_analysis::{ClusterOutcome, Purpose, RunData};
use splitbrain_backend::attach;
use splitbrain_drivers::references::Expanded;
use splitbrain_plan::outlook::{outlook, pod_advice, say_changes, target_warnings};
use splitbrain_plan::stored_secrets;
use splitbrain_report::conclude::{
    ABORTED, Conclusion, INTERRUPTED, conclude_views, conclude_without_verdict,
};
use splitbrain_report::sections::downtime::of_cuts_a_year;
use splitbrain_report::terminal::frame::Frame;
use splitbrain_run::console::Console;
use splitbrain_run::recording;
use splitbrain_sandbox as sandbox;
use splitbrain_sandbox::{DataDirectory, MemoryGroups, Running, Side};
use splitbrain_spec::{Note, RunSpec};
use splitbrain_store::node_data::NodeData;
use splitbrain_store::{CLUSTER, Ending, PURPOSE, RunFolder, SQL_ERRORS, secret_values};
use splitbrain_support::error::UNWRITTEN_HISTORY;
use splitbrain_support::exit::{ENDED_AT_ONCE, Exit};
use splitbrain_support::heartbeat::analysing;
use splitbrain_support::screen::{self, Detail, Screen};

use super::explain::{Permission, explain};
use super::{harness_error, refuse, unwritable};
use crate::cli::options::DirectoryOption;
use crate::cli::prepare::consent::Faults;
use crate::cli::prepare::loading::{
    Planned, faults_possible, planned_with, programs_present, registry, request,
};
use crate::cli::prepare::{command, consent, discover, images, replay, variation};
use crate::cli::{RunArgs, RunOptions};

/// Where a run keeps its results, and how it prints them.
pub(super) struct RunSettings<'a> {
    pub results: &'a Path,
    pub data_dir: Option<&'a Path>,
    /// Skip the confirmation on an existing cluster.
    pub yes: bool,
    pub json: bool,
    /// Print progress as JSON lines on standard error, and no summary. For `child-run`.
    pub progress_json: bool,
    pub cuts_per_year: Option<u32>,
    pub verbose: u8,
}

impl<'a> RunSettings<'a> {
    pub fn new(results: &'a Path, json: bool, verbose: u8) -> Self {
        RunSettings {
            results,
            data_dir: None,
            yes: false,
            json,
            progress_json: false,
            cuts_per_year: None,
            verbose,
        }
    }

    pub fn of(arguments: &'a RunArgs, verbose: u8) -> Self {
        RunSettings {
            data_dir: arguments.options.data_dir.as_deref(),
            yes: arguments.yes,
            cuts_per_year: arguments.cuts_per_year,
            ..RunSettings::new(&arguments.results, arguments.json, verbose)
        }
    }
}

pub(crate) fn execute(arguments: &RunArgs, verbose: u8) -> Exit {
    let settings = &RunSettings::of(arguments, verbose);
    let original = variation::original(&arguments.plan.workload);
    let (exit, directory) = match test(arguments, settings).and_then(|it| explained(it, arguments))
    {
        Ok(it) => (say(settings, &it), it.result.directory),
        Err(exit) => return exit,
    };
    if let Some(original) = original {
        variation::compare_with(&original, &directory, &arguments.results, arguments.json);
    }
    exit
}

/// The conclusion after the experiments of `--explain`.
fn explained(conclusion: Conclusion, arguments: &RunArgs) -> Result<Conclusion, Exit> {
    if !arguments.explain || conclusion.exit() != Exit::Invalid {
        return Ok(conclusion);
    }
    screen::inform(format!("the run failed: {}", conclusion.result.outcome.headline));
    // The user has just asked for these commands, so the stored ones may run.
    let plan = &conclusion.workloads.worst().plan;
    let command = plan.command.iter().flat_map(|it| [&it.program].into_iter().chain(&it.arguments));
    let options = RunOptions {
        allow_shell: true,
        command: command.cloned().collect(),
        directory: DirectoryOption {
            command_dir: plan.command.as_ref().and_then(|it| it.directory.clone()),
        },
        ..RunOptions::default()
    };
    let consent = plan.request.overrides.consent;
    let permission = Permission { options, consent, yes: arguments.yes, budget: None };
    // The failure stands, even if it cannot be explained.
    Ok(explain(&conclusion.result.directory, &permission).unwrap_or(conclusion))
}

/// Plans, records and judges the run. On `Err`, the cause has been printed to standard error.
fn test(arguments: &RunArgs, settings: &RunSettings) -> Result<Conclusion, Exit> {
    let (target, options) = (&arguments.target(), &arguments.options);
    discover::require_consent(target, arguments.yes)?;
    let planned = planned_with(&request(target, &arguments.plan)?, options)?;
    command::check(&planned.plan, &arguments.plan.workload, options)?;
    let mut planned = planned.with_mode(options)?;
    if !planned.plan.decisions.known_failure.is_empty() {
        screen::inform("`known-failure` applies only in a suite, or with `--times 1`");
    }
    let console = command::console(&mut planned.plan)?;
    play(planned, settings, Purpose::Test, console)
}

/// Records and judges a planned run. A `console` accepts faults from the user or from the command.
pub(super) fn play(
    Planned { mut plan, cut_before }: Planned,
    settings: &RunSettings,
    purpose: Purpose,
    console: Option<Console>,
) -> Result<Conclusion, Exit> {
    let resources = prepare(&mut plan, console.as_ref(), settings.data_dir).map_err(refuse)?;
    let plan = announce(plan, console.as_ref(), settings, None)?;
    let folder = RunFolder::for_run(settings.results, &plan)
        .map_err(|error| refuse(unwritable(settings.results, &error)))?;
    if purpose != Purpose::Test {
        folder.write_json(PURPOSE, &purpose).map_err(harness_error)?;
    }
    // A replaced pod cannot be recognised afterwards.
    let advice = pod_advice(&plan.target);
    let survey = plan.target.survey.clone();
    let conclusion =
        record(plan, resources, &folder, settings, console).map_err(|(exit, why)| {
            screen::say(format!("splitbrain: {why}"));
            if let Some(cluster) =
                ClusterOutcome::read(&folder, &survey).filter(|_| folder.file(CLUSTER).exists())
            {
                screen::say(format!("splitbrain: cluster: {}", cluster.summary));
            }
            advice.iter().for_each(screen::inform);
            without_verdict(settings, &folder, exit, &why)
        })?;
    // The rows as recorded: the analysis merges them with overlapping faults.
    let rows = folder.partitions().unwrap_or_default();
    for difference in replay::differences(&cut_before, &rows) {
        screen::inform(difference);
    }
    Ok(conclusion)
}

/// Prints the changes to the workload and the notes. In a suite, they follow the workload's name.
pub(super) fn say_notes(plan: &RunSpec, notes: Vec<Note>, name: Option<&str>) {
    let (changes, is_attached) = (plan.all_changes(), plan.target.is_attached());
    if !is_attached
        && (Detail::current() == Detail::Quiet || changes.is_empty() && notes.is_empty())
    {
        return;
    }
    name.iter().for_each(|name| screen::say(format!("{name}:")));
    say_changes(&changes);
    notes.iter().for_each(|note| screen::announce(&note.label().to_lowercase(), &note.message));
}

/// Prints the warnings of a [prepared](prepare) plan, and asks for consent on an existing cluster.
pub(super) fn announce(
    plan: RunSpec,
    console: Option<&Console>,
    settings: &RunSettings,
    name: Option<&str>,
) -> Result<RunSpec, Exit> {
    let is_interactive = console.is_some_and(Console::is_interactive);
    let outlook = || {
        [
            outlook(&plan),
            crate::cli::prepare::capacity::estimate(&plan, settings.results, settings.data_dir),
        ]
        .concat()
    };
    say_notes(&plan, if is_interactive { target_warnings(&plan.target) } else { outlook() }, name);
    let faults = match console {
        Some(_) if is_interactive => Faults::Interactive,
        Some(_) => Faults::PlannedOrInjected,
        None => Faults::Planned,
    };
    let mut prepared = Console::prepared(console, &plan);
    consent::ask(&mut prepared, faults, settings.yes)?;
    if plan.request.target.attaches() || plan.target.has_pods() {
        attach::preflight(&prepared).map_err(refuse)?;
    }
    // The survey has completed the plan. The last phase of `prepared` may hold the faults of `--allow`.
    prepared.workload.phases.truncate(plan.workload.phases.len());
    Ok(prepared)
}

/// What a run needs from outside its sandbox.
pub(super) struct Resources {
    expanded: Expanded,
    memory: Option<MemoryGroups>,
    data: Option<DataDirectory>,
}

/// Applies `create` to the value of `--data-dir`, if the plan allows that flag.
pub(super) fn data_directory<T>(
    parent: &Path,
    plan: &RunSpec,
    create: impl FnOnce(&Path) -> std::io::Result<T>,
) -> Result<T, String> {
    if plan.target.is_attached() {
        return Err("an existing cluster keeps its own data. Remove `--data-dir`".into());
    }
    create(parent).map_err(|error| {
        let parent = parent.display();
        format!("cannot use `--data-dir {parent}`: {error}\nChoose an existing, writable directory on a disk")
    })
}

/// Restores the secrets, pins the images, and checks that this host can run the plan.
pub(super) fn prepare(
    plan: &mut RunSpec,
    console: Option<&Console>,
    data_dir: Option<&Path>,
) -> Result<Resources, String> {
    stored_secrets::restore(plan, &registry())?;
    images::prepare(&mut plan.target)?;
    let mut expanded = Expanded::of(&plan.target)?;
    let masked = Arc::make_mut(&mut expanded.secrets);
    secret_values(plan).values().for_each(|value| masked.add(value));
    programs_present(&plan.target, &plan.request.target)?;
    let memory = faults_possible(&Console::prepared(console, plan))?;
    let create = |parent: &Path| DataDirectory::create(parent, images::ids(&plan.target));
    let data = data_dir.map(|parent| data_directory(parent, plan, create)).transpose()?;
    Ok(Resources { expanded, memory, data })
}

/// Records and judges the run in `folder`. The error has the exit code and the reason for no verdict.
pub(super) fn record(
    plan: RunSpec,
    Resources { expanded, memory, data }: Resources,
    folder: &RunFolder,
    settings: &RunSettings,
    console: Option<Console>,
) -> Result<Conclusion, (Exit, String)> {
    let failed = |error: &dyn Display| {
        (Exit::HarnessFault, format!("{}: {error:#}", folder.path().display()))
    };
    let node_data = (!plan.target.is_attached())
        .then(NodeData::new)
        .transpose()
        .map_err(|error| failed(&error))?;
    let secrets = secret_values(&plan);
    let exit_code = if plan.target.is_attached() {
        let exit = recording::record(
            None,
            folder,
            &secrets,
            &expanded,
            settings.progress_json,
            console.as_ref(),
            settings.verbose,
        );
        recording::end_by_interrupts_again();
        exit as i32
    } else {
        match sandbox::enter_with(images::ids(&plan.target)) {
            Ok(Side::Inside(inside)) => {
                if let Some(Err(error)) = data.as_ref().map(|it| it.mount(&inside)) {
                    std::process::exit(
                        harness_error(format!("cannot mount `--data-dir`: {error}")) as i32,
                    );
                }
                if let Some(groups) = memory {
                    inside.limit_memory(groups);
                }
                let exit = recording::record(
                    Some(&inside),
                    folder,
                    &secrets,
                    &expanded,
                    settings.progress_json,
                    console.as_ref(),
                    settings.verbose,
                );
                // If this fails, the supervisor reports it when it needs the data.
                let _ = node_data.as_ref().map(|data| data.share(&plan.target.nodes.all_names()));
                std::process::exit(exit as i32);
            }
            Ok(Side::Outside { exit_code }) => exit_code,
            Err(refusal) => {
                let why = format!("{refusal}\nrun `splitbrain doctor` for details");
                return Err((Exit::HarnessFault, why));
            }
        }
    };
    // Out here, because the part inside may have been killed.
    Running::remove(folder.path());
    drop(memory);
    // The run rewrites the plan with the roles of the nodes, the faults that it injected and the rate that it used.
    let plan = folder.spec().map_err(|error| failed(&error))?;
    let analyse =
        || conclude_views(folder, plan.views(), node_data).map_err(|error| failed(&error));
    // A parent process shows the progress of its runs.
    let conclude = || if settings.progress_json { analyse() } else { analysing(analyse) };
    match nothing_to_conclude(exit_code, folder) {
        Some(ending) if exit_code == Exit::HarnessFault as i32 && has_lost_its_disk(folder) => {
            let unwritten = Some(anyhow::anyhow!(UNWRITTEN_HISTORY));
            conclude().map(|it| Conclusion { unwritten, ..it }).map_err(|_| ending)
        }
        Some(ending) => Err(ending),
        None => conclude(),
    }
}

/// Whether the run could write the start of its history, but not the rest or its ending.
fn has_lost_its_disk(folder: &RunFolder) -> bool {
    folder.has_history()
        && folder.record().is_ok_and(|record| match record.ending {
            Some(Ending::Fault { message, .. }) => message.starts_with(UNWRITTEN_HISTORY),
            ending => ending.is_none(),
        })
}

/// How a run ends of which nothing can be concluded, and why, if it is one.
fn nothing_to_conclude(exit_code: i32, folder: &RunFolder) -> Option<(Exit, String)> {
    let path = folder.path().display();
    if exit_code == i32::from(ENDED_AT_ONCE) {
        return Some((Exit::Unknown, format!("{ABORTED}; the partial recording is in {path}")));
    }
    // The earlier rounds stand, whatever happened to the last.
    if folder.last_round() > 1 {
        return None;
    }
    if folder.path().join(SQL_ERRORS).exists() {
        return Some((Exit::BadArguments, "the workload was rejected before any fault".into()));
    }
    if exit_code != Exit::Valid as i32 {
        let why = match Signal::try_from(exit_code - 128) {
            Ok(signal) => format!(": the sandbox process was killed by {signal}"),
            Err(_) => String::new(),
        };
        let why = format!("no verdict{why}; the recording is in {path}");
        return Some((Exit::HarnessFault, why));
    }
    let interrupted =
        format!("{INTERRUPTED} before the first operation; there is nothing to check");
    (!folder.has_history()).then_some((Exit::Unknown, interrupted))
}

/// Leaves the reason to the programs that wait for a verdict.
fn without_verdict(settings: &RunSettings, folder: &RunFolder, exit: Exit, why: &str) -> Exit {
    let (none, written) = conclude_without_verdict(folder, why);
    if let Err(error) = written {
        harness_error(format!("{}: {error:#}", folder.path().display()));
    }
    if settings.json {
        match serde_json::to_string_pretty(&none) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
    }
    exit
}

pub(super) fn say(settings: &RunSettings, conclusion: &Conclusion) -> Exit {
    if settings.json {
        match serde_json::to_string_pretty(&conclusion.file) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
        for downtime in yearly_downtimes(conclusion.workloads.data(), settings.cuts_per_year) {
            screen::say(format!("splitbrain: {downtime}"));
        }
    } else if !settings.progress_json {
        print_conclusion(conclusion, settings.cuts_per_year);
    }
    conclusion.exit()
}

/// Prints the summary, after the yearly downtime if `--cuts-per-year` asks for it.
fn print_conclusion(conclusion: &Conclusion, cuts_per_year: Option<u32>) {
    print_sentences(yearly_downtimes(conclusion.workloads.data(), cuts_per_year));
    print!("{}", conclusion.printout(Frame::stdout(&conclusion.result)));
}

fn print_sentences(sentences: Vec<String>) {
    for sentence in sentences {
        println!("{}", screen::wrap(&format!("{sentence}."), Screen::stdout().columns).join("\n"));
    }
}

fn yearly_downtimes<'a>(
    workloads: impl IntoIterator<Item = &'a RunData>,
    cuts_per_year: Option<u32>,
) -> Vec<String> {
    let sentence = |data: &RunData| {
        let name = data.plan.member.as_ref().map(|name| format!("{name}: "));
        Some(name.unwrap_or_default() + &of_cuts_a_year(data, cuts_per_year?))
    };
    workloads.into_iter().filter_map(sentence).collect()
}
