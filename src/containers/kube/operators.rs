//! The custom resource that owns a pod, and the operator of that resource.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::objects::{Metadata, Pod, Workload};
use super::{KubeError, Kubectl};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CustomResource {
    pub group: String,
    pub kind: String,
    pub name: String,
}

impl fmt::Display for CustomResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {}", self.kind, self.name)
    }
}

/// A Role, a ClusterRole, or a binding of either.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Rbac {
    kind: String,
    metadata: Metadata,
    rules: Option<Vec<Rule>>,
    role_ref: Reference,
    subjects: Vec<Reference>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Rule {
    api_groups: Vec<String>,
    resources: Vec<String>,
    verbs: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Reference {
    kind: String,
    name: String,
    namespace: Option<String>,
}

impl CustomResource {
    /// The one that owns the pod, or else its workload.
    pub async fn of(kubectl: &Kubectl, pod: &Pod) -> Result<Option<CustomResource>, KubeError> {
        let direct = CustomResource::among_owners(&pod.metadata);
        let Some(kind) = pod.workload_kind().filter(|_| direct.is_none()) else {
            return Ok(direct);
        };
        let workload: Option<Workload> =
            kubectl.get(&pod.metadata.namespace, kind, pod.workload()).await?;
        Ok(workload.and_then(|it| CustomResource::among_owners(&it.metadata)))
    }

    /// The groups of the built-in workloads have no dot, which a custom one must have.
    fn among_owners(object: &Metadata) -> Option<CustomResource> {
        object.owner_references.iter().find_map(|owner| {
            let (group, _) = owner.api_version.split_once('/').filter(|it| it.0.contains('.'))?;
            let (kind, name) = (owner.kind.clone(), owner.name.clone());
            Some(CustomResource { group: group.into(), kind, name })
        })
    }

    /// The pods that may change resources of its kind: nothing else links a resource to its operator. The
    /// `managed` pods may do so to report their status, and are left out. There is at least one of those.
    pub async fn operators(
        &self,
        kubectl: &Kubectl,
        managed: &[&Pod],
    ) -> Result<Vec<Pod>, KubeError> {
        let namespace = &managed[0].metadata.namespace;
        let kinds = "roles,rolebindings,clusterroles,clusterrolebindings";
        let objects: Vec<Rbac> = kubectl.list(namespace, kinds, None).await?;
        let (accounts, mut writers) = (self.accounts(&objects), Vec::new());
        for namespace in BTreeSet::from_iter(accounts.iter().map(|it| it.0)) {
            let mut pods: Vec<Pod> = kubectl.list(namespace, "pods", None).await?;
            pods.retain(|it| {
                accounts.contains(&(namespace, it.spec.service_account_name.as_str()))
            });
            writers.extend(pods.into_iter().filter(|it| !it.is_leaving() && !it.is_among(managed)));
        }
        Ok(writers)
    }

    /// The namespace and name of each service account with a role that may change it.
    fn accounts<'a>(&self, objects: &'a [Rbac]) -> Vec<(&'a str, &'a str)> {
        let roles = objects.iter().filter(|it| it.rules.iter().flatten().any(|it| self.is_in(it)));
        let mut accounts = Vec::new();
        for role in roles {
            let is_bound = |it: &&Rbac| {
                it.role_ref.kind == role.kind && it.role_ref.name == role.metadata.name
            };
            for binding in objects.iter().filter(is_bound) {
                for account in binding.subjects.iter().filter(|it| it.kind == "ServiceAccount") {
                    let namespace = account.namespace.as_ref();
                    let namespace = namespace.unwrap_or(&binding.metadata.namespace);
                    accounts.push((namespace.as_str(), account.name.as_str()));
                }
            }
        }
        accounts
    }

    /// Whether a rule allows changes to it. One for all groups is an administrator's, and does not count.
    fn is_in(&self, rule: &Rule) -> bool {
        // The plural of a kind may change its last letter.
        let mut stem = self.kind.to_lowercase();
        stem.pop();
        let is_own = |resource: &String| {
            let resource = resource.trim_end_matches("/status");
            resource == "*" || resource.starts_with(&stem) && !resource.contains('/')
        };
        rule.api_groups.contains(&self.group)
            && rule.resources.iter().any(is_own)
            && rule.verbs.iter().any(|it| ["update", "patch", "*"].contains(&it.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn owner(api_version: &str) -> Option<CustomResource> {
        let owners = json!([{ "apiVersion": api_version, "kind": "Registry", "name": "a" }]);
        CustomResource::among_owners(&from_value(json!({ "ownerReferences": owners })).unwrap())
    }

    #[test]
    fn only_a_group_with_a_dot_is_custom() {
        assert_eq!([owner("v1"), owner("apps/v1")], [None, None]);
        assert_eq!(owner("example.test/v1").unwrap().to_string(), "the Registry a");
    }

    #[test]
    fn an_operator_may_change_resources_of_that_group_and_kind() {
        let resource = owner("example.test/v1").unwrap();
        for (group, name, verb, is_operator) in [
            ("example.test", "registries", "patch", true),
            ("example.test", "registries/status", "update", true),
            ("example.test", "*", "*", true),
            ("example.test", "registries", "get", false),
            ("example.test", "registries/finalizers", "update", false),
            ("example.test", "poolers", "update", false),
            ("*", "*", "*", false),
        ] {
            let rules = json!([{ "apiGroups": [group], "resources": [name], "verbs": [verb] }]);
            let subjects = json!([
                { "kind": "ServiceAccount", "name": "a" },
                { "kind": "ServiceAccount", "name": "b", "namespace": "other" },
                { "kind": "User", "name": "c" },
            ]);
            let objects = json!([
                { "kind": "ClusterRole", "metadata": { "name": "r" }, "rules": rules },
                { "kind": "Role", "metadata": { "name": "r" }, "rules": null },
                { "roleRef": { "kind": "Role", "name": "r" }, "subjects": subjects },
                {
                    "metadata": { "namespace": "test" },
                    "roleRef": { "kind": "ClusterRole", "name": "r" },
                    "subjects": subjects,
                },
            ]);
            let objects: Vec<Rbac> = from_value(objects).unwrap();
            let expected = if is_operator { vec![("test", "a"), ("other", "b")] } else { vec![] };
            assert_eq!(resource.accounts(&objects), expected, "{group} {name} {verb}");
        }
    }
}
