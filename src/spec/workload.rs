//! What clients do, for how long, under which faults, and what is checked.

pub mod check;
mod crash_states;
pub mod data;
pub mod expect;
pub(crate) mod isolation;
pub(crate) mod load;
pub(crate) mod loss;
pub(crate) mod members;
pub(crate) mod phase;
pub(crate) mod phase_lines;
pub mod phase_yaml;
mod rule;
pub mod script_yaml;
pub(crate) mod soak;

use std::collections::BTreeMap;
use std::time::Duration;

use data::Data;
use expect::{Expectation, Quantity};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Function;
use splitbrain_faults::format::is_default;
use splitbrain_faults::{BaselineNetwork, FaultSpec, FaultTarget, Needs, NodeState, Trigger};
use splitbrain_support::duration;
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::{Code, Shell};
use splitbrain_workload::{Transaction, WorkloadType};

use super::{Check, Load, Member, Partition, PhaseSpec};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkloadSpec {
    /// The file name without its extension.
    pub name: String,
    pub data_type: &'static dyn WorkloadType,
    /// The invariant that the application relies on, in its own words: "no seat is sold twice".
    #[serde(default, skip_serializing_if = "is_default")]
    pub promise: Option<String>,
    /// The weight of each operation. At least one is positive.
    pub operations: BTreeMap<Function, u32>,
    /// How many keys are in use at a time.
    pub keys: usize,
    /// A key retires after this many writes and a fresh one replaces it, so that its last write is
    /// still there for the final reads. `None`: keys never retire.
    /// [`AUTO_WRITES_PER_KEY`](splitbrain_workload::AUTO_WRITES_PER_KEY): keys retire around each fault.
    pub writes_per_key: Option<u32>,
    /// The shape of a transaction, for types that have transactions.
    #[serde(default, skip_serializing_if = "is_default")]
    pub transaction: Transaction,
    /// How long a client holds a lock.
    #[serde(with = "duration")]
    pub hold: Duration,
    /// Logical clients per node.
    pub clients: usize,
    /// Operations per second of each client. `None`: a closed loop.
    pub rate: Option<f64>,
    /// Whether the rate adapts, `routing`, `key-choice`, `long-timeout` and `retries`.
    pub load: Load,
    /// How long a client waits for a response before it records the operation as indeterminate.
    #[serde(with = "duration")]
    pub timeout: Duration,
    /// The delays between the nodes throughout the run.
    #[serde(default, skip_serializing_if = "is_default")]
    pub network: BaselineNetwork,
    pub phases: Vec<PhaseSpec>,
    pub checks: Vec<Check>,
    /// The run must get one of the verdicts and meet all of the limits.
    #[serde(default, skip_serializing_if = "is_default")]
    pub expect: Vec<Expectation>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub tolerance: super::Tolerance,
    /// `value-size` and `preload`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub data: Data,
    /// `await-recovery`: whether each fault phase waits until the cluster has recovered from the last.
    #[serde(default, skip_serializing_if = "is_default")]
    pub await_recovery: bool,
    /// `crash-states`: for how long the servers are started on the states that a power cut could have left.
    #[serde(default, skip_serializing_if = "is_default", with = "duration")]
    pub crash_states: Duration,
    /// The server's options from `config` and `--config`. Those of the target file are not among them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub config: Vec<crate::config::ServerInput>,
    /// The `setup`, `transactions` and `invariants` of `type: sql`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub sql: Option<Script>,
    /// The commands that replace the driver's requests.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shell: Option<Shell>,
    /// The entries of `workloads`. If there are any, the fields about clients are a copy of the first one's:
    /// use [`each`](Self::each) and [`change_each`](Self::change_each) for those.
    #[serde(default, skip_serializing_if = "is_default")]
    pub members: Vec<Member>,
}

impl WorkloadSpec {
    pub fn has_partitions(&self) -> bool {
        self.phases.iter().any(PhaseSpec::has_partition)
    }

    pub fn has_transactions(&self) -> bool {
        self.data_type.functions().any(|f| f.as_str() == "txn")
    }

    pub fn upgrades(&self) -> bool {
        self.faults().any(FaultSpec::is_upgrade)
    }

    /// Its SQL, or its commands if it has no data type.
    pub fn script(&self) -> Option<&Script> {
        let commands = self.shell.as_ref().map(|it| &it.script);
        self.sql.as_ref().or(commands.filter(|it| !it.invariants.is_empty()))
    }

    /// Whether each operation starts a process.
    pub fn spawns_processes(&self) -> bool {
        self.shell.is_some() && self.code().is_none()
    }

    /// The client under test.
    pub fn code(&self) -> Option<&Code> {
        self.shell.as_ref()?.code.as_ref()
    }

    /// Whether any of its workloads has `code`.
    pub fn has_code(&self) -> bool {
        self.code().is_some() || self.members.iter().any(|it| it.workload.has_code())
    }

    /// Whether any of its workloads has `shell` or `code`.
    pub fn has_shell(&self) -> bool {
        self.shell.is_some() || self.members.iter().any(|it| it.workload.has_shell())
    }

    /// The data type for which the driver creates tables. SQL and commands have their own.
    pub fn table_type(&self) -> Option<&'static str> {
        (self.sql.is_none() && self.shell.is_none()).then_some(self.data_type.name)
    }

    /// Whether the run is judged by its invariant. Otherwise it gets a CAP verdict, which applies to
    /// objects that behave as one copy.
    pub fn is_of_promise(&self) -> bool {
        self.promise.is_some() || !self.data_type.is_one_copy
    }

    /// Isolates a random node instead of the leader, for a target that has none. A workload of plain
    /// registers is left alone: its CAP verdict depends on which node is isolated.
    pub fn isolate_any(&mut self) {
        let applies = self.promise.is_some() || !self.data_type.features().is_generic_load;
        for phase in self.phases.iter_mut().filter(|_| applies) {
            phase.change_faults(|fault| {
                if fault.shape() == Some(&Partition::IsolatePrimary) {
                    fault.target = FaultTarget::Links(Partition::IsolateOne);
                }
            });
        }
    }

    /// The faults of all phases.
    pub fn faults(&self) -> impl Iterator<Item = &FaultSpec> {
        self.phases.iter().flat_map(PhaseSpec::faults)
    }

    /// How many faults the phases inject. A rolling fault counts once per node.
    pub fn injections(&self) -> usize {
        self.faults().map(|fault| fault.turns(Duration::MAX).len().max(1)).sum()
    }

    /// An upper estimate of the operations on this many nodes.
    pub fn most_operations(&self, nodes: usize) -> u64 {
        /// The assumed operations per second of a closed loop: for each client, and at most in total.
        const CLOSED_LOOP: (f64, f64) = (500.0, 5_000.0);
        let clients = (self.clients * nodes) as f64;
        let of_phase = |phase: &PhaseSpec| {
            let rate = phase.rate().or(self.rate).map(|rate| rate * clients);
            rate.unwrap_or(CLOSED_LOOP.1.min(CLOSED_LOOP.0 * clients))
                * phase.longest().as_secs_f64()
        };
        self.phases.iter().filter(|phase| !phase.is_settle()).map(of_phase).sum::<f64>().round()
            as u64
    }

    /// The `when` and `until` of all faults.
    pub fn triggers(&self) -> impl Iterator<Item = &Trigger> {
        self.faults().flat_map(|fault| fault.timing.when.iter().chain(&fault.timing.until))
    }

    /// Whether it has a limit on this metric.
    pub fn limits(&self, quantity: Quantity) -> bool {
        expect::limits(&self.expect).any(|limit| limit.figure.quantity == quantity)
    }

    /// The first operation of this class that it uses. Each type lists its plainest operations first, such
    /// as `write` before `cas`.
    pub fn plainest(&self, class: Class) -> Option<Function> {
        let is_used = |f: &Function| self.operations.get(f).is_some_and(|&weight| weight > 0);
        self.data_type.functions().find(|f| is_used(f) && Class::of(f) == Some(class))
    }

    /// Whether it has clients that store data.
    pub fn stores_data(&self) -> bool {
        self.data_type.stores_data() && self.clients > 0
    }

    /// Whether its clients observe the state before the final reads.
    pub fn has_reads(&self) -> bool {
        let is_used =
            |name: &&str| self.operations.get(&Function::from_name(name)).is_some_and(|it| *it > 0);
        self.data_type.needed.iter().skip(1).all(is_used)
            && self.data_type.is_observed_by(&self.operations)
    }

    /// Its checks, without those whose phases a hunt has removed.
    pub fn supported_checks(&self) -> Vec<Check> {
        let is_supported = |check: &Check| match check {
            Check::Durable => self.stores_data(),
            Check::Available => !super::cap_phases(&self.phases).is_empty(),
            _ => true,
        };
        self.checks.iter().copied().filter(is_supported).collect()
    }

    /// Whether a fault kills or stops a node or cuts its power.
    pub fn ends_nodes(&self) -> bool {
        self.faults().filter_map(|fault| fault.kind()).any(|kind| kind.leaves == NodeState::Ended)
    }

    /// What its faults, triggers and network need before the nodes start.
    pub fn needs(&self) -> Needs {
        let needs = self.faults().filter_map(|fault| Some(fault.kind()?.needs(&fault.options)));
        let disk = self.searches_crash_states()
            || self.triggers().any(|trigger| trigger.event.breakpoint().is_some());
        needs.fold(
            Needs { disk, links: !self.network.is_empty(), ..Needs::default() },
            |all, one| Needs {
                clock: all.clock || one.clock,
                disk: all.disk || one.disk,
                links: all.links || one.links,
                memory: all.memory || one.memory,
                members: all.members || one.members,
                names: all.names || one.names,
            },
        )
    }

    /// The workload without what planning adds (random choices, the maximum length of partitions)
    /// and without `expect` and the wording of `promise`, which do not affect what is run.
    pub fn as_written(&self) -> WorkloadSpec {
        let mut workload = self.clone();
        workload.change_each(|it| (it.expect, it.promise) = (Vec::new(), None));
        for phase in &mut workload.phases {
            phase.change_faults(|fault| {
                fault.drawn.clear();
                fault.options = fault.options.without_rendered();
            });
            phase.set_lengths(phase.length(), phase.length());
            phase.set_random(false);
        }
        workload
    }
}
