//! Planning for `--node PROGRAM`: the settings of the Maelstrom recipe that change the workload.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_checkers::transactions::Level;
use splitbrain_faults::TriggerEvent;
use splitbrain_spec::{Check, PhaseSpec, RunRequest, RunSpec, TargetSource, WorkloadSpec};
use splitbrain_support::text;
use splitbrain_targets::maelstrom::{NAME, workloads};

use super::Draft;
use crate::arguments::Arguments;
use crate::cluster::maelstrom::PROGRAM;
use crate::rules::Subject;
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

/// The settings of the recipe that the planner acts on.
const WORKLOAD: &str = "workload";
const NEMESIS: &str = "nemesis";
const ISOLATION: &str = "isolation";
const EPISODE: &str = "episode";
const FIRST_ID: &str = "first-id";
/// The value of `program` without `--node`.
const NO_PROGRAM: &str = "none";

/// How long a fault of an adapted schedule goes on after a write at another node. A program without a
/// leader acknowledges that write at once.
const LEAST_FAULT: Duration = Duration::from_secs(2);

type Settings = BTreeMap<String, String>;

pub(super) const FIELD: Field = (
    "maelstrom-workload",
    "broadcast",
    Shape::Word(|| workloads().map(|(name, _)| name).collect()),
);

/// Reads `maelstrom-workload`, which must have the draft's data type.
pub(super) fn read(reader: &Reader, fields: &Fields, draft: &Draft) -> Option<&'static str> {
    let value = &fields.get(FIELD.0)?.value;
    let known: Vec<_> = workloads().map(|workload| (workload.0, workload)).collect();
    let (name, types) = reader.word(value, "Maelstrom workload", &known)?;
    let data_type = draft.workload.data_type.name;
    if draft.places.contains_key(&Subject::Type) && !types.contains(&data_type) {
        let message = format!("Maelstrom's `{name}` does not support `type: {data_type}`");
        let accepted = format!("use `type: {}`, or remove `{}`", types[0], FIELD.0);
        reader.refuse(&value.bytes, message, accepted);
    }
    Some(name)
}

/// The argument of `--set` that selects the RPCs and checks of a Maelstrom workload.
pub fn workload_setting(name: &str) -> String {
    format!("{WORKLOAD}={name}")
}

/// The argument of `--set` that keeps only this fault phase, counted from 1.
pub fn episode_setting(episode: usize) -> String {
    format!("{EPISODE}={episode}")
}

/// The `set` of a file that has the plan's workload. The file has only the selected episode, and its name does
/// not select a program's RPCs.
pub fn settings_for_file(plan: &RunSpec) -> Vec<String> {
    let mut set = plan.shared_settings();
    if plan.target.is_maelstrom() {
        set.retain(|it| chosen(std::slice::from_ref(it), EPISODE).is_none());
        if !names_workload(&set) {
            set.extend(plan.target.settings.get(WORKLOAD).map(|name| workload_setting(name)));
        }
    }
    set
}

/// Applies `--node-count`. As in Maelstrom, it numbers the IDs of a program from n0.
pub fn set_node_count(request: &mut RunRequest, count: u8) {
    request.set.push(format!("n={count}"));
    let is_program = matches!(request.target.source, TargetSource::Node(_));
    if is_program && chosen(&request.set, FIRST_ID).is_none() {
        request.set.push(format!("{FIRST_ID}=n0"));
    }
}

/// Whether these arguments of `--set` select a workload.
pub fn names_workload(set: &[String]) -> bool {
    chosen(set, WORKLOAD).is_some()
}

/// The value of a setting, if it is among the arguments of `--set`.
fn chosen<'s>(set: &'s [String], name: &str) -> Option<&'s str> {
    let mut all = set.iter().filter_map(|setting| setting.split_once('='));
    all.find(|(setting, _)| setting.trim() == name).map(|(_, value)| value.trim())
}

/// The request of a run on a Maelstrom program, with the command line for errors.
pub(crate) struct MaelstromRun<'a> {
    pub line: &'a Reader,
    pub arguments: &'a Arguments,
    /// Includes the workload's own settings.
    pub request: &'a RunRequest,
}

impl MaelstromRun<'_> {
    /// `None` for any other target.
    pub fn of(self, driver: &str) -> Option<Self> {
        (driver == NAME).then_some(self)
    }

    /// Chooses the RPCs, and applies the settings that change clients, checks and faults.
    pub fn before_faults(&self, draft: &mut Draft, settings: &mut Settings) {
        let (adapts, own) = (draft.adapts(), draft.maelstrom);
        let workload = &mut draft.workload;
        if settings.get(PROGRAM).is_some_and(|program| program == NO_PROGRAM) {
            let message = "the target needs a program to run";
            self.line.refuse(&self.arguments.target, message, "use `--node PROGRAM`");
        }
        if adapts {
            if own.is_none() {
                borrow_clients(workload, self.request);
            }
            workload.phases.iter_mut().for_each(outlast_first_write);
        }
        if !names_workload(&self.request.set) {
            let rpcs = own.or_else(|| self.rpcs(workload));
            settings.extend(rpcs.map(|name| (WORKLOAD.into(), name.into())));
        }
        if let Some(level) = chosen(&self.request.set, ISOLATION).and_then(Level::find) {
            match workload.checks.iter_mut().find(|check| check.level().is_some()) {
                Some(check) => *check = Check::Isolation(level),
                None => self.refuse(ISOLATION, "the workload checks no isolation level"),
            }
        }
        let is_alone = adapts && own.is_some() && is_alone(self.request);
        if is_alone || chosen(&self.request.set, NEMESIS) == Some("none") {
            for phase in workload.phases.iter_mut().filter(|phase| phase.is_fault()) {
                *phase = phase.without_faults();
            }
            workload.checks.retain(|check| *check != Check::Available);
        }
    }

    /// Applies `episode`: keeps the phases before the first fault, that fault phase, and the last phase.
    pub fn select_episode(&self, workload: &mut WorkloadSpec) {
        let episode = chosen(&self.request.set, EPISODE).and_then(|it| it.parse::<usize>().ok());
        let Some(episode) = episode else { return };
        let count = workload.phases.len();
        let faults: Vec<usize> = (0..count).filter(|at| workload.phases[*at].is_fault()).collect();
        let Some(&fault) = episode.checked_sub(1).and_then(|position| faults.get(position)) else {
            let phases = text::count(faults.len(), "fault phase", "fault phases");
            return self.refuse(EPISODE, &format!("the workload has {phases}"));
        };
        workload.retain_phases(|at| at < faults[0] || at == fault || at + 1 == count);
    }

    /// The Maelstrom workload of this name, else the one for this data type. Other types are built on
    /// `lin-kv`, the default.
    fn rpcs(&self, workload: &WorkloadSpec) -> Option<&'static str> {
        let fitting = workloads().filter(|(_, types)| types.contains(&workload.data_type.name));
        let fitting: Vec<&str> = fitting.map(|(name, _)| name).collect();
        let named = fitting.iter().find(|name| **name == workload.name);
        if named.is_none() && fitting.len() > 1 {
            let (name, choices) = (workload.data_type.name, fitting.join("|"));
            let message = format!("several Maelstrom workloads have `type: {name}`");
            let accepted = format!("use `--set {}`", workload_setting(&choices));
            self.line.refuse(&self.arguments.workload, message, accepted);
        }
        named.or(fitting.first()).copied()
    }

    fn refuse(&self, setting: &str, why: &str) {
        let mut written = self.arguments.named.set.iter();
        let written = written.find(|(set, _)| chosen(std::slice::from_ref(set), setting).is_some());
        let bytes = written.map_or(&self.arguments.workload, |(_, bytes)| bytes);
        self.line.refuse(bytes, format!("cannot set `{setting}`: {why}"), "remove the setting");
    }
}

/// The Maelstrom workload that `--set` selects.
pub(super) fn selected(request: &RunRequest) -> Option<&str> {
    chosen(&request.set, WORKLOAD).filter(|name| workloads().any(|(known, _)| known == *name))
}

/// Whether the workload's own partitions would apply to a single node.
pub(super) fn is_alone(request: &RunRequest) -> bool {
    request.fault.is_empty() && chosen(&request.set, "n") == Some("1")
}

/// Gives a register workload, such as an audit schedule, the clients and checks of the [`selected`] workload.
/// It keeps its phases, and its load if their rates are relative to it.
fn borrow_clients(workload: &mut WorkloadSpec, request: &RunRequest) {
    let Some(lender) = selected(request).and_then(|name| super::read_built_in(name, 0)) else {
        return;
    };
    if !workload.data_type.features().is_generic_load {
        return;
    }
    let (own, lender) = (workload.clone(), lender.workload);
    let WorkloadSpec { clients, rate, .. } =
        *if own.phase_rates().is_empty() { &lender } else { &own };
    *workload = WorkloadSpec {
        members: Vec::new(),
        name: own.name,
        load: own.load,
        network: own.network,
        phases: own.phases,
        expect: own.expect,
        tolerance: if own.tolerance.is_empty() { lender.tolerance } else { own.tolerance },
        data: own.data,
        await_recovery: own.await_recovery,
        crash_states: own.crash_states,
        config: own.config,
        clients,
        rate,
        checks: lender.checks,
        data_type: lender.data_type,
        promise: lender.promise,
        operations: lender.operations,
        keys: lender.keys,
        writes_per_key: lender.writes_per_key,
        transaction: lender.transaction,
        hold: lender.hold,
        timeout: lender.timeout,
        sql: lender.sql,
        shell: lender.shell,
    };
}

fn outlast_first_write(phase: &mut PhaseSpec) {
    phase.change_faults(|fault| {
        let until = fault.timing.until.as_mut();
        if let Some(until) = until.filter(|until| until.event == TriggerEvent::WriteElsewhere) {
            until.plus = until.plus.max(LEAST_FAULT);
        }
    });
}
