//! An ordinary user runs all of it: no root, no sudo, no setting beforehand.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::ordinary::Ordinary;
use crate::scene::Scene;

/// Every file and folder under `path`, itself included.
fn all_files(path: &Path) -> Vec<PathBuf> {
    let mut files = vec![path.to_path_buf()];
    if path.is_dir() && !path.is_symlink() {
        files.extend(
            fs::read_dir(path).unwrap().flat_map(|entry| all_files(&entry.unwrap().path())),
        );
    }
    files
}

#[test]
fn missing_root_privileges_are_reported_before_the_confirmation() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let servers = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let nodes = servers.each_ref().map(|it| it.local_addr().unwrap().to_string()).join(",");
    // Without new privileges, sudo fails even for a user who may use it.
    let run = format!("setpriv --no-new-privs splitbrain run register -t etcd --attach {nodes}");
    let output = user.shell(&format!("echo n | script -qec '{run}' /dev/null")).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(254), "{printed}");
    assert!(printed.contains("no root privileges") && !printed.contains("Continue?"), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_user_runs_the_demo() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let arguments = ["demo", "--mode", "majority", "--mode", "gossip-lww", "--json"];
    let mut demo = scene.start_as(user.command(&arguments));
    assert_eq!(demo.end(), 0, "{}{}", demo.stderr(), demo.stdout());
    let rows: Vec<Value> = serde_json::from_str(&demo.stdout()).unwrap();
    let verdicts: Vec<&str> = rows.iter().map(|row| row["verdict"].as_str().unwrap()).collect();
    assert_eq!(verdicts, ["CP", "AP"]);
    let results = all_files(&user.home.join("results"));
    assert!(results.iter().any(|path| path.ends_with("demo.html")), "{results:?}");
    for path in results {
        let owner = fs::symlink_metadata(&path).unwrap().uid();
        assert_eq!(owner, user.uid, "{}", path.display());
    }
    drop(user);
    scene.assert_nothing_is_left();
}

#[test]
fn a_shell_opens_inside_a_node_while_a_run_is_up() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 60s }", "settle: 2s"];
    let workload = scene.workload(&phases);
    let results = scene.results();
    fs::create_dir(&results).unwrap();
    chown(&results, Some(user.uid), None).unwrap();
    let results = results.to_string_lossy().into_owned();
    let arguments = ["run", &workload, "--target", "reference", "--results", &results];
    let mut run = scene.start_as(user.command(&arguments));
    run.until_nemesis("partition");
    let folder = run.run().to_string_lossy().into_owned();
    let inside = |node: &str, command: &[&str]| {
        user.say(&[&["shell", node, "--run", &folder, "--"], command].concat())
    };
    let host_name = inside("n1", &["hostname"]);
    assert_eq!(String::from_utf8_lossy(&host_name.stdout), "n1\n", "{host_name:?}");
    assert_eq!(host_name.status.code(), Some(0));
    let addresses = inside("n1", &["ip", "-o", "addr"]);
    let said = String::from_utf8_lossy(&addresses.stdout).into_owned();
    assert!(said.contains("10.77.0.1/") && !said.contains("10.77.0.2/"), "{addresses:?}");
    // The command's own exit code is what the user wants to see.
    assert_eq!(inside("n1", &["sh", "-c", "exit 7"]).status.code(), Some(7));
    let wrong = inside("n9", &["hostname"]);
    assert_eq!(wrong.status.code(), Some(254));
    let said = String::from_utf8_lossy(&wrong.stderr).into_owned();
    assert!(said.contains("there is no node \"n9\". This run has n1, n2, n3"), "{said}");
    run.signal(nix::sys::signal::Signal::SIGINT);
    assert_eq!(run.end(), 2, "{}", run.stderr());
    let late = inside("n1", &["hostname"]);
    assert_eq!(late.status.code(), Some(254), "{late:?}");
    drop(user);
    scene.assert_nothing_is_left();
}
