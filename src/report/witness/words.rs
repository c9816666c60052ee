//! The text in the bars of a counterexample, and the space that it needs.

use splitbrain_checkers::history::{Operation, Outcome};
use splitbrain_checkers::{abbreviate, invariants};

use super::end;
use crate::compat::messages::transaction_steps;
use crate::support::screen::wrap;
use crate::support::text;

/// Columns of a line, and lines of a bar.
const WIDTH: usize = 40;
const LINES: usize = 16;

/// The lines in the bar of each operation. Transactions are numbered as in the checker's sentence,
/// by position.
pub fn labels(operations: &[Operation]) -> Vec<Vec<String>> {
    let has_keys = operations.windows(2).any(|pair| pair[0].key != pair[1].key);
    let label = |(position, operation): (usize, &Operation)| {
        let shown = text::plain(&operation.to_string());
        let parts = match (transaction_steps(operation), &operation.key) {
            (Some(steps), _) => {
                let steps = steps.iter().map(|step| text::plain(step));
                [format!("T{}", position + 1)].into_iter().chain(steps).collect()
            }
            // Those of a SQL workload name themselves.
            (None, Some(key)) if has_keys && invariants::describe(operation).is_none() => {
                vec![format!("{}: {shown}", text::plain(&abbreviate::name(key)))]
            }
            (None, _) => vec![shown],
        };
        let mut lines: Vec<String> = parts.iter().flat_map(|part| wrap(part, WIDTH)).collect();
        if lines.len() > LINES {
            let more = lines.split_off(LINES - 1).len();
            lines.push(format!("… {} more lines", text::thousands(more as u64)));
        }
        lines
    };
    operations.iter().enumerate().map(label).collect()
}

/// The minimum width of the bar, in pixels.
pub fn width(operation: &Operation, label: &[String]) -> f64 {
    let columns = label.iter().map(|line| text::columns(line)).max().unwrap_or(0);
    let times = text::columns(&times(operation));
    18.0 + (7.9 * columns as f64).max(6.4 * times as f64)
}

pub fn times(operation: &Operation) -> String {
    match end(operation) {
        Some(end) => {
            format!("{:.3} – {:.3} s", operation.invoke.as_secs_f64(), end.as_secs_f64())
        }
        None => format!("from {}", operation.invoke),
    }
}

/// The tooltip of a bar.
pub fn title(operation: &Operation) -> String {
    let key = operation.key.as_deref().map(|key| format!(" on key {}", abbreviate::name(key)));
    let error = |none| abbreviate::message(operation.error.as_deref().unwrap_or(none));
    let outcome = match operation.outcome {
        Outcome::Ok => "ok".to_string(),
        Outcome::Fail => format!("failed: {}", error("no error message")),
        Outcome::Info => format!("indeterminate: {}", error("no response")),
    };
    let (key, times) = (key.unwrap_or_default(), times(operation));
    format!("{operation}{key}, event {}, {times}, {outcome}", operation.index)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    fn of(lines: &str) -> Vec<Vec<String>> {
        labels(&notation::history(lines).operations)
    }

    #[test]
    fn keys_are_shown_where_there_are_several() {
        assert_eq!(of("0 write@x 1 0..10\n1 read@x -> 1 20..30"), [["w(1)"], ["r -> 1"]]);
        assert_eq!(of("0 write@x 1 0..10\n1 read@y -> 1 20..30"), [["x: w(1)"], ["y: r -> 1"]]);
    }

    #[test]
    fn transactions_are_numbered_and_complete() {
        let labels = of(
            "0 txn [[r x nil] [append y 1] [append z 2]] -> [[r x [7 8]] [append y 1] [append z 2]] 0..9
             1 txn [[append x 1]] -> [[append x 1]] 1..9",
        );
        assert_eq!(labels[0], ["T1", "r x -> [7 8]", "append y 1", "append z 2"]);
        assert_eq!(labels[1], ["T2", "append x 1"]);
    }
}
