//! The section `table`.

use super::*;

const OK: &str = "HTTP/1.1 200 O\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
const MISSING: &str = "HTTP/1.1 404 N\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

#[tokio::test]
async fn only_a_missing_table_is_created_and_the_result_is_confirmed() {
    for (responses, methods, exists) in [
        (&[OK][..], "GET", true),
        (&[UNAVAILABLE], "GET", false),
        (&[MISSING, OK, OK, MISSING, OK], "GET PUT PUT GET GET", true),
        (&["HTTP/1.1 203 E\r\nconnection: close\r\ncontent-length: 0\r\n\r\n"], "GET", false),
        (&[MISSING; 3], "GET PUT GET", false),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let call =
            |method| json!({ "method": method, "url": format!("http://{{ip}}:{port}/registers") });
        let mut config = config(port);
        config["table"] = json!({
            "inspect": call("GET"), "missing": 404, "empty": 204, "fail": 203,
            "create": [call("PUT"), call("PUT")], "drop": call("DELETE")
        });
        let (driver, cluster) = (HttpDriver::new(&config, &settings()).unwrap(), cluster());
        let serve = async {
            let mut sent = Vec::new();
            for response in responses {
                sent.push(answer_next(&listener, response).await[..3].to_string());
            }
            sent.join(" ")
        };
        let (created, sent) =
            tokio::join!(driver.create_tables("register", &cluster, &cluster.nodes[0]), serve);
        assert_eq!((&*sent, created.is_ok()), (methods, exists));
    }
}

#[test]
fn a_name_that_the_user_wrote_is_kept() {
    let own_names = [(crate::tables::OWN_NAMES.to_string(), String::new())];
    let name = |[read, table]: [&str; 2], configured: Option<&str>, is_attached: bool| {
        let call = |name| json!({ "method": "GET", "url": format!("http://{{ip}}/{name}") });
        let (mut config, mut settings) = (config(1), settings());
        config["read"]["url"] = format!("http://{{ip}}/{read}/{{key}}").into();
        config["table"] = json!({
            "inspect": call(table), "missing": 404, "empty": 204, "create": call(table), "drop": call(table)
        });
        if let Some(name) = configured {
            config["table-name"] = name.into();
        }
        settings.extend(own_names.clone().into_iter().filter(|_| is_attached));
        HttpDriver::new(&config, &settings).ok().map(|driver| driver.tables()[0])
    };
    assert_eq!(name(["{table}"; 2], None, true), Some("splitbrain"));
    assert_eq!(name(["{table}"; 2], None, false), Some("registers"));
    assert_eq!(name(["{table}"; 2], Some("mine"), true), Some("mine"));
    assert_eq!(name(["registers"; 2], None, true), Some("registers"));
    assert_eq!(name(["registers", "{table}"], None, true), Some("registers"));
    assert_eq!(name(["registers"; 2], Some("mine"), true), None);
    assert_eq!(name(["{table}"; 2], Some("a/b"), true), None);
}

#[tokio::test]
async fn the_cleanup_deletes_every_conflicting_revision() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let (mut config, url) = (config(port), format!("http://{{ip}}:{port}/{{key}}"));
    config["cleanup"] = json!({
        "first": { "method": "GET", "url": url, "missing": 404, "take": { "tag": { "header": "ETag" } } },
        "method": "DELETE", "url": format!("{url}?{{tag}}")
    });
    let (driver, cluster) = (HttpDriver::new(&config, &settings()).unwrap(), cluster());
    let mut client = driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
    let serve = async {
        for tag in ["a", "b"] {
            let found = format!("HTTP/1.1 200 O\r\netag: {tag}\r\nconnection: close\r\n\r\n1");
            answer_next(&listener, &found).await;
            assert!(answer_next(&listener, OK).await.starts_with(&format!("DELETE /x?{tag} ")));
        }
        answer_next(&listener, MISSING).await;
    };
    let key = "x".into();
    assert_eq!(tokio::join!(client.delete(&key), serve).0, Ok(()));
}

#[tokio::test]
async fn only_an_existing_table_is_scanned() {
    for (responses, expected) in [
        (&[MISSING][..], Some(TableState::Missing)),
        (&[UNAVAILABLE], None),
        (&[OK, MISSING], None),
        (&[OK, OK], Some(TableState::Empty)),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let call = json!({ "method": "GET", "url": format!("http://{{ip}}:{port}/") });
        let mut config = config(port);
        config["table"] = json!({
            "inspect": call, "missing": 404, "scan": call, "empty": 200, "create": call, "drop": call
        });
        let (driver, cluster) = (HttpDriver::new(&config, &settings()).unwrap(), cluster());
        let serve = async {
            for response in responses {
                answer_next(&listener, response).await;
            }
        };
        let (state, ()) =
            tokio::join!(driver.table_state(&cluster, &cluster.nodes[0], "registers"), serve);
        assert_eq!(state.ok(), expected);
    }
}
