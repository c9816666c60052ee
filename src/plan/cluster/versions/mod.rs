//! The `versions` section of a recipe, and what a selected version changes in the recipe.

mod read;
mod select;

use std::ops::Range;

pub use read::FIELD;
pub use select::rebase;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::cluster::versions::{
    Build, MinimumVersion, PackageRegistry, ReleaseSource, VersionRange,
};
use splitbrain_spec::{Need, quoted};

use super::layer::Layer;
use super::recipe::{Condition, range};
use super::template::Template;

#[derive(Debug, Clone, Default)]
pub(crate) struct VersionsSection {
    package: Option<(PackageRegistry, String)>,
    with: Vec<String>,
    supported: Option<VersionRange>,
    /// The files of a build, the server first. Empty if the recipe has no section.
    programs: Vec<String>,
    /// Further entries of `needs` that a build makes unnecessary.
    replaces: Vec<String>,
    /// From and to, besides patch releases.
    upgrades: Vec<(VersionRange, VersionRange)>,
    reported: Option<Template>,
    changes: Vec<Change>,
    /// The text after `@` in `extends`, and its position.
    pub default: Option<(String, Range<usize>)>,
    pub builds: Vec<Build>,
    /// The selection has an error, which explains why `builds` is empty.
    pub is_rejected: bool,
}

/// An entry of `versions.when`.
#[derive(Debug, Clone)]
struct Change {
    /// `None`: every selected version.
    versions: Option<VersionRange>,
    requires: Condition,
    needs: Vec<Need>,
    layer: Layer,
    /// Whether it is from a file with `extends`.
    is_extension: bool,
}

impl VersionsSection {
    fn source(&self) -> Option<ReleaseSource> {
        let ((registry, package), program) =
            (self.package.clone()?, self.programs.first()?.clone());
        Some(ReleaseSource { registry, package, with: self.with.clone(), program })
    }

    /// Whether `@VERSION` can install a release.
    pub fn has_releases(&self) -> bool {
        self.package.is_some()
    }

    fn changes_for<'a>(&'a self, build: &'a Build) -> impl Iterator<Item = &'a Change> {
        self.changes.iter().filter(|it| it.versions.iter().all(|it| it.contains(&build.version)))
    }

    /// Applies the entries of `when` from either the extending file or the recipe itself.
    pub fn change(&self, layer: Layer, settings: &Settings, is_extension: bool) -> Layer {
        let changes =
            Build::of(&self.builds, settings).into_iter().flat_map(|it| self.changes_for(it));
        changes
            .filter(|change| change.is_extension == is_extension)
            .fold(layer, |below, change| change.layer.clone().extend(below))
    }

    /// Makes every command find the programs of the build.
    pub fn activate(&self, mut layer: Layer, settings: &Settings) -> Layer {
        if let Some(build) = Build::of(&self.builds, settings) {
            layer.commands_mut().for_each(|command| command.prepend(prelude(&build.directory)));
        }
        layer
    }

    /// `reported`, if a version is selected.
    pub fn reported_command(&self) -> Option<Template> {
        let mut command = self.reported.clone()?;
        command.prepend(prelude(&self.builds.first()?.directory));
        Some(command)
    }

    /// The further programs that the selected versions need.
    pub fn needs(&self) -> impl Iterator<Item = &Need> {
        let is_selected = |change: &&Change| {
            self.builds
                .iter()
                .any(|build| change.versions.iter().all(|it| it.contains(&build.version)))
        };
        self.changes.iter().filter(is_selected).flat_map(|change| &change.needs)
    }

    /// The values that settings must have, each with the version that requires them.
    pub fn requirements(&self) -> impl Iterator<Item = (Settings, &Condition)> {
        self.builds.iter().flat_map(|build| {
            let cause = Settings::from([("version".into(), build.version.to_string())]);
            self.changes_for(build).map(move |change| (cause.clone(), &change.requires))
        })
    }

    /// Whether the selected versions support these settings.
    pub fn allow(&self, settings: &Settings) -> bool {
        self.requirements().flat_map(|(_, requires)| requires).all(|(name, accepted)| {
            settings.get(name).is_none_or(|value| range::allows(accepted, value))
        })
    }

    /// What the recipe requires of an installed server.
    pub fn minimum(&self) -> Option<MinimumVersion> {
        Some(MinimumVersion {
            program: self.programs.first()?.clone(),
            version: self.supported.as_ref()?.lowest.clone(),
            has_releases: self.has_releases(),
        })
    }

    /// The text after `@` that selects exactly the same builds.
    pub fn selector(&self) -> Option<String> {
        Build::selector(&self.builds)
    }
}

/// The start of a shell command that uses the build in this directory.
fn prelude(directory: &str) -> String {
    let directory = quoted(directory);
    format!("export SPLITBRAIN_BUILD={directory}; PATH=$SPLITBRAIN_BUILD:$PATH; ")
}
