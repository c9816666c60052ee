use serde::Deserialize;
use serde_json::{Value, json};

use super::discover::{Discovery, Group, is_selected, selectors};
use super::nodes::build;
use super::selector::Selector;
use crate::cli::commands::with_registry;
use crate::plan::load_for_session;
use crate::spec::{Nodes, Partition, PodSelection, RunRequest, RunSpec, Undeletable};
use crate::support::kube::Cluster;
use crate::support::kube::objects::{LabelSelector, Pod};

/// A pod of the StatefulSet `db` with a claim, after a change.
fn pod(name: &str, change: impl FnOnce(&mut Value)) -> Pod {
    let owner = json!({ "kind": "StatefulSet", "name": "db", "controller": true });
    let mut pod = json!({
        "metadata": { "name": name, "namespace": "test", "ownerReferences": [owner] },
        "spec": {
            "containers": [{ "name": "server", "volumeMounts": [{ "name": "data" }] }],
            "volumes": [{ "name": "data", "persistentVolumeClaim": { "claimName": "data" } }],
        },
        "status": { "phase": "Running", "podIPs": [{ "ip": "fd00::1" }, { "ip": "10.0.0.1" }] },
    });
    change(&mut pod);
    Pod::deserialize(pod).unwrap()
}

fn of_deployment(name: &str) -> Pod {
    pod(name, |it| {
        it["metadata"]["ownerReferences"] =
            json!([{ "kind": "ReplicaSet", "name": "web-5c", "controller": true }]);
        it["metadata"]["labels"] = json!({ "pod-template-hash": "5c" });
    })
}

fn nodes(selection: &PodSelection, groups: &[&[Pod]]) -> Result<Nodes, String> {
    let group = |pods: &&[Pod]| Group {
        selector: Selector::parse("a=b:80").unwrap(),
        pods: pods.to_vec(),
        labels: Some("a=b".into()),
        replicas: None,
        services: Vec::new(),
    };
    let found = Discovery {
        cluster: Cluster { context: "test".into(), server: "https://127.0.0.1:1".into() },
        groups: groups.iter().map(group).collect(),
        api_server: vec![([10, 96, 0, 1], 443).into()],
    };
    let built = build(selection, &found, |_| Default::default());
    built.map(Nodes::new).map_err(|errors| errors.into_iter().map(|it| it.message).collect())
}

/// Plans for three deletable pods of etcd and one that has no controller, without a cluster.
pub(crate) fn plan_on_pods(workload: &str, faults: &[&str]) -> Result<RunSpec, String> {
    let database = ["db-0", "db-1", "db-2"].map(|name| pod(name, |_| {}));
    let bare = [pod("bare", |it| it["metadata"]["ownerReferences"] = json!([]))];
    let nodes =
        nodes(&PodSelection { allow_delete: true, ..Default::default() }, &[&database, &bare])?;
    let request = RunRequest {
        workload: workload.into(),
        target: "etcd --kube sts/db".into(),
        fault: faults.iter().map(ToString::to_string).collect(),
        seed: Some(1),
        ..RunRequest::default()
    };
    let loaded =
        with_registry(|registry| Ok(load_for_session(&request, registry, Some(nodes.all()))));
    loaded.unwrap().map_err(|errors| errors.iter().map(|it| it.message.clone()).collect())
}

#[test]
fn a_plan_names_its_context_and_has_only_faults_that_its_pods_support() {
    let plan = plan_on_pods("kill", &["delete-pod: leader"]).unwrap();
    assert_eq!(
        plan.request.target.to_string(),
        "etcd --kube sts/db --context test --namespace test"
    );
    for (fault, reason) in [
        ("delete-pod: bare", "no controller"),
        ("kill: api-server", "only takes part in partitions"),
        ("link: { delay: 1ms }", "not supported on pods"),
        ("partition: { isolate: clients }", "not supported on pods"),
    ] {
        let error = plan_on_pods("kill", &[fault]).unwrap_err();
        assert!(error.contains(reason), "{fault}: {error}");
    }
}

#[test]
fn a_session_plans_a_fault_for_a_workload_without_one() {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&file, "type: register\nphases: [healthy: 2s, settle: 5s]").unwrap();
    let plan = plan_on_pods(file.path().to_str().unwrap(), &["pause: one"]).unwrap();
    assert_eq!(plan.workload.faults().count(), 1);
}

#[test]
fn selectors_have_the_forms_of_kubectl() {
    for (text, pods, port, namespace) in [
        ("sts/db", "statefulset/db", None, None),
        ("Deployments.apps/web:80@other", "deployment/web", Some(80), Some("other")),
        ("deploy/web@other:80", "deployment/web", Some(80), Some("other")),
        ("pod/db-0", "pod/db-0", None, None),
        ("example.org/name=db,tier!=a:81", "example.org/name=db,tier!=a", Some(81), None),
        ("app in (a, b)", "app in (a, b)", None, None),
    ] {
        let it = Selector::parse(text).unwrap();
        assert_eq!(
            (&*it.pods.to_string(), it.port, it.namespace.as_deref()),
            (pods, port, namespace)
        );
    }
    for text in
        ["", "db", "svc/db", "sts/", "sts/-A", "sts/a,sts/b", "sts/db:0", "a=b:http", "a=b@"]
    {
        assert!(Selector::parse(text).is_err(), "{text}");
    }
}

#[test]
fn an_empty_value_is_not_the_default() {
    let valid = PodSelection { pods: Some("sts/db".into()), ..Default::default() };
    assert_eq!(selectors(&valid, Some(80)).unwrap()[0].port, Some(80));
    let empty =
        PodSelection { context: Some(String::new()), namespace: Some(String::new()), ..valid };
    assert_eq!(selectors(&empty, None).unwrap_err().len(), 3);
}

#[test]
fn a_workload_selects_only_its_own_unfinished_pods() {
    let selects = |text, pod: &Pod| is_selected(&Selector::parse(text).unwrap().pods, pod);
    let (db, web) = (pod("db-0", |_| {}), of_deployment("web-5c-x"));
    assert!(selects("sts/db", &db) && selects("deploy/web", &web) && selects("rs/web-5c", &web));
    assert!(!selects("deploy/db", &db) && !selects("sts/db", &web));
    assert!(!selects("a=b", &pod("db-0", |it| it["status"]["phase"] = json!("Succeeded"))));
    let expressions = json!([
        { "key": "c", "operator": "NotIn", "values": ["d", "e"] },
        { "key": "f", "operator": "DoesNotExist" },
    ]);
    let labels = json!({ "matchLabels": { "a": "b" }, "matchExpressions": expressions });
    assert_eq!(LabelSelector::deserialize(labels).unwrap().text(), "a=b,c notin (d,e),!f");
}

#[test]
fn pods_keep_their_names_and_isolation_includes_the_api_server() {
    let database = ["db-10", "db-2", "db-0"].map(|name| pod(name, |_| {}));
    let supporting = [database[0].clone(), of_deployment("web-5c-x")];
    let topology = nodes(&Default::default(), &[&database, &supporting]).unwrap().topology();
    assert_eq!(topology.label("web-5c-x"), "web-5c-x");
    for (word, found) in
        [("n2", "db-2"), ("n4", ""), ("db", "db-0 db-2 db-10"), ("web", "web-5c-x")]
    {
        assert_eq!(topology.lookup(word).join(" "), found);
    }
    for shape in [Partition::IsolateOne, Partition::Minority] {
        let cut = topology.cut(&shape, &["db-0".into()], None).unwrap();
        let sides = Vec::from_iter(topology.sides(&cut.links).iter().map(|it| it.join(" ")));
        assert_eq!(sides, ["db-2 db-10 web-5c-x api-server", "db-0"]);
    }
    assert_eq!(topology.supporting_services().concat().join(" "), "web-5c-x");
}

#[test]
fn host_namespaces_are_rejected_in_any_pod() {
    let with = |field: &str| [pod(&field.to_lowercase(), |it| it["spec"][field] = json!(true))];
    let error = nodes(&Default::default(), &[&with("hostNetwork"), &with("hostPID")]).unwrap_err();
    assert!(error.contains("`hostNetwork`") && error.contains("`hostPID`"), "{error}");
}

#[test]
fn deletion_requires_the_flag_a_controller_and_a_writable_claim() {
    let reason = |allow_delete, path: &str, value: Value| {
        let pod = pod("db-0", |it| *it.pointer_mut(path).unwrap() = value);
        let nodes = nodes(&PodSelection { allow_delete, ..Default::default() }, &[&[pod]]);
        nodes.unwrap().all()[0].site.pod().unwrap().undeletable
    };
    let (kind, mounts) = ("/metadata/ownerReferences/0/kind", "/spec/containers/0/volumeMounts");
    assert_eq!(reason(true, kind, json!("Cluster")), None);
    assert_eq!(reason(false, kind, json!("Cluster")), Some(Undeletable::NotAllowed));
    for (path, value, expected) in [
        (kind, json!("Node"), Undeletable::NoController),
        ("/metadata/ownerReferences/0/controller", json!(false), Undeletable::NoController),
        ("/spec/volumes/0", json!({ "name": "data", "emptyDir": {} }), Undeletable::NoVolume),
        (mounts, json!([]), Undeletable::NoVolume),
        (mounts, json!([{ "name": "data", "readOnly": true }]), Undeletable::NoVolume),
    ] {
        assert_eq!(reason(true, path, value), Some(expected), "{path}");
    }
}

#[test]
fn a_sidecar_is_not_taken_for_the_database() {
    let chosen = |port: u16, container: Option<&str>| {
        let all = json!([{ "name": "sidecar" }, { "name": "server", "ports": [{ "containerPort": port }] }]);
        let selection = PodSelection { container: container.map(Into::into), ..Default::default() };
        let nodes = nodes(&selection, &[&[pod("db-0", |it| it["spec"]["containers"] = all)]]);
        nodes.map(|it| it.all()[0].site.pod().unwrap().container.clone())
    };
    assert_eq!(chosen(80, None).unwrap(), "server");
    assert_eq!(chosen(81, Some("server")).unwrap(), "server");
    assert_eq!(chosen(80, Some("server")).unwrap(), "server");
    assert!(chosen(80, Some("sidecar")).unwrap_err().contains("belongs to the container `server`"));
    assert!(chosen(81, None).unwrap_err().contains("several containers"));
    assert!(chosen(80, Some("other")).unwrap_err().contains("no container `other`"));
}

#[test]
fn a_replacement_takes_the_node_name_of_its_predecessor() {
    let named =
        |names: [&str; 2]| nodes(&Default::default(), &[&names.map(of_deployment)]).unwrap();
    let mut now = named(["web-5c-b", "web-5c-c"]);
    now.name_replacements(&named(["web-5c-a", "web-5c-b"]));
    let pod = |node| &now.get(node).unwrap().site.pod().unwrap().name;
    assert_eq!([pod("web-5c-a"), pod("web-5c-b")], ["web-5c-c", "web-5c-b"]);
}

#[test]
fn a_written_workload_has_no_generated_pod_name() {
    let web = ["web-5c-a", "web-5c-ab"].map(of_deployment);
    let nodes = nodes(&Default::default(), &[&[pod("db-0", |_| {})], &web]).unwrap();
    let written = nodes.with_stable_names("pause: [db-0, web-5c-ab, web-5c-a] # pod/web-5c-a");
    assert_eq!(written, "pause: [db-0, web-2, web-1] # pod/web-5c-a");
}

#[test]
fn a_pod_that_would_not_restart_can_only_be_paused() {
    let rejected = |policy: &str| {
        let pod = pod("db-0", |it| it["spec"]["restartPolicy"] = json!(policy));
        let nodes = nodes(&Default::default(), &[&[pod]]).unwrap();
        let site = nodes.all()[0].site.pod().unwrap();
        ["pause", "kill", "restart"]
            .map(|name| site.rejection(crate::faults::fault(name).unwrap()).is_some())
    };
    assert_eq!(rejected("Always"), [false; 3]);
    assert_eq!(rejected("OnFailure"), [false, true, true]);
}
