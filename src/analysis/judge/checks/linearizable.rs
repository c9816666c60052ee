//! `linearizable`: each object behaves like a single copy, by the checker of its data type.

use std::time::Duration;

use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::register::{CAS_REGISTER, CAS_REGISTER_WITH_MISMATCHES};
use splitbrain_drivers::observes_mismatches;
use splitbrain_spec::{Check, RunSpec};

use super::{Anomaly, CheckDef, CheckResult, Context, Evidence, Label, Listing, Role, models};
use crate::input::history;
use crate::input::recorded::Recorded;
use crate::judge::counterexample;
use crate::measure::invented;

pub(crate) static LINEARIZABLE: CheckDef = CheckDef {
    name: "linearizable",
    role: Role::LINEARIZABILITY,
    evidence: Evidence::ALL,
    request: Some(Check::Linearizable),
    listing: Listing::Always,
    label: Label::Negated,
    rank: models::rank,
    run,
};

pub(crate) fn checker(plan: &RunSpec) -> &'static Checker {
    match plan.workload.data_type.checker() {
        own if own.name == CAS_REGISTER.name && observes_mismatches(plan) => {
            &CAS_REGISTER_WITH_MISMATCHES
        }
        own => own,
    }
}

fn run(def: &'static CheckDef, context: &Context<'_>) -> Option<CheckResult> {
    let Recorded { plan, reading, partitions, .. } = context.recorded;
    let data_type = plan.workload.data_type;
    let mut finding = history::run(checker(plan), reading, &context.options, Duration::MAX);
    // Some checkers have a name of their own for it.
    finding.check = def.name.into();
    if data_type.features().consistency_ladder {
        counterexample::tell_most(&mut finding, reading, partitions);
    }
    let may_be_invented = finding.validity.is_invalid() && !reading.has_gaps();
    let invented = may_be_invented.then(|| invented::find(data_type, &reading.history)).flatten();
    let anomaly = invented.map(|invented| {
        // A counter's summary already counts these reads.
        if !invented.is_of_counters {
            finding.summary = format!("{}; {}", invented.summary, finding.summary);
        }
        finding.validity = Validity::Invalid { witness: Box::new(invented.witness) };
        Anomaly::Invention { with_divergence: false }
    });
    Some(CheckResult { anomaly, ..CheckResult::new(def, finding) })
}
