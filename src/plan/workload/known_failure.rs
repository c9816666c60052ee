//! The field `known-failure`: the checks and limits that must fail in a suite.

use splitbrain_checkers::registry;
use splitbrain_spec::workload::check::IMPLICIT_CHECKS;
use splitbrain_spec::workload::expect;
use splitbrain_spec::{Check, WorkloadSpec};
use splitbrain_support::names::instead_of;

use super::Draft;
use crate::yaml::fields::{Field, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field =
    ("known-failure", "linearizable", Shape::Either(&[Shape::Text, Shape::List(&Shape::Text)]));

/// Reads the names, once the workload has its final checks and limits. `is_shared`: the file has `workloads`.
pub fn read(reader: &Reader, draft: &Draft, is_shared: bool) -> Vec<String> {
    let Some(entry) = draft.entry(FIELD.0) else { return Vec::new() };
    if is_shared {
        let message = "`known-failure` does not support `workloads`".into();
        reader.refuse_field(entry, message, "move the failing workload into a file of its own");
        return Vec::new();
    }
    let (items, known) = (entry.value.one_or_many(), names(&draft.workload));
    if items.is_empty() {
        reader.refuse(&entry.value.bytes, "`known-failure` is empty", "remove it, or name a check");
    }
    let mut all = Vec::new();
    for item in items {
        let Some(name) = reader.text(item, "`known-failure`", FIELD.1) else { continue };
        let name = String::from_iter(name.split_whitespace());
        if !known.contains(&name) && !draft.unclear.checks {
            let message = format!("`{name}` is not a check or a limit of this workload");
            reader.refuse(
                &item.bytes,
                message,
                instead_of(&name, known.iter().map(String::as_str)),
            );
        }
        all.push(name);
    }
    all
}

/// What can fail a run. A model has its name in `check`, and may have another in the reports.
fn names(workload: &WorkloadSpec) -> Vec<String> {
    let mut all = Vec::new();
    for check in workload.checks_with_implied().iter().filter(|it| **it != Check::Available) {
        all.push(check.as_str().to_string());
        let model = registry::find(check.as_str()).filter(|it| it.check != check.as_str());
        all.extend(model.map(|it| it.check.to_string()));
    }
    all.extend(expect::limits(&workload.expect).map(ToString::to_string));
    all.extend(expect::verdicts(&workload.expect).next().map(|_| "verdict".into()));
    all.extend(IMPLICIT_CHECKS.map(String::from));
    all
}
