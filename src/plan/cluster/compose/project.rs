//! A Compose project: its merged model, its name and its variables.

use std::path::PathBuf;

use splitbrain_containers::variables::PROJECT_NAME;
use splitbrain_containers::variables::interpolate::Lookup;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Place;
use splitbrain_support::names::instead_of;

use super::decoder::{Decoder, Warnings};
use super::files::{Selection, absolute, real};
use super::loader::Loader;
use super::tree::{Data, Field, Value};
use crate::yaml::fields::Reader;

pub struct Project<'a> {
    pub decoder: Decoder<'a>,
    pub root: Value,
    pub name: String,
    /// The files that `docker compose` takes with `-f`.
    pub files: Vec<PathBuf>,
    /// Those, and the files of `include` and `extends`.
    pub all_files: Vec<PathBuf>,
}

/// A project as the user names it.
pub struct Request {
    pub selection: Selection,
    /// Of the selection.
    pub place: Place,
    /// In place of `.env`.
    pub env_files: Vec<PathBuf>,
    /// In place of `COMPOSE_PROFILES`.
    pub profiles: Option<Vec<(String, Place)>>,
    /// The services to leave out.
    pub without: Vec<(String, Place)>,
}

impl<'a> Project<'a> {
    pub fn load(reader: &'a Reader, warnings: &'a Warnings, request: &Request) -> Option<Self> {
        let place = &request.place;
        let refuse = |message| {
            let accepted = "a Compose file, and `NAME=VALUE` lines in its `.env`".into();
            reader.note(Mistake { place: place.clone(), message, accepted });
        };
        let (files, origin) =
            request.selection.resolve(&request.env_files, warnings).map_err(refuse).ok()?;
        let (values, directory) = (origin.load().map_err(refuse).ok()?, origin.directory.clone());
        let mut loader = Loader::new(Decoder { reader, warnings, origin, values });
        let documents = loader.parse(&files, &directory, place)?;

        let name = name(&loader.decoder, &documents);
        loader.decoder.origin.fixed.insert(PROJECT_NAME.into(), name.clone());
        loader.decoder.values = loader.decoder.origin.load().map_err(refuse).ok()?;
        let root = loader.model(documents, None, place)?;
        let files = files.iter().map(|file| absolute(file)).collect();
        Some(Project { decoder: loader.decoder, root, name, files, all_files: loader.files })
    }

    pub fn services(&self) -> impl Iterator<Item = &Field> {
        let all = self.decoder.fields_of(&self.root, "services").iter();
        // Without an image, such a key can only hold an anchor.
        let has_image =
            |it: &Value| ["image", "build", "extends"].iter().any(|key| it.get(key).is_some());
        all.filter(move |service| !service.key.starts_with("x-") || has_image(&service.value))
    }

    /// The profiles that the environment or `.env` enables.
    pub fn profiles(&self) -> Vec<String> {
        let profiles = self.decoder.values.get("COMPOSE_PROFILES").unwrap_or_default();
        profiles.split(',').map(|profile| profile.trim().to_string()).collect()
    }

    /// The top-level definition of a volume, network, secret or config that is used `at`.
    pub fn definition(&self, section: &str, name: &str, at: &Value) -> Option<&Field> {
        let defined = self.decoder.fields_of(&self.root, section);
        defined.iter().find(|field| field.key == name).or_else(|| {
            let accepted = match defined {
                [] => format!("add it to the top-level `{section}`"),
                _ => instead_of(name, defined.iter().map(|field| field.key.as_str())),
            };
            let message = format!("`{name}` is not defined in the top-level `{section}`");
            self.decoder.reject(&at.place, message, accepted)
        })
    }

    /// Where a definition says that it exists outside the project, if it does.
    pub fn external<'v>(&self, definition: &'v Value) -> Option<&'v Place> {
        let field = definition.field("external")?;
        let is_external = matches!(field.value.data, Data::Map(_))
            || self.decoder.flag_of(definition, "external") == Some(true);
        is_external.then_some(&field.place)
    }
}

/// The name with which Compose prefixes containers and the images that it builds.
fn name(decoder: &Decoder, documents: &[Value]) -> String {
    let valid = |name: String| {
        let is_valid = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
        let name = name.to_lowercase().replace(|c| !is_valid(c), "");
        Some(name.trim_start_matches(['-', '_']).to_string()).filter(|name| !name.is_empty())
    };
    let named = documents.iter().rfind(|root| root.get("name").is_some());
    (decoder.values.get(PROJECT_NAME).and_then(valid))
        .or_else(|| valid(decoder.text_of(named?, "name")?))
        .or_else(|| valid(real(&decoder.origin.directory).file_name()?.to_string_lossy().into()))
        .unwrap_or_default()
}
