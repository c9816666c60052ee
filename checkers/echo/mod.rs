//! Echo: every acknowledged `echo` returned the value that it sent. O(n).

use crate::checker::{Checker, Options, Scope};
use crate::evidence::{doer, refusal, witness};
use crate::finding::{Finding, Validity};
use crate::history::{Function, History, Operation, Outcome};
use crate::words::{count, thousands};

/// The check of Maelstrom's `echo` workload.
pub const ECHO: Checker = Checker {
    name: "echo",
    check: "echo",
    about: "every acknowledged echo operation returns the value that it sent; O(n)",
    functions: &["echo"],
    scope: Scope::Whole(check),
};

fn check(history: &History, _: &Options<'_>) -> Finding {
    let requests = || history.operations.iter().filter(|it| it.f != Function::ReplicaRead);
    let responses = || requests().filter(|it| it.outcome == Outcome::Ok);
    let wrong: Vec<&Operation> = responses().filter(|it| it.output != it.input).collect();
    let all = count(responses().count(), "response");
    let unknown = |reason: String| (reason.clone(), Validity::Unknown { reason }, 0);
    let unsupported = requests().find(|it| it.f.as_str() != "echo");
    let (summary, validity, violations) = match (unsupported, wrong.first()) {
        (Some(other), _) => unknown(refusal(other, "this check supports only echo")),
        (None, Some(&first)) => {
            let (sender, sent, returned) = (doer(first), &first.input, &first.output);
            let sentence = format!("Wrong echo: {sender} sent {sent:#} but returned {returned:#}.");
            let witness = Box::new(witness(sentence, &[first], &[]));
            let summary = format!("{} of {all} differ from the request", thousands(wrong.len()));
            (summary, Validity::Invalid { witness }, wrong.len())
        }
        _ if responses().next().is_none() => unknown("not exercised: no response".into()),
        _ => (format!("{all}, each equal to its request"), Validity::Valid, 0),
    };
    let (check, operations) = (ECHO.check.to_owned(), history.operations.len());
    Finding { check, validity, summary, operations, violations, keys: Vec::new() }
}
