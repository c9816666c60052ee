//! Link faults on an attached cluster: their effect, their verification and their cleanup.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use splitbrain_backend::access::namespace::NamespaceMachine;
use splitbrain_backend::attach::agent::node_agent::{Keeper, Rules};

use crate::access::on_loopback;
use crate::foreign::{Access, Foreign};
use crate::groups::Groups;
use crate::namespace::Namespace;
use crate::scene::{Footprint, Run, Scene, Started, light};
use crate::servers::rqlite_on_loopback;
use crate::support::{holds_within, post, splitbrain_in, succeed};

const PATIENCE: Duration = Duration::from_secs(60);
const DELAY: Duration = Duration::from_millis(400);
/// Far below the 25 s after which the watchdog would restore the traffic.
const AT_ONCE: Duration = Duration::from_secs(3);
/// The link agent's lease.
const LEASE: Duration = Duration::from_secs(3);

fn with_fault(phase: &str) -> String {
    light(&["healthy: 1s", phase, "healthy: 1s"])
}

/// Starts a run and waits until its fault keeps n1 from connecting to n2.
fn until_held(world: &Foreign, scene: &Scene<'_>) -> Started {
    let run = scene.start();
    let history = || fs::read_to_string(scene.newest().join("history.jsonl")).unwrap_or_default();
    let is_held = || history().contains("\"nemesis\"") && !world.connects(0, 1);
    assert!(holds_within(PATIENCE, is_held), "{}", run.stderr());
    run
}

fn signal(run: &Started, signal: Signal) {
    kill(Pid::from_raw(run.child.id() as i32), signal).unwrap();
}

fn unverified(run: &Run) -> String {
    assert_eq!(run.exit, 2, "{}", run.story());
    run.faults()[0]["effect"]["unverified"].to_string()
}

fn check_one_way_delay(access: Access) {
    let world = Foreign::new(access);
    let fault = "{ link: { delay: 400ms, between: [[n1], [n2]], one-way: true }, for: 90s }";
    let scene = world.scene_of(&with_fault(fault));
    let mut run = scene.start();
    let is_slow = || world.connect_time(0, 1).is_some_and(|time| time >= DELAY);
    assert!(holds_within(PATIENCE, is_slow), "{}", run.stderr());
    // Load only adds to a time.
    let fastest = |from, to| (0..3).filter_map(|_| world.connect_time(from, to)).min().unwrap();
    for time in [fastest(0, 1), fastest(1, 0)] {
        assert!(DELAY <= time && time < 2 * DELAY, "one direction is delayed: {time:?}");
    }
    assert!(fastest(0, 2) < DELAY && fastest(2, 1) < DELAY, "other links are not");
    let client = |_| {
        let began = Instant::now();
        post(world.controller(), &world.cluster.addresses[1], "/version", "").unwrap();
        began.elapsed()
    };
    assert!((0..3).map(client).min().unwrap() < DELAY, "nor are clients");
    signal(&run, Signal::SIGINT);
    run.end();
    assert!(run.stderr().contains("links         link "), "announced: {}", run.stderr());
    let fault = fs::read_to_string(scene.newest().join("faults.jsonl")).unwrap();
    let fault: Value = serde_json::from_str(&fault).unwrap();
    assert!(fault["seen"].as_str().unwrap().starts_with("probes took 4"), "{fault}");
    assert!(fault["effect"]["unverified"].is_null(), "{fault}");
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
#[ignore = "long: make test-all"]
fn a_delay_between_local_processes_affects_only_its_link() {
    check_one_way_delay(Access::Loopback);
}

#[test]
#[ignore = "long: make test-all"]
fn a_delay_between_containers_affects_only_its_link() {
    check_one_way_delay(Access::Containers);
}

fn check_overlap(access: Access) {
    let world = Foreign::new(access);
    let phases = [
        "healthy: 1s",
        "{ for: 4s, faults: [{ link: { to: n1, delay: 1500ms } },
            { partition: { one-way: { from: [n1], to: [n2, n3] } }, from: 200ms, for: 2500ms }] }",
        "{ for: 4s, faults: [{ link: { loss: 10%, duplicate: 10%, corrupt: 10%, reset: 10% } },
            { link: { node: n3, hold: true }, from: 500ms },
            { partition: { isolate: n3, mode: reject }, from: 1s, for: 2s }] }",
        "healthy: 2s",
    ];
    let scene = world.scene_of(&light(&phases));
    let run = scene.run(&[]);
    assert_eq!(run.exit, 0, "{}{:#?}", run.story(), run.faults());
    run.assert_cuts(2);
    assert_eq!(run.faults().iter().filter(|fault| fault["fault"] == "link").count(), 3);
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
#[ignore = "long: make test-all"]
fn link_faults_and_partitions_overlap() {
    check_overlap(Access::Loopback);
    check_overlap(Access::Containers);
}

/// No connection completes within a round, so only the probes can show the leak.
#[test]
#[ignore = "long: make test-all"]
fn a_partition_that_leaks_under_a_long_delay_is_unverified() {
    let world = Foreign::new(Access::Loopback);
    let phase = "{ for: 8s, faults: [{ link: { delay: 1500ms } }, \
                 { partition: { isolate: n1 }, from: 200ms }] }";
    let scene = world.scene_of(&with_fault(phase));
    let mut run = scene.start();
    run.until_cut();
    succeed(world.controller().command("iptables").args(["-I", "INPUT", "-j", "ACCEPT"]));
    assert_eq!(run.end(), 2, "{}", run.stderr());
    let record = fs::read_to_string(scene.newest().join("partitions.jsonl")).unwrap();
    assert!(record.contains("probes got through"), "{record}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_fault_that_packets_bypass_is_unverified() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(&with_fault("{ link: { delay: 50ms }, for: 2s }"));
    for (protocol, reason) in [("tcp", "no traffic of the nodes"), ("udp", "")] {
        let accept = ["-t", "mangle", "-I", "INPUT", "-p", protocol, "-j", "ACCEPT"];
        succeed(world.controller().command("iptables").args(accept));
        let detail = unverified(&scene.run(&[]));
        assert!(detail.contains(reason) && detail != "null", "{detail}");
    }
}

#[test]
fn traffic_flows_at_once_after_a_kill_and_heal_removes_the_rules() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(&with_fault("{ link: { hold: true }, for: 90s }"));
    let mut run = until_held(&world, &scene);
    signal(&run, Signal::SIGKILL);
    run.end();
    assert!(holds_within(AT_ONCE, || world.connects(0, 1)));
    assert!(world.is_held());
    let healed = scene.say("heal");
    assert!(healed.contains("-t mangle -X SPLITBRAIN_QUEUES"), "{healed}");
    world.assert_left_within(Duration::ZERO);
}

#[test]
#[ignore = "long: make test-all"]
fn the_watchdog_removes_the_queue_rules_after_a_kill_of_the_run_and_its_link_agent() {
    let world = Foreign::new(Access::Containers);
    let scene = world.scene_of(&with_fault("{ link: { hold: true }, for: 90s }"));
    let mut run = until_held(&world, &scene);
    let is_agent = |process: &u32| {
        fs::read_to_string(format!("/proc/{process}/cmdline"))
            .is_ok_and(|line| line.ends_with("\0link-agent\0"))
    };
    let agent = world.ours().into_iter().find(is_agent).unwrap();
    kill(Pid::from_raw(agent as i32), Signal::SIGKILL).unwrap();
    signal(&run, Signal::SIGKILL);
    run.end();
    assert!(holds_within(AT_ONCE, || world.connects(0, 1)));
    world.assert_left_within(Duration::from_secs(30));
}

#[test]
#[ignore = "long: make test-all"]
fn a_suspended_run_loses_its_fault_and_cannot_pass() {
    let world = Foreign::new(Access::Loopback);
    let phases = ["healthy: 1s", "{ link: { hold: true }, for: 8s }", "healthy: 2s"];
    let scene = world.scene_of(&light(&phases));
    let mut run = until_held(&world, &scene);
    signal(&run, Signal::SIGSTOP);
    let flows = holds_within(LEASE + AT_ONCE, || world.connects(0, 1));
    signal(&run, Signal::SIGCONT);
    assert!(flows);
    assert_eq!(run.end(), 2, "{}", run.stderr());
    let fault = fs::read_to_string(scene.newest().join("faults.jsonl")).unwrap();
    assert!(fault.contains("sent no heartbeat for 3 s"), "{fault}");
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
fn a_host_without_nfqueue_is_rejected_before_the_run() {
    let namespace = Namespace::new();
    let target = "{ driver: etcd, access: local, nodes: { n1: '127.0.0.1:1', n2: '127.0.0.1:2' } }";
    let workload = with_fault("{ link: { delay: 50ms }, for: 2s }");
    let scene = Scene::new(&namespace, target, &workload);
    assert!(scene.say("doctor").contains("NFQUEUE is available"));
    let program = scene.programs().join("iptables-restore");
    fs::write(&program, "#!/bin/sh\necho 'no target NFQUEUE' >&2; exit 1\n").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let run = scene.run(&[]);
    assert_eq!(run.exit, 254, "{}", run.story());
    assert!(run.stderr.contains("link faults require NFQUEUE"), "{}", run.stderr);
    assert!(!Footprint::of(&namespace, &[]).is_held());
}

/// Each connection that predates a run on local processes has its own rules.
#[tokio::test]
async fn rules_may_exceed_the_size_limit_of_an_argument() {
    let namespace = Namespace::new();
    let machine = Arc::new(NamespaceMachine::new("n1".into(), namespace.process()));
    let keeper = Keeper::claim(machine, "test").await.unwrap();
    let rule = |port: u16| {
        format!("-A SPLITBRAIN -i lo -p tcp -s 127.0.0.1 -d 127.0.0.1 --sport {port} -j DROP\n")
    };
    let rules: String = (40_000..42_000).map(rule).collect();
    let ipv4 = format!("*filter\n:SPLITBRAIN - [0:0]\n{rules}COMMIT\n");
    assert!(ipv4.len() > 128 << 10);
    let applied = keeper.apply(&Rules { ipv4, ipv6: String::new() }).await;
    let saved = succeed(&mut namespace.command("iptables-save"));
    keeper.release().await.unwrap();
    applied.unwrap();
    assert_eq!(saved.matches("-j DROP").count(), 2_000);
}

/// The result of each schedule of `audit --only network`, and the audit's exit code.
fn audit(namespace: &Namespace, scene: &Scene<'_>) -> (Vec<(String, String)>, Option<i32>) {
    let mut audit = splitbrain_in(namespace);
    audit.args(["audit", "--only", "network", "--json", "--target"]).arg(scene.target());
    let output = audit.arg("--results").arg(scene.results()).output().unwrap();
    println!("{}", String::from_utf8_lossy(&output.stderr));
    let card: Value = serde_json::from_slice(&output.stdout).unwrap();
    let result = |schedule: &Value| {
        let text = |key: &str| schedule[key].as_str().unwrap_or_default().to_string();
        (text("name"), text("result") + &text("reason"))
    };
    (card["schedules"].as_array().unwrap().iter().map(result).collect(), output.status.code())
}

#[test]
#[ignore = "long: make test-all"]
fn an_audit_of_etcd_runs_every_network_schedule_clean() {
    let world = Foreign::new(Access::Loopback);
    let (results, exit) = audit(world.controller(), &world.scene());
    assert!(results.iter().all(|(_, result)| result == "clean"), "{results:?}");
    assert_eq!((results.len(), exit), (5, Some(0)));
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
#[ignore = "long: make test-all"]
fn a_slow_election_finds_the_stale_reads_of_rqlite() {
    if splitbrain_targets::tools::find("rqlited").is_none() {
        return crate::shared::tier::skip_optional("rqlite is not installed");
    }
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let cluster = rqlite_on_loopback(&namespace);
    let scene = Scene::new(&namespace, &on_loopback("rqlite", &cluster), "");
    let before = Footprint::of(&namespace, &[]);
    let finds = |_| {
        let mut run = splitbrain_in(&namespace);
        run.args(["run", "audit/slow-election", "--set", "read=weak", "--target"]);
        let output =
            run.arg(scene.target()).arg("--results").arg(scene.results()).output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        println!("{text}");
        output.status.code() == Some(1) && text.contains("Stale read")
    };
    // The window after each election is short.
    assert!((0..3).any(finds));
    assert_eq!(Footprint::of(&namespace, &[]), before);
}
