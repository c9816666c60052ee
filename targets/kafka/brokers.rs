//! Maps the brokers in a metadata response to the nodes of the target.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use kafka_protocol::messages::metadata_response::MetadataResponseBroker as Broker;
use kafka_protocol::messages::{BrokerId, MetadataResponse};

use super::PORT;
use crate::driver::{Cluster, Node};

/// The replication factor of our topics, if the cluster has that many brokers and `replicas` is not `all`.
const REPLICAS: usize = 3;

/// What all clients have learned about the brokers.
#[derive(Debug, Default)]
pub struct Brokers {
    /// The addresses of advertised host names.
    resolved: Mutex<HashMap<String, Vec<IpAddr>>>,
    /// The most brokers in any response. Metadata omits brokers that are down.
    most: AtomicUsize,
}

impl Brokers {
    pub fn replication_factor(&self, cluster: &Cluster) -> i16 {
        let wanted = if cluster.setting("replicas") == "all" { usize::MAX } else { REPLICAS };
        self.most.load(Ordering::Relaxed).clamp(1, wanted) as i16
    }

    /// The node of each broker that has one.
    ///
    /// A broker matches by host and port, or by a name or published port of a container. Failing that, it
    /// matches by host alone (a forwarded port) or by port alone (another interface), if no other broker and no
    /// other node has that host or port.
    pub async fn nodes(
        &self,
        metadata: &MetadataResponse,
        cluster: &Cluster,
    ) -> BTreeMap<BrokerId, Node> {
        let (brokers, nodes) = (&metadata.brokers, &cluster.nodes);
        self.most.fetch_max(brokers.len(), Ordering::Relaxed);
        let mut found = BTreeMap::new();
        for broker in brokers {
            let port = u16::try_from(broker.port).unwrap_or_default();
            if let Some(node) = cluster.node_advertised_as(&broker.host, port, PORT) {
                found.insert(broker.node_id, node.clone());
                continue;
            }
            let on_host = self.on_host(&broker.host, nodes).await;
            let has_port = |node: &&Node| i32::from(node.endpoint(PORT).port()) == broker.port;
            let on_port: Vec<&Node> = nodes.iter().filter(has_port).collect();
            let same_host = brokers.iter().filter(|other| other.host == broker.host).count();
            let same_port = brokers.iter().filter(|other| other.port == broker.port).count();
            let node = match (&on_host[..], &on_port[..]) {
                _ if on_host.iter().any(has_port) => on_host.iter().copied().find(has_port),
                ([node], _) if same_host == 1 => Some(*node),
                ([], [node]) if same_port == 1 => Some(*node),
                _ => None,
            };
            found.extend(node.map(|node| (broker.node_id, node.clone())));
        }
        found
    }

    /// The nodes with this name or address.
    async fn on_host<'a>(&self, host: &str, nodes: &'a [Node]) -> Vec<&'a Node> {
        if let Some(node) = nodes.iter().find(|node| *node.name == *host) {
            return vec![node];
        }
        let resolved = || self.resolved.lock().unwrap_or_else(PoisonError::into_inner);
        let known = resolved().get(host).cloned();
        let ips = match known {
            Some(ips) => ips,
            None => {
                let found = tokio::net::lookup_host((host, 0)).await.into_iter().flatten();
                let ips: Vec<IpAddr> = found.map(|address| address.ip()).collect();
                resolved().insert(host.to_string(), ips.clone());
                ips
            }
        };
        nodes.iter().filter(|node| ips.contains(&crate::loopback::actual(node.ip))).collect()
    }
}

/// The error for a broker that matches no node.
pub fn unmatched(broker: &Broker) -> String {
    format!(
        "Kafka broker {} advertises {}:{}, which matches no node of the target. List every broker under \
         `nodes` with its advertised address.",
        broker.node_id.0, &*broker.host, broker.port
    )
}

#[cfg(test)]
mod tests {
    use kafka_protocol::protocol::StrBytes;

    use super::*;

    /// The index of the node of each advertised broker.
    async fn matched(
        advertised: &[(&'static str, i32)],
        nodes: &[(u8, u16)],
    ) -> Vec<Option<usize>> {
        let node = |(index, (host, port)): (usize, &(u8, u16))| Node {
            name: format!("n{index}").into(),
            index,
            ip: [127, 0, 0, *host].into(),
            port: Some(*port),
        };
        let nodes: Vec<Node> = (1..).zip(nodes).map(node).collect();
        let broker = |(id, (host, port)): (i32, &(&'static str, i32))| {
            let broker = Broker::default().with_node_id(BrokerId(id)).with_port(*port);
            broker.with_host(StrBytes::from_static_str(host))
        };
        let brokers = (1..).zip(advertised).map(broker).collect();
        let metadata = MetadataResponse::default().with_brokers(brokers);
        let found = Brokers::default().nodes(&metadata, &Cluster::new(nodes, [].into())).await;
        metadata.brokers.iter().map(|it| found.get(&it.node_id).map(|node| node.index)).collect()
    }

    #[tokio::test]
    async fn brokers_match_by_resolved_host_and_port() {
        let (ports, hosts) = ([(1, 9091), (1, 9092)], [(1, 9092), (2, 9092)]);
        let swapped = [Some(2), Some(1)];
        assert_eq!(matched(&[("127.0.0.1", 9092), ("127.0.0.1", 9091)], &ports).await, swapped);
        assert_eq!(matched(&[("localhost", 9092), ("localhost", 9091)], &ports).await, swapped);
        assert_eq!(matched(&[("127.0.1.1", 9092), ("127.0.1.1", 9091)], &ports).await, swapped);
        assert_eq!(matched(&[("127.0.0.2", 9092), ("n1", 9092)], &hosts).await, swapped);
        assert_eq!(matched(&[("127.0.0.2", 19092), ("127.0.0.1", 19092)], &hosts).await, swapped);
    }

    #[tokio::test]
    async fn an_unlisted_broker_is_not_taken_for_another() {
        let by_port = matched(&[("127.0.0.1", 9091), ("127.0.0.1", 9092)], &[(1, 9091)]).await;
        assert_eq!(by_port, [Some(1), None]);
        let by_host = matched(&[("127.0.0.1", 9092), ("127.0.0.2", 9092)], &[(1, 9092)]).await;
        assert_eq!(by_host, [Some(1), None]);
    }
}
