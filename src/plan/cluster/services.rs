//! The services of a target, whether its own `services` or a Compose file describes them.

mod database;
mod file;
mod port;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

pub use port::{Port, separate_addresses};
use splitbrain_checkers::history::Name;
use splitbrain_containers::variables::join_or_home;
use splitbrain_spec::{Awaited, Deployment, NetworkSpec, NodeRole, ServerSpec};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Place;
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::compose::{self, Request, Selection};
use super::layer::Layer;
use super::recipe::{Recipe, texts};
use super::storage::Storage;
use crate::rules::MOST_NODES;
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

/// The network of a service that names none.
pub const DEFAULT_NETWORK: &str = "default";

/// The top-level fields of a target with services.
pub const FIELDS: [Field; 5] = [
    (
        "services",
        "{ db: { start: exec server }, worker: { start: exec worker, depends-on: [db] } }",
        Shape::Named(&Shape::Fields(&file::SERVICE)),
    ),
    ("compose", "compose.yaml", Shape::List(&Shape::Text)),
    ("profiles", "[debug]", Shape::List(&Shape::Text)),
    ("env-file", "test.env", Shape::List(&Shape::Text)),
    ("service", "db", Shape::List(&Shape::Text)),
];

pub const WITHOUT: Field = ("without", "[watchtower]", Shape::List(&Shape::Text));

/// Top-level fields that only a target of identical nodes has.
const OF_IDENTICAL_NODES: [&str; 6] = ["nodes", "flags", "beside", "recover", "members", "names"];

/// The services of a target. Empty if it has identical nodes instead.
#[derive(Debug, Clone, Default)]
pub struct Services {
    pub all: Vec<ServiceRecipe>,
    pub(crate) addressing: Addressing,
    pub storage: Storage,
    /// The name of the Compose project.
    pub project: Option<String>,
    pub compose_files: Vec<PathBuf>,
    pub warnings: Vec<String>,
}

/// The networks of a Compose project, and the addresses in their declared subnets.
#[derive(Debug, Clone, Default)]
pub(crate) struct Addressing {
    pub networks: BTreeMap<String, NetworkSpec>,
    /// By service and replica: each network with the address on it, the primary one first.
    pub replicas: BTreeMap<(Name, u32), Vec<(String, Ipv4Addr)>>,
}

impl Addressing {
    pub fn of(&self, service: &Name, replica: u32) -> &[(String, Ipv4Addr)] {
        self.replicas.get(&(service.clone(), replica)).map_or(&[], Vec::as_slice)
    }
}

#[derive(Debug, Clone)]
pub struct ServiceRecipe {
    pub name: Name,
    /// Of its name.
    pub place: Place,
    pub replicas: u32,
    pub(crate) role: NodeRole,
    /// Where the driver connects, if not to its default port.
    pub client_port: Option<u16>,
    pub ports: Vec<Port>,
    pub(crate) launch: Launch,
    /// What its replicas have in common. Its `networks` have only aliases, and an empty host name stands
    /// for the replica's name.
    pub(crate) deployment: Deployment,
    /// Each dependency, with the place where it is named.
    pub(crate) dependencies: Vec<(Name, Awaited, Place)>,
}

/// How the replicas of a service start.
#[derive(Debug, Clone)]
pub(crate) enum Launch {
    /// With placeholders for each replica.
    Layer(Box<Layer>),
    /// All alike.
    Compose(Box<ServerSpec>),
}

/// Whether a target file describes services.
pub fn are_in(root: &Node) -> bool {
    root.entry("services").or(root.entry("compose")).is_some()
}

/// Whether a service of a target file can have this field.
pub fn has_field(name: &str) -> bool {
    file::SERVICE.names().any(|field| field == name)
}

/// Reads the services of a target file. `names` are the settings and lists that templates may use.
pub fn read(
    reader: &Reader,
    fields: &Fields,
    recipe: &Recipe,
    names: &[String],
    without: &[(String, Place)],
) -> Services {
    refuse_fields_of_nodes(reader, fields, true);
    let (entry, services) = match (fields.get("services"), fields.get("compose")) {
        (Some(entry), None) => {
            (entry, Some(Services { all: file::read(reader, entry, names), ..Services::default() }))
        }
        (None, Some(entry)) => (entry, named_in_file(reader, fields, entry, without)),
        (_, Some(entry)) => {
            let message = "`compose` cannot be combined with `services`";
            reader.refuse(&entry.key_bytes, message, "remove one of them");
            (entry, None)
        }
        (None, None) => return Services::default(),
    };
    let Some(mut services) = services else { return Services::default() };
    services.attach_driver(reader, fields, recipe);
    services.validate(reader, &reader.place(&entry.key_bytes));
    // After an error in the selection, the services must not pass for a target without a driver.
    let has_database = services.all.iter().any(|it| it.role == NodeRole::Database);
    if has_database || recipe.is_driverless { services } else { Services::default() }
}

/// Reads the Compose file that `reader` has open, as `docker compose` does in its directory.
pub fn of_compose_file(reader: &Reader, without: &[(String, Place)]) -> Services {
    let request = Request {
        selection: Selection::Path(reader.source.name.as_str().into()),
        place: reader.place(&(0..0)),
        env_files: Vec::new(),
        profiles: None,
        without: without.to_vec(),
    };
    let services = compose::read(reader, request);
    services.iter().for_each(|services| services.validate(reader, &reader.place(&(0..0))));
    services.unwrap_or_default()
}

/// Reads the Compose files that a target file names. Like `-f`, a list leaves out the override file.
fn named_in_file(
    reader: &Reader,
    fields: &Fields,
    entry: &Entry,
    without: &[(String, Place)],
) -> Option<Services> {
    let list =
        |name: &str| Some(texts(reader, &fields.get(name)?.value, name, fields.example(name)));
    let directory = Path::new(&reader.source.name).parent().unwrap_or(Path::new(""));
    let paths = |name| {
        let paths = list(name).into_iter().flatten();
        paths.map(|(path, _)| join_or_home(directory, &path)).collect::<Vec<_>>()
    };
    let placed = |name| {
        let all = list(name)?.into_iter();
        Some(all.map(|(text, bytes)| (text, reader.place(&bytes))).collect::<Vec<_>>())
    };
    let request = Request {
        selection: match entry.value.kind {
            Kind::List(_) => Selection::Files(paths("compose")),
            _ => Selection::Path(paths("compose").pop()?),
        },
        place: reader.place(&entry.value.bytes),
        env_files: paths("env-file"),
        profiles: placed("profiles"),
        without: [&placed("without").unwrap_or_default(), without].concat(),
    };
    compose::read(reader, request)
}

/// Rejects the fields that mean nothing without another one.
pub fn refuse_unused(reader: &Reader, fields: &Fields) {
    let has = |name| fields.get(name).is_some();
    for (name, required, is_met) in [
        ("service", "`services` or `compose`", has("services") || has("compose")),
        ("storage", "`services` or `compose`", has("services") || has("compose")),
        ("profiles", "`compose`", has("compose")),
        ("env-file", "`compose`", has("compose")),
        ("without", "`compose`", has("compose")),
    ] {
        if let Some(entry) = fields.get(name).filter(|_| !is_met) {
            reader.refuse(&entry.key_bytes, format!("`{name}` requires {required}"), "remove it");
        }
    }
}

/// Rejects the fields that describe nodes, at the top level or in an entry of `when`.
pub fn refuse_fields_of_nodes(reader: &Reader, fields: &Fields, is_top_level: bool) {
    for entry in fields.all() {
        let accepted = match &*entry.key {
            key if OF_IDENTICAL_NODES.contains(&key) => "remove it",
            key if key == "sysctl" || !has_field(key) => continue,
            "errors" if is_top_level => continue,
            _ if fields.get("compose").is_some() => "use the equivalent key in a Compose file",
            _ if is_top_level => "move it into a service",
            _ => "use the setting as a placeholder in a service",
        };
        let message = format!("`{}` cannot be used here in a target with services", entry.key);
        reader.refuse(&entry.key_bytes, message, accepted);
    }
}

impl Services {
    fn names(&self) -> impl Iterator<Item = &str> {
        self.all.iter().map(|service| service.name.as_str())
    }

    /// Adds log patterns to every service.
    pub fn add_errors(&mut self, patterns: &[String]) {
        for service in &mut self.all {
            let own = match &mut service.launch {
                Launch::Layer(layer) => layer.errors.get_or_insert_default(),
                Launch::Compose(server) => &mut server.errors,
            };
            own.extend_from_slice(patterns);
        }
    }

    /// Checks what concerns several services. `head` is where they are described.
    fn validate(&self, reader: &Reader, head: &Place) {
        let refuse = |place: &Place, message: String, accepted: String| {
            reader.note(Mistake { place: place.clone(), message, accepted });
        };
        let count = |is_counted: fn(&&ServiceRecipe) -> bool| -> u64 {
            self.all.iter().filter(is_counted).map(|service| u64::from(service.replicas)).sum()
        };
        if count(|service| service.role != NodeRole::Job) == 0 {
            let accepted = match self.compose_files.is_empty() {
                true => "at least one service that is not a setup job".into(),
                false => "set COMPOSE_PROFILES if all services have `profiles`".into(),
            };
            refuse(head, "the target has no service that keeps running".into(), accepted);
        } else if count(|_| true) > MOST_NODES {
            let message = format!("the services have {} replicas in total", count(|_| true));
            refuse(head, message, format!("at most {MOST_NODES}"));
        }
        let mut published = Vec::new();
        for service in &self.all {
            let name = &service.name;
            let is_valid = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
            if !name.starts_with(|c: char| c.is_ascii_alphanumeric())
                || !name.chars().all(is_valid)
                || name.len() > 56
            {
                let accepted = "up to 56 letters, digits, `.`, `_` and `-`".into();
                refuse(&service.place, format!("invalid service name `{name}`"), accepted);
            }
            for (other, _, place) in &service.dependencies {
                if self.names().all(|known| known != other.as_str()) {
                    let message = format!("`{name}` depends on the unknown service `{other}`");
                    refuse(place, message, instead_of(other, self.names()));
                } else if self.depends_on(other, name, &mut Vec::new()) {
                    let message = format!("the dependency of `{name}` on `{other}` forms a cycle");
                    refuse(place, message, "remove one dependency of the cycle".into());
                }
            }
            for port in (1..=service.replicas.min(MOST_NODES as u32))
                .flat_map(|replica| service.published(replica).into_keys())
            {
                if let Some((_, other)) = published.iter().find(|(taken, _)| *taken == port) {
                    let message =
                        format!("`{name}` and `{other}` both publish port {port} in `ports`");
                    refuse(&service.place, message, "choose another port for one of them".into());
                }
                published.push((port, name));
            }
        }
    }

    /// Whether `service` is `other` or depends on it, directly or not.
    fn depends_on<'a>(&'a self, service: &'a Name, other: &Name, seen: &mut Vec<&'a Name>) -> bool {
        if seen.contains(&service) {
            return false;
        }
        seen.push(service);
        let own = self.all.iter().filter(|it| it.name == *service).flat_map(|it| &it.dependencies);
        service == other || own.into_iter().any(|(next, ..)| self.depends_on(next, other, seen))
    }
}
