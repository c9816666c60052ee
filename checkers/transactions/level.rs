//! Every isolation level that can be checked.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::model::Model;

/// An isolation level: a [`Model`], or a weak level with session order. [`Model`] is exhaustive, so
/// levels are added here.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Level {
    Model(Model),
    /// Read atomic, and a transaction sees the earlier transactions of its process.
    StrongSessionReadAtomic,
    /// Causal, and a transaction depends on the earlier transactions of its process.
    StrongSessionCausal,
}

use Level::{StrongSessionCausal, StrongSessionReadAtomic};

impl Level {
    /// Every level, each after all that it implies.
    pub fn all() -> impl DoubleEndedIterator<Item = Level> + Clone {
        let (weak, strong) = Model::ALL.split_at(Model::Causal as usize + 1);
        let levels = |models: &'static [Model]| models.iter().copied().map(Level::Model);
        levels(weak).chain([StrongSessionReadAtomic, StrongSessionCausal]).chain(levels(strong))
    }

    /// The name in options and workloads: `strong-session-causal`.
    pub const fn name(self) -> &'static str {
        match self {
            Level::Model(model) => model.name(),
            StrongSessionReadAtomic => "strong-session-read-atomic",
            StrongSessionCausal => "strong-session-causal",
        }
    }

    /// The level of that name.
    pub fn find(name: &str) -> Option<Level> {
        Level::all().find(|level| level.name() == name)
    }

    /// One line that says what the level guarantees.
    pub fn about(self) -> &'static str {
        use Model::*;
        let model = match self {
            Level::Model(model) => model,
            StrongSessionReadAtomic => return "read atomic with session order",
            StrongSessionCausal => return "causal with session order",
        };
        match model {
            ReadUncommitted => "no write cycles (Adya's PL-1)",
            ReadCommitted => "no aborted, intermediate or circular reads (Adya's PL-2)",
            MonotonicAtomicView => {
                "after reading one write of a transaction, reads see all of them"
            }
            ReadAtomic => "all or none of a transaction's writes are seen; ignores session order",
            Causal => "read atomic, and visibility is transitive; ignores session order",
            ParallelSnapshotIsolation => "causal, and writers of the same key see each other",
            SnapshotIsolation => "reads see a snapshot, and concurrent writers conflict",
            RepeatableRead => "Adya's PL-2.99; without predicates the same as serializable",
            Serializable => "equivalent to some serial order",
            StrongSessionSnapshotIsolation => "snapshot isolation with session order",
            StrongSessionSerializable => "serializable with session order",
            StrongSnapshotIsolation => "snapshot isolation with real-time order",
            StrictSerializable => "serializable with real-time order",
        }
    }

    /// Whether every history that satisfies this level satisfies the other.
    pub fn implies(self, other: impl Into<Level>) -> bool {
        match (self, other.into()) {
            (Level::Model(model), Level::Model(other)) => model.implies(other),
            (Level::Model(model), _) => model.implies(Model::StrongSessionSnapshotIsolation),
            (StrongSessionReadAtomic, Level::Model(other)) => Model::ReadAtomic.implies(other),
            (StrongSessionCausal, Level::Model(other)) => Model::Causal.implies(other),
            (level, other) => level == other || level == StrongSessionCausal,
        }
    }

    /// For read atomic and causal, which ignore session order: the level that adds it.
    pub fn with_sessions(self) -> Option<Level> {
        match self {
            Level::Model(Model::ReadAtomic) => Some(StrongSessionReadAtomic),
            Level::Model(Model::Causal) => Some(StrongSessionCausal),
            _ => None,
        }
    }

    pub(super) fn has_sessions(self) -> bool {
        self.implies(StrongSessionReadAtomic)
    }

    pub(super) fn has_real_time(self) -> bool {
        self.implies(Model::StrongSnapshotIsolation)
    }
}

impl From<Model> for Level {
    fn from(model: Model) -> Level {
        Level::Model(model)
    }
}

impl PartialEq<Model> for Level {
    fn eq(&self, model: &Model) -> bool {
        *self == Level::Model(*model)
    }
}

/// `strong session causal`.
impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name().replace('-', " "))
    }
}

impl Serialize for Level {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Level {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Level, D::Error> {
        let name = String::deserialize(deserializer)?;
        Level::find(&name)
            .ok_or_else(|| serde::de::Error::custom(format!("unknown isolation level `{name}`")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_round_trip_and_follow_the_levels_they_imply() {
        let all: Vec<Level> = Level::all().collect();
        assert_eq!(all.len(), Model::ALL.len() + 2);
        for (position, level) in all.iter().enumerate() {
            let json = serde_json::to_string(level).unwrap();
            assert_eq!(serde_json::from_str::<Level>(&json).unwrap(), *level);
            assert!(all[position + 1..].iter().all(|other| !level.implies(*other)), "{level}");
        }
        assert!(StrongSessionCausal.implies(StrongSessionReadAtomic));
        assert!(!Level::from(Model::Serializable).implies(StrongSessionReadAtomic));
        assert!(Level::from(Model::StrongSessionSerializable).implies(StrongSessionCausal));
    }
}
