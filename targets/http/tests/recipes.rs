//! What recipes send over HTTP and make of the answers, where no test can have the server: against
//! answers as its documentation has them.

use std::convert::Infallible;

use super::*;

const MISSING: &str = "HTTP/1.1 404 N\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
const DONE: &str = "HTTP/1.1 200 O\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

/// Operations on the key `x` at a node that gives these answers, one after the other: the replies,
/// and what was sent.
async fn run_recipe(
    target: &str,
    requests: &[(Function, Value)],
    answers: &[&str],
) -> (Vec<Reply>, Vec<String>) {
    let recipe = crate::target(target).unwrap().recipe;
    let recipe: Json = serde_yaml::from_str(recipe).unwrap();
    let name = recipe["driver"].as_str().unwrap();
    let driver = crate::make_driver(name, &recipe[name], &BTreeMap::new()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut cluster = cluster();
    cluster.nodes[0].port = Some(listener.local_addr().unwrap().port());
    let mut client = driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
    let ask = async {
        let mut replies = Vec::new();
        for (f, value) in requests {
            let request = Request { f: f.clone(), key: "x".into(), value: value.clone() };
            replies.push(client.request(&request).await);
        }
        replies
    };
    let mut sent = Vec::new();
    let serve = async {
        for answer in answers {
            sent.push(answer_next(&listener, answer).await);
        }
        std::future::pending::<Infallible>().await
    };
    let replies = tokio::select! { replies = ask => replies, never = serve => match never {} };
    (replies, sent)
}

#[tokio::test]
async fn riak_is_told_the_vector_clock_that_it_gave() {
    let there = "HTTP/1.1 200 OK\r\nx-riak-vclock: a85hYGBg\r\nconnection: close\r\n\
                 content-length: 1\r\n\r\n6";
    let siblings = "HTTP/1.1 300 Multiple Choices\r\nx-riak-vclock: a85hYGBg\r\n\
                    connection: close\r\ncontent-length: 19\r\n\r\nSiblings:\n16vic\n4v\n";
    let stored = "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
    for (found, sends_clock) in [(there, true), (siblings, true), (MISSING, false)] {
        let write = (Function::Write, Value::Int(7));
        let (replies, sent) = run_recipe("riak", &[write], &[found, stored]).await;
        assert_eq!(replies, [Reply::Ok(Value::Nil)]);
        assert!(sent[1].starts_with("PUT /buckets/splitbrain/keys/x "), "{sent:?}");
        assert!(sent[1].ends_with("\r\n\r\n7"), "{sent:?}");
        assert_eq!(sent[1].contains("x-riak-vclock: a85hYGBg\r\n"), sends_clock, "{sent:?}");
    }
}

/// Its gateway answers 404 for a key that is not there, and for some reads that failed.
#[tokio::test]
async fn a_read_of_hbase_that_finds_no_key_has_failed() {
    let nothing = "HTTP/1.1 200 O\r\nconnection: close\r\ncontent-length: 11\r\n\r\nnothing yet";
    let value = "HTTP/1.1 200 O\r\nconnection: close\r\ncontent-length: 1\r\n\r\n7";
    let reads = [(); 3].map(|()| (Function::Read, Value::Nil));
    let (replies, sent) = run_recipe("hbase", &reads, &[DONE, nothing, MISSING, value]).await;
    assert!(sent[0].starts_with("PUT /registers/x?check=put "), "{sent:?}");
    assert_eq!(replies[0], Reply::Ok(Value::Nil));
    assert!(matches!(replies[1], Reply::Fail(_)), "{replies:?}");
    assert_eq!(replies[2], Reply::Ok(Value::Int(7)));
}

#[tokio::test]
async fn voldemort_is_asked_at_the_port_of_its_node() {
    let (replies, sent) =
        run_recipe("voldemort", &[(Function::Read, Value::Nil)], &[MISSING]).await;
    assert_eq!(replies, [Reply::Ok(Value::Nil)]);
    assert!(sent[0].starts_with("GET /splitbrain/eA== "), "{sent:?}");
}
