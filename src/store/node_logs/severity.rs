//! How severe a log line is, by the conventions of common runtimes and logging libraries.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

/// The level is near the start of a line.
const HEAD: usize = 200;

/// What runtimes print when a process aborts.
const PANICS: [&str; 13] = [
    "panic: ",
    "panicked at",
    "fatal error: ",
    "AssertionError",
    "Assertion failed",
    "assertion failed",
    "Assertion `",
    "ASSERTION FAILED",
    "Segmentation fault",
    "terminate called",
    "Exception in thread",
    "crashed by signal",
    "ERROR: AddressSanitizer",
];

/// Warnings and less have none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    Error,
    /// Also critical, severe, alert and emergency.
    Fatal,
    /// A panic, a failed assertion, or a line with one of the recipe's `errors:` patterns.
    Panic,
}

impl Severity {
    pub fn of(line: &str) -> Option<Severity> {
        // Stack frames, and the further lines of a statement that PostgreSQL echoes.
        if line.starts_with('\t') {
            return None;
        }
        let end = match line.len() <= HEAD {
            true => line.len(),
            false if line.as_bytes()[..HEAD].is_ascii() => HEAD,
            false => line.char_indices().nth(HEAD).map_or(line.len(), |(at, _)| at),
        };
        let head = match memchr::memchr(0x1b, &line.as_bytes()[..end]).is_some() {
            true => &anstream::adapter::strip_str(&line[..end]).to_string(),
            false => &line[..end],
        };
        let level = level(head);
        let is_harmless = level == Some(None);
        let is_own = |at: usize| at == 0 || !is_harmless && !starts_client_data(&head[..at]);
        // In a harmless line only the start counts.
        let groups = if is_harmless { 1 } else { HEAD };
        if has_panic(head, groups) && PANICS.iter().any(|it| head.find(it).is_some_and(is_own)) {
            return Some(Severity::Panic);
        }
        // Go's `flag` package prints the whole usage after these.
        let is_bad_flag = || {
            ["flag provided but not defined", "invalid value \""]
                .iter()
                .any(|it| head.starts_with(it))
        };
        level.unwrap_or_else(|| (is_exception(head) || is_bad_flag()).then_some(Severity::Error))
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Error => "error",
            Severity::Fatal => "fatal",
            Severity::Panic => "panic",
        }
    }
}

/// Whether one of [`PANICS`] begins at or before one of the text's first aligned `groups` of four bytes.
/// Each covers a group with its first seven bytes, so few places need a comparison.
fn has_panic(text: &str, groups: usize) -> bool {
    fn hash(group: [u8; 4]) -> usize {
        (u32::from_le_bytes(group).wrapping_mul(0x9e37_79b9) >> 17) as usize
    }
    static GROUPS: LazyLock<Vec<bool>> = LazyLock::new(|| {
        let mut table = vec![false; 1 << 15];
        let groups = PANICS.iter().flat_map(|panic| panic.as_bytes()[..7].windows(4));
        groups.for_each(|it| table[hash([it[0], it[1], it[2], it[3]])] = true);
        table
    });
    let (table, text) = (&GROUPS[..], text.as_bytes());
    let begins_at = |at: usize| {
        PANICS
            .iter()
            .any(|it| it.as_bytes()[0] == text[at] && text[at..].starts_with(it.as_bytes()))
    };
    let mut all = text.as_chunks::<4>().0.iter().take(groups).enumerate();
    all.any(|(at, group)| {
        table[hash(*group)] && ((4 * at).saturating_sub(3)..=4 * at).any(begins_at)
    })
}

/// Whether the text after this may be a client's: it is quoted, or the message of a PostgreSQL error.
fn starts_client_data(before: &str) -> bool {
    before.contains("ERROR:  ") || ['"', '\''].iter().any(|it| before.matches(*it).count() % 2 == 1)
}

static MAY_MARK_LEVEL: [bool; 256] = {
    let (mut table, mut byte) = ([false; 256], 0);
    while byte < 128_u8 {
        table[byte as usize] = matches!(byte, b'A'..=b'Z' | b'[' | b'=' | b'"');
        byte += 1;
    }
    table
};

/// The first level that the line states: `Some(None)` for a harmless one.
fn level(line: &str) -> Option<Option<Severity>> {
    let (bytes, mut at) = (line.as_bytes(), 0);
    let is_in_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii();
    // A level begins with a capital, or follows a character that ends the name of a field.
    while let Some(skipped) = bytes[at..].iter().position(|it| MAY_MARK_LEVEL[usize::from(*it)]) {
        let found = at + skipped;
        let start = found + usize::from(!bytes[found].is_ascii_uppercase());
        at = start + bytes[start..].iter().take_while(|byte| is_in_word(**byte)).count();
        if start > 0 && is_in_word(bytes[start - 1]) {
            continue;
        }
        let (before, word, after) = (&line[..start], &line[start..at], &line[at..]);
        let is_letter = match word.len() {
            // etcd 3.4, MongoDB.
            1 => after.starts_with(" | ") || before.ends_with("\"s\":\""),
            // glog: `E0102 15:04:05`.
            5 => before.is_empty() && word.bytes().skip(1).all(|byte| byte.is_ascii_digit()),
            _ => false,
        };
        let is_field = || ["[", "level=", "level\":\""].iter().any(|it| before.ends_with(it));
        let level = match word.as_bytes() {
            [letter, ..] if is_letter => match letter {
                b'C' | b'F' => Some(Some(Severity::Fatal)),
                b'E' => Some(Some(Severity::Error)),
                b'W' | b'I' | b'N' | b'D' => Some(None),
                _ => None,
            },
            [b'A'..=b'Z', b'A'..=b'Z', ..] => named(word),
            [_, _, _, ..] if word.len() <= "STATEMENT".len() && is_field() => {
                named(&word.to_ascii_uppercase())
            }
            _ => None,
        };
        if level.is_some() {
            return level;
        }
    }
    None
}

fn named(word: &str) -> Option<Option<Severity>> {
    match word {
        "PANIC" => Some(Some(Severity::Panic)),
        "FATAL" | "CRITICAL" | "CRIT" | "SEVERE" | "ALERT" | "EMERG" => Some(Some(Severity::Fatal)),
        "ERROR" | "ERR" => Some(Some(Severity::Error)),
        "WARNING" | "WARN" | "NOTICE" | "NOTE" | "INFO" | "LOG" | "DEBUG" | "TRACE" => Some(None),
        // PostgreSQL's supplements to an error, which quote statements and rows.
        "DETAIL" | "HINT" | "QUERY" | "CONTEXT" | "STATEMENT" => Some(None),
        _ => None,
    }
}

/// `KeyError: 'a'`, `java.io.IOException: closed`, `Error: no such file`.
fn is_exception(line: &str) -> bool {
    let name = &line[..memchr::memchr(b':', line.as_bytes()).unwrap_or(line.len())];
    (name.ends_with("Error") || name.ends_with("Exception")) && !name.contains(char::is_whitespace)
}

/// The line with every word that has a digit masked, so that repeats of one message are equal.
pub fn pattern(line: &str) -> String {
    let mut pattern = Vec::new();
    write_pattern(line, &mut pattern);
    String::from_utf8_lossy(&pattern).into_owned()
}

/// Replaces the buffer's content with the [`pattern`], in UTF-8.
pub fn write_pattern(line: &str, pattern: &mut Vec<u8>) {
    pattern.clear();
    pattern.extend_from_slice(line.as_bytes());
    // Masking only shortens the text, so it is done in place.
    let (bytes, mut length, mut word, mut has_digit) = (&mut pattern[..], 0, 0, false);
    for (at, byte) in line.bytes().enumerate() {
        let is_in_word = match byte {
            0..0x80 => byte.is_ascii_alphanumeric(),
            // A continuation byte belongs where the first byte of its character does.
            0x80..0xc0 => word < length,
            _ => line[at..].starts_with(char::is_alphanumeric),
        };
        if byte.is_ascii_digit() {
            (bytes[word], length, has_digit) = (b'#', word + 1, true);
        } else if !is_in_word || !has_digit {
            bytes[length] = byte;
            length += 1;
        }
        if !is_in_word {
            (word, has_digit) = (length, false);
        }
    }
    pattern.truncate(length);
}

#[cfg(test)]
mod tests {
    use super::Severity::{Error, Fatal, Panic};
    use super::*;

    #[test]
    fn common_formats_are_understood() {
        for (line, expected) in [
            ("2026-01-02 10:00:00,123 CRITICAL failed to load", Some(Fatal)),
            ("2026-01-02 10:00:00.1 E | rafthttp: failed to dial", Some(Error)),
            ("2026-01-02 10:00:00.1 W | rafthttp: ERROR ignored", None),
            (r#"{"level":"fatal","msg":"no wal"}"#, Some(Fatal)),
            (r#"{"level":"warn","error":"panic: none"}"#, None),
            (r#"{"t":1,"s":"F","c":"STORAGE"}"#, Some(Fatal)),
            ("time=1 level=error msg=x", Some(Error)),
            ("2026-01-02 [error] <0.1.0> crashed", Some(Error)),
            ("E0102 15:04:05.000 1 raft.go:1] lost", Some(Error)),
            ("10:00 UTC [7] PANIC:  could not fsync", Some(Panic)),
            ("10:00 UTC [7] LOG:  FATAL is only a word here", None),
            ("\u{1b}[31mERROR\u{1b}[0m größer als", Some(Error)),
            ("thread 'main' panicked at src/main.rs:3:5:", Some(Panic)),
            ("KeyError: 'a'", Some(Error)),
            ("10:00 UTC [7] DETAIL:  Key (name)=(PANIC: panic: x) already exists.", None),
            ("10:00 UTC [7] STATEMENT:  SELECT FATAL FROM t", None),
            ("\tVALUES (1, Segmentation fault)", None),
            ("10:00 UTC [7] ERROR:  job failed: AssertionError", Some(Error)),
            ("10:00 5 [ERROR] Slave SQL: Duplicate entry 'panic: x'", Some(Error)),
            ("\tat java.io.IOException", None),
            ("no error occurred — ü", None),
            ("", None),
        ] {
            assert_eq!(Severity::of(line), expected, "{line}");
        }
    }

    #[test]
    fn a_panic_is_found_at_any_position() {
        for (panic, indent) in PANICS.iter().flat_map(|it| (0..5).map(move |indent| (it, indent))) {
            assert_eq!(Severity::of(&format!("{:indent$}{panic}", "")), Some(Panic), "{panic}");
        }
    }

    #[test]
    fn repeats_have_one_pattern() {
        assert_eq!(pattern("10:00:01 peer 8e9e05c5 lost (n2)"), "#:#:# peer # lost (#)");
        assert_eq!(pattern("größe—é1ü—ü2 ü"), "größe—#—# ü");
        assert_ne!(pattern("peer lost"), pattern("peer found"));
    }
}
