//! The format of `.env` and `env_file`, as Docker Compose reads it (`dotenv/parser.go` of compose-go).

use std::collections::BTreeMap;

use super::MAX_FILE_MIB;
use super::interpolate::{Lookup, expand};

/// Variables by name.
pub type Assignments = BTreeMap<String, String>;

/// The variables of the caller, then further ones, such as those that a file has assigned so far.
pub struct Layered<'a>(pub &'a dyn Lookup, pub &'a Assignments);

impl Lookup for Layered<'_> {
    fn get(&self, name: &str) -> Option<String> {
        self.0.get(name).or_else(|| self.1.get(name).cloned())
    }
}

/// Adds the assignments of a file to `assigned`. A name without a value takes it from `outer`.
///
/// # Errors
/// The line and the cause. The message quotes nothing, since any line may hold a secret.
pub fn parse(text: &str, outer: &dyn Lookup, assigned: &mut Assignments) -> Result<(), String> {
    let (mut rest, mut room) = (text.trim_start(), MAX_FILE_MIB << 20);
    while !rest.is_empty() {
        let after = statement(rest, outer, assigned, &mut room).map_err(|why| {
            let line = text[..text.len() - rest.len()].matches('\n').count() + 1;
            format!("line {line}: {why}")
        })?;
        rest = after.trim_start();
    }
    Ok(())
}

/// As [`parse`] for `format: raw`, which has neither quotes nor references.
pub fn parse_raw(text: &str, outer: &dyn Lookup, assigned: &mut Assignments) {
    for line in text.lines().map(str::trim_start).filter(|line| !line.starts_with('#')) {
        match line.split_once('=') {
            Some((name, value)) => assigned.extend([(name.into(), value.into())]),
            None => assigned.extend(outer.get(line).map(|value| (line.into(), value))),
        }
    }
}

/// Reads one comment or assignment, and returns what follows it. The value takes bytes from `room`.
fn statement<'t>(
    text: &'t str,
    outer: &dyn Lookup,
    assigned: &mut Assignments,
    room: &mut usize,
) -> Result<&'t str, String> {
    let first_line = |text: &'t str| text.split_once('\n').unwrap_or((text, ""));
    if text.starts_with('#') {
        return Ok(first_line(text).1);
    }
    let exported = text.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t']));
    let text = exported.unwrap_or(text);
    let (name, rest) = text.split_at(text.find(['=', ':', '\n']).unwrap_or(text.len()));
    let name = name.trim();
    if name.is_empty() || !name.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c)) {
        return Err("invalid variable name; expected NAME=VALUE".into());
    }
    let Some(written) = rest.strip_prefix(['=', ':']) else {
        assigned.extend(outer.get(name).map(|value| (name.into(), value)));
        return Ok(rest);
    };
    let written = written.trim_start_matches([' ', '\t']);
    let values = Layered(outer, assigned);
    let (value, rest) = match written.chars().next() {
        Some('\'') => quoted(&written[1..], '\'')?,
        Some('"') => {
            let (value, rest) = quoted(&written[1..], '"')?;
            (expand(&value, &values)?, rest)
        }
        _ => {
            let (line, rest) = first_line(written);
            let value = line.split_once(" #").map_or(line, |(value, _)| value);
            (expand(value.trim_end(), &values)?, rest)
        }
    };
    let too_large = || format!("the values are larger than {MAX_FILE_MIB} MiB in total");
    *room = room.checked_sub(value.len()).ok_or_else(too_large)?;
    assigned.insert(name.into(), value);
    Ok(rest)
}

/// The text up to the closing quote, and what follows that.
fn quoted(text: &str, quote: char) -> Result<(String, &str), String> {
    let (mut value, mut chars) = (String::new(), text.chars());
    while let Some(c) = chars.next() {
        if c == quote {
            return Ok((value, chars.as_str()));
        }
        match (if c == '\\' { chars.next() } else { None }, quote) {
            (None, _) => value.push(c),
            (Some(escaped), _) if escaped == quote => value.push(quote),
            (Some('n'), '"') => value.push('\n'),
            (Some('r'), '"') => value.push('\r'),
            (Some('t'), '"') => value.push('\t'),
            (Some('a'), '"') => value.push('\x07'),
            (Some('b'), '"') => value.push('\x08'),
            (Some('v'), '"') => value.push('\x0b'),
            (Some('f'), '"') => value.push('\x0c'),
            (Some('0'), '"') => {
                let digits = chars.as_str().get(..3).filter(|digits| !digits.starts_with('+'));
                let byte = digits.and_then(|digits| u8::from_str_radix(digits, 8).ok());
                value.push(byte.map_or('\\', char::from));
                if byte.is_some() {
                    chars.nth(2);
                }
            }
            (Some('\\'), '"') => value.push('\\'),
            (Some('$'), '"') => value += "$$",
            (Some(other), _) => value.extend(['\\', other]),
        }
    }
    Err("the quote is never closed".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Shell;

    impl Lookup for Shell {
        fn get(&self, name: &str) -> Option<String> {
            (name == "OUTER").then(|| "shell".into())
        }
    }

    fn parsed(text: &str) -> Result<Vec<String>, String> {
        let mut assigned = Assignments::new();
        parse(text, &Shell, &mut assigned)?;
        Ok(assigned.iter().map(|(name, value)| format!("{name}={value}")).collect())
    }

    #[test]
    fn quotes_comments_and_references() {
        let text = "# note\r\nexport A = one two # note\r\nB=a#b\nC='$A \\' \\n'\n\
                    D=\"$A\\n\\$A \\\"q\\\"\" # note\nE: ${OUTER}\nF=\nG=\"x\ny\"\nOUTER\nUNSET";
        let expected = [
            "A=one two",
            "B=a#b",
            "C=$A ' \\n",
            "D=one two\n$A \"q\"",
            "E=shell",
            "F=",
            "G=x\ny",
            "OUTER=shell",
        ];
        assert_eq!(parsed(text).unwrap(), expected);
    }

    #[test]
    fn an_error_has_the_line_and_no_value() {
        assert_eq!(parsed("A=1\nB='hush").unwrap_err(), "line 2: the quote is never closed");
        let error = parsed("\n\nhush hush\n").unwrap_err();
        assert!(error.starts_with("line 3: ") && !error.contains("hush"), "{error}");
    }

    #[test]
    fn a_raw_file_keeps_quotes_and_dollars() {
        let mut assigned = Assignments::new();
        parse_raw("# note\nA=\"$B\" # c\n", &Shell, &mut assigned);
        assert_eq!(assigned, [("A".into(), "\"$B\" # c".into())].into());
    }
}
