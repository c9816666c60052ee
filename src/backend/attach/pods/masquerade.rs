//! Finds out whether a Service with several pods hides the sender's address, which partitions rely on.
//! During a partition such a Service cannot be probed, because a pod on the sender's side may accept.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddrV4};
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use splitbrain_containers::kube::objects::{Port, Protocol, ipv4};
use tokio::time::timeout;

use super::{Member, Pods};
use crate::attach::agent::node_agent;
use crate::attach::agent::node_agent::KeeperError;
use crate::attach::host::sockets::End;

/// About half of them or more reach other pods than the sender.
const CONNECTIONS: usize = 20;
/// Fewer new connections from other addresses may be probes of the kubelet.
const EVIDENCE: usize = 3;
const CONNECTS_WITHIN: Duration = Duration::from_secs(2);

impl Pods {
    /// Call before the clients start. Masquerading is a setting of the cluster, so one Service decides.
    pub(in crate::attach) async fn detect_masquerading(&self) -> Result<(), KeeperError> {
        let services = self.inventory.borrow().services.clone();
        for service in &services {
            let selected =
                Vec::from_iter(self.owners().iter().filter(|it| service.selects(&it.first)));
            let (Some(ip), [sender, _, ..]) = (service.addresses().find_map(ipv4), &selected[..])
            else {
                continue;
            };
            for port in service.spec.ports.iter().filter(|it| it.protocol == Protocol::Tcp) {
                // A pod's connections to itself are always masqueraded.
                let before = self.foreign_peers(&selected[1..], port).await?;
                let (agent, address) = (sender.state().agent, SocketAddrV4::new(ip, port.port));
                let open = [(); CONNECTIONS].map(|()| agent.stream.connect(address));
                let results =
                    join_all(open.iter().map(|it| timeout(CONNECTS_WITHIN, it.next()))).await;
                if !results.iter().any(|it| matches!(it, Ok(Ok(_)))) {
                    continue;
                }
                let after = self.foreign_peers(&selected[1..], port).await?;
                if after.difference(&before).count() >= EVIDENCE {
                    self.masquerading.get_or_init(|| service.metadata.name.clone());
                }
                return Ok(());
            }
        }
        Ok(())
    }

    /// The other ends of the connections to a Service's port that come from no known pod.
    async fn foreign_peers(
        &self,
        receivers: &[&Member],
        port: &Port,
    ) -> Result<BTreeSet<End>, KeeperError> {
        let pods = BTreeSet::from_iter(
            self.inventory
                .borrow()
                .pods
                .values()
                .filter(|it| !it.spec.host_network)
                .flat_map(|it| it.addresses()),
        );
        let is_foreign = |ip: IpAddr| !ip.is_loopback() && !pods.contains(&ip);
        let of = async |member: &&Member| {
            let mut sockets = node_agent::sockets(&*member.state().agent).await?;
            sockets
                .retain(|it| it.state == "ESTAB" && it.local.port == port.target_in(&member.first));
            Ok::<_, KeeperError>(sockets)
        };
        let sockets = try_join_all(receivers.iter().map(of)).await?.into_iter().flatten();
        Ok(sockets.map(|it| it.peer).filter(|it| it.ip.is_some_and(is_foreign)).collect())
    }
}
