//! Requests and responses. Every request is a transaction.

use crate::history::{Name, Value};

#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Call {
    pub request: Request,
    /// `None` if the request is indeterminate.
    pub response: Option<Response>,
}

#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Request {
    pub conditions: Vec<(Name, Condition)>,
    pub then: Vec<Step>,
    pub otherwise: Vec<Step>,
    /// The revision that a read asks for, instead of the current one.
    pub snapshot: Option<u64>,
    /// Discards the snapshots before this revision.
    pub compact: Option<u64>,
    /// It cannot run once the store has this revision.
    pub before_revision: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Condition {
    Version(u64),
    ModRevision(u64),
}

#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) enum Step {
    Get(Name),
    /// `end` is exclusive. `None` means no end, and no limit.
    Range {
        start: Name,
        end: Option<Name>,
        limit: Option<u64>,
    },
    Put(Name, Value),
    Delete(Name),
}

/// In a response and its parts, `None` is a field that was not recorded. `error` is exact.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Response {
    pub error: Option<RevisionError>,
    pub succeeded: Option<bool>,
    pub results: Option<Vec<StepResult>>,
    /// A key's version after the request.
    pub version: Option<(Name, u64)>,
    pub revision: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RevisionError {
    Compacted,
    Future,
}

#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct StepResult {
    pub entries: Option<Vec<ReadEntry>>,
    /// The keys in the range, regardless of the limit.
    pub count: Option<u64>,
    pub deleted: Option<u64>,
}

#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct ReadEntry {
    pub key: Name,
    pub value: Option<Value>,
    pub version: Option<u64>,
    pub mod_revision: Option<u64>,
}

impl Step {
    /// `None` for a range.
    pub fn key(&self) -> Option<&Name> {
        match self {
            Step::Get(key) | Step::Put(key, _) | Step::Delete(key) => Some(key),
            Step::Range { .. } => None,
        }
    }
}

impl Request {
    pub fn branch(&self, succeeded: bool) -> &[Step] {
        if succeeded { &self.then } else { &self.otherwise }
    }

    /// The keys of all conditions and steps, and `None` for each range.
    pub fn keys(&self) -> impl Iterator<Item = Option<&Name>> {
        let compared = self.conditions.iter().map(|(key, _)| Some(key));
        compared.chain(self.then.iter().chain(&self.otherwise).map(Step::key))
    }
}

impl Call {
    pub fn revision(&self) -> Option<u64> {
        self.response.as_ref()?.revision
    }

    pub fn error(&self) -> Option<RevisionError> {
        self.response.as_ref()?.error
    }

    pub fn succeeded(&self) -> Option<bool> {
        self.response.as_ref()?.succeeded
    }

    pub fn results(&self) -> &[StepResult] {
        self.response.as_ref().and_then(|it| it.results.as_deref()).unwrap_or_default()
    }

    pub fn entries(&self) -> impl Iterator<Item = &ReadEntry> {
        self.results().iter().flat_map(|result| result.entries.iter().flatten())
    }

    /// The steps that may have run, each with its recorded result.
    pub fn steps(&self) -> impl Iterator<Item = (&Step, Option<&StepResult>)> {
        let branches = [true, false].into_iter().filter(|it| self.succeeded() != Some(!it));
        let steps = branches.flat_map(|it| self.request.branch(it).iter().enumerate());
        steps.map(|(position, step)| (step, self.results().get(position)))
    }

    /// Whether it increments the revision; `None` if that depends on the state.
    pub fn writes(&self) -> Option<bool> {
        let mut writes = Some(false);
        for (step, result) in self.steps() {
            match (step, result.and_then(|result| result.deleted)) {
                (Step::Get(_) | Step::Range { .. }, _) | (Step::Delete(_), Some(0)) => {}
                (Step::Delete(_), None) => writes = None,
                _ => return self.succeeded().map(|_| true),
            }
        }
        writes
    }

    pub fn uses_revisions(&self) -> bool {
        let Request { conditions, snapshot, compact, .. } = &self.request;
        snapshot.or(*compact).or(self.request.before_revision).or(self.revision()).is_some()
            || conditions.iter().any(|(_, it)| matches!(it, Condition::ModRevision(_)))
            || self.entries().any(|entry| entry.mod_revision.is_some())
    }

    /// Whether the response depends on the state.
    pub fn observes(&self) -> bool {
        let Some(response) = &self.response else { return false };
        let is_observation = |(step, result): (&Step, Option<&StepResult>)| {
            !matches!(step, Step::Put(..)) && result.is_some_and(|it| *it != StepResult::default())
        };
        response.revision.is_some()
            || response.version.is_some()
            || response.succeeded.is_some() && !self.request.conditions.is_empty()
            || self.steps().any(is_observation)
    }
}
