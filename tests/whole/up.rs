//! `up`, `inject`, `status` and `revert`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use nix::sys::signal::Signal;
use nix::unistd::geteuid;
use serde_json::Value;

use crate::manual::{commands, section};
use crate::ordinary::Ordinary;
use crate::scene::{Scene, Started, cuts, faults, text};
use crate::support::{shows, splitbrain};

fn json(user: &Ordinary, arguments: &[&str]) -> (i32, Value) {
    let output = user.say(&[arguments, &["--json"]].concat());
    (output.status.code().unwrap(), serde_json::from_slice(&output.stdout).unwrap())
}

fn wait_until_up(up: &mut Started) {
    up.until("the cluster is up", |up| up.stdout().contains("Press Ctrl-C"));
}

#[test]
fn an_ordinary_user_runs_the_commands_of_the_manual() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let commands = commands(section(include_str!("../../docs/faults.md"), "### In the terminal"));
    let [(start, _), during @ .., (replay, _)] = &commands[..] else { panic!("{commands:?}") };
    let mut up = scene.start_as(user.shell(&format!("exec {start}")));
    wait_until_up(&mut up);
    let (_, status) = json(&user, &["status"]);
    let mut node = TcpStream::connect(status["nodes"][1]["address"].as_str().unwrap()).unwrap();
    node.write_all(b"GET /version HTTP/1.0\r\n\r\n").unwrap();
    let mut version = String::new();
    node.read_to_string(&mut version).unwrap();
    assert!(version.contains("etcdserver"), "{version}");
    for (command, shown) in during {
        let output = user.shell(command).output().unwrap();
        let is_as_shown = shows(&output.stdout, shown.unwrap_or_default());
        assert!(output.status.success() && is_as_shown, "{command}: {output:?}");
    }
    up.signal(Signal::SIGINT);
    assert_eq!(up.end(), 0, "{}{}", up.stdout(), up.stderr());
    let run = user.home.join("results/up-etcd/latest");
    assert_eq!((cuts(&run).len(), faults(&run).len()), (1, 1));
    let plan = String::from_utf8(user.shell(replay).output().unwrap().stdout).unwrap();
    assert!(plan.contains("isolate the leader") && plan.contains("delay 20ms"), "{plan}");
    scene.assert_nothing_is_left();
}

#[test]
fn bad_requests_change_nothing_and_a_kill_leaves_nothing() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let mut up = scene.start_as(user.command(&["up"]));
    wait_until_up(&mut up);
    for (request, error) in [
        (["inject", "kill: n9"], "unknown node `n9`"),
        (["inject", "{ kill: n1, from: 1s }"], "does not support `from`"),
        (["inject", "load: { memory: 50% }"], "--allow"),
        (["revert", "7"], "not in effect"),
    ] {
        let (exit, response) = json(&user, &request);
        assert!(exit == 254 && response["error"].as_str().unwrap().contains(error), "{response}");
    }
    assert_eq!(json(&user, &["inject", "pause: n2"]).1["id"], 1);
    assert_eq!(json(&user, &["inject", "partition: { isolate: n3 }"]).0, 0);
    let (_, status) = json(&user, &["status"]);
    assert_eq!(status["nodes"][1]["state"], "paused");
    assert_eq!(status["blocked"].as_array().unwrap().len(), 4);
    if geteuid().is_root() {
        let other = splitbrain().arg("revert").current_dir(&user.home).output().unwrap();
        assert!(String::from_utf8_lossy(&other.stderr).contains("another user"), "{other:?}");
    }
    up.signal(Signal::SIGKILL);
    up.ended();
    scene.assert_nothing_is_left();
    assert!(TcpStream::connect(status["nodes"][0]["address"].as_str().unwrap()).is_err());
    assert_eq!(json(&user, &["status"]).0, 254);
}

#[test]
fn revert_can_wait_for_a_server_that_starts_slowly() {
    let scene = Scene::new();
    let target =
        scene.target(&[("exec {self} reference-node", "sleep 1; exec {self} reference-node")]);
    let mut up = scene.start(&["up", "--native", "--set", "mode=single", "--target", &target]);
    wait_until_up(&mut up);
    let control = |arguments: &[&str]| {
        let mut command = splitbrain();
        let output = command.args(arguments).arg("--run").arg(scene.results()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        output.stdout
    };
    let status: Value = serde_json::from_slice(&control(&["status", "--json"])).unwrap();
    control(&["inject", "kill: n1"]);
    control(&["revert", "--wait"]);
    let mut node = TcpStream::connect(status["nodes"][0]["address"].as_str().unwrap()).unwrap();
    node.write_all(b"GET / HTTP/1.0\r\n\r\n").unwrap();
    assert_eq!(node.read(&mut [0]).unwrap(), 1);
}

#[test]
fn every_admin_operation_of_the_recipe_can_be_injected() {
    let scene = Scene::new();
    let done = scene.path().join("done");
    let admin = format!("rotate-logs: touch {}\n      snapshot:", done.display());
    let target = scene.target(&[("snapshot:", &admin)]);
    let mut up = scene.start(&["up", "--native", "--target", &target]);
    wait_until_up(&mut up);
    let mut inject = splitbrain();
    let inject = inject.args(["inject", "admin: rotate-logs", "--run"]).arg(scene.results());
    let output = inject.output().unwrap();
    assert!(output.status.success() && done.exists(), "{output:?}");
}

#[test]
#[ignore = "long: make test-all"]
fn faults_are_verified_after_older_probes_were_discarded() {
    let scene = Scene::new();
    let mut up = scene.start(&["up", "--native", "--set", "mode=primary-sync"]);
    wait_until_up(&mut up);
    for fault in ["link: { delay: 5ms }", "partition: { isolate: n3 }"] {
        // Longer than the samples are kept, plus the time between two cleanups.
        std::thread::sleep(Duration::from_secs(21));
        let mut inject = splitbrain();
        let output = inject.args(["inject", fault, "--run"]).arg(scene.results()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    up.signal(Signal::SIGINT);
    assert_eq!(up.end(), 0, "{}{}", up.stdout(), up.stderr());
    let links = text(&up.run().join("links.jsonl"));
    assert_eq!(links.matches("down").count(), 4, "{links}");
}
