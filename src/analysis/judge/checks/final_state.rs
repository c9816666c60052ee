//! The models that allow stale reads and judge the final state.
//!
//! They take the last reads for final ones. In a run that ended early, a write that those reads
//! miss may still have been on its way, so its absence is no violation. Invented and duplicated values
//! remain violations.

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::counter::EVENTUAL_COUNTER;
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::history::{History, Operation};
use splitbrain_checkers::keys::split_by_key;
use splitbrain_checkers::log::{self, LOG};
use splitbrain_checkers::queue::total::{self, AT_LEAST_ONCE, TOTAL_QUEUE};
use splitbrain_checkers::set::{SET_FULL, full};
use splitbrain_checkers::text::{self, TEXT};

use super::{CheckDef, CheckResult, Context, models, unanswered_dequeues};

/// Whether a history has a violation that stays one however the history continues.
type HasLastingViolation = fn(&History, &Options<'_>) -> bool;

pub(super) fn entries() -> [CheckDef; 6] {
    [
        CheckDef { run: |def, it| run(def, it, set_full), ..models::of_checker(&SET_FULL) },
        CheckDef { run: |def, it| run(def, it, total_queue), ..models::of_checker(&TOTAL_QUEUE) },
        CheckDef {
            run: |def, it| run(def, it, at_least_once),
            ..models::of_checker(&AT_LEAST_ONCE)
        },
        CheckDef { run: |def, it| run(def, it, of_log), ..models::of_checker(&LOG) },
        CheckDef { run: |def, it| run(def, it, never), ..models::of_checker(&EVENTUAL_COUNTER) },
        CheckDef { run: |def, it| run(def, it, of_text), ..models::of_checker(&TEXT) },
    ]
}

fn run(
    def: &'static CheckDef,
    context: &Context<'_>,
    has_lasting_violation: HasLastingViolation,
) -> Option<CheckResult> {
    let mut result = models::run(def, context)?;
    if context.gaps.incomplete.is_some() {
        let (history, options) = (context.history(), models::options(context));
        result.finding =
            without_final_reads(result.finding, history, &options, has_lasting_violation);
    } else if [TOTAL_QUEUE.check, AT_LEAST_ONCE.check].contains(&def.name) {
        result = unanswered_dequeues::explain(result, context.history());
    }
    Some(result)
}

/// Makes the finding unknown if all its violations are writes that had not arrived yet.
fn without_final_reads(
    finding: Finding,
    history: &History,
    options: &Options<'_>,
    has_lasting_violation: HasLastingViolation,
) -> Finding {
    if !finding.validity.is_invalid() || has_lasting_violation(history, options) {
        return finding;
    }
    let validity = Validity::Unknown { reason: "the final reads are missing".into() };
    Finding { validity, violations: 0, keys: Vec::new(), ..finding }
}

/// Whether a violated model has found duplicated or unexpected values, in a run that allows lost writes.
pub(super) fn exceeds_loss(result: &CheckResult, context: &Context<'_>) -> bool {
    let (plan, history) = (&context.recorded.plan, context.history());
    if !result.validity.is_invalid() || plan.workload.loss_allowance().is_none() {
        return false;
    }
    let has_others: HasLastingViolation =
        match models::checker_of(result.def, plan, Options::default()).map(|(it, _)| it.name) {
            Some("set-full" | "linearizable-set") => set_full,
            Some("total-queue" | "fifo-queue") => total_queue,
            Some("at-least-once") => at_least_once,
            // A truncated log assigns its offsets again, which explains the other violations.
            Some("log") => |it, _| log::inspect(it).is_ok_and(|it| it.invented + it.duplicated > 0),
            Some("text") => of_text,
            _ => never,
        };
    has_others(history, &models::options(context))
}

fn in_any_key(history: &History, count: &dyn Fn(&[&Operation]) -> Result<usize, String>) -> bool {
    split_by_key(history).values().any(|key| count(key).is_ok_and(|count| count > 0))
}

fn set_full(history: &History, options: &Options<'_>) -> bool {
    in_any_key(history, &|key| full::inspect(key, options).map(|it| it.unexpected + it.duplicates))
}

fn total_queue(history: &History, _: &Options<'_>) -> bool {
    in_any_key(history, &|key| total::report(key).map(|it| it.unexpected + it.duplicated))
}

fn at_least_once(history: &History, _: &Options<'_>) -> bool {
    in_any_key(history, &|key| total::report(key).map(|it| it.unexpected))
}

fn of_log(history: &History, _: &Options<'_>) -> bool {
    log::inspect(history).is_ok_and(|it| {
        it.invented + it.conflicting + it.duplicated + it.skipped + it.reordered > 0
    })
}

fn of_text(history: &History, options: &Options<'_>) -> bool {
    split_by_key(history).values().any(|key| text::has_lasting_violation(key, options))
}

/// Only the final reads of an eventual counter count.
fn never(_: &History, _: &Options<'_>) -> bool {
    false
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;
    use splitbrain_spec::Check;

    use super::*;
    use crate::synthetic;

    #[test]
    fn only_violations_that_the_final_reads_could_retract_become_unknown() {
        let (add, enqueue) = ("0 add@x 1 0..10", "0 enqueue@x 1 0..10");
        let twice = "1 dequeue@x -> 1 20..30 \n 1 dequeue@x -> 1 40..50";
        let send = "0 send@x 7 -> [0 7] 0..10";
        let sends = "0 send@x 7 -> [0 7] 0..10 \n 0 send@x 8 -> [1 8] 11..12";
        for (model, write, reads, stays) in [
            ("set-full", add, "1 read@x -> [] 20..30", false),
            ("set-full", add, "1 read@x -> [2] 20..30", true),
            ("set-full", add, "1 read@x -> [1 1] 20..30", true),
            ("text", "0 insert@x [0 1] -> [1] 0..10", "1 read@x -> [] 20..30", false),
            ("text", "0 insert@x [0 1] -> [1] 0..10", "1 read@x -> [1 1] 20..30", true),
            ("linearizable-set", add, "1 read@x -> [] 20..30", true),
            ("eventual-counter", add, "1 read@x -> 0 20..30", false),
            ("counter", add, "1 read@x -> 0 20..30", true),
            ("total-queue", enqueue, "1 dequeue@x -> nil 20..30", false),
            ("total-queue", enqueue, twice, true),
            ("at-least-once", enqueue, "1 dequeue@x -> nil 20..30", false),
            ("at-least-once", enqueue, "1 dequeue@x -> 2 20..30", true),
            ("log", send, "1 poll@x 0 -> [] 20..30", false),
            ("log", send, "1 poll@x 0 -> [[0 9]] 20..30", true),
            ("log", sends, "1 poll@x 0 -> [[1 8]] 20..30", true),
        ] {
            let history = notation::history(&format!("{write} \n {reads}"));
            let def = models::MODELS.iter().find(|def| def.request == Some(Check::Model(model)));
            let judged = |is_complete| {
                let check = |context: &Context<'_>| (def.unwrap().run)(def.unwrap(), context);
                synthetic::in_context(history.clone(), is_complete, check).unwrap().finding.validity
            };
            assert!(judged(true).is_invalid(), "{model}: {reads}");
            let validity = judged(false);
            assert!(validity.is_invalid() == stays && !validity.is_valid(), "{model}: {reads}");
        }
    }
}
