//! From targets to the rows that are to be measured, each with a validated plan.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::{Mistakes, Registry, load_labelled_matrix, load_spec};
use splitbrain_spec::{RunRequest, RunSpec, TargetRef, Tolerance};

use super::{Isolated, Pacelc, Row, Standing, System, Uncut, settings};

/// The systems of these targets (names or files), or, without any, of every built-in one that says
/// what is to be measured. `missing` says what a plan needs that is not on this machine.
///
/// # Errors
/// All that does not fit in the first target that does not.
pub fn systems(
    targets: &[TargetRef],
    registry: &Registry,
    missing: impl Fn(&RunSpec) -> Vec<String>,
) -> Result<Vec<System>, Mistakes> {
    let named = !targets.is_empty();
    let targets: Vec<TargetRef> = match named {
        true => targets.to_vec(),
        false => registry.targets.iter().map(|&(name, _)| name.into()).collect(),
    };
    let mut systems = Vec::new();
    for target in targets {
        let (measured, labels) = load_labelled_matrix(&target, registry)?;
        let varied = |of_isolation: bool| -> BTreeSet<String> {
            let rows = measured.rows.iter().filter(|row| row.promised.is_some() == of_isolation);
            rows.flat_map(|row| row.settings.keys().cloned()).collect()
        };
        let (in_partitions, mut in_isolation) = (varied(false), varied(true));
        if in_isolation.is_empty() {
            in_isolation.clone_from(&in_partitions);
        }
        let (mut rows, mut isolated) = (Vec::new(), Vec::new());
        for (row, row_labels) in measured.rows.into_iter().zip(labels.rows) {
            let request = RunRequest {
                workload: row.workload.clone(),
                target: target.clone(),
                set: row.settings.iter().map(|(name, value)| format!("{name}={value}")).collect(),
                tolerance: Tolerance {
                    loses: row_labels.loses.then_some(true),
                    ..Tolerance::default()
                },
                ..RunRequest::default()
            };
            let plan = load_spec(&request, registry)?;
            // Of a cluster that runs already there is one, whatever the row.
            let alone = row.alone || plan.target.is_attached();
            match row.promised {
                Some(promised) => isolated.push(Isolated {
                    settings: row.settings,
                    shown_settings: settings::shown(&plan.target.settings, &in_isolation),
                    vendor_default: row_labels.vendor_default,
                    promised,
                    note: row_labels.note,
                    counterexample: row_labels.counterexample,
                    alone,
                    runs: Vec::new(),
                    failure: None,
                    plan,
                }),
                None => {
                    let is_one_copy = row.expected == [Kind::SingleCopy.into()];
                    let uncut = Uncut::of(&plan, is_one_copy, registry);
                    rows.push(Row {
                        settings: row.settings,
                        shown_settings: settings::shown(&plan.target.settings, &in_partitions),
                        labels: row_labels,
                        audits: Vec::new(),
                        workload: row.workload,
                        alone,
                        expected: row.expected,
                        standing: Standing::Unknown,
                        verdicts: Vec::new(),
                        observed: BTreeMap::new(),
                        runs: Vec::new(),
                        failure: None,
                        pacelc: Pacelc::new(None, None, uncut.has_copies),
                        uncut,
                        plan,
                    });
                }
            }
        }
        let (name, claim) = (measured.name, measured.claim);
        let mut system = System {
            name,
            claim,
            vendor: labels.vendor,
            product: labels.product,
            missing: Vec::new(),
            named,
            rows,
            isolated,
        };
        if let Some(build) = system.plan().and_then(|plan| plan.target.versions.builds.first()) {
            let versioned = format!("{}@{}", system.name, build.version);
            let name = std::mem::replace(&mut system.name, versioned);
            system.product.get_or_insert(name);
        }
        system.missing = system.plan().map(&missing).unwrap_or_default();
        if named || !system.is_empty() {
            systems.push(system);
        }
    }
    Ok(systems)
}
