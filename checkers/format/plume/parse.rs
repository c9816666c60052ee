//! Parses the lines of a file in blocks, and groups them into transactions.

use rustc_hash::FxHashMap;

use super::{Step, Table, Transaction};
use crate::abbreviate;
use crate::format::{Problem, ProblemKind, text};

/// The transaction of aborted operations.
const ABORTED: i64 = -1;

/// More lines than this do not fit the checker's tables.
const LINES_MAX: usize = 1 << 28;

/// A parsed block of whole lines. Blocks can be parsed in parallel.
#[derive(Debug, Default)]
pub struct Lines {
    /// The line within the block, whether it is a write, and the four numbers.
    operations: Vec<(usize, bool, [i64; 4])>,
    problems: Vec<Problem>,
    count: usize,
}

impl Lines {
    /// Parses UTF-8 text without a byte order mark.
    pub fn parse(mut text: &[u8]) -> Lines {
        let mut lines = Lines::default();
        lines.operations.reserve(text.len() / 16);
        while !text.is_empty() {
            lines.count += 1;
            text = match operation(text) {
                Some((is_write, numbers, after)) => {
                    lines.operations.push((lines.count, is_write, numbers));
                    after
                }
                None => lines.skip(text),
            };
        }
        lines
    }

    /// An estimate of the memory that these lines take until the end of the check, in bytes.
    pub fn history_bytes(&self) -> usize {
        let problem = |problem: &Problem| size_of::<Problem>() + problem.message.len();
        64 * self.operations.len() + self.problems.iter().map(problem).sum::<usize>()
    }

    /// Passes over a line that is no operation, and returns the text after it.
    fn skip<'t>(&mut self, text: &'t [u8]) -> &'t [u8] {
        let end = text.iter().position(|byte| *byte == b'\n');
        let content = text[..end.unwrap_or(text.len())].trim_ascii();
        if !content.is_empty() && !text::is_comment(content) {
            let message = format!(
                "expected r(key,value,session,transaction) or w(...) with 64-bit integers, found `{}`",
                abbreviate::name(&String::from_utf8_lossy(content))
            );
            // Even a cut last line is a gap: it may hold a write that an earlier line reads.
            self.problems.push(Problem {
                line: self.count,
                kind: ProblemKind::Unreadable,
                message,
            });
        }
        end.map_or(&[], |end| &text[end + 1..])
    }
}

/// Builds a [`Table`] from the blocks of a file, in their order.
#[derive(Debug, Default)]
pub struct TableBuilder {
    table: Table,
    keys: FxHashMap<i64, u32>,
    sessions: FxHashMap<i64, u32>,
    /// Of the blocks so far.
    lines: usize,
}

impl TableBuilder {
    pub fn push(&mut self, block: Lines) {
        let TableBuilder { table, keys, sessions, lines } = self;
        let before = std::mem::replace(lines, *lines + block.count);
        if *lines > LINES_MAX {
            let message = format!("more than {LINES_MAX} lines are not supported");
            let problem = Problem { line: LINES_MAX + 1, kind: ProblemKind::Unreadable, message };
            table.problems.extend((before <= LINES_MAX).then_some(problem));
            return;
        }
        let problems = block.problems.into_iter();
        table.problems.extend(problems.map(|it| Problem { line: before + it.line, ..it }));
        for (line, is_write, [key, value, session, id]) in block.operations {
            if id == ABORTED && !is_write {
                continue;
            }
            let end = table.steps.len() as u32 + 1;
            table.steps.push(Step { key: number(key, keys, &mut table.keys), value, is_write });
            match table.transactions.last_mut() {
                Some(last)
                    if last.is_committed
                        && last.id == id
                        && table.sessions[last.session as usize] == session =>
                {
                    last.steps.end = end;
                }
                _ => table.transactions.push(Transaction {
                    id,
                    session: number(session, sessions, &mut table.sessions),
                    line: (before + line) as u32,
                    steps: end - 1..end,
                    is_committed: id != ABORTED,
                }),
            }
        }
    }

    pub fn finish(self) -> Table {
        let mut table = self.table;
        table.join_fragments();
        table.drop_setup();
        table.interleave();
        table
    }
}

/// The index of a key or session, which is added if it is new.
fn number(name: i64, numbers: &mut FxHashMap<i64, u32>, names: &mut Vec<i64>) -> u32 {
    *numbers.entry(name).or_insert_with(|| {
        names.push(name);
        names.len() as u32 - 1
    })
}

/// Parses the first line: whether it is a write, its four numbers, and the text after it.
fn operation(text: &[u8]) -> Option<(bool, [i64; 4], &[u8])> {
    let [kind @ (b'r' | b'w'), b'(', rest @ ..] = unpadded(text) else { return None };
    let (mut numbers, mut rest) = ([0; 4], rest);
    for (number, end) in numbers.iter_mut().zip(b",,,)") {
        let (value, after) = integer(unpadded(rest))?;
        let (next, after) = unpadded(after).split_first()?;
        (next == end).then_some(())?;
        (*number, rest) = (value, after);
    }
    match unpadded(rest) {
        [b'\n', rest @ ..] | rest @ [] => Some((*kind == b'w', numbers, rest)),
        _ => None,
    }
}

fn unpadded(mut text: &[u8]) -> &[u8] {
    while let [b' ' | b'\t' | b'\r', rest @ ..] = text {
        text = rest;
    }
    text
}

/// An unsigned number above `i64::MAX` wraps, which keeps it distinct from the others.
fn integer(text: &[u8]) -> Option<(i64, &[u8])> {
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    let (mut magnitude, mut rest) = (0_u64, digits);
    while let [digit @ b'0'..=b'9', after @ ..] = rest {
        magnitude = magnitude.checked_mul(10)?.checked_add(u64::from(digit - b'0'))?;
        rest = after;
    }
    let value = match digits.len() < text.len() {
        true => 0_i64.checked_sub_unsigned(magnitude)?,
        false => magnitude.cast_signed(),
    };
    (rest.len() < digits.len()).then_some((value, rest))
}
