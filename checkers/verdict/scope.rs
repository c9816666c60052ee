//! The limits of a verdict: a failover that did not happen or was slow, and roles that were not isolated.

use std::fmt;

use super::cells::Cells;
use super::exercise::{Exercise, Exercised};
use super::shards::Division;
use super::{Context, Failover, Inputs, Kind};
use crate::availability::Level;
use crate::history::Name;
use crate::partition::Partition;
use crate::words::list;

/// The partitions that the verdict rests on.
pub(super) struct Scope<'a> {
    inputs: &'a Inputs<'a>,
    context: &'a Context<'a>,
    judged: Vec<(&'a Partition, &'a Cells)>,
}

/// The nodes that no partition isolated.
enum Spared {
    Leader,
    Followers,
    /// The leader is unknown.
    Nodes(Vec<Name>),
}

impl Spared {
    /// Whether the verdict claims what these nodes were not tested for: consistency without a failover, or
    /// availability in a role that was never isolated.
    fn limits(&self, kind: Kind) -> bool {
        match kind {
            Kind::CP | Kind::CHalts => !matches!(self, Spared::Followers),
            Kind::AP => !matches!(self, Spared::Nodes(_)),
            _ => false,
        }
    }
}

impl fmt::Display for Spared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Spared::Leader => f.write_str("the leader was not isolated"),
            Spared::Followers => f.write_str("no follower was isolated"),
            Spared::Nodes(nodes) => write!(f, "no partition left {} in a minority", list(nodes)),
        }
    }
}

impl<'a> Scope<'a> {
    pub fn of(inputs: &'a Inputs, context: &'a Context, partitions: &'a [Exercised]) -> Scope<'a> {
        let all = inputs.partitions.iter().zip(partitions);
        let judged = all.filter(|(_, (it, _))| matches!(it.exercise, Exercise::Exercised { .. }));
        Scope { inputs, context, judged: judged.map(|(it, (_, cells))| (it, cells)).collect() }
    }

    /// The shortest partition in which a later failover would change this verdict.
    fn without_failover(&self, kind: Kind) -> Option<(&'a Partition, &'a Cells)> {
        let can_change = matches!(kind, Kind::CP | Kind::CHalts | Kind::Mixed);
        let open = self.judged.iter().filter(|(_, cells)| can_change && cells.awaits_failover());
        open.copied().min_by_key(|(partition, _)| seconds(partition))
    }

    /// Why this verdict would be premature.
    pub fn healed_too_soon(&self, kind: Kind) -> Option<String> {
        let failover @ Failover::Within(time) = self.context.failover else { return None };
        let (partition, cells) =
            self.without_failover(kind).filter(|(it, _)| failover.may_follow(it))?;
        let state = match cells.sides().iter().find(|side| cells.is_served(side)) {
            Some(side) => format!("{} kept serving alone", list(side)),
            None if cells.division == Division::Halted => "no side served some keys".into(),
            None if cells.division == Division::Clean => {
                "each side kept serving its own keys".into()
            }
            None => "no side served".into(),
        };
        Some(format!(
            "in partition {}, {state} for {} s, but a failover may take {} s{}",
            partition.name,
            seconds(partition),
            time.as_secs(),
            self.context.failover_advice,
        ))
    }

    /// The role whose isolation could have refuted this verdict, if no partition isolated it.
    pub fn untested_role(&self, kind: Kind) -> Option<String> {
        let is_required = self.context.requires_roles && self.context.failover != Failover::Never;
        let spared = self.spared(kind).filter(|it| is_required && it.limits(kind))?;
        (!matches!(spared, Spared::Nodes(_)))
            .then(|| format!("{spared}, which could refute {kind}"))
    }

    /// Clauses that qualify this verdict.
    pub fn caveats(&self, kind: Kind) -> Vec<String> {
        if matches!(kind, Kind::Inconclusive | Kind::SingleCopy) || self.judged.is_empty() {
            return Vec::new();
        }
        let absent =
            self.without_failover(kind).map(|(partition, _)| match self.context.failover {
                Failover::Never => "the target declares no failover".into(),
                Failover::Within(time) if time.is_zero() => {
                    format!("no failover within {} s", seconds(partition))
                }
                Failover::Within(time) => format!("no failover within {} s", time.as_secs()),
            });
        let one_sided = self.judged.iter().all(|(_, cells)| cells.is_one_sided());
        let one_sided = one_sided.then(|| "the front end observed one side at a time".into());
        // A node that was down explains `neither` already.
        let is_down =
            |(_, cells): &(_, &Cells)| cells.at_level(Level::Unavailable).next().is_some();
        let is_explained = kind == Kind::Neither && self.judged.iter().any(is_down);
        let slow = self.slow_failover().filter(|_| !is_explained);
        let spared = self.spared(kind).filter(|it| it.limits(kind)).map(|it| it.to_string());
        [absent, slow, spared, one_sided].into_iter().flatten().collect()
    }

    /// The clause on spared nodes, unless it is among the [caveats](Self::caveats).
    pub fn remark(&self, kind: Kind) -> Option<String> {
        self.spared(kind).filter(|it| !it.limits(kind)).map(|it| it.to_string())
    }

    fn slow_failover(&self) -> Option<String> {
        let mut available =
            self.judged.iter().flat_map(|(_, cells)| cells.at_level(Level::Available));
        let cell =
            available.find(|cell| cell.whole.is_settled && cell.whole.level != Level::Available)?;
        let allowance = self.inputs.availability.failover_allowance.as_secs_f64();
        Some(format!(
            "{} had an outage beyond the `failover-allowance` of {allowance} s",
            cell.node
        ))
    }

    fn spared(&self, kind: Kind) -> Option<Spared> {
        if matches!(kind, Kind::Inconclusive | Kind::SingleCopy) || self.judged.is_empty() {
            return None;
        }
        // The leaders of storage nodes are unknown.
        let storage = self.context.storage;
        let leaders =
            self.judged.iter().map(|(partition, _)| self.context.leader_before(partition));
        let Some(leaders) = leaders.collect::<Option<Vec<&Name>>>().filter(|_| storage.is_empty())
        else {
            let nodes =
                if storage.is_empty() { &self.inputs.availability.nodes[..] } else { storage };
            let is_spared =
                |node: &&Name| !self.judged.iter().any(|(_, cells)| cells.isolates(node));
            let spared = Vec::from_iter(nodes.iter().filter(is_spared).cloned());
            return (!spared.is_empty()).then_some(Spared::Nodes(spared));
        };
        let each = || self.judged.iter().map(|(_, cells)| *cells).zip(leaders.iter().copied());
        let isolates_follower = |(cells, leader): (&Cells, &Name)| {
            cells.sides().iter().flatten().any(|node| node != leader && cells.isolates(node))
        };
        if !each().any(|(cells, leader)| cells.isolates(leader)) {
            return Some(Spared::Leader);
        }
        (!each().any(isolates_follower)).then_some(Spared::Followers)
    }
}

fn seconds(partition: &Partition) -> u64 {
    partition.heal_commanded.since(partition.began).as_secs()
}
