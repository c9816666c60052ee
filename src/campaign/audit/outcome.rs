//! The outcome of an audit, from the outcomes of its runs. The rules are those of a single run.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use splitbrain_analysis::explain::cause::unexpected_verdict;
use splitbrain_analysis::unknown::Cause::UntestedSchedule;
use splitbrain_analysis::{
    Excused, FailureCause, Outcome, Reason, Role, Source, Status, of_verdict,
};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::Assumed;
use splitbrain_support::text;

use super::battery::{CLEAN_PARTITIONS, FaultClass, Schedule};
use super::result::{Anomaly, Cause, ScheduleResult, describe, is_of_clients};
use super::scorecard::Subject;

/// The `name` of the reason that is about the CAP verdict. All others are named after their schedule.
pub const VERDICT: &str = "verdict";
/// The headline counts the schedules with an anomaly if there are more than this.
const NAMED: usize = 3;
const UNTESTED: &str = "no schedule was tested";

/// The CAP verdict or `Inconclusive`, with the reason.
///
/// Availability comes from the clean partitions. Any network schedule can violate consistency, and a
/// consistent verdict requires all that the target supports.
pub fn cap(results: &[ScheduleResult]) -> (Kind, String) {
    if !results.is_empty() && results.iter().all(ScheduleResult::is_for_services) {
        return (Kind::Inconclusive, "the target has no driver".into());
    }
    if results.iter().any(ScheduleResult::has_own_checks) {
        return (Kind::Inconclusive, "a Maelstrom workload has only its own checks".into());
    }
    let Some(clean) = results.iter().find(|result| result.name == CLEAN_PARTITIONS) else {
        return (Kind::Inconclusive, "the network class was not selected".into());
    };
    let measured = clean.run.as_ref().and_then(|run| Some((run.outcome.cap?, &run.cap_reason)));
    let Some((kind, reason)) = measured else {
        let reason = clean.run.as_ref().map(|run| &*run.cap_reason);
        let reason = reason.or(clean.gap().map(|(_, reason)| reason));
        return (Kind::Inconclusive, reason.unwrap_or_default().into());
    };
    if !matches!(kind, Kind::CP | Kind::CHalts | Kind::SingleCopy) {
        return (kind, reason.clone());
    }
    let network = || results.iter().filter(|result| result.class == FaultClass::Network);
    let is_inconsistent =
        |it: &&ScheduleResult| it.anomalies().iter().any(|it| it.is_inconsistency());
    let violated = names(network().filter(is_inconsistent));
    // A crash ends a run before its checks are decided.
    let is_undecided =
        |it: &&ScheduleResult| it.is_open() || it.anomalies().contains(&Anomaly::Crash);
    let undecided = names(network().filter(is_undecided));
    match (violated.is_empty(), undecided.is_empty()) {
        (false, _) => (
            Kind::Neither,
            format!("{kind} with clean partitions, but {violated} violated consistency"),
        ),
        (_, false) => (
            Kind::Inconclusive,
            format!("{kind} with clean partitions, but {undecided} did not finish with a result"),
        ),
        _ => (kind, reason.clone()),
    }
}

fn names<'r>(results: impl Iterator<Item = &'r ScheduleResult>) -> String {
    text::list(&results.map(|result| &result.name).collect::<Vec<_>>())
}

pub fn decide(results: &[ScheduleResult], subject: &Subject) -> Outcome {
    let expected = &subject.expected[..];
    let (kind, why) = cap(results);
    let matching = if expected.contains(&kind) { &[kind][..] } else { expected };
    let (mut reasons, mut excused) = (Vec::new(), Vec::<Excused>::new());
    let mut has_diverged = false;
    for result in results {
        for reason in reasons_of(result, subject.only.contains(&result.class)) {
            match rule(matching, kind, result, reason) {
                Ok(_) if excused.last().is_some_and(|last| last.check == result.name) => {}
                Ok(expected) => {
                    let why = format!("{expected} was expected");
                    excused.push(Excused { check: result.name.clone(), why });
                }
                Err(reason) => {
                    has_diverged |= (reason.role(), reason.status)
                        == (Some(Role::Convergence), Status::Fail)
                        && result.anomalies().contains(&Anomaly::NotConvergent);
                    let message = describe(&reason);
                    reasons.push(Reason { name: result.name.clone(), message, ..reason });
                }
            }
        }
    }
    let why = UntestedSchedule.doubt(why);
    if let Some(mut reason) = of_verdict(expected, kind, measures_cap(results), why, None) {
        let clean = results.iter().filter(|it| it.name == CLEAN_PARTITIONS).flat_map(|it| &it.run);
        let own = clean.filter_map(|run| run.outcome.next_step()).next();
        reason.next_step = reason.next_step.map(|general| own.map_or(general, String::from));
        reasons.push(reason);
    }
    if reasons.is_empty() && results.iter().all(|result| result.gap().is_some()) {
        let doubt = UntestedSchedule.doubt(UNTESTED);
        reasons.push(Reason::unknown(Source::Verdict, VERDICT, doubt, None));
    }
    reasons.sort_by_key(|reason| Reverse(reason.status));
    // Several checks of a schedule may report the same loss.
    reasons.dedup();
    let status = reasons.first().map_or(Status::Pass, |reason| reason.status);
    let cap = (kind != Kind::Inconclusive).then_some(kind);
    // Divergence is what fails a store whose stale reads and lost writes were expected.
    let first = (has_diverged && !excused.is_empty()).then_some(Anomaly::NotConvergent);
    let worst = first.or(results.iter().flat_map(ScheduleResult::anomalies).min().copied());
    let label = match (status, worst) {
        (Status::Fail, Some(anomaly)) => anomaly.as_str().into(),
        (Status::Pass, _) => cap.map(|cap| cap.to_string()).unwrap_or_default(),
        _ => String::new(),
    };
    let mut headline = headline(results, cap, expected, &reasons, first);
    subject.stopped.iter().for_each(|why| headline += &format!("; {why}"));
    let cause = cause(results, &reasons);
    Outcome { status, label, headline, cap, reasons, excused, cause }
}

/// That of the first failure.
fn cause(results: &[ScheduleResult], reasons: &[Reason]) -> Option<FailureCause> {
    let first = reasons.first().filter(|it| it.status == Status::Fail)?;
    if first.source == Source::Verdict {
        return Some(unexpected_verdict("the system under test"));
    }
    let cause = results.iter().find_map(|it| it.cause_of(first))?;
    Some(FailureCause { text: with_schedule(&cause.text, reasons), ..cause })
}

/// Says which schedule the cause is about, if others have failed too.
fn with_schedule(cause: &str, reasons: &[Reason]) -> String {
    let mut failed = reasons.iter().filter(|it| it.status == Status::Fail).map(|it| &it.name);
    match failed.next().filter(|first| failed.any(|it| it != *first)) {
        Some(first) => format!("{cause} This concerns `{first}`."),
        None => cause.into(),
    }
}

/// The reasons of its run, except those about the run's own CAP verdict, and why it was not tested if
/// the run does not say so. `is_requested`: `--only` selected its class.
fn reasons_of(result: &ScheduleResult, is_requested: bool) -> Vec<Reason> {
    let of_run = || result.run.iter().flat_map(|run| &run.outcome.reasons);
    let is_explained = of_run().any(|reason| reason.source != Source::Limit);
    let is_due = result.is_open() || is_requested && result.unsupported_by_host;
    let gap = result.gap().filter(|_| is_due && !is_explained).map(|(_, why)| {
        Reason::unknown(Source::Incomplete, &result.name, UntestedSchedule.doubt(why), None)
    });
    of_run().filter(|reason| reason.source != Source::Verdict).cloned().chain(gap).collect()
}

/// The expected verdict that excuses a reason, or what remains of the reason.
fn rule(
    expected: &[Kind],
    observed: Kind,
    result: &ScheduleResult,
    reason: Reason,
) -> Result<Kind, Reason> {
    let Some(run) = result.run.as_ref().filter(|_| is_of_clients(&reason)) else {
        return Err(reason);
    };
    if let Some(assumed) = Assumed::weakest(expected) {
        let remaining =
            run.unexcused.get(&assumed).into_iter().flatten().find(|it| it.name == reason.name);
        return remaining.cloned().map_or(Ok(assumed.kind()), Err);
    }
    let is_waived = expected.contains(&observed) && reason.is_waived_by(observed);
    if is_waived { Ok(observed) } else { Err(reason) }
}

fn measures_cap(results: &[ScheduleResult]) -> bool {
    let is_attempted = |it: &ScheduleResult| !matches!(it.gap(), Some((Cause::Unsupported, _)));
    !results.iter().any(ScheduleResult::has_own_checks)
        && results.iter().any(|result| result.name == CLEAN_PARTITIONS && is_attempted(result))
}

fn alternatives(expected: &[Kind]) -> String {
    expected.iter().map(|kind| kind.as_str()).collect::<Vec<_>>().join(" or ")
}

/// `CP under network faults; stale reads after a leadership transfer`.
fn headline(
    results: &[ScheduleResult],
    cap: Option<Kind>,
    expected: &[Kind],
    reasons: &[Reason],
    first: Option<Anomaly>,
) -> String {
    let verdict = cap.map(|cap| {
        let name = if cap == Kind::Neither { "neither CP nor AP" } else { cap.as_str() };
        let expectation = match expected {
            [] => String::new(),
            _ if expected.contains(&cap) => ", as expected".into(),
            _ => format!(" (expected {})", alternatives(expected)),
        };
        format!("{name} under network faults{expectation}")
    });
    let mut parts: Vec<String> = verdict.into_iter().collect();
    let limit = reasons.iter().find(|reason| reason.source == Source::Limit);
    let mut findings = anomalies(results, first);
    findings.extend(limit.map(|limit| format!("{} in {}", limit.message, limit.name)));
    let untested = results.iter().filter(|result| result.gap().is_some()).count();
    let schedules = |count| text::count(count, "schedule", "schedules");
    match results.len() - untested {
        0 => parts.push(UNTESTED.into()),
        tested if findings.is_empty() => {
            let rest =
                if untested > 0 { format!(", {untested} not tested") } else { String::new() };
            parts.push(format!("no violations in {}{rest}", schedules(tested)));
        }
        _ => parts.extend(findings),
    }
    parts.extend(beyond_host(results));
    parts.join("; ")
}

/// `this host cannot run the disk class and membership-change`.
fn beyond_host(results: &[ScheduleResult]) -> Option<String> {
    let mut names = Vec::new();
    for class in results.chunk_by(|a, b| a.class == b.class) {
        let blocked = class.iter().filter(|result| result.unsupported_by_host);
        let blocked: Vec<String> = blocked.map(|result| result.name.clone()).collect();
        match !blocked.is_empty() && class.iter().all(|it| it.gap().is_some() && !it.is_open()) {
            true => names.push(format!("the {} class", class[0].class.as_str())),
            false => names.extend(blocked),
        }
    }
    (!names.is_empty()).then(|| format!("this host cannot run {}", text::list(&names)))
}

/// A phrase for each kind of anomaly that is the worst of some schedule. `first` counts as the worst of all.
fn anomalies(results: &[ScheduleResult], first: Option<Anomaly>) -> Vec<String> {
    let mut occasions: BTreeMap<Anomaly, Vec<&str>> = BTreeMap::new();
    for result in results {
        if let Some(worst) = result.anomalies().iter().min_by_key(|it| Some(**it) != first) {
            // Stale reads that need no fault may come with a loss or a divergence that does.
            let needs_no_fault = matches!(worst, Anomaly::StaleReads | Anomaly::NotLinearizable)
                && result.run.as_ref().is_some_and(|run| run.failed_before_faults);
            let when = match needs_no_fault {
                true => "before any fault",
                false => Schedule::named(&result.name).map_or(&*result.name, |it| it.when),
            };
            occasions.entry(*worst).or_default().push(when);
        }
    }
    let phrase = |(anomaly, mut when): (Anomaly, Vec<&str>)| match when.len() {
        ..=NAMED => {
            when.dedup();
            format!("{} {}", anomaly.as_str(), text::list(&when))
        }
        count => format!("{} in {count} schedules", anomaly.as_str()),
    };
    let leading = first.and_then(|it| occasions.remove_entry(&it));
    leading.into_iter().chain(occasions).map(phrase).collect()
}
