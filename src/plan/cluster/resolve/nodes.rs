//! The nodes that a recipe starts: their names, addresses and servers.

use std::net::Ipv4Addr;

use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::{
    Deployment, NodeRole, NodeSpec, Process, Ready, ReadyProbe, ServerSpec, Service, Site, Stack,
    node_names, quoted,
};

use super::hooks::membership;
use super::placeholders::{Member, fill_all};
use crate::cluster::layer::{Layer, Probe};
use crate::cluster::recipe::Recipe;
use crate::cluster::services::{Launch, ServiceRecipe};
use crate::cluster::template::{FLAGS, Template, Values};
use crate::rules::MOST_NODES;

impl Recipe {
    /// In the order of their roles. `None` if the recipe does not say how many there are.
    pub(super) fn members(&self, layer: &Layer, settings: &Settings) -> Option<Vec<Member>> {
        if self.services.all.is_empty() {
            let role = if self.is_driverless { NodeRole::Supporting } else { NodeRole::Database };
            let member = |last| {
                let name = format!("n{last}").into();
                Member { name, ip: base_address(last), role, service: None }
            };
            return Some(
                (1..=u8::try_from(layer.nodes.as_ref()?.with(settings)?).ok()?)
                    .map(member)
                    .collect(),
            );
        }
        let replicas = self.services.all.iter().flat_map(|recipe| {
            let mut ports: Vec<u16> = Vec::new();
            for port in &recipe.ports {
                ports.extend((!ports.contains(&port.target)).then_some(port.target));
            }
            let replica = move |number| Service {
                ports: ports.clone(),
                storage_group: self.services.storage.get(&recipe.name).copied(),
                ..Service::new(&recipe.name, number)
            };
            (1..=recipe.replicas).map(move |number| (replica(number), recipe.role))
        });
        // More have been rejected.
        let mut replicas: Vec<(Service, NodeRole)> = replicas.take(MOST_NODES as usize).collect();
        replicas.sort_by_key(|(_, role)| *role);
        let names = node_names(&replicas.iter().map(|(it, role)| (it, *role)).collect::<Vec<_>>());
        let member = |(last, (name, (service, role))): (u8, (_, (Service, _)))| {
            let declared = self.services.addressing.of(&service.name, service.replica).first();
            let ip = declared.map_or(base_address(last), |(_, ip)| *ip);
            Member { name, ip, role, service: Some(service) }
        };
        let members: Vec<Member> = (1..).zip(names.into_iter().zip(replicas)).map(member).collect();
        members.iter().any(|member| member.role != NodeRole::Job).then_some(members)
    }

    /// `None` if a node has nothing to start.
    pub(super) fn nodes(
        &self,
        settings: &Settings,
        members: &[Member],
    ) -> Option<(Vec<NodeSpec>, Stack)> {
        let compose_files = self.services.compose_files.clone();
        let warnings = [&self.warnings[..], &self.services.warnings[..]].concat();
        let (mut nodes, mut stack) =
            (Vec::new(), Stack { compose_files, warnings, ..Stack::default() });
        stack.networks = self.services.addressing.networks.clone();
        let all = members.iter().zip(self.node_values(settings, members));
        for (number, (member, values)) in (1..).zip(all) {
            let recipe = self.service_of(member);
            let mut launch = |layer: &Layer| {
                let signal = layer.container.stop_signal.clone().filter(|_| layer.start.is_some());
                stack.stop_signals.extend(signal.map(|it| (member.name.clone(), it)));
                self.server(layer, &member.name, &values, settings)
            };
            let server = match recipe.map(|recipe| &recipe.launch) {
                None => {
                    let own = self.effective_on(Some(&*member.name), settings);
                    if nodes.is_empty() {
                        stack.flags.extend(own.flags.iter().flatten().map(|it| it.fill(&values)));
                    }
                    launch(&own)?
                }
                Some(Launch::Layer(own)) => launch(own)?,
                Some(Launch::Compose(server)) => (**server).clone(),
            };
            let port = recipe.and_then(|recipe| match member.role {
                NodeRole::Database => recipe.client_port,
                _ => recipe.ports.first().map(|port| port.target),
            });
            if let Some((recipe, service)) = recipe.zip(member.service.as_ref()) {
                let deployment = self.deployment(recipe, member, number, service.replica, &values);
                stack.deployments.insert(member.name.clone(), deployment);
            }
            let Member { name, ip, role, service } = member.clone();
            nodes.push(NodeSpec {
                name,
                role,
                roles: None,
                beside: Vec::new(),
                daemons: Vec::new(),
                service,
                ip,
                port,
                site: Site::Sandbox(server),
            });
        }
        Some((nodes, stack))
    }

    pub(super) fn service_of(&self, member: &Member) -> Option<&ServiceRecipe> {
        self.services.all.iter().find(|service| Some(&service.name) == member.service_name())
    }

    fn server(
        &self,
        layer: &Layer,
        node: &Name,
        values: &Values,
        settings: &Settings,
    ) -> Option<ServerSpec> {
        let mut flags = Vec::from_iter(layer.flags.iter().flatten().map(|it| it.fill(values)));
        let (arguments, variables) = self.config_flags((layer, values), node, settings);
        flags.extend(arguments);
        let mut values = values.clone();
        values
            .derived
            .insert(FLAGS, flags.iter().flat_map(|it| [" ".into(), quoted(it)]).collect());
        let values = &values;
        let mut container = layer.container.resolve(self.folder.as_deref(), values);
        let appends_flags =
            !flags.is_empty() && !layer.start_templates().any(|it| it.derives(FLAGS));
        let start = match layer.start.as_ref().map(|start| start.fill(values)) {
            Some(start) if appends_flags => {
                format!("{}{}", start.trim_end(), values.derived[FLAGS])
            }
            Some(start) => start,
            None => {
                let container = container.as_mut()?;
                if !flags.is_empty() {
                    container.command.get_or_insert_default().extend(flags);
                }
                String::new()
            }
        };
        let as_user = |command| layer.container.as_user(command, values);
        let members = layer.members.as_ref().map(|members| {
            let mut members = membership(members, &start, values);
            members.start = as_user(members.start);
            members
        });
        let process = |(name, start): &(String, Template)| Process {
            name: name.clone(),
            start: as_user(start.fill(values)),
        };
        let mut files = fill_all(&layer.files, values);
        self.edit_files(&mut files, node, settings).ok()?;
        Some(ServerSpec {
            members,
            start: as_user(start),
            container,
            recover: layer.recover.as_ref().map(|recover| recover.fill(values)),
            beside: layer.beside.iter().flatten().map(process).collect(),
            restart: layer.restart == Some(true),
            errors: layer.errors.clone().unwrap_or_default(),
            environment: fill_all(&layer.environment, values)
                .into_iter()
                .chain(variables)
                .collect(),
            files,
            ready: layer.ready.as_ref().map(|probe| ready(probe, values)),
        })
    }

    fn deployment(
        &self,
        recipe: &ServiceRecipe,
        member: &Member,
        number: u8,
        replica: u32,
        values: &Values,
    ) -> Deployment {
        let (service, mut deployment) = (&recipe.name, recipe.deployment.clone());
        let numbered = format!("{service}-{replica}");
        // A name that the file gives to another service must lead only there.
        let is_free = |name: &String| {
            let is_taken = |other: &ServiceRecipe| {
                *other.name == **name
                    || other.deployment.networks.values().flatten().any(|it| it == name)
            };
            !self.services.all.iter().filter(|other| other.name != *service).any(is_taken)
        };
        let container =
            self.services.project.as_ref().map(|project| format!("{project}-{numbered}"));
        deployment.container_name = deployment.container_name.or(container.clone());
        let declared = self.services.addressing.of(service, replica);
        deployment.addresses = declared.iter().cloned().collect();
        deployment.base_address = (!declared.is_empty()).then_some(base_address(number));
        let own = if recipe.replicas == 1 { service.to_string() } else { numbered.clone() };
        if deployment.host_name.is_empty() {
            // Some servers reject host names with other characters.
            let is_plain = own.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
            let fallback = || format!("node-{number}");
            deployment.host_name =
                Some(own).filter(|own| is_plain && is_free(own)).unwrap_or_else(fallback);
        }
        let generated =
            [numbered, member.name.to_string()].into_iter().chain(container).filter(is_free);
        let names: Vec<String> = [service.to_string(), deployment.host_name.clone()]
            .into_iter()
            .chain(generated)
            .collect();
        for aliases in deployment.networks.values_mut() {
            aliases.extend(names.clone());
            aliases.sort();
            aliases.dedup();
        }
        let dependencies =
            recipe.dependencies.iter().map(|(name, awaited, _)| (name.clone(), *awaited));
        deployment.depends_on = dependencies.collect();
        deployment.may_be_job &= !self.services.storage.contains_key(service);
        deployment.published = recipe.published(replica);
        deployment.published_at = recipe.published_at(replica);
        if let Launch::Layer(layer) = &recipe.launch {
            deployment.sysctl = fill_all(&layer.sysctl, values);
        }
        deployment
    }
}

/// That of the node with this number, from 1.
fn base_address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, number)
}

fn ready(probe: &Probe, values: &Values) -> Ready {
    let target = probe.target.fill(values);
    Ready {
        probe: if probe.http { ReadyProbe::Http(target) } else { ReadyProbe::Command(target) },
        contains: probe.contains.as_ref().map_or_else(String::new, |text| text.fill(values)),
        within: probe.within,
    }
}
