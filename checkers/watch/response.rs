//! The result of a `receive`.

use crate::history::Value;

/// One change that a subscription delivered: `[revision name value]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Event<'v> {
    pub revision: i64,
    pub name: &'v Value,
    /// Nil for a deletion.
    pub value: &'v Value,
}

/// One message of a subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Response<'v> {
    /// `[events [event ...]]`
    Events(Vec<Event<'v>>),
    /// `[progress revision]`: every event up to and including this revision has been delivered.
    Progress(i64),
    /// `[compacted revision]`: the revisions below this one are gone. It ends the subscription.
    Compacted(i64),
    /// `[closed reason]`: the subscription has ended.
    Closed,
}

impl<'v> Response<'v> {
    /// The responses in the result of a `receive`, or `None` if it is malformed.
    pub fn parse_all(result: &'v Value) -> Option<Vec<Response<'v>>> {
        match result {
            Value::Nil => Some(Vec::new()),
            Value::List(responses) => responses.iter().map(Response::parse).collect(),
            _ => None,
        }
    }

    fn parse(response: &'v Value) -> Option<Response<'v>> {
        let (Value::Text(kind), content) = response.as_pair()? else { return None };
        match (kind.as_str(), content) {
            ("events", Value::List(events)) => {
                events.iter().map(event).collect::<Option<_>>().map(Response::Events)
            }
            ("progress", Value::Int(revision)) => Some(Response::Progress(*revision)),
            ("compacted", Value::Int(revision)) => Some(Response::Compacted(*revision)),
            ("closed", _) => Some(Response::Closed),
            _ => None,
        }
    }
}

fn event(event: &Value) -> Option<Event<'_>> {
    let Value::List(parts) = event else { return None };
    let [Value::Int(revision), name, value] = &parts[..] else { return None };
    Some(Event { revision: *revision, name, value })
}
