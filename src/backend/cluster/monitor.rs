//! Records the facts of `processes.jsonl`, and tells the run what follows from them so far.
//!
//! The session reports faults, and backends report starts and exits.

mod policy;
mod uptime;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};

use splitbrain_checkers::history::{Name, Time};
use splitbrain_faults::Options;
use splitbrain_store::RunFolder;
use splitbrain_store::exit_rules::Ledger;
pub use splitbrain_store::exit_rules::Reaction;
pub(crate) use splitbrain_store::exit_rules::{Restart, SHORTEST_UPTIME};
use splitbrain_store::exits::{Cause, Exit, Exits};
use splitbrain_store::node_logs::LogFile;
use splitbrain_store::processes::{Event, ExitStatus, Fact, Fault, Observed, Responses};
use splitbrain_support::clock::Clock;
use tokio::sync::watch;

/// One per run. The default writes no file.
#[derive(Default)]
pub struct Monitor {
    state: Mutex<State>,
    crashed: watch::Sender<Option<Exit>>,
}

#[derive(Default)]
struct State {
    folder: Option<RunFolder>,
    clock: Option<Clock>,
    responses: Option<Box<dyn Fn() -> Responses + Send>>,
    ledger: Ledger,
    uptimes: BTreeMap<Name, uptime::Uptime>,
    facts: usize,
    /// Where the current round's part of each log begins.
    log_starts: BTreeMap<PathBuf, u64>,
    is_closed: bool,
    has_hung_restart: bool,
    /// The crashes after which the node was restarted. `None` if every crash ends the run.
    restarted: Option<Vec<(Name, Time)>>,
    /// See [`Monitor::collect_exits`].
    collected: Option<Vec<Observed>>,
    write_error: Option<io::Error>,
}

impl Monitor {
    pub fn new(folder: RunFolder) -> Monitor {
        let state = Mutex::new(State { folder: Some(folder), ..State::default() });
        Monitor { state, ..Monitor::default() }
    }

    pub fn set_clock(&self, clock: Clock) {
        self.state().clock = Some(clock);
    }

    /// From now on, a node that crashes while it serves clients is restarted.
    pub fn restart_after_crash(&self) {
        self.state().restarted = Some(Vec::new());
    }

    pub fn observe_clients(&self, responses: impl Fn() -> Responses + Send + 'static) {
        self.state().responses = Some(Box::new(responses));
    }

    /// Records an event that has no method of its own.
    pub fn record(&self, event: Event) {
        self.state().record(event);
    }

    /// Call before the fault is injected into `nodes`, out of `all`. Returns its number.
    pub fn injecting(&self, kind: &str, options: &Options, nodes: &[Name], all: &[Name]) -> usize {
        let (mut state, options) = (self.state(), options.without_rendered());
        let fault = Fault { kind: kind.into(), options, nodes: nodes.to_vec() };
        let number = state.ledger.faults.len();
        state.record(Event::Injecting { fault, cluster: all.to_vec() });
        number
    }

    pub fn exited(&self, mut exit: Observed) -> Reaction {
        let mut state = self.state();
        if let Some(collected) = &mut state.collected {
            collected.push(exit);
            // Unlike a plain restart, this one need not wait if the process is released sooner.
            return Reaction::AwaitHeal;
        }
        state.has_hung_restart |= matches!(exit.status, ExitStatus::NotReady { .. });
        let log = LogFile { process: exit.process.clone(), ..LogFile::of(&exit.node, Vec::new()) };
        let start = state.log_starts.get(&log.path()).copied().unwrap_or(0);
        exit.log = exit.log.start.saturating_sub(start)..exit.log.end.saturating_sub(start);
        let reaction = state.record(Event::Exited(exit.clone())).unwrap_or(Reaction::StayDown);
        tracing::info!(?reaction, "{} exited ({})", exit.node, exit.status.describe());
        policy::advise(state.ledger.node(&exit.node).policy, &exit, reaction);
        if reaction == Reaction::Restart {
            state.note_allowed_exit(&exit);
        } else if reaction == Reaction::EndRun && self.first_crash().is_none() {
            let has_exited = matches!(exit.status, ExitStatus::Code(_) | ExitStatus::Signal(_));
            if has_exited && state.grant_restart() {
                return Reaction::Restart;
            }
            self.crashed.send_replace(state.ledger.record.exits.last().cloned());
        }
        reaction
    }

    /// The run is over. Later exits follow from the teardown.
    pub fn close(&self) {
        self.state().close();
    }

    /// Closes the record. Every later exit is followed by a restart, and kept for [`take_exits`](Self::take_exits).
    pub fn collect_exits(&self) {
        let mut state = self.state();
        state.close();
        state.collected = Some(Vec::new());
    }

    pub fn take_exits(&self) -> Vec<Observed> {
        self.state().collected.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Closes the record and writes `exits.json`. Fails also if a fact could not be written.
    pub fn flush(&self) -> io::Result<()> {
        self.state().flush()
    }

    /// Closes the record and continues in that of the next round, without a gap.
    pub fn begin_round(
        &self,
        folder: &RunFolder,
        clock: Clock,
        log_starts: BTreeMap<PathBuf, u64>,
    ) -> io::Result<()> {
        let state = &mut *self.state();
        state.flush()?;
        let State { ledger, uptimes, .. } = std::mem::take(state);
        *state = State {
            folder: Some(folder.clone()),
            clock: Some(clock),
            uptimes,
            log_starts,
            ..State::default()
        };
        for event in ledger.carried_over() {
            state.record(event);
        }
        Ok(())
    }

    /// Returns at the [first crash](Self::first_crash).
    pub async fn crashed(&self) {
        // The sender lives as long as `self`.
        let _ = self.crashed.subscribe().wait_for(Option::is_some).await;
    }

    /// The exit that ends the run: a crash, or a kill from outside.
    pub fn first_crash(&self) -> Option<Exit> {
        self.crashed.borrow().clone()
    }

    /// A node that stays down after an exit with which the run cannot pass.
    pub fn given_up(&self) -> Option<Name> {
        let (mut record, state) = (self.exits(), self.state());
        if let Some(restarted) = &state.restarted {
            record.exits.retain(|it| !restarted.contains(&(it.node.clone(), it.time)));
        }
        record.first_final().map(|exit| exit.node.clone())
    }

    pub fn unconfirmed_restart(&self, node: &Name) -> Option<Restart> {
        self.state().ledger.unconfirmed_restart(node)
    }

    /// Whether a restarted node ran but never responded.
    pub fn has_hung_restart(&self) -> bool {
        self.state().has_hung_restart
    }

    pub fn last_heal(&self) -> Time {
        self.state().ledger.last_heal
    }

    pub fn last_response(&self, node: &Name) -> Option<Time> {
        self.state().ledger.responses.get(node).copied()
    }

    pub fn exits(&self) -> Exits {
        self.state().ledger.record.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.ledger.responses = state.responses.as_ref().map(|read| read()).unwrap_or_default();
        state
    }
}

impl State {
    /// Whether the latest exit is a crash of a node that has served since its last restart.
    fn grant_restart(&mut self) -> bool {
        let (Some(restarted), Some(exit)) = (&mut self.restarted, self.ledger.record.exits.last())
        else {
            return false;
        };
        let previous = restarted.iter().rfind(|(node, _)| *node == exit.node);
        // Responses of the previous process can arrive after its exit.
        let since = previous.map(|(_, time)| *time + SHORTEST_UPTIME);
        let has_served = self.ledger.responses.get(&exit.node).copied() > since;
        let is_granted = exit.cause == Cause::Crash && exit.after.is_none() && has_served;
        restarted.extend(is_granted.then(|| (exit.node.clone(), exit.time)));
        is_granted
    }

    fn close(&mut self) {
        self.record(Event::End(self.facts));
        self.is_closed = true;
    }

    fn flush(&mut self) -> io::Result<()> {
        self.close();
        let State { folder, ledger, write_error, .. } = self;
        if let Some(folder) = folder.as_ref().filter(|_| ledger.record != Exits::default()) {
            folder.write_exits(&ledger.record)?;
        }
        write_error.take().map_or(Ok(()), Err)
    }

    fn now(&self) -> Time {
        self.clock.map(|clock| clock.now()).unwrap_or_default()
    }

    fn record(&mut self, event: Event) -> Option<Reaction> {
        if self.is_closed {
            return None;
        }
        let fact = Fact { time: self.now(), event, responses: self.ledger.responses.clone() };
        if let Some(Err(error)) = self.folder.as_ref().map(|it| it.append_process_fact(&fact)) {
            self.write_error = Some(error);
        }
        self.facts += 1;
        self.ledger.apply(&fact)
    }
}
