//! `$NAME` and `${NAME}` with their modifiers, as section "Interpolation" of the Compose specification
//! defines them.

/// How much longer than its template a value may be. Linux limits a variable or an argument to 128 KiB.
const MAX_GROWTH_MIB: usize = 1;
/// The limit for references in the defaults of other references.
const MAX_DEPTH: usize = 64;

/// Where the values come from.
pub trait Lookup {
    fn get(&self, name: &str) -> Option<String>;

    /// Called for a variable that has neither a value nor a default, and so expands to nothing.
    fn note_unset(&self, _name: &str) {}
}

/// Replaces every reference in `text`.
///
/// # Errors
/// A malformed reference, a variable that `?` requires, or an exceeded limit. The message contains no value.
pub fn expand(text: &str, values: &dyn Lookup) -> Result<String, String> {
    expand_nested(text, values, 0)
}

fn expand_nested(text: &str, values: &dyn Lookup, depth: usize) -> Result<String, String> {
    if depth > MAX_DEPTH {
        return Err(format!("variable references are nested more than {MAX_DEPTH} levels deep"));
    }
    let (mut expanded, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once('$') {
        expanded += before;
        let name = name_at(after);
        rest = if let Some(braced) = after.strip_prefix('{') {
            let end = closing_brace(braced).ok_or_else(|| malformed(braced))?;
            expanded += &braced_value(&braced[..end], values, depth)?;
            &braced[end + 1..]
        } else if name.is_empty() {
            expanded.push('$');
            after.strip_prefix('$').unwrap_or(after)
        } else {
            expanded += &braced_value(name, values, depth)?;
            &after[name.len()..]
        };
        if expanded.len() > text.len() + (MAX_GROWTH_MIB << 20) {
            return Err(format!("a value expands to more than {MAX_GROWTH_MIB} MiB"));
        }
    }
    Ok(expanded + rest)
}

/// Replaces the name in each reference for which `renamed` returns another.
pub fn rename(text: &str, renamed: impl Fn(&str) -> Option<String>) -> String {
    let (mut result, mut rest) = (String::new(), text);
    while let Some(dollar) = rest.find('$') {
        let length = 1 + usize::from(rest[dollar + 1..].starts_with(['$', '{']));
        let (before, after) = rest.split_at(dollar + length);
        let name = if before.ends_with("$$") { "" } else { name_at(after) };
        result += before;
        result += renamed(name).as_deref().unwrap_or(name);
        rest = &after[name.len()..];
    }
    result + rest
}

/// Whether `text` refers to the variable without a modifier, such as a default.
pub fn is_required_in(text: &str, name: &str) -> bool {
    text.replace("$$", "").split('$').skip(1).any(|after| match after.strip_prefix('{') {
        Some(braced) => braced.split_once('}').is_some_and(|(reference, _)| reference == name),
        None => name_at(after) == name,
    })
}

/// A text that [`expand`] turns into `literal`.
pub fn escape(literal: &str) -> String {
    literal.replace('$', "$$")
}

/// Splits at each `separator` that is not inside a reference.
pub fn split(text: &str, separator: char) -> Vec<&str> {
    let (mut parts, mut start, mut skip_to) = (Vec::new(), 0, 0);
    for (at, c) in text.char_indices() {
        if at < skip_to {
            continue;
        }
        if text[at..].starts_with("$$") {
            skip_to = at + 2;
        } else if let Some(end) = text[at..].strip_prefix("${").and_then(closing_brace) {
            skip_to = at + 2 + end;
        } else if c == separator {
            parts.push(&text[start..at]);
            start = at + c.len_utf8();
        }
    }
    parts.push(&text[start..]);
    parts
}

fn name_at(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len());
    if text.starts_with(|c: char| c.is_ascii_digit()) { "" } else { &text[..end] }
}

/// The position of the brace that closes one just before `text`. Like Compose, it skips the character after
/// each opening brace, and takes the last brace of the line if they do not balance.
fn closing_brace(text: &str) -> Option<usize> {
    let (mut depth, mut bytes) = (1, text.bytes().enumerate());
    while let Some((position, byte)) = bytes.next() {
        depth += i32::from(byte == b'{') - i32::from(byte == b'}');
        if depth == 0 {
            return Some(position);
        }
        if byte == b'{' {
            bytes.next();
        }
    }
    text.lines().next()?.rfind('}')
}

fn braced_value(reference: &str, values: &dyn Lookup, depth: usize) -> Result<String, String> {
    let name = name_at(reference);
    let modifier = &reference[name.len()..];
    if name.is_empty() {
        return Err(malformed(reference));
    }
    let value = values.get(name);
    if modifier.is_empty() {
        if value.is_none() {
            values.note_unset(name);
        }
        return Ok(value.unwrap_or_default());
    }
    // With a colon, an empty value counts as none.
    let (value, modifier) = match modifier.strip_prefix(':') {
        Some(modifier) => (value.filter(|value| !value.is_empty()), modifier),
        None => (value, modifier),
    };
    match (modifier.split_at_checked(1), value) {
        (Some(("-" | "?", _)), Some(value)) => Ok(value),
        (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => {
            expand_nested(other, values, depth + 1)
        }
        (Some(("+", _)), None) => Ok(String::new()),
        (Some(("?", "")), None) => Err(format!("the required variable {name} has no value")),
        (Some(("?", why)), None) => {
            Err(format!("the required variable {name} has no value: {why}"))
        }
        _ => Err(malformed(reference)),
    }
}

fn malformed(reference: &str) -> String {
    format!(
        "invalid variable reference at `${{{}`: write `$$` for a literal `$`",
        name_at(reference)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Fixed;

    impl Lookup for Fixed {
        fn get(&self, name: &str) -> Option<String> {
            let values = [("A", "a$B"), ("EMPTY", "")];
            values.iter().find(|(known, _)| *known == name).map(|(_, value)| value.to_string())
        }
    }

    #[test]
    fn every_form_of_the_specification() {
        for (text, expanded) in [
            ("$A ${A}x $Ax $NONE.", "a$B a$Bx  ."),
            ("$$A $$$A $ $1 $(id) ö$", "$A $a$B $ $1 $(id) ö$"),
            ("${NONE:-d} ${EMPTY:-d} ${A:-d}", "d d a$B"),
            ("${NONE-d} ${EMPTY-d}.", "d ."),
            ("${NONE:+r}|${EMPTY:+r}|${EMPTY+r}|${A:+r}", "||r|r"),
            ("${A:?why} ${EMPTY?why}.", "a$B ."),
            ("${NONE:-${NONE:-${A}}}/${NONE:-{\"a\": 1}}", "a$B/{\"a\": 1}"),
            ("${A:-${NONE:?unused}}", "a$B"),
        ] {
            assert_eq!(expand(text, &Fixed).as_deref(), Ok(expanded), "{text}");
        }
        assert_eq!(expand(&escape("${A} $$"), &Fixed).as_deref(), Ok("${A} $$"));
    }

    #[test]
    fn errors_name_the_variable() {
        let error = |text| expand(text, &Fixed).unwrap_err();
        assert_eq!(error("${EMPTY:?set it}"), "the required variable EMPTY has no value: set it");
        assert!(error("${NONE?}").contains("NONE"));
        for text in ["${A", "${}", "${1}", "${A/x/y}", "${A:}", "${Aö}"] {
            assert!(error(text).starts_with("invalid variable reference"), "{text}");
        }
    }

    #[test]
    fn a_separator_inside_a_reference_does_not_split() {
        assert_eq!(split("${A:-x:y}/d:/b:ro", ':'), ["${A:-x:y}/d", "/b", "ro"]);
        assert_eq!(split("$${a:b}", ':'), ["$${a", "b}"]);
    }
}
