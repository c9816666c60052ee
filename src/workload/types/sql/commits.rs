//! Finds lost commits. A transaction that writes also inserts an ID into a table of the run, and the final reads
//! look for every ID that was acknowledged.
//!
//! The insert is the last statement, and nothing reads the table before the clients have stopped. It therefore adds no
//! conflict and moves no snapshot, and a read-only transaction stays one.
//!
//! A final read is a `replica-read` of the transaction's name, which the checker of the invariants ignores. Its input is
//! the first ID of a page, and its output has the IDs of that page as ranges: `[[first last] ...]`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, Ordering};

use splitbrain_checkers::history::{Function, Operation, Outcome, Value};
use splitbrain_checkers::invariants::TRANSACTION;
use splitbrain_targets::driver::{Reply, Request};
use splitbrain_targets::sql::{Access, Datum, Dialect, Error, ErrorKind, Session};

use super::client;
use crate::audit::{Audit, Trail, members};

pub(super) const TABLE: &str = "splitbrain_commits";
pub(super) const COLUMNS: &str = "(kind int, id bigint, PRIMARY KEY (kind, id))";
/// The name of the ID among the results of a transaction. The user's variables cannot have a hyphen.
const RESULT: &str = "commit-id";
/// The IDs of one final read, which must end within the workload's `timeout` however long the run was.
const PAGE: i64 = 10_000;

/// The IDs of one of the workload's transactions.
#[derive(Debug)]
pub(super) struct CommitIds {
    /// The position of the transaction in the workload.
    kind: usize,
    pub insert: String,
    next: AtomicI64,
}

impl CommitIds {
    pub fn new(kind: usize, dialect: Dialect) -> CommitIds {
        let placeholder = if dialect == Dialect::Mysql { "?" } else { "$1" };
        let insert = format!("INSERT INTO {TABLE} (kind, id) VALUES ({kind}, {placeholder})");
        CommitIds { kind, insert, next: AtomicI64::new(1) }
    }

    /// Inserts a new ID in the open transaction, and returns it as one of its results.
    pub async fn record(&self, session: &mut dyn Session) -> Result<Value, Error> {
        let id = self.next.fetch_add(1, Ordering::Relaxed);
        session.query_typed(&self.insert, &[Datum::Int(id)], 0).await?;
        Ok(Value::pair(RESULT.into(), Value::Int(id)))
    }

    /// Reads a page at a writable server. The session has no schema, because MySQL cannot connect to a lost one.
    pub async fn read(&self, session: &mut dyn Session, schema: &str, page: &Value) -> Reply {
        let page = integer(page).unwrap_or(0);
        let (kind, end) = (self.kind, page + PAGE);
        let sql = format!(
            "SELECT id FROM {schema}.{TABLE} WHERE kind = {kind} AND id >= {page} AND id < {end} ORDER BY id"
        );
        match client::read(session, Access::ReadPrimary, &sql, usize::MAX).await {
            Ok(rows) => Reply::Ok(ranges(rows.first.iter().flatten().filter_map(integer))),
            // A crash can discard the table along with the commits.
            Err(error) if error.kind == ErrorKind::MissingTable => Reply::Ok(Value::list([])),
            Err(error) => Reply::Fail(error.message),
        }
    }
}

fn integer(value: &Value) -> Option<i64> {
    if let Value::Int(integer) = value { Some(*integer) } else { None }
}

/// The IDs must be in ascending order.
fn ranges(ids: impl Iterator<Item = i64>) -> Value {
    let mut ranges: Vec<(i64, i64)> = Vec::new();
    for id in ids {
        match ranges.last_mut() {
            Some((_, last)) if *last + 1 == id => *last = id,
            _ => ranges.push((id, id)),
        }
    }
    Value::list(ranges.into_iter().map(|(first, last)| Value::pair(first.into(), last.into())))
}

fn has_id(read: &Operation, id: i64) -> bool {
    let bounds = |range: &Value| {
        let (first, last) = range.as_pair()?;
        integer(first).zip(integer(last))
    };
    let ranges = members(&read.output);
    let position = ranges.partition_point(|it| bounds(it).is_some_and(|(_, last)| last < id));
    ranges.get(position).and_then(bounds).is_some_and(|(first, _)| first <= id)
}

/// The ID of an acknowledged transaction that wrote. The runs up to 0.5.0 have none.
fn id_of(operation: &Operation) -> Option<i64> {
    if (operation.f.as_str(), operation.outcome) != (TRANSACTION, Outcome::Ok) {
        return None;
    }
    let (_, results) = operation.output.as_pair()?;
    let (name, id) = members(results).last()?.as_pair()?;
    integer(id).filter(|_| *name == RESULT.into())
}

/// Compares the commits of one transaction with its final reads.
pub(super) fn audit(trail: &Trail<'_>) -> Audit {
    let mut pages: BTreeMap<i64, Vec<(&Operation, i64)>> = BTreeMap::new();
    for (commit, id) in trail.workload.iter().filter_map(|it| Some((*it, id_of(it)?))) {
        pages.entry(id - id % PAGE).or_default().push((commit, id));
    }
    let mut audit = Audit { is_complete: true, ..Audit::default() };
    for (page, commits) in pages {
        let (key, value) = (trail.key.clone(), Value::Int(page));
        let request = Request { f: Function::ReplicaRead, key, value };
        let reads = trail.finals.iter().filter(|it| {
            (&it.f, &it.input, it.outcome) == (&request.f, &request.value, Outcome::Ok)
        });
        let missing =
            |read: &Operation| Vec::from_iter(commits.iter().filter(|(_, id)| !has_id(read, *id)));
        audit.acknowledged += commits.len();
        // One of several writable servers may lag, so the read that lacks the fewest commits decides.
        let Some(best) = reads.rev().min_by_key(|read| missing(read).len()) else {
            audit.is_complete = false;
            audit.next.push(request);
            continue;
        };
        let lost = missing(best);
        if let Some((commit, id)) = lost.first() {
            let found = format!("did not find its {RESULT} {id} at a writable server");
            audit.counterexample.get_or_insert_with(|| trail.counterexample(commit, best, &found));
            audit.next.push(request);
        }
        audit.lost += lost.len();
        audit.lost_writes.extend(lost.iter().map(|(commit, _)| commit.index));
    }
    audit
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    const COMMITS: &str = "0 transaction@pay [] -> [1 [[commit-id 1]]] 0..1
        0 transaction@pay [] -> [1 [[left 7] [commit-id 2]]] 2..3
        0 transaction@pay [] -> [0 [[left 3]]] 4..5
        0 transaction@pay [] -> [1 [[commit-id 10004]]] 6..7
        1 transaction@pay [] 8..";

    /// The lost commits, whether the reads are complete, and the pages to read next.
    fn audited(finals: &[&str]) -> (usize, bool, String) {
        let reads = finals.iter().map(|it| format!("\n2 replica-read@pay {it} 20..21"));
        let history = notation::history(&(COMMITS.to_string() + &String::from_iter(reads)));
        let (finals, workload) =
            history.operations.iter().partition(|it| it.f == Function::ReplicaRead);
        let audit = audit(&Trail { key: "pay".into(), workload, finals });
        assert_eq!((audit.acknowledged, audit.counterexample.is_some()), (3, audit.lost > 0));
        let next = Value::list(audit.next.into_iter().map(|it| it.value));
        (audit.lost, audit.is_complete, next.to_string())
    }

    #[test]
    fn a_commit_is_lost_if_the_best_read_of_its_page_lacks_it() {
        let last = "10000 -> [[10004 10005]]";
        for (finals, lost, is_complete, next) in [
            (&[][..], 0, false, "[0 10000]"),
            (&[last], 0, false, "[0]"),
            (&["0 -> [[1 2]]", last], 0, true, "[]"),
            (&["0 -> [[1 1] [3 9]]", last], 1, true, "[0]"),
            (&["0 -> []", "10000 -> []"], 3, true, "[0 10000]"),
            (&["0 -> [[1 2]]", "0 -> []", last], 0, true, "[]"),
            (&["0 -> [[1 1]]", "0 -> [[2 2]]", last], 1, true, "[0]"),
        ] {
            assert_eq!(audited(finals), (lost, is_complete, next.into()), "{finals:?}");
        }
    }

    #[test]
    fn consecutive_ids_become_one_range() {
        assert_eq!(ranges([1, 2, 3, 5, 7, 8].into_iter()).to_string(), "[[1 3] [5 5] [7 8]]");
    }
}
