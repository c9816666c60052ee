//! Who can connect to whom: rounds in which every node tries to connect to every other.
//!
//! Where probers cannot run, this is what alone shows that a link was cut and came back. A connection
//! takes packets in both directions, so a round tells which *pairs* are cut; which direction, the
//! counters of the rules say.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Link;

use super::keeper::{Attempt, Keeper, KeeperError, Response};
use crate::faults::partition::ruleset::Ruleset;
use crate::sandbox::link_log::LinkLog;
use crate::sandbox::{LinkEvent, LinkState};
use crate::support::clock::Clock;

/// Pause between two rounds while links are cut.
const PAUSE: Duration = Duration::from_millis(500);

/// One round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Round {
    pub began: Time,
    pub ended: Time,
    /// Whether each attempt reached the other node. A closed port counts: its server may be down.
    pub reached: BTreeMap<Link, bool>,
    /// The attempts that a reject rule refused.
    pub rejected: BTreeSet<Link>,
}

impl Round {
    /// Whether every attempt was answered.
    pub fn is_whole(&self) -> bool {
        self.reached.values().all(|reached| *reached)
    }
}

/// Makes rounds and keeps them.
pub struct Rounds {
    clock: Clock,
    keepers: Arc<Vec<Keeper>>,
    kept: Mutex<Kept>,
}

struct Kept {
    attempts: Vec<Vec<Attempt>>,
    /// The ruleset that is in effect.
    blocked: Ruleset,
    rounds: Vec<Round>,
    /// Where changes of links go, unless probers see them sooner.
    links: Option<LinkLog>,
}

impl Rounds {
    /// `attempts` are those of each keeper.
    pub fn new(
        clock: Clock,
        keepers: Arc<Vec<Keeper>>,
        attempts: Vec<Vec<Attempt>>,
        links: Option<LinkLog>,
    ) -> Rounds {
        let kept =
            Mutex::new(Kept { attempts, blocked: Ruleset::default(), rounds: Vec::new(), links });
        Rounds { clock, keepers, kept }
    }

    /// Makes these attempts from now on.
    pub fn attempt(&self, attempts: Vec<Vec<Attempt>>) {
        self.kept().attempts = attempts;
    }

    /// Sets the ruleset under which the following rounds are made.
    pub fn expect(&self, blocked: &Ruleset) {
        self.kept().blocked.clone_from(blocked);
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
        let attempts = self.kept().attempts.clone();
        let blocked = self.kept().blocked.clone();
        let ports = self.ports();
        let tries = self.keepers.iter().zip(&attempts);
        let tried =
            try_join_all(tries.map(|(keeper, attempts)| keeper.handshakes(attempts))).await?;
        let (reached, rejected) = Default::default();
        let mut round = Round { began, ended: self.clock.now(), reached, rejected };
        for (link, response) in tried.into_iter().flatten() {
            let is_rejected =
                response == Response::Refused && blocked.refuses(&link, ports.get(&link).copied());
            round.reached.insert(link.clone(), response != Response::Timeout && !is_rejected);
            round.rejected.extend(is_rejected.then_some(link));
        }
        self.keep(round.clone());
        Ok(round)
    }

    /// Makes rounds until one is whole; none begins at `until` or later, except for the first. An
    /// attempt may be in vain just because a machine is busy.
    ///
    /// # Errors
    /// As [`Rounds::make`].
    pub async fn make_until_whole(&self, until: Time) -> Result<(), KeeperError> {
        while !self.make().await?.is_whole() && self.clock.now() < until {}
        Ok(())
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
    use crate::backend::access::{AccessError, Machine, Output};

    /// Connects only from the third attempt on.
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
        Rounds::new(Clock::start(), Arc::new(vec![keeper]), vec![vec![attempt]], None)
    }

    fn whole(rounds: &Rounds) -> Vec<bool> {
        rounds.since(Time(0)).iter().map(Round::is_whole).collect()
    }

    #[tokio::test]
    async fn rounds_in_vain_are_made_again_until_there_is_no_time_left() {
        let busy = rounds().await;
        busy.make_until_whole(busy.clock.now() + Duration::from_secs(60)).await.unwrap();
        assert_eq!(whole(&busy), [false, false, true]);

        let hurried = rounds().await;
        hurried.make_until_whole(Time(0)).await.unwrap();
        assert_eq!(whole(&hurried), [false]);
    }
}
