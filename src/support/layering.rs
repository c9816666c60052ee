//! The top-level modules have no dependency cycle. Re-exports from `compat` do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The source files under a folder, but for what only tests use.
fn sources(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let is_for_tests = |path: &PathBuf| {
        path.file_stem().is_some_and(|name| name == "tests" || name == "synthetic")
    };
    let ours = entries.filter(|path| !is_for_tests(path));
    let all = ours.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] });
    all.filter(|path| path.extension().is_some_and(|end| end == "rs")).collect()
}

/// The modules that a file uses, tests and comments aside.
fn used_by(file: &Path) -> Vec<String> {
    let text = fs::read_to_string(file).unwrap();
    let code = text.lines().take_while(|line| *line != "mod tests {");
    let code = code.filter(|line| !line.trim_start().starts_with("//"));
    let is_end = |c: char| !c.is_alphanumeric() && c != '_';
    let names = |rest: &str| -> Vec<String> {
        // `crate::plan::Plan`, `crate::{drivers, run}`
        let (names, count) = rest.strip_prefix('{').map_or((rest, 1), |group| (group, usize::MAX));
        let names = names.split(is_end).filter(|name| !name.is_empty());
        names.take(count).map(str::to_string).collect()
    };
    code.flat_map(|line| line.split("crate::").skip(1).flat_map(names)).collect()
}

#[test]
fn no_module_uses_one_that_uses_it() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut uses: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for file in sources(&root) {
        let within = file.strip_prefix(&root).unwrap().iter().next().unwrap();
        let module = Path::new(within).file_stem().unwrap().to_string_lossy().into_owned();
        let others =
            used_by(&file).into_iter().filter(|other| *other != module && other != "compat");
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
