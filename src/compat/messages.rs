//! What released types and outputs hold only as text.

use splitbrain_checkers::history::Operation;

/// The reason in the sentence of a verdict or of a stored summary: what follows the subject and its behaviour.
pub fn verdict_reason(sentence: &str) -> &str {
    sentence.split_once(": ").map_or(sentence, |(_, reason)| reason)
}

/// The steps of a transaction, as the checkers display them: `r x -> [7 8]`, `append y 1`. `None` for
/// other operations.
pub fn transaction_steps(operation: &Operation) -> Option<Vec<String>> {
    let shown = (operation.f.as_str() == "txn").then(|| operation.to_string())?;
    let steps = shown.strip_prefix("T(")?.strip_suffix(')')?;
    Some(steps.split(", ").map(str::to_string).collect())
}

/// The standard error of a failed `splitbrain run`, without the notes that it printed before it started.
/// `None` if nothing else is left.
pub fn run_errors(stderr: &str) -> Option<String> {
    let lines = stderr.lines().map(|line| line.strip_prefix("splitbrain: ").unwrap_or(line));
    let is_preamble = |line: &&str| {
        ["note: ", "warning: ", "this run affects ", "  "].iter().any(|it| line.starts_with(it))
    };
    let lines: Vec<&str> = lines.skip_while(is_preamble).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;
    use splitbrain_checkers::verdict::{Inputs, verdict_of_part};

    use super::*;
    use crate::analysis::synthetic;

    #[test]
    fn the_reason_of_a_verdict_is_read_as_it_is_written() {
        let data = synthetic::consistent();
        let inputs = Inputs {
            history: &data.history,
            partitions: &[],
            availability: &data.availability,
            linearizable: None,
            convergence: None,
        };
        let ending = "the run ended early: no disk";
        let sentence = verdict_of_part(&inputs, Some(ending)).sentence;
        assert!(verdict_reason(&sentence).starts_with(ending), "{sentence}");
    }

    #[test]
    fn the_steps_of_a_transaction_are_read_as_they_are_displayed() {
        let steps = |line| transaction_steps(&notation::history(line).operations[0]);
        let transaction = "0 txn [[r x nil] [w y 1]] -> [[r x [7 8]] [w y 1]] 0..9";
        assert_eq!(steps(transaction).unwrap(), ["r x -> [7 8]", "w y 1"]);
        assert_eq!(steps("0 write@x 1 0..9"), None);
    }

    #[test]
    fn the_notes_before_a_run_are_no_errors() {
        let notes = "splitbrain: note: adapted\nsplitbrain: warning: too short\n  for a verdict\n";
        assert_eq!(run_errors(notes), None);
        let stderr = format!("{notes}splitbrain: n1 did not start\n  | no disk\n");
        assert_eq!(run_errors(&stderr).unwrap(), "n1 did not start\n  | no disk");
    }
}
