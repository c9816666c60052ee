//! The outcome in words: a label for the badge and a headline.

use std::collections::BTreeSet;

use splitbrain_checkers::convergence::Breach;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Function, Operation, Time};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::{Assumed, Check, Note, NoteKind};
use splitbrain_support::text;

use crate::explain::violations::Proof;
use crate::explain::{cause, story};
use crate::input::describe::end;
use crate::input::requests::Retries;
use crate::judge::checks::convergent::undone_deletes;
use crate::judge::checks::{CheckResult, Role, durable};
use crate::judge::outcome::{Excused, Outcome, Reason, Source, Status, unworded_reasons_if};
use crate::run_data::{Purpose, RunData};

/// Adds the label and the headline to a decided outcome, and words its violated checks.
pub fn explain(data: &RunData, decided: Outcome) -> Outcome {
    let reasons = worded(data, decided.reasons);
    let headline = match reasons.first() {
        Some(reason) => of_reason(data, reason),
        None => of_pass(data, decided.cap, &decided.excused),
    };
    let (label, headline) = headline.with_verdict(data, decided.cap);
    Outcome { label, headline, reasons, ..decided }
}

/// The reasons that the run would have if this verdict were both expected and observed.
pub fn reasons_if(data: &RunData, verdict: Kind, assumed: Option<Assumed>) -> Vec<Reason> {
    worded(data, unworded_reasons_if(data, verdict, assumed))
}

fn worded(data: &RunData, mut reasons: Vec<Reason>) -> Vec<Reason> {
    let is_violation = |it: &&mut Reason| (it.source, it.status) == (Source::Check, Status::Fail);
    for reason in reasons.iter_mut().filter(is_violation) {
        let Some(result) = data.result_named(&reason.name) else { continue };
        let is_of_loss = std::mem::take(&mut reason.is_of_loss);
        let anomaly = result.anomaly.filter(|_| !is_of_loss);
        reason.message = violation(data, &CheckResult { anomaly, ..result.clone() });
    }
    reasons
}

struct Headline {
    label: String,
    text: String,
    /// Whether the text states the observed CAP verdict.
    names_verdict: bool,
}

impl Headline {
    /// The label, and the text with a CP or AP verdict added unless it names it.
    fn with_verdict(self, data: &RunData, cap: Option<Kind>) -> (String, String) {
        let Headline { label, text, names_verdict } = self;
        match cap {
            Some(cap @ (Kind::CP | Kind::AP)) if !names_verdict => {
                let scope =
                    if data.cluster.faults.is_empty() { "" } else { " under partitions alone" };
                (label, format!("{text} (behaved {cap}{scope})"))
            }
            _ => (label, text),
        }
    }
}

impl RunData {
    /// The headline without what the checks and caveats above it state. `None` if nothing can be left out.
    pub fn short_headline(&self, counts_operations: bool) -> Option<String> {
        let outcome = &self.outcome;
        let Some(reason) = outcome.reasons.first() else {
            let extent = if counts_operations { extent(self) } else { String::new() };
            return Some(
                claim(self, outcome.cap, &outcome.excused, &extent)
                    .with_verdict(self, outcome.cap)
                    .1,
            );
        };
        let noun = match reason.source {
            Source::Check if reason.role() != Some(Role::Command) => "check",
            Source::Limit => "limit",
            _ => return None,
        };
        let has_row =
            self.result_named(&reason.name).is_none_or(|it| it.summary.contains(&reason.message));
        (reason.status == Status::Unknown && has_row)
            .then(|| format!("the {noun} `{}` is undecided", reason.name))
    }
}

/// The headline of a run that did not pass.
fn of_reason(data: &RunData, reason: &Reason) -> Headline {
    let Reason { source, name, status, message, .. } = reason;
    let result = data.result_named(name);
    let (label, text) = match (source, status) {
        (Source::Incomplete, _) => ("incomplete".into(), message.clone()),
        (Source::Fault, _) => ("fault not verified".into(), message.clone()),
        (Source::Responses, _) => ("no evidence".into(), message.clone()),
        (Source::Check, Status::Fail) => {
            (result.map(CheckResult::label).unwrap_or_default(), message.clone())
        }
        (Source::Check, _) if result.is_some_and(|it| it.role() == Role::Command) => {
            (String::new(), format!("the command {message}"))
        }
        (Source::Check, _) => (String::new(), format!("{name} is unknown: {message}")),
        (Source::Limit, Status::Fail) => {
            ("limit violated".into(), format!("limit {name} violated: {message}"))
        }
        (Source::Limit, _) => (String::new(), format!("limit {name}: {message}")),
        (Source::Verdict, Status::Fail) => ("not as expected".into(), message.clone()),
        (Source::Verdict, _) => (String::new(), message.clone()),
    };
    Headline { label, text, names_verdict: (*source, *status) == (Source::Verdict, Status::Fail) }
}

/// The headline of a run that passed.
fn of_pass(data: &RunData, cap: Option<Kind>, excused: &[Excused]) -> Headline {
    let mut headline = claim(data, cap, excused, &extent(data));
    if let Some(rate) = data.plan.lowered_totals().filter(|_| data.purpose == Purpose::Test) {
        headline.text += &format!(", at a rate lowered from {} to {}/s", rate.planned, rate.used);
    }
    headline
}

impl RunData {
    /// The excused violations, for a result that contains this run and does not show its headline.
    pub fn excused_note(&self) -> Option<Note> {
        let violated = Vec::from_iter(self.findings.iter().filter(|it| {
            it.validity.is_invalid()
                && it.role() != Role::Availability
                && self.outcome.excuse(&it.check).is_some()
        }));
        let mut names =
            Vec::from_iter(violated.iter().map(|it| format!("`{}`", self.shown_name(&it.check))));
        names.sort();
        names.dedup();
        let lost = violated.iter().filter(|it| counts_loss(it)).map(|it| it.lost_writes).max();
        let message = format!("excused: violations of {}", text::list(&names));
        // A repetition without a loss must not hide a later one that has it.
        (!names.is_empty()).then(|| match lost.and_then(|it| loss(self, it)) {
            Some(loss) => NoteKind::Excused.about("loss", format!("{message}, with {loss}")),
            None => NoteKind::Excused.about(&names.concat(), message),
        })
    }
}

/// ` in 973 operations`.
fn extent(data: &RunData) -> String {
    let operations = data.history.operations.iter().filter(|it| it.f != Function::ReplicaRead);
    format!(" in {}", text::count(operations.count(), "operation", "operations"))
}

/// What a pass shows. `extent` follows "no violations".
fn claim(data: &RunData, cap: Option<Kind>, excused: &[Excused], extent: &str) -> Headline {
    if data.purpose == Purpose::Measure {
        let (label, text) = match data.cost.as_ref().and_then(|cost| cost.choice) {
            Some(choice) => (choice.as_str().into(), choice.as_str().into()),
            None => (String::new(), "latency measured in every region".into()),
        };
        return Headline { label, text, names_verdict: false };
    }
    let label = cap.map(|cap| cap.to_string()).unwrap_or_default();
    let is_expected = |result: &CheckResult| {
        excused.iter().any(|excused| excused.check == result.check)
            && result.role() != Role::Availability
            && (result.role().is_model() || result.validity.is_invalid())
    };
    let is_excused = data.findings.iter().any(is_expected);
    let (text, names_verdict) = match (cap, &data.plan.workload.promise) {
        _ if is_excused && data.verdict.expected.is_none() => {
            (format!("no unexpected violations{extent}"), false)
        }
        _ if is_excused => (format!("{}, as expected", observed(data.verdict.kind)), true),
        (_, Some(invariant)) => (format!("invariant holds: {invariant}"), false),
        (Some(cap), None) => (format!("{}, no violations{extent}", observed(cap)), true),
        (None, None) if data.plan.workload.clients == 0 => {
            ("no crash or outage; the run had no clients, so no data was checked".into(), false)
        }
        (None, None) => (format!("no violations{extent}"), false),
    };
    let excused_losses =
        data.findings.iter().filter(|result| is_expected(result) && counts_loss(result));
    let text = match excused_losses.map(|it| it.lost_writes).max().and_then(|it| loss(data, it)) {
        Some(loss) if data.plan.workload.loss_allowance().is_none() => {
            format!("{text}; allowed: {loss} in conflicts")
        }
        Some(loss) => format!("{text}; allowed: {loss}"),
        None => match data.plan.workload.lossy_model() {
            Some(model) => format!("{text}; allowed: lost writes (`{}`)", model.as_str()),
            None => text,
        },
    };
    let text = match data.replicas.as_ref().filter(|_| data.replicas_differ()) {
        Some(replicas) => {
            format!("{text}; allowed: replicas diverged: {}", replicas.answers.differing_nodes())
        }
        None => text,
    };
    let text = match data.plan.hidden_loss() {
        Some(loss) => format!("{text}; not checked: {loss}"),
        None => text,
    };
    let command =
        data.result(Role::Command).map(|result| format!("the command {}", result.summary));
    let (text, names_verdict) = match command {
        Some(command) if data.plan.workload.checks.is_empty() => (command, false),
        Some(command) => (format!("{text}, and {command}"), names_verdict),
        None => (text, names_verdict),
    };
    Headline { label, text, names_verdict }
}

/// The verdict, with what was observed if its name does not say that.
fn observed(verdict: Kind) -> &'static str {
    match verdict {
        Kind::CHalts => "consistent but unavailable in a partition",
        Kind::Mixed => "not linearizable, with writes on one side only (mixed)",
        Kind::Neither => "not linearizable and not always available (neither)",
        other => other.as_str(),
    }
}

fn counts_loss(result: &CheckResult) -> bool {
    let counts_removes = matches!(result.def.request, Some(Check::Convergent | Check::Durable));
    result.shows_loss() || counts_removes && result.validity.is_invalid()
}

/// This many lost updates in words, and the undone removes of sets, which do not count among them. `None` if
/// nothing was discarded.
fn loss(data: &RunData, updates: usize) -> Option<String> {
    let finals = data.convergence.as_ref();
    let deletes = finals.map_or(0, |it| undone_deletes(&data.plan, it).count());
    let breaches = finals.into_iter().flat_map(|it| &it.breaches);
    let removes = breaches.filter(|it| matches!(it, Breach::Resurrected { .. })).count() - deletes;
    let losses = data.replicas.iter().flat_map(|it| &it.losses);
    // Only `durable` counts the increments.
    let counters = losses.filter(|loss| loss.write.is_none() && updates == 0).count();
    let mut parts = Vec::new();
    for (count, noun, verb) in [
        (deletes, "deleted key", "came back"),
        (updates.saturating_sub(deletes), "acknowledged write", "lost"),
        (removes, "removed element", "came back"),
        (counters, "counter", "lost increments"),
    ] {
        if count > 0 {
            parts.push(format!("{} {verb}", text::count(count, noun, &format!("{noun}s"))));
        }
    }
    (!parts.is_empty()).then(|| format!("{}{}", durable::at_least(&data.plan), parts.join(", ")))
}

/// A violated check as a headline.
fn violation(data: &RunData, result: &CheckResult) -> String {
    let (summary, after) = (&result.summary, after_faults(data, result));
    let lost = loss(data, result.lost_writes).filter(|_| counts_loss(result)).unwrap_or_default();
    let has_model = data.findings.iter().any(|it| it.role().is_model());
    if let Some(repeated) =
        result.repeated.as_ref().filter(|_| data.plan.workload.promise.is_none())
    {
        return format!("{}{after}{}", repeated.summary(), retries(data, result));
    }
    match (result.role(), &data.plan.workload.promise) {
        (Role::Server(_), _) => summary.clone(),
        (Role::Command, _) => match &result.assertion {
            Some(assertion) => format!("the command {summary}: \"{assertion}\""),
            None => format!("the command {summary}"),
        },
        (Role::Convergence, _) if result.anomaly.is_some() => {
            let nodes = data
                .replicas
                .as_ref()
                .filter(|_| !result.shows_invention())
                .map(|it| it.answers.differing_nodes());
            let summary = nodes.as_ref().unwrap_or(summary);
            format!("{}{after}: {summary}{}", result.label(), retries(data, result))
        }
        // Only the workload's author can state an invariant. A data type's default check is no
        // promise that the database made.
        (role, Some(invariant)) if role.is_model() || !lost.is_empty() && !has_model => {
            format!("invariant violated{after}: \"{invariant}\" does not hold")
        }
        _ if !lost.is_empty() && loss_may_need_no_fault(data) => lost,
        _ if !lost.is_empty() => format!("{lost}{after}"),
        _ => stale_reads(data, result, &after).unwrap_or_else(|| {
            let example = common_name(result).unwrap_or_default();
            format!("{}{after}: {summary}{example}{}", result.label(), retries(data, result))
        }),
    }
}

fn loss_may_need_no_fault(data: &RunData) -> bool {
    may_be_early_race(data) || super::violations::has_early_loss(data) || has_early_conflict(data)
}

/// Whether a write that was acknowledged before the first fault lost a conflict.
fn has_early_conflict(data: &RunData) -> bool {
    let first_fault = data.cluster.healthy_until();
    let mut early = data.history.operations.iter().filter(|it| end(it) < first_fault);
    let found = &data.durability;
    // With any other loss, the fault may have taken the write, and left an older value.
    found.has_only_conflicts() && early.any(|it| found.conflicts.contains(&it.index))
}

/// Whether a violation before the first fault can explain a loss too: one that is only inferred, as from wrong
/// balances, or one under the user's own client.
fn may_be_early_race(data: &RunData) -> bool {
    let workload = &data.plan.workload;
    let may_race = workload.data_type.properties().infers_loss || workload.shell.is_some();
    may_race && story::model_violated_before_faults(data).is_some()
}

/// `, including write skew`, if the summary has only Adya's name for the anomaly of the counterexample.
fn common_name(result: &CheckResult) -> Option<String> {
    let name = story::anomaly(result.validity.witness()?)?;
    let is_named =
        result.summary.to_lowercase().replace('-', " ").contains(&name.replace('-', " "));
    (!is_named).then(|| format!(", including {name}"))
}

/// `, with 31 retries`, if the workload's retries may explain the violation.
fn retries(data: &RunData, result: &CheckResult) -> String {
    let may_explain = result.shows_invention() || result.counts_twice;
    let retries = Retries::of(data).filter(|it| it.total > 0 && may_explain);
    retries
        .map_or(String::new(), |it| format!(", with {}", text::count(it.total, "retry", "retries")))
}

/// `stale reads at n3, up to 7.7 s old`, if the counterexample of linearizability has one.
fn stale_reads(data: &RunData, result: &CheckResult, after: &str) -> Option<String> {
    let witness = result.validity.witness().filter(|_| result.role() == Role::LINEARIZABILITY)?;
    let stale = Vec::from_iter(data.diagnosis.violations.iter().filter_map(|it| match it.proof {
        Proof::Stale { read, age, .. } => Some((&data.answered().operations[read], age)),
        _ => None,
    }));
    stale.iter().find(|(read, _)| witness.operations.iter().any(|it| it.index == read.index))?;
    let age = text::duration(stale.iter().map(|it| it.1).max().filter(|it| !it.is_zero())?);
    let place = place_of_reads(data, stale.iter().map(|it| it.0));
    Some(match stale.len() {
        1 => format!("a stale read{place}{after}, {age} old"),
        _ => format!("stale reads{place}{after}, up to {age} old"),
    })
}

/// ` at n3`, or ` at clients of n2 and n3` unless every server is known. Empty if the nodes only revealed that
/// another one had acknowledged writes without a majority.
fn place_of_reads<'r>(
    data: &RunData,
    reads: impl Iterator<Item = &'r Operation> + Clone,
) -> String {
    let nodes = BTreeSet::from_iter(reads.clone().filter_map(|it| it.node.as_ref()));
    let culprits = cause::writers_without_majority(data);
    let are_innocent = !culprits.is_empty() && nodes.iter().any(|it| !culprits.contains(it));
    if nodes.is_empty() || are_innocent {
        return String::new();
    }
    let names = match nodes.len() {
        ..=3 => text::list(&Vec::from_iter(nodes)),
        count => format!("{count} nodes"),
    };
    match reads.clone().all(|it| data.actor(it).server().is_some()) {
        true => format!(" at {names}"),
        false if reads.clone().count() == 1 => format!(" at a client of {names}"),
        false => format!(" at clients of {names}"),
    }
}

/// ` after a power cut`: the node faults that began before the counterexample ended. Partitions are
/// left to the CAP verdict. Empty if the check was already violated before any fault.
fn after_faults(data: &RunData, finding: &Finding) -> String {
    let operations = finding.validity.witness().into_iter().flat_map(|it| &it.operations);
    let end = operations.map(|it| it.complete.unwrap_or(it.invoke)).max().unwrap_or(Time::MAX);
    let earlier = data.cluster.faults.iter().filter(|fault| fault.commanded <= end);
    let kinds: Vec<&str> = earlier.map(|fault| fault.fault.as_str()).collect();
    let Some(&first) = kinds.first() else { return String::new() };
    if story::needs_no_fault(data, &finding.check) {
        return String::new();
    }
    let is_partitioned =
        data.cluster.windows.iter().any(|it| !it.cut.is_empty() && it.commanded <= end);
    if is_partitioned || kinds.iter().any(|kind| *kind != first) {
        return " after a fault".into();
    }
    let noun = match first {
        "power-cut" => "power cut".into(),
        "kill" | "pause" | "restart" => first.into(),
        "pause-clients" => "client pause".into(),
        "admin" => "maintenance operation".into(),
        "member" => "membership change".into(),
        "upgrade" => "node upgrade".into(),
        other => format!("{other} fault"),
    };
    // A count would suggest that the violation needs all of them.
    format!(" after a {noun}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explain::violations::{Timing, Violation, ViolationKind};
    use crate::synthetic;

    #[test]
    fn faults_are_not_blamed_for_stale_reads_that_began_without_them() {
        let mut data = synthetic::stale_reads();
        data.cluster.faults = vec![crate::synthetic::cost::slow(0, 5)];
        let mut headline = |time, timing| {
            let proof = Proof::Stale { read: 0, missed: 0, age: Default::default(), behind: 1 };
            let kind = ViolationKind::StaleRead;
            data.diagnosis.violations = vec![Violation { kind, time, timing, node: None, proof }];
            violation(&data, data.result(Role::LINEARIZABILITY).unwrap())
        };
        assert!(headline(Time::MAX, Timing::During(0)).starts_with("not linearizable after "));
        assert!(headline(Time(0), Timing::Healthy).starts_with("not linearizable: "));
    }

    #[test]
    fn a_loss_violates_the_promise_only_if_no_model_decides_it() {
        let mut data = synthetic::lost_writes();
        data.plan.workload.promise = Some("orders are kept".into());
        let loss = data.findings.iter().find(|it| counts_loss(it)).unwrap().clone();
        assert!(violation(&data, &loss).ends_with("writes lost"));
        data.findings.retain(|it| !it.role().is_model());
        assert!(violation(&data, &loss).ends_with("\"orders are kept\" does not hold"));
    }

    #[test]
    fn faults_are_not_blamed_for_a_conflict_that_preceded_them() {
        let mut data = synthetic::lost_writes();
        data.cluster.faults = vec![synthetic::cost::slow(0, 5)];
        data.cluster.faults[0].commanded = data.cluster.windows[0].commanded;
        let loss = data.findings.iter().find(|it| counts_loss(it)).unwrap().clone();
        let operations = &data.history.operations;
        let [early, late] = [operations[0].index, operations[operations.len() - 1].index];
        for (write, is_conflict, names_fault) in
            [(early, true, false), (late, true, true), (early, false, true)]
        {
            data.durability.lost_writes = vec![write];
            data.durability.conflicts = is_conflict.then_some(write).into_iter().collect();
            assert_eq!(violation(&data, &loss).contains(" after "), names_fault, "{write}");
        }
    }

    #[test]
    fn a_pass_states_a_lowered_rate() {
        let mut data = synthetic::consistent();
        assert!(!of_pass(&data, None, &[]).text.contains("lowered"));
        data.plan.workload.rate = Some(2.0);
        data.plan.workload.load.policy = splitbrain_spec::RatePolicy::LoweredFrom(50.0);
        let [planned, used] = [50.0, 2.0].map(|rate| data.plan.total_rate(rate));
        let text = of_pass(&data, None, &[]).text;
        assert!(text.ends_with(&format!("lowered from {planned} to {used}/s")), "{text}");
        let warning = data.plan.lowered_rate_warning().unwrap();
        assert!(warning.contains(&format!("`--rate {planned}`")), "{warning}");
    }
}
