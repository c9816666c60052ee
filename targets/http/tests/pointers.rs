//! Placeholders in JSON pointers.

use super::typed::run_type;
use super::*;

fn section(url: &str, pointer: &str) -> Json {
    json!({ "types": { "counter": {
        "add": { "method": "POST", "url": format!("{url}/{{key}}"), "ok": { "present": pointer } },
        "read": {
            "method": "GET", "url": format!("{url}/{{key}}"),
            "value": { "pointer": pointer }, "missing": { "pointer": pointer, "equals": "" }
        }
    } } })
}

#[tokio::test]
async fn pointers_are_filled_in_for_each_request() {
    let requests =
        [("read", Value::Nil), ("read", Value::Nil), ("add", 1.into()), ("add", 1.into())];
    let answers = [r#"{"k":"7"}"#, r#"{"k":""}"#, r#"{"k":8}"#, r#"{"other":8}"#];
    let (replies, _) = run_type(|url| section(url, "/{key}"), "counter", &requests, &answers).await;
    assert_eq!(replies[..3], [7.into(), Value::Nil, Value::Nil].map(Reply::Ok));
    assert!(
        matches!(&replies[3], Reply::Info(why) if why.contains("does not match `ok`")),
        "{replies:?}"
    );
}

#[tokio::test]
async fn data_is_escaped_and_other_braces_are_literal() {
    for (pointer, answer) in
        [("/{key '/~'}", r#"{"k/~":7}"#), ("/up{job=db}", r#"{"up{job=db}":7}"#)]
    {
        let read = [("read", Value::Nil)];
        let (replies, _) = run_type(|url| section(url, pointer), "counter", &read, &[answer]).await;
        assert_eq!(replies, [Reply::Ok(7.into())], "{pointer}");
    }
}

#[test]
fn an_unknown_placeholder_is_rejected() {
    let mistakes = HttpDriver::new(&section("http://n1", "/{kee}"), &settings()).err().unwrap();
    assert_eq!(mistakes.len(), 3, "{mistakes:?}");
    assert!(mistakes.iter().all(|mistake| mistake.message == "unknown placeholder `{kee}`"));
}
