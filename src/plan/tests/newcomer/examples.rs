//! Every example in the schemas plans, and an invalid value of its field gets an example in the hint.

use serde_json::{Value, json};

use super::plan;
use crate::Mistakes;
use crate::cluster::layer::LAYER;
use crate::load::kinds::Kind;
use crate::output::schema::schema;

/// Files that have what some fields require, by kind.
const CONTEXTS: &str = include_str!("contexts.yaml");

/// Their examples stand for the user's own files, variables, checksums, versions and pods.
const EXTERNAL: [&str; 15] = [
    "code",
    "compose",
    "env-file",
    "profiles",
    "without",
    "programs",
    "tls",
    "password",
    "conda",
    "go",
    "maven",
    "npm",
    "pypi",
    "upgrade",
    "delete-pod",
];

/// A field, by the keys above it. `*` stands for a free name.
pub struct Field<'a> {
    pub path: Vec<&'a str>,
    pub example: &'a Value,
    pub schema: &'a Value,
}

fn collect<'a>(schema: &'a Value, path: &[&'a str], fields: &mut Vec<Field<'a>>) {
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        let path = [path, &[name.as_str()]].concat();
        // A target's `when` and `services` repeat the fields of its top level, and a control those of the client.
        let is_repeated = path.iter().any(|it| ["when", "services"].contains(it))
            && LAYER.iter().any(|it| it.0 == name)
            || matches!(path[..], ["control", "command" | "shell", _, ..]);
        if let Some(example) = property["examples"].get(0)
            && !is_repeated
            && !EXTERNAL.contains(&&**name)
        {
            collect(property, &path, fields);
            fields.push(Field { path, example, schema: property });
        }
    }
    schema["anyOf"].as_array().into_iter().flatten().for_each(|it| collect(it, path, fields));
    if let Some(named) = schema.get("additionalProperties") {
        collect(named, &[path, &["*"]].concat(), fields);
    }
}

/// The file with a value for the field, if it has the map around it. Of a list, the last item counts.
pub fn put(file: &Value, path: &[&str], value: &Value) -> Option<Value> {
    fn map(value: &mut Value) -> Option<&mut serde_json::Map<String, Value>> {
        if value.is_array() {
            value.as_array_mut()?.last_mut()?.as_object_mut()
        } else {
            value.as_object_mut()
        }
    }
    let (mut file, (name, parents)) = (file.clone(), path.split_last()?);
    let parent = parents.iter().try_fold(map(&mut file)?, |parent, key| match *key {
        "*" => map(parent.values_mut().next()?),
        key => map(parent.get_mut(key)?),
    })?;
    parent.insert(name.to_string(), value.clone());
    Some(file)
}

/// Each field, with a file in which its example plans. That becomes a context for the fields inside the example.
pub fn in_files<'a>(
    schema: &'a Value,
    contexts: &str,
    load: impl Fn(&Value) -> Option<Mistakes>,
) -> Vec<(Field<'a>, Value)> {
    let all: Value = serde_yaml::from_str(CONTEXTS).unwrap();
    let mut contexts = all[contexts].as_array().unwrap().clone();
    let mut fields = Vec::new();
    collect(schema, &[], &mut fields);
    fields.sort_by_key(|field| field.path.len());
    assert!(fields.len() > 20);
    let place = |field: Field<'a>| {
        let Field { path, example, .. } = &field;
        let mut files = contexts.iter().filter_map(|it| put(it, path, example));
        let first = files.clone().next();
        let Some(file) = files.find(|it| load(it).is_none()) else {
            panic!(
                "{path:?}: {example} does not plan: {}",
                first.and_then(|it| load(&it)).unwrap_or_default()
            );
        };
        contexts.extend((example.is_object() || example.is_array()).then(|| file.clone()));
        (field, file)
    };
    fields.into_iter().map(place).collect()
}

fn check(schema: &Value, contexts: &str, load: impl Fn(&Value) -> Option<Mistakes>) {
    let mut failures = String::new();
    for (Field { path, example, .. }, file) in in_files(schema, contexts, &load) {
        let errors = load(&put(&file, &path, &json!([[[{}]]])).unwrap()).unwrap_or_default();
        let hints: Vec<&String> = errors.iter().map(|it| &it.accepted).collect();
        let is_example = |code: &str| {
            code.starts_with(&format!("{}: ", path[path.len() - 1]))
                || example == code
                || serde_yaml::from_str::<Value>(code).is_ok_and(|it| it == *example)
        };
        // The example of `check` depends on the type, and that of `access` on the kind of target.
        if !hints.iter().any(|hint| {
            hint.split('`').any(|it| is_example(it) || ["[linearizable]", "local"].contains(&it))
        }) {
            failures += &format!("{path:?}: no example in {hints:?}\n");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

pub const TARGET: &str =
    "extends: etcd\nnames: true\nsettings: { version: [1, 2.10.23] }\nflags: '{version}'";

#[test]
fn of_a_workload() {
    check(&schema(Kind::Workload, &[]), "workloads", |file| {
        plan(&format!("{file:#}"), "", &[]).err()
    });
}

#[test]
#[ignore = "long: make test-all"]
fn of_a_phase() {
    check(&schema(Kind::Workload, &[])["definitions"]["phase"], "phases", |phase| {
        let end = if phase.get("settle").is_some() { "" } else { ", { settle: 5s }" };
        plan(&format!("type: register\nphases: [{{ healthy: 1s }}, {phase}{end}]"), TARGET, &[])
            .err()
    });
}

#[test]
fn of_a_target() {
    check(&schema(Kind::Target, &[])["else"], "targets", |file| {
        plan("type: register\nadapt: true\nphases: [{ healthy: 9s }]", &format!("{file:#}"), &[])
            .err()
    });
}

#[test]
fn of_a_drivers_section() {
    let workload = "type: register\nadapt: true\nphases: [{ healthy: 9s }]";
    let request = "method: GET, url: 'http://{address}/{key}'";
    for (section, name) in [
        ("HERE".to_string(), "port"),
        ("HERE".into(), "cas"),
        (format!("read: {{ {request}, HERE }}"), "missing"),
        (format!("read: {{ {request}, missing: [404, {{ HERE }}] }}"), "absent"),
        ("primary: { method: GET, pointer: /leader, HERE }".into(), "url"),
    ] {
        let load = |field: &str| {
            let section = section.replace("HERE", field);
            plan(workload, &format!("extends: etcd\nhttp: {{ {section} }}"), &[])
        };
        for wrong in [format!("{name}: true"), format!("{name}s: 1")] {
            let errors = load(&wrong).expect_err(&wrong);
            let mut code = errors.iter().flat_map(|it| it.accepted.split('`'));
            let example = code.find(|it| it.starts_with(&format!("{name}: ")));
            load(example.unwrap_or_else(|| panic!("{errors}"))).unwrap();
        }
    }
}

#[test]
fn only_a_malformed_value_or_a_misspelt_field_gets_an_example() {
    for (fields, fault, example) in [
        ("operations: { read: 1 }\ncheck: linearizable", "kill: n1", None),
        ("check: durible", "kill: n1", None),
        ("workdir: .", "kill: n1", None),
        ("", "restart: all, rolling: 4s", None),
        ("", "link: { reset: true }", Some("`reset: 5%`")),
        ("retrys: 1", "kill: n1", Some("`retries: 3`")),
    ] {
        let phases = format!("[healthy: 1s, {{ {fault}, for: 8s }}, healthy: 3s]");
        let file = format!("type: register\nphases: {phases}\n{fields}");
        for error in plan(&file, "etcd", &[]).expect_err(&file).iter() {
            assert_eq!(error.accepted.split_once("Example: ").map(|it| it.1), example, "{file}");
        }
    }
}
