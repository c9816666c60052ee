//! The consent that `--yes` does not give: to include a coordinator that other clusters may share, and to risk
//! two primaries.

use std::io::{self, IsTerminal};

use splitbrain_spec::{RunSpec, Survey, TargetSource, quoted};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{say, warn};
use splitbrain_support::text;

use super::{Faults, answer};
use crate::cli::commands::refuse;
use crate::cli::prepare::replay;

/// Asks on a terminal, and returns whether the nodes have changed. The other commands have already planned
/// further runs or opened a console with the listed nodes, so they require `--supporting`.
pub fn offer_coordinator(plan: &mut RunSpec, faults: Faults) -> Result<bool, Exit> {
    let survey = &plan.target.survey;
    let may_ask = faults == Faults::Planned
        && io::stdin().is_terminal()
        && matches!(plan.request.target.source, TargetSource::Attach { .. })
        && !plan.request.overrides.consent.force;
    if !may_ask || plan.missing_voters().is_none() || survey.shared().is_empty() {
        return Ok(false);
    }
    say(format!(
        "splitbrain: failovers depend on the coordinator {}, which other clusters may share. As a supporting \
         node it is partitioned only from this cluster, but any other fault that selects it affects them too.",
        text::list(&survey.shared())
    ));
    if answer("Include the coordinator? [y/N]") != Some(true) {
        return Ok(false);
    }
    plan.request.target = survey.with_shared(&plan.request.target);
    replay::find_nodes_again(plan).map_err(refuse)?;
    Ok(true)
}

/// Reports missing voters. A single run then ends before its first fault, with a result that says so. An audit or
/// a hunt does not begin.
pub fn require_voters(plan: &RunSpec, faults: Faults) -> Result<(), Exit> {
    let Some(reason) = plan.missing_voters() else { return Ok(()) };
    let is_campaign = faults.is_hunt() || faults == Faults::Audited;
    let survey = &plan.target.survey;
    if plan.request.overrides.consent.force || faults == Faults::Interactive {
        warn(format!("the run cannot pass: {reason}"));
    } else if is_campaign {
        let remedy = survey.remedy(&plan.request.target, |target, flag| {
            format!("repeat this command with `{}{flag}`", target.arguments())
        });
        return Err(stop(&format!("{}. {remedy}", survey.missing_voters().unwrap_or_default())));
    } else {
        warn(format!(
            "the run cannot pass, so it injects no fault unless you add `--force`: {reason}"
        ));
    }
    Ok(())
}

/// Whether the run ends before its first fault, because a voter is missing.
pub fn ends_early(plan: &RunSpec, faults: Faults) -> bool {
    plan.missing_voters().is_some()
        && !plan.request.overrides.consent.force
        && faults == Faults::Planned
}

/// Stops unless the user accepts that the faults can leave two primaries.
pub fn require_consent(plan: &mut RunSpec, faults: Faults) -> Result<(), Exit> {
    let consent = plan.request.overrides.consent;
    let Some(manager) = plan.two_primaries_risk() else { return Ok(()) };
    let risk = two_primaries(manager);
    if consent.allow_two_primaries || ends_early(plan, faults) {
        warn(format!("{risk}."));
        return Ok(());
    }
    if io::stdin().is_terminal() {
        warn(format!("{risk}."));
        plan.request.overrides.consent.allow_two_primaries =
            answer("Accept that risk? [y/N]") == Some(true);
        return match plan.request.overrides.consent.allow_two_primaries {
            true => Ok(()),
            false => Err(stop("cancelled")),
        };
    }
    let step = match faults {
        Faults::Planned => {
            plan.password_step() + "To accept that: " + &plan.line(plan.request.target.clone(), "")
        }
        _ => "To accept that, add `--allow-two-primaries`".into(),
    };
    Err(stop(&format!("{risk}. {step}")))
}

/// Stops if a connected program would make the run unknown, unless it happened to replace the leader.
pub fn require_known_programs(plan: &RunSpec, faults: Faults) -> Result<(), Exit> {
    let is_exempt = plan.request.overrides.consent.force || faults == Faults::Interactive;
    if is_exempt || !plan.has_unexplained_bypass() {
        return Ok(());
    }
    let programs = &plan.target.survey.bypasses;
    Err(stop(&format!(
        "it is unknown whether {} would replace an isolated leader. Add `--applications {}` if not. For a failover \
         manager, add `--supporting NAME=PID`, or `--failover=true` to leave it out of the faults",
        text::list(programs),
        quoted(&programs.join(","))
    )))
}

/// For `matrix`, which has no confirmation, and whose later runs would begin with the two primaries.
pub fn reject_unfenced(survey: &Survey) -> Result<(), Exit> {
    let Some(manager) = &survey.unfenced_manager else { return Ok(()) };
    Err(stop(&format!(
        "{}. To accept that, test each row with `splitbrain run` and `--allow-two-primaries`",
        two_primaries(manager)
    )))
}

fn two_primaries(manager: &str) -> String {
    format!(
        "{manager} does not demote a primary that it replaces, so the faults can leave two primaries that \
         both accept writes. You would have to rejoin the old one by hand"
    )
}

fn stop(reason: &str) -> Exit {
    say(format!("splitbrain: no fault was injected: {reason}"));
    Exit::Unknown
}
