//! The names of the files in a run's directory. `results/README.md` describes their formats.

/// Declares each name and lists it in [`RUN_FILES`], so that `prune` misses none.
macro_rules! run_files {
    ($($(#[$doc:meta])* $visibility:vis const $name:ident = $file:literal;)*) => {
        $($(#[$doc])* $visibility const $name: &str = $file;)*

        /// The files with fixed names in the directory of a run or of one of its workloads.
        pub const RUN_FILES: &[&str] = &[$($name),*];
    };
}

run_files! {
    /// Everything that is needed to repeat the run, including the seed.
    pub const PLAN = "plan.yaml";
    /// Why the run was made. Without this file, the run is a test.
    pub const PURPOSE = "purpose.json";
    /// The host, the versions, and how the run ended.
    pub const RECORD = "run.json";
    /// The lines that the records had at the end of the run.
    pub(super) const LINE_COUNTS = "line-counts.json";
    /// The controller's log.
    pub const LOG = "log";
    pub const SETUP_LOG = "setup.log";
    pub const PREPARE_LOG = "prepare.log";
    /// When the logs of the nodes grew.
    pub const LOG_TIMES = "log-times.jsonl";

    pub const HISTORY = "history.jsonl";
    pub const COMPRESSED_HISTORY = "history.jsonl.gz";
    /// The position of a round in its run.
    pub const ROUND = "round.json";
    /// What a round's keys must hold in later rounds.
    pub const LEDGER = "ledger.jsonl";
    /// A round's reads of earlier rounds' keys.
    pub const OLD_KEYS = "old-keys.json";
    /// The result of each round.
    pub const ROUND_RESULTS = "rounds.jsonl";
    /// The requests, responses and retries of the history's operations.
    pub const REQUESTS = "requests.jsonl";
    /// The history of the client at the application's address.
    pub const APPLICATION_HISTORY = "application.jsonl";
    pub const LINKS = "links.jsonl";
    pub(super) const PARTITIONS = "partitions.jsonl";
    pub(super) const FAULTS = "faults.jsonl";
    /// Whether and when each `when` and `until` fired.
    pub(super) const TRIGGERS = "triggers.jsonl";
    /// The calls that the simulated disks saw.
    pub(crate) const CRASH_POINTS = "crash-points.jsonl";
    /// The search of crash states.
    pub const CRASH_STATES = "crash-states.json";
    /// The starts and exits of servers.
    pub(super) const PROCESSES = "processes.jsonl";
    /// The recovery probes.
    pub const PROBES = "probes.jsonl";
    /// The exits of a client under test, and whether it was stuck.
    pub const CLIENT = "client.json";
    pub(super) const LEADERS = "leaders.jsonl";
    pub(super) const SHARD_LEADERS = "shard-leaders.jsonl";
    /// The containers, hosts and processes that several nodes reached during a partition.
    pub const BYPASSES = "bypasses.jsonl";
    /// The members, roles and replication of an existing cluster after the run.
    pub const CLUSTER = "cluster.json";
/// The message counts, if the driver has any.
    pub const MESSAGES = "messages.json";
    pub(super) const MESSAGE_TRACE = "messages.jsonl";
    /// The measurements of the baseline network, if the workload has one.
    pub const NETWORK = "network.json";
    /// The intervals in which the host was overloaded.
    pub const OVERLOADS = "overloads.json";
    /// The peak memory of each node, if a limit requires it.
    pub const MEMORY = "memory.json";
    /// The files that nodes wrote outside their data directories.
    pub const OUTSIDE_FILES = "outside-files.json";
    /// The names of the options that the servers may have ignored.
    pub const UNCONFIRMED_OPTIONS = "unconfirmed-options.json";
    /// The lines of configuration files for which the servers report other values.
    pub const ADJUSTED_OPTIONS = "adjusted-options.json";
    /// The settings of the servers and the clients that decide the verdict.
    pub const SETTINGS = "settings.json";
    /// The errors that the server found in a workload's SQL.
    pub const SQL_ERRORS = "sql-errors.json";
    /// Describes the kept data directories.
    pub const KEPT_DATA = "data.json";

    /// The exit status of the user's command.
    pub(super) const COMMAND = "command.json";
    pub const COMMAND_LOG = "command.log";
    pub(super) const COMMAND_FAULTS = "command-faults.json";
    pub(super) const SCHEDULE_DONE = "schedule-done";

    /// Which exits of servers were crashes.
    pub(super) const EXITS = "exits.json";
    /// The outages that outlasted the deadline after the last heal.
    pub(super) const RECOVERY = "recovery.json";
    /// The result of each checker.
    pub const FINDINGS = "findings.json";
    /// The latency cost of consistency, if the run measured it.
    pub const COST = "cost.json";
    /// The outcome and the metrics. Only a concluded run has this file.
    pub const SUMMARY = "summary.json";
    pub const VERDICT = "verdict.json";
    pub const REPORT = "report.html";
    pub const JUNIT = "junit.xml";
    pub const BADGE = "badge.svg";
}

/// The directory with the configuration, the log and the exit status of each node.
pub const NODES: &str = "nodes";
/// The [`Experiments`](splitbrain_spec::control::Experiments) of `splitbrain explain`.
pub const CONTROLS: &str = "controls.json";
/// The directory with their runs.
pub const CONTROL_RUNS: &str = "controls";
/// The directory with the data of each node of a failed run.
pub const DATA: &str = "data";
/// The directory with the standard error of an external driver.
pub const DRIVER_LOGS: &str = "driver";
