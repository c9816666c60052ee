//! The counterexamples of a run, each once, for the page and its timeline.

use splitbrain_checkers::abbreviate;
use splitbrain_checkers::finding::{Finding, Relation, Witness};
use splitbrain_checkers::history::Time;
use splitbrain_support::screen::COLUMNS;
use splitbrain_support::text;

use super::recording::Recording;
use super::tables::TOP;

/// A counterexample and the checks that it violates.
pub struct Counterexample<'a> {
    /// Its anchor on the page.
    pub id: String,
    /// At least one, the most severe first.
    pub findings: Vec<&'a Finding>,
    /// Those with distinct names, under the names that people see.
    pub checks: Vec<(&'a str, &'a Finding)>,
    pub witness: &'a Witness,
}

/// The counterexamples of the safety checks, the most severe first. Checks that are violated by the
/// same operations share one. Availability has its own section.
pub fn of<'a>(recording: &Recording<'a>) -> Vec<Counterexample<'a>> {
    let mut all: Vec<Counterexample<'_>> = Vec::new();
    for &finding in &recording.findings {
        let Some(witness) = finding.validity.witness() else { continue };
        let name = recording.run.map_or(&*finding.check, |run| run.shown_name(&finding.check));
        match all.iter_mut().find(|other| is_same(other.witness, witness)) {
            Some(other) => {
                other.findings.push(finding);
                if other.checks.iter().all(|it| it.0 != name) {
                    other.checks.push((name, finding));
                }
            }
            None => {
                let id = format!("finding-{}", all.len() + 1);
                let checks = vec![(name, finding)];
                all.push(Counterexample { id, findings: vec![finding], checks, witness });
            }
        }
    }
    all
}

fn is_same(one: &Witness, other: &Witness) -> bool {
    let indices = |witness: &Witness| {
        let mut indices: Vec<u64> = witness.operations.iter().map(|it| it.index).collect();
        indices.sort_unstable();
        indices
    };
    match one.operations.is_empty() {
        true => one == other,
        false => indices(one) == indices(other),
    }
}

impl Counterexample<'_> {
    /// `durable, convergent`.
    pub fn checks(&self) -> String {
        Vec::from_iter(self.checks.iter().map(|it| it.0)).join(", ")
    }

    /// From the first invocation to the last completion; `None` without operations.
    pub fn interval(&self) -> Option<(Time, Time)> {
        let operations = self.witness.operations.iter();
        let ends = operations.clone().map(|it| it.complete.unwrap_or(it.invoke));
        operations.map(|it| it.invoke).min().zip(ends.max())
    }

    /// `41 violations on 3 keys: k3, k7, k1`, for the most severe check. Empty if it names no keys.
    /// A single key is in the title already.
    pub fn extent(&self) -> String {
        let Finding { keys, violations, .. } = self.findings[0];
        if keys.is_empty() {
            return String::new();
        }
        let violations = text::count(*violations, "violation", "violations");
        if keys.len() == 1 {
            return violations;
        }
        // The keys in an existing cluster have a long prefix.
        let shown = (COLUMNS / keys[0].len().max(1)).clamp(2, TOP);
        let names = keys.iter().take(shown).map(|key| text::plain(&abbreviate::name(key)));
        let more = match keys.len().saturating_sub(shown) {
            0 => String::new(),
            more => format!(" and {} more", text::thousands(more as u64)),
        };
        format!(
            "{violations} on {}: {}{more}",
            text::count(keys.len(), "key", "keys"),
            names.collect::<Vec<_>>().join(", "),
        )
    }

    /// The kinds of its arrows, for the legend.
    pub fn relations(&self) -> Vec<Relation> {
        let arrows = &self.witness.arrows;
        let is_drawn = |relation: &Relation| arrows.iter().any(|it| it.relation == *relation);
        Relation::ALL.into_iter().filter(is_drawn).collect()
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::{Role, RunData, synthetic};

    use super::*;

    fn checks(data: &RunData) -> Vec<String> {
        of(&Recording::of_run(data)).iter().map(Counterexample::checks).collect()
    }

    #[test]
    fn checks_with_the_same_counterexample_share_it() {
        let mut data = synthetic::lost_writes();
        assert_eq!(checks(&data), ["convergent", "linearizable"]);
        let convergent = data.result(Role::Convergence).unwrap();
        let durable = Finding { check: "durable".into(), ..convergent.finding.clone() };
        data.findings.push(synthetic::result(durable));
        assert_eq!(checks(&data), ["durable, convergent", "linearizable"]);
    }

    #[test]
    fn unavailability_does_not_displace_a_safety_violation() {
        let mut data = synthetic::stale_reads();
        data.promises = None;
        let violation = data.findings[0].finding.clone();
        let findings = [
            Finding { check: "available".into(), violations: 9_999, ..violation.clone() },
            Finding { check: "bank".into(), ..violation },
        ];
        data.findings = findings.map(synthetic::result).into();
        assert_eq!(checks(&data), ["bank"]);
    }
}
