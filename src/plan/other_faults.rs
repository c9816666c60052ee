//! `--fault`: other faults in the place of those of the workload.

use std::ops::Range;

use super::document;
use super::fields::Reader;
use super::fit::Subject;
use super::model::{Check, Phase};
use super::names;
use super::phases;
use super::source::Source;
use super::workload::Draft;
use crate::faults::{Choice, FAULTS};

/// What was written on the command line, with its places.
type Written = [(String, Range<usize>)];

/// Where each of them stands, partitions and faults of nodes counted apart.
#[derive(Default)]
pub struct Places {
    partitions: Vec<Range<usize>>,
    nodes: Vec<Range<usize>>,
}

impl Places {
    /// Where the fault stands that this is said of.
    pub fn of(&self, subject: &Subject) -> Option<&Range<usize>> {
        match subject {
            Subject::Partition(_, number) | Subject::Node(_, number, _) => {
                self.partitions.get(*number)
            }
            Subject::Fault(_, number) | Subject::Told(_, number, _) => self.nodes.get(*number),
            _ => None,
        }
    }
}

/// Replaces the faults of every fault phase with all of those written. `available` is checked only if
/// they are all partitions. With `leaderless`, a fault given by its bare name hits a random node where it
/// would hit the leader.
pub fn put(line: &Reader, written: &Written, draft: &mut Draft, leaderless: bool) -> Places {
    let mut places = Places::default();
    let Some(((_, first), (_, last))) = written.first().zip(written.last()) else { return places };
    let mut read = Vec::new();
    let mut keep = |fault: phases::Read, bytes: &Range<usize>| {
        match &fault {
            phases::Read::Cut(_) => places.partitions.push(bytes.clone()),
            phases::Read::Fault(_) => places.nodes.push(bytes.clone()),
        }
        read.push(fault);
    };
    for (text, bytes) in written {
        if let Some(mut fault) = by_name(text.trim()) {
            if let phases::Read::Fault(read) = &mut fault
                && leaderless
                && read.fault.nodes.needs_primary()
            {
                read.fault.nodes = Choice::One;
            }
            keep(fault, bytes);
            continue;
        }
        let source = Source::new("--fault", text.clone());
        let reader = Reader::new(&source);
        match document::parse(&source) {
            Ok(tree) => {
                phases::fault(&reader, &tree, draft).into_iter().for_each(|read| keep(read, bytes));
            }
            Err(mistake) => line.note(*mistake),
        }
        reader.into_mistakes().into_iter().for_each(|mistake| line.note(mistake));
    }
    let (partitions, nodes) = phases::by_kind(&read);
    let bytes = first.start..last.end;
    let mut has_fault = false;
    for phase in &mut draft.workload.phases {
        if let Phase::Faults { partitions: cuts, nodes: others, .. } = phase {
            (*cuts, *others) = (partitions.clone(), nodes.clone());
            has_fault = true;
        }
    }
    if !has_fault && !draft.unclear.phases {
        let message = "`--fault` has nothing to replace: the workload has no fault phase";
        line.refuse(&bytes, message, "use a workload with a fault phase, such as `register`");
    }
    if partitions.is_empty() || !nodes.is_empty() {
        draft.workload.checks.retain(|check| *check != Check::Available);
    }
    places
}

/// The fault of nodes of that name, as its example has it.
pub fn by_name(name: &str) -> Option<phases::Read> {
    let fault = super::node_fault::known(name)?;
    let source = Source::new("example", format!("{}: {}", fault.name, fault.example));
    let tree = document::parse(&source).ok()?;
    phases::fault(&Reader::new(&source), &tree, &mut Draft::new("", 0))
}

/// What is meant by an unknown name.
pub fn instead_of(name: &str) -> String {
    names::instead_of(name, FAULTS.iter().map(|fault| fault.name).chain(["partition"]))
}
