//! A recipe's `remedies`: the behaviours that the vendor documents, and the settings that change them.

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_checkers::transactions::Level;
use splitbrain_spec::TargetSpec;
use splitbrain_spec::config::remedy::{
    ActualSettings, Change, Effect, Location, Remedy, SettingValues, Symptom,
};
use splitbrain_spec::config::{key, value};
use splitbrain_support::document::{Entry, Node};
use splitbrain_support::names::instead_of;

use super::service::lookup;
use crate::cluster::recipe::{Recipe, range, texts};
use crate::cluster::resolve::holds;
use crate::rules::instead_of_fault;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::{Shape, names};

pub const FIELD: Field = (
    "remedies",
    "[{ symptom: stale-reads, behaviour: Local reads can be stale, source: https://example.com/reads, setting: read, \
     from: local, to: serializable, effect: prevents, price: a minority serves no reads }]",
    Shape::List(&Shape::Fields(&REMEDY)),
);

const SETTING_VALUES: Shape = Shape::Named(&Shape::List(&Shape::Text));
const LEVEL: Shape = Shape::Word(|| Level::all().map(Level::name).collect());

const REMEDY: Schema = Schema {
    what: "an entry of `remedies`",
    fields: &[
        ("symptom", "stale-reads", Shape::Word(|| names(&SYMPTOMS))),
        ("at", "replica", Shape::Word(|| names(&LOCATIONS))),
        ("faults", "[power-cut]", Shape::List(&Shape::Text)),
        ("when", "{ read: serializable }", SETTING_VALUES),
        ("behaviour", "Local reads can be stale", Shape::Text),
        ("source", "https://example.com/reads", Shape::Text),
        ("keeps", "read-committed", LEVEL),
        ("setting", "read", Shape::Text),
        ("option", "fsync", Shape::Text),
        ("from", "[local]", Shape::List(&Shape::Text)),
        ("to", "serializable", Shape::Text),
        ("with", "{ read: serializable }", Shape::Named(&Shape::Text)),
        ("disables", "{ read: serializable }", SETTING_VALUES),
        ("reaches", "serializable", LEVEL),
        ("effect", "prevents", Shape::Word(|| names(&EFFECTS))),
        ("caveat", "The vendor does not guarantee that", Shape::Text),
        ("price", "a minority serves no reads", Shape::Text),
        ("apply", "Run storectl set read serializable", Shape::Text),
        ("apply-in-container", "Add --read serializable to the command", Shape::Text),
    ],
};

/// The fields that describe a change, beside `setting` or `option`.
const OF_CHANGE: [&str; 10] = [
    "from",
    "to",
    "with",
    "disables",
    "reaches",
    "effect",
    "caveat",
    "price",
    "apply",
    "apply-in-container",
];

const SYMPTOMS: [(&str, Symptom); 5] = [
    ("lost-writes", Symptom::LostWrites),
    ("conflicts", Symptom::Conflicts),
    ("stale-reads", Symptom::StaleReads),
    ("divergence", Symptom::Divergence),
    ("anomalies", Symptom::Anomalies),
];
const LOCATIONS: [(&str, Location); 3] = [
    ("replica", Location::Replica),
    ("replaced-leader", Location::ReplacedLeader),
    ("all-nodes", Location::AllNodes),
];
const EFFECTS: [(&str, Effect); 2] = [("prevents", Effect::Prevents), ("bounds", Effect::Bounds)];

impl Recipe {
    /// Replaces the inherited entries. Those with `faults` stay unless the file has such entries too, so that a
    /// hunt keeps skipping these faults. Requires `options` and `record`.
    pub(super) fn read_remedies(&mut self, reader: &Reader, field: &Entry) {
        let items = reader.list(&field.value, FIELD.0, FIELD.1).unwrap_or_default();
        let mut own = Vec::from_iter(items.iter().filter_map(|item| self.remedy(reader, item)));
        let has_faults = own.iter().any(|it| !it.faults.is_empty());
        let stays = |it: &&Remedy| !it.faults.is_empty() && !has_faults;
        own.extend(self.remedies.iter().filter(stays).cloned());
        self.remedies = own;
    }

    fn remedy(&self, reader: &Reader, item: &Node) -> Option<Remedy> {
        let fields = reader.fields(item, &item.bytes, &REMEDY)?;
        let faults = fields.get("faults").map(|it| fault_names(reader, it));
        // An entry that only a hunt uses needs no symptom.
        let symptom = fields.get("symptom").or_else(|| match faults {
            Some(_) => None,
            None => fields.require("symptom"),
        });
        let symptom = symptom.and_then(|it| reader.word(&it.value, "symptom", &SYMPTOMS));
        let source = symptom.and_then(|_| required_text(reader, &fields, "source"));
        let at = fields.get("at").and_then(|it| reader.word(&it.value, "at", &LOCATIONS));
        reject_misplaced(reader, &fields, symptom, at);
        let when = self.setting_values(reader, &fields, "when");
        let keeps = level(reader, &fields, "keeps", symptom);
        let change = self.change(reader, &fields, symptom);
        Some(Remedy {
            symptom,
            at,
            faults: faults.unwrap_or_default(),
            when,
            behaviour: required_text(reader, &fields, "behaviour")?,
            source: source.unwrap_or_default(),
            keeps,
            change,
        })
    }

    /// `None` if the entry has none, or after an error.
    fn change(&self, reader: &Reader, fields: &Fields, symptom: Option<Symptom>) -> Option<Change> {
        let is_config = fields.get("option").is_some();
        if let Some(entry) = fields.get("setting").filter(|_| is_config) {
            let message = "`setting` cannot be combined with `option`";
            reader.refuse(&entry.key_bytes, message, "remove one of the two");
        }
        let field = if is_config { "option" } else { "setting" };
        OF_CHANGE.iter().chain([&field]).find_map(|it| fields.get(it))?;
        let [setting, to, price] =
            [field, "to", "price"].map(|it| required_text(reader, fields, it));
        let [caveat, apply, apply_in_container] = ["caveat", "apply", "apply-in-container"]
            .map(|name| reader.text(&fields.get(name)?.value, name, fields.example(name)));
        let effect =
            fields.require("effect").and_then(|it| reader.word(&it.value, "effect", &EFFECTS));
        let reaches = level(reader, fields, "reaches", symptom);
        let with = self.setting_values(reader, fields, "with");
        let disables = self.setting_values(reader, fields, "disables");
        let from = texts(reader, &fields.require("from")?.value, "from", fields.example("from"));
        let (setting, to) = (setting?, to?);

        let place = &fields.get(field)?.value.bytes;
        let option = match is_config {
            true => Some(self.config_option(reader, &setting, place)),
            false => self.options.iter().find_map(|service| service.option_of(&setting)).cloned(),
        };
        if !is_config && setting != Change::VERSION {
            let new = (to.clone(), fields.get("to")?.value.bytes.clone());
            self.check_values(reader, (setting.as_str(), place), from.iter().chain([&new]));
        }
        let first = |(name, values): (String, Vec<String>)| Some((name, values.first()?.clone()));
        Some(Change {
            setting,
            option,
            is_config,
            planned: None,
            from: from.into_iter().map(|(value, _)| value).collect(),
            to,
            with: with.into_iter().filter_map(first).collect(),
            disables,
            reaches,
            effect: effect?,
            caveat,
            price: price?,
            apply,
            apply_in_container,
            is_manual: false,
        })
    }

    /// The name of an option without its service. The run or the recipe must know its value.
    fn config_option(&self, reader: &Reader, written: &str, place: &Range<usize>) -> String {
        let option = written.rsplit(':').next().unwrap_or(written);
        if !self.records(option) && self.options.iter().all(|it| it.default_of(option).is_none()) {
            let message = format!("the value of `{option}` is not recorded");
            reader.refuse(place, message, format!("add `{option}` to `record`"));
        }
        option.into()
    }

    fn setting_values(&self, reader: &Reader, fields: &Fields, field: &str) -> SettingValues {
        let Some(entry) = fields.get(field) else { return SettingValues::new() };
        let entries = reader.entries(&entry.value, field, &["SETTING: VALUE"]).unwrap_or_default();
        let values = |it: &Entry| {
            let values = match field {
                "with" => {
                    let value = reader.text(&it.value, &it.key, "serializable");
                    Vec::from_iter(value.map(|value| (value, it.value.bytes.clone())))
                }
                _ => texts(reader, &it.value, &it.key, "[serializable]"),
            };
            self.check_values(reader, (&it.key, &it.key_bytes), values.iter());
            (it.key.clone(), values.into_iter().map(|(value, _)| value).collect())
        };
        entries.iter().map(values).collect()
    }

    fn check_values<'v>(
        &self,
        reader: &Reader,
        (setting, place): (&str, &Range<usize>),
        values: impl Iterator<Item = &'v (String, Range<usize>)>,
    ) {
        let settings = self.offered_settings();
        let Some(known) = settings.get(setting) else {
            let accepted = instead_of(setting, settings.keys().map(String::as_str));
            return reader.refuse(place, format!("unknown setting `{setting}`"), accepted);
        };
        // An extended file may name a value that the extending one has ruled out.
        let mut valid = known.clone();
        if reader.is_inherited(place) {
            valid.extend(reader.inherited_values(setting).concat());
        }
        valid.push(Change::UNSET.into());
        for (value, bytes) in values.filter(|it| !range::allows(&valid, &it.0)) {
            let (message, accepted) = range::rejection(setting, known, value);
            reader.refuse(bytes, message, accepted);
        }
    }

    pub(super) fn records(&self, option: &str) -> bool {
        self.record.services.iter().flat_map(|it| &it.options).any(|it| key(it) == key(option))
    }

    /// The entries that can explain a failure. A change must be one that a replay or else the user can apply.
    pub(super) fn resolve_remedies(&self, planned: &[(String, String)]) -> Vec<Remedy> {
        let resolve = |remedy: &Remedy| {
            let change = match &remedy.change {
                Some(change) => Some(self.resolve_change(change, planned)?),
                None => None,
            };
            Some(Remedy { change, ..remedy.clone() })
        };
        self.remedies.iter().filter(|it| it.symptom.is_some()).filter_map(resolve).collect()
    }

    /// `planned` has the values of the options in the sandbox, the most specific last.
    fn resolve_change(&self, change: &Change, planned: &[(String, String)]) -> Option<Change> {
        if change.is_upgrade() {
            return self.versions.has_releases().then(|| change.clone());
        }
        let settings = self.offered_settings();
        let is_offered = |(name, value): (&String, &String)| {
            settings.get(name).is_some_and(|it| range::allows(it, value))
        };
        let has_flag = match change.is_config {
            true => !self.options.is_empty(),
            false => is_offered((&change.setting, &change.to)),
        };
        let is_manual = !has_flag || change.option.is_some() && !change.with.iter().all(is_offered);
        let planned =
            planned.iter().rfind(|it| change.is_config && key(&it.0) == key(change.name()));
        (!is_manual || change.option.is_some()).then(|| Change {
            is_manual,
            planned: planned.map(|it| it.1.clone()),
            apply: change.apply.clone().filter(|_| self.services.all.is_empty()),
            ..change.clone()
        })
    }

    /// The values that the entries' options have on all nodes: the user's, the recipe's or the vendor's.
    pub(super) fn planned_options(
        &self,
        service: &super::Service,
        own: &[(String, serde_json::Value)],
        settings: &BTreeMap<String, String>,
    ) -> Vec<(String, String)> {
        let given = self.given(service, None, settings);
        let changes = self.remedies.iter().filter_map(|it| it.change.as_ref());
        let planned = |change: &Change| {
            let name = change.name();
            let given = given.iter().rfind(|it| key(&it.option.name) == key(name));
            let value = given.map(|it| &it.option.value).or(lookup(own, name));
            let value = value::text(value.or(service.default_of(name))?);
            Some((name.into(), value::unquoted(&value).to_string()))
        };
        changes.filter(|it| it.is_config).filter_map(planned).collect()
    }

    /// The faults that the target does not claim to survive with its settings, each with the reason.
    pub(crate) fn unsurvivable_faults(&self, target: &TargetSpec) -> BTreeMap<String, String> {
        let actual = ActualSettings::planned(target);
        let applies = |it: &&Remedy| {
            // One node must survive the fault, so a hunt still draws it.
            it.at != Some(Location::AllNodes)
                && it.change.as_ref().is_none_or(|it| actual.allowing(it, &[]).is_some())
                && (actual.satisfy(&it.when) || holds(&it.when, &target.settings))
        };
        let of_hunts = self.remedies.iter().filter(|it| it.symptom.is_none());
        let mut faults = BTreeMap::new();
        for remedy in target.config.remedies.iter().chain(of_hunts).filter(applies) {
            let current =
                remedy.change.as_ref().and_then(|it| Some((it.name(), actual.allowing(it, &[])?)));
            let setting = current.map(|(name, value)| format!(" ({name}={value})"));
            let reason = remedy.behaviour.clone() + &setting.unwrap_or_default();
            for fault in &remedy.faults {
                faults.entry(fault.clone()).or_insert_with(|| reason.clone());
            }
        }
        faults
    }
}

pub(in crate::cluster) fn fault_names(reader: &Reader, entry: &Entry) -> Vec<String> {
    let names = texts(reader, &entry.value, "faults", "[power-cut]");
    for (name, bytes) in names.iter().filter(|it| splitbrain_faults::fault(&it.0).is_none()) {
        reader.refuse(bytes, format!("unknown fault `{name}`"), instead_of_fault(name));
    }
    names.into_iter().map(|(name, _)| name).collect()
}

fn required_text(reader: &Reader, fields: &Fields, name: &str) -> Option<String> {
    reader.text(&fields.require(name)?.value, name, fields.example(name))
}

/// Anomalies require it.
fn level(reader: &Reader, fields: &Fields, name: &str, symptom: Option<Symptom>) -> Option<Level> {
    symptom.filter(|it| *it == Symptom::Anomalies)?;
    let levels = Vec::from_iter(Level::all().map(|it| (it.name(), it)));
    reader.word(&fields.require(name)?.value, name, &levels)
}

/// Rejects the fields that mean nothing for the entry's symptom.
fn reject_misplaced(
    reader: &Reader,
    fields: &Fields,
    symptom: Option<Symptom>,
    at: Option<Location>,
) {
    let is = |wanted| symptom == Some(wanted);
    let (fits_at, needed_by_at) = match at {
        Some(Location::AllNodes) => (
            is(Symptom::StaleReads) || is(Symptom::LostWrites) && fields.get("faults").is_some(),
            "`symptom: lost-writes` and `faults`, or `symptom: stale-reads`",
        ),
        _ => (is(Symptom::StaleReads), "`symptom: stale-reads`"),
    };
    let rules = [
        ("at", fits_at || at.is_none(), needed_by_at),
        ("faults", symptom.is_none() || is(Symptom::LostWrites), "`symptom: lost-writes`, or none"),
        ("keeps", is(Symptom::Anomalies), "`symptom: anomalies`"),
        ("reaches", is(Symptom::Anomalies), "`symptom: anomalies`"),
        ("setting", fields.get("symptom").is_some() || fields.get("faults").is_none(), "`symptom`"),
        ("option", fields.get("symptom").is_some() || fields.get("faults").is_none(), "`symptom`"),
    ];
    for (name, _, needed) in rules.into_iter().filter(|(_, fits, _)| !fits) {
        if let Some(entry) = fields.get(name) {
            let accepted = "remove it, or change the symptom";
            reader.refuse(&entry.key_bytes, format!("this `{name}` requires {needed}"), accepted);
        }
    }
}
