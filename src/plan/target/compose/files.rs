//! Finds and parses Compose files, and resolves `extends`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::decoder::Decoder;
use super::merge::{merge, normalise};
use super::tree::{Converter, Data, Value};
use crate::document;
use crate::document::source::{Place, Source};
use crate::plan::yaml::fields::Reader;
use crate::support::names::instead_of;
use crate::variables::read_text;

/// The names that `docker compose` looks for, in its order.
pub const DEFAULT_NAMES: [&str; 4] =
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/// The limit for chains of `extends` and `include`, which only a cycle reaches.
pub const DEEPEST: usize = 16;

/// The Compose file of a directory.
pub fn default_file(directory: &Path) -> Option<PathBuf> {
    DEFAULT_NAMES.iter().map(|name| directory.join(name)).find(|path| path.is_file())
}

/// A file and, if it has a default name, the override file that `docker compose` merges into it.
pub fn with_override(file: &Path) -> Vec<PathBuf> {
    let is_default = DEFAULT_NAMES.iter().any(|name| file.ends_with(name));
    let names = ["compose", "docker-compose"]
        .into_iter()
        .flat_map(|stem| ["yml", "yaml"].map(|end| format!("{stem}.override.{end}")));
    let found = names.map(|name| file.with_file_name(name)).find(|it| is_default && it.is_file());
    [file.to_path_buf()].into_iter().chain(found).collect()
}

/// The text of a file that is named `at`.
pub fn source(decoder: &Decoder, path: &Path, at: &Place) -> Option<Arc<Source>> {
    match read_text(path) {
        Ok(text) => Some(Source::new(path.to_string_lossy(), text)),
        Err(error) => {
            let message = format!("cannot read {}: {error}", path.display());
            decoder.reject(at, message, "the path of a Compose file")
        }
    }
}

/// The tree of a file whose relative paths start in `directory`.
pub fn tree(decoder: &Decoder, source: &Arc<Source>, directory: &Path) -> Option<Value> {
    let mut root = parse(decoder, source, directory)?;
    let written = root.clone();
    if let Data::Map(sections) = &mut root.data
        && let Some(section) = sections.iter_mut().find(|section| section.key == "services")
        && let Data::Map(services) = &mut section.value.data
    {
        for service in services {
            if let Some(extended) = extended(decoder, &written, &service.value, 0) {
                service.value = extended;
            }
        }
    }
    Some(root)
}

fn parse(decoder: &Decoder, source: &Arc<Source>, directory: &Path) -> Option<Value> {
    let parsed = document::parse_with_tags(source);
    let node = parsed.map_err(|mistake| decoder.reader.note(*mistake)).ok()?;
    let reader = Reader::new(source);
    let mut root = Converter { reader: &reader, directory: directory.into() }.value(&node);
    reader.into_mistakes().into_iter().for_each(|mistake| decoder.reader.note(mistake));
    normalise(&mut root);
    Some(root)
}

/// A service of the file `root`, merged into the one that it `extends`.
fn extended(decoder: &Decoder, root: &Value, service: &Value, depth: usize) -> Option<Value> {
    let Some(extends) = service.get("extends") else { return Some(service.clone()) };
    if depth == DEEPEST {
        return decoder.reject(
            &extends.place,
            "`extends` forms a cycle",
            "remove one of its steps",
        );
    }
    let name = decoder.text(extends.get("service").unwrap_or(extends), "`extends.service`")?;
    let other = match extends.get("file") {
        Some(file) => {
            let path = decoder.path(file, "`extends.file`")?;
            Some(parse(decoder, &source(decoder, &path, &file.place)?, path.parent()?)?)
        }
        None => None,
    };
    let root = other.as_ref().unwrap_or(root);
    let services = decoder.fields_of(root, "services");
    let Some(base) = services.iter().find(|service| service.key == name) else {
        let accepted = instead_of(&name, services.iter().map(|service| service.key.as_str()));
        return decoder.reject(&extends.place, format!("unknown service `{name}`"), accepted);
    };
    let mut merged = extended(decoder, root, &base.value, depth + 1)?;
    merge(&mut merged, service.clone());
    if let Data::Map(fields) = &mut merged.data {
        fields.retain(|field| field.key != "extends");
    }
    Some(Value { place: service.place.clone(), ..merged })
}
