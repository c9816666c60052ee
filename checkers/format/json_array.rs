//! A JSON array of events, as elle-cli has them. Index, time and process may be absent; so may
//! `f`, which is then "txn", as in Elle's histories.

use super::ProblemKind;
use super::chunk::{Chunk, Entry};
use super::jsonl::{Absent, explain, parse_event};

/// Parses the array.
pub(super) fn parse(bytes: &[u8]) -> Chunk {
    let mut chunk = Chunk::default();
    each_object(bytes, &mut chunk, |object, line, chunk| {
        match parse_event(object, &mut chunk.names, Absent::Allowed) {
            Ok(entry) => chunk.entries.push(Entry { line: line as u32, ..entry }),
            Err(error) => chunk.problem(line, ProblemKind::Unreadable, explain(&error)),
        }
    });
    chunk
}

/// Hands on every object with its line: those of an array, or those that stand one after the other.
pub(super) fn each_object(
    bytes: &[u8],
    chunk: &mut Chunk,
    mut take: impl FnMut(&[u8], usize, &mut Chunk),
) {
    let mut position = 0;
    let mut line = 1;
    let mut is_closed = !bytes.trim_ascii_start().starts_with(b"[");
    while let Some(&byte) = bytes.get(position) {
        match byte {
            b'{' => {
                let rest = &bytes[position..];
                let Some(length) = object_length(rest) else {
                    let message =
                        "the file is truncated in this event; all earlier events were read";
                    chunk.problem(line, ProblemKind::CutOff, message.to_owned());
                    is_closed = true;
                    break;
                };
                take(&rest[..length], line, chunk);
                line += count_lines(&rest[..length]);
                position += length;
                continue;
            }
            b'\n' => line += 1,
            b']' => is_closed = true,
            b'[' | b',' => {}
            byte if byte.is_ascii_whitespace() => {}
            other => {
                let message = format!("expected an event {{...}}, found `{}`", other as char);
                chunk.problem(line, ProblemKind::Unreadable, message);
                position = next_line(bytes, position);
                continue;
            }
        }
        position += 1;
    }
    if !is_closed {
        let message = "the file is truncated before the closing `]`; all earlier events were read";
        chunk.problem(line, ProblemKind::CutOff, message.to_owned());
    }
    chunk.lines = line;
}

fn count_lines(bytes: &[u8]) -> usize {
    bytes.iter().filter(|byte| **byte == b'\n').count()
}

/// The position of the next line feed, or the end.
fn next_line(bytes: &[u8], from: usize) -> usize {
    let end = bytes[from..].iter().position(|byte| *byte == b'\n');
    end.map_or(bytes.len(), |end| from + end)
}

/// The length of the object that the bytes begin with; `None` if it does not end.
pub(super) fn object_length(bytes: &[u8]) -> Option<usize> {
    let (mut depth, mut in_string, mut escaped) = (0usize, false, false);
    for (position, byte) in bytes.iter().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if in_string => escaped = true,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b'{' => depth += 1,
            b'}' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return Some(position + 1);
        }
    }
    None
}
