//! Every stored plan is read as the same `RunSpec` as ever. A round trip cannot show that, because it never reads an
//! old file.
//!
//! 926c9e7 wrote the files in `plans/`. With the plans in `runs/`, they set every field of format 1.

use std::fs;
use std::path::{Path, PathBuf};

use splitbrain_plan::plan_file;

use crate::support::{assert_snapshot, field_lines};

fn plans_below(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|it| it.unwrap().path());
    let plans = |path: PathBuf| match path.is_dir() {
        true => plans_below(&path),
        false if path.ends_with("plan.yaml") || directory.ends_with("plans") => vec![path],
        false => Vec::new(),
    };
    paths.flat_map(plans).collect()
}

#[test]
fn every_stored_plan_is_migrated_whole() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat");
    let files = ["plans", "runs"].map(|it| plans_below(&root.join(it))).concat();
    assert!(files.len() > 40, "{files:?}");
    for file in files {
        let name = file.strip_prefix(&root).unwrap().with_extension("").display().to_string();
        let plan = plan_file::read(&file).unwrap_or_else(|errors| panic!("{errors}"));
        // Since the text reads back as an equal plan, its snapshot covers every field.
        let yaml = plan_file::to_yaml(&plan).unwrap();
        assert_eq!(plan_file::parse(&name, &yaml).unwrap(), plan, "{name}");
        assert_snapshot("migrated", &name, &field_lines(&yaml).concat());
    }
}
