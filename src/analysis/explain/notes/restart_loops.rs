//! Warns of services that exit with code 0 again and again since a fault.
//!
//! Such a loop fails no check, because a worker that recycles itself looks the same.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Time;
use splitbrain_spec::{Note, NoteKind};
use splitbrain_store::exits::{Cause, Exit};

use crate::run_data::RunData;

/// One sentence for each process whose clean exits began with the faults and outlasted them.
pub(crate) fn restart_loops(data: &RunData) -> Vec<Note> {
    let first_fault = data.cluster.windows.iter().map(|it| it.commanded).min();
    let last_heal = data.cluster.windows.iter().map(|it| it.heal_commanded).max();
    let faults = first_fault.zip(last_heal);
    faults.map_or(Vec::new(), |(first, last)| warnings(&data.diagnosis.exits, first, last))
}

fn warnings(exits: &[Exit], first_fault: Time, last_heal: Time) -> Vec<Note> {
    let mut times = BTreeMap::<String, Vec<Time>>::new();
    for exit in exits.iter().filter(|it| it.is_clean && it.cause == Cause::Restart) {
        times.entry(exit.subject()).or_default().push(exit.time);
    }
    let warning = |(subject, times): (String, Vec<Time>)| {
        match times[..] {
        [first, .., last] if first >= first_fault && last > last_heal => Some(NoteKind::RestartLoop.about(&subject, format!(
            "{subject} may be in a restart loop: it exited with code 0 {} times, never before the first \
             fault and still after the last heal. Add a health check to test whether it works.",
            times.len()
        ))),
        _ => None,
    }
    };
    times.into_iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_repeated_clean_exits_that_begin_with_the_faults_and_outlast_them_are_reported() {
        for (times, is_clean, expected) in [
            (&[21, 23][..], true, 1),
            (&[12, 23], true, 1),
            (&[21, 23], false, 0),
            (&[5, 21, 23], true, 0),
            (&[12, 15], true, 0),
            (&[21], true, 0),
        ] {
            let exit = |time: &u64| Exit {
                is_clean,
                cause: Cause::Restart,
                ..Exit::crash("w".into(), Time(*time), "")
            };
            let exits = Vec::from_iter(times.iter().map(exit));
            assert_eq!(warnings(&exits, Time(10), Time(20)).len(), expected, "{times:?}");
        }
    }
}
