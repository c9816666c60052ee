//! Rejects an existing cluster that the driver cannot use, before any machine is claimed.

pub mod admission;
pub(crate) mod examine;
pub(crate) mod show;
pub(crate) mod supervision;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use examine::{PATIENCE, answers, connects, explained, leads, only_leader_answers, request};
use futures::future::join_all;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_drivers as drivers;
use splitbrain_drivers::NewTables;
use splitbrain_spec::{Clients, RunSpec};
use splitbrain_support::moves::AddressBook;
use splitbrain_support::{netns, text};
use splitbrain_targets::driver::{Cluster, Driver, Node, Request};
use splitbrain_workload::types::shell::{addressed_write, check_ports};
use tokio::time::{Instant, sleep, timeout};

use super::agent::node_agent;
use super::agent::node_agent::KeeperError;
use super::host::processes;
use super::partition::detours;
use super::{discovery, open_machines, pods};
use crate::access::local::LocalMachine;
use crate::doctor::{Check, Status};

const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Checks that every node responds, that there is a leader if a fault needs one, and that the nodes share
/// their data.
///
/// # Errors
/// The failures of the first step that has any, each with its fix.
pub fn preflight(plan: &RunSpec) -> Result<(), String> {
    plan.views().iter().try_for_each(for_workload)
}

/// Checks, without a write, that the writes of one workload would go only where they are safe.
///
/// # Errors
/// A command would miss its node, or the driver does not support the cluster's configuration.
pub fn check_safety(plan: &RunSpec) -> Result<(), String> {
    missed_ports(plan).map_or_else(|| drivers::check(&plan.target), Err)
}

/// The error for the `shell` commands of one workload that omit their node's port. It contacts no server.
pub fn missed_ports(RunSpec { workload, target, .. }: &RunSpec) -> Option<String> {
    let shell = workload.shell.as_ref()?;
    let (cluster, usual) = (drivers::cluster(target), drivers::driver(target).ok()?.client_port());
    check_ports(shell, &drivers::serving(target, &cluster), usual).err()
}

/// Rejects `shell` commands that would write at a MySQL replica, whose `read_only` is off by default. Unlike the
/// driver's clients, they write wherever they are sent. Call after the survey.
pub async fn check_shell_writes(plan: &RunSpec) -> Result<(), String> {
    const OVERRIDE: &str = "write-to-replicas";
    let (survey, each) = (&plan.target.survey, plan.workload.each());
    let command = each.iter().find_map(|it| addressed_write(it.shell.as_ref()?));
    let has_replicas = matches!(survey.product.as_deref(), Some("mysql" | "mariadb"));
    let is_allowed = plan.target.driver_config[OVERRIDE].as_bool() == Some(true);
    let Some(command) = command.filter(|_| has_replicas && !is_allowed) else { return Ok(()) };
    // With the override, every server that accepts writes claims to be a primary.
    let mut target = plan.target.clone();
    target.driver_config[OVERRIDE] = true.into();
    let writable = discovery::primaries(&target, &AddressBook::default()).await;
    let is_replica = |node: &&Name| survey.health.report(node).is_some_and(|it| !it.is_primary());
    let Some(replica) = writable.iter().find(is_replica) else { return Ok(()) };
    Err(format!(
        "the command `{}` would run against {replica}, which replicates from another server but accepts writes. \
         A write there can stop replication. None was run\n\
         help: turn on `read_only` there, or give the command the address of the primary or a proxy. If it only \
         reads, set `mysql: {{ {OVERRIDE}: true }}` in a target file",
        text::plain(command)
    ))
}

fn for_workload(plan: &RunSpec) -> Result<(), String> {
    // Clients inside the nodes' namespaces may reach addresses that this process cannot.
    if plan.target.clients == Clients::Beside {
        return match plan.names_clients() {
            true => Err("a fault names `clients`, which requires `clients: outside`".into()),
            false => Ok(()),
        };
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| format!("cannot start a runtime: {error}"))?;
    if plan.target.has_pods() {
        // The driver can reach pods only now that the user has agreed to their agents.
        runtime.block_on(pods::connect(&plan.target)).map_err(|error| error.to_string())?;
        check_safety(plan)?;
    }
    let (driver, cluster) = (drivers::driver(&plan.target)?, drivers::cluster(&plan.target));
    let result = runtime.block_on(Preflight { plan, driver: &*driver, cluster: &cluster }.run());
    runtime.shutdown_background();
    result.map_err(|why| {
        format!("cannot use this cluster as {}. No fault was injected.{why}", plan.target.name)
    })
}

struct Preflight<'a> {
    plan: &'a RunSpec,
    driver: &'a dyn Driver,
    cluster: &'a Cluster,
}

impl Preflight<'_> {
    async fn run(&self) -> Result<(), String> {
        passed(join_all(self.cluster.nodes.iter().map(connects)).await)?;
        self.has_own_processes().await?;
        self.has_direct_links().await?;
        self.has_supervisors().await?;
        if self.plan.workload.table_type().is_none() {
            return self.serves_clients().await;
        }
        let driver = drivers::driver_for_existing(&self.plan.target).await;
        let driver = driver.map_err(|why| format!("\n  {why}"))?;
        Preflight { driver: &*driver, ..*self }.serves_clients().await
    }

    async fn serves_clients(&self) -> Result<(), String> {
        let (driver, cluster) = (self.driver, self.cluster);
        let data_types = Vec::from_iter(self.plan.workload.table_type());
        if !self.uses_registers() {
            // The leader may be that of a stream.
            return NewTables::around(driver, cluster, &data_types, self.has_leader()).await;
        }
        let probes = async {
            let serving = drivers::serving(&self.plan.target, cluster);
            let read = |node| retried(async move || answers(driver, cluster, node).await);
            let reads = join_all(serving.iter().copied().map(read)).await;
            if only_leader_answers(&reads) {
                return self.has_leader().await;
            }
            self.explain(serving.into_iter().zip(reads).map(|(node, read)| named(node, read)))?;
            self.has_leader().await?;
            self.shares_data().await
        };
        NewTables::around(driver, cluster, &data_types, probes).await
    }

    /// As [`passed`], for checks that send a request.
    fn explain(&self, checks: impl IntoIterator<Item = Check>) -> Result<(), String> {
        passed(checks.into_iter().map(|check| explained(check, &self.plan.target)))
    }

    /// On this host, a node must be a process of its own, and not a forwarded port.
    async fn has_own_processes(&self) -> Result<(), String> {
        let target = &self.plan.target;
        if !target.is_local() {
            return Ok(());
        }
        let sockets = node_agent::sockets(&LocalMachine::new()).await;
        let sockets = sockets.map_err(|error| format!("\n  {error}"))?;
        let found = processes::find(target.nodes.all(), &sockets, &processes::parents());
        found.map(drop).map_err(|error| format!("\n  {error}"))
    }

    /// Nodes in network namespaces must not reach each other through published ports. Missing privileges are
    /// left to the run to report.
    async fn has_direct_links(&self) -> Result<(), String> {
        let nodes = &self.plan.target.nodes;
        let processes = nodes.all().iter().filter(|it| it.has_own_network());
        let known: BTreeSet<IpAddr> = processes
            .flat_map(|it| it.site.namespace_process())
            .flat_map(netns::addresses)
            .collect();
        if known.is_empty() {
            return Ok(());
        }
        let machines = open_machines(&self.plan.target).await.into_iter();
        let machines: Vec<_> = machines.take(nodes.database().len()).flatten().collect();
        match detours::refuse(&machines, &known, false).await {
            Err(error @ KeeperError::Refused { .. }) => Err(format!("\n  {error}")),
            _ => Ok(()),
        }
    }

    async fn has_supervisors(&self) -> Result<(), String> {
        let units = supervision::supervisors(self.plan).await.map(drop);
        units.map_err(|reasons| format!("\n{}", KeeperError::Unattended(reasons.join("\n"))))
    }

    /// Other workloads must not depend on the table of the registers. Replicated Redis has no tables, and only
    /// the probes show a replica of another primary.
    fn uses_registers(&self) -> bool {
        let RunSpec { workload, target, .. } = self.plan;
        let data_type = workload.data_type;
        workload.clients > 0
            && workload.shell.is_none()
            && target.operations.contains(&Function::Read)
            && (data_type.is_of_registers()
                || !target.types.has(data_type)
                || target.has_driver("redis-sentinel")
                || target.has_driver("redis-replication"))
    }

    async fn has_leader(&self) -> Result<(), String> {
        let nodes = self.plan.target.nodes.database_names();
        // The leader may be the missing voter, for which the run ends with the command that includes it.
        let ends_early =
            self.plan.missing_voters().is_some() && !self.plan.request.overrides.consent.force;
        // Kafka's leaders are those of its topics, which the run has yet to create.
        if ends_early
            || self.plan.target.has_driver("kafka")
            || !self.plan.workload.faults().any(|fault| fault.has_roles(&nodes))
        {
            return Ok(());
        }
        let mut check = retried(async || leads(self.driver, self.cluster).await).await;
        check.found = format!("the workload's faults need the leader: {}", check.found);
        check.mend = Some(
            "check that the leader is among the nodes, and that the target matches the database"
                .into(),
        );
        self.explain([check])
    }

    /// Unrelated servers would look like a cluster that loses writes.
    async fn shares_data(&self) -> Result<(), String> {
        let (driver, cluster, target) = (self.driver, self.cluster, &self.plan.target);
        // A target without a warm-up may have a single register, which the write would overwrite.
        let may_write = target.operations.contains(&Function::Write) && !target.warm_up.is_zero();
        if !may_write || !driver.deletes() {
            return Ok(());
        }
        let key: Name = format!("splitbrain-preflight-{:08x}", rand::random::<u32>()).into();
        let write = Request { f: Function::Write, key: key.clone(), value: Value::Int(1) };
        let (mut failures, mut result) = (Vec::new(), None);
        let serving = drivers::serving(target, cluster);
        let mut tried = serving.iter();
        for node in tried.by_ref() {
            let Err(error) = request(driver, cluster, node, &write).await else {
                let reads = serving.iter().map(|reader| self.sees(&key, node, reader));
                result = Some(passed(join_all(reads).await));
                break;
            };
            let fix = "check that the leader is among the nodes, and that the user may write";
            failures.push(named(
                node,
                Check::not(Status::Fail, "write", format!("a write failed: {error}"), fix),
            ));
        }
        // A write that failed may still have been applied.
        for node in &serving[..serving.len() - tried.len()] {
            let delete = async { driver.connect(cluster, node).await?.delete(&key).await };
            let deleted = timeout(PATIENCE, delete).await.unwrap_or(Err("timed out".into()));
            if let (Err(error), Some(_)) = (deleted, &result) {
                tracing::warn!("cannot delete {key} at {}: {error}", node.name);
            }
        }
        result.unwrap_or_else(|| self.explain(failures))
    }

    async fn sees(&self, key: &Name, writer: &Node, reader: &Node) -> Check {
        let read = Request { f: Function::Read, key: key.clone(), value: Value::Nil };
        let attempt = async || {
            let found = match request(self.driver, self.cluster, reader, &read).await {
                Ok(Value::Nil) => format!(
                    "a write at {} is not visible after {} s",
                    writer.name,
                    PATIENCE.as_secs()
                ),
                Ok(_) => return Check::ok("replicates", ""),
                Err(error) => error,
            };
            let fix = "check that the nodes belong to one cluster, and that replication works";
            named(reader, Check::not(Status::Fail, "replicates", found, fix))
        };
        retried(attempt).await
    }
}

/// Repeats a check until it passes or the time is up.
async fn retried(check: impl AsyncFn() -> Check) -> Check {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let result = check().await;
        if result.status == Status::Ok || Instant::now() >= deadline {
            return result;
        }
        sleep(RETRY_PAUSE).await;
    }
}

fn named(node: &Node, check: Check) -> Check {
    Check { found: format!("{} ({}): {}", node.name, node.endpoint(0), check.found), ..check }
}

/// One line per failure, then each fix once.
fn passed(checks: impl IntoIterator<Item = Check>) -> Result<(), String> {
    let (mut text, mut fixes) = (String::new(), Vec::new());
    for check in checks.into_iter().filter(|it| it.status != Status::Ok) {
        text += &format!("\n  {}", check.found);
        fixes.extend(check.mend.filter(|fix| !fixes.contains(fix)));
    }
    fixes.iter().for_each(|fix| text.extend(["\nhelp: ", fix]));
    if text.is_empty() { Ok(()) } else { Err(text) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doctor::render;

    #[test]
    fn a_fix_is_printed_once_for_all_nodes() {
        let checks = [("n1", "a"), ("n2", "b"), ("n3", "a")];
        let checks = checks.map(|(node, fix)| Check::not(Status::Fail, node, node, fix));
        assert_eq!(render(&checks, 80).matches("->").count(), 2);
        assert_eq!(passed(checks).unwrap_err(), "\n  n1\n  n2\n  n3\nhelp: a\nhelp: b");
    }
}
