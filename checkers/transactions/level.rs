//! The isolation levels, and which of them imply which.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An isolation level. The [module](super) lists the anomalies that each one forbids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Level {
    ReadUncommitted,
    ReadCommitted,
    MonotonicAtomicView,
    ReadAtomic,
    Causal,
    /// Read atomic, and a transaction sees the earlier transactions of its process.
    StrongSessionReadAtomic,
    /// Causal, and a transaction depends on the earlier transactions of its process.
    StrongSessionCausal,
    ParallelSnapshotIsolation,
    SnapshotIsolation,
    RepeatableRead,
    Serializable,
    StrongSessionSnapshotIsolation,
    StrongSessionSerializable,
    StrongSnapshotIsolation,
    StrictSerializable,
}

use Level::*;

impl Level {
    /// Every level, each after all that it implies.
    pub const ALL: [Level; 15] = [
        ReadUncommitted,
        ReadCommitted,
        MonotonicAtomicView,
        ReadAtomic,
        Causal,
        StrongSessionReadAtomic,
        StrongSessionCausal,
        ParallelSnapshotIsolation,
        SnapshotIsolation,
        RepeatableRead,
        Serializable,
        StrongSessionSnapshotIsolation,
        StrongSessionSerializable,
        StrongSnapshotIsolation,
        StrictSerializable,
    ];

    /// Iterates over [`Level::ALL`].
    pub fn all() -> impl DoubleEndedIterator<Item = Level> + Clone {
        Level::ALL.into_iter()
    }

    /// The name in options and workloads: `snapshot-isolation`.
    pub const fn name(self) -> &'static str {
        match self {
            ReadUncommitted => "read-uncommitted",
            ReadCommitted => "read-committed",
            MonotonicAtomicView => "monotonic-atomic-view",
            ReadAtomic => "read-atomic",
            Causal => "causal",
            StrongSessionReadAtomic => "strong-session-read-atomic",
            StrongSessionCausal => "strong-session-causal",
            ParallelSnapshotIsolation => "parallel-snapshot-isolation",
            SnapshotIsolation => "snapshot-isolation",
            RepeatableRead => "repeatable-read",
            Serializable => "serializable",
            StrongSessionSnapshotIsolation => "strong-session-snapshot-isolation",
            StrongSessionSerializable => "strong-session-serializable",
            StrongSnapshotIsolation => "strong-snapshot-isolation",
            StrictSerializable => "strict-serializable",
        }
    }

    /// The level of that name.
    pub fn find(name: &str) -> Option<Level> {
        Level::all().find(|level| level.name() == name)
    }

    /// One line that says what the level guarantees.
    pub fn about(self) -> &'static str {
        match self {
            ReadUncommitted => "no write cycles (Adya's PL-1)",
            ReadCommitted => "no aborted, intermediate or circular reads (Adya's PL-2)",
            MonotonicAtomicView => {
                "after reading one write of a transaction, reads see all of them"
            }
            ReadAtomic => "all or none of a transaction's writes are seen; ignores session order",
            Causal => "read atomic, and visibility is transitive; ignores session order",
            StrongSessionReadAtomic => "read atomic with session order",
            StrongSessionCausal => "causal with session order",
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

    /// The next weaker levels.
    pub fn weaker(self) -> &'static [Level] {
        match self {
            ReadUncommitted => &[],
            ReadCommitted => &[ReadUncommitted],
            MonotonicAtomicView => &[ReadCommitted],
            ReadAtomic => &[MonotonicAtomicView],
            Causal => &[ReadAtomic],
            StrongSessionReadAtomic => &[ReadAtomic],
            StrongSessionCausal => &[Causal, StrongSessionReadAtomic],
            ParallelSnapshotIsolation => &[Causal],
            SnapshotIsolation => &[ParallelSnapshotIsolation],
            RepeatableRead => &[MonotonicAtomicView],
            Serializable => &[SnapshotIsolation, RepeatableRead],
            StrongSessionSnapshotIsolation => &[SnapshotIsolation, StrongSessionCausal],
            StrongSessionSerializable => &[Serializable, StrongSessionSnapshotIsolation],
            StrongSnapshotIsolation => &[StrongSessionSnapshotIsolation],
            StrictSerializable => &[StrongSessionSerializable, StrongSnapshotIsolation],
        }
    }

    /// Whether every history that satisfies this level satisfies the other.
    pub fn implies(self, other: Level) -> bool {
        self == other || self.weaker().iter().any(|weaker| weaker.implies(other))
    }

    /// For read atomic and causal, which ignore session order: the level that adds it.
    pub fn with_sessions(self) -> Option<Level> {
        match self {
            ReadAtomic => Some(StrongSessionReadAtomic),
            Causal => Some(StrongSessionCausal),
            _ => None,
        }
    }

    pub(super) fn has_sessions(self) -> bool {
        self.implies(StrongSessionReadAtomic)
    }

    pub(super) fn has_real_time(self) -> bool {
        self.implies(StrongSnapshotIsolation)
    }
}

/// `strong session causal`.
impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name().replace('-', " "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_are_stored_by_name_and_follow_the_levels_they_imply() {
        for (position, level) in Level::all().enumerate() {
            assert_eq!(level as usize, position);
            assert_eq!(Level::find(level.name()), Some(level));
            let json = serde_json::to_string(&level).unwrap();
            assert_eq!(json, format!("\"{}\"", level.name()));
            assert_eq!(serde_json::from_str::<Level>(&json).unwrap(), level);
            assert!(Level::all().skip(position + 1).all(|other| !level.implies(other)), "{level}");
            assert!(level.implies(ReadUncommitted) && StrictSerializable.implies(level));
        }
        assert!(!SnapshotIsolation.implies(RepeatableRead));
        assert_eq!(StrongSessionSerializable.to_string(), "strong session serializable");
    }

    #[test]
    fn only_the_strong_levels_have_session_order() {
        for level in Level::all() {
            assert_eq!(level.has_sessions(), level.name().starts_with("str"), "{level}");
        }
        assert!(StrongSessionSnapshotIsolation.implies(StrongSessionCausal));
        assert!(!StrongSessionReadAtomic.implies(Causal));
    }
}
