//! Lists the fields of a workload file that planning or a flag has changed, by comparing the file with the plan.

use splitbrain_spec::{Adaptation, Check, Note, NoteKind, RunSpec, WorkloadSpec};
use splitbrain_support::duration::format as time;
use splitbrain_workload::AUTO_WRITES_PER_KEY;

use crate::workload::{Draft, running_time};

/// A field's name, and its value for people. `None` if it does not apply to the workload.
type Field = (&'static str, fn(&WorkloadSpec) -> Option<String>);

const FIELDS: [Field; 14] = [
    ("type", |it| Some(it.data_type.name.into())),
    ("promise", |it| it.promise.clone()),
    ("keys", |it| Some(it.keys.to_string())),
    ("writes-per-key", |it| match it.writes_per_key? {
        AUTO_WRITES_PER_KEY => Some("auto".into()),
        writes => Some(writes.to_string()),
    }),
    ("clients", |it| Some(it.clients.to_string())),
    ("rate", |it| Some(format!("{}/s", (it.rate? * 1e3).round() / 1e3))),
    ("routing", |it| Some(it.load.routing.word().into())),
    ("timeout", |it| Some(time(it.timeout))),
    ("await-recovery", |it| Some(it.await_recovery.to_string())),
    ("network", |it| {
        // Planning only puts the regions into node order.
        let mut network = it.network.clone();
        network.0.take::<Vec<String>>("regions");
        Some(Some(network.to_string()).filter(|it| !it.is_empty()).unwrap_or("no delay".into()))
    }),
    ("assume", |it| Some(it.tolerance.assume?.kind().to_string())),
    ("diverges", |it| Some(it.tolerance.diverges.as_ref()?.to_string())),
    ("loses", |it| Some(it.tolerance.loses?.to_string())),
    ("transaction", |it| it.has_transactions().then(String::new)),
];

/// A workload file before planning.
pub struct Original {
    workload: WorkloadSpec,
    fields: Vec<String>,
    /// Those that it names.
    checks: Vec<Check>,
    seed: Option<u64>,
    nodes: Option<u64>,
}

impl Original {
    pub fn of(draft: &Draft) -> Original {
        let mut checks = draft.workload.checks.clone();
        checks.retain(|check| draft.lists(*check));
        Original {
            workload: draft.workload.clone(),
            fields: draft.entries.iter().map(|it| it.key.clone()).collect(),
            checks,
            seed: draft.entry("seed").and_then(|it| it.value.to_json().as_u64()),
            nodes: draft.nodes.as_ref().map(|it| it.0),
        }
    }

    /// Leaves the operations and the roles of faults to the plan's [`Adaptation`]s.
    pub fn compare(&self, plan: &RunSpec) -> Vec<Note> {
        if plan.decisions.adaptations.contains(&Adaptation::NoDriver) {
            return Vec::new();
        }
        let nodes = plan.target.topology().selectable().len() as u64;
        let numbers = [("seed", self.seed, plan.seed), ("nodes", self.nodes, nodes)];
        let numbers = numbers
            .map(|(name, old, new)| (name, old.map(|it| it.to_string()), Some(new.to_string())));
        let applied =
            WorkloadSpec { writes_per_key: plan.writes_per_key(), ..plan.workload.clone() };
        let values = FIELDS.map(|(name, value)| (name, value(&self.workload), value(&applied)));
        let fields =
            values.into_iter().chain(numbers).filter(|it| self.has(it.0)).filter_map(|field| {
                match field {
                    (name, _, None) => Some(format!("`{name}` has no effect in this run")),
                    (name, Some(old), Some(new)) if old != new => {
                        Some(format!("`{name}` is {new} instead of {old}"))
                    }
                    _ => None,
                }
            });
        let checks = self.checks.iter().filter(|it| !plan.workload.checks.contains(it));
        let checks = checks.map(|it| format!("`{}` is not checked", it.as_str()));
        fields
            .chain(checks)
            .chain(self.compare_phases(plan))
            .map(|it| NoteKind::Field.with(it))
            .collect()
    }

    fn has(&self, field: &str) -> bool {
        self.fields.iter().any(|it| it == field)
    }

    fn compare_phases(&self, plan: &RunSpec) -> Vec<String> {
        let mut changes = Vec::new();
        if !self.has("phases") {
            return changes;
        }
        let both = [&self.workload, &plan.workload];
        let [old, new] = both.map(|it| it.phases.iter().filter(|it| it.is_fault()).count());
        if !plan.request.fault.is_empty() {
            changes.push("`--fault` replaces the faults of `phases`".into());
        } else if old != new {
            changes.push(format!("the number of fault phases is {new} instead of {old}"));
        }
        let [old, new] = both.map(|it| time(running_time(&it.phases)));
        changes.extend((old != new).then(|| format!("the phases last {new} instead of {old}")));
        changes
    }
}
