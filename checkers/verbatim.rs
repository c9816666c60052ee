//! JSON texts inside a [`Value`], which has no objects and no fractions of its own.

use serde::{Serialize, Serializer};
use serde_json::json;

use crate::abbreviate;
use crate::history::{Name, Operation, Outcome, Value};

/// Compared by address, so that no recorded value can be mistaken for it.
static TAG: Name = arcstr::literal!("verbatim JSON");

/// `json` must be one JSON value on one line.
pub(crate) fn wrap(json: impl AsRef<str>) -> Value {
    match json.as_ref() {
        "null" => Value::Nil,
        json => Value::pair(Value::Text(TAG.clone()), json.into()),
    }
}

/// The text, if [`wrap`] made this value.
pub(crate) fn text(value: &Value) -> Option<&str> {
    match value.as_pair()? {
        (Value::Text(tag), Value::Text(json)) if Name::ptr_eq(tag, &TAG) => Some(json),
        _ => None,
    }
}

/// Any value as JSON, with its verbatim parts unchanged.
pub(crate) fn to_json(value: &Value) -> String {
    match (text(value), value) {
        (Some(json), _) => json.to_owned(),
        (None, Value::List(items)) => {
            format!("[{}]", Vec::from_iter(items.iter().map(to_json)).join(","))
        }
        (None, scalar) => json!(scalar).to_string(),
    }
}

/// A list of `[key value]` pairs as an object. A key that is not a string becomes its JSON text.
pub(crate) fn object(pairs: &[Value]) -> Value {
    let field = |(key, value): (&Value, &Value)| {
        let key = if matches!(key, Value::Text(_)) { json!(key) } else { json!(to_json(key)) };
        format!("{key}:{}", to_json(value))
    };
    let fields = Vec::from_iter(pairs.iter().filter_map(Value::as_pair).map(field));
    wrap(format!("{{{}}}", fields.join(",")))
}

pub(crate) fn serialize<S: Serializer>(value: &Value, serializer: S) -> Result<S::Ok, S::Error> {
    match text(value).map(serde_json::from_str::<serde_json::Value>) {
        Some(Ok(json)) => json.serialize(serializer),
        _ => value.serialize(serializer),
    }
}

/// `append({"at":2}) -> 3`. `None` if neither the input nor the output is verbatim.
pub(crate) fn describe(operation: &Operation) -> Option<String> {
    let (input, output) = (text(&operation.input), text(&operation.output));
    input.or(output)?;
    let mut shown = operation.f.to_string();
    shown.extend(input.map(|input| format!("({})", abbreviate::message(input))));
    if operation.outcome == Outcome::Ok && output != input {
        shown += &format!(" -> {}", abbreviate::message(output.unwrap_or("null")));
    }
    Some(shown)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_value_is_never_verbatim() {
        assert_eq!(text(&wrap("{}")), Some("{}"));
        assert_eq!(text(&Value::pair(TAG.as_str().into(), "{}".into())), None);
    }
}
