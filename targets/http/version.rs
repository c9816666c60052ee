//! What a node says of its version: one request, and where it stands in the answer.

use serde_json::Value as Json;

use super::call::Call;
use super::condition::Answer;
use super::pointer::Pointer;
use super::template::Scope;
use crate::section::{Mistake, Section};

/// The compiled `version` section.
#[derive(Debug, Clone)]
pub struct Version {
    pub call: Call,
    /// `None`: it is the first line of the answer.
    pointer: Option<Pointer>,
}

impl Version {
    /// Reads the section.
    pub fn read(
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Version> {
        let call = Call::read(&mut section, scope, mistakes);
        let pointer = Pointer::take(&mut section, "pointer", scope, mistakes);
        section.finish(mistakes);
        Some(Version { call: call?, pointer })
    }

    /// What the answer says, if it says anything.
    pub fn find(&self, answer: &Answer) -> Option<String> {
        let found = match &self.pointer {
            Some(pointer) => match pointer.find(answer)? {
                Json::String(text) => text.clone(),
                other => other.to_string(),
            },
            None => answer.body.clone(),
        };
        let first = found.lines().next().unwrap_or_default().trim();
        (!first.is_empty()).then(|| first.to_string())
    }
}
