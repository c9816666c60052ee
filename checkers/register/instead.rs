//! What a correct store could have answered in place of a refuted read.

use rustc_hash::FxHashSet;

use super::chains::Analysis;
use super::clusters::Writer;
use super::step::{INITIAL, Step, Steps, ValueId};
use super::witness::forget;
use crate::history::Operation;
use crate::packed::Operations;
use crate::staleness::stale_sources;
use crate::words::{few, place, who};

/// How many values are named.
const NAMED: usize = 3;

/// How many steps all tries of values in the history may look at together. What was not tried is
/// not named.
const STEPS_TO_TRY: usize = 2_000_000;

/// The history of one register with a read that can be given another answer.
struct Rewritten {
    /// The read is the last.
    steps: Vec<Step>,
    values: usize,
    /// How much is wrong without the read.
    violations: usize,
    /// How many steps may still be looked at.
    left: usize,
}

impl Rewritten {
    /// Other reads that were stale as well are left out, so that only this one is judged.
    fn new(compacted: &Steps<'_>, reader: u32) -> Option<Rewritten> {
        let values = compacted.values.len();
        let left = STEPS_TO_TRY.checked_sub(3 * compacted.steps.len())?;
        let read = compacted.steps[reader as usize];
        let is_other = |step: &&Step| step.source != read.source;
        let mut steps: Vec<Step> = compacted.steps.iter().filter(is_other).copied().collect();
        let count = |steps: &[Step]| Analysis::new(steps, values).tally.violations;
        let mut violations = count(&steps);
        if violations > 0 {
            let stale: FxHashSet<u32> = stale_sources(compacted).ok()?.into_iter().collect();
            steps.retain(|step| step.writes().is_some() || !stale.contains(&step.source));
            violations = count(&steps);
        }
        steps.push(read);
        Some(Rewritten { steps, values, violations, left })
    }

    /// Whether the history holds with this answer. Not if there is no room left to try.
    fn holds_with(&mut self, value: ValueId) -> bool {
        let Some(left) = self.left.checked_sub(self.steps.len()) else { return false };
        self.left = left;
        if let Some(read) = self.steps.last_mut() {
            *read = read.with(Some(value), read.writes());
        }
        Analysis::new(&self.steps, self.values).tally.violations <= self.violations
    }
}

/// The values that the read `reader` could have returned, in the order of their writes; at most one
/// more than are named.
///
/// Candidates are the values of a regular register (Lamport, "On interprocess communication",
/// 1986): those last written before the read began, and those being written while it ran. Each
/// is then tried in place of what was returned: against `witness`, which rules most out at once,
/// and in the whole history.
pub(super) fn could_have_found(
    compacted: &Steps<'_>,
    whole: &Analysis<'_>,
    witness: &[u32],
    reader: u32,
) -> Vec<ValueId> {
    let Some(mut rewritten) = Rewritten::new(compacted, reader) else {
        return Vec::new();
    };
    let steps = whole.parts.steps;
    let read = steps[reader as usize];
    let writes = || steps.iter().enumerate().filter(|(_, step)| step.writes().is_some());
    // What ended before this instant was overwritten before the read began.
    let newest_start =
        writes().filter(|(_, step)| step.finish < read.start).map(|(_, step)| step.start).max();
    let mut candidates: Vec<(u64, Option<u32>, ValueId)> = writes()
        .filter(|(_, step)| {
            step.start <= read.finish && newest_start.is_none_or(|newest| step.finish >= newest)
        })
        .filter_map(|(id, step)| Some((step.finish, Some(id as u32), step.writes()?)))
        .filter(|(.., value)| whole.parts.writers[*value as usize] != Writer::Several)
        .collect();
    candidates.sort_unstable();
    if newest_start.is_none() {
        candidates.insert(0, (0, None, INITIAL));
    }
    candidates
        .into_iter()
        .filter(|(_, writer, value)| {
            let mut ids = witness.to_vec();
            ids.extend(writer.filter(|writer| !witness.contains(writer)));
            !forget(whole, &ids, Some((reader, *value))).is_refuted()
                && rewritten.holds_with(*value)
        })
        .map(|(.., value)| value)
        .take(NAMED + 1)
        .collect()
}

/// `r -> 7 at n1, as w(7) at n2 had written it` and the like.
pub(super) fn in_words(
    operations: &dyn Operations,
    compacted: &Steps<'_>,
    whole: &Analysis<'_>,
    read: &Operation,
    values: &[ValueId],
) -> Option<String> {
    let texts: Vec<String> = values
        .iter()
        .take(NAMED)
        .map(|value| {
            let name = &compacted.values[*value as usize];
            match whole.parts.writer(*value) {
                Some(writer) => {
                    let source = compacted.steps[writer as usize].source;
                    format!("{name:#} ({})", who(operations.at(source)))
                }
                None => format!("{name:#} (the initial value)"),
            }
        })
        .collect();
    let more = if values.len() > NAMED { ", or another concurrently written value" } else { "" };
    let place = place(read);
    (!texts.is_empty())
        .then(|| format!("the read{place} could have returned {}{more}", few(&texts, "or")))
}
