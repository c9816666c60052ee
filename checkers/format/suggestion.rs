//! Proposes the mapping for a file that cannot be read, from the values in its first lines.
//!
//! Each guess is tried on those lines, and the one that leaves the fewest problems wins.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::annotations::{are_operations, status_of_word};
use super::calls::get;
use super::doubts::shell_word;
use super::fields::{Field, field, is_among, kind_of, plain};
use super::fit::standard_name;
use super::mapping::returns_value;
use super::records::{FIELDS_MAX, Record, head, records, role};
use super::request::OPERATION;
use super::row_times::Columns;
use super::timestamp::Timestamp;
use super::{EventType, Mapping, Status, envelope, read_with, rows};
use crate::history::Kind;
use crate::registry;

/// The most words that a type can have.
const WORDS_MAX: usize = 8;
/// How words for an invocation begin.
const INVOCATIONS: [&str; 7] = ["call", "inv", "start", "begin", "req", "send", "sent"];

/// The role of a nested request.
const INPUT: &str = "input";

/// The flags to add to `mapping`, such as `--map-field p=process`, if they let more of the file be read.
/// `start` is the file, or at least its first 64 KiB.
pub fn suggest_flags(start: &[u8], mapping: &Mapping) -> Option<String> {
    let (text, _) = envelope::remove(head(start).into(), mapping);
    let problems = |mapping: &Mapping| {
        let reading = read_with(&text, mapping).ok()?.recorded.reading;
        let operations = &reading.history.operations;
        // An event without a function is read as a transaction.
        let lacks_function = operations.iter().all(|it| it.f.as_str() == "txn");
        (!operations.is_empty()).then_some((lacks_function, reading.problems.len()))
    };
    let guesses = Sample::new(&text, mapping)?.guesses();
    let tried = guesses.iter().filter_map(|guess| Some((problems(guess)?, guess)));
    let (remaining, best) = tried.min_by_key(|(problems, _)| *problems)?;
    problems(mapping).is_none_or(|before| remaining < before).then(|| flags(best, mapping))
}

fn flags(guess: &Mapping, given: &Mapping) -> String {
    let flag = |name: &str, from: &str, to: String| format!("--{name} {}={to}", shell_word(from));
    let fields = guess.fields.iter().filter(|(from, to)| given.fields.get(*from) != Some(*to));
    let types = guess.types.iter().filter(|(from, _)| !given.types.contains_key(*from));
    let skipped = (guess.skip_lines != given.skip_lines).then_some(guess.skip_lines);
    let mut all = Vec::from_iter(skipped.map(|lines| format!("--skip-lines {lines}")));
    all.extend(fields.map(|(from, to)| flag("map-field", from, to.clone())));
    all.extend(types.map(|(from, to)| flag("map-type", from, to.to_string())));
    all.join(" ")
}

struct Sample {
    /// From the first operation on.
    records: Vec<Record>,
    /// The names of the fields besides the function, in the order of the file.
    names: Vec<String>,
    /// The field that names the function, or the request that contains it.
    function: String,
    /// The user's mapping, with the function and the header.
    mapping: Mapping,
}

impl Sample {
    fn new(text: &[u8], given: &Mapping) -> Option<Sample> {
        let (mut records, first_line) = records(text);
        let mut names: Vec<String> = Vec::new();
        // From the last line, because a header has other fields than the events.
        for (name, _) in records.iter().rev().flat_map(|it| &it.fields) {
            if names.len() < FIELDS_MAX && !names.contains(name) && given.field(name, &[]).is_some()
            {
                names.push(name.clone());
            }
        }
        let is_known = |f: &str| {
            let f = given.function(f);
            standard_name(f).is_some()
                || registry::CHECKERS.iter().any(|it| it.functions.contains(&f))
        };
        let score = |name: &&String| {
            let known = records.iter().filter(|it| it.word(name).is_some_and(is_known)).count();
            (known, role(name, given) == Some(Field::F))
        };
        let best = names.iter().max_by_key(score).filter(|it| score(it) != (0, false));
        let is_request = |name: &&String| {
            let mut objects = records.iter().filter_map(|it| object(it, name));
            !is_among(given.target(name).unwrap_or(name.as_str()), &[INPUT])
                && objects.any(|it| get(&it, OPERATION).is_some())
        };
        let request =
            names.iter().find(is_request).filter(|it| best.is_none_or(|best| best == *it));
        let function = request.or(best)?.clone();
        let mut mapping = given.clone();
        if request.is_some() {
            mapping.fields.insert(function.clone(), INPUT.to_owned());
        } else if role(&function, given) != Some(Field::F) {
            mapping.fields.insert(function.clone(), "f".to_owned());
        }
        records.drain(..records.iter().position(|it| it.get(&function).is_some())?);
        if first_line.is_some_and(|line| line < records[0].line)
            && !follows_operation(text, &records[0])
        {
            mapping.skip_lines = mapping.skip_lines.max(records[0].line - 1);
        }
        names.retain(|name| *name != function && records.iter().any(|it| it.get(name).is_some()));
        Some(Sample { records, names, function, mapping })
    }

    fn operations(&self) -> impl Iterator<Item = &Record> {
        self.records.iter().filter(|it| it.get(&self.function).is_some())
    }

    fn has(&self, wanted: Field) -> bool {
        self.names.iter().any(|name| role(name, &self.mapping) == Some(wanted))
    }

    /// The fields that have no meaning yet.
    fn unknown(&self) -> impl Iterator<Item = &String> {
        let is_free = |name: &&String| self.mapping.target(name).is_none() && field(name).is_none();
        self.names.iter().filter(is_free)
    }

    /// The likeliest first.
    fn guesses(&self) -> Vec<Mapping> {
        if self.mapping.target(&self.function) == Some(INPUT) {
            return self.as_calls();
        }
        let is_invocation = |name: &&String| {
            let word = self.records[0].word(name).map(plain);
            word.is_some_and(|word| INVOCATIONS.iter().any(|it| word.starts_with(it)))
        };
        let mut types = Vec::from_iter(self.names.iter().filter(is_invocation));
        let mut with_duration = None;
        if types.is_empty() {
            with_duration = self.with_duration();
            if let Some(rows) = self.as_rows() {
                let all = [Some(self.mapping.clone()), with_duration, Some(rows)];
                return all.into_iter().flatten().collect();
            }
            let is_type = |name: &&String| role(name, &self.mapping) == Some(Field::Type);
            let others = self.unknown().filter(|it| !rows::is_time(it, &self.mapping));
            types = self.names.iter().filter(is_type).chain(others).collect();
        }
        let events = types.into_iter().flat_map(|name| self.as_events(name));
        std::iter::once(self.mapping.clone()).chain(events).chain(with_duration).collect()
    }

    /// The mappings for a nested request, one for each field that could be its response.
    fn as_calls(&self) -> Vec<Mapping> {
        let mut outputs = Vec::from_iter(self.unknown());
        outputs.sort_by_key(|name| self.operations().all(|it| object(it, name).is_none()));
        let mut guesses = Vec::new();
        for base in std::iter::once(self.mapping.clone()).chain(self.as_rows()) {
            guesses.push(base.clone());
            for output in &outputs {
                let mut mapping = base.clone();
                mapping.fields.insert((*output).clone(), "output".to_owned());
                guesses.push(mapping);
            }
        }
        guesses
    }

    fn with_duration(&self) -> Option<Mapping> {
        let roles = Columns::new(&self.records, &self.mapping).proposed_duration()?;
        let mut mapping = self.mapping.clone();
        mapping.fields.extend(roles);
        Some(mapping)
    }

    /// Maps the two fields that make the shortest operations, relative to the whole history.
    fn as_rows(&self) -> Option<Mapping> {
        let is_time =
            |name: &&String| matches!(role(name, &self.mapping), None | Some(Field::Time));
        let times = || self.names.iter().filter(is_time);
        let pairs = times().flat_map(|start| times().map(move |end| (start, end)));
        let scored = pairs.filter_map(|(start, end)| {
            let span = |it: &Record| Some((None, it.time(start)?, it.time(end)?));
            let spans = Vec::from_iter(self.operations().filter_map(span));
            let seconds = |from: Timestamp, to: Timestamp| {
                to.whole.saturating_sub(from.whole) as f64
                    + (f64::from(to.billionths) - f64::from(from.billionths)) / 1e9
            };
            let whole =
                seconds(spans.iter().map(|it| it.1).min()?, spans.iter().map(|it| it.2).max()?);
            let busy: f64 = spans.iter().map(|it| seconds(it.1, it.2)).sum();
            // Unlike keys and values, times rarely repeat.
            let distinct = BTreeSet::from_iter(spans.iter().flat_map(|it| [it.1, it.2])).len();
            let is_plausible = 2 * spans.len() > self.operations().count() && are_operations(spans);
            is_plausible.then_some((distinct, -busy / whole, start, end))
        });
        let (.., start, end) = scored.max_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)))?;
        let mut mapping = self.mapping.clone();
        mapping.fields.insert(start.clone(), "call".to_owned());
        mapping.fields.insert(end.clone(), "return".to_owned());
        Some(mapping)
    }

    /// The mappings with this field as the type, one for each field that could be the process.
    fn as_events(&self, name: &str) -> Vec<Mapping> {
        let words = BTreeSet::from_iter(self.records.iter().filter_map(|it| it.word(name)));
        let first = self.records[0].word(name).filter(|_| (2..=WORDS_MAX).contains(&words.len()));
        let Some(first) = first else { return Vec::new() };
        let mut mapping = self.mapping.clone();
        if role(name, &mapping) != Some(Field::Type) {
            mapping.fields.insert(name.to_owned(), "type".to_owned());
        }
        let has_invocations = words.iter().any(|word| kind_of(word) == Some(Kind::Invoke));
        let invocations = || self.operations().filter(|it| it.word(name) == Some(first));
        // About half of all events are invocations, so a rare word is not the word for them.
        let is_rare = 3 * invocations().count() < self.operations().count();
        if is_rare && !has_invocations && kind_of(first).is_none() {
            return Vec::new();
        }
        let fields = |word: &str| {
            let records = self.records.iter().filter(|it| it.word(name) == Some(word));
            BTreeSet::from_iter(records.flat_map(|it| &it.fields).map(|it| it.0.as_str()))
        };
        for word in words.iter().filter(|it| kind_of(it).is_none()) {
            // A completion without a function has at least its process or value.
            let is_shared = |it: &&str| *it != name && role(it, &self.mapping) != Some(Field::Time);
            let has_operation = fields(word).intersection(&fields(first)).any(is_shared);
            let kind = match status_of_word(word) {
                _ if *word == first && !has_invocations => EventType::Invoke,
                _ if !has_operation => EventType::Skip,
                Some(Status::Fail | Status::Mismatch) => EventType::Fail,
                Some(Status::Info) => EventType::Info,
                _ => EventType::Ok,
            };
            mapping.types.entry((*word).to_owned()).or_insert(kind);
        }
        let mut others = Vec::from_iter(self.unknown().filter(|it| *it != name));
        let is_read = |it: &Record| {
            it.word(&self.function).is_some_and(|f| returns_value(self.mapping.function(f)))
        };
        let is_value = |name: &&String| {
            invocations().any(is_read)
                && invocations().all(|it| it.get(name).is_none() == is_read(it))
        };
        if let ([value], false) =
            (&Vec::from_iter(others.iter().copied().filter(is_value))[..], self.has(Field::Value))
        {
            mapping.fields.insert((*value).clone(), "value".to_owned());
            others.retain(|it| it != value);
        }
        // In a sequential history any field pairs the events, so a short name decides.
        others.sort_by_key(|it| !is_like_process(it));
        let with_process =
            others.into_iter().filter(|_| !self.has(Field::Process)).map(|process| {
                let mut mapping = mapping.clone();
                mapping.fields.insert(process.clone(), "process".to_owned());
                mapping
            });
        std::iter::once(mapping.clone()).chain(with_process).collect()
    }
}

/// The JSON object in a field, which a record keeps as text.
fn object(record: &Record, name: &str) -> Option<Json> {
    serde_json::from_str(record.word(name)?).ok().filter(Json::is_object)
}

/// Whether the lines before a record have most of its field names. They are then a damaged operation and
/// not a header, and skipping them could change the verdict.
fn follows_operation(text: &[u8], record: &Record) -> bool {
    let lines = text.split(|byte| *byte == b'\n').take(record.line - 1);
    let words = lines.flat_map(|line| line.split(|byte| b" \t\r\",:{}".contains(byte)));
    let words: BTreeSet<&[u8]> = words.collect();
    let shared = record.fields.iter().filter(|it| words.contains(it.0.as_bytes())).count();
    2 * shared > record.fields.len()
}

fn is_like_process(name: &str) -> bool {
    let letters = plain(name);
    is_among(name, &["p", "c", "w", "pid", "cid", "tid", "who", "actor", "user", "caller"])
        || ["proc", "cli", "thr", "work", "sess"].iter().any(|it| letters.contains(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Four sequential rows, whose times are two digits between `before` and `after`.
    fn rows(before: &str, after: &str) -> String {
        let row = |n: u32| {
            let [start, end] = [1, 2].map(|digit| format!("{before}{n}{digit}{after}"));
            format!("{{\"op\":\"write\",\"value\":{n},\"start\":{start},\"end\":{end}}}\n")
        };
        (1..5).map(row).collect()
    }

    fn suggest(text: &str) -> Option<String> {
        suggest_flags(text.as_bytes(), &Mapping::default())
    }

    #[test]
    fn a_damaged_first_operation_is_not_a_header() {
        for first in
            [r#"{"value":0,"start":1,"end":2}"#, r#"{"op":"write","value":0,"start":NaN,"end":2}"#]
        {
            assert_eq!(suggest(&format!("{first}\n{}", rows("", ""))), None, "{first}");
        }
    }

    #[test]
    fn names_give_the_role_of_a_time_and_the_unit_of_its_duration() {
        for (name, role) in [("done_at", "return"), ("began_at", "call")] {
            let row = |n: u32| {
                let (time, took) = (format!("2026-03-01T10:00:0{n}Z"), 100 + n % 2 * 50);
                format!(
                    "{{\"op\":\"write\",\"value\":{n},\"{name}\":\"{time}\",\"took_ms\":{took}}}\n"
                )
            };
            let text: String = (1..8).map(row).collect();
            let flags = format!("--map-field {name}={role} --map-field took_ms=duration:1000000");
            assert_eq!(suggest(&text), Some(flags));
        }
    }

    #[test]
    fn unreadable_times_are_not_types() {
        assert_eq!(suggest(&rows("\"01/02/2026 10:00:", "\"")), None);
    }
}
