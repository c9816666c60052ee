//! The two transports and their statuses.
//!
//! Both share one range of numbers, so that conditions work on either: gRPC's errors keep their codes 1 to 16,
//! which HTTP does not use, and its `OK` is 200.

use std::ops::RangeInclusive;

use serde_json::Value as Json;

/// By code. See <https://grpc.io/docs/guides/status-codes>.
pub const GRPC_STATUSES: [&str; 17] = [
    "OK",
    "CANCELLED",
    "UNKNOWN",
    "INVALID_ARGUMENT",
    "DEADLINE_EXCEEDED",
    "NOT_FOUND",
    "ALREADY_EXISTS",
    "PERMISSION_DENIED",
    "RESOURCE_EXHAUSTED",
    "FAILED_PRECONDITION",
    "ABORTED",
    "OUT_OF_RANGE",
    "UNIMPLEMENTED",
    "INTERNAL",
    "UNAVAILABLE",
    "DATA_LOSS",
    "UNAUTHENTICATED",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    Http,
    Grpc,
}

impl Protocol {
    /// The name of its driver and section.
    pub fn name(self) -> &'static str {
        match self {
            Protocol::Http => "http",
            Protocol::Grpc => "grpc",
        }
    }

    /// Every status that a response can have.
    pub fn statuses(self) -> Vec<u16> {
        match self {
            Protocol::Http => (100..600).collect(),
            Protocol::Grpc => (1..=16).chain([200]).collect(),
        }
    }

    /// Parses `404` or `500-599` for HTTP, and `NOT_FOUND`, `NotFound` or `5` for gRPC.
    pub fn parse_status(self, json: &Json) -> Option<RangeInclusive<u16>> {
        let text = json.as_str().map_or_else(|| json.to_string(), String::from);
        if self == Protocol::Grpc {
            let fold = |name: &str| name.replace(['_', '-'], "").to_uppercase();
            let (code, _) = (0u16..)
                .zip(GRPC_STATUSES)
                .find(|(code, name)| text == code.to_string() || fold(&text) == fold(name))?;
            return Some(if code == 0 { 200..=299 } else { code..=code });
        }
        let (low, high) = text.split_once('-').unwrap_or((&text, &text));
        let (low, high) = (low.trim().parse().ok()?, high.trim().parse().ok()?);
        (100 <= low && low <= high && high <= 599).then_some(low..=high)
    }
}

/// The service and method of `package.Service/Method`. grpcurl's `package.Service.Method` is accepted too.
pub fn split_method(name: &str) -> Option<(&str, &str)> {
    let (service, method) = name.trim_start_matches('/').rsplit_once(['/', '.'])?;
    let is_identifier = |part: &str| {
        !part.is_empty() && part.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
    };
    service.split('.').chain([method]).all(is_identifier).then_some((service, method))
}
