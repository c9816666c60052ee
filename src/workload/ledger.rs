//! What the keys of a finished round must still hold in later rounds.
//!
//! An entry allows the final value, and whatever the round's indeterminate or concurrent writes could still
//! make of it. [`after_crash`] says the same of the keys at an instant of a run.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::convergence::DataType::Counter;
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time, Value};
use splitbrain_support::text;

use super::audit::{self, Trail, finish, members, registers, sums};
use super::{WorkloadType, first_reads};

/// A line of `ledger.jsonl`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub key: Name,
    pub expected: Expected,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Expected {
    /// The final value comes first.
    OneOf(Vec<Value>),
    Between(i64, i64),
    Elements {
        present: BTreeSet<Value>,
        removed: BTreeSet<Value>,
    },
}

impl Expected {
    /// How the [`content`] of a key contradicts it, if it does: `nil instead of 7`.
    pub fn contradiction(&self, content: &Value) -> Option<String> {
        let instead = |wanted: String| {
            format!("{} instead of {wanted}", text::fit(&format!("{content:#}"), 40))
        };
        match self {
            Expected::OneOf(values) => {
                // A list holds concurrent siblings.
                let is_allowed =
                    [content].into_iter().chain(members(content)).any(|it| values.contains(it));
                values.first().filter(|_| !is_allowed).map(|it| instead(format!("{it:#}")))
            }
            Expected::Between(least, most)
                if sum(content).is_some_and(|it| (*least..=*most).contains(&it)) =>
            {
                None
            }
            Expected::Between(least, most) if least == most => Some(instead(least.to_string())),
            Expected::Between(least, most) => Some(instead(format!("{least} to {most}"))),
            Expected::Elements { present, removed } => {
                let found = BTreeSet::from_iter(members(content).iter().cloned());
                match present.difference(&found).next() {
                    Some(first) => {
                        let (kept, all) = (present.intersection(&found).count(), present.len());
                        Some(format!("only {kept} of its {all} elements, without {first:#}"))
                    }
                    None => removed
                        .intersection(&found)
                        .next()
                        .map(|it| format!("the removed element {it:#}")),
                }
            }
        }
    }
}

/// The content of the key in the response to [`DataType::read`](super::DataType::read).
pub fn content<'v>(f: &Function, response: &'v Value) -> &'v Value {
    first_reads(response).next().filter(|_| f.as_str() == "txn").unwrap_or(response)
}

/// An entry for each key that was written, and whose final reads show its state.
pub fn entries(data_type: &'static dyn WorkloadType, history: &History) -> Vec<Entry> {
    let entry =
        |trail: Trail<'_>| Some(Entry { expected: expected(data_type, &trail)?, key: trail.key });
    audit::trails(data_type, history).into_iter().filter_map(entry).collect()
}

/// What a register must hold after all nodes crashed at `instant`, with the latest write that was acknowledged by then.
/// `None` if none was. Unless writes `are_ordered` in real time, only a key with a single write has an entry.
pub fn after_crash<'h>(
    trail: &Trail<'h>,
    instant: Time,
    are_ordered: bool,
) -> Option<(Entry, &'h Operation)> {
    let begun =
        trail.workload.iter().filter(|it| it.outcome != Outcome::Fail && it.invoke <= instant);
    let writes = Vec::from_iter(begun.filter_map(|it| Some((*it, it.written()?))));
    let acknowledged = writes.iter().filter(|(write, _)| finish(write) <= instant);
    let &(latest, value) = acknowledged.max_by_key(|(write, _)| write.invoke)?;
    let rivals = writes.iter().filter(|(write, _)| finish(write) >= latest.invoke);
    let others = rivals.map(|it| it.1).filter(|it| *it != value);
    let expected = Expected::OneOf([value].into_iter().chain(others).cloned().collect());
    (are_ordered || writes.len() == 1).then(|| (Entry { key: trail.key.clone(), expected }, latest))
}

fn expected(data_type: &'static dyn WorkloadType, trail: &Trail<'_>) -> Option<Expected> {
    // The round reports such a loss, and the missing write may still arrive.
    if audit::audit(data_type, trail).is_some_and(|it| it.lost > 0 || it.acknowledged == 0) {
        return None;
    }
    let reads = Vec::from_iter(trail.finals.iter().filter(|it| it.outcome == Outcome::Ok));
    let (last, has_replicas) = (reads.last()?, data_type.copies.is_some());
    let finals = reads
        .iter()
        .filter(|it| has_replicas || it.node == last.node)
        .map(|it| content(&it.f, &it.output));
    let attempts = trail.workload.iter().copied().filter(|it| it.outcome != Outcome::Fail);
    if data_type.properties().overwrites {
        let value = content(&last.f, &last.output);
        let is_agreed = !has_replicas || finals.into_iter().all(|it| it == value);
        return is_agreed.then(|| one_of(value, &trail.key, attempts));
    }
    if data_type.copies == Some(Counter) {
        let possible = sums::possible_sums(trail);
        let is_possible =
            finals.into_iter().all(|it| sum(it).is_some_and(|it| possible.contains(&it)));
        return is_possible.then(|| Expected::Between(*possible.start(), *possible.end()));
    }
    let each = finals.map(|it| BTreeSet::from_iter(members(it).iter().cloned()));
    // Without replica reads, the final reads are the parts of one log or the repetitions of one read.
    let anywhere = BTreeSet::from_iter(each.clone().flatten());
    let mut present = each.filter(|_| has_replicas).fold(anywhere.clone(), |all, one| &all & &one);
    let (mut removed, mut pending) = (BTreeSet::new(), BTreeSet::new());
    for Operation { f, input, outcome, .. } in attempts {
        if f.as_str() == "remove" {
            present.remove(input);
            removed.extend((*outcome == Outcome::Ok).then(|| input.clone()));
        } else if *outcome == Outcome::Info {
            // An insert has a position before its element.
            pending.insert(input.as_pair().map_or(input, |it| it.1));
        }
    }
    removed.retain(|it| !anywhere.contains(it) && !pending.contains(it));
    (!present.is_empty() || !removed.is_empty()).then_some(Expected::Elements { present, removed })
}

/// The final value, and the writes that did not end before its write began.
fn one_of<'h>(
    value: &Value,
    key: &Name,
    attempts: impl Iterator<Item = &'h Operation>,
) -> Expected {
    let writes = Vec::from_iter(attempts.filter_map(|it| Some((it, registers::written(it, key)?))));
    let mut values = Vec::from_iter([value].into_iter().chain(members(value)).cloned());
    let writers = || writes.iter().filter(|it| values.contains(it.1)).map(|it| it.0);
    // Several deletes can explain an absent key.
    let writer = writers().rfind(|it| it.outcome == Outcome::Ok).or(writers().next());
    let since = writer.map(|it| it.invoke).unwrap_or_default();
    let rivals = writes.iter().filter(|it| finish(it.0) >= since && it.1 != value);
    values.extend(rivals.map(|it| it.1.clone()));
    Expected::OneOf(values)
}

fn sum(counter: &Value) -> Option<i64> {
    match counter {
        Value::Nil => Some(0),
        Value::Int(sum) => Some(*sum),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use rand::{Rng, SeedableRng};
    use splitbrain_checkers::notation;

    use super::*;

    /// Operations from time 100 on are final reads.
    fn expected_of(data_type: &str, lines: &str) -> Option<Expected> {
        let history = notation::history(lines);
        let (workload, finals) = history.operations.iter().partition(|it| it.invoke < Time(100));
        expected(crate::find(data_type).unwrap(), &Trail { key: "k".into(), workload, finals })
    }

    fn apply(data_type: &str, state: &Value, (is_negative, number): (bool, i64)) -> Value {
        let others = members(state).iter().filter(|it| **it != number.into()).cloned();
        match (data_type, is_negative) {
            ("register", true) => Value::Nil,
            ("register", false) => number.into(),
            ("set", _) => Value::list(BTreeSet::from_iter(
                others.chain((!is_negative).then_some(number.into())),
            )),
            _ => (sum(state).unwrap() + 1).into(),
        }
    }

    /// The oracle applies the delayed writes to the final state in every order.
    #[test]
    fn allows_what_delayed_writes_produce_and_without_them_no_earlier_state() {
        let mut rejected = 0;
        for (seed, data_type) in (0..900).zip(["register", "set", "counter"].into_iter().cycle()) {
            let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
            let (mut states, mut delayed, mut lines) =
                (vec![Value::Nil], Vec::new(), String::new());
            for step in 1..=6 {
                let is_negative = step > 1 && random.random_bool(0.3);
                let write =
                    (is_negative, if is_negative { random.random_range(1..step) } else { step });
                let operation = match (data_type, write) {
                    ("register", (true, _)) => "delete".into(),
                    ("register", (false, value)) => format!("write {value}"),
                    ("set", (true, element)) => format!("remove {element}"),
                    ("set", (false, element)) => format!("add {element}"),
                    _ => "add 1".to_string(),
                };
                let is_info = step > 1 && random.random_bool(0.2);
                lines += &format!(
                    "{step} {operation} {step}0..{step}5 {}\n",
                    if is_info { "info" } else { "" }
                );
                match is_info && random.random() {
                    true => delayed.push(write),
                    false => states.push(apply(data_type, &states[states.len() - 1], write)),
                }
            }
            let last = states.pop().unwrap();
            let Some(entry) = expected_of(data_type, &format!("{lines}0 read -> {last} 100..101"))
            else {
                assert!(lines.contains("info"), "{lines}");
                continue;
            };
            let mut open = vec![(last.clone(), delayed)];
            while let Some((state, writes)) = open.pop() {
                assert_eq!(entry.contradiction(&state), None, "{lines}");
                for at in 0..writes.len() {
                    let mut rest = writes.clone();
                    open.push((apply(data_type, &state, rest.remove(at)), rest));
                }
            }
            let differs = |it: &&Value| {
                if data_type == "set" { members(it) != members(&last) } else { **it != last }
            };
            for earlier in states.iter().filter(differs).filter(|_| !lines.contains("info")) {
                assert!(entry.contradiction(earlier).is_some(), "{earlier} after {lines}");
                rejected += 1;
            }
        }
        assert!(rejected > 1000, "{rejected}");
    }

    /// The oracle tries every order of the acknowledged writes and of any of the pending ones.
    #[test]
    fn a_crash_may_leave_the_last_write_of_any_order_that_respects_real_time() {
        fn last_values(
            open: &[&Operation],
            instant: Time,
            last: Option<&Value>,
        ) -> BTreeSet<Value> {
            let is_complete = open.iter().all(|it| finish(it) > instant);
            let mut values = BTreeSet::from_iter(last.filter(|_| is_complete).cloned());
            for (position, next) in open.iter().enumerate() {
                if open.iter().all(|it| finish(it) >= next.invoke) {
                    let rest = [&open[..position], &open[position + 1..]].concat();
                    values.extend(last_values(&rest, instant, next.written()));
                }
            }
            values
        }
        let mut entries = 0;
        for seed in 0..500 {
            let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
            let mut line = |value| {
                let (from, outcome) = (random.random_range(0..20), random.random_range(0..5));
                let outcome = ["info", "fail", "", "", ""][outcome];
                let to = from + random.random_range(1..8);
                format!("{value} write {value} {from}..{to} {outcome}\n")
            };
            let lines = String::from_iter((1..=5).map(&mut line));
            let history = notation::history(&lines);
            let workload = Vec::from_iter(&history.operations);
            let instant = workload[random.random_range(0..5)].invoke;
            let mut begun = workload.clone();
            begun.retain(|it| it.outcome != Outcome::Fail && it.invoke <= instant);
            let trail = Trail { key: "k".into(), workload, finals: Vec::new() };
            let Some((entry, _)) = after_crash(&trail, instant, true) else {
                assert!(begun.iter().all(|it| finish(it) > instant), "{lines}");
                continue;
            };
            let Expected::OneOf(values) = entry.expected else { panic!("{lines}") };
            assert_eq!(BTreeSet::from_iter(values), last_values(&begun, instant, None), "{lines}");
            assert_eq!(after_crash(&trail, instant, false).is_some(), begun.len() == 1, "{lines}");
            entries += 1;
        }
        assert!(entries > 100, "{entries}");
    }

    #[test]
    fn a_key_that_was_unread_or_unsettled_has_no_entry() {
        for finals in
            ["", "1 read -> nil 100..101", "1 read -> nil 100..101 \n 2 read -> 1 102..103"]
        {
            assert_eq!(expected_of("register", &format!("0 write 1 0..1 \n {finals}")), None);
        }
    }
}
