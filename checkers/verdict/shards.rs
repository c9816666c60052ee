//! Whether the sides of a partition divided the keys between them, as the shards of a CP store do.

use std::collections::{BTreeMap, BTreeSet};

use crate::availability::wilson::ENOUGH_FOR_AVAILABLE;
use crate::availability::{Answered, Class, Level, ServiceRule, Standard};
use crate::history::{Name, Operation};
use crate::partition::Partition;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Division {
    /// Each key was available on one side, and the other sides accepted no write of it.
    Clean,
    /// Some keys accepted no write on any side, while the others were available.
    Halted,
    /// More operations may show one of these.
    TooFew,
    None,
}

/// Rates the second half of the judged time. Single keys have too few operations, so each goes to the side that
/// served most of its writes, and all are rated together.
pub(super) fn division(
    operations: &[Operation],
    partition: &Partition,
    sides: &[Vec<Name>],
    (standard, rule): (&Standard, &ServiceRule),
) -> Division {
    let mut judged = standard.judged(partition);
    judged.start = judged.start + judged.end.since(judged.start) / 2;
    // By key and side: the reads and the writes.
    let mut keys: BTreeMap<&Name, Vec<[Answered; 2]>> = BTreeMap::new();
    for operation in operations.iter().filter(|it| judged.contains(&it.due())) {
        let side = sides
            .iter()
            .position(|it| operation.node.as_ref().is_some_and(|node| it.contains(node)));
        if let (Some(key), Some(side), Some(class)) = (&operation.key, side, operation.class()) {
            let counts = keys.entry(key).or_insert_with(|| vec![Default::default(); sides.len()]);
            counts[side][usize::from(class == Class::Write)]
                .count(rule.is_served_within(operation, standard.latency_bound));
        }
    }
    let (mut owners, [mut own, mut foreign, mut unowned]) =
        (BTreeSet::new(), [const { Vec::<Answered>::new() }; 3]);
    // A key that a side never tried to write may belong to that side.
    for counts in keys.values().filter(|it| it.iter().all(|[_, writes]| writes.attempted > 0)) {
        let owner = (0..sides.len()).max_by_key(|side| counts[*side][1].answered).unwrap_or(0);
        if counts[owner][1].answered == 0 {
            unowned.extend(counts.iter().map(|[_, writes]| *writes));
            continue;
        }
        owners.insert(owner);
        own.extend(counts[owner]);
        foreign.extend((0..sides.len()).filter(|it| *it != owner).map(|it| counts[it][1]));
    }
    let [own, foreign, unowned]: [Answered; 3] =
        [own, foreign, unowned].map(|it| it.into_iter().sum());
    let is_available = |served| {
        standard.nodes.iter().any(|it| standard.level(it, Class::Write, served) == Level::Available)
    };
    let is_exclusive = foreign.level() == Level::Unavailable;
    if is_available(own) && unowned.level() == Level::Unavailable {
        Division::Halted
    } else if owners.len() < 2 || foreign.surely_not_unavailable() {
        Division::None
    } else if is_exclusive && is_available([own, unowned].into_iter().sum()) {
        Division::Clean
    } else if own.attempted < ENOUGH_FOR_AVAILABLE || is_exclusive && is_available(own) {
        Division::TooFew
    } else {
        Division::None
    }
}
