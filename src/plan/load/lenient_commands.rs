//! Rejects a `shell` command whose client exits with 0 after an error response. A rejected write would count as
//! acknowledged, and a correct store would be blamed for losing it.
//!
//! The rule does not apply to `plan.yaml`, so that stored runs with such a command still open.

use splitbrain_support::text;

use crate::workload::Draft;
use crate::yaml::fields::Reader;

/// Clients that exit with 0 after an error response, unless they get this short option or this long one.
const LENIENT: [(&str, char, &str); 3] =
    [("curl", 'f', "--fail"), ("redis-cli", 'e', "-e"), ("valkey-cli", 'e', "-e")];
/// Programs that pass on the exit code of another.
const WRAPPERS: [&str; 4] = ["command", "env", "exec", "timeout"];

pub(crate) fn refuse(reader: &Reader, draft: &Draft) {
    let shell = draft.workload.shell.iter().filter(|it| it.code.is_none());
    for (name, command) in shell.flat_map(|it| it.operations()) {
        let Some((program, option)) = missing_option(&command.text) else { continue };
        let fields = draft.entries.iter().filter(|it| ["shell", "invariants"].contains(&&*it.key));
        let entry = fields.filter_map(|it| it.value.as_map()).flatten().find(|it| it.key == name);
        let message = format!(
            "`{}` counts an error response as success, because {program} then exits with 0",
            text::plain(name)
        );
        let accepted =
            format!("add `-{option}` to {program}, or examine its output in the command");
        reader.refuse(&entry.map_or(0..0, |it| it.key_bytes.clone()), message, accepted);
    }
}

/// The program that ends the script, and its missing option. The script may examine the response of an earlier one.
fn missing_option(script: &str) -> Option<(&'static str, char)> {
    let words = shlex::split(last_command(script)?)?;
    let is_prefix = |word: &&String| {
        WRAPPERS.contains(&word.as_str())
            || word.contains('=') && !word.contains(['(', '`'])
            || word.starts_with(|it: char| it.is_ascii_digit())
    };
    let mut words = words.iter().skip_while(is_prefix);
    let name = words.next()?.rsplit('/').next()?;
    let (program, short, long) = LENIENT.into_iter().find(|it| it.0 == name)?;
    let is_option = |it: &String| {
        it.starts_with(long) || it.starts_with('-') && !it.starts_with("--") && it.contains(short)
    };
    (!words.any(is_option)).then_some((program, short))
}

/// The last command of a script, without its `||` handler.
fn last_command(script: &str) -> Option<&str> {
    let script = script.trim().trim_end_matches(';');
    let (mut start, mut end, mut quote, mut depth) = (0, None, None, 0);
    let mut characters = script.char_indices();
    while let Some((position, character)) = characters.next() {
        let rest = &script[position..];
        match (quote, character) {
            (None | Some('"'), '\\') => _ = characters.next(),
            (Some(open), _) => quote = Some(open).filter(|_| open != character),
            (None, '\'' | '"' | '`') => quote = Some(character),
            (None, '#')
                if script[..position].chars().next_back().is_none_or(char::is_whitespace) =>
            {
                characters.nth(rest.lines().next()?.chars().count() - 1);
                if rest.contains('\n') {
                    (start, end) = (position, None);
                }
            }
            (None, '(' | '{') => depth += 1,
            (None, ')' | '}') => depth -= 1,
            _ if depth > 0 => {}
            (None, '\n' | ';') => (start, end) = (position + 1, None),
            (None, '&') if rest.starts_with("&&") => (start, end) = (position + 2, None),
            (None, '|') if rest.starts_with("||") => {
                characters.next();
                end.get_or_insert(position);
            }
            (None, '|') => (start, end) = (position + 1, None),
            _ => {}
        }
    }
    script.get(start..end.unwrap_or(script.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_response_that_nothing_can_examine_needs_the_option() {
        for (script, option) in [
            ("redis-cli --eval x.lua", Some('e')),
            ("curl -s --form a=b x\n", Some('f')),
            ("exec timeout 2 /usr/bin/valkey-cli incr \"${KEY}\" > /dev/null", Some('e')),
            ("# It's a write.\ncd /tmp && A=1 redis-cli \\\n  incr a || exit $REFUSED", Some('e')),
            ("curl -d 'a;b|c' \"$(cat url | head -1)\" # the write", Some('f')),
            ("echo 1 | curl -d @- x", Some('f')),
            ("redis-cli -e incr a", None),
            ("curl -sSf x", None),
            ("curl --fail-with-body x", None),
            ("redis-cli set a 1 | grep -q OK", None),
            ("[ \"$(redis-cli set a 1)\" = OK ]", None),
            ("reply=$(true; redis-cli set a 1)", None),
            ("curl -s -o body x\ngrep -q ok body", None),
            ("echo curl", None),
        ] {
            assert_eq!(missing_option(script).map(|it| it.1), option, "{script}");
        }
    }
}
