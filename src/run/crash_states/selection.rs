//! Chooses the crash states of a record, and their order. Pure.
//!
//! A state belongs to the gap between two calls of one node. Its instant is the end of that gap, because by then the
//! most writes were acknowledged. Times are on `CLOCK_MONOTONIC`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_faults::{At, Call};
use splitbrain_injectors::disk::FileSystem::{self, Ext4, Xfs};
use splitbrain_injectors::disk::{Crash, RecordedCall, Survival};
use splitbrain_store::crash_states::Point;

/// How many gaps are taken between the same two kinds of call.
const OCCURRENCES: usize = 4;
/// Gaps beyond this number are taken only for their crash points, because each costs the digests of its states.
const MOST_GAPS: usize = 120;
/// The shares of the journal and of the data that survive, with those first that most often break a recovery.
const OUTCOMES: [Option<(f64, f64, Option<FileSystem>)>; 8] = [
    // All that was not synced is lost.
    Some((0.0, 0.0, None)),
    // Renamed and truncated files are empty.
    Some((1.0, 0.0, Some(Xfs))),
    // Writes are torn.
    Some((1.0, 0.5, Some(Ext4))),
    // Nothing is lost, as in a kill.
    None,
    // An append leaves zeros.
    Some((1.0, 0.0, Some(Ext4))),
    // Only overwrites survive.
    Some((0.0, 1.0, Some(Ext4))),
    Some((0.5, 0.5, Some(Ext4))),
    Some((0.5, 0.5, Some(Xfs))),
];
const KILL: usize = 3;

/// Gaps of one kind leave similar states.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kind {
    /// The crash points on its two sides.
    pub points: Vec<Point>,
    /// The patterns of the files whose last write has had no sync.
    pub unsynced: Vec<String>,
    /// The node's latest call that failed.
    failure: Option<Call>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Gap {
    /// Its position among the disks.
    node: usize,
    time: Duration,
    pub kind: Kind,
    /// Since that call failed.
    since_failure: Option<Duration>,
    is_suspicious: bool,
    /// Its length, if it has an acknowledgement and ends with a sync.
    acknowledged_wait: Option<Duration>,
    /// The states of gaps with a lower one are tested sooner.
    rank: usize,
    seed: u64,
    /// Set if all its states are those of one file system.
    file_system: Option<FileSystem>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct State {
    pub node: usize,
    pub crash: Crash,
    /// Whether all nodes lose power.
    pub is_total: bool,
    /// Also those of the equal states that it replaces.
    pub points: BTreeSet<Point>,
}

impl State {
    pub fn crash_of(&self, node: usize) -> Crash {
        let power_cut = self.crash.power_cut.filter(|_| self.is_total || node == self.node);
        Crash { power_cut, ..self.crash }
    }
}

impl Gap {
    fn crashes(&self) -> [Crash; OUTCOMES.len()] {
        let Gap { time, seed, .. } = *self;
        let survival = |(journal, data, file_system)| Survival {
            journal,
            data,
            seed,
            file_system: self.file_system.or(file_system),
        };
        OUTCOMES.map(|outcome| Crash { time, power_cut: outcome.map(survival) })
    }
}

/// Draws gaps, and each of them only once.
pub struct Sampler {
    random: ChaCha8Rng,
    /// The times of the gaps that have been drawn.
    drawn: BTreeSet<Duration>,
    file_system: Option<FileSystem>,
}

impl Sampler {
    /// With a `file_system`, all states are those of that one.
    pub fn new(seed: u64, file_system: Option<FileSystem>) -> Sampler {
        Sampler { random: ChaCha8Rng::seed_from_u64(seed), drawn: BTreeSet::new(), file_system }
    }

    /// Some gaps of each kind, in the order of their times. `calls` has those of each node, and `acknowledgements` ascend.
    pub fn gaps(
        &mut self,
        calls: &[Vec<RecordedCall>],
        acknowledgements: &[Duration],
        during: &Range<Duration>,
    ) -> Vec<Gap> {
        let Sampler { random, drawn, file_system } = self;
        let mut kinds: BTreeMap<_, Vec<Gap>> = BTreeMap::new();
        for (node, calls) in calls.iter().enumerate() {
            let gaps = gaps_of_node(node, calls, acknowledgements, during);
            for gap in gaps.into_iter().filter(|it| !drawn.contains(&it.time)) {
                kinds.entry(gap.kind.clone()).or_default().push(Gap {
                    seed: random.random(),
                    file_system: *file_system,
                    ..gap
                });
            }
        }
        let mut kinds = Vec::from_iter(kinds.into_values());
        for gaps in &mut kinds {
            gaps.shuffle(random);
            // A compaction soon replaces what a failed call has damaged.
            // In a short wait for a sync, the acknowledgement is often that of the previous commit.
            gaps.sort_by_key(|it| {
                (it.since_failure, !it.is_suspicious, Reverse(it.acknowledged_wait))
            });
        }
        // A server may refuse a state after a failed call, so that another one has to cover the point.
        kinds.sort_by_key(|gaps| (gaps[0].kind.failure.is_some(), !gaps[0].is_suspicious));
        let (mut chosen, mut covered) = (Vec::new(), BTreeSet::new());
        for (occurrence, gap) in kinds.into_iter().flat_map(|it| (0..OCCURRENCES).zip(it)) {
            let known = covered.len();
            covered.extend(gap.kind.points.clone());
            let rank = 3 * occurrence + usize::from(covered.len() == known);
            chosen.push(Gap { rank, ..gap });
        }
        chosen.sort_by_key(|it| it.rank);
        chosen.truncate(MOST_GAPS.max(chosen.partition_point(|it| it.rank == 0)));
        chosen.sort_by_key(|it| it.time);
        drawn.extend(chosen.iter().map(|it| it.time));
        chosen
    }
}

fn gaps_of_node(
    node: usize,
    calls: &[RecordedCall],
    acknowledgements: &[Duration],
    during: &Range<Duration>,
) -> Vec<Gap> {
    let calls = &calls[..calls.partition_point(|it| it.time < during.end)];
    let acknowledged_by = |time: Duration| acknowledgements.partition_point(|it| *it <= time);
    let (mut gaps, mut last_writes, mut failed) = (Vec::new(), BTreeMap::new(), None);
    for (position, last) in calls.iter().enumerate() {
        if last.has_failed {
            failed = Some(last);
        } else if last.call == Call::Write {
            last_writes.insert(&last.pattern, last);
        }
        let next = calls.get(position + 1);
        let time = next.map_or(during.end, |it| it.time) - Duration::from_nanos(1);
        if time < last.time.max(during.start) {
            continue;
        }
        let after = Some(point(last, At::After)).filter(|_| !last.has_failed);
        let unsynced = last_writes.values().filter(|it| !it.is_synced_at(time));
        let kind = Kind {
            points: after.into_iter().chain(next.map(|it| point(it, At::Before))).collect(),
            unsynced: unsynced.map(|it| it.pattern.clone()).collect(),
            failure: failed.map(|it| it.call),
        };
        let since_failure = failed.map(|it| last.time - it.time);
        let has_acknowledgement = acknowledged_by(last.time) < acknowledged_by(time);
        let awaits_sync = next.is_some_and(|it| it.call == Call::Fsync);
        let acknowledged_wait = (has_acknowledgement && awaits_sync).then(|| time - last.time);
        let is_suspicious = failed.is_some()
            || acknowledged_wait.is_some()
            || leaves_data_unsynced(last, time, has_acknowledgement);
        let (rank, seed, file_system) = Default::default();
        gaps.push(Gap {
            node,
            time,
            kind,
            since_failure,
            is_suspicious,
            acknowledged_wait,
            rank,
            seed,
            file_system,
        });
    }
    gaps
}

fn point(call: &RecordedCall, at: At) -> Point {
    Point { file: call.pattern.clone(), call: call.call, at }
}

/// A rename before its file's sync, a write that is never synced, or an acknowledgement before that sync.
fn leaves_data_unsynced(last: &RecordedCall, time: Duration, has_acknowledgement: bool) -> bool {
    !last.is_synced_at(time)
        && (last.call == Call::Rename || last.synced.is_none() || has_acknowledgement)
}

/// The crashes in these gaps, for which [`states`] needs the digests.
pub fn crashes(gaps: &[Gap]) -> Vec<Crash> {
    gaps.iter().flat_map(Gap::crashes).collect()
}

/// The distinct states, in the order in which to test them. `digests` has those of the [`crashes`] for each node.
/// `seen` has the digests of earlier states, which are left out, and gets those of these.
///
/// Every crash point has a state before any has many. A suspicious gap is one step ahead, and a power cut of one node
/// two behind that of all, which loses at least as much.
pub fn states(gaps: &[Gap], digests: &[Vec<u64>], seen: &mut BTreeSet<Vec<u64>>) -> Vec<State> {
    let mut distinct: BTreeMap<Vec<u64>, (usize, State)> = BTreeMap::new();
    for (number, gap) in gaps.iter().enumerate() {
        let digest = |node: usize, outcome| digests[node][number * OUTCOMES.len() + outcome];
        let mut own = BTreeSet::new();
        let outcomes = gap.crashes().into_iter().enumerate();
        let outcomes = outcomes.filter(|(outcome, _)| own.insert(digest(gap.node, *outcome)));
        for (position, (outcome, crash)) in outcomes.enumerate() {
            for (delay, is_total) in [(2, false), (0, true)] {
                let of_node =
                    |node| digest(node, if is_total || node == gap.node { outcome } else { KILL });
                let key = Vec::from_iter((0..digests.len()).map(of_node));
                let mut rank = gap.rank + position + delay + usize::from(!gap.is_suspicious);
                let mut points = BTreeSet::from_iter(gap.kind.points.clone());
                // The later of two equal states has to keep more writes.
                if let Some((earlier_rank, earlier)) = distinct.remove(&key) {
                    rank = rank.min(earlier_rank);
                    points.extend(earlier.points);
                }
                distinct.insert(key, (rank, State { node: gap.node, crash, is_total, points }));
            }
        }
    }
    let unseen = distinct.into_iter().filter_map(|(key, it)| seen.insert(key).then_some(it));
    let mut states = Vec::from_iter(unseen);
    states.sort_by_key(|(rank, _)| *rank);
    states.into_iter().map(|(_, state)| state).collect()
}

#[cfg(test)]
mod tests;
