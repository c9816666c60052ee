//! The files and the command line that reproduce a run from another directory.

use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::files::{Files, Root};
use super::redact::{Redactor, replace_host_paths};
use crate::plan::maelstrom::settings_for_file;
use crate::plan::{target_fields, workload_yaml};
use crate::spec::command::UserCommand;
use crate::spec::hunt::mode_flags;
use crate::spec::{RunRequest, RunSpec, TargetRef, TargetSource, WorkloadSpec, quoted};

pub(super) const WORKLOAD: &str = "workload.yaml";

/// How the configuration in which the workload passes differs from that of the run.
#[derive(Debug, Default)]
pub struct Control {
    /// Another built-in target.
    pub target: Option<TargetRef>,
    /// Another version of the same target.
    pub version: Option<String>,
    /// `NAME=VALUE`.
    pub set: Vec<String>,
}

#[derive(Default)]
pub struct Bundle {
    pub files: Files,
    /// The user's own builds, which are not copied.
    pub(super) builds: Vec<Root>,
    pub(super) target: TargetRef,
    pub(super) has_control: bool,
    /// The arguments of `splitbrain` before the user's command, and from it on.
    arguments: [Vec<String>; 2],
}

impl Bundle {
    /// `include` has further files and directories.
    ///
    /// # Errors
    /// If a file cannot be read, or depends on this host.
    pub fn new(
        plan: &RunSpec,
        control: Option<&Control>,
        include: &[PathBuf],
        redactor: &Redactor,
    ) -> Result<Bundle> {
        let mut bundle = Bundle {
            target: plan.recorded_target(),
            has_control: control.is_some(),
            ..Bundle::default()
        };
        let of_target = plan
            .target
            .folder
            .clone()
            .map(|from| Root { from, to: plan.target.name.clone().into() });
        let here = Root { from: env::current_dir()?, to: PathBuf::new() };
        of_target.iter().try_for_each(|root| bundle.add_target(plan, root))?;
        bundle.name_builds();
        let of_program = bundle.add_program()?;

        let workload = bundle.workload(plan, control);
        of_target
            .iter()
            .try_for_each(|root| bundle.files.copy_named(root, WORKLOAD.as_ref(), &workload))?;
        let command = Vec::from_iter(plan.command.iter().flat_map(UserCommand::words));
        bundle.files.copy_named(&here, "".as_ref(), &command.join(" "))?;
        let roots = Vec::from_iter(
            of_target.iter().chain(&of_program).chain(plan.command.as_ref().map(|_| &here)),
        );
        include.iter().try_for_each(|path| bundle.include(path, &roots))?;
        bundle.files.add(WORKLOAD, workload);

        // Only the flag `--node` resolves the files among a program's arguments.
        let is_program = matches!(bundle.target.source, TargetSource::Node(_));
        let request = RunRequest {
            workload: WORKLOAD.into(),
            target: if is_program { bundle.target.clone() } else { TargetRef::default() },
            seed: Some(plan.seed),
            overrides: plan.request.overrides.without_field(),
            ..RunRequest::default()
        };
        let flags = [request.words(), mode_flags(plan.for_hunt, plan.fail_fast)].concat();
        bundle.arguments =
            [flags, command.iter().map(|word| redactor.without_secrets(word)).collect()];
        bundle.redact(redactor)?;
        Ok(bundle)
    }

    /// The arguments of `splitbrain` that run it in its directory, with these further flags.
    pub(super) fn arguments(&self, flags: &[&str]) -> Vec<String> {
        let [own, command] = self.arguments.clone();
        [own, flags.iter().map(ToString::to_string).collect(), command].concat()
    }

    fn add_target(&mut self, plan: &RunSpec, root: &Root) -> Result<()> {
        let (file, compose_files) =
            (PathBuf::from(&self.target.base), &plan.target.stack.compose_files);
        let below = |path: &Path| {
            let outside =
                || format!("{} is outside the target's directory. Move it there", path.display());
            path.strip_prefix(&root.from).map(Path::to_path_buf).with_context(outside)
        };
        for path in [&file].into_iter().chain(compose_files).filter(|it| !it.is_dir()) {
            self.files.copy(root, &below(path)?)?;
            let directory = if compose_files.contains(path) { "./" } else { "{target-dir}/" };
            if let Some(copy) = self.files.0.get_mut(&root.to.join(below(path)?))
                && let Ok(text) = str::from_utf8(&copy.content)
            {
                copy.content = text.replace(&format!("{}/", root.from.display()), directory).into();
            }
        }
        self.target = self.target.at(&root.to.join(below(&file)?));
        Ok(())
    }

    /// Gives each of the user's own builds a relative directory.
    fn name_builds(&mut self) {
        let Some(versions) = &mut self.target.versions else { return };
        let portable = |selector: &str| {
            if !Path::new(selector).is_absolute() {
                return selector.to_string();
            }
            let name = format!("./build-{}", self.builds.len() + 1);
            self.builds.push(Root { from: selector.into(), to: name.clone().into() });
            name
        };
        *versions = Vec::from_iter(versions.split(',').map(portable)).join(",");
    }

    /// Copies the files in `--node`, and returns their directories.
    fn add_program(&mut self) -> Result<Vec<Root>> {
        let mut roots = Vec::new();
        let TargetSource::Node(command) = &mut self.target.source else { return Ok(roots) };
        let mut words = TargetSource::node_command(command).map_err(anyhow::Error::msg)?;
        for word in words.iter_mut().filter(|word| !host_paths(word).is_empty()) {
            let path = PathBuf::from(&*word);
            if let Some((directory, name)) =
                path.parent().zip(path.file_name()).filter(|_| path.is_file())
            {
                let root = Root { from: directory.into(), to: "program".into() };
                self.files.copy(&root, name.as_ref())?;
                *word = root.to.join(name).to_string_lossy().into();
                roots.push(root);
            }
        }
        *command = Vec::from_iter(words.iter().map(|word| quoted(word))).join(" ");
        Ok(roots)
    }

    fn workload(&self, plan: &RunSpec, control: Option<&Control>) -> String {
        let workload =
            WorkloadSpec { phases: plan.workload.as_written().phases, ..plan.workload.clone() };
        let mut text = workload_yaml(&workload, &self.target, &settings_for_file(plan), "")
            .trim_start()
            .to_string();
        if let Some(Control { target, version, set }) = control {
            let mut target = target.as_ref().unwrap_or(&self.target).clone();
            target.versions = version.clone().or(target.versions);
            text +=
                &format!("\ncontrol:\n{}", textwrap::indent(&target_fields(&target, set), "  "));
        }
        text
    }

    /// Copies it for every root that it is below.
    fn include(&mut self, path: &Path, roots: &[&Root]) -> Result<()> {
        let real = path.canonicalize().with_context(|| format!("--include {}", path.display()))?;
        let below = Vec::from_iter(roots.iter().filter_map(|root| {
            Some((root, real.strip_prefix(root.from.canonicalize().ok()?).ok()?))
        }));
        ensure!(
            !below.is_empty(),
            "--include {}: it must be in the directory of the target file, of `--node` or of the command",
            path.display()
        );
        below.into_iter().try_for_each(|(root, path)| self.files.copy(root, path))
    }

    /// Replaces the secrets, and rejects what cannot be shared without changing its meaning.
    fn redact(&mut self, redactor: &Redactor) -> Result<()> {
        let mut problems = problems_in("the command", &self.arguments(&[]).join(" "));
        for (path, file) in &mut self.files.0 {
            if let Ok(text) = str::from_utf8(&file.content).map(|it| redactor.without_secrets(it)) {
                problems += &problems_in(&path.to_string_lossy(), &text);
                file.content = text.into();
            }
        }
        ensure!(
            problems.is_empty(),
            "the run is not portable. Change the originals of these files, and bundle it again:{problems}"
        );
        Ok(())
    }
}

fn host_paths(text: &str) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    replace_host_paths(text, |path| {
        paths.insert(path.to_string());
        String::new()
    });
    paths
}

/// A line for each.
fn problems_in(name: &str, text: &str) -> String {
    let of_path =
        |path| format!("\n  {name} names {path}. Put it on PATH or beside the target file");
    let of_key = || format!("\n  {name} has a private key. Generate it in `setup`");
    host_paths(text)
        .into_iter()
        .map(of_path)
        .chain(text.contains("PRIVATE KEY-----").then(of_key))
        .collect()
}
