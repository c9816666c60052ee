//! A Compose project: its merged files, its name, its variables and the projects that it includes.

use std::path::{self, Path, PathBuf};
use std::sync::Arc;
use std::{env, slice};

use super::decoder::{Decoder, Warnings};
use super::files::{self, DEEPEST};
use super::merge::{merge, remove_reset};
use super::tree::{Data, Field, Value};
use crate::document::source::{Place, Source};
use crate::plan::yaml::fields::Reader;
use crate::support::names::instead_of;
use crate::variables::interpolate::Lookup;
use crate::variables::{EnvFile, Origin, Values};

const SECTIONS: [&str; 9] = [
    "version", "name", "include", "services", "networks", "volumes", "secrets", "configs", "models",
];

const NAME: &str = "COMPOSE_PROJECT_NAME";

pub struct Project<'a> {
    pub decoder: Decoder<'a>,
    pub root: Value,
    pub name: String,
    pub files: Vec<PathBuf>,
}

/// The files of a project, and where the user named them.
pub struct Request {
    pub files: Vec<PathBuf>,
    /// The text of the first file, if it has been read. A pipe can be read only once.
    pub first: Option<Arc<Source>>,
    /// In place of the `.env` next to the first file.
    pub env_files: Vec<PathBuf>,
    pub place: Place,
}

impl<'a> Project<'a> {
    /// The project, then those that it includes.
    pub fn load(reader: &'a Reader, warnings: &'a Warnings, request: Request) -> Vec<Project<'a>> {
        let (origin, values) = (Origin::default(), Values::default());
        let outside = Decoder { reader, warnings, origin, values };
        Project::open(&outside, request, None).map_or(Vec::new(), |it| it.with_included(0))
    }

    /// An included project has the name of the `outer` one, whose variables override its own.
    fn open(outer: &Decoder<'a>, request: Request, directory: Option<PathBuf>) -> Option<Self> {
        let Request { files, mut first, mut env_files, place } = request;
        let directory =
            directory.or(path::absolute(files.first()?).ok()?.parent().map(Into::into))?;
        if env_files.is_empty() {
            env_files.extend(Some(directory.join(".env")).filter(|path| path.is_file()));
        }
        let own = env_files.into_iter().map(|path| EnvFile { path, raw: false });
        let mut fixed = outer.origin.fixed.clone();
        fixed.extend(env::current_dir().map(|it| ("PWD".into(), it.to_string_lossy().into())));
        let dotenv = own.chain(outer.origin.dotenv.clone()).collect();
        let origin = Origin { directory, dotenv, fixed };
        let load = |origin: &Origin| {
            origin.load().map_or_else(|why| outer.reject(&place, why, "`NAME=VALUE` lines"), Some)
        };
        let mut decoder = Decoder { values: load(&origin)?, origin, ..*outer };

        let trees = files.iter().map(|path| {
            let source = first.take().or_else(|| files::source(&decoder, path, &place))?;
            files::tree(&decoder, &source, &decoder.origin.directory)
        });
        let trees: Vec<Option<Value>> = trees.collect();
        let mut trees = trees.into_iter().collect::<Option<Vec<Value>>>()?.into_iter();
        let mut root = trees.next()?;
        trees.for_each(|later| merge(&mut root, later));
        remove_reset(&mut root);
        decoder.allow_keys(&root, "a Compose file", &SECTIONS);

        let name = name(&decoder, &root);
        decoder.origin.fixed.insert(NAME.into(), name.clone());
        decoder.values = load(&decoder.origin)?;
        let files = files.iter().filter_map(|file| path::absolute(file).ok()).collect();
        Some(Project { decoder, root, name, files })
    }

    fn with_included(self, depth: usize) -> Vec<Project<'a>> {
        let items = self.decoder.items_of(&self.root, "include");
        let included = items.iter().filter_map(|item| self.include(item, depth));
        let included: Vec<Project> = included.flat_map(|it| it.with_included(depth + 1)).collect();
        [self].into_iter().chain(included).collect()
    }

    fn include(&self, item: &Value, depth: usize) -> Option<Project<'a>> {
        let decoder = &self.decoder;
        let paths = |value: &Value| -> Option<Vec<PathBuf>> {
            let items = match &value.data {
                Data::List(items) => items,
                _ => slice::from_ref(value),
            };
            items.iter().map(|item| decoder.path(item, "a path of `include`")).collect()
        };
        let files = paths(item.get("path").unwrap_or(item))?;
        if depth == DEEPEST || files.iter().any(|file| self.files.contains(file)) {
            return decoder.reject(
                &item.place,
                "`include` forms a cycle",
                "remove one of its steps",
            );
        }
        let env_files = item.get("env_file").and_then(paths).unwrap_or_default();
        let directory = item.get("project_directory").and_then(paths).and_then(|mut it| it.pop());
        let request = Request { files, first: None, env_files, place: item.place.clone() };
        Project::open(decoder, request, directory)
    }

    pub fn services(&self) -> impl Iterator<Item = &Field> {
        let all = self.decoder.fields_of(&self.root, "services").iter();
        all.filter(|service| !service.key.starts_with("x-"))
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
fn name(decoder: &Decoder, root: &Value) -> String {
    let of_directory = || {
        let directory: &Path = &decoder.origin.directory;
        let directory = directory.canonicalize().unwrap_or(directory.into());
        directory.file_name().unwrap_or_default().to_string_lossy().into_owned()
    };
    let given = decoder.values.get(NAME).filter(|name| !name.is_empty());
    let name = given.or_else(|| decoder.text_of(root, "name")).unwrap_or_else(of_directory);
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    name.to_lowercase().replace(|c| !is_valid(c), "").trim_start_matches(['-', '_']).into()
}
