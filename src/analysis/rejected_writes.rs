//! Recognises a workload whose writes all fail, which is usually an error in the target.

use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::{Operation, Outcome};

use super::RunData;
use super::describe::Description;
use crate::spec::{RunSpec, WorkloadSpec};
use crate::support::text;
use crate::workload::is_read_only_transaction;

/// The completed writes of the workload's plainest kind. Other kinds, such as a `dequeue`, also succeed in a
/// store that has never accepted data.
pub fn writes<'a>(
    workload: &WorkloadSpec,
    operations: &'a [Operation],
) -> impl Iterator<Item = &'a Operation> + use<'a> {
    let f = workload.plainest(Class::Write);
    operations.iter().filter(move |it| {
        Some(&it.f) == f.as_ref()
            && it.complete.is_some()
            && !is_read_only_transaction(&it.f, &it.input)
    })
}

/// The number of [`writes`] and the latest one, if no node has served any. The error of a leader is preferred.
pub fn find<'a>(
    workload: &WorkloadSpec,
    operations: &'a [Operation],
) -> Option<(usize, &'a Operation)> {
    let all = || writes(workload, operations);
    if all().any(|it| it.outcome == Outcome::Ok) {
        return None;
    }
    let example = all().max_by_key(|it| !it.response().may_be_from_follower(false))?;
    let rule = ServiceRule::new(operations, &[]);
    all().all(|it| !rule.is_served(it)).then(|| (all().count(), example))
}

/// One request with its response, if every write of the run failed.
pub(super) fn example(data: &RunData) -> Option<String> {
    let (_, write) = find(&data.plan.workload, &data.history.operations)?;
    let (f, node, error) = (&write.f, write.node.as_ref()?, write.error.as_ref()?);
    let request = Description::of(write, "txn", true).request;
    let http = http_request(&data.plan, f.as_str()).map(|it| format!(", sent as `{it}`,"));
    Some(text::plain(&format!(
        "no `{f}` succeeded. For example, `{request}` at {node}{} got `{error}`. Check the request, the \
         login and the server's log.",
        http.unwrap_or_default()
    )))
}

/// As the target has it. Headers and the values of placeholders may be secrets, so they are left out.
fn http_request(RunSpec { workload, target, .. }: &RunSpec, f: &str) -> Option<String> {
    let section = Some(&target.driver_config).filter(|_| target.has_driver("http"))?;
    let call = section["types"].get(workload.data_type.name).unwrap_or(section).get(f)?;
    let parts = ["method", "url", "body"].into_iter().filter_map(|field| call.get(field));
    let parts = parts.map(|it| it.as_str().map_or_else(|| it.to_string(), String::from));
    Some(Vec::from_iter(parts).join(" "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_example_has_the_request_without_its_headers() {
        let mut data = crate::analysis::synthetic::consistent();
        assert_eq!(example(&data), None);
        data.plan.target.driver = Some("http".into());
        data.plan.target.driver_config = json!({ "write": {
            "method": "PUT", "url": "http://{ip}/", "headers": { "Key": "hush" }, "body": ["{value}"],
        } });
        for operation in &mut data.history.operations {
            (operation.outcome, operation.error) = (Outcome::Info, Some("422 no".into()));
        }
        let text = example(&data).unwrap();
        assert!(text.contains(r#"sent as `PUT http://{ip}/ ["{value}"]`, got `422 no`"#), "{text}");
    }
}
