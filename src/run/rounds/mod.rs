//! `--soak`: plays one ordinary run after another on the same backend.
//!
//! Each round has its own clock, clients, keys and directory, so nothing in the controller grows with time.

mod current;
pub(super) mod judge;
mod old_keys;
mod partitioner;
mod seal;

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

pub(super) use current::Round;
pub use judge::Analyse;
use judge::Judge;
use partitioner::RoundPartitioner;
use seal::Sealer;
use splitbrain_backend::Handles;
use splitbrain_checkers::history::Time;
use splitbrain_plan::rounds::Schedule;
use splitbrain_spec::{RunSpec, Soak};
use splitbrain_store::rounds::RoundRecord;
use splitbrain_store::{Ending, ROUND, RunFolder, RunRecord, free_space};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::memory;
use splitbrain_support::screen::say;
use splitbrain_support::text::seconds;

use super::observe::usage;
use super::play::{Played, Stage};
use super::{Faulted, Run};

/// Another round requires room for three histories like the last, and this many bytes for reports.
const DISK_RESERVE: u64 = 8 << 20;

pub(crate) struct Rounds {
    soak: Soak,
    schedule: Schedule,
    sealer: Sealer,
    root: RunFolder,
    /// The round that is in progress, with its plan and directory.
    round: Round,
    plan: RunSpec,
    pub folder: RunFolder,
}

impl Rounds {
    /// Creates the directory of the first round, which includes the start of the cluster. `None` without rounds.
    pub fn new(plan: &RunSpec, root: &RunFolder, analyse: Analyse) -> io::Result<Option<Rounds>> {
        let Some(soak) = plan.decisions.soak else { return Ok(None) };
        let mut schedule = Schedule::new(plan);
        let first = schedule.next_round(soak.first_round(plan), soak.length);
        let mut rounds = Rounds {
            soak,
            schedule,
            sealer: Sealer::new(root, &plan.target),
            root: root.clone(),
            round: Round::new(root, Judge::start(root.clone(), analyse)),
            folder: root.create_round(1, &first)?,
            plan: first,
        };
        rounds.begin(1, Time(0), root.record()?)?;
        Ok(Some(rounds))
    }

    /// The run as the current round sees it.
    pub fn view<'a>(&'a self, run: &Run<'a>) -> Run<'a> {
        let with_roles =
            if self.round.is_first() { OnceLock::new() } else { self.plan.clone().into() };
        Run {
            plan: &self.plan,
            folder: &self.folder,
            round: Some(&self.round),
            with_roles,
            ..run.clone()
        }
    }

    /// Plays rounds until the time is up or one ends early. The stage then has the clock of the last one, which
    /// stays open until [`finish`](Self::finish).
    pub async fn play(
        &mut self,
        run: &Run<'_>,
        stage: &mut Stage<'_>,
        handles: Handles,
        faulted: &mut Faulted,
    ) -> Played {
        let origin = stage.clock;
        say(format!(
            "splitbrain: the overview is updated after each round: {}",
            self.root.report().display()
        ));
        loop {
            let nemesis = Arc::new(RoundPartitioner {
                backend: Arc::clone(&handles.nemesis),
                start: self.start(),
            });
            let view = self.view(run);
            let played = view.play(stage, Handles { nemesis, ..handles.clone() }, faulted).await;
            let target = view.current_plan().target.clone();
            self.schedule.set_roles(&target);
            let record = self.round.record.get_mut();
            record.length = stage.clock.now().since(Time(0));
            record.nodes =
                handles.nodes.iter().map(|it| (it.name().clone(), usage::of(it))).collect();
            if !matches!(played, Ok(Ok(Ending::Complete))) || self.round.is_last() {
                return played;
            }
            memory::trim();
            stage.backend.end_round().await;
            if run.plan.target.is_attached()
                && !run.record_health(stage.clock, stage.deadline, None, stage.has_failed).await?
            {
                self.round.is_unrecovered.set(true);
            }
            self.round.await_analysis(&run.stop).await;
            self.round.early_end = self.obstacle(run);
            if self.round.early_end.is_some() {
                return played;
            }
            stage.clock = self.advance(run, origin).map_err(HarnessFault::unwritten)?;
        }
    }

    /// Why no further round can begin.
    fn obstacle(&self, run: &Run<'_>) -> Option<Ending> {
        let message = if let Some(exit) = run.monitor.exits().first_final() {
            exit.to_string()
        } else if *run.stop.borrow() {
            return Some(Ending::Interrupted);
        } else if self.round.is_unrecovered.get() {
            // Further faults could damage an existing cluster, and would test nothing in any.
            Ending::UNRECOVERED.into()
        } else if self.plan.fail_fast && self.round.judge.judged().has_failure {
            Ending::FAILED_ROUND.into()
        } else if free_space(self.root.path()) < 3 * self.round.size.get().bytes + DISK_RESERVE {
            Ending::LOW_DISK.into()
        } else {
            return None;
        };
        Some(Ending::Fault { message, log: None })
    }

    /// Seals the current round, and begins the next. Returns its clock.
    fn advance(&mut self, run: &Run<'_>, origin: Clock) -> io::Result<Clock> {
        let (number, size) = (self.round.number(), self.round.size.get());
        let seconds = self.round.record.get_mut().length.as_secs_f64();
        let longest =
            self.soak.round_at(size.operations as f64 / seconds, size.bytes as f64 / seconds);
        let left = self.soak.length.saturating_sub(origin.now().since(Time(0)));
        let plan = self.schedule.next_round(longest, left);
        let folder = self.root.create_round(number + 1, &plan)?;

        let record = self.seal(Ending::Complete, false)?;
        let start = origin.now();
        let clock = origin.starting_at(start);
        (self.plan, self.folder) = (plan, folder);
        self.begin(number + 1, start, RunRecord { started: RunRecord::now(), ..record })?;
        run.monitor.begin_round(&self.folder, clock, self.sealer.logs.clone())?;
        self.round.judge.submit(number);
        say(format!(
            "splitbrain: round {} begins, with {} left",
            number + 1,
            seconds::clock(Time(0) + left, 0)
        ));
        Ok(clock)
    }

    fn begin(&mut self, number: usize, start: Time, record: RunRecord) -> io::Result<()> {
        let end = self
            .schedule
            .has_covered_faults()
            .then(|| Time(0) + self.soak.length - start.since(Time(0)));
        self.round.begin(RoundRecord { number, start, ..RoundRecord::default() }, end);
        self.folder.write_json(ROUND, self.round.record.get_mut())?;
        self.folder.write_record(&RunRecord { ending: None, ..record })
    }

    fn seal(&mut self, ending: Ending, is_last: bool) -> io::Result<RunRecord> {
        self.sealer.seal(&self.folder, self.start(), is_last)?;
        self.round.record.get_mut().is_last = Some(is_last);
        self.folder.write_json(ROUND, self.round.record.get_mut())?;
        let record = RunRecord { ending: Some(ending), ..self.folder.record()? };
        self.folder.write_record(&record).map(|()| record)
    }

    /// Seals the last round after the backend has closed, and returns how the whole run ended. That round is
    /// judged outside the sandbox.
    pub async fn finish(
        mut self,
        run: &Run<'_>,
        ended: Result<Ending, HarnessFault>,
    ) -> Result<Ending, HarnessFault> {
        let own = ended.as_ref().cloned().unwrap_or_else(|error| Ending::Fault {
            message: run.expanded.secrets.mask_text(&error.to_string()),
            log: error.log(),
        });
        let sealed = self.seal(own, true).map_err(HarnessFault::unwritten);
        let ending = ended?;
        self.round.judge.await_round(self.round.number() - 1).await;
        sealed.map(|_| self.round.early_end.unwrap_or(ending))
    }

    fn start(&self) -> Duration {
        self.round.record.borrow().start.since(Time(0))
    }
}
