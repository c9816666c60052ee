//! One model asked about one history.

use std::cell::Cell;

use super::answer::Answer;
use super::compact::{Compact, compact};
use super::eventual;
use super::guarantees::Kept;
use super::model::{FrameModel, Model};
use super::steps::Answered;
use super::witness::witness;
use crate::beginning::{Beginning, key_name};
use crate::checker::Options;
use crate::finding::{Finding, Validity, Witness};
use crate::history::{Function, History, Name, Operation};
use crate::keys;
use crate::limits::Budget;
use crate::register;
use crate::summary::violations_in;
use crate::ties;
use crate::words::count;

/// A history, prepared once for all models.
pub(super) struct Asked<'a> {
    history: &'a History,
    options: &'a Options<'a>,
    /// What all models together may use.
    budget: Budget<'a>,
    compact: Result<Compact<'a>, String>,
}

impl<'a> Asked<'a> {
    pub fn new(history: &'a History, options: &'a Options<'a>) -> Self {
        let budget = Budget::new(options.limits);
        Asked { history, options, budget, compact: compact(history, &options.initial) }
    }

    pub fn ask(&self, model: Model) -> Answered {
        match FrameModel::of(model) {
            Some(on_frame) => self.ask_frame(model, on_frame),
            None if model == Model::Eventual => self.in_process_order(Self::ask_eventual),
            None => self.in_process_order(Self::ask_linearizable),
        }
    }

    /// For the models that depend on real time.
    fn in_process_order(&self, ask: fn(&Self, &History) -> Answered) -> Answered {
        let exercised = Cell::new(false);
        let finding = ties::decide(self.history, self.options, &|history, _| {
            let answered = ask(self, history);
            exercised.set(exercised.get() || answered.exercised);
            answered.finding
        });
        Answered { finding, exercised: exercised.get() }
    }

    /// As [`Asked::ask`]; but what is linearizable is sequential, which is far cheaper to see.
    pub fn ask_sequential(&self) -> Answered {
        let linearizable = self.ask(Model::Linearizable);
        if linearizable.exercised && linearizable.finding.validity.is_valid() {
            return self.answered(Model::Sequential, Validity::Valid, true, 0, "");
        }
        self.ask(Model::Sequential)
    }

    fn ask_frame(&self, model: Model, on_frame: FrameModel) -> Answered {
        let compact = match &self.compact {
            Ok(compact) => compact,
            Err(reason) => {
                let validity = Validity::Unknown { reason: reason.clone() };
                return self.answered(model, validity, true, 0, "");
            }
        };
        let Kept { answer, tests, disagreement } = on_frame.check(&compact.frame, &self.budget);
        let note = match answer {
            _ if disagreement => "; sessions disagree on the version order".to_owned(),
            Answer::Spent(_) => format!(" after {}", count(self.budget.used() as usize, "step")),
            Answer::Refuted(_) | Answer::Consistent => String::new(),
        };
        let (validity, violations) = match answer {
            Answer::Refuted(refuted) => {
                let found = witness(compact, on_frame, &refuted.evidence, &self.budget);
                (Validity::Invalid { witness: Box::new(found) }, refuted.count)
            }
            Answer::Spent(spent) => (Validity::Unknown { reason: spent.to_string() }, 0),
            Answer::Consistent => match &compact.ambiguous {
                Some(reason) => (Validity::Unknown { reason: reason.clone() }, 0),
                None => (Validity::Valid, 0),
            },
        };
        let exercised = tests > 0 || compact.ambiguous.is_some() || validity.is_invalid();
        self.answered(model, validity, exercised, violations, &note)
    }

    fn ask_eventual(&self, history: &History) -> Answered {
        let found = match eventual::check(history, &self.options.initial) {
            Ok(found) => found,
            Err(reason) => {
                let validity = Validity::Unknown { reason };
                return self.answered(Model::Eventual, validity, true, 0, "");
            }
        };
        let validity = match found.disagreements.first() {
            Some(first) => {
                Validity::Invalid { witness: Box::new(first.witness(self.options.clock)) }
            }
            None => Validity::Valid,
        };
        let exercised = found.tests > 0;
        self.answered(Model::Eventual, validity, exercised, found.disagreements.len(), "")
    }

    fn ask_linearizable(&self, history: &History) -> Answered {
        let check = Model::Linearizable.name();
        let is_transaction = |operation: &&Operation| operation.f.as_str() == "txn";
        if history.operations.iter().any(|operation| is_transaction(&operation)) {
            let reason = "the history has transactions; check strict serializability instead";
            let validity = Validity::Unknown { reason: reason.to_owned() };
            return self.answered(Model::Linearizable, validity, true, 0, "");
        }
        let results = each_register(history, self.options, |key, it| register::check_key(key, it));
        let exercised = results
            .iter()
            .any(|(_, result)| result.observations > 0 || !result.validity.is_valid());
        Answered { finding: keys::finding(check, results), exercised }
    }

    fn looked_at(&self) -> String {
        match &self.compact {
            Ok(Compact { frame, operations, .. }) => format!(
                "{} in {}",
                count(operations.len(), "operation"),
                count(frame.sessions(), "session")
            ),
            Err(_) => count(self.history.operations.len(), "operation"),
        }
    }

    fn answered(
        &self,
        model: Model,
        validity: Validity,
        exercised: bool,
        violations: usize,
        note: &str,
    ) -> Answered {
        let check = model.name();
        let validity = match validity {
            Validity::Valid if !exercised => {
                Validity::Unknown { reason: format!("not exercised: {}", model.exercised_by()) }
            }
            other => other,
        };
        let is_looked_at = |operation: &&Operation| operation.f != Function::ReplicaRead;
        let operations = self.history.operations.iter().filter(is_looked_at).count();
        let summary = match &validity {
            Validity::Valid => self.looked_at(),
            Validity::Unknown { reason } => reason.clone(),
            // Several reads may belong to one contradiction.
            Validity::Invalid { .. } => {
                format!("at least {}", violations_in(violations, operations))
            }
        };
        let finding = Finding {
            check: check.to_owned(),
            summary: summary + note,
            keys: validity.witness().map(keys_of).unwrap_or_default(),
            operations,
            violations,
            validity,
        };
        Answered { finding, exercised }
    }
}

/// Checks each key from its own initial value.
pub(super) fn each_register(
    history: &History,
    options: &Options<'_>,
    check_key: fn(&[&Operation], &Options<'_>) -> keys::KeyResult,
) -> Vec<(Option<Name>, keys::KeyResult)> {
    let beginning = Beginning::new(&options.initial);
    let check = |(key, operations): (Option<Name>, Vec<&Operation>)| {
        let initial = beginning.of(|| key_name(key.as_ref())).clone();
        (key, check_key(&operations, &Options { initial, ..options.clone() }))
    };
    keys::split_by_key(history).into_iter().map(check).collect()
}

/// The keys of a witness, in its order.
fn keys_of(witness: &Witness) -> Vec<Name> {
    let mut keys: Vec<Name> = Vec::new();
    for key in witness.operations.iter().filter_map(|operation| operation.key.as_ref()) {
        if !keys.contains(key) {
            keys.push(key.clone());
        }
    }
    keys
}
