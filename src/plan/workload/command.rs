//! Reads `command`, a workload's equivalent of `-- COMMAND`.

use std::env;

use splitbrain_spec::command::UserCommand;
use splitbrain_spec::quoted;
use splitbrain_support::document::{Kind, Node};

use super::script::shell;
use crate::cluster::recipe::texts;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values;

pub const FIELD: Field = ("command", RUN.1, Shape::Either(&[RUN.2, Shape::Fields(&OPTIONS)]));
const RUN: Field = ("run", "pytest -x", Shape::List(&Shape::Text));
const TIMEOUT: Field = ("timeout", "5m", Shape::Text);
const AFTER_RECOVERY: Field = ("after-recovery", "true", Shape::Boolean);
const ALLOW: Field = ("allow", "[\"link: { delay: 50ms }\"]", Shape::List(&Shape::Text));
const OPTIONS: Schema =
    Schema { what: "`command`", fields: &[RUN, TIMEOUT, AFTER_RECOVERY, ALLOW] };

/// The commands of a shell that are not also programs, and that can make up a whole test.
const BUILT_INS: [&str; 5] = [".", ":", "exec", "exit", "source"];

pub fn read(reader: &Reader, workload: &Fields) -> Option<UserCommand> {
    let entry = workload.get(FIELD.0)?;
    let directory = shell::directory(reader, workload).canonicalize().ok();
    let command = match entry.value.as_map() {
        Some(_) => with_options(reader, &reader.fields(&entry.value, &entry.key_bytes, &OPTIONS)?),
        None => UserCommand::new(&words(reader, &entry.value)?, None),
    };
    let directory = directory.filter(|it| env::current_dir().ok().as_ref() != Some(it));
    Some(UserCommand { directory, ..command? })
}

fn with_options(reader: &Reader, fields: &Fields) -> Option<UserCommand> {
    let timeout = fields.get(TIMEOUT.0).and_then(|entry| {
        let timeout = reader.duration(&entry.value, TIMEOUT.0, TIMEOUT.1)?;
        if timeout.is_zero() {
            reader.refuse(&entry.value.bytes, "`timeout` must not be zero", "remove or raise it");
        }
        Some(timeout)
    });
    let after_recovery = values::boolean(reader, fields, AFTER_RECOVERY.0).unwrap_or(false);
    if let Some(entry) = fields.get(ALLOW.0).filter(|_| after_recovery) {
        let message = "a command with `after-recovery` cannot inject faults";
        reader.refuse_field(entry, message.into(), "remove `allow` or `after-recovery`");
    }
    let allow = fields.get(ALLOW.0).map(|it| texts(reader, &it.value, ALLOW.0, ALLOW.1));
    let allow = allow.into_iter().flatten().map(|(fault, _)| fault).collect();
    let command = UserCommand::new(&words(reader, &fields.require(RUN.0)?.value)?, timeout)?;
    Some(UserCommand { after_recovery, allow, ..command })
}

/// A string without shell syntax is split, so that a missing program is found before the cluster starts.
fn words(reader: &Reader, node: &Node) -> Option<Vec<String>> {
    let text = |node: &Node| match node.as_text() {
        Some(text) => Some(text.to_string()),
        None => reader.text(node, "the command", RUN.1),
    };
    if let Kind::List(_) = node.kind {
        return reader.list(node, "the command", RUN.1)?.iter().map(text).collect();
    }
    let line = text(node)?.trim().to_string();
    let words = Vec::from_iter(line.split(' ').filter(|it| !it.is_empty()).map(String::from));
    let Some(program) = words.first() else {
        reader.refuse(&node.bytes, "the command is empty", format!("a value such as `{}`", RUN.1));
        return None;
    };
    let needs_shell = program.contains('=')
        || BUILT_INS.contains(&program.as_str())
        || words.iter().any(|word| quoted(word) != *word);
    Some(if needs_shell { UserCommand::words_of_script(line) } else { words })
}
