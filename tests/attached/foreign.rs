//! Somebody's cluster, reached in one of three ways, and what runs of ours may change there.

use std::fmt::Debug;
use std::fs;
use std::slice;
use std::time::Duration;

use crate::access::{in_containers, on_hosts, on_loopback};
use crate::groups::Groups;
use crate::hosts::Hosts;
use crate::namespace::{Namespace, Network};
use crate::scene::{Footprint, LONG_CUT, Scene, foreign_rules, groups};
use crate::servers::{Cluster, etcd_in_namespaces, etcd_on_loopback};
use crate::support::{holds_within, post, splitbrain_in, succeed};

/// How a run gets to the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    Loopback,
    Containers,
    Ssh,
}

impl Access {
    pub const ALL: [Access; 3] = [Access::Loopback, Access::Containers, Access::Ssh];
}

/// What the cluster runs on.
enum Ground {
    Loopback(Namespace),
    Containers(Network),
    Hosts(Hosts),
}

/// Three members of etcd with rules of somebody else beside them.
pub struct Foreign {
    pub cluster: Cluster,
    ground: Ground,
    target: String,
    /// Processes that were there before any run.
    others: Vec<u32>,
    before: Left,
    _groups: Groups,
}

/// All that a run could leave.
#[derive(Debug, PartialEq, Eq)]
pub struct Left {
    machines: Vec<Footprint>,
    /// Connections with marks of ours.
    marks: usize,
    /// What etcd answers when it is asked for every key.
    keys: String,
    /// How many processes there are, where splitbrain runs and where the nodes do.
    processes: usize,
}

impl Ground {
    /// Where splitbrain runs.
    fn controller(&self) -> &Namespace {
        match self {
            Ground::Loopback(namespace) => namespace,
            Ground::Containers(network) => network.controller(),
            Ground::Hosts(hosts) => hosts.network().controller(),
        }
    }

    /// Where the nodes run: one for all of them, or one for each.
    fn machines(&self) -> &[Namespace] {
        match self {
            Ground::Loopback(namespace) => slice::from_ref(namespace),
            Ground::Containers(network) => network.nodes(),
            Ground::Hosts(hosts) => hosts.network().nodes(),
        }
    }

    fn processes(&self) -> Vec<u32> {
        let beside = match self {
            Ground::Loopback(_) => None,
            _ => Some(self.controller()),
        };
        self.machines().iter().chain(beside).flat_map(Namespace::processes).collect()
    }
}

impl Foreign {
    pub fn new(access: Access) -> Foreign {
        let groups = Groups::new();
        let (ground, cluster, target) = match access {
            Access::Loopback => {
                let namespace = Namespace::new();
                let cluster = etcd_on_loopback(&namespace);
                let target = on_loopback("etcd", &cluster);
                (Ground::Loopback(namespace), cluster, target)
            }
            Access::Containers => {
                let network = Network::of(3);
                let cluster = etcd_in_namespaces(&network);
                let target = in_containers("etcd", &network, &cluster);
                (Ground::Containers(network), cluster, target)
            }
            Access::Ssh => {
                let hosts = Hosts::new(3);
                let cluster = etcd_in_namespaces(hosts.network());
                let target = on_hosts("etcd", &hosts, &cluster);
                (Ground::Hosts(hosts), cluster, target)
            }
        };
        // The kernel reuses namespace ids, so what an aborted test left would enter the baseline.
        succeed(splitbrain_in(ground.controller()).arg("heal"));
        ground.machines().iter().for_each(foreign_rules);
        let (others, before) = (ground.processes(), left(&ground, &cluster));
        Foreign { cluster, ground, target, others, before, _groups: groups }
    }

    /// Where splitbrain runs.
    pub fn controller(&self) -> &Namespace {
        self.ground.controller()
    }

    pub fn scene(&self) -> Scene<'_> {
        self.scene_of(LONG_CUT)
    }

    pub fn scene_of(&self, workload: &str) -> Scene<'_> {
        Scene::new(self.controller(), &self.target, workload)
    }

    /// What a run changes on the machines.
    pub fn now(&self) -> Vec<Footprint> {
        footprints(&self.ground, &self.cluster)
    }

    /// Whether a run holds any of the machines.
    pub fn is_held(&self) -> bool {
        self.now().iter().any(Footprint::is_held)
    }

    /// The guard of the run that holds the machine of the first node.
    pub fn guard(&self) -> i32 {
        let file = format!("/run/splitbrain/{}/guard", self.ground.machines()[0].identity());
        fs::read_to_string(file).unwrap().trim().parse().unwrap()
    }

    /// All processes that came with runs, also those that serve their logins.
    pub fn ours(&self) -> Vec<u32> {
        let mut all = self.ground.processes();
        all.retain(|process| !self.others.contains(process));
        all
    }

    /// Whether a program beside a node can connect to another one, both counted from 0. Where nodes share
    /// a machine, it is in the group of its node, if that has one.
    pub fn connects(&self, from: usize, to: usize) -> bool {
        self.connect_time(from, to).is_some()
    }

    /// How long the handshake of [`Foreign::connects`] takes. `None` after a second.
    pub fn connect_time(&self, from: usize, to: usize) -> Option<Duration> {
        const TRY: &str = "[ -z \"$2\" ] || echo $$ >$2/cgroup.procs || exit; \
                           exec timeout 1 bash -c 'began=${EPOCHREALTIME/[.,]/}; \
                           exec 3<>/dev/tcp/${0%:*}/${0#*:} && \
                           echo $((${EPOCHREALTIME/[.,]/} - began))' $1";
        let machines = self.ground.machines();
        let machine = machines.get(from).unwrap_or(&machines[0]);
        let end = format!("-n{}", from + 1);
        let mut groups = groups(machine).into_iter();
        let group = groups.find(|group| group.to_string_lossy().ends_with(&end));
        let mut command = machine.command("sh");
        command.args(["-c", TRY, "connect"]).arg(&self.cluster.addresses[to]);
        let output = command.arg(group.unwrap_or_default()).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().parse().ok().map(Duration::from_micros)
    }

    /// Waits until the rules are in effect, which takes a while after the cut was recorded.
    pub fn until_cut_off(&self, node: usize) {
        let cut_off = holds_within(Duration::from_secs(30), || !self.connects(node, 0));
        assert!(cut_off, "n{} is not cut off", node + 1);
    }

    /// How many connections have marks of ours.
    pub fn marks(&self) -> usize {
        marks(&self.ground)
    }

    /// Whether anybody has written anything.
    pub fn has_keys(&self) -> bool {
        !left(&self.ground, &self.cluster).keys.is_empty()
    }

    /// That the machines are as they were.
    pub fn assert_left_within(&self, limit: Duration) {
        let left = holds_within(limit, || self.now() == self.before.machines);
        assert!(left, "{}", difference(&self.now(), &self.before.machines));
    }

    /// That nothing at all is left; an error is what is.
    pub fn is_as_it_was_within(&self, limit: Duration) -> Result<(), String> {
        let now = || left(&self.ground, &self.cluster);
        match holds_within(limit, || now() == self.before) {
            true => Ok(()),
            false => Err(difference(&now(), &self.before)),
        }
    }
}

/// The lines of two values that differ.
fn difference<T: Debug>(now: &T, before: &T) -> String {
    let (now, before) = (format!("{now:#?}"), format!("{before:#?}"));
    let only = |one: &str, other: &str| {
        let others: Vec<&str> = other.lines().collect();
        let lines = one.lines().filter(|line| !others.contains(line));
        lines.collect::<Vec<_>>().join("\n")
    };
    format!("{}\nwas\n{}", only(&now, &before), only(&before, &now))
}

fn footprints(ground: &Ground, cluster: &Cluster) -> Vec<Footprint> {
    let servers: Vec<u32> = cluster.servers.iter().map(|server| server.process()).collect();
    ground.machines().iter().map(|machine| Footprint::of(machine, &servers)).collect()
}

fn marks(ground: &Ground) -> usize {
    let mark = |line: &str| line.split_once(" mark=")?.1.split(' ').next()?.parse::<u32>().ok();
    let marked = |machine: &Namespace| {
        let tracked = succeed(machine.command("cat").arg("/proc/net/nf_conntrack"));
        tracked.lines().filter_map(mark).filter(|mark| mark >> 24 != 0).count()
    };
    ground.machines().iter().map(marked).sum()
}

fn left(ground: &Ground, cluster: &Cluster) -> Left {
    // From the first key to the last; its own range ends with a zero byte.
    const ALL: &str = r#"{"key":"AA==","range_end":"AA==","keys_only":true}"#;
    let answers = cluster.addresses.iter().filter_map(|address| {
        let answer = post(ground.controller(), address, "/v3/kv/range", ALL)?;
        let (_, keys) = answer.split_once("\"kvs\":").unwrap_or_default();
        Some(keys.to_string())
    });
    Left {
        machines: footprints(ground, cluster),
        marks: marks(ground),
        keys: answers.collect(),
        processes: ground.processes().len(),
    }
}
