//! `not-held` in a replica read.

use splitbrain_checkers::history::NOT_HELD;

use super::*;

const MISDIRECTED: &str = "HTTP/1.1 421 Misdirected\r\ncontent-length: 0\r\n\r\n";
const NOT_FOUND: &str = "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n";

fn read(port: u16, not_held: Json) -> Json {
    let url = format!("http://{{ip}}:{port}/{{key}}");
    json!({ "method": "GET", "url": url, "missing": 404, "fail": "410-599", "not-held": not_held })
}

fn errors(config: Json) -> Vec<String> {
    let errors = HttpDriver::new(&config, &settings()).err().unwrap_or_default();
    errors.iter().map(|it| format!("{}: {}", it.path.join("."), it.message)).collect()
}

#[tokio::test]
async fn it_is_distinct_from_a_missing_key_and_from_an_error() {
    let reply = async |response| {
        let config = |port| json!({ "replica-read": read(port, json!(421)) });
        run_with(config, Function::ReplicaRead, Value::Nil, &[response]).await.0
    };
    assert_eq!(reply(MISDIRECTED).await, Reply::Fail(NOT_HELD.into()));
    assert_eq!(reply(NOT_FOUND).await, Reply::Ok(Value::Nil));
    assert!(matches!(reply(UNAVAILABLE).await, Reply::Fail(error) if error.contains("no leader")));
}

#[test]
fn it_may_not_hide_a_missing_key_or_a_value() {
    for (not_held, hidden) in [
        (json!(404), "`missing`"),
        (json!([421, "400-409"]), "`missing`"),
        (json!("200-299"), "`ok`"),
    ] {
        let errors = errors(json!({ "replica-read": read(1, not_held) }));
        assert!(matches!(&errors[..], [it] if it.contains(hidden)), "{errors:?}");
    }
    let narrower = json!({ "status": 404, "contains": "wrong shard" });
    assert_eq!(errors(json!({ "replica-read": read(1, narrower) })), [""; 0]);
}

#[test]
fn only_the_replica_reads_of_every_type_have_it() {
    let add = json!({ "method": "POST", "url": "http://{ip}/{key}/{value}" });
    let read = read(1, json!(421));
    let counter = json!({ "add": add, "read": read, "replica-read": read });
    let errors =
        errors(json!({ "read": read, "replica-read": read, "types": { "counter": counter } }));
    assert_eq!(errors.len(), 2, "{errors:?}");
    assert!(errors.iter().all(|it| it.contains("not-held")), "{errors:?}");
    assert!(
        errors[0].starts_with("read") && errors[1].starts_with("types.counter.read"),
        "{errors:?}"
    );
}
