//! Plans a recorded run again with other settings. Everything else stays as it was recorded.

use splitbrain_faults::FaultSpec;
use splitbrain_spec::{
    Decisions, Overrides, RunRequest, RunSpec, TargetRef, TargetSpec, WorkloadSpec,
};
use splitbrain_support::document::mistakes::Mistakes;
use splitbrain_support::names::canonical;

use super::planner::Planner;
use crate::workload::{draw, own_target};

/// Why a recorded run cannot have the new settings.
#[derive(Debug)]
pub enum Unvaried {
    Invalid(Mistakes),
    /// The faults cannot be the same. The request starts a new run with these settings.
    OtherFaults(Box<RunRequest>),
}

impl Planner {
    /// `recorded` with the `--set`, `--config` and version of `changes`, which override its own.
    pub fn vary(&self, recorded: &RunSpec, changes: &RunRequest) -> Result<RunSpec, Unvaried> {
        let mut request =
            RunRequest { set: merged_settings(recorded, changes), ..recorded.request.clone() };
        request.overrides.config.extend(changes.overrides.config.iter().cloned());
        if changes.target.versions.is_some() {
            request.target.versions.clone_from(&changes.target.versions);
        }
        // The recorded workload already has the effect of its flags, and its own `config`.
        let of_target = RunRequest {
            workload: changes.workload.clone(),
            target: TargetRef {
                versions: request.target.versions.clone(),
                ..recorded.recorded_target()
            },
            set: request.set.clone(),
            seed: Some(recorded.seed),
            overrides: Overrides {
                config: changes.overrides.config.clone(),
                ..Overrides::default()
            },
            ..RunRequest::default()
        };
        let fresh =
            self.plan_generated(&of_target, &recorded.workload).map_err(Unvaried::Invalid)?;
        // `@latest` becomes the exact version.
        request.target.versions.clone_from(&fresh.request.target.versions);
        let has_same_nodes = recorded.target.is_attached()
            || recorded.target.nodes.all_names() == fresh.target.nodes.all_names();
        if !has_same_nodes || written_faults(&recorded.workload) != written_faults(&fresh.workload)
        {
            return Err(Unvaried::OtherFaults(Box::new(request)));
        }
        let mut run = RunSpec { request, target: target(recorded, &fresh), ..recorded.clone() };
        adopt_workload(&mut run.workload, &fresh.workload);
        adopt_decisions(&mut run.decisions, &fresh.decisions);
        if run.target.failover_allowance != recorded.target.failover_allowance {
            run.decisions.short_partition = fresh.decisions.short_partition;
        }
        // The nodes of a sandbox report their roles again, and the run then draws as the recorded one did.
        draw::redraw(&mut run.workload.phases, &run.target.nodes.topology(), run.seed);
        Ok(run)
    }
}

/// The recorded settings that `changes` does not name, followed by those of `changes`.
fn merged_settings(recorded: &RunSpec, changes: &RunRequest) -> Vec<String> {
    let known = Vec::from_iter(recorded.target.settings.keys().map(String::as_str));
    let name = |assignment: &String| {
        let name = own_target::name(assignment);
        canonical(name, &known).unwrap_or(name).to_string()
    };
    let changed = Vec::from_iter(changes.set.iter().map(name));
    let kept = recorded.request.set.iter().filter(|it| !changed.contains(&name(it)));
    kept.chain(&changes.set).cloned().collect()
}

/// The faults of each phase, without what planning draws and renders.
fn written_faults(workload: &WorkloadSpec) -> Vec<Vec<FaultSpec>> {
    workload.as_written().phases.iter().map(|phase| phase.faults().to_vec()).collect()
}

/// The fresh target, with what the recorded run knew beyond the target's file.
pub(super) fn target(recorded: &RunSpec, fresh: &RunSpec) -> TargetSpec {
    let (recorded, mut target) = (&recorded.target, fresh.target.clone());
    target.traits.failover = recorded.traits.failover.or(target.traits.failover);
    target.applications.clone_from(&recorded.applications);
    target.start_commands.clone_from(&recorded.start_commands);
    if recorded.is_attached() {
        target.nodes.clone_from(&recorded.nodes);
        target.survey.clone_from(&recorded.survey);
    }
    target
}

/// Takes the parts that depend on the settings. A fault that restarts a node holds that node's command and files.
fn adopt_workload(workload: &mut WorkloadSpec, fresh: &WorkloadSpec) {
    workload.config.clone_from(&fresh.config);
    for (phase, fresh) in workload.phases.iter_mut().zip(&fresh.phases) {
        let mut fresh = fresh.faults().iter();
        phase.change_faults(|fault| {
            if let Some(fresh) = fresh.next() {
                fault.options.clone_from(&fresh.options);
            }
        });
    }
    for (member, fresh) in workload.members.iter_mut().zip(&fresh.members) {
        member.set.clone_from(&fresh.set);
        member.client.clone_from(&fresh.client);
        adopt_decisions(&mut member.decisions, &fresh.decisions);
    }
}

fn adopt_decisions(decisions: &mut Decisions, fresh: &Decisions) {
    decisions.promised_isolation = fresh.promised_isolation;
    decisions.predictions.clone_from(&fresh.predictions);
    // The lengths of the partitions are the recorded ones, so only its directory reproduces the run.
    decisions.has_new_criteria = true;
    for note in &fresh.changes {
        if !decisions.changes.contains(note) {
            decisions.changes.push(note.clone());
        }
    }
}
