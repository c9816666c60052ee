//! Where a read's value is in the answer, and how it is decoded.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;
use splitbrain_checkers::history::Value;

use super::condition::Answer;
use super::pointer::Pointer;
use super::protocol::Protocol;
use super::template::Scope;
use crate::section::{Mistake, Section};
use crate::text::text_value;

/// The place of the value: the whole body, or a JSON pointer. Of several: the place of their list, and
/// that of the value in each.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ValuePlace {
    pointer: Option<Pointer>,
    each: Option<Pointer>,
    /// The place of the offset in each, beside the value.
    offset: Option<Pointer>,
    base64: bool,
    shape: Shape,
}

/// What an answer has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Shape {
    #[default]
    One,
    /// One, or a list of what was written concurrently.
    Siblings,
    Elements,
    /// Offsets, each with its message.
    Messages,
}

impl ValuePlace {
    /// Reads `value: { pointer, each, offset, decode }`; without it the whole body is the value, or the
    /// list of values.
    pub fn read(
        shape: Shape,
        section: &mut Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> ValuePlace {
        ValuePlace::read_field("value", shape, section, scope, mistakes)
    }

    /// Like [`ValuePlace::read`], for a field of any name.
    pub fn read_field(
        field: &'static str,
        shape: Shape,
        section: &mut Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> ValuePlace {
        let whole = ValuePlace { shape, ..ValuePlace::default() };
        let no_offset = |path| Mistake {
            path,
            message: "`value` needs an `offset` pointer for each message".to_string(),
            accepted: "value: { pointer: /messages, offset: /offset, each: /data }".to_string(),
        };
        let json = section.take(field);
        if scope.protocol == Protocol::Grpc && json.is_none_or(|it| it.get("pointer").is_none()) {
            mistakes.push(Mistake {
                path: section.path(field),
                message: format!("`{field}` needs a pointer to the result in the response message"),
                accepted: format!("{field}: {{ pointer: /value }}"),
            });
        }
        let Some(json) = json else {
            mistakes
                .extend((shape == Shape::Messages).then(|| no_offset(section.own_path().to_vec())));
            return whole;
        };
        let Some(mut inside) = Section::new(json, section.path(field), mistakes) else {
            return whole;
        };
        let pointer = Pointer::take(&mut inside, "pointer", scope, mistakes);
        let each =
            (shape != Shape::One).then(|| Pointer::take(&mut inside, "each", scope, mistakes));
        let offset = (shape == Shape::Messages)
            .then(|| Pointer::take(&mut inside, "offset", scope, mistakes))
            .flatten();
        if shape == Shape::Messages && offset.is_none() {
            mistakes.push(no_offset(inside.own_path().to_vec()));
        }
        let base64 = match inside.take("decode") {
            None => false,
            Some(Json::String(name)) if name == "base64" => true,
            Some(other) => {
                mistakes.push(inside.not_accepted("decode", other, "base64"));
                false
            }
        };
        inside.finish(mistakes);
        ValuePlace { pointer, each: each.flatten(), offset, base64, shape }
    }

    /// What is read where there is nothing.
    pub fn nothing(&self) -> Value {
        match self.shape {
            Shape::One | Shape::Siblings => Value::Nil,
            Shape::Elements | Shape::Messages => Value::list([]),
        }
    }

    /// The value of a read that was answered.
    ///
    /// # Errors
    /// What is missing or cannot be decoded.
    pub fn value_in(&self, answer: &Answer) -> Result<Value, String> {
        let has_one = matches!(self.shape, Shape::One | Shape::Siblings) && self.each.is_none();
        if has_one && self.pointer.is_none() {
            return self.decode(answer.body.trim_end_matches(['\r', '\n']));
        }
        let json = answer.json().ok_or("the response is not JSON")?;
        let render = |pointer: &Option<Pointer>| pointer.as_ref().map(|it| it.render(answer));
        let pointer = &render(&self.pointer).unwrap_or_default();
        if has_one {
            return self.value_at(json, pointer);
        }
        let items = json.pointer(pointer).and_then(Json::as_array);
        let items = items.ok_or_else(|| format!("the response has no list at {pointer}"))?;
        let (each, offset) = (&render(&self.each).unwrap_or_default(), render(&self.offset));
        let values = items.iter().map(|item| match &offset {
            Some(offset) => {
                Ok(Value::pair(self.plain().value_at(item, offset)?, self.value_at(item, each)?))
            }
            None => self.value_at(item, each),
        });
        let mut values = values.collect::<Result<Vec<Value>, String>>()?;
        if self.shape == Shape::Siblings {
            values.sort_unstable();
            if values.len() == 1 {
                return Ok(values.remove(0));
            }
        }
        Ok(Value::list(values))
    }

    /// Offsets are never encoded.
    fn plain(&self) -> ValuePlace {
        ValuePlace { base64: false, ..self.clone() }
    }

    fn value_at(&self, json: &Json, pointer: &str) -> Result<Value, String> {
        let found = json
            .pointer(pointer)
            .ok_or_else(|| format!("the response has nothing at {pointer}"))?;
        match found {
            Json::String(text) => self.decode(text),
            Json::Number(number) if !self.base64 => {
                // A `double` has a decimal point even if it is whole. Above 2^53 it may have been rounded.
                let whole =
                    number.as_f64().filter(|it| it.fract() == 0.0 && it.abs() < 2_f64.powi(53));
                let integer = number.as_i64().or(whole.map(|it| it as i64));
                Ok(integer.map_or_else(|| text_value(&number.to_string()), Value::Int))
            }
            Json::Bool(value) if !self.base64 => Ok(Value::Bool(*value)),
            other => Err(format!("{other} at {pointer} is not a number, string or boolean")),
        }
    }

    fn decode(&self, text: &str) -> Result<Value, String> {
        if !self.base64 {
            return Ok(text_value(text));
        }
        let bytes = STANDARD.decode(text).map_err(|error| format!("invalid base64: {error}"))?;
        let text = String::from_utf8(bytes).map_err(|error| format!("not UTF-8: {error}"))?;
        Ok(text_value(&text))
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderMap;

    use super::*;

    fn value(place: &ValuePlace, body: &str) -> Result<Value, String> {
        place.value_in(&Answer::new(200, HeaderMap::new(), body.to_string()))
    }

    #[test]
    fn the_whole_body() {
        let place = ValuePlace::default();
        assert_eq!(value(&place, "7\n"), Ok(Value::Int(7)));
        assert_eq!(value(&place, "007"), Ok(Value::Text("007".into())));
        assert_eq!(value(&place, "-3"), Ok(Value::Int(-3)));
    }

    #[test]
    fn a_pointer() {
        let place = ValuePlace { pointer: Some("/a/0".into()), ..ValuePlace::default() };
        assert_eq!(value(&place, r#"{"a":[7]}"#), Ok(Value::Int(7)));
        assert_eq!(value(&place, r#"{"a":["7"]}"#), Ok(Value::Int(7)));
        assert_eq!(value(&place, r#"{"a":[7.0]}"#), Ok(Value::Int(7)));
        assert_eq!(value(&place, r#"{"a":[7.5]}"#), Ok(Value::Text("7.5".into())));
        assert_eq!(value(&place, r#"{"a":[true]}"#), Ok(Value::Bool(true)));
        for body in [r#"{"a":[null]}"#, r#"{"a":[[7]]}"#, r#"{"a":[]}"#, "7"] {
            assert!(value(&place, body).is_err(), "{body}");
        }
    }

    #[test]
    fn siblings() {
        let (each, shape) = (Some("/ok/v".into()), Shape::Siblings);
        let place = ValuePlace { each, shape, ..ValuePlace::default() };
        let two = Value::list([Value::Int(1), Value::Int(2)]);
        assert_eq!(value(&place, r#"[{"ok":{"v":2}},{"ok":{"v":1}}]"#), Ok(two));
        assert_eq!(value(&place, r#"[{"ok":{"v":2}}]"#), Ok(Value::Int(2)));
        for body in [r#"{"ok":{"v":2}}"#, r#"[{"ok":{"v":2}},{}]"#, "2"] {
            assert!(value(&place, body).is_err(), "{body}");
        }
    }

    #[test]
    fn lists() {
        let (pointer, each) = (Some("/all".into()), Some("/v".into()));
        let place = ValuePlace { pointer, each, shape: Shape::Elements, ..ValuePlace::default() };
        let body = r#"{"all":[{"at":4,"v":"x"}]}"#;
        assert_eq!(value(&place, body), Ok(Value::list(["x".into()])));
        assert_eq!(value(&place, r#"{"all":[]}"#), Ok(Value::list([])));
        assert!(value(&place, "{}").is_err());
        let place = ValuePlace { offset: Some("/at".into()), shape: Shape::Messages, ..place };
        assert_eq!(value(&place, body), Ok(Value::list([Value::pair(4.into(), "x".into())])));
    }

    #[test]
    fn base64() {
        let pointer = Some("/v".into());
        let place = ValuePlace { pointer, base64: true, ..ValuePlace::default() };
        assert_eq!(value(&place, r#"{"v":"MTI="}"#), Ok(Value::Int(12)));
        assert!(value(&place, r#"{"v":"%"}"#).is_err());
        assert!(value(&place, r#"{"v":12}"#).is_err());
    }
}
