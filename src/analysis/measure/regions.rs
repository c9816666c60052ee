//! What users of each region see, where nodes are as far from each other as regions are.

use std::time::Duration;

use serde::Serialize;
use splitbrain_checkers::history::{Function, Name, Operation};
use splitbrain_faults::{FaultRecord, Regions};

use crate::run_data::RunData;

/// Fewer operations do not tell what 99 % of them keep to.
const ENOUGH: usize = 100;

/// A kind of operation of the clients beside a node.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Region {
    pub region: String,
    pub node: Name,
    pub leads: bool,
    pub operation: Function,
    pub operations: usize,
    /// What half of them keep to, and 99 %, in milliseconds; `None` if these have no answer, or if too few
    /// were asked.
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
}

/// The fault that put the nodes into regions, the first if there were several.
fn placed<'a>(data: &'a RunData) -> Option<(&'a FaultRecord, Regions)> {
    let placed = |fault: &'a FaultRecord| Some((fault, Regions::read(&fault.options).ok()?));
    data.cluster.faults.iter().filter_map(placed).find(|(_, regions)| !regions.is_empty())
}

/// Where the distances between the regions come from, in a few words; nothing if the run had no regions.
pub fn distances(data: &RunData) -> String {
    placed(data).map(|(_, regions)| regions.source()).unwrap_or_default()
}

/// Every region and kind of operation, in the order of the nodes; nothing if the run had no regions.
pub fn regions(data: &RunData) -> Vec<Region> {
    let Some((fault, placed)) = placed(data) else { return Vec::new() };
    // Who asks later may have no time for an answer.
    let until = fault.heal_commanded - data.plan.workload.timeout;
    let asked = |operation: &&Operation| (fault.began..until).contains(&operation.due());
    let mut regions = Vec::new();
    let (nodes, serving) =
        (data.plan.target.nodes.database_names(), data.plan.target.nodes.serving());
    for (place, node) in nodes.iter().enumerate().filter(|(_, node)| serving.contains(node)) {
        let region = placed.of(place).unwrap_or_default();
        for f in [Function::Read, Function::Write, Function::Cas, Function::DELETE] {
            let of =
                |operation: &&Operation| operation.f == f && operation.node.as_ref() == Some(node);
            let operations = data.history.operations.iter().filter(asked).filter(of);
            let latency =
                |operation: &Operation| operation.latency().filter(|_| operation.answered());
            // What has no answer took longest.
            let mut latencies: Vec<Duration> =
                operations.map(|operation| latency(operation).unwrap_or(Duration::MAX)).collect();
            latencies.sort();
            let keeps_to = |part: f64, enough: usize| {
                let latency = latencies.get((latencies.len() as f64 * part) as usize)?;
                let is_known = latencies.len() >= enough && *latency < Duration::MAX;
                is_known.then_some(latency.as_secs_f64() * 1e3)
            };
            if !latencies.is_empty() {
                regions.push(Region {
                    region: region.to_string(),
                    node: node.clone(),
                    leads: fault.leader.as_ref() == Some(node),
                    operation: f,
                    operations: latencies.len(),
                    p50_ms: keeps_to(0.5, 1),
                    p99_ms: keeps_to(0.99, ENOUGH),
                });
            }
        }
    }
    regions
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::synthetic;

    #[test]
    fn users_of_a_region_see_what_clients_of_its_node_do() {
        let data = synthetic::regional();
        let regions = regions(&data);
        let names: Vec<&str> = regions.iter().map(|region| region.region.as_str()).collect();
        assert_eq!(names[..4], ["frankfurt", "frankfurt", "frankfurt", "tokyo"], "{names:?}");
        assert!(regions.iter().all(|region| region.leads == (region.region == "frankfurt")));
        let is_known = |region: &Region| {
            region.p50_ms.is_some() && region.p99_ms.is_some() == (region.operations >= ENOUGH)
        };
        assert!(regions.iter().all(is_known), "{regions:?}");
        assert_eq!(super::regions(&synthetic::consistent()), Vec::new());
    }
}
