//! Operations whose first request finds what the second has to name.

use super::*;
use crate::http::client::ATTEMPTS;

/// A store that wants the revision named: a write and a compare-and-set read it first.
fn config_with_first(port: u16) -> Json {
    let url = format!("http://{{ip}}:{port}/{{key}}");
    let first = json!({
        "method": "GET", "url": url, "value": { "pointer": "/value" }, "missing": 404,
        "take": { "revision": "/_rev", "tag": { "header": "ETag" } }
    });
    json!({
        "write": {
            "first": first, "method": "PUT", "url": url, "headers": { "If-Match": "{tag}" },
            "body": { "_rev": "{revision}", "value": "{value}" }, "outdated": 409
        },
        "cas": {
            "first": first, "method": "PUT", "url": format!("{url}?rev={{revision}}&tag={{tag}}"),
            "body": "{new}", "outdated": 409
        }
    })
}

/// [`run_with`] on that store.
async fn run_with_first(
    f: Function,
    value: Value,
    answers: &[&'static str],
) -> (Reply, bool, Vec<String>) {
    run_with(config_with_first, f, value, answers).await
}

const FOUND: &str = "HTTP/1.1 200 OK\r\netag: t/1\r\nconnection: close\r\ncontent-length: 24\r\n\r\n\
                     {\"_rev\":\"1-a\",\"value\":1}";
const MISSING: &str = "HTTP/1.1 404 N\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
const CONFLICT: &str = "HTTP/1.1 409 C\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

#[tokio::test]
async fn what_a_first_request_finds_is_in_the_second() {
    let (reply, _, sent) =
        run_with_first(Function::Write, Value::Int(7), &[FOUND, EMPTY_200]).await;
    assert_eq!(reply, Reply::Ok(Value::Nil));
    assert!(sent[0].starts_with("GET /x "), "{sent:?}");
    assert!(sent[1].contains("if-match: t/1\r\n"), "{sent:?}");
    assert!(sent[1].ends_with(r#"{"_rev":"1-a","value":7}"#), "{sent:?}");

    let (reply, _, sent) = run_with_first(Function::Cas, pair(), &[FOUND, EMPTY_200]).await;
    assert_eq!(reply, Reply::Ok(Value::Nil));
    assert!(sent[1].starts_with("PUT /x?rev=1-a&tag=t%2F1 "), "{sent:?}");
}

#[tokio::test]
async fn the_first_write_of_a_key_leaves_out_what_there_is_not() {
    let answers = [MISSING, EMPTY_200];
    let (reply, _, sent) = run_with_first(Function::Write, Value::Int(7), &answers).await;
    assert_eq!(reply, Reply::Ok(Value::Nil));
    assert!(!sent[1].contains("if-match"), "{sent:?}");
    assert!(sent[1].ends_with(r#"{"value":7}"#), "{sent:?}");
}

/// A second request would hang: nobody answers it.
#[tokio::test]
async fn a_value_that_differs_is_a_mismatch_without_a_second_request() {
    let other = Value::pair(Value::Int(3), Value::Int(2));
    for (value, answer) in [(other, FOUND), (pair(), MISSING)] {
        let (reply, changed_nothing, _) = run_with_first(Function::Cas, value, &[answer]).await;
        assert_eq!((reply, changed_nothing), (Reply::Mismatch, true));
    }
}

#[tokio::test]
async fn an_operation_begins_again_when_another_client_was_faster() {
    let answers = [FOUND, CONFLICT, FOUND, EMPTY_200];
    for (f, value) in [(Function::Write, Value::Int(7)), (Function::Cas, pair())] {
        let (reply, _, sent) = run_with_first(f, value, &answers).await;
        assert_eq!(reply, Reply::Ok(Value::Nil));
        assert!(sent[2].starts_with("GET /x "), "{sent:?}");
    }
    let always = [FOUND, CONFLICT].repeat(ATTEMPTS);
    let (reply, _, _) = run_with_first(Function::Write, Value::Int(7), &always).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
}

#[tokio::test]
async fn a_transaction_that_is_aborted_begins_again() {
    let config = |port| {
        let mut config = config(port);
        config["write"]["outdated"] = json!(409);
        config["cas"]["outdated"] = json!(409);
        config
    };
    for (f, value) in [(Function::Write, Value::Int(7)), (Function::Cas, pair())] {
        let (reply, _, sent) = run_with(config, f, value, &[CONFLICT, EMPTY_200]).await;
        assert_eq!(reply, Reply::Ok(Value::Nil));
        assert_eq!(sent[0], sent[1]);
    }
}

/// Whatever becomes of the first request, nothing was changed; of the second that is not known.
#[tokio::test]
async fn only_the_second_request_can_be_indefinite() {
    let no_revision = "HTTP/1.1 200 OK\r\ncontent-length: 11\r\n\r\n{\"value\":1}";
    for (f, value) in [(Function::Write, Value::Int(7)), (Function::Cas, pair())] {
        for answer in [UNAVAILABLE, "", no_revision, EMPTY_200] {
            let (reply, changed_nothing, _) =
                run_with_first(f.clone(), value.clone(), &[answer]).await;
            assert!(matches!(reply, Reply::Fail(_)), "{f}: {answer}: {reply:?}");
            assert!(changed_nothing, "{f}: {answer}");
        }
        for answer in [UNAVAILABLE, ""] {
            let (reply, changed_nothing, _) =
                run_with_first(f.clone(), value.clone(), &[FOUND, answer]).await;
            assert!(matches!(reply, Reply::Info(_)), "{f}: {answer}: {reply:?}");
            assert!(!changed_nothing, "{f}: {answer}");
        }
    }
}

#[test]
fn mistakes_of_a_first_request_are_found() {
    let mistakes = |name: &str, change: fn(&mut Json)| {
        let mut config = config_with_first(1);
        change(&mut config[name]);
        let mistakes = HttpDriver::new(&config, &settings()).err().unwrap();
        mistakes.iter().map(Mistake::to_string).collect::<Vec<_>>().join("\n")
    };
    type Change = fn(&mut Json);
    let cases: [(&str, Change, &str); 10] = [
        ("write", |write| write["first"]["take"] = json!({}), "write.first.take: invalid value"),
        ("write", |write| write["first"]["take"] = json!({"key": "/a"}), "write.first.take.key: "),
        ("write", |write| write["first"]["take"]["tag"] = json!("_rev"), "write.first.take.tag: "),
        ("write", |write| write["first"]["taek"] = json!(1), "write.first.taek: unknown field"),
        (
            "write",
            |write| write["first"]["url"] = json!("http://{ip}/"),
            "write.first: the request",
        ),
        ("write", |write| write["first"] = json!(7), "write.first: expected a map"),
        (
            "write",
            |write| write["body"] = json!("{value}"),
            "write: the request does not contain {rev",
        ),
        (
            "write",
            |write| write["url"] = json!("http://{ip}/{key}{tag}"),
            "write: {tag} has no value",
        ),
        (
            "cas",
            |cas| cas["url"] = json!("http://{ip}/{key}{tag}"),
            "cas: the request does not contain",
        ),
        ("cas", |cas| cas["outdated"] = json!([]), "cas.outdated: an empty list never matches"),
    ];
    for (name, change, message) in cases {
        let found = mistakes(name, change);
        assert!(found.contains(message), "{message} not in {found}");
    }
}
