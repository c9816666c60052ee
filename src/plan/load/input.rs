//! Opens the workload or target that a request names, and applies `--attach`, `--compose`, `--kube` or `--node`.

use std::ops::Range;

use splitbrain_spec::{NodeSpec, RunRequest, TargetRef, TargetSource};
use splitbrain_support::document;
use splitbrain_support::document::Node;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Source;
use splitbrain_targets::shell;

use super::files::{self, Found};
use super::kinds::Kind;
use crate::arguments::{Arguments, COMMAND_LINE};
use crate::cluster::maelstrom::use_program;
use crate::cluster::recipe::parent_file::{self, Parents};
use crate::cluster::recipe::{self, Recipe};
use crate::cluster::{attached, compose, login};
use crate::registry::Registry;
use crate::yaml::fields::{EXTENSION, Reader};

/// A file that was found and parsed.
#[derive(Clone)]
pub struct Opened {
    found: Found,
    root: Node,
    /// The files that a target extends. `root` has their fields.
    parents: Parents,
    pub kind: Kind,
}

/// What was read from a file, and the reader with its mistakes.
#[derive(Clone)]
pub struct Read<T> {
    pub reader: Reader,
    pub value: T,
}

impl<T> Read<T> {
    /// Moves its mistakes to `mistakes`.
    pub fn finish(self, mistakes: &mut Vec<Mistake>) -> T {
        mistakes.extend(self.reader.into_mistakes());
        self.value
    }
}

/// Finds and parses the file that `name`, written at `bytes`, stands for. It may turn out to be of the
/// other kind.
pub fn open(
    reader: &Reader,
    name: &str,
    bytes: &Range<usize>,
    kind: Kind,
    registry: &Registry,
    mistakes: &mut Vec<Mistake>,
) -> Option<Opened> {
    let found = files::find(reader, bytes, name, kind, registry)?;
    let parse = if kind == Kind::Target { compose::parse_target } else { document::parse };
    let mut root = parse(&found.source).map_err(|mistake| mistakes.push(*mistake)).ok()?;
    let kind = found.kind.or_else(|| Kind::of(&root, registry)).unwrap_or(kind);
    let parents = match (kind, found.kind) {
        (Kind::Target, None) => parent_file::inherit(&mut root, &found.source, registry),
        _ => Ok(Parents::default()),
    };
    let parents = parents.map_err(|mistake| mistakes.push(*mistake)).ok()?;
    if let document::Kind::Map(entries) = &mut root.kind {
        entries.retain(|entry| !entry.key.starts_with(EXTENSION));
    }
    Some(Opened { found, root, parents, kind })
}

/// As [`open`]. An existing cluster needs no file if it names a driver.
pub fn open_target(
    reader: &Reader,
    target: &TargetRef,
    bytes: &Range<usize>,
    registry: &Registry,
    mistakes: &mut Vec<Mistake>,
) -> Option<Opened> {
    let kind = Kind::Target;
    if !target.attaches() || !registry.knows(target) {
        return open(reader, &target.base, bytes, kind, registry, mistakes);
    }
    let (text, base, _) = as_line(target);
    let source = Source::new(COMMAND_LINE, text);
    let found = Found { name: target.base.clone(), kind: Some(kind), folder: None, source };
    Some(Opened {
        found,
        root: attached::driver_only(target, &base),
        parents: Parents::default(),
        kind,
    })
}

/// The arguments that select a target, with the positions of its name and of its source flag's value.
fn as_line(target: &TargetRef) -> (String, Range<usize>, Range<usize>) {
    let text = target.words().join(" ");
    let base = if target.base.is_empty() { 0 } else { "--target ".len() };
    let options: usize = target.source.options().iter().map(|word| word.len() + 1).sum();
    let value =
        text.len() - options - target.source.flag().map_or(0, |(_, value)| value.len())..text.len();
    (text, base..base + target.named().len(), value)
}

impl Opened {
    /// A workload without clients, whose one fault `--fault` replaces.
    pub fn fault_frame() -> Opened {
        let text = "phases: [{ healthy: 1s }, { pause: one, for: 24h }, { healthy: 1s }]";
        let source = Source::new("inject", text);
        let root = document::parse(&source).expect("it is YAML");
        let found = Found { name: "inject".into(), kind: None, folder: None, source };
        Opened { found, root, parents: Parents::default(), kind: Kind::Workload }
    }

    /// Gives a target without a driver that of shell commands, so that its nodes get clients.
    pub fn imply_shell_driver(&mut self, registry: &Registry) {
        let (root, start) = (&self.root, self.root.bytes.start..self.root.bytes.start);
        let mut of_driver = registry.drivers.iter().chain(&["driver", "extends"]);
        // `doctor` and `heal` read the file of an existing cluster without a workload.
        let is_implied = of_driver.all(|name| root.entry(name).is_none())
            && !attached::is_attached(root)
            && !compose::is_compose(&self.found.source.name, root);
        if let (true, document::Kind::Map(entries)) = (is_implied, &mut self.root.kind) {
            let value =
                Node { bytes: start.clone(), kind: document::Kind::Text(shell::NAME.into()) };
            entries.push(document::Entry { key: "driver".into(), key_bytes: start, value });
        }
    }

    pub fn is_built_in(&self) -> bool {
        self.found.kind.is_some()
    }

    /// Whether it is what it was named as; if not, that is the mistake.
    pub fn is(&self, wanted: Kind, reader: &Reader, bytes: &Range<usize>) -> bool {
        if self.kind != wanted {
            let (is, wanted) = (self.kind.as_str(), wanted.as_str());
            let written = &reader.source.text[bytes.clone()];
            let message = format!("`{written}` is a {is}, not a {wanted}");
            let accepted =
                format!("a {wanted} file or a built-in {wanted} (see `splitbrain list {wanted}s`)");
            reader.refuse(bytes, message, accepted);
        }
        self.kind == wanted
    }

    pub fn read<T>(self, read: impl FnOnce(&Reader, &Node, &str) -> T) -> Read<T> {
        let reader = self.parents.reader(&self.found.source);
        let value = read(&reader, &self.root, &self.found.name);
        Read { reader, value }
    }
}

/// The recipe of the target that the command line names, with the target's name.
pub fn open_recipe(
    line: &Reader,
    arguments: &Arguments,
    request: &RunRequest,
    registry: &Registry,
    mistakes: &mut Vec<Mistake>,
) -> Option<Read<(String, Recipe)>> {
    open_target(line, &request.target, &arguments.target, registry, mistakes)
        .filter(|file| file.is(Kind::Target, line, &arguments.target))
        .map(|file| read_recipe(file, &request.target, registry, None))
}

/// `pinned` are the nodes of a session in progress.
pub fn read_recipe(
    file: Opened,
    target: &TargetRef,
    registry: &Registry,
    pinned: Option<&[NodeSpec]>,
) -> Read<(String, Recipe)> {
    let (folder, overridden_sizes) = (file.found.folder.clone(), file.parents.sizes.clone());
    file.read(|reader, root, name| {
        let (text, named, bytes) = as_line(target);
        let line = Reader::new(&Source::new(COMMAND_LINE, text));
        let without =
            Vec::from_iter(target.source.omitted().map(|it| (it.into(), line.place(&bytes))));
        let recipe = match target.attaches() {
            true if target.has_no_driver() => Recipe::without_driver(),
            true => matches!(target.source, TargetSource::Compose { .. })
                .then(|| attached::read_errors_only(reader, root))
                .flatten()
                .unwrap_or_else(|| attached::read_without_nodes(reader, root, registry)),
            false => recipe::read_without(reader, root, registry, &without),
        };
        let mut recipe = Recipe { folder, ..recipe };
        recipe.overridden_sizes.extend(overridden_sizes);
        login::settle(&mut recipe, reader);
        let flag = attached::Flag { line: &line, bytes, file: root, registry, pinned };
        let mut name = name.to_string();
        let has_pods = match &target.source {
            TargetSource::Recipe => attached::selects_pods(root),
            source => matches!(source, TargetSource::Kube(_)),
        };
        login::check_secrets(reader, &recipe, has_pods);
        match &target.source {
            TargetSource::Kube(selection) => flag.kube(reader, selection, &mut recipe),
            TargetSource::Recipe if has_pods => flag.pods_of_file(reader, &mut recipe),
            TargetSource::Attach { addresses, supporting } => {
                flag.attach(reader, addresses, supporting, &mut recipe);
            }
            TargetSource::Compose { project: selection, url } => {
                let project = flag.compose(selection, url.as_deref(), &mut recipe);
                if target.has_no_driver() {
                    name = project.unwrap_or_else(|| selection.clone());
                }
            }
            TargetSource::Node(program) => {
                name = use_program(&line, &flag.bytes, program, &mut recipe).unwrap_or(name);
                // The target is now the program, which the recipe does not describe.
                recipe.about = None;
            }
            TargetSource::Without(_)
                if root.entry("compose").is_none()
                    && !compose::is_compose(&reader.source.name, root) =>
            {
                let message = "`--without` requires a Compose file, or a target with `compose`";
                line.refuse(&flag.bytes, message, "remove the flag");
            }
            TargetSource::Recipe | TargetSource::Without(_) => {}
        }
        // A recipe knows the timers of the servers that it starts, and a stated allowance holds as written.
        if recipe.attached.is_none() || root.entry("failover-allowance").is_some() {
            recipe.record.failover_timers.allowed = None;
        }
        attached::unused::report(reader, root, &target.source, registry, &mut recipe);
        if let Some(versions) = &target.versions {
            recipe.select_versions(&line, &named, &name, versions);
        } else if let Some((versions, bytes)) = recipe.versions.default.take() {
            recipe.select_versions(reader, &bytes, &name, &versions);
        }
        line.into_mistakes().into_iter().for_each(|mistake| reader.note(mistake));
        (name, recipe)
    })
}
