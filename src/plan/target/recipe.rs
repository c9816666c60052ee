//! The target file (`cluster.yaml`): from the tree of its YAML to a [`Recipe`].
//!
//! Every part is read and checked, also what the chosen settings do not select. The reference is
//! `targets/README.md`.

mod driver;
mod hunt;
mod settings;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;

use super::attached::Attached;
use super::layer::{LAYER, Layer};
use super::matrix::{Claim, Labels, Row};
use super::services::Services;
use super::template::{Scope, Template};
use super::{attached, compose, container, layer, login, matrix, needs, services};
use crate::document;
use crate::document::source::Source;
use crate::document::{Entry, Kind, Node};
use crate::plan::registry::Registry;
use crate::plan::yaml::fields::{Field, Fields, Reader, Schema};
use crate::plan::yaml::shape::Shape;
use crate::spec::{NativeTypes, Need};
pub use driver::{does_without_settings, inherited};
use settings::may_name;
pub use settings::{Condition, condition, texts};

const NEEDS: Field = (
    "needs",
    "[{ program: etcd, debian: etcd-server }]",
    Shape::List(&Shape::Fields(&needs::NEED)),
);

pub const OTHERS: [Field; 19] = [
    ("driver", "http", Shape::Text),
    ("about", "one-line description of the target", Shape::Text),
    ("access", "sandbox", Shape::Text),
    (
        "settings",
        "{ read: [linearizable, serializable] }",
        Shape::Named(&Shape::List(&Shape::Text)),
    ),
    (
        "when",
        "[{ setting: { mode: single }, nodes: 1 }]",
        Shape::List(&Shape::Joined(&[&CONDITIONS, &LAYER])),
    ),
    NEEDS,
    (
        "lists",
        "{ members: { each: \"{node}=http://{ip}:2380\", join: \",\" } }",
        Shape::Named(&Shape::Fields(&LIST)),
    ),
    ("version", "etcd --version", Shape::Text),
    ("claim", "{ verdict: CP, says: linearizable }", Shape::Fields(&matrix::CLAIM)),
    (
        "matrix",
        "[{ set: { read: serializable }, expect: mixed }]",
        Shape::List(&Shape::Fields(&matrix::ROW)),
    ),
    hunt::FIELD,
    login::FIELDS[0],
    login::FIELDS[1],
    login::FIELDS[2],
    services::FIELDS[0],
    services::FIELDS[1],
    services::FIELDS[2],
    services::FIELDS[3],
    services::FIELDS[4],
];

/// The fields of an entry of `when`, beside those that it changes.
const CONDITIONS: [Field; 3] = [
    ("setting", "{ mode: single }", Shape::Named(&Shape::List(&Shape::Text))),
    ("requires", "{ n: [5] }", Shape::Named(&Shape::List(&Shape::Text))),
    NEEDS,
];

const LIST: Schema = Schema {
    what: "a list",
    fields: &[("each", "\"{node}=http://{ip}:2380\"", Shape::Text), ("join", "\",\"", Shape::Text)],
};

/// A target file as far as it could be read. It is complete if its reader has no mistakes.
#[derive(Debug, Clone, Default)]
pub struct Recipe {
    pub driver: String,
    /// Whether the file asks for no driver. `driver` is also empty if it has a mistake.
    pub is_driverless: bool,
    /// Where `driver:` is written.
    pub driver_bytes: Range<usize>,
    /// The folder of the file; `None` if it is built in.
    pub folder: Option<PathBuf>,
    /// The file; `None` if it is built in.
    pub file: Option<PathBuf>,
    /// The data types that the driver supports natively, in addition to registers.
    pub(crate) types: NativeTypes,
    /// The driver's own section.
    pub section: Option<Entry>,
    pub base: Layer,
    pub services: Services,
    /// What settings change, in the order of the file.
    pub when: Vec<When>,
    /// Name and values of each setting, the default first.
    pub settings: BTreeMap<String, Vec<String>>,
    pub lists: BTreeMap<String, List>,
    pub(crate) needs: Vec<Need>,
    pub version: Option<Template>,
    pub claim: Option<Claim>,
    /// What `splitbrain matrix` measures.
    pub matrix: Vec<Row>,
    pub labels: Labels,
    pub hunt: hunt::HuntSection,
    /// The nodes of a cluster that runs already; of such a one nothing is started.
    pub attached: Option<Attached>,
    /// Settings of the target that count only when a cluster is started.
    pub decided_at_start: Vec<String>,
}

/// An entry of `when`.
#[derive(Debug, Clone)]
pub struct When {
    /// The values of each setting with which the entry counts.
    pub settings: Condition,
    /// With these settings, the values that others have to have.
    pub requires: Condition,
    /// Programs that these settings need in addition to the recipe's.
    pub(crate) needs: Vec<Need>,
    pub layer: Layer,
}

/// A placeholder that is made of one piece per node.
#[derive(Debug, Clone)]
pub struct List {
    pub each: Template,
    pub join: String,
}

/// Names that templates may use.
struct Names {
    settings: Vec<String>,
    all: Vec<String>,
}

/// The names of the fields beside the sections of the drivers.
pub fn names() -> impl Iterator<Item = &'static str> {
    OTHERS.into_iter().chain(LAYER).map(|(name, ..)| name)
}

/// Reads a target; mistakes are with the reader.
pub fn read(reader: &Reader, root: &Node, registry: &Registry) -> Recipe {
    if attached::is_attached(root) {
        return attached::read(reader, root, registry);
    }
    if compose::is_compose(&reader.source.name, root) {
        return Recipe { services: services::of_compose_file(reader), ..Recipe::without_driver() };
    }
    let has_services = services::are_in(root);
    // A driver's section or login shows that `driver` was forgotten.
    let of_driver = login::FIELDS.iter().map(|(name, ..)| name).chain(registry.drivers);
    let has_driver = of_driver.chain(&["driver"]).any(|name| root.entry(name).is_some());
    let mut recipe = if has_driver { Recipe::default() } else { Recipe::without_driver() };
    let head = root.bytes.start..root.bytes.start;
    let sections = registry.drivers.iter().map(|driver| (*driver, "{ ... }", Shape::Any));
    let known: Vec<Field> = OTHERS.into_iter().chain(LAYER).chain(sections).collect();
    let schema = Schema { what: "a target", fields: &known };
    let Some(fields) = reader.fields(root, &head, &schema) else {
        return recipe;
    };
    let has_image = fields.get(container::IMAGE.0).is_some();
    if !has_services {
        fields.require("nodes");
        if !has_image {
            fields.require("start");
        }
        container::reject_unused(reader, &fields, has_image);
    }
    services::refuse_unused(reader, &fields);
    if let Some(entry) = fields.get("about") {
        reader.text(&entry.value, "about", "one-line description of the target");
    }
    if let Some(entry) = fields.get("settings") {
        recipe.settings = settings::read(reader, entry);
    }
    recipe.is_driverless = !has_driver;
    if has_driver {
        driver::read(reader, &fields, registry, &mut recipe);
    }
    login::join(reader, &fields, registry, &mut recipe);
    let names = lists(reader, &fields, &mut recipe);
    if has_services {
        driver::inherit_limits(&fields, registry, &mut recipe);
        recipe.services = services::read(reader, &fields, &names.all);
    }
    recipe.base = layer::read(reader, &fields, &names.all).over(recipe.base);
    if let (Some(entry), None, Some(true)) =
        (fields.get("in-turn"), fields.get("ready"), recipe.base.in_turn)
    {
        let accepted = "add a `ready` probe, so that each node can wait for the previous one";
        reader.refuse(&entry.key_bytes, "`in-turn` requires `ready`", accepted);
    }
    if let Some(entry) = fields.get("when") {
        recipe.when = when(reader, entry, &recipe.settings, &names, has_image, has_services);
    }
    if let Some(entry) = fields.get("needs") {
        recipe.needs = needs::read(reader, entry);
    }
    recipe.version = fields.get("version").and_then(|entry| {
        Template::read(reader, &entry.value, "version", Scope::Cluster, &names.all)
    });
    if let Some(entry) = fields.get("hunt") {
        recipe.hunt = hunt::read(reader, entry, &recipe.settings);
    }
    recipe.read_measured(reader, &fields);
    recipe
}

/// A target that is built in.
pub fn built_in(name: &str, text: &str, registry: &Registry) -> Recipe {
    let source = Source::new(format!("built-in target {name}"), text);
    let root = document::parse(&source).expect("a built-in target is YAML");
    read(&Reader::new(&source), &root, registry)
}

impl Recipe {
    /// Reads `claim` and `matrix`, whose rows choose among the settings that are known by now.
    pub fn read_measured(&mut self, reader: &Reader, fields: &Fields) {
        if let Some(entry) = fields.get("claim") {
            self.claim = matrix::claim(reader, entry, &mut self.labels);
        }
        if let Some(entry) = fields.get("matrix") {
            self.matrix = matrix::rows(reader, entry, &self.settings, &mut self.labels);
        }
    }
}

fn lists(reader: &Reader, fields: &Fields, recipe: &mut Recipe) -> Names {
    let settings: Vec<String> = recipe.settings.keys().cloned().collect();
    let mut names = Names { all: settings.clone(), settings };
    let Some(entry) = fields.get("lists") else { return names };
    for list in reader.entries(&entry.value, "lists", &["NAME: { each, join }"]).unwrap_or(&[]) {
        if !may_name(reader, list) {
            continue;
        }
        if names.settings.contains(&list.key) {
            let message = format!("`{}` is already the name of a setting", list.key);
            reader.refuse(&list.key_bytes, message, "choose another name");
            continue;
        }
        names.all.push(list.key.clone());
        let Some(fields) = reader.fields(&list.value, &list.key_bytes, &LIST) else { continue };
        let each = fields.require("each").and_then(|entry| {
            Template::read(reader, &entry.value, "each", Scope::Piece, &names.settings)
        });
        let join = fields.require("join").and_then(|entry| match &entry.value.kind {
            Kind::Text(text) if text.is_empty() => Some(String::new()),
            _ => reader.text(&entry.value, "join", "\",\""),
        });
        if let (Some(each), Some(join)) = (each, join) {
            recipe.lists.insert(list.key.clone(), List { each, join });
        }
    }
    names
}

fn when(
    reader: &Reader,
    entry: &Entry,
    settings: &BTreeMap<String, Vec<String>>,
    names: &Names,
    has_image: bool,
    has_services: bool,
) -> Vec<When> {
    let known: Vec<Field> = CONDITIONS.into_iter().chain(LAYER).collect();
    let schema = Schema { what: "an entry of `when`", fields: &known };
    let example = "[{ setting: { mode: single }, nodes: 1 }]";
    let mut entries = Vec::new();
    for item in reader.list(&entry.value, "when", example).unwrap_or(&[]) {
        let Some(fields) = reader.fields(item, &item.bytes, &schema) else { continue };
        let setting =
            fields.require("setting").and_then(|entry| condition(reader, entry, settings));
        let requires = fields.get("requires").and_then(|entry| condition(reader, entry, settings));
        if fields.all().len() == 1 {
            let names: Vec<&str> = schema.names().filter(|name| *name != "setting").collect();
            let accepted = format!("add one of: {}", names.join(", "));
            reader.refuse(&item.bytes, "this entry of `when` changes nothing", accepted);
        }
        let layer = layer::read(reader, &fields, &names.all);
        match has_services {
            true => services::refuse_fields_of_nodes(reader, &fields, false),
            false => {
                container::reject_unused(reader, &fields, has_image || layer.container.has_image())
            }
        }
        let requires = requires.unwrap_or_default();
        let needs = fields.get("needs").map(|entry| needs::read(reader, entry)).unwrap_or_default();
        entries.extend(setting.map(|settings| When { settings, requires, needs, layer }));
    }
    entries
}
