//! The permissions that splitbrain needs in a cluster, and which of them the user lacks.

use serde::Deserialize;
use serde_json::{Deserializer, Value, json};

use super::{KubeError, Kubectl};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Permission<'a> {
    verb: &'static str,
    /// Empty for the core API.
    group: &'static str,
    /// With its subresource, if any.
    resource: &'static str,
    /// `None`: every object.
    name: Option<&'a str>,
}

const fn core(verb: &'static str, resource: &'static str) -> Permission<'static> {
    Permission { verb, group: "", resource, name: None }
}

const fn get<'a>(
    group: &'static str,
    resource: &'static str,
    name: Option<&'a str>,
) -> Permission<'a> {
    Permission { verb: "get", group, resource, name }
}

pub const ADD_AGENT: Permission<'static> = core("update", "pods/ephemeralcontainers");

/// Planning reads the workloads of the pods.
pub const WORKLOADS: [Permission<'static>; 4] = [
    get("apps", "statefulsets", None),
    get("apps", "deployments", None),
    get("apps", "daemonsets", None),
    get("apps", "replicasets", None),
];

/// Planning reads the addresses of the API server in the namespace `default`.
pub const API_SERVER: [Permission<'static>; 2] = [
    get("", "services", Some("kubernetes")),
    get("discovery.k8s.io", "endpointslices", Some("kubernetes")),
];

/// Those of a run in a namespace with pods. `secrets` are those that it reads there.
pub fn of_run(deletes_pods: bool, secrets: &[String]) -> Vec<Permission<'_>> {
    let mut all = vec![
        core("get", "pods"),
        core("list", "pods"),
        core("watch", "pods"),
        core("get", "pods/log"),
        core("create", "pods/exec"),
        ADD_AGENT,
        core("list", "services"),
        core("list", "events"),
    ];
    all.extend(deletes_pods.then_some(core("delete", "pods")));
    all.extend(secrets.iter().map(|name| get("", "secrets", Some(name.as_str()))));
    all
}

/// Asks as `kubectl auth can-i` does, but in one call.
pub async fn denied<'a>(
    kubectl: &Kubectl,
    namespace: &str,
    wanted: &[Permission<'a>],
) -> Result<Vec<Permission<'a>>, KubeError> {
    #[derive(Deserialize)]
    struct Review {
        status: Decision,
    }
    #[derive(Deserialize)]
    struct Decision {
        allowed: bool,
    }
    let items = Value::from_iter(wanted.iter().map(|it| it.review(namespace)));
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

/// `None` if none is denied.
pub fn describe(namespace: &str, denied: &[Permission<'_>]) -> Option<String> {
    let text = |it: &Permission<'_>| match it.name {
        Some(name) => format!("{} {} ({name})", it.verb, it.resource),
        None => format!("{} {}", it.verb, it.resource),
    };
    let list = Vec::from_iter(denied.iter().map(text)).join(", ");
    (!denied.is_empty())
        .then(|| format!("missing permissions in the namespace {namespace}: {list}"))
}

impl Permission<'_> {
    fn review(&self, namespace: &str) -> Value {
        let (resource, subresource) = self.resource.split_once('/').unwrap_or((self.resource, ""));
        let attributes = json!({
            "namespace": namespace,
            "verb": self.verb,
            "group": self.group,
            "resource": resource,
            "subresource": subresource,
            "name": self.name,
        });
        json!({
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": { "resourceAttributes": attributes },
        })
    }
}
