//! The rules that a workload has to keep, by itself and together with a target.
//!
//! Pure: a rule looks at values and says which part does not fit; where that part was written is
//! for the caller to know. The same rules hold for a workload file and for a `plan.yaml`.

pub mod cuts;
mod faults;

use std::time::Duration;

use splitbrain_checkers::history::{Function, Name};

use super::model::{Check, Partition, Phase, Workload};
use super::names::instead_of;
use super::{enough, expect};
use crate::data::{HOLD, REGISTER};
use crate::duration;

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
    Timeout,
    Phases,
    Phase(usize),
    /// Phase and number of the partition in it.
    Partition(usize, usize),
    /// Phase, partition and number of the name in [`Partition::names`].
    Node(usize, usize, usize),
    /// Phase and number of the fault of nodes in it.
    Fault(usize, usize),
    /// The same, and the option that it is told.
    Told(usize, usize, String),
    Checks,
    Check(Check),
    /// By its number.
    Expectation(usize),
}

impl Subject {
    /// What a part is in, if that too is a part.
    pub fn parent(&self) -> Option<Subject> {
        match self {
            Subject::Operation(_) => Some(Subject::Operations),
            Subject::Phase(_) => Some(Subject::Phases),
            Subject::Told(phase, fault, _) => Some(Subject::Fault(*phase, *fault)),
            Subject::Partition(phase, _)
            | Subject::Node(phase, _, _)
            | Subject::Fault(phase, _) => Some(Subject::Phase(*phase)),
            Subject::Check(_) => Some(Subject::Checks),
            _ => None,
        }
    }
}

/// Parts of a workload that could not be read, so that rules which need all of it must wait.
#[derive(Debug, Clone, Copy, Default)]
pub struct Unclear {
    pub operations: bool,
    pub clients: bool,
    pub phases: bool,
    pub checks: bool,
}

/// What the rules need to know of a target; `None` where its file could not be read.
#[derive(Debug, Clone, Default)]
pub struct Cluster {
    /// Name and settings, for a sentence: `etcd (read: serializable)`.
    pub description: String,
    pub nodes: Option<Vec<Name>>,
    pub operations: Option<Vec<Function>>,
    /// The data types that it has by its own means, beside registers.
    pub types: Vec<String>,
    pub failover_allowance: Option<Duration>,
    /// The recipe says that no node leads.
    pub no_primary: bool,
    /// The recipe says that a node which is started again has lost its data.
    pub forgets: bool,
    /// Whether the recipe says how members come and go.
    pub members: bool,
    /// Whether nodes look each other up by their names.
    pub names: bool,
    /// It runs already: its processes are somebody else's.
    pub attached: bool,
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
pub fn problems(workload: &Workload, unclear: Unclear, cluster: &Cluster) -> Vec<Problem> {
    let mut problems = Problems::default();
    numbers(workload, &mut problems);
    operations(workload, unclear, cluster, &mut problems);
    if !unclear.phases {
        sequence(workload, &mut problems);
    }
    if let Some(nodes) = &cluster.nodes {
        for (phase, partition, number) in partitions(workload) {
            cuts::check(phase, number, partition, nodes, cluster.no_primary, &mut problems);
        }
    }
    for (phase, partition, number) in partitions(workload) {
        if cluster.no_primary && partition.needs_primary() {
            problems.add(
                Subject::Partition(phase, number),
                format!("{} has no primary, and so no replicas", cluster.description),
                "isolate: one, or the name of a node",
            );
        }
    }
    for (number, phase) in workload.phases.iter().enumerate() {
        for (position, fault) in phase.node_faults().iter().enumerate() {
            faults::check((number, position), fault, phase.length(), cluster, &mut problems);
        }
    }
    checks(workload, unclear, cluster, &mut problems);
    for (number, expectation) in workload.expect.iter().enumerate() {
        for (message, accepted) in expect::unfit(expectation, workload, unclear, cluster) {
            problems.add(Subject::Expectation(number), message, accepted);
        }
    }
    problems.0
}

/// Every partition with its phase and its number in the phase.
fn partitions(workload: &Workload) -> impl Iterator<Item = (usize, &Partition, usize)> {
    workload.phases.iter().enumerate().flat_map(|(phase, faults)| {
        faults
            .partitions()
            .iter()
            .enumerate()
            .map(move |(number, partition)| (phase, partition, number))
    })
}

fn numbers(workload: &Workload, problems: &mut Problems) {
    for (subject, value, what) in [
        (Subject::Keys, workload.keys == 0, "zero keys"),
        (Subject::WritesPerKey, workload.writes_per_key == Some(0), "zero writes per key"),
        (Subject::Clients, workload.clients == 0, "zero clients"),
    ] {
        if value {
            problems.add(subject, format!("{what}: nothing would happen"), "at least `1`");
        }
    }
    if workload.rate.is_some_and(|rate| rate <= 0.0 || !rate.is_finite()) {
        let accepted = "more than `0/s`; leave `rate` out for as fast as it goes";
        problems.add(Subject::Rate, "a rate of zero: nothing would happen", accepted);
    }
    if workload.hold != HOLD && !workload.data_type.is_held() {
        let message = format!("clients hold nothing of `type: {}`", workload.data_type.name);
        problems.add(Subject::Hold, message, "`hold` with `type: lock`");
    }
    if workload.timeout.is_zero() {
        let message = "a timeout of zero: no operation could be answered";
        problems.add(Subject::Timeout, message, "more than zero: `1s`");
    }
}

fn operations(workload: &Workload, unclear: Unclear, cluster: &Cluster, problems: &mut Problems) {
    if !unclear.operations && workload.operations.values().all(|weight| *weight == 0) {
        let accepted = "at least one positive weight: `{ read: 5, write: 3 }`";
        problems.add(Subject::Operations, "no operation has a positive weight", accepted);
    }
    let Some(able) = &cluster.operations else { return };
    let data_type = workload.data_type;
    if !data_type.is_of_registers() {
        let (who, kind) = (&cluster.description, data_type.name);
        match data_type.on_cas {
            _ if data_type.is_native(&cluster.types) => restrictions(workload, cluster, problems),
            None => {
                let message =
                    format!("splitbrain drives no transactions of {who}, which `{kind}` takes");
                problems.add(Subject::Type, message, "`register`, or a target with SQL: postgres");
            }
            Some(_) if data_type.can_be_built_on(able) => {}
            Some(_) => {
                let message = format!("{who} has neither a {kind} nor a cas to build it on");
                let accepted = "`register`, or a target that has read, write and cas";
                problems.add(Subject::Type, message, accepted);
            }
        }
        return;
    }
    if able.is_empty() {
        let types = cluster.types.iter().map(|name| format!("`type: {name}`, or "));
        let message = format!("{} has no registers", cluster.description);
        problems.add(Subject::Type, message, types.collect::<String>() + "another target");
        return;
    }
    for (function, weight) in &workload.operations {
        if *weight > 0 && !able.contains(function) {
            let able: Vec<&str> = able
                .iter()
                .filter(|able| data_type.functions().any(|function| function == **able))
                .map(Function::as_str)
                .collect();
            problems.add(
                Subject::Operation(function.clone()),
                format!("{} has no operation `{function}`", cluster.description),
                format!("{} (or weight 0)", able.join(", ")),
            );
        }
    }
}

/// Rejects what the target's own implementation of the data type does not support.
fn restrictions(workload: &Workload, cluster: &Cluster, problems: &mut Problems) {
    let (target, data_type) = (&cluster.description, workload.data_type);
    let remove = Function::from_name("remove");
    let removes = workload.operations.get(&remove).is_some_and(|weight| *weight > 0);
    if removes && data_type.is_grow_only(&cluster.types) {
        let message = format!("{target} has grow-only sets, which do not support `remove`");
        problems.add(Subject::Operation(remove), message, "add, read");
    }
    if data_type.is_keyless(&cluster.types) {
        let name = data_type.name;
        let message = format!("{target} stores a single {name}: its requests have no `{{key}}`");
        if workload.keys > 1 {
            problems.add(Subject::Keys, &*message, "`keys: 1`");
        }
        if workload.writes_per_key.is_some() {
            problems.add(Subject::WritesPerKey, message, "a workload without `writes-per-key`");
        }
    }
}

/// What the order and the lengths of phases have to keep.
fn sequence(workload: &Workload, problems: &mut Problems) {
    let phases = &workload.phases;
    if phases.iter().all(Phase::is_settle) {
        let accepted = "at least one phase beside settle: `- healthy: 3s`";
        problems.add(Subject::Phases, "no phase in which clients run", accepted);
    }
    for (number, phase) in phases.iter().enumerate() {
        let subject = Subject::Phase(number);
        if phase.length().is_zero() {
            problems.add(subject.clone(), "a phase of zero length", "more than zero: `3s`");
        }
        if number + 1 < phases.len() && phase.is_settle() {
            let message = "settle is not the last phase";
            problems.add(subject, message, "settle once, at the end; `healthy: 3s` in between");
        } else if number + 1 == phases.len() && phase.is_fault() {
            problems.add(
                subject,
                match phase.partitions() {
                    [] => "the run ends in a fault",
                    _ => "the run ends with links cut",
                },
                "a phase after it that heals: `- settle: 10s` or `- healthy: 3s`",
            );
        }
    }
}

/// Whether each check can come to a verdict that means something.
fn checks(workload: &Workload, unclear: Unclear, cluster: &Cluster, problems: &mut Problems) {
    let weight = |function| workload.operations.get(&function).copied().unwrap_or(0);
    let needed = workload.data_type.needed.iter();
    let missing: Vec<&str> =
        needed.filter(|name| weight(Function::from_name(name)) == 0).copied().collect();
    // A register may be observed in two ways.
    let is_register = workload.data_type == &REGISTER;
    let observes = !is_register || weight(Function::Read) > 0 || weight(Function::Cas) > 0;
    if workload.checks.is_empty() && !unclear.checks {
        problems.add(Subject::Checks, "nothing is checked", "`[linearizable]`");
    }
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
                let message = format!("without {name}s would always hold");
                needs(false, &message, &format!("a weight for `{name}`"));
            }
        }
        match check {
            Check::Linearizable if !unclear.operations => {
                needs(observes, "without reads would always hold", "a weight for `read` or `cas`")
            }
            Check::Convergent if !unclear.phases => needs(
                workload.phases.iter().any(Phase::is_settle),
                "reads every node while the cluster settles, and no phase does that",
                "`- settle: 10s` as the last phase",
            ),
            Check::Available if !unclear.phases => needs(
                partitions(workload).next().is_some(),
                "is about answers during a partition, and no phase has one",
                "`- partition: { isolate: one }` with `for: 8s`, or the check left out",
            ),
            Check::Durable if !unclear.phases => {
                needs(
                    workload.phases.iter().any(Phase::is_settle),
                    "reads what is left while the cluster settles, and no phase does that",
                    "`- settle: 10s` as the last phase",
                );
                needs(
                    workload.ends_nodes(),
                    "is about nodes that end and come back, and no phase has one",
                    "`- kill: all` with `for: 5s`, or the check left out",
                );
            }
            _ => {}
        }
        if check == Check::Available {
            long_enough(workload, unclear, cluster, problems);
            if let Some(fault) = workload.phases.iter().flat_map(Phase::node_faults).next() {
                problems.add(
                    Subject::Check(check),
                    format!(
                        "`available` judges cuts, and `{}` would be a second cause",
                        fault.fault
                    ),
                    "the check left out, or a workload without it",
                );
            }
        }
    }
}

/// A cut that cannot be judged says nothing about availability, whatever the answers are.
fn long_enough(workload: &Workload, unclear: Unclear, cluster: &Cluster, problems: &mut Problems) {
    let Some(allowance) = cluster.failover_allowance else { return };
    let idle = workload.clients == 0 || workload.rate.is_some_and(|rate| rate <= 0.0);
    if unclear.operations || unclear.clients || idle {
        return;
    }
    let needed = enough::needed(workload, allowance);
    for (number, phase) in workload.phases.iter().enumerate() {
        if phase.length().is_zero() || !enough::is_too_short(phase, needed) {
            continue;
        }
        let why = match needed {
            Some(needed) => format!(
                "it takes {}, of which {} may take {} to fail over",
                duration::format(needed),
                cluster.description,
                duration::format(allowance)
            ),
            None => "there are hardly any reads beside cas and writes".to_string(),
        };
        let way = |changes: &Vec<enough::Change>| -> String {
            changes.iter().map(enough::Change::to_string).collect::<Vec<_>>().join(" with ")
        };
        let ways = enough::advice(workload, number, allowance);
        problems.add(
            Subject::Phase(number),
            format!(
                "a cut of {}, or {} at most, says nothing about `available`: {why}",
                duration::format(phase.length()),
                duration::format(phase.longest()),
            ),
            ways.iter().map(way).collect::<Vec<_>>().join(" or "),
        );
    }
}

fn count(nodes: &[Name]) -> String {
    match nodes.len() {
        1 => "one node".to_string(),
        number => format!("{number} nodes"),
    }
}
