//! The files of a run with rounds. `rounds/N/` is the directory of an ordinary run, with a clock of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufReader};
use std::time::Duration;

use flate2::Compression;
use flate2::bufread::GzEncoder;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time, Value};
use splitbrain_spec::RunSpec;
use splitbrain_workload::ledger::Entry;

use super::{COMPRESSED_HISTORY, HISTORY, PLAN, ROUND, RunFolder};

pub const ROUNDS: &str = "rounds";

/// `round.json`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct RoundRecord {
    /// From 1.
    pub number: usize,
    /// Of its clock, on that of the whole run.
    pub start: Time,
    /// Zero until it has ended.
    pub length: Duration,
    /// How long the load paused for the analysis of earlier rounds.
    pub paused: Duration,
    /// At its end. Empty on an existing cluster.
    pub nodes: BTreeMap<Name, Usage>,
    /// The keys that recovery probes wrote after the final reads.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub probed_keys: BTreeSet<Name>,
    /// `None` until it has ended, and in the runs up to 0.5.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_last: Option<bool>,
}

impl RoundRecord {
    /// Whether it ended in a release up to 0.5.0. Its limits then apply to it alone, and its recorded log sizes may
    /// include a line of the next round.
    pub fn is_legacy(&self) -> bool {
        self.is_last.is_none() && !self.length.is_zero()
    }
}

/// In bytes.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Usage {
    /// The proportional set size of its processes. `None` if they cannot be inspected.
    pub memory: Option<u64>,
    pub disk: Option<u64>,
}

/// `old-keys.json`: a round's reads of the keys of earlier rounds.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct OldKeyReads {
    pub counts: OldKeyCounts,
    /// The keys that no node returned, or that one returned with an unexpected content.
    pub suspects: Vec<OldKey>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct OldKeyCounts {
    /// In the ledgers of the rounds that had been judged.
    pub known: usize,
    pub read: usize,
    /// Those that no earlier round had read.
    pub first_reads: usize,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct OldKey {
    pub round: usize,
    pub entry: Entry,
    /// The last content that each node returned.
    pub contents: BTreeMap<Name, Value>,
    /// The last one.
    pub error: Option<String>,
}

impl OldKey {
    /// Each node with an unexpected content, and what it returned.
    pub fn contradictions(&self) -> impl Iterator<Item = (&Name, String)> {
        self.contents
            .iter()
            .filter_map(|(node, it)| Some((node, self.entry.expected.contradiction(it)?)))
    }

    /// Where replicas may differ, one node with the data is enough.
    pub fn is_lost(&self, replicas_may_differ: bool) -> bool {
        let least = if replicas_may_differ { self.contents.len().max(1) } else { 1 };
        self.contradictions().count() >= least
    }
}

impl RunFolder {
    pub fn round(&self, number: usize) -> RunFolder {
        RunFolder::at(self.path.join(ROUNDS).join(number.to_string()))
    }

    pub fn create_round(&self, number: usize, plan: &RunSpec) -> io::Result<RunFolder> {
        let round = self.round(number);
        fs::create_dir_all(round.path())?;
        round.initialise(plan)?;
        Ok(round)
    }

    /// The highest number among its rounds. Zero for a run without any.
    pub fn last_round(&self) -> usize {
        let entries = fs::read_dir(self.path.join(ROUNDS)).into_iter().flatten().flatten();
        let rounds = entries.filter(|it| it.path().join(PLAN).is_file());
        rounds.filter_map(|it| it.file_name().to_str()?.parse().ok()).max().unwrap_or(0)
    }

    /// As [`last_round`](Self::last_round), but one more if that round says that it was not the last.
    pub fn least_rounds(&self) -> usize {
        let last = self.last_round();
        let record = self.round(last).read_json::<RoundRecord>(ROUND);
        last + usize::from(record.is_ok_and(|it| it.is_last == Some(false)))
    }

    /// Writes a value per line, in one step.
    pub fn write_lines(&self, name: &str, values: &[impl Serialize]) -> io::Result<()> {
        let mut text = Vec::new();
        for value in values {
            serde_json::to_writer(&mut text, value)?;
            text.push(b'\n');
        }
        self.write(name, &text)
    }

    /// Does nothing if it is compressed already. The plain file stays until the other is complete.
    pub fn compress_history(&self) -> io::Result<()> {
        let (plain, compressed) = (self.file(HISTORY), self.file(COMPRESSED_HISTORY));
        let Ok(source) = File::open(&plain) else { return Ok(()) };
        let mut encoder =
            GzEncoder::new(BufReader::with_capacity(1 << 16, source), Compression::fast());
        let copied = io::copy(&mut encoder, &mut File::create(&compressed)?);
        fs::remove_file(if copied.is_ok() { plain } else { compressed }).and(copied.map(drop))
    }
}
