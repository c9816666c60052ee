//! Sentences on the effects of faults: which nodes kept serving, and when all had recovered.

use splitbrain_checkers::availability::{Availability, Class, FirstSuccess, Period, Recovery};
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::{History, Name};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults as faults;
use splitbrain_faults::FaultRecord;
use splitbrain_support::text;

use crate::cluster::windows::faults_of;
use crate::measure::unrecovered::Unrecovered;

/// Clauses on each fault window and on data loss. The windows are the periods of `availability`.
///
/// They give no downtime: that is in the fault table.
pub fn told(
    history: &History,
    faults: &[FaultRecord],
    windows: &[Partition],
    availability: &Availability,
    convergence: Option<(&Convergence, &Finding)>,
) -> Vec<String> {
    let clause = |(number, window): (usize, &Partition)| {
        let hit: Vec<&FaultRecord> = faults_of(faults, window).collect();
        let partition = (!window.cut.is_empty() || hit.is_empty()).then(|| {
            let length = text::duration(window.heal_commanded.since(window.began));
            format!("the network was partitioned for {length}")
        });
        let what: Vec<String> =
            partition.into_iter().chain(hit.iter().map(|fault| happened(fault))).collect();
        let mut effects = during(history, number, &hit, availability);
        effects.push(afterwards(history, number, availability));
        format!("{}: {}", what.join(" and "), effects.join(", "))
    };
    let clauses = windows.iter().enumerate().map(clause);
    let busy = faults.iter().any(|fault| fault.pulse.is_busy());
    let busy = busy.then(|| "the host was short of CPU, which may have added downtime".into());
    clauses
        .chain(busy)
        .chain(convergence.and_then(|(found, finding)| lost(found, finding)))
        .collect()
}

/// `n1 (primary) was down for 10 s`.
fn happened(fault: &FaultRecord) -> String {
    let known = faults::fault(&fault.fault);
    let done = known.map_or("hit", |known| known.done);
    let who = crate::cluster::faults::affected_nodes(fault);
    let were = if fault.nodes.len() == 1 { "was" } else { "were" };
    let period = fault.period();
    let options = match known.is_some_and(|known| known.subject.is_none()) {
        true if !fault.options.is_empty() => format!(" ({})", fault.options),
        _ => String::new(),
    };
    format!("{who} {were} {done}{options} for {}", text::duration(period.end.since(period.start)))
}

/// What each class of operations did during the fault, at the nodes that it left running.
fn during(
    history: &History,
    number: usize,
    hit: &[&FaultRecord],
    availability: &Availability,
) -> Vec<String> {
    let effect = |class: &Class| {
        let (mut continued, mut interrupted, mut failed) = (Vec::new(), Vec::new(), Vec::new());
        let period = Period::Cut { partition: number };
        for recovery @ Recovery { node, after_cut, .. } in
            availability.recoveries.iter().filter(|it| {
                (it.partition, it.class) == (number, *class)
                    && !hit.iter().any(|fault| fault.silences(&it.node))
            })
        {
            let row = availability.row(period, node, *class);
            let has_failures = row.is_some_and(|row| row.outages > 0);
            match after_cut {
                FirstSuccess::NotExercised => {}
                FirstSuccess::After { .. } if has_failures => interrupted.push(node),
                FirstSuccess::After { .. } => continued.push(node),
                FirstSuccess::Never { .. } => {
                    match Unrecovered::of(history, availability, recovery, period) {
                        Unrecovered::Down(_) => failed.push(node),
                        _ => interrupted.push(node),
                    }
                }
            }
        }
        let all =
            [("stopped", failed), ("were interrupted", interrupted), ("continued", continued)];
        let (verb, nodes) = all.into_iter().find(|(_, nodes)| !nodes.is_empty())?;
        Some(format!("{class} {verb} on {}", text::list(&nodes)))
    };
    availability.classes.iter().filter_map(effect).collect()
}

/// When the nodes had recovered after the fault.
fn afterwards(history: &History, number: usize, availability: &Availability) -> String {
    let recoveries = || availability.recoveries.iter().filter(|it| it.partition == number);
    let slowest = recoveries().map(|recovery| recovery.after_heal).reduce(FirstSuccess::worst);
    match slowest.unwrap_or(FirstSuccess::NotExercised) {
        FirstSuccess::After { time } => {
            format!("all nodes recovered within {} of its end", text::duration(time))
        }
        FirstSuccess::Never { .. } => {
            let late =
                recoveries().filter(|it| matches!(it.after_heal, FirstSuccess::Never { .. }));
            let period = Period::After { partition: number };
            let states = Vec::from_iter(
                late.map(|it| (Unrecovered::of(history, availability, it, period), &it.node)),
            );
            let worst = states.iter().map(|it| it.0).max();
            let of_worst = states.iter().filter(|it| Some(it.0) == worst);
            let mut nodes: Vec<&Name> = of_worst.map(|it| it.1).collect();
            nodes.dedup();
            let nodes = text::list(&nodes);
            match worst {
                Some(Unrecovered::Down(time)) => {
                    format!("{nodes} did not recover within {} of its end", text::duration(time))
                }
                Some(Unrecovered::Intermittent) => format!("{nodes} kept failing some requests"),
                _ => "recovery was not measured".into(),
            }
        }
        FirstSuccess::NotExercised => "recovery was not measured".into(),
    }
}

/// Whether acknowledged writes were lost, if that is known.
fn lost(found: &Convergence, finding: &Finding) -> Option<String> {
    match found.lost.len() {
        0 if finding.validity.is_valid() => Some("no loss is visible in the final values".into()),
        0 => None,
        lost => {
            // A later write can hide the loss of an earlier one.
            let lost = text::count(lost, "acknowledged write was", "acknowledged writes were");
            Some(format!("at least {lost} lost"))
        }
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::availability::{self, Settings};
    use splitbrain_checkers::history::Time;
    use splitbrain_checkers::notation;
    use splitbrain_checkers::partition::Pulse;

    use super::*;

    const SECOND: u64 = 1_000_000_000;

    /// Three nodes for 20 s, of which n1 is killed from 5 to 15 s. `answers` says which operations are
    /// answered otherwise: by class, node and second.
    fn story(answers: impl Fn(Class, &str, f64) -> bool) -> Vec<String> {
        let nodes: Vec<Name> = ["n1", "n2", "n3"].map(Name::from).to_vec();
        let mut history = notation::history("");
        let both = notation::history("0 read@x -> 1 0..1\n0 write@x 1 2..3").operations;
        for due in (0..20 * SECOND).step_by(10_000_000) {
            for (node, operation) in
                nodes.iter().flat_map(|node| both.iter().map(move |o| (node, o)))
            {
                let class = Class::of(&operation.f).unwrap();
                let seconds = due as f64 / SECOND as f64;
                let is_down = &**node == "n1" && (5.0..15.0).contains(&seconds);
                let answered = !is_down && answers(class, node, seconds);
                let mut operation = operation.clone();
                operation.node = Some(node.clone());
                operation.invoke = Time(due);
                operation.complete = answered.then_some(Time(due + 1_000_000));
                if !answered {
                    operation.outcome = splitbrain_checkers::history::Outcome::Info;
                }
                history.operations.push(operation);
            }
        }
        history.end = Time(20 * SECOND);
        let (began, healed) = (Time(5 * SECOND), Time(15 * SECOND));
        let fault = FaultRecord {
            fault: "kill".into(),
            name: "kill n1 (primary)".into(),
            nodes: vec!["n1".into()],
            options: Default::default(),
            commanded: began,
            began,
            heal_commanded: healed,
            healed,
            seen: String::new(),
            one_way: None,
            one_way_at_most: None,
            leader: None,
            pulse: Pulse { wanted: 100, kept: 100, idle_percent: Some(50) },
        };
        let windows = [fault.stretch(&nodes)];
        let (availability, _) =
            availability::check(&history, &windows, &nodes, &Settings::default());
        told(&history, &[fault], &windows, &availability, None)
    }

    #[test]
    fn the_affected_nodes_are_named() {
        let unaffected = "n1 (primary) was down for 10 s: reads continued on n2 and n3, writes \
                          continued on n2 and n3, all nodes recovered within 1 ms of its end";
        assert_eq!(story(|_, _, _| true), [unaffected]);
        let elects = story(|class, _, at| class == Class::Read || !(5.0..6.5).contains(&at));
        assert!(elects[0].contains("writes were interrupted on n2 and n3,"), "{elects:?}");
        let halts = story(|_, node, at| node == "n2" || !(5.0..15.25).contains(&at));
        assert!(halts[0].contains("reads stopped on n3, writes stopped on n3,"), "{halts:?}");
        assert!(halts[0].ends_with("all nodes recovered within 251 ms of its end"), "{halts:?}");
        let late = story(|_, node, at| node == "n2" || at < 15.0);
        assert!(late[0].ends_with("n1 and n3 did not recover within 5 s of its end"), "{late:?}");
    }

    #[test]
    fn a_node_that_serves_most_requests_has_not_stopped() {
        let fails_often = |at: f64| at > 5.0 && at % 0.5 >= 0.3;
        let flaky = story(|_, node, at| node != "n3" || !fails_often(at));
        assert!(flaky[0].contains("writes were interrupted on n3,"), "{flaky:?}");
        assert!(!flaky[0].contains("did not recover"), "{flaky:?}");
    }
}
