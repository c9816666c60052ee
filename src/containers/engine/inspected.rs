//! The response to `GET /containers/{name}/json`. Engines send `null` for what is empty, and Podman omits
//! some fields.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Deserializer};

use crate::healthcheck::{self, Healthcheck};
use splitbrain_support::secrets::Secrets;

/// One container, running or not.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Inspected {
    #[serde(default)]
    pub id: String,
    /// The arguments of its first process. May contain secrets.
    #[serde(default, deserialize_with = "or_default")]
    args: Vec<String>,
    pub state: State,
    #[serde(default, deserialize_with = "or_default")]
    pub config: Config,
    #[serde(default, deserialize_with = "or_default")]
    pub host_config: HostConfig,
    #[serde(default, deserialize_with = "or_default")]
    pub network_settings: NetworkSettings,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct State {
    /// `running`, `exited`, `restarting`, ...
    pub status: String,
    pub running: bool,
    pub pid: u32,
    pub exit_code: i32,
    pub started_at: Timestamp,
    /// Only Podman reports it.
    pub stopped_by_user: bool,
    #[serde(rename = "OOMKilled")]
    pub oom_killed: bool,
    pub health: Option<Health>,
}

/// An instant on this host's wall clock. The default stands for "never".
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timestamp(pub DateTime<Utc>);

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Health {
    /// `starting`, `healthy` or `unhealthy`.
    pub status: String,
    /// The last few results, oldest first.
    #[serde(deserialize_with = "or_default")]
    pub log: Vec<HealthResult>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HealthResult {
    pub start: Timestamp,
    pub exit_code: i32,
    pub output: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Config {
    hostname: String,
    /// `NAME=VALUE`. May contain secrets.
    #[serde(deserialize_with = "or_default")]
    pub env: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    pub labels: BTreeMap<String, String>,
    #[serde(deserialize_with = "healthcheck::of_engine")]
    pub healthcheck: Option<Healthcheck>,
    /// In seconds: `stop_grace_period`.
    pub stop_timeout: Option<i64>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HostConfig {
    /// `host`, `none`, `container:ID`, or a network.
    pub network_mode: String,
    #[serde(deserialize_with = "or_default")]
    pub restart_policy: RestartPolicy,
    /// `--rm`.
    pub auto_remove: bool,
    /// The memory limit in bytes. Zero if it has none.
    pub memory: i64,
}

/// When an engine restarts a container that has exited by itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RestartPolicy {
    /// `always`, `unless-stopped` or `on-failure`. `no` or empty: never.
    pub name: String,
    /// It gives up after this many failures. 0: never.
    pub maximum_retry_count: u32,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkSettings {
    /// By name.
    #[serde(deserialize_with = "or_default")]
    pub networks: BTreeMap<String, Attachment>,
    /// By the container's port, such as `5432/tcp`.
    #[serde(deserialize_with = "or_default")]
    ports: BTreeMap<String, Option<Vec<Binding>>>,
    /// The default network, where old engines report nothing else.
    #[serde(flatten)]
    default: Attachment,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Binding {
    host_port: String,
}

/// A container's place in one network. The addresses are empty while it is stopped.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Attachment {
    #[serde(rename = "Aliases", deserialize_with = "or_default")]
    aliases: Vec<String>,
    #[serde(rename = "IPAddress")]
    ipv4: String,
    #[serde(rename = "IPPrefixLen")]
    ipv4_prefix: u8,
    #[serde(rename = "GlobalIPv6Address")]
    ipv6: String,
    #[serde(rename = "GlobalIPv6PrefixLen")]
    ipv6_prefix: u8,
    #[serde(rename = "IPAMConfig", deserialize_with = "or_default")]
    requested: RequestedAddress,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct RequestedAddress {
    #[serde(rename = "IPv4Address")]
    ipv4: String,
}

/// One address of a container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    pub network: String,
    pub ip: IpAddr,
    /// The length of the subnet's prefix. Zero if the engine does not report it.
    pub prefix: u8,
}

impl Inspected {
    /// Adds those in its environment and its arguments.
    pub fn add_secrets_to(&self, secrets: &mut Secrets) {
        for (name, value) in self.config.env.iter().filter_map(|it| it.split_once('=')) {
            secrets.add_variable(name, value);
        }
        secrets.add_arguments(&self.args);
    }

    /// Its host name, and its aliases in all networks.
    pub fn host_names(&self) -> impl Iterator<Item = &String> {
        let aliases = self.network_settings.networks.values().flat_map(|it| &it.aliases);
        aliases.chain([&self.config.hostname]).filter(|name| !name.is_empty())
    }

    /// Each TCP port of the host that is forwarded to it, with its own port.
    pub fn published_ports(&self) -> BTreeSet<(u16, u16)> {
        let mut published = BTreeSet::new();
        for (own, bindings) in &self.network_settings.ports {
            let own: Option<u16> = own.strip_suffix("/tcp").and_then(|port| port.parse().ok());
            published.extend(
                bindings.iter().flatten().filter_map(|it| it.host_port.parse().ok().zip(own)),
            );
        }
        published
    }

    /// Its first process, as the engine's PID namespace sees it. `None` unless it is running.
    pub fn process(&self) -> Option<u32> {
        Some(self.state.pid).filter(|pid| self.state.running && *pid > 0)
    }

    /// Its addresses, ordered by the name of the network, with IPv4 first in each.
    pub fn endpoints(&self) -> Vec<Endpoint> {
        let NetworkSettings { networks, default, .. } = &self.network_settings;
        let named: Vec<Endpoint> =
            networks.iter().flat_map(|(network, it)| it.endpoints(network)).collect();
        if named.is_empty() { default.endpoints("").collect() } else { named }
    }

    /// Whether the engine has chosen one of its IPv4 addresses.
    pub fn has_dynamic_address(&self) -> bool {
        self.network_settings.networks.values().any(|it| it.ipv4 != it.requested.ipv4)
    }

    /// Its health check, unless it has none or that is disabled.
    pub fn healthcheck(&self) -> Option<&Healthcheck> {
        let check = self.config.healthcheck.as_ref()?;
        check.test.first().is_some_and(|kind| kind != "NONE").then_some(check)
    }
}

impl Attachment {
    fn endpoints(&self, network: &str) -> impl Iterator<Item = Endpoint> {
        let both = [(&self.ipv4, self.ipv4_prefix), (&self.ipv6, self.ipv6_prefix)];
        both.into_iter().filter_map(move |(ip, prefix)| {
            Some(Endpoint { network: network.into(), ip: ip.parse().ok()?, prefix })
        })
    }
}

impl Timestamp {
    pub fn now() -> Timestamp {
        Timestamp(Utc::now())
    }

    pub fn elapsed(self) -> Duration {
        (Utc::now() - self.0).to_std().unwrap_or_default()
    }

    pub fn before(self, duration: Duration) -> Timestamp {
        Timestamp(self.0 - duration)
    }
}

/// `SECONDS.NANOSECONDS` since 1970, as the API's `since` and `until` expect it.
impl std::fmt::Display for Timestamp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{:09}", self.0.timestamp(), self.0.timestamp_subsec_nanos())
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Timestamp, D::Error> {
        let text: String = or_default(deserializer)?;
        let time = DateTime::parse_from_rfc3339(&text).map(|time| Timestamp(time.to_utc()));
        // Engines write the year 1 for "never".
        Ok(time.unwrap_or_default().max(Timestamp::default()))
    }
}

fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}
