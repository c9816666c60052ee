//! The files and the command line that reproduce a run from another directory.

use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, ensure};
use splitbrain_containers::variables::{PROJECT_NAME, host_path};
use splitbrain_plan::maelstrom::settings_for_file;
use splitbrain_plan::{Registry, extended_files, target_fields, workload_yaml};
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::control::{Assignments, DeclaredControl};
use splitbrain_spec::hunt::mode_flags;
use splitbrain_spec::{RunRequest, RunSpec, TargetRef, TargetSource, WorkloadSpec, quoted};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;
use splitbrain_support::secrets::has_private_key;
use splitbrain_targets::http::proto_files;

use super::encoding::decode;
use super::files::{Files, Root};
use super::host_paths::replace_host_paths;
use super::known::{self, Known, Sources};
use super::originals;
use super::prerequisites::{Prerequisites, container_inputs, containers, read_text};
use super::redact::Redactor;
use super::relocate::relocated;

pub(super) const WORKLOAD: &str = "workload.yaml";
pub(super) const RECIPES: &str = "built-in";

#[derive(Default)]
pub struct Options<'a> {
    pub control: Option<&'a DeclaredControl>,
    /// Further files and directories.
    pub include: &'a [PathBuf],
    pub keep_secrets: bool,
}

#[derive(Default)]
pub struct Bundle {
    pub files: Files,
    pub prerequisites: Prerequisites,
    pub(super) target: TargetRef,
    pub(super) has_control: bool,
    pub(super) redactor: Redactor,
    /// The arguments of `splitbrain` before the user's command, and from it on.
    pub(super) arguments: [Vec<String>; 2],
}

impl Bundle {
    /// `run` is the directory of the run.
    ///
    /// # Errors
    /// If a file cannot be read or depends on this host, or the target is private and not included.
    pub fn new(
        plan: &RunSpec,
        run: &Path,
        options: &Options,
        registry: &Registry,
    ) -> Result<Bundle> {
        let Options { control, include, keep_secrets } = *options;
        let mut bundle = Bundle {
            target: plan.recorded_target(),
            has_control: control.is_some(),
            ..Bundle::default()
        };
        bundle.files.included = include.iter().flat_map(|path| path.canonicalize()).collect();
        let mut parents = extended_files(bundle.target.base.as_ref(), registry);
        let folder = plan.target.folder.as_deref();
        let of_target = folder.map(|it| target_root(plan, it, &mut parents)).transpose()?;
        // The bundle has the command's files at its top level.
        let mut command = plan.command.clone();
        let directory = command.as_mut().and_then(|it| it.directory.take());
        let here = Root { from: directory.map_or_else(env::current_dir, Ok)?, to: PathBuf::new() };
        let mut required = Vec::new();
        if let Some(root) = &of_target {
            required = bundle.add_target(plan, root, &parents)?;
        }
        if let Some(versions) = &mut bundle.target.versions {
            *versions = bundle.prerequisites.name_builds(versions, "build", "the failing run");
        }
        let of_program = bundle.add_program(&mut required)?;
        bundle.reject_private(&required)?;

        let workload = bundle.workload(plan, control);
        if let Some((root, folder)) = of_target.as_ref().zip(folder) {
            bundle.files.copy_named(root, &root.below(folder)?.join(WORKLOAD), &workload)?;
        }
        let of_shell = bundle.add_shell(plan)?;
        let command = Vec::from_iter(command.iter().flat_map(UserCommand::words));
        bundle.files.copy_named(&here, "".as_ref(), &command.join(" "))?;
        let roots = Vec::from_iter(
            of_target
                .iter()
                .chain(&of_program)
                .chain(&of_shell)
                .chain(plan.command.as_ref().map(|_| &here)),
        );
        let included = include.iter().map(|path| bundle.include(path, &roots, run));
        let included = included.collect::<Result<Vec<_>>>()?;
        bundle.files.add(WORKLOAD, workload);

        if let Some(root) = &of_target {
            bundle.require(root, container_inputs(plan)?, &included)?;
        }
        if let Some(UserCommand { program, arguments, .. }) = &plan.command {
            bundle.prerequisites.add_program(program);
            let words = arguments.iter().chain(program.contains('/').then_some(program));
            let relative = words.filter(|word| !word.is_empty() && !word.starts_with('/'));
            let paths = relative.map(|word| host_path(&here.from, word));
            bundle.require(&here, paths.filter(|path| path.exists()).collect(), &included)?;
        }
        for (to, from) in bundle.files.withheld.clone() {
            bundle.prerequisites.add_private_file(Root { from, to });
        }
        bundle.prerequisites.add_target(plan);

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
        bundle.arguments = [flags, command];

        let recipes = bundle.recipes(parents.last(), registry);
        if !keep_secrets {
            let mut secrets = known::of_run(plan)
                .map_err(|why| anyhow!("cannot find the secrets to remove: {why}"))?;
            let beside_targets = parents.iter().filter_map(|it| it.parent()).chain(folder);
            let directories = roots.iter().map(|root| root.from.as_path()).chain(beside_targets);
            for directory in BTreeSet::from_iter(directories) {
                known::add_private_files(&mut secrets, directory);
            }
            originals::add_secrets(&mut secrets, plan);
            let sources = Sources {
                files: bundle.texts(),
                arguments: bundle.arguments(&[]),
                own_recipes: recipes.iter().map(|(_, yaml)| *yaml).collect(),
                all_recipes: registry.targets.iter().map(|(_, yaml)| *yaml).collect(),
            };
            bundle.redactor = Redactor::new(Known::new(secrets, &sources));
        }
        bundle.redact()?;
        bundle.prerequisites.add_secrets(plan, &bundle.redactor);
        // For a reader without splitbrain.
        for (name, yaml) in recipes {
            bundle.files.add(format!("{RECIPES}/{name}.yaml"), yaml.into());
        }
        Ok(bundle)
    }

    /// A bundle without inputs, because nobody else can reach the cluster.
    ///
    /// # Errors
    /// If the run's secrets cannot be found.
    pub fn of_existing_cluster(
        plan: &RunSpec,
        keep_secrets: bool,
        registry: &Registry,
    ) -> Result<Bundle> {
        let mut bundle = Bundle::default();
        if !keep_secrets {
            let secrets = known::of_run(plan)
                .map_err(|why| anyhow!("cannot find the secrets to remove: {why}"))?;
            let sources = Sources {
                arguments: plan.command.iter().flat_map(UserCommand::words).collect(),
                all_recipes: registry.targets.iter().map(|(_, yaml)| *yaml).collect(),
                ..Sources::default()
            };
            bundle.redactor = Redactor::new(Known::new(secrets, &sources));
        }
        Ok(bundle)
    }

    /// The names and texts of the built-in recipes that the target is or extends, possibly through files up
    /// to `last_parent`.
    fn recipes<'r>(
        &self,
        last_parent: Option<&PathBuf>,
        registry: &Registry<'r>,
    ) -> Vec<(&'r str, &'r str)> {
        let parent = |yaml: &str| {
            let root = document::parse(&Source::new("", yaml)).ok()?;
            Some(TargetRef::from(root.entry("extends")?.value.as_text()?).base)
        };
        let mut name = match (last_parent, self.files.by_path.get(Path::new(&self.target.base))) {
            (Some(path), _) => read_text(path).and_then(|(yaml, _)| parent(&yaml)),
            (None, Some(file)) => decode(&file.content).and_then(|(yaml, _)| parent(&yaml)),
            (None, None) => Some(self.target.base.clone()),
        };
        let mut recipes = Vec::new();
        while let Some(&recipe) = registry.targets.iter().find(|it| Some(it.0) == name.as_deref()) {
            recipes.push(recipe);
            name = parent(recipe.1);
        }
        recipes
    }

    /// The text files that the run reads. The secrets of those that are left out may be in the logs.
    fn texts(&self) -> Vec<(PathBuf, String)> {
        let files = self.files.by_path.iter();
        let texts = files.filter_map(|(path, file)| Some((path.clone(), decode(&file.content)?.0)));
        texts.chain(self.prerequisites.texts()).collect()
    }

    /// Fails if a file without which nothing runs was left out.
    fn reject_private(&self, required: &[PathBuf]) -> Result<()> {
        let private = self.files.withheld.iter().filter(|(to, _)| required.contains(to));
        let flags =
            private.map(|(_, from)| format!("\n  --include {}", quoted(&from.to_string_lossy())));
        let flags = String::from_iter(flags);
        ensure!(
            flags.is_empty(),
            "the bundle needs files that only their owner may read. To share them, add:{flags}"
        );
        Ok(())
    }

    /// The arguments of `splitbrain` that run it in its directory, with these further flags.
    pub(super) fn arguments(&self, flags: &[&str]) -> Vec<String> {
        let [own, command] = self.arguments.clone();
        [own, flags.iter().map(ToString::to_string).collect(), command].concat()
    }

    /// Copies the files that define the target, and returns their paths in the bundle.
    fn add_target(
        &mut self,
        plan: &RunSpec,
        root: &Root,
        parents: &[PathBuf],
    ) -> Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        let (file, compose_files) =
            (PathBuf::from(&self.target.base), &plan.target.stack.compose_files);
        for (path, options) in &plan.target.config.files {
            // The original has the logins and paths of production.
            self.files.add_copy(root, &root.below(path)?, options.clone().into());
            paths.push(root.to.join(root.below(path)?));
        }
        for path in
            [&file].into_iter().chain(parents).chain(compose_files).filter(|it| !it.is_dir())
        {
            let relative = &root.below(path)?;
            self.files.copy(root, relative)?;
            paths.push(root.to.join(relative));
            if let Some(copy) = self.files.by_path.get_mut(&root.to.join(relative))
                && let Some((text, encoding)) = decode(&copy.content)
            {
                let of_parent = path.parent().filter(|_| parents.contains(path));
                let directory = of_parent.or(plan.target.folder.as_deref()).unwrap_or(&root.from);
                let directory = format!("{}/", directory.display());
                let portable = match compose_files.contains(path) {
                    true => text.replace(&directory, "./"),
                    false => relocated(&text, &directory),
                };
                copy.content = encoding.encode(&portable);
            }
        }
        if plan.target.has_driver("grpc") {
            for path in proto_files(&plan.target.driver_config).map_err(anyhow::Error::msg)? {
                self.files.copy(root, &root.below(&path)?)?;
                paths.push(root.to.join(root.below(&path)?));
            }
        }
        self.target = self.target.at(&root.to.join(root.below(&file)?));
        Ok(paths)
    }

    /// Copies the files that `shell` and `code` name, and returns their directories.
    fn add_shell(&mut self, plan: &RunSpec) -> Result<Vec<Root>> {
        const MANIFESTS: &str =
            "package.json pyproject.toml requirements.txt go.mod go.sum pom.xml";
        let mut roots = Vec::new();
        for shell in plan.workload.each().into_iter().filter_map(|it| it.shell) {
            let root = Root { from: shell.directory.clone(), to: workdir(plan, &shell.directory) };
            shell
                .all()
                .try_for_each(|(_, it)| self.files.copy_named(&root, "".as_ref(), &it.text))?;
            if let Some(code) = shell.code.as_ref().filter(|it| it.built_in().is_none()) {
                if let Some(file) = code.file() {
                    self.files.copy(&root, &root.below(&shell.directory.join(file))?)?;
                }
                // The libraries are not copied, so the reader needs their versions.
                let named = format!("{} {MANIFESTS}", code.name());
                self.files.copy_named(&root, "".as_ref(), &named)?;
                code.interpreter().into_iter().for_each(|it| self.prerequisites.add_program(it));
            }
            // The directory must exist even if they name no file.
            self.files.add(root.to.join(".keep"), String::new());
            roots.push(root);
        }
        Ok(roots)
    }

    /// Makes a prerequisite of each of these paths that has not been copied.
    fn require(
        &mut self,
        root: &Root,
        paths: BTreeSet<PathBuf>,
        included: &[PathBuf],
    ) -> Result<()> {
        for from in paths {
            let (to, real) = (root.to.join(root.below(&from)?), from.canonicalize()?);
            if self.files.by_path.keys().any(|file| file.starts_with(&to)) {
                ensure!(
                    from.is_file() || included.iter().any(|it| real.starts_with(it)),
                    "the run uses a whole directory, of which only a part would be copied. Add `--include {}`",
                    quoted(&from.to_string_lossy())
                );
            } else {
                self.prerequisites.add_path(Root { from, to });
            }
        }
        Ok(())
    }

    /// Copies the files in `--node`, adds them to the `required` ones, and returns their directories.
    fn add_program(&mut self, required: &mut Vec<PathBuf>) -> Result<Vec<Root>> {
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
                required.push(root.to.join(name));
                *word = root.to.join(name).to_string_lossy().into();
                roots.push(root);
            }
        }
        words.iter().take(1).for_each(|program| self.prerequisites.add_program(program));
        *command = Vec::from_iter(words.iter().map(|word| quoted(word))).join(" ");
        Ok(roots)
    }

    fn workload(&mut self, plan: &RunSpec, control: Option<&DeclaredControl>) -> String {
        let mut workload =
            WorkloadSpec { phases: plan.workload.as_written().phases, ..plan.workload.clone() };
        workload.change_each(|it| {
            it.shell.iter_mut().for_each(|it| it.directory = workdir(plan, &it.directory))
        });
        let mut text = workload_yaml(&workload, &self.target, &settings_for_file(plan), "")
            .trim_start()
            .to_string();
        if let Some(DeclaredControl { target, changes }) = control {
            let Assignments { set, version, .. } = changes;
            let mut target = target.as_ref().unwrap_or(&self.target).clone();
            target.versions = (version.clone().or(target.versions)).map(|versions| {
                self.prerequisites.name_builds(&versions, "control", "the control")
            });
            text +=
                &format!("\ncontrol:\n{}", textwrap::indent(&target_fields(&target, set), "  "));
        }
        text
    }

    /// Copies it for every root that it is below, and returns its real path.
    fn include(&mut self, path: &Path, roots: &[&Root], run: &Path) -> Result<PathBuf> {
        let real = path.canonicalize().with_context(|| format!("--include {}", path.display()))?;
        let builds = self.prerequisites.take_builds(&real);
        let roots = if builds.is_empty() { roots } else { &Vec::from_iter(&builds) };
        let below = Vec::from_iter(roots.iter().filter_map(|root| {
            Some((root, real.strip_prefix(root.from.canonicalize().ok()?).ok()?))
        }));
        ensure!(
            !below.is_empty(),
            "--include {}: it must be a build, or in the directory of the target file, of `--node` or of the command",
            path.display()
        );
        let run = run.canonicalize()?;
        below.into_iter().try_for_each(|(root, path)| self.files.copy_tree(root, path, &run))?;
        Ok(real)
    }

    /// Replaces the secrets, and rejects what cannot be shared without changing its meaning.
    fn redact(&mut self) -> Result<()> {
        let original = self.arguments(&[]).join(" ");
        self.arguments = self.arguments.each_ref().map(|words| self.redactor.arguments(words));
        let mut problems = problems_in("the command", &original, &self.arguments(&[]).join(" "));
        for (path, file) in &mut self.files.by_path {
            if let Some((original, encoding)) = decode(&file.content) {
                let text = self.redactor.input(path, &original);
                problems += &problems_in(&path.to_string_lossy(), &original, &text);
                file.content = encoding.encode(&text);
            }
        }
        ensure!(
            problems.is_empty(),
            "the run is not portable. Change the originals of these files, and bundle it again:{problems}"
        );
        Ok(())
    }
}

/// The nearest directory that contains the target's `folder` and the files that it extends. Their real paths in
/// `parents` are rewritten to start with it.
fn target_root(plan: &RunSpec, folder: &Path, parents: &mut [PathBuf]) -> Result<Root> {
    for from in folder.ancestors() {
        let real =
            from.canonicalize().with_context(|| format!("cannot read {}", from.display()))?;
        if parents.iter().all(|path| path.starts_with(&real)) {
            for path in parents {
                *path = from.join(path.strip_prefix(&real)?);
            }
            return Ok(Root { from: from.into(), to: directory_name(plan, from).into() });
        }
    }
    Err(anyhow!("no directory contains {} and the files that it extends", folder.display()))
}

/// The name of the target's directory in the bundle. Compose names a project, and so its containers and
/// built images, after its directory.
fn directory_name<'p>(plan: &'p RunSpec, directory: &Path) -> &'p str {
    let mut origins = containers(plan).filter_map(|it| Some(&it.references.as_ref()?.origin));
    let project =
        origins.find(|it| it.directory == directory).and_then(|it| it.fixed.get(PROJECT_NAME));
    project.unwrap_or(&plan.target.name)
}

/// The place of a working directory of `shell` commands. Those of several workloads may have equal file names.
fn workdir(plan: &RunSpec, directory: &Path) -> PathBuf {
    let mut shells = plan.workload.each().into_iter().filter_map(|it| it.shell);
    match shells.position(|it| it.directory == directory) {
        Some(position @ 1..) => format!("workdir-{}", position + 1).into(),
        _ => "workdir".into(),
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
fn problems_in(name: &str, original: &str, redacted: &str) -> String {
    let of_path =
        |path| format!("\n  {name} names {path}. Put it on PATH or beside the target file");
    let of_key = || format!("\n  {name} has a private key. Generate it in `setup`");
    host_paths(redacted)
        .into_iter()
        .map(of_path)
        .chain(has_private_key(original).then(of_key))
        .collect()
}
