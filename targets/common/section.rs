//! Reads a section of the target YAML field by field and keeps every mistake with its place.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Map, Value as Json};

/// A configuration error and its location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mistake {
    /// From the top of the driver's section: `["read", "value", "pointer"]`.
    pub path: Vec<String>,
    /// What is wrong.
    pub message: String,
    /// The accepted values.
    pub accepted: String,
}

impl std::fmt::Display for Mistake {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}; accepted: {}", self.path.join("."), self.message, self.accepted)
    }
}

/// A map of the section, of which every field has to be asked for.
pub struct Section<'a> {
    fields: BTreeMap<&'a str, &'a Json>,
    path: Vec<String>,
    known: Vec<&'static str>,
}

impl<'a> Section<'a> {
    /// The map at `path`; something else is a mistake.
    pub fn new(json: &'a Json, path: Vec<String>, mistakes: &mut Vec<Mistake>) -> Option<Self> {
        match json {
            Json::Object(map) => Some(Section::of_map(map, path)),
            other => {
                let message = format!("expected a map, found {}", kind_of(other));
                mistakes.push(Mistake { path, message, accepted: "a map of fields".to_string() });
                None
            }
        }
    }

    /// The whole section of a driver that cannot do without one. `example` shows its fields.
    pub fn of_driver(
        driver: &str,
        json: &'a Json,
        example: &str,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Self> {
        if json.is_null() {
            mistakes.push(Mistake {
                path: Vec::new(),
                message: format!("`driver: {driver}` requires the section `{driver}:`"),
                accepted: format!("{driver}: {example}"),
            });
            return None;
        }
        Section::new(json, Vec::new(), mistakes)
    }

    fn of_map(map: &'a Map<String, Json>, path: Vec<String>) -> Self {
        let fields = map.iter().map(|(name, value)| (name.as_str(), value)).collect();
        Section { fields, path, known: Vec::new() }
    }

    /// The place of a field.
    pub fn path(&self, field: &str) -> Vec<String> {
        self.path.iter().cloned().chain([field.to_string()]).collect()
    }

    /// The place of the section itself.
    pub fn own_path(&self) -> &[String] {
        &self.path
    }

    /// An optional field.
    pub fn take(&mut self, field: &'static str) -> Option<&'a Json> {
        self.known.push(field);
        self.fields.remove(field)
    }

    /// A field that has to be there.
    pub fn require(
        &mut self,
        field: &'static str,
        accepted: &str,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<&'a Json> {
        let found = self.take(field);
        if found.is_none() {
            mistakes.push(self.missing(field, accepted));
        }
        found
    }

    /// The mistake that a field is not there.
    pub fn missing(&self, field: &str, accepted: &str) -> Mistake {
        Mistake {
            path: self.path.clone(),
            message: format!("`{field}` is missing"),
            accepted: format!("{field}: {accepted}"),
        }
    }

    /// Whether a field is there that nobody has taken.
    pub fn has(&self, field: &str) -> bool {
        self.fields.contains_key(field)
    }

    /// A boolean that is false by default.
    pub(crate) fn take_switch(&mut self, field: &'static str, mistakes: &mut Vec<Mistake>) -> bool {
        let Some(json) = self.take(field) else { return false };
        mistakes
            .extend((!json.is_boolean()).then(|| self.not_accepted(field, json, "true or false")));
        json == true
    }

    /// The optional field `port`.
    pub(crate) fn take_port(&mut self, mistakes: &mut Vec<Mistake>) -> Option<u16> {
        let json = self.take("port")?;
        let port = json.as_u64().and_then(|it| u16::try_from(it).ok()).filter(|it| *it > 0);
        let invalid = || self.not_accepted("port", json, "a number from 1 to 65535");
        mistakes.extend(port.is_none().then(invalid));
        port
    }

    /// An optional field that is a string.
    pub fn take_text(
        &mut self,
        field: &'static str,
        accepted: &str,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<&'a str> {
        let found = self.take(field)?;
        let text = found.as_str();
        if text.is_none() {
            mistakes.push(self.not_accepted(field, found, accepted));
        }
        text
    }

    /// An optional field that is a positive integer.
    pub fn take_count(
        &mut self,
        field: &'static str,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<usize> {
        let found = self.take(field)?;
        let count = found.as_u64().and_then(|count| usize::try_from(count).ok());
        let count = count.filter(|count| *count > 0);
        if count.is_none() {
            mistakes.push(self.not_accepted(field, found, "a positive integer"));
        }
        count
    }

    /// An optional field that is a positive duration.
    pub fn take_duration(
        &mut self,
        field: &'static str,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Duration> {
        const ACCEPTED: &str = "a positive duration, such as 1.5s or 500ms";
        let text = self.take_text(field, ACCEPTED, mistakes)?;
        let nanos = crate::duration::nanoseconds(text.trim()).and_then(|it| u64::try_from(it).ok());
        let duration = nanos.filter(|it| *it > 0).map(Duration::from_nanos);
        if duration.is_none() {
            mistakes.push(self.not_accepted(field, &Json::from(text), ACCEPTED));
        }
        duration
    }

    /// The mistake that a field's value is none of what is accepted.
    pub fn not_accepted(&self, field: &str, found: &Json, accepted: &str) -> Mistake {
        Mistake {
            path: self.path(field),
            message: format!("invalid value `{found}` for `{field}`"),
            accepted: accepted.to_string(),
        }
    }

    /// What was never asked for is unknown.
    pub fn finish(self, mistakes: &mut Vec<Mistake>) {
        for field in self.fields.keys() {
            mistakes.push(Mistake {
                path: self.path(field),
                message: format!("unknown field `{field}`"),
                accepted: self.known.join(", "),
            });
        }
    }
}

/// What a value is, for messages.
fn kind_of(json: &Json) -> &'static str {
    match json {
        Json::Null => "an empty value",
        Json::Bool(_) => "a boolean",
        Json::Number(_) => "a number",
        Json::String(_) => "a string",
        Json::Array(_) => "a list",
        Json::Object(_) => "a map",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_duration_has_the_syntax_of_the_other_fields() {
        for (text, millis) in [
            ("1.5s", Some(1500)),
            ("1m 30s", Some(90_000)),
            ("0s", None),
            ("3", None),
            ("-1s", None),
        ] {
            let (json, mut mistakes) = (json!({ "every": text }), Vec::new());
            let mut section = Section::new(&json, Vec::new(), &mut mistakes).unwrap();
            let duration = section.take_duration("every", &mut mistakes);
            assert_eq!(duration, millis.map(Duration::from_millis), "{text}");
            assert_eq!(mistakes.len(), usize::from(millis.is_none()), "{text}");
        }
    }

    #[test]
    fn unknown_fields_are_mistakes_with_a_place() {
        let json = json!({"url": "x", "metod": "GET"});
        let mut mistakes = Vec::new();
        let mut section = Section::new(&json, vec!["read".to_string()], &mut mistakes).unwrap();
        section.take("url");
        section.take("method");
        section.finish(&mut mistakes);
        assert_eq!(mistakes.len(), 1);
        assert_eq!(mistakes[0].path, ["read", "metod"]);
        assert_eq!(mistakes[0].accepted, "url, method");
    }
}
