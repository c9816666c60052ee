//! Parses the error texts of drivers. A `Reply`, like a stored history, holds only text.

use splitbrain_checkers::response::Response;
use splitbrain_targets::driver::{CONFLICT, NOT_LEADER, SHADOWED};

/// Tags with the phrases that suggest them, by precedence. `^` is the start of the error.
const PHRASES: [(&str, &str); 8] = [
    ("timed out: ", "timed out|timeout|deadline exceeded|^deadline_exceeded"),
    (CONFLICT, "^409 |^412 |^40001|(40001)|sqlstate 40001|could not serialize|in between"),
    (CONFLICT, "conflict|^deadlock|deadlock detected|deadlock found|client was faster"),
    (
        "unavailable: ",
        "connect|reachable|no leader|no primary|nothing was sent|no response|no answer|too many|broken pipe",
    ),
    // A disk error, which must not match the `read-only` of a replica.
    ("", "read-only file system"),
    (NOT_LEADER, "not leader|not the leader|not primary|not the primary|standby"),
    (NOT_LEADER, "^301 |^302 |^307 |^308 |^421 |readonly|read-only|read only"),
    ("replication: ", "leader|primary|master|follower|replica|secondary|redirect|^moved| moved"),
];

/// Adds the tag of a [`Response`] to an error that lacks one: HTTP targets and external drivers pass on the
/// database's text, and released versions recorded it so. No other code interprets that text.
pub fn tagged(error: &str) -> String {
    if Response::tag(error).is_some() || is_shadowed_condition(error) {
        return error.into();
    }
    let text = format!("^{}", error.to_lowercase());
    let found = PHRASES.iter().find(|(_, phrases)| phrases.split('|').any(|it| text.contains(it)));
    format!("{}{error}", found.map_or("", |(tag, _)| tag))
}

/// Whether the node says that it is a follower.
pub fn is_not_leader(error: &str) -> bool {
    Response::from_tag(&tagged(error)) == Response::NotLeader
}

/// Whether a node of Redis Cluster names the owner of a key. Any node does that, not only a follower.
pub fn is_shard_redirect(error: &str) -> bool {
    Response::from_tag(error) == Response::Replication && error.to_lowercase().contains(" moved")
}

/// Whether exactly one of several nodes served a read, and each other one refused it as a follower. The items are
/// the nodes' errors.
pub fn is_leader_only<'e>(reads: impl IntoIterator<Item = Option<&'e String>>) -> bool {
    let (served, failed): (Vec<_>, Vec<_>) = reads.into_iter().partition(Option::is_none);
    served.len() == 1 && !failed.is_empty() && failed.iter().flatten().all(|it| is_not_leader(it))
}

/// Splits the error of a `Reply::Broken` into what the driver did and what is accepted instead.
pub fn split_accepted(error: &str) -> (&str, Option<&str>) {
    error.split_once("; accepted: ").map_or((error, None), |(did, accepted)| (did, Some(accepted)))
}

/// Whether an HTTP response matched two conditions of the target file.
pub fn is_shadowed_condition(error: &str) -> bool {
    error.starts_with(SHADOWED)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use splitbrain_checkers::history::{Function, Value};
    use splitbrain_targets::driver::{Cluster, Node, Reply, Request};

    use super::*;

    #[tokio::test]
    async fn the_error_of_an_external_driver_is_split() {
        let section = serde_json::json!({ "command": "read request" });
        let driver =
            splitbrain_targets::make_driver("external", &section, &BTreeMap::new()).unwrap();
        let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
        let mut cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
        cluster.surroundings.timeout = Duration::from_secs(60);
        let read = Request { f: Function::Read, key: "k".into(), value: Value::Nil };
        let reply = driver.connect(&cluster, &node).await.unwrap().request(&read).await;
        let Reply::Broken(error) = reply else { panic!("{reply:?}") };
        let (did, accepted) = split_accepted(&error);
        assert!(did.starts_with("the driver exited"), "{error}");
        assert_eq!(format!("{did}; accepted: {}", accepted.unwrap()), error);
        assert_eq!(split_accepted("no advice"), ("no advice", None));
    }

    #[test]
    fn an_error_is_tagged_once_and_its_own_tag_wins() {
        for (error, expected) in [
            ("ERROR: deadlock detected", Response::Conflict),
            ("restart transaction (SQLSTATE 40001)", Response::Conflict),
            ("412 Precondition Failed", Response::Conflict),
            ("503 the scheduler is in a deadlock", Response::Error),
            ("500 job 9400012 failed after 409 tries", Response::Error),
            ("mismatched checksum", Response::Error),
            ("Timeout while resolving a conflict", Response::Timeout),
            ("cannot connect to the standby", Response::Unavailable),
            ("307 Temporary Redirect", Response::NotLeader),
            ("500 cannot write to a read-only replica", Response::NotLeader),
            ("500 open wal: Read-only file system", Response::Error),
            ("503 the leader is n2", Response::Replication),
            ("not leader: connect to n2", Response::NotLeader),
            ("SQL error: a.sql:1: timeout", Response::DataError),
        ] {
            let once = tagged(error);
            assert_eq!(Response::from_tag(&once), expected, "{error}");
            assert!(once.ends_with(error) && tagged(&once) == once, "{once}");
        }
    }
}
