//! Who can connect to whom: rounds in which every node tries to connect to every other.
//!
//! Where probers cannot run, this is what alone shows that a link was cut and came back. A connection
//! takes packets in both directions, so a round tells which *pairs* are cut; which direction, the
//! counters of the rules say.
//!
//! Each attempt costs three processes, and a project may have dozens of containers. A link of a supporting
//! node is therefore tested only around the partitions that affect it.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::ruleset::{Ruleset, reversed};
use splitbrain_sandbox::link_log::LinkLog;
use splitbrain_sandbox::{LinkEvent, LinkState};
use splitbrain_support::clock::Clock;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::attach::agent::node_agent::{Attempt, Keeper, KeeperError, Response};
use crate::attach::pods::Pods;

/// Pause between two rounds while links are cut.
const PAUSE: Duration = Duration::from_millis(500);
/// As in the node agent's `connect`.
const CONNECT_LIMIT: Duration = Duration::from_secs(1);

/// One round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Round {
    pub began: Time,
    pub ended: Time,
    /// Whether each attempt reached the other node. A closed port counts: its server may be down. So does a
    /// pair that a link fault impairs and no partition blocks, because that fault verifies it.
    pub reached: BTreeMap<Link, bool>,
    /// The attempts that a reject rule refused.
    pub rejected: BTreeSet<Link>,
    /// The connections through Kubernetes Services that should have been blocked, as sentences.
    pub leaks: Vec<String>,
}

impl Round {
    /// Whether every attempt was answered.
    pub fn is_whole(&self) -> bool {
        self.reached.values().all(|reached| *reached)
    }
}

/// Makes rounds and keeps them.
pub struct Rounds {
    pub(super) clock: Clock,
    keepers: Arc<Vec<Keeper>>,
    /// The links between these nodes are always tested.
    database: Vec<Name>,
    /// Their Services are tried too.
    pub pods: Option<Arc<Pods>>,
    kept: Mutex<Kept>,
}

struct Kept {
    attempts: Vec<Vec<Attempt>>,
    /// The ruleset that is in effect.
    blocked: Ruleset,
    /// The other links that are tested.
    focus: BTreeSet<Link>,
    rounds: Vec<Round>,
    /// Where changes of links go, unless probers see them sooner.
    links: Option<LinkLog>,
    /// The links of each link fault, and its end.
    impairments: Vec<(BTreeSet<Link>, Option<Time>)>,
    /// The end of each node's last outage.
    outages: BTreeMap<Name, Option<Time>>,
}

impl Rounds {
    /// `attempts` are those of each keeper, and then those of this host.
    pub fn new(
        clock: Clock,
        keepers: Arc<Vec<Keeper>>,
        database: Vec<Name>,
        attempts: Vec<Vec<Attempt>>,
        links: Option<LinkLog>,
    ) -> Rounds {
        let (blocked, focus, rounds, impairments, outages) = Default::default();
        let kept =
            Mutex::new(Kept { attempts, blocked, focus, rounds, links, impairments, outages });
        Rounds { clock, keepers, database, pods: None, kept }
    }

    pub fn with_pods(self, pods: Option<Arc<Pods>>) -> Rounds {
        Rounds { pods, ..self }
    }

    /// Makes these attempts from now on.
    pub fn attempt(&self, attempts: Vec<Vec<Attempt>>) {
        self.kept().attempts = attempts;
    }

    /// Sets the ruleset under which the following rounds are made.
    pub fn expect(&self, blocked: &Ruleset) {
        self.kept().blocked.clone_from(blocked);
    }

    /// Also tests these links from now on, in both directions, instead of the previous ones.
    pub fn focus_on(&self, links: &BTreeSet<Link>) {
        self.kept().focus = links.iter().flat_map(|link| [link.clone(), reversed(link)]).collect();
    }

    pub fn tests(&self, link: &Link) -> bool {
        self.database.contains(&link.from) && self.database.contains(&link.to)
            || self.kept().focus.contains(link)
    }

    /// Notes that a link fault is about to affect these links. Returns a ticket for its end.
    pub fn begin_impairment(&self, links: BTreeSet<Link>) -> usize {
        let impairments = &mut self.kept().impairments;
        impairments.push((links, None));
        impairments.len() - 1
    }

    pub fn end_impairment(&self, ticket: usize) {
        self.kept().impairments[ticket].1 = Some(self.clock.now());
    }

    pub fn has_link_fault(&self) -> bool {
        self.kept().impairments.iter().any(|(_, end)| end.is_none())
    }

    /// Notes that a node's network may be down from now on.
    pub fn begin_outage(&self, node: &Name) {
        self.kept().outages.insert(node.clone(), None);
    }

    pub fn end_outage(&self, node: &Name) {
        self.kept().outages.insert(node.clone(), Some(self.clock.now()));
    }

    /// The nodes that have had an outage at some time since then.
    pub fn down_since(&self, since: Time) -> Vec<Name> {
        let kept = self.kept();
        let recent = kept.outages.iter().filter(|(_, end)| end.is_none_or(|end| end >= since));
        recent.map(|(node, _)| node.clone()).collect()
    }

    /// The links that a link fault or an outage has affected at some time since then.
    pub fn impaired_since(&self, since: Time) -> BTreeSet<Link> {
        let down = self.down_since(since);
        let is_down = |link: &Link| down.contains(&link.from) || down.contains(&link.to);
        let of_outages = self.ports().into_keys().filter(is_down);
        let of_outages = of_outages.flat_map(|link| [reversed(&link), link]);
        let kept = self.kept();
        let recent = kept.impairments.iter().filter(|(_, end)| end.is_none_or(|end| end >= since));
        recent.flat_map(|(links, _)| links.iter().cloned()).chain(of_outages).collect()
    }

    /// The attempts that may time out only because of a link fault or an outage.
    fn excused(&self, blocked: &Ruleset, since: Time) -> BTreeSet<Link> {
        let impaired = self.impaired_since(since);
        let is_excused = |(link, port): &(Link, u16)| {
            (impaired.contains(link) || impaired.contains(&reversed(link)))
                && self.tests(link)
                && !blocked.blocks_connection(link, Some(*port))
        };
        self.ports().into_iter().filter(is_excused).map(|(link, _)| link).collect()
    }

    /// The port that is tried on each link.
    pub fn ports(&self) -> BTreeMap<Link, u16> {
        self.kept().attempts.iter().flatten().map(|it| (it.link.clone(), it.port)).collect()
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes one round: some tens of milliseconds, a second if a link is cut.
    ///
    /// # Errors
    /// If a machine cannot try.
    pub async fn make(&self) -> Result<Round, KeeperError> {
        let began = self.clock.now();
        let mut attempts = self.kept().attempts.clone();
        let blocked = self.kept().blocked.clone();
        let excused = self.excused(&blocked, began);
        attempts
            .iter_mut()
            .for_each(|all| all.retain(|it| self.tests(&it.link) && !excused.contains(&it.link)));
        let ports = self.ports();
        let tries = self.keepers.iter().zip(&attempts);
        let (tried, from_here, leaks) = tokio::join!(
            try_join_all(tries.map(|(keeper, attempts)| keeper.handshakes(attempts))),
            join_all(attempts.iter().skip(self.keepers.len()).flatten().map(connect_from_here)),
            try_join_all(self.pods.iter().map(|pods| pods.probe_services(&blocked))),
        );
        let (reached, rejected) = Default::default();
        let mut round =
            Round { began, ended: self.clock.now(), reached, rejected, leaks: leaks?.concat() };
        for (link, response) in tried?.into_iter().flatten().chain(from_here) {
            let is_rejected =
                response == Response::Refused && blocked.refuses(&link, ports.get(&link).copied());
            round.reached.insert(link.clone(), response != Response::Timeout && !is_rejected);
            round.rejected.extend(is_rejected.then_some(link));
        }
        // A link fault may have begun meanwhile.
        round.reached.extend(self.excused(&blocked, began).into_iter().map(|link| (link, true)));
        self.keep(round.clone());
        Ok(round)
    }

    /// Makes rounds until one is whole, for at most `limit`. An attempt may fail just because a machine is
    /// busy, so a slow round uses up no more of the limit than its attempts may take.
    ///
    /// # Errors
    /// As [`Rounds::make`].
    pub async fn make_until_whole(&self, mut limit: Duration) -> Result<(), KeeperError> {
        loop {
            let round = self.make().await?;
            limit = limit.saturating_sub(round.ended.since(round.began).min(CONNECT_LIMIT));
            if round.is_whole() || limit.is_zero() {
                return Ok(());
            }
        }
    }

    /// Makes rounds until it is dropped; returns only if a machine cannot try.
    pub async fn go_on(&self) -> KeeperError {
        loop {
            if let Err(error) = self.make().await {
                return error;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Every round that began at `since` or later.
    pub fn since(&self, since: Time) -> Vec<Round> {
        self.kept().rounds.iter().filter(|round| round.began >= since).cloned().collect()
    }

    fn keep(&self, round: Round) {
        let mut kept = self.kept();
        let changes = changes(kept.rounds.last(), &round);
        if let Some(links) = &mut kept.links {
            changes.iter().for_each(|event| links.write(event));
        }
        kept.rounds.push(round);
    }
}

async fn connect_from_here(attempt: &Attempt) -> (Link, Response) {
    let connected = timeout(CONNECT_LIMIT, TcpStream::connect((attempt.ip, attempt.port))).await;
    let response = match connected {
        Ok(Ok(_)) => Response::Accepted,
        Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => Response::Refused,
        _ => Response::Timeout,
    };
    (attempt.link.clone(), response)
}

/// The links that went down or came up since the round before. A link goes down when it was first
/// tried in vain, and up when it was answered.
fn changes(before: Option<&Round>, round: &Round) -> Vec<LinkEvent> {
    let was = |link: &Link| before.and_then(|before| before.reached.get(link)).copied();
    let changed = round.reached.iter().filter(|(link, now)| was(link) != Some(**now));
    let event = |(link, now): (&Link, &bool)| LinkEvent {
        time: if *now { round.ended } else { round.began },
        from: link.from.clone(),
        to: link.to.clone(),
        link: if *now { LinkState::Up } else { LinkState::Down },
    };
    // Nothing is told of a link that was never up.
    changed.filter(|(link, now)| **now || was(link).is_some()).map(event).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use async_trait::async_trait;

    use super::*;
    use crate::access::{AccessError, Machine, Output};

    /// Takes 5 s to connect, and succeeds only from the third attempt on.
    #[derive(Default)]
    struct Busy {
        attempts: AtomicUsize,
    }

    #[async_trait]
    impl Machine for Busy {
        fn name(&self) -> &str {
            "busy"
        }

        async fn run(&self, command: &[&str], _: &[u8]) -> Result<Output, AccessError> {
            if command[4] == "connect" {
                tokio::time::sleep(Duration::from_secs(5)).await;
            }
            let said = match command[4] {
                "connect" if self.attempts.fetch_add(1, Ordering::Relaxed) < 2 => "n1 n2 no",
                "connect" => "n1 n2 yes",
                _ => "iptables",
            };
            Ok(Output { status: 0, stdout: said.into(), stderr: Vec::new() })
        }
    }

    async fn rounds() -> Rounds {
        let keeper = Keeper::claim(Arc::new(Busy::default()), "test").await.unwrap();
        let link = Link { from: "n1".into(), to: "n2".into() };
        let attempt = Attempt { link, ip: [10, 0, 0, 2].into(), port: 1, group: None };
        Rounds::new(
            Clock::start(),
            Arc::new(vec![keeper]),
            vec!["n1".into(), "n2".into()],
            vec![vec![attempt]],
            None,
        )
    }

    fn whole(rounds: &Rounds) -> Vec<bool> {
        rounds.since(Time(0)).iter().map(Round::is_whole).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_round_is_retried_however_slow_it_was() {
        let busy = rounds().await;
        busy.make_until_whole(3 * CONNECT_LIMIT).await.unwrap();
        assert_eq!(whole(&busy), [false, false, true]);

        let hurried = rounds().await;
        hurried.make_until_whole(2 * CONNECT_LIMIT).await.unwrap();
        assert_eq!(whole(&hurried), [false, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_supporting_node_is_tested_only_for_a_partition_that_affects_it() {
        let rounds = Rounds { database: vec!["n1".into()], ..rounds().await };
        assert!(rounds.make().await.unwrap().reached.is_empty());
        rounds.focus_on(&[Link { from: "n2".into(), to: "n1".into() }].into());
        assert_eq!(rounds.make().await.unwrap().reached.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn an_impaired_pair_is_tested_only_while_a_partition_blocks_it() {
        let rounds = rounds().await;
        let back = BTreeSet::from([Link { from: "n2".into(), to: "n1".into() }]);
        let ticket = rounds.begin_impairment(back.clone());
        rounds.expect(&Ruleset::dropping(&back));
        assert!(!rounds.make().await.unwrap().is_whole());
        rounds.expect(&Ruleset::default());
        assert!(rounds.make().await.unwrap().is_whole());
        rounds.end_impairment(ticket);
        assert_eq!(rounds.impaired_since(Time(0)), back);
        assert!(rounds.impaired_since(Time::MAX).is_empty());
    }
}
