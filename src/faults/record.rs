//! The record of one injected fault: a line of `faults.jsonl`.

use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::{Partition, Proof, Pulse};

use super::choice::ALL_NODES;
use super::kinds::clock::CLOCK;
use super::kinds::partition::PARTITION;
use super::{Effect, NodeState, Options};
use crate::fault_names;

/// One fault of a run, as it was measured. A fault that could not be injected or healed ends the run
/// and has no record. One that was injected but had no effect is [`unverified`](Self::unverified).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FaultRecord {
    /// The key in the workload: `pause`.
    pub fault: String,
    /// The key and the affected nodes: `pause n1 (primary)`. See also [`label`](Self::label).
    pub name: String,
    #[serde(flatten, with = "options_and_effect")]
    pub options: Options,
    pub nodes: Vec<Name>,
    /// When the injection started.
    pub commanded: Time,
    /// When the fault was in effect on all its nodes.
    pub began: Time,
    /// When the heal started.
    pub heal_commanded: Time,
    /// When the heal was complete. A server may take longer to respond again.
    pub healed: Time,
    /// The evidence for the fault, for people: `all processes were paused`.
    #[serde(default)]
    pub seen: String,
    /// For a link fault: the measured one-way delay, median of all its links.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub one_way: Option<Duration>,
    /// For a link fault: the p99 one-way delay of the slowest link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub one_way_at_most: Option<Duration>,
    /// For a link fault: the leader at its start, if there was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<Name>,
    /// The harness's scheduler lag during the fault.
    pub pulse: Pulse,
}

impl FaultRecord {
    /// Whether the fault keeps this node from responding. One on a process beside the server does not.
    pub fn silences(&self, node: &Name) -> bool {
        super::fault(&self.fault).is_none_or(|fault| fault.leaves != NodeState::Up)
            && super::process::of(&self.options).is_none_or(|name| name == super::SERVER)
            && self.nodes.contains(node)
    }

    /// Whether it is an action, such as a restart, that is healed as soon as it is in effect.
    pub fn is_brief(&self) -> bool {
        super::fault(&self.fault).is_some_and(|kind| kind.is_brief(&self.options))
    }

    /// Whether it can destroy what a node has stored. An unknown kind can.
    pub fn may_lose_data(&self) -> bool {
        super::fault(&self.fault).is_none_or(|kind| kind.may_lose_data)
    }

    pub fn skews_clock(&self) -> bool {
        self.fault == CLOCK.name
    }

    /// The time that it was in effect, or that its action took.
    pub fn period(&self) -> Range<Time> {
        if self.is_brief() { self.commanded..self.healed } else { self.began..self.heal_commanded }
    }

    /// The fault window as a partition that blocks no link, for the availability checker.
    pub fn stretch(&self, nodes: &[Name]) -> Partition {
        Partition {
            name: self.label(nodes),
            cut: Default::default(),
            components: vec![nodes.to_vec()],
            commanded: self.commanded,
            began: self.began,
            heal_commanded: self.heal_commanded,
            healed: Some(self.healed),
            dropped_packets: Vec::new(),
            proof: Proof::Confirmed,
            pulse: Some(self.pulse),
        }
    }

    /// The name to show, with the fault's parameters: `disk errors fsync on n2`.
    pub fn label(&self, cluster: &[Name]) -> String {
        if self.options.is_empty() {
            return self.name.clone();
        }
        // A partition is named by its shape.
        let is_all = cluster.len() > 1
            && self.nodes.len() == cluster.len()
            && self.nodes.iter().all(|node| cluster.contains(node))
            && self.fault != PARTITION.name;
        let nodes = if is_all { ALL_NODES } else { fault_names::affected(self) };
        super::label(&self.fault, nodes, &self.options)
    }

    /// Why the fault had no observable effect, if it had none. Such a run must not pass.
    pub fn unverified(&self) -> Option<String> {
        if self.nodes.is_empty() {
            return Some("no node was selected".into());
        }
        if let Some(reason) = &self.effect().unverified {
            return Some(reason.to_string());
        }
        fault_names::counts_no_disk_call(self).then(|| "the fault affected no disk call".into())
    }

    /// A few lines of plain text to print with the fault. For a power cut that discarded data,
    /// they name the files. If a node can have called `syncfs`, the last one states that this has no effect.
    pub fn notes(&self) -> Vec<String> {
        self.notes_about("")
    }

    /// The [notes](Self::notes), starting with the files that `clues` names.
    pub fn notes_about(&self, clues: &str) -> Vec<String> {
        self.effect().dropped.as_ref().map_or_else(Vec::new, |it| it.lines(clues))
    }

    /// Why a real disk may have kept what a power cut discarded.
    pub fn caveat(&self) -> Option<String> {
        self.effect().dropped.as_ref()?.ignored_syncs()
    }

    /// What a power cut discarded, or the first call that a disk fault failed, in one clause.
    pub fn loss(&self, clues: &str) -> Option<String> {
        let failed = || self.failed_calls().first().map(ToString::to_string);
        self.effect().dropped.as_ref().map_or_else(failed, |it| it.summary(clues))
    }

    /// Records the effect that [`Ongoing::heal`](super::Ongoing::heal) returned.
    pub fn set_effect(&mut self, effect: Effect) {
        self.options.effect = Some(Box::new(effect)).filter(|effect| **effect != NO_EFFECT);
    }

    fn effect(&self) -> &Effect {
        self.options.effect.as_deref().unwrap_or(&NO_EFFECT)
    }
}

static NO_EFFECT: Effect =
    Effect { unverified: None, dropped: None, failed_calls: Vec::new(), trigger: None };

/// Writes `options` and `effect` as two keys of the record, each only if it is not empty.
mod options_and_effect {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Effect, Options};

    #[derive(Serialize, Deserialize)]
    struct Keys {
        #[serde(default, skip_serializing_if = "Options::is_empty")]
        options: Options,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        effect: Option<Box<Effect>>,
    }

    pub fn serialize<S: Serializer>(options: &Options, serializer: S) -> Result<S::Ok, S::Error> {
        let effect = options.effect.clone();
        Keys { options: options.without_rendered(), effect }.serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Options, D::Error> {
        let Keys { mut options, effect } = Keys::deserialize(deserializer)?;
        options.effect = effect;
        Ok(options)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// A line as every release writes it, with some keys replaced.
    fn line(keys: Value) -> Value {
        let mut line = json!({
            "fault": "disk", "name": "disk n2", "nodes": ["n2"], "commanded": 1, "began": 2,
            "heal_commanded": 3, "healed": 4, "seen": "",
            "pulse": Pulse { wanted: 1, kept: 1, idle_percent: Some(50) },
        });
        line.as_object_mut().unwrap().extend(keys.as_object().unwrap().clone());
        line
    }

    fn record(keys: Value) -> FaultRecord {
        serde_json::from_str(&line(keys).to_string()).unwrap()
    }

    #[test]
    fn lines_with_and_without_an_effect_round_trip() {
        let unverified = json!({ "reason": "no-disk-call", "trouble": { "errors": "fsync" } });
        let slow =
            json!({ "reason": "no-disk-call", "trouble": { "slow": { "secs": 1, "nanos": 0 } } });
        let file = json!({ "node": "n2", "path": "log", "bytes": 7 });
        let dropped = json!({ "files": [file], "more_files": 0, "directory_changes": 0 });
        for (keys, is_unverified, notes) in [
            (json!({}), false, 0),
            (
                json!({ "options": { "flaky": { "up": "2s" }, "full": true, "loss": 1.5 } }),
                false,
                0,
            ),
            (
                json!({ "options": { "errors": "fsync" }, "effect": { "unverified": unverified } }),
                true,
                0,
            ),
            (json!({ "effect": { "unverified": slow } }), true, 0),
            (json!({ "effect": { "dropped": dropped } }), false, 2),
        ] {
            let record = record(keys.clone());
            assert_eq!(
                (record.unverified().is_some(), record.notes().len()),
                (is_unverified, notes)
            );
            assert_eq!(serde_json::to_value(record).unwrap(), line(keys));
        }
    }

    #[test]
    fn older_records_of_faults_without_effect_are_unverified() {
        let unverified = |keys| record(keys).unverified().is_some();
        assert!(unverified(json!({ "seen": "0 calls failed" })));
        assert!(unverified(json!({ "seen": "3 calls failed; 0 calls found no room" })));
        assert!(!unverified(json!({ "seen": "10 calls failed" })));
        assert!(unverified(json!({ "nodes": [] })));
    }

    #[test]
    fn labels_carry_the_parameters() {
        let cluster = ["n1", "n2", "n3"].map(Name::from);
        let delay = json!({ "delay": "20ms" });
        for (name, options, label) in [
            ("kill n1 (primary)", json!({}), "kill n1 (primary)"),
            ("link n1 n2 n3", delay.clone(), "link delay 20ms"),
            ("link n1", delay, "link delay 20ms on n1"),
            (
                "link n1 n2 n3",
                json!({ "between": ["n1", ["n2", "n3"]], "loss": "1%" }),
                "link loss 1%, between [n1, [n2, n3]]",
            ),
            ("disk n1 n2 n3", json!({ "full": true }), "disk full on all nodes"),
            ("clock n2 (replica)", json!({ "jump": "-30s" }), "clock jump -30s on n2 (replica)"),
            ("member n3", json!({ "remove": true }), "member remove n3"),
            ("name n1", json!({ "of": "n2", "answers": "n3" }), "name n2 resolves to n3 on n1"),
            ("run n1", json!({ "command": "sync", "undo": "true" }), "run `sync` on n1"),
        ] {
            let words: Vec<&str> = name.split(' ').filter(|word| !word.starts_with('(')).collect();
            let keys =
                json!({ "fault": words[0], "name": name, "nodes": words[1..], "options": options });
            assert_eq!(record(keys).stretch(&cluster).name, label);
        }
    }
}
