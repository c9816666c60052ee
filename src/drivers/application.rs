//! The cluster as the application's URL shows it.

use splitbrain_spec::TargetSpec;
use splitbrain_spec::cluster::application::{APPLICATION, ApplicationAddress, Entry};
use splitbrain_targets::driver::{Cluster, Node};

/// The drivers whose usual libraries find the other members from any one.
const DISCOVERING: [&str; 3] = ["memcached", "mongodb", "redis"];

/// What a client of that address may connect to, and the nodes at which it begins, in turn.
pub fn view(target: &TargetSpec, address: &ApplicationAddress) -> (Cluster, Vec<Node>) {
    let mut cluster = super::cluster(target);
    if address.entries.contains(&Entry::Sentinel) {
        let serving = super::serving(target, &cluster).into_iter().cloned().collect();
        return (cluster, serving);
    }
    let node = |entry: &Entry| match entry {
        Entry::Member(name) => cluster.nodes.iter().find(|it| it.name == *name).cloned(),
        Entry::Proxy(address) => Some(Node {
            name: format!("{APPLICATION}-{}", address.port()).into(),
            index: 0,
            ip: *address.ip(),
            port: Some(address.port()),
        }),
        Entry::Sentinel => None,
    };
    let mut nodes = Vec::from_iter(address.entries.iter().filter_map(node));
    if address.proxies().next().is_some() || !DISCOVERING.contains(&target.driver_name()) {
        nodes.iter_mut().zip(1..).for_each(|(node, index)| node.index = index);
        cluster.nodes.clone_from(&nodes);
        cluster.pin_clients();
    }
    (cluster, nodes)
}

#[cfg(test)]
mod tests {
    use splitbrain_spec::sample;

    use super::*;

    /// The names of the cluster's nodes, and of those at which the client begins.
    fn names(driver: &str, entries: Vec<Entry>) -> [String; 2] {
        let target = TargetSpec { driver: Some(driver.into()), ..sample::of_three_nodes().target };
        let address = ApplicationAddress { hosts: String::new(), entries, allows_writes: true };
        let (cluster, first) = view(&target, &address);
        [cluster.nodes, first].map(|all| Vec::from_iter(all.iter().map(|it| &*it.name)).join(" "))
    }

    #[test]
    fn a_client_reaches_only_the_hosts_of_its_url_unless_its_library_discovers_the_others() {
        let listed = || vec![Entry::Member("n3".into()), Entry::Member("n1".into())];
        let proxy = vec![Entry::Proxy("127.0.0.1:5000".parse().unwrap())];
        assert_eq!(names("postgres", listed()), ["n3 n1"; 2]);
        assert_eq!(names("mongodb", listed()), ["n1 n2 n3", "n3 n1"]);
        assert_eq!(names("mongodb", proxy), ["application-5000"; 2]);
        assert_eq!(names("redis-sentinel", vec![Entry::Sentinel]), ["n1 n2 n3"; 2]);
    }
}
