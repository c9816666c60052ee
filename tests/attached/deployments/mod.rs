//! Clusters of three members on a private host, as users deploy them. The script `cluster` describes them.

use crate::docker::{Docker, Held};
use crate::flags::Shell;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/attached/deployments/cluster");
const SYSTEMD_HOST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/systemd/host");
/// That of the oddity `password`.
pub const PASSWORD: &str = "hush/hush";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Deployment {
    Processes,
    Compose { has_userland_proxy: bool },
    Systemd,
}

pub struct Cluster {
    pub shell: Shell,
    /// The script's arguments before the action.
    description: String,
    _host: Box<dyn Send>,
}

impl Cluster {
    pub fn start(database: &str, deployment: Deployment, oddity: &str) -> Cluster {
        let (name, (shell, _host)) = match deployment {
            Deployment::Processes => ("processes", systemd_host()),
            Deployment::Systemd => ("systemd", systemd_host()),
            Deployment::Compose { has_userland_proxy } => {
                ("compose", docker_host(has_userland_proxy))
            }
        };
        let cluster = Cluster { shell, description: format!("{database} {name} {oddity}"), _host };
        cluster.script("start");
        cluster
    }

    /// `kind` is `primary`, `replica`, `all`, `proxy` or `pooler`.
    pub fn url(&self, kind: &str) -> String {
        self.script(&format!("url {kind}")).trim_end().into()
    }

    /// The flags that let a run restart plain processes. Empty for other deployments.
    pub fn start_flags(&self) -> String {
        self.script("flags")
    }

    /// Starts the member that is down, or lets the login see the hidden one.
    pub fn repair(&self) {
        self.script("repair");
    }

    /// Asserts that the cluster replicates, that every member has the earlier writes, and that no run has left anything.
    pub fn verify(&self) {
        self.script("verify");
    }

    fn script(&self, action: &str) -> String {
        let tools = splitbrain_targets::tools::search_path();
        let path = format!("PATH=$PATH:'{}'", tools.display());
        self.shell.succeed(&format!("{path} '{SCRIPT}' {} {action}", self.description))
    }
}

fn systemd_host() -> (Shell, Box<dyn Send>) {
    let host = Held::start(SYSTEMD_HOST);
    let launcher = [SYSTEMD_HOST, "exec", &host.name].map(String::from);
    (Shell::through(launcher.into()), Box::new(host))
}

fn docker_host(has_userland_proxy: bool) -> (Shell, Box<dyn Send>) {
    let docker =
        if has_userland_proxy { Docker::start() } else { Docker::without_userland_proxy() };
    (docker.shell(), Box::new(docker))
}
