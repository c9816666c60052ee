//! Compares a story with the truth: its facts, their order, the nodes that its text credits, its diagrams and
//! its title.

use std::collections::BTreeSet;
use std::time::Duration;

use regex_lite::Regex;
use splitbrain_analysis::explain::story::facts::{
    Act, Completed, Downtime, Extent, Fact, Fate, Remark, Sequel,
};
use splitbrain_analysis::explain::story::{Cluster, Event, Liveness, Step, Story};
use splitbrain_analysis::input::servers::Actor;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Name, Operation, Outcome, Time};

use super::truth::{SAMPLING, Truth, position};
use crate::process::Condition;
use crate::replicated::{Data, Handled, NODES, items};

/// The error says why the statement is false.
type Verdict<T = ()> = Result<T, String>;

fn require(holds: bool, otherwise: &str) -> Verdict {
    if holds { Ok(()) } else { Err(otherwise.into()) }
}

pub fn false_statements(story: &Story, truth: &Truth) -> Vec<String> {
    let (mut wrong, mut previous) = (Vec::new(), None);
    for Step { event, cluster } in &story.steps {
        let instant = truth.fact(event);
        let happened = instant.clone().ok().flatten();
        let is_reversed = previous.zip(happened).is_some_and(|(previous, own)| own < previous);
        previous = happened;
        let verdicts = [
            instant.map(drop),
            require(event.is_concurrent || !is_reversed, "it preceded the previous step"),
            truth.credits(event),
            truth.diagram(event, cluster, story.key.as_ref()),
        ];
        let reasons = verdicts.into_iter().filter_map(Result::err);
        wrong.extend(reasons.map(|why| format!("{}  {}: {why}", event.time, event.text)));
    }
    let of_anomaly = usize::from(super::transactions::anomaly(story).is_some());
    let captions = story.captions[of_anomaly..].iter().filter(|it| !truth.shows(&it.name, story));
    wrong.extend(captions.map(|it| format!("the title names \"{}\"", it.name)));
    wrong
}

impl Truth {
    /// Returns when it really happened, if it is an instant.
    fn fact(&self, event: &Event) -> Verdict<Option<Time>> {
        let (time, nodes) = (event.time, || event.nodes.iter().map(|it| position(it)));
        let led = |all: &[Name]| all.iter().all(|it| self.led_lately(position(it), time));
        let terms = |node: &Name| {
            let node = position(node);
            self.journal.terms.iter().filter(move |it| it.node == node).map(|it| &it.period)
        };
        match &event.fact {
            Fact::Start { leaders } => require(led(leaders), "it did not lead")?,
            Fact::Fault { leaders, .. } => {
                let period = time..event.until.unwrap_or(Time::MAX);
                let has_fault = nodes().all(|it| self.faults(it).contains(&period));
                require(has_fault, "no fault began and ended at these times")?;
                require(led(leaders), "it did not lead")?;
                return Ok(Some(time));
            }
            Fact::Heal { .. } => {
                let ends = |node| self.faults(node).iter().any(|it| it.end == time);
                require(nodes().all(ends), "no fault ended then")?;
                return Ok(Some(time));
            }
            Fact::NoFault => require(!nodes().any(|it| self.is_affected(it, time)), "one did")?,
            Fact::Election { node, is_again, concurrent } => {
                let term = terms(node).rfind(|it| it.start <= time).ok_or("it never led")?;
                require(time - SAMPLING < term.start, "it had led for longer")?;
                require(!is_again || terms(node).any(|it| it != term), "it had not led before")?;
                concurrent.iter().try_for_each(|it| self.fact(it).map(drop))?;
                return Ok(Some(term.start));
            }
            Fact::Demotion { node } => {
                let is_then = |it: &Time| (time - SAMPLING..=time).contains(it);
                let end = terms(node).map(|it| it.end).find(is_then);
                return end.map(Some).ok_or("it did not step down then".into());
            }
            Fact::Service { since, groups, is_direct } => {
                let has_transactions = matches!(self.journal.data, Data::Lists(_));
                require(!has_transactions || !event.text.contains("write"), "some only read")?;
                groups.iter().try_for_each(|it| self.service(it, *since, time, *is_direct))?;
            }
            Fact::Outage(downtime) => self.outage(event, downtime)?,
            Fact::Operation { act, remark } => {
                let handled = self.act(act)?;
                remark.iter().try_for_each(|it| self.remark(it, handled))?;
                return Ok(handled.filter(|_| !act.is_pending).map(|it| it.time));
            }
            Fact::SplitBrain { leaders, writes } => {
                for (leader, write) in leaders.iter().zip(&**writes) {
                    let handled = self.handled(write.index).ok_or("no node applied it")?;
                    require(handled.replica == position(leader), "another node applied it")?;
                    let leads = |it: &Name| self.journal.leads(position(it), handled.time);
                    require(leaders.iter().all(leads), "only one led")?;
                }
            }
            Fact::EarlyViolation { act, .. } => {
                act.iter().try_for_each(|it| self.act(it).map(drop))?;
                require(self.precedes_faults(time), "a fault preceded it")?;
            }
            Fact::Stale { read, missed, age, is_deposed, fate } => {
                let handled = self.act(read)?.ok_or("no node served it")?;
                self.stale(handled, missed, *age, *fate)?;
                let is_named = *is_deposed && read.actor.server().is_some();
                require(
                    !is_named || self.was_deposed(handled.server, handled.time),
                    "it was not deposed",
                )?;
                return Ok(Some(handled.time));
            }
            Fact::Loss { write, read, others, .. } => {
                let write = self.write(write.index).ok_or("no node applied it")?;
                let handled = read.as_ref().and_then(|it| self.handled(it.index));
                let is_missed = handled.is_none_or(|it| !write.is_at(it.replica, it.time));
                require(is_missed, "the read's replica had it")?;
                require((0..NODES).all(|it| !write.is_at(it, self.end)), "a replica kept it")?;
                require(*others < self.lost_count(), "fewer were lost")?;
            }
            Fact::Divergence { reads, sequel } => self.divergence(reads, sequel.as_ref(), time)?,
            Fact::Contradiction(act) => return Ok(self.act(act)?.map(|it| it.time)),
            Fact::Exit(_) => return Err("no process exited by itself".into()),
            Fact::Failure | Fact::CrashState(_) | Fact::End => {}
        }
        Ok(None)
    }

    /// Returns what the store did with the operation.
    fn act(&self, Act { operation, actor, .. }: &Act) -> Verdict<Option<&Handled>> {
        let (handled, recorded) = (self.handled(operation.index), self.recorded(operation.index));
        match operation.outcome {
            Outcome::Ok => require(handled.is_some(), "no node handled it")?,
            Outcome::Fail => require(handled.is_none(), "a node applied it")?,
            Outcome::Info => {}
        }
        match (actor, handled) {
            (Actor::Server { node, .. }, Some(handled)) => {
                require(handled.server == position(node), &format!("{node} was not its server"))?;
                let held = self.journal.value(position(node), &handled.request.key, handled.time);
                require(!actor.is_replica() || held == operation.output, "it held another value")?;
            }
            (Actor::Server { node, .. } | Actor::ClientOf(node), _) => {
                require(recorded.node.as_ref() == Some(node), "it was another node's client")?;
            }
            (Actor::Process(_), _) => return Err("its client had a node".into()),
        }
        Ok(handled)
    }

    fn remark(&self, remark: &Remark, handled: Option<&Handled>) -> Verdict {
        let Some(&Handled { server, time, .. }) = handled else {
            return require(matches!(remark, Remark::FirstMissedBy(_)), "no node handled it");
        };
        let successes = || self.successes().map(|it| it.1).filter(|it| it.server == server);
        match remark {
            Remark::FirstMissedBy(node) => {
                let mut writes = self.journal.writes.iter();
                let write =
                    writes.find(|it| (it.handled.server, it.handled.time) == (server, time));
                let later = time + Duration::from_secs(1);
                require(write.is_some_and(|it| !it.is_at(position(node), later)), "it arrived")
            }
            Remark::LastSuccess => {
                let is_alike = |it: &Handled| Some(it.is_read()) == handled.map(Handled::is_read);
                require(!successes().any(|it| time < it.time && is_alike(it)), "others followed")
            }
            Remark::InMinority { writes } => {
                require(self.is_isolated(server, time), "it was not cut off")?;
                let fault = self.faults(server).into_iter().find(|it| it.contains(&time)).unwrap();
                let actual =
                    successes().filter(|it| !it.is_read() && fault.contains(&it.time)).count();
                // One write can span each end of the fault.
                require(
                    (*writes..=writes + 2).contains(&actual),
                    &format!("the count was {actual}"),
                )
            }
        }
    }

    fn service(&self, group: &Completed, since: Time, until: Time, is_direct: bool) -> Verdict {
        let nodes = Vec::from_iter(group.nodes.iter().map(|it| position(it)));
        let mut counts = [0, 0];
        for (operation, handled) in self.successes().filter(|it| it.0.class().is_some()) {
            let is_theirs =
                nodes.contains(if is_direct { &handled.server } else { &handled.client });
            if is_theirs && since <= operation.invoke && operation.complete <= Some(until) {
                counts[usize::from(operation.class() == Some(Class::Write))] += 1;
            }
        }
        require(counts == [group.reads, group.writes], &format!("the counts were {counts:?}"))
    }

    fn outage(&self, event: &Event, downtime: &Downtime) -> Verdict {
        let nodes = Vec::from_iter(event.nodes.iter().map(|it| position(it)));
        let start = downtime.since.unwrap_or(event.time);
        for (class, length, _) in
            downtime.lengths.iter().filter(|_| downtime.extent != Extent::SomeRequests)
        {
            let is_counted = |(operation, handled): &(&Operation, &Handled)| {
                nodes.contains(if downtime.is_direct { &handled.server } else { &handled.client })
                    && operation.class() == Some(*class)
            };
            let mut times = Vec::from_iter(self.successes().filter(is_counted).map(|it| it.1.time));
            times.extend([Time(0), self.end]);
            times.sort();
            let (from, to) = (start, event.until.unwrap_or(self.end));
            let gaps = times.windows(2).filter(|it| it[0] < to && from < it[1]);
            let longest = gaps.map(|it| it[1].since(it[0])).max().unwrap_or_default();
            require(*length <= longest + SAMPLING, &format!("the longest gap was {longest:?}"))?;
        }
        Ok(())
    }

    fn stale(
        &self,
        read: &Handled,
        missed: &Operation,
        age: Option<Duration>,
        fate: Option<Fate>,
    ) -> Verdict {
        let write = self.write(missed.index).ok_or("no node applied the missed write")?;
        let Handled { time, request, .. } = &write.handled;
        require(*time + age.unwrap_or_default() <= read.time, "the write was more recent")?;
        require(read.result != request.value, "it returned the write")?;
        let holds = |node| self.journal.value(node, &request.key, self.end) == request.value;
        let returns =
            |(_, it): (_, &Handled)| it.request.key == request.key && it.result == request.value;
        match fate {
            Some(Fate::AtNoReplica) => require(!(0..NODES).any(holds), "a replica had it"),
            Some(Fate::NeverRead) => require(!self.successes().any(returns), "a read saw it"),
            None => Ok(()),
        }
    }

    fn divergence(&self, reads: &[Act], sequel: Option<&Sequel>, time: Time) -> Verdict {
        reads.iter().try_for_each(|it| self.act(it).map(drop))?;
        let key = reads[0].operation.key.as_ref().unwrap();
        let nodes =
            Vec::from_iter(reads.iter().filter_map(|it| it.actor.server()).map(|it| position(it)));
        let values =
            |time| Vec::from_iter(nodes.iter().map(|it| self.journal.value(*it, key, time)));
        let agree = |time| BTreeSet::from_iter(values(time)).len() == 1;
        require(!agree(time), "they agreed")?;
        match sequel {
            Some(Sequel::Agreed { by, .. }) => {
                require(time < *by && agree(*by), "they differed then")
            }
            Some(Sequel::Unchanged(period)) => {
                require(values(period.start) == values(period.end), "one changed")?;
                require(!agree(period.end), "they agreed")
            }
            None => Ok(()),
        }
    }

    /// Whether the node had led, and another was elected since.
    fn was_deposed(&self, node: usize, time: Time) -> bool {
        let terms = Vec::from_iter(self.journal.terms.iter().filter(|it| it.period.start <= time));
        terms.iter().any(|it| it.node == node) && terms.last().is_some_and(|it| it.node != node)
    }

    fn precedes_faults(&self, time: Time) -> bool {
        (0..NODES).flat_map(|it| self.faults(it)).all(|it| time <= it.start)
    }

    /// Reads the text, so that it also finds a false wording of a true fact.
    fn credits(&self, event: &Event) -> Verdict {
        let credit =
            r"(clients? of )?((?:n\d(?:, | and )?)+) (?:had )?(?:acknowledged|served|held)";
        let operations = event.operations.iter().filter_map(|it| self.handled(*it));
        let mut servers = BTreeSet::from_iter(operations.flat_map(|it| match event.fact {
            Fact::SplitBrain { .. } => [it.replica],
            _ => [it.server],
        }));
        match event.fact {
            Fact::Service { .. } | Fact::Outage(_) => return Ok(()),
            Fact::Loss { .. } => servers = self.lost().iter().map(|it| it.handled.server).collect(),
            _ => {}
        }
        for found in Regex::new(credit).unwrap().captures_iter(&event.text) {
            for node in found[2].split([' ', ',']).filter(|it| it.starts_with('n')) {
                let is_true = found.get(1).is_some() || servers.contains(&position(node));
                require(is_true, &format!("{node} served no such operation"))?;
            }
        }
        Ok(())
    }

    fn diagram(&self, event: &Event, cluster: &Cluster, key: Option<&Name>) -> Verdict {
        for (node, view) in cluster.nodes.iter().enumerate() {
            let is_drawn = |(operation, it): (&Operation, &Handled)| {
                let value = if it.is_read() { &it.result } else { &it.request.value };
                let forms = [format!("{value:#}"), format!("{} values", items(value).len())];
                (it.server, Some(&it.request.key)) == (node, key)
                    && operation.complete <= Some(event.time)
                    && view.value.as_ref().is_some_and(|it| forms.contains(it))
            };
            let has_value = view.value.is_none() || self.successes().any(is_drawn);
            require(has_value, &format!("{} never had the value that is drawn", view.name))?;
            let leads = !view.leader || self.led_lately(node, event.time);
            require(leads, &format!("{} is drawn as leader", view.name))?;
            let state = match self.condition(node, event.time) {
                Condition::Running => Liveness::Up,
                Condition::Stopping if matches!(event.fact, Fact::Fault { .. }) => Liveness::Down,
                Condition::Stopping => Liveness::Up,
                Condition::Paused => Liveness::Paused,
                Condition::Down => Liveness::Down,
            };
            require(view.state == state, &format!("{} was {state:?}", view.name))?;
        }
        // A violation also shows the partition in which its operation began.
        let times = event.operations.iter().map(|it| self.recorded(*it).invoke).chain([event.time]);
        let is_blocked = |from: &Name, to: &Name| {
            times.clone().any(|it| self.is_blocked(position(from), position(to), it))
        };
        require(cluster.blocked.iter().all(|it| is_blocked(&it.from, &it.to)), "a link was open")
    }

    fn shows(&self, caption: &str, story: &Story) -> bool {
        let (operations, time) = story.violation.as_ref().unwrap();
        let stale = story.steps.iter().find_map(|it| match &it.event.fact {
            Fact::Stale { read, .. } => self.handled(read.operation.index),
            _ => None,
        });
        let terms = &self.journal.terms;
        match caption {
            "stale read" => stale.is_some(),
            "split brain" => terms.windows(2).any(|it| it[1].period.start < it[0].period.end),
            "deposed leader's read" => {
                stale.is_some_and(|it| self.was_deposed(it.replica, it.time))
            }
            "an isolated node served old data" => {
                stale.is_some_and(|it| self.is_isolated(it.server, it.time))
            }
            "lagging replica" => stale.is_some_and(|read| {
                let value = |node, time| self.journal.value(node, &read.request.key, time);
                let catches_up = |it| value(it, self.end) == value(read.replica, self.end);
                (0..NODES).any(|it| value(it, read.time) != read.result && catches_up(it))
            }),
            "rollback" => operations.iter().filter_map(|it| self.write(it.index)).any(|write| {
                let leader = write.handled.replica;
                !write.is_at(leader, self.end)
                    && terms
                        .iter()
                        .any(|it| it.node != leader && write.handled.time < it.period.end)
            }),
            "divergence" => operations.iter().filter_map(|it| it.key.as_ref()).any(|key| {
                let values = (0..NODES).map(|it| self.journal.value(it, key, *time));
                BTreeSet::from_iter(values).len() > 1
            }),
            "no fault is needed" if matches!(self.journal.data, Data::Lists(age) if !age.is_zero()) => {
                true
            }
            "no fault is needed" => self.successes().any(|(_, read)| {
                let differs =
                    |it| self.journal.value(it, &read.request.key, read.time) != read.result;
                read.is_read() && self.precedes_faults(read.time) && (0..NODES).any(differs)
            }),
            _ => false,
        }
    }
}
