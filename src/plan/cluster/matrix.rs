//! Reads `claim` and `matrix` of a target file. `splitbrain matrix` measures the rows and compares them
//! with the claim. A row has either an expected CAP verdict or a promised isolation level.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::ladder::Model;
use splitbrain_checkers::transactions::Level;
use splitbrain_checkers::verdict::Kind as Verdict;
use splitbrain_spec::built_in::{self, for_any_target, is_listed};
use splitbrain_spec::{Behaviour, word};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Entry, Kind, Node};

use super::recipe::choices;
use crate::yaml::fields::{Fields, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;

/// What a row is run with if it does not say.
const DEFAULT_WORKLOAD: &str = "register";
/// What a row is run with that promises an isolation, if it does not say.
const OF_ISOLATION: &str = "isolation";

/// What a row expects whose workload is judged by a promise.
const OF_PROMISES: [Behaviour; 2] = [Behaviour::Kept, Behaviour::Broken];
/// One verdict or several.
const VERDICTS: Shape = Shape::List(&Shape::Text);

pub const CLAIM: Schema = Schema {
    what: "`claim`",
    fields: &[
        ("verdict", "CP", VERDICTS),
        ("says", "linearizable, unavailable without a majority", Shape::Text),
        ("vendor", "linearizable reads by default", Shape::Text),
        ("product", "DynamoDB Local", Shape::Text),
    ],
};
pub const ROW: Schema = Schema {
    what: "a `matrix` row",
    fields: &[
        ("set", "{ read: serializable }", Shape::Named(&Shape::Text)),
        ("expect", "CP", VERDICTS),
        ("promises", "snapshot-isolation", Shape::Word(|| Level::ALL.map(Level::name).to_vec())),
        ("called", "Repeatable Read", Shape::Text),
        (
            "workload",
            DEFAULT_WORKLOAD,
            Shape::Word(|| for_any_target().map(|(name, _)| *name).collect()),
        ),
        ("alone", "true", Shape::Boolean),
        ("audit", "true", Shape::Boolean),
        ("loses", "true", Shape::Boolean),
        ("vendor-default", "true", Shape::Boolean),
        (
            "guarantee",
            "sequential",
            Shape::Word(|| Guarantee::all().map(Guarantee::name).collect()),
        ),
        ("note", "no failover", Shape::Text),
        ("counterexample", "lost writes after a power cut", Shape::Text),
    ],
};

/// What textbooks say of a system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Several where it is said to depend on the settings.
    pub verdicts: Vec<Verdict>,
    /// The claim in a few words.
    pub says: String,
}

/// Settings of a target with the verdict that its design has to get.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// Settings that are not the default.
    pub settings: BTreeMap<String, String>,
    /// Several where a race decides between them; none if it is about isolation.
    pub expected: Vec<Behaviour>,
    pub promised: Option<Promise>,
    /// The name of a built-in workload.
    pub workload: String,
    /// Whether the cluster needs a small machine for itself.
    pub alone: bool,
}

/// How isolated transactions are said to be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promise {
    pub level: Level,
    /// What the database's documentation calls that, if it has a name of its own.
    pub called: Option<String>,
}

/// What the vendor documents for the settings of a row, as far as a run with partitions can test it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guarantee {
    Model(Model),
    /// No acknowledged write is lost.
    Durable,
}

impl Guarantee {
    fn all() -> impl Iterator<Item = Guarantee> {
        Model::STEPS.iter().copied().map(Guarantee::Model).chain([Guarantee::Durable])
    }

    pub fn name(self) -> &'static str {
        match self {
            Guarantee::Model(model) => model.name(),
            Guarantee::Durable => "durable",
        }
    }
}

/// The isolation levels that the rows promise, each with the settings that it requires.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Promises(Vec<(BTreeMap<String, String>, Level)>);

impl Promises {
    /// `settings` are as for [`rows`].
    pub fn of(rows: &[Row], settings: &BTreeMap<String, Vec<String>>) -> Promises {
        let promise = |row: &Row| {
            let mut required = row.settings.clone();
            if let Some((name, values)) = settings.get_key_value("isolation") {
                required.entry(name.clone()).or_insert(values.first()?.clone());
            }
            Some((required, row.promised.as_ref()?.level))
        };
        Promises(rows.iter().filter_map(promise).collect())
    }

    /// The level of the first among the most specific rows that match.
    pub fn level(&self, chosen: &BTreeMap<String, String>) -> Option<Level> {
        let matches = self.0.iter().filter(|(required, _)| {
            required.iter().all(|(name, value)| chosen.get(name) == Some(value))
        });
        matches.rev().max_by_key(|(required, _)| required.len()).map(|(_, level)| *level)
    }
}

/// The parts of `claim` and `matrix` that the public [`Claim`] and [`Row`] have no fields for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Labels {
    /// What the vendor's documentation promises.
    pub vendor: Option<String>,
    /// The product that runs, if the target is named after another one.
    pub product: Option<String>,
    /// One for each row.
    pub rows: Vec<RowLabels>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct RowLabels {
    /// Whether `matrix --only audit` audits the row.
    #[serde(skip)]
    pub audit: bool,
    /// Whether its runs allow lost writes.
    #[serde(skip)]
    pub loses: bool,
    /// Whether the row's settings are the vendor's default.
    pub vendor_default: bool,
    #[serde(skip)]
    pub guarantee: Option<Guarantee>,
    /// A qualification of the verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// A known violation that clean partitions do not show.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counterexample: Option<String>,
}

fn optional_text(reader: &Reader, fields: &Fields, name: &str) -> Option<String> {
    reader.text(&fields.get(name)?.value, name, fields.example(name))
}

/// Reads `claim`. Errors go to the reader.
pub fn claim(reader: &Reader, entry: &Entry, labels: &mut Labels) -> Option<Claim> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &CLAIM)?;
    labels.vendor = optional_text(reader, &fields, "vendor");
    labels.product = optional_text(reader, &fields, "product");
    let verdicts = fields.require("verdict").and_then(|entry| verdicts(reader, entry, &[]));
    let says = fields
        .require("says")
        .and_then(|entry| reader.text(&entry.value, "says", fields.example("says")));
    Some(Claim { verdicts: verdicts?, says: says? })
}

/// Reads `matrix`. `settings` are those of the target with their values, the default first.
pub fn rows(
    reader: &Reader,
    entry: &Entry,
    settings: &BTreeMap<String, Vec<String>>,
    labels: &mut Labels,
) -> Vec<Row> {
    let example = "[{ set: { read: serializable }, expect: mixed }]";
    let mut rows = Vec::new();
    let mut seen = BTreeSet::new();
    for item in reader.list(&entry.value, "matrix", example).unwrap_or(&[]) {
        let Some((row, row_labels)) = row(reader, item, settings) else { continue };
        if seen.insert((row.settings.clone(), row.workload.clone())) {
            rows.push(row);
            labels.rows.push(row_labels);
        } else {
            let message =
                "duplicate `matrix` row: an earlier one has the same settings and workload";
            reader.refuse(
                &item.bytes,
                message,
                "remove one of them; `expect` may be a list of verdicts",
            );
        }
    }
    rows
}

fn row(
    reader: &Reader,
    item: &Node,
    settings: &BTreeMap<String, Vec<String>>,
) -> Option<(Row, RowLabels)> {
    let fields = reader.fields(item, &item.bytes, &ROW)?;
    let promised = promise(reader, &fields);
    let expected = match (fields.get("promises"), fields.get("expect")) {
        (Some(_), None) => Some(Vec::new()),
        (Some(_), Some(expect)) => {
            let message = "a `matrix` row cannot have both `expect` and `promises`";
            reader.refuse(
                &expect.key_bytes,
                message,
                "use two rows: `expect` is tested with partitions, `promises` without",
            );
            None
        }
        (None, _) => {
            fields.require("expect").and_then(|entry| verdicts(reader, entry, &OF_PROMISES))
        }
    };
    let chosen = match fields.get("set") {
        Some(entry) => one_value_each(reader, entry, settings),
        None => Some(BTreeMap::new()),
    };
    let workload = match fields.get("workload") {
        Some(entry) => {
            // An unlisted workload is accepted, but not suggested.
            let is_offered = |name: &&str| is_listed(name) || entry.value.as_text() == Some(*name);
            let names = for_any_target().map(|(name, _)| *name).filter(is_offered);
            let known: Vec<_> = names.map(|name| (name, name)).collect();
            let name = reader.word(&entry.value, "workload", &known);
            if let Some(name) = name.filter(|name| has_several_workloads(name)) {
                let message = format!("`{name}` has several workloads, but a row has one verdict");
                reader.refuse(&entry.value.bytes, message, format!("use `{DEFAULT_WORKLOAD}`"));
            }
            name
        }
        None if promised.is_some() => Some(OF_ISOLATION),
        None => Some(DEFAULT_WORKLOAD),
    };
    let is_default = |name: &str, value: &str| settings[name].first().is_some_and(|d| d == value);
    let labels = row_labels(reader, &fields);
    let mut chosen = chosen?;
    chosen.retain(|name, value| !is_default(name, value));
    let row = Row {
        settings: chosen,
        expected: expected?,
        promised,
        workload: workload?.to_string(),
        alone: boolean(reader, &fields, "alone").unwrap_or_default(),
    };
    Some((row, labels))
}

fn row_labels(reader: &Reader, fields: &Fields) -> RowLabels {
    for name in ["audit", "guarantee"] {
        if let (Some(entry), Some(_)) = (fields.get(name), fields.get("promises")) {
            let message = format!("a `matrix` row cannot have both `{name}` and `promises`");
            reader.refuse(&entry.key_bytes, message, "move it to a row with `expect`");
        }
    }
    let guarantees = Vec::from_iter(Guarantee::all().map(|it| (it.name(), it)));
    let guarantee = fields.get("guarantee");
    RowLabels {
        guarantee: guarantee.and_then(|entry| reader.word(&entry.value, "guarantee", &guarantees)),
        audit: boolean(reader, fields, "audit").unwrap_or_default(),
        loses: boolean(reader, fields, "loses").unwrap_or_default(),
        vendor_default: boolean(reader, fields, "vendor-default").unwrap_or_default(),
        note: optional_text(reader, fields, "note"),
        counterexample: optional_text(reader, fields, "counterexample"),
    }
}

/// `promises` with the name that it has there.
fn promise(reader: &Reader, fields: &Fields) -> Option<Promise> {
    let known = Level::ALL.map(|level| (level.name(), level));
    let called = optional_text(reader, fields, "called");
    let level = reader.word(&fields.get("promises")?.value, "promises", &known)?;
    Some(Promise { level, called })
}

fn has_several_workloads(name: &str) -> bool {
    let root = built_in::text(name)
        .and_then(|text| document::parse(&Source::built_in("workload", name, text)).ok());
    root.is_some_and(|root| root.entry("workloads").is_some())
}

/// The settings of a row: one run has one value of each.
fn one_value_each(
    reader: &Reader,
    entry: &Entry,
    settings: &BTreeMap<String, Vec<String>>,
) -> Option<BTreeMap<String, String>> {
    let chosen = choices(reader, entry, settings)?;
    if let Kind::Map(entries) = &entry.value.kind {
        for entry in entries.iter().filter(|entry| matches!(entry.value.kind, Kind::List(_))) {
            let message = format!("a `matrix` row has several values for `{}`", entry.key);
            reader.refuse(&entry.value.bytes, message, "use one row per value");
        }
    }
    let first = |(name, values): (String, Vec<String>)| Some((name, values.into_iter().next()?));
    Some(chosen.into_iter().filter_map(first).collect())
}

/// One verdict or a list of them, none twice. `others` are accepted beside those that CAP knows.
fn verdicts<V>(reader: &Reader, entry: &Entry, others: &[Behaviour]) -> Option<Vec<V>>
where
    V: FromStr + Display + PartialEq,
{
    let what = &entry.key;
    let items = match &entry.value.kind {
        Kind::List(_) => reader.list(&entry.value, what, "[CP, AP]")?,
        _ => std::slice::from_ref(&entry.value),
    };
    let mut verdicts = Vec::new();
    for item in items {
        let written = reader.text(item, what, "CP")?;
        match written.parse() {
            Ok(verdict) if !verdicts.contains(&verdict) => verdicts.push(verdict),
            Ok(verdict) => {
                let message = format!("duplicate verdict `{verdict}` in `{what}`");
                reader.refuse(&item.bytes, message, "remove one of the two");
            }
            Err(_) => {
                let accepted = Verdict::ALL.map(word).into_iter();
                let accepted = accepted.chain(others.iter().map(Behaviour::to_string));
                let accepted = format!("one of: {}", accepted.collect::<Vec<_>>().join(", "));
                reader.refuse(&item.bytes, format!("unknown verdict `{written}`"), accepted);
            }
        }
    }
    Some(verdicts).filter(|verdicts| !verdicts.is_empty())
}
