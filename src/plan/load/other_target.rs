//! A workload's settings on a target that they were not written for. Each is applied if possible, and otherwise
//! listed as a change.

use std::slice;

use splitbrain_spec::{Member, Note};
use splitbrain_support::document::source::Source;

use super::node_count::Assignment;
use crate::cluster::recipe::Recipe;
use crate::workload::own_target::{name, not_applied};
use crate::yaml::fields::Reader;

/// The target that the command line names.
pub struct NamedTarget<'a> {
    pub recipe: &'a Recipe,
    /// Whether the workload names another. Otherwise an unknown setting is an error.
    pub is_other: bool,
    pub of_line: &'a [Assignment],
    /// The other settings in effect, which the filtered ones override and may require.
    pub shared: &'a [Assignment],
    /// The names of the file's workloads.
    pub members: &'a [String],
}

impl NamedTarget<'_> {
    /// Removes the settings that cannot be applied. Of two that conflict, the first stays.
    pub fn filter(&self, settings: &mut Vec<Assignment>) -> Vec<Note> {
        let mut changes = Vec::new();
        // Removing one setting can leave another without the value that it requires.
        while let Some((at, why)) = (0..settings.len())
            .rev()
            .find_map(|at| Some((at, self.obstacle(&settings[at], settings)?)))
        {
            changes.insert(0, not_applied(&settings.remove(at).0, &why));
        }
        changes
    }

    fn obstacle(&self, (set, _): &Assignment, all: &[Assignment]) -> Option<String> {
        let set = self.members.iter().find_map(|it| Member::setting_for(it, set)).unwrap_or(set);
        if self.recipe.decided_at_start.iter().any(|it| it == name(set)) {
            return Some("an existing cluster keeps its own configuration".into());
        }
        if !self.is_other {
            return None;
        }
        let (errors, own) = (Reader::new(&Source::new("set", "")), (set.to_string(), 0..0));
        let unplaced =
            |all: &[Assignment]| Vec::from_iter(all.iter().map(|it| (it.0.clone(), 0..0)));
        let Some((own_name, _)) =
            self.recipe.assigned([(&errors, slice::from_ref(&own))]).pop_first()
        else {
            return Some(match self.recipe.settings.get(name(set)) {
                Some(values) => format!("this target has only {}", values.join(", ")),
                None => "this target has no such setting".into(),
            });
        };
        let [shared, all, of_line] = [self.shared, all, self.of_line].map(unplaced);
        if self.recipe.assigned([(&errors, &of_line[..])]).contains_key(&own_name) {
            return Some("`--set` overrides it".into());
        }
        let chosen = self.recipe.choose([&shared, &all, &of_line].map(|it| (&errors, &it[..])));
        let conflicts = self.recipe.conflicts(&chosen);
        conflicts.iter().find(|it| it.involves(&own_name)).map(ToString::to_string)
    }
}
