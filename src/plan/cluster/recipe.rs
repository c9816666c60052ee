//! The target file (`cluster.yaml`): from the tree of its YAML to a [`Recipe`].
//!
//! Every part is read and checked, also what the chosen settings do not select. The reference is
//! `targets/README.md`.

mod driver;
mod extends;
mod hunt;
mod lists;
pub mod parent_file;
mod programs;
pub mod range;
pub mod section;
mod settings;
mod warnings;
mod when;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;

pub use driver::{does_without_settings, inherited};
pub use lists::{List, Omitted};
pub use settings::{Condition, choices, condition, texts};
use splitbrain_spec::cluster::url::ConnectionUrl;
use splitbrain_spec::config::recorded::Selection;
use splitbrain_spec::config::remedy::Remedy;
use splitbrain_spec::{NativeTypes, Need};
use splitbrain_support::document;
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::document::{Entry, Node};
pub use when::When;

use super::attached::Attached;
use super::layer::{INHERITED, LAYER, Layer, NodeCount};
use super::matrix::{Claim, Labels, Row};
use super::roles::{self, StatedRoles};
use super::services::Services;
use super::template::{Scope, Template};
use super::versions::{self, VersionsSection};
use super::{attached, compose, config, container, layer, login, matrix, needs, services, storage};
use crate::registry::Registry;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

pub const NEEDS: Field = (
    "needs",
    "[{ program: etcd, debian: etcd-server }]",
    Shape::List(&Shape::Fields(&needs::NEED)),
);

pub const OTHERS: [Field; 31] = [
    extends::FIELD,
    programs::FIELD,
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
        Shape::List(&Shape::Joined(&[&when::CONDITIONS, &LAYER])),
    ),
    NEEDS,
    (
        "lists",
        "{ members: { each: \"{node}=http://{ip}:2380\", join: \",\" } }",
        Shape::Named(&Shape::Fields(&lists::LIST)),
    ),
    ("version", "etcd --version", Shape::Text),
    ("claim", "{ verdict: CP, says: linearizable }", Shape::Fields(&matrix::CLAIM)),
    (
        "matrix",
        "[{ set: { read: serializable }, expect: mixed }]",
        Shape::List(&Shape::Fields(&matrix::ROW)),
    ),
    settings::BOOTSTRAP,
    versions::FIELD,
    config::FIELD,
    config::OPTIONS,
    config::RECORD,
    config::FAILOVER_TIMERS,
    config::REMEDIES,
    hunt::FIELD,
    storage::FIELD,
    roles::FIELD,
    login::FIELDS[0],
    login::FIELDS[1],
    login::FIELDS[2],
    services::FIELDS[0],
    services::FIELDS[1],
    services::FIELDS[2],
    services::FIELDS[3],
    services::FIELDS[4],
    services::WITHOUT,
];

/// A target file as far as it could be read. It is complete if its reader has no mistakes.
#[derive(Debug, Clone, Default)]
pub struct Recipe {
    pub about: Option<String>,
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
    /// Of an existing cluster.
    pub applications: Vec<String>,
    /// Of an existing cluster, by node.
    pub start_commands: BTreeMap<String, String>,
    pub services: Services,
    pub(crate) roles: StatedRoles,
    /// What settings change, in the order of the file.
    pub when: Vec<When>,
    /// Name and values of each setting, the default first. Later ones may be [ranges](range).
    pub settings: BTreeMap<String, Vec<String>>,
    /// The settings that a server ignores once it has data.
    pub(crate) bootstrap_settings: Vec<String>,
    /// The settings that gave the number of nodes in an extended target, until `nodes` replaced them.
    pub(crate) overridden_sizes: Vec<String>,
    /// Further settings of the driver, which have a value only if `--set` gives one.
    pub optional_settings: BTreeMap<String, Vec<String>>,
    pub lists: BTreeMap<String, List>,
    pub(crate) needs: Vec<Need>,
    pub version: Option<Template>,
    pub(crate) versions: VersionsSection,
    /// How its servers take options.
    pub(crate) options: Vec<config::Service>,
    pub(crate) config: config::Given,
    /// These two also apply to an extension and to an existing cluster.
    pub(crate) record: Selection,
    pub(crate) remedies: Vec<Remedy>,
    pub claim: Option<Claim>,
    /// What `splitbrain matrix` measures.
    pub matrix: Vec<Row>,
    /// Unlike `matrix`, these also apply to an extension and to an existing cluster.
    pub(crate) promises: matrix::Promises,
    pub labels: Labels,
    pub hunt: hunt::HuntSection,
    /// The nodes of a cluster that runs already; of such a one nothing is started.
    pub attached: Option<Attached>,
    /// The value of `--attach`, if that is a URL.
    pub(crate) url: Option<ConnectionUrl>,
    /// What `--discover` finds of pods, instead of their nodes.
    pub(crate) proposal: Option<attached::kube::Proposal>,
    /// Settings of the target that count only when a cluster is started.
    pub decided_at_start: Vec<String>,
    /// About what is valid, but probably a mistake.
    pub warnings: Vec<String>,
}

/// The names of the fields beside the sections of the drivers.
pub fn names() -> impl Iterator<Item = &'static str> {
    OTHERS.into_iter().chain(LAYER).map(|(name, ..)| name)
}

/// Reads a target; mistakes are with the reader.
pub fn read(reader: &Reader, root: &Node, registry: &Registry) -> Recipe {
    read_without(reader, root, registry, &[])
}

/// As [`read`], but leaves out these services of a Compose project.
pub fn read_without(
    reader: &Reader,
    root: &Node,
    registry: &Registry,
    without: &[(String, Place)],
) -> Recipe {
    let mut recipe = read_fields(reader, root, registry, without);
    if !compose::is_compose(&reader.source.name, root) {
        recipe.warnings.extend(warnings::of_file(root));
        recipe.warnings.extend(extends::likely_mistakes(reader, root, &recipe));
    }
    recipe
}

fn read_fields(
    reader: &Reader,
    root: &Node,
    registry: &Registry,
    without: &[(String, Place)],
) -> Recipe {
    if attached::is_attached(root) {
        if let (Some(_), Some(nodes), None) =
            (root.entry("extends"), root.entry("nodes"), root.entry("access"))
        {
            let accepted = "a number. To change one node, use `config: { n3: { NAME: VALUE } }` or \
                            `when: [{ node: n3, flags: ... }]`. For an existing cluster, use `driver`";
            reader.refuse(
                &nodes.key_bytes,
                "with `extends`, `nodes` is the number of nodes",
                accepted,
            );
            return Recipe::default();
        }
        return attached::read(reader, root, registry);
    }
    if compose::is_compose(&reader.source.name, root) {
        return Recipe {
            services: services::of_compose_file(reader, without),
            ..Recipe::without_driver()
        };
    }
    let has_services = services::are_in(root);
    // A driver's section or login shows that `driver` was forgotten.
    let of_driver = login::FIELDS.iter().map(|(name, ..)| name).chain(registry.drivers);
    let has_driver = of_driver.chain(&["driver"]).any(|name| root.entry(name).is_some());
    let mut recipe = if has_driver { Recipe::default() } else { Recipe::without_driver() };
    let head = root.bytes.start..root.bytes.start;
    let sections = registry.drivers.iter().map(|driver| (*driver, "", Shape::Any));
    let known: Vec<Field> = OTHERS.into_iter().chain(LAYER).chain(sections).collect();
    let schema = Schema { what: "a target", fields: &known };
    let Some(fields) = reader.fields(root, &head, &schema) else {
        return Recipe::default();
    };
    if let Some(entry) = fields.get(extends::FIELD.0) {
        return extends::read(reader, &fields, entry, registry);
    }
    let has_image = fields.get(container::IMAGE.0).is_some();
    if !has_services {
        require_nodes(reader, &fields, registry, has_image);
        container::reject_unused(reader, &fields, has_image);
    }
    if let Some(entry) = fields.get(programs::FIELD.0) {
        let accepted = "add `extends` with a built-in target, or remove it";
        reader.refuse(&entry.key_bytes, "`programs` requires `extends`", accepted);
    }
    services::refuse_unused(reader, &fields);
    if let Some(entry) = fields.get("settings") {
        recipe.settings = settings::read(reader, entry);
    }
    recipe.is_driverless = !has_driver;
    if has_driver {
        driver::read(reader, &fields, registry, &mut recipe);
    }
    login::join(reader, &fields, registry, &mut recipe);
    let names = lists::read(reader, &fields, &mut recipe);
    if has_services {
        driver::inherit_limits(&fields, registry, &mut recipe);
        recipe.services = services::read(reader, &fields, &recipe, &names, without);
        recipe.services.storage =
            storage::of_services(reader, &fields, &recipe.driver, &recipe.services);
    }
    let own = layer::read(reader, &fields, &names);
    recipe.services.add_errors(own.errors.as_deref().unwrap_or_default());
    recipe.override_with(own);
    NodeCount::validate(reader, &fields, &recipe.settings);
    require_ready(reader, &fields, &recipe.base);
    if let (Some(entry), Some(_), false) = (fields.get("primary"), &recipe.base.leader, has_driver)
    {
        let message = "a command in `primary` requires a driver";
        reader.refuse(&entry.key_bytes, message, "add `driver`, or remove `primary`");
    }
    recipe.read_when(reader, &fields, &names, has_image, has_services);
    recipe.read_rest(reader, &fields, &names);
    recipe
}

/// Requires `nodes`, and `start` or an image. A file with neither, whose driver is a built-in target,
/// was meant to extend that.
fn require_nodes(reader: &Reader, fields: &Fields, registry: &Registry, has_image: bool) {
    let is_built_in = |entry: &&Entry| {
        registry.targets.iter().any(|(name, _)| entry.value.as_text() == Some(*name))
    };
    if let Some(entry) = fields.get("driver").filter(is_built_in)
        && !has_image
        && ["nodes", "start"].iter().all(|name| fields.get(name).is_none())
    {
        let name = entry.value.as_text().unwrap_or_default();
        let message = format!("`driver: {name}` does not inherit the recipe that starts the nodes");
        let accepted = format!("use `extends: {name}` instead, or add `nodes` and `start`");
        return reader.refuse(&entry.key_bytes, message, accepted);
    }
    // A list has the addresses of an existing cluster, which needs no `start`.
    let is_list = |entry: &Entry| matches!(entry.value.kind, document::Kind::List(_));
    if !fields.require("nodes").is_some_and(is_list) && !has_image {
        fields.require("start");
    }
}

fn require_ready(reader: &Reader, fields: &Fields, layer: &Layer) {
    let has_ready = fields.get("ready").is_some() || layer.ready.is_some();
    if let (Some(entry), false, Some(true)) = (fields.get("in-turn"), has_ready, layer.in_turn) {
        let accepted = "add a `ready` probe, so that each node can wait for the previous one";
        reader.refuse(&entry.key_bytes, "`in-turn` requires `ready`", accepted);
    }
}

/// A target that is built in.
pub fn built_in(name: &str, text: &str, registry: &Registry) -> Recipe {
    let source = Source::built_in("target", name, text);
    let root = document::parse(&source).expect("a built-in target is YAML");
    read(&Reader::new(&source), &root, registry)
}

impl Recipe {
    /// Reads `when` in a file without `extends`. There only `start` has `{inherited}`.
    fn read_when(
        &mut self,
        reader: &Reader,
        fields: &Fields,
        names: &[String],
        has_image: bool,
        has_services: bool,
    ) {
        let Some(entry) = fields.get("when") else { return };
        let mut names = names.to_vec();
        if !names.iter().any(|name| name == INHERITED) {
            let below = Layer { start: self.base.start.clone(), ..Layer::default() };
            extends::reject_uninherited(reader, std::slice::from_ref(entry), &below, &below);
            names.push(INHERITED.into());
        }
        self.when.extend(when::read(
            reader,
            fields,
            &self.settings,
            &names,
            has_image,
            has_services,
        ));
    }

    /// Reads the fields that settings cannot change.
    fn read_rest(&mut self, reader: &Reader, fields: &Fields, names: &[String]) {
        if let Some(entry) = fields.get("about") {
            self.about = reader.text(&entry.value, "about", fields.example("about"));
        }
        if let Some(entry) = fields.get("needs") {
            self.needs = needs::read(reader, entry);
        }
        if let Some(entry) = fields.get("version") {
            self.version = Template::read(reader, &entry.value, "version", Scope::Cluster, names);
        }
        if let Some(entry) = fields.get(settings::BOOTSTRAP.0) {
            self.bootstrap_settings.extend(settings::read_bootstrap(reader, entry, &self.settings));
        }
        self.roles = StatedRoles::read(reader, fields);
        self.read_versions(reader, fields, names);
        let mut exclusions = Vec::new();
        if let Some(entry) = fields.get("hunt") {
            // The section also replaces the faults that the extended target skips.
            (self.hunt, exclusions) = hunt::read(reader, entry, &self.settings);
            self.remedies.retain(|it| it.faults.is_empty());
        }
        self.read_config(reader, fields, names);
        self.remedies.extend(exclusions);
        self.read_measured(reader, fields);
    }

    /// Reads `claim` and `matrix`, whose rows choose among the settings that are known by now.
    pub fn read_measured(&mut self, reader: &Reader, fields: &Fields) {
        if let Some(entry) = fields.get("claim") {
            self.claim = matrix::claim(reader, entry, &mut self.labels);
        }
        if let Some(entry) = fields.get("matrix") {
            self.matrix = matrix::rows(reader, entry, &self.settings, &mut self.labels);
            self.promises = matrix::Promises::of(&self.matrix, &self.settings);
        }
    }
}
