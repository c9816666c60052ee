//! `splitbrain shell NODE`: a shell inside a node while a run is up.

use std::path::{Path, PathBuf};

use super::refuse;
use crate::cli::ShellArguments;
use crate::sandbox::{Running, shell as enter};
use crate::store::PLAN;
use crate::support::exit::Exit;

pub fn shell(arguments: &ShellArguments) -> Exit {
    let run = arguments.run.clone().or_else(|| newest(Path::new("results"), &arguments.node));
    let Some(run) = run else {
        return refuse("no active run under results. Specify its directory with --run DIR");
    };
    match enter(&run, &arguments.node, arguments.command.clone()) {
        // The command's own exit code is the one that the user wants to see.
        Ok(code) => std::process::exit(code),
        Err(error) => refuse(error),
    }
}

/// The run under `results` that is up and was started last, if there is one among those that have
/// the node.
fn newest(results: &Path, node: &str) -> Option<PathBuf> {
    let has_node = |running: &Running| running.nodes.iter().any(|name| &**name == node);
    let started = |run: &Path| Running::path(run).metadata().and_then(|data| data.modified()).ok();
    run_directories(results)
        .into_iter()
        .filter_map(|run| Running::read(&run).ok().map(|running| (run, running)))
        .max_by_key(|(run, running)| (has_node(running), started(run)))
        .map(|(run, _)| run)
}

/// How many folders are between `results` and a run at most: a demo has `demo/MODE/WORKLOAD-TARGET`.
const DEEPEST: usize = 4;

/// The runs under a directory, or the directory itself if it is one.
pub(super) fn run_directories(root: &Path) -> Vec<PathBuf> {
    runs_under(root, DEEPEST)
}

fn runs_under(folder: &Path, depth: usize) -> Vec<PathBuf> {
    if folder.join(PLAN).exists() || Running::path(folder).exists() {
        return vec![folder.to_path_buf()];
    }
    if depth == 0 {
        return Vec::new();
    }
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .map(|entry| entry.path())
        .filter(|path| path.is_dir() && !path.is_symlink())
        .flat_map(|path| runs_under(&path, depth - 1))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_run_with_the_node_is_found_however_deep() {
        let results = tempfile::tempdir().expect("a folder");
        let run = |path: &str, nodes: &[&str]| {
            let folder = results.path().join(path);
            std::fs::create_dir_all(&folder).expect("a folder");
            let nodes = nodes.iter().map(|node| (*node).into()).collect();
            Running::of_this_process(nodes).write(&folder).expect("written");
            folder
        };
        let deep = run("demo/majority/demo-reference/20260101T000000", &["n1", "n2"]);
        run("single-reference/20260101T000001", &["n1"]);
        assert_eq!(newest(results.path(), "n2"), Some(deep));
        assert_eq!(newest(&results.path().join("none"), "n2"), None);
    }
}
