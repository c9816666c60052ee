//! `kill`, `stop` and `restart` on containers, with a fake container engine. `systemd.rs` covers services.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::access::{fake_engine, in_containers, process_file, stop_signal_file, stopped_file};
use crate::groups::Groups;
use crate::namespace::{Namespace, Network};
use crate::scene::{Footprint, Run, Scene, light, stands_still};
use crate::servers::{Server, etcd_in_namespaces, home};
use crate::shared::decided;
use crate::support::holds_within;

pub const PHASES: [&str; 7] = [
    "healthy: 1s",
    "{ kill: n2, for: 2s }",
    "healthy: 1s",
    "{ stop: n2, for: 2s }",
    "healthy: 2s",
    "{ partition: { isolate: n2 }, for: 4s }",
    "healthy: 2s",
];
/// How long service managers and engines wait before they start something again.
const DELAY: Duration = Duration::from_millis(700);
/// How much later than somebody listens again a run may say so: it moves into the new network first.
const NOTICED_WITHIN: Duration = Duration::from_secs(3);

/// Starts the server again whenever it has ended, until `work` is done. `tell` hears of its process, or 0;
/// `work` hears how long each time nobody listened at its `address`, if it has one.
fn watched(
    mut server: Server,
    address: Option<&str>,
    start: impl Fn() -> Server + Sync,
    tell: impl Fn(u32) + Sync,
    work: impl FnOnce(&Receiver<Duration>),
) -> Server {
    /// Also if the work panics.
    struct Over<'a>(&'a AtomicBool);
    impl Drop for Over<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let is_over = AtomicBool::new(false);
    let (down, times) = channel();
    tell(server.process());
    scope(|scope| {
        let watcher = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                if server.has_ended() {
                    let ended = Instant::now();
                    tell(0);
                    sleep(DELAY);
                    server = start();
                    let process = server.process();
                    tell(process);
                    if let Some(address) = address {
                        server.wait_until(|| listens(process, address));
                    }
                    down.send(ended.elapsed()).unwrap();
                }
                sleep(Duration::from_millis(10));
            }
            server
        });
        let over = Over(&is_over);
        work(&times);
        drop(over);
        watcher.join().unwrap()
    })
}

/// Whether somebody listens at this `IP:PORT` in the network of a process.
fn listens(process: u32, address: &str) -> bool {
    let (_, port) = address.rsplit_once(':').unwrap();
    // As the kernel writes it: local port, nobody at the other end, and the state of a listener.
    let listener = format!(":{:04X} 00000000:0000 0A", port.parse::<u16>().unwrap());
    let sockets = fs::read_to_string(format!("/proc/{process}/net/tcp")).unwrap_or_default();
    sockets.contains(&listener)
}

/// That n2 was down twice, for as long as it took to start it again, and was cut off afterwards. `down`
/// says how long that was. The consent text must name `signalled`.
#[track_caller]
fn check(scene: &Scene<'_>, down: &Receiver<Duration>, signalled: &str) {
    let run_and_look = || {
        let run = scene.run(&[]);
        assert_eq!(run.exit, 0, "{}", run.story());
        let (faults, down) = (run.faults(), down.try_iter().collect::<Vec<_>>());
        assert_eq!((faults.len(), down.len()), (2, 2), "{faults:?}");
        let is_long = |fault: &Value| between(fault, "commanded", "healed") >= DELAY;
        assert!(faults.iter().all(is_long), "{faults:?}");
        let seen = faults.iter().map(|fault| between(fault, "began", "heal_commanded"));
        (run, seen.zip(down).collect::<Vec<_>>())
    };
    let (run, _) = decided(run_and_look, |(_, both)| {
        let (seen, down) = both.iter().find(|(seen, down)| *seen > *down + NOTICED_WITHIN)?;
        Some(format!("n2 was down for {down:?}, and the run says {seen:?}"))
    });
    run.assert_cuts(1);
    let words: Vec<&str> = run.stderr.split_whitespace().collect();
    assert!(words.join(" ").contains(signalled), "{}", run.stderr);
}

pub fn between(fault: &Value, from: &str, to: &str) -> Duration {
    let time = |name: &str| Duration::from_nanos(fault[name].as_u64().unwrap());
    time(to) - time(from)
}

/// Waits until the fake engine is asked to start a container that it has stopped.
fn await_start(folder: &Path, container: &str) {
    assert!(holds_within(Duration::from_secs(60), || !stopped_file(folder, container).exists()));
}

/// Runs `work` on a scene with these phases, in which n2 is a container that gets a new network
/// namespace with each restart.
fn with_container(phases: &[&str], work: impl FnOnce(&Scene<'_>, &Receiver<Duration>)) {
    let _groups = Groups::new();
    let network = Network::of(3);
    let mut cluster = etcd_in_namespaces(&network);
    let target = in_containers("etcd", &network, &cluster);
    let server = cluster.servers.remove(1);
    let start = server.how_to_start();
    let file = process_file(network.controller().folder(), "etcd-2");
    let later = std::sync::Mutex::new(Vec::<Namespace>::new());
    let again = || {
        await_start(network.controller().folder(), "etcd-2");
        let namespace = network.another(1);
        let server = start(&namespace);
        later.lock().unwrap().push(namespace);
        server
    };
    let tell = |id: u32| fs::write(&file, id.to_string()).unwrap();
    let scene = Scene::new(network.controller(), &target, &light(phases));
    let server =
        watched(server, Some(&cluster.addresses[1]), again, tell, |down| work(&scene, down));
    let later = later.into_inner().unwrap();
    let is_free = || {
        let all = network.nodes().iter().chain(&later);
        all.into_iter().all(|namespace| !Footprint::of(namespace, &[]).is_held())
    };
    assert!(holds_within(Duration::from_secs(2), is_free), "something is left");
    drop(server);
}

#[test]
#[ignore = "long: make test-all"]
fn a_container_that_is_started_again_can_be_cut_off_in_its_new_network() {
    with_container(&PHASES, |scene, down| check(scene, down, "container etcd-2 (n2)"));
}

#[test]
#[ignore = "long: make test-all"]
fn link_faults_follow_a_restarted_container() {
    let phases = [
        "healthy: 1s",
        "{ faults: [{ link: { delay: 20ms } }, { kill: n2, from: 1s, for: 1s }], for: 6s }",
        "healthy: 2s",
        "{ faults: [{ link: { delay: 50ms } }, { partition: { isolate: n2 }, from: 1s }], for: 4s }",
        "healthy: 1s",
    ];
    with_container(&phases, |scene, _| {
        let run = scene.run(&[]);
        assert_eq!(run.exit, 0, "{}", run.story());
        run.assert_cuts(1);
        let links = run.faults().into_iter().filter(|fault| fault["fault"] == "link");
        let doubts: Vec<String> = links.map(|it| it["effect"]["unverified"].to_string()).collect();
        assert_eq!(doubts, ["null", "null"]);
    });
}

/// Runs `check` on a run with these phases, and on whether it paused n1: a container beside etcd that
/// listens on no port and stops only on SIGUSR1. `restarted` is its script after a restart.
fn with_worker(phases: &str, restarted: &str, check: impl FnOnce(Run, bool)) {
    let network = Network::of(1);
    let (etcd, node) = (etcd_in_namespaces(&network), network.neighbour());
    let folder = network.controller().folder();
    let home = home(&node, "worker");
    let start = |script| Server::start("worker", &home, node.command("sh").args(["-c", script]));
    let worker = start(WORKER);
    let (socket, first) = (folder.join("engine.sock"), worker.process());
    let server = ("etcd".into(), etcd.servers[0].process(), network.ip(0));
    fake_engine(&socket, vec![("worker".into(), first, network.ip(1)), server]);
    fs::write(stop_signal_file(folder, "worker"), "SIGUSR1").unwrap();
    // The readiness check of every node goes to the server.
    let url = format!("http://{}/{{key}}", etcd.addresses[0]);
    let target = json!({
        "driver": "http",
        "http": {
            "port": 2379,
            "read": {"method": "GET", "url": url, "missing": 404},
            "write": {"method": "PUT", "url": url, "body": "{value}"},
        },
        "access": "docker",
        "docker": {"socket": socket},
        "nodes": {"n1": "worker:1", "n2": "etcd:2379"},
    });
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 0\nphases: [{phases}]\n"
    );
    let scene = Scene::new(network.controller(), &target.to_string(), &workload);
    let tell = |id: u32| fs::write(process_file(folder, "worker"), id.to_string()).unwrap();
    let work = |_: &Receiver<Duration>| {
        scope(|scope| {
            let run = scope.spawn(|| scene.run(&["--", "sleep", "9"]));
            let mut was_paused = false;
            while !run.is_finished() {
                was_paused |= stands_still(first);
                sleep(Duration::from_millis(50));
            }
            check(run.join().unwrap(), was_paused);
        });
    };
    let again = || {
        await_start(folder, "worker");
        start(restarted)
    };
    watched(worker, None, again, tell, work);
}

const WORKER: &str = "trap exit USR1; trap '' TERM; for _ in $(seq 1500); do sleep 0.2; done";

#[test]
fn a_container_without_a_port_is_paused_killed_and_stopped_by_its_own_signal() {
    let phases =
        "{ pause: n1, for: 1s }, { kill: n1, for: 1s }, { stop: n1, for: 1s }, healthy: 1s";
    with_worker(phases, WORKER, |run, was_paused| {
        assert_eq!((run.exit, was_paused), (0, true), "{}", run.story());
        let stop = run.faults()[2].to_string();
        assert!(stop.contains("exited on the stop signal"), "{stop}");
    });
}

#[test]
#[ignore = "long: make test-all"]
fn a_container_without_a_port_that_keeps_exiting_has_not_restarted() {
    with_worker("{ kill: n1, for: 1s }, healthy: 1s", "sleep 0.5", |run, _| {
        assert!(run.exit == 1 && run.finding("crash-free") == "invalid", "{}", run.story());
    });
}
