//! The variables of Compose files. A plan keeps `${NAME}` and the paths of `env_file`s as [`References`],
//! and their values are read again at the start of each run, so that no result contains them.

mod dotenv;
pub(crate) mod interpolate;
pub(crate) mod words;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{env, fs, io, ops};

use serde::{Deserialize, Serialize};

use crate::document::encoding::decode;
pub(crate) use dotenv::Assignments;
use interpolate::Lookup;

/// How to complete a Compose service. Its environment, command, user, working directory, health check and
/// bind sources are templates for [`Values::expand`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct References {
    pub origin: Origin,
    /// The variables that had a value when the run was planned.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub variables: BTreeSet<String>,
    /// Later files override earlier ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub env_files: Vec<EnvFile>,
    /// The entry point is one string, which is split into arguments after its expansion.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub splits_entrypoint: bool,
    /// The same for the command.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub splits_command: bool,
    /// Secrets and configs without a file: the path in the container, and a template of the content.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, String>,
    /// The paths in the container of its `secrets`, which are mounts or `files`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub secrets: BTreeSet<String>,
}

/// Where the variables of a project come from, besides the environment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct Origin {
    /// Where relative paths start.
    pub directory: PathBuf,
    /// `.env` files. Later files override earlier ones, and the environment overrides all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dotenv: Vec<EnvFile>,
    /// Variables that are no secret and must not depend on where a run is repeated.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fixed: Assignments,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EnvFile {
    pub path: PathBuf,
    /// `format: raw`.
    #[serde(default, skip_serializing_if = "ops::Not::not")]
    pub raw: bool,
}

/// The variables of a project. It remembers which were looked up.
#[derive(Default)]
pub(crate) struct Values {
    fixed: Assignments,
    of_files: Assignments,
    used: RefCell<Assignments>,
    unset: RefCell<BTreeSet<String>>,
}

impl Origin {
    /// # Errors
    /// If a `.env` file cannot be read or parsed.
    pub fn load(&self) -> Result<Values, String> {
        let of_files = Values::default().read(&self.dotenv)?;
        Ok(Values { fixed: self.fixed.clone(), of_files, ..Values::default() })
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
        match &lost.map(String::as_str).collect::<Vec<_>>()[..] {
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
        interpolate::expand(template, self)
    }

    /// The variables that the files assign.
    ///
    /// # Errors
    /// The file and the cause, without its content.
    pub fn read(&self, files: &[EnvFile]) -> Result<Assignments, String> {
        let mut assigned = Assignments::new();
        for EnvFile { path, raw } in files {
            let failed = |why: String| format!("cannot read {}: {why}", path.display());
            let text = read_text(path).map_err(|error| failed(error.to_string()))?;
            match raw {
                true => dotenv::parse_raw(&text, self, &mut assigned),
                false => dotenv::parse(&text, self, &mut assigned).map_err(failed)?,
            }
        }
        Ok(assigned)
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
        let value = env::var(name).ok().or_else(|| self.of_files.get(name).cloned())?;
        self.used.borrow_mut().insert(name.into(), value.clone());
        Some(value)
    }

    fn note_unset(&self, name: &str) {
        self.unset.borrow_mut().insert(name.into());
    }
}

/// A text file in any encoding that [`decode`] knows.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    decode(&fs::read(path)?).map_err(|_| io::Error::other("the file is not valid UTF-8"))
}

/// The absolute form of a path of a Compose file, which may start with `~`.
pub(crate) fn host_path(directory: &Path, written: &str) -> PathBuf {
    let in_home = Path::new(written).strip_prefix("~").ok().zip(env::var_os("HOME"));
    let path = in_home.map_or(directory.join(written), |(rest, home)| Path::new(&home).join(rest));
    path.components().collect()
}
