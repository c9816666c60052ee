//! Hides passwords in the lines that an error quotes.

const PASSWORD: &str = "password";

/// A line of a file as it may be shown: with dots for a password, one for each character.
pub fn hide_password(line: &str) -> String {
    let Some(at) = line.find(PASSWORD) else { return line.to_string() };
    let Some(colon) = line[at..].find(':').map(|colon| at + colon + 1) else {
        return line.to_string();
    };
    let value = colon + line[colon..].len() - line[colon..].trim_start().len();
    let rest = &line[value..];
    // In a map in braces a value ends with it, or where the next begins.
    let in_braces = line[..at].matches('{').count() > line[..at].matches('}').count();
    let end = match rest.chars().next() {
        None | Some('{') => 0,
        Some(quote @ ('"' | '\'')) => rest[1..].find(quote).map_or(rest.len(), |end| end + 2),
        Some(_) if in_braces => rest.find([',', '}']).unwrap_or(rest.len()),
        Some(_) => rest.len(),
    };
    let dots = "·".repeat(rest[..end].chars().count());
    format!("{}{dots}{}", &line[..value], hide_password(&rest[end..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shown_line_has_no_password() {
        for (line, shown) in [
            ("password: hush, hush", "password: ··········"),
            (
                "postgres: { user: a, password: hush, database: b }",
                "postgres: { user: a, password: ····, database: b }",
            ),
            ("password: \"a, b\" # c", "password: ······ # c"),
            ("password: { env: NAME }", "password: { env: NAME }"),
            ("# the password", "# the password"),
            ("user: app", "user: app"),
        ] {
            assert_eq!(hide_password(line), shown);
        }
    }
}
