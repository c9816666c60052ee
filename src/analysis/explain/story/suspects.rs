//! The faults that can have caused a violation: those that touched the nodes of its values while these should
//! have replicated, or that could take them from a node later. Nearness in time alone makes no suspect.

use std::collections::BTreeSet;

use splitbrain_checkers::history::{Function, Name, Operation, Outcome, Time};
use splitbrain_sandbox::hosts::CLIENTS;

use super::outage::hang_before_faults;
use super::record::{Record, is_at};
use super::stall::Stall;
use super::subject::Subject;
use super::trail::Trail;
use super::values::{is_removal, shows};
use crate::cluster::faults::{Fault, LAG};
use crate::input::describe::{end, is_read, is_routed};
use crate::judge::checks::Role;

pub(super) struct Suspects<'r> {
    /// The likeliest first.
    pub faults: Vec<Fault<'r>>,
    /// The nodes that the violation is about, in the order of the plan.
    pub nodes: Vec<Name>,
    /// When it went wrong at the earliest.
    pub time: Time,
    /// If it began well before the missing write.
    pub stall: Option<Stall<'r>>,
}

impl<'r> Suspects<'r> {
    /// `proven` is the fault of a pattern. No later one is the cause.
    pub fn of(record: &Record<'r>, subject: &Subject<'r>, proven: Option<Fault<'r>>) -> Self {
        let mut suspects = match subject.trail.observer {
            Some(observer) => Route::of(record, subject, observer).suspects(),
            None => of_failure(record, subject),
        };
        // A call that failed can leave a file damaged, which only a later restart shows.
        let has_failed_call = |fault: &&Fault<'r>| {
            let mut calls = fault.record().into_iter().flat_map(|it| it.failed_calls());
            fault.commanded <= subject.time && calls.any(|it| suspects.nodes.contains(&it.node))
        };
        let mut damaging =
            Vec::from_iter(record.faults.iter().rev().filter(has_failed_call).copied());
        damaging.retain(|it| !suspects.faults.contains(it));
        let second = suspects.faults.len().min(1);
        suspects.faults.splice(second..second, damaging);
        if let Some(proven) = proven {
            suspects.faults.retain(|it| *it != proven && it.commanded <= proven.ended);
            suspects.faults.insert(0, proven);
        }
        suspects
    }
}

/// A failure has no values. A process depends on the faults that are in effect, on the last one of its
/// node, and on those that can have changed its files. The user's command or client depends on all.
fn of_failure<'r>(record: &Record<'r>, subject: &Subject<'_>) -> Suspects<'r> {
    let hang = subject.result.and_then(|it| hang_before_faults(record, it));
    let (time, failed) = (hang.map_or(subject.time, end), subject.failed_nodes(record));
    let nodes =
        if failed.is_empty() { record.run.plan.target.nodes.all_names() } else { failed.clone() };
    let mut faults = record.faults.clone();
    faults.retain(|it| it.commanded <= time);
    faults.reverse();
    let own = faults.iter().copied().find(|it| nodes.iter().any(|node| it.touches(node)));
    let is_users =
        subject.result.is_some_and(|it| matches!(it.role(), Role::Command | Role::Client(_)));
    // An outage names its node only in its failed requests.
    let unserved = subject.witness.operations.iter().filter_map(|it| it.node.as_ref());
    let affected = Vec::from_iter(failed.iter().chain(unserved));
    faults.retain(|it| {
        let is_lasting = it.record().is_some_and(|it| it.may_lose_data());
        is_users
            || is_lasting && affected.iter().any(|node| it.touches(node))
            || time <= record.recovered(it)
            || own.is_some_and(|own| it.overlaps(own.commanded, own.ended))
    });
    faults.sort_by_key(|it| Some(*it) != own);
    Suspects { faults, nodes, time, stall: None }
}

/// The way from the sources of a violation to its observer.
struct Route<'s, 'r> {
    record: &'s Record<'r>,
    trail: &'s Trail<'r>,
    observer: &'r Operation,
    /// The nodes whose state is wrong.
    lacking: Vec<Name>,
    /// Those, and the nodes of the other operations.
    nodes: Vec<Name>,
    /// No fault after this is the cause.
    wrong: Time,
}

impl<'s, 'r> Route<'s, 'r> {
    fn of(record: &'s Record<'r>, subject: &'s Subject<'r>, observer: &'r Operation) -> Self {
        let (trail, holders) = (&subject.trail, &record.holders);
        // Only the leader says which node served a transaction, or a request to a sharded cluster.
        let is_placed = |it: &Operation| {
            let is_sharded = record.run.cluster.has_shard_leaders();
            let is_forwarded = is_routed(it) || is_sharded && it.f != Function::ReplicaRead;
            it.node.is_some() && !(is_forwarded && record.leaders(it.invoke).is_empty())
        };
        let lacking = match trail.is_everywhere || !is_placed(observer) {
            true => holders.clone(),
            false => Vec::from_iter(observer.node.clone()),
        };
        let reads = subject.witness.operations.iter().filter(|it| is_read(it));
        let others = trail.sources.iter().copied().chain(reads).filter_map(|it| it.node.as_ref());
        let named = BTreeSet::from_iter(others.chain(&lacking));
        let mut nodes = record.run.plan.target.nodes.all_names();
        nodes.retain(|it| named.contains(it));
        let wrong = trail.onset.wrong.unwrap_or(subject.time).min(subject.time);
        Route { record, trail, observer, lacking, nodes, wrong }
    }

    fn suspects(self) -> Suspects<'r> {
        let Route { record, trail, observer, .. } = self;
        let write = trail.sources.first().copied();
        let write = write.filter(|_| trail.is_missed && !trail.is_everywhere);
        let stall = write.and_then(|it| Stall::of(record, it, observer));
        let mut faults = self.in_transit(stall.as_ref());
        let is_explained = faults.iter().any(|it| self.explains(it));
        let all = || record.faults.iter();
        // Replicas that a fault spares can restore what it destroys.
        let mut destroying = Vec::from_iter(all().filter(|it| self.may_destroy(it)));
        destroying.sort_by_key(|it| self.lacking.iter().any(|node| !it.touches(node)));
        faults.extend(destroying);
        faults.extend(all().filter(|it| self.deposes_successor(it)));
        faults.extend(all().filter(|it| self.disturbs_observer(it)));
        faults.extend(all().filter(|it| !is_explained && self.may_undo(it)));
        faults.extend(all().filter(|it| self.delays_removal(it)));
        let mut unique: Vec<Fault<'r>> = Vec::new();
        for fault in faults {
            if fault.commanded <= self.wrong && !unique.contains(&fault) {
                unique.push(fault);
            }
        }
        let stall =
            stall.filter(|stall| write.is_some_and(|it| stall.first.invoke + LAG < it.invoke));
        let written = trail.sources.last().map_or(observer.invoke, |it| end(it));
        let time = match &stall {
            Some(stall) if stall.for_good_since.is_some() => end(stall.first),
            _ => trail.onset.right.values().copied().fold(written, Time::max),
        };
        Suspects { faults: unique, nodes: self.nodes, time, stall }
    }

    /// The faults that can have kept a source from arriving.
    fn in_transit(&self, stall: Option<&Stall<'r>>) -> Vec<Fault<'r>> {
        let Route { record, trail, .. } = *self;
        let right = self.lacking.iter().map(|it| trail.onset.right.get(it).copied());
        let arrived = right.min().flatten().unwrap_or_default();
        let mut open = record.faults.clone();
        open.retain(|it| arrived <= record.recovered(it));
        let select = |is_wanted: &dyn Fn(&Fault<'r>) -> bool| {
            Vec::from_iter(open.iter().copied().filter(is_wanted))
        };
        let mut faults = select(&|it| self.interrupts(it));
        faults.sort_by_key(|fault| {
            let mut under = trail.sources.iter().filter(|it| fault.overlaps(it.invoke, end(it)));
            (!under.clone().any(|it| it.outcome == Outcome::Info), under.next().is_none())
        });
        let is_interrupted = !faults.is_empty();
        // The next fault may begin before the replicas have caught up.
        let next = select(&|it| {
            let is_next = |first: &Fault<'_>| it.overlaps(first.commanded, first.healed + LAG);
            self.touches(it, &self.nodes) && faults.iter().any(is_next)
        });
        faults.extend(next);
        faults.extend(select(&|it| {
            let is_recovering = |source: &&Operation| {
                (it.commanded..=record.recovered(it)).contains(&source.invoke)
            };
            let lingers = self.touches(it, &self.nodes) && trail.sources.iter().any(is_recovering);
            self.skews_rival(it) || !is_interrupted && (lingers || self.hides_rival(it))
        }));
        if let Some(stall) = stall {
            let ends = Vec::from_iter(stall.first.node.iter().chain([stall.to]).cloned());
            let until = end(stall.first) + LAG;
            let is_cause = |it: &Fault<'r>| {
                let is_then = it.commanded <= until && stall.start() <= record.recovered(it);
                is_then && self.touches(it, &ends)
            };
            match stall.for_good_since {
                Some(_) => faults.retain(|it| it.commanded <= until),
                None if is_interrupted => return faults,
                None => {}
            }
            faults.extend(select(&is_cause));
        }
        faults
    }

    /// Whether it touches one of these nodes, or the leader, a supporting node or the clients, on which they depend.
    fn touches(&self, fault: &Fault<'_>, nodes: &[Name]) -> bool {
        let topology = self.record.run.plan.target.nodes.topology();
        let supporting = topology.all().iter().filter(|it| topology.is_supporting(it));
        nodes.iter().chain(supporting).any(|it| fault.touches(it))
            || self.record.touches_leader(fault)
            || fault.record().is_some_and(|it| it.nodes.iter().any(|node| node.as_str() == CLIENTS))
    }

    fn interrupts(&self, fault: &Fault<'_>) -> bool {
        self.trail.sources.iter().any(|it| fault.interrupts(it)) && self.touches(fault, &self.nodes)
    }

    /// Whether it is reason enough for a write not to arrive.
    fn explains(&self, fault: &Fault<'_>) -> bool {
        self.interrupts(fault) || self.skews_rival(fault)
    }

    /// Whether the rival was written under a wrong clock, whose timestamp can outrank later writes.
    fn skews_rival(&self, fault: &Fault<'_>) -> bool {
        fault.record().is_some_and(|it| it.skews_clock())
            && self.trail.rival.is_some_and(|rival| {
                let nodes = Vec::from_iter(rival.node.clone());
                fault.overlaps(rival.invoke, end(rival)) && self.touches(fault, &nodes)
            })
    }

    /// Whether it may have kept the rival from the node of the missing write, so that both were concurrent.
    fn hides_rival(&self, fault: &Fault<'_>) -> bool {
        let Some((rival, write)) = self.trail.rival.zip(self.trail.sources.last()) else {
            return false;
        };
        let Some((from, to)) = rival.node.as_ref().zip(write.node.as_ref()) else { return false };
        let was_seen = || {
            let mut reads = self.record.reads_like(rival).into_iter();
            reads.any(|it| is_at(it, to) && end(it) < write.invoke && shows(it, rival))
        };
        from != to
            && fault.overlaps(rival.invoke, end(rival))
            && self.touches(fault, &[from.clone(), to.clone()])
            && !was_seen()
    }

    /// The invocation of the first source.
    fn start(&self) -> Time {
        self.trail.sources.iter().map(|it| it.invoke).min().unwrap_or_default()
    }

    fn last_right(&self) -> Time {
        self.trail.onset.right.values().copied().fold(self.start(), Time::max)
    }

    /// Whether it is a crash or a failover that can have taken the right state from a node that lacks it.
    fn may_destroy(&self, fault: &Fault<'_>) -> bool {
        let Route { record, trail, observer, .. } = *self;
        let ended = record.settled(fault);
        let is_exposed = |node: &Name| {
            let right = trail.onset.right.get(node).copied();
            fault.touches(node) && right.unwrap_or(self.start()) <= ended
        };
        let is_local = observer.f == Function::ReplicaRead && !trail.is_everywhere;
        let exposes_leader =
            !is_local && self.last_right() <= ended && record.touches_leader(fault);
        (fault.record().is_some_and(|it| it.may_lose_data())
            || record.election_after(fault).is_some())
            && (exposes_leader || self.lacking.iter().any(is_exposed))
    }

    /// Whether the leader that it brought in wrote one of the values, and was then replaced in turn. That leader may
    /// keep writes that the others never get.
    fn deposes_successor(&self, fault: &Fault<'_>) -> bool {
        self.record.two_elections(fault, self.wrong).is_some_and(|[first, last]| {
            let mut writes = self.trail.sources.iter().chain(&self.trail.rival);
            writes.any(|it| {
                (fault.commanded..=last.from + LAG).contains(&it.invoke) && first.from <= end(it)
            })
        })
    }

    /// Whether it came after a node that lacks the right state is known to have had it.
    fn may_undo(&self, fault: &Fault<'_>) -> bool {
        let Trail { sources, is_missed, onset, .. } = self.trail;
        let is_own = |it: &&Operation| self.lacking.iter().any(|node| is_at(it, node));
        (!is_missed || !onset.right.is_empty() || sources.iter().any(is_own))
            && self.last_right() <= self.record.recovered(fault)
            && self.touches(fault, &self.nodes)
    }

    /// Whether it interrupted a removal that was undone. Right reads since then do not clear it, because a
    /// tombstone hides the old value only until it is purged.
    fn delays_removal(&self, fault: &Fault<'_>) -> bool {
        let Trail { sources, is_missed, .. } = self.trail;
        *is_missed && sources.iter().any(|it| is_removal(it)) && self.interrupts(fault)
    }

    fn disturbs_observer(&self, fault: &Fault<'_>) -> bool {
        fault.commanded <= end(self.observer)
            && self.observer.invoke <= fault.healed
            && self.touches(fault, &self.lacking)
    }
}
