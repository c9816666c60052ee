//! Completes the plan's [changes](splitbrain_spec::RunSpec::changes) with those that only the run shows.

use std::time::Duration;

use splitbrain_spec::config::unconfirmed_warning;
use splitbrain_spec::{Note, NoteKind, built_in, cap_phases};
use splitbrain_support::text;

use crate::run_data::RunData;

/// A partition that outlasts its phase by less was only healed late.
const LATE_HEAL: Duration = Duration::from_secs(1);

pub(crate) fn changes(data: &RunData) -> Vec<Note> {
    let adjusted = data.adjusted_options.iter().map(ToString::to_string);
    // The cause of the failure shows that this one had an effect.
    let blamed = data.diagnosis.remedy.as_ref().and_then(|it| it.change()).map(|it| it.name());
    let mut unconfirmed = data.unconfirmed_options.clone();
    unconfirmed.retain(|it| Some(it.as_str()) != blamed);
    let options = adjusted.chain(unconfirmed_warning(&unconfirmed));
    data.plan
        .changes()
        .into_iter()
        .chain(options.map(|it| NoteKind::Config.with(it)))
        .chain(forced_stops(data).map(|it| NoteKind::Fault.about("stop", it)))
        .chain(extended_partitions(data).map(|it| NoteKind::Fault.about("partition", it)))
        .collect()
}

fn forced_stops(data: &RunData) -> Option<String> {
    let mut forced = data.cluster.faults.iter().filter(|it| it.became_kill());
    let first = forced.next()?;
    Some(format!(
        "`{}` at {:.1} s became a kill, because a process did not exit on its stop signal{}",
        first.label(data.plan.target.topology().selectable()),
        first.commanded.as_secs_f64(),
        others(forced.count(), "fault")
    ))
}

/// The lengths in a built-in workload are not the user's.
fn extended_partitions(data: &RunData) -> Option<String> {
    let (phases, request) = (&data.plan.workload.phases, &data.plan.request);
    if built_in::text(&request.workload).is_some() {
        return None;
    }
    // These phases have one record each, up to the first with timing fields.
    let faulty = (0..phases.len()).filter(|at| phases[*at].is_fault());
    let judged = faulty.zip(cap_phases(phases)).take_while(|(at, judged)| at == judged);
    let mut extended = judged.zip(&data.cluster.partitions).filter_map(|((at, _), record)| {
        let (written, length) = (phases[at].length(), record.heal_commanded.since(record.began));
        (length.min(phases[at].longest()) > written + LATE_HEAL).then_some((written, length))
    });
    let (written, length) = extended.next()?;
    Some(format!(
        "a partition was extended from {} to {} to judge availability{}",
        text::duration(written),
        text::duration(length),
        others(extended.count(), "partition")
    ))
}

fn others(count: usize, noun: &str) -> String {
    match count {
        0 => String::new(),
        _ => format!(
            " (also {})",
            text::count(count, &format!("later {noun}"), &format!("later {noun}s"))
        ),
    }
}
