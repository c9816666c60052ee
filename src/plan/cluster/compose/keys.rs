//! Every key of a Compose service, and what a run does with it.

use super::decoder::Decoder;
use super::tree::{Data, Field, Value};

/// Read by the other files of this directory.
const SUPPORTED: &str = "build command configs container_name depends_on deploy domainname \
    entrypoint env_file environment expose extends extra_hosts group_add healthcheck hostname image init \
    labels links network_mode networks ports post_start profiles read_only restart scale secrets stop_grace_period \
    shm_size stdin_open stop_signal sysctls tmpfs tty ulimits user volumes working_dir";

/// Without an effect on a service that runs in the sandbox.
const IGNORED: &str = "annotations attach cgroup_parent develop isolation logging \
    platform pull_policy pull_refresh_after";

/// The service runs without them, after a warning.
const NOT_APPLIED: &str = "blkio_config cap_add cap_drop cgroup cpu_count cpu_percent cpu_period \
    cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset dns dns_opt dns_search \
    ipc label_file mac_address mem_limit mem_reservation mem_swappiness memswap_limit oom_kill_disable \
    oom_score_adj pids_limit pre_stop privileged security_opt storage_opt userns_mode";

/// The service cannot work without them.
const REJECTED: [(&str, &str); 7] = [
    ("devices device_cgroup_rules gpus", "a node has no devices of the host"),
    ("use_api_socket", "a node cannot use the container engine"),
    ("pid uts", "every node has namespaces of its own"),
    ("external_links", "a node cannot reach containers outside the sandbox"),
    ("volumes_from", "use a named volume in both services"),
    ("pre_start", "use a setup job or the entry point"),
    ("runtime provider models credential_spec", "the sandbox runs only ordinary Linux images"),
];

/// For a service that the sandbox cannot run.
pub const WAY_OUT: &str = "remove it, leave out the service with `--without SERVICE`, or test the \
    running project with `--compose`";

const DEPLOY: &str = "endpoint_mode labels mode placement replicas resources restart_policy rollback_config update_config";

fn has(keys: &str, key: &str) -> bool {
    keys.split_whitespace().any(|known| known == key)
}

/// Whether the Compose specification has this key for a service.
pub fn is_of_a_service(key: &str) -> bool {
    all().any(|known| known == key)
}

fn all() -> impl Iterator<Item = &'static str> {
    let lists = [SUPPORTED, IGNORED, NOT_APPLIED].into_iter().chain(REJECTED.map(|(keys, _)| keys));
    lists.flat_map(str::split_whitespace)
}

/// Rejects or warns about the keys that the run would not honour.
pub fn check(decoder: &Decoder, name: &str, service: &Value) {
    decoder.allow_keys(service, &format!("the service `{name}`"), &all().collect::<Vec<_>>());
    let not_applied = |key: &str| decoder.warnings.add(format!("`{key}` is not applied"), name);
    for Field { key, place, value, .. } in service.fields() {
        let rejected = REJECTED.iter().find(|(keys, _)| has(keys, key));
        if rejected.is_none() && !has(NOT_APPLIED, key) || is_default(decoder, value) {
            continue;
        }
        match rejected {
            Some((_, why)) => {
                decoder.refuse(place, format!("`{key}` is not supported: {why}"), WAY_OUT);
            }
            None => not_applied(key),
        }
    }
    if let Some(deploy) = service.get("deploy") {
        decoder.allow_keys(deploy, "`deploy`", &DEPLOY.split_whitespace().collect::<Vec<_>>());
        if deploy.get("resources").is_some_and(|resources| !is_default(decoder, resources)) {
            not_applied("deploy.resources");
        }
    }
}

/// Whether the value asks for nothing, as in `privileged: false` or `ipc: private`.
fn is_default(decoder: &Decoder, value: &Value) -> bool {
    match &value.data {
        Data::Null => true,
        Data::List(items) => items.is_empty(),
        Data::Map(fields) => fields.iter().all(|field| is_default(decoder, &field.value)),
        Data::Scalar(template) => decoder.expand(template, &value.place).is_none_or(|text| {
            ["", "0", "false", "no", "private", "shareable", "runc"]
                .contains(&&*text.to_lowercase())
        }),
    }
}
