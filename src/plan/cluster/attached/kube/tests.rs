use serde::Deserialize;
use serde_json::{Value, json};
use splitbrain_containers::kube::Cluster;
use splitbrain_containers::kube::objects::{LabelSelector, Pod};
use splitbrain_containers::kube::operators::CustomResource;
use splitbrain_faults::Network;
use splitbrain_spec::{Nodes, Partition, PodSelection, RunRequest, RunSpec, Site, Undeletable};

use super::discover::{Discovery, Group, is_selected, selectors};
use super::nodes::build;
use super::proposal::narrow;
use super::selector::Selector;
use crate::load_for_session;
use crate::tests::built_ins::with_registry;

/// A pod of the StatefulSet `db` with a claim, after a change.
fn pod(name: &str, change: impl FnOnce(&mut Value)) -> Pod {
    let owner =
        json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "controller": true });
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
        it["metadata"]["ownerReferences"] = json!([{ "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-5c", "controller": true }]);
        it["metadata"]["labels"] = json!({ "pod-template-hash": "5c" });
    })
}

/// Adds a finished init container, a native sidecar and a regular one.
fn add_sidecars(pod: &mut Value) {
    pod["spec"]["initContainers"] =
        json!([{ "name": "prepare" }, { "name": "shipper", "restartPolicy": "Always" }]);
    pod["spec"]["containers"][0]["ports"] = json!([{ "containerPort": 80 }]);
    pod["spec"]["containers"].as_array_mut().unwrap().push(json!({ "name": "sentinel" }));
}

fn group(pods: &[Pod]) -> Group {
    Group {
        selector: Selector::parse("a=b:80").unwrap(),
        pods: pods.to_vec(),
        labels: Some("a=b".into()),
        replicas: None,
        services: Vec::new(),
        owner: None,
    }
}

fn nodes(selection: &PodSelection, groups: &[&[Pod]]) -> Result<Nodes, String> {
    nodes_of(selection, groups.iter().copied().map(group).collect(), &[])
}

fn nodes_of(
    selection: &PodSelection,
    groups: Vec<Group>,
    operators: &[Pod],
) -> Result<Nodes, String> {
    let found = Discovery {
        cluster: Cluster { context: "test".into(), server: "https://127.0.0.1:1".into() },
        groups,
        operators: operators.to_vec(),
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
    plan_on(&nodes, workload, faults)
}

fn plan_on(nodes: &Nodes, workload: &str, faults: &[&str]) -> Result<RunSpec, String> {
    plan_with("etcd", nodes, workload, faults)
}

fn plan_of_file(text: &str, nodes: &Nodes) -> RunSpec {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("mine.yaml");
    std::fs::write(&path, text).unwrap();
    plan_with(path.to_str().unwrap(), nodes, "register", &[]).unwrap()
}

fn plan_with(
    target: &str,
    nodes: &Nodes,
    workload: &str,
    faults: &[&str],
) -> Result<RunSpec, String> {
    let request = RunRequest {
        workload: workload.into(),
        target: format!("{target} --kube sts/db").into(),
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
fn a_file_with_a_section_inherits_the_properties_of_the_servers() {
    let database = ["db-0", "db-1", "db-2"].map(|name| pod(name, |_| {}));
    let nodes = nodes(&Default::default(), &[&database]).unwrap();
    let drivers = ["postgres", "mongodb", "memcached", "olric", "redis"];
    for driver in drivers {
        let [plain, own] = [String::new(), format!("{driver}: {{}}")]
            .map(|section| plan_of_file(&format!("driver: {driver}\n{section}"), &nodes).target);
        assert!(!own.settings.contains_key("isolation"), "{driver}");
        assert!(driver != "postgres" || !own.errors.patterns.is_empty());
        let [plain, own] = [plain, own]
            .map(|it| (it.errors, it.failover_allowance, it.warm_up, it.replication, it.traits));
        assert_eq!(own, plain, "{driver}");
    }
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
            .map(|name| site.rejection(splitbrain_faults::fault(name).unwrap()).is_some())
    };
    assert_eq!(rejected("Always"), [false; 3]);
    assert_eq!(rejected("OnFailure"), [false, true, true]);
}

#[test]
fn sidecars_are_supporting_nodes_that_only_a_named_fault_hits() {
    let database = ["db-0", "db-1", "db-2"].map(|name| pod(name, add_sidecars));
    let selection = PodSelection { allow_delete: true, ..Default::default() };
    let nodes = nodes(&selection, &[&database, &database]).unwrap();
    let topology = nodes.topology();
    assert_eq!(topology.all()[2..6].join(" "), "db-2 db-0.sentinel db-0.shipper db-1.sentinel");
    assert_eq!((nodes.all().len(), nodes.selected().len()), (10, 3));
    assert_eq!(topology.lookup("db.shipper").join(" "), "db-0.shipper db-1.shipper db-2.shipper");
    assert!(topology.supporting_services().is_empty());

    for fault in ["kill: db-0.shipper", "pause: db.sentinel", "partition: { isolate: followers }"] {
        plan_on(&nodes, "kill", &[fault]).unwrap();
    }
    for (fault, reason) in [
        ("delete-pod: db-0.shipper", "one of its sidecars"),
        ("kill: db-0.prepare", "a finished init container"),
        ("pause: db.prepare", "a finished init container"),
        ("kill: db-0.server", "The main container is `db-0`"),
        ("partition: { between: [[db.sentinel], [db]] }", "share a network namespace"),
    ] {
        let error = plan_on(&nodes, "kill", &[fault]).unwrap_err();
        assert!(error.contains(reason), "{fault}: {error}");
    }
}

#[test]
fn the_sidecars_of_a_replacement_keep_their_owner() {
    let named = |name: &str| {
        let pod = pod(name, |it| {
            add_sidecars(it);
            it["metadata"]["ownerReferences"][0]["kind"] = json!("Cluster");
        });
        nodes(&Default::default(), &[&[pod]]).unwrap()
    };
    let mut now = named("b");
    now.name_replacements(&named("a"));
    let sidecar = now.get("a.shipper").unwrap();
    assert_eq!(*sidecar.network(), Network::Of("a".into()));
    assert_eq!(sidecar.site.pod().unwrap().name, "b");
}

#[test]
fn only_udp_ports_behind_a_cluster_ip_are_blocked_at_the_sender() {
    let service = |(ip, protocol, port): (&str, &str, u16)| {
        let ports = json!([{ "port": 1, "targetPort": port, "protocol": protocol }]);
        serde_json::from_value(json!({ "spec": { "clusterIPs": [ip], "ports": ports } })).unwrap()
    };
    let services = [("10.96.0.9", "UDP", 53), ("10.96.0.9", "TCP", 54), ("None", "UDP", 55)];
    let group = Group { services: services.map(service).into(), ..group(&[pod("db-0", |_| {})]) };
    let nodes = nodes_of(&Default::default(), vec![group], &[]).unwrap();
    assert_eq!(Vec::from_iter(nodes.all()[0].site.pod().unwrap().udp_ports.clone()), [53]);
}

fn owned(api: &str, pods: &[Pod]) -> Group {
    let owner = CustomResource { group: api.into(), kind: "Store".into(), name: "a".into() };
    Group { owner: Some(owner), ..group(pods) }
}

#[test]
fn the_operator_is_named_or_has_a_role_and_is_not_managed_itself() {
    let counts = |supporting: Group, is_named: bool, operators: &[Pod]| {
        let groups = vec![owned("db.test", &[pod("db-0", |_| {})]), supporting];
        let selection =
            PodSelection { operator: is_named.then(|| "a=b".into()), ..Default::default() };
        let nodes = nodes_of(&selection, groups, operators).unwrap();
        let Site::ApiServer(site) = &nodes.all().last().unwrap().site else { panic!() };
        site.unselected_operator.is_none()
    };
    let web = [of_deployment("web-5c-x")];
    for operators in [&[][..], &[of_deployment("operator")]] {
        assert!(!counts(group(&web), false, operators) && counts(group(&web), true, operators));
    }
    assert!(counts(owned("installer.test", &web), false, &web));
    assert!(!counts(owned("db.test", &web), true, &web));
}

#[test]
fn a_target_without_failover_needs_no_operator() {
    let database = owned("db.test", &["db-0", "db-1", "db-2"].map(|name| pod(name, |_| {})));
    let nodes = nodes_of(&Default::default(), vec![database], &[]).unwrap();
    let is_missing = |file| plan_of_file(file, &nodes).missing_operator().is_some();
    assert!(is_missing("driver: etcd") && !is_missing("driver: etcd\nfailover: false"));
}

/// The selector that `--discover` makes of the first `count` pods.
fn proposed(all: &[Pod], count: usize) -> String {
    let selector = Selector::parse("given=yes:80").unwrap();
    narrow(&selector, &all[..count], all).map_or_else(|it| it.message, |it| it.0.to_string())
}

#[test]
fn discovery_adds_replicas_and_leaves_out_proxies_and_other_programs() {
    let [first, second] = ["db-0", "db-1"].map(|name| pod(name, |_| {}));
    let other = |container: Value| {
        pod("other-0", |it| {
            it["metadata"]["ownerReferences"][0]["name"] = json!("other");
            it["spec"]["containers"] = json!([container]);
        })
    };
    let mut stateless = of_deployment("web-5c-x");
    stateless.spec.volumes.clear();
    for other in [
        stateless,
        other(json!({ "name": "main", "image": "example.test/pgbouncer:1" })),
        other(json!({ "name": "controller", "ports": [{ "containerPort": 81 }] })),
    ] {
        assert_eq!(proposed(&[first.clone(), other, second.clone()], 2), "statefulset/db");
    }
    assert_eq!(proposed(&[first, second], 2), "given=yes");
}

#[test]
fn discovery_selects_the_pods_of_a_custom_resource_by_stable_labels() {
    let proposed_for = |database: Value, pooler: Value| {
        let instance = |name: &str| {
            pod(name, |it| {
                it["metadata"]["ownerReferences"] =
                    json!([{ "kind": "Cluster", "name": "db", "controller": true }]);
                it["metadata"]["labels"] = database.clone();
            })
        };
        let mut proxy = of_deployment("web-5c-x");
        proxy.spec.volumes.clear();
        proxy.metadata.labels = serde_json::from_value(pooler).unwrap();
        proposed(&[instance("db-1"), instance("db-2"), proxy], 3)
    };
    let (plain, pooler) = (json!({ "of": "db" }), json!({ "of": "db", "is": "pooler" }));
    let detailed = json!({ "of": "db", "is": "instance", "version": "1" });
    assert_eq!(proposed_for(detailed, pooler.clone()), "of=db,is=instance");
    assert_eq!(proposed_for(plain.clone(), pooler), "of=db,is!=pooler");
    assert!(proposed_for(plain.clone(), plain).starts_with("no label selects"));
}
