//! `crash-states`: the servers recover from every tested state that a power cut could have left.

#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod words;

use splitbrain_checkers::finding::{Validity, Witness};
use splitbrain_store::crash_states::{CrashSearch, FailedState, Symptom};
use splitbrain_store::exit_rules::is_signalled;
use splitbrain_support::text;

use super::crash_free::last_words;
use super::{CheckDef, CheckResult, Context, Evidence, Label, Listing, Rank, Role, ServerFailure};
use crate::judge::outside_files;
use crate::unknown::{Cause, Doubt};

pub(crate) static CRASH_STATES: CheckDef = CheckDef {
    name: "crash-states",
    role: Role::Server(ServerFailure::CrashState),
    evidence: &[Evidence::CompleteRun],
    request: None,
    listing: Listing::IfChecked,
    label: Label::Text("not crash-safe"),
    // A violation in the history precedes the search, whose state may only inherit it.
    rank: |_, _| Rank::Exit,
    run,
};

const REFUSAL: &str = "the servers refused a state that followed a disk error";

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let recorded = context.recorded;
    if !recorded.plan.workload.searches_crash_states() {
        return None;
    }
    let Some(search) = &recorded.crash_search else {
        let why = "no state was tested, because the run had failed or a node was unhealthy";
        return Some(CheckResult::unknown(def, Cause::UnhealthyNode.doubt(why)));
    };
    // Such files keep their newest contents in every state, which can hide a failure or cause one.
    let outside = outside_files::unverified(&recorded.outside_files);
    if let Some(doubt) = outside.map(|it| Cause::OutsideData.doubt(it)).or_else(|| doubt(search)) {
        return Some(CheckResult::unknown(def, doubt));
    }
    let Some(state) = &search.failure else {
        return Some(CheckResult::new(def, def.finding(Validity::Valid, coverage(search), 0)));
    };
    let quoted = match &state.symptom {
        Symptom::Exit(exit) => {
            let (target, logs) = (&recorded.plan.target, &context.processes.logs);
            last_words(target, logs, (&exit.node, &exit.process), &exit.log)
        }
        _ => None,
    };
    let sentence = words::counterexample(state, quoted.as_ref());
    let witness = Witness { sentence, operations: Vec::new(), arrows: Vec::new(), instead: None };
    let validity = Validity::Invalid { witness: Box::new(witness) };
    let result = CheckResult::new(def, def.finding(validity, words::summary(state), 1));
    Some(CheckResult { quoted, crash_state: Some(Box::new(state.clone())), ..result })
}

/// Why the search shows neither a failure nor its absence.
fn doubt(search: &CrashSearch) -> Option<Doubt> {
    if let Some(state) = &search.failure {
        return doubt_of_failure(state);
    }
    if let Some(symptom) = &search.unserved {
        let why =
            format!("no state was tested, because without any crash {}", words::symptom(symptom));
        return Some(Cause::FailingRequests.doubt(why));
    }
    if search.tested_states == 0 {
        return Some(match search.record_ended {
            _ if !search.refusals.is_empty() => Cause::DamagedNode.doubt(REFUSAL),
            Some(_) => Cause::LargeObjects.doubt("a node's files are too large to be recorded"),
            None => Cause::OutsideData
                .doubt("the servers made no call that changes their data directories"),
        });
    }
    let why = format!("it may have missed files outside `{{data}}`: {}", search.untraced.as_ref()?);
    Some(Cause::UnverifiedFault(None).doubt(why))
}

fn doubt_of_failure(state: &FailedState) -> Option<Doubt> {
    let (cause, why) = match &state.symptom {
        Symptom::Exit(exit) if is_signalled(exit) => {
            (Cause::BusyHost, "The signal did not come from splitbrain")
        }
        Symptom::StuckDriver => (Cause::FailingRequests, "That says nothing about the servers"),
        Symptom::NoService { .. } | Symptom::Disagreement { .. } if state.pulse.is_weak() => {
            (Cause::BusyHost, "The host was overloaded")
        }
        _ => return None,
    };
    Some(cause.doubt(format!("{}. {why}", words::counterexample(state, None))))
}

/// `48 of 212 states, at 31 of 32 crash points`.
fn coverage(search: &CrashSearch) -> String {
    let of = |tested: usize, all: usize, noun: &str| {
        format!(
            "{} of {}",
            text::thousands(tested as u64),
            text::count(all, noun, &format!("{noun}s"))
        )
    };
    let states = of(search.tested_states, search.states, "state");
    let points = of(search.tested_points.len(), search.points.len(), "crash point");
    let limit = search.record_ended.map(|time| format!("; the record was full at {time}"));
    let refusal = search.refusals.first().map(|_| format!("; {REFUSAL}"));
    format!("{states}, at {points}{}", String::from_iter(limit.into_iter().chain(refusal)))
}
