//! The oracle for advice. For a drawn cluster and URL, the first command passes, or prints
//! one complete command that does, or names the obstacle whose removal does.

use std::collections::BTreeSet;
use std::panic;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::deployments::{Cluster, Deployment, PASSWORD};
use crate::scene::Run;
use crate::support::seeds;

const DATABASES: [&str; 5] = ["etcd", "redis", "postgres", "patroni", "mongodb"];
const URLS: [&str; 4] = ["primary", "replica", "all", "proxy"];
const ODDITIES: [&str; 3] = ["down", "hidden", "password"];

/// All requests go to a leader that keeps its majority, so every cluster must pass.
const WORKLOAD: &str = "\
type: register
adapt: true
operations: { read: 1, write: 1 }
keys: 5
clients: 4
rate: 20/s
timeout: 1s
phases:
  - healthy: 2s
  - { partition: { isolate: follower }, for: 5s }
  - healthy: 1s
check: [linearizable]
";

#[derive(Debug)]
struct Draw {
    database: &'static str,
    deployment: Deployment,
    url: &'static str,
    oddity: &'static str,
}

impl Draw {
    /// Any 15 consecutive seeds have every database in every deployment.
    fn new(seed: u64) -> Draw {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let compose = Deployment::Compose { has_userland_proxy: random.random() };
        let deployments = [Deployment::Processes, compose, Deployment::Systemd];
        Draw {
            database: DATABASES[seed as usize % DATABASES.len()],
            deployment: deployments[seed as usize % deployments.len()],
            url: URLS.choose(&mut random).unwrap(),
            oddity: ODDITIES.choose(&mut random).unwrap(),
        }
    }

    fn is_compose(&self) -> bool {
        matches!(self.deployment, Deployment::Compose { .. })
    }

    /// What a refusal must say. `None` if nothing justifies one.
    fn obstacle(&self) -> Option<&'static str> {
        match (self.oddity, self.database) {
            ("down", _) => Some("is down"),
            ("hidden", "mongodb") => Some("clusterMonitor"),
            _ => None,
        }
    }

    /// The number of servers and containers that a partition must include.
    fn nodes(&self, running_members: usize) -> usize {
        let supporting = match self.database {
            "redis" => 3,
            "patroni" => 1,
            _ => 0,
        };
        running_members + supporting + usize::from(self.is_compose() && self.url == "proxy")
    }
}

fn check(seed: u64) {
    let draw = Draw::new(seed);
    println!("seed {seed}: {draw:?}");
    let cluster = Cluster::start(draw.database, draw.deployment, draw.oddity);
    cluster.shell.write("w.yaml", WORKLOAD);
    let first = format!("splitbrain run w.yaml --yes --attach '{}'", cluster.url(draw.url));
    let mut running_members = if draw.oddity == "down" { 2 } else { 3 };

    let mut run = attempt(&cluster, &first);
    if run.partitions().is_empty() && printed_command(&run).is_none() {
        let obstacle = draw.obstacle().unwrap_or_else(|| panic!("no run: {}", run.story()));
        assert!(words(&run).contains(obstacle), "{}", run.story());
        println!("seed {seed}: stopped with `{obstacle}`");
        cluster.repair();
        running_members = 3;
        run = attempt(&cluster, &first);
    }
    if run.partitions().is_empty() {
        let command = printed_command(&run).unwrap_or_else(|| panic!("{}", run.story()));
        println!("seed {seed}: advised {command}");
        run = attempt(&cluster, &command);
    }

    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    run.assert_cuts(1);
    let sides = run.partitions().remove(0)["components"].take();
    let nodes = sides.as_array().unwrap().iter().flat_map(|side| side.as_array().unwrap());
    assert_eq!(nodes.count(), draw.nodes(running_members), "{}", run.story());
    assert!(!words(&run).contains("hush"), "the password is printed: {}", run.story());
    cluster.verify();
}

fn attempt(cluster: &Cluster, command: &str) -> Run {
    cluster.shell.run_line(&format!("rm -rf results; {command} --json"))
}

/// Everything that the run printed, without line breaks and their margin.
fn words(run: &Run) -> String {
    let printed = format!("{} {}", run.stderr, run.stdout).replace('│', "");
    Vec::from_iter(printed.split_whitespace()).join(" ")
}

/// The one `splitbrain run` that it advised, with the password where it asks for that.
fn printed_command(run: &Run) -> Option<String> {
    let commands =
        run.stderr.lines().filter_map(|line| Some(&line[line.find("splitbrain run ")?..]));
    let mut commands = BTreeSet::from_iter(commands);
    assert!(commands.len() <= 1, "several commands: {}", run.story());
    let command = commands.pop_first()?;
    let variable = run.stderr.split_once("Put the password in ");
    let variable = variable.and_then(|(_, rest)| rest.split('.').next());
    Some(variable.map_or(command.into(), |name| format!("{name}={PASSWORD} {command}")))
}

#[test]
#[ignore = "long: make test-all"]
fn the_first_command_leads_to_a_pass_in_each_deployment() {
    (0..3).for_each(check);
}

#[test]
#[ignore = "long: make test-all"]
fn the_first_command_leads_to_a_pass_in_thirty_draws() {
    let failed = seeds(0..30).filter(|seed| panic::catch_unwind(|| check(*seed)).is_err());
    let failed = Vec::from_iter(failed);
    assert!(failed.is_empty(), "the seeds {failed:?} failed");
}
