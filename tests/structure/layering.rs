//! The order of the internal crates, and of the stages within `plan` and `analysis`.

use std::fs;
use std::path::Path;

use crate::{CRATES, root, sources};

/// The names that follow `parent`, such as `crate::`, in a file, tests and comments aside.
fn used_by(file: &Path, parent: &str) -> Vec<String> {
    let text = fs::read_to_string(file).unwrap();
    let code = text.lines().take_while(|line| *line != "mod tests {");
    let code = code.filter(|line| !line.trim_start().starts_with("//"));
    let is_end = |c: char| !c.is_alphanumeric() && c != '_';
    let names = |rest: &str| -> Vec<String> {
        // `crate::spec::RunSpec`, `crate::{drivers, run}`
        let (names, count) = rest.strip_prefix('{').map_or((rest, 1), |group| (group, usize::MAX));
        let names = names.split(is_end).filter(|name| !name.is_empty());
        names.take(count).map(str::to_string).collect()
    };
    code.flat_map(|line| line.split(parent).skip(1).flat_map(names)).collect()
}

/// What a crate's production code must not use, although it comes earlier.
const APART: [(&str, &[&str]); 5] = [
    ("backend", &["plan"]),
    ("analysis", &["plan", "backend"]),
    ("report", &["plan", "backend"]),
    ("run", &["report"]),
    ("campaign", &["backend", "run"]),
];

/// The internal crates that a part of a manifest depends on.
fn dependencies(manifest: &str) -> Vec<&'static str> {
    let is_listed = |name: &&str| manifest.contains(&format!("\nsplitbrain-{name}."));
    CRATES.into_iter().filter(is_listed).collect()
}

#[test]
fn each_crate_uses_only_earlier_ones() {
    for (position, name) in CRATES.into_iter().enumerate() {
        let manifest = fs::read_to_string(root().join(name).join("Cargo.toml")).unwrap();
        for used in dependencies(&manifest) {
            assert!(CRATES[..position].contains(&used), "`{name}` uses the later `{used}`");
        }
        let (production, _) = manifest.split_once("[dev-dependencies]").unwrap();
        let apart = APART.iter().filter(|(own, _)| *own == name).flat_map(|(_, others)| *others);
        for other in apart {
            assert!(!dependencies(production).contains(other), "`{name}` must not use `{other}`");
        }
    }
    let directories = fs::read_dir(root()).unwrap().map(|entry| entry.unwrap().path());
    let crates = directories.filter(|path| path.join("Cargo.toml").exists());
    assert_eq!(crates.count(), CRATES.len(), "add the new crate to `CRATES`");
}

/// Each of a crate's `stages` may use only those before it, and the `shared` modules, which belong to none.
fn assert_stages(name: &str, stages: &[&str], shared: &[&str]) {
    let root = root().join(name);
    for file in sources(&root) {
        let within = file.strip_prefix(&root).unwrap();
        let stage = Path::new(within.iter().next().unwrap()).file_stem().unwrap();
        // The crate's API is above all stages.
        if ["lib"].iter().chain(shared).any(|other| stage == *other) {
            continue;
        }
        let position = stages.iter().position(|it| stage == *it).expect("a listed stage");
        for used in used_by(&file, "crate::") {
            let is_allowed = stages[..=position].contains(&&*used) || shared.contains(&&*used);
            assert!(is_allowed, "{within:?} uses `{name}::{used}`");
        }
        // A relative path must not leave the stage, or the rule above would miss it.
        let depth = within.iter().count() - usize::from(within.ends_with("mod.rs"));
        let outside = used_by(&file, &"super::".repeat(depth));
        assert!(outside.is_empty(), "{within:?} must use {outside:?} through `crate`");
    }
}

#[test]
fn each_stage_of_the_planner_uses_only_earlier_ones() {
    let stages = [
        "arguments",
        "registry",
        "yaml",
        "rules",
        "cluster",
        "workload",
        "migrate",
        "load",
        "output",
    ];
    assert_stages("plan", &stages, &[]);
}

#[test]
fn each_stage_of_the_analysis_uses_only_earlier_ones() {
    let stages = ["input", "cluster", "measure", "judge", "explain", "summary"];
    assert_stages("analysis", &stages, &["run_data", "unknown"]);
}

#[test]
fn nothing_that_decides_an_outcome_reads_its_explanation() {
    for stage in ["input", "cluster", "measure", "judge", "unknown"] {
        for file in sources(&root().join("analysis").join(stage)) {
            assert!(used_by(&file, ".diagnosis").is_empty(), "{file:?} reads `diagnosis`");
        }
    }
}
