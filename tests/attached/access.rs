//! Target files of clusters that run already, one for each way to reach them.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use crate::hosts::Hosts;
use crate::namespace::Network;
use crate::servers::Cluster;
use crate::support::holds_within;

/// Nodes that share an address.
pub fn on_loopback(driver: &str, cluster: &Cluster) -> String {
    let nodes = nodes(cluster, |_, address| address.to_string());
    format!("driver: {driver}\naccess: local\nnodes:\n{nodes}")
}

/// Hosts where root logs in.
pub fn on_hosts(driver: &str, hosts: &Hosts, cluster: &Cluster) -> String {
    let (key, known) = (hosts.key(), hosts.known_hosts());
    format!(
        "driver: {driver}\naccess: ssh\nssh: {{ user: root, key: {}, known-hosts: {} }}\nnodes:\n{}",
        key.display(),
        known.display(),
        nodes(cluster, |_, address| address.to_string())
    )
}

/// Containers `DRIVER-1` and so on. No engine can be assumed here: a fake answers the calls that are made,
/// with processes of real servers. One that was started again is in a file of its [name](process_file).
pub fn in_containers(driver: &str, network: &Network, cluster: &Cluster) -> String {
    let socket = network.controller().folder().join("engine.sock");
    let container =
        |(index, process)| (format!("{driver}-{}", index + 1), process, network.ip(index));
    fake_engine(&socket, processes(cluster).into_iter().enumerate().map(container).collect());
    let port = |address: &str| address.rsplit_once(':').expect("IP:PORT").1.to_string();
    format!(
        "driver: {driver}\naccess: docker\ndocker: {{ socket: {} }}\nnodes:\n{}",
        socket.display(),
        nodes(cluster, |index, address| format!("{driver}-{}:{}", index + 1, port(address)))
    )
}

/// `n1: NODE` and so on, each made by `node` from its number, counted from 0, and its address.
pub fn nodes(cluster: &Cluster, node: impl Fn(usize, &str) -> String) -> String {
    let lines = cluster.addresses.iter().enumerate();
    lines.map(|(index, address)| format!("  n{}: {}\n", index + 1, node(index, address))).collect()
}

/// The first process of every server.
pub fn processes(cluster: &Cluster) -> Vec<u32> {
    cluster.servers.iter().map(|server| server.process()).collect()
}

/// Where the process of a container is written that was started again, 0 while it is down. `folder` is that
/// of the engine's socket.
pub fn process_file(folder: &Path, container: &str) -> PathBuf {
    folder.join(format!("{container}.process"))
}

/// Where a test writes the stop signal of a container that has one.
pub fn stop_signal_file(folder: &Path, container: &str) -> PathBuf {
    folder.join(format!("{container}.signal"))
}

/// While this file exists, the fake engine keeps a container stopped.
pub fn stopped_file(folder: &Path, container: &str) -> PathBuf {
    folder.join(format!("{container}.stopped"))
}

struct FakeEngine {
    folder: PathBuf,
    /// Name, first process and address.
    containers: Vec<(String, u32, String)>,
    /// The latest process of each container, and when it was first seen.
    starts: Mutex<BTreeMap<String, (u32, String)>>,
}

impl FakeEngine {
    /// `None` while the container is down.
    fn process(&self, (name, first, _): &(String, u32, String)) -> Option<u32> {
        // The file is empty while a test rewrites it.
        let now = fs::read_to_string(process_file(&self.folder, name));
        let process = now.map_or(Some(*first), |text| text.parse().ok())?;
        let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
        (!stat.contains(") Z ")).then_some(process)
    }

    fn describe(&self, container @ (name, _, ip): &(String, u32, String)) -> Value {
        let (process, mut starts) = (self.process(container), self.starts.lock().unwrap());
        let start = starts.entry(name.clone()).or_default();
        if let Some(process) = process.filter(|process| *process != start.0) {
            *start = (process, chrono::Utc::now().to_rfc3339());
        }
        json!({
            "Id": name,
            "Names": [format!("/{name}")],
            "State": {"Running": process.is_some(), "Pid": process.unwrap_or(0), "StartedAt": start.1},
            "NetworkSettings": {"Networks": {"net": {"IPAddress": ip, "IPPrefixLen": 24}}},
        })
    }

    /// Logs and events are empty.
    fn respond(&self, path: &str) -> String {
        let parts: Vec<&str> = path.split('?').next().unwrap().split('/').skip(2).collect();
        let (name, action) = match parts[..] {
            ["containers", "json"] => {
                return Value::from_iter(self.containers.iter().map(|it| self.describe(it)))
                    .to_string();
            }
            ["containers", name, action] => (name, action),
            _ => return String::new(),
        };
        let container = self.containers.iter().find(|it| it.0 == name).expect("a container's name");
        let is_running = match action {
            "json" => return self.describe(container).to_string(),
            "kill" | "stop" => {
                fs::write(stopped_file(&self.folder, name), "").unwrap();
                let own = fs::read_to_string(stop_signal_file(&self.folder, name));
                let signal =
                    if action == "kill" { "SIGKILL" } else { own.as_deref().unwrap_or("SIGTERM") };
                let process = Pid::from_raw(self.process(container).unwrap() as i32);
                kill(process, signal.parse::<Signal>().unwrap()).unwrap();
                false
            }
            "start" => fs::remove_file(stopped_file(&self.folder, name)).is_ok(),
            _ => return String::new(),
        };
        holds_within(Duration::from_secs(30), || self.process(container).is_some() == is_running);
        String::new()
    }
}

/// Serves an engine's API on threads that end with the test. Each container is given by its name, process
/// and address. The test itself starts a container once its [`stopped_file`] is gone.
pub fn fake_engine(socket: &Path, containers: Vec<(String, u32, String)>) {
    let listener = UnixListener::bind(socket).unwrap();
    let folder = socket.parent().unwrap().to_path_buf();
    let engine = Arc::new(FakeEngine { folder, containers, starts: Mutex::default() });
    thread::spawn(move || {
        for connection in listener.incoming() {
            let (mut connection, engine) = (connection.unwrap(), Arc::clone(&engine));
            thread::spawn(move || {
                let lines = BufReader::new(&connection).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                // A connection that is closed unused.
                let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else {
                    return;
                };
                let body = engine.respond(path);
                let length = body.len();
                // The client may have been killed meanwhile.
                let _ = write!(
                    connection,
                    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\
                     Api-Version: 1.41\r\nConnection: close\r\n\r\n{body}"
                );
            });
        }
    });
}
