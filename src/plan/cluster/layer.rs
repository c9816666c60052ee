//! The part of a target file that settings may change: at the top level and in each entry of
//! `when`.

mod extend;
mod leader;
mod node_count;

use std::collections::BTreeMap;
use std::path::{Component, Path};
use std::time::Duration;

pub use extend::INHERITED;
pub use leader::{LeaderCommand, PRIMARY};
pub use node_count::NodeCount;
use splitbrain_checkers::history::Function;
use splitbrain_spec::{Replication, Traits};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;

use super::recipe::texts;
use super::template::{ADDED, Scope, Template};
use super::{admin, container, traits};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;
use crate::yaml::{replication, values};

/// How long a cluster may take to be ready if the recipe does not say.
const DEFAULT_WITHIN: Duration = Duration::from_secs(30);

pub const MAX_VALUE_SIZE: Field = ("max-value-size", "512KiB", Shape::Text);
pub const ERRORS: Field = ("errors", "[\"panic:\"]", Shape::List(&Shape::Text));

/// Fields that a setting may change, with an example of each.
pub const LAYER: [Field; 44] = [
    ("nodes", "3", Shape::Either(&[Shape::Count, Shape::Text])),
    OPERATIONS,
    ("failover-allowance", "3s", Shape::Text),
    ("warm-up", "1s", Shape::Text),
    replication::DIVERGES,
    replication::REPAIR_TIME,
    replication::REPLICA_READS,
    replication::LEADER_READS,
    traits::FAILOVER,
    traits::RATE,
    traits::TIMEOUT,
    traits::OBSERVE_FAILED_CAS,
    traits::PRIVATE_TMP,
    traits::SHARDED,
    PRIMARY,
    ("keeps-data", "false", Shape::Boolean),
    MAX_VALUE_SIZE,
    ("names", "true", Shape::Boolean),
    ("environment", "{ NAME: value }", Shape::Named(&Shape::Text)),
    ("sysctl", "{ net.ipv4.tcp_retries2: 4 }", Shape::Named(&Shape::Text)),
    ("files", "{ server.conf: \"port 80\" }", Shape::Named(&Shape::Text)),
    ("start", "exec server --data {data} --listen {ip}", Shape::Text),
    ("flags", "--log-level debug", Shape::List(&Shape::Text)),
    ("setup", "openssl rand -hex 16 > {shared}/secret", Shape::Text),
    ("after-start", "storectl --at {ip} join {first-ip}", Shape::Text),
    ("recover", "storectl bootstrap --data {data}", Shape::Text),
    ("beside", "{ agent: \"exec agent --of {ip}\" }", Shape::Named(&Shape::Text)),
    ("restart", "true", Shape::Boolean),
    ("in-turn", "true", Shape::Boolean),
    ERRORS,
    ("prepare", "storectl --at {first-ip} create-table", Shape::Text),
    ("listens", "9925", Shape::Count),
    ("ready", "{ http: \"http://{ip}:2379/health\", within: 30s }", Shape::Fields(&READY)),
    ("members", "{ remove: \"storectl --at {at} remove {node}\" }", Shape::Fields(&MEMBERS)),
    admin::FIELD,
    container::IMAGE,
    container::ENTRYPOINT,
    container::COMMAND,
    container::RUN_AS,
    container::WORKING_DIR,
    container::STOP_SIGNAL,
    container::INIT,
    container::VOLUMES,
    container::TMPFS,
];

/// In the command of a new member the recipe's own `start`.
pub const START: &str = "start";

const MEMBERS: Schema = Schema {
    what: "`members`",
    fields: &[
        ("remove", "storectl --at {at} remove {node}", Shape::Text),
        ("add", "storectl --at {at} add {node}", Shape::Text),
        ("start", "rm -r {data}/db; {start}", Shape::Text),
    ],
};

const READY: Schema = Schema {
    what: "`ready`",
    fields: &[
        ("http", "http://{ip}:2379/health", Shape::Text),
        ("url", "/health", Shape::Text),
        ("command", "redis-cli -h {ip} ping", Shape::Text),
        ("contains", "PONG", Shape::Text),
        ("within", "30s", Shape::Text),
    ],
};

/// What clients can be asked to do at a node of a target.
pub const OPERATIONS: Field = (
    "operations",
    "[read, write, cas]",
    Shape::Either(&[Shape::Words(|| FUNCTIONS.to_vec()), Shape::Word(|| FUNCTIONS.to_vec())]),
);

const FUNCTIONS: [&str; 5] = ["read", "write", "cas", "replica-read", "delete"];

/// What a setting can change.
#[derive(Debug, Default, Clone)]
pub struct Layer {
    pub nodes: Option<NodeCount>,
    pub operations: Option<Vec<Function>>,
    pub failover_allowance: Option<Duration>,
    pub warm_up: Option<Duration>,
    pub(crate) replication: Replication,
    pub(crate) traits: Traits,
    /// Whether there is a node that leads; there is if the recipe does not say.
    pub primary: Option<bool>,
    /// Finds the leader in place of the driver.
    pub leader: Option<LeaderCommand>,
    /// Whether a node that is started again has its data; it has if the recipe does not say.
    pub keeps_data: Option<bool>,
    /// In bytes.
    pub max_value_size: Option<usize>,
    /// Whether nodes look each other up by their names.
    pub names: Option<bool>,
    pub environment: Option<BTreeMap<String, Template>>,
    pub sysctl: Option<BTreeMap<String, Template>>,
    pub files: Option<BTreeMap<String, Template>>,
    pub start: Option<Template>,
    /// Further arguments of the server.
    pub flags: Option<Vec<Template>>,
    pub setup: Option<Template>,
    pub after_start: Option<Template>,
    /// Run at the first node before any is started again, when all have ended.
    pub recover: Option<Template>,
    /// What else runs at each node, started before the server: name and command.
    pub beside: Option<Vec<(String, Template)>>,
    /// Whether processes that end by themselves are started again.
    pub restart: Option<bool>,
    /// Whether each node is started only when the one before it is ready.
    pub in_turn: Option<bool>,
    /// Texts that no line of a log should have.
    pub errors: Option<Vec<String>>,
    /// The `errors` of an attached target's own file.
    pub container_errors: Option<Vec<String>>,
    pub prepare: Option<Template>,
    /// The port at which every node has to listen before `prepare` is run.
    pub listens: Option<u16>,
    pub ready: Option<Probe>,
    pub members: Option<Members>,
    pub admin: Option<BTreeMap<String, admin::Operation>>,
    pub container: container::Settings,
}

/// How a node leaves the cluster and joins it again.
#[derive(Debug, Clone)]
pub struct Members {
    pub remove: Template,
    pub add: Option<Template>,
    pub start: Option<Template>,
}

/// How readiness is asked for.
#[derive(Debug, Clone)]
pub struct Probe {
    pub http: bool,
    pub target: Template,
    pub contains: Option<Template>,
    pub within: Duration,
}

impl Layer {
    /// Whether anything of what starts a node depends on that placeholder.
    pub fn start_needs(&self, name: &str) -> bool {
        self.start_templates().any(|template| template.uses(name))
            || self.container.uses(name)
            || self.nodes == Some(NodeCount::Setting(name.into()))
    }

    pub fn start_templates(&self) -> impl Iterator<Item = &Template> {
        let maps = [&self.environment, &self.sysctl, &self.files];
        let of_maps = maps.into_iter().flatten().flat_map(BTreeMap::values);
        let probe = self.ready.iter().map(|probe| &probe.target);
        let beside = self.beside.iter().flatten().map(|(_, start)| start);
        let commands = [&self.start, &self.setup, &self.after_start, &self.prepare];
        let flags = self.flags.iter().flatten();
        of_maps.chain(probe).chain(beside).chain(commands.into_iter().flatten()).chain(flags)
    }

    /// All shell commands.
    pub fn commands_mut(&mut self) -> impl Iterator<Item = &mut Template> {
        let Layer {
            start,
            setup,
            after_start,
            prepare,
            recover,
            beside,
            ready,
            members,
            admin,
            leader,
            ..
        } = self;
        let members = members.iter_mut().flat_map(|Members { remove, add, start }| {
            [Some(remove), add.as_mut(), start.as_mut()].into_iter().flatten()
        });
        ([start, setup, after_start, prepare, recover].into_iter().flatten())
            .chain(beside.iter_mut().flatten().map(|(_, start)| start))
            .chain(ready.iter_mut().filter(|probe| !probe.http).map(|probe| &mut probe.target))
            .chain(admin.iter_mut().flatten().map(|(_, operation)| &mut operation.command))
            .chain(leader.iter_mut().map(|leader| &mut leader.command))
            .chain(members)
    }

    /// This layer where it says something, else the one below.
    pub fn over(self, below: Layer) -> Layer {
        Layer {
            nodes: self.nodes.or(below.nodes),
            operations: self.operations.or(below.operations),
            failover_allowance: self.failover_allowance.or(below.failover_allowance),
            warm_up: self.warm_up.or(below.warm_up),
            replication: self.replication.over(below.replication),
            traits: self.traits.over(below.traits),
            primary: self.primary.or(below.primary),
            leader: self.leader.or(below.leader).filter(|_| self.primary != Some(false)),
            keeps_data: self.keeps_data.or(below.keeps_data),
            max_value_size: self.max_value_size.or(below.max_value_size),
            names: self.names.or(below.names),
            environment: self.environment.or(below.environment),
            sysctl: self.sysctl.or(below.sysctl),
            files: self.files.or(below.files),
            start: self.start.or(below.start),
            flags: self.flags.or(below.flags),
            setup: self.setup.or(below.setup),
            after_start: self.after_start.or(below.after_start),
            recover: self.recover.or(below.recover),
            beside: self.beside.or(below.beside),
            restart: self.restart.or(below.restart),
            in_turn: self.in_turn.or(below.in_turn),
            errors: self.errors.or(below.errors),
            container_errors: self.container_errors.or(below.container_errors),
            prepare: self.prepare.or(below.prepare),
            listens: self.listens.or(below.listens),
            ready: self.ready.or(below.ready),
            members: self.members.or(below.members),
            admin: self.admin.or(below.admin),
            container: self.container.over(below.container),
        }
    }
}

/// Reads the fields of a layer.
pub fn read(reader: &Reader, fields: &Fields, names: &[String]) -> Layer {
    let template = |name: &str, scope| {
        let entry = fields.get(name)?;
        Template::read(reader, &entry.value, name, scope, names)
    };
    let map = |name: &str, scope| {
        let entry = fields.get(name)?;
        let entries = reader.entries(&entry.value, name, &["NAME: VALUE"])?;
        let read = |entry: &Entry| {
            if matches!(&entry.value.kind, Kind::Text(text) if text.is_empty()) {
                return Some((entry.key.clone(), Template::default()));
            }
            let what = format!("{name} `{}`", entry.key);
            let template = Template::read(reader, &entry.value, &what, scope, names)?;
            Some((entry.key.clone(), template))
        };
        Some(entries.iter().filter_map(read).collect())
    };
    if let Some(entry) = fields.get("files") {
        file_names(reader, entry);
    }
    let (primary, leader) = leader::read(reader, fields, Scope::Node, names);
    Layer {
        nodes: fields.get("nodes").and_then(|entry| NodeCount::read(reader, &entry.value)),
        operations: fields.get("operations").and_then(|entry| operations(reader, &entry.value)),
        failover_allowance: duration(reader, fields, "failover-allowance", "3s"),
        warm_up: duration(reader, fields, "warm-up", "1s"),
        replication: replication::of_recipe(reader, fields),
        traits: traits::of_recipe(reader, fields),
        primary,
        leader,
        keeps_data: boolean(reader, fields, "keeps-data"),
        max_value_size: max_value_size(reader, fields),
        names: boolean(reader, fields, "names"),
        environment: map("environment", Scope::Node),
        sysctl: map("sysctl", Scope::Cluster),
        files: map("files", Scope::Node),
        start: template("start", Scope::Node),
        flags: fields.get("flags").and_then(|entry| container::words(reader, entry, names)),
        setup: template("setup", Scope::Cluster),
        after_start: template("after-start", Scope::Node),
        recover: template("recover", Scope::Node),
        beside: fields.get("beside").and_then(|entry| beside(reader, entry, names)),
        restart: boolean(reader, fields, "restart"),
        in_turn: boolean(reader, fields, "in-turn"),
        errors: errors(reader, fields),
        container_errors: None,
        prepare: template("prepare", Scope::Cluster),
        listens: fields.get("listens").and_then(|entry| {
            let port = reader.count(&entry.value, "listens", u16::MAX.into(), "9925")?;
            u16::try_from(port).ok()
        }),
        ready: fields.get("ready").and_then(|entry| ready(reader, entry, names)),
        members: fields.get("members").and_then(|entry| members(reader, entry, names)),
        admin: fields.get("admin").and_then(|entry| admin::read(reader, entry, names)),
        container: container::Settings::read(reader, fields, names),
    }
}

/// Reads what the file of a cluster that runs already can say of a layer.
pub fn of_an_attached_cluster(reader: &Reader, fields: &Fields) -> Layer {
    let (primary, leader) = leader::read(reader, fields, Scope::Attached, &[]);
    Layer {
        operations: fields.get("operations").and_then(|entry| operations(reader, &entry.value)),
        failover_allowance: duration(reader, fields, "failover-allowance", "3s"),
        warm_up: duration(reader, fields, "warm-up", "1s"),
        replication: replication::of_target(reader, fields),
        traits: traits::of_attached(reader, fields),
        primary,
        leader,
        max_value_size: max_value_size(reader, fields),
        container_errors: errors(reader, fields),
        ..Layer::default()
    }
}

fn errors(reader: &Reader, fields: &Fields) -> Option<Vec<String>> {
    fields.get("errors").map(|entry| {
        let texts = texts(reader, &entry.value, "errors", "[\"panic:\"]");
        texts.into_iter().map(|(text, _)| text).collect()
    })
}

fn max_value_size(reader: &Reader, fields: &Fields) -> Option<usize> {
    let (name, ..) = MAX_VALUE_SIZE;
    values::size(reader, &fields.get(name)?.value, name)
}

fn duration(reader: &Reader, fields: &Fields, name: &str, example: &str) -> Option<Duration> {
    fields.get(name).and_then(|entry| reader.duration(&entry.value, name, example))
}

/// Processes in the order of the file. Their names are those of their logs.
fn beside(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Vec<(String, Template)>> {
    let processes = reader.entries(&entry.value, "beside", &["NAME: COMMAND"])?;
    let read = |process: &Entry| {
        let letters = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
        if process.key.is_empty() || !process.key.chars().all(letters) {
            let message = format!("invalid process name `{}`", process.key);
            reader.refuse(&process.key_bytes, message, "letters, digits, `-` and `_`");
        }
        let what = format!("the command of `{}`", process.key);
        let start = Template::read(reader, &process.value, &what, Scope::Node, names)?;
        Some((process.key.clone(), start))
    };
    processes.iter().map(read).collect()
}

fn operations(reader: &Reader, node: &Node) -> Option<Vec<Function>> {
    // A driver may have only other data types.
    if matches!(&node.kind, Kind::List(items) if items.is_empty()) {
        return Some(Vec::new());
    }
    let names = texts(reader, node, "operations", "[read, write, cas]");
    let mut complete = !names.is_empty();
    for (name, bytes) in names.iter().filter(|(name, _)| !FUNCTIONS.contains(&name.as_str())) {
        let message = format!("unknown operation `{name}`");
        reader.refuse(bytes, message, instead_of(name, FUNCTIONS));
        complete = false;
    }
    complete.then(|| names.iter().map(|(name, _)| Function::from_name(name)).collect())
}

/// Files lie in the node's data folder, nowhere else.
fn file_names(reader: &Reader, entry: &Entry) {
    let Kind::Map(files) = &entry.value.kind else { return };
    for file in files {
        let inside =
            Path::new(&file.key).components().all(|part| matches!(part, Component::Normal(_)));
        if !inside || file.key.is_empty() {
            reader.refuse(
                &file.key_bytes,
                format!("the file `{}` is outside the node's data directory", file.key),
                "a relative path without `..`, such as `conf/server.conf`",
            );
        }
    }
}

fn members(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Members> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &MEMBERS)?;
    let with_start = [names, &[START.to_string()]].concat();
    let read = |name: &str, scope, names: &[String]| match fields.get(name) {
        Some(entry) => Template::read(reader, &entry.value, name, scope, names).map(Some),
        None => Some(None),
    };
    fields.require("remove")?;
    let remove = read("remove", Scope::OtherNode, names);
    let add = read("add", Scope::OtherNode, names);
    let start = read("start", Scope::NewMember, &with_start);
    if let (Some(Some(template)), Some(entry), None) =
        (&start, fields.get("start"), fields.get("add"))
        && template.derives(ADDED)
    {
        let message = "`{added}` is the output of `members.add`, which is missing";
        reader.refuse(&entry.value.bytes, message, "add `add`, or remove the placeholder");
    }
    Some(Members { remove: remove??, add: add?, start: start? })
}

fn ready(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Probe> {
    let fields = reader.fields(&entry.value, &entry.key_bytes, &READY)?;
    let mut probes = ["http", "url", "command"].into_iter().filter_map(|name| fields.get(name));
    let probe = match (probes.next(), probes.next()) {
        (Some(probe), None) => probe,
        (Some(first), Some(second)) => {
            let message = format!("`ready` cannot have both `{}` and `{}`", first.key, second.key);
            reader.refuse(&second.key_bytes, message, "remove one of them");
            return None;
        }
        (None, _) => {
            let message = "`ready` has no probe";
            reader.refuse(&entry.key_bytes, message, "add `http: URL` or `command: COMMAND`");
            return None;
        }
    };
    let target = Template::read(reader, &probe.value, &probe.key, Scope::Node, names);
    let contains = fields
        .get("contains")
        .map(|entry| Template::read(reader, &entry.value, "contains", Scope::Node, names));
    let within = match fields.get("within") {
        Some(entry) => reader.duration(&entry.value, "within", "30s")?,
        None => DEFAULT_WITHIN,
    };
    let contains = match contains {
        Some(contains) => Some(contains?),
        None => None,
    };
    let http = probe.key != "command";
    let target = if http { target?.into_url() } else { target? };
    Some(Probe { http, target, contains, within })
}
