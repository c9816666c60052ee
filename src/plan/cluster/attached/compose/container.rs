//! What discovery knows about one container of a Compose project.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use splitbrain_containers::engine::{Inspected, Listed};
use splitbrain_spec::Labels;
use splitbrain_support::{netns, process};

use crate::cluster::naming;

const SERVICE: &str = "com.docker.compose.service";
const REPLICA: &str = "com.docker.compose.container-number";
/// `SERVICE:CONDITION[:RESTART],...`
const DEPENDS_ON: &str = "com.docker.compose.depends_on";

#[derive(Debug, Clone)]
pub struct Container {
    pub id: String,
    pub name: String,
    pub service: String,
    pub replica: u32,
    pub image: String,
    /// As configured, with the entrypoint.
    pub command: String,
    pub network: NetworkMode,
    /// Its host names and addresses.
    pub aliases: Vec<String>,
    /// Each TCP port of the host that is forwarded to it, with its own port.
    pub published: Vec<(u16, u16)>,
    pub is_labelled_job: bool,
    /// The services that must complete successfully before it starts.
    pub awaited_jobs: Vec<String>,
    /// On `Err`, why it cannot be a node.
    pub state: Result<Running, String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NetworkMode {
    Own,
    Host,
    /// The ID or name of the container whose network namespace it has joined.
    Container(String),
}

#[derive(Debug, Clone)]
pub struct Running {
    pub process: u32,
    pub ip: Option<Ipv4Addr>,
    /// The ports on which its network namespace listens.
    pub ports: BTreeSet<u16>,
    /// The command line of its first process.
    pub arguments: String,
}

impl Container {
    /// `find` returns the first process and the address of a running container outside the host's network.
    pub fn new(
        listed: &Listed,
        inspected: &Inspected,
        find: impl FnOnce() -> Result<(u32, Option<Ipv4Addr>), String>,
    ) -> Container {
        let name = listed.name();
        let mode = &inspected.host_config.network_mode;
        let network = match mode.strip_prefix("container:") {
            Some(other) => NetworkMode::Container(other.into()),
            None if mode == "host" => NetworkMode::Host,
            None => NetworkMode::Own,
        };
        let found = match inspected.process() {
            Some(process) if network == NetworkMode::Host => Ok((process, None)),
            Some(_) => find(),
            None => Err(inspected.state.status.clone()),
        };
        let addresses = inspected.endpoints().into_iter().map(|it| it.ip.to_string());
        let aliases = inspected.host_names().cloned().chain(addresses).chain([name.into()]);
        let aliases: BTreeSet<String> = aliases.filter(|_| network == NetworkMode::Own).collect();
        let job = |dependency: &str| {
            let (service, condition) = dependency.split_once(':')?;
            condition.starts_with("service_completed_successfully").then(|| service.into())
        };
        let (labels, _) = Labels::parse(|name| listed.label(name).map(String::from));
        let dependencies = listed.label(DEPENDS_ON).unwrap_or_default().split(',');
        Container {
            id: inspected.id.clone(),
            name: name.into(),
            service: listed.label(SERVICE).unwrap_or(name).into(),
            replica: listed.label(REPLICA).and_then(|it| it.parse().ok()).unwrap_or(1),
            image: listed.image.clone(),
            command: listed.command.clone(),
            aliases: aliases.into_iter().collect(),
            network,
            published: inspected.published_ports().into_iter().collect(),
            is_labelled_job: labels.is_job == Some(true),
            awaited_jobs: dependencies.filter_map(job).collect(),
            state: found.map(|(process, ip)| running(process, ip)),
        }
    }

    /// Whether its network namespace belongs to another container or to the host.
    pub fn has_joined(&self) -> bool {
        self.network != NetworkMode::Own
    }

    /// Whether it runs a Redis or Valkey sentinel.
    pub fn is_sentinel(&self) -> bool {
        naming::is_sentinel(self.command_line())
    }

    pub fn is_proxy(&self) -> bool {
        naming::is_proxy(&self.service, &self.image, self.command_line())
    }

    pub fn holds_no_data(&self) -> bool {
        naming::holds_no_data(&self.service, &self.image, self.command_line())
    }

    fn command_line(&self) -> &str {
        self.state.as_ref().map_or(&self.command, |it| &it.arguments)
    }
}

fn running(process: u32, ip: Option<Ipv4Addr>) -> Running {
    let arguments = process::command_line(process).join(" ");
    Running { process, ip, ports: netns::listening_ports(process), arguments }
}

#[cfg(test)]
impl Container {
    /// A running container of the project `kv`, with a network namespace of its own.
    pub fn running(service: &str, image: &str, command: &str, ports: &[u16]) -> Container {
        let (ports, arguments) = (ports.iter().copied().collect(), command.to_string());
        Container {
            id: service.into(),
            name: format!("kv-{service}-1"),
            service: service.into(),
            replica: 1,
            image: image.into(),
            command: command.into(),
            network: NetworkMode::Own,
            aliases: Vec::new(),
            published: Vec::new(),
            is_labelled_job: false,
            awaited_jobs: Vec::new(),
            state: Ok(Running { process: 1, ip: Some([10, 0, 0, 1].into()), ports, arguments }),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_ports_and_jobs_are_read_from_the_engines_response() {
        let depends_on = "db:service_healthy:false,migrate:service_completed_successfully:false";
        let labels = json!({ SERVICE: "web", REPLICA: "2", DEPENDS_ON: depends_on });
        let listed = serde_json::from_value(json!({ "Names": ["/kv-web-2"], "Labels": labels }));
        let bindings = json!([{ "HostPort": "8080" }, { "HostPort": "8080" }]);
        let inspected = json!({
            "State": { "Pid": 0, "Status": "exited" },
            "Config": { "Hostname": "shop" },
            "NetworkSettings": {
                "Ports": { "80/tcp": bindings, "53/udp": bindings, "443/tcp": null },
                "Networks": { "back": { "Aliases": ["www"], "IPAddress": "10.0.0.2" } },
            },
        });
        let inspected = serde_json::from_value(inspected).unwrap();
        let container = Container::new(&listed.unwrap(), &inspected, || unreachable!());
        assert_eq!((&*container.service, container.replica), ("web", 2));
        assert_eq!(container.aliases, ["10.0.0.2", "kv-web-2", "shop", "www"]);
        assert_eq!(container.published, [(8080, 80)]);
        assert_eq!(container.awaited_jobs, ["migrate"]);
        assert_eq!(container.state.unwrap_err(), "exited");
    }
}
