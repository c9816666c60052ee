//! Finds the storage nodes behind a front end, such as the shards behind a mongos.
//!
//! A replica group is the nodes with one `--replSet`, the replicas of a service, or services whose names differ
//! only in the last character.

use std::collections::BTreeMap;

use splitbrain_checkers::history::Name;
use splitbrain_spec::NodeRole;
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::recipe::texts;
use super::services::{Launch, ServiceRecipe, Services};
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = ("storage", "[[pd0, pd1, pd2], [tikv0, tikv1, tikv2]]", Shape::Any);

/// The drivers whose protocol a front end speaks, and the names of such front ends.
const DRIVERS: [&str; 2] = ["mongodb", "mysql"];
const FRONT_ENDS: [&str; 3] = ["mongos", "tidb", "vtgate"];

/// The number of the replica group of each storage service.
pub type Storage = BTreeMap<Name, usize>;

/// A service, or one container of it.
pub(crate) struct Candidate {
    pub service: Name,
    pub role: NodeRole,
    pub replicas: u32,
    /// Empty if it is unknown.
    pub image: String,
    pub command: String,
}

/// As the field `storage` declares them, or else as [`recognise`] finds them.
pub fn of_services(reader: &Reader, fields: &Fields, driver: &str, services: &Services) -> Storage {
    let candidates = Vec::from_iter(services.all.iter().map(Candidate::of));
    match fields.get(FIELD.0) {
        // Without services, their errors have been reported.
        Some(entry) if !candidates.is_empty() => read(reader, entry, &candidates),
        _ => recognise(driver, &candidates),
    }
}

/// Reads a list of services, or a list of such lists.
pub(crate) fn read(reader: &Reader, entry: &Entry, candidates: &[Candidate]) -> Storage {
    let (what, example, _) = FIELD;
    let is_list = |node: &Node| matches!(node.kind, Kind::List(_));
    let groups = match &entry.value.kind {
        Kind::List(items) if items.is_empty() || items.iter().any(is_list) => &items[..],
        _ => std::slice::from_ref(&entry.value),
    };
    if !groups.is_empty() && candidates.iter().all(|it| it.role != NodeRole::Database) {
        let accepted = "add `driver` and `service`, or remove `storage`";
        reader.refuse(&entry.key_bytes, "`storage` requires a front end with a driver", accepted);
    }
    let mut storage = Storage::new();
    for (number, group) in groups.iter().enumerate() {
        let names = texts(reader, group, what, example);
        let mut is_valid = !names.is_empty();
        for (name, bytes) in names {
            let (message, accepted) = match candidates.iter().find(|it| *it.service == *name) {
                None => (
                    format!("unknown service `{name}`"),
                    instead_of(&name, candidates.iter().map(|it| it.service.as_str())),
                ),
                Some(it) if it.role != NodeRole::Supporting => {
                    (format!("`{name}` is the driver's service or a setup job"), "remove it".into())
                }
                Some(it) if storage.insert(it.service.clone(), number).is_some() => {
                    (format!("`{name}` is in two replica groups"), "remove one of the two".into())
                }
                Some(_) => continue,
            };
            reader.refuse(&bytes, message, accepted);
            is_valid = false;
        }
        if is_valid
            && nodes(candidates.iter().filter(|it| storage.get(&it.service) == Some(&number))) < 2
        {
            let accepted = "list all services that replicate the same data, or remove the group";
            reader.refuse(&group.bytes, "a replica group needs at least two nodes", accepted);
        }
    }
    storage
}

/// Behind a known front end, the replica groups among its publisher's images. Behind any other single node,
/// those of three or more nodes with its own image.
pub(crate) fn recognise(driver: &str, candidates: &[Candidate]) -> Storage {
    let with_role =
        |role| candidates.iter().filter(move |it| it.role == role && !it.image.is_empty());
    let Some(front) = with_role(NodeRole::Database).next().filter(|_| DRIVERS.contains(&driver))
    else {
        return Storage::new();
    };
    let is_known = front.is_front_end();
    let is_single = nodes(with_role(NodeRole::Database)) == 1;
    let is_related = |other: &&Candidate| match is_known {
        true => other.publisher() == front.publisher() && !other.is_front_end(),
        false => is_single && other.image == front.image,
    };
    let mut groups = BTreeMap::<&str, Vec<&Candidate>>::new();
    for other in with_role(NodeRole::Supporting).filter(is_related) {
        let is_scaled = nodes(candidates.iter().filter(|it| it.service == other.service)) > 1;
        let key = match other.replica_set() {
            Some(name) => name,
            None if other.mentions(&["init", "setup", "mongosh"]) => continue,
            None if is_scaled => &other.service,
            // `tikv0` and `tikv1`, or `shard1a` and `shard1b`.
            None => other.service.strip_suffix(|_: char| true).unwrap_or_default(),
        };
        groups.entry(key).or_default().push(other);
    }
    let least = if is_known { 2 } else { 3 };
    let groups =
        groups.into_values().filter(|group| nodes(group.iter().copied()) >= least).enumerate();
    groups
        .flat_map(|(number, group)| group.into_iter().map(move |it| (it.service.clone(), number)))
        .collect()
}

fn nodes<'a>(candidates: impl Iterator<Item = &'a Candidate>) -> u64 {
    candidates.map(|it| u64::from(it.replicas)).sum()
}

impl Candidate {
    pub(super) fn of(service: &ServiceRecipe) -> Candidate {
        let container = match &service.launch {
            Launch::Compose(server) => server.container.as_ref(),
            Launch::Layer(_) => None,
        };
        let words =
            container.into_iter().flat_map(|it| [&it.entrypoint, &it.command]).flatten().flatten();
        Candidate {
            service: service.name.clone(),
            role: service.role,
            replicas: service.replicas,
            image: container.map(|it| it.image.source.to_string()).unwrap_or_default(),
            command: Vec::from_iter(words.map(String::as_str)).join(" "),
        }
    }

    pub(super) fn is_front_end(&self) -> bool {
        self.mentions(&FRONT_ENDS)
    }

    /// Whether one of the names is a word of the service's or the image's name, or a program in the command.
    fn mentions(&self, names: &[&str]) -> bool {
        let words = [&*self.service, base_name(&self.image)]
            .into_iter()
            .flat_map(|it| it.split(|c: char| !c.is_alphabetic()));
        let programs =
            self.command.split_whitespace().filter(|it| !it.starts_with('-')).map(base_name);
        let is_storage = self.replica_set().is_some()
            || ["pd", "tikv"].iter().any(|it| words.clone().any(|word| word == *it));
        !is_storage && words.chain(programs).any(|word| names.contains(&word))
    }

    /// `pingcap` of `pingcap/tikv:v8`, and `mongo` of `mongo:8`.
    fn publisher(&self) -> &str {
        let split = self.image.rsplit_once('/').or_else(|| self.image.split_once(':'));
        split.map_or(&self.image, |(publisher, _)| publisher)
    }

    fn replica_set(&self) -> Option<&str> {
        self.option("--replSet")
    }

    /// The value of an option in the command.
    pub(super) fn option(&self, name: &str) -> Option<&str> {
        let words = self.command.split_whitespace().flat_map(|word| word.split('='));
        words.skip_while(|word| *word != name).nth(1)
    }
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
