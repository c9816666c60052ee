//! `read=replica`, which each vendor spells differently.

use super::TargetSpec;

pub(crate) const READ_REPLICA: (&str, &str) = ("read", "replica");

/// The settings with which a replica serves reads without asking the leader. A target uses the first that it has.
pub(crate) const REPLICA_READS: [(&str, &str); 12] = [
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
    /// The setting that sends every read to the leader, as in `read=primary`.
    pub fn leader_reads(&self) -> Option<String> {
        let mut settings = self.settings.iter();
        let (name, value) = settings.find(|(name, value)| {
            name.starts_with(READ_REPLICA.0) && ["primary", "leader"].contains(&value.as_str())
        })?;
        Some(format!("{name}={value}"))
    }
}
