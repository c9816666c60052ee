//! The headings in `--help`.

pub(super) mod brief;

use clap::builder::Styles;
use clap::{Arg, ArgAction, Command, Subcommand};
use splitbrain_support::screen::wrap_beside;

use super::CommandArgs;

/// Each heading with the first command under it. The commands that follow in [`CommandArgs`] belong to
/// it too, so a new command is always listed.
const COMMAND_HEADINGS: [(&str, &str); 5] = [
    ("Start", "demo"),
    ("Test a system", "run"),
    ("Break a cluster by hand", "up"),
    ("Reference", "list"),
    ("Results", "report"),
];

/// The commands that control the cluster of `up`. They share a line below it.
const OF_UP: [&str; 4] = ["inject", "status", "revert", "shell"];
/// The commands that few users need. They share the last line.
const OTHERS: [&str; 4] = ["matrix", "cost", "schema", "agent-image"];
/// These flags appear in the commands that reports print, or on one page of the manual.
const RARE_FLAGS: [&str; 3] = ["for-hunt", "replace-verdict", "cuts-per-year"];

/// Each heading with its flags. They are not set at the declarations, because the shorter commands share
/// these flags and list them without headings.
const FLAG_HEADINGS: [(&str, &[&str]); 9] = [
    (
        "Target",
        &[
            "target",
            "set",
            "config",
            "without",
            "control",
            "node",
            "node-count",
            "latency",
            "data-dir",
        ],
    ),
    (
        "Existing cluster",
        &[
            "attach",
            "discover",
            "compose",
            "supporting",
            "failover",
            "applications",
            "start",
            "yes",
            "force",
            "allow-two-primaries",
            "allow-damage",
        ],
    ),
    (
        "Kubernetes",
        &["kube", "context", "namespace", "container", "operator", "agent-image", "allow-delete"],
    ),
    (
        "Schedule",
        &["fault", "time", "soak", "round", "allow", "max-partition", "seed", "only", "exclude"],
    ),
    ("Search", &["for", "keep-going", "no-shrink"]),
    (
        "Clients",
        &[
            "rate",
            "concurrency",
            "routing",
            "command-timeout",
            "command-dir",
            "after-recovery",
            "allow-shell",
        ],
    ),
    ("Checks", &["expect", "assume", "loses", "diverges", "fail-fast", "explain"]),
    ("Parallel runs", &["times", "at-once", "plan", "image", "parts", "part", "collect"]),
    ("Output", &["results", "json", "show-requests", "rules", "commands"]),
];

/// Puts a flag under its heading.
pub(super) fn with_heading(flag: Arg) -> Arg {
    let name = flag.get_long().unwrap_or_default();
    let heading = FLAG_HEADINGS.iter().find(|(_, names)| names.contains(&name));
    hiding(&RARE_FLAGS)(flag).help_heading(heading.map(|(heading, _)| *heading))
}

/// Hides the flags with these long names. They keep working.
pub(super) fn hiding(names: &'static [&'static str]) -> impl Fn(Arg) -> Arg {
    move |flag| {
        let is_named = flag.get_long().is_some_and(|name| names.contains(&name));
        if is_named { flag.hide(true) } else { flag }
    }
}

/// Takes the place of the global `--quiet` in a command on which it has no effect.
pub(super) fn hidden_quiet() -> Arg {
    Arg::new("quiet").short('q').long("quiet").action(ArgAction::SetTrue).hide(true)
}

/// The template of the program's help, `columns` wide. clap has only one heading for all commands.
pub(super) fn template(columns: usize) -> String {
    let styles = Styles::default();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let program = CommandArgs::augment_subcommands(Command::new("splitbrain"));
    let mut commands: Vec<_> = program.get_subcommands().filter(|it| !it.is_hide_set()).collect();
    commands.retain(|it| !OF_UP.contains(&it.get_name()) && !OTHERS.contains(&it.get_name()));
    let width = commands.iter().map(|it| it.get_name().len()).max().unwrap_or_default();
    let indent = " ".repeat(width + 4);
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for command in commands {
        let name = command.get_name();
        if let Some((heading, _)) = COMMAND_HEADINGS.iter().find(|(_, first)| *first == name) {
            text += &format!("\n{header}{heading}:{header:#}\n");
        }
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        let about = wrap_beside(&indent, indent.len(), &about, columns).join("\n");
        text += &format!("  {literal}{name:width$}{literal:#}  {}\n", about.trim_start());
        if name == "up" {
            text += &format!("  {literal}{}{literal:#}: control that cluster\n", OF_UP.join(", "));
        }
    }
    text += &format!("\n{header}Other commands:{header:#} {}\n", OTHERS.join(", "));
    text + &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}")
}

#[cfg(test)]
mod tests {
    use splitbrain_support::screen::COLUMNS;

    use super::*;
    use crate::cli::definition;

    #[test]
    fn every_visible_command_is_listed_once_under_a_heading() {
        let help = definition().help_template(template(COLUMNS)).render_help().to_string();
        for (heading, first) in COMMAND_HEADINGS {
            assert!(help.contains(&format!("\n\n{heading}:\n  {first} ")), "{heading}: {help}");
        }
        let (_, list) = help.split_once("\nStart:").unwrap();
        for command in definition().get_subcommands() {
            let name = command.get_name();
            let rows = list.matches(&format!("\n  {name} ")).count();
            let shared = OF_UP.iter().chain(&OTHERS).filter(|it| **it == name).count();
            assert_eq!(rows + shared, usize::from(!command.is_hide_set()), "{name}");
        }
        assert!([OF_UP, OTHERS].iter().all(|it| list.contains(&it.join(", "))), "{help}");
        assert!(help.lines().all(|line| line.len() <= COLUMNS), "{help}");
        assert!(help.rsplit("\n\n").next().unwrap().contains("docs/README.md"), "{help}");
    }

    #[test]
    fn quiet_is_hidden_and_accepted_where_it_has_no_effect() {
        for line in ["splitbrain show etcd -q", "splitbrain -q schema target"] {
            assert!(definition().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        }
        for (name, is_shown) in [("show", false), ("schema", false), ("run", true)] {
            let help = definition().try_get_matches_from(["splitbrain", name, "--help"]);
            assert_eq!(help.unwrap_err().to_string().contains("--quiet"), is_shown, "{name}");
        }
    }

    #[test]
    fn every_flag_of_the_long_commands_has_a_heading() {
        let program = definition();
        for name in ["run", "plan", "audit", "hunt"] {
            let flags = program.find_subcommand(name).unwrap().get_arguments();
            for flag in flags.filter(|flag| !flag.is_hide_set()) {
                assert_eq!(
                    flag.get_help_heading().is_none(),
                    flag.is_positional(),
                    "{name} {flag:?}"
                );
            }
        }
    }
}
