//! The results of runs on disk: the only crate that knows the layout under `results/`.
//!
//! A run has `results/<workload>-<target>/<time>/` and a link `latest` beside it. `files.rs` lists its files.
//! If it has several workloads, the history, probes and reports of each are in `workloads/<name>/`.
//!
//! An audit has `results/audit-<target>/<time>/` with `audit.json`, `audit.html` and `junit.xml`. Its runs
//! are inside that directory, in the same layout. So are those of a hunt, in `results/hunt/<time>/`.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod client;
pub mod command;
mod crash_points;
pub mod crash_states;
pub mod exit_rules;
pub mod exits;
mod files;
mod json_lines;
mod line_counts;
mod messages;
pub mod node_data;
pub mod node_logs;
mod plans;
pub mod private;
pub mod probes;
pub mod processes;
pub mod recovery;
pub mod requests;
pub mod rounds;
mod views;

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

pub use crash_points::CrashPoint;
pub use files::*;
pub use json_lines::Damage;
use nix::sys::statvfs::statvfs;
pub use plans::{SecretValues, secret_values};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::Bypass;
pub use splitbrain_faults::Call;
use splitbrain_faults::{FaultRecord, TriggerRecord};
use splitbrain_spec::RunSpec;
pub use views::WORKLOADS;

use crate::exits::Exits;
use crate::node_logs::Logs;
use crate::recovery::Recovery;
use crate::rounds::RoundRecord;

/// The scorecard of an audit.
pub const AUDIT: &str = "audit.json";
/// A directory that no run has.
const NO_LOGS: &str = "omitted-logs";
/// The value of a history's `end` event. Runs without one recorded only conclusions about their servers.
pub const FACTS_VERSION: i64 = 1;

/// One request for the leader: a line of `leaders.jsonl` or `shard-leaders.jsonl`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderSample {
    pub asked: Time,
    pub responded: Time,
    /// The node that was asked whether it leads; `None` if the whole cluster was asked.
    pub node: Option<Name>,
    /// `None` also if there was no response.
    pub leader: Option<Name>,
}

/// The folder of one run.
#[derive(Debug, Clone)]
pub struct RunFolder {
    path: PathBuf,
    /// The workload whose [view](RunFolder::view) this is.
    member: Option<String>,
    /// Whether it is read as if it had no server logs.
    hides_logs: bool,
}

/// How the recording of a run ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ended", rename_all = "lowercase")]
pub enum Ending {
    /// Every phase ran.
    Complete,
    /// Somebody pressed Ctrl-C; everything was healed and what there is can be checked.
    Interrupted,
    /// The harness failed or a server crashed. Only a crash is judged; it is in `exits.json`.
    Fault {
        message: String,
        /// The log that tells more, if there is one but the harness's own.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        log: Option<PathBuf>,
    },
}

/// The messages with which a soak run ends between two rounds. `run.json` has no field for the cause.
impl Ending {
    pub const UNRECOVERED: &str = "the cluster did not recover from a round";
    pub const FAILED_ROUND: &str = "--fail-fast stopped it after a failed round";
    pub const LOW_DISK: &str = "the results disk is nearly full";
}

impl Ending {
    /// How the message begins if a run on an existing cluster stopped because it could not pass.
    pub const NO_FAULT: &str = "no fault was injected: ";
    pub const TWO_PRIMARIES: &str = "two primaries remained, so the later faults were skipped";
    pub const UNSTEADY: &str = "nodes kept failing and recovering until the run's maximum duration";

    pub fn precedes_faults(&self) -> bool {
        matches!(self, Ending::Fault { message, .. } if message.starts_with(Ending::NO_FAULT))
    }
}

/// What `run.json` says.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RunRecord {
    pub splitbrain: String,
    /// What the target says of its version.
    pub target_version: Option<String>,
    /// RFC 3339.
    pub started: String,
    pub machine: Machine,
    /// Absent while the run is up, and after a hard kill.
    #[serde(default, flatten, skip_serializing_if = "Option::is_none")]
    pub ending: Option<Ending>,
}

impl RunRecord {
    /// The present, in the format of `started`.
    pub fn now() -> String {
        chrono::Local::now().format("%Y-%m-%dT%H:%M:%S%:z").to_string()
    }
}

/// Where the run took place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    pub cores: usize,
    pub memory_mib: u64,
    pub kernel: String,
}

impl Machine {
    /// This machine, as the kernel tells it.
    pub fn here() -> Machine {
        let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
        Machine {
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            memory_mib: splitbrain_support::memory::total().unwrap_or(0) >> 20,
            kernel: kernel.trim().to_string(),
        }
    }
}

impl RunFolder {
    fn at(path: PathBuf) -> RunFolder {
        RunFolder { path, member: None, hides_logs: false }
    }

    /// Creates the folder of a new run, with its plan.
    pub fn for_run(results: &Path, plan: &RunSpec) -> io::Result<RunFolder> {
        let family = family(results, &plan.workload.name, &plan.target.name);
        let folder = RunFolder::at(create_unique(&family)?);
        folder.initialise(plan).map(|()| folder)
    }

    fn initialise(&self, plan: &RunSpec) -> io::Result<()> {
        self.write_plan(plan)?;
        for view in plan.views().into_iter().filter(|it| it.decisions.soak.is_none()) {
            fs::create_dir_all(self.view(&view).directory_of(HISTORY))?;
        }
        Ok(())
    }

    /// Creates the directory of a new audit. It has no plan.
    pub fn create_for_audit(results: &Path, target: &str) -> io::Result<RunFolder> {
        Ok(RunFolder::at(create_unique(&family(results, "audit", target))?))
    }

    /// Whether the run is still in the directory that is named after its workload and target.
    pub fn is_in_family(&self) -> io::Result<bool> {
        let plan = self.spec()?;
        let name = family(Path::new(""), &plan.workload.name, &plan.target.name);
        Ok(self.path.canonicalize()?.parent().is_some_and(|it| it.ends_with(name)))
    }

    /// The newest run of this plan's workload and target.
    pub fn latest(results: &Path, plan: &RunSpec) -> io::Result<RunFolder> {
        RunFolder::open(&family(results, &plan.workload.name, &plan.target.name).join("latest"))
    }

    /// Points `latest` at this run: from now on it is one, whatever comes of it. A run that is refused
    /// leaves the link as it was.
    pub fn become_latest(&self) -> io::Result<()> {
        let (Some(family), Some(name)) = (self.path.parent(), self.path.file_name()) else {
            return Err(io::Error::other("the run directory has no name"));
        };
        // Replaced in one step, so that a reader always finds a link.
        let fresh = family.join(format!(".latest-{}", name.to_string_lossy()));
        symlink(name, &fresh)?;
        private::hand_over(&fresh);
        fs::rename(&fresh, family.join("latest"))
    }

    /// The folder of an earlier run.
    pub fn open(path: &Path) -> io::Result<RunFolder> {
        let folder = RunFolder::at(path.canonicalize()?);
        if !folder.path.join(PLAN).is_file() {
            return Err(io::Error::new(
                io::ErrorKind::NotFound,
                "not a run directory: it has no plan.yaml",
            ));
        }
        Ok(folder)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn history(&self) -> PathBuf {
        let (plain, compressed) = (self.file(HISTORY), self.file(COMPRESSED_HISTORY));
        if !plain.exists() && compressed.exists() { compressed } else { plain }
    }

    /// Whether anything was recorded, of every workload.
    pub fn has_history(&self) -> bool {
        let has_own = |it: &RunFolder| fs::metadata(it.history()).is_ok_and(|data| data.len() > 0);
        has_own(self)
            || self.last_round() > 1
            || self.last_round() == 1 && self.round(1).has_history()
            || self.spec().is_ok_and(|plan| plan.views().iter().all(|it| has_own(&self.view(it))))
    }

    pub fn links(&self) -> PathBuf {
        self.path.join(LINKS)
    }

    pub fn log(&self) -> PathBuf {
        self.path.join(LOG)
    }

    pub fn nodes(&self) -> PathBuf {
        self.path.join(if self.hides_logs { NO_LOGS } else { NODES })
    }

    /// The same run without its server logs, so that no analysis quotes them.
    pub fn without_logs(self) -> RunFolder {
        RunFolder { hides_logs: true, ..self }
    }

    pub fn log_times(&self) -> PathBuf {
        self.path.join(LOG_TIMES)
    }

    /// The logs of the nodes.
    pub fn logs(&self) -> io::Result<Logs> {
        let sizes = if self.hides_logs { Vec::new() } else { self.lines(LOG_TIMES)? };
        let round: Option<RoundRecord> = self.read_json_or_default(ROUND)?;
        let logs = Logs::new(&self.nodes(), sizes);
        Ok(if round.is_some_and(|it| it.is_legacy()) { logs.without_final_sizes() } else { logs })
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.path.join(DATA)
    }

    /// Deletes the kept data directories.
    pub fn remove_data(&self) -> io::Result<()> {
        fs::remove_file(self.path.join(KEPT_DATA))?;
        fs::remove_dir_all(self.data())
    }

    pub fn append_process_fact(&self, fact: &processes::Fact) -> io::Result<()> {
        self.append(PROCESSES, fact)
    }

    pub fn process_facts(&self) -> io::Result<Vec<processes::Fact>> {
        self.lines(PROCESSES)
    }

    pub fn write_exits(&self, exits: &Exits) -> io::Result<()> {
        self.write_json(EXITS, exits)
    }

    /// Empty if the run has no such file.
    pub fn exits(&self) -> io::Result<Exits> {
        self.read_json_or_default(EXITS)
    }

    pub fn probes(&self) -> io::Result<Vec<probes::Fact>> {
        self.lines(PROBES)
    }

    pub fn write_recovery(&self, recovery: &Recovery) -> io::Result<()> {
        self.write_json(RECOVERY, recovery)
    }

    pub fn recovery(&self) -> io::Result<Option<Recovery>> {
        match self.read_json(RECOVERY) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some),
        }
    }

    pub fn append_leader(&self, sample: &LeaderSample) -> io::Result<()> {
        self.append(LEADERS, sample)
    }

    pub fn leaders(&self) -> io::Result<Vec<LeaderSample>> {
        self.lines(LEADERS)
    }

    pub fn append_shard_leader(&self, sample: &LeaderSample) -> io::Result<()> {
        self.append(SHARD_LEADERS, sample)
    }

    pub fn shard_leaders(&self) -> io::Result<Vec<LeaderSample>> {
        self.lines(SHARD_LEADERS)
    }

    pub fn append_bypass(&self, bypass: &Bypass) -> io::Result<()> {
        self.append(BYPASSES, bypass)
    }

    pub fn bypasses(&self) -> io::Result<Vec<Bypass>> {
        self.lines(BYPASSES)
    }

    pub fn driver_logs(&self) -> PathBuf {
        self.file(DRIVER_LOGS)
    }

    pub fn report(&self) -> PathBuf {
        self.file(REPORT)
    }

    /// Keeps one partition with its proof; called when it has been healed.
    pub fn append_partition(&self, partition: &Partition) -> io::Result<()> {
        self.append(PARTITIONS, partition)
    }

    /// Keeps one fault of nodes; called when it is over.
    pub fn append_fault(&self, fault: &FaultRecord) -> io::Result<()> {
        self.append(FAULTS, fault)
    }

    pub fn append_trigger(&self, trigger: &TriggerRecord) -> io::Result<()> {
        self.append(TRIGGERS, trigger)
    }

    pub fn triggers(&self) -> io::Result<Vec<TriggerRecord>> {
        self.lines(TRIGGERS)
    }

    fn append(&self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(value)?;
        line.push(b'\n');
        let path = self.file(name);
        fs::File::options().create(true).append(true).open(path)?.write_all(&line)
    }

    /// The partitions of the run, oldest first.
    pub fn partitions(&self) -> io::Result<Vec<Partition>> {
        self.lines(PARTITIONS)
    }

    /// What was done to nodes, oldest first.
    pub fn faults(&self) -> io::Result<Vec<FaultRecord>> {
        self.lines(FAULTS)
    }

    pub fn write_record(&self, record: &RunRecord) -> io::Result<()> {
        self.write_json(RECORD, record)
    }

    pub fn record(&self) -> io::Result<RunRecord> {
        self.read_json(RECORD)
    }

    pub fn read_json<T: DeserializeOwned>(&self, name: &str) -> io::Result<T> {
        let path = self.file(name);
        serde_json::from_slice(&fs::read(&path)?).map_err(|it| Damage::in_line(&path, it.line()))
    }

    /// For a file that only some runs have.
    pub fn read_json_or_default<T: DeserializeOwned + Default>(&self, name: &str) -> io::Result<T> {
        match self.read_json(name) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
            result => result,
        }
    }

    pub fn write_json<T: Serialize>(&self, name: &str, value: &T) -> io::Result<()> {
        let mut text = serde_json::to_vec_pretty(value)?;
        text.push(b'\n');
        self.write(name, &text)
    }

    /// Writes a file in one step: readers find the old content or the new, never half of it.
    pub fn write(&self, name: &str, content: &[u8]) -> io::Result<()> {
        write_atomically(&self.directory_of(name), name, content)
    }
}

/// The bytes that are available in a directory, which need not exist yet. `u64::MAX` if unknown.
pub fn free_space(directory: &Path) -> u64 {
    let directory = std::path::absolute(directory).unwrap_or_default();
    let disk = directory.ancestors().find_map(|it| statvfs(it).ok());
    disk.map_or(u64::MAX, |it| it.blocks_available().saturating_mul(it.fragment_size()))
}

/// The file is [`private`].
pub fn write_atomically(directory: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    // Several processes may write the same file, such as the page of `demo`.
    let fresh = directory.join(format!(".{name}-{}", std::process::id()));
    let written = private::create_file(&fresh)
        .and_then(|mut file| file.write_all(content))
        .and_then(|()| fs::rename(&fresh, directory.join(name)));
    written.inspect_err(|_| drop(fs::remove_file(&fresh)))
}

/// The directory with all runs of a workload against a target.
fn family(results: &Path, workload: &str, target: &str) -> PathBuf {
    results.join(format!("{workload}-{}", target.replace('/', "-")))
}

/// Every run below a folder (or the folder itself) that has been concluded, in the order of their
/// paths. Links such as `latest` are not followed. None if there is no such folder.
pub fn finished_runs(folder: &Path) -> io::Result<Vec<PathBuf>> {
    if folder.join(SUMMARY).is_file() {
        return Ok(vec![folder.canonicalize()?]);
    }
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    let mut folders = Vec::new();
    for entry in entries {
        let entry = entry?;
        // Of a run that was not concluded there is nothing to find in a node's files.
        if entry.file_type()?.is_dir() && !folder.join(PLAN).is_file() {
            folders.push(entry.path());
        }
    }
    folders.sort();
    let runs: Vec<Vec<PathBuf>> =
        folders.iter().map(|folder| finished_runs(folder)).collect::<io::Result<_>>()?;
    Ok(runs.concat())
}

/// A [`private`] directory that is named after the current second, with a number if that name is taken.
pub fn create_unique(family: &Path) -> io::Result<PathBuf> {
    private::create_parents(family)?;
    let now = chrono::Local::now().format("%Y%m%dT%H%M%S").to_string();
    for attempt in 1.. {
        let name = if attempt == 1 { now.clone() } else { format!("{now}-{attempt}") };
        let path = family.join(name);
        match private::create_directory(&path) {
            Ok(()) => return path.canonicalize(),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
    }
    unreachable!("an endless range has no end")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_runs_in_one_second_get_folders_of_their_own() {
        let family = tempfile::tempdir().unwrap();
        let first = create_unique(family.path()).unwrap();
        let second = create_unique(family.path()).unwrap();
        assert_ne!(first, second);
    }

    #[test]
    fn latest_is_the_run_that_began_last() {
        let family = tempfile::tempdir().unwrap();
        let run = || RunFolder::at(create_unique(family.path()).unwrap());
        let (first, second, refused) = (run(), run(), run());
        for begun in [&first, &second] {
            begun.become_latest().unwrap();
            assert_eq!(family.path().join("latest").canonicalize().unwrap(), begun.path);
        }
        assert_eq!(fs::read_dir(family.path()).unwrap().count(), 4, "{}", refused.path.display());
    }

    #[test]
    fn a_half_written_partition_is_left_out() {
        let folder = tempfile::tempdir().unwrap();
        let run = RunFolder::at(folder.path().to_path_buf());
        fs::write(folder.path().join("partitions.jsonl"), "{\"name\":\"iso").unwrap();
        assert_eq!(run.partitions().unwrap(), Vec::new());
    }
}
