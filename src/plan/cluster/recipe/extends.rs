//! A target file with `extends`: a built-in recipe, and the file's changes to it.

use std::ops::Range;

use splitbrain_spec::{TargetRef, TargetSource, Traits};
use splitbrain_support::document;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::names::{hint, instead_of, misspelt};

use super::programs::{self, calls, without_version};
use super::{Recipe, When, driver, lists, section, settings, warnings};
use crate::cluster::layer::{self, INHERITED, Layer, NodeCount};
use crate::cluster::template::{Template, Values};
use crate::cluster::versions::rebase;
use crate::cluster::{attached, container, login, services, storage};
use crate::registry::Registry;
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = ("extends", "etcd", Shape::Text);

const VERSION_IS_COMMAND: &str =
    "`version` is a command that prints the version, and does not select one";

/// Reads the file whose field `extends` is `entry`.
pub fn read(reader: &Reader, fields: &Fields, entry: &Entry, registry: &Registry) -> Recipe {
    let Some(mut recipe) = parent(reader, fields, entry, registry) else {
        return Recipe::default();
    };
    for entry in services::FIELDS
        .iter()
        .chain([&services::WITHOUT, &storage::FIELD])
        .filter_map(|(name, ..)| fields.get(name))
    {
        let message = format!("`{}` cannot be combined with `extends`", entry.key);
        let accepted = "remove it, or use `driver` instead of `extends`";
        reader.refuse(&entry.key_bytes, message, accepted);
    }
    if let Some(bytes) = version_number(fields.get("version")) {
        let accepted = "use `extends: NAME@VERSION`, `programs` or `image` to run another version";
        reader.refuse(bytes, VERSION_IS_COMMAND, accepted);
    }
    reader.inherit_values(&recipe.settings);
    merge_settings(reader, fields, &mut recipe);
    merge_driver(reader, fields, registry, &mut recipe);
    login::join(reader, fields, registry, &mut recipe);
    let mut names = lists::read(reader, fields, &mut recipe);
    for section in ["settings", "lists"].into_iter().filter_map(|name| fields.get(name)) {
        if let Some(entry) = section.value.entry(INHERITED) {
            let message = format!("`{INHERITED}` is a built-in placeholder with `extends`");
            reader.refuse(&entry.key_bytes, message, "choose another name");
        }
    }
    names.push(INHERITED.into());

    let mut own = layer::read(reader, fields, &names);
    let has_image = own.container.has_image();
    container::reject_unused(reader, fields, has_image);
    NodeCount::validate(reader, fields, &recipe.settings);
    if let (Some(NodeCount::Fixed(count)), Some(NodeCount::Setting(name))) =
        (&own.nodes, &recipe.base.nodes)
    {
        // Through the setting, on which `when` entries and the driver may depend.
        let known = recipe.settings.insert(name.clone(), vec![count.to_string()]);
        if let Some(known) = known.filter(|known| !super::range::allows(known, &count.to_string()))
        {
            recipe.warnings.push(format!(
                "the inherited recipe may not work with {count} nodes. Its values of `{name}` are {}",
                known.join(", ")
            ));
        }
        own.nodes = None;
    }
    if own.nodes.is_some() {
        let sizes = recipe.settings.keys().filter(|name| recipe.is_size(name));
        recipe.overridden_sizes = sizes.cloned().collect();
    }
    let merged = own.clone().extend(recipe.base.clone());
    super::require_ready(reader, fields, &merged);
    reject_uninherited(reader, fields.all(), &recipe.base, &merged);
    let mut entries = vec![When { layer: own, ..When::default() }];
    entries.extend(super::when::read(reader, fields, &recipe.settings, &names, has_image, false));
    if entries.iter().any(|entry| entry.layer.container.has_image()) {
        // It would report the version on the host.
        recipe.version = None;
    }
    if has_image {
        keep_host_needs(&mut recipe, &merged);
    }
    recipe.when.extend(entries.into_iter().map(|entry| When { is_extension: true, ..entry }));

    recipe.hunt.restrict_to(&recipe.settings);
    // These describe the unchanged system.
    (recipe.claim, recipe.matrix, recipe.labels) = Default::default();
    let inherited = std::mem::take(&mut recipe.needs);
    recipe.read_rest(reader, fields, &names);
    let own = std::mem::replace(&mut recipe.needs, inherited);
    recipe.needs.retain(|need| own.iter().all(|other| other.program != need.program));
    recipe.needs.extend(own);
    recipe
}

/// The built-in recipe, with the file's `programs`.
fn parent(reader: &Reader, fields: &Fields, entry: &Entry, registry: &Registry) -> Option<Recipe> {
    let (name, bytes) = (reader.text(&entry.value, FIELD.0, FIELD.1)?, &entry.value.bytes);
    let TargetRef { base: name, versions, .. } = TargetRef::new(&name, TargetSource::Recipe);
    let Some((_, text)) = registry.targets.iter().find(|(target, _)| *target == name) else {
        let accepted = instead_of(&name, registry.targets.iter().map(|(name, _)| *name));
        reader.refuse(bytes, format!("`{name}` is not a built-in target"), accepted);
        return None;
    };
    let source = Source::built_in("target", &name, text);
    let mut root = document::parse(&source).expect("a built-in target is YAML");
    if attached::is_attached(&root) {
        let message = format!("cannot extend `{name}`: it describes an existing cluster");
        reader.refuse(bytes, message, format!("use `driver: {name}` and your own `nodes`"));
        return None;
    }
    let replacements =
        fields.get(programs::FIELD.0).map(|entry| programs::replace(reader, entry, &mut root));
    let mut recipe = super::read(&Reader::new(&source), &root, registry);
    replacements.iter().flatten().for_each(|replacement| replacement.apply(reader, &mut recipe));
    // A file may add a failover manager, or rely on a shared /tmp.
    let Traits { sharded, failover, .. } = recipe.base.traits;
    recipe.base.traits = recipe.base.traits.of_clients();
    recipe.base.traits.sharded = sharded;
    recipe.base.traits.recipe_failover = failover;
    recipe.place_driver_at(bytes);
    recipe.versions.default =
        versions.map(|it| (rebase(&it, reader.source.name.as_ref()), bytes.clone()));
    Some(recipe)
}

/// The position of a number in `version`, which would label the installed server with another version.
fn version_number(version: Option<&Entry>) -> Option<&Range<usize>> {
    let value = &version?.value;
    let is_number = |text: &str| {
        text.trim_start_matches('v').starts_with(|c: char| c.is_ascii_digit())
            && !text.contains(' ')
    };
    (matches!(value.kind, Kind::Number(_)) || value.as_text().is_some_and(is_number))
        .then_some(&value.bytes)
}

/// Rejects a misspelling of an inherited setting, whose default would otherwise be tested. Any other
/// setting that the file does not use gets a warning, because the driver may read it.
fn check_new_setting(reader: &Reader, fields: &Fields, setting: &Entry, recipe: &mut Recipe) {
    let name = &setting.key;
    let mut others = fields.all().iter().filter(|field| field.key != "settings");
    if others.any(|field| field.key == "driver" || warnings::mentions(&field.value, name)) {
        return;
    }
    let known: Vec<&str> = recipe.settings.keys().map(String::as_str).collect();
    let message = format!("the setting `{name}` is neither inherited nor used in this file");
    match hint(name, &known) {
        Some(hint) => reader.refuse(&setting.key_bytes, message, hint),
        None => recipe.warnings.push(message),
    }
}

/// Rejects misspellings of inherited values, and corrects them to avoid consequent errors.
fn correct_values(reader: &Reader, setting: &Entry, values: &mut [String], known: &[String]) {
    for value in values {
        if let Some((meant, message, hint)) = misspelt_value(&setting.key, value, known) {
            reader.refuse(&setting.value.bytes, message, hint);
            *value = meant.to_string();
        }
    }
}

/// The inherited value that was probably meant, with a message and a hint.
fn misspelt_value<'a>(
    setting: &str,
    value: &str,
    known: &'a [String],
) -> Option<(&'a str, String, String)> {
    // `64kb` is no misspelling of `64mb`.
    if known.iter().any(|it| it == value) || value.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let meant = misspelt(value, known.iter().map(String::as_str))?;
    let message = format!("unknown value `{value}` for the setting `{setting}`");
    Some((meant, message, format!("did you mean `{meant}`?")))
}

/// The warnings for the merged target. They include the mistakes that are errors with a built-in parent, because
/// released versions accept them in other files.
pub(super) fn likely_mistakes(reader: &Reader, root: &Node, recipe: &Recipe) -> Vec<String> {
    let version = version_number(root.entry("version")).map(|_| {
        format!("{VERSION_IS_COMMAND}. Use one such as `etcd --version`, or remove the field")
    });
    version.into_iter().chain(new_values(reader, recipe)).collect()
}

/// A warning for each new value of a setting that resembles an inherited one, or that matches no entry of `when`
/// although the setting takes effect through those.
fn new_values(reader: &Reader, recipe: &Recipe) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, values) in &recipe.settings {
        let Some(original) = reader.inherited_values(name).pop() else { continue };
        let conditions = Vec::from_iter(recipe.when.iter().filter_map(|it| it.settings.get(name)));
        let mut always = recipe
            .when
            .iter()
            .filter(|it| it.settings.is_empty())
            .map(|it| &it.layer)
            .chain([&recipe.base]);
        let needs_entry = !conditions.is_empty() && !always.any(|it| it.start_needs(name));
        let has_entry = |value: &str| conditions.iter().any(|it| super::range::covers(it, value));
        for value in
            values.iter().filter(|it| !has_entry(it) && !super::range::covers(&original, it))
        {
            if let Some((_, message, hint)) = misspelt_value(name, value, &original) {
                warnings.push(format!("{message}: {hint}"));
            } else if needs_entry {
                warnings.push(format!(
                    "`{name}={value}` matches no entry of `when`, so it may have no effect. Add one, or use an \
                     inherited value: {}",
                    original.join(", ")
                ));
            }
        }
    }
    warnings
}

/// For a file with both `nodes` and the setting that gives the inherited number of nodes.
pub(super) fn two_node_counts(place: Place, setting: &str) -> Mistake {
    let message = format!("`nodes` cannot be combined with the setting `{setting}`");
    Mistake { place, message, accepted: "remove one of them".into() }
}

fn merge_settings(reader: &Reader, fields: &Fields, recipe: &mut Recipe) {
    let Some(entry) = fields.get("settings") else { return };
    let mut own = settings::read(reader, entry);
    for (name, values) in &mut own {
        let Some(setting) = entry.value.entry(name) else { continue };
        match recipe.settings.get(name) {
            Some(known) => correct_values(reader, setting, values, known),
            None => check_new_setting(reader, fields, setting, recipe),
        }
    }
    for (name, values) in own {
        let bytes = entry.value.entry(&name).map_or(&entry.key_bytes, |it| &it.key_bytes);
        if recipe.lists.contains_key(&name) {
            let message = format!("`{name}` is already the name of an inherited list");
            reader.refuse(bytes, message, "choose another name");
        }
        if recipe.base.nodes == Some(NodeCount::Setting(name.clone())) {
            NodeCount::validate_values(reader, bytes, &name, &values);
            if let Some(nodes) = fields.get("nodes").filter(|it| it.value.as_text().is_none())
                && reader.depth(&nodes.key_bytes) >= reader.depth(bytes)
            {
                reader.note(two_node_counts(reader.place(&nodes.key_bytes), &name));
            }
        }
        let counts_nodes = |it: &When| it.settings.contains_key(&name) && it.layer.nodes.is_some();
        if let Some(known) =
            recipe.settings.get(&name).filter(|_| recipe.when.iter().any(counts_nodes))
            && let Some(value) = values.iter().find(|value| !super::range::covers(known, value))
            && fields.get("nodes").is_none()
        {
            let message = format!("the inherited recipe has no number of nodes for {name}={value}");
            reader.refuse(bytes, message, format!("add `nodes: \"{{{name}}}\"`"));
        }
        recipe.settings.insert(name, values);
    }
}

/// Another `driver` replaces the inherited one. Otherwise the file's section replaces single fields.
fn merge_driver(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    if fields.get("driver").is_some_and(|entry| entry.value.as_text() != Some(&*recipe.driver)) {
        recipe.base.operations = None;
        return driver::read(reader, fields, registry, recipe);
    }
    section::apply(reader, fields, registry, recipe);
}

/// Rejects `{inherited}` where it has no value. An entry of `when` inherits from `merged`.
pub(super) fn reject_uninherited(reader: &Reader, fields: &[Entry], below: &Layer, merged: &Layer) {
    for Entry { key: field, value, .. } in fields {
        match &value.kind {
            Kind::List(items) if field == "when" => {
                for item in items {
                    let Kind::Map(fields) = &item.kind else { continue };
                    reject_uninherited(reader, fields, merged, merged);
                }
            }
            Kind::Map(entries) => {
                let uninherited = |entry: &&Entry| !below.passes_on(field, Some(&entry.key));
                entries
                    .iter()
                    .filter(uninherited)
                    .for_each(|entry| reject_in(reader, &entry.value));
            }
            _ if below.passes_on(field, None) => {}
            _ => reject_in(reader, value),
        }
    }
}

fn reject_in(reader: &Reader, node: &Node) {
    match &node.kind {
        Kind::Text(text) if Template::mentions(text, INHERITED) => {
            let message = format!("`{{{INHERITED}}}` has no value here");
            let accepted = "replace it with the whole text. It is available in `start`, `setup`, \
                            `after-start`, `prepare`, `recover` and entries of `files`, \
                            `environment`, `sysctl` and `beside` that the built-in recipe has. \
                            Without `extends`, it is available only in a `start` under `when`";
            reader.refuse(&node.bytes, message, accepted);
        }
        Kind::List(items) => items.iter().for_each(|item| reject_in(reader, item)),
        Kind::Map(entries) => entries.iter().for_each(|entry| reject_in(reader, &entry.value)),
        _ => {}
    }
}

/// An image brings its own programs. Only `setup` and `prepare` must run on the host.
fn keep_host_needs(recipe: &mut Recipe, layer: &Layer) {
    let on_host = layer.setup.iter().chain(&layer.prepare);
    let scripts: Vec<String> = on_host.map(|command| command.fill(&Values::default())).collect();
    recipe.needs.retain(|need| {
        scripts.iter().any(|script| !calls(script, without_version(&need.program)).is_empty())
    });
}
