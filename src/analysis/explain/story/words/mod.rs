//! The text of every step.

mod application;
mod operations;
mod transactions;
mod violations;

use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::{Link, Partition};
use splitbrain_faults::FileEvent;
use splitbrain_support::text::{self, seconds};
pub(crate) use transactions::anomaly;

use super::facts::{Completed, Downtime, Extent, Fact};
use super::record::Record;
use super::subject::Subject;
use super::{Event, EventKind, Liveness};
use crate as analysis;
use crate::cluster::faults::{Fault, Source};
use crate::input::describe;
use crate::judge::outcome::Status;
use crate::run_data::RunData;

/// Nodes that a clause names.
const NAMED: usize = 4;
/// An injection that takes longer is stated with its end.
const SLOW_INJECTION: Duration = Duration::from_millis(500);
/// Bytes of the longest word that truncation drops instead of splitting it.
const WORD: usize = 20;

pub(super) struct Words<'a> {
    run: &'a RunData,
    record: &'a Record<'a>,
    /// `None` in a story without a violation.
    subject: Option<&'a Subject<'a>>,
}

impl<'a> Words<'a> {
    pub fn new(record: &'a Record<'a>, subject: Option<&'a Subject<'a>>) -> Words<'a> {
        Words { run: record.run, record, subject }
    }

    /// A clause without the time: `n2 became leader`.
    pub fn of(&self, event: &Event) -> String {
        let order = match (event.is_concurrent, event.kind) {
            (false, _) => "",
            // Leaders are sampled, so only the latest time is known.
            (true, EventKind::Leader) => "by this time, ",
            (true, _) => "concurrently, ",
        };
        self.record.prefix.remove_from(&format!("{order}{}", self.clause(event)))
    }

    fn clause(&self, event: &Event) -> String {
        match &event.fact {
            Fact::Start { leaders } => self.start(leaders),
            Fact::Fault { position, leaders, others } => {
                self.fault(&self.record.faults[*position], leaders, *others)
            }
            Fact::NoFault => format!("no fault affected {} at this time", self.list(&event.nodes)),
            Fact::Heal { position } => self.heal(&self.record.faults[*position]),
            Fact::Exit(exit) => self.labelled(&exit.to_string()),
            Fact::Election { node, is_again, concurrent } => {
                let mut text = format!("{} became leader", self.labelled(node));
                text.extend(is_again.then_some(" again"));
                text.extend(
                    concurrent.iter().map(|it| format!("; concurrently, {}", self.clause(it))),
                );
                text
            }
            Fact::Demotion { node } => format!("{} stepped down as leader", self.labelled(node)),
            Fact::Service { since, groups, is_direct } => self.service(*since, groups, *is_direct),
            Fact::Outage(downtime) => self.outage(&event.nodes, downtime),
            Fact::Operation { act, remark } => self.remarked(act, remark.as_ref()),
            Fact::SplitBrain { leaders, writes } => {
                self.split_brain(leaders, writes, event.until.map(|it| it.since(event.time)))
            }
            Fact::EarlyViolation { check, act } => self.early_violation(check, act.as_ref()),
            Fact::Stale { read, missed, age, is_deposed, fate } => {
                self.stale(read, missed, *age, *is_deposed, *fate)
            }
            Fact::Loss { write, read, others, servers } => {
                self.loss(write, read.as_deref(), *others, servers)
            }
            Fact::Divergence { reads, sequel } => self.divergence(reads, sequel.as_ref()),
            Fact::Contradiction(act) => self.with_proof(self.act(act)),
            Fact::Failure => self.failure(),
            Fact::CrashState(_) => event.text.clone(),
            Fact::End => self.end(),
        }
    }

    fn start(&self, leaders: &[Name]) -> String {
        let nodes = text::count(self.run.plan.target.nodes.selected().len(), "node", "nodes");
        match leaders {
            [] => format!("the run started with {nodes}"),
            leaders => format!("the run started with {nodes}, led by {}", self.list(leaders)),
        }
    }

    fn end(&self) -> String {
        let faults = match self.record.faults.len() {
            ..=1 => String::new(),
            all => format!(" after {all} faults"),
        };
        let outcome = &self.run.outcome;
        match (outcome.status, outcome.reasons.first()) {
            (Status::Pass, _) => format!("the run passed{faults}"),
            (_, Some(it)) if it.source == analysis::Source::Incomplete => {
                self.labelled(&it.message)
            }
            _ => format!("the run ended{faults}"),
        }
    }

    fn fault(&self, fault: &Fault<'_>, leaders: &[Name], others: usize) -> String {
        let mut text = match fault.source {
            Source::Partition(it) => self.partition(it, leaders),
            Source::Other(it) => {
                self.labelled(&it.label(self.run.plan.target.nodes.topology().selectable()))
            }
        };
        if !fault.is_brief() {
            text += &format!(" for {}", text::duration(fault.ended.since(fault.began)));
            if fault.began.since(fault.commanded) > SLOW_INJECTION {
                text += &format!(", in full effect from {}", seconds::instant(fault.began, 1));
            }
        }
        if let Some(FileEvent { node, file, call, at }) =
            fault.record().and_then(|it| it.crash_point())
        {
            text += &format!(", {at} {node}'s {call} call on {}", text::plain(file));
        }
        // The violation decides which of the files that a power cut damaged is named.
        let clues = self.subject.map(|_| describe::clues(self.run)).unwrap_or_default();
        let loss = fault.record().and_then(|it| it.loss(&clues));
        text.extend(loss.map(|it| format!("; {it}")));
        if fault.record().is_some_and(|it| it.had_nothing_to_discard()) {
            text += "; nothing had been written to the data directory";
        } else if !fault.is_verified() {
            text += " (not verified)";
        }
        if others > 0 {
            let others = text::count(others, "other fault", "other faults");
            text += &format!("; {others} may also be the cause");
        }
        text
    }

    fn partition(&self, partition: &Partition, leaders: &[Name]) -> String {
        let is_mutual = |Link { from, to }: &Link| {
            partition.cut.contains(&Link { from: to.clone(), to: from.clone() })
        };
        let topology = self.run.plan.target.topology();
        let side = |nodes: &[Name]| {
            let role = |it: &Name| if leaders.contains(it) { " (leader)" } else { "" };
            let named = nodes.iter().filter(|it| !topology.is_sidecar(it));
            let names = named.map(|it| format!("{it}{}", role(it)));
            self.list(&Vec::from_iter(names))
        };
        match &partition.components[..] {
            [large, small] if partition.cut.iter().all(is_mutual) => {
                format!("partition isolated {} from {}", side(small), side(large))
            }
            // The name of one that never healed begins with its kind.
            [] => self.labelled(&partition.name),
            _ => format!("partition {}", self.labelled(&partition.name)),
        }
    }

    fn heal(&self, fault: &Fault<'_>) -> String {
        let nodes = fault.nodes();
        match (fault.source, nodes.first().map(|it| fault.state(it))) {
            (Source::Partition(_), _) => "the partition healed".into(),
            (_, Some(Liveness::Down)) => format!("restart of {}", self.list(&nodes)),
            (_, Some(Liveness::Paused)) => format!("{} resumed", self.list(&nodes)),
            (Source::Other(it), _) => format!("the {} fault ended", it.fault),
        }
    }

    fn service(&self, since: Time, groups: &[Completed], is_direct: bool) -> String {
        // A transaction counts as a write even if it only reads.
        let has_transactions = self.run.history.operations.iter().any(describe::is_routed);
        let clause = |Completed { nodes, reads, writes }: &Completed| {
            let amount = match (*reads, *writes) {
                (0, 0) => "nothing".into(),
                (0, all) if has_transactions => text::count(all, "transaction", "transactions"),
                (reads, writes) => format!(
                    "{} and {}",
                    text::count(reads, "read", "reads"),
                    text::count(writes, "write", "writes")
                ),
            };
            match is_direct {
                true => format!("{} had served {amount}", self.list(nodes)),
                false => format!("the clients of {} had completed {amount}", self.list(nodes)),
            }
        };
        let clauses = Vec::from_iter(groups.iter().map(clause));
        match (clauses.is_empty(), &self.run.diagnosis.command) {
            (false, _) => format!("since {}, {}", seconds::instant(since, 1), clauses.join("; ")),
            (true, Some(_)) => "the command was the only client".into(),
            (true, None) => "no client sent a request".into(),
        }
    }

    /// `no node served reads for 3.1 s or writes for ≥ 52 s`.
    fn outage(&self, nodes: &[Name], downtime: &Downtime) -> String {
        let mut groups: Vec<(Vec<String>, String)> = Vec::new();
        for (class, length, is_ongoing) in &downtime.lengths {
            let length = text::length(*length, *is_ongoing);
            match groups.last_mut().filter(|(_, last)| *last == length) {
                Some((classes, _)) => classes.push(class.to_string()),
                None => groups.push((vec![class.to_string()], length)),
            }
        }
        let part = |(classes, length): &(Vec<String>, String)| {
            format!("{} for {length}", classes.join(" or "))
        };
        let (parts, nodes) = (Vec::from_iter(groups.iter().map(part)), self.list(nodes));
        let (some, no) = (parts.join(" and some "), parts.join(" and no "));
        let mut text = match (downtime.extent, downtime.is_direct) {
            (Extent::AllNodes, _) => format!("no node served {}", parts.join(" or ")),
            (Extent::SomeNodes, true) => format!("{nodes} served no {no}"),
            (Extent::SomeNodes, false) => format!("the clients of {nodes} completed no {no}"),
            (Extent::SomeRequests, true) => format!("{nodes} did not serve some {some}"),
            (Extent::SomeRequests, false) => {
                format!("the clients of {nodes} could not complete some {some}")
            }
        };
        text.extend(downtime.since.map(|it| format!(", since {}", seconds::instant(it, 1))));
        if downtime.lacks_failover {
            text += "; no failover was observed during the fault";
        }
        text
    }

    /// `n1, n2 and n3`, with their aliases.
    fn list<T: AsRef<str>>(&self, nodes: &[T]) -> String {
        self.labelled(&match nodes.len() {
            ..=NAMED => text::list(nodes),
            all => format!("{} and {} other nodes", nodes[0].as_ref(), all - 1),
        })
    }

    fn labelled(&self, text: &str) -> String {
        self.run.plan.target.topology().labelled(text)
    }

    /// The prefix of keys goes first, since a truncated one could not be removed.
    fn fit(&self, words: &str, width: usize) -> String {
        let whole = self.record.prefix.remove_from(words);
        let fitted = text::fit(&whole, width);
        match fitted.rsplit_once(' ').filter(|(_, cut)| fitted != whole && cut.len() <= WORD) {
            Some((start, _)) => format!("{} …", start.trim_end_matches([' ', '…'])),
            None => fitted,
        }
    }
}
