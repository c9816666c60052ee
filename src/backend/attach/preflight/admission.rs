//! Checks that a Kubernetes cluster admits a run: the state of the pods, the user's permissions, and policies
//! such as Pod Security. Changes nothing.

use std::collections::BTreeSet;

use futures::future::join_all;
use splitbrain_containers::kube::objects::{Phase, Pod};
use splitbrain_containers::kube::{KubeError, Kubectl, permissions};
use splitbrain_drivers::kube_secret;
use splitbrain_faults::FaultSpec;
use splitbrain_spec::{ApiServerSite, NodeSpec, Nodes, PodSite, RunSpec, TargetSpec};

use crate::attach::pods::agent_container;
use crate::doctor::{Check, Status};

const WAIT: &str = "Wait until `kubectl get pods` shows all pods as running";

/// Fails with every reason why the plan cannot run on its pods.
pub async fn check(plan: &RunSpec) -> Result<(), String> {
    let checks = examine(&plan.target, &Vec::from_iter(&plan.possible_faults())).await;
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
pub(crate) async fn examine(target: &TargetSpec, faults: &[&FaultSpec]) -> Vec<Check> {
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
    let secrets = kube_secret::names(target.driver_config.clone());
    for namespace in BTreeSet::from_iter(pods.iter().map(|(site, _)| &site.namespace)) {
        let has_secrets = pods[0].0.namespace == *namespace;
        let pods = Vec::from_iter(pods.iter().filter(|(site, _)| site.namespace == *namespace));
        let deletes = pods.iter().any(|(site, _)| site.undeletable.is_none());
        let wanted = permissions::of_run(deletes, if has_secrets { &secrets[..] } else { &[] });
        let (denied, current) = tokio::try_join!(
            permissions::denied(kubectl, namespace, &wanted),
            kubectl.list::<Pod>(namespace, "pods", None)
        )?;
        checks.push(granted(namespace, &denied));
        checks.extend(unselected_replicas(&target.nodes, &current));
        let mut workloads = BTreeSet::new();
        let mut samples = Vec::new();
        for (site, faults) in pods {
            let pod = current.iter().find(|pod| pod.metadata.name == site.name);
            let check = state(site, pod, faults);
            // The containers of a pod share most of its problems.
            if checks.iter().all(|it| it.found != check.found || it.name != check.name) {
                checks.push(check);
            }
            // The pods of one workload have the same specification, so policies treat them alike.
            samples.extend(pod.filter(|&pod| workloads.insert(pod.workload())).map(|_| *site));
        }
        if !denied.contains(&permissions::ADD_AGENT) {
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
    } else if pod.container_status(&site.container).is_some_and(|it| it.has_failed()) {
        // The run could not tell its crash loop from one that a fault has caused.
        let why = format!("has a container that is down: {}", site.container);
        fail(&why, "Wait for its restart, or fix it. `kubectl logs --previous` shows its output")
    } else if let Some(why) = faults.iter().find_map(|fault| site.rejection(fault.kind()?)) {
        // The pod has changed since a replayed run was planned.
        Check::not(Status::Fail, name, why, "Start a new run")
    } else {
        Check::ok(name, format!("running in {}, container {}", site.namespace, site.container))
    }
}

fn granted(namespace: &str, denied: &[permissions::Permission<'_>]) -> Check {
    const NAME: &str = "permissions";
    match permissions::describe(namespace, denied) {
        Some(found) => {
            Check::not(Status::Fail, NAME, found, "Grant the Role in docs/existing-cluster.md")
        }
        None => Check::ok(NAME, format!("all are granted in the namespace {namespace}")),
    }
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
