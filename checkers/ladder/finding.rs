//! The finding `ladder`: every model at once, in the form that all checkers share.

use super::asked::each_register;
use super::steps::{Ladder, Standing, ladder};
use super::{FUNCTIONS, Model};
use crate::checker::{Checker, Options, Scope};
use crate::convergence::eventual;
use crate::finding::{Finding, Validity};
use crate::history::{Function, History};
use crate::words::list;
use crate::{keys, register};

/// Every model of the ladder. Valid if linearizable; refuted with the witness of the weakest model
/// that has one, which says most.
pub const LADDER: Checker = Checker {
    name: "ladder",
    check: "ladder",
    about: "the consistency hierarchy: checks every model from linearizable to eventual",
    functions: FUNCTIONS,
    scope: Scope::Whole(|history, options| finding(&ladder(history, options))),
};

/// See [`Checker::standalone`].
pub(crate) const STANDALONE_LADDER: Checker = Checker { scope: Scope::Whole(standalone), ..LADDER };

fn standalone(history: &History, options: &Options<'_>) -> Finding {
    let mut ladder = ladder(history, options);
    if history.operations.iter().any(|operation| operation.f == Function::Cas) {
        let results = each_register(history, options, register::check_key_with_mismatches);
        ladder.include_linearizability(&keys::finding(Model::Linearizable.name(), results));
    }
    if eventual::has_final_reads(history) {
        ladder.include_convergence(&eventual::check(history, options));
    }
    finding(&ladder)
}

fn finding(ladder: &Ladder) -> Finding {
    let own = ladder.step(Model::Linearizable).finding.as_ref();
    let decisive = ladder.weakest_refuted().or(own);
    let told = Standing::ALL.into_iter().filter_map(|standing| {
        let names: Vec<&str> = ladder.standing(standing).map(Model::name).collect();
        (!names.is_empty()).then(|| format!("{}: {}", standing.as_str(), list(&names)))
    });
    let operations = own.map_or(0, |finding| finding.operations);
    let told: Vec<String> = told.collect();
    Finding {
        check: LADDER.check.to_owned(),
        validity: decisive.map_or(Validity::Valid, |finding| finding.validity.clone()),
        summary: told.join("; "),
        operations,
        violations: decisive.map_or(0, |finding| finding.violations),
        keys: decisive.map(|finding| finding.keys.clone()).unwrap_or_default(),
    }
}
