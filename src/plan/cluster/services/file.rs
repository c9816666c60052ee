//! The `services` of a target file.

use splitbrain_spec::{Awaited, Deployment, NodeRole};
use splitbrain_support::document::Entry;

use super::{DEFAULT_NETWORK, Launch, Port, ServiceRecipe};
use crate::cluster::container;
use crate::cluster::layer::{self, LAYER};
use crate::cluster::recipe::texts;
use crate::rules::MOST_NODES;
use crate::yaml::fields::{Field, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;

const TEXTS: Shape = Shape::List(&Shape::Text);

pub const SERVICE: Schema = Schema {
    what: "a service",
    fields: &[
        ("replicas", "2", Shape::Count),
        ("depends-on", "[db]", TEXTS),
        ("job", "true", Shape::Boolean),
        ("ports", "[5432, \"8080:80\"]", TEXTS),
        ("aliases", "[cache]", TEXTS),
        of_layer("start"),
        container::IMAGE,
        container::ENTRYPOINT,
        container::COMMAND,
        container::RUN_AS,
        container::WORKING_DIR,
        container::STOP_SIGNAL,
        container::INIT,
        container::VOLUMES,
        container::TMPFS,
        of_layer("environment"),
        of_layer("files"),
        of_layer("sysctl"),
        of_layer("after-start"),
        of_layer("ready"),
        of_layer("restart"),
        of_layer("errors"),
        of_layer("in-turn"),
    ],
};

/// The field that a target of identical nodes has under this name.
const fn of_layer(name: &str) -> Field<'static> {
    let mut position = 0;
    while !LAYER[position].0.as_bytes().eq_ignore_ascii_case(name.as_bytes()) {
        position += 1;
    }
    LAYER[position]
}

pub fn read(reader: &Reader, entry: &Entry, names: &[String]) -> Vec<ServiceRecipe> {
    let entries = reader.entries(&entry.value, "services", &["NAME: { start: COMMAND }"]);
    entries.into_iter().flatten().map(|entry| service(reader, entry, names)).collect()
}

/// Also if it has mistakes, so that no other service is blamed for depending on it.
fn service(reader: &Reader, entry: &Entry, names: &[String]) -> ServiceRecipe {
    let mut service = ServiceRecipe {
        name: entry.key.as_str().into(),
        place: reader.place(&entry.key_bytes),
        replicas: 1,
        role: NodeRole::Supporting,
        client_port: None,
        ports: Vec::new(),
        launch: Launch::Layer(Box::default()),
        deployment: Deployment::default(),
        dependencies: Vec::new(),
    };
    let Some(fields) = reader.fields(&entry.value, &entry.key_bytes, &SERVICE) else {
        return service;
    };
    let list = |name: &str| {
        let entry = fields.get(name);
        entry.map_or(Vec::new(), |entry| texts(reader, &entry.value, name, fields.example(name)))
    };
    let has_image = fields.get(container::IMAGE.0).is_some();
    if !has_image {
        fields.require("start");
    }
    container::reject_unused(reader, &fields, has_image);
    let layer = layer::read(reader, &fields.within(&Schema { what: "", fields: &LAYER }), names);
    if let Some(entry) = fields.get("replicas") {
        service.replicas =
            reader.count(&entry.value, "replicas", MOST_NODES, "2").unwrap_or(1) as u32;
    }
    if boolean(reader, &fields, "job") == Some(true) {
        service.role = NodeRole::Job;
        for entry in ["ready", "after-start"].into_iter().filter_map(|name| fields.get(name)) {
            let message = "a setup job is ready when it has exited with 0";
            reader.refuse(&entry.key_bytes, message, format!("remove `{}` or `job`", entry.key));
        }
    }
    for (text, bytes) in list("ports") {
        match Port::parse(&text) {
            Some(ports) => service.ports.extend(ports),
            None => reader.refuse(&bytes, format!("invalid port `{text}`"), "`80` or `8080:80`"),
        }
    }
    for (name, bytes) in list("depends-on") {
        service.dependencies.push((name.into(), Awaited::Ready, reader.place(&bytes)));
    }
    let aliases = list("aliases");
    for (alias, bytes) in aliases.iter().filter(|(alias, _)| alias.contains(char::is_whitespace)) {
        reader.refuse(bytes, format!("invalid alias `{alias}`"), "a host name");
    }
    let aliases = aliases.into_iter().map(|(alias, _)| alias).collect();
    service.deployment.networks.insert(DEFAULT_NETWORK.into(), aliases);
    service.deployment.in_turn = layer.in_turn == Some(true);
    service.launch = Launch::Layer(Box::new(layer));
    service
}
