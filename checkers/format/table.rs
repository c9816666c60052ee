//! A table with a header, as spreadsheets and pandas write it: one event a row, separated by
//! commas, semicolons, tabs or bars.
//!
//! ```text
//! process,type,f,key,value,time
//! 0,invoke,write,x,1,1203344
//! ```
//!
//! The columns are the fields of an event (`fields.rs`), in any order; others are passed over, and so
//! is what stands above the header. A cell says its value as EDN or JSON does; an empty one is nil.

use std::borrow::Cow;
use std::ops::Range;

use super::chunk::{Chunk, Entry};
use super::fields::{Draft, Field, Named, field, whole_number};
use super::names::Names;
use super::{Problem, ProblemKind, parse_value};
use crate::history::Value;

/// Among so many lines the header is looked for.
const HEAD: usize = 50;

/// Where the header begins, and what separates its columns.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Header {
    line: usize,
    start: usize,
    delimiter: u8,
}

/// Looks for a line that names at least the type and the function of events.
pub(super) fn header(bytes: &[u8]) -> Option<Header> {
    let mut end = 0;
    for (line, text) in bytes.split_inclusive(|byte| *byte == b'\n').take(HEAD).enumerate() {
        let Range { start, .. } = end..end + text.len();
        end += text.len();
        for delimiter in *b",;\t|" {
            let names = text.split(|byte| *byte == delimiter);
            let columns: Vec<Option<Named>> = names.map(column).collect();
            let has = |wanted| columns.iter().flatten().any(|(field, _)| *field == wanted);
            if has(Field::Type) && has(Field::F) {
                return Some(Header { line, start, delimiter });
            }
        }
    }
    None
}

/// Names the required column that the first line lacks, if it is otherwise a header.
pub(super) fn missing_column(bytes: &[u8]) -> Option<Problem> {
    let first = bytes.split(|byte| *byte == b'\n').next()?;
    let names = first.split(|byte| b",;\t|".contains(byte));
    let fields: Vec<Field> = names.filter_map(column).map(|(field, _)| field).collect();
    let required = [(Field::Type, "type"), (Field::F, "f")];
    let (_, name) = required.iter().find(|(field, _)| !fields.contains(field))?;
    let message = format!("the header has no `{name}` column");
    (fields.len() > 2).then_some(Problem { line: 1, kind: ProblemKind::Unreadable, message })
}

fn column(name: &[u8]) -> Option<Named> {
    let name = std::str::from_utf8(name).ok()?.trim().trim_matches('"');
    // A column of a header has a short name; a line of JSON has more.
    (!name.is_empty() && !name.contains(['{', '}', '"'])).then(|| field(name)).flatten()
}

/// Parses the table.
pub(super) fn parse(bytes: &[u8], header: &Header) -> Chunk {
    let mut chunk = Chunk { passed_over: header.line, ..Chunk::default() };
    let mut rows = csv::ReaderBuilder::new()
        .delimiter(header.delimiter)
        .flexible(true)
        .has_headers(false)
        .trim(csv::Trim::All)
        .from_reader(&bytes[header.start..]);
    let mut columns: Option<Vec<Option<Named>>> = None;
    let mut row = csv::ByteRecord::new();
    loop {
        match rows.read_byte_record(&mut row) {
            Ok(true) => {}
            Ok(false) => break,
            Err(error) => {
                chunk.problem(header.line + 1, ProblemKind::Unreadable, error.to_string());
                break;
            }
        }
        let line = header.line + row.position().map_or(0, |position| position.line() as usize);
        let Some(columns) = &columns else {
            columns = Some(row.iter().map(column).collect());
            continue;
        };
        if row.iter().all(<[u8]>::is_empty) {
            continue;
        }
        match event(columns, &row, line as u32, &mut chunk.names) {
            Ok(entry) => chunk.entries.push(entry),
            Err(message) => chunk.problem(line, ProblemKind::Unreadable, message),
        }
    }
    chunk.lines = bytes.split(|byte| *byte == b'\n').count();
    chunk
}

fn event(
    columns: &[Option<Named>],
    row: &csv::ByteRecord,
    line: u32,
    names: &mut Names,
) -> Result<Entry, String> {
    let mut draft = Draft::default();
    for (column, cell) in columns.iter().zip(row) {
        if let Some(named) = column {
            draft.put(*named, cell_value(&String::from_utf8_lossy(cell), names), names)?;
        }
    }
    draft.entry(line, names)
}

fn cell_value(text: &str, names: &mut Names) -> Value {
    if matches!(text, "" | "NaN" | "nan" | "None" | "NULL" | "null" | "nil") {
        return Value::Nil;
    }
    if let Some(number) = whole_number(text).and_then(|number| i64::try_from(number).ok()) {
        return Value::Int(number);
    }
    match parse_value(&from_python(text)) {
        Ok(value @ (Value::List(_) | Value::Bool(_))) => value,
        _ => Value::Text(names.name(text.strip_prefix(':').unwrap_or(text))),
    }
}

/// Lists as Python writes them, `['append', 'x', None]`, as EDN.
fn from_python(text: &str) -> Cow<'_, str> {
    let is_list = text.starts_with(['[', '(']) && !text.contains('"');
    if !is_list || !text.contains(['\'', 'N', 'T', 'F']) {
        return Cow::Borrowed(text);
    }
    let parts = text.split('\'').enumerate().map(|(number, part)| match number % 2 {
        0 => part.replace("None", "nil").replace("True", "true").replace("False", "false"),
        _ => format!("{part:?}"),
    });
    Cow::Owned(parts.collect())
}

#[cfg(test)]
mod tests {
    use super::super::tests::read_text;
    use crate::clock::Clock;

    #[test]
    fn a_table_is_read_however_it_was_saved() {
        let table = "process,type,f,key,value,time
0,invoke,write,x,1,10
0,ok,write,x,1,20
1,invoke,cas,x,\"[1, 2]\",30
nemesis,info,start,,,35
1,ok,cas,x,\"[1, 2]\",40
";
        let whole = read_text(table);
        assert_eq!((whole.clock, &whole.problems[..]), (Clock::Nanoseconds, [].as_slice()));
        let shown: Vec<String> = whole.history.operations.iter().map(ToString::to_string).collect();
        assert_eq!(shown, ["w(1)", "cas(1 -> 2)"]);
        assert_eq!(whole.history.operations[1].key.as_deref(), Some("x"));
        let titled = table.replace("0,ok", ",,,,,\n\n# half\n0,ok");
        for other in [
            table.replace("process,type", "Process , TYPE").replace('\n', "\r\n"),
            table.replace(",10\n", ",10.0\n").replace("\n1,", "\n1.0,"),
            table.replace("\"[1, 2]\"", "[1 2]").replace(',', ";"),
            format!("Our run\n\n{titled}"),
        ] {
            assert_eq!(read_text(&other).history, whole.history, "{other}");
        }
    }
    #[test]
    fn lists_of_python_are_read() {
        let said = |text| super::cell_value(text, &mut super::Names::default()).to_string();
        assert_eq!(said("[['append', 'x', 1], ('r', 'N y', None)]"), "[[append x 1] [r N y nil]]");
        assert_eq!(said("[\"True\" 2]"), "[True 2]");
    }
}
