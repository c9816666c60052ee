//! Who leads where each object has a leader of its own.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;

use crate::driver::Node;

/// The node that occurs most often among the leaders; `None` if there are none.
pub fn leads_most<'a>(leaders: impl Iterator<Item = &'a Node>) -> Option<Name> {
    let mut led: BTreeMap<&Name, usize> = BTreeMap::new();
    for leader in leaders {
        *led.entry(&leader.name).or_default() += 1;
    }
    led.into_iter().max_by_key(|(_, objects)| *objects).map(|(name, _)| name.clone())
}
