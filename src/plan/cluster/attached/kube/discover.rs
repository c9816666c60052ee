//! Reads the selected pods and the addresses of the API server. Changes nothing.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use futures::future::join_all;
use splitbrain_containers::kube::objects::{EndpointSlice, Pod, Service, Workload};
use splitbrain_containers::kube::operators::CustomResource;
use splitbrain_containers::kube::{self, Cluster, KubeError, Kubectl, permissions};
use splitbrain_spec::PodSelection;
use splitbrain_support::names::instead_of;

use super::Rejection;
use super::selector::{self, Pods, Selector};

const GRANT: &str = "check the namespace, or grant the permissions in docs/existing-cluster.md";

pub struct Discovery {
    pub cluster: Cluster,
    /// The database's, the supporting ones, and last that of `--operator`.
    pub groups: Vec<Group>,
    /// The pods that may be the operator of the database's. Empty if they are unknown.
    pub operators: Vec<Pod>,
    pub api_server: Vec<SocketAddr>,
}

/// The pods of one selector.
pub struct Group {
    pub selector: Selector,
    pub pods: Vec<Pod>,
    /// The label selector that found them.
    pub labels: Option<String>,
    /// How many pods the workload should have.
    pub replicas: Option<usize>,
    /// All Services of their namespace.
    pub services: Vec<Service>,
    /// Of its first pod.
    pub owner: Option<CustomResource>,
}

impl Group {
    pub fn has_any(&self, pods: &[&Pod]) -> bool {
        self.pods.iter().any(|it| it.is_among(pods))
    }
}

impl From<KubeError> for Rejection {
    fn from(error: KubeError) -> Rejection {
        let advice = match &error {
            KubeError::Spawn(_) => "add kubectl to PATH",
            KubeError::Failed(why) if why.contains("(Forbidden)") => GRANT,
            KubeError::Failed(why) if why.contains("(BadRequest)") => "check the label selector",
            _ => {
                "check `kubectl config get-contexts`, and that `kubectl get pods` works in that context"
            }
        };
        Rejection::new(error.to_string(), advice)
    }
}

/// `secrets` are those that a run would read.
pub(super) fn discover(
    selection: &PodSelection,
    driver_port: Option<u16>,
    secrets: &[String],
) -> Result<Discovery, Vec<Rejection>> {
    let selectors = selectors(selection, driver_port)?;
    let single = |error: KubeError| vec![Rejection::from(error)];
    let requests = async || {
        let (kubectl, default) =
            Kubectl::of_context(selection.context.as_deref()).await.map_err(single)?;
        let namespace =
            selectors[0].namespace.as_ref().or(selection.namespace.as_ref()).unwrap_or(&default);
        let groups = join_all(selectors.iter().map(|it| group(&kubectl, it, namespace)));
        let (groups, api_server) = tokio::join!(groups, api_server(&kubectl));
        let mut errors = Vec::new();
        let groups: Vec<Group> =
            groups.into_iter().filter_map(|it| it.map_err(|it| errors.push(it)).ok()).collect();
        let api_server = api_server.map_err(|it| errors.push(it.into())).unwrap_or_default();
        errors.dedup();
        if errors.iter().any(|it| it.advice == GRANT) {
            let missing =
                missing_permissions(&kubectl, selection, &selectors, namespace, secrets).await;
            errors.retain(|it| missing.is_empty() || it.advice != GRANT);
            errors.extend(missing);
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        let operators = operators(&kubectl, &groups).await;
        Ok(Discovery { cluster: kubectl.cluster().clone(), groups, operators, api_server })
    };
    kube::blocking(requests).map_err(single)?
}

/// Looks only if there are supporting pods to compare. A run does not require the permissions for it.
async fn operators(kubectl: &Kubectl, groups: &[Group]) -> Vec<Pod> {
    let [Group { pods, owner: Some(resource), .. }, _, ..] = groups else { return Vec::new() };
    resource.operators(kubectl, &Vec::from_iter(pods)).await.unwrap_or_default()
}

/// All that planning and a run would lack, so that the user need not find them one at a time.
async fn missing_permissions(
    kubectl: &Kubectl,
    selection: &PodSelection,
    selectors: &[Selector],
    database_namespace: &str,
    secrets: &[String],
) -> Vec<Rejection> {
    let mut wanted = BTreeMap::new();
    for selector in selectors {
        let namespace = selector.namespace.as_deref().unwrap_or(database_namespace);
        let mut own = match namespace == database_namespace {
            true => permissions::of_run(selection.allow_delete, secrets),
            false => permissions::of_run(false, &[]),
        };
        own.extend(permissions::WORKLOADS);
        wanted.insert(namespace, own);
    }
    wanted.entry("default").or_default().extend(permissions::API_SERVER);
    let mut missing = Vec::new();
    for (namespace, wanted) in wanted {
        // The errors of the requests remain if the review fails.
        let denied = permissions::denied(kubectl, namespace, &wanted).await.unwrap_or_default();
        missing
            .extend(permissions::describe(namespace, &denied).map(|it| Rejection::new(it, GRANT)));
    }
    missing
}

/// Validates the selection. The first selector is the database's, and has a port.
pub(super) fn selectors(
    selection: &PodSelection,
    driver_port: Option<u16>,
) -> Result<Vec<Selector>, Vec<Rejection>> {
    let PodSelection { pods, context, namespace, supporting, operator, agent_image, .. } =
        selection;
    let mut errors =
        Vec::from_iter(namespace.iter().filter_map(|it| selector::name("namespace", it).err()));
    // kubectl takes an empty context, as from an unset variable, for the current one.
    for (flag, value) in [("--context", context), ("--agent-image", agent_image)] {
        if value.as_ref().is_some_and(|it| it.trim().is_empty()) {
            errors.push(Rejection::new(
                format!("`{flag}` is empty"),
                "add a value, or remove the flag",
            ));
        }
    }
    let database = Selector::parse(pods.as_deref().unwrap_or_default()).and_then(|it| {
        let advice = format!("add the client port: `{}:PORT`", it.pods);
        let port = it
            .port
            .or(driver_port)
            .ok_or(Rejection::new("the driver has no default port", advice))?;
        Ok(Selector { port: Some(port), ..it })
    });
    let all = [database]
        .into_iter()
        .chain(supporting.iter().chain(operator).map(|it| Selector::parse(it)));
    let selectors = all.filter_map(|it| it.map_err(|it| errors.push(it)).ok()).collect();
    if errors.is_empty() { Ok(selectors) } else { Err(errors) }
}

async fn group(
    kubectl: &Kubectl,
    selector: &Selector,
    default_namespace: &str,
) -> Result<Group, Rejection> {
    let namespace = selector.namespace.as_deref().unwrap_or(default_namespace);
    let place =
        format!("in the namespace {namespace} of the context {}", kubectl.cluster().context);
    let (labels, replicas) = match &selector.pods {
        Pods::Named(_) => (None, None),
        Pods::Labelled(labels) => (Some(labels.clone()), None),
        Pods::OfWorkload { kind, name } => {
            let Some(Workload { spec, .. }) = kubectl.get(namespace, kind, name).await? else {
                let others: Vec<Workload> =
                    kubectl.list(namespace, kind, None).await.unwrap_or_default();
                let advice = match others.is_empty() {
                    true => "check `--namespace` and `--context`".into(),
                    false => instead_of(name, others.iter().map(|it| it.metadata.name.as_str())),
                };
                return Err(Rejection::new(format!("there is no {kind} `{name}` {place}"), advice));
            };
            (Some(spec.selector.text()), spec.replicas)
        }
    };
    let pods = kubectl.list::<Pod>(namespace, "pods", labels.as_deref());
    let (pods, services) = tokio::join!(pods, kubectl.list(namespace, "services", None));
    let pods = Vec::from_iter(pods?.into_iter().filter(|pod| is_selected(&selector.pods, pod)));
    if pods.is_empty() {
        let advice =
            "check `--namespace` and `--context`. `kubectl get pods --show-labels` lists the pods";
        return Err(Rejection::new(format!("`{}` selects no pod {place}", selector.pods), advice));
    }
    let owner = CustomResource::of(kubectl, &pods[0]).await?;
    Ok(Group { selector: selector.clone(), pods, labels, replicas, services: services?, owner })
}

/// The labels of a workload may also match the pods of others, and those of finished jobs.
pub fn is_selected(pods: &Pods, pod: &Pod) -> bool {
    let matches = match pods {
        Pods::Named(name) => pod.metadata.name == *name,
        Pods::OfWorkload { kind, name } => pod.controller().is_some_and(|owner| match *kind {
            "deployment" => owner.kind == "ReplicaSet" && pod.workload() == name,
            _ => owner.kind.eq_ignore_ascii_case(kind) && owner.name == *name,
        }),
        Pods::Labelled(_) => true,
    };
    matches && !pod.has_ended()
}

async fn api_server(kubectl: &Kubectl) -> Result<Vec<SocketAddr>, KubeError> {
    let (service, slice) = tokio::join!(
        kubectl.get::<Service>("default", "service", "kubernetes"),
        kubectl.get::<EndpointSlice>("default", "endpointslice", "kubernetes"),
    );
    let (service, slice) = (service?.unwrap_or_default(), slice?.unwrap_or_default());
    let mut addresses = Vec::new();
    for ip in service.addresses() {
        addresses.extend(service.spec.ports.iter().map(|it| SocketAddr::new(ip, it.port)));
    }
    for ip in slice.endpoints.iter().flatten().flat_map(|it| &it.addresses) {
        addresses.extend(slice.ports.iter().flatten().map(|it| SocketAddr::new(*ip, it.port)));
    }
    Ok(addresses)
}
