//! `command.log`: the command's output as lines of `SECONDS STREAM TEXT`, valid UTF-8 and of bounded size.

use std::collections::VecDeque;
use std::fmt::Write as _;
use std::io::{self, Write};
use std::time::Duration;

use splitbrain_checkers::history::Time;

/// Bytes of the log that are written as they come, and bytes that are kept of the end of a longer one.
const HEAD: usize = 2 << 20;
const TAIL: usize = 2 << 20;
/// A longer line is split.
const LONGEST_LINE: usize = 4096;
/// The memory that a chunk takes besides its bytes.
const CHUNK_OVERHEAD: usize = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stream {
    Stdout,
    Stderr,
    /// A remark of splitbrain.
    Note,
}

impl Stream {
    pub fn as_str(self) -> &'static str {
        match self {
            Stream::Stdout => "stdout",
            Stream::Stderr => "stderr",
            Stream::Note => "note",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutputLine {
    /// When its first byte was read.
    pub time: Time,
    pub stream: Stream,
    pub text: String,
}

impl OutputLine {
    /// As in the file, with its line break.
    pub fn formatted(&self) -> String {
        format!("{:.3} {} {}\n", self.time.as_secs_f64(), self.stream.as_str(), self.text)
    }
}

/// The lines of a log in time order. Those that do not parse are left out.
pub(super) fn parse(log: &str) -> Vec<OutputLine> {
    let line = |line: &str| {
        let (seconds, rest) = line.split_once(' ')?;
        let (stream, text) = rest.split_once(' ')?;
        let streams = [Stream::Stdout, Stream::Stderr, Stream::Note];
        let time = Duration::try_from_secs_f64(seconds.parse().ok()?).ok()?;
        Some(OutputLine {
            time: Time(u64::try_from(time.as_nanos()).ok()?),
            stream: streams.into_iter().find(|it| it.as_str() == stream)?,
            text: text.into(),
        })
    };
    let mut lines: Vec<OutputLine> = log.lines().filter_map(line).collect();
    lines.sort_by_key(|line| line.time);
    lines
}

/// Writes the log.
pub struct OutputLog<W> {
    file: W,
    written: usize,
    splitters: [Splitter; 2],
    /// What came after the head. It is split into lines only at the end, so a flood costs little CPU.
    tail: VecDeque<(Time, Stream, Vec<u8>)>,
    tail_size: usize,
    /// When the first output that is left out was read.
    gap: Option<Time>,
}

impl<W: Write> OutputLog<W> {
    pub fn new(file: W) -> OutputLog<W> {
        let splitters = [Stream::Stdout, Stream::Stderr].map(Splitter::new);
        OutputLog { file, written: 0, splitters, tail: VecDeque::new(), tail_size: 0, gap: None }
    }

    /// Adds bytes of standard output or standard error.
    pub fn add(&mut self, time: Time, stream: Stream, bytes: &[u8]) -> io::Result<()> {
        if self.written < HEAD {
            let lines = self.splitter(stream).split(time, bytes);
            let text: String = lines.iter().map(OutputLine::formatted).collect();
            self.written += text.len();
            return self.file.write_all(text.as_bytes());
        }
        self.tail_size += bytes.len() + CHUNK_OVERHEAD;
        self.tail.push_back((time, stream, bytes.to_vec()));
        while self.tail_size > TAIL
            && let Some((time, stream, bytes)) = self.tail.pop_front()
        {
            self.tail_size -= bytes.len() + CHUNK_OVERHEAD;
            self.gap.get_or_insert(time);
            *self.splitter(stream) = Splitter::new(stream);
        }
        Ok(())
    }

    /// Writes the tail and the lines that have no line break.
    pub fn finish(mut self) -> io::Result<()> {
        let (mut lines, mut size) = (VecDeque::new(), 0);
        let mut gap = self.gap;
        let mut keep = |line: OutputLine| {
            let text = line.formatted();
            size += text.len();
            lines.push_back((line.time, text));
            while size > TAIL
                && let Some((time, text)) = lines.pop_front()
            {
                size -= text.len();
                gap.get_or_insert(time);
            }
        };
        for (time, stream, bytes) in std::mem::take(&mut self.tail) {
            self.splitter(stream).split(time, &bytes).into_iter().for_each(&mut keep);
        }
        self.splitters.iter_mut().filter_map(Splitter::rest).for_each(&mut keep);
        let text = format!(
            "output omitted: the log keeps its first {} MiB and its last {} MiB",
            HEAD >> 20,
            TAIL >> 20
        );
        let note = gap.map(|time| OutputLine { time, stream: Stream::Note, text }.formatted());
        let rest: String = note.into_iter().chain(lines.into_iter().map(|it| it.1)).collect();
        self.file.write_all(rest.as_bytes())
    }

    fn splitter(&mut self, stream: Stream) -> &mut Splitter {
        &mut self.splitters[usize::from(stream == Stream::Stderr)]
    }
}

/// Splits one stream at `\n`, `\r\n` and `\r`.
struct Splitter {
    stream: Stream,
    pending: Vec<u8>,
    since: Time,
    after_return: bool,
}

impl Splitter {
    fn new(stream: Stream) -> Splitter {
        Splitter { stream, pending: Vec::new(), since: Time::default(), after_return: false }
    }

    fn split(&mut self, time: Time, bytes: &[u8]) -> Vec<OutputLine> {
        let mut lines = Vec::new();
        for &byte in bytes {
            // Never inside a UTF-8 sequence, which has at most three continuation bytes.
            let longest = LONGEST_LINE + if byte & 0xc0 == 0x80 { 3 } else { 0 };
            if self.pending.len() >= longest && !b"\r\n".contains(&byte) {
                lines.push(self.take());
            }
            if self.pending.is_empty() {
                self.since = time;
            }
            match byte {
                b'\n' if self.after_return => {}
                b'\n' => lines.push(self.take()),
                b'\r' => lines.extend(self.rest()),
                _ => self.pending.push(byte),
            }
            self.after_return = byte == b'\r';
        }
        lines
    }

    fn rest(&mut self) -> Option<OutputLine> {
        (!self.pending.is_empty()).then(|| self.take())
    }

    fn take(&mut self) -> OutputLine {
        let text = readable(&self.pending);
        self.pending.clear();
        OutputLine { time: self.since, stream: self.stream, text }
    }
}

/// The text without colours. Invalid UTF-8 and control characters other than tab become `\xNN`.
fn readable(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        let mut rest = chunk.valid();
        while let Some(character) = rest.chars().next() {
            rest = &rest[character.len_utf8()..];
            match character {
                '\x1b' if after_colour(rest).is_some() => rest = after_colour(rest).unwrap_or(rest),
                _ if character.is_control() && character != '\t' => {
                    let _ = write!(text, "\\x{:02x}", u32::from(character));
                }
                _ => text.push(character),
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

/// What follows `[1;31m`, if the text starts with such a sequence.
fn after_colour(text: &str) -> Option<&str> {
    let is_parameter = |c: char| c.is_ascii_digit() || c == ';';
    text.strip_prefix('[')?.trim_start_matches(is_parameter).strip_prefix('m')
}

#[cfg(test)]
mod tests {
    use super::Stream::{Note, Stderr, Stdout};
    use super::*;

    /// The log of chunks that are read one second apart.
    fn log<'a>(chunks: impl IntoIterator<Item = (Stream, &'a [u8])>) -> String {
        let mut file = Vec::new();
        let mut log = OutputLog::new(&mut file);
        for (second, (stream, bytes)) in (0..).zip(chunks) {
            log.add(Time(second * 1_000_000_000), stream, bytes).unwrap();
        }
        log.finish().unwrap();
        String::from_utf8(file).unwrap()
    }

    #[test]
    fn a_line_has_the_time_of_its_first_byte() {
        let chunks: [(Stream, &[u8]); 4] = [
            (Stdout, b"gr\xc3"),
            (Stderr, b"warning\r"),
            (Stderr, b"\n\n"),
            (Stdout, b"\xb6\xc3\x9fe\n  no line break"),
        ];
        let lines: String = parse(&log(chunks)).iter().map(OutputLine::formatted).collect();
        let expected = "0.000 stdout größe\n1.000 stderr warning\n2.000 stderr \n\
                        3.000 stdout   no line break\n";
        assert_eq!(lines, expected);
    }

    #[test]
    fn any_bytes_become_text() {
        let bytes = b"\x1b[1;31mred\x1b[0m\t\xff\x00\x1b]0;title\x07";
        assert_eq!(readable(bytes), "red\t\\xff\\x00\\x1b]0;title\\x07");
        let all: Vec<u8> = (0..=255).collect();
        assert!(
            !log([(Stdout, &all[..])]).contains(|c: char| c.is_control() && !"\t\n".contains(c))
        );
    }

    #[test]
    fn a_long_line_is_split_between_characters() {
        let line = "€".repeat(LONGEST_LINE);
        let parts = parse(&log([(Stdout, line.as_bytes())]));
        assert_eq!(parts.len(), 3);
        assert_eq!(parts.iter().map(|part| &*part.text).collect::<String>(), line);
    }

    #[test]
    fn a_flood_keeps_its_start_and_its_end() {
        let chunk = format!("{}\n", "x".repeat(99)).repeat(100);
        let flood = |chunks: usize| {
            let flood = std::iter::repeat_n((Stdout, chunk.as_bytes()), chunks);
            log([(Stdout, &b"first\n"[..])]
                .into_iter()
                .chain(flood)
                .chain([(Stderr, &b"last"[..])]))
        };
        let (whole, cut) = (parse(&flood(300)), flood(5_000));
        assert_eq!(whole.len(), 30_002);
        assert!(cut.len() < HEAD + TAIL + 2 * chunk.len(), "{}", cut.len());
        let lines = parse(&cut);
        assert_eq!((&*lines[0].text, &*lines[lines.len() - 1].text), ("first", "last"));
        assert_eq!(lines.iter().filter(|line| line.stream == Note).count(), 1);
    }
}
