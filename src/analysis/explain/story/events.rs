//! The events of faults, elections and the service of the cluster.

use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_store::exits::Exit;

use super::facts::{Completed, Fact};
use super::patterns::Failover;
use super::record::{Record, is_at};
use super::{Event, Liveness};
use crate::cluster::LeaderSpan;
use crate::cluster::faults::Fault;
use crate::input::describe::end;
use crate::run_data::RunData;

impl Event {
    pub(super) fn new(time: Time, fact: Fact) -> Event {
        Event {
            kind: fact.kind(),
            time,
            until: None,
            bounds: time..time,
            is_concurrent: false,
            fact,
            text: String::new(),
            nodes: Vec::new(),
            operations: Vec::new(),
        }
    }

    /// Adds the operations, and their servers as far as they are known.
    pub(super) fn about<'o>(
        mut self,
        run: &RunData,
        operations: impl IntoIterator<Item = &'o Operation>,
    ) -> Event {
        for operation in operations {
            self.operations.push(operation.index);
            let server = run.actor(operation).server().cloned();
            self.nodes.extend(server.filter(|it| !self.nodes.contains(it)));
        }
        self
    }
}

impl Record<'_> {
    /// `next` is the time of the story's next event.
    pub fn start(&self, next: Time) -> Event {
        let next = self.disturbed.map_or(next, |it| it.min(next));
        let times = [
            self.claimants.claims.first().map(|it| it.from),
            self.run.phases.first().map(|it| it.from),
        ];
        let time = times.into_iter().flatten().filter(|it| *it < next).max().unwrap_or_default();
        let leaders = self.leaders(time).into_iter().cloned().collect();
        Event::new(time, Fact::Start { leaders })
    }

    /// `previous` is the time of the story's previous event.
    pub fn end(&self, previous: Time) -> Event {
        Event::new(self.run.history.end.max(previous), Fact::End)
    }

    /// It begins when it was commanded, because a node may react long before the injection is complete.
    /// `others` counts the suspects without a step.
    pub fn fault(&self, fault: &Fault<'_>, others: usize) -> Event {
        let leaders = self.leaders_before(fault.commanded).into_iter().cloned().collect();
        let fact = Fact::Fault { position: self.position(fault), leaders, others };
        Event {
            until: Some(fault.ended).filter(|_| !fault.is_brief()),
            bounds: fault.commanded..fault.began,
            nodes: fault.nodes(),
            ..Event::new(fault.commanded, fact)
        }
    }

    fn position(&self, fault: &Fault<'_>) -> usize {
        self.faults.iter().take_while(|it| *it != fault).count()
    }

    pub fn no_fault(&self, nodes: &[Name], time: Time) -> Event {
        Event { nodes: nodes.to_vec(), ..Event::new(time, Fact::NoFault) }
    }

    pub fn heal(&self, fault: &Fault<'_>) -> Option<Event> {
        if fault.is_brief() || fault.partition().is_some_and(|it| it.healed.is_none()) {
            return None;
        }
        let nodes = fault.nodes();
        // The step is the start of a restart, which may never complete.
        let is_restart = nodes.first().is_some_and(|it| fault.state(it) == Liveness::Down);
        let bounds = fault.ended..if is_restart { fault.ended } else { fault.healed };
        let fact = Fact::Heal { position: self.position(fault) };
        Some(Event { bounds, nodes, ..Event::new(fault.ended, fact) })
    }

    pub fn election(&self, term: &LeaderSpan) -> Event {
        self.term_start(term, false)
    }

    /// An election that replaced the winner of the previous one.
    pub fn second_election(&self, term: &LeaderSpan) -> Event {
        let has_led =
            self.claimants.claims.iter().any(|it| it.node == term.node && it.from < term.from);
        self.term_start(term, has_led)
    }

    fn term_start(&self, term: &LeaderSpan, is_again: bool) -> Event {
        let fact = Fact::Election { node: term.node.clone(), is_again, concurrent: Vec::new() };
        let bounds = self.claimants.last_seen_following(term)..term.from;
        Event { bounds, nodes: vec![term.node.clone()], ..Event::new(term.from, fact) }
    }

    /// `None` unless the old leader outlasted the election, and later reported that it does not lead.
    pub fn demotion(&self, Failover { old, new, .. }: Failover<'_>) -> Option<Event> {
        let time = self.first_denial(old, new.from)?;
        let claim = self.claimants.claims.iter().rfind(|it| it.node == *old && it.from < time)?;
        let event = Event::new(time, Fact::Demotion { node: old.clone() });
        Some(Event { bounds: claim.to..time, nodes: vec![old.clone()], ..event })
    }

    pub fn exit(&self, exit: &Exit) -> Event {
        Event { nodes: vec![exit.node.clone()], ..Event::new(exit.time, Fact::Exit(exit.clone())) }
    }

    /// What the clients of each node completed in a period, at the last of those responses.
    pub fn service(&self, from: Time, to: Time) -> Event {
        let all = self.run.history.operations.iter();
        let sent = Vec::from_iter(
            all.filter(|it| (from..to).contains(&it.invoke) && it.class().is_some()),
        );
        let rule = ServiceRule::new(&self.run.history.operations, &self.run.cluster.windows);
        let served = Vec::from_iter(sent.iter().filter(|it| rule.is_served(it) && end(it) < to));
        let mut groups: Vec<Completed> = Vec::new();
        let nodes = self.run.plan.target.nodes.all_names().into_iter();
        for node in nodes.filter(|node| sent.iter().any(|it| is_at(it, node))) {
            let [reads, writes] = [Class::Read, Class::Write].map(|class| {
                served.iter().filter(|it| is_at(it, &node) && it.class() == Some(class)).count()
            });
            let is_alike =
                |it: &&mut Completed| (it.reads > 0, it.writes > 0) == (reads > 0, writes > 0);
            match groups.iter_mut().find(is_alike) {
                Some(group) => {
                    group.nodes.push(node);
                    group.reads += reads;
                    group.writes += writes;
                }
                None => groups.push(Completed { nodes: vec![node], reads, writes }),
            }
        }
        let time = served.iter().map(|it| end(it)).max().or(sent.last().map(|it| it.invoke));
        let fact = Fact::Service { since: from, groups, is_direct: self.is_direct() };
        Event::new(time.unwrap_or(from), fact)
    }

    /// Whether every successful request is known to have gone to its client's node.
    pub fn is_direct(&self) -> bool {
        let mut answered = self.run.history.operations.iter().filter(|it| it.answered());
        answered.all(|it| self.run.actor(it).server() == it.node.as_ref())
    }
}
