//! What the recorded requests add to a history: retries, and the node that answered each operation.
//!
//! A history names the client's node, by which availability and all results are judged. Counterexamples and the
//! story name the responder instead, because a driver may have followed a redirect.

use std::fmt;
use std::sync::OnceLock;

use anyhow::Context as _;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{History, Name, Operation, Outcome};
use splitbrain_store::requests::RequestRecord;
use splitbrain_store::{REQUESTS, RunFolder};
use splitbrain_support::text;

use super::describe::is_routed;
use super::recorded::Recorded;
use crate::run_data::RunData;

/// Empty if the run recorded none. Only counterexamples show exchanges, so they are parsed on demand.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Requests {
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
    pub(crate) fn read(folder: &RunFolder, recorded: &Recorded) -> anyhow::Result<Requests> {
        let nodes = recorded.plan.target.nodes.all_names();
        let mut requests = Requests { nodes, ..Requests::default() };
        folder.parse_lines(&folder.file(REQUESTS), |text| requests.add(text)).context(REQUESTS)?;
        requests.index.sort_by_key(|it| it.operation);
        Ok(requests)
    }

    /// Indexes a line, without a responder that is not among the nodes.
    fn add(&mut self, text: &[u8]) -> serde_json::Result<()> {
        let Header { operation, retries, responder, exchanges, over_limit } =
            serde_json::from_slice(text)?;
        let responder = (0..).zip(&self.nodes).find(|it| **it.1 == *responder).map(|it| it.0);
        let line = exchanges.and(u32::try_from(self.lines.len()).ok());
        if line.is_some() {
            self.lines.extend_from_slice(text);
        }
        self.is_truncated |= over_limit;
        self.index.push(IndexEntry { operation, retries, responder, line });
        Ok(())
    }

    #[cfg(test)]
    pub(crate) fn new(records: impl IntoIterator<Item = RequestRecord>) -> Requests {
        let mut requests = Requests::default();
        for record in records {
            requests.add(&serde_json::to_vec(&record).unwrap()).unwrap();
        }
        requests.index.sort_by_key(|it| it.operation);
        requests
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

    pub(crate) fn responder_of(&self, operation: u64) -> Option<&Name> {
        self.nodes.get(usize::from(self.entry(operation)?.responder?))
    }

    /// Whether the node to which its request went was recorded. Beyond the size limit, only a node other than
    /// the client's is.
    pub(crate) fn has_destination(&self, operation: &Operation) -> bool {
        self.is_truncated || self.entry(operation.index).is_some_and(|it| it.line.is_some())
    }

    pub(crate) fn has_responders(&self) -> bool {
        self.index.iter().any(|it| it.responder.is_some())
    }

    pub(crate) fn name_responders<'a>(
        &self,
        operations: impl IntoIterator<Item = &'a mut Operation>,
    ) {
        // Reports name the client of a transaction.
        for operation in operations.into_iter().filter(|it| !is_routed(it)) {
            if let Some(responder) = self.responder(operation) {
                operation.node = Some(responder.clone());
            }
        }
    }

    pub(crate) fn without_nodes(
        &self,
        Witness { sentence, operations, .. }: &Witness,
    ) -> (String, Vec<u64>) {
        // `n10` before `n1`.
        let sentence =
            self.nodes.iter().rfold(sentence.clone(), |text, node| text.replace(&**node, ""));
        (sentence, operations.iter().map(|it| it.index).collect())
    }
}

impl RunData {
    /// The history in which each operation has the node that answered it. The first call may copy the history.
    pub fn answered(&self) -> &History {
        let requests = &self.requests;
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
pub struct Retries {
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
            if let retries @ 1.. = run.requests.retries(operation) {
                counts.total += retries;
                counts.writes += 1;
                counts.succeeded += usize::from(operation.outcome == Outcome::Ok);
            }
        }
        Some(counts)
    }

    pub(crate) fn warning(self) -> Option<String> {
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
