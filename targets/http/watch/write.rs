//! One request that puts and deletes keys in one revision.

use serde_json::Value as Json;
use splitbrain_checkers::history::Value;

use super::{AnyOf, items_at, pointer, revision_at};
use crate::driver::Reply;
use crate::http::call::{Call, Link};
use crate::http::condition::Answer;
use crate::http::operation::{Effect, Field, Fields, Operation, Rules, refuse_unused};
use crate::http::pointer::Pointer;
use crate::http::primary;
use crate::http::template::{Arguments, Scope, Slot};
use crate::http::transaction::read_tree;
use crate::http::tree::Tree;
use crate::section::{Mistake, Section};

/// The compiled `watch.write` section.
#[derive(Debug)]
pub struct Write {
    put: Tree,
    delete: Tree,
    pub operation: Operation,
    revision: Pointer,
    /// A list with one result per change.
    results: Pointer,
    /// Holds for the result of a deletion that found its key.
    deleted: AnyOf,
}

impl Write {
    pub fn read(mut section: Section, base: &Scope, mistakes: &mut Vec<Mistake>) -> Option<Write> {
        let scope = Scope { slots: &[Slot::Key, Slot::Value], taken: &[], ..*base };
        let put = read_tree("put", &mut section, &scope, &[], mistakes);
        let scope = Scope { slots: &[Slot::Key], ..scope };
        let delete = read_tree("delete", &mut section, &scope, &[], mistakes);
        let changes = ["changes".to_string()];
        let scope = Scope { slots: primary::SLOTS, taken: &changes, ..*base };
        let call = Call::read(&mut section, &scope, mistakes);
        if let Some(call) = &call {
            refuse_unused(&[], &call.slots(), &changes, section.own_path(), mistakes);
        }
        let (outdated, missing, mismatch) = (Field::Unknown, Field::Unknown, Field::Unknown);
        let fields = Fields { info: true, outdated, missing, mismatch };
        let rules = Rules::read(fields, &mut section, &scope, mistakes);
        let revision = pointer(&mut section, "revision", &scope, mistakes);
        let results = pointer(&mut section, "results", &scope, mistakes);
        let deleted = AnyOf::read(&mut section, "deleted", &scope, mistakes);
        section.finish(mistakes);
        let (effect, keep, patience) = (Effect::Writes, Vec::new(), None);
        let operation = Operation { first: None, call: call?, rules, effect, keep, patience };
        Some(Write { put: put?, delete: delete?, operation, revision, results, deleted })
    }

    /// Sends `[[name, value], ...]` once. The key of `arguments` is the prefix.
    pub async fn send(&self, link: &Link, arguments: &Arguments<'_>, changes: &Value) -> Reply {
        let pairs: Option<Vec<_>> = match changes {
            Value::List(changes) => changes.iter().map(Value::as_pair).collect(),
            _ => None,
        };
        let Some(changes) = pairs else {
            return Reply::Fail(format!("{changes} is not a list of [name, value] pairs"));
        };
        let rendered = changes.iter().map(|&(name, value)| {
            let tree = if *value == Value::Nil { &self.delete } else { &self.put };
            let key = &format!("{}/{name}", arguments.key);
            tree.render(&Arguments { key, value, ..*arguments })
        });
        let taken = [rendered.collect::<Json>()];
        let arguments = Arguments { taken: &taken, ..*arguments };
        let answer = match self.operation.call.exchange(link, &arguments).await {
            Ok(answer) => answer,
            Err(silence) => return self.operation.judge_silence(silence),
        };
        match self.operation.judge(&answer) {
            Reply::Ok(_) => match self.result(&answer, &changes) {
                Ok(result) => Reply::Ok(result),
                Err(why) => Reply::Info(format!("{why}: {}", answer.summary())),
            },
            other => other,
        }
    }

    /// `[revision, [deleted name, ...]]`
    fn result(&self, answer: &Answer, changes: &[(&Value, &Value)]) -> Result<Value, String> {
        let revision = revision_at(&self.revision, answer)?;
        let results = items_at(&self.results, answer)?;
        if results.len() != changes.len() {
            return Err(format!("{} results for {} changes", results.len(), changes.len()));
        }
        let deleted = changes.iter().zip(&results).filter_map(|(&(name, value), result)| {
            (*value == Value::Nil && self.deleted.holds(result)).then_some(name)
        });
        Ok(Value::pair(revision.into(), Value::list(deleted.cloned())))
    }
}
