//! The final state of an eventually consistent set or counter. Its replicas may agree on an old state for
//! a while, so agreement alone must not end the `settle` phase.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use splitbrain_checkers::convergence::DataType::{Counter, Set};
use splitbrain_checkers::history::{History, Name, Outcome, Value};

use crate::workload::DataType;
use crate::workload::audit::{self, Trail};

/// By key. The default accepts any state.
#[derive(Debug, Default)]
pub struct Expected(BTreeMap<Name, State>);

#[derive(Debug)]
enum State {
    /// At least these.
    Elements(BTreeSet<Value>),
    Sum(RangeInclusive<i64>),
}

impl Expected {
    pub fn applies_to(data_type: &DataType) -> bool {
        matches!(data_type.copies, Some(Set | Counter))
    }

    pub fn of(data_type: &DataType, history: &History) -> Expected {
        let state = |trail: &Trail<'_>| match data_type.copies {
            Some(Counter) => State::Sum(audit::sums::possible_sums(trail)),
            _ => State::Elements(kept_elements(trail)),
        };
        let trails = audit::trails(data_type, history);
        Expected(trails.iter().map(|trail| (trail.key.clone(), state(trail))).collect())
    }

    pub fn is_met(&self, agreed: &BTreeMap<Name, Value>) -> bool {
        self.0.iter().all(|(key, state)| match (state, agreed.get(key)) {
            (State::Sum(sums), Some(Value::Int(sum))) => sums.contains(sum),
            (State::Sum(sums), _) => sums.contains(&0),
            (State::Elements(all), Some(Value::List(held))) => {
                all.is_subset(&held.iter().cloned().collect())
            }
            (State::Elements(all), _) => all.is_empty(),
        })
    }
}

/// The acknowledged elements that nobody tried to remove.
fn kept_elements(trail: &Trail<'_>) -> BTreeSet<Value> {
    let of = |f: &'static str| trail.workload.iter().filter(move |it| it.f.as_str() == f);
    let removed: BTreeSet<&Value> = of("remove").map(|remove| &remove.input).collect();
    let added = of("add").filter(|add| add.outcome == Outcome::Ok).map(|add| &add.input);
    added.filter(|element| !removed.contains(element)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    #[test]
    fn agreement_on_an_old_state_is_not_the_end() {
        let is_met = |data_type: &str, lines: &str, state: Value| {
            let expected =
                Expected::of(DataType::find(data_type).unwrap(), &notation::history(lines));
            expected.is_met(&[("k".into(), state)].into())
        };
        let adds = "0 add@k 1 0..1 \n 0 add@k 2 2..3 \n 1 add@k 4 4..";
        let set = |elements: &[i64]| Value::list(elements.iter().copied().map(Value::Int));
        assert!(is_met("set", adds, set(&[2, 1])) && !is_met("set", adds, set(&[1, 4])));
        assert!(is_met("set", &format!("{adds} \n 2 remove@k 2 5.."), set(&[1])));
        let sums = [2, 3, 7, 8].map(|sum| is_met("g-counter", adds, Value::Int(sum)));
        assert_eq!(sums, [false, true, true, false]);
    }
}
