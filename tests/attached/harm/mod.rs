//! A run leaves an existing server as it found it, whatever the user has stored there.
//!
//! Each server has a shell script in this directory, which defines `TARGET` and these functions:
//!
//! - `serve` runs a single server, and `is_ready` succeeds once it accepts writes.
//! - `fill` stores a user's objects under likely names, including those of earlier releases.
//! - `dump` prints all objects and their data with another client than the driver. The first word of each line
//!   names the table, or the key if there are no tables.
//! - `precreate` replaces the user's `registers` with an empty table as the manual of earlier releases had it.
//! - `occupy` gives one of the driver's names to an object that the driver must reject.
//!
//! The last two are optional. `MAY_FAIL` lists the data types whose invariants the server does not guarantee.

mod faults;
mod replicated;
mod topologies;

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use splitbrain_targets::tools;
use splitbrain_workload::TYPES;

use crate::namespace::Namespace;
use crate::scene::{Scene, Started};
use crate::servers::{Server, home};
use crate::shared::tier;
use crate::support::{holds_within, splitbrain_in, succeed};

const PATIENCE: Duration = Duration::from_secs(180);
const SQL: &str = "
setup: CREATE TABLE registers (name varchar(40) PRIMARY KEY)
transactions:
  add: { parameters: { name: uuid }, statements: 'INSERT INTO registers VALUES (:name)' }
invariants: { ours: SELECT name FROM registers WHERE name = 'theirs' }";

/// A long test per server, with what the confirmation must list.
macro_rules! servers {
    ($($(#[$condition:meta])* $name:ident: $announced:literal,)*) => {$(
        $(#[$condition])*
        #[test]
        #[ignore = "long: make test-all"]
        fn $name() {
            check_everything(stringify!($name), $announced);
        }
    )*};
}

servers! {
    apache_couchdb: "may create `splitbrain`",
    cassandra: "`registers`, `sets`, `counters`, `names`, `twins`, `keyspace splitbrain`",
    couchdb: "may create `splitbrain`",
    dgraph: "may create `splitbrain.key`, `splitbrain.value`",
    dns: "new TXT records with the prefix `splitbrain-`",
    etcd: "new keys with the prefix `splitbrain-`",
    hbase: "may create `splitbrain`",
    kafka: "new topics with the prefix `splitbrain-`",
    mariadb: "may create `splitbrain_registers`, `splitbrain_queue`",
    memcached: "new keys with the prefix `splitbrain-`",
    mongodb: "may create `registers`, `database splitbrain`",
    nats: "`KV_splitbrain` on `$KV.splitbrain.>`, the stream `splitbrain-logs` on `splitbrain-logs.>`",
    olric: "new keys in the map `splitbrain`",
    postgres: "may create `splitbrain`, `splitbrain_queue`",
    rabbitmq: "new queues with the prefix `splitbrain-`",
    redis: "new keys with the prefix `splitbrain-`",
    rqlite: "may create `splitbrain`",
    s3: "may create `splitbrain`",
    seaweedfs: "may create `splitbrain`",
    zookeeper: "new znodes with the prefix `splitbrain-`",
}

/// S3 stores each name as an object of its own, and a set needs the bucket before any client exists.
#[test]
fn names_and_emulated_sets_leave_nothing_in_an_object_store() {
    let database = Database::start("s3").expect("Python");
    for data_type in ["names", "set"] {
        database.check_run(data_type, "may create `splitbrain`");
    }
}

fn check_everything(name: &str, announced: &str) {
    let Some(database) = Database::start(name) else {
        let reason = format!("{name} is not installed");
        return match name {
            "apache_couchdb" | "rqlite" => tier::skip_optional(&reason),
            _ => tier::skip(&reason),
        };
    };
    let types = TYPES.iter().map(|it| it.name).filter(|it| database.supports(it));
    let types = Vec::from_iter(types);
    println!("{name}: {}", types.join(" "));
    assert!(!types.is_empty(), "{}", database.scene("register", "1s").say("doctor"));
    for data_type in &types {
        database.check_run(data_type, announced);
    }
    let before = database.dump();
    for command in ["doctor", "driver-test"] {
        let output = database.scene(types[0], "1s").say(command);
        assert_eq!(database.dump(), before, "{command}: {output}");
    }
    if database.call_if_defined("precreate") {
        database.check_adoption();
    }
    if database.call_if_defined("occupy") {
        let before = database.dump();
        let run = database.scene(types[0], "1s").run(&[]);
        assert!(run.exit == 254 && run.stderr.contains("the driver cannot use"), "{}", run.stderr);
        assert_eq!(database.dump(), before);
    }
}

/// A server with a user's data.
struct Database {
    script: Script,
    target: String,
    _server: Server,
}

struct Script {
    path: String,
    home: PathBuf,
    namespace: Namespace,
}

impl Script {
    /// Runs shell code after the script, in the server's namespace and directory.
    fn command(&self, code: &str) -> Command {
        let mut command = self.namespace.command("sh");
        command.args(["-ec", &format!(". \"$0\"; {code}"), &self.path]).current_dir(&self.home);
        command.env("PATH", tools::search_path()).env("TOOLS", tools::folder());
        command.env("HOME", &self.home);
        command
    }

    fn succeeds(&self, code: &str) -> bool {
        self.command(code).output().expect("a shell").status.success()
    }
}

impl Database {
    /// `None` if the script's `OPTIONAL` program is missing.
    fn start(name: &str) -> Option<Database> {
        let namespace = Namespace::new();
        let path = format!("{}/tests/attached/harm/{name}.sh", env!("CARGO_MANIFEST_DIR"));
        let script = Script { path, home: home(&namespace, name), namespace };
        if !script.succeeds("command -v \"${OPTIONAL:-sh}\"") {
            return None;
        }
        let mut server = Server::start(name, &script.home, &mut script.command("serve"));
        let is_ready = holds_within(PATIENCE, || server.has_ended() || script.succeeds("is_ready"));
        assert!(is_ready && !server.has_ended(), "{}", server.log());
        succeed(&mut script.command("fill"));
        let target = succeed(&mut script.command("echo \"$TARGET\""));
        let target = format!("{target}access: local\nwarm-up: 200ms\n");
        Some(Database { script, target, _server: server })
    }

    fn call_if_defined(&self, function: &str) -> bool {
        let is_defined = self.script.succeeds(&format!("type {function}"));
        if is_defined {
            succeed(&mut self.script.command(function));
        }
        is_defined
    }

    fn dump(&self) -> BTreeSet<String> {
        let dump = succeed(&mut self.script.command("dump"));
        assert!(dump.contains("theirs"), "the user's data is missing: {dump}");
        dump.lines().map(str::to_string).collect()
    }

    fn scene(&self, data_type: &str, duration: &str) -> Scene<'_> {
        let sql = if data_type == "sql" { SQL } else { "" };
        let workload = format!(
            "type: {data_type}\nclients: 2\nrate: 20/s\ntimeout: 10s\n\
             phases: [healthy: {duration}, settle: 20s]{sql}"
        );
        Scene::new(&self.script.namespace, &self.target, &workload)
    }

    fn supports(&self, data_type: &str) -> bool {
        let target = self.scene(data_type, "1s");
        let mut plan = splitbrain_in(&self.script.namespace);
        plan.arg("plan").arg(target.target().with_file_name("w.yaml"));
        plan.arg("--target").arg(target.target()).output().unwrap().status.success()
    }

    /// Waits for a successful operation, and returns the lines of the dump that are new by then.
    fn created(&self, scene: &Scene, run: &mut Started, before: &BTreeSet<String>) -> Vec<String> {
        let history = || fs::read_to_string(scene.newest().join("history.jsonl"));
        let has_worked = || history().is_ok_and(|it| it.contains(r#""type":"ok""#));
        holds_within(PATIENCE, || run.goes_on().is_err() || has_worked());
        assert!(has_worked(), "no operation succeeded: {}", run.stderr());
        // The run may drop a table between two requests of the dump.
        let output = self.script.command("dump").output().unwrap();
        let dump = String::from_utf8_lossy(&output.stdout);
        dump.lines().filter(|line| !before.contains(*line)).map(str::to_string).collect()
    }

    fn check_run(&self, data_type: &str, announced: &str) {
        let (before, scene) = (self.dump(), self.scene(data_type, "1s"));
        let mut run = scene.start();
        for line in self.created(&scene, &mut run, &before) {
            let name = line.split_whitespace().next();
            assert!(name.is_none_or(|name| name.contains("splitbrain")), "{data_type}: {line}");
        }
        // A busy host can leave a check unknown, which is exit code 2.
        let (exit, output) = (run.end(), run.stderr());
        let is_excused =
            exit == 1 && self.script.succeeds(&format!("echo \"$MAY_FAIL\" | grep -w {data_type}"));
        assert!([0, 2].contains(&exit) || is_excused, "{data_type}: exit {exit}: {output}");
        assert!(data_type == "sql" || output.contains(announced), "{data_type}: {output}");
        assert!(!output.contains("splitbrain: keys with"), "{data_type}: {output}");
        // Some servers delete asynchronously.
        holds_within(Duration::from_secs(10), || self.dump() == before);
        assert_eq!(self.dump(), before, "{data_type}: {output}");
    }

    /// The run uses the pre-created `registers` and nothing else, and leaves it empty.
    fn check_adoption(&self) {
        let (before, scene) = (self.dump(), self.scene("register", "5m"));
        let mut run = scene.start();
        let created = self.created(&scene, &mut run, &before);
        let is_adopted = |line: &String| line.split(' ').next().unwrap().ends_with("registers");
        let is_own = |line: &String| line.starts_with("splitbrain");
        assert!(created.iter().any(is_adopted) && !created.iter().any(is_own), "{created:?}");
        kill(Pid::from_raw(run.child.id() as i32), Signal::SIGINT).unwrap();
        run.end();
        assert_eq!(self.dump(), before, "{}", run.stderr());
    }
}
