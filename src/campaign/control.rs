//! Control runs: a workload without its faults.
//!
//! They show whether the user's command passes by itself, so that its failure can be attributed to a
//! fault, and whether an existing cluster is fit for the next run.

use std::path::Path;
use std::time::Duration;
use std::{fmt, io};

use splitbrain_analysis::{Source, Status, Summary};
use splitbrain_checkers::history::Time;
use splitbrain_plan::Planner;
use splitbrain_spec::{Control, PhaseSpec, RunRequest, RunSpec, WorkloadSpec};
use splitbrain_store::command::{CommandRecord, CommandStatus, assertion};
use splitbrain_store::{COMMAND_LOG, RunFolder};
use splitbrain_support::text;

use super::child_runs::ChildRun;
use super::interrupt::Interrupt;
use super::pool::{AtOnce, Pool};
use super::queue::Queue;

/// The least length of a control run.
const SHORTEST: Duration = Duration::from_secs(2);
/// An existing cluster gets this many control runs to show that it has recovered.
const ATTEMPTS: usize = 2;
const REPEAT_IT: &str = "Use `--after-recovery`, or repeat it until the file $SPLITBRAIN_DONE exists: \
                         -- sh -c 'until [ -e \"$SPLITBRAIN_DONE\" ]; do COMMAND || exit; done'";

/// Why a hunt or an audit cannot continue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Stop {
    Interrupted,
    /// The harness failed, or the cluster did not start.
    Error(String),
    /// The command failed in a run without faults, or before the first.
    CommandFails(CommandExit),
    /// It passed once, but not on the data that it left.
    CommandIsNotRepeatable(CommandExit),
    /// It exited with 0 after this time, which is before the first fault.
    CommandIsTooShort(Duration),
    CommandSendsNothing,
    /// An existing cluster passed a control run earlier, and no longer does.
    NoRecovery(String),
}

impl Stop {
    /// Without the details.
    pub fn headline(&self) -> &'static str {
        match self {
            Stop::Interrupted => "interrupted",
            Stop::Error(_) => "a run without faults ended in an error",
            Stop::CommandFails(_) | Stop::CommandIsNotRepeatable(_) => {
                "the command fails without any fault"
            }
            Stop::CommandIsTooShort(_) | Stop::CommandSendsNothing => "the command tests nothing",
            Stop::NoRecovery(_) => "the cluster did not recover",
        }
    }
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stop::Interrupted => f.write_str("interrupted"),
            Stop::Error(error) => f.write_str(error),
            Stop::CommandFails(exit) => write!(f, "the command fails without any fault: it {exit}"),
            Stop::CommandIsNotRepeatable(exit) => write!(
                f,
                "the command fails without any fault when it runs again. The cluster is not reset in \
                 between, so it must tolerate the data of earlier runs. It {exit}"
            ),
            Stop::CommandIsTooShort(length) => write!(
                f,
                "the command exits after {}, before the first fault, so it tests nothing. {REPEAT_IT}",
                text::duration(*length)
            ),
            Stop::CommandSendsNothing => f.write_str(
                "the command sent no packet to any node, so it tests nothing. It must use the \
                 addresses in its SPLITBRAIN_* variables",
            ),
            Stop::NoRecovery(why) => write!(
                f,
                "the cluster did not recover, or its data is damaged. In a run without faults, {why}"
            ),
        }
    }
}

/// How the command of a run ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandExit {
    pub status: CommandStatus,
    /// On the run's clock.
    pub time: Time,
    /// From its start.
    pub length: Duration,
    /// From its start until the last heal.
    until_healed: Duration,
    /// Whether it ended before the first fault.
    pub precedes_faults: bool,
    /// The message of its failed assertion, or else its last line.
    quote: Option<String>,
    /// How often it was executed, including this time.
    pub executions: usize,
    reached_node: Option<bool>,
    /// The path of its output.
    log: Box<str>,
}

impl CommandExit {
    /// `None` if the run has no command, or its end was not recorded.
    pub fn read(run: &RunFolder) -> io::Result<Option<CommandExit>> {
        let Some(record) = run.command()? else { return Ok(None) };
        let CommandRecord { started, ended: Some(ended), earlier } = record.clone() else {
            return Ok(None);
        };
        let mut faults: Vec<_> =
            run.faults()?.iter().map(|it| it.commanded..it.heal_commanded).collect();
        faults.extend(run.partitions()?.iter().map(|it| it.commanded..it.heal_commanded));
        let healed = faults.iter().map(|fault| fault.end).max().unwrap_or(started);
        Ok(Some(CommandExit {
            status: ended.status,
            time: ended.time,
            length: ended.time.since(started),
            until_healed: healed.since(started),
            precedes_faults: faults.iter().all(|fault| ended.time < fault.start),
            quote: assertion::quote(record.own_output(&run.command_output()?)),
            executions: earlier.len() + 1,
            reached_node: ended.reached_node,
            log: run.path().join(COMMAND_LOG).to_string_lossy().into(),
        }))
    }

    pub fn is_failure(&self) -> bool {
        use CommandStatus::{Code, Signal, TimedOut};
        matches!(self.status, Code(_) | Signal(_) | TimedOut) && self.status != Code(0)
    }

    /// The first word of its message, such as `AssertionError`. Words with digits vary between runs.
    pub fn error_kind(&self) -> Option<&str> {
        let mut words = self.quote.as_ref()?.split(|letter: char| !letter.is_alphanumeric());
        words.find(|word| !word.is_empty() && word.chars().all(char::is_alphabetic))
    }

    /// A sentence about the failure, followed by the command's own message.
    pub fn explain(&self, sentence: &str) -> String {
        let quote = self.quote.as_ref().map(|line| format!(" It printed: \"{line}\""));
        format!("{sentence}{}", quote.unwrap_or_default())
    }
}

/// Continues "the command".
impl fmt::Display for CommandExit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} after {}", self.status, text::duration(self.length))?;
        self.quote.iter().try_for_each(|line| write!(f, " (\"{line}\")"))?;
        if self.status == CommandStatus::TimedOut {
            f.write_str(". `--command-timeout` sets the limit")?;
        }
        write!(f, ". See {}", self.log)
    }
}

/// The outcome of one control run.
struct Played {
    command: Option<CommandExit>,
    /// What was wrong with the cluster.
    outage: Option<String>,
}

/// Makes the control runs of one hunt or audit.
pub struct Controls<'a> {
    /// Its workload is that of the baseline.
    pub plan: &'a RunSpec,
    /// `NAME=VALUE` of the target's settings.
    pub set: Vec<String>,
    pub planner: &'a Planner,
    pub directory: &'a Path,
    pub interrupt: &'a Interrupt,
}

impl Controls<'_> {
    /// Checks that the command passes without faults, and that it runs for at least `least`. Returns its
    /// duration if it did not wait for the end of the schedule.
    pub fn baseline(&self, least: Duration) -> Result<Option<Duration>, Stop> {
        if self.plan.command.is_none() {
            return Ok(None);
        }
        let is_repeated = self.plan.tests_after_recovery();
        let phases = vec![self.short_length(); if is_repeated { 2 } else { 1 }];
        let Some(exit) = self.run(&self.plan.workload, &self.set, &phases)?.command else {
            return Ok(None);
        };
        if exit.is_failure() {
            let stop =
                if exit.executions > 1 { Stop::CommandIsNotRepeatable } else { Stop::CommandFails };
            return Err(stop(exit));
        }
        // A server that crashes without a fault stops the command. The runs with faults report that.
        if exit.status != CommandStatus::Code(0) {
            return Ok(None);
        }
        let is_early = !is_repeated && exit.length < self.short_length();
        if is_early && exit.length < least {
            return Err(Stop::CommandIsTooShort(exit.length));
        }
        if exit.reached_node == Some(false) {
            return Err(Stop::CommandSendsNothing);
        }
        if self.plan.target.is_attached()
            && !is_repeated
            && let Some(again) = self.run_short()?.command.filter(CommandExit::is_failure)
        {
            return Err(Stop::CommandIsNotRepeatable(again));
        }
        Ok(is_early.then_some(exit.length))
    }

    /// Checks that an existing cluster works as it did in the baseline. Otherwise every later run would
    /// fail, whatever its faults.
    pub fn recovered(&self) -> Result<(), Stop> {
        if !self.plan.target.is_attached() {
            return Ok(());
        }
        let mut why = String::new();
        for _ in 0..ATTEMPTS {
            why = match self.run_short() {
                Ok(Played { outage: Some(why), .. }) | Err(Stop::Error(why)) => why,
                Ok(Played { command: Some(exit), .. }) if exit.is_failure() => {
                    format!("the command {exit}")
                }
                other => return other.map(drop),
            };
        }
        Err(Stop::NoRecovery(why))
    }

    /// Checks that the command needed a fault to fail as in `exit`, and would not fail in every run of
    /// that length. Only [`Stop::CommandFails`] means that it needed none.
    pub fn attribute(
        &self,
        exit: &CommandExit,
        workload: &WorkloadSpec,
        set: &[String],
    ) -> Result<(), Stop> {
        if exit.precedes_faults {
            return Err(Stop::CommandFails(exit.clone()));
        }
        // Lasting damage would fail the longer control run too.
        self.recovered()?;
        let last = workload.phases.iter().rfind(|phase| !phase.is_settle());
        let schedule = exit.until_healed + last.map(PhaseSpec::length).unwrap_or_default();
        let phases = match self.plan.tests_after_recovery() {
            true => vec![self.short_length(); exit.executions],
            false => vec![schedule.min(exit.length + SHORTEST)],
        };
        match self.run(workload, set, &phases) {
            Ok(Played { command: Some(exit), .. }) if exit.is_failure() => {
                Err(Stop::CommandFails(exit))
            }
            // The recorded failure stands unless a control run contradicts it.
            _ => Ok(()),
        }
    }

    fn short_length(&self) -> Duration {
        time_before_faults(&self.plan.workload).max(SHORTEST)
    }

    fn run_short(&self) -> Result<Played, Stop> {
        self.run(&self.plan.workload, &self.set, &[self.short_length()])
    }

    /// `phases` are the lengths of its healthy phases.
    fn run(
        &self,
        workload: &WorkloadSpec,
        set: &[String],
        phases: &[Duration],
    ) -> Result<Played, Stop> {
        let failed =
            |error: io::Error| Stop::Error(format!("{}: {error}", self.directory.display()));
        let mut control = RunSpec { workload: workload.clone(), ..self.plan.clone() };
        // The control has no limits that would keep its rate.
        let planned = self.plan.views();
        control.keep_rates(|view| {
            planned.iter().any(|it| it.member == view.member && !it.adapts_rate())
        });
        let lengths = phases.iter().map(|length| Duration::from_millis(length.as_millis() as u64));
        control.workload.phases.retain(PhaseSpec::is_settle);
        control.workload.phases.splice(..0, lengths.map(PhaseSpec::healthy));
        let control = self.planner.control(&control, &Control::NoFaults);
        let mut workload = control.map_err(Stop::Error)?.workload;
        // A short run has too few requests for a limit.
        workload.change_each(|it| it.expect.clear());
        let request = RunRequest {
            workload: "control".into(),
            target: self.plan.request.target.clone(),
            set: set.to_vec(),
            seed: Some(self.plan.seed),
            ..RunRequest::default()
        };
        let plan = self
            .planner
            .plan_generated(&request, &workload)
            .map_err(|errors| Stop::Error(errors.to_string()))?;
        let run = ChildRun { name: "without faults".into(), plan, results: self.directory.into() };
        let mut queue = Queue::new(Pool::new(AtOnce::ONE, self.interrupt), [true]);
        let finished = queue.next(|_| Ok(run.clone())).filter(|(_, it)| !it.was_stopped);
        let (_, finished) = finished.ok_or(Stop::Interrupted)?;
        let summary = finished.outcome.map_err(|error| Stop::Error(error.to_string()))?;
        let folder = RunFolder::open(Path::new(&summary.scope.folder)).map_err(failed)?;
        let command = CommandExit::read(&folder).map_err(failed)?;
        Ok(Played { command, outage: outage(&summary) })
    }
}

/// Consistency does not matter here: a store may violate it without any fault.
fn outage(summary: &Summary) -> Option<String> {
    let mut reasons = summary.outcome.iter().flat_map(|outcome| &outcome.reasons);
    let reason = reasons.find(|reason| {
        reason.source == Source::Responses || reason.is_of_server() && reason.status == Status::Fail
    });
    reason.map(|reason| reason.message.clone())
}

/// The planned time until the first fault. Without one, the length of the first phase.
pub fn time_before_faults(workload: &WorkloadSpec) -> Duration {
    let first_fault = workload.phases.iter().position(PhaseSpec::is_fault);
    workload.phases.iter().take(first_fault.unwrap_or(1)).map(PhaseSpec::length).sum()
}
