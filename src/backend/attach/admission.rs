//! Checks that a Kubernetes cluster admits a run: the state of the pods, the user's permissions, and policies
//! such as Pod Security. Changes nothing.

use std::collections::BTreeSet;

use futures::future::join_all;
use serde::Deserialize;
use serde_json::{Deserializer, Value, json};

use super::pods::agent_container;
use crate::backend::doctor::{Check, Status};
use crate::faults::FaultSpec;
use crate::spec::{ApiServerSite, NodeSpec, Nodes, PodSite, RunSpec, TargetSpec};
use crate::support::kube::objects::{Phase, Pod};
use crate::support::kube::{KubeError, Kubectl};

/// A verb and a resource.
type Permission = (&'static str, &'static str);

const REQUIRED: [Permission; 8] = [
    ("get", "pods"),
    ("list", "pods"),
    ("watch", "pods"),
    ("get", "pods/log"),
    ("create", "pods/exec"),
    ADD_AGENT,
    ("list", "services"),
    ("list", "events"),
];
const ADD_AGENT: Permission = ("update", "pods/ephemeralcontainers");
const DELETE: Permission = ("delete", "pods");

const WAIT: &str = "Wait until `kubectl get pods` shows all pods as running";

/// Fails with every reason why the plan cannot run on its pods.
pub(crate) async fn check(plan: &RunSpec) -> Result<(), String> {
    let checks = examine(&plan.target, &Vec::from_iter(plan.workload.faults())).await;
    let failed = checks.iter().filter(|check| check.status == Status::Fail);
    let line = |check: &Check| {
        format!("\n  {}. {}", check.found, check.mend.as_deref().unwrap_or_default())
    };
    match String::from_iter(failed.map(line)) {
        lines if lines.is_empty() => Ok(()),
        lines => Err(format!("cannot test these pods:{lines}")),
    }
}

/// Empty unless the target has pods.
pub(super) async fn examine(target: &TargetSpec, faults: &[&FaultSpec]) -> Vec<Check> {
    let Some(api_server) = target.kubernetes() else { return Vec::new() };
    of_cluster(target, api_server, faults).await.unwrap_or_else(|error| {
        let fix = "Check that `kubectl get pods` works in this context";
        vec![Check::not(Status::Fail, "context", error.to_string(), fix)]
    })
}

async fn of_cluster(
    target: &TargetSpec,
    api_server: &ApiServerSite,
    faults: &[&FaultSpec],
) -> Result<Vec<Check>, KubeError> {
    let kubectl = &Kubectl::open(&api_server.cluster).await?;
    let mut checks = vec![Check::ok("context", api_server.cluster.to_string())];
    for workload in &api_server.incomplete {
        checks.push(Check::not(
            Status::Fail,
            "replicas",
            format!("{workload} has fewer pods than replicas"),
            WAIT,
        ));
    }
    let topology = target.nodes.topology();
    let pods = Vec::from_iter(target.nodes.all().iter().filter_map(|node: &NodeSpec| {
        let own = faults.iter().copied().filter(|it| it.may_select(&node.name, &topology));
        Some((node.site.pod()?, Vec::from_iter(own)))
    }));
    for namespace in BTreeSet::from_iter(pods.iter().map(|(site, _)| &site.namespace)) {
        let pods = Vec::from_iter(pods.iter().filter(|(site, _)| site.namespace == *namespace));
        let deletes = pods.iter().any(|(site, _)| site.undeletable.is_none());
        let wanted = Vec::from_iter(REQUIRED.into_iter().chain(deletes.then_some(DELETE)));
        let (denied, current) = tokio::try_join!(
            denied(kubectl, namespace, &wanted),
            kubectl.list::<Pod>(namespace, "pods", None)
        )?;
        checks.push(permissions(namespace, &denied));
        checks.extend(unselected_replicas(&target.nodes, &current));
        let mut workloads = BTreeSet::new();
        let mut samples = Vec::new();
        for (site, faults) in pods {
            let pod = current.iter().find(|pod| pod.metadata.name == site.name);
            checks.push(state(site, pod, faults));
            // The pods of one workload have the same specification, so policies treat them alike.
            samples.extend(pod.filter(|&pod| workloads.insert(pod.workload())).map(|_| *site));
        }
        if !denied.contains(&ADD_AGENT) {
            checks.extend(join_all(samples.into_iter().map(|site| policy(kubectl, site))).await);
        }
    }
    Ok(checks)
}

/// No partition would separate such a replica from the nodes, and no final read would reach it.
fn unselected_replicas(nodes: &Nodes, pods: &[Pod]) -> Option<Check> {
    let is_among = |nodes: &[NodeSpec], Pod { metadata, .. }: &Pod| {
        let mut sites = nodes.iter().filter_map(|node| node.site.pod());
        sites.any(|it| it.name == metadata.name && it.namespace == metadata.namespace)
    };
    let database = pods.iter().filter(|pod| is_among(nodes.database(), pod));
    let workloads = BTreeSet::from_iter(database.map(Pod::workload));
    let replicas = pods.iter().filter(|it| workloads.contains(it.workload()) && !it.is_leaving());
    let others = replicas.filter(|pod| !is_among(nodes.all(), pod));
    let names = Vec::from_iter(others.map(|pod| &*pod.metadata.name)).join(", ");
    let found = format!("the database has replicas that are not selected: {names}");
    let fix = "Select them with `--kube`, or with `--supporting` if they serve no clients";
    (!names.is_empty()).then(|| Check::not(Status::Fail, "replicas", found, fix))
}

/// `faults` are those that may select the pod.
fn state(site: &PodSite, pod: Option<&Pod>, faults: &[&FaultSpec]) -> Check {
    let name = &site.name;
    let fail =
        |why: &str, fix| Check::not(Status::Fail, name, format!("the pod {name} {why}"), fix);
    let Some(pod) = pod else { return fail("no longer exists", WAIT) };
    if pod.metadata.deletion_timestamp.is_some() {
        fail("is terminating", WAIT)
    } else if pod.status.phase != Phase::Running || pod.ipv4().is_none() {
        fail("is not running with an IPv4 address", WAIT)
    } else if let Some(why) = faults.iter().find_map(|fault| site.rejection(fault.kind()?)) {
        // The pod has changed since a replayed run was planned.
        Check::not(Status::Fail, name, why, "Start a new run")
    } else {
        Check::ok(name, format!("running in {}, container {}", site.namespace, site.container))
    }
}

/// Asks as `kubectl auth can-i` does, but in one call.
async fn denied(
    kubectl: &Kubectl,
    namespace: &str,
    wanted: &[Permission],
) -> Result<Vec<Permission>, KubeError> {
    #[derive(Deserialize)]
    struct Review {
        status: Decision,
    }
    #[derive(Deserialize)]
    struct Decision {
        allowed: bool,
    }
    let review = |&(verb, resource): &Permission| {
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let attributes = json!({ "namespace": namespace, "verb": verb, "resource": resource, "subresource": subresource });
        json!({
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": { "resourceAttributes": attributes },
        })
    };
    let items = Value::from_iter(wanted.iter().map(review));
    let input = json!({ "apiVersion": "v1", "kind": "List", "items": items }).to_string();
    let arguments = ["create", "--validate=false", "--output=json", "--filename=-"];
    let output = kubectl.run(namespace, &arguments, input.as_bytes()).await?;
    let mut reviews = Deserializer::from_slice(&output).into_iter::<Review>();
    let mut denied = Vec::new();
    for permission in wanted {
        let review = reviews.next().and_then(Result::ok);
        let review =
            review.ok_or_else(|| KubeError::Output("an access review is missing".into()))?;
        denied.extend((!review.status.allowed).then_some(*permission));
    }
    Ok(denied)
}

fn permissions(namespace: &str, denied: &[Permission]) -> Check {
    const NAME: &str = "permissions";
    if denied.is_empty() {
        return Check::ok(NAME, format!("all are granted in the namespace {namespace}"));
    }
    let denied = Vec::from_iter(denied.iter().map(|(verb, resource)| format!("{verb} {resource}")));
    let found = format!("missing permissions in the namespace {namespace}: {}", denied.join(", "));
    Check::not(Status::Fail, NAME, found, "Grant the Role in docs/kubernetes.md")
}

/// Adds the agents in a dry run.
async fn policy(kubectl: &Kubectl, site: &PodSite) -> Check {
    const NAME: &str = "pod security";
    let PodSite { namespace, name, container, agent_image, .. } = site;
    let try_agent = async |target: Option<&str>| {
        let agent = agent_container("splitbrain-dry-run", agent_image, target);
        kubectl.patch_ephemeral(namespace, name, &agent, true).await
    };
    let (network, tracer) = tokio::join!(try_agent(None), try_agent(Some(container)));
    match network.and(tracer) {
        Ok(()) => Check::ok(NAME, format!("the agent is admitted to {name}")),
        Err(KubeError::Failed(why)) if why.contains("PodSecurity") => {
            let rule = why.split_once("forbidden: ").map_or(&*why, |(_, rule)| rule);
            let found =
                format!("Pod Security in the namespace {namespace} rejects the agent: it {rule}");
            let fix =
                "Use a test namespace with the label pod-security.kubernetes.io/enforce=privileged";
            Check::not(Status::Fail, NAME, found, fix)
        }
        Err(error) => {
            let fix = "The cluster must admit ephemeral containers that run as root with NET_ADMIN and SYS_PTRACE";
            Check::not(Status::Fail, NAME, format!("cannot add the agent to {name}: {error}"), fix)
        }
    }
}
