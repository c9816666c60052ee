//! `link`: network delay, packet loss and other faults on the links between nodes.

mod asked;
mod regions;
mod values;

use std::sync::Arc;
use std::time::Duration;
use std::{io, iter};

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_injectors::links::{Counted, Quality};
use tokio::task::spawn_blocking;

use super::choice::ALL_NODES;
use super::effect::Unverified;
use super::{
    Choice, Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState,
    Ongoing, Options,
};
use crate::sandbox::{LinkSeen, SandboxLinks, Worse};
use crate::support::text;
use asked::Asked;
pub use regions::Regions;

pub const LINK: Fault = Fault {
    name: "link",
    about: "degrades the network between nodes: one-way `delay`, `jitter`, packet `loss`, a `rate` limit \
            and more",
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
        ("regions", "[frankfurt, virginia, tokyo]"),
        ("distances", "{ office: { shop: 8ms } }"),
        ("between", "[[n1], [n2, n3]]"),
        ("one-way", "true"),
    ],
    subject: None,
    leaves: NodeState::Up,
    injector: &BadLinks,
};

struct BadLinks;

#[async_trait]
impl Injector for BadLinks {
    fn default_nodes(&self, options: &Options) -> Choice {
        match Asked::read(options) {
            Ok(asked) if !asked.between.is_empty() => Choice::Nodes(asked.between.concat()),
            _ => Choice::All,
        }
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        Asked::read(options).err().unwrap_or_default()
    }

    fn validate_for(
        &self,
        nodes: &Choice,
        options: &Options,
        cluster: &[Name],
    ) -> Vec<InvalidOption> {
        let Ok(asked) = Asked::read(options) else { return Vec::new() };
        // Those that are hit are asked for elsewhere.
        let is_hit = |name| matches!(nodes, Choice::Nodes(hit) if hit.contains(name));
        let strangers = asked.between.iter().flatten();
        let strangers = strangers.filter(|name| !cluster.contains(name) && !is_hit(name));
        let invalid = |option, message, accepted: &str| InvalidOption {
            option,
            message,
            accepted: accepted.into(),
        };
        let stranger = |name: &Name| {
            invalid("between", format!("there is no node `{name}`"), &cluster.join(", "))
        };
        let strangers: Vec<InvalidOption> = strangers.map(stranger).collect();
        // Whoever is drawn, or leads: some link has to be meant.
        let is_meant = |drawn: &Name| {
            let others = cluster.iter().filter(|node| *node != drawn);
            let order: Vec<Name> = iter::once(drawn).chain(others).cloned().collect();
            let primary = if *nodes == Choice::Primary { Some(drawn) } else { order.get(1) };
            let hit = nodes.pick(&order, primary);
            // Nodes that are not there have been refused.
            !asked.links(&hit, cluster).is_empty() || hit.iter().any(|node| !cluster.contains(node))
        };
        if !strangers.is_empty() || cluster.iter().all(is_meant) {
            return strangers;
        }
        let (option, accepted) = match asked.one_way {
            true => (
                "one-way",
                "a direction: `between: [[n1], [n2, n3]]`, or `node: n1` for all that n1 sends",
            ),
            false => ("between", "groups that include the selected nodes, or no `between`"),
        };
        vec![invalid(option, "`link` selects no link of this cluster".into(), accepted)]
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs { links: true, ..Needs::default() }
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        (nodes == ALL_NODES).then(|| format!("link {options}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let asked = Asked::read(&context.options);
        let asked = asked.map_err(|invalid| io::Error::other(invalid[0].message.clone()))?;
        let cluster: Vec<Name> = context.cluster.iter().map(|(name, _)| name.clone()).collect();
        let qualities = asked.qualities(&context.nodes, &cluster);
        let links = context.links.ok_or_else(|| {
            io::Error::other("link faults are not supported on an attached cluster")
        })?;
        let worsen = Arc::clone(&links);
        let worse = spawn_blocking(move || worsen.worsen(qualities)).await?;
        Ok(Box::new(Bad { links, worse: worse.map_err(io::Error::other)?, quality: asked.quality }))
    }
}

struct Bad {
    links: Arc<SandboxLinks>,
    worse: Worse,
    quality: Quality,
}

#[async_trait]
impl Ongoing for Bad {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let Bad { links, worse, quality } = *self;
        let seen = spawn_blocking(move || links.mend(worse)).await?.map_err(io::Error::other)?;
        let mut delays: Vec<Duration> = seen.iter().filter_map(|link| link.fastest).collect();
        delays.sort();
        let effect = Effect::unverified(unverified(&quality, &seen));
        let seen = Evidence {
            words: told(&seen),
            one_way: delays.get(delays.len() / 2).copied(),
            one_way_at_most: seen.iter().filter_map(|link| link.slowest).max(),
            over: None,
        };
        Ok((seen, effect))
    }
}

fn total(seen: &[LinkSeen], count: fn(&Counted) -> u64) -> u64 {
    seen.iter().map(|link| count(&link.counted)).sum()
}

/// The first option that affected no packet on any link. The probes cannot tell a low rate from none.
fn unverified(asked: &Quality, seen: &[LinkSeen]) -> Option<Unverified> {
    let options = [
        ("loss", asked.loss > 0.0, total(seen, |all| all.lost)),
        ("duplicate", asked.duplicate > 0.0, total(seen, |all| all.duplicated)),
        ("reorder", asked.reorder > 0.0, total(seen, |all| all.reordered)),
        ("corrupt", asked.corrupt > 0.0, total(seen, |all| all.corrupted)),
        ("flaky", asked.flaky.is_some(), total(seen, |all| all.down)),
    ];
    let (option, ..) = options.into_iter().find(|(_, is_asked, hits)| *is_asked && *hits == 0)?;
    Some(Unverified::NoPacket { option: option.into() })
}

/// `probes took 50.1 to 50.3 ms one way; 12,345 packets: 123 lost`.
fn told(seen: &[LinkSeen]) -> String {
    let times = || seen.iter().filter_map(|link| link.one_way);
    let took = match (times().min(), times().max()) {
        (Some(least), Some(most)) => format!("probes took {} one way", span(least, most)),
        _ => "no probe arrived".into(),
    };
    let sum = |count: fn(&Counted) -> u64| total(seen, count);
    let fates = [
        (sum(|all| all.lost + all.full), "lost"),
        (sum(|all| all.down), "dropped while the link was down"),
        (sum(|all| all.corrupted), "corrupted"),
        (sum(|all| all.duplicated), "duplicated"),
        (sum(|all| all.reordered), "reordered"),
    ];
    let fates = fates.into_iter().filter(|(count, _)| *count > 0);
    let fates: Vec<String> =
        fates.map(|(count, fate)| format!("{} {fate}", text::thousands(count))).collect();
    let packets = text::thousands(sum(|all| all.packets));
    match fates.is_empty() {
        true => format!("{took}; all {packets} packets arrived"),
        false => format!("{took}; {packets} packets: {}", fates.join(", ")),
    }
}

/// `50.1 ms`, `50.1 ms to 53.4 ms`.
fn span(least: Duration, most: Duration) -> String {
    match (text::duration(least), text::duration(most)) {
        (least, most) if least == most => least,
        (least, most) => format!("{least} to {most}"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use splitbrain_checkers::partition::Link;

    use super::*;

    #[test]
    fn a_cluster_has_to_have_such_links() {
        let cluster: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let told = |nodes: Choice, written: serde_json::Value| -> Vec<&str> {
            let mut options = Options::default();
            options.set("loss", "1%".into());
            for (name, value) in written.as_object().unwrap() {
                options.set(name, value.clone());
            }
            let invalid = LINK.validate_for(&nodes, &options, &cluster);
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
    }

    #[test]
    fn an_option_that_affected_no_packet_is_unverified() {
        let link = |counted| LinkSeen {
            link: Link { from: "n1".into(), to: "n2".into() },
            one_way: None,
            fastest: None,
            slowest: None,
            probes_lost: 0,
            counted,
        };
        let none = Counted { packets: 1_000, ..Counted::default() };
        let seen = [link(none), link(Counted { lost: 1, ..none })];
        let lossy = Quality { loss: 0.001, ..Quality::default() };
        let missed = |option: &str| Some(Unverified::NoPacket { option: option.into() });
        assert_eq!(unverified(&lossy, &seen), None);
        assert_eq!(unverified(&lossy, &seen[..1]), missed("loss"));
        assert_eq!(unverified(&Quality { duplicate: 0.001, ..lossy }, &seen), missed("duplicate"));
    }

    #[test]
    fn what_was_seen_in_words() {
        let seen = |ms, counted| LinkSeen {
            link: Link { from: "n1".into(), to: "n2".into() },
            one_way: Some(Duration::from_micros(ms)),
            fastest: Some(Duration::from_micros(ms)),
            slowest: Some(Duration::from_micros(ms)),
            probes_lost: 0,
            counted,
        };
        let all = Counted { packets: 1_000, ..Counted::default() };
        let one = seen(50_100, all);
        assert_eq!(
            told(std::slice::from_ref(&one)),
            "probes took 50.1 ms one way; all 1,000 packets arrived"
        );
        let lossy = seen(52_300, Counted { lost: 10, duplicated: 7, ..all });
        assert_eq!(
            told(&[one, lossy]),
            "probes took 50.1 ms to 52.3 ms one way; 2,000 packets: 10 lost, 7 duplicated"
        );
    }
}
