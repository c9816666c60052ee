//! The revisions of a watch history that have no part in a violation. A `receive` of a thousand events would
//! otherwise need a thousand writes that explain it.

use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{History, Operation, Outcome, Value};

use crate::cli::messages::describes_revision;

/// Whether its histories have the `receive` operations that [`only_of`] abridges.
pub(super) fn are_checked_by(checker: &Checker) -> bool {
    checker.functions.contains(&"receive")
}

/// The counterexample with only the revisions that its sentence describes, and the subscriptions and writes
/// that may belong to them.
pub(super) fn only_of(history: &History, witness: &Witness) -> History {
    let is_described = |revision: &Value| describes_revision(witness, revision);
    let keep = |operation: &Operation| {
        let mut related = witness.operations.iter().filter(|it| it.key == operation.key);
        let is_named = related.clone().any(|it| it.index == operation.index);
        let is_kept = match (operation.f.as_str(), operation.outcome) {
            ("receive", _) if is_named => {
                let mut receive = operation.clone();
                abridge(&mut receive.output, is_described);
                return Some(receive);
            }
            _ if is_named => true,
            ("watch", _) => related.any(|it| it.process == operation.process),
            ("put" | "delete" | "batch", Outcome::Info) => related.next().is_some(),
            ("put" | "delete" | "batch", Outcome::Ok) => {
                let revision = operation.output.as_pair().map(|(revision, _)| revision);
                related.next().is_some() && revision.is_some_and(is_described)
            }
            _ => false,
        };
        is_kept.then(|| operation.clone())
    };
    History { operations: history.operations.iter().filter_map(keep).collect(), ..history.clone() }
}

/// Removes the events of other revisions, and the responses that this leaves empty.
fn abridge(responses: &mut Value, is_described: impl Fn(&Value) -> bool) {
    let Value::List(responses) = responses else { return };
    responses.retain_mut(|response| {
        let Value::List(parts) = response else { return true };
        let [_, Value::List(events)] = &mut parts[..] else { return true };
        events.retain(
            |event| matches!(event, Value::List(it) if it.first().is_some_and(&is_described)),
        );
        !events.is_empty()
    });
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;
    use splitbrain_checkers::watch::WATCH;

    use super::*;

    #[test]
    fn a_gap_needs_only_its_neighbours() {
        let history = notation::history(
            "0 put [[a 1]] -> [1 []] 0..1
             0 put [[a 2]] -> [2 []] 2..3
             0 put [[a 3]] -> [3 []] 4..5
             0 put [[a 4]] -> [4 []] 6..7
             0 put [[a 5]] -> [5 []] 8..9
             1 watch 1 -> 5 10..11
             1 receive -> [[events [[1 a 1] [2 a 2] [4 a 4]]] [events [[5 a 5]]]] 12..13",
        );
        let witness =
            |history: &History| WATCH.run(history, &Default::default()).validity.witness().cloned();
        let whole = witness(&history).unwrap();
        let part = only_of(&history, &whole);
        assert_eq!(part.operations.len(), 5);
        assert_eq!(part.operations[4].output.to_string(), "[[events [[2 a 2] [4 a 4]]]]");
        assert_eq!(witness(&part).unwrap().sentence, whole.sentence);
    }
}
