//! What must hold in a run: a lost write, or replicas that stay different, fail it unless that very thing is allowed
//! by name. `check`, `assume` and a verdict only say what reads may return.

use splitbrain_checkers::transactions::Level;
use splitbrain_workload::final_reads::Patience;

use super::expect::{self, Amount, Limit, Quantity};
use crate::{Check, RunSpec, WorkloadSpec};

/// The models that allow missing data by definition.
const LOSSY_MODELS: [Check; 2] = [Check::Model("cache"), Check::Model("at-most-once")];
/// The weaker models that require every acknowledged write, as `durable` does.
const COMPLETE_MODELS: [&str; 6] =
    ["set-full", "eventual-counter", "total-queue", "at-least-once", "log", "text"];

impl Limit {
    /// Whether a value above zero can meet it.
    pub fn allows_some(&self) -> bool {
        let is_met = match self.figure.quantity {
            Quantity::Lost | Quantity::MadeUp | Quantity::VersionsBehind => {
                self.allows(Amount::count(1))
            }
            _ => self.bound > Amount::ZERO,
        };
        is_met || !self.allows(Amount::ZERO)
    }
}

impl WorkloadSpec {
    /// Whether `check` has `durable` or `convergent`.
    pub fn lists_durability(&self) -> bool {
        self.checks.iter().any(|check| matches!(check, Check::Convergent | Check::Durable))
    }

    /// Whether `check` has `eventual` or `convergent`.
    pub fn lists_agreement(&self) -> bool {
        self.checks.iter().any(|check| check.is_of_agreement())
    }

    pub fn limits_loss(&self) -> bool {
        expect::limits(&self.expect).any(|it| it.figure.quantity.is_loss())
    }

    /// The checks that decide the outcome if the store has replicas.
    pub fn checks_with_implied(&self) -> Vec<Check> {
        let has_final_reads = self.stores_data() && self.phases.iter().any(|it| it.is_settle());
        let lacks_agreement = self.data_type.copies.is_some() && !self.lists_agreement();
        let lacks_durable = !self.checks.contains(&Check::Durable) && self.lossy_model().is_none();
        let mut checks = self.checks.clone();
        checks.extend((has_final_reads && lacks_agreement).then_some(Check::EVENTUAL));
        checks.extend((has_final_reads && lacks_durable).then_some(Check::Durable));
        checks
    }

    /// The checked model that takes the place of `durable`.
    pub fn lossy_model(&self) -> Option<Check> {
        let model = LOSSY_MODELS.into_iter().find(|it| self.checks.contains(it));
        model.filter(|_| !self.lists_durability())
    }

    /// The name of the limit, field or check that allows lost writes.
    pub fn loss_allowance(&self) -> Option<String> {
        let limit = self.nonzero_limit(Quantity::is_loss).map(ToString::to_string);
        limit.or_else(|| self.unlimited_loss_allowance())
    }

    /// The name of the field or check that allows any loss.
    pub fn unlimited_loss_allowance(&self) -> Option<String> {
        let field = (self.tolerance.loses == Some(true)).then_some("loses");
        field.or(self.lossy_model().map(Check::as_str)).map(String::from)
    }

    /// Whether a lost write alone violates this model, so that allowing the loss must allow that too. Where a loss
    /// shows only as a repeated grant or a wrong balance, the model is the stronger statement.
    pub fn is_violated_by_loss(&self, model: Check) -> bool {
        let is_own = model == Check::Model(self.data_type.model)
            && self.script().is_none()
            && !self.data_type.properties().infers_loss;
        model.needs_coordination() || is_own || COMPLETE_MODELS.contains(&model.as_str())
    }

    /// The limit that allows some stale reads.
    pub fn staleness_limit(&self) -> Option<&Limit> {
        self.nonzero_limit(|it| {
            matches!(it, Quantity::Stale | Quantity::StaleBy | Quantity::VersionsBehind)
        })
    }

    /// The first limit on one of these metrics that a value above zero can meet.
    fn nonzero_limit(&self, is_wanted: fn(Quantity) -> bool) -> Option<&Limit> {
        expect::limits(&self.expect).find(|it| is_wanted(it.figure.quantity) && it.allows_some())
    }

    /// The checked model under which two writes of a register may take effect against their real-time order.
    pub fn weak_model(&self) -> Option<Check> {
        let is_weak = |check: &Check| match (check, check.level()) {
            (_, Some(level)) => !level.implies(Level::ParallelSnapshotIsolation),
            // Together with `durable`, it is `convergent`.
            (&Check::EVENTUAL, _) => !self.lists_durability(),
            (Check::Model(_), _) => self.data_type.is_of_registers(),
            _ => false,
        };
        self.checks.iter().copied().find(is_weak)
    }

    /// Whether a register's write may lose to another write.
    pub fn allows_conflicts(&self) -> bool {
        self.weak_verdict().is_some() || self.has_weak_reads()
    }

    /// Whether a limit or a model lets reads return outdated values.
    pub fn has_weak_reads(&self) -> bool {
        self.staleness_limit().is_some() || self.weak_model().is_some()
    }

    /// Whether the run can pass although it violates `linearizable`.
    pub fn may_violate_linearizability(&self) -> bool {
        self.weak_verdict().is_some()
            || self.staleness_limit().is_some()
            || self.loss_allowance().is_some() && self.lossy_model().is_none()
    }

    /// The missing writes for which the final reads wait.
    pub fn patience(&self) -> Patience {
        let fails_anyway =
            self.checks.contains(&Check::Linearizable) && !self.may_violate_linearizability();
        if fails_anyway || self.lossy_model().is_some() && !self.limits_loss() {
            Patience::None
        } else if self.allows_conflicts() && !self.limits_loss() {
            Patience::ExceptConflicts
        } else {
            Patience::AllWrites
        }
    }
}

impl RunSpec {
    /// The checks that decide the outcome.
    pub fn judged_checks(&self) -> Vec<Check> {
        let mut checks = self.workload.checks_with_implied();
        if self.target.nodes.replicas().len() < 2 && !self.workload.lists_agreement() {
            checks.retain(|check| *check != Check::EVENTUAL);
        }
        checks
    }

    /// Whether the run collects the evidence for this check. A stored run may have none for one that it does not list.
    pub fn is_planned_for(&self, check: Check) -> bool {
        self.decisions.covers_whole_run || self.workload.checks.contains(&check)
    }

    /// Whether the run collects the evidence that the replicas agree.
    pub fn watches_agreement(&self) -> bool {
        self.judged_checks().into_iter().any(|it| it.is_of_agreement() && self.is_planned_for(it))
    }
}
