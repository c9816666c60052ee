//! The user's own command of `splitbrain run ... -- COMMAND`.

use std::fmt;
use std::ops::Not;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_support::duration;

use super::quoted;

/// How long a command without a time limit of its own may outlast the schedule.
pub const OVERTIME: Duration = Duration::from_secs(60);
/// The default time limit of each execution under `--after-recovery`.
const EXECUTION_LIMIT: Duration = Duration::from_secs(300);

const BASH: [&str; 2] = ["bash", "-ec"];

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UserCommand {
    pub program: String,
    pub arguments: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Timeout>,
    /// It is executed at the end of every healthy phase, instead of once during the whole schedule.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub after_recovery: bool,
    /// The faults of `--allow`, as they were written.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allow: Vec<String>,
    /// Its absolute working directory. `None` for that of splitbrain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<PathBuf>,
}

/// A time limit that counts from the command's start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Timeout(#[serde(with = "duration")] pub Duration);

impl UserCommand {
    /// `None` if there are no words.
    pub fn new(words: &[String], timeout: Option<Duration>) -> Option<UserCommand> {
        let (program, arguments) = words.split_first()?;
        let (program, arguments) = (program.clone(), arguments.to_vec());
        let timeout = timeout.map(Timeout);
        Some(UserCommand {
            program,
            arguments,
            timeout,
            after_recovery: false,
            allow: Vec::new(),
            directory: None,
        })
    }

    /// The command line for a string with shell syntax. Without `-e`, only its last line could fail the run.
    pub fn words_of_script(script: String) -> Vec<String> {
        BASH.map(String::from).into_iter().chain([script]).collect()
    }

    /// The inverse of [`words_of_script`](Self::words_of_script). A replay line has only the words.
    pub fn script(&self) -> Option<&str> {
        let [option, script] = &self.arguments[..] else { return None };
        ([self.program.as_str(), option.as_str()] == BASH).then_some(script.as_str())
    }

    /// Its flags, up to and including `--`.
    fn flags(&self) -> Vec<String> {
        let limit = self.timeout.map(|it| ["--command-timeout".into(), duration::format(it.0)]);
        let allowed = self.allow.iter().map(|fault| ["--allow".into(), fault.clone()]);
        let mode = self.after_recovery.then(|| "--after-recovery".into());
        let directory =
            self.directory.iter().map(|it| ["--command-dir".into(), it.display().to_string()]);
        limit
            .into_iter()
            .chain(directory)
            .chain(allowed)
            .flatten()
            .chain(mode)
            .chain(["--".into()])
            .collect()
    }

    /// The last arguments of a command line that asks for it.
    pub fn words(&self) -> Vec<String> {
        [self.flags(), vec![self.program.clone()], self.arguments.clone()].concat()
    }

    /// The end of a `splitbrain run` line that asks for it: `-- pytest tests/`.
    pub fn as_options(&self) -> String {
        let flags = Vec::from_iter(self.flags().iter().map(|word| on_one_line(word)));
        format!("{} {self}", flags.join(" "))
    }

    /// The end of a `splitbrain run DIR` line. The recorded run has the allowed faults.
    pub fn as_replay_options(&self) -> String {
        UserCommand { allow: Vec::new(), ..self.clone() }.as_options()
    }

    /// The time limit of one execution. `None` if it counts from the end of the schedule.
    pub fn limit(&self) -> Option<Duration> {
        self.timeout.map(|it| it.0).or(self.after_recovery.then_some(EXECUTION_LIMIT))
    }

    /// `60s after the schedule`.
    pub fn time_limit(&self) -> String {
        match self.limit() {
            Some(limit) => duration::format(limit),
            None => format!("{} after the schedule", duration::format(OVERTIME)),
        }
    }
}

/// A `splitbrain` command line, followed by the user's command if there is one.
pub fn with_command(line: String, command: Option<&UserCommand>) -> String {
    match command {
        Some(command) => format!("{line} {}", command.as_options()),
        None => line,
    }
}

/// As a shell reads it back.
impl fmt::Display for UserCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&on_one_line(&self.program))?;
        self.arguments.iter().try_for_each(|word| write!(f, " {}", on_one_line(word)))
    }
}

/// Reports replace control characters with spaces, so a word with any is written as `$'a\nb'`.
fn on_one_line(word: &str) -> String {
    if !word.contains(|c: char| c.is_ascii_control()) {
        return quoted(word);
    }
    let escaped = |c: char| match c {
        '\n' | '\t' | '\\' => c.escape_default().to_string(),
        _ if c.is_ascii_control() || c == '\'' => format!("\\{:03o}", u32::from(c)),
        _ => c.to_string(),
    };
    format!("$'{}'", word.chars().map(escaped).collect::<String>())
}
