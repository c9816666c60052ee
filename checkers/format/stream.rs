//! Reading a long file block by block, so that the caller can parse blocks in parallel.
//!
//! Every block is parsed as if it began between two events. If that was wrong, the block before it
//! ends within an event. Such a problem makes the file [irregular](Rejection::Irregular), so a file
//! is either read as [`read_recorded`](super::read_recorded) reads it, or not at all.

use std::sync::{Arc, Mutex};

use super::chunk::{Buffers, Chunk};
use super::envelope::Envelope;
use super::join::Joiner;
use super::recorded::{self, Form, Recorded};
use super::table::{self, Layout};
use super::{Format, FormatError, Interpretation, Mapping, Order, Parsed, Problem, ProblemKind};
use super::{jepsen, jepsen_log, json_array, jsonl, keyed, plume, text};
use crate::checker::Checker;
use crate::clock::Clock;
use crate::packed::{PackedHistory, Packer};

/// The parser of one file's blocks.
///
/// ```
/// # use splitbrain_checkers::format::Stream;
/// let text = b"{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 3}\n";
/// let stream = Stream::detect(text).unwrap();
/// let (first, last) = text.split_at(stream.boundary(text).unwrap());
/// let mut assembler = stream.assembler();
/// assembler.push(stream.parse(first, true, false)).unwrap();
/// assembler.push(stream.parse(last, false, true)).unwrap();
/// assert_eq!(assembler.finish().unwrap().reading.history.operations.len(), 1);
/// ```
#[derive(Debug, Clone)]
pub struct Stream {
    syntax: Syntax,
    format: Format,
    /// The format, for people.
    name: &'static str,
    mapping: Arc<Mapping>,
    /// The bracket that closes the list of all events, if there is one.
    close: Option<u8>,
    /// The functions of the checker that the history is packed for.
    packed_for: Option<&'static [&'static str]>,
    spare: Spare,
}

/// The memory of joined chunks, which the [`Assembler`] returns to its [`Stream`].
type Spare = Arc<Mutex<Vec<Buffers>>>;

#[derive(Debug, Clone)]
enum Syntax {
    Lines,
    Array,
    Edn,
    Log,
    Table(Layout),
}

/// Why a file cannot be read by a [`Stream`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Rejection {
    /// Events are out of order or malformed. Read the whole file with
    /// [`read_recorded`](super::read_recorded).
    Irregular,
    /// The history cannot be packed. Read it without [`Stream::packed_for`].
    NotPlain,
}

/// A packed history, and how it was read. The fields are those of [`Reading`](super::Reading) and
/// [`Recorded`].
#[derive(Debug)]
#[non_exhaustive]
pub struct PackedReading {
    pub history: PackedHistory,
    pub problems: Vec<Problem>,
    pub clock: Clock,
    pub notes: Vec<String>,
    pub interpretation: Interpretation,
    /// The number of failed compare-and-sets that are only presumed to be mismatches.
    pub mismatches: usize,
}

impl Stream {
    /// The parser of the file that begins with these bytes. `None` if it has to be read whole: it is
    /// UTF-16, no history, a list inside a JSON object, or in the format of Porcupine or [`plume`].
    pub fn detect(start: &[u8]) -> Option<Stream> {
        Stream::detect_with(start, &Mapping::default())
    }

    /// As [`Stream::detect`], with a mapping. Ordering by time and skipping lines also need the whole file.
    pub fn detect_with(start: &[u8], mapping: &Mapping) -> Option<Stream> {
        if matches!(mapping.order, Some(Order::Time | Order::Text))
            || mapping.skip_lines > 0
            || text::utf16(start).is_some()
            || text::reject_unmarked_utf16(start).is_err()
            || plume::is_plume(start)
            || Envelope::find(text::without_mark(start), mapping).is_some()
        {
            return None;
        }
        let start = text::without_mark(start);
        let form = recorded::form(start, mapping).ok()?;
        let solid = text::without_comments(start.into());
        // Tables and logs are recognised by their first lines.
        let has_head = text::count_lines(start) >= table::HEAD;
        let syntax = match &form {
            Form::Lines => Syntax::Lines,
            Form::Array => Syntax::Array,
            Form::Edn => Syntax::Edn,
            Form::Log if has_head && jepsen_log::delimiter(&solid).is_none() => Syntax::Log,
            Form::Table(header) if has_head => Syntax::Table(Layout::new(&solid, header, mapping)?),
            Form::Calls | Form::Log | Form::Table(_) => return None,
        };
        let close = match (&syntax, solid.trim_ascii_start().first()) {
            (Syntax::Array | Syntax::Edn, Some(b'[')) => Some(b']'),
            (Syntax::Edn, Some(b'(')) => Some(b')'),
            _ => None,
        };
        Some(Stream {
            syntax,
            format: form.format(),
            name: form.name(),
            mapping: Arc::new(mapping.clone()),
            close,
            packed_for: None,
            spare: Spare::default(),
        })
    }

    /// Packs the history for a checker. End with [`Assembler::finish_packed`].
    #[must_use]
    pub fn packed_for(self, checker: &Checker) -> Stream {
        Stream { packed_for: Some(checker.functions), ..self }
    }

    /// The length of a long prefix of the bytes that can be a block, if there is one. The bytes must
    /// begin where a block does.
    pub fn boundary(&self, bytes: &[u8]) -> Option<usize> {
        let last_line = bytes.iter().rposition(|byte| *byte == b'\n').map(|end| end + 1);
        if !matches!(self.syntax, Syntax::Array | Syntax::Edn) {
            return last_line;
        }
        // All events may be in one line, but a cut must not end a comment.
        let is_one_line =
            last_line.is_none() && !bytes.contains(&b';') && !text::is_comment(bytes.trim_ascii());
        let mut starts = (0..bytes.len()).rev().filter(|at| matches!(bytes[*at], b'{' | b'#'));
        starts.find_map(|start| {
            let is_solid = |byte: &u8| !byte.is_ascii_whitespace() && *byte != b',';
            let end = bytes[..start].iter().rposition(is_solid).filter(|at| bytes[*at] == b'}')?;
            let line = (end..start).rfind(|at| bytes[*at] == b'\n').map(|at| at + 1);
            line.or((is_one_line && bytes[start] == b'{').then_some(start))
        })
    }

    /// Parses a block that ends at a [`boundary`](Self::boundary) or, if it is the last, with the
    /// file. The last block may be empty.
    pub fn parse(&self, block: &[u8], is_first: bool, is_last: bool) -> Chunk {
        let block = if is_first { text::without_mark(block) } else { block };
        let mut chunk = Chunk::new(&self.mapping, self.packed_for.is_some());
        if let Some(buffers) = self.spare.lock().ok().and_then(|mut spare| spare.pop()) {
            chunk.reuse(buffers);
        }
        match &self.syntax {
            Syntax::Lines => jsonl::parse_into(block, &mut chunk),
            _ => self.parse_text(block, (is_first, is_last), &mut chunk),
        }
        chunk.is_irregular |= chunk.needs_whole_file();
        chunk.apply_mapping();
        keyed::separate_block_keys(&mut chunk);
        chunk.encode_steps();
        chunk
    }

    fn parse_text(&self, block: &[u8], (is_first, is_last): (bool, bool), chunk: &mut Chunk) {
        let text = text::without_comments(block.into());
        let open = self.close.filter(|_| !is_first);
        let mut close = None;
        match &self.syntax {
            Syntax::Array => close = json_array::parse_into(&text, self.close, chunk),
            Syntax::Edn => close = jepsen::parse_into(&text, open, chunk),
            Syntax::Table(layout) => table::parse_block(&text, layout, is_first, chunk),
            Syntax::Log | Syntax::Lines => jepsen_log::parse_lines(&text, chunk),
        }
        chunk.lines = text::count_lines(block);
        if is_last {
            chunk.report_unclosed(chunk.lines + 1, close);
        }
        // Only a line of JSON can be skipped without affecting the lines after it.
        let is_end = |problem: &Problem| is_last && problem.kind == ProblemKind::CutOff;
        chunk.is_irregular |= !chunk.problems.iter().all(is_end)
            || (!is_last && close != self.close)
            || (chunk.lines == 0 && block.contains(&b'\r'));
    }

    /// What joins the parsed blocks.
    pub fn assembler(&self) -> Assembler {
        let joiner = Joiner::with_packer(self.format, self.packed_for.map(Packer::new));
        Assembler {
            joiner,
            has_exact_lines: !matches!(self.syntax, Syntax::Table(_)),
            skipped: 0,
            name: self.name,
            mapping: self.mapping.clone(),
            spare: self.spare.clone(),
        }
    }
}

/// Joins the blocks of a [`Stream`] in the order of the file.
#[derive(Debug)]
pub struct Assembler {
    joiner: Joiner,
    /// The lines that a CSV reader reports depend on where it began.
    has_exact_lines: bool,
    /// Lines without an event.
    skipped: usize,
    name: &'static str,
    mapping: Arc<Mapping>,
    spare: Spare,
}

impl Assembler {
    /// Takes the next block.
    ///
    /// # Errors
    /// The file has to be read in another way, and the assembler is of no further use.
    pub fn push(&mut self, chunk: Chunk) -> Result<(), Rejection> {
        if chunk.is_irregular {
            return Err(Rejection::Irregular);
        }
        self.skipped += chunk.passed_over;
        let buffers = self.joiner.drain(chunk);
        if let Ok(mut spare) = self.spare.lock() {
            spare.push(buffers);
        }
        if !self.joiner.is_ordered() || (self.joiner.has_problems() && !self.has_exact_lines) {
            return Err(Rejection::Irregular);
        }
        self.joiner.is_plain().then_some(()).ok_or(Rejection::NotPlain)
    }

    /// The history of a stream that does not pack.
    ///
    /// # Errors
    /// As [`Joiner::finish`].
    pub fn finish(self) -> Result<Recorded, FormatError> {
        self.finish_parsed().map(|parsed| parsed.recorded)
    }

    /// As [`Assembler::finish`], with the result of [`read_with`](super::read_with).
    ///
    /// # Errors
    /// As [`Joiner::finish`].
    pub fn finish_parsed(mut self) -> Result<Parsed, FormatError> {
        let interpretation = self.interpretation();
        let lines = self.joiner.operation_lines.take().unwrap_or_default();
        let reading = self.joiner.finish()?;
        let notes = Vec::from_iter(recorded::skipped_note(self.skipped));
        Ok(Parsed {
            recorded: Recorded { reading, notes, second_run: None },
            interpretation,
            lines,
        })
    }

    fn interpretation(&self) -> Interpretation {
        self.joiner.interpretation(self.name, self.joiner.clock(), &self.mapping)
    }

    /// The history of a stream that packs. `None` means [`Rejection::NotPlain`], and is also the
    /// result without any operation.
    pub fn finish_packed(self) -> Option<PackedReading> {
        let notes = Vec::from_iter(recorded::skipped_note(self.skipped));
        let interpretation = self.interpretation();
        Some(PackedReading { notes, ..self.joiner.finish_packed(interpretation)? })
    }
}
