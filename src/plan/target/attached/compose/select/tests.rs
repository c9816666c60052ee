use super::*;

const PORT: u16 = 2379;

/// A running container with a network namespace of its own.
fn container(service: &str, image: &str, command: &str, ports: &[u16]) -> Container {
    let (ports, arguments) = (ports.iter().copied().collect(), command.to_string());
    Container {
        name: format!("kv-{service}-1"),
        service: service.into(),
        image: image.into(),
        command: command.into(),
        has_joined: false,
        state: Ok(Running { ports, arguments }),
    }
}

fn etcd(service: &str) -> Container {
    container(service, "example.org/etcd:3.5", "/bin/etcd --name x", &[PORT, 2380])
}

fn stopped(container: Container) -> Container {
    Container { state: Err("not running".into()), ..container }
}

fn select(services: Option<&str>, more: Vec<Container>) -> Result<Vec<String>, String> {
    let containers = [vec![etcd("etcd-2"), etcd("etcd-1")], more].concat();
    match nodes("kv", services, Some(PORT), containers) {
        Ok(nodes) => Ok(nodes.iter().map(|(name, port)| format!("{name}:{port}")).collect()),
        Err(errors) => Err(format!("{errors:?}")),
    }
}

#[test]
fn sidecars_are_not_nodes() {
    let exporter = container("exporter", "exporter", "exporter", &[PORT, 9100]);
    let sidecars = vec![
        Container { has_joined: true, ..exporter },
        container("web", "shop", "node server.js", &[80]),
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
    let other_port = container("etcd-3", "etcd", "etcd --name x", &[12379]);
    for missing in [stopped(etcd("etcd-3")), stopped(etcd("gamma")), other_port] {
        let name = missing.name.clone();
        let error = select(None, vec![missing]).unwrap_err();
        assert!(error.contains(&name) && error.contains("--compose kv/etcd-1,etcd-2`"), "{error}");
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
    let errors = nodes("kv", None, Some(5432), vec![etcd("etcd-1")]).unwrap_err();
    assert!(errors[0].message.ends_with("5432: kv-etcd-1-1 (open: 2379 and 2380)"), "{errors:?}");
    assert_eq!(nodes("kv", None, None, vec![etcd("etcd-1")]), Err(vec![no_port("kv")]));
}
