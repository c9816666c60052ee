//! The logs of the nodes: when each line arrived, how severe it is, and which one explains a crash.
//!
//! The times are kept in a separate file.

mod error_pattern;
mod masking;
mod panic_line;
#[doc(hidden)]
pub mod sample;
mod severity;
mod times;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use error_pattern::Prefilter;
pub use masking::LogMasker;
use masking::{MATCHED, NOT_MATCHED};
pub use panic_line::Quote;
pub use severity::{Severity, pattern, write_pattern};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_spec::{Site, TargetSpec};
use splitbrain_support::text;
use splitbrain_targets::last_lines::LastLines;
pub use times::{LogSize, Timestamper};

/// Characters of a line that are shown.
const LONGEST_LINE: usize = 400;
/// Bytes of a line that are read at a time.
const WINDOW: u64 = 64 << 10;
/// Bytes that consecutive windows share, so that a match can span their border.
const OVERLAP: usize = 4096;
/// Bytes of a line that [`Logs::last_lines`] keeps.
const LONGEST_LAST_LINE: usize = 4096;

/// The log of one process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogFile {
    pub node: Name,
    /// The name under `beside`; `None` for the server.
    pub process: Option<String>,
    /// The recipe's `errors:` patterns.
    pub errors: Vec<String>,
}

impl LogFile {
    /// Every log of a target, in the order in which the processes start. Of attached nodes, only containers
    /// have one.
    pub fn all(target: &TargetSpec) -> Vec<LogFile> {
        let mut logs = Vec::new();
        for node in target.nodes.all() {
            if node.site.is_containerized() {
                logs.push(LogFile::of(&node.name, target.errors.of(node).to_vec()));
            }
            let Site::Sandbox(server) = &node.site else { continue };
            let beside = server.beside.iter().map(|process| Some(process.name.clone()));
            logs.extend(beside.chain([None]).map(|process| LogFile {
                node: node.name.clone(),
                process,
                errors: server.errors.clone(),
            }));
        }
        logs
    }

    /// The log of a node's server.
    pub fn of(node: &Name, errors: Vec<String>) -> LogFile {
        LogFile { node: node.clone(), process: None, errors }
    }

    /// Relative to `nodes/`: `n1/log`, `n1/agent.log`.
    pub fn path(&self) -> PathBuf {
        let name = self.process.as_ref().map_or("log".into(), |process| format!("{process}.log"));
        Path::new(self.node.as_str()).join(name)
    }

    /// The threads and stacks of its process after a hang: `n1/stacks.txt`, `n1/agent.stacks.txt`.
    pub fn stacks_path(&self) -> PathBuf {
        let prefix = self.process.as_ref().map(|process| format!("{process}."));
        Path::new(self.node.as_str()).join(prefix.unwrap_or_default() + "stacks.txt")
    }

    /// `n1`, `n1 agent`.
    pub fn label(&self) -> String {
        match &self.process {
            Some(process) => format!("{} {process}", self.node),
            None => self.node.to_string(),
        }
    }

    /// Whether the line matches one of the recipe's `errors:` patterns.
    pub fn is_error(&self, line: &str) -> bool {
        self.errors.iter().any(|pattern| error_pattern::matches(pattern, line))
    }
}

/// One line of a log, without its line break.
pub struct Line<'a> {
    /// From 1.
    pub number: usize,
    /// Of its first byte.
    pub offset: u64,
    /// Zero if it was written before the run's clock started. `None` if the run has no timestamps.
    pub time: Option<Time>,
    /// Of a line over 64 KiB, a part that matches `errors:`, or else its start.
    pub text: &'a str,
    /// Whether it matched one of the recipe's `errors:` patterns before masking.
    pub is_error: bool,
}

/// The recorded logs of a run.
pub struct Logs {
    nodes: PathBuf,
    /// Per log: its size at each time, ascending.
    times: BTreeMap<PathBuf, Vec<(u64, Time)>>,
    /// Whether each log must be as long as its last recorded size.
    has_final_sizes: bool,
}

impl Logs {
    /// `nodes` is the directory with the logs, and `sizes` are the records of the [`Timestamper`].
    pub(crate) fn new(nodes: &Path, sizes: Vec<LogSize>) -> Logs {
        Logs { nodes: nodes.to_path_buf(), times: times::by_log(sizes), has_final_sizes: true }
    }

    /// For a run that is still recording, or has no timestamps.
    pub fn without_times(nodes: &Path) -> Logs {
        Logs::new(nodes, Vec::new())
    }

    pub(crate) fn without_final_sizes(self) -> Logs {
        Logs { has_final_sizes: false, ..self }
    }

    /// The bytes that a log had at the end of the run and lacks now.
    pub fn missing_bytes(&self, log: &LogFile) -> u64 {
        let path = log.path();
        let last = self.times.get(&path).filter(|_| self.has_final_sizes).and_then(|it| it.last());
        let present = self.nodes.join(path).metadata().map_or(0, |it| it.len());
        last.map_or(0, |(recorded, _)| recorded.saturating_sub(present))
    }

    /// Streams the lines of a log.
    pub fn each_line(&self, log: &LogFile, mut visit: impl FnMut(Line<'_>)) -> io::Result<()> {
        let log = &LogFile { errors: [&log.errors[..], &[MATCHED.into()]].concat(), ..log.clone() };
        let path = log.path();
        let mut reader =
            BufReader::with_capacity(WINDOW as usize, File::open(self.nodes.join(&path))?);
        let mut times = self.times.get(&path).map_or(&[][..], Vec::as_slice);
        let (mut offset, mut number) = (0, 0);
        let mut emit = |text: &str, length: u64, is_error: bool| {
            number += 1;
            // After a hard kill the last lines have no entry.
            while times.len() > 1 && times[0].0 <= offset {
                times = &times[1..];
            }
            let time = times.first().map(|(_, time)| *time);
            let is_error = is_error && !text.ends_with(NOT_MATCHED);
            visit(Line { number, offset, time, text, is_error });
            offset += length;
        };
        let (prefilter, mut bytes) = (Prefilter::new(&log.errors), Vec::new());
        loop {
            let buffer = reader.fill_buf()?;
            let lines = &buffer[..memchr::memrchr(b'\n', buffer).map_or(0, |last| last + 1)];
            let (text, mut scan, mut start) = (str::from_utf8(lines), prefilter.scan(lines), 0);
            for end in memchr::memchr_iter(b'\n', lines).map(|at| at + 1) {
                let line = match text {
                    Ok(text) => Cow::Borrowed(&text[start..end]),
                    Err(_) => String::from_utf8_lossy(&lines[start..end]),
                };
                let line = line.trim_end();
                emit(line, (end - start) as u64, scan.is_error(line, end));
                start = end;
            }
            reader.consume(start);
            // The line that crosses the end of the buffer.
            let length @ 1.. = read_line(&mut reader, (log, &prefilter), &mut bytes)? else {
                return Ok(());
            };
            let line = String::from_utf8_lossy(&bytes);
            emit(line.trim_end(), length, log.is_error(line.trim_end()));
        }
    }

    /// The number of earlier lines, and the last `count` lines as [`LastLines`] keeps them. Nothing if the log cannot be read.
    pub fn last_lines(&self, log: &LogFile, count: usize) -> (usize, Vec<String>) {
        let mut last = LastLines::new(count);
        let _ = self.each_line(log, |Line { text, .. }| {
            let end = (LONGEST_LAST_LINE..text.len()).find(|at| text.is_char_boundary(*at));
            match end {
                Some(end) => last.push(&format!("{}...", &text[..end])),
                None => last.push(text),
            }
        });
        last.finish()
    }
}

/// Reads one line of any length into `kept`, as [`Line::text`] describes, and returns its length.
fn read_line(
    reader: &mut impl BufRead,
    (log, prefilter): (&LogFile, &Prefilter<'_>),
    kept: &mut Vec<u8>,
) -> io::Result<u64> {
    let mut read_window = |bytes: &mut Vec<u8>| -> io::Result<(u64, bool)> {
        let count = reader.by_ref().take(WINDOW).read_until(b'\n', bytes)? as u64;
        Ok((count, count < WINDOW || bytes.ends_with(b"\n")))
    };
    kept.clear();
    let (mut length, mut has_ended) = read_window(kept)?;
    if has_ended {
        return Ok(length);
    }
    let mut has_error = log.is_error(String::from_utf8_lossy(kept).trim_end());
    let mut window = kept.clone();
    while !has_ended {
        window.drain(..window.len().saturating_sub(OVERLAP));
        let (count, is_last) = read_window(&mut window)?;
        (length, has_ended) = (length + count, is_last);
        if has_error || !prefilter.scan(&window).has_candidate() {
            continue;
        }
        let text = String::from_utf8_lossy(&window);
        // The indentation keeps patterns for the start of a line from matching here.
        let rest = |start: usize| format!(" ...{}", text[start..].trim_end());
        if log.is_error(&rest(0)) {
            // Quotes show only the start of a line, so the match has to be there.
            let starts: Vec<usize> = text.char_indices().map(|(start, _)| start).collect();
            let matching = starts.partition_point(|start| log.is_error(&rest(*start)));
            *kept = rest(starts[matching.saturating_sub(1)]).into_bytes();
            has_error = true;
        }
    }
    Ok(length)
}

/// Whether [`printable`] leaves the line as it is, by a quick test that says no to some such lines.
fn is_printable(line: &str) -> bool {
    // Eight bytes at a time: those below a space borrow, and DEL carries into the high bit.
    const ONES: u64 = u64::from_ne_bytes([1; 8]);
    let (words, rest) = line.as_bytes().as_chunks::<8>();
    let is_plain = |word: &[u8; 8]| {
        let word = u64::from_ne_bytes(*word);
        (word | word.wrapping_sub(0x20 * ONES) | word.wrapping_add(ONES)) & (0x80 * ONES) == 0
    };
    line.len() <= LONGEST_LINE
        && words.iter().all(is_plain)
        && rest.iter().all(|byte| matches!(byte, b' '..=b'~'))
}

/// A line as reports show it: bounded, without colours or control characters.
pub fn printable(line: &str) -> String {
    if is_printable(line) {
        return line.to_owned();
    }
    let head: String = line.chars().take(2 * LONGEST_LINE).collect();
    let uncoloured = anstream::adapter::strip_str(&head).to_string();
    text::fit(&text::plain(&uncoloured), LONGEST_LINE)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::sample::{append, open, server_log};
    use super::*;

    fn times(logs: &Logs) -> Vec<Option<u64>> {
        let mut times = Vec::new();
        let visit = |line: Line<'_>| times.push(line.time.map(|time| time.0 / 1_000_000));
        logs.each_line(&server_log("n1"), visit).unwrap();
        times
    }

    #[test]
    fn a_line_has_the_time_of_its_first_byte() {
        let folder = tempfile::tempdir().unwrap();
        append(folder.path(), "n1/log", 0, "starting\n");
        append(folder.path(), "n1/log", 20, "one\ntw");
        append(folder.path(), "n1/log", 30, "o\nthree\n");
        assert_eq!(times(&open(folder.path())), [Some(0), Some(20), Some(20), Some(30)]);
        fs::remove_file(folder.path().join("log-times.jsonl")).unwrap();
        assert_eq!(times(&open(folder.path())), [None; 4]);
    }

    #[test]
    fn a_truncated_log_drops_the_times_of_its_old_content() {
        let folder = tempfile::tempdir().unwrap();
        append(folder.path(), "n1/log", 10, "a\n");
        append(folder.path(), "n1/log", 20, "a long line\n");
        fs::write(folder.path().join("nodes/n1/log"), "").unwrap();
        append(folder.path(), "n1/log", 30, "new\n");
        assert_eq!(times(&open(folder.path())), [Some(30)]);
    }

    #[test]
    fn printed_lines_are_short_and_inert() {
        assert_eq!(printable("\u{1b}[31mERROR\u{1b}[0m\tdisk"), "ERROR disk");
        assert_eq!(printable(&"x".repeat(10_000)).chars().count(), LONGEST_LINE);
    }

    #[test]
    fn only_printable_ascii_takes_the_shortcut() {
        for (character, at) in ('\0'..='ÿ').flat_map(|it| (0..11).map(move |at| (it, at))) {
            let mut line = "~ ".repeat(5);
            line.insert(at, character);
            assert_eq!(is_printable(&line), matches!(character, ' '..='~'), "{line:?}");
        }
    }

    #[test]
    fn every_line_of_many_buffers_is_seen_once_with_its_errors() {
        let errors = ["^* PANIC: *x", "lost", "\u{fffd}!"].map(String::from).to_vec();
        let log = LogFile { errors, ..server_log("n1") };
        let kinds: [&[u8]; 7] =
            [b"1 PANIC: ax", b"", b"a b PANIC: x", b"\xc3\xa9 lost lost\r", b"los", b"t", b"\xff!"];
        // The first buffers are valid UTF-8.
        let line = |at: usize| kinds[at * at % 1_009 % if at < 30_000 { 6 } else { 7 }];
        let lines: Vec<&[u8]> = (0..50_000).map(line).collect();
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("n1")).unwrap();
        fs::write(folder.path().join("n1/log"), lines.join(&b'\n')).unwrap();
        let (mut count, mut offset) = (0, 0);
        let visit = |line: Line<'_>| {
            let text = String::from_utf8_lossy(lines[count]);
            let expected = (count + 1, offset, text.trim_end(), log.is_error(text.trim_end()));
            assert_eq!((line.number, line.offset, line.text, line.is_error), expected);
            (count, offset) = (count + 1, offset + lines[count].len() as u64 + 1);
        };
        Logs::without_times(folder.path()).each_line(&log, visit).unwrap();
        assert_eq!(count, lines.len() - usize::from(lines[lines.len() - 1].is_empty()));
    }

    #[test]
    fn a_long_line_is_one_line_of_bounded_size_and_keeps_its_error() {
        let window = WINDOW as usize;
        let log = LogFile { errors: vec![" got signal ".into()], ..server_log("n1") };
        let around_a_border = |border: usize| border - 13..=border + 1;
        for before in around_a_border(window).chain(around_a_border(2 * window)).chain([0]) {
            let folder = tempfile::tempdir().unwrap();
            let long = format!("{} got signal 11{}\n", ".".repeat(before), "é".repeat(window));
            let harmless = ".".repeat(2 * window - 1) + "\n";
            let unended = "-".repeat(3 * window);
            append(folder.path(), "n1/log", 1, &format!("{long}{harmless}short\n{unended}"));
            let mut lines = Vec::new();
            let visit = |line: Line<'_>| {
                assert!(line.text.len() < window + 20);
                lines.push((line.offset as usize, line.is_error));
            };
            open(folder.path()).each_line(&log, visit).unwrap();
            let (second, third) = (long.len(), long.len() + harmless.len());
            assert_eq!(lines, [(0, true), (second, false), (third, false), (third + 6, false)]);
            let last = vec!["short".to_string(), "-".repeat(LONGEST_LAST_LINE) + "..."];
            assert_eq!(open(folder.path()).last_lines(&log, 2), (2, last));
        }
    }
}
