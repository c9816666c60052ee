//! `requests.jsonl`: the requests and responses behind the operations of a history.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// One line. An operation without retries and without exchanges has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RequestRecord {
    /// The index of its invocation in the history.
    pub operation: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub retries: usize,
    /// The node of its last request, unless that is the client's node.
    #[serde(skip_serializing_if = "is_default")]
    pub responder: Option<Name>,
    #[serde(skip_serializing_if = "is_default")]
    pub exchanges: Vec<ExchangeRecord>,
    /// The number of exchanges that were left out before the last one.
    #[serde(skip_serializing_if = "is_default")]
    pub omitted: usize,
    /// Marks the line at which the file reached its size limit. From there on, exchanges may be missing.
    #[serde(skip_serializing_if = "is_default")]
    pub over_limit: bool,
}

/// A request and its response, masked and shortened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExchangeRecord {
    /// 0 in the first attempt.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retry: usize,
    pub node: Name,
    pub request: String,
    pub response: Option<String>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
