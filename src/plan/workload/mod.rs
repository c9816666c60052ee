//! Reads a workload file into a [`WorkloadSpec`], with the position of every part.
//!
//! This checks the form of each value. [`rules`](crate::rules) checks that they fit each other and
//! the target.

pub mod adapt;
mod bounds;
pub mod checks;
pub mod command;
pub mod data;
pub mod draw;
pub mod expectations;
mod fault;
pub mod fault_flag;
mod implied;
pub mod known_failure;
pub mod load;
pub mod maelstrom;
pub mod members;
pub mod network;
mod operations;
pub mod own_target;
pub mod partition;
pub mod phases;
mod random;
pub mod regions;
mod repeat;
pub mod rounds;
pub mod script;
mod selectors;
pub mod services;
pub mod spelling;
pub mod timing;
pub mod verdict;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use adapt::mode::{self, Mode};
use data::DataFields;
use own_target::{CONTROL, OwnTargets};
pub(super) use repeat::MOST_PHASES;
use script::code::{CODE, FUNCTIONS};
use script::shell::{ENV, SHELL, WORKDIR};
use splitbrain_checkers::history::Function;
use splitbrain_faults::Topology;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Check, PhaseSpec, RatePolicy, WorkloadSpec, built_in};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_workload as workload;
use splitbrain_workload::types::shell::COMMANDS;
use splitbrain_workload::{AUTO_WRITES_PER_KEY, HOLD, REGISTER_TYPE, REGISTRY, Transaction};

use crate::rules::{MOST_NODES, Subject, Unclear};
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::{Shape, names};
use crate::yaml::{replication, values};

/// No transaction has more steps.
const MOST_STEPS: usize = 1000;
/// No operation has a larger weight.
pub const MOST_WEIGHT: u32 = 1_000_000;
/// What a workload has that does not say: how long a client waits for an answer, how many keys are in
/// use, and how many clients are beside each node with which rate.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1);
const DEFAULT_KEYS: usize = 10;
const DEFAULT_CLIENTS: (usize, f64) = (5, 20.0);
/// The value of `writes-per-key` that retires keys around each fault.
pub const AUTO: &str = "auto";

pub const CRASH_STATES: &str = "crash-states";

/// The fields that are only for people.
pub const LABELS: [&str; 2] = ["name", "description"];

/// The fields with an example of each.
pub const FIELDS: [Field; 48] = [
    ("type", "register", Shape::Word(|| workload::all().map(|data_type| data_type.name).collect())),
    operations::FIELD,
    ("keys", "10", Shape::Count),
    ("writes-per-key", "50", Shape::Either(&[Shape::Count, Shape::Word(|| vec![AUTO])])),
    ("transaction", "{ length: 1..4, reads: 50% }", Shape::Fields(&TRANSACTION)),
    data::VALUE_SIZE,
    data::PRELOAD,
    ("hold", "3s", Shape::Text),
    ("clients", "5", Shape::Count),
    ("rate", "50/s", Shape::Text),
    load::ROUTING,
    load::KEY_CHOICE,
    ("timeout", "1s", Shape::Text),
    load::LONG_TIMEOUT,
    load::RETRIES,
    (
        "phases",
        "[{ healthy: 3s }, { partition: { isolate: one }, for: 8s }, { settle: 10s }]",
        Shape::List(&Shape::Part("phase")),
    ),
    ("await-recovery", "true", Shape::Boolean),
    (CRASH_STATES, "60s", Shape::Text),
    network::FIELD,
    regions::FIELD,
    ("nodes", "5", Shape::Count),
    ("seed", "42", Shape::Count),
    checks::CHECK,
    checks::LEVEL,
    ("promise", "no seat is sold twice", Shape::Text),
    checks::EXPECT,
    known_failure::FIELD,
    mode::FIELD,
    maelstrom::FIELD,
    replication::ASSUME,
    replication::DIVERGES,
    replication::LOSES,
    ("target", "etcd", Shape::Text),
    ("set", "{ read: serializable }", Shape::Named(&Shape::Text)),
    crate::cluster::config::FIELD,
    ("control", "{ set: { read: linearizable } }", Shape::Fields(&CONTROL)),
    script::SETUP,
    script::sql::TRANSACTIONS,
    script::INVARIANTS,
    SHELL,
    CODE,
    FUNCTIONS,
    ENV,
    command::FIELD,
    WORKDIR,
    members::FIELD,
    (LABELS[0], "leader-crash", Shape::Text),
    (LABELS[1], "The leader crashes twice.", Shape::Text),
];
const TRANSACTION: Schema = Schema {
    what: "a transaction",
    fields: &[
        ("length", "1..4", Shape::Text),
        ("reads", "50%", Shape::Text),
        ("appends", "alone", Shape::Word(|| names(&APPENDS))),
    ],
};
/// Whether an append is a transaction of its own.
const APPENDS: [(&str, bool); 2] = [("mixed", false), ("alone", true)];
const WORKLOAD: Schema = Schema { what: "a workload", fields: &FIELDS };

/// A workload as far as it could be read. It is complete if its reader has no mistakes.
pub struct Draft {
    pub workload: WorkloadSpec,
    /// What it is run against if nothing else is said.
    pub own_targets: OwnTargets,
    pub(crate) command: Option<UserCommand>,
    /// The field `name`.
    pub title: Option<String>,
    pub adapt: Mode,
    /// `maelstrom-workload`.
    pub maelstrom: Option<&'static str>,
    pub data: DataFields,
    /// The top level of the file, with its unknown fields.
    pub entries: Vec<Entry>,
    /// Where each part was written.
    pub places: BTreeMap<Subject, Range<usize>>,
    /// The size of the cluster that it asks for, and where.
    pub nodes: Option<(u64, Range<usize>)>,
    pub placements: Vec<regions::Placement>,
    /// The names that take precedence over [`selectors`].
    pub(crate) topology: Topology,
    /// Parts that could not be read; rules that need them have to wait.
    pub unclear: Unclear,
    /// The file has no `type`, so it runs no clients.
    pub is_untyped: bool,
    /// The phases as they were written, if every node takes the place of an unknown leader.
    pub unrotated: Option<Vec<PhaseSpec>>,
    /// Of random schedules.
    pub seed: u64,
}

impl Draft {
    /// Whether it reproduces a known bug, which depends on its timing.
    pub(crate) fn is_finding(&self) -> bool {
        self.adapts() && self.own_targets.has_target()
    }

    pub fn new(name: &str, seed: u64) -> Draft {
        Draft {
            workload: WorkloadSpec {
                name: name.to_string(),
                data_type: &REGISTER_TYPE,
                promise: None,
                operations: BTreeMap::new(),
                keys: DEFAULT_KEYS,
                writes_per_key: None,
                transaction: Transaction::default(),
                hold: HOLD,
                clients: DEFAULT_CLIENTS.0,
                rate: None,
                timeout: DEFAULT_TIMEOUT,
                phases: Vec::new(),
                checks: Vec::new(),
                expect: Vec::new(),
                data: Default::default(),
                load: Default::default(),
                await_recovery: false,
                crash_states: Duration::ZERO,
                network: Default::default(),
                config: Vec::new(),
                sql: None,
                shell: None,
                members: Vec::new(),
                tolerance: Default::default(),
            },
            own_targets: OwnTargets::default(),
            command: None,
            title: None,
            adapt: Mode::Off,
            maelstrom: None,
            data: DataFields::default(),
            entries: Vec::new(),
            places: BTreeMap::new(),
            nodes: None,
            placements: Vec::new(),
            topology: Topology::default(),
            unclear: Unclear { operations: true, phases: true, checks: true },
            is_untyped: false,
            unrotated: None,
            seed,
        }
    }

    fn use_default_operations(&mut self) {
        let usual = self.workload.data_type.operations.iter();
        let weights = usual.map(|(name, weight)| (Function::from_name(name), *weight));
        self.workload.operations = weights.collect();
        self.unclear.operations = false;
    }

    /// Leaves only the schedule to run. The data type is then a placeholder.
    fn omit_clients(&mut self) {
        (self.workload.clients, self.workload.rate) = (0, None);
        self.workload.load.policy = RatePolicy::Kept;
        self.use_default_operations();
    }

    pub fn entry(&self, key: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.key == key)
    }

    /// Whether the file names the check, which is then no default.
    pub fn lists(&self, check: Check) -> bool {
        self.places.contains_key(&Subject::Check(check))
    }

    pub fn has_transactions(&self) -> bool {
        self.workload.has_transactions()
    }

    pub fn put(&mut self, subject: Subject, bytes: &Range<usize>) {
        self.places.insert(subject, bytes.clone());
    }
}

/// The workload with the schema's names for its fields.
pub fn canonical(root: &Node) -> Node {
    spelling::names(root, &FIELDS.map(|(name, ..)| name))
}

/// The field `seed`, which [`read`] needs beforehand.
pub fn own_seed(reader: &Reader, root: &Node) -> Option<u64> {
    reader.count(&canonical(root).entry("seed")?.value, "the seed", u64::MAX, "42")
}

/// Reads a workload, with what the seed draws of its schedule; mistakes are with the reader.
pub fn read(reader: &Reader, root: &Node, name: &str, seed: u64) -> Draft {
    read_for(reader, root, name, seed, Duration::ZERO)
}

/// As [`read`]. A schedule with `random` repeats, with new draws, until it lasts for `soak`.
pub fn read_for(reader: &Reader, root: &Node, name: &str, seed: u64, soak: Duration) -> Draft {
    let mut draft = Draft::new(name, seed);
    let root = &canonical(root);
    let head = root.bytes.start..root.bytes.start;
    let Some(fields) = reader.fields(root, &head, &WORKLOAD) else {
        return draft;
    };
    draft.entries = fields.all().to_vec();
    let types: Vec<_> = workload::all().map(|data_type| (data_type.name, data_type)).collect();
    draft.is_untyped = fields.all().iter().all(is_of_schedule);
    if let (Some(entry), None) = (fields.get(SHELL.0).or(fields.get(CODE.0)), fields.get("type")) {
        draft.workload.data_type = COMMANDS;
        draft.put(Subject::Type, &entry.key_bytes);
    } else if !draft.is_untyped
        && fields.get(members::FIELD.0).is_none()
        && let Some(entry) = fields.require("type")
        && let Some(data_type) =
            reader.word(&spelling::names(&entry.value, &names(&types)), "type", &types)
    {
        draft.workload.data_type = data_type;
        draft.put(Subject::Type, &entry.value.bytes);
        draft.workload.keys = data_type.features().default_keys.unwrap_or(DEFAULT_KEYS);
    }
    draft.adapt = mode::read(reader, &fields).unwrap_or(Mode::Off);
    draft.maelstrom = maelstrom::read(reader, &fields, &draft);
    if let Some(entry) = fields.get("promise") {
        draft.workload.promise = reader.text(&entry.value, "promise", fields.example("promise"));
    }
    match fields.get("operations") {
        Some(entry) => operations::read(reader, entry, &mut draft),
        None => draft.use_default_operations(),
    }
    [draft.title, _] =
        LABELS.map(|name| reader.text(&fields.get(name)?.value, name, fields.example(name)));
    numbers(reader, &fields, &mut draft);
    script::read(reader, &fields, &mut draft);
    if draft.is_untyped {
        draft.omit_clients();
    }
    if let Some(entry) = fields.get("transaction") {
        transaction(reader, entry, &mut draft);
    }
    if let Some(entry) = fields.require("phases") {
        implied::read_phases(reader, entry, soak, &mut draft);
    }
    if draft.adapts() {
        // It was written for any target, so its `leader` is never a service of that name.
        draft.resolve_selectors(Topology::default());
    }
    if draft.workload.data_type.can_hide_loss()
        && draft.workload.clients > 0
        && fields.get("keys").is_none()
        && fields.get("writes-per-key").is_none()
    {
        draft.workload.writes_per_key = Some(AUTO_WRITES_PER_KEY);
    }
    checks::read(reader, &fields, &mut draft);
    draft.workload.await_recovery =
        values::boolean(reader, &fields, "await-recovery").unwrap_or(false);
    mode::check(reader, &fields, &draft);
    draft.workload.tolerance = replication::of_workload(reader, &fields);
    network::read(reader, &fields, &mut draft);
    draft.data = data::read(reader, &fields);
    draft.workload.data = draft.data.data;
    reject_fields_of_other_types(reader, &fields, &draft);
    script::require_use(reader, &fields, &draft);
    draft.command = command::read(reader, &fields);
    draft.own_targets = own_target::read(reader, &fields);
    draft
}

/// Whether a field makes sense without clients. Any other one requires `type`.
fn is_of_schedule(entry: &Entry) -> bool {
    match (&*entry.key, &entry.value.kind) {
        ("phases" | "network" | "await-recovery" | "adapt" | "target" | "set" | "control", _) => {
            true
        }
        ("config" | "nodes" | "seed" | "regions" | "name" | "description", _) => true,
        ("command" | "workdir" | "env" | "known-failure", _) => true,
        ("clients", _) => entry.value.to_json() == 0,
        ("check", Kind::List(checks)) => checks.is_empty(),
        _ => false,
    }
}

/// Rejects the common fields that the workload's type does not support, and the fields of other types.
fn reject_fields_of_other_types(reader: &Reader, fields: &Fields, draft: &Draft) {
    // If the type is unknown, that is the error.
    if !draft.places.contains_key(&Subject::Type) {
        return;
    }
    let data_type = draft.workload.data_type;
    let reject = |name: &str, accepted: &str| {
        if let Some(entry) = fields.get(name) {
            let message = format!("`type: {}` does not support `{name}`", data_type.name);
            reader.refuse(&entry.key_bytes, message, accepted);
        }
    };
    let features = data_type.features();
    features.unsupported_fields.iter().for_each(|name| reject(name, "remove it"));
    let has_shell = draft.workload.shell.is_some();
    let is_own =
        |name: &str| features.own_fields.contains(&name) || has_shell && name == script::SETUP.0;
    for other in REGISTRY {
        for name in other.features().own_fields.iter().filter(|it| !is_own(it)) {
            match has_shell && COMMANDS.features().own_fields.contains(name) {
                true => reject(name, "remove `type`, or this field"),
                false => reject(name, &format!("use `type: {}`, or remove it", other.name)),
            }
        }
    }
}

/// Nodes, keys, clients and rate; for how long a lock is held and an answer awaited.
fn numbers(reader: &Reader, fields: &Fields, draft: &mut Draft) {
    if let Some(Entry { value, .. }) = fields.get("nodes") {
        let count = reader.count(value, "the number of nodes", MOST_NODES, "5");
        draft.nodes = count.map(|count| (count, value.bytes.clone()));
    }
    if let Some(entry) = fields.get("keys") {
        draft.put(Subject::Keys, &entry.value.bytes);
        if let Some(keys) = reader.count(&entry.value, "the number of keys", 1_000_000, "10") {
            draft.workload.keys = keys as usize;
        }
    }
    if let Some(entry) = fields.get("writes-per-key") {
        draft.put(Subject::WritesPerKey, &entry.value.bytes);
        let count = || reader.count(&entry.value, "writes-per-key", 1_000_000_000, "50");
        draft.workload.writes_per_key = match is_word(&entry.value, AUTO) {
            true => Some(AUTO_WRITES_PER_KEY),
            false => count().map(|count| count as u32),
        };
    }
    match fields.get("clients") {
        Some(Entry { value, .. }) if value.as_map().is_some() => {
            let accepted = "use `clients: 5` for the clients per node. Beside it, `routing: per-request` \
                            moves them between nodes, and `rate: 20/s` paces each";
            reader.refuse(&value.bytes, "`clients` must be a whole number, not a map", accepted);
        }
        Some(entry) => {
            draft.put(Subject::Clients, &entry.value.bytes);
            let clients =
                reader.count(&entry.value, "the number of clients", load::MOST_CLIENTS, "5");
            if let Some(clients) = clients {
                draft.workload.clients = clients as usize;
            }
        }
        None => draft.workload.rate = Some(DEFAULT_CLIENTS.1),
    }
    load::read(reader, fields, draft);
    if let Some(entry) = fields.get("hold") {
        draft.put(Subject::Hold, &entry.value.bytes);
        if let Some(hold) = reader.duration(&entry.value, "hold", "3s") {
            draft.workload.hold = hold;
        }
    }
    if let Some(entry) = fields.get(CRASH_STATES) {
        let time = reader.duration(&entry.value, CRASH_STATES, fields.example(CRASH_STATES));
        draft.workload.crash_states = time.unwrap_or_default();
    }
    if let Some(entry) = fields.get("timeout") {
        draft.put(Subject::Timeout, &entry.value.bytes);
        if let Some(timeout) = reader.duration(&entry.value, "timeout", "1s") {
            draft.workload.timeout = timeout;
        }
    }
}

/// `{ length: 1..4, reads: 50%, appends: alone }`.
fn transaction(reader: &Reader, entry: &Entry, draft: &mut Draft) {
    let Some(fields) = reader.fields(&entry.value, &entry.key_bytes, &TRANSACTION) else { return };
    let read = |name: &str, take: &mut dyn FnMut(&str) -> Option<()>| {
        let Some(entry) = fields.get(name) else { return };
        let example = fields.example(name);
        if let Some(written) = reader.text(&entry.value, name, example)
            && take(&written).is_none()
        {
            let message = format!("invalid `{name}`: `{written}`");
            reader.refuse(&entry.value.bytes, message, format!("a value such as `{example}`"));
        }
    };
    let Transaction { length, reads_percent, appends_alone } = &mut draft.workload.transaction;
    read("length", &mut |written| {
        let (least, most) = written.split_once("..").unwrap_or((written, written));
        *length = (least.trim().parse().ok()?, most.trim().parse().ok()?);
        (1 <= length.0 && length.0 <= length.1 && length.1 <= MOST_STEPS).then_some(())
    });
    // Without appends nothing changes, without reads nothing is seen.
    read("reads", &mut |written| {
        *reads_percent = written.trim().strip_suffix('%')?.trim().parse().ok()?;
        (1..100).contains(reads_percent).then_some(())
    });
    if let Some(entry) = fields.get("appends")
        && let Some(alone) = reader.word(&entry.value, "appends", &APPENDS)
    {
        *appends_alone = alone;
    }
}

/// How long clients run: all phases but the settling.
pub fn running_time(phases: &[PhaseSpec]) -> Duration {
    phases.iter().filter(|phase| !phase.is_settle()).map(PhaseSpec::length).sum()
}

/// Whether a node of the tree is the bare word.
pub fn is_word(node: &Node, word: &str) -> bool {
    matches!(&node.kind, Kind::Text(text) if text == word)
}

/// The built-in workload of that name, as it is written. `None` also if it has `workloads`.
pub fn read_built_in(name: &str, seed: u64) -> Option<Draft> {
    let source = Source::new(name, built_in::text(name)?);
    let root = document::parse(&Source::built_in("workload", name, &source.text))
        .expect("a built-in workload is YAML");
    let is_single = root.entry(members::FIELD.0).is_none();
    is_single.then(|| read(&Reader::new(&source), &root, built_in::base_name(name), seed))
}
