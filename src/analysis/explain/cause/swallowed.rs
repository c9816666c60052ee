//! Signs that the user's client reports failed writes as successful.

use std::collections::BTreeSet;

use splitbrain_checkers::history::{Operation, Outcome};
use splitbrain_faults::{FaultRecord, NodeState};
use splitbrain_support::text;

use super::client::{UserClient, disturbs_only_connections, function};
use crate::explain::remedy::leader_at;
use crate::input::describe::{end, is_write};
use crate::judge::outcome::FailureCause;
use crate::run_data::RunData;

/// For a run that lost writes. `None` without such a sign.
pub(super) fn cause(run: &RunData, client: &UserClient<'_>) -> Option<FailureCause> {
    let outages = outages(run);
    let operations = &run.history.operations;
    let mut interruptions = outages.clone();
    interruptions.extend(run.faults.iter().filter(|it| disturbs_only_connections(it)));
    let (writes, evidence) = writes_without_server(operations, &outages)
        .or_else(|| writes_between_failures(operations, &interruptions))?;
    let fix = format!(
        "Check {} for errors that are swallowed, and for writes that are only buffered.",
        names(&writes)
    );
    Some(client.suspected(&run.plan, &evidence, &fix).counting(writes.len()))
}

/// The faults that ended every server that accepts writes.
fn outages(run: &RunData) -> Vec<&FaultRecord> {
    let target = &run.plan.target;
    let has_fixed_primary = target.traits.failover.or(target.traits.recipe_failover) == Some(false);
    let stops_writes = |fault: &&FaultRecord| {
        let primary = leader_at(run, fault.commanded).filter(|_| has_fixed_primary);
        let has_exited =
            splitbrain_faults::fault(&fault.fault).is_some_and(|it| it.leaves == NodeState::Ended);
        let stops_all = target.topology().database().iter().all(|it| fault.silences(it));
        has_exited && (stops_all || primary.is_some_and(|it| fault.silences(it)))
    };
    run.faults.iter().filter(stops_writes).collect()
}

/// The suspicious writes, and the evidence as a sentence.
type Suspects<'r> = (Vec<&'r Operation>, String);

fn writes_without_server<'r>(
    operations: &'r [Operation],
    outages: &[&FaultRecord],
) -> Option<Suspects<'r>> {
    let is_within = |write: &Operation| {
        outages.iter().any(|it| it.began < write.invoke && end(write) < it.heal_commanded)
    };
    let acknowledged = operations.iter().filter(|it| it.outcome == Outcome::Ok && is_write(it));
    let writes = Vec::from_iter(acknowledged.filter(|it| is_within(it)));
    let count = text::count(writes.len(), "write", "writes");
    let evidence = format!("{count} succeeded while no server that accepts writes was running");
    (!writes.is_empty()).then_some((writes, evidence))
}

/// The successful calls of a write that never fails, between the failed calls of other functions after a fault.
/// Only these show how long a restarted server did not serve, or that the clients could reach none.
fn writes_between_failures<'r>(
    operations: &'r [Operation],
    faults: &[&FaultRecord],
) -> Option<Suspects<'r>> {
    let failed = operations.iter().filter(|it| it.outcome != Outcome::Ok);
    let failing = BTreeSet::from_iter(failed.filter_map(function));
    let can_fail = |call: &Operation| function(call).is_some_and(|it| failing.contains(it));
    faults.iter().find_map(|fault| {
        let calls = operations.iter().filter(|it| can_fail(it) && fault.commanded <= it.invoke);
        let from_first_failure = calls.skip_while(|it| it.outcome == Outcome::Ok);
        let series = Vec::from_iter(from_first_failure.take_while(|it| it.outcome != Outcome::Ok));
        let (first, last) = (series.first()?, series.last()?);
        let is_between = |it: &&Operation| first.invoke <= it.invoke && end(it) <= last.invoke;
        let unfailing = operations.iter().filter(|it| is_write(it) && !can_fail(it));
        let writes = Vec::from_iter(unfailing.filter(is_between));
        let evidence = format!(
            "{} never failed, and succeeded {} between failed calls of {}",
            names(&writes),
            text::count(writes.len(), "time", "times"),
            names(&series)
        );
        (first.invoke <= fault.healed && !writes.is_empty()).then_some((writes, evidence))
    })
}

/// `` `add` and `remove` ``.
fn names(calls: &[&Operation]) -> String {
    let names = BTreeSet::from_iter(calls.iter().filter_map(|it| function(it)));
    text::list(&Vec::from_iter(names.iter().map(|it| format!("`{it}`"))))
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Time;
    use splitbrain_checkers::notation;

    use super::*;
    use crate::synthetic;

    #[test]
    fn a_write_is_suspicious_if_it_succeeds_between_failed_reads_and_none_fails() {
        let restart = FaultRecord {
            commanded: Time(10),
            began: Time(20),
            heal_commanded: Time(21),
            healed: Time(22),
            ..synthetic::cost::slow(0, 5)
        };
        let suspects = |later_failure: Option<usize>, write: &str| {
            let history = format!(
                "0 read -> nil 12..13; 1 write 1 {write}; 0 read -> nil 30..31; \
                 0 read -> 1 40..41; 1 write 2 50..51; 0 read -> 1 60..61"
            );
            let mut operations = notation::history(&history.replace(';', "\n")).operations;
            for operation in &mut operations {
                let start = operation.invoke.0 as usize;
                if [12, 30].contains(&start) || later_failure == Some(start) {
                    operation.outcome = Outcome::Fail;
                }
            }
            writes_between_failures(&operations, &[&restart]).map(|(writes, _)| writes.len())
        };
        assert_eq!(suspects(None, "24..25"), Some(1));
        assert_eq!(suspects(Some(60), "24..25"), Some(1), "a later read is not of this outage");
        assert_eq!(suspects(None, "24..31"), None, "it may have waited for the server");
        assert_eq!(suspects(Some(50), "24..25"), None, "the client reports errors");
    }
}
