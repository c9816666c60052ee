//! The failure of a process: the user's command, the client under test or a server.

use std::path::Path;

use splitbrain_checkers::history::Time;
use splitbrain_drivers::errors::is_not_leader;
use splitbrain_faults::kinds::run::RUN;
use splitbrain_store::client::Stuck;
use splitbrain_store::command::CommandStatus;
use splitbrain_store::exits::Exit;
use splitbrain_store::node_logs::LogFile;
use splitbrain_store::{COMMAND_LOG, NODES};
use splitbrain_support::text;

use super::client::{self, UserClient};
use super::store::REPORT_IT;
use super::{TEST, controls, system};
use crate::explain::diagnosis::stacks;
use crate::explain::story;
use crate::judge::checks::{CheckResult, ClientFailure, Quoted, Role, ServerFailure};
use crate::judge::outcome::{FailureCause, Party, Status};
use crate::measure::succession::Succession;
use crate::run_data::RunData;

const CLIENT: &str = "the client in the command";
/// The exceptions of Python and JavaScript for a program that is wrong whatever a server responds.
const PROGRAMMING_ERRORS: [&str; 6] = [
    "NameError",
    "SyntaxError",
    "IndentationError",
    "ImportError",
    "ModuleNotFoundError",
    "ReferenceError",
];

/// How databases refuse to create a row, a key or a table again, in lower case.
const DUPLICATES: [&str; 5] =
    ["duplicate key", "duplicate entry", "unique constraint", "already exists", "nodeexists"];

pub(super) fn of_command(run: &RunData) -> Option<FailureCause> {
    let command = run.diagnosis.command.as_ref()?;
    let ended = command.ended()?;
    let has_timed_out = ended.status == CommandStatus::TimedOut;
    let fix = match has_timed_out {
        true => "Make the command end sooner, or raise `--command-timeout`.",
        false => "Make the command pass on a healthy cluster first.",
    };
    if !is_after_fault(run, ended.time) {
        if let Some(exit) = run.diagnosis.exits.iter().find(|it| it.time <= ended.time) {
            let evidence =
                format!("{} exited before the command failed, without any fault", exit.subject());
            let fix = format!("Read {}.", log_of(run, exit));
            return Some(FailureCause::probable(Party::Store, system(&run.plan), &evidence, &fix));
        }
        // A command that has reached a node may have found a bug that needs no fault.
        let new = match ended.reached_node {
            Some(false) => FailureCause::certain,
            _ => FailureCause::probable,
        };
        return Some(new(Party::Test, TEST, "the command failed before any fault", fix));
    }
    if ended.reached_node == Some(false) {
        let evidence = "the command failed without sending a packet to any node";
        let fix = "Make it connect to the nodes in $SPLITBRAIN_ADDRESSES.";
        return Some(FailureCause::probable(Party::Test, TEST, evidence, fix));
    }
    let assertion = run.result(Role::Command).and_then(|it| it.assertion.as_deref());
    let words = || assertion.unwrap_or_default().split([' ', ':']);
    if let Some(error) = words().find(|it| PROGRAMMING_ERRORS.contains(it)) {
        let evidence = format!("the command ended with {error}, which is a programming error");
        let fix = format!("Correct it. Its stack is in {COMMAND_LOG}.");
        return Some(FailureCause::probable(Party::Test, TEST, &evidence, &fix));
    }
    let follows_failover = Succession::of_all_shards(run).changes().any(|it| it.from <= ended.time);
    if follows_failover && assertion.is_some_and(is_refusal_by_replica) {
        let evidence = "after a failover, it ended with the error of a node that is not the leader";
        let fix = "Make it look up the leader again after an error, and retry there.";
        return Some(FailureCause::probable(Party::Client, CLIENT, evidence, fix));
    }
    let has_passed_before = !command.earlier().is_empty();
    let error = assertion.unwrap_or_default().to_lowercase();
    if has_passed_before && DUPLICATES.iter().any(|it| error.contains(it)) {
        let evidence =
            "the command passed at first, and then created something that already existed";
        let fix = "Make it remove its data or use new keys, because every execution uses the same cluster.";
        return Some(FailureCause::probable(Party::Test, TEST, evidence, fix));
    }
    Some(of_command_after_fault(run, has_passed_before))
}

/// The name of a test and the values of a failed assertion may mention a standby too.
fn is_refusal_by_replica(quote: &str) -> bool {
    let quote = quote.to_lowercase();
    let words = Vec::from_iter(quote.split(' ').filter(|word| !word.contains("test")));
    let error = words.join(" ");
    !error.contains("assert") && is_not_leader(&error)
}

fn of_command_after_fault(run: &RunData, has_passed_before: bool) -> FailureCause {
    let system = system(&run.plan);
    if has_passed_before {
        let evidence = "the command passed at first, and failed after the recovery from a fault";
        let fix = format!(
            "Check {COMMAND_LOG} for data that the fault lost, or that an earlier execution left behind."
        );
        return FailureCause::probable(Party::Store, system, evidence, &fix);
    }
    let control = controls::without_faults(&run.plan);
    let mut data_checks = run.findings.iter().filter(|it| it.role().is_of_data()).peekable();
    let is_store_correct = data_checks.peek().is_some()
        && data_checks.all(|it| it.validity.is_valid())
        && run
            .outcome
            .reasons
            .iter()
            .all(|it| it.status != Status::Fail || it.role() == Some(Role::Command));
    let cause = if is_store_correct {
        let evidence = format!("it failed after a fault, and {system} passed its own checks");
        let fix = "Make it reconnect and retry. If it also fails without faults, the test itself is wrong.";
        FailureCause::probable(Party::Client, CLIENT, &evidence, fix)
    } else {
        let evidence = format!("the command, or the way that it or {system} handles a fault");
        FailureCause::undetermined(
            &evidence,
            "Run it without faults. If it fails then too, the test itself is wrong. If it exits with 0, that run \
             is unknown, and the fault is the trigger.",
        )
    };
    FailureCause { next: control, ..cause }
}

fn is_after_fault(run: &RunData, time: Time) -> bool {
    run.partitions.iter().any(|it| it.commanded <= time)
}

pub(super) fn of_client(run: &RunData, failure: ClientFailure) -> Option<FailureCause> {
    let code = run.plan.workload.code()?;
    let (who, record) =
        (format!("the client, {}", UserClient::Code(code).name()), &run.diagnosis.client);
    if failure == ClientFailure::Crash {
        let crash = record.crashes().next()?;
        let line = crash.exception.as_ref().and_then(|it| stacks::innermost_line(it, code));
        let evidence = match (line, &crash.exception) {
            (Some(line), _) => format!("an exception from line {line} ended its process"),
            (None, Some(_)) => "an uncaught exception ended its process".into(),
            (None, None) => "its process exited".into(),
        };
        let fix = format!("Handle that error. The output is in {}.", client::log(run, &crash.node));
        return Some(FailureCause::certain(Party::Client, &who, &evidence, &fix));
    }
    let log = client::exception_log(run);
    Some(match record.stuck? {
        Stuck::Alongside if record.unreturned_calls > 0 => FailureCause::certain(
            Party::Client,
            &who,
            "the servers served a new process while calls of the old one never returned",
            &format!(
                "Give every wait a timeout, and release locks and connections after an error.{log}"
            ),
        ),
        Stuck::Alongside => FailureCause::certain(
            Party::Client,
            &who,
            "the servers served a new process while the old one kept failing",
            &format!(
                "After an error, make it replace its connections and look up the leader again.{log}"
            ),
        ),
        Stuck::AfterKill => FailureCause::probable(
            Party::Client,
            &who,
            "the servers served a new process only after the old one was killed",
            &format!("After an error, make it release its locks and connections.{log}"),
        ),
    })
}

pub(super) fn of_server(
    run: &RunData,
    result: &CheckResult,
    failure: ServerFailure,
) -> FailureCause {
    let system = system(&run.plan);
    let crash = run
        .diagnosis
        .exits
        .iter()
        .find(|it| run.diagnosis.crashes.contains(&(it.node.clone(), it.time)));
    let (node, file, what) = match (failure, crash, &result.quoted) {
        (ServerFailure::Crash, Some(exit), _) => (
            &exit.node,
            log_of(run, exit),
            format!("{} exited, and no fault had killed it", exit.subject()),
        ),
        (ServerFailure::LoggedError, _, Some(Quoted { log, .. })) => (
            &log.node,
            path(log),
            format!("{} logged a line that the target lists as an error", log.node),
        ),
        _ if result.shows_two_primaries => return of_two_primaries(run),
        _ => return of_outage(run, result),
    };
    let read = format!("Read {file}.");
    if has_fault_command(run) && !story::needs_no_fault(run, &result.check) {
        let evidence =
            format!("{system}, or the command of the `run` fault, which may have damaged {node}");
        let fix = format!(
            "{read} Run it with `kill` in place of that fault. If that passes, suspect the command."
        );
        return FailureCause::undetermined(&evidence, &fix);
    }
    // The cause of an exit can also be the host, the configuration or an action of the test command.
    let fix =
        format!("{read} Unless it shows a wrong configuration or a lack of resources, {REPORT_IT}");
    FailureCause::probable(Party::Store, system, &what, &fix).at([node.clone()])
}

fn of_two_primaries(run: &RunData) -> FailureCause {
    let fix = "Stop the old primary, and rejoin it as a replica. To prevent this, make the failover manager \
        fence a primary that it replaces.";
    match &run.plan.target.survey.unfenced_manager {
        Some(manager) => {
            let evidence = format!("{manager} does not demote a primary that it has replaced");
            FailureCause::probable(Party::Setting, "the failover's configuration", &evidence, fix)
        }
        None => {
            let who = format!("{}, as configured", system(&run.plan));
            FailureCause::probable(Party::Store, &who, "a replaced primary was not demoted", fix)
        }
    }
}

/// It names no node, because a correct node fails its requests if the others are stuck.
fn of_outage(run: &RunData, result: &CheckResult) -> FailureCause {
    let system = system(&run.plan);
    let is_faultless = run.partitions.is_empty() || story::needs_no_fault(run, &result.check);
    if has_fault_command(run) && !is_faultless {
        let evidence = format!("{system}, or an `undo` that does not revert the `run` fault");
        let fix = "Run it with `kill` in place of that fault. If that passes, check that `undo` reverts all that the command does.";
        return FailureCause::undetermined(&evidence, fix);
    }
    if let Some(client @ (UserClient::Code(_) | UserClient::Commands)) = UserClient::of(&run.plan) {
        return client.or_servers(
            run,
            "A new process failed too, but it may connect in the same wrong way",
            None,
        );
    }
    let evidence = match is_faultless {
        true => "it stopped serving without any fault",
        false => "it did not recover, although every fault was healed",
    };
    let fix = format!(
        "Read the logs on the page. Unless they show a step that an operator must take, {REPORT_IT}"
    );
    FailureCause::probable(Party::Store, system, evidence, &fix)
}

fn has_fault_command(run: &RunData) -> bool {
    run.faults.iter().any(|it| it.fault == RUN.name)
}

fn log_of(run: &RunData, exit: &Exit) -> String {
    let mut logs = LogFile::all(&run.plan.target).into_iter();
    let own = logs.find(|it| it.node == exit.node && it.process == exit.process);
    own.map_or(format!("the log of {}", exit.node), |it| path(&it))
}

/// `nodes/n2/log`, relative to the run's directory.
fn path(file: &LogFile) -> String {
    text::plain(&Path::new(NODES).join(file.path()).to_string_lossy())
}
