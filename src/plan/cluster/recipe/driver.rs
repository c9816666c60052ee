//! Reads the driver of a target and its section, and inherits from a built-in target that it names.

mod hints;

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_drivers::kube_secret;
use splitbrain_support::document::{Kind, Node};
use splitbrain_workload::stored_types::decode_types;

use super::{Recipe, When, built_in, section};
use crate::cluster::layer::Layer;
use crate::cluster::template::Scope;
use crate::registry::{Registry, SectionMistake, unknown_field};
use crate::yaml::fields::{Fields, Reader};

/// The driver and its section, which the driver itself checks when settings are chosen. A
/// built-in target instead of a driver stands for both as that target has them, with the settings that
/// its requests depend on. The file's own settings, which `recipe` has by now, take precedence.
pub fn read(reader: &Reader, fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let Some(entry) = fields.require("driver") else { return };
    let Some(driver) = reader.text(&entry.value, "driver", "http") else { return };
    let driver = &*driver;
    if !registry.drivers.contains(&driver) && registry.targets.iter().all(|it| it.0 != driver) {
        let message = format!("unknown driver `{driver}`");
        return reader.refuse(&entry.value.bytes, message, registry.instead_of_driver(driver));
    }
    recipe.driver_bytes = entry.value.bytes.clone();
    let is_driver = registry.drivers.contains(&driver);
    recipe.driver = driver.to_string();
    let own = if is_driver { fields.get(driver) } else { None };
    recipe.section = own.filter(|it| !matches!(it.value.kind, Kind::Null)).cloned();
    let bytes = &entry.value.bytes;
    let is_its_target = registry.targets.contains(&(driver, &*reader.source.text));
    let other = match is_driver {
        true if is_its_target || does_without_settings(driver, registry) => None,
        true if fields.get("settings").is_some() => inherited(driver, bytes, registry)
            .filter(|other| recipe.lacks_settings_of(other, registry)),
        _ => inherited(driver, bytes, registry),
    };
    if let Some(mut other) = other {
        // A setting that the file declares itself has none of the inherited rules.
        other.keep_conditions(|name| !recipe.settings.contains_key(name));
        if other.when.iter().any(|entry| entry.layer.operations.is_some()) {
            recipe.base.operations = other.base.operations;
        }
        recipe.when = other.when;
        other.settings.append(&mut recipe.settings);
        (recipe.driver, recipe.settings) = (other.driver, other.settings);
        recipe.section = other.section;
        recipe.record = other.record;
    }
    section::apply(reader, fields, registry, recipe);
    if registry.targets.iter().all(|(_, text)| *text != &*reader.source.text) {
        recipe.offer_driver_settings(registry);
    }
}

/// Gives services what an existing cluster has of the built-in target that `driver:` names, such as its
/// `failover-allowance`, so that both get the same verdict.
pub fn inherit_limits(fields: &Fields, registry: &Registry, recipe: &mut Recipe) {
    let name = fields.get("driver").and_then(|entry| entry.value.as_text());
    if let Some(other) = name.and_then(|name| inherited(name, &recipe.driver_bytes, registry)) {
        recipe.base = other.base;
        (recipe.record, recipe.remedies) = (other.record, other.remedies);
        recipe.decided_at_start = other.decided_at_start;
        recipe.decided_at_start.retain(|name| !recipe.settings.contains_key(name));
    }
}

/// Whether a driver can be made without its target's settings.
pub fn does_without_settings(driver: &str, registry: &Registry) -> bool {
    let alone = (registry.check_section)(driver, &serde_json::Value::Null, &BTreeMap::new());
    alone.is_ok()
}

/// What a cluster that is started otherwise, or runs already, has of the built-in target that its
/// `driver:` names, which is written at `bytes`.
pub fn inherited(name: &str, bytes: &Range<usize>, registry: &Registry) -> Option<Recipe> {
    let (target, text) = registry.targets.iter().find(|(target, _)| *target == name)?;
    let mut recipe = built_in(target, text, registry);
    recipe.place_driver_at(bytes);
    recipe.leave_out_start(registry);
    Some(recipe)
}

/// The fields that hold however the cluster was started. `names` are the remaining settings.
fn of_clients(layer: Layer, names: &[String]) -> Layer {
    Layer {
        leader: layer.leader.filter(|it| it.templates().all(|it| it.fits(Scope::Attached, names))),
        operations: layer.operations,
        errors: layer.errors,
        failover_allowance: layer.failover_allowance,
        warm_up: layer.warm_up,
        replication: layer.replication,
        traits: layer.traits.of_clients(),
        primary: layer.primary,
        max_value_size: layer.max_value_size,
        ..Layer::default()
    }
}

impl Recipe {
    /// The basis of a target whose nodes have neither a driver nor clients.
    pub fn without_driver() -> Recipe {
        let base = Layer { operations: Some(Vec::new()), primary: Some(false), ..Layer::default() };
        Recipe { base, ..Recipe::default() }
    }

    /// Reports errors in the driver's section of a built-in recipe where the user's file names it.
    pub(super) fn place_driver_at(&mut self, bytes: &Range<usize>) {
        self.driver_bytes = bytes.clone();
        if let Some(section) = &mut self.section {
            section.place_at(bytes);
        }
    }

    /// Whether the driver requires a setting that only `other` has. A file that has them all inherits no
    /// optional ones, such as `isolation`, whose absence leaves the server's default in effect.
    fn lacks_settings_of(&self, other: &Recipe, registry: &Registry) -> bool {
        let errors = |recipes: &[&Recipe]| {
            let settings = recipes.iter().flat_map(|recipe| &recipe.settings);
            let defaults =
                settings.filter_map(|(name, values)| Some((name.clone(), values.first()?.clone())));
            (registry.check_section)(&self.driver, &self.section(), &defaults.collect()).err()
        };
        errors(&[self]) != errors(&[other, self])
    }

    /// The section for the driver to validate, with placeholders for the values of Kubernetes Secrets.
    pub fn section(&self) -> serde_json::Value {
        kube_secret::with_placeholders(self.written_section())
    }

    /// The driver's own section without places; null if there is none.
    pub fn written_section(&self) -> serde_json::Value {
        self.section.as_ref().map_or(serde_json::Value::Null, |entry| entry.value.to_json())
    }

    /// The port on which the driver connects by default.
    pub fn driver_port(&self) -> Option<u16> {
        let settings = self.choose([]);
        let make = |section| splitbrain_targets::make_driver(&self.driver, &section, &settings);
        // An invalid section is reported elsewhere, and should not also hide the port.
        match make(self.section()).or_else(|_| make(serde_json::Value::Null)) {
            Ok(driver) => driver.client_port(),
            Err(_) => self.section()["port"].as_u64()?.try_into().ok(),
        }
    }

    /// Whether the driver itself interprets the setting, which shows in that it rejects an unknown value.
    fn is_driver_setting(&self, name: &str, registry: &Registry) -> bool {
        let errors = |settings: &BTreeMap<String, String>| {
            (registry.check_section)(&self.driver, &self.section(), settings).err()
        };
        let mut settings = self.choose([]);
        let before = errors(&settings);
        settings.insert(name.into(), "?".into());
        errors(&settings) != before
    }

    /// Lets `--set` choose the driver's settings that the target does not have. They get no default, so that
    /// the server's applies. A target without a `record` gets that of the driver.
    pub fn offer_driver_settings(&mut self, registry: &Registry) {
        let target = if self.driver == "mysql" { "mariadb" } else { &self.driver };
        let Some(mut other) = inherited(target, &self.driver_bytes, registry) else { return };
        let is_new = |name: &str| !self.settings.contains_key(name);
        other.keep_conditions(is_new);
        other.settings.retain(|name, _| is_new(name));
        self.optional_settings = other.settings;
        self.when.extend(other.when);
        if self.record.is_empty() {
            self.record = other.record;
        }
    }

    /// Reduces `when` to the rules about these settings.
    fn keep_conditions(&mut self, is_kept: impl Fn(&str) -> bool) {
        self.when.retain_mut(|entry| {
            entry.requires.retain(|name, _| is_kept(name));
            !entry.settings.is_empty() && entry.settings.keys().all(|name| is_kept(name))
        });
    }

    /// Puts a file's own fields over the inherited ones, including those of `when`.
    pub fn override_with(&mut self, own: Layer) {
        for layer in self.when.iter_mut().map(|entry| &mut entry.layer).chain([&mut self.base]) {
            *layer = own.clone().over(std::mem::take(layer));
        }
    }

    /// Leaves out what starts a cluster, and the settings that this depends on, unless they are the driver's.
    pub fn leave_out_start(&mut self, registry: &Registry) {
        let when = std::mem::take(&mut self.when);
        let lists = std::mem::take(&mut self.lists);
        self.options.clear();
        for entry in when.iter().filter(|entry| entry.is_extension && entry.settings.is_empty()) {
            self.base = entry.layer.clone().extend(std::mem::take(&mut self.base));
        }
        let decided = |name: &str| {
            self.base.start_needs(name)
                || lists.values().any(|list| list.each.uses(name))
                || when
                    .iter()
                    .any(|entry| entry.settings.contains_key(name) || entry.layer.start_needs(name))
        };
        let names: Vec<String> = self.settings.keys().cloned().collect();
        self.decided_at_start = names
            .into_iter()
            .filter(|name| decided(name) && !self.is_driver_setting(name, registry))
            .collect();
        self.settings.retain(|name, _| !self.decided_at_start.contains(name));
        let names: Vec<String> = self.settings.keys().cloned().collect();
        self.base = of_clients(std::mem::take(&mut self.base), &names);
        let reduce = |entry: When| When {
            layer: of_clients(entry.layer, &names),
            needs: Vec::new(),
            ..entry
        };
        self.when = when.into_iter().map(reduce).collect();
        self.keep_conditions(|name| names.iter().any(|it| it == name));
        self.services = Default::default();
        self.needs.clear();
        self.version = None;
        self.versions = Default::default();
        self.matrix.clear();
    }

    /// What the driver says about its own section; `reader` is that of the recipe. What the driver
    /// can do counts where the recipe does not say what the target can.
    pub fn ask_driver(
        &mut self,
        reader: &Reader,
        registry: &Registry,
        settings: &BTreeMap<String, String>,
    ) {
        if self.driver.is_empty() {
            return;
        }
        let whole = self.section.iter().cloned().collect();
        let whole = Node { bytes: self.driver_bytes.clone(), kind: Kind::Map(whole) };
        match (registry.check_section)(&self.driver, &self.section(), settings) {
            Ok(able) => {
                self.base.operations.get_or_insert(able.operations);
                self.types = decode_types(&able.types);
                if !able.primary && self.base.leader.is_none() {
                    self.base.primary = Some(false);
                }
            }
            Err(mistakes) => {
                for (mistake, mut subject) in hints::with_hints(&mistakes) {
                    let is_of_key = unknown_field(&mistake).is_some();
                    let SectionMistake { mut path, message, accepted } = mistake;
                    path.insert(0, self.driver.clone());
                    // An error about no field of a map, such as one about a setting, gets no example.
                    if !subject.is_empty() || !self.section().is_object() {
                        subject.insert(0, self.driver.clone());
                    }
                    let key = whole.entry_at(&path).filter(|_| is_of_key);
                    if let (None, Some((node, name))) = (key, whole.unquoted(&path, &message)) {
                        reader.refuse_unquoted(node, name);
                        continue;
                    }
                    let bytes = key.map_or_else(|| whole.find(&path), |it| it.key_bytes.clone());
                    // Errors in an inherited section are reported at `driver`.
                    if bytes != self.driver_bytes {
                        reader.set_section_example(&bytes, &subject);
                    }
                    reader.refuse(&bytes, message, accepted);
                }
            }
        }
    }
}
