//! The options of node faults that depend on the recipe: `process`, `set` and the placeholders of `run`.
//!
//! What they render to is stored with each fault, so a replay needs no recipe. These rules and those of
//! [`overlap`] apply to new plans only: a stored plan has to open as it is.

mod overlap;
mod settings;
mod shell;

use std::collections::BTreeMap;

use splitbrain_faults::kinds::run::{COMMAND, Commands, RUN, UNDO};
use splitbrain_faults::process::{self, PROCESS};
use splitbrain_faults::recipe::Rendered;
use splitbrain_faults::{FaultSpec, InvalidOption, SERVER};
use splitbrain_spec::{NodeSpec, Site, TargetSpec, WorkloadSpec};
use splitbrain_support::names::instead_of;

use super::recipe::Recipe;
use super::template::{SECOND_IP, Values};
use crate::rules::{Problem, Subject};

/// Validates and renders the options. Adds the programs that other settings need to the target.
pub fn render(
    workload: &mut WorkloadSpec,
    recipe: &Recipe,
    target: &mut TargetSpec,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    // The backend's capabilities reject all of this.
    if target.is_attached() {
        return problems;
    }
    let mut history = settings::History::new(recipe, target, workload.needs().members);
    for (number, phase) in workload.phases.iter_mut().enumerate() {
        problems.extend(overlap::problems(number, phase));
        let mut faults = phase.faults().to_vec();
        let mut by_time: Vec<(usize, &mut FaultSpec)> = faults.iter_mut().enumerate().collect();
        by_time.sort_by_key(|(_, fault)| fault.timing.from);
        for (position, fault) in by_time {
            let mut invalid = commands(fault, recipe, target);
            invalid.extend(unknown_process(fault, target));
            invalid.extend(history.render(fault, target).err());
            problems.extend(invalid.into_iter().map(|invalid| Problem {
                subject: Subject::Option(number, position, invalid.option.into()),
                message: invalid.message,
                accepted: invalid.accepted,
            }));
        }
        phase.set_faults(faults);
    }
    problems
}

fn unknown_process(fault: &FaultSpec, target: &TargetSpec) -> Option<InvalidOption> {
    let name = process::of(&fault.options)?;
    let Site::Sandbox(server) = &target.nodes.all().first()?.site else { return None };
    let known = || server.beside.iter().map(|process| &*process.name).chain([SERVER]);
    known().all(|known| known != name).then(|| InvalidOption {
        option: PROCESS.0,
        message: format!("{} has no process `{name}`", target.name),
        accepted: instead_of(&name, known()),
    })
}

/// Fills in the placeholders of a `run` fault for every node.
fn commands(fault: &mut FaultSpec, recipe: &Recipe, target: &TargetSpec) -> Vec<InvalidOption> {
    let (mut invalid, mut rendered) = (Vec::new(), Commands::new());
    for option in [COMMAND, UNDO].into_iter().filter(|_| fault.fault == RUN.name) {
        let Some(written) = fault.options.text(option) else { continue };
        let fill = |(node, mut values): (&NodeSpec, Values)| {
            values.named.retain(|name, _| name != SECOND_IP || target.second_ip);
            Ok((node.name.clone(), shell::fill(&written, option, &values)?))
        };
        let filled: Result<BTreeMap<_, _>, Vec<InvalidOption>> =
            target.nodes.all().iter().zip(recipe.placeholders(target)).map(fill).collect();
        match filled {
            Ok(filled) if filled.values().all(|command| *command == written) => {}
            Ok(filled) => _ = rendered.insert(option.into(), filled),
            Err(unknown) => invalid.extend(unknown),
        }
    }
    if !rendered.is_empty() {
        fault.options.set_rendered(Rendered::Commands(rendered));
    }
    invalid
}
