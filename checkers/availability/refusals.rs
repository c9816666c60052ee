//! Which responses are service. A store that refuses every write responds, but is not available.

use std::cell::LazyCell;
use std::time::Duration;

use rustc_hash::{FxHashMap, FxHashSet};

use super::Class;
use super::wilson::ENOUGH_FOR_UNAVAILABLE;
use crate::history::{Name, Operation, Outcome, Time, Value};
use crate::partition::Partition;
use crate::response::Response;

/// A key, and the item of a `take` or `claim`.
type Object<'a> = (Option<&'a Name>, Option<&'a Value>);

/// The definition of "served": a success, or a refusal (a mismatch or conflict) that the data explains.
///
/// A refusal counts while its node also has successes in that class. If it has none at all, or none in
/// [`ENOUGH_FOR_UNAVAILABLE`] operations in a row, each refusal needs a cause that the node could know of: a
/// concurrent write of the key, or a lock or item that may have been granted.
#[derive(Debug, Clone)]
pub struct ServiceRule {
    unexplained: FxHashSet<u64>,
}

impl ServiceRule {
    /// For these operations, which are in the order of their invocation and have unique indexes.
    pub fn new(operations: &[Operation], partitions: &[Partition]) -> ServiceRule {
        ServiceRule { unexplained: unexplained(operations, partitions) }
    }

    /// Whether one of the operations was served.
    pub fn is_served(&self, operation: &Operation) -> bool {
        let response = operation.response();
        response == Response::Success
            || response.is_refusal() && !self.unexplained.contains(&operation.index)
    }

    /// Whether it was served at most this long after its scheduled time.
    pub fn is_served_within(&self, operation: &Operation, bound: Duration) -> bool {
        self.is_served(operation) && operation.latency().is_some_and(|latency| latency <= bound)
    }
}

/// The indexes of the unexplained refusals. Only the partition in which a refusal was invoked affects it.
fn unexplained(operations: &[Operation], partitions: &[Partition]) -> FxHashSet<u64> {
    let mut cells: FxHashMap<(&Name, bool), Vec<&Operation>> = FxHashMap::default();
    for operation in operations.iter().filter(|it| it.class().is_some()) {
        if let Some(node) = &operation.node {
            cells.entry((node, is_write(operation))).or_default().push(operation);
        }
    }
    let mut unexplained = FxHashSet::default();
    let causes = LazyCell::new(|| causes(operations));
    let mut partitions = Vec::from_iter(partitions);
    partitions.sort_by_key(|it| it.began);
    for ((node, _), own) in cells {
        let streaks = own.split(|it| it.outcome == Outcome::Ok);
        let long = streaks.filter(|it| it.len() >= ENOUGH_FOR_UNAVAILABLE.min(own.len())).flatten();
        let mut unhealed = partitions.iter().peekable();
        // For each partition and object, `Cause::until` as this node knows it, from the start of the partition.
        let mut known = FxHashMap::default();
        // The rules of a user's SQL transaction may refuse for ever, and the history does not show why.
        for refusal in
            long.filter(|it| it.response().is_refusal() && it.f.as_str() != "transaction")
        {
            while unhealed.next_if(|it| it.heal_commanded <= refusal.invoke).is_some() {}
            let all = causes.get(&object(refusal)).map_or(&[][..], Vec::as_slice);
            let begun = &all[..all.partition_point(|it| Some(it.write.invoke) <= refusal.complete)];
            let until = match unhealed.peek().filter(|it| it.began <= refusal.invoke) {
                None => until(begun),
                Some(partition) => {
                    let (before, during) = begun
                        .split_at(begun.partition_point(|it| it.write.invoke < partition.began));
                    let own: &mut Vec<_> =
                        known.entry((partition.began, object(refusal))).or_default();
                    for Cause { write, .. } in during.iter().skip(own.len()) {
                        let side = write.node.as_ref().and_then(|it| partition.side(it));
                        let earlier = own.last().copied().unwrap_or(until(before));
                        own.push(after(write, earlier, side == partition.side(node)));
                    }
                    own[..during.len()].last().copied().unwrap_or(until(before))
                }
            };
            if until < Some(refusal.invoke) {
                unexplained.insert(refusal.index);
            }
        }
    }
    unexplained
}

/// A store that accepts no write can still serve a read-only transaction or an empty queue.
fn is_write(operation @ Operation { f, input, output, outcome, .. }: &Operation) -> bool {
    let is_r = |kind: &Value| matches!(kind, Value::Text(it) if &**it == "r");
    let is_read = |step: &Value| matches!(step, Value::List(it) if it.first().is_some_and(is_r));
    match (f.as_str(), input) {
        ("txn", Value::List(steps)) => !steps.iter().all(is_read),
        ("dequeue", _) => *outcome != Outcome::Ok || *output != Value::Nil,
        _ => operation.class() == Some(Class::Write),
    }
}

fn object(operation: &Operation) -> Object<'_> {
    let is_grant = matches!(operation.f.as_str(), "take" | "claim");
    (operation.key.as_ref(), is_grant.then_some(&operation.input))
}

/// A write that can explain refusals of its object.
struct Cause<'a> {
    write: &'a Operation,
    /// Until when it and the earlier ones give a reason to refuse, at a node that knows them all.
    until: Option<Time>,
}

/// Those of each object, in the order of their invocation.
fn causes(operations: &[Operation]) -> FxHashMap<Object<'_>, Vec<Cause<'_>>> {
    let mut causes: FxHashMap<Object, Vec<Cause>> = FxHashMap::default();
    let is_cause =
        |it: &&Operation| may_have_granted(it) || it.outcome == Outcome::Ok && is_write(it);
    for write in operations.iter().filter(is_cause) {
        let own = causes.entry(object(write)).or_default();
        own.push(Cause { write, until: after(write, until(own), true) });
    }
    causes
}

fn until(causes: &[Cause<'_>]) -> Option<Time> {
    causes.last()?.until
}

/// How a write changes the time until which a node has a reason to refuse.
fn after(write: &Operation, until: Option<Time>, is_known: bool) -> Option<Time> {
    let end = Some(write.complete.unwrap_or(Time::MAX));
    match write.f.as_str() {
        "release" if until.is_some() => until.min(end),
        _ if !is_known => until,
        _ if may_have_granted(write) => Some(Time::MAX),
        _ => until.max(end),
    }
}

fn may_have_granted(write: &Operation) -> bool {
    write.outcome != Outcome::Fail && matches!(write.f.as_str(), "acquire" | "take" | "claim")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::availability::{Level, Outages, Period, check};
    use crate::history::Function;
    use crate::synthetic::{Ends, Synthetic, partition};

    /// How many of 100 refusals of `f` at n2, from 2 s to 3 s, the other writes leave unexplained. n1 is
    /// isolated from 1 s on.
    fn count(f: &str, others: &[(&str, &str, i64, (u64, u64))]) -> usize {
        let mut run = Synthetic::new();
        for at in (2000..3000).step_by(10) {
            run.write("n2", f, 1, (at, at + 2), Ends::Mismatch);
        }
        for &(node, f, item, span) in others {
            run.write(node, f, item, span, Ends::Ok);
        }
        let mut operations = run.finish().operations;
        for operation in &mut operations {
            operation.f = Function::from_name(&operation.key.take().unwrap());
        }
        unexplained(&operations, &[partition(&[&["n2", "n3"], &["n1"]], 1000, 4000)]).len()
    }

    #[test]
    fn a_lock_explains_refusals_while_it_is_known_to_be_held() {
        let held = ("n1", "acquire", 1, (10, 20));
        assert_eq!(count("acquire", &[]), 100);
        assert_eq!(count("acquire", &[held]), 0);
        assert_eq!(count("acquire", &[held, ("n1", "release", 1, (2290, 2295))]), 70);
        assert_eq!(count("acquire", &[("n1", "acquire", 1, (1500, 1510))]), 100);
    }

    #[test]
    fn unexplained_refusals_are_downtime_also_without_a_partition() {
        for (is_granted, seconds) in [(false, 2), (true, 0)] {
            let mut run = Synthetic::new();
            for at in (0..2500).step_by(10) {
                run.write("n1", "k", 1, (at, at + 2), Ends::Mismatch);
            }
            let mut history = run.finish();
            history.operations.iter_mut().for_each(|it| it.f = Function::from_name("take"));
            if is_granted {
                history.operations[0].outcome = Outcome::Info;
            }
            let (found, _) = check(&history, &[], &["n1".into()], &Default::default());
            assert_eq!(found.rows[0].downtime.as_secs(), seconds);
            let requests = crate::availability::requests::by_cell(&history, &[], &found);
            assert_eq!(requests.values().flatten().any(|it| it.response.is_some()), is_granted);
        }
    }

    #[test]
    fn uptime_and_outages_agree_on_a_lock_granted_during_a_partition() {
        for (holder, seconds) in [("n1", 2), ("n3", 0)] {
            let mut run = Synthetic::new();
            run.write(holder, "k", 1, (1100, 1110), Ends::Ok);
            for at in (1500..4000).step_by(10) {
                run.write("n2", "k", 1, (at, at + 2), Ends::Mismatch);
            }
            let mut history = run.finish();
            history.operations.iter_mut().for_each(|it| it.f = Function::from_name("acquire"));
            let partitions = [partition(&[&["n2", "n3"], &["n1"]], 1000, 4000)];
            let (found, _) = check(&history, &partitions, &["n2".into()], &Default::default());
            let row = found.row(Period::Cut { partition: 0 }, "n2", Class::Write).unwrap();
            let outage = Outages::new(&history, &partitions, &found).node("n2", Class::Write)[0];
            assert_eq!((row.downtime.as_secs(), outage.total.as_secs()), (seconds, seconds));
            assert_eq!(row.level == Level::Unavailable, seconds > 0);
        }
    }

    #[test]
    fn only_an_item_that_was_granted_can_be_sold_out() {
        assert_eq!(count("take", &[("n3", "take", 1, (10, 20))]), 0);
        assert_eq!(count("take", &[("n3", "take", 2, (10, 20))]), 100);
    }

    #[test]
    fn conflicts_need_a_concurrent_write_unless_the_node_makes_progress() {
        assert_eq!(count("transfer", &[("n3", "transfer", 1, (2005, 2105))]), 90);
        assert_eq!(count("transfer", &[("n2", "transfer", 1, (2505, 2506))]), 0);
    }

    #[test]
    fn a_conflict_is_served_only_as_a_definite_refusal_of_a_write_at_a_working_node() {
        for (f, ends, has_success, expected) in [
            (Function::Write, Ends::Fail, true, true),
            (Function::Write, Ends::Fail, false, false),
            (Function::Write, Ends::Info, true, false),
            (Function::Read, Ends::Fail, true, false),
        ] {
            let mut run = Synthetic::new();
            run.load("n1", f.clone(), (0, 200), [10, 2], ends);
            if has_success {
                run.load("n1", f.clone(), (500, 520), [10, 2], Ends::Ok);
            }
            let mut operations = run.finish().operations;
            operations[0].error = Some("conflict: try again".into());
            let is_served = ServiceRule::new(&operations, &[]).is_served(&operations[0]);
            assert_eq!(is_served, expected, "{f} {ends:?} {has_success}");
        }
    }

    #[test]
    fn writes_that_were_answered_from_a_read_count_neither_way() {
        for (others, expected) in [
            (Ends::Ok, Level::Available),
            (Ends::Fail, Level::Unavailable),
            (Ends::Mismatch, Level::Unavailable),
        ] {
            let mut run = Synthetic::new();
            run.load("n1", Function::Write, (1000, 9000), [10, 2], others);
            let mut history = run.finish();
            for it in history.operations.iter_mut().step_by(4) {
                (it.outcome, it.error) = (Outcome::Ok, Some(crate::response::FROM_READ.into()));
            }
            let partitions = [partition(&[&["n2", "n3"], &["n1"]], 1000, 9000)];
            let (found, _) = check(&history, &partitions, &["n1".into()], &Default::default());
            let row = found.row(Period::Cut { partition: 0 }, "n1", Class::Write).unwrap();
            assert_eq!((row.level, row.answered.attempted), (expected, 525));
        }
    }
}
