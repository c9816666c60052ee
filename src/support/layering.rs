//! Neither the top-level modules nor the stages of `plan` have a dependency cycle.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The source files under a folder, but for what only tests use.
pub(super) fn sources(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let is_for_tests = |path: &PathBuf| {
        path.file_stem().is_some_and(|name| name == "tests" || name == "synthetic")
            || ["run/sabotage", "support/layering.rs", "support/structure.rs"]
                .iter()
                .any(|it| path.ends_with(it))
    };
    let ours = entries.filter(|path| !is_for_tests(path));
    let all = ours.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] });
    all.filter(|path| path.extension().is_some_and(|end| end == "rs")).collect()
}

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

#[test]
fn no_module_uses_one_that_uses_it() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut uses: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for file in sources(&root) {
        let within = file.strip_prefix(&root).unwrap().iter().next().unwrap();
        let module = Path::new(within).file_stem().unwrap().to_string_lossy().into_owned();
        let others = used_by(&file, "crate::").into_iter().filter(|other| *other != module);
        uses.entry(module.clone()).or_default().extend(others);
    }
    assert!(uses["run"].contains("spec"), "{uses:?}");
    // What uses nothing that is left goes, and what nothing uses, until only circles are there.
    let mut left = 0;
    while left != uses.len() {
        left = uses.len();
        let used: BTreeSet<String> = uses.values().flatten().cloned().collect();
        uses.retain(|module, _| used.contains(module));
        let there: BTreeSet<String> = uses.keys().cloned().collect();
        uses.values_mut().for_each(|others| others.retain(|other| there.contains(other)));
        uses.retain(|_, others| !others.is_empty());
    }
    assert_eq!(uses, BTreeMap::new(), "these use each other");
}

/// The modules of `plan`. Each may use only those before it.
const STAGES: [&str; 9] =
    ["arguments", "registry", "yaml", "rules", "target", "workload", "format", "load", "output"];

#[test]
fn each_stage_of_the_planner_uses_only_earlier_ones() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/plan");
    // The module's API is above all stages.
    let is_api =
        |file: &Path| ["mod.rs", "compat"].iter().any(|it| file.starts_with(root.join(it)));
    for file in sources(&root).into_iter().filter(|file| !is_api(file)) {
        let within = file.strip_prefix(&root).unwrap();
        let stage = Path::new(within.iter().next().unwrap()).file_stem().unwrap();
        let position = STAGES.iter().position(|it| stage == *it).expect("a stage in `STAGES`");
        for used in used_by(&file, "crate::plan::") {
            assert!(STAGES[..=position].contains(&&*used), "{within:?} uses `plan::{used}`");
        }
        // A relative path must not leave the stage, or the rule above would miss it.
        let depth = within.iter().count() - usize::from(within.ends_with("mod.rs"));
        let outside = used_by(&file, &"super::".repeat(depth));
        assert!(outside.is_empty(), "{within:?} must use {outside:?} through `crate::plan`");
    }
}
