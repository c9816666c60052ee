//! The sweeper deletes a run's keys, tables and SQL schema from an existing cluster, however the run ends.
//!
//! It is a separate process, `splitbrain sweep`, and is told each key before its first use. It starts
//! deleting when the run has released the cluster. If the run crashes, a partition may still be in place and
//! deleted keys could return from its other side, so the sweeper first waits until any partition has expired.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{env, thread};

use nix::unistd::setsid;
use splitbrain_checkers::history::Name;
use splitbrain_drivers as drivers;
use splitbrain_drivers::{NewTables, TableNames};
use splitbrain_spec::cluster::application::APPLICATION;
use splitbrain_spec::{Clients, RunSpec, Site, TargetSpec};
use splitbrain_store::{RunFolder, secret_values};
use splitbrain_support::moves::{AddressBook, Moves};
use splitbrain_targets::driver::{Cluster, Driver, Node};
use splitbrain_workload::REGISTER;
use splitbrain_workload::preload::PRELOADED;
use tokio::runtime::Builder;
use tokio::time::timeout;

use crate::access::namespace;
use crate::attach::{CUT_AT_MOST, Locator, pods};

/// How long delayed writes get to arrive before the sweep.
const DRAIN: Duration = Duration::from_secs(3);
/// How long failed deletions are retried after a normal end of the run, and after a crash.
const TOLD: Duration = Duration::from_secs(10);
const SILENT: Duration = Duration::from_secs(30);
/// The timeout for one key, and the pause before the remaining keys are retried.
const ONE_KEY: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(200);
/// The variable with the secrets that the stored plan lacks, as JSON.
const SECRETS: &str = "SPLITBRAIN_PLAN_SECRETS";
/// The variables by which GitHub Actions, Azure Pipelines and Jenkins find and kill leftover processes.
const TRACKING: [&str; 5] = [
    "RUNNER_TRACKING_ID",
    "VSTS_PROCESS_LOOKUP_ID",
    "BUILD_ID",
    "JENKINS_NODE_COOKIE",
    "HUDSON_COOKIE",
];

/// The state in which a run releases the cluster.
#[derive(Debug, Clone, Copy)]
pub enum ClusterState {
    /// The run played its whole timeline.
    Settled,
    /// The run ended early. A write that a fault delayed could still recreate a deleted key.
    JustHealed,
    /// A partition may remain.
    Unhealed,
}

/// The process that deletes the keys of this run.
#[derive(Debug)]
pub struct Sweeper {
    process: Mutex<Child>,
    /// Each line has the index of a workload and a key. An empty line says that no link is cut any more.
    keys: Mutex<Option<ChildStdin>>,
    /// The tables that the run has to use. The sweeper chooses them, because it can reach every node.
    pub tables: TableNames,
}

impl Sweeper {
    /// Starts it for the run in this directory, and waits until it has noted which tables exist.
    ///
    /// # Errors
    /// The process cannot be started, or exits at once.
    pub fn start(folder: &RunFolder, plan: &RunSpec) -> io::Result<Sweeper> {
        // Without the variables by which whoever started the run may find what it has left.
        let mut kept = vec!["PATH", "HOME", "SSL_CERT_FILE", "SSL_CERT_DIR"];
        kept.extend(["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "XDG_RUNTIME_DIR"]);
        kept.extend(drivers::password::variables(&plan.target.driver_config));
        let has_pods = plan.target.has_pods();
        // A credential plugin of kubectl may need any other variable.
        let is_kept = |name: &str| kept.contains(&name) || has_pods && !TRACKING.contains(&name);
        let kept = env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_kept));
        let mut process = Command::new("/proc/self/exe")
            .arg("sweep")
            .arg(folder.path())
            .env_clear()
            .envs(kept)
            .env(SECRETS, serde_json::to_string(&secret_values(plan))?)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Whoever reads that of the run may wait until nobody holds it.
            .stderr(Stdio::null())
            .spawn()?;
        // The buffer loses nothing: no more is written until then.
        let line =
            process.stdout.as_mut().and_then(|output| BufReader::new(output).lines().next()?.ok());
        let tables = line.and_then(|line| serde_json::from_str(&line).ok()).ok_or_else(|| {
            io::Error::other("the sweeper process exited at its start. Nothing was written")
        })?;
        let keys = Mutex::new(process.stdin.take());
        Ok(Sweeper { process: Mutex::new(process), keys, tables })
    }

    /// Has to be called before the workload with this index uses the key.
    pub fn hear(&self, workload: usize, key: &Name) {
        self.say(&format!("{workload} {key}"));
    }

    /// Lets it delete the keys, and waits for that. Returns how many remain.
    ///
    /// # Errors
    /// What remains and why, or that deletion is postponed.
    pub fn sweep(&self, cluster: ClusterState) -> Result<usize, String> {
        let close_input = || drop(self.keys.lock().unwrap_or_else(PoisonError::into_inner).take());
        match cluster {
            ClusterState::Settled => {}
            ClusterState::JustHealed => thread::sleep(DRAIN),
            ClusterState::Unhealed => {
                close_input();
                return Err(
                    "they will be deleted within a minute, once any partition has expired".into()
                );
            }
        }
        self.say("");
        close_input();
        let mut process = self.process.lock().unwrap_or_else(PoisonError::into_inner);
        let said = process.stdout.take().map(io::read_to_string).transpose();
        // It ends with what it says; the kernel forgets it with us.
        let _ = process.wait();
        let said = said.ok().flatten().unwrap_or_default();
        match said.trim() {
            "" => Err("they may remain, because the sweeper process was terminated".to_string()),
            said => said.parse().map_err(|_| said.to_string()),
        }
    }

    fn say(&self, line: &str) {
        let mut keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        // If it was ended, that shows when it is to sweep.
        let _ = keys.as_mut().map(|keys| keys.write_all(format!("{line}\n").as_bytes()));
    }
}

/// The sweeper process of the run in this directory. Returns its report: `0`, or what remains and why.
///
/// # Errors
/// The plan cannot be read, or its driver cannot be created.
pub fn serve(folder: &Path) -> Result<String, String> {
    // Detaches from the terminal's signals. An error means that it is a session leader already.
    let _ = setsid();
    let secrets = serde_json::from_str(&env::var(SECRETS).unwrap_or_default()).unwrap_or_default();
    let plan = RunFolder::open(folder).and_then(|folder| folder.spec_with(&secrets));
    let plan = plan.map_err(|error| error.to_string())?;
    let addresses = AddressBook::default();
    let locator = Locating::new(&plan.target);
    let cluster = &cluster_of(&plan.target);
    let beside = plan.target.clients == Clients::Beside;
    let places = plan.target.nodes.database().iter().map(|node| beside.then_some(&node.site));
    let mut nodes: Vec<Place> = cluster.nodes.iter().zip(places).collect();
    nodes.retain(|(node, _)| plan.target.nodes.serving().contains(&node.name));
    let has_tables = plan.workload.each().iter().any(|it| it.table_type().is_some());
    let choose = |node| TableNames::choose(&plan.target, cluster, node);
    let uninspected = |why: String| TableNames::uninspected(&plan.target, &why);
    let names = has_tables.then(|| at_any(&nodes, choose).unwrap_or_else(uninspected));
    let names = names.unwrap_or_default();
    // The run waits for this line before its clients create a table. An error means that the run is gone.
    let release_run = || _ = writeln!(io::stdout(), "{}", serde_json::json!(names));
    let target = names.apply(&plan.target).inspect_err(|_| release_run())?;
    let views = RunSpec { target, ..plan.clone() }.views();
    let workloads = views.iter().map(|view| Written::new(view, &addresses, &nodes));
    let mut workloads = workloads.collect::<Result<Vec<_>, _>>()?;
    release_run();
    let mut healed = false;
    for line in io::stdin().lock().lines().map_while(Result::ok) {
        healed |= line.is_empty();
        if let Some((index, key)) = line.split_once(' ')
            && let Some(workload) = index.parse().ok().and_then(|it: usize| workloads.get_mut(it))
        {
            workload.keys.insert(key.into());
        }
    }
    if !healed {
        thread::sleep(CUT_AT_MOST);
    }
    if let Some(locator) = locator {
        locator.publish_in(addresses);
    }
    let patience = if healed { TOLD } else { SILENT };
    // Workloads share tables, so none is dropped before all keys are deleted.
    let mut errors = Vec::new();
    for workload in &workloads {
        // An unreachable cluster is awaited only once.
        let patience = if errors.is_empty() { patience } else { Duration::ZERO };
        errors.extend(workload.delete_keys(&nodes, patience).err());
    }
    if errors.is_empty() {
        errors.extend(workloads.iter().filter_map(|it| it.drop_tables(&nodes).err()));
        errors.dedup();
        if !errors.is_empty() && sweep_each_node(&workloads, &nodes).is_ok() {
            errors.clear();
        }
    }
    if errors.is_empty() {
        return Ok("0".into());
    }
    let remains = errors.join("; ");
    // The run may be gone, and then only its log can report this.
    let log = RunFolder::open(folder).and_then(|it| File::options().append(true).open(it.log()));
    let _ = log.and_then(|mut log| writeln!(log, "sweeper: keys or tables remain: {remains}"));
    Ok(remains)
}

/// After a promotion, several servers may accept writes, and each has its own copy of the rows.
fn sweep_each_node(workloads: &[Written], nodes: &[Place]) -> Result<(), String> {
    let mut pairs = nodes.chunks(1).flat_map(|node| workloads.iter().map(move |it| (it, node)));
    pairs.clone().try_for_each(|(workload, node)| workload.delete_keys(node, Duration::ZERO))?;
    pairs.try_for_each(|(workload, node)| workload.drop_tables(node))
}

fn cluster_of(target: &TargetSpec) -> Cluster {
    let mut cluster = drivers::cluster(target);
    cluster.surroundings.timeout = ONE_KEY;
    cluster
}

/// The keys and tables of one workload.
struct Written {
    cluster: Cluster,
    driver: Arc<dyn Driver>,
    /// Only the clients of the workload's data type know where its keys are stored.
    typed: Arc<dyn Driver>,
    registers: Arc<dyn Driver>,
    /// `None` if it uses none of the driver's tables.
    tables: Option<Result<NewTables, String>>,
    keys: BTreeSet<Name>,
}

impl Written {
    /// Call before the run creates a table.
    fn new(view: &RunSpec, addresses: &AddressBook, nodes: &[Place]) -> Result<Written, String> {
        let (data_type, target) = (view.workload.data_type, &view.target);
        let (driver, cluster) = (drivers::following(target, addresses)?, cluster_of(target));
        let deleter = data_type.deleter(&driver, target.driver_name());
        let has_tables = view.workload.table_type().is_some() && !driver.tables().is_empty();
        Ok(Written {
            tables: has_tables
                .then(|| at_any(nodes, |node| NewTables::find(&*driver, &cluster, node))),
            typed: deleter.unwrap_or_else(|| data_type.driver(driver.clone(), &target.operations)),
            registers: REGISTER.driver(driver.clone(), &target.operations),
            keys: BTreeSet::new(),
            cluster,
            driver,
        })
    }

    fn delete_keys(&self, nodes: &[Place], patience: Duration) -> Result<(), String> {
        let is_register = |key: &Name| key.contains(PRELOADED) || key.ends_with(APPLICATION);
        let (registers, keys) = self.keys.iter().cloned().partition(is_register);
        let delete = |driver, keys| delete_all(driver, &self.cluster, nodes, keys, patience);
        let deleted = delete(&*self.typed, keys).and(delete(&*self.registers, registers));
        deleted.map_err(|why| match &self.tables {
            Some(Ok(new)) if !new.names().is_empty() => {
                format!("{why}; `{}` may remain too", new.names().join("`, `"))
            }
            _ => why,
        })
    }

    fn drop_tables(&self, nodes: &[Place]) -> Result<(), String> {
        match &self.tables {
            Some(Ok(new)) => at_any(nodes, |node| {
                new.drop_empty(&*self.driver, &self.cluster, node)
            })
            .map_err(|why| {
                format!(
                    "the cleanup is incomplete: {why}. Finish it on each server that accepts writes"
                )
            }),
            Some(Err(why)) if !self.keys.is_empty() => {
                Err(format!("no table was dropped, as none is known to be ours: {why}"))
            }
            _ => Ok(()),
        }
    }
}

/// Finds the containers and pods that have been restarted or replaced.
struct Locating(Box<dyn Fn() -> Moves + Send>);

impl Locating {
    /// Call before the first fault. `None` unless the nodes are containers or pods.
    fn new(target: &TargetSpec) -> Option<Locating> {
        let runtime = Builder::new_current_thread().enable_all().build().ok()?;
        if target.has_pods() {
            let target = target.clone();
            // Opens this process's own relays. `locate` tries again after an error.
            drop(runtime.block_on(pods::connect(&target)));
            let locate = move || runtime.block_on(pods::locate(&target));
            return Some(Locating(Box::new(locate)));
        }
        let locator = runtime.block_on(Locator::new(target))?;
        Some(Locating(Box::new(move || runtime.block_on(locator.moves()))))
    }

    /// Publishes their addresses now, and then every second until the process exits.
    fn publish_in(self, addresses: AddressBook) {
        let publish = move || addresses.publish(self.0());
        publish();
        thread::spawn(move || {
            loop {
                thread::sleep(Duration::from_secs(1));
                publish();
            }
        });
    }
}

/// A node, and the site whose network namespace a client has to enter to reach it, if any.
type Place<'a> = (&'a Node, Option<&'a Site>);

/// Enters the node's network namespace and runs `work` there. Call it on a thread of its own.
fn at<T>(site: Option<&Site>, work: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    site.map_or(Ok(()), namespace::enter_site)?;
    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| error.to_string())?.block_on(work)
}

/// Tries `work` at one node after the other until it succeeds. Returns the last error otherwise.
fn at_any<'a, T: Send, F: Future<Output = Result<T, String>>>(
    nodes: &[Place<'a>],
    work: impl Fn(&'a Node) -> F + Sync,
) -> Result<T, String> {
    let mut result = Err("the target has no nodes".to_string());
    for &(node, site) in nodes {
        let joined = thread::scope(|scope| scope.spawn(|| at(site, work(node))).join());
        result = joined.unwrap_or_else(|_| Err("the driver panicked".to_string()));
        if result.is_ok() {
            break;
        }
    }
    result
}

/// Deletes the keys, a share of them at each node. Gives up after `patience` without progress.
fn delete_all(
    driver: &dyn Driver,
    cluster: &Cluster,
    nodes: &[Place],
    mut keys: Vec<Name>,
    patience: Duration,
) -> Result<(), String> {
    let (mut nodes, mut until) = (nodes.to_vec(), Instant::now() + patience);
    while !keys.is_empty() {
        let (before, size) = (keys.len(), keys.len().div_ceil(nodes.len()));
        let mut shares: Vec<Vec<Name>> = keys.chunks(size).map(<[Name]>::to_vec).collect();
        let error = thread::scope(|scope| {
            let deleting = shares.iter_mut().zip(&nodes).map(|(share, &(node, site))| {
                scope.spawn(move || at(site, delete_at(driver, cluster, node, share)))
            });
            let deleting: Vec<_> = deleting.collect();
            let errors = deleting.into_iter().filter_map(|thread| thread.join().ok()?.err());
            errors.fold("the driver panicked".to_string(), |_, error| error)
        });
        keys = shares.concat();
        if keys.is_empty() {
            break;
        } else if keys.len() < before {
            until = Instant::now() + patience;
        } else if Instant::now() >= until {
            return Err(format!("{} could not be deleted: {error}", keys.len()));
        }
        thread::sleep(PAUSE);
        // Another node may accept what this one did not, and one bad key must not block the rest.
        nodes.rotate_left(1);
        keys.rotate_right(1);
    }
    Ok(())
}

/// Deletes keys and removes them from the list, up to the first error.
async fn delete_at(
    driver: &dyn Driver,
    cluster: &Cluster,
    node: &Node,
    keys: &mut Vec<Name>,
) -> Result<(), String> {
    let timed_out = |_| format!("{}: timed out", node.name);
    let mut client = timeout(ONE_KEY, driver.connect(cluster, node)).await.map_err(timed_out)??;
    while let Some(key) = keys.last() {
        timeout(ONE_KEY, client.delete(key)).await.map_err(timed_out)??;
        keys.pop();
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sweeps with `cat` as the process. Returns its input, and how long that took to end.
    fn input_after(cluster: ClusterState) -> (String, Duration) {
        let mut process =
            Command::new("cat").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let (keys, echo) = (Mutex::new(process.stdin.take()), process.stdout.take().unwrap());
        let sweeper = Sweeper { process: Mutex::new(process), keys, tables: TableNames::default() };
        sweeper.hear(0, &"a".into());
        let start = Instant::now();
        thread::scope(|scope| {
            scope.spawn(|| sweeper.sweep(cluster));
            (io::read_to_string(echo).unwrap(), start.elapsed())
        })
    }

    #[test]
    fn delayed_writes_drain_before_the_sweep() {
        let (input, delay) = input_after(ClusterState::JustHealed);
        assert_eq!(input, "0 a\n\n");
        assert!(delay >= DRAIN, "{delay:?}");
    }

    #[test]
    fn only_a_healed_cluster_is_announced_as_healed() {
        assert_eq!(input_after(ClusterState::Settled).0, "0 a\n\n");
        assert_eq!(input_after(ClusterState::Unhealed).0, "0 a\n");
    }
}
