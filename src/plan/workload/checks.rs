//! Reads `check` and `expect`. Both take checks, CAP verdicts and limits, as a list or as a map.

use std::ops::Range;

use splitbrain_checkers::transactions::Level;
use splitbrain_spec::workload::expect::{Expectation, SIGNS, availability};
use splitbrain_spec::{Check, WorkloadSpec, cap_phases};
use splitbrain_support::document::{Entry, Kind};
use splitbrain_support::names::{canonical, instead_of, misspelt};
use splitbrain_workload::REGISTRY;

use super::{Draft, bounds, expectations};
use crate::rules::Subject;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

pub const CHECK: Field = (
    "check",
    "[linearizable, convergent, available]",
    Shape::List(&Shape::Either(&[Shape::Word(every_check), Shape::Fields(&COMMON), MAP])),
);
pub const EXPECT: Field =
    ("expect", "[CP, \"writes-back<2s\"]", Shape::List(&Shape::Either(&[Shape::Text, MAP])));
pub const LEVEL: Field =
    (ISOLATION, "serializable", Shape::Word(|| Level::all().map(Level::name).collect()));

const MAP: Shape = Shape::Named(&Shape::Any);
pub const ISOLATION: &str = "isolation";
/// The keys whose values are items again, as in `cap: CP`.
const HEADINGS: [&str; 3] = ["cap", "verdict", "consistency"];
const OF_CODE: [&str; 2] = ["client-recovers", "client-crash-free"];
const DUPLICATES: &str = "duplicates";
/// The models that a duplicate violates, and that therefore stand for `duplicates=0`.
const OF_DUPLICATES: [&str; 6] =
    ["log", "fifo-queue", "priority-queue", "total-queue", "at-most-once", "unique-ids"];
const WITHIN: Shape =
    Shape::Fields(&Schema { what: "a bound", fields: &[("within", "5s", Shape::Text)] });
/// The maps that editors complete.
const COMMON: Schema = Schema {
    what: "a check",
    fields: &[
        LEVEL,
        ("convergent", "{ within: 5s }", WITHIN),
        ("eventual", "{ within: 5s }", WITHIN),
        ("available", "99%", Shape::Text),
        (bounds::LATENCY, "{ p99: 100ms }", Shape::Named(&Shape::Text)),
    ],
};

/// The checks of all data types, and those of `code`.
fn every_check() -> Vec<&'static str> {
    let mut checks: Vec<&str> = Vec::new();
    for (name, _) in REGISTRY.iter().flat_map(|&it| Check::applicable(it, it.properties())) {
        if !checks.contains(&name) {
            checks.push(name);
        }
    }
    checks.extend(OF_CODE);
    checks
}

pub fn read(reader: &Reader, fields: &Fields, draft: &mut Draft) {
    let data_type = draft.workload.data_type;
    let known = Check::applicable(data_type, data_type.properties());
    let mut items = Items { reader, draft, known, is_expect: false };
    match fields.get(CHECK.0) {
        None => usual_checks(items.draft),
        // Whether no checks will do depends on the command line.
        Some(entry) if entry.value.kind == Kind::List(Vec::new()) => {
            items.draft.put(Subject::Checks, &entry.key_bytes);
            items.draft.unclear.checks = false;
        }
        Some(entry) => {
            let example = own_check(items.draft);
            reader.set_example(entry, &example);
            let is_complete = items.list(entry, &example).is_some();
            items.draft.unclear.checks = !is_complete;
            match is_complete && !items.draft.places.contains_key(&Subject::Checks) {
                true => usual_checks(items.draft),
                false => items.draft.put(Subject::Checks, &entry.key_bytes),
            }
        }
    }
    if let Some(entry) = fields.get(ISOLATION).filter(|_| items.draft.has_transactions()) {
        // The level replaces the default one.
        if !items.draft.places.contains_key(&Subject::Checks) {
            items.draft.workload.checks.retain(|check| *check != Check::Model(data_type.model));
        }
        items.isolation(entry);
    }
    if let Some(entry) = fields.get(EXPECT.0) {
        items.is_expect = true;
        items.list(entry, EXPECT.1);
    }
}

/// A value of `check` that suits the data type.
fn own_check(draft: &Draft) -> String {
    let data_type = draft.workload.data_type;
    let name = if data_type.is_one_copy { Check::Linearizable.as_str() } else { data_type.model };
    format!("[{name}]")
}

fn usual_checks(draft: &mut Draft) {
    let has_reads = draft.unclear.operations || draft.workload.has_reads();
    draft.workload.checks = usual(&draft.workload, has_reads);
    draft.unclear.checks = draft.unclear.phases;
}

/// The default of `check`: everything that can be judged with these phases.
pub fn usual(workload: &WorkloadSpec, has_reads: bool) -> Vec<Check> {
    let WorkloadSpec { data_type, phases, .. } = workload;
    // With other faults, a partition that is too short to judge must not make the run unknown.
    let faults = phases.iter().filter(|phase| phase.is_fault()).count();
    let has_cap_result = faults > 0 && cap_phases(phases).len() == faults;
    // A workload that only writes is checked by its final reads.
    let only_writes = !has_reads;
    let is_durable = workload.stores_data();
    let is_usual = |check: &Check| match check {
        Check::Linearizable => !(only_writes && is_durable),
        Check::Convergent => true,
        Check::Available => has_cap_result && !only_writes,
        Check::Model(name) => *name == data_type.model,
        Check::Durable => is_durable,
        Check::Isolation(_) => false,
    };
    let checks =
        Check::applicable(data_type, data_type.properties()).into_iter().map(|(_, check)| check);
    checks.filter(is_usual).collect()
}

/// Adds the items of one field to the draft. The methods return `None` after an error.
struct Items<'a> {
    reader: &'a Reader,
    draft: &'a mut Draft,
    /// The checks of the data type.
    known: Vec<(&'static str, Check)>,
    is_expect: bool,
}

impl Items<'_> {
    fn list(&mut self, entry: &Entry, example: &str) -> Option<()> {
        let reader = self.reader;
        let items = reader.list(&entry.value, &entry.key, example)?;
        let mut is_complete = true;
        for (at, item) in items.iter().enumerate() {
            if item.as_map().is_some_and(|entries| !entries.is_empty()) {
                for entry in reader.entries(item, &entry.key, &[])? {
                    is_complete &= self.entry(entry).is_some();
                }
                continue;
            }
            match reader.text(item, &entry.key, example) {
                Some(word)
                    if !self.is_expect && items[..at].iter().any(|it| it.kind == item.kind) =>
                {
                    reader.refuse(
                        &item.bytes,
                        format!("duplicate check `{word}`"),
                        "remove one of the two",
                    );
                }
                word => is_complete &= word.and_then(|it| self.word(&it, &item.bytes)).is_some(),
            }
        }
        is_complete.then_some(())
    }

    fn names(&self) -> Vec<&'static str> {
        self.known.iter().map(|(name, _)| *name).collect()
    }

    fn find(&self, word: &str) -> Option<Check> {
        let name = canonical(word, &self.names());
        let own = self.known.iter().find(|(known, _)| Some(*known) == name).map(|(_, it)| *it);
        let level =
            Level::all().find(|level| level.name() == word && self.draft.has_transactions());
        own.or(level.map(Check::Isolation))
    }

    fn add(&mut self, check: Check, bytes: &Range<usize>) {
        // Adaptation may drop default checks, but not one that was asked for.
        self.draft.places.entry(Subject::Checks).or_insert_with(|| bytes.clone());
        self.draft.put(Subject::Check(check), bytes);
        if !self.draft.workload.checks.contains(&check) {
            self.draft.workload.checks.push(check);
        }
    }

    /// The workload's check that already requires what this limit does.
    fn implying(&self, limit: &str) -> Option<Check> {
        let limit: String = limit.split_whitespace().collect();
        let is_zero = matches!(limit.strip_prefix(DUPLICATES)?, "=0" | "==0" | "<=0" | "<1");
        let mut checks = self.draft.workload.checks.iter().copied();
        checks.find(|check| is_zero && OF_DUPLICATES.contains(&check.as_str()))
    }

    fn word(&mut self, word: &str, bytes: &Range<usize>) -> Option<()> {
        if let Some(check) = self.implying(word) {
            self.add(check, bytes);
            return Some(());
        }
        // Every run with `code` has them, so naming one only replaces the default checks.
        if OF_CODE.contains(&word) && self.draft.workload.code().is_some() && !self.is_expect {
            self.draft.put(Subject::Checks, bytes);
            return Some(());
        }
        // A failed parse computes a suggestion, which a valid check does not need.
        let is_expectation = || word.contains(SIGNS) || word.parse::<Expectation>().is_ok();
        match self.find(word) {
            Some(check) if !(self.is_expect && is_expectation()) => self.add(check, bytes),
            None if !self.is_expect && !is_expectation() => return self.unknown(word, bytes),
            _ => expectations::push(self.reader, bytes, word, self.draft)?,
        }
        Some(())
    }

    fn unknown(&self, word: &str, bytes: &Range<usize>) -> Option<()> {
        self.reader.refuse(
            bytes,
            format!("unknown check `{word}`"),
            instead_of(word, self.names()),
        );
        None
    }

    fn entry(&mut self, entry: &Entry) -> Option<()> {
        let (Entry { key, key_bytes, value }, reader) = (entry, self.reader);
        if let Some((_, example, _)) = COMMON.fields.iter().find(|(name, ..)| name == key) {
            reader.set_example(entry, example);
        }
        let reject = |message: String, accepted: &str| {
            reader.refuse(key_bytes, message, accepted);
            None
        };
        let metric = match (self.find(key), &value.kind) {
            _ if key == ISOLATION => return self.isolation(entry),
            _ if HEADINGS.contains(&&**key) => return self.list(entry, "CP"),
            (_, Kind::Number(number)) if key == DUPLICATES => {
                return self.word(&format!("{key}={number}"), key_bytes);
            }
            (_, Kind::Bool(true)) => return self.word(key, key_bytes),
            (_, Kind::Text(text)) if text == "pass" => return self.word(key, key_bytes),
            (_, Kind::Bool(false)) => {
                let accepted = "remove it. A verdict such as `expect: AP` excuses what it implies";
                return reject(format!("`{key}` cannot be `false`"), accepted);
            }
            (Some(Check::Available), _) => availability(&self.draft.workload),
            (Some(check), _) => {
                self.add(check, key_bytes);
                match check {
                    Check::Durable => "lost",
                    _ if check.is_of_agreement() => "agreed",
                    _ => {
                        let accepted = "use a limit, such as `expect: [\"stale<1%\"]`. See `splitbrain list metrics`";
                        return reject(format!("`{key}` takes no bound"), accepted);
                    }
                }
            }
            _ if key.starts_with(ISOLATION) || misspelt(key, [ISOLATION]).is_some() => {
                return reject(format!("unknown check `{key}`"), "did you mean `isolation`?");
            }
            _ if !bounds::is_metric(key) && misspelt(key, self.names()).is_some() => {
                return self.unknown(key, key_bytes);
            }
            _ => key,
        };
        bounds::read(reader, metric, entry, self.draft)
    }

    fn isolation(&mut self, entry @ Entry { key_bytes, value, .. }: &Entry) -> Option<()> {
        if !self.draft.has_transactions() {
            let name = self.draft.workload.data_type.name;
            let message =
                format!("`isolation` requires transactions, which `type: {name}` does not have");
            let accepted =
                format!("use `check: {}`, or `type: list-append`", own_check(self.draft));
            self.reader.refuse_field(entry, message, accepted);
            return None;
        }
        let levels: Vec<_> = Level::all().map(|level| (level.name(), level)).collect();
        self.add(Check::Isolation(self.reader.word(value, ISOLATION, &levels)?), key_bytes);
        Some(())
    }
}
