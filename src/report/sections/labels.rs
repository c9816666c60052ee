//! Names shared by all outputs: the state of a check, the side of a partition, the ending of an
//! operation.

use splitbrain_analysis::judge::checks::{CHECKS, Listing};
use splitbrain_analysis::{Held, LimitView, RunData, Status};
use splitbrain_checkers::availability::{Class, Level, Period, Row};
use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{Name, Operation, Outcome};
use splitbrain_checkers::partition::Partition;
use splitbrain_spec::Topology;
pub use splitbrain_support::check_state::State;

/// A checker's sentence is cut off after this many columns, whatever values it quotes.
pub const LONGEST_SENTENCE: usize = 2_000;
/// Bytes of the longest proof that a page shows. A cycle of 200 transactions fits.
const LONGEST_PROOF: usize = 20_000;

/// The sentence of a counterexample, whole or not at all.
pub(crate) fn proof(witness: &Witness) -> &str {
    match witness.sentence.len() {
        ..=LONGEST_PROOF => &witness.sentence,
        _ => "The proof is too long for this page. `--json` prints it.",
    }
}

/// The state of this check or model in a run. A run that passes has only excused violations.
pub fn state_in_run(state: State, data: &RunData, check: &str) -> State {
    let is_excused = data.outcome.status == Status::Pass || data.outcome.excuse(check).is_some();
    if state == State::Refuted && is_excused { State::Excused } else { state }
}

pub fn state_of_limit(view: &LimitView) -> State {
    match view.result {
        Held::Valid => State::Valid,
        Held::Unknown => State::Unknown,
        Held::Invalid => State::Refuted,
    }
}

/// Every check with its state, those that are always listed first. A run that is about an invariant and
/// not about CAP omits those that it did not check.
pub fn checks(data: &RunData) -> Vec<(String, State)> {
    let is_of_promise = data.plan.workload.is_of_promise();
    let usual = CHECKS.into_iter().filter(|def| def.listing == Listing::Always).map(|def| {
        let result = data.findings.iter().find(|result| result.def == def);
        (def.name.to_string(), result.map_or(State::NotExercised, |result| State::of(result)))
    });
    let usual = usual.filter(|(_, state)| !is_of_promise || *state != State::NotExercised);
    let others = data.findings.iter().filter(|result| result.def.listing != Listing::Always);
    usual.chain(others.map(|result| (result.check.clone(), State::of(result)))).collect()
}

/// `healthy`, `partition 1` or `fault 1`, `after 1`.
pub fn period(data: &RunData, period: Period) -> String {
    match period {
        Period::Cut { partition } => format!("{} {}", data.stretch(), partition + 1),
        other => other.to_string(),
    }
}

/// A side of a partition. It has a letter where several would have the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Side {
    Majority,
    Minority(Option<char>),
    /// No side has a majority.
    Other(char),
}

/// The node's side of the partition: `majority side`, `minority side`, `minority side A` or `side A`.
/// `None` if the partition left one component or does not know the node. A majority is one of `members`.
pub fn side(partition: &Partition, members: &[Name], node: &str) -> Option<String> {
    side_of(partition, members, node).map(|side| side.name(" side"))
}

/// As [`side`] for a narrow cell: `majority`, `minority`.
pub fn short_side(partition: &Partition, members: &[Name], node: &str) -> Option<String> {
    side_of(partition, members, node).map(|side| side.name(""))
}

impl Side {
    /// `suffix` follows a name without a letter.
    fn name(self, suffix: &str) -> String {
        match self {
            Side::Majority => format!("majority{suffix}"),
            Side::Minority(None) => format!("minority{suffix}"),
            Side::Minority(Some(letter)) => format!("minority side {letter}"),
            Side::Other(letter) => format!("side {letter}"),
        }
    }
}

fn side_of(partition: &Partition, members: &[Name], node: &str) -> Option<Side> {
    let own = partition.side(node)?;
    if partition.components.len() < 2 {
        return None;
    }
    let size = |side: &Vec<Name>| side.iter().filter(|node| members.contains(node)).count();
    let total: usize = partition.components.iter().map(size).sum();
    let is_majority = |component: usize| size(&partition.components[component]) * 2 > total;
    let majority = (0..partition.components.len()).find(|&component| is_majority(component));
    Some(match majority {
        Some(majority) if majority == own => Side::Majority,
        Some(_) if partition.components.len() == 2 => Side::Minority(None),
        Some(majority) => Side::Minority(Some(letter(own - usize::from(own > majority)))),
        None => Side::Other(letter(own)),
    })
}

fn letter(position: usize) -> char {
    char::from(b'A' + (position % 26) as u8)
}

/// Nodes of one component, as it is printed: `n2 n3`.
pub fn component(nodes: &[Name]) -> String {
    let names: Vec<&str> = nodes.iter().map(|name| &**name).collect();
    names.join(" ")
}

/// One side of a partition. A pod stands for its sidecars.
pub fn side_nodes(nodes: &[Name], topology: &Topology) -> String {
    component(&Vec::from_iter(nodes.iter().filter(|it| !topology.is_sidecar(it)).cloned()))
}

/// The sides of a cut: `n2 n3 | n1`.
pub fn sides(partition: &Partition, topology: &Topology) -> String {
    let sides = partition.components.iter().map(|nodes| side_nodes(nodes, topology));
    Vec::from_iter(sides).join(" | ")
}

/// What the rows of a class are called: `read`, `write`.
pub fn class_name(class: Class) -> &'static str {
    match class {
        Class::Read => "read",
        Class::Write => "write",
    }
}

/// Whether there were too few operations for what the verdict asks: it asks about cuts only.
pub fn is_doubtful(row: &Row) -> bool {
    row.level == Level::TooFew && matches!(row.period, Period::Cut { .. })
}

/// How an operation ended, as the timeline shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Answered = 0,
    Failed = 1,
    Indeterminate = 2,
}

impl Ending {
    pub fn of(operation: &Operation) -> Ending {
        match operation.outcome {
            _ if operation.answered() => Ending::Answered,
            Outcome::Info => Ending::Indeterminate,
            Outcome::Ok | Outcome::Fail => Ending::Failed,
        }
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::{Role, synthetic};

    use super::*;

    fn cut(components: &[&[&str]]) -> Partition {
        let mut partition = synthetic::stale_reads().cluster.windows.remove(0);
        partition.components = components
            .iter()
            .map(|nodes| nodes.iter().map(|&node| node.into()).collect())
            .collect();
        partition
    }

    #[test]
    fn sides_are_named_so_that_no_two_share_a_name() {
        let members = ["n1", "n2", "n3", "n4", "n5"].map(Name::from);
        let side = |partition: &Partition, node: &str| side(partition, &members, node);
        let supported = cut(&[&["n1", "etcd", "proxy"], &["n2", "n3"]]);
        assert_eq!(side(&supported, "etcd").unwrap(), "minority side");
        let two = cut(&[&["n2", "n3"], &["n1"]]);
        assert_eq!(side(&two, "n2").unwrap(), "majority side");
        assert_eq!(side(&two, "n1").unwrap(), "minority side");
        assert_eq!(short_side(&two, &members, "n1").unwrap(), "minority");
        assert_eq!(side(&two, "n9"), None);
        let three = cut(&[&["n1", "n2", "n3"], &["n4"], &["n5"]]);
        assert_eq!(side(&three, "n4").unwrap(), "minority side A");
        assert_eq!(side(&three, "n5").unwrap(), "minority side B");
        let even = cut(&[&["n1", "n2"], &["n3", "n4"]]);
        assert_eq!(side(&even, "n3").unwrap(), "side B");
        assert_eq!(side(&cut(&[&["n1", "n2", "n3"]]), "n1"), None);
    }

    #[test]
    fn a_check_that_was_not_asked_for_is_not_exercised() {
        let mut data = synthetic::stale_reads();
        data.findings.retain(|result| result.role() != Role::Convergence);
        let checks = checks(&data);
        assert_eq!(checks[0], ("linearizable".to_string(), State::Refuted));
        assert_eq!(checks[1], ("convergent".to_string(), State::NotExercised));
        assert_eq!(checks[2], ("available".to_string(), State::Unknown));
        data.plan.workload.promise = Some("no like is lost".into());
        assert!(super::checks(&data).iter().all(|(_, state)| *state != State::NotExercised));
    }
}
