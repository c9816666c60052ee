//! Settings that change the clients, but not the servers. One of several workloads may have its own.

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::{Member, Note, NoteKind, TargetSpec};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_workload::types::shell::{Shell, setting_variable};

use super::Context;
use super::node_count::Assignment;
use crate::cluster::recipe::Recipe;
use crate::workload::members::Selected;
use crate::yaml::fields::Reader;

/// Removes each `NAME.SETTING=VALUE` from `all`, and returns those for this workload without its name.
pub fn take_qualified(member: &Selected, all: &mut Vec<Assignment>) -> Vec<Assignment> {
    let own = |(set, bytes): &Assignment| {
        Some((Member::setting_for(&member.name, set)?.to_string(), bytes.clone()))
    };
    let own = all.iter().filter_map(own).collect();
    all.retain(|(set, _)| member.all.iter().all(|name| Member::setting_for(name, set).is_none()));
    own
}

/// Applies the workload's own settings to the shared `settings`, and returns them. Later `sources` win.
pub fn apply(
    context: &Context,
    recipe: (&Reader, &Recipe),
    sources: [(&Reader, &[Assignment]); 3],
    settings: &mut Settings,
) -> Settings {
    let (shared, mut own) = (resolved(context, recipe, settings), Settings::new());
    for (reader, assignments) in sources {
        for assignment in assignments.chunks(1) {
            let Some((name, value)) = recipe.1.assigned([(reader, assignment)]).pop_first() else {
                continue;
            };
            let mut changed = settings.clone();
            changed.insert(name.clone(), value.clone());
            let both = shared.as_ref().zip(resolved(context, recipe, &changed));
            if both.is_none_or(|(shared, changed)| has_same_servers(shared, &changed)) {
                *settings = changed;
                own.insert(name, value);
            } else {
                reader.note(Mistake {
                    place: reader.place(&assignment[0].1),
                    message: format!("`{name}` changes the servers, which all workloads share"),
                    accepted: format!("use `set: {{ {name}: {value} }}` at the top level of the file, or `--set {name}={value}`"),
                });
            }
        }
    }
    own
}

/// The settings that differ from their defaults, but only configure the driver that the commands replace.
pub fn unused_by(
    shell: &Shell,
    context: &Context,
    recipe: (&Reader, &Recipe),
    settings: &Settings,
) -> Vec<Note> {
    let (chosen, defaults) = (resolved(context, recipe, settings), recipe.1.choose([]));
    let unused = |(name, value): (&String, &String)| {
        let variable = setting_variable(name);
        let is_used = shell.reads_setting(name)
            || shell.url_overrides.contains_key(name) && !shell.unused_settings.contains(name);
        if defaults.get(name) == Some(value) || is_used {
            return None;
        }
        let mut usual = defaults.clone();
        usual.extend(settings.clone().into_iter().filter(|it| it.0 != *name));
        has_same_servers(chosen.as_ref()?, &resolved(context, recipe, &usual)?).then(|| {
            NoteKind::Setting.with(format!("`{name}={value}` does not change the servers, and no command mentions `${variable}`"))
        })
    };
    // `node_count::overridden` reports a size.
    settings.iter().filter(|it| !recipe.1.is_size(it.0)).filter_map(unused).collect()
}

/// Errors are reported later, for the final settings.
fn resolved(
    context: &Context,
    (reader, recipe): (&Reader, &Recipe),
    settings: &Settings,
) -> Option<TargetSpec> {
    let mut recipe = recipe.clone();
    recipe.ask_driver(&Reader::new(&reader.source), context.registry, settings);
    recipe.resolve("", settings.clone())
}

fn has_same_servers(shared: &TargetSpec, changed: &TargetSpec) -> bool {
    shared.with_client_profile(changed.client_profile()) == *changed
}
