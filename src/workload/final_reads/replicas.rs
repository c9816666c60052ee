//! The final reads of types with replica reads: every key is read at every node until all agree.

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::convergence::DataType::{Counter, Set};
use splitbrain_checkers::history::{Function, NOT_HELD, Name, Operation, Outcome, Value};
use splitbrain_checkers::response::LEADER_ONLY;
use tokio::time::{Instant, sleep};

use super::SettleClient;
use super::expected::Expected;
use crate::{DataType, WorkloadType};

/// How many polls in a row must return the same before the checker decides a key.
const STABLE_POLLS: usize = 3;
/// The most polls after the deadline. Each failed read makes its key start over.
const LATE_POLLS: usize = 5 * STABLE_POLLS;
/// The pause between two polls is a twentieth of the time since the first, within these bounds.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
/// Replicas that agree may all be behind what clients read. They are then polled once more.
const ROUNDS: usize = 2;

/// What a node says of its own copy of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Copy {
    Holds(Value),
    /// It has no part in this key (another shard's node), or is a follower that need not serve reads.
    NotHeld,
    NoAnswer,
}

impl Copy {
    pub(crate) fn of(read: Operation) -> Copy {
        match (read.outcome, read.error.as_deref()) {
            (Outcome::Ok, _) => Copy::Holds(read.output),
            (_, Some(NOT_HELD)) => Copy::NotHeld,
            (_, Some(error)) if error.starts_with(LEADER_ONLY) => Copy::NotHeld,
            _ => Copy::NoAnswer,
        }
    }

    pub(crate) fn canonical(self, data_type: &dyn WorkloadType) -> Copy {
        match self {
            Copy::Holds(value) => Copy::Holds(canonical(data_type, &value).into_owned()),
            other => other,
        }
    }
}

/// The result of a read in a form in which equal states are equal values.
pub fn canonical<'v>(data_type: &dyn WorkloadType, value: &'v Value) -> Cow<'v, Value> {
    match (data_type.info().copies, value) {
        (Some(Counter), Value::Nil) => Cow::Owned(Value::Int(0)),
        (Some(Set), Value::Nil) => Cow::Owned(Value::list([])),
        (Some(Set), Value::List(elements)) if !data_type.features().is_ordered => {
            let mut elements = elements.to_vec();
            elements.sort_unstable();
            elements.dedup();
            Cow::Owned(Value::list(elements))
        }
        _ => Cow::Borrowed(value),
    }
}

/// The state on which the nodes that hold a key agree. `None` if one did not respond, or none holds it.
pub fn agreed<'c>(copies: impl IntoIterator<Item = &'c Copy>) -> Option<&'c Value> {
    let mut copies = copies.into_iter().filter(|copy| **copy != Copy::NotHeld);
    let first @ Copy::Holds(value) = copies.next()? else { return None };
    copies.all(|other| other == first).then_some(value)
}

/// The latest poll of one key.
#[derive(Default)]
struct Row {
    copies: Vec<Copy>,
    /// Those of the latest poll in which every node responded.
    answered: Vec<Copy>,
    /// How many polls in a row returned this.
    polls: usize,
    /// The replicas agree on the expected state.
    is_complete: bool,
}

impl Row {
    fn has_all_responses(&self) -> bool {
        !self.copies.contains(&Copy::NoAnswer)
    }
}

pub struct Replicas<'a> {
    pub nodes: &'a [&'a dyn SettleClient],
    pub data_type: &'static dyn WorkloadType,
}

impl Replicas<'_> {
    /// Polls the replicas until they agree on what is `expected` or `limit` has passed. Then the clients of
    /// every `serving` node read every key, so that the consistency models see a lost write too. Returns the keys on
    /// which the replicas differ.
    pub async fn settle(
        &self,
        serving: &[&dyn SettleClient],
        keys: &[Name],
        expected: &Expected,
        limit: Duration,
    ) -> Vec<Name> {
        let (deadline, mut rows) = (Instant::now() + limit, BTreeMap::new());
        for _ in 0..ROUNDS {
            rows = self.until_agreement(keys, expected, deadline).await;
            let mut are_behind = false;
            // Concurrent reads could be explained by any order. Of reads in turn, an older value after a
            // newer one proves a violation.
            for node in serving {
                for (key, copy) in read_each(*node, self.data_type, &Function::Read, keys).await {
                    are_behind |= matches!(copy, Copy::Holds(_))
                        && !rows[&key].copies.contains(&copy.canonical(self.data_type));
                }
            }
            if !are_behind || Instant::now() >= deadline {
                break;
            }
        }
        rows.retain(|_, row| row.has_all_responses() && agreed(&row.copies).is_none());
        rows.into_keys().collect()
    }

    /// Reads the keys at all nodes at once. Returns the copies of each key, in the order of the nodes.
    pub async fn poll(&self, keys: &[Name]) -> Vec<Vec<Copy>> {
        let f = &Function::ReplicaRead;
        let mut polls =
            join_all(self.nodes.iter().map(|it| read_each(*it, self.data_type, f, keys))).await;
        let copies = |key| {
            let copies = polls.iter_mut().map(|poll| poll.remove(key).unwrap_or(Copy::NoAnswer));
            copies.map(|copy| copy.canonical(self.data_type)).collect()
        };
        keys.iter().map(copies).collect()
    }

    /// Polls only the keys that have not settled, and ends with a poll of all. A failed read in that poll repeats
    /// only its key, because with background errors no poll of all succeeds. After the deadline, a few more polls
    /// decide the keys that have just changed or failed.
    async fn until_agreement(
        &self,
        keys: &[Name],
        expected: &Expected,
        deadline: Instant,
    ) -> BTreeMap<Name, Row> {
        let mut rows: BTreeMap<Name, Row> = BTreeMap::new();
        let (began, mut polled, mut late_polls) = (Instant::now(), keys.to_vec(), 0);
        let (mut needs_full_poll, mut had_late_full_poll) = (false, false);
        loop {
            let is_full = polled.len() == keys.len();
            needs_full_poll &= !is_full;
            for (key, copies) in polled.iter().zip(self.poll(&polled).await) {
                let row = rows.entry(key.clone()).or_default();
                if row.copies != copies {
                    let is_complete = agreed(&copies).is_some_and(|it| expected.is_met(key, it));
                    (row.copies, row.polls, row.is_complete) = (copies, 0, is_complete);
                }
                if row.has_all_responses() && (!row.is_complete || row.copies != row.answered) {
                    row.answered.clone_from(&row.copies);
                    needs_full_poll = true;
                }
                row.polls += 1;
            }
            let now = Instant::now();
            late_polls += usize::from(now >= deadline);
            // With background errors, every further one would reopen some keys.
            had_late_full_poll |= is_full && now >= deadline;
            needs_full_poll &= !had_late_full_poll;
            let is_open = |row: &Row| match late_polls {
                0 => !row.is_complete || row.polls < STABLE_POLLS,
                _ => row.polls < STABLE_POLLS && !row.answered.is_empty(),
            };
            let open: Vec<Name> = keys.iter().filter(|key| is_open(&rows[*key])).cloned().collect();
            if open.is_empty() && (is_full || !needs_full_poll) || late_polls > LATE_POLLS {
                return rows;
            }
            polled = if open.is_empty() { keys.to_vec() } else { open };
            sleep(((now - began) / 20).min(deadline - now).clamp(PAUSE.0, PAUSE.1)).await;
        }
    }
}

/// Reads every key once at one node.
pub async fn read_each(
    node: &dyn SettleClient,
    data_type: &DataType,
    f: &Function,
    keys: &[Name],
) -> BTreeMap<Name, Copy> {
    let requests = keys.iter().map(|key| data_type.question(f.clone(), key)).collect();
    keys.iter().cloned().zip(node.send(requests).await.into_iter().map(Copy::of)).collect()
}
