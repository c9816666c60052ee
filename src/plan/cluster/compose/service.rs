//! One service of a Compose project: its replicas, names, dependencies and restart policy.

use splitbrain_checkers::history::Name;
use splitbrain_spec::{Awaited, Deployment, Labels, NodeRole, RestartPolicy, ServerSpec};
use splitbrain_support::document::source::Place;

use super::project::Project;
use super::tree::{Field, Value};
use super::{container, keys, network};
use crate::cluster::services::{Launch, ServiceRecipe};

#[derive(Clone, Copy)]
pub struct Service<'a> {
    pub project: &'a Project<'a>,
    pub field: &'a Field,
}

impl Service<'_> {
    pub fn name(&self) -> &str {
        &self.field.key
    }

    pub fn keys(&self) -> &Value {
        &self.field.value
    }

    pub fn profiles(&self) -> Vec<String> {
        self.project.decoder.texts_of(self.keys(), "profiles")
    }

    pub fn is_enabled(&self, profiles: &[String]) -> bool {
        let own = self.profiles();
        own.is_empty() || profiles.iter().any(|profile| profile == "*" || own.contains(profile))
    }

    /// The service, and the services whose completion it awaits.
    pub fn read(&self, enabled: &[Service], disabled: &[Service]) -> (ServiceRecipe, Vec<Name>) {
        let (decoder, name, keys) = (&self.project.decoder, self.name(), self.keys());
        keys::check(decoder, name, keys);
        let restart = self.restart();
        let labels = self.labels();
        if labels.may_exit && restart.is_none() {
            let message = format!("the label `{}` requires a restart policy", Labels::MAY_EXIT);
            decoder.refuse(&self.place_of("labels"), message, "add `restart: always`");
        }
        let ports = network::ports(decoder, name, keys);
        let (extra_hosts, gateway_names) = network::extra_hosts(decoder, name, keys);
        let mut deployment = Deployment {
            host_name: decoder.text_of(keys, "hostname").unwrap_or_default(),
            networks: network::networks(self.project, name, keys),
            links: network::links(decoder, keys),
            extra_hosts,
            gateway_names,
            domain_name: decoder.text_of(keys, "domainname"),
            container_name: decoder.text_of(keys, "container_name"),
            sysctl: network::sysctls(decoder, name, keys),
            runs_once: restart.is_none() && keys.get("restart").is_some(),
            ..Deployment::of_container(restart, labels, !ports.is_empty())
        };
        if deployment.host_name.len() > 64 || deployment.host_name.contains(char::is_whitespace) {
            decoder.refuse(&self.place_of("hostname"), "invalid `hostname`", "up to 64 characters");
        }
        let container_name = deployment.container_name.clone();
        let domain = deployment.domain_name.as_ref();
        if domain.is_some_and(|domain| domain.contains(char::is_whitespace)) {
            decoder.refuse(&self.place_of("domainname"), "invalid `domainname`", "a DNS name");
        }
        let full_name = domain.map(|domain| format!("{}.{domain}", deployment.host_name));
        let full_name = full_name.filter(|_| !deployment.host_name.is_empty());
        for names in deployment.networks.values_mut() {
            names.extend(container_name.iter().chain(&full_name).cloned());
        }

        let deployed = keys.get("deploy").and_then(|deploy| decoder.count_of(deploy, "replicas"));
        let replicas = deployed.or(decoder.count_of(keys, "scale")).unwrap_or(1);
        if replicas > 1 && container_name.is_some() {
            let message = "a service with `container_name` cannot have several replicas";
            decoder.refuse(&self.place_of("container_name"), message, "remove `container_name`");
        }
        let (mut dependencies, jobs) = self.dependencies(enabled, disabled);
        for linked in deployment.links.values() {
            if dependencies.iter().all(|(other, ..)| other != linked) {
                dependencies.push((linked.clone(), Awaited::Started, self.place_of("links")));
            }
        }
        let server = ServerSpec { restart: restart.is_some(), ..container::read(self) };
        let service = ServiceRecipe {
            name: name.into(),
            place: self.field.place.clone(),
            replicas,
            role: if labels.is_job == Some(true) { NodeRole::Job } else { NodeRole::Supporting },
            client_port: None,
            ports,
            launch: Launch::Compose(Box::new(server)),
            deployment,
            dependencies,
        };
        (service, jobs)
    }

    /// Where a key is, or else the service's name.
    pub fn place_of(&self, key: &str) -> Place {
        self.keys().field(key).unwrap_or(self.field).place.clone()
    }

    fn labels(&self) -> Labels {
        let decoder = &self.project.decoder;
        let Some(all) = self.keys().get("labels") else { return Labels::default() };
        let (labels, invalid) = Labels::parse(|name| decoder.text_of(all, name));
        for name in invalid {
            let place = &all.get(name).unwrap_or(all).place;
            decoder.refuse(place, format!("invalid value of `{name}`"), "`true` or `false`");
        }
        labels
    }

    fn restart(&self) -> Option<RestartPolicy> {
        let (decoder, keys) = (&self.project.decoder, self.keys());
        let note_limit =
            || decoder.warnings.add("the number of restarts is not limited", self.name());
        let parse = |text: &str| match text.split_once(':').unwrap_or((text, "")) {
            ("no" | "none" | "false", "") => Some(None),
            ("always" | "unless-stopped" | "any", "") => Some(Some(RestartPolicy::Always)),
            ("on-failure", "") => Some(Some(RestartPolicy::OnFailure)),
            ("on-failure", limit) => limit.parse::<u32>().ok().map(|_| {
                note_limit();
                Some(RestartPolicy::OnFailure)
            }),
            _ => None,
        };
        let Some(policy) = keys.get("deploy").and_then(|deploy| deploy.get("restart_policy"))
        else {
            let accepted = "`no`, `always`, `on-failure` or `unless-stopped`";
            return decoder.parsed_of(keys, "restart", accepted, parse).flatten();
        };
        decoder.allow_keys(
            policy,
            "`restart_policy`",
            &["condition", "delay", "max_attempts", "window"],
        );
        if policy.get("max_attempts").is_some() {
            note_limit();
        }
        let condition =
            decoder.parsed_of(policy, "condition", "`none`, `on-failure` or `any`", parse);
        condition.unwrap_or(Some(RestartPolicy::Always))
    }

    fn dependencies(
        &self,
        enabled: &[Service],
        disabled: &[Service],
    ) -> (Vec<(Name, Awaited, Place)>, Vec<Name>) {
        let decoder = &self.project.decoder;
        let (mut dependencies, mut jobs) = (Vec::new(), Vec::new());
        for Field { key, place, value, .. } in decoder.fields_of(self.keys(), "depends_on") {
            let Some(name) = decoder.expand(key, place) else { continue };
            decoder.allow_keys(value, "`depends_on`", &["condition", "required", "restart"]);
            let accepted =
                "`service_started`, `service_healthy` or `service_completed_successfully`";
            let condition = decoder.parsed_of(value, "condition", accepted, |text| match text {
                "service_started" => Some((Awaited::Started, false)),
                "service_healthy" => Some((Awaited::Healthy, false)),
                "service_completed_successfully" => Some((Awaited::Ready, true)),
                _ => None,
            });
            let (awaited, is_job) = condition.unwrap_or((Awaited::Started, false));
            let is_among = |services: &[Service]| services.iter().any(|it| it.name() == name);
            if !is_among(enabled) && decoder.flag_of(value, "required") == Some(false) {
                continue;
            }
            if is_among(disabled) {
                let message =
                    format!("`{name}` is a dependency, but none of its `profiles` is enabled");
                decoder.refuse(place, message, "set COMPOSE_PROFILES, or add `required: false`");
                continue;
            }
            jobs.extend(is_job.then(|| name.as_str().into()));
            dependencies.push((name.into(), awaited, place.clone()));
        }
        (dependencies, jobs)
    }
}
