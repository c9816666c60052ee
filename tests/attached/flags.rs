//! `--attach`: existing clusters without a target file.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use crate::foreign::{Access, Foreign};
use crate::groups::Groups;
use crate::manual;
use crate::namespace::Namespace;
use crate::scene::{Run, consent, light};
use crate::servers::{Server, etcd_on_ports, home};
use crate::shared;
use crate::support::{ask, need, post};

/// Runs command lines in a directory of its own, with `splitbrain` in the PATH.
pub struct Shell {
    /// The program that runs the shell in other namespaces, and its arguments.
    launcher: Vec<String>,
    directory: tempfile::TempDir,
    /// After this time, a script counts as hung.
    pub limit_seconds: u32,
}

impl Shell {
    /// `enter` are arguments of `nsenter`.
    pub fn new(enter: Vec<String>) -> Shell {
        Shell::through(["nsenter".into()].into_iter().chain(enter).collect())
    }

    pub fn through(launcher: Vec<String>) -> Shell {
        let mut directory = tempfile::tempdir().unwrap();
        directory.disable_cleanup(std::env::var_os("SPLITBRAIN_KEEP").is_some());
        let binary = fs::canonicalize(shared::binary()).unwrap();
        symlink(binary, directory.path().join("splitbrain")).unwrap();
        Shell { launcher, directory, limit_seconds: 280 }
    }

    pub fn of(namespace: &Namespace) -> Shell {
        Shell::new(vec![format!("--net=/proc/{}/ns/net", namespace.process())])
    }

    /// For a launcher that switches to another user, who may not be able to enter the build directory.
    pub fn open_to_all_users(&self) {
        let binary = self.directory.path().join("splitbrain");
        fs::remove_file(&binary).unwrap();
        fs::copy(shared::binary(), binary).unwrap();
        fs::set_permissions(&self.directory, fs::Permissions::from_mode(0o1777)).unwrap();
    }

    pub fn write(&self, file: &str, content: &str) {
        fs::write(self.directory.path().join(file), content).unwrap();
    }

    pub fn output(&self, script: &str) -> Output {
        let script = format!(
            "cd \"$0\"; PATH=$0:$PATH; export SPLITBRAIN_DETAIL=full SPLITBRAIN_COLUMNS=1000; {script}"
        );
        let mut command = Command::new(&self.launcher[0]);
        command.args(&self.launcher[1..]).args([
            "timeout",
            &self.limit_seconds.to_string(),
            "sh",
            "-ec",
            &script,
        ]);
        command.current_dir(&self.directory);
        command.arg(self.directory.path()).stdin(Stdio::null()).output().unwrap()
    }

    /// The standard output of a script that has to succeed.
    #[track_caller]
    pub fn succeed(&self, script: &str) -> String {
        let output = self.output(script);
        let (stdout, stderr) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{script}: {}\n{stdout}{stderr}", output.status);
        stdout
    }

    #[track_caller]
    pub fn rejects(&self, arguments: &str, error: &str) {
        let output = self.output(&format!("splitbrain {arguments} 2>&1"));
        // Without the line breaks and their margin.
        let printed = text(&output.stdout).replace('│', "");
        let printed = printed.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            output.status.code() == Some(254) && printed.contains(error),
            "{arguments}: {printed}"
        );
    }

    pub fn run(&self, workload: &str, target: &str) -> Run {
        self.write("w.yaml", workload);
        let consent = consent(workload).filter(|it| !target.contains(it)).unwrap_or_default();
        self.run_line(&format!("splitbrain run w.yaml --json {consent} {target}"))
    }

    /// The run of a script that ends with `splitbrain run --json`.
    pub fn run_line(&self, script: &str) -> Run {
        Run::of(&self.output(script), &self.directory.path().join("results"))
    }

    /// Writes the named YAML files of a page, and runs its `$` lines as one script. `up` gets a fault and then
    /// an interrupt.
    pub fn follow(&self, page: &'static str) {
        for block in page.split("```yaml\n# ").skip(1) {
            let (file, rest) = block.split_once('\n').unwrap();
            self.write(file, rest.split("```").next().unwrap());
        }
        let commands = manual::commands(page).into_iter();
        let commands = commands.map(|(command, _)| command.trim_start_matches("sudo "));
        let step = |command: &str| match command.starts_with("splitbrain up") {
            true => format!(
                "{command} >up.log & up=$!
                 until grep -q Ctrl-C up.log; do kill -0 $up; sleep 0.2; done
                 splitbrain inject 'partition: {{ isolate: n1 }}'; sleep 4; kill $up; wait $up
                 splitbrain plan results/up-etcd/latest/workload.yaml"
            ),
            false => command.to_string(),
        };
        let script: Vec<String> = commands.map(step).collect();
        assert!(!script.is_empty());
        self.succeed(&script.join("\n"));
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The section of the Compose guide under a heading.
pub fn section(heading: &str) -> &'static str {
    let page = include_str!("../../docs/existing-cluster.md");
    manual::section(manual::section(page, "## Test a Compose project"), heading)
}

fn partition_is_real(access: Access) {
    let world = Foreign::new(access);
    let shell = Shell::of(world.controller());
    let target = format!("--target etcd --attach {}", world.cluster.addresses.join(","));
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 3s }", "healthy: 2s"];
    let run = shell.run(&light(&phases), &target);
    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    run.assert_cuts(1);
    // Only the client ports were named. n3 fails only if its peer port is blocked too.
    let partition = &run.partitions()[0];
    assert!(!run.latencies("n3", &0.into(), &partition["commanded"]).is_empty());
    assert_eq!(run.latencies("n3", &partition["began"], &partition["heal_commanded"]), [0_u64; 0]);
    shell.succeed("splitbrain plan results/w-etcd/latest");
    assert!(shell.succeed(&format!("splitbrain heal {target}")).contains("nothing to heal"));
    world.is_as_it_was_within(Duration::ZERO).unwrap();
}

#[test]
#[ignore = "long: make test-all"]
fn a_partition_on_loopback_blocks_the_peer_ports() {
    partition_is_real(Access::Loopback);
}

#[test]
#[ignore = "long: make test-all"]
fn addresses_in_network_namespaces_are_found() {
    partition_is_real(Access::Containers);
}

/// Clients of the replica must neither keep nor open a connection to the isolated primary.
#[test]
fn plain_redis_replication_is_partitioned() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let _primary = redis(&namespace, 7001, &[]);
    let _replica = redis(&namespace, 7002, &["--replicaof", "localhost", "7001"]);
    let phases = ["healthy: 1s", "{ partition: { isolate: primary }, for: 2s }", "healthy: 1s"];
    let target = "-t redis-replication --attach 127.0.0.1:7001,127.0.0.1:7002";
    let shell = Shell::of(&namespace);
    let run = shell.run(&light(&phases), target);
    assert_eq!(run.exit, 0, "{}", run.story());
    run.assert_cuts(1);
    let partition = &run.partitions()[0];
    let served = |node| run.latencies(node, &partition["began"], &partition["heal_commanded"]);
    assert!(!served("n1").is_empty() && served("n2").is_empty(), "{:?}", served("n2"));
}

#[test]
fn a_port_of_the_docker_daemon_is_named_and_rejected() {
    need("redis-server", "redis-server");
    let namespace = Namespace::new();
    let home = home(&namespace, "dockerd");
    let mut command = namespace.command("sh");
    command.args(["-c", "ln -s $(command -v redis-server) dockerd && exec ./dockerd --save ''"]);
    let mut daemon = Server::start("dockerd", &home, &mut command);
    daemon.wait_until(|| ask(&namespace, "127.0.0.1:6379", "PING\r\nQUIT\r\n").is_some());
    let run = "run register -t redis-replication --attach 127.0.0.1:6379 --fault 'pause: n1'";
    let shell = Shell::of(&namespace);
    shell.rejects(run, &format!("n1 127.0.0.1:6379 (dockerd, process {})", daemon.process()));
    shell.rejects(run, "belongs to `dockerd`");
}

#[test]
fn a_remote_engine_is_rejected() {
    let namespace = Namespace::new();
    let enter = format!("--net=/proc/{}/ns/net", namespace.process());
    let shell = Shell::new(vec![enter, "env".into(), "DOCKER_HOST=ssh://192.0.2.7".into()]);
    shell.rejects("run register -t etcd --compose kv", "engine on another host (192.0.2.7)");
}

fn redis(namespace: &Namespace, port: u16, options: &[&str]) -> Server {
    need("redis-server", "redis-server");
    let (name, address) = (port.to_string(), format!("127.0.0.1:{port}"));
    let mut command = namespace.command("redis-server");
    command.args(["--port", &name, "--save", "", "--repl-diskless-sync-delay", "0"]).args(options);
    let mut server = Server::start(&name, &home(namespace, &name), &mut command);
    server.wait_until(|| ask(namespace, &address, "PING\r\nQUIT\r\n").is_some());
    server
}

#[test]
#[ignore = "long: make test-all"]
fn the_manual_works() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let _cluster = etcd_on_ports(&namespace, &[2379, 22379, 32379]);
    let guide = include_str!("../../docs/existing-cluster.md");
    Shell::of(&namespace).follow(manual::section(guide, "## Addresses"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_cluster_that_the_driver_cannot_use_is_rejected() {
    let namespace = Namespace::new();
    let _unrelated = [2379, 22379].map(|port| etcd_on_ports(&namespace, &[port]));
    let _redis = redis(&namespace, 6379, &[]);
    let shell = Shell::of(&namespace);
    for (command, second, error) in [
        ("run register", "127.0.0.1:1", "127.0.0.1:1: Connection refused"),
        ("up", "127.0.0.1:6379", "n2 (127.0.0.1:6379): "),
        ("audit", "127.0.0.1:22380", "check that this is the client port"),
        ("run register-without-primary", "127.0.0.1:22379", "a write at n1 is not visible"),
        ("plan register", "192.0.2.1:2379", "but 192.0.2.1:2379 is not"),
    ] {
        shell.rejects(&format!("{command} -t etcd --attach 127.0.0.1:2379,{second}"), error);
    }
    // The namespace has no route.
    shell.rejects("plan register -t etcd --attach 192.0.2.1:2379", "`access: ssh`");
    shell.succeed("test ! -e results");
    let all = r#"{"key":"AA==","range_end":"AA=="}"#;
    assert!(!post(&namespace, "127.0.0.1:2379", "/v3/kv/range", all).unwrap().contains("kvs"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_asks_on_a_terminal_every_time_and_a_run_only_once() {
    let world = Foreign::new(Access::Loopback);
    let shell = Shell::of(world.controller());
    shell.write("w.yaml", &light(&["healthy: 1s"]));
    let target = format!("--target etcd --attach {}", world.cluster.addresses.join(","));
    // Returns the exit code, and how often it asked.
    let on_terminal = |arguments: &str, answer: &str| {
        let line = format!("XDG_STATE_HOME=$PWD/state splitbrain {arguments} {target}");
        let output = shell.output(&format!("echo '{answer}' | script -qec '{line}' /dev/null"));
        let printed = text(&output.stdout);
        println!("{printed}");
        (output.status.code().unwrap(), printed.matches("Continue? [y/N]").count())
    };
    let hunt = "hunt --for 1ms --seed 1";
    assert_eq!(on_terminal(hunt, ""), (2, 1));
    assert_eq!(on_terminal("run w.yaml", "n"), (2, 1));
    shell.succeed("test ! -e results");
    assert_eq!(on_terminal("run w.yaml", "y"), (0, 1));
    assert_eq!(on_terminal("run w.yaml", "n"), (0, 0));
    assert_eq!(on_terminal(hunt, "y"), (0, 1));
    shell.succeed("grep -q partition results/hunt/*/hunt.json");
    world.is_as_it_was_within(Duration::ZERO).unwrap();
}
