//! Plans the control runs of a recorded run.

use std::fs;
use std::path::{Path, PathBuf};

use splitbrain_spec::config::syntax::{Statement, Syntax};
use splitbrain_spec::config::{ServerFile, ServerInput};
use splitbrain_spec::control::{Assignments, ChangedSetting, DeclaredControl};
use splitbrain_spec::workload::expect;
use splitbrain_spec::{
    Check, Control, Member, Overrides, RunRequest, RunSpec, TargetRef, WorkloadSpec,
};
use splitbrain_support::document::mistakes::Mistakes;

use super::planner::Planner;
use super::vary::{self, Unvaried};
use super::{Purpose, load_target_spec, load_with_command};
use crate::cluster::recipe::Recipe;
use crate::rules::{self, Cluster, Subject, Unclear};
use crate::workload::own_target;

impl Planner {
    /// The plan of a control run.
    ///
    /// # Errors
    /// Why the run cannot have this change.
    pub fn control(&self, recorded: &RunSpec, control: &Control) -> Result<RunSpec, String> {
        let mut plan = recorded.clone();
        match control {
            Control::Repeat => {}
            Control::NoFaults => remove_faults(&mut plan, |_| true),
            Control::WithoutFault(phase) => remove_faults(&mut plan, |it| it == phase.position),
            Control::BuiltInClient => {
                plan.workload.change_each(|it| it.shell = None);
                if !plan.target.is_attached() {
                    plan.workload.change_each(raise_contention);
                }
                let fresh = self.plan_generated(&request_of(&plan), &plan.workload);
                let fresh = fresh.map_err(first_error)?;
                let target = vary::target(&plan, &fresh);
                let RunSpec { request, for_hunt, .. } = plan;
                return Ok(RunSpec { request, for_hunt, target, ..fresh });
            }
            Control::Defaults(settings) => {
                self.reset(&mut plan, settings)?;
                return self.assign(&plan, &Assignments::default()).map_err(inapplicable);
            }
            Control::Set(changes) => return self.assign(&plan, changes).map_err(inapplicable),
        }
        Ok(plan)
    }

    /// The settings and server options that differ from the target's defaults, except those with which a hunt
    /// stresses the store.
    ///
    /// # Errors
    /// If the target can no longer be planned.
    pub fn changed_settings(&self, plan: &RunSpec) -> Result<Vec<ChangedSetting>, String> {
        let recipe = self.recipe_of(plan)?;
        let defaults = load_target_spec(&plan.recorded_target(), &[], self.registry());
        let defaults = defaults.map(|it| it.settings).unwrap_or_default();
        let own = plan.workload.members.iter().flat_map(|it| &it.set);
        let mut changed: Vec<ChangedSetting> = Vec::new();
        for assignment in plan.request.set.iter().chain(own) {
            let name = setting_name(plan, assignment);
            let value = assignment.split_once('=').map(|(_, value)| value);
            let is_default = defaults.get(name).map(String::as_str) == value;
            let is_stress = plan.for_hunt && recipe.hunt.stress.contains_key(name);
            if !is_default && !is_stress && changed.iter().all(|it| it.name != name) {
                changed.push(ChangedSetting {
                    name: name.into(),
                    input: None,
                    file: None,
                    line: None,
                });
            }
        }
        for (position, input) in plan.workload.config.iter().enumerate() {
            let input_of = |name: &str| ChangedSetting {
                name: name.into(),
                input: Some(position),
                file: None,
                line: None,
            };
            let file = match input {
                ServerInput::File(file) => file,
                ServerInput::Option(option) => {
                    changed.push(input_of(&option.name));
                    continue;
                }
            };
            let (syntax, statements) = parse(&recipe, file)?;
            for statement in statements {
                if !changed.iter().any(|it| it.input == Some(position) && it.name == statement.name)
                {
                    let line = line_in_original(plan, file, syntax, &statement);
                    let file = (!file.is_inline()).then(|| file.name.clone());
                    changed.push(ChangedSetting { file, line, ..input_of(&statement.name) });
                }
            }
        }
        Ok(changed)
    }

    fn recipe_of(&self, plan: &RunSpec) -> Result<Recipe, String> {
        let purpose = Purpose::Generated(Box::new(plan.workload.clone()), plan.command.clone());
        let mut all = self.load(&request_of(plan), purpose).map_err(first_error)?;
        Ok(all.swap_remove(0).recipe)
    }

    /// Removes these settings from the request and the workload. The target still has their values.
    fn reset(&self, plan: &mut RunSpec, settings: &[ChangedSetting]) -> Result<(), String> {
        let recipe = self.recipe_of(plan)?;
        let is_reset = |input: Option<usize>, name: &str| {
            settings.iter().any(|it| it.input == input && it.name == name)
        };
        let recorded = plan.clone();
        let is_kept = |assignment: &String| !is_reset(None, setting_name(&recorded, assignment));
        plan.request.set.retain(is_kept);
        plan.workload.members.iter_mut().for_each(|it| it.set.retain(is_kept));
        let mut config = Vec::new();
        for (position, input) in recorded.workload.config.iter().enumerate() {
            match input {
                ServerInput::Option(option) if is_reset(Some(position), &option.name) => {}
                ServerInput::Option(_) => config.push(input.clone()),
                ServerInput::File(file) => {
                    let (syntax, mut statements) = parse(&recipe, file)?;
                    statements.retain(|it| !is_reset(Some(position), &it.name));
                    let rest = ServerFile { text: syntax.join(&statements), ..file.clone() };
                    config.extend((!statements.is_empty()).then_some(ServerInput::File(rest)));
                }
            }
        }
        // The workload has the options of `--config` too.
        plan.request.overrides.config.clear();
        plan.workload.change_each(|it| it.config.clone_from(&config));
        plan.workload.config = config;
        Ok(())
    }

    /// The run with these settings, server options and version.
    ///
    /// # Errors
    /// If they are invalid, or the run's faults cannot be replayed with them.
    pub fn assign(&self, plan: &RunSpec, assignments: &Assignments) -> Result<RunSpec, Unvaried> {
        let Assignments { set, config, version } = assignments.clone();
        let changes = RunRequest {
            workload: plan.workload.name.clone(),
            target: TargetRef { versions: version, ..TargetRef::default() },
            set,
            overrides: Overrides { config, ..Overrides::default() },
            ..RunRequest::default()
        };
        self.vary(plan, &changes)
    }

    /// The `control` of the run's workload file, if that can still be read, is about the same target, and changes
    /// the target or a setting.
    pub fn declared_control(&self, plan: &RunSpec) -> Option<DeclaredControl> {
        let [usual, control] = [false, true].map(|control| {
            let workload = plan.request.workload.clone();
            let request = RunRequest { workload, control, ..RunRequest::default() };
            let on_target = RunRequest { target: plan.recorded_target(), ..request.clone() };
            // The planner's cache has one target, and the control may name another.
            let load = |it| load_with_command(it, self.registry(), plan.command.clone()).ok();
            load(&request).or_else(|| load(&on_target))
        });
        let usual = usual.filter(|it| it.target.name == plan.target.name)?.request;
        let RunRequest { target, mut set, .. } = control?.request;
        if target.base != usual.target.base {
            let changes = Assignments { set, ..Assignments::default() };
            return Some(DeclaredControl { target: Some(target), changes });
        }
        set.retain(|it| !usual.set.contains(it));
        let version = target.versions.filter(|it| Some(it) != usual.target.versions.as_ref());
        let changes = Assignments { set, version, config: Vec::new() };
        (changes != Assignments::default()).then_some(DeclaredControl { target: None, changes })
    }
}

fn inapplicable(error: Unvaried) -> String {
    match error {
        Unvaried::Invalid(mistakes) => first_error(mistakes),
        Unvaried::OtherFaults(_) => "it would change the nodes or the faults".into(),
    }
}

/// The built-in client spaces its requests evenly, and so misses races in the store that the jitter of the user's
/// client reveals. A limit may depend on the rate, so its workload keeps that.
fn raise_contention(workload: &mut WorkloadSpec) {
    /// In operations per second of each client.
    const RATE: f64 = 100.0;
    if expect::limits(&workload.expect).next().is_none() && workload.data.value_size.is_none() {
        workload.rate = workload.rate.map(|it| it.max(RATE));
    }
}

/// The request for a generated workload on the plan's target.
fn request_of(plan: &RunSpec) -> RunRequest {
    RunRequest {
        workload: plan.workload.name.clone(),
        target: plan.recorded_target(),
        set: plan.request.set.clone(),
        seed: Some(plan.seed),
        ..RunRequest::default()
    }
}

fn first_error(mistakes: Mistakes) -> String {
    mistakes.iter().next().map(|it| it.message.clone()).unwrap_or_default()
}

/// Without the name of the workload to which the assignment applies.
fn setting_name<'a>(plan: &RunSpec, assignment: &'a str) -> &'a str {
    let mut members = plan.workload.members.iter();
    let own = members.find_map(|it| Member::setting_for(&it.name, assignment));
    own_target::name(own.unwrap_or(assignment))
}

fn parse(recipe: &Recipe, file: &ServerFile) -> Result<(Syntax, Vec<Statement>), String> {
    let service = recipe.options.iter().find(|it| it.name == file.service);
    let service = service.ok_or_else(|| format!("the target has no service `{}`", file.service))?;
    let syntax = service.syntax.of_file(&file.text);
    Ok((syntax, syntax.parse(&file.text).map_err(|error| error.message)?))
}

/// A plan stores a file without its comments, so only the user's own file has the right line.
fn line_in_original(
    plan: &RunSpec,
    file: &ServerFile,
    syntax: Syntax,
    statement: &Statement,
) -> Option<usize> {
    let of_target = plan.target.config.files.keys().cloned();
    let of_flags = plan.request.overrides.config.iter().map(PathBuf::from);
    let beside_workload = Path::new(&plan.request.workload).with_file_name(&file.name);
    let mut paths = of_flags.chain(of_target).chain([beside_workload]);
    let text = fs::read_to_string(paths.find(|it| it.ends_with(&file.name))?).ok()?;
    let statements = syntax.parse(&text).ok()?;
    let same =
        statements.iter().find(|it| it.name == statement.name && it.value == statement.value)?;
    Some(1 + text[..same.bytes.start].matches('\n').count())
}

/// Removes the faults of the phases at these positions, and the limits that would then be invalid.
fn remove_faults(plan: &mut RunSpec, is_removed: impl Fn(usize) -> bool) {
    // Such a command runs once in each healthy phase. Any other needs the same time as before.
    let keeps_time = !plan.tests_after_recovery();
    let phases = plan.workload.phases.iter().enumerate();
    let phases =
        phases.filter_map(|(position, phase)| match phase.is_fault() && is_removed(position) {
            true => keeps_time.then(|| phase.without_faults()),
            false => Some(phase.clone()),
        });
    plan.workload.phases = phases.collect();
    plan.workload.change_each(remove_cap_criteria);
    plan.change_decisions(|it| {
        it.short_partition = None;
        it.phase_lines.clear();
        it.predictions.clear();
        it.has_new_criteria = true;
    });
    let mut clusters = Vec::from_iter(plan.views().iter().map(Cluster::of_plan)).into_iter();
    plan.workload.change_each(|workload| {
        let Some(cluster) = clusters.next() else { return };
        let problems = rules::problems(workload, Unclear::default(), &cluster);
        let mut positions = 0..;
        workload.expect.retain(|_| {
            let subject = positions.next().map(Subject::Expectation);
            problems.iter().all(|it| Some(&it.subject) != subject.as_ref())
        });
    });
}

/// A CAP verdict needs all partitions of a workload. The stale reads that an expected one allows stay allowed.
fn remove_cap_criteria(workload: &mut WorkloadSpec) {
    let weak = workload.weak_verdict().and_then(|it| it.as_str().parse().ok());
    workload.tolerance.assume = workload.tolerance.assume.or(weak);
    workload.expect.retain(|it| expect::verdicts(std::slice::from_ref(it)).next().is_none());
    if workload.checks == [Check::Available] {
        // Clients need some check.
        let applicable = Check::applicable(workload.data_type, workload.data_type.properties());
        workload.checks = applicable.into_iter().map(|(_, check)| check).take(1).collect();
    }
    workload.checks.retain(|check| *check != Check::Available);
}
