//! A recipe with chosen settings becomes a [`TargetSpec`]: every placeholder filled in that is known
//! before the run.

mod choice;
mod conflicts;
mod hooks;
mod nodes;
mod placeholders;

use std::collections::BTreeMap;
use std::time::Duration;

pub use choice::holds;
use placeholders::{Member, fill_all};
use splitbrain_checkers::history::Name;
use splitbrain_drivers::{kube_secret, password};
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_sandbox::HostPath;
use splitbrain_spec::cluster::admin::Commands;
use splitbrain_spec::cluster::hooks::Hooks;
use splitbrain_spec::cluster::versions::{Build, Versions};
use splitbrain_spec::{
    Clients, LogErrors, Need, NodeRole, NodeSpec, Nodes, Stack, TargetSpec, Topology,
};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::names::instead_of;
use splitbrain_support::text::assignments;

use super::layer::{INHERITED, Layer};
use super::recipe::{Recipe, When};
use super::services::Launch;
use super::template::{ADDRESS, SECOND_IP, TARGET_DIR, Template, Values};
use crate::rules::Cluster;
use crate::yaml::fields::Reader;

/// How long clients work unrecorded if the recipe does not say.
const DEFAULT_WARM_UP: Duration = Duration::from_secs(1);

/// How long failing over may take if the recipe does not say: twice what those that we know take.
const DEFAULT_FAILOVER_ALLOWANCE: Duration = Duration::from_secs(5);

impl Recipe {
    /// Whether it has `primary: false`. Asking a driver that finds no leader sets that too.
    pub(crate) fn is_leaderless(&self, settings: &Settings) -> bool {
        self.effective(settings).primary == Some(false)
    }

    /// What `targets install` installs: the recipe's `needs`, and those of particular settings that have
    /// a source and do not compete with another build for their name.
    pub(crate) fn installable_needs(&self) -> Vec<Need> {
        let optional = || self.when.iter().flat_map(|entry| &entry.needs);
        let is_installable = |need: &&Need| {
            let competes = |other: &Need| other.program == need.program && other.from != need.from;
            !need.from.is_manual() && !self.needs.iter().chain(optional()).any(competes)
        };
        let releases = self.versions.builds.iter().filter_map(Build::need);
        self.needs
            .iter()
            .chain(optional().filter(is_installable))
            .cloned()
            .chain(releases)
            .collect()
    }

    /// What counts with these settings: the base with every entry of `when` that applies, later
    /// ones over earlier ones.
    pub(crate) fn effective(&self, settings: &BTreeMap<String, String>) -> Layer {
        self.effective_on(None, settings)
    }

    /// The same with the entries for one node, which add to the rest.
    pub(super) fn effective_on(&self, node: Option<&str>, settings: &Settings) -> Layer {
        let has_own_inherited =
            settings.contains_key(INHERITED) || self.lists.contains_key(INHERITED);
        let apply = |below: Layer, entry: &When| {
            let is_for_node = entry.nodes.iter().any(|(name, _)| Some(&**name) == node);
            if !holds(&entry.settings, settings) || !(entry.nodes.is_empty() || is_for_node) {
                return below;
            }
            match entry.is_extension || is_for_node {
                true => entry.layer.clone().extend(below),
                false if has_own_inherited => entry.layer.clone().over(below),
                false => entry.layer.clone().wrap(below),
            }
        };
        let inherited = self.when.iter().take_while(|entry| !entry.is_extension).count();
        let (inherited, extension) = self.when.split_at(inherited);
        let mut layer = self.base.clone();
        for (entries, is_extension) in [(inherited, false), (extension, true)] {
            layer = self.versions.change(entries.iter().fold(layer, apply), settings, is_extension);
        }
        self.versions.activate(layer, settings).over(Layer {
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

    /// The nodes with their stated roles. `None` if the recipe does not say how many there are.
    fn topology(&self, layer: &Layer, settings: &Settings) -> Option<Topology> {
        let topology = match &self.attached {
            Some(attached) => Nodes::new(attached.nodes.clone()).topology(),
            None => {
                let members = self.members(layer, settings)?;
                Topology::new(members.into_iter().map(|it| (it.name, it.role, it.service)))
            }
        };
        let stated = self.roles.by_node(&topology);
        Some(topology.with_roles(stated))
    }

    /// Checks `roles`, `when` and `config` against the nodes that these settings give.
    pub(crate) fn validate_nodes(&self, reader: &Reader, settings: &Settings) {
        let layer = self.effective(settings);
        if let Some(topology) = self.topology(&layer, settings) {
            self.roles.validate(reader, &topology);
        }
        let Some(members) = self.members(&layer, settings) else { return };
        let entries = self.when.iter().filter(|entry| holds(&entry.settings, settings));
        let of_when = entries.flat_map(|it| &it.nodes).map(|(name, place)| (&**name, place));
        for (name, place) in of_when.chain(self.config.nodes()) {
            if members.iter().all(|member| *member.name != *name) {
                let accepted = instead_of(name, members.iter().map(|member| &*member.name));
                let message = format!("unknown node `{name}`");
                reader.note(Mistake { place: place.clone(), message, accepted });
            }
        }
        self.validate_addresses(reader, &members, settings);
        if !self.options.is_empty() {
            self.check_files(reader, &self.named_values(settings, &members), settings);
        }
    }

    /// `{address}` requires a port.
    fn validate_addresses(&self, reader: &Reader, members: &[Member], settings: &Settings) {
        let lacks_port = |member: &&Member| {
            let mut layer = match self.service_of(member).map(|service| &service.launch) {
                None => self.effective_on(Some(&*member.name), settings),
                Some(Launch::Layer(layer)) => (**layer).clone(),
                Some(Launch::Compose(_)) => return false,
            };
            let in_list = |it: &Template| {
                self.lists.iter().any(|(name, list)| it.uses(name) && list.each.derives(ADDRESS))
            };
            let has_address = |it: &Template| it.derives(ADDRESS) || in_list(it);
            let in_start = layer.start_templates().any(has_address);
            (in_start || layer.commands_mut().any(|it| has_address(it)))
                && self.port_of(member).is_none()
        };
        if let Some(Member { name, .. }) = members.iter().find(lacks_port) {
            let message = format!("{name} has no port for `{{address}}` or a relative URL");
            let accepted = "write `{ip}:PORT`, or set the driver's `port` or the service's `ports`";
            reader.refuse(&self.driver_bytes, message, accepted);
        }
    }

    fn named_values(&self, settings: &Settings, members: &[Member]) -> Vec<(Name, Values)> {
        members.iter().map(|it| it.name.clone()).zip(self.node_values(settings, members)).collect()
    }

    fn with_stated_roles(&self, nodes: Vec<NodeSpec>) -> Nodes {
        let mut nodes = Nodes::new(nodes);
        nodes.set_roles(&self.roles.by_node(&nodes.topology()));
        nodes
    }

    /// What the rules need to know.
    pub(crate) fn cluster(&self, name: &str, settings: &BTreeMap<String, String>) -> Cluster {
        let layer = self.effective(settings);
        let nodes = self.topology(&layer, settings);
        Cluster {
            description: self.describe(name, settings),
            // If the services have mistakes, the lack of a driver must not add one.
            operations: layer.operations.filter(|_| nodes.is_some() || !self.driver.is_empty()),
            // Without nodes, no workload can be adapted to the lack of a leader.
            no_primary: nodes.is_some() && layer.primary == Some(false),
            nodes,
            types: self.types.clone(),
            failover_allowance: layer.failover_allowance,
            traits: layer.traits,
            forgets: layer.keeps_data == Some(false),
            may_keep_data: self.settings.contains_key("keeps-data"),
            members: layer.members.is_some(),
            has_command: false,
            is_shared: false,
            admin: layer
                .admin
                .iter()
                .flatten()
                .map(|(name, it)| (name.clone(), it.declared()))
                .collect(),
            names: layer.names == Some(true),
            attached: self.attached.is_some(),
            is_containerized: self.attached.as_ref().is_some_and(|it| it.is_containerized()),
            pods: self
                .attached
                .iter()
                .flat_map(|it| &it.nodes)
                .filter_map(|it| it.site.pod().cloned())
                .collect(),
            remote: self.attached.iter().flat_map(|it| &it.nodes).any(|it| it.site.is_remote()),
        }
    }

    /// The target with these settings; `None` if the recipe is not complete.
    pub(crate) fn resolve(&self, name: &str, settings: Settings) -> Option<TargetSpec> {
        let layer = self.effective(&settings);
        let mut target = TargetSpec {
            errors: LogErrors::default(),
            name: name.to_string(),
            about: None,
            folder: self.folder.clone(),
            driver: self.driver(),
            driver_config: self.driver_config(),
            no_primary: matches!(&*self.driver, "external" | "redis")
                && layer.primary == Some(false),
            adopts_table: false,
            admin: Commands::new(),
            hooks: Hooks::default(),
            config: Default::default(),
            nodes: Nodes::new(Vec::new()),
            survey: Default::default(),
            applications: self.applications.clone(),
            start_commands: self.start_commands.clone(),
            stack: Stack { warnings: self.warnings.clone(), ..Stack::default() },
            second_ip: false,
            clients: Clients::Beside,
            operations: layer.operations.clone()?,
            types: self.types.clone(),
            version: None,
            versions: Versions::default(),
            in_turn: false,
            prepare: None,
            listens: None,
            failover_allowance: layer.failover_allowance?,
            warm_up: layer.warm_up?,
            replication: layer.replication.clone(),
            traits: layer.traits,
            sysctl: BTreeMap::new(),
            needs: Vec::new(),
            settings,
        };
        let Some(attached) = &self.attached else { return self.with_start(target, &layer) };
        (target.nodes, target.clients) =
            (self.with_stated_roles(attached.nodes.clone()), attached.clients);
        target.config = self.resolve_config(&layer, &[], &target.settings);
        if let Some(command) = &layer.leader {
            target.hooks.leader =
                hooks::attached_probes(command, &target.settings, target.nodes.database());
        }
        if let Some(patterns) = layer.container_errors.clone().or(layer.errors.clone())
            && attached.is_containerized()
        {
            target.errors = LogErrors { patterns, is_inherited: layer.container_errors.is_none() };
        }
        Some(target)
    }

    /// Adds what starts the cluster in the sandbox.
    fn with_start(&self, target: TargetSpec, layer: &Layer) -> Option<TargetSpec> {
        let members = self.members(layer, &target.settings)?;
        let (nodes, stack) = self.nodes(&target.settings, &members)?;
        let listed =
            members.iter().filter(|it| it.role == NodeRole::Database || target.driver.is_none());
        let values = self.shared_values(&target.settings, listed, None);
        let fill = |template: &Option<Template>| template.as_ref().map(|it| it.fill(&values));
        let of_services = self.services.all.iter().filter_map(|service| match &service.launch {
            Launch::Layer(layer) => Some(&**layer),
            Launch::Compose(_) => None,
        });
        Some(TargetSpec {
            about: self.about.clone(),
            nodes: self.with_stated_roles(nodes),
            stack,
            config: self.resolve_config(
                layer,
                &self.named_values(&target.settings, &members),
                &target.settings,
            ),
            hooks: self.hooks(layer, &target.settings, &members, &values),
            second_ip: of_services.chain([layer]).any(|layer| layer.start_needs(SECOND_IP))
                || self
                    .when
                    .iter()
                    .any(|it| !it.nodes.is_empty() && it.layer.start_needs(SECOND_IP))
                || self.lists.values().any(|list| list.each.uses(SECOND_IP)),
            version: fill(&self.version),
            versions: self.resolve_versions(&target.settings, &members),
            in_turn: layer.in_turn == Some(true),
            prepare: fill(&layer.prepare),
            listens: layer.listens,
            sysctl: fill_all(&layer.sysctl, &values),
            needs: self.needs_with(&target.settings),
            ..target
        })
    }

    fn resolve_versions(&self, settings: &Settings, members: &[Member]) -> Versions {
        let mut versions = Versions { builds: self.versions.builds.clone(), ..Versions::default() };
        if let Some(command) = self.versions.reported_command() {
            let nodes = members.iter().zip(self.node_values(settings, members));
            versions.reported =
                nodes.map(|(node, values)| (node.name.clone(), command.fill(&values))).collect();
        }
        versions
    }

    /// The recipe's `version` with the default settings.
    pub(super) fn version_command(&self) -> Option<String> {
        Some(self.version.as_ref()?.fill(&self.shared_values(&self.choose([]), [].iter(), None)))
    }

    /// The largest `value-size` that a target resolved from this recipe accepts.
    pub(crate) fn max_value_size(&self, target: &TargetSpec) -> Option<usize> {
        self.effective(&target.settings).max_value_size
    }

    /// The recipe's `needs`, and those of every entry of `when` that applies.
    fn needs_with(&self, settings: &BTreeMap<String, String>) -> Vec<Need> {
        let entries = self.when.iter().filter(|entry| holds(&entry.settings, settings));
        let optional = entries.flat_map(|entry| &entry.needs).chain(self.versions.needs());
        self.needs.iter().chain(optional).cloned().collect()
    }

    fn driver(&self) -> Option<String> {
        Some(self.driver.clone()).filter(|driver| !driver.is_empty())
    }

    /// The driver's section as the plan stores it.
    fn driver_config(&self) -> serde_json::Value {
        let mut config = password::without_password(self.written_section(), self.file.as_ref());
        if let Some(pod) = self.attached.as_ref().and_then(|it| it.nodes.first()?.site.pod()) {
            kube_secret::locate(&mut config, pod);
        }
        if let ("external", Some(folder)) = (&*self.driver, &self.folder)
            && let Some(serde_json::Value::String(command)) = config.get_mut("command")
        {
            *command = external_command(command, &HostPath::target_dir(folder));
        }
        config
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
