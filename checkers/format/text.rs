//! Bytes as editors, shells and spreadsheets save them, made into the UTF-8 that the formats read.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8};

use super::FormatError;

/// UTF-8 without its byte order mark, also from UTF-16. Lines that end in a carriage return alone get a line
/// feed.
pub(super) fn decode(bytes: &[u8]) -> Result<Cow<'_, [u8]>, FormatError> {
    reject_unmarked_utf16(bytes)?;
    let mut text = match utf16(bytes) {
        // A truncated file may end in half a code unit.
        Some(encoding) => {
            Cow::Owned(encoding.decode(&bytes[..bytes.len() & !1]).0.into_owned().into_bytes())
        }
        // The parsers validate UTF-8, so a large file is neither copied nor validated here.
        None => Cow::Borrowed(without_mark(bytes)),
    };
    if !text.contains(&b'\n') && text.contains(&b'\r') {
        text.to_mut().iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
    }
    Ok(text)
}

/// Makes the first lines blank, so that every line keeps its number.
pub(super) fn without_head(mut text: Cow<'_, [u8]>, lines: usize) -> Cow<'_, [u8]> {
    if lines > 0 {
        text.to_mut().split_mut(|byte| *byte == b'\n').take(lines).for_each(|line| line.fill(b' '));
    }
    text
}

/// Makes lines of comment blank, so that every line keeps its number.
pub(super) fn without_comments(mut text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    // Without an early exit, the search of each part is vectorised.
    let is_marker = |byte: &u8| matches!(byte, b';' | b'/' | b'#' | b'`');
    let has_marker = |part: &[u8]| part.iter().fold(false, |has, byte| has | is_marker(byte));
    if text.chunks(128).any(has_marker) && comments(&text).next().is_some() {
        let ranges: Vec<_> = comments(&text).collect();
        let text = text.to_mut();
        ranges.into_iter().for_each(|range| text[range].fill(b' '));
    }
    text
}

/// Whether another event seems to follow the EDN map or JSON object at `start`: a later line opens a map
/// without being indented further, or the event's text up to the end of its first key occurs again.
pub(super) fn has_later_event(text: &[u8], start: usize) -> bool {
    let (before, rest) = text.split_at(start);
    let column = before.iter().rev().take_while(|byte| **byte != b'\n').count();
    let opens_event = |line: &[u8]| {
        let solid = line.trim_ascii_start();
        line.len() - solid.len() <= column && matches!(solid.first(), Some(b'{' | b'#'))
    };
    let before_key = rest.iter().take_while(|byte| !byte.is_ascii_alphanumeric()).count();
    let key = rest[before_key..].iter().take_while(|byte| byte.is_ascii_alphanumeric()).count();
    // A longer opening is no key, and would make the search slow.
    let opening = &rest[..(before_key + key).min(64)];
    rest.split(|byte| *byte == b'\n').skip(1).any(opens_event)
        || (key > 0 && rest[1..].windows(opening.len()).any(|it| it == opening))
}

/// The length of the string that the text begins with, including its quotes.
pub(super) fn quoted_length(text: &[u8]) -> usize {
    let mut end = 1;
    while let Some(byte) = text.get(end).filter(|byte| **byte != text[0]) {
        end += 1 + usize::from(*byte == b'\\');
    }
    text.len().min(end + 1)
}

/// The number of line feeds.
pub(super) fn count_lines(bytes: &[u8]) -> usize {
    // Sums of single bytes are vectorised.
    let count = |part: &[u8]| part.iter().map(|byte| u8::from(*byte == b'\n')).sum::<u8>();
    bytes.chunks(128).map(|part| usize::from(count(part))).sum()
}

/// The bytes after the mark that some programs put before UTF-8.
pub fn without_mark(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes)
}

/// The encoding, if the bytes begin with a byte order mark of UTF-16.
pub(super) fn utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    Encoding::for_bom(bytes).map(|(encoding, _)| encoding).filter(|it| *it != UTF_8)
}

/// Every format begins with ASCII, in which UTF-16 makes every other byte zero.
pub(super) fn reject_unmarked_utf16(bytes: &[u8]) -> Result<(), FormatError> {
    let encoding = match bytes.first_chunk().map(|start| start.map(|byte| byte == 0)) {
        Some([false, true, false, true]) => "UTF-16LE",
        Some([true, false, true, false]) => "UTF-16BE",
        _ => return Ok(()),
    };
    Err(FormatError::UnmarkedUtf16 { file: "the file".into(), encoding })
}

/// Whether a line, without white space around it, is a comment: `# ...`, `// ...`, `; ...`, or the
/// fence around a text in Markdown. A tag of EDN has no space after its `#`.
pub(super) fn is_comment(line: &[u8]) -> bool {
    match line {
        [b';', ..] | [b'/', b'/', ..] | [b'#'] | [b'`', b'`', b'`', ..] => true,
        [b'#', next, ..] => next.is_ascii_whitespace() || matches!(next, b'!' | b'#' | b'-' | b'='),
        _ => false,
    }
}

/// Where lines of comment are, without their line feeds.
fn comments(text: &[u8]) -> impl Iterator<Item = std::ops::Range<usize>> + '_ {
    let mut end = 0;
    text.split_inclusive(|byte| *byte == b'\n').filter_map(move |line| {
        let start = end;
        end += line.len();
        let is_one = matches!(line.trim_ascii_start(), [b';' | b'/' | b'#' | b'`', ..])
            && is_comment(line.trim_ascii());
        is_one.then(|| start..start + line.trim_ascii_end().len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_shells_and_people_save_is_the_same_text() {
        let text = "{:a \"ü\"}\r\n";
        let units = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            text.encode_utf16().flat_map(bytes).collect()
        };
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            units(&marked, u16::to_le_bytes),
            units(&marked, u16::to_be_bytes),
            [units(&marked, u16::to_le_bytes), vec![b'{']].concat(),
        ] {
            assert_eq!(decode(&bytes).unwrap(), text.as_bytes());
        }
        assert_eq!(decode(b"1\r2\r").unwrap(), b"1\n2\n".as_slice());
    }

    #[test]
    fn comments_are_made_blank_and_keep_their_lines() {
        let text = "# a run\n #jepsen.Op{}\n  // two\r\n; three\n#{1}\n```edn";
        let blank = without_comments(text.as_bytes().into());
        let lines: Vec<&str> =
            std::str::from_utf8(&blank).unwrap().lines().map(str::trim).collect();
        assert_eq!(lines, ["", "#jepsen.Op{}", "", "", "#{1}", ""]);
    }
}
