//! Plays the control runs of a failed run, and stores their results beside it. The analysis chooses them, and concludes.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

use splitbrain_analysis::explain::cause::candidates;
use splitbrain_analysis::explain::cause::controls::Results;
use splitbrain_analysis::{Outcome, RunData, Source, Status};
use splitbrain_plan::Planner;
use splitbrain_spec::control::{ChangedSetting, Experiments, Observation, Trial};
use splitbrain_spec::workload::expect;
use splitbrain_spec::{Control, RunSpec, fail_fast};
use splitbrain_store::command::CommandStatus;
use splitbrain_store::{CONTROL_RUNS, CONTROLS, RunFolder};
use splitbrain_support::screen::{Detail, say};
use splitbrain_support::text;

use super::child_runs::ChildRun;
use super::control::CommandExit;
use super::hunt::Failure;
use super::interrupt::Interrupt;
use super::pool::{AtOnce, Event, Finished, Pool};

/// The experiments on the failure in one run's headline.
pub struct Investigation<'a> {
    planner: &'a Planner,
    /// As a replay has it: with its secrets and its command.
    plan: RunSpec,
    failure: Failure,
    is_of_limit: bool,
    /// The plan without the user's client, if the run has one that can be replaced.
    pub built_in: Option<RunSpec>,
    pub experiments: Experiments,
}

impl<'a> Investigation<'a> {
    /// `data` is the failed workload of the run in `folder`. `None` if it did not fail.
    ///
    /// # Errors
    /// If the run's findings cannot be read, or its target can no longer be planned.
    pub fn new(
        planner: &'a Planner,
        plan: RunSpec,
        folder: &RunFolder,
        data: &RunData,
    ) -> io::Result<Option<Investigation<'a>>> {
        let failures = Failure::of_workload(&data.outcome, folder, &data.plan)?;
        let (Some(mut candidates), Some(failure)) = (candidates(data), failures.into_iter().next())
        else {
            return Ok(None);
        };
        let built_in =
            candidates.has_client.then(|| planner.control(&plan, &Control::BuiltInClient));
        let built_in = built_in.and_then(Result::ok);
        let views = built_in.as_ref().unwrap_or(&plan).views();
        candidates.is_type_emulated =
            views.iter().any(|it| it.member == data.plan.member && it.is_emulated());
        if !plan.target.is_attached() {
            candidates.settings = planner.changed_settings(&plan).map_err(io::Error::other)?;
            // A documented behaviour has its own remedy, whose words would not fit another change.
            if candidates.remedy.is_none() && data.diagnosis.remedy.is_none() {
                let declared = planner.declared_control(&plan).filter(|it| it.target.is_none());
                candidates.remedy = declared.map(|it| it.changes);
            }
        }
        let reason = &data.outcome.reasons[0];
        let experiments = Experiments {
            symptom: reason.name.clone(),
            workload: data.plan.member.clone(),
            candidates,
            trials: Vec::new(),
        };
        let is_of_limit = reason.source == Source::Limit;
        let mut investigation =
            Investigation { planner, plan, failure, is_of_limit, built_in, experiments };
        investigation.exclude_fixed_settings();
        Ok(Some(investigation))
    }

    /// A recipe's setting whose default cannot be planned, such as the number of nodes, would block every group that
    /// it is in.
    fn exclude_fixed_settings(&mut self) {
        let all = self.experiments.candidates.settings.clone();
        if self.planner.control(&self.plan, &Control::Defaults(all.clone())).is_ok() {
            return;
        }
        let can_change = |it: &ChangedSetting| {
            it.input.is_some() || self.plan(&Control::Defaults(vec![it.clone()])).is_some()
        };
        let changeable = all.into_iter().filter(can_change).collect();
        self.experiments.candidates.settings = changeable;
    }

    /// The most informative control that needs another run, beside those that are `active`.
    pub fn next(&self, active: &[&Control]) -> Option<Control> {
        let played = self.experiments.trials.iter().map(|it| &it.control);
        let started = Vec::from_iter(played.chain(active.iter().copied()));
        let lacks_runs = |(control, runs): &(Control, usize)| {
            started.iter().filter(|it| **it == control).count() < *runs
        };
        Results::of(&self.experiments).wanted.into_iter().find(lacks_runs).map(|it| it.0)
    }

    /// The plan of a control run. One that cannot be planned is recorded as such.
    pub fn plan(&mut self, control: &Control) -> Option<RunSpec> {
        let planned = self.planner.control(&self.plan, control).and_then(|mut plan| {
            let has_limit = |view: &RunSpec| {
                expect::limits(&view.workload.expect).any(|it| it.text == self.experiments.symptom)
            };
            if self.is_of_limit && !plan.views().iter().any(has_limit) {
                return Err("the limit requires that fault".to_string());
            }
            // Another violation could end the run before one that only its end shows.
            plan.fail_fast = self.failure.is_found_live() && fail_fast::applies(&plan);
            Ok(plan)
        });
        planned
            .map_err(|reason| self.add(control.clone(), Observation::Inapplicable, reason, None))
            .ok()
    }

    /// Adds the result of a control run that ended with this outcome.
    ///
    /// # Errors
    /// If its findings cannot be read.
    pub fn record(
        &mut self,
        control: Control,
        run: &RunFolder,
        outcome: &Outcome,
    ) -> io::Result<()> {
        let observation = self.observe(run, outcome)?;
        let directory = run.path().iter().rev().take(3).collect::<Vec<_>>();
        let directory = directory.into_iter().rev().collect::<std::path::PathBuf>();
        self.add(control, observation, outcome.headline.clone(), Some(&directory));
        Ok(())
    }

    fn add(
        &mut self,
        control: Control,
        observation: Observation,
        headline: String,
        directory: Option<&Path>,
    ) {
        let directory = directory.map(|it| it.to_string_lossy().into_owned());
        self.experiments.trials.push(Trial { control, observation, headline, directory });
    }

    fn observe(&self, run: &RunFolder, outcome: &Outcome) -> io::Result<Observation> {
        if outcome.status == Status::Fail {
            let has_recurred = Failure::of_run(run)?.iter().any(|it| self.failure.recurs_as(it));
            return Ok(if has_recurred {
                Observation::Recurred
            } else {
                Observation::OtherFailure
            });
        }
        // A run without its faults may lack the evidence for other checks.
        let is_decided = match &self.failure.command {
            Some(_) => {
                CommandExit::read(run)?.is_some_and(|it| it.status == CommandStatus::Code(0))
            }
            None => {
                let is_symptom = |name: &str| name.ends_with(&self.experiments.symptom);
                outcome.doubts().next().is_none()
                    && !outcome.reasons.iter().any(|it| is_symptom(&it.name))
            }
        };
        Ok(if is_decided { Observation::Passed } else { Observation::Unknown })
    }

    /// Plays control runs until they decide, the budget has no room for another, or an interrupt comes. It replaces
    /// the earlier experiments of the run in `folder`, whose files may have changed since.
    ///
    /// # Errors
    /// If the results cannot be written.
    pub fn play(
        &mut self,
        folder: &RunFolder,
        budget: Duration,
        interrupt: &Interrupt,
    ) -> io::Result<()> {
        let results = folder.file(CONTROL_RUNS);
        if results.exists() {
            fs::remove_dir_all(&results)?;
        }
        // Two instances of the user's commands could share their files.
        let is_exclusive = self.plan.command.is_some()
            || self.plan.workload.each().iter().any(|it| it.spawns_processes());
        let at_once =
            AtOnce::new(None, &self.plan.target, is_exclusive).map_err(io::Error::other)?;
        let mut pool = Pool::new(at_once, interrupt).with_flags(vec!["--accept-faults".into()]);
        let (started, mut longest) = (Instant::now(), Duration::ZERO);
        // By the number of its run. An ended one is `None`.
        let mut runs: Vec<Option<Control>> = Vec::new();
        loop {
            folder.write_json(CONTROLS, &self.experiments)?;
            let has_time = started.elapsed() + longest <= budget;
            let next = self.next(&Vec::from_iter(runs.iter().flatten())).filter(|_| has_time);
            match (pool.next(next.is_some()), next) {
                (None, _) => return Ok(()),
                (Some(Event::Room), Some(control)) => {
                    if let Some(plan) = self.plan(&control) {
                        let run =
                            ChildRun { name: control.to_string(), plan, results: results.clone() };
                        pool.start(runs.len(), &run);
                        runs.push(Some(control));
                    }
                }
                (Some(Event::Ended(number, finished)), _) => {
                    longest = longest.max(finished.took);
                    if let Some(control) = runs[number].take().filter(|_| !finished.was_stopped) {
                        self.finish(control, *finished)?;
                        pool.bars().suspend(|| self.say_last());
                    }
                }
                _ => {}
            }
        }
    }

    fn finish(&mut self, control: Control, finished: Finished) -> io::Result<()> {
        match finished.outcome {
            Ok(summary) => {
                let run = RunFolder::open(Path::new(&summary.scope.folder))?;
                // An error means that the run kept no data. The original has its own.
                let _ = run.remove_data();
                self.record(control, &run, &summary.outcome.unwrap_or_default())
            }
            Err(error) => {
                let reason = error.reason.lines().next().unwrap_or_default();
                self.add(control, Observation::Unknown, reason.into(), None);
                Ok(())
            }
        }
    }

    fn say_last(&self) {
        let Some(Trial { control, observation, headline, .. }) = self.experiments.trials.last()
        else {
            return;
        };
        let result = match observation {
            Observation::Recurred => "fails".into(),
            Observation::Passed => "passes".into(),
            Observation::OtherFailure => format!("fails otherwise: {headline}"),
            Observation::Unknown | Observation::Inapplicable => format!("unknown: {headline}"),
        };
        if Detail::current() != Detail::Quiet {
            say(format!("splitbrain: {control}: {}", text::plain(&result)));
        }
    }
}
