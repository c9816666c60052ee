//! The released types of a plan.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Function, Name};
use splitbrain_faults::format::is_default;
use splitbrain_faults::{FaultSpec, Needs};
use splitbrain_spec::format::{Need, Phase, Request};
use splitbrain_spec::{Check, Clients, NodeSpec, TargetSpec, WorkloadSpec};
use splitbrain_support::duration;
use splitbrain_workload::{DataType, HOLD, Transaction};

use super::Site;
use super::expectation::Expectation;

/// All that is needed to run it, and to run it again: the content of `plan.yaml`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// As it was asked for; what counts is the rest.
    pub request: Request,
    /// Seeds every random choice of the run.
    pub seed: u64,
    pub workload: Workload,
    pub target: Target,
}

/// What clients do, for how long, under which faults, and what is checked.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Workload {
    /// File name without its ending.
    pub name: String,
    pub data_type: &'static DataType,
    /// What the application relies on, in its words: "no seat is sold twice".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promise: Option<String>,
    /// Weight of each operation; at least one is positive.
    pub operations: BTreeMap<Function, u32>,
    /// How many keys are in use at a time.
    pub keys: usize,
    /// A key retires after this many writes and a fresh one replaces it, so that its last write is
    /// still there for the final reads. `None`: keys never retire.
    /// [`AUTO_WRITES_PER_KEY`](splitbrain_workload::AUTO_WRITES_PER_KEY): keys retire around each fault.
    pub writes_per_key: Option<u32>,
    /// What a transaction does, for types that have some.
    #[serde(default, skip_serializing_if = "is_default")]
    pub transaction: Transaction,
    /// How long a client keeps a lock that it has acquired.
    #[serde(with = "duration", default = "usual_hold", skip_serializing_if = "is_usual_hold")]
    pub hold: Duration,
    /// Logical clients beside each node.
    pub clients: usize,
    /// Operations per second of each client; `None`: as fast as it goes (closed loop).
    pub rate: Option<f64>,
    /// How long a client waits for an answer before it records the operation as indeterminate.
    #[serde(with = "duration")]
    pub timeout: Duration,
    pub phases: Vec<Phase>,
    pub checks: Vec<Check>,
    /// What has to come of it: one of the verdicts, and all of the limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expect: Vec<Expectation>,
}

fn usual_hold() -> Duration {
    HOLD
}

fn is_usual_hold(hold: &Duration) -> bool {
    *hold == HOLD
}

/// A cluster of the target: every placeholder filled in that is known before the run.
/// `{self}` and `{tools}` are left in `version` and `prepare` too. Of a cluster that runs already
/// the run starts and sets nothing: `version`, `prepare`, `sysctl` and `needs` are empty then.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Target {
    pub name: String,
    /// Where its file is: relative paths in the driver's section begin there. `None`: built in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<PathBuf>,
    pub driver: String,
    /// The driver's own section of the target YAML (`http:` for `driver: http`), else null.
    pub driver_config: serde_json::Value,
    pub nodes: Vec<NodePlan>,
    /// Whether each node of the sandbox has a second address.
    #[serde(default, skip_serializing_if = "is_default")]
    pub second_ip: bool,
    /// Where the clients of each node run.
    pub clients: Clients,
    /// Every setting with its chosen value.
    pub settings: BTreeMap<String, String>,
    /// What the target can do with these settings.
    pub operations: Vec<Function>,
    /// The data types that it has by its own means, beside registers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub types: Vec<String>,
    /// Shell command that prints the version, run once.
    pub version: Option<String>,
    /// Whether each node is started only when the one before it is ready; else all at once.
    #[serde(default, skip_serializing_if = "is_default")]
    pub in_turn: bool,
    /// Shell command that is run once, outside the nodes, when all of them are up and before
    /// the ready check (`redis-cli --cluster create ...`).
    pub prepare: Option<String>,
    /// The port at which every node has to listen before that; `None`: none need listen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listens: Option<u16>,
    /// How long after a cut the system may take to fail over before it counts as unavailable.
    #[serde(with = "duration")]
    pub failover_allowance: Duration,
    /// How long clients work, unrecorded and on keys of their own, before the timeline begins.
    #[serde(with = "duration")]
    pub warm_up: Duration,
    /// Per-node kernel settings, `net.ipv4.tcp_retries2` to `4`.
    pub sysctl: BTreeMap<String, String>,
    /// What has to be on this machine.
    pub needs: Vec<Need>,
}

/// One node with everything that belongs to it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodePlan {
    pub name: Name,
    pub ip: Ipv4Addr,
    /// Where clients connect; `None`: the database's usual port.
    pub port: Option<u16>,
    pub site: Site,
}

impl Workload {
    /// Whether the run is judged by its invariant. Otherwise it gets a CAP verdict, which applies to
    /// objects that behave as one copy.
    pub fn is_of_promise(&self) -> bool {
        WorkloadSpec::from(self).is_of_promise()
    }

    /// Isolates a random node instead of the leader, for a target that has none. A workload of plain
    /// registers is left alone.
    pub fn isolate_any(&mut self) {
        let mut spec = WorkloadSpec::from(&*self);
        spec.isolate_any();
        *self = Workload::from(&spec);
    }

    /// The faults of all phases.
    pub fn faults(&self) -> impl Iterator<Item = FaultSpec> {
        self.phases.iter().flat_map(Phase::faults)
    }

    /// Whether a fault kills or stops a node or cuts its power.
    pub fn ends_nodes(&self) -> bool {
        WorkloadSpec::from(self).ends_nodes()
    }

    /// What its faults and triggers need before the nodes start.
    pub fn needs(&self) -> Needs {
        WorkloadSpec::from(self).needs()
    }

    /// The workload without what planning adds (random choices, the maximum length of partitions)
    /// and without `expect` and the wording of `promise`, which do not affect what is run.
    pub fn as_written(&self) -> Workload {
        Workload::from(&WorkloadSpec::from(self).as_written())
    }
}

impl Target {
    /// The names of the nodes, in their order.
    pub fn node_names(&self) -> Vec<Name> {
        self.nodes.iter().map(|node| node.name.clone()).collect()
    }

    /// Removes the membership commands, and the programs that only they and admin operations need.
    pub fn forget_members(&mut self) {
        let mut spec = TargetSpec::from(&*self);
        spec.forget_members();
        let Target { nodes, needs, .. } = Target::from(&spec);
        (self.nodes, self.needs) = (nodes, needs);
    }

    /// Whether it is an existing cluster, which the run neither starts nor stops.
    pub fn is_attached(&self) -> bool {
        TargetSpec::from(self).is_attached()
    }

    /// Whether the nodes are processes of this host that share its addresses.
    pub fn is_local(&self) -> bool {
        TargetSpec::from(self).is_local()
    }
}

impl NodePlan {
    /// Where clients connect: `IP` or `IP:PORT`.
    pub fn address(&self) -> String {
        NodeSpec::from(self).address()
    }
}
