//! The calls of a client under test that no fault explains, and that raised an exception or had an ambiguous result.

use std::collections::BTreeMap;

use splitbrain_checkers::history::{Function, Operation, Outcome};
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION};
use splitbrain_checkers::partition::Partition;
use splitbrain_support::text;
use splitbrain_workload::types::shell::code::{AMBIGUOUS, exception};

use crate::input::describe::end;

/// So many calls of one kind are many.
const MANY: usize = 10;
/// After so many exceptions in a row, the functions of a workload count as unable to succeed.
const PERSISTENT: usize = 50;
/// Columns of an error.
const MESSAGE: usize = 160;

/// The calls of one function with one type of exception, or with an ambiguous result.
#[derive(Debug)]
pub(crate) struct Exceptions<'h> {
    pub first: &'h Operation,
    pub count: usize,
    /// How many calls of the function succeeded in the whole run.
    successes: usize,
    /// Whether a fault had begun before the first one ended. It may have left some connections broken.
    pub follow_fault: bool,
}

impl Exceptions<'_> {
    pub fn are_many(&self) -> bool {
        self.count >= MANY
    }

    /// Whether the function has failed more often than it has succeeded, which it has done only a few times.
    pub fn leave_it_untested(&self) -> bool {
        self.successes < MANY && self.count > self.successes.max(1)
    }

    pub fn is_ambiguous(&self) -> bool {
        kind(self.error()) == Some(AMBIGUOUS)
    }

    fn error(&self) -> &str {
        self.first.error.as_deref().unwrap_or_default()
    }

    /// ``3 calls of `release` failed without a fault (raised KeyError: 7), and 1 succeeded``.
    pub fn describe(&self) -> String {
        format!(
            "{} of `{}` failed {} ({}), and {} succeeded",
            text::count(self.count, "call", "calls"),
            function(self.first),
            if self.follow_fault { "after a heal" } else { "without a fault" },
            text::fit(&text::plain(self.error()), MESSAGE),
            text::thousands(self.successes as u64),
        )
    }
}

/// The type of the exception in an error, or [`AMBIGUOUS`].
pub(crate) fn kind(error: &str) -> Option<&str> {
    exception(error).or(error.contains(AMBIGUOUS).then_some(AMBIGUOUS))
}

/// The name of the user's transaction or invariant, or else that of the operation.
pub(crate) fn function(call: &Operation) -> &str {
    match (call.f.as_str(), &call.key) {
        (TRANSACTION | INVARIANT, Some(name)) => name,
        (f, _) => f,
    }
}

/// The most frequent come first. A fault explains the calls of a function until its next response.
pub(crate) fn all<'h>(operations: &'h [Operation], windows: &[Partition]) -> Vec<Exceptions<'h>> {
    let (mut successes, mut served) = (BTreeMap::<&str, usize>::new(), BTreeMap::new());
    let mut groups = BTreeMap::new();
    for call in operations.iter().filter(|it| it.f != Function::ReplicaRead) {
        let name = function(call);
        let begun = windows.iter().take_while(|it| it.commanded <= end(call));
        let calm = begun.map(|it| it.healed.unwrap_or_default().max(it.heal_commanded)).max();
        if call.answered() {
            *successes.entry(name).or_default() += usize::from(call.outcome == Outcome::Ok);
            served.insert((name, &call.node), call.invoke);
        } else if let Some(kind) = call.error.as_deref().and_then(kind)
            && served.get(&(name, &call.node)).copied() >= calm
        {
            groups.entry((name, kind)).or_insert((call, 0)).1 += 1;
        }
    }
    let mut all = Vec::from_iter(groups.into_iter().map(|((name, _), (first, count))| {
        let successes = successes.get(name).copied().unwrap_or(0);
        let follow_fault = windows.first().is_some_and(|it| it.commanded <= end(first));
        Exceptions { first, count, successes, follow_fault }
    }));
    all.sort_by_key(|it| std::cmp::Reverse(it.count));
    all
}

/// Describes the latest call if the workload's `functions` only raise exceptions by now, as one does that books
/// seats until all are taken. No later call could show a recovery. A data type moves on to new names and items.
pub fn persistent(operations: &[Operation]) -> Option<String> {
    let is_completed_call = |it: &&Operation| it.f.as_str() == TRANSACTION && it.complete.is_some();
    let calls = operations.iter().rev().filter(is_completed_call);
    let mut raised = calls.map_while(|call| Some((call, exception(call.error.as_deref()?)?)));
    let (latest, kind) = raised.next()?;
    (1 + raised.count() >= PERSISTENT).then(|| {
        let name = function(latest);
        format!("the last {PERSISTENT} calls raised exceptions, such as {kind} in `{name}`")
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::{Time, Value};

    use super::*;

    /// A call of `release` per millisecond. An empty error is a success.
    fn calls(errors: &[&str]) -> Vec<Operation> {
        let call = |(index, error): (u64, &&str)| Operation {
            index,
            process: 0,
            node: Some("n1".into()),
            f: Function::from_name("release"),
            key: Some("k".into()),
            input: Value::Nil,
            output: Value::Nil,
            invoke: Time(index * 1_000_000),
            complete: Some(Time(index * 1_000_000 + 1)),
            outcome: if error.is_empty() { Outcome::Ok } else { Outcome::Info },
            intended: None,
            error: (!error.is_empty()).then(|| (*error).into()),
        };
        (0..).zip(errors).map(call).collect()
    }

    #[test]
    fn exceptions_are_counted_by_their_type() {
        let history =
            calls(&["raised KeyError: 1", "", "timed out", "raised KeyError: 2", "raised OSError"]);
        let found = all(&history, &[]);
        assert_eq!(Vec::from_iter(found.iter().map(|it| it.count)), [2, 1]);
        let expected =
            "2 calls of `release` failed without a fault (raised KeyError: 1), and 1 succeeded";
        assert_eq!(found[0].describe(), expected);
        assert!(found[0].leave_it_untested() && !found[1].leave_it_untested());
    }

    #[test]
    fn exceptions_that_begin_after_a_heal_are_not_said_to_need_no_fault() {
        let history = calls(&["", "raised OSError", "", "", "raised InterfaceError"]);
        let mut fault = crate::synthetic::stale_reads().cluster.windows.remove(0);
        (fault.commanded, fault.heal_commanded, fault.healed) =
            (Time(500_000), Time(2_500_000), None);
        let found = Vec::from_iter(all(&history, &[fault]).iter().map(Exceptions::describe));
        let expected =
            "1 call of `release` failed after a heal (raised InterfaceError), and 3 succeeded";
        assert_eq!(found, [expected]);
    }

    #[test]
    fn only_an_unbroken_series_of_exceptions_is_persistent() {
        let of = |errors: &[&[&str]]| {
            let mut history = calls(&errors.concat());
            history.iter_mut().for_each(|it| it.f = Function::from_name(TRANSACTION));
            persistent(&history)
        };
        let series = ["raised UniqueViolation: seat 7"; PERSISTENT];
        assert!(of(&[&[""], &series]).unwrap().ends_with("UniqueViolation in `k`"));
        assert_eq!(of(&[&series, &[""], &series[1..]]), None);
        assert_eq!(persistent(&calls(&series)), None);
    }

    #[test]
    fn enough_successes_test_a_function_despite_its_exceptions() {
        let history = calls(&[[""; MANY], ["raised A"; MANY], ["raised A"; MANY]].concat());
        let found = all(&history, &[]);
        assert!(found[0].are_many() && !found[0].leave_it_untested());
    }
}
