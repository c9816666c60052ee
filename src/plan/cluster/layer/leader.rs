//! The field `primary`: whether the cluster has a leader, or the command that finds it.

use splitbrain_spec::cluster::hooks::LeaderProbe;
use splitbrain_support::document::Kind;

use crate::cluster::template::{Scope, Template, Values};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values::{boolean, parse_boolean};

pub const PRIMARY: Field =
    ("primary", "false", Shape::Either(&[Shape::Boolean, Shape::Fields(&COMMAND)]));

const COMMAND: Schema = Schema {
    what: "`primary`",
    fields: &[
        ("command", "redis-cli -h {ip} role", Shape::Text),
        ("contains", "master", Shape::Text),
    ],
};

#[derive(Debug, Clone)]
pub struct LeaderCommand {
    pub(super) command: Template,
    contains: Option<Template>,
}

/// Whether there is a leader, and the command if it is given.
pub fn read(
    reader: &Reader,
    fields: &Fields,
    scope: Scope,
    names: &[String],
) -> (Option<bool>, Option<LeaderCommand>) {
    let Some(entry) = fields.get(PRIMARY.0) else { return (None, None) };
    match entry.value.kind {
        Kind::Map(_) => {}
        Kind::Text(ref text) if parse_boolean(text).is_none() => {
            let message = "`primary` must be `true`, `false` or a map";
            let accepted = "use `true`, `false` or `primary: { command: COMMAND }`";
            reader.refuse(&entry.value.bytes, message, accepted);
            return (None, None);
        }
        _ => return (boolean(reader, fields, PRIMARY.0), None),
    }
    let command = reader.fields(&entry.value, &entry.key_bytes, &COMMAND).and_then(|fields| {
        let template =
            |name: &str| Template::read(reader, &fields.get(name)?.value, name, scope, names);
        let contains = template("contains");
        fields.require("command")?;
        Some(LeaderCommand { command: template("command")?, contains })
    });
    (Some(true), command)
}

impl LeaderCommand {
    pub fn templates(&self) -> impl Iterator<Item = &Template> {
        [&self.command].into_iter().chain(&self.contains)
    }

    pub(crate) fn fill(&self, values: &Values) -> LeaderProbe {
        LeaderProbe {
            command: self.command.fill(values),
            contains: self.contains.as_ref().map(|text| text.fill(values)),
        }
    }
}
