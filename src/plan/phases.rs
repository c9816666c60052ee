//! The phases of a workload file: `healthy`, `partition`, `faults`, `settle`, and a fault of nodes by its
//! name.

use std::sync::LazyLock;
use std::time::Duration;

use super::descriptions::{self, Descriptions};
use super::document::{Entry, Kind, Node};
use super::fields::{Field, Fields, Reader, Schema};
use super::fit::Subject;
use super::model::{NodeFault, Partition, Phase};
use super::node_fault;
use super::partition::{self, CUT, Placed};
use super::random::{self, RANDOM};
use super::shape::Shape;
use super::workload::Draft;
use crate::faults::FAULTS;

/// Two faults at once that make sense with three nodes already.
const TWO_FAULTS: &str = "[{ partition: { one-way: { from: [n1], to: [n2] } } }, \
                          { partition: { one-way: { from: [n2], to: [n3] } } }]";

/// What a workload holds several of, by name.
pub static PARTS: [(&str, &LazyLock<Schema<'static>>, Descriptions); 2] =
    [("phase", &PHASE, descriptions::PHASE), ("fault", &FAULT, descriptions::FAULT)];

/// What a phase may hold.
static PHASE: LazyLock<Schema<'static>> = LazyLock::new(|| {
    let own: [Field; 7] = [
        ("healthy", "3s", Shape::Text),
        CUT,
        ("faults", TWO_FAULTS, Shape::List(&Shape::Part("fault"))),
        ("for", "8s", Shape::Text),
        ("after", "3s", Shape::Text),
        ("settle", "10s", Shape::Text),
        ("random", "{ faults: [partition, kill, pause] }", Shape::Fields(&RANDOM)),
    ];
    with_node_faults("a phase", &own)
});

/// What one of several faults at once may hold.
static FAULT: LazyLock<Schema<'static>> =
    LazyLock::new(|| with_node_faults("a fault", &[CUT, ("for", "3s", Shape::Text)]));

fn with_node_faults(what: &'static str, own: &[Field<'static>]) -> Schema<'static> {
    let others = node_fault::FIELDS.iter().chain(&node_fault::BESIDE).copied();
    let fields: Vec<Field> =
        own.iter().copied().chain(others).chain(node_fault::options_of_all()).collect();
    Schema { what, fields: fields.leak() }
}

/// What each phase says exactly one of.
fn kinds() -> impl Iterator<Item = &'static str> {
    let own = ["healthy", "partition", "faults", "random", "settle"].into_iter();
    own.chain(FAULTS.into_iter().map(|fault| fault.name))
}

fn is_kind(name: &str) -> bool {
    kinds().any(|kind| kind == name)
}

/// One fault of a phase.
pub enum Read {
    Cut(Placed),
    Fault(node_fault::Read),
}

/// Faults by their kind, as a phase has them.
pub fn by_kind(read: &[Read]) -> (Vec<Partition>, Vec<NodeFault>) {
    let (mut partitions, mut nodes) = (Vec::new(), Vec::new());
    for read in read {
        match read {
            Read::Cut(partition) => partitions.push(partition.shape.0.clone()),
            Read::Fault(fault) => nodes.push(fault.fault.clone()),
        }
    }
    (partitions, nodes)
}

/// Reads the phases into the draft.
pub fn read(reader: &Reader, entry: &Entry, draft: &mut Draft) {
    draft.put(Subject::Phases, &entry.key_bytes);
    let Some(items) = reader.list(&entry.value, "phases", "[{ healthy: 3s }, { settle: 10s }]")
    else {
        return;
    };
    let mut complete = true;
    for item in items {
        complete &= phase(reader, item, draft).is_some();
    }
    draft.unclear.phases = !complete;
}

/// Reads one phase; `None` after a mistake.
fn phase(reader: &Reader, item: &Node, draft: &mut Draft) -> Option<()> {
    if let Kind::Text(word) = &item.kind
        && is_kind(word)
    {
        let example = PHASE.fields.iter().find(|(name, ..)| name == word).map_or("", |f| f.1);
        let message = format!("the phase `{word}` has no value");
        reader.refuse(&item.bytes, message, format!("add one, for example `{word}: {example}`"));
        return None;
    }
    if let Some(shape) = shape_beside(item) {
        let message = format!("`{}` must be inside `partition`", shape.key);
        let example = reader.source.text[shape.value.bytes.clone()].trim();
        let accepted = format!("use `partition: {{ {}: {example} }}`", shape.key);
        reader.refuse(&shape.key_bytes, message, accepted);
        return None;
    }
    let fields = reader.fields(item, &item.bytes, &PHASE)?;
    let kind = kind(reader, item, &fields, "phase")?;
    if super::node_fault::known(&kind.key).is_none() {
        alone(reader, &fields, kind)?;
    }
    if kind.key == "random" {
        let total = fault_length(reader, &fields, kind)?;
        for phase in random::read(reader, kind, total, draft)? {
            draft.put(Subject::Phase(draft.workload.phases.len()), &kind.key_bytes);
            draft.workload.phases.push(phase);
        }
        return Some(());
    }
    let number = draft.workload.phases.len();
    let (phase, read) = match kind.key.as_str() {
        "healthy" => (Phase::Healthy { length: own_length(reader, &fields, kind)? }, Vec::new()),
        "settle" => (Phase::Settle { limit: own_length(reader, &fields, kind)? }, Vec::new()),
        _ => self::faults(reader, &fields, kind, draft)?,
    };
    draft.put(Subject::Phase(number), &kind.key_bytes);
    let (mut cuts, mut others) = (0, 0);
    for read in read {
        match read {
            Read::Cut(partition) => {
                draft.put(Subject::Partition(number, cuts), &partition.bytes);
                for (name, place) in partition.shape.1.iter().enumerate() {
                    draft.put(Subject::Node(number, cuts, name), place);
                }
                cuts += 1;
            }
            Read::Fault(fault) => {
                draft.put(Subject::Fault(number, others), &fault.bytes);
                for (option, place) in fault.options {
                    draft.put(Subject::Told(number, others, option), &place);
                }
                others += 1;
            }
        }
    }
    draft.workload.phases.push(phase);
    Some(())
}

/// Refuses what only a fault of nodes can be told.
fn alone(reader: &Reader, fields: &Fields, kind: &Entry) -> Option<()> {
    let is_own = |entry: &&Entry| entry.key == "for" || is_kind(&entry.key);
    let other = fields.all().iter().find(|entry| !is_own(entry));
    if let Some(other) = other {
        let message = format!("`{}` does not support `{}`", kind.key, other.key);
        reader.refuse(
            &other.key_bytes,
            message,
            "remove it: only node faults such as `kill` take options",
        );
    }
    other.is_none().then_some(())
}

/// What says how a partition looks, if it stands where `partition` should.
fn shape_beside(item: &Node) -> Option<&Entry> {
    let Kind::Map(entries) = &item.kind else { return None };
    let has_kind = entries.iter().any(|entry| is_kind(&entry.key));
    entries.iter().find(|entry| partition::is_shape(&entry.key)).filter(|_| !has_kind)
}

/// The one field that says what kind of phase or fault it is.
fn kind<'a>(reader: &Reader, item: &Node, fields: &Fields<'a>, what: &str) -> Option<&'a Entry> {
    let found: Vec<&Entry> = fields.all().iter().filter(|entry| is_kind(&entry.key)).collect();
    match found[..] {
        [kind] => Some(kind),
        [first, second, ..] => {
            // A key that is written twice has been refused as that.
            if first.key != second.key {
                reader.refuse(
                    &second.key_bytes,
                    format!("a {what} cannot have both `{}` and `{}`", first.key, second.key),
                    format!("move it to a separate {what} that starts with `- {}:`", second.key),
                );
            }
            None
        }
        [] => {
            // An unknown field has been refused as that.
            if fields.all().iter().all(|entry| entry.key == "for") {
                let message = "the phase has no type";
                reader.refuse(
                    &item.bytes,
                    message,
                    format!("add one of: {}", kinds().collect::<Vec<_>>().join(", ")),
                );
            }
            None
        }
    }
}

/// The length of a phase that carries it itself: `healthy: 3s`.
fn own_length(reader: &Reader, fields: &Fields, kind: &Entry) -> Option<Duration> {
    let name = &kind.key;
    if let Some(entry) = fields.get("for") {
        reader.refuse(
            &entry.key_bytes,
            format!("`{name}` does not support `for`"),
            format!("use the duration as its value: `{name}: {}`", fields.example(name)),
        );
        return None;
    }
    reader.duration(&kind.value, name, fields.example(name))
}

/// The length of a fault that stands beside it.
fn fault_length(reader: &Reader, fields: &Fields, kind: &Entry) -> Option<Duration> {
    match fields.get("for") {
        Some(entry) => reader.duration(&entry.value, "for", "8s"),
        None => {
            let message = format!("missing field `for` next to `{}`", kind.key);
            reader.refuse(
                &kind.key_bytes,
                message,
                "add the duration of the fault, for example `for: 8s`",
            );
            None
        }
    }
}

/// A phase of one fault or of several at once.
fn faults(
    reader: &Reader,
    fields: &Fields,
    kind: &Entry,
    draft: &mut Draft,
) -> Option<(Phase, Vec<Read>)> {
    let is_inside = match super::node_fault::known(&kind.key) {
        Some(_) => false,
        None => refuse_length_inside(reader, &kind.value),
    };
    let length = match fields.get("for") {
        None if is_inside => None,
        _ => fault_length(reader, fields, kind),
    };
    let read: Vec<Option<Read>> = match kind.key.as_str() {
        "partition" => vec![partition::read(reader, kind, draft).map(Read::Cut)],
        "faults" => {
            let items = reader.list(&kind.value, "faults", fields.example("faults"))?;
            items.iter().map(|item| fault(reader, item, draft)).collect()
        }
        _ => vec![node_fault(reader, fields, kind, "after")],
    };
    let read: Vec<Read> = read.into_iter().collect::<Option<_>>()?;
    let (partitions, nodes) = by_kind(&read);
    let length = length?;
    Some((Phase::Faults { partitions, drawn: Vec::new(), nodes, length, most: length }, read))
}

/// A fault of nodes; `lasts` is the field that says how long, if not as long as the phase.
fn node_fault(reader: &Reader, fields: &Fields, kind: &Entry, lasts: &str) -> Option<Read> {
    let mut read = node_fault::read(reader, fields, kind)?;
    if let Some(entry) = fields.get(lasts) {
        read.fault.lasts = reader.duration(&entry.value, lasts, "3s")?;
    }
    Some(Read::Fault(read))
}

/// Refuses every `for` that stands in a partition and not beside it; whether there is one. Beside a
/// fault of nodes it says how long that lasts.
fn refuse_length_inside(reader: &Reader, node: &Node) -> bool {
    let mut found = false;
    match &node.kind {
        Kind::List(items) => {
            for item in items {
                found |= refuse_length_inside(reader, item);
            }
        }
        Kind::Map(entries)
            if entries.iter().any(|entry| super::node_fault::known(&entry.key).is_some()) => {}
        Kind::Map(entries) => {
            for entry in entries {
                if entry.key == "for" {
                    let length = reader.source.text[entry.value.bytes.clone()].trim();
                    let accepted = format!(
                        "move `for: {length}` to the phase, at the same level as its `partition` \
                         or `faults`"
                    );
                    let message =
                        "a partition cannot have its own `for`: it lasts for the whole phase";
                    reader.refuse(&entry.key_bytes, message, accepted);
                    found = true;
                }
                found |= refuse_length_inside(reader, &entry.value);
            }
        }
        _ => {}
    }
    found
}

/// One item of `faults:`, or a fault of the command line.
pub fn fault(reader: &Reader, item: &Node, draft: &mut Draft) -> Option<Read> {
    let fields = reader.fields(item, &item.bytes, &FAULT)?;
    if fields.all().iter().all(|entry| !is_kind(&entry.key)) {
        fields.require("partition")?;
    }
    let kind = kind(reader, item, &fields, "fault")?;
    if kind.key != "partition" {
        return node_fault(reader, &fields, kind, "for");
    }
    alone(reader, &fields, kind)?;
    partition::read(reader, kind, draft).map(Read::Cut)
}
