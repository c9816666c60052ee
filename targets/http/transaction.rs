//! Transactions over several keys, where one request can write them if none of those that were read has changed
//! since. (Kung and Robinson, "On optimistic methods for concurrency control", TODS 6(2), 1981.) A database that
//! keeps transactions open itself is asked to begin one, and finds what has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Name, Value};

use super::Described;
use super::call::{Call, Link};
use super::client::ATTEMPTS;
use super::first::{First, Found, Unknown};
use super::opening::Opening;
use super::operation::{Effect, Field, Fields, Operation, Rules, refuse_unused, slots};
use super::primary;
use super::template::{Arguments, Scope, Slot, address_of};
use super::tree::Tree;
use crate::driver::{Client, Node, Reply, Request};
use crate::exchange::Ids;
use crate::section::{Mistake, Section};
use crate::text::value_text;
use crate::transaction::{Statements, carry_out};

/// The name of the section.
pub const FIELD: &str = "transaction";

/// What the request has for all keys that are written, and for all that were read.
const LISTS: [&str; 2] = ["put", "same"];

/// The compiled `transaction` section.
#[derive(Debug)]
pub struct Transaction {
    /// What all other requests say of the transaction is taken from the answer.
    begin: Option<Opening>,
    read: First,
    /// Says that a key that was read is as it was; not needed if the database knows.
    same: Option<Tree>,
    /// Says what a key is to hold.
    put: Tree,
    commit: Operation,
}

impl Transaction {
    pub fn read(
        mut section: Section,
        base: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Transaction> {
        const SLOTS: &[Slot] = &[Slot::Key, Slot::Value];
        let scope = Scope { slots: primary::SLOTS, taken: &[], ..*base };
        let (mut begun, mut begin) = (Vec::new(), None);
        if let Some(mut inside) = section
            .take("begin")
            .and_then(|json| Section::new(json, section.path("begin"), mistakes))
        {
            (begin, begun) = Opening::read(&mut inside, &scope, mistakes);
            inside.finish(mistakes);
        }
        let scope = Scope { slots: &SLOTS[..1], taken: &begun, ..*base };
        let reading = Scope { slots: slots(&Function::Read), ..scope };
        let read = section.require("read", "{ method: GET, url: ..., take: ... }", mistakes);
        let read = read.and_then(|json| Section::new(json, section.path("read"), mistakes));
        let (read, taken) =
            read.map(|inside| First::read(inside, &reading, mistakes)).unwrap_or_default();
        let of_key = [&begun[..], &taken].concat();
        let scope = Scope { taken: &of_key, ..scope };
        let same = match begun.is_empty() {
            true => read_tree(LISTS[1], &mut section, &scope, &taken, mistakes),
            false => None,
        };
        let scope = Scope { slots: SLOTS, ..scope };
        let put = read_tree(LISTS[0], &mut section, &scope, &[], mistakes);
        let lists = LISTS[..1 + usize::from(begun.is_empty())].iter().map(|name| name.to_string());
        let lists: Vec<String> = begun.iter().cloned().chain(lists).collect();
        let scope = Scope { slots: primary::SLOTS, taken: &lists, ..*base };
        let call = Call::read(&mut section, &scope, mistakes);
        let mismatch = Field::Needed("a key has changed since it was read");
        let (outdated, missing) = (Field::Unknown, Field::Unknown);
        let fields = Fields { info: true, outdated, missing, mismatch };
        let rules = Rules::read(fields, &mut section, &scope, mistakes);
        if let Some(call) = &call {
            refuse_unused(&[], &call.slots(), &lists, section.own_path(), mistakes);
        }
        section.finish(mistakes);
        let (effect, keep, patience) = (Effect::Writes, Vec::new(), None);
        let commit = Operation { first: None, call: call?, rules, effect, keep, patience };
        if begin.is_none() && same.is_none() {
            return None;
        }
        Some(Transaction { begin, read: read?, same, put: put?, commit })
    }

    /// Every request that it may send.
    pub fn calls(&self) -> impl Iterator<Item = &Call> {
        let begin = self.begin.iter().map(|begin| &begin.call);
        begin.chain(self.read.read.calls()).chain(self.commit.calls())
    }
}

/// What there is in the request for each key. It has to mention the key, its value if there is one, and what
/// was `taken`.
pub fn read_tree(
    field: &'static str,
    section: &mut Section,
    scope: &Scope,
    taken: &[String],
    mistakes: &mut Vec<Mistake>,
) -> Option<Tree> {
    let json = section.require(field, "the JSON for one key", mistakes)?;
    let tree = Tree::read(json, &section.path(field), scope, mistakes);
    refuse_unused(scope.slots, &tree.slots(), taken, &section.path(field), mistakes);
    Some(tree)
}

/// A client whose operations are transactions.
pub struct Transactions {
    pub described: Arc<Described>,
    pub link: Link,
    pub node: Node,
    /// Deletes keys.
    pub registers: Box<dyn Client>,
    /// Whether something was sent that may change keys.
    pub is_committing: bool,
}

#[async_trait]
impl Client for Transactions {
    /// Begins again as long as others are faster.
    async fn request(&mut self, request: &Request) -> Reply {
        let described = self.described.clone();
        let Some(of) = &described.transaction else {
            return Reply::Fail(described.lacks(FIELD));
        };
        let ids = Ids::take();
        for _ in 0..ATTEMPTS {
            self.is_committing = false;
            let address = &address_of(&self.node, described.port);
            let (read, written) = Default::default();
            let (link, node) = (&self.link, &self.node);
            let begun = match &of.begin {
                Some(begin) => begin.ask(link, node, address).await,
                None => Ok(Vec::new()),
            };
            let begun = match begun {
                Ok(begun) => begun,
                Err(why) => return Reply::Fail(why),
            };
            let mut open = Open { of, link, node, address, ids, begun, read, written };
            let reply = match carry_out(&mut open, request).await {
                Ok(reply @ Reply::Ok(_)) => reply,
                Ok(reply) => return reply,
                Err(why) => return Reply::Fail(why),
            };
            self.is_committing = !open.written.is_empty();
            if !self.is_committing && of.begin.is_some() {
                return reply;
            }
            match open.commit().await {
                Reply::Ok(_) => return reply,
                Reply::Mismatch => {}
                other => return other,
            }
        }
        Reply::Mismatch
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.registers.delete(key).await
    }

    fn changed_nothing(&self) -> bool {
        !self.is_committing
    }
}

/// A transaction that nobody else knows of yet.
struct Open<'a> {
    of: &'a Transaction,
    link: &'a Link,
    node: &'a Node,
    address: &'a str,
    ids: Ids,
    /// What was taken when it began.
    begun: Vec<Json>,
    read: BTreeMap<String, Found>,
    written: BTreeMap<String, Value>,
}

impl Open<'_> {
    fn arguments<'a>(&'a self, key: &'a str, value: &'a Value, taken: &'a [Json]) -> Arguments<'a> {
        let Open { node, address, ids, .. } = *self;
        Arguments { node, address, key, value, expected: &Value::Nil, new: &Value::Nil, taken, ids }
    }

    async fn commit(&self) -> Reply {
        let taken = |key: &str| {
            let of_key = self.read.get(key).map(|found| found.taken.clone());
            [self.begun.clone(), of_key.unwrap_or_default()].concat()
        };
        let put = self
            .written
            .iter()
            .map(|(key, value)| self.of.put.render(&self.arguments(key, value, &taken(key))));
        let mut lists = self.begun.clone();
        lists.push(put.collect());
        if let Some(same) = &self.of.same {
            let keys = self.read.keys();
            let same = keys.map(|key| same.render(&self.arguments(key, &Value::Nil, &taken(key))));
            lists.push(same.collect());
        }
        let commit = &self.of.commit;
        match commit.call.exchange(self.link, &self.arguments("", &Value::Nil, &lists)).await {
            Ok(answer) => commit.judge(&answer),
            Err(silence) => commit.judge_silence(silence),
        }
    }
}

#[async_trait]
impl Statements for Open<'_> {
    type Error = String;

    async fn read(&mut self, key: &str) -> Result<Option<String>, String> {
        if let Some(value) = self.written.get(key) {
            return Ok(value_text(value));
        }
        if !self.read.contains_key(key) {
            let arguments = self.arguments(key, &Value::Nil, &self.begun);
            let found = self.of.read.ask(self.link, &arguments, None).await;
            let found = found.map_err(|unknown| match unknown {
                Unknown::Failed(why) => why,
                Unknown::Elsewhere(answer) => answer.summary(),
            })?;
            self.read.insert(key.to_string(), found);
        }
        Ok(value_text(&self.read[key].value))
    }

    async fn write(&mut self, key: &str, text: &str) -> Result<(), String> {
        // Where the database has a name of its own for the key.
        if self.of.put.slots().iter().any(|slot| matches!(slot, Slot::Taken(_))) {
            self.read(key).await?;
        }
        self.written.insert(key.to_string(), Value::Text(text.into()));
        Ok(())
    }

    async fn append(&mut self, key: &str, text: &str) -> Result<(), String> {
        let before = self.read(key).await?.unwrap_or_default();
        self.write(key, &(before + text)).await
    }
}
