//! Finds out where the hosts of the user's URL lead.

use std::net::SocketAddrV4;

use splitbrain_spec::cluster::application::{ApplicationAddress, Entry};
use splitbrain_spec::cluster::url::Protocol;
use splitbrain_spec::{Clients, NodeRole, NodeSpec, RunSpec, TargetSpec};
use splitbrain_support::netns;

use super::listener::listener;
use super::survey::survey;

/// The variants of MySQL that resolve conflicts, so that any member may get a write.
const MULTI_PRIMARY: [&str; 2] = ["galera", "mysql-group"];

/// As [`survey`], with the application's address.
///
/// # Errors
/// Those of [`survey`].
pub async fn survey_with_application(plan: &mut RunSpec) -> Result<(), String> {
    let mut address = locate(plan);
    for proxy in address.iter().flat_map(ApplicationAddress::proxies) {
        // Our own client connects it to the nodes, which must not make it a bypass.
        let program = listener(proxy).await.ok().map(|it| it.program);
        let applications = &mut plan.target.applications;
        applications.extend(program.filter(|it| !applications.contains(it)));
    }
    survey(&mut plan.target).await?;
    if let Some(address) = &mut address {
        address.allows_writes &= !may_reach_a_writable_replica(address, &plan.target);
    }
    plan.target.survey.application = address;
    Ok(())
}

fn locate(plan: &RunSpec) -> Option<ApplicationAddress> {
    let url = plan.request.target.source.url()?;
    let (hosts, workloads) = (url.application_hosts(), plan.workload.each());
    let has_clients = workloads.iter().any(|it| it.clients > 0);
    if !has_clients || plan.target.clients == Clients::Beside {
        return None;
    }
    let entries = Vec::from_iter(hosts.iter().flat_map(|host| entries(host, &plan.target)));
    // With its own SQL or code, the user has not agreed to the driver's keys and tables.
    let allows_writes = workloads.iter().any(|it| it.table_type().is_some());
    (!entries.is_empty()).then(|| ApplicationAddress {
        hosts: hosts.join(","),
        entries,
        allows_writes,
    })
}

/// Empty for another host, which must not be contacted. The name of a service may stand for several containers.
fn entries(host: &str, target: &TargetSpec) -> Vec<Entry> {
    let nodes = target.nodes.all().iter();
    if target.has_containers() {
        return nodes.filter_map(|node| Some(entry(node, container_port(host, node)?))).collect();
    }
    let Ok((_, address)) = netns::resolve(host) else { return Vec::new() };
    let mut nodes = nodes.filter(|it| (it.ip, it.port) == (*address.ip(), Some(address.port())));
    let ip = (*address.ip()).into();
    match nodes.next() {
        Some(node) => vec![entry(node, address.port())],
        None if netns::is_own(ip) || netns::is_in_namespace(ip) => vec![Entry::Proxy(address)],
        None => Vec::new(),
    }
}

/// The port of this container that a host of the URL names, directly or as a published port.
fn container_port(host: &str, node: &NodeSpec) -> Option<u16> {
    let (name, port) = host.rsplit_once(':')?;
    let (service, port) = (node.service.as_ref()?, port.parse().ok()?);
    if *service.name == *name || service.aliases.iter().any(|it| it == name) {
        return Some(port);
    }
    let is_of_this_host = name == "localhost" || name.parse().is_ok_and(netns::is_own);
    let published = service.published.iter().find(|(public, _)| *public == port);
    published.filter(|_| is_of_this_host).map(|(_, own)| *own)
}

fn entry(node: &NodeSpec, port: u16) -> Entry {
    if node.service.as_ref().is_some_and(|it| it.is_sentinel) {
        Entry::Sentinel
    } else if node.role == NodeRole::Database && node.port == Some(port) {
        Entry::Member(node.name.clone())
    } else {
        Entry::Proxy(SocketAddrV4::new(node.ip, port))
    }
}

/// A MySQL replica accepts writes by default, and a proxy may send a write to another server than the question
/// about its role. The replicas of the other databases reject writes, or are asked on the same connection.
fn may_reach_a_writable_replica(address: &ApplicationAddress, target: &TargetSpec) -> bool {
    Protocol::of_driver(target.driver_name()) == Some(Protocol::Mysql)
        && address.proxies().next().is_some()
        && target.nodes.database().len() > 1
        && !target.survey.product.as_deref().is_some_and(|it| MULTI_PRIMARY.contains(&it))
}

#[cfg(test)]
mod tests {
    use splitbrain_spec::{Service, Site, sample};

    use super::*;

    fn member(name: &str) -> Entry {
        Entry::Member(name.into())
    }

    fn proxy(address: &str) -> Entry {
        Entry::Proxy(address.parse().unwrap())
    }

    fn local(driver: &str) -> TargetSpec {
        let node = |number: u16| {
            let (name, site) = (format!("n{number}").into(), Site::Local { process: None });
            NodeSpec::database(name, [127, 0, 0, 1].into(), Some(7000 + number), site)
        };
        let (nodes, driver) = ((1..=2).map(node).collect(), Some(driver.into()));
        TargetSpec { nodes, driver, ..sample::of_three_nodes().target }
    }

    #[test]
    fn a_local_address_is_a_member_or_a_proxy_and_another_host_is_nothing() {
        let target = local("postgres");
        assert_eq!(entries("127.0.0.1:7002", &target), [member("n2")]);
        assert_eq!(entries("127.0.0.1:6432", &target), [proxy("127.0.0.1:6432")]);
        assert_eq!(entries("192.0.2.1:7002", &target), []);
    }

    #[test]
    fn a_container_is_found_by_its_name_or_by_a_port_that_this_host_publishes() {
        let mut target = local("postgres");
        for (node, name) in target.nodes.all_mut().iter_mut().zip(["db", "router"]) {
            let published = vec![(node.port.unwrap() + 1000, node.port.unwrap())];
            node.service = Some(Service { published, ..Service::new(name, 1) });
            node.site = Site::Docker { container: name.into(), process: 1, socket: None };
        }
        target.nodes.all_mut()[1].role = NodeRole::Supporting;
        for (host, expected) in [
            ("db:7001", vec![member("n1")]),
            ("localhost:8001", vec![member("n1")]),
            ("db:6432", vec![proxy("127.0.0.1:6432")]),
            ("127.0.0.1:8002", vec![proxy("127.0.0.1:7002")]),
            ("production.example:8001", vec![]),
        ] {
            assert_eq!(entries(host, &target), expected, "{host}");
        }
    }

    #[test]
    fn only_a_proxy_in_front_of_mysql_replicas_gets_no_writes() {
        let is_unsafe = |driver, product: &str, entry| {
            let mut target = local(driver);
            target.survey.product = Some(product.into());
            let address = ApplicationAddress {
                hosts: String::new(),
                entries: vec![entry],
                allows_writes: true,
            };
            may_reach_a_writable_replica(&address, &target)
        };
        assert!(is_unsafe("mysql", "mariadb", proxy("127.0.0.1:3306")));
        assert!(!is_unsafe("mysql", "mariadb", member("n1")));
        assert!(!is_unsafe("mysql", "galera", proxy("127.0.0.1:3306")));
        assert!(!is_unsafe("postgres", "postgres", proxy("127.0.0.1:6432")));
    }
}
