//! Runs that are ended at random instants: nothing is left, no link stays cut, and no process stands still,
//! however the nodes are reached.
//!
//! `SPLITBRAIN_STOPS` says how many there are for each way. Several go on side by side, each at a cluster
//! of its own in network namespaces of its own.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::foreign::{Access, Foreign};
use crate::groups::Groups;
use crate::scene::{LONG_PAUSE, Scene, Started, stands_still};
use crate::support::{ask, holds_within};

/// Clusters that there are at a time for each way to reach them.
const SIDE_BY_SIDE: usize = 2;
/// The limit for creating all clusters.
const SETUP: Duration = Duration::from_secs(120);
/// By then a run has cut links for a while, and a node stands still.
const LATEST: Duration = Duration::from_secs(20);
/// Links are healed after half a minute; then the keys are deleted.
const ALL_GONE: Duration = Duration::from_secs(75);
/// What a run does itself before it ends.
const AT_ONCE: Duration = Duration::from_secs(2);

/// How many stops a test makes for each way to reach the nodes.
pub fn stops() -> usize {
    let asked = std::env::var("SPLITBRAIN_STOPS").ok();
    asked.map_or(3, |number| number.parse().expect("a number of stops"))
}

/// Starts run after run, and lets `stop` end each after a random time. An error is what was wrong then.
fn stop_at_random(
    stop: impl Fn(&Foreign, &Scene<'_>, Started, usize) -> Result<(), String> + Sync,
) {
    // For all of them, so that none takes them from the others.
    let _groups = Groups::new();
    let (wrong, count) = (Mutex::new(Vec::new()), stops());
    let next = Access::ALL.map(|access| (access, AtomicUsize::new(0)));
    let (lanes, ready) = (next.len() * count.min(SIDE_BY_SIDE), AtomicUsize::new(0));
    thread::scope(|scope| {
        for (access, next) in next.iter().flat_map(|next| vec![next; count.min(SIDE_BY_SIDE)]) {
            let (wrong, stop, ready) = (&wrong, &stop, &ready);
            scope.spawn(move || {
                let world = Foreign::new(*access);
                // Creating a cluster heals the whole host, so no run starts before all exist.
                ready.fetch_add(1, Ordering::Relaxed);
                assert!(holds_within(SETUP, || ready.load(Ordering::Relaxed) == lanes));
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if number >= count {
                        return;
                    }
                    let scene = world.scene_of(LONG_PAUSE);
                    let mut run = scene.start();
                    let delay = LATEST.mul_f64(rand::random());
                    thread::sleep(delay);
                    let result = run.goes_on().and_then(|()| stop(&world, &scene, run, number));
                    let told = format!("{access:?}: stop {number} after {delay:?}");
                    println!("{told}: {result:?}");
                    wrong.lock().unwrap().extend(result.err().map(|why| format!("{told}: {why}")));
                }
            });
        }
    });
    let wrong = wrong.into_inner().unwrap();
    assert!(wrong.is_empty(), "{} of 3 x {count}: {}", wrong.len(), wrong.join("\n"));
}

fn signal(process: u32, signal: Signal) {
    // One that has ended needs none.
    let _ = kill(Pid::from_raw(process as i32), signal);
}

#[test]
#[ignore = "long: make test-all"]
fn an_interrupted_run_leaves_nothing() {
    stop_at_random(|world, _, mut run, number| {
        signal(run.child.id(), [Signal::SIGINT, Signal::SIGTERM][number % 2]);
        run.end();
        world.is_as_it_was_within(AT_ONCE)
    });
}

/// Rules, groups, marks, processes and keys are as they were.
#[test]
#[ignore = "long: make test-all"]
fn a_killed_run_leaves_nothing() {
    stop_at_random(|world, _, mut run, _| {
        signal(run.child.id(), Signal::SIGKILL);
        run.end();
        world.is_as_it_was_within(ALL_GONE)
    });
}

/// Every process of ours is killed at once, so nobody is left to heal anything.
#[test]
#[ignore = "long: make test-all"]
fn no_link_is_cut_half_a_minute_after_everything_was_killed() {
    stop_at_random(|world, scene, mut run, _| {
        loop {
            let ours = world.ours();
            if ours.is_empty() {
                break;
            }
            ours.into_iter().for_each(|process| signal(process, Signal::SIGKILL));
        }
        run.end();
        let mut servers = world.cluster.servers.iter().map(|server| server.process());
        if let Some(still) = servers.find(|process| stands_still(*process)) {
            return Err(format!("process {still} stands still"));
        }
        let held = world.is_held();
        thread::sleep(Duration::from_secs(30));
        if held && !world.is_held() {
            return Err("somebody else has healed it".to_string());
        }
        let links = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];
        let cut = links.iter().find(|(from, to)| !world.connects(*from, *to));
        let left = format!("{:?}", world.now());
        // The next run begins at a cluster that is well.
        scene.say("heal");
        let is_well = |address: &String| {
            let answer = ask(world.controller(), address, "GET /health HTTP/1.0\r\n\r\n");
            answer.is_some_and(|answer| answer.contains(r#""health":"true""#))
        };
        let well = holds_within(AT_ONCE * 5, || world.cluster.addresses.iter().all(is_well));
        match (cut, well) {
            (Some((from, to)), _) => {
                Err(format!("n{} does not reach n{}: {left}", from + 1, to + 1))
            }
            (None, false) => Err("the cluster is not well".to_string()),
            (None, true) => Ok(()),
        }
    });
}
