//! What a login adds to requests.

use super::*;

const SEVEN: &str = "HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n7";

/// A target whose reads have the header, with this login.
fn section(port: u16, login: Json, headers: Json) -> Json {
    let url = format!("http://{{ip}}:{port}/{{key}}");
    let mut section = json!({
        "read": { "method": "GET", "url": url, "missing": 404, "headers": headers }
    });
    section.as_object_mut().unwrap().extend(login.as_object().unwrap().clone());
    section
}

async fn sent_by(config: impl FnOnce(u16) -> Json) -> String {
    let (reply, _, sent) = run_with(config, Function::Read, Value::Nil, &[SEVEN]).await;
    assert_eq!(reply, Reply::Ok(Value::Int(7)));
    sent.concat().to_lowercase()
}

#[tokio::test]
async fn a_user_logs_in_where_a_request_does_not_do_so_itself() {
    let login = || json!({ "user": "app", "password": "hush" });
    let basic = sent_by(|port| section(port, login(), json!({}))).await;
    assert!(basic.contains("authorization: basic yxbwomh1c2g=\r\n"), "{basic}");
    let own = |port| section(port, login(), json!({ "Authorization": "Bearer {password}" }));
    let own = sent_by(own).await;
    assert!(own.contains("authorization: bearer hush\r\n") && !own.contains("basic"), "{own}");
    let token = |port| section(port, json!({ "password": "hush" }), json!({ "X-T": "{password}" }));
    assert!(sent_by(token).await.contains("x-t: hush\r\n"));
}

#[test]
fn a_password_is_not_left_unused_nor_put_where_errors_quote_it() {
    let refused = |config: Json| {
        let mistakes = HttpDriver::new(&config, &settings()).err().unwrap();
        mistakes.iter().map(Mistake::to_string).collect::<String>()
    };
    let unused = refused(section(1, json!({ "password": "hush" }), json!({})));
    assert!(unused.contains("never sent"), "{unused}");
    let signing = json!({ "user": "a", "password": "hush", "aws-sigv4": {} });
    let unsigned = refused(section(1, signing, json!({ "Authorization": "fixed" })));
    assert!(unsigned.contains("no request is signed"), "{unsigned}");
    let mut quoted = section(1, json!({ "user": "a", "password": "hush" }), json!({}));
    quoted["read"]["url"] = json!("http://{ip}/{key}?p={password}");
    let quoted = refused(quoted);
    assert!(quoted.contains("URL") && !quoted.contains("hush"), "{quoted}");
}

/// Answers of a database that gives tokens, and whose second one is another.
#[tokio::test]
async fn a_token_is_asked_for_once_and_again_when_it_has_expired() {
    const FIRST: &str = "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{\"t\":\"a\"}";
    const SECOND: &str = "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{\"t\":\"b\"}";
    const EXPIRED: &str = "HTTP/1.1 401 U\r\ncontent-length: 0\r\n\r\n";
    let with_token = |login: Json| {
        move |port: u16| {
            let mut section = section(port, login, json!({}));
            section["token"] = json!({
                "method": "POST", "url": format!("http://{{ip}}:{port}/login"),
                "body": "{user} {password}", "take": "/t", "send": { "X-T": "= {token}" }
            });
            section
        }
    };
    let login = with_token(json!({ "user": "app", "password": "hush" }));
    let answers = [FIRST, EXPIRED, SECOND, SEVEN];
    let (reply, _, sent) = run_with(login, Function::Read, Value::Nil, &answers).await;
    assert_eq!(reply, Reply::Ok(Value::Int(7)));
    assert!(sent[0].starts_with("POST /login ") && sent[0].ends_with("app hush"), "{sent:?}");
    assert!(sent[1].contains("x-t: = a\r\n") && sent[3].contains("x-t: = b\r\n"), "{sent:?}");
    assert!(!sent.concat().contains("authorization"), "{sent:?}");

    let nobody = sent_by(with_token(json!({}))).await;
    assert!(!nobody.contains("x-t") && nobody.starts_with("get /x"), "{nobody}");
    let mistakes = HttpDriver::new(&with_token(json!({ "password": "hush" }))(1), &settings());
    let mistakes = mistakes.err().unwrap();
    assert!(mistakes[0].message.contains("without `user`"), "{mistakes:?}");
}

#[tokio::test]
async fn a_signature_replaces_basic_authentication_and_requires_both_keys() {
    let login = json!({ "user": "app", "password": "hush", "aws-sigv4": { "region": "auto" } });
    let sent = sent_by(|port| section(port, login, json!({}))).await;
    assert!(sent.contains("authorization: aws4-hmac-sha256 credential=app/"), "{sent}");
    assert!(sent.contains("/auto/s3/") && !sent.contains("basic") && !sent.contains("hush"));
    let invalid = section(1, json!({ "user": "app", "aws-sigv4": { "region": "a\n" } }), json!({}));
    assert_eq!(HttpDriver::new(&invalid, &settings()).err().unwrap().len(), 2);
}
