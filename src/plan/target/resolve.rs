//! A recipe with chosen settings becomes a [`TargetSpec`]: every placeholder filled in that is known
//! before the run.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::history::Name;

use super::attached::Attached;
use super::layer::{Layer, Members, Probe, START};
use super::recipe::{Condition, Recipe};
use super::template::{SECOND_IP, TARGET_DIR, Template};
use crate::drivers::password;
use crate::faults::Membership;
use crate::faults::restart::Settings;
use crate::plan::arguments::Arguments;
use crate::plan::rules::Cluster;
use crate::plan::yaml::fields::Reader;
use crate::sandbox::{HostPath, second_ip_of};
use crate::spec::admin::Commands;
use crate::spec::{
    Clients, Need, NodeSpec, Nodes, Process, Ready, ReadyProbe, ServerSpec, Site, TargetSpec,
    Topology,
};
use crate::support::names::instead_of;
use crate::support::text::assignments;

/// How long clients work unrecorded if the recipe does not say.
const DEFAULT_WARM_UP: Duration = Duration::from_secs(1);

/// How long failing over may take if the recipe does not say: twice what those that we know take.
const DEFAULT_FAILOVER_ALLOWANCE: Duration = Duration::from_secs(5);

/// Settings as a command line has them: `name=value` with the place of each.
pub type Chosen = [(String, Range<usize>)];

impl Recipe {
    /// Every setting with its chosen value, else its default. What is chosen comes with the reader of the
    /// command line or the workload where it stands. Nothing is chosen from a recipe that could not be
    /// read.
    pub fn choose<'a>(
        &self,
        chosen: impl IntoIterator<Item = (&'a Reader, &'a Chosen)>,
    ) -> BTreeMap<String, String> {
        let mut values = BTreeMap::new();
        let each = |(reader, chosen): (&'a Reader, &'a Chosen)| {
            chosen.iter().map(move |(argument, bytes)| (reader, argument, bytes))
        };
        for (reader, argument, bytes) in chosen.into_iter().flat_map(each) {
            let Some((name, value)) = argument.split_once('=') else {
                let message = format!("`--set {argument}` has no value");
                reader.refuse(bytes, message, self.settings_accepted());
                continue;
            };
            let (name, value) = (name.trim(), value.trim());
            if self.decided_at_start.iter().any(|decided| decided == name) {
                let message = format!(
                    "cannot set `{name}` on this cluster: it applies only to the built-in \
                     recipe's start-up"
                );
                reader.refuse(bytes, message, self.settings_accepted());
                continue;
            }
            let Some(known) = self.settings.get(name) else {
                reader.refuse(
                    bytes,
                    format!("unknown setting `{name}`"),
                    match self.settings.is_empty() {
                        true => self.settings_accepted(),
                        false => instead_of(name, self.settings.keys().map(String::as_str)),
                    },
                );
                continue;
            };
            if !known.iter().any(|known| known == value) {
                let message = format!("unknown value `{value}` for the setting `{name}`");
                reader.refuse(bytes, message, instead_of(value, known.iter().map(String::as_str)));
            } else if values.insert(name.to_string(), value.to_string()).is_some() {
                reader.refuse(
                    bytes,
                    format!("the setting `{name}` is given twice"),
                    "remove one of the two",
                );
            }
        }
        for (name, known) in &self.settings {
            if let Some(default) = known.first() {
                values.entry(name.clone()).or_insert_with(|| default.clone());
            }
        }
        values
    }

    fn settings_accepted(&self) -> String {
        if self.settings.is_empty() {
            return "remove it: the target has no settings".to_string();
        }
        self.settings
            .iter()
            .map(|(name, values)| format!("{name}={}", values.join("|")))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Refuses settings that the recipe says do not go together, at the `--set` that is to blame.
    pub(crate) fn refuse_combinations(
        &self,
        line: &Reader,
        arguments: &Arguments,
        settings: &BTreeMap<String, String>,
    ) {
        for (cause, name, accepted) in self.conflicts(settings) {
            let is_cause = |(set, _): &&(String, Range<usize>)| {
                set.split_once('=').is_some_and(|(name, _)| cause.contains_key(name.trim()))
            };
            let place = arguments.named.set.iter().find(is_cause).map(|(_, bytes)| bytes);
            line.refuse(
                place.unwrap_or(&arguments.target),
                format!(
                    "{} cannot be combined with {name}={}",
                    assignments(&cause),
                    settings[name]
                ),
                format!("use `--set {name}={}`", accepted.join("|")),
            );
        }
    }

    /// Each violated `requires`: the settings that impose it, the offending one, and its allowed values.
    pub fn conflicts(&self, settings: &Settings) -> Vec<(Settings, &String, &[String])> {
        let mut conflicts = Vec::new();
        for entry in self.when.iter().filter(|entry| holds(&entry.settings, settings)) {
            for (name, accepted) in &entry.requires {
                if settings.get(name).is_some_and(|value| !accepted.contains(value)) {
                    let mut cause = settings.clone();
                    cause.retain(|name, _| entry.settings.contains_key(name));
                    conflicts.push((cause, name, &accepted[..]));
                }
            }
        }
        conflicts
    }

    /// The placeholders of each node of a target that was resolved from this recipe.
    pub(crate) fn placeholders(&self, target: &TargetSpec) -> Vec<BTreeMap<String, String>> {
        let count = target.nodes.database().len();
        let values = self.cluster_values(&target.settings, count);
        (1..=count).map(|index| node_values(index, &values)).collect()
    }

    /// What `targets install` installs: the recipe's `needs`, and those of particular settings that have
    /// a source and do not compete with another build for their name.
    pub(crate) fn installable_needs(&self) -> Vec<Need> {
        let optional = || self.when.iter().flat_map(|entry| &entry.needs);
        let is_installable = |need: &&Need| {
            let competes = |other: &Need| other.program == need.program && other.from != need.from;
            !need.from.is_manual() && !self.needs.iter().chain(optional()).any(competes)
        };
        self.needs.iter().chain(optional().filter(is_installable)).cloned().collect()
    }

    /// What counts with these settings: the base with every entry of `when` that applies, later
    /// ones over earlier ones.
    fn effective(&self, settings: &BTreeMap<String, String>) -> Layer {
        self.when
            .iter()
            .filter(|entry| holds(&entry.settings, settings))
            .fold(self.base.clone(), |below, entry| entry.layer.clone().over(below))
            .over(Layer {
                failover_allowance: Some(DEFAULT_FAILOVER_ALLOWANCE),
                warm_up: Some(DEFAULT_WARM_UP),
                ..Layer::default()
            })
    }

    /// The target's name with the settings that are not the default: `etcd (read=serializable)`.
    fn describe(&self, name: &str, settings: &BTreeMap<String, String>) -> String {
        let default = |name: &String| self.settings.get(name).and_then(|values| values.first());
        let mut changed = settings.clone();
        changed.retain(|name, value| default(name) != Some(&*value));
        match changed.is_empty() {
            true => name.to_string(),
            false => format!("{name} ({})", assignments(&changed)),
        }
    }

    /// What the rules need to know.
    pub(crate) fn cluster(&self, name: &str, settings: &BTreeMap<String, String>) -> Cluster {
        let layer = self.effective(settings);
        Cluster {
            description: self.describe(name, settings),
            nodes: match &self.attached {
                Some(attached) => Some(Nodes::new(attached.nodes.clone()).topology()),
                None => layer.nodes.map(|count| Topology::of_database((1..=count).map(node_name))),
            },
            operations: layer.operations,
            types: self.types.clone(),
            failover_allowance: layer.failover_allowance,
            no_primary: layer.primary == Some(false),
            forgets: layer.keeps_data == Some(false),
            may_keep_data: self.settings.contains_key("keeps-data"),
            members: layer.members.is_some(),
            has_command: false,
            admin: layer
                .admin
                .iter()
                .flatten()
                .map(|(name, it)| (name.clone(), it.declared()))
                .collect(),
            names: layer.names == Some(true),
            attached: self.attached.is_some(),
            remote: self.attached.iter().flat_map(|it| &it.nodes).any(|it| it.site.is_remote()),
        }
    }

    /// The target with these settings; `None` if the recipe is not complete.
    pub(crate) fn resolve(
        &self,
        name: &str,
        settings: BTreeMap<String, String>,
    ) -> Option<TargetSpec> {
        let layer = self.effective(&settings);
        let mut target = match &self.attached {
            Some(attached) => self.resolve_attached(name, settings, &layer, attached),
            None => self.resolve_sandboxed(name, settings, &layer),
        }?;
        target.no_primary = self.driver == "external" && layer.primary == Some(false);
        Some(target)
    }

    fn resolve_sandboxed(
        &self,
        name: &str,
        settings: BTreeMap<String, String>,
        layer: &Layer,
    ) -> Option<TargetSpec> {
        let count = layer.nodes?;
        let cluster_values = self.cluster_values(&settings, count);
        let entry_point = layer.container.has_image().then(Template::default);
        let start = layer.start.as_ref().or(entry_point.as_ref())?;
        let second_ip = layer.start_needs(SECOND_IP)
            || self.lists.values().any(|list| list.each.uses(SECOND_IP));
        let nodes = (1..=count)
            .map(|index| {
                let values = node_values(index, &cluster_values);
                let server = ServerSpec {
                    members: layer
                        .members
                        .as_ref()
                        .map(|members| membership(members, start, &values)),
                    start: start.fill(&values),
                    container: layer.container.resolve(self.folder.as_deref(), &values),
                    recover: layer.recover.as_ref().map(|recover| recover.fill(&values)),
                    beside: beside(layer, &values),
                    restart: layer.restart == Some(true),
                    errors: layer.errors.clone().unwrap_or_default(),
                    environment: fill_all(&layer.environment, &values),
                    files: fill_all(&layer.files, &values),
                    ready: layer.ready.as_ref().map(|probe| ready(probe, &values)),
                };
                NodeSpec::database(node_name(index), address(index), None, Site::Sandbox(server))
            })
            .collect();
        let fill = |template: &Option<Template>| {
            template.as_ref().map(|template| template.fill(&cluster_values))
        };
        Some(TargetSpec {
            name: name.to_string(),
            folder: self.folder.clone(),
            driver: self.driver(),
            driver_config: self.driver_config(),
            no_primary: false,
            admin: Commands::new(),
            nodes,
            second_ip,
            clients: Clients::Beside,
            operations: layer.operations.clone()?,
            types: self.types.clone(),
            version: fill(&self.version),
            in_turn: layer.in_turn == Some(true),
            prepare: fill(&layer.prepare),
            listens: layer.listens,
            failover_allowance: layer.failover_allowance?,
            warm_up: layer.warm_up?,
            sysctl: fill_all(&layer.sysctl, &cluster_values),
            needs: self.needs_with(&settings),
            settings,
        })
    }
}

impl Recipe {
    /// The placeholders that are the same on all of `count` nodes.
    fn cluster_values(
        &self,
        settings: &BTreeMap<String, String>,
        count: usize,
    ) -> BTreeMap<String, String> {
        let mut common = settings.clone();
        if let Some(folder) = &self.folder {
            common.entry(TARGET_DIR.into()).or_insert_with(|| HostPath::target_dir(folder).plain());
        }
        let mut values = common.clone();
        for (name, list) in &self.lists {
            let pieces: Vec<String> =
                (1..=count).map(|index| list.each.fill(&node_values(index, &common))).collect();
            values.insert(name.clone(), pieces.join(&list.join));
        }
        values
    }

    /// The largest `value-size` that a target resolved from this recipe accepts.
    pub(crate) fn max_value_size(&self, target: &TargetSpec) -> Option<usize> {
        self.effective(&target.settings).max_value_size
    }

    /// The commands of these admin operations for a target that was resolved from this recipe.
    pub(crate) fn admin_commands(&self, target: &TargetSpec, operations: &[String]) -> Commands {
        let placeholders = self.placeholders(target);
        let per_node = |command: &Template| {
            let nodes = (1..).map(node_name).zip(&placeholders);
            nodes.map(|(node, values)| (node, command.fill(values))).collect()
        };
        let all = self.effective(&target.settings).admin.into_iter().flatten();
        all.filter(|(name, _)| operations.contains(name))
            .map(|(name, operation)| (name, per_node(&operation.command)))
            .collect()
    }

    /// The recipe's `needs`, and those of every entry of `when` that applies.
    fn needs_with(&self, settings: &BTreeMap<String, String>) -> Vec<Need> {
        let entries = self.when.iter().filter(|entry| holds(&entry.settings, settings));
        self.needs.iter().chain(entries.flat_map(|entry| &entry.needs)).cloned().collect()
    }

    fn driver(&self) -> Option<String> {
        Some(self.driver.clone()).filter(|driver| !driver.is_empty())
    }

    /// The driver's section as the plan stores it.
    fn driver_config(&self) -> serde_json::Value {
        let mut config = password::without_password(self.section(), self.file.as_ref());
        if let ("external", Some(folder)) = (&*self.driver, &self.folder)
            && let Some(serde_json::Value::String(command)) = config.get_mut("command")
        {
            *command = external_command(command, &HostPath::target_dir(folder));
        }
        config
    }

    /// The target of a cluster that runs already; `None` if the recipe is not complete.
    fn resolve_attached(
        &self,
        name: &str,
        settings: BTreeMap<String, String>,
        layer: &Layer,
        attached: &Attached,
    ) -> Option<TargetSpec> {
        Some(TargetSpec {
            name: name.to_string(),
            folder: self.folder.clone(),
            driver: self.driver(),
            driver_config: self.driver_config(),
            no_primary: false,
            admin: Commands::new(),
            nodes: Nodes::new(attached.nodes.clone()),
            second_ip: false,
            clients: attached.clients,
            operations: layer.operations.clone()?,
            types: self.types.clone(),
            version: None,
            in_turn: false,
            prepare: None,
            listens: None,
            failover_allowance: layer.failover_allowance?,
            warm_up: layer.warm_up?,
            sysctl: BTreeMap::new(),
            needs: Vec::new(),
            settings,
        })
    }
}

/// Fills in `{target-dir}`. An external driver also runs without a sandbox, where aliases do not exist.
/// It starts in the target's directory, so an open descriptor serves as the alias.
fn external_command(command: &str, directory: &HostPath) -> String {
    let placeholder = format!("{{{TARGET_DIR}}}");
    match directory.is_plain() || !command.contains(&placeholder) {
        true => command.replace(&placeholder, &directory.plain()),
        false => format!("exec 9<.; {}", command.replace(&placeholder, "/proc/self/fd/9")),
    }
}

/// Whether every setting of a condition has one of its values.
pub fn holds(condition: &Condition, settings: &BTreeMap<String, String>) -> bool {
    condition
        .iter()
        .all(|(name, values)| settings.get(name).is_some_and(|value| values.contains(value)))
}

fn node_name(index: usize) -> Name {
    format!("n{index}").into()
}

fn address(index: usize) -> Ipv4Addr {
    let last = u8::try_from(index).expect("a recipe has at most 100 nodes");
    Ipv4Addr::new(10, 77, 0, last)
}

/// The placeholders of a node on top of those of the cluster.
fn node_values(index: usize, cluster: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut values = cluster.clone();
    values.insert("node".to_string(), node_name(index).to_string());
    values.insert("index".to_string(), index.to_string());
    values.insert("ip".to_string(), address(index).to_string());
    values.insert(SECOND_IP.to_string(), second_ip_of(address(index)).to_string());
    values
}

fn fill_all(
    templates: &Option<BTreeMap<String, Template>>,
    values: &BTreeMap<String, String>,
) -> BTreeMap<String, String> {
    let filled = |(name, template): (&String, &Template)| (name.clone(), template.fill(values));
    templates.iter().flatten().map(filled).collect()
}

fn beside(layer: &Layer, values: &BTreeMap<String, String>) -> Vec<Process> {
    let processes = layer.beside.iter().flatten();
    processes
        .map(|(name, start)| Process { name: name.clone(), start: start.fill(values) })
        .collect()
}

fn membership(
    members: &Members,
    start: &Template,
    values: &BTreeMap<String, String>,
) -> Membership {
    // What may follow it belongs to the same line.
    let start = start.fill(values).trim_end().to_string();
    let mut values = values.clone();
    values.insert(START.into(), start.clone());
    Membership {
        remove: members.remove.fill(&values),
        add: members.add.as_ref().map(|add| add.fill(&values)),
        start: members.start.as_ref().map_or(start, |start| start.fill(&values)),
    }
}

fn ready(probe: &Probe, values: &BTreeMap<String, String>) -> Ready {
    let target = probe.target.fill(values);
    Ready {
        probe: if probe.http { ReadyProbe::Http(target) } else { ReadyProbe::Command(target) },
        contains: probe.contains.as_ref().map_or_else(String::new, |text| text.fill(values)),
        within: probe.within,
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn an_external_command_finds_its_directory_with_any_quoting() {
        for name in ["plain", "Bob's \"new\" projects"] {
            let root = tempfile::tempdir().unwrap();
            let directory = root.path().join(name);
            std::fs::create_dir(&directory).unwrap();
            std::fs::write(directory.join("a"), "x").unwrap();
            let command =
                "cd /; cat {target-dir}/a '{target-dir}/a' \"{target-dir}/a\"; echo '{a}'";
            let command = external_command(command, &HostPath::target_dir(&directory));
            let output = Command::new("sh").args(["-c", &command]).current_dir(directory).output();
            assert_eq!(output.unwrap().stdout, b"xxx{a}\n", "{name}");
        }
    }
}
