//! `crash-states`: after the history has ended, starts the servers on the states that a power cut could have left.
//!
//! As in ALICE (Pillai et al., OSDI 2014) and PACE (Alagappan et al., OSDI 2016), the calls are recorded once, and the
//! states are built from that record. The history says which writes each state must have.

mod evidence;
mod probes;
mod selection;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use evidence::Calls;
use futures::future::try_join_all;
use probes::Probes;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use selection::State;
use splitbrain_analysis::input::history;
use splitbrain_checkers::history::{History, Name, Operation, Outcome};
use splitbrain_faults::{Dropped, Servers};
use splitbrain_sandbox::NodeDisk;
use splitbrain_spec::{Check, RunSpec};
use splitbrain_store::crash_states::{CrashSearch, FailedState, Symptom};
use splitbrain_store::{CRASH_STATES, Ending};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::{Progress, Update};
use splitbrain_workload::audit::{self, Trail};
use splitbrain_workload::ledger;
use tokio::time::Instant;

use crate::session::Session;
use crate::{Run, stopped};

/// The keys of the writes after the first and the second restart.
const NEW_KEYS: [&str; 2] = ["crash-state-1", "crash-state-2"];

struct Search<'a> {
    plan: &'a RunSpec,
    session: &'a Session,
    progress: &'a Progress,
    history: &'a History,
    trails: Vec<Trail<'a>>,
    servers: Servers,
    /// In the order of the nodes of `calls`.
    disks: Vec<&'a NodeDisk>,
    calls: Calls,
    probes: Probes<'a>,
    result: CrashSearch,
}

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
        let nodes = session.handles.nodes.iter();
        let (nodes, disks) = nodes.filter_map(|it| Some((it.name().clone(), it.disk()?))).unzip();
        Search {
            plan,
            session,
            progress,
            history,
            trails: audit::trails(plan.workload.data_type, history),
            servers: session.servers(),
            disks,
            calls: Calls { nodes, calls: Vec::new(), origin: session.shared.clock.origin() },
            probes: Probes::new(plan, session),
            result: CrashSearch::default(),
        }
    }

    async fn run(&mut self) -> io::Result<()> {
        let began = Instant::now();
        self.show("building crash states".into(), began);
        self.end_records().await?;
        self.session.monitor.collect_exits();
        // Probes that fail without any crash could only give false alarms.
        self.result.unserved = self.probes.run(NEW_KEYS[0], 0, &mut Vec::new()).await.err();
        if self.result.unserved.is_some() {
            return Ok(());
        }
        self.kill().await?;
        let states = self.states().await?;
        self.result.states = states.len();
        self.result.points = states.iter().flat_map(|it| it.points.clone()).collect();
        for (number, state) in (1..).zip(&states) {
            self.show(format!("crash state {number} of {}", states.len()), began);
            self.result.failure = self.test(state, number).await?;
            self.result.tested_states += 1;
            self.result.tested_points.extend(state.points.clone());
            if self.result.failure.is_some() {
                return self.enter(state).await.map(drop);
            }
            if began.elapsed() >= self.plan.workload.crash_states {
                break;
            }
        }
        if !states.is_empty() {
            try_join_all(self.disks.iter().map(|it| it.leave_crash_states())).await?;
        }
        Ok(())
    }

    async fn end_records(&mut self) -> io::Result<()> {
        let recordings = try_join_all(self.disks.iter().map(|it| it.end_record())).await?;
        let ended = recordings.iter().filter_map(|it| it.ended).min().map(|it| self.calls.time(it));
        self.result.record_ended = ended.filter(|it| *it < self.history.end);
        self.result.untraced = self.disks.first().and_then(|it| it.outside.refusal());
        self.calls.calls = recordings.into_iter().map(|it| it.calls).collect();
        Ok(())
    }

    async fn states(&self) -> io::Result<Vec<State>> {
        let is_acknowledged = |it: &&Operation| it.outcome == Outcome::Ok && it.written().is_some();
        let times =
            self.history.operations.iter().filter(is_acknowledged).filter_map(|it| it.complete);
        let mut acknowledgements = Vec::from_iter(times.map(|it| self.calls.monotonic(it)));
        acknowledgements.sort();
        // Until the first acknowledgement, the tables of the workload may not exist.
        let start = acknowledgements.first().copied().unwrap_or(Duration::MAX);
        let end = self.calls.monotonic(self.result.record_ended.unwrap_or(self.history.end));
        let random = &mut ChaCha8Rng::seed_from_u64(self.plan.seed);
        let gaps = selection::gaps(&self.calls.calls, &acknowledgements, &(start..end), random);
        let cuts = selection::power_cuts(&gaps);
        let digests =
            try_join_all(self.disks.iter().map(|it| it.crash_state_digests(&cuts))).await?;
        Ok(selection::states(&gaps, &digests))
    }

    /// The servers are down before and after it.
    async fn test(&self, state: &State, number: i64) -> io::Result<Option<FailedState>> {
        let (workload, clock) = (&self.plan.workload, self.session.shared.clock);
        let (began, time) = (clock.now(), self.calls.time(state.time));
        let are_ordered = workload.checks.contains(&Check::Linearizable)
            && !workload.may_violate_linearizability();
        let entries =
            self.trails.iter().filter_map(|it| ledger::after_crash(it, time, are_ordered));
        let (mut expected, writes): (Vec<_>, Vec<_>) = entries.unzip();
        let dropped = self.enter(state).await?;
        for (restart, key) in NEW_KEYS.into_iter().enumerate() {
            try_join_all(self.servers.iter().map(|(_, server)| server.start())).await?;
            let probed = self.probes.run(key, number, &mut expected).await;
            self.kill().await?;
            let Err(symptom) = probed else { continue };
            let write = match &symptom {
                Symptom::WrongValue { key, .. } => {
                    writes.iter().find(|it| it.key.as_ref() == Some(key))
                }
                _ => None,
            };
            return Ok(Some(FailedState {
                time,
                node: self.calls.nodes[state.node].clone(),
                is_total: state.is_total,
                calls: self.calls.last(state.node, state.time),
                next: self.calls.next(state.node, state.time),
                failed_write: self.calls.failed_write(state.time),
                dropped,
                is_second_restart: restart > 0,
                write: write.and_then(|it| self.calls.lost_write(it, state.time)),
                symptom,
                pulse: self.session.heart.between(began, clock.now()),
            }));
        }
        Ok(None)
    }

    /// Gives the nodes the files of a state, and returns what it lacks.
    async fn enter(&self, state: &State) -> io::Result<Option<Dropped>> {
        let disks = self.disks.iter().enumerate();
        let entered =
            disks.map(|(node, it)| it.enter_crash_state(state.time, state.survival_at(node)));
        let damage = try_join_all(entered).await?;
        let damage: Vec<(Name, _)> = self.calls.nodes.iter().cloned().zip(damage).collect();
        let (outside, nodes) =
            (Arc::clone(&self.disks[state.node].outside), self.calls.nodes.clone());
        let sync_callers = outside.take_sync_callers(&nodes);
        // Every node returns to that instant, except for its files outside the data directory.
        tokio::task::spawn_blocking(move || outside.note_power_cut(&nodes)).await?;
        Ok(Dropped::of(&damage).map(|it| it.with_sync_callers(sync_callers)))
    }

    async fn kill(&self) -> io::Result<()> {
        try_join_all(self.servers.iter().map(|(_, server)| server.kill())).await?;
        // A server may exit because another one was killed a moment earlier.
        self.session.monitor.take_exits();
        Ok(())
    }

    fn show(&self, phase: String, began: Instant) {
        let elapsed_seconds = began.elapsed().as_secs_f64();
        let total_seconds = self.plan.workload.crash_states.as_secs_f64();
        self.progress.show(&Update { phase, elapsed_seconds, total_seconds, ..Update::default() });
    }
}
