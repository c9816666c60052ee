//! `command`: the user's command exited with code 0, and ran under every fault or, with
//! `--after-recovery`, after all of them.

use std::time::Duration;

use anyhow::Context;
use splitbrain_checkers::finding::{Validity, Witness};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Partition;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Note, NoteKind};
use splitbrain_store::RunFolder;
use splitbrain_store::command::{
    CommandRecord, CommandStatus, Ended, Execution, OutputLine, assertion,
};
use splitbrain_support::text;

use super::{CheckDef, CheckResult, Evidence, Label, Listing, Rank, Role};
use crate::input::recorded::Recorded;
use crate::unknown::{Cause, Doubt};

pub(crate) static COMMAND: CheckDef = CheckDef {
    name: "command",
    role: Role::Command,
    evidence: &[Evidence::CompleteRun, Evidence::VerifiedFaults],
    request: None,
    listing: Listing::IfChecked,
    label: Label::Text("command failed"),
    rank: |_, _| Rank::Exit,
    run: |_, context| {
        let command = context.processes.command.as_ref()?;
        let result = command.check(&context.cluster.windows);
        let assertion = result.validity.is_invalid().then(|| command.quote()).flatten();
        Some(CheckResult { assertion, ..result })
    },
};

/// A command that exits sooner after the start of a fault may have been exiting already.
const LEAST_EXPOSURE: Duration = Duration::from_millis(100);

const UNSENT: &str = "sent no packet to any node";
const ADDRESSES: &str =
    "The nodes are at $SPLITBRAIN_ADDRESSES, and only their published ports on localhost";

/// The command of a run, as it was recorded.
#[derive(Debug, Clone, PartialEq)]
pub struct CommandRun {
    pub command: UserCommand,
    /// `None` if the run ended before its start.
    pub record: Option<CommandRecord>,
    pub output: Vec<OutputLine>,
    /// Whether it must run under every fault. In the runs up to 0.5.0, one was enough.
    pub(crate) must_see_all_faults: bool,
    /// Whether it may send nothing, because the workload's clients test the faults that it injects. In the runs up
    /// to 0.5.0, the clients were enough.
    pub(crate) may_be_idle: bool,
    /// Whether the workload has faults of its own.
    pub(crate) has_schedule: bool,
    /// Whether only the command could show that an existing cluster served anything.
    pub(crate) is_sole_client: bool,
    /// When each fault took effect. Faults that overlap count separately.
    pub(crate) fault_starts: Vec<Time>,
}

impl CommandRun {
    /// `None` if the plan has no command.
    pub(crate) fn read(
        folder: &RunFolder,
        Recorded { plan, faults, partitions, .. }: &Recorded,
    ) -> anyhow::Result<Option<CommandRun>> {
        let Some(command) = plan.command.clone() else { return Ok(None) };
        let record = folder.command().context("command.json")?;
        let output = folder.command_output().context("command.log")?;
        let injects_faults = folder.command_faults().is_ok_and(|faults| !faults.is_empty());
        let covers_whole_run = plan.decisions.covers_whole_run;
        let starts = faults.iter().map(|it| it.began).chain(partitions.iter().map(|it| it.began));
        Ok(Some(CommandRun {
            command,
            record,
            output,
            must_see_all_faults: covers_whole_run,
            may_be_idle: plan.workload.clients > 0 && (injects_faults || !covers_whole_run),
            has_schedule: plan.workload.faults().next().is_some(),
            is_sole_client: plan.workload.clients == 0 && plan.target.is_attached(),
            fault_starts: starts.collect(),
        }))
    }

    pub fn earlier(&self) -> &[Execution] {
        self.record.as_ref().map_or(&[], |record| &record.earlier)
    }

    /// The output of the last execution.
    pub fn last_output(&self) -> &[OutputLine] {
        self.record.as_ref().map_or(&self.output, |record| record.own_output(&self.output))
    }

    /// The message of its failed assertion, or else its last line.
    fn quote(&self) -> Option<String> {
        assertion::quote(self.last_output())
    }

    /// The start of each fault before its exit, and that exit.
    pub(crate) fn instants(&self) -> Vec<Time> {
        let exit = self.ended().map(|ended| ended.time);
        self.fault_starts.iter().copied().filter(|start| Some(*start) <= exit).chain(exit).collect()
    }

    /// Whether an execution that should have tested a fault is known to have sent nothing.
    fn was_idle(&self) -> bool {
        let is_after_fault = |it: &&Execution| self.fault_starts.iter().any(|at| *at < it.started);
        let earlier = self.earlier().iter().filter(is_after_fault).map(|it| &it.ended);
        earlier.chain(self.ended()).any(|ended| ended.reached_node == Some(false))
    }

    /// The result of an exit with code 0 at this time, after at least one fault.
    fn judge_success(&self, time: Time, summary: String) -> Result<(String, Validity), Doubt> {
        let all = self.fault_starts.len();
        let seen = self.fault_starts.iter().filter(|at| **at + LEAST_EXPOSURE <= time).count();
        let summary = match (self.command.after_recovery, seen < all) {
            (true, true) => {
                let why = format!("{summary}, and did not run after the last");
                return Err(Cause::UnhealthyNode.doubt(why));
            }
            (true, false) => format!(
                "exited with code 0 after each recovery ({}, {})",
                text::count(all, "fault", "faults"),
                text::count(self.earlier().len() + 1, "execution", "executions")
            ),
            (false, true) => {
                let summary = format!("saw only {seen} of {all} faults: it {summary}");
                if self.must_see_all_faults {
                    return Err(Cause::EarlyCommand.doubt(summary));
                }
                summary
            }
            (false, false) => summary,
        };
        Ok((summary, Validity::Valid))
    }

    pub fn ended(&self) -> Option<&Ended> {
        self.record.as_ref()?.ended.as_ref()
    }

    /// `windows` are the run's fault windows.
    pub(crate) fn check(&self, windows: &[Partition]) -> CheckResult {
        let ended =
            self.ended().ok_or(Cause::UnfinishedCommand.doubt("has no recorded exit status"));
        match ended.and_then(|it| self.judge(it, windows)) {
            Ok((summary, validity)) => {
                let violations = usize::from(validity.is_invalid());
                CheckResult::new(&COMMAND, COMMAND.finding(validity, summary, violations))
            }
            Err(doubt) => CheckResult::unknown(&COMMAND, doubt),
        }
    }

    fn judge(&self, ended: &Ended, windows: &[Partition]) -> Result<(String, Validity), Doubt> {
        let Ended { time, status, .. } = ended;
        let summary = format!("{status} {}", position(*time, windows));
        let untested = |cause: Cause, why: &str| {
            let cause =
                if windows.is_empty() && !self.has_schedule { Cause::NoFault } else { cause };
            Err(cause.doubt(format!("{why}, so it tested nothing")))
        };
        let advice = match status {
            CommandStatus::Stopped | CommandStatus::Error(_) => {
                return Err(Cause::UnfinishedCommand.doubt(status.to_string()));
            }
            CommandStatus::Code(0)
                if self.command.after_recovery && begun(*time, windows).is_empty() =>
            {
                return untested(Cause::UnhealthyNode, "no execution followed a fault");
            }
            CommandStatus::Code(0) if begun(*time, windows).is_empty() => {
                return untested(Cause::EarlyCommand, &summary);
            }
            CommandStatus::Code(0) if self.was_idle() && !self.may_be_idle => {
                return untested(Cause::IdleCommand, &format!("{status} but {UNSENT}"));
            }
            CommandStatus::Code(0) => return self.judge_success(*time, summary),
            CommandStatus::Code(_) | CommandStatus::Signal(_) => String::new(),
            CommandStatus::TimedOut => {
                format!(
                    " The limit is {}. `--command-timeout` or the command's `timeout` sets it.",
                    self.command.time_limit()
                )
            }
        };
        let sentence = format!("At {time}, `{}` {status}.{advice}", self.command);
        let witness = Witness { sentence, operations: vec![], arrows: vec![], instead: None };
        Ok((summary, Validity::Invalid { witness: Box::new(witness) }))
    }

    /// Why an exit code of 0 says less than it seems to.
    pub(crate) fn warnings(&self, windows: &[Partition]) -> Vec<Note> {
        let Some(Ended { time, status: CommandStatus::Code(0), connections, reached_node }) =
            self.ended()
        else {
            return Vec::new();
        };
        // An exit that makes the run unknown is the reason for the outcome.
        let is_early = self.check(windows).validity.is_valid()
            && windows.last().is_some_and(|last| *time < last.heal_commanded);
        let early = (is_early && self.has_schedule && !self.command.after_recovery).then(|| {
            format!(
                "the command exited at {time}, so the rest of the schedule did not test it. \
                 Repeat it until the file $SPLITBRAIN_DONE exists, or use `--after-recovery`."
            )
        });
        let idle = match reached_node {
            _ if self.may_be_idle && self.was_idle() => {
                Some(format!("the command {UNSENT}. {ADDRESSES}."))
            }
            None if *connections == Some(0) => Some("the command opened no TCP connection.".into()),
            None if self.is_sole_client => {
                Some("it is unknown whether the command sent anything to a node.".into())
            }
            _ => None,
        };
        let early = early.map(|it| NoteKind::Untested.about("command", it));
        early.into_iter().chain(idle.map(Note::warning)).collect()
    }
}

/// The fault windows that a command which ended at `time` has run in.
fn begun(time: Time, windows: &[Partition]) -> &[Partition] {
    &windows[..windows.iter().take_while(|it| it.began + LEAST_EXPOSURE <= time).count()]
}

/// `during fault 1 of 2 (isolate n1)`.
fn position(time: Time, windows: &[Partition]) -> String {
    let begun = begun(time, windows);
    // A fault may explain a failure from the start of its injection.
    let starting = windows.get(begun.len()).filter(|next| next.commanded <= time);
    let (when, number, window) = match (starting, begun.last()) {
        (Some(next), _) => ("at the start of", begun.len() + 1, next),
        (None, Some(last)) if time < last.heal_commanded => ("during", begun.len(), last),
        (None, Some(last)) => ("after", begun.len(), last),
        (None, None) => return "before any fault".into(),
    };
    format!("{when} fault {number} of {} ({})", windows.len(), window.name)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::verdict::Kind;

    use super::*;
    use crate::judge::outcome::Status;
    use crate::synthetic;
    use crate::synthetic::command::run;

    #[test]
    fn the_exit_status_decides_the_outcome() {
        use CommandStatus::*;
        for (millisecond, ended, status, headline) in [
            (60_000, Code(0), Status::Pass, "the command exited with code 0 after fault 2 of 2"),
            (17_000, Code(0), Status::Pass, "during fault 2 of 2"),
            (8_000, Code(0), Status::Unknown, "during fault 1 of 2 (isolate n1)"),
            (14_000, Code(0), Status::Unknown, "the command saw only 1 of 2 faults"),
            (1_000, Code(0), Status::Unknown, "before any fault, so it tested nothing"),
            (5_050, Code(0), Status::Unknown, "at the start of fault 1"),
            (1_000, Code(3), Status::Fail, "the command exited with code 3 before any fault"),
            (14_000, Signal(11), Status::Fail, "was killed by SIGSEGV after fault 1 of 2"),
            (60_000, TimedOut, Status::Fail, "exceeded its time limit"),
            (8_000, Stopped, Status::Unknown, "was stopped"),
            (8_000, Error("no memory".into()), Status::Unknown, "no memory"),
        ] {
            let outcome = run(millisecond, ended).outcome;
            assert!(outcome.status == status && outcome.headline.contains(headline), "{outcome:?}");
        }
    }

    #[test]
    fn a_missing_exit_status_or_a_missing_fault_is_no_pass() {
        let data = run(60_000, CommandStatus::Code(0));
        let mut command = data.diagnosis.command.unwrap();
        assert!(matches!(command.check(&[]).validity, Validity::Unknown { .. }));
        command.record = None;
        assert!(matches!(command.check(&data.cluster.windows).validity, Validity::Unknown { .. }));
    }

    #[test]
    fn a_command_that_sent_nothing_is_no_evidence_unless_it_may_be_idle() {
        let data = run(60_000, CommandStatus::Code(0));
        let mut command = data.diagnosis.command.unwrap();
        command.record.as_mut().unwrap().ended.as_mut().unwrap().reached_node = Some(false);
        assert!(matches!(command.check(&data.cluster.windows).validity, Validity::Unknown { .. }));
        command.may_be_idle = true;
        assert!(command.check(&data.cluster.windows).validity.is_valid());
        assert!(command.warnings(&data.cluster.windows)[0].message.contains(UNSENT));
    }

    #[test]
    fn after_recovery_it_must_run_after_the_last_fault_and_reach_a_node_each_time() {
        let holds = |last_exit, idle_second: u64| {
            let data = run(last_exit, CommandStatus::Code(0));
            let mut command = data.diagnosis.command.unwrap();
            command.command.after_recovery = true;
            let started = Time(idle_second * 1_000_000_000);
            let ended = Ended { reached_node: Some(false), ..command.ended().unwrap().clone() };
            command.record.as_mut().unwrap().earlier.push(Execution { started, ended });
            command.check(&data.cluster.windows).validity.is_valid()
        };
        assert_eq!([holds(60_000, 1), holds(14_000, 1), holds(60_000, 14)], [true, false, false]);
    }

    #[test]
    fn no_expected_verdict_excuses_a_failed_command() {
        let mut data = run(8_000, CommandStatus::Code(1));
        data.verdict.kind = Kind::AP;
        data.plan.workload.expect = vec!["AP".parse().unwrap()];
        assert_eq!(synthetic::decided(data).outcome.status, Status::Fail);
    }

    #[test]
    fn the_command_says_nothing_about_the_workloads_invariant() {
        let mut data = run(60_000, CommandStatus::Code(0));
        data.findings.retain(|result| result.role() == Role::Command);
        data.plan.workload.checks.clear();
        data.plan.workload.promise = Some("no seat is sold twice".into());
        let data = synthetic::decided(data);
        assert_eq!(data.promise(), None);
        assert!(data.outcome.headline.starts_with("the command exited"), "{:?}", data.outcome);
    }

    #[test]
    fn an_early_exit_that_passes_gets_a_warning() {
        let warnings = |millisecond, must_see_all_faults| {
            let data = run(millisecond, CommandStatus::Code(0));
            let command = CommandRun { must_see_all_faults, ..data.diagnosis.command.unwrap() };
            command.warnings(&data.cluster.windows).len()
        };
        assert_eq!([8_000, 17_000, 60_000].map(|it| warnings(it, true)), [0, 1, 0]);
        assert_eq!([8_000, 17_000, 60_000].map(|it| warnings(it, false)), [1, 1, 0]);
    }
}
