//! What the recorded requests add to a history: retries, and the node that answered each operation.
//!
//! A history names the client's node, by which availability and all results are judged. Counterexamples and the
//! story name the responder instead, because a driver may have followed a redirect.

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, BufRead};
use std::sync::OnceLock;

use anyhow::Context as _;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome};

use super::describe::is_routed;
use super::{Judged, Recorded, RunData};
use crate::store::requests::RequestRecord;
use crate::store::{REQUESTS, RunFolder};
use crate::support::text;

/// Empty if the run recorded none. Only counterexamples show exchanges, so they are parsed on demand.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Requests {
    /// Ordered by operation.
    index: Vec<IndexEntry>,
    /// The lines that have exchanges, whose size the run has limited.
    lines: Vec<u8>,
    nodes: Vec<Name>,
    /// Whether exchanges are missing because the file reached its size limit.
    pub is_truncated: bool,
    /// The history with the responders as its nodes. `None` if that changes nothing.
    answered: OnceLock<Option<History>>,
}

#[derive(Debug, Clone, PartialEq)]
struct IndexEntry {
    operation: u64,
    retries: u32,
    /// A position in the nodes.
    responder: Option<u16>,
    /// An offset in the lines.
    line: Option<u32>,
}

/// The part of a [`RequestRecord`] that is indexed.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Header<'a> {
    operation: u64,
    retries: u32,
    responder: &'a str,
    exchanges: Option<IgnoredAny>,
    over_limit: bool,
}

impl Requests {
    pub(super) fn read(folder: &RunFolder, recorded: &Recorded) -> anyhow::Result<Requests> {
        let nodes = recorded.plan.target.nodes.all_names();
        folder.requests().and_then(|file| Requests::parse(file, nodes)).context(REQUESTS)
    }

    /// Skips a line that a kill has cut off, and responders that are not among the `nodes`.
    fn parse(file: impl BufRead, nodes: Vec<Name>) -> io::Result<Requests> {
        let mut requests = Requests { nodes, ..Requests::default() };
        for text in file.split(b'\n') {
            let text = text?;
            let Ok(Header { operation, retries, responder, exchanges, over_limit }) =
                serde_json::from_slice(&text)
            else {
                continue;
            };
            let responder =
                (0..).zip(&requests.nodes).find(|it| **it.1 == *responder).map(|it| it.0);
            let line = exchanges.and(u32::try_from(requests.lines.len()).ok());
            if line.is_some() {
                requests.lines.extend_from_slice(&text);
            }
            requests.is_truncated |= over_limit;
            requests.index.push(IndexEntry { operation, retries, responder, line });
        }
        requests.index.sort_by_key(|it| it.operation);
        Ok(requests)
    }

    #[cfg(test)]
    pub(super) fn new(records: impl IntoIterator<Item = RequestRecord>) -> Requests {
        let lines = records.into_iter().map(|it| serde_json::to_string(&it).unwrap() + "\n");
        Requests::parse(String::from_iter(lines).as_bytes(), Vec::new()).unwrap()
    }

    fn entry(&self, operation: u64) -> Option<&IndexEntry> {
        self.index.get(self.index.binary_search_by_key(&operation, |it| it.operation).ok()?)
    }

    pub fn of(&self, operation: &Operation) -> Option<RequestRecord> {
        match self.entry(operation.index)?.line {
            Some(start) => serde_json::Deserializer::from_slice(&self.lines[start as usize..])
                .into_iter()
                .next()?
                .ok(),
            None => Some(RequestRecord {
                operation: operation.index,
                retries: self.retries(operation),
                responder: self.responder(operation).cloned(),
                over_limit: self.is_truncated,
                ..RequestRecord::default()
            }),
        }
    }

    pub fn retries(&self, operation: &Operation) -> usize {
        self.entry(operation.index).map_or(0, |it| it.retries as usize)
    }

    /// The node that answered, unless it is the client's.
    pub fn responder(&self, operation: &Operation) -> Option<&Name> {
        self.responder_of(operation.index)
    }

    fn responder_of(&self, operation: u64) -> Option<&Name> {
        self.nodes.get(usize::from(self.entry(operation)?.responder?))
    }

    fn has_responders(&self) -> bool {
        self.index.iter().any(|it| it.responder.is_some())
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
    /// again with the responders: on the keys of the counterexamples, and on all keys only if that gives other
    /// counterexamples. Only those are used, so no result can change.
    pub(super) fn restate(
        &self,
        judged: &mut Judged,
        recorded: &mut Recorded,
        judge: impl Fn(&Recorded) -> Judged,
    ) {
        let originals = counterexamples(judged);
        if originals.is_empty() || !self.has_responders() {
            return;
        }
        let keys =
            BTreeSet::from_iter(originals.iter().flat_map(|it| &it.operations).map(|it| &it.key));
        let all = std::mem::take(&mut recorded.reading.history.operations);
        let mut judge_again = |mut operations: Vec<Operation>| {
            // The comparison of replicas needs the reads of every node.
            self.name_responders(operations.iter_mut().filter(|it| it.f != Function::ReplicaRead));
            recorded.reading.history.operations = operations;
            judge(recorded)
        };
        let part = Vec::from_iter(all.iter().filter(|it| keys.contains(&it.key)).cloned());
        let (is_whole, mut again) = (part.len() == all.len(), judge_again(part));
        let found = BTreeSet::from_iter(
            counterexamples(&mut again).iter().map(|it| self.without_nodes(it)),
        );
        if !is_whole && found != originals.iter().map(|it| self.without_nodes(it)).collect() {
            again = judge_again(all.clone());
        }
        recorded.reading.history.operations = all;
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
            lost.node = self.responder_of(lost.write).cloned().or(lost.node.take());
        }
    }

    fn without_nodes(&self, Witness { sentence, operations, .. }: &Witness) -> (String, Vec<u64>) {
        // `n10` before `n1`.
        let sentence =
            self.nodes.iter().rfold(sentence.clone(), |text, node| text.replace(&**node, ""));
        (sentence, operations.iter().map(|it| it.index).collect())
    }
}

fn counterexamples(judged: &mut Judged) -> Vec<Witness> {
    violations(judged).iter().filter_map(|it| it.validity.witness().cloned()).collect()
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
    /// The history in which each operation has the node that answered it. The first call may copy the history.
    pub(crate) fn answered(&self) -> &History {
        let requests = &self.diagnosis.requests;
        let answered = requests.answered.get_or_init(|| {
            let mut history = requests.has_responders().then(|| self.history.clone())?;
            requests.name_responders(&mut history.operations);
            Some(history)
        });
        answered.as_ref().unwrap_or(&self.history)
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
            if let retries @ 1.. = run.diagnosis.requests.retries(operation) {
                counts.total += retries;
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
