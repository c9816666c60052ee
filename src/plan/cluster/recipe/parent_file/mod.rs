//! `extends: FILE`. The files are merged into one tree before any field is read, so every kind of target can be
//! extended, and the parent may be incomplete.

mod merge;
mod paths;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use splitbrain_support::document::encoding::decode;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::document::{Kind, Node};
use splitbrain_support::names::misspelt;

use super::extends::{FIELD, two_node_counts};
use super::settings::{self, Condition};
use super::warnings::mentions;
use crate::cluster::compose;
use crate::cluster::layer::NodeCount;
use crate::registry::Registry;
use crate::yaml::fields::Reader;

/// The files that a target extends.
#[derive(Clone, Default)]
pub struct Parents {
    /// The nearest comes first.
    files: Vec<Arc<Source>>,
    /// As each file declares them.
    settings: Vec<Condition>,
    /// The settings named by `nodes` fields that the merge has replaced.
    pub sizes: Vec<String>,
}

impl Parents {
    /// The reader for the merged tree of `source`.
    pub fn reader(&self, source: &Arc<Source>) -> Reader {
        let reader = Reader::joined(source, &self.files);
        self.settings.iter().for_each(|it| reader.inherit_values(it));
        reader
    }
}

/// Merges the files that `root` extends into it. Their positions continue those of `source`.
pub fn inherit(
    root: &mut Node,
    source: &Arc<Source>,
    registry: &Registry,
) -> Result<Parents, Box<Mistake>> {
    let mut chain = Parents { files: vec![Arc::clone(source)], ..Parents::default() };
    merge_parent(root, &mut chain, registry)?;
    chain.files.remove(0);
    Ok(chain)
}

/// The real paths of the files that a target file extends. Empty if it is invalid.
pub fn extended_files(file: &Path, registry: &Registry) -> Vec<PathBuf> {
    let parents = read(file).ok().and_then(|source| {
        inherit(&mut compose::parse_target(&source).ok()?, &source, registry).ok()
    });
    parents.iter().flat_map(|it| &it.files).flat_map(|it| fs::canonicalize(&it.name)).collect()
}

/// `root` is the tree of the last file in `chain`, to which this adds the files that it extends.
fn merge_parent(
    root: &mut Node,
    chain: &mut Parents,
    registry: &Registry,
) -> Result<(), Box<Mistake>> {
    let source = Arc::clone(&chain.files[chain.files.len() - 1]);
    let Some(value) = root.entry(FIELD.0).map(|it| it.value.clone()) else { return Ok(()) };
    let Some(written) = value.as_text() else { return Ok(()) };
    let path = Path::new(&source.name).with_file_name(written);
    let is_file = written.ends_with(".yaml") || written.ends_with(".yml") || path.is_file();
    if !is_file || registry.targets.iter().any(|(name, _)| *name == written) {
        return Ok(());
    }
    let error = |why: &str, hint: &str| {
        let place = Place::new(&source, value.bytes.clone());
        let message = format!("cannot extend `{written}`: {why}");
        Box::new(Mistake { place, message, accepted: hint.into() })
    };
    let parent = read(&path).map_err(|why| error(&why, "a path relative to this file"))?;
    if chain.files.iter().any(|it| fs::canonicalize(&it.name).ok() == path.canonicalize().ok()) {
        let names = Vec::from_iter(chain.files.iter().chain([&parent]).map(|it| it.name.as_str()));
        let why = format!("the files form a cycle: {}", names.join(" -> "));
        return Err(error(&why, "remove one `extends`"));
    }
    let mut inherited = compose::parse_target(&parent)?;
    if compose::is_compose(&parent.name, &inherited) {
        return Err(error("it is a Compose file", &format!("use `compose: {written}` instead")));
    }
    if inherited.entry("phases").is_some() {
        let hint = "copy its fields into this file. Only targets can be extended";
        return Err(error("it is a workload, not a target", hint));
    }
    if inherited.as_map().is_none() {
        return Err(error("it is not a target", "a target file or a built-in target"));
    }
    let declared = inherited.entry("settings").map(|it| settings::read(&Reader::new(&parent), it));
    chain.files.push(parent);
    chain.settings.extend(declared);
    merge_parent(&mut inherited, chain, registry)?;
    if root.entry("nodes").is_some() {
        chain.sizes.extend(sizes(&inherited).map(String::from));
    }
    reject_two_node_counts(root, &inherited, &source)?;
    reject_misspelt_settings(root, &inherited, &source)?;
    paths::rebase(&mut inherited, written.as_ref()).map_err(|why| {
        error(why, "use a symbolic link to the directory, named with letters, digits and `._-`")
    })?;
    shift(&mut inherited, source.text.len() + 1);
    merge::targets(root, inherited, registry);
    Ok(())
}

fn sizes(root: &Node) -> impl Iterator<Item = &str> {
    let entries = root.entry("when").into_iter().flat_map(|it| it.value.one_or_many());
    entries.chain([root]).filter_map(|it| NodeCount::setting_in(&it.entry("nodes")?.value))
}

fn read(path: &Path) -> Result<Arc<Source>, String> {
    let bytes = fs::read(path).map_err(|error| error.to_string())?;
    let text = decode(&bytes).map_err(|_| "the file is not valid UTF-8")?;
    Ok(Source::new(path.to_string_lossy(), text))
}

fn reject_two_node_counts(
    own: &Node,
    inherited: &Node,
    source: &Arc<Source>,
) -> Result<(), Box<Mistake>> {
    if let Some(name) = inherited.entry("nodes").and_then(|it| NodeCount::setting_in(&it.value))
        && let Some(nodes) = own.entry("nodes").filter(|it| it.value.as_text().is_none())
        && own.entry("settings").is_some_and(|it| it.value.entry(name).is_some())
    {
        return Err(Box::new(two_node_counts(Place::new(source, nodes.key_bytes.clone()), name)));
    }
    Ok(())
}

/// The default of the inherited setting would be tested instead.
fn reject_misspelt_settings(
    own: &Node,
    inherited: &Node,
    source: &Arc<Source>,
) -> Result<(), Box<Mistake>> {
    let [new, known] = [own, inherited]
        .map(|root| root.entry("settings").and_then(|it| it.value.as_map()).unwrap_or_default());
    for setting in new.iter().filter(|it| known.iter().all(|other| other.key != it.key)) {
        let mut fields = [own, inherited].into_iter().filter_map(Node::as_map).flatten();
        if !fields.any(|it| it.key != "settings" && mentions(&it.value, &setting.key))
            && let Some(meant) = misspelt(&setting.key, known.iter().map(|it| it.key.as_str()))
        {
            return Err(Box::new(Mistake {
                place: Place::new(source, setting.key_bytes.clone()),
                message: format!("the setting `{}` is neither inherited nor used", setting.key),
                accepted: format!("did you mean `{meant}`?"),
            }));
        }
    }
    Ok(())
}

fn shift(node: &mut Node, offset: usize) {
    node.bytes = node.bytes.start + offset..node.bytes.end + offset;
    match &mut node.kind {
        Kind::List(items) => items.iter_mut().for_each(|item| shift(item, offset)),
        Kind::Map(entries) => entries.iter_mut().for_each(|entry| {
            entry.key_bytes = entry.key_bytes.start + offset..entry.key_bytes.end + offset;
            shift(&mut entry.value, offset);
        }),
        _ => {}
    }
}
