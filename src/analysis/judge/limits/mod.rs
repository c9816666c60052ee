//! Compares the metrics of a run with its limits. A metric that was not measured completely never
//! passes, and one that the harness's own delays explain never fails.

mod delays;
mod downtime;
mod elections;
mod latency;
mod leader;
mod loss;
mod measure;
mod memory;
mod outages;
mod propagation;
mod recovery;
mod scope;
mod shares;
mod staleness;
mod stops;

use std::cmp::Ordering::{self, Equal, Greater, Less};

use delays::Delays;
pub use loss::Loss;
pub use measure::{Measured, measure, measure_limit};
use measure::{bounds, doubt, measure_in};
pub(crate) use memory::NodeMemory;
use scope::Scope;
use serde::{Deserialize, Serialize};
use splitbrain_spec::workload::expect::{Amount, Limit, Quantity, Unit};
use splitbrain_support::text;

use crate::run_data::RunData;
use crate::unknown::{Cause, Doubt};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Held {
    Valid,
    Unknown,
    Invalid,
}

/// A limit with what was measured.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LimitView {
    /// As it was written: `writes-back<2s`.
    pub limit: String,
    pub result: Held,
    /// `1.2 s (writes at n2 after partition 1 healed)`, or why it is unknown.
    pub measured: String,
    /// `1.2 s`, without where it was measured. `None` if the result is unknown.
    #[serde(skip)]
    pub value: Option<String>,
    /// Why it is unknown, if it is.
    #[serde(skip)]
    pub cause: Option<Cause>,
}

impl LimitView {
    /// The measured value, if it violates the limit.
    pub fn violating_value(&self) -> Option<&str> {
        self.value.as_deref().filter(|_| self.result == Held::Invalid)
    }
}

/// A limit that is known to hold or to be violated.
struct Decision {
    result: Held,
    value: String,
    /// Where the value was measured.
    place: Option<String>,
}

/// Measures the limit's metric and compares it with the bound.
pub fn judge(limit: &Limit, run: &RunData) -> LimitView {
    let (judged, remark) = match limit.figure.quantity {
        Quantity::Leader => {
            let decision = |(result, value)| Decision { result, value, place: None };
            (leader::judge(limit, run).map(decision), None)
        }
        _ => {
            let scope = Scope::new(run, &limit.part, limit.figure, limit.stopped);
            (compare(limit, run, &scope), omission(limit, run, &scope))
        }
    };
    let (result, mut measured, value, cause) = match judged {
        Ok(Decision { result, value, place }) => {
            let place = place.map(|it| format!(" ({it})")).unwrap_or_default();
            (result, format!("{value}{place}"), Some(value), None)
        }
        Err(doubt) => (Held::Unknown, format!("unknown: {doubt}"), None, Some(doubt.cause)),
    };
    measured.extend(remark.into_iter().chain(short_timers(limit, run)).map(|it| format!("; {it}")));
    LimitView { limit: limit.text.clone(), result, measured, value, cause }
}

/// The timers that the recipe has shortened, on which a time under faults depends.
fn short_timers(limit: &Limit, run: &RunData) -> Option<String> {
    let is_of_faults = limit.figure.unit == Unit::Duration
        && !run.cluster.windows.is_empty()
        && !limit.omits_faults();
    let timers = run.plan.target.config.deviations.iter().filter(|it| it.is_timer && is_of_faults);
    let timers = Vec::from_iter(timers.map(|it| format!("{}={}", it.label, it.value)));
    (!timers.is_empty()).then(|| format!("with shortened timers ({})", timers.join(", ")))
}

/// What the limit leaves out, although its name suggests that it counts.
fn omission(limit: &Limit, run: &RunData, scope: &Scope) -> Option<String> {
    if limit.figure.quantity == Quantity::Downtime {
        return downtime::omission(run, scope);
    }
    if run.cluster.windows.is_empty() || !limit.figure.may_count_stopped() || limit.omits_faults() {
        return None;
    }
    let left_out = match limit.figure.quantity {
        Quantity::Errors => shares::left_out(run, scope),
        _ => stops::left_out(run, scope),
    };
    let requests = text::count(left_out, "request", "requests");
    (left_out > 0).then(|| format!("{requests} to stopped nodes left out (see `with-stopped`)"))
}

fn compare(limit: &Limit, run: &RunData, scope: &Scope) -> Result<Decision, Doubt> {
    let measured = measure_in(limit.figure, run, scope, limit.window(), &Delays::default())?;
    let value = measured.show(limit.figure);
    let Measured { amount, place, open } = measured;
    let lowered = || {
        let rate = run.plan.lowered_rate().filter(|_| limit.figure.quantity.depends_on_load());
        Some(Cause::LoweredRate.doubt(rate?))
    };
    let open = open.or_else(|| doubt(run)).or_else(lowered);
    let result = held(limit, amount.cmp(&limit.bound), open.is_some());
    let objection = match result {
        Held::Valid => imprecision(limit, run, amount),
        Held::Invalid => {
            imprecision(limit, run, amount).or_else(|| excuse(limit, run, scope, amount))
        }
        Held::Unknown => open,
    };
    let Some(doubt) = objection else { return Ok(Decision { result, value, place: Some(place) }) };
    let message = format!("{} ({place}), but {doubt}", amount.show(limit.figure.unit));
    Err(Doubt { message, ..doubt })
}

/// A value on the other side of the limit that the history allows too.
fn imprecision(limit: &Limit, run: &RunData, amount: Amount) -> Option<Doubt> {
    let (all, cause) = bounds(limit, run, &Delays::default())?;
    let other = all.into_iter().find(|it| limit.allows(*it) != limit.allows(amount))?;
    Some(cause.doubt(format!("it can be {}", other.show(limit.figure.unit))))
}

/// Why this violating amount may not be the system's fault.
fn excuse(limit: &Limit, run: &RunData, scope: &Scope, amount: Amount) -> Option<Doubt> {
    let delays = Delays::of(run);
    let cause = delays.cause()?;
    let mut all = bounds(limit, run, &delays).map_or(Vec::new(), |it| it.0);
    all.push(measure_in(limit.figure, run, scope, limit.window(), &delays).ok()?.amount);
    let mut others =
        all.iter().map(|it| it.cmp(&limit.bound)).filter(|it| *it != amount.cmp(&limit.bound));
    let could_hold = others.any(|it| held(limit, it, true) != Held::Invalid);
    could_hold.then(|| Cause::BusyHost.doubt(format!("{cause}, which can explain it")))
}

/// `is_open`: what is not known can only be worse than what was measured.
fn held(limit: &Limit, measured: Ordering, is_open: bool) -> Held {
    let worst = limit.figure.worse;
    let possible: &[Ordering] = match measured {
        measured if !is_open || measured == worst => &[measured],
        Equal => &[Equal, worst],
        _ => &[Less, Equal, Greater],
    };
    let allowed = possible.iter().filter(|ordering| limit.comparison.allows(**ordering)).count();
    match allowed {
        0 => Held::Invalid,
        all if all == possible.len() => Held::Valid,
        _ => Held::Unknown,
    }
}

#[cfg(test)]
mod tests {
    mod seeded;
    mod stopped;

    use std::time::Duration;

    use splitbrain_checkers::availability::{self, FirstSuccess, Level, Period};
    use splitbrain_checkers::finding::Validity;
    use splitbrain_checkers::history::{Operation, Outcome, Time};
    use splitbrain_faults::NetworkRecord;
    use splitbrain_support::pulse::Overload;

    use super::*;
    use crate::synthetic;

    fn judged(limit: &str, run: &RunData) -> (Held, String) {
        let LimitView { result, measured, .. } = judge(&limit.parse().unwrap(), &run.clone());
        (result, measured)
    }

    #[test]
    fn limits_are_compared_with_what_was_measured() {
        let run = synthetic::with_a_retired_key(synthetic::stale_reads());
        for (limit, result, part) in [
            ("writes-back<2s", Held::Valid, "231 ms (writes at n1 after partition 1 healed)"),
            ("writes-back<200ms", Held::Invalid, "231 ms"),
            ("writes-back(n2)<200ms", Held::Valid, "2 ms"),
            ("reads-back(minority)<200ms", Held::Valid, "reads at n1"),
            ("available>=99%", Held::Invalid, "0 % (n1 answered 0 of 612 writes in partition 1)"),
            ("available(reads)>=99.9%", Held::Valid, "100 %"),
            ("available(majority)>=99.9%", Held::Valid, "100 %"),
            ("available(minority,writes)=0%", Held::Valid, "0 %"),
            ("failover<1s", Held::Valid, "3 ms"),
            ("uptime(reads)>=99.5%", Held::Valid, "100 %"),
            (
                "p95(n3,before-faults)<10ms",
                Held::Valid,
                "7.4 ms (writes at n3 before the first fault)",
            ),
            ("p50(n3)<10ms", Held::Valid, "(writes at n3 in the whole run)"),
            ("lost=0", Held::Valid, "0 (of 812 acknowledged writes)"),
            ("agreed<1s", Held::Valid, "412 ms"),
            ("stale<1%", Held::Invalid, "of"),
            ("stale-by<1ms", Held::Invalid, "overwritten at"),
        ] {
            let (held, measured) = judged(limit, &run);
            assert_eq!(held, result, "{limit}: {measured}");
            assert!(measured.contains(part), "{limit}: {measured}");
        }
        let lossy = synthetic::lost_writes();
        assert_eq!(judged("lost=0", &lossy).0, Held::Invalid);
        assert_eq!(judged("lost<=3", &lossy).0, Held::Unknown, "some keys had not settled");
        assert_eq!(judged("agreed<1s", &lossy).0, Held::Invalid);
    }

    #[test]
    fn no_limit_on_loss_holds_while_the_replicas_differ() {
        let mut run = synthetic::with_a_retired_key(synthetic::stale_reads());
        let reason = "the nodes disagree on the final value of 2 keys".into();
        let mut durable = run.findings[0].finding.clone();
        (durable.check, durable.validity) = ("durable".into(), Validity::Unknown { reason });
        run.findings.insert(0, synthetic::result(durable));
        run.findings[0].cause = Some(Cause::Anomaly);
        for limit in ["lost=0", "loss-window<1s"] {
            assert_eq!(judged(limit, &run).0, Held::Unknown, "{limit}");
        }
        run.plan.workload.tolerance.diverges = Some(splitbrain_spec::Diverges::Always(true));
        assert_eq!(judged("lost=0", &run).0, Held::Valid);
    }

    #[test]
    fn staleness_can_be_limited_at_one_node() {
        let mut run = synthetic::stale_reads();
        run.history = splitbrain_checkers::notation::history(
            "0 write@x 1 0..10
             0 write@x 2 20..30
             1 read@x -> 2 40..50
             2 read@x -> 1 2000000000..2000000010",
        );
        for (operation, node) in run.history.operations.iter_mut().zip(["n1", "n1", "n2", "n3"]) {
            operation.node = Some(node.into());
        }
        for (limit, expected) in [
            ("stale-by(n2)<1s", Held::Valid),
            ("stale-by(n3)<1s", Held::Invalid),
            ("stale-by(n3)<3s", Held::Valid),
            ("stale-by(n1)<1s", Held::Unknown),
            ("stale(n2,n3)<=50%", Held::Valid),
            ("stale(n3)<=50%", Held::Invalid),
            ("versions-behind(n2)=0", Held::Valid),
            ("versions-behind(n3)=0", Held::Invalid),
        ] {
            let (held, measured) = judged(limit, &run);
            assert_eq!(held, expected, "{limit}: {measured}");
        }
    }

    #[test]
    fn failover_ignores_a_killed_node_but_not_the_survivors() {
        let mut run = synthetic::stale_reads();
        run.availability.recoveries.retain(|it| it.partition == 0);
        for recovery in run.availability.recoveries.iter_mut().filter(|it| &*it.node == "n2") {
            recovery.after_cut = FirstSuccess::Never { attempted: 12 };
        }
        let mut kill = crate::synthetic::cost::slow(0, 5);
        (kill.fault, kill.began) = ("kill".into(), run.cluster.windows[0].began);
        run.cluster.faults.push(kill);
        for (killed, expected) in [
            (vec!["n2"], Held::Valid),
            (vec!["n3"], Held::Invalid),
            (vec!["n2", "n3"], Held::Unknown),
        ] {
            run.cluster.faults[0].nodes = killed.iter().map(|&node| node.into()).collect();
            assert_eq!(judged("failover<1s", &run).0, expected, "{killed:?}");
        }
    }

    fn with_real_windows() -> RunData {
        changed(|_| {})
    }

    fn changed(change: impl FnMut(&mut Operation)) -> RunData {
        let mut run = synthetic::consistent();
        run.history.operations.iter_mut().for_each(change);
        let (nodes, settings) = (run.plan.target.nodes.database_names(), Default::default());
        run.availability =
            availability::check(&run.history, &run.cluster.windows, &nodes, &settings).0;
        run
    }

    #[test]
    fn a_latency_limit_covers_the_window_that_it_names() {
        let mut run = with_real_windows();
        let heal = run.cluster.windows[0].heal_commanded;
        let later = run.history.operations.iter_mut().filter(|it| it.invoke >= heal);
        for operation in later.filter(|it| it.answered()) {
            operation.complete = Some(operation.invoke + Duration::from_millis(600));
        }
        for (limit, result, place) in [
            ("p95(reads)<100ms", Held::Invalid, "in the whole run"),
            ("p95(reads,before-faults)<100ms", Held::Valid, "before the first fault"),
            ("p95(n3,whole-run)<100ms", Held::Invalid, "in the whole run"),
            ("p50(n3,after-recovery)<100ms", Held::Invalid, "after recovery"),
            ("p50(n3,after-recovery)<1s", Held::Valid, "after recovery"),
            ("p50(majority,during-faults)<1s", Held::Valid, "during faults"),
        ] {
            let (held, measured) = judged(limit, &run);
            assert!(held == result && measured.contains(place), "{limit}: {measured}");
        }
    }

    #[test]
    fn a_lowered_rate_lets_no_limit_pass_that_depends_on_the_load() {
        let mut run = synthetic::with_a_retired_key(synthetic::stale_reads());
        run.plan.workload.load.policy = splitbrain_spec::RatePolicy::LoweredFrom(500.0);
        let (held, measured) = judged("p95(n3)<10ms", &run);
        assert!(held == Held::Unknown && measured.contains("rate was lowered"), "{measured}");
        assert_eq!(judged("p95(n3)<1ms", &run).0, Held::Invalid);
        assert_eq!(judged("lost=0", &run).0, Held::Valid);
    }

    #[test]
    fn timeouts_count_in_a_latency_window() {
        let mut run = with_real_windows();
        let (heal, timeout) = (run.cluster.windows[0].heal_commanded, run.plan.workload.timeout);
        for operation in run.history.operations.iter_mut().filter(|it| it.invoke >= heal) {
            (operation.outcome, operation.complete) =
                (Outcome::Info, Some(operation.invoke + timeout));
        }
        assert_eq!(judged("p95(n3,whole-run)<100ms", &run).0, Held::Invalid);
        assert_eq!(judged("p95(n3,whole-run)<1min", &run).0, Held::Unknown);
    }

    #[test]
    fn what_was_not_measured_never_passes_and_a_limit_that_broke_stays_broken() {
        let mut run = synthetic::with_a_retired_key(synthetic::stale_reads());
        run.incomplete = Some("the run was killed".into());
        let (held, measured) = judged("lost=0", &run);
        assert_eq!((held, measured.ends_with("but the run was killed")), (Held::Unknown, true));
        assert_eq!(judged("writes-back<200ms", &run).0, Held::Invalid);
        assert_eq!(judged("writes-back>200ms", &run).0, Held::Valid, "it only gets longer");
        run.incomplete = None;

        // It came back too late to be seen: longer than the two seconds that were watched.
        run.availability.recoveries[2].after_heal = FirstSuccess::Never { attempted: 12 };
        assert_eq!(judged("writes-back<1s", &run).0, Held::Invalid);
        assert!(judged("writes-back<1s", &run).1.starts_with("≥ "));
        assert_eq!(judged("writes-back<5s", &run).0, Held::Unknown);
        run.availability.recoveries[2].after_heal = FirstSuccess::NotExercised;
        assert_eq!(judged("writes-back<5s", &run).0, Held::Unknown);

        let rows = run.availability.rows.iter_mut();
        for row in rows.filter(|row| matches!(row.period, Period::Cut { .. })) {
            (row.answered.answered, row.answered.attempted, row.level) = (40, 40, Level::TooFew);
        }
        let (held, measured) = judged("available>=99%", &run);
        assert_eq!(
            (held, measured.ends_with("too few operations")),
            (Held::Unknown, true),
            "{measured}"
        );
        run.cluster.windows.clear();
        assert_eq!(judged("available>=99%", &run).0, Held::Unknown);
        run.convergence = None;
        run.promises = None;
        let run = synthetic::decided(run);
        for limit in ["lost=0", "agreed<5s", "stale<1%", "versions-behind=0", "failover<1s"] {
            assert_eq!(judged(limit, &run).0, Held::Unknown, "{limit}");
        }
    }

    fn second(number: u64) -> Time {
        Time(number * 1_000_000_000)
    }

    /// The node also fails in these seconds. n1 is isolated from 5 to 13 s, and n3 from 16 to 24 s.
    fn down(node: &str, from: u64, to: u64) -> RunData {
        changed(|it| {
            if it.node.as_deref() == Some(node) && (second(from)..second(to)).contains(&it.due()) {
                (it.outcome, it.error) = (Outcome::Fail, Some("refused".into()));
            }
        })
    }

    fn overloaded(mut run: RunData, from: u64, to: u64, gap_ms: u64) -> RunData {
        let longest_gap = Duration::from_millis(gap_ms);
        run.measurements.overloads =
            vec![Overload { from: second(from), to: second(to), longest_gap }];
        run
    }

    #[test]
    fn an_outage_without_an_observed_end_is_a_lower_bound() {
        let (ended, ongoing) = (down("n2", 1, 3), down("n2", 22, 99));
        for limit in ["outage(n2)<1min", "uptime(n2)>=10%"] {
            assert_eq!(judged(limit, &ended).0, Held::Valid, "{limit}");
            assert_eq!(judged(limit, &ongoing).0, Held::Unknown, "{limit}");
        }
        assert_eq!(judged("outage(n2,reads)<1s", &ongoing).0, Held::Invalid);
        assert_eq!(judged("outage(n1)<1min", &ongoing).0, Held::Valid);
        let (held, measured) = judged("outage(n1)<1min", &down("n1", 2, 6));
        assert!(held == Held::Unknown && measured.contains("into partition 1"), "{measured}");
    }

    #[test]
    fn every_request_counts_for_at_least_the_time_that_it_waited() {
        for (error, waited_ms, expected) in [
            ("timed out", Some(1_000), Held::Invalid),
            ("", None, Held::Invalid),
            ("timed out: 504 Gateway Timeout", Some(300), Held::Unknown),
            ("refused", Some(600), Held::Invalid),
            ("refused", Some(1), Held::Valid),
        ] {
            let run = changed(|it| {
                if it.due() < second(1) {
                    (it.outcome, it.error) = (Outcome::Info, Some(error.into()));
                    it.complete = waited_ms.map(|ms| it.invoke + Duration::from_millis(ms));
                }
            });
            assert_eq!(judged("p95(before-faults)<500ms", &run).0, expected, "{error}");
            assert_eq!(judged("p50(before-faults)<500ms", &run).0, Held::Valid, "{error}");
        }
    }

    #[test]
    fn an_overload_excuses_only_what_its_time_and_size_explain() {
        let slow = changed(|it| {
            if it.due() < second(1) {
                it.complete = Some(it.invoke + Duration::from_millis(400));
            }
        });
        for (limit, run) in [
            ("p95(before-faults)<100ms", slow),
            ("outage(n2,reads)<1s", down("n2", 1, 3)),
            ("uptime(n2,reads)>=99%", down("n2", 1, 3)),
            ("available(n2,reads)>=99%", down("n2", 7, 9)),
            ("failover(n2,reads)<1s", down("n2", 5, 8)),
        ] {
            let with = |from, to, gap| judged(limit, &overloaded(run.clone(), from, to, gap)).0;
            assert_eq!(judged(limit, &run).0, Held::Invalid, "{limit}");
            assert_eq!(with(0, 10, 300), Held::Unknown, "{limit}");
            assert_eq!(with(0, 10, 20), Held::Invalid, "{limit}: too slight");
            assert_eq!(with(17, 20, 300), Held::Invalid, "{limit}: at another time");
        }
    }

    #[test]
    fn a_stores_own_latency_is_no_delay_of_the_host() {
        let mut run = overloaded(down("n2", 5, 9), 0, 99, 12);
        let early = run
            .history
            .operations
            .iter_mut()
            .filter(|it| (second(1)..second(4)).contains(&it.due()));
        early.for_each(|it| it.complete = Some(it.invoke + Duration::from_millis(250)));
        assert_eq!(judged("failover(n2,reads)<1s", &run).0, Held::Invalid);
    }

    #[test]
    fn no_overload_changes_a_pass_or_excuses_a_safety_violation() {
        let stale =
            overloaded(synthetic::with_a_retired_key(synthetic::stale_reads()), 0, 99, 9_000);
        assert_eq!(judged("p95<1s", &stale).0, Held::Valid);
        for limit in ["stale=0%", "versions-behind=0", "p50<1us"] {
            assert_eq!(judged(limit, &stale).0, Held::Invalid, "{limit}");
        }
        let lossy = overloaded(synthetic::lost_writes(), 0, 99, 9_000);
        assert_eq!(judged("lost=0", &lossy).0, Held::Invalid);
    }

    #[test]
    fn links_that_were_slower_than_requested_excuse_their_excess() {
        let mut run = synthetic::stale_reads();
        let one_way_at_most = Some(Duration::from_millis(10));
        run.measurements.network = Some(NetworkRecord { one_way_at_most, ..Default::default() });
        let (held, measured) = judged("writes-back<200ms", &run);
        assert!(held == Held::Unknown && measured.contains("links were slower"), "{measured}");
        assert_eq!(judged("writes-back<100ms", &run).0, Held::Invalid);
    }
}
