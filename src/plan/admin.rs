//! The `admin` section of a recipe, and the `admin` faults of a workload that refer to it.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;

use super::document::{Entry, Kind};
use super::fields::{Field, Reader, Schema};
use super::fit::{Cluster, Problem, Subject};
use super::model::{Target, Workload};
use super::names::instead_of;
use super::shape::Shape;
use super::template::{Scope, Template};
use crate::faults::admin::{ADMIN, OPERATION, TO, TRANSFER_LEADER};
use crate::faults::{Choice, FaultSpec, FaultTarget, is_role};

/// The shell command of each operation on each node.
pub(crate) type Commands = BTreeMap<String, BTreeMap<Name, String>>;

/// The name, number and address of the next leader. The run fills them in.
pub(crate) const SUCCESSOR: [&str; 3] = ["to", "to-index", "to-ip"];

pub const FIELD: Field = (
    "admin",
    "{ snapshot: \"storectl --at {ip} snapshot\" }",
    Shape::Named(&Shape::Either(&[Shape::Text, Shape::Fields(&LONG_FORM)])),
);

const LONG_FORM: Schema = Schema {
    what: "an admin operation",
    fields: &[
        ("command", "storectl --at {ip} compact", Shape::Text),
        ("node", "all", Shape::Word(|| Choice::WORDS.map(|(word, _)| word).to_vec())),
    ],
};

/// An entry of the `admin` section.
#[derive(Debug, Clone)]
pub struct Operation {
    pub command: Template,
    /// Where it runs unless the workload specifies a node.
    node: Option<Choice>,
}

/// What the validation of a workload needs to know about an operation.
#[derive(Debug, Clone)]
pub struct Declared {
    node: Option<Choice>,
    takes_successor: bool,
}

impl Operation {
    pub fn declared(&self) -> Declared {
        let takes_successor = SUCCESSOR.iter().any(|name| self.command.uses(name));
        Declared { node: self.node.clone(), takes_successor }
    }
}

/// Whether a command of a plan has a placeholder for the next leader.
pub(crate) fn takes_successor(command: &str) -> bool {
    SUCCESSOR.iter().any(|name| command.contains(&format!("{{{name}}}")))
}

/// The operations of a stored plan.
pub fn declared_in(target: &Target) -> BTreeMap<String, Declared> {
    let declared = |(name, commands): (String, BTreeMap<Name, String>)| {
        let takes_successor = commands.values().any(|command| takes_successor(command));
        (name, Declared { node: None, takes_successor })
    };
    target.extras().admin.into_iter().map(declared).collect()
}

/// Reads the section. `names` are the recipe's settings and lists.
pub fn read(
    reader: &Reader,
    section: &Entry,
    names: &[String],
) -> Option<BTreeMap<String, Operation>> {
    let entries = reader.entries(&section.value, "admin", &["NAME: COMMAND"])?;
    let named = |entry: &Entry| Some((entry.key.clone(), operation(reader, entry, names)?));
    Some(entries.iter().filter_map(named).collect())
}

fn operation(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Operation> {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if entry.key.is_empty() || !entry.key.chars().all(is_letter) {
        let message = format!("invalid operation name `{}`", entry.key);
        reader.refuse(&entry.key_bytes, message, "letters, digits, `-` and `_`");
    }
    let (mut command, mut node) = (&entry.value, None);
    if let Kind::Map(_) = &entry.value.kind {
        let fields = reader.fields(&entry.value, &entry.key_bytes, &LONG_FORM)?;
        let positions: Vec<(&str, usize)> =
            Choice::WORDS.iter().map(|(word, _)| *word).zip(0..).collect();
        node = fields
            .get("node")
            .and_then(|node| reader.word(&node.value, "default node", &positions))
            .map(|position| Choice::WORDS[position].1.clone());
        command = &fields.require("command")?.value;
    }
    let mut names = names.to_vec();
    if entry.key == TRANSFER_LEADER {
        names.extend(SUCCESSOR.map(String::from));
    }
    let what = format!("the command of `{}`", entry.key);
    Some(Operation { command: Template::read(reader, command, &what, Scope::Node, &names)?, node })
}

/// The operation of a fault, if it is an `admin` fault.
fn operation_of(fault: &FaultSpec) -> Option<String> {
    fault.options.text(OPERATION).filter(|_| fault.fault == ADMIN.name)
}

/// The operations that a workload uses.
pub fn used(workload: &Workload) -> Vec<String> {
    workload.faults().filter_map(|fault| operation_of(&fault)).collect()
}

/// Gives each `admin` fault without `node` the recipe's default, or else the leader if there is one.
pub fn fill_in_nodes(workload: &mut Workload, cluster: &Cluster) {
    let no_nodes = FaultTarget::Nodes(Choice::Nodes(Vec::new()));
    for phase in &mut workload.phases {
        phase.change_faults(|fault| {
            if fault.fault == ADMIN.name && fault.target == no_nodes {
                let declared = operation_of(fault).and_then(|name| cluster.admin.get(&name));
                let usual = if cluster.no_primary { Choice::One } else { Choice::Primary };
                let nodes = declared.and_then(|it| it.node.clone()).unwrap_or(usual);
                fault.target = FaultTarget::Nodes(nodes);
            }
        });
    }
}

/// The `admin` faults that the target does not support.
pub fn problems(workload: &Workload, cluster: &Cluster) -> Vec<Problem> {
    // An existing cluster rejects `admin` as a whole.
    let Some(nodes) = cluster.nodes.as_ref().filter(|_| !cluster.attached) else {
        return Vec::new();
    };
    let mut problems = Vec::new();
    for (number, phase) in workload.phases.iter().enumerate() {
        for (position, fault) in phase.faults().iter().enumerate() {
            if let Some((option, message, accepted)) = problem(fault, cluster, nodes) {
                let subject = Subject::Option(number, position, option.into());
                problems.push(Problem { subject, message, accepted });
            }
        }
    }
    problems
}

/// The offending option, the message and the hint.
fn problem(
    fault: &FaultSpec,
    cluster: &Cluster,
    nodes: &[Name],
) -> Option<(&'static str, String, String)> {
    let (name, target) = (operation_of(fault)?, &cluster.description);
    let Some(declared) = cluster.admin.get(&name) else {
        let accepted = match cluster.admin.is_empty() {
            true => "add an `admin` section to the target file, or use `run`".into(),
            false => instead_of(&name, cluster.admin.keys().map(String::as_str)),
        };
        let message = format!("{target} does not support the admin operation `{name}`");
        return Some((OPERATION, message, accepted));
    };
    if name != TRANSFER_LEADER {
        return None;
    }
    if cluster.no_primary {
        let message = format!("{target} has no known leader, so a transfer cannot be verified");
        return Some((OPERATION, message, "use another operation".into()));
    }
    let to = fault.options.text(TO)?;
    if !declared.takes_successor {
        let message = format!("{target} elects the next leader itself, so `to` is not supported");
        return Some((TO, message, "remove `to`".into()));
    }
    if is_role(&to, nodes) {
        let is_follower = to == "replica" || to == "primary" && fault.timing.fixed_roles;
        let message = format!("`to: {to}` does not select one follower");
        return (!is_follower).then(|| (TO, message, "`to: replica` or a node name".into()));
    }
    let is_known = nodes.iter().any(|node| node.as_str() == to);
    let known = nodes.iter().map(Name::as_str);
    (!is_known).then(|| (TO, format!("unknown node `{to}`"), instead_of(&to, known)))
}
