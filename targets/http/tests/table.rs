//! The section `table`.

use super::*;

const OK: &str = "HTTP/1.1 200 O\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
const MISSING: &str = "HTTP/1.1 404 N\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

#[tokio::test]
async fn only_a_missing_table_is_created_and_the_result_is_confirmed() {
    for (responses, methods, exists) in [
        (&[OK][..], "GET", true),
        (&[UNAVAILABLE], "GET", false),
        (&[MISSING, OK, MISSING, OK], "GET PUT GET GET", true),
        (&[MISSING; 3], "GET PUT GET", false),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let call =
            |method| json!({ "method": method, "url": format!("http://{{ip}}:{port}/registers") });
        let mut config = config(port);
        config["table"] = json!({
            "inspect": call("GET"), "missing": 404, "empty": 204, "create": call("PUT"), "drop": call("DELETE")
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
