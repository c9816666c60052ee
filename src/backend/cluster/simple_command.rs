//! Splits a shell command into arguments, for an image without a shell.

use std::collections::BTreeMap;

use splitbrain_containers::variables::interpolate::{Lookup, expand};
use splitbrain_spec::quoted;

struct Environment<'a>(&'a BTreeMap<String, String>);

impl Lookup for Environment<'_> {
    fn get(&self, name: &str) -> Option<String> {
        self.0.get(name).cloned()
    }
}

/// `None` unless it is one program with its arguments. An unquoted argument may be `${NAME:-DEFAULT}`.
pub fn arguments(command: &str, environment: &BTreeMap<String, String>) -> Option<Vec<String>> {
    let mut plain = String::new();
    for word in command.trim().split_inclusive(' ') {
        let is_unquoted = shlex::split(&plain).is_some();
        let variable = word.trim_end_matches(' ');
        if is_unquoted && variable.starts_with("${") && variable.ends_with('}') {
            plain += &quoted(&expand(variable, &Environment(environment)).ok()?);
            plain += " ";
        } else if word.contains(|c| "|&;<>$`\n".contains(c)) {
            return None;
        } else {
            plain += word;
        }
    }
    let mut words = shlex::split(&plain)?;
    if words.first().is_some_and(|word| word == "exec") {
        words.remove(0);
    }
    Some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_unquoted_variables_are_expanded() {
        let environment = [("SET".to_string(), "a; b".to_string())].into();
        let words = arguments("exec db ${SET:-x} ${UNSET:-y=1,z} 'c  d'\n", &environment);
        assert_eq!(words.unwrap(), ["db", "a; b", "y=1,z", "c  d"]);
        for command in ["db '${SET}'", "db 'a ${SET} b'", "db a${SET}", "db $(id)", "a; b", "a\nb"]
        {
            assert_eq!(arguments(command, &environment), None, "{command}");
        }
    }
}
