//! An upper bound of the lost writes, for the types in which later operations can hide a loss.

use std::collections::HashMap;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::DataType::Register;
use splitbrain_checkers::history::{History, Operation, Outcome, Value};

use super::{Trail, trails};
use crate::WorkloadType;

/// `lost` writes are missing from the final reads.
pub fn most_lost(data_type: &'static dyn WorkloadType, history: &History, lost: usize) -> usize {
    let writes = || history.operations.iter().filter(|it| it.class() == Some(Class::Write));
    let count = |outcome| writes().filter(|it| it.outcome == outcome).count();
    let is_unit = |it: &Operation| {
        matches!((it.f.as_str(), &it.input), ("enqueue" | "dequeue", _) | ("add", Value::Int(1)))
    };
    let most = if !data_type.can_hide_loss() {
        lost
    } else if data_type.copies == Some(Register) {
        count(Outcome::Ok) - trails(data_type, history).iter().map(survivors).sum::<usize>()
    } else if writes().all(is_unit) && !trails(data_type, history).iter().any(has_surplus) {
        // Each indeterminate operation can make up for one loss.
        lost + count(Outcome::Info)
    } else {
        count(Outcome::Ok)
    };
    most.max(lost)
}

/// Whether a counter was read above its increments. Any number of repeated increments may then stand in for lost ones.
fn has_surplus(trail: &Trail<'_>) -> bool {
    let is_increment = |it: &&&Operation| it.f.as_str() == "add" && it.outcome != Outcome::Fail;
    let increments = trail.workload.iter().filter(is_increment).count();
    let mut reads =
        trail.workload.iter().chain(&trail.finals).filter(|it| it.class() == Some(Class::Read));
    reads.any(|it| matches!(it.output, Value::Int(sum) if sum > increments as i64))
}

/// The acknowledged writes of a register's final values, and of those that a chain of compare-and-sets replaced.
fn survivors(trail: &Trail<'_>) -> usize {
    let effective = trail.workload.iter().filter(|it| it.outcome != Outcome::Fail);
    let mut writers: HashMap<_, _> =
        effective.filter_map(|it| Some((it.written()?, *it))).collect();
    let (mut values, mut count) = (Vec::from_iter(trail.finals.iter().map(|it| &it.output)), 0);
    while let Some(value) = values.pop() {
        let Some(write) = writers.remove(value) else { continue };
        count += usize::from(write.outcome == Outcome::Ok);
        values.extend(write.input.as_pair().map(|(replaced, _)| replaced));
    }
    count
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    #[test]
    fn an_overwritten_write_and_an_indeterminate_or_repeated_increment_can_hide_a_loss() {
        for (name, lines, most) in [
            (
                "register",
                "0 write@k 1 0..1; 0 write@k 2 2..3; 0 write@k 3 4..5; 0 replica-read@k -> 2 6..7",
                2,
            ),
            (
                "register",
                "0 write@k 1 0..1; 0 cas@k [1 2] 2..3; 0 write@k 3 4..5; 0 replica-read@k -> 2 6..7",
                1,
            ),
            ("counter", "0 add@k 1 0..1; 0 add@k 1 2..3; 0 add@k 1 4..5; 0 add@k 1 6..", 2),
            ("counter", "0 add@k 1 0..1; 0 add@k 1 2..3; 0 add@j 1 4..5; 0 read@j -> 1 6..7", 1),
            ("counter", "0 add@k 1 0..1; 0 add@k 1 2..3; 0 add@j 1 4..5; 0 read@j -> 2 6..7", 3),
            ("pn-counter", "0 add@k 1 0..1; 0 add@k -1 2..3; 0 add@k 1 4..5", 3),
            ("set", "0 add@k 1 0..1; 0 add@k 2 2..3; 0 add@k 3 6..", 1),
        ] {
            let history = notation::history(&lines.replace("; ", "\n"));
            assert_eq!(most_lost(crate::find(name).unwrap(), &history, 1), most, "{lines}");
        }
    }
}
