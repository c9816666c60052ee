//! `--discover` on the vendors' quick starts: from one address, each gets the verdict that the sandbox gives for the
//! same configuration, and is left as it was.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::Duration;

use crate::flags::Shell;
use crate::groups::Groups;
use crate::namespace::Namespace;
use crate::scene::{Footprint, Run, foreign_rules, light};
use crate::servers::home;
use crate::shared;
use crate::support::{holds_within, need, succeed};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/attached/quick_starts.sh");
/// The kernel's defaults, which a new namespace of the tests has lowered.
const TCP_DEFAULTS: &str = "cd /proc/sys/net/ipv4; echo 15 >tcp_retries2; echo 6 >tcp_syn_retries";
/// How long a replica may take to apply the deletion of the run's keys.
pub const REPLICATION: Duration = Duration::from_secs(30);

pub struct QuickStart {
    /// Its name in the script.
    name: &'static str,
    pub shell: Shell,
    pub namespace: Namespace,
    _groups: Groups,
}

impl QuickStart {
    pub fn new(name: &'static str) -> QuickStart {
        let (_groups, namespace) = (Groups::new(), Namespace::new());
        // PostgreSQL runs as its own user.
        fs::set_permissions(namespace.folder(), fs::Permissions::from_mode(0o711)).unwrap();
        home(&namespace, name);
        foreign_rules(&namespace);
        let mut shell = Shell::of(&namespace);
        // Each of the two partitions may last three minutes.
        shell.limit_seconds = 600;
        let cluster = QuickStart { name, shell, namespace, _groups };
        cluster.shell.succeed(TCP_DEFAULTS);
        succeed(&mut cluster.script("start"));
        cluster
    }

    pub fn script(&self, action: &str) -> Command {
        let mut command = self.namespace.command("timeout");
        command.args(["200", SCRIPT, action, self.name]);
        command.env("PATH", splitbrain_targets::tools::search_path());
        command.current_dir(self.namespace.folder().join(self.name));
        command
    }

    pub fn footprint(&self) -> Footprint {
        let pids =
            fs::read_to_string(self.namespace.folder().join(self.name).join("pids")).unwrap();
        Footprint::of(&self.namespace, &Vec::from_iter(pids.lines().map(|it| it.parse().unwrap())))
    }

    /// Asserts that the run leaves the user's data, the firewall rules and the cgroups as they were.
    fn run(&self, arguments: &str) -> Run {
        let data = || succeed(&mut self.script("data"));
        let (before, footprint) = (data(), self.footprint());
        assert!(before.contains("precious"), "{before}");
        // Its own directory, because the runs of different workloads do not sort by time.
        let results = tempfile::tempdir_in(self.namespace.folder()).unwrap().keep();
        let command =
            format!("splitbrain run {arguments} --yes --json --results {}", results.display());
        let run = Run::of(&self.shell.output(&command), &results);
        assert_eq!(self.footprint(), footprint, "{}", run.story());
        let is_intact = holds_within(REPLICATION, || data() == before);
        assert!(is_intact, "before:\n{before}\nafter:\n{}\n{}", data(), run.story());
        run
    }

    /// Runs `register` from one address, and asserts the number of nodes, the CAP verdict and the exit code.
    fn assert_verdict(&self, target: &str, address: &str, expected: (usize, &str, i32)) {
        let arguments = format!("register -t {target} --attach {address} --discover");
        let run = shared::decided(|| self.run(&arguments), Run::undecided);
        run.assert_cuts(2);
        let sides = run.partitions().remove(0)["components"].take();
        let nodes = sides.as_array().unwrap().iter().map(|it| it.as_array().unwrap().len()).sum();
        assert_eq!((nodes, run.kind(), run.exit), expected, "{}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn sentinel_loses_writes_and_cannot_pass_without_its_sentinels() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("sentinel");
    // It is too short for a failover, so only the missing sentinels can prevent a pass.
    let phases = ["healthy: 1s", "{ partition: { isolate: follower }, for: 2s }", "healthy: 1s"];
    cluster.shell.write("short.yaml", &light(&phases));
    let servers = "127.0.0.1:6379,127.0.0.1:6380,127.0.0.1:6381";
    let run = cluster.run(&format!("short.yaml -t redis-sentinel --attach {servers}"));
    assert!(run.exit > 2 && run.stderr.contains("--discover"), "{}", run.story());
    // Now the clients can find the sentinels, but no partition includes them.
    let target = "{ driver: redis-sentinel, redis-sentinel: { sentinels: ['127.0.0.1:5000'] } }";
    cluster.shell.write("clients.yaml", target);
    let run = cluster.run(&format!("short.yaml -t clients.yaml --attach {servers}"));
    let outcome = run.verdict["outcome"].to_string();
    assert!(run.exit == 2 && outcome.contains("--discover"), "{}", run.story());

    cluster.assert_verdict("redis-sentinel", "127.0.0.1:5000", (6, "neither", 1));
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_is_cp() {
    need("etcd", "etcd-server");
    need("etcdctl", "etcd-client");
    QuickStart::new("etcd").assert_verdict("etcd", "127.0.0.1:2379", (3, "CP", 0));
}

#[test]
#[ignore = "long: make test-all"]
fn zookeeper_serves_stale_reads() {
    need("/usr/share/java/zookeeper.jar", "libzookeeper-java");
    need("/usr/share/java/commons-cli.jar", "libcommons-cli-java");
    QuickStart::new("zookeeper").assert_verdict("zookeeper", "127.0.0.1:2181", (3, "neither", 1));
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_with_standbys_is_cp() {
    need("/usr/lib/postgresql", "postgresql");
    QuickStart::new("postgres").assert_verdict("postgres", "127.0.0.1:5432", (3, "CP", 0));
}

#[test]
#[ignore = "long: make test-all"]
fn redis_cluster_loses_writes() {
    need("redis-server", "redis-server");
    QuickStart::new("redis-cluster").assert_verdict("redis", "127.0.0.1:7000", (6, "neither", 1));
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_two_secondaries_is_not_linearizable() {
    QuickStart::new("mongodb").assert_verdict("mongodb", "127.0.0.1:27017", (3, "neither", 1));
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_an_arbiter_is_not_linearizable() {
    let cluster = QuickStart::new("mongodb-arbiter");
    cluster.assert_verdict("mongodb", "127.0.0.1:27017", (3, "neither", 1));
}
