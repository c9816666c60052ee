//! The descriptions of fields in the JSON schemas, which editors show on hover and in completions.

use serde_json::{Value, json};

/// Field names with their descriptions.
pub type Descriptions = &'static [(&'static str, &'static str)];

pub const WORKLOAD: Descriptions = &[
    ("type", "The data type that clients use. See `splitbrain list types`."),
    ("operations", "Relative weight of each operation. Default: the data type's own weights."),
    ("keys", "Number of keys that are active at a time. Default: 10, or 2 for `type: watch`."),
    (
        "writes-per-key",
        "Number of writes after which a key is replaced by a new one, or `auto` to replace keys \
         around each fault. Replaced keys are never overwritten, so the final reads can detect data loss. Default: `auto`, unless `keys` is set.",
    ),
    ("transaction", "Number of steps in a transaction, and the share of them that read."),
    ("value-size", "Size of each written value, such as 4KiB. Default: plain numbers."),
    ("preload", "Data to write before the run: a number of keys, or a total size such as 50MiB."),
    ("hold", "How long a client holds a lock. Only for `type: lock`."),
    ("clients", "Number of clients per node. Default: 5."),
    (
        "rate",
        "Operations per second per client. Default: unlimited if `clients` is given, else 20/s.",
    ),
    ("timeout", "Time after which an operation's outcome is indeterminate. Default: 1s."),
    ("phases", "The timeline: healthy periods, faults, and optionally `settle` at the end."),
    (
        "await-recovery",
        "Whether a healthy phase after a fault lasts until every node serves again.",
    ),
    ("check", "The checks to run. See `splitbrain list checkers`."),
    ("promise", "The invariant that the checks stand for, in the application's words."),
    ("expect", "Expected CAP verdicts (any may match) and limits on metrics (all must hold)."),
    ("target", "The target to use without `--target`: a built-in name or a relative path."),
    ("set", "Settings of the target, as with `--set`."),
    ("control", "The target or settings with which the workload should pass, for `--control`."),
    ("setup", "For `type: sql`: the statements that create and fill the tables."),
    (
        "transactions",
        "For `type: sql`: the transactions by name, each with `weight`, `parameters` and `statements`.",
    ),
    ("invariants", "For `type: sql`: queries by name, which must never return a row."),
];

const PARTITION: (&str, &str) = ("partition", "A network partition. See `splitbrain list faults`.");
const NODE: (&str, &str) = (
    "node",
    "The nodes that a fault hits: names, or one, primary, replica, replicas, minority, majority or all.",
);
const FROM: (&str, &str) = ("from", "Delay from the start of the phase until the fault starts.");
const ROLLING: (&str, &str) = ("rolling", "Hit the nodes one at a time, at this interval.");
const WHEN: (&str, &str) = (
    "when",
    "Start the fault at an event: new-leader, write-elsewhere, `{ log: TEXT }` or \
     `{ file: PATTERN, call: rename }`. The run cannot pass if it never occurs.",
);
const UNTIL: (&str, &str) = (
    "until",
    "End the fault at an event: new-leader, write-elsewhere, others-end, `{ log: TEXT }` or \
     `{ file: PATTERN, call: rename }`.",
);

pub const PHASE: Descriptions = &[
    ("healthy", "Run the clients without faults for this long."),
    PARTITION,
    ("faults", "Several faults in the same phase."),
    ("for", "Duration of a fault phase."),
    ("after", "Heal the fault after this long, instead of at the end of the phase."),
    ("settle", "Stop writing and do the final reads, for at most this long."),
    ("random", "A schedule of faults chosen by the seed."),
    ("roles", "`fixed`: primary and replica mean the same nodes for the whole phase."),
    ("repeat", "Run this phase, or the group in `phases`, this many times."),
    ("phases", "A group of phases to `repeat`."),
    NODE,
    FROM,
    ROLLING,
    WHEN,
    UNTIL,
];

pub const FAULT: Descriptions = &[
    PARTITION,
    ("for", "Duration of the fault, from its injection. Default: until the end of the phase."),
    NODE,
    FROM,
    ROLLING,
    WHEN,
    UNTIL,
];

/// Fields of both kinds of target file.
pub const TARGET: Descriptions = &[
    ("driver", "The driver, or a built-in target whose driver and requests are reused."),
    ("about", "One-line description of the target."),
    ("access", "How nodes are reached: sandbox (the default), local, namespace, docker or ssh."),
    ("operations", "The register operations that the target supports. Default: the driver's."),
    (
        "failover-allowance",
        "Time after the start of a partition that does not count against availability. Default: 5s.",
    ),
    ("warm-up", "Duration of the unrecorded operations before the first phase. Default: 1s."),
    ("max-value-size", "The largest `value-size` that the database accepts. Default: no limit."),
    ("primary", "Whether the cluster has a leader. Default: true if the driver can find it."),
    ("claim", "What textbooks and the vendor say of the system, shown by `splitbrain matrix`."),
    ("matrix", "The settings that `splitbrain matrix` tests, with their expected results."),
    ("user", "Database user name."),
    ("password", "Database password: a string, `{ env: NAME }` or `{ file: PATH }`."),
    ("tls", "TLS options for database connections."),
];

/// Fields of a target that splitbrain starts.
pub const RECIPE: Descriptions = &[
    ("hunt", "Stress settings that `splitbrain hunt` draws, and faults that it leaves out."),
    ("nodes", "Number of nodes."),
    (
        "services",
        "Different kinds of node by name, in place of `nodes` and `start`. `driver` is then optional.",
    ),
    (
        "compose",
        "A Compose file that describes the services, or a list of files to merge. Only a single file \
         gets its override file by default.",
    ),
    ("profiles", "The Compose profiles to enable. Default: COMPOSE_PROFILES."),
    ("env-file", "Files with the variables of the Compose file. Default: its `.env`."),
    ("service", "The services that the driver connects to, each as NAME or NAME:PORT."),
    ("settings", "The values that `--set` can choose for each setting. The first is the default."),
    ("when", "Overrides that apply to certain settings. Later entries win."),
    ("needs", "Required programs, and where `splitbrain targets install` gets them."),
    ("lists", "Placeholders that join one string per node, such as a list of peers."),
    ("version", "Shell command that prints the server's version."),
    ("keeps-data", "Whether a node keeps its data across a restart. Default: true."),
    ("names", "Whether nodes look each other up by name. Required for `name` faults."),
    ("environment", "Environment variables of each node's processes."),
    ("sysctl", "Kernel parameters of each node's network namespace."),
    ("files", "Files to write into each node's data directory before it starts."),
    (
        "start",
        "Shell command that runs a node's server in the foreground. Placeholders include {ip}, \
         {node}, {data} (its data directory) and {target-dir} (the directory of this file).",
    ),
    (
        "image",
        "The image that each node runs: a name in the local Docker or Podman engine, or the path of a \
         `docker save` archive or an OCI layout.",
    ),
    (
        "entrypoint",
        "Replaces the image's ENTRYPOINT and discards its CMD. A list, or a string to split.",
    ),
    ("command", "Replaces the image's CMD. A list, or a string to split."),
    ("run-as", "The user in the image, as USER[:GROUP]. Default: the image's USER."),
    ("working-dir", "The working directory in the image. Default: the image's WORKDIR."),
    ("stop-signal", "The signal of a `stop` fault. Default: the image's STOPSIGNAL, or SIGTERM."),
    ("init", "Whether PID 1 of the container forwards signals and reaps orphans. Default: false."),
    ("volumes", "Volumes and bind mounts, as [SOURCE:]TARGET[:ro]. Host files are never written."),
    ("tmpfs", "Directories of the container that are empty at every start."),
    ("recover", "Shell command run on the first node before a restart after all nodes stopped."),
    ("beside", "Further processes on each node, started in this order before the server."),
    ("restart", "Whether processes that exit by themselves are restarted. Default: false."),
    ("in-turn", "Start each node only when the previous one is ready. Requires `ready`."),
    ("errors", "Strings that fail the run if they occur in a log, such as a panic message."),
    ("prepare", "Shell command run once after all nodes have started, before the `ready` probe."),
    ("listens", "Port on which every node must listen before `prepare` runs."),
    ("ready", "Readiness probe for each node. Default: wait until clients get responses."),
    ("members", "Shell commands for membership changes. Required for `member` faults."),
    ("admin", "Shell commands for `admin` faults, by the name of the operation."),
];

/// The fields of a service that a target of identical nodes does not have.
pub const SERVICE: Descriptions = &[
    ("replicas", "Number of nodes. Default: 1."),
    (
        "depends-on",
        "Services that must be ready, or setup jobs that must finish, before it starts.",
    ),
    ("job", "Whether it is a setup job, which exits with 0 before the workload starts."),
    (
        "ports",
        "TCP ports that it listens on. `8080:80` also publishes one on the command's localhost.",
    ),
    ("aliases", "Further host names for its replicas."),
];

/// Fields of an existing cluster.
pub const ATTACHED: Descriptions = &[
    ("nodes", "The name and address of each node."),
    ("clients", "Where clients run: outside the cluster, or beside each node in its namespace."),
    ("ssh", "SSH options for all nodes, with `access: ssh`."),
    ("docker", "Container engine options, with `access: docker`."),
];

/// Adds the descriptions to the properties of an object's schema.
///
/// # Panics
/// If a description is for a field that does not exist.
pub fn describe(mut object: Value, descriptions: &[&[(&str, &str)]]) -> Value {
    for (name, description) in descriptions.iter().copied().flatten() {
        let property = object["properties"].get_mut(name).expect("a described field exists");
        property["description"] = json!(description);
    }
    object
}
