//! Completions of type `ok` whose value is more than an acknowledgement.

use super::doubts::unknown_result;
use super::fields::is_among;
use super::fit::Unchecked;
use super::keyed::{entry_of, fields};
use super::mapping::{Mapping, Status, returns_value};
use super::parsed::Side;
use super::request::{ERROR, SUCCESS, known_status};
use crate::history::{Kind, MISMATCH, Operation, Outcome, Value};

/// Whether the output of an acknowledged update adds nothing to its input.
pub(crate) fn is_acknowledgement(output: &Value, input: &Value) -> bool {
    match output {
        _ if output == input => true,
        Value::Nil | Value::Bool(true) => true,
        Value::Text(text) => text.is_empty() || text.eq_ignore_ascii_case("ok"),
        Value::List(items) => items.is_empty(),
        Value::Bool(false) | Value::Int(_) => false,
    }
}

/// Applies the mapping to the results of the selected updates, which their checker ignores, and reports
/// those without a meaning.
pub(super) fn take_statuses(
    operations: &mut [Operation],
    is_selected: impl Fn(&Operation) -> bool,
    mapping: &Mapping,
    unchecked: &mut Unchecked,
) {
    for update in operations.iter_mut().filter(|o| o.outcome == Outcome::Ok && is_selected(o)) {
        let Operation { f, input, output, .. } = &*update;
        if is_acknowledgement(output, input) {
            continue;
        }
        let mut result = output;
        if let Some(all) = fields(output) {
            result = &Value::Nil;
            let is_echo = |field: &(&str, &Value)| {
                fields(input).is_some_and(|mut it| it.any(|it| it == *field))
            };
            for (name, value) in all.filter(|field| !is_echo(field)) {
                match is_among(name, ERROR) || is_among(name, SUCCESS) {
                    true if is_acknowledgement(result, &Value::Nil) => result = value,
                    _ => unchecked.field(update, Side::Output, name),
                }
            }
        }
        if is_acknowledgement(result, &Value::Nil) {
            continue;
        }
        let text = result.to_string();
        let Some(status) = mapping.status(&text, f.as_str()) else {
            let message =
                unknown_result(&format!("the result of an ok {f}"), &text, &format!("{f}.{text}"));
            unchecked.add((update.index, Side::Output), message);
            continue;
        };
        let (kind, is_mismatch) = status.completion(f.as_str());
        update.output = update.input.clone();
        if kind != Kind::Ok {
            update.outcome = if kind == Kind::Fail { Outcome::Fail } else { Outcome::Info };
            update.error = Some(if is_mismatch { MISMATCH.into() } else { text.into() });
        }
    }
}

/// Reports the errors that contradict the type `ok`, unless the mapping explains them.
pub(super) fn report_errors(
    operations: &[Operation],
    mapping: &Mapping,
    unchecked: &mut Unchecked,
) {
    for operation @ Operation { f, output, .. } in
        operations.iter().filter(|o| o.outcome == Outcome::Ok)
    {
        let Some(error) = &operation.error else { continue };
        let agrees = match known_status(error) {
            Some(Status::Missing) => {
                operation.is_delete() || returns_value(f.as_str()) && *output == Value::Nil
            }
            known => known == Some(Status::Ok),
        };
        if !agrees && mapping.status(error, f.as_str()).is_none() {
            let message = unknown_result(&format!("the `error` of an ok {f}"), error, error);
            unchecked.add((operation.index, Side::Output), message);
        }
    }
}

/// Maelstrom records the whole body of an `echo_ok` message.
pub(super) fn take_echoes(
    operations: &mut [Operation],
    unchecked: &mut Unchecked,
) -> Option<String> {
    const BODY: [&[&str]; 4] = [&["echo"], &["type"], &["inreplyto"], &["msgid"]];
    let mut has_bodies = false;
    for echo in operations.iter_mut().filter(|o| o.outcome == Outcome::Ok && o.output != o.input) {
        let kind = entry_of(&echo.output, &["type"]);
        let is_body = kind.map_or(fields(&echo.input).is_none(), |kind| *kind == "echo_ok".into());
        if !is_body || fields(&echo.output).is_none() {
            continue;
        }
        unchecked.fields_besides(echo, Side::Output, &echo.output, &BODY);
        echo.output = entry_of(&echo.output, &["echo"]).cloned().unwrap_or_default();
        if entry_of(&echo.input, &["type"]) == Some(&"echo".into()) && echo.input != echo.output {
            unchecked.fields_besides(echo, Side::Input, &echo.input, &BODY);
            echo.input = entry_of(&echo.input, &["echo"]).cloned().unwrap_or_default();
        }
        has_bodies = true;
    }
    has_bodies.then(|| "responses are message bodies; their `echo` was compared".to_owned())
}
