//! Which node leads the queues, as the server's management plugin tells it.

use std::time::Duration;

use serde_json::Value as Json;
use splitbrain_checkers::history::Name;

use crate::driver::Cluster;
use crate::http::{chain, client_builder};
use crate::leaders::leads_most;
use crate::login::Tls;
use crate::primary::answers;

/// Where the plugin listens, and where if connections are protected.
const PORT: u16 = 15672;
const PORT_OF_TLS: u16 = 15671;
/// It collects its answer from all nodes.
const PATIENCE: Duration = Duration::from_secs(5);

/// The node that leads most queues, by what all nodes say; `None` if there are none.
///
/// # Errors
/// Why no node answered.
pub async fn most(
    cluster: &Cluster,
    tls: Option<&Tls>,
    (user, password): (String, String),
) -> Result<Option<Name>, String> {
    let client =
        client_builder(tls).timeout(PATIENCE).build().map_err(|error| error.to_string())?;
    let (scheme, port) = if tls.is_some() { ("https", PORT_OF_TLS) } else { ("http", PORT) };
    let said = answers(cluster, |node| {
        let url = format!("{scheme}://{}:{port}/api/queues", crate::loopback::url_host(node.ip));
        let request = client.get(url).basic_auth(&user, Some(&password));
        async move {
            let answer = request.send().await.and_then(reqwest::Response::error_for_status);
            let answer = answer.map_err(|error| chain(&error))?;
            answer.json::<Json>().await.map_err(|error| chain(&error))
        }
    });
    let said = said.await?;
    let queues = said.iter().filter_map(|(_, queues)| queues.as_array()).flatten();
    let leaders = queues.filter_map(leader);
    Ok(leads_most(
        leaders.filter_map(|leader| cluster.nodes.iter().find(|node| *node.name == *leader)),
    ))
}

/// The host in the name of the node that leads a queue: `n1` of `rabbit@n1`.
fn leader(queue: &Json) -> Option<&str> {
    let node = queue["leader"].as_str().or_else(|| queue["node"].as_str())?;
    Some(node.split_once('@').map_or(node, |(_, host)| host))
}
