//! Reads `shell` and `workdir`.

use std::path::{self, Path, PathBuf};
use std::time::Duration;

use splitbrain_checkers::history::Function;
use splitbrain_targets::types::{Operation, REPLICA_READ};

use super::{PARAMETERS, WEIGHT, invariants, setup, text, transactions, weighted};
use crate::document::{Entry, Node};
use crate::plan::rules::{Cluster, Subject};
use crate::plan::workload::Draft;
use crate::plan::yaml::fields::{Field, Fields, Reader, Schema};
use crate::plan::yaml::shape::Shape;
use crate::spec::{NativeType, TargetSpec, WorkloadSpec};
use crate::support::names::instead_of;
use crate::workload::script::{Script, Step, Text, Transaction};
use crate::workload::shell::{Shell, operations_of};

pub const SHELL: Field = (
    "shell",
    r#"{ read: ./get "$KEY", write: ./put "$KEY" "$VALUE" }"#,
    Shape::Named(&Shape::Either(&[Shape::Text, Shape::Fields(&COMMAND)])),
);
pub const WORKDIR: Field = ("workdir", "..", Shape::Text);
const SETUP: Field = (super::SETUP.0, "./create-tables", super::SETUP.2);
const INVARIANTS: Field =
    (super::INVARIANTS.0, "{ funded: ./list-overdrafts }", super::INVARIANTS.2);
const RUN: Field = ("run", "./buy \"$id\"", Shape::Text);
const COMMAND: Schema = Schema { what: "a command", fields: &[WEIGHT, PARAMETERS, RUN] };

/// The defaults. A process per operation allows only a low rate, at which few keys give more conflicts.
const CLIENTS: usize = 2;
const RATE: f64 = 5.0;
const KEYS: usize = 3;
const TIMEOUT: Duration = Duration::from_secs(3);

pub(super) fn read(reader: &Reader, fields: &Fields, draft: &mut Draft) {
    let data_type = draft.workload.data_type;
    let is_typed = !data_type.features().own_fields.contains(&SHELL.0);
    let Some(entry) = fields.get(SHELL.0) else {
        if let (Some(entry), None) = (fields.get(WORKDIR.0), fields.get("command")) {
            reader.refuse(&entry.key_bytes, "`workdir` requires `shell` or `command`", "remove it");
        }
        return;
    };
    if is_typed && operations_of(data_type).is_empty() {
        let message = format!("`type: {}` does not support `shell`", data_type.name);
        reader.refuse(
            &entry.key_bytes,
            message,
            "use another type, or `invariants` without a `type`",
        );
    } else if is_typed && draft.places.contains_key(&Subject::Type) {
        match_operations(reader, entry, draft);
    }
    for (field, example, _) in [SETUP, INVARIANTS] {
        fields.get(field).into_iter().for_each(|entry| reader.set_example(entry, example));
    }
    if !is_typed && fields.get(INVARIANTS.0).is_none() {
        let accepted = "add a `type` such as `register` if the commands are its operations, or \
                        `invariants` with commands that print violations";
        reader.refuse(&entry.key_bytes, "`shell` requires a `type` or `invariants`", accepted);
    }
    let transaction = |entry: &Entry| {
        if is_typed && entry.value.as_map().is_some() {
            let message = "with a `type`, an entry of `shell` is just the command";
            reader.refuse(&entry.key_bytes, message, "move weights to `operations`");
        }
        let (head, run) = weighted(reader, entry, &COMMAND, RUN.0)?;
        Some(Transaction {
            steps: vec![Step { source: command(reader, run)?, ..Step::default() }],
            ..head
        })
    };
    let script = Script {
        file: reader.source.name.clone(),
        setup: setup(reader, fields.get(SETUP.0), SETUP, command),
        transactions: transactions(reader, fields, SHELL, transaction),
        invariants: invariants(
            reader,
            fields.get(INVARIANTS.0).filter(|_| !is_typed),
            INVARIANTS,
            command,
        ),
    };
    draft.workload.shell = Some(Shell { script, directory: directory(reader, fields), code: None });
    set_defaults(fields, &mut draft.workload);
}

fn command(reader: &Reader, node: &Node) -> Option<Text> {
    text(reader, node, "a command", RUN.1)
}

/// Where the workload's commands run.
pub fn directory(reader: &Reader, fields: &Fields) -> PathBuf {
    let file = path::absolute(&reader.source.name).unwrap_or_default();
    // A pipe has no directory.
    let own = file.parent().filter(|_| file.is_file() && !file.starts_with("/dev/stdin"));
    let own = own.map_or_else(|| std::env::current_dir().unwrap_or_default(), Path::to_path_buf);
    let Some(Entry { value, .. }) = fields.get(WORKDIR.0) else { return own };
    let directory = own.join(reader.text(value, WORKDIR.0, WORKDIR.1).unwrap_or_default());
    if !directory.is_dir() {
        let message = format!("{} is not a directory", directory.display());
        reader.refuse(&value.bytes, message, "a path relative to the workload file");
    }
    directory
}

/// Every operation needs a command, and every command must be used. Without `operations`, the commands decide.
fn match_operations(reader: &Reader, shell: &Entry, draft: &mut Draft) {
    let Some(commands) = shell.value.as_map() else { return };
    let (data_type, weights) = (draft.workload.data_type, &mut draft.workload.operations);
    let has = |name: &str| shell.value.entry(name).is_some();
    let weighted = data_type.operation_names();
    // Clients send these after another operation, or in the `settle` phase.
    let is_implied = |name: &str| data_type.lapses.contains(&name);
    let known = operations_of(data_type).iter().map(|Operation { name, .. }| *name);
    let known = Vec::from_iter(
        known.filter(|it| weighted.contains(it) || is_implied(it) || *it == REPLICA_READ),
    );
    let has_weights = draft.places.contains_key(&Subject::Operations);
    let mut is_misspelt = false;
    for Entry { key, key_bytes, .. } in commands {
        let function = Function::from_name(key);
        if !known.contains(&key.as_str()) {
            let message = format!("unknown operation `{key}` for `type: {}`", data_type.name);
            let accepted = match key == SETUP.0 {
                true => "move it to the top level, beside `shell`".into(),
                false => instead_of(key, known.iter().copied()),
            };
            reader.refuse(key_bytes, message, accepted);
            is_misspelt = true;
        } else if weighted.contains(&key.as_str()) && !has_weights {
            weights.entry(function).or_insert(1);
        } else if weighted.contains(&key.as_str())
            && function != Function::Read
            && !weights.contains_key(&function)
        {
            let message = format!("`{key}` would never run, because `operations` lacks it");
            reader.refuse(key_bytes, message, "give it a weight, which may be 0");
        }
    }
    // The final reads need `read` whatever its weight.
    let is_essential =
        |name: &str| data_type.needed.contains(&name) || is_implied(name) || name == "read";
    weights.retain(|f, _| has_weights || has(f.as_str()) || is_essential(f.as_str()));
    let is_used =
        |name: &str| is_essential(name) || weights.get(&Function::from_name(name)) > Some(&0);
    for name in known.iter().filter(|name| !is_misspelt && is_used(name) && !has(name)) {
        let message = format!("`shell` has no command for `{name}`");
        reader.refuse(&shell.key_bytes, message, format!("add `{name}: COMMAND`"));
    }
}

fn set_defaults(fields: &Fields, workload: &mut WorkloadSpec) {
    let lacks = |name| fields.get(name).is_none();
    if lacks("clients") {
        workload.clients = CLIENTS;
    }
    if lacks("clients") && lacks("rate") {
        workload.rate = Some(RATE);
    }
    if lacks("keys") {
        let is_single = workload.shell.as_ref().is_some_and(|it| !it.has_keys(workload.data_type));
        let is_typed = !operations_of(workload.data_type).is_empty();
        workload.keys = if is_typed && is_single { 1 } else { workload.keys.min(KEYS) };
    }
    if lacks("timeout") {
        workload.timeout = TIMEOUT;
    }
}

/// The commands implement the data type and decide what a read sees, whatever the driver does.
pub fn apply(workload: &WorkloadSpec, cluster: &mut Cluster, target: Option<&mut TargetSpec>) {
    let (Some(shell), data_type) = (&workload.shell, workload.data_type) else { return };
    // A script may read `$KEY` itself, which the user states with `keys`. The trial verifies that.
    let has_stated_keys = workload.keys > 1 && !operations_of(data_type).is_empty();
    let is_keyless = !shell.has_keys(data_type) && !has_stated_keys;
    cluster.types.0.retain(|it| it.name != data_type.name);
    cluster.types.0.push(NativeType {
        name: data_type.name.into(),
        is_grow_only: false,
        is_keyless,
    });
    if let Some(target) = target {
        target.types.clone_from(&cluster.types);
        target.replication.replica_reads = Some(shell.command(REPLICA_READ).is_some());
    }
}
