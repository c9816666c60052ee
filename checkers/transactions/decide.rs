//! Chooses the decision procedures for the requested levels, and runs no others.

use super::accesses::Accesses;
use super::anomaly::{Anomaly, Order};
use super::level::Level::{self, *};
use super::polygraph::{self, Answer, Case, Effort};
use super::tally::{Proof, Tally};
use super::weak;
use crate::limits::{Budget, Limits, Spent};

/// Enough for a history whose times or order are near its commit order.
const QUICK: Effort = Effort { patience: 300, infers: false, seeks_violation: false };

/// Steps that the searches may take per transaction beyond the step limit, so that a long history
/// is not unknown merely for its length.
const STEPS_PER_TRANSACTION: u64 = 4;

/// The levels that [`polygraph`] decides, strongest first. Real time and sessions add edges and so
/// shrink the search, and a history that satisfies a level mostly does so with them.
const SEARCHED: [Level; 7] = [
    StrictSerializable,
    StrongSnapshotIsolation,
    StrongSessionSerializable,
    StrongSessionSnapshotIsolation,
    Serializable,
    SnapshotIsolation,
    ParallelSnapshotIsolation,
];

/// Without predicates, repeatable read is serializable.
fn canonical(level: Level) -> Level {
    if level == RepeatableRead { Serializable } else { level }
}

/// Whether a search for `stage` is worth trying in order to show that `level` holds.
fn is_stage(accesses: &Accesses, stage: Level, level: Level) -> bool {
    let level = canonical(level);
    stage == level
        || (stage.implies(level)
            && stage.implies(Serializable) == level.implies(Serializable)
            && !(stage.has_real_time() && accesses.times.is_empty()))
}

fn budget<'l>(accesses: &Accesses, limits: &Limits<'l>) -> Budget<'l> {
    let extra = STEPS_PER_TRANSACTION * u64::from(accesses.transactions());
    Budget::new(Limits { steps: limits.steps.saturating_add(extra), ..*limits })
}

/// A quick attempt to show that the level holds; false says nothing. The history must have no
/// direct anomaly that the level forbids.
pub(super) fn proves(accesses: &Accesses, level: Level, limits: &Limits<'_>) -> bool {
    let level = if level == ReadUncommitted { ReadCommitted } else { level };
    if weak::decides(level) {
        return matches!(weak::violation(accesses, level, limits), Ok(None));
    }
    let budget = budget(accesses, limits);
    SEARCHED.into_iter().filter(|model| is_stage(accesses, *model, level)).any(|model| {
        matches!(polygraph::search(accesses, model, QUICK, &budget), Ok(Answer::Holds))
    })
}

/// What is known of the requested levels, apart from the anomalies.
#[derive(Debug)]
pub(super) struct Decisions {
    requested: Vec<Level>,
    held: Vec<Level>,
    /// The limit that left a level undecided.
    pub spent: Option<Spent>,
}

impl Decisions {
    pub fn new(requested: &[Level]) -> Decisions {
        Decisions { requested: requested.to_vec(), held: Vec::new(), spent: None }
    }

    /// Records that the level holds.
    pub fn hold(&mut self, level: Level) {
        self.held.push(canonical(level));
    }

    pub fn holds(&self, level: Level) -> bool {
        self.held.iter().any(|held| held.implies(level))
    }

    /// The requested levels that are undecided.
    pub fn open(&self, tally: &Tally) -> Vec<Level> {
        let is_open = |level: &Level| !self.holds(*level) && !tally.contradicts(*level);
        self.requested.iter().copied().filter(is_open).collect()
    }

    /// Decides the weak levels that an open level implies. The weakest violation names the anomaly.
    pub fn decide_weak(&mut self, accesses: &Accesses, limits: &Limits<'_>, tally: &mut Tally) {
        for level in Level::all().filter(|level| weak::decides(*level)) {
            let is_needed = self.open(tally).iter().any(|open| canonical(*open).implies(level));
            if !is_needed || self.holds(level) {
                continue;
            }
            let proof = match weak::violation(accesses, level, limits) {
                Ok(Some(dependencies)) => Proof::CommitOrder(dependencies),
                Ok(None) => {
                    self.hold(level);
                    continue;
                }
                Err(spent) => {
                    self.spent = Some(spent);
                    continue;
                }
            };
            let anomaly = match level {
                ReadCommitted => Anomaly::CircularInformation(Order::Keys),
                MonotonicAtomicView => Anomaly::ObservedTransactionVanishes,
                ReadAtomic => Anomaly::FracturedRead,
                Causal => Anomaly::CausalityViolation,
                _ => {
                    tally.session = Some((level, proof));
                    continue;
                }
            };
            tally.add(anomaly, proof);
        }
    }

    /// Searches for the open levels in rounds of growing patience, so that no level takes the
    /// whole budget.
    pub fn search(&mut self, accesses: &Accesses, limits: &Limits<'_>, tally: &mut Tally) {
        let mut violated = Vec::new();
        if let Err(spent) = self.rounds(accesses, &budget(accesses, limits), tally, &mut violated) {
            self.spent = Some(spent);
        }
        // The weakest violated level stands for those that imply it.
        for model in Level::ALL {
            let level = canonical(model);
            let is_needed = self.open(tally).iter().any(|open| open.implies(model));
            if is_needed && let Some((_, cases)) = violated.iter().find(|v| level.implies(v.0)) {
                tally.add(Anomaly::NoVersionOrder(model), Proof::Orders(cases.clone()));
            }
        }
    }

    fn rounds(
        &mut self,
        accesses: &Accesses,
        budget: &Budget<'_>,
        tally: &Tally,
        violated: &mut Vec<(Level, Vec<Case>)>,
    ) -> Result<(), Spent> {
        let mut round = QUICK;
        loop {
            let mut has_stalled = false;
            for model in SEARCHED {
                let is_violated = |level: Level| violated.iter().any(|v| level.implies(v.0));
                let mut open: Vec<Level> = self.open(tally).into_iter().map(canonical).collect();
                open.retain(|level| !weak::decides(*level) && *level != ReadUncommitted);
                open.retain(|level| !is_violated(*level));
                if !open.iter().any(|level| is_stage(accesses, model, *level))
                    || is_violated(model)
                    || tally.contradicts(model)
                {
                    continue;
                }
                let seeks_violation = round.infers && open.contains(&model);
                let effort = Effort { seeks_violation, ..round };
                match polygraph::search(accesses, model, effort, budget)? {
                    Answer::Holds => self.hold(model),
                    Answer::Violated(cases) => violated.push((model, cases)),
                    Answer::Stalled => has_stalled = true,
                }
            }
            if !has_stalled {
                return Ok(());
            }
            round = Effort { patience: round.patience.saturating_mul(3), infers: true, ..round };
        }
    }
}
