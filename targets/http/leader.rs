//! Stores that write at one node only. Another one answers that it does not lead, and the same request
//! is sent again to the node that does.
//!
//! What a client beside a node can do is what that node's side of a cut can do. So every operation
//! begins at the client's own node, and goes on only to nodes that no cut separates from it.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hyper::header::LOCATION;
use serde_json::{Value as Json, json};
use splitbrain_checkers::history::Name;

use super::candidates::Candidates;
use super::condition::{self, Answer, Condition, Unsaid};
use super::first::Place;
use super::pool::locked;
use super::template::Scope;
use crate::driver::{Cluster, Node};
use crate::loopback;
use crate::section::Mistake;

/// Nodes that one request is sent to. More are asked only while leadership moves.
pub const NODES_MAX: usize = 5;
/// Pause before somebody is asked again who leads.
pub const PAUSE: Duration = Duration::from_millis(50);

const ACCEPTED: &str = "{ redirect: 307 }, { status: 421, address: /leader }, { status: 421, address: \
                        { header: X-Leader } }, { contains: not leader, ask: primary } or { ..., ask: all }";

/// The compiled `leader` section.
#[derive(Debug)]
pub struct Leader {
    refusals: Vec<Condition>,
    pub way: Way,
    /// By the clients' node, because each side of a partition has its own view.
    candidates: Mutex<HashMap<Name, Arc<Candidates>>>,
}

/// How the node that leads is found.
#[derive(Debug, Clone)]
pub enum Way {
    /// The refusal says where it is.
    Named(Place),
    /// The section `primary` tells.
    Primary,
    /// One after the other is tried.
    All,
}

impl Leader {
    pub fn read(
        json: &Json,
        path: &[String],
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Leader> {
        let refuse = |message: &str| Mistake {
            path: path.to_vec(),
            message: message.to_string(),
            accepted: ACCEPTED.to_string(),
        };
        let Some(map) = json.as_object() else {
            mistakes.push(refuse("`leader` must be a map that describes a follower's response and how to find the leader"));
            return None;
        };
        let mut condition = map.clone();
        let [redirect, address, ask] =
            ["redirect", "address", "ask"].map(|field| condition.remove(field));
        let way = match (redirect, address, ask.as_ref().and_then(Json::as_str)) {
            (Some(status), None, None) if ask.is_none() => {
                condition.insert("status".to_string(), status);
                Some(Way::Named(Place::Header(LOCATION)))
            }
            (None, Some(place), None) if ask.is_none() => {
                let path = [path, &["address".to_string()]].concat();
                Place::read(&place, path, scope, mistakes).map(Way::Named)
            }
            (None, None, Some("primary")) => Some(Way::Primary),
            (None, None, Some("all")) => Some(Way::All),
            _ => {
                mistakes
                    .push(refuse("`leader` needs exactly one of `redirect`, `address` and `ask`"));
                None
            }
        };
        if condition.is_empty() {
            mistakes.push(refuse("`leader` needs a condition that matches a follower's response"));
            return None;
        }
        let refusals = condition::read(&json!(condition), path, Unsaid::AnyStatus, scope, mistakes);
        way.map(|way| Leader { refusals, way, candidates: Mutex::default() })
    }

    pub fn candidates_of(&self, own: &Name) -> Arc<Candidates> {
        locked(&self.candidates).entry(own.clone()).or_default().clone()
    }

    /// Whether a node says that another one leads, and that it has done nothing.
    pub fn is_refusal(&self, answer: &Answer) -> bool {
        self.refusals.iter().any(|refusal| refusal.holds(answer))
    }
}

/// The node that a refusal names: by a URL, a name or an address, with or without a port. Some name
/// the port on which nodes talk to each other; then it is who has that address alone.
///
/// # Errors
/// What it names instead.
pub async fn named(text: &str, cluster: &Cluster, usual: Option<u16>) -> Result<Node, String> {
    let rest = text.split_once("://").map_or(text, |(_, rest)| rest);
    let place = rest.split(['/', '?']).next().unwrap_or_default();
    let (host, port) = match place.rsplit_once(':') {
        Some((host, port)) => (host, port.parse::<u16>().ok()),
        None => (place, None),
    };
    let nodes = &cluster.nodes;
    if let Some(node) = cluster.node_known_as(host) {
        return Ok(node.clone());
    }
    let ips: Vec<Ipv4Addr> = match loopback::parse(host) {
        Some(ip) => vec![ip],
        None if host.is_empty() => Vec::new(),
        None => {
            let found = tokio::net::lookup_host((host, 0)).await.into_iter().flatten();
            found.filter_map(|it| loopback::aliased(it.ip())).collect()
        }
    };
    let there: Vec<&Node> = nodes.iter().filter(|node| ips.contains(&node.ip)).collect();
    let listens = |node: &&&Node| port.is_some() && node.port.or(usual) == port;
    let exact = there.iter().find(listens);
    let only = there.first().filter(|_| there.len() == 1);
    exact
        .or(only)
        .map(|node| Node::clone(node))
        .ok_or_else(|| format!("the reported leader {place:?} is not a node of this target"))
}

/// Nodes that a cut does not separate from `own`, itself not among them.
pub fn in_reach<'a>(cluster: &'a Cluster, own: &'a Name) -> impl Iterator<Item = &'a Node> {
    let reached =
        move |node: &&Node| node.name != *own && !cluster.barrier.is_between(own, &node.name);
    cluster.nodes.iter().filter(reached)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::template::NO_PLACEHOLDERS;

    fn node(index: usize, ip: [u8; 4], port: Option<u16>) -> Node {
        Node { name: format!("n{index}").into(), index, ip: ip.into(), port }
    }

    #[tokio::test]
    async fn a_leader_is_named_in_many_ways() {
        let nodes = [node(1, [10, 0, 0, 1], None), node(2, [10, 0, 0, 2], None)];
        let cluster = Cluster::new(nodes.to_vec(), [].into());
        for text in [
            "10.0.0.2",
            "10.0.0.2:4001",
            "10.0.0.2:12000",
            "http://10.0.0.2:4001/db/execute?timings",
            "n2",
            "n2:9",
        ] {
            assert_eq!(named(text, &cluster, Some(4001)).await, Ok(nodes[1].clone()), "{text}");
        }
        for text in ["", "10.0.0.3:4001", "http://"] {
            assert!(named(text, &cluster, Some(4001)).await.is_err(), "{text}");
        }
    }

    #[tokio::test]
    async fn nodes_of_one_address_are_told_apart_by_the_port_of_clients() {
        let nodes = [node(1, [127, 0, 0, 1], Some(1)), node(2, [127, 0, 0, 1], Some(2))];
        let cluster = Cluster::new(nodes.to_vec(), [].into());
        assert_eq!(named("127.0.0.1:2", &cluster, None).await, Ok(nodes[1].clone()));
        assert!(named("127.0.0.1:12000", &cluster, None).await.is_err());
    }

    #[test]
    fn sections_that_do_not_fit() {
        let read = |json: Json| {
            let mut mistakes = Vec::new();
            Leader::read(&json, &[], &NO_PLACEHOLDERS, &mut mistakes);
            mistakes.len()
        };
        assert_eq!(read(json!({ "redirect": [301, 307] })), 0);
        assert_eq!(read(json!({ "status": 421, "address": { "header": "X-Leader" } })), 0);
        assert_eq!(read(json!({ "contains": "not leader", "ask": "all" })), 0);
        for wrong in [
            json!(307),
            json!({ "ask": "all" }),
            json!({ "status": 500 }),
            json!({ "status": 500, "ask": "somebody" }),
            json!({ "status": 500, "ask": "all", "address": "/leader" }),
            json!({ "redirect": "soon" }),
            json!({ "sttus": 500, "ask": "all" }),
        ] {
            assert!(read(wrong.clone()) > 0, "{wrong}");
        }
    }
}
