//! An alternative spelling plans exactly as the form that releases accept, and an ambiguous one is rejected.

use splitbrain_spec::{TargetRef, WorkloadSpec};

use super::super::built_in;
use super::plan;
use crate::tests::outlook;
use crate::{Kind, schema, violations};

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
    let schema = schema(Kind::Workload, &[]);
    for case in cases.lines().map(str::trim) {
        if let Some((written, meant)) = case.split_once(" => ") {
            assert_eq!(planned(&file(written), "etcd"), planned(&file(meant), "etcd"), "{case}");
            // YAML reads `isolate: n1, n3` as a map with the key `n3`.
            if !written.contains("n1, n3 }") {
                assert_eq!(violations(&schema, &file(written)), [""; 0], "{case}");
            }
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
        cpu: 90% => load: { processor: 90% }
        load: { cpu: 50% } => load: { processor: 50% }
        delay: 1s => link: { delay: 1s }
        packet-loss: { rate: 5%, node: n1 } => link: { loss: 5%, node: n1 }
        kill: n1, clock-skew: { node: n2, by: 1s } => faults: [{ kill: n1 }, { clock: { node: n2, jump: 1s } }]
        disk-full: leader => disk: { node: primary, full: true }
        slow-disk: { node: n1, delay: 1s } => disk: { node: n1, slow: 1s }
        remove-node: n3 => member: { remove: n3 }
        cpu: { node: n1, percent: 50% } => load: { node: n1, processor: 50% }
        link: { from: n1, to: all, loss: 1% } => link: { node: n1, one-way: true, loss: 1% }
        partition: { from: n2, to: all } => partition: { one-way: { from: n2, to: [n1, n3] } }
        partition: { from: all, to: leader } => partition: { one-way: { from: replicas, to: primary } }
        partition: { isolate: [leader, follower] } => partition: { groups: [[primary, replica], [replicas]] }
        partition: { isolate: followers } => partition: { groups: [[replicas], [primary]] }
        partition: followers => partition: { isolate: followers }
        partition: bridge => partition: { bridge: random }
        faults: [{ kill: n1, after: 2s, for: 3s }] => faults: [{ kill: n1, from: 2s, for: 3s }]
        faults: [{ kill: n1, after: 2s }] !! unknown field `after`
        partition: { isolate: [leader, n2] } !! twice
        cpu: { limit: 10% } !! unknown field `limit`
        bandwidth: 1MBps !! not a valid rate
        kill: 2 !! a node or a number of nodes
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
        { random: [kill, pause], for: 1m } => { random: { faults: [kill, pause] }, for: 1m }
        &a { kill: n1, for: 2s }, { <<: *a, kill: n2 } => { kill: n1, for: 2s }, { kill: n2, for: 2s }
        { kill: n1 }, { wait: 2s }, { restart: n2 } !! missing field `for`";
    check(cases, |phases| file(phases, ""));
}

#[test]
fn fields() {
    let cases = "mix: { reads: 80%, writes: 20% } => operations: { read: 80, write: 20 }
        operations: { read: 0.995, write: 0.5% } => operations: { read: 995, write: 5 }
        operations: [read, write] => operations: { read: 1, write: 1 }
        x-anchors: &a { for: 2s } => nodes: 3
        name: a title => nodes: 3
        checker: eventually-consistent => check: [eventual]
        thresholds: { cap: mixed, lost: 0, p99: 1s, uptime: 99% } => expect: [mixed, lost=0, p99<=1s, uptime>=99%]
        expect: { max_outage: 1s, stale: '< 1%' } => expect: [outage<=1s, stale<1%]
        expect: { convergent: { within: 5s }, linearizable: true } => expect: [agreed<=5s]
        check: [{ available: { majority: { min: 99% } } }] => expect: ['available(majority)>=99%']
        check: [{ latency: { p95: 1s, reads: { p50: 2s } } }] => expect: [p95<=1s, 'p50(reads)<=2s']
        regions: { tokyo: [n1, n3], london: n2 } => network: { regions: [tokyo, london, tokyo] }
        expect: [recovery<5s, lost_writes = 0] => expect: [reads-back<5s, writes-back<5s, lost=0]
        expect: [staleness<2s, staleness<1%, availability>9%] => expect: [stale-by<2s, stale<1%, available>9%]
        expect: [error_rate<1%, primary!=n1] => expect: [errors<1%, leader!=n1]
        expect: { leader: n1, mttr: 3s, outages: 0 } => expect: [leader=n1, mttr<=3s, outages=0]
        expect: [lost<1s, lost<500] => expect: [loss-window<1s, lost<500]
        expect: { rpo: 2s } => expect: [loss-window<=2s]
        expect: [leader_changes<3] => expect: [elections<3]
        expect: [lost!=0] !! unknown metric
        seed: many !! whole number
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

#[test]
fn isolation_is_checked_and_set() {
    let text = file(PARTITION, "isolation: repeatable-read").replace("register", "list-append");
    let explicit = text.replace("isolation: repeatable-read", "check: repeatable-read");
    let check = planned(&explicit, "postgres").checks[0];
    assert!(planned(&text, "postgres").checks.contains(&check));
    let level = |set| plan(&text, "postgres", set).unwrap().target.settings["isolation"].clone();
    assert_eq!(level(&[]), "repeatable-read");
    assert_eq!(level(&["isolation=serializable"]), "serializable");
    plan(&file(PARTITION, "isolation: serializable"), "etcd", &[]).expect_err("it has no effect");
}

#[test]
fn the_replacement_in_a_hint_plans() {
    let follow = |written: &str, start: &str, target: &str, file: &dyn Fn(&str) -> String| {
        let (_, hint) = super::only(plan(&file(written), target, &[]));
        planned(&file(hint.split('`').find(|it| it.starts_with(start)).expect(&hint)), target);
    };
    let field = |it: &str| file(PARTITION, it);
    follow("lease: 2s", "set: { lease", "etcd", &field);
    follow("nodes: 2", "nodes: ", "redis", &field);
    for check in ["check: [snapshot-isolation]", "check: [{ isolation: serializable }]"] {
        follow(check, "check: ", "etcd", &|it| field(it).replace("register", "bank"));
    }
    follow("{ kill: n1, for: 9s, phases: [] }", "{ faults", "etcd", &|it| file(it, ""));
    follow("[follower, follower]", "minority", "etcd", &|it| with_fault(&format!("kill: {it}")));
}

#[test]
fn a_likely_misreading_is_noted() {
    let bridge = "{ partition: bridge, for: 9s }";
    let of_leader = "{ partition: { isolate: leader }, for: 9s }";
    for (misread, clear, note) in [
        (with_fault("kill: n1, after: 5s"), with_fault("kill: n1, from: 5s"), "`from: 5s`"),
        (file(bridge, "expect: CP"), file(of_leader, "expect: CP"), "it expects `CP`"),
    ] {
        let is_noted = |text| outlook(&plan(text, "etcd", &[]).unwrap()).concat().contains(note);
        assert!(is_noted(&misread) && !is_noted(&clear), "{note}");
    }
}

#[test]
fn a_target_may_be_named_with_its_topology() {
    for (alias, name) in [("redis-cluster", "redis"), ("valkey-cluster@8.1", "valkey@8.1")] {
        assert_eq!(TargetRef::from(alias).named(), name);
    }
}

#[test]
fn no_duplicates_is_what_the_check_of_a_log_requires() {
    let log = |fields: &str| file(PARTITION, fields).replace("register", "log");
    for fields in ["expect: [duplicates=0]", "expect: { duplicates: 0 }"] {
        let workload = planned(&log(fields), "reference");
        assert!(
            workload.expect.is_empty() && workload.checks.iter().any(|it| it.as_str() == "log")
        );
        assert!(plan(&file(PARTITION, fields), "reference", &[]).is_err());
    }
    assert!(plan(&log("expect: [duplicates<5]"), "reference", &[]).is_err());
}

#[test]
fn zero_needs_no_unit() {
    planned(&file(PARTITION, "expect: [stale=0, errors=0, outage<=0]"), "etcd");
}

#[test]
fn a_workload_that_only_writes_is_checked_by_its_final_reads() {
    let checks = planned(&file(PARTITION, "operations: [write]"), "etcd").checks;
    assert_eq!(Vec::from_iter(checks.iter().map(|it| it.as_str())), ["convergent", "durable"]);
}

#[test]
fn a_setting_may_have_the_spelling_of_its_vendor() {
    let settings =
        |set: &[&str]| plan(&file(PARTITION, ""), "mongodb", set).unwrap().target.settings;
    assert_eq!(
        settings(&["w=1", "readConcern=majority"]),
        settings(&["write-concern=1", "read-concern=majority"])
    );
}
