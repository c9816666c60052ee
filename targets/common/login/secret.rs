//! A text that nothing may print, and where it comes from.

use std::fmt;
use std::sync::Arc;

use serde_json::Value as Json;

use crate::section::{Mistake, Section};

/// How a user or a password is given, for messages.
pub const ACCEPTED: &str = "{ env: NAME }, { file: PATH }, or a quoted string";

/// A password. Only [`Secret::reveal`] gives it away.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(Arc<str>);

impl Secret {
    /// For the database alone.
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(not shown)")
    }
}

/// Why there is no text.
pub struct Unresolved {
    message: String,
    accepted: String,
}

impl Unresolved {
    pub fn at(self, section: &Section, field: &str) -> Mistake {
        Mistake {
            path: section.path(field),
            message: format!("`{field}`: {}", self.message),
            accepted: self.accepted,
        }
    }
}

/// The text itself, or what the environment or a file has. The end of a file's last line is no part
/// of it.
pub fn resolve(json: &Json) -> Result<Secret, Unresolved> {
    let unresolved = |message: String, accepted: &str| {
        Err(Unresolved { message, accepted: accepted.to_string() })
    };
    let reference = json.as_object().filter(|map| map.len() == 1).and_then(|map| {
        let (source, place) = map.iter().next()?;
        Some((source.as_str(), place.as_str()?))
    });
    let text = match (json, reference) {
        (Json::String(text), _) => text.clone(),
        (_, Some(("env", name))) => match std::env::var(name) {
            Ok(text) => text,
            Err(error) => {
                let accepted = format!(
                    "`export {name}=...` before running splitbrain. With sudo, add \
                     `--preserve-env={name}`"
                );
                return unresolved(format!("{name}: {error}"), &accepted);
            }
        },
        (_, Some(("file", path))) => match std::fs::read_to_string(path) {
            Ok(text) => text.trim_end_matches(['\r', '\n']).to_string(),
            Err(error) => {
                return unresolved(
                    format!("{path}: {error}"),
                    "a readable file that contains only the value",
                );
            }
        },
        _ => return unresolved("expected a string or a reference to one".to_string(), ACCEPTED),
    };
    match text.is_empty() {
        true => unresolved("the value is empty".to_string(), ACCEPTED),
        false => Ok(Secret(text.into())),
    }
}
