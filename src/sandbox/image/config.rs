//! An image's configuration: <https://github.com/opencontainers/image-spec/blob/main/config.md>, with
//! Docker's `Healthcheck`. Pure.

use std::collections::BTreeMap;

use nix::sys::signal::Signal;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use splitbrain_containers::healthcheck::{self, Healthcheck};

use super::spec::ContainerSpec;

/// Docker's, for an image that sets none.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The defaults of an image's containers. An empty string is a missing value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Config {
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    pub environment: BTreeMap<String, String>,
    pub user: String,
    pub working_dir: String,
    pub stop_signal: String,
    pub volumes: Vec<String>,
    /// TCP only.
    pub exposed_ports: Vec<u16>,
    pub healthcheck: Option<Healthcheck>,
}

/// The configuration blob.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Document {
    #[serde(flatten)]
    pub platform: Platform,
    config: Option<Defaults>,
    pub rootfs: RootFs,
}

#[derive(Debug, Default, Clone, Deserialize)]
#[serde(default)]
pub(super) struct Platform {
    pub os: String,
    pub architecture: String,
    variant: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RootFs {
    /// The digests of the uncompressed layers, lowest first.
    pub diff_ids: Vec<String>,
}

/// Engines write `null` for any of these.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Defaults {
    entrypoint: Option<Vec<String>>,
    cmd: Option<Vec<String>>,
    env: Option<Vec<String>>,
    user: Option<String>,
    working_dir: Option<String>,
    stop_signal: Option<String>,
    volumes: Option<BTreeMap<String, IgnoredAny>>,
    exposed_ports: Option<BTreeMap<String, IgnoredAny>>,
    #[serde(default, deserialize_with = "healthcheck::of_engine")]
    healthcheck: Option<Healthcheck>,
}

impl Platform {
    pub fn host() -> Platform {
        let architecture = match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "x86" => "386",
            "powerpc64" => "ppc64le",
            other => other,
        };
        Platform { os: "linux".into(), architecture: architecture.into(), variant: None }
    }

    /// A missing value matches any host.
    pub fn is_host(&self) -> bool {
        let host = Platform::host();
        ["", &host.os].contains(&&*self.os)
            && ["", &host.architecture].contains(&&*self.architecture)
    }

    /// Whether it needs more than its architecture's first instruction set, as `amd64/v3` does.
    pub fn is_extended(&self) -> bool {
        self.variant.as_deref().is_some_and(|variant| !["", "v1", "v8"].contains(&variant))
    }

    pub fn name(&self) -> String {
        format!("{}/{}", self.os, self.architecture)
    }
}

impl From<Document> for Config {
    fn from(document: Document) -> Config {
        let defaults = document.config.unwrap_or_default();
        let variable = |line: &String| line.split_once('=').map(|(a, b)| (a.into(), b.into()));
        let port = |key: String| key.strip_suffix("/tcp").unwrap_or(&key).parse().ok();
        let ports = defaults.exposed_ports.unwrap_or_default().into_keys();
        Config {
            entrypoint: defaults.entrypoint.unwrap_or_default(),
            command: defaults.cmd.unwrap_or_default(),
            environment: defaults.env.iter().flatten().filter_map(variable).collect(),
            user: defaults.user.unwrap_or_default(),
            working_dir: defaults.working_dir.unwrap_or_default(),
            stop_signal: defaults.stop_signal.unwrap_or_default(),
            volumes: defaults.volumes.unwrap_or_default().into_keys().collect(),
            exposed_ports: ports.filter_map(port).collect(),
            healthcheck: defaults.healthcheck,
        }
    }
}

impl Config {
    /// The program and its arguments, by Docker's rules. Empty if there is none.
    pub fn arguments(&self, spec: &ContainerSpec) -> Vec<String> {
        let entrypoint = spec.entrypoint.as_ref().unwrap_or(&self.entrypoint);
        let default = spec.entrypoint.is_none().then_some(&self.command);
        let command = spec.command.as_ref().or(default).into_iter().flatten();
        // `[""]` is the usual way to clear an entry point.
        let entrypoint = entrypoint.iter().skip_while(|word| word.is_empty());
        entrypoint.chain(command).cloned().collect()
    }

    /// The image's variables over Docker's defaults, without those that `spec` removes. `HOME` is always set.
    pub fn environment(
        &self,
        spec: &ContainerSpec,
        home: &str,
        host_name: &str,
    ) -> BTreeMap<String, String> {
        let defaults = [("PATH", DEFAULT_PATH), ("HOSTNAME", host_name)];
        let defaults = defaults.into_iter().chain(spec.tty.then_some(("TERM", "xterm")));
        let defaults = defaults.map(|(name, value)| (name.to_string(), value.to_string()));
        let all = defaults.chain(self.environment.clone());
        let kept = all.filter(|(name, _)| !spec.unset.contains(name));
        [("HOME".into(), home.into())].into_iter().chain(kept).collect()
    }
}

/// Parses `SIGINT`, `INT`, `2` or `SIGRTMIN+3`.
pub fn signal_number(name: &str) -> Option<i32> {
    /// As in Docker, whatever the C library reserves.
    const RTMIN: i32 = 34;
    let name = name.to_ascii_uppercase();
    let name = name.strip_prefix("SIG").unwrap_or(&name);
    let real_time = || RTMIN.checked_add(name.strip_prefix("RTMIN+")?.parse().ok()?);
    let named = || format!("SIG{name}").parse::<Signal>().ok().map(|signal| signal as i32);
    name.parse().ok().or_else(real_time).or_else(named).filter(|number| (1..=64).contains(number))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn config(json: &str) -> Config {
        serde_json::from_str::<Document>(json).unwrap().into()
    }

    #[test]
    fn overrides_follow_dockers_rules() {
        let config = config(r#"{"config":{"Entrypoint":["entry"],"Cmd":["serve"],"Env":null}}"#);
        let arguments = |entrypoint: Option<&str>, command: Option<&str>| {
            let [entrypoint, command] = [entrypoint, command].map(|it| Some(vec![it?.to_string()]));
            config.arguments(&ContainerSpec { entrypoint, command, ..Default::default() }).join(" ")
        };
        assert_eq!(arguments(None, None), "entry serve");
        assert_eq!(arguments(None, Some("check")), "entry check");
        assert_eq!(arguments(Some("sh"), None), "sh");
        assert_eq!(arguments(Some(""), Some("check")), "check");
    }

    #[test]
    fn the_configuration_is_read() {
        let config = config(
            r#"{"config":{"Env":["A=b=c","HOME=/db"],"ExposedPorts":{"53/udp":{},"80/tcp":{}},
                "Healthcheck":{"Test":["CMD","true"],"Interval":2000000000}}}"#,
        );
        let environment = config.environment(&ContainerSpec::default(), "/root", "n1");
        assert_eq!(["A", "HOME", "HOSTNAME"].map(|it| &*environment[it]), ["b=c", "/db", "n1"]);
        assert_eq!(config.exposed_ports, [80]);
        let check = config.healthcheck.unwrap();
        assert_eq!((check.interval, check.timeout), (Some(Duration::from_secs(2)), None));
    }

    #[test]
    fn signals_have_names_and_numbers() {
        let numbers = ["SIGINT", "quit", "9", "SIGRTMIN+3", "SIGNOPE", "0"].map(signal_number);
        assert_eq!(numbers, [Some(2), Some(3), Some(9), Some(37), None, None]);
    }
}
