//! Whether the nodes are healthy enough for the first fault. Pure.

use std::collections::BTreeMap;

use splitbrain_checkers::availability::{Answered, ServiceRule, baseline};
use splitbrain_checkers::history::{Operation, Time};

use super::{Cell, cell};

/// A pass needs this many responses.
pub const ENOUGH: usize = 20;

/// Whether there are enough responses to judge, and for each class a node that has served most of it.
pub fn has_served(operations: &[Operation]) -> bool {
    let (rule, cells) = (ServiceRule::new(operations, &[]), by_cell(operations, Time::MAX));
    let served = |own: &Vec<&Operation>| own.iter().filter(|it| rule.is_served(it)).count();
    let serving = Vec::from_iter(cells.iter().filter(|(_, own)| served(own) * 4 >= own.len() * 3));
    cells.values().map(served).sum::<usize>() >= ENOUGH
        && cells.keys().all(|(_, class)| serving.iter().any(|(cell, _)| cell.1 == *class))
}

/// Whether every node has served its latest operations, so that its errors can be blamed on a fault.
/// An error that `is_usual` at a healthy follower does not count.
pub fn is_well(operations: &[Operation], until: Time, is_usual: impl Fn(&str) -> bool) -> bool {
    let rule = ServiceRule::new(operations, &[]);
    let is_healthy =
        |it: &Operation| rule.is_served(it) || it.error.as_deref().is_some_and(&is_usual);
    by_cell(operations, until).values().all(|own| {
        let each = own
            .iter()
            .filter(|it| it.complete.is_some())
            .map(|it| (it.due(), Answered::from_iter([is_healthy(it)])));
        !baseline::is_shaky(baseline::at_last(each))
    })
}

fn by_cell(operations: &[Operation], until: Time) -> BTreeMap<Cell, Vec<&Operation>> {
    let mut cells: BTreeMap<Cell, Vec<&Operation>> = BTreeMap::new();
    for operation in
        operations.iter().take_while(|it| it.invoke <= until).filter(|it| it.class().is_some())
    {
        cells.entry(cell(operation)).or_default().push(operation);
    }
    cells
}
