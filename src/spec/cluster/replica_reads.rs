//! `read=replica`, which each vendor spells differently.

use crate::TargetSpec;

pub const READ_REPLICA: (&str, &str) = ("read", "replica");

/// The settings with which a replica serves reads without asking the leader. A target uses the first that it has.
pub const REPLICA_READS: [(&str, &str); 12] = [
    READ_REPLICA,
    ("read", "own"),
    ("read", "local"),
    ("read", "direct"),
    ("read", "serializable"),
    ("read", "best-effort"),
    ("read", "stale"),
    ("read", "none"),
    ("read", "one"),
    ("read", "eventual"),
    ("read-preference", "nearest"),
    ("mode", "majority-local-reads"),
];

impl TargetSpec {
    /// The setting that keeps every read from the replicas, as in `read=primary`. `None` without replicas.
    pub fn leader_reads(&self) -> Option<String> {
        let declared = self.replication.leader_reads.as_deref().unwrap_or_default();
        let is_of_leader = |value: &str| {
            ["primary", "leader"].contains(&value) || declared.iter().any(|it| it == value)
        };
        let mut settings = self.settings.iter();
        let (name, value) = settings
            .find(|(name, value)| name.starts_with(READ_REPLICA.0) && is_of_leader(value))?;
        (self.nodes.database().len() > 1).then(|| format!("{name}={value}"))
    }
}
