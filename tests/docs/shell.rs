//! Splits a line of shell into its simple commands.

use std::iter::Peekable;
use std::str::Chars;

/// The words of each command in a list or pipeline, without quotes, redirections and comments.
/// Expansions stay as they are written. `None` if a quote or bracket is not closed.
pub fn commands(line: &str) -> Option<Vec<Vec<String>>> {
    let (mut commands, mut words) = (Vec::new(), Vec::new());
    let mut rest = line.chars().peekable();
    while let Some(&next) = rest.peek().filter(|next| **next != '#') {
        if next.is_whitespace() {
            rest.next();
        } else if "|&;()".contains(next) {
            rest.next();
            commands.push(std::mem::take(&mut words));
        } else if "<>".contains(next) {
            while rest.next_if(|it| "<>& ".contains(*it)).is_some() {}
            word(&mut rest)?;
        } else {
            let word = word(&mut rest)?;
            let is_descriptor = word.parse::<u8>().is_ok() && rest.peek() == Some(&'>');
            words.extend((!is_descriptor).then_some(word));
        }
    }
    commands.push(words);
    commands.retain(|words| !words.is_empty());
    Some(commands)
}

fn word(rest: &mut Peekable<Chars>) -> Option<String> {
    let mut word = String::new();
    while let Some(next) = rest.next_if(|it| !it.is_whitespace() && !"|&;()<>".contains(*it)) {
        match next {
            '\\' => word.push(rest.next()?),
            '\'' | '"' => {
                while let Some(quoted) = rest.next_if(|it| *it != next) {
                    word.push(if quoted == '\\' && next == '"' { rest.next()? } else { quoted });
                }
                rest.next()?;
            }
            '$' if matches!(rest.peek(), Some('(' | '{')) => {
                let start = word.len();
                word.push(next);
                word.push(rest.next()?);
                let count = |text: &str, brackets: [char; 2]| text.matches(brackets).count();
                while count(&word[start..], ['(', '{']) > count(&word[start..], [')', '}']) {
                    word.push(rest.next()?);
                }
            }
            _ => word.push(next),
        }
    }
    Some(word)
}

#[test]
fn lines_are_split_as_the_shell_splits_them() {
    let line = r#"a 'b <c' "d\"" $(e | f) ${{ g }} 2>&1 > out | h#i && j\ k 2 # l"#;
    let expected =
        [vec!["a", "b <c", "d\"", "$(e | f)", "${{ g }}"], vec!["h#i"], vec!["j k", "2"]];
    assert_eq!(commands(line).unwrap(), expected);
    assert_eq!(commands("a 'b"), None);
}
