//! Hands the `settle` phase to the workload's data type.

use std::path::Path;
use std::time::Duration;

use splitbrain_analysis::input::history;
use splitbrain_checkers::history::{History, Value};
use splitbrain_support::error::HarnessFault;
use splitbrain_workload::final_reads::Settle;

use super::{ClientContext, NodeClients, settle_clients};
use crate::observe::record::Entry;

/// Sends and records the final reads, for `limit` at most. `history` is the file of the history, which must
/// be flushed.
///
/// # Errors
/// If the history cannot be read.
pub async fn final_reads(
    clients: &[NodeClients],
    shared: &ClientContext,
    history: &Path,
    limit: Duration,
) -> Result<(), HarnessFault> {
    let data_type = shared.workload.data_type;
    let settle = Settle {
        data_type,
        nodes: &settle_clients(clients, |it| it.runs_workload),
        replicas: &settle_clients(clients, |it| it.reads_replica),
        objects: &shared.objects,
        seed: shared.seed,
        limit,
        patience: shared.workload.patience(),
        mark: &|f| {
            shared
                .recorder
                .record(Entry::nemesis(f, Value::Nil))
                .map(drop)
                .map_err(HarnessFault::unwritten)
        },
        history: Box::pin(recorded(history)),
    };
    data_type.final_reads(settle).await
}

async fn recorded(history: &Path) -> Result<History, HarnessFault> {
    let path = history.to_path_buf();
    let read = move || history::read(&path).map_err(|error| error.to_string());
    let reading = tokio::task::spawn_blocking(read).await.map_err(|error| error.to_string());
    Ok(reading.and_then(|reading| reading).map_err(HarnessFault::History)?.history)
}
