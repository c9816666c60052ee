//! Values as the text that databases without types store.

use serde_json::Value as Json;
use splitbrain_checkers::history::Value;

use crate::driver::Reply;

/// Text as an integer if it is written as one (`7`, not `007`), else as text.
pub fn text_value(text: &str) -> Value {
    match text.parse::<i64>() {
        Ok(number) if number.to_string() == text => Value::Int(number),
        _ => Value::Text(text.into()),
    }
}

/// `None` if it has an object, or a number that is no `i64`.
pub fn json_value(json: &Json, of_string: fn(&str) -> Value) -> Option<Value> {
    match json {
        Json::Null => Some(Value::Nil),
        Json::Bool(truth) => Some(Value::Bool(*truth)),
        Json::Number(number) => number.as_i64().map(Value::Int),
        Json::String(text) => Some(of_string(text)),
        Json::Array(items) => items
            .iter()
            .map(|it| json_value(it, of_string))
            .collect::<Option<Vec<_>>>()
            .map(Value::list),
        Json::Object(_) => None,
    }
}

/// The text to store; `None` for nil and lists, which have none.
pub fn value_text(value: &Value) -> Option<String> {
    match value {
        Value::Bool(_) | Value::Int(_) | Value::Text(_) => Some(value.to_string()),
        Value::Nil | Value::List(_) => None,
    }
}

/// The texts of a compare-and-set's two values: the expected one and the new one.
pub fn pair_texts(value: &Value) -> Option<(String, String)> {
    let (expected, new) = value.as_pair()?;
    Some((value_text(expected)?, value_text(new)?))
}

/// The reply to a request whose value has no text.
pub fn unsendable(store: &str, value: &Value) -> Reply {
    Reply::Fail(format!("{store} cannot store the value {value}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_stored_reads_back() {
        for value in [Value::Int(-7), Value::Int(0), Value::Text("007".into())] {
            assert_eq!(text_value(&value_text(&value).unwrap()), value);
        }
        assert_eq!(value_text(&Value::Nil), None);
    }
}
