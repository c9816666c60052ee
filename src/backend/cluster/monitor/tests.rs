use std::sync::Arc;

use super::*;
use crate::plan::plan_file;

/// A ready cluster of n1 and n2 whose clients never get a response unless a test says so.
struct Scene {
    monitor: Monitor,
    response: Arc<Mutex<Option<Time>>>,
    _results: tempfile::TempDir,
}

impl Scene {
    fn starting() -> Scene {
        let results = tempfile::tempdir().unwrap();
        let plan =
            plan_file::parse("plan", include_str!("../../../plan/tests/stored/etcd/plan.yaml"));
        let monitor = Monitor::new(RunFolder::for_run(results.path(), &plan.unwrap()).unwrap());
        let response = Arc::new(Mutex::new(None));
        let shared = Arc::clone(&response);
        monitor.observe_clients(Box::new(move |_| *shared.lock().unwrap()));
        Scene { monitor, response, _results: results }
    }

    fn ready() -> Scene {
        let scene = Scene::starting();
        scene.monitor.cluster_is_ready();
        scene
    }

    /// Injects a fault into n1.
    fn inject(&self, fault: &str, written: &[(&str, &str)]) -> Injection {
        let mut options = Options::default();
        written.iter().for_each(|(name, value)| options.set(name, (*value).into()));
        self.monitor.injecting(fault, &options, &["n1".into()], &["n1".into(), "n2".into()])
    }

    fn heal(&self, injection: Injection) {
        self.monitor.healing(&injection);
        self.monitor.healed(injection);
    }

    /// Classifies an exit at this second. Without a clock, everything else happens at zero.
    fn exit(&self, node: &str, kind: ExitKind, second: u64) -> (Cause, Reaction) {
        self.monitor.state().classify(&observed(node, kind), Time(second * 1_000_000_000))
    }

    fn cause(&self, node: &str, second: u64) -> Cause {
        self.exit(node, ExitKind::Other, second).0
    }

    fn respond(&self) {
        *self.response.lock().unwrap() = Some(Time(1_000_000_000));
    }
}

fn observed(node: &str, kind: ExitKind) -> Observed {
    let status = "exit code 2".into();
    Observed {
        node: node.into(),
        process: None,
        status,
        kind,
        is_clean: false,
        restarts: false,
        log: 0..0,
    }
}

#[test]
fn an_exit_is_a_crash_only_while_the_cluster_is_ready() {
    let Scene { monitor, _results, .. } = Scene::starting();
    assert_eq!(monitor.exited(observed("n1", ExitKind::Other)), Reaction::Abort(None));
    monitor.cluster_is_ready();
    let restarts = Observed { restarts: true, ..observed("n1", ExitKind::Other) };
    assert_eq!(monitor.exited(restarts), Reaction::Restart);
    assert_eq!(monitor.first_crash(), None);
    assert_eq!(monitor.exited(observed("n2", ExitKind::Other)), Reaction::StayDown);
    monitor.close();
    monitor.exited(observed("n1", ExitKind::Other));
    let recorded = monitor.folder.as_ref().unwrap().exits().unwrap();
    let crashes: Vec<String> = recorded.crashes().map(Exit::to_string).collect();
    assert_eq!(crashes, ["n2 crashed (exit code 2)"]);
    monitor.withdraw_crashes();
    assert_eq!(monitor.folder.as_ref().unwrap().exits().unwrap().crashes().count(), 0);
}

#[test]
fn a_server_must_restart_after_a_kill_a_shutdown_and_a_power_cut() {
    for (fault, words) in
        [("kill", "a kill"), ("stop", "a graceful shutdown"), ("power-cut", "a power cut")]
    {
        let scene = Scene::ready();
        scene.heal(scene.inject(fault, &[]));
        scene.monitor.exited(observed("n1", ExitKind::Other));
        let crash = scene.monitor.first_crash().unwrap();
        assert_eq!(crash.to_string(), format!("n1 did not restart after {words}"));
        scene.respond();
        assert_eq!(scene.monitor.unconfirmed_restart(&"n1".into()), None);
    }
}

#[test]
fn an_excuse_covers_the_node_that_was_hit_and_ends_with_the_fault() {
    for (fault, option, reason) in [
        ("disk", "errors", Reason::DiskError),
        ("disk", "full", Reason::DiskError),
        ("load", "memory", Reason::MemoryShortage),
        ("member", "remove", Reason::Removal),
    ] {
        let scene = Scene::ready();
        let injection = scene.inject(fault, &[(option, "x")]);
        assert_eq!(
            scene.exit("n1", ExitKind::Killed, 0),
            (Cause::Fault(reason), Reaction::AwaitHeal)
        );
        assert_eq!(scene.cause("n2", 0), Cause::Crash);
        scene.heal(injection);
        scene.respond();
        assert_eq!(scene.cause("n1", 10), Cause::Crash, "{fault}");
    }
}

#[test]
fn an_exit_is_unclear_while_a_member_rejoins_and_a_crash_afterwards() {
    let (scene, node) = (Scene::ready(), Name::from("n1"));
    let injection = scene.inject("member", &[("remove", "x")]);
    scene.monitor.set_joining(&node, true);
    assert_eq!(scene.monitor.exited(observed("n1", ExitKind::Other)), Reaction::StayDown);
    assert_eq!(scene.monitor.exits().exits[0].cause, Cause::Unclear(damaged(Reason::Removal)));
    scene.monitor.set_joining(&node, false);
    scene.heal(injection);
    assert!(scene.monitor.unconfirmed_restart(&node).is_some());
    assert_eq!(scene.cause("n1", 10), Cause::Crash);
}

#[test]
fn a_slow_disk_and_a_busy_cpu_excuse_nothing() {
    for (fault, option) in [("disk", "slow"), ("load", "processor"), ("pause", "node")] {
        let scene = Scene::ready();
        scene.inject(fault, &[(option, "x")]);
        assert_eq!(scene.cause("n1", 0), Cause::Crash);
    }
}

#[test]
fn recoverable_corruption_excuses_nothing() {
    let scene = Scene::ready();
    scene.heal(scene.inject("disk", &[("truncate", "x"), ("recoverable", "true")]));
    assert_eq!(scene.cause("n1", 0), Cause::Crash);
}

#[test]
fn corruption_excuses_for_good_and_a_failed_start_after_a_disk_error_is_unclear() {
    let scene = Scene::ready();
    scene.heal(scene.inject("disk", &[("flip", "x")]));
    assert_eq!(scene.cause("n1", 100), Cause::Fault(Reason::Corruption));

    let scene = Scene::ready();
    scene.heal(scene.inject("disk", &[("errors", "fsync")]));
    scene.heal(scene.inject("kill", &[]));
    assert!(matches!(scene.cause("n1", 10), Cause::Unclear(_)));
    assert_eq!(scene.monitor.exits().reasons(&"n1".into(), Time(9_000_000_000)).count(), 1);
}

#[test]
fn a_command_and_a_foreign_sigkill_end_the_run_without_a_finding() {
    let aborts = |exit| matches!(exit, (Cause::Unclear(_), Reaction::Abort(Some(_))));
    assert!(aborts(Scene::ready().exit("n1", ExitKind::Killed, 0)));
    for (undo, lasts) in [("rm x", false), ("true", true)] {
        let scene = Scene::ready();
        let injection = scene.inject("run", &[("undo", undo)]);
        assert!(aborts(scene.exit("n2", ExitKind::Other, 0)));
        scene.heal(injection);
        assert_eq!(scene.cause("n2", 10), Cause::Crash);
        assert_eq!(aborts(scene.exit("n1", ExitKind::Other, 10)), lasts);
    }
}

#[test]
fn a_wiped_node_may_refuse_to_start_until_it_has_served_clients() {
    let wiped = || {
        let (scene, mut options) = (Scene::ready(), Options::default());
        options.set("wipe", true.into());
        scene.heal(scene.monitor.injecting("kill", &options, &["n1".into()], &["n1".into()]));
        scene
    };
    let scene = wiped();
    assert_eq!(scene.cause("n2", 0), Cause::Crash);
    // Each of its processes.
    for _ in 0..2 {
        assert_eq!(scene.cause("n1", 10), Cause::Unclear(damaged(Reason::Wipe)));
    }
    let scene = wiped();
    scene.respond();
    assert_eq!(scene.cause("n1", 10), Cause::Crash);
    scene.heal(scene.inject("kill", &[]));
    assert_eq!(scene.cause("n1", 0), Cause::Crash);
}

#[test]
fn a_fault_on_one_process_does_not_explain_the_exit_of_another() {
    let scene = Scene::ready();
    scene.heal(scene.inject("kill", &[("process", "agent")]));
    scene.monitor.exited(observed("n1", ExitKind::Other));
    let agent = Observed { process: Some("agent".into()), ..observed("n1", ExitKind::Other) };
    scene.monitor.exited(agent);
    let crashes: Vec<String> = scene.monitor.exits().crashes().map(Exit::to_string).collect();
    assert_eq!(crashes, ["n1 crashed (exit code 2)", "agent on n1 did not restart after a kill"]);
}
