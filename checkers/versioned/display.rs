//! Calls and states in messages.

use std::cmp::Reverse;
use std::fmt;

use super::call::{Call, Condition, ReadEntry, Request, RevisionError, Step};
use super::parse;
use super::store::Store;
use crate::abbreviate::name;
use crate::history::{Operation, Outcome};
use crate::words::thousands;

/// The most items of a list that are printed.
const SHOWN: usize = 4;

/// `if version(x) = 1 then put(x, b) -> succeeded, revision 3`. `None` for other models' operations.
pub(crate) fn describe(operation: &Operation) -> Option<String> {
    let call = super::is_request(operation).then(|| parse::call(operation))?.ok()?;
    let fields = if operation.outcome == Outcome::Ok { response(&call) } else { Vec::new() };
    let arrow = if fields.is_empty() { "" } else { " -> " };
    Some(format!("{}{arrow}{}", request(&call.request), fields.join(", ")))
}

fn request(request: &Request) -> String {
    if let Some(revision) = request.compact {
        return format!("compact({revision})");
    }
    let steps = |steps: &[Step]| match steps {
        [] => "nothing".to_owned(),
        steps => joined(steps.iter().map(step), ", "),
    };
    let mut text = steps(&request.then);
    if !request.conditions.is_empty() {
        let conditions = request.conditions.iter().map(|(key, condition)| match condition {
            Condition::Version(it) => format!("version({}) = {it}", name(key)),
            Condition::ModRevision(it) => format!("mod-revision({}) = {it}", name(key)),
        });
        text = format!("if {} then {text}", joined(conditions, " and "));
    }
    if !request.otherwise.is_empty() {
        text += &format!(" else {}", steps(&request.otherwise));
    }
    text.extend(request.snapshot.map(|revision| format!(" at revision {revision}")));
    text
}

fn step(step: &Step) -> String {
    match step {
        Step::Get(key) => format!("get({})", name(key)),
        Step::Put(key, value) => format!("put({}, {value:#})", name(key)),
        Step::Delete(key) => format!("delete({})", name(key)),
        Step::Range { start, end, limit } => {
            let limit = limit.map(|limit| format!(", limit {limit}")).unwrap_or_default();
            format!("range({}..{}{limit})", name(start), name(end.as_deref().unwrap_or_default()))
        }
    }
}

fn response(call: &Call) -> Vec<String> {
    let Some(response) = &call.response else { return Vec::new() };
    let status = match (response.error, response.succeeded) {
        (Some(RevisionError::Compacted), _) => Some("compacted"),
        (Some(RevisionError::Future), _) => Some("future revision"),
        (None, None) => Some("unknown result"),
        (None, Some(false)) => Some("condition failed"),
        (None, Some(true)) => (!call.request.conditions.is_empty()).then_some("succeeded"),
    };
    let mut fields = Vec::from_iter(status.map(str::to_owned));
    for (step, result) in call.steps().take(SHOWN) {
        match (step, result) {
            (Step::Put(..), _) | (_, None) => {}
            (Step::Delete(_), Some(result)) => fields.extend(labelled("deleted", result.deleted)),
            (_, Some(result)) => {
                let entries = result.entries.as_ref();
                fields
                    .extend(entries.map(|it| format!("[{}]", joined(it.iter().map(entry), ", "))));
                let is_implied = result.count == entries.map(|it| it.len() as u64);
                fields.extend(labelled("count", result.count.filter(|_| !is_implied)));
            }
        }
    }
    fields.extend(labelled("version", response.version.as_ref().map(|(_, version)| *version)));
    fields.extend(labelled("revision", response.revision));
    fields
}

fn entry(entry: &ReadEntry) -> String {
    let mut text = name(&entry.key).into_owned();
    text.extend(entry.value.as_ref().map(|value| format!(" = {value:#}")));
    let details =
        [labelled("version", entry.version), labelled("mod-revision", entry.mod_revision)];
    let details: Vec<String> = details.into_iter().flatten().collect();
    if details.is_empty() { text } else { format!("{text} ({})", details.join(", ")) }
}

fn labelled(label: &str, number: Option<u64>) -> Option<String> {
    number.map(|number| format!("{label} {number}"))
}

fn joined(items: impl ExactSizeIterator<Item = String>, separator: &str) -> String {
    let more = (items.len() > SHOWN).then(|| format!("{} more", thousands(items.len() - SHOWN)));
    items.take(SHOWN).chain(more).collect::<Vec<_>>().join(separator)
}

/// `[x = a (version 1, mod-revision 2)] at revision 2`, with the latest writes first.
impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut entries: Vec<_> = self.entries.iter().collect();
        entries.sort_by_key(|entry| Reverse(entry.mod_revision));
        let shown = entries.iter().map(|it| {
            entry(&ReadEntry {
                key: it.key.clone(),
                value: Some(it.value.clone()),
                version: Some(it.version),
                mod_revision: (self.revision > 0).then_some(it.mod_revision),
            })
        });
        match entries.len() {
            0 => f.write_str("empty")?,
            _ => write!(f, "[{}]", joined(shown, ", "))?,
        }
        if self.revision > 0 {
            write!(f, " at revision {}", self.revision)?;
        }
        self.compacted.map_or(Ok(()), |revision| write!(f, " (compacted to {revision})"))
    }
}
