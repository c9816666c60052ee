//! Finds an invariant of `shell` or `code` whose failure the cluster does not explain. It may be reporting a
//! violation by its exit code or an exception, as `test` and `assert` do, or may never have run its query.

use std::collections::{HashMap, HashSet};

use splitbrain_checkers::history::{Operation, Outcome, Time};
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::response::Response;
use splitbrain_drivers::errors::tagged;
use splitbrain_faults::FaultRecord;
use splitbrain_support::text;
use splitbrain_workload::types::shell::UNREADABLE;
use splitbrain_workload::types::shell::code::{RAISED, exception};
use splitbrain_workload::types::shell::output::has_error;

/// How curl and `timeout` report a timeout.
const TIMEOUTS: [&str; 2] = ["exit 28", "exit 124"];

/// The first invariant that exited with an error outside the fault windows, while its node's commands were served.
///
/// The command before it must have started after the last heal. If that fault restarted a server, the invariant
/// may read from another one than the commands, so a client's error counts only after its next success.
pub(super) fn find<'a>(
    operations: &'a [Operation],
    windows: &[Partition],
    faults: &[FaultRecord],
) -> Option<&'a Operation> {
    let end = |it: &Operation| it.complete.unwrap_or(Time::MAX);
    let healed = |it: &Partition| it.healed.unwrap_or(it.heal_commanded).max(it.heal_commanded);
    let mut commands: HashMap<_, Vec<&Operation>> = HashMap::new();
    for command in operations.iter().filter(|it| it.f.as_str() == TRANSACTION) {
        commands.entry(&command.node).or_default().push(command);
    }
    let mut has_succeeded = HashSet::new();
    operations.iter().filter(|it| it.f.as_str() == INVARIANT).find(|&check| {
        let begun = &windows[..windows.partition_point(|it| it.commanded <= end(check))];
        let calm = begun.last().map_or(Time(0), healed);
        let state = (&check.node, &check.key, calm);
        if check.invoke < calm || check.outcome == Outcome::Ok {
            has_succeeded.extend((check.invoke >= calm).then_some(state));
            return false;
        }
        let own = commands.get(&check.node).map_or(&[][..], Vec::as_slice);
        let (before, after) = own.split_at(own.partition_point(|it| it.invoke <= check.invoke));
        // The trial's commands precede the first in the history.
        let is_served =
            before.last().map_or(begun.is_empty(), |it| it.invoke >= calm && it.answered())
                && after.first().is_none_or(|it| it.answered());
        let may_be_starting = || {
            let since = begun.last().map_or(Time::MAX, |it| it.commanded);
            !has_succeeded.contains(&state)
                && faults
                    .iter()
                    .any(|it| it.may_lose_data() && (since..=calm).contains(&it.commanded))
        };
        is_served && exit(check).is_some_and(|it| is_assertion(it) || !may_be_starting())
    })
}

/// The first invariant that failed as an assertion does, even during a fault.
///
/// A client also reports an outage with an exception or exit code 1. The operations show which are its own.
pub(super) fn find_assertion(operations: &[Operation]) -> Option<&Operation> {
    let with = |f: &'static str| operations.iter().filter(move |it| it.f.as_str() == f);
    let of_client: HashSet<&str> = with(TRANSACTION).filter_map(unexplained_failure).collect();
    with(INVARIANT).find(|check| {
        let error = check.error.as_deref().unwrap_or_default();
        error.contains("AssertionError")
            || unexplained_failure(check).is_some_and(|kind| !of_client.contains(kind))
    })
}

/// The kind of a failure that names no timeout, connection error or replication state.
fn unexplained_failure(operation: &Operation) -> Option<&str> {
    let error = operation.error.as_deref().filter(|_| operation.response() == Response::Error)?;
    if error.starts_with(UNREADABLE) {
        return Some(UNREADABLE);
    }
    let of_command = exit(operation).filter(|it| is_assertion(it)).map(|_| "exit 1");
    of_command.or(exception(error).filter(|_| error.starts_with(RAISED) && !is_io_error(error)))
}

/// Whether the exception comes from the network or the server, by the names that Python and Node.js give them.
fn is_io_error(error: &str) -> bool {
    const NAMES: &str = "ECONN EPIPE EHOSTUNREACH ENETUNREACH ETIMEDOUT Errno OSError EOFError HTTPError \
                         URLError OperationalError InterfaceError socket fetch";
    NAMES.split(' ').any(|name| error.contains(name))
}

/// Whether it may be the exit of `test`, `diff` or `jq -e`: code 1, without a client's error.
fn is_assertion(exit: &str) -> bool {
    (exit.starts_with("exit 1 ") || exit.starts_with("exit 1:"))
        && Response::from_tag(&tagged(exit)) == Response::Error
        && !has_error(exit)
}

/// Its exit status and output, unless it timed out.
fn exit(check: &Operation) -> Option<&str> {
    let error = check.error.as_deref()?;
    let exit = &error[error.find("exit ").or_else(|| error.find("signal "))?..];
    let is_status = |it: &&str| exit.strip_prefix(*it).is_some_and(|it| it.starts_with([' ', ':']));
    let has_timed_out =
        Response::from_tag(&tagged(error)) == Response::Timeout || TIMEOUTS.iter().any(is_status);
    (!has_timed_out).then_some(exit)
}

/// ``invariant equal failed with `exit 1: a=3 b=1` ``.
pub(super) fn describe(check: &Operation) -> String {
    let name = text::plain(check.key.as_deref().unwrap_or_default());
    let error = exit(check).or(check.error.as_deref()).unwrap_or_default();
    format!("invariant {name} failed with `{}`", text::fit(&text::plain(error), 200))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;

    use super::*;
    use crate::synthetic;

    /// Whether an error of the invariant in this second counts. The fault lasts from 4 to 6 s.
    fn counts(second: u64, error: &str, fault: &str, change: fn(&mut [Operation])) -> bool {
        let at = |second: u64, step: u64| second * 1_000_000_000 + step;
        let lines = (0..10).map(|it| {
            let [command, check] = [at(it, 10), at(it, 30)].map(|it| format!("{it}..{}", it + 9));
            format!(
                "0 transaction@sell [] -> [1 []] {command}\n0 invariant@sane -> [0 []] {check}\n"
            )
        });
        let mut operations = notation::history(&String::from_iter(lines)).operations;
        let check = &mut operations[2 * second as usize + 1];
        (check.outcome, check.error) = (Outcome::Fail, Some(error.into()));
        change(&mut operations);
        let (commanded, heal_commanded) = (Time(at(4, 0)), Time(at(6, 0)));
        let window = Partition {
            commanded,
            heal_commanded,
            healed: Some(heal_commanded),
            ..synthetic::fault_window(4, 6)
        };
        let fault =
            FaultRecord { fault: fault.into(), commanded, ..crate::synthetic::cost::slow(0, 5) };
        find(&operations, &[window], &[fault]).is_some()
    }

    #[test]
    fn an_assertion_counts_at_any_time_unless_the_client_fails_alike() {
        for (of_check, of_command, expected) in [
            ("raised AssertionError: no primary", "raised AssertionError", true),
            ("exit 1: Traceback (most recent call last): AssertionError", "timed out", true),
            ("exit 1 without output", "exit 7 without output", true),
            ("raised Error: oversold", "raised Error: connect ECONNREFUSED", true),
            ("unreadable output `false`; expected a list of the violations", "timed out", true),
            ("exit 1 without output", "exit 1 without output", false),
            ("exit 1: ERROR: recovering", "timed out", false),
            ("exit 22 without output", "timed out", false),
            ("raised ClusterDownError: down", "raised ClusterDownError: down", false),
            ("raised HTTPError: HTTP Error 503", "timed out", false),
            ("raised Error: read ECONNRESET", "timed out", false),
            ("raised ConnectionError", "timed out", false),
        ] {
            let lines = "0 invariant@sane 0..1\n0 transaction@sell [] 2..3";
            let mut operations = notation::history(lines).operations;
            for (operation, error) in operations.iter_mut().zip([of_check, of_command]) {
                (operation.outcome, operation.error) = (Outcome::Fail, Some(tagged(error).into()));
            }
            assert_eq!(find_assertion(&operations).is_some(), expected, "{of_check}");
        }
    }

    #[test]
    fn an_error_counts_only_while_the_cluster_is_healthy() {
        for (second, error, fault, expected) in [
            (2, "exit 1: a=3 b=1", "pause", true),
            (2, "exit 0: ERROR: no such table", "pause", true),
            (2, "unavailable: exit 1: Could not connect", "pause", true),
            (2, "signal 11 without output", "pause", true),
            (2, "timed out", "pause", false),
            (2, "exit 124 without output", "pause", false),
            (2, "exit 1: context deadline exceeded", "pause", false),
            (5, "exit 1 without output", "pause", false),
            (6, "exit 1 without output", "pause", true),
            (6, "exit 1 without output", "kill", true),
            (6, "exit 7 without output", "kill", false),
            (6, "unavailable: exit 1: Could not connect", "kill", false),
            (6, "exit 1: ERROR: recovering", "kill", false),
            (7, "exit 7 without output", "kill", true),
        ] {
            assert_eq!(counts(second, error, fault, |_| {}), expected, "{second} {error} {fault}");
        }
        assert!(!counts(2, "exit 1: down", "pause", |all| all[4].outcome = Outcome::Info));
        assert!(!counts(2, "exit 1: down", "pause", |all| all[6].outcome = Outcome::Info));
    }
}
