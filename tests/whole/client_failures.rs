//! A client under test that crashes, gets stuck or repeats a write, and the same client without the flaw.

use std::process::Command;

use serde_json::Value;

use crate::scene::{Scene, text};
use crate::shared::tier;

/// Counters, served to one connection at a time. With the file `hangs`, it does not serve after a restart.
const SERVER: &str = r#"
import collections, os, socketserver, sys, time
ip, data = sys.argv[1:]
if os.path.exists(data + "/started") and os.path.exists(os.path.dirname(__file__) + "/hangs"):
    time.sleep(600)
open(data + "/started", "w").close()
counters = collections.Counter()
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        key, amount = self.rfile.readline().split()
        counters[key] += int(amount)
        self.wfile.write(b"%d\n" % counters[key])
socketserver.TCPServer.request_queue_size = 1000
socketserver.TCPServer((ip, 7000), Handler).serve_forever()
"#;

const TARGET: &str = "nodes: 1\nstart: exec python3 {target-dir}/server.py {ip} {data}\n\
    listens: 7000\nwarm-up: 200ms\nfailover-allowance: 1s\nready: { command: 'true', within: 30s }";

/// A pool of two. Each flaw shows after an error.
const PYTHON: &str = r#"
import os, random, socket, threading
FLAW, pool, held, broken = os.environ["FLAW"], threading.Semaphore(2), [], []
def send(server, key, amount):
    with socket.create_connection((server.host, 7000), timeout=1) as connection:
        connection.sendall(f"{key} {amount}\n".encode())
        return int(connection.makefile().readline())
def add(server, key, amount):
    if broken and random.random() < 0.3:
        raise OSError("the connection is closed")
    pool.acquire()
    is_leaked = False
    try:
        return send(server, key, amount)
    except (ConnectionResetError, ValueError):
        if FLAW == "retries":
            return send(server, key, amount)
        is_leaked = FLAW == "leaks"
        if FLAW == "degrades":
            broken.append(True)
        if FLAW == "holds":
            held.append(socket.create_connection((server.host, 7000)))
        raise
    finally:
        if not is_leaked:
            pool.release()
def read(server, key):
    return add(server, key, 0)
"#;

/// Without a listener, a socket's error is an uncaught exception.
const JAVASCRIPT: &str = r#"
import { createConnection } from 'node:net';
export const add = (server, key, amount) => new Promise((resolve, reject) => {
  const socket = createConnection(7000, server.host, () => socket.write(`${key} ${amount}\n`));
  socket.on('data', line => { resolve(Number(line)); socket.destroy(); });
  if (process.env.FLAW !== 'crashes') socket.on('error', reject);
});
export const read = (server, key) => add(server, key, 0);
"#;

const RESETS: &str = "{ link: { to: clients, reset: 30% }, for: 3s }";

/// The exit code, the output with single spaces, and the `outcome` of a run with this fault.
fn run(scene: &Scene, file: &str, flaw: &str, fault: &str) -> (i32, String, Value) {
    scene.file("server.py", SERVER);
    scene.file("store.yaml", TARGET);
    scene.file("client.py", PYTHON);
    scene.file("client.mjs", JAVASCRIPT);
    let yaml = format!(
        "target: store.yaml\ntype: counter\ncode: {file}\nenv: {{ FLAW: {flaw} }}\nclients: 2\nrate: 10/s\n\
         keys: 2\ntimeout: 2s\nphases: [healthy: 2s, {fault}, healthy: 2s, settle: 3s]"
    );
    let mut run = scene.start(&["run", &scene.file("counter.yaml", &yaml)]);
    run.patience *= 2;
    let code = run.end();
    let output = Vec::from_iter((run.stdout() + &run.stderr()).split_whitespace()).join(" ");
    let summary = serde_json::from_str::<Value>(&text(&run.run().join("summary.json")));
    scene.assert_nothing_is_left();
    (code, output.clone(), summary.expect(&output)["outcome"].take())
}

/// Expects that the run fails with this label, and shows these texts.
#[track_caller]
fn assert_fails(file: &str, flaw: &str, label: &str, texts: &[&str]) {
    let (code, output, outcome) = run(&Scene::new(), file, flaw, RESETS);
    assert_eq!((code, outcome["label"].as_str()), (1, Some(label)), "{output}");
    assert!(texts.iter().all(|it| output.contains(it)), "{output}");
}

/// Expects that this check is violated, or unknown if the host's load may explain the outage.
#[track_caller]
fn assert_outage(code: i32, output: &str, check: &str) {
    let (expected, mark) =
        if output.contains("machine was overloaded") { (2, '?') } else { (1, '✗') };
    assert_eq!(code, expected, "{output}");
    assert!(output.contains(&format!("{mark} {check} ")), "{output}");
}

#[track_caller]
fn assert_passes(file: &str) {
    let (code, output, _) = run(&Scene::new(), file, "none", RESETS);
    assert_eq!(code, 0, "{output}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_crash_fails_the_run_and_shows_the_stack() {
    if Command::new("node").arg("--version").output().is_err() {
        return tier::skip("node is not installed");
    }
    let texts = ["client.mjs did not catch \"Error: read ECONNRESET\"", "| at "];
    assert_fails("client.mjs", "crashes", "the client crashed", &texts);
    assert_passes("client.mjs");
}

#[test]
#[ignore = "long: make test-all"]
fn a_repeated_increment_is_counted_twice() {
    assert_fails("client.py", "retries", "increments counted twice", &["add(\"k"]);
    assert_passes("client.py");
}

#[test]
#[ignore = "long: make test-all"]
fn a_dead_pool_fails_the_run_and_its_calls_are_counted() {
    let texts = ["but a new process was served", "calls of client.py never returned"];
    assert_fails("client.py", "leaks", "the client did not recover", &texts);
}

#[test]
#[ignore = "long: make test-all"]
fn a_pool_that_is_partly_dead_fails_the_run() {
    let texts = ["but a new process was served", "raised OSError"];
    assert_fails("client.py", "degrades", "the client did not recover", &texts);
}

#[test]
#[ignore = "long: make test-all"]
fn a_client_that_blocks_the_server_is_named() {
    let (code, output, _) = run(&Scene::new(), "client.py", "holds", RESETS);
    assert_outage(code, &output, "client-recovers");
    assert!(output.contains("once the old one was killed"), "{output}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_server_that_stays_down_is_not_blamed_on_the_client() {
    let scene = Scene::new();
    scene.file("hangs", "");
    let (code, output, _) = run(&scene, "client.py", "none", "{ kill: n1, for: 1s }");
    assert_outage(code, &output, "recovers");
    assert!(!output.contains("client-recovers"), "{output}");
}
