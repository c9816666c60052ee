//! A plan is read back from `plan.yaml` as it was written.

use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{
    NodeRole, NodeSpec, Origin, PypiPackage, RunRequest, RunSpec, Service, TargetSource, fail_fast,
};

use super::with;
use crate::load_with_command;
use crate::plan_file::{parse, to_yaml};
use crate::tests::built_ins::with_registry;

fn planned(workload: &str, target: &str, faults: &[&str]) -> Option<RunSpec> {
    let request = RunRequest {
        workload: workload.into(),
        target: target.into(),
        fault: faults.iter().map(ToString::to_string).collect(),
        seed: Some(1),
        ..RunRequest::default()
    };
    with_registry(|registry| Ok(load_with_command(&request, registry, None).ok())).unwrap()
}

#[track_caller]
pub(crate) fn assert_round_trip(spec: &RunSpec) {
    let text = to_yaml(spec).unwrap();
    assert_eq!(decoded(&text), *spec, "{text}");
}

/// Without validation, so that a test may combine any fields.
fn decoded(text: &str) -> RunSpec {
    let mut spec: RunSpec = serde_yaml::from_str(text).unwrap_or_else(|it| panic!("{it}\n{text}"));
    crate::migrate::take_reserved(&mut spec.target.driver_config);
    spec
}

#[test]
fn a_stored_plan_does_not_depend_on_the_name_of_its_workload() {
    let names = ["register", "kill", "audit/kill-leader@every-node", "findings/etcd-locks"];
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/compat/workloads/partitions.yaml");
    for name in names.into_iter().chain([file]) {
        let mut spec = planned(name, "reference", &[]).unwrap();
        let mut stored: serde_json::Value = serde_yaml::from_str(&to_yaml(&spec).unwrap()).unwrap();
        let results = |it: &RunSpec| (it.adapts_rate(), it.decisions.tracks_loss, it.adaptation());
        let expected = results(&spec);
        for other in names.into_iter().chain([file]) {
            stored["request"]["workload"] = other.into();
            spec.request.workload = other.into();
            let renamed = parse("plan.yaml", &stored.to_string()).unwrap();
            assert_eq!(renamed, spec);
            assert_eq!(results(&renamed), expected, "{name} as {other}");
        }
    }
}

#[test]
fn roles_services_and_a_missing_driver_survive() {
    let mut spec = planned("register", "reference", &[]).unwrap();
    for first in [NodeRole::Database, NodeRole::Supporting] {
        let roles = [first, NodeRole::Supporting, NodeRole::Job];
        let node = |(node, role): (&NodeSpec, NodeRole)| {
            let service = Service { ports: vec![80], ..Service::new("web", 2) };
            NodeSpec { role, service: Some(service), ..node.clone() }
        };
        spec.target.nodes = spec.target.nodes.all().iter().zip(roles).map(node).collect();
        spec.target.driver.take_if(|_| first != NodeRole::Database);
        assert_round_trip(&spec);
    }
}

#[test]
fn loads_commands_types_and_needs_survive() {
    let mut spec = planned("register", "reference", &[]).unwrap();
    spec.command = UserCommand::new(&["pytest".into(), "a b".into()], Some(spec.workload.timeout));
    fail_fast::enable(&mut spec).unwrap();
    spec.workload.await_recovery = true;
    spec.workload.load = splitbrain_spec::Load {
        policy: splitbrain_spec::RatePolicy::LoweredFrom(50.0),
        routing: splitbrain_spec::Routing::Failover,
        key_choice: splitbrain_spec::KeyChoice::Targeted,
        long_timeout: Some(9 * spec.workload.timeout),
        retries: 2,
    };
    spec.workload.phases[1].set_rate(Some(0.5));
    spec.request.overrides.concurrency = Some("2n".into());
    spec.workload.data.value_size = Some(100);
    spec.workload.expect.push("p99(writes,after-recovery)<50ms".parse().unwrap());
    spec.target.no_primary = true;
    spec.workload.network.0.set("delay", "5ms".into());
    spec.request.overrides.latency = Some("5".into());
    assert_round_trip(&spec);

    let sql = planned("sql", "postgres", &[]).unwrap();
    assert!(sql.workload.sql.is_some());
    assert_round_trip(&sql);

    let attached = planned("register", "etcd --attach 127.0.0.1:1,127.0.0.1:2", &[]).unwrap();
    assert!(matches!(attached.request.target.source, TargetSource::Attach { .. }));
    assert_round_trip(&attached);

    let keyless = planned("g-set", "maelstrom --node /bin/sh", &[]).unwrap();
    assert!(keyless.target.types.is_keyless(keyless.workload.data_type));
    assert_round_trip(&keyless);

    let mut needs = planned("register", "etcd", &[]).unwrap();
    let [package, version, checksum] = ["a", "1", "sha256:00"].map(String::from);
    let pypi = Origin::Pypi(PypiPackage { package, version, checksum });
    let release = planned("register", "etcd@3.6.4", &[]).unwrap().target.versions.builds[0].need();
    for from in [Origin::Install("see the manual".into()), release.unwrap().from, pypi] {
        needs.target.needs[0].from = from;
        assert_round_trip(&needs);
    }
    let stored = to_yaml(&needs).unwrap();
    for (part, edit) in [("package: a\n", "package: -e .\n"), ("sha256:00", "sha256:00 -e")] {
        let errors = parse("plan.yaml", &with(&stored, part, edit)).unwrap_err().to_string();
        assert!(errors.contains("-e") && errors.contains("` is no "), "{errors}");
    }
}

#[test]
fn faults_with_triggers_and_rendered_options_survive() {
    let faults = [
        "{ kill: primary, when: { file: \"*.snap\", call: fsync }, until: new-leader }",
        "partition: { between: [[n1], [n2]] }",
        "partition: { isolate: one }",
        "admin: snapshot",
        "run: { command: 'echo {ip}', undo: 'true' }",
    ];
    let spec = planned("register", "etcd", &faults).unwrap();
    let planned: Vec<_> = spec.workload.faults().take(faults.len()).collect();
    assert!(planned[1].timing.when.is_some() && planned[2].both_ways, "{planned:?}");
    assert!(planned[4].options.rendered().is_some() && !spec.target.admin.is_empty());
    assert_round_trip(&spec);
}
