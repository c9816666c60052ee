//! `restart` with `set`, and `upgrade`: validates the settings and renders the recipe for them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart;
use splitbrain_faults::kinds::restart::{RESTART, SET, Settings};
use splitbrain_faults::kinds::upgrade::UPGRADED;
use splitbrain_faults::recipe::Rendered;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, InvalidOption, wipe};
use splitbrain_spec::{Configuration, ContainerSpec, ServerSpec, Site, TargetSpec};
use splitbrain_support::names::instead_of;
use splitbrain_support::text::assignments;

use crate::cluster::recipe::{Recipe, range};

const WHOLE_RUN: &str = "use `--set` or the workload's `set` to choose it for the whole run";

/// The settings that each node can have after the faults so far. There are several if a fault selects its
/// nodes at random or by role.
pub struct History<'a> {
    recipe: &'a Recipe,
    possible: BTreeMap<Name, BTreeSet<Settings>>,
    keeps_members: bool,
}

impl<'a> History<'a> {
    pub fn new(recipe: &'a Recipe, target: &TargetSpec, keeps_members: bool) -> History<'a> {
        let initial = |node| (node, BTreeSet::from([target.settings.clone()]));
        let possible = target.nodes.all_names().into_iter().map(initial).collect();
        History { recipe, possible, keeps_members }
    }

    /// Stores the configurations that the next fault can lead to, and adds their needs to the target.
    pub fn render(
        &mut self,
        fault: &mut FaultSpec,
        target: &mut TargetSpec,
    ) -> Result<(), InvalidOption> {
        let Some(set) = self.change(fault, target)? else { return Ok(()) };
        let nodes = target.nodes.all_names();
        let (selected, is_certain) = match &fault.target {
            FaultTarget::Nodes(Choice::Nodes(named))
                if named.iter().all(|node| nodes.contains(node)) =>
            {
                (named.clone(), true)
            }
            other => (nodes, *other == FaultTarget::Nodes(Choice::All)),
        };
        let mut outcomes = Vec::new();
        for node in selected {
            let before = self.possible[&node].clone();
            let mut after = BTreeSet::new();
            for old in &before {
                let settings: Settings = old.clone().into_iter().chain(set.clone()).collect();
                let mut changed = self.resolve(target, old, &settings)?;
                self.check_bootstrap(fault, target, old, &settings)?;
                add_needs(target, &changed)?;
                if !self.keeps_members {
                    changed.forget_members();
                }
                let own = changed.nodes.get(&node);
                if let Some(Site::Sandbox(server)) = own.map(|it| it.site.clone())
                    && after.insert(settings.clone())
                {
                    outcomes.push(Configuration { node: node.clone(), settings, server });
                }
            }
            if !is_certain {
                after.extend(before);
            }
            self.possible.insert(node, after);
        }
        fault.options.set_rendered(Rendered::Configurations(outcomes));
        Ok(())
    }

    /// A change of a bootstrap setting is an error, or a warning if the fault wipes the node.
    fn check_bootstrap(
        &self,
        fault: &FaultSpec,
        target: &mut TargetSpec,
        old: &Settings,
        new: &Settings,
    ) -> Result<(), InvalidOption> {
        for name in self.recipe.bootstrap_settings.iter().filter(|it| old.get(*it) != new.get(*it))
        {
            if !wipe::is_requested(&fault.options) {
                let message =
                    format!("a restart cannot change `{name}`: a node with data ignores it");
                return Err(invalid(message, WHOLE_RUN));
            }
            let warning = format!(
                "the new value of `{name}` has no effect if the wiped node gets the old one from its cluster"
            );
            if !target.stack.warnings.contains(&warning) {
                target.stack.warnings.push(warning);
            }
        }
        Ok(())
    }

    /// The settings that a fault changes. Stores those of `set` as the recipe spells them.
    fn change(
        &self,
        fault: &mut FaultSpec,
        target: &TargetSpec,
    ) -> Result<Option<Settings>, InvalidOption> {
        if fault.is_upgrade() {
            let new = target.versions.builds.get(1);
            return Ok(new.map(|build| [(UPGRADED.into(), build.version.to_string())].into()));
        }
        let set = restart::settings(&fault.options).filter(|_| fault.fault == RESTART.name);
        let Some(mut set) = set else { return Ok(None) };
        for (name, value) in &mut set {
            let is_number = fault.options.value(SET.0).is_some_and(|set| set[name].is_number());
            *value = self.known_value(name, value, is_number)?;
        }
        fault.options.set(SET.0, Value::from_iter(set.clone()));
        Ok(Some(set))
    }

    /// The value as the recipe spells it. YAML reads an unquoted `2.10` as the number 2.1.
    fn known_value(
        &self,
        name: &str,
        value: &str,
        is_number: bool,
    ) -> Result<String, InvalidOption> {
        let settings = &self.recipe.settings;
        let Some(known) = settings.get(name) else {
            let accepted = match settings.is_empty() {
                true => "remove `set`: the target has no settings".into(),
                false => instead_of(name, settings.keys().map(String::as_str)),
            };
            return Err(invalid(format!("unknown setting `{name}`"), accepted));
        };
        let is_same = |known: &&String| match is_number {
            true => known.parse::<f64>().ok() == value.parse().ok(),
            false => *known == value && !range::is_range(known),
        };
        match known.iter().filter(is_same).collect::<Vec<_>>()[..] {
            [known] => Ok(known.clone()),
            [] if range::allows(known, value) => Ok(value.into()),
            [] => {
                let (message, accepted) = range::rejection(name, known, value);
                Err(invalid(message, accepted))
            }
            _ => Err(invalid(
                format!("the number {value} matches several values of the setting `{name}`"),
                "quote the value",
            )),
        }
    }

    /// The target with the new settings, if a restart can apply them.
    fn resolve(
        &self,
        target: &TargetSpec,
        old: &Settings,
        new: &Settings,
    ) -> Result<TargetSpec, InvalidOption> {
        if let Some(conflict) = self.recipe.conflicts(new).first() {
            let hint = conflict.hint(|name, value| format!("set: {{ {name}: {value} }}"));
            return Err(invalid(conflict.to_string(), hint));
        }
        let resolve = |settings: &Settings| {
            let incomplete = || format!("the target is incomplete with {}", assignments(settings));
            let resolved = self.recipe.resolve(&target.name, settings.clone());
            resolved.ok_or_else(|| invalid(incomplete(), "choose other settings"))
        };
        let changed = resolve(new)?;
        for (name, value) in new.iter().filter(|(name, value)| old.get(*name) != Some(*value)) {
            let mut reverted = new.clone();
            reverted.remove(name);
            reverted.extend(old.get(name).map(|value| (name.clone(), value.clone())));
            let reverted = resolve(&reverted)?;
            if let Some(part) = fixed_part(&reverted, &changed) {
                let message = format!("a restart cannot apply {name}={value}: it changes {part}");
                return Err(invalid(message, WHOLE_RUN));
            }
            if reverted.nodes == changed.nodes {
                let message = format!("{name}={value} does not change how a node is started");
                return Err(invalid(message, WHOLE_RUN));
            }
        }
        Ok(changed)
    }
}

/// The first difference between two targets that is fixed when the cluster starts.
fn fixed_part(old: &TargetSpec, new: &TargetSpec) -> Option<&'static str> {
    let parts = [
        (old.nodes.all().len() != new.nodes.all().len(), "the number of nodes"),
        (old.operations != new.operations, "the supported operations"),
        (old.sysctl != new.sysctl || old.stack.deployments != new.stack.deployments, "`sysctl`"),
        (old.second_ip != new.second_ip, "the addresses of the nodes"),
    ];
    let mut nodes = old.nodes.all().iter().zip(new.nodes.all());
    parts.into_iter().find(|(differs, _)| *differs).map(|(_, part)| part).or_else(|| {
        nodes.find_map(|(old, new)| match (&old.site, &new.site) {
            (Site::Sandbox(one), Site::Sandbox(other)) => fixed_part_of_server(one, other),
            _ => None,
        })
    })
}

fn fixed_part_of_server(one: &ServerSpec, other: &ServerSpec) -> Option<&'static str> {
    let [names, other_names] =
        [one, other].map(|server| server.beside.iter().map(|it| &it.name).collect::<Vec<_>>());
    let [image, other_image] = [one, other].map(|server| {
        let container = server.container.clone()?;
        Some(ContainerSpec { entrypoint: None, command: None, ..container })
    });
    let parts = [
        (names != other_names, "which processes run `beside` the server"),
        (image != other_image, "the image, its user or its mounts"),
        (one.restart != other.restart, "`restart`"),
        (one.errors != other.errors, "`errors`"),
    ];
    parts.into_iter().find(|(differs, _)| *differs).map(|(_, part)| part)
}

fn add_needs(target: &mut TargetSpec, changed: &TargetSpec) -> Result<(), InvalidOption> {
    for need in &changed.needs {
        if target.needs.contains(need) {
            continue;
        }
        if target.needs.iter().any(|it| it.program == need.program && it.from != need.from) {
            return Err(invalid(
                format!("the old and the new settings need different builds of `{}`", need.program),
                "use a separate `program` name for each version in the target's `needs`",
            ));
        }
        target.needs.push(need.clone());
    }
    Ok(())
}

fn invalid(message: String, accepted: impl Into<String>) -> InvalidOption {
    InvalidOption { option: SET.0, message, accepted: accepted.into() }
}
