//! Delays the next fault until the replicas agree on the keys that were written in the last one, which it could
//! otherwise repair. The clients keep running, and the analysis judges the recorded reads.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use super::{Purpose, Stretch, Timeline};
use crate::run::clients::settle_clients;
use crate::spec::RunSpec;
use crate::support::error::HarnessFault;
use crate::workload::final_reads::comparison::{agree_under_load, await_responses};
use crate::workload::final_reads::replicas::Replicas;

/// A shorter wait does not show in the progress line.
const SILENT: Duration = Duration::from_secs(1);

impl Timeline<'_> {
    /// Call at the end of a healthy phase that follows a fault. A hunt's run pauses its clients and compares all
    /// keys instead.
    pub(super) async fn await_agreement(&mut self) -> Result<(), HarnessFault> {
        let precedes_fault = self.phases.get(self.phase + 1).is_some_and(|it| it.is_fault());
        let diverging = self.whole.map(RunSpec::diverging_faults).unwrap_or_default();
        let mut played = self.phases[..self.phase].iter().flat_map(|phase| phase.faults());
        let is_due = precedes_fault && !played.any(|fault| diverging.contains(&fault.fault));
        let Some(most) = self.agreement_wait.filter(|_| is_due) else { return Ok(()) };
        let session = self.session;
        let objects = &session.shared.objects;
        let stages = objects.canaries().map(|it| it.keys_to_compare()).unwrap_or_default();
        let is_untouched = |key: &Name| objects.canaries().is_some_and(|it| it.is_untouched(key));
        let nodes = settle_clients(&session.clients, |it| it.reads_replica);
        let replicas = Replicas { nodes: &nodes, data_type: session.shared.workload.data_type };
        // The deadline counts from the last node's first response, which a restart can delay.
        if let Some(key) = stages.iter().flatten().next().filter(|_| self.awaits_replicas) {
            let prober = self.prober;
            let (limit, responses) = (prober.snapshot().deadline, await_responses(&replicas, key));
            let awaited = || prober.given_up().is_none().then_some("waiting for a replica");
            // A node that stays down delays only one fault.
            self.awaits_replicas = self.prolong_until(responses, limit, awaited).await?;
        }
        let agreement = async {
            for keys in stages {
                agree_under_load(&replicas, keys, &is_untouched).await;
            }
        };
        let awaited = || Some("waiting for the replicas to agree");
        if !self.prolong_until(agreement, most, awaited).await? {
            // One missed deadline fails the run, so the later faults need not wait.
            self.agreement_wait = None;
        }
        if let Some(mut canaries) = objects.canaries() {
            canaries.compared();
        }
        Ok(())
    }

    /// False if `most` passes first, or if nothing is `awaited` any more.
    async fn prolong_until(
        &mut self,
        event: impl Future<Output = ()>,
        most: Duration,
        awaited: impl Fn() -> Option<&'static str>,
    ) -> Result<bool, HarnessFault> {
        let (began, planned) = (Instant::now(), self.total);
        let stretch = Stretch { purpose: Purpose::Healthy, least: SILENT.min(most), most };
        let has_happened = tokio::select! {
            () = event => true,
            expired = self.wait(stretch, |_| awaited()) => expired.map(|()| false)?,
        };
        (self.total, self.awaited) = (planned + began.elapsed(), None);
        Ok(has_happened)
    }
}
