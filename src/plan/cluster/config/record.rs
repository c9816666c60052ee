//! A recipe's `record`: the settings that decide its verdicts.

use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::config::recorded::{Selection, ServiceSelection};
use splitbrain_spec::config::{ReadBack, key};
use splitbrain_support::document::Entry;
use splitbrain_support::names::instead_of;
use splitbrain_support::secrets::is_secret_name;

use super::service::Service;
use crate::cluster::recipe::{Recipe, texts};
use crate::cluster::template::Values;
use crate::yaml::fields::{Field, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = (
    "record",
    "{ driver: [fsync] }",
    Shape::Named(&Shape::Either(&[Shape::List(&Shape::Text), Shape::Named(&Shape::Text)])),
);

/// The entry for the settings that the clients apply.
const CLIENTS: &str = "clients";
/// The entry for the options that the driver reads, also in the sandbox.
const DRIVER: &str = "driver";
/// Parts of the names of options that hold a password, although their names do not end like that of one.
const LOGINS: [&str; 2] = ["conninfo", "sst-auth"];

impl Recipe {
    /// Each entry replaces the inherited one of the same name.
    pub(super) fn read_record(&mut self, reader: &Reader, field: &Entry) {
        let entries = reader.entries(&field.value, "`record`", &["SERVICE: [OPTION]"]);
        for entry in entries.unwrap_or_default() {
            let services = self.options.iter().map(|it| it.name.as_str());
            let known = Vec::from_iter(services.chain([DRIVER, CLIENTS]));
            if entry.key == CLIENTS {
                self.record.clients = self.client_settings(reader, entry);
            } else if known.contains(&entry.key.as_str()) {
                let service = service(reader, entry);
                match self.record.services.iter_mut().find(|it| it.name == service.name) {
                    Some(inherited) => *inherited = service,
                    None => self.record.services.push(service),
                }
            } else {
                let message = format!("`{}` is not an entry of `options`", entry.key);
                reader.refuse(&entry.key_bytes, message, instead_of(&entry.key, known));
            }
        }
    }

    fn client_settings(&self, reader: &Reader, entry: &Entry) -> Vec<String> {
        let (names, known) =
            (texts(reader, &entry.value, CLIENTS, "[read]"), self.offered_settings());
        for (name, bytes) in names.iter().filter(|(name, _)| !known.contains_key(name)) {
            let accepted = instead_of(name, known.keys().map(String::as_str));
            reader.refuse(bytes, format!("unknown setting `{name}`"), accepted);
        }
        names.into_iter().map(|(name, _)| name).collect()
    }

    /// The selection, with the `read-back` of each node. `nodes` has their placeholders.
    pub(super) fn resolve_record(
        &self,
        nodes: &[(Name, Values)],
        settings: &Settings,
    ) -> Selection {
        let mut record = self.record.clone();
        for selected in &mut record.services {
            let Some(service) = self.options.iter().find(|it| it.name == selected.name) else {
                continue;
            };
            let of_node = |(node, values): &(Name, Values)| {
                Some((node.clone(), self.full_read_back(service, values, settings)?))
            };
            selected.read_back = nodes.iter().filter_map(of_node).collect();
        }
        let with_option = |setting: &String| {
            let mut services = self.options.iter();
            let option = services
                .find_map(|it| self.record.recorded_name(&it.name, it.option_of(setting)?))?;
            Some((setting.clone(), option.clone()))
        };
        record.settings = settings.keys().filter_map(with_option).collect();
        // `compare` recognises those with equal names by itself.
        record.settings.retain(|setting, option| setting != option);
        record
    }

    /// `None` also if it names only the ignored options.
    fn full_read_back(
        &self,
        service: &Service,
        values: &Values,
        settings: &Settings,
    ) -> Option<ReadBack> {
        self.read_back(service, values, settings).filter(|it| !matches!(it, ReadBack::Ignored(_)))
    }
}

/// A list of options, or a map with the default of each.
fn service(reader: &Reader, entry: &Entry) -> ServiceSelection {
    let mut service = ServiceSelection { name: entry.key.clone(), ..ServiceSelection::default() };
    let names = match entry.value.as_map() {
        Some(options) => {
            let default =
                |it: &Entry| Some((it.key.clone(), reader.text(&it.value, &it.key, "30")?));
            service.defaults = options.iter().filter_map(default).collect();
            options.iter().map(|it| (it.key.clone(), it.key_bytes.clone())).collect()
        }
        None => texts(reader, &entry.value, &entry.key, "[fsync]"),
    };
    for (name, bytes) in names {
        if is_secret_name(&name) || LOGINS.iter().any(|it| key(&name).contains(it)) {
            let message = format!("`{name}` may hold a secret, which a run never records");
            reader.refuse(&bytes, message, "remove it");
        }
        service.options.push(name);
    }
    service
}
