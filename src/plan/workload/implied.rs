//! The phases that a file may omit: a healthy start, which gives the first fault data to lose, and `settle`, in
//! which the final reads look for that data.

use std::time::Duration;

use splitbrain_spec::PhaseSpec;
use splitbrain_support::document::Entry;

use super::{Draft, phases, repeat};
use crate::yaml::fields::Reader;

const START: Duration = Duration::from_secs(2);
const SETTLE: Duration = Duration::from_secs(10);

/// Reads the field `phases`, and adds the implied ones. A schedule with `random` repeats until it lasts for `soak`.
pub fn read_phases(reader: &Reader, entry: &Entry, soak: Duration, draft: &mut Draft) {
    let read = |draft: &mut Draft| {
        let first = draft.workload.phases.len();
        phases::read(reader, entry, draft);
        remove_empty_start(draft, first)
    };
    let opts_out = read(draft);
    repeat::for_soak(soak, draft, |draft| {
        read(draft);
    });
    if draft.unclear.phases {
        return;
    }
    let (has_clients, phases) = (draft.workload.clients > 0, &mut draft.workload.phases);
    let lacks_start = has_clients && !opts_out && phases.first().is_some_and(PhaseSpec::is_fault);
    let lacks_settle = !phases.iter().any(PhaseSpec::is_settle)
        && phases.last().is_some_and(|last| has_clients || last.is_fault());
    if lacks_settle {
        phases.push(PhaseSpec::Settle { limit: SETTLE });
    }
    if lacks_start {
        phases.insert(0, PhaseSpec::healthy(START));
        renumber(draft, |number| Some(number + 1));
    }
}

/// `healthy: 0s` before the first fault asks for no healthy start. Returns whether the phase at `first` was that.
fn remove_empty_start(draft: &mut Draft, first: usize) -> bool {
    let is_empty = matches!(
        &draft.workload.phases[first..],
        [PhaseSpec::Healthy { length, .. }, next, ..] if length.is_zero() && next.is_fault()
    );
    if is_empty {
        draft.workload.phases.remove(first);
        renumber(draft, |number| (number != first).then(|| number - usize::from(number > first)));
    }
    is_empty
}

/// Keeps the errors of each phase at its place in the file.
fn renumber(draft: &mut Draft, new_number: impl Fn(usize) -> Option<usize>) {
    let places = std::mem::take(&mut draft.places).into_iter();
    draft.places = places
        .filter_map(|(mut subject, bytes)| {
            if let Some(number) = subject.phase_mut() {
                *number = new_number(*number)?;
            }
            Some((subject, bytes))
        })
        .collect();
}
