//! Translates the messages of a subscription, one for one.

use splitbrain_checkers::history::Value;

use super::{AnyOf, items_at, pointer, revision_at, subsection};
use crate::http::condition::Answer;
use crate::http::pointer::Pointer;
use crate::http::template::Scope;
use crate::http::value::{Shape, ValuePlace};
use crate::section::{Mistake, Section};

/// The compiled `watch.subscribe.messages` section.
#[derive(Debug)]
pub struct Messages {
    created: AnyOf,
    progress: AnyOf,
    /// In the messages `created` and `progress`.
    revision: Pointer,
    compacted: Option<Pointer>,
    events: Events,
}

#[derive(Debug)]
struct Events {
    list: Pointer,
    revision: Pointer,
    key: ValuePlace,
    value: ValuePlace,
    deleted: AnyOf,
}

/// A message after the first.
pub enum Message {
    Events(Vec<Value>),
    Progress(i64),
    Compacted(i64),
    Closed(String),
}

impl Messages {
    pub fn read(
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Messages> {
        let created = AnyOf::read(&mut section, "created", scope, mistakes);
        let progress = AnyOf::read(&mut section, "progress", scope, mistakes);
        let revision = pointer(&mut section, "revision", scope, mistakes);
        let compacted = Pointer::take(&mut section, "compacted", scope, mistakes);
        let events = subsection(&mut section, "events", mistakes)
            .map(|inside| Events::read(inside, scope, mistakes));
        section.finish(mistakes);
        Some(Messages { created, progress, revision, compacted, events: events? })
    }

    /// The server's current revision, if the first message confirms the subscription.
    pub fn created(&self, first: &Answer) -> Option<Result<i64, String>> {
        self.created.holds(first).then(|| revision_at(&self.revision, first))
    }

    /// # Errors
    /// The message is of a known kind but lacks a field.
    pub fn translate(&self, message: &Answer, prefix: &str) -> Result<Message, String> {
        if self.events.list.find(message).is_some() {
            let events = items_at(&self.events.list, message)?;
            let events = events.iter().map(|event| self.events.translate(event, prefix));
            events.collect::<Result<_, _>>().map(Message::Events)
        } else if let Some(at) = self.compacted.as_ref().filter(|at| at.find(message).is_some()) {
            revision_at(at, message).map(Message::Compacted)
        } else if self.progress.holds(message) {
            revision_at(&self.revision, message).map(Message::Progress)
        } else {
            Ok(Message::Closed(excerpt(message)))
        }
    }
}

impl Events {
    fn read(mut section: Section, scope: &Scope, mistakes: &mut Vec<Mistake>) -> Events {
        let list = pointer(&mut section, "pointer", scope, mistakes);
        let revision = pointer(&mut section, "revision", scope, mistakes);
        let [key, value] = ["key", "value"].map(|field| {
            if !section.has(field) {
                mistakes.push(section.missing(field, "{ pointer: /a/json/pointer }"));
            }
            ValuePlace::read_field(field, Shape::One, &mut section, scope, mistakes)
        });
        let deleted = AnyOf::read(&mut section, "deleted", scope, mistakes);
        section.finish(mistakes);
        Events { list, revision, key, value, deleted }
    }

    /// `[revision, name, value]`. A key outside the prefix stays whole, so that the checker reports it.
    fn translate(&self, event: &Answer, prefix: &str) -> Result<Value, String> {
        let revision = revision_at(&self.revision, event)?;
        let key = self.key.value_in(event)?.to_string();
        let name = key.strip_prefix(prefix).and_then(|rest| rest.strip_prefix('/'));
        let value =
            if self.deleted.holds(event) { Value::Nil } else { self.value.value_in(event)? };
        Ok(Value::list([revision.into(), name.unwrap_or(&key).into(), value]))
    }
}

impl From<Message> for Value {
    fn from(message: Message) -> Value {
        let (kind, content) = match message {
            Message::Events(events) => ("events", Value::list(events)),
            Message::Progress(revision) => ("progress", revision.into()),
            Message::Compacted(revision) => ("compacted", revision.into()),
            Message::Closed(reason) => ("closed", reason.as_str().into()),
        };
        Value::pair(kind.into(), content)
    }
}

/// The start of a message, for errors.
pub fn excerpt(message: &Answer) -> String {
    message.body.chars().take(400).collect()
}
