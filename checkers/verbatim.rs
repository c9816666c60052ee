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

/// The items of a JSON array, or the names and values of an object in turn, as they were written.
/// `json` must be valid.
pub(crate) fn items(json: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let (mut depth, mut start, mut in_string) = (0, 0, false);
    let mut bytes = json.bytes().enumerate();
    while let Some((position, byte)) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b'[' | b'{' if depth == 0 => (depth, start) = (1, position + 1),
            b'[' | b'{' => depth += 1,
            b']' | b'}' | b',' | b':' if depth == 1 => {
                items.extend(Some(json[start..position].trim()).filter(|item| !item.is_empty()));
                start = position + 1;
            }
            b']' | b'}' => depth -= 1,
            _ => {}
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_keep_their_text() {
        let all =
            [r#""a\\\",]""#, r#"{"b": [1, {}]}"#, "1.10", "[]", "123456789012345678901234567890"];
        assert_eq!(items(&format!(" [ {} ]\n", all.join(" , "))), all);
        assert_eq!(items(all[1]), ["\"b\"", "[1, {}]"]);
        assert!(items("[ ]").is_empty());
    }

    #[test]
    fn a_recorded_value_is_never_verbatim() {
        assert_eq!(text(&wrap("{}")), Some("{}"));
        assert_eq!(text(&Value::pair(TAG.as_str().into(), "{}".into())), None);
    }
}
