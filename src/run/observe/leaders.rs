//! Samples who leads, for the leader lane of the report, `new-leader` triggers and `up --web`.
//!
//! The sampler has its own thread, runtime and driver, so faults and clients never wait for it. It
//! asks from the controller, whose packets no partition drops, with one request per node at a time.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{OptionFuture, join, join_all};
use splitbrain_checkers::history::Name;
use splitbrain_drivers as drivers;
use splitbrain_faults::TriggerEvent;
use splitbrain_spec::RunSpec;
use splitbrain_spec::workload::expect;
use splitbrain_store::{LeaderSample, RunFolder};
use splitbrain_support::clock::Clock;
use splitbrain_support::moves::AddressBook;
use splitbrain_targets::driver::{Cluster, Driver, Node};
use tokio::time::{sleep, timeout};

use super::background::Background;
use super::feed::Feed;

/// Drivers whose `primary` keeps no state and asks only the nodes that it is given.
const ASK_SINGLY: [&str; 10] = [
    "etcd",
    "grpc",
    "http",
    "mysql",
    "postgres",
    "redis",
    "redis-replication",
    "redis-sentinel",
    "reference-store",
    "zookeeper",
];
const TIMEOUT: Duration = Duration::from_secs(1);
/// The pause is this many times the fastest response, which keeps a node about 1% busy.
const PAUSE_FACTOR: u32 = 100;
/// Tries to find a leader at the start. A target without one is not asked again.
const TRIES: usize = 3;

/// The shortest and the longest pause between two requests to a node.
#[derive(Clone, Copy)]
struct Pauses(Duration, Duration);

const SANDBOX: Pauses = Pauses(Duration::from_millis(200), Duration::from_secs(1));
const ATTACHED: Pauses = Pauses(Duration::from_secs(1), Duration::from_secs(4));
/// A fault waits for the next sample, or a limit is measured from the samples.
const TRIGGERS: Pauses = Pauses(Duration::from_millis(25), Duration::from_millis(250));

/// Samples until it is dropped.
pub struct LeaderSampler {
    _task: Option<Background>,
}

impl LeaderSampler {
    pub fn start(
        plan: &RunSpec,
        folder: &RunFolder,
        feed: Arc<Feed>,
        clock: Clock,
        addresses: &AddressBook,
    ) -> io::Result<LeaderSampler> {
        let target = &plan.target;
        let nodes = target.nodes.database_names();
        let has_primary = plan.workload.faults().any(|fault| fault.needs_primary(&nodes));
        let has_command = !target.hooks.leader.is_empty();
        let workloads = plan.workload.each();
        let has_limit = workloads
            .iter()
            .flat_map(|it| expect::limits(&it.expect))
            .any(|it| it.needs_leader(&nodes));
        // An external driver need not implement `primary` unless the workload uses it, and front ends do not lead.
        let driver = drivers::following(target, addresses).ok().filter(|driver| {
            driver.knows_primary()
                && (has_primary
                    || has_limit
                    || has_command
                    || !target.has_driver("external") && !target.nodes.has_storage())
        });
        let Some(driver) = driver else { return Ok(LeaderSampler { _task: None }) };
        let mut cluster = drivers::cluster(target);
        cluster.surroundings.logs = Some(folder.driver_logs());
        let pauses = match target.is_attached() {
            _ if has_limit => TRIGGERS,
            _ if plan
                .workload
                .triggers()
                .any(|trigger| trigger.event == TriggerEvent::NewLeader) =>
            {
                TRIGGERS
            }
            true => ATTACHED,
            false => SANDBOX,
        };
        let singly = has_command || ASK_SINGLY.contains(&target.driver_name());
        let folder = folder.clone();
        let task = async move || {
            let keep = |scope: Scope, sample: LeaderSample| record(&feed, &folder, scope, &sample);
            let sampler = Sampler { driver: &*driver, cluster, clock, pauses, keep: &keep };
            sampler.run(singly, has_primary).await;
        };
        Ok(LeaderSampler { _task: Some(Background::start("leaders", task)?) })
    }
}

/// Samples each node of a simulated store on this thread.
pub async fn sample_simulated(
    plan: &RunSpec,
    driver: &dyn Driver,
    folder: &RunFolder,
    clock: Clock,
) {
    let keep = |scope, sample| record(&Feed::default(), folder, scope, &sample);
    let cluster = drivers::cluster(&plan.target);
    Sampler { driver, cluster, clock, pauses: TRIGGERS, keep: &keep }.run(true, true).await;
}

fn record(feed: &Feed, folder: &RunFolder, scope: Scope, sample: &LeaderSample) {
    match scope {
        Scope::Cluster => feed.publish_leader(sample),
        Scope::Selected => feed.set_leader(sample),
        Scope::Promotion => feed.publish_claim(sample),
        Scope::Shard => {}
    }
    let recorded = match scope {
        Scope::Cluster | Scope::Selected => folder.append_leader(sample),
        Scope::Shard | Scope::Promotion => folder.append_shard_leader(sample),
    };
    if let Err(error) = recorded {
        tracing::warn!("cannot record the leader: {error}");
    }
}

/// What a node claims to lead.
#[derive(Clone, Copy, PartialEq)]
enum Scope {
    Cluster,
    /// Several such claims are no split brain.
    Shard,
    /// A shard, after it had denied leading one.
    Promotion,
    /// The shard whose leader a fault would select. That changes without an election.
    Selected,
}

struct Sampler<'a> {
    driver: &'a dyn Driver,
    cluster: Cluster,
    clock: Clock,
    pauses: Pauses,
    keep: &'a dyn Fn(Scope, LeaderSample),
}

impl Sampler<'_> {
    /// Finds out on the healthy cluster how the leader can be asked for, then keeps asking.
    async fn run(&self, singly: bool, has_primary: bool) {
        let nodes = if singly { &self.cluster.nodes[..] } else { &[] };
        let follow_each =
            |scope| join_all(nodes.iter().map(move |it| self.follow(scope, Some(it))));
        // A workload that needs the leader must not lose it to an election at the start.
        for _ in 0..if has_primary { usize::MAX } else { TRIES } {
            let claims = join_all(nodes.iter().map(|node| self.ask(Some(node)))).await;
            match claims.iter().filter(|claim| claim.leader.is_some()).count() {
                1 => {
                    follow_each(Scope::Cluster).await;
                }
                count @ 2.. if count < nodes.len() || has_primary => {
                    let leader =
                        OptionFuture::from(has_primary.then(|| self.follow(Scope::Selected, None)));
                    join(leader, follow_each(Scope::Shard)).await;
                }
                // Multi-primary, or shards without replicas: nothing fails over.
                2.. => return,
                _ if self.ask(None).await.leader.is_some() => {
                    self.follow(Scope::Cluster, None).await
                }
                _ => sleep(self.pauses.1).await,
            }
        }
    }

    /// Never returns.
    async fn follow(&self, scope: Scope, node: Option<&Node>) {
        let Pauses(shortest, longest) = self.pauses;
        let (mut fastest, mut has_denied) = (TIMEOUT, false);
        loop {
            let sample = self.ask(node).await;
            let took = sample.responded.since(sample.asked);
            let is_promotion = scope == Scope::Shard && has_denied && sample.leader.is_some();
            has_denied = sample.leader.is_none() && (has_denied || took < TIMEOUT);
            (self.keep)(if is_promotion { Scope::Promotion } else { scope }, sample);
            fastest = fastest.min(took);
            // Connections to a paused server pile up in its accept queue.
            let pause = if took >= TIMEOUT { longest } else { fastest * PAUSE_FACTOR };
            sleep(pause.clamp(shortest, longest)).await;
        }
    }

    /// Asks one node whether it leads, or the whole cluster who does.
    async fn ask(&self, node: Option<&Node>) -> LeaderSample {
        let mut cluster = self.cluster.clone();
        cluster.nodes.retain(|other| node.is_none_or(|node| other == node));
        let node: Option<Name> = node.map(|node| node.name.clone());
        let asked = self.clock.now();
        let response = timeout(TIMEOUT, self.driver.primary(&cluster)).await;
        let leader = response.ok().and_then(Result::ok).flatten();
        let leader = leader.filter(|leader| node.as_ref().is_none_or(|node| node == leader));
        LeaderSample { asked, responded: self.clock.now(), node, leader }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use async_trait::async_trait;
    use splitbrain_targets::driver::Client;

    use super::*;

    /// The nodes that claim to lead.
    struct Claims(&'static [&'static str]);

    #[async_trait]
    impl Driver for Claims {
        async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
            Err("the sampler opens no client".into())
        }

        async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
            let mut names = cluster.nodes.iter().map(|node| node.name.clone());
            Ok(names.find(|name| self.0.contains(&name.as_str())))
        }
    }

    /// The first three samples of a scope as `asked:leader`; fewer if the sampler takes no more.
    async fn sampled(
        wanted: Scope,
        claims: &'static [&'static str],
        singly: bool,
        has_primary: bool,
    ) -> String {
        let node = |index| Node {
            name: format!("n{index}").into(),
            index,
            ip: [127, 0, 0, 1].into(),
            port: None,
        };
        let samples = RefCell::new(Vec::new());
        let keep = |scope: Scope, sample: LeaderSample| {
            if scope != wanted {
                return;
            }
            let name = |name: Option<Name>| name.map_or("-".into(), |name| name.to_string());
            samples.borrow_mut().push(format!("{}:{}", name(sample.node), name(sample.leader)));
        };
        let pause = Duration::from_millis(1);
        let sampler = Sampler {
            driver: &Claims(claims),
            cluster: Cluster::new((1..=3).map(node).collect(), [].into()),
            clock: Clock::start(),
            pauses: Pauses(pause, pause),
            keep: &keep,
        };
        let _ = timeout(10 * pause, sampler.run(singly, has_primary)).await;
        let first: Vec<String> = samples.take().into_iter().take(3).collect();
        first.join(" ")
    }

    #[tokio::test(start_paused = true)]
    async fn the_claims_of_shards_are_kept_apart() {
        for has_primary in [false, true] {
            let sampled = |claims| sampled(Scope::Shard, claims, true, has_primary);
            assert_eq!(sampled(&["n1", "n3"]).await, "n1:n1 n2:- n3:n3");
            assert_eq!(sampled(&["n2"]).await, "");
            assert_eq!(sampled(&["n1", "n2", "n3"]).await.is_empty(), !has_primary);
        }
        assert_eq!(sampled(Scope::Selected, &["n1", "n3"], true, true).await, "-:n1 -:n1 -:n1");
    }

    #[tokio::test(start_paused = true)]
    async fn nodes_are_asked_singly_only_where_one_claim_is_normal() {
        let sampled =
            |claims, singly, has_primary| sampled(Scope::Cluster, claims, singly, has_primary);
        assert_eq!(sampled(&["n2"], true, false).await, "n1:- n2:n2 n3:-");
        assert_eq!(sampled(&["n2"], false, false).await, "-:n2 -:n2 -:n2");
        assert_eq!(sampled(&["n1", "n3"], true, true).await, "");
        assert_eq!(sampled(&["n1", "n3"], true, false).await, "");
        assert_eq!(sampled(&[], true, false).await, "");
    }
}
