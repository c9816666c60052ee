//! Faults that cannot be in effect on one node at the same time. All others compose.

use std::ops::Range;
use std::time::Duration;

use splitbrain_faults::{Choice, FaultSpec, FaultTarget, share};
use splitbrain_spec::PhaseSpec;

use crate::rules::{Problem, Subject};

/// The faults of a phase that are certain to conflict with an earlier one.
pub fn problems(number: usize, phase: &PhaseSpec) -> Vec<Problem> {
    let faults = phase.faults();
    let problem = |(position, fault): (usize, &FaultSpec)| {
        let mut overlapping = faults[..position].iter().filter(|it| overlap(it, fault, phase));
        Some(Problem {
            subject: Subject::Fault(number, position),
            message: overlapping.find_map(|earlier| conflict(earlier, fault))?,
            accepted: "use different nodes, or separate the faults with `from` and `for`".into(),
        })
    };
    faults.iter().enumerate().filter_map(problem).collect()
}

fn conflict(one: &FaultSpec, other: &FaultSpec) -> Option<String> {
    let both = |option: &str| one.options.text(option).zip(other.options.text(option));
    match (&*one.fault, &*other.fault) {
        ("member", "member") => Some("two membership changes of one node overlap".into()),
        ("name", "name") => {
            let (name, _) = both("of").filter(|(one, other)| one == other)?;
            let (first, second) = both("answers").filter(|(one, other)| one != other)?;
            Some(format!("{name} cannot resolve to {first} and to {second} at the same time"))
        }
        ("load", "load") => {
            let (first, second) = both("memory")?;
            (share(&first)? + share(&second)? >= 1.0).then(|| {
                format!("overlapping loads of {first} and {second} take all of a node's memory")
            })
        }
        _ => None,
    }
}

fn overlap(one: &FaultSpec, other: &FaultSpec, phase: &PhaseSpec) -> bool {
    let Some((first, second)) = window(one, phase).zip(window(other, phase)) else { return false };
    let is_simultaneous = first.start == second.start;
    let (FaultTarget::Nodes(one), FaultTarget::Nodes(other)) = (&one.target, &other.target) else {
        return false;
    };
    let share_a_node = match (one, other) {
        (Choice::All, _) | (_, Choice::All) => true,
        (Choice::Primary, Choice::Primary) => is_simultaneous,
        (Choice::Nodes(one), Choice::Nodes(other)) => one.iter().any(|node| other.contains(node)),
        _ => false,
    };
    share_a_node
        && (is_simultaneous || first.contains(&second.start) || second.contains(&first.start))
}

/// When the fault is in effect on all its nodes, if the plan determines that.
fn window(fault: &FaultSpec, phase: &PhaseSpec) -> Option<Range<Duration>> {
    let timing = &fault.timing;
    if !timing.rolling.is_zero() || timing.when.is_some() || timing.until.is_some() {
        return None;
    }
    let end = match (fault.is_brief(), timing.lasts.is_zero()) {
        (true, _) => timing.from,
        (false, true) => phase.length(),
        (false, false) => timing.from + timing.lasts,
    };
    Some(timing.from..end)
}
