//! An alternative spelling plans exactly as the form that releases accept, and an ambiguous one is rejected.

use super::super::built_in;
use super::plan;
use crate::spec::WorkloadSpec;

const PARTITION: &str = "{ partition: { isolate: n1 }, for: 9s }";

fn file(phases: &str, fields: &str) -> String {
    format!(
        "type: register\nphases: [{{ healthy: 1s }}, {phases}, {{ healthy: 1s }}, {{ settle: 5s }}]\n{fields}"
    )
}

fn with_fault(fault: &str) -> String {
    file(&format!("{{ {fault}, for: 9s }}"), "")
}

fn planned(text: &str, target: &str) -> WorkloadSpec {
    plan(text, target, &[]).unwrap_or_else(|errors| panic!("{errors}")).workload
}

/// Each line is `WRITTEN => MEANT`, or `WRITTEN !! a part of the error`.
fn check(cases: &str, file: impl Fn(&str) -> String) {
    for case in cases.lines().map(str::trim) {
        if let Some((written, meant)) = case.split_once(" => ") {
            assert_eq!(planned(&file(written), "etcd"), planned(&file(meant), "etcd"), "{case}");
            continue;
        }
        let (written, error) = case.split_once(" !! ").unwrap();
        let errors = plan(&file(written), "etcd", &[]).expect_err(case);
        assert!(errors.iter().any(|it| it.message.contains(error)), "{case}\n{errors}");
    }
}

#[test]
fn faults() {
    let cases = "kill: leader => kill: primary
        crash: random => kill: one
        pause: followers => pause: replicas
        power_cut: { target: [leader, follower] } => power-cut: [primary, replica]
        kill: n1, when: { log: leader, node: leader } => kill: n1, when: { log: leader, node: primary }
        kill: n1, restart: true, name: first => kill: n1
        isolate: follower => partition: { isolate: replica }
        partition: leader => partition: { isolate: primary }
        partition: halves => partition: { halves: random }
        partition: { isolate: minority } => partition: minority
        partition: [[n1], [n2, n3]] => partition: { groups: [[n1], [n2, n3]] }
        partition: { halves: [[n1], [n2, n3]] } => partition: { groups: [[n1], [n2, n3]] }
        partition: { isolate: [n1, n3] } => partition: { groups: [[n1, n3], [n2]] }
        partition: { isolate: n1, n3 } => partition: { groups: [[n1, n3], [n2]] }
        partition: { from: leader, to: followers } => partition: { one-way: { from: primary, to: replicas } }
        link: { from: n1, to: n2, latency: 1s } => link: { node: n1, to: n2, delay: 1s }
        link: { from: n1, loss: 1% }, from: 1s => link: { node: n1, one-way: true, loss: 1% }, from: 1s
        link: { to: leader, bandwidth: 1Mbit/s } => link: { to: primary, rate: 1Mbit/s }
        latency: 1s, packet-loss: 5% => link: { delay: 1s, loss: 5% }
        slow: { delay: 1s, between: [leader, followers] } => link: { delay: 1s, between: [primary, [replicas]], node: [primary, replicas] }
        load: { cpu: 50% } => load: { processor: 50% }
        delay: 1s => link: { delay: 1s }
        packet-loss: { rate: 5%, node: n1 } => link: { loss: 5%, node: n1 }
        kill: n1, clock-skew: { node: n2, by: 1s } => faults: [{ kill: n1 }, { clock: { node: n2, jump: 1s } }]
        kill: n1, delay: 1s !! does not support `delay`
        kill: n1, restart: n1 !! cannot have both
        kill: n1, crash: n2 !! duplicate key
        kill: n1, pause: n2, from: 1s !! cannot have both
        partition: { isolate: [n1, n2, n3] } !! not a partition
        link: { from: n1, to: n2, one-way: false, loss: 1% } !! one direction";
    check(cases, with_fault);
}

#[test]
fn phases() {
    let cases = "{ kill: n1, duration: 2s }, heal => { kill: n1, for: 2s }
        { kill: { node: n1, for: 2s } } => { kill: n1, for: 2s }
        { kill: leader }, { wait: 2s }, { restart: leader } => { kill: primary, for: 2s }
        { pause: n1 }, { sleep: 2s }, heal => { pause: n1, for: 2s }
        { sleep: 2s, comment: a }, { heal: 3s } => { healthy: 2s }, { healthy: 3s }
        { repeat: { times: 2, steps: [{ kill: n1, for: 2s }] } } => { kill: n1, for: 2s, repeat: 2 }
        &a { kill: n1, for: 2s }, { <<: *a, kill: n2 } => { kill: n1, for: 2s }, { kill: n2, for: 2s }
        { kill: n1 }, { wait: 2s }, { restart: n2 } !! missing field `for`";
    check(cases, |phases| file(phases, ""));
}

#[test]
fn fields() {
    let cases = "mix: { reads: 80%, writes: 20% } => operations: { read: 80, write: 20 }
        operations: { read: 0.995, write: 0.5% } => operations: { read: 995, write: 5 }
        operations: [read, write] => operations: { read: 1, write: 1 }
        name: a title => nodes: 3
        checker: eventually-consistent => check: [eventual]
        thresholds: { cap: CP, lost: 0, p99: 1s, uptime: 99% } => expect: [CP, lost=0, p99<=1s, uptime>=99%]
        expect: { max_outage: 1s, stale: '< 1%' } => expect: [outage<=1s, stale<1%]
        expect: { convergent: { within: 5s }, linearizable: true } => expect: [agreed<=5s]
        check: [{ available: { majority: { min: 99% } } }] => expect: ['available(majority)>=99%']
        check: [{ latency: { p95: 1s, reads: { p50: 2s } } }] => expect: [p95<=1s, 'p50(reads)<=2s']
        regions: { tokyo: [n1, n3], london: n2 } => network: { regions: [tokyo, london, tokyo] }
        operations: { read: 80%, write: 5 } !! do not add up
        operations: { read: 80%, write: 30% } !! do not add up
        expect: { linearizable: false } !! cannot be `false`
        expect: { p98: 1s } !! unknown metric
        check: [{ linearizable: 99% }] !! takes no bound
        check: [{ available: {} }] !! must be a string
        regions: { tokyo: n1, londn: [n2, n3] } !! no region `londn`
        regions: { tokyo: n1, london: n2 } !! n3 is in no region
        regions: { a: [n1, n2], b: n2 } !! twice
        regions: { a: n4 } !! unknown node
        regions: { leader: n1 } !! already selects
        nodes: 50 !! not in the range";
    check(cases, |fields| file(PARTITION, fields));
    check("check: [{ available: 99% }] => expect: [uptime>=99%]", |it| with_fault("kill: n1") + it);
    let cases = "check: linearizable, expect: durable => check: [linearizable, durable]";
    check(cases, |it| file(PARTITION, &it.replace(", expect", "\nexpect")));
}

#[test]
fn a_region_stands_for_its_nodes() {
    let cases = "kill: us => kill: [n1, n3]
        partition: { isolate: us } => partition: { groups: [[n1, n3], [n2]] }
        partition: { between: [us, eu] } => partition: { between: [[n1, n3], [n2]] }
        link: { from: eu, to: us, loss: 1% } => link: { node: n2, to: [n1, n3], loss: 1% }";
    for regions in [
        "regions: { us: [n1, n3], eu: n2 }",
        "network: { regions: [us, eu], distances: { us: { eu: 9ms } } }",
    ] {
        check(cases, |fault| with_fault(fault) + regions);
    }
}

#[test]
fn a_service_wins_over_a_selector_except_with_adapt() {
    let target = "driver: etcd\nservice: [leader, random, eu]\nservices:\n  leader: { start: a }\n  random: { start: a }\n  eu: { start: a }\n";
    let nodes = plan(&with_fault("kill: n1"), target, &[]).unwrap().target.nodes.topology();
    let killing = |word: &str| {
        planned(&(with_fault(&format!("kill: {word}")) + "regions: { eu: [n1, n2] }"), target)
    };
    for service in ["leader", "random", "eu"] {
        assert_eq!(killing(service), killing(&nodes.lookup(service)[0]));
    }
    assert_eq!(killing("follower"), killing("replica"));
    let released = built_in("kill").replace("kill: leader", "kill: primary");
    assert_ne!(released, built_in("kill"));
    assert_eq!(planned(built_in("kill"), target), planned(&released, target));
}

#[test]
fn nodes_sets_or_requires_the_size_of_the_cluster() {
    let size = |target, set: &[&str]| {
        plan(&file(PARTITION, "nodes: 5"), target, set).ok().map(|it| it.target.nodes.all().len())
    };
    assert_eq!(size("etcd", &[]), Some(5));
    assert_eq!(size("reference", &["n=7"]), Some(7));
    assert_eq!(size("driver: etcd\nnodes: 5\nstart: a", &[]), Some(5));
    assert_eq!(size("driver: etcd\nnodes: 3\nstart: a", &[]), None);
}
