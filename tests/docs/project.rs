//! The text files of the project. They are found without git, so that a source archive can be tested.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::markdown::Page;

/// Generated files, files that a release stored, and these tests with their broken examples.
const SKIPPED: [&str; 5] =
    ["fuzz/artifacts", "fuzz/corpus", "src/plan/tests/stored", "tests/compat/runs", "tests/docs"];

/// The keys are relative to `root`.
#[derive(Default)]
pub struct Project {
    pub root: PathBuf,
    pub pages: BTreeMap<PathBuf, Page>,
    /// Every text file that is not Markdown.
    pub sources: BTreeMap<PathBuf, String>,
}

impl Project {
    pub fn read(root: &Path) -> Project {
        let mut project = Project { root: root.canonicalize().unwrap(), ..Project::default() };
        project.add(Path::new(""));
        project
    }

    /// A project of these paths and texts. It exists until the directory is dropped.
    pub fn example(files: &[(&str, &str)]) -> (Project, tempfile::TempDir) {
        let directory = tempfile::tempdir().unwrap();
        for (path, text) in files {
            let path = directory.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        (Project::read(directory.path()), directory)
    }

    fn add(&mut self, directory: &Path) {
        for entry in fs::read_dir(self.root.join(directory)).unwrap().map(Result::unwrap) {
            let (path, kind) = (directory.join(entry.file_name()), entry.file_type().unwrap());
            if kind.is_dir() && !is_skipped(&path) {
                self.add(&path);
            } else if kind.is_file() && path.extension().is_some_and(|it| it == "md") {
                self.pages.insert(path, Page::parse(&fs::read_to_string(entry.path()).unwrap()));
            } else if kind.is_file()
                && let Ok(text) = fs::read_to_string(entry.path())
            {
                self.sources.insert(path, text);
            }
        }
    }
}

fn is_skipped(directory: &Path) -> bool {
    let name = directory.file_name().unwrap().to_string_lossy();
    let is_hidden = name.starts_with('.') && ![".cargo", ".ci", ".github"].contains(&&*name);
    let has_runs = directory.parent().is_some_and(|parent| parent.ends_with("results"));
    is_hidden
        || has_runs
        || ["target", "node_modules"].contains(&&*name)
        || SKIPPED.iter().any(|skipped| directory == Path::new(skipped))
}

#[test]
fn build_output_and_runs_are_not_part_of_the_project() {
    let paths = ["a/b/c.md", "results/README.md", "results/run/x.md", "target/x.md", ".git/x.md"];
    let (project, _directory) = Project::example(&paths.map(|path| (path, "")));
    assert_eq!(Vec::from_iter(project.pages.keys()), [Path::new(paths[0]), Path::new(paths[1])]);
}
