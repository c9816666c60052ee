//! `client-crash-free` and `client-recovers`: the client of a workload with `code` did not crash, and was not
//! stuck at the recovery deadline.
//!
//! The findings exist only if the checks are violated or unknown.

use splitbrain_checkers::finding::{Validity, Witness};
use splitbrain_checkers::history::{Operation, Time};
use splitbrain_store::CLIENT;
use splitbrain_store::client::{ClientExit, ClientRecord, Stuck};
use splitbrain_store::recovery::Recovery;
use splitbrain_support::text;
use splitbrain_workload::WorkloadType;
use splitbrain_workload::types::shell::code::RAISED;

use super::{
    CheckDef, CheckResult, ClientFailure, Context, Evidence, Label, Listing, Rank, Role, recovers,
};
use crate::input::describe::end;
use crate::unknown::Cause;

/// Columns of an exception's message.
const MESSAGE: usize = 200;

pub(crate) static CLIENT_CRASH_FREE: CheckDef = CheckDef {
    name: "client-crash-free",
    role: Role::Client(ClientFailure::Crash),
    evidence: &[Evidence::CompleteRun, Evidence::VerifiedFaults],
    request: None,
    listing: Listing::IfNotValid,
    label: Label::Text("the client crashed"),
    rank: |_, _| Rank::Exit,
    run: |def, context| {
        let name = context.recorded.plan.workload.code()?.name();
        let Some(record) = &context.processes.client else {
            let doubt = Cause::DamagedRecording.doubt(format!("{CLIENT} is missing or damaged"));
            return context.gaps.incomplete.is_none().then(|| CheckResult::unknown(def, doubt));
        };
        let needs_all_processes = context.recorded.plan.decisions.covers_whole_run;
        of_exits(name, record, &context.history().operations).or_else(|| {
            let message = single_process(name, record).filter(|_| needs_all_processes)?;
            Some(CheckResult::unknown(def, Cause::SingleProcess.doubt(message)))
        })
    },
};

pub(crate) static CLIENT_RECOVERS: CheckDef = CheckDef {
    name: "client-recovers",
    role: Role::Client(ClientFailure::Stuck),
    evidence: &[Evidence::CompleteRun, Evidence::VerifiedFaults],
    request: None,
    listing: Listing::IfNotValid,
    label: Label::Text("the client did not recover"),
    rank: |_, _| Rank::NoRecovery,
    run: |_, context| {
        let workload = &context.recorded.plan.workload;
        let recovery = context.processes.recovery.as_ref().ok()?.as_ref()?;
        of_stuck(
            workload.code()?.name(),
            stuck(context)?,
            recovery,
            workload.data_type,
            &context.history().operations,
        )
    },
};

/// If there is one, the outages of the run are the client's.
pub(super) fn stuck(context: &Context<'_>) -> Option<Stuck> {
    context.processes.client.as_ref()?.stuck
}

/// Describes a further process that failed to start.
pub(crate) fn single_process(name: &str, record: &ClientRecord) -> Option<String> {
    let error = record.single_process.as_ref()?;
    let reason = error.lines().last().unwrap_or_default().trim_start_matches([' ', '|']);
    Some(format!(
        "a second process of {name} did not start ({}), so the cache or an open transaction of the first \
         could have answered the final reads",
        text::excerpt(reason)
    ))
}

fn of_exits(name: &str, record: &ClientRecord, history: &[Operation]) -> Option<CheckResult> {
    let Some(ClientExit { node, time, status, exception, .. }) = record.crashes().next() else {
        let message = format!(
            "{name} was killed at {}, perhaps because the host ran out of memory",
            record.exits.first()?.time
        );
        return Some(CheckResult::unknown(&CLIENT_CRASH_FREE, Cause::BusyHost.doubt(message)));
    };
    let what = match exception.as_ref().and_then(|it| it.lines().next()) {
        Some(line) => format!("did not catch \"{}\"", text::fit(&text::plain(line), MESSAGE)),
        None => status.clone(),
    };
    let count = record.crashes().count();
    let summary = match count {
        1 => format!("{name} {what}"),
        _ => format!("{name} {what}, the first of {count} crashes"),
    };
    let own = history.iter().filter(|it| it.node.as_ref() == Some(node));
    let call =
        last_exception(own.clone(), *time).or(own.take_while(|it| it.invoke <= *time).last());
    let sentence = format!("the client crashed at {time}: {name} {what}");
    Some(violation(&CLIENT_CRASH_FREE, summary, sentence, Vec::from_iter(call.cloned()), count))
}

/// The host's load does not explain why only one of two processes is served, so it excuses no dead pool.
fn of_stuck(
    name: &str,
    stuck: Stuck,
    recovery: &Recovery,
    data_type: &'static dyn WorkloadType,
    history: &[Operation],
) -> Option<CheckResult> {
    let deadline = text::duration(recovery.deadline?);
    let mut summary = format!("{name} still failed after {deadline}, but a new process was served");
    if stuck == Stuck::AfterKill {
        summary += " once the old one was killed";
        if let Some(pulse) = recovery.overload() {
            let message = format!("{summary}. The machine was overloaded: {pulse}");
            return Some(CheckResult::unknown(&CLIENT_RECOVERS, Cause::BusyHost.doubt(message)));
        }
    }
    let (evidence, mut calls) = recovers::failed_requests(recovery, data_type, history)?;
    // A dead pool only times out. The exceptions around its last success show what emptied it.
    if let Some(success) = calls.first().cloned() {
        let own = history.iter().filter(|it| it.node == success.node);
        let next = own.clone().find(|it| success.invoke < it.invoke && has_raised(it));
        calls.extend(next.or_else(|| last_exception(own, end(&success))).cloned());
        calls[1..].sort_by_key(|it| it.index);
        calls.dedup_by_key(|it| it.index);
    }
    let sentence = format!("the client did not recover: {summary}. {evidence}");
    Some(violation(&CLIENT_RECOVERS, summary, sentence, calls, 1))
}

fn has_raised(call: &Operation) -> bool {
    call.error.as_ref().is_some_and(|it| it.contains(RAISED))
}

fn last_exception<'h>(
    calls: impl Iterator<Item = &'h Operation>,
    until: Time,
) -> Option<&'h Operation> {
    calls.filter(|it| has_raised(it) && end(it) <= until).max_by_key(|it| end(it))
}

fn violation(
    def: &'static CheckDef,
    summary: String,
    sentence: String,
    operations: Vec<Operation>,
    count: usize,
) -> CheckResult {
    let witness = Box::new(Witness { sentence, operations, arrows: Vec::new(), instead: None });
    CheckResult::new(def, def.finding(Validity::Invalid { witness }, summary, count))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn exit(exception: Option<&str>, was_killed: bool) -> ClientExit {
        ClientExit {
            node: "n1".into(),
            time: Time(4_000_000_000),
            status: "exited (exit status: 3)".into(),
            was_killed,
            exception: exception.map(String::from),
            output: String::new(),
        }
    }

    fn checked(exits: Vec<ClientExit>) -> Option<CheckResult> {
        of_exits("a.mjs", &ClientRecord { exits, ..ClientRecord::default() }, &[])
    }

    #[test]
    fn an_exit_is_a_crash_unless_the_process_was_killed() {
        assert_eq!(checked(Vec::new()), None);
        let killed = checked(vec![exit(None, true)]).unwrap();
        assert!(matches!(killed.validity, Validity::Unknown { .. }), "{killed:?}");
        let exited = checked(vec![exit(None, true), exit(None, false)]).unwrap();
        assert!(exited.validity.is_invalid());
        assert_eq!(exited.summary, "a.mjs exited (exit status: 3)");
        let uncaught = exit(Some("Error: closed\n    at pool.mjs:7"), false);
        let summary = "a.mjs did not catch \"Error: closed\", the first of 2 crashes";
        assert_eq!(checked(vec![uncaught, exit(None, false)]).unwrap().summary, summary);
    }

    #[test]
    fn a_busy_host_is_a_doubt_only_if_the_two_processes_were_not_compared() {
        for (stuck, kept, is_violated) in [
            (Stuck::Alongside, 1000, true),
            (Stuck::Alongside, 1, true),
            (Stuck::AfterKill, 1000, true),
            (Stuck::AfterKill, 1, false),
        ] {
            let seconds = json!({ "secs": 40, "nanos": 0 });
            let recovery = json!({
                "healed": 5, "ended": 50, "deadline": seconds, "new_client_was_served": false,
                "pulse": { "wanted": 1000, "kept": kept }, "peers_served": false,
                "outages": [{
                    "node": "n1", "service": "writes", "last_served": 4, "since": 5, "asked": seconds,
                    "failures": 90, "error": "timed out", "extent": "cluster",
                }],
            });
            let recovery = serde_json::from_value(recovery).unwrap();
            let counter = splitbrain_workload::find("counter").unwrap();
            let result = of_stuck("a.mjs", stuck, &recovery, counter, &[]).unwrap();
            assert_eq!(result.validity.is_invalid(), is_violated, "{result:?}");
        }
    }
}
