//! Rules for the sources of `src/` that the compiler does not enforce.

mod layering;
mod patterns;
mod unused;

use std::fs;
use std::path::{Path, PathBuf};

/// The internal crates. Each may use only those before it.
const CRATES: [&str; 15] = [
    "support",
    "containers",
    "sandbox",
    "faults",
    "workload",
    "spec",
    "drivers",
    "install",
    "plan",
    "store",
    "backend",
    "analysis",
    "report",
    "run",
    "campaign",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src")
}

/// All files under a directory.
fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// The Rust files under a directory of `src/`, without those that only tests use.
fn sources(directory: &Path) -> Vec<PathBuf> {
    let is_production = |file: &PathBuf| {
        let module = file.strip_prefix(root()).unwrap().with_extension("");
        file.extension().is_some_and(|extension| extension == "rs")
            && module.iter().all(|part| part != "tests" && part != "synthetic")
    };
    files(directory).into_iter().filter(is_production).collect()
}
