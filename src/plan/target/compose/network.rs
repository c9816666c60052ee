//! The keys of a service that concern its network: `networks`, `links`, `ports` and the like.

use std::collections::BTreeMap;
use std::net::IpAddr;

use splitbrain_checkers::history::Name;

use super::decoder::Decoder;
use super::keys::WAY_OUT;
use super::project::Project;
use super::tree::{Data, Value};
use crate::plan::target::services::{DEFAULT_NETWORK, Port};

const ATTACHMENT: [&str; 9] = [
    "aliases",
    "driver_opts",
    "gw_priority",
    "interface_name",
    "ipv4_address",
    "ipv6_address",
    "link_local_ips",
    "mac_address",
    "priority",
];

/// Its networks, with its aliases on each.
pub fn networks(project: &Project, name: &str, service: &Value) -> BTreeMap<String, Vec<String>> {
    let decoder = &project.decoder;
    if let Some(mode) = decoder.text_of(service, "network_mode")
        && let Some(field) = service.field("network_mode")
    {
        match &*mode {
            "none" => return BTreeMap::new(),
            // Not a name that a file can give to a network.
            "bridge" | "default" => return [("(bridge)".into(), Vec::new())].into(),
            _ => {
                let message = "this `network_mode` is not supported: every node has a network \
                               namespace of its own, and none has the host's";
                decoder.refuse(
                    &field.place,
                    message,
                    "remove it, and use service names and `ports`",
                );
            }
        }
    }
    let attachments = decoder.fields_of(service, "networks");
    if attachments.is_empty() {
        return [(identity(project, DEFAULT_NETWORK), Vec::new())].into();
    }
    let mut networks = BTreeMap::new();
    for attachment in attachments {
        let Some(key) = decoder.expand(&attachment.key, &attachment.place) else { continue };
        let options = &attachment.value;
        decoder.allow_keys(options, &format!("the network `{key}`"), &ATTACHMENT);
        for field in ["ipv4_address", "ipv6_address"].iter().filter_map(|key| options.field(key)) {
            let message =
                format!("`{}` is not supported: the sandbox assigns addresses", field.key);
            decoder.refuse(&field.place, message, "remove it, and use the service's name");
        }
        for key in ["interface_name", "link_local_ips", "mac_address"] {
            if options.get(key).is_some() {
                decoder.warnings.add(format!("`{key}` is not applied"), name);
            }
        }
        let at = Value { place: attachment.place.clone(), ..options.clone() };
        if key != DEFAULT_NETWORK {
            project.definition("networks", &key, &at);
        }
        networks.insert(identity(project, &key), decoder.texts_of(options, "aliases"));
    }
    networks
}

/// The name of a network across all included projects.
fn identity(project: &Project, key: &str) -> String {
    let decoder = &project.decoder;
    let defined = project.root.get("networks").and_then(|networks| networks.get(key));
    let Some(definition) = defined else { return key.into() };
    let name = decoder.text_of(definition, "name").unwrap_or(key.into());
    if let Some(driver) = decoder.text_of(definition, "driver")
        && (driver == "host" || driver.ends_with("vlan"))
        && let Some(field) = definition.field("driver")
    {
        let message = "this network `driver` is not supported: it joins the host's network";
        decoder.refuse(&field.place, message, WAY_OUT);
    }
    if let Some(place) = project.external(definition) {
        if name == "host" {
            decoder.refuse(place, "the `external` network `host` is not supported", WAY_OUT);
        }
        decoder.warnings.add("an `external` network has only this project's services", key);
    }
    if definition.get("ipam").is_some() {
        decoder.warnings.add("`ipam` is not applied, and all nodes are in 10.77.0.0/24", key);
    }
    name
}

/// The service of each `SERVICE[:ALIAS]`, by alias.
pub fn links(decoder: &Decoder, service: &Value) -> BTreeMap<String, Name> {
    let link = |text: String| {
        let (service, alias) = text.split_once(':').unwrap_or((&text, &text));
        (alias.to_string(), service.into())
    };
    decoder.texts_of(service, "links").into_iter().map(link).collect()
}

/// `HOST:IP` or `HOST=IP` items, or a map.
pub fn extra_hosts(decoder: &Decoder, name: &str, service: &Value) -> Vec<(String, IpAddr)> {
    let Some(hosts) = service.get("extra_hosts") else { return Vec::new() };
    let mut pairs: Vec<(String, String)> = Vec::new();
    if hosts.is_map() {
        for field in hosts.fields() {
            let addresses = match field.value.data {
                Data::List(_) => decoder.texts_of(hosts, &field.key),
                _ => Vec::from_iter(decoder.text_of(hosts, &field.key)),
            };
            pairs.extend(addresses.into_iter().map(|address| (field.key.clone(), address)));
        }
    } else {
        for text in decoder.texts_of(service, "extra_hosts") {
            let (host, address) = text.split_once(['=', ':']).unwrap_or((&text, ""));
            pairs.push((host.into(), address.into()));
        }
    }
    let parse = |(host, address): (String, String)| {
        let ip = address.trim_matches(['[', ']']).parse::<IpAddr>().ok();
        if ip.is_none() && address != "host-gateway" || host.contains(char::is_whitespace) {
            return decoder.reject(&hosts.place, "invalid item of `extra_hosts`", "`HOST:IP`");
        }
        if !ip.is_some_and(|ip| ip.is_loopback() || ip.is_unspecified()) {
            decoder.warnings.add("`extra_hosts` names an address outside the sandbox", name);
        }
        Some((host, ip?))
    };
    pairs.into_iter().filter_map(parse).collect()
}

/// The TCP ports of `ports`, then those of `expose`.
pub fn ports(decoder: &Decoder, name: &str, service: &Value) -> Vec<Port> {
    let mut ports = Vec::new();
    for key in ["ports", "expose"] {
        for item in decoder.items_of(service, key) {
            let Some(text) = short_syntax(decoder, key, item) else { continue };
            let (numbers, protocol) = text.split_once('/').unwrap_or((&text, "tcp"));
            match (Port::parse(numbers), protocol.eq_ignore_ascii_case("tcp")) {
                (Some(parsed), true) => ports.extend(parsed),
                (Some(_), false) if key == "expose" => {}
                (Some(_), false) => decoder.warnings.add("only TCP `ports` are published", name),
                (None, _) => {
                    let accepted = "a port such as `80`, `8080:80` or `127.0.0.1:8080:80`";
                    decoder.refuse(&item.place, format!("invalid item of `{key}`"), accepted);
                }
            }
        }
    }
    ports
}

fn short_syntax(decoder: &Decoder, key: &str, item: &Value) -> Option<String> {
    if !item.is_map() {
        return decoder.text(item, &format!("an item of `{key}`"));
    }
    let known = ["name", "target", "published", "host_ip", "protocol", "app_protocol", "mode"];
    decoder.allow_keys(item, "an item of `ports`", &known);
    let text = |key| decoder.text_of(item, key);
    let (published, target) = (text("published").unwrap_or_default(), text("target"));
    let protocol = text("protocol").unwrap_or("tcp".into());
    Some(format!("{published}:{}/{protocol}", target.unwrap_or_default()))
}

/// The `net.*` settings. The others are not per network namespace.
pub fn sysctls(decoder: &Decoder, name: &str, service: &Value) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    for field in decoder.fields_of(service, "sysctls") {
        if !field.key.starts_with("net.") {
            decoder.warnings.add("`sysctls` other than `net.*` are not applied", name);
        } else if let Some(value) = decoder.text(&field.value, "a value of `sysctls`") {
            settings.insert(field.key.clone(), value);
        }
    }
    settings
}
