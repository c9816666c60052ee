//! Decides what each uncommanded exit means, and records it in `exits.json`.
//!
//! The session reports faults, process watchers report exits. A crash ends the run early.

mod policy;
mod uptime;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};
use tokio::sync::watch;

use crate::faults::{self, NodeState, Options, SERVER, process, wipe};
use crate::store::RunFolder;
use crate::store::exits::{Cause, Excuse, Exit, Exits, Reason};
use crate::support::clock::Clock;
pub(crate) use uptime::SHORTEST_UPTIME;

/// How long after the heal a server may still react to a fault, and how long a start takes at least.
const GRACE: Duration = Duration::from_secs(3);
/// A response this soon after a restart may have come from the old process.
const IN_FLIGHT: Duration = Duration::from_millis(100);

/// For how long after its restart a node without clients counts as starting.
const UNPROBED_START: Duration = Duration::from_secs(10);

/// When a client last had a successful response at a node.
pub type LastResponse = Box<dyn Fn(&Name) -> Option<Time> + Send>;

/// One per run. The default records nothing.
#[derive(Default)]
pub struct Monitor {
    folder: Option<RunFolder>,
    state: Mutex<State>,
    crashed: watch::Sender<bool>,
}

/// An exit as its watcher saw it.
pub struct Observed {
    pub node: Name,
    pub process: Option<String>,
    pub status: String,
    pub kind: ExitKind,
    /// Exit code 0.
    pub is_clean: bool,
    /// `restart: true` or a restart policy covers it.
    pub restarts: bool,
    pub log: Range<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExitKind {
    /// SIGKILL, which a server does not send to itself.
    Killed,
    /// Exit code 0 of a helper process, or of a command that left the server in the background.
    Finished,
    Other,
}

/// What the watcher does next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reaction {
    /// Restart after a pause, as the recipe says.
    Restart,
    /// Restart when the fault is over.
    AwaitHeal,
    StayDown,
    /// End the run as a harness error, with this explanation if the exit needs one.
    Abort(Option<String>),
}

/// The last restart of a node after a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub fault: String,
    /// The only process that was restarted. `None` for all.
    pub process: Option<String>,
    pub time: Time,
}

#[derive(Default)]
struct State {
    clock: Option<Clock>,
    phase: Phase,
    record: Exits,
    nodes: BTreeMap<Name, Node>,
    last_response: Option<LastResponse>,
    last_heal: Time,
    has_injected: bool,
}

#[derive(Default, Clone, Copy, PartialEq, Eq)]
enum Phase {
    #[default]
    Starting,
    Ready,
    Closed,
}

#[derive(Default)]
struct Node {
    restart: Option<Restart>,
    /// How many faults that have not healed have killed or stopped it.
    held_down: usize,
    /// Starting as a new member, so its removal no longer excuses an exit.
    is_joining: bool,
    /// An earlier fault that may have damaged its files.
    damage: Option<Reason>,
    policy: policy::Policy,
    uptime: uptime::Uptime,
}

/// A fault in progress: the excuses that end with it.
pub struct Injection {
    fault: String,
    process: Option<String>,
    wipes: bool,
    nodes: Vec<Name>,
    excuses: Vec<usize>,
}

impl Monitor {
    pub fn new(folder: RunFolder) -> Monitor {
        Monitor { folder: Some(folder), ..Monitor::default() }
    }

    pub fn set_clock(&self, clock: Clock) {
        self.state().clock = Some(clock);
    }

    pub fn observe_clients(&self, last_response: LastResponse) {
        self.state().last_response = Some(last_response);
    }

    /// From now on an exit can be a finding.
    pub fn cluster_is_ready(&self) {
        self.state().phase = Phase::Ready;
    }

    /// The run is over. Later exits follow from the teardown.
    pub fn close(&self) {
        self.state().phase = Phase::Closed;
    }

    /// Returns at the first crash.
    pub async fn crashed(&self) {
        // The sender lives as long as `self`.
        let _ = self.crashed.subscribe().wait_for(|&crashed| crashed).await;
    }

    pub fn first_crash(&self) -> Option<Exit> {
        self.state().record.crashes().next().cloned()
    }

    /// Call before the fault is injected into `nodes`, out of `all`.
    pub fn injecting(
        &self,
        fault: &str,
        options: &Options,
        nodes: &[Name],
        all: &[Name],
    ) -> Injection {
        let mut state = self.state();
        state.has_injected = true;
        let from = state.now();
        let mut excuses = Vec::new();
        for reason in reasons(fault, options) {
            // A command runs in the sandbox's PID namespace and can reach any node.
            for node in if reason == Reason::Command { all } else { nodes } {
                let is_hit = nodes.contains(node);
                if !(is_hit && is_permanent(reason, options)) {
                    excuses.push(state.record.excuses.len());
                }
                state.record.excuses.push(Excuse { node: node.clone(), reason, from, to: None });
                if is_hit && matches!(reason, Reason::DiskError | Reason::Command) {
                    state.node(node).damage = Some(reason);
                }
            }
            self.save(&state);
        }
        if ends_processes(fault) {
            for node in nodes {
                // A wiped node that has served clients since must survive this restart like any other.
                let has_recovered = state.unconfirmed_restart(node).is_none();
                let node = state.node(node);
                if has_recovered && node.held_down == 0 && node.damage == Some(Reason::Wipe) {
                    node.damage = None;
                }
                node.held_down += 1;
            }
        }
        let (process, wipes) = (process::of(options), wipe::is_requested(options));
        Injection { fault: fault.to_string(), process, wipes, nodes: nodes.to_vec(), excuses }
    }

    /// Call before the heal, which restarts the nodes that are down.
    pub fn healing(&self, injection: &Injection) {
        let mut state = self.state();
        let time = state.now();
        for node in &injection.nodes {
            let exited = |&index: &usize| {
                let from = state.record.excuses[index].from;
                state.record.exits.iter().any(|exit| exit.node == *node && exit.time >= from)
            };
            if ends_processes(&injection.fault) || injection.excuses.iter().any(exited) {
                let (fault, process) = (injection.fault.clone(), injection.process.clone());
                state.node(node).restart = Some(Restart { fault, process, time });
            }
            if injection.wipes {
                state.node(node).damage = Some(Reason::Wipe);
            }
        }
    }

    /// Call after the heal.
    pub fn healed(&self, injection: Injection) {
        let mut state = self.state();
        let now = state.now();
        state.last_heal = now;
        if ends_processes(&injection.fault) {
            injection.nodes.iter().for_each(|node| state.node(node).held_down -= 1);
        }
        for &index in &injection.excuses {
            let excuse = &mut state.record.excuses[index];
            // A member that has rejoined is a new process.
            excuse.to = Some(if excuse.reason == Reason::Removal { now } else { now + GRACE });
        }
        if !injection.excuses.is_empty() {
            self.save(&state);
        }
    }

    /// Call when a node runs again that the user has stopped, which was recorded as an unclear exit.
    pub fn restarted_by_user(&self, node: &Name) {
        let mut state = self.state();
        let time = state.now();
        let is_unclear = |it: &&mut Exit| it.node == *node && matches!(it.cause, Cause::Unclear(_));
        if let Some(exit) = state.record.exits.iter_mut().rfind(is_unclear) {
            exit.cause = Cause::Restart;
        }
        state.node(node).restart = Some(Restart { fault: "restart".into(), process: None, time });
        state.last_heal = time;
        self.save(&state);
    }

    /// A rejoin counts as a restart, which the end of the run has to confirm.
    pub fn set_joining(&self, node: &Name, is_joining: bool) {
        let mut state = self.state();
        let (time, node) = (state.now(), state.node(node));
        node.is_joining = is_joining;
        if is_joining {
            node.restart = Some(Restart { fault: "member".into(), process: None, time });
        }
    }

    /// Whether a fault that made the node exit still lasts.
    pub fn is_impaired(&self, node: &Name) -> bool {
        self.state().record.excuses.iter().any(|excuse| excuse.node == *node && excuse.to.is_none())
    }

    pub fn is_held_down(&self, node: &Name) -> bool {
        self.state().node(node).held_down > 0
    }

    /// Whether a fault has restarted the node.
    pub fn was_restarted(&self, node: &Name) -> bool {
        self.state().node(node).restart.is_some()
    }

    /// The node's last restart, if no client has had a response there since.
    pub fn unconfirmed_restart(&self, node: &Name) -> Option<Restart> {
        self.state().unconfirmed_restart(node)
    }

    pub fn last_heal(&self) -> Time {
        self.state().last_heal
    }

    pub fn last_response(&self, node: &Name) -> Option<Time> {
        self.state().last_response(node)
    }

    pub fn exits(&self) -> Exits {
        self.state().record.clone()
    }

    /// The earlier fault that may have damaged the node's files.
    pub fn damage(&self, node: &Name) -> Option<Reason> {
        self.state().node(node).damage
    }

    /// Classifies and records an exit that splitbrain did not command.
    pub fn exited(&self, observed: Observed) -> Reaction {
        let mut state = self.state();
        if state.phase == Phase::Closed {
            return Reaction::StayDown;
        }
        if observed.restarts {
            state.note_allowed_exit(&observed);
        }
        if state.phase == Phase::Starting {
            return if observed.restarts { Reaction::Restart } else { Reaction::Abort(None) };
        }
        let time = state.now();
        let name = observed.process.as_deref().unwrap_or(SERVER);
        let was_restarted =
            |restart: &Restart| restart.process.as_ref().is_none_or(|it| it == name);
        let has_clients = state.last_response(&observed.node).is_some();
        let is_starting = |restart: &Restart| has_clients || time < restart.time + UNPROBED_START;
        let restart =
            state.unconfirmed_restart(&observed.node).filter(was_restarted).filter(is_starting);
        let uptime = restart.as_ref().map(|restart| time.since(restart.time));
        let uptime = uptime.filter(|uptime| !has_clients && *uptime >= SHORTEST_UPTIME);
        let after = restart.map(|restart| restart.fault);
        let (cause, reaction) = state.classify(&observed, time);
        let Observed { node, process, status, is_clean, log, .. } = observed;
        drop(state);
        self.record(Exit { node, process, time, status, after, uptime, is_clean, cause, log });
        reaction
    }

    /// Records an exit that the caller has classified.
    pub fn record(&self, exit: Exit) {
        tracing::info!("{exit}");
        let is_crash = exit.cause == Cause::Crash;
        let mut state = self.state();
        state.record.exits.push(exit);
        self.save(&state);
        if is_crash {
            self.crashed.send_replace(true);
        }
    }

    /// The harness failed, which may be what made the servers crash.
    pub fn withdraw_crashes(&self) {
        let mut state = self.state();
        if state.record.crashes().next().is_some() {
            for exit in state.record.exits.iter_mut().filter(|exit| exit.cause == Cause::Crash) {
                exit.cause = Cause::Unclear("The harness failed at the same time".into());
            }
            self.save(&state);
        }
    }

    /// Writes the file once more, because a run whose exits are missing could pass.
    pub fn flush(&self) -> std::io::Result<()> {
        self.write(&self.state())
    }

    fn write(&self, state: &State) -> std::io::Result<()> {
        match &self.folder {
            Some(folder) if state.record != Exits::default() => folder.write_exits(&state.record),
            _ => Ok(()),
        }
    }

    fn save(&self, state: &State) {
        if let Err(error) = self.write(state) {
            tracing::warn!("cannot write exits.json: {error}");
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn now(&self) -> Time {
        self.clock.map(|clock| clock.now()).unwrap_or_default()
    }

    fn node(&mut self, name: &Name) -> &mut Node {
        self.nodes.entry(name.clone()).or_default()
    }

    fn last_response(&self, node: &Name) -> Option<Time> {
        self.last_response.as_ref().and_then(|last_response| last_response(node))
    }

    fn unconfirmed_restart(&self, node: &Name) -> Option<Restart> {
        let responded = self.last_response(node);
        let restart = self.nodes.get(node)?.restart.clone();
        restart.filter(|restart| responded.is_none_or(|time| time < restart.time + IN_FLIGHT))
    }

    fn classify(&mut self, observed: &Observed, time: Time) -> (Cause, Reaction) {
        let node = &observed.node;
        let damage = self.failed_start_on_damage(node, time);
        let is_joining = self.node(node).is_joining;
        // The excuse of a failed start after a wipe or as a new member is for log lines only.
        let covers_exit = |reason: &Reason| match reason {
            Reason::Wipe => false,
            Reason::Removal => !is_joining,
            _ => true,
        };
        let reasons: Vec<Reason> = self.record.reasons(node, time).filter(covers_exit).collect();
        self.excuse_start(node, damage, time);
        if observed.restarts {
            return (Cause::Restart, Reaction::Restart);
        }
        let abort = |why: String| (Cause::Unclear(why.clone()), Reaction::Abort(Some(why)));
        if let Some(&reason) = reasons.iter().find(|&&reason| reason != Reason::Command) {
            // The end of the run has to see the node come back, also if the heal is over.
            let fault = match reason {
                Reason::MemoryShortage => "load",
                Reason::Removal => "member",
                _ => "disk",
            };
            self.node(node).restart = Some(Restart { fault: fault.into(), process: None, time });
            return (Cause::Fault(reason), Reaction::AwaitHeal);
        }
        if !reasons.is_empty() || damage.is_some_and(|(reason, _)| reason == Reason::Command) {
            return abort(
                "A `run:` fault may have caused this, so it does not count as a crash. If the command is \
                 meant to stop the server, set `restart: true` in the target"
                    .into(),
            );
        }
        match (observed.kind, damage) {
            (ExitKind::Killed, _) => abort(
                "The SIGKILL did not come from splitbrain. The host's OOM killer is the likely \
                 sender (see `dmesg`), so it does not count as a crash"
                    .into(),
            ),
            (ExitKind::Finished, _) => {
                (Cause::Unclear("It must stay in the foreground".into()), Reaction::Abort(None))
            }
            (ExitKind::Other, Some((reason, _))) => {
                (Cause::Unclear(damaged(reason)), Reaction::StayDown)
            }
            (ExitKind::Other, None) => (Cause::Crash, Reaction::StayDown),
        }
    }

    /// The damage and the time of the restart, if the node is starting on files that a fault may
    /// have damaged, or without any.
    fn failed_start_on_damage(&self, name: &Name, now: Time) -> Option<(Reason, Time)> {
        let node = self.nodes.get(name)?;
        let damage = if node.is_joining { Some(Reason::Removal) } else { node.damage };
        let (damage, restart) = (damage?, node.restart.as_ref()?);
        let is_starting = now < restart.time + GRACE || self.unconfirmed_restart(name).is_some();
        is_starting.then_some((damage, restart.time))
    }

    /// Excuses the error lines of such a start. Their timestamps may be a moment later than the exit.
    fn excuse_start(&mut self, node: &Name, damage: Option<(Reason, Time)>, now: Time) {
        if let Some((reason, from)) = damage {
            let to = Some(now + IN_FLIGHT * 5);
            self.record.excuses.push(Excuse { node: node.clone(), reason, from, to });
        }
    }
}

/// Why a failed restart is not a finding.
pub fn damaged(reason: Reason) -> String {
    match reason {
        Reason::Wipe => {
            "Its data was wiped. If it can rejoin only as a new member, use the `member` fault"
                .into()
        }
        Reason::Removal => {
            "A new member may exit if it cannot reach the cluster. See its log and `members.start`"
                .into()
        }
        _ => format!("Its files may have been damaged by {reason}"),
    }
}

/// What a correct server may exit on. A slow disk, a kill and a power cut must be survived.
fn reasons(fault: &str, options: &Options) -> Vec<Reason> {
    let has = |option: &str| options.value(option).is_some();
    let corrupts = (has("flip") || has("truncate")) && !has("recoverable");
    let candidates = [
        (fault == "disk" && (has("full") || has("errors")), Reason::DiskError),
        (fault == "disk" && corrupts, Reason::Corruption),
        (fault == "load" && has("memory"), Reason::MemoryShortage),
        (fault == "member", Reason::Removal),
        (fault == "run", Reason::Command),
    ];
    candidates.into_iter().filter(|(applies, _)| *applies).map(|(_, reason)| reason).collect()
}

/// Whether the heal leaves the damage in place. `undo: "true"` is how a workload says so.
fn is_permanent(reason: Reason, options: &Options) -> bool {
    match reason {
        Reason::Corruption => true,
        Reason::Command => options.text("undo").is_some_and(|undo| undo.trim() == "true"),
        Reason::DiskError | Reason::MemoryShortage | Reason::Removal | Reason::Wipe => false,
    }
}

fn ends_processes(fault: &str) -> bool {
    faults::fault(fault).is_some_and(|fault| fault.leaves == NodeState::Ended)
}

#[cfg(test)]
mod tests;
