//! A workload's `nodes`: it sets the size of the cluster, or requires it if the target has no such setting.

use std::ops::Range;

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::Note;

use super::input::Read;
use crate::cluster::layer::NodeCount;
use crate::cluster::recipe::{Recipe, range};
use crate::rules::Cluster;
use crate::workload::{Draft, own_target};

/// `NAME=VALUE`, and its position.
pub type Assignment = (String, Range<usize>);

pub fn assigns(all: &[Assignment], name: &str) -> bool {
    all.iter().any(|(set, _)| own_target::name(set) == name)
}

/// The schema's example may be a size that the target does not support.
fn set_example(workload: &Read<Draft>, size: &str) {
    workload.value.entry("nodes").into_iter().for_each(|it| workload.reader.set_example(it, size));
}

fn setting(recipe: &Recipe) -> &str {
    match &recipe.base.nodes {
        Some(NodeCount::Setting(name)) => name,
        _ => "n",
    }
}

/// The workload's `nodes` as a setting.
pub fn assignment(workload: &Draft, recipe: &Recipe) -> Option<Assignment> {
    let (count, bytes) = workload.nodes.clone()?;
    Some((format!("{}={count}", setting(recipe)), bytes))
}

/// Adds the size to the workload's `own` settings. The command line overrides it.
pub fn choose(
    workload: &mut Read<Draft>,
    recipe: &Recipe,
    of_line: &[Assignment],
    own: &mut Vec<Assignment>,
) {
    let name = setting(recipe);
    if let Some(default) = recipe.settings.get(name).and_then(|values| values.first()) {
        set_example(workload, default);
    }
    let Some((size, values)) = assignment(&workload.value, recipe).zip(recipe.settings.get(name))
    else {
        return;
    };
    let nodes = &mut workload.value.nodes;
    if assigns(of_line, name) {
        *nodes = None;
    } else if !assigns(own, name) {
        own.push(size);
        // The setting reports a value that it does not allow.
        nodes.take_if(|(count, _)| !range::allows(values, &count.to_string()));
    }
}

/// The change if `nodes` overrides a size that is `requested`, or that the target has fixed.
pub fn overridden(recipe: &Recipe, settings: &Settings, requested: &[String]) -> Option<Note> {
    let is_chosen = |name: &str| {
        requested.iter().any(|set| own_target::name(set) == name)
            || recipe.settings.get(name).is_some_and(|it| range::is_fixed(it))
    };
    let mut real = recipe.with_real_size(settings).into_iter();
    let (name, count) = real.find(|(name, value)| settings[name] != *value && is_chosen(name))?;
    let set = format!("{name}={}", settings[&name]);
    Some(own_target::not_applied(&set, &format!("the target has `nodes: {count}`")))
}

pub fn verify(workload: &Read<Draft>, cluster: &Cluster) {
    if let Some(((count, bytes), nodes)) = workload.value.nodes.as_ref().zip(cluster.selectable())
        && *count != nodes.len() as u64
    {
        let message =
            format!("`nodes` is {count}, but {} has {}", cluster.description, nodes.len());
        workload.reader.refuse(bytes, message, format!("remove it, or {}", NodeCount::HINT));
    }
}
