//! The `post_start` hooks of a service. Their strings stay templates.

use splitbrain_spec::Hook;

use super::container::arguments;
use super::decoder::Decoder;
use super::service::Service;
use super::tree::{Data, Field, Value};

const KEYS: [&str; 5] = ["command", "user", "privileged", "working_dir", "environment"];

pub fn post_start(service: &Service) -> Vec<Hook> {
    let decoder = &service.project.decoder;
    let hook = |item: &Value| {
        decoder.allow_keys(item, "an item of `post_start`", &KEYS);
        if decoder.flag_of(item, "privileged") == Some(true) {
            decoder.warnings.add("`privileged` of `post_start` is not applied", service.name());
        }
        let (command, splits_command) = arguments(service, item, "command").unwrap_or_default();
        if command.is_empty() && item.is_map() {
            decoder.refuse(&item.place, "a `post_start` hook requires a `command`", "add one");
        }
        let template = |key: &str| decoder.template(item.get(key)?, &format!("`{key}`"));
        Hook {
            command,
            splits_command,
            user: template("user").unwrap_or_default(),
            working_dir: template("working_dir").unwrap_or_default(),
            environment: environment(decoder, item),
        }
    };
    decoder.items_of(service.keys(), "post_start").iter().map(hook).collect()
}

fn environment(decoder: &Decoder, hook: &Value) -> Vec<String> {
    let template = |value: &Value| decoder.template(value, "a value of `environment`");
    if let Some(Value { data: Data::List(items), .. }) = hook.get("environment") {
        return items.iter().filter_map(template).collect();
    }
    let assignment = |Field { key, value, .. }: &Field| match value.data {
        Data::Null => Some(key.clone()),
        _ => Some(format!("{key}={}", template(value)?)),
    };
    decoder.fields_of(hook, "environment").iter().filter_map(assignment).collect()
}
