//! The ways around a partition of pods: Services that hide the sender's address, and pods that are no nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_containers::kube::objects::{Pod, Protocol, ipv4};
use splitbrain_faults::kinds::partition::ruleset::Ruleset;
use splitbrain_spec::API_SERVER;

use super::Pods;
use super::inventory::Inventory;
use crate::access::AccessError;
use crate::attach::agent::node_agent::{Attempt, KeeperError, Response};

/// How long a Service may still lead to a pod that it no longer selects.
const ROUTES_LAG: Duration = Duration::from_secs(5);

/// The node of each pod, by UID.
type Nodes = BTreeMap<String, Name>;

impl Pods {
    fn nodes(&self) -> Nodes {
        self.owners()
            .iter()
            .map(|it| (it.state().agent.pod.metadata.uid.clone(), it.node.name.clone()))
            .collect()
    }

    /// Tries the Services that the ruleset should block, and returns one sentence for each that it does not.
    pub(in crate::attach) async fn probe_services(
        &self,
        blocked: &Ruleset,
    ) -> Result<Vec<String>, KeeperError> {
        let is_between_pods = |link: &Link| *link.from != *API_SERVER && *link.to != *API_SERVER;
        if let Some(service) = self.masquerading.get()
            && blocked.links().iter().any(is_between_pods)
        {
            return Ok(vec![format!(
                "the cluster masquerades the traffic to the Service {service}, so the partition did not block it"
            )]);
        }
        let nodes = self.nodes();
        let of = |from: &Name| blocked_services(&self.inventory.borrow(), &nodes, from, blocked);
        let attempts = Vec::from_iter(self.owners().iter().map(|it| of(&it.node.name)));
        let tries = self.keepers.iter().zip(&attempts).map(|(keeper, it)| keeper.handshakes(it));
        let responses = try_join_all(tries).await?;
        // A Service without ready pods refuses connections itself.
        let leaks = responses.into_iter().flatten().filter(|(_, it)| *it == Response::Accepted);
        // It may have got other pods meanwhile.
        let leaks = leaks.filter(|(link, _)| of(&link.from).iter().any(|it| it.link == *link));
        let sentence = |(Link { from, to }, _)| {
            format!(
                "{from} could connect to the Service {to} despite the partition. The cluster may masquerade its traffic"
            )
        };
        Ok(leaks.map(sentence).collect())
    }

    /// The pods that the nodes' workloads have started during the run, and that have no rules.
    pub(in crate::attach) fn newcomers(&self) -> Vec<String> {
        let (inventory, known) = (self.inventory.borrow(), self.known());
        let is_replica =
            |pod: &&Pod| self.all.iter().any(|it| workload(&it.first) == workload(pod));
        let new = inventory.pods.values().filter(|it| !known.contains(&it.metadata.uid));
        new.filter(is_replica).map(|it| format!("the new pod {}", it.metadata.name)).collect()
    }

    /// The workloads whose pods are no nodes, with the addresses of those pods and of their Services.
    pub(in crate::attach) fn others(&self) -> BTreeMap<String, BTreeSet<IpAddr>> {
        let (nodes, inventory) = (self.nodes(), self.inventory.borrow());
        let mut others = BTreeMap::<String, BTreeSet<IpAddr>>::new();
        // The kubelet's probes would pass for traffic of a pod in the host's network.
        let is_other = |it: &&Pod| {
            !nodes.contains_key(&it.metadata.uid) && !it.has_ended() && !it.spec.host_network
        };
        for pod in inventory.pods.values().filter(is_other) {
            others.entry(pod.workload().into()).or_default().extend(inventory.addresses_of(pod));
        }
        others
    }

    /// The addresses of the nodes' gateways and DNS servers.
    pub(super) async fn infrastructure(&self) -> Result<BTreeSet<IpAddr>, AccessError> {
        let agents = Vec::from_iter(self.all.iter().map(|it| it.state().agent));
        let addresses = try_join_all(agents.iter().map(|it| it.infrastructure())).await?;
        Ok(BTreeSet::from_iter(addresses.concat()))
    }

    /// The infrastructure, the pods and Services in the nodes' namespaces, and the machines of those pods.
    pub(in crate::attach) async fn local_addresses(&self) -> Result<BTreeSet<IpAddr>, KeeperError> {
        let mut local = self.infrastructure().await?;
        let inventory = self.inventory.borrow();
        for pod in inventory.pods.values().chain(self.all.iter().map(|it| &it.first)) {
            local.extend(inventory.addresses_of(pod).chain(pod.status.host_ip));
        }
        Ok(local)
    }
}

fn workload(pod: &Pod) -> (&str, &str) {
    (&pod.metadata.namespace, pod.workload())
}

/// The ports of the Services that select only pods which `from` must not reach. With any other Service, a
/// connection does not show which pod has accepted it.
fn blocked_services(
    inventory: &Inventory,
    nodes: &Nodes,
    from: &Name,
    blocked: &Ruleset,
) -> Vec<Attempt> {
    let mut attempts = Vec::new();
    for (index, service) in inventory.services.iter().enumerate() {
        if inventory.reselected.get(&index).is_some_and(|time| time.elapsed() < ROUTES_LAG) {
            continue;
        }
        let pods = Vec::from_iter(inventory.pods.values().filter(|pod| service.selects(pod)));
        let Some(ip) = service.addresses().find_map(ipv4).filter(|_| !pods.is_empty()) else {
            continue;
        };
        for port in service.spec.ports.iter().filter(|it| it.protocol == Protocol::Tcp) {
            let is_blocked = |pod: &&Pod| {
                let Some(to) = nodes.get(&pod.metadata.uid) else { return false };
                blocked.blocks_connection(
                    &Link { from: from.clone(), to: to.clone() },
                    port.target_in(pod),
                )
            };
            if pods.iter().all(is_blocked) {
                let to = format!(
                    "{}.{}:{}",
                    service.metadata.name, service.metadata.namespace, port.port
                );
                let link = Link { from: from.clone(), to: to.into() };
                attempts.push(Attempt { link, ip, port: port.port, group: None });
            }
        }
    }
    attempts
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_service_is_probed_if_all_its_pods_are_blocked_on_its_target_port() {
        let pod = |(name, role): (&str, &str)| {
            let metadata = json!({"uid": name, "labels": {"all": "", role: ""}});
            let spec = json!({"containers": [{"ports": [{"name": "sql", "containerPort": 5432}]}]});
            (name.to_string(), from_value(json!({"metadata": metadata, "spec": spec})).unwrap())
        };
        let service = |name: &str| {
            let ports = json!([{"port": 1, "targetPort": "sql"}, {"port": 2, "targetPort": 80}]);
            let spec = json!({"selector": {name: ""}, "clusterIPs": ["10.96.0.9"], "ports": ports});
            from_value(json!({"metadata": {"name": name}, "spec": spec})).unwrap()
        };
        let inventory = Inventory {
            pods: [("a", "rw"), ("b", "ro"), ("c", "ro"), ("other", "web")].map(pod).into(),
            services: ["rw", "ro", "all", "web", "empty"].map(service).into(),
            reselected: BTreeMap::new(),
        };
        let nodes: Nodes = ["a", "b", "c"].map(|it| (it.into(), it.into())).into();
        let probed = |from: &str, blocked: &Ruleset| {
            let attempts = blocked_services(&inventory, &nodes, &from.into(), blocked);
            Vec::from_iter(attempts.into_iter().map(|it| it.link.to)).join(" ")
        };
        let mut blocked = Ruleset::dropping(
            &["b", "c"].map(|to| Link { from: "a".into(), to: to.into() }).into(),
        );
        assert_eq!([probed("a", &blocked), probed("b", &blocked)], ["ro.:1 ro.:2", "rw.:1 rw.:2"]);
        blocked.0[0].ports = [5432].into();
        assert_eq!(probed("b", &blocked), "rw.:1");
    }
}
