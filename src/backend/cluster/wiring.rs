//! The network of a target with services: which names each node resolves, and which nodes it reaches.

use std::fmt::Write as _;
use std::io;
use std::net::{IpAddr, Ipv4Addr};

use splitbrain_checkers::history::Name;

use crate::faults::partition::apply::{Armed, arm};
use crate::faults::partition::rules::RuleText;
use crate::sandbox::dns::{self, Zone};
use crate::sandbox::{Family, Network, PROBE_PORT, ipv6_of};
use crate::spec::{Deployment, NodeSpec, TargetSpec};

/// The nodes of a target with their deployments.
struct Wiring<'a>(Vec<(&'a NodeSpec, &'a Deployment)>);

/// Sets up names, isolation and kernel settings. Call it before any node starts.
pub fn apply(target: &TargetSpec, network: &mut Network) -> io::Result<()> {
    if target.stack.is_empty() {
        return Ok(());
    }
    let wiring = Wiring::of(target);
    for (node, own) in &wiring.0 {
        network.set_names(&node.name, &own.host_name, &wiring.hosts_file(node, own))?;
    }
    wiring.isolate(network)?;
    let set_up = |host: &Name| {
        let own = target.stack.deployments.get(host);
        if let Some(own) = own {
            Network::set_sysctl(host, &own.sysctl).map_err(io::Error::other)?;
        }
        Ok((dns::listen()?, wiring.zone(own)))
    };
    let mut servers = network.in_each_host(set_up).into_iter().collect::<io::Result<Vec<_>>>()?;
    servers.push((dns::listen()?, wiring.zone(None)));
    dns::serve(servers)?;
    dns::become_resolver()
        .map_err(|error| io::Error::other(format!("cannot mount over /etc/resolv.conf: {error}")))
}

impl<'a> Wiring<'a> {
    fn of(target: &'a TargetSpec) -> Wiring<'a> {
        let nodes = target.nodes.all().iter();
        Wiring(nodes.filter_map(|it| Some((it, target.stack.deployments.get(&it.name)?))).collect())
    }

    /// The names on the networks of a node. Clients and the user's command, which have no deployment, see
    /// all networks.
    fn zone(&self, own: Option<&Deployment>) -> Zone {
        let mut zone = Zone::from([("localhost".into(), vec![Ipv4Addr::LOCALHOST])]);
        for (node, other) in &self.0 {
            let is_seen =
                |network: &String| own.is_none_or(|own| own.networks.contains_key(network));
            let seen = other.networks.iter().filter(|(network, _)| is_seen(network));
            let service = node.service.as_ref().map(|service| &service.name);
            let links = own.filter(|own| own.shares_network_with(other)).map(|own| &own.links);
            let links = links.into_iter().flatten().filter(|(_, linked)| Some(*linked) == service);
            for name in seen.flat_map(|(_, names)| names).chain(links.map(|(alias, _)| alias)) {
                let addresses = zone.entry(name.to_lowercase()).or_default();
                if !addresses.contains(&node.ip) {
                    addresses.push(node.ip);
                }
            }
        }
        zone
    }

    /// A name with several addresses is left to DNS: glibc takes only the first one from this file.
    fn hosts_file(&self, node: &NodeSpec, own: &Deployment) -> String {
        let mut text = String::from("127.0.0.1 localhost\n::1 localhost ip6-localhost\n");
        let mut named = vec!["localhost".to_string()];
        let mut add = |name: &str, ip: IpAddr| {
            if !named.contains(&name.to_lowercase()) {
                named.push(name.to_lowercase());
                let _ = writeln!(text, "{ip} {name}");
            }
        };
        own.extra_hosts.iter().for_each(|(name, ip)| add(name, *ip));
        add(&own.host_name, node.ip.into());
        let zone = self.zone(Some(own));
        // A reverse lookup finds an address's first line.
        let host_names = self.0.iter().map(|(_, other)| other.host_name.to_lowercase());
        for name in host_names.chain(zone.keys().cloned()) {
            if let Some([ip]) = zone.get(&name).map(Vec::as_slice) {
                add(&name, (*ip).into());
            }
        }
        text
    }

    /// Separates the nodes that share no network.
    fn isolate(&self, network: &Network) -> io::Result<()> {
        let mut texts = Vec::new();
        for (node, own) in &self.0 {
            let isolated = self.isolated_from(&node.name, own);
            if !isolated.is_empty() {
                let families =
                    [Family::Ipv4].into_iter().chain(network.ipv6().then_some(Family::Ipv6));
                texts.extend(families.map(|family| blocking(&node.name, family, &isolated)));
            }
        }
        let applied = arm(network, &texts).and_then(Armed::fire);
        applied.map_err(|error| io::Error::other(format!("cannot separate networks: {error}")))
    }

    fn isolated_from(&self, name: &Name, own: &Deployment) -> Vec<Ipv4Addr> {
        let others = self.0.iter().filter(|(node, _)| node.name != *name);
        others.filter(|(_, it)| !own.shares_network_with(it)).map(|(node, _)| node.ip).collect()
    }
}

/// Drops the packets from these addresses. The rules follow those of partitions and let the probes pass,
/// so that every fault is verified as usual.
fn blocking(node: &Name, family: Family, sources: &[Ipv4Addr]) -> RuleText {
    let mut text = String::from("*filter\n");
    for ip in sources {
        let ip: IpAddr = if family == Family::Ipv4 { (*ip).into() } else { ipv6_of(*ip).into() };
        let _ = writeln!(text, "-A INPUT -s {ip} -p udp --dport {PROBE_PORT} -j ACCEPT");
        let _ = writeln!(text, "-A INPUT -s {ip} -j DROP");
    }
    RuleText { node: node.clone(), family, text: text + "COMMIT\n" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{Service, Site};

    fn member(service: &str, last: u8, networks: &[&str]) -> (NodeSpec, Deployment) {
        let (name, site) = (format!("{service}-{last}"), Site::Local { process: None });
        let node = NodeSpec::database(name.as_str().into(), [10, 77, 0, last].into(), None, site);
        let names = |network: &&str| {
            (
                network.to_string(),
                vec![service.into(), name.clone(), format!("{service}.{network}")],
            )
        };
        let networks = networks.iter().map(names).collect();
        let deployment = Deployment { host_name: name, networks, ..Deployment::default() };
        (NodeSpec { service: Some(Service::new(service, 1)), ..node }, deployment)
    }

    #[test]
    fn a_node_sees_and_reaches_only_its_networks() {
        let mut all = [
            member("proxy", 1, &["front"]),
            member("web", 2, &["front", "back"]),
            member("web", 3, &["front", "back"]),
            member("db", 4, &["back"]),
        ];
        all[0].1.links = [("app".into(), "web".into()), ("store".into(), "db".into())].into();
        let wiring = Wiring(all.iter().map(|(node, deployment)| (node, deployment)).collect());
        let (proxy, web) = (wiring.0[0], wiring.0[1]);
        let zone = wiring.zone(Some(proxy.1));
        assert_eq!((zone["web"].len(), zone["web.front"].len(), zone["app"].len()), (2, 2, 2));
        assert!(["db", "web.back", "store"].iter().all(|name| !zone.contains_key(*name)));
        assert!(wiring.zone(None).contains_key("db"));
        assert_eq!(wiring.isolated_from(&proxy.0.name, proxy.1), [Ipv4Addr::new(10, 77, 0, 4)]);
        assert!(wiring.isolated_from(&web.0.name, web.1).is_empty());
        let hosts = wiring.hosts_file(proxy.0, proxy.1);
        assert!(hosts.contains("10.77.0.3 web-3\n") && !hosts.contains(" web\n"), "{hosts}");
    }
}
