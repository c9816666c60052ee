//! The nodes of a running Compose project.
//!
//! - `project` finds its containers, and `container` describes each.
//! - `select` decides which are database nodes, and `nodes` makes a node of every one that is running.

mod container;
mod nodes;
mod project;
mod select;

use std::path::{Path, PathBuf};

use container::Container;
pub use select::DriverPort;
use splitbrain_containers::engine::{self, Engine, Listed};
use splitbrain_spec::{NodeSpec, RunSpec, TargetSource};

use super::Rejection;
use crate::cluster::storage::{Candidate, Storage};
use crate::registry::Registry;

/// Loads with a registry that finds the containers of these nodes even while a fault has stopped them.
pub fn with_nodes<T>(
    nodes: &[NodeSpec],
    registry: &Registry,
    load: impl FnOnce(&Registry) -> T,
) -> T {
    let find_container = &|socket: Option<&Path>, name: &str| {
        let node = nodes.iter().find(|node| node.site.is_container(name));
        let pinned = node.and_then(|node| Some((node.site.namespace_process()?, Some(node.ip))));
        pinned.map_or_else(|| (registry.find_container)(socket, name), Ok)
    };
    load(&Registry { find_container, ..*registry })
}

/// The project's name and its nodes. `selection` is a path, `PROJECT` or `PROJECT/SERVICE[:PORT],...`. `hosts`
/// are those of a connection URL.
pub(crate) fn discover(
    selection: &str,
    socket: Option<&Path>,
    port: DriverPort,
    hosts: &[String],
    registry: &Registry,
    find_storage: impl FnOnce(&[Candidate]) -> Storage,
) -> Result<(String, Vec<NodeSpec>), Vec<Rejection>> {
    let all = query(socket, async |engine| engine.list(true).await).map_err(|it| vec![it])?;
    let (project, services) = split(selection, &all).map_err(|it| vec![it])?;
    let containers = describe(&project, &all, socket, registry).map_err(|it| vec![it])?;
    let selected = match services {
        None => select::nodes_at(&project, hosts, port, &containers)?,
        Some(_) => select::nodes(&project, services, port, &containers)?,
    };
    let mut nodes = nodes::build(&project, &containers, &selected, socket)?;
    let candidate = |node: &NodeSpec| {
        let it = containers.iter().find(|it| node.site.is_container(&it.name))?;
        let (image, command) = (it.image.clone(), it.command.clone());
        Some(Candidate {
            service: it.service.as_str().into(),
            role: node.role,
            replicas: 1,
            image,
            command,
        })
    };
    let storage = find_storage(&Vec::from_iter(nodes.iter().filter_map(candidate)));
    for service in nodes.iter_mut().flat_map(|node| &mut node.service) {
        service.storage_group = storage.get(&service.name).copied();
    }
    Ok((project, nodes))
}

/// The containers of the plan's Compose project that were not running, and therefore are no nodes.
pub fn stopped_containers(plan: &RunSpec) -> Vec<String> {
    let nodes = plan.target.nodes.all();
    let socket = nodes.iter().find_map(|node| node.site.engine_socket());
    let mut names = project_containers(&plan.request.target.source, socket);
    names.retain(|name| !nodes.iter().any(|node| node.site.is_container(name)));
    names.sort();
    names
}

/// The names of all containers of a Compose project, running or not. Empty for another source.
pub fn project_containers(source: &TargetSource, socket: Option<&Path>) -> Vec<String> {
    let TargetSource::Compose { project: selection, .. } = source else { return Vec::new() };
    let all = query(socket, async |engine| engine.list(true).await).unwrap_or_default();
    let Ok((project, _)) = split(selection, &all) else { return Vec::new() };
    project::containers(&project, &all).into_iter().map(|it| it.name().into()).collect()
}

/// The project's name, and the services that the selection lists.
fn split<'a>(selection: &'a str, all: &[Listed]) -> Result<(String, Option<&'a str>), Rejection> {
    if TargetSource::is_compose_path(selection) {
        return Ok((project::started_from(Path::new(selection), all)?, None));
    }
    let split = selection.split_once('/');
    Ok(split.map_or((selection.into(), None), |(project, rest)| (project.into(), Some(rest))))
}

/// The project's containers in the order of their services.
fn describe(
    project: &str,
    all: &[Listed],
    socket: Option<&Path>,
    registry: &Registry,
) -> Result<Vec<Container>, Rejection> {
    let mut containers = Vec::new();
    for listed in project::containers(project, all) {
        let name = listed.name();
        // It may have been removed since it was listed.
        let Some(inspected) = query(socket, async |engine| engine.inspect(name).await)? else {
            continue;
        };
        containers
            .push(Container::new(listed, &inspected, || (registry.find_container)(socket, name)));
    }
    if containers.is_empty() {
        let socket = resolved(socket)?;
        let mut advice = project::how_to_start(all);
        if Path::new(project).exists() {
            advice += &format!(". A path starts with a dot, as in `./{project}`");
        }
        let message =
            format!("the engine at {} has no Compose project `{project}`", socket.display());
        return Err(Rejection::new(message, advice));
    }
    select::sort(&mut containers);
    Ok(containers)
}

fn resolved(socket: Option<&Path>) -> Result<PathBuf, Rejection> {
    let advice = "check which engine `docker context ls` marks as current";
    engine::socket(socket).map_err(|why| Rejection::new(why, advice))
}

fn query<T>(
    socket: Option<&Path>,
    request: impl AsyncFnOnce(&Engine) -> Result<T, String>,
) -> Result<T, Rejection> {
    let socket = resolved(socket)?;
    let response = engine::block_on(async { request(&Engine::new(&socket)?).await });
    response.map_err(|why| Rejection::new(why, "check that `docker ps` works for this user"))
}
