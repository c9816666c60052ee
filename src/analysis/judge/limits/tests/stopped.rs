//! Limits under faults that stop nodes, in runs whose outages are known by construction.

use std::ops::Range;

use splitbrain_checkers::availability::{self, Class, Period};
use splitbrain_checkers::history::{Function, MISMATCH, Name, Operation, Outcome, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_faults::FaultRecord;
use splitbrain_store::LeaderSample;

use super::super::Held::{self, Invalid, Unknown, Valid};
use super::{judged, overloaded};
use crate::cluster::windows::{is_silenced, windows};
use crate::run_data::RunData;
use crate::synthetic::{self, scenery};

pub const NODES: [&str; 3] = ["n1", "n2", "n3"];
/// Each node gets a read and a write at this interval. All times are in milliseconds.
pub const STEP: u64 = 20;
pub const END: u64 = 30_000;

pub fn at(time: u64) -> Time {
    Time(time * 1_000_000)
}

/// A fault, or `isolate`, on one node.
pub type Fault = (&'static str, &'static str, Range<u64>);

/// `leader` gives the leader at a time, and `is_down` whether an operation fails.
pub fn run(
    faults: &[Fault],
    leader: impl Fn(u64) -> &'static str,
    is_down: impl Fn(&str, Class, u64) -> bool,
) -> RunData {
    let mut run = synthetic::Invented { nodes: 3, rate: 2.0, seconds: 28, stale: false }.run();
    let (nodes, template) = (NODES.map(Name::from), run.history.operations[0].clone());
    (run.history.operations, run.history.end, run.cluster.partitions) =
        (Vec::new(), at(END), Vec::new());
    for time in (0..END).step_by(STEP as usize) {
        for node in &nodes {
            for (f, class) in [(Function::Read, Class::Read), (Function::Cas, Class::Write)] {
                let fails = is_down(node, class, time);
                run.history.operations.push(Operation {
                    index: run.history.operations.len() as u64,
                    node: Some(node.clone()),
                    f,
                    invoke: at(time),
                    complete: Some(at(time + 1)),
                    outcome: if fails { Outcome::Fail } else { Outcome::Ok },
                    error: fails.then(|| "refused".into()),
                    ..template.clone()
                });
            }
            if time % 200 == 0 {
                let leader = Some(node.clone()).filter(|node| **node == *leader(time));
                let (asked, responded, node) = (at(time), at(time + 1), Some(node.clone()));
                run.cluster.samples.push(LeaderSample { asked, responded, node, leader });
            }
        }
    }
    for (kind, node, Range { start, end }) in faults {
        let (began, healed, name) = (at(*start), at(*end), format!("{kind} {node}"));
        if *kind == "isolate" {
            let index = NODES.iter().position(|it| it == node).unwrap();
            let mut partition = scenery::partition(&name, &nodes, index, began.0..healed.0);
            partition.began = began;
            run.cluster.partitions.push(partition);
        } else {
            run.cluster.faults.push(FaultRecord {
                fault: kind.to_string(),
                name,
                options: Default::default(),
                nodes: vec![(*node).into()],
                commanded: began,
                began,
                heal_commanded: healed,
                healed,
                one_way: None,
                one_way_at_most: None,
                ..crate::synthetic::cost::slow(0, 5)
            });
        }
    }
    rated(run)
}

/// Derives the windows and the availability, as the analysis does.
fn rated(mut run: RunData) -> RunData {
    let nodes = NODES.map(Name::from);
    run.cluster.windows = windows(&run.cluster.partitions, &run.cluster.faults, &nodes);
    let mut found =
        availability::check(&run.history, &run.cluster.windows, &nodes, &Default::default()).0;
    found.rows.retain(|row| match row.period {
        Period::Cut { partition } => {
            !is_silenced(&run.cluster.faults, &run.cluster.windows[partition], &row.node)
        }
        _ => true,
    });
    RunData { availability: found, ..run }
}

/// n1 leads, and is hit from 5 to 13 s. It serves again at 14 s, and the others accept writes from `back` on.
fn failover(kind: &'static str, back: u64) -> RunData {
    let is_down = |node: &str, class, time| match node {
        "n1" => (5_000..14_000).contains(&time),
        _ => class == Class::Write && (5_000..back).contains(&time),
    };
    run(&[(kind, "n1", 5_000..13_000)], |time| if time < back { "n1" } else { "n2" }, is_down)
}

#[track_caller]
fn assert_results(run: &RunData, cases: &[(&str, Held)]) {
    for (limit, expected) in cases {
        let (held, measured) = judged(limit, run);
        assert_eq!(held, *expected, "{limit}: {measured}");
    }
}

#[test]
fn failover_measures_every_fault_of_the_leader() {
    for kind in ["kill", "pause", "stop", "power-cut", "isolate"] {
        let cases =
            [("failover<2s", Valid), ("failover<1s", Invalid), ("failover(reads)<1s", Valid)];
        assert_results(&failover(kind, 6_800), &cases);
        // Only the return of the old leader ends this outage.
        assert_results(
            &failover(kind, 14_000),
            &[("failover<5s", Invalid), ("failover<1min", Unknown)],
        );
    }
}

#[test]
fn the_final_reads_of_a_workload_that_only_writes_are_no_part_of_the_failover() {
    let (mut run, settle) = (failover("isolate", 6_800), at(END - 1_000));
    run.history.operations.retain(|it| (it.f == Function::Read) == (it.invoke >= settle));
    run.history.nemesis.push(synthetic::mark("settle", settle));
    let cases = [("failover<2s", Valid), ("failover<1s", Invalid), ("failover(reads)<1s", Unknown)];
    assert_results(&rated(run), &cases);
}

#[test]
fn failover_includes_the_shutdown_and_follows_a_restart() {
    let mut slow = failover("stop", 9_000);
    slow.cluster.faults[0].began = at(8_500);
    assert_results(&rated(slow), &[("failover<3900ms", Invalid), ("failover<4100ms", Valid)]);
    let mut restart = failover("restart", 6_800);
    (restart.cluster.faults[0].began, restart.cluster.faults[0].heal_commanded) =
        (at(5_300), at(5_300));
    assert_results(&rated(restart), &[("failover<1700ms", Invalid), ("failover<1900ms", Valid)]);
}

#[test]
fn a_late_brief_outage_is_no_part_of_the_failover_after_a_restart() {
    for (back, met, exceeded) in
        [(6_800, "failover<2s", "failover<1s"), (5_000, "failover<100ms", "writes-back<9s")]
    {
        let is_down =
            |_: &str, _, time| (5_000..back).contains(&time) || (20_000..20_300).contains(&time);
        let leader = |time| if time < 6_800 { "n1" } else { "n2" };
        let run = run(&[("restart", "n1", 5_000..5_020)], leader, is_down);
        assert_results(&run, &[(met, Valid), (exceeded, Invalid)]);
    }
}

#[test]
fn a_late_stall_counts_from_its_own_start() {
    let faults = [("isolate", "n3", 2_000..14_000), ("isolate", "n1", 16_000..29_000)];
    let with_stall = |nodes: &'static [&'static str], stall: Range<u64>| {
        let is_down = move |node: &str, _, time| {
            nodes.contains(&node) && stall.contains(&time) || (16_000..17_000).contains(&time)
        };
        run(&faults, |time| if time < 17_000 { "n1" } else { "n2" }, is_down)
    };
    for (run, exceeded, met) in [
        // The follower's partition is no failover while the majority serves.
        (with_stall(&["n2"], 3_000..13_000), "failover<900ms", "failover<1100ms"),
        (with_stall(&NODES, 12_000..12_500), "failover<900ms", "failover<1100ms"),
        (with_stall(&NODES, 10_000..13_000), "failover<2900ms", "failover<3100ms"),
        (with_stall(&NODES, 3_000..6_000), "failover<3900ms", "failover<4100ms"),
        (with_stall(&NODES, 24_000..27_000), "failover<2900ms", "failover<3100ms"),
        // A relapse belongs to the failover.
        (with_stall(&NODES, 18_000..19_000), "failover<2900ms", "failover<3100ms"),
    ] {
        assert_results(&run, &[(exceeded, Invalid), (met, Valid)]);
    }
}

#[test]
fn a_new_leader_in_the_fault_of_a_follower_is_a_failover() {
    let is_down = |node: &str, _, time| node == "n2" && (5_000..7_000).contains(&time);
    let leader = |time| if time < 7_000 { "n1" } else { "n2" };
    let run = run(&[("isolate", "n3", 5_000..13_000)], leader, is_down);
    assert_results(&run, &[("failover<1s", Invalid), ("failover<3s", Valid)]);
}

#[test]
fn failover_is_unknown_if_only_a_follower_was_stopped() {
    let is_down = |node: &str, _, time| node == "n2" && (5_000..14_000).contains(&time);
    let mut run = run(&[("kill", "n2", 5_000..13_000)], |_| "n1", is_down);
    assert_results(&run, &[("failover<1s", Unknown)]);
    // A store without a leader has none to spare.
    run.cluster.samples.clear();
    assert_results(&run, &[("failover<1s", Valid)]);
    run.plan.decisions.expects_leader = true;
    assert_results(&run, &[("failover<1s", Unknown)]);
}

#[test]
fn a_partition_must_isolate_the_leader_or_each_node_for_a_failover() {
    let faults = [
        ("isolate", "n2", 3_000..7_000),
        ("isolate", "n3", 10_000..14_000),
        ("isolate", "n1", 17_000..21_000),
    ];
    assert_results(&run(&faults[..2], |_| "n1", |_, _, _| false), &[("failover<1s", Unknown)]);
    let mut each = run(&faults, |_| "", |_, _, _| false);
    each.plan.decisions.expects_leader = true;
    assert_results(&each, &[("failover<1s", Valid)]);
}

#[test]
fn a_time_without_requests_neither_meets_nor_violates_a_limit() {
    let mut run = failover("kill", 6_800);
    let is_idle = |it: &Operation| {
        [at(6_000)..at(8_000), at(13_000)..at(16_000)].iter().any(|idle| idle.contains(&it.invoke))
    };
    run.history.operations.retain(|it| !is_idle(it));
    let cases = [
        ("outage(n2)<900ms", Invalid),
        ("outage(n2)<2s", Unknown),
        ("failover<2s", Unknown),
        ("writes-back(n2)<1s", Unknown),
        ("outage(n2)<4s", Valid),
    ];
    assert_results(&rated(run), &cases);
}

#[test]
fn a_limit_covers_a_role_or_the_untouched_nodes() {
    let mut run = failover("kill", 6_800);
    let cases = [
        ("outage<5s", Invalid),
        ("outage(leader)<5s", Invalid),
        ("outage(untouched)<2s", Valid),
        ("outage(untouched)<1s", Invalid),
        ("outage(majority)<2s", Valid),
        ("outage(followers,reads)<1ms", Valid),
        ("outages(untouched)=1", Valid),
        ("uptime(followers,reads)=100%", Valid),
        ("uptime(leader,reads)=100%", Invalid),
        ("writes-back(untouched)<100ms", Valid),
        ("writes-back(majority)<100ms", Invalid),
        ("errors(untouched,reads)=0%", Valid),
        ("errors(untouched,writes)<=6%", Valid),
        ("errors(untouched,writes)<6%", Invalid),
        ("p99(followers,whole-run)<10ms", Valid),
        ("mttr<2s", Valid),
        ("mttr<1700ms", Invalid),
    ];
    assert_results(&run, &cases);
    run.cluster.samples.clear();
    assert_results(&run, &[("outage(followers)<1min", Unknown), ("outage(untouched)<2s", Valid)]);
    run.cluster.faults[0].nodes = NODES.map(Name::from).to_vec();
    let all = [
        "outage(untouched)<1min",
        "outages(untouched)<9",
        "mttr(untouched)<1min",
        "errors(untouched)<99%",
    ];
    assert_results(&rated(run), &all.map(|limit| (limit, Unknown)));
}

#[test]
fn a_majority_that_never_fails_over_has_an_outage() {
    for kind in ["kill", "isolate"] {
        let cases =
            [("outage(untouched)<5s", Invalid), ("outage<5s", Invalid), ("mttr<5s", Invalid)];
        assert_results(&failover(kind, 13_000), &cases);
    }
    assert_results(&failover("isolate", 6_800), &[("outage<2s", Valid), ("mttr<2s", Valid)]);
}

#[test]
fn a_partition_without_sides_excuses_no_outage_of_the_whole_cluster() {
    let blocking = |links: &[(&str, &str)], down: &[&str]| {
        let is_down = |node: &str, _, time| down.contains(&node) && (5_000..13_000).contains(&time);
        let mut run = run(&[("isolate", "n1", 5_000..13_000)], |_| "n1", is_down);
        let link = |&(from, to): &(&str, &str)| Link { from: from.into(), to: to.into() };
        run.cluster.partitions[0].cut = links.iter().map(link).collect();
        run.cluster.partitions[0].components = vec![NODES.map(Name::from).to_vec()];
        rated(run)
    };
    let (bridge, ring) = ([("n1", "n3"), ("n3", "n1")], [("n1", "n2"), ("n2", "n3"), ("n3", "n1")]);
    assert_results(&blocking(&bridge, &["n3"]), &[("outage<5s", Valid)]);
    for links in [&bridge[..], &ring[..]] {
        assert_results(&blocking(links, &NODES), &[("outage<5s", Invalid), ("mttr<5s", Invalid)]);
    }
}

#[test]
fn a_partition_of_one_port_has_a_minority() {
    let cases = [("failover<2s", Valid), ("failover<1s", Invalid), ("outage(majority)<2s", Valid)];
    assert_results(&failover("partition", 6_800), &cases);
}

#[test]
fn a_ring_on_one_port_excuses_no_outage() {
    let mut run = failover("partition", 13_000);
    run.cluster.faults[0].nodes = NODES.map(Name::from).to_vec();
    assert_results(&rated(run), &[("outage<5s", Invalid), ("mttr<5s", Invalid)]);
}

#[test]
fn an_outage_that_the_next_fault_hides_is_a_lower_bound() {
    let is_down = |node: &str, _, time| node == "n2" && (8_000..20_000).contains(&time);
    let run =
        run(&[("kill", "n1", 5_000..7_000), ("kill", "n2", 12_000..19_000)], |_| "n3", is_down);
    let cases = [
        ("outage(untouched)<5s", Unknown),
        ("outage(untouched)<3s", Invalid),
        ("mttr<1min", Unknown),
    ];
    assert_results(&run, &cases);
}

#[test]
fn the_leader_at_the_end_needs_one_claim_and_every_response() {
    let run = failover("kill", 6_800);
    let cases = [
        ("leader=n2", Valid),
        ("leader=n1|n2", Valid),
        ("leader=n1", Invalid),
        ("leader!=n1", Valid),
        ("leader!=n3|n2", Invalid),
        ("leader=initial", Invalid),
        ("leader!=initial", Valid),
    ];
    assert_results(&run, &cases);
    assert_results(
        &overloaded(run.clone(), 4, 8, 900),
        &[("leader=n1", Unknown), ("leader=n2", Valid)],
    );
    let changes: [fn(&mut RunData); 5] = [
        |run| run.cluster.samples.last_mut().unwrap().leader = Some("n3".into()),
        |run| run.cluster.samples.last_mut().unwrap().asked = at(END - 1_200),
        |run| run.cluster.samples.retain(|it| it.asked < at(20_000)),
        |run| run.cluster.samples.iter_mut().for_each(|it| it.leader = None),
        |run| run.incomplete = Some("the run was killed".into()),
    ];
    for change in changes {
        let mut run = run.clone();
        change(&mut run);
        assert_results(&run, &[("leader=n2", Unknown), ("leader!=n1", Unknown)]);
    }
}

#[test]
fn conflicts_are_a_share_of_the_writes_that_were_decided() {
    let with = |f: &str, error: &'static str| {
        let mut run = run(&[], |_| "n1", |_, _, time| time >= END / 2);
        let writes = run.history.operations.iter_mut().filter(|it| it.f == Function::Cas);
        for (number, write) in writes.filter(|it| it.outcome == Outcome::Ok).enumerate() {
            write.f = Function::from_name(f);
            if number % 10 == 0 {
                (write.outcome, write.error) = (Outcome::Fail, Some(error.into()));
            }
        }
        run
    };
    let aborted = "conflict: could not serialize";
    for (f, error) in
        [("cas", MISMATCH), ("txn", MISMATCH), ("txn", aborted), ("transaction", aborted)]
    {
        let run = with(f, error);
        assert_results(&run, &[("conflicts<=10%", Valid), ("conflicts<10%", Invalid)]);
    }
    assert_results(&with("transaction", MISMATCH), &[("conflicts=0%", Valid)]);
    let transfers = with("transfer", MISMATCH);
    assert_results(&transfers, &[("conflicts<=10%", Valid), ("conflicts<10%", Unknown)]);
    let mut plain = with("write", "refused");
    plain.history.operations.retain(|it| it.f != Function::Cas);
    assert_results(&plain, &[("conflicts<10%", Unknown)]);
    assert_results(
        &run(&[], |_| "n1", |_, _, time| time > 5 * STEP - 1),
        &[("conflicts<10%", Unknown)],
    );
}

/// These nodes are paused from 5 to 13 s, and their requests time out. The others serve, or do not.
fn paused(nodes: &[&str], others_serve: bool) -> RunData {
    let is_down = |node: &str, _, time| {
        (5_000..13_000).contains(&time) && (nodes.contains(&node) || !others_serve)
    };
    let mut run = run(&[("pause", "n1", 5_000..13_000)], |_| "n3", is_down);
    run.cluster.faults[0].nodes = nodes.iter().map(|&node| node.into()).collect();
    let timeout = run.plan.workload.timeout;
    let failed = run.history.operations.iter_mut().filter(|it| it.outcome == Outcome::Fail);
    for operation in failed.filter(|it| nodes.contains(&it.node.as_deref().unwrap())) {
        (operation.complete, operation.error) =
            (Some(operation.invoke + timeout), Some("timed out".into()));
    }
    rated(run)
}

#[test]
fn the_time_in_which_no_node_serves_counts() {
    let cases = [
        ("errors<26%", Invalid),
        ("errors<27%", Valid),
        ("errors(n1)<26%", Invalid),
        ("uptime(n1)>75%", Invalid),
        ("uptime>70%", Valid),
        ("p95(whole-run)<200ms", Invalid),
        ("errors(n1,without-stopped)<1%", Valid),
        ("uptime(n1,without-stopped)>95%", Valid),
        ("p95(whole-run,without-stopped)<200ms", Valid),
    ];
    assert_results(&paused(&NODES, true), &cases);
    assert_results(&paused(&["n1", "n2"], false), &cases);
    assert_results(&paused(&NODES, true), &[("p50(during-faults)<200ms", Invalid)]);
}

#[test]
fn a_connection_that_timed_out_proves_no_limit_above_its_wait() {
    let mut run = paused(&NODES, true);
    let wait = run.plan.workload.timeout * 4 / 5;
    for operation in run.history.operations.iter_mut().filter(|it| it.outcome == Outcome::Fail) {
        operation.complete = Some(operation.invoke + wait);
        operation.error = Some("unavailable: cannot connect".into());
    }
    assert_results(&rated(run), &[("p95<200ms", Invalid), ("p95<1m", Unknown)]);
}

#[test]
fn a_stopped_node_is_left_out_while_others_serve_and_the_figure_says_so() {
    let run = paused(&["n1"], true);
    for limit in ["errors<1%", "uptime>95%", "p95(whole-run)<200ms", "p50(during-faults)<200ms"] {
        let (held, measured) = judged(limit, &run);
        assert!(held == Valid && measured.contains("; 800 requests to stopped"), "{measured}");
    }
    for limit in
        ["errors(with-stopped)<8%", "uptime(with-stopped)>75%", "p95(whole-run,with-stopped)<200ms"]
    {
        let (held, measured) = judged(limit, &run);
        assert!(held == Invalid && !measured.contains("left out"), "{measured}");
    }
}

#[test]
fn a_latency_without_a_window_covers_the_faults() {
    let run = paused(&NODES, true);
    assert_eq!(
        ["p95<200ms", "p95(before-faults)<200ms"].map(|it| judged(it, &run).0),
        [Invalid, Valid]
    );
}
