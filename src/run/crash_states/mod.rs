//! `crash-states`: after the history has ended, starts the servers on the states that a power cut could have left.
//!
//! As in ALICE (Pillai et al., OSDI 2014) and PACE (Alagappan et al., OSDI 2016), the calls are recorded once, and the
//! states are built from that record. The history says which writes each state must have.
//!
//! Only a damaged state runs some of a server's recovery code. So once every crash point has had a state, the recoveries
//! are recorded too, and their states get up to half of the tests.

mod evidence;
mod nodes;
mod probes;
mod selection;

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use evidence::Calls;
use nodes::Nodes;
use probes::Probes;
use selection::{Gap, Kind, Sampler, State};
use splitbrain_analysis::input::history;
use splitbrain_checkers::history::{History, Name, Operation, Outcome, Time};
use splitbrain_faults::common_file_system;
use splitbrain_spec::{Check, RunSpec};
use splitbrain_store::crash_states::{CrashSearch, FailedState, PowerCut, Symptom};
use splitbrain_store::exit_rules::GRACE;
use splitbrain_store::exits::{Excuse, Reason};
use splitbrain_store::{CRASH_STATES, Ending};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::{Progress, Update};
use splitbrain_support::screen::say;
use splitbrain_support::text;
use splitbrain_workload::audit::{self, Trail};
use splitbrain_workload::ledger::{self, Entry};
use tokio::time::Instant;

use crate::session::Session;
use crate::{Run, stopped};

/// The keys of the writes after the first and the second restart.
const NEW_KEYS: [&str; 2] = ["crash-state-1", "crash-state-2"];
/// The numbers of the records.
const OF_HISTORY: usize = 0;
const OF_RECOVERY: usize = 1;

struct Search<'a> {
    plan: &'a RunSpec,
    session: &'a Session,
    progress: &'a Progress,
    history: &'a History,
    trails: Vec<Trail<'a>>,
    nodes: Nodes<'a>,
    probes: Probes<'a>,
    sampler: Sampler,
    began: Instant,
    /// The kinds of gap in a recovery that have been tested, and how many states they had.
    recovery_kinds: BTreeSet<Kind>,
    recovery_states: usize,
    result: CrashSearch,
}

/// A state of the history's record, and what the servers must serve after it.
struct Case<'c> {
    calls: &'c Calls,
    state: &'c State,
    cut: PowerCut,
    expected: Vec<Entry>,
    /// The latest acknowledged write of each expected key.
    writes: Vec<&'c Operation>,
}

/// A symptom, and whether it showed only after the second restart.
type Failure = (Symptom, bool);

impl Run<'_> {
    /// After a failure, the nodes have the files of that state. Otherwise they have those of the end of the history.
    pub(super) async fn search_crash_states(
        &self,
        session: &Session,
    ) -> Result<Ending, HarnessFault> {
        let failed = |error| HarnessFault::Sandbox(format!("cannot search crash states: {error}"));
        let reading =
            history::read(&self.folder.history()).map_err(|it| failed(io::Error::other(it)))?;
        let mut search = Search::new(self.current_plan(), session, self.progress, &reading.history);
        let ending = tokio::select! {
            biased;
            () = stopped(&self.stop) => Ending::Interrupted,
            searched = Box::pin(search.run()) => searched.map(|()| Ending::Complete).map_err(failed)?,
        };
        self.folder.write_json(CRASH_STATES, &search.result).map_err(HarnessFault::unwritten)?;
        Ok(ending)
    }
}

impl<'a> Search<'a> {
    fn new(
        plan: &'a RunSpec,
        session: &'a Session,
        progress: &'a Progress,
        history: &'a History,
    ) -> Self {
        Search {
            plan,
            session,
            progress,
            history,
            trails: audit::trails(plan.workload.data_type, history),
            nodes: Nodes::new(session),
            probes: Probes::new(plan, session),
            sampler: Sampler::new(plan.seed, common_file_system(plan.workload.faults())),
            began: Instant::now(),
            recovery_kinds: BTreeSet::new(),
            recovery_states: 0,
            result: CrashSearch::default(),
        }
    }

    async fn run(&mut self) -> io::Result<()> {
        if !matches!(self.progress, Progress::Json) {
            let length = text::duration(self.plan.workload.crash_states);
            say(format!("splitbrain: testing crash states for up to {length}"));
        }
        let calls = self.nodes.end_record(OF_HISTORY).await?;
        let ended = calls.ended.map(|it| calls.time(it));
        self.result.record_ended = ended.filter(|it| *it < self.history.end);
        self.result.untraced = self.nodes.untraced();
        self.session.monitor.collect_exits();
        // Probes that fail without any crash could only give false alarms.
        self.result.unserved = self.probes.run(NEW_KEYS[0], 0, &mut Vec::new()).await.err();
        if self.result.unserved.is_some() {
            return Ok(());
        }
        self.nodes.kill().await?;
        self.test_samples(&calls).await?;
        if self.result.failure.is_none() && self.result.states > 0 {
            self.nodes.leave().await?;
        }
        Ok(())
    }

    /// Draws samples of states until the time is up, or no gap is left.
    async fn test_samples(&mut self, calls: &Calls) -> io::Result<()> {
        let mut seen = BTreeSet::new();
        loop {
            let gaps = self.gaps(calls);
            let states = self.nodes.states(calls, &gaps, &mut seen).await?;
            self.result.states += states.len();
            self.result.points.extend(states.iter().flat_map(|it| it.points.clone()));
            for state in &states {
                self.test(calls, state).await?;
                if self.is_over() {
                    break;
                }
            }
            if gaps.is_empty() || self.is_over() {
                return Ok(());
            }
        }
    }

    fn is_over(&self) -> bool {
        self.result.failure.is_some() || self.began.elapsed() >= self.plan.workload.crash_states
    }

    fn gaps(&mut self, calls: &Calls) -> Vec<Gap> {
        let is_acknowledged = |it: &&Operation| it.outcome == Outcome::Ok && it.written().is_some();
        let times =
            self.history.operations.iter().filter(is_acknowledged).filter_map(|it| it.complete);
        let mut acknowledgements = Vec::from_iter(times.map(|it| calls.monotonic(it)));
        acknowledgements.sort();
        // Until the first acknowledgement, the tables of the workload may not exist.
        let start = acknowledgements.first().copied().unwrap_or(Duration::MAX);
        let end = calls.monotonic(self.result.record_ended.unwrap_or(self.history.end));
        self.sampler.gaps(&calls.calls, &acknowledgements, &(start..end))
    }

    /// Tests a state of the history's record, and perhaps some of its recovery.
    async fn test(&mut self, calls: &Calls, state: &State) -> io::Result<()> {
        let (workload, began) = (&self.plan.workload, self.now());
        let cut = calls.power_cut(state, self.nodes.enter(calls, state).await?);
        let are_ordered = workload.checks.contains(&Check::Linearizable)
            && !workload.may_violate_linearizability();
        let entries =
            self.trails.iter().filter_map(|it| ledger::after_crash(it, cut.time, are_ordered));
        let (expected, writes) = entries.unzip();
        let case = Case { calls, state, cut, expected, writes };
        let records_recovery =
            self.has_turn_for_recovery() && !self.follows_disk_error(case.cut.time);
        match self.restart_twice(&case, records_recovery).await? {
            Ok(recovery) => {
                self.count(state);
                let Some(recovery) = recovery else { return Ok(()) };
                self.test_recovery(&case, &recovery, began).await
            }
            Err((Symptom::Exit(_) | Symptom::NoService { .. }, false))
                if self.may_refuse(&case) =>
            {
                let (reason, to) = (Reason::DiskError, Some(self.now() + GRACE));
                let excuse = |node: &Name| Excuse { node: node.clone(), reason, from: began, to };
                self.result.refusals.extend(self.nodes.names.iter().map(excuse));
                Ok(())
            }
            Err(failure) => {
                self.count(state);
                self.result.failure = Some(self.failed(&case, None, failure, began));
                self.nodes.enter(calls, state).await.map(drop)
            }
        }
    }

    fn has_turn_for_recovery(&self) -> bool {
        let CrashSearch { points, tested_points, tested_states, .. } = &self.result;
        tested_points.len() == points.len() && 2 * self.recovery_states < *tested_states
    }

    /// Tests the states of each kind of gap that no earlier recovery had. Those with more unsynced files come first.
    async fn test_recovery(
        &mut self,
        case: &Case<'_>,
        calls: &Calls,
        since: Time,
    ) -> io::Result<()> {
        let during = calls.monotonic(since)..calls.ended.unwrap_or(calls.monotonic(self.now()));
        let mut gaps = self.sampler.gaps(&calls.calls, &[], &during);
        gaps.sort_by_key(|it| std::cmp::Reverse(it.kind.unsynced.len()));
        for gap in gaps {
            if !self.has_turn_for_recovery() || !self.recovery_kinds.insert(gap.kind.clone()) {
                continue;
            }
            let states = self.nodes.states(calls, &[gap], &mut BTreeSet::new()).await?;
            for state in states.iter().filter(|it| it.is_total) {
                if self.is_over() {
                    return Ok(());
                }
                let (began, dropped) = (self.now(), self.nodes.enter(calls, state).await?);
                let restarted = self.restart_twice(case, false).await?;
                self.result.points.extend(state.points.clone());
                self.result.states += 1;
                self.recovery_states += 1;
                self.count(state);
                if let Err(failure) = restarted {
                    let cut = calls.power_cut(state, dropped);
                    self.result.failure = Some(self.failed(case, Some(cut), failure, began));
                    return self.nodes.enter(calls, state).await.map(drop);
                }
            }
        }
        Ok(())
    }

    /// The servers are down before and after it. Returns the calls of the first start if they are recorded.
    async fn restart_twice(
        &self,
        case: &Case<'_>,
        is_recorded: bool,
    ) -> io::Result<Result<Option<Calls>, Failure>> {
        self.show();
        let (mut expected, mut recovery) = (case.expected.clone(), None);
        if is_recorded {
            self.nodes.start_record().await?;
        }
        for (key, is_second) in NEW_KEYS.into_iter().zip([false, true]) {
            self.nodes.start().await?;
            let probed =
                self.probes.run(key, self.result.tested_states as i64 + 1, &mut expected).await;
            self.nodes.kill().await?;
            if is_recorded && !is_second {
                recovery = Some(self.nodes.end_record(OF_RECOVERY).await?);
            }
            if let Err(symptom) = probed {
                return Ok(Err((symptom, is_second)));
            }
        }
        Ok(Ok(recovery))
    }

    /// As in a live run, a server may need an operator after a disk error, but it may not lose a write. One that retries
    /// a failed sync claims to need none, and so does one that has already served on that state.
    fn may_refuse(&self, case: &Case<'_>) -> bool {
        let exits = self.session.monitor.exits().exits;
        self.follows_disk_error(case.cut.time)
            && !case.calls.has_retried_sync(case.state.crash.time, &exits)
    }

    fn follows_disk_error(&self, time: Time) -> bool {
        let excuses = self.session.monitor.exits().excuses;
        excuses.iter().any(|it| it.reason == Reason::DiskError && it.from <= time)
    }

    fn count(&mut self, state: &State) {
        self.result.tested_states += 1;
        self.result.tested_points.extend(state.points.clone());
    }

    fn failed(
        &self,
        case: &Case<'_>,
        cut_in_recovery: Option<PowerCut>,
        (symptom, is_second_restart): Failure,
        began: Time,
    ) -> FailedState {
        let (calls, instant) = (case.calls, case.state.crash.time);
        let write = match &symptom {
            Symptom::WrongValue { key, .. } => {
                case.writes.iter().find(|it| it.key.as_ref() == Some(key))
            }
            _ => None,
        };
        FailedState {
            cut: case.cut.clone(),
            cut_in_recovery,
            failed_call: calls.failed_call(instant),
            is_second_restart,
            write: write.and_then(|it| calls.lost_write(it, instant)),
            symptom,
            pulse: self.session.heart.between(began, self.now()),
        }
    }

    fn now(&self) -> Time {
        self.session.shared.clock.now()
    }

    fn show(&self) {
        let phase =
            format!("crash state {} of {}", self.result.tested_states + 1, self.result.states);
        let elapsed_seconds = self.began.elapsed().as_secs_f64();
        let total_seconds = self.plan.workload.crash_states.as_secs_f64();
        self.progress.show(&Update { phase, elapsed_seconds, total_seconds, ..Update::default() });
    }
}
