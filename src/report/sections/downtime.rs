//! Downtime per fault, of the cluster, each side and each node, and its projection to a year. The figures
//! of the cluster come from [`RunData::downtimes`], and the others from [`RunData::node_downtimes`].

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use splitbrain_analysis::measure::downtime::Estimate;
use splitbrain_analysis::measure::link_faults::{LinkFault, Requests};
use splitbrain_analysis::{RunData, faults_of, serving};
use splitbrain_checkers::availability::{Class, Downtime};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_support::text;
pub use splitbrain_support::text::length;

use super::labels;

const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);
/// A common availability objective.
const OBJECTIVE: f64 = 0.9999;

/// Behind a slow link, a few timeouts in a row make an outage that is shorter.
const NOTABLE: Duration = Duration::from_secs(1);

/// Of a side with more nodes, only the first is named.
const NAMED: usize = 4;

/// For reads and for writes. `None` with too few operations.
type NodeDowntime<'a> = (&'a Name, [Option<Downtime>; 2]);

/// The downtime of the nodes that a fault affected alike.
pub(crate) struct Side {
    /// `n2 n3`. Empty if it is the only side.
    pub nodes: String,
    /// For reads and for writes, at the worst of the nodes.
    pub down: [String; 2],
    /// The same as durations. `None` with too few operations.
    longest: [Option<Duration>; 2],
    /// The same without short outages, and those in which a node served other keys.
    whole: [Duration; 2],
}

/// The downtime of one node and class during and after a fault.
pub struct DowntimeRow {
    pub stretch: String,
    pub node: String,
    pub class: &'static str,
    pub outages: usize,
    pub down: String,
    pub mean: String,
    pub up: String,
}

/// For each fault window, how long no node served reads and how long none served writes. `-` if there
/// were too few operations to tell.
pub fn cluster(data: &RunData) -> Vec<[String; 2]> {
    let all = data.downtimes(Estimate::Measured);
    let row = |fault: usize| {
        [Class::Read, Class::Write].map(|class| {
            let known = all.get(&(Some(fault), class)).filter(|it| it.is_measured);
            known.map_or("-".into(), |it| length(it.total(), it.is_ongoing()))
        })
    };
    (0..data.cluster.windows.len()).map(row).collect()
}

/// The first fault window with the longest downtime of the cluster, or else of a node.
pub(crate) fn worst_fault(data: &RunData) -> Option<usize> {
    let (outages, classes) = (data.outages(), &data.availability.classes);
    let of_nodes = |class| data.availability.nodes.iter().map(move |node| (node, class));
    let nodes = Vec::from_iter(
        classes
            .iter()
            .flat_map(of_nodes)
            .map(|(node, class)| data.node_downtimes(&outages, node, *class)),
    );
    let cluster = data.downtimes(Estimate::Measured);
    (0..data.cluster.windows.len()).min_by_key(|&fault| {
        let own = classes.iter().filter_map(|class| cluster.get(&(Some(fault), *class)));
        let of_nodes = nodes.iter().filter_map(|it| Some(it.get(fault)?.total));
        Reverse([own.map(|it| it.total()).max(), of_nodes.max()])
    })
}

/// The sides of each fault window. Within a side of a partition, the nodes that a fault stopped and those that
/// were down for most of the window are listed apart.
pub(crate) fn sides(data: &RunData) -> Vec<Vec<Side>> {
    let outages = data.outages();
    let of_node = |node: &Name| {
        [Class::Read, Class::Write].map(|class| data.node_downtimes(&outages, node, class))
    };
    let downtimes = Vec::from_iter(data.availability.nodes.iter().map(|it| (it, of_node(it))));
    let of_window = |(fault, window): (usize, &Partition)| {
        let serving = [Class::Read, Class::Write]
            .map(|it| serving(&data.history, &data.availability.nodes, window, it));
        let half = window.heal_commanded.since(window.began) / 2;
        let mut groups: BTreeMap<_, Vec<NodeDowntime>> = BTreeMap::new();
        for &(node, ref own) in &downtimes {
            let down = [0, 1].map(|class| {
                own[class]
                    .get(fault)
                    .copied()
                    .filter(|it| it.outages > 0 || serving[class].contains(node))
            });
            let is_stopped = faults_of(&data.cluster.faults, window).any(|it| it.silences(node));
            let is_mostly_down = down.map(|it| it.map(|it| it.total > half));
            let group = Reverse((window.side(node), is_stopped, is_mostly_down));
            groups.entry(group).or_default().push((node, down));
        }
        let mut groups = Vec::from_iter(groups.into_values());
        // A single group has no name, so it must not report one node's downtime as that of all.
        if let [all] = &mut groups[..] {
            let longest = |(_, down): &NodeDowntime| {
                down.iter().flatten().map(|it| it.total).max().unwrap_or_default()
            };
            let worst = all.iter().map(longest).max().unwrap_or_default();
            let others = Vec::from_iter(all.extract_if(.., |it| longest(it) < worst / 4));
            groups.push(others);
            groups.retain(|group| !group.is_empty());
        }
        let next = data.cluster.windows.get(fault + 1).map_or(Time::MAX, |it| it.commanded);
        let whole = |node: &Name, class| {
            let spans = outages.spans(node, class).into_iter();
            let own = spans.filter(|it| window.commanded < it.to && it.from < next);
            let lengths = own.filter(|it| !it.is_partial()).map(|it| it.to.since(it.from));
            lengths.filter(|it| *it >= NOTABLE).sum::<Duration>()
        };
        let side = |group: &Vec<NodeDowntime>| {
            let worst = |class| group.iter().map(|it| whole(it.0, class)).max().unwrap_or_default();
            Side::of(group, [Class::Read, Class::Write].map(worst))
        };
        let sides: Vec<Side> = groups.iter().map(side).collect();
        match sides.first().filter(|first| sides.iter().all(|it| it.down == first.down)) {
            Some(all) => vec![Side { nodes: String::new(), down: all.down.clone(), ..*all }],
            None => sides,
        }
    };
    data.cluster.windows.iter().enumerate().map(of_window).collect()
}

impl Side {
    fn of(group: &[NodeDowntime], whole: [Duration; 2]) -> Side {
        let names: Vec<Name> = group.iter().map(|(node, _)| Name::clone(node)).collect();
        let nodes = match names.len() {
            ..=NAMED => labels::component(&names),
            all => format!("{} and {} more", names[0], all - 1),
        };
        let each = |class: usize| group.iter().filter_map(move |(_, down)| down[class]);
        let longest = [0, 1].map(|class| each(class).map(|it| it.total).max());
        let down = [0, 1].map(|class| {
            longest[class].map_or("-".into(), |it| length(it, each(class).any(|it| it.ongoing)))
        });
        Side { nodes, down, longest, whole }
    }

    fn without_partial_outages(&self) -> Side {
        let longest = [0, 1].map(|class| self.longest[class].map(|it| it.min(self.whole[class])));
        let down = [0, 1].map(|class| match longest[class] == self.longest[class] {
            true => self.down[class].clone(),
            false => length(self.whole[class], false),
        });
        Side { nodes: self.nodes.clone(), down, longest, whole: self.whole }
    }

    /// What was down, and for how long. `None` if it stayed up. Of similar times for reads and writes, only the
    /// longer is given.
    fn outage(&self) -> Option<(&'static str, String)> {
        let [reads, writes] = self.down.clone();
        Some(match self.longest.map(|it| it.filter(|it| !it.is_zero())) {
            _ if self.longest == [None, None] => ("downtime", "not measured".into()),
            [None, None] => return None,
            [Some(_), None] => ("reads down", reads),
            [None, Some(_)] => ("writes down", writes),
            [Some(read), Some(write)] if read.max(write) < 2 * read.min(write) => {
                ("down", if read > write { reads } else { writes })
            }
            _ => ("reads down", format!("{reads} and writes {writes}")),
        })
    }
}

/// The downtime in one fault: `n1 down 20 s, others 1.4 s`.
pub(crate) fn in_words(sides: &[Side]) -> String {
    let outages = Vec::from_iter(sides.iter().filter_map(|it| Some((&it.nodes, it.outage()?))));
    match &outages[..] {
        [] if sides.is_empty() => "downtime not measured".into(),
        [] => "no downtime".into(),
        [(nodes, (kind, time)), (_, other)] if sides.len() == 2 && *kind == other.0 => {
            format!("{nodes} {kind} {time}, others {}", other.1)
        }
        all => {
            let clauses = all.iter().map(|(nodes, (kind, time))| format!("{nodes} {kind} {time}"));
            Vec::from_iter(clauses).join(", ").trim_start().into()
        }
    }
}

/// The effect of a link fault: `writes p50 371 ms, 11 % timed out; reads p50 1.2 ms`.
pub(crate) fn requests_in_words(fault: &LinkFault) -> Option<String> {
    let of_class = |(class, requests): (Class, &Option<Requests>)| {
        let Requests { operations, errors, timeouts, p50 } = *requests.as_ref()?;
        let latency = p50.map(|it| format!("p50 {}", text::duration(it)));
        let share = text::whole_percent(errors as f64 / operations as f64);
        let ending = if timeouts == errors { "timed out" } else { "failed" };
        let errors = (errors > 0).then(|| format!("{share} % {ending}"));
        Some(format!("{class} {}", Vec::from_iter(latency.into_iter().chain(errors)).join(", ")))
    };
    let classes = [(Class::Write, &fault.writes), (Class::Read, &fault.reads)];
    classes.into_iter().filter_map(of_class).reduce(|all, it| format!("{all}; {it}"))
}

/// The outages in a link fault in which a node served nothing. Its error rate covers the others.
pub(crate) fn whole_outages(sides: &[Side]) -> Option<String> {
    let whole = sides.iter().filter(|it| it.whole != [Duration::ZERO; 2]);
    let clauses = whole.filter_map(|side| {
        let (kind, time) = side.without_partial_outages().outage()?;
        Some(format!("{} {kind} {time}", side.nodes).trim_start().to_string())
    });
    clauses.reduce(|all, it| format!("{all}, {it}"))
}

fn total(downtime: &Downtime) -> String {
    length(downtime.total, downtime.ongoing)
}

/// One row for each fault, node and class that had an outage.
pub fn rows(data: &RunData) -> Vec<DowntimeRow> {
    let outages = data.outages();
    let mut rows = Vec::new();
    for node in &data.availability.nodes {
        for &class in &data.availability.classes {
            let faults = data.node_downtimes(&outages, node, class).into_iter().enumerate();
            let down = faults.filter(|(_, downtime)| downtime.outages > 0);
            rows.extend(down.map(|(fault, downtime)| (fault, node, class, downtime)));
        }
    }
    rows.sort_by_key(|(fault, ..)| *fault);
    rows.into_iter()
        .map(|(fault, node, class, downtime)| {
            let share = downtime.total.as_secs_f64() / downtime.period.as_secs_f64();
            DowntimeRow {
                stretch: format!("{} {}", data.stretch(), fault + 1),
                node: node.to_string(),
                class: labels::class_name(class),
                outages: downtime.outages,
                down: total(&downtime),
                mean: length(downtime.total / downtime.outages as u32, downtime.ongoing),
                up: format!("{} %", text::percent(1.0 - share)),
            }
        })
        .collect()
}

/// The longest downtime of any fault and class.
struct Longest {
    total: Duration,
    is_ongoing: bool,
    class: Class,
}

impl Longest {
    fn of_cluster(data: &RunData) -> Option<Longest> {
        let all = data.downtimes(Estimate::Measured).iter().filter(|(key, _)| key.0.is_some());
        let (&(_, class), downtime) = all.max_by_key(|(_, it)| it.total())?;
        Some(Longest { total: downtime.total(), is_ongoing: downtime.is_ongoing(), class })
    }

    /// This includes the time for which a fault kept the node down.
    fn of_nodes(data: &RunData) -> Option<Longest> {
        let (outages, mut all) = (data.outages(), Vec::new());
        for &class in &data.availability.classes {
            let faults = data
                .availability
                .nodes
                .iter()
                .flat_map(|node| data.node_downtimes(&outages, node, class));
            all.extend(faults.map(|it| Longest { total: it.total, is_ongoing: it.ongoing, class }));
        }
        all.into_iter().max_by_key(|it| it.total)
    }
}

/// How many of the run's longest cluster downtime fit into a year's error budget. Empty if the
/// cluster was never down.
pub fn a_year(data: &RunData) -> String {
    let longest = Longest::of_cluster(data).filter(|it| !it.total.is_zero());
    let Some(Longest { total, is_ongoing, class }) = longest else { return String::new() };
    let allowed = YEAR.as_secs_f64() * (1.0 - OBJECTIVE) / total.as_secs_f64();
    format!(
        "The longest cluster-wide downtime was {} ({class}). An availability objective of 99.99 % \
         allows at most {} such faults per year",
        length(total, is_ongoing),
        text::thousands(allowed as u64),
    )
}

/// The yearly downtime from `faults` faults like the worst one of the run.
pub fn of_cuts_a_year(data: &RunData, faults: u32) -> String {
    let kind = data.stretch();
    let such = text::count(faults as usize, &format!("such {kind}"), &format!("such {kind}s"));
    let (Some(node), Some(cluster)) = (Longest::of_nodes(data), Longest::of_cluster(data)) else {
        return format!("{such} per year: unknown, because the run had no fault under load");
    };
    let [node, cluster] = [node, cluster].map(|Longest { total, is_ongoing, class }| {
        if total.is_zero() {
            return "no downtime".to_string();
        }
        let seconds = total.as_secs_f64() * f64::from(faults);
        let [minutes, share] =
            [seconds / 60.0, seconds / YEAR.as_secs_f64() * 100.0].map(text::two_digits);
        let bound = if is_ongoing { "at least " } else { "" };
        format!("{bound}{minutes} minutes ({share} %) without {class}")
    });
    format!("{such} per year: {node} on the worst node, {cluster} cluster-wide")
}

#[cfg(test)]
pub(crate) mod tests {
    use splitbrain_analysis::synthetic;
    use splitbrain_checkers::availability::{self, Period, Settings};
    use splitbrain_checkers::history::Outcome;

    use super::*;

    /// All nodes are stopped for the first fault (5 to 13 s) and need another second to recover.
    pub fn all_stopped() -> RunData {
        let mut data = synthetic::consistent();
        data.cluster.windows.truncate(1);
        data.history.operations.retain(|operation| operation.invoke < Time(16_000_000_000));
        data.history.end = Time(17_000_000_000);
        let down = Time(5_000_000_000)..Time(14_000_000_000);
        for operation in data.history.operations.iter_mut().filter(|o| down.contains(&o.invoke)) {
            (operation.outcome, operation.error) = (Outcome::Fail, Some("refused".into()));
        }
        let nodes = data.availability.nodes.clone();
        data.availability =
            availability::check(&data.history, &data.cluster.windows, &nodes, &Settings::default())
                .0;
        data.availability.rows.retain(|row| !matches!(row.period, Period::Cut { .. }));
        data
    }

    /// With the availability of its history, in which no node accepts writes for the first 1.4 s of partition 2.
    pub fn rated(mut data: RunData) -> RunData {
        data.history.nemesis.push(synthetic::mark("settle", Time(24_000_000_000)));
        let nodes = data.availability.nodes.clone();
        data.availability =
            availability::check(&data.history, &data.cluster.windows, &nodes, &Settings::default())
                .0;
        data
    }

    fn seconds(text: &str) -> f64 {
        text.trim_end_matches(" s").parse().unwrap()
    }

    #[test]
    fn downtime_includes_the_time_in_which_the_fault_stopped_the_nodes() {
        let data = all_stopped();
        let [reads, writes] = cluster(&data).remove(0);
        assert!([&reads, &writes].iter().all(|down| (8.5..9.1).contains(&seconds(down))));
        let longest = if seconds(&reads) > seconds(&writes) { &reads } else { &writes };
        assert!(a_year(&data).contains(&format!("downtime was {longest} (")), "{}", a_year(&data));
        let rows = rows(&data);
        assert_eq!(rows.len(), 6);
        for row in rows {
            let cluster = if row.class == "read" { &reads } else { &writes };
            assert!(seconds(&row.down) >= seconds(cluster), "{} < {cluster}", row.down);
        }
    }

    #[test]
    fn a_node_is_down_from_its_stop_if_the_service_is() {
        let mut data = all_stopped();
        let mut kill = synthetic::cost::slow(0, 0);
        kill.fault = "kill".into();
        (kill.commanded, kill.heal_commanded) = (Time(5_000_000_000), Time(13_000_000_000));
        data.cluster.faults.push(kill);
        // No client notices the first half second.
        data.history.operations.retain(|it| !(5_000..5_500).contains(&(it.invoke.0 / 1_000_000)));
        let [reads, writes] = cluster(&data).remove(0);
        assert_eq!(sides(&data)[0][0].down, [reads, writes]);
    }

    #[test]
    fn one_isolated_node_is_no_downtime_of_the_cluster() {
        let mut data = synthetic::stale_reads();
        data.cluster.windows.truncate(1);
        data.history.operations.retain(|operation| operation.invoke < Time(16_000_000_000));
        let nodes = data.availability.nodes.clone();
        let check = |data: &RunData| {
            availability::check(&data.history, &data.cluster.windows, &nodes, &Settings::default())
                .0
        };
        data.availability = check(&data);
        assert_eq!(cluster(&data), [["0 s", "0 s"]]);
        let of_partition = sides(&data).remove(0);
        let [isolated, others] = &of_partition[..] else { panic!("not two sides") };
        assert_eq!([&*isolated.nodes, &*isolated.down[0]], ["n1", "0 s"]);
        assert!(seconds(&isolated.down[1]) > 7.5);
        assert_eq!([&*others.nodes, &*others.down[1]], ["n2 n3", "0 s"]);
        data.cluster.windows[0].components = vec![nodes.clone()];
        assert_eq!(sides(&data)[0][0].nodes, "n1", "a fault without sides");
        assert_eq!(a_year(&data), "");
        let rows = rows(&data);
        assert_eq!((rows.len(), &*rows[0].node, rows[0].class), (1, "n1", "write"));
        let year = of_cuts_a_year(&data, 100);
        let expected = "per year: 13 minutes (0.0025 %) without writes on the worst node, \
                        no downtime cluster-wide";
        assert!(year.ends_with(expected), "{year}");
        data.cluster.windows.clear();
        data.availability = check(&data);
        assert!(of_cuts_a_year(&data.clone(), 1).contains("unknown"));
    }

    #[test]
    fn a_short_outage_of_another_node_does_not_hide_the_name_of_the_worst() {
        let mut data = synthetic::consistent();
        data.cluster.windows.truncate(1);
        data.cluster.windows[0].components = vec![data.availability.nodes.clone()];
        data.history.operations.retain(|it| it.invoke < Time(16_000_000_000));
        for operation in &mut data.history.operations {
            let is_down = match operation.node.as_deref() {
                Some("n3") => (6_000..9_000).contains(&(operation.invoke.0 / 1_000_000)),
                _ => (6_000..6_400).contains(&(operation.invoke.0 / 1_000_000)),
            };
            (operation.outcome, operation.error) =
                if is_down { (Outcome::Fail, Some("refused".into())) } else { (Outcome::Ok, None) };
            operation.complete = Some(operation.invoke + Duration::from_millis(1));
        }
        let nodes = data.availability.nodes.clone();
        data.availability =
            availability::check(&data.history, &data.cluster.windows, &nodes, &Settings::default())
                .0;
        let words = in_words(&sides(&data)[0]);
        assert!(words.starts_with("n3 down"), "{words}");
    }

    #[test]
    fn too_few_operations_are_not_zero_downtime() {
        let mut data = all_stopped();
        data.history.operations.retain(|it| {
            let is_write = it.class() == Some(Class::Write);
            !is_write || it.node.as_deref() != Some("n2") || it.outcome == Outcome::Ok
        });
        let [reads, writes] = cluster(&data).remove(0);
        assert!(seconds(&reads) > 8.0 && writes == "-", "{reads}, {writes}");
    }
}
