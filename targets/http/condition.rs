//! Conditions on a response: status, text in the body, JSON pointers, regular expressions and negation.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::sync::OnceLock;

use hyper::StatusCode;
use hyper::header::HeaderMap;
use regex_lite::Regex;
use serde_json::Value as Json;

use super::pointer::Pointer;
use super::protocol::{GRPC_STATUSES, Protocol};
use super::template::{Scope, Sent};
use crate::section::{Mistake, Section};

/// A response. The body of a gRPC error is its message.
#[derive(Debug, Clone)]
pub struct Answer {
    pub protocol: Protocol,
    pub status: u16,
    pub headers: HeaderMap,
    pub body: String,
    /// The cache of [`Answer::json`].
    pub parsed: OnceLock<Option<Json>>,
    /// A protobuf message without the defaults that `json` has for its unset fields.
    pub set_fields: Option<Json>,
    /// Fills in the placeholders of pointers.
    pub request: Box<Sent>,
}

impl Answer {
    pub fn new(status: u16, headers: HeaderMap, body: String) -> Answer {
        let (protocol, parsed, request) = (Protocol::Http, OnceLock::new(), Box::default());
        Answer { protocol, status, headers, body, parsed, set_fields: None, request }
    }

    /// The body, if it is JSON. Most responses are judged without parsing it.
    pub fn json(&self) -> Option<&Json> {
        self.parsed.get_or_init(|| serde_json::from_str(&self.body).ok()).as_ref()
    }

    /// The status as users write it, followed by this text.
    pub fn with_status(&self, text: &str) -> String {
        let text = text.trim_end();
        let space = if text.is_empty() { "" } else { " " };
        let name: &&str = GRPC_STATUSES.get(usize::from(self.status)).unwrap_or(&"OK");
        let status: &dyn Display = match self.protocol {
            Protocol::Http => &self.status,
            Protocol::Grpc => name,
        };
        format!("{status}{space}{text}")
    }

    /// For error texts: the status with the start of the body, or with its reason phrase.
    pub fn summary(&self) -> String {
        const LENGTH_MAX: usize = 200;
        let body: String = self.body.trim().chars().take(LENGTH_MAX).collect();
        let reason = StatusCode::from_u16(self.status).ok().and_then(|it| it.canonical_reason());
        let detail = if body.is_empty() { reason.unwrap_or_default() } else { &body };
        self.with_status(detail)
    }
}

/// One condition: all that is given has to hold.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Condition {
    status: Vec<RangeInclusive<u16>>,
    contains: Vec<String>,
    absent: Vec<Pointer>,
    present: Vec<Pointer>,
    equals: Option<(Pointer, Json)>,
    matches: Vec<Pattern>,
    /// None of them may hold.
    not: Vec<Condition>,
}

/// A regular expression that is searched in the body, or in the value at a pointer.
#[derive(Debug, Clone)]
struct Pattern {
    regex: Regex,
    pointer: Option<Pointer>,
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Pattern) -> bool {
        self.regex.as_str() == other.regex.as_str() && self.pointer == other.pointer
    }
}

impl Pattern {
    fn is_in(&self, answer: &Answer) -> bool {
        let Some(pointer) = &self.pointer else {
            // So that `$` matches at the end of a line of text.
            return self.regex.is_match(answer.body.trim_end_matches(['\r', '\n']));
        };
        match pointer.find(answer) {
            Some(Json::String(text)) => self.regex.is_match(text),
            Some(other) => self.regex.is_match(&other.to_string()),
            None => false,
        }
    }
}

/// What a condition looks like, for messages.
const ACCEPTED: &str = "a status (404), a range (500-599), a map of status, contains, matches, \
                        absent, present, pointer, equals and not, or a list of alternatives";

impl Condition {
    /// 2xx.
    pub fn success() -> Condition {
        Condition { status: vec![200..=299], ..Condition::default() }
    }

    /// Whether it holds. A condition on a pointer holds for no answer that is not JSON.
    pub fn holds(&self, answer: &Answer) -> bool {
        self.allows(answer.status)
            && (!self.has_pointer() || answer.json().is_some())
            && self.matches.iter().all(|pattern| pattern.is_in(answer))
            && !self.not.iter().any(|negated| negated.holds(answer))
            && self.contains.iter().all(|text| answer.body.contains(text))
            && self.absent.iter().all(|pointer| !pointer.is_present(answer))
            && self.present.iter().all(|pointer| pointer.is_present(answer))
            && self
                .equals
                .as_ref()
                .is_none_or(|(pointer, value)| pointer.find(answer) == Some(value))
    }

    fn allows(&self, status: u16) -> bool {
        self.status.is_empty() || self.status.iter().any(|range| range.contains(&status))
    }

    /// Also inside `not`, or a proxy's error page would match a negated pointer.
    fn has_pointer(&self) -> bool {
        !self.absent.is_empty()
            || !self.present.is_empty()
            || self.equals.is_some()
            || self.matches.iter().any(|pattern| pattern.pointer.is_some())
            || self.not.iter().any(Condition::has_pointer)
    }

    /// Whether `not` excludes every status that it allows.
    fn negates_its_statuses(&self, protocol: Protocol) -> bool {
        let is_excluded = |status: u16| {
            let any_body = Condition { status: vec![status..=status], ..Condition::default() };
            self.not.iter().any(|negated| negated.covers(&any_body))
        };
        protocol.statuses().into_iter().filter(|status| self.allows(*status)).all(is_excluded)
    }

    /// Whether it holds for every response for which `other` does.
    pub fn covers(&self, other: &Condition) -> bool {
        let is_present = |pointer: &Pointer| {
            other.present.contains(pointer) || other.equals.iter().any(|(it, _)| it == pointer)
        };
        (1..600).all(|status| self.allows(status) || !other.allows(status))
            && self.matches.iter().all(|pattern| other.matches.contains(pattern))
            && self.not.iter().all(|negated| other.not.contains(negated))
            && self.contains.iter().all(|text| other.contains.iter().any(|it| it.contains(text)))
            && self.absent.iter().all(|pointer| other.absent.contains(pointer))
            && self.present.iter().all(is_present)
            && (self.equals.is_none() || self.equals == other.equals)
    }

    /// Whether a response could match it merely by leaving fields unset.
    pub fn holds_by_default(&self) -> bool {
        let is_default = |value: &Json| *value == false || *value == 0 || *value == "";
        let compared = self.equals.as_ref().map(|(_, value)| is_default(value));
        self.contains.is_empty()
            && self.present.is_empty()
            && self.matches.is_empty()
            && compared.unwrap_or(self.has_absent())
    }

    /// Whether the response has a field that it requires to be absent or empty, such as `error`.
    pub fn forbids_part_of(&self, answer: &Answer) -> bool {
        let empty = self.equals.iter().filter(|(_, value)| value.is_null() || *value == "");
        let mut filled = empty.filter(|(pointer, value)| pointer.find(answer) != Some(value));
        self.absent.iter().any(|pointer| pointer.is_present(answer))
            || filled.any(|(pointer, _)| pointer.is_present(answer))
    }

    /// Whether it relies on the absence of something, which most error responses lack too.
    pub fn has_absent(&self) -> bool {
        !self.absent.is_empty() || !self.not.is_empty()
    }
}

/// Whether a condition that names no status holds for any status or for 2xx only. A definite
/// answer (ok, missing, mismatch) is not to be read out of a server error by accident.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unsaid {
    AnyStatus,
    SuccessOnly,
}

/// Reads a field of conditions; what is wrong goes to `mistakes`.
pub fn read(
    json: &Json,
    path: &[String],
    unsaid: Unsaid,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> Vec<Condition> {
    let sources = match json {
        Json::Array(items) => items.iter().enumerate().map(|(i, item)| (Some(i), item)).collect(),
        one => vec![(None, one)],
    };
    if sources.is_empty() {
        mistakes.push(mistake(path, "an empty list never matches".to_string()));
    }
    let mut conditions = Vec::new();
    for (index, source) in sources {
        let place = path.iter().cloned().chain(index.map(|i| i.to_string())).collect::<Vec<_>>();
        let Some(mut condition) = read_one(source, place.clone(), scope, mistakes) else {
            continue;
        };
        if condition.status.is_empty() && unsaid == Unsaid::SuccessOnly {
            condition.status = vec![200..=299];
        }
        if condition.negates_its_statuses(scope.protocol) {
            mistakes.push(Mistake {
                path: place,
                message: "the condition never matches, because `not` excludes all its statuses"
                    .to_string(),
                accepted: "add `status` with the statuses to match; without it, only `fail` and \
                           `info` match others than 2xx"
                    .to_string(),
            });
        }
        conditions.push(condition);
    }
    conditions
}

fn mistake(path: &[String], message: String) -> Mistake {
    Mistake { path: path.to_vec(), message, accepted: ACCEPTED.to_string() }
}

fn read_one(
    json: &Json,
    path: Vec<String>,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> Option<Condition> {
    if !json.is_object() {
        let status = read_status(json, &path, scope.protocol, mistakes)?;
        return Some(Condition { status, ..Condition::default() });
    }
    let mut section = Section::new(json, path.clone(), mistakes)?;
    let mut condition = Condition::default();
    if let Some(status) = section.take("status") {
        condition.status = read_status(status, &section.path("status"), scope.protocol, mistakes)
            .unwrap_or_default();
    }
    condition.contains =
        read_texts(&mut section, "contains", "a string that occurs in the body", mistakes);
    condition.absent = Pointer::take_all(&mut section, "absent", scope, mistakes);
    condition.present = Pointer::take_all(&mut section, "present", scope, mistakes);
    let pointer = Pointer::take(&mut section, "pointer", scope, mistakes);
    let has_pattern = section.has("matches");
    condition.matches = read_patterns(&mut section, pointer.as_ref(), mistakes);
    condition.equals = match (pointer, section.take("equals")) {
        (Some(pointer), Some(value)) => Some((pointer, value.clone())),
        (None, None) => None,
        (Some(_), None) if has_pattern => None,
        _ => {
            let message = "`pointer` must be given together with `equals` or `matches`";
            mistakes.push(mistake(&path, message.to_string()));
            None
        }
    };
    if let Some(negated) = section.take("not") {
        condition.not = read(negated, &section.path("not"), Unsaid::AnyStatus, scope, mistakes);
    }
    section.finish(mistakes);
    if json.as_object().is_some_and(serde_json::Map::is_empty) {
        mistakes.push(mistake(&path, "an empty condition would match every response".to_string()));
    }
    Some(condition)
}

fn read_patterns(
    section: &mut Section,
    pointer: Option<&Pointer>,
    mistakes: &mut Vec<Mistake>,
) -> Vec<Pattern> {
    let mut patterns = Vec::new();
    for text in read_texts(section, "matches", "a regular expression, in single quotes", mistakes) {
        match Regex::new(&text) {
            Ok(regex) => patterns.push(Pattern { regex, pointer: pointer.cloned() }),
            Err(error) => mistakes.push(Mistake {
                path: section.path("matches"),
                message: format!("invalid regular expression `{text}`: {error}"),
                accepted: "use RE2 syntax, with a backslash before a literal `(`, `[` or `{`, or \
                           use `contains` for plain text"
                    .to_string(),
            }),
        }
    }
    patterns
}

/// A status, a range of statuses, or a list of these.
fn read_status(
    json: &Json,
    path: &[String],
    protocol: Protocol,
    mistakes: &mut Vec<Mistake>,
) -> Option<Vec<RangeInclusive<u16>>> {
    let parse = |json| protocol.parse_status(json);
    let ranges = match json {
        Json::Array(items) if !items.is_empty() => items.iter().map(parse).collect(),
        one => parse(one).map(|range| vec![range]),
    };
    if ranges.is_none() {
        mistakes.push(match protocol {
            Protocol::Http => mistake(path, format!("`{json}` is not an HTTP status")),
            Protocol::Grpc => Mistake {
                accepted: GRPC_STATUSES.join(", "),
                ..mistake(path, format!("`{json}` is not a gRPC status"))
            },
        });
    }
    ranges
}

/// A string or a list of strings.
fn read_texts(
    section: &mut Section,
    field: &'static str,
    accepted: &str,
    mistakes: &mut Vec<Mistake>,
) -> Vec<String> {
    let Some(json) = section.take(field) else { return Vec::new() };
    let texts: Option<Vec<String>> = match json {
        Json::String(text) => Some(vec![text.clone()]),
        Json::Array(items) if !items.is_empty() => {
            items.iter().map(|item| item.as_str().map(str::to_string)).collect()
        }
        _ => None,
    };
    texts.unwrap_or_else(|| {
        mistakes.push(section.not_accepted(field, json, accepted));
        Vec::new()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::template::NO_PLACEHOLDERS;
    use serde_json::json;

    fn conditions(json: Json, unsaid: Unsaid) -> Vec<Condition> {
        let mut mistakes = Vec::new();
        let conditions = read(&json, &[], unsaid, &NO_PLACEHOLDERS, &mut mistakes);
        assert_eq!(mistakes, []);
        conditions
    }

    fn holds(json: Json, unsaid: Unsaid, status: u16, body: &str) -> bool {
        let answer = Answer::new(status, HeaderMap::new(), body.to_string());
        conditions(json, unsaid).iter().any(|condition| condition.holds(&answer))
    }

    #[test]
    fn statuses_and_ranges() {
        let list = json!([404, "500-502", {"status": 409, "contains": "conflict"}]);
        assert!(holds(list.clone(), Unsaid::AnyStatus, 404, ""));
        assert!(holds(list.clone(), Unsaid::AnyStatus, 501, ""));
        assert!(!holds(list.clone(), Unsaid::AnyStatus, 503, ""));
        assert!(holds(list.clone(), Unsaid::AnyStatus, 409, "a conflict"));
        assert!(!holds(list, Unsaid::AnyStatus, 409, "locked"));
    }

    #[test]
    fn an_absent_pointer_is_not_read_out_of_an_error() {
        let absent = json!({"absent": "/kvs"});
        assert!(holds(absent.clone(), Unsaid::SuccessOnly, 200, "{}"));
        assert!(!holds(absent.clone(), Unsaid::SuccessOnly, 503, "{}"));
        assert!(!holds(absent.clone(), Unsaid::SuccessOnly, 200, "upstream gone"));
        assert!(!holds(absent, Unsaid::SuccessOnly, 200, r#"{"kvs":[]}"#));
    }

    #[test]
    fn pointers_compare_by_json() {
        let equals = json!({"pointer": "/done", "equals": false});
        assert!(holds(equals.clone(), Unsaid::AnyStatus, 200, r#"{"done":false}"#));
        assert!(!holds(equals.clone(), Unsaid::AnyStatus, 200, r#"{"done":"false"}"#));
        assert!(!holds(equals, Unsaid::AnyStatus, 200, "{}"));
    }

    #[test]
    fn a_regular_expression_is_searched_in_the_body_or_at_a_pointer() {
        let body = json!({"matches": r"^(OK|DONE) \d+$"});
        assert!(holds(body.clone(), Unsaid::SuccessOnly, 200, "DONE 12\r\n"));
        assert!(!holds(body.clone(), Unsaid::SuccessOnly, 200, "NOT DONE 12"));
        assert!(!holds(body, Unsaid::SuccessOnly, 500, "DONE 12"));
        let code = json!({"pointer": "/code", "matches": "^4"});
        assert!(holds(code.clone(), Unsaid::AnyStatus, 200, r#"{"code":"40"}"#));
        assert!(holds(code.clone(), Unsaid::AnyStatus, 200, r#"{"code":40}"#));
        assert!(!holds(code.clone(), Unsaid::AnyStatus, 200, r#"{"code":14}"#));
        assert!(!holds(code, Unsaid::AnyStatus, 200, "4"));
    }

    #[test]
    fn a_negation_keeps_the_default_status_and_the_need_for_json() {
        let text = json!({"not": [{"contains": "error"}, 202]});
        assert!(holds(text.clone(), Unsaid::SuccessOnly, 200, "stored"));
        assert!(!holds(text.clone(), Unsaid::SuccessOnly, 200, "an error"));
        assert!(!holds(text.clone(), Unsaid::SuccessOnly, 202, "queued"));
        assert!(!holds(text, Unsaid::SuccessOnly, 504, "timeout"));
        let pointer = json!({"not": {"present": "/value"}});
        assert!(holds(pointer.clone(), Unsaid::SuccessOnly, 200, "{}"));
        assert!(!holds(pointer.clone(), Unsaid::SuccessOnly, 200, r#"{"value":1}"#));
        assert!(!holds(pointer, Unsaid::SuccessOnly, 200, "upstream gone"));
    }

    #[test]
    fn a_condition_covers_those_that_are_stricter_in_every_respect() {
        for (wide, narrow, expected) in [
            (json!({"contains": "Error:"}), json!({"contains": "Error: no such key"}), true),
            (json!({"contains": "Error: busy"}), json!({"contains": "Error:"}), false),
            (json!("400-599"), json!(404), true),
            (json!({"matches": "a"}), json!({"matches": "a", "contains": "b"}), true),
            (json!({"matches": "a"}), json!({"matches": "b"}), false),
            (json!({"not": {"contains": "a"}}), json!(404), false),
            (json!(404), json!("404-405"), false),
            (json!({"present": "/error"}), json!({"pointer": "/error", "equals": 1}), true),
            (json!({"present": "/error"}), json!({"absent": "/value"}), false),
        ] {
            let [first, second] =
                [&wide, &narrow].map(|it| conditions(it.clone(), Unsaid::AnyStatus));
            assert_eq!(first[0].covers(&second[0]), expected, "{wide} {narrow}");
        }
    }

    #[test]
    fn mistakes_are_found() {
        for wrong in [
            json!([]),
            json!({}),
            json!(42),
            json!("599-500"),
            json!("ok"),
            json!({"absent": "kvs"}),
            json!({"pointer": "/a"}),
            json!({"state": 404}),
            json!({"contains": 1}),
            json!({"matches": "(a"}),
            json!({"matches": "a", "equals": 1}),
            json!({"not": {}}),
            json!({"status": 404, "not": "400-499"}),
        ] {
            let mut mistakes = Vec::new();
            read(&wrong, &[], Unsaid::AnyStatus, &NO_PLACEHOLDERS, &mut mistakes);
            assert!(!mistakes.is_empty(), "{wrong}");
        }
    }
}
