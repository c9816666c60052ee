//! References to a shell variable that yield its value as one word, wherever they stand in a script.

/// What follows `before` in a script to insert the value of `variable`. The shell never parses a
/// variable's value, so a misjudged context can at worst split it or leave it out.
pub fn reference(before: &str, variable: &str) -> String {
    match if is_in_here_document(before) { Some('"') } else { open_quote(before) } {
        Some('"') => format!("${{{variable}}}"),
        Some('\'') => format!("'\"${variable}\"'"),
        _ => format!("\"${variable}\""),
    }
}

/// The innermost quote or parenthesis that is open at the end.
fn open_quote(script: &str) -> Option<char> {
    let (mut open, mut letters, mut previous) = (Vec::new(), script.chars(), ' ');
    while let Some(letter) = letters.next() {
        match (letter, open.last().copied()) {
            ('\'', Some('\'')) | ('"', Some('"')) | (')', Some('(')) => _ = open.pop(),
            (_, Some('\'')) => {}
            ('\\', _) => _ = letters.next(),
            ('(', Some('"')) if previous == '$' => open.push(letter),
            (_, Some('"')) => {}
            ('\'' | '"' | '(', _) => open.push(letter),
            ('#', _) if previous.is_whitespace() => _ = letters.find(|it| *it == '\n'),
            _ => {}
        }
        previous = letter;
    }
    open.pop()
}

fn is_in_here_document(script: &str) -> bool {
    let Some((_, rest)) = script.rsplit_once("<<") else { return false };
    let Some((line, body)) = rest.split_once('\n') else { return false };
    let delimiter = line.trim_start_matches('-').split_whitespace().next().unwrap_or_default();
    body.lines().all(|line| line.trim() != delimiter.trim_matches(['\'', '"']))
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn the_value_stays_text_in_every_context() {
        let value = "a  b * 'c' \"d\" $(echo run) `echo run`; e";
        for (before, after) in [
            ("printf %s ", ""),
            ("printf %s '", "'"),
            ("printf %s \"", "\""),
            (": \"it's\" \\'; # isn't\nprintf %s \"$(printf %s ", ")\""),
            ("cat <<END\n", "\nEND"),
            (": <<END\ntext\nEND\nprintf %s ", ""),
        ] {
            let script = format!("{before}{}{after}", reference(before, "V"));
            let output = Command::new("sh").args(["-c", &script]).env("V", value).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim_end(), value, "{script}");
        }
    }
}
