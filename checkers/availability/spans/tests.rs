//! Compares the outages of random stores with the times in which their keys were down.

use std::ops::Range;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::availability::{Class, Outages, Settings, check};
use crate::history::Value;
use crate::synthetic::{Ends, Synthetic, names};

/// All times are in milliseconds.
const END: u64 = 20_000;
const TIMEOUT: u64 = 1_000;

#[derive(Debug, Clone)]
struct Store {
    /// Between two requests.
    interval: u64,
    keys: u64,
    /// The first shard is down, or slow.
    shards: u64,
    down: Range<u64>,
    /// Whether requests wait for it instead of failing.
    waits: bool,
    /// When its latency is 300 ms.
    slow: Range<u64>,
    errors: f64,
}

impl Store {
    fn draw(random: &mut impl Rng) -> Store {
        let start = random.random_range(3_000..5_000);
        Store {
            interval: *[5, 10, 20].choose(random).unwrap(),
            keys: *[6, 12, 30].choose(random).unwrap(),
            shards: *[1, 2, 3, 6].choose(random).unwrap(),
            down: start..start + random.random_range(3_000..8_000),
            waits: random.random(),
            slow: 0..0,
            errors: *[0.0, 0.02].choose(random).unwrap(),
        }
    }

    /// The longest outage, and its upper bound.
    fn measure(&self, random: &mut impl Rng) -> [u64; 2] {
        let mut run = Synthetic::new();
        for due in (0..END).step_by(self.interval as usize) {
            let key = random.random_range(0..self.keys);
            let is_in = |period: &Range<u64>| key % self.shards == 0 && period.contains(&due);
            let (end, ends) = match is_in(&self.down) {
                true if !self.waits => (due + 1, Ends::Fail),
                true if due + TIMEOUT <= self.down.end => (due + TIMEOUT, Ends::Fail),
                true => (self.down.end + 1, Ends::Ok),
                false if random.random_bool(self.errors) => (due + 1, Ends::Fail),
                false => (due + if is_in(&self.slow) { 300 } else { 1 }, Ends::Ok),
            };
            run.read("n1", &format!("k{key}"), Value::Nil, (due, end), ends);
        }
        let history = run.finish();
        let settings = Settings {
            latency_bound: Some(std::time::Duration::from_millis(TIMEOUT)),
            ..Settings::default()
        };
        let (availability, _) = check(&history, &[], &names(&["n1"]), &settings);
        let outages = || Outages::of(&history, &availability);
        [outages(), outages().widened()].map(|it| {
            let lengths = it.spans("n1", Class::Read).into_iter().map(|it| it.length());
            lengths.max().unwrap_or_default().as_millis() as u64
        })
    }
}

/// Lists the random stores whose outage and upper bound are not right.
fn assert_all(change: impl Fn(&mut Store), is_right: impl Fn(&Store, [u64; 2]) -> bool) {
    let wrong = (0..40).filter_map(|seed| {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut store = Store::draw(random);
        change(&mut store);
        let found = store.measure(random);
        (!is_right(&store, found)).then(|| format!("seed {seed}: {found:?} for {store:?}\n"))
    });
    let wrong = String::from_iter(wrong);
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn an_outage_of_a_node_or_a_shard_is_measured_within_the_resolution() {
    assert_all(
        |_| {},
        |store, [measured, most]| {
            let (truth, resolution) =
                (store.down.end - store.down.start, 10 * store.interval * store.shards);
            measured.abs_diff(truth) <= resolution + 100 && truth <= most
        },
    );
}

#[test]
fn a_stall_that_is_shorter_than_the_timeout_is_an_outage() {
    assert_all(
        |store| (store.down, store.waits, store.shards) = (4_000..4_900, true, 1),
        |_, [measured, most]| (880..=1_000).contains(&measured) && most >= 900,
    );
}

#[test]
fn a_steadily_slow_shard_and_random_errors_are_no_outage() {
    assert_all(
        |store| (store.down, store.slow) = (0..0, 4_000..14_000),
        // Its responses do pause once, when it becomes slow.
        |_, [measured, _]| measured <= 300,
    );
    assert_all(|store| (store.down, store.errors) = (0..0, 0.1), |_, [measured, _]| measured < 300);
}

#[test]
fn a_shard_of_rarely_used_keys_is_in_the_upper_bound() {
    assert_all(
        |store| (store.keys, store.shards, store.errors) = (1_000_000, 3, 0.0),
        |store, [_, most]| store.down.end - store.down.start <= most,
    );
}

#[test]
fn frequent_stalls_are_downtime_for_reads_and_possibly_for_unsent_writes() {
    for (stall, period) in [(400, 500), (900, 1_000), (400, 1_000)] {
        let mut run = Synthetic::new();
        for due in (0..END).step_by(20) {
            let wait =
                if (5_000..15_000).contains(&due) { stall - (due % period).min(stall) } else { 0 };
            run.read("n1", &format!("k{}", due % 7), Value::Nil, (due, due + wait + 1), Ends::Ok);
        }
        run.write("n1", "k0", 1, (0, 1), Ends::Ok);
        let history = run.finish();
        let (availability, _) = check(&history, &[], &names(&["n1"]), &Settings::default());
        let outages = || Outages::of(&history, &availability);
        for (outages, class) in [(outages(), Class::Read), (outages().widened(), Class::Write)] {
            let (down, _) = outages.within("n1", class, Default::default()..history.end);
            assert!(
                (down.as_millis() as u64).abs_diff(10_000 * stall / period) < 600,
                "{stall}: {down:?}"
            );
        }
    }
}

#[test]
fn rare_reads_do_not_join_brief_outages_of_the_node() {
    let upper_bound = |writes_fail: bool| {
        let mut run = Synthetic::new();
        for due in (0..END).step_by(25) {
            let ends = |fails| {
                if fails && (2_400..2_700).contains(&(due % 3_000)) { Ends::Fail } else { Ends::Ok }
            };
            run.write("n1", "k", due as i64, (due, due + 1), ends(writes_fail));
            if due % 250 == 0 {
                run.read("n1", &format!("k{due}"), Value::Nil, (due, due + 1), ends(true));
            }
        }
        let history = run.finish();
        let (availability, _) = check(&history, &[], &names(&["n1"]), &Settings::default());
        let spans = Outages::of(&history, &availability).widened().spans("n1", Class::Read);
        spans.iter().map(|it| it.length().as_millis()).max().unwrap_or(0)
    };
    assert!(upper_bound(true) < 1_000);
    assert!(upper_bound(false) > 10_000, "a rarely read shard may be down");
}
