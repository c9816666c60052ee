//! Reads a workload's own `target` and `set`, and its `control`: a configuration in which it passes.

use std::ops::Range;

use splitbrain_spec::{Note, NoteKind, TargetRef};
use splitbrain_support::document::{Entry, Kind, Node};

use super::command;
use super::script::code::CODE;
use super::script::shell::{ENV, SHELL};
use crate::arguments::{Arguments, Named};
use crate::cluster::config;
use crate::yaml::fields::{Fields, Reader, Schema};
use crate::yaml::shape::Shape;

pub const CONTROL: Schema = Schema {
    what: "`control`",
    fields: &[
        ("target", "postgres", Shape::Text),
        ("set", "{ isolation: serializable }", Shape::Named(&Shape::Text)),
        config::FIELD,
        CODE,
        SHELL,
        ENV,
        command::FIELD,
    ],
};

/// The workload with the client of its `control`. `None` if that does not change the client. The entries of
/// `shell` and `env` are replaced one by one.
pub fn with_control_client(root: &Node) -> Option<Node> {
    let root = super::canonical(root);
    let is_of_client = |it: &&Entry| [CODE.0, SHELL.0, ENV.0, command::FIELD.0].contains(&&*it.key);
    let changes =
        Vec::from_iter(root.entry("control")?.value.as_map()?.iter().filter(is_of_client));
    let mut entries = root.as_map()?.to_vec();
    for &change in &changes {
        let (mut change, is_merged) = (change.clone(), [SHELL.0, ENV.0].contains(&&*change.key));
        let old = root.entry(&change.key).and_then(|it| it.value.as_map()).filter(|_| is_merged);
        if let (Some(old), Kind::Map(new)) = (old, &mut change.value.kind) {
            let is_kept = |old: &&Entry| new.iter().all(|it| it.key != old.key);
            *new = old.iter().filter(is_kept).chain(new.iter()).cloned().collect();
        }
        let is_operations = |key: &str| [CODE.0, SHELL.0].contains(&key);
        entries.retain(|it| {
            it.key != change.key && !(is_operations(&it.key) && is_operations(&change.key))
        });
        entries.push(change);
    }
    (!changes.is_empty()).then(|| Node { bytes: root.bytes.clone(), kind: Kind::Map(entries) })
}

/// A text with the place where it was written.
pub type Written = (String, Range<usize>);

/// What a workload says of its target.
#[derive(Debug, Clone, Default)]
pub struct OwnTargets {
    usual: Named,
    control: Option<Named>,
    config: Option<Entry>,
    control_config: Option<Entry>,
    /// Whether it has the field `target`, even with a mistake.
    names_target: bool,
}

/// What applies of [`OwnTargets`] beside the command line.
#[derive(Default)]
pub struct Choice {
    pub named: Named,
    /// The fields `config`. Later ones take precedence.
    pub config: Vec<Entry>,
    /// Whether `--target` names another target.
    pub is_replaced: bool,
    /// What a flag or the control overrides.
    pub overridden: Vec<Note>,
}

impl OwnTargets {
    /// `control.config`, unless it is for another target.
    pub fn control_config(&self) -> Option<&Entry> {
        self.control_config.as_ref().filter(|_| self.control.iter().all(|it| it.target.is_none()))
    }

    pub fn has_target(&self) -> bool {
        self.usual.target.is_some()
    }
}

/// Reads `target`, `set` and `control`; mistakes are with the reader.
pub fn read(reader: &Reader, fields: &Fields) -> OwnTargets {
    let mut control_config = None;
    let control = fields.get("control").and_then(|entry| {
        let fields = reader.fields(&entry.value, &entry.key_bytes, &CONTROL)?;
        if fields.all().is_empty() {
            let message = "`control` is empty";
            reader.refuse(
                &entry.key_bytes,
                message,
                "add the settings with which the workload \
                passes: `control: { set: { NAME: VALUE } }`",
            );
        }
        control_config = fields.get(config::FIELD.0).cloned();
        Some(one(reader, &fields))
    });
    let config = fields.get(config::FIELD.0).cloned();
    let names_target = fields.get("target").is_some();
    OwnTargets { usual: one(reader, fields), control, config, control_config, names_target }
}

fn one(reader: &Reader, fields: &Fields) -> Named {
    let target = fields.get("target").and_then(|entry| {
        if matches!(entry.value.kind, Kind::List(_)) {
            let accepted = "for a system of several stores, name a Compose file, or a target file with \
                            `services` (docs/reference/targets.md)";
            reader.refuse(&entry.value.bytes, "a workload has one target, not a list", accepted);
            return None;
        }
        let written = reader.text(&entry.value, "target", fields.example("target"))?;
        Some((TargetRef::from(written), entry.value.bytes.clone()))
    });
    Named { target, set: settings(reader, fields.get("set")) }
}

/// `NAME=VALUE` of each entry of a `set`.
pub fn settings(reader: &Reader, field: Option<&Entry>) -> Vec<Written> {
    let entries = field
        .and_then(|entry| reader.entries(&entry.value, "`set`", &["NAME: VALUE"]))
        .unwrap_or_default();
    let set = |entry: &Entry| {
        let value = reader.text(&entry.value, &format!("the value of `{}`", entry.key), "VALUE")?;
        Some((format!("{}={value}", entry.key), entry.key_bytes.start..entry.value.bytes.end))
    };
    entries.iter().filter_map(set).collect()
}

impl OwnTargets {
    /// What counts of them beside the command line, which wins over the control, as that wins over the
    /// rest.
    pub fn beside(&self, line: &Reader, arguments: &Arguments) -> Choice {
        let (mut own, mut config, mut overridden) =
            (self.usual.clone(), Vec::from_iter(self.config.clone()), Vec::new());
        let asked = &arguments.named;
        match (&arguments.control, &self.control) {
            (Some(bytes), None) => {
                let accepted = "remove `--control`, or use one of the `findings/` workloads (see \
                                `splitbrain list workloads`)";
                line.refuse(bytes, "the workload has no `control`", accepted);
            }
            (Some(bytes), Some(control)) => {
                if own.is_of_another_than(control) {
                    let why = "the control has another target";
                    overridden.extend(own.set.drain(..).map(|(set, _)| not_applied(&set, why)));
                    overridden.extend(
                        config.pop().map(|_| {
                            NoteKind::Config.with(format!("`config` is not applied: {why}"))
                        }),
                    );
                }
                overridden.extend(own.yield_to(control, "the control"));
                config.extend(self.control_config.clone());
                own.set.extend(control.set.clone());
                own.target = control.target.clone().or(own.target);
                let overrides_version = (control.target.iter().zip(&asked.target))
                    .any(|((control, _), (asked, _))| control.versions != asked.versions);
                if own.is_of_another_than(asked) || overrides_version {
                    let message = "`--control` applies only to the workload's own target";
                    line.refuse(bytes, message, "remove `--control` or `--target`");
                }
            }
            (None, _) => {}
        }
        if own.target.is_none() && asked.target.is_none() && !self.names_target {
            let workload = &line.source.text[arguments.workload.clone()];
            let accepted = "add `--target` with a target file or a built-in target (see \
                            `splitbrain list targets`)";
            line.refuse(&arguments.workload, format!("no target given for `{workload}`"), accepted);
        }
        overridden.extend(own.yield_to(asked, "the command line"));
        Choice { is_replaced: own.is_of_another_than(asked), named: own, config, overridden }
    }
}

impl Named {
    /// A flag such as `--attach` supplies other nodes, but the target and its settings stay the same.
    fn is_of_another_than(&self, other: &Named) -> bool {
        let both = self.target.as_ref().zip(other.target.as_ref());
        both.is_some_and(|((one, _), (other, _))| one.base != other.base)
    }

    /// Removes the settings that `winner` has too. Returns where the two differ.
    fn yield_to(&mut self, winner: &Named, who: &str) -> Vec<Note> {
        let mut changes = Vec::new();
        if let Some(((old, _), (new, _))) = self.target.as_ref().zip(winner.target.as_ref())
            && (&old.base, &old.versions) != (&new.base, &new.versions)
        {
            changes.push(
                NoteKind::Field.with(format!("`target: {old}` is replaced by that of {who}")),
            );
        }
        changes.extend(overridden(&self.set, winner.set.iter(), |it| format!("{who} has `{it}`")));
        self.set.retain(|(set, _)| winner.set.iter().all(|(other, _)| name(other) != name(set)));
        changes
    }
}

/// A change for each setting to which the first of `winners` with its name gives another value.
pub(crate) fn overridden<'a, Place>(
    settings: &'a [(String, Place)],
    winners: impl Iterator<Item = &'a (String, Place)> + Clone,
    why: impl Fn(&str) -> String,
) -> impl Iterator<Item = Note> {
    settings.iter().filter_map(move |(set, _)| {
        let (other, _) = winners.clone().find(|(other, _)| name(other) == name(set))?;
        (other != set).then(|| not_applied(set, &why(other)))
    })
}

/// The change for this `NAME=VALUE`.
pub(crate) fn not_applied(set: &str, why: &str) -> Note {
    NoteKind::Setting.with(format!("`{set}` is not applied: {why}"))
}

/// The name in `NAME=VALUE`.
pub fn name(set: &str) -> &str {
    set.split_once('=').map_or(set, |(name, _)| name).trim()
}
