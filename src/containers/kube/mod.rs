//! Access to a Kubernetes cluster through `kubectl`, which handles kubeconfigs, credential plugins and proxies.

pub mod objects;
pub mod operators;
pub mod permissions;

use std::process::Stdio;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fmt, io};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

/// The time limit of one call of kubectl.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The clusters that this process has found in the kubeconfig.
static VERIFIED: Mutex<Vec<Kubectl>> = Mutex::new(Vec::new());

/// A context of the kubeconfig, and the URL of its API server when the run was planned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    pub context: String,
    pub server: String,
}

impl fmt::Display for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.context, self.server)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KubeError {
    #[error("cannot run kubectl: {0}")]
    Spawn(String),
    #[error("kubectl did not respond within {} s", TIMEOUT.as_secs())]
    Timeout,
    /// With kubectl's error message.
    #[error("kubectl: {0}")]
    Failed(String),
    #[error("unexpected output of kubectl: {0}")]
    Output(String),
    #[error(
        "the context {planned} now has the API server {server}. Start a new run to test that cluster"
    )]
    ContextChanged { planned: Cluster, server: String },
}

/// Runs kubectl against one cluster, whatever the current context becomes.
#[derive(Debug, Clone)]
pub struct Kubectl {
    cluster: Cluster,
    /// That of the kubeconfig, which `--server` would discard.
    tls_server_name: Option<String>,
}

impl Kubectl {
    /// For a context, or else the current one, with its default namespace. Reads only the kubeconfig.
    pub async fn of_context(context: Option<&str>) -> Result<(Kubectl, String), KubeError> {
        let mut command = kubectl();
        command.args(context.map(|name| format!("--context={name}")));
        command.args(["config", "view", "--minify", "--output=json"]);
        let config: Value = parse(&output(command, b"").await?)?;
        let text = |path| config.pointer(path).and_then(Value::as_str).map(str::to_string);
        let (context, server) = (text("/contexts/0/name").zip(text("/clusters/0/cluster/server")))
            .filter(|(_, server)| !server.is_empty())
            .ok_or_else(|| KubeError::Output("the context has no API server".into()))?;
        let tls_server_name = text("/clusters/0/cluster/tls-server-name");
        let kubectl = Kubectl { cluster: Cluster { context, server }, tls_server_name };
        VERIFIED.lock().unwrap_or_else(PoisonError::into_inner).push(kubectl.clone());
        let namespace = text("/contexts/0/context/namespace").unwrap_or_else(|| "default".into());
        Ok((kubectl, namespace))
    }

    /// For the cluster of a plan. The kubeconfig must agree, so that a stored plan cannot send the user's
    /// credentials to another server.
    pub async fn open(cluster: &Cluster) -> Result<Kubectl, KubeError> {
        let known = VERIFIED.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(kubectl) = known.into_iter().find(|it| it.cluster == *cluster) {
            return Ok(kubectl);
        }
        let (kubectl, _) = Kubectl::of_context(Some(&cluster.context)).await?;
        if kubectl.cluster != *cluster {
            return Err(KubeError::ContextChanged {
                planned: cluster.clone(),
                server: kubectl.cluster.server,
            });
        }
        Ok(kubectl)
    }

    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// A command without a verb. Its process is killed when it is dropped.
    pub fn command(&self, namespace: &str) -> Command {
        let Cluster { context, server } = &self.cluster;
        let mut command = kubectl();
        command.args([
            format!("--context={context}"),
            format!("--server={server}"),
            format!("--namespace={namespace}"),
        ]);
        command.args(self.tls_server_name.iter().map(|name| format!("--tls-server-name={name}")));
        command
    }

    /// Returns the standard output.
    pub async fn run(
        &self,
        namespace: &str,
        arguments: &[&str],
        input: &[u8],
    ) -> Result<Vec<u8>, KubeError> {
        let mut command = self.command(namespace);
        command.args(arguments);
        output(command, input).await
    }

    /// `None` if the object does not exist.
    pub async fn get<T: DeserializeOwned>(
        &self,
        namespace: &str,
        kind: &str,
        name: &str,
    ) -> Result<Option<T>, KubeError> {
        let arguments = ["get", "--output=json", "--ignore-not-found", "--", kind, name];
        let output = self.run(namespace, &arguments, b"").await?;
        (!output.trim_ascii().is_empty()).then(|| parse(&output)).transpose()
    }

    /// All objects of a kind, or those that match a label selector.
    pub async fn list<T: DeserializeOwned>(
        &self,
        namespace: &str,
        kind: &str,
        labels: Option<&str>,
    ) -> Result<Vec<T>, KubeError> {
        let selector = format!("--selector={}", labels.unwrap_or_default());
        let output =
            self.run(namespace, &["get", "--output=json", &selector, "--", kind], b"").await?;
        Ok(parse::<objects::List<T>>(&output)?.items)
    }

    /// Adds an ephemeral container to a pod. A dry run passes admission control, but changes nothing.
    pub async fn patch_ephemeral(
        &self,
        namespace: &str,
        pod: &str,
        container: &Value,
        is_dry_run: bool,
    ) -> Result<(), KubeError> {
        // `kubectl patch` supports this subresource only in recent versions, so the pod is replaced. Its
        // resource version turns a concurrent change into a conflict.
        const ATTEMPTS: usize = 5;
        let query = if is_dry_run { "?dryRun=All" } else { "" };
        let path =
            format!("--raw=/api/v1/namespaces/{namespace}/pods/{pod}/ephemeralcontainers{query}");
        let mut attempt = 1;
        loop {
            let object: Option<Value> = self.get(namespace, "pod", pod).await?;
            let mut object =
                object.ok_or_else(|| KubeError::Failed(format!("pod {pod} not found")))?;
            match &mut object["spec"]["ephemeralContainers"] {
                Value::Array(containers) => containers.push(container.clone()),
                absent => *absent = json!([container]),
            }
            let arguments = ["replace", &path, "--validate=false", "--filename=-"];
            match self.run(namespace, &arguments, object.to_string().as_bytes()).await {
                Err(KubeError::Failed(why)) if why.contains("(Conflict)") && attempt < ATTEMPTS => {
                    attempt += 1
                }
                result => return result.map(drop),
            }
        }
    }
}

/// Waits for requests in synchronous code. They get their own thread, because the caller may be in a runtime.
pub fn blocking<T: Send>(requests: impl AsyncFnOnce() -> T + Send) -> Result<T, KubeError> {
    let run = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        Ok(runtime.map_err(spawn_error)?.block_on(requests()))
    };
    std::thread::scope(|scope| scope.spawn(run).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn kubectl() -> Command {
    let mut command = Command::new("kubectl");
    // Ctrl-C must not end the streams that the cleanup needs. A kuberc file could change the defaults of flags.
    command.process_group(0).kill_on_drop(true).env("KUBERC", "off");
    command
}

async fn output(mut command: Command, input: &[u8]) -> Result<Vec<u8>, KubeError> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(spawn_error)?;
    let mut stdin = child.stdin.take().expect("it is piped");
    // The exit status explains a failed write.
    let write = async move { drop(stdin.write_all(input).await) };
    let finished = async { tokio::join!(write, child.wait_with_output()).1 };
    let output = tokio::time::timeout(TIMEOUT, finished).await.map_err(|_| KubeError::Timeout)?;
    let output = output.map_err(spawn_error)?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let message = error_message(&String::from_utf8_lossy(&output.stderr));
    Err(KubeError::Failed(if message.is_empty() { output.status.to_string() } else { message }))
}

/// Standard error in one line, without the log lines of retries, such as `E0102 15:04:05.000000 ...`.
fn error_message(stderr: &str) -> String {
    let is_log = |line: &str| line.get(1..5).is_some_and(|date| date.parse::<u16>().is_ok());
    let lines = stderr.lines().map(str::trim).filter(|line| !line.is_empty() && !is_log(line));
    let lines = Vec::from_iter(lines.map(|line| line.trim_start_matches("error: ")));
    // A request for several kinds gets a long error for each.
    match lines.iter().copied().map(denied_permission).collect::<Option<Vec<_>>>() {
        Some(denied) if denied.len() > 1 => {
            format!("no permission to {} (Forbidden)", denied.join(", "))
        }
        _ => lines.join(" "),
    }
}

/// The verb and the resource of an authorization error, such as `list roles`.
fn denied_permission(line: &str) -> Option<String> {
    let (_, request) = line.split_once("(Forbidden)")?.1.split_once(" cannot ")?;
    let (verb, rest) = request.split_once(" resource \"")?;
    Some(format!("{verb} {}", rest.split_once('"')?.0))
}

fn spawn_error(error: io::Error) -> KubeError {
    KubeError::Spawn(error.to_string())
}

fn parse<T: DeserializeOwned>(output: &[u8]) -> Result<T, KubeError> {
    serde_json::from_slice(output).map_err(|error| KubeError::Output(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_names_its_context_server_and_namespace() {
        let cluster = Cluster { context: "--a b".into(), server: "https://127.0.0.1:1".into() };
        let command = Kubectl { cluster, tls_server_name: Some("api".into()) }.command("test");
        assert_eq!(
            Vec::from_iter(command.as_std().get_args()),
            [
                "--context=--a b",
                "--server=https://127.0.0.1:1",
                "--namespace=test",
                "--tls-server-name=api"
            ]
        );
    }

    #[test]
    fn several_denied_requests_are_one_list() {
        let [roles, pods] = ["roles", "pods"].map(|kind| {
            format!("Error from server (Forbidden): User \"a\" cannot list resource \"{kind}\" in")
        });
        let message = error_message(&format!("{roles}\n{pods}\n"));
        assert_eq!(message, "no permission to list roles, list pods (Forbidden)");
        assert_eq!(error_message(&format!("{roles}\nrefused")), format!("{roles} refused"));
    }

    #[test]
    fn an_error_has_no_log_lines() {
        let stderr = "E0102 15:04:05.1 7 memcache.go:265] retry\nerror: refused\n\n* twice\n";
        assert_eq!(error_message(stderr), "refused * twice");
    }
}
