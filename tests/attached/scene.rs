//! A run against a world: its target file, what it came to, and what it may have left.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{SigHandler, Signal, signal};
use serde_json::Value;

use crate::namespace::Namespace;
use crate::runs::newest;
pub use crate::runs::{Run, Started};
use crate::support::{holds_within, splitbrain_in, succeed};
use crate::{groups, shared};

/// How long a run may take to be where a test wants it.
const PATIENCE: Duration = Duration::from_secs(60);

/// Two cuts, each longer than the slowest of the databases takes to fail over.
pub const WORKLOAD: &str = "\
type: register
operations: { read: 5, write: 3, cas: 2 }
keys: 10
writes-per-key: 50
clients: 5
rate: 40/s
timeout: 1s
phases:
  - healthy: 2s
  - partition: { isolate: one }
    for: 13s
  - healthy: 4s
  - partition: { isolate: primary }
    for: 13s
  - healthy: 4s
  - settle: 15s
check: [linearizable, convergent, available]
";

/// One cut that lasts until somebody ends it.
pub const LONG_CUT: &str = "\
type: register
operations: { read: 5, write: 3 }
keys: 5
clients: 2
rate: 20/s
timeout: 1s
phases:
  - healthy: 1s
  - partition: { isolate: n3 }
    for: 90s
  - settle: 5s
check: [linearizable]
";

/// The same, and the node that is cut off stands still as well.
pub const LONG_PAUSE: &str = "\
type: register
operations: { read: 5, write: 3 }
keys: 5
clients: 2
rate: 20/s
timeout: 1s
phases:
  - healthy: 1s
  - faults: [{ partition: { isolate: n3 } }, { pause: n3, from: 2s }]
    for: 90s
  - settle: 5s
check: [linearizable]
";

/// The flag without which a workload that ends processes is rejected.
pub fn consent(workload: &str) -> Option<&'static str> {
    ["kill:", "stop:", "restart:"].iter().any(|it| workload.contains(it)).then_some("--yes")
}

/// A workload that asks little, with these phases.
pub fn light(phases: &[&str]) -> String {
    let phases: String = phases.iter().map(|phase| format!("  - {phase}\n")).collect();
    format!(
        "type: register\noperations: {{ read: 5, write: 3 }}\nkeys: 5\nclients: 2\nrate: 20/s\n\
         timeout: 1s\nphases:\n{phases}check: [linearizable]\n"
    )
}

/// A folder with a workload, a target and results, and the namespace in which splitbrain runs.
pub struct Scene<'a> {
    namespace: &'a Namespace,
    folder: tempfile::TempDir,
}

impl<'a> Scene<'a> {
    /// `target` is the text of the target file.
    pub fn new(namespace: &'a Namespace, target: &str, workload: &str) -> Scene<'a> {
        let mut folder = tempfile::tempdir().unwrap();
        // To look at what a test has recorded.
        folder.disable_cleanup(std::env::var_os("SPLITBRAIN_KEEP").is_some());
        fs::write(folder.path().join("mycluster.yaml"), target).unwrap();
        fs::write(folder.path().join("w.yaml"), workload).unwrap();
        fs::create_dir(folder.path().join("tmp")).unwrap();
        fs::create_dir(folder.path().join("bin")).unwrap();
        Scene { namespace, folder }
    }

    pub fn target(&self) -> PathBuf {
        self.folder.path().join("mycluster.yaml")
    }

    pub fn results(&self) -> PathBuf {
        self.folder.path().join("results")
    }

    /// The folder of the newest run.
    pub fn newest(&self) -> PathBuf {
        newest(&self.results())
    }

    /// Programs that its runs find before others of the same name.
    pub fn programs(&self) -> PathBuf {
        self.folder.path().join("bin")
    }

    /// The temporary folder of its runs.
    pub fn temporary(&self) -> PathBuf {
        self.folder.path().join("tmp")
    }

    /// `splitbrain run` of the scene's files, results under `results`.
    fn command(&self, results: &Path, more: &[&str]) -> Command {
        let mut command = splitbrain_in(self.namespace);
        command.arg("run").arg(self.folder.path().join("w.yaml"));
        command.arg("--target").arg(self.target()).arg("--results").arg(results);
        let workload = std::fs::read_to_string(self.folder.path().join("w.yaml")).unwrap();
        command.args(consent(&workload).filter(|it| !more.contains(it)));
        command.arg("--json").args(more).env("TMPDIR", self.temporary());
        let path = std::env::var("PATH").unwrap_or_default();
        command.env("PATH", format!("{}:{path}", self.programs().display()));
        command
    }

    /// Runs again if a busy machine left the cluster without a verdict. A cut without proof is no
    /// reason to try again.
    #[track_caller]
    pub fn run_until_decided(&self, more: &[&str]) -> Run {
        shared::decided(|| self.run(more), Run::undecided)
    }

    /// Runs to the end.
    pub fn run(&self, more: &[&str]) -> Run {
        let output = self.command(&self.results(), more).output().unwrap();
        Run::of(&output, &self.results())
    }

    pub fn start(&self) -> Started {
        self.start_with_results(&self.results())
    }

    pub fn start_with_results(&self, results: &Path) -> Started {
        self.start_with(results, &[])
    }

    pub fn start_with(&self, results: &Path, more: &[&str]) -> Started {
        let file = fs::File::create(self.folder.path().join("stderr")).unwrap();
        let mut command = self.command(results, more);
        // A script's background jobs inherit an ignored SIGINT.
        // SAFETY: signal(2) is async-signal-safe.
        unsafe { command.pre_exec(|| Ok(signal(Signal::SIGINT, SigHandler::SigDfl).map(drop)?)) };
        let child = command.stdout(Stdio::null()).stderr(file).spawn().unwrap();
        let folder = self.folder.path().to_path_buf();
        Started { child, folder, results: results.to_path_buf(), patience: PATIENCE }
    }

    /// Another command about the scene's target.
    pub fn say(&self, command: &str) -> String {
        let mut splitbrain = splitbrain_in(self.namespace);
        splitbrain.arg(command).arg("--target").arg(self.target());
        let output = splitbrain.output().unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }
}

impl Started {
    /// Waits until the cut has been recorded.
    pub fn until_cut(&self) {
        let is_cut = || {
            let history = self.run().join("history.jsonl");
            fs::read_to_string(history).unwrap_or_default().contains("\"f\":\"partition\"")
        };
        assert!(holds_within(PATIENCE, is_cut), "no cut: {}", self.stderr());
    }

    /// That it did not end by itself; an error is what it said.
    pub fn goes_on(&mut self) -> Result<(), String> {
        match self.child.try_wait().unwrap() {
            None => Ok(()),
            Some(status) => Err(format!("it has ended with {status}: {}", self.stderr())),
        }
    }
}

impl Run {
    /// The latencies, in milliseconds, of a node's successful operations that lie between two times.
    pub fn latencies(&self, node: &str, from: &Value, to: &Value) -> Vec<u64> {
        let time = |value: &Value| value.as_u64().expect("a time");
        let (mut invoked, mut latencies) = (BTreeMap::new(), Vec::new());
        // A node answers a replica read from its own copy, even in a partition.
        let is_request = |event: &&Value| event["node"] == node && event["f"] != "replica-read";
        for event in self.lines("history.jsonl").iter().filter(is_request) {
            let (process, now) = (event["process"].to_string(), time(&event["time"]));
            if event["type"] == "invoke" {
                invoked.insert(process, now);
            } else if event["type"] == "ok" && invoked[&process] >= time(from) && now <= time(to) {
                latencies.push((now - invoked[&process]) / 1_000_000);
            }
        }
        latencies
    }

    /// Why it has no verdict although its partitions were verified.
    pub fn undecided(&self) -> Option<String> {
        let undecided = self.kind() == "inconclusive" && self.every_cut_is_proven();
        undecided.then(|| self.verdict["sentence"].to_string())
    }

    /// Every fault that was done to nodes.
    pub fn faults(&self) -> Vec<Value> {
        self.lines("faults.jsonl")
    }

    /// Whether probers watched the links, beside the rounds of connections.
    pub fn had_probers(&self) -> bool {
        let log = fs::read_to_string(self.folder.join("log")).expect("the run's log");
        log.contains("probers watch every link")
    }

    /// Every cut was real and was healed.
    pub fn assert_cuts(&self, count: usize) {
        let partitions = self.partitions();
        assert_eq!(partitions.len(), count, "{}", self.story());
        for partition in partitions {
            assert_eq!(partition["proof"]["proof"], "confirmed", "{partition:#}");
            assert!(partition["healed"].is_number(), "{partition:#}");
            let at = |name: &str| partition[name].as_f64().unwrap() / 1e6;
            // How quick it was is not for a test to judge.
            println!(
                "cut within {:.0} ms, healed within {:.0} ms",
                at("began") - at("commanded"),
                at("healed") - at("heal_commanded")
            );
        }
    }
}

/// What a run changes on a machine, and has to leave as it was.
#[derive(Debug, PartialEq, Eq)]
pub struct Footprint {
    /// As the firewall's own programs print them, without counters and dates.
    rules: String,
    groups: Vec<PathBuf>,
    /// With a journal in each.
    folders: Vec<PathBuf>,
    /// Programs of ours that run there.
    keepers: Vec<String>,
    /// The control group of every process of a server.
    members: Vec<String>,
    /// Servers that stand still.
    still: Vec<u32>,
}

impl Footprint {
    /// Of a namespace, and of the servers with these processes.
    pub fn of(namespace: &Namespace, servers: &[u32]) -> Footprint {
        let read = |path: String| fs::read_to_string(path).unwrap_or_default();
        let lines = ["iptables-save", "ip6tables-save"].map(|program| {
            let said = succeed(&mut namespace.command(program));
            let lines = said.lines().filter(|line| !line.starts_with('#'));
            lines
                .map(|line| line.split(" [").next().unwrap().to_string() + "\n")
                .collect::<String>()
        });
        let mut keepers: Vec<String> = namespace
            .processes()
            .iter()
            .map(|process| read(format!("/proc/{process}/cmdline")).replace('\0', " "))
            .filter(|line| line.contains("/run/splitbrain/"))
            .collect();
        keepers.sort();
        // A host has a `/run` of its own.
        let mut folders =
            vec![namespace.agent_directory(), namespace.folder().join("sshd/run/splitbrain")];
        folders.retain(|folder| folder.exists());
        Footprint {
            rules: lines.concat(),
            groups: groups(namespace),
            folders,
            keepers,
            members: servers
                .iter()
                .map(|process| read(format!("/proc/{process}/cgroup")))
                .collect(),
            still: servers.iter().copied().filter(|process| stands_still(*process)).collect(),
        }
    }

    /// Whether a run holds the machine.
    pub fn is_held(&self) -> bool {
        self.rules.contains("SPLITBRAIN") || !self.keepers.is_empty()
    }
}

/// Whether a process is kept from running.
pub fn stands_still(process: u32) -> bool {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    status.contains("(tracing stop)") || status.contains("(stopped)")
}

/// Control groups of ours for a namespace.
pub fn groups(namespace: &Namespace) -> Vec<PathBuf> {
    let entries = groups::mount().map(fs::read_dir).into_iter().flatten().flatten().flatten();
    let prefix = format!("/splitbrain-{}-", namespace.identity());
    let ours = |path: &PathBuf| path.to_string_lossy().contains(&prefix);
    let mut groups: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(ours).collect();
    groups.sort();
    groups
}

/// Rules of somebody else, who must not notice us.
pub fn foreign_rules(namespace: &Namespace) {
    const RULES: &str = "\
        for family in iptables ip6tables; do \
        $family -N FOREIGN && $family -A FOREIGN -p tcp --dport 9999 -j DROP && \
        $family -A INPUT -m comment --comment \"not ours\" -j FOREIGN && \
        $family -I OUTPUT -p udp --dport 9998 -j DROP && \
        $family -t mangle -A OUTPUT -p tcp --dport 9997 -j MARK --set-mark 7 || exit 1; done";
    succeed(namespace.command("sh").args(["-c", RULES]));
}
