//! Keeps the paths of an extended file valid from the directory of the file that extends it.

use std::path::Path;

use splitbrain_spec::{ImageSource, quoted};
use splitbrain_support::document::{Kind, Node};

use crate::cluster::template::TARGET_DIR;
use crate::cluster::{container, versions};

/// `file` is the path of `root`, as `extends` has it.
///
/// # Errors
/// If `{target-dir}` would need quotes in a command.
pub fn rebase(root: &mut Node, file: &Path) -> Result<(), &'static str> {
    let file = file.strip_prefix(".").unwrap_or(file);
    let Some(directory) = file.parent().and_then(Path::to_str).filter(|it| !it.is_empty()) else {
        return Ok(());
    };
    let placeholder = format!("{{{TARGET_DIR}}}");
    let moved = Path::new(&placeholder).join(directory);
    let mut has_placeholder = false;
    each_text(root, &[], &mut |keys, text| {
        has_placeholder |= text.contains(&placeholder);
        *text = text.replace(&placeholder, &moved.to_string_lossy());
        if keys == ["external", "command"] {
            *text = format!("cd {} || exit; {text}", quoted(directory));
        } else if let (["extends"], Some((name, selectors))) = (keys, text.split_once('@')) {
            *text = format!("{name}@{}", versions::rebase(selectors, &Path::new(".").join(file)));
        } else if is_path(keys, text) && !text.starts_with(['/', '~', '{']) {
            *text = Path::new(".").join(directory).join(&*text).to_string_lossy().into_owned();
        }
    });
    match has_placeholder && quoted(directory) != directory {
        true => Err("its directory has special characters, which `{target-dir}` does not support"),
        false => Ok(()),
    }
}

/// Only the reader of `config` can tell its paths from its values, so it resolves them itself.
fn is_path(keys: &[&str], text: &str) -> bool {
    match keys {
        ["config", ..] => false,
        ["services", _, rest @ ..] | ["when", rest @ ..] => is_path(rest, text),
        ["compose" | "env-file"] | ["grpc", "proto"] => true,
        [.., "user" | "password", "file"] | [.., "tls", "ca" | "cert" | "key"] => true,
        ["programs", _] => text.contains('/'),
        ["volumes"] => text.starts_with('.'),
        ["image"] => matches!(container::source("".as_ref(), text), ImageSource::File { .. }),
        _ => false,
    }
}

/// Visits each string with the keys above it.
fn each_text(node: &mut Node, keys: &[&str], visit: &mut dyn FnMut(&[&str], &mut String)) {
    match &mut node.kind {
        Kind::Text(text) => visit(keys, text),
        Kind::List(items) => items.iter_mut().for_each(|item| each_text(item, keys, visit)),
        Kind::Map(entries) => entries.iter_mut().for_each(|entry| {
            each_text(&mut entry.value, &[keys, &[entry.key.as_str()]].concat(), visit);
        }),
        _ => {}
    }
}
