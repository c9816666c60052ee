//! `--discover`: proposes a selector for the database pods around a selection, and the operator of those pods.
//!
//! It leaves out known proxies such as PgBouncer, pods that declare only other ports, Jobs, and Deployments
//! without a PersistentVolumeClaim, unless that would leave no pod.
//!
//! The operator is the pods whose service account may update the custom resource that owns the database pods.

use std::collections::BTreeSet;

use splitbrain_containers::kube::objects::Pod;
use splitbrain_containers::kube::operators::CustomResource;
use splitbrain_containers::kube::{self, Kubectl};
use splitbrain_spec::PodSelection;

use super::Rejection;
use super::discover::{Discovery, Group, is_selected};
use super::selector::{Pods, Selector};
use crate::cluster::naming::holds_no_data;

/// Parts of the keys of labels that change with a rollout.
const VOLATILE: [&str; 3] = ["hash", "revision", "version"];

#[derive(Debug, Clone)]
pub struct Proposal {
    /// The value of `--kube`.
    pub pods: String,
    /// What it leaves out, and how to include that.
    pub notes: Vec<String>,
}

/// A requirement of a label selector.
struct Term<'a> {
    key: &'a String,
    value: &'a String,
    is_equal: bool,
}

pub(super) fn propose(
    selection: &PodSelection,
    found: &Discovery,
    driver_port: Option<u16>,
) -> Result<Proposal, Rejection> {
    let Group { selector, pods: selected, .. } = &found.groups[0];
    let namespace = &selected[0].metadata.namespace;
    let requests = async || -> Result<Proposal, Rejection> {
        let kubectl = Kubectl::open(&found.cluster).await?;
        let all: Vec<Pod> = kubectl.list(namespace, "pods", None).await?;
        let (pods, database) = narrow(selector, selected, &all)?;
        let supporting = &found.groups[1..];
        let is_node =
            |pod: &Pod| pod.is_among(&database) || supporting.iter().any(|it| it.has_any(&[pod]));
        let left_out = selected.iter().filter(|pod| !is_node(pod));
        let mut notes = Vec::from_iter(arguments(left_out).into_iter().map(|it| {
            format!("{it} does not look like the database. To fault it, add `--supporting {it}`")
        }));
        if selection.operator.is_none()
            && let Some(resource) = CustomResource::of(&kubectl, database[0]).await?
        {
            let managed = Vec::from_iter(selected.iter().chain(database.iter().copied()));
            notes.extend(operator_note(&kubectl, &resource, &managed, supporting).await);
        }
        let port =
            selector.port.filter(|_| selector.port != driver_port).map(|it| format!(":{it}"));
        let place = selector.namespace.as_ref().map(|it| format!("@{it}"));
        let pods = format!("{pods}{}{}", port.unwrap_or_default(), place.unwrap_or_default());
        Ok(Proposal { pods, notes })
    };
    kube::blocking(requests)?
}

/// The database pods among the `selected` ones and their replicas, with their selector. `all` are the pods of the
/// namespace. There is at least one.
pub(super) fn narrow<'a>(
    selector: &Selector,
    selected: &[Pod],
    all: &'a [Pod],
) -> Result<(Pods, Vec<&'a Pod>), Rejection> {
    let is_replica = |pod: &&Pod| selected.iter().any(|it| it.workload() == pod.workload());
    let running = all.iter().filter(|pod| !pod.has_ended());
    let database = likely_database(running.clone().filter(is_replica).collect(), selector.port);
    let others = Vec::from_iter(running.filter(|pod| !pod.is_among(&database)));
    let is_exact = |pods: &Pods| {
        database.iter().all(|it| is_selected(pods, it))
            && !others.iter().any(|it| is_selected(pods, it))
    };
    let is_unchanged =
        selected.len() == database.len() && selected.iter().all(|it| it.is_among(&database));
    let pods = match is_unchanged {
        true => Some(selector.pods.clone()),
        false => database.first().map(|it| workload_of(it)).filter(is_exact),
    };
    let pods = pods.or_else(|| labels(&database, others).map(Pods::Labelled));
    let names = Vec::from_iter(database.iter().map(|it| it.metadata.name.as_str())).join(", ");
    let message = format!("no label selects exactly the database pods ({names})");
    let pods =
        pods.ok_or_else(|| Rejection::new(message, "label them, and pass that to `--kube`"))?;
    Ok((pods, database))
}

/// Applies each criterion that some pod meets.
fn likely_database(mut pods: Vec<&Pod>, port: Option<u16>) -> Vec<&Pod> {
    for meets in [is_no_proxy, may_serve, is_stateful] {
        if pods.iter().any(|it| meets(it, port)) {
            pods.retain(|it| meets(it, port));
        }
    }
    pods
}

fn is_no_proxy(pod: &Pod, port: Option<u16>) -> bool {
    let serving = pod.containers().find(|it| it.tcp_ports().any(|own| Some(own) == port));
    let container = serving.or(pod.spec.containers.first());
    !container.is_some_and(|it| holds_no_data(&it.name, &it.image, &it.command_line()))
}

/// A pod need not declare its ports.
fn may_serve(pod: &Pod, port: Option<u16>) -> bool {
    let declared = Vec::from_iter(pod.containers().flat_map(|it| it.tcp_ports()));
    declared.is_empty() || port.is_some_and(|it| declared.contains(&it))
}

fn is_stateful(pod: &Pod, _: Option<u16>) -> bool {
    match pod.controller().map(|it| it.kind.as_str()) {
        Some("Job") => false,
        Some("ReplicaSet") | None => {
            pod.spec.volumes.iter().any(|it| it.persistent_volume_claim.is_some())
        }
        Some(_) => true,
    }
}

/// A label selector that matches the `wanted` pods, and none of the `others`. It begins with the label that names
/// their workload, if they have one, so that it will not match another cluster.
fn labels<'a>(wanted: &[&'a Pod], mut others: Vec<&'a Pod>) -> Option<String> {
    let (first, mut chosen) = (*wanted.first()?, Vec::new());
    while chosen.is_empty() || !others.is_empty() {
        let is_first = chosen.is_empty();
        let mut candidates = Vec::new();
        for pod in others.iter().filter(|_| !is_first) {
            candidates.extend(Term::all(pod, false));
        }
        candidates.extend(Term::all(first, true));
        candidates.retain(|term| wanted.iter().all(|pod| term.matches(pod)));
        let excluded = |term: &Term| others.iter().filter(|pod| !term.matches(pod)).count();
        let rank = |term: &Term| (is_first && term.value == first.workload(), excluded(term));
        let best =
            candidates.into_iter().filter(|it| is_first || excluded(it) > 0).max_by_key(rank)?;
        others.retain(|pod| best.matches(pod));
        chosen.push(format!(
            "{}{}{}",
            best.key,
            if best.is_equal { "=" } else { "!=" },
            best.value
        ));
    }
    Some(chosen.join(","))
}

impl<'a> Term<'a> {
    fn all(pod: &'a Pod, is_equal: bool) -> Vec<Term<'a>> {
        let labels = pod.metadata.labels.iter();
        let stable = labels.filter(|(key, _)| !VOLATILE.iter().any(|part| key.contains(*part)));
        stable.map(|(key, value)| Term { key, value, is_equal }).collect()
    }

    fn matches(&self, pod: &Pod) -> bool {
        (pod.metadata.labels.get(self.key) == Some(self.value)) == self.is_equal
    }
}

/// `None` if the operator is among the `supporting` pods.
async fn operator_note(
    kubectl: &Kubectl,
    resource: &CustomResource,
    managed: &[&Pod],
    supporting: &[Group],
) -> Option<String> {
    let unknown = |why: String| {
        format!("the operator of {resource} was not found: {why}. Name its pods with `--operator`")
    };
    let operators = match resource.operators(kubectl, managed).await {
        Ok(pods) if !pods.is_empty() => pods,
        Ok(_) => return Some(unknown("no other pod has a role for that kind".into())),
        Err(error) => return Some(unknown(error.to_string())),
    };
    if supporting.iter().any(|group| group.has_any(&Vec::from_iter(&operators))) {
        return None;
    }
    let flags = arguments(operators.iter()).into_iter().map(|it| format!("`--operator {it}`"));
    Some(format!(
        "the operator of {resource} is faulted only with {}. It may serve other databases too",
        Vec::from_iter(flags).join(" or ")
    ))
}

/// The selectors of the workloads of these pods.
fn arguments<'a>(pods: impl Iterator<Item = &'a Pod>) -> BTreeSet<String> {
    pods.map(|pod| format!("{}@{}", workload_of(pod), pod.metadata.namespace)).collect()
}

/// The pod alone if no selector has the kind of its controller.
fn workload_of(pod: &Pod) -> Pods {
    match pod.workload_kind() {
        Some(kind) => Pods::OfWorkload { kind, name: pod.workload().into() },
        None => Pods::Named(pod.metadata.name.clone()),
    }
}
