//! From what was recorded to findings, verdict and summary.
//!
//! Reads a run's folder, whether the run has just ended or long ago, and nothing else; so
//! `report` gives what `run` gave, and a history that was cut off by a hard kill is checked as
//! far as it reaches.

pub mod baseline;
mod cap;
pub mod check;
pub(crate) mod command;
pub mod cost;
mod course;
mod crashes;
mod data;
mod diagnosis;
mod downtime;
mod durable;
mod evidence;
mod faults;
mod invented;
pub mod isolation;
pub mod limits;
mod logs;
mod outcome;
mod recovery;
mod regions;
mod spread;
mod stale;
mod summary;
#[cfg(test)]
pub mod synthetic;
mod telling;
mod triggers;
mod unfinished;
mod unverified;
mod view;
mod wall_clock;
mod warnings;
mod window;

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use splitbrain_checkers::availability::{self, Availability, Period, bound};
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::format::Reading;
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::registry;
use splitbrain_checkers::verdict::{Inputs, Verdict};

use crate::faults::{FaultRecord, TriggerRecord};
use crate::sandbox::LinkEvent;
use crate::spec::{Check, RunSpec};
use crate::store::node_logs::Logs;
use crate::store::{RunFolder, RunRecord};
use crate::support::screen::say;
use crate::workload::REGISTER;
use check::Promises;
pub use command::{COMMAND, CommandRun};
pub use cost::{Choice, Cost, Step, Wait};
#[cfg(test)]
pub use course::Lane;
pub use course::{Course, Shares};
pub use crashes::CRASH_FREE;
pub use data::*;
use diagnosis::Quoted;
pub use diagnosis::{Diagnosis, LeaderSpan, Messages, RowKind, SevereLines};
pub use downtime::{Downtime, downtime};
pub use isolation::{Isolation, Level};
pub use limits::{Held, LimitView};
pub use outcome::{Excused, Outcome, Reason, Source, Status};
pub use recovery::RECOVERS;
pub use regions::{Region, distances, regions};
pub use spread::{AFTER, Spread, spread};
pub use stale::{longest_use, stale};
pub use summary::{Side, Summary};
pub use triggers::TriggerNote;
pub use warnings::warnings;
pub use window::faults_of;

/// How many steps the check of a key may take. Our workloads write unique values, which takes no
/// search.
const CHECK_STEPS: u64 = 1_000_000;

/// What was recorded.
pub(crate) struct Recorded {
    pub plan: RunSpec,
    pub record: RunRecord,
    pub reading: Reading,
    pub partitions: Vec<Partition>,
    pub faults: Vec<FaultRecord>,
    pub triggers: Vec<TriggerRecord>,
    pub links: Vec<LinkEvent>,
    pub topology: cap::Topology,
    pub purpose: Purpose,
}

/// What the checkers say of it.
pub(crate) struct Judged {
    /// Why the recording is not the whole run, if it is not.
    pub incomplete: Option<String>,
    pub windows: Vec<Partition>,
    pub findings: Vec<Finding>,
    pub availability: Availability,
    pub convergence: Option<Convergence>,
    pub promises: Option<Promises>,
    pub isolation: Option<Isolation>,
    pub verdict: Verdict,
    pub unverified: Vec<String>,
    pub unchecked_loss: Option<String>,
}

/// Checks what the folder holds. The plan is that of the run; more may be expected of it by now.
///
/// # Errors
/// If a file of the run cannot be read.
pub fn judge_run(folder: &RunFolder, plan: RunSpec) -> anyhow::Result<(RunData, Summary)> {
    let recorded = read(folder, plan)?;
    let mut judged = judge(&recorded);
    let target = &recorded.plan.target;
    let exits = folder.exits().context("exits.json")?;
    let logs = Logs::open(&folder.nodes(), &folder.log_times());
    let errors = logs::search(target, &exits, &logs);
    judged.findings.extend(crashes::check(target, &exits, &logs));
    if let Some(recovery) = folder.recovery().context("recovery.json")? {
        let damage = recovery::damage(&exits, &recorded.faults);
        let (data_type, operations) =
            (recorded.plan.workload.data_type, &recorded.reading.history.operations);
        judged.findings.extend(recovery::check(&recovery, damage, data_type, operations));
    }
    judged.findings.extend(errors.finding().map(|it| weaken(it, judged.incomplete.as_deref())));
    let command = CommandRun::read(folder, &recorded.plan)?;
    let of_command = command.as_ref().map(|command| command.check(&judged.windows));
    judged.findings.extend(of_command.map(|it| weaken(it, judged.incomplete.as_deref())));
    let panic = exits.crashes().next().and_then(|exit| crashes::panic_line(target, exit, &logs));
    let quoted = [(CRASH_FREE, panic), (logs::ERROR_FREE, errors.first)].into_iter();
    let quoted: Vec<_> = quoted
        .filter_map(|(check, line)| line.map(|(log, quote)| Quoted { check, log, quote }))
        .collect();
    let verdict = judged.verdict.clone();
    let mut data = view::run_data(recorded, judged, folder);
    data.diagnosis = diagnosis::diagnose(&data, folder, &logs, exits, &quoted);
    data.diagnosis.command = command;
    let summary = summary::summary(&data, &verdict, &folder.report());
    Ok((data, summary))
}

pub(crate) fn read(folder: &RunFolder, plan: RunSpec) -> anyhow::Result<Recorded> {
    let path = folder.history();
    let reading =
        check::read(&path).map_err(|error| anyhow::anyhow!("{}: {error}", path.display()))?;
    for problem in &reading.problems {
        say(format!("splitbrain: {}: {problem}", path.display()));
    }
    Ok(Recorded {
        plan,
        record: folder.record().context("run.json")?,
        reading,
        partitions: folder.partitions().context("partitions.jsonl")?,
        faults: folder.faults().context("faults.jsonl")?,
        triggers: folder.triggers().context("triggers.jsonl")?,
        links: links(&folder.links()).context("links.jsonl")?,
        topology: cap::Topology::read(folder)?,
        purpose: match folder.path().join(PURPOSE).exists() {
            true => folder.read_json(PURPOSE).context(PURPOSE)?,
            false => Purpose::Test,
        },
    })
}

/// Link events; a line that a hard kill cut off is left out.
fn links(path: &Path) -> std::io::Result<Vec<LinkEvent>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

fn judge(recorded: &Recorded) -> Judged {
    let Recorded { plan, reading, partitions, .. } = recorded;
    let history = &reading.history;
    let nodes = plan.target.node_names();
    let wants = |check: Check| plan.workload.checks.contains(&check);
    let incomplete = evidence::incomplete(recorded);
    let missing_work = || evidence::missing_work(&plan.workload, history, &recorded.faults);
    let unfinished = incomplete.clone().or_else(|| Some(missing_work()?.summary));
    let whole_run = |finding| weaken(finding, unfinished.as_deref());
    let mut findings = Vec::new();
    let limits = Limits { steps: CHECK_STEPS, ..Limits::default() };
    let options = Options { limits, ..Options::default() };
    let data_type = plan.workload.data_type;
    let is_register = data_type == &REGISTER;
    let linearizable = wants(Check::Linearizable).then(|| {
        let mut finding = check::run(data_type.checker(), reading, &options, Duration::MAX);
        // Some checkers have a name of their own for it.
        finding.check = Check::Linearizable.as_str().into();
        if is_register {
            telling::tell_most(&mut finding, reading, partitions);
        }
        whole_run(finding)
    });
    for check in &plan.workload.checks {
        let (checker, isolation) = match (check.level(), check) {
            (Some(level), _) => {
                let (checker, isolation) = level.select(data_type.checker());
                (Some(checker), isolation)
            }
            (None, Check::Model(name)) => (registry::find(name), None),
            _ => continue,
        };
        let initial = plan.target.extras().sql.map_or_else(data_type.beginning, |it| it.declared());
        let options = Options { isolation, initial, ..options.clone() };
        let mut finding = checker.map(|it| check::run(it, reading, &options, Duration::MAX));
        if data_type.name == "causal" && !reading.has_gaps() {
            finding = finding.map(|finding| invented::reject(finding, history));
        }
        if incomplete.is_some() {
            finding = finding.map(|it| unfinished::without_final_reads(it, history, &options));
        }
        findings.extend(finding.map(whole_run));
    }
    let convergence = (wants(Check::Convergent) || wants(Check::Durable))
        .then(|| durable::convergence(plan, history))
        .flatten()
        .map(|(convergence, finding)| (convergence, whole_run(finding)));
    let windows = window::windows(partitions, &recorded.faults, &nodes);
    let settings = availability::Settings {
        latency_bound: Some(bound::of_run(history, &windows, plan.workload.timeout)),
        failover_allowance: plan.target.failover_allowance,
    };
    let (mut availability, mut available) =
        availability::check(history, &windows, &nodes, &settings);
    // What a node did not answer while it was down by our hand counts for nobody.
    availability.rows.retain(|row| match row.period {
        Period::Cut { partition } => {
            let mut faults = faults_of(&recorded.faults, &windows[partition]);
            !faults.any(|fault| fault.silences(&row.node))
        }
        _ => true,
    });
    let inputs = Inputs {
        history,
        partitions,
        availability: &availability,
        linearizable: linearizable.as_ref(),
        convergence: convergence.as_ref().map(|(convergence, finding)| (convergence, finding)),
    };
    let mut verdict = cap::verdict(recorded, &inputs, incomplete.as_deref());
    let unverified = unverified::unverified(recorded, &verdict);
    if !recorded.faults.is_empty() && !partitions.is_empty() {
        let ending = incomplete.as_deref();
        let part = cap::before_other_faults(recorded, &windows, inputs, &options, ending);
        verdict = part.0;
        available = part.1.unwrap_or(available);
    }
    let promises = linearizable.as_ref().filter(|_| is_register);
    let mut promises = promises.and_then(|_| check::promises(reading));
    if let Some((promises, (_, convergent))) = promises.as_mut().zip(convergence.as_ref()) {
        promises.ladder.include_convergence(convergent);
    }
    let promises = promises.map(|promises| match unfinished {
        Some(_) => {
            let mut part = promises.of_a_part();
            for step in part.ladder.steps.iter_mut().chain(&mut part.ladder.beside) {
                step.finding = step.finding.take().map(whole_run);
            }
            part
        }
        None => promises,
    });
    findings.extend(linearizable);
    let run = durable::Run {
        plan,
        history,
        windows: &windows,
        faults: &recorded.faults,
        is_complete: incomplete.is_none(),
    };
    let replicas = convergence.as_ref().map(|(convergence, finding)| (convergence, finding));
    let durable = wants(Check::Durable).then(|| whole_run(durable::durable(&run, replicas)));
    let unchecked_loss = durable::unchecked_loss(&run, replicas.map(|(replicas, _)| replicas));
    let (convergence, convergent) = convergence.unzip();
    findings.extend(convergent.filter(|_| wants(Check::Convergent)));
    findings.extend(durable);
    if wants(Check::Available) {
        findings.push(whole_run(available));
    }
    let initial = (data_type.beginning)();
    let options = Options { initial, ..options };
    let isolation = isolation::isolation(history, data_type.model, &options, unfinished.as_deref());
    Judged {
        incomplete,
        windows,
        findings,
        availability,
        convergence,
        promises,
        isolation,
        verdict,
        unverified,
        unchecked_loss,
    }
}

/// A check that found no violation in part of a run is unknown for the whole run; a violation stays.
/// The summary of an unknown check is its reason, as partial counts (`0 writes lost`) read like a result.
fn weaken(mut finding: Finding, incomplete: Option<&str>) -> Finding {
    let reason = match (&finding.validity, incomplete) {
        (Validity::Valid, None) | (Validity::Invalid { .. }, _) => return finding,
        (Validity::Valid, Some(ending)) => format!("{ending} (no violation until then)"),
        (Validity::Unknown { reason }, Some(ending)) if reason == ending => reason.clone(),
        (Validity::Unknown { reason }, Some(ending)) => format!("{ending} ({reason})"),
        (Validity::Unknown { reason }, None) => reason.clone(),
    };
    finding.summary.clone_from(&reason);
    finding.validity = Validity::Unknown { reason };
    finding
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::synthetic;

    #[test]
    fn what_a_part_of_a_run_leaves_open_says_why_it_is_a_part() {
        let mut finding = synthetic::stale_reads().findings.remove(0);
        let violation = finding.validity.clone();
        assert!(violation.is_invalid());
        let mut weakened = |validity| {
            finding.validity = validity;
            let weakened = weaken(finding.clone(), Some("the run was killed"));
            let is_open = weakened.summary.starts_with("the run was killed");
            assert_eq!(is_open, !weakened.validity.is_invalid(), "{}", weakened.summary);
            weakened.validity
        };
        assert_eq!(weakened(violation.clone()), violation);
        let not_exercised = Validity::Unknown { reason: "nothing was read".into() };
        for (validity, end) in
            [(Validity::Valid, "until then)"), (not_exercised, "nothing was read)")]
        {
            let Validity::Unknown { reason } = weakened(validity) else { panic!("an answer") };
            assert!(
                reason.starts_with("the run was killed (") && reason.ends_with(end),
                "{reason}"
            );
        }
    }
}
