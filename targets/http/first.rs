//! The request before the request: a read whose answer fills in the one that changes something,
//! such as the revision that a database wants to be named.

use hyper::header::HeaderName;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Value};

use super::call::Link;
use super::condition::Answer;
use super::leader::Leader;
use super::operation::Operation;
use super::pointer::Pointer;
use super::template::{ALL_SLOTS, Arguments, Scope};
use crate::driver::Reply;
use crate::section::{Mistake, Section};

/// A compiled `first` section.
#[derive(Debug, Clone)]
pub struct First {
    pub read: Operation,
    /// In the order of the names that [`First::read`] returns.
    take: Vec<Place>,
}

/// Where in the answer something is.
#[derive(Debug, Clone, PartialEq)]
pub enum Place {
    Pointer(Pointer),
    Header(HeaderName),
}

/// Why it is not known what the database holds; nothing was changed.
pub enum Unknown {
    /// Another node has to be asked.
    Elsewhere(Answer),
    Failed(String),
}

/// What the database holds.
#[derive(Debug, PartialEq)]
pub struct Found {
    /// Nil: no such key.
    pub value: Value,
    /// What was taken; all null if there is no such key.
    pub taken: Vec<Json>,
}

impl First {
    /// Reads the section: all that a read has, and `take`. Returns the names in `take` as well:
    /// the placeholders that it fills.
    pub fn read(
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> (Option<First>, Vec<String>) {
        let (names, take) = read_take(&mut section, true, scope, mistakes);
        let read = Operation::read(&Function::Read, section, scope, mistakes);
        (read.map(|read| First { read, take }), names)
    }

    /// Asks the database.
    ///
    /// # Errors
    /// Why it is not known what it holds.
    pub async fn ask(
        &self,
        link: &Link,
        arguments: &Arguments<'_>,
        leader: Option<&Leader>,
    ) -> Result<Found, Unknown> {
        let answer = self.read.call.exchange(link, &arguments.with_fresh_ids()).await;
        let answer = answer.map_err(|silence| Unknown::Failed(silence.text))?;
        if leader.is_some_and(|leader| leader.is_refusal(&answer)) {
            return Err(Unknown::Elsewhere(answer));
        }
        self.found(&answer).map_err(Unknown::Failed)
    }

    fn found(&self, answer: &Answer) -> Result<Found, String> {
        let value = match self.read.judge(answer) {
            Reply::Ok(value) => value,
            Reply::Fail(text) | Reply::Info(text) | Reply::Broken(text) => return Err(text),
            Reply::Mismatch => return Err("a read returned a mismatch".to_string()),
        };
        let taken = match value {
            Value::Nil => vec![Json::Null; self.take.len()],
            _ => self.take.iter().map(|place| place.find(answer)).collect::<Result<_, _>>()?,
        };
        Ok(Found { value, taken })
    }
}

/// Reads `take`: the names of the placeholders that it fills, and where each is in the answer.
pub fn read_take(
    section: &mut Section,
    is_needed: bool,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> (Vec<String>, Vec<Place>) {
    const TAKE: &str = "{ revision: /a/json/pointer } or { revision: { header: ETag } }";
    let (mut names, mut take) = (Vec::new(), Vec::new());
    let found = match is_needed {
        true => section.require("take", TAKE, mistakes),
        false => section.take("take"),
    };
    match found {
        Some(Json::Object(map)) if !map.is_empty() => {
            for (name, json) in map {
                let path = [section.path("take"), vec![name.clone()]].concat();
                refuse_taken_name(name, &path, scope, mistakes);
                names.push(name.clone());
                take.extend(Place::read(json, path, scope, mistakes));
            }
        }
        Some(other) => mistakes.push(section.not_accepted("take", other, TAKE)),
        None => {}
    }
    (names, take)
}

impl Place {
    pub fn read(
        json: &Json,
        path: Vec<String>,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Place> {
        let header = |json: &Json| match json.as_object()?.iter().next()? {
            (field, Json::String(name)) if field == "header" => name.parse().ok(),
            _ => None,
        };
        let place = match json {
            Json::String(_) => Some(Place::Pointer(Pointer::new(json, &path, scope, mistakes))),
            Json::Object(map) if map.len() == 1 => header(json).map(Place::Header),
            _ => None,
        };
        if place.is_none() {
            mistakes.push(Mistake {
                path,
                message: format!("`{json}` is neither a JSON pointer nor a header"),
                accepted: "a JSON pointer (RFC 6901), such as /_rev, or { header: ETag }"
                    .to_string(),
            });
        }
        place
    }

    /// # Errors
    /// That there is nothing.
    pub fn find(&self, answer: &Answer) -> Result<Json, String> {
        let (found, place) = match self {
            Place::Pointer(pointer) => (
                pointer.find(answer).filter(|found| !found.is_null()).cloned(),
                pointer.render(answer),
            ),
            Place::Header(name) => {
                let found = answer.headers.get(name).and_then(|value| value.to_str().ok());
                (found.map(Json::from), name.to_string())
            }
        };
        found.ok_or_else(|| format!("the response has nothing at {place}: {}", answer.summary()))
    }
}

fn refuse_taken_name(name: &str, path: &[String], scope: &Scope, mistakes: &mut Vec<Mistake>) {
    let is_slot = ALL_SLOTS.iter().any(|slot| slot.name() == Some(name));
    if is_slot || scope.constants.contains_key(name) {
        mistakes.push(Mistake {
            path: path.to_vec(),
            message: format!("`{name}` is already a setting, variable or placeholder"),
            accepted: "an unused name".to_string(),
        });
    }
}
