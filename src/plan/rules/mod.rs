//! Validates a workload, alone and against a cluster. Pure.
//!
//! A rule names the invalid part, and the caller knows where that was written. The same rules apply to a
//! workload file and to `plan.yaml`.

pub mod admin;
pub mod command;
pub mod expectations;
mod faults;
mod load;
mod nodes;
mod partitions;
mod timing;
pub mod warnings;

use std::time::Duration;

pub use faults::instead_of_fault;
pub use load::retried_transactions;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_spec::{Check, NativeTypes, PhaseSpec, Topology, WorkloadSpec, cap_phases};
use splitbrain_workload::{FieldError, HOLD, KeyField};

/// Nodes have the addresses 10.77.0.1, 10.77.0.2, ...
pub const MOST_NODES: u64 = 100;

/// Describes the phases that [`cap_phases`] selects.
pub const CAP_PHASE: &str = "a phase with only partitions (without `port`, `clients` or timing \
                             fields) before any other kind of fault";

/// A part of a workload that a rule can point at.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    Type,
    Operations,
    Operation(Function),
    Keys,
    WritesPerKey,
    Hold,
    Clients,
    Rate,
    Routing,
    KeyChoice,
    Timeout,
    LongTimeout,
    Retries,
    Network,
    Phases,
    Phase(usize),
    /// The phase, and the position in [`PhaseSpec::faults`].
    Fault(usize, usize),
    /// A fault, and the position in [`Partition::names`](splitbrain_spec::Partition::names).
    Node(usize, usize, usize),
    /// A fault, and one of its options or timing fields.
    Option(usize, usize, String),
    Checks,
    Check(Check),
    /// By its number.
    Expectation(usize),
}

impl Subject {
    /// The phase and position of the fault that it belongs to.
    pub fn fault(&self) -> Option<(usize, usize)> {
        match self {
            Subject::Fault(phase, fault)
            | Subject::Node(phase, fault, _)
            | Subject::Option(phase, fault, _) => Some((*phase, *fault)),
            _ => None,
        }
    }

    pub fn phase_mut(&mut self) -> Option<&mut usize> {
        match self {
            Subject::Phase(phase)
            | Subject::Fault(phase, _)
            | Subject::Node(phase, ..)
            | Subject::Option(phase, ..) => Some(phase),
            _ => None,
        }
    }

    /// What a part is in, if that too is a part.
    pub fn parent(&self) -> Option<Subject> {
        match self {
            Subject::Operation(_) => Some(Subject::Operations),
            Subject::Phase(_) => Some(Subject::Phases),
            Subject::Option(phase, fault, _) | Subject::Node(phase, fault, _) => {
                Some(Subject::Fault(*phase, *fault))
            }
            Subject::Fault(phase, _) => Some(Subject::Phase(*phase)),
            Subject::Check(_) => Some(Subject::Checks),
            _ => None,
        }
    }
}

/// Parts of a workload that could not be read, so that rules which need all of it must wait.
#[derive(Debug, Clone, Copy, Default)]
pub struct Unclear {
    pub operations: bool,
    pub phases: bool,
    pub checks: bool,
}

/// What the rules need to know of a target; `None` where its file could not be read.
#[derive(Debug, Clone, Default)]
pub struct Cluster {
    /// Name and settings, for a sentence: `etcd (read: serializable)`.
    pub description: String,
    pub(crate) nodes: Option<Topology>,
    pub operations: Option<Vec<Function>>,
    /// The data types that it supports natively, in addition to registers.
    pub types: NativeTypes,
    pub failover_allowance: Option<Duration>,
    pub(crate) traits: splitbrain_spec::Traits,
    /// The recipe says that no node leads.
    pub no_primary: bool,
    /// The recipe says that a node which is started again has lost its data.
    pub forgets: bool,
    /// Whether a setting can change that.
    pub may_keep_data: bool,
    /// Whether the recipe says how members come and go.
    pub members: bool,
    /// The operations of the recipe's `admin` section.
    pub admin: std::collections::BTreeMap<String, admin::Declared>,
    /// Whether nodes look each other up by their names.
    pub names: bool,
    /// It runs already: its processes are somebody else's.
    pub attached: bool,
    /// Whether it is attached and its nodes are containers or pods.
    pub is_containerized: bool,
    /// Its nodes are reached by ssh.
    pub remote: bool,
    /// The sites of the first nodes, if those are pods.
    pub pods: Vec<splitbrain_spec::PodSite>,
    /// The user's command runs against it, or the user of `up` does.
    pub has_command: bool,
    /// The file has `workloads`, which rules out a command.
    pub is_shared: bool,
}

impl Cluster {
    /// The cluster against which a stored plan is validated.
    pub fn of_plan(plan: &splitbrain_spec::RunSpec) -> Cluster {
        let target = &plan.target;
        Cluster {
            description: target.name.clone(),
            nodes: Some(target.nodes.topology()),
            operations: Some(target.operations.clone()),
            types: target.types.clone(),
            // Whether cuts are long enough was asked when the plan was made; old runs have to be read.
            failover_allowance: None,
            traits: Default::default(),
            no_primary: false,
            forgets: false,
            may_keep_data: false,
            members: true,
            admin: admin::declared_in(target),
            names: true,
            attached: target.is_attached(),
            is_containerized: target.is_containerized(),
            pods: target.nodes.all().iter().filter_map(|it| it.site.pod().cloned()).collect(),
            remote: target.is_remote(),
            // A session of `up` may have had neither clients nor a command.
            has_command: plan.command.is_some() || plan.workload.clients == 0,
            is_shared: false,
        }
    }

    pub fn database(&self) -> Option<&[Name]> {
        self.nodes.as_ref().map(Topology::database)
    }

    /// See [`Topology::serving`].
    pub fn serving(&self) -> Option<Vec<Name>> {
        self.nodes.as_ref().map(Topology::serving)
    }

    pub fn lacks_driver(&self) -> bool {
        self.database().is_some_and(<[Name]>::is_empty)
    }

    /// See [`Topology::selectable`].
    pub fn selectable(&self) -> Option<&[Name]> {
        self.nodes.as_ref().map(Topology::selectable)
    }
}

/// A broken rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub subject: Subject,
    pub message: String,
    pub accepted: String,
}

/// Collects problems.
#[derive(Default)]
struct Problems(Vec<Problem>);

impl Problems {
    fn add(&mut self, subject: Subject, message: impl Into<String>, accepted: impl Into<String>) {
        let (message, accepted) = (message.into(), accepted.into());
        self.0.push(Problem { subject, message, accepted });
    }
}

/// Every rule that is broken.
pub fn problems(workload: &WorkloadSpec, unclear: Unclear, cluster: &Cluster) -> Vec<Problem> {
    let mut problems = Problems::default();
    numbers(workload, &mut problems);
    load::check(workload, cluster, &mut problems);
    operations(workload, unclear, cluster, &mut problems);
    if !unclear.phases {
        sequence(workload, &mut problems);
    }
    for (number, phase) in workload.phases.iter().enumerate() {
        for (position, fault) in phase.faults().iter().enumerate() {
            faults::check((number, position), fault, workload, cluster, &mut problems);
            timing::check((number, position), fault, workload, cluster, &mut problems);
        }
    }
    if let Some(why) = network_rejection(cluster).filter(|_| !workload.network.is_empty()) {
        problems.add(Subject::Network, format!("`network` {why}"), INSTEAD_OF_NETWORK);
    }
    problems.0.extend(admin::problems(workload, cluster));
    problems.0.extend(command::problems(workload, unclear, cluster));
    checks(workload, unclear, &mut problems);
    for (number, expectation) in workload.expect.iter().enumerate() {
        for (message, accepted) in expectations::problems(expectation, workload, unclear, cluster) {
            problems.add(Subject::Expectation(number), message, accepted);
        }
    }
    problems.0
}

pub const INSTEAD_OF_NETWORK: &str = "use a `link` fault, or a target that splitbrain starts";

/// Why the cluster cannot have a baseline network, as the end of a sentence.
pub fn network_rejection(cluster: &Cluster) -> Option<&'static str> {
    cluster.attached.then_some("is not supported on an existing cluster, which has its own network")
}

fn numbers(workload: &WorkloadSpec, problems: &mut Problems) {
    for (subject, value, what) in [
        (Subject::Keys, workload.keys == 0, "keys"),
        (Subject::WritesPerKey, workload.writes_per_key == Some(0), "writes-per-key"),
    ] {
        if value {
            problems.add(subject, format!("`{what}` must not be zero"), "at least `1`");
        }
    }
    if workload.rate.is_some_and(|rate| rate <= 0.0 || !rate.is_finite()) {
        let accepted = "use a rate per client such as `50/s`";
        problems.add(Subject::Rate, "the rate must be greater than zero", accepted);
    }
    if workload.hold != HOLD && !workload.data_type.is_held() {
        let message = format!("`type: {}` does not support `hold`", workload.data_type.name);
        problems.add(Subject::Hold, message, "remove it: only `type: lock` does");
    }
    for FieldError { field, message, accepted } in
        workload.data_type.validate(workload.keys, workload.writes_per_key)
    {
        let subject = match field {
            KeyField::Keys => Subject::Keys,
            KeyField::WritesPerKey => Subject::WritesPerKey,
        };
        problems.add(subject, message, accepted);
    }
    if workload.timeout.is_zero() {
        let message = "`timeout` must not be zero";
        problems.add(Subject::Timeout, message, "a duration such as `1s`");
    }
}

fn operations(
    workload: &WorkloadSpec,
    unclear: Unclear,
    cluster: &Cluster,
    problems: &mut Problems,
) {
    if !unclear.operations && workload.operations.values().all(|weight| *weight == 0) {
        let accepted = "at least one positive weight, such as `{ read: 5, write: 3 }`";
        problems.add(Subject::Operations, "no operation has a positive weight", accepted);
    }
    let Some(able) = cluster.operations.as_ref().filter(|_| !cluster.lacks_driver()) else {
        return;
    };
    let data_type = workload.data_type;
    if !data_type.is_of_registers() || workload.shell.is_some() {
        if cluster.types.has(data_type) {
            restrictions(workload, cluster, problems);
        } else if !data_type.can_be_built_on(able) {
            let (message, accepted) = data_type.unsupported_by(&cluster.description);
            problems.add(Subject::Type, message, accepted);
        }
        return;
    }
    if able.is_empty() {
        let types = cluster.types.0.iter().map(|it| format!("`type: {}`, or ", it.name));
        let message = format!("{} does not support registers", cluster.description);
        problems.add(
            Subject::Type,
            message,
            format!(
                "use {}another target, or add a client with `code` or `shell`",
                types.collect::<String>()
            ),
        );
        return;
    }
    for (function, weight) in workload.operations.iter().filter(|_| workload.clients > 0) {
        if *weight > 0 && !able.contains(function) {
            let able: Vec<&str> = able
                .iter()
                .filter(|able| data_type.operation_names().contains(&able.as_str()))
                .map(Function::as_str)
                .collect();
            problems.add(
                Subject::Operation(function.clone()),
                format!("{} does not support `{function}`", cluster.description),
                format!("use only the supported operations in `operations`: {}", able.join(", ")),
            );
        }
    }
}

/// Rejects what the target's own implementation of the data type does not support.
fn restrictions(workload: &WorkloadSpec, cluster: &Cluster, problems: &mut Problems) {
    let (target, data_type) = (&cluster.description, workload.data_type);
    let remove = Function::from_name("remove");
    let removes = workload.operations.get(&remove).is_some_and(|weight| *weight > 0);
    if removes && workload.clients > 0 && cluster.types.is_grow_only(data_type) {
        let message = format!("{target} has grow-only sets, which do not support `remove`");
        problems.add(Subject::Operation(remove), message, "use only `add` and `read`");
    }
    if cluster.types.is_keyless(data_type) && workload.script().is_none() {
        let name = data_type.name;
        let message = match workload.shell {
            Some(_) => format!(
                "the commands work on a single {name}: none mentions `$KEY`, and `keys` is not set"
            ),
            None => format!("{target} stores a single {name}: its requests have no `{{key}}`"),
        };
        if workload.keys > 1 {
            problems.add(Subject::Keys, &*message, "use `keys: 1`");
        }
        if workload.writes_per_key.is_some() {
            problems.add(Subject::WritesPerKey, message, "remove `writes-per-key`");
        }
    }
}

/// What the order and the lengths of phases have to keep.
fn sequence(workload: &WorkloadSpec, problems: &mut Problems) {
    let phases = &workload.phases;
    if phases.iter().all(PhaseSpec::is_settle) {
        let accepted = "add a phase before `settle`, such as `- healthy: 3s`";
        problems.add(Subject::Phases, "the workload has no phase in which clients run", accepted);
    }
    for (number, phase) in phases.iter().enumerate() {
        let subject = Subject::Phase(number);
        if phase.length().is_zero() {
            problems.add(
                subject.clone(),
                "a phase must not have zero length",
                "a duration such as `3s`",
            );
        }
        if number + 1 < phases.len() && phase.is_settle() {
            let message = "`settle` must be the last phase";
            problems.add(
                subject,
                message,
                "move it to the end, and use `healthy: 3s` between faults",
            );
        }
    }
}

/// Whether each check can come to a verdict that means something.
fn checks(workload: &WorkloadSpec, unclear: Unclear, problems: &mut Problems) {
    let weight = |function| workload.operations.get(&function).copied().unwrap_or(0);
    // Each type lists its write first. The final reads replace the other operations, but not the invariants.
    let needs_only_writes = workload.data_type.stores_data() && workload.script().is_none();
    let needed = workload.data_type.needed.iter();
    let needed = needed.take(if needs_only_writes { 1 } else { usize::MAX });
    let missing: Vec<&str> =
        needed.filter(|name| weight(Function::from_name(name)) == 0).copied().collect();
    for &check in &workload.checks {
        let mut needs = |met: bool, message: &str, accepted: &str| {
            if !met {
                problems.add(
                    Subject::Check(check),
                    format!("`{}` {message}", check.as_str()),
                    accepted,
                );
            }
        };
        if !unclear.operations && check != Check::Available {
            for name in &missing {
                let message = format!("cannot detect anything without `{name}` operations");
                needs(false, &message, &format!("add a weight for `{name}`"));
            }
        }
        if check == Check::Available && !unclear.phases {
            needs(
                workload.has_partitions(),
                "requires a partition",
                "add `- { partition: { isolate: one }, for: 8s }`, or remove the check. For other faults, \
                 use a limit such as `expect: [downtime<5s]`",
            );
        }
        if check == Check::Available
            && workload.has_partitions()
            && cap_phases(&workload.phases).is_empty()
            && !unclear.phases
        {
            problems.add(
                Subject::Check(check),
                "`available` requires a partition that qualifies for a CAP verdict",
                format!("remove the check, or add {CAP_PHASE}"),
            );
        }
    }
}

fn count(nodes: &[Name]) -> String {
    match nodes.len() {
        1 => "one node".to_string(),
        number => format!("{number} nodes"),
    }
}
