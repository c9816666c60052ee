//! `user` and `password` from a Kubernetes Secret. A plan stores where the Secret is, and never its values.

use std::sync::{Mutex, PoisonError};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::spec::PodSite;
use crate::support::kube::objects::Secret;
use crate::support::kube::{self, Cluster, Kubectl};

/// A run creates many drivers, which must not each wait for the API server.
static VALUES: Mutex<Vec<(Location, String)>> = Mutex::new(Vec::new());

/// As a target file has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reference {
    secret: String,
    key: String,
}

/// As a plan has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Location {
    secret: Reference,
    namespace: String,
    cluster: Cluster,
}

/// The fields of a driver's section that refer to a Secret.
pub(crate) fn references(section: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    let fields = section.as_object_mut().into_iter().flatten();
    fields.filter(|(name, value)| {
        ["user", "password"].contains(&name.as_str()) && value.get("secret").is_some()
    })
}

/// Completes the references with the cluster and the namespace of a pod.
pub(crate) fn locate(section: &mut Value, pod: &PodSite) {
    for (_, value) in references(section) {
        if let Ok(secret) = Reference::deserialize(&*value) {
            let (namespace, cluster) = (pod.namespace.clone(), pod.cluster.clone());
            *value = json!(Location { secret, namespace, cluster });
        }
    }
}

/// The section with the values of its [located](locate) Secrets.
pub(super) fn resolve(mut section: Value) -> Result<Value, String> {
    for (field, value) in references(&mut section) {
        let location =
            Location::deserialize(&*value).map_err(|error| format!("`{field}`: {error}"))?;
        let (namespace, name) = (&location.namespace, &location.secret.secret);
        let failed =
            |why| format!("cannot read `{field}` from the Secret {namespace}/{name}: {why}");
        *value = location.read().map_err(failed)?.into();
    }
    Ok(section)
}

impl Location {
    fn read(&self) -> Result<String, String> {
        let mut values = VALUES.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, value)) = values.iter().find(|(location, _)| location == self) {
            return Ok(value.clone());
        }
        let Location { secret: Reference { secret, key }, namespace, cluster } = self;
        let get =
            async || Kubectl::open(cluster).await?.get::<Secret>(namespace, "secret", secret).await;
        let found = kube::blocking(get).flatten().map_err(|error| error.to_string())?;
        let value =
            decode(&found.ok_or("it does not exist. `kubectl get secrets` lists them")?, key)?;
        values.push((self.clone(), value.clone()));
        Ok(value)
    }
}

fn decode(secret: &Secret, key: &str) -> Result<String, String> {
    let keys = || Vec::from_iter(secret.data.keys().map(String::as_str)).join(", ");
    let encoded = secret
        .data
        .get(key)
        .ok_or_else(|| format!("it has no key `{key}`. Its keys: {}", keys()))?;
    let text = STANDARD.decode(encoded).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    let text = text.ok_or_else(|| format!("the value of `{key}` is not UTF-8"))?;
    // As for `{ file: PATH }`.
    Ok(text.trim_end_matches(['\r', '\n']).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_decoded_and_errors_name_only_keys() {
        let secret =
            Secret::deserialize(json!({ "data": { "a": "aHVzaAo=", "b": "/w==" } })).unwrap();
        assert_eq!(decode(&secret, "a").unwrap(), "hush");
        assert_eq!(decode(&secret, "b").unwrap_err(), "the value of `b` is not UTF-8");
        assert_eq!(decode(&secret, "c").unwrap_err(), "it has no key `c`. Its keys: a, b");
    }
}
