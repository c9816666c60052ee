//! The variables that are added to the command's environment.

use std::env;
use std::ffi::OsString;
use std::time::Duration;

use splitbrain_checkers::history::Name;

use crate::spec::{NodeSpec, PhaseSpec, RunSpec};
use crate::store::RunFolder;

const PROXIES: [&str; 6] =
    ["http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];

/// `usual_port` is the driver's, for nodes that have none of their own.
pub fn variables(
    plan: &RunSpec,
    usual_port: Option<u16>,
    leader: Option<Name>,
    folder: &RunFolder,
) -> Vec<(String, OsString)> {
    let nodes = plan.target.nodes.database();
    let phases = plan.workload.phases.iter().filter(|phase| !phase.is_settle());
    let seconds = phases.map(PhaseSpec::length).sum::<Duration>().as_secs_f64().ceil();
    let mut ours = of_nodes(nodes, usual_port, leader);
    ours.push(("DURATION".into(), seconds.to_string()));
    let ours = ours.into_iter().map(|(name, value)| (name, value.into()));
    let ours = ours.chain([("DONE".into(), folder.schedule_done().into())]);
    let mut all: Vec<(String, OsString)> =
        ours.map(|(name, value)| (format!("SPLITBRAIN_{name}"), value)).collect();
    // Python buffers output to a pipe, which would give every line the time of the exit.
    if env::var_os("PYTHONUNBUFFERED").is_none() {
        all.push(("PYTHONUNBUFFERED".into(), "1".into()));
    }
    // A proxy cannot be reached from the sandbox.
    if !plan.target.is_attached() && PROXIES.iter().any(|name| env::var_os(name).is_some()) {
        let names = ["no_proxy", "NO_PROXY"];
        let before = names.iter().find_map(|name| env::var(name).ok()).filter(|it| !it.is_empty());
        if before.as_deref() != Some("*") {
            let hosts = nodes.iter().map(|node| format!("{},{}", node.name, node.ip));
            let value = before.into_iter().chain(hosts).collect::<Vec<_>>().join(",");
            all.extend(names.map(|name| (name.into(), value.clone().into())));
        }
    }
    all
}

/// The names lack their prefix.
fn of_nodes(
    nodes: &[NodeSpec],
    usual_port: Option<u16>,
    leader: Option<Name>,
) -> Vec<(String, String)> {
    let nodes: Vec<NodeSpec> =
        nodes.iter().map(|it| NodeSpec { port: it.port.or(usual_port), ..it.clone() }).collect();
    let variable = |name: &str| -> String {
        name.replace(|c: char| !c.is_ascii_alphanumeric(), "_").to_uppercase()
    };
    let leader = nodes.iter().find(|node| Some(&node.name) == leader.as_ref());
    let named = nodes.iter().map(|node| (variable(&node.name), node));
    let mut variables = Vec::new();
    for (name, node) in named.chain(leader.map(|node| ("LEADER".into(), node))) {
        variables.push((format!("{name}_HOST"), node.ip.to_string()));
        variables.extend(node.port.map(|port| (format!("{name}_PORT"), port.to_string())));
        variables.push((name, node.address()));
    }
    let list = |of: fn(&NodeSpec) -> String| nodes.iter().map(of).collect::<Vec<_>>().join(",");
    variables.push(("NODES".into(), list(|node| node.name.to_string())));
    variables.push(("HOSTS".into(), list(|node| node.ip.to_string())));
    variables.push(("ADDRESSES".into(), list(NodeSpec::address)));
    variables
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::spec::Site;

    #[test]
    fn every_node_and_the_leader_have_an_address() {
        let node = |name: &str, last: u8, port| {
            NodeSpec::database(
                name.into(),
                [127, 0, 0, last].into(),
                port,
                Site::Local { process: None },
            )
        };
        let nodes = [node("db-a", 1, None), node("db-b", 2, Some(7))];
        let of = |port, leader| BTreeMap::from_iter(of_nodes(&nodes, port, leader));
        let all = of(Some(5432), Some("db-b".into()));
        for (name, value) in [
            ("NODES", "db-a,db-b"),
            ("HOSTS", "127.0.0.1,127.0.0.2"),
            ("ADDRESSES", "127.0.0.1:5432,127.0.0.2:7"),
            ("DB_A", "127.0.0.1:5432"),
            ("DB_A_PORT", "5432"),
            ("LEADER_HOST", "127.0.0.2"),
        ] {
            assert_eq!(all[name], value);
        }
        let bare = of(None, None);
        assert_eq!(bare["DB_A"], "127.0.0.1");
        assert!(!bare.contains_key("DB_A_PORT") && !bare.contains_key("LEADER"));
    }
}
