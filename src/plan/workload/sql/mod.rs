//! The fields of `type: sql`: `setup`, `transactions` and `invariants`.

mod parameters;
mod place;
mod written;

use std::time::Duration;

use splitbrain_targets::sql::Dialect;

use super::{Draft, MOST_WEIGHT};
use crate::document::{Entry, Kind, Node};
use crate::plan::yaml::fields::{Field, Fields, Reader, Schema};
use crate::plan::yaml::shape::Shape;
use crate::spec::{Check, PhaseSpec};
use crate::workload::WorkloadType;
use crate::workload::sql::script::{Invariant, Step, Text, Transaction};
use crate::workload::sql::{Program, Script, is_name};
pub use written::written;

pub const SETUP: Field =
    ("setup", "[\"CREATE TABLE seats (id int PRIMARY KEY)\"]", Shape::List(&Shape::Text));
pub const TRANSACTIONS: Field = (
    "transactions",
    "{ sell: \"DELETE FROM seats\" }",
    Shape::Named(&Shape::Either(&[Shape::Fields(&TRANSACTION), STATEMENTS])),
);
pub const INVARIANTS: Field = (
    "invariants",
    "{ valid-ids: \"SELECT id FROM seats WHERE id < 0\" }",
    Shape::Named(&Shape::Text),
);

const STATEMENTS: Shape = Shape::List(&Shape::Either(&[Shape::Text, Shape::Fields(&STATEMENT)]));
const TRANSACTION: Schema = Schema {
    what: "a transaction",
    fields: &[
        ("weight", "3", Shape::Count),
        ("parameters", "{ id: 1..10 }", Shape::Named(&Shape::Any)),
        ("statements", "[\"DELETE FROM seats WHERE id = :id\"]", STATEMENTS),
    ],
};
const STATEMENT: Schema = Schema {
    what: "a statement",
    fields: &[
        ("sql", "SELECT count(*) FROM seats", Shape::Text),
        ("into", "[free]", Shape::List(&Shape::Text)),
        ("rows", "updated", Shape::Text),
        ("if", "free > 0", Shape::Text),
        ("delay", "10ms", Shape::Text),
    ],
};

const SCRIPT_FIELDS: [&str; 3] = [SETUP.0, TRANSACTIONS.0, INVARIANTS.0];
/// Of the `settle` phase that a workload without one gets.
const FINAL_CHECKS_WITHIN: Duration = Duration::from_secs(10);

/// Whether the type asks for the fields that [`read`] turns into a script.
pub fn has_script(data_type: &dyn WorkloadType) -> bool {
    SCRIPT_FIELDS.iter().all(|name| data_type.features().own_fields.contains(name))
}

/// Reads the SQL into `draft.workload.sql`. Call it after the phases and checks were read.
pub fn read(reader: &Reader, fields: &Fields, draft: &mut Draft) {
    let data_type = draft.workload.data_type;
    if !has_script(data_type) {
        return;
    }
    let [setup, transactions, invariants] = SCRIPT_FIELDS.map(|name| fields.require(name));
    let setup = setup.and_then(|entry| reader.list(&entry.value, SETUP.0, SETUP.1));
    let setup = setup.unwrap_or_default().iter().filter_map(|node| sql(reader, node));
    let invariant = |entry: &Entry| {
        Some(Invariant { name: entry.key.clone(), query: sql(reader, &entry.value)? })
    };
    let script = Script {
        file: reader.source.name.clone(),
        setup: setup.collect(),
        transactions: named(reader, transactions, TRANSACTIONS, |it| transaction(reader, it)),
        invariants: named(reader, invariants, INVARIANTS, invariant),
    };
    if let Some(entry) = transactions
        && script.transactions.iter().map(|it| it.weight).max() == Some(0)
    {
        reader.refuse(&entry.key_bytes, "no transaction has a positive weight", "use `weight: 1`");
    }
    if let Some(entry) = fields.get("check")
        && !draft.unclear.checks
        && !draft.workload.checks.contains(&Check::Model(data_type.model))
    {
        let message = "the invariants would not be checked";
        reader.refuse(&entry.key_bytes, message, "add `invariants` to `check`");
    }
    // Other types allow this with a command.
    if let Some(entry) = fields.get("clients").filter(|_| draft.workload.clients == 0) {
        let message = "the SQL would not run with `clients: 0`";
        reader.refuse(&entry.value.bytes, message, "at least `1`");
    }
    draft.workload.sql = Some(script);
}

/// Appends a `settle` phase if there is none and the type's final checks run in it.
pub fn add_final_checks(draft: &mut Draft) {
    let phases = &mut draft.workload.phases;
    if draft.workload.data_type.needs_settle()
        && !phases.iter().any(PhaseSpec::is_settle)
        && !phases.is_empty()
    {
        phases.push(PhaseSpec::Settle { limit: FINAL_CHECKS_WITHIN });
    }
}

/// Reports the errors in the statements that need no server. Their syntax depends on the `driver`.
pub fn check(reader: &Reader, script: &Script, driver: &str) {
    let Some(dialect) = Dialect::of_driver(driver) else { return };
    for mistake in Program::compile(script, dialect).err().unwrap_or_default() {
        let bytes = place::of_mistake(&reader.source.text, &mistake);
        reader.refuse(&bytes, mistake.message, mistake.accepted);
    }
}

/// The items of a map that must not be empty.
fn named<T>(
    reader: &Reader,
    entry: Option<&Entry>,
    (field, example, _): Field,
    item: impl Fn(&Entry) -> Option<T>,
) -> Vec<T> {
    let Some(entry) = entry else { return Vec::new() };
    let what = format!("`{field}`");
    let entries = reader.entries(&entry.value, &what, &[&format!("names, such as `{example}`")]);
    if entries.is_some_and(<[Entry]>::is_empty) {
        reader.refuse(
            &entry.key_bytes,
            format!("{what} is empty"),
            format!("a value such as `{example}`"),
        );
    }
    let entries = entries.unwrap_or_default();
    for entry in entries.iter().filter(|entry| entry.key.trim().is_empty()) {
        reader.refuse(&entry.key_bytes, format!("a name in {what} is empty"), "add a name");
    }
    entries.iter().filter_map(item).collect()
}

fn sql(reader: &Reader, node: &Node) -> Option<Text> {
    text(reader, node, "an SQL statement", "SELECT id FROM seats")
}

fn text(reader: &Reader, node: &Node, what: &str, example: &str) -> Option<Text> {
    let text = reader.text(node, what, example)?;
    Some(place::locate(text, &reader.source.text, reader.place(&node.bytes).bytes.start))
}

/// A map with `statements`, or just the statements.
fn transaction(reader: &Reader, entry: &Entry) -> Option<Transaction> {
    let name = entry.key.clone();
    let mut read = Transaction { name, weight: 1, parameters: Vec::new(), steps: Vec::new() };
    let mut statements = &entry.value;
    if matches!(entry.value.kind, Kind::Map(_)) {
        let fields = reader.fields(&entry.value, &entry.key_bytes, &TRANSACTION)?;
        let weight = |it: &Entry| reader.count(&it.value, "`weight`", MOST_WEIGHT.into(), "3");
        read.weight = fields.get("weight").and_then(weight).map_or(1, |weight| weight as u32);
        if let Some(entry) = fields.get("parameters") {
            read.parameters = parameters::read(reader, &entry.value);
        }
        statements = &fields.require("statements")?.value;
    }
    let items = reader.list(statements, "`statements`", "[DELETE FROM seats]")?;
    read.steps = items.iter().filter_map(|node| step(reader, node)).collect();
    Some(read)
}

/// A map with `sql`, or just the SQL.
fn step(reader: &Reader, node: &Node) -> Option<Step> {
    if !matches!(node.kind, Kind::Map(_)) {
        return Some(Step { sql: sql(reader, node)?, ..Step::default() });
    }
    let fields = reader.fields(node, &node.bytes, &STATEMENT)?;
    let variable = |node: &Node| {
        let name = reader.text(node, "a variable", "free")?;
        check_name(reader, &name, &node.bytes);
        Some(name)
    };
    let into = fields.get("into").and_then(|entry| reader.list(&entry.value, "`into`", "[free]"));
    let delay = fields.get("delay").and_then(|it| reader.duration(&it.value, "`delay`", "10ms"));
    Some(Step {
        delay: delay.unwrap_or_default(),
        condition: fields.get("if").and_then(|it| text(reader, &it.value, "`if`", "free > 0")),
        into: into.unwrap_or_default().iter().filter_map(variable).collect(),
        rows: fields.get("rows").and_then(|entry| variable(&entry.value)),
        sql: sql(reader, &fields.require("sql")?.value)?,
    })
}

fn check_name(reader: &Reader, name: &str, bytes: &std::ops::Range<usize>) {
    if !is_name(name) {
        let accepted = "letters, digits and `_`, starting with a letter";
        reader.refuse(bytes, format!("invalid name `{name}`"), accepted);
    }
}
