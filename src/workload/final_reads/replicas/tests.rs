use async_trait::async_trait;
use splitbrain_checkers::history::{Event, Kind, Process};
use splitbrain_checkers::notation;
use splitbrain_targets::driver::Request;

use super::*;
use crate::final_reads::Patience;

const LIMIT: u64 = 30;

/// Returns its first state until `changes`, and then the second.
struct Replica(Name, [&'static str; 2], Instant);

#[async_trait]
impl SettleClient for Replica {
    fn node(&self) -> &Name {
        &self.0
    }

    async fn send(&self, _: Vec<Request>) -> Vec<Operation> {
        let Replica(_, states, changes) = self;
        let state = states[usize::from(Instant::now() >= *changes)];
        notation::history(&format!("0 replica-read@k -> {state} 0..1")).operations
    }

    async fn finish_background(&self, _: Instant) {}
}

fn expected(data_type: &'static dyn WorkloadType, writes: &str) -> Expected {
    let mut history = notation::history(writes);
    history.nemesis.push(Event {
        index: 99,
        time: history.end,
        process: Process::Nemesis,
        node: None,
        kind: Kind::Info,
        f: Function::from_name("settle"),
        key: None,
        value: Value::Nil,
        intended: None,
        error: None,
    });
    Expected::of(data_type, history, Patience::AllWrites)
}

/// The seconds that the phase takes if the states change after 5 s, and whether the replicas then differ.
async fn settle(data_type: &str, writes: &str, states: [[&'static str; 2]; 2]) -> (u64, bool) {
    let (data_type, began) = (crate::find(data_type).unwrap(), Instant::now());
    let [one, other] = states.map(|it| Replica("n".into(), it, began + Duration::from_secs(5)));
    let (replicas, expected) =
        (Replicas { nodes: &[&one, &other], data_type }, expected(data_type, writes));
    let differing =
        replicas.settle(replicas.nodes, &["k".into()], &expected, Duration::from_secs(LIMIT)).await;
    (began.elapsed().as_secs(), !differing.is_empty())
}

#[tokio::test(start_paused = true)]
async fn missing_data_gets_the_whole_phase_to_appear() {
    for (data_type, writes, old, new) in [
        ("register", "0 write@k 1 0..1\n0 write@k 2 2..3", "1", "2"),
        ("set", "0 add@k 1 0..1", "nil", "[1]"),
        ("set", "0 add@k 1 0..1\n0 remove@k 1 2..3", "[1]", "[]"),
        ("counter", "0 add@k 1 0..1\n0 add@k 1 2..3", "1", "2"),
    ] {
        assert_eq!(settle(data_type, writes, [[new, new]; 2]).await, (0, false), "{writes}");
        assert_eq!(settle(data_type, writes, [[old, new]; 2]).await, (5, false), "{writes}");
        assert_eq!(settle(data_type, writes, [[old, old]; 2]).await, (LIMIT, false), "{writes}");
        assert_eq!(
            settle(data_type, writes, [[old, old], [new, new]]).await,
            (LIMIT, true),
            "{writes}"
        );
    }
}

/// Returns its name for the key `a`. From the deadline on, the other key fails in every poll of both.
struct Failing(Name, Instant);

#[async_trait]
impl SettleClient for Failing {
    fn node(&self) -> &Name {
        &self.0
    }

    async fn send(&self, requests: Vec<Request>) -> Vec<Operation> {
        let is_failing = requests.len() > 1 && Instant::now() >= self.1;
        let read = |request: &Request| {
            let is_first = &*request.key == "a";
            let state = if is_first { &*self.0 } else { "7" };
            let mut read =
                notation::history(&format!("0 replica-read -> {state} 0..1")).operations.remove(0);
            if is_failing && !is_first {
                read.outcome = Outcome::Fail;
            }
            read
        };
        requests.iter().map(read).collect()
    }

    async fn finish_background(&self, _: Instant) {}
}

#[tokio::test(start_paused = true)]
async fn a_key_that_fails_in_the_last_full_poll_is_confirmed_again() {
    let data_type = crate::find("register").unwrap();
    let deadline = Instant::now() + Duration::from_secs(LIMIT);
    let [one, other] = ["1", "2"].map(|it| Failing(it.into(), deadline));
    let expected = Expected::default();
    let (replicas, keys) =
        (Replicas { nodes: &[&one, &other], data_type }, ["a".into(), "b".into()]);
    let row = &replicas.until_agreement(&keys, &expected, deadline).await[&keys[1]];
    assert!(row.has_all_responses() && row.polls >= STABLE_POLLS, "{} polls", row.polls);
}

#[tokio::test(start_paused = true)]
async fn the_order_of_a_set_is_no_difference() {
    let states = [["[1 2]"; 2], ["[2 1]"; 2]];
    assert_eq!(settle("set", "0 add@k 1 0..1\n0 add@k 2 2..3", states).await, (0, false));
}

#[test]
fn agreement_needs_the_same_value_at_every_node_that_holds_the_key() {
    let (one, two) = (&Copy::Holds(Value::Int(1)), &Copy::Holds(Value::Int(2)));
    assert!(agreed([one, &Copy::NotHeld, one]).is_some());
    for copies in [[one, two], [one, &Copy::NoAnswer], [&Copy::NotHeld; 2], [&Copy::NoAnswer; 2]] {
        assert_eq!(agreed(copies), None);
    }
}
