//! `user`, `password` and the files of `tls` from Kubernetes Secrets. A plan stores where a Secret is, and never
//! its values.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::IntoRawFd;
use std::sync::{Mutex, PoisonError};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use nix::sys::memfd::{MFdFlags, memfd_create};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use splitbrain_containers::kube::objects::Secret;
use splitbrain_containers::kube::{self, Cluster, Kubectl};
use splitbrain_spec::PodSite;

/// The fields of `tls` that name a PEM file.
pub const PEM_FILES: [&str; 3] = ["ca", "cert", "key"];

/// A run creates many drivers, which must not each wait for the API server.
static VALUES: Mutex<Vec<(Location, String)>> = Mutex::new(Vec::new());

/// As a target file has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reference {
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

/// The fields of a driver's section that refer to a Secret, each with its path.
pub fn references(section: &mut Value) -> Vec<(Vec<String>, &mut Value)> {
    let mut found = Vec::new();
    for (name, value) in section.as_object_mut().into_iter().flatten() {
        match name.as_str() {
            "user" | "password" => found.push((vec![name.clone()], value)),
            "tls" => {
                let fields = value.as_object_mut().into_iter().flatten();
                let files = fields.filter(|(field, _)| PEM_FILES.contains(&field.as_str()));
                found.extend(files.map(|(field, it)| (vec![name.clone(), field.clone()], it)));
            }
            _ => {}
        }
    }
    found.retain(|(_, value)| value.get("secret").is_some());
    found
}

fn is_pem(path: &[String]) -> bool {
    path[0] == "tls"
}

/// The Secrets that the section of a target file or of a plan refers to.
pub fn names(mut section: Value) -> Vec<String> {
    let mut names = BTreeSet::new();
    for (_, value) in references(&mut section) {
        let secret = &value["secret"];
        names.extend(secret.as_str().or(secret["secret"].as_str()).map(str::to_string));
    }
    Vec::from_iter(names)
}

/// A section that its driver can validate without the Secrets. It checks certificates when it gets them.
pub fn with_placeholders(mut section: Value) -> Value {
    let mut has_pem = false;
    for (path, value) in references(&mut section) {
        has_pem |= is_pem(&path);
        *value = "secret".into();
    }
    if has_pem && let Some(tls) = section["tls"].as_object_mut() {
        tls.retain(|field, _| field != "name" && !PEM_FILES.contains(&field.as_str()));
        tls.insert("verify".into(), false.into());
    }
    section
}

/// Completes the references with the cluster and the namespace of a pod.
pub fn locate(section: &mut Value, pod: &PodSite) {
    for (_, value) in references(section) {
        if let Ok(secret) = Reference::deserialize(&*value) {
            let (namespace, cluster) = (pod.namespace.clone(), pod.cluster.clone());
            *value = json!(Location { secret, namespace, cluster });
        }
    }
}

/// The section with the values of its [located](locate) Secrets.
pub(super) fn resolve(mut section: Value) -> Result<Value, String> {
    for (path, value) in references(&mut section) {
        let field = path.join(".");
        let location =
            Location::deserialize(&*value).map_err(|error| format!("`{field}`: {error}"))?;
        let (namespace, name) = (&location.namespace, &location.secret.secret);
        let failed =
            |why| format!("cannot read `{field}` from the Secret {namespace}/{name}: {why}");
        *value = location.read(is_pem(&path)).map_err(failed)?.into();
    }
    Ok(section)
}

impl Location {
    /// The value, or the path of a file with it.
    fn read(&self, is_pem: bool) -> Result<String, String> {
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
        let value = if is_pem { pem_file(&value)? } else { value };
        values.push((self.clone(), value.clone()));
        Ok(value)
    }
}

/// A file in memory, so that no private key outlasts this process. External drivers can open it too.
fn pem_file(text: &str) -> Result<String, String> {
    if !text.contains("-----BEGIN ") {
        return Err("the value is not in PEM format".into());
    }
    let write = || -> io::Result<String> {
        let mut file = File::from(memfd_create("pem", MFdFlags::MFD_CLOEXEC)?);
        writeln!(file, "{text}")?;
        Ok(format!("/proc/{}/fd/{}", std::process::id(), file.into_raw_fd()))
    };
    write().map_err(|error| error.to_string())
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

    #[test]
    fn certificates_are_references_too() {
        let secret = |name: &str| json!({ "secret": name, "key": "k" });
        let tls =
            json!({ "ca": secret("ca"), "cert": "a.pem", "key": secret("app"), "name": "db" });
        let section = json!({ "password": { "secret": secret("app") }, "tls": tls });
        assert_eq!(names(section.clone()), ["app", "ca"]);
        let expected = json!({ "password": "secret", "tls": { "verify": false } });
        assert_eq!(with_placeholders(section), expected);
        let of_files = json!({ "tls": { "ca": "ca.pem", "name": "db" } });
        assert_eq!(with_placeholders(of_files.clone()), of_files);
    }

    #[test]
    fn a_pem_file_can_be_read_repeatedly() {
        let path = pem_file("-----BEGIN X").unwrap();
        for _ in 0..2 {
            assert_eq!(std::fs::read_to_string(&path).unwrap(), "-----BEGIN X\n");
        }
        assert!(pem_file("hush").is_err());
    }
}
