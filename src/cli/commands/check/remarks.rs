//! What a witness takes for granted, said with it.

use std::collections::HashSet;
use std::time::Duration;

use splitbrain_analysis::input::history::{Beginning, Clue, clue, run_from};
use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::format::{Format, Reading};
use splitbrain_checkers::history::{Function, History, Operation, Value};
use splitbrain_checkers::versioned::VERSIONED_KV;

use super::likely;

/// How long a witness may be looked at by itself.
const TIME: Duration = Duration::from_secs(1);

/// Says in the witness of a refutation what it rests on: a text that is no number, and what was there
/// before the first operation.
pub(super) fn remark(
    finding: &mut Finding,
    operations: &[Operation],
    (checker, beginning, options): (&Checker, &Beginning, &Options<'_>),
) {
    let Validity::Invalid { witness } = &mut finding.validity else { return };
    let doubts = [other_model(checker, operations), look_alikes(&witness.operations, operations)];
    let mut remarks: Vec<String> = doubts.into_iter().flatten().collect();
    if remarks.is_empty() {
        remarks.extend(rests_on(beginning, checker, &witness.operations, options));
    }
    for remark in remarks {
        witness.sentence = format!("{}. {remark}", witness.sentence.trim_end_matches('.'));
    }
}

/// Names the models that suit what was returned.
fn other_model(checker: &Checker, operations: &[Operation]) -> Option<String> {
    let others = likely::is_unlikely(checker, operations).then(|| likely::models(operations))?;
    (!others.is_empty()).then(|| {
        format!(
            "The reads returned lists of written values, which {} does not expect; try --model {}.",
            checker.name,
            others.join(" or ")
        )
    })
}

/// Names a text and a number that look alike, one in the witness and the other in the history.
fn look_alikes(witness: &[Operation], operations: &[Operation]) -> Option<String> {
    let mut returned = Vec::new();
    witness.iter().for_each(|operation| scalars(&operation.output, &mut returned));
    let mut asked = Vec::new();
    // Some suites repeat in the invocation of a read what it will return.
    let writes = operations.iter().filter(|operation| operation.f != Function::Read);
    writes.for_each(|operation| scalars(&operation.input, &mut asked));
    let is_text = |value: &&Value| matches!(value, Value::Text(_));
    if !returned.iter().chain(&asked).any(is_text) {
        return None;
    }
    let asked: HashSet<&Value> = asked.into_iter().collect();
    let is_apart = |value: &&Value| {
        !asked.contains(*value) && twin(value).is_some_and(|twin| asked.contains(&twin))
    };
    let value = returned.into_iter().find(is_apart)?;
    let kind = |value: &Value| if matches!(value, Value::Int(_)) { "number" } else { "string" };
    let twin = twin(value)?;
    Some(format!(
        "The {} {value:#} was returned, but the {} {twin:#} was written; record both with the \
         same type.",
        kind(value),
        kind(&twin)
    ))
}

fn scalars<'v>(value: &'v Value, all: &mut Vec<&'v Value>) {
    match value {
        Value::List(items) => items.iter().for_each(|item| scalars(item, all)),
        Value::Int(_) | Value::Text(_) => all.push(value),
        Value::Nil | Value::Bool(_) => {}
    }
}

/// The number that a text looks like, or the text that a number does.
fn twin(value: &Value) -> Option<Value> {
    match value {
        Value::Text(text) => text.parse().ok().map(Value::Int),
        Value::Int(number) => Some(Value::Text(number.to_string().into())),
        _ => None,
    }
}

/// Says that the operations contradict each other only if the object began as was said.
fn rests_on(
    beginning: &Beginning,
    checker: &Checker,
    witness: &[Operation],
    options: &Options<'_>,
) -> Option<String> {
    let Beginning::Known(value) = beginning else { return None };
    // Replicas differ whatever they began with.
    if witness.iter().any(|operation| operation.f == Function::ReplicaRead) {
        return None;
    }
    let assumed = match clue(checker) {
        Ok(Clue::Elements) if *value == Value::Nil => "an initially empty set".to_owned(),
        Ok(Clue::Reads | Clue::Elements) => format!("the initial value {value:#}"),
        _ if checker.name == VERSIONED_KV.name && *value == Value::Nil => {
            "an empty store at revision 1".to_owned()
        }
        _ => return None,
    };
    let history = History { operations: witness.to_vec(), ..History::default() };
    let (problems, format, clock) = (Vec::new(), Format::JsonLines, options.clock);
    let alone = Reading { history, problems, format, clock };
    let finding = run_from(checker, &alone, &Beginning::Unknown, options, TIME).ok()?;
    (!finding.validity.is_invalid()).then(|| {
        format!("This assumes {assumed}; otherwise pass --initial VALUE or --initial unknown.")
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::{format, registry};

    use super::*;

    /// The sentence about operations one after the other.
    fn sentence(operations: [(&str, &str); 2]) -> String {
        let text: String = operations
            .iter()
            .map(|(f, value)| {
                format!(
                    "{{:process 0 :type :invoke :f {f} :value {value}}}
                     {{:process 0 :type :ok :f {f} :value {value}}}"
                )
            })
            .collect();
        let history = format::read(text.as_bytes()).unwrap().history;
        let checker = registry::find("register").unwrap();
        let options = Options::default();
        let mut finding = checker.run(&history, &options);
        let beginning = Beginning::Known(Value::Nil);
        remark(&mut finding, &history.operations, (checker, &beginning, &options));
        finding.validity.witness().unwrap().sentence.clone()
    }

    #[test]
    fn a_text_and_a_number_that_look_alike_are_told_apart() {
        let said = sentence([(":write", "7"), (":read", "\"7\"")]);
        assert!(said.contains("No operation wrote \"7\""), "{said}");
        assert!(said.contains("string \"7\" was returned, but the number 7 was"), "{said}");
        let said = sentence([(":write", "\"7\""), (":read", "7")]);
        assert!(said.contains("number 7 was returned, but the string \"7\" was"), "{said}");
        assert!(!sentence([(":write", "7"), (":read", "8")]).contains("number"));
    }

    #[test]
    fn a_witness_says_if_it_rests_on_the_beginning() {
        let said = sentence([(":read", "8"), (":write", "7")]);
        assert!(
            said.contains("assumes the initial value nil") && said.contains("--initial unknown")
        );
        assert!(!sentence([(":write", "7"), (":read", "nil")]).contains("--initial"));
    }
}
