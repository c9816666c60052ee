//! What the recording of a run shows about its episodes.
//!
//! Only a log line such as `installing snapshot` shows a snapshot transfer, so a store that logs none never
//! reaches that state. Of the stress settings, only those for snapshots and compaction have an observable
//! effect.

use std::ops::Range;

use splitbrain_analysis::Recorded;
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Proof;
use splitbrain_faults::{SKIPPED, TriggerEvent};
use splitbrain_store::node_logs::LogFile;
use splitbrain_store::{CrashPoint, RunFolder};

use super::coverage::VerifiedFault;
use super::schedules::goal::State;

/// The word stems for a compaction, in log lines and in the names of files and settings.
const COMPACTION: [&str; 4] = ["snap", "compact", "checkpoint", "rewrit"];
/// The word stems that make a log line about a snapshot one about its transfer.
const TRANSFER: [&str; 5] = ["install", "receiv", "send", "sent ", "transfer"];

#[derive(Debug, Default)]
pub struct Observation {
    /// Whether the run passed or failed.
    pub has_result: bool,
    /// The start of each healthy phase. They separate the episodes.
    pub rests: Vec<Time>,
    /// When the last fault began or was armed, whether it counts or not.
    pub last_fault: Option<Time>,
    /// The start of each fault that counts, and of each that was skipped or had no effect.
    pub verified: Vec<Time>,
    pub unverified: Vec<Time>,
    /// From the loss of a leader to the next acknowledged write.
    pub elections: Vec<Range<Time>>,
    /// When a node logged the transfer of a snapshot.
    pub transfers: Vec<Time>,
    /// Whether a log line after the start-up or a file operation shows a snapshot or a compaction.
    pub has_compacted: bool,
    /// The start of each fault that triggered a finding.
    pub causes: Vec<Time>,
}

impl Observation {
    /// `counted` has the faults that count, and is `None` if the run has no result.
    pub fn of(
        run: &Recorded,
        folder: &RunFolder,
        points: &[CrashPoint],
        counted: Option<&[VerifiedFault]>,
    ) -> Observation {
        let marks = |name: &'static str| {
            run.reading
                .history
                .nemesis
                .iter()
                .filter(move |it| it.f.as_str() == name)
                .map(|it| it.time)
        };
        let faults =
            run.faults.iter().filter(|it| it.unverified().is_some()).map(|it| it.commanded);
        let partitions =
            run.partitions.iter().filter(|it| matches!(it.proof, Proof::Missing { .. }));
        let waits =
            run.triggers.iter().filter(|it| it.trigger.event == TriggerEvent::WriteElsewhere);
        let mut seen = Observation {
            has_result: counted.is_some(),
            rests: marks("healthy").collect(),
            last_fault: marks("fault")
                .chain(marks("partition"))
                .chain(run.triggers.iter().map(|it| it.armed))
                .max(),
            verified: counted.into_iter().flatten().map(|(_, time)| time.start).collect(),
            unverified: faults
                .chain(partitions.map(|it| it.commanded))
                .chain(marks(SKIPPED))
                .collect(),
            elections: waits.filter_map(|it| Some(it.armed..it.fired.as_ref()?.time)).collect(),
            transfers: Vec::new(),
            causes: Vec::new(),
            has_compacted: points.iter().any(|it| is_about_compaction(&it.file)),
        };
        // A log that cannot be read confirms nothing.
        let Ok(logs) = folder.logs() else { return seen };
        for log in LogFile::all(&run.plan.target) {
            let _ = logs
                .each_line(&log, |line| seen.add_line(line.time.unwrap_or_default(), line.text));
        }
        seen
    }

    fn add_line(&mut self, time: Time, line: &str) {
        if self.rests.first().is_some_and(|start| *start <= time) && is_about_compaction(line) {
            self.has_compacted = true;
            self.transfers.extend(mentions(line, &TRANSFER).then_some(time));
        }
    }

    /// The time of the episode between the healthy phases at these positions. `None` if the run ended before it.
    pub fn window(&self, rests: &Range<usize>) -> Option<Range<Time>> {
        let window =
            *self.rests.get(rests.start)?..self.rests.get(rests.end).copied().unwrap_or(Time::MAX);
        let has_fault = self.last_fault >= Some(window.start);
        // An omitted episode leaves its rest behind, so a rest alone shows nothing.
        has_fault.then_some(window)
    }

    /// Whether all faults of an episode had a verified effect.
    pub fn is_verified(&self, window: &Range<Time>) -> bool {
        let has = |times: &[Time]| times.iter().any(|it| window.contains(it));
        has(&self.verified) && !has(&self.unverified)
    }

    /// Whether a verified episode reached its state. Most states follow from its faults alone.
    pub fn confirms(&self, state: State, window: &Range<Time>) -> bool {
        let starts = || self.verified.iter().copied();
        let own = || starts().filter(|it| window.contains(it));
        let Some((first, last)) = own().min().zip(own().max()) else { return false };
        match state {
            State::Electing => self.elections.iter().any(|it| it.contains(&last)),
            State::ReceivingSnapshot => {
                // The fault may delay the transfer until the recovery.
                let next = starts().filter(|it| *it > last).min().unwrap_or(Time::MAX);
                self.transfers.iter().any(|it| (first..next).contains(it))
            }
            State::Steady | State::CatchingUp | State::Recovering => true,
        }
    }
}

pub fn is_about_compaction(text: &str) -> bool {
    mentions(text, &COMPACTION)
}

fn mentions(text: &str, stems: &[&str]) -> bool {
    let text = text.to_ascii_lowercase();
    stems.iter().any(|stem| text.contains(stem))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two episodes of two faults each.
    fn observation() -> Observation {
        let (rests, verified) = ([10, 20, 30].map(Time).into(), [12, 15, 22, 25].map(Time).into());
        Observation { rests, verified, last_fault: Some(Time(25)), ..Observation::default() }
    }

    #[test]
    fn an_episode_counts_if_it_began_and_all_its_faults_are_verified() {
        let seen = Observation { unverified: vec![Time(27)], ..observation() };
        let verified =
            [0..1, 1..2, 2..3].map(|it| seen.window(&it).map(|it| seen.is_verified(&it)));
        assert_eq!(verified, [Some(true), Some(false), None]);
    }

    #[test]
    fn elections_and_snapshots_need_evidence() {
        let mut seen = Observation {
            elections: vec![Time(13)..Time(14), Time(23)..Time(26)],
            ..observation()
        };
        seen.add_line(Time(5), "snapshot-count is 100");
        assert!(!seen.has_compacted);
        seen.add_line(Time(21), "Installed snapshot 7");
        seen.add_line(Time(26), "saved snapshot 9");
        let confirmed =
            |state| [0..1, 1..2].map(|it| seen.confirms(state, &seen.window(&it).unwrap()));
        assert_eq!(confirmed(State::Electing), [false, true]);
        assert_eq!(confirmed(State::ReceivingSnapshot), [true, false]);
    }
}
