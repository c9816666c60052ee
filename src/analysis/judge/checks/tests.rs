use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_spec::workload::check::IMPLICIT_CHECKS;

use super::*;

#[test]
fn every_check_that_a_workload_can_request_has_one_entry() {
    let common = [Check::Linearizable, Check::Convergent, Check::Available, Check::Durable];
    let models = registry::CHECKERS.iter().map(|checker| Check::Model(checker.name));
    for check in common.into_iter().chain(models).chain(Level::all().map(Check::Isolation)) {
        let all = CHECKS.into_iter().chain(MODELS.iter());
        assert_eq!(all.filter(|def| def.request == Some(check)).count(), 1, "{check:?}");
    }
}

#[test]
fn workloads_and_reports_use_the_same_names() {
    let requested = CHECKS.into_iter().filter_map(|def| Some((def.name, def.request?)));
    for (name, check) in requested {
        assert_eq!(name, check.as_str());
    }
}

#[test]
fn models_come_first_and_every_run_has_the_server_checks() {
    let checks = [Check::Available, Check::Model("lock"), Check::Durable, Check::Model("bank")];
    let names: Vec<&str> = requested(&checks).iter().map(|def| def.name).collect();
    let always = [
        "crash-free",
        "crash-states",
        "recovers",
        "error-free",
        "client-crash-free",
        "client-recovers",
        "command",
    ];
    let first = ["mutual-exclusion", "bank", "durable", "retained", "available"];
    assert_eq!(names, [&first[..], &always].concat());
}

#[test]
fn a_stored_name_finds_its_role() {
    for def in CHECKS {
        assert_eq!(find(def.name), Some(def));
    }
    for def in MODELS.iter() {
        assert!(find(def.name).unwrap().role.is_model(), "{}", def.name);
    }
    assert_eq!(find("verdict"), None);
}

#[test]
fn only_the_serializable_levels_are_adjectives() {
    for level in Level::all() {
        let is_negated = requested(&[Check::Isolation(level)])[0].label == Label::Negated;
        assert_eq!(is_negated, level.name().ends_with(Level::Serializable.name()), "{level:?}");
    }
}

#[test]
fn every_run_requires_all_evidence_but_observed_writes() {
    for checks in [&[][..], &[Check::Available]] {
        let checks = requested(checks);
        for &evidence in Evidence::ALL {
            let is_required = evidence != Evidence::ObservedWrites;
            assert_eq!(evidence.is_required(&checks), is_required, "{evidence:?}");
        }
    }
}

#[test]
fn every_check_without_a_request_is_implicit() {
    let implicit = CHECKS.iter().filter(|it| it.request.is_none());
    assert_eq!(Vec::from_iter(implicit.map(|it| it.name)), IMPLICIT_CHECKS);
}
