//! Why a run failed, so that a smaller case can be required to fail in the same way.

use std::io;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::Time;

use crate::analysis::{Outcome, Role, ServerFailure, Source, Status};
use crate::campaign::control::CommandExit;
use crate::spec::PhaseSpec;
use crate::store::node_logs::pattern;
use crate::store::{FINDINGS, RunFolder};

/// One reason for a failed outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The check or limit.
    name: String,
    /// The counterexample, as a sentence.
    pub evidence: String,
    /// Whether the evidence is a crash or a log line, whose text identifies the bug.
    is_of_server: bool,
    /// When it happened, on the run's clock.
    pub during: Range<Duration>,
    /// How the user's command ended, if that is the failure.
    pub command: Option<CommandExit>,
}

impl Failure {
    /// The failures of a run, the worst first.
    pub fn of_run(outcome: &Outcome, run: &RunFolder) -> io::Result<Vec<Failure>> {
        let findings: Vec<Finding> = run.read_json(FINDINGS)?;
        let crash = run.exits()?.crashes().next().map(|exit| exit.time);
        Ok(Failure::all(outcome, &findings, crash, CommandExit::read(run)?.as_ref()))
    }

    fn all(
        outcome: &Outcome,
        findings: &[Finding],
        crash: Option<Time>,
        command: Option<&CommandExit>,
    ) -> Vec<Failure> {
        let failed = outcome.reasons.iter().filter(|reason| reason.status == Status::Fail);
        let failures = failed.map(|reason| {
            let is_its = |it: &&Finding| reason.source == Source::Check && it.check == reason.name;
            let witness = findings.iter().find(is_its).and_then(|it| it.validity.witness());
            let operations = witness.map_or(&[][..], |witness| &witness.operations);
            let begins = operations.iter().map(|operation| operation.invoke).min();
            let ends = operations.iter().filter_map(|operation| operation.complete).max();
            let time =
                |time: Option<Time>| Duration::from_nanos(time.or(crash).unwrap_or_default().0);
            let sentence = witness.map_or(&reason.message, |witness| &witness.sentence);
            let command = command.filter(|_| reason.role() == Some(Role::Command));
            Failure {
                name: reason.name.clone(),
                evidence: command.map_or_else(|| sentence.clone(), |exit| exit.explain(sentence)),
                is_of_server: matches!(
                    reason.role(),
                    Some(Role::Server(ServerFailure::Crash | ServerFailure::LoggedError))
                ),
                // A test may notice the effect of any earlier fault.
                during: command
                    .map_or(time(begins)..time(ends), |it| Duration::ZERO..time(Some(it.time))),
                command: command.cloned(),
            }
        });
        failures.collect()
    }

    /// Equal for duplicates: the check, with the exit status of a command, or with the message of a crash
    /// or a log line without its numbers.
    pub fn signature(&self) -> String {
        match &self.command {
            Some(exit) => format!("{}: {}", self.name, exit.status),
            None if self.is_of_server => format!("{}: {}", self.name, pattern(&self.evidence)),
            None => self.name.clone(),
        }
    }

    pub fn is_like(&self, other: &Failure) -> bool {
        self.signature() == other.signature()
    }

    /// The separate findings among the failures of one run. Violated checks usually share a cause, so
    /// only the worst of them counts.
    pub fn distinct(failures: Vec<Failure>) -> Vec<Failure> {
        let mut has_violation = false;
        let is_separate = |it: &Failure| {
            it.is_of_server || it.command.is_some() || !std::mem::replace(&mut has_violation, true)
        };
        failures.into_iter().filter(is_separate).collect()
    }
}

/// When each phase took place. Triggers and recovery change the lengths, so the healthy phases are
/// aligned with the times at which they `began`.
pub fn phase_times(phases: &[PhaseSpec], began: &[Duration]) -> Vec<Range<Duration>> {
    let (mut began, mut now) = (began.iter(), Duration::ZERO);
    let mut times: Vec<Range<Duration>> = Vec::new();
    for phase in phases {
        if matches!(phase, PhaseSpec::Healthy { .. })
            && let Some(start) = began.next()
        {
            now = *start;
            times.last_mut().into_iter().for_each(|last| last.end = now);
        }
        times.push(now..now + phase.length());
        now += phase.length();
    }
    times
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::finding::{Validity, Witness};

    use super::*;
    use crate::analysis::Reason;

    fn failures(check: &str, status: Status, sentence: &str) -> Vec<Failure> {
        let (sentence, operations, arrows) = (sentence.to_string(), Vec::new(), Vec::new());
        let witness = Box::new(Witness { sentence, operations, arrows, instead: None });
        let finding = Finding {
            check: check.into(),
            validity: Validity::Invalid { witness },
            summary: String::new(),
            operations: 0,
            violations: 1,
            keys: Vec::new(),
        };
        let reason =
            Reason { source: Source::Check, name: check.into(), status, message: "".into() };
        let outcome = Outcome { reasons: vec![reason], ..Outcome::default() };
        Failure::all(&outcome, &[finding], Some(Time(7)), None)
    }

    #[test]
    fn a_smaller_case_must_violate_the_same_check_or_crash_with_the_same_panic() {
        let failure = |check, sentence| failures(check, Status::Fail, sentence).remove(0);
        let crash = failure("crash-free", "n2 crashed at 12.301 s: \"panic: index 7\"");
        assert_eq!(crash.during.start, Duration::from_nanos(7));
        assert!(
            crash.is_like(&failure("crash-free", "n1 crashed at 3.100 s: \"panic: index 12\""))
        );
        assert!(
            !crash.is_like(&failure("crash-free", "n2 crashed at 12.301 s: \"panic: no wal\""))
        );
        let stale = failure("linearizable", "a stale read");
        assert!(stale.is_like(&failure("linearizable", "a lost write")) && !stale.is_like(&crash));
        assert_eq!(failures("crash-free", Status::Unknown, ""), []);
        assert!(failure("recovers", "n1 hangs").is_like(&failure("recovers", "all nodes hang")));
        let all = vec![stale.clone(), failure("convergent", ""), crash.clone()];
        assert_eq!(Failure::distinct(all), [stale, crash]);
    }

    #[test]
    fn a_fault_phase_ends_when_the_next_healthy_one_began() {
        let seconds = Duration::from_secs;
        let (healthy, fault) =
            (PhaseSpec::Healthy { length: seconds(1) }, PhaseSpec::of_faults([], seconds(9)));
        let times = phase_times(&[healthy.clone(), fault, healthy], &[seconds(0), seconds(4)]);
        assert_eq!(times, [(0, 1), (1, 4), (4, 5)].map(|(from, to)| seconds(from)..seconds(to)));
    }
}
