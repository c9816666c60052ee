//! Which drivers mean "the value differed" by a compare-and-set mismatch.

use splitbrain_spec::RunSpec;

/// A correct system can return a mismatch for the current value through these. docs/reference/histories.md has the
/// reason for each.
const UNRELIABLE: [&str; 3] = ["maelstrom", "mongodb", "nats"];

/// Whether `linearizable` treats the run's mismatches as observations.
pub fn observes_mismatches(plan: &RunSpec) -> bool {
    // A command has one exit code for every refusal.
    if plan.workload.shell.is_some() {
        return false;
    }
    let is_reliable = plan.target.driver.as_deref().is_some_and(|it| !UNRELIABLE.contains(&it));
    // The target of an older stored run could not opt out, and may have recorded conflicts as mismatches.
    plan.target.traits.observe_failed_cas.unwrap_or(is_reliable && plan.decisions.awaits_evidence)
}

#[cfg(test)]
mod tests {
    use splitbrain_spec::sample;

    use super::*;

    #[test]
    fn the_target_overrides_its_driver_and_older_runs_are_exempt() {
        let mut plan = sample::of_three_nodes();
        for (driver, declared, is_new, expected) in [
            ("http", None, true, true),
            ("http", None, false, false),
            ("http", Some(false), true, false),
            ("mongodb", None, true, false),
            ("mongodb", Some(true), true, true),
        ] {
            plan.target.driver = Some(driver.into());
            plan.target.traits.observe_failed_cas = declared;
            plan.decisions.awaits_evidence = is_new;
            assert_eq!(observes_mismatches(&plan), expected, "{driver} {declared:?} {is_new}");
        }
    }
}
