//! The metrics `stale`, `stale-by`, `versions-behind` and `event-delay`.

use std::collections::BTreeSet;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Operation, Outcome, Value};
use splitbrain_checkers::keys::split_by_key;
use splitbrain_checkers::staleness::{StaleRead, Staleness, stale_reads};
use splitbrain_checkers::watch;
use splitbrain_spec::workload::expect::Amount;
use splitbrain_support::text;

use super::delays::Delays;
use super::measure::{Answer, Measured};
use super::scope::{Scope, episode_at};
use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

/// The staleness of the covered reads, if there were any. Missing one of the `ignored` writes makes no read stale.
fn reads(run: &RunData, scope: &Scope, ignored: &BTreeSet<u64>) -> Result<Staleness, Doubt> {
    let promises = run
        .promises
        .as_ref()
        .ok_or(Cause::MissingCheck("linearizable").doubt("staleness was not measured"))?;
    let undecided = |why: String| Cause::UndecidedModel.doubt(why);
    let mut reads = promises.staleness.clone().map_err(undecided)?;
    if scope.is_narrowed || !ignored.is_empty() {
        narrow(&mut reads, run, scope, ignored).map_err(undecided)?;
    }
    if reads.reads == 0 { Err(Cause::EmptyScope.doubt("no read succeeded")) } else { Ok(reads) }
}

/// Counts only the covered reads. The operations of all nodes still prove when a value was overwritten.
fn narrow(
    reads: &mut Staleness,
    run: &RunData,
    scope: &Scope,
    ignored: &BTreeSet<u64>,
) -> Result<(), String> {
    let is_covered = |operation: &Operation| {
        let episode = episode_at(run, operation.invoke);
        operation.outcome == Outcome::Ok
            && [Function::Read, Function::Cas].contains(&operation.f)
            && operation.node.as_ref().is_some_and(|node| scope.covers(episode, node, Class::Read))
    };
    let (mut count, mut stale) = (0, Vec::<StaleRead>::new());
    for operations in split_by_key(&run.history).values() {
        let covered: BTreeSet<u64> =
            operations.iter().filter(|it| is_covered(it)).map(|it| it.index).collect();
        count += covered.len();
        let found = stale_reads_without(operations, ignored)?;
        stale.extend(found.into_iter().filter(|it| covered.contains(&it.read)));
    }
    (reads.reads, reads.stale) = (count, stale.len());
    reads.oldest = stale.iter().max_by_key(|it| it.age).cloned();
    reads.most_behind = stale.iter().max_by_key(|it| it.behind).cloned();
    Ok(())
}

/// The stale reads of one key. One that returned an ignored write keeps its age in the whole history.
fn stale_reads_without(
    operations: &[&Operation],
    ignored: &BTreeSet<u64>,
) -> Result<Vec<StaleRead>, String> {
    let mut stale = stale_reads(operations, &Value::Nil)?;
    let (omitted, kept): (Vec<&Operation>, Vec<&Operation>) =
        operations.iter().partition(|it| ignored.contains(&it.index));
    if omitted.is_empty() {
        return Ok(stale);
    }
    let values = BTreeSet::from_iter(omitted.iter().filter_map(|it| it.written()));
    let readers = kept.iter().filter(|it| values.contains(&it.output));
    let readers = BTreeSet::from_iter(readers.map(|it| it.index));
    stale.retain(|it| readers.contains(&it.read));
    stale.extend(stale_reads(&kept, &Value::Nil)?);
    Ok(stale)
}

/// The lost writes, if the workload allows them. A later read that lacks one shows that loss, and no delay.
/// Otherwise they count, because a cache that is never refreshed looks like a loss too.
fn allowed_losses(run: &RunData) -> BTreeSet<u64> {
    let are_allowed = run.plan.workload.loss_allowance().is_some();
    run.durability.lost_writes.iter().copied().filter(|_| are_allowed).collect()
}

/// Reads that returned what nobody had written have no age.
fn without_age(reads: &Staleness) -> Option<Doubt> {
    (reads.impossible > 0).then(|| {
        let reads = text::count(reads.impossible, "read", "reads");
        Cause::Anomaly.doubt(format!("{reads} returned a value that had not been written"))
    })
}

/// The count, or 1 if delays explain the age of its worst read. They never make a linearizable store stale.
fn stale_count(count: usize, worst: &StaleRead, delays: &Delays) -> usize {
    let added = delays.added(worst.overwritten..worst.overwritten + worst.age);
    if added > worst.age { count.min(1) } else { count }
}

pub(super) fn stale(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let all = reads(run, scope, &BTreeSet::new())?;
    let stale = all.oldest.as_ref().map_or(all.stale, |it| stale_count(all.stale, it, delays));
    let reads = text::count(all.reads, "read", "reads");
    Ok(Measured {
        amount: Amount::share(stale, all.reads),
        place: format!("{} of {reads}", text::thousands(all.stale as u64)),
        open: without_age(&all),
    })
}

pub(super) fn stale_by(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let all = reads(run, scope, &allowed_losses(run))?;
    let age = |read: &StaleRead| Amount::from(delays.discount(read.overwritten, read.age));
    Ok(stalest(&all, all.oldest.as_ref(), age))
}

pub(super) fn versions_behind(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let all = reads(run, scope, &allowed_losses(run))?;
    let behind = |read: &StaleRead| Amount::count(stale_count(read.behind, read, delays));
    Ok(stalest(&all, all.most_behind.as_ref(), behind))
}

pub(super) fn event_delay(run: &RunData, scope: &Scope, delays: &Delays) -> Answer {
    let mut all = watch::delays(&run.history).map_err(|why| Cause::UndecidedModel.doubt(why))?;
    all.retain(|it| {
        it.node.is_some_and(|node| scope.covers(episode_at(run, it.from), node, Class::Write))
    });
    let length = |it: &watch::Delay| delays.discount(it.from, it.length);
    let longest = all
        .iter()
        .max_by_key(|it| length(it))
        .ok_or(Cause::EmptyScope.doubt("no watcher awaited an event"))?;
    let node = longest.node.map_or("", |it| it);
    let is_open = all.iter().any(|it| it.is_ongoing) || !all.iter().any(|it| it.is_delivered);
    Ok(Measured {
        amount: length(longest).into(),
        place: format!("revision {} at {node}, acknowledged at {}", longest.revision, longest.from),
        open: is_open.then(|| Cause::ShortRecovery.doubt("some events never arrived")),
    })
}

fn stalest(
    all: &Staleness,
    worst: Option<&StaleRead>,
    amount: impl Fn(&StaleRead) -> Amount,
) -> Measured {
    let (amount, place) = match worst {
        Some(read) => {
            let key = read.key.as_deref().unwrap_or("-");
            (amount(read), format!("a read of {key}, overwritten at {}", read.overwritten))
        }
        None => (Amount::ZERO, "no read was provably stale".into()),
    };
    Measured { amount, place, open: without_age(all) }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    #[test]
    fn a_read_is_not_stale_for_missing_an_ignored_write() {
        let history = notation::history(
            "0 write 1      0..10
             1 write 2     20..30
             0 read -> 1   50..51
             0 write 3     60..70
             1 read -> 2   90..91
             0 read -> 1  100..101",
        );
        let operations = Vec::from_iter(&history.operations);
        let ages = |ignored: &[u64]| {
            let stale = stale_reads_without(&operations, &ignored.iter().copied().collect());
            BTreeSet::from_iter(stale.unwrap().iter().map(|it| it.age.as_nanos()))
        };
        assert_eq!(ages(&[]), [20, 70].into());
        assert_eq!(ages(&[operations[1].index]), [20, 30].into());
        assert_eq!(ages(&[operations[1].index, operations[3].index]), [20].into());
    }
}
