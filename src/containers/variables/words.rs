//! Splits a string `command` into arguments, as Docker Compose does with go-shellwords. No shell runs it.

/// The arguments, and the first unquoted shell operator. Compose drops that and all that follows.
///
/// # Errors
/// If a quote is never closed.
pub fn split(line: &str) -> Result<(Vec<String>, Option<char>), &'static str> {
    let (mut words, mut word) = (Vec::new(), None::<String>);
    // The character that ends the current quotation.
    let mut closing = None;
    let mut chars = line.chars();
    while let Some(c) = chars.next() {
        match (c, closing) {
            ('\\', _) if closing != Some('\'') => {
                word.get_or_insert_default().extend(chars.next().map(|escaped| match escaped {
                    'n' => '\n',
                    't' => '\t',
                    other => other,
                }))
            }
            ('\'' | '"', None) => (closing, _) = (Some(c), word.get_or_insert_default()),
            ('\'' | '"', Some(quote)) if c == quote => closing = None,
            (' ' | '\t' | '\r' | '\n', None) => words.extend(word.take()),
            (';' | '&' | '|' | '<' | '>', None) => {
                words.extend(word);
                return Ok((words, Some(c)));
            }
            _ => {
                closing = match (c, closing) {
                    ('`', None) => Some('`'),
                    ('(', None) => Some(')'),
                    _ => closing.filter(|closing| *closing != c),
                };
                word.get_or_insert_default().push(c);
            }
        }
    }
    words.extend(word);
    closing.map_or(Ok((words, None)), |_| Err("a quote or parenthesis is never closed"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected words are those of `docker compose config`.
    #[test]
    fn words_are_those_of_compose() {
        let words = |line| split(line).unwrap().0;
        assert_eq!(
            words("a \"b\\nc\\\"d\" 'e\\nf' g\\ h #i \"\" j''k\nl\n"),
            ["a", "b\nc\"d", "e\\nf", "g h", "#i", "", "jk", "l"]
        );
        assert_eq!(words("echo $(a b) `c d` \"it's\""), ["echo", "$(a b)", "`c d`", "it's"]);
        assert_eq!(words("sh -c 'a && b'"), ["sh", "-c", "a && b"]);
        assert_eq!(split("a b && c"), Ok((vec!["a".into(), "b".into()], Some('&'))));
        assert!(words("").is_empty() && split("a 'b").is_err());
    }
}
