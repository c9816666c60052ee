//! `kill` and `stop` on the services of a real systemd.

use std::time::Duration;

use serde_json::Value;

use crate::deployments::{Cluster, Deployment};
use crate::endings::{PHASES, between};
use crate::scene::{Run, light};

fn services(database: &str) -> Cluster {
    Cluster::start(database, Deployment::Systemd, "none")
}

/// Sets an option of a member's unit. The last assignment in the file applies.
fn configure(cluster: &Cluster, member: u32, option: &str) {
    let file = format!("/run/units/member{member}.service");
    cluster.shell.succeed(&format!("echo {option} >>{file}; systemctl daemon-reload"));
}

/// How often each member has been started again.
fn restarts(cluster: &Cluster) -> Vec<u32> {
    // A run resets `NRestarts`.
    let starts =
        cluster.shell.succeed("cd /run/cluster; for it in member?/starts; do wc -l <$it; done");
    starts.split_whitespace().map(|it| it.parse::<u32>().unwrap() - 1).collect()
}

/// The members are n1, n2 and n3 in their order.
fn run(cluster: &Cluster, phases: &[&str]) -> Run {
    cluster.shell.run(&light(phases), &format!("--yes --attach {}", cluster.url("all")))
}

#[test]
fn a_service_stays_down_for_the_whole_fault_and_the_units_that_require_it_keep_running() {
    let cluster = services("etcd");
    let application = "[Unit]\\nRequires=member2.service\\n[Service]\\nExecStart=/bin/sleep 1h\\n";
    cluster.shell.succeed(&format!(
        "printf '{application}' >/run/units/shop.service; systemctl daemon-reload; systemctl start shop"
    ));
    let run = run(&cluster, &PHASES);
    assert_eq!((run.exit, run.faults().len()), (0, 2), "{}", run.story());
    let is_held = |it: &Value| between(it, "commanded", "heal_commanded") >= Duration::from_secs(2);
    assert!(run.faults().iter().all(is_held), "{:?}", run.faults());
    assert!(run.stderr.contains("systemd unit member2.service (n2)"), "{}", run.stderr);
    run.assert_cuts(1);
    cluster.shell.succeed("systemctl is-active shop; systemctl stop shop");
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_partition_begins_and_ends_while_a_node_is_down_or_paused() {
    let cluster = services("etcd");
    for fault in ["kill", "stop", "pause"] {
        let partition = "{ partition: { isolate: n1 }, from: 2s, for: 4s }";
        let overlap = format!("{{ faults: [{{ {fault}: n3 }}, {partition}], for: 12s }}");
        let run = run(&cluster, &["healthy: 2s", &overlap, "healthy: 5s"]);
        assert_eq!(run.exit, 0, "{}", run.story());
        assert_eq!(run.partitions()[0]["proof"]["proof"], "confirmed", "{}", run.story());
    }
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_kill_that_another_program_ends_is_unverified() {
    let cluster = services("etcd");
    let monitor = "until systemctl -q is-active member2; do sleep 2; systemctl start member2; done";
    cluster.shell.succeed(&format!("systemd-run sh -c 'while sleep 0.2; do {monitor}; done'"));
    let run = run(&cluster, &["healthy: 2s", "{ kill: n2, for: 6s }", "healthy: 3s"]);
    assert_eq!(run.exit, 2, "{}", run.story());
    assert_eq!(run.faults()[0]["effect"]["unverified"]["reason"], "early-restart");
    cluster.shell.succeed("systemctl stop 'run-*.service'");
    cluster.verify();
}

/// The kill also hits the connection tests in the unit. systemd then removes its cgroup, which a rule cannot name.
#[test]
#[ignore = "long: make test-all"]
fn a_partition_heals_while_a_service_is_down() {
    let phases = [
        "healthy: 1s",
        "{ faults: [{ partition: { isolate: n3 }, for: 4s }, { kill: n2, from: 2s }], for: 8s }",
        "healthy: 4s",
        "{ partition: { isolate: n2 }, for: 4s }",
        "healthy: 3s",
    ];
    let cluster = services("etcd");
    let run = run(&cluster, &phases);
    assert_eq!((run.exit, run.faults().len()), (0, 1), "{}", run.story());
    let proofs = Vec::from_iter(run.partitions().iter().map(|it| it["proof"]["proof"].clone()));
    assert_eq!(proofs, ["confirmed"; 2], "{}", run.story());
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn pauses_kills_and_stops_of_a_service_may_overlap() {
    let phases = [
        "healthy: 1s",
        "{ faults: [{ pause: n2 }, { pause: n2, for: 500ms }, { kill: n2, from: 1s, for: 500ms }], \
         for: 3s }",
        "healthy: 1s",
        "{ faults: [{ kill: n2 }, { pause: n2, from: 200ms }, { stop: n2, from: 3s }], for: 4s }",
        "healthy: 3s",
    ];
    let cluster = services("etcd");
    let run = run(&cluster, &phases);
    assert_eq!((run.exit, run.faults().len()), (0, 6), "{}", run.story());
    assert!(restarts(&cluster)[1] >= 2);
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_killed_leader_is_replaced_although_its_unit_restarts_it_at_once() {
    let cluster = services("redis");
    let run = run(&cluster, &["healthy: 2s", "{ kill: leader, for: 12s }", "healthy: 2s"]);
    let primary = cluster.shell.succeed("redis-cli -p 26379 sentinel get-master-addr-by-name shop");
    assert!(!primary.contains("6379"), "no failover: {}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn a_server_is_killed_and_stopped_through_the_unit_of_its_patroni() {
    let cluster = services("patroni");
    configure(&cluster, 2, "KillMode=process");
    let phases = [
        "healthy: 2s",
        "{ kill: n2, for: 2s }",
        "healthy: 5s",
        "{ stop: n2, for: 2s }",
        "healthy: 5s",
    ];
    let run = run(&cluster, &phases);
    assert_eq!((run.exit, run.faults().len()), (0, 2), "{}", run.story());
    assert_eq!(restarts(&cluster), [0, 2, 0]);
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_crash_is_noticed_although_the_run_kills_that_server_too() {
    let cluster = services("etcd");
    cluster.shell.succeed(
        "(until grep -qs healed results/*/latest/history.jsonl; do sleep 0.1; done
          sleep 2; systemctl kill --signal=SIGSEGV member2) >/dev/null 2>&1 </dev/null &",
    );
    let run = run(&cluster, &["healthy: 2s", "{ kill: n2, for: 1s }", "healthy: 6s"]);
    assert_eq!((run.exit, &*run.finding("crash-free")), (2, "unknown"), "{}", run.story());
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn a_second_run_learns_that_the_first_has_paused_its_server() {
    let cluster = services("etcd");
    let (shell, target) = (&cluster.shell, format!("--yes --attach {}", cluster.url("primary")));
    shell.write("w.yaml", &light(&["healthy: 1s", "{ pause: n1, for: 15s }", "healthy: 2s"]));
    shell.succeed(&format!(
        "splitbrain run w.yaml {target} >/dev/null 2>&1 </dev/null & run=$!
         until grep -qs '\"fault\"' results/*/latest/history.jsonl; do kill -0 $run; sleep 0.1; done; sleep 1"
    ));
    shell.rejects(&format!("run w.yaml {target}"), "Wait for that run to finish");
    cluster.verify();
}
