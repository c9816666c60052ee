//! A setting or a documented behaviour: the recipe's remedy in words, and the command that tries it.

use serde::Serialize;
use splitbrain_spec::config::remedy::{Change, Remedy};
use splitbrain_spec::control::Assignments;
use splitbrain_spec::{TargetRef, TargetSpec};

use crate::explain::remedy::Match;
use crate::judge::outcome::Party;
use crate::run_data::RunData;

/// The instructions in stored plans of 0.5.0 that can empty a server, because they do not wait for the first rewrite.
const WITHDRAWN: &[&str] = &[
    "Run `CONFIG SET appendonly yes` and `CONFIG REWRITE` on every server",
    "Run `CONFIG SET appendonly yes appendfsync always` and `CONFIG REWRITE` on every server",
    "Run `CONFIG SET appendonly yes` on every server, and add `--appendonly yes` to its container's command",
    "Run `CONFIG SET appendonly yes appendfsync always` on every server, and add `--appendonly yes \
     --appendfsync always` to its container's command",
];

/// `remedy` in `summary.json`.
#[derive(Debug, Serialize)]
pub struct Advice {
    /// These three are `None` if the recipe has no setting for the behaviour.
    pub setting: Option<String>,
    pub current: Option<String>,
    proposed: Option<String>,
    /// The behaviour, the setting, its gain and its price.
    pub text: String,
    source: String,
    /// Replays the run with the proposed value. On an existing cluster, the user may have to set that first.
    /// Empty without a setting.
    pub command: String,
}

impl Advice {
    /// `None` unless a documented behaviour is the cause of the run's failure.
    pub fn of(run: &RunData) -> Option<Advice> {
        let cause = run
            .outcome
            .cause
            .as_ref()
            .filter(|it| it.party == Party::Setting && it.source.is_some())?;
        let found = run.diagnosis.remedy.as_ref()?;
        Some(Advice {
            setting: found.change().map(|it| it.name().into()),
            current: found.current.clone(),
            proposed: found.change().map(|it| it.to.clone()),
            text: format!("{}. {}", behaviour(run, found), cause.fix_with_price()),
            source: found.remedy.source.clone(),
            command: cause.next.clone().unwrap_or_default(),
        })
    }
}

pub(super) fn who(found: &Match) -> &'static str {
    match found.change() {
        Some(change) if change.is_upgrade() => "this version",
        Some(_) => "a setting",
        None => "documented behaviour",
    }
}

pub(super) fn behaviour(run: &RunData, found: &Match) -> String {
    let is_partial =
        run.has_diverged() && !run.plan.may_diverge() && !found.explains_divergence(run);
    let rest = if is_partial { ", which does not explain the divergence" } else { "" };
    format!("{}{rest}", found.remedy.behaviour)
}

pub(super) fn fix(run: &RunData, found: &Match) -> String {
    let Some(mut text) = found.gain() else {
        return format!("This recipe has no setting for it. See {}", found.remedy.source);
    };
    for (remedy, change) in found.changes().filter(|(_, it)| it.is_manual) {
        text += &format!(" {}.", instruction(&run.plan.target, remedy, change));
    }
    // A short summary omits the price, but it must keep the warnings.
    text += &caveats(found);
    let variable = run.plan.password_variable();
    text.extend(variable.map(|it| format!(" The next run needs the password in {it}.")));
    text
}

/// How the user applies the change in this deployment.
fn instruction(target: &TargetSpec, remedy: &Remedy, change: &Change) -> String {
    let in_container = change.apply_in_container.as_ref().filter(|_| target.has_containers());
    match in_container.or(change.apply.as_ref()).filter(|it| !WITHDRAWN.contains(&it.as_str())) {
        Some(instruction) => instruction.clone(),
        None => {
            format!("Read {} before you change `{}` on the servers", remedy.source, change.name())
        }
    }
}

/// The caveats of all proposed changes, each after a space.
pub fn caveats(found: &Match) -> String {
    found.changes().filter_map(|(_, it)| Some(format!(" {}.", it.caveat.as_ref()?))).collect()
}

pub fn price(change: &Change) -> String {
    format!("The price: {}.", change.price)
}

/// The replay with these assignments.
pub(super) fn command(run: &RunData, assignments: &Assignments) -> String {
    let mut flags = assignments.flags();
    if let Some(version) = &assignments.version {
        let target =
            TargetRef { versions: Some(version.clone()), ..run.plan.request.target.clone() };
        flags.extend(["--target".to_string(), target.named()]);
    }
    flags.extend(super::consent(&run.plan));
    run.plan.replay_with(&super::directory(run), &flags)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_gets_its_own_instruction() {
        let mut change: Change = serde_json::from_value(serde_json::json!({
            "setting": "fsync", "from": [], "to": "always", "effect": "prevents", "price": "",
            "apply": "Rewrite the file", "apply_in_container": "Change the command",
        }))
        .unwrap();
        let remedy = Remedy { source: "storage.md".into(), ..Remedy::default() };
        let mut target = splitbrain_spec::sample::of_three_nodes().target;
        assert_eq!(instruction(&target, &remedy, &change), "Rewrite the file");
        target.nodes.all_mut()[0].site =
            splitbrain_spec::Site::Docker { container: "db".into(), process: 1, socket: None };
        assert_eq!(instruction(&target, &remedy, &change), "Change the command");
        change.apply_in_container = None;
        assert_eq!(instruction(&target, &remedy, &change), "Rewrite the file");
        change.apply = None;
        assert_eq!(
            instruction(&target, &remedy, &change),
            "Read storage.md before you change `fsync` on the servers"
        );
    }
}
