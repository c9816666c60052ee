//! What a bundle needs but does not contain, and so its recipient must supply.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fmt, fs};

use anyhow::{Error, Result};
use splitbrain_containers::variables::{Origin, host_path};
use splitbrain_drivers::password;
use splitbrain_install as install;
use splitbrain_sandbox::image::spec::{ContainerSpec, ImageSource, MountSource};
use splitbrain_spec::RunSpec;
use splitbrain_support::secrets::is_secret_name;
use splitbrain_support::text;

use super::encoding::{Encoding, decode};
use super::files::{File, Files, Root, mode_of};
use super::host_paths::is_of_host;
use super::redact::{PLACEHOLDER, Redactor};

/// A longer file that is left out is data or an image, and is not searched for secrets.
const LONGEST_SEARCHED: u64 = 1 << 20;

/// A label and a description.
type Row = (&'static str, String);

#[derive(Default)]
pub struct Prerequisites {
    /// The user's files and directories that are left out.
    paths: Vec<(Root, Row)>,
    /// The variables that must have the value which replaces a secret in the files.
    pub(super) redacted_variables: Vec<String>,
    /// The same for files that are left out, as the recipient must supply them. They may have other secrets.
    pub(super) redacted_files: Files,
    /// Everything but the paths.
    rows: BTreeSet<Row>,
}

impl Prerequisites {
    pub fn is_empty(&self) -> bool {
        self.paths.is_empty() && self.rows.is_empty()
    }

    /// The paths that verification links to.
    pub(super) fn links(&self) -> impl Iterator<Item = &Root> {
        self.paths.iter().map(|(root, _)| root)
    }

    /// The text files among them, by their path in the bundle.
    pub(super) fn texts(&self) -> impl Iterator<Item = (PathBuf, String)> {
        self.links().filter_map(|link| Some((link.to.clone(), read_text(&link.from)?.0)))
    }

    /// Add a directory before anything in it.
    pub(super) fn add_path(&mut self, path: Root) {
        if !self.links().any(|link| path.to.starts_with(&link.to)) {
            let label = if path.from.is_dir() { "directory" } else { "file" };
            let row = (label, path.to.display().to_string());
            self.paths.push((path, row));
        }
    }

    /// A file that only its owner may read.
    pub(super) fn add_private_file(&mut self, file: Root) {
        self.paths.retain(|(path, _)| path.to != file.to);
        if !self.links().any(|link| file.to.starts_with(&link.to)) {
            let row = ("file", format!("{} (only its owner may read it)", file.to.display()));
            self.paths.push((file, row));
        }
    }

    /// Gives each of the user's own builds in the text after `@` a directory in the bundle.
    pub(super) fn name_builds(&mut self, selectors: &str, name: &str, of: &str) -> String {
        let portable = |(index, selector): (usize, &str)| {
            if !Path::new(selector).is_absolute() {
                return selector.to_string();
            }
            let directory = format!("{name}-{}", index + 1);
            let server = if index == 0 { "server" } else { "upgraded server" };
            let row = ("build", format!("./{directory}, with the {server} of {of}"));
            self.paths.push((Root { from: selector.into(), to: directory.clone().into() }, row));
            format!("./{directory}")
        };
        Vec::from_iter(selectors.split(',').enumerate().map(portable)).join(",")
    }

    /// Removes the builds in this directory, which is a real path, and returns them.
    pub(super) fn take_builds(&mut self, directory: &Path) -> Vec<Root> {
        let is_there = |it: &Root| it.from.canonicalize().is_ok_and(|it| it == directory);
        self.paths.extract_if(.., |(root, _)| is_there(root)).map(|(root, _)| root).collect()
    }

    /// Adds the variables of the driver's login. Call it last: a variable or a file that shares a replaced
    /// secret with the bundle must have the placeholder too.
    pub(super) fn add_secrets(&mut self, plan: &RunSpec, redactor: &Redactor) {
        let login = &plan.target.driver_config;
        let of_login = password::variables(login);
        self.rows.extend(of_login.iter().map(|&name| ("variable", name.to_string())));
        for (name, value) in env::vars_os() {
            let name = name.to_string_lossy().into_owned();
            let is_password = is_secret_name(&name)
                || of_login.contains(&name.as_str()) && login["user"]["env"] != name;
            if is_password && redactor.has_replaced(&value.to_string_lossy()) {
                self.rows.remove(&("variable", name.clone()));
                self.rows.insert(("variable", format!("{name}={PLACEHOLDER}")));
                self.redacted_variables.push(name);
            }
        }
        for (link, (_, description)) in &mut self.paths {
            let Some((original, encoding)) = read_text(&link.from) else { continue };
            let redacted = redactor.prerequisite(&link.to, &original);
            if redacted != original {
                *description += &format!(", with the password `{PLACEHOLDER}`");
                let file = File { content: encoding.encode(&redacted), mode: mode_of(&link.from) };
                self.redacted_files.by_path.insert(link.to.clone(), file);
            }
        }
    }

    /// The first word of a command, unless it is a file of the bundle.
    pub(super) fn add_program(&mut self, program: &str) {
        if !program.contains('/') || program.starts_with('/') {
            self.rows.insert(("program", program.into()));
        }
    }

    /// The registry clients, images and variables of the target. Add the paths first.
    pub(super) fn add_target(&mut self, plan: &RunSpec) {
        self.rows
            .extend(plan.workload.needs().disk.then(|| ("device", "/dev/fuse, writable".into())));
        for build in &plan.target.versions.builds {
            self.rows.extend(build.release.as_ref().map(|source| {
                let client = install::client_of(source.registry).program;
                ("program", format!("{client}, to install {build}"))
            }));
        }
        for ContainerSpec { image, references, .. } in containers(plan) {
            if let ImageSource::Engine(name) = &image.source {
                let id = image.digest.as_ref().map(|id| format!(" ({id})")).unwrap_or_default();
                let how = match image.build_command {
                    Some(_) => "was built locally: load it from the reporter's `docker save`",
                    None => "in Docker or Podman",
                };
                self.rows.insert(("image", format!("{name}{id} {how}")));
            }
            let Some(references) = references else { continue };
            let lacks_file = dotenv_files(&references.origin)
                .any(|file| self.links().any(|link| file.starts_with(&link.from)));
            let exported = env::vars_os().filter_map(|(name, _)| name.into_string().ok());
            let exported = exported
                .filter(|name| name.starts_with("COMPOSE_") || references.variables.contains(name));
            let names = references.variables.iter().filter(|_| lacks_file).cloned().chain(exported);
            self.rows.extend(names.map(|name| ("variable", name)));
        }
    }
}

/// A line for each.
impl fmt::Display for Prerequisites {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows = BTreeSet::from_iter(self.paths.iter().map(|(_, row)| row).chain(&self.rows));
        rows.into_iter().try_for_each(|(label, it)| writeln!(f, "{label:12}{}", text::plain(it)))
    }
}

pub(super) fn containers(plan: &RunSpec) -> impl Iterator<Item = &ContainerSpec> {
    plan.target.nodes.all().iter().filter_map(|node| node.site.container())
}

pub(super) fn read_text(path: &Path) -> Option<(String, Encoding)> {
    let is_small = path.metadata().is_ok_and(|it| it.is_file() && it.len() <= LONGEST_SEARCHED);
    if is_small { decode(&fs::read(path).ok()?) } else { None }
}

fn dotenv_files(origin: &Origin) -> impl Iterator<Item = PathBuf> {
    let included = origin.includes.iter().flat_map(|include| &include.dotenv);
    origin.dotenv.iter().chain(&origin.defaults).chain(included).map(|file| file.path.clone())
}

/// The user's files and directories that containers read: images, bind mounts and files of variables.
pub(super) fn container_inputs(plan: &RunSpec) -> Result<BTreeSet<PathBuf>> {
    let mut paths = BTreeSet::new();
    for ContainerSpec { image, mounts, references, .. } in containers(plan) {
        if let ImageSource::File { path, .. } = &image.source {
            paths.insert(path.clone());
        }
        let mounted = mounts.iter().filter_map(|mount| match &mount.source {
            MountSource::Bind(path) => Some(path.clone()),
            _ => None,
        });
        let Some(references) = references else {
            paths.extend(mounted);
            continue;
        };
        let values = references.load().map_err(Error::msg)?;
        for template in mounted {
            let written = values.expand(&template.to_string_lossy()).map_err(Error::msg)?;
            paths.insert(host_path(&references.origin.directory, &written));
        }
        paths.extend(dotenv_files(&references.origin));
        paths.extend(references.env_files.iter().map(|file| file.path.clone()));
    }
    paths.retain(|path| path.exists() && is_of_host(path));
    Ok(paths)
}
