//! Whether a run exercised the system enough for "no violation" to mean something.

use splitbrain_checkers::history::{Function, Operation};

use crate::faults::FaultRecord;
use crate::support::text;

/// Fewer responses are no evidence.
const LEAST: usize = 20;
/// At least one request in so many must get a response.
const REQUESTS: usize = 20;

/// Returns a reason if too few operations completed for a pass to be meaningful.
pub fn too_little(operations: &[Operation], faults: &[FaultRecord]) -> Option<String> {
    let answers = || operations.iter().filter(|operation| operation.answered());
    // What is read of the copies in the end says nothing of the time before.
    let is_asked = |operation: &&Operation| operation.f != Function::ReplicaRead;
    let (asked, answered) =
        (operations.iter().filter(is_asked).count(), answers().filter(is_asked).count());
    if answered < LEAST || answered * REQUESTS < asked {
        let answers = text::count(answered, "response", "responses");
        let requests = text::count(asked, "request", "requests");
        return Some(format!("only {answers} to {requests} in the whole run"));
    }
    let last = faults.iter().max_by_key(|fault| fault.began)?;
    let later = |operation: &Operation| operation.complete.is_some_and(|at| at >= last.began);
    (!answers().any(later)).then(|| format!("no operation succeeded after \"{}\"", last.name))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Time;
    use splitbrain_checkers::notation;

    use super::*;
    use crate::analysis::cost::tests::slow;

    /// A run with one answer after the other, and a fault that began after so many.
    fn told(answers: usize, before_the_fault: Option<u64>) -> Option<String> {
        let line = |at| format!("0 write {at} {}..{}", 10 * at, 10 * at + 5);
        let lines: Vec<String> = (0..answers).map(line).collect();
        let fault =
            before_the_fault.map(|count| FaultRecord { began: Time(10 * count), ..slow(0, 5) });
        too_little(&notation::history(&lines.join("\n")).operations, fault.as_slice())
    }

    #[test]
    fn two_answers_are_no_evidence() {
        let little = "only 2 responses to 2 requests in the whole run";
        assert_eq!(told(2, None).unwrap(), little);
        assert_eq!(told(LEAST, None), None);
        let unanswered = |count: usize| {
            let answered = (0..LEAST).map(|at| format!("0 write {at} {0}..{0}", at));
            let others = (0..count).map(|at| format!("1 write {} {1}..", LEAST + at, 100 + at));
            let lines: Vec<String> = answered.chain(others).collect();
            too_little(&notation::history(&lines.join("\n")).operations, &[])
        };
        assert_eq!(unanswered(LEAST * (REQUESTS - 1)), None);
        assert!(unanswered(LEAST * REQUESTS).is_some());
    }

    #[test]
    fn a_system_that_a_fault_has_silenced_has_passed_nothing() {
        let why = told(LEAST, Some(LEAST as u64)).unwrap();
        assert!(why.starts_with("no operation succeeded after "), "{why}");
        assert_eq!(told(LEAST, Some(LEAST as u64 - 1)), None);
    }
}
