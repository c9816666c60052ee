//! Placeholders in the commands of `run` faults.
//!
//! Unlike a recipe, a command does not double its literal braces. So only `{word}` can be a placeholder,
//! and only where neither the shell nor the program that gets it has a use for it.

use splitbrain_faults::InvalidOption;
use splitbrain_support::names::{instead_of, misspelt};

use crate::cluster::template::Values;

/// Filled in when the command runs.
const AT_RUN_TIME: [&str; 4] = ["at", "data", "self", "tools"];
/// Another spelling of `{node}`.
const NAME: &str = "name";
/// Programs whose scripts contain `{word}`.
const INTERPRETERS: &[&str] = &[
    "awk", "gawk", "mawk", "jq", "yq", "sed", "perl", "python", "python3", "ruby", "php", "lua",
    "node", "psql", "mysql", "mariadb", "sqlite3", "cqlsh", "mongo", "mongosh",
];
/// Programs whose arguments contain `{word}`: replacement strings and hash tags.
const TEMPLATE_USERS: [&str; 4] = ["xargs", "parallel", "redis-cli", "valkey-cli"];
/// An awk program may be in a variable, far from the word `awk`.
const AWK_STATEMENTS: [&str; 3] = ["print", "next", "exit"];

/// Fills in the placeholders that are known before the run. The error has the unknown ones.
pub fn fill(
    command: &str,
    option: &'static str,
    Values { named: values, derived }: &Values,
) -> Result<String, Vec<InvalidOption>> {
    let known = || values.keys().map(String::as_str).chain(AT_RUN_TIME);
    let (mut filled, mut copied, mut invalid) = (String::new(), 0, Vec::new());
    for Braces { start, word, quote, before } in braces(command) {
        let calls = |programs: &[&str]| before.split(ends_word).any(|it| programs.contains(&it));
        let is_script = calls(INTERPRETERS) && (quote.is_some() || before.contains("<<"));
        let is_typo = before.ends_with(" -h ") || misspelt(word, known()).is_some();
        let is_literal = is_script
            || AWK_STATEMENTS.contains(&word)
            || !word.starts_with(|first: char| first.is_ascii_alphabetic())
            || (calls(&TEMPLATE_USERS) && !is_typo);
        let alias = values.get("node").filter(|_| word == NAME && !is_script);
        // Derived placeholders are common words, as in `jq '{nodes}'`.
        let fallback = derived.get(word).filter(|_| !is_literal);
        if let Some(value) = values.get(word).or(alias).or(fallback) {
            filled.extend([&command[copied..start], value.as_str()]);
            copied = start + word.len() + 2;
        } else if !is_literal && !AT_RUN_TIME.contains(&word) {
            let quote = quote.unwrap_or('\'');
            let accepted = instead_of(word, known().chain(derived.keys().map(|name| &**name)));
            invalid.push(InvalidOption {
                option,
                message: format!("unknown placeholder `{{{word}}}` in `{option}`"),
                accepted: format!("{accepted}. Use `{{{quote}{quote}{word}}}` for literal braces"),
            });
        }
    }
    invalid.dedup();
    if invalid.is_empty() { Ok(filled + &command[copied..]) } else { Err(invalid) }
}

/// `{word}` in a command.
struct Braces<'a> {
    start: usize,
    word: &'a str,
    /// The shell quote that it is in.
    quote: Option<char>,
    /// The text from the last `;`, `|` or `&` outside quotes.
    before: &'a str,
}

/// Every `{word}` except `${word}`, `%{word}`, `@{word}`, `\{word}` and `{{word}}`.
fn braces(command: &str) -> Vec<Braces<'_>> {
    let (mut found, mut quote, mut simple_command) = (Vec::new(), None, 0);
    let mut letters = command.char_indices();
    while let Some((start, letter)) = letters.next() {
        match (letter, quote) {
            ('\\', None | Some('"')) => _ = letters.next(),
            ('\'' | '"', None) => quote = Some(letter),
            (_, Some(open)) if letter == open => quote = None,
            (';' | '|' | '&', None) => simple_command = start,
            ('{', _) if !command[..start].ends_with(['$', '%', '@', '\\', '{']) => {
                let rest = &command[start + 1..];
                let (word, after) = rest.split_at(rest.find(ends_word).unwrap_or(rest.len()));
                if !word.is_empty() && after.starts_with('}') {
                    let before = &command[simple_command..start];
                    found.push(Braces { start, word, quote, before });
                }
            }
            _ => {}
        }
    }
    found
}

fn ends_word(letter: char) -> bool {
    !letter.is_ascii_alphanumeric() && !"-_".contains(letter)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(command: &str) -> Result<String, Vec<InvalidOption>> {
        let values = [("ip", "10.0.0.2"), ("node", "n2"), ("pre-vote", "true")];
        let named = values.map(|(name, value)| (name.into(), value.into())).into();
        let derived = [("shared", "/s".into()), ("pre-vote", "hidden".into())].into();
        fill(command, "command", &Values { named, derived })
    }

    #[test]
    fn known_placeholders_are_filled_in_with_any_quoting() {
        for (command, expected) in [
            ("ctl {ip}:1 '{node}' \"{pre-vote}\" {name}", "ctl 10.0.0.2:1 'n2' \"true\" n2"),
            ("curl -d '{\"é\":{pre-vote}}' {at} {data}", "curl -d '{\"é\":true}' {at} {data}"),
            ("cat {shared}/a | jq '{shared}'", "cat /s/a | jq '{shared}'"),
            ("awk '/{ip}/ {print}'", "awk '/10.0.0.2/ {print}'"),
        ] {
            assert_eq!(filled(command).unwrap(), expected);
        }
    }

    #[test]
    fn other_braces_reach_the_shell_unchanged() {
        for command in [
            "ip=1; echo ${ip} ${x} \"${y:-z}\" \\{ip} {a,b} {1..3} {''word} {",
            "{ sync; }; find . -exec rm {} +; grep -E 'a{3}'",
            "ps | /usr/bin/awk '{n--} END {total}' | jq '{id}, {name}'",
            "psql -c \"select '{a}'::text[]\"; mongosh --eval 'db.x.find({id})'",
            "program='{print}'; awk \"$program\"",
            "curl -w '%{http_code}'; inspect --format '{{end}} {{ip}}'",
            "ls | xargs -I{file} rm {file}; redis-cli get {account}:1 {shared}:1",
            "python3 <<END\nprint(f'{x}', {y})\nEND",
        ] {
            assert_eq!(filled(command).unwrap(), command);
        }
    }

    #[test]
    fn unknown_placeholders_are_rejected() {
        for (command, word, literal) in [
            ("ctl {host}:1 {host}", "{host}", "{''host}"),
            ("awk '{print}' | grep \"{peer}\"", "{peer}", "{\"\"peer}"),
            ("awk -v to={address} '{print}'", "{address}", "{''address}"),
            ("redis-cli -h {host}", "{host}", "{''host}"),
            ("redis-cli get {noed}", "{noed}", "{''noed}"),
        ] {
            let invalid = filled(command).unwrap_err();
            let [InvalidOption { message, accepted, .. }] = &invalid[..] else {
                panic!("{invalid:?}")
            };
            assert_eq!(*message, format!("unknown placeholder `{word}` in `command`"));
            assert!(accepted.contains(literal), "{accepted}");
        }
    }
}
