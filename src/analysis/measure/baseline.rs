//! Whether the cluster gave usable responses before any fault. If it did not, checks that find no
//! violation say little: they saw mostly errors.

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::{History, Name, Operation, Outcome, Time, Value};
use splitbrain_checkers::response::Response;
use splitbrain_drivers::errors::is_shard_redirect;
use splitbrain_spec::{RATE_MARK, RunSpec};
use splitbrain_support::text;

use super::error_counts::ErrorCounts;
use super::exceptions::function;
use crate::run_data::RunData;

/// A class of operations was not exercised if fewer than one in so many got a usable response.
const ONE_IN: usize = 20;
/// Fewer failures are chance, even if they are the most of a rare function's calls.
const LEAST_FAILURES: usize = 3;
const BEFORE_FAULTS: &str = "before any fault";

/// Counts for one class of operations.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
struct Tally<'h> {
    all: usize,
    /// The operations without a usable response, by error text.
    errors: ErrorCounts<'h>,
}

impl<'h> Tally<'h> {
    fn add(&mut self, operation: &'h Operation, is_usable: bool) {
        self.all += 1;
        if !is_usable {
            self.errors.add(operation.error.as_deref().unwrap_or("no error text"));
        }
    }

    fn unusable(&self) -> usize {
        self.errors.total()
    }

    fn is_mostly_unusable(&self) -> bool {
        self.unusable() * 2 > self.all
    }

    fn describe(&self, operations: &str, when: &str) -> String {
        format!(
            "{} of {} {operations} got no usable response {when} (most common error: {})",
            text::thousands(self.unusable() as u64),
            text::thousands(self.all as u64),
            self.errors.most_common().as_deref().unwrap_or("none"),
        )
    }
}

/// Operations of which most must get a usable response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group<'h> {
    Function(&'h str),
    Class(Class),
}

impl<'h> Group<'h> {
    fn both(operation: &'h Operation, class: Class) -> [Group<'h>; 2] {
        [Group::Function(function(operation)), Group::Class(class)]
    }

    fn plural(self) -> String {
        match self {
            Group::Function(name) => format!("calls of `{}`", text::plain(name)),
            Group::Class(class) => class.to_string(),
        }
    }
}

/// The operations before the first fault.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Baseline<'h> {
    all: Tally<'h>,
    classes: BTreeMap<Class, Tally<'h>>,
    /// Unlike the other tallies, these take every refusal for a usable response.
    groups: BTreeMap<Group<'h>, Tally<'h>>,
}

impl Baseline<'_> {
    /// Why a run with this plan cannot pass.
    pub fn failure(&self, plan: &RunSpec) -> Option<String> {
        let of_group = || self.failing_group().filter(|_| plan.decisions.covers_whole_run);
        self.unusable().or_else(of_group)
    }

    /// Describes the errors if most operations, or nearly all reads or writes, got no usable response.
    pub fn unusable(&self) -> Option<String> {
        if self.all.is_mostly_unusable() {
            return Some(self.all.describe("operations", BEFORE_FAULTS));
        }
        self.worst(|tally| {
            tally.all >= ONE_IN && (tally.all - tally.unusable()) * ONE_IN < tally.all
        })
    }

    /// The same for most calls of one function, most reads or most writes.
    fn failing_group(&self) -> Option<String> {
        let is_failing = |it: &Tally| it.is_mostly_unusable() && it.unusable() >= LEAST_FAILURES;
        let (group, tally) = self.groups.iter().find(|(_, tally)| is_failing(tally))?;
        Some(tally.describe(&group.plural(), BEFORE_FAULTS))
    }

    /// A warning for a run that can pass although most reads or most writes got no usable response, as those up
    /// to 0.5.0 can.
    pub fn warning(&self, plan: &RunSpec) -> Option<String> {
        let warning = self.worst(|tally| tally.is_mostly_unusable());
        warning.filter(|_| self.failure(plan).is_none())
    }

    fn worst(&self, is_bad: impl Fn(&Tally) -> bool) -> Option<String> {
        let (class, tally) = self.classes.iter().find(|(_, tally)| is_bad(tally))?;
        Some(tally.describe(&class.to_string(), BEFORE_FAULTS))
    }
}

/// The baseline of a run; all of its client operations if it had no fault. It begins once the rate has been
/// lowered, and ends at a load spike, which may cause errors as a fault does.
pub fn of(data: &RunData) -> Baseline<'_> {
    let faults = data.cluster.windows.iter().map(|window| window.commanded);
    let settle = data.phases.iter().filter(|phase| phase.name == "settle").map(|phase| phase.from);
    until(&data.plan, &data.history, faults.chain(settle).min().unwrap_or(Time::MAX))
}

/// As [`of`], for a run whose first fault is at `end`.
pub fn until<'h>(plan: &RunSpec, history: &'h History, end: Time) -> Baseline<'h> {
    let operations = &history.operations;
    let marks = || history.nemesis.iter().filter(|it| it.f.as_str() == RATE_MARK);
    let lowered = plan.workload.load.lowered_from().and_then(|_| marks().next());
    let start = lowered.map_or(Time(0), |mark| mark.time);
    let usual = plan
        .workload
        .load
        .lowered_from()
        .or(plan.workload.rate_in(0))
        .map_or(f64::INFINITY, |rate| plan.total_rate(rate).round());
    let spikes = marks().filter(|it| matches!(it.value, Value::Int(rate) if rate as f64 > usual));
    within(operations, start..spikes.map(|mark| mark.time).fold(end, Time::min))
}

/// A warning if most reads or most writes still failed in the second half of the last healthy phase, unlike
/// before the faults. In runs up to 37b4dee, one success per node is enough for `recovers`.
pub fn lasting_errors(data: &RunData) -> Option<String> {
    let last = data.phases.iter().rfind(|phase| phase.name != "settle")?;
    if data.plan.decisions.awaits_evidence
        || !last.is_healthy()
        || data.cluster.windows.is_empty()
        || of(data).warning(&data.plan).is_some()
    {
        return None;
    }
    let middle = last.from + last.to.since(last.from) / 2;
    let late = within(&data.history.operations, middle..last.to);
    let is_failing = |tally: &Tally| tally.all >= ONE_IN && tally.is_mostly_unusable();
    let (class, tally) = late.classes.iter().find(|(_, tally)| is_failing(tally))?;
    Some(tally.describe(&class.to_string(), "at the end of the last healthy phase"))
}

/// A usable response is service, or a follower's rejection of what another node serves.
pub fn within(operations: &[Operation], Range { start, end }: Range<Time>) -> Baseline<'_> {
    let earlier = &operations[..operations.partition_point(|it| it.invoke < end)];
    let rule = ServiceRule::new(earlier, &[]);
    // An operation that was still in flight may have been hit by the fault.
    let finished = || {
        let begun = earlier.iter().filter(move |operation| operation.invoke >= start);
        let finished = begun.filter(move |it| it.complete.is_some_and(|at| at <= end));
        finished.filter_map(|operation| Some((operation, operation.class()?)))
    };
    let mut service = Service::default();
    for (operation, class) in finished() {
        for group in Group::both(operation, class) {
            let cell = service.0.entry(group).or_default().entry(operation.node.as_ref());
            cell.or_default().add(operation, rule.is_served(operation));
        }
    }
    let mut baseline = Baseline::default();
    for (operation, class) in finished() {
        let leaders = service.leaders_for(operation, class);
        let is_usable = rule.is_served(operation) || !leaders.is_empty();
        baseline.all.add(operation, is_usable);
        baseline.classes.entry(class).or_default().add(operation, is_usable);

        let error = operation.error.as_deref().unwrap_or_default();
        // A function that fails at the leader too is broken, whatever the other nodes are.
        let is_followers_refusal = !is_shard_redirect(error)
            && leaders.iter().any(|leader| !service.fails(*leader, function(operation)));
        // The tag also shows the refusals that are recorded as indeterminate, such as that of an expired lock.
        let is_usable = operation.outcome == Outcome::Ok
            || Response::from_tag(error).is_refusal()
            || is_followers_refusal;
        for group in Group::both(operation, class) {
            baseline.groups.entry(group).or_default().add(operation, is_usable);
        }
    }
    baseline
}

/// How many operations of each group each node has served.
#[derive(Default)]
struct Service<'h>(BTreeMap<Group<'h>, BTreeMap<Option<&'h Name>, Tally<'h>>>);

impl<'h> Service<'h> {
    /// The nodes that have served most operations of the class.
    fn serving(&self, class: Class) -> impl Iterator<Item = Option<&'h Name>> {
        let nodes = self.0.get(&Group::Class(class)).into_iter().flatten();
        nodes.filter(|(_, tally)| tally.unusable() * 2 < tally.all).map(|(node, _)| *node)
    }

    fn fails(&self, node: Option<&'h Name>, function: &'h str) -> bool {
        let tally = self.0.get(&Group::Function(function)).and_then(|nodes| nodes.get(&node));
        tally.is_some_and(Tally::is_mostly_unusable)
    }

    /// The other nodes that serve the class, if the operation's response can be that of their follower.
    fn leaders_for(&self, operation: &Operation, class: Class) -> Vec<Option<&'h Name>> {
        let node = operation.node.as_ref();
        let serves_reads = class == Class::Write && self.serving(Class::Read).any(|it| it == node);
        let may_follow = operation.response().may_be_from_follower(serves_reads);
        self.serving(class).filter(|other| may_follow && *other != node).collect()
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::{Function, MISMATCH};
    use splitbrain_checkers::notation;
    use splitbrain_drivers::errors::tagged;

    use super::*;

    fn before(operations: &[Operation], end: Time) -> Baseline<'_> {
        within(operations, Time(0)..end)
    }

    /// Three nodes, with three writes to each read. `error` says how a node responds.
    fn history(error: impl Fn(usize, Class, u64) -> Option<&'static str>) -> Vec<Operation> {
        let template = notation::history("0 write@x 1 0..1").operations.remove(0);
        let operation = |step: u64| {
            let node = (step % 3) as usize + 1;
            let class = if step.is_multiple_of(4) { Class::Read } else { Class::Write };
            let error = error(node, class, step);
            Operation {
                node: Some(format!("n{node}").into()),
                f: if class == Class::Read { Function::Read } else { Function::Write },
                invoke: Time(10 * step),
                complete: Some(Time(10 * step + 5)),
                outcome: if error.is_some() { Outcome::Fail } else { Outcome::Ok },
                error: error.map(|it| tagged(it).into()),
                index: step,
                ..template.clone()
            }
        };
        (0..1200).map(operation).collect()
    }

    fn unusable(error: impl Fn(usize, Class, u64) -> Option<&'static str>) -> Option<String> {
        before(&history(error), Time::MAX).unusable()
    }

    #[test]
    fn mostly_errors_are_no_baseline_and_the_most_common_one_is_quoted() {
        let why = unusable(|_, _, step| match step % 10 {
            0..6 => Some("too many clients"),
            6 => Some("timed out"),
            _ => None,
        });
        let expected = "840 of 1,200 operations got no usable response before any fault (most \
                        common error: unavailable: too many clients)";
        assert_eq!(why.as_deref(), Some(expected));
        assert_eq!(unusable(|_, _, step| (step % 10 < 4).then_some("timed out")), None);
    }

    #[test]
    fn refusals_are_responses_only_beside_successes() {
        for error in [MISMATCH, "conflict: lost 10 retries", "409 Conflict", "Deadlock found"] {
            let most = |_, class, step| (class == Class::Write && step % 10 < 9).then_some(error);
            assert_eq!(unusable(most), None, "{error}");
            for refused in [Class::Read, Class::Write] {
                let operations = history(|_, class, _| (class == refused).then_some(error));
                assert!(
                    before(&operations, Time(1_000)).unusable().is_some(),
                    "{refused}: {error}"
                );
            }
        }
    }

    #[test]
    fn a_refusal_is_a_response_only_from_a_follower() {
        for error in ["not leader: ask n1", "READONLY", "307 Temporary Redirect"] {
            assert_eq!(unusable(|node, _, _| (node > 1).then_some(error)), None, "{error}");
            assert!(unusable(|_, _, _| Some(error)).is_some(), "no node leads: {error}");
        }
        for error in ["connection refused", "wrong password", "no primary is reachable"] {
            assert!(unusable(|node, _, _| (node > 1).then_some(error)).is_some(), "{error}");
        }
        let opaque = history(|node, class, _| (node > 1 && class == Class::Write).then_some("500"));
        assert_eq!(before(&opaque, Time::MAX).all.unusable(), 0);
    }

    fn plan(covers_whole_run: bool) -> RunSpec {
        let mut plan = crate::synthetic::consistent().plan;
        plan.decisions.covers_whole_run = covers_whole_run;
        plan
    }

    #[test]
    fn most_reads_must_succeed_except_in_a_stored_run() {
        let reads_failing = |percent: u64| {
            history(move |_, class, step| {
                (class == Class::Read && step / 4 % 100 < percent).then_some("timed out")
            })
        };
        let [half, most, nearly_all] = [50, 70, 99].map(reads_failing);
        let [half, most, nearly_all] = [&half, &most, &nearly_all].map(|it| before(it, Time::MAX));
        let (new, stored) = (plan(true), plan(false));
        assert_eq!(half.failure(&new), None);
        assert!(most.failure(&new).unwrap().starts_with("210 of 300 calls of `read`"));
        assert_eq!((most.failure(&stored), most.warning(&new)), (None, None));
        assert!(most.warning(&stored).unwrap().starts_with("210 of 300 reads"));
        assert!(nearly_all.failure(&stored).unwrap().starts_with("297 of 300 reads"));
        assert_eq!(nearly_all.warning(&stored), None);
    }

    #[test]
    fn a_function_must_get_results_or_refusals() {
        let everywhere: fn(usize) -> bool = |_| true;
        let at_followers: fn(usize) -> bool = |node| node > 1;
        for (error, fails_at, is_usable) in [
            ("raised TypeError", everywhere, false),
            ("timed out", at_followers, false),
            ("raised ReplyError: MOVED 3999 10.77.0.1:6379", at_followers, false),
            ("raised ReplyError: READONLY", everywhere, false),
            ("raised ReplyError: READONLY", at_followers, true),
            ("500", at_followers, true),
            (MISMATCH, everywhere, true),
            ("could not serialize access", everywhere, true),
        ] {
            let is_rare = |step: u64| step % 8 == 1;
            let mut operations =
                history(|node, _, step| (is_rare(step) && fails_at(node)).then_some(error));
            for operation in operations.iter_mut().filter(|it| is_rare(it.index)) {
                operation.f = Function::from_name("release");
                operation.outcome =
                    if operation.error.is_some() { Outcome::Info } else { Outcome::Ok };
            }
            let failure = before(&operations, Time::MAX).failing_group();
            assert_eq!(failure.is_none(), is_usable, "{error}: {failure:?}");
            assert_eq!(before(&operations, Time(100)).failing_group(), None, "{error}");
        }
    }

    #[test]
    fn errors_that_outlast_the_last_heal_are_a_warning() {
        let mut data = crate::synthetic::consistent();
        // Its last healthy phase is from 13 s to 16 s.
        data.phases.truncate(3);
        assert_eq!(lasting_errors(&data), None);
        let healed = data.phases[2].from;
        let writes = data.history.operations.iter_mut().filter(|it| it.f != Function::Read);
        for write in writes.filter(|it| it.invoke >= healed && !it.index.is_multiple_of(20)) {
            (write.outcome, write.error) = (Outcome::Fail, Some("429 slow down".into()));
        }
        let warning = lasting_errors(&data).unwrap();
        assert!(warning.contains("writes got no usable response at the end"), "{warning}");
    }

    #[test]
    fn errors_after_the_first_fault_do_not_count() {
        let operations = history(|_, _, step| (step >= 100).then_some("timed out"));
        assert_eq!(before(&operations, Time(1_000)).unusable(), None);
        assert!(before(&operations, Time::MAX).unusable().is_some());
    }
}
