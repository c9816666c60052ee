//! Whatever ends a run, a cluster that runs already is left as it was: at once where we can, by
//! the guards within half a minute where we cannot.

use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::access::on_hosts;
use crate::foreign::{Access, Foreign};
use crate::hosts::Hosts;
use crate::random::stops;
use crate::scene::{Footprint, LONG_CUT, Scene, Started, foreign_rules};
use crate::servers::zookeeper_on_hosts;
use crate::support::{holds_within, splitbrain_in, succeed};

/// A guard waits for 25 s and looks once a second.
const GUARD: Duration = Duration::from_secs(30);
const SOON: Duration = Duration::from_secs(5);

fn signal(run: &Started, signal: Signal) {
    kill(Pid::from_raw(run.child.id() as i32), signal).unwrap();
}

#[test]
fn an_interrupt_takes_everything_out_at_once() {
    let world = Foreign::new(Access::Loopback);
    for ended_by in [Signal::SIGINT, Signal::SIGTERM] {
        let scene = world.scene();
        let mut run = scene.start();
        run.until_cut();
        assert!(world.is_held());
        signal(&run, ended_by);
        assert_eq!(run.end(), 2, "{}", run.stderr());
        world.assert_left_within(Duration::ZERO);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn preloaded_keys_are_deleted_whatever_the_data_type() {
    let world = Foreign::new(Access::Loopback);
    let workload = "type: set\npreload: { keys: 200, value-size: 1KiB }\nphases: [healthy: 2s]\n";
    let run = world.scene_of(workload).run(&[]);
    assert_eq!(run.exit, 0, "{}", run.story());
    world.is_as_it_was_within(Duration::ZERO).unwrap();
}

#[test]
fn everything_is_taken_out_after_a_kill() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let mut run = scene.start();
    run.until_cut();
    signal(&run, Signal::SIGKILL);
    assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
    assert!(world.is_held(), "nobody can have healed that yet");
    assert!(world.has_keys(), "nobody can have deleted them yet");
    world.assert_left_within(GUARD);
    world.is_as_it_was_within(GUARD).unwrap();
}

/// The first thing that a run says to a machine is the program of the guard there.
#[test]
fn a_run_that_is_killed_while_it_speaks_leaves_nothing() {
    const KEEPER: &str = include_str!("../../src/backend/attach/agent/keeper.sh");
    let world = Foreign::new(Access::Loopback);
    let mut claim = world.controller().command("sh");
    claim.args(["-c", KEEPER, "keeper", "claim", "somebody", &KEEPER.len().to_string()]);
    let mut claim = claim.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let half = &KEEPER.as_bytes()[..KEEPER.len() / 2];
    claim.stdin.take().unwrap().write_all(half).unwrap();
    assert!(!claim.wait().unwrap().success());
    world.assert_left_within(Duration::ZERO);
}

/// Nobody is left to take anything out, so the kernel ends the cut; what is there then cuts nothing.
#[test]
#[ignore = "long: make test-all"]
fn the_kernel_ends_a_cut_when_the_guard_is_killed_too() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let mut run = scene.start();
    run.until_cut();
    world.until_cut_off(2);
    let (run_id, guard) = (run.child.id() as i32, world.guard());
    for process in [run_id, guard] {
        kill(Pid::from_raw(process), Signal::SIGKILL).unwrap();
    }
    assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
    let doctor = scene.say("doctor");
    let words: Vec<&str> = doctor.split_whitespace().collect();
    assert!(words.join(" ").contains("which is gone along with its watchdog"), "{doctor}");
    assert!(holds_within(GUARD, || world.connects(2, 0)), "still cut off");
    assert!(world.is_held(), "the rules are there, but cut nothing");
    let healed = succeed(splitbrain_in(world.controller()).arg("heal"));
    assert!(healed.contains("held by splitbrain run w"), "{healed}");
    world.assert_left_within(Duration::ZERO);
}

/// Marks of an earlier run would have a later one cut other links.
#[test]
#[ignore = "long: make test-all"]
fn no_connection_stays_marked() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let mut run = scene.start();
    run.until_cut();
    let told = run.stderr();
    assert!(told.contains("partitions    isolate n3 for up to"), "{told}");
    assert!(world.marks() > 0, "connections are told apart by marks");
    signal(&run, Signal::SIGINT);
    assert_eq!(run.end(), 2, "{}", run.stderr());
    assert_eq!(world.marks(), 0);
}

/// As a supervisor does it, in the midst of a cut.
#[test]
#[ignore = "long: make test-all"]
fn a_server_that_is_started_again_is_cut_off_too() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let mut run = scene.start();
    run.until_cut();
    world.until_cut_off(2);
    let server = world.cluster.servers[2].start_again(world.controller());
    let told = holds_within(GUARD, || run.stderr().contains("n3 was restarted at "));
    assert!(told, "{}\n{}", run.stderr(), server.log());
    let group = fs::read_to_string(format!("/proc/{}/cgroup", server.process())).unwrap();
    assert!(group.trim_end().ends_with("-n3"), "{group}");
    signal(&run, Signal::SIGINT);
    assert_eq!(run.end(), 2, "{}", run.stderr());
    let cut = fs::read_to_string(scene.newest().join("partitions.jsonl")).unwrap();
    assert!(cut.contains("the partition did not apply to it until then"), "{cut}");
}

#[test]
fn heal_takes_everything_out_and_says_what() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    assert!(scene.say("heal").contains("this host: nothing to heal"));
    let run = scene.start();
    run.until_cut();
    let doctor = scene.say("doctor");
    assert!(doctor.contains("FAIL  host free") && doctor.contains("held by"), "{doctor}");
    signal(&run, Signal::SIGKILL);
    let said = scene.say("heal");
    for part in ["held by splitbrain run w", "-j SPLITBRAIN\n", " back to /"] {
        assert!(said.contains(part), "{part}: {said}");
    }
    world.assert_left_within(Duration::ZERO);
}

#[test]
#[ignore = "long: make test-all"]
fn a_run_that_is_healed_by_somebody_else_ends_without_a_verdict() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let mut run = scene.start();
    run.until_cut();
    assert!(scene.say("heal").contains("held by"));
    assert_eq!(run.end(), 255, "{}", run.stderr());
    assert!(run.stderr().contains("this run no longer holds"), "{}", run.stderr());
    world.assert_left_within(SOON);
}

#[test]
#[ignore = "long: make test-all"]
fn a_second_run_at_the_same_cluster_is_refused() {
    let world = Foreign::new(Access::Loopback);
    let (scene, other) = (world.scene(), world.scene());
    let mut run = scene.start();
    run.until_cut();
    let second = other.run(&[]);
    assert_eq!(second.exit, 255, "{}", second.stderr);
    assert!(second.stderr.contains("this host is held by splitbrain run w"), "{}", second.stderr);
    assert!(second.folder.join("junit.xml").exists());
    assert!(!second.folder.with_file_name("latest").exists(), "it never was a run");
    assert!(world.is_held(), "the first run goes on");
    signal(&run, Signal::SIGINT);
    assert_eq!(run.end(), 2);
    world.assert_left_within(Duration::ZERO);
}

#[test]
#[ignore = "long: make test-all"]
fn a_full_disk_ends_the_run_and_leaves_nothing() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene();
    let disk = Disk::of_kilobytes(96);
    let mut run = scene.start_with_results(disk.folder.path());
    assert_eq!(run.end(), 255, "{}", run.stderr());
    assert!(run.stderr().contains("No space left on device"), "{}", run.stderr());
    world.assert_left_within(Duration::ZERO);
}

/// A small file system of its own.
struct Disk {
    folder: tempfile::TempDir,
}

impl Disk {
    fn of_kilobytes(size: u32) -> Disk {
        let folder = tempfile::tempdir().unwrap();
        let size = format!("size={size}k");
        succeed(
            Command::new("mount")
                .args(["-n", "-t", "tmpfs", "-o", &size, "none"])
                .arg(folder.path()),
        );
        Disk { folder }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        let unmounted = Command::new("umount").args(["-n", "-l"]).arg(self.folder.path()).status();
        assert!(unmounted.is_ok_and(|status| status.success()), "a mount is left");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_lost_connection_leaves_nothing_on_any_host() {
    let hosts = Hosts::new(3);
    let cluster = zookeeper_on_hosts(&hosts);
    hosts.network().nodes().iter().for_each(foreign_rules);
    let target = on_hosts("zookeeper", &hosts, &cluster);
    let before = footprints(&hosts);
    let scene = Scene::new(hosts.network().controller(), &target, LONG_CUT);
    let mut run = scene.start();
    run.until_cut();
    assert!(footprints(&hosts).iter().all(Footprint::is_held));
    hosts.stop_sshd(0);
    assert_eq!(run.end(), 255, "{}", run.stderr());
    // Those that could be reached were released; the first one's guard does it by itself.
    let others = |now: &[Footprint]| now[1..] == before[1..];
    assert!(holds_within(SOON, || others(&footprints(&hosts))), "{:#?}", footprints(&hosts));
    assert!(holds_within(GUARD, || footprints(&hosts) == before), "{:#?}", footprints(&hosts));
    hosts.start_sshd(0);
    check_kill(&hosts, &target, &before);
}

/// Nor does a kill, neither on the hosts nor here: its sessions end, too.
fn check_kill(hosts: &Hosts, target: &str, before: &[Footprint]) {
    let controller = hosts.network().controller();
    let own = controller.processes();
    let scene = Scene::new(controller, target, LONG_CUT);
    let mut run = scene.start();
    run.until_cut();
    assert!(fs::read_dir(scene.temporary()).unwrap().next().is_some(), "no session");
    signal(&run, Signal::SIGKILL);
    run.end();
    assert!(holds_within(GUARD, || footprints(hosts) == before), "{:#?}", footprints(hosts));
    let left = || {
        let mut all = controller.processes();
        all.retain(|process| !own.contains(process));
        let line = |process| fs::read_to_string(format!("/proc/{process}/cmdline"));
        all.into_iter().filter_map(|process| line(process).ok()).collect::<Vec<_>>()
    };
    // The keys are deleted when no link can be cut any more.
    assert!(holds_within(GUARD * 2, || left().is_empty()), "{:?}", left());
    assert_eq!(fs::read_dir(scene.temporary()).unwrap().count(), 0);
}

fn footprints(hosts: &Hosts) -> Vec<Footprint> {
    hosts.network().nodes().iter().map(|node| Footprint::of(node, &[])).collect()
}

/// One of the hosts cannot be reached any more, from a random instant on.
#[test]
#[ignore = "long: make test-all"]
fn random_losses_of_a_host_leave_nothing() {
    let hosts = Hosts::new(3);
    let cluster = zookeeper_on_hosts(&hosts);
    let target = on_hosts("zookeeper", &hosts, &cluster);
    let before = footprints(&hosts);
    for stop in 0..stops() {
        let scene = Scene::new(hosts.network().controller(), &target, LONG_CUT);
        let mut run = scene.start();
        // The warm-up alone takes six seconds.
        let delay = Duration::from_millis(rand::random_range(0..14000));
        thread::sleep(delay);
        hosts.stop_sshd(stop % 3);
        run.end();
        let left = holds_within(GUARD, || footprints(&hosts) == before);
        assert!(left, "after {delay:?}: {:#?}\n{}", footprints(&hosts), run.stderr());
        hosts.start_sshd(stop % 3);
    }
}
