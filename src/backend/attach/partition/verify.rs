//! Verifies a ruleset on an attached cluster: a pure function of its timeline, the firewall counters and
//! the rounds of connection attempts.
//!
//! It is verified if
//! 1. every link has its rules, and those that block all traffic counted packets;
//! 2. every pair of nodes could connect before the first ruleset, in both directions;
//! 3. in at least one whole round, no blocked pair could connect, directly or through a Service, and
//!    rejected attempts were refused;
//! 4. every other pair could connect;
//! 5. where there are probers, their probes agree, as in the sandbox.
//!
//! A link fault may keep every packet from a rule, and make a connection time out. On its links the rule
//! must exist, and no connection or probe may leak.
//!
//! A closed port counts as reachable, and a `port` partition needs only one dropped packet per port. UDP
//! probers run with link faults, and as root with `namespace` or `docker`, unless the nodes filter their
//! probes.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::ruleset::{Ruleset, reversed};
use splitbrain_faults::kinds::partition::verify::{Circumstances, Course};
use splitbrain_faults::kinds::partition::{Cut, verify};
use splitbrain_sandbox::ProbeLog;

use super::connectivity::Round;

/// The evidence for one ruleset.
#[derive(Debug)]
pub struct Observation<'a> {
    /// Its `cut` has the links on which all traffic is blocked.
    pub course: Course<'a>,
    /// Without the links that have no route.
    pub rules: &'a Ruleset,
    /// The closed links of the ruleset that it replaced. `None` if nothing was blocked.
    pub closed_before: Option<&'a BTreeSet<Link>>,
    /// Packets that the rules of each link blocked, read before they were replaced.
    pub dropped: &'a BTreeMap<Link, u64>,
    /// Every round from shortly before the injection until after the heal.
    pub rounds: &'a [Round],
    /// The port that the rounds try on each link.
    pub ports: &'a BTreeMap<Link, u16>,
    /// Every probe of the same time, where probers can run.
    pub probes: Option<&'a ProbeLog>,
    /// The links that a link fault affected in that time.
    pub impaired: &'a BTreeSet<Link>,
    /// The nodes that a fault had paused or stopped in that time.
    pub down: &'a [Name],
}

/// The reasons why a ruleset is not verified.
pub fn doubts(seen: &Observation) -> Vec<String> {
    let Course { cut, applied, heal_commanded, .. } = seen.course;
    let inside = |round: &&Round| round.began >= applied && round.ended <= heal_commanded;
    let during: Vec<&Round> = seen.rounds.iter().filter(inside).collect();
    let rule = |link: Link| {
        let dropped = seen.dropped.get(&link);
        // The traffic of a port may use only some of the links, and no connection is tried to `clients`.
        let must_count =
            cut.links.contains(&link) && seen.ports.contains_key(&link) && !is_masked(seen, &link);
        verify::rule_doubt(&link, dropped).filter(|_| dropped.is_none() || must_count)
    };
    let mut doubts: Vec<String> = seen.rules.links().into_iter().filter_map(rule).collect();
    let is_tested =
        |link: &Link| seen.ports.contains_key(link) || seen.ports.contains_key(&reversed(link));
    if !seen.rules.links().iter().any(is_tested) && seen.dropped.values().all(|it| *it == 0) {
        let doubt =
            "the nodes share no network or open port, and no packet between them was blocked";
        doubts.push(doubt.into());
    }
    if seen.closed_before.is_none() {
        doubts.extend(doubts_of_before(seen));
    }
    if during.is_empty() {
        doubts.push("the partition was too short to test a connection on every link".into());
    }
    for link in during.first().into_iter().flat_map(|round| round.reached.keys()) {
        doubts.extend(link_doubt(seen, link, &during));
    }
    doubts.extend(BTreeSet::from_iter(during.iter().flat_map(|round| round.leaks.clone())));
    if let Some(probes) = seen.probes {
        let closed_before = seen.closed_before.cloned().unwrap_or_default();
        let circumstances = Circumstances { closed_before, impaired: seen.impaired.clone() };
        doubts.extend(verify::stream_doubts(&seen.course, probes, &circumstances));
    }
    doubts
}

/// Whether the sender was down, or the probes show that a link fault kept the link's packets from its rule.
fn is_masked(seen: &Observation, link: &Link) -> bool {
    let probes = seen.probes.filter(|_| seen.impaired.contains(link));
    let Some(probes) = probes else { return seen.down.contains(&link.from) };
    let mut streams = probes.iter().filter(|(stream, _)| stream.link == *link);
    streams.all(|(_, probes)| verify::is_silent(&seen.course, probes))
}

/// Who could not connect before the partition either.
fn doubts_of_before(seen: &Observation) -> Vec<String> {
    let before = |round: &&Round| round.ended <= seen.course.commanded;
    let Some(before) = seen.rounds.iter().rev().find(before) else {
        return vec!["no connection was tested before the partition".to_string()];
    };
    let in_vain = before.reached.iter().filter(|(_, reached)| !**reached);
    let doubt = |(Link { from, to }, _): (&Link, &bool)| {
        format!("{from} could not connect to {to} before the partition either")
    };
    in_vain.map(doubt).collect()
}

fn link_doubt(seen: &Observation, link: &Link, during: &[&Round]) -> Option<String> {
    let reached = |round: &&Round| round.reached.get(link).copied().unwrap_or(false);
    let (from, to, port) = (&link.from, &link.to, seen.ports.get(link).copied());
    if seen.rules.blocks_connection(link, port) {
        let Some(leak) = during.iter().find(|round| reached(round)) else {
            let was_rejected = during.iter().any(|round| round.rejected.contains(link));
            let is_impaired =
                seen.impaired.contains(link) || seen.impaired.contains(&reversed(link));
            return (seen.rules.refuses(link, port) && !was_rejected && !is_impaired).then(|| {
                format!("connections from {from} to {to} timed out and were not rejected")
            });
        };
        return Some(format!(
            "{from} could connect to {to} at {} despite the partition",
            leak.ended
        ));
    }
    // Once in vain may be a busy machine.
    let in_vain = |pair: &&[&Round]| !pair.iter().any(reached);
    let lost = match during.len() {
        1 => during.windows(1).find(in_vain),
        _ => during.windows(2).find(in_vain),
    };
    lost.map(|rounds| {
        let at = rounds[0].began;
        format!("{from} could not connect to {to} from {at} on, outside the partition")
    })
}

/// When all could connect again after the heal. Probes say it more exactly than rounds.
pub fn healed(seen: &Observation) -> Option<Time> {
    let Course { cut, heal_commanded, .. } = seen.course;
    let after = seen.rounds.iter().filter(|round| round.began >= heal_commanded);
    let whole = after.filter(|round| round.is_whole()).map(|round| round.ended).min()?;
    let probed = unimpaired(cut, seen.impaired);
    match seen.probes.filter(|_| !probed.links.is_empty()) {
        Some(probes) if probed.links == cut.links => verify::healed(cut, heal_commanded, probes),
        Some(probes) => verify::healed(&probed, heal_commanded, probes).map(|time| time.max(whole)),
        None => Some(whole),
    }
}

/// The links of a partition that must deliver probes right after the heal.
pub fn unimpaired(cut: &Cut, impaired: &BTreeSet<Link>) -> Cut {
    Cut { name: cut.name.clone(), links: cut.links.difference(impaired).cloned().collect() }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::partition::{Partition, Proof};
    use splitbrain_faults::kinds::partition::ruleset::{Block, Mode};
    use splitbrain_sandbox::{Family, Probe, Stream};

    use super::*;

    const MS: u64 = 1_000_000;

    fn link(from: &str, to: &str) -> Link {
        Link { from: from.into(), to: to.into() }
    }

    /// n1 is cut off from n2 and n3 between 1 s and 9 s.
    struct Scene {
        cut: Cut,
        dropped: BTreeMap<Link, u64>,
        rounds: Vec<Round>,
        probes: Option<ProbeLog>,
        mode: Mode,
        ports: BTreeSet<u16>,
        impaired: BTreeSet<Link>,
        down: Vec<Name>,
    }

    impl Scene {
        fn new() -> Scene {
            let names = ["n1", "n2", "n3"];
            let pairs = names.iter().flat_map(|from| names.map(|to| link(from, to)));
            let pairs: Vec<Link> = pairs.filter(|link| link.from != link.to).collect();
            let is_cut = |link: &Link| &*link.from == "n1" || &*link.to == "n1";
            let links: BTreeSet<Link> = pairs.iter().filter(|link| is_cut(link)).cloned().collect();
            let round = |began: u64| {
                let cut = (1_000..9_000).contains(&began);
                let reached = pairs.iter().map(|link| (link.clone(), !(cut && is_cut(link))));
                let ended = Time((began + if cut { 1_000 } else { 20 }) * MS);
                Round {
                    began: Time(began * MS),
                    ended,
                    reached: reached.collect(),
                    rejected: BTreeSet::new(),
                    leaks: Vec::new(),
                }
            };
            Scene {
                dropped: links.iter().map(|link| (link.clone(), 4)).collect(),
                cut: Cut { name: "isolate n1".into(), links },
                rounds: [900, 1_100, 3_000, 5_000, 9_050].map(round).into(),
                probes: None,
                mode: Mode::Drop,
                ports: BTreeSet::new(),
                impaired: BTreeSet::new(),
                down: Vec::new(),
            }
        }

        fn judge(&self) -> Partition {
            let (mode, ports) = (self.mode, self.ports.clone());
            let rules = Ruleset(vec![Block { mode, ports, ..Block::dropping(&self.cut.links) }]);
            let seen = Observation {
                course: Course {
                    nodes: &["n1", "n2", "n3"].map(Name::from),
                    cut: &Cut { name: self.cut.name.clone(), links: rules.closed_links() },
                    commanded: Time(1_000 * MS),
                    applied: Time(1_030 * MS),
                    heal_commanded: Time(9_000 * MS),
                },
                rules: &rules,
                closed_before: None,
                dropped: &self.dropped,
                rounds: &self.rounds,
                ports: &self.rounds[0].reached.keys().map(|link| (link.clone(), 80)).collect(),
                probes: self.probes.as_ref(),
                impaired: &self.impaired,
                down: &self.down,
            };
            let dropped = self.dropped.iter().map(|(link, packets)| (link, *packets));
            seen.course.partition(healed(&seen), dropped, doubts(&seen))
        }

        fn reason(&self) -> String {
            match self.judge().proof {
                Proof::Missing { reason } => reason,
                Proof::Confirmed => panic!("was confirmed"),
            }
        }

        fn set(&mut self, round: usize, from: &str, to: &str, reached: bool) {
            assert!(self.rounds[round].reached.insert(link(from, to), reached) == Some(!reached));
        }
    }

    #[test]
    fn a_real_cut_is_confirmed() {
        let partition = Scene::new().judge();
        assert_eq!(partition.proof, Proof::Confirmed);
        assert_eq!(partition.healed, Some(Time(9_070 * MS)));
        assert_eq!(partition.components, [vec!["n2".into(), "n3".into()], vec![Name::from("n1")]]);
        let dropped = [("n1", 8), ("n2", 4), ("n3", 4)].map(|(n, c)| (Name::from(n), c));
        assert_eq!(partition.dropped_packets, dropped);
    }

    #[test]
    fn a_connection_in_spite_of_the_cut_is_no_proof() {
        let mut scene = Scene::new();
        scene.set(2, "n2", "n1", true);
        assert_eq!(scene.reason(), "n2 could connect to n1 at 4.000 s despite the partition");
    }

    #[test]
    fn a_rejected_connection_must_be_refused() {
        let mut scene = Scene { mode: Mode::Reject, ..Scene::new() };
        assert!(scene.reason().starts_with("connections from n1 to n2 timed out"));
        scene.rounds[1].rejected = scene.cut.links.clone();
        assert_eq!(scene.judge().proof, Proof::Confirmed);
    }

    #[test]
    fn a_port_partition_blocks_the_rounds_only_on_their_port() {
        let mut scene = Scene { ports: [80].into(), ..Scene::new() };
        scene.dropped.insert(link("n1", "n3"), 0);
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        scene.ports = [81].into();
        assert!(scene.reason().starts_with("n1 could not connect to n2"), "{}", scene.reason());
        scene
            .rounds
            .iter_mut()
            .flat_map(|round| round.reached.values_mut())
            .for_each(|it| *it = true);
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        scene.dropped.remove(&link("n1", "n3"));
        assert_eq!(scene.reason(), "the firewall rule for n1 -> n3 is missing");
    }

    #[test]
    fn a_stopped_node_need_not_send_anything() {
        let mut scene = Scene { down: vec!["n3".into()], ..Scene::new() };
        scene.dropped.insert(link("n3", "n1"), 0);
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        scene.dropped.insert(link("n2", "n1"), 0);
        assert_eq!(scene.reason(), "the firewall rule for n2 -> n1 dropped no packets");
    }

    #[test]
    fn rules_that_dropped_nothing_are_no_proof() {
        let mut scene = Scene::new();
        scene.dropped.insert(link("n1", "n3"), 0);
        assert_eq!(scene.reason(), "the firewall rule for n1 -> n3 dropped no packets");
        scene.dropped.remove(&link("n1", "n3"));
        assert_eq!(scene.reason(), "the firewall rule for n1 -> n3 is missing");
    }

    #[test]
    fn nodes_without_a_route_are_partitioned_only_if_a_packet_was_blocked() {
        let mut scene = Scene::new();
        scene.cut.links.clear();
        scene.rounds.iter_mut().for_each(|round| round.reached.clear());
        assert_eq!(scene.judge().proof, Proof::Confirmed, "through a published port");
        scene.dropped.clear();
        assert!(scene.reason().starts_with("the nodes share no network"));
    }

    #[test]
    fn a_pair_needs_a_test_in_one_direction_or_a_blocked_packet() {
        let mut scene = Scene::new();
        scene.rounds.iter_mut().for_each(|it| it.reached.retain(|link, _| &*link.to != "n1"));
        scene.dropped.insert(link("n2", "n1"), 0);
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        scene.rounds.iter_mut().for_each(|it| it.reached.retain(|link, _| &*link.from != "n1"));
        scene.dropped.values_mut().for_each(|packets| *packets = 0);
        assert!(scene.reason().starts_with("the nodes share no network or open port"));
    }

    #[test]
    fn what_was_never_connected_was_not_cut() {
        let mut scene = Scene::new();
        scene.set(0, "n3", "n1", false);
        assert_eq!(scene.reason(), "n3 could not connect to n1 before the partition either");
        scene.rounds.remove(0);
        assert_eq!(scene.reason(), "no connection was tested before the partition");
    }

    #[test]
    fn a_pair_that_was_to_stay_has_to_stay() {
        let mut scene = Scene::new();
        scene.set(2, "n2", "n3", false);
        assert_eq!(scene.judge().proof, Proof::Confirmed, "once may be a busy machine");
        scene.set(3, "n2", "n3", false);
        assert!(scene.reason().starts_with("n2 could not connect to n3 from 3.000 s on"));
    }

    #[test]
    fn a_cut_without_a_whole_round_is_no_proof() {
        let mut scene = Scene::new();
        scene.rounds.retain(|round| round.began < Time(1_000 * MS));
        assert!(scene.reason().starts_with("the partition was too short"), "{}", scene.reason());
        assert_eq!(scene.judge().healed, None);
    }

    #[test]
    fn of_a_one_way_cut_neither_direction_can_connect() {
        let mut scene = Scene::new();
        scene.cut.links.retain(|link| &*link.from == "n1");
        scene.dropped.retain(|link, _| &*link.from == "n1");
        assert_eq!(scene.judge().proof, Proof::Confirmed);
    }

    /// A probe every 100 ms on every link, lost between two instants (ms) on those that are cut.
    fn probes(scene: &Scene, lost: std::ops::Range<u64>) -> ProbeLog {
        let stream = |link: &Link| {
            let is_cut = scene.cut.links.contains(link);
            let probe = |at: u64| {
                let (sent, lost) = (Time(at * MS), is_cut && lost.contains(&at));
                Probe { sent, arrived: (!lost).then_some(sent) }
            };
            let key = Stream { link: link.clone(), family: Family::Ipv4 };
            (key, (500..9_500).step_by(100).map(probe).collect())
        };
        scene.rounds[0].reached.keys().map(stream).collect()
    }

    #[test]
    fn a_rule_behind_a_link_fault_may_drop_nothing_if_no_probe_arrives() {
        let mut scene = Scene { impaired: [link("n1", "n3")].into(), ..Scene::new() };
        scene.dropped.insert(link("n1", "n3"), 0);
        assert_eq!(scene.reason(), "the firewall rule for n1 -> n3 dropped no packets");
        scene.probes = Some(probes(&scene, 1_010..9_010));
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        scene.probes = Some(probes(&scene, 1_010..8_000));
        assert!(scene.reason().starts_with("the firewall rule for n1 -> n3 dropped no"));
        scene.probes = Some(probes(&scene, 1_010..9_010));
        scene.dropped.remove(&link("n1", "n3"));
        assert_eq!(scene.reason(), "the firewall rule for n1 -> n3 is missing");
    }

    #[test]
    fn probers_have_to_say_the_same() {
        let mut scene = Scene::new();
        scene.probes = Some(probes(&scene, 1_010..9_010));
        assert_eq!(scene.judge().proof, Proof::Confirmed);
        assert_eq!(scene.judge().healed, Some(Time(9_100 * MS)), "sooner or later than a round");
        scene.probes = Some(probes(&scene, 1_010..8_900));
        assert!(scene.reason().starts_with("1 probes got through on n1 -> n2 (IPv4)"));
    }
}
