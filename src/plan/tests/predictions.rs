//! The failures that follow from a workload itself.

use splitbrain_spec::control::Predicted;

use super::{TARGET, good};

fn predicted(fields: &str, fault: &str) -> Vec<Predicted> {
    let phases = format!("[healthy: 2s, {{ {fault}, for: 20s }}, healthy: 2s, settle: 5s]");
    let plan = good(&format!("{fields}\nrate: 50/s\nphases: {phases}\n"), TARGET, &[], None);
    plan.decisions.predictions.into_iter().map(|it| it.failure).collect()
}

#[test]
fn a_limit_is_predicted_to_fail_only_if_no_store_can_meet_it() {
    let isolate = "partition: { isolate: n1 }";
    let delay = "link: { delay: 100ms }";
    for (limit, fault, is_predicted) in [
        ("errors<1%", isolate, true),
        ("errors(majority)<1%", isolate, false),
        ("p99<150ms", delay, true),
        ("p99<900ms", delay, false),
    ] {
        let expected = Vec::from_iter(is_predicted.then(|| Predicted::Limit(limit.into())));
        assert_eq!(predicted(&format!("type: register\nexpect: ['{limit}']"), fault), expected);
    }
}
