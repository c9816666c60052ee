//! What `hunt` may vary in a workload without a schedule, and which schedules the target accepts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use splitbrain_faults::{FaultSpec, Trigger, TriggerEvent};
use splitbrain_spec::built_in::AUDIT_PREFIX;
use splitbrain_spec::workload::data::Data;
use splitbrain_spec::{Check, PhaseSpec, RunSpec, WorkloadSpec};
use splitbrain_support::document;
use splitbrain_support::document::source::Source;
use splitbrain_support::document::{Kind, Node};

use super::Loaded;
use super::join::join;
use crate::cluster::recipe::Condition;
use crate::rules::{self, Cluster, Subject, Unclear, admin};
use crate::workload::{self, Draft, adapt, data, phases};
use crate::yaml::fields::Reader;

/// The default workload of `hunt`.
pub const DEFAULT: &str = "hunt";
/// Every drawn schedule lies between these phases.
const FRAME: &str = "phases: [{ healthy: 500ms }, { settle: 30s }]";
/// The time that a command gets for its setup before the first fault.
const COMMAND_SETUP: Duration = Duration::from_secs(4);
/// The time that the application gets after the last recovery, before the command is told to finish.
const COMMAND_GRACE: Duration = Duration::from_secs(3);

/// A workload and a target, with everything that a search for failing schedules needs to know.
#[derive(Debug, Clone)]
pub struct SearchSpace {
    /// Every schedule goes after the first of its phases. Its target has the programs of all
    /// admin operations and membership changes among its needs.
    pub plan: RunSpec,
    pub fixed: Fixed,
    /// The recipe's stress settings that neither the command line nor the workload sets.
    pub stress: Condition,
    /// Whether the recipe has any, including those that are set.
    pub declares_stress: bool,
    /// The faults that the recipe excludes with the chosen settings, each with its reason.
    pub excluded: BTreeMap<String, String>,
    /// The file patterns whose truncation on one node the recipe claims to survive.
    pub truncatable: Vec<String>,
    /// The workload's `crash-states`, which only the runs that search them get.
    pub crash_states: Duration,
    cluster: Cluster,
    max_value_size: Option<usize>,
    /// The space of each workload, if there are several.
    members: Vec<SearchSpace>,
}

/// The fields that must not vary: those that the user's workload sets, and the load on an existing cluster.
#[derive(Debug, Clone, Copy)]
pub struct Fixed {
    pub operations: bool,
    pub keys: bool,
    pub writes_per_key: bool,
    pub clients: bool,
    pub rate: bool,
    pub key_choice: bool,
    /// Either of the two timeouts.
    pub timeout: bool,
}

/// What to hunt with.
pub enum HuntInput {
    /// The workload has its own schedule.
    Scheduled(Box<RunSpec>),
    Open(Box<SearchSpace>),
}

impl HuntInput {
    pub fn plan(&self) -> &RunSpec {
        match self {
            HuntInput::Scheduled(plan) => plan,
            HuntInput::Open(space) => &space.plan,
        }
    }

    /// From the plan of each workload.
    pub(super) fn of(mut all: Vec<Loaded>) -> HuntInput {
        let spaces: Option<Vec<_>> = all.iter_mut().map(Loaded::open).collect();
        let plan = join(&all);
        let Some(spaces) = spaces else { return HuntInput::Scheduled(Box::new(plan)) };
        let mut whole = SearchSpace { plan, ..spaces[0].clone() };
        if whole.plan.has_members() {
            whole.stress.retain(|name, _| spaces.iter().all(|it| it.stress.contains_key(name)));
            whole.excluded.extend(spaces.iter().flat_map(|it| it.excluded.clone()));
            // The schedules must suit the slowest clients.
            let target = &mut whole.plan.target;
            for own in spaces.iter().map(|it| &it.plan.target) {
                target.failover_allowance = target.failover_allowance.max(own.failover_allowance);
                target.warm_up = target.warm_up.max(own.warm_up);
            }
            whole.members = spaces;
        }
        HuntInput::Open(Box::new(whole))
    }
}

impl Loaded {
    /// Prepares the plan for drawn schedules, and returns their space. `None` if it has its own schedule.
    fn open(&mut self) -> Option<SearchSpace> {
        let Loaded { plan, cluster, recipe, written, origin } = self;
        let written = written.as_ref()?;
        let workload = &mut plan.workload;
        if !written.contains(&Subject::Checks) {
            workload.checks.retain(|check| *check != Check::Available);
        }
        if plan.command.is_some() {
            workload.phases.splice(..1, [COMMAND_SETUP, COMMAND_GRACE].map(PhaseSpec::healthy));
            if plan.request.workload == DEFAULT {
                workload.clients = 0;
            }
        }
        if workload.clients == 0 {
            workload.checks.clear();
        }
        let crash_states = std::mem::take(&mut workload.crash_states);
        let is_attached = plan.target.is_attached();
        // The default load of commands is already as much as they allow.
        let has_shell = workload.shell.is_some();
        if is_attached && !has_shell && !written.contains(&Subject::Rate) {
            workload.rate = None;
            adapt::default_rate::set_for_attached(
                workload,
                plan.target.nodes.database().len(),
                None,
            );
        }
        let fixed = Fixed {
            operations: written.contains(&Subject::Operations)
                || workload.shell.as_ref().is_some_and(|it| it.module_decides_operations()),
            keys: written.contains(&Subject::Keys) || has_shell,
            key_choice: written.contains(&Subject::KeyChoice),
            timeout: written.contains(&Subject::Timeout) || written.contains(&Subject::LongTimeout),
            writes_per_key: written.contains(&Subject::WritesPerKey),
            clients: written.contains(&Subject::Clients) || is_attached || has_shell,
            rate: written.contains(&Subject::Rate) || is_attached || has_shell,
        };
        let mut stress = recipe.hunt.stress.clone();
        for (name, _) in plan.request.set.iter().filter_map(|setting| setting.split_once('=')) {
            stress.remove(name.trim());
        }
        stress.retain(|name, _| origin.iter().all(|it| !it.set.contains_key(name)));
        let excluded = recipe.unsurvivable_faults(&plan.target);
        let max_value_size = recipe.max_value_size(&plan.target);
        let truncatable = recipe.hunt.truncate.clone();
        let (plan, cluster, members) = (plan.clone(), cluster.clone(), Vec::new());
        Some(SearchSpace {
            plan,
            fixed,
            stress,
            declares_stress: !recipe.hunt.stress.is_empty(),
            excluded,
            truncatable,
            crash_states,
            cluster,
            max_value_size,
            members,
        })
    }
}

/// Whether the hunt draws the schedule of this workload. `built_in` is its name if it is built in.
pub(crate) fn is_open(root: &Node, built_in: Option<&str>) -> bool {
    match built_in {
        Some(name) => name == DEFAULT || splitbrain_workload::find(name).is_some(),
        None => {
            matches!(root.kind, Kind::Map(_)) && workload::canonical(root).entry("phases").is_none()
        }
    }
}

/// Reads an [open](is_open) workload, with [`FRAME`] as its phases.
pub(crate) fn read(reader: &Reader, root: &Node, name: &str, seed: u64) -> Draft {
    let mut frame = document::parse(&Source::new("frame", FRAME)).expect("it is YAML");
    frame.place_at(&(0..0));
    let mut root = root.clone();
    if let (Kind::Map(entries), Kind::Map(phases)) = (&mut root.kind, frame.kind) {
        entries.retain(|entry| entry.key != "phases");
        entries.extend(phases);
    }
    let mut draft = workload::read(reader, &root, name, seed);
    // The rules about phases apply to each drawn schedule instead.
    draft.unclear.phases = true;
    draft
}

/// The parts of an open workload that its author chose. A built-in workload has none.
pub(crate) fn written(draft: &Draft, is_built_in: bool) -> BTreeSet<Subject> {
    draft.places.keys().filter(|_| !is_built_in).cloned().collect()
}

/// One fault in the syntax of a workload, with roles as plans store them: `kill: primary`.
pub fn parse_fault(text: &str) -> Option<FaultSpec> {
    let source = Source::new("fault", format!("{{ {text} }}"));
    let reader = Reader::new(&source);
    let read = phases::fault(&reader, &document::parse(&source).ok()?)?;
    reader.into_mistakes().is_empty().then_some(read.spec)
}

/// The fault phases of one schedule of `audit`.
pub fn audit_phases(schedule: &str) -> Vec<PhaseSpec> {
    let draft = workload::read_built_in(&format!("{AUDIT_PREFIX}{schedule}"), 0);
    draft.into_iter().flat_map(|draft| draft.workload.phases).filter(PhaseSpec::is_fault).collect()
}

/// Without clients, no write shows a failover. The faults that wait for one last for their whole phase.
fn without_client_triggers(phase: &mut PhaseSpec) {
    let is_write = |it: &mut Trigger| it.event == TriggerEvent::WriteElsewhere;
    phase.change_faults(|fault| drop(fault.timing.until.take_if(is_write)));
    if !phase.faults().iter().any(FaultSpec::has_own_end) {
        phase.change_faults(|fault| fault.timing.until = None);
    }
}

impl SearchSpace {
    /// The space of [each](WorkloadSpec::each) workload.
    pub fn each(&self) -> &[SearchSpace] {
        if self.members.is_empty() { std::slice::from_ref(self) } else { &self.members }
    }

    pub fn workloads(&self) -> impl Iterator<Item = &WorkloadSpec> {
        self.each().iter().map(|it| &it.plan.workload)
    }

    /// Whether a workload has `code`.
    pub fn tests_client(&self) -> bool {
        self.workloads().any(|it| it.code().is_some())
    }

    fn problems(&self, workload: &WorkloadSpec) -> impl Iterator<Item = rules::Problem> {
        let each = workload.each().into_iter().zip(self.each());
        each.flat_map(|(it, space)| rules::problems(&it, Unclear::default(), &space.cluster))
    }

    pub fn admin_operations(&self) -> Vec<&str> {
        self.cluster.admin.keys().map(String::as_str).collect()
    }

    /// Whether one of several database nodes leads.
    pub fn has_leader(&self) -> bool {
        !self.cluster.no_primary && self.plan.target.nodes.database().len() > 1
    }

    pub fn failover_allowance(&self) -> Duration {
        self.plan.target.failover_allowance
    }

    /// The workload with these phases inside its frame. On a target without a known leader, the node
    /// at position `leader` plays that role.
    pub fn with_phases(&self, phases: &[PhaseSpec], leader: usize) -> WorkloadSpec {
        let mut workload = self.plan.workload.clone();
        workload.phases.splice(1..1, phases.iter().cloned());
        admin::fill_in_nodes(&mut workload, &self.cluster);
        let topology = self.plan.target.nodes.topology();
        let nodes = topology.selectable();
        if self.cluster.no_primary && !nodes.is_empty() {
            let leader = &nodes[leader % nodes.len()];
            workload.phases.iter_mut().for_each(|it| adapt::without_leader(it, leader, nodes));
        }
        if workload.clients == 0 {
            workload.phases.iter_mut().for_each(without_client_triggers);
        }
        workload
    }

    /// The phase, or if it is about an unknown leader, a copy for each node in that role.
    pub fn for_each_leader(&self, phase: &PhaseSpec) -> Vec<PhaseSpec> {
        if !self.cluster.no_primary || !adapt::audit::is_about_leader(phase) {
            return vec![phase.clone()];
        }
        let topology = self.plan.target.nodes.topology();
        let mut turns = vec![phase.clone(); topology.selectable().len()];
        for (turn, phase) in turns.iter_mut().enumerate() {
            adapt::rotation::assign_turn(phase, turn, topology.selectable());
        }
        turns
    }

    /// How long an episode of the audit waits for a failover. `None` if no client can show one.
    pub fn audit_limit(&self) -> Option<Duration> {
        let may_fail_over =
            self.each().iter().any(|it| it.plan.target.traits.failover != Some(false))
                && self.plan.target.nodes.database().len() > 1;
        (may_fail_over && self.plan.workload.clients > 0)
            .then(|| adapt::audit::limit(self.failover_allowance()))
    }

    /// Why the target does not accept these fault phases, if it does not.
    pub fn fault_rejection(&self, phases: &[PhaseSpec]) -> Option<String> {
        let workload = self.with_phases(phases, 0);
        self.problems(&workload)
            .filter(|it| it.subject.fault().is_some())
            .map(|it| it.message)
            .next()
    }

    /// Why a complete workload cannot run, if it cannot.
    pub fn rejection(&self, workload: &WorkloadSpec) -> Option<String> {
        self.problems(workload).map(|problem| problem.message).next()
    }

    /// Whether the data type and the target support this value size and preload.
    pub fn supports(&self, data: Data) -> bool {
        let reader = Reader::new(&Source::new("data", ""));
        let RunSpec { workload, target, .. } = &self.plan;
        data::DataFields::of(data).check(&reader, workload, target, self.max_value_size);
        reader.into_mistakes().is_empty()
    }
}
