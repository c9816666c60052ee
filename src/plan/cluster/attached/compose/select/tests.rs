use super::super::container::NetworkMode;
use super::*;

const PORT: u16 = 2379;

fn container(service: &str, image: &str, command: &str, ports: &[u16]) -> Container {
    Container::running(service, image, command, ports)
}

fn etcd(service: &str) -> Container {
    container(service, "example.org/etcd:3.5", "/bin/etcd --name x", &[PORT, 2380])
}

fn stopped(container: Container) -> Container {
    Container { state: Err("not running".into()), ..container }
}

fn select(services: Option<&str>, more: Vec<Container>) -> Result<Vec<String>, String> {
    let mut containers = [vec![etcd("etcd-2"), etcd("etcd-1")], more].concat();
    sort(&mut containers);
    let describe = |it: &Selected| {
        format!(
            "{}:{}{}",
            it.container.name,
            it.port,
            if it.is_database { "" } else { " supporting" }
        )
    };
    match nodes("kv", services, DriverPort::Known(PORT), &containers) {
        Ok(nodes) => Ok(nodes.iter().map(describe).collect()),
        Err(errors) => Err(format!("{errors:?}")),
    }
}

#[test]
fn sidecars_are_not_database_nodes() {
    let exporter = container("exporter", "exporter", "exporter", &[PORT, 9100]);
    let sidecars = vec![
        Container { network: NetworkMode::Container("etcd-1".into()), ..exporter },
        container("web", "shop", "node server.js", &[80]),
        etcd("kv-arbiter"),
        container("shell", "etcd", "sleep infinity", &[]),
        stopped(container("etcd-init", "etcd", "sh -c 'etcdctl put a b'", &[])),
        container("front", "kv-front", "/sbin/tini -- /usr/sbin/haproxy -f /cfg", &[PORT]),
        container("edge", "etcd", "etcd grpc-proxy start --debug", &[PORT]),
        container("pool", "example.org/pgbouncer:1", "/run.sh", &[PORT]),
    ];
    assert_eq!(select(None, sidecars).unwrap(), ["kv-etcd-1-1:2379", "kv-etcd-2-1:2379"]);
}

#[test]
fn nodes_may_differ_in_version_or_image_and_are_in_natural_order() {
    let more = vec![
        container("etcd-10", "etcd:3.6", "/entrypoint.sh", &[PORT]),
        container("etcd-9", "kv-etcd-9", "etcd --name y", &[PORT]),
    ];
    assert_eq!(select(None, more).unwrap()[2..], ["kv-etcd-9-1:2379", "kv-etcd-10-1:2379"]);
}

#[test]
fn a_node_that_is_down_or_on_another_port_is_not_left_out() {
    let other_port = container("etcd-3", "etcd", "etcd --name x", &[12379, 2380]);
    let error = select(None, vec![other_port]).unwrap_err();
    assert!(error.contains("`--compose kv/etcd-1:2379,etcd-2:2379,etcd-3:12379`"), "{error}");
    for missing in [stopped(etcd("etcd-3")), stopped(etcd("gamma"))] {
        let name = missing.name.clone();
        let error = select(None, vec![missing]).unwrap_err();
        assert!(error.contains(&format!("the member {name} is down")), "{error}");
        assert!(error.contains("--compose kv/etcd-1:2379,etcd-2:2379`"), "{error}");
    }
}

#[test]
fn another_program_on_the_port_has_to_be_excluded_by_name() {
    let web = || vec![container("web", "shop", "node server.js", &[PORT])];
    assert!(select(None, web()).unwrap_err().contains("run different programs"));
    let named = select(Some("etcd-2,etcd-1:12379"), web()).unwrap();
    assert_eq!(named, ["kv-etcd-2-1:2379", "kv-etcd-1-1:12379"]);
}

#[test]
fn all_errors_of_a_selection_are_reported() {
    let error = select(Some("etcd-1:x,ectd-2"), Vec::new()).unwrap_err();
    assert!(error.contains("invalid port") && error.contains("no service `ectd-2`"), "{error}");
    let errors = rejected(None, DriverPort::Known(5432));
    assert!(errors[0].message.ends_with("5432: kv-etcd-1-1 (open: 2379 and 2380)"), "{errors:?}");
    assert_eq!(rejected(None, DriverPort::Unknown), [no_port("kv")]);
    assert!(rejected(Some("etcd-1"), DriverPort::NoDriver)[0].advice.contains("`--compose kv`"));
    assert!(select(Some("etcd-1,etcd-1"), Vec::new()).unwrap_err().contains("listed twice"));
}

fn rejected(services: Option<&str>, port: DriverPort) -> Vec<Rejection> {
    nodes("kv", services, port, &[etcd("etcd-1")]).unwrap_err()
}

#[test]
fn a_listed_service_with_another_program_and_port_gets_no_clients() {
    let more = vec![
        container("consul", "example.org/etcd:3.5", "consul agent", &[8500]),
        container("gamma", "etcd", "etcd --name y", &[12379]),
    ];
    let expected = ["kv-consul-1:8500 supporting", "kv-etcd-1-1:2379", "kv-gamma-1:12379"];
    assert_eq!(select(Some("consul:8500,etcd-1,gamma:12379"), more).unwrap(), expected);
}

#[test]
fn a_sentinel_does_not_look_like_a_node() {
    let sentinel = container("etcd-9", "etcd", "etcd --sentinel", &[26379]);
    assert_eq!(select(None, vec![sentinel]).unwrap().len(), 2);
}

#[test]
fn clients_connect_only_to_the_routers_of_a_sharded_cluster() {
    let more = vec![
        container("router", "mongo", "mongos --configdb c/c", &[PORT]),
        container("shard", "mongo", "mongod --shardsvr", &[PORT]),
    ];
    assert_eq!(select(None, more).unwrap(), ["kv-router-1:2379"]);
}

#[test]
fn the_hosts_of_a_url_give_the_port_of_the_servers() {
    let server = |service: &str, own: u16, public: u16| Container {
        published: vec![(public, own)],
        aliases: vec![service.into()],
        ..container(service, "store", "store", &[own])
    };
    let ports = |hosts: &str, containers: &[Container]| {
        let hosts = Vec::from_iter(hosts.split(',').map(String::from));
        let nodes = nodes_at("kv", &hosts, DriverPort::Known(PORT), containers).unwrap();
        Vec::from_iter(nodes.iter().map(|it| it.port))
    };
    let alike = [server("db1", 7000, 1), server("db2", 7000, 2)];
    assert_eq!(ports("localhost:2", &alike), [7000, 7000]);
    assert_eq!(ports("db1:7000", &alike), [7000, 7000]);
    let different = [server("db1", 7001, 1), server("db2", 7002, 2)];
    assert_eq!(ports("localhost:1,localhost:2", &different), [7001, 7002]);
    assert_eq!(ports("localhost:2", &different), [7001, 7002]);
    let sentinel = Container {
        published: vec![(3, 27000)],
        ..container("watch", "store", "store --sentinel", &[27000])
    };
    assert_eq!(ports("localhost:3", &[&different[..], &[sentinel]].concat()), [7001, 7002]);
    let one_down = [server("db1", 7001, 1), stopped(server("db2", 7002, 2))];
    assert!(nodes_at("kv", &["localhost:1".into()], DriverPort::Known(PORT), &one_down).is_err());
    let behind_proxy = [etcd("etcd-1"), etcd("etcd-2"), server("haproxy", 5000, 1)];
    assert_eq!(ports("localhost:1", &behind_proxy), [PORT, PORT]);
}
