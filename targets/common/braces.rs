//! Literal braces in the templates of recipes and HTTP requests.
//!
//! A string doubles either all of its literal braces or none. Deciding per brace would turn the end of
//! `{"a":{"b":1}}` into a single one.

/// Why the braces of a string have no single meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ambiguity {
    /// The brace at this byte has no partner, as in `{ip:2379`.
    Unmatched(usize),
    /// The literal brace at this byte is single, while another is doubled.
    Mixed(usize),
}

/// The text with every literal brace doubled. `is_placeholder` gets the text before a `{`, and the text
/// between it and the next `}`.
///
/// # Errors
/// If single literal braces are unbalanced, or mixed with doubled ones.
pub fn escape(
    text: &str,
    is_placeholder: impl Fn(&str, &str) -> bool,
) -> Result<String, Ambiguity> {
    let next_literal = |mut at: usize| loop {
        at += text[at..].find(['{', '}'])?;
        match text[at..].strip_prefix('{').and_then(|rest| rest.split_once('}')) {
            Some((inner, _)) if !inner.starts_with('{') && is_placeholder(&text[..at], inner) => {
                at += inner.len() + 2;
            }
            _ => return Some(at),
        }
    };
    let mut from = 0;
    let single = loop {
        match next_literal(from) {
            None => return Ok(text.into()),
            Some(at) if text[at + 1..].starts_with(&text[at..=at]) => from = at + 2,
            Some(at) => break at,
        }
    };
    if text.contains("{{") {
        return Err(Ambiguity::Mixed(single));
    }
    let (mut escaped, mut open, mut from) = (String::new(), Vec::new(), 0);
    while let Some(at) = next_literal(from) {
        let brace = &text[at..=at];
        if brace == "{" {
            open.push(at);
        } else if open.pop().is_none() {
            return Err(Ambiguity::Unmatched(at));
        }
        escaped.extend([&text[from..=at], brace]);
        from = at + 1;
    }
    open.pop().map_or(Ok(escaped + &text[from..]), |at| Err(Ambiguity::Unmatched(at)))
}
