//! `crash-free`: no server crashed by itself or failed to restart.
//!
//! Every run is checked. The finding exists only if the check is violated or unknown.

use std::ops::Range;
use std::path::Path;

use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::Name;
use splitbrain_spec::TargetSpec;
use splitbrain_store::exits::{Exit, Exits};
use splitbrain_store::node_logs::{LogFile, Logs, Quote};
use splitbrain_support::text;

use super::{
    CheckDef, CheckResult, Context, Evidence, Incident, Label, Listing, Rank, Role, ServerFailure,
};
use crate::judge::checks::Quoted;
use crate::judge::context::Processes;

pub(crate) static CRASH_FREE: CheckDef = CheckDef {
    name: "crash-free",
    role: Role::Server(ServerFailure::Crash),
    evidence: &[Evidence::CompleteRun, Evidence::VerifiedFaults],
    request: None,
    listing: Listing::IfNotValid,
    label: Label::Text("crash"),
    rank: |_, _| Rank::Exit,
    run,
};

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let Processes { exits, logs, .. } = context.processes;
    let target = &context.recorded.plan.target;
    let (finding, quoted) = check(target, exits, logs)?;
    let incident = |exit: &Exit| {
        let quoted = panic_line(target, exit, logs);
        Incident { sentence: sentence(exit, quoted.as_ref()), time: exit.time, quoted }
    };
    let incidents = exits.crashes().map(incident).collect();
    Some(CheckResult { quoted, incidents, ..CheckResult::new(def, finding) })
}

/// The finding, and the log line that explains the first crash.
fn check(target: &TargetSpec, exits: &Exits, logs: &Logs) -> Option<(Finding, Option<Quoted>)> {
    let violations = exits.crashes().count();
    let quoted = exits.crashes().next().and_then(|first| panic_line(target, first, logs));
    let (summary, validity) = match exits.crashes().next() {
        Some(first) => {
            let more = match violations - 1 {
                0 => String::new(),
                more => format!(", and {}", text::count(more, "more crash", "more crashes")),
            };
            // A line that the recipe knows has explained the crash already.
            let is_explained = quoted.as_ref().is_some_and(|it| it.log.is_error(&it.quote.text));
            let hint = target.first_id_hint(&first.node).filter(|_| violations == 1);
            let hint = hint.filter(|_| !is_explained).map(|hint| format!(". {hint}"));
            let (sentence, hint) = (sentence(first, quoted.as_ref()), hint.unwrap_or_default());
            let witness =
                Witness { sentence, operations: Vec::new(), arrows: Vec::new(), instead: None };
            (format!("{first}{more}{hint}"), Validity::Invalid { witness: Box::new(witness) })
        }
        None => {
            let unclear = exits.first_final()?;
            (unclear.to_string(), Validity::Unknown { reason: unclear.to_string() })
        }
    };
    Some((CRASH_FREE.finding(validity, summary, violations), quoted))
}

fn panic_line(target: &TargetSpec, exit: &Exit, logs: &Logs) -> Option<Quoted> {
    last_words(target, logs, (&exit.node, &exit.process), &exit.log)
}

/// The line that explains the exit of a node's process, among these bytes of its log.
pub(super) fn last_words(
    target: &TargetSpec,
    logs: &Logs,
    process: (&Name, &Option<String>),
    bytes: &Range<u64>,
) -> Option<Quoted> {
    let log = LogFile::all(target).into_iter().find(|it| (&it.node, &it.process) == process)?;
    let quote = logs.panic_line(&log, bytes)?;
    Some(Quoted { log, quote })
}

/// The quote comes early, because a terminal shows only the start of a long sentence.
fn sentence(exit: &Exit, quoted: Option<&Quoted>) -> String {
    let what = exit.failed_restart().unwrap_or_else(|| "crashed".into());
    let comma = if exit.uptime.is_some() { "," } else { "" };
    let head = format!("{} {what}{comma} at {} ({})", exit.subject(), exit.time, exit.status);
    with_quote(head, quoted)
}

pub(super) fn with_quote(head: String, quoted: Option<&Quoted>) -> String {
    let Some(Quoted { log, quote: Quote { number, text, .. } }) = quoted else { return head };
    let path = Path::new("nodes").join(log.path());
    format!("{head}: \"{text}\" ({}, line {number})", path.display())
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Time;
    use splitbrain_store::exits::{Cause, Reason};
    use splitbrain_store::node_logs::sample::{append, open};

    use super::*;
    use crate::synthetic;

    fn checked(exits: Vec<Exit>) -> Option<Finding> {
        let folder = tempfile::tempdir().unwrap();
        append(folder.path(), "n2/log", 0, "ready\n");
        let trace = "    frame\n".repeat(100);
        append(folder.path(), "n2/log", 4_000, &format!("panic: log too short\n{trace}"));
        let exits = Exits { exits, ..Exits::default() };
        check(&synthetic::consistent().plan.target, &exits, &open(folder.path()))
            .map(|(finding, _)| finding)
    }

    fn exit(cause: Cause) -> Exit {
        Exit {
            cause,
            log: 6..9_999,
            ..Exit::crash("n2".into(), Time(4_000_000_000), "exit code 2")
        }
    }

    #[test]
    fn a_crash_is_a_violation_that_quotes_the_panic() {
        let finding = checked(vec![exit(Cause::Restart), exit(Cause::Crash)]).unwrap();
        assert_eq!((&*finding.summary, finding.violations), ("n2 crashed (exit code 2)", 1));
        assert_eq!(
            finding.validity.witness().unwrap().sentence,
            "n2 crashed at 4.000 s (exit code 2): \"panic: log too short\" (nodes/n2/log, line 2)"
        );
        let failed = Exit { after: Some("kill".into()), ..exit(Cause::Crash) };
        let finding = checked(vec![failed, exit(Cause::Crash)]).unwrap();
        assert_eq!(finding.summary, "n2 did not come back after a kill, and 1 more crash");
    }

    #[test]
    fn an_excused_exit_is_no_finding_and_an_unclear_one_is_unknown() {
        let excused = vec![exit(Cause::Restart), exit(Cause::Fault(Reason::DiskError))];
        assert_eq!(checked(excused), None);
        let unclear = checked(vec![exit(Cause::Unclear("The machine was overloaded".into()))]);
        let reason = "n2 exited (exit code 2). The machine was overloaded".to_string();
        assert_eq!(unclear.unwrap().validity, Validity::Unknown { reason });
    }
}
