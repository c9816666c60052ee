//! The merged logs of all nodes around a counterexample, with its operations between the lines.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{Operation, Outcome, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_store::node_logs::{Line, LogFile, Severity, printable};

use super::fold;
use crate::cluster::LeaderSpan;
use crate::input::describe::{Description, indeterminate};
use crate::judge::checks::Quoted;

const BEFORE: Duration = Duration::from_secs(5);
const AFTER: Duration = Duration::from_secs(1);
/// Log lines per excerpt. Each log gets an equal share, so that a chatty one hides no other.
const LINES: usize = 60;
/// Operations from each end of a long counterexample.
const OPERATIONS: usize = 4;
/// Faults and leader changes per excerpt.
const EVENTS: usize = 20;
/// A severe line competes as if it were this many times closer.
const SEVERE_WEIGHT: u64 = 10;
/// The same for a line that has an identifier of a failed assertion.
const MENTION_WEIGHT: u64 = 1000;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Excerpt {
    /// The violated check.
    pub check: String,
    pub window: RangeInclusive<Time>,
    /// In time order.
    pub rows: Vec<Row>,
    /// Log lines in the window that are not among the rows.
    pub omitted: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    pub time: Time,
    /// `n1`, `n1 agent`; empty for a fault.
    pub source: String,
    pub kind: RowKind,
    pub text: String,
    /// The level and the message of a JSON line.
    pub folded: Option<String>,
    /// Whether the excerpt opens at this row: the quoted line, one that an assertion mentions, or else the
    /// first operation.
    pub is_anchor: bool,
}

impl Row {
    fn new(time: Time, source: String, kind: RowKind, text: String) -> Row {
        Row { time, source, kind, text, folded: None, is_anchor: false }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowKind {
    Log(Option<Severity>),
    /// The invocation or the response of an operation of the counterexample.
    Operation,
    /// A fault, a heal or a leader change.
    Event,
}

/// Distance in time, distance to the quoted line, and line number.
type Closeness = (u64, usize, usize);

/// Keeps the lines that are closest to a counterexample while the logs stream by.
pub struct Collector<'a> {
    excerpt: Excerpt,
    instants: Vec<Time>,
    quoted: Option<&'a Quoted>,
    /// The [`identifiers`] in the assertion of a failed command.
    mentioned: Vec<&'a str>,
    share: usize,
    /// Of the current log. Most of them are displaced, so their source and text are completed later.
    closest: BTreeMap<Closeness, Row>,
}

impl<'a> Collector<'a> {
    /// `None` if the finding points at no instant.
    pub fn new(
        finding: &Finding,
        quoted: Option<&'a Quoted>,
        logs: usize,
    ) -> Option<Collector<'a>> {
        let witness = finding.validity.witness()?;
        let count = witness.operations.len();
        let described = witness.operations.iter().zip(Description::of_witness(witness)).enumerate();
        let shown = described.filter(|(at, _)| *at < OPERATIONS || at + OPERATIONS >= count);
        let mut rows: Vec<Row> =
            shown.flat_map(|(at, (it, whole))| rows(it, at + 1, whole)).collect();
        if let Some(first) = rows.first_mut() {
            first.is_anchor = quoted.is_none();
        }
        let times = rows.iter().map(|row| row.time);
        let instants: Vec<Time> = times.chain(quoted.and_then(|it| it.quote.time)).collect();
        Some(Collector { quoted, ..Collector::around(finding, instants, rows, logs)? })
    }

    /// For a failed command, which has no operations. `instants` are the faults before its exit, and that exit.
    pub fn of_command(
        finding: &Finding,
        instants: Vec<Time>,
        assertion: &'a str,
        logs: usize,
    ) -> Option<Collector<'a>> {
        let mentioned = identifiers(assertion).collect();
        Some(Collector { mentioned, ..Collector::around(finding, instants, Vec::new(), logs)? })
    }

    fn around(
        finding: &Finding,
        instants: Vec<Time>,
        rows: Vec<Row>,
        logs: usize,
    ) -> Option<Collector<'a>> {
        let window = *instants.iter().min()? - BEFORE..=*instants.iter().max()? + AFTER;
        let excerpt = Excerpt { check: finding.check.clone(), window, rows, omitted: 0 };
        let share = LINES.div_ceil(logs.max(1));
        let (quoted, mentioned, closest) = Default::default();
        Some(Collector { excerpt, instants, quoted, mentioned, share, closest })
    }

    pub fn add(&mut self, log: &LogFile, line: &Line<'_>, severity: Option<Severity>) {
        let Some(time) = line.time.filter(|time| self.excerpt.window.contains(time)) else {
            return;
        };
        let quoted = self
            .quoted
            .filter(|it| (&it.log.node, &it.log.process) == (&log.node, &log.process))
            .map(|it| &it.quote);
        // Time zero stands for the whole startup.
        let is_startup = time == Time(0) && quoted.is_none_or(|quote| quote.time != Some(time));
        if is_startup || line.text.is_empty() {
            return;
        }
        let distance = self.instants.iter().map(|instant| instant.0.abs_diff(time.0)).min();
        let is_mentioned = !self.mentioned.is_empty()
            && identifiers(line.text).any(|word| self.mentioned.contains(&word));
        let weight = match severity {
            _ if is_mentioned => MENTION_WEIGHT,
            Some(_) => SEVERE_WEIGHT,
            None => 1,
        };
        let lines_apart = quoted.map_or(0, |quote| quote.number.abs_diff(line.number));
        let key = (distance.unwrap_or(0) / weight, lines_apart, line.number);
        if self.closest.len() == self.share {
            self.excerpt.omitted += 1;
            match self.closest.last_entry() {
                Some(farthest) if *farthest.key() > key => drop(farthest.remove()),
                _ => return,
            }
        }
        let row = Row::new(time, String::new(), RowKind::Log(severity), line.text.to_owned());
        let is_anchor = is_mentioned || quoted.is_some_and(|quote| quote.number == line.number);
        self.closest.insert(key, Row { is_anchor, ..row });
    }

    /// Call after the last line of each log.
    pub fn end_log(&mut self, log: &LogFile) {
        let mut lines: Vec<_> = std::mem::take(&mut self.closest).into_iter().collect();
        lines.sort_by_key(|((.., number), _)| *number);
        self.excerpt.rows.extend(lines.into_iter().map(|(_, row)| Row {
            source: log.label(),
            text: printable(&row.text),
            folded: fold(&row.text),
            ..row
        }));
    }

    /// `None` if no node logged anything in the window.
    pub fn finish(self, faults: &[Partition], leaders: &[LeaderSpan]) -> Option<Excerpt> {
        let mut excerpt = self.excerpt;
        excerpt.rows.iter().find(|row| matches!(row.kind, RowKind::Log(_)))?;
        let faults = faults.iter().flat_map(|fault| {
            [(fault.began, "fault"), (fault.heal_commanded, "heal")]
                .map(|(time, what)| (time, String::new(), format!("{what}: {}", fault.name)))
        });
        let leaders = leaders
            .iter()
            .map(|span| (span.from, span.node.to_string(), "first sampled as leader".to_string()));
        let events = faults.chain(leaders).filter(|(time, ..)| excerpt.window.contains(time));
        let events: Vec<Row> = (events.take(EVENTS))
            .map(|(time, source, text)| Row::new(time, source, RowKind::Event, text))
            .collect();
        excerpt.rows.extend(events);
        excerpt.rows.sort_by_key(|row| row.time);
        Some(excerpt)
    }
}

/// The words that may identify a job or an order. Shorter numbers occur in every timestamp.
fn identifiers(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric());
    words.filter(|word| word.len() > 2 && word.contains(|c: char| c.is_ascii_digit()))
}

/// The invocation and, if there was one, the response. `number` is the operation's position in the
/// counterexample, from 1, and `description` how it appears there.
fn rows(operation: &Operation, number: usize, description: Description) -> Vec<Row> {
    let pending = Operation { outcome: Outcome::Info, ..operation.clone() };
    let request = Description::of(&pending, &format!("T{number}"), true).request;
    let row = |time, what: &str, text: &str| {
        let node = operation.node.as_deref().unwrap_or_default().to_string();
        Row::new(time, node, RowKind::Operation, printable(&format!("{what}: {text}")))
    };
    let (what, text) = match operation.outcome {
        Outcome::Ok => ("acknowledged", description.in_one_line()),
        Outcome::Fail => ("failed", description.request),
        Outcome::Info => (indeterminate(operation), description.request),
    };
    let response = operation.complete.map(|time| row(time, what, &text));
    [row(operation.invoke, "invoked", &request)].into_iter().chain(response).collect()
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::finding::{Validity, Witness};
    use splitbrain_checkers::notation;
    use splitbrain_store::node_logs::Quote;
    use splitbrain_store::node_logs::sample::server_log;

    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    fn finding(operations: Vec<Operation>) -> Finding {
        let witness =
            Witness { sentence: String::new(), operations, arrows: vec![], instead: None };
        Finding {
            check: "check".into(),
            validity: Validity::Invalid { witness: Box::new(witness) },
            summary: String::new(),
            operations: 0,
            violations: 1,
            keys: Vec::new(),
        }
    }

    fn feed(collector: &mut Collector<'_>, node: &str, lines: &[(u64, &str)]) {
        for (index, &(time, text)) in lines.iter().enumerate() {
            let line = Line {
                number: index + 1,
                offset: 0,
                time: Some(Time(time * MILLISECOND)),
                text,
                is_error: false,
            };
            collector.add(&server_log(node), &line, None);
        }
        collector.end_log(&server_log(node));
    }

    #[test]
    fn a_quiet_node_is_not_crowded_out_and_the_response_follows_its_line() {
        let mut write = notation::history("0 write 1 0..1").operations.remove(0);
        (write.invoke, write.complete) =
            (Time(9_000 * MILLISECOND), Some(Time(9_510 * MILLISECOND)));
        let mut collector = Collector::new(&finding(vec![write]), None, 2).unwrap();
        feed(&mut collector, "n1", &[(100, "too early"), (9_500, "stepped down")]);
        let chatter: Vec<(u64, &str)> = (8_000..9_000).map(|time| (time, "tick")).collect();
        feed(&mut collector, "n2", &chatter);
        let excerpt = collector.finish(&[], &[]).unwrap();
        let texts: Vec<&str> = excerpt.rows.iter().map(|row| &*row.text).collect();
        assert_eq!((texts.len(), excerpt.omitted), (LINES / 2 + 3, 1_000 - LINES / 2));
        assert_eq!(excerpt.rows[0].time, Time(8_970 * MILLISECOND));
        let [.., invoked, "stepped down", acknowledged] = texts[..] else { panic!("{texts:?}") };
        assert!(invoked.starts_with("invoked: ") && acknowledged.starts_with("acknowledged: "));
    }

    #[test]
    fn a_transaction_has_its_number_and_its_results_come_with_the_response() {
        let operations = notation::history("0 txn [[r x nil]] -> [[r x [1]]] 0..1").operations;
        let rows = Collector::new(&finding(operations), None, 1).unwrap().excerpt.rows;
        let rows: Vec<_> = rows.iter().map(|row| (&*row.text, row.is_anchor)).collect();
        assert_eq!(rows, [("invoked: T1(r x)", true), ("acknowledged: T1(r x -> [1])", false)]);
    }

    #[test]
    fn a_failed_command_gets_the_lines_at_its_faults_and_those_that_its_assertion_names() {
        let instants = [5_000, 20_000].map(|time| Time(time * MILLISECOND)).to_vec();
        let mut collector =
            Collector::of_command(&finding(Vec::new()), instants, "lost: [4711]", 4).unwrap();
        let mut lines = Vec::from_iter((1..2_000).map(|tick| (10 * tick, "tick")));
        (lines[100].1, lines[101].1, lines[498].1) = ("got job-4711", "got job-47110", "last");
        feed(&mut collector, "worker", &lines);
        let rows = collector.finish(&[], &[]).unwrap().rows;
        let texts = rows.iter().map(|row| &*row.text).filter(|text| *text != "tick");
        assert_eq!(Vec::from_iter(texts), ["got job-4711", "last"]);
    }

    #[test]
    fn the_quoted_line_is_kept_within_a_burst() {
        let mut burst = vec![(7, "frame"); 500];
        burst[300].1 = "panic";
        let quote = Quote { number: 301, time: Some(Time(7 * MILLISECOND)), text: String::new() };
        let quoted = Quoted { log: server_log("n1"), quote };
        let mut collector = Collector::new(&finding(Vec::new()), Some(&quoted), 3).unwrap();
        feed(&mut collector, "n1", &burst);
        assert!(
            collector
                .finish(&[], &[])
                .unwrap()
                .rows
                .iter()
                .any(|row| row.text == "panic" && row.is_anchor)
        );
        assert!(Collector::new(&finding(Vec::new()), None, 3).is_none());
    }
}
