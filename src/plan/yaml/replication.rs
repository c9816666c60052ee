//! The fields about replicas. Both workload and target files have `diverges`.

use splitbrain_spec::{Diverges, Replication, Tolerance};
use splitbrain_support::document::Node;

use super::fields::{Field, Fields, Reader};
use super::shape::Shape;
use super::values;

pub const DIVERGES: Field =
    ("diverges", "[kill, power-cut]", Shape::Either(&[Shape::Boolean, Shape::List(&Shape::Text)]));
pub const LOSES: Field = ("loses", "true", Shape::Boolean);
pub const ASSUME: Field = ("assume", "AP", Shape::Text);
pub const REPAIR_TIME: Field = ("repair-time", "30s", Shape::Text);
pub const REPLICA_READS: Field = ("replica-reads", "false", Shape::Boolean);
pub const LEADER_READS: Field =
    ("leader-reads", "[default, consistent]", Shape::List(&Shape::Text));

/// With `leader-reads`, which an existing cluster only inherits, because its file has no `settings`.
pub fn of_recipe(reader: &Reader, fields: &Fields) -> Replication {
    let (name, example, _) = LEADER_READS;
    let leader_reads = fields.get(name).and_then(|entry| {
        let items = reader.list(&entry.value, name, example)?;
        items.iter().map(|item| reader.text(item, name, example)).collect::<Option<Vec<_>>>()
    });
    Replication { leader_reads, ..of_target(reader, fields) }
}

pub fn of_target(reader: &Reader, fields: &Fields) -> Replication {
    let (name, example, _) = REPAIR_TIME;
    Replication {
        diverges: diverges(reader, fields),
        repair_time: fields.get(name).and_then(|it| reader.duration(&it.value, name, example)),
        replica_reads: values::boolean(reader, fields, REPLICA_READS.0),
        leader_reads: None,
    }
}

pub fn of_workload(reader: &Reader, fields: &Fields) -> Tolerance {
    let (name, example, _) = ASSUME;
    let assume = fields.get(name).and_then(|entry| {
        let text = reader.text(&entry.value, name, example)?;
        let reject = |hint: String| {
            reader.refuse(&entry.value.bytes, format!("cannot assume `{text}`"), hint)
        };
        text.parse().map_err(reject).ok()
    });
    let loses = values::boolean(reader, fields, LOSES.0);
    Tolerance { diverges: diverges(reader, fields), loses, assume }
}

fn diverges(reader: &Reader, fields: &Fields) -> Option<Diverges> {
    let (name, example, _) = DIVERGES;
    let value = &fields.get(name)?.value;
    let text = |item: &Node| reader.text(item, name, "true");
    let items: Vec<String> =
        reader.list(value, name, example)?.iter().map(text).collect::<Option<_>>()?;
    let text = items.join(",");
    let reject = |hint: String| {
        let message = format!("`{name}` takes `true`, `false` or kinds of faults, not `{text}`");
        reader.refuse(&value.bytes, message, hint);
    };
    values::parse_boolean(&text).map(Diverges::Always).or_else(|| text.parse().map_err(reject).ok())
}
