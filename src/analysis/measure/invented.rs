//! Reads of values that no client tried to write. Nothing allows them.
//!
//! Session guarantees only constrain the order of values, so their checkers accept such a read, and `eventual` and
//! `durable` examine only the final reads. A run therefore looks for them whatever it checks.

use std::collections::{HashMap, HashSet};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::DataType::Counter;
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Time, Value};
use splitbrain_spec::WorkloadSpec;
use splitbrain_support::text;
use splitbrain_workload::DataType;

use super::replicas::{members, written};
use crate::input::describe::{end, is_read};

/// Client libraries repeat a request about this often at most. Retries do not explain a higher counter.
const MOST_ATTEMPTS: i64 = 20;

pub struct Invented {
    pub reads: usize,
    /// `3 reads of unwritten values`.
    pub summary: String,
    pub is_of_counters: bool,
    /// The first of them.
    pub witness: Witness,
}

impl Invented {
    /// Makes the finding a violation that shows these reads first.
    pub fn violate(self, finding: &mut Finding) {
        finding.summary = match finding.validity.is_invalid() {
            true => format!("{}; {}", self.summary, finding.summary),
            false => self.summary,
        };
        finding.violations = finding.violations.max(self.reads);
        finding.validity = Validity::Invalid { witness: Box::new(self.witness) };
    }
}

/// The attempted writes of one key.
#[derive(Default)]
struct Written<'h> {
    values: HashSet<&'h Value>,
    /// The sums of the negative and of the positive ones.
    sums: (i64, i64),
}

pub fn find(data_type: &DataType, history: &History) -> Option<Invented> {
    let mut keys: HashMap<_, Written<'_>> = HashMap::new();
    for write in history.operations.iter().filter(|it| Class::of(&it.f) == Some(Class::Write)) {
        let Written { values, sums } = keys.entry(&write.key).or_default();
        values.insert(written(write));
        if let Value::Int(amount) = write.input {
            *sums = (sums.0.saturating_add(amount.min(0)), sums.1.saturating_add(amount.max(0)));
        }
    }
    let unwritten = Written::default();
    let invented = |read: &Operation| {
        let Written { values, sums } = keys.get(&read.key).unwrap_or(&unwritten);
        let is_invented = |value: &&Value| match value {
            Value::Nil => false,
            Value::Int(sum) if data_type.copies == Some(Counter) => {
                !(sums.0..=sums.1).contains(sum)
            }
            value => !values.contains(value),
        };
        members(&read.output).iter().find(is_invented).cloned()
    };
    let returns_data = |it: &&Operation| {
        it.outcome == Outcome::Ok && (it.f == Function::Read || it.f.as_str() == "dequeue")
    };
    let mut reads =
        history.operations.iter().filter(returns_data).filter_map(|it| Some((it, invented(it)?)));
    let (read, value) = reads.next()?;
    let key = read.key.as_deref().unwrap_or_default();
    let is_of_counters = data_type.copies == Some(Counter);
    let why = match (keys.get(&read.key).unwrap_or(&unwritten).sums, &value) {
        ((_, most), Value::Int(sum)) if is_of_counters && *sum > most => {
            format!("although its increments add up to at most {most}")
        }
        _ => "which was never written".into(),
    };
    let witness = Witness {
        sentence: format!("a {} of key {key} returned {value:#}, {why}", read.f),
        operations: vec![read.clone()],
        arrows: Vec::new(),
        instead: None,
    };
    let reads = 1 + reads.count();
    let what = match is_of_counters {
        true => "beyond the sum of all attempted increments",
        false => "of unwritten values",
    };
    let summary = format!("{} {what}", text::count(reads, "read", "reads"));
    Some(Invented { reads, summary, is_of_counters, witness })
}

/// Whether the counterexample reads a counter that exceeds all increments requested until then, by no more than
/// their repetition explains. Rejected increments count as requested, since applying one is another bug.
pub fn counts_twice(data_type: &DataType, history: &History, witness: &Witness) -> bool {
    let is_too_high = |read: &Operation| {
        let Value::Int(sum) = read.output else { return false };
        let earlier = history.operations.iter().take_while(|it| it.invoke <= end(read));
        let adds = earlier.filter(|it| it.key == read.key && it.f.as_str() == "add");
        let amounts = adds.map(|it| if let Value::Int(amount) = it.input { amount } else { 0 });
        let most = amounts.filter(|it| *it > 0).fold(0, i64::saturating_add);
        most < sum && sum <= most.saturating_mul(MOST_ATTEMPTS)
    };
    data_type.copies == Some(Counter)
        && witness.operations.iter().any(|it| is_read(it) && is_too_high(it))
}

/// By how much counters exceed the increments that were requested.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repeated {
    pub extra: usize,
    requested: usize,
    /// Whether an increment may be missing from a sum, so that a repetition can have taken its place.
    is_lower_bound: bool,
}

impl Repeated {
    /// Sums the largest excess that a read of each key shows. `None` unless every increment adds 1.
    pub fn of(history: &History) -> Option<Repeated> {
        let adds = Vec::from_iter(history.operations.iter().filter(|it| it.f.as_str() == "add"));
        if adds.iter().any(|it| it.input != Value::Int(1)) {
            return None;
        }
        let mut invocations: HashMap<_, Vec<Time>> = HashMap::new();
        for add in &adds {
            invocations.entry(&add.key).or_default().push(add.invoke);
        }
        let mut excess: HashMap<_, usize> = HashMap::new();
        for read in history.operations.iter().filter(|it| is_read(it)) {
            let (Value::Int(sum), Some(times)) = (&read.output, invocations.get(&read.key)) else {
                continue;
            };
            let requested = times.partition_point(|it| *it <= end(read));
            let most = excess.entry(&read.key).or_default();
            *most = usize::try_from(*sum).unwrap_or(0).saturating_sub(requested).max(*most);
        }
        let extra = excess.into_values().fold(0, usize::saturating_add);
        let is_lower_bound = adds.iter().any(|it| it.outcome != Outcome::Ok);
        // A higher excess means that some were applied more than twice.
        (1..=adds.len()).contains(&extra).then_some(Repeated {
            extra,
            requested: adds.len(),
            is_lower_bound,
        })
    }

    /// A partition or a fault of a node can lose acknowledged increments, each of which hides a repetition.
    pub fn under_faults(mut self, workload: &WorkloadSpec) -> Repeated {
        self.is_lower_bound |= workload.faults().any(|it| it.fault != "link");
        self
    }

    /// `48 of 872 increments counted twice`.
    pub fn summary(&self) -> String {
        let bound = if self.is_lower_bound { "at least " } else { "" };
        let requested = text::count(self.requested, "increment", "increments");
        format!("{bound}{} of {requested} counted twice", text::thousands(self.extra as u64))
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;

    /// The reads are the counterexample.
    fn is_counted_twice(data_type: &str, lines: &str) -> bool {
        let mut history = notation::history(&lines.replace("; ", "\n"));
        history.operations.sort_by_key(|it| it.invoke);
        let operations = history.operations.iter().filter(|it| is_read(it)).cloned().collect();
        let witness =
            Witness { sentence: String::new(), operations, arrows: Vec::new(), instead: None };
        counts_twice(splitbrain_workload::find(data_type).unwrap(), &history, &witness)
    }

    #[test]
    fn each_key_counts_its_largest_excess_once() {
        let summary = |lines: &str| {
            let mut history = notation::history(&lines.replace("; ", "\n"));
            history.operations.sort_by_key(|it| it.invoke);
            Repeated::of(&history).map(|it| it.summary())
        };
        let adds = "1 add@k 1 10..11; 1 add@k 1 12..13; 1 add@j 1 14..15; 1 add@k 1 50..51";
        let reads = "2 read@k -> 3 20..21; 2 read@k -> 4 60..61; 2 read@j -> 2 62..63";
        assert_eq!(
            summary(&format!("{adds}; {reads}")).unwrap(),
            "2 of 4 increments counted twice"
        );
        assert_eq!(summary(&format!("{adds}; 2 read@k -> 3 60..61")), None);
        assert_eq!(summary(&format!("{adds}; 2 read@k -> 9 60..61")), None);
        assert_eq!(summary(&format!("{adds}; 1 add@j 2 16..17; {reads}")), None);
    }

    #[test]
    fn a_counter_is_counted_twice_if_only_repeated_increments_explain_it() {
        let adds = "1 add@k 1 10..11; 2 add@k 1 12..13; 1 add@other 1 14..15; 1 add@k 1 50..51";
        for (sum, expected) in [(1, false), (2, false), (3, true), (4, true), (777_777, false)] {
            let lines = format!("{adds}; 3 read@k -> {sum} 20..21");
            assert_eq!(is_counted_twice("counter", &lines), expected, "{sum}");
        }
        assert!(!is_counted_twice("set", &format!("{adds}; 3 read@k -> 3 20..21")));
        assert!(!is_counted_twice("counter", "3 read@k -> 1 20..21"));
    }
}
