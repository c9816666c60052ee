//! The data of the timeline, as the page's script reads them: counts in bins, quantiles in
//! windows, a sample of dots, faults, links and violations. Times are in seconds.

mod lanes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Serialize;
use splitbrain_analysis::explain::violations::ViolationKind;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::{Partition, Proof};

use super::counterexamples::{self, Counterexample};
use super::leaders::{self, LeaderRow};
use super::links::{self, LinkStrip};
use super::recording::{Recording, node_of};
use super::sample;
use crate::sections::labels;
use crate::sections::labels::Ending;

/// Bins as fine as this, while that is no more than [`BIN_LIMIT`] counts.
const FINEST_BIN: Duration = Duration::from_millis(100);

/// Bins times nodes: what the page draws in an instant and carries in some hundred kilobytes.
const BIN_LIMIT: u64 = 30_000;

/// Of more violations than this, the timeline has counts instead of exact times.
const EXACT_MARKS: usize = 10_000;

/// A quantile is taken over this many bins; of one bin it would be an accident.
const BINS_PER_WINDOW: u64 = 10;

#[derive(Debug, Serialize)]
pub struct Timeline {
    /// When the first phase began; before it clients work unrecorded.
    begin: f64,
    end: f64,
    decimals: u32,
    /// The machine's clock at 0 s, in milliseconds since 1970 of its own time zone.
    clock: Option<i64>,
    bin: f64,
    window: f64,
    nodes: Vec<Name>,
    /// Per node: its name with its service.
    labels: Vec<String>,
    /// Per node: counts per bin. A served operation counts at its response, and any other when it was due.
    answered: Vec<Vec<u32>>,
    failed: Vec<Vec<u32>>,
    indeterminate: Vec<Vec<u32>>,
    /// Served, but stale or lost. These are not in `answered`.
    stale: Vec<Vec<u32>>,
    lost: Vec<Vec<u32>>,
    /// Per node.
    stops: Vec<Vec<lanes::Stop>>,
    open_lanes: BTreeSet<lanes::Lane>,
    reads: Latencies,
    writes: Latencies,
    faults: Vec<Fault>,
    phases: Vec<Phase>,
    links: Vec<LinkStrip>,
    leaders: Vec<LeaderRow>,
    replicas: Vec<crate::sections::replicas::LaneRow>,
    command: Option<crate::sections::command::Lane>,
    /// The node and the time of each crash.
    crashes: Vec<(Name, f64)>,
    violations: Vec<Violation>,
    marks: Vec<Marks>,
    /// For the captions, which are text of the page.
    #[serde(skip)]
    pub facts: Facts,
}

/// What the captions say about what is drawn and what is not.
#[derive(Debug, Default)]
pub struct Facts {
    /// Operations of clients.
    pub operations: usize,
    /// Whether a fault stopped any node.
    pub has_stops: bool,
    /// Whether any counterexample has a marker.
    pub has_violations: bool,
    /// Reads while the cluster settled, which are not drawn.
    pub settling: usize,
    pub bin: Duration,
    pub window: Duration,
    pub dots: u64,
    /// Operations that could be drawn as a dot.
    pub dots_of: u64,
    /// Links that never changed and are not drawn.
    pub quiet_links: usize,
    pub links: usize,
}

/// Latencies of one class. Dots are in columns: the time as differences in units of 0.1 ms, the
/// latency in microseconds, the node's position, and how it ended (0 answered, 1 failed,
/// 2 indeterminate).
#[derive(Debug, Default, Serialize)]
struct Latencies {
    /// Milliseconds per window, of what was answered.
    p50: Vec<Option<f64>>,
    p99: Vec<Option<f64>>,
    time: Vec<u64>,
    latency: Vec<u64>,
    node: Vec<usize>,
    ending: Vec<u8>,
}

#[derive(Debug, Serialize)]
struct Fault {
    /// `None` in a history file.
    kind: Option<String>,
    name: String,
    label: String,
    sides: String,
    began: f64,
    heal_commanded: f64,
    healed: Option<f64>,
    confirmed: bool,
    /// The longer of its downtime and its recovery time, in seconds.
    impact: Option<f64>,
    /// Per node: its side of the cut.
    side: Vec<Option<String>>,
}

#[derive(Debug, Serialize)]
struct Phase {
    name: String,
    from: f64,
    to: f64,
}

#[derive(Debug, Serialize)]
struct Violation {
    /// The anchor of its counterexample.
    id: String,
    check: String,
    sentence: String,
    from: f64,
    to: f64,
}

/// The violations of one kind at one node, or at no single node.
#[derive(Debug, Serialize)]
struct Marks {
    kind: ViolationKind,
    node: Option<Name>,
    /// A time in milliseconds, and the number of violations from then to the next.
    counts: Vec<(f64, u32)>,
}

/// Bins, dots and strips of a run.
pub fn chart(data: &Recording<'_>) -> Timeline {
    let nodes = data.nodes.clone();
    let positions: BTreeMap<&str, usize> =
        nodes.iter().enumerate().map(|(position, name)| (&**name, position)).collect();
    let bin = bin_width(data.history.end, nodes.len());
    let bins = Counts::of(data, &positions, bin);
    let candidates = drawable(data, &positions);
    let dots = sample::choose(data, &candidates, sample::LIMIT);
    let links = data.run.map(|run| links::strips(run, &nodes)).unwrap_or_default();
    let phases = data.run.map_or(&[][..], |run| &run.phases);
    let diagnosis = data.run.map(|run| &run.diagnosis);
    let window = bin * BINS_PER_WINDOW as u32;
    let clients = data.history.operations.iter().filter(|o| data.class(o).is_some()).count();
    let violations = violations(data);
    let records = data.run.map_or(&[][..], |run| &run.cluster.faults);
    let stops = Vec::from_iter(nodes.iter().map(|node| lanes::stops(records, node)));
    let facts = Facts {
        has_violations: !violations.is_empty(),
        operations: clients,
        has_stops: stops.iter().any(|it| !it.is_empty()),
        settling: data.history.operations.len() - clients,
        bin,
        window,
        dots: dots.len() as u64,
        dots_of: candidates.len() as u64,
        quiet_links: links.quiet,
        links: links.all,
    };
    Timeline {
        begin: phases.first().map_or(0.0, |phase| phase.from.as_secs_f64()),
        end: data.history.end.as_secs_f64(),
        decimals: data.decimals(),
        clock: data.run.and_then(|run| clock(run.scope.zero.as_deref()?)),
        bin: bin.as_secs_f64(),
        window: window.as_secs_f64(),
        reads: latencies(data, &dots, &positions, Class::Read, window),
        writes: latencies(data, &dots, &positions, Class::Write, window),
        answered: bins.answered,
        failed: bins.failed,
        indeterminate: bins.indeterminate,
        stale: bins.stale,
        lost: bins.lost,
        stops,
        open_lanes: data.run.map(lanes::open).unwrap_or_default(),
        marks: marks(data, bin),
        faults: data.windows.iter().enumerate().map(|(i, p)| fault(data, i, p, &nodes)).collect(),
        phases: phases.iter().map(phase).collect(),
        links: links.strips,
        replicas: data.run.map_or(Vec::new(), crate::sections::replicas::lane),
        command: data.run.and_then(crate::sections::command::lane),
        leaders: data.run.map_or(Vec::new(), |it| leaders::rows(&it.cluster.claims, &nodes)),
        crashes: diagnosis
            .into_iter()
            .flat_map(|it| &it.crashes)
            .map(|(node, at)| (node.clone(), at.as_secs_f64()))
            .collect(),
        violations,
        labels: nodes.iter().map(|node| data.node_label(node)).collect(),
        nodes,
        facts,
    }
}

fn clock(zero: &str) -> Option<i64> {
    let zero = chrono::DateTime::parse_from_rfc3339(zero).ok()?;
    Some(zero.naive_local().and_utc().timestamp_millis())
}

fn marks(data: &Recording<'_>, bin: Duration) -> Vec<Marks> {
    let resolution = match data.violations.len() {
        ..=EXACT_MARKS => 1,
        _ => 2 * bin.as_nanos() as u64,
    };
    let mut all: BTreeMap<_, Vec<(u64, u32)>> = BTreeMap::new();
    for violation in data.violations {
        let time = violation.time.0;
        let counts = all.entry((violation.kind, &violation.node)).or_default();
        match counts.last_mut().filter(|(first, _)| first / resolution == time / resolution) {
            Some((_, count)) => *count += 1,
            None => counts.push((time, 1)),
        }
    }
    all.into_iter()
        .map(|((kind, node), counts)| {
            let counts =
                counts.into_iter().map(|(time, count)| (time as f64 / 1e6, count)).collect();
            Marks { kind, node: node.clone(), counts }
        })
        .collect()
}

/// The finest of 100, 200, 500 ms, 1, 2, 5 s ... that keeps the limit.
fn bin_width(end: Time, nodes: usize) -> Duration {
    let mut width = FINEST_BIN;
    for factor in [2.0, 2.5, 2.0].into_iter().cycle() {
        if end.0 / width.as_nanos() as u64 * (nodes.max(1) as u64) <= BIN_LIMIT {
            break;
        }
        width = width.mul_f64(factor);
    }
    width
}

/// Counts per node and bin.
struct Counts {
    answered: Vec<Vec<u32>>,
    failed: Vec<Vec<u32>>,
    indeterminate: Vec<Vec<u32>>,
    stale: Vec<Vec<u32>>,
    lost: Vec<Vec<u32>>,
}

impl Counts {
    fn of(data: &Recording<'_>, positions: &BTreeMap<&str, usize>, bin: Duration) -> Counts {
        let bins = (data.history.end.0 / bin.as_nanos() as u64) as usize + 1;
        let empty = vec![vec![0; bins]; positions.len()];
        let [answered, failed, indeterminate, stale, lost] = std::array::from_fn(|_| empty.clone());
        let mut counts = Counts { answered, failed, indeterminate, stale, lost };
        // A cas can be both. The loss is worse.
        let mut culprits: Vec<Option<ViolationKind>> = vec![None; data.history.operations.len()];
        for violation in data.violations {
            if let Some(kind) = violation.culprit().map(|position| &mut culprits[position]) {
                *kind = Some(kind.map_or(violation.kind, |other| other.min(violation.kind)));
            }
        }
        for (operation, culprit) in data.history.operations.iter().zip(culprits) {
            let (Some(node), Some(_)) = (position(operation, positions), data.class(operation))
            else {
                continue;
            };
            let rows = match (Ending::of(operation), culprit) {
                (_, Some(ViolationKind::StaleRead)) => &mut counts.stale,
                (_, Some(ViolationKind::LostWrite)) => &mut counts.lost,
                (Ending::Answered, _) => &mut counts.answered,
                (Ending::Failed, _) => &mut counts.failed,
                (Ending::Indeterminate, _) => &mut counts.indeterminate,
            };
            // A request that waited through an outage must not make the outage look served.
            let response = operation.complete.filter(|_| operation.answered());
            let column = (response.unwrap_or(operation.due()).0 / bin.as_nanos() as u64) as usize;
            rows[node][column.min(bins - 1)] += 1;
        }
        counts
    }
}

fn position(operation: &Operation, positions: &BTreeMap<&str, usize>) -> Option<usize> {
    positions.get(node_of(operation)).copied()
}

/// Positions of client operations that ended in some way, so that they have a latency.
fn drawable(data: &Recording<'_>, positions: &BTreeMap<&str, usize>) -> Vec<usize> {
    let drawable = data.history.operations.iter().enumerate().filter(|(_, operation)| {
        operation.complete.is_some()
            && data.class(operation).is_some()
            && position(operation, positions).is_some()
    });
    drawable.map(|(i, _)| i).collect()
}

fn latencies(
    data: &Recording<'_>,
    dots: &[usize],
    positions: &BTreeMap<&str, usize>,
    class: Class,
    window: Duration,
) -> Latencies {
    let operations = &data.history.operations;
    let of_class = |operation: &&Operation| data.class(operation) == Some(class);
    let mut out = Latencies::default();
    let mut drawn: Vec<&Operation> =
        dots.iter().map(|&i| &operations[i]).filter(of_class).collect();
    drawn.sort_by_key(|operation| operation.due());
    let mut previous = 0;
    for operation in drawn {
        let time = operation.due().0 / 100_000;
        out.time.push(time - previous);
        previous = time;
        out.latency.push(operation.latency().unwrap_or_default().as_micros() as u64);
        out.node.push(position(operation, positions).unwrap_or_default());
        out.ending.push(Ending::of(operation) as u8);
    }
    let mut windows: Vec<Vec<u64>> = Vec::new();
    let width = window.as_nanos() as u64;
    windows.resize((data.history.end.0 / width) as usize + 1, Vec::new());
    for operation in operations.iter().filter(of_class).filter(|operation| operation.answered()) {
        let place = ((operation.due().0 / width) as usize).min(windows.len() - 1);
        windows[place].extend(operation.latency().map(|latency| latency.as_nanos() as u64));
    }
    for window in &mut windows {
        window.sort_unstable();
        out.p50.push(quantile(window, 0.50));
        out.p99.push(quantile(window, 0.99));
    }
    out
}

/// The smallest latency that at least this share of the sorted ones does not exceed, in
/// milliseconds to three decimals.
fn quantile(sorted: &[u64], share: f64) -> Option<f64> {
    let rank = (sorted.len() as f64 * share).ceil() as usize;
    let nanoseconds = sorted.get(rank.checked_sub(1)?)?;
    Some((*nanoseconds as f64 / 1e3).round() / 1e3)
}

fn fault(data: &Recording<'_>, position: usize, partition: &Partition, nodes: &[Name]) -> Fault {
    let stats = data.run.and_then(|run| run.fault_stats.get(position));
    Fault {
        kind: stats.map(|it| it.kind.clone()),
        name: data.labelled(&partition.name),
        label: format!("{} {}", data.window_noun(), position + 1),
        // A fault of nodes leaves all of them on one side.
        sides: match partition.components.len() {
            0 | 1 => String::new(),
            _ => data.sides(partition),
        },
        began: partition.began.as_secs_f64(),
        heal_commanded: partition.heal_commanded.as_secs_f64(),
        healed: partition.healed.map(Time::as_secs_f64),
        confirmed: partition.proof == Proof::Confirmed
            && stats.is_none_or(|it| it.unverified.is_none()),
        impact: stats.and_then(|it| Some(it.downtime.max(it.recovery)?.time.as_secs_f64())),
        side: nodes.iter().map(|node| data.side(partition, node)).collect(),
    }
}

fn phase(span: &splitbrain_analysis::PhaseSpan) -> Phase {
    Phase { name: span.name.clone(), from: span.from.as_secs_f64(), to: span.to.as_secs_f64() }
}

/// The counterexamples that have a place in time, in the order of the page.
fn violations(data: &Recording<'_>) -> Vec<Violation> {
    let violation = |example: Counterexample<'_>| {
        let (from, to) = example.interval()?;
        Some(Violation {
            check: example.checks(),
            sentence: labels::proof(example.witness).into(),
            from: from.as_secs_f64(),
            to: to.as_secs_f64(),
            id: example.id,
        })
    };
    counterexamples::of(data).into_iter().filter_map(violation).collect()
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn every_client_operation_is_counted_once() {
        let data = synthetic::stale_reads();
        let data = Recording::of_run(&data);
        let timeline = chart(&data);
        let sum = |rows: &Vec<Vec<u32>>| rows.iter().flatten().map(|&n| n as usize).sum::<usize>();
        let counted =
            sum(&timeline.answered) + sum(&timeline.failed) + sum(&timeline.indeterminate);
        let clients = data.history.operations.iter().filter(|o| data.class(o).is_some());
        assert_eq!(counted, clients.count());
        assert!(sum(&timeline.failed) > 0 && sum(&timeline.indeterminate) > 0);
    }

    #[test]
    fn the_clock_is_that_of_the_logs() {
        assert_eq!(clock("1970-01-01T02:00:01.250+02:00"), Some(7_201_250));
        assert_eq!(clock("yesterday"), None);
    }

    #[test]
    fn bins_grow_with_the_run() {
        let seconds = |s: u64| Time(s * 1_000_000_000);
        assert_eq!(bin_width(seconds(60), 3), Duration::from_millis(100));
        assert_eq!(bin_width(seconds(1_500), 3), Duration::from_millis(200));
        assert_eq!(bin_width(seconds(7_200), 5), Duration::from_secs(2));
    }

    #[test]
    fn quantiles_are_values_that_occurred() {
        let sorted: Vec<u64> = (1..=100).map(|ms| ms * 1_000_000).collect();
        assert_eq!(quantile(&sorted, 0.5), Some(50.0));
        assert_eq!(quantile(&sorted, 0.99), Some(99.0));
        assert_eq!(quantile(&sorted[..1], 0.99), Some(1.0));
        assert_eq!(quantile(&[], 0.99), None);
    }
}
