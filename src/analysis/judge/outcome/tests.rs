//! Which runs pass. `conclude::tests` checks that every output agrees.

use Status::{Fail, Pass, Unknown};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_spec::{Check, fail_fast};

use super::*;
use crate::judge::checks::CheckResult;
use crate::judge::limits::LimitView;
use crate::synthetic;

fn expecting(mut data: RunData, kind: Kind, expected: &[Kind]) -> RunData {
    data.verdict.kind = kind;
    data.plan.workload.expect =
        expected.iter().map(|&it| expect::Expectation::Verdict(it)).collect();
    data
}

fn status(data: &RunData) -> Status {
    let outcome = crate::synthetic::outcome(data);
    assert_eq!(outcome.reasons.is_empty(), outcome.status == Pass, "{outcome:?}");
    outcome.status
}

fn violated(check: &str) -> CheckResult {
    let (operations, arrows) = Default::default();
    let witness = Box::new(Witness { sentence: "seen".into(), operations, arrows, instead: None });
    let (check, summary) = (check.into(), "3 times".into());
    let validity = Validity::Invalid { witness };
    synthetic::result(Finding {
        check,
        validity,
        summary,
        operations: 9,
        violations: 3,
        keys: Vec::new(),
    })
}

#[test]
fn verdicts_and_expectations() {
    use Kind::{AP, CP, Inconclusive, Mixed};
    let (consistent, stale) = (synthetic::consistent(), synthetic::stale_reads());
    for (data, kind, expected, wanted) in [
        (&consistent, CP, &[][..], Pass),
        (&consistent, CP, &[AP], Fail),
        (&consistent, CP, &[AP, CP], Pass),
        (&consistent, Inconclusive, &[CP], Unknown),
        (&consistent, Inconclusive, &[Inconclusive], Pass),
        (&stale, Inconclusive, &[Inconclusive], Fail),
        (&stale, Inconclusive, &[CP], Fail),
        (&stale, Inconclusive, &[CP, AP], Unknown),
        (&stale, Mixed, &[], Fail),
        (&stale, Mixed, &[AP], Fail),
        (&stale, Mixed, &[Mixed], Pass),
    ] {
        let mut data = expecting(data.clone(), kind, expected);
        assert_eq!(status(&data), wanted, "{kind}, expected {expected:?}");
        let mut incomplete = data.clone();
        incomplete.incomplete = Some("the run was killed".into());
        assert_eq!(status(&incomplete), wanted.max(Unknown), "{kind}, expected {expected:?}");
        let mut unverified = data.clone();
        unverified.unverified = vec!["probes crossed it".into()];
        assert_eq!(status(&unverified), wanted.max(Unknown), "{kind}, expected {expected:?}");
        for (result, with) in [(Held::Unknown, Unknown), (Held::Invalid, Fail)] {
            let (limit, measured) = ("lost=0".to_string(), String::new());
            data.limits = vec![LimitView { limit, result, measured, value: None, cause: None }];
            assert_eq!(status(&data), wanted.max(with), "{kind}, expected {expected:?}");
        }
    }
}

#[test]
fn a_weak_verdict_excuses_only_what_it_implies() {
    for kind in Kind::ALL {
        let implied = ["linearizable", "sequential"];
        let others = [
            "durable",
            "causal",
            "read-your-writes",
            "set-full",
            "crash-free",
            "recovers",
            "error-free",
        ];
        for check in implied.into_iter().chain(others) {
            let mut data = expecting(synthetic::consistent(), kind, &[kind]);
            data.findings.push(violated(check));
            let is_excused =
                [Kind::AP, Kind::Mixed, Kind::Neither].contains(&kind) && implied.contains(&check);
            assert_eq!(status(&data), if is_excused { Pass } else { Fail }, "{kind}, {check}");
        }
    }
}

#[test]
fn a_loss_must_be_allowed_by_name_unless_it_is_a_conflict() {
    let judged = |(expect, check, loses): (&str, Check, bool), is_conflict: bool| {
        let mut data = synthetic::consistent();
        data.findings.retain(|it| it.role() != Role::Availability);
        data.findings.push(violated("durable"));
        (data.durability.lost, data.durability.lost_writes) = (1, vec![7]);
        data.durability.conflicts.extend(is_conflict.then_some(7));
        let workload = &mut data.plan.workload;
        (workload.checks, workload.tolerance.loses) = (vec![check], Some(loses));
        workload.expect.extend(expect.parse::<Expectation>());
        workload.tolerance.assume = expect.parse().ok();
        data.verdict.kind = expect.parse().unwrap_or(Kind::CP);
        status(&data)
    };
    let strong = Check::Linearizable;
    for (workload, of_loss, of_conflict) in [
        (("", strong, false), Fail, Fail),
        (("", Check::Convergent, false), Fail, Fail),
        (("lost=0", strong, false), Fail, Fail),
        (("AP", strong, false), Fail, Pass),
        (("neither", strong, false), Fail, Pass),
        (("stale-by<2s", strong, false), Fail, Pass),
        (("", Check::EVENTUAL, false), Fail, Pass),
        (("", Check::Model("read-your-writes"), false), Fail, Pass),
        (("lost<5", strong, false), Pass, Pass),
        (("loss-window<1s", strong, false), Pass, Pass),
        (("", strong, true), Pass, Pass),
    ] {
        assert_eq!(
            [false, true].map(|it| judged(workload, it)),
            [of_loss, of_conflict],
            "{workload:?}"
        );
    }
}

#[test]
fn an_allowed_loss_allows_no_stale_read_in_a_run_without_one() {
    let mut data = synthetic::stale_reads();
    data.plan.workload.tolerance.loses = Some(true);
    assert_eq!(status(&data), Fail);
    data.durability.lost = 1;
    assert_eq!(status(&data), Pass);
}

#[test]
fn a_cap_verdict_is_needed_only_if_it_was_asked_for() {
    let mut data = expecting(synthetic::consistent(), Kind::Inconclusive, &[]);
    data.plan.workload.checks = vec![Check::Linearizable, Check::Convergent, Check::Available];
    assert_eq!(status(&data), Unknown);
    data.plan.workload.checks.pop();
    data.findings.pop();
    assert_eq!(status(&data), Pass);
    data.findings[0].validity = Validity::Unknown { reason: "too few".into() };
    assert_eq!(status(&data), Unknown);
}

#[test]
fn a_measurement_passes_with_stale_reads_but_not_with_a_crash_or_without_a_result() {
    let mut data = synthetic::distant();
    data.findings[0] = violated("linearizable");
    assert_eq!(status(&data), Pass);
    assert_eq!(status(&RunData { purpose: Purpose::Test, ..data.clone() }), Fail);
    assert_eq!(status(&RunData { cost: None, ..data.clone() }), Unknown);
    data.findings.push(violated("crash-free"));
    assert_eq!(status(&data), Fail);
}

#[test]
fn the_most_severe_violation_is_the_headline() {
    let mut data = synthetic::stale_reads();
    data.unverified = vec!["probes crossed it".into()];
    assert!(crate::synthetic::outcome(&data).headline.starts_with("not linearizable: "));
    data.findings.push(violated("durable"));
    assert_eq!(crate::synthetic::outcome(&data).headline, "at least 3 acknowledged writes lost");
    data.plan.workload.promise = Some("no ticket is sold twice".into());
    assert_eq!(
        crate::synthetic::outcome(&data).headline,
        "invariant violated: \"no ticket is sold twice\" does not hold"
    );
}

#[test]
fn cp_and_ap_stay_in_the_headline() {
    assert_eq!(
        synthetic::lost_writes().outcome.headline,
        "at least 3 acknowledged writes lost (behaved AP)"
    );
    assert!(synthetic::consistent().outcome.headline.starts_with("CP, no violations in "));
}

#[test]
fn an_anomaly_names_the_configured_level_and_attributes_no_promise() {
    let mut data = expecting(synthetic::consistent(), Kind::Inconclusive, &[]);
    data.isolation = Some(crate::synthetic::isolation::write_skew());
    data.scope.settings.insert("isolation".into(), "read-committed".into());
    let level = splitbrain_checkers::transactions::Level::Serializable;
    data.plan.workload.checks = vec![Check::Isolation(level)];
    data.findings =
        vec![CheckResult { def: checks::select(&data.plan)[0], ..violated("serializable") }];
    let said = format!("{}: {}", data.subject(), crate::synthetic::outcome(&data).headline);
    assert_eq!(said, "etcd 3.4.23 (isolation=read-committed): not serializable: 3 times");
}

#[test]
fn a_verdict_is_required_only_if_the_workload_asks_for_it() {
    let mut data = expecting(synthetic::consistent(), Kind::Inconclusive, &[]);
    let available = data.findings.iter_mut().find(|it| it.role() == Role::Availability).unwrap();
    available.validity = Validity::Unknown { reason: "too few operations".into() };
    assert_eq!(status(&data), Unknown);
    data.plan.decisions.advisory_available = true;
    assert_eq!(status(&data), Pass);
    assert_eq!(status(&expecting(data.clone(), Kind::Inconclusive, &[Kind::CP])), Unknown);
    data.unverified = vec!["it may have been bypassed".into()];
    assert_eq!(status(&data), Unknown);
}

#[test]
fn fail_fast_is_armed_exactly_if_the_outcome_does_not_excuse_a_violation() {
    for kind in Kind::ALL {
        let mut data = synthetic::stale_reads();
        data.plan.workload.expect = vec![Expectation::Verdict(kind)];
        assert!(!fail_fast::is_armed(&data.plan));
        fail_fast::enable(&mut data.plan).unwrap();
        let is_excused = synthetic::outcome(&data).excuse("linearizable").is_some();
        assert_eq!(fail_fast::is_armed(&data.plan), !is_excused, "{kind}");
    }
}
