//! What the containers of a service run: image, command, environment and health check. Strings that may
//! hold a secret stay templates.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_containers::variables::interpolate::Lookup;
use splitbrain_containers::variables::{EnvFile, References, words};
use splitbrain_spec::{ContainerSpec, Healthcheck, ImageRef, ImageSource, ServerSpec, quoted};

use super::decoder::Decoder;
use super::mounts::{self, Mounts};
use super::service::Service;
use super::tree::{Data, Form, Value};
use super::{hooks, resources};
use crate::cluster::container::source;

const HEALTHCHECK: [&str; 7] =
    ["test", "interval", "timeout", "retries", "start_period", "start_interval", "disable"];

pub fn read(service: &Service) -> ServerSpec {
    let (decoder, keys) = (&service.project.decoder, service.keys());
    let image = image(service).unwrap_or_default();
    let stop_signal = decoder.text_of(keys, "stop_signal");
    let stop_grace = decoder.duration_of(keys, "stop_grace_period");
    let [init, read_only, tty, stdin_open] = ["init", "read_only", "tty", "stdin_open"]
        .map(|key| decoder.flag_of(keys, key) == Some(true));
    let groups = decoder.texts_of(keys, "group_add");
    let limits = resources::ulimits(decoder, service.name(), keys);
    // From here on, variables are needed again when the run starts.
    decoder.values.take_used();
    let template = |key: &str| decoder.template(keys.get(key)?, &format!("`{key}`"));
    let (entrypoint, splits_entrypoint) = arguments(service, keys, "entrypoint").unzip();
    let (command, splits_command) = arguments(service, keys, "command").unzip();
    let (user, working_dir) = (template("user"), template("working_dir"));
    let Mounts { mounts, files, attributes, secrets } = mounts::read(service.project, keys);
    let health = keys.get("healthcheck").map(|check| health(decoder, check));
    let (environment, assignments) = (environment(decoder, keys), assignments(decoder, keys));
    let expanded = decoder.values.environment(&environment, &assignments).unwrap_or_default();
    let env_files = env_files(decoder, keys, &expanded);
    if health.as_ref().is_some_and(|it| it.interval() > Healthcheck::LONGEST_PAUSE) {
        decoder.warnings.add("the `interval` of `healthcheck` is limited to 2m", service.name());
    }
    let post_start = hooks::post_start(service);
    let references = References {
        origin: decoder.origin.clone(),
        variables: decoder.values.take_used().into_keys().collect(),
        env_files,
        assignments,
        splits_entrypoint: splits_entrypoint == Some(true),
        splits_command: splits_command == Some(true),
        files,
        attributes,
        secrets,
    };
    let container = ContainerSpec {
        image,
        entrypoint,
        command,
        user,
        working_dir,
        stop_signal,
        stop_grace,
        init,
        read_only,
        shm: resources::shm(decoder, service.name(), keys, &mounts),
        mounts,
        tty,
        stdin_open,
        groups,
        limits,
        unset: unset(decoder, keys, &environment),
        health,
        post_start,
        references: Some(references),
    };
    ServerSpec { environment, container: Some(container), ..ServerSpec::default() }
}

/// `image`, or the name that Compose gives to the image that it builds.
fn image(service: &Service) -> Option<ImageRef> {
    let (project, name, keys) = (service.project, service.name(), service.keys());
    let is_built = keys.get("build").is_some();
    let source = match project.decoder.text_of(keys, "image") {
        Some(image) => source(&keys.get("image")?.directory, &image),
        None if is_built => ImageSource::Engine(format!("{}-{name}", project.name).to_lowercase()),
        // It could not be resolved, which has been reported.
        None if keys.get("extends").is_some() => return None,
        None => {
            let message = format!("the service `{name}` has neither `image` nor `build`");
            let place = keys.get("image").map_or(&service.field.place, |empty| &empty.place);
            return project.decoder.reject(place, message, "add one of them");
        }
    };
    let files = project.files.iter().map(|file| format!("-f {} ", quoted(&file.to_string_lossy())));
    let build =
        format!("docker compose -p {} {}build {name}", project.name, files.collect::<String>());
    Some(ImageRef { build_command: is_built.then_some(build), ..ImageRef::new(source) })
}

/// The templates of `command` or `entrypoint`, and whether they are one string that can be split only
/// after its expansion.
pub fn arguments(service: &Service, map: &Value, key: &str) -> Option<(Vec<String>, bool)> {
    let (decoder, value) = (&service.project.decoder, map.get(key)?);
    let what = format!("`{key}`");
    if let Data::List(items) = &value.data {
        return Some((
            items.iter().filter_map(|item| decoder.template(item, &what)).collect(),
            false,
        ));
    }
    let template = decoder.template(value, &what)?;
    let (words, operator) = match words::split(&decoder.expand(&template, &value.place)?) {
        Ok(split) => split,
        Err(why) => return decoder.reject(&value.place, format!("{what}: {why}"), "close it"),
    };
    if let Some(operator) = operator {
        let difference =
            format!("{what} ends at `{operator}`, as in Compose; use `sh -c` for a shell");
        decoder.warnings.add(difference, service.name());
    }
    Some(if template.contains('$') { (vec![template], true) } else { (words, false) })
}

fn environment(decoder: &Decoder, keys: &Value) -> BTreeMap<String, String> {
    let mut environment = BTreeMap::new();
    for field in decoder.fields_of(keys, "environment") {
        let Some(name) = decoder.expand(&field.key, &field.place) else { continue };
        if name.contains('=') {
            decoder.refuse(&field.place, "invalid name in `environment`", "`NAME=${VALUE}`");
            continue;
        }
        let is_reference = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let template = match field.value.data {
            // It is passed through if it has a value.
            Data::Null if name.chars().all(is_reference) => {
                decoder.values.get(&name).map(|_| format!("${{{name}}}"))
            }
            Data::Null => None,
            _ => decoder.template(&field.value, "a value of `environment`"),
        };
        environment.extend(template.filter(|_| !name.is_empty()).map(|template| (name, template)));
    }
    environment
}

/// The names in `environment` that have a value neither there nor among the project's variables.
fn unset(decoder: &Decoder, keys: &Value, set: &BTreeMap<String, String>) -> BTreeSet<String> {
    let fields = keys.get("environment").into_iter().flat_map(Value::fields);
    let bare = fields.filter(|field| matches!(field.value.data, Data::Null));
    let names = bare.filter_map(|field| decoder.values.expand(&field.key).ok());
    names
        .filter(|name| !name.is_empty() && !name.contains('=') && !set.contains_key(name))
        .collect()
}

/// See [`References::assignments`].
fn assignments(decoder: &Decoder, keys: &Value) -> BTreeSet<String> {
    let fields = decoder.fields_of(keys, "environment").iter();
    let whole = fields.filter(|field| field.value.form == Form::Assignment);
    whole.filter_map(|field| decoder.expand(&field.key, &field.place)).collect()
}

/// The files are parsed now to find their errors, and again for their values.
fn env_files(
    decoder: &Decoder,
    keys: &Value,
    environment: &BTreeMap<String, String>,
) -> Vec<EnvFile> {
    let file = |item: &Value| {
        if item.is_map() {
            decoder.allow_keys(item, "an item of `env_file`", &["path", "required", "format"]);
        }
        let path = decoder.path(item.get("path").unwrap_or(item), "an item of `env_file`")?;
        if !path.exists() && decoder.flag_of(item, "required") == Some(false) {
            return None;
        }
        let raw = decoder.parsed_of(item, "format", "`raw`", |text| (text == "raw").then_some(()));
        Some(EnvFile { path, raw: raw.is_some() })
    };
    let mut files = Vec::new();
    for item in decoder.items_of(keys, "env_file") {
        files.extend(file(item));
        if let Err(why) = decoder.values.read(&files, environment) {
            decoder.refuse(
                &item.place,
                format!("`env_file`: {why}"),
                "a file of `NAME=VALUE` lines",
            );
            files.pop();
        }
    }
    files
}

/// What it leaves out comes from the image.
fn health(decoder: &Decoder, check: &Value) -> Healthcheck {
    decoder.allow_keys(check, "`healthcheck`", &HEALTHCHECK);
    let template = |value: &Value| decoder.template(value, "`test`");
    let test: Vec<String> = match check.get("test") {
        _ if decoder.flag_of(check, "disable") == Some(true) => vec!["NONE".into()],
        Some(Value { data: Data::List(items), place, .. }) => {
            let test: Vec<String> = items.iter().filter_map(template).collect();
            match (test.first().map(String::as_str), test.len()) {
                (None | Some("NONE"), _) | (Some("CMD" | "CMD-SHELL"), 2..) => {}
                _ => decoder.refuse(place, "invalid `test`", "`[CMD, PROGRAM, ...]` or a string"),
            }
            test
        }
        Some(line) => ["CMD-SHELL".into()].into_iter().chain(template(line)).collect(),
        None => Vec::new(),
    };
    let duration = |key| decoder.duration_of(check, key).filter(|duration| !duration.is_zero());
    Healthcheck {
        test,
        interval: duration("interval"),
        timeout: duration("timeout"),
        start_period: duration("start_period"),
        start_interval: duration("start_interval"),
        retries: decoder.count_of(check, "retries"),
    }
}
