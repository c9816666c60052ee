//! Which of all violations of linearizability a reader is shown: the one that tells most.
//!
//! That is a value that nobody wrote, if one was read; else the stalest read while links were cut;
//! else the stalest read. The key with most violations may have none but reads that were late by a
//! moment, which convince nobody.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::format::Reading;
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::staleness::{StaleRead, impossible_reads, stale_reads};
use splitbrain_checkers::{keys, register};

/// How much a key tells; more is worse.
#[derive(Debug, Default, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Weight {
    impossible: usize,
    during_cut: bool,
    age: Duration,
}

/// Puts the refuted keys in the order of what they tell, and shows the witness of the first.
pub fn tell_most(finding: &mut Finding, reading: &Reading, partitions: &[Partition]) {
    if !finding.validity.is_invalid() {
        return;
    }
    let options = Options { clock: reading.clock, ..Options::default() };
    let all = keys::split_by_key(&reading.history);
    let mut weighed: BTreeMap<&Name, (Weight, Option<StaleRead>)> = BTreeMap::new();
    for key in &finding.keys {
        let operations = all.get(&Some(key.clone())).map_or(&[][..], Vec::as_slice);
        weighed.insert(key, weigh(operations, partitions, &options));
    }
    let mut order: Vec<Name> = finding.keys.clone();
    order.sort_by_cached_key(|key| Reverse(weighed[key].0.clone()));
    let Some(first) = order.first() else { return };
    let operations = all.get(&Some(first.clone())).map_or(&[][..], Vec::as_slice);
    if let Some(witness) = witness(operations, &weighed[first], &options) {
        finding.validity = Validity::Invalid { witness };
        finding.keys = order;
    }
}

fn weigh(
    operations: &[&Operation],
    partitions: &[Partition],
    options: &Options<'_>,
) -> (Weight, Option<StaleRead>) {
    let invoked: BTreeMap<u64, Time> =
        operations.iter().map(|operation| (operation.index, operation.invoke)).collect();
    let weight = |stale: &StaleRead| {
        let at = invoked[&stale.read];
        let is_cut = |cut: &Partition| cut.began <= at && at < cut.heal_commanded;
        (partitions.iter().any(is_cut), stale.age)
    };
    let impossible = impossible_reads(operations, &options.initial).unwrap_or(0);
    let stale = stale_reads(operations, &options.initial).unwrap_or_default();
    let worst = stale.into_iter().max_by_key(weight);
    let (during_cut, age) = worst.as_ref().map(weight).unwrap_or_default();
    (Weight { impossible, during_cut, age }, worst)
}

fn witness(
    operations: &[&Operation],
    (weight, stale): &(Weight, Option<StaleRead>),
    options: &Options<'_>,
) -> Option<Box<Witness>> {
    let stale = stale.as_ref().filter(|_| weight.impossible == 0);
    let told = stale.and_then(|stale| register::witness_of(operations, stale, options));
    told.map(Box::new).or_else(|| match register::check_key(operations, options).validity {
        Validity::Invalid { witness } => Some(witness),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::checker::Checker;
    use splitbrain_checkers::clock::Clock;
    use splitbrain_checkers::format::Format;
    use splitbrain_checkers::limits::Limits;
    use splitbrain_checkers::notation;

    use super::*;
    use crate::synthetic;

    /// The finding of a history with a cut from 100 to 200 ns.
    fn told(lines: &str) -> Finding {
        let reading = Reading {
            history: notation::history(lines),
            problems: Vec::new(),
            format: Format::JsonLines,
            clock: Clock::default(),
        };
        let mut cut = synthetic::stale_reads().cluster.windows.remove(0);
        (cut.began, cut.heal_commanded) = (Time(100), Time(200));
        let options = Options { limits: Limits::default(), ..Options::default() };
        let checker: &Checker = &register::CAS_REGISTER;
        let time = Duration::from_secs(60);
        let mut finding = crate::input::history::run(checker, &reading, &options, time);
        tell_most(&mut finding, &reading, &[cut]);
        finding
    }

    /// Twice stale by a moment before the cut.
    const EARLY: &str = "0 write@x 1     0..10
         0 write@x 2    20..30
         1 read@x -> 1  35..36
         0 write@x 3    40..50
         1 read@x -> 2  55..56
";
    /// Stale in the cut, by 60 ns and by 80.
    const DURING: &str = "0 write@y 1     0..10
         0 write@y 2   101..110
         1 read@y -> 1 170..175
         1 read@y -> 1 190..195
";
    /// Stale by more, after the heal.
    const LATE: &str = "0 write@z 1     0..10
         0 write@z 2    20..30
         1 read@z -> 1 300..310
";

    #[test]
    fn the_stalest_read_of_a_cut_is_shown_first() {
        let finding = told(&format!("{EARLY}{DURING}{LATE}"));
        let keys: Vec<&str> = finding.keys.iter().map(|key| &**key).collect();
        assert_eq!(keys, ["y", "z", "x"]);
        let witness = finding.validity.witness().unwrap();
        assert!(witness.operations.iter().any(|operation| operation.invoke == Time(190)));
        assert_eq!(witness.operations.len(), 3, "{}", witness.sentence);
        assert_eq!((finding.violations, finding.keys.len()), (5, 3));
    }

    #[test]
    fn without_one_it_is_the_stalest_and_before_all_what_nobody_wrote() {
        let finding = told(&format!("{EARLY}{LATE}"));
        assert_eq!(&*finding.keys[0], "z");
        let odd = "0 write@odd 1 0..10 \n 1 read@odd -> 7 20..30\n";
        let finding = told(&format!("{EARLY}{DURING}{odd}"));
        let sentence = &finding.validity.witness().unwrap().sentence;
        assert!(sentence.contains("No operation wrote 7"), "{sentence}");
    }
}
