//! The fast path for JSON lines as most programs write them: the standard field names in any order, at
//! most one space after a colon or a comma, and ASCII without escapes.
//!
//! Anything else is left to the general reader (`jsonl.rs`), down to numbers that might not fit
//! and zeros in front of them. So this path accepts less and never says something else: for each
//! line that it takes, the general reader says the same (tests and a fuzz target compare them).

use super::chunk::{Chunk, Entry};
use super::names::{NameId, Names};
use crate::history::{Function, Kind, List, Process, Time, Value};

/// How deep lists may be nested here; the general reader allows more.
const DEEPEST: usize = 8;

/// Digits that fit a `u64` whatever they are.
const U64_DIGITS: usize = 19;

/// Digits that fit an `i64` whatever they are.
const I64_DIGITS: usize = 18;

/// Parses the line that the bytes begin with, if it has the form, and adds the event to the
/// chunk. Returns the length of the line with its line feed.
pub(super) fn parse(
    bytes: &[u8],
    line: u32,
    chunk: &mut Chunk,
    scratch: &mut Vec<Value>,
) -> Option<usize> {
    scratch.clear();
    let mut scanner = Scanner { bytes, position: 0, items: scratch };
    let entry = scanner.event(line, &mut chunk.names)?;
    scanner.takes(b"\r");
    let length = match bytes.get(scanner.position) {
        None => scanner.position,
        Some(b'\n') => scanner.position + 1,
        Some(_) => return None,
    };
    chunk.entries.push(entry);
    Some(length)
}

struct Scanner<'b> {
    bytes: &'b [u8],
    position: usize,
    /// The items of the open lists, so that each list is allocated once, at its final size.
    items: &'b mut Vec<Value>,
}

impl<'b> Scanner<'b> {
    #[inline]
    fn event(&mut self, line: u32, names: &mut Names) -> Option<Entry> {
        let mut entry = Entry {
            line,
            index: None,
            time: None,
            process: None,
            named: None,
            node: None,
            kind: Kind::Invoke,
            f: Function::Read,
            key: None,
            value: Value::Nil,
            intended: None,
            error: None,
        };
        let (mut has_kind, mut has_function) = (false, false);
        self.expect(b"{")?;
        loop {
            match self.bytes.get(self.position + 1)? {
                b'i' if self.token(b"\"index\":") => entry.index = Some(self.natural(U64_DIGITS)?),
                b't' if self.token(b"\"time\":") => entry.time = Some(self.time()?),
                b'p' if self.token(b"\"process\":") => entry.process = Some(self.process()?),
                b'n' if self.token(b"\"node\":") => entry.node = self.name(names)?,
                b't' if self.token(b"\"type\":") => (entry.kind, has_kind) = (self.kind()?, true),
                b'f' if self.token(b"\"f\":") => {
                    (entry.f, has_function) = (self.function(names)?, true);
                }
                b'k' if self.token(b"\"key\":") => entry.key = self.name(names)?,
                b'v' if self.token(b"\"value\":") => entry.value = self.value(names, 0)?,
                b'i' if self.token(b"\"intended\":") => entry.intended = Some(self.time()?),
                b'e' if self.token(b"\"error\":") => entry.error = self.name(names)?,
                _ => return None,
            }
            if !self.token(b",") {
                break;
            }
        }
        self.expect(b"}")?;
        (has_kind && has_function && entry.process.is_some()).then_some(entry)
    }

    fn time(&mut self) -> Option<Time> {
        self.natural(U64_DIGITS).map(Time)
    }

    fn process(&mut self) -> Option<Process> {
        match self.takes(b"\"nemesis\"") {
            true => Some(Process::Nemesis),
            false => self.natural(U64_DIGITS).map(Process::Client),
        }
    }

    fn function(&mut self, names: &mut Names) -> Option<Function> {
        Some(match self.string()? {
            b"read" => Function::Read,
            b"write" => Function::Write,
            b"cas" => Function::Cas,
            b"replica-read" => Function::ReplicaRead,
            // A keyword of Clojure: the general reader knows those.
            [b':', ..] => return None,
            other => {
                let id = names.id_of_ascii(other);
                Function::Other(names.get(id).clone())
            }
        })
    }

    /// A string, the digits of a number, or null.
    fn name(&mut self, names: &mut Names) -> Option<Option<NameId>> {
        let start = self.position;
        let text = match self.bytes.get(start)? {
            b'"' => self.string()?,
            b'n' => return self.expect(b"null").map(|()| None),
            _ => self.natural(I64_DIGITS).map(|_| &self.bytes[start..self.position])?,
        };
        Some(Some(names.id_of_ascii(text)))
    }

    /// Takes the literal if it is there, and a space after it.
    #[inline(always)]
    fn token<const N: usize>(&mut self, literal: &[u8; N]) -> bool {
        let is_there = self.takes(literal);
        if is_there {
            self.takes(b" ");
        }
        is_there
    }

    /// Takes the literal if it is there. Its length is known here, so this is a comparison or
    /// two and no call.
    fn takes<const N: usize>(&mut self, literal: &[u8; N]) -> bool {
        let is_there = self.bytes[self.position..].first_chunk() == Some(literal);
        if is_there {
            self.position += N;
        }
        is_there
    }

    fn expect<const N: usize>(&mut self, literal: &[u8; N]) -> Option<()> {
        self.takes(literal).then_some(())
    }

    /// A number of at most so many digits, written as JSON has it: without zeros in front.
    fn natural(&mut self, digits_max: usize) -> Option<u64> {
        let digits = &self.bytes[self.position..];
        let (mut number, mut length) = (0u64, 0);
        while let Some(digit @ b'0'..=b'9') = digits.get(length) {
            if length == digits_max {
                return None;
            }
            number = 10 * number + u64::from(digit - b'0');
            length += 1;
        }
        if length == 0 || (length > 1 && digits[0] == b'0') {
            return None;
        }
        self.position += length;
        Some(number)
    }

    /// A string of ASCII without escapes and control characters.
    fn string(&mut self) -> Option<&'b [u8]> {
        let (b'"', text) = self.bytes[self.position..].split_first()? else { return None };
        let end =
            text.iter().position(|byte| !matches!(byte, b' '..=b'~') || b"\"\\".contains(byte))?;
        if text[end] != b'"' {
            return None;
        }
        self.position += end + 2;
        Some(&text[..end])
    }

    fn kind(&mut self) -> Option<Kind> {
        match () {
            () if self.takes(b"\"invoke\"") => Some(Kind::Invoke),
            () if self.takes(b"\"ok\"") => Some(Kind::Ok),
            () if self.takes(b"\"fail\"") => Some(Kind::Fail),
            () if self.takes(b"\"info\"") => Some(Kind::Info),
            () => None,
        }
    }

    fn value(&mut self, names: &mut Names, depth: usize) -> Option<Value> {
        match self.bytes.get(self.position)? {
            b'0'..=b'9' => Some(Value::Int(self.natural(I64_DIGITS)? as i64)),
            b'-' => {
                self.position += 1;
                // JSON has a negative zero, and it is no integer.
                let number = self.natural(I64_DIGITS).filter(|number| *number > 0)?;
                Some(Value::Int(-(number as i64)))
            }
            b'"' => {
                let id = names.id_of_ascii(self.string()?);
                Some(Value::Text(names.get(id).clone()))
            }
            b'[' if depth < DEEPEST => self.list(names, depth + 1),
            b'n' => self.expect(b"null").map(|()| Value::Nil),
            b't' => self.expect(b"true").map(|()| Value::Bool(true)),
            b'f' => self.expect(b"false").map(|()| Value::Bool(false)),
            _ => None,
        }
    }

    fn list(&mut self, names: &mut Names, depth: usize) -> Option<Value> {
        self.position += 1;
        if self.takes(b"]") {
            return Some(Value::list([]));
        }
        let first = self.items.len();
        loop {
            let item = self.value(names, depth)?;
            self.items.push(item);
            if self.takes(b"]") {
                let mut list = List::with_capacity(self.items.len() - first);
                list.extend(self.items.drain(first..));
                return Some(Value::List(list));
            }
            self.token(b",").then_some(())?;
        }
    }
}
