//! Creates the driver of a target, and describes the cluster to it.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod application;
pub mod emulation;
pub mod errors;
mod following;
pub mod hints;
pub mod kube_secret;
mod leader_command;
mod mismatches;
pub mod password;
pub mod references;
pub mod relays;
mod table_names;
mod tables;

use std::sync::Arc;
use std::time::Duration;

use following::Following;
use futures::future::join_all;
use leader_command::LeaderByCommand;
use splitbrain_faults::Network;
use splitbrain_spec::{NodeSpec, Nodes, TargetSpec};
use splitbrain_support::moves::{AddressBook, Moves};
use splitbrain_targets::DriverError;
use splitbrain_targets::containers::Container;
use splitbrain_targets::driver::{Cluster, Driver, NO_NATIVE_TYPES, NO_PRIMARY, Node};
use splitbrain_targets::shell::NullDriver;
use splitbrain_targets::tables::OWN_NAMES;

pub use self::mismatches::observes_mismatches;
pub use self::table_names::{
    TableNames, announce_tables, driver_for_existing, key_notice, table_notice,
};
pub use self::tables::{NewTables, Patience, create_tables};

/// The value that a driver uses if its section lacks this field of the login.
pub fn default_login(driver: &str, field: &str) -> Option<&'static str> {
    match (driver, field) {
        ("postgres", "user" | "database") => Some("postgres"),
        ("rabbitmq", "user") => Some("guest"),
        _ => None,
    }
}

/// The target's driver, made for its settings. A target without one gets a null driver.
///
/// # Errors
/// If there is no such driver, it does not take the settings, or its login is not to be had.
pub fn driver(target: &TargetSpec) -> Result<Arc<dyn Driver>, String> {
    let Some(name) = &target.driver else { return Ok(Arc::new(NullDriver)) };
    let section = password::recall(name, &target.driver_config)?;
    let mut settings = target.settings.clone();
    settings.extend(target.no_primary.then(|| (NO_PRIMARY.to_string(), String::new())));
    let has_own_names = target.is_attached() && !target.adopts_table;
    settings.extend(has_own_names.then(|| (OWN_NAMES.to_string(), String::new())));
    settings
        .extend(target.types.0.is_empty().then(|| (NO_NATIVE_TYPES.to_string(), String::new())));
    let driver = splitbrain_targets::make_driver(name, &section, &settings);
    let driver = driver.map_err(|error| match error {
        DriverError::Mistakes(all) => {
            let lines = all.iter().map(|it| format!("{}\nhelp: {}", it.message, it.accepted));
            Vec::from_iter(lines).join("\n")
        }
        unknown => unknown.to_string(),
    })?;
    if target.hooks.leader.is_empty() {
        return Ok(driver);
    }
    Ok(Arc::new(LeaderByCommand::new(driver, target)))
}

/// As [`driver`], but it connects to containers at their current addresses in `book`.
pub fn following(target: &TargetSpec, book: &AddressBook) -> Result<Arc<dyn Driver>, String> {
    if !target.is_containerized() {
        return driver(target);
    }
    let target = target.clone();
    Ok(Arc::new(Following::new(book.clone(), Box::new(move || driver(&target)))?))
}

/// The cluster at its current addresses.
fn moved(cluster: &Cluster, moves: &Moves) -> Cluster {
    let (mut cluster, mut containers) = (cluster.clone(), cluster.containers());
    cluster.nodes.iter_mut().for_each(|node| node.ip = moves.current_v4(node.ip));
    for container in &mut containers {
        container.ip = moves.current_v4(container.ip);
        for host in &mut container.hosts {
            if let Ok(ip) = host.parse() {
                *host = moves.current(ip).to_string();
            }
        }
    }
    if !containers.is_empty() {
        cluster.set_containers(&containers);
    }
    cluster
}

/// How long nodes have to say which version they are of.
pub const VERSION_WITHIN: Duration = Duration::from_secs(3);

/// What the nodes say of their version: each that there is, in the order of the nodes. `None` if the
/// driver cannot ask, or none answers.
pub async fn version(target: &TargetSpec) -> Option<String> {
    let (driver, cluster) = (driver(target).ok()?, cluster(target));
    let ask = |node| tokio::time::timeout(VERSION_WITHIN, driver.version(&cluster, node));
    let mut versions: Vec<String> = Vec::new();
    for version in join_all(cluster.nodes.iter().map(ask)).await.into_iter().flatten().flatten() {
        if !versions.contains(&version) {
            versions.push(version);
        }
    }
    (!versions.is_empty()).then(|| versions.join(" and "))
}

/// The key that the checks of an existing cluster read.
pub const PROBE_KEY: &str = "splitbrain-doctor";

/// How long the driver may take to check an existing cluster.
const CHECK_WITHIN: Duration = Duration::from_secs(10);

/// Checks that the driver supports the configuration of an existing cluster.
///
/// # Errors
/// What is not supported. An unreachable cluster is no error here: the run reports that.
pub fn check(target: &TargetSpec) -> Result<(), String> {
    let (driver, cluster) = (driver(target)?, cluster(target));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| format!("cannot start a runtime: {error}"))?;
    let checked = runtime
        .block_on(async { tokio::time::timeout(CHECK_WITHIN, driver.check(&cluster)).await });
    runtime.shutdown_background();
    checked.unwrap_or(Ok(()))
}

/// The database nodes without a partition, with a connection limit if it is attached. Nodes count from 1.
pub fn cluster(target: &TargetSpec) -> Cluster {
    let node = |(index, plan): (usize, &NodeSpec)| Node {
        name: plan.name.clone(),
        index,
        ip: plan.ip,
        port: plan.port,
    };
    let reached: Nodes = target.nodes.all().iter().map(relays::for_clients).collect();
    let nodes = (1..).zip(reached.database()).map(node).collect();
    let mut cluster = Cluster::new(nodes, target.settings.clone());
    let containers: Vec<Container> = reached.all().iter().filter_map(container).collect();
    if !containers.is_empty() {
        cluster.set_containers(&containers);
    }
    if let Some(folder) = &target.folder {
        cluster.surroundings.folder = folder.clone();
    }
    if target.is_attached()
        && let Ok(driver) = driver(target)
    {
        cluster.limit_connections(driver.max_connections());
    }
    cluster
}

/// The nodes of the target's [`cluster`] that serve clients.
pub fn serving<'c>(target: &TargetSpec, cluster: &'c Cluster) -> Vec<&'c Node> {
    let serving = target.nodes.serving();
    cluster.nodes.iter().filter(|node| serving.contains(&node.name)).collect()
}

/// `None` unless the node belongs to a service.
fn container(node: &NodeSpec) -> Option<Container> {
    let service = node.service.as_ref()?;
    let name = match node.network() {
        Network::Own => &node.name,
        // The ports of a container are among those of the owner of its network.
        Network::Of(owner) if !node.site.is_containerized() => owner,
        Network::Of(_) | Network::Foreign => return None,
    };
    Some(Container {
        name: name.clone(),
        ip: node.ip,
        hosts: [&[service.name.to_string()], &service.aliases[..]].concat(),
        ports: service.ports.clone(),
        published: service.published.clone(),
        is_sentinel: service.is_sentinel,
    })
}
