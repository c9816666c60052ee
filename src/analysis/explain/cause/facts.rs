//! What the record proves about a failure. A node is named only for what it did itself, because the node at which a
//! violation shows is often a correct one.

use std::path::Path;

use splitbrain_checkers::history::{Name, Operation, Outcome};
use splitbrain_faults::{Failed, FaultRecord, NodeState};
use splitbrain_store::NODES;
use splitbrain_store::client::Stuck;
use splitbrain_store::exits::Exit;
use splitbrain_store::node_logs::LogFile;
use splitbrain_support::text;

use super::minority::{self, Served};
use crate::explain::diagnosis::stacks;
use crate::explain::story::{self, Pattern};
use crate::explain::violations;
use crate::input::describe::{end, is_write};
use crate::judge::checks::{CheckResult, ClientFailure, Quoted, Role, ServerFailure};
use crate::run_data::RunData;

pub(super) const ISOLATION: &str = "isolation";
pub(super) const SERIALIZABLE: &str = "serializable";

/// The paths of logs are relative to the run's directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fact {
    ClientCrashed {
        line: Option<usize>,
        has_exception: bool,
        log: String,
    },
    /// `is_proven`: a new process was served while the old one still ran.
    ClientStuck {
        is_proven: bool,
        has_unreturned_calls: bool,
    },
    CommandReachedNoNode,
    /// A server exited, or did not become ready after a restart.
    ServerExited {
        node: Name,
        description: String,
        is_restart: bool,
        log: String,
    },
    LoggedError {
        node: Name,
        log: String,
    },
    /// `manager` is known not to demote a primary.
    TwoPrimaries {
        manager: Option<String>,
    },
    NoRecovery,
    CrashState,
    WritesWithoutServer {
        count: usize,
    },
    WritesWithoutMajority {
        nodes: Vec<Name>,
        count: usize,
    },
    StaleReadsWithoutMajority {
        nodes: Vec<Name>,
        count: usize,
    },
    /// A power cut lost writes, although no file had unsynced data.
    WritesOnlyInMemory,
    /// The lost writes vanished in a power cut. `file` lost most.
    UnsyncedData {
        file: String,
        bytes: u64,
    },
    /// A node lost writes after one of its calls had failed. The power cuts discarded too little to hold them.
    LostAfterFailedCall {
        call: Failed,
        discarded: u64,
    },
    /// The isolated node lost only the writes from before its restart.
    LostInRestart {
        node: Name,
    },
    RepeatedIncrements {
        count: Option<usize>,
    },
    InventedValue,
    Divergence,
    /// Each lost write lost to a concurrent one at another node.
    Conflicts,
    WeakIsolation {
        level: String,
    },
}

/// The fact that says most about the failure. `result` is `None` for a limit and for the CAP verdict.
pub(super) fn of_failure(run: &RunData, result: Option<&CheckResult>) -> Option<Fact> {
    match result.map(|it| (it, it.role())) {
        Some((_, Role::Command)) => of_command(run),
        Some((_, Role::Client(failure))) => of_client(run, failure),
        Some((result, Role::Server(failure))) => Some(of_server(run, result, failure)),
        Some((result, _)) => of_data(run, result),
        None => None,
    }
}

/// Whether the failure came before any fault.
pub(super) fn precedes_faults(run: &RunData, result: Option<&CheckResult>) -> bool {
    if result.is_some_and(|it| it.crash_state.is_some()) {
        return false;
    }
    let Some(first_fault) = run.cluster.first_fault() else { return true };
    result.is_some_and(|result| match result.role() {
        Role::Command => {
            let ended = run.diagnosis.command.as_ref().and_then(|it| it.ended());
            ended.is_some_and(|it| it.time < first_fault)
        }
        _ if is_loss(result) => violations::has_early_loss(run),
        _ => story::needs_no_fault(run, &result.check),
    })
}

pub(super) fn is_loss(result: &CheckResult) -> bool {
    result.shows_loss() || matches!(result.role(), Role::Durability | Role::Retention)
}

/// Whether a process failed. A crash state that lost a write is a failure of the data.
pub(super) fn is_of_process(result: &CheckResult) -> bool {
    result.role().is_of_process() && result.crash_state.as_ref().is_none_or(|it| it.write.is_none())
}

fn of_command(run: &RunData) -> Option<Fact> {
    let ended = run.diagnosis.command.as_ref()?.ended()?;
    let first_fault = run.cluster.first_fault();
    let is_early = first_fault.is_none_or(|it| ended.time < it);
    match run.diagnosis.exits.iter().find(|it| is_early && it.time <= ended.time) {
        Some(exit) => Some(exited(run, exit)),
        None => (ended.reached_node == Some(false)).then_some(Fact::CommandReachedNoNode),
    }
}

fn of_client(run: &RunData, failure: ClientFailure) -> Option<Fact> {
    let (code, record) = (run.plan.workload.code()?, &run.diagnosis.client);
    if failure == ClientFailure::Stuck {
        let is_proven = record.stuck? == Stuck::Alongside;
        return Some(Fact::ClientStuck {
            is_proven,
            has_unreturned_calls: record.unreturned_calls > 0,
        });
    }
    let crash = record.crashes().next()?;
    Some(Fact::ClientCrashed {
        line: crash.exception.as_ref().and_then(|it| stacks::innermost_line(it, code)),
        has_exception: crash.exception.is_some(),
        log: client_log(run, &crash.node),
    })
}

pub(super) fn client_log(run: &RunData, node: &str) -> String {
    run.own_directory() + &stacks::log_path(node)
}

fn of_server(run: &RunData, result: &CheckResult, failure: ServerFailure) -> Fact {
    let is_crash = |exit: &&Exit| run.diagnosis.crashes.contains(&(exit.node.clone(), exit.time));
    match (failure, run.diagnosis.exits.iter().find(is_crash), &result.quoted) {
        (ServerFailure::Crash, Some(exit), _) => exited(run, exit),
        (ServerFailure::LoggedError, _, Some(Quoted { log, .. })) => {
            Fact::LoggedError { node: log.node.clone(), log: path(log) }
        }
        (ServerFailure::CrashState, ..) => Fact::CrashState,
        _ if result.shows_two_primaries => {
            Fact::TwoPrimaries { manager: run.plan.target.survey.unfenced_manager.clone() }
        }
        _ => Fact::NoRecovery,
    }
}

fn exited(run: &RunData, exit: &Exit) -> Fact {
    let mut logs = LogFile::all(&run.plan.target).into_iter();
    let own = logs.find(|it| it.node == exit.node && it.process == exit.process);
    Fact::ServerExited {
        node: exit.node.clone(),
        description: exit.to_string(),
        is_restart: exit.failed_restart().is_some(),
        log: own.map_or(format!("the log of {}", exit.node), |it| path(&it)),
    }
}

/// `nodes/n2/log`.
fn path(file: &LogFile) -> String {
    text::plain(&Path::new(NODES).join(file.path()).to_string_lossy())
}

fn of_data(run: &RunData, result: &CheckResult) -> Option<Fact> {
    if result.counts_twice {
        return Some(Fact::RepeatedIncrements {
            count: result.repeated.as_ref().map(|it| it.extra),
        });
    }
    if result.shows_invention() {
        return Some(Fact::InventedValue);
    }
    if result.anomaly.is_some() {
        return Some(Fact::Divergence);
    }
    let has_loss = is_loss(result) || run.durability.lost > 0;
    if let Some(count) = has_loss.then(|| writes_without_server(run)).filter(|it| *it > 0) {
        return Some(Fact::WritesWithoutServer { count });
    }
    if is_loss(result) && run.cluster.faults.iter().any(FaultRecord::had_nothing_to_discard) {
        return Some(Fact::WritesOnlyInMemory);
    }
    if let Some(fact) = unsynced_data(run).or_else(|| lost_after_failed_call(run)) {
        return Some(fact);
    }
    let has_leader = !run.cluster.claims.is_empty();
    // A leaderless store of this kind is meant to serve without a majority.
    if run.plan.workload.weak_verdict().is_some() && !(is_loss(result) && has_leader) {
        return None;
    }
    if is_loss(result) && !has_leader && has_only_conflicts(run) {
        return Some(Fact::Conflicts);
    }
    if precedes_faults(run, Some(result)) || judges_sql(run, result) {
        let level = run.plan.target.settings.get(ISOLATION).filter(|it| *it != SERIALIZABLE);
        return level
            .filter(|_| judges_sql(run, result))
            .map(|it| Fact::WeakIsolation { level: it.clone() });
    }
    if let Some(Served { nodes, count }) = minority::writes(run) {
        let restarted = minority::lost_in_restart(run, &nodes).cloned();
        let in_restart = restarted.map(|node| Fact::LostInRestart { node });
        return in_restart.or(Some(Fact::WritesWithoutMajority { nodes, count }));
    }
    let Served { nodes, count } = minority::reads(run).filter(|_| !is_loss(result))?;
    Some(Fact::StaleReadsWithoutMajority { nodes, count })
}

fn unsynced_data(run: &RunData) -> Option<Fact> {
    let is_shown = run.diagnosis.story.patterns.contains(&Pattern::UnsyncedData);
    let discards = run.cluster.faults.iter().filter_map(FaultRecord::largest_discard);
    let (file, bytes) = discards.max_by_key(|it| it.1).filter(|_| is_shown)?;
    Some(Fact::UnsyncedData { file: text::plain(file), bytes })
}

fn lost_after_failed_call(run: &RunData) -> Option<Fact> {
    let call = run.cluster.faults.iter().find_map(|it| it.failed_calls().first())?.clone();
    // With replicas, another node may have lost the writes.
    let is_alone = run.plan.target.topology().database().len() == 1;
    let discarded = story::too_few_discarded_bytes(run).filter(|_| is_alone)?;
    Some(Fact::LostAfterFailedCall { call, discarded })
}

/// Whether it is a violated invariant of the user's SQL, which no lost commit explains.
pub(super) fn judges_sql(run: &RunData, result: &CheckResult) -> bool {
    run.plan.workload.sql.is_some()
        && result.role().is_model()
        && !run.findings.iter().any(CheckResult::shows_loss)
}

/// The acknowledged writes of the user's client while every server that accepts writes had exited.
fn writes_without_server(run: &RunData) -> usize {
    let target = &run.plan.target;
    let has_fixed_primary = target.traits.failover.or(target.traits.recipe_failover) == Some(false);
    let stops_writes = |fault: &&FaultRecord| {
        let primary = run.cluster.leader_at(fault.commanded).filter(|_| has_fixed_primary);
        let has_exited =
            splitbrain_faults::fault(&fault.fault).is_some_and(|it| it.leaves == NodeState::Ended);
        let stops_all = target.topology().database().iter().all(|it| fault.silences(it));
        has_exited && (stops_all || primary.is_some_and(|it| fault.silences(it)))
    };
    let outages = Vec::from_iter(run.cluster.faults.iter().filter(stops_writes));
    let is_in_outage = |write: &&Operation| {
        outages.iter().any(|it| it.began < write.invoke && end(write) < it.heal_commanded)
    };
    let operations = run.history.operations.iter().filter(|_| run.plan.workload.shell.is_some());
    operations.filter(|it| it.outcome == Outcome::Ok && is_write(it)).filter(is_in_outage).count()
}

/// Without contested keys, a loss can look like a conflict and be a rollback.
fn has_only_conflicts(run: &RunData) -> bool {
    let mut conflicts = run.replicas.iter().flat_map(|it| &it.answers.conflicts);
    run.durability.has_only_conflicts() && conflicts.any(|it| it.contested > 0)
}

impl Fact {
    /// The nodes that did wrong.
    pub fn nodes(&self) -> Vec<Name> {
        match self {
            Fact::ServerExited { node, .. }
            | Fact::LoggedError { node, .. }
            | Fact::LostInRestart { node } => vec![node.clone()],
            Fact::WritesWithoutMajority { nodes, .. }
            | Fact::StaleReadsWithoutMajority { nodes, .. } => nodes.clone(),
            _ => Vec::new(),
        }
    }

    pub fn operations(&self) -> Option<usize> {
        match *self {
            Fact::WritesWithoutServer { count }
            | Fact::WritesWithoutMajority { count, .. }
            | Fact::StaleReadsWithoutMajority { count, .. } => Some(count),
            Fact::RepeatedIncrements { count } => count,
            _ => None,
        }
    }
}
