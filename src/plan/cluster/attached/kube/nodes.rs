//! Makes a node of each pod, of each of its sidecars, and of the API server. Pure.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use splitbrain_containers::kube::objects::{Container, Pod, Protocol, dns_names, ipv4};
use splitbrain_containers::kube::operators::CustomResource;
use splitbrain_faults::{Network, is_keyword};
use splitbrain_spec::{
    AGENT_IMAGE, API_SERVER, ApiServerSite, NodeRole, NodeSpec, PodSelection, PodSite, Service,
    Site, Undeletable,
};

use super::Rejection;
use super::discover::{Discovery, Group};
use crate::cluster::naming::is_sentinel;
use crate::cluster::storage::{Candidate, Storage};

const DEFAULT_CONTAINER: &str = "kubectl.kubernetes.io/default-container";

pub(super) fn build(
    selection: &PodSelection,
    found: &Discovery,
    find_storage: impl FnOnce(&[Candidate]) -> Storage,
) -> Result<Vec<NodeSpec>, Vec<Rejection>> {
    let (mut nodes, mut candidates, mut errors) = (Vec::<NodeSpec>::new(), Vec::new(), Vec::new());
    let mut all_sidecars = Vec::new();
    for (number, group) in found.groups.iter().enumerate() {
        let role = if number == 0 { NodeRole::Database } else { NodeRole::Supporting };
        let mut pods = Vec::from_iter(&group.pods);
        pods.sort_by_key(|&pod| (pod.workload(), ordinal(pod), &pod.metadata.name));
        for (position, pod) in (1..).zip(pods) {
            let (name, namespace) = (&pod.metadata.name, &pod.metadata.namespace);
            let mut earlier = nodes.iter().filter_map(|node| node.site.pod());
            // Selectors may overlap, and the first decides the role.
            if earlier.any(|it| it.name == *name && it.namespace == *namespace) {
                continue;
            }
            let container =
                admit(pod, &nodes).and_then(|()| container(pod, role, group, selection));
            let Ok(container) = container.map_err(|it| errors.push(it)) else { continue };
            let (command, replica) = (container.command_line(), ordinal(pod).unwrap_or(position));
            let init_containers = pod.spec.init_containers.iter().filter(|it| !pod.restarts(it));
            let service = Service {
                init_containers: init_containers.map(|it| it.name.clone()).collect(),
                ports: container.tcp_ports().collect(),
                aliases: host_names(pod),
                is_sentinel: is_sentinel(&command),
                ..Service::new(pod.workload(), replica)
            };
            let image = container.image.clone();
            candidates.push(Candidate {
                service: service.name.clone(),
                role,
                replicas: 1,
                image,
                command,
            });
            let keeps_name = pod.controller().is_none_or(|it| it.kind == "StatefulSet");
            let site = PodSite {
                cluster: found.cluster.clone(),
                agent_image: selection.agent_image.as_deref().unwrap_or(AGENT_IMAGE).into(),
                namespace: namespace.clone(),
                name: name.clone(),
                container: container.name.clone(),
                selector: group.labels.clone().filter(|_| !keeps_name),
                undeletable: undeletable(pod, container, selection.allow_delete),
                restarts: pod.restarts(container),
                udp_ports: udp_ports(pod, group),
            };
            // A pod without an address prevents a run, but not `heal`.
            let (ip, port) = (pod.ipv4().unwrap_or(Ipv4Addr::UNSPECIFIED), group.selector.port);
            all_sidecars.extend(sidecars(pod, &site, ip, replica));
            nodes.push(NodeSpec {
                name: name.as_str().into(),
                role,
                roles: None,
                beside: Vec::new(),
                daemons: Vec::new(),
                service: Some(service),
                ip,
                port,
                site: Site::Pod(site),
            });
        }
    }
    nodes.extend(all_sidecars);
    nodes.extend(api_server(selection, found).map_err(|it| errors.push(it)));
    if !errors.is_empty() {
        errors.dedup();
        return Err(errors);
    }
    let storage = find_storage(&candidates);
    for service in nodes.iter_mut().flat_map(|node| &mut node.service) {
        service.storage_group = storage.get(&service.name).copied();
    }
    Ok(nodes)
}

/// The other containers that run, or would be restarted. That leaves out finished init containers.
fn sidecars(pod: &Pod, main: &PodSite, ip: Ipv4Addr, replica: u32) -> Vec<NodeSpec> {
    let is_sidecar = |it: &&Container| {
        let is_running = pod.container_status(&it.name).is_some_and(|it| it.is_running());
        it.name != main.container && (is_running || pod.restarts(it))
    };
    let node = |container: &Container| {
        let name = &container.name;
        let service = Service {
            ports: container.tcp_ports().collect(),
            network: Network::Of(main.name.as_str().into()),
            ..Service::new(&format!("{}.{name}", pod.workload()), replica)
        };
        let site = PodSite {
            container: name.clone(),
            undeletable: Some(Undeletable::Sidecar),
            restarts: pod.restarts(container),
            ..main.clone()
        };
        NodeSpec {
            name: format!("{}.{name}", main.name).into(),
            role: NodeRole::Supporting,
            roles: None,
            beside: Vec::new(),
            daemons: Vec::new(),
            service: Some(service),
            ip,
            port: None,
            site: Site::Pod(site),
        }
    };
    pod.containers().filter(is_sidecar).map(node).collect()
}

fn admit(pod: &Pod, earlier: &[NodeSpec]) -> Result<(), Rejection> {
    let name = pod.metadata.name.as_str();
    if let Some(field) = pod.shared_host_namespace() {
        let message =
            format!("the pod {name} has `{field}`, so a fault would affect its whole machine");
        return Err(Rejection::new(message, format!("remove `{field}`, or select other pods")));
    }
    if is_keyword(name) || name == API_SERVER || earlier.iter().any(|node| *node.name == *name) {
        let message = format!(
            "the name of the pod {}/{name} would be ambiguous in faults",
            pod.metadata.namespace
        );
        return Err(Rejection::new(message, "use another name for it, or select other pods"));
    }
    Ok(())
}

/// The container of a database pod is never guessed: a kill of its sidecar would pass without testing anything.
fn container<'a>(
    pod: &'a Pod,
    role: NodeRole,
    group: &Group,
    selection: &PodSelection,
) -> Result<&'a Container, Rejection> {
    let (all, workload) = (&pod.spec.containers, pod.workload());
    let named = |name: &String| all.iter().find(|it| it.name == *name);
    let reject = |message: String| {
        let names = Vec::from_iter(all.iter().map(|it| it.name.as_str())).join(", ");
        Rejection::new(message, format!("use `--container` with one of: {names}"))
    };
    let serves = |it: &&Container| it.tcp_ports().any(|port| Some(port) == group.selector.port);
    if let Some(name) = selection.container.as_ref().filter(|_| role == NodeRole::Database) {
        let chosen =
            named(name).ok_or_else(|| reject(format!("{workload} has no container `{name}`")))?;
        let Some(Container { name: other, .. }) =
            all.iter().find(serves).filter(|_| !serves(&chosen))
        else {
            return Ok(chosen);
        };
        return Err(Rejection::new(
            format!(
                "the client port of {workload} belongs to the container `{other}`, not to `{name}`"
            ),
            format!(
                "remove `--container`, or append the port of `{name}`: `{}:PORT`",
                group.selector.pods
            ),
        ));
    }
    let default = pod.metadata.annotations.get(DEFAULT_CONTAINER).and_then(named).or(all.first());
    (all.iter().find(serves).or(default.filter(|_| all.len() == 1 || role != NodeRole::Database)))
        .ok_or_else(|| {
            reject(format!("{workload} has several containers, and none declares the client port"))
        })
}

/// Of every Service, because a failover may change which of them select the pod.
fn udp_ports(pod: &Pod, group: &Group) -> BTreeSet<u16> {
    let services = group.services.iter().filter(|it| it.has_cluster_ip());
    let ports = services.flat_map(|it| &it.spec.ports).filter(|it| it.protocol == Protocol::Udp);
    ports.filter_map(|it| it.target_in(pod)).collect()
}

/// The number in `etcd-2`.
fn ordinal(pod: &Pod) -> Option<u32> {
    pod.metadata.name.strip_prefix(pod.workload())?.strip_prefix('-')?.parse().ok()
}

/// Its own names. A run adds those of Services, which may lead to another pod after a failover.
fn host_names(pod: &Pod) -> Vec<String> {
    let host = pod.spec.hostname.as_ref().unwrap_or(&pod.metadata.name);
    let subdomain = pod.spec.subdomain.iter();
    let names =
        subdomain.flat_map(|it| dns_names(&format!("{host}.{it}"), &pod.metadata.namespace));
    [host.clone()].into_iter().chain(names).collect()
}

fn undeletable(pod: &Pod, container: &Container, is_allowed: bool) -> Option<Undeletable> {
    let mut claims = pod.spec.volumes.iter().filter(|it| it.persistent_volume_claim.is_some());
    // A static pod belongs to its Node, and keeps running. A Job counts the deletion as a failure.
    if pod.controller().is_none_or(|it| ["Node", "Job"].contains(&it.kind.as_str())) {
        Some(Undeletable::NoController)
    } else if !claims.any(|claim| {
        container.volume_mounts.iter().any(|it| it.name == claim.name && !it.read_only)
    }) {
        Some(Undeletable::NoVolume)
    } else {
        (!is_allowed).then_some(Undeletable::NotAllowed)
    }
}

/// Pods count as the operator if `--operator` names them, or their roles identify them. Those that it manages, such
/// as a pooler, never do.
fn unselected_operator(selection: &PodSelection, found: &Discovery) -> Option<CustomResource> {
    let (database, supporting) = found.groups.split_first()?;
    let (resource, operators) = (database.owner.as_ref()?, Vec::from_iter(&found.operators));
    let named = supporting.last().filter(|_| selection.operator.is_some());
    let identified = supporting.iter().filter(|group| group.has_any(&operators));
    let is_managed =
        |group: &Group| group.owner.as_ref().is_some_and(|it| it.group == resource.group);
    identified.chain(named).all(is_managed).then(|| resource.clone())
}

fn api_server(selection: &PodSelection, found: &Discovery) -> Result<NodeSpec, Rejection> {
    let address = found.api_server.iter().find_map(|it| Some((ipv4(it.ip())?, Some(it.port()))));
    let (ip, port) = address.ok_or_else(|| {
        Rejection::new(
            "the Service default/kubernetes has no IPv4 address",
            "use a cluster with IPv4",
        )
    })?;
    let incomplete = found.groups.iter().filter(|it| it.replicas > Some(it.pods.len()));
    let site = Site::ApiServer(ApiServerSite {
        cluster: found.cluster.clone(),
        endpoints: found.api_server.clone(),
        is_context_named: selection.context.is_some(),
        incomplete: incomplete.map(|it| it.selector.pods.to_string()).collect(),
        unselected_operator: unselected_operator(selection, found),
    });
    Ok(NodeSpec {
        name: API_SERVER.into(),
        role: NodeRole::ApiServer,
        roles: None,
        beside: Vec::new(),
        daemons: Vec::new(),
        service: None,
        ip,
        port,
        site,
    })
}
