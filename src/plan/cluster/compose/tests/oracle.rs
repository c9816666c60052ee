//! The differential test against `docker compose config`, which needs no engine.
//!
//! Its output is one file in the long syntax, without variables. A project must have the same model as that
//! file. Environments and commands are also compared with the output directly.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::LazyLock;
use std::{env, fs};

use serde_json::Value;

use super::generate;
use super::loading::{cases, project_of};
use super::model::{Facts, facts, facts_of, flatten, load};
use crate::cluster::compose::merge::RESTORED;

static COMPOSE: LazyLock<String> = LazyLock::new(|| {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/docker/compose-path");
    let output = Command::new(script).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().into()
});

/// Whether both accept the project with equal models. The error is a difference that no warning names.
fn compare(files: &BTreeMap<String, String>) -> Result<bool, String> {
    let project = project_of(files);
    let directory = project.0.path();
    let mut config = Command::new(&*COMPOSE);
    let output =
        config.args(["config", "--format", "json"]).current_dir(directory).output().unwrap();
    let target = match (load(directory.to_str().unwrap()), output.status.success()) {
        (Ok(target), true) => target,
        (Err(_), false) => return Ok(false),
        (Err(why), true) => return Err(format!("only splitbrain rejects it: {why}")),
        (Ok(_), false) => {
            return Err(format!(
                "only Compose rejects it: {}",
                String::from_utf8_lossy(&output.stderr)
            ));
        }
    };
    let (text, resolved) =
        (String::from_utf8(output.stdout).unwrap(), directory.join("compose.json"));
    fs::write(&resolved, &text).unwrap();
    let mut theirs = facts_of(&resolved).map_err(|why| format!("the output is rejected: {why}"))?;
    theirs.extend(direct_facts(&text));
    let ours = facts(&target);
    if ours == theirs || target.stack.warnings.iter().any(|it| it.starts_with(RESTORED)) {
        return Ok(ours == theirs);
    }
    Err(format!("splitbrain: {:?}\nCompose: {:?}", &ours - &theirs, &theirs - &ours))
}

/// Requires one replica per service.
fn direct_facts(output: &str) -> Facts {
    let model: Value = serde_json::from_str(&output.replace("$$", "$")).unwrap();
    let mut facts = Facts::new();
    for (name, service) in model["services"].as_object().unwrap() {
        for key in ["environment", "command", "entrypoint"] {
            flatten(&format!("{name}.{key}"), &service[key], &mut facts);
        }
    }
    facts.retain(|fact| !fact.contains(".environment.="));
    facts
}

#[test]
#[ignore = "long: make test-all"]
fn every_case_loads_as_in_compose() {
    let differences = cases().into_iter().filter_map(|(name, case)| {
        compare(&case.files).err().map(|difference| format!("{name}: {difference}\n\n"))
    });
    let differences: String = differences.collect();
    assert!(differences.is_empty(), "{differences}");
}

#[test]
#[ignore = "long: make test-all"]
fn generated_projects_load_as_in_compose() {
    let seeds = env::var("SPLITBRAIN_COMPOSE_SEEDS").map_or(200, |count| count.parse().unwrap());
    let (mut accepted, mut differences) = (0, String::new());
    for seed in 0..seeds {
        let files = generate::project(seed);
        match compare(&files) {
            Ok(is_accepted) => accepted += u64::from(is_accepted),
            Err(difference) => differences += &format!("seed {seed}: {difference}\n{files:?}\n\n"),
        }
    }
    assert!(differences.is_empty(), "{differences}");
    println!("{accepted} of {seeds} projects have equal models");
    assert!(accepted * 10 >= seeds * 9, "too many projects are invalid or differ with a warning");
}
