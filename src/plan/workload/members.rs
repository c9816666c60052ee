//! The field `workloads`: splits a file into an ordinary workload for each of its entries.
//!
//! The keys of the first workload contain `w1-`, and so on.

use std::ops::{Range, RangeInclusive};

use splitbrain_spec::{Member, built_in};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::{FIELDS, canonical, own_target};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

/// The name of an entry's definition in the schema.
pub const PART: &str = "named-workload";
pub const FIELD: Field = (
    "workloads",
    "{ orders: { type: register }, cart: { scenario: cart } }",
    Shape::Named(&Shape::Part(PART)),
);
pub const SCENARIO: Field = ("scenario", "cart", Shape::Text);

/// Each workload has a client thread per node.
const COUNT: RangeInclusive<usize> = 2..=8;
/// The fields that describe clients.
const OF_CLIENTS: [&str; 30] = [
    "type",
    "operations",
    "keys",
    "writes-per-key",
    "transaction",
    "value-size",
    "preload",
    "hold",
    "clients",
    "rate",
    "routing",
    "key-choice",
    "timeout",
    "long-timeout",
    "retries",
    "shell",
    "code",
    "functions",
    "env",
    "workdir",
    "check",
    "isolation",
    "promise",
    "expect",
    "assume",
    "diverges",
    "loses",
    "setup",
    "transactions",
    "invariants",
];

/// The entry of `workloads` that is being planned.
#[derive(Debug, Clone)]
pub struct Selected {
    pub name: String,
    /// The position of its name.
    pub bytes: Range<usize>,
    /// `NAME=VALUE` of its own settings, with their positions.
    pub set: Vec<(String, Range<usize>)>,
    /// The names of all entries, or only the first if there are too many.
    pub all: Vec<String>,
}

/// Whether an entry of `workloads` may have this field of a workload.
pub fn allows(field: &str) -> bool {
    OF_CLIENTS.contains(&field) || ["set", "description"].contains(&field)
}

/// The entry at `index`, and the file as if that were its only workload. `None` if the file has no `workloads`,
/// or after an error that leaves no entry.
pub fn select(reader: &Reader, root: &Node, index: usize) -> Option<(Selected, Node)> {
    let root = canonical(root);
    let field = root.entry(FIELD.0)?;
    if field.value.as_map().is_none() {
        reader.set_example(field, FIELD.1);
    }
    let all = reader.entries(&field.value, "`workloads`", &["NAME: { type: TYPE }"])?;
    if !COUNT.contains(&all.len()) {
        let (least, most) = COUNT.into_inner();
        let message =
            format!("`workloads` requires {least} to {most} entries, but has {}", all.len());
        let accepted = match all.len() < least {
            true => "add a workload, or write the fields of a single one at the top level",
            false => "use several runs",
        };
        reader.refuse_field(field, message, accepted);
    }
    let entry = all.get(index)?;
    if !Member::is_valid_name(&entry.key) {
        let accepted = format!(
            "use up to {} lowercase letters, digits and hyphens, starting with a letter",
            Member::LONGEST_NAME
        );
        reader.refuse_field(entry, format!("invalid workload name `{}`", entry.key), accepted);
    }
    let (mut entries, set) = own_fields(reader, entry).unwrap_or_default();
    if !entries.iter().any(|it| ["type", "shell", "code"].contains(&&*it.key)) {
        // That has been reported. The shared fields can still be validated.
        entries = vec![Entry {
            key: "type".into(),
            key_bytes: entry.key_bytes.clone(),
            value: Node { bytes: entry.key_bytes.clone(), kind: Kind::Text("register".into()) },
        }];
    }
    for shared in root.as_map()? {
        if OF_CLIENTS.contains(&&*shared.key) {
            let message =
                format!("`{}` cannot be at the top level of a file with `workloads`", shared.key);
            reader.refuse_field(shared, message, "move it into each workload that needs it");
        } else if shared.key != FIELD.0 {
            entries.push(shared.clone());
        } else if shared != field {
            reader.refuse_field(
                shared,
                "duplicate key `workloads`".into(),
                "remove one of the two",
            );
        }
    }
    // The file is read again for each name, which would take quadratic time.
    let planned = if all.len() > *COUNT.end() { &all[..1] } else { all };
    let all = planned.iter().map(|it| it.key.clone()).collect();
    let selected = Selected { name: entry.key.clone(), bytes: entry.key_bytes.clone(), set, all };
    Some((selected, Node { bytes: root.bytes.clone(), kind: Kind::Map(entries) }))
}

/// The client fields and the settings of an entry, including those of its scenario.
fn own_fields(reader: &Reader, entry: &Entry) -> Option<(Vec<Entry>, Vec<own_target::Written>)> {
    let (mut known, shared): (Vec<Field>, Vec<Field>) =
        FIELDS.into_iter().partition(|it| allows(it.0));
    known.push(SCENARIO);
    let mut own = super::spelling::names(
        &entry.value,
        &Vec::from_iter(known.iter().chain(&shared).map(|it| it.0)),
    );
    if let Kind::Map(entries) = &mut own.kind {
        for field in entries.extract_if(.., |it| shared.iter().any(|field| field.0 == it.key)) {
            let message = format!("`{}` applies to the whole run", field.key);
            let advice = "move it to the top level, beside `workloads`. To try two values, make a run \
                          with each and use `splitbrain compare`";
            reader.refuse_field(&field, message, advice);
        }
    }
    let schema = Schema { what: "an entry of `workloads`", fields: &known };
    let fields = reader.fields(&own, &entry.key_bytes, &schema)?;
    let (mut entries, mut set) =
        (fields.all().to_vec(), own_target::settings(reader, fields.get("set")));
    for inherited in scenario(reader, &fields)? {
        if inherited.key == "set" {
            let mut more = own_target::settings(reader, Some(&inherited));
            more.retain(|it| {
                set.iter().all(|own| own_target::name(&own.0) != own_target::name(&it.0))
            });
            set.extend(more);
        } else if own.entry(&inherited.key).is_none() {
            entries.push(inherited);
        }
    }
    entries.retain(|it| OF_CLIENTS.contains(&&*it.key));
    Some((entries, set))
}

/// The fields of the built-in workload that `scenario` names, at the position of that name. Empty with `type`.
fn scenario(reader: &Reader, fields: &Fields) -> Option<Vec<Entry>> {
    let Some(Entry { value, .. }) = fields.get(SCENARIO.0) else {
        let own = fields.get("shell").or(fields.get("code"));
        return own.or_else(|| fields.require("type")).map(|_| Vec::new());
    };
    if let Some(entry) = fields.get("type") {
        reader.refuse_field(
            entry,
            "a `scenario` has its own `type`".into(),
            "remove one of the two",
        );
        return None;
    }
    let name = reader.text(value, SCENARIO.0, SCENARIO.1)?;
    let Some((_, mut root)) = scenarios().find(|(known, _)| *known == name) else {
        let (message, accepted) = match built_in::text(&name) {
            Some(_) => (
                format!("the built-in workload `{name}` cannot be a scenario"),
                format!("copy its fields from `splitbrain show workload {name}`"),
            ),
            None => (
                format!("unknown scenario `{name}`"),
                instead_of(&name, scenarios().map(|(name, _)| name)),
            ),
        };
        reader.refuse(&value.bytes, message, accepted);
        return None;
    };
    quote_scalars(&mut root);
    root.place_at(&value.bytes);
    root.as_map().map(<[Entry]>::to_vec)
}

/// The built-in workloads with one type, for any target. Those with SQL are left out, as errors in it are
/// located by its file.
pub fn scenarios() -> impl Iterator<Item = (&'static str, Node)> {
    let listed = built_in::for_any_target().filter(|(name, _)| built_in::is_listed(name));
    let parsed = listed.filter_map(|&(name, text)| {
        Some((name, document::parse(&Source::built_in("workload", name, text)).ok()?))
    });
    parsed.filter(|(_, root)| {
        root.entry("type").is_some()
            && root.entry("target").or(root.entry("transactions")).is_none()
    })
}

/// A reader takes the text of a number from its own file, which does not contain those of a scenario.
fn quote_scalars(node: &mut Node) {
    match &mut node.kind {
        Kind::Number(_) | Kind::Bool(_) => node.kind = Kind::Text(node.to_json().to_string()),
        Kind::List(items) => items.iter_mut().for_each(quote_scalars),
        Kind::Map(entries) => entries.iter_mut().for_each(|it| quote_scalars(&mut it.value)),
        Kind::Null | Kind::Text(_) => {}
    }
}
