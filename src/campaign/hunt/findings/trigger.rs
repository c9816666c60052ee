//! The faults that precede a symptom, in classes that tell bugs apart.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_analysis::explain::story::SymptomKind;
use splitbrain_faults::kinds::admin::TRANSFER_LEADER;
use splitbrain_faults::{FaultSpec, Timing};
use splitbrain_spec::PhaseSpec;

/// Of the classes of an episode, the last in this order is taken for the cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultClass {
    /// Lost or late messages, and changes of leader. Peers cannot tell a partition from a pause or a slow disk.
    Timing,
    Clock,
    Operation,
    Membership,
    Crash,
    PowerLoss,
    DiskError,
}

impl FaultClass {
    fn of(fault: &FaultSpec) -> &'static [FaultClass] {
        use FaultClass::*;
        match fault.fault.as_str() {
            "clock" => &[Clock],
            "admin" if fault.options.text("operation").is_some_and(|it| it == TRANSFER_LEADER) => {
                &[Timing]
            }
            "admin" | "run" => &[Operation],
            "member" => &[Membership],
            "kill" | "stop" | "restart" | "upgrade" | "delete-pod" => &[Crash],
            "power-cut" => &[Crash, PowerLoss],
            "disk" if fault.options.value("slow").is_none() => &[DiskError],
            _ => &[Timing],
        }
    }
}

/// Empty if a symptom needs no fault.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Trigger {
    classes: BTreeSet<FaultClass>,
    /// Without repeats and times: `kill the leader`.
    pub faults: Vec<String>,
}

impl Trigger {
    pub fn of(phases: &[PhaseSpec]) -> Trigger {
        let mut trigger = Trigger::default();
        for fault in phases.iter().flat_map(PhaseSpec::faults) {
            trigger.classes.extend(FaultClass::of(fault));
            let timing = Timing { when: fault.timing.when.clone(), ..Timing::default() };
            let name = fault.clone().with_timing(timing).to_string();
            if !trigger.faults.contains(&name) {
                trigger.faults.push(name);
            }
        }
        trigger
    }

    /// That of the last episode that began by `cause`. `times` are those of the phases.
    pub fn of_episode(phases: &[PhaseSpec], times: &[Range<Duration>], cause: Duration) -> Trigger {
        let (mut episode, mut position) = (&phases[..0], 0_usize);
        for group in phases.split(|it| !it.is_fault()) {
            // Only the start of the rest before it is measured.
            if !group.is_empty() && times[position.saturating_sub(1)].start <= cause {
                episode = group;
            }
            position += group.len() + 1;
        }
        Trigger::of(episode)
    }

    /// Whether a bug with this trigger and symptom would also show under `other`.
    pub fn covers(&self, other: &Trigger, kind: SymptomKind) -> bool {
        match self.classes.last() {
            None => true,
            // Every fault disturbs the timing, but a crash or a disk error is the likelier cause of lasting damage.
            Some(FaultClass::Timing) => {
                other.classes.last().is_some_and(|it| !kind.is_lasting() || *it < FaultClass::Crash)
            }
            Some(class) => other.classes.contains(class),
        }
    }
}
