//! Snapshots and transcripts.

use std::process::Output;

use serde_json::Value;

/// Standard error, standard output, and the exit code unless it is 0.
pub fn transcript(output: &Output) -> String {
    let text = String::from_utf8([&output.stderr[..], &output.stdout].concat()).unwrap();
    if output.status.success() { text } else { format!("{text}[{}]\n", output.status) }
}

/// Compares a text with its file in `snapshots/GROUP/`.
pub fn assert_snapshot(group: &str, name: &str, text: &str) {
    let words: Vec<_> =
        name.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let mut settings = insta::Settings::new();
    settings.set_snapshot_path(format!("snapshots/{group}"));
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(words.join("-"), text));
}

/// A `plan.yaml` with one line for each field, phase and node, as in `workload.keys: 10`.
pub fn field_lines(yaml: &str) -> Vec<String> {
    fn lines(path: &str, value: &Value) -> Vec<String> {
        match (path, value) {
            ("request" | "workload" | "target", Value::Object(fields)) => {
                fields.iter().flat_map(|(name, it)| lines(&format!("{path}.{name}"), it)).collect()
            }
            ("workload.phases" | "workload.members" | "target.nodes", Value::Array(items)) => {
                items.iter().map(|it| format!("{path}: {it}\n")).collect()
            }
            _ => vec![format!("{path}: {value}\n")],
        }
    }
    let mut plan: Value = serde_yaml::from_str(yaml).unwrap();
    plan.sort_all_objects();
    plan.as_object().unwrap().iter().flat_map(|(name, it)| lines(name, it)).collect()
}
