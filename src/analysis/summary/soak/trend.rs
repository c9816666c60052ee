//! Compares the first and the last round of a soak.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use splitbrain_checkers::history::Name;
use splitbrain_support::{bytes, text};

use super::{RoundResult, Rounds};

/// `soak.trend` in `summary.json`. Each pair has the first and the last value, and is missing unless both exist.
#[derive(Debug, Clone, Serialize)]
pub struct Trend {
    rounds: [usize; 2],
    /// In bytes, at the end of the round.
    memory: BTreeMap<Name, [u64; 2]>,
    p50_ms: Option<[f64; 2]>,
    p99_ms: Option<[f64; 2]>,
    /// From 0 to 1.
    errors: Option<[f64; 2]>,
}

impl Trend {
    /// `None` unless two rounds were judged. A last round that ended early counts only if it has latencies.
    pub fn of(rounds: &Rounds) -> Option<Trend> {
        let mut judged = rounds.0.iter().filter(|it| !it.checks.is_empty());
        let first = judged.next()?;
        let last = judged.rfind(|it| it.latency.is_some() || !it.ended_early())?;
        let both =
            |value: &dyn Fn(&RoundResult) -> Option<f64>| Some([value(first)?, value(last)?]);
        let latency = |position: usize| both(&|it| Some(it.latency?[position].as_secs_f64() * 1e3));
        let memory = first.record.nodes.iter().filter_map(|(node, usage)| {
            Some((node.clone(), [usage.memory?, last.record.nodes.get(node)?.memory?]))
        });
        Some(Trend {
            rounds: [first.record.number, last.record.number],
            memory: memory.collect(),
            p50_ms: latency(0),
            p99_ms: latency(1),
            errors: both(&|it| it.errors),
        })
    }

    /// `Round 1 → 6: memory 33 MB → 155 MB at n1`, for the node that grew most, and `p50 13 ms → 118 ms, ...`.
    pub fn lines(&self) -> Vec<String> {
        let change = |name: &str, [first, last]: [String; 2]| format!("{name} {first} → {last}");
        let time = |millis: f64| text::duration(Duration::from_secs_f64(millis / 1e3));
        let grown =
            self.memory.iter().max_by_key(|(_, [first, last])| *last as i64 - *first as i64);
        let memory = grown
            .map(|(node, it)| format!("{} at {node}", change("memory", it.map(bytes::megabytes))));
        let of_clients = [
            self.p50_ms.map(|it| change("p50", it.map(time))),
            self.p99_ms.map(|it| change("p99", it.map(time))),
            self.errors.map(|it| change("errors", it.map(|it| format!("{} %", text::percent(it))))),
        ];
        let of_clients = of_clients.into_iter().flatten().reduce(|all, it| format!("{all}, {it}"));
        let mut lines = memory.into_iter().chain(of_clients);
        let first = lines.next().unwrap_or_else(|| "no metric was measured in both".into());
        let first = format!("Round {} → {}: {first}", self.rounds[0], self.rounds[1]);
        [first].into_iter().chain(lines).collect()
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_store::rounds::{RoundRecord, Usage};

    use super::*;
    use crate::judge::outcome::{Outcome, Status};
    use crate::summary::soak::RoundCheck;

    fn round(number: usize, megabytes: [u64; 2], millis: u64) -> RoundResult {
        let usage = megabytes.map(|it| Usage { memory: Some(it * 1_000_000), disk: None });
        let nodes = ["n1", "n2"].map(Name::from).into_iter().zip(usage).collect();
        RoundResult {
            record: RoundRecord { number, nodes, ..RoundRecord::default() },
            latency: Some([millis, 2 * millis].map(Duration::from_millis)),
            errors: Some(millis as f64 / 1e3),
            checks: vec![RoundCheck {
                name: "durable".into(),
                status: Status::Pass,
                is_excused: false,
                violating_value: None,
                tally: None,
            }],
            ..RoundResult::default()
        }
    }

    #[test]
    fn it_names_the_node_that_grew_most_and_skips_a_round_that_was_cut_short() {
        let outcome = Outcome::without_history("interrupted");
        let interrupted = RoundResult { latency: None, outcome, ..round(4, [1, 1], 1) };
        let all =
            [round(1, [33, 500], 13), round(2, [1, 1], 1), round(3, [155, 510], 118), interrupted];
        assert_eq!(
            Trend::of(&Rounds(all.to_vec())).unwrap().lines().join(", "),
            "Round 1 → 3: memory 33 MB → 155 MB at n1, p50 13 ms → 118 ms, p99 26 ms → 236 ms, \
             errors 1.3 % → 11.8 %"
        );
        assert!(Trend::of(&Rounds(all[..1].to_vec())).is_none());
    }
}
