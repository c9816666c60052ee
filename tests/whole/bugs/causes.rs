//! The patterns that are true of each seeded bug, derived from its source and its command.

/// The patterns that its story must name, and those that it may name too. Any other is wrong.
fn causes(bug: &str, mode: &str) -> (&'static [&'static str], &'static [&'static str]) {
    match (bug, mode) {
        ("acknowledge-before-commit", "majority") => (&["rollback"], &["split-brain"]),
        ("acknowledge-before-fsync", _) => (&["unsynced-data"], &[]),
        ("never-steps-down", _) => (&["divergence"], &["split-brain", "rollback"]),
        ("read-from-deposed-leader" | "wall-clock-lease", _) => (&["deposed-leader-read"], &[]),
        ("timer-lease", _) => (&[], &["deposed-leader-read"]),
        ("read-before-catch-up", _) => (&[], &["lagging-replica"]),
        ("removed-member-votes", _) => (&[], &["rollback", "divergence"]),
        ("lose-write-on-failover", _) => (&["divergence"], &["rollback"]),
        ("forget-on-restart" | "purge-tombstones", _) => (&[], &["divergence"]),
        ("skip-replication-to-last", _) => (&["divergence"], &["no-fault-needed"]),
        ("apply-twice" | "drop-hint" | "join-without-history" | "snapshot-ahead-of-data", _) => {
            (&["divergence"], &[])
        }
        ("cas-ignores-expected" | "stale-cache", _) => (&["no-fault-needed"], &[]),
        ("dirty-read" | "forget-session" | "ignore-dependencies" | "no-write-back", _) => {
            (&[], &["lagging-replica", "no-fault-needed"])
        }
        (
            "commit-without-all-votes"
            | "early-progress"
            | "greater-count-wins"
            | "keep-one-sibling"
            | "no-locks"
            | "overlap-batches"
            | "sort-events-by-key"
            | "split-revision",
            _,
        )
        | ("acknowledge-before-commit", "primary-sync") => (&[], &["no-fault-needed"]),
        _ => (&[], &[]),
    }
}

/// Whether these patterns are right for the bug.
pub fn are_right(bug: &str, mode: &str, patterns: &[&str]) -> bool {
    let (required, allowed) = causes(bug, mode);
    required.iter().all(|it| patterns.contains(it))
        && patterns.iter().all(|it| required.contains(it) || allowed.contains(it))
}
