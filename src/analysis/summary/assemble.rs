//! From what the checkers say to what the reports show.

use std::path::Path;

use splitbrain_checkers::history::{Event, History};
use splitbrain_checkers::verdict::{Exercise, Kind};
use splitbrain_faults::kinds::partition::PARTITION;
use splitbrain_spec::workload::expect;
use splitbrain_spec::{Clients, PhaseSpec, RunSpec};
use splitbrain_store::RunFolder;
use splitbrain_support::text;

use super::wall_clock;
use crate::cluster::windows as window;
use crate::explain::fault_effects;
use crate::input::history::Promises;
use crate::input::messages::verdict_reason;
use crate::input::recorded::Recorded;
use crate::input::requests::Requests;
use crate::judge::checks::Role;
use crate::judge::findings::Judged;
use crate::judge::limits::{Held, LimitView};
use crate::judge::measurements::Measurements;
use crate::judge::outcome::Outcome;
use crate::judge::{limits, triggers};
use crate::measure::cost;
use crate::measure::cost::Cost;
use crate::measure::stale::{longest_use, stale};
use crate::run_data::{Machine, PhaseSpan, RunData, Scope, VerdictView};
use crate::unknown::{Causes, Doubt};

/// The measurements, findings and limits of a run. Its outcome is not decided yet.
pub fn run_data(
    recorded: Recorded,
    judged: Judged,
    requests: Requests,
    folder: &RunFolder,
) -> RunData {
    let scope = scope(&recorded, folder);
    let cost = cost(&recorded, &judged);
    let verdict = verdict(&recorded, &judged, &scope, cost.as_ref());
    let truncation = judged.incomplete.clone().filter(|_| recorded.is_truncated());
    let history = recorded.reading.history;
    let (incomplete, ending) = judged.incomplete.map(|it| (it.message, it.cause)).unzip();
    let (unverified, causes) =
        judged.unverified.into_iter().map(|it| (it.message, it.cause)).unzip();
    let mut data = RunData {
        verdict,
        scope,
        plan: recorded.plan,
        phases: phases(&history),
        measurements: Measurements::read(folder, &history, recorded.topology),
        history,
        cluster: judged.cluster,
        triggers: triggers::notes(&recorded.triggers),
        silent_triggers: triggers::silent_optional(&recorded.triggers),
        links: recorded.links,
        checks: judged.checks,
        findings: judged.findings,
        availability: judged.availability,
        convergence: judged.convergence,
        replicas: judged.replicas,
        promises: judged.promises,
        isolation: judged.isolation,
        limits: Vec::new(),
        cost,
        incomplete,
        requests,
        downtime_cache: Default::default(),
        fault_stats: judged.fault_stats,
        unverified,
        causes: Causes { incomplete: ending, unverified: causes, verdict: judged.verdict_cause },
        crash_points: recorded.crash_points,
        outside_files: recorded.outside_files,
        unconfirmed_options: recorded.unconfirmed_options,
        adjusted_options: recorded.adjusted_options,
        recorded_settings: recorded.settings,
        durability: judged.durability,
        purpose: recorded.purpose,
        outcome: Outcome::default(),
        diagnosis: Default::default(),
    };
    let expected = expect::limits(&data.plan.workload.expect);
    data.limits = expected
        .map(|limit| match truncation.clone() {
            Some(Doubt { cause, message }) => LimitView {
                limit: limit.text.clone(),
                result: Held::Unknown,
                measured: message,
                value: None,
                cause: Some(cause),
            },
            None => limits::judge(limit, &data),
        })
        .collect();
    data
}

/// What consistency costs, if the run was made to tell: nothing was cut.
fn cost(recorded: &Recorded, judged: &Judged) -> Option<Cost> {
    let Recorded { plan, partitions, faults, reading, .. } = recorded;
    let linearizable = judged.finding(Role::LINEARIZABILITY);
    let nodes = plan.target.nodes.serving();
    let told = || cost::cost(&reading.history, faults, &nodes, linearizable, plan.seed);
    // The fit assumes that healthy phases have no delay.
    (partitions.is_empty() && plan.workload.network.is_empty()).then(told).flatten()
}

/// A path as somebody would type it who is where the command was given.
pub fn from_here(path: &Path) -> &Path {
    let here = std::env::current_dir().unwrap_or_default();
    let relative = path.strip_prefix(here).unwrap_or(path);
    if relative.as_os_str().is_empty() { Path::new(".") } else { relative }
}

fn scope(recorded: &Recorded, folder: &RunFolder) -> Scope {
    let Recorded { plan, record, .. } = recorded;
    let target = &plan.target;
    let is_manager = |name: &String| target.survey.managers.contains(name);
    // The version is that of the database, also where the cluster is named after its failover manager.
    let product = match target.survey.product.iter().chain([&target.name]).any(is_manager) {
        true => target.driver.clone(),
        false => target.folder.as_ref().and(target.survey.product.clone()),
    };
    Scope {
        target: plan.target.name.clone(),
        product,
        version: record.target_version.clone(),
        settings: plan.target.settings.clone(),
        sysctl: plan.target.sysctl.clone(),
        workload: match &plan.member {
            Some(member) => format!("{}/{member}", plan.workload.name),
            None => plan.workload.name.clone(),
        },
        name: plan.decisions.title.clone(),
        faults: [faults(plan), faults_of_command(folder)].concat(),
        clients: plan.workload.clients * plan.target.nodes.serving().len(),
        seed: plan.seed,
        date: date(&record.started),
        zero: wall_clock::zero(folder, record, recorded.reading.history.end),
        command: plan.again(folder.path()),
        folder: from_here(folder.path()).to_string_lossy().into_owned(),
        machine: Machine {
            cores: record.machine.cores,
            memory_bytes: record.machine.memory_mib * 1024 * 1024,
            kernel: record.machine.kernel.clone(),
            splitbrain: record.splitbrain.clone(),
        },
    }
}

/// `2026-07-01 14:03:11 +00:00` of what RFC 3339 writes as `2026-07-01T14:03:11+00:00`.
fn date(started: &str) -> String {
    let (date, time) = started.split_once('T').unwrap_or((started, ""));
    let (time, zone) = time.split_at(time.len().min("14:03:11".len()));
    format!("{date} {time} {zone}").trim_end().to_string()
}

fn faults_of_command(folder: &RunFolder) -> Vec<String> {
    let faults = folder.command_faults().unwrap_or_default().into_iter();
    faults.map(|fault| format!("{}, injected by the command", fault.label)).collect()
}

/// The faults in words: `isolate n1 for 8 s`.
fn faults(plan: &RunSpec) -> Vec<String> {
    let nodes = plan.target.nodes.all_names();
    plan.workload
        .phases
        .iter()
        .filter_map(|phase| match phase {
            PhaseSpec::Faults { length, .. } => {
                Some(format!("{} for {}", phase.display_name(&nodes), text::duration(*length)))
            }
            _ => None,
        })
        .collect()
}

/// Stretches between the nemesis's marks. Faults that overlap are one.
fn phases(history: &History) -> Vec<PhaseSpan> {
    let mut spans: Vec<PhaseSpan> = Vec::new();
    let mut ongoing = 0;
    for Event { f, time, .. } in &history.nemesis {
        let is_new = match f.as_str() {
            "partition" | "fault" => {
                ongoing += 1;
                ongoing == 1
            }
            "healed" => {
                ongoing -= 1;
                false
            }
            name => ["healthy", "settle", "end"].contains(&name),
        };
        if is_new {
            if let Some(last) = spans.last_mut() {
                last.to = *time;
            }
            spans.push(PhaseSpan { name: f.as_str().into(), from: *time, to: history.end });
        }
    }
    spans.retain(|span| span.name != "end");
    spans
}

/// The sentence is empty unless the run is about a CAP or PACELC verdict: the headline takes its place.
fn verdict(
    recorded: &Recorded,
    judged: &Judged,
    scope: &Scope,
    cost: Option<&Cost>,
) -> VerdictView {
    let Judged { verdict, incomplete, .. } = judged;
    let expected: Vec<Kind> = expect::verdicts(&recorded.plan.workload.expect).collect();
    let as_expected = expected.iter().find(|kind| **kind == verdict.kind);
    let mut not_exercised: Vec<String> = verdict
        .partitions
        .iter()
        .filter_map(|partition| match &partition.exercise {
            Exercise::Exercised { .. } => None,
            Exercise::Unproven { reason }
            | Exercise::NotExercised { reason }
            | Exercise::Doubtful { reason }
            | Exercise::Crossed { reason, .. } => Some(format!("{}: {reason}", partition.name)),
        })
        .collect();
    not_exercised.extend(incomplete.as_ref().map(Doubt::to_string));
    let stale = how_stale(recorded, judged);
    let subject = subject(scope, &recorded.plan);
    let workload = &recorded.plan.workload;
    let is_classified = !window::classified(&judged.cluster.windows, &recorded.faults).is_empty();
    let reason = match recorded.partitions.is_empty() {
        _ if is_classified || recorded.faults.is_empty() => verdict_reason(&verdict.sentence),
        true => match recorded.faults.iter().any(|fault| fault.fault == PARTITION.name) {
            true => "partitions of one port or of clients give no verdict",
            false => "the run had no partition",
        },
        false => "no partition healed before the run's other faults",
    };
    let (sentence, details) = match (cost, &recorded.faults[..]) {
        (Some(cost), _) => {
            (format!("{subject} {}", cost::sentence(cost)), cost::waits_in_words(cost))
        }
        (None, []) if !workload.is_of_promise() && workload.clients > 0 => {
            (format!("{subject} {}", verdict.sentence), verdict.details.clone())
        }
        (None, faults) => {
            let convergence = judged.convergence.as_ref().zip(judged.finding(Role::Convergence));
            (
                String::new(),
                fault_effects::told(
                    &recorded.reading.history,
                    faults,
                    &judged.cluster.windows,
                    &judged.availability,
                    convergence,
                ),
            )
        }
    };
    let mut details: Vec<String> = match recorded.faults.is_empty() {
        true => stale.into_iter().chain(details).collect(),
        false => details.into_iter().chain(stale).collect(),
    };
    let target = &recorded.plan.target;
    let means = workload.data_type.describe_support(
        target.types.has(workload.data_type),
        target.operations.contains(&splitbrain_checkers::history::Function::Cas),
    );
    let of_shell =
        workload.shell.as_ref().map(|_| "the workload's shell commands were used".into());
    details.extend(of_shell.or(means));
    let network = recorded.topology.network.iter();
    details.extend(
        network.map(|it| format!("on the baseline network ({}), {}", workload.network, it.seen)),
    );
    VerdictView {
        kind: verdict.kind,
        sentence,
        reason: reason.into(),
        details,
        evidence: verdict.evidence.iter().map(|evidence| evidence.text.clone()).collect(),
        not_exercised,
        expected: as_expected.or(expected.first()).copied(),
    }
}

/// How stale reads were, and what kept them from being staler: keys that retired before the longest
/// cut was over.
fn how_stale(recorded: &Recorded, judged: &Judged) -> Option<String> {
    let measured = judged.promises.as_ref().and_then(Promises::measured)?;
    let cuts = recorded.partitions.iter().map(|cut| cut.heal_commanded.since(cut.began));
    let longest_use = longest_use(&recorded.reading.history);
    stale(measured, cuts.max().filter(|cut| longest_use < *cut).map(|_| longest_use))
}

/// Who behaved so, with the settings that were chosen: `etcd 3.4.23 with read=serializable`.
fn subject(scope: &Scope, plan: &RunSpec) -> String {
    let name = scope.target_and_version();
    let name = match plan.request.set.as_slice() {
        [] => name,
        chosen => format!("{name} with {}", chosen.join(", ")),
    };
    match plan.target.clients {
        Clients::Outside => format!("{name}, with clients outside the partition,"),
        Clients::Beside => name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_for_people() {
        assert_eq!(date("2026-07-01T14:03:11+00:00"), "2026-07-01 14:03:11 +00:00");
        assert_eq!(date("2026-07-01T14:03:11"), "2026-07-01 14:03:11");
        assert_eq!(date("yesterday"), "yesterday");
    }
}
