//! The final reads of types with replica reads: every key is read at every node until all agree.

use std::collections::BTreeMap;
use std::slice;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Function, NOT_HELD, Name, Operation, Outcome, Value};
use tokio::time::{Instant, sleep};

use super::SettleClient;
use super::expected::Expected;
use crate::workload::DataType;

/// Polls in a row that have to agree, and stay the same, before the cluster counts as settled.
const AGREEING_POLLS: usize = 3;
/// Pause between two polls.
const PAUSE: Duration = Duration::from_millis(100);

/// Copies that agree may all be behind what clients are told, until one of these has asked: then they
/// are polled once more.
const ROUNDS: usize = 2;

/// What a node says of its own copy of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Copy {
    Holds(Value),
    /// It has no part in this key (another shard's node).
    NotHeld,
    NoAnswer,
}

/// What was read: node to key to answer.
type Answers = BTreeMap<Name, BTreeMap<Name, Copy>>;

/// Polls the nodes' copies until they agree on what is `expected` or `limit` has passed; then every node's clients read
/// every key once more in the ordinary way, so that a write which is gone for good is also seen by a
/// read that promises something. What was read is in the history; the checkers decide what it means.
pub async fn settle(
    clients: &[&dyn SettleClient],
    data_type: &DataType,
    keys: &[Name],
    expected: &Expected,
    limit: Duration,
) {
    let deadline = Instant::now() + limit;
    for _ in 0..ROUNDS {
        let agreed = until_agreement(clients, data_type, keys, expected, deadline).await;
        let told = read_in_turn(clients, data_type, keys).await;
        if agreed.is_none_or(|copies| !are_behind(&copies, &told)) {
            return;
        }
    }
}

/// What [`AGREEING_POLLS`] polls in a row agreed on; `None` if the time was over before.
async fn until_agreement(
    clients: &[&dyn SettleClient],
    data_type: &DataType,
    keys: &[Name],
    expected: &Expected,
    deadline: Instant,
) -> Option<BTreeMap<Name, Value>> {
    let mut agreeing: Vec<BTreeMap<Name, Value>> = Vec::new();
    while agreeing.len() < AGREEING_POLLS {
        if Instant::now() >= deadline {
            return None;
        }
        let agreed = agreement(&read(clients, data_type, Function::ReplicaRead, keys).await, keys);
        match agreed.filter(|state| expected.is_met(state)) {
            Some(state) if agreeing.last().is_none_or(|last| *last == state) => {
                agreeing.push(state);
            }
            Some(state) => agreeing = vec![state],
            None => agreeing.clear(),
        }
        sleep(PAUSE).await;
    }
    agreeing.pop()
}

/// The ordinary reads, one node after another. Where copies differ, answers at the same time could be
/// explained by any order; of those that follow each other, an older one after a newer one proves a
/// violation.
async fn read_in_turn(
    clients: &[&dyn SettleClient],
    data_type: &DataType,
    keys: &[Name],
) -> Answers {
    let mut told = Answers::new();
    for node in clients {
        told.extend(read(slice::from_ref(node), data_type, Function::Read, keys).await);
    }
    told
}

async fn read(
    clients: &[&dyn SettleClient],
    data_type: &DataType,
    f: Function,
    keys: &[Name],
) -> Answers {
    let each = clients.iter().map(|node| read_each(*node, data_type, &f, keys));
    let answers = join_all(each).await;
    clients.iter().map(|node| node.node().clone()).zip(answers).collect()
}

/// Reads every key once at one node.
pub async fn read_each(
    node: &dyn SettleClient,
    data_type: &DataType,
    f: &Function,
    keys: &[Name],
) -> BTreeMap<Name, Copy> {
    let requests = keys.iter().map(|key| data_type.question(f.clone(), key)).collect();
    let copy = |read: Operation| match (read.outcome, read.error.as_deref()) {
        (Outcome::Ok, _) => Copy::Holds(read.output),
        (_, Some(NOT_HELD)) => Copy::NotHeld,
        _ => Copy::NoAnswer,
    };
    keys.iter().cloned().zip(node.send(requests).await.into_iter().map(copy)).collect()
}

/// Whether clients were told anything else than what all copies agree on.
fn are_behind(copies: &BTreeMap<Name, Value>, told: &Answers) -> bool {
    let differs = |(key, copy): (&Name, &Copy)| match copy {
        Copy::Holds(value) => copies.get(key) != Some(value),
        Copy::NotHeld | Copy::NoAnswer => false,
    };
    told.values().flatten().any(differs)
}

/// What all nodes that hold a key agree on, key by key; `None` if they differ on one, if one of
/// them did not answer, or if nobody holds it.
fn agreement(poll: &Answers, keys: &[Name]) -> Option<BTreeMap<Name, Value>> {
    let mut state = BTreeMap::new();
    for key in keys {
        let mut agreed = None;
        for node in poll.values() {
            match node.get(key) {
                Some(Copy::Holds(value)) if agreed.is_none_or(|other| other == value) => {
                    agreed = Some(value);
                }
                Some(Copy::NotHeld) => {}
                Some(Copy::Holds(_) | Copy::NoAnswer) | None => return None,
            }
        }
        state.insert(key.clone(), agreed?.clone());
    }
    Some(state)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agree(answers: &[Copy]) -> bool {
        let poll = (1..)
            .zip(answers)
            .map(|(n, copy)| (format!("n{n}").into(), [("k".into(), copy.clone())].into()))
            .collect();
        agreement(&poll, &["k".into()]).is_some()
    }

    #[test]
    fn agreement_needs_the_same_value_at_every_node_that_holds_the_key() {
        let (one, two) = (Copy::Holds(Value::Int(1)), Copy::Holds(Value::Int(2)));
        assert!(agree(&[one.clone(), one.clone()]));
        assert!(agree(&[one.clone(), Copy::NotHeld, one.clone()]));
        assert!(!agree(&[one.clone(), two]));
        assert!(!agree(&[one, Copy::NoAnswer]));
        assert!(!agree(&[Copy::NotHeld, Copy::NotHeld]));
    }

    #[test]
    fn copies_are_behind_if_a_client_is_told_anything_else() {
        let copies = [("k".into(), Value::Int(1))].into();
        let behind = |told: Copy| {
            let told = [("n1".into(), [("k".into(), told)].into())].into();
            are_behind(&copies, &told)
        };
        assert!(behind(Copy::Holds(Value::Int(2))));
        assert!(!behind(Copy::Holds(Value::Int(1))));
        assert!(!behind(Copy::NoAnswer));
    }
}
