//! `link`: network delay, packet loss and other faults on the links between nodes, and to their clients.
//!
//! A TCP message is a segment with the PSH flag. Between nodes, a response is a message from the end that
//! accepted the connection. If the fault selects a link to `clients`, only messages to them are responses.

mod asked;
mod baseline;
mod evidence;
mod impairer;
mod regions;
mod selection;
mod values;

use std::collections::BTreeSet;
use std::{io, iter};

use asked::Asked;
use async_trait::async_trait;
pub use baseline::{AppliedNetwork, BaselineNetwork, NetworkRecord};
pub use impairer::{Heal, Impairer};
pub use regions::Regions;
use selection::{ALL, is_clients};
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;

use crate::choice::ALL_NODES;
use crate::fault_names::names_in_label;
use crate::role::is_role;
use crate::{
    Choice, Effect, Evidence, Fault, FaultContext, FaultSpec, Injector, InvalidOption, Needs,
    NodeState, Ongoing, Options, RecoveredBy, Roles, Topology,
};

/// The option that limits a fault to the traffic between servers.
pub(crate) const SPARE_CLIENTS: &str = "spare-clients";
const HTTP_ERRORS: &str = "http-errors";

pub const LINK: Fault = Fault {
    name: "link",
    about: "degrades the network between nodes or to `clients`: one-way `delay`, packet `loss`, a `hold`, \
            a TCP `reset`, `http-errors` and more",
    example: "{ delay: 50ms, jitter: 5ms, loss: 1% }",
    done: "on degraded links",
    options: &[
        ("delay", "50ms"),
        ("jitter", "5ms"),
        ("loss", "1%"),
        ("duplicate", "1%"),
        ("reorder", "1%"),
        ("corrupt", "1%"),
        ("rate", "10Mbit/s"),
        ("flaky", "{ up: 2s, down: 1s }"),
        ("hold", "true"),
        ("reset", "5%"),
        ("lost-responses", "5%"),
        (HTTP_ERRORS, "10%"),
        ("status", "503"),
        ("hang", "true"),
        ("regions", "[frankfurt, virginia, tokyo]"),
        ("distances", "{ office: { shop: 8ms } }"),
        ("between", "[[n1], [n2, n3]]"),
        ("to", "leader"),
        ("one-way", "true"),
        (SPARE_CLIENTS, "true"),
    ],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: true,
    injector: &BadLinks,
};

impl FaultSpec {
    /// Whether it is a `link` fault.
    pub fn is_link(&self) -> bool {
        self.fault == LINK.name
    }

    pub fn spares_clients(&self) -> bool {
        self.is_link() && self.options.value(SPARE_CLIENTS).is_some_and(|value| *value == true)
    }
}

struct BadLinks;

#[async_trait]
impl Injector for BadLinks {
    fn default_nodes(&self, options: &Options) -> Choice {
        Asked::read(options).map_or(Choice::All, |asked| asked.selection.default_nodes())
    }

    fn node_options(&self) -> &'static [&'static str] {
        &["between", "to"]
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let asked = match Asked::read(options) {
            Ok(asked) => asked,
            Err(invalid) => return invalid,
        };
        // Not part of `read`: at run time, a role may resolve to a node that is also named.
        let names: Vec<_> = asked.selection.names().collect();
        let repeated = (0..names.len()).filter(|at| names[..*at].contains(&names[*at]));
        let twice = |at: usize| {
            let (option, name) = names[at];
            invalid(option, format!("`{option}`: `{name}` is listed twice"), "each node once")
        };
        repeated.map(twice).collect()
    }

    fn validate_for(
        &self,
        nodes: &Choice,
        options: &Options,
        topology: &Topology,
    ) -> Vec<InvalidOption> {
        let cluster = topology.all();
        let Ok(Asked { selection, impairment, spares_clients, .. }) = Asked::read(options) else {
            return Vec::new();
        };
        let is_known =
            |name: &Name| cluster.contains(name) || is_role(name, cluster) || is_clients(name);
        // The planner reports the unknown names among the affected nodes.
        let affected = if let Choice::Nodes(names) = nodes { &names[..] } else { &[] };
        let accepted =
            format!("{}, leader, follower, followers, clients", topology.words().join(", "));
        let unknown: Vec<InvalidOption> = selection
            .names()
            .filter(|(option, name)| *option != "between" || name.as_str() != ALL)
            .filter(|(_, name)| !is_known(name) && !affected.contains(name))
            .map(|(option, name)| invalid(option, format!("unknown node `{name}`"), &accepted))
            .collect();
        if !unknown.is_empty() || !affected.iter().all(is_known) {
            return unknown;
        }
        let outcomes = possible_links(nodes, options, topology);
        if outcomes.iter().any(Vec::is_empty) {
            let (option, accepted) = match (selection.to.is_empty(), selection.one_way) {
                (false, _) => ("to", "a node that the other selected nodes send to"),
                (true, true) => (
                    "one-way",
                    "a direction: `between: [[n1], [n2, n3]]`, or `node: n1` for all that n1 sends",
                ),
                (true, false) => {
                    ("between", "groups that include the selected nodes, or no `between`")
                }
            };
            return vec![invalid(
                option,
                "`link` selects no link of this cluster".into(),
                accepted,
            )];
        }
        let has_clients = |link: &Link| is_clients(&link.from) || is_clients(&link.to);
        if spares_clients && outcomes.iter().flatten().any(has_clients) {
            let message = format!("`{SPARE_CLIENTS}` contradicts `clients`");
            return vec![invalid(SPARE_CLIENTS, message, "remove one of the two")];
        }
        let has_responses = |links: &Vec<Link>| links.iter().any(|link| !is_clients(&link.from));
        if impairment.lost_responses > 0.0 && !outcomes.iter().all(has_responses) {
            let message = "`lost-responses` requires a link from a server".into();
            let accepted = "`to: clients`, or `between: [[n1], [n2]]`";
            return vec![invalid("lost-responses", message, accepted)];
        }
        Vec::new()
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs { links: true, ..Needs::default() }
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let is_implied = match self.default_nodes(options) {
            Choice::Nodes(named) => {
                let named: BTreeSet<&str> = named.iter().map(|name| name.as_str()).collect();
                nodes == ALL_NODES || named == names_in_label(nodes)
            }
            _ => nodes == ALL_NODES,
        };
        if is_implied {
            return Some(format!("link {options}"));
        }
        let (mut others, mut to) = (options.clone(), Options::default());
        to.set("to", others.take("to")?);
        Some(format!("link {others} from {nodes} {to}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let asked = Asked::read(&context.options);
        let asked = asked.map_err(|invalid| io::Error::other(invalid[0].message.clone()))?;
        let impairments = asked.impairments(&context.nodes, &context.topology);
        let impairments = context.topology.once_per_network(impairments);
        let links = context
            .links
            .ok_or_else(|| io::Error::other("the cluster was not prepared for link faults"))?;
        let has_clients =
            impairments.iter().any(|(link, _)| is_clients(&link.from) || is_clients(&link.to));
        let heal = match asked.spares_clients {
            true => links.impair_servers(impairments).await?,
            false => links.impair(impairments).await?,
        };
        Ok(Box::new(Impaired { heal, asked, has_clients }))
    }
}

fn invalid(option: &'static str, message: String, accepted: &str) -> InvalidOption {
    InvalidOption { option, message, accepted: accepted.into() }
}

/// The links that the fault selects when each node in turn is drawn first, as leader and as follower.
fn possible_links(nodes: &Choice, options: &Options, topology: &Topology) -> Vec<Vec<Link>> {
    let cluster = topology.selectable();
    let mut spec = FaultSpec::on_nodes(LINK.name, nodes.clone());
    spec.options = options.clone();
    let mut outcomes = Vec::new();
    for first in cluster {
        let others = cluster.iter().filter(|node| *node != first);
        spec.drawn = iter::once(first).chain(others).cloned().collect();
        for primary in spec.drawn.iter().take(2) {
            let roles = Roles { primary: Some(primary.clone()), ..Roles::default() };
            let links = spec.resolve(topology, &roles, 0).ok().and_then(|resolved| {
                Some(
                    Asked::read(&resolved.options).ok()?.selection.links(&resolved.nodes, topology),
                )
            });
            outcomes.push(links.unwrap_or_default());
        }
    }
    outcomes
}

struct Impaired {
    heal: Heal,
    asked: Asked,
    has_clients: bool,
}

#[async_trait]
impl Ongoing for Impaired {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let Impaired { heal, asked, has_clients } = *self;
        let seen = heal.await?;
        let unverified = evidence::unverified(&asked.impairment, has_clients, &seen);
        Ok((evidence::evidence(&asked.impairment, &seen.links), Effect::unverified(unverified)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_label_omits_nodes_that_the_options_name() {
        let mut options = Options::default();
        options.set("hold", true.into());
        options.set("to", json!(["n2", "n1"]));
        let label = |nodes| crate::label(LINK.name, nodes, &options);
        assert_eq!(label("n1 n2"), "link hold, to [n2, n1]");
        assert_eq!(label("n3"), "link hold from n3 to [n2, n1]");
    }

    #[test]
    fn a_cluster_has_to_have_such_links() {
        let cluster: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let told = |nodes: Choice, written: serde_json::Value| -> Vec<&str> {
            let mut options = Options::default();
            options.set("loss", "1%".into());
            for (name, value) in written.as_object().unwrap() {
                options.set(name, value.clone());
            }
            let mut invalid = LINK.validate(&options);
            invalid.extend(LINK.validate_for(&nodes, &options, &cluster));
            invalid.into_iter().map(|invalid| invalid.option).collect()
        };
        let all = || Choice::All;
        assert_eq!(told(all(), json!({})), [""; 0]);
        assert_eq!(told(all(), json!({ "one-way": true })), ["one-way"]);
        assert_eq!(told(Choice::Primary, json!({ "one-way": true })), [""; 0]);
        assert_eq!(told(all(), json!({ "between": ["n1", ["n8", "n9"]] })), ["between"; 2]);
        let context = Choice::Nodes(vec!["n1".into(), "n9".into()]);
        assert_eq!(told(context, json!({ "between": ["n1", "n9"] })), [""; 0], "refused elsewhere");
        let two = json!({ "between": ["n1", "n2"] });
        assert_eq!(told(all(), two.clone()), [""; 0]);
        for choice in [Choice::One, Choice::Primary, Choice::Replica] {
            assert_eq!(told(choice.clone(), two.clone()), ["between"], "{choice:?} may be n3");
        }
        assert_eq!(told(Choice::Nodes(vec!["n9".into()]), two), [""; 0]);
        for (written, expected) in [
            (json!({ "to": "primary" }), None),
            (json!({ "to": ["replicas", "clients"] }), None),
            (json!({ "between": ["primary", ["replicas"]] }), None),
            (json!({ "between": ["clients", "all"], "lost-responses": "1%" }), None),
            (json!({ "to": "n9" }), Some("to")),
            (json!({ "between": ["n1", "n2"], "to": "n3" }), Some("to")),
            (json!({ "between": ["primary", "n1"] }), Some("between")),
            (json!({ "between": ["n1", ["n1", "n2"]] }), Some("between")),
            (json!({ "lost-responses": "1%" }), None),
            (
                json!({ "between": ["clients", "n1"], "to": "n1", "lost-responses": "1%" }),
                Some("lost-responses"),
            ),
            (json!({ "to": "replicas", "spare-clients": true }), None),
            (json!({ "to": "clients", "spare-clients": true }), Some("spare-clients")),
        ] {
            assert_eq!(told(all(), written.clone()), expected.as_slice(), "{written}");
        }
    }
}
