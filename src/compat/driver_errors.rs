//! Parses the error texts of our own drivers. A released `Reply`, like a stored history, holds only text.

use splitbrain_checkers::invariants::SQL_ERROR;
use splitbrain_targets::driver::SHADOWED;

use crate::plan::SectionMistake;

/// Splits the error of a `Reply::Broken` into what the driver did and what is accepted instead.
pub(crate) fn split_accepted(error: &str) -> (&str, Option<&str>) {
    error.split_once("; accepted: ").map_or((error, None), |(did, accepted)| (did, Some(accepted)))
}

/// Whether an HTTP response matched two conditions of the target file.
pub(crate) fn is_shadowed_condition(error: &str) -> bool {
    error.starts_with(SHADOWED)
}

/// Whether the server rejected one of the workload's own statements.
pub(crate) fn is_statement_error(error: &str) -> bool {
    error.starts_with(SQL_ERROR)
}

/// For the error about an unknown field in a driver's section: the path of its map, its name, and the
/// fields that the driver reads there.
pub(crate) fn unknown_field(mistake: &SectionMistake) -> Option<(&[String], &str, Vec<&str>)> {
    let (name, path) = mistake.path.split_last()?;
    let known = mistake.accepted.split(", ").filter(|known| !known.is_empty());
    (mistake.message == format!("unknown field `{name}`")).then(|| (path, &**name, known.collect()))
}

/// The field that an error about a driver's section reports as missing.
pub(crate) fn missing_field(mistake: &SectionMistake) -> Option<&str> {
    Some(mistake.message.strip_prefix('`')?.split_once("` is missing")?.0)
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
}
