//! Who leads now: every node is asked, and an answer says it of itself or names another node.

use std::net::Ipv4Addr;

use serde_json::Value as Json;
use splitbrain_checkers::history::Name;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::call::{Call, Link};
use super::candidates::Rank;
use super::condition::{self, Answer, Condition, Unsaid};
use super::leader::PAUSE;
use super::pointer::Pointer;
use super::pool::NoAnswer;
use super::template::{Arguments, Scope, Slot, address_of};
use crate::driver::{Cluster, Node};
use crate::primary::answers;
use crate::section::{Mistake, Section};

/// The compiled `primary` section.
#[derive(Debug, Clone)]
pub struct Primary {
    pub call: Call,
    sign: Sign,
}

/// How an answer says who leads.
#[derive(Debug, Clone)]
enum Sign {
    /// The node that answered leads if these two places hold the same value.
    Equal(Pointer, Pointer),
    /// The node that answered leads if its response matches one of these.
    Matches(Vec<Condition>),
    /// This place holds the leader's name or IP, with or without a port.
    Named(Pointer),
}

/// The slots of the request.
pub const SLOTS: &[Slot] = &[Slot::Ip, Slot::Address, Slot::Node, Slot::Index];

impl Primary {
    /// Reads the section.
    pub fn read(
        mut section: Section,
        scope: &Scope,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Primary> {
        let call = Call::read(&mut section, scope, mistakes);
        let equal = section_equal(&mut section, scope, mistakes);
        let compared = section.has("equals").then_some("pointer");
        let condition: serde_json::Map<String, Json> = ["contains", "matches", "not", "equals"]
            .into_iter()
            .chain(compared)
            .filter_map(|field| Some((field.to_string(), section.take(field)?.clone())))
            .collect();
        let named = Pointer::take(&mut section, "pointer", scope, mistakes);
        let mut signs: Vec<Sign> = Vec::new();
        signs.extend(equal);
        if !condition.is_empty() {
            let (condition, path) = (Json::Object(condition), section.own_path());
            let read = condition::read(&condition, path, Unsaid::SuccessOnly, scope, mistakes);
            signs.push(Sign::Matches(read));
        }
        signs.extend(named.map(Sign::Named));
        if signs.len() != 1 {
            mistakes.push(Mistake {
                path: section.own_path().to_vec(),
                message: format!(
                    "`primary` needs exactly one way to identify the leader, found {}",
                    signs.len()
                ),
                accepted: "one of `equal: [pointer, pointer]`, a condition with `contains`, \
                           `matches` or `not` (both match on the leader itself) and `pointer: \
                           /leader` (the leader's name or IP)"
                    .to_string(),
            });
        }
        section.finish(mistakes);
        Some(Primary { call: call?, sign: signs.pop()? })
    }

    /// Asks every node. `None` if none leads, or if the answers contradict each other, which
    /// they do for a moment while leadership moves. `port` is the usual one, if there is one.
    pub async fn find(
        &self,
        link: &Link,
        cluster: &Cluster,
        port: Option<u16>,
    ) -> Result<Option<Name>, String> {
        let answers = answers(cluster, |node| self.query(link, node, port));
        let mut leaders: Vec<Name> = (answers.await?.iter())
            .filter_map(|(node, answer)| self.leader(node, answer, cluster))
            .collect();
        leaders.sort();
        leaders.dedup();
        Ok(if leaders.len() == 1 { leaders.pop() } else { None })
    }

    /// The first leader that a node reports: a client cannot wait for the response of a dead node. A leader in
    /// `doubt` is returned only if none with a better rank is reported soon after.
    pub async fn first_reported(
        &self,
        link: &Link,
        cluster: &Cluster,
        port: Option<u16>,
        doubt: impl Fn(&Name) -> Option<Rank>,
    ) -> Result<Name, String> {
        let mut queries = JoinSet::new();
        for node in &cluster.nodes {
            queries.spawn(self.query(link, node.clone(), port));
        }
        let mut found: Result<Name, String> = Err("there is no leader".to_string());
        loop {
            let next = match found {
                Ok(_) => timeout(PAUSE, queries.join_next()).await.ok().flatten(),
                Err(_) => queries.join_next().await,
            };
            let Some(Ok(response)) = next else { return found };
            match response.map(|it| self.leader(it.request.arguments().node, &it, cluster)) {
                Ok(Some(leader)) if doubt(&leader).is_none() => return Ok(leader),
                Ok(Some(leader)) if found.as_ref().is_ok_and(|it| doubt(it) < doubt(&leader)) => {}
                Ok(Some(leader)) => found = Ok(leader),
                Ok(None) => {}
                Err(error) => found = found.map_err(|_| format!("there is no leader: {error}")),
            }
        }
    }

    fn query(
        &self,
        link: &Link,
        node: Node,
        port: Option<u16>,
    ) -> impl Future<Output = Result<Answer, String>> + use<> {
        let (call, link) = (self.call.clone(), link.clone());
        async move { ask(&call, &link, &node, &address_of(&node, port), &[]).await }
    }

    fn leader(&self, node: &Node, answer: &Answer, cluster: &Cluster) -> Option<Name> {
        let place = |pointer: &Pointer| pointer.find(answer);
        match &self.sign {
            Sign::Equal(left, right) => match (place(left), place(right)) {
                (Some(left), Some(right)) if left == right && !left.is_null() => {
                    Some(node.name.clone())
                }
                _ => None,
            },
            Sign::Matches(conditions) => {
                conditions.iter().any(|it| it.holds(answer)).then(|| node.name.clone())
            }
            Sign::Named(pointer) => {
                let text = place(pointer)?.as_str()?;
                let host = text.split(':').next()?;
                if let Some(node) = cluster.node_known_as(host) {
                    return Some(node.name.clone());
                }
                let ip = host.parse::<Ipv4Addr>().ok();
                let is_meant = |node: &&Node| Some(node.ip) == ip;
                let mut meant = cluster.nodes.iter().filter(is_meant);
                // Nodes that share an IP are not told apart by the port of another service.
                meant.next().filter(|_| meant.next().is_none()).map(|node| node.name.clone())
            }
        }
    }
}

/// A request of no operation, with what was `taken` before. Only a 2xx says anything.
pub async fn ask(
    call: &Call,
    link: &Link,
    node: &Node,
    address: &str,
    taken: &[Json],
) -> Result<Answer, String> {
    const LIMIT: std::time::Duration = std::time::Duration::from_secs(3);
    let arguments = Arguments { taken, ..Arguments::at(node, address) };
    match timeout(LIMIT, call.send(link, &arguments)).await {
        Err(_) => Err(format!("no response within {} s", LIMIT.as_secs())),
        Ok(Err(NoAnswer { text, .. })) => Err(text),
        Ok(Ok(answer)) if (200..300).contains(&answer.status) => Ok(answer),
        Ok(Ok(answer)) => Err(answer.summary()),
    }
}

fn section_equal(
    section: &mut Section,
    scope: &Scope,
    mistakes: &mut Vec<Mistake>,
) -> Option<Sign> {
    let pointers = Pointer::take_all(section, "equal", scope, mistakes);
    match <[Pointer; 2]>::try_from(pointers) {
        Ok([left, right]) => Some(Sign::Equal(left, right)),
        Err(pointers) if pointers.is_empty() => None,
        Err(pointers) => {
            mistakes.push(Mistake {
                path: section.path("equal"),
                message: format!("`equal` needs two JSON pointers, found {}", pointers.len()),
                accepted: "equal: [/leader, /id]".to_string(),
            });
            None
        }
    }
}
