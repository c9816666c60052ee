//! Which episodes a hunt draws, and in which order.
//!
//! The deck is dealt in rounds. The first has every pattern that follows from the properties
//! of the faults. Later rounds add crash points, the audit's schedules and all other pairs.

use super::crash_points::Progress;
use super::effects::{
    ADMINISTERS, CAUSES_RETRIES, DAMAGES_FILES, DEPOSES, DISTORTS_TIME, ENDS_PROCESS, Effect,
    LEAVES_BEHIND, Property, REWRITES_STATE,
};
use super::faults::Random;
use super::novelty::Novelty;
use crate::faults::NodeState;
use crate::spec::PhaseSpec;
use Effect::{
    ClockSkew, Crash, Delay, Isolation, LateMessages, Maintenance, Membership, Pause, SlowSync,
    Truncation, WriteError,
};
use Pattern::{After, Alone, AnyOther, Audit, Backlog, CrashPoints, During, Prolonged, Repeated};

/// The weight of a pattern that is dealt once per round.
const EVERY_ROUND: u32 = 4;

/// A class of episodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pattern {
    Alone(Effect),
    /// For several failover times.
    Prolonged(Effect),
    /// Several times, without a recovery in between.
    Repeated(Effect),
    /// The second comes during the first.
    During(Effect, Effect),
    /// The second comes just after the heal of the first.
    After(Effect, Effect),
    /// While another service is paused, so that work for it has piled up.
    Backlog(Effect),
    /// Exactly before or after file operations.
    CrashPoints(Effect),
    /// A phase of an audit schedule.
    Audit(Focus),
    /// Stands for the single faults and pairs that no rule names. It is never dealt itself.
    AnyOther(Focus),
}

/// The bugs that a run is after. They need different loads, and a restart repairs a replica that has
/// diverged only in memory, so a run has one focus.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Focus {
    /// No process ends.
    Consistency,
    /// Every episode ends processes.
    Durability,
}

impl Focus {
    pub fn of(phase: &PhaseSpec) -> Focus {
        let mut kinds = phase.faults().iter().filter_map(|fault| fault.kind());
        if kinds.any(|it| it.leaves == NodeState::Ended) {
            Focus::Durability
        } else {
            Focus::Consistency
        }
    }
}

/// Makes a pattern of two effects.
type Order = fn(Effect, Effect) -> Pattern;

/// The pairs of the first round, each with its weight.
const PAIRS: &[(Order, Property, Property, u32)] = &[
    // A delay widens the window between two steps of a protocol, and the second fault falls into it.
    (During, &[Delay, SlowSync], ENDS_PROCESS, 6),
    (During, &[Delay], DEPOSES, 4),
    // Messages from before a change of leader arrive after it.
    (During, &[LateMessages], DEPOSES, 6),
    // A node that cannot ask the others relies on its own sense of time.
    (During, &[Isolation], DISTORTS_TIME, 4),
    // A node returns after the others have discarded what it missed.
    (During, LEAVES_BEHIND, &[Maintenance], 2),
    // The old and the new configuration have different majorities.
    (During, &[Membership], LEAVES_BEHIND, 3),
    // Damage to stored state stays hidden until a restart.
    (After, &[WriteError], ENDS_PROCESS, 3),
    (After, REWRITES_STATE, ENDS_PROCESS, 2),
];

/// Makes a pattern of one effect.
type Form = fn(Effect) -> Pattern;

/// The single faults of the first round, each with its weight.
const SINGLES: &[(Form, Property, u32)] = &[
    (Alone, &[Isolation], 8),
    (Alone, ENDS_PROCESS, 4),
    (Alone, &[Delay], 6),
    (Alone, CAUSES_RETRIES, 3),
    (Alone, ADMINISTERS, 3),
    (Alone, &[ClockSkew, Truncation], 2),
    (Prolonged, &[Isolation], 4),
    (Prolonged, &[Pause, Crash], 1),
    (Repeated, ENDS_PROCESS, 4),
    (Repeated, &[Isolation, Pause], 4),
];

impl Pattern {
    fn effects(self) -> Vec<Effect> {
        match self {
            Alone(it) | Prolonged(it) | Repeated(it) | Backlog(it) | CrashPoints(it) => vec![it],
            During(first, second) | After(first, second) => vec![first, second],
            Audit(_) | AnyOther(_) => Vec::new(),
        }
    }

    fn has(self, property: Property) -> bool {
        self.effects().iter().any(|effect| effect.is(property))
    }

    pub fn focus(self) -> Focus {
        match self {
            Audit(focus) | AnyOther(focus) => focus,
            _ if self.has(ENDS_PROCESS) || self.has(&[Truncation]) => Focus::Durability,
            _ => Focus::Consistency,
        }
    }

    pub fn damages_files(self) -> bool {
        self.has(DAMAGES_FILES)
    }

    fn name(self) -> String {
        format!("{self:?}")
    }
}

#[derive(Clone, Copy)]
struct Card {
    pattern: Pattern,
    weight: u32,
    /// Counted from 0.
    first_round: u32,
}

impl Card {
    /// The round in which it is dealt next.
    fn round(&self, novelty: &Novelty) -> u32 {
        self.first_round + novelty.count(&self.pattern.name()) * EVERY_ROUND / self.weight
    }
}

/// The patterns for one target.
pub struct Deck {
    cards: Vec<Card>,
    /// What [`AnyOther`] stands for.
    others: Vec<Pattern>,
}

impl Deck {
    /// `effects` can be injected, and `services` is the number of services, including the database.
    pub fn new(effects: &[Effect], services: usize, points: Progress) -> Deck {
        let mut cards = Vec::new();
        let mut add =
            |pattern, weight, first_round| cards.push(Card { pattern, weight, first_round });
        for &(form, property, weight) in SINGLES {
            property.iter().for_each(|it| add(form(*it), weight * services.max(1) as u32, 0));
        }
        for &(order, first, second, weight) in PAIRS {
            pairs(order, first, second).for_each(|pattern| add(pattern, weight, 0));
        }
        for &effect in ENDS_PROCESS {
            if services > 1 {
                add(Backlog(effect), 8 * services as u32, 0);
            }
            match points {
                Progress::NoneSeen => {}
                Progress::Exploring => add(CrashPoints(effect), 48, 1),
                Progress::Explored => add(CrashPoints(effect), 12, 1),
            }
        }
        for focus in [Focus::Consistency, Focus::Durability] {
            add(Audit(focus), 4, 1);
            add(AnyOther(focus), 12, 1);
        }
        cards.retain(|card| card.pattern.effects().iter().all(|it| effects.contains(it)));

        // A truncation has a form of its own, and a membership change needs a working cluster to begin.
        let first = Vec::from_iter(effects.iter().copied().filter(|it| *it != Truncation));
        let second = Vec::from_iter(first.iter().copied().filter(|it| *it != Membership));
        let others = first.iter().copied().map(Alone);
        let others =
            others.chain(pairs(During, &first, &second)).chain(pairs(After, &first, &second));
        let others = others.filter(|it| cards.iter().all(|card| card.pattern != *it)).collect();
        Deck { cards, others }
    }

    /// Whether patterns of the first round are left that `fits` accepts.
    pub fn is_first_round(&self, novelty: &Novelty, fits: &dyn Fn(Pattern) -> bool) -> bool {
        self.cards.iter().any(|card| fits(card.pattern) && card.round(novelty) == 0)
    }

    /// One of the patterns that `fits` accepts, from the earliest round that has any left.
    pub fn deal(
        &self,
        fits: &dyn Fn(Pattern) -> bool,
        novelty: &mut Novelty,
        random: &mut Random,
    ) -> Option<Pattern> {
        let mut cards = Vec::from_iter(self.cards.iter().filter(|card| fits(card.pattern)));
        let round = cards.iter().map(|card| card.round(novelty)).min()?;
        cards.retain(|card| card.round(novelty) == round);
        match novelty.choose(&cards, |card| (card.pattern.name(), card.weight), random)?.pattern {
            AnyOther(focus) => {
                let others = self.others.iter().copied();
                let others = Vec::from_iter(others.filter(|it| it.focus() == focus && fits(*it)));
                novelty.choose(&others, |it| (it.name(), 1), random).copied()
            }
            pattern => Some(pattern),
        }
    }
}

fn pairs(order: Order, first: &[Effect], second: &[Effect]) -> impl Iterator<Item = Pattern> {
    first.iter().flat_map(move |a| second.iter().map(move |b| order(*a, *b)))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    fn dealt(deck: &Deck, seed: u64, count: usize) -> Vec<Pattern> {
        let (mut novelty, mut random) = (Novelty::default(), Random::seed_from_u64(seed));
        (0..count).filter_map(|_| deck.deal(&|_| true, &mut novelty, &mut random)).collect()
    }

    #[test]
    fn the_first_round_comes_first_and_has_only_what_the_target_supports() {
        let deck = Deck::new(&[Crash, Delay], 1, Progress::Explored);
        let round = [
            Alone(Crash),
            Alone(Delay),
            Alone(Delay),
            Prolonged(Crash),
            Repeated(Crash),
            During(Delay, Crash),
            During(Delay, Crash),
        ];
        for seed in 0..20 {
            let all = dealt(&deck, seed, 40);
            let (first, later) = all.split_at(round.len());
            assert!(round.iter().all(|it| first.contains(it)), "{first:?}");
            assert!(first.iter().all(|it| round.contains(it)), "{first:?}");
            assert!(later.contains(&CrashPoints(Crash)), "{later:?}");
            assert!(later.iter().any(|it| deck.others.contains(it)), "{later:?}");
        }
    }

    #[test]
    fn no_pattern_is_in_the_deck_twice() {
        let effects = SINGLES.iter().flat_map(|it| it.1).chain(PAIRS.iter().flat_map(|it| it.1));
        let deck = Deck::new(&Vec::from_iter(effects.copied()), 2, Progress::Explored);
        let names =
            std::collections::BTreeSet::from_iter(deck.cards.iter().map(|it| it.pattern.name()));
        assert_eq!(names.len(), deck.cards.len());
    }
}
