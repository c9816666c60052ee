//! The records about a run's surroundings.

use anyhow::Context as _;
use splitbrain_checkers::format::ProblemKind;
use splitbrain_checkers::history::History;
use splitbrain_checkers::verdict::Bypass;
use splitbrain_faults::NetworkRecord;
use splitbrain_store::{APPLICATION_HISTORY, LeaderSample, NETWORK, OVERLOADS, RunFolder};
use splitbrain_support::pulse::Overload;

use super::history;

/// What a run recorded of its leaders, its baseline network, its host, and containers that are not nodes.
#[derive(Default)]
pub struct Topology {
    /// That of the client at the application's address. Empty without one.
    pub(crate) application: History,
    pub(crate) bypasses: Vec<Bypass>,
    pub(crate) leaders: Vec<LeaderSample>,
    pub(crate) shard_leaders: Vec<LeaderSample>,
    pub(crate) network: Option<NetworkRecord>,
    pub(crate) overloads: Vec<Overload>,
}

impl Topology {
    pub fn read(folder: &RunFolder) -> anyhow::Result<Topology> {
        Ok(Topology {
            application: application_history(folder).context(APPLICATION_HISTORY)?,
            network: folder.read_json(NETWORK).ok(),
            overloads: folder.read_json_or_default(OVERLOADS).context(OVERLOADS)?,
            bypasses: folder.bypasses().context("bypasses.jsonl")?,
            leaders: folder.leaders().context("leaders.jsonl")?,
            shard_leaders: folder.shard_leaders().context("shard-leaders.jsonl")?,
        })
    }

    /// Drops the bypasses that consist of applications, which `report` can name after the run.
    pub fn without(mut self, applications: &[String]) -> Topology {
        // As in `shop.py (python3, process 4711)`, `container 10.0.0.9` and `deployment/shop`.
        let is_application = |recorded: &String| {
            let words = recorded.split([' ', '(', ',', '/']).filter(|it| !it.is_empty());
            let mut names = words.chain(recorded.split(" (").next());
            names.any(|name| applications.iter().any(|it| it == name))
        };
        self.bypasses.iter_mut().for_each(|it| it.containers.retain(|name| !is_application(name)));
        self.bypasses.retain(|it| !it.containers.is_empty());
        self
    }
}

fn application_history(folder: &RunFolder) -> anyhow::Result<History> {
    let path = folder.file(APPLICATION_HISTORY);
    if !path.metadata().is_ok_and(|it| it.len() > 0) {
        return Ok(History::default());
    }
    let read = history::read_start(&path, u64::MAX);
    let (reading, _) = read.map_err(|error| anyhow::anyhow!("{error}"))?;
    // A damaged line could hide an outage, or invent one.
    match reading.problems.iter().find(|it| it.kind != ProblemKind::CutOff) {
        Some(problem) => anyhow::bail!("{problem}"),
        None => Ok(reading.history),
    }
}
