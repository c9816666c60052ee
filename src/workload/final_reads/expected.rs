//! Whether a state reflects the acknowledged writes. Replicas may agree on an old state for a while, so
//! agreement alone must not end the `settle` phase.
//!
//! Polling does end if the missing data already violates `linearizable`, because the run fails anyway.
//! The exception is a run that excuses `linearizable` but not the loss.

use std::collections::BTreeMap;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::{self, Breach, Settings};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time, Value};

use crate::DataType;
use crate::audit::registers::is_conflict;

/// The missing writes for which replicas that agree are polled further.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Patience {
    #[default]
    None,
    /// Not those that lost to [another write](is_conflict).
    ExceptConflicts,
    AllWrites,
}

/// The default accepts any state.
#[derive(Debug, Default)]
pub struct Expected {
    patience: Patience,
    data: convergence::DataType,
    writes: BTreeMap<Name, Vec<Operation>>,
    /// The history without its operations.
    frame: History,
}

impl Expected {
    /// `history` includes the start of the `settle` phase.
    pub fn of(data_type: &DataType, mut history: History, patience: Patience) -> Expected {
        let mut writes: BTreeMap<Name, Vec<Operation>> = BTreeMap::new();
        for operation in std::mem::take(&mut history.operations) {
            let Some(key) = operation.key.clone() else { continue };
            if Class::of(&operation.f) == Some(Class::Write) {
                writes.entry(key).or_default().push(operation);
            }
        }
        history.nemesis.retain(|event| event.f.as_str() == "settle");
        Expected { patience, data: data_type.copies.unwrap_or_default(), writes, frame: history }
    }

    /// Asks the checker what it would find if this were the key's final state.
    pub fn is_met(&self, key: &Name, state: &Value) -> bool {
        let Some(writes) = self.writes.get(key) else { return true };
        let (node, time) = (Name::default(), Time(self.frame.end.0 + 1));
        let read = Operation {
            index: u64::MAX,
            node: Some(node.clone()),
            f: Function::ReplicaRead,
            output: state.clone(),
            invoke: time,
            complete: Some(time),
            outcome: Outcome::Ok,
            error: None,
            ..writes[0].clone()
        };
        let history = History { operations: [&writes[..], &[read]].concat(), ..self.frame.clone() };
        let settings = Settings { polls: 1, data: self.data, ..Settings::default() };
        let (found, _) = convergence::check(&history, &[node], &settings);
        let has_conflicts = (self.patience, self.data)
            == (Patience::ExceptConflicts, convergence::DataType::Register);
        let writes = Vec::from_iter(writes);
        let is_allowed = |index: u64| {
            let mut lost = writes.iter().filter(|it| it.index == index);
            has_conflicts && lost.any(|it| is_conflict(&writes, key, it, state))
        };
        let is_allowed_breach = |breach: &Breach| match breach {
            Breach::Resurrected { removed_by, .. } => is_allowed(*removed_by),
            _ => false,
        };
        found.lost.iter().all(|it| is_allowed(it.write))
            && found.breaches.iter().all(is_allowed_breach)
    }
}
