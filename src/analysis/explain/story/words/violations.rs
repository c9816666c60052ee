//! What was wrong: with the values if they show it, or else with the checker's proof.

use std::time::Duration;

use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{Name, Operation, Value};
use splitbrain_support::text::{self, seconds};

use super::Words;
use crate::explain::story::cluster::abbreviated;
use crate::explain::story::facts::{Act, Fate, Sequel};
use crate::explain::story::values::is_removal;
use crate::input::describe;
use crate::input::describe::{is_read, is_transaction};
use crate::judge::checks::{Role, ServerFailure};

/// Columns of the longest proof that a step has. A cycle of six transactions fits.
const PROOF: usize = 640;
/// The starts of the checkers' sentences on how a counterexample was selected.
const ABOUT_COUNTEREXAMPLE: [&str; 2] = ["Shown are ", "This counterexample "];
/// The start of the proof that a counter's read is impossible.
const OF_COUNTER: &str = "a read of key ";

impl Words<'_> {
    pub(super) fn early_violation(&self, check: &str, act: Option<&Act>) -> String {
        let mut text = format!("the {check} check was violated before any fault");
        text.extend(act.map(|it| format!(", when {}", self.act(it))));
        text + "; the other steps show a later violation"
    }

    pub(super) fn stale(
        &self,
        read: &Act,
        missed: &Operation,
        age: Option<Duration>,
        is_deposed: bool,
        fate: Option<Fate>,
    ) -> String {
        let is_named = is_deposed && read.actor.server().is_some() && self.is_store();
        let role = if is_named { "the deposed leader " } else { "" };
        let (served, missed) = (format!("{role}{}", self.act(read)), self.line(missed));
        let age = age.map_or(String::new(), |it| format!(" for {}", text::duration(it)));
        let stale = match is_read(&read.operation) {
            true => format!("stale{age}"),
            false => format!("although its expected value had been stale{age}"),
        };
        match fate {
            Some(Fate::AtNoReplica) => format!("{served}, and afterwards no replica had {missed}"),
            Some(Fate::NeverRead) => format!("{served}, {stale}; no read ever saw {missed}"),
            None => format!("{served}, {stale}"),
        }
    }

    /// `w(50) was gone (r -> 47), like other writes that n1 had acknowledged`.
    pub(super) fn loss(
        &self,
        write: &Operation,
        read: Option<&Operation>,
        others: usize,
        servers: &[Name],
    ) -> String {
        if let Some(text) = read.and_then(|it| self.exchange_without(it, write)) {
            return text;
        }
        let mut text = match is_transaction(write) {
            true => "a write of that transaction was gone".into(),
            false if write.is_delete() => "the deleted value was back".into(),
            false if is_removal(write) => format!("{} was undone", self.line(write)),
            false => format!("{} was gone", self.line(write)),
        };
        let read = read.filter(|_| write.written().is_some());
        text.extend(read.map(|it| format!(" ({})", self.line(it))));
        if others > 0 {
            let (other, writes) =
                if others == 1 { ("another", "write") } else { ("other", "writes") };
            text += if is_removal(write) { "; also lost: " } else { ", like " };
            text += &match servers {
                [] => format!("{other} acknowledged {writes}"),
                _ => format!("{other} {writes} that {} had acknowledged", self.list(servers)),
            };
        }
        if is_transaction(write) { self.with_proof(text) } else { text }
    }

    /// `the replicas still differed on k3: n1 and n2 held 2, and n3 held 1. They agreed by 42.7 s`.
    pub(super) fn divergence(&self, reads: &[Act], sequel: Option<&Sequel>) -> String {
        let are_replicas = self.is_store() && reads.iter().all(|it| it.actor.is_replica());
        let mut text = match reads.first().filter(|_| are_replicas) {
            Some(first) => {
                let key = self.on_key_of(&first.operation);
                format!("the replicas still differed{key}: {}", self.holdings(reads))
            }
            None => {
                let reads = Vec::from_iter(reads.iter().map(|it| self.act(it)));
                format!("the replicas still differed: {}", reads.join(", "))
            }
        };
        if reads.iter().any(|it| matches!(it.operation.output, Value::List(_))) {
            text = self.with_proof(text);
        }
        match sequel {
            Some(Sequel::Agreed { by, is_after_write }) => {
                let cause = if *is_after_write { ", after another write" } else { "" };
                format!("{text}. They agreed on it by {}{cause}", seconds::instant(*by, 1))
            }
            Some(Sequel::Unchanged(period)) => {
                let length = text::duration(period.end.since(period.start));
                format!("{text}. None had changed for {length} when they were last read")
            }
            None => format!("{text}. No later read shows them in agreement"),
        }
    }

    /// `n1 and n2 held 2, n3 held 1`.
    fn holdings(&self, reads: &[Act]) -> String {
        let mut groups: Vec<(&Value, Vec<&Name>)> = Vec::new();
        for Act { operation, actor, .. } in reads {
            match groups.iter_mut().find(|(value, _)| **value == operation.output) {
                Some((_, nodes)) => nodes.extend(actor.server()),
                None => groups.push((&operation.output, Vec::from_iter(actor.server()))),
            }
        }
        let clauses = groups
            .iter()
            .map(|(value, nodes)| format!("{} held {}", self.list(nodes), abbreviated(value)));
        Vec::from_iter(clauses).join(", ")
    }

    pub(super) fn failure(&self) -> String {
        let role = self.subject.and_then(|it| it.result).map(|it| it.role());
        match self.subject {
            // The step has the time of the deadline, and not that of the outage.
            Some(it) if role == Some(Role::Server(ServerFailure::NoRecovery)) => {
                format!("the run stopped waiting: {}", self.labelled(&it.finding.summary))
            }
            Some(it) if role != Some(Role::Command) => self.labelled(&it.finding.summary),
            _ => "the command failed".into(),
        }
    }

    /// The clause with the checker's proof, which is whole or left out.
    pub(super) fn with_proof(&self, clause: String) -> String {
        let Some(subject) = self.subject else { return clause };
        let Witness { sentence, instead, .. } = describe::as_sent(self.run, subject.witness);
        let is_of_proof = |it: &&str| {
            !it.is_empty() && !ABOUT_COUNTEREXAMPLE.iter().any(|start| it.starts_with(start))
        };
        let sentences = sentence.trim_end_matches('.').split(". ").filter(is_of_proof);
        let mut sentences = Vec::from_iter(sentences.map(String::from));
        let correct = match self.run.plan.workload.code() {
            Some(_) => "With a correct client and store",
            None => "In a correct store",
        };
        sentences.extend(instead.map(|it| format!("{correct}, {it}")));
        let mut proof = self.record.prefix.remove_from(&sentences.join(". "));
        if self.run.plan.workload.code().is_some() {
            // The user's function is `read`, under whichever name the history has its final calls.
            proof = proof.replace("the replica-read ", "the read ");
        }
        // The clause has that read already.
        if let Some((_, rest)) =
            proof.strip_prefix(OF_COUNTER).and_then(|it| it.split_once(", although "))
        {
            return format!("{clause}, although {rest}");
        }
        match proof.chars().next() {
            None => clause,
            Some(_) if text::columns(&proof) > PROOF => {
                format!(
                    "{clause}. The counterexample has the proof, which is too long for this list"
                )
            }
            Some(first) if first.is_uppercase() => format!("{clause}. {proof}"),
            Some(_) => format!("{clause}: {proof}"),
        }
    }

    /// Whether operations are worded as reads and writes, rather than as the user's own requests or calls.
    fn is_store(&self) -> bool {
        !self.run.is_application() && self.run.plan.workload.code().is_none()
    }
}
