//! Regions, hanging connections and elections: each with a configuration that fails and a control that passes.
//! `scenarios` tests replica lag.

use std::fs;

use crate::scene::Scene;
use crate::support::{Run, run, run_until_decided};

#[test]
#[ignore = "long: make test-all"]
fn a_partition_between_regions_gets_a_cap_verdict() {
    let scene = Scene::new();
    for (mode, kind, exit) in [("mode=majority", "CP", 0), ("mode=gossip-lww", "AP", 1)] {
        let run =
            run_until_decided(&scene.results(), "regions-partition", "reference", &["--set", mode]);
        assert_eq!((run.kind(), run.exit), (kind, exit), "{}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_baseline_network_delays_a_run_without_faults_and_is_verified() {
    let scene = Scene::new();
    // The limit ignores the last latency bound of the run, which one slow request can raise to 3 s.
    let workload = "type: register\nclients: 2\nrate: 10/s\ntimeout: 2s\nphases: [{ healthy: 6s }]";
    let workload = scene.file("healthy.yaml", workload);
    let run = run(
        &scene.results(),
        &workload,
        "reference",
        &["--latency", "20", "--expect", "p50(writes)<39ms"],
    );
    assert_eq!((run.exit, &*run.finding("linearizable")), (1, "valid"), "{}", run.story());
    let network = fs::read_to_string(run.folder.join("network.json")).unwrap();
    assert!(
        network.contains("probes took") && network.contains("\"unverified\": null"),
        "{network}"
    );
    assert!(crate::scene::faults(&run.folder).is_empty());
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn only_a_client_with_a_timeout_survives_a_connection_that_hangs() {
    let scene = Scene::new();
    let workload = "phases: [{ healthy: 3s }, { link: { to: clients, hang: true }, for: 2s }, { healthy: 1s }]";
    let (workload, client) =
        (scene.file("hang.yaml", workload), scene.file("client.py", include_str!("client.py")));
    for (timeout, exit, log) in [(&[][..], 1, 0), (&["1"][..], 0, 1)] {
        let command = ["--command-timeout", "15s", "--", "python3", &client];
        let output = crate::support::splitbrain()
            .args(["run", &workload, "--target", "reference", "--results"])
            .arg(scene.results())
            .args(command.iter().chain(timeout))
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(exit), "{output:?}");
        let written =
            crate::scene::text(&crate::support::newest(&scene.results()).join("command.log"));
        assert_eq!(written.matches("timed out").count(), log, "{written}");
    }
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn killing_the_leader_causes_an_election_and_killing_a_follower_none() {
    let scene = Scene::new();
    for (node, exit) in [("primary", 1), ("replica", 0)] {
        let kill = format!("{{ kill: {node}, for: 4s }}");
        let workload = scene.workload(&["healthy: 2s", &kill, "healthy: 3s", "settle: 10s"]);
        let run = crate::shared::decided(
            || run(&scene.results(), &workload, "reference", &["--expect", "elections=0"]),
            |run: &Run| (run.exit == 2).then(|| run.story()),
        );
        assert_eq!((run.exit, &*run.finding("linearizable")), (exit, "valid"), "{}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn cassandra_with_two_datacenters_is_linearizable_only_with_quorum() {
    let scene = Scene::new();
    let install =
        crate::support::splitbrain().args(["targets", "install", "cassandra"]).output().unwrap();
    assert!(install.status.success(), "{install:?}");
    for (control, linearizable, exit) in [(&[][..], "invalid", 1), (&["--control"][..], "valid", 0)]
    {
        let arguments = [&["targets/cassandra/two-datacenters.yaml"][..], control].concat();
        let run = crate::support::run_as(&scene.results(), arguments);
        assert_eq!(
            (run.exit, &*run.finding("linearizable")),
            (exit, linearizable),
            "{}",
            run.story()
        );
    }
}
