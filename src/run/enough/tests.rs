//! What was seen against what the recorded history will be judged by.

use std::collections::BTreeSet;

use splitbrain_checkers::availability::{self, Level, Period, Settings};
use splitbrain_checkers::history::{Function, History, Operation, Outcome, Process, Value};
use splitbrain_checkers::partition::{Partition, Proof};

use super::*;

const TIMEOUT: Duration = Duration::from_secs(1);
const ALLOWANCE: Duration = Duration::from_secs(2);
const NODES: [&str; 2] = ["n1", "n2"];

fn ms(milliseconds: u64) -> Time {
    Time(milliseconds * 1_000_000)
}

/// A run that has not ended: what clients reported, and the same as recorded.
#[derive(Default)]
struct Run {
    seen: Seen,
    history: History,
}

impl Run {
    /// A read and a write at each node every 10 ms; `took` has the milliseconds of an answer at this
    /// node and time, or nothing.
    fn load(&mut self, span: (u64, u64), took: impl Fn(&str, u64) -> Option<u64>) {
        for at in (span.0..span.1).step_by(10) {
            for (node, f) in NODES.iter().flat_map(|&n| [(n, Function::Read), (n, Function::Write)])
            {
                let answer = took(node, at);
                self.operation(node, f, at, answer);
            }
        }
    }

    fn operation(&mut self, node: &str, f: Function, at: u64, answer: Option<u64>) {
        let (due, complete) = (ms(at), ms(at + answer.unwrap_or(1000)));
        let (kind, outcome) = match answer {
            Some(_) => (Kind::Ok, Outcome::Ok),
            None => (Kind::Info, Outcome::Info),
        };
        let entry = Entry {
            process: Process::Client(0),
            node: Some(node.into()),
            kind,
            f: f.clone(),
            key: None,
            value: Value::Nil,
            intended: None,
            error: None,
        };
        self.seen.ended(&entry, due, complete);
        self.history.operations.push(Operation {
            index: 0,
            process: 0,
            node: Some(node.into()),
            f,
            key: None,
            input: Value::Nil,
            output: Value::Nil,
            invoke: due,
            complete: Some(complete),
            outcome,
            intended: None,
            error: None,
        });
    }

    fn cut(&self, at: u64) {
        let cut = Begun { applied: ms(at), failover_allowance: ALLOWANCE, timeout: TIMEOUT };
        self.seen.begin(cut);
    }

    fn is_enough(&self, at: u64) -> bool {
        self.seen.is_enough(&NODES.map(Name::from), ms(at))
    }

    /// The levels of a cut between these times, as the report will have them.
    fn levels(&mut self, from: u64, to: u64) -> Vec<Level> {
        self.history.end = ms(to);
        let cut = Partition {
            name: "n1 | n2".into(),
            cut: BTreeSet::new(),
            components: Vec::new(),
            commanded: ms(from),
            began: ms(from),
            heal_commanded: ms(to),
            healed: None,
            dropped_packets: Vec::new(),
            proof: Proof::Confirmed,
            pulse: None,
        };
        let bound = bound::of_run(&self.history, std::slice::from_ref(&cut), TIMEOUT);
        let settings = Settings { latency_bound: Some(bound), failover_allowance: ALLOWANCE };
        let nodes = NODES.map(Name::from);
        let (availability, _) = availability::check(&self.history, &[cut], &nodes, &settings);
        let cut = Period::Cut { partition: 0 };
        let rows = availability.rows.iter().filter(|row| row.period == cut);
        rows.map(|row| row.level).collect()
    }
}

/// The first moment at which a cut from 3 s on has lasted long enough, and its levels then.
fn ends(healthy: u64, took: impl Fn(&str, u64) -> Option<u64>) -> (u64, Vec<Level>) {
    let mut run = Run::default();
    run.load((0, 3000), |_, _| Some(healthy));
    run.cut(3000);
    for now in (4000..60_000).step_by(100) {
        // Whatever was due a time-out ago has ended.
        run.load((now - 1000, now - 900), &took);
        if run.is_enough(now) {
            return (now, run.levels(3000, now));
        }
    }
    panic!("never enough");
}

#[test]
fn a_cut_that_has_lasted_long_enough_can_be_judged() {
    use Level::{Available, Partial, Unavailable};
    let all = |_: &str, _: u64| Some(5);
    // 2 s to fail over, 381 operations in slices of ten, and 1 s for an answer.
    assert_eq!(ends(5, all), (3000 + 2000 + 3900 + 1000, vec![Available; 4]));
    let one = |node: &str, _: u64| (node == "n1").then_some(5);
    assert_eq!(ends(5, one), (9900, vec![Available, Available, Unavailable, Unavailable]));
    let none = |_: &str, _: u64| None;
    assert_eq!(ends(5, none), (3000 + 2000 + 800 + 1000, vec![Unavailable; 4]));
    // Before the cut answers were slow, so it takes longer to tell that there is none.
    assert_eq!(ends(400, none), (7300, vec![Unavailable; 4]));
    let half = |_: &str, at: u64| at.is_multiple_of(20).then_some(5);
    assert_eq!(ends(5, half).1, [Partial; 4]);
    // One operation without an answer leaves it open until there are more.
    let but_one = |_: &str, at: u64| (at != 6000).then_some(5);
    let (end, levels) = ends(5, but_one);
    assert_eq!(levels, [Available; 4]);
    assert!((11_000..13_000).contains(&end), "{end}");
}

#[test]
fn every_node_has_to_be_judged() {
    let mut run = Run::default();
    run.operation("n2", Function::Read, 0, Some(5));
    run.cut(1000);
    assert!(!run.is_enough(60_000));
    for at in 4000..5000 {
        run.operation("n1", Function::Read, at, Some(5));
    }
    assert!(!run.is_enough(60_000), "nothing is known of n2");
}

#[test]
fn the_cluster_is_well_when_its_last_second_was() {
    let mut run = Run::default();
    run.load((0, 2000), |node, _| (node == "n1").then_some(5));
    assert!(!run.seen.is_well(TIMEOUT, ms(3000)));
    run.load((2000, 3500), |_, _| Some(5));
    assert!(!run.seen.is_well(TIMEOUT, ms(3500)));
    assert!(run.seen.is_well(TIMEOUT, ms(4200)));
}

#[test]
fn answers_are_slow_if_more_than_a_tenth_of_them_is_at_one_node() {
    let mut run = Run::default();
    let slow_before =
        |end: u64| move |node: &str, at| Some(if node == "n1" && at < end { 300 } else { 5 });
    run.load((0, 1000), slow_before(100));
    assert!(!run.seen.take_slowness());
    run.load((0, 1000), slow_before(110));
    assert!(run.seen.take_slowness());
    assert!(!run.seen.take_slowness());
}

#[test]
fn a_cluster_has_served_once_one_node_has_answered_most_operations() {
    let mut run = Run::default();
    assert!(!run.seen.has_served());
    run.load((0, 100), |_, _| None);
    run.load((100, 300), |node, _| (node == "n1").then_some(5));
    assert!(!run.seen.has_served());
    run.load((300, 400), |node, _| (node == "n1").then_some(5));
    assert!(run.seen.has_served());
}
