//! The subnets that a project declares with `ipam`, and the addresses of its replicas in them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Net};
use splitbrain_sandbox::subnet::{RESERVED, Subnet};
use splitbrain_spec::NetworkSpec;
use splitbrain_support::document::source::Place;

use super::decoder::Decoder;
use super::network::{defined, identity};
use super::project::Project;
use super::service::Service;
use super::tree::Value;
use crate::cluster::services::{Addressing, DEFAULT_NETWORK, ServiceRecipe};
use crate::rules::MOST_NODES;

/// The prefix length that is assumed around an `ipv4_address` on an external network.
const EXTERNAL_PREFIX: u8 = 24;

/// An `ipv4_address`.
struct Fixed<'a> {
    service: &'a ServiceRecipe,
    network: String,
    ip: Ipv4Addr,
    place: Place,
}

/// A subnet, and the part of it from which addresses are assigned automatically.
struct Pool {
    network: String,
    subnet: Subnet,
    automatic: Ipv4Net,
    auxiliary: Vec<Ipv4Addr>,
    place: Place,
}

/// `recipes` were read from `services`, in the same order.
pub fn read(project: &Project, services: &[Service], recipes: &[ServiceRecipe]) -> Addressing {
    let decoder = &project.decoder;
    let fixed = services.iter().zip(recipes).flat_map(|(it, recipe)| fixed(it, recipe));
    let mut fixed: Vec<Fixed> = fixed.collect();
    fixed.sort_by(|a, b| a.network.cmp(&b.network));
    let (mut addressing, mut pools) = (Addressing::default(), Vec::new());
    let keys = project.root.get("networks").into_iter().flat_map(Value::fields).map(|it| &*it.key);
    for key in keys.chain([DEFAULT_NETWORK]) {
        let network = identity(project, key);
        let is_used = recipes.iter().any(|it| it.deployment.networks.contains_key(&network));
        if is_used && !addressing.networks.contains_key(&network) {
            let own = pools_of(project, key, &fixed);
            addressing.networks.insert(network, specification(project, key, &own));
            pools.extend(own);
        }
    }
    refuse_overlaps(decoder, &pools);
    let mut taken = BTreeSet::from_iter(pools.iter().flat_map(|pool| pool.auxiliary.clone()));
    for address in &fixed {
        if let Some((problem, accepted)) = address.problem(&pools, !taken.insert(address.ip)) {
            decoder.refuse(&address.place, format!("`ipv4_address` {problem}"), accepted);
        }
        let own = addressing.replicas.entry((address.service.name.clone(), 1)).or_default();
        own.push((address.network.clone(), address.ip));
    }
    assign_automatically(decoder, recipes, &pools, taken, &mut addressing);
    warn_about_outside_hosts(decoder, recipes, &pools);
    addressing
}

fn fixed<'a>(service: &Service, recipe: &'a ServiceRecipe) -> Vec<Fixed<'a>> {
    let decoder = &service.project.decoder;
    let attachments = service.keys().get("networks").into_iter().flat_map(Value::fields);
    let all = attachments.filter(|_| recipe.replicas > 0).filter_map(|attachment| {
        let ip = address_of(decoder, &attachment.value, "ipv4_address")?;
        let key = decoder.expand(&attachment.key, &attachment.place)?;
        let place = attachment.value.field("ipv4_address")?.place.clone();
        Some(Fixed { service: recipe, network: identity(service.project, &key), ip, place })
    });
    all.filter(|fixed| recipe.deployment.networks.contains_key(&fixed.network)).collect()
}

fn address_of(decoder: &Decoder, map: &Value, key: &str) -> Option<Ipv4Addr> {
    let parse = |text: &str| text.parse().ok().filter(|ip| is_unicast(*ip));
    decoder.parsed_of(map, key, "an IPv4 address such as `172.20.0.2`", parse)
}

fn is_unicast(ip: Ipv4Addr) -> bool {
    (1..224).contains(&ip.octets()[0]) && !ip.is_loopback()
}

impl Fixed<'_> {
    /// Why it cannot be assigned, and what to do.
    fn problem(&self, pools: &[Pool], is_taken: bool) -> Option<(String, &'static str)> {
        const OTHER: &str = "choose another address";
        let mut subnets = pools.iter().filter(|it| it.network == self.network).map(|it| it.subnet);
        Some(match subnets.find(|subnet| subnet.range.contains(&self.ip)) {
            _ if RESERVED.contains(&self.ip) => {
                (format!("is in {RESERVED}, which the sandbox uses"), "choose another subnet")
            }
            None => ("is in no subnet of its network".into(), "add the subnet to `ipam.config`"),
            Some(subnet) if !subnet.can_assign(self.ip) => {
                ("is the gateway, network or broadcast address".into(), OTHER)
            }
            _ if is_taken => ("is already in use".into(), OTHER),
            _ if self.service.replicas > 1 => ("allows only one replica".into(), "remove it"),
            _ => return None,
        })
    }
}

fn specification(project: &Project, key: &str, pools: &[Pool]) -> NetworkSpec {
    let (decoder, definition) = (&project.decoder, defined(project, key));
    let flag = |name| definition.and_then(|it| decoder.flag_of(it, name)) == Some(true);
    let given = definition.and_then(|it| {
        let legacy = || decoder.text_of(it.get("external")?, "name");
        decoder.text_of(it, "name").or_else(legacy).or(project.external(it).map(|_| key.into()))
    });
    NetworkSpec {
        name: given.unwrap_or_else(|| format!("{}_{key}", project.name)),
        subnets: pools.iter().map(|pool| pool.subnet).collect(),
        internal: flag("internal"),
        ipv6: flag("enable_ipv6"),
    }
}

fn pools_of(project: &Project, key: &str, fixed: &[Fixed]) -> Vec<Pool> {
    let (decoder, network) = (&project.decoder, identity(project, key));
    let Some(definition) = defined(project, key) else { return Vec::new() };
    let items = definition.get("ipam").map_or(&[][..], |ipam| decoder.items_of(ipam, "config"));
    let mut pools: Vec<Pool> = items.iter().filter_map(|it| pool(decoder, &network, it)).collect();
    if pools.is_empty() && project.external(definition).is_some() {
        pools = assumed_pools(&network, fixed);
        if !pools.is_empty() {
            let assumption = format!("an `external` network is assumed to be a /{EXTERNAL_PREFIX}");
            decoder.warnings.add(assumption, key);
        }
    }
    let is_reserved = |pool: &mut Pool| {
        RESERVED.contains(&pool.subnet.gateway) || RESERVED.contains(&pool.automatic)
    };
    if pools.extract_if(.., is_reserved).count() > 0 {
        decoder.warnings.add(format!("a subnet that starts in {RESERVED} is not applied"), key);
    }
    pools
}

/// An item of `ipam.config`. `None` if it has no IPv4 subnet.
fn pool(decoder: &Decoder, network: &str, item: &Value) -> Option<Pool> {
    let accepted = "a subnet such as `172.20.0.0/16`, from /8 to /30";
    let range =
        decoder.parsed_of(item, "subnet", accepted, |text| match text.parse().ok()? {
            IpNet::V4(range) => ((8..=30).contains(&range.prefix_len())
                && is_unicast(range.addr()))
            .then_some(Some(range.trunc())),
            IpNet::V6(_) => Some(None),
        })??;
    let automatic = decoder.parsed_of(item, "ip_range", "a part of `subnet`", |text| {
        text.parse::<Ipv4Net>().ok().map(|part| part.trunc()).filter(|part| range.contains(part))
    });
    let automatic = automatic.unwrap_or(range);
    let gateway = decoder.parsed_of(item, "gateway", "a host address in `subnet`", |text| {
        text.parse().ok().filter(|ip: &Ipv4Addr| range.network() < *ip && *ip < range.broadcast())
    });
    // Docker gives the gateway the first automatic address.
    let gateway = gateway.or(range.hosts().next().max(Some(automatic.network())))?;
    let auxiliary = item.get("aux_addresses").into_iter().flat_map(|all| {
        all.fields().iter().filter_map(|field| address_of(decoder, all, &field.key))
    });
    let (subnet, place) = (Subnet { range, gateway }, item.place.clone());
    Some(Pool { network: network.into(), subnet, automatic, auxiliary: auxiliary.collect(), place })
}

fn assumed_pools(network: &str, fixed: &[Fixed]) -> Vec<Pool> {
    let own = fixed.iter().filter(|it| it.network == network);
    let ranges = own.map(|it| (Ipv4Net::new_assert(it.ip, EXTERNAL_PREFIX).trunc(), &it.place));
    let pool = |(range, place): (Ipv4Net, &Place)| {
        let gateway = range.hosts().find(|ip| fixed.iter().all(|it| it.ip != *ip))?;
        let (network, subnet) = (network.into(), Subnet { range, gateway });
        Some(Pool { network, subnet, automatic: range, auxiliary: vec![], place: place.clone() })
    };
    BTreeMap::from_iter(ranges).into_iter().filter_map(pool).collect()
}

fn refuse_overlaps(decoder: &Decoder, pools: &[Pool]) {
    for (index, Pool { subnet: Subnet { range, .. }, place, .. }) in pools.iter().enumerate() {
        let overlaps =
            |it: &&Pool| it.subnet.range.contains(range) || range.contains(&it.subnet.range);
        if let Some(other) = pools[..index].iter().find(overlaps) {
            let message = format!("this subnet overlaps one of the network `{}`", other.network);
            decoder.refuse(place, message, "choose another subnet");
        }
    }
}

/// Gives the lowest free addresses to the replicas without an `ipv4_address`, in the order of the file.
fn assign_automatically(
    decoder: &Decoder,
    recipes: &[ServiceRecipe],
    pools: &[Pool],
    taken: BTreeSet<Ipv4Addr>,
    addressing: &mut Addressing,
) {
    for pools in pools.chunk_by(|a, b| a.network == b.network) {
        let Pool { network, place, .. } = &pools[0];
        let all = pools.iter().flat_map(|Pool { automatic, subnet, .. }| {
            (automatic.network()..=automatic.broadcast()).filter(|ip| subnet.can_assign(*ip))
        });
        let mut free = all.filter(|ip| !taken.contains(ip));
        let members = recipes.iter().filter(|it| it.deployment.networks.contains_key(network));
        let replicas = members.flat_map(|it| (1..=it.replicas).map(|n| (it.name.clone(), n)));
        // More are rejected later.
        for replica in replicas.take(MOST_NODES as usize) {
            let own = addressing.replicas.entry(replica).or_default();
            if own.iter().any(|(other, _)| other == network) {
                continue;
            }
            let Some(ip) = free.next() else {
                let message = format!("the network `{network}` has too few addresses");
                decoder.refuse(place, message, "a larger `subnet` or `ip_range`");
                break;
            };
            own.push((network.clone(), ip));
        }
    }
}

fn warn_about_outside_hosts(decoder: &Decoder, recipes: &[ServiceRecipe], pools: &[Pool]) {
    let is_inside = |(_, ip): &(String, IpAddr)| {
        let is_declared = pools.iter().any(|pool| IpNet::V4(pool.subnet.range).contains(ip));
        is_declared || ip.is_loopback() || ip.is_unspecified()
    };
    for recipe in recipes.iter().filter(|it| !it.deployment.extra_hosts.iter().all(is_inside)) {
        decoder.warnings.add("`extra_hosts` names an address outside the sandbox", &recipe.name);
    }
}

#[cfg(test)]
mod tests;
