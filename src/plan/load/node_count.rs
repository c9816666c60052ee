//! A workload's `nodes`: it sets the size of the cluster, or requires it if the target has no such setting.

use std::ops::Range;

use super::input::Read;
use crate::plan::rules::Cluster;
use crate::plan::target::layer::NodeCount;
use crate::plan::target::recipe::{Recipe, range};
use crate::plan::workload::{Draft, own_target};

/// `NAME=VALUE`, and its position.
type Assignment = (String, Range<usize>);

/// Adds the size to the workload's `own` settings. The command line overrides it.
pub fn choose(
    workload: &mut Read<Draft>,
    recipe: &Recipe,
    of_line: &[Assignment],
    own: &mut Vec<Assignment>,
) {
    let name = match &recipe.base.nodes {
        Some(NodeCount::Setting(name)) => name,
        _ => "n",
    };
    let is_in = |all: &[Assignment]| all.iter().any(|(set, _)| own_target::name(set) == name);
    let nodes = &mut workload.value.nodes;
    let Some(((count, bytes), values)) = nodes.clone().zip(recipe.settings.get(name)) else {
        return;
    };
    if is_in(of_line) {
        *nodes = None;
    } else if !is_in(own) {
        own.push((format!("{name}={count}"), bytes));
        // The setting reports a value that it does not allow.
        nodes.take_if(|_| !range::allows(values, &count.to_string()));
    }
}

pub fn verify(workload: &Read<Draft>, cluster: &Cluster) {
    if let Some(((count, bytes), nodes)) = workload.value.nodes.as_ref().zip(cluster.selectable())
        && *count != nodes.len() as u64
    {
        let message =
            format!("`nodes` is {count}, but {} has {}", cluster.description, nodes.len());
        workload.reader.refuse(bytes, message, "remove it, or change the target's `nodes`");
    }
}
