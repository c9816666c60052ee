//! Checks a history in Plume's format without building its operations, which take several times the
//! time and memory of the check itself.

use super::accesses::Accesses;
use super::decide::proves;
use super::level::Level;
use super::parse::NONE;
use super::verdict::checked;
use crate::finding::{Finding, Validity};
use crate::format::plume::{Step, Table};
use crate::limits::Limits;

/// The finding of [`check`](super::check) if the level is quickly shown to hold. Otherwise `None`:
/// convert the table to a history and check that.
pub fn prove_plume(table: &Table, level: Level, limits: &Limits<'_>) -> Option<Finding> {
    if !table.problems.is_empty() || level.has_real_time() {
        return None;
    }
    let accesses = accesses(table)?;
    let operations = table.transactions.len();
    (!accesses.reads.is_empty() && proves(&accesses, level, limits)).then(|| Finding {
        check: level.name().to_owned(),
        validity: Validity::Valid,
        summary: checked(level, operations, table.keys.len()),
        operations,
        violations: 0,
        keys: Vec::new(),
    })
}

/// `None` if values are not unique, or a read returned an unwritten, aborted or intermediate value
/// or contradicts a write of its own transaction.
///
/// Reads of two versions of one key pass, because the levels that forbid them find a cycle.
fn accesses(table: &Table) -> Option<Accesses> {
    let mut accesses = Accesses::empty(table.keys.len());
    let mut versions = Versions::new(table, &mut accesses)?;
    let mut last_of_session = vec![NONE; table.sessions.len()];
    // By key: the last transaction that wrote it, and the value.
    let mut own = vec![(NONE, 0); table.keys.len()];
    for (number, transaction) in (0..).zip(&table.transactions) {
        let mut previous = NONE;
        if transaction.is_committed {
            for &Step { key, value, is_write } in table.steps_of(transaction) {
                match own[key as usize] {
                    _ if is_write => own[key as usize] = (number, value),
                    (writer, written) if writer == number => (value == written).then_some(())?,
                    _ => {
                        let version = versions.find(key, value)?;
                        (accesses.writer_of(version) != number).then_some(())?;
                        accesses.reads.push(version);
                    }
                }
            }
            previous = last_of_session[transaction.session as usize];
            last_of_session[transaction.session as usize] = number;
            accesses.likely_order.push(number);
        }
        accesses.previous.push(previous);
        accesses.end_reads();
    }
    Some(accesses)
}

/// The writes by key and sorted by value. Reads mostly return recent writes, so unlike in a hash
/// table, the time of a lookup does not grow once the history exceeds the CPU cache.
struct Versions {
    starts: Vec<u32>,
    /// The value and the version, which is [`NONE`] for an aborted or intermediate write.
    writes: Vec<(i64, u32)>,
    /// By key: where the last lookup ended.
    recent: Vec<u32>,
}

impl Versions {
    /// How far from the last lookup the next one looks first.
    const NEAR: usize = 8;

    /// Also adds all writes to `accesses`. `None` if values are not unique.
    fn new(table: &Table, accesses: &mut Accesses) -> Option<Versions> {
        let writes_of = |it| table.steps_of(it).iter().filter(|step| step.is_write);
        let mut starts = vec![1_u32; table.keys.len() + 1];
        table.transactions.iter().flat_map(writes_of).for_each(|it| starts[it.key as usize] += 1);
        let mut total = 0;
        for start in &mut starts {
            total += std::mem::replace(start, total);
        }
        // The initial version comes first in each key.
        let mut writes = vec![(0, NONE); total as usize];
        (0..).zip(&starts).for_each(|(key, start)| writes[*start as usize].1 = key);
        let mut last = starts.clone();
        let (mut keys, mut written_by) = (Vec::new(), vec![NONE; table.keys.len()]);
        for (number, transaction) in (0..).zip(&table.transactions) {
            let steps = writes_of(transaction);
            keys.clear();
            keys.extend(steps.clone().filter(|_| transaction.is_committed).map(|step| step.key));
            accesses.push_writes(&mut keys);
            for step in steps.rev() {
                let key = step.key as usize;
                let is_final = std::mem::replace(&mut written_by[key], number) != number;
                let version = accesses.written(number, step.key).filter(|_| is_final);
                last[key] += 1;
                writes[last[key] as usize] = (step.value, version.unwrap_or(NONE));
            }
        }
        for range in starts.windows(2) {
            let of_key = &mut writes[range[0] as usize..range[1] as usize];
            of_key.sort_by_key(|write| write.0);
            if of_key.windows(2).any(|pair| pair[0].0 == pair[1].0) {
                return None;
            }
        }
        Some(Versions { recent: starts.clone(), starts, writes })
    }

    fn find(&mut self, key: u32, value: i64) -> Option<u32> {
        let key = key as usize;
        let (start, end) = (self.starts[key] as usize, self.starts[key + 1] as usize);
        let recent = self.recent[key] as usize;
        let search = |start: usize, end: usize| {
            let offset = self.writes[start..end].binary_search_by_key(&value, |write| write.0);
            Some(start + offset.ok()?)
        };
        let at = search(recent, end.min(recent + Self::NEAR)).or_else(|| search(start, end))?;
        self.recent[key] = at as u32;
        Some(self.writes[at].1).filter(|version| *version != NONE)
    }
}
