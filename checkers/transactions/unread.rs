//! Writes that nobody read may stand in any order. Models that forbid two transactions to
//! overwrite the same version want one that closes no forbidden cycle: is there one?
//!
//! **Only tangles matter.** Two transactions that do not lie in the same strongly connected
//! component of the graph can be put in the order of the components, whatever edges there are:
//! then all edges lead the same way and close no cycle. So there is a question only where two
//! writers of a key lie in one tangle, and only about them.
//!
//! **The order of the answers** is tried first, since it is seldom another. It fits if no closed
//! walk of the forbidden form is left, which takes linear time.
//!
//! **Else what has to be.** If a path leads from one writer to the other by which the other order
//! would close a forbidden cycle, then the one was first. What follows from that is followed, until
//! both orders of a pair are excluded, which refutes the model, or nothing new follows. Then a pair
//! that is still open is tried in one order, and in the other if that leads nowhere. This is
//! complete. It could take exponential time (to put intervals on machines in an order that others
//! restrict is NP-complete), so it ends with the work that searches in a tangle may take.

use rustc_hash::FxHashSet;

use super::anomaly::{Anomaly, Order};
use super::cycle::{Allowed, Form, Kinds, OVERWRITES, PROCESS, REAL_TIME, Tangle};
use super::graph::Graph;
use super::level::Level;
use super::parse::{NONE, Parsed};
use super::search::{KEYS, WORK, tangles};
use super::tally::{Proof, Tally};
use super::versions::Versions;
use crate::limits::Limits;

/// What a model forbids, and what it is called.
type Question = (Level, Kinds, Allowed, Anomaly);

/// Each implies those after it.
const QUESTIONS: [Question; 4] = [
    (
        Level::StrongSnapshotIsolation,
        KEYS | PROCESS | REAL_TIME,
        Allowed::Nonadjacent,
        Anomaly::NonadjacentAntiDependencies(Order::RealTime),
    ),
    (
        Level::StrongSessionSnapshotIsolation,
        KEYS | PROCESS,
        Allowed::Nonadjacent,
        Anomaly::NonadjacentAntiDependencies(Order::Process),
    ),
    (
        Level::SnapshotIsolation,
        KEYS,
        Allowed::Nonadjacent,
        Anomaly::NonadjacentAntiDependencies(Order::Keys),
    ),
    (
        Level::ParallelSnapshotIsolation,
        KEYS,
        Allowed::One,
        Anomaly::SingleAntiDependency(Order::Keys),
    ),
];

/// The strongest model up to `strongest` that allows some order of the writes that nobody read, if
/// there is a question; notes those that allow none.
pub(super) fn find(
    parsed: &Parsed,
    versions: &Versions,
    graph: &Graph,
    strongest: Level,
    limits: &Limits<'_>,
    tally: &mut Tally,
) -> Option<Level> {
    let is_open = versions.unordered > 0
        && versions.undecided + versions.ambiguous == 0
        && !tally.is_cut
        && tally.contradicts(Level::StrictSerializable);
    if !is_open {
        return None;
    }
    let mut refuted = Vec::new();
    let mut found = None;
    for (model, kinds, allowed, anomaly) in QUESTIONS {
        if tally.contradicts(model) || !strongest.implies(model) {
            continue;
        }
        let form = Form { first: OVERWRITES, rest: kinds, allowed };
        match settle(parsed, versions, graph, form, limits) {
            Ok(()) => {
                found = Some(model);
                break;
            }
            Err(Failure::Impossible(proof)) => refuted.push((model, anomaly, proof)),
            Err(Failure::Open) => {}
        }
    }
    for (model, anomaly, proof) in refuted.into_iter().rev() {
        if !tally.contradicts(model) {
            tally.add(anomaly, proof);
        }
    }
    found
}

/// Why no order was found.
#[derive(Debug)]
enum Failure {
    /// There is none.
    Impossible(Proof),
    /// The work was not enough.
    Open,
}

/// Looks for an order in every tangle.
fn settle(
    parsed: &Parsed,
    versions: &Versions,
    graph: &Graph,
    form: Form,
    limits: &Limits<'_>,
) -> Result<(), Failure> {
    let tangles = tangles(graph, form.rest);
    let groups = groups(parsed, versions, &tangles);
    let mut local = vec![NONE; graph.groups_end as usize];
    let mut answer = Ok(());
    for (nodes, groups) in tangles.into_iter().zip(groups).filter(|(_, groups)| !groups.is_empty())
    {
        let mut tangle = Tangle::new(graph, nodes, &mut local);
        let transactions = &tangle.nodes[..tangle.transactions as usize];
        let groups = groups.into_iter().map(|mut group| {
            group.sort_by_key(|number| parsed.transactions[*number as usize].complete);
            let local = group.iter().filter_map(|number| transactions.binary_search(number).ok());
            local.map(|number| number as u32).collect()
        });
        let groups: Vec<Vec<u32>> = groups.collect();
        let end = WORK.min(limits.steps);
        let before = FxHashSet::default();
        let mut search =
            Search { tangle: &mut tangle, form, groups, before, trail: Vec::new(), limits, end };
        if search.fits_as_answered() {
            continue;
        }
        match search.find() {
            Err(Failure::Open) => answer = Err(Failure::Open),
            found => found?,
        }
    }
    answer
}

/// By tangle: the transactions in it that wrote the same key and that nobody read, if there are
/// two or more.
fn groups(parsed: &Parsed, versions: &Versions, tangles: &[Vec<u32>]) -> Vec<Vec<Vec<u32>>> {
    let mut tangle_of = vec![NONE; parsed.transactions.len()];
    for (number, nodes) in (0..).zip(tangles) {
        for node in nodes {
            if let Some(tangle) = tangle_of.get_mut(*node as usize) {
                *tangle = number;
            }
        }
    }
    let mut groups = vec![Vec::new(); tangles.len()];
    let mut start = 0;
    for end in (1..).zip(&versions.is_last).filter(|(_, is_last)| **is_last).map(|(end, _)| end) {
        let writers = versions.members[start..end].iter().map(|write| parsed.writer(*write));
        let mut members: Vec<(u32, u32)> = writers
            .map(|writer| (tangle_of[writer as usize], writer))
            .filter(|(tangle, _)| *tangle != NONE)
            .collect();
        members.sort_unstable();
        let together = members.chunk_by(|one, other| one.0 == other.0).filter(|t| t.len() > 1);
        for group in together {
            groups[group[0].0 as usize].push(group.iter().map(|(_, writer)| *writer).collect());
        }
        start = end;
    }
    groups
}

/// The search in one tangle, with its numbers.
struct Search<'t, 'l> {
    tangle: &'t mut Tangle,
    form: Form,
    /// Writers of one key each, in the order in which they were answered.
    groups: Vec<Vec<u32>>,
    /// Pairs of which the first came first.
    before: FxHashSet<(u32, u32)>,
    /// The same in the order in which they were found.
    trail: Vec<(u32, u32)>,
    limits: &'l Limits<'l>,
    /// How much work the tangle may have seen in the end.
    end: u64,
}

impl Search<'_, '_> {
    /// Whether the order of the answers closes no cycle.
    fn fits_as_answered(&mut self) -> bool {
        for group in 0..self.groups.len() {
            for position in 1..self.groups[group].len() {
                let [one, other] = [position - 1, position].map(|at| self.groups[group][at]);
                self.put(one, other);
            }
        }
        let fits = match self.form.allowed {
            Allowed::One => self.follow().is_ok(),
            _ => self.tangle.on_cycles(self.form).is_empty(),
        };
        self.undo(0);
        fits
    }

    fn put(&mut self, one: u32, other: u32) {
        if self.before.insert((one, other)) {
            self.trail.push((one, other));
            self.tangle.assume(one, other);
        }
    }

    fn undo(&mut self, length: usize) {
        for (one, other) in self.trail.drain(length..) {
            self.before.remove(&(one, other));
            self.tangle.forget(one, other);
        }
    }

    /// Some order of all pairs.
    fn find(&mut self) -> Result<(), Failure> {
        loop {
            self.follow()?;
            let Some((one, other)) = self.open_pair() else { return Ok(()) };
            let length = self.trail.len();
            self.put(one, other);
            match self.find() {
                Err(Failure::Impossible(_)) => {
                    self.undo(length);
                    self.put(other, one);
                }
                answer => return answer,
            }
        }
    }

    fn open_pair(&self) -> Option<(u32, u32)> {
        self.groups.iter().find_map(|group| {
            let pairs = (1..group.len()).flat_map(|end| (0..end).map(move |start| (start, end)));
            let mut pairs = pairs.map(|(start, end)| (group[start], group[end]));
            pairs.find(|&(one, other)| {
                !self.before.contains(&(one, other)) && !self.before.contains(&(other, one))
            })
        })
    }

    /// Puts those first that have to be, until nothing new follows.
    fn follow(&mut self) -> Result<(), Failure> {
        loop {
            let length = self.trail.len();
            for group in 0..self.groups.len() {
                for position in 0..self.groups[group].len() {
                    if self.tangle.work > self.end || self.limits.is_over() {
                        return Err(Failure::Open);
                    }
                    let one = self.groups[group][position];
                    self.tangle.flood(one, self.form);
                    let found = self.groups[group].iter().copied();
                    let found =
                        found.filter(|other| *other != one && self.tangle.is_flooded(*other));
                    for other in found.collect::<Vec<u32>>() {
                        if self.before.contains(&(other, one)) {
                            return Err(Failure::Impossible(self.proof(one, other)));
                        }
                        self.put(one, other);
                    }
                }
            }
            if self.trail.len() == length {
                return Ok(());
            }
        }
    }

    /// Each of the two leads to the other.
    fn proof(&mut self, one: u32, other: u32) -> Proof {
        // Not by what was only concluded from that.
        self.tangle.forget(other, one);
        let mut way = |from: u32, to: u32| {
            self.tangle.flood(from, self.form);
            self.tangle.way(from, to).unwrap_or_default()
        };
        let ways = [way(other, one), way(one, other)];
        self.tangle.assume(other, one);
        let Tangle { nodes, transactions, .. } = &*self.tangle;
        Proof::EitherOrder {
            pair: [one, other].map(|number| nodes[number as usize]),
            ways,
            tangle: nodes[..*transactions as usize].to_vec(),
        }
    }
}
