//! The outcome in words: a label for the badge and a headline.

use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Function, Time};
use splitbrain_checkers::verdict::Kind;

use super::{ERROR_FREE, Excused, Reason, SERVER_CHECKS, Source, Status, is_model};
use crate::analysis::{COMMAND, Purpose, RECOVERS, RunData, durable};
use crate::spec::Check;
use crate::support::text;

/// Label and headline of a run that did not pass.
pub fn of_reason(data: &RunData, reason: &Reason) -> (String, String) {
    let Reason { source, name, status, message } = reason;
    let (label, headline) = match (source, status) {
        (Source::Incomplete, _) => ("incomplete".into(), message.clone()),
        (Source::Fault, _) => ("fault not verified".into(), message.clone()),
        (Source::Responses, _) => ("no evidence".into(), message.clone()),
        (Source::Check, Status::Fail) => {
            let finding = data.findings.iter().find(|finding| finding.check == *name);
            (finding.map(|finding| label(data, finding)).unwrap_or_default(), message.clone())
        }
        (Source::Check, _) if name == COMMAND => (String::new(), format!("the command {message}")),
        (Source::Check, _) => (String::new(), format!("{name} is unknown: {message}")),
        (Source::Limit, Status::Fail) => {
            ("limit violated".into(), format!("limit {name} violated: {message}"))
        }
        (Source::Limit, _) => (String::new(), format!("limit {name}: {message}")),
        (Source::Verdict, Status::Fail) => ("not as expected".into(), message.clone()),
        (Source::Verdict, _) => (String::new(), message.clone()),
    };
    (label, headline)
}

/// Label and headline of a run that passed.
pub fn of_pass(data: &RunData, cap: Option<Kind>, excused: &[Excused]) -> (String, String) {
    if data.purpose == Purpose::Measure {
        return match data.cost.as_ref().and_then(|cost| cost.choice) {
            Some(choice) => (choice.as_str().into(), choice.as_str().into()),
            None => (String::new(), "latency measured in every region".into()),
        };
    }
    let label = cap.map(|cap| cap.to_string()).unwrap_or_default();
    let operations = data.history.operations.iter().filter(|it| it.f != Function::ReplicaRead);
    let operations = text::count(operations.count(), "operation", "operations");
    let is_expected = |finding: &Finding| {
        excused.iter().any(|excused| excused.check == finding.check)
            && finding.check != "available"
            && !durable::is_advisory(&data.plan, finding)
    };
    let is_excused = data.findings.iter().any(is_expected);
    let headline = match (cap, &data.plan.workload.promise) {
        _ if is_excused => format!("{}, as expected", data.verdict.kind),
        (_, Some(invariant)) => format!("invariant holds: {invariant}"),
        (Some(cap), None) => format!("{cap}, no violations in {operations}"),
        (None, None) => format!("no violations in {operations}"),
    };
    let command = data.findings.iter().find(|finding| finding.check == COMMAND);
    match command.map(|finding| format!("the command {}", finding.summary)) {
        Some(command) if data.plan.workload.checks.is_empty() => (label, command),
        Some(command) => (label, format!("{headline}, and {command}")),
        None => (label, headline),
    }
}

/// Adds a CP or AP verdict to a headline that does not name it.
pub fn with_verdict(data: &RunData, headline: String, cap: Option<Kind>) -> String {
    let is_named = |cap: Kind| headline.split([' ', ',']).any(|word| word == cap.as_str());
    match cap {
        Some(cap @ (Kind::CP | Kind::AP)) if !is_named(cap) => {
            let scope = if data.faults.is_empty() { "" } else { " under partitions alone" };
            format!("{headline} (behaved {cap}{scope})")
        }
        _ => headline,
    }
}

fn label(data: &RunData, finding: &Finding) -> String {
    match finding.check.as_str() {
        _ if lost_writes(data, finding).is_some() => "writes lost".into(),
        ERROR_FREE => "error in log".into(),
        RECOVERS => "no recovery".into(),
        COMMAND => "command failed".into(),
        check if SERVER_CHECKS.contains(&check) => "crash".into(),
        check if is_adjective(data, check) => format!("not {check}"),
        check => format!("{check} violated"),
    }
}

/// How many acknowledged writes the finding shows to be lost.
pub fn lost_writes(data: &RunData, finding: &Finding) -> Option<usize> {
    let lost = match finding.check.as_str() {
        "durable" => finding.violations,
        "convergent" => data.convergence.as_ref()?.lost.len(),
        _ => 0,
    };
    (lost > 0 && finding.validity.is_invalid()).then_some(lost)
}

/// A violated check as a headline.
pub fn violation(data: &RunData, finding: &Finding) -> String {
    let Finding { check, summary, .. } = finding;
    if SERVER_CHECKS.contains(&check.as_str()) {
        return summary.clone();
    }
    if check == COMMAND {
        return format!("the command {summary}");
    }
    let after = after_faults(data, finding);
    if let Some(lost) = lost_writes(data, finding) {
        let writes = text::count(lost, "acknowledged write", "acknowledged writes");
        return format!("{writes} lost{after}");
    }
    // Only the workload's author can state an invariant. A data type's default check is no
    // promise that the database made.
    match &data.plan.workload.promise {
        Some(invariant) if is_model(finding) => format!("invariant violated{after}: {invariant}"),
        _ => format!("{}{after}: {summary}", label(data, finding)),
    }
}

/// Whether `not <check>` reads as English.
fn is_adjective(data: &RunData, check: &str) -> bool {
    let is_level = |it: &Check| matches!(it, Check::Isolation(_)) && it.as_str() == check;
    ["linearizable", "convergent", "durable"].contains(&check)
        || (check.ends_with("serializable") && data.plan.workload.checks.iter().any(is_level))
}

/// ` after a power cut`: the node faults that began before the counterexample ended. Partitions are
/// left to the CAP verdict.
fn after_faults(data: &RunData, finding: &Finding) -> String {
    let operations = finding.validity.witness().into_iter().flat_map(|it| &it.operations);
    let end = operations.map(|it| it.complete.unwrap_or(it.invoke)).max().unwrap_or(Time::MAX);
    let earlier = data.faults.iter().filter(|fault| fault.commanded <= end);
    let kinds: Vec<&str> = earlier.map(|fault| fault.fault.as_str()).collect();
    let Some(&first) = kinds.first() else { return String::new() };
    let is_partitioned = data.partitions.iter().any(|it| !it.cut.is_empty() && it.commanded <= end);
    if is_partitioned || kinds.iter().any(|kind| *kind != first) {
        return " after several faults".into();
    }
    let noun = match first {
        "power-cut" => "power cut".into(),
        "kill" | "pause" | "restart" => first.into(),
        "admin" => "maintenance operation".into(),
        "member" => "membership change".into(),
        other => format!("{other} fault"),
    };
    match kinds.len() {
        1 => format!(" after a {noun}"),
        count => format!(" after {count} {noun}s"),
    }
}
