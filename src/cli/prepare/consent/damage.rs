//! Rejects the faults that would do lasting damage to an existing cluster.

use splitbrain_faults::{FaultSpec, NodeState};
use splitbrain_spec::cluster::harm::{self, Foresight};
use splitbrain_spec::{PhaseSpec, RunSpec};
use splitbrain_support::exit::Exit;

use super::Faults;
use crate::cli::commands::refuse;

/// Call after the survey. Neither `--yes` nor an answer on the terminal overrides it.
pub fn reject(plan: &RunSpec, faults: Faults) -> Result<(), Exit> {
    let step = match faults {
        Faults::Audited => {
            "select other schedules with `--only`, or accept the damage with `--allow-damage`"
        }
        Faults::Drawn => {
            "leave those faults out with `--exclude`, or accept the damage with `--allow-damage`"
        }
        _ => "use other faults, or accept the damage with `--allow-damage`",
    };
    reject_with(plan, faults, step)
}

/// For a row of `matrix`, after the survey.
pub fn reject_row(plan: &RunSpec) -> Result<(), Exit> {
    reject_with(plan, Faults::Repeated, "test the row with `splitbrain run` and `--allow-damage`")
}

fn reject_with(plan: &RunSpec, faults: Faults, step: &str) -> Result<(), Exit> {
    let foresight = match faults {
        Faults::Drawn => Foresight::Examples,
        Faults::Repeated | Faults::Audited => Foresight::Repeated,
        _ if plan.decisions.soak.is_some() => Foresight::Repeated,
        _ => Foresight::Complete,
    };
    // `up` adds examples that the user has not asked for. Every injection is checked again.
    let is_example = |fault: &FaultSpec| {
        faults == Faults::Interactive
            && (fault.is_link() || fault.kind().is_some_and(|it| it.leaves == NodeState::Frozen))
    };
    let asked = |phase: &PhaseSpec| {
        Vec::from_iter(phase.faults().iter().filter(|it| !is_example(it)).cloned())
    };
    let phases = Vec::from_iter(plan.workload.phases.iter().map(asked));
    let phases = Vec::from_iter(phases.iter().map(Vec::as_slice));
    match harm::rejection(&plan.harms(&phases, foresight)) {
        Some(reason) => {
            Err(refuse(format!("no fault was injected, because {reason}\nhelp: or {step}")))
        }
        None => Ok(()),
    }
}
