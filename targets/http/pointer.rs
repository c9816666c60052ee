//! JSON pointers (RFC 6901) into a response. They may contain the placeholders of its request: `/{key}`.

use serde_json::Value as Json;

use super::condition::Answer;
use super::filter::Place;
use super::template::{Scope, Template, is_placeholder};
use crate::section::{Mistake, Section};

const ACCEPTED: &str = "a JSON pointer (RFC 6901), such as /kvs/0/value or /{key}";

/// A compiled pointer. The default one means the whole document.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Pointer(Template);

impl Pointer {
    /// Compiles the pointer at `path` of the section.
    pub fn new(
        json: &Json,
        path: &[String],
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Pointer {
        let mut reject = |message, accepted| {
            mistakes.push(Mistake { path: path.to_vec(), message, accepted });
        };
        let Some(text) = json.as_str().filter(|text| text.is_empty() || text.starts_with('/'))
        else {
            reject(format!("{json} is not a JSON pointer"), ACCEPTED.to_string());
            return Pointer::default();
        };
        if !has_placeholder(text) {
            return Pointer(Template::literal(text));
        }
        Pointer(Template::new(text, Place::Pointer, scope).unwrap_or_else(|errors| {
            errors.into_iter().for_each(|message| reject(message, scope.accepted()));
            Template::default()
        }))
    }

    /// An optional field with one pointer.
    pub fn take(
        section: &mut Section,
        field: &'static str,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Pointer> {
        Some(Pointer::new(section.take(field)?, &section.path(field), scope, mistakes))
    }

    /// An optional field with a pointer or a list of pointers.
    pub fn take_all(
        section: &mut Section,
        field: &'static str,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Vec<Pointer> {
        let pointers = match section.take(field) {
            None => &[],
            Some(Json::Array(items)) if !items.is_empty() => &items[..],
            Some(one) => std::slice::from_ref(one),
        };
        pointers
            .iter()
            .map(|json| Pointer::new(json, &section.path(field), scope, mistakes))
            .collect()
    }

    /// The pointer for the request of this response.
    pub fn render(&self, answer: &Answer) -> String {
        self.0.render(&answer.request.arguments())
    }

    /// Whether the response has something there. An unset protobuf field is absent, although it has a value.
    pub fn is_present(&self, answer: &Answer) -> bool {
        let json = answer.set_fields.as_ref().or_else(|| answer.json());
        json.is_some_and(|json| json.pointer(&self.render(answer)).is_some())
    }

    /// What the response has there.
    pub fn find<'a>(&self, answer: &'a Answer) -> Option<&'a Json> {
        answer.json()?.pointer(&self.render(answer))
    }
}

/// Whether any braces enclose something like a placeholder. Others are part of a JSON key, as in
/// `/up{job="db"}`.
fn has_placeholder(text: &str) -> bool {
    text.split('{')
        .skip(1)
        .filter_map(|rest| rest.split_once('}'))
        .any(|(inner, _)| is_placeholder(inner))
}

#[cfg(test)]
impl From<&str> for Pointer {
    fn from(text: &str) -> Pointer {
        Pointer(Template::literal(text))
    }
}
