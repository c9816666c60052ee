//! Chooses the crash states of a record, and their order. Pure.
//!
//! A state belongs to the gap between two calls of one node. Its instant is the end of that gap, because by then the
//! most writes were acknowledged. Times are on `CLOCK_MONOTONIC`.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;
use std::time::Duration;

use rand::Rng;
use rand::seq::SliceRandom;
use splitbrain_faults::{At, Call};
use splitbrain_injectors::disk::FileSystem::{self, Ext4, Xfs};
use splitbrain_injectors::disk::{RecordedCall, Survival};
use splitbrain_store::crash_states::Point;

/// How many gaps are taken between the same two kinds of call.
const OCCURRENCES: usize = 4;
/// Gaps beyond this number are taken only for their crash points, because each costs the digests of its states.
const MOST_GAPS: usize = 120;
/// The shares of the journal and of the data that survive, with those first that most often break a recovery.
const OUTCOMES: [(f64, f64, Option<FileSystem>); 8] = [
    // All that was not synced is lost.
    (0.0, 0.0, None),
    // Renamed and truncated files are empty.
    (1.0, 0.0, Some(Xfs)),
    // Writes are torn.
    (1.0, 0.5, Some(Ext4)),
    // Nothing is lost, as in a kill.
    (1.0, 1.0, Some(Ext4)),
    // An append leaves zeros.
    (1.0, 0.0, Some(Ext4)),
    // Only overwrites survive.
    (0.0, 1.0, Some(Ext4)),
    (0.5, 0.5, Some(Ext4)),
    (0.5, 0.5, Some(Xfs)),
];
const KILL: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Gap {
    /// Its position among the disks.
    pub node: usize,
    pub time: Duration,
    /// The crash points on its two sides.
    points: Vec<Point>,
    is_suspicious: bool,
    /// The states of gaps with a lower one are tested sooner.
    rank: usize,
    seed: u64,
}

#[derive(Debug, Clone, PartialEq)]
pub struct State {
    pub node: usize,
    pub time: Duration,
    survival: Survival,
    /// Whether all nodes lose power.
    pub is_total: bool,
    /// Also those of the equal states that it replaces.
    pub points: BTreeSet<Point>,
}

impl State {
    pub fn survival_at(&self, node: usize) -> Survival {
        if self.is_total || node == self.node { self.survival } else { Survival::ALL }
    }
}

impl Gap {
    fn survivals(&self) -> [Survival; OUTCOMES.len()] {
        let seed = self.seed;
        OUTCOMES.map(|(journal, data, file_system)| Survival { journal, data, seed, file_system })
    }
}

/// Some gaps of each kind, in the order of their times. `calls` has those of each node, and `acknowledgements` ascend.
pub fn gaps(
    calls: &[Vec<RecordedCall>],
    acknowledgements: &[Duration],
    during: &Range<Duration>,
    random: &mut impl Rng,
) -> Vec<Gap> {
    let mut kinds: BTreeMap<_, Vec<Gap>> = BTreeMap::new();
    for (node, calls) in calls.iter().enumerate() {
        let calls = &calls[..calls.partition_point(|it| it.time < during.end)];
        for (position, last) in calls.iter().enumerate() {
            let next = calls.get(position + 1);
            let time = next.map_or(during.end, |it| it.time) - Duration::from_nanos(1);
            if time < last.time.max(during.start) {
                continue;
            }
            let after = Some(point(last, At::After)).filter(|_| !last.has_failed);
            let points =
                Vec::from_iter(after.into_iter().chain(next.map(|it| point(it, At::Before))));
            let is_suspicious = is_suspicious(last, time, acknowledgements);
            let gap = Gap { node, time, points, is_suspicious, rank: 0, seed: random.random() };
            kinds.entry(gap.points.clone()).or_default().push(gap);
        }
    }
    let mut kinds = Vec::from_iter(kinds.into_values());
    for gaps in &mut kinds {
        gaps.shuffle(random);
        gaps.sort_by_key(|it| !it.is_suspicious);
    }
    kinds.sort_by_key(|gaps| !gaps[0].is_suspicious);
    let (mut chosen, mut covered) = (Vec::new(), BTreeSet::new());
    for (occurrence, gap) in kinds.into_iter().flat_map(|it| (0..OCCURRENCES).zip(it)) {
        let known = covered.len();
        covered.extend(gap.points.clone());
        let rank = 3 * occurrence + usize::from(covered.len() == known);
        chosen.push(Gap { rank, ..gap });
    }
    chosen.sort_by_key(|it| it.rank);
    chosen.truncate(MOST_GAPS.max(chosen.partition_point(|it| it.rank == 0)));
    chosen.sort_by_key(|it| it.time);
    chosen
}

fn point(call: &RecordedCall, at: At) -> Point {
    Point { file: call.pattern.clone(), call: call.call, at }
}

/// A failed write, a rename before its file's sync, a write that is never synced, or an acknowledgement before a sync.
fn is_suspicious(last: &RecordedCall, time: Duration, acknowledgements: &[Duration]) -> bool {
    let acknowledged_by = |time: Duration| acknowledgements.partition_point(|it| *it <= time);
    let has_acknowledgement = acknowledged_by(last.time) < acknowledged_by(time);
    last.has_failed
        || !last.is_synced_at(time)
            && (last.call == Call::Rename || last.synced.is_none() || has_acknowledgement)
}

/// The power cuts of these gaps, for which [`states`] needs the digests.
pub fn power_cuts(gaps: &[Gap]) -> Vec<(Duration, Survival)> {
    gaps.iter().flat_map(|gap| gap.survivals().map(|it| (gap.time, it))).collect()
}

/// The distinct states, in the order in which to test them. `digests` has those of the [`power_cuts`] for each node.
///
/// Every crash point has a state before any has many. A suspicious gap is one step ahead, and a power cut of one node
/// two behind that of all, which loses at least as much.
pub fn states(gaps: &[Gap], digests: &[Vec<u64>]) -> Vec<State> {
    let mut distinct: HashMap<Vec<u64>, (usize, State)> = HashMap::new();
    for (number, gap) in gaps.iter().enumerate() {
        let digest = |node: usize, outcome| digests[node][number * OUTCOMES.len() + outcome];
        let mut own = BTreeSet::new();
        let outcomes = gap.survivals().into_iter().enumerate();
        let outcomes = outcomes.filter(|(outcome, _)| own.insert(digest(gap.node, *outcome)));
        for (position, (outcome, survival)) in outcomes.enumerate() {
            for (delay, is_total) in [(2, false), (0, true)] {
                let of_node =
                    |node| digest(node, if is_total || node == gap.node { outcome } else { KILL });
                let key = Vec::from_iter((0..digests.len()).map(of_node));
                let mut rank = gap.rank + position + delay + usize::from(!gap.is_suspicious);
                let mut points = BTreeSet::from_iter(gap.points.clone());
                // The later of two equal states has to keep more writes.
                if let Some((earlier_rank, earlier)) = distinct.remove(&key) {
                    rank = rank.min(earlier_rank);
                    points.extend(earlier.points);
                }
                let (node, time) = (gap.node, gap.time);
                distinct.insert(key, (rank, State { node, time, survival, is_total, points }));
            }
        }
    }
    let mut states = Vec::from_iter(distinct);
    states
        .sort_by(|(key, (rank, _)), (other_key, (other, _))| (rank, key).cmp(&(other, other_key)));
    states.into_iter().map(|(_, (_, state))| state).collect()
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// One call per second, from 1 s on. A call that ends in `!` is never synced.
    fn calls(text: &str) -> Vec<RecordedCall> {
        let call = |(second, text): (u64, &str)| {
            let (word, path) = text.trim_end_matches('!').split_once(' ').unwrap();
            let time = Duration::from_secs(second);
            RecordedCall {
                time,
                call: Call::WORDS.iter().find(|it| it.0 == word).unwrap().1,
                path: path.into(),
                pattern: path.into(),
                from: None,
                has_failed: false,
                synced: (!text.ends_with('!')).then_some(time),
            }
        };
        (1..).zip(text.split("; ")).map(call).collect()
    }

    fn gaps_of(nodes: &[Vec<RecordedCall>]) -> Vec<Gap> {
        gaps(nodes, &[], &(Duration::ZERO..Duration::MAX), &mut ChaCha8Rng::seed_from_u64(0))
    }

    /// Each power cut of each node has a digest of its own.
    fn all_distinct(gaps: &[Gap], nodes: usize) -> Vec<Vec<u64>> {
        vec![Vec::from_iter(0..power_cuts(gaps).len() as u64); nodes]
    }

    #[test]
    fn a_rare_call_is_covered_before_a_frequent_one_is_repeated() {
        let frequent = vec!["write log; fsync log"; 200].join("; ");
        let gaps = gaps_of(&[calls(&format!("{frequent}; rename snap; unlink log; {frequent}"))]);
        assert!(gaps.len() <= 3 * OCCURRENCES && gaps.is_sorted_by_key(|it| it.time));
        let states = states(&gaps, &all_distinct(&gaps, 1));
        assert_eq!(states.len(), gaps.len() * OUTCOMES.len());
        let covered = BTreeSet::from_iter(states[..5].iter().flat_map(|it| &it.points));
        assert_eq!(covered.len(), 8);
    }

    #[test]
    fn a_rename_before_its_sync_comes_first() {
        let gaps = gaps_of(&[calls("write log; fsync log; rename snap!; fsync .; unlink log")]);
        let first = &states(&gaps, &all_distinct(&gaps, 1))[0];
        assert_eq!(first.time, Duration::from_secs(4) - Duration::from_nanos(1));
    }

    #[test]
    fn equal_states_are_tested_once_at_the_latest_instant() {
        let gaps = gaps_of(&[calls("write log; fsync log; unlink log")]);
        let [state] = &states(&gaps, &[vec![7; power_cuts(&gaps).len()]])[..] else {
            panic!("not one state")
        };
        assert_eq!((state.time, state.points.len()), (gaps[2].time, 5));
    }

    #[test]
    fn the_other_nodes_keep_everything_when_one_loses_power() {
        let gaps = gaps_of(&[calls("write log"), Vec::new()]);
        let states = states(&gaps, &all_distinct(&gaps, 2));
        assert_eq!(states.len(), 2 * OUTCOMES.len() - 1, "a kill of one is a kill of all");
        assert_eq!(states[0].survival_at(1), gaps[0].survivals()[0]);
        let single = states.iter().find(|it| !it.is_total).unwrap();
        assert_eq!(
            [0, 1].map(|it| single.survival_at(it)),
            [gaps[0].survivals()[0], Survival::ALL]
        );
        assert_eq!(Survival { seed: 0, ..gaps[0].survivals()[KILL] }, Survival::ALL);
    }

    #[test]
    fn no_instant_lies_outside_the_history() {
        let during = Duration::from_secs(3)..Duration::from_secs(5);
        let calls = [calls("write a; write b; write c; write d; write e; write f")];
        let gaps = gaps(&calls, &[], &during, &mut ChaCha8Rng::seed_from_u64(0));
        assert!(gaps.len() == 2 && gaps.iter().all(|it| during.contains(&it.time)));
    }
}
