//! The types of a plan. They are what `plan.yaml` holds, so a plan can be written and read again.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Name};

use super::Phase;
use super::Request;
use crate::faults::partition::shape::Partition;
use crate::faults::{FaultSpec, FaultTarget, Needs, NodeState, Trigger};
use crate::spec::Check;
use crate::spec::expect::Expectation;
use crate::spec::site::is_false;
use crate::spec::{Clients, Need, Site};
use crate::support::duration;
use crate::workload::{DataType, HOLD, REGISTER, Transaction};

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
    /// [`AUTO_WRITES_PER_KEY`](crate::workload::AUTO_WRITES_PER_KEY): keys retire around each fault.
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

fn is_default(transaction: &Transaction) -> bool {
    *transaction == Transaction::default()
}

fn usual_hold() -> Duration {
    HOLD
}

fn is_usual_hold(hold: &Duration) -> bool {
    *hold == HOLD
}

impl Workload {
    /// Whether a run is told by what was promised of the data. Else CAP says what came of it, which speaks
    /// of objects that behave as one copy.
    pub fn is_of_promise(&self) -> bool {
        self.promise.is_some() || !self.data_type.is_one_copy
    }

    /// Cuts off any node instead of the primary, where none leads. A workload of plain registers says by
    /// itself which nodes those are.
    pub fn isolate_any(&mut self) {
        let is_told = self.promise.is_some() || self.data_type != &REGISTER;
        for phase in self.phases.iter_mut().filter(|_| is_told) {
            phase.change_faults(|fault| {
                if fault.shape() == Some(&Partition::IsolatePrimary) {
                    fault.target = FaultTarget::Links(Partition::IsolateOne);
                }
            });
        }
    }

    /// The faults of all phases.
    pub fn faults(&self) -> impl Iterator<Item = FaultSpec> {
        self.phases.iter().flat_map(Phase::faults)
    }

    /// The `when` and `until` of all faults.
    pub(crate) fn triggers(&self) -> impl Iterator<Item = Trigger> {
        self.faults().flat_map(|fault| fault.timing.when.into_iter().chain(fault.timing.until))
    }

    /// The first operation of this class that it uses. Each type lists its plainest operations first, such
    /// as `write` before `cas`.
    pub(crate) fn plainest(&self, class: Class) -> Option<Function> {
        let is_used = |f: &Function| self.operations.get(f).is_some_and(|&weight| weight > 0);
        self.data_type.functions().find(|f| is_used(f) && Class::of(f) == Some(class))
    }

    /// Whether `durable` is a default check: clients store data, and a `settle` phase reads what is left.
    pub fn is_durable_by_default(&self) -> bool {
        self.data_type.stores_data() && self.clients > 0 && self.phases.iter().any(Phase::is_settle)
    }

    /// Whether a fault kills or stops a node or cuts its power.
    pub fn ends_nodes(&self) -> bool {
        self.faults().filter_map(|fault| fault.kind()).any(|kind| kind.leaves == NodeState::Ended)
    }

    /// What its faults and triggers need before the nodes start.
    pub fn needs(&self) -> Needs {
        let needs = self.faults().filter_map(|fault| Some(fault.kind()?.needs(&fault.options)));
        let disk = self.triggers().any(|trigger| trigger.event.breakpoint().is_some());
        needs.fold(Needs { disk, ..Needs::default() }, |all, one| Needs {
            clock: all.clock || one.clock,
            disk: all.disk || one.disk,
            links: all.links || one.links,
            memory: all.memory || one.memory,
            members: all.members || one.members,
            names: all.names || one.names,
        })
    }

    /// The workload without what planning adds (random choices, the maximum length of partitions)
    /// and without `expect` and the wording of `promise`, which do not affect what is run.
    pub fn as_written(&self) -> Workload {
        let mut workload = Workload { expect: Vec::new(), promise: None, ..self.clone() };
        for phase in &mut workload.phases {
            phase.change_faults(|fault| {
                fault.drawn.clear();
                fault.options = fault.options.without_rendered();
            });
            phase.set_lengths(phase.length(), phase.length());
        }
        workload
    }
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
    #[serde(default, skip_serializing_if = "is_false")]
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
    #[serde(default, skip_serializing_if = "is_false")]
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

impl Target {
    /// The names of the nodes, in their order.
    pub fn node_names(&self) -> Vec<Name> {
        self.nodes.iter().map(|node| node.name.clone()).collect()
    }

    /// Removes the membership commands, and the programs that only they and admin operations need.
    pub fn forget_members(&mut self) {
        let has_admin = !self.extras().admin.is_empty();
        self.needs.retain(|need| has_admin || !need.only_for_members);
        for node in &mut self.nodes {
            if let Site::Sandbox(server) = &mut node.site {
                server.members = None;
            }
        }
    }

    /// Whether the cluster runs already, so that nothing of it is started or stopped.
    pub fn is_attached(&self) -> bool {
        self.nodes.iter().any(|node| !matches!(node.site, Site::Sandbox(_)))
    }

    /// Whether the nodes are reached by ssh.
    pub(crate) fn is_remote(&self) -> bool {
        self.nodes.iter().any(|node| node.site.is_remote())
    }

    /// Whether the nodes are processes of this host that share its addresses.
    pub fn is_local(&self) -> bool {
        self.nodes.iter().any(|node| matches!(node.site, Site::Local { .. }))
    }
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

impl NodePlan {
    /// Where clients connect, as people write it.
    pub fn address(&self) -> String {
        match self.port {
            Some(port) => format!("{}:{port}", self.ip),
            None => self.ip.to_string(),
        }
    }
}

impl Target {
    /// Whether its nodes are a Maelstrom program.
    pub(crate) fn is_maelstrom(&self) -> bool {
        self.driver == splitbrain_targets::maelstrom::NAME
    }

    /// Advice for a crash of this node alone. A Maelstrom program that uses the number in its ID as an
    /// index fails only on the last node if it expects the IDs to start at n0.
    pub(crate) fn first_id_hint(&self, node: &str) -> Option<&'static str> {
        let is_last = self.nodes.last().is_some_and(|last| &*last.name == node);
        let starts_at_one = self.settings.get("first-id").is_some_and(|id| id == "n1");
        (self.is_maelstrom() && is_last && starts_at_one)
            .then_some("Use `--set first-id=n0` if the program expects node IDs to start at n0")
    }
}
