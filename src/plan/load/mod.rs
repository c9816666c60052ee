//! Turns a request into a run, or into all of its mistakes. [`load_for`] runs the four stages.

mod adapt;
mod alternatives;
mod changes;
mod command;
pub mod control;
mod crash_states;
mod extension;
mod files;
mod input;
mod join;
pub mod kinds;
mod lenient_commands;
mod member_settings;
mod node_count;
mod other_target;
pub mod planner;
mod read;
mod resolve;
pub mod search_space;
pub mod settings;
pub mod soak;
mod top_level;
mod validate;
pub mod vary;

use std::collections::BTreeSet;

use input::{Read, open_recipe};
use splitbrain_spec::cluster::versions::MinimumVersion;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{
    Need, NodeSpec, RunRequest, RunSpec, TargetRef, TargetSpec, WorkloadSpec, built_in,
};
use splitbrain_support::document::mistakes::Mistakes;

use crate::arguments::Arguments;
use crate::cluster::attached::kube::Proposal;
use crate::cluster::attached::with_nodes;
use crate::cluster::matrix::{Claim, Labels, Row};
use crate::cluster::recipe::Recipe;
use crate::registry::Registry;
use crate::rules::{Cluster, Subject};
use crate::workload::expectations;
use crate::workload::maelstrom::MaelstromRun;
use crate::yaml::fields::Reader;

/// Reads and checks everything; the error has all mistakes of both files and the command line.
pub fn load_spec(request: &RunRequest, registry: &Registry) -> Result<RunSpec, Mistakes> {
    load_with_command(request, registry, None)
}

/// [`load_spec`] for a run with the user's `command`.
pub fn load_with_command(
    request: &RunRequest,
    registry: &Registry,
    command: Option<UserCommand>,
) -> Result<RunSpec, Mistakes> {
    load_for(request, registry, Purpose::Run(command))
}

/// [`load_spec`] for `up`, whose user takes the place of a command. Once the session runs, its `nodes` replace
/// the current containers, some of which a fault may have stopped.
pub fn load_for_session(
    request: &RunRequest,
    registry: &Registry,
    nodes: Option<&[NodeSpec]>,
) -> Result<RunSpec, Mistakes> {
    let purpose = Purpose::Session(nodes.map(<[NodeSpec]>::to_vec));
    let load = |registry: &Registry| load_for(request, registry, purpose);
    with_nodes(nodes.unwrap_or_default(), registry, load)
}

/// A plan with only these faults, all at once, for the cluster of `running`. Its workload is not read again,
/// so it need not have a fault phase, or exist any more.
pub fn load_faults(
    running: &RunSpec,
    faults: &[String],
    seed: u64,
    registry: &Registry,
) -> Result<RunSpec, Mistakes> {
    let RunRequest { workload, target, set, .. } = running.request.clone();
    let (fault, seed, nodes) = (faults.to_vec(), Some(seed), running.target.nodes.all());
    let request = RunRequest { workload, target, set, fault, seed, ..RunRequest::default() };
    let purpose = Purpose::Faults(nodes.to_vec(), running.workload.config.clone());
    let load = |registry: &Registry| load_for(&request, registry, purpose);
    with_nodes(nodes, registry, load)
}

pub(crate) enum Purpose {
    /// Only the faults of `--fault`, on these nodes with this configuration.
    Faults(Vec<NodeSpec>, Vec<splitbrain_spec::config::ServerInput>),
    /// With its nodes, once it runs.
    Session(Option<Vec<NodeSpec>>),
    Run(Option<UserCommand>),
    /// A run of this workload, which has no file.
    Generated(Box<WorkloadSpec>, Option<UserCommand>),
    /// The workload may be [open](search_space::is_open).
    Hunt(Option<UserCommand>),
}

/// The plan of one workload, and what it was made from.
pub(crate) struct Loaded {
    pub plan: RunSpec,
    pub cluster: Cluster,
    pub recipe: Recipe,
    /// Of an open workload: the parts that the user wrote.
    pub written: Option<BTreeSet<Subject>>,
    /// `None` unless the file has `workloads`.
    pub origin: Option<join::Origin>,
}

/// What all stages know about the request.
struct Context<'a> {
    registry: &'a Registry<'a>,
    arguments: Arguments,
    /// Collects the mistakes on the command line.
    line: Reader,
    /// With the workload's own target and settings.
    request: RunRequest,
    seed: u64,
    /// Whether the workload is built in, so that advice must not be to edit it.
    is_built_in: bool,
    /// Empty if the target could not be read.
    driver: String,
}

impl Context<'_> {
    /// `None` unless the target is a Maelstrom program.
    fn maelstrom(&self) -> Option<MaelstromRun<'_>> {
        let Context { line, arguments, request, .. } = self;
        MaelstromRun { line, arguments, request }.of(&self.driver)
    }
}

/// Every stage goes on after a mistake as far as it can, so that all mistakes are reported together.
pub(crate) fn load_for(
    request: &RunRequest,
    registry: &Registry,
    purpose: Purpose,
) -> Result<RunSpec, Mistakes> {
    load_each(request, registry, &purpose, &planner::Cache::default())
        .and_then(|all| complete(&all))
}

/// Joins the plans of the workloads, and applies what concerns the whole run.
fn complete(all: &[Loaded]) -> Result<RunSpec, Mistakes> {
    crash_states::apply(join::join(all)).and_then(soak::apply)
}

/// Plans each workload of the file as if it were the only one.
fn load_each(
    request: &RunRequest,
    registry: &Registry,
    purpose: &Purpose,
    cache: &planner::Cache,
) -> Result<Vec<Loaded>, Mistakes> {
    let seed = request.seed.unwrap_or_else(|| rand::random::<u32>().into());
    let read = |index| read::files(request, registry, purpose, cache, seed, index);
    let first = read(0)?;
    let Some(names) = first.1.member.as_ref().map(|it| it.selected.all.clone()) else {
        return Ok(vec![load_one(first, purpose)?]);
    };
    let each = [Ok(first)].into_iter().chain((1..names.len()).map(read));
    join::collect(&names, each.map(|files| load_one(files?, purpose)).collect())
}

fn load_one(
    (context, mut inputs): (Context, read::Inputs),
    purpose: &Purpose,
) -> Result<Loaded, Mistakes> {
    let is_session = matches!(purpose, Purpose::Session(_) | Purpose::Faults(..));
    let command = command::choose(purpose, &mut inputs);
    // An invalid `command` must not also be reported as missing.
    let has_field = inputs.workload.as_ref().is_some_and(|it| it.value.entry("command").is_some());
    let Context { request, arguments, line, .. } = &context;
    let needs_single = [
        (is_session, "`up`"),
        (command.is_some(), "a run with a command"),
        (context.maelstrom().is_some(), "a Maelstrom program"),
    ];
    for (_, what) in needs_single.iter().filter(|it| it.0 && inputs.member.is_some()) {
        let message = format!("{what} does not support `workloads`");
        line.refuse(&arguments.workload, message, "use a file with a single workload");
    }
    let mut configured = read::configure(&context, &mut inputs);
    configured.cluster.has_command = command.is_some() || is_session || has_field;
    configured.cluster.is_shared = inputs.member.is_some();
    // `@every-node` after the name of an audit schedule.
    configured.cluster.no_primary |= built_in::base_name(&request.workload) != request.workload;
    match &mut inputs.workload {
        Some(workload) => {
            if is_session {
                crate::workload::fault_flag::ensure_fault_phase(&mut workload.value);
                // A session has no last phase.
                workload.value.workload.crash_states = Default::default();
            }
            let fault_flags = adapt::adapt(&context, &mut workload.value, &configured.cluster);
            let recipe = inputs.recipe.as_ref().map(|read| &read.value.1);

            validate::validate(&context, workload, recipe, &mut configured, &fault_flags);
        }
        None => expectations::check(&context.line, &context.arguments.expect),
    }
    resolve::resolve(context, inputs, configured, command)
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
pub fn load_target_spec(
    target: &TargetRef,
    set: &[String],
    registry: &Registry,
) -> Result<TargetSpec, Mistakes> {
    let request = RunRequest { target: target.clone(), set: set.to_vec(), ..RunRequest::default() };
    from_recipe(&request, registry, |line, arguments, reader, (name, mut recipe)| {
        let settings = recipe.choose([(line, &arguments.named.set[..])]);
        recipe.refuse_combinations(line, arguments, &settings);
        recipe.ask_driver(reader, registry, &settings);
        recipe.validate_nodes(reader, &settings);
        let mut target = recipe.resolve(&name, settings)?;
        target.forget_members();
        Some(target)
    })
}

/// The result of `--discover` for a selection of pods that asks for one.
pub fn load_proposal(target: &TargetRef, registry: &Registry) -> Result<Proposal, Mistakes> {
    let request = RunRequest { target: target.clone(), ..RunRequest::default() };
    from_recipe(&request, registry, |_, _, _, (_, recipe)| recipe.proposal)
}

/// The names of the admin operations that the recipe has with the request's settings.
pub fn load_admin_operations(
    request: &RunRequest,
    registry: &Registry,
) -> Result<Vec<String>, Mistakes> {
    from_recipe(request, registry, |line, arguments, _, (name, recipe)| {
        let settings = recipe.choose([(line, &arguments.named.set[..])]);
        Some(recipe.cluster(&name, &settings).admin.into_keys().collect())
    })
}

/// The oldest installed server that a target supports. `None` also if its recipe cannot be read.
pub fn load_minimum_version(target: &TargetRef, registry: &Registry) -> Option<MinimumVersion> {
    let request = RunRequest { target: target.clone(), ..RunRequest::default() };
    from_recipe(&request, registry, |_, _, _, (_, recipe)| Some(recipe.versions.minimum())).ok()?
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
    load_labelled_matrix(&target.into(), registry).map(|(measured, _)| measured)
}

/// Omits the rows whose settings the selected version does not have.
pub fn load_labelled_matrix(
    target: &TargetRef,
    registry: &Registry,
) -> Result<(Measured, Labels), Mistakes> {
    let request = RunRequest { target: target.clone(), ..RunRequest::default() };
    from_recipe(&request, registry, |_, _, _, (name, recipe)| {
        let rows = recipe.matrix.into_iter().zip(recipe.labels.rows);
        let (rows, labels) = rows.filter(|(row, _)| recipe.versions.allow(&row.settings)).unzip();
        let labels = Labels { rows: labels, ..recipe.labels };
        Some((Measured { name, claim: recipe.claim, rows }, labels))
    })
}

/// What a target needs on this machine, whatever its settings; its driver is not asked.
pub fn load_recipe_needs(target: &TargetRef, registry: &Registry) -> Result<Vec<Need>, Mistakes> {
    let request = RunRequest { target: target.clone(), ..RunRequest::default() };
    from_recipe(&request, registry, |line, arguments, _, (name, recipe)| {
        if recipe.attached.is_some() {
            let message = format!("cannot install `{name}`: it describes an existing cluster");
            line.refuse(&arguments.target, message, "a target that splitbrain starts");
        }
        Some(recipe.installable_needs())
    })
}
