//! `error-free`: no log line has one of the recipe's `errors:` patterns.
//!
//! Lines that a node wrote while a fault excused it, such as an injected disk error, do not count.

use std::collections::HashSet;
use std::io::ErrorKind;
use std::time::Duration;

use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_spec::TargetSpec;
use splitbrain_store::exit_rules::GRACE;
use splitbrain_store::exits::{Excuse, Exit, Exits, Reason};
use splitbrain_store::node_logs::{Line, LogFile, Logs, Quote, pattern};
use splitbrain_support::text;

use super::{
    CheckDef, CheckResult, Context, Evidence, Incident, Label, Listing, Rank, Role, ServerFailure,
};
use crate::judge::checks::Quoted;
use crate::judge::context::Processes;

pub(crate) static ERROR_FREE: CheckDef = CheckDef {
    name: "error-free",
    role: Role::Server(ServerFailure::LoggedError),
    evidence: &[Evidence::CompleteRun, Evidence::VerifiedFaults],
    request: None,
    listing: Listing::IfChecked,
    label: Label::Text("error in log"),
    // A Maelstrom bridge drops a message that it reports, which can cause any other violation.
    rank: |_, plan| if plan.target.is_maelstrom() { Rank::Cause } else { Rank::LoggedError },
    run,
};

/// Columns of the line that the summary quotes.
const QUOTED: usize = 100;
/// The error lines of a log that follow a new one this closely belong to its incident.
const BURST: Duration = Duration::from_secs(1);
/// The distinct error lines of a log that are examined. A message with a name in it can have any number.
const MOST_PATTERNS: usize = 16;

/// The result of searching all logs.
#[derive(Default)]
struct Search {
    logs: usize,
    violations: usize,
    excused: usize,
    /// The earliest violation.
    first: Option<(LogFile, Quote)>,
    incidents: Vec<Incident>,
    unread: Option<String>,
}

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let Processes { exits, logs, .. } = context.processes;
    let search = search(&context.recorded.plan.target, exits, logs, context.recorded.has_facts());
    let finding = search.finding()?;
    let quoted = search.first.map(|(log, quote)| Quoted { log, quote });
    Some(CheckResult { quoted, incidents: search.incidents, ..CheckResult::new(def, finding) })
}

/// Without `requires_logs`, as in the oldest runs, the log of a container may have been deleted.
fn search(target: &TargetSpec, exits: &Exits, logs: &Logs, requires_logs: bool) -> Search {
    let mut search = Search::default();
    for log in LogFile::all(target).iter().filter(|log| !log.errors.is_empty()) {
        search.logs += 1;
        let (mut patterns, mut last_new) = (HashSet::new(), None::<Time>);
        let visit = |line: Line<'_>| {
            if !line.is_error {
                return;
            }
            if line.time.is_some_and(|time| is_excused(exits, &log.node, time)) {
                search.excused += 1;
                return;
            }
            search.violations += 1;
            if patterns.len() < MOST_PATTERNS && patterns.insert(pattern(line.text)) {
                let (quote, time) = (Quote::of(&line), line.time.unwrap_or_default());
                if last_new.replace(time).is_none_or(|last| last + BURST < time) {
                    let sentence = witness(log, &quote).sentence;
                    let quoted = Some(Quoted { log: log.clone(), quote });
                    search.incidents.push(Incident { sentence, time, quoted });
                }
            }
            if search.first.as_ref().is_none_or(|(_, first)| line.time < first.time) {
                search.first = Some((log.clone(), Quote::of(&line)));
            }
        };
        let missing_bytes = logs.missing_bytes(log);
        let is_optional = target.errors.is_inherited && (missing_bytes == 0 || !requires_logs);
        match logs.each_line(log, visit) {
            Ok(()) if missing_bytes > 0 => {
                let bytes = text::count(missing_bytes as usize, "byte", "bytes");
                let path = log.path();
                search.unread = Some(format!("nodes/{} is truncated by {bytes}", path.display()));
            }
            Ok(()) => {}
            // Some logging drivers cannot be read, and the user has not asked for this check.
            Err(error) if error.kind() == ErrorKind::NotFound && is_optional => search.logs -= 1,
            Err(error) => {
                search.unread =
                    Some(format!("cannot read nodes/{}: {error}", log.path().display()));
            }
        }
    }
    search
}

/// A `run` fault can do anything, so it excuses only the lines that lead up to an exit that it explains.
fn is_excused(record: &Exits, node: &Name, time: Time) -> bool {
    let explains_exit = |excuse: &Excuse| {
        let follows =
            |exit: &Exit| excuse.covers(&exit.node, exit.time) && time <= exit.time + GRACE;
        record.exits.iter().any(follows)
    };
    let mut excuses = record.excuses.iter().filter(|excuse| excuse.covers(node, time));
    excuses.any(|excuse| excuse.reason != Reason::Command || explains_exit(excuse))
}

impl Search {
    /// `None` if the recipe has no patterns. A log that cannot be read makes the result unknown.
    fn finding(&self) -> Option<Finding> {
        let (summary, validity) = match (&self.first, &self.unread) {
            _ if self.logs == 0 => return None,
            (Some((log, quote)), _) => {
                let more = match self.violations - 1 {
                    0 => String::new(),
                    more => format!(" and {}", text::count(more, "more error", "more errors")),
                };
                let line = text::log_line(&quote.text, QUOTED);
                let witness = Box::new(witness(log, quote));
                (format!("{} logged \"{line}\"{more}", log.node), Validity::Invalid { witness })
            }
            (None, Some(reason)) => (reason.clone(), Validity::Unknown { reason: reason.clone() }),
            (None, None) => {
                let excused = match self.excused {
                    0 => String::new(),
                    lines => format!(", except {} caused by faults", text::thousands(lines as u64)),
                };
                let logs = text::count(self.logs, "log", "logs");
                (format!("no error pattern matched in {logs}{excused}"), Validity::Valid)
            }
        };
        Some(ERROR_FREE.finding(validity, summary, self.violations))
    }
}

fn witness(log: &LogFile, Quote { number, text, .. }: &Quote) -> Witness {
    let (node, path) = (&log.node, log.path());
    Witness {
        sentence: format!("{node} wrote \"{text}\" (nodes/{}, line {number})", path.display()),
        operations: Vec::new(),
        arrows: Vec::new(),
        instead: None,
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_spec::{Process, Site};
    use splitbrain_store::node_logs::sample::{append, open};

    use super::*;
    use crate::synthetic;

    /// Checks n1, which has an agent, and a disk error from 1 s to 2 s.
    fn searched(errors: &[&str], writes: &[(&str, u64, &str)]) -> Search {
        let mut target = synthetic::stale_reads().plan.target;
        target.nodes = target.nodes.all()[..1].iter().cloned().collect();
        let Site::Sandbox(server) = &mut target.nodes.all_mut()[0].site else {
            panic!("no server")
        };
        server.errors = errors.iter().map(|error| (*error).to_string()).collect();
        server.beside = vec![Process { name: "agent".into(), start: String::new() }];
        let folder = tempfile::tempdir().unwrap();
        for (log, time, text) in writes {
            append(folder.path(), &format!("n1/{log}"), *time, text);
        }
        let (from, to) = (Time(1_000_000_000), Some(Time(2_000_000_000)));
        let excuses = vec![Excuse { node: "n1".into(), reason: Reason::DiskError, from, to }];
        search(&target, &Exits { excuses, ..Exits::default() }, &open(folder.path()), true)
    }

    fn checked(errors: &[&str], writes: &[(&str, u64, &str)]) -> Option<Finding> {
        searched(errors, writes).finding()
    }

    #[test]
    fn an_incident_is_a_new_message_outside_a_burst() {
        let writes = [
            ("log", 5, "fatal: index 1\nfatal: giving up\n"),
            ("log", 4_000, "fatal: index 2\nfatal: giving up\nfatal: no peer\n"),
        ];
        let lines = searched(&["fatal:"], &writes).incidents.into_iter().flat_map(|it| it.quoted);
        assert_eq!(Vec::from_iter(lines.map(|it| it.quote.number)), [1, 5]);
    }

    #[test]
    fn the_earliest_matching_line_is_quoted() {
        let writes =
            [("agent.log", 9, "panic: x\n"), ("log", 5, "all is well\n  fatal: no disk\n")];
        let finding = checked(&["panic:", "fatal:"], &writes).unwrap();
        assert_eq!((finding.violations, finding.check.as_str()), (2, "error-free"));
        assert_eq!(finding.summary, "n1 logged \"fatal: no disk\" and 1 more error");
        let sentence = &finding.validity.witness().unwrap().sentence;
        assert_eq!(sentence, "n1 wrote \"fatal: no disk\" (nodes/n1/log, line 2)");
    }

    #[test]
    fn a_fault_excuses_only_the_lines_of_its_time() {
        for (time, holds) in [(999, false), (1_500, true), (2_001, false)] {
            let writes = [("log", time, "panic: EIO\n"), ("agent.log", 0, "")];
            assert_eq!(checked(&["panic:"], &writes).unwrap().validity.is_valid(), holds, "{time}");
        }
    }

    #[test]
    fn a_run_fault_excuses_only_the_lines_before_an_exit_that_it_explains() {
        let at = |second: u64| Time(second * 1_000_000_000);
        let excuse = |node: &str| Excuse {
            node: node.into(),
            reason: Reason::Command,
            from: at(10),
            to: Some(at(30)),
        };
        for (exited, exit, line, expected) in [
            ("n1", 12, 11, true),
            ("n1", 12, 13, true),
            ("n1", 12, 9, false),
            ("n1", 12, 20, false),
            ("n2", 12, 11, false),
            ("n1", 9, 11, false),
            ("n1", 31, 29, false),
        ] {
            let exits = vec![Exit::crash(exited.into(), at(exit), "")];
            let record = Exits { exits, excuses: vec![excuse("n1"), excuse("n2")] };
            assert_eq!(is_excused(&record, &"n1".into(), at(line)), expected, "{exit} {line}");
        }
    }

    #[test]
    fn clean_logs_are_valid_and_a_missing_log_is_unknown() {
        let writes = [("log", 1, "ok\n"), ("agent.log", 0, "")];
        assert!(checked(&["panic:"], &writes).unwrap().validity.is_valid());
        let validity = checked(&["panic:"], &writes[..1]).unwrap().validity;
        assert!(matches!(validity, Validity::Unknown { reason } if reason.contains("agent.log")));
    }

    #[test]
    fn a_recipe_without_patterns_asks_for_nothing() {
        assert_eq!(checked(&[], &[("log", 1, "panic: x\n")]), None);
    }
}
