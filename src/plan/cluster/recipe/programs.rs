//! The field `programs`: runs other programs in place of those that an inherited recipe needs.

use std::path::{self, Path};

use splitbrain_spec::{Need, Origin};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::instead_of;
use splitbrain_targets::tools::versioned;

use super::Recipe;
use crate::cluster::template::TARGET_DIR;
use crate::yaml::fields::{Field, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = ("programs", "{ etcd: ./bin/etcd }", Shape::Named(&Shape::Text));

/// The fields whose text calls programs, at the top level and in `when`.
const COMMANDS: [&str; 14] = [
    "start",
    "beside",
    "files",
    "environment",
    "setup",
    "after-start",
    "prepare",
    "ready",
    "recover",
    "members",
    "admin",
    "primary",
    "version",
    "options",
];

/// An entry of `programs`.
pub struct Replacement<'a> {
    entry: &'a Entry,
    /// As `needs` has it.
    program: String,
    /// Whether a command of the recipe called the old program.
    is_used: bool,
}

/// Reads the field, and rewrites the commands in the tree of the inherited recipe.
pub fn replace<'a>(reader: &Reader, field: &'a Entry, root: &mut Node) -> Vec<Replacement<'a>> {
    let entries = reader.entries(&field.value, FIELD.0, &["PROGRAM: REPLACEMENT"]);
    let replacement = |entry: &'a Entry| {
        let (called, program) = spellings(reader, &entry.value)?;
        let is_used = rewrite_layer(root, without_version(&entry.key), &called);
        Some(Replacement { entry, program, is_used })
    };
    entries.into_iter().flatten().filter_map(replacement).collect()
}

impl Replacement<'_> {
    /// Makes the recipe need the new program instead of the old one.
    pub fn apply(&self, reader: &Reader, recipe: &mut Recipe) {
        let (old, bytes) = (without_version(&self.entry.key), &self.entry.key_bytes);
        let is_old = |need: &Need| without_version(&need.program) == old;
        let Some(need) = recipe.needs.iter_mut().find(|need| is_old(need)) else {
            let known = recipe.needs.iter().map(|need| without_version(&need.program));
            let message = format!("the inherited recipe does not need a program `{old}`");
            return reader.refuse(bytes, message, instead_of(old, known));
        };
        if !self.is_used {
            let message = format!("the inherited recipe does not call `{old}` by that name");
            reader.refuse(bytes, message, "remove it, and override `start` and `version`");
        }
        let advice =
            format!("provide it for `programs` in {}, or add it to `needs`", reader.source.name);
        (need.program, need.or, need.from) = (self.program.clone(), None, Origin::Install(advice));
    }
}

/// The new program as commands call it, and as `needs` has it.
fn spellings(reader: &Reader, node: &Node) -> Option<(String, String)> {
    let text = reader.text(node, "a program", "./bin/etcd")?;
    let text = text
        .strip_prefix(&format!("{{{TARGET_DIR}}}/"))
        .map_or(text.clone(), |rest| format!("./{rest}"));
    let path = text.strip_prefix("{tools}").unwrap_or(&text);
    if !path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-+".contains(c)) {
        let accepted = "a name or path of letters, digits and `/._-+`. Use `flags` for arguments, \
                        and a symbolic link for any other path";
        reader.refuse(&node.bytes, format!("invalid program `{text}`"), accepted);
        return None;
    }
    if path.starts_with('/') || !path.contains('/') {
        return Some((text.clone(), text));
    }
    let absolute = path::absolute(Path::new(&reader.source.name).with_file_name(&text)).ok()?;
    let called = format!("{{{TARGET_DIR}}}/{}", text.trim_start_matches("./"));
    Some((called, absolute.to_string_lossy().into_owned()))
}

pub fn without_version(program: &str) -> &str {
    versioned(program).map_or(program, |(name, _)| name)
}

/// Returns whether anything changed.
fn rewrite_layer(layer: &mut Node, old: &str, new: &str) -> bool {
    let Kind::Map(entries) = &mut layer.kind else { return false };
    let mut is_used = false;
    for entry in entries {
        if COMMANDS.contains(&&*entry.key) {
            is_used |= rewrite(&mut entry.value, old, new);
        } else if let ("when", Kind::List(layers)) = (&*entry.key, &mut entry.value.kind) {
            layers.iter_mut().for_each(|layer| is_used |= rewrite_layer(layer, old, new));
        }
    }
    is_used
}

fn rewrite(node: &mut Node, old: &str, new: &str) -> bool {
    let mut is_used = false;
    match &mut node.kind {
        Kind::Text(text) => {
            for start in calls(text, old).into_iter().rev() {
                text.replace_range(start..start + old.len(), new);
                is_used = true;
            }
        }
        Kind::Map(entries) => {
            entries.iter_mut().for_each(|entry| is_used |= rewrite(&mut entry.value, old, new));
        }
        _ => {}
    }
    is_used
}

/// Where a program's name stands as a shell word or as a directory, and not inside a path or a pattern.
pub fn calls(script: &str, program: &str) -> Vec<usize> {
    let is_word = |start: &usize| {
        let before = script[..*start].chars().next_back();
        let after = script[start + program.len()..].chars().next();
        before.is_none_or(|c| c.is_whitespace() || ";|&('\":".contains(c))
            && after.is_none_or(|c| c.is_whitespace() || ";|&)'\"/{".contains(c))
    };
    script.match_indices(program).map(|(start, _)| start).filter(is_word).collect()
}
