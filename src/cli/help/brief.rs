//! `-h` of the program and of the commands with many flags. Each text fits one screen.

use std::ffi::OsString;

use clap::error::{Error, ErrorKind};
use splitbrain_support::screen::{COLUMNS, wrap};

use crate::cli::definition;

const PROGRAM: &str = "\
Fault injection testing for distributed databases

Usage: splitbrain <COMMAND>

  demo     Partition eight replication designs; no database is needed
  targets  Install a database to test
  run      Run a workload against a target, inject faults and check the history
  plan     Validate a workload, and show what it does and when it passes
  report   Check a recorded run again, and open its report
  explain  Find the cause of a failed run by experiment
  check    Check a history from Jepsen, Elle, Porcupine or your own tests
  init     Write the files to test your own system
  hunt     Search for faults that break it

{others}

Examples:
  splitbrain run register --target etcd --expect CP
  splitbrain run register --attach postgres://app@localhost/shop

Exit codes: 0 pass, 1 fail, 2 unknown, 254 invalid input, 255 harness error.
`splitbrain COMMAND -h` describes a command, and `--help` has the details.";

/// The flags that every command below takes.
const TARGET_FLAGS: &str = "
  -t, --target <TARGET>    Built-in target, NAME@VERSION or a target file
      --attach <URL>       Test the existing cluster at this URL
      --compose <PROJECT>  Test a running Docker Compose project
      --set <NAME=VALUE>   Choose a setting of the target";

/// The flags of both `run` and `plan`.
const WORKLOAD_FLAGS: &str = "
      --fault <FAULT>      Replace the workload's faults, as in 'kill: leader'
      --time <DURATION>    Scale the phases to this total duration
      --expect <LIMIT>     Require a limit such as 'failover<5s', or CP or AP";

const WORKLOAD: &str = "
WORKLOAD is a file, a directory of them, or a name from `splitbrain list
workloads`. COMMAND is your own test, which runs during the faults.
";

/// Each command with the text that follows its usage.
const COMMANDS: [(&str, &[&str]); 4] = [
    (
        "run",
        &[
            WORKLOAD,
            TARGET_FLAGS,
            WORKLOAD_FLAGS,
            "
      --times <N>          Run N times, and pass only if all runs pass
      --json               Print the result as JSON
  -v, --verbose            Print the full summary

Examples:
  splitbrain run register --target etcd --expect CP
  splitbrain run tests/",
        ],
    ),
    (
        "plan",
        &[
            WORKLOAD,
            TARGET_FLAGS,
            WORKLOAD_FLAGS,
            "
  -v, --verbose            Also print the timeline, settings and nodes
      --commands           Also print how the nodes are started
      --rules              Also print the firewall rules and root's commands

Example:
  splitbrain plan register --target etcd",
        ],
    ),
    (
        "audit",
        &[
            TARGET_FLAGS,
            "
      --only <CLASS>       Only network, process, clock, disk or operations
      --json               Print the result as JSON

Example:
  splitbrain audit --target etcd",
        ],
    ),
    (
        "hunt",
        &[
            TARGET_FLAGS,
            "
      --for <DURATION>     Search for this long
      --exclude <FAULT>    Do not inject this kind of fault
      --keep-going         Continue after the first finding

Examples:
  splitbrain hunt --target etcd --for 10m
  splitbrain hunt --compose shop -- pytest tests/",
        ],
    ),
];

/// Replaces clap's short help, and returns any other `error` unchanged.
///
/// clap has one template for `-h` and `--help`, so the arguments are parsed again with other templates.
pub(in crate::cli) fn shorten(error: Error, arguments: &[OsString]) -> Error {
    use ErrorKind::{DisplayHelp, DisplayHelpOnMissingArgumentOrSubcommand};
    let is_help = matches!(error.kind(), DisplayHelp | DisplayHelpOnMissingArgumentOrSubcommand);
    if !is_help || arguments.iter().any(|word| word == "--help" || word == "help") {
        return error;
    }
    let mut program = definition();
    let others = program.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name());
    let others = Vec::from_iter(others.filter(|name| !PROGRAM.contains(&format!("\n  {name} "))));
    let others = wrap(&format!("More commands: {}", others.join(", ")), COLUMNS).join("\n");
    for (name, parts) in COMMANDS {
        let template = format!(
            "{{about}}\n\nUsage: {{usage}}\n{}\n\n`splitbrain {name} --help` lists all options.",
            parts.concat()
        );
        program = program.mut_subcommand(name, |command| command.help_template(template));
    }
    let program = program.help_template(PROGRAM.replace("{others}", &others));
    program.try_get_matches_from(arguments).err().unwrap_or(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn help(line: &str) -> String {
        let words = Vec::from_iter(line.split_whitespace().map(OsString::from));
        shorten(definition().try_get_matches_from(&words).unwrap_err(), &words).to_string()
    }

    #[test]
    fn each_text_fits_one_screen_and_has_valid_flags_and_examples() {
        for name in COMMANDS.map(|it| it.0).into_iter().chain([""]) {
            let [short, long] = ["-h", "--help"].map(|it| help(&format!("splitbrain {name} {it}")));
            assert!(short.lines().count() < 24 && long.lines().count() > 24, "{short}");
            for line in short.lines() {
                assert!(line.len() <= COLUMNS, "{line}");
                if line.starts_with("  splitbrain ") {
                    definition().try_get_matches_from(line.split_whitespace()).expect(line);
                } else if let Some(flag) = line.split([' ', '`']).find(|it| it.starts_with("--")) {
                    assert!(long.contains(&format!(" {flag}")), "{name} {flag}");
                }
            }
        }
    }

    #[test]
    fn only_the_short_forms_are_shortened() {
        assert_eq!(help("splitbrain"), help("splitbrain -h"));
        assert!(help("splitbrain -h").contains(" heal,"));
        assert!(help("splitbrain help run").contains("--max-partition"));
        assert!(help("splitbrain prune -h").contains("--older-than"));
    }
}
