//! The options of a partition: `mode`, `port`, and the second direction of `between`. Pure.

use std::collections::BTreeSet;

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::PROBE_PORT;

use super::cut::link;
use super::ruleset::Mode;
use super::{Cut, PARTITION};
use crate::{FaultSpec, InvalidOption, Options, Resolved, Topology};

pub(super) const MODE: &str = "mode";
pub(super) const PORT: &str = "port";
/// Marks a rejecting partition in the name of a record of `partitions.jsonl`.
pub(crate) const REJECT_SUFFIX: &str = " (mode reject)";

/// Each port adds four rules per link.
const MAX_PORTS: usize = 16;

pub(super) fn mode(options: &Options) -> Result<Mode, InvalidOption> {
    match options.value(MODE) {
        None => Ok(Mode::Drop),
        Some(value) if *value == "drop" => Ok(Mode::Drop),
        Some(value) if *value == "reject" => Ok(Mode::Reject),
        Some(value) => Err(InvalidOption {
            option: MODE,
            message: format!("unknown mode {value}"),
            accepted: "drop, reject".into(),
        }),
    }
}

/// Empty if the partition blocks all traffic.
pub(super) fn ports(options: &Options) -> Result<BTreeSet<u16>, InvalidOption> {
    let invalid = |message: String| InvalidOption {
        option: PORT,
        message,
        accepted: format!("a port from 1 to 65535, or a list of up to {MAX_PORTS}"),
    };
    let values = match options.value(PORT) {
        None => return Ok(BTreeSet::new()),
        Some(Value::Array(values)) => values.as_slice(),
        Some(value) => std::slice::from_ref(value),
    };
    if !(1..=MAX_PORTS).contains(&values.len()) {
        return Err(invalid(format!("the list has {} ports", values.len())));
    }
    let port = |value: &Value| {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_string);
        match text.parse() {
            Ok(PROBE_PORT) => Err(invalid(format!("port {PROBE_PORT} is reserved for probes"))),
            Ok(0) | Err(_) => Err(invalid(format!("{value} is not a port"))),
            Ok(port) => Ok(port),
        }
    };
    values.iter().map(port).collect()
}

/// Whether a partition blocks only some ports or has the clients as one end. Such a partition does not
/// split the cluster in the sense of CAP.
pub(super) fn is_partial(cut: &Cut, options: &Options, cluster: &[Name]) -> bool {
    let mut ends = cut.links.iter().flat_map(|link| [&link.from, &link.to]);
    options.value(PORT).is_some() || ends.any(|end| !cluster.contains(end))
}

impl FaultSpec {
    /// Whether it blocks all traffic on links between nodes. Only such a partition is recorded in
    /// `partitions.jsonl` and can give a CAP verdict.
    pub fn is_cap_partition(&self, cluster: &[Name]) -> bool {
        self.shape().is_some() && self.options.value(PORT).is_none() && !self.names_clients(cluster)
    }
}

impl Cut {
    /// The one-way cut from `from` to `to`, together with its opposite direction.
    pub(crate) fn both_ways(mut self, from: &[Name], to: &[Name]) -> Cut {
        let back: Vec<_> = self.links.iter().map(|it| link(&it.to, &it.from)).collect();
        self.links.extend(back);
        self.name = format!("between {} | {}", from.join(" "), to.join(" "));
        self
    }
}

impl Resolved {
    /// A partition whose shape has been resolved to `cut`.
    pub(crate) fn partition(mut cut: Cut, options: Options, topology: &Topology) -> Resolved {
        let cluster = topology.all();
        let mut nodes: Vec<Name> =
            topology.sides(&cut.links).into_iter().skip(1).flatten().collect();
        if is_partial(&cut, &options, cluster) {
            if nodes.is_empty() {
                let is_end =
                    |node: &&Name| cut.links.iter().any(|it| it.from == **node || it.to == **node);
                nodes = cluster.iter().filter(is_end).cloned().collect();
            }
            // The name of a fault record starts with its kind.
            let name = format!("{} {}", PARTITION.name, cut.name);
            return Resolved { name, nodes, options, cut: Some(cut) };
        }
        if mode(&options) == Ok(Mode::Reject) {
            cut.name += REJECT_SUFFIX;
        }
        Resolved { name: cut.name.clone(), nodes, options, cut: Some(cut) }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::Roles;
    use crate::kinds::partition::shape::Partition;

    fn options(value: Value) -> Options {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn ports_are_one_or_a_list() {
        let read = |value| ports(&options(json!({ "port": value }))).map_err(|it| it.message);
        assert_eq!(read(json!(2380)), Ok([2380].into()));
        assert_eq!(read(json!(["80", 443, 80])), Ok([80, 443].into()));
        assert_eq!(read(json!([])), Err("the list has 0 ports".into()));
        assert!(read(json!(PROBE_PORT)).unwrap_err().contains("reserved"));
        for bad in [json!(0), json!(65536), json!(-1), json!(1.5), json!("http"), json!([[1]])] {
            assert!(read(bad).unwrap_err().ends_with("is not a port"));
        }
        assert!(mode(&options(json!({ "mode": "refuse" }))).is_err());
    }

    #[test]
    fn only_partitions_of_all_traffic_between_nodes_count_for_cap() {
        let cluster = ["n1", "n2", "n3"].map(Name::from);
        for (from, written, name, nodes, is_cap) in [
            ("n2", json!({}), "one-way n2 -> n1", "", true),
            ("n2", json!({ "mode": "reject" }), "one-way n2 -> n1 (mode reject)", "", true),
            ("n2", json!({ "port": 80 }), "partition one-way n2 -> n1", "n1 n2", false),
            ("clients", json!({}), "partition between clients | n1", "n1", false),
        ] {
            let shape = Partition::OneWay { from: vec![from.into()], to: vec!["n1".into()] };
            let both_ways = from == "clients";
            let spec =
                FaultSpec { options: options(written), both_ways, ..FaultSpec::partition(shape) };
            let resolved = spec
                .resolve(&Topology::of_database(cluster.clone()), &Roles::default(), 0)
                .unwrap();
            assert_eq!((&*resolved.name, &*resolved.nodes.join(" ")), (name, nodes));
            assert_eq!(spec.is_cap_partition(&cluster), is_cap, "{name}");
            let cut = resolved.cut.unwrap();
            assert_eq!(is_partial(&cut, &resolved.options, &cluster), !is_cap, "{name}");
            assert_eq!(cut.links.len(), if from == "clients" { 2 } else { 1 });
        }
    }
}
