//! Wrong values in a run whose requests come from the user's code, commands or SQL.

use std::collections::BTreeSet;

use serde_json::Value;
use splitbrain_checkers::history::Operation;
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION};
use splitbrain_faults::{FaultRecord, fault_names};
use splitbrain_sandbox::hosts::CLIENTS;
use splitbrain_spec::RunSpec;
use splitbrain_support::text;
use splitbrain_workload::types::shell::Code;

use super::{controls, has_application, is_known_store, swallowed, system};
use crate::explain::diagnosis::stacks::{self, FirstException};
use crate::explain::story;
use crate::input::requests::Retries;
use crate::judge::checks::CheckResult;
use crate::judge::outcome::{FailureCause, Party};
use crate::run_data::RunData;

pub(super) const PAUSE_CLIENTS: &str = "pause-clients";
/// The SQL isolation levels that allow races between correct transactions.
const WEAK_LEVELS: [&str; 3] = ["read-uncommitted", "read-committed", "repeatable-read"];

/// What the user has supplied in place of the driver's requests.
pub(super) enum UserClient<'p> {
    Code(&'p Code),
    Commands,
    Sql,
}

impl<'p> UserClient<'p> {
    /// Commands count only against a known store. Against the user's own server, they are just its driver.
    pub fn of(plan: &'p RunSpec) -> Option<UserClient<'p>> {
        match (plan.workload.code(), &plan.workload.shell) {
            (Some(code), _) => Some(UserClient::Code(code)),
            (None, Some(_)) => is_known_store(plan).then_some(UserClient::Commands),
            (None, None) => plan.workload.sql.as_ref().map(|_| UserClient::Sql),
        }
    }

    /// `likes.py`.
    pub fn name(&self) -> String {
        match self {
            UserClient::Code(code) => text::fit(&text::plain(code.name()), 40),
            UserClient::Commands => "the workload's commands".into(),
            UserClient::Sql => "the workload's SQL".into(),
        }
    }

    pub fn suspected(&self, plan: &RunSpec, evidence: &str, fix: &str) -> FailureCause {
        let who = match self {
            UserClient::Sql => self.name(),
            _ if has_application(plan) => format!("the application or {}", self.name()),
            UserClient::Code(_) => format!("the client, {}", self.name()),
            UserClient::Commands => self.name(),
        };
        FailureCause::probable(Party::Client, &who, evidence, fix)
    }

    /// Either side may be at fault. `limit` is the violated one, if the failure is about a limit.
    pub fn or_servers(&self, run: &RunData, evidence: &str, limit: Option<&str>) -> FailureCause {
        let (name, system) = (self.name(), system(&run.plan));
        let evidence = format!("{name} or {system}. {evidence}");
        if let Some(command) = controls::with_built_in_client(run, limit) {
            let fix =
                format!("Test {system} with the built-in client. If that passes, suspect {name}.");
            return FailureCause::undetermined(&evidence, &(fix + &exception_log(run)))
                .with_next(command);
        }
        let fix = format!(
            "Run the same faults with another client of {system}. If that passes, suspect {name}."
        );
        FailureCause::undetermined(&evidence, &(fix + &exception_log(run)))
    }
}

/// `None` if the evidence points at the servers.
pub(super) fn cause(
    run: &RunData,
    result: Option<&CheckResult>,
    client: &UserClient<'_>,
) -> Option<FailureCause> {
    // Replicas that differ hold one client's writes differently, which no client can cause.
    if result.is_some_and(|it| it.anomaly.is_some() && !it.shows_invention()) {
        return None;
    }
    let needs_no_fault = run.partitions.is_empty() && run.diagnosis.exits.is_empty()
        || result.is_some_and(|it| story::needs_no_fault(run, &it.check));
    if let UserClient::Sql = client {
        return of_sql(run, result?, needs_no_fault);
    }
    let is_loss = result.is_some_and(|it| it.shows_loss()) || run.durability.lost > 0;
    if is_loss
        && !needs_no_fault
        && let Some(cause) = swallowed::cause(run, client)
    {
        return Some(cause);
    }
    // A client that is wrong on a healthy cluster is the first suspect for a later violation too.
    let faultless = match needs_no_fault {
        true => Some("the violation needed no fault".to_string()),
        false => story::model_violated_before_faults(run)
            .map(|check| format!("the check `{check}` was violated before any fault")),
    };
    let evidence = match (&faultless, client_faults(run)) {
        (Some(evidence), _) if is_known_store(&run.plan) => evidence,
        (Some(evidence), _) => {
            return Some(client.or_servers(run, &evidence.replacen("the", "The", 1), None));
        }
        (None, Some(faults)) => faults,
        (None, None) => {
            return Some(client.or_servers(
                run,
                "Either can mishandle a fault of the servers",
                None,
            ));
        }
    };
    let fix = advice(run, result, faultless.is_some()) + &exception_log(run);
    let repeated = result.and_then(|it| it.repeated.as_ref());
    let cause = client.suspected(&run.plan, evidence, &fix);
    Some(FailureCause { operations: repeated.map(|it| it.extra), ..cause })
}

fn of_sql(run: &RunData, result: &CheckResult, needs_no_fault: bool) -> Option<FailureCause> {
    if run.findings.iter().any(CheckResult::shows_loss) || !result.role().is_model() {
        return None;
    }
    let plan = &run.plan;
    if !needs_no_fault {
        let evidence = "a race in the workload's SQL, or the store's handling of a fault";
        let fix = "Run it without faults. If that fails too, suspect the SQL.";
        let next = controls::without_faults(plan);
        return Some(FailureCause { next, ..FailureCause::undetermined(evidence, fix) });
    }
    let level =
        plan.target.settings.get("isolation").filter(|it| WEAK_LEVELS.contains(&it.as_str()));
    let Some(level) = level else {
        let fix = "Check that the invariant is right, and that each transaction keeps it and locks the rows that it depends on.";
        return Some(UserClient::Sql.suspected(plan, "the violation needed no fault", fix));
    };
    let evidence = format!("the violation needed no fault, and `{level}` lets transactions race");
    let fix = "Use `serializable`, add a constraint, or lock the rows that a transaction reads. \
        `FOR UPDATE` locks only rows that exist. If `serializable` fails too, check the invariant and the logic.";
    let prefix = plan.member.as_ref().map(|name| format!("{name}.")).unwrap_or_default();
    let flags = vec!["--set".into(), format!("{prefix}isolation=serializable")];
    Some(UserClient::Sql.suspected(plan, &evidence, fix).with_next(controls::replay(run, flags)))
}

/// What the faults did, if none of them affected a server or a link between servers.
fn client_faults(run: &RunData) -> Option<&'static str> {
    let is_pause = |fault: &FaultRecord| fault.fault == PAUSE_CLIENTS;
    let spares_servers = run.diagnosis.exits.is_empty()
        && run.partition_records.is_empty()
        && run.faults.iter().all(|it| is_pause(it) || disturbs_only_connections(it));
    spares_servers.then(|| match run.faults.iter().any(is_pause) {
        true => "the faults affected only the clients",
        false => "only the clients' connections were disturbed",
    })
}

/// Whether it is on the network between the clients and the servers.
pub(super) fn disturbs_only_connections(fault: &FaultRecord) -> bool {
    is_client_link(fault) || fault_names::cuts_only_clients(fault)
}

fn is_client_link(fault: &FaultRecord) -> bool {
    let is_clients =
        |value: &Value| *value == CLIENTS || value.as_array().is_some_and(|it| *it == [CLIENTS]);
    let groups = fault.options.value("between").and_then(Value::as_array);
    fault.fault == "link"
        && (fault.options.value("to").is_some_and(is_clients)
            || groups.is_some_and(|it| it.len() == 2 && it.iter().any(is_clients))
            || fault.nodes.iter().map(|it| it.as_str()).eq([CLIENTS]))
}

/// The usual mistake behind the violation.
fn advice(run: &RunData, result: Option<&CheckResult>, needs_no_fault: bool) -> String {
    let functions = functions(result);
    let was_retried = Retries::of(run).is_some_and(|it| it.total > 0);
    if result.is_some_and(|it| it.counts_twice) {
        return match was_retried {
            true => "Make `add` idempotent, because the workload's `retries` repeat it.",
            false => "Its library has probably repeated requests. Turn its retries off, or make `add` idempotent.",
        }
        .into();
    }
    if needs_no_fault {
        format!(
            "Check {functions} for steps that are not atomic or not committed, and for reads from a cache or a replica."
        )
    } else if run.faults.iter().any(|it| it.fault == PAUSE_CLIENTS) {
        format!(
            "Check {functions} for a lease or a session that can expire while the client is paused."
        )
    } else {
        format!(
            "Check {functions} for errors that are swallowed, and for retries that are not idempotent."
        )
    }
}

/// `` `add` and `read` ``: the operations of the counterexample by the names that the user gave them.
fn functions(result: Option<&CheckResult>) -> String {
    let witness = result.and_then(|it| it.validity.witness());
    let operations = witness.into_iter().flat_map(|it| &it.operations);
    let names = BTreeSet::from_iter(operations.filter_map(function));
    // A wrong total is shown by a read alone, although a write usually has the mistake.
    let has_write = names.iter().any(|it| *it != "read");
    match names.len() {
        1..=3 if has_write => text::list(&Vec::from_iter(names.iter().map(|it| format!("`{it}`")))),
        _ => "it".into(),
    }
}

/// `None` for the operations that only observe the result.
pub(super) fn function(operation: &Operation) -> Option<&str> {
    match operation.f.as_str() {
        TRANSACTION => operation.key.as_deref(),
        INVARIANT | "replica-read" => None,
        name => Some(name),
    }
}

/// A further sentence with the line and the log of the first exception. Empty if no function raised one.
pub(super) fn exception_log(run: &RunData) -> String {
    let Some(FirstException { node, line }) = &run.diagnosis.first_exception else {
        return String::new();
    };
    let line = line.map(|it| format!(", the first from line {it},")).unwrap_or_default();
    format!(" Its exceptions{line} are in {}.", log(run, node))
}

/// The log of the client's process at a node, relative to the run's directory.
pub(super) fn log(run: &RunData, node: &str) -> String {
    run.own_directory() + &stacks::log_path(node)
}
