//! The `--start` that a rejection proposes for a plain process.

use splitbrain_spec::quoted;
use splitbrain_support::secrets::{self, Dialect, Grade};
use splitbrain_support::text;

const ARGUMENTS: &str = "<ARGUMENTS>";
const SECRET: &str = "<SECRET>";
/// With these, a member founds a new cluster instead of rejoining its own.
const BOOTSTRAP_FLAGS: [&str; 3] = ["wsrep-new-cluster", "force-new-cluster", "bootstrap"];

/// Whether the user has replaced all placeholders.
pub fn is_complete(command: &str) -> bool {
    ![ARGUMENTS, SECRET].iter().any(|it| command.contains(it))
}

/// `line` is the content of the server's `/proc/PID/cmdline`.
pub fn advice(address: &str, line: &[u8]) -> String {
    let command = text::plain(&command(&String::from_utf8_lossy(line)));
    let step = if is_complete(&command) { "Check" } else { "Complete" };
    format!(
        "{step} its start command, and add it:\n  | --start {}",
        quoted(&format!("{address}={command}"))
    )
}

fn command(line: &str) -> String {
    let mut words = Vec::from_iter(line.split_terminator('\0'));
    // A server such as Redis replaces its arguments with a title.
    let program = words.first().copied().unwrap_or_default();
    if let Some((program, _)) = program.split_once(' ') {
        return format!("{} {ARGUMENTS}", program.trim_end_matches(':'));
    }
    let is_bootstrap = |word: &str| {
        let flag =
            word.strip_prefix('-').and_then(|it| it.trim_start_matches('-').split('=').next());
        flag.is_some_and(|it| BOOTSTRAP_FLAGS.contains(&&*it.replace('_', "-")))
    };
    words.retain(|word| !is_bootstrap(word));
    let mut found = secrets::in_arguments(&words);
    for (index, word) in words.iter().enumerate() {
        found.extend(secrets::find(word, Dialect::Shell).into_iter().map(|it| (index, it)));
    }
    found.retain(|(_, it)| it.grade >= Grade::Likely);
    let masked = |(index, word): (usize, &&str)| {
        let starts = found.iter().filter(|it| it.0 == index).map(|(_, it)| it.range.start);
        match starts.min() {
            Some(0) => SECRET.to_string(),
            Some(start) => quoted(&word[..start]) + SECRET,
            None => quoted(word),
        }
    };
    Vec::from_iter(words.iter().enumerate().map(masked)).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proposal_has_no_secret_no_title_and_no_flag_that_founds_a_cluster() {
        for (line, expected) in [
            ("etcd|--name|a b|", "etcd --name 'a b'"),
            (
                "mariadbd|--defaults-file=/a.cnf|--wsrep_new_cluster|",
                "mariadbd --defaults-file=/a.cnf",
            ),
            ("consul|agent|-bootstrap|-bootstrap-expect=3|", "consul agent -bootstrap-expect=3"),
            ("/usr/bin/redis-server *:6379|||||", "/usr/bin/redis-server <ARGUMENTS>"),
            (
                "db|--password|hunter2|--api-token=hunter3|",
                "db --password <SECRET> --api-token=<SECRET>",
            ),
            ("db|--peer|postgres://app:hunter2@a/b|", "db --peer postgres://app:<SECRET>"),
        ] {
            let proposed = command(&line.replace('|', "\0"));
            assert_eq!(proposed, expected);
            assert_eq!(is_complete(&proposed), !expected.contains('<'));
        }
    }
}
