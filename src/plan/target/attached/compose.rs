//! The containers of a Compose project, found by their labels. [`select`] decides which are nodes.

mod select;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::plan::registry::Registry;
use crate::spec::{RunSpec, Site, TargetSource};
use crate::support::engine::{self, Engine, Listed};
use crate::support::netns;
use select::{Container, Running};

// Docker Compose and podman-compose both set these labels.
const PROJECT: &str = "com.docker.compose.project";
const SERVICE: &str = "com.docker.compose.service";
/// `True` on the containers of `docker compose run`.
const ONE_OFF: &str = "com.docker.compose.oneoff";

#[derive(Debug, PartialEq, Eq)]
pub struct Rejection {
    pub message: String,
    pub advice: String,
}

impl Rejection {
    fn new(message: impl Into<String>, advice: impl Into<String>) -> Rejection {
        Rejection { message: message.into(), advice: advice.into() }
    }
}

/// The name and client port of each node's container. `selection` is `PROJECT` or
/// `PROJECT/SERVICE[:PORT],...`, and `port` is the driver's default.
pub fn nodes(
    selection: &str,
    socket: Option<&Path>,
    port: Option<u16>,
    registry: &Registry,
) -> Result<Vec<(String, u16)>, Vec<Rejection>> {
    let (project, services) = split(selection);
    let listed = list(project, socket).map_err(|error| vec![error])?;
    let container = |listed: Listed| {
        let name = listed.name();
        Ok(Container {
            name: name.into(),
            service: listed.label(SERVICE).unwrap_or(name).into(),
            state: (registry.find_container)(socket, name).map(|(process, _)| running(process)),
            has_joined: query(socket, async |engine| engine.joins_network(name).await)?,
            image: listed.image.clone(),
            command: listed.command.clone(),
        })
    };
    let containers: Result<Vec<Container>, Rejection> = listed.into_iter().map(container).collect();
    let containers = containers.map_err(|error| vec![error])?;
    select::nodes(project, services, port, containers)
}

/// The containers of the plan's Compose project that are not nodes. Empty without `--compose`.
pub fn ignored_containers(plan: &RunSpec) -> Vec<String> {
    let TargetSource::Compose(selection) = &plan.request.target.source else {
        return Vec::new();
    };
    let (mut nodes, mut engine) = (BTreeSet::new(), None);
    for node in plan.target.nodes.all() {
        if let Site::Docker { container, socket, .. } = &node.site {
            nodes.insert(&**container);
            engine = socket.as_deref();
        }
    }
    let listed = list(split(selection).0, engine).unwrap_or_default();
    let names: BTreeSet<&str> = listed.iter().map(Listed::name).collect();
    names.difference(&nodes).map(ToString::to_string).collect()
}

fn split(selection: &str) -> (&str, Option<&str>) {
    selection.split_once('/').map_or((selection, None), |(project, rest)| (project, Some(rest)))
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
    let failed = |why: String| Rejection::new(why, "check that `docker ps` works for this user");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| failed(format!("cannot start a runtime: {error}")))?;
    let response = runtime.block_on(async {
        let engine = Engine::new(&socket)?;
        request(&engine).await
    });
    response.map_err(failed)
}

/// The project's containers, running or not.
fn list(project: &str, socket: Option<&Path>) -> Result<Vec<Listed>, Rejection> {
    let all = query(socket, async |engine| engine.list(true).await)?;
    let (mut own, others): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|it| it.label(PROJECT) == Some(project));
    own.retain(|it| !it.label(ONE_OFF).is_some_and(|value| value.eq_ignore_ascii_case("true")));
    if !own.is_empty() {
        return Ok(own);
    }
    let projects: BTreeSet<&str> = others.iter().filter_map(|it| it.label(PROJECT)).collect();
    let advice = match projects.is_empty() {
        true => "use `docker compose up -d` to start it".to_string(),
        false => format!(
            "use `docker compose up -d` to start it, or use one of: {}",
            Vec::from_iter(projects).join(", ")
        ),
    };
    let socket = resolved(socket)?;
    let message = format!("the engine at {} has no Compose project `{project}`", socket.display());
    Err(Rejection::new(message, advice))
}

fn running(process: u32) -> Running {
    let arguments = fs::read(format!("/proc/{process}/cmdline")).unwrap_or_default();
    Running {
        ports: netns::listening_ports(process),
        arguments: String::from_utf8_lossy(&arguments).replace('\0', " "),
    }
}
