//! Cases of sharded stores. Each metric is compared with the store's own log, at n6, which no fault hits.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::judge::limits::{judge, measure};
use splitbrain_analysis::{Held, RunData};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect::Limit;
use splitbrain_support::error::HarnessFault;
use splitbrain_workload::final_reads::settle_start;

use super::backend::{self, Recording};
use super::case::{Case, Score, Truth, assert_truth, pick};
use super::process::{Lifecycle, Processes};
use super::shards::{Flaw, Log, NODES, ShardedStore, Sharding, TICK};
use super::store::LATENCY;
use crate::tier;

/// Per node, of reads and writes together.
const RATE: f64 = 60.0;
const FAULT: Duration = Duration::from_secs(5);
const ISOLATION: &str = "partition: { isolate: NODE }";
/// It leaves a shard on each side.
const HALVES: &str = "partition: [[n1, n2], [n3, n4, n5, n6]]";
/// No side has two replicas of the first shard.
const SPLIT_SHARD: &str = "partition: [[n1], [n2], [n3, n4, n5, n6]]";

#[derive(Debug, Default)]
pub struct ShardCase {
    store: Sharding,
    hides_leaders: bool,
    /// It hits each of the `victims` in turn, in place of `NODE`.
    fault: &'static str,
    victims: &'static [&'static str],
    start_time: Duration,
    /// Whether the workload limits the lost writes, and so writes each key once.
    limits_loss: bool,
    log: RefCell<Log>,
}

/// The true value of a metric, and how far the measured one may be from it.
struct Figure {
    metric: &'static str,
    unit: &'static str,
    truth: f64,
    resolution: f64,
    /// If not, a limit only must not pass wrongly.
    is_decidable: bool,
}

impl ShardCase {
    pub fn draw(random: &mut impl Rng) -> ShardCase {
        let shards = random.random_range(1..=3);
        let [election, delay, lag, start_time] = [
            &[if shards == 1 { 600 } else { 2_000 }, 2_500, 4_000, 60_000][..],
            &[0, 0, 150],
            &[0, 700],
            &[0, 1_500],
        ]
        .map(|all| Duration::from_millis(pick(random, all)));
        let flaw = (election < FAULT && random.random_bool(0.15)).then_some(Flaw::StartsEmpty);
        let (waits, errors) = (random.random(), pick(random, &[0.0, 0.0, 0.01]));
        ShardCase {
            store: Sharding { shards, election, waits, delay, errors, lag, flaw },
            hides_leaders: random.random_bool(0.3),
            fault: pick(random, &["kill: NODE", "pause: NODE", ISOLATION]),
            victims: pick(random, &[&["n1"][..], &["n1", "n3"]]),
            start_time,
            limits_loss: flaw.is_none() && !lag.is_zero() && random.random(),
            log: RefCell::default(),
        }
    }

    fn workload(&self) -> String {
        // A partition that is far too short for a verdict is not extended.
        let length = if self.verdict().is_some() { 2 * FAULT } else { FAULT };
        let phase = |node| {
            format!(
                "{{ {}, for: {length:?} }}, {{ healthy: 4s }}, ",
                self.fault.replace("NODE", node)
            )
        };
        let claim = match self.store.lag.is_zero() && self.store.flaw.is_none() {
            _ if self.verdict().is_some() => "",
            true => "check: [linearizable, convergent]",
            // A crashed leader loses the writes that it had not replicated.
            false if self.store.flaw.is_none() && self.fault.starts_with("kill") => {
                "check: [linearizable, eventual]\nassume: neither\nloses: true"
            }
            false => "check: [linearizable, convergent]\nassume: neither",
        };
        let limit = if self.limits_loss { "expect: [lost<10000]" } else { "" };
        format!(
            "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 1\nrate: {RATE}/s\nkeys: 12\n\
             writes-per-key: auto\n{claim}\n{limit}\nphases: [{{ healthy: 3s }}, {} {{ settle: 2s }}]",
            String::from_iter(self.victims.iter().copied().map(phase))
        )
    }

    fn figures(&self, log: &Log, data: &RunData) -> Vec<Figure> {
        let store = self.store;
        let seconds = |from: Time, to: Time| to.since(from).as_secs_f64();
        let most = |all: &mut dyn Iterator<Item = f64>| all.fold(0.0, f64::max);
        let lengths = || log.outages.iter().map(|it| seconds(it.start, it.end));
        let (longest, total, count) =
            (most(&mut lengths()), lengths().sum::<f64>(), log.outages.len() as f64);
        let late = log
            .outages
            .iter()
            .zip(&data.cluster.windows)
            .map(|(it, fault)| seconds(fault.heal_commanded, it.end));
        let running: f64 = data.availability.windows.iter().map(|it| seconds(it.from, it.to)).sum();
        let spread =
            log.dropped.iter().filter_map(|it| Some(seconds(*it.iter().min()?, *it.iter().max()?)));
        let latency = (LATENCY + store.delay).as_secs_f64();
        // Ten reads or writes of a shard at one node. If a key's last request before the outage failed at random,
        // the history cannot tell that from the outage, which then begins earlier.
        let requests = if store.errors > 0.0 { 20.0 } else { 10.0 };
        let step = requests * 2.0 * store.shards as f64 / RATE + latency;
        let shows_shards = store.shards == 1 || !self.limits_loss;
        let shows_leaders = !self.hides_leaders && store.election < FAULT;
        let share = 100.0 / running;
        let mut all = vec![
            ("outage(n6)", "s", longest, step, shows_shards),
            ("downtime", "s", longest, step, shows_shards),
            ("mttr(n6)", "s", total / count, step, shows_shards),
            ("outages(n6)", "", count, 0.0, shows_shards),
            ("failover(n6)", "s", longest, step, shows_shards && shows_leaders),
            ("reads-back(n6)", "s", most(&mut late.clone()), step, shows_shards),
            ("writes-back(n6)", "s", most(&mut { late }), step, shows_shards),
            ("errors(n6)", "%", errors(log, data), 1.0, true),
            (
                "uptime(n6)",
                "%",
                total * share,
                count * step * share + 300.0 * store.errors,
                shows_shards,
            ),
            ("p50(n6)", "s", latency, TICK.as_secs_f64(), true),
            ("elections", "", log.elections as f64, 0.0, shows_leaders),
        ];
        if store.flaw.is_none() {
            let is_counted = self.limits_loss || store.lag.is_zero();
            all.push(("lost", "", log.dropped.concat().len() as f64, 0.0, is_counted));
            all.push(("loss-window", "s", most(&mut { spread }), TICK.as_secs_f64(), is_counted));
        }
        let figure = |(metric, unit, truth, resolution, is_decidable)| Figure {
            metric,
            unit,
            truth,
            resolution,
            is_decidable,
        };
        all.into_iter().map(figure).collect()
    }
}

/// The percentage of the workload's requests that the store did not serve. The run adds others, with keys of their own.
fn errors(log: &Log, data: &RunData) -> f64 {
    let scheduled = data.history.operations.iter().filter(|it| it.intended.is_some());
    let keys = BTreeSet::from_iter(scheduled.filter_map(|it| it.key.as_ref()));
    let settle = settle_start(&data.history);
    let load = log.requests.iter().filter(|it| it.time < settle && keys.contains(&it.key));
    100.0 * load.clone().filter(|it| !it.is_served).count() as f64 / load.count() as f64
}

impl Figure {
    /// The limit that allows this much. The truth of `uptime` is the share of the downtime.
    fn limit(&self, most: f64) -> Limit {
        let Figure { metric, unit, .. } = self;
        let text = match *unit {
            "%" if metric.starts_with("errors") => format!("{metric}<={most:.2}%"),
            "%" => format!("{metric}>={:.2}%", (100.0 - most).clamp(0.01, 100.0)),
            "s" => format!("{metric}<={:.0}ms", most * 1e3),
            _ => format!("{metric}<={}", most.floor()),
        };
        text.parse().unwrap_or_else(|_| panic!("{text}"))
    }

    /// What is wrong, and what is needlessly unknown.
    fn compare(&self, data: &RunData) -> [Option<String>; 2] {
        let &Figure { metric, truth, resolution, is_decidable, .. } = self;
        let (most, well_above) =
            (self.limit(truth + resolution), self.limit(truth * 1.2 + 2.0 * resolution));
        let [just_below, least] = [truth, truth - resolution].map(|it| {
            Some(it * 0.99 - TICK.as_secs_f64()).filter(|it| *it > 0.0).map(|it| self.limit(it))
        });
        let is_near = measure(most.figure, data, &most.part).is_ok_and(|it| {
            most.allows(it.amount) && least.is_none_or(|least| !least.allows(it.amount))
        });
        let (passes, above) = (
            just_below.is_some_and(|it| judge(&it, data).result == Held::Valid),
            judge(&well_above, data),
        );
        let is_wrong = passes || is_decidable && (!is_near || above.result == Held::Invalid);
        [is_wrong, is_decidable && above.result == Held::Unknown].map(|it| {
            it.then(|| {
                format!(
                    "{metric} is {truth:.3} ± {resolution:.3}, less passes: {passes}, measured {}",
                    above.measured
                )
            })
        })
    }
}

impl Case for ShardCase {
    fn truth(&self) -> Truth {
        self.store.flaw.map_or(Truth::Correct, |_| Truth::Broken(&["convergent"]))
    }

    fn verdict(&self) -> Option<Kind> {
        [(HALVES, Kind::CP), (SPLIT_SHARD, Kind::CHalts)]
            .iter()
            .find(|it| it.0 == self.fault)
            .map(|it| it.1)
    }

    fn is_noisy(&self) -> bool {
        self.store.errors > 0.0
    }

    async fn play(&self, seed: u64) -> Result<Recording, HarnessFault> {
        let target = format!(
            "driver: memory\nnodes: {NODES}\nroles: {{ n3: [votes, data], n4: [votes, data], n5: [votes, data] }}\n\
             operations: [read, write]\nstart: exec true\nfailover-allowance: 1s"
        );
        let plan = backend::load(&self.workload(), &target, !self.hides_leaders, seed);
        let processes = Processes::new(
            &plan,
            Lifecycle { start_time: self.start_time, ..Lifecycle::default() },
        );
        let (store, mut log) =
            (Arc::new(ShardedStore::new(self.store, &processes, seed)), Log::default());
        let firewall = Arc::new(processes.clone());
        let recording = tokio::select! {
            biased;
            recording = backend::play_sampled(&plan, &processes, store.clone(), firewall, !self.hides_leaders) => recording,
            () = store.run(&mut log) => unreachable!(),
        };
        let requests = std::mem::take(&mut *store.requests.lock().unwrap());
        self.log.replace(Log { requests, ..log });
        recording
    }

    fn compare_figures(&self, data: &RunData) -> [Vec<String>; 2] {
        let log = self.log.take();
        let figures = if log.outages.is_empty() || self.verdict().is_some() {
            Vec::new()
        } else {
            self.figures(&log, data)
        };

        let compared = Vec::from_iter(figures.iter().map(|it| it.compare(data)));
        [0, 1].map(|kind| compared.iter().filter_map(|it| it[kind].clone()).collect())
    }
}

#[tokio::test(start_paused = true)]
async fn every_metric_is_within_its_resolution() {
    let mut score = Score::default();
    for seed in 0..tier::size(1, 8) {
        score.add(&ShardCase::draw(&mut ChaCha8Rng::seed_from_u64(seed)), seed).await;
    }
    score.assert(1);
}

#[tokio::test(start_paused = true)]
async fn a_weak_verdict_excuses_neither_an_erased_shard_nor_a_loss_without_an_election() {
    let case = |(flaw, victims, hides_leaders): (_, &'static [&'static str], _)| ShardCase {
        store: Sharding {
            shards: 2,
            election: Duration::from_secs(2),
            flaw: Some(flaw),
            ..Sharding::default()
        },
        fault: ISOLATION,
        victims,
        hides_leaders,
        ..ShardCase::default()
    };
    let cases = [
        (Flaw::StartsEmpty, &["n1"][..], false),
        (Flaw::StartsEmpty, &["n1"], true),
        (Flaw::SwallowsWrites, &["n2"], false),
    ];
    assert_truth(cases.map(case)).await;
}

#[tokio::test(start_paused = true)]
async fn a_sharded_store_is_cp_only_if_each_shard_is_served_on_one_side() {
    let store = Sharding { shards: 2, ..Sharding::default() };
    assert_truth([HALVES, SPLIT_SHARD].map(|fault| ShardCase {
        store,
        fault,
        victims: &[""],
        ..ShardCase::default()
    }))
    .await;
}
