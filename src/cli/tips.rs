//! Replaces clap's suggestions, which compare only spellings and include hidden commands.

use std::ffi::OsString;

use clap::Command;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use splitbrain_support::names::hint;

use super::commands::show::meaning;
use super::commands::suite::MoreWorkloads;

/// Gives an error about an unknown command, flag or value the tip of [`hint`], and one about a missing
/// argument its choices.
pub(super) fn improve(mut error: Error, mut program: Command, arguments: &[OsString]) -> Error {
    let written = |kind| match error.get(kind) {
        Some(ContextValue::String(word)) => Some(word.as_str()),
        _ => None,
    };
    program.build();
    let mut command = innermost(&program, arguments).clone();
    let tip = if let Some(word) = written(ContextKind::InvalidSubcommand) {
        let visible = command.get_subcommands().filter(|it| !it.is_hide_set());
        let of_check =
            meaning(word).map(|_| format!("for that check, use `splitbrain show {word}`"));
        of_check.or_else(|| hint(word, &visible.map(Command::get_name).collect::<Vec<_>>()))
    } else if let Some(ContextValue::Strings(values)) = error.get(ContextKind::ValidValue) {
        let values: Vec<&str> = values.iter().map(String::as_str).collect();
        let word = written(ContextKind::InvalidValue).filter(|word| !word.is_empty());
        word.and_then(|word| for_value(word, &values, &command))
    } else if let Some(word) = written(ContextKind::InvalidArg)
        && error.kind() == ErrorKind::UnknownArgument
    {
        for_argument(word, &command)
    } else if let Some(ContextValue::Strings(missing)) = error.get(ContextKind::InvalidArg)
        && error.kind() == ErrorKind::MissingRequiredArgument
    {
        choices(missing, &command)
    } else if let Some(word) = written(ContextKind::InvalidValue)
        && written(ContextKind::InvalidArg).is_some_and(|it| it.contains(MoreWorkloads::NAME))
    {
        for_argument(word, &command)
    } else {
        return error;
    };
    // clap puts the flag that it suggests into the usage.
    if error.remove(ContextKind::SuggestedArg).is_some() {
        error.insert(ContextKind::Usage, ContextValue::StyledStr(command.render_usage()));
    }
    error.remove(ContextKind::SuggestedSubcommand);
    error.remove(ContextKind::SuggestedValue);
    // "To pass it as a value, use `--`" would make a mistyped flag the user's command.
    error.remove(ContextKind::Suggested);
    if let Some(tip) = tip {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

fn innermost<'a>(program: &'a Command, arguments: &[OsString]) -> &'a Command {
    let words = arguments.iter().skip(1).filter(|word| !word.to_string_lossy().starts_with('-'));
    let mut command = program;
    for word in words {
        let Some(inner) = command.find_subcommand(word) else { break };
        command = inner;
    }
    command
}

fn choices(missing: &[String], command: &Command) -> Option<String> {
    let argument = command.get_positionals().find(|it| missing.contains(&it.to_string()))?;
    let values = argument.get_possible_values();
    let names = Vec::from_iter(values.iter().map(|it| it.get_name()));
    (!names.is_empty()).then(|| format!("choose from {}", names.join(", ")))
}

fn for_value(word: &str, values: &[&str], command: &Command) -> Option<String> {
    match command.get_name() {
        "list" if splitbrain_targets::target(word).is_some() => {
            Some(format!("for its settings, use `splitbrain list targets {word}`"))
        }
        "init" if splitbrain_targets::drivers().contains(&word) => Some(format!(
            "for a store with that protocol, write a target file with `driver: {word}`. For the built-in \
             target, use `splitbrain run register --target {word}`"
        )),
        "init" => hint(word, values).or_else(|| {
            Some(format!("to write into a directory, use `splitbrain init http {word}`"))
        }),
        _ => hint(word, values),
    }
}

fn for_argument(word: &str, command: &Command) -> Option<String> {
    let visible = command.get_arguments().filter(|flag| !flag.is_hide_set());
    let flags: Vec<String> =
        visible.filter_map(|it| Some(format!("--{}", it.get_long()?))).collect();
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    if word.starts_with('-') {
        hint(word, &flags)
    } else if flags.contains(&"--target") && splitbrain_targets::target(word).is_some() {
        Some(format!("to choose a target, use `--target {word}`"))
    } else if flags.contains(&"--attach") && word.contains("://") {
        Some("to test an existing cluster, put `--attach` before its URL".into())
    } else if flags.contains(&"--diverges")
        && word.split(',').all(|it| splitbrain_faults::fault(it).is_some())
    {
        let fault = if flags.contains(&"--fault") { &format!("`--fault {word}` or ") } else { "" };
        Some(format!("a fault needs a flag, as in {fault}`--diverges={word}`"))
    } else if flags.contains(&"--set") && word.contains('=') {
        Some(format!("to choose a setting, use `--set {word}`"))
    } else {
        let takes_command = command.get_positionals().any(clap::Arg::is_last_set);
        takes_command.then(|| format!("to run a command, put it last, as in `-- {word}`"))
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::parse;

    fn error(line: &str) -> String {
        let words = ["splitbrain"].into_iter().chain(line.split(' '));
        parse(words).expect_err(line).to_string()
    }

    #[test]
    fn one_tip_leads_to_the_right_command_flag_or_value() {
        for (line, meant) in [
            ("run register etcd", "tip: to choose a target, use `--target etcd`"),
            ("run register -t etcd n=5", "`--set n=5`"),
            ("install etcd", "tip: use `splitbrain targets install NAME`"),
            ("chek x", "`check`"),
            ("run register postgres://localhost/shop", "`--attach`"),
            ("test -w lin-kv", "`run`"),
            ("serve", "`splitbrain report --open`"),
            ("man", "`splitbrain help COMMAND`"),
            ("-v validate x", "`plan`"),
            ("targets list", "`splitbrain list targets`"),
            ("run register --time-limit=60", "did you mean `--time`?"),
            ("run register --duration 60s", "did you mean `--time`?"),
            ("hunt --time 60s", "did you mean `--for`?"),
            ("run register --nemesis partition", "`--fault"),
            ("run lin-kv --bin ./node", "`--node`"),
            ("run -w lin-kv", "first argument"),
            ("run register --nodes 5", "`--set n=5`"),
            ("run register --dry-run", "`splitbrain plan`"),
            ("run register --targt etcd", "`--target`"),
            ("run register pytest", "`-- pytest`"),
            ("schema", "choose from workload, target"),
            ("list nemeses", "`faults`"),
            ("list etcd", "`splitbrain list targets etcd`"),
            ("init docker", "`compose`"),
            ("init my-store", "`splitbrain init http my-store`"),
        ] {
            let error = error(line);
            assert!(error.contains(meant), "{line}: {error}");
            assert_eq!(error.matches("tip:").count(), 1, "{error}");
        }
    }

    #[test]
    fn nothing_hidden_or_unsupported_is_suggested() {
        for line in ["sweap", "supervize", "list runs etcd etcd", "run register --progress"] {
            let error = error(line);
            assert!(!error.contains("tip:"), "{error}");
        }
    }
}
