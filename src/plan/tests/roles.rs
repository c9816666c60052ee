//! The field `roles` of a target file.

use splitbrain_spec::{TargetRef, TargetSource, TargetSpec};
use splitbrain_targets::members::Roles;

use super::{TARGET, good, load_texts, registry};
use crate::{load_target_spec, plan_file};

const WORKLOAD: &str =
    "type: register\noperations: { read: 1, write: 1 }\nphases: [{ healthy: 3s }]\n";

const SERVICES: &str = "\
driver: redis
service: db
services:
  db: { replicas: 2, start: exec db }
  sentinel: { replicas: 3, start: exec sentinel }
";

const LEARNER: Roles = Roles::new(false, true, false);

fn stated(target: &TargetSpec) -> Vec<Option<Roles>> {
    target.nodes.all().iter().map(|node| node.roles).collect()
}

fn errors(target: &str) -> Vec<String> {
    let mistakes = load_texts(WORKLOAD, target, &[], None).unwrap_err();
    mistakes.iter().map(|it| it.message.clone()).collect()
}

#[test]
fn roles_apply_to_recipes_extensions_and_existing_clusters() {
    let nodes = "nodes: { n1: 127.0.0.1:7001, n2: 127.0.0.1:7002, n3: 127.0.0.1:7003 }";
    let attach = || TargetSource::Attach {
        addresses: "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003".into(),
        supporting: Vec::new(),
    };
    for (head, source) in [
        (TARGET.to_string(), TargetSource::Recipe),
        (TARGET.to_string(), attach()),
        ("extends: store\n".into(), TargetSource::Recipe),
        ("extends: store\n".into(), attach()),
        ("driver: store\n".into(), attach()),
        (format!("driver: store\naccess: local\n{nodes}\n"), TargetSource::Recipe),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("t.yaml");
        std::fs::write(&path, format!("{head}roles: {{ n2: [data], n3: [votes] }}\n")).unwrap();
        let target = TargetRef::new(path.to_str().unwrap(), source);
        let target = load_target_spec(&target, &[], &registry(&[("store", TARGET)]))
            .unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert_eq!(stated(&target), [None, Some(LEARNER), Some(Roles::VOTER)], "{head}");
    }
}

#[test]
fn a_node_outranks_its_service_and_the_plan_stores_both() {
    let target = format!("{SERVICES}roles: {{ sentinel-2: [], sentinel: [votes] }}\n");
    let plan = good(WORKLOAD, &target, &[], None);
    let (voter, idle) = (Some(Roles::VOTER), Some(Roles::new(false, false, false)));
    assert_eq!(stated(&plan.target), [None, None, voter, idle, voter]);
    super::round_trip::assert_round_trip(&plan);
}

#[test]
fn impossible_roles_are_rejected_together() {
    assert_eq!(
        errors(&format!("{SERVICES}roles: {{ db: [votes], sentinel: [clients], n7: [vote] }}\n")),
        [
            "no node serves clients",
            "no node holds data",
            "`sentinel` cannot serve clients: the driver does not connect to it",
            "unknown node or service `n7`",
            "unknown role `vote`",
        ]
    );
}

#[test]
fn a_plan_is_fitted_to_the_roles_that_the_cluster_reports() {
    let fitted = |limit: &str| {
        let workload = format!("{}expect: [\"{limit}\"]\n", super::WORKLOAD);
        let mut plan = good(&workload, &super::without_failover(), &[], None);
        let arbiter = plan.workload.phases[1].faults()[0].drawn[0].clone();
        plan.target.nodes.add_reported_roles(&[(arbiter.clone(), Roles::VOTER)].into());
        plan_file::fit_to_roles(&mut plan)
            .map(|()| plan.workload.phases[1].faults()[0].drawn != [arbiter])
    };
    assert_eq!(fitted("available(majority)>=99%"), Ok(true));
    let error = fitted("available(n1,n2,n3)>=99%").unwrap_err();
    assert!(error.contains("has no clients"), "{error}");
}
