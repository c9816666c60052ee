//! A write may be missing because replication had stopped before it. Writes to other keys show since when.

use std::collections::HashMap;

use splitbrain_checkers::history::{Name, Operation, Time, Value};

use super::record::{Record, is_at};
use super::values::is_removal;
use crate::cluster::faults::{LAG, Liveness};
use crate::input::describe::{end, is_read, is_write};
use crate::measure::replicas::{members, written};

/// A period in which no write at one node is known to have reached another.
pub(super) struct Stall<'a> {
    /// The first write in it that is known to be missing.
    pub first: &'a Operation,
    pub to: &'a Name,
    /// If no later write arrived either, the invocation of the last one that did.
    pub for_good_since: Option<Time>,
}

impl<'a> Stall<'a> {
    /// The one that contains the write which `observer` missed. `None` if both are at one node.
    pub fn of(
        record: &Record<'a>,
        write: &'a Operation,
        observer: &'a Operation,
    ) -> Option<Stall<'a>> {
        let nodes = write.node.as_ref().zip(observer.node.as_ref());
        let (from, to) = nodes.filter(|(from, to)| from != to && is_read(observer))?;
        // Otherwise the node that missed the writes is unknown.
        record.run.actor(observer).server()?;
        let writes = record.successes().filter(|it| is_at(it, from) && is_write(it));
        let writes = writes.filter(|it| !is_removal(it)).rev();
        let writes: HashMap<(&Option<Name>, &Value), &'a Operation> =
            writes.map(|it| ((&it.key, written(it)), it)).collect();
        let shown = |read: &'a Operation| {
            let values = members(&read.output).iter();
            Vec::from_iter(values.filter_map(|it| writes.get(&(&read.key, it)).copied()))
        };
        // The next fault may repair the replica.
        let next = record.faults.iter().map(|it| it.commanded).find(|it| end(observer) < *it);
        let reads = record.successes().filter(|it| it.f == observer.f);
        let reads = reads.filter(|it| end(it) < next.unwrap_or(Time::MAX));
        let (mut delivered, mut has_resumed) = (Time(0), false);
        for arrived in reads.clone().filter(|it| is_at(it, to)).flat_map(shown) {
            match arrived.invoke < write.invoke {
                true => delivered = delivered.max(arrived.invoke),
                false => has_resumed = true,
            }
        }
        let later = reads.filter(|it| write.invoke < it.invoke);
        let last: HashMap<_, _> = later.map(|it| ((&it.key, it.node.as_ref()), it)).collect();
        let is_missing = |it: &&'a Operation| {
            let read = last.get(&(&it.key, Some(to)));
            delivered < it.invoke && read.is_some_and(|read| end(it) + LAG < read.invoke)
        };
        let missing = last.values().copied().flat_map(shown).filter(is_missing);
        let first = missing.chain([write]).min_by_key(|it| (it.invoke, it.index))?;
        // A node that restarted meanwhile may have had these writes, and lost them.
        let has_restarted = record.faults.iter().any(|it| {
            it.state(to) == Liveness::Down
                && end(first) + LAG < it.commanded
                && it.commanded < observer.invoke
        });
        (!has_restarted).then_some(Stall {
            first,
            to,
            for_good_since: (!has_resumed).then_some(delivered),
        })
    }

    /// The earliest time at which it can have begun.
    pub fn start(&self) -> Time {
        self.for_good_since.unwrap_or(self.first.invoke)
    }
}
