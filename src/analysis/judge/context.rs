//! The input of the checks: a recorded run, and the measurements that several checks and the verdict share.

use std::sync::OnceLock;

use anyhow::Context as _;
use splitbrain_checkers::availability::Availability;
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::History;
use splitbrain_checkers::limits::Limits;
use splitbrain_store::client::ClientRecord;
use splitbrain_store::exits::Exits;
use splitbrain_store::node_logs::Logs;
use splitbrain_store::recovery::Recovery;
use splitbrain_store::rounds::{OldKeyReads, RoundRecord};
use splitbrain_store::{CLIENT, OLD_KEYS, ROUND, RunFolder};

use super::cap;
use super::checks::command::CommandRun;
use super::checks::durable::Durability;
use super::checks::{CheckDef, Role, available};
use super::evidence::Gaps;
use crate::cluster::ClusterHistory;
use crate::input::recorded::Recorded;
use crate::measure::cluster_health::ClusterOutcome;
use crate::measure::replicas::{Replicas, Timeline};
use crate::measure::{recovery, replicas};

/// How many steps the check of a key may take. Our workloads write unique values, which takes no
/// search.
pub(crate) const CHECK_STEPS: u64 = 1_000_000;

/// What a run recorded about its servers, the client under test and the user's command.
pub struct Processes {
    pub exits: Exits,
    pub logs: Logs,
    /// `None` if everything recovered.
    pub recovery: Result<Option<Recovery>, recovery::Incomplete>,
    pub command: Option<CommandRun>,
    /// `None` without `code`, or if the file is unreadable.
    pub client: Option<ClientRecord>,
    pub cluster: Option<ClusterOutcome>,
    /// `None` unless this is a round that has to read the keys of earlier ones.
    pub old_keys: Option<std::io::Result<OldKeyReads>>,
}

impl Processes {
    pub(crate) fn read(folder: &RunFolder, recorded: &Recorded) -> anyhow::Result<Processes> {
        let round: RoundRecord = folder.read_json_or_default(ROUND).context(ROUND)?;
        let has_old_keys = round.number > 1 && recorded.plan.why_no_old_keys().is_none();
        let mut exits = match &recorded.process_facts[..] {
            [] => folder.exits().context("exits.json")?,
            facts => splitbrain_store::exit_rules::judge(facts),
        };
        exits.excuses.extend(recorded.crash_search.iter().flat_map(|it| it.refusals.clone()));
        Ok(Processes {
            old_keys: has_old_keys.then(|| folder.read_json(OLD_KEYS)),
            exits,
            logs: folder.logs().context("log-times.jsonl")?,
            recovery: match recorded.has_facts() {
                true => recovery::replay(folder),
                false => Ok(folder.recovery().context("recovery.json")?),
            },
            command: CommandRun::read(folder, recorded)?,
            client: folder.read_json(CLIENT).ok(),
            cluster: ClusterOutcome::read(folder, &recorded.plan.target.survey),
        })
    }
}

/// Everything that a check may read. Its findings do not reflect the [`Gaps`] yet.
pub struct Context<'r> {
    pub recorded: &'r Recorded,
    pub processes: &'r Processes,
    pub cluster: ClusterHistory,
    pub options: Options<'static>,
    pub(crate) gaps: Gaps,
    /// `None` if no check needs it, or if the data type has no replica reads.
    pub(crate) replicas: Option<(Convergence, Finding)>,
    pub(crate) assessment: Option<Replicas>,
    pub(crate) durability: OnceLock<Durability>,
    pub(crate) availability: (Availability, Finding),
    pub(crate) prefix: Option<cap::Prefix>,
}

impl<'r> Context<'r> {
    pub(crate) fn new(
        recorded: &'r Recorded,
        processes: &'r Processes,
        checks: &[&CheckDef],
    ) -> Context<'r> {
        let Recorded { plan, reading, faults, .. } = recorded;
        let cluster = ClusterHistory::of(recorded);
        let limits = Limits { steps: CHECK_STEPS, ..Limits::default() };
        let needs_replicas =
            checks.iter().any(|def| matches!(def.role, Role::Convergence | Role::Durability));
        let compare = || replicas::compare(plan, &reading.history);
        let mut replicas = (needs_replicas && !reading.has_gaps()).then(compare).flatten();
        let timeline =
            Timeline { windows: &cluster.windows, faults, leaders: cluster.all_claims() };
        let assessment = replicas
            .as_mut()
            .map(|it| Replicas::of(plan, &reading.history, &timeline, &processes.exits, it));
        let availability = available::measure(recorded, &cluster.windows);
        Context {
            recorded,
            processes,
            options: Options { limits, ..Options::default() },
            gaps: Gaps::of(recorded, checks),
            replicas,
            assessment,
            durability: OnceLock::new(),
            prefix: cap::Prefix::of(recorded, &cluster.windows, &availability.0),
            availability,
            cluster,
        }
    }

    pub fn history(&self) -> &'r History {
        &self.recorded.reading.history
    }
}
