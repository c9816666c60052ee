//! File patterns: matching them, and deriving one from a path. Pure.

use std::path::Path;

/// The length of the random part of a name from `mkstemp`.
const RANDOM_LENGTH: usize = 6;
/// Hex IDs of this length are recognised even if they have no digit.
const ID_LENGTH: usize = 8;

/// A pattern with a slash matches the path from the mount point, any other the file name.
pub fn matches_file(pattern: &str, file: &Path) -> bool {
    let name = file.file_name().filter(|_| !pattern.contains('/'));
    matches(pattern.as_bytes(), name.unwrap_or(file.as_os_str()).as_encoded_bytes())
}

/// `*` stands for any text, `?` for any byte.
fn matches(mut pattern: &[u8], mut text: &[u8]) -> bool {
    // Only the latest `*` ever has to take more text.
    let mut retry: Option<(&[u8], &[u8])> = None;
    loop {
        (pattern, text) = match (pattern, text, retry) {
            ([], [], _) => return true,
            ([b'*', rest @ ..], _, _) => *retry.insert((rest, text)),
            ([this, pattern @ ..], [that, text @ ..], _) if this == that || *this == b'?' => {
                (pattern, text)
            }
            (_, _, Some((pattern, [_, text @ ..]))) => *retry.insert((pattern, text)),
            _ => return false,
        };
    }
}

/// A pattern that matches this path, and the same file in another run: numbers, hex IDs and random
/// suffixes become `*`.
pub fn generalise(file: &Path) -> String {
    let path = file.to_string_lossy().replace(char::REPLACEMENT_CHARACTER, "*");
    let (mut pattern, mut previous) = (String::new(), "");
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    for part in path.split_inclusive(is_separator) {
        let (segment, separator) = part.split_at(part.trim_end_matches(is_separator).len());
        // A group of a UUID may have no digit.
        let is_uuid_group = pattern.ends_with("*-") && segment.len() == 4 && is_hex(segment);
        let is_temporary = ["tmp.", "tmp-", "temp.", "temp-"].contains(&previous);
        let general: String = match is_uuid_group || is_temporary && segment.len() >= RANDOM_LENGTH
        {
            true => "*".into(),
            false => generalise_segment(segment),
        };
        pattern.extend([&*general, separator]);
        previous = part;
    }
    while let Some(run) = ["**", "*-*", "*_*"].into_iter().find(|run| pattern.contains(run)) {
        pattern = pattern.replace(run, "*");
    }
    pattern
}

/// `segment` has only letters, digits and underscores.
fn generalise_segment(segment: &str) -> String {
    if segment.strip_prefix("tmp").is_some_and(|suffix| suffix.len() >= RANDOM_LENGTH) {
        return "tmp*".into();
    }
    let is_id = |word: &str| is_hex(word) && (word.len() >= ID_LENGTH || word.contains(is_digit));
    if segment.len() >= RANDOM_LENGTH && segment.split('_').any(|it| !is_id(it) && is_random(it)) {
        return "*".into();
    }
    let general = |word: &str| if is_id(word) { "*".into() } else { word.replace(is_digit, "*") };
    segment.split('_').map(general).collect::<Vec<String>>().join("_")
}

/// Whether it is no word in one case or in camel case, with an optional number at its end.
fn is_random(word: &str) -> bool {
    let letters = word.trim_end_matches(is_digit);
    let is_upper = |c: char| c.is_ascii_uppercase();
    let is_camel_case = letters.split(is_upper).skip(1).all(|rest| rest.len() >= 2);
    letters.contains(is_digit) || !(is_camel_case || letters.chars().all(is_upper))
}

fn is_hex(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_digit(c: char) -> bool {
    c.is_ascii_digit()
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    use super::*;

    #[test]
    fn patterns_are_for_names_or_for_paths() {
        let file = Path::new("member/wal/0-0.wal");
        for pattern in ["*.wal", "0-0.wal", "?-?.*", "member/*", "*/wal/*", "*0.*l", "**"] {
            assert!(matches_file(pattern, file), "{pattern}");
        }
        for pattern in ["*.snap", "wal", "wal/*", "?.wal", "", "*.wal?", &("*".repeat(99) + "x")] {
            assert!(!matches_file(pattern, file), "{pattern}");
        }
    }

    #[test]
    fn what_differs_between_runs_becomes_a_star() {
        for (file, expected) in [
            ("member/snap/0000000000000002-00000000000003e9.snap", "member/snap/*.snap"),
            ("version-2/log.10000000a", "version-*/log.*"),
            ("pg_wal/000000010000000000000002", "pg_wal/*"),
            ("base/5/16384_fsm", "base/*/*_fsm"),
            ("db.tmp.283948112", "db.tmp.*"),
            ("ib_logfile0", "ib_logfile*"),
            ("temp-4711.rdb", "temp-*.rdb"),
            ("tmpab_xkqzw", "tmp*"),
            (".tmpAbcDef", ".tmp*"),
            ("tmp.qwerty", "tmp.*"),
            ("state.xK3a9Q", "state.*"),
            ("state.aBCdEf.new", "state.*.new"),
            ("state.ab_3xk9z", "state.*"),
            ("1b9d6bcd-bbfd-4b2d-abcd-ab8dfbbd4bed.sst", "*.sst"),
            ("deadbeef.log", "*.log"),
            ("é1é", "é*é"),
        ] {
            assert_eq!(generalise(Path::new(file)), expected);
            assert!(matches_file(expected, Path::new(file)), "{file}");
        }
        for file in [".", "snap/db", "currentEpoch.tmp", "CURRENT", "tmp/journal.jsonl", "a b"] {
            assert_eq!(generalise(Path::new(file)), file);
            assert!(matches_file(file, Path::new(file)), "{file}");
        }
        assert_eq!(generalise(Path::new(OsStr::from_bytes(b"x\xff.log"))), "x*.log");
    }
}
