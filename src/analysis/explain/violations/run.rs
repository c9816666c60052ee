//! The violations of a run: those of its history, lost writes, crashes, logged errors and its command.

use std::collections::BTreeMap;

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Function, Name, Operation, Outcome};
use splitbrain_workload::audit::{self, Trail};

use super::{Locator, Model, Proof, Violated, Violation, ViolationKind};
use crate::judge::checks;
use crate::judge::checks::{CheckResult, ClientFailure, Role, ServerFailure};
use crate::run_data::RunData;

/// In time order. Requires the crashes and the command of `data.diagnosis`.
pub fn of_run(data: &RunData) -> Vec<Violation> {
    let findings = data.safety_violations();
    if findings.is_empty() {
        return Vec::new();
    }
    let mut locator = Locator::new(data.answered(), &data.cluster.windows);
    if data.findings.iter().any(CheckResult::shows_loss) {
        add_lost_writes(&mut locator, data);
    }
    let checks =
        findings.into_iter().map(|finding| Violated { finding, model: model(data, finding) });
    locator.add_checks(&checks.collect::<Vec<_>>());
    data.violations().for_each(|result| add_processes(&mut locator, data, result));
    locator.finish()
}

fn model(data: &RunData, finding: &Finding) -> Option<Model<'static>> {
    let result = data.findings.iter().find(|result| std::ptr::eq(&result.finding, finding))?;
    // Without the final reads, other models take a write that is on its way for a lost one.
    if data.incomplete.is_some() && result.role() != Role::LINEARIZABILITY {
        return None;
    }
    let (checker, options) = checks::checker_of(result.def, &data.plan, Options::default())?;
    Some(Model { checker, options })
}

fn add_lost_writes(locator: &mut Locator<'_>, data: &RunData) {
    let data_type = data.plan.workload.data_type;
    let trails = audit::trails(data_type, &data.history);
    let by_key: BTreeMap<&Name, &Trail<'_>> = trails.iter().map(|it| (&it.key, it)).collect();
    if let Some(replicas) = &data.convergence {
        for (key, write) in checks::convergent::lost_updates(&data.plan, replicas) {
            let reads = by_key.get(key).map_or(Vec::new(), |trail| final_reads(trail));
            locator.add_lost_write(write, Some(key), &reads);
        }
        return;
    }
    for trail in &trails {
        let reads = final_reads(trail);
        for write in audit::audit(data_type, trail).map_or(Vec::new(), |it| it.lost_writes) {
            locator.add_lost_write(write, Some(&trail.key), &reads);
        }
    }
}

/// The last read of each replica, or else the last final read.
fn final_reads<'h>(trail: &Trail<'h>) -> Vec<&'h Operation> {
    let mut reads = trail.finals.iter().copied().filter(|it| it.outcome == Outcome::Ok);
    match trail.finals.iter().all(|it| it.f == Function::ReplicaRead) {
        true => reads.collect(),
        false => reads.next_back().into_iter().collect(),
    }
}

fn add_processes(locator: &mut Locator<'_>, data: &RunData, result: &CheckResult) {
    let mut add = |kind, time, node: Option<&Name>| {
        locator.add(kind, time, node.cloned(), Proof::Process { check: result.check.clone() });
    };
    match result.role() {
        Role::Server(ServerFailure::Crash) => {
            for (node, time) in &data.diagnosis.crashes {
                add(ViolationKind::Crash, *time, Some(node));
            }
        }
        Role::Server(ServerFailure::LoggedError) => {
            if let Some(quoted) = &result.quoted
                && let Some(time) = quoted.quote.time
            {
                add(ViolationKind::LoggedError, time, Some(&quoted.log.node));
            }
        }
        Role::Client(ClientFailure::Crash) => {
            for crash in data.diagnosis.client.crashes() {
                add(ViolationKind::Crash, crash.time, None);
            }
        }
        Role::Command => {
            if let Some(ended) = data.diagnosis.command.as_ref().and_then(|it| it.ended()) {
                add(ViolationKind::FailedCommand, ended.time, None);
            }
        }
        _ => {}
    }
}

/// Whether a violation before the first fault involves a write that is lost.
pub(crate) fn has_early_loss(run: &RunData) -> bool {
    let first_fault = run.cluster.healthy_until();
    let is_lost = |it: &Operation| run.durability.lost_writes.contains(&it.index);
    let operations = &run.answered().operations;
    let mut early = run.diagnosis.violations.iter().take_while(|it| it.time < first_fault);
    early.any(|it| match &it.proof {
        Proof::Stale { missed, .. } => is_lost(&operations[*missed]),
        Proof::Witness { witness, .. } => witness.operations.iter().any(is_lost),
        _ => false,
    })
}
