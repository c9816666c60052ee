//! The keys of `type: watch` with their event history, and the subscriptions that read it.
//!
//! A subscription is a cursor that the client sends with each request, so a node keeps no state for it.

use std::collections::{BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Value};

use super::bug::Bug;
use super::objects::Seen;
use crate::driver::{Reply, Request};

/// Revisions per response. Small, so that every watcher that catches up meets batch boundaries.
const BATCH: usize = 8;
/// Revisions per `receive`.
const MOST_REVISIONS: usize = 512;
/// The cursor's entry for the next revision to deliver.
const NEXT: &str = "next";
/// The cursor has this entry while a progress notification is requested.
const PROGRESS: &str = "progress";

/// Puts and deletions under one prefix. A nil value deletes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    prefix: Name,
    changes: Vec<(Value, Value)>,
}

/// One replica's keys and history. Revisions count from 1 over all prefixes.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct EventLog {
    existing: BTreeSet<(Name, Value)>,
    revision: u64,
    /// The revisions below this one were discarded.
    compacted: u64,
    history: VecDeque<(u64, Changes)>,
}

impl Changes {
    /// `None` unless the request is a well-formed write.
    pub fn of(request: &Request) -> Option<Changes> {
        let ("put" | "delete" | "batch", Value::List(pairs)) = (request.f.as_str(), &request.value)
        else {
            return None;
        };
        let change = |pair: &Value| pair.as_pair().map(|(name, it)| (name.clone(), it.clone()));
        let changes = pairs.iter().map(change).collect::<Option<_>>()?;
        Some(Changes { prefix: request.key.clone(), changes })
    }
}

impl EventLog {
    /// Applies a write and returns `[revision, [deleted name, ...]]`. One without effect takes no revision.
    pub fn apply(&mut self, mut write: Changes) -> Value {
        let mut deleted = Vec::new();
        write.changes.retain(|(name, value)| {
            let key = (write.prefix.clone(), name.clone());
            if *value != Value::Nil {
                self.existing.insert(key);
                return true;
            }
            let existed = self.existing.remove(&key);
            deleted.extend(existed.then(|| name.clone()));
            existed
        });
        if !write.changes.is_empty() {
            self.revision += 1;
            self.history.push_back((self.revision, write));
        }
        Value::pair(number(self.revision), Value::list(deleted))
    }

    /// Discards every revision before the current one.
    pub fn compact(&mut self) {
        self.compacted = self.revision;
        self.history.drain(..self.history.len().saturating_sub(1));
    }

    /// The copy that goes into a snapshot.
    pub fn snapshot(&self, bug: Bug) -> EventLog {
        let compacted = if bug == Bug::ForgetCompaction { 0 } else { self.compacted };
        EventLog { compacted, ..self.clone() }
    }

    /// Runs a watcher's operation on this replica.
    pub fn serve(&self, request: &Request, cursor: &mut Seen, bug: Bug) -> Reply {
        match (request.f.as_str(), &request.value, cursor.get(NEXT).copied()) {
            ("watch", from @ (Value::Nil | Value::Int(1..)), _) => {
                let next = match from {
                    Value::Int(from) => from.unsigned_abs(),
                    _ => self.revision + 1,
                };
                *cursor = [(NEXT.to_owned(), next)].into();
                Reply::Ok(number(self.revision))
            }
            ("receive", _, Some(next)) => {
                Reply::Ok(Value::list(self.receive(&request.key, next, cursor, bug)))
            }
            ("progress", _, Some(_)) => {
                cursor.insert(PROGRESS.to_owned(), 1);
                Reply::Ok(Value::Nil)
            }
            ("receive" | "progress", _, None) => Reply::Fail("no subscription is open".to_owned()),
            ("unwatch", ..) => {
                cursor.clear();
                Reply::Ok(Value::Nil)
            }
            (f, value, _) => Reply::Broken(format!("invalid watch operation `{f}` with {value}")),
        }
    }

    fn receive(&self, prefix: &Name, next: u64, cursor: &mut Seen, bug: Bug) -> Vec<Value> {
        if next < self.compacted {
            cursor.clear();
            return vec![Value::pair("compacted".into(), number(self.compacted))];
        }
        let start = self.history.partition_point(|(revision, _)| *revision < next);
        let mut pending = self.history.range(start..).filter(|(_, it)| it.prefix == *prefix);
        let revisions: Vec<_> = pending.by_ref().take(MOST_REVISIONS).collect();
        let next = pending.next().map_or(next.max(self.revision + 1), |(revision, _)| *revision);
        cursor.insert(NEXT.to_owned(), next);
        let batch = |events: Vec<Value>| Value::pair("events".into(), Value::list(events));
        let mut responses: Vec<_> = batches(&revisions, bug).into_iter().map(batch).collect();
        // A watcher that is behind or ahead of this replica keeps waiting for its notification.
        if next == self.revision + 1 && cursor.remove(PROGRESS).is_some() {
            let position = if bug == Bug::EarlyProgress { 0 } else { responses.len() };
            responses.insert(position, Value::pair("progress".into(), number(self.revision)));
        }
        responses
    }
}

/// The events of these revisions, one list per response.
fn batches(revisions: &[&(u64, Changes)], bug: Bug) -> Vec<Vec<Value>> {
    let events = |revisions: &[&(u64, Changes)]| -> Vec<Value> {
        let mut events: Vec<_> = revisions
            .iter()
            .flat_map(|(revision, write)| write.changes.iter().map(move |it| (*revision, it)))
            .collect();
        if bug == Bug::SortEventsByKey {
            events.sort_by(|(_, (one, _)), (_, (other, _))| one.cmp(other));
        }
        let event = |(revision, (name, value)): (u64, &(Value, Value))| {
            Value::list([number(revision), name.clone(), value.clone()])
        };
        events.into_iter().map(event).collect()
    };
    if bug == Bug::SplitRevision {
        return events(revisions).chunks(BATCH).map(<[Value]>::to_vec).collect();
    }
    let step = if bug == Bug::OverlapBatches { BATCH - 1 } else { BATCH };
    let starts = (0..revisions.len()).step_by(step);
    starts.map(|start| events(&revisions[start..revisions.len().min(start + BATCH)])).collect()
}

fn number(revision: u64) -> Value {
    Value::Int(revision as i64)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};
    use splitbrain_checkers::history::Function;

    use super::*;

    fn request(f: &str, value: Json) -> Request {
        let value = serde_json::from_value(value).unwrap();
        Request { f: Function::from_name(f), key: "k".into(), value }
    }

    fn write(log: &mut EventLog, changes: Json) -> Json {
        json!(log.apply(Changes::of(&request("batch", changes)).unwrap()))
    }

    /// The first `receive` of a watcher that has requested a progress notification.
    fn replay(log: &EventLog, from: i64, bug: Bug) -> Json {
        let cursor = &mut Seen::new();
        log.serve(&request("watch", json!(from)), cursor, bug);
        log.serve(&request("progress", Json::Null), cursor, bug);
        match log.serve(&request("receive", Json::Null), cursor, bug) {
            Reply::Ok(responses) => json!(responses),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn only_effective_changes_become_events() {
        let log = &mut EventLog::default();
        assert_eq!(write(log, json!([["a", 1], ["b", null]])), json!([1, []]));
        assert_eq!(write(log, json!([["b", null]])), json!([1, []]));
        assert_eq!(write(log, json!([["a", null]])), json!([2, ["a"]]));
        let all = json!([["events", [[1, "a", 1], [2, "a", null]]], ["progress", 2]]);
        assert_eq!(replay(log, 1, Bug::None), all);
        assert_eq!(replay(log, 3, Bug::None), json!([["progress", 2]]));
        assert_eq!(replay(log, 4, Bug::None), json!([]));
    }

    #[test]
    fn compaction_keeps_its_own_revision_and_is_reported() {
        let log = &mut EventLog::default();
        write(log, json!([["a", 1]]));
        write(log, json!([["a", null]]));
        log.compact();
        let last = json!([["events", [[2, "a", null]]], ["progress", 2]]);
        assert_eq!(replay(log, 2, Bug::None), last);
        assert_eq!(replay(&log.snapshot(Bug::None), 1, Bug::None), json!([["compacted", 2]]));
        assert_eq!(replay(&log.snapshot(Bug::ForgetCompaction), 1, Bug::None), last);
    }

    #[test]
    fn a_long_history_takes_several_receives_and_progress_comes_last() {
        let log = &mut EventLog::default();
        for value in 0..=MOST_REVISIONS {
            write(log, json!([["a", value]]));
        }
        let cursor = &mut Seen::from([(NEXT.to_owned(), 1), (PROGRESS.to_owned(), 1)]);
        let first = log.receive(&"k".into(), 1, cursor, Bug::None);
        assert_eq!(first.len(), MOST_REVISIONS / BATCH);
        let next = cursor[NEXT];
        let second = log.receive(&"k".into(), next, cursor, Bug::None);
        assert_eq!(json!(second), json!([["events", [[513, "a", 512]]], ["progress", 513]]));
    }
}
