//! A loaded project as lines of text, for comparisons.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};
use splitbrain_drivers::references::Expanded;
use splitbrain_spec::TargetSpec;

use crate::load::load_target_spec;
use crate::tests::registry;

/// Lines such as `web.environment.NAME=value`.
pub type Facts = BTreeSet<String>;

/// The target, or the messages of its errors.
pub fn load(target: &str) -> Result<TargetSpec, String> {
    load_target_spec(&target.into(), &[], &registry(&[]))
        .map_err(|all| Vec::from_iter(all.iter().map(|it| it.message.as_str())).join("\n"))
}

/// What each node starts with, after the expansion of its variables.
pub fn facts(target: &TargetSpec) -> Facts {
    let (expanded, mut facts) = (Expanded::of(target).unwrap(), Facts::new());
    for node in target.nodes.all() {
        let server = expanded.server(&node.name);
        let mut container = server.container.clone().unwrap();
        let references = container.references.take().unwrap();
        container.image.build_command = None;
        let mut deployment = target.stack.deployments[&node.name].clone();
        // Compose gives every network its full name.
        let full = |key: String| target.stack.networks[&key].name.clone();
        deployment.networks =
            deployment.networks.into_iter().map(|(key, it)| (full(key), it)).collect();
        deployment.addresses =
            deployment.addresses.into_iter().map(|(key, it)| (full(key), it)).collect();
        deployment.extra_hosts.sort();
        deployment.extra_hosts.dedup();
        let others = json!({
            "role": format!("{:?}", node.role),
            "ports": node.service.as_ref().unwrap().ports,
            "environment": server.environment,
            "errors": server.errors,
            "files": references.files,
            "attributes": references.attributes,
        });
        for part in [json!(container), json!(deployment), others] {
            flatten(&node.name, &part, &mut facts);
        }
    }
    facts
}

pub fn facts_of(path: &Path) -> Result<Facts, String> {
    load(path.to_str().unwrap()).map(|target| facts(&target))
}

pub fn flatten(path: &str, value: &Value, facts: &mut Facts) {
    match value {
        Value::Null => {}
        Value::Object(fields) => {
            fields.iter().for_each(|(key, it)| flatten(&format!("{path}.{key}"), it, facts));
        }
        Value::String(text) => facts.extend([format!("{path}={text}")]),
        other => facts.extend([format!("{path}={other}")]),
    }
}
