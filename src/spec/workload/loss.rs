//! How many [write-once keys](splitbrain_workload::write_once) a run has, which show lost writes.

use splitbrain_workload::write_once::Share;

use crate::{Check, RunSpec};

impl RunSpec {
    /// Makes the run collect the evidence for every check that it has, listed or not.
    pub fn cover_whole_run(&mut self) {
        self.decisions.covers_whole_run = true;
        self.decisions.tracks_loss =
            self.judged_checks().contains(&Check::Durable) || self.workload.limits_loss();
    }

    /// Leaves out the canaries and most write-once keys, for a run that only measures.
    pub fn omit_evidence(&mut self) {
        (self.decisions.covers_whole_run, self.decisions.tracks_loss) = (false, false);
    }

    /// `None` if the run has no write-once keys. One that checks no loss has a few, so that it can still report an
    /// erased store. Canaries need some too, which stay unread until the final reads.
    pub fn write_once_share(&self) -> Option<Share> {
        let workload = &self.workload;
        let are_cheap = workload.data_type.properties().overwrites
            && workload.shell.is_none()
            && !self.is_emulated();
        if self.decisions.writes_once {
            Some(Share::All)
        } else if !workload.data_type.can_hide_loss() || self.may_have_one_object() {
            self.has_canaries().then_some(Share::Sparse)
        } else if !are_cheap || !self.decisions.tracks_loss {
            Some(Share::Sparse)
        } else if workload.limits_loss() {
            Some(Share::Dense)
        } else {
            Some(Share::Usual)
        }
    }

    /// The loss that a check of loss does not rule out, because the store has no room for write-once keys.
    pub fn hidden_loss(&self) -> Option<&'static str> {
        let can_hide = self.workload.data_type.can_hide_loss() && self.write_once_share().is_none();
        (self.decisions.tracks_loss && can_hide)
            .then_some("a loss that later writes hide, because the store has a single object")
    }
}
