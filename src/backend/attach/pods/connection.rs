//! This process's connection to the pod of each node: its agent and its relays. The preflight and the run
//! share it, and it moves to the pod's replacement.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use splitbrain_containers::kube::objects::Pod;
use splitbrain_containers::kube::{KubeError, Kubectl};
use splitbrain_drivers::relays;
use splitbrain_spec::{NodeSpec, PodSite, TargetSpec};
use splitbrain_support::moves::Moves;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::agent::{self, Agent, POLL, STARTS_WITHIN, unreached};
use super::relay::{self, Route};
use super::stream::detached;
use crate::access::{AccessError, Machine};
use crate::attach::agent::node_agent;
use crate::attach::host::sockets;
use crate::attach::tell;

/// How long the sweeper waits for one pod before it uses the others.
const LOCATED_WITHIN: Duration = Duration::from_secs(15);

/// Each with the name of its current pod.
static CONNECTIONS: Mutex<Vec<(Arc<Connection>, String)>> = Mutex::new(Vec::new());
/// The relays have consecutive addresses in 127.128.0.0/9. The start is random, because processes must not
/// share one.
static FIRST_RELAY: LazyLock<u32> =
    LazyLock::new(|| Ipv4Addr::new(127, rand::random_range(128..255), rand::random(), 1).to_bits());

pub struct Connection {
    pub node: NodeSpec,
    pub site: PodSite,
    index: usize,
    current: tokio::sync::Mutex<Option<(Arc<Agent>, watch::Sender<Route>)>>,
}

/// Reconnects to replaced pods, and returns their addresses.
pub(crate) async fn locate(target: &TargetSpec) -> Moves {
    let connections = Connection::all(target);
    join_all(connections.iter().map(locate_pod)).await.into_iter().collect()
}

/// The pod's planned address, and its current one if it has an agent.
async fn locate_pod(connection: &Arc<Connection>) -> (IpAddr, Option<IpAddr>) {
    let agent = timeout(LOCATED_WITHIN, connection.agent()).await.ok().and_then(Result::ok);
    (connection.node.ip.into(), agent.map(|agent| agent.ip.into()))
}

fn connections() -> MutexGuard<'static, Vec<(Arc<Connection>, String)>> {
    CONNECTIONS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Connection {
    /// In the order of the nodes. Sidecars use that of their pod, and the API server has none.
    pub fn all(target: &TargetSpec) -> Vec<Arc<Connection>> {
        let mut all = connections();
        let of = |node: &NodeSpec| {
            let site = node.site.pod()?;
            let index = all.iter().position(|(it, _)| it.site == *site).unwrap_or(all.len());
            if index == all.len() {
                let (node, current) = (node.clone(), tokio::sync::Mutex::default());
                let connection = Connection { node, site: site.clone(), index, current };
                all.push((Arc::new(connection), site.name.clone()));
            }
            Some(Arc::clone(&all[index].0))
        };
        target.nodes.selected().iter().filter_map(of).collect()
    }

    /// The loopback address of its relays.
    pub fn relay_ip(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(*FIRST_RELAY + self.index as u32)
    }

    /// The agent of the node's current pod.
    pub async fn agent(self: &Arc<Self>) -> Result<Arc<Agent>, AccessError> {
        let missing = format!("it is not running after {} s", STARTS_WITHIN.as_secs());
        self.await_agent().await?.ok_or_else(|| unreached(&self.site, missing))
    }

    /// `None` if the node has had no pod for [`STARTS_WITHIN`].
    pub async fn await_agent(self: &Arc<Self>) -> Result<Option<Arc<Agent>>, AccessError> {
        let connection = Arc::clone(self);
        let agent = detached(async move { connection.reconnect().await }).await;
        agent.map_err(|why| unreached(&self.site, why))
    }

    async fn reconnect(&self) -> Result<Option<Arc<Agent>>, String> {
        let mut current = self.current.lock().await;
        if let Some((agent, _)) = &*current
            && agent.stream.is_open()
            && !agent.is_gone()
        {
            return Ok(Some(Arc::clone(agent)));
        }
        let Some(agent) = self.attach().await? else { return Ok(None) };
        let route = (Arc::clone(&agent.stream), agent.ip);
        let routes = match current.take() {
            Some((_, routes)) => {
                routes.send_replace(route);
                routes
            }
            None => self.open_relays(&agent, route).await?,
        };
        *current = Some((Arc::clone(&agent), routes));
        Ok(Some(agent))
    }

    async fn attach(&self) -> Result<Option<Arc<Agent>>, String> {
        let kubectl = Kubectl::open(&self.site.cluster).await.map_err(|error| error.to_string())?;
        let (image, deadline) = (&self.site.agent_image, Instant::now() + STARTS_WITHIN);
        while Instant::now() < deadline {
            if let Some(pod) = self.find_pod(&kubectl).await.map_err(|error| error.to_string())?
                && let Some(ip) = pod.ipv4()
                && let Some(stream) = agent::attach(&kubectl, pod.clone(), image, None).await?
            {
                return Ok(Some(Agent::new(kubectl, pod, ip, stream)));
            }
            sleep(POLL).await;
        }
        Ok(None)
    }

    /// The pod of the same name, or else a selected one of the same workload that is no other node's.
    async fn find_pod(&self, kubectl: &Kubectl) -> Result<Option<Pod>, KubeError> {
        let PodSite { namespace, selector, .. } = &self.site;
        let name = connections()[self.index].1.clone();
        let named =
            kubectl.get::<Pod>(namespace, "pod", &name).await?.filter(|it| !it.is_leaving());
        if named.is_some() || selector.is_none() {
            return Ok(named);
        }
        let selected = kubectl.list::<Pod>(namespace, "pods", selector.as_deref()).await?;
        let mut all = connections();
        let is_taken = |pod: &Pod| {
            all.iter()
                .any(|(it, name)| it.site.namespace == *namespace && *name == pod.metadata.name)
        };
        let is_replica =
            |pod: &Pod| self.node.service.as_ref().is_some_and(|it| *it.name == *pod.workload());
        let free =
            selected.into_iter().filter(is_replica).find(|pod| !pod.is_leaving() && !is_taken(pod));
        Ok(free.inspect(|pod| all[self.index].1.clone_from(&pod.metadata.name)))
    }

    /// Relays every TCP port under its own number, because drivers derive some ports from others. Only the
    /// client port can get another number.
    async fn open_relays(
        &self,
        agent: &Agent,
        route: Route,
    ) -> Result<watch::Sender<Route>, String> {
        let found = node_agent::sockets(agent).await.map_err(|error| error.to_string())?;
        let mut ports = sockets::tcp_ports(&found, agent.ip);
        ports.extend(self.node.port);
        ports.extend(self.node.service.iter().flat_map(|it| &it.ports));
        let ip = self.relay_ip();
        let (routes, mut renumbered) = (watch::Sender::new(route), BTreeMap::new());
        for port in ports {
            let open = |local| relay::open(SocketAddrV4::new(ip, local), port, routes.subscribe());
            let Err(error) = open(port).await else { continue };
            let failed = |error| format!("cannot relay port {port} of {}: {error}", agent.name());
            if self.node.main_port(None) == Some(port) {
                renumbered.insert(port, open(0).await.map_err(failed)?);
            } else if error.kind() == io::ErrorKind::AddrInUse {
                tell(&[format!(
                    "{}. If the driver uses that port, stop its server on this host",
                    failed(error)
                )]);
            } else {
                tracing::info!("{}", failed(error));
            }
        }
        relays::register(&self.site, ip, renumbered);
        Ok(routes)
    }
}
