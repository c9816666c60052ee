//! Reading whole files: which form they have, and what has to be said of how they were read.

use std::borrow::Cow;
use std::sync::Arc;

use super::chunk::{Chunk, Entry};
use super::keyed::separate_keys;
use super::order::{Arranged, Basis, arrange};
use super::table::Header;
use super::text_times::Ranks;
use super::{
    Format, FormatError, Joiner, Mapping, Order, Parsed, Problem, ProblemKind, Reading, calls,
    envelope, jepsen, jepsen_log, json_array, jsonl, late_effects, plume, records, row_times,
    table, text,
};
use crate::abbreviate;
use crate::clock::Clock;
use crate::history::Process;
use crate::words::{count, few};

/// A history, and how it was read.
#[derive(Debug, Clone, PartialEq)]
pub struct Recorded {
    pub reading: Reading,
    /// What a person should know of it: lines that were passed over, an order that is not that of
    /// the file.
    pub notes: Vec<String>,
    /// Where another run begins in the same file. Both together are no history of anything.
    pub second_run: Option<SecondRun>,
}

/// Index and time begin again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "a second run begins at line {line}, where a process's index or time goes backwards; split the \
     file (`head -n {} FILE`, `tail -n +{line} FILE`)", line - 1
)]
pub struct SecondRun {
    /// From 1.
    pub line: usize,
}

/// What parses a text.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Form {
    Lines,
    Array,
    Calls,
    Edn,
    Log,
    Table(Header),
}

impl Form {
    pub fn format(&self) -> Format {
        match self {
            Form::Lines => Format::JsonLines,
            Form::Array | Form::Calls => Format::JsonArray,
            Form::Edn => Format::Edn,
            Form::Log | Form::Table(_) => Format::JepsenLog,
        }
    }

    pub fn name(&self) -> &'static str {
        match self {
            Form::Lines => "JSON Lines",
            Form::Array => "JSON events",
            Form::Calls => "Porcupine operations",
            Form::Edn => "EDN",
            Form::Log => "a Jepsen log",
            Form::Table(_) => "CSV",
        }
    }

    fn parse(&self, text: &[u8], mapping: &Arc<Mapping>, ranks: &Ranks) -> Chunk {
        let mut chunk = Chunk { ranks: ranks.clone(), ..Chunk::new(mapping, false) };
        match self {
            Form::Lines => jsonl::parse_into(text, &mut chunk),
            Form::Array => json_array::parse(text, &mut chunk),
            Form::Calls => calls::parse(text, &mut chunk),
            Form::Edn => jepsen::parse(text, &mut chunk),
            Form::Log => jepsen_log::parse(text, &mut chunk),
            Form::Table(header) => table::parse(text, header, &mut chunk),
        }
        chunk.expand_intervals();
        // Porcupine operations are mapped before they are translated.
        if *self != Form::Calls {
            chunk.apply_mapping();
        }
        chunk
    }
}

/// Tells the form by the first characters that are neither white space nor comment.
pub(super) fn form(text: &[u8], mapping: &Mapping) -> Result<Form, FormatError> {
    let mut beginning = text.trim_ascii_start();
    while let Some(line) = beginning.split(|byte| *byte == b'\n').next()
        && text::is_comment(line.trim_ascii())
    {
        beginning = beginning[line.len()..].trim_ascii_start();
    }
    let mut solid = beginning.iter().copied().filter(|byte| !byte.is_ascii_whitespace());
    match (solid.next(), solid.next(), solid.next()) {
        (None, ..) if text.trim_ascii().is_empty() => Err(FormatError::Empty),
        (Some(b'{'), Some(b'"'), _) | (Some(b'['), Some(b'{'), Some(b'"'))
            if calls::are_calls(beginning, mapping) =>
        {
            Ok(Form::Calls)
        }
        (Some(b'{'), Some(b'"'), _) if !is_over_lines(beginning) => Ok(Form::Lines),
        (Some(b'{'), Some(b'"'), _) | (Some(b'['), Some(b'{'), Some(b'"')) => Ok(Form::Array),
        (Some(b'{' | b'[' | b'('), ..) => Ok(Form::Edn),
        // A record: #jepsen.history.Op{...}; a heading of a text has a space there.
        (Some(b'#'), ..) if beginning.get(1).is_some_and(u8::is_ascii_alphabetic) => Ok(Form::Edn),
        _ => match table::header(text, mapping) {
            Some(header) => Ok(Form::Table(header)),
            None if jepsen_log::is_log(text) => Ok(Form::Log),
            None => {
                if let Some(first) = table::missing_column(text, mapping) {
                    return Err(FormatError::NoEvent { first });
                }
                let beginning = text.trim_ascii_start();
                let beginning = String::from_utf8_lossy(&beginning[..beginning.len().min(40)]);
                Err(FormatError::Unknown { beginning: beginning.escape_debug().collect() })
            }
        },
    }
}

/// Whether an object goes on in the next line, as `jq` prints it.
fn is_over_lines(text: &[u8]) -> bool {
    let mut lines = text.splitn(3, |byte| *byte == b'\n').map(<[u8]>::trim_ascii);
    let (first, second) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
    first == b"{" || (first.ends_with(b",") && second.starts_with(b"\""))
}

/// Reads a history in whichever format it is, and says how.
///
/// # Errors
/// As [`read`](super::read).
pub fn read_recorded(bytes: &[u8]) -> Result<Recorded, FormatError> {
    read_with(bytes, &Mapping::default()).map(|parsed| parsed.recorded)
}

/// As [`read_recorded`], with a mapping. Plume's format has no names, and ignores it.
///
/// # Errors
/// As [`read`](super::read).
pub fn read_with(bytes: &[u8], mapping: &Mapping) -> Result<Parsed, FormatError> {
    let (text, note) = content(bytes, mapping)?;
    if plume::is_plume(&text) {
        return plume::Table::parse(&text).into_recorded().map(Parsed::from);
    }
    let form = form(&text, mapping)?;
    let text = text::without_comments(text);
    let mapping = Arc::new(mapping.clone());
    let ranks = rank_times([bytes], &mapping);
    let mut parsed = join(&form, form.parse(&text, &mapping, &ranks), 1, &records::head(&text))?;
    parsed.recorded.notes.extend(note);
    Ok(parsed)
}

/// The file in UTF-8 without its skipped lines and its envelope, and the note on the envelope.
fn content<'b>(
    bytes: &'b [u8],
    mapping: &Mapping,
) -> Result<(Cow<'b, [u8]>, Option<String>), FormatError> {
    Ok(envelope::remove(text::without_head(text::decode(bytes)?, mapping.skip_lines), mapping))
}

/// Collects the times of these files, if they are compared as text.
fn rank_times<'b>(files: impl IntoIterator<Item = &'b [u8]>, mapping: &Arc<Mapping>) -> Ranks {
    let mut keys = Vec::new();
    for bytes in files.into_iter().filter(|_| mapping.order == Some(Order::Text)) {
        if let Ok((text, _)) = content(bytes, mapping)
            && let Ok(form) = form(&text, mapping)
        {
            let chunk = form.parse(&text::without_comments(text), mapping, &Ranks::default());
            keys.extend(chunk.ranks.unranked);
        }
    }
    Ranks::new(keys)
}

/// Reads several files of one run, each with its name, as one history. A process that is in several
/// of them at once is a client of each. Files that are no histories are passed over and named.
///
/// # Errors
/// As [`read`](super::read) of the first file, if none is a history. Also if any file is UTF-16
/// without a byte order mark.
pub fn read_together(
    files: impl IntoIterator<Item = (String, Vec<u8>)>,
) -> Result<Recorded, FormatError> {
    read_together_with(files, &Mapping::default()).map(|parsed| parsed.recorded)
}

/// As [`read_together`], with a mapping.
///
/// # Errors
/// As [`read_together`].
pub fn read_together_with(
    files: impl IntoIterator<Item = (String, Vec<u8>)>,
    mapping: &Mapping,
) -> Result<Parsed, FormatError> {
    let mapping = Arc::new(mapping.clone());
    let mut all = Chunk { times_only: true, ..Chunk::new(&mapping, false) };
    let (mut histories, mut others) = (Vec::new(), Vec::new());
    let (mut format, mut refusal) = (Form::Lines, None);
    let (mut head, mut notes) = (Vec::new(), Vec::new());
    // Only times that are compared as text need all files in memory at once.
    let mut files = files.into_iter().fuse();
    let kept: Vec<(String, Vec<u8>)> = match mapping.order {
        Some(Order::Text) => files.by_ref().collect(),
        _ => Vec::new(),
    };
    let ranks = rank_times(kept.iter().map(|(_, bytes)| bytes.as_slice()), &mapping);
    for (name, bytes) in kept.into_iter().chain(files) {
        // A file that cannot be decoded is not skipped, because it may have a client's events.
        let (text, note) = content(&bytes, &mapping).map_err(|mut error| {
            if let FormatError::UnmarkedUtf16 { file, .. } = &mut error {
                file.clone_from(&name);
            }
            error
        })?;
        // A client's file must not be skipped because all of its events are malformed.
        let has_events = text.windows(6).any(|word| word == b"invoke" || word == b"\"Input");
        if histories.is_empty() {
            head = records::head(&text);
        }
        let parsed = form(&text, &mapping)
            .map(|form| (form.parse(&text::without_comments(text), &mapping, &ranks), form));
        match parsed {
            Ok((mut chunk, its_format))
                if !chunk.entries.is_empty() || !chunk.doubts.is_empty() || has_events =>
            {
                format = its_format;
                for problem in chunk.problems.iter_mut().chain(&mut chunk.doubts) {
                    problem.message = format!("{name}: {}", problem.message);
                }
                all.append(chunk);
                histories.push(name);
                notes.extend(note);
            }
            Ok((chunk, _)) => {
                let first = chunk.problems.into_iter().next();
                let error =
                    first.map_or(FormatError::Empty, |first| FormatError::NoEvent { first });
                refusal.get_or_insert(error);
                others.push(name);
            }
            Err(error) => {
                refusal.get_or_insert(error);
                others.push(name);
            }
        }
    }
    if histories.is_empty() {
        return Err(refusal.unwrap_or(FormatError::Empty));
    }
    let mut parsed = join(&format, all, histories.len(), &head)?;
    let recorded = &mut parsed.recorded;
    recorded.notes.insert(0, format!("merged {} into one history", few(&histories, "and")));
    notes.dedup();
    recorded.notes.extend(notes);
    if !others.is_empty() {
        recorded
            .notes
            .push(format!("skipped files that are not histories: {}", few(&others, "and")));
    }
    Ok(parsed)
}

impl Chunk {
    /// Adds the events of another file of the same run. Lines stay those of their file.
    fn append(&mut self, other: Chunk) {
        let range = |entries: &[Entry]| {
            let times = || entries.iter().filter_map(|entry| entry.time);
            times().min().zip(times().max())
        };
        let goes_on = match (range(&self.entries), range(&other.entries)) {
            (Some((_, end)), Some((begin, _))) => end < begin,
            _ => false,
        };
        let number = |entry: &Entry| match entry.process {
            Some(Process::Client(number)) => Some(number),
            _ => None,
        };
        let taken = self.entries.iter().chain(&other.entries).filter_map(number).max();
        let first = taken.map_or(0, |taken| taken.saturating_add(1));
        let here: std::collections::BTreeSet<u64> =
            self.entries.iter().filter_map(number).collect();
        let offset = self.entries.len();
        self.fractions
            .extend(other.fractions.iter().map(|(at, fraction)| (offset + at, *fraction)));
        self.negative_times
            .extend(other.negative_times.iter().map(|(at, time)| (offset + at, *time)));
        let mut id =
            |id: Option<super::names::NameId>| id.map(|id| self.names.id(other.names.get(id)));
        for mut entry in other.entries {
            if let Some(Process::Client(number)) = entry.process
                && !goes_on
                && here.contains(&number)
            {
                entry.process = Some(Process::Client(first.saturating_add(number)));
            }
            entry.named = id(entry.named);
            entry.node = id(entry.node);
            entry.key = id(entry.key);
            entry.error = id(entry.error);
            self.entries.push(entry);
        }
        self.problems.extend(other.problems);
        self.doubts.extend(other.doubts);
        self.annotations.merge(other.annotations, 0);
        self.lines = self.lines.max(other.lines);
        self.passed_over += other.passed_over;
        self.times_only &= other.times_only;
        self.has_times_of_day |= other.has_times_of_day;
    }
}

pub(super) fn skipped_note(lines: usize) -> Option<String> {
    (lines > 0).then(|| format!("skipped {} without a client operation", count(lines, "line")))
}

/// `head` is the [`records::head`] of the first file.
fn join(form: &Form, mut chunk: Chunk, files: usize, head: &[u8]) -> Result<Parsed, FormatError> {
    chunk.apply_negative_times();
    let unit = chunk.apply_fractions();
    separate_keys(&mut chunk);
    let arranged = arrange(&mut chunk);
    let Arranged { basis, clock, second_run, is_told, only_ends, .. } = arranged;
    // Ranks have no unit.
    let clock = if chunk.mapping.order == Some(Order::Text) { Clock::Events } else { clock };
    if files > 1
        || chunk.times_only
        || only_ends
        || (basis != Basis::File && chunk.mapping.order.is_none())
    {
        for cut in chunk.problems.iter_mut().filter(|it| it.kind == ProblemKind::CutOff) {
            cut.kind = ProblemKind::Unreadable;
            cut.message += ", but the missing operations may have begun before them";
        }
    }
    if files > 1 && !is_told {
        let message = "cannot merge the files: neither `index` nor `time` orders their events; \
                       pass --map-field NAME=time";
        chunk.problem(1, ProblemKind::Inconsistent, message.to_owned());
    }
    let mut notes = Vec::from_iter(skipped_note(chunk.passed_over).into_iter().chain(unit));
    let clients = chunk.client_names.iter().filter(|_| files == 1);
    let clients = Vec::from_iter(
        clients.map(|(number, name)| format!("{} is {number}", abbreviate::name(name))),
    );
    notes.extend(
        (!clients.is_empty()).then(|| format!("processes are numbered: {}", few(&clients, "and"))),
    );
    match basis {
        Basis::File => {}
        Basis::Index => notes.push("events were reordered by `index`".into()),
        Basis::Time => notes.push("events were reordered by `time`".into()),
    }
    if only_ends {
        notes.push(
            "the history has only completions; each operation may have begun at any time after its \
             process's previous one"
                .into(),
        );
    }
    let second_run = second_run.map(|line| SecondRun { line: line as usize });
    if let Some(run) = second_run {
        let (line, message) = (run.line, run.to_string());
        chunk.problems.push(Problem { line, kind: ProblemKind::Inconsistent, message });
    }
    let (mut joiner, mapping) = (Joiner::arranged(form.format(), &arranged), chunk.mapping.clone());
    joiner.push(chunk);
    let mut interpretation = joiner.interpretation(form.name(), clock, &mapping);
    if only_ends && *form != Form::Log {
        interpretation.alternatives.extend(row_times::alternatives(head, &mapping));
    }
    let lines = joiner.operation_lines.take().unwrap_or_default();
    let mut reading = Reading { clock, ..joiner.finish()? };
    let operations = &mut reading.history.operations;
    if mapping.forbids_late_effects {
        late_effects::forbid(operations, &mapping);
    } else if *form == Form::Calls {
        interpretation.alternatives.extend(late_effects::alternative(operations, &mapping, &lines));
    }
    Ok(Parsed { recorded: Recorded { reading, notes, second_run }, interpretation, lines })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One operation of process 0, as its client wrote it down.
    fn client(f: &str, value: &str, times: [&str; 2]) -> Vec<u8> {
        let event = |kind: &str, time: &str| {
            format!("{{\"process\":0,\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}{time}}}\n")
        };
        (event("invoke", times[0]) + &event("ok", times[1])).into_bytes()
    }

    #[test]
    fn files_of_several_clients_are_one_history() {
        let files = |times: [&str; 4]| {
            let one = client("write", "1", [times[0], times[1]]);
            let other = client("read", "1", [times[2], times[3]]);
            let files = [("a", one), ("b", other), ("c", b"nothing".to_vec())];
            let read = read_together(files.map(|(name, bytes)| (name.to_owned(), bytes))).unwrap();
            assert_eq!(read.notes[0], "merged a and b into one history");
            assert!(read.notes.last().unwrap().ends_with("not histories: c"), "{:?}", read.notes);
            read.reading
        };
        let reading = files([",\"time\":10", ",\"time\":40", ",\"time\":20", ",\"time\":30"]);
        assert_eq!(reading.problems, []);
        let shown: Vec<_> = reading
            .history
            .operations
            .iter()
            .map(|o| (o.process, o.invoke.0, o.to_string()))
            .collect();
        assert_eq!(shown, [(0, 10, "w(1)".to_owned()), (1, 20, "r -> 1".to_owned())]);
        let reading = files([""; 4]);
        assert!(reading.problems[0].message.contains("neither `index` nor `time`"), "{reading:?}");
    }

    #[test]
    fn a_second_run_is_no_part_of_the_first() {
        let run = client("write", "1", [",\"time\":10", ",\"time\":40"]);
        let recorded = read_recorded(&[run.clone(), run].concat()).unwrap();
        assert_eq!(recorded.second_run, Some(SecondRun { line: 3 }));
        assert!(recorded.reading.has_gaps());
    }

    #[test]
    fn objects_over_several_lines_are_read() {
        let text = "{\n  \"process\": 0,\n  \"type\": \"invoke\",\n  \"f\": \"read\"\n}\n";
        let reading = read_recorded(text.as_bytes()).unwrap().reading;
        assert_eq!((reading.history.operations.len(), reading.problems.len()), (1, 0));
    }
}
