//! Plans the many runs of a hunt or an audit. It reads each file once, so that an edit changes no later run.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Check, RatePolicy, RunRequest, RunSpec, WorkloadSpec};
use splitbrain_support::document::mistakes::Mistakes;
use splitbrain_support::document::source::Source;

use super::input::{Opened, Read};
use super::join::join;
use super::search_space::HuntInput;
use super::{Loaded, Purpose, load_each};
use crate::cluster::recipe::Recipe;
use crate::registry::Registry;
use crate::rules::{Subject, Unclear};
use crate::workload::Draft;
use crate::workload::data::DataFields;
use crate::workload::members::Selected;
use crate::yaml::fields::Reader;

/// All its requests must name the same target.
pub struct Planner {
    registry: Registry<'static>,
    command: Option<UserCommand>,
    /// That of the hunt's workload file, which its generated workloads keep.
    hunt_command: OnceCell<Option<UserCommand>>,
    cache: Cache,
}

impl Planner {
    pub fn new(registry: Registry<'static>, command: Option<UserCommand>) -> Planner {
        Planner { registry, command, hunt_command: OnceCell::new(), cache: Cache::default() }
    }

    pub fn registry(&self) -> &Registry<'static> {
        &self.registry
    }

    /// The plan that `splitbrain run` makes for the request.
    pub fn plan(&self, request: &RunRequest) -> Result<RunSpec, Mistakes> {
        self.load(request, Purpose::Run(self.command.clone())).and_then(|all| super::complete(&all))
    }

    /// The same with a generated workload, as if a file had all its fields. The request only names it.
    pub fn plan_generated(
        &self,
        request: &RunRequest,
        workload: &WorkloadSpec,
    ) -> Result<RunSpec, Mistakes> {
        let command = self.hunt_command.get().unwrap_or(&self.command).clone();
        let purpose = Purpose::Generated(Box::new(workload.clone()), command);
        self.load(request, purpose).map(|all| join(&all))
    }

    /// Like [`Planner::plan`], but a workload file may omit `phases`. The phases of the default workload, and of
    /// the built-in ones that are named after a data type, are ignored. With a command, the default workload
    /// has no clients.
    pub fn hunt_input(&self, request: &RunRequest) -> Result<HuntInput, Mistakes> {
        let input = HuntInput::of(self.load(request, Purpose::Hunt(self.command.clone()))?);
        self.hunt_command.get_or_init(|| input.plan().command.clone());
        Ok(input)
    }

    pub(super) fn load(
        &self,
        request: &RunRequest,
        purpose: Purpose,
    ) -> Result<Vec<Loaded>, Mistakes> {
        load_each(request, &self.registry, &purpose, &self.cache)
    }
}

/// The workloads and the target that have been read.
#[derive(Default)]
pub struct Cache {
    /// By name or path.
    files: RefCell<BTreeMap<String, Opened>>,
    target: OnceCell<Option<Opened>>,
    /// It includes the files that the target refers to, such as those of a Compose project.
    recipe: OnceCell<Read<(String, Recipe)>>,
}

impl Cache {
    pub(super) fn workload(
        &self,
        name: &str,
        open: impl FnOnce() -> Option<Opened>,
    ) -> Option<Opened> {
        let file = self.files.borrow().get(name).cloned().or_else(open)?;
        self.files.borrow_mut().insert(name.into(), file.clone());
        Some(file)
    }

    pub(super) fn target(&self, open: impl FnOnce() -> Option<Opened>) -> Option<Opened> {
        self.target.get_or_init(open).clone()
    }

    pub(super) fn recipe(
        &self,
        read: impl FnOnce() -> Read<(String, Recipe)>,
    ) -> Read<(String, Recipe)> {
        self.recipe.get_or_init(read).clone()
    }
}

/// The member at `index` of a generated workload, if it has members.
pub(super) fn selected(workload: &WorkloadSpec, index: usize) -> Option<Selected> {
    workload.members.get(index).map(|member| Selected {
        name: member.name.clone(),
        bytes: 0..0,
        set: member.set.iter().map(|set| (set.clone(), 0..0)).collect(),
        all: workload.members.iter().map(|it| it.name.clone()).collect(),
    })
}

/// The result of reading a file that states every field of the workload.
pub(super) fn draft(workload: &WorkloadSpec, name: &str, seed: u64) -> Read<Draft> {
    let (phases, checks) = (workload.as_written().phases, workload.supported_checks());
    let mut workload = WorkloadSpec { name: name.into(), phases, checks, ..workload.clone() };
    if workload.load.lowered_from().is_some() || workload.rate.is_none() {
        workload.load.policy = RatePolicy::Kept;
    }
    let (data, unclear) = (DataFields::of(workload.data), Unclear::default());
    let mut draft = Draft { workload, data, unclear, ..Draft::new(name, seed) };
    // Planning adapts these if a file omits them.
    for field in [
        Subject::Operations,
        Subject::Keys,
        Subject::Timeout,
        Subject::Checks,
        Subject::Check(Check::Available),
    ] {
        draft.put(field, &(0..0));
    }
    Read { reader: Reader::new(&Source::new("generated workload", name)), value: draft }
}
