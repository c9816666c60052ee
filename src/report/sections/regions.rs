//! Latency by region: the table for the terminal and the page.

use splitbrain_analysis::{Region, RunData, distances, regions, stale};
use splitbrain_faults::Regions;
use splitbrain_support::screen::{Detail, Screen, wrap};
use splitbrain_support::text;

use super::cost::milliseconds;
use crate::terminal::end;

/// Columns of a node with its region, and of the rest.
const NAME: usize = 34;
const CELL: usize = 14;

/// As the page shows it.
pub struct RegionRow {
    pub region: String,
    pub node: String,
    pub operation: String,
    pub p50: String,
    pub p99: String,
    pub operations: String,
}

pub fn rows(data: &RunData) -> Vec<RegionRow> {
    let row = |region: Region| RegionRow {
        node: if region.leads {
            format!("{} (leader)", region.node)
        } else {
            region.node.to_string()
        },
        region: region.region,
        operation: region.operation.to_string(),
        p50: region.p50_ms.map_or("no response".into(), milliseconds),
        p99: region.p99_ms.map_or("-".into(), milliseconds),
        operations: text::thousands(region.operations as u64),
    };
    regions(data).into_iter().map(row).collect()
}

/// `Regions: n1 in virginia, n2 in ireland.`, if the baseline network has regions.
pub(crate) fn placement(data: &RunData) -> Option<String> {
    let regions = Regions::read(&data.plan.workload.network.0).ok().filter(|it| !it.is_empty())?;
    let topology = data.plan.target.nodes.topology();
    let nodes = topology.selectable().iter().enumerate();
    let placed = nodes.filter_map(|(at, node)| Some(format!("{node} in {}", regions.of(at)?)));
    Some(format!("Regions: {}.", placed.collect::<Vec<_>>().join(", ")))
}

/// The table in so many lines at most; nothing if the run had no regions.
pub fn table(data: &RunData, room: usize, screen: Screen) -> Vec<String> {
    let line = |name: &str, cells: [&str; 3]| text::row((name, NAME), &cells, CELL, screen.columns);
    let rows = rows(data);
    if rows.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![screen.soft(&line("", ["", "p50", "p99"]))];
    for RegionRow { region, node, operation, p50, p99, .. } in &rows {
        lines.push(line(&format!("{}, at {node}", text::plain(region)), [operation, p50, p99]));
    }
    if lines.len() > room {
        lines.truncate(room.saturating_sub(1));
        let left = text::count(rows.len() + 1 - lines.len(), "more row", "more rows");
        lines.push(screen.soft(&format!("{left} in the report")));
    }
    lines
}

/// All of the table, with where its distances come from. Every line ends with a line break.
pub fn terminal(data: &RunData, screen: Screen) -> String {
    let target = text::plain(&data.scope.target_and_version());
    let about = format!("{target}: latency by region");
    let mut lines = wrap(&about, screen.columns);
    lines.push(String::new());
    lines.extend(table(data, usize::MAX, screen));
    lines.push(String::new());
    let measured = data.promises.as_ref().and_then(|promises| promises.measured());
    let stale = measured.and_then(|measured| stale(measured, None));
    let stale = stale.unwrap_or_else(|| "No stale read was found".into());
    lines.extend(wrap(&format!("{stale}. Round-trip times: {}.", distances(data)), screen.columns));
    lines.push(String::new());
    lines.extend(end(data, &data.outcome, Detail::Full, screen));
    text::ended(&lines)
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn every_region_has_its_rows() {
        let told = terminal(&synthetic::regional(), Screen { colours: false, columns: 80 });
        assert!(told.lines().all(|line| text::columns(line) <= 80), "{told}");
        let frankfurt = told.lines().filter(|line| line.starts_with("frankfurt, at n1 (leader)"));
        assert_eq!(frankfurt.count(), 3, "{told}");
        assert!(told.contains("Azure"), "{told}");
        let short = table(&synthetic::regional(), 4, Screen { colours: false, columns: 80 });
        assert_eq!((short.len(), &*short[3]), (4, "7 more rows in the report"));
    }

    #[test]
    fn the_summary_names_the_regions_of_the_baseline_network() {
        let mut data = synthetic::consistent();
        assert_eq!(placement(&data), None);
        data.plan.workload.network.0 = synthetic::regional().cluster.faults[0].options.clone();
        let summary = crate::terminal::terminal(&data, Screen::PLAIN);
        assert!(summary.contains("Regions: n1 in frankfurt, n2 in tokyo"), "{summary}");
    }
}
