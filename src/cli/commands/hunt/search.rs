//! Runs one schedule after another until a run fails, then shrinks that schedule.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use super::print_found;
use crate::analysis::{Reason, SevereLines, Source, Status, Summary};
use crate::campaign::child_runs::{self, ChildRun, Outcome, REPEATS};
use crate::campaign::hunt::{
    Asked, Case, Ended, Failure, Part, Record, Shown, around, found, shrink,
};
use crate::campaign::interrupt::Interrupt;
use crate::cli::commands::fault;
use crate::cli::commands::loading::with_registry;
use crate::plan::{Plan, Registry, Request, Workload, as_drawn, load_target, written};
use crate::store::RunFolder;
use crate::support::exit::Exit;
use crate::support::screen::say;
use crate::support::text;

/// A smaller case has to show it so often, in as many runs at once.
const SHOWN: usize = 3;

/// Hunts with the seeds of that part; everything is kept in the folder.
pub fn search(asked: &Asked, part: Part, folder: &Path) -> Exit {
    let interrupt = match Interrupt::listen() {
        Ok(interrupt) => interrupt,
        Err(error) => return fault(error),
    };
    let search = Search { asked, part, folder, interrupt: &interrupt };
    let kept = fs::create_dir_all(folder).and_then(|()| search.until_failure());
    kept.unwrap_or_else(|error| fault(format!("{}: {error}", folder.display())))
}

struct Search<'a> {
    asked: &'a Asked,
    part: Part,
    folder: &'a Path,
    interrupt: &'a Interrupt,
}

/// What smaller cases are run against: the target, with the settings for each number of nodes.
struct Clusters {
    target: String,
    set: BTreeMap<usize, Vec<String>>,
    /// Workload fields that the plan keeps with its target.
    extras: String,
}

impl Search<'_> {
    /// # Errors
    /// If something cannot be kept.
    fn until_failure(&self) -> io::Result<Exit> {
        self.keep(Ended::CutShort)?;
        let began = Instant::now();
        let first = self.part.seed(self.asked);
        // One that failed says nothing of the next, but several after each other do.
        let (mut runs, mut undecided, mut failed) = (0, 0, 0);
        let mut severe = SevereLines::default();
        while runs == 0 || began.elapsed() < self.asked.length {
            let seed = first.wrapping_add(runs as u64);
            let request = Request {
                workload: self.asked.workload.clone(),
                target: self.asked.target.clone(),
                set: self.asked.set.clone(),
                seed: Some(seed),
                ..Request::default()
            };
            let run = self.child(format!("seed {seed}"), request);
            let outcome = child_runs::play(&[run], 1, self.interrupt, &|_, _| {}).pop().flatten();
            failed = match &outcome {
                Some(Err(said)) => {
                    eprint!("{said}");
                    failed + 1
                }
                _ => 0,
            };
            if let Some(Ok(summary)) = &outcome {
                severe.merge(&summary.severe_log_lines);
                if let Some(failure) = failures(summary)?.into_iter().next() {
                    say_severe(&severe);
                    return self.found(summary, failure, seed);
                }
            }
            match outcome {
                Some(Ok(summary)) if has_decided(&summary) => {}
                Some(_) if failed > REPEATS => return Ok(Exit::HarnessFault),
                Some(_) => undecided += 1,
                None => {
                    let runs = text::count(runs, "run", "runs");
                    say_severe(&severe);
                    say(format!("splitbrain: interrupted after {runs} without a failure"));
                    return Ok(Exit::Unknown);
                }
            }
            runs += 1;
        }
        let seeds = format!("seeds {first} to {}", first.wrapping_add(runs as u64 - 1));
        let others = match undecided {
            0 => String::new(),
            count => format!(". The result of {count} of them is unknown"),
        };
        let told = text::count(runs, "run", "runs");
        say_severe(&severe);
        say(format!("splitbrain: no failures in {told}, {seeds}{others}"));
        if undecided == runs {
            return Ok(Exit::Unknown);
        }
        self.keep(Ended::Nothing { runs: runs - undecided })?;
        Ok(Exit::Valid)
    }

    /// Shrinks the case and prints the smallest one.
    fn found(&self, summary: &Summary, failure: Failure, seed: u64) -> io::Result<Exit> {
        let witness = failure.evidence.clone();
        say(format!("splitbrain: seed {seed} failed: {}", text::plain(&witness)));
        say(format!("splitbrain: report: {}", summary.report));
        let plan = folder_of(summary)?.plan()?;
        let clusters = Clusters::of(&plan);
        let Plan { workload, target, .. } = plan;
        let nodes = target.node_names();
        let phases = as_drawn(&workload.phases, &nodes);
        let whole = Case { workload: Workload { phases, ..workload }, nodes };
        // Whatever ends this later, something is kept.
        self.keep_case(&whole, &clusters, &Shown::new(&whole, seed, witness.clone()), 1)?;

        let until = Instant::now() + self.asked.length.max(Duration::from_secs(60));
        let mut repeated = None;
        let mut still_shows = |smaller: &Case| {
            if Instant::now() >= until {
                return None;
            }
            let witness = self.shows(smaller, &clusters, seed, &failure)?;
            if let Some(witness) = &witness {
                let shown = Shown::new(smaller, seed, witness.clone());
                // What cannot be kept now cannot be at the end, where that is said.
                self.keep_case(smaller, &clusters, &shown, SHOWN).ok()?;
                repeated = Some(shown);
            }
            Some(witness.is_some())
        };
        let sizes: Vec<usize> = clusters.set.keys().copied().collect();
        let mut first = around(&whole, &failure.during).into_iter();
        let first = first.find(|smaller| still_shows(smaller) == Some(true));
        let smallest = shrink(first.unwrap_or_else(|| whole.clone()), &sizes, &mut still_shows);
        if smallest == whole {
            still_shows(&whole);
        }
        let times = if repeated.is_some() { SHOWN } else { 1 };
        let shown = repeated.unwrap_or_else(|| Shown::new(&whole, seed, witness));
        self.keep_case(&smallest, &clusters, &shown, times)?;
        let before = text::count(whole.steps(), "fault", "faults");
        print_found(
            &shown,
            self.folder,
            &format!("The first case had {before}. {}", how_often(times)),
        );
        Ok(Exit::Invalid)
    }

    /// The counterexample, if each of several runs of a smaller case fails like `before`. `None` if
    /// they were interrupted.
    fn shows(
        &self,
        smaller: &Case,
        clusters: &Clusters,
        seed: u64,
        before: &Failure,
    ) -> Option<Option<String>> {
        let path = self.folder.join("smaller.yaml");
        let text = clusters.written(smaller, "The case that `splitbrain hunt` is trying.");
        if let Err(error) = fs::write(&path, text) {
            say(format!("splitbrain: {}: {error}", path.display()));
            return None;
        }
        let workload = path.to_string_lossy().into_owned();
        let request = Request { workload, seed: Some(seed), ..Request::default() };
        let faults = text::count(smaller.steps(), "fault", "faults");
        let name = |number| format!("{faults}, run {}", number + 1);
        let runs: Vec<ChildRun> =
            (0..SHOWN).map(|number| self.child(name(number), request.clone())).collect();
        let outcomes = child_runs::play(&runs, SHOWN, self.interrupt, &|_, _| {});
        let outcomes: Option<Vec<Outcome>> = outcomes.into_iter().collect();
        let witness = |outcome: Outcome| {
            let summary = outcome.ok()?;
            // The data of the first failure is enough. An error means that none was kept.
            let _ = folder_of(&summary).and_then(|run| run.remove_data());
            let same = failures(&summary).ok()?.into_iter().find(|it| it.is_like(before));
            same.map(|failure| failure.evidence)
        };
        let witnesses: Vec<Option<String>> = outcomes?.into_iter().map(witness).collect();
        let witnesses: Option<Vec<String>> = witnesses.into_iter().collect();
        Some(witnesses.and_then(|mut witnesses| witnesses.pop()))
    }

    fn child(&self, name: String, request: Request) -> ChildRun {
        ChildRun { name, request, expect: Vec::new(), results: self.folder.to_path_buf() }
    }

    fn keep(&self, ended: Ended) -> io::Result<()> {
        Record { asked: self.asked.clone(), part: self.part.number, ended }.write(self.folder)
    }

    /// Keeps a case that was shown so many times.
    fn keep_case(
        &self,
        case: &Case,
        clusters: &Clusters,
        shown: &Shown,
        times: usize,
    ) -> io::Result<()> {
        let about = format!(
            "Found by `splitbrain hunt`. {}\n{}",
            how_often(times),
            text::plain(&shown.witness)
        );
        fs::write(found(self.folder), clusters.written(case, &about))?;
        self.keep(Ended::Found(shown.clone()))
    }
}

fn folder_of(summary: &Summary) -> io::Result<RunFolder> {
    RunFolder::open(Path::new(&summary.scope.folder))
}

/// Empty unless the run failed.
fn failures(summary: &Summary) -> io::Result<Vec<Failure>> {
    match summary.outcome.as_ref().filter(|outcome| outcome.status == Status::Fail) {
        Some(outcome) => Failure::of_run(outcome, &folder_of(summary)?),
        None => Ok(Vec::new()),
    }
}

fn say_severe(severe: &SevereLines) {
    if let Some(lines) = severe.in_short() {
        say(format!("splitbrain: {}", text::fit(&lines, 200)));
    }
}

fn how_often(times: usize) -> String {
    match times {
        1 => format!("It failed once, but not in {SHOWN} of {SHOWN} reruns."),
        _ => format!("It failed in {times} of {times} runs."),
    }
}

impl Clusters {
    /// Those that the target of a plan can have. The number of nodes is a choice if it is the value of a
    /// setting, and another value gives as many nodes.
    fn of(plan: &Plan) -> Clusters {
        let Plan { request, target, .. } = plan;
        let count = target.nodes.len();
        let mut set = BTreeMap::from([(count, request.set.clone())]);
        let is_number = |(_, value): &(&String, &String)| value.parse() == Ok(count);
        for (name, _) in target.settings.iter().filter(is_number) {
            let is_other =
                |set: &&String| set.split_once('=').is_none_or(|(other, _)| other.trim() != name);
            let others: Vec<String> = request.set.iter().filter(is_other).cloned().collect();
            for fewer in 1..count {
                let settings = [others.clone(), vec![format!("{name}={fewer}")]].concat();
                let cluster = |registry: &Registry| {
                    Ok(load_target(&request.target, &settings, registry).ok())
                };
                let cluster = with_registry(cluster).ok().flatten();
                if cluster.is_some_and(|cluster| cluster.nodes.len() == fewer) {
                    set.insert(fewer, settings);
                }
            }
        }
        let extras = target.extras().written();
        let is_file = target.folder.is_some();
        let path = is_file.then(|| std::path::absolute(&request.target).ok()).flatten();
        let path = path.map(|path| path.to_string_lossy().into_owned());
        Clusters { target: path.unwrap_or_else(|| request.target.clone()), set, extras }
    }

    /// The workload with its target.
    fn written(&self, case: &Case, about: &str) -> String {
        let set = self.set.get(&case.nodes.len()).map_or(&[][..], Vec::as_slice);
        written(&case.workload, &self.target, set, about) + &self.extras
    }
}

/// Whether a run without a failure counts as clean. A hunt is for safety violations, so it needs
/// neither a CAP verdict nor a result for `available`.
fn has_decided(summary: &Summary) -> bool {
    let is_irrelevant = |it: &Reason| it.source == Source::Verdict || it.name == "available";
    summary.outcome.as_ref().is_some_and(|outcome| outcome.reasons.iter().all(is_irrelevant))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::verdict::Kind;

    use super::*;
    use crate::campaign::matrix::sample;
    use crate::plan::load;

    #[test]
    fn a_cluster_can_be_smaller_where_a_setting_is_its_number_of_nodes() {
        let sizes = |target: &str, set: &[&str]| {
            let set = set.iter().map(|set| set.to_string()).collect();
            let (workload, target) = ("hunt".into(), target.into());
            let request = Request { workload, target, set, ..Request::default() };
            let plan = with_registry(|registry| load(&request, registry)).expect("it fits");
            Clusters::of(&plan).set
        };
        let bug = "bug=stale-cache";
        let reference = sizes("reference", &["n=5", bug]);
        assert_eq!(reference.keys().copied().collect::<Vec<_>>(), [2, 3, 5]);
        assert_eq!(reference[&2], [bug, "n=2"]);
        assert_eq!(sizes("redis", &[]).into_keys().collect::<Vec<_>>(), [6]);
    }

    #[test]
    fn a_run_that_could_not_judge_does_not_speak_for_the_system() {
        let with = |unknown: &[(Source, &str)]| {
            let reason = |&(source, name): &(Source, &str)| Reason {
                source,
                name: name.into(),
                status: Status::Unknown,
                message: String::new(),
            };
            let reasons = unknown.iter().map(reason).collect();
            let outcome = Some(crate::analysis::Outcome { reasons, ..Default::default() });
            has_decided(&Summary { outcome, ..sample::run(Kind::Inconclusive) })
        };
        assert!(with(&[]) && with(&[(Source::Verdict, "verdict"), (Source::Check, "available")]));
        for unknown in [
            (Source::Check, "linearizable"),
            (Source::Check, "crash-free"),
            (Source::Incomplete, "complete"),
            (Source::Fault, "faults"),
        ] {
            assert!(!with(&[unknown]), "{unknown:?}");
        }
    }
}
