//! A driver whose leader is found by the target's `primary` command.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_sandbox::HostPath;
use splitbrain_sandbox::data_paths::{CONTAINER_DATA, DATA_ROOT, data_of};
use splitbrain_spec::cluster::hooks::LeaderProbe;
use splitbrain_spec::{NodeSpec, Site, TargetSpec};
use splitbrain_support::secrets::shell_argument;
use splitbrain_support::text::excerpt;
use splitbrain_targets::driver::{
    Client, ClientClock, Cluster, CreateError, Driver, MessageCounts, Node, Suspended, TableState,
};
use splitbrain_targets::hazards::Hazard;
use splitbrain_targets::members::Member;
use splitbrain_targets::options::ServerOptions;
use splitbrain_targets::sql::Session;
use splitbrain_targets::tables::{Footprint, TableFit};
use splitbrain_targets::{bounded, tools};
use tokio::process::Command;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(3);

/// Everything but the leader is up to `driver`.
pub(super) struct LeaderByCommand {
    driver: Arc<dyn Driver>,
    probes: BTreeMap<Name, LeaderProbe>,
    /// `{data}` of each node of the sandbox.
    data: BTreeMap<Name, PathBuf>,
}

impl LeaderByCommand {
    pub fn new(driver: Arc<dyn Driver>, target: &TargetSpec) -> LeaderByCommand {
        let data = |node: &NodeSpec| {
            let Site::Sandbox(server) = &node.site else { return None };
            let mut path = data_of(&node.name);
            path.extend(server.container.as_ref().map(|_| CONTAINER_DATA));
            Some((node.name.clone(), path))
        };
        let data = target.nodes.database().iter().filter_map(data).collect();
        LeaderByCommand { driver, probes: target.hooks.leader.clone(), data }
    }

    fn port(&self, node: &Node) -> Option<u16> {
        node.port.or(self.driver.client_port())
    }

    fn fill(&self, text: &str, node: &Node) -> io::Result<String> {
        if let Some(data) = self.data.get(&node.name) {
            return Ok(HostPath::fill_in(text)?.replace("{data}", &data.to_string_lossy()));
        }
        let port = self.port(node).map(|port| port.to_string()).unwrap_or_default();
        Ok(text
            .replace("{ip}", &splitbrain_targets::loopback::actual(node.ip).to_string())
            .replace("{port}", &port))
    }

    /// The leader according to one node.
    async fn ask(&self, cluster: &Cluster, node: &Node) -> Result<Option<Name>, String> {
        let probe = self.probes.get(&node.name).ok_or("the plan has no command for this node")?;
        let fill = |text: &str| self.fill(text, node).map_err(|error| error.to_string());
        let script = fill(probe.command.trim())?;
        let temporary = match self.data.is_empty() {
            true => std::env::temp_dir(),
            false => Path::new(DATA_ROOT).into(),
        };
        let (mut shell, (argument, variable)) = (Command::new("sh"), shell_argument(&script));
        shell.args(["-c", argument]).envs(variable).envs(tools::environment(&temporary));
        shell.stdin(Stdio::null()).current_dir(&cluster.surroundings.folder);
        splitbrain_sandbox::PrivateTmp::share(&node.name, &mut shell);
        let output = timeout(TIMEOUT, bounded::output(&mut shell))
            .await
            .map_err(|_| format!("`{script}` timed out after {TIMEOUT:?}"))?
            .map_err(|error| format!("cannot run `{script}`: {error}"))?;
        if !output.status.success() {
            let error = excerpt(&String::from_utf8_lossy(&output.stderr));
            return Err(format!("`{script}` failed ({}): {error}", output.status));
        }
        let text = String::from_utf8_lossy(&output.stdout);
        match &probe.contains {
            Some(sign) => Ok(text.contains(&fill(sign)?).then(|| node.name.clone())),
            None => self.named(&text, cluster).map(Some).ok_or_else(|| {
                format!(
                    "`{script}` printed {:?}, which is not the name or address of exactly one node. \
                     Add `contains` if it prints the node's role",
                    excerpt(&text)
                )
            }),
        }
    }

    /// The only node whose name or address is in the text.
    fn named(&self, text: &str, cluster: &Cluster) -> Option<Name> {
        let (nodes, containers) = (&cluster.nodes, cluster.containers());
        let words = |joiners: &'static str| {
            let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !joiners.contains(c));
            words.map(|word| word.trim_end_matches('.')).collect::<BTreeSet<&str>>()
        };
        let (hosts, addresses) = (words(".-_"), words(".:"));
        let only = |is_meant: &dyn Fn(&Node) -> bool| {
            let mut meant = nodes.iter().filter(|node| is_meant(node));
            meant.next().filter(|_| meant.next().is_none()).map(|node| node.name.clone())
        };
        let by_host = |node: &Node| {
            hosts.contains(node.name.as_str()) || hosts.contains(node.ip.to_string().as_str())
        };
        // A pod's own address differs from that of its relay.
        let by_alias = |node: &Node| {
            let own = containers.iter().filter(|it| it.name == node.name);
            own.flat_map(|it| &it.hosts).any(|host| hosts.contains(host.as_str()))
        };
        // For nodes that share an IP address.
        let by_port = |node: &Node| {
            self.port(node)
                .is_some_and(|port| addresses.contains(&*node.endpoint(port).to_string()))
        };
        only(&by_host).or_else(|| only(&by_port)).or_else(|| only(&by_alias))
    }
}

#[async_trait]
#[deny(clippy::missing_trait_methods)]
impl Driver for LeaderByCommand {
    /// `None` while the nodes disagree, which they do for a moment during an election.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let responses = join_all(cluster.nodes.iter().map(|node| self.ask(cluster, node))).await;
        let mut leaders: BTreeSet<&Name> = responses.iter().flatten().flatten().collect();
        let mut errors = cluster.nodes.iter().zip(&responses).filter_map(|(node, response)| {
            Some(format!("{}: {}", node.name, response.as_ref().err()?))
        });
        match errors.next() {
            Some(error) if responses.iter().all(Result::is_err) => Err(error),
            _ => Ok(leaders.pop_first().filter(|_| leaders.is_empty()).cloned()),
        }
    }

    async fn primaries(&self, cluster: &Cluster) -> Result<Vec<Name>, String> {
        Ok(self.primary(cluster).await?.into_iter().collect())
    }

    fn knows_primary(&self) -> bool {
        true
    }

    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        self.driver.connect(cluster, node).await
    }

    async fn connect_for(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        self.driver.connect_for(data_type, cluster, node).await
    }

    fn sql_session(
        &self,
        cluster: &Cluster,
        node: &Node,
        schema: Option<&str>,
    ) -> Option<Box<dyn Session>> {
        self.driver.sql_session(cluster, node, schema)
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        self.driver.members(cluster, node).await
    }

    async fn ping(&self, cluster: &Cluster, node: &Node) -> Option<Result<(), String>> {
        self.driver.ping(cluster, node).await
    }

    async fn hazards(&self, cluster: &Cluster) -> Vec<Hazard> {
        self.driver.hazards(cluster).await
    }

    async fn options(
        &self,
        cluster: &Cluster,
        node: &Node,
        names: &[String],
    ) -> Option<ServerOptions> {
        self.driver.options(cluster, node, names).await
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        self.driver.version(cluster, node).await
    }

    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        self.driver.check(cluster).await
    }

    async fn prepare_keys(&self, cluster: &Cluster, keys: &[Name]) -> Result<(), String> {
        self.driver.prepare_keys(cluster, keys).await
    }

    async fn create_tables(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        self.driver.create_tables(data_type, cluster, node).await
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        self.driver.table_state(cluster, node, table).await
    }

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        self.driver.table_fit(cluster, node, table).await
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, table: &str) -> Result<(), String> {
        self.driver.drop_table(cluster, node, table).await
    }

    fn messages(&self) -> Option<MessageCounts> {
        self.driver.messages()
    }

    fn set_clock(&self, node: &Name, clock: ClientClock) {
        self.driver.set_clock(node, clock);
    }

    fn suspend(&self, node: &Name) -> Result<Option<Suspended>, String> {
        self.driver.suspend(node)
    }

    fn client_port(&self) -> Option<u16> {
        self.driver.client_port()
    }

    fn max_connections(&self) -> usize {
        self.driver.max_connections()
    }

    fn reads_create_keys(&self) -> bool {
        self.driver.reads_create_keys()
    }

    fn deletes(&self) -> bool {
        self.driver.deletes()
    }

    fn tables(&self) -> Vec<&'static str> {
        self.driver.tables()
    }

    fn footprint(&self) -> Footprint {
        self.driver.footprint()
    }

    async fn denied_command(&self, data_type: &str, node: &Node) -> Option<String> {
        self.driver.denied_command(data_type, node).await
    }

    fn types(&self) -> Vec<&str> {
        self.driver.types()
    }

    fn operations(&self) -> Vec<Function> {
        self.driver.operations()
    }

    fn operations_of(&self, data_type: &str) -> Option<Vec<Function>> {
        self.driver.operations_of(data_type)
    }

    fn has_keys(&self, data_type: &str) -> bool {
        self.driver.has_keys(data_type)
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_targets::shell::NullDriver;

    use super::*;

    /// On three nodes with the ports 1 to 3 and the addresses that `host` gives.
    async fn leader(
        command: &str,
        contains: Option<&str>,
        host: fn(u8) -> u8,
    ) -> Result<Option<String>, String> {
        let node = |index: u8| Node {
            name: format!("n{index}").into(),
            index: index.into(),
            ip: [127, 0, 0, host(index)].into(),
            port: Some(index.into()),
        };
        let cluster = Cluster::new((1..=3).map(node).collect(), [].into());
        let probe = LeaderProbe { command: command.into(), contains: contains.map(String::from) };
        let probes = cluster.nodes.iter().map(|node| (node.name.clone(), probe.clone())).collect();
        let driver = LeaderByCommand { driver: Arc::new(NullDriver), probes, data: [].into() };
        Ok(driver.primary(&cluster).await?.map(|name| name.to_string()))
    }

    #[tokio::test]
    async fn exactly_one_node_must_claim_the_role() {
        for (command, expected) in [
            ("[ {port} = 2 ] && echo master || echo replica", Some("n2")),
            ("[ {ip} = 127.0.0.3 ] && echo master", Some("n3")),
            ("echo master; [ {port} = 1 ]", Some("n1")),
            ("echo replica", None),
            ("echo master", None),
        ] {
            let found = leader(command, Some("master"), |index| index).await.unwrap();
            assert_eq!(found.as_deref(), expected, "{command}");
        }
        let error = leader("echo down >&2; exit 7", Some("master"), |_| 1).await.unwrap_err();
        assert!(error.starts_with("n1: ") && error.ends_with("7): down"), "{error}");
    }

    #[tokio::test]
    async fn the_output_names_the_leader() {
        for (command, expected) in [
            ("echo n2", Some("n2")),
            ("echo 'the leader is 127.0.0.3.'", Some("n3")),
            ("echo '{\"leader\":\"http://127.0.0.2:4001\"}'", Some("n2")),
            ("echo {ip}", None),
        ] {
            let found = leader(command, None, |index| index).await.unwrap();
            assert_eq!(found.as_deref(), expected, "{command}");
        }
        assert_eq!(leader("echo 127.0.0.1:3", None, |_| 1).await, Ok(Some("n3".into())));
        for command in ["true", "echo n1 n2", "echo n10 127.0.0.10"] {
            let error = leader(command, None, |index| index).await.unwrap_err();
            assert!(error.contains("Add `contains`"), "{error}");
        }
    }
}
