//! Reads the target file of an existing cluster (`access:`) into a [`Recipe`] that starts nothing. The
//! reference is `docs/reference/existing-clusters.md`.
//!
//! `driver:` names a driver, or a built-in target whose requests, settings and operations then apply.
//! Settings that only affect the start of that target are left out.
//!
//! The driver's section is merged over the built-in target's. With a section for a driver that requires no
//! settings, such as `postgres`, the file has all of the driver's operations and leaves settings to the server.

mod compose;
mod flags;
pub(crate) mod kube;
mod nodes;
mod supporting;
pub(crate) mod unused;
mod url_login;
mod values;

pub(crate) use compose::with_nodes;
pub use compose::{project_containers, stopped_containers};
pub(crate) use flags::{Flag, driver_only};
use nodes::Nodes;
use splitbrain_spec::{Clients, NodeSpec};
use splitbrain_support::document::{Entry, Kind, Node};
pub(crate) use values::at_home;

use super::recipe::{self, Recipe};
use super::roles::{self, StatedRoles};
use super::{layer, login, matrix, storage, traits};
use crate::registry::Registry;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::replication;
use crate::yaml::shape::{Shape, names as words};
use crate::yaml::values::parse_boolean;

/// Fields beside the sections of the drivers.
pub const FIELDS: [Field; 31] = [
    ("driver", "redis", Shape::Text),
    ("access", "local", Shape::Word(|| words(&ACCESS))),
    ("nodes", "{ n1: 127.0.0.1:7001, n2: 127.0.0.1:7002 }", Shape::Named(&Shape::Any)),
    ("about", "one-line description of the target", Shape::Text),
    ("clients", "outside", Shape::Word(|| words(&CLIENTS))),
    ("ssh", "{ user: admin, key: ~/.ssh/id_ed25519 }", Shape::Fields(&values::SSH)),
    ("docker", "{ socket: /var/run/docker.sock }", Shape::Fields(&nodes::DOCKER)),
    kube::FIELD,
    supporting::FIELD,
    APPLICATIONS,
    START_COMMANDS,
    super::layer::OPERATIONS,
    ("failover-allowance", "3s", Shape::Text),
    ("warm-up", "1s", Shape::Text),
    replication::DIVERGES,
    replication::REPAIR_TIME,
    replication::REPLICA_READS,
    traits::FAILOVER,
    traits::RATE,
    traits::TIMEOUT,
    traits::OBSERVE_FAILED_CAS,
    layer::PRIMARY,
    layer::MAX_VALUE_SIZE,
    layer::ERRORS,
    storage::FIELD,
    roles::FIELD,
    ("claim", "{ verdict: CP, says: linearizable }", Shape::Fields(&matrix::CLAIM)),
    ("matrix", "[{ expect: CP }]", Shape::List(&Shape::Fields(&matrix::ROW))),
    login::FIELDS[0],
    login::FIELDS[1],
    login::FIELDS[2],
];
const APPLICATIONS: Field = ("applications", "[shop, backup.py]", Shape::List(&Shape::Text));
const START_COMMANDS: Field =
    ("start-commands", "{ n1: redis-server /etc/redis/n1.conf }", Shape::Named(&Shape::Text));
const ACCESS: [(&str, Access); 5] = [
    ("local", Access::Local),
    ("namespace", Access::Namespace),
    ("docker", Access::Docker),
    ("ssh", Access::Ssh),
    ("kubernetes", Access::Kubernetes),
];
const CLIENTS: [(&str, Clients); 2] = [("outside", Clients::Outside), ("beside", Clients::Beside)];

/// How nodes are reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Local,
    Namespace,
    Docker,
    Ssh,
    Kubernetes,
}

/// Why the nodes of a Compose project or a Kubernetes cluster cannot be used.
#[derive(Debug, PartialEq, Eq)]
pub struct Rejection {
    pub message: String,
    pub advice: String,
}

impl Rejection {
    fn new(message: impl Into<String>, advice: impl Into<String>) -> Rejection {
        Rejection { message: message.into(), advice: advice.into() }
    }
}

/// The nodes of a cluster that runs already.
#[derive(Debug, Clone)]
pub struct Attached {
    pub(crate) nodes: Vec<NodeSpec>,
    pub clients: Clients,
}

impl Attached {
    pub fn is_containerized(&self) -> bool {
        self.nodes.iter().any(|node| node.site.is_containerized())
    }
}

/// The names of the fields beside the sections of the drivers.
pub fn names() -> impl Iterator<Item = &'static str> {
    FIELDS.into_iter().map(|(name, ..)| name)
}

/// Whether a target file is about a cluster that runs already.
pub fn is_attached(root: &Node) -> bool {
    let Kind::Map(entries) = &root.kind else { return false };
    entries.iter().any(|entry| match &*entry.key {
        "access" => !matches!(&entry.value.kind, Kind::Text(text) if text == "sandbox"),
        "nodes" => matches!(entry.value.kind, Kind::Map(_)) && entry.value.placeholder().is_none(),
        _ => false,
    })
}

/// Reads the file; mistakes are with the reader.
pub fn read(reader: &Reader, root: &Node, registry: &Registry) -> Recipe {
    read_fields(reader, root, registry, |fields, recipe| {
        read_nodes(reader, fields, registry, recipe);
    })
}

/// Whether a target file has `access: kubernetes`.
pub fn selects_pods(root: &Node) -> bool {
    root.entry("access").and_then(|entry| entry.value.as_text()) == Some(kube::FIELD.0)
}

/// Reads the client side of any target file, for nodes that a [`Flag`] supplies.
pub fn read_without_nodes(reader: &Reader, root: &Node, registry: &Registry) -> Recipe {
    if !is_recipe(root) {
        return read_fields(reader, root, registry, |_, _| {});
    }
    let mut recipe = recipe::read(reader, root, registry);
    recipe.leave_out_start(registry);
    // An inherited `failover` is dropped, because the cluster may have a failover manager. The file's own holds.
    let failover =
        root.entry(traits::FAILOVER.0).and_then(|it| reader.text(&it.value, "failover", "false"));
    recipe.base.traits.failover = failover.and_then(|it| parse_boolean(&it));
    recipe.base.traits.recipe_failover = None;
    // The same driver also serves a cluster with one primary.
    recipe.base.traits.sharded = None;
    recipe
}

/// Whether a target file can start a cluster.
fn is_recipe(root: &Node) -> bool {
    root.entry("start").or(root.entry("extends")).is_some()
}

/// Reads a file that has only `errors`, for a Compose project without a driver. `None` for any other file.
pub fn read_errors_only(reader: &Reader, root: &Node) -> Option<Recipe> {
    let Kind::Map(entries) = &root.kind else { return None };
    if !matches!(&entries[..], [only] if only.key == "errors") {
        return None;
    }
    let schema = Schema { what: "an attached target", fields: &FIELDS };
    let fields = reader.fields(root, &root.bytes, &schema)?;
    let mut recipe = Recipe::without_driver();
    recipe.base = layer::of_an_attached_cluster(reader, &fields).over(recipe.base);
    Some(recipe)
}

fn read_fields(
    reader: &Reader,
    root: &Node,
    registry: &Registry,
    nodes: impl FnOnce(&Fields, &mut Recipe),
) -> Recipe {
    let sections = registry.drivers.iter().map(|driver| (*driver, "", Shape::Any));
    let known: Vec<Field> = FIELDS.into_iter().chain(sections).collect();
    let schema = Schema { what: "an attached target", fields: &known };
    let head = root.bytes.start..root.bytes.start;
    let Some(fields) = reader.fields(root, &head, &schema) else {
        return Recipe::default();
    };
    let mut recipe = driver(reader, &fields, registry).unwrap_or_default();
    if !recipe.driver.is_empty() {
        recipe::section::apply(reader, &fields, registry, &mut recipe);
    }
    login::join(reader, &fields, registry, &mut recipe);
    let own = layer::of_an_attached_cluster(reader, &fields);
    recipe.offer_driver_settings(registry);
    recipe.override_with(own);
    recipe.read_measured(reader, &fields);
    recipe.roles = StatedRoles::read(reader, &fields);
    if let Some(entry) = fields.get(APPLICATIONS.0) {
        let names = recipe::texts(reader, &entry.value, APPLICATIONS.0, APPLICATIONS.1);
        recipe.applications = names.into_iter().map(|(name, _)| name).collect();
    }
    if let Some(entry) = fields.get(START_COMMANDS.0) {
        let entries = reader.entries(&entry.value, START_COMMANDS.0, &["NODE: COMMAND"]);
        let command = |it: &Entry| {
            Some((
                it.key.clone(),
                reader.text(&it.value, "a start command", "redis-server n1.conf")?,
            ))
        };
        recipe.start_commands = entries.unwrap_or_default().iter().filter_map(command).collect();
    }
    // A built-in target may have nodes of its own.
    recipe.attached = None;
    nodes(&fields, &mut recipe);
    if let (Some(entry), Some(attached)) = (fields.get("errors"), &recipe.attached)
        && !attached.is_containerized()
    {
        unused::reject_errors(reader, &entry.key_bytes);
    }
    recipe
}

fn read_nodes(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let access = fields
        .require("access")
        .and_then(|entry| reader.word(&entry.value, "value of `access`", &ACCESS));
    if let Some(entry) = fields.get(storage::FIELD.0).filter(|_| access != Some(Access::Kubernetes))
    {
        reader.refuse(
            &entry.key_bytes,
            "`storage` requires services",
            "use `--compose` or `--kube`, or remove it",
        );
    }
    if let Some(access) = access {
        recipe.attached = attached(reader, fields, access, registry);
    }
    recipe.base.nodes = recipe.attached.as_ref().map(|it| layer::NodeCount::Fixed(it.nodes.len()));
}

/// The recipe of the built-in target that `driver:` names, without what starts it, or one with only the
/// driver.
fn driver(reader: &Reader, fields: &Fields, registry: &Registry) -> Option<Recipe> {
    let entry = fields.require("driver")?;
    let name = reader.text(&entry.value, "driver", "redis")?;
    let section = if registry.drivers.contains(&&*name) { fields.get(&name) } else { None };
    if let Some(mut recipe) = recipe::inherited(&name, &entry.value.bytes, registry) {
        if section.is_some() && recipe::does_without_settings(&name, registry) {
            // The file configures the client, so no inherited default may override the server's, such as its
            // isolation level. `offer_driver_settings` adds these settings and their rules as optional.
            recipe.settings.clear();
            recipe.when.clear();
            recipe.base.operations = None;
        }
        return Some(recipe);
    }
    if !registry.drivers.contains(&&*name) {
        let message = format!("unknown driver or target `{name}`");
        reader.refuse(&entry.value.bytes, message, registry.instead_of_driver(&name));
        return None;
    }
    Some(Recipe { driver: name, driver_bytes: entry.value.bytes.clone(), ..Recipe::default() })
}

fn attached(
    reader: &Reader,
    fields: &Fields,
    access: Access,
    registry: &Registry,
) -> Option<Attached> {
    let clients = match fields.get("clients") {
        Some(entry) => clients(reader, entry, access)?,
        None => Clients::Outside,
    };
    for (section, its_access) in
        [("ssh", Access::Ssh), ("docker", Access::Docker), (kube::FIELD.0, Access::Kubernetes)]
    {
        if let Some(entry) = fields.get(section)
            && access != its_access
        {
            let message = format!("the section `{section}:` requires `access: {section}`");
            reader.refuse(
                &entry.key_bytes,
                message,
                format!("use `access: {section}`, or remove the section"),
            );
        }
    }
    if access == Access::Kubernetes {
        if let Some(entry) = fields.get("nodes") {
            let message = "`access: kubernetes` does not support `nodes`";
            reader.refuse(
                &entry.key_bytes,
                message,
                "select the pods with `kubernetes: { pods: ... }`",
            );
        }
        if let Some(entry) = fields.get(supporting::FIELD.0) {
            let message = "`access: kubernetes` does not support `supporting` at the top level";
            reader.refuse(&entry.key_bytes, message, "move it into the section `kubernetes`");
        }
        // `Flag::pods_of_file` finds them, because it knows the nodes of a session.
        fields.require(kube::FIELD.0);
        return None;
    }
    let nodes = Nodes { reader, access, registry, fields };
    Some(Attached { nodes: nodes.read()?, clients })
}

fn clients(reader: &Reader, entry: &Entry, access: Access) -> Option<Clients> {
    let clients = reader.word(&entry.value, "value of `clients`", &CLIENTS)?;
    if clients == Clients::Beside
        && matches!(access, Access::Local | Access::Ssh | Access::Kubernetes)
    {
        reader.refuse(
            &entry.value.bytes,
            "`clients: beside` requires nodes with their own network namespace on this host",
            "use `clients: outside`, `access: namespace` or `access: docker`",
        );
        return None;
    }
    Some(clients)
}
