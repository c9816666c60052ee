//! Tells the drivers which pods the name or cluster IP of a Service leads to. A server may advertise either.
//!
//! A Service without a selector is not mapped.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use splitbrain_containers::kube::objects::dns_names;
use splitbrain_targets::containers::set_virtual_hosts;

use super::Member;
use super::inventory::Inventory;

pub fn publish(inventory: &Inventory, members: &[Member]) {
    let relay = |it: &Member| (it.state().agent.pod.metadata.uid.clone(), it.connection.relay_ip());
    set_virtual_hosts(destinations(inventory, &members.iter().map(relay).collect()));
}

/// `relays` has the local address of each node's pod, by UID.
fn destinations(
    inventory: &Inventory,
    relays: &BTreeMap<String, Ipv4Addr>,
) -> BTreeMap<String, BTreeSet<Ipv4Addr>> {
    let mut hosts = BTreeMap::<String, BTreeSet<Ipv4Addr>>::new();
    for service in &inventory.services {
        let mut pods = Vec::from_iter(inventory.pods.values().filter(|it| service.selects(it)));
        // Clients also reach a pod that is not Ready, so it stands for a Service that has no other.
        if pods.iter().any(|it| service.leads_to(it)) {
            pods.retain(|it| service.leads_to(it));
        }
        let names = dns_names(&service.metadata.name, &service.metadata.namespace);
        for host in names.into_iter().chain(service.addresses().map(|ip| ip.to_string())) {
            let ips = pods.iter().filter_map(|it| relays.get(&it.metadata.uid));
            hosts.entry(host).or_default().extend(ips);
        }
    }
    // A node keeps the name of its workload, which a Service for other pods may have too.
    hosts.retain(|_, ips| !ips.is_empty());
    hosts
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_service_leads_to_its_ready_pods_or_else_to_all() {
        let pod = |(name, ready): (&str, &str)| {
            let metadata = json!({"uid": name, "namespace": "x", "labels": {"all": "", name: ""}});
            let status = json!({"conditions": [{"type": "Ready", "status": ready}]});
            (name.to_string(), from_value(json!({"metadata": metadata, "status": status})).unwrap())
        };
        let service = |(name, ip): (&str, &str)| {
            let spec = json!({"selector": {name: ""}, "clusterIPs": [ip]});
            from_value(json!({"metadata": {"name": name, "namespace": "x"}, "spec": spec})).unwrap()
        };
        let inventory = Inventory {
            pods: [("a", "True"), ("b", "False")].map(pod).into(),
            services: [("all", "10.96.0.9"), ("b", "None"), ("other", "None")].map(service).into(),
            reselected: BTreeMap::new(),
        };
        let (a, b) = (Ipv4Addr::new(127, 128, 0, 1), Ipv4Addr::new(127, 128, 0, 2));
        let hosts = destinations(&inventory, &[("a".into(), a), ("b".into(), b)].into());
        for (host, expected) in [("all", a), ("10.96.0.9", a), ("b.x.svc", b)] {
            assert_eq!(hosts[host], BTreeSet::from([expected]), "{host}");
        }
        assert!(!hosts.contains_key("other"));
    }
}
