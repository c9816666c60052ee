//! Simulated stores of registers whose transactions write without reading first.

use rand::Rng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Time, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Store {
    /// Reads and writes at one instant: strict serializable.
    Serial,
    /// Reads a snapshot, and the first committer wins: strong snapshot isolation.
    Snapshot,
    /// Reads a snapshot, and the last committer wins: strong session causal.
    LastWriteWins,
    /// Each transaction sees a random subset of the recent ones: read atomic.
    Atomic,
    /// Each read does: read committed.
    Committed,
}

impl Store {
    pub const ALL: [Store; 5] =
        [Store::Serial, Store::Snapshot, Store::LastWriteWins, Store::Atomic, Store::Committed];
}

#[derive(Debug, Clone, Copy)]
pub struct Shape {
    pub transactions: usize,
    pub keys: usize,
    pub clients: usize,
}

/// How many of the last commits a weak store may hide.
const RECENT: usize = 6;

/// A transaction in flight. It is invoked, reads, commits and completes, one stage per turn.
struct Running {
    operation: usize,
    stage: u8,
    /// Key, whether it is a write, and the value; 0 is nil.
    steps: Vec<(usize, bool, i64)>,
    snapshot: usize,
}

/// Transactions of up to three steps on distinct keys, half of them writes.
pub fn history(random: &mut ChaCha8Rng, store: Store, shape: Shape) -> History {
    let mut operations: Vec<Operation> = Vec::new();
    let mut clients: Vec<Option<Running>> = (0..shape.clients).map(|_| None).collect();
    // By key: the number of the commit and the value.
    let mut versions: Vec<Vec<(usize, i64)>> = vec![Vec::new(); shape.keys];
    let mut keys: Vec<usize> = (0..shape.keys).collect();
    let (mut now, mut values, mut commits) = (0, 0, 0);
    while operations.len() < shape.transactions || clients.iter().any(Option::is_some) {
        now += 1;
        let client = random.random_range(0..shape.clients);
        let Some(running) = &mut clients[client] else {
            if operations.len() < shape.transactions {
                let chosen = keys.partial_shuffle(random, 3).0.iter();
                let step = |key: &usize| {
                    values += 1;
                    let is_write = random.random_bool(0.5);
                    (*key, is_write, if is_write { values } else { 0 })
                };
                let steps: Vec<_> = chosen.map(step).collect();
                let operation = operations.len();
                operations.push(invocation(operation, client, now, &steps));
                clients[client] = Some(Running { operation, stage: 0, steps, snapshot: 0 });
            }
            continue;
        };
        let operation = &mut operations[running.operation];
        running.stage += 1;
        if running.stage == 1 {
            running.snapshot = commits;
            let mut hidden = if store == Store::Atomic { random.random::<u32>() } else { 0 };
            for (key, _, value) in running.steps.iter_mut().filter(|step| !step.1) {
                if store == Store::Committed {
                    hidden = random.random();
                }
                let is_seen = |age: usize| age > RECENT || hidden & 1 << age == 0;
                let seen = versions[*key].iter().rfind(|(commit, _)| is_seen(commits - commit));
                *value = seen.map_or(0, |version| version.1);
            }
        }
        if running.stage == if store == Store::Serial { 1 } else { 2 } {
            let writes = || running.steps.iter().filter(|step| step.1);
            let is_newer =
                |key: usize| versions[key].last().is_some_and(|v| v.0 >= running.snapshot);
            if store == Store::Snapshot && writes().any(|step| is_newer(step.0)) {
                operation.outcome = Outcome::Fail;
            } else {
                writes().for_each(|(key, _, value)| versions[*key].push((commits, *value)));
                commits += 1;
            }
        }
        if running.stage == 3 {
            (operation.output, operation.complete) = (list(&running.steps), Some(Time(now)));
            clients[client] = None;
        }
    }
    History { operations, ..History::default() }
}

fn list(steps: &[(usize, bool, i64)]) -> Value {
    Value::list(steps.iter().map(|&(key, is_write, value)| {
        let value = if value == 0 { Value::Nil } else { value.into() };
        Value::list([if is_write { "w" } else { "r" }.into(), (key as i64).into(), value])
    }))
}

fn invocation(index: usize, client: usize, now: u64, steps: &[(usize, bool, i64)]) -> Operation {
    Operation {
        index: index as u64,
        process: client as u64,
        node: None,
        f: Function::from_name("txn"),
        key: None,
        input: list(steps),
        output: Value::Nil,
        invoke: Time(now),
        complete: None,
        outcome: Outcome::Ok,
        intended: None,
        error: None,
    }
}
