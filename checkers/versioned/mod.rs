//! A linearizable key-value store whose conditions compare versions, as etcd's do.
//!
//! The store starts empty, at revision 1 or the initial value. A request that changes a key
//! increments the store's *revision* once. A key has a *version*, the number of puts since its
//! creation, and a *mod-revision*, the revision of its last put. Both are 0 for a missing key.
//!
//! Inputs and outputs are maps. An output field that is absent is not checked, but a range needs
//! `entries` or `count`. A field that is not listed here makes the result unknown. Every output
//! may have the store's `revision`.
//!
//! | function | input | output |
//! | --- | --- | --- |
//! | `kv-get` | `revision` | `value` (nil if missing), `version`, `mod-revision` |
//! | `kv-put` | `value`, `if-version`, `if-mod-revision` | `succeeded`, `version` |
//! | `kv-create` | `value` | `succeeded`, `version` |
//! | `kv-delete` | `if-version`, `if-mod-revision` | `succeeded`, `version`, `deleted` |
//! | `kv-range` | `start`, `end`, `limit`, `revision` | `entries`, `count` |
//! | `kv-txn` | `if`, `then`, `else`, `before-revision` | `succeeded`, `results` |
//! | `kv-compact` | `revision` | |
//!
//! The first four use the operation's key. `succeeded` is true by default, and `"unknown"` if the
//! request was evaluated with an unknown result. An entry has `key` and the output fields of
//! `kv-get`. A condition has `key` and `if-version` or `if-mod-revision`. A step of a transaction
//! is `{put: key, value}`, `{delete: key}` or `{start, end, limit}`, and its result has `entries`,
//! `count` and `deleted`. A request with a `revision` may return only `error`, which is `compacted`
//! or `future`.
//!
//! The check is the general [search](crate::search). Revisions fix the order of acknowledged
//! writes, so it is exponential only in the indeterminate writes that no read observed. Without
//! revisions and ranges, keys are searched separately. A state takes 8 bytes per key.
//!
//! ```
//! # use splitbrain_checkers::{notation, versioned::VERSIONED_KV};
//! let check = |second: &str| {
//!     let history = notation::history(&format!(
//!         "0 kv-create@x {{:value a}} 0..1 \n 1 kv-create@x {{:value b}} -> {second} 2..3"
//!     ));
//!     VERSIONED_KV.run(&history, &Default::default()).validity
//! };
//! assert!(check("{:succeeded false}").is_valid());
//! assert!(check("{:succeeded true}").is_invalid());
//! ```

mod call;
mod display;
mod lookahead;
mod model;
mod parse;
mod ranks;
mod store;

use std::borrow::Cow;

use rustc_hash::FxHashSet;

use crate::checker::{Checker, Options, Scope};
use crate::finding::Finding;
use crate::history::{History, Name, Operation, Outcome, Value};
use crate::model::Model;
use crate::search;
use crate::words::count;
pub(crate) use display::describe;
use model::VersionedKv;
pub(crate) use ranks::ranks;

/// The checker `versioned-kv`.
pub const VERSIONED_KV: Checker = Checker {
    name: "versioned-kv",
    check: "linearizable",
    about: "a linearizable key-value store with versions, revisions and ranges; general search",
    functions: VersionedKv::FUNCTIONS,
    scope: Scope::Whole(check),
};

/// Whether the operation belongs to this model.
pub(crate) fn is_request(operation: &Operation) -> bool {
    VersionedKv::FUNCTIONS.contains(&operation.f.as_str())
}

pub(crate) fn input_error(operation: &Operation) -> Option<String> {
    parse::request(operation).err()
}

pub(crate) fn output_error(operation: &Operation) -> Option<String> {
    (operation.outcome == Outcome::Ok).then(|| parse::call(operation))?.err()
}

/// An input or output with those of the fields that have a value.
pub(crate) fn record(fields: impl IntoIterator<Item = (&'static str, Option<Value>)>) -> Value {
    Value::list(
        fields.into_iter().filter_map(|(name, value)| Some(Value::pair(name.into(), value?))),
    )
}

/// A compaction's output that equals its input has the store's revision only if other writes report it.
fn without_echoes(history: &History) -> Cow<'_, History> {
    let is_echo = |it: &Operation| it.f.as_str() == "kv-compact" && it.output == it.input;
    let reports_revision = |it: &Operation| {
        !is_echo(it)
            && !matches!(it.f.as_str(), "kv-get" | "kv-range")
            && parse::call(it).is_ok_and(|call| call.revision().is_some())
    };
    let mut history = Cow::Borrowed(history);
    if history.operations.iter().any(is_echo) && !history.operations.iter().any(reports_revision) {
        let echoes = history.to_mut().operations.iter_mut().filter(|it| is_echo(it));
        echoes.for_each(|compaction| compaction.output = Value::Nil);
    }
    history
}

/// The revisions at which the empty store of this history may have begun, the highest first. Each write
/// that reports no revision may have come before the lowest one that the history has.
pub fn initial_revisions(history: &History) -> impl Iterator<Item = Value> + use<> {
    let (mut lowest, mut unseen) = (None::<u64>, 1);
    for operation in history.operations.iter().filter(|it| it.outcome != Outcome::Fail) {
        let Ok(call) = parse::call(operation) else { continue };
        let entries = call.entries().filter_map(|entry| entry.mod_revision);
        lowest = entries.chain(call.revision()).filter(|it| *it > 0).chain(lowest).min();
        unseen += u64::from(call.revision().is_none() && call.writes() != Some(false));
    }
    let lowest = lowest.unwrap_or(1);
    (lowest.saturating_sub(unseen).max(1)..=lowest).rev().map(|it| Value::Int(it.cast_signed()))
}

fn check(history: &History, options: &Options<'_>) -> Finding {
    let mut finding = search::check_history::<VersionedKv>(&without_echoes(history), options);
    if finding.validity.is_valid() {
        // The search counts the whole store as one key.
        let mut keys: FxHashSet<Name> = FxHashSet::default();
        for request in history.operations.iter().flat_map(parse::request) {
            keys.extend(request.keys().flatten().cloned());
        }
        finding.summary =
            format!("{} on {}", count(finding.operations, "operation"), count(keys.len(), "key"));
    }
    finding
}
