//! The first stage: finds and reads the workload and the target, and applies the settings.

use std::collections::BTreeSet;
use std::path::Path;

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::{
    NodeRole, Note, Override, Overrides, RunRequest, TargetRef, TargetSpec, built_in,
};
use splitbrain_support::document::Node;
use splitbrain_support::document::mistakes::{Mistake, Mistakes};

use super::changes::Original;
use super::input::{self, Opened, Read};
use super::join::Origin;
use super::kinds::Kind;
use super::node_count::Assignment;
use super::other_target::NamedTarget;
use super::planner::{self, Cache};
use super::{Context, Purpose, member_settings, node_count, search_space, top_level};
use crate::arguments::Arguments;
use crate::cluster::recipe::Recipe;
use crate::cluster::versions::rebase;
use crate::registry::Registry;
use crate::rules::{Cluster, Subject};
use crate::workload::adapt::decisions::{Feature, features};
use crate::workload::members::{self, Selected};
use crate::workload::own_target::{self, Choice};
use crate::workload::{self, Draft};
use crate::yaml::fields::Reader;

/// The two files, as far as they could be read.
pub struct Inputs {
    pub workload: Option<Read<Draft>>,
    /// With the name of the target.
    pub recipe: Option<Read<(String, Recipe)>>,
    /// Of an open workload: the parts that the user wrote.
    pub written: Option<BTreeSet<Subject>>,
    /// Of a workload with `adapt`, before it is changed.
    pub features: Option<Vec<Feature>>,
    /// `None` for a built-in workload, which the user did not write.
    pub original: Option<Original>,
    /// Of the target and its settings.
    pub changes: Vec<Note>,
    /// Syntax errors. All other mistakes are with the readers.
    pub mistakes: Vec<Mistake>,
    /// The workload's own `set`.
    own_settings: Vec<Assignment>,
    /// `None` unless the file has `workloads`.
    pub member: Option<MemberInput>,
}

/// One of several workloads, and the settings that name it in the file and on the command line.
pub struct MemberInput {
    pub selected: Selected,
    of_file: Vec<Assignment>,
    of_line: Vec<Assignment>,
}

impl MemberInput {
    /// The workload's own settings to which a qualified one gives another value.
    fn overridden(&self) -> impl Iterator<Item = Note> {
        let why = |other: &str| format!("`{}.{other}` overrides it", self.selected.name);
        own_target::overridden(&self.selected.set, self.of_line.iter().chain(&self.of_file), why)
    }
}

/// The recipe with its settings applied.
#[derive(Default)]
pub struct Configured {
    pub cluster: Cluster,
    /// `None` if the recipe is incomplete.
    pub target: Option<TargetSpec>,
    /// The recipe and its settings before the driver was asked, for trying other settings.
    pub unasked: Option<(Recipe, Settings)>,
    pub origin: Option<Origin>,
}

/// Reads both files. For a hunt, the workload may leave its schedule open.
/// `seed` applies if neither the request nor the file has one, and `index` selects an entry of `workloads`.
///
/// # Errors
/// If the two arguments are swapped, which makes every other error meaningless.
pub fn files<'a>(
    request: &RunRequest,
    registry: &'a Registry<'a>,
    purpose: &Purpose,
    cache: &Cache,
    seed: u64,
    index: usize,
) -> Result<(Context<'a>, Inputs), Mistakes> {
    let (may_be_open, pinned) = match purpose {
        Purpose::Session(nodes) => (false, nodes.as_deref()),
        Purpose::Faults(nodes, _) => (false, Some(&nodes[..])),
        Purpose::Run(_) | Purpose::Generated(..) => (false, None),
        Purpose::Hunt(_) => (true, None),
    };
    let mut arguments = Arguments::new(request);
    let line = Reader::new(&arguments.source);
    let mut mistakes = Vec::new();

    let name = built_in::base_name(&request.workload);
    let place = &arguments.workload;
    let workload = match purpose {
        Purpose::Faults(..) => Some(Opened::fault_frame()),
        Purpose::Generated(..) => None,
        _ => cache.workload(name, || {
            input::open(&line, name, place, Kind::Workload, registry, &mut mistakes)
        }),
    };
    let names_target = !request.target.is_empty();
    let open_target =
        || input::open_target(&line, &request.target, &arguments.target, registry, &mut mistakes);
    let target = names_target.then(|| cache.target(open_target)).flatten();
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
    let (mut written, mut selected) = (None, None);
    let mut read_root = |reader: &Reader, root: &Node, name: &str| {
        let single;
        (selected, single) = members::select(reader, root, index).unzip();
        let root = single.as_ref().unwrap_or(root);
        let seed = request.seed.or(workload::own_seed(reader, root)).unwrap_or(seed);
        if !may_be_open || !search_space::is_open(root, is_built_in.then_some(&request.workload)) {
            let soak = super::soak::length(request).filter(|_| request.time.is_none());
            return workload::read_for(reader, root, name, seed, soak.unwrap_or_default());
        }
        let draft = search_space::read(reader, root, name, seed);
        let mut chosen = search_space::written(&draft, is_built_in);
        // `--rate` is a total, so the number of clients must stay too.
        let Overrides { rate, concurrency, .. } = &request.overrides;
        chosen.extend(rate.as_ref().map(|_| Subject::Rate));
        chosen.extend(rate.as_ref().or(concurrency.as_ref()).map(|_| Subject::Clients));
        written = Some(chosen);
        draft
    };
    let read = |reader: &Reader, root: &Node, name: &str| {
        // It is read even without `--control`, for which its errors must not wait.
        let control = own_target::with_control_client(root).map(|it| read_root(reader, &it, name));
        control.filter(|_| request.control).unwrap_or_else(|| read_root(reader, root, name))
    };
    let mut workload = match purpose {
        Purpose::Generated(workload, _) => {
            selected = planner::selected(workload, index);
            Some(planner::draft(&workload.each()[index], name, seed))
        }
        _ => workload.map(|file| file.read(read)),
    };
    let seed = workload.as_ref().map_or(seed, |read| read.value.seed);

    let mut request = request.clone();
    let own = workload.as_ref().map(|read| read.value.own_targets.beside(&line, &arguments));
    let Choice { named: mut own, config, is_replaced, overridden } = own.unwrap_or_default();
    let original = workload.as_ref().filter(|_| !is_built_in).map(|it| Original::of(&it.value));
    let mut changes = if is_built_in { Vec::new() } else { overridden };
    let mut target = match (&own.target, &workload) {
        (Some((written, bytes)), Some(Read { reader, .. })) if !names_target => {
            request.target = own_target(written, &request.workload, is_built_in, registry);
            input::open_target(reader, &request.target, bytes, registry, &mut mistakes)
                .filter(|file| file.is(Kind::Target, reader, bytes))
        }
        _ => target.filter(|file| file.is(Kind::Target, &line, &arguments.target)),
    };
    // The faults of a session in progress are planned without its workload.
    let has_clients = workload.as_ref().is_some_and(|it| it.value.workload.shell.is_some())
        || pinned.unwrap_or_default().iter().any(|it| it.role == NodeRole::Database);
    if let Some(file) = target.as_mut().filter(|_| has_clients && !request.target.attaches()) {
        file.imply_shell_driver(registry);
    }
    let mut recipe = target
        .map(|file| cache.recipe(|| input::read_recipe(file, &request.target, registry, pinned)));
    // Without its project, every error in the workload would be a consequence.
    if request.target.has_no_driver()
        && let Some(read) = recipe.take_if(|it| it.value.1.attached.is_none())
    {
        return Err(Mistakes::new(read.reader.into_mistakes()));
    }
    if let Some(recipe) = recipe.as_ref().filter(|_| names_target) {
        let members = selected.as_ref().map(|it| it.all.clone()).unwrap_or_default();
        let (recipe, of_line) = (&recipe.value.1, &arguments.named.set);
        let size = workload.as_ref().and_then(|it| node_count::assignment(&it.value, recipe));
        let shared = size.as_slice();
        let target =
            NamedTarget { recipe, is_other: is_replaced, of_line, shared, members: &members };
        changes.extend(target.filter(&mut own.set));
        // A workload's own settings take precedence over the shared ones.
        let shared = &[shared, &own.set, of_line].concat();
        let target = NamedTarget { of_line: &[], shared, ..target };
        changes.extend(selected.iter_mut().flat_map(|it| target.filter(&mut it.set)));
    }
    if let Some((workload, recipe)) = workload.as_mut().zip(recipe.as_mut()) {
        let (name, recipe) = &mut recipe.value;
        let draft = &workload.value;
        if let Some(entry) =
            draft.own_targets.control_config().filter(|_| !names_target && !request.control)
        {
            // Its errors must not wait for `--control`.
            recipe
                .clone()
                .add_config((&workload.reader, std::slice::from_ref(entry), &[]), (&line, &[]));
        }
        let stored =
            if let Purpose::Faults(_, config) = purpose { config } else { &draft.workload.config };
        workload.value.workload.config =
            recipe.add_config((&workload.reader, &config, stored), (&line, &arguments.config));
        // Settings change the number of nodes, but not their names.
        let nodes = recipe.cluster(name, &recipe.choose([])).nodes;
        workload.value.resolve_selectors(nodes.unwrap_or_default());
        node_count::choose(workload, recipe, &arguments.named.set, &mut own.set);
        let shared = [&arguments.named.set[..], &own.set].concat();
        let set = selected.as_mut().map_or(&mut own.set, |it| &mut it.set);
        top_level::choose_isolation(workload, recipe, &shared, set);
        top_level::point_to_set(workload, recipe);
    }
    request.set.extend(own.set.iter().map(|(set, _)| set.clone()));
    let member = selected.map(|selected| MemberInput {
        of_file: member_settings::take_qualified(&selected, &mut own.set),
        of_line: member_settings::take_qualified(&selected, &mut arguments.named.set),
        selected,
    });
    changes.extend(member.iter().filter(|_| !is_built_in).flat_map(MemberInput::overridden));
    request.control = false;
    request.target.versions = recipe.as_ref().and_then(|read| read.value.1.versions.selector());

    let driver = recipe.as_ref().map(|read| read.value.1.driver.clone()).unwrap_or_default();
    let context = Context { registry, arguments, line, request, seed, is_built_in, driver };
    let features = workload.as_ref().and_then(|read| features(&read.value));
    Ok((
        context,
        Inputs {
            workload,
            recipe,
            written,
            features,
            original,
            changes,
            mistakes,
            own_settings: own.set,
            member,
        },
    ))
}

/// The target that a workload names. A path is relative to the workload's file.
fn own_target(
    target: &TargetRef,
    workload: &str,
    is_built_in: bool,
    registry: &Registry,
) -> TargetRef {
    let versions = target.versions.as_ref().map(|it| rebase(it, workload.as_ref()));
    let target = &TargetRef { versions, ..target.clone() };
    if is_built_in || registry.knows(target) {
        return target.clone();
    }
    // A file name may contain what looks like a flag.
    let whole = Path::new(workload).with_file_name(target.to_string());
    match whole.is_file() {
        true => TargetRef::default().at(&whole),
        false => target.at(&Path::new(workload).with_file_name(&target.base)),
    }
}

/// Applies the settings of the command line and of the workload to the recipe.
pub fn configure(context: &Context, inputs: &mut Inputs) -> Configured {
    let Context { registry, arguments, line, .. } = context;
    let Some(Read { value: (name, recipe), reader }) = &mut inputs.recipe else {
        return Configured::default();
    };
    let of_line = (line, &arguments.named.set[..]);
    let of_workload = inputs.workload.as_ref().map(|read| (&read.reader, &inputs.own_settings[..]));
    let mut settings = recipe.choose([of_line].into_iter().chain(of_workload));
    let origin = inputs.member.as_ref().zip(of_workload).map(|(member, (file, _))| {
        let MemberInput { selected, of_file, of_line } = member;
        let sources = [(file, &selected.set[..]), (file, of_file), (line, of_line)];
        let set = member_settings::apply(context, (reader, recipe), sources, &mut settings);
        Origin { place: file.place(&selected.bytes), set }
    });
    if let Some((maelstrom, draft)) = context.maelstrom().zip(inputs.workload.as_mut()) {
        maelstrom.before_faults(&mut draft.value, &mut settings);
    }
    recipe.refuse_combinations(line, arguments, &settings);
    let mut url_changes = recipe.url_changes(&settings);
    if let Some(shell) = inputs.workload.as_mut().and_then(|it| it.value.workload.shell.as_mut()) {
        if shell.code.is_some() {
            let nodes = recipe.cluster(name, &settings).nodes.map_or(0, |it| it.database().len());
            url_changes = recipe.pass_to_code(shell, &settings, nodes);
        }
        inputs.changes.extend(member_settings::unused_by(
            shell,
            context,
            (reader, recipe),
            &settings,
        ));
    }
    inputs.changes.extend(node_count::overridden(recipe, &settings, &context.request.set));
    inputs.changes.extend(url_changes);
    let unasked = Some((recipe.clone(), settings.clone()));
    recipe.ask_driver(reader, registry, &settings);
    recipe.validate_nodes(reader, &settings);
    let (mut cluster, flags) =
        (recipe.cluster(name, &settings), &context.request.overrides.cluster);
    cluster.traits.failover = flags.failover.or(cluster.traits.failover);
    for flag in [Override::Applications, Override::Start] {
        if let Some((_, bytes)) = arguments.overrides.get(&flag)
            && !cluster.attached
            && !context.request.target.attaches()
        {
            line.refuse(bytes, format!("`{flag}` requires an existing cluster"), "remove the flag");
        }
    }
    if let Some((workload, topology)) = inputs.workload.as_mut().zip(cluster.nodes.as_ref()) {
        node_count::verify(workload, &cluster);
        workload::regions::place(&workload.reader, &mut workload.value, topology);
    }
    let mut target = recipe.resolve(name, settings);
    target.iter_mut().for_each(|target| {
        flags.apply(target);
        context.request.overrides.processes.apply(target);
        let warnings = recipe.config_warnings(target);
        target.stack.warnings.extend(warnings);
    });
    if let Some(read) = &inputs.workload {
        workload::script::shell::apply(&read.value.workload, &mut cluster, target.as_mut());
    }
    Configured { cluster, target, unasked, origin }
}
