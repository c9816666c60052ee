//! `type: watch`: writes that respond with their revision, and subscriptions over a WebSocket.
//!
//! A plain streaming response would not do. HTTP/1.1 servers such as etcd's stop reading a request once they
//! respond, so no progress request could follow. [`splitbrain_checkers::watch`] defines the operations.

mod messages;
mod subscription;
mod write;

use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Name, Value};

use self::subscription::{Subscribe, Subscription};
use self::write::Write;
use super::call::{Call, Link};
use super::condition::{self, Answer, Condition, Unsaid};
use super::pointer::Pointer;
use super::template::{Arguments, Scope};
use crate::driver::{Client, Node, Reply, Request};
use crate::exchange::Ids;
use crate::section::{Mistake, Section};

/// The name of the section.
pub const FIELD: &str = "watch";

/// The compiled `watch` section.
#[derive(Debug)]
pub struct Watch {
    write: Write,
    subscribe: Subscribe,
}

impl Watch {
    pub fn read(mut section: Section, base: &Scope, mistakes: &mut Vec<Mistake>) -> Option<Watch> {
        let write = subsection(&mut section, "write", mistakes)
            .and_then(|inside| Write::read(inside, base, mistakes));
        let subscribe = subsection(&mut section, "subscribe", mistakes)
            .and_then(|inside| Subscribe::read(inside, base, mistakes));
        section.finish(mistakes);
        Some(Watch { write: write?, subscribe: subscribe? })
    }

    /// Every request that it may send.
    pub fn calls(&self) -> [&Call; 2] {
        [&self.write.operation.call, &self.subscribe.handshake]
    }
}

/// A writer or a watcher. It has at most one subscription, on a connection of its own.
pub struct WatchClient {
    pub watch: Arc<Watch>,
    pub link: Link,
    pub node: Node,
    pub address: String,
    /// Deletes keys.
    pub registers: Box<dyn Client>,
    pub subscription: Option<Subscription>,
}

#[async_trait]
impl Client for WatchClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let WatchClient { watch, link, node, address, subscription, .. } = self;
        let key = &request.key;
        let arguments = Arguments { key, ids: Ids::take(), ..Arguments::at(node, address) };
        // Taken out, so that a failed or cancelled operation ends the subscription.
        match (request.f.as_str(), subscription.take()) {
            ("put" | "delete" | "batch", open) => {
                *subscription = open;
                watch.write.send(link, &arguments, &request.value).await
            }
            ("watch", previous) => {
                drop(previous);
                match watch.subscribe.open(link, &arguments, &request.value).await {
                    Ok((open, revision)) => {
                        *subscription = Some(open);
                        Reply::Ok(revision.into())
                    }
                    Err(why) => Reply::Fail(why),
                }
            }
            ("receive", Some(mut open)) => match open.receive(&watch.subscribe, key).await {
                Ok(responses) => {
                    *subscription = open.is_open().then_some(open);
                    Reply::Ok(Value::list(responses))
                }
                Err(why) => Reply::Broken(why),
            },
            ("progress", Some(mut open)) => {
                match open.request_progress(&watch.subscribe, &arguments).await {
                    Ok(()) => {
                        *subscription = Some(open);
                        Reply::Ok(Value::Nil)
                    }
                    Err(why) => Reply::Fail(why),
                }
            }
            ("receive" | "progress", None) => Reply::Fail("no subscription is open".to_string()),
            ("unwatch", _) => Reply::Ok(Value::Nil),
            (other, _) => Reply::Broken(format!("`type: watch` has no operation `{other}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.registers.delete(key).await
    }
}

/// A required map.
fn subsection<'a>(
    section: &mut Section<'a>,
    field: &'static str,
    mistakes: &mut Vec<Mistake>,
) -> Option<Section<'a>> {
    let json = section.require(field, "{ ... }", mistakes)?;
    Section::new(json, section.path(field), mistakes)
}

/// A required JSON pointer.
fn pointer(
    section: &mut Section,
    field: &'static str,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> Pointer {
    let json = section.require(field, "/a/json/pointer", mistakes);
    json.map(|json| Pointer::new(json, &section.path(field), scope, mistakes)).unwrap_or_default()
}

/// Required conditions, of which any may hold.
#[derive(Debug)]
struct AnyOf(Vec<Condition>);

impl AnyOf {
    fn read(
        section: &mut Section,
        field: &'static str,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> AnyOf {
        let json = section.require(field, "{ present: /a/json/pointer }", mistakes);
        let path = section.path(field);
        let read = |json| condition::read(json, &path, Unsaid::SuccessOnly, scope, mistakes);
        AnyOf(json.map(read).unwrap_or_default())
    }

    fn holds(&self, answer: &Answer) -> bool {
        self.0.iter().any(|condition| condition.holds(answer))
    }
}

/// The revision at a pointer. The JSON form of Protocol Buffers has 64-bit integers as strings.
fn revision_at(pointer: &Pointer, answer: &Answer) -> Result<i64, String> {
    let found = pointer.find(answer);
    let revision = found.and_then(|json| json.as_i64().or_else(|| json.as_str()?.parse().ok()));
    revision.ok_or_else(|| format!("no revision at {}", pointer.render(answer)))
}

/// The items of the list at a pointer, each as a response of its own for conditions and pointers.
fn items_at(pointer: &Pointer, answer: &Answer) -> Result<Vec<Answer>, String> {
    let items = pointer.find(answer).and_then(Json::as_array);
    let items = items.ok_or_else(|| format!("no list at {}", pointer.render(answer)))?;
    let set_fields = answer.set_fields.as_ref().and_then(|it| it.pointer(&pointer.render(answer)));
    let item = |(index, json): (usize, &Json)| Answer {
        protocol: answer.protocol,
        set_fields: set_fields.map(|items| items[index].clone()),
        status: answer.status,
        headers: Default::default(),
        body: json.to_string(),
        parsed: Some(json.clone()).into(),
        request: answer.request.clone(),
    };
    Ok(items.iter().enumerate().map(item).collect())
}
