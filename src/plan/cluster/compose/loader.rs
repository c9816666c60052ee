//! Builds one model from the files of a project, in the order of compose-go's `loader`: each document
//! imports its `include`s, resolves its `extends`, and is merged into the earlier documents.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::{mem, slice};

use splitbrain_containers::variables::{EnvFile, Include, Scope, interpolate, read_text};
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::names::instead_of;

use super::decoder::Decoder;
use super::files::{absolute, default_env_file, parent, real};
use super::merge::{Resets, deduplicate, merge};
use super::normalise::normalise;
use super::tree::{Data, Field, Form, Value};
use super::yaml::{self, Budget, MAX_DEPTH};

/// The sections that `include` imports.
const RESOURCES: [&str; 6] = ["services", "networks", "volumes", "secrets", "configs", "models"];
/// A file counts each time that it is included.
const MAX_INCLUDES: usize = 1000;

pub struct Loader<'a> {
    pub decoder: Decoder<'a>,
    /// Every file that was read, as an absolute path.
    pub files: Vec<PathBuf>,
    budget: Budget,
    includes: usize,
    /// The files whose `include` is being resolved, outermost first.
    including: Vec<PathBuf>,
    /// The files that `extends` has named.
    bases: HashMap<(PathBuf, Scope), Rc<Document>>,
}

struct Document {
    /// Its file, without symbolic links.
    path: PathBuf,
    root: Value,
    resets: Resets,
    scope: Scope,
}

impl<'a> Loader<'a> {
    pub fn new(decoder: Decoder<'a>) -> Self {
        let (files, budget, includes, including, bases) = Default::default();
        Loader { decoder, files, budget, includes, including, bases }
    }

    /// The documents of the files that are named `at`. Their relative paths start in `directory`.
    pub fn parse(&mut self, files: &[PathBuf], directory: &Path, at: &Place) -> Option<Vec<Value>> {
        let parse = |path: &PathBuf| {
            let source = self.source(path, at).filter(|_| !self.budget.is_spent())?;
            let parsed = yaml::parse(&source, directory, &mut self.budget);
            parsed.map_err(|mistake| self.decoder.reader.note(*mistake)).ok()
        };
        let parsed: Vec<Option<Vec<Value>>> = files.iter().map(parse).collect();
        Some(parsed.into_iter().collect::<Option<Vec<_>>>()?.into_iter().flatten().collect())
    }

    fn source(&mut self, path: &Path, at: &Place) -> Option<Arc<Source>> {
        if !self.files.contains(&absolute(path)) {
            self.files.push(absolute(path));
        }
        // The target may be a pipe, which can be read only once.
        let target = &self.decoder.reader.source;
        if Path::new(&target.name) == path {
            return Some(target.clone());
        }
        match read_text(path) {
            Ok(text) => Some(Source::new(path.to_string_lossy(), text)),
            Err(error) => {
                let message = format!("cannot read {}: {error}", path.display());
                self.decoder.reject(at, message, "the path of a local Compose file")
            }
        }
    }

    /// Merges the documents of a project. `None` if an `include` fails, since further errors would follow
    /// from that.
    pub fn model(&mut self, documents: Vec<Value>, scope: Scope, at: &Place) -> Option<Value> {
        let mut model = self.empty(at);
        let sections = [&["version", "name", "include"], &RESOURCES[..]].concat();
        for root in documents {
            self.decoder.allow_keys(&root, "a Compose file", &sections);
            let mut document = self.document(root, scope);
            self.including.push(document.path.clone());
            let imported = self.import(&mut document);
            self.including.pop();
            imported?;
            self.extend_services(&mut document);
            document.resets.apply(&mut model, &[]);
            merge(&mut model, document.root, &[]);
            deduplicate(&mut model, &self.decoder);
        }
        self.qualify_names(&mut model, scope);
        Some(model).filter(|_| !self.budget.is_spent())
    }

    fn empty(&self, at: &Place) -> Value {
        let directory = self.decoder.origin.directory.as_path().into();
        Value { place: at.clone(), directory, form: Form::Ordinary, data: Data::Map(Vec::new()) }
    }

    fn document(&self, mut root: Value, scope: Scope) -> Document {
        let resets = Resets::take(&mut root);
        self.qualify(&mut root, scope);
        normalise(&mut root, &self.decoder.values);
        Document { path: real(root.place.source.name.as_ref()), root, resets, scope }
    }

    /// Binds references to the `.env` of an included project, so that they keep their values when merged.
    fn qualify(&self, value: &mut Value, scope: Scope) {
        match &mut value.data {
            Data::Null => {}
            Data::Scalar(text) => {
                *text =
                    interpolate::rename(text, |name| self.decoder.values.qualified(name, scope));
            }
            Data::List(items) => items.iter_mut().for_each(|item| self.qualify(item, scope)),
            Data::Map(fields) => {
                fields.iter_mut().for_each(|it| self.qualify(&mut it.value, scope))
            }
        }
    }

    /// The same for variables that are named without a `$`.
    fn qualify_names(&self, model: &mut Value, scope: Scope) {
        let qualified = |name: &str| self.decoder.values.qualified(name, scope);
        let environments = model.values_mut("services").filter_map(|it| it.get_mut("environment"));
        for field in environments.filter(|it| it.form == Form::Pairs).flat_map(Value::fields_mut) {
            if let (Data::Null, Some(name)) = (&field.value.data, qualified(&field.key)) {
                field.value.data = Data::Scalar(format!("${{{name}}}"));
            }
        }
        for section in ["secrets", "configs"] {
            for variable in model.values_mut(section).filter_map(|it| it.get_mut("environment")) {
                if let Some(name) = variable.scalar().and_then(qualified) {
                    variable.data = Data::Scalar(name);
                }
            }
        }
    }

    /// Adds the resources of its `include`s. The document overrides them, and earlier ones override later ones.
    fn import(&mut self, document: &mut Document) -> Option<()> {
        let items = self.decoder.items_of(&document.root, "include");
        let models: Vec<_> = items.iter().map(|item| self.include(item, document.scope)).collect();
        for model in models {
            let model = model?;
            for section in RESOURCES {
                for imported in self.decoder.fields_of(&model, section) {
                    document.import(section, imported.clone());
                }
            }
        }
        Some(())
    }

    fn include(&mut self, item: &Value, outer: Scope) -> Option<Value> {
        self.includes += 1;
        if self.includes > MAX_INCLUDES + 1 {
            return None;
        }
        if self.includes > MAX_INCLUDES || self.including.len() > MAX_DEPTH {
            let accepted = format!("at most {MAX_INCLUDES} in total, in {MAX_DEPTH} levels");
            return self.decoder.reject(
                &item.place,
                "the project has too many `include`s",
                accepted,
            );
        }
        if item.is_map() {
            let known = ["path", "env_file", "project_directory"];
            self.decoder.allow_keys(item, "an item of `include`", &known);
        }
        let files = self.paths(item.get("path").or(Some(item)))?;
        let position = |file: &PathBuf| self.including.iter().position(|open| *open == real(file));
        if let Some(start) = files.iter().find_map(position) {
            let project = real(&self.decoder.origin.directory);
            let name = |it: &PathBuf| it.strip_prefix(&project).unwrap_or(it).display().to_string();
            let steps = self.including[start..].iter().map(name).collect();
            // Files that include each other have many cycles, and one is enough.
            self.includes = MAX_INCLUDES + 1;
            return self.reject_cycle("include", steps, &item.place);
        }
        let Some(first) = files.first() else { return Some(self.empty(&item.place)) };
        let directory =
            self.paths(item.get("project_directory"))?.pop().unwrap_or(parent(first).into());
        let dotenv = match self.paths(item.get("env_file"))? {
            paths if paths.is_empty() => default_env_file(&directory),
            paths => paths.into_iter().map(|path| EnvFile { path, raw: false }).collect(),
        };
        let scope = self.scope(Include { outer, dotenv }, &item.place)?;
        let documents = self.parse(&files, &directory, &item.place)?;
        self.model(documents, scope, &item.place)
    }

    /// No path, one, or a list of them.
    fn paths(&self, value: Option<&Value>) -> Option<Vec<PathBuf>> {
        let items = match value {
            Some(Value { data: Data::List(items), .. }) => items,
            Some(value) => slice::from_ref(value),
            None => &[],
        };
        items.iter().map(|item| self.decoder.path(item, "a path of `include`")).collect()
    }

    fn scope(&mut self, include: Include, at: &Place) -> Option<Scope> {
        let Decoder { origin, values, .. } = &mut self.decoder;
        if include.dotenv.is_empty() || include.dotenv == origin.dotenv {
            return Some(include.outer);
        }
        if let Some(known) = origin.includes.iter().position(|known| *known == include) {
            return Some(Some(known));
        }
        if let Err(why) = values.include(&include) {
            return self.decoder.reject(at, why, "`NAME=VALUE` lines");
        }
        origin.includes.push(include);
        Some(Some(origin.includes.len() - 1))
    }

    /// A service whose `extends` cannot be resolved keeps that key.
    fn extend_services(&mut self, document: &mut Document) {
        let services = self.decoder.fields_of(&document.root, "services").iter();
        let extended: Vec<_> = services.map(|it| self.extended(document, it, Vec::new())).collect();
        for (service, extended) in document.root.values_mut("services").zip(extended) {
            if let Some(extended) = extended {
                service.data = extended.data;
            }
        }
    }

    /// A service, merged into the one that it `extends`. `chain` has the services that extend it.
    fn extended(
        &mut self,
        document: &Document,
        service: &Field,
        mut chain: Vec<(PathBuf, String)>,
    ) -> Option<Value> {
        if self.budget.is_spent() {
            return None;
        }
        let spent = self.budget.spend(service.value.size(), &service.place);
        spent.map_err(|mistake| self.decoder.reader.note(*mistake)).ok()?;
        let Some(extends) = service.value.get("extends") else {
            return Some(service.value.clone());
        };
        let step = (document.path.clone(), service.key.clone());
        if let Some(start) = chain.iter().position(|earlier| *earlier == step) {
            let steps = chain.drain(start..).map(|(_, name)| name).collect();
            return self.reject_cycle("extends", steps, &extends.place);
        }
        if chain.len() == MAX_DEPTH {
            let accepted = format!("at most {MAX_DEPTH} steps");
            return self.decoder.reject(
                &extends.place,
                "the chain of `extends` is too long",
                accepted,
            );
        }
        chain.push(step);

        let name =
            self.decoder.text(extends.get("service").unwrap_or(extends), "`extends.service`")?;
        let other = match extends.get("file") {
            Some(file) => Some(self.base_file(file, document.scope)?),
            None => None,
        };
        let other = other.as_deref().unwrap_or(document);
        let services = self.decoder.fields_of(&other.root, "services");
        let Some(base) = services.iter().find(|service| service.key == name) else {
            let accepted = instead_of(&name, services.iter().map(|service| service.key.as_str()));
            return self.decoder.reject(
                &extends.place,
                format!("unknown service `{name}`"),
                accepted,
            );
        };
        let (mut merged, path) = (self.extended(other, base, chain)?, ["services", &service.key]);
        document.resets.apply(&mut merged, &path);
        merge(&mut merged, service.value.clone(), &path);
        merged.remove("extends");
        Some(merged)
    }

    /// The file of `extends.file`, with its documents merged. Its `include` does not count.
    fn base_file(&mut self, file: &Value, scope: Scope) -> Option<Rc<Document>> {
        let path = self.decoder.path(file, "`extends.file`")?;
        if let Some(known) = self.bases.get(&(path.clone(), scope)) {
            return Some(known.clone());
        }
        let mut merged = self.document(self.empty(&file.place), scope);
        for root in self.parse(slice::from_ref(&path), parent(&path), &file.place)? {
            let later = self.document(root, scope);
            later.resets.apply(&mut merged.root, &[]);
            merge(&mut merged.root, later.root, &[]);
            deduplicate(&mut merged.root, &self.decoder);
            merged = Document { root: merged.root, ..later };
        }
        Some(self.bases.entry((path, scope)).or_insert(Rc::new(merged)).clone())
    }

    fn reject_cycle<T>(&self, key: &str, steps: Vec<String>, at: &Place) -> Option<T> {
        let message = format!("`{key}` forms a cycle: {} -> {}", steps.join(" -> "), steps[0]);
        self.decoder.reject(at, message, "remove one of its steps")
    }
}

impl Document {
    fn import(&mut self, section: &str, mut imported: Field) {
        let empty = Field::new(section, self.root.with(Data::Null));
        let Some(resources) = self.root.or_insert(empty) else { return };
        if matches!(resources.data, Data::Null) {
            resources.data = Data::Map(Vec::new());
        }
        if let Some(own) = resources.get_mut(&imported.key) {
            let path = [section, &imported.key];
            self.resets.apply(&mut imported.value, &path);
            let later = mem::replace(own, imported.value);
            merge(own, later, &path);
        } else {
            resources.or_insert(imported);
        }
    }
}
