//! The envelope of a message: `src`, `dest` and `body`.

use serde_json::Value as Json;

use super::services;

/// A client's ID is `c` and the number `serial * NODES + position of its node`. Any bridge can therefore
/// route a response to a request that was forwarded with the client as its `src`.
const NODES: u64 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Address {
    /// By position, from 0.
    Node(usize),
    Client {
        node: usize,
        serial: u64,
    },
    Service(&'static str),
}

/// The IDs by which the programs know the nodes, in the order of the cluster.
#[derive(Debug, Clone)]
pub struct NodeIds(Vec<String>);

/// A valid message.
#[derive(Debug, PartialEq)]
pub struct Message {
    pub src: Address,
    pub dest: Address,
    /// Present if `dest` is a client.
    pub in_reply_to: Option<u64>,
    pub has_id: bool,
}

impl NodeIds {
    /// `n1` to `nN`. With `from_zero` the last is `n0`, so that all others keep their names.
    pub fn new(count: usize, from_zero: bool) -> NodeIds {
        let id = |index| format!("n{}", if from_zero { index % count } else { index });
        NodeIds((1..=count).map(id).collect())
    }

    pub fn of(&self, node: usize) -> &str {
        &self.0[node]
    }

    /// In numerical order.
    pub fn sorted(&self) -> Vec<&str> {
        let mut ids: Vec<&str> = self.0.iter().map(String::as_str).collect();
        ids.sort_by_key(|id| (id.len(), *id));
        ids
    }

    fn address(&self, id: &str) -> Option<Address> {
        if let Some(node) = self.0.iter().position(|known| known == id) {
            return Some(Address::Node(node));
        }
        if let Some(name) = services::NAMES.into_iter().find(|name| *name == id) {
            return Some(Address::Service(name));
        }
        let number: u64 = id.strip_prefix('c')?.parse().ok()?;
        let node = (number % NODES) as usize;
        (node < self.0.len()).then_some(Address::Client { node, serial: number / NODES })
    }

    /// Validates a line. The error completes the sentence "invalid output: ...".
    pub fn parse(&self, line: &str) -> Result<Message, String> {
        let message: Json = serde_json::from_str(line)
            .map_err(|_| "not JSON. Write logs to standard error".to_string())?;
        let address = |field: &str| {
            let id = message[field].as_str().ok_or(format!("`{field}` must be a string"))?;
            self.address(id).ok_or_else(|| match id {
                "n0" => "there is no node n0. Use `--set first-id=n0`".to_string(),
                _ => format!("`{field}` is not a node, a client or a service"),
            })
        };
        let src = address("src")?;
        let dest = address("dest")?;
        let body = message["body"].as_object().ok_or("`body` must be an object")?;
        let in_reply_to = body.get("in_reply_to").and_then(Json::as_u64);
        if matches!(dest, Address::Client { .. }) && in_reply_to.is_none() {
            return Err("a response to a client needs the integer `in_reply_to`".into());
        }
        Ok(Message { src, dest, in_reply_to, has_id: message.get("id").is_some() })
    }
}

pub fn client_id(node: usize, serial: u64) -> String {
    format!("c{}", serial * NODES + node as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dest(src: &str, dest: &str, body: &str) -> Result<Address, String> {
        let line = format!(r#"{{"src":"{src}","dest":"{dest}","body":{body}}}"#);
        NodeIds::new(3, false).parse(&line).map(|message| message.dest)
    }

    #[test]
    fn messages_go_to_nodes_services_and_the_clients_of_any_node() {
        assert_eq!(dest("n1", "n3", "{}"), Ok(Address::Node(2)));
        assert_eq!(dest("n1", "seq-kv", "{}"), Ok(Address::Service("seq-kv")));
        let client = client_id(2, 41);
        assert_eq!(dest(&client, "n2", "{}"), Ok(Address::Node(1)));
        let response = dest("n1", &client, r#"{"in_reply_to":1}"#);
        assert_eq!(response, Ok(Address::Client { node: 2, serial: 41 }));
    }

    #[test]
    fn invalid_lines_get_a_reason() {
        for (result, reason) in [
            (dest("", "n1", "{}"), "`src` is not a node"),
            (dest("n1", "n4", "{}"), "`dest` is not a node"),
            (dest("n1", "n0", "{}"), "first-id=n0"),
            (dest("n1", "n2", "[]"), "`body` must be an object"),
            (dest("n1", "c100", "{}"), "`in_reply_to`"),
            (dest("n1", "n2", "{"), "not JSON"),
        ] {
            assert!(result.as_ref().is_err_and(|error| error.contains(reason)), "{result:?}");
        }
        assert_eq!(NodeIds::new(1, false).parse("7").unwrap_err(), "`src` must be a string");
    }

    #[test]
    fn only_the_last_node_is_renamed_to_n0() {
        let ids = NodeIds::new(11, true);
        assert_eq!((ids.of(0), ids.of(10)), ("n1", "n0"));
        assert_eq!(ids.sorted()[..3], ["n0", "n1", "n2"]);
        assert_eq!(ids.sorted()[10], "n10");
    }
}
