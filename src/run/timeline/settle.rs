//! The `settle` phase: the final reads, and in a round those of earlier rounds' keys.

use std::time::Duration;

use splitbrain_checkers::history::{Kind, Value};
use splitbrain_support::error::HarnessFault;
use splitbrain_workload::final_reads::SETTLED_MARK;
use splitbrain_workload::final_reads::comparison::Compared;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Timeline, WorkloadState};
use crate::clients::final_reads::final_reads;
use crate::clients::{ClientContext, ClientGroup, NodeClients};
use crate::observe::feed::Event;
use crate::recovery::Prober;
use crate::{interrupt, stopped};

/// How much of the last healthy phase the replicas of an interrupted run are owed in addition to `settle`.
const MOST_SKIPPED: Duration = Duration::from_secs(60);

impl Timeline<'_> {
    /// Ends early when `abort` turns true. The reads until then show no divergence.
    pub(super) async fn settle(
        &self,
        workload: &WorkloadState<'_>,
        compared: Option<Compared>,
    ) -> Result<(), HarnessFault> {
        let (plan, ClientGroup { clients, shared, folder, .. }) = (&workload.plan, workload.group);
        let planned = compared.map(|it| it.left).or(plan.settle_limit()).unwrap_or_default();
        let after_interrupt = plan.agreement_deadline().filter(|_| *self.stop.borrow());
        let owed = after_interrupt.map_or(planned, |it| it.min(planned + MOST_SKIPPED));
        // No time would let two primaries agree.
        let owed = if self.has_two_primaries { Duration::ZERO } else { owed };
        let limit = if *self.stop.borrow() { owed.min(interrupt::AGREEMENT) } else { owed };
        let prober = Prober { group: workload.group, session: self.session };
        let can_read = prober.pause_for_final_reads().await;
        shared.mark("settle", Value::Nil)?;
        if shared.workload.clients == 0 || !can_read {
            return Ok(());
        }
        let reads = async {
            let began = Instant::now();
            let history = folder.history();
            tokio::select! {
                biased;
                read = final_reads(clients, shared, &history, limit) => read?,
                () = self.until_reads_stall(shared, limit) => return Ok(()),
            }
            if limit < owed && began.elapsed() >= limit {
                // The replicas had less time than they are owed, so what they lack is no violation.
                return Ok(());
            }
            let is_interrupted = *self.stop.borrow();
            if let Some(round) = self.round {
                shared.objects.track_writes();
                round.read_old_keys(plan, workload.group, planned, is_interrupted).await?;
            }
            if *self.stop.borrow() { shared.mark(SETTLED_MARK, Value::Nil) } else { Ok(()) }
        };
        // A cluster that could rest after every round would never build up a backlog. Half of the time remains
        // for replicas that catch up only without load. A store that fell behind cannot serve both load and reads.
        let load = async {
            if self.round.is_some()
                && plan.has_warm_up()
                && !self.ends_with_fault()
                && !self.controller.has_lowered_rate()
            {
                clients.iter().for_each(NodeClients::warm_up);
                sleep(planned / 2).await;
                clients.iter().for_each(NodeClients::pause);
            }
            std::future::pending().await
        };
        tokio::select! {
            biased;
            () = stopped(self.abort) => Ok(()),
            never = load => never,
            read = prober.in_new_process(reads) => read,
        }
    }

    /// Returns when the final reads have had their time in addition to `limit`, and no longer get responses.
    async fn until_reads_stall(&self, shared: &ClientContext, limit: Duration) {
        sleep(limit + self.waits.final_reads).await;
        let mut events = shared.events();
        let mut deadline = Instant::now() + self.waits.silence;
        while let Ok(Some(event)) = timeout_at(deadline, events.recv()).await {
            if matches!(event, Event::History(it) if it.kind == Kind::Ok) {
                deadline = Instant::now() + self.waits.silence;
            }
        }
    }
}
