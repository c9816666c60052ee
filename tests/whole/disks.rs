//! What nodes had not synced is gone after a power cut, and nothing else.

use std::fs::read_to_string;
use std::process::Command;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::scene::{Scene, eventually, faults, text};
use crate::support::{self, Run, splitbrain};

const POWER_CUT: [&str; 4] =
    ["healthy: 2s", "{ power-cut: all, for: 1s }", "healthy: 4s", "settle: 10s"];

/// Cuts the power of all nodes. Returns the exit code, what was seen, and what was said.
#[track_caller]
fn after_a_power_cut(target: &[&str]) -> (i32, String, String) {
    let scene = Scene::new();
    let workload = scene.workload(&POWER_CUT);
    // The reference store syncs each write twice, so on a busy host it cannot keep up with the workload's rate.
    let mut run = scene.start(&[&["run", &workload, "--rate", "60", "--target"], target].concat());
    let exit = run.end();
    let record = read_to_string(run.run().join("faults.jsonl")).unwrap();
    let record: Value = serde_json::from_str(&record).unwrap();
    scene.assert_nothing_is_left();
    (exit, record["seen"].to_string(), run.stdout().replace('\n', " "))
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_loses_nothing_that_it_acknowledged() {
    let (exit, seen, said) = after_a_power_cut(&["etcd"]);
    assert_eq!(exit, 0, "{said}");
    assert!(said.contains("✓ convergent"), "{said}");
    assert!(seen.contains("unsynced data lost: "), "{seen}");
}

#[test]
fn who_acknowledges_before_the_disk_has_it_is_found_out() {
    let bug = ["reference", "--set", "bug=acknowledge-before-fsync"];
    let (exit, seen, said) = after_a_power_cut(&bug);
    assert_eq!(exit, 1, "{said}");
    assert!(said.contains("✗ linearizable") && said.contains(" writes lost"), "{said}");
    assert!(said.contains("after a power cut"), "{said}");
    assert!(seen.contains(" sectors in 3 files"), "{seen}");
    assert!(said.contains(" unsynced bytes in ") && !said.contains("syncfs()"), "{said}");
    let (exit, _, said) = after_a_power_cut(&bug[..1]);
    assert_eq!(exit, 0, "{said}");
}

/// The server ends, which the fault is to blame for, and it comes back when the disk is well again.
#[test]
fn a_server_may_give_up_on_a_failing_disk() {
    let scene = Scene::new();
    let phases = [
        "healthy: 1s",
        "{ disk: { node: n2, errors: fsync }, for: 3s }",
        "healthy: 4s",
        "settle: 10s",
    ];
    let workload = scene.workload(&phases);
    let mut run = scene.start(&["run", &workload, "--target", "etcd"]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    let endings = read_to_string(run.run().join("nodes/n2/exit-status")).unwrap();
    assert!(endings.starts_with("exit code 1, by a fault\n"), "{endings}");
    scene.assert_nothing_is_left();
}

#[test]
fn a_killed_controller_leaves_no_disk() {
    for fault in ["power-cut: all", "disk: { node: all, slow: 300ms }"] {
        let scene = Scene::new();
        let fault = format!("{{ {fault}, for: 30s }}");
        let workload = scene.workload(&["healthy: 1s", &fault, "settle: 1s"]);
        let mut run = scene.start(&["run", &workload, "--target", "reference"]);
        eventually("the fault", || {
            let history = scene.results().join("short-reference/latest/history.jsonl");
            read_to_string(history).is_ok_and(|history| history.contains("\"fault\""))
        });
        run.signal(Signal::SIGKILL);
        assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
        scene.assert_nothing_is_left();
    }
}

#[test]
fn a_disk_error_that_no_call_hit_is_no_pass() {
    let scene = Scene::new();
    // The reference server reads its files only when it starts.
    let fault = "{ disk: { node: n1, errors: read }, for: 1s }";
    let workload = scene.workload(&["healthy: 1s", fault, "healthy: 1s", "settle: 10s"]);
    let mut run = scene.start(&["run", &workload, "--target", "reference"]);
    assert_eq!(run.end(), 2, "{}{}", run.stdout(), run.stderr());
    assert_eq!(faults(&run.run())[0]["effect"]["unverified"]["reason"], "no-disk-call");
}

#[test]
fn only_the_hard_limit_on_descriptors_ends_a_run_and_the_database_is_not_blamed() {
    for (limit, exit) in [("-Sn", 0), ("-n", 255)] {
        let scene = Scene::new();
        let files = "{ run: \"seq 600 | xargs touch\", undo: \"true\", node: n1, for: 1s }";
        let slow = "{ disk: { node: all, slow: 1ms }, for: 1s }";
        let workload = scene.workload(&["healthy: 1s", files, slow, "healthy: 1s", "settle: 10s"]);
        let mut command = Command::new("sh");
        command.args(["-c", &format!("ulimit {limit} 400 && exec \"$@\""), "sh"]);
        command.arg(splitbrain().get_program());
        command.args(["run", &workload, "--target", "reference"]);
        command.arg("--results").arg(scene.results());
        let mut run = scene.start_as(command);
        assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
        let is_blamed = run.stderr().contains("simulated disk ran out of file descriptors");
        assert_eq!(is_blamed, exit == 255, "{}", run.stderr());
        scene.assert_nothing_is_left();
    }
}

/// Runs a workload that sets only its type and phases against a store that does not sync.
fn unsynced_by_default(scene: &Scene, data_type: &str, afterwards: &str) -> Run {
    let workload = format!(
        "type: {data_type}\nclients: 1\nrate: 30/s\n\
         phases: [{{ healthy: 2s }}, {{ power-cut: all, for: 1s }}, {afterwards}]"
    );
    let bug = ["--set", "bug=acknowledge-before-fsync"];
    let run = support::run(&scene.results(), &scene.file("w.yaml", &workload), "reference", &bug);
    assert_eq!((run.exit, &*run.finding("durable")), (1, "invalid"), "{}", run.story());
    assert!(run.violations("durable") > 10, "{}", run.story());
    run
}

#[test]
#[ignore = "long: make test-all"]
fn lost_registers_are_found_although_clients_write_again() {
    let scene = Scene::new();
    let run = unsynced_by_default(&scene, "register", "{ healthy: 5s }, { settle: 20s }");
    assert_eq!(run.violations("durable"), run.violations("convergent"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_log_that_lost_everything_is_found_once_the_nodes_are_back() {
    let scene = Scene::new();
    let run = unsynced_by_default(&scene, "log", "{ settle: 15s }");
    assert_eq!(run.finding("log"), "invalid");
}

/// Runs a store that syncs every write to its working directory, after the shell commands in `prelude`.
fn run_durable_store(scene: &Scene, prelude: &str, fault: &str) -> Run {
    scene.file("store.py", include_str!("crash_points/store.py"));
    let target = crate::crash_points::TARGET
        .replace("start: ", &format!("private-tmp: true\nstart: |\n  {prelude}\n  "));
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 2\nrate: 40/s\n\
         check: [linearizable]\n\
         phases: [{{ healthy: 1s }}, {{ {fault}, for: 200ms }}, {{ healthy: 2s }}, {{ settle: 30s }}]"
    );
    let (workload, target) = (scene.file("w.yaml", &workload), scene.file("store.yaml", &target));
    support::run(&scene.results(), &workload, &target, &[])
}

#[test]
fn a_power_cut_that_misses_the_data_is_unverified() {
    let with_clock = "faults: [{ power-cut: all }, { clock: { node: all, jump: 1s } }]";
    for (directory, fault) in [("{target-dir}", "power-cut: all"), ("/tmp", with_clock)] {
        let scene = Scene::new();
        let prelude = format!("exec >>server.log; cd {directory}");
        let run = run_durable_store(&scene, &prelude, fault);
        assert_eq!(run.exit, 2, "{}", run.story());
        let summary = text(&run.folder.join("summary.json"));
        assert!(summary.contains("data outside") && summary.contains("/state"), "{summary}");
    }
}

#[test]
fn syncfs_makes_data_durable_only_on_its_own_file_system() {
    for (directory, exit) in [(".", 0), ("/tmp", 1)] {
        let scene = Scene::new();
        let replacement = format!(
            "import ctypes, os\nos.fsync = lambda _: ctypes.CDLL(None).syncfs(directory)\n\
             directory = os.open('{directory}', os.O_RDONLY)\n"
        );
        scene.file("sitecustomize.py", &replacement);
        let run = run_durable_store(&scene, "export PYTHONPATH={target-dir}", "power-cut: all");
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}

#[test]
fn logs_pid_files_and_unsynced_bootstrap_files_do_not_prevent_a_pass() {
    let scene = Scene::new();
    let prelude = "sleep 0.5; [ -e id ] || echo 7 >id; grep -q 7 id || exit 1; \
                   cp id /tmp/config; echo $$ >/tmp/store.pid; exec >>{shared}/store.log";
    let run = run_durable_store(&scene, prelude, "power-cut: all");
    assert_eq!(run.exit, 0, "{}", run.story());
    let files = text(&run.folder.join("outside-files.json"));
    let listed = ["store.log", "store.pid", "config"].map(|name| files.contains(name));
    assert_eq!(listed, [true, true, false], "{files}");
}

/// A store with one file, which it replaces at each write. Its second argument says what it syncs.
const RENAMING_STORE: &str = r#"
import http.server, json, os, sys
address, syncs = sys.argv[1:]
data = json.load(open("state")) if os.path.exists("state") else {}

class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self, status, body=""):
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        self.respond(200, data[self.path]) if self.path in data else self.respond(404)

    def do_PUT(self):
        data[self.path] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        with open("state.tmp", "w") as file:
            print(json.dumps(data), file=file, flush=True)
            if syncs == "both":
                os.fsync(file.fileno())
        os.rename("state.tmp", "state")
        directory = os.open(".", os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        self.respond(200)

http.server.HTTPServer.request_queue_size = 128
http.server.HTTPServer((address, 8000), Handler).serve_forever()
"#;

const RENAMING_TARGET: &str = r#"
driver: http
nodes: 1
settings: { syncs: [both, directory] }
start: exec python3 {target-dir}/store.py {ip} {syncs}
http:
  port: 8000
  read: { method: GET, url: "/{key}", missing: 404 }
  write: { method: PUT, url: "/{key}", body: "{value}" }
"#;

#[test]
fn a_rename_before_a_sync_fails_unless_the_file_system_is_ext4() {
    for (syncs, option, exit) in
        [("directory", "", 1), ("directory", ", filesystem: ext4", 0), ("both", "", 0)]
    {
        let scene = Scene::new();
        scene.file("store.py", RENAMING_STORE);
        let target = scene.file("store.yaml", RENAMING_TARGET);
        // The fixed store need not make the call of an optional trigger.
        let unreached =
            "{ kill: n1, when: { file: none, call: unlink, optional: true }, for: 100ms }";
        let workload = format!(
            "{{ type: register, operations: {{ read: 1, write: 1 }}, clients: 2, rate: 20/s, check: [durable],
              phases: [healthy: 1s, {unreached}, {{ power-cut: {{ node: n1{option} }}, for: 100ms }}, healthy: 1s] }}"
        );
        let (workload, set) = (scene.file("cut.yaml", &workload), format!("syncs={syncs}"));
        let mut run = scene.start(&["run", &workload, "--target", &target, "--set", &set]);
        assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
        let said = Vec::from_iter(run.stdout().split_whitespace()).join(" ");
        let expected = match exit {
            0 => &["an optional trigger never fired for 1 fault"][..],
            _ => &["n1 had renamed state.tmp to state", "(only on XFS)"],
        };
        assert!(expected.iter().all(|it| said.contains(it)), "{said}");
    }
}
