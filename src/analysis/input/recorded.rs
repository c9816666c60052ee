//! Reads the files of a run.

use anyhow::Context as _;
use splitbrain_checkers::format::Reading;
use splitbrain_checkers::history::Function;
use splitbrain_checkers::history::Value;
use splitbrain_checkers::partition::Partition;
use splitbrain_drivers::errors::tagged;
use splitbrain_faults::fault_names::name_records;
use splitbrain_faults::{FaultRecord, Spelling, TriggerRecord};
use splitbrain_sandbox::LinkEvent;
use splitbrain_spec::RunSpec;
use splitbrain_spec::config::recorded::RecordedSettings;
use splitbrain_store::CLIENT;
use splitbrain_store::client::ClientRecord;
use splitbrain_store::{
    ADJUSTED_OPTIONS, CRASH_STATES, Ending, OUTSIDE_FILES, PURPOSE, RunFolder, RunRecord, SETTINGS,
    UNCONFIRMED_OPTIONS,
};
use splitbrain_support::memory::{Headroom, headroom};

use super::history;
use super::topology::Topology;
use crate::run_data::Purpose;

/// The memory that the analysis may need for each byte that the history takes, and in any case.
pub const MEMORY_PER_HISTORY_BYTE: u64 = 3;
pub const BASE_MEMORY: u64 = 48 << 20;

/// What was recorded. Partitions and faults have their display names.
pub struct Recorded {
    pub plan: RunSpec,
    pub record: RunRecord,
    pub reading: Reading,
    /// The available memory, if it sufficed only for the start of the history.
    pub memory_shortage: Option<Headroom>,
    pub partitions: Vec<Partition>,
    pub faults: Vec<FaultRecord>,
    pub process_facts: Vec<splitbrain_store::processes::Fact>,
    pub triggers: Vec<TriggerRecord>,
    pub crash_points: Vec<splitbrain_store::CrashPoint>,
    /// `None` unless the run began a search of crash states.
    pub crash_search: Option<splitbrain_store::crash_states::CrashSearch>,
    pub links: Vec<LinkEvent>,
    pub topology: Topology,
    pub outside_files: splitbrain_sandbox::outside::OutsideRecord,
    pub unconfirmed_options: Vec<String>,
    pub adjusted_options: Vec<splitbrain_spec::config::Adjusted>,
    pub settings: RecordedSettings,
    pub purpose: Purpose,
}

impl Recorded {
    /// Whether the run recorded facts about its servers, and not only conclusions.
    pub fn has_facts(&self) -> bool {
        let mut marks = self.reading.history.nemesis.iter();
        marks.any(|mark| mark.f.as_str() == "end" && mark.value != Value::Nil)
    }

    /// Whether the run ended, but its history stops earlier. The history and the faults' records then cover different
    /// times, so an outage may seem to last for ever, or to have no cause.
    pub(crate) fn is_truncated(&self) -> bool {
        let has_end = self.reading.history.nemesis.iter().any(|mark| mark.f.as_str() == "end");
        self.memory_shortage.is_some()
            || !has_end
                && matches!(self.record.ending, Some(Ending::Complete | Ending::Fault { .. }))
    }

    pub fn has_lowered_rate(&self) -> bool {
        self.plan.workload.load.lowered_from().is_some()
    }
}

pub fn read(folder: &RunFolder, mut plan: RunSpec) -> anyhow::Result<Recorded> {
    if let Ok(ClientRecord { operations, replica_reads, .. }) = folder.read_json(CLIENT) {
        if let Some(weights) = operations {
            let weights = weights.into_iter().map(|(name, it)| (Function::from_name(&name), it));
            plan.workload.operations = weights.collect();
        }
        let replication = &mut plan.target.replication;
        replication.replica_reads = replica_reads.or(replication.replica_reads);
    }
    folder.verify_lines()?;
    let path = folder.history();
    let headroom = headroom();
    let limit = headroom.bytes.saturating_sub(BASE_MEMORY) / MEMORY_PER_HISTORY_BYTE;
    let (mut reading, is_whole) = history::read_start(&path, limit)
        .map_err(|error| anyhow::anyhow!("{}: {error}", path.display()))?;
    // Spare capacity counts towards `ulimit -d`.
    reading.history.operations.shrink_to_fit();
    for error in reading.history.operations.iter_mut().filter_map(|it| it.error.as_mut()) {
        *error = tagged(error).into();
    }
    let mut partitions = folder.partitions().context("partitions.jsonl")?;
    let mut faults = folder.faults().context("faults.jsonl")?;
    name_records(&mut partitions, &mut faults, Spelling::Display);
    let topology = Topology::read(folder)?.without(&plan.target.applications);
    let mut settings: RecordedSettings = folder.read_json_or_default(SETTINGS).context(SETTINGS)?;
    settings.clients.extend(plan.target.config.record.of_clients(&plan.target.settings));
    if let Some(shell) = &plan.workload.shell {
        settings.clients.retain(|name, _| !shell.unused_settings.contains(name));
    }
    Ok(Recorded {
        plan,
        record: folder.record().context("run.json")?,
        reading,
        memory_shortage: (!is_whole).then_some(headroom),
        partitions,
        faults,
        process_facts: folder.process_facts().context("processes.jsonl")?,
        triggers: folder.triggers().context("triggers.jsonl")?,
        crash_points: folder.crash_points().context("crash-points.jsonl")?,
        crash_search: folder.read_json_or_default(CRASH_STATES).context(CRASH_STATES)?,
        links: folder.lines_at(&folder.links()).context("links.jsonl")?,
        topology,
        outside_files: folder.read_json_or_default(OUTSIDE_FILES).context(OUTSIDE_FILES)?,
        adjusted_options: folder
            .read_json_or_default(ADJUSTED_OPTIONS)
            .context(ADJUSTED_OPTIONS)?,
        unconfirmed_options: folder
            .read_json_or_default(UNCONFIRMED_OPTIONS)
            .context(UNCONFIRMED_OPTIONS)?,
        settings,
        purpose: match folder.path().join(PURPOSE).exists() {
            true => folder.read_json(PURPOSE).context(PURPOSE)?,
            false => Purpose::Test,
        },
    })
}
