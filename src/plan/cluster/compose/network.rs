//! The keys of a service that concern its network: `networks`, `links`, `ports` and the like.

use std::collections::BTreeMap;
use std::net::IpAddr;

use splitbrain_checkers::history::Name;
use splitbrain_spec::DOCKER_HOST_NAME;

use super::decoder::Decoder;
use super::keys::WAY_OUT;
use super::project::Project;
use super::tree::{Data, Value};
use crate::cluster::services::{DEFAULT_NETWORK, Port};

/// The options of a service's network.
const APPLIED: [&str; 2] = ["aliases", "ipv4_address"];
const NOT_APPLIED: [&str; 7] = [
    "driver_opts",
    "gw_priority",
    "interface_name",
    "ipv6_address",
    "link_local_ips",
    "mac_address",
    "priority",
];

/// In `extra_hosts`, the address of the machine that runs the containers.
const HOST_GATEWAY: &str = "host-gateway";

/// Its networks, with its aliases on each.
pub fn networks(project: &Project, name: &str, service: &Value) -> BTreeMap<String, Vec<String>> {
    let decoder = &project.decoder;
    if let Some(mode) = decoder.text_of(service, "network_mode")
        && let Some(field) = service.field("network_mode")
    {
        match &*mode {
            "none" => {
                let difference = "the command can reach a service with `network_mode: none`";
                decoder.warnings.add(difference, name);
                return BTreeMap::new();
            }
            "bridge" | "default" => {
                decoder.warnings.add("service names also resolve on the default bridge", name);
                // Not a name that a file can give to a network.
                return [("(bridge)".into(), Vec::new())].into();
            }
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
        return [(join(project, DEFAULT_NETWORK), Vec::new())].into();
    }
    let mut networks = BTreeMap::new();
    for attachment in attachments {
        let Some(key) = decoder.expand(&attachment.key, &attachment.place) else { continue };
        let options = &attachment.value;
        decoder.allow_keys(
            options,
            &format!("the network `{key}`"),
            &[&APPLIED[..], &NOT_APPLIED].concat(),
        );
        for key in NOT_APPLIED {
            if options.get(key).is_some() {
                decoder.warnings.add(format!("`{key}` is not applied"), name);
            }
        }
        let at = Value { place: attachment.place.clone(), ..options.clone() };
        if key != DEFAULT_NETWORK {
            project.definition("networks", &key, &at);
        }
        networks.insert(join(project, &key), decoder.texts_of(options, "aliases"));
    }
    if networks.len() > 1 {
        decoder.warnings.add("all networks of a service share one interface, `eth0`", name);
    }
    networks
}

/// The top-level definition of a network.
pub fn defined<'p>(project: &'p Project, key: &str) -> Option<&'p Value> {
    project.root.get("networks")?.get(key)
}

/// Keys with the same `name` are one network.
pub fn identity(project: &Project, key: &str) -> String {
    let name = defined(project, key).and_then(|it| project.decoder.text_of(it, "name"));
    name.unwrap_or(key.into())
}

/// Checks the definition of a network that a service joins, and returns its [`identity`].
fn join(project: &Project, key: &str) -> String {
    let (decoder, name) = (&project.decoder, identity(project, key));
    let Some(definition) = defined(project, key) else { return name };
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
    if decoder.flag_of(definition, "enable_ipv6") == Some(true) {
        decoder.warnings.add("IPv6 addresses are in fd77::/64, and have no AAAA records", key);
    }
    if decoder.flag_of(definition, "enable_ipv4") == Some(false) {
        decoder.warnings.add("`enable_ipv4` is not applied", key);
    }
    if definition.get("driver_opts").is_some() {
        decoder.warnings.add("`driver_opts` is not applied", key);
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

/// `HOST:IP` or `HOST=IP` items, or a map. Returns the names with an address, and those of the gateway.
pub fn extra_hosts(
    decoder: &Decoder,
    name: &str,
    service: &Value,
) -> (Vec<(String, IpAddr)>, Vec<String>) {
    let keys = ["extra_hosts", "environment", "command", "entrypoint"].iter();
    if keys.filter_map(|key| service.get(key)).any(|value| mentions_host(decoder, value)) {
        let difference = format!(
            "`{DOCKER_HOST_NAME}` and `{HOST_GATEWAY}` lead only to the command, not to published \
             ports or this machine"
        );
        decoder.warnings.add(difference, name);
    }
    let Some(hosts) = service.get("extra_hosts") else { return Default::default() };
    let mut pairs: Vec<(String, String)> = Vec::new();
    for text in decoder.texts_of(service, "extra_hosts") {
        let (host, address) = text.split_once(['=', ':']).unwrap_or((&text, ""));
        pairs.push((host.into(), address.into()));
    }
    let (mut fixed, mut of_gateway) = (Vec::new(), Vec::new());
    for (host, address) in pairs {
        let is_name = !host.contains(char::is_whitespace);
        match address.trim_matches(['[', ']']).parse() {
            Ok(ip) if is_name => fixed.push((host, ip)),
            _ if is_name && address == HOST_GATEWAY => of_gateway.push(host),
            _ => decoder.refuse(&hosts.place, "invalid item of `extra_hosts`", "`HOST:IP`"),
        }
    }
    (fixed, of_gateway)
}

/// Whether a value refers to the machine that runs the containers.
fn mentions_host(decoder: &Decoder, value: &Value) -> bool {
    match &value.data {
        Data::Scalar(template) => (decoder.values.expand(template))
            .is_ok_and(|text| text.contains(DOCKER_HOST_NAME) || text.ends_with(HOST_GATEWAY)),
        Data::List(items) => items.iter().any(|item| mentions_host(decoder, item)),
        _ => value.fields().iter().any(|field| mentions_host(decoder, &field.value)),
    }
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
    let host = text("host_ip").unwrap_or_default();
    Some(format!("{host}:{published}:{}/{protocol}", target.unwrap_or_default()))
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
