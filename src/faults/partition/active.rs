//! The partitions that are in effect. The firewall blocks the union of their links.
//!
//! Each change of that union ends one record of `partitions.jsonl` and starts the next, so records never
//! overlap. A link that stays blocked is not reopened in between.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use splitbrain_checkers::partition::Partition;

use super::{Active, Cut, Nemesis, union};
use crate::support::error::HarnessFault;

/// A step in the life of one record.
pub(crate) enum Change<'a> {
    Injecting(&'a Cut),
    InEffect(&'a Active),
    Healing(&'a Cut),
    /// `true` if no other partition follows at once.
    Ended(Partition, bool),
}

pub(crate) type Observer = Box<dyn Fn(Change) -> Result<(), HarnessFault> + Send + Sync>;

/// Identifies a partition to [`ActivePartitions::remove`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket(u64);

pub(crate) struct ActivePartitions {
    nemesis: Arc<dyn Nemesis>,
    observe: Observer,
    wanted: Mutex<Wanted>,
    applied: tokio::sync::Mutex<Option<Active>>,
}

#[derive(Default)]
struct Wanted {
    last: Ticket,
    cuts: BTreeMap<Ticket, Cut>,
}

impl ActivePartitions {
    pub fn new(nemesis: Arc<dyn Nemesis>, observe: Observer) -> ActivePartitions {
        ActivePartitions { nemesis, observe, wanted: Mutex::default(), applied: Default::default() }
    }

    /// Returns once the links are blocked.
    pub async fn add(&self, cut: Cut) -> Result<Ticket, HarnessFault> {
        let ticket = {
            let mut wanted = self.wanted();
            let ticket = Ticket(wanted.last.0 + 1);
            wanted.last = ticket;
            wanted.cuts.insert(ticket, cut);
            ticket
        };
        self.apply().await.map(|()| ticket)
    }

    /// Returns once the links that no other partition blocks are open.
    pub async fn remove(&self, ticket: Ticket) -> Result<(), HarnessFault> {
        self.wanted().cuts.remove(&ticket);
        self.apply().await
    }

    async fn apply(&self) -> Result<(), HarnessFault> {
        // Partitions that start or end at the same moment make one change.
        tokio::task::yield_now().await;
        let mut applied = self.applied.lock().await;
        let cuts: Vec<Cut> = self.wanted().cuts.values().cloned().collect();
        let wanted = (!cuts.is_empty()).then(|| union(&cuts));
        if applied.as_ref().map(|active| &active.cut.links) == wanted.as_ref().map(|cut| &cut.links)
        {
            return Ok(());
        }
        if let Some(active) = &*applied {
            (self.observe)(Change::Healing(&active.cut))?;
        }
        if let Some(cut) = &wanted {
            (self.observe)(Change::Injecting(cut))?;
        }
        let (ended, next) = match (applied.take(), wanted) {
            (None, None) => (None, None),
            (None, Some(cut)) => (None, Some(self.nemesis.cut(cut).await?)),
            (Some(active), None) => (Some(self.nemesis.heal(active).await?), None),
            (Some(active), Some(cut)) => {
                let (ended, next) = self.nemesis.replace(active, cut).await?;
                (Some(ended), Some(next))
            }
        };
        *applied = next;
        if let Some(record) = ended {
            (self.observe)(Change::Ended(record, applied.is_none()))?;
        }
        applied.as_ref().map_or(Ok(()), |active| (self.observe)(Change::InEffect(active)))
    }

    fn wanted(&self) -> MutexGuard<'_, Wanted> {
        self.wanted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;
    use splitbrain_checkers::history::{Name, Time};

    use super::*;
    use crate::faults::partition::cut_links;
    use crate::faults::partition::shape::Partition as Shape;

    fn nodes() -> Vec<Name> {
        ["n1", "n2", "n3"].map(Name::from).into()
    }

    fn isolate(node: &str) -> Cut {
        cut_links(&Shape::IsolateNode(node.into()), &[], &nodes(), None).unwrap()
    }

    struct NoFirewall;

    #[async_trait]
    impl Nemesis for NoFirewall {
        async fn cut(&self, cut: Cut) -> Result<Active, HarnessFault> {
            Ok(Active { cut, commanded: Time(0), applied: Time(0) })
        }

        async fn heal(&self, active: Active) -> Result<Partition, HarnessFault> {
            Ok(active.course(&nodes(), Time(1)).partition(None, [].into_iter(), Vec::new()))
        }
    }

    /// With the name and the number of links of each record.
    fn partitions() -> (ActivePartitions, Arc<Mutex<Vec<String>>>) {
        let records = Arc::new(Mutex::new(Vec::new()));
        let kept = Arc::clone(&records);
        let observe: Observer = Box::new(move |change| {
            if let Change::Ended(record, _) = change {
                kept.lock().unwrap().push(format!("{}: {}", record.name, record.cut.len()));
            }
            Ok(())
        });
        (ActivePartitions::new(Arc::new(NoFirewall), observe), records)
    }

    #[tokio::test]
    async fn a_link_is_released_by_its_last_partition() {
        let (partitions, records) = partitions();
        let first = partitions.add(isolate("n1")).await.unwrap();
        let same = partitions.add(isolate("n1")).await.unwrap();
        partitions.remove(first).await.unwrap();
        let other = partitions.add(isolate("n2")).await.unwrap();
        partitions.remove(same).await.unwrap();
        partitions.remove(other).await.unwrap();
        let expected = ["isolate n1: 4", "isolate n1 and isolate n2: 6", "isolate n2: 4"];
        assert_eq!(*records.lock().unwrap(), expected);
    }

    #[tokio::test]
    async fn simultaneous_partitions_make_one_record() {
        let (partitions, records) = partitions();
        let (one, other) =
            tokio::try_join!(partitions.add(isolate("n1")), partitions.add(isolate("n2"))).unwrap();
        tokio::try_join!(partitions.remove(one), partitions.remove(other)).unwrap();
        assert_eq!(*records.lock().unwrap(), ["isolate n1 and isolate n2: 6"]);
    }
}
