//! `splitbrain shell NODE`: a shell inside a node while a run is up.

use std::path::{Path, PathBuf};

use splitbrain_run::console::protocol;
use splitbrain_sandbox::{Running, shell as enter};
use splitbrain_spec::{Site, quoted};
use splitbrain_store::{PLAN, RunFolder};
use splitbrain_support::exit::Exit;

use super::refuse;
use crate::cli::ShellArgs;

pub fn shell(arguments: &ShellArgs) -> Exit {
    let run = arguments.run.clone().or_else(|| newest(Path::new("results"), &arguments.node));
    if run.as_ref().is_none_or(|run| !Running::path(run).exists())
        && let Some(rejection) = existing_cluster(arguments)
    {
        return refuse(rejection);
    }
    let Some(run) = run else {
        return refuse("no active run under results. Specify its directory with --run DIR");
    };
    match enter(&run, &arguments.node, arguments.command.clone()) {
        // The command's own exit code is the one that the user wants to see.
        Ok(code) => std::process::exit(code),
        Err(error) => refuse(error),
    }
}

/// The rejection, if `up` is attached to an existing cluster. It has the command that works there.
fn existing_cluster(ShellArgs { node, run, command }: &ShellArgs) -> Option<String> {
    let runs = run_directories(run.as_deref().unwrap_or(Path::new("results")));
    let active = runs.iter().filter(|run| protocol::connect(run).is_ok());
    let mut targets = active.filter_map(|run| Some(RunFolder::open(run).ok()?.spec().ok()?.target));
    let nodes = targets.find(|target| target.is_attached())?.nodes;
    let named = nodes.topology().lookup(node);
    let advice = match named.first().and_then(|name| nodes.get(name)) {
        Some(node) => format!("Use: {}", alternative(&node.site, command)),
        None => format!("Its nodes are {}", nodes.all_names().join(", ")),
    };
    Some(format!("`shell` requires the sandbox, but this is an existing cluster. {advice}"))
}

/// The command line that runs `command`, or else a shell, at a node of an existing cluster.
fn alternative(site: &Site, command: &[String]) -> String {
    let launcher = match site {
        Site::Docker { container, .. } => {
            let terminal = if command.is_empty() { "-it " } else { "" };
            format!("docker exec {terminal}{} ", quoted(container))
        }
        Site::Namespace { process } => format!("nsenter --target {process} --net "),
        Site::Ssh(ssh) => format!("ssh {} ", quoted(&ssh.host)),
        Site::Pod(pod) => {
            let terminal = if command.is_empty() { "-it " } else { "" };
            let [context, namespace, name, container] =
                [&pod.cluster.context, &pod.namespace, &pod.name, &pod.container]
                    .map(|it| quoted(it));
            format!(
                "kubectl --context {context} -n {namespace} exec {terminal}{name} -c {container} -- "
            )
        }
        Site::Local { .. } | Site::Sandbox(_) | Site::ApiServer(_) => String::new(),
    };
    let words: Vec<String> = command.iter().map(|word| quoted(word)).collect();
    launcher + &if words.is_empty() { "sh".into() } else { words.join(" ") }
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
