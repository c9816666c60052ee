//! The variables of Compose files. A plan keeps `${NAME}` and the paths of `env_file`s as [`References`],
//! and their values are read again at the start of each run, so that no result contains them.

mod dotenv;
pub mod interpolate;
pub mod words;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Component, Path, PathBuf};
use std::{env, fs, io, ops};

pub(crate) use dotenv::Assignments;
use dotenv::Layered;
use interpolate::Lookup;
use serde::{Deserialize, Serialize};

use splitbrain_support::document::encoding::decode;

/// Always among [`Origin::fixed`].
pub const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";
/// The limit for a file, and for the values that a file of variables assigns.
const MAX_FILE_MIB: usize = 16;
/// The limit for all expansions of a project together.
const MAX_EXPANDED_MIB: usize = 256;

/// How to complete a Compose service. Its environment, command, user, working directory, health check and
/// bind sources are templates for [`Values::expand`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct References {
    pub origin: Origin,
    /// The variables that had a value when the run was planned.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub variables: BTreeSet<String>,
    /// Later files override earlier ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub env_files: Vec<EnvFile>,
    /// The names in the environment whose template expands to `NAME=VALUE` instead of the value alone.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub assignments: BTreeSet<String>,
    /// The entry point is one string, which is split into arguments after its expansion.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub splits_entrypoint: bool,
    /// The same for the command.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub splits_command: bool,
    /// Secrets and configs without a file: the path in the container, and a template of the content.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, String>,
    /// The modes and owners of the `files` that have other than the default ones.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, InlineFile>,
    /// The paths in the container of its `secrets`, which are mounts or `files`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub secrets: BTreeSet<String>,
}

/// The mode and owner of a secret or config without a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InlineFile {
    pub mode: u32,
    pub uid: u32,
    pub gid: u32,
}

impl Default for InlineFile {
    fn default() -> InlineFile {
        InlineFile { mode: 0o444, uid: 0, gid: 0 }
    }
}

/// Where the variables of a project come from, besides the environment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct Origin {
    /// Where relative paths start.
    pub directory: PathBuf,
    /// `.env` files. Later files override earlier ones, and the environment overrides all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dotenv: Vec<EnvFile>,
    /// The `.env` of the directory that `COMPOSE_FILE` leads to. `dotenv` overrides it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub defaults: Vec<EnvFile>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub includes: Vec<Include>,
    /// Variables that are no secret and must not depend on where a run is repeated.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fixed: Assignments,
}

/// A position in [`Origin::includes`], or `None` for the main project.
pub type Scope = Option<usize>;

/// The variables of an included project. Templates refer to them by [qualified](Values::qualified) names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Include {
    /// The including project, whose variables override these.
    pub outer: Scope,
    pub dotenv: Vec<EnvFile>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EnvFile {
    pub path: PathBuf,
    /// `format: raw`.
    #[serde(default, skip_serializing_if = "ops::Not::not")]
    pub raw: bool,
}

/// The variables of a project. It remembers which were looked up.
#[derive(Default)]
pub struct Values {
    fixed: Assignments,
    of_files: Assignments,
    /// The outer scope and the variables of each of [`Origin::includes`].
    includes: Vec<(Scope, Assignments)>,
    expanded_bytes: Cell<usize>,
    used: RefCell<Assignments>,
    unset: RefCell<BTreeSet<String>>,
}

impl Origin {
    /// # Errors
    /// If a `.env` file cannot be read or parsed.
    pub fn load(&self) -> Result<Values, String> {
        // These files are read before the project has a name, so they do not see `fixed`.
        let mut values = Values::default();
        for files in [&self.dotenv, &self.defaults] {
            let mut assigned = read(files, &Scoped(&values, None))?;
            assigned.append(&mut values.of_files);
            values.of_files = assigned;
        }
        values.fixed = self.fixed.clone();
        self.includes.iter().try_for_each(|include| values.include(include))?;
        Ok(values)
    }
}

impl References {
    /// The values for this run.
    ///
    /// # Errors
    /// If a file is unreadable, or a variable has lost its value: the run would silently test another
    /// configuration.
    pub fn load(&self) -> Result<Values, String> {
        let values = self.origin.load()?;
        let lost = self.variables.iter().filter(|name| values.get(name).is_none());
        match &lost.map(|name| unqualified(name).1).collect::<Vec<_>>()[..] {
            [] => Ok(values),
            lost => Err(format!(
                "the recorded run had a value for {}, which its plan does not store. Set it in the \
                 environment or in .env",
                lost.join(", ")
            )),
        }
    }
}

impl Values {
    /// See [`interpolate::expand`].
    pub fn expand(&self, template: &str) -> Result<String, String> {
        if self.expanded_bytes.get() > MAX_EXPANDED_MIB << 20 && template.contains('$') {
            return Err(format!(
                "the variables expand to more than {MAX_EXPANDED_MIB} MiB in total"
            ));
        }
        let expanded = interpolate::expand(template, self)?;
        self.expanded_bytes.update(|bytes| bytes + expanded.len());
        Ok(expanded)
    }

    /// The variables that a service's `env_file`s assign. They can refer to its expanded `environment`.
    ///
    /// # Errors
    /// The file and the cause, without its content.
    pub fn read(
        &self,
        files: &[EnvFile],
        environment: &Assignments,
    ) -> Result<Assignments, String> {
        read(files, &Layered(self, environment))
    }

    /// The values of a service's `environment`. See [`References::assignments`].
    ///
    /// # Errors
    /// As [`expand`](Self::expand), or if a template no longer assigns its name.
    pub fn environment(
        &self,
        templates: &Assignments,
        assignments: &BTreeSet<String>,
    ) -> Result<Assignments, String> {
        let expand = |(name, template): (&String, &String)| {
            let prefix =
                if assignments.contains(name) { format!("{name}=") } else { String::new() };
            match self.expand(template)?.strip_prefix(&prefix) {
                Some(value) => Ok((name.clone(), value.into())),
                None => {
                    Err(format!("`environment` no longer assigns {name}. Restore its variables"))
                }
            }
        };
        templates.iter().map(expand).collect()
    }

    /// Adds the next of [`Origin::includes`].
    ///
    /// # Errors
    /// As [`read`](Self::read).
    pub fn include(&mut self, include: &Include) -> Result<(), String> {
        let outer = include.outer.filter(|outer| *outer < self.includes.len());
        self.includes.push((outer, read(&include.dotenv, &Scoped(self, outer))?));
        Ok(())
    }

    /// A name such as `INCLUDE0__TAG` for a variable that has a value in `scope` but not in the main project.
    pub fn qualified(&self, name: &str, scope: Scope) -> Option<String> {
        let position = scope?;
        let is_own =
            Scoped(self, None).get(name).is_none() && Scoped(self, scope).get(name).is_some();
        is_own.then(|| format!("INCLUDE{position}__{name}"))
    }

    /// The variables that were found since the last call.
    pub fn take_used(&self) -> Assignments {
        self.used.take()
    }

    /// The variables that expanded to nothing.
    pub fn unset(&self) -> BTreeSet<String> {
        self.unset.borrow().clone()
    }
}

impl Lookup for Values {
    fn get(&self, name: &str) -> Option<String> {
        if let Some(value) = self.fixed.get(name) {
            return Some(value.clone());
        }
        let value = Scoped(self, None).get(name).or_else(|| {
            let (scope, name) = unqualified(name);
            Scoped(self, scope).get(name)
        })?;
        self.used.borrow_mut().insert(name.into(), value.clone());
        Some(value)
    }

    fn note_unset(&self, name: &str) {
        self.unset.borrow_mut().insert(name.into());
    }
}

/// The variables that one project sees. Lookups are not recorded.
struct Scoped<'a>(&'a Values, Scope);

impl Lookup for Scoped<'_> {
    fn get(&self, name: &str) -> Option<String> {
        let Scoped(values, scope) = *self;
        let (overriding, own) = match scope {
            None => {
                (values.fixed.get(name).cloned().or_else(|| env::var(name).ok()), &values.of_files)
            }
            Some(position) => {
                let (outer, own) = values.includes.get(position)?;
                (Scoped(values, *outer).get(name), own)
            }
        };
        overriding.or_else(|| own.get(name).cloned())
    }
}

/// The inverse of [`Values::qualified`].
fn unqualified(name: &str) -> (Scope, &str) {
    let parts = name.strip_prefix("INCLUDE").and_then(|rest| rest.split_once("__"));
    parts
        .and_then(|(position, name)| Some((Some(position.parse().ok()?), name)))
        .unwrap_or((None, name))
}

fn read(files: &[EnvFile], outer: &dyn Lookup) -> Result<Assignments, String> {
    let mut assigned = Assignments::new();
    for EnvFile { path, raw } in files {
        let failed = |why: String| format!("cannot read {}: {why}", path.display());
        let text = read_text(path).map_err(|error| failed(error.to_string()))?;
        match raw {
            true => dotenv::parse_raw(&text, outer, &mut assigned),
            false => dotenv::parse(&text, outer, &mut assigned).map_err(failed)?,
        }
    }
    Ok(assigned)
}

/// A text file in any encoding that [`decode`] knows.
pub fn read_text(path: &Path) -> io::Result<String> {
    let (mut bytes, limit) = (Vec::new(), MAX_FILE_MIB << 20);
    if fs::File::open(path)?.take(limit as u64 + 1).read_to_end(&mut bytes)? > limit {
        return Err(io::Error::other(format!("the file is larger than {MAX_FILE_MIB} MiB")));
    }
    decode(&bytes).map_err(|_| io::Error::other("the file is not valid UTF-8"))
}

/// The absolute form of a path of a Compose file. As in Compose, `..` does not follow symbolic links.
pub fn host_path(directory: &Path, written: &str) -> PathBuf {
    let mut path = PathBuf::new();
    for part in join_or_home(directory, written).components() {
        match part {
            Component::ParentDir if path.is_absolute() => _ = path.pop(),
            _ => path.push(part),
        }
    }
    path
}

/// A path that starts in `directory`, or with `~`.
pub fn join_or_home(directory: &Path, written: &str) -> PathBuf {
    let in_home = Path::new(written).strip_prefix("~").ok().zip(env::var_os("HOME"));
    let path = in_home.map_or(directory.join(written), |(rest, home)| Path::new(&home).join(rest));
    path.components().collect()
}
