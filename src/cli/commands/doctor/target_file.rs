//! The target file that `doctor --discover` prints.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use serde_json::{Map, Value, json};
use splitbrain_backend::attach::discovery::{Discovered, Place};
use splitbrain_drivers::password;
use splitbrain_spec::cluster::url::{Choice, Protocol};
use splitbrain_spec::{
    NodeRole, NodeSpec, ROLE_NAMES, Site, TargetRef, TargetSource, TargetSpec, role_names,
};
use splitbrain_support::{netns, screen};
use splitbrain_targets::members::Roles;
use splitbrain_targets::{login, loopback};

use crate::cli::prepare::discover::omission;

/// The fields that are printed first, and those that are printed last.
const FIRST: [&str; 2] = ["driver", "access"];
const LAST: [&str; 3] = ["nodes", "supporting", "roles"];

/// The fields of the user's own file, with the `members` as its nodes. Comments name those that it lacks.
pub fn target_file(named: &TargetRef, listed: &TargetSpec, members: &[Discovered]) -> String {
    let (mut file, mut notes) = own_fields(named, listed);
    if let Some(url) = named.source.url() {
        let mut section = listed.driver_config.as_object().cloned().unwrap_or_default();
        // The requests of the driver `http` come with `driver: etcd`.
        let is_own = |name: &str| file.get("http").is_some_and(|it| it.get(name).is_some());
        section.retain(|name, _| {
            url.protocol != Protocol::Etcd || login::FIELDS.contains(&&**name) || is_own(name)
        });
        notes.extend(url.choices.iter().map(|Choice { option, setting, value, .. }| {
            format!("For the URL's `{}={}`, pass `--set {setting}={value}`.", option.0, option.1)
        }));
        if password::written_in(&listed.driver_config).is_some() {
            section.insert("password".into(), json!({ "env": "DB_PASSWORD" }));
        }
        file.retain(|name, _| !login::FIELDS.contains(&name.as_str()));
        // An empty section leaves the settings to the server, which these drivers do not support.
        let needs_none =
            matches!(url.protocol, Protocol::Etcd | Protocol::Zookeeper | Protocol::Memcached);
        if !(section.is_empty() && needs_none) {
            file.insert(listed.driver_name().into(), section.into());
        }
    }
    let site = &listed.nodes.all()[0].site;
    let access = match site {
        Site::Ssh(_) => "ssh",
        Site::Namespace { .. } => "namespace",
        _ => "local",
    };
    file.insert("access".into(), access.into());
    // With `--attach`, the flags have replaced the nodes of the file.
    let is_written = named.source == TargetSource::Recipe;
    let written = file.remove("nodes").filter(|_| is_written).unwrap_or_default();
    let (mut nodes, mut services) = (Vec::new(), BTreeMap::<String, Vec<Value>>::new());
    let mut roles = file.get("roles").and_then(Value::as_object).cloned().unwrap_or_default();
    match file.remove("supporting").filter(|_| is_written) {
        Some(Value::Object(own)) => services.extend(
            own.into_iter()
                .map(|(name, it)| (name, if let Value::Array(all) = it { all } else { vec![it] })),
        ),
        _ => {
            listed.nodes.all().iter().filter(|it| it.role != NodeRole::Database).for_each(|node| {
                let name = node.service.as_ref().map_or(&node.name, |service| &service.name);
                services.entry(name.to_string()).or_default().push(of_node(node));
            })
        }
    }
    let mut free = (1..).map(|it| format!("n{it}")).filter(|it| written.get(it).is_none());
    for found @ Discovered { member, place } in members {
        let (name, node) = match place {
            Place::Listed(index) => {
                let node = &listed.nodes.all()[*index];
                let own = written.get(&*node.name).cloned();
                (own.as_ref().map(|_| node.name.to_string()), own.unwrap_or_else(|| of_node(node)))
            }
            Place::At(address) => (None, at(site, *address)),
            Place::Elsewhere(address) if site.is_remote() => {
                let guess =
                    format!("Check the port of {address}, which the cluster does not report.");
                notes.extend(member.port.is_none().then_some(guess));
                (None, address.as_str().into())
            }
            _ => {
                notes.extend(omission(found).map(|note| format!("Note: {note}.")));
                continue;
            }
        };
        let name = match member.is_supporting {
            true => member.kind.clone(),
            false => name.or_else(|| free.next()).unwrap_or_default(),
        };
        if member.roles != Roles::ALL {
            roles.entry(&name).or_insert(role_names(member.roles).into());
        }
        match member.is_supporting {
            true => services.entry(name).or_default().push(node),
            false => nodes.push((name, node)),
        }
    }
    file.remove("roles");
    let mut text = with_comments(file, &notes);
    let services = services.into_iter().map(|(name, nodes)| (name, nodes.into())).collect();
    for (field, entries) in LAST.into_iter().zip([nodes, services, Vec::from_iter(roles)]) {
        text.extend((!entries.is_empty()).then(|| format!("{field}:\n")));
        text.extend(entries.iter().map(|(name, value)| format!("  {name}: {}\n", flow(value))));
    }
    text
}

/// The fields of the user's own file, with the flags of `--kube` in its section `kubernetes`.
pub fn of_pods(named: &TargetRef, listed: &TargetSpec, found: &[String]) -> String {
    let (mut file, mut notes) = own_fields(named, listed);
    notes.extend(found.iter().map(|note| format!("Note: {note}.")));
    file.retain(|name, _| !["nodes", "supporting", "ssh", "docker"].contains(&name.as_str()));
    file.insert("access".into(), "kubernetes".into());
    let mut source = named.source.clone();
    listed.nodes.all()[0].site.pod().into_iter().for_each(|pod| source.pin_context(pod));
    if let TargetSource::Kube(flags) = source {
        let section = file.entry("kubernetes").or_insert_with(|| json!({}));
        for (name, value) in [
            ("context", json!(flags.context)),
            ("namespace", json!(flags.namespace)),
            ("pods", json!(flags.pods)),
            ("container", json!(flags.container)),
            ("supporting", json!((!flags.supporting.is_empty()).then_some(&flags.supporting))),
            ("operator", json!(flags.operator)),
            ("agent-image", json!(flags.agent_image)),
            ("allow-delete", json!(flags.allow_delete.then_some(true))),
        ] {
            if !value.is_null() {
                section[name] = value;
            }
        }
    }
    with_comments(file, &notes)
}

fn with_comments(mut file: Map<String, Value>, notes: &[String]) -> String {
    let notes = notes.iter().flat_map(|note| screen::wrap(note, screen::COLUMNS - 2));
    let mut text: String = notes.map(|line| format!("# {line}\n")).collect();
    let first = FIRST.iter().filter_map(|name| file.remove_entry(*name));
    for (name, value) in Vec::from_iter(first).into_iter().chain(file) {
        text += &serde_yaml::to_string(&json!({ name: value })).unwrap_or_default();
    }
    text
}

/// The fields of the target file that was named, without literal passwords, and notes for the user.
fn own_fields(named: &TargetRef, listed: &TargetSpec) -> (Map<String, Value>, Vec<String>) {
    let with_driver = |name: &str| Map::from_iter([("driver".into(), name.into())]);
    if listed.folder.is_none() {
        return (with_driver(&named.base), Vec::new());
    }
    let text = std::fs::read_to_string(&named.base).unwrap_or_default();
    let fields = serde_yaml::from_str::<Map<String, Value>>(&text).ok();
    let Some(mut fields) =
        fields.filter(|it| !it.contains_key("start") && !it.contains_key("extends"))
    else {
        let note = format!("Add the login and the driver's section of {}.", named.base);
        return (with_driver(listed.driver_name()), vec![note]);
    };
    let mut notes =
        vec![format!("Save this file beside {}, where its relative paths start.", named.base)];
    if replace_passwords(&mut fields) {
        notes.push("Set DB_PASSWORD to the password.".into());
    }
    (fields, notes)
}

/// Returns whether there was a literal one.
fn replace_passwords(fields: &mut Map<String, Value>) -> bool {
    let replace = |(name, value): (&String, &mut Value)| match value {
        Value::String(_) | Value::Number(_) if name == "password" => {
            *value = json!({ "env": "DB_PASSWORD" });
            true
        }
        Value::Object(section) => replace_passwords(section),
        _ => false,
    };
    fields.iter_mut().map(replace).filter(|is_replaced| *is_replaced).count() > 0
}

fn of_node(node: &NodeSpec) -> Value {
    match (&node.site, node.port) {
        (Site::Local { process: Some(process) }, None) => (*process).into(),
        (site, port) => at(site, SocketAddrV4::new(node.ip, port.unwrap_or_default())),
    }
}

fn at(site: &Site, address: SocketAddrV4) -> Value {
    let is_namespace = matches!(site, Site::Namespace { .. });
    match is_namespace.then(|| netns::namespace_of(address)) {
        Some(Ok(Some(process))) => json!({ "address": address.to_string(), "process": process }),
        _ => loopback::endpoint(address).to_string().into(),
    }
}

/// YAML on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::String(word) if ROLE_NAMES.contains(&&**word) => word.clone(),
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(flow)).join(", ")),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| format!("{name}: {}", flow(value)));
            format!("{{ {} }}", Vec::from_iter(fields).join(", "))
        }
        other => other.to_string(),
    }
}
