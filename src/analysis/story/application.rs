//! The operations of an application as its own requests, without the keys and nodes of a store.

use splitbrain_checkers::history::{Operation, Outcome, Value};
use splitbrain_checkers::invariants::TRANSACTION;

use super::cluster::abbreviated;
use super::record::Record;
use super::values::is_removal;
use crate::analysis::RunData;
use crate::analysis::describe::is_read;
use crate::analysis::replicas::written;
use crate::support::text;

/// Columns of a request.
const REQUEST: usize = 72;

impl RunData {
    /// Whether the target describes its requests, and sends them to a named service or to test a promise.
    pub(crate) fn is_application(&self) -> bool {
        let (target, workload) = (&self.plan.target, &self.plan.workload);
        let topology = target.topology();
        target.has_request_templates()
            && workload.shell.is_none()
            && (workload.promise.is_some()
                || topology.database().iter().any(|it| topology.alias(it).is_some()))
    }
}

impl Record<'_> {
    /// `api: POST /orders {"ref":25} -> 201`, from the last request, which decided the result. `None` for a
    /// store, and if no request was recorded.
    pub fn exchange(&self, operation: &Operation) -> Option<String> {
        let requests = self.run.is_application().then_some(&self.run.diagnosis.requests)?;
        let record = requests.of(operation)?;
        let last = record.exchanges.last()?;
        let service = self.run.plan.target.topology().alias(&last.node);
        let service = service.unwrap_or_else(|| last.node.to_string());
        let response = match (last.response.as_deref(), operation.outcome) {
            (None, _) => "no response".into(),
            (Some(response), Outcome::Ok) => response.split(' ').next().unwrap_or_default().into(),
            (Some(response), _) => self.fit(response, REQUEST),
        };
        let retries = match record.retries {
            0 => String::new(),
            retries => format!(" after {}", text::count(retries, "retry", "retries")),
        };
        Some(format!("{service}: {} -> {response}{retries}", self.fit(&last.request, REQUEST)))
    }

    /// `, printing "READONLY ..."`: what a `shell` command printed, unless the story shows that as its result. A
    /// client may exit with 0 after an error, which makes the write look acknowledged.
    pub fn printed(&self, operation: &Operation) -> Option<String> {
        self.run.plan.workload.shell.as_ref()?;
        let is_result = operation.outcome == Outcome::Ok
            && operation.f.as_str() != TRANSACTION
            && (is_read(operation)
                || operation.output != Value::Nil && operation.output != operation.input);
        let record = self.run.diagnosis.requests.of(operation).filter(|_| !is_result)?;
        let (_, output) = record.exchanges.last()?.response.as_ref()?.split_once(": ")?;
        Some(format!(", printing \"{}\"", self.fit(&output.replace('\n', " "), REQUEST)))
    }

    /// `api: GET /events -> 200, 71 items, but not 25`. `None` where [`exchange`](Self::exchange) is.
    pub fn exchange_without(&self, read: &Operation, write: &Operation) -> Option<String> {
        let value = abbreviated(written(write));
        let result = match &read.output {
            _ if is_removal(write) => return None,
            Value::List(items) => {
                format!("{}, but not {value}", text::count(items.len(), "item", "items"))
            }
            output => {
                format!("{} instead of {}", abbreviated(output), abbreviated(write.written()?))
            }
        };
        Some(format!("{}, {result}", self.exchange(read)?))
    }
}
