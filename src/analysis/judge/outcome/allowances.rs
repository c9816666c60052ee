//! Which violated or undecided checks leave the outcome alone. Lost writes and diverged replicas must be allowed by
//! name, and a verdict allows only stale reads and conflicts.

use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::{Assumed, Check, WEAK_VERDICTS};

use super::{Reason, Source};
use crate::judge::checks::convergent::undecided_loss;
use crate::judge::checks::{CheckResult, Role, durable};
use crate::judge::limits::Held;
use crate::run_data::{Purpose, RunData};

const INFORMATIONAL: &str = "informational";
const BY_DESIGN: &str = "diverges by design";
const CONFLICTS: &str = "conflicts are allowed";
const NOT_CHECKED: &str = "not checked";

/// Why a result is allowed, or the reason that it adds to the outcome.
type Ruling = Result<String, Reason>;

pub struct Allowances<'d> {
    data: &'d RunData,
    /// The observed verdict, if it was expected.
    confirmed: Option<Kind>,
    /// `AP was expected`, if a verdict without linearizability is expected or assumed.
    weak: Option<String>,
}

impl<'d> Allowances<'d> {
    pub fn new(
        data: &'d RunData,
        expected: &[Kind],
        observed: Kind,
        assumed: Option<Assumed>,
    ) -> Allowances<'d> {
        let expected = || expected.iter().copied();
        let confirmed = expected().find(|kind| *kind == observed);
        let weak = expected()
            .find(|kind| WEAK_VERDICTS.contains(kind) && confirmed.is_none_or(|it| it == *kind));
        let weak = weak.map(|kind| format!("{kind} was expected"));
        let weak = weak.or(assumed.map(|it| format!("{} is assumed", it.kind())));
        Allowances { data, confirmed, weak }
    }

    /// For a result that is violated or unknown.
    pub fn rule(&self, result: &CheckResult) -> Ruling {
        let (data, is_violated) = (self.data, result.validity.is_invalid());
        let has_cap = data.is_classified() && data.verdict.kind != Kind::Inconclusive;
        let is_advisory = data.plan.decisions.advisory_available && !data.plan.asks_about_cap();
        let is_unplanned = result.def.request.is_some_and(|it| !data.plan.is_planned_for(it));
        let allowance = match result.role() {
            Role::Server(_) | Role::Client(_) | Role::Command | Role::Retention => {
                return Err(self.reason(result));
            }
            _ if data.purpose == Purpose::Measure && is_violated => Some(INFORMATIONAL.into()),
            _ if result.shows_invention() => None,
            _ if is_unplanned && !is_violated => Some(NOT_CHECKED.into()),
            Role::Convergence => return self.of_replicas(result),
            // CP systems are meant to be unavailable on one side.
            Role::Availability if is_violated || has_cap || is_advisory => {
                Some(INFORMATIONAL.into())
            }
            Role::Availability => self.weak.clone(),
            Role::Durability if is_violated => self.of_loss(),
            Role::Durability => self.of_undecided_loss(),
            Role::Model(_) => self.of_model(result),
        };
        let reason = self.reason(result);
        let undecided = self.confirmed.filter(|kind| reason.is_waived_by(*kind));
        allowance.or(undecided.map(|kind| format!("{kind} was expected"))).ok_or(reason)
    }

    /// A limit replaces the check that it bounds.
    fn of_model(&self, result: &CheckResult) -> Option<String> {
        let (workload, found) = (&self.data.plan.workload, &self.data.durability);
        let model = result.def.request?;
        let limit = workload.staleness_limit().map(|it| self.allowed_by(&it.to_string()));
        let of_reads = self.weak.clone().or(limit).filter(|_| model.needs_coordination());
        let shows_loss = found.lost + found.undone_removes.len() > 0
            && workload.lossy_model().is_none()
            && workload.is_violated_by_loss(model)
            && !result.counts_twice
            && !result.exceeds_loss;
        of_reads.or(self.named_loss().filter(|_| shows_loss))
    }

    /// No limit counts an undone remove, so none allows it.
    fn named_loss(&self) -> Option<String> {
        let workload = &self.data.plan.workload;
        let name = match self.data.durability.undone_removes.is_empty() {
            true => workload.loss_allowance(),
            false => workload.unlimited_loss_allowance(),
        };
        name.map(|name| self.allowed_by(&name))
    }

    /// A limit that does not hold is a reason of its own, and allows nothing.
    fn allowed_by(&self, name: &str) -> String {
        match self.data.limits.iter().any(|it| it.limit == name && it.result != Held::Valid) {
            true => format!("replaced by {name}"),
            false => format!("allowed by {name}"),
        }
    }

    pub fn of_loss(&self) -> Option<String> {
        let allows_conflicts = self.weak.is_some() || self.data.plan.workload.has_weak_reads();
        let are_conflicts = allows_conflicts && self.data.durability.has_only_conflicts();
        are_conflicts.then(|| CONFLICTS.into()).or_else(|| self.named_loss())
    }

    /// A write that only some replicas have is a divergence.
    fn of_undecided_loss(&self) -> Option<String> {
        if durable::stored::tolerates_undecided(&self.data.plan) {
            return Some(self.weak.clone().unwrap_or(INFORMATIONAL.into()));
        }
        self.named_loss().or(self.of_divergence().filter(|_| self.data.replicas_differ()))
    }

    pub fn of_divergence(&self) -> Option<String> {
        let is_older = self.data.replicas.as_ref().is_some_and(|it| it.precedes_excuse);
        (self.data.plan.may_diverge() && !is_older).then(|| BY_DESIGN.into())
    }

    /// Undecided agreement is allowed if no run like this one could decide it, unless the workload requires it.
    fn of_undecided_agreement(&self) -> Option<String> {
        let data = self.data;
        let is_optional = data.plan.decisions.advisory_convergent
            || !data.plan.decisions.covers_whole_run && self.weak.is_some();
        let obstacle = data.replicas.as_ref()?.undecidable.filter(|_| is_optional);
        let without_replicas = data.is_sharded().then_some("each key is on one node");
        without_replicas.or(obstacle).map(String::from).or_else(|| self.of_divergence())
    }

    /// `convergent` includes `durable`, and each of its parts needs an allowance of its own.
    fn of_replicas(&self, result: &CheckResult) -> Ruling {
        let data = self.data;
        let Some(replicas) = data.replicas.as_ref().filter(|it| it.invention.is_none()) else {
            return Err(self.reason(result));
        };
        let includes_durable = result.def.request == Some(Check::Convergent);
        let mut allowed = Vec::new();
        if replicas.eventual.validity.is_invalid() {
            allowed.push(self.of_divergence().ok_or_else(|| self.reason(result))?);
        }
        if includes_durable && replicas.answers.discarded > 0 {
            let reason = || Reason { is_of_loss: true, ..self.reason(result) };
            allowed.push(self.of_loss().ok_or_else(reason)?);
        }
        if let Validity::Unknown { reason } = &replicas.eventual.validity {
            allowed
                .push(self.of_undecided_agreement().ok_or_else(|| self.unknown(result, reason))?);
        }
        if includes_durable
            && replicas.answers.discarded == 0
            && let Some(doubt) = undecided_loss(&data.plan, &data.durability)
        {
            let reason = || Reason::unknown(Source::Check, &result.check, doubt, Some(&data.plan));
            allowed.push(self.of_undecided_loss().ok_or_else(reason)?);
        }
        allowed.dedup();
        if allowed.is_empty() { Err(self.reason(result)) } else { Ok(allowed.join("; ")) }
    }

    fn reason(&self, result: &CheckResult) -> Reason {
        match &result.validity {
            Validity::Unknown { reason } => self.unknown(result, reason),
            _ => Reason::failure(Source::Check, &result.check, result.summary.clone()),
        }
    }

    fn unknown(&self, result: &CheckResult, why: &str) -> Reason {
        let doubt = result.cause().doubt(why);
        Reason::unknown(Source::Check, &result.check, doubt, Some(&self.data.plan))
    }
}
