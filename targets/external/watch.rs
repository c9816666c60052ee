//! The results that `type: watch` requires of an external driver.

use splitbrain_checkers::history::Value;
use splitbrain_checkers::watch::Response;

use crate::types::{Operation, WATCH};

/// The valid results of one operation.
#[derive(Clone, Copy)]
pub struct Shape {
    pub fits: fn(&Value) -> bool,
    /// For error messages.
    pub accepted: &'static str,
}

/// `None` for operations of other types, and for those without a result.
pub fn shape(operation: &Operation) -> Option<Shape> {
    match operation.name {
        _ if !WATCH.operations.contains(operation) => None,
        "put" | "delete" | "batch" => Some(Shape {
            fits: |result| matches!(result.as_pair(), Some((Value::Int(_), Value::List(_)))),
            accepted: r#"the revision and the deleted names: [17, ["b"]]"#,
        }),
        "watch" => Some(Shape {
            fits: |result| matches!(result, Value::Int(_)),
            accepted: "the node's current revision: 17",
        }),
        "receive" => Some(Shape {
            fits: |result| Response::parse_all(result).is_some(),
            accepted: r#"a list of ["events", [[17, "a", 3]]], ["progress", 17], ["compacted", 17] and ["closed", "reason"]"#,
        }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::driver::Reply;
    use crate::external::protocol::{Answer, Asked};

    fn reply(f: &str, value: &Json) -> Reply {
        let operation = WATCH.operations.iter().find(|it| it.name == f).unwrap();
        let line = json!({ "id": 1, "type": "ok", "value": value });
        serde_json::from_value::<Answer>(line).unwrap().reply(Asked::Typed(operation))
    }

    #[test]
    fn valid_results_pass_unchanged() {
        let responses = json!([["events", [[3, "a", 7], [3, "b", null]]], ["compacted", 9]]);
        for (f, result) in [
            ("batch", json!([3, ["b"]])),
            ("watch", json!(3)),
            ("receive", json!([])),
            ("receive", responses),
        ] {
            assert_eq!(reply(f, &result), Reply::Ok(serde_json::from_value(result).unwrap()));
        }
    }

    #[test]
    fn malformed_results_are_driver_errors() {
        for (f, result, advice) in [
            ("put", json!(3), "the deleted names"),
            ("delete", json!([3, "b"]), "the deleted names"),
            ("watch", Json::Null, "current revision"),
            ("receive", json!([[3, "a", 7]]), "events"),
            ("receive", json!([["events", [[3, "a"]]]]), "events"),
        ] {
            let reply = reply(f, &result);
            assert!(matches!(&reply, Reply::Broken(why) if why.contains(advice)), "{reply:?}");
        }
    }
}
