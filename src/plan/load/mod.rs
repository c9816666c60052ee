//! From what was asked for to what it means, or to all that is wrong with it.

mod alternatives;
mod files;
mod input;
pub mod kinds;
pub mod search_space;

use std::collections::BTreeSet;
use std::path::Path;

use crate::document::Node;
use crate::document::mistakes::Mistakes;
use crate::plan::arguments::Arguments;
use crate::plan::registry::Registry;
use crate::plan::rules::{self, Cluster, Subject, admin, partitions};
use crate::plan::target::fault_options;
use crate::plan::target::matrix::{Claim, Labels, Row};
use crate::plan::target::recipe::Recipe;
use crate::plan::workload::adapt::{self, audit, default_rate, partition_length, scale};
use crate::plan::workload::maelstrom::Fitting;
use crate::plan::workload::{self, draw, expectations, fault_flag, sql};
use crate::plan::yaml::fields::Reader;
use crate::spec::built_in;
use crate::spec::command::UserCommand;
use crate::spec::{Need, RunSpec, TargetSpec};
use crate::spec::{RunRequest, TargetRef};
use input::{Opened, Read, open, open_recipe, read_recipe};
use kinds::Kind;

/// Reads and checks everything; the error has all mistakes of both files and the command line.
pub fn load(request: &RunRequest, registry: &Registry) -> Result<RunSpec, Mistakes> {
    load_with_command(request, registry, None)
}

/// [`load`] for a run with the user's `command`.
pub(crate) fn load_with_command(
    request: &RunRequest,
    registry: &Registry,
    command: Option<UserCommand>,
) -> Result<RunSpec, Mistakes> {
    load_for(request, registry, Purpose::Run(command)).map(|loaded| loaded.plan)
}

pub(crate) enum Purpose {
    Run(Option<UserCommand>),
    /// The workload may be [open](search_space::is_open).
    Hunt,
}

/// A plan and what it was made from.
pub(crate) struct Loaded {
    pub plan: RunSpec,
    pub cluster: Cluster,
    pub recipe: Recipe,
    /// Of an open workload: the parts that the user wrote.
    pub written: Option<BTreeSet<Subject>>,
}

pub(crate) fn load_for(
    request: &RunRequest,
    registry: &Registry,
    purpose: Purpose,
) -> Result<Loaded, Mistakes> {
    let (command, is_hunt) = match purpose {
        Purpose::Run(command) => (command, false),
        Purpose::Hunt => (None, true),
    };
    let arguments = Arguments::new(request);
    let line = Reader::new(&arguments.source);
    let mut mistakes = Vec::new();

    let mut open =
        |reader: &Reader, named, kind| open(reader, named, kind, registry, &mut mistakes);
    let name = built_in::base_name(&request.workload);
    let ignores_leader = name != request.workload;
    let workload = open(&line, (name, &arguments.workload), Kind::Workload);
    let named = arguments.named.target.as_ref();
    let target = named.and_then(|(written, bytes)| open(&line, (written, bytes), Kind::Target));
    if let (Some(first), Some(second)) = (&workload, &target)
        && (first.kind, second.kind) == (Kind::Target, Kind::Workload)
    {
        let (target, workload) = (&request.workload, &request.target);
        let message = format!(
            "the arguments are swapped: `{workload}` is a workload and `{target}` is a target"
        );
        line.refuse(&arguments.both(), message, format!("use `{workload} --target {target}`"));
        return Err(Mistakes::new(line.into_mistakes()));
    }
    let workload = workload.filter(|file| file.is(Kind::Workload, &line, &arguments.workload));
    let is_built_in = workload.as_ref().is_some_and(Opened::is_built_in);
    let seed = request.seed.unwrap_or_else(|| rand::random::<u32>().into());
    let mut written = None;
    let read = |reader: &Reader, root: &Node, name: &str| {
        if !is_hunt || !search_space::is_open(root, is_built_in.then_some(&request.workload)) {
            return workload::read(reader, root, name, seed);
        }
        let draft = search_space::read(reader, root, name, seed);
        written = Some(search_space::written(&draft, is_built_in));
        draft
    };
    let mut draft = workload.map(|file| file.read(read));
    let mut request = request.clone();
    let own = draft.as_ref().map(|read| read.value.own_targets.beside(&line, &arguments));
    let own = own.unwrap_or_default();
    let target = match (&own.target, &draft) {
        (Some((written, bytes)), Some(Read { reader, .. })) if named.is_none() => {
            let is_beside = !is_built_in && !registry.knows(TargetRef::parse(written));
            let path = Path::new(&request.workload).with_file_name(written);
            request.target =
                if is_beside { path.to_string_lossy().into() } else { written.clone() };
            open(reader, (&request.target, bytes), Kind::Target)
                .filter(|file| file.is(Kind::Target, reader, bytes))
        }
        _ => target.filter(|file| file.is(Kind::Target, &line, &arguments.target)),
    };
    request.set.extend(own.set.iter().map(|(set, _)| set.clone()));
    request.control = false;
    let mut recipe = target.map(|file| read_recipe(file, registry));

    let program = Fitting { line: &line, arguments: &arguments, request: &request, is_built_in };
    let program = recipe.as_ref().and_then(|read| program.of(&read.value.1.driver));

    let mut cluster = Cluster::default();
    let mut target = None;
    let mut as_written = None;
    if let Some(Read { value: (name, recipe), reader }) = &mut recipe {
        let of_line = (&line, &arguments.named.set[..]);
        let of_workload = draft.as_ref().map(|read| (&read.reader, &own.set[..]));
        let mut settings = recipe.choose([of_line].into_iter().chain(of_workload));
        if let Some((fitting, draft)) = program.as_ref().zip(draft.as_mut()) {
            fitting.before_faults(&mut draft.value.workload, &mut settings);
        }
        recipe.refuse_combinations(&line, &arguments, &settings);
        as_written = Some((recipe.clone(), settings.clone()));
        recipe.ask_driver(reader, registry, &settings);
        cluster = recipe.cluster(name, &settings);
        target = recipe.resolve(name, settings);
    }
    cluster.has_command = command.is_some();
    cluster.no_primary |= ignores_leader;
    let is_attached = recipe.as_ref().is_some_and(|read| read.value.1.attached.is_some());
    if let Some(Read { value: draft, reader }) = &mut draft {
        let leaderless = is_built_in && cluster.no_primary;
        let is_audit = is_built_in && request.workload.starts_with(built_in::AUDIT_PREFIX);
        if is_audit && leaderless && arguments.fault.is_empty() {
            audit::rotate_leader(&mut draft.workload, cluster.nodes.as_deref().unwrap_or_default());
        }
        adapt::to_target(draft, &cluster, is_built_in);
        let of_line = fault_flag::put(&line, &arguments.fault, draft, leaderless);
        if leaderless {
            // Any other explicit request for the leader in `--fault` is rejected below.
            draft.workload.isolate_any();
        }
        adapt::durability(draft, is_built_in, !arguments.fault.is_empty());
        if draft.workload.clients == 0 && !draft.places.contains_key(&Subject::Checks) {
            draft.workload.checks.clear();
        }
        admin::fill_in_nodes(&mut draft.workload, &cluster);
        if is_audit {
            audit::fit_phases(&mut draft.workload, &cluster);
            draft.await_recovery = true;
        }
        program.iter().for_each(|fitting| fitting.select_episode(&mut draft.workload));
        let written_phases = draft.workload.phases.clone();
        if let Some(nodes) = cluster.nodes.as_ref().filter(|_| is_attached) {
            default_rate::set_for_attached(
                &mut draft.workload,
                nodes.len(),
                cluster.failover_allowance,
            );
        }
        if let Some((time, bytes)) = &arguments.time {
            scale::scale(&line, time, bytes, draft, written_phases);
        }
        if let Some(allowance) = cluster.failover_allowance {
            partition_length::lengthen(&mut draft.workload, allowance);
        }
        for (bytes, several) in &draft.isolated_together {
            let accepted = partitions::instead_of_isolating(several, &cluster);
            reader.refuse(bytes, "`isolate` takes only one node", accepted);
        }
        let mut problems = rules::problems(&draft.workload, draft.unclear, &cluster);
        if let (Some(recipe), Some(target)) = (&recipe, &mut target) {
            problems.extend(fault_options::render(&mut draft.workload, &recipe.value.1, target));
        }
        // The same fault may stand in several phases.
        let mut told = BTreeSet::new();
        problems.retain(|problem| {
            let bytes = of_line.of(&problem.subject);
            if let Some(bytes) = bytes
                && told.insert((bytes.start, problem.message.clone()))
            {
                line.refuse(bytes, &*problem.message, &*problem.accepted);
            }
            bytes.is_none()
        });
        let settings = as_written
            .filter(|_| problems.iter().any(alternatives::is_unsupported))
            .and_then(|(recipe, settings)| {
                alternatives::other_settings(
                    &draft.workload,
                    &recipe,
                    &settings,
                    &arguments,
                    registry,
                )
            });
        if is_built_in && !problems.is_empty() {
            let other = || alternatives::other_workload(&draft.workload, &cluster);
            if let Some(advice) = settings.or_else(other) {
                let message = alternatives::summary(&draft.workload, &problems);
                line.refuse(&arguments.workload, message, advice);
                problems.clear();
            }
        } else if let Some(advice) = settings {
            let unsupported = problems.iter_mut().filter(|it| alternatives::is_unsupported(it));
            unsupported.for_each(|problem| problem.accepted = advice.clone());
        }
        for problem in problems {
            let place = draft.place(&problem.subject);
            reader.refuse(&place, problem.message, problem.accepted);
        }
        expectations::add(&line, &arguments.expect, &mut draft.workload, draft.unclear, &cluster);
        if let Some(allowance) = cluster.failover_allowance {
            let may_exceed = is_built_in && arguments.time.is_none();
            partition_length::lengthen_for_limit(&mut draft.workload, allowance, may_exceed);
        }
    } else {
        expectations::check(&line, &arguments.expect);
    }

    let mut workload = None;
    if let Some(Read { value: draft, reader }) = draft {
        if let (Some(target), Some(Read { value: (_, recipe), .. })) = (&mut target, &recipe) {
            draft.data.check(&reader, &draft.workload, target, recipe.max_value_size(target));
            let mut extras = target.extras();
            extras.admin = recipe.admin_commands(target, &admin::used(&draft.workload));
            extras.data = draft.data.data;
            draft.sql.iter().for_each(|script| sql::check(&reader, script, &target.driver));
            extras.sql = draft.sql;
            extras.command = command;
            extras.await_recovery = draft.await_recovery;
            target.set_extras(&extras);
        }
        workload = Some(draft.workload);
        mistakes.extend(reader.into_mistakes());
    }
    let recipe = recipe.map(|Read { value: (_, recipe), reader }| {
        mistakes.extend(reader.into_mistakes());
        recipe
    });
    mistakes.extend(line.into_mistakes());
    match (workload, target, recipe) {
        (Some(mut workload), Some(mut target), Some(recipe)) if mistakes.is_empty() => {
            if !workload.needs().members && written.is_none() {
                target.forget_members();
            }
            draw::draw(&mut workload.phases, &target.node_names(), seed);
            Ok(Loaded {
                plan: RunSpec { request, seed, workload, target },
                cluster,
                recipe,
                written,
            })
        }
        _ => Err(Mistakes::new(mistakes)),
    }
}

/// What is taken from the recipe that a request names, with its name, unless something is wrong with it.
fn from_recipe<T>(
    request: &RunRequest,
    registry: &Registry,
    take: impl FnOnce(&Reader, &Arguments, &Reader, (String, Recipe)) -> Option<T>,
) -> Result<T, Mistakes> {
    let arguments = Arguments::new(request);
    let line = Reader::new(&arguments.source);
    let mut mistakes = Vec::new();
    let mut taken = None;
    if let Some(Read { value, reader }) =
        open_recipe(&line, &arguments, request, registry, &mut mistakes)
    {
        taken = take(&line, &arguments, &reader, value);
        mistakes.extend(reader.into_mistakes());
    }
    mistakes.extend(line.into_mistakes());
    taken.filter(|_| mistakes.is_empty()).ok_or_else(|| Mistakes::new(mistakes))
}

/// Reads and checks a target alone; `set` has the `NAME=VALUE` of each `--set`.
pub fn load_target(
    target: &str,
    set: &[String],
    registry: &Registry,
) -> Result<TargetSpec, Mistakes> {
    let request =
        RunRequest { target: target.to_string(), set: set.to_vec(), ..RunRequest::default() };
    from_recipe(&request, registry, |line, arguments, reader, (name, mut recipe)| {
        let settings = recipe.choose([(line, &arguments.named.set[..])]);
        recipe.refuse_combinations(line, arguments, &settings);
        recipe.ask_driver(reader, registry, &settings);
        let mut target = recipe.resolve(&name, settings)?;
        target.forget_members();
        Some(target)
    })
}

/// The names of the admin operations that the recipe has with the request's settings.
pub(crate) fn load_admin_operations(
    request: &RunRequest,
    registry: &Registry,
) -> Result<Vec<String>, Mistakes> {
    from_recipe(request, registry, |line, arguments, _, (name, recipe)| {
        let settings = recipe.choose([(line, &arguments.named.set[..])]);
        Some(recipe.cluster(&name, &settings).admin.into_keys().collect())
    })
}

/// What is to be measured of a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Measured {
    /// Name of the target.
    pub name: String,
    pub claim: Option<Claim>,
    pub rows: Vec<Row>,
}

/// Reads and checks a target for its claim and the rows of its matrix.
pub fn load_matrix(target: &str, registry: &Registry) -> Result<Measured, Mistakes> {
    load_labelled_matrix(target, registry).map(|(measured, _)| measured)
}

pub(crate) fn load_labelled_matrix(
    target: &str,
    registry: &Registry,
) -> Result<(Measured, Labels), Mistakes> {
    let request = RunRequest { target: target.to_string(), ..RunRequest::default() };
    from_recipe(&request, registry, |_, _, _, (name, recipe)| {
        Some((Measured { name, claim: recipe.claim, rows: recipe.matrix }, recipe.labels))
    })
}

/// What a target needs on this machine, whatever its settings; its driver is not asked.
pub fn load_needs(target: &str, registry: &Registry) -> Result<Vec<Need>, Mistakes> {
    let request = RunRequest { target: target.to_string(), ..RunRequest::default() };
    from_recipe(&request, registry, |line, arguments, _, (name, recipe)| {
        if recipe.attached.is_some() {
            let message = format!("cannot install `{name}`: it describes an existing cluster");
            line.refuse(&arguments.target, message, "a target that splitbrain starts");
        }
        Some(recipe.installable_needs())
    })
}

impl workload::Draft {
    /// Where a part was written: itself, else what it is in, else the beginning of the file.
    fn place(&self, subject: &Subject) -> std::ops::Range<usize> {
        let known = |subject: &Subject| self.places.get(subject).cloned();
        known(subject).or_else(|| known(&subject.parent()?)).unwrap_or(0..0)
    }
}
