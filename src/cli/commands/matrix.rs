//! `splitbrain matrix`: runs every target with each of its settings and compares claimed and measured behaviour.

use std::io;
use std::path::{Path, PathBuf};

use splitbrain_analysis::measure::cost;
use splitbrain_campaign::child_runs::{ChildRun, Outcome, REPEATS, RunError};
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::matrix::report::{self, Readme};
use splitbrain_campaign::matrix::{Part, Row, Standing, System, collect, systems};
use splitbrain_campaign::pool::{AtOnce, Pool};
use splitbrain_campaign::queue::Queue;
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::{load_spec, word};
use splitbrain_spec::{RunRequest, RunSpec, TargetRef};
use splitbrain_store::write_atomically;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{self, Screen};
use splitbrain_support::text;

use super::{harness_error, now, print_plan, refuse, unwritable};
use crate::cli::prepare::consent;
use crate::cli::prepare::loading::{missing_programs, registry, with_registry};
use crate::cli::{MatrixArgs, TargetUse};

pub(crate) fn execute(arguments: &MatrixArgs) -> Exit {
    let targets = match arguments.target.select_all(&arguments.targets, TargetUse::Matrix) {
        Ok(targets) => targets,
        Err(error) => return refuse(error),
    };
    let measures = arguments.collect.is_empty() && arguments.planning.plan.is_none();
    for target in targets.iter().filter(|target| measures && target.versions.is_some()) {
        let install =
            |spec| crate::cli::prepare::loading::programs_present(&spec, target).map_err(refuse);
        if let Err(exit) = crate::cli::prepare::loading::target(target, &[]).and_then(install) {
            return exit;
        }
    }
    let found = with_registry(|registry| systems(&targets, registry, missing));
    let mut systems = match found {
        Ok(systems) => systems,
        Err(exit) => return exit,
    };
    if let Some(system) = systems.iter().find(|system| system.is_empty()) {
        let name = &system.name;
        return refuse(format!(
            "{name} has no `matrix:` section, so there is nothing to measure. With `--attach`, \
             `--compose` or `--node`, a built-in target's section does not apply: use a target file"
        ));
    }
    if let Some(folder) = arguments.collect.iter().find(|folder| !folder.is_dir()) {
        return refuse(format!("--collect: {} is not a directory", folder.display()));
    }
    for system in systems.iter().filter(|it| measures && it.missing.is_empty()) {
        let rows = system.rows.iter().map(|row| &row.plan);
        let isolated = system.isolated.iter().map(|row| &row.plan);
        if let Err(exit) = consent::reject_rows(&Vec::from_iter(rows.chain(isolated))) {
            return exit;
        }
    }
    let results = match splitbrain_store::private::create_parents(&arguments.results)
        .and_then(|()| arguments.results.canonicalize())
    {
        Ok(results) => results,
        Err(error) => return refuse(unwritable(&arguments.results, &error)),
    };
    let seed = arguments.seed.unwrap_or_else(|| rand::random::<u32>().into());
    let mut folders = vec![results.join("matrix")];
    folders.extend(arguments.collect.iter().cloned());
    let left_out = match collect(&mut systems, &folders, arguments.times) {
        Ok(left_out) => left_out,
        Err(error) => return refuse(format!("cannot read the runs: {error}")),
    };
    if arguments.planning.plan.is_some() {
        let folder = arguments.results.join("matrix");
        systems.retain(|system| !system.plan().is_some_and(is_lent));
        let due = to_make(&systems, arguments, seed, &folder);
        let mut commands: Vec<_> = due.iter().map(Due::words).collect();
        if arguments.only == Some(Part::Audit) {
            for system in &systems {
                let audits = system.due_audits(arguments.times, seed, arguments.at_once, &folder);
                commands.extend(audits.into_iter().map(|audit| audit.words));
            }
        }
        return print_plan(&arguments.planning, &commands);
    }
    if arguments.collect.is_empty() {
        match measure(&mut systems, arguments, seed, &folders) {
            Ok(false) => {}
            Ok(true) => {
                let exit = conclude(&systems, arguments, &results);
                screen::say("splitbrain: interrupted. Run the same command again to resume.");
                return exit;
            }
            Err(error) => return harness_error(format!("cannot read the runs: {error}")),
        }
    } else {
        left_out.iter().for_each(|run| eprintln!("splitbrain: skipped {run}"));
    }
    conclude(&systems, arguments, &results)
}

/// Whether it is a built-in target that no machine can start: it lends its requests to clusters that
/// run already.
fn is_lent(plan: &RunSpec) -> bool {
    let TargetRef { base, source, .. } = &plan.request.target;
    plan.target.is_attached()
        && source.flag().is_none()
        && splitbrain_targets::target(base).is_some()
}

/// What keeps a plan from being run on this machine.
fn missing(plan: &RunSpec) -> Vec<String> {
    if is_lent(plan) {
        let name = &plan.target.name;
        return vec![format!(
            "requires an existing cluster (a target file with `driver: {name}` and its nodes)"
        )];
    }
    let needs = missing_programs(&plan.target).into_iter();
    needs.map(|need| format!("{} is missing: {}", need.program, need.from)).collect()
}

/// A run with what it measures, and the places of its system and its row.
struct Due {
    part: Part,
    place: (usize, usize),
    alone: bool,
    name: String,
    request: RunRequest,
    results: PathBuf,
}

impl Due {
    /// The arguments that make the run on another machine.
    fn words(&self) -> Vec<String> {
        [self.request.words(), vec!["--results".into(), self.results.to_string_lossy().into()]]
            .concat()
    }

    fn run(&self) -> Result<ChildRun, RunError> {
        let plan = load_spec(&self.request, &registry()).map_err(RunError::new)?;
        Ok(ChildRun { name: self.name.clone(), plan, results: self.results.clone() })
    }

    /// Records the error of its latest attempt, if there was one.
    fn record(&self, error: Option<RunError>, systems: &mut [System]) {
        let (system, row) = (&mut systems[self.place.0], self.place.1);
        let failure = match self.part {
            Part::Cuts => &mut system.rows[row].failure,
            Part::Cost => &mut system.rows[row].uncut.failure,
            Part::Isolation => &mut system.isolated[row].failure,
            Part::Audit => return,
        };
        *failure = error.map(|error| error.to_string());
    }
}

/// The runs that are still to be made: the first of every row, then the second of every row, ...; those
/// without cuts last.
fn to_make(systems: &[System], arguments: &MatrixArgs, seed: u64, results: &Path) -> Vec<Due> {
    let mut due = Vec::new();
    let is_asked = |part: &Part| arguments.only.is_none_or(|only| only == *part);
    for part in [Part::Cuts, Part::Cost, Part::Isolation].into_iter().filter(is_asked) {
        for (at, system) in systems.iter().enumerate() {
            for (row_at, row) in system.due(part, arguments.times, seed).into_iter().enumerate() {
                for (turn, mut request) in row.requests.into_iter().enumerate() {
                    request.expect.extend(row.expected.iter().filter_map(|it| it.kind()).map(word));
                    let (name, results) =
                        (format!("{} {}", system.name, row.settings), results.into());
                    due.push((
                        turn,
                        Due { part, place: (at, row_at), alone: row.alone, name, request, results },
                    ));
                }
            }
        }
    }
    due.sort_by_key(|(turn, due)| (due.part as usize, *turn));
    due.into_iter().map(|(_, due)| due).collect()
}

/// Makes the runs that are missing, as far as this machine can, and repeats those that end
/// without a verdict, one at a time: several at once may have been too many for the machine. Whether
/// that was interrupted.
fn measure(
    systems: &mut [System],
    arguments: &MatrixArgs,
    seed: u64,
    folders: &[PathBuf],
) -> io::Result<bool> {
    let interrupt = Interrupt::listen()?;
    if arguments.only == Some(Part::Audit) {
        // One at a time and only once: an audit runs its schedules in parallel and retries them itself.
        for system in systems.iter().filter(|system| system.missing.is_empty()) {
            for audit in system.due_audits(arguments.times, seed, arguments.at_once, &folders[0]) {
                audit.run(&interrupt)?;
            }
        }
        collect(systems, folders, arguments.times)?;
        return Ok(interrupt.came());
    }
    let at_once = arguments
        .at_once
        .unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from));
    for turn in 0..=REPEATS {
        let mut due = to_make(systems, arguments, seed, &folders[0]);
        due.retain(|due| systems[due.place.0].missing.is_empty());
        if due.is_empty() {
            break;
        }
        let is_alone = |due: &Due| turn > 0 || due.alone;
        // Runs that wait for slow links must not also wait for busy clusters.
        let (busy, idle): (Vec<Due>, Vec<Due>) =
            due.into_iter().partition(|due| due.part == Part::Cuts && !is_alone(due));
        for group in [busy, idle] {
            let pool = Pool::new(AtOnce::Unpaced(at_once), &interrupt);
            let mut queue = Queue::new(pool, group.iter().map(is_alone));
            while let Some((attempt, finished)) = queue.next(|it| group[it.number].run()) {
                let due = &group[attempt.number];
                if !finished.was_stopped {
                    queue.pool.bars().suspend(|| say(due, &finished.outcome));
                    due.record(finished.outcome.err(), systems);
                }
            }
        }
        collect(systems, folders, arguments.times)?;
        if interrupt.came() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// One line for a run that has ended: the whole may take an hour.
fn say(run: &Due, outcome: &Outcome) {
    let name = &run.name;
    let summary = match outcome {
        Ok(summary) => summary,
        Err(error) => return eprintln!("{name}: failed\n{error}"),
    };
    if let Some(failure) = summary.failure() {
        eprintln!("{name}: FAIL: {}, see {}", text::plain(failure), summary.report);
    } else if let Some(isolation) = &summary.isolation {
        let held: Vec<String> =
            isolation.strongest().iter().map(|level| level.level.to_string()).collect();
        let held =
            if held.is_empty() { "no level is known to hold".into() } else { held.join("; ") };
        eprintln!("{name}: isolation: {held}");
    } else if run.request.workload == cost::WORKLOAD {
        eprintln!("{}", summary.sentence);
    } else if summary.behaviour() == Kind::Inconclusive.into() {
        eprintln!("{name}: {}: {}", summary.kind, summary.why_undecided());
    } else {
        eprintln!("{name}: {}", summary.behaviour());
    }
}

/// `matrix.json` and `matrix.html`.
fn rendered(systems: &[System], results: &Path) -> anyhow::Result<[String; 2]> {
    let date = now();
    Ok([report::json(systems, &date)?, report::page(systems, results, &date)?])
}

/// Writes the JSON, the page and the Markdown, prints the table, and returns the exit code.
fn conclude(systems: &[System], arguments: &MatrixArgs, results: &Path) -> Exit {
    let [json, page] = match rendered(systems, results) {
        Ok(files) => files,
        Err(error) => return harness_error(error),
    };
    for (name, text) in [("matrix.json", &json), ("matrix.html", &page)] {
        if let Err(error) = write_atomically(results, name, text.as_bytes()) {
            return harness_error(format!("{}: {error}", results.join(name).display()));
        }
    }
    if let Some(path) = &arguments.readme {
        match Readme::open(path).and_then(|readme| readme.update(systems)) {
            Ok(warnings) => warnings.iter().for_each(screen::warn),
            Err(error) => return refuse(format!("{error:#}")),
        }
    }
    if arguments.json {
        println!("{json}");
    } else {
        print!("{}", report::table(systems, Screen::stdout()));
        println!("{}", results.join("matrix.html").display());
    }
    exit(systems, arguments)
}

/// Another verdict outranks one that is missing. What cannot be run here counts if it was named,
/// or if there is nothing else, or if it was to come back from other machines. If only the cost or the
/// isolation was asked for, it has to be known wherever it can be.
fn exit(systems: &[System], arguments: &MatrixArgs) -> Exit {
    let (only, is_collected) = (arguments.only, !arguments.collect.is_empty());
    let is_asked = |part| only.is_none_or(|only| only == part);
    let mut cost_runs = systems.iter().flat_map(|it| &it.rows).flat_map(|row| &row.uncut.runs);
    let mut isolation_runs = systems.iter().flat_map(|it| &it.isolated).flat_map(|row| &row.runs);
    if is_asked(Part::Cost) && cost_runs.any(|run| run.server_failure.is_some())
        || is_asked(Part::Isolation) && isolation_runs.any(|run| run.server_failure().is_some())
        || is_asked(Part::Audit)
            && systems.iter().flat_map(|it| &it.rows).any(Row::has_unexpected_audit)
    {
        return Exit::Invalid;
    }
    let is_due =
        |system: &System| system.named || is_collected && !system.plan().is_some_and(is_lent);
    let rows = systems.iter().flat_map(|system| system.rows.iter().map(move |row| (system, row)));
    if only == Some(Part::Cost) {
        let mut asked = rows.filter(|(system, row)| {
            row.uncut.plan.is_ok() && (is_due(system) || system.missing.is_empty())
        });
        let is_known = asked.all(|(_, row)| row.uncut.told().next().is_some());
        return if is_known { Exit::Valid } else { Exit::Unknown };
    }
    if only == Some(Part::Isolation) {
        let asked = systems.iter().filter(|system| is_due(system) || system.missing.is_empty());
        let mut rows = asked.flat_map(|system| &system.isolated).peekable();
        let is_known = rows.peek().is_some() && rows.all(|row| row.is_kept().is_some());
        return if is_known { Exit::Valid } else { Exit::Unknown };
    }
    if only == Some(Part::Audit) {
        let asked = systems.iter().filter(|system| is_due(system) || system.missing.is_empty());
        let rows: Vec<&Row> = asked.flat_map(System::rows_to_audit).collect();
        let missing = rows.iter().filter(|row| row.complete_audits() < arguments.times.max(1));
        let missing: Vec<String> = missing
            .map(|row| format!("{} {}", row.plan.target.name, row.settings_in_words()))
            .collect();
        if rows.is_empty() {
            screen::say("splitbrain: nothing to audit. Add `audit: true` to a row of `matrix`");
        } else if missing.is_empty() {
            return Exit::Valid;
        } else {
            screen::say(format!("splitbrain: no complete audit: {}", missing.join("; ")));
        }
        return Exit::Unknown;
    }
    let counts = |(system, standing): (&System, Standing)| {
        is_due(system) || standing != Standing::NotRunHere
    };
    let standings = rows.map(|(system, row)| (system, row.standing));
    match standings.filter(|row| counts(*row)).map(|(_, standing)| standing).max() {
        Some(Standing::AsExpected) => Exit::Valid,
        Some(Standing::Another) => Exit::Invalid,
        Some(Standing::Unknown | Standing::NotRunHere) | None => Exit::Unknown,
    }
}
