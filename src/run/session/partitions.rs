//! Records each change of the blocked links, and passes it on to the controller.

use std::sync::Arc;

use splitbrain_checkers::history::{Name, Value};

use super::mark;
use crate::faults::partition::{Change, Cut};
use crate::run::clients::ClientContext;
use crate::store::RunFolder;
use crate::support::error::HarnessFault;
use crate::support::pulse::Heart;

pub struct PartitionLog {
    folder: RunFolder,
    shared: Arc<ClientContext>,
    heart: Arc<Heart>,
    nodes: Vec<Name>,
}

impl PartitionLog {
    pub fn new(
        folder: &RunFolder,
        shared: &Arc<ClientContext>,
        heart: &Arc<Heart>,
        nodes: Vec<Name>,
    ) -> PartitionLog {
        PartitionLog {
            folder: folder.clone(),
            shared: Arc::clone(shared),
            heart: Arc::clone(heart),
            nodes,
        }
    }

    pub fn record(&self, change: Change) -> Result<(), HarnessFault> {
        let shared = &*self.shared;
        match change {
            Change::Injecting(cut) => mark(shared, "partition", history_value(cut)),
            Change::InEffect(active) => {
                let course = active.course(&self.nodes, active.applied);
                shared.tally.seen.partitioned(course.partition(
                    None,
                    std::iter::empty(),
                    Vec::new(),
                ));
                Ok(())
            }
            Change::Healing(cut) => mark(shared, "heal", Value::Text(cut.name.as_str().into())),
            Change::Ended(mut record) => {
                record.pulse = Some(self.heart.between(record.began, record.heal_commanded));
                shared.tally.seen.partitioned(record.clone());
                mark(shared, "healed", Value::Text(record.name.as_str().into()))?;
                tracing::info!(?record.proof, name = %record.name, "partition verification");
                self.folder.append_partition(&record).map_err(HarnessFault::unwritten)
            }
        }
    }
}

/// The partition's name, then every blocked link as `[from, to]`.
fn history_value(cut: &Cut) -> Value {
    let links = cut
        .links
        .iter()
        .map(|link| Value::list([Value::Text(link.from.clone()), Value::Text(link.to.clone())]));
    Value::list([Value::Text(cut.name.as_str().into()), Value::List(links.collect())])
}
