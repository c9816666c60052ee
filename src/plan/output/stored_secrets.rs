//! Keeps secrets out of stored plans and workloads. They have a reference such as `<secret.API_TOKEN>` instead.
//!
//! A report needs no value. A replay reads each again from the workload and target files, or else from the
//! variable that its reference names.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::env;
use std::ops::Range;
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use splitbrain_spec::{RunRequest, RunSpec};
use splitbrain_support::secrets::{
    self, Dialect, Found, Grade, is_among, is_distinctive, is_identifier, is_in_name, named,
};
use splitbrain_support::text::variable_name;

use crate::load::{load_target_spec, load_with_command};
use crate::registry::Registry;

const OPEN: &str = "<secret.";
/// For a secret that nothing names, as in a URL.
const UNNAMED: &str = "PASSWORD";
/// The fields that may be lists of `NAME=VALUE`.
const ASSIGNMENTS: &str = "config env environment set";

/// Secrets by the names in their references.
pub type Values = BTreeMap<String, String>;

/// The secrets of a plan.
pub fn of(plan: &RunSpec) -> Values {
    conceal_tree(&mut to_tree(plan))
}

/// The plan with each secret replaced by a reference.
///
/// # Errors
/// If that is no valid plan.
pub fn concealed(plan: &RunSpec) -> Result<RunSpec, String> {
    let mut tree = to_tree(plan);
    if conceal_tree(&mut tree).is_empty() { Ok(plan.clone()) } else { from_tree(&tree) }
}

/// The same for what a campaign records of its command line.
pub fn concealed_request<T: Serialize + DeserializeOwned>(request: T) -> T {
    let mut tree = serde_json::to_value(&request).expect("all keys are strings");
    match conceal_tree(&mut tree).is_empty() {
        true => request,
        false => serde_json::from_value(tree).expect("only free text has secrets"),
    }
}

/// Replaces the references that have a value, and returns the names of the others.
///
/// # Errors
/// If the result is no valid plan.
pub fn fill(
    plan: &mut RunSpec,
    value_of: impl Fn(&str) -> Option<String>,
) -> Result<Vec<String>, String> {
    let (mut tree, mut missing, mut is_changed) = (to_tree(plan), Vec::new(), false);
    visit(&mut tree, "", "", &mut |text, _| {
        for (range, name) in references(text).into_iter().rev() {
            match value_of(&name) {
                Some(value) => {
                    text.replace_range(range, &value);
                    is_changed = true;
                }
                None => missing.push(name),
            }
        }
    });
    if is_changed {
        *plan = from_tree(&tree)?;
    }
    missing.sort();
    missing.dedup();
    Ok(missing)
}

/// Gives a plan its secrets back, as far as they can be found.
///
/// # Errors
/// Which are missing, and how to supply them.
pub fn restore(plan: &mut RunSpec, registry: &Registry) -> Result<(), String> {
    if fill(plan, |_| None)?.is_empty() {
        return Ok(());
    }
    let (stored, mut values) = (to_tree(plan), Values::new());
    for original in originals(plan, registry) {
        let known = of(&original);
        let is_secret = |value: &str| known.values().any(|it| it == value);
        compare(&stored, &to_tree(&original), &mut |name, value| {
            if is_secret(value) {
                values.entry(name).or_insert(value.into());
            }
        });
    }
    match &fill(plan, |name| values.get(name).cloned().or_else(|| env::var(name).ok()))?[..] {
        [] => Ok(()),
        missing => Err(format!(
            "results store only the names of secrets, and the workload and target files have no \
             value for {}. Set each as an environment variable, as in `export {}=VALUE`",
            missing.join(", "),
            missing[0]
        )),
    }
}

fn to_tree(plan: &RunSpec) -> Json {
    serde_json::to_value(plan).expect("all keys are strings")
}

fn from_tree(tree: &Json) -> Result<RunSpec, String> {
    RunSpec::deserialize(tree).map_err(|error| format!("invalid plan: {error}"))
}

/// The plans that the user's files give today.
fn originals(plan: &RunSpec, registry: &Registry) -> Vec<RunSpec> {
    // A campaign names its workloads itself, and the run may have started in another directory.
    let mut workloads = vec![plan.request.workload.clone()];
    for shell in plan.workload.each().into_iter().filter_map(|it| it.shell) {
        let name = Path::new(&shell.script.file).file_name().unwrap_or_default();
        workloads.push(shell.directory.join(name).to_string_lossy().into());
        workloads.push(shell.script.file);
    }
    let target = plan.recorded_target();
    let load = |workload: String| {
        let request = RunRequest { workload, target: target.clone(), ..plan.request.clone() };
        load_with_command(&request, registry, plan.command.clone()).ok()
    };
    let of_target = load_target_spec(&target, &plan.shared_settings(), registry).ok();
    let of_target = of_target.map(|target| RunSpec { target, ..plan.clone() });
    workloads.into_iter().find_map(load).into_iter().chain(of_target).collect()
}

/// Reports the value of each reference in the `original`, where the text around it is the same.
fn compare(stored: &Json, original: &Json, report: &mut impl FnMut(String, &str)) {
    match (stored, original) {
        (Json::Object(stored), _) => {
            stored.iter().for_each(|(name, it)| compare(it, &original[name], report))
        }
        (Json::Array(stored), Json::Array(original)) => {
            stored.iter().zip(original).for_each(|(it, original)| compare(it, original, report))
        }
        (Json::String(stored), Json::String(original)) => {
            let values = matched(stored, original).into_iter().flatten();
            values.for_each(|(name, value)| report(name, value))
        }
        _ => {}
    }
}

fn matched<'t>(stored: &str, original: &'t str) -> Option<Vec<(String, &'t str)>> {
    let (references, mut values) = (references(stored), Vec::new());
    let mut rest = original.strip_prefix(&stored[..references.first()?.0.start])?;
    for (index, (range, name)) in references.iter().enumerate() {
        let (value, after) = match references.get(index + 1) {
            Some((next, _)) => rest.split_once(&stored[range.end..next.start])?,
            None => (rest.strip_suffix(&stored[range.end..])?, ""),
        };
        values.push((name.clone(), value));
        rest = after;
    }
    Some(values)
}

/// The place and the name of each reference in a text.
fn references(text: &str) -> Vec<(Range<usize>, String)> {
    let reference = |(start, _): (usize, &str)| {
        let (name, _) = text[start + OPEN.len()..].split_once('>')?;
        let is_name = name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
        (is_name && !name.is_empty())
            .then(|| (start..start + OPEN.len() + name.len() + 1, name.to_string()))
    };
    text.match_indices(OPEN).filter_map(reference).collect()
}

/// Where a string of a plan stands.
struct Place<'a> {
    /// Its name.
    key: &'a str,
    /// The name of the map that has it.
    field: &'a str,
    /// Its secrets that only the neighbours in its list reveal, each with the preceding word.
    of_list: Vec<(Found, String)>,
}

fn visit(tree: &mut Json, key: &str, field: &str, change: &mut impl FnMut(&mut String, Place)) {
    match tree {
        Json::String(text) => change(text, Place { key, field, of_list: Vec::new() }),
        Json::Array(items) => visit_list(items, "", key, field, change),
        // It names a Secret of Kubernetes.
        Json::Object(map)
            if map.len() == 2 && map.contains_key("secret") && map.contains_key("key") => {}
        Json::Object(map) => {
            let text = |name: &str| Some(map.get(name)?.as_str()?.to_string());
            let (label, program) = (text("label").or_else(|| text("name")), text("program"));
            for (name, value) in map {
                let name = label.as_ref().filter(|_| name == "value").unwrap_or(name);
                match (value, &program) {
                    (Json::Array(items), Some(program)) => {
                        visit_list(items, program, name, key, change)
                    }
                    (value, _) => visit(value, name, key, change),
                }
            }
        }
        _ => {}
    }
}

/// The items may be the arguments of a `program`.
fn visit_list(
    items: &mut [Json],
    program: &str,
    key: &str,
    field: &str,
    change: &mut impl FnMut(&mut String, Place),
) {
    let words = items.iter().map(|it| it.as_str().unwrap_or_default());
    let words = Vec::from_iter([program].into_iter().chain(words));
    // An option and its value may be a pair.
    let of_pair = match words[1..] {
        [name, value] if name.chars().all(is_in_name) => named(name, value).map(|it| (2, it)),
        _ => None,
    };
    let found = secrets::in_arguments(&words).into_iter().chain(of_pair).filter(|(at, _)| *at > 0);
    let found = Vec::from_iter(found.map(|(at, it)| (at - 1, (it, words[at - 1].to_string()))));
    for (index, item) in items.iter_mut().enumerate() {
        let of_list = found.iter().filter(|it| it.0 == index).map(|it| it.1.clone()).collect();
        match item {
            Json::String(text) => change(text, Place { key, field, of_list }),
            other => visit(other, key, field, change),
        }
    }
}

/// The secrets in a string, each with the word that may name it.
fn find(text: &str, Place { key, field, of_list }: Place) -> Vec<(Range<usize>, String)> {
    if secrets::has_private_key(text) {
        return vec![(0..text.len(), "PRIVATE_KEY".into())];
    }
    let assignment = text.split_once('=').filter(|_| is_among(ASSIGNMENTS, key));
    let (name, value) = assignment.unwrap_or((key, text));
    // The name of a variable is evidence enough. A setting such as `auth` more often chooses a method.
    let is_variable = is_among("env environment", if assignment.is_some() { key } else { field });
    let is_secret = |it: &Found| {
        let value = &text[it.range.clone()];
        it.grade == Grade::Certain || it.grade == Grade::Likely && !value.starts_with('$')
    };
    let by_name = named(name, value).map(|it| it.shifted(text.len() - value.len()));
    let by_name = by_name.filter(|it| {
        is_secret(it)
            || is_variable
                && it.grade >= Grade::Possible
                && is_distinctive(value)
                && !value.contains("${")
    });
    let mut all = Vec::from_iter(by_name.map(|it| (it.range, name.to_string())));

    let is_file = field == "files" || key == "text" && field != "sql";
    let dialects = [Dialect::Shell].into_iter().chain(is_file.then_some(Dialect::Settings));
    let inside = dialects.flat_map(|it| secrets::find(text, it)).map(|it| (it, String::new()));
    for (found, previous) in inside.chain(of_list).filter(|(it, _)| is_secret(it)) {
        let before = text[..found.range.start].trim_end_matches(|it| !is_in_name(it));
        let word = before.rsplit(|it| !is_in_name(it)).next().filter(|it| !it.is_empty());
        all.push((found.range, word.map_or(previous, String::from)));
    }
    all.retain(|(range, _)| {
        let value = &text[range.clone()];
        !secrets::is_public(value) && !is_among("1 on true yes", value) && !value.contains(OPEN)
    });
    // The first word of a value with spaces is no secret of its own.
    all.sort_by_key(|(range, _)| (range.start, Reverse(range.end)));
    all.dedup_by(|(range, _), (outer, _)| range.end <= outer.end);
    all
}

fn conceal_tree(tree: &mut Json) -> Values {
    let mut found = Vec::new();
    visit(tree, "", "", &mut |text, place| {
        for (range, word) in find(text, place) {
            let is_name = named(&word, "a1b2c3d4").is_some();
            let name = variable_name(word.trim_start_matches(['-', '.']));
            found.push((is_name.then_some(name), text[range].to_string()));
        }
    });
    // A secret with several places gets the name that one of them has.
    found.sort_by_key(|(name, _)| name.is_none());
    let mut names = BTreeMap::<String, String>::new();
    for (name, value) in found {
        let name = name.unwrap_or(UNNAMED.into());
        let mut free = [name.clone()].into_iter().chain((2..).map(|it| format!("{name}_{it}")));
        let free = free.find(|name| names.values().all(|it| it != name));
        names.entry(value).or_insert(free.expect("the numbers are endless"));
    }
    // A word such as `postgres` means something else in most places.
    let is_unique = |it: &&String| is_distinctive(it) && !it.chars().all(char::is_alphabetic);
    let unique = Vec::from_iter(names.keys().filter(is_unique));
    visit(tree, "", "", &mut |text, place| {
        let is_name = is_identifier(place.key) || is_among("directory folder workload", place.key);
        let mut ranges = Vec::from_iter(find(text, place).into_iter().map(|(range, _)| range));
        for value in unique.iter().filter(|_| !is_name) {
            ranges.extend(text.match_indices(*value).map(|(at, _)| at..at + value.len()));
        }
        ranges.sort_by_key(|it| (it.start, Reverse(it.end)));
        let (mut result, mut end) = (String::new(), 0);
        for range in ranges {
            if range.start >= end {
                result +=
                    &format!("{}{OPEN}{}>", &text[end..range.start], names[&text[range.clone()]]);
                end = range.end;
            }
        }
        *text = result + &text[end..];
    });
    names.into_iter().map(|(value, name)| (name, value)).collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;

    use super::*;
    use crate::load::load_spec;
    use crate::output::plan_file;

    fn request(workload: &str, target: &str) -> RunRequest {
        let (workload, target) = (workload.into(), target.into());
        RunRequest { workload, target, seed: Some(1), ..RunRequest::default() }
    }

    #[test]
    fn a_secret_becomes_a_reference_with_the_name_of_its_place() {
        let mut tree = json!({
            "driver": "postgres",
            "environment": { "POSTGRES_PASSWORD": "postgres", "DB_PASS": "${DB_PASS}", "TZ": "UTC" },
            "headers": { "Authorization": "Bearer hush-1", "X-Other": "a hush-1" },
            "options": [{ "label": "tls-key-file-pass", "value": "hush" }],
            "password": { "secret": "login", "key": "password" },
            "run": { "program": "redis-cli", "arguments": ["-a", "one", "--token=two"] },
            "set": ["password=three four", "n=3"],
        });
        let values = conceal_tree(&mut tree);
        let expected = json!({
            "driver": "postgres",
            "environment":
                { "POSTGRES_PASSWORD": "<secret.POSTGRES_PASSWORD>", "DB_PASS": "${DB_PASS}", "TZ": "UTC" },
            "headers":
                { "Authorization": "Bearer <secret.AUTHORIZATION>", "X-Other": "a <secret.AUTHORIZATION>" },
            "options": [{ "label": "tls-key-file-pass", "value": "<secret.TLS_KEY_FILE_PASS>" }],
            "password": { "secret": "login", "key": "password" },
            "run": { "program": "redis-cli", "arguments": ["-a", "<secret.PASSWORD_2>", "--token=<secret.TOKEN>"] },
            "set": ["password=<secret.PASSWORD>", "n=3"],
        });
        assert_eq!(tree, expected);
        assert_eq!(values["PASSWORD"], "three four");
        assert_eq!((conceal_tree(&mut tree), tree), (Values::new(), expected));
    }

    #[test]
    fn a_stored_plan_gets_its_secrets_from_its_files_or_says_which_are_missing() {
        let (directory, registry) = (tempfile::tempdir().unwrap(), Registry::without_containers());
        let [workload, target] = ["w.yaml", "t.yaml"].map(|it| directory.path().join(it));
        let text = "type: register\nphases: [healthy: 1s]\nenv: { SHOP_TOKEN: hush-1 }\n\
            config: { shop-license-key: hush }\nshell:\n  \
            write: SHOP_API_KEY=hush-2 put $KEY $VALUE --password 'hush 3'\n  read: get $KEY\n";
        fs::write(&workload, text).unwrap();
        fs::write(&target, "extends: redis-replication\nenvironment: { SHOP_TOKEN: hush-4 }")
            .unwrap();
        let request = request(workload.to_str().unwrap(), target.to_str().unwrap());
        let plan = load_spec(&request, &registry).unwrap_or_else(|it| panic!("{it}"));
        let yaml = plan_file::to_yaml(&concealed(&plan).unwrap()).unwrap();
        assert!(!yaml.contains("hush"), "{yaml}");
        let stored = || plan_file::parse("plan.yaml", &yaml).unwrap();

        let mut restored = stored();
        restore(&mut restored, &registry).unwrap();
        assert_eq!(restored, plan);

        fs::remove_file(workload).unwrap();
        let (mut restored, values) = (stored(), of(&plan));
        let error = restore(&mut restored, &registry).unwrap_err();
        assert!(error.contains("SHOP_API_KEY, ") && error.contains("export "), "{error}");
        assert!(fill(&mut restored, |name| values.get(name).cloned()).unwrap().is_empty());
        assert_eq!(restored, plan);
    }

    #[test]
    fn the_built_in_recipes_have_no_secrets() {
        let registry = Registry::without_containers();
        let mut found = BTreeMap::new();
        for (name, _) in registry.targets {
            if let Ok(plan) = load_spec(&request("register", name), &registry) {
                found.insert(name, of(&plan));
            }
        }
        assert!(found.len() > 10);
        found.retain(|_, values| !values.is_empty());
        assert!(found.is_empty(), "{found:?}");
    }
}
