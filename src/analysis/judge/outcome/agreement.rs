//! The check `convergent` as separate results for agreement and loss, which is how people are shown it. The outcome,
//! JSON and JUnit keep the one check.

use splitbrain_spec::Check;
use splitbrain_spec::workload::expect;
use splitbrain_support::check_state::State;

use super::allowances::Allowances;
use crate::judge::checks::convergent::discarded;
use crate::judge::checks::{CheckResult, Role};
use crate::run_data::RunData;

const AGREEMENT: &str = "replicas agree";
/// Without replica reads, a node may have returned another node's data.
const EQUAL_READS: &str = "final reads agree";
const VALUES: &str = "final values";

/// One of the questions of `convergent`.
#[derive(Debug, Clone, PartialEq)]
pub struct Aspect {
    pub name: &'static str,
    pub state: State,
    pub summary: String,
    /// Why it does not affect the status, if it does not hold.
    pub excuse: Option<String>,
}

impl RunData {
    /// The results that stand for this one, agreement first. Empty unless it is a `convergent` that does not hold. A
    /// loss is left out if `durable` shows it.
    pub fn aspects(&self, result: &CheckResult) -> Vec<Aspect> {
        let is_split = result.def.request == Some(Check::Convergent) && !result.validity.is_valid();
        let compared = self.replicas.as_ref().zip(self.convergence.as_ref());
        let Some((replicas, finals)) = compared.filter(|_| is_split) else { return Vec::new() };
        let (answers, workload) = (&replicas.answers, &self.plan.workload);
        let expected = Vec::from_iter(expect::verdicts(&workload.expect));
        let allowances =
            Allowances::new(self, &expected, self.verdict.kind, workload.tolerance.assume);
        let violation = |name, summary, excuse: Option<String>| {
            let state = if excuse.is_some() { State::Excused } else { State::Refuted };
            Aspect { name, state, summary, excuse }
        };
        let lost = discarded(&self.plan, finals, answers, &self.durability);
        let invented = replicas.invention.as_ref().map(|it| {
            let summary = answers.inventions(finals).unwrap_or_else(|| it.sentence.clone());
            violation(VALUES, summary, None)
        });
        if lost.is_none() && invented.is_none() {
            return Vec::new();
        }
        let summary = answers.agreement(finals).unwrap_or(replicas.eventual.summary.clone());
        let agreement = match answers.agree {
            Some(false) => violation(result.def.name, summary, allowances.of_divergence()),
            Some(true) => {
                let name = if answers.inspected { AGREEMENT } else { EQUAL_READS };
                Aspect { name, state: State::Valid, summary, excuse: None }
            }
            None => Aspect { name: result.def.name, state: State::Unknown, summary, excuse: None },
        };
        let durable = self.result(Role::Durability);
        let lost = lost.filter(|_| !durable.is_some_and(|it| it.validity.is_invalid()));
        let lost = lost.map(|summary| {
            let name = if durable.is_some() { VALUES } else { Check::Durable.as_str() };
            violation(name, summary, allowances.of_loss())
        });
        [agreement].into_iter().chain(invented).chain(lost).collect()
    }

    /// The name under which people see the violation of this check.
    pub fn shown_name<'a>(&self, check: &'a str) -> &'a str {
        let aspects = self.result_named(check).map(|it| self.aspects(it)).unwrap_or_default();
        match &aspects[..] {
            [] => check,
            _ if self.replicas_differ() => check,
            [_] => Check::Durable.as_str(),
            [_, violated, ..] => violated.name,
        }
    }
}
