//! What the runs of a row with clean partitions observed, as cells of the partition table.

use serde::{Deserialize, Serialize};
use splitbrain_analysis::Summary;
use splitbrain_checkers::ladder::{Model, Standing};
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::Guarantee;
use splitbrain_spec::Behaviour;
use splitbrain_support::text;

use crate::matrix::Row;

pub const NONE: &str = "-";
pub const NOT_MEASURED: &str = "not measured";
const ZERO: &str = "none";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Observations {
    pub lost_writes: String,
    pub stale_reads: String,
    pub sides: String,
    /// Whether the row's guarantee held. `None` if it has none, or if a run did not decide it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guarantee_held: Option<bool>,
}

impl Observations {
    /// Only what follows from the definition of a verdict.
    pub fn implied_by(verdict: Option<Behaviour>) -> Observations {
        let [lost_writes, stale_reads, sides] = match verdict {
            Some(Behaviour::Kept) => [ZERO, NONE, NOT_MEASURED],
            Some(Behaviour::Broken) => [NOT_MEASURED, NONE, NOT_MEASURED],
            Some(Behaviour::Cap(Kind::CP)) => [NOT_MEASURED, ZERO, "one"],
            Some(Behaviour::Cap(Kind::CHalts)) => [NOT_MEASURED, ZERO, "none fully"],
            Some(Behaviour::Cap(Kind::AP)) => [NOT_MEASURED, NOT_MEASURED, "both"],
            Some(Behaviour::Cap(Kind::Mixed)) => [NOT_MEASURED, "some", "reads: both; writes: one"],
            Some(Behaviour::Cap(Kind::SingleCopy)) => [NOT_MEASURED, ZERO, NONE],
            _ => [NOT_MEASURED; 3],
        }
        .map(String::from);
        Observations { lost_writes, stale_reads, sides, guarantee_held: None }
    }

    /// The counts are the highest of the row's runs, and the sides are those of the run that stands for it.
    pub fn of(row: &Row, verdict: Option<Behaviour>) -> Observations {
        let implied = Observations::implied_by(verdict);
        let observed = || row.decided().filter_map(|run| row.observed.get(&run.report));
        let lost = observed().filter_map(|it| it.lost_writes).max();
        // The checker of a queue or a log can find a loss that the final reads do not count.
        let lost = lost.filter(|lost| *lost > 0 || verdict != Some(Behaviour::Broken));
        let stale = observed().filter_map(|it| it.stale_reads).max();
        let shown = row.shown().and_then(|run| row.observed.get(&run.report));
        let sides = shown.and_then(|it| it.served_reads.zip(it.served_writes));
        let sides = sides.map(|(reads, writes)| match reads == writes {
            true => reads.words().to_string(),
            false => format!("reads: {}; writes: {}", reads.words(), writes.words()),
        });
        Observations {
            lost_writes: lost.map_or(implied.lost_writes, |it| count(it, "≥ ")),
            stale_reads: stale.map_or(implied.stale_reads, |it| count(it, "")),
            sides: sides.unwrap_or(implied.sides),
            guarantee_held: row.labels.guarantee.and_then(|it| held_in_all_runs(it, row)),
        }
    }

    /// Whether acknowledged writes survived, if the cell says so.
    pub fn is_durable(&self) -> Option<bool> {
        (self.lost_writes != NOT_MEASURED).then(|| self.lost_writes == ZERO)
    }
}

fn count(count: usize, prefix: &str) -> String {
    match count {
        0 => ZERO.into(),
        _ => format!("{prefix}{}", text::thousands(count as u64)),
    }
}

/// One violation outweighs any number of other runs.
fn held_in_all_runs(guarantee: Guarantee, row: &Row) -> Option<bool> {
    let Guarantee::Model(model) = guarantee else { return None };
    let results = Vec::from_iter(row.decided().map(|run| held(model, run)));
    if results.contains(&Some(false)) {
        return Some(false);
    }
    (!results.is_empty() && !results.contains(&None)).then_some(true)
}

fn held(model: Model, run: &Summary) -> Option<bool> {
    if model == Model::Eventual {
        // The final reads decide it, as they do the check `eventual`.
        return run.replicas.as_ref()?.agree;
    }
    match run.ladder.get(&model)? {
        Standing::NotRefuted => Some(true),
        Standing::Refuted => Some(false),
        Standing::Unknown | Standing::NotExercised => None,
    }
}
