//! Compares the nodes that the user listed with the members that they report.

use std::collections::BTreeSet;
use std::net::IpAddr;

use futures::future::join_all;
use splitbrain_drivers as drivers;
use splitbrain_spec::cluster::health::Health;
use splitbrain_spec::{
    MissingMember, NodeRole, NodeSpec, OpenLink, Reach, Site, Survey, TargetSpec,
};
use splitbrain_support::moves::AddressBook;
use splitbrain_support::netns;
use splitbrain_targets::members::Member;

use super::health::{of_response, primaries};
use super::inquiry::{Inquiry, addresses, advertised, is_unlocated};
use super::matching::{self, Identity, Reported};
use super::neighbours::{Connections, open_link, over_unix_socket};
use super::proxy::Proxy;
use super::{container, managers};
use crate::attach::host::{Host, processes};
use crate::attach::partition::addresses as interfaces;
use crate::attach::{open_machines, pods};

/// Sets the target's [`Survey`], and gives its nodes the roles that the target file does not state. It changes
/// nothing in the cluster, except that pods get their agents.
///
/// # Errors
/// If a database node turns out to be a supporting one, or the pods cannot be reached.
pub async fn survey(target: &mut TargetSpec) -> Result<(), String> {
    if target.has_pods() {
        pods::connect(target).await.map_err(|error| error.to_string())?;
    }
    let (inquiry, cluster) = (Inquiry::new(target).await, drivers::cluster(target));
    let responses = join_all(cluster.nodes.iter().map(|node| inquiry.ask(&cluster, node))).await;
    let health = cluster.nodes.iter().zip(&responses);
    let health =
        health.filter_map(|(node, it)| Some((node.name.clone(), of_response(it.as_ref()?))));
    let health = Health(health.collect());
    let mut nodes = target.nodes.all().to_vec();
    nodes.iter_mut().for_each(|node| node.daemons = inquiry.daemons(node));
    let (mut own, mut by_node, mut refusal) = (vec![None; nodes.len()], Vec::new(), None);
    for ((node, own), response) in nodes.iter().zip(&mut own).zip(responses) {
        let mut members = response.unwrap_or(Ok(Vec::new())).unwrap_or_else(|error| {
            refusal.get_or_insert(format!("{}: {error}", node.name));
            Vec::new()
        });
        members.extend(inquiry.managed_members(node).await);
        *own = members.extract_if(.., |member| member.is_self).next();
        if let Some(own) = own.as_mut().filter(|_| health.behind_gaps().contains(&node.name)) {
            (own.roles.data, own.roles.clients) = (false, false);
        }
        if let Some(Member { kind, is_supporting: true, .. }) = own {
            return Err(format!(
                "{} ({}) is a {kind}, not a database node. Add `--discover` to find the nodes from it",
                node.name,
                node.address()
            ));
        }
        let reports = members.into_iter().map(|member| report(inquiry.host(), member, node));
        by_node.push(join_all(reports).await);
    }
    let mut reports: Vec<Reported> = by_node.concat();
    let coordinators = inquiry.coordinators(target.nodes.database());
    for peer in &coordinators {
        let member = managers::coordinator(peer.address);
        let coordinator = report(inquiry.host(), member, &nodes[0]).await;
        // A manager may also watch a server that is not a node.
        if !reports.iter().any(|it| it.is_same(&coordinator)) {
            reports.push(coordinator);
        }
    }
    let coordinators = coordinators.iter().filter_map(|it| it.process);
    let coordinators = Vec::from_iter(coordinators.map(|it| inquiry.host().label(it).to_string()));
    // A sidecar is a part of its pod, and must not stand in for a member that is missing.
    let selected = nodes.iter().zip(own).take(target.nodes.selected().len());
    let mut identities = Vec::from_iter(selected.map(|it| identity(&inquiry, it)));
    if target.has_pods() {
        // With the names of their Services.
        let pods = identities.iter_mut().zip(cluster.containers());
        pods.for_each(|(identity, pod)| identity.hosts.extend(pod.hosts));
    }
    let mut missing = matching::missing(&identities, &reports);
    if target.is_remote() && !missing.is_empty() {
        add_interfaces(target, &mut identities).await;
        missing = matching::missing(&identities, &reports);
    }
    let reported = nodes.iter().zip(&identities);
    let reported = reported.filter_map(|(node, it)| {
        Some((node.name.clone(), matching::roles(it, &identities, &reports)?))
    });
    let reported = reported.collect();
    let missing = missing.into_iter().map(|it| missing_member(target, it)).collect();
    let mut clusters = matching::clusters(&identities, &by_node);
    let mut open_links = through_proxies(&inquiry, &nodes, &identities, &health);
    // Front ends know only their storage nodes.
    if clusters.len() == 1
        || !open_links.is_empty()
        || !target.nodes.topology().storage().is_empty()
    {
        clusters.clear();
    }
    let names = |group: &Vec<usize>| group.iter().map(|index| nodes[*index].name.clone()).collect();
    let clusters = clusters.iter().map(names).collect();
    for (node, reports) in nodes.iter().zip(&by_node) {
        for report in reports.iter().filter(|it| it.member.uses_unix_socket) {
            let others = || nodes.iter().zip(&identities).filter(|it| it.0.name != node.name);
            // Containers that share the socket's directory are not known by an address.
            let primary = || others().find(|it| health.primaries() == [it.0.name.as_str()]);
            let other = others()
                .find(|it| it.1.includes(report))
                .or_else(|| report.member.port.and(primary()));
            open_links.extend(other.map(|(other, _)| over_unix_socket(&node.name, &other.name)));
        }
    }
    target.nodes = nodes.into_iter().collect();
    target.nodes.add_reported_roles(&reported);
    let (mut neighbours, mut bypasses) = (Vec::new(), Vec::new());
    if let Some(connections) = Connections::read(target).await {
        (neighbours, bypasses) =
            (connections.neighbours(), connections.bypasses(&target.applications));
        neighbours.retain(|it| !coordinators.contains(&it.name));
        open_links.extend(connections.open_links());
    }
    let (product, open_links) = (product(target, &identities), Vec::from_iter(open_links));
    let primaries = match refusal.as_deref().is_some_and(drivers::hints::names_a_grant) {
        true => primaries(target, &AddressBook::default()).await,
        false => Vec::new(),
    };
    target.survey = Survey {
        primaries,
        managers: managers::names(target, &health),
        dependencies: container::dependencies(&target.nodes),
        unfenced_manager: managers::unfenced(target).await,
        missing,
        refusal,
        clusters,
        product,
        health,
        neighbours,
        bypasses,
        open_links,
        ..Survey::default()
    };
    accept_clients(target);
    Ok(())
}

/// If the cluster explains its failovers, the programs that connect several nodes are its applications. A server or a
/// coordinator that is no node is no neighbour, and stays a bypass.
fn accept_clients(TargetSpec { survey, applications, .. }: &mut TargetSpec) {
    if survey.explains_failovers() {
        let is_client = |name: &mut String| survey.neighbours.iter().any(|it| it.name == *name);
        applications.extend(survey.bypasses.extract_if(.., is_client));
    }
}

/// `None` for a driver that works with any store.
fn product(target: &TargetSpec, identities: &[Identity]) -> Option<String> {
    let variant = identities.iter().find_map(|it| it.own.as_ref()?.status.variant);
    let driver = target.driver.as_deref().filter(|it| !["http", "grpc", "external"].contains(it));
    variant.or(driver).map(Into::into)
}

/// The links of the database nodes that are proxies: a partition of those misses the servers. With supporting
/// nodes, they may be front ends by design.
fn through_proxies(
    inquiry: &Inquiry,
    nodes: &[NodeSpec],
    identities: &[Identity],
    health: &Health,
) -> BTreeSet<OpenLink> {
    let mut links = BTreeSet::new();
    if health.is_empty() || nodes.iter().any(|node| node.role != NodeRole::Database) {
        return links;
    }
    for (node, identity) in nodes.iter().zip(identities) {
        let status = identity.own.as_ref().map(|it| it.status.clone()).unwrap_or_default();
        let Some(Proxy { program, fix, .. }) = Proxy::at(inquiry.host(), node, &status) else {
            continue;
        };
        let cause = format!(
            "{} ({}) is `{program}`, which only passes requests on",
            node.name,
            node.address()
        );
        let others = nodes.iter().filter(|other| other.name != node.name);
        links.extend(others.map(|other| open_link(&node.name, &other.name, cause.clone(), &fix)));
    }
    links
}

/// A member as `reporter` named it.
pub(super) async fn report(host: &Host, member: Member, reporter: &NodeSpec) -> Reported {
    let addresses = addresses(&member, reporter).await;
    let is_here = addresses.iter().any(|ip| netns::is_own(*ip));
    let listener = addresses.iter().find_map(|ip| host.bound_to(*ip, member.port?));
    Reported { member, addresses, is_here, listener }
}

pub(super) fn identity(inquiry: &Inquiry, (node, own): (&NodeSpec, Option<Member>)) -> Identity {
    let mut identity =
        Identity { is_supporting: node.role != NodeRole::Database, own, ..Identity::default() };
    match &node.site {
        Site::Local { .. } => {
            let (host, alone) = (inquiry.host(), std::slice::from_ref(node));
            let servers = processes::find(alone, &host.sockets, &host.parents);
            let ports = servers.iter().flatten().flat_map(|it| host.ports_of(&it.processes));
            identity.host_ports = ports.chain(node.port).collect();
            identity.processes.extend(servers.iter().flatten().flat_map(|it| &it.processes));
            return identity;
        }
        Site::Docker { container: name, .. } => identity.hosts.push(name.clone()),
        Site::Pod(pod) => identity.hosts.push(pod.name.clone()),
        Site::Ssh(ssh) => identity.hosts.push(ssh.host.clone()),
        Site::Sandbox(_) | Site::Namespace { .. } | Site::ApiServer(_) => {}
    }
    let of_namespace = node.site.namespace_process().into_iter().flat_map(netns::addresses);
    identity.addresses = of_namespace.chain([node.ip.into()]).collect();
    if let Some(service) = node.service.as_ref().filter(|_| node.site.is_containerized()) {
        identity.hosts.extend(service.aliases.iter().cloned().chain([service.name.to_string()]));
        identity.host_ports.extend(service.published.iter().map(|(port, _)| *port));
    }
    identity
}

/// Hosts often replicate over another network than that of their clients.
async fn add_interfaces(target: &TargetSpec, identities: &mut [Identity]) {
    for (identity, machine) in identities.iter_mut().zip(open_machines(target).await) {
        if let Ok(machine) = machine {
            identity.addresses.extend(interfaces::of_machine(&*machine).await);
        }
    }
}

/// Whether `--attach` can use this address together with the target's nodes.
pub(super) fn is_accessible(target: &TargetSpec, ip: IpAddr) -> bool {
    match target.nodes.all().first().map(|node| &node.site) {
        Some(Site::Local { .. }) => netns::is_own(ip),
        Some(Site::Namespace { .. }) => netns::is_in_namespace(ip),
        _ => false,
    }
}

/// Whether the address of a local cluster's member is on this host, where nothing listens on any of its ports.
pub(super) fn is_down(target: &TargetSpec, reported: &Reported) -> bool {
    let listening = netns::own_listening_ports();
    let is_located = target.is_local() && reported.is_here && reported.member.port.is_some();
    is_located && !reported.ports().any(|port| listening.contains(&port))
}

fn missing_member(target: &TargetSpec, reported: &Reported) -> MissingMember {
    let Reported { member, addresses, .. } = reported;
    let reach = match addresses.iter().any(|ip| is_accessible(target, *ip)) {
        true if is_down(target, reported) => Reach::Down,
        true if member.is_shared => Reach::Shared,
        true => Reach::Discoverable,
        false if is_unlocated(member) => Reach::Unlocated,
        false => Reach::Elsewhere,
    };
    let (kind, votes) = (member.kind.clone(), member.roles.votes || member.is_electable);
    MissingMember { kind, address: advertised(member), votes, reach }
}
