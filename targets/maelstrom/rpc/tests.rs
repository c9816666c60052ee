use splitbrain_checkers::history::Function;

use super::*;

fn request(f: &str, value: Json) -> Request {
    Request { f: Function::from_name(f), key: "k7".into(), value: super::value(&value) }
}

fn reply(workload: Workload, f: &str, value: Json, response: Json) -> Result<Reply, String> {
    let request = request(f, value);
    workload.reply(&request, &workload.body(&request, |_| 7).unwrap(), &response)
}

fn ok(json: Json) -> Result<Reply, String> {
    Ok(Reply::Ok(value(&json)))
}

#[test]
fn only_the_definite_error_codes_are_failures() {
    let write =
        |code: Json| reply(LinKv, "write", json!(1), json!({"type": "error", "code": code}));
    for code in [1, 10, 11, 12, 14, 20, 21, 22, 30] {
        assert!(matches!(write(json!(code)), Ok(Reply::Fail(_))), "{code}");
    }
    for code in [json!(0), json!(13), json!(2), json!(999), json!(1000), json!(-1), Json::Null] {
        assert!(matches!(write(code.clone()), Ok(Reply::Info(_))), "{code}");
    }
    assert_eq!(write(json!("11")), Err("`code` must be an integer".into()));
}

#[test]
fn some_errors_are_responses() {
    let error = |code: i64| json!({"type": "error", "code": code, "text": "no"});
    assert_eq!(reply(LinKv, "read", Json::Null, error(20)), ok(Json::Null));
    for code in [20, 22] {
        assert_eq!(reply(LinKv, "cas", json!([1, 2]), error(code)), Ok(Reply::Mismatch));
    }
    let txn = json!([["r", "k7", null]]);
    assert_eq!(reply(TxnRwRegister, "txn", txn, error(30)), Ok(Reply::Mismatch));
    let failed = Reply::Fail("error 20 (key-does-not-exist): no".into());
    assert_eq!(reply(GCounter, "read", Json::Null, error(20)), Ok(failed));
}

#[test]
fn requests_have_the_fields_of_their_workload() {
    for (workload, f, value, body) in [
        (LinKv, "cas", json!([1, 2]), json!({"type": "cas", "key": 7, "from": 1, "to": 2})),
        (Broadcast, "add", json!(3), json!({"type": "broadcast", "message": 3})),
        (GSet, "add", json!(3), json!({"type": "add", "element": 3})),
        (GSet, "replica-read", Json::Null, json!({"type": "read"})),
        (PnCounter, "add", json!(-3), json!({"type": "add", "delta": -3})),
        (Kafka, "send", json!(3), json!({"type": "send", "key": "7", "msg": 3})),
        (Kafka, "poll", json!(3), json!({"type": "poll", "offsets": {"7": 3}})),
        (
            TxnRwRegister,
            "txn",
            json!([["w", "k7", 1]]),
            json!({"type": "txn", "txn": [["w", 7, 1]]}),
        ),
    ] {
        assert_eq!(workload.body(&request(f, value), |_| 7), Some(body));
    }
    assert_eq!(GSet.body(&request("remove", json!(1)), |_| 7), None);
}

#[test]
fn empty_collections_may_be_null_but_not_missing() {
    let read = |response| reply(Broadcast, "read", Json::Null, response);
    assert_eq!(read(json!({"type": "read_ok", "messages": null})), ok(json!([])));
    assert_eq!(read(json!({"type": "read_ok", "messages": [2, 1, 2]})), ok(json!([1, 2, 2])));
    assert_eq!(read(json!({"type": "read_ok", "value": []})), Err("`messages` is missing".into()));
    assert!(read(json!({"type": "add_ok", "messages": []})).is_err());
    let poll = |msgs| reply(Kafka, "poll", json!(0), json!({"type": "poll_ok", "msgs": msgs}));
    for empty in [Json::Null, json!({}), json!({"7": null}), json!({"8": [[0, 1]]})] {
        assert_eq!(poll(empty), ok(json!([])));
    }
    assert_eq!(poll(json!({"7": [[4, 1]]})), ok(json!([[4, 1]])));
    assert!(poll(json!([[4, 1]])).is_err() && poll(json!({"7": [4, 1]})).is_err());
}

#[test]
fn a_transaction_must_return_the_steps_that_it_was_sent() {
    let txn = |returned| {
        let sent = json!([["append", "k7", 2], ["r", "k7", null]]);
        reply(TxnListAppend, "txn", sent, json!({"type": "txn_ok", "txn": returned}))
    };
    let expected = json!([["append", "k7", 2], ["r", "k7", [1, 2]]]);
    assert_eq!(txn(json!([["append", 7, 2], ["r", 7, [1, 2]]])), ok(expected));
    for invalid in [
        json!([["append", 7, 2]]),
        json!([["append", 7, 3], ["r", 7, [3]]]),
        json!([["append", 7, 2], ["r", 8, [2]]]),
        json!([["append", 7, 2], ["r", 7, 2]]),
        json!([["r", 7, [2]], ["append", 7, 2]]),
    ] {
        assert!(txn(invalid.clone()).is_err(), "{invalid}");
    }
}

#[test]
fn ids_are_equal_exactly_if_their_json_values_are() {
    let id = |id: &str| {
        let body = body_of(&format!(r#"{{"body": {{"type": "generate_ok", "id": {id}}}}}"#));
        reply(UniqueIds, "generate", Json::Null, body).unwrap()
    };
    assert_eq!(id(r#"{"a": 1, "b": 2}"#), id(r#"{"b":2,"a":1}"#));
    let huge = "340282366920938463463374607431768211";
    let distinct = [
        "1".to_string(),
        r#""1""#.into(),
        "1.5".into(),
        format!("{huge}1"),
        format!("{huge}2"),
        format!("[-{huge}1]"),
        format!("[-{huge}2]"),
        format!(r#""é\"{huge}1\\""#),
    ];
    for (position, one) in distinct.iter().enumerate() {
        assert!(distinct[..position].iter().all(|other| id(other) != id(one)), "{one}");
    }
}
