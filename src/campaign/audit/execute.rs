//! Runs the schedules of an audit, each as a child process, and keeps the scorecard up to date.

use std::cell::{RefCell, RefMut};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use splitbrain_analysis::judge_run;
use splitbrain_plan::{Planner, maelstrom};
use splitbrain_report::conclude::conclude;
use splitbrain_spec::{Assumed, RunSpec};
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;
use splitbrain_support::text;

use super::battery::Schedule;
use super::remaining::{self, Remaining};
use super::result::{Anomaly, Cause, Finding, ScheduleResult, Unsupported};
use super::scorecard::{Scorecard, Subject};
use super::{episodes, report};
use crate::child_runs::{ChildRun, Outcome, RunError};
use crate::control::{CommandExit, Controls, Stop, time_before_faults};
use crate::interrupt::Interrupt;
use crate::pool::{AtOnce, Finished, Pool};
use crate::queue::{Attempt, Queue};

/// A selected schedule with its plan, or with the reason why it cannot run.
pub type Planned = (&'static Schedule, Result<RunSpec, Unsupported>);

pub struct Audit<'a> {
    pub subject: Subject,
    pub schedules: &'a [Planned],
    /// Those that need the leader, planned once more for a leader query that finds none.
    pub without_leader: &'a [Planned],
    /// The one that planned the schedules.
    pub planner: &'a Planner,
    pub folder: &'a RunFolder,
    pub at_once: AtOnce,
    pub interrupt: &'a Interrupt,
}

/// A run of a schedule, or of one of its episodes.
#[derive(Clone, Copy)]
struct Job<'a> {
    /// Its position among the selected schedules.
    position: usize,
    schedule: &'static Schedule,
    plan: &'a RunSpec,
    /// Its position among the runs of the schedule, and their number.
    run: usize,
    runs: usize,
}

impl Job<'_> {
    /// Counts from 1. `None` if the run has all episodes.
    fn episode(&self) -> Option<usize> {
        (self.runs > 1).then_some(self.run + 1)
    }

    fn name(&self) -> String {
        let episode = self.episode().map(|episode| format!(" {episode}/{}", self.runs));
        format!("{}{}", self.schedule.name, episode.unwrap_or_default())
    }

    fn guess(&self) -> Duration {
        remaining::guess(self.plan) / self.runs as u32
    }
}

struct Execution<'a> {
    audit: &'a Audit<'a>,
    started: Instant,
    state: RefCell<State>,
}

struct State {
    subject: Subject,
    /// By schedule and run.
    results: Vec<Vec<ScheduleResult>>,
    remaining: Remaining,
    /// About how many clusters run in parallel.
    clusters: usize,
    /// A run ended because the target's leader query never found a leader.
    found_no_leader: bool,
}

impl State {
    fn schedules(&self) -> Vec<ScheduleResult> {
        self.results.iter().map(|runs| episodes::combine(runs)).collect()
    }
}

impl Audit<'_> {
    /// Runs until every schedule has a result or an interrupt comes. The files of the scorecard are
    /// rewritten after each run, so they survive a kill.
    pub fn run(&self) -> Scorecard {
        let (mut jobs, mut results) = (Vec::new(), Vec::new());
        for (position, (schedule, plan)) in self.schedules.iter().enumerate() {
            let runs = plan.as_ref().map_or(1, episodes::runs);
            if let Ok(plan) = plan {
                jobs.extend((0..runs).map(|run| Job { position, schedule, plan, run, runs }));
            }
            let result = match plan {
                Ok(_) => ScheduleResult::not_tested(
                    schedule,
                    Cause::Interrupted,
                    "the audit ended early",
                ),
                Err(why) => ScheduleResult::unsupported(schedule, why),
            };
            results.push(vec![result; runs]);
        }
        let (subject, remaining) = (self.subject.clone(), Remaining::default());
        let clusters = Pool::new(self.at_once, self.interrupt).size();
        let state = State { subject, results, remaining, clusters, found_no_leader: false };
        let execution =
            Execution { audit: self, started: Instant::now(), state: RefCell::new(state) };
        if let Err(stop) = execution.run(&jobs) {
            execution.abandon(&jobs, &stop);
        }
        execution.scorecard()
    }
}

impl<'a> Execution<'a> {
    fn state(&self) -> RefMut<'_, State> {
        self.state.borrow_mut()
    }

    fn scorecard(&self) -> Scorecard {
        let state = self.state();
        let seconds = self.started.elapsed().as_secs();
        Scorecard::new(state.subject.clone(), state.schedules(), seconds)
    }

    fn run(&self, jobs: &[Job<'a>]) -> Result<(), Stop> {
        jobs.iter().for_each(|job| self.state().remaining.add(job.guess()));
        let count =
            text::count(jobs.iter().filter(|job| job.run == 0).count(), "schedule", "schedules");
        say(format!("splitbrain: auditing {}: {count}{}", self.audit.subject.name(), self.left()));
        if let Some(controls) = jobs.first().and_then(|job| self.controls(job)) {
            let earliest = jobs.iter().map(|job| time_before_faults(&job.plan.workload)).min();
            controls.baseline(earliest.unwrap_or_default())?;
        }
        let (first, mut others): (Vec<Job<'a>>, Vec<Job<'a>>) =
            jobs.iter().partition(|job| job.schedule.measures_availability());
        // With the longest first, the parallel runs end at about the same time.
        others.sort_by_key(|job| std::cmp::Reverse(job.guess()));
        // An overload makes the verdict unknown, and the retry runs alone. But it could violate a limit.
        let has_limits = first.iter().any(|job| !job.plan.request.expect.is_empty());
        let beside =
            if has_limits || self.audit.at_once == AtOnce::ONE { &[][..] } else { &others };
        self.play_with_controls(&[&first, beside].concat())?;
        // A cluster that does not start would fail every schedule in the same way.
        if first.iter().any(|job| self.cause(job) == Some(Cause::Error)) {
            return Ok(());
        }
        others.retain(|job| self.cause(job) == Some(Cause::Interrupted));
        self.play_with_controls(&others)
    }

    /// `None` without a command: the clients of each run have keys of their own.
    fn controls(&self, job: &Job<'a>) -> Option<Controls<'a>> {
        let (plan, Audit { planner, folder, interrupt, .. }) = (job.plan, self.audit);
        let (set, directory) = (plan.request.set.clone(), folder.path());
        plan.command.as_ref().map(|_| Controls { plan, set, planner, directory, interrupt })
    }

    /// On an existing cluster, a schedule may break the command for all later ones, so each is followed
    /// by its control runs.
    fn play_with_controls(&self, jobs: &[Job<'a>]) -> Result<(), Stop> {
        let Some(first) = jobs.first() else { return Ok(()) };
        let is_shared = first.plan.target.is_attached() && first.plan.command.is_some();
        for batch in jobs.chunks(if is_shared { 1 } else { jobs.len() }) {
            let planned = self.replanned(batch);
            self.play(&planned);
            let leaderless =
                Vec::from_iter(planned.into_iter().filter(|job| self.lacks_leader(job)));
            leaderless.iter().for_each(|job| self.state().remaining.add(job.guess()));
            self.play(&self.replanned(&leaderless));
            self.control(batch)?;
        }
        Ok(())
    }

    /// Withdraws the failures of the command if it also fails without faults.
    fn control(&self, jobs: &[Job<'a>]) -> Result<(), Stop> {
        let Some(controls) = self.controls(&jobs[0]) else { return Ok(()) };
        let result = |job: &Job<'_>| self.state().results[job.position][job.run].clone();
        let has_failed = |job: &&Job<'_>| result(job).anomalies().contains(&Anomaly::CommandFailed);
        let failed: Vec<&Job<'_>> = jobs.iter().filter(has_failed).collect();
        let exits = failed.iter().filter_map(|job| {
            let run = RunFolder::latest(&self.directory(job), job.plan).ok()?;
            Some((job.plan, CommandExit::read(&run).ok()??))
        });
        // The longest control run covers the shorter ones.
        let attributed = match exits
            .max_by_key(|(_, exit)| (exit.precedes_faults, exit.executions, exit.length))
        {
            Some((plan, exit)) => controls.attribute(&exit, &plan.workload, &controls.set),
            None if jobs.iter().all(|job| result(job).finding == Finding::Clean) => Ok(()),
            None => controls.recovered(),
        };
        if let Err(stop @ Stop::CommandFails(_)) = &attributed {
            for job in failed {
                self.state().results[job.position][job.run]
                    .withdraw_command_failure(&stop.to_string());
            }
        }
        attributed
    }

    /// Gives the jobs that have not run the reason why they never will.
    fn abandon(&self, jobs: &[Job<'_>], stop: &Stop) {
        let cause = match stop {
            Stop::Interrupted => return,
            Stop::Error(_) => Cause::Error,
            _ => Cause::Undecided,
        };
        let why = text::plain(&stop.to_string());
        say(format!("splitbrain: {why}"));
        self.state().subject.stopped = Some(stop.headline().into());
        for job in jobs.iter().filter(|job| self.cause(job) == Some(Cause::Interrupted)) {
            self.keep(job, ScheduleResult::not_tested(job.schedule, cause, &why));
        }
    }

    fn cause(&self, job: &Job<'_>) -> Option<Cause> {
        self.state().results[job.position][job.run].gap().map(|(cause, _)| cause)
    }

    /// Once the leader query has found no leader, the jobs get plans that need none.
    fn replanned(&self, jobs: &[Job<'a>]) -> Vec<Job<'a>> {
        if !self.state().found_no_leader {
            return jobs.to_vec();
        }
        let replan = |job: &Job<'a>| {
            let mut plans = self.audit.without_leader.iter();
            let Some((_, plan)) = plans.find(|(schedule, _)| *schedule == job.schedule) else {
                return Some(*job);
            };
            self.state().remaining.remove(job.guess());
            match plan {
                Ok(plan) => {
                    let job = Job { plan, ..*job };
                    self.state().remaining.add(job.guess());
                    Some(job)
                }
                Err(why) => {
                    self.keep(job, ScheduleResult::unsupported(job.schedule, why));
                    None
                }
            }
        };
        jobs.iter().filter_map(replan).collect()
    }

    /// Whether the job ended in an error, and should run again with a plan that needs no leader.
    fn lacks_leader(&self, job: &Job<'_>) -> bool {
        let has_failed = job.plan.needs_leader() && self.cause(job) == Some(Cause::Error);
        has_failed && self.state().found_no_leader && !self.audit.interrupt.came()
    }

    /// A job without a result is retried once, and a violation never. No further job starts once the one that
    /// measures availability has ended in an error.
    fn play(&self, jobs: &[Job<'_>]) {
        let pool = Pool::new(self.audit.at_once, self.audit.interrupt).measuring_first();
        let style = ProgressStyle::with_template("{elapsed} elapsed{msg}")
            .unwrap_or_else(|_| ProgressStyle::default_spinner());
        let bar = ProgressBar::hidden().with_style(style).with_elapsed(self.started.elapsed());
        let bar = pool.bars().add(bar.with_message(self.left()));
        bar.enable_steady_tick(Duration::from_secs(1));
        let mut queue = Queue::new(pool, jobs.iter().map(|_| false));
        let mut first_attempts: Vec<Attempt> = Vec::new();
        while let Some((attempt, finished)) =
            queue.next(|it| self.child(&jobs[it.number], it.retries))
        {
            let job = &jobs[attempt.number];
            self.state().clusters = if attempt.retries == 0 { queue.pool.size() } else { 1 };
            queue.pool.bars().suspend(|| self.ended(job, &finished));
            if job.schedule.measures_availability() && self.cause(job) == Some(Cause::Error) {
                queue.cancel(|it| it.retries == 0);
            }
            // The clean partitions may have ended after the schedules that are compared with them.
            let schedules = self.state().schedules();
            for result in self.state().results.iter_mut().flatten() {
                *result = result.clone().requiring_failover(&schedules);
            }
            first_attempts.extend((attempt.retries == 0).then_some(attempt));
            for open in first_attempts.extract_if(.., |it| self.needs_retry(&jobs[it.number])) {
                let job = &jobs[open.number];
                bar.suspend(|| say(format!("splitbrain: will retry {} alone", job.name())));
                self.state().remaining.add(job.guess());
                queue.retry(open);
            }
            bar.set_message(self.left());
        }
        bar.finish_and_clear();
    }

    fn needs_retry(&self, job: &Job<'_>) -> bool {
        matches!(self.cause(job), Some(Cause::Undecided | Cause::Error))
            && !self.lacks_leader(job)
            && !self.audit.interrupt.came()
    }

    fn child(&self, job: &Job<'_>, retries: usize) -> Result<ChildRun, RunError> {
        let mut request = job.plan.request.clone();
        // Episodes with the same faults get different nodes.
        request.seed = Some(job.plan.seed.wrapping_add((retries + job.run) as u64));
        request.set.extend(job.episode().map(maelstrom::episode_setting));
        let plan = self.audit.planner.plan(&request).map_err(RunError::new)?;
        Ok(ChildRun { name: job.name(), plan, results: self.directory(job) })
    }

    fn ended(&self, job: &Job<'_>, Finished { outcome, was_stopped, took, .. }: &Finished) {
        if *was_stopped {
            return self.violation(job).into_iter().for_each(|result| self.keep(job, result));
        }
        let result = self.result(job, outcome);
        let finding = text::plain(&report::in_words(&result));
        self.state().remaining.finish(job.guess(), *took);
        let is_error = matches!(result.gap(), Some((Cause::Error, _)));
        self.keep(job, result);
        if is_error && self.saw_no_leader(job) {
            self.state().found_no_leader = true;
            return say(format!("{}: the leader query found no leader", job.name()));
        }
        say(format!("{}: {finding} ({} s{})", job.name(), took.as_secs(), self.left()));
    }

    /// The results directory of its run. Episodes run in parallel, so each needs its own `latest`.
    fn directory(&self, job: &Job<'_>) -> PathBuf {
        let episode = job.episode().map(|episode| format!("episode-{episode}"));
        self.audit.folder.path().iter().chain(episode.iter().map(AsRef::as_ref)).collect()
    }

    /// `, about 3 min left`.
    fn left(&self) -> String {
        let state = self.state();
        let left = state.remaining.estimate(state.clusters);
        left.map(|left| format!(", {}", remaining::in_words(left))).unwrap_or_default()
    }

    fn keep(&self, job: &Job<'_>, result: ScheduleResult) {
        self.state().results[job.position][job.run] = result;
        // The command writes the files once more at the end, and reports a failure then.
        let _ = report::write(&self.scorecard(), self.audit.folder.path());
    }

    fn result(&self, job: &Job<'_>, outcome: &Outcome) -> ScheduleResult {
        let error = |why: &str| ScheduleResult::not_tested(job.schedule, Cause::Error, why);
        match outcome {
            Ok(_) => self.judge(job).unwrap_or_else(|why| error(&format!("{why:#}"))),
            Err(why) => self.violation(job).unwrap_or_else(|| error(&why.to_string())),
        }
    }

    /// Whether its clients ran, and the leader that its faults need was never seen.
    fn saw_no_leader(&self, job: &Job<'_>) -> bool {
        let Ok(run) = RunFolder::latest(&self.directory(job), job.plan) else { return false };
        job.plan.needs_leader()
            && run.has_history()
            && run.leaders().is_ok_and(|samples| samples.iter().all(|it| it.leader.is_none()))
    }

    /// The result of a run that ended early, if its history already has a counterexample.
    fn violation(&self, job: &Job<'_>) -> Option<ScheduleResult> {
        let result = self.judge(job).ok();
        result.filter(|result| matches!(result.finding, Finding::Violated { .. }))
    }

    /// Judges the schedule's latest run. The summary that the child prints lacks the history.
    fn judge(&self, job: &Job<'_>) -> anyhow::Result<ScheduleResult> {
        let directory = self.audit.folder.path();
        let run = RunFolder::latest(&self.directory(job), job.plan)?;
        anyhow::ensure!(run.has_history(), "nothing was recorded");
        let report = run.report();
        let data = match report.is_file() {
            true => judge_run(&run, run.spec()?)?.0,
            false => conclude(&run, run.spec()?)?.workloads.into_worst(),
        };
        if data.scope.version.is_some() {
            self.state().subject.version.clone_from(&data.scope.version);
        }
        let mut result = ScheduleResult::of(job.schedule, &data, report.strip_prefix(directory)?);
        let assumed = Assumed::weakest(&self.audit.subject.expected);
        if let Some((judged, assumed)) = result.run.as_mut().zip(assumed)
            && judged.fails_despite(assumed)
        {
            let mut plan = data.plan;
            plan.workload.tolerance.assume = Some(assumed);
            judged.unexcused_cause = judge_run(&run, plan)?.0.outcome.cause;
        }
        Ok(result.requiring_failover(&self.state().schedules()))
    }
}
