//! Warnings of the limits and checks on lost writes and stale reads.

use splitbrain_checkers::history::Function;
use splitbrain_spec::workload::expect::{Amount, Quantity};
use splitbrain_spec::{Note, Partition, RunSpec};

use super::Case;

impl Case<'_> {
    /// Nothing allows a value that no client wrote.
    pub(super) fn allows_invention(&self) -> Option<String> {
        (self.is(&[Quantity::MadeUp]) && self.limit.allows_some())
            .then(|| "cannot allow a value that no client wrote: the first one fails the run. Use `made-up=0`".into())
    }

    pub(super) fn cannot_bound_a_loss(&self) -> Option<String> {
        let (data_type, limit) = (self.plan.workload.data_type, self.limit);
        let allows_some = limit.is_upper() && limit.allows(Amount::count(1));
        let is_hidden = data_type.can_hide_loss() && !self.plan.decisions.writes_once;
        let effect = match limit.figure.quantity {
            Quantity::LossWindow => "passes only if nothing is lost",
            Quantity::Lost if data_type.properties().overwrites => {
                "counts every overwritten write as possibly lost once any is lost"
            }
            _ => return None,
        };
        (allows_some && is_hidden).then(|| {
            format!(
                "{effect}: `type: {}` can hide a part of a loss. Use `type: set`",
                data_type.name
            )
        })
    }
}

/// The weaker models and staleness require that each read has one possible writer.
pub(super) fn ambiguous_deletes(plan: &RunSpec) -> Option<Note> {
    let deletes = plan.workload.operations.get(&Function::DELETE) > Some(&0);
    let subject = plan.asks_about_lag().filter(|_| deletes)?;
    Some(Note::warning(format!(
        "`{subject}` is usually unknown with `delete`, because a read of a missing key does not show \
         which delete it saw. Remove `delete` from `operations`"
    )))
}

/// For a workload that asks how far replicas lag. An isolated leader can serve stale reads itself.
pub(super) fn reads_no_replica(plan: &RunSpec) -> Option<Note> {
    if plan.workload.faults().any(|it| it.shape() == Some(&Partition::IsolatePrimary)) {
        return None;
    }
    let (setting, subject) = (plan.target.leader_reads()?, plan.asks_about_lag()?);
    Some(Note::warning(format!(
        "`{subject}` tests no replica: with `{setting}`, every read goes to the leader. Use \
         `--set read=replica`"
    )))
}
