//! Selects the Compose files and `.env` files of a project, as `docker compose` does.

use std::env;
use std::path::{self, Path, PathBuf};

use splitbrain_containers::variables::interpolate::Lookup;
use splitbrain_containers::variables::{EnvFile, Origin};

use super::decoder::Warnings;

/// The names that `docker compose` looks for, in its order.
pub const DEFAULT_NAMES: [&str; 4] =
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/// The variable that lists the files of a project.
pub const FILE_VARIABLE: &str = "COMPOSE_FILE";

/// How the user named a project.
pub enum Selection {
    /// A directory, or a file with a default name, stands for what `docker compose` reads in that
    /// directory. Any other file is read alone.
    Path(PathBuf),
    /// Exactly these files, as with `-f`.
    Files(Vec<PathBuf>),
}

impl Selection {
    /// The files, and the origin of their variables. Any `env_files` replace `.env`.
    ///
    /// # Errors
    /// If there is no Compose file, or a file of variables is invalid.
    pub fn resolve(
        &self,
        env_files: &[PathBuf],
        warnings: &Warnings,
    ) -> Result<(Vec<PathBuf>, Origin), String> {
        let start = match self {
            Selection::Path(path) if path.is_dir() => path,
            Selection::Path(file) => parent(file),
            Selection::Files(files) => parent(files.first().ok_or("the list of files is empty")?),
        };
        let mut origin = origin(start, env_files);
        let listed = listed_files(start, &origin)?;
        let is_among =
            |files: &[PathBuf], file: &Path| files.iter().any(|it| real(it) == real(file));
        let files = match self {
            Selection::Files(files) => files.clone(),
            Selection::Path(path) if path.is_dir() && !listed.is_empty() => listed.clone(),
            Selection::Path(path) if path.is_dir() => {
                let missing = || format!("{} has no Compose file", path.display());
                with_override(&default_file(path).ok_or_else(missing)?)
            }
            Selection::Path(file) if !has_default_name(file) => vec![file.clone()],
            Selection::Path(file) if is_among(&listed, file) => listed.clone(),
            Selection::Path(file) => with_override(file),
        };
        for file in listed.iter().filter(|file| !is_among(&files, file)) {
            let difference = "COMPOSE_FILE is ignored, because the target names other files than";
            warnings.add(difference, &file.to_string_lossy());
        }
        origin.directory = absolute(parent(&files[0]));
        if chosen_env_files(start, env_files).is_none() && real(&origin.directory) != real(start) {
            origin.defaults = default_env_file(&origin.directory);
        }
        Ok((files, origin))
    }
}

/// The Compose file of a directory.
pub fn default_file(directory: &Path) -> Option<PathBuf> {
    DEFAULT_NAMES.iter().map(|name| directory.join(name)).find(|path| path.is_file())
}

pub fn has_default_name(file: &Path) -> bool {
    DEFAULT_NAMES.iter().any(|name| file.ends_with(name))
}

/// Whether it is a directory for which the environment or `.env` sets [`FILE_VARIABLE`].
pub fn has_listed_files(path: &Path) -> bool {
    path.is_dir() && listed_files(path, &origin(path, &[])).is_ok_and(|files| !files.is_empty())
}

/// The `.env` of a directory, if it has one.
pub fn default_env_file(directory: &Path) -> Vec<EnvFile> {
    let path = absolute(&directory.join(".env"));
    Vec::from_iter(path.is_file().then_some(EnvFile { path, raw: false }))
}

pub fn parent(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

pub fn absolute(path: &Path) -> PathBuf {
    path::absolute(Path::new(".").join(path)).map_or(path.into(), |it| it.components().collect())
}

/// The path without symbolic links, if it exists.
pub fn real(path: &Path) -> PathBuf {
    let path = absolute(path);
    path.canonicalize().unwrap_or(path)
}

fn with_override(file: &Path) -> Vec<PathBuf> {
    let names = ["compose", "docker-compose"]
        .into_iter()
        .flat_map(|stem| ["yml", "yaml"].map(|end| format!("{stem}.override.{end}")));
    let found = names.map(|name| file.with_file_name(name)).find(|it| it.is_file());
    [file.to_path_buf()].into_iter().chain(found).collect()
}

fn origin(directory: &Path, env_files: &[PathBuf]) -> Origin {
    let dotenv = match chosen_env_files(directory, env_files) {
        Some(paths) => paths.iter().map(|it| EnvFile { path: absolute(it), raw: false }).collect(),
        None => default_env_file(directory),
    };
    let current = env::current_dir().map(|it| ("PWD".into(), it.to_string_lossy().into()));
    Origin { dotenv, fixed: current.into_iter().collect(), ..Origin::default() }
}

/// The files that the target or the environment chooses in place of `.env`.
fn chosen_env_files(directory: &Path, of_target: &[PathBuf]) -> Option<Vec<PathBuf>> {
    let variable = |name| env::var(name).unwrap_or_default();
    let files = match of_target {
        [] => split_paths(directory, &variable("COMPOSE_ENV_FILES"), ","),
        _ => of_target.to_vec(),
    };
    let is_disabled =
        ["1", "t", "true"].contains(&&*variable("COMPOSE_DISABLE_ENV_FILE").to_lowercase());
    (is_disabled || !files.is_empty()).then_some(files)
}

fn listed_files(directory: &Path, origin: &Origin) -> Result<Vec<PathBuf>, String> {
    let values = origin.load()?;
    let separator = values.get("COMPOSE_PATH_SEPARATOR").filter(|it| !it.is_empty());
    let list = values.get(FILE_VARIABLE).unwrap_or_default();
    Ok(split_paths(directory, &list, separator.as_deref().unwrap_or(":")))
}

fn split_paths(directory: &Path, list: &str, separator: &str) -> Vec<PathBuf> {
    list.split(separator).filter(|path| !path.is_empty()).map(|path| directory.join(path)).collect()
}
