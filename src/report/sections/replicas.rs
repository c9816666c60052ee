//! The comparison of replicas in the reports: the three answers, the time to agreement and the conflicts.

use std::collections::BTreeSet;

use askama::Template;
use serde::Serialize;
use splitbrain_analysis::judge::checks::convergent::discarded;
use splitbrain_analysis::measure::replicas::{Conflicts, Heal, Polls, Replicas};
use splitbrain_analysis::{Role, RunData};
use splitbrain_checkers::convergence::{Convergence, KeyState, KeyStatus};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_support::text;

use super::overview::fault_name;
use crate::page::tables::TOP;

/// The most values that are shown for one replica.
const VALUES: usize = 5;

#[derive(Template)]
#[template(path = "replicas.html")]
struct Section {
    answers: [(&'static str, String); 3],
    /// The fault and the time to agreement.
    heals: Vec<(String, String)>,
    /// The fault, the share of contested keys, and who won them.
    conflicts: Vec<(String, String, String)>,
    example: Option<Example>,
}

/// The values of one key over time.
struct Example {
    key: Name,
    /// By node: each value, and the period in which reads returned it.
    replicas: Vec<(Name, Vec<(String, String)>)>,
}

/// One node's row in the timeline.
#[derive(Debug, Serialize)]
pub struct LaneRow {
    node: Name,
    /// From each time on, in seconds, the number of keys on which the node differed.
    steps: Vec<(f64, usize)>,
}

fn compared(data: &RunData) -> Option<(&Replicas, &Convergence)> {
    data.replicas.as_ref().zip(data.convergence.as_ref())
}

/// Empty if no replicas were compared.
pub fn section(data: &RunData) -> askama::Result<String> {
    let Some((replicas, finals)) = compared(data) else { return Ok(String::new()) };
    let fault = |number: usize| {
        format!("{number}: {}", fault_name(data, &data.cluster.windows[number - 1]))
    };
    let heal = |heal: &Heal| Some((fault(heal.fault?), heal.in_words()));
    let conflicts = |it: &Conflicts| {
        let share = text::whole_percent(it.contested as f64 / it.keys as f64);
        (fault(it.fault), format!("{} of {} ({share} %)", it.contested, it.keys), winners(it))
    };
    Section {
        answers: answers(data, replicas, finals),
        heals: replicas.answers.heals.iter().filter_map(heal).collect(),
        conflicts: replicas.answers.conflicts.iter().take(TOP).map(conflicts).collect(),
        example: example(data, finals),
    }
    .render()
}

/// Without evidence, an answer is neither yes nor no.
fn answers(
    data: &RunData,
    replicas: &Replicas,
    finals: &Convergence,
) -> [(&'static str, String); 3] {
    let Replicas { answers, eventual, .. } = replicas;
    let is_unknown = matches!(eventual.validity, Validity::Unknown { .. });
    let agreement = match answers.agreement(finals) {
        _ if is_unknown => format!("Unknown: {}", eventual.summary),
        Some(words) if answers.agree == Some(false) => format!("No: {words}"),
        Some(words) if answers.inspected => format!("Yes: {words}"),
        Some(words) => format!("Not inspected: {words}"),
        None => "Unknown".into(),
    };
    let written = match answers.inventions(finals) {
        Some(words) => format!("No: {words}"),
        None if is_unknown => "Unknown".into(),
        None => "Yes".into(),
    };
    // `durable` also sees loss that the final values hide.
    let loss = match (
        discarded(&data.plan, finals, answers, &data.durability),
        data.result(Role::Durability),
    ) {
        (Some(words), _) => format!("Yes: {words}"),
        (None, Some(durable)) if durable.validity.is_invalid() => {
            format!("Yes: {}", durable.summary)
        }
        (None, Some(durable)) if !durable.validity.is_valid() => {
            format!("Unknown: {}", durable.summary)
        }
        _ if is_unknown => "Unknown".into(),
        _ if answers.agree == Some(false) => "None is known to be missing at every node".into(),
        _ => "No loss is visible in the final values".into(),
    };
    [
        ("Do the replicas agree?", agreement),
        ("On values that were written?", written),
        ("Was an acknowledged write discarded?", loss),
    ]
}

/// `n1 and n2 won 12; n3 won 2; 3 were written again or diverged`.
fn winners(conflicts: &Conflicts) -> String {
    let won =
        conflicts.sides.iter().map(|side| format!("{} won {}", text::list(&side.nodes), side.won));
    let decided = conflicts.merged + conflicts.sides.iter().map(|side| side.won).sum::<usize>();
    let others =
        [(conflicts.merged, "merged"), (conflicts.contested - decided, "without a visible winner")];
    let others =
        others.iter().filter(|(keys, _)| *keys > 0).map(|(keys, what)| format!("{keys} {what}"));
    won.chain(others).collect::<Vec<_>>().join("; ")
}

/// A key that diverged, or else the one with most states. `None` if no two replica reads differed.
fn example(data: &RunData, finals: &Convergence) -> Option<Example> {
    let polls = Polls::of(data.plan.workload.data_type, &data.history);
    let interest = |state: &KeyState| {
        let reads = &polls.get(&state.key)?.polls;
        let states = reads.iter().map(|poll| poll.state).collect::<BTreeSet<_>>().len();
        (states > 1).then_some((state.status != KeyStatus::Agreed, states, reads.len()))
    };
    let (_, key) =
        finals.keys.iter().filter_map(|state| Some((interest(state)?, &state.key))).max()?;
    let replicas = polls[key].polls_in(Time(0)..Time::MAX).into_iter().map(|(node, reads)| {
        let runs = reads.chunk_by(|one, next| one.state == next.state).map(|run| {
            let value = text::fit(&text::plain(&format!("{:#}", run[0].operation.output)), 40);
            (
                value,
                format!(
                    "{:.3}–{}",
                    run[0].operation.invoke.as_secs_f64(),
                    run[run.len() - 1].complete
                ),
            )
        });
        let mut values: Vec<(String, String)> = runs.collect();
        if values.len() > VALUES {
            values.splice(VALUES - 2..values.len() - 1, [("…".into(), String::new())]);
        }
        (node.clone(), values)
    });
    Some(Example { key: key.clone(), replicas: replicas.collect() })
}

pub fn has_lane(data: &RunData) -> bool {
    compared(data)
        .is_some_and(|(_, finals)| finals.keys.iter().any(|key| key.last_reads().count() > 1))
}

pub fn lane(data: &RunData) -> Vec<LaneRow> {
    if !has_lane(data) {
        return Vec::new();
    }
    let series = Polls::of(data.plan.workload.data_type, &data.history).differing();
    let row = |node: Name| {
        let steps = series.get(&node).into_iter().flatten();
        let steps: Vec<(f64, usize)> = steps
            .map(|(time, keys)| ((time.as_secs_f64() * 100.0).round() / 100.0, *keys))
            .collect();
        LaneRow {
            node,
            steps: steps.chunk_by(|one, next| one.0 == next.0).map(|it| it[it.len() - 1]).collect(),
        }
    };
    data.plan.target.nodes.replicas().into_iter().map(row).collect()
}

pub const DIVERGENCE_ADVICE: &str = "If the system diverges by design, pass `--diverges` or set `diverges: true`. \
    If its repair is slow, raise `settle` or the target's `repair-time`.";

/// The side of a partition that lost most.
pub fn discarded_note(data: &RunData) -> Option<String> {
    let (replicas, _) = compared(data)?;
    let sides = replicas
        .answers
        .conflicts
        .iter()
        .flat_map(|it| it.sides.iter().map(|side| (it.fault, side)));
    sides.filter(|(_, side)| side.lost > 0).max_by_key(|(_, side)| side.lost).map(
        |(fault, side)| {
            let (nodes, writes) =
                (text::list(&side.nodes), text::count(side.acknowledged, "write", "writes"));
            format!(
                "During {} {fault}, {nodes} acknowledged {writes} and lost at least {} of them.",
                data.stretch(),
                text::thousands(side.lost as u64)
            )
        },
    )
}
