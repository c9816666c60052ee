//! The fields `options` and `config`: how a recipe's servers take options, and those that the user gives.
//!
//! The reference is `docs/reference/targets.md`.

mod apply;
mod changes;
mod describe;
mod dialects;
mod errors;
mod failover;
mod file;
mod given;
mod record;
mod remedies;
mod route;
mod service;
mod warnings;

pub use failover::FIELD as FAILOVER_TIMERS;
pub use given::Given;
pub use record::FIELD as RECORD;
pub use remedies::FIELD as REMEDIES;
pub(super) use remedies::fault_names;
pub use service::{FIELD as OPTIONS, Service};

use super::recipe::Recipe;
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = (
    "config",
    "{ appendfsync: always }",
    Shape::Either(&[Shape::Text, MAP, Shape::List(&Shape::Either(&[Shape::Text, MAP]))]),
);
const MAP: Shape = Shape::Named(&Shape::Any);

const FOR_SERVICES: &str =
    "remove it, and put the options in each service's own command, environment or files";

impl Recipe {
    /// Whether the user has given a server's configuration file, and not only single options.
    pub(crate) fn has_config_file(&self) -> bool {
        self.config.options.iter().any(|it| it.file.is_some())
    }

    /// Reads `options`, `record`, `failover-timers`, `remedies` and `config` of a target file. Its services replace
    /// inherited ones of the same name.
    pub(super) fn read_config(&mut self, reader: &Reader, fields: &Fields, names: &[String]) {
        if let Some(entry) = fields.get(OPTIONS.0) {
            if !self.services.all.is_empty() {
                let message = "`options` cannot be combined with `services` or `compose`".into();
                return reader.refuse_field(entry, message, FOR_SERVICES);
            }
            self.config.why_unsupported = entry.value.as_text().map(String::from);
            let services = match self.config.why_unsupported {
                Some(_) => Vec::new(),
                None => service::read(reader, entry, self, names),
            };
            for service in services {
                match self.options.iter_mut().find(|it| it.name == service.name) {
                    Some(inherited) => *inherited = service,
                    None => self.options.push(service),
                }
            }
        }
        if let Some(entry) = fields.get(RECORD.0) {
            self.read_record(reader, entry);
        }
        if let Some(entry) = fields.get(FAILOVER_TIMERS.0) {
            self.read_failover_timers(reader, entry);
        }
        if let Some(entry) = fields.get(REMEDIES.0) {
            self.read_remedies(reader, entry);
        }
        if let Some(entry) = fields.get(FIELD.0) {
            self.add_config_field(reader, entry);
            self.config.keep_files();
        }
    }

    /// The advice for a name under `set` that is no setting. `usual` names the nearest setting.
    pub(super) fn unknown_setting_hint(
        &self,
        reader: &Reader,
        (name, value): (&str, &str),
        usual: String,
    ) -> String {
        let line = match reader.source.name == crate::arguments::COMMAND_LINE {
            true => format!("--config {}", splitbrain_spec::quoted(&format!("{name}={value}"))),
            false => format!("config: {{ {name}: {value} }}"),
        };
        if self.options.iter().any(|service| service.knows(name)) {
            return format!("use `{line}`: it is an option of the server");
        }
        let stop = if usual.ends_with('?') { "" } else { "." };
        format!("{usual}{stop} For an option of the server, use `{line}`")
    }
}
