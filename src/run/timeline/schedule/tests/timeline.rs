//! The sequence of phases, their extension, and interrupts.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::history::{Kind, Value};
use splitbrain_checkers::response::Response;
use splitbrain_store::Ending;

use super::Scene;
use super::backend::seconds;
use crate::observe::record::Entry;
use crate::session::is_missing_leader;

/// Reports 100 reads and writes per second at every node, during these seconds.
async fn operations(scene: &Scene, during: Range<u32>, end: Kind) {
    for tick in during.start * 100..during.end * 100 {
        scene.at(f64::from(tick) / 100.0).await;
        for node in ["n1", "n2", "n3"] {
            scene.operation(node, "read", end);
            scene.operation(node, "write", end);
        }
    }
}

/// The second of the first call that contains this text.
fn second_of(calls: &[String], call: &str) -> f64 {
    let call = calls.iter().find(|it| it.contains(call)).expect(call);
    call.split(' ').next().unwrap().parse().unwrap()
}

#[tokio::test(start_paused = true)]
async fn phases_follow_each_other_and_are_marked_in_the_history() {
    let scene = Scene::new(
        "{ healthy: 2s }, { partition: { isolate: n3 }, for: 3s }, { healthy: 1s }, \
         { kill: n1, for: 2s }",
    );
    let calls = ["2 block n1-n3 n2-n3", "5 block nothing", "6 kill n1", "8 start n1"];
    assert_eq!(scene.play().await, calls);
    assert_eq!(
        scene.marks().join(", "),
        "0 healthy, 2 partition, 5 heal, 5 healed, 5 healthy, 6 fault, 8 heal, 8 healed, \
         8 healthy, 9 end"
    );
}

#[tokio::test(start_paused = true)]
async fn the_first_fault_waits_up_to_ten_seconds_for_a_healthy_cluster() {
    for (failing, expected) in [(0, 2.0..2.1), (4, 8.0..8.5), (60, 12.0..12.1)] {
        let scene = Scene::new("{ healthy: 2s }, { kill: n1, for: 1s }");
        let script = async {
            // Without any successful write, the run would end instead.
            scene.at(0.001).await.operation("n1", "write", Kind::Ok);
            operations(&scene, 0..failing, Kind::Fail).await;
            operations(&scene, failing..60, Kind::Ok).await;
        };
        let second = second_of(&scene.play_with(script).await, "kill");
        assert!(expected.contains(&second), "failures for {failing} s: kill at {second}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_partition_lasts_until_availability_can_be_judged_or_its_limit() {
    let workload = "check: [linearizable, available]\nexpect: mixed\nphases: [{ healthy: 1s }, \
                    { partition: { isolate: n3 }, for: 6s }, { healthy: 1s }]";
    // The clients are silent from the start of the partition until this second.
    for (silent, expected) in [(1, 7.0..7.1), (10, 14.0..16.0), (60, 181.0..181.1)] {
        let scene = Scene::of_workload(workload);
        let script = async {
            operations(&scene, 0..1, Kind::Ok).await;
            operations(&scene, silent..60, Kind::Ok).await;
        };
        let second = second_of(&scene.play_with(script).await, "block nothing");
        assert!(expected.contains(&second), "silent until {silent} s: heal at {second}");
    }
}

#[tokio::test(start_paused = true)]
async fn await_recovery_extends_a_healthy_phase_until_the_node_serves_again() {
    for (awaits, expected) in [(false, 3.0), (true, 6.0)] {
        let scene = Scene::of_workload(&format!(
            "await-recovery: {awaits}\nphases: [{{ healthy: 1s }}, {{ kill: n1, for: 1s }}, \
             {{ healthy: 1s }}, {{ pause: n2, for: 1s }}, {{ healthy: 5s }}]"
        ));
        let script = async {
            // The first fault waits for responses.
            scene.at(0.1).await;
            (0..100).for_each(|_| scene.operation("n1", "read", Kind::Ok));
            for second in [0.5].into_iter().chain((6..60).map(f64::from)) {
                scene.at(second).await.read(Response::Success);
            }
        };
        assert_eq!(second_of(&scene.play_with(script).await, "pause"), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_missing_leader_is_an_error_unless_an_earlier_fault_left_an_outage() {
    let first = "{ healthy: 1s }, { pause: primary, for: 1s }";
    let second = "{ kill: n1, for: 1s }, { pause: primary, for: 1s }";
    for (phases, has_outage) in [(first, false), (second, false), (second, true)] {
        let scene = Scene::new(phases);
        scene.backend.set_leader(None);
        if has_outage {
            scene.read(Response::Success);
        }
        let script = async {
            for second in (2..100).filter(|_| has_outage) {
                scene.at(second.into()).await.read(Response::Unavailable);
            }
        };
        match scene.try_play(script).await {
            Ok(ending) => assert!(has_outage && matches!(ending, Ending::Fault { .. })),
            Err(error) => {
                assert!(!has_outage && is_missing_leader(&error), "{error}");
                assert_eq!(seconds(scene.now()), 11.0);
            }
        }
        assert!(!scene.backend.calls().concat().contains("pause"));
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupt_heals_at_once_and_starts_nothing_more() {
    let scene = Scene::new(
        "{ faults: [{ partition: { isolate: n3 } }, { kill: n1, for: 30s }, \
         { pause: n2, from: 10s }, { stop: n2, when: { log: x } }], for: 60s }, \
         { pause: n3, for: 1s }",
    );
    let mut calls = scene.interrupt_at(2.0).await;
    calls.sort();
    assert_eq!(calls, ["0 block n1-n3 n2-n3", "0 kill n1", "2 block nothing", "2 start n1"]);
    assert_eq!(scene.marks().last().unwrap(), "2 end");
    assert_eq!(scene.skipped().len(), 0, "the interrupt explains what is missing");
    let folder = &scene.session.folder;
    assert_eq!((folder.faults().unwrap().len(), folder.partitions().unwrap().len()), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn an_interrupt_waits_for_an_injection_in_progress_and_heals_it() {
    let scene = Scene::new("{ stop: n1, for: 60s }");
    scene.backend.delay("stop n1", 3.0);
    assert_eq!(scene.interrupt_at(1.0).await, ["0 stop n1", "3 start n1"]);
    assert_eq!(scene.marks(), ["0 fault", "3 heal", "3 healed", "3 end"]);
}

#[tokio::test(start_paused = true)]
async fn an_interrupt_ends_a_healthy_phase_a_lookup_and_a_rolling_fault() {
    let healthy = Scene::new("{ healthy: 60s }, { kill: n1, for: 1s }");
    assert_eq!(healthy.interrupt_at(1.0).await, [""; 0]);
    assert_eq!(healthy.marks(), ["0 healthy", "1 end"]);

    let lookup = Scene::new("{ kill: primary, for: 60s }");
    lookup.backend.set_leader(None);
    assert_eq!(lookup.interrupt_at(1.0).await, [""; 0]);
    assert_eq!(lookup.marks(), ["1 end"]);

    let rolling = Scene::new("{ restart: [n1, n2], rolling: 5s, for: 60s }");
    assert_eq!(rolling.interrupt_at(1.0).await, ["0 stop n1", "0 start n1"]);
    assert_eq!(rolling.marks().last().unwrap(), "1 end");
}

#[tokio::test(start_paused = true)]
async fn the_success_rate_is_not_judged_before_the_requests_in_flight_have_ended() {
    for (response, is_degraded) in [(Response::Success, false), (Response::Timeout, true)] {
        let scene = Scene::new("{ healthy: 1s }, { pause: n2, for: 1s }");
        let seen = &scene.session.shared.tally.seen;
        // After the heal, every other read takes 5 s, which is longer than the last phase.
        let slow_read = async |tick: u32| {
            let sent = scene.at(f64::from(tick) / 20.0).await.now();
            scene.read(Response::Success);
            if tick > 40 {
                let entry = Entry::nemesis("read", Value::Nil);
                let index = seen.invoked(&entry, sent);
                tokio::time::sleep(Duration::from_secs(5)).await;
                scene.read_since(sent, response);
                seen.completed(index, &entry, scene.now());
            }
        };
        scene.play_with(futures::future::join_all((0..1000).map(slow_read))).await;
        let recovery = scene.session.folder.recovery().unwrap();
        assert_eq!(recovery.map(|it| it.degraded.len()), is_degraded.then_some(1));
    }
}

#[tokio::test(start_paused = true)]
async fn the_first_fault_requires_one_successful_write_at_any_node() {
    // The seconds in which n1 accepts writes. n2 never does.
    for (writable, is_injected) in [(0..0, false), (0..60, true), (48..60, true), (0..1, true)] {
        let scene = Scene::new("{ healthy: 40s }, { kill: n3, for: 1s }");
        let writes = async {
            for second in 0..60 {
                scene.at(f64::from(second) + 0.5).await;
                scene.operation(
                    "n1",
                    "write",
                    if writable.contains(&second) { Kind::Ok } else { Kind::Fail },
                );
                scene.operation("n2", "write", Kind::Fail);
            }
        };
        let ending = scene.try_play(writes).await.unwrap();
        assert_eq!(ending == Ending::Complete, is_injected, "{writable:?}");
        assert_eq!(scene.backend.calls().concat().contains("kill"), is_injected);
    }
}
