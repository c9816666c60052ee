//! Resolves the text after `@` to exact versions.

use std::ops::Range;
use std::path::{Path, PathBuf};

use splitbrain_install as install;
use splitbrain_sandbox::HostPath;
use splitbrain_spec::cluster::versions::{Build, ReleaseSource, Version};
use splitbrain_spec::{Need, Origin};
use splitbrain_targets::tools;

use super::{VersionsSection, prelude};
use crate::cluster::attached::at_home;
use crate::cluster::recipe::Recipe;
use crate::yaml::fields::Reader;

/// Where source trees and unpacked archives have the server.
const SUBDIRECTORIES: [&str; 6] = ["", "bin", "sbin", "src", "lib", "libs"];
const FORMS: &str = "use a version such as `@8.8.0`, a series such as `@8`, `@latest`, a directory \
                     such as `@./build`, or `@OLD,NEW` for an upgrade";

struct Rejection {
    message: String,
    advice: String,
}

fn reject<T>(message: impl Into<String>, advice: impl Into<String>) -> Result<T, Rejection> {
    Err(Rejection { message: message.into(), advice: advice.into() })
}

/// The directory that a selector names. A shell does not expand `~` after `@`.
fn as_path(selector: &str) -> Option<PathBuf> {
    (selector.starts_with('.') || selector.contains('/')).then(|| at_home(selector))
}

/// Makes the directories in the text after `@` relative to the file that has it.
pub fn rebase(selectors: &str, file: &Path) -> String {
    let rebase = |selector: &str| match as_path(selector) {
        Some(path) => file.with_file_name(path).to_string_lossy().into_owned(),
        None => selector.into(),
    };
    Vec::from_iter(selectors.split(',').map(rebase)).join(",")
}

impl Recipe {
    /// Selects the builds that `selectors`, written at `bytes`, names for the target `name`.
    pub(crate) fn select_versions(
        &mut self,
        reader: &Reader,
        bytes: &Range<usize>,
        name: &str,
        selectors: &str,
    ) {
        match self.builds(name, selectors) {
            Ok(builds) => {
                self.versions.builds = builds;
                self.replace_needs();
            }
            Err(rejections) => {
                self.versions.is_rejected = true;
                for Rejection { message, advice } in rejections {
                    reader.refuse(bytes, message, advice);
                }
            }
        }
    }

    fn builds(&self, name: &str, selectors: &str) -> Result<Vec<Build>, Vec<Rejection>> {
        let command = self.selectable(name).map_err(|rejection| vec![rejection])?;
        let (mut builds, mut rejections) = (Vec::new(), Vec::new());
        for selector in selectors.split(',') {
            match self.versions.build(name, selector, &command) {
                Ok(build) => builds.push(build),
                Err(rejection) => rejections.push(rejection),
            }
        }
        let path = match &builds[..] {
            [] | [_] => Ok(()),
            [old, new] => self.versions.check_upgrade(name, old, new),
            _ => reject("a target has at most two versions", FORMS),
        };
        rejections.extend(path.err());
        if rejections.is_empty() { Ok(builds) } else { Err(rejections) }
    }

    /// The version command, if the recipe can run other versions.
    fn selectable(&self, name: &str) -> Result<String, Rejection> {
        let mut layers = self.when.iter().map(|entry| &entry.layer).chain([&self.base]);
        let (reason, advice) = if self.attached.is_some() {
            ("it is an existing cluster", "remove `@` and the version")
        } else if !self.services.all.is_empty() || layers.any(|it| it.container.has_image()) {
            ("it has images or services", "use another tag of the image instead")
        } else if let Some(command) = self.version_command()
            && !self.versions.programs.is_empty()
        {
            return Ok(command);
        } else {
            (
                "its recipe has no `versions` section",
                "add one, for a built-in target in a file with `extends`",
            )
        };
        reject(format!("cannot select a version of {name}: {reason}"), advice)
    }

    /// An own build may leave every program but the server to `PATH`.
    fn replace_needs(&mut self) {
        let VersionsSection { programs, replaces, builds, .. } = &self.versions;
        let is_replaced = |name: &String| programs.contains(name) || replaces.contains(name);
        for needs in self.when.iter_mut().map(|entry| &mut entry.needs).chain([&mut self.needs]) {
            needs.retain(|need| !is_replaced(&need.program) && !need.or.iter().any(is_replaced));
        }
        for build in builds.iter().filter(|build| build.release.is_none()) {
            for (position, program) in programs.iter().enumerate() {
                let from = Origin::Install("your own build".into());
                let need = Need::new(format!("{}/{program}", build.directory), from);
                self.needs.push(Need { or: (position > 0).then(|| program.clone()), ..need });
            }
        }
    }
}

impl VersionsSection {
    fn build(&self, name: &str, selector: &str, command: &str) -> Result<Build, Rejection> {
        let in_directory = |directory: &str| prelude(directory) + command;
        let (directory, version, release) = match (as_path(selector), self.source()) {
            (Some(path), _) => {
                let directory = self.directory_in(&path)?;
                let version = own_version(&in_directory(&directory))?;
                (directory, version, None)
            }
            (None, Some(source)) => {
                let version = self.release(&source, selector)?;
                (source.directory(&version), version, Some(source))
            }
            (None, None) => {
                let message = format!("the recipe of {name} names no package to install");
                return reject(message, "use a directory, such as `@./build`");
            }
        };
        if let Some(supported) = self.supported.as_ref().filter(|it| !it.contains(&version)) {
            let message = format!("the recipe of {name} cannot run version {version}");
            return reject(message, format!("use {supported}"));
        }
        Ok(Build { version, version_command: in_directory(&directory), directory, release })
    }

    /// Only a series or `latest` requires the registry. A series has fewer numbers than the oldest
    /// supported version.
    fn release(&self, source: &ReleaseSource, selector: &str) -> Result<Version, Rejection> {
        let complete = self.supported.as_ref().map_or(0, |range| range.lowest.numbers().len());
        let series = match Version::parse(selector.trim_end_matches(".x")) {
            Some(it) if it.has_suffix() || it.numbers().len() >= complete => return Ok(it),
            Some(series) => series.numbers().to_vec(),
            None if selector == "latest" => Vec::new(),
            None => return reject(format!("`@{selector}` is not a version"), FORMS),
        };
        let published = install::published(source).or_else(|error| {
            let advice = "use an exact version. An installed one needs no registry";
            reject(format!("cannot list the versions of {source}: {error}"), advice)
        })?;
        if let Some(newest) = published.iter().rfind(|it| it.numbers().starts_with(&series)) {
            return Ok(newest.clone());
        }
        let advice = match published.is_empty() {
            true => "use a directory such as `@./build`: there is no release for this host".into(),
            false => {
                format!("use a published one, such as {}", install::nearest(&published, &series))
            }
        };
        reject(format!("{source} has no version {selector}"), advice)
    }

    /// The absolute path of the directory that contains the server.
    fn directory_in(&self, path: &Path) -> Result<String, Rejection> {
        let (server, shown) = (&self.programs[0], path.display());
        let existing = SUBDIRECTORIES.iter().flat_map(|it| path.join(it).canonicalize());
        let found = existing.map(|directory| directory.to_string_lossy().into_owned()).find(|it| {
            tools::find(&format!("{it}/{server}")).is_some_and(|server| server.is_file())
        });
        match found {
            Some(directory) if directory.contains([':', ',', '*', '{']) => reject(
                format!("the path of a build cannot contain `:`, `,`, `*` or `{{`: {directory}"),
                "use another directory",
            ),
            Some(directory) => Ok(directory),
            None => reject(
                format!("`{shown}` is not a directory with `{server}`"),
                format!(
                    "a directory that has it, directly or in {}",
                    SUBDIRECTORIES[1..].join(", ")
                ),
            ),
        }
    }

    fn check_upgrade(&self, name: &str, old: &Build, new: &Build) -> Result<(), Rejection> {
        let (from, to) = (&old.version, &new.version);
        if old == new || to.precedes(from) {
            let message = format!("{from} to {to} is not an upgrade");
            return reject(message, "use `@OLD,NEW` with the older version first");
        }
        let is_listed =
            self.upgrades.iter().any(|(old, new)| old.contains(from) && new.contains(to));
        if is_listed || to.is_patch_of(from) {
            return Ok(());
        }
        let paths = self.upgrades.iter().map(|(from, to)| format!("; {from} → {to}"));
        reject(
            format!("a rolling upgrade of {name} from {from} to {to} is not supported"),
            format!(
                "use one of: a change of the last number{}. `versions.upgrades` in a target file adds paths",
                String::from_iter(paths)
            ),
        )
    }
}

fn own_version(command: &str) -> Result<Version, Rejection> {
    let printed = HostPath::fill_in(command).ok().and_then(|it| install::first_line(&it));
    match printed.as_deref().and_then(|text| Version::all_in(text).next()) {
        Some(version) => Ok(version),
        None => reject(
            "the build prints no version number",
            format!("a build with which this command works: {}", command.trim_end()),
        ),
    }
}
