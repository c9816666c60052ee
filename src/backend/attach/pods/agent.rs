//! Ephemeral containers. Kubernetes cannot remove them from a pod, so running ones are reused.
//!
//! The *agent* has the pod's network, and runs the node agent and its watchdog. The *tracer* also has the
//! processes of the server's container, and exits with them.
//!
//! A tracer is added for each start of a container that a fault may hit. Both exit after 15 minutes without a
//! run.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use serde_json::{Value, json};
use splitbrain_containers::kube::objects::{EphemeralContainer, Pod};
use splitbrain_containers::kube::{KubeError, Kubectl};
use splitbrain_spec::{NodeSpec, PodSite};
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep};

use super::stream::{self, Stream};
use crate::access::{AccessError, Machine, Output};
use crate::attach::agent::node_agent;

const IDLE: &str = include_str!("idle.pl");
const SELECT_IPTABLES: &str = include_str!("iptables.sh");
/// An ephemeral container exits when no run has used it for so many seconds.
const IDLE_LIMIT: &str = "900";
const STREAMS: &str = "/run/streams";
/// Includes the download of the image.
pub const STARTS_WITHIN: Duration = Duration::from_secs(120);
pub const POLL: Duration = Duration::from_millis(400);
/// The kubelet reports an exit late, and another run may add a container of the same name.
const ATTEMPTS: usize = 5;

/// The specification of an agent, or of the tracer for the container `target`.
pub(crate) fn agent_container(name: &str, image: &str, target: Option<&str>) -> Value {
    let capability = if target.is_some() { "SYS_PTRACE" } else { "NET_ADMIN" };
    json!({
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "targetContainerName": target,
        // The kubelet expands `$(NAME)` and `$$`.
        "command": ["perl", "-e", IDLE.replace('$', "$$"), IDLE_LIMIT, STREAMS, node_agent::ROOT],
        "securityContext": {
            "runAsUser": 0,
            "runAsGroup": 0,
            "runAsNonRoot": false,
            "capabilities": { "add": [capability] },
        },
    })
}

fn prefix(target: Option<&str>) -> &'static str {
    if target.is_some() { "splitbrain-tracer-" } else { "splitbrain-agent-" }
}

/// Our agents or tracers in a pod, the oldest first.
fn ours<'a>(pod: &'a Pod, target: Option<&'a str>) -> impl Iterator<Item = &'a EphemeralContainer> {
    let all = pod.spec.ephemeral_containers.iter();
    all.filter(move |it| {
        it.name.starts_with(prefix(target)) && it.target_container_name.as_deref() == target
    })
}

/// Whatever its image: all runs must use the same agent, which has the claim and the journal.
fn running<'a>(pod: &'a Pod, target: Option<&'a str>) -> Option<&'a str> {
    let is_running = |name: &&str| pod.container_status(name).is_some_and(|it| it.is_running());
    ours(pod, target).map(|it| &*it.name).find(is_running)
}

/// Why an ephemeral container will not start.
fn failure(pod: &Pod, name: &str) -> Option<String> {
    let state = &pod.container_status(name)?.state;
    let exit =
        state.terminated.as_ref().map(|it| format!("exit code {} {}", it.exit_code, it.message));
    // Such as ErrImagePull, ImagePullBackOff, InvalidImageName and RunContainerError.
    let is_error = |reason: &str| reason.contains("Image") || reason.ends_with("ContainerError");
    let error = state.waiting.as_ref().filter(|it| is_error(&it.reason));
    exit.or(error.map(|it| format!("{}: {}", it.reason, it.message)))
}

/// Reads a pod again. `None` if it has been deleted or replaced.
async fn reread(kubectl: &Kubectl, pod: &Pod) -> Result<Option<Pod>, KubeError> {
    let now = kubectl.get::<Pod>(&pod.metadata.namespace, "pod", &pod.metadata.name).await?;
    Ok(now.filter(|now| now.metadata.uid == pod.metadata.uid && !now.is_leaving()))
}

async fn exec(kubectl: &Kubectl, pod: &Pod, container: &str) -> Result<Arc<Stream>, String> {
    let mut command = kubectl.command(&pod.metadata.namespace);
    command.args(["exec", "--stdin", "--container", container, &pod.metadata.name]);
    command.args(["--", "perl", "-e", stream::PROGRAM, STREAMS]);
    Stream::open(command).await
}

/// As [`exec`], for an agent that may not have chosen its variant of iptables yet.
async fn exec_agent(kubectl: &Kubectl, pod: &Pod, container: &str) -> Result<Arc<Stream>, String> {
    let stream = exec(kubectl, pod, container).await?;
    let output =
        stream.run(&["sh", "-c", SELECT_IPTABLES, "iptables", node_agent::ROOT], b"").await;
    output.map_err(|error| error.to_string())?.text().map(|_| stream)
}

/// Opens a stream to a pod's agent, or to its tracer for `target`, and adds that container if none runs.
/// `None` if the pod is deleted meanwhile.
pub async fn attach(
    kubectl: &Kubectl,
    mut pod: Pod,
    image: &str,
    target: Option<&str>,
) -> Result<Option<Arc<Stream>>, String> {
    if let Some(field) = pod.shared_host_namespace() {
        return Err(format!("the pod has `{field}`, so faults would apply to its machine"));
    }
    let (deadline, mut failures, mut added) = (Instant::now() + STARTS_WITHIN, 0, None::<String>);
    loop {
        let is_starting = ours(&pod, target).any(|it| failure(&pod, &it.name).is_none());
        let step = match (running(&pod, target), &added) {
            (Some(name), _) if target.is_some() => exec(kubectl, &pod, name).await.map(Some),
            (Some(name), _) => exec_agent(kubectl, &pod, name).await.map(Some),
            (None, _) if is_starting => Ok(None),
            (None, Some(name)) => {
                return Err(format!(
                    "the ephemeral container {name} did not start ({}). Build the image {image} with \
                     `splitbrain agent-image` and load it into the cluster, or select another with \
                     `--agent-image`",
                    failure(&pod, name).unwrap_or_default().trim_end()
                ));
            }
            (None, None) => {
                let name = format!("{}{}", prefix(target), pod.spec.ephemeral_containers.len() + 1);
                let (container, at) = (agent_container(&name, image, target), &pod.metadata);
                let patched =
                    kubectl.patch_ephemeral(&at.namespace, &at.name, &container, false).await;
                added = patched.is_ok().then_some(name);
                patched.map(|()| None).map_err(|error| error.to_string())
            }
        };
        failures += usize::from(step.is_err());
        if failures == ATTEMPTS || matches!(step, Ok(Some(_))) {
            return step;
        } else if Instant::now() >= deadline {
            return Err(format!(
                "the ephemeral container did not start within {} s. See `kubectl describe pod {}`",
                STARTS_WITHIN.as_secs(),
                pod.metadata.name
            ));
        }
        sleep(POLL).await;
        match reread(kubectl, &pod).await.map_err(|error| error.to_string())? {
            Some(now) => pod = now,
            None => return Ok(None),
        }
    }
}

/// The agent of one pod.
pub struct Agent {
    name: String,
    pub kubectl: Kubectl,
    /// As of the time of the connection.
    pub pod: Pod,
    pub ip: Ipv4Addr,
    pub stream: Arc<Stream>,
    is_gone: AtomicBool,
    infrastructure: OnceCell<Vec<IpAddr>>,
}

impl Agent {
    pub fn new(kubectl: Kubectl, pod: Pod, ip: Ipv4Addr, stream: Arc<Stream>) -> Arc<Agent> {
        let name = format!("pod {}", pod.metadata.name);
        Arc::new(Agent {
            name,
            kubectl,
            pod,
            ip,
            stream,
            is_gone: AtomicBool::new(false),
            infrastructure: OnceCell::new(),
        })
    }

    /// The addresses in the pod's routes and DNS configuration. The kubelet's probes may come from a gateway.
    pub async fn infrastructure(&self) -> Result<&[IpAddr], AccessError> {
        let read = || async {
            let command = ["sh", "-ec", "ip route show table all; cat /etc/resolv.conf || true"];
            let text =
                self.run(&command, b"").await?.text().map_err(|why| AccessError::Unreached {
                    machine: self.name.clone(),
                    reason: format!("cannot read its routes: {why}"),
                })?;
            Ok(text.split_whitespace().flat_map(str::parse).collect())
        };
        self.infrastructure.get_or_try_init(read).await.map(Vec::as_slice)
    }

    pub fn set_gone(&self) {
        self.is_gone.store(true, Ordering::Relaxed);
    }

    /// Asks the API server whether the deletion of the pod explains a failure.
    pub async fn confirm_gone(&self) -> bool {
        if !self.is_gone() && matches!(reread(&self.kubectl, &self.pod).await, Ok(None)) {
            self.set_gone();
        }
        self.is_gone()
    }

    pub fn lost(&self, why: impl std::fmt::Display) -> AccessError {
        let reason = format!("lost the connection to its agent ({why})");
        AccessError::Unreached { machine: self.name.clone(), reason }
    }
}

#[async_trait]
impl Machine for Agent {
    fn name(&self) -> &str {
        &self.name
    }

    fn is_gone(&self) -> bool {
        self.is_gone.load(Ordering::Relaxed)
    }

    async fn run(&self, command: &[&str], input: &[u8]) -> Result<Output, AccessError> {
        let result = self.stream.run(command, input).await;
        if !matches!(result, Ok(Output { status: 0, .. })) && self.confirm_gone().await {
            return Ok(Output { status: 0, stdout: Vec::new(), stderr: Vec::new() });
        }
        result.map_err(|error| self.lost(error))
    }
}

pub fn unreached(site: &PodSite, reason: impl ToString) -> AccessError {
    AccessError::Unreached { machine: format!("pod {}", site.name), reason: reason.to_string() }
}

/// Whether the last agent that has run was killed, so that its watchdog could not remove the rules.
fn has_lost_agent(pod: &Pod) -> bool {
    let exits =
        ours(pod, None).filter_map(|it| pod.container_status(&it.name)?.state.terminated.as_ref());
    exits.filter(|it| it.reason != "StartError").last().is_some_and(|it| it.exit_code != 0)
}

/// The agent that an earlier run has left in a node's pod, if it still runs. Adds no container. An agent that
/// was killed is an error.
pub(crate) async fn running_agent(
    node: &NodeSpec,
) -> Result<Option<Arc<dyn Machine>>, AccessError> {
    earlier_agent(node, false).await
}

/// As [`running_agent`], but replaces an agent that was killed.
pub async fn agent_to_heal(node: &NodeSpec) -> Result<Option<Arc<dyn Machine>>, AccessError> {
    earlier_agent(node, true).await
}

async fn earlier_agent(
    node: &NodeSpec,
    may_add: bool,
) -> Result<Option<Arc<dyn Machine>>, AccessError> {
    let Some(site) = node.site.pod() else { return Ok(None) };
    let failed = |error: KubeError| unreached(site, error);
    let kubectl = Kubectl::open(&site.cluster).await.map_err(failed)?;
    let pod = kubectl.get::<Pod>(&site.namespace, "pod", &site.name).await.map_err(failed)?;
    let Some(pod) = pod else { return Ok(None) };
    let stream = match running(&pod, None) {
        Some(name) => exec(&kubectl, &pod, name).await.map(Some),
        None if pod.is_leaving() || !has_lost_agent(&pod) => Ok(None),
        None if may_add => attach(&kubectl, pod.clone(), &site.agent_image, None).await,
        None => {
            Err("its agent was killed, so expired rules may remain. Run `splitbrain heal`".into())
        }
    };
    let found = stream.map_err(|why| unreached(site, why))?.zip(pod.ipv4());
    Ok(found.map(|(stream, ip)| Agent::new(kubectl, pod, ip, stream) as _))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_running_container_for_the_same_target_is_reused() {
        let (up, pulling) =
            (json!({"running": {}}), json!({"waiting": {"reason": "ErrImagePull"}}));
        let all = [
            ("debugger", None, &up),
            ("splitbrain-agent-2", None, &pulling),
            ("splitbrain-tracer-3", Some("db"), &json!({"terminated": {"exitCode": 137}})),
            ("splitbrain-tracer-4", Some("exporter"), &up),
            ("splitbrain-agent-5", None, &up),
            ("splitbrain-agent-6", None, &json!({"waiting": {"reason": "RunContainerError"}})),
            ("splitbrain-agent-7", None, &json!({"waiting": {"reason": "ContainerCreating"}})),
        ];
        let pod = json!({
            "spec": {"ephemeralContainers": all.map(|it| agent_container(it.0, "agent", it.1))},
            "status": {"ephemeralContainerStatuses": all.map(|it| json!({"name": it.0, "state": it.2}))},
        });
        let pod: Pod = serde_json::from_value(pod).unwrap();
        let found = [None, Some("db"), Some("exporter")].map(|target| running(&pod, target));
        assert_eq!(found, [Some("splitbrain-agent-5"), None, Some("splitbrain-tracer-4")]);
        assert_eq!(
            all.map(|it| failure(&pod, it.0).is_some()),
            [false, true, true, false, false, true, false]
        );
    }
}
