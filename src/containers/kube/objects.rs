//! The fields of Kubernetes API objects that splitbrain reads. See
//! <https://kubernetes.io/docs/reference/kubernetes-api/>.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use serde::Deserialize;
use serde::de::IgnoredAny;

pub type Labels = BTreeMap<String, String>;

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Metadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub labels: Labels,
    pub annotations: Labels,
    pub owner_references: Vec<Owner>,
    pub deletion_timestamp: Option<String>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Owner {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub controller: bool,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Pod {
    pub metadata: Metadata,
    pub spec: PodSpec,
    pub status: PodStatus,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodSpec {
    pub containers: Vec<Container>,
    pub init_containers: Vec<Container>,
    pub ephemeral_containers: Vec<EphemeralContainer>,
    pub termination_grace_period_seconds: u64,
    pub volumes: Vec<Volume>,
    pub host_network: bool,
    #[serde(rename = "hostPID")]
    pub host_pid: bool,
    pub hostname: Option<String>,
    pub subdomain: Option<String>,
    restart_policy: RestartPolicy,
    pub service_account_name: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
enum RestartPolicy {
    #[default]
    Always,
    OnFailure,
    Never,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Container {
    pub name: String,
    pub image: String,
    pub command: Vec<String>,
    pub args: Vec<String>,
    pub ports: Vec<ContainerPort>,
    pub volume_mounts: Vec<VolumeMount>,
    pub env: Vec<Variable>,
    pub startup_probe: Option<Probe>,
    pub liveness_probe: Option<Probe>,
    pub readiness_probe: Option<Probe>,
    pub resources: Resources,
    /// `Always` makes an init container a sidecar.
    restart_policy: Option<RestartPolicy>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Resources {
    pub limits: BTreeMap<String, IgnoredAny>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Variable {
    pub name: String,
    pub value: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Probe {
    pub initial_delay_seconds: u64,
    pub period_seconds: u64,
    timeout_seconds: u64,
    failure_threshold: u64,
}

impl Probe {
    /// How long the kubelet may take to reach `failureThreshold`. Its probes do not overlap, so one that times out
    /// can delay the next.
    pub fn fails_within(&self) -> Duration {
        let interval = self.period_seconds.max(self.timeout_seconds);
        Duration::from_secs(interval * self.failure_threshold + self.timeout_seconds)
    }
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct EphemeralContainer {
    pub name: String,
    pub target_container_name: Option<String>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ContainerPort {
    pub name: Option<String>,
    pub container_port: u16,
    #[serde(default)]
    pub protocol: Protocol,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Protocol {
    #[default]
    Tcp,
    Udp,
    #[serde(other)]
    Other,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct VolumeMount {
    pub name: String,
    pub read_only: bool,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Volume {
    pub name: String,
    pub persistent_volume_claim: Option<IgnoredAny>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodStatus {
    pub phase: Phase,
    #[serde(rename = "podIPs")]
    pub pod_ips: Vec<PodIp>,
    #[serde(rename = "hostIP")]
    pub host_ip: Option<IpAddr>,
    conditions: Vec<Condition>,
    container_statuses: Vec<ContainerStatus>,
    init_container_statuses: Vec<ContainerStatus>,
    ephemeral_container_statuses: Vec<ContainerStatus>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Condition {
    #[serde(rename = "type")]
    kind: String,
    status: String,
    message: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ContainerStatus {
    name: String,
    /// It changes with each restart.
    #[serde(rename = "containerID")]
    pub id: String,
    pub state: ContainerState,
    last_state: ContainerState,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ContainerState {
    running: Option<IgnoredAny>,
    pub waiting: Option<Waiting>,
    pub terminated: Option<Terminated>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Waiting {
    pub reason: String,
    pub message: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Terminated {
    #[serde(rename = "containerID")]
    pub id: String,
    pub exit_code: i32,
    pub reason: String,
    pub message: String,
    pub started_at: Option<String>,
}

impl Container {
    /// Those that it declares.
    pub fn tcp_ports(&self) -> impl Iterator<Item = u16> {
        self.ports.iter().filter(|it| it.protocol == Protocol::Tcp).map(|it| it.container_port)
    }

    /// Empty if it runs the command of its image.
    pub fn command_line(&self) -> String {
        [&self.command[..], &self.args[..]].concat().join(" ")
    }
}

impl ContainerStatus {
    pub fn is_running(&self) -> bool {
        self.state.running.is_some()
    }

    /// Whether it is down, unless it has exited with 0.
    pub fn has_failed(&self) -> bool {
        let exit = self.state.terminated.as_ref().or(self.last_state.terminated.as_ref());
        !self.is_running() && exit.is_none_or(|it| it.exit_code != 0)
    }

    /// The kubelet keeps only the last two.
    pub fn exit_of(&self, id: &str) -> Option<&Terminated> {
        self.state.terminated.iter().chain(&self.last_state.terminated).find(|it| it.id == id)
    }
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Event {
    pub message: String,
    pub last_timestamp: Option<String>,
}

#[derive(Deserialize)]
pub struct List<T> {
    pub items: Vec<T>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
pub enum Phase {
    #[default]
    Pending,
    Running,
    Succeeded,
    Failed,
    #[serde(other)]
    Unknown,
}

#[derive(Debug, Clone, Deserialize)]
pub struct PodIp {
    pub ip: IpAddr,
}

impl Pod {
    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        self.status.pod_ips.iter().map(|it| it.ip)
    }

    pub fn is_among(&self, pods: &[&Pod]) -> bool {
        let Metadata { name, namespace, .. } = &self.metadata;
        pods.iter().any(|it| it.metadata.name == *name && it.metadata.namespace == *namespace)
    }

    /// The regular ones, and then the init containers.
    pub fn containers(&self) -> impl Iterator<Item = &Container> {
        self.spec.containers.iter().chain(&self.spec.init_containers)
    }

    /// Of any kind of container.
    pub fn container_status(&self, name: &str) -> Option<&ContainerStatus> {
        let own = self.status.container_statuses.iter().chain(&self.status.init_container_statuses);
        own.chain(&self.status.ephemeral_container_statuses).find(|it| it.name == name)
    }

    /// Whether the kubelet restarts the container after any exit.
    pub fn restarts(&self, container: &Container) -> bool {
        let is_regular = self.spec.containers.iter().any(|it| it.name == container.name);
        let inherited = is_regular.then_some(self.spec.restart_policy);
        container.restart_policy.or(inherited) == Some(RestartPolicy::Always)
    }

    /// The condition `Ready`. The error is the kubelet's reason.
    pub fn readiness(&self) -> Result<(), &str> {
        match self.status.conditions.iter().find(|it| it.kind == "Ready") {
            Some(condition) if condition.status == "True" => Ok(()),
            Some(condition) => Err(&condition.message),
            None => Err("it has no status"),
        }
    }

    /// Whether its containers have exited for good.
    pub fn has_ended(&self) -> bool {
        matches!(self.status.phase, Phase::Succeeded | Phase::Failed)
    }

    pub fn is_leaving(&self) -> bool {
        self.metadata.deletion_timestamp.is_some() || self.has_ended()
    }

    pub fn ipv4(&self) -> Option<Ipv4Addr> {
        self.addresses().find_map(ipv4)
    }

    /// The field by which it shares a namespace with its machine. An agent there would act on the machine.
    pub fn shared_host_namespace(&self) -> Option<&'static str> {
        let network = self.spec.host_network.then_some("hostNetwork");
        network.or(self.spec.host_pid.then_some("hostPID"))
    }

    pub fn controller(&self) -> Option<&Owner> {
        self.metadata.owner_references.iter().find(|owner| owner.controller)
    }

    /// The name of its Deployment, or else of its controller, or else its own.
    pub fn workload(&self) -> &str {
        let Some(Owner { name, .. }) = self.controller() else { return &self.metadata.name };
        let hash = self.metadata.labels.get("pod-template-hash");
        hash.and_then(|hash| name.strip_suffix(hash)?.strip_suffix('-')).unwrap_or(name)
    }

    /// The kind of its [workload](Self::workload) as kubectl names it, if that is a [`Workload`].
    pub fn workload_kind(&self) -> Option<&'static str> {
        let owner = self.controller().filter(|it| it.api_version == "apps/v1")?;
        match owner.kind.as_str() {
            "StatefulSet" => Some("statefulset"),
            "DaemonSet" => Some("daemonset"),
            "ReplicaSet" if self.workload() == owner.name => Some("replicaset"),
            "ReplicaSet" => Some("deployment"),
            _ => None,
        }
    }
}

pub fn ipv4(ip: IpAddr) -> Option<Ipv4Addr> {
    match ip {
        IpAddr::V4(ip) => Some(ip),
        IpAddr::V6(_) => None,
    }
}

/// A StatefulSet, Deployment, ReplicaSet or DaemonSet.
#[derive(Debug, Clone, Deserialize)]
pub struct Workload {
    pub metadata: Metadata,
    pub spec: WorkloadSpec,
}

#[derive(Debug, Clone, Deserialize)]
pub struct WorkloadSpec {
    pub selector: LabelSelector,
    pub replicas: Option<usize>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LabelSelector {
    match_labels: Labels,
    match_expressions: Vec<Requirement>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(tag = "operator")]
enum Requirement {
    In { key: String, values: Vec<String> },
    NotIn { key: String, values: Vec<String> },
    Exists { key: String },
    DoesNotExist { key: String },
}

impl LabelSelector {
    /// In the syntax of `kubectl --selector`.
    pub fn text(&self) -> String {
        let labels = self.match_labels.iter().map(|(key, value)| format!("{key}={value}"));
        let expressions = self.match_expressions.iter().map(|requirement| match requirement {
            Requirement::In { key, values } => format!("{key} in ({})", values.join(",")),
            Requirement::NotIn { key, values } => format!("{key} notin ({})", values.join(",")),
            Requirement::Exists { key } => key.clone(),
            Requirement::DoesNotExist { key } => format!("!{key}"),
        });
        Vec::from_iter(labels.chain(expressions)).join(",")
    }
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Service {
    pub metadata: Metadata,
    pub spec: ServiceSpec,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct ServiceSpec {
    pub selector: Labels,
    /// `["None"]` for a headless Service.
    #[serde(rename = "clusterIPs")]
    pub cluster_ips: Vec<String>,
    pub ports: Vec<Port>,
    #[serde(rename = "publishNotReadyAddresses")]
    ignores_readiness: bool,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Port {
    pub port: u16,
    #[serde(default)]
    pub protocol: Protocol,
    target_port: Option<TargetPort>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(untagged)]
enum TargetPort {
    Number(u16),
    Name(String),
}

impl Port {
    /// The port of a pod to which a Service forwards this one.
    pub fn target_in(&self, pod: &Pod) -> Option<u16> {
        let mut ports = pod.containers().flat_map(|it| &it.ports);
        match self.target_port.as_ref()? {
            TargetPort::Number(number) => Some(*number),
            TargetPort::Name(name) => {
                Some(ports.find(|it| it.name.as_ref() == Some(name))?.container_port)
            }
        }
    }
}

impl Service {
    pub fn selects(&self, pod: &Pod) -> bool {
        let selector = &self.spec.selector;
        self.metadata.namespace == pod.metadata.namespace
            && !selector.is_empty()
            && selector.iter().all(|(key, value)| pod.metadata.labels.get(key) == Some(value))
    }

    /// Whether new connections may reach the pod.
    pub fn leads_to(&self, pod: &Pod) -> bool {
        self.selects(pod) && (self.spec.ignores_readiness || pod.readiness().is_ok())
    }

    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        self.spec.cluster_ips.iter().filter_map(|ip| ip.parse().ok())
    }

    pub fn has_cluster_ip(&self) -> bool {
        self.addresses().next().is_some()
    }
}

/// The forms of a name in the cluster's DNS.
pub fn dns_names(name: &str, namespace: &str) -> Vec<String> {
    let qualified =
        ["", ".svc", ".svc.cluster.local"].map(|end| format!("{name}.{namespace}{end}"));
    qualified.into_iter().chain([name.to_string()]).collect()
}

#[derive(Debug, Clone, Default, Deserialize)]
pub struct EndpointSlice {
    pub endpoints: Option<Vec<Endpoint>>,
    pub ports: Option<Vec<Port>>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Endpoint {
    pub addresses: Vec<IpAddr>,
}

/// It has no `Debug`, so that it cannot be logged.
#[derive(Deserialize)]
pub struct Secret {
    /// The values are in base64.
    #[serde(default)]
    pub data: BTreeMap<String, String>,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_probe_fails_after_its_threshold_of_periods_or_timeouts() {
        let seconds = |period: u64, timeout: u64| {
            let probe = json!({ "periodSeconds": period, "timeoutSeconds": timeout, "failureThreshold": 3 });
            Probe::deserialize(probe).unwrap().fails_within().as_secs()
        };
        assert_eq!([seconds(10, 1), seconds(2, 5)], [31, 20]);
    }
}
