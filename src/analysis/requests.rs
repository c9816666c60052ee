//! What the recorded requests add to a history: retries, and the node that answered each operation.
//!
//! A history names the client's node, by which availability and all results are judged. Counterexamples and the
//! story name the responder instead, because a driver may have followed a redirect.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::Context as _;
use serde::Serialize;
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome};

use super::describe::is_routed;
use super::{Judged, Recorded, RunData};
use crate::store::requests::RequestRecord;
use crate::store::{REQUESTS, RunFolder};
use crate::support::text;

/// Empty if the run recorded none.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Requests {
    by_operation: BTreeMap<u64, RequestRecord>,
    /// Whether exchanges are missing because the file reached its size limit.
    pub is_truncated: bool,
    /// The history with the responders as its nodes. `None` if that changes nothing.
    answered: Option<History>,
}

impl Requests {
    pub(super) fn read(folder: &RunFolder, recorded: &Recorded) -> anyhow::Result<Requests> {
        let mut records = folder.requests().context(REQUESTS)?;
        let nodes = recorded.plan.target.nodes.all_names();
        for record in &mut records {
            record.responder.take_if(|it| !nodes.contains(it));
        }
        Ok(Requests::new(records, &recorded.reading.history))
    }

    pub(super) fn new(records: Vec<RequestRecord>, history: &History) -> Requests {
        let has_responders = records.iter().any(|it| it.responder.is_some());
        let requests = Requests {
            is_truncated: records.iter().any(|it| it.over_limit),
            by_operation: records.into_iter().map(|it| (it.operation, it)).collect(),
            answered: None,
        };
        let mut answered = has_responders.then(|| history.clone());
        requests.name_responders(answered.iter_mut().flat_map(|it| &mut it.operations));
        Requests { answered, ..requests }
    }

    pub fn of(&self, operation: &Operation) -> Option<&RequestRecord> {
        self.by_operation.get(&operation.index)
    }

    /// The node that answered, unless it is the client's.
    pub fn responder(&self, operation: &Operation) -> Option<&Name> {
        self.of(operation)?.responder.as_ref()
    }

    fn name_responders<'a>(&self, operations: impl IntoIterator<Item = &'a mut Operation>) {
        // Reports name the client of a transaction.
        for operation in operations.into_iter().filter(|it| !is_routed(it)) {
            if let Some(responder) = self.responder(operation) {
                operation.node = Some(responder.clone());
            }
        }
    }

    /// Makes the counterexamples name the responders. Checkers write nodes into their sentences, so `judge` runs
    /// again with the responders. Only its counterexamples are used, so no result can change.
    pub(super) fn restate(
        &self,
        judged: &mut Judged,
        recorded: &mut Recorded,
        judge: impl FnOnce(&Recorded) -> Judged,
    ) {
        if self.answered.is_none() || violations(judged).is_empty() {
            return;
        }
        let original = recorded.reading.history.clone();
        // The comparison of replicas needs the reads of every node.
        let operations = recorded.reading.history.operations.iter_mut();
        self.name_responders(operations.filter(|it| it.f != Function::ReplicaRead));
        let mut again = judge(recorded);
        recorded.reading.history = original;
        let restated = violations(&mut again);
        let mut evidence = std::mem::take(&mut judged.verdict.evidence);
        for Finding { check, validity, .. } in violations(judged) {
            let Validity::Invalid { witness } = validity else { continue };
            let same = restated.iter().find(|it| it.check == *check);
            if let Some(new) = same.and_then(|it| it.validity.witness()) {
                for it in &mut evidence {
                    it.text = it.text.replace(&witness.sentence, &new.sentence);
                }
                **witness = new.clone();
            }
            self.name_responders(&mut witness.operations);
        }
        judged.verdict.evidence = evidence;
        for lost in judged.convergence.iter_mut().flat_map(|it| &mut it.lost) {
            let responder = self.by_operation.get(&lost.write).and_then(|it| it.responder.clone());
            lost.node = responder.or(lost.node.take());
        }
    }
}

/// The violated checks of the data, then the violated models of the consistency hierarchy.
fn violations(judged: &mut Judged) -> Vec<&mut Finding> {
    let checks = judged.findings.iter_mut().filter(|it| it.role().is_of_data());
    let ladder = judged.promises.iter_mut().map(|it| &mut it.ladder);
    let steps = ladder.flat_map(|it| it.steps.iter_mut().chain(&mut it.beside));
    let all = checks.map(|it| &mut it.finding).chain(steps.filter_map(|it| it.finding.as_mut()));
    all.filter(|it| it.validity.is_invalid()).collect()
}

impl RunData {
    /// The history in which each operation has the node that answered it.
    pub(crate) fn answered(&self) -> &History {
        self.diagnosis.requests.answered.as_ref().unwrap_or(&self.history)
    }
}

/// How often the workload's `retries` were used.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Retries {
    pub total: usize,
    /// The writes that were retried.
    writes: usize,
    /// Those of them that ended in a success. The others stayed indeterminate.
    succeeded: usize,
}

impl Retries {
    /// `None` if the workload has no `retries`.
    pub fn of(run: &RunData) -> Option<Retries> {
        let mut counts = (run.plan.workload.load.retries > 0).then(Retries::default)?;
        for operation in &run.history.operations {
            if let Some(record) = run.diagnosis.requests.of(operation).filter(|it| it.retries > 0) {
                counts.total += record.retries;
                counts.writes += 1;
                counts.succeeded += usize::from(operation.outcome == Outcome::Ok);
            }
        }
        Some(counts)
    }

    pub(super) fn warning(self) -> Option<String> {
        let warning = "no write was retried, so `retries` was not tested. Only indeterminate writes are \
            retried: add a fault that loses responses, such as a `pause` that outlasts the `timeout`.";
        (self.total == 0).then(|| warning.into())
    }
}

impl fmt::Display for Retries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} of {}, of which {} then succeeded.",
            text::count(self.total, "retry", "retries"),
            text::count(self.writes, "indeterminate write", "indeterminate writes"),
            text::thousands(self.succeeded as u64),
        )
    }
}
