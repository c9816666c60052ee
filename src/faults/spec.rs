//! One planned fault of any kind: what it does, to what, and when. Pure.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_support::duration;

use super::format::is_default;
use super::kinds::partition::PARTITION;
use super::kinds::partition::shape::Partition;
use super::kinds::upgrade::UPGRADE;
use super::recipe::Rendered;
use super::{Choice, Fault, Options, Roles, Trigger};

/// A fault as a workload specifies it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultSpec {
    /// The name of its kind in [`KINDS`](super::KINDS).
    pub fault: String,
    pub target: FaultTarget,
    #[serde(default, skip_serializing_if = "is_default")]
    pub options: Options,
    /// The nodes that the seed drew: all of them in random order, or as many as the shape of a partition
    /// [draws](Partition::draws). Empty until the plan is complete.
    #[serde(default, skip_serializing_if = "is_default")]
    pub drawn: Vec<Name>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub timing: Timing,
    /// `between`: a [one-way](Partition::OneWay) partition also blocks the opposite direction.
    #[serde(default, skip_serializing_if = "is_default")]
    pub both_ways: bool,
}

/// What a fault applies to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultTarget {
    Nodes(Choice),
    /// The links that a partition of this shape blocks.
    Links(Partition),
}

/// When a fault starts and ends. The default is the whole phase.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timing {
    /// The offset from the start of the phase.
    #[serde(default, with = "duration", skip_serializing_if = "is_default")]
    pub from: Duration,
    /// Zero: until the phase ends.
    #[serde(default, with = "duration", skip_serializing_if = "is_default")]
    pub lasts: Duration,
    /// The interval from one node to the next. Zero: all nodes at once.
    #[serde(default, with = "duration", skip_serializing_if = "is_default")]
    pub rolling: Duration,
    /// Delays the start until this event. It is armed at `from`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub when: Option<Trigger>,
    /// Ends the fault at this event, unless `lasts` or the phase ends it first.
    #[serde(default, skip_serializing_if = "is_default")]
    pub until: Option<Trigger>,
    /// Whether `primary` and `replica` mean the nodes that had these roles at the start of the phase.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fixed_roles: bool,
}

/// One injection of a fault. A rolling fault has one per node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Turn {
    /// The offset from the start of the phase.
    pub from: Duration,
    /// `None`: until the phase ends.
    pub to: Option<Duration>,
}

impl Timing {
    /// Whether it is the default, apart from `lasts`.
    pub fn has_only_end(&self) -> bool {
        *self == Timing { lasts: self.lasts, ..Timing::default() }
    }

    /// Whether the fault lasts for its whole phase.
    pub fn spans_phase(&self) -> bool {
        *self == Timing { fixed_roles: self.fixed_roles, ..Timing::default() }
    }
}

impl FaultSpec {
    #[must_use]
    pub fn with_target(self, target: FaultTarget) -> FaultSpec {
        FaultSpec { target, ..self }
    }

    #[must_use]
    pub fn with_drawn(self, drawn: Vec<Name>) -> FaultSpec {
        FaultSpec { drawn, ..self }
    }

    #[must_use]
    pub fn with_timing(self, timing: Timing) -> FaultSpec {
        FaultSpec { timing, ..self }
    }

    /// A fault without options that lasts for the whole phase.
    pub fn on_nodes(fault: &str, nodes: Choice) -> FaultSpec {
        FaultSpec::new(fault, FaultTarget::Nodes(nodes))
    }

    /// A partition without options that lasts for the whole phase.
    pub fn partition(shape: Partition) -> FaultSpec {
        FaultSpec::new(PARTITION.name, FaultTarget::Links(shape))
    }

    fn new(fault: &str, target: FaultTarget) -> FaultSpec {
        let (options, drawn, timing) = Default::default();
        FaultSpec { fault: fault.into(), target, options, drawn, timing, both_ways: false }
    }

    /// `None` only in a plan that was edited or written by a later release.
    pub fn kind(&self) -> Option<&'static Fault> {
        super::fault(&self.fault)
    }

    /// The shape, if it is a partition.
    pub fn shape(&self) -> Option<&Partition> {
        match &self.target {
            FaultTarget::Links(shape) => Some(shape),
            FaultTarget::Nodes(_) => None,
        }
    }

    /// Whether it is healed as soon as it is in effect.
    pub fn is_brief(&self) -> bool {
        self.kind().is_some_and(|kind| kind.is_brief(&self.options))
    }

    /// Whether it keeps the servers of its nodes from responding.
    pub fn stops_servers(&self) -> bool {
        self.kind().is_some_and(|kind| kind.leaves != super::NodeState::Up)
            && super::process::of(&self.options).is_none_or(|name| name == super::SERVER)
    }

    /// Whether it restarts nodes with other settings or on another version.
    pub fn reconfigures(&self) -> bool {
        matches!(self.options.rendered(), Some(Rendered::Configurations(_)))
    }

    /// Whether it changes a node's files only through its server, and leaves its configuration as it was.
    pub fn is_recorded(&self) -> bool {
        let options = &self.options;
        self.kind().is_some_and(|kind| kind.is_recorded && !kind.injector.damages_files(options))
            && !(self.reconfigures() || super::wipe::is_requested(options))
    }

    /// An upgrade takes its nodes in an [order](super::kinds::upgrade::order) that is known only at run time.
    pub fn is_upgrade(&self) -> bool {
        self.fault == UPGRADE.name
    }

    /// Whether it ends by itself, so that `until: others-end` waits for it.
    pub fn has_own_end(&self) -> bool {
        let timing = &self.timing;
        match &timing.until {
            Some(until) => until.event != super::TriggerEvent::OthersEnd,
            None => !timing.lasts.is_zero() || !timing.rolling.is_zero() || self.is_brief(),
        }
    }

    /// Its injections in a phase of this length. Requires [`drawn`](Self::drawn).
    pub fn turns(&self, phase: Duration) -> Vec<Turn> {
        let Timing { from, lasts, rolling, .. } = self.timing;
        let length = [lasts, rolling].into_iter().filter(|time| !time.is_zero()).min();
        let turn = |number: usize| {
            let from = from + rolling * number as u32;
            Turn { from, to: length.map(|length| from + length).filter(|to| *to < phase) }
        };
        let count = match &self.target {
            FaultTarget::Nodes(nodes) if !rolling.is_zero() => {
                // The number of nodes does not depend on which one leads.
                let roles = Roles { primary: self.drawn.first().cloned(), ..Roles::default() };
                self.select(nodes, &self.drawn, &roles).len()
            }
            _ => 1,
        };
        (0..count).map(turn).collect()
    }
}

/// `kill the leader after 2s for 3s`.
impl fmt::Display for FaultSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let target = match &self.target {
            FaultTarget::Nodes(nodes) => nodes.to_string(),
            FaultTarget::Links(shape) if self.both_ways => format!("{shape} and back"),
            FaultTarget::Links(shape) => shape.to_string(),
        };
        f.write_str(&super::label(&self.fault, &target, &self.options))?;
        let Timing { from, lasts, rolling, .. } = self.timing;
        for (words, time) in [("in turn, every", rolling), ("after", from), ("for", lasts)] {
            if !time.is_zero() {
                write!(f, " {words} {}", duration::format(time))?;
            }
        }
        for (word, trigger) in [("when", &self.timing.when), ("until", &self.timing.until)] {
            if let Some(trigger) = trigger {
                write!(f, " {word} {trigger}")?;
            }
        }
        Ok(())
    }
}
