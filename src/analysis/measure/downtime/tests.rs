//! Downtime in runs whose outages are known by construction. All times are in milliseconds.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::availability;
use splitbrain_checkers::history::Function;

use super::*;
use crate::judge::limits::{Held, judge};
use crate::synthetic;

const NODES: [&str; 3] = ["n1", "n2", "n3"];
const END: u64 = 30_000;
const KEYS: u64 = 7;
/// The faults of every run.
const FAULTS: [Range<u64>; 2] = [5_000..12_000, 17_000..24_000];

#[derive(Clone, Copy, PartialEq)]
enum Reply {
    /// After this time.
    Served(u64),
    Refused,
    TimedOut,
    NotSent,
}

const OK: Reply = Reply::Served(2);

fn at(time: u64) -> Time {
    Time(time * 1_000_000)
}

/// Each node gets a write at this `interval`. `reply` has the node, the key and the time.
fn run(interval: u64, mut reply: impl FnMut(&str, u64, u64) -> Reply) -> RunData {
    let mut run = synthetic::Invented { nodes: 3, rate: 2.0, seconds: 28, stale: false }.run();
    let template = run.history.operations[0].clone();
    (run.history.operations, run.history.end) = (Vec::new(), at(END));
    run.history.nemesis.clear();
    for (number, time) in (0..).zip((0..END).step_by(interval as usize)) {
        for (offset, node) in (0..).zip(NODES) {
            let (key, time) = ((number + offset) % KEYS, time + offset * interval / 3);
            let (outcome, error, latency) = match reply(node, key, time) {
                Reply::Served(latency) => (Outcome::Ok, None, latency),
                Reply::Refused => (Outcome::Fail, Some("refused".into()), 1),
                Reply::TimedOut => (Outcome::Info, Some("timed out".into()), 1_000),
                Reply::NotSent => continue,
            };
            run.history.operations.push(Operation {
                index: run.history.operations.len() as u64,
                node: Some(node.into()),
                f: Function::Write,
                key: Some(format!("k{key}").into()),
                intended: None,
                invoke: at(time),
                complete: Some(at(time + latency)),
                outcome,
                error,
                ..template.clone()
            });
        }
    }
    run.cluster.windows =
        FAULTS.map(|it| synthetic::fault_window(at(it.start).0, at(it.end).0)).into();
    run.cluster.partitions = run.cluster.windows.clone();
    run.cluster.claims.clear();
    let nodes = NODES.map(Name::from);
    run.availability =
        availability::check(&run.history, &run.cluster.windows, &nodes, &Default::default()).0;
    run
}

/// Of the worst fault.
fn worst(run: &RunData, estimate: Estimate) -> u64 {
    let all = run.downtimes(estimate);
    all.values().map(Downtime::total).max().unwrap().as_millis() as u64
}

#[track_caller]
fn assert_down(run: &RunData, expected: u64) {
    let measured = worst(run, Estimate::Measured);
    assert!(measured.abs_diff(expected) <= expected / 10, "{measured} instead of {expected}");
}

fn held(limit: &str, run: &RunData) -> Held {
    judge(&limit.parse().unwrap(), run).result
}

fn refused_if(condition: bool) -> Reply {
    if condition { Reply::Refused } else { OK }
}

/// The time between two acknowledgements in which writes were sent, summed per fault.
fn naive_count(run: &RunData) -> [u64; 2] {
    let millis = |time: Time| time.0 / 1_000_000;
    let acknowledged = run.history.operations.iter().filter(|it| it.outcome == Outcome::Ok);
    let mut times = Vec::from_iter(acknowledged.map(|it| millis(it.complete.unwrap())));
    times.sort_unstable();
    let mut sums = [0; 2];
    for pair in times.windows(2).filter(|pair| pair[1] - pair[0] > 500) {
        let sent = run.history.operations.iter().map(|it| millis(it.invoke));
        if sent.filter(|it| (pair[0]..pair[1]).contains(it)).count() > NODES.len() {
            sums[usize::from(pair[1] > FAULTS[1].start)] += pair[1] - pair[0];
        }
    }
    sums
}

#[test]
fn the_downtime_agrees_with_a_naive_count() {
    let mut with_downtime = 0;
    for seed in 0..crate::tier::size(30, 300) {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let interval = *[30, 60, 120].choose(random).unwrap();
        let failure = *[Reply::Refused, Reply::TimedOut].choose(random).unwrap();
        // In each second of a fault, any nodes may fail. In its last ones, the clients may send nothing.
        let mut draw = |probability: f64| -> Vec<bool> {
            (0..END / 1_000).map(|_| random.random_bool(probability)).collect()
        };
        let (all, own) = (draw(0.4), NODES.map(|_| draw(0.4)));
        let (is_idle, has_follower) = (draw(0.5)[0], draw(0.5)[0]);
        let run = run(interval, |node, _, time| {
            let second = (time / 1_000) as usize;
            let own = &own[NODES.iter().position(|it| *it == node).unwrap()];
            match FAULTS.iter().any(|it| it.contains(&time)) {
                _ if is_idle && (13_000..16_000).contains(&time) => Reply::NotSent,
                _ if has_follower && node == "n3" => Reply::Refused,
                true if all[second] || own[second] => failure,
                _ => OK,
            }
        });
        let [least, measured, most] =
            [Estimate::Shortest, Estimate::Measured, Estimate::Longest].map(|it| run.downtimes(it));
        for (fault, counted) in naive_count(&run).into_iter().enumerate() {
            let key = (Some(fault), Class::Write);
            let total = |all: &Downtimes| all[&key].total().as_millis() as u64;
            // Each outage may start up to one request per node later than the last acknowledgement.
            let resolution = interval * 2 * measured[&key].outages.len().max(1) as u64;
            let found = [least, measured, most].map(total);
            let context = format!("seed {seed}, fault {fault}: {found:?}, counted {counted}");
            assert!(found[1].abs_diff(counted) <= resolution, "{context}");
            assert!(found[0] <= counted && counted <= found[2] + resolution, "{context}");
            with_downtime += usize::from(counted > 0);
        }
    }
    assert!(with_downtime >= 20, "{with_downtime}");
}

#[test]
fn a_limit_holds_only_above_the_downtime() {
    let run = run(30, |_, _, time| refused_if((6_000..9_000).contains(&time)));
    assert_eq!(held("downtime<2900ms", &run), Held::Invalid);
    assert_eq!(held("downtime(writes)<3200ms", &run), Held::Valid);
    assert_eq!(held("downtime(reads)<1min", &run), Held::Unknown);
}

#[test]
fn one_node_that_accepts_writes_is_enough() {
    let run = run(30, |node, _, time| refused_if(node != "n1" && FAULTS[0].contains(&time)));
    assert_down(&run, 0);
    assert_eq!(held("downtime=0s", &run), Held::Valid);
}

#[test]
fn a_time_without_writes_is_no_downtime_and_no_pass() {
    let all_idle = run(30, |_, _, time| match time {
        5_000..6_000 => Reply::Refused,
        6_000..12_000 => Reply::NotSent,
        _ => OK,
    });
    assert_down(&all_idle, 1_000);
    let leader_idle = run(30, |node, _, time| match node {
        "n1" if FAULTS[0].contains(&time) => Reply::NotSent,
        _ => refused_if(node != "n1"),
    });
    assert_down(&leader_idle, 0);
    for run in [all_idle, leader_idle] {
        assert_eq!(held("downtime<5s", &run), Held::Unknown);
        assert_eq!(held("downtime<8s", &run), Held::Valid);
    }
}

#[test]
fn final_reads_alone_leave_no_doubt_about_reads() {
    let mut run = run(30, |_, _, _| OK);
    let mut read = run.history.operations[0].clone();
    (read.f, read.invoke, read.complete) = (Function::Read, at(END), Some(at(END)));
    run.history.operations.push(read);
    run.availability.classes.insert(0, Class::Read);
    assert!(run.downtimes(Estimate::Longest).keys().all(|it| it.1 == Class::Write));
    assert_eq!(held("downtime<1s", &run), Held::Valid);
}

#[test]
fn a_freeze_is_downtime_and_steadily_slow_responses_are_not() {
    let frozen = run(30, |_, _, time| match time {
        6_000..6_900 => Reply::Served(6_902 - time),
        _ => OK,
    });
    assert_down(&frozen, 900);
    let slow =
        run(450, |_, _, time| if FAULTS[0].contains(&time) { Reply::Served(1_500) } else { OK });
    // Only the wait for the first slow response counts.
    assert!(worst(&slow, Estimate::Measured) <= 1_500);
}

#[test]
fn the_next_fault_and_the_end_of_the_run_hide_no_downtime() {
    assert_down(&run(30, |_, _, time| refused_if((10_000..20_000).contains(&time))), 10_000);
    let ongoing = run(30, |_, _, time| refused_if(time >= 27_000));
    assert_eq!(held("downtime<2s", &ongoing), Held::Invalid);
    assert_eq!(held("downtime<1min", &ongoing), Held::Unknown);
}

#[test]
fn the_worst_shard_counts() {
    let run = run(30, |_, key, time| match key {
        0 | 1 => refused_if((5_000..9_000).contains(&time)),
        2 | 3 => refused_if((7_000..12_000).contains(&time)),
        _ => OK,
    });
    assert_down(&run, 5_000);
    let downtimes = run.downtimes(Estimate::Measured);
    assert!(downtimes[&(Some(0), Class::Write)].longest().unwrap().is_of_shard);
}

#[test]
fn a_shard_is_down_although_most_nodes_rarely_get_a_request_for_it() {
    let run = run(30, |node, key, time| match key {
        0 | 1 if !FAULTS[0].contains(&time) => OK,
        0 | 1 if node == "n1" || (11_000..11_210).contains(&time) => Reply::Refused,
        0 | 1 => Reply::NotSent,
        _ => OK,
    });
    assert_down(&run, 7_000);
    assert_eq!(held("downtime<5s", &run), Held::Invalid);
}

#[test]
fn separate_failures_of_a_rare_key_are_not_one_outage_under_one_leader() {
    let is_brief_outage = |time| [5_000..5_300, 11_000..11_300].iter().any(|it| it.contains(&time));
    let mut run = run(30, |node, key, time| match key {
        _ if is_brief_outage(time) => Reply::Refused,
        0 => Reply::NotSent,
        _ => refused_if(node == "n1" && key < 4 && FAULTS[0].contains(&time)),
    });
    run.cluster.claims =
        vec![crate::cluster::LeaderSpan { node: "n2".into(), from: at(0), to: at(END) }];
    assert_eq!(held("downtime<2s", &run), Held::Valid);
}

#[test]
fn a_key_is_not_down_before_its_first_request_or_after_its_last() {
    let run = run(30, |node, key, time| match (key, time) {
        (0, 6_000..) | (1, 0..10_000) => Reply::NotSent,
        (0, 5_000..6_000) | (1, 10_000..10_500) => Reply::Refused,
        (2 | 3, _) => refused_if(node == "n1" && FAULTS[0].contains(&time)),
        _ => OK,
    });
    let measured = worst(&run, Estimate::Measured);
    assert!((800..1_200).contains(&measured), "{measured}");
}

#[test]
fn a_shard_that_one_side_serves_is_not_down() {
    let run = run(30, |node, key, time| {
        refused_if(FAULTS[0].contains(&time) && (node == "n1") == (key < 3))
    });
    assert_down(&run, 0);
}

/// Each key belongs to one node, which alone serves it during the first fault.
fn own_shards(interval: u64, outage: Range<u64>) -> RunData {
    run(interval, |node, key, time| {
        let is_own = node == NODES[key as usize % NODES.len()];
        refused_if(outage.contains(&time) || FAULTS[0].contains(&time) && !is_own)
    })
}

#[test]
fn the_gaps_between_the_successes_of_separated_shards_are_no_downtime() {
    for interval in [30, 90, 150, 300] {
        let run = own_shards(interval, 0..0);
        assert_down(&run, 0);
        assert_ne!(held("downtime<1s", &run), Held::Invalid);
    }
}

#[test]
fn an_outage_of_all_separated_shards_is_downtime() {
    let run = own_shards(30, 7_000..10_000);
    assert_down(&run, 3_000);
    assert!(!run.downtimes(Estimate::Measured)[&(Some(0), Class::Write)].is_of_shard());
}
