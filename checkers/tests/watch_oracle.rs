//! The watch checker against a search for a log of which every subscription delivered a slice.

use std::collections::{BTreeMap, BTreeSet};

use crate::tier;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Time, Value};
use splitbrain_checkers::watch::WATCH;

/// A name and a value, or `None` for a deletion.
type Change = (i64, Option<i64>);
type Log = BTreeMap<i64, BTreeSet<Change>>;

#[derive(Debug, Clone)]
struct Write {
    time: u64,
    requested: Vec<Change>,
    outcome: Outcome,
    /// Recorded only if it was acknowledged.
    revision: i64,
    events: BTreeSet<Change>,
}

/// Each is a response of its own.
#[derive(Debug, Clone)]
enum Message {
    Events(i64, Vec<Change>),
    Progress(i64),
    Compacted(i64),
}

#[derive(Debug, Clone)]
struct Subscription {
    time: u64,
    from: Option<i64>,
    created: i64,
    /// With the times of their arrival.
    messages: Vec<(u64, Message)>,
}

#[derive(Debug)]
struct Case {
    writes: Vec<Write>,
    subscriptions: Vec<Subscription>,
}

/// A run of a correct store. Writes happen at multiples of 100, and watchers act between them.
fn correct(random: &mut ChaCha8Rng) -> Case {
    let (mut log, mut times, mut existing) = (Log::new(), BTreeMap::new(), BTreeSet::new());
    let (mut writes, mut revision) = (Vec::new(), 1);
    let end = 100 * random.random_range(4..14);
    for time in (0..end).step_by(100) {
        let mut names = [0, 1, 2];
        names.shuffle(random);
        let names = &names[..random.random_range(1..=3)];
        let requested: Vec<Change> = names
            .iter()
            .map(|name| (*name, random.random_bool(0.55).then_some(time as i64)))
            .collect();
        let outcomes = [Outcome::Ok, Outcome::Ok, Outcome::Ok, Outcome::Info, Outcome::Info];
        let outcome =
            if random.random_bool(0.1) { Outcome::Fail } else { *outcomes.choose(random).unwrap() };
        let mut events = BTreeSet::new();
        if outcome == Outcome::Ok || (outcome == Outcome::Info && random.random_bool(0.6)) {
            for &(name, value) in &requested {
                if existing.remove(&name) || value.is_some() {
                    events.insert((name, value));
                }
                existing.extend(value.map(|_| name));
            }
        }
        if !events.is_empty() {
            revision += random.random_range(1..=2);
            log.insert(revision, events.clone());
            times.insert(revision, time);
        }
        writes.push(Write { time, requested, outcome, revision, events });
    }
    let current = |now: u64| times.iter().rfind(|(_, time)| **time < now).map_or(1, |it| *it.0);
    let mut subscriptions = Vec::new();
    for _ in 0..random.random_range(1..=3) {
        let time = random.random_range(0..end / 100) * 100 + 10;
        let from = random.random_bool(0.8).then(|| random.random_range(1..=current(time) + 2));
        let (mut now, mut messages) = (time, Vec::new());
        let start = from.unwrap_or(current(time) + 1);
        for (&revision, events) in log.range(start..) {
            now = (now + 2).max(times[&revision] + 20);
            if random.random_bool(0.04) {
                messages.push((now, Message::Compacted(revision + 1)));
                break;
            }
            messages.push((now, Message::Events(revision, events.iter().copied().collect())));
            if random.random_bool(0.2) {
                messages.push((now, Message::Progress(revision)));
            }
        }
        subscriptions.push(Subscription { time, from, created: current(time), messages });
    }
    Case { writes, subscriptions }
}

fn mutate(case: &mut Case, random: &mut ChaCha8Rng) {
    let shift = *[-2, -1, 1, 2].choose(random).unwrap();
    let write = random.random_range(0..case.writes.len());
    let (write, subscription) =
        (&mut case.writes[write], random.random_range(0..case.subscriptions.len()));
    let Subscription { from, created, messages, .. } = &mut case.subscriptions[subscription];
    if messages.is_empty() {
        return;
    }
    let (at, other) =
        (random.random_range(0..messages.len()), random.random_range(0..messages.len()));
    let (time, message) = messages[at].clone();
    let (Message::Events(revision, _) | Message::Progress(revision) | Message::Compacted(revision)) =
        message;
    match (random.random_range(0..15), &mut messages[at].1) {
        (0, _) => drop(messages.remove(at)),
        (1, _) => messages.insert(at, (time, message)),
        (2, _) => messages[at].1 = std::mem::replace(&mut messages[other].1, message),
        (3, _) => messages.insert(at, (time, Message::Progress(revision + shift))),
        (4, _) => messages[at].1 = Message::Compacted(revision + shift),
        (5, Message::Events(revision, _)) => *revision += shift,
        (6, Message::Events(_, changes)) if changes.len() > 1 => {
            let part = Message::Events(revision, changes.split_off(1));
            if random.random() {
                messages.insert(at, (time, part));
            }
        }
        (7, Message::Events(_, changes)) => changes.push(write.requested[0]),
        (8, Message::Events(_, changes)) => changes.clone_from(&write.requested),
        (9, _) => {
            let time = messages[messages.len() - 1].0;
            messages.push((time, Message::Events(40, write.requested.clone())));
        }
        (10, _) => *from.as_mut().unwrap_or(created) += shift,
        (11, _) => write.outcome = *[Outcome::Fail, Outcome::Info].choose(random).unwrap(),
        (12, _) => write.revision += shift,
        (13, _) => write.time += 200,
        _ => messages.truncate(at),
    }
}

fn acknowledged(case: &Case) -> impl Iterator<Item = &Write> {
    case.writes.iter().filter(|it| it.outcome == Outcome::Ok && !it.events.is_empty())
}

/// The time, the revision and the changes of each delivery of events.
fn events(messages: &[(u64, Message)]) -> impl Iterator<Item = (u64, i64, &Vec<Change>)> {
    messages.iter().filter_map(|(time, message)| match message {
        Message::Events(revision, changes) => Some((*time, *revision, changes)),
        _ => None,
    })
}

/// Tries every assignment of indeterminate writes to the delivered revisions that lack a write.
fn has_log<'c>(case: &'c Case, log: &BTreeMap<i64, (&'c Write, BTreeSet<Change>)>) -> bool {
    let mut all = case.subscriptions.iter().flat_map(|it| events(&it.messages));
    let Some((_, revision, changes)) = all.find(|(_, revision, _)| !log.contains_key(revision))
    else {
        return case.subscriptions.iter().all(|it| is_slice(case, it, log));
    };
    case.writes.iter().any(|write| {
        let mut extended = log.clone();
        extended.insert(revision, (write, changes.iter().copied().collect()));
        write.outcome == Outcome::Info
            && !log.values().any(|(used, _)| std::ptr::eq(*used, write))
            && changes.iter().all(|it| write.requested.contains(it))
            && write.requested.iter().all(|it| it.1.is_none() || changes.contains(it))
            && has_log(case, &extended)
    })
}

fn is_slice(
    case: &Case,
    subscription: &Subscription,
    log: &BTreeMap<i64, (&Write, BTreeSet<Change>)>,
) -> bool {
    let Subscription { time, from, created, messages } = subscription;
    let after =
        |time: u64| acknowledged(case).filter(move |it| it.time > time).map(|it| it.revision);
    let start = from.unwrap_or(after(*time).fold(created + 1, i64::min));
    messages.iter().enumerate().all(|(at, (time, message))| {
        let before = &messages[..at];
        let start = events(before).map(|it| it.1).fold(start, i64::min);
        let is_complete_below = |end: i64| {
            log.keys().filter(|revision| (start..end).contains(*revision)).all(|revision| {
                before.iter().any(|(_, earlier)| match earlier {
                    Message::Events(delivered, _) => delivered == revision,
                    Message::Compacted(compacted) => compacted > revision,
                    Message::Progress(_) => false,
                })
            })
        };
        let is_all_below = |end: i64| {
            before.iter().all(|(_, earlier)| match earlier {
                Message::Events(revision, _) | Message::Progress(revision) => *revision < end,
                Message::Compacted(_) => true,
            })
        };
        match message {
            Message::Events(revision, changes) => {
                let (write, content) = &log[revision];
                let compaction =
                    before.iter().rposition(|it| matches!(it.1, Message::Compacted(_)));
                let known = events(&before[compaction.unwrap_or(0)..]).flat_map(|it| it.2);
                let state: BTreeMap<i64, Option<i64>> = known.copied().collect();
                let has_put = changes.iter().any(|it| it.1.is_some());
                let deletions = if has_put { &write.requested } else { changes };
                let fits_state = deletions.iter().filter(|it| it.1.is_none()).all(|it| {
                    state.get(&it.0).is_none_or(|value| value.is_some() == changes.contains(it))
                });
                changes.len() == content.len()
                    && content.iter().all(|it| changes.contains(it))
                    && write.time <= *time
                    && fits_state
                    && from.is_none_or(|from| *revision >= from)
                    && is_all_below(*revision)
                    && is_complete_below(*revision)
            }
            Message::Progress(revision) => {
                from.is_none_or(|from| revision + 1 >= from)
                    && is_all_below(revision + 1)
                    && is_complete_below(revision + 1)
            }
            Message::Compacted(revision) => {
                from.is_none_or(|from| *revision > from) && after(*time).all(|it| it >= *revision)
            }
        }
    })
}

fn is_correct(case: &Case) -> bool {
    let log: BTreeMap<_, _> =
        acknowledged(case).map(|it| (it.revision, (it, it.events.clone()))).collect();
    log.len() == acknowledged(case).count() && has_log(case, &log)
}

/// Whether every watcher was told about the last acknowledged revision.
fn is_drained(case: &Case) -> bool {
    let last = acknowledged(case).map(|it| it.revision).max().unwrap_or(i64::MAX);
    case.subscriptions.iter().all(|subscription| {
        subscription.messages.iter().any(|(_, message)| match message {
            Message::Events(revision, _) | Message::Progress(revision) => *revision >= last,
            Message::Compacted(revision) => *revision > last,
        })
    })
}

fn history(case: &Case) -> History {
    let mut operations = Vec::new();
    let mut add = |process: usize, time: u64, f: &str, input, output, outcome| {
        operations.push(Operation {
            index: operations.len() as u64,
            process: process as u64,
            node: None,
            f: Function::from_name(f),
            key: None,
            input,
            output,
            invoke: Time(time),
            complete: Some(Time(time)),
            outcome,
            intended: None,
            error: None,
        });
    };
    let optional = |value: Option<i64>| value.map_or(Value::Nil, Value::Int);
    for (number, write) in case.writes.iter().enumerate() {
        let changes = write.requested.iter().map(|it| Value::pair(it.0.into(), optional(it.1)));
        let deleted = write.events.iter().filter(|it| it.1.is_none()).map(|it| it.0.into());
        let output = Value::pair(write.revision.into(), Value::list(deleted));
        add(10 + number, write.time, "batch", Value::list(changes), output, write.outcome);
    }
    for (process, it) in case.subscriptions.iter().enumerate() {
        add(process, it.time, "watch", optional(it.from), it.created.into(), Outcome::Ok);
        for (time, message) in &it.messages {
            let response = match message {
                Message::Events(revision, changes) => {
                    let event = |it: &Change| {
                        Value::list([Value::Int(*revision), it.0.into(), optional(it.1)])
                    };
                    Value::pair("events".into(), Value::list(changes.iter().map(event)))
                }
                Message::Progress(it) => Value::pair("progress".into(), Value::Int(*it)),
                Message::Compacted(it) => Value::pair("compacted".into(), Value::Int(*it)),
            };
            add(process, *time, "receive", Value::Nil, Value::list([response]), Outcome::Ok);
        }
    }
    operations.sort_by_key(|operation| operation.invoke);
    History { operations, ..History::default() }
}

#[test]
fn watches_agree_with_a_search_for_the_log() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let (mut ranks, mut anomalies) = ([0; 3], BTreeSet::new());
    for number in 0..tier::scaled(20_000) {
        let mut case = correct(&mut random);
        assert!(number % 10 > 0 || is_correct(&case), "case {number}: {case:?}");
        for _ in 0..random.random_range(0..=2) {
            mutate(&mut case, &mut random);
        }
        let validity = WATCH.run(&history(&case), &Default::default()).validity;
        assert_eq!(
            validity.is_invalid(),
            !is_correct(&case),
            "case {number}: {validity:?} {case:?}"
        );
        assert!(!validity.is_valid() || is_drained(&case), "case {number}: {case:?}");
        ranks[usize::from(validity.rank())] += 1;
        let name = validity.witness().and_then(|it| it.sentence.split(':').next());
        anomalies.extend(name.map(str::to_string));
    }
    assert!(ranks.iter().all(|count| *count > tier::scaled(1000)), "{ranks:?}");
    assert_eq!(anomalies.len(), 12, "{anomalies:?}");
}
