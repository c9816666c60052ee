//! The baseline network, and the limits on elections, messages and propagation.

use splitbrain_spec::{Check, WorkloadSpec};

use super::*;
use crate::output::workload_file::workload_yaml;

const REGIONS: &str = "link: { regions: [virginia, frankfurt, tokyo] }";

fn planned(phases: &str, more: &str) -> WorkloadSpec {
    let workload =
        format!("type: register\nphases: [{{ healthy: 3s }}, {phases}, {{ settle: 9s }}]\n{more}");
    good(&workload, TARGET, &[], None).workload
}

fn beside(fault: &str) -> String {
    format!("{{ faults: [{{ {REGIONS} }}, {{ {fault} }}], for: 15s }}")
}

fn with_flags(workload: &str, latency: Option<&str>, expect: &[&str]) -> Result<RunSpec, String> {
    let request = RunRequest {
        workload: workload.into(),
        target: "store".into(),
        overrides: splitbrain_spec::Overrides {
            latency: latency.map(Into::into),
            ..Default::default()
        },
        expect: expect.iter().map(ToString::to_string).collect(),
        ..RunRequest::default()
    };
    load_spec(&request, &registry(&[("store", TARGET)])).map_err(|errors| errors.to_string())
}

#[test]
fn regions_beside_a_partition_are_the_baseline_network() {
    let phases = format!("{{ {REGIONS}, for: 2s }}, {}", beside("partition: { isolate: leader }"));
    let workload = planned(&phases, "expect: [CP]");
    assert_eq!(workload.network.to_string(), "regions [virginia, frankfurt, tokyo]");
    assert_eq!(
        (splitbrain_spec::cap_phases(&workload.phases), workload.faults().count()),
        (vec![2], 1)
    );
    assert!(workload.checks.contains(&Check::Available) && workload.needs().links);
    let written = workload_yaml(&workload, &"store".into(), &[], "");
    assert_eq!(good(&written, TARGET, &[], None).workload.network, workload.network);
}

#[test]
fn regions_beside_a_partition_have_the_default_checks_of_a_partition() {
    let phase = beside("partition: { isolate: n3 }");
    let plain = planned("{ partition: { isolate: n3 }, for: 15s }", "");
    let lifted = planned(&phase, "");
    assert!(lifted.checks.contains(&Check::Available));
    assert_eq!(lifted.phases[1].longest(), plain.phases[1].longest());
    let with_kill = planned(&format!("{phase}, {{ kill: n1, for: 3s }}"), "");
    for workload in [with_kill, planned(&phase, "routing: failover")] {
        assert!(!workload.checks.contains(&Check::Available));
    }
    let limited =
        format!("type: register\nphases: [{{ healthy: 3s }}, {phase}]\nexpect: [CP, p95<1s]");
    let errors = load_texts(&limited, TARGET, &[], None).unwrap_err().to_string();
    assert!(errors.contains("`network:`"), "{errors}");
}

#[test]
fn a_guessed_fault_gets_one_error_with_the_right_form() {
    let errors = |fault: &str| {
        let request = RunRequest {
            workload: "register".into(),
            target: "store".into(),
            fault: vec![fault.into()],
            ..RunRequest::default()
        };
        load_spec(&request, &registry(&[("store", TARGET)])).unwrap_err().to_string()
    };
    for (fault, hint) in [
        ("kill,pause", "--fault kill --fault pause"),
        ("link: { loss: 0.1 }", "`10%` or `0.1%`"),
        ("link: { lag: 5ms }", "`delay`"),
        ("load: { ram: 50% }", "`memory`"),
    ] {
        let errors = errors(fault);
        assert!(errors.contains(hint) && !errors.contains("requires"), "{errors}");
    }
    let errors = load_texts(WORKLOAD, &format!("primary: n1\n{TARGET}"), &[], None).unwrap_err();
    assert!(errors.to_string().contains("COMMAND"), "{errors}");
}

#[test]
fn other_uses_of_regions_stay_faults() {
    let partition = beside("partition: { isolate: n3 }");
    for (phases, more) in [
        (format!("{{ {REGIONS}, for: 2s }}"), ""),
        (beside("kill: n3"), ""),
        (format!("{partition}, {{ link: {{ regions: [tokyo, seoul] }}, for: 2s }}"), ""),
        (partition.replace("tokyo]", "tokyo], loss: 1%"), ""),
        (partition, "expect: [p95<50ms]"),
    ] {
        let workload = planned(&phases, more);
        assert!(
            workload.network.is_empty() && workload.faults().any(|it| it.is_link()),
            "{phases}"
        );
    }
}

#[test]
fn latency_sets_the_delay_and_is_part_of_the_command() {
    for (latency, network) in [("100", "delay 100ms"), ("1s", "delay 1s"), ("0", "")] {
        let plan = with_flags("register", Some(latency), &["CP"]).unwrap();
        assert_eq!(plan.workload.network.to_string(), network);
        assert!(plan.request.command(1).contains(&format!("--latency {latency} ")));
    }
    let both = with_flags("regions-partition", Some("5"), &[]).unwrap().workload.network;
    assert!(both.to_string().starts_with("delay 5ms, regions"), "{both}");
    for latency in ["soon", "-5", "1h"] {
        assert!(with_flags("register", Some(latency), &[]).unwrap_err().contains("--latency"));
    }
}

#[test]
fn an_invalid_network_is_rejected() {
    for (network, expected) in [
        ("{ regions: [virginia, atlantis] }", "no region `atlantis`"),
        ("{ loss: 1% }", "`loss`"),
        ("{ jitter: 5ms }", "greater than `delay`"),
    ] {
        let workload = format!("type: register\nnetwork: {network}\nphases: [{{ healthy: 3s }}]");
        let errors = load_texts(&workload, TARGET, &[], None).unwrap_err().to_string();
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn a_limit_that_cannot_be_measured_is_rejected() {
    assert!(with_flags("register", None, &["elections<=1"]).is_ok());
    assert!(with_flags("broadcast", None, &["propagation-max<1s"]).is_ok());
    for (workload, limit, expected) in [
        ("register", "messages-per-op<2.5", "--node PROGRAM"),
        ("register", "propagation-p50<1s", "use `broadcast`"),
        ("set", "propagation-max<1s", "use `broadcast`"),
    ] {
        assert!(with_flags(workload, None, &[limit]).unwrap_err().contains(expected), "{limit}");
    }
    let workload = "type: register\nphases: [{ healthy: 3s }]\nexpect: [elections=0]";
    let errors = load_texts(workload, &format!("primary: false\n{TARGET}"), &[], None).unwrap_err();
    assert!(errors.to_string().contains("reports its leader"), "{errors}");
}
