//! The pods of a Kubernetes cluster: how the user selects them, and what planning finds.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use clap::Args;
use serde::{Deserialize, Serialize};
use splitbrain_containers::kube::Cluster;
use splitbrain_containers::kube::operators::CustomResource;
use splitbrain_faults::{Fault, NodeState};

use crate::RunSpec;

/// The node that stands for the API server.
pub const API_SERVER: &str = "api-server";

/// The default image of the node agent. The tag changes when the agent no longer works in an older image.
pub const AGENT_IMAGE: &str = "splitbrain-agent:1";

// `--kube` with its options, or the section `kubernetes` of a target file. Not a doc comment: clap would make
// it the description of the command.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Args)]
pub struct PodSelection {
    /// Use these Kubernetes pods: a workload such as `statefulset/etcd`, or labels such as `app=etcd`.
    /// `--target` selects the driver
    #[arg(id = "kube", long = "kube", value_name = "PODS[:PORT]", group = "source")]
    pub pods: Option<String>,
    /// The context in the kubeconfig. Required with --yes or without a terminal [default: the current one]
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// The namespace of the pods [default: that of the context]
    #[arg(long, short, value_name = "NAME")]
    pub namespace: Option<String>,
    /// The container that runs the database [default: the only one, or the one that declares the port]
    #[arg(long, value_name = "NAME")]
    pub container: Option<String>,
    /// Other nodes that take part in faults, such as sentinels or a pooler (repeatable). With `--attach`:
    /// [SERVICE=]HOST:PORT,... With `--kube`: PODS[:PORT][@NAMESPACE]
    #[arg(long, value_name = "NODES")]
    pub supporting: Vec<String>,
    /// The operator that manages the database pods. It takes part in faults, as with `--supporting`
    #[arg(long, value_name = "PODS[@NAMESPACE]")]
    pub operator: Option<String>,
    #[arg(long, value_name = "IMAGE")]
    #[arg(help = format!("The image of the node agent (see `splitbrain agent-image`) [default: {AGENT_IMAGE}]"))]
    pub agent_image: Option<String>,
    /// Allow the fault `delete-pod`
    #[arg(long)]
    pub allow_delete: bool,
    /// For `--discover`: planning only proposes the pods.
    #[arg(skip)]
    pub proposes: bool,
}

impl PodSelection {
    /// The arguments that follow `--kube PODS`.
    pub fn options(&self) -> Vec<String> {
        let PodSelection {
            pods: _,
            context,
            namespace,
            container,
            supporting,
            operator,
            agent_image,
            allow_delete,
            proposes: _,
        } = self;
        let mut words = Vec::new();
        for (flag, values) in [
            ("--context", context.as_slice()),
            ("--namespace", namespace.as_slice()),
            ("--container", container.as_slice()),
            ("--supporting", supporting.as_slice()),
            ("--operator", operator.as_slice()),
            ("--agent-image", agent_image.as_slice()),
        ] {
            words.extend(values.iter().flat_map(|value| [flag.to_string(), value.clone()]));
        }
        words.extend(allow_delete.then(|| "--allow-delete".to_string()));
        words
    }

    /// Takes what it does not specify from `defaults`.
    pub fn or(self, defaults: PodSelection) -> PodSelection {
        PodSelection {
            pods: self.pods.or(defaults.pods),
            context: self.context.or(defaults.context),
            namespace: self.namespace.or(defaults.namespace),
            container: self.container.or(defaults.container),
            supporting: if self.supporting.is_empty() {
                defaults.supporting
            } else {
                self.supporting
            },
            operator: self.operator.or(defaults.operator),
            agent_image: self.agent_image.or(defaults.agent_image),
            allow_delete: self.allow_delete || defaults.allow_delete,
            proposes: self.proposes,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PodSite {
    pub cluster: Cluster,
    pub agent_image: String,
    pub namespace: String,
    pub name: String,
    /// The container that pauses and kills apply to.
    pub container: String,
    /// The label selector that finds a replacement. `None` if that has the same name.
    pub selector: Option<String>,
    pub undeletable: Option<Undeletable>,
    /// Whether the container's `restartPolicy` is `Always`.
    pub restarts: bool,
    /// The UDP ports to which the cluster IP of a Service may lead.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub udp_ports: BTreeSet<u16>,
}

impl PodSite {
    /// Whether both are containers of one pod.
    pub fn is_same_pod(&self, other: &PodSite) -> bool {
        self.cluster == other.cluster
            && self.namespace == other.namespace
            && self.name == other.name
    }

    /// Why it must not get this kind of fault, if so.
    pub fn rejection(&self, fault: &Fault) -> Option<String> {
        let name = &self.name;
        if fault.replaces_pod() {
            return self.undeletable.map(|why| format!("cannot delete {name}: {why}"));
        }
        (fault.leaves == NodeState::Ended && !self.restarts).then(|| {
            format!(
                "cannot {} {name}: it would not restart without `restartPolicy: Always`",
                fault.name
            )
        })
    }
}

/// Why `delete-pod` is rejected for a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Undeletable {
    #[error("deleting pods requires `--allow-delete`")]
    NotAllowed,
    #[error("it has no controller that would replace it")]
    NoController,
    #[error("its container writes to no PersistentVolumeClaim, so its data would be lost")]
    NoVolume,
    #[error("the fault names one of its sidecars. Name the pod instead")]
    Sidecar,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApiServerSite {
    pub cluster: Cluster,
    /// Where pods reach it: the addresses of its Service, and then its own.
    pub endpoints: Vec<SocketAddr>,
    /// Whether the user named the context. Otherwise it was the current one.
    pub is_context_named: bool,
    /// The selected workloads that have fewer pods than replicas. They prevent a run, but not `heal`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete: Vec<String>,
    /// The resource that owns the database pods, unless a node is known to be its operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unselected_operator: Option<CustomResource>,
}

impl RunSpec {
    /// The resource whose operator would have to be a node for partitions to test a failover.
    pub fn missing_operator(&self) -> Option<&CustomResource> {
        let resource = self.target.kubernetes()?.unselected_operator.as_ref();
        resource.filter(|_| self.target.traits.failover != Some(false))
    }
}
