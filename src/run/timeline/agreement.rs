//! Delays the next fault until the replicas agree on the keys that were written in the last one, which it could
//! otherwise repair. The clients keep running, and the analysis judges the recorded reads.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use super::{Purpose, Stretch, Timeline};
use crate::run::clients::settle_clients;
use crate::run::controller::Controller;
use crate::support::error::HarnessFault;
use crate::workload::final_reads::comparison::agree_under_load;
use crate::workload::final_reads::replicas::Replicas;

/// A shorter wait does not show in the progress line.
const SILENT: Duration = Duration::from_secs(1);

impl Timeline<'_> {
    /// Call at the end of a healthy phase that follows a fault. A hunt's run pauses its clients and compares all
    /// keys instead.
    pub(super) async fn await_agreement(&mut self) -> Result<(), HarnessFault> {
        let precedes_fault = self.phases.get(self.phase + 1).is_some_and(|it| it.is_fault());
        let Some(most) = self.agreement_wait.filter(|_| precedes_fault) else { return Ok(()) };
        let session = self.session;
        let objects = &session.shared.objects;
        let stages = objects.canaries().map(|it| it.keys_to_compare()).unwrap_or_default();
        let is_untouched = |key: &Name| objects.canaries().is_some_and(|it| it.is_untouched(key));
        let nodes = settle_clients(&session.clients, |it| it.reads_replica);
        let replicas = Replicas { nodes: &nodes, data_type: session.shared.workload.data_type };
        let agreement = async {
            for keys in stages {
                agree_under_load(&replicas, keys, &is_untouched).await;
            }
        };
        let (began, planned) = (Instant::now(), self.total);
        let stretch = Stretch { purpose: Purpose::Healthy, least: SILENT.min(most), most };
        let awaited = |_: &mut Controller| Some("waiting for the replicas to agree");
        tokio::select! {
            () = agreement => {}
            expired = self.wait(stretch, awaited) => {
                expired?;
                // One missed deadline fails the run, so the later faults need not wait.
                self.agreement_wait = None;
            }
        }
        (self.total, self.awaited) = (planned + began.elapsed(), None);
        if let Some(mut canaries) = objects.canaries() {
            canaries.compared();
        }
        Ok(())
    }
}
