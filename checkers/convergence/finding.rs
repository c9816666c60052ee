//! The finding `convergent`: which of E1 to E6 failed, and the operations that show it.

use std::collections::BTreeMap;

use super::agreement::KeyOperations;
use super::data_type::DataType;
use super::{
    Agreement, Breach, Convergence, counter, deliveries, register, set, siblings, witness,
};
use crate::finding::{Finding, Validity, Witness};
use crate::history::Name;
use crate::words::{count, thousands};

const CHECK: &str = "convergent";

type Keys<'a> = BTreeMap<&'a Name, KeyOperations<'a>>;

/// No grid, and unknown for this reason.
pub(super) fn unexercised(reason: &str) -> (Convergence, Finding) {
    let convergence = Convergence {
        healed: None,
        agreement: Agreement::Unknown { reason: reason.into() },
        keys: Vec::new(),
        acknowledged: 0,
        lost: Vec::new(),
        phantoms: Vec::new(),
        breaches: Vec::new(),
    };
    let finding = finding(&convergence, &Keys::new(), DataType::default());
    (convergence, finding)
}

/// The worst of all. The counterexample is the first of: an undone delete, a loss, an undone remove, a phantom,
/// any other breach, disagreement.
pub(super) fn finding(convergence: &Convergence, keys: &Keys, data: DataType) -> Finding {
    let resurrection_in = |data_type: DataType| {
        let mut breaches = convergence.breaches.iter().filter(|_| data == data_type);
        let breach = breaches.find(|breach| matches!(breach, Breach::Resurrected { .. }))?;
        breach_witness(breach, convergence, keys, data)
    };
    let witness = resurrection_in(DataType::Register)
        .or_else(|| loss_witness(convergence, keys, data))
        .or_else(|| resurrection_in(DataType::Set))
        .or_else(|| {
            let phantom = convergence.phantoms.first()?;
            witness::phantom(phantom, keys.get(&phantom.key)?)
        })
        .or_else(|| breach_witness(convergence.breaches.first()?, convergence, keys, data))
        .or_else(|| witness::disagreement(convergence, keys));
    let validity = match (witness, &convergence.agreement) {
        (Some(witness), _) => Validity::Invalid { witness: Box::new(witness) },
        (None, Agreement::Unknown { reason }) => Validity::Unknown { reason: reason.clone() },
        (None, _) => Validity::Valid,
    };
    let disagreeing = match &convergence.agreement {
        Agreement::Refuted { keys } => keys.len(),
        _ => 0,
    };
    Finding {
        check: CHECK.into(),
        validity,
        summary: summary(convergence),
        operations: keys.values().map(operations_of).sum(),
        violations: convergence.lost.len()
            + convergence.phantoms.len()
            + convergence.breaches.len()
            + disagreeing,
        keys: refuted_keys(convergence),
    }
}

fn operations_of(key: &KeyOperations) -> usize {
    key.writes.len() + key.reads.values().map(Vec::len).sum::<usize>()
}

/// What is violated, or else how soon the nodes agreed.
fn summary(convergence: &Convergence) -> String {
    let keys = count(convergence.keys.len(), "key");
    let breaches = |which: fn(&Breach) -> bool| {
        convergence.breaches.iter().filter(|breach| which(breach)).count()
    };
    let mut parts = Vec::new();
    let mut add = |number: usize, part: &dyn Fn(usize) -> String| {
        parts.extend((number > 0).then(|| part(number)));
    };
    let writes = count(convergence.acknowledged, "write");
    add(convergence.lost.len(), &|n| format!("{} of {writes} lost", thousands(n)));
    add(convergence.phantoms.len(), &|n| format!("{} never written", count(n, "value")));
    let resurrected = breaches(|breach| matches!(breach, Breach::Resurrected { .. }));
    add(resurrected, &|n| format!("{} reappeared", count(n, "removed value")));
    let out_of_bounds = breaches(|breach| matches!(breach, Breach::OutOfBounds { .. }));
    add(out_of_bounds, &|n| format!("{} out of bounds", count(n, "counter")));
    let differ = breaches(|breach| matches!(breach, Breach::Differs { .. }));
    add(differ, &|n| format!("same updates, different states on {}", count(n, "key")));
    match &convergence.agreement {
        Agreement::Refuted { keys: differing } => {
            parts.push(format!("nodes disagree on {} of {keys}", thousands(differing.len())));
        }
        _ if !parts.is_empty() => {}
        Agreement::Agreed { after } => {
            return format!("all nodes agreed on {keys} within {:.3} s", after.as_secs_f64());
        }
        Agreement::Unknown { reason } => return reason.clone(),
    }
    parts.join(", ")
}

/// Keys with violations, the worst first.
fn refuted_keys(convergence: &Convergence) -> Vec<Name> {
    let mut counts: BTreeMap<&Name, usize> = BTreeMap::new();
    for lost in &convergence.lost {
        *counts.entry(&lost.key).or_default() += 1;
    }
    for phantom in &convergence.phantoms {
        *counts.entry(&phantom.key).or_default() += 1;
    }
    for breach in &convergence.breaches {
        *counts.entry(breach.key()).or_default() += 1;
    }
    if let Agreement::Refuted { keys } = &convergence.agreement {
        for key in keys {
            *counts.entry(key).or_default() += 1;
        }
    }
    let mut keys: Vec<(&Name, usize)> = counts.into_iter().collect();
    keys.sort_by_key(|&(_, count)| std::cmp::Reverse(count));
    keys.into_iter().map(|(key, _)| key.clone()).collect()
}

/// The key with most losses: its last lost update, and what shows that it is gone.
fn loss_witness(convergence: &Convergence, keys: &Keys, data: DataType) -> Option<Witness> {
    let count = |key: &Name| convergence.lost.iter().filter(|lost| lost.key == *key).count();
    let worst = refuted_keys(convergence).into_iter().rev().max_by_key(|key| count(key))?;
    let lost = convergence.lost.iter().rfind(|lost| lost.key == worst)?;
    let key = &keys[&worst];
    let state = convergence.keys.iter().find(|state| state.key == worst)?;
    let write = key.writes.iter().find(|write| write.index == lost.write)?;
    match data {
        DataType::Register => Some(register::loss_witness(lost, write, state, key)),
        DataType::Set => Some(set::loss_witness(lost, write, state, key)),
        DataType::Siblings => Some(siblings::loss_witness(lost, write, state, key)),
        // Of a counter nobody can say which update it was.
        DataType::Counter => None,
    }
}

fn breach_witness(
    breach: &Breach,
    convergence: &Convergence,
    keys: &Keys,
    data: DataType,
) -> Option<Witness> {
    let key = keys.get(breach.key())?;
    let state = convergence.keys.iter().find(|state| state.key == *breach.key())?;
    match breach {
        Breach::Resurrected { value, removed_by, .. } if data == DataType::Set => {
            let remove = key.writes.iter().find(|update| update.index == *removed_by)?;
            Some(set::resurrection_witness(remove, value, state, key))
        }
        Breach::Resurrected { removed_by, .. } if data == DataType::Register => {
            register::resurrection_witness(*removed_by, state, key)
        }
        Breach::Resurrected { value, .. } => siblings::resurrection_witness(value, state, key),
        Breach::OutOfBounds { .. } => Some(counter::bounds_witness(state, key)),
        Breach::Differs { reads, .. } => deliveries::witness(state, key, *reads),
    }
}
