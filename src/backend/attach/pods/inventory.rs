//! The pods and Services of the nodes' namespaces. A watch keeps the pods current.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::net::IpAddr;
use std::time::Duration;

use serde::Deserialize;
use splitbrain_containers::kube::objects::{Pod, Service};
use splitbrain_containers::kube::{KubeError, Kubectl};
use tokio::io::AsyncBufReadExt;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::stream::{exit_of, spawn};

/// The pause before a watch that has ended is opened again.
const REOPEN: Duration = Duration::from_millis(500);

#[derive(Default)]
pub struct Inventory {
    /// By UID.
    pub pods: BTreeMap<String, Pod>,
    /// As of the start of the run.
    pub services: Vec<Service>,
    /// When a change of labels last gave a Service other pods, by its index.
    pub reselected: BTreeMap<usize, Instant>,
}

#[derive(Deserialize)]
#[serde(tag = "type", content = "object", rename_all = "UPPERCASE")]
enum Change {
    Added(Pod),
    Modified(Pod),
    Deleted(Pod),
}

#[derive(Deserialize)]
struct Listing {
    metadata: Version,
    items: Vec<Pod>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Version {
    resource_version: String,
}

impl Inventory {
    pub async fn read(
        kubectl: &Kubectl,
        namespaces: &BTreeSet<String>,
    ) -> Result<Inventory, KubeError> {
        let mut inventory = Inventory::default();
        for namespace in namespaces {
            let (pods, services) = tokio::try_join!(
                list(kubectl, namespace),
                kubectl.list::<Service>(namespace, "services", None)
            )?;
            inventory.replace(namespace, pods.items);
            inventory.services.extend(services);
        }
        Ok(inventory)
    }

    /// Its own, and those of the Services that select it.
    pub fn addresses_of(&self, pod: &Pod) -> impl Iterator<Item = IpAddr> {
        let services = self.services.iter().filter(|it| it.selects(pod));
        pod.addresses().chain(services.flat_map(|it| it.addresses()))
    }

    fn replace(&mut self, namespace: &str, pods: Vec<Pod>) {
        let is_listed = |uid: &str| pods.iter().any(|it| it.metadata.uid == uid);
        self.pods.retain(|uid, pod| pod.metadata.namespace != namespace || is_listed(uid));
        pods.into_iter().for_each(|pod| self.update(pod));
    }

    fn update(&mut self, pod: Pod) {
        let uid = pod.metadata.uid.clone();
        for (index, service) in self.services.iter().enumerate() {
            if self.pods.get(&uid).is_some_and(|old| service.selects(old) != service.selects(&pod))
            {
                self.reselected.insert(index, Instant::now());
            }
        }
        self.pods.insert(uid, pod);
    }
}

fn pods_of(namespace: &str) -> String {
    format!("--raw=/api/v1/namespaces/{namespace}/pods")
}

async fn list(kubectl: &Kubectl, namespace: &str) -> Result<Listing, KubeError> {
    let output = kubectl.run(namespace, &["get", &pods_of(namespace)], b"").await?;
    serde_json::from_slice(&output).map_err(|error| KubeError::Output(error.to_string()))
}

/// Keeps the pods of a namespace current. The API server ends each watch after some time.
pub async fn follow(
    kubectl: &Kubectl,
    namespace: &str,
    inventory: &watch::Sender<Inventory>,
) -> Result<Infallible, String> {
    loop {
        let Listing { metadata, items } =
            list(kubectl, namespace).await.map_err(|error| error.to_string())?;
        inventory.send_modify(|it| it.replace(namespace, items));
        let (mut command, version) = (kubectl.command(namespace), metadata.resource_version);
        command
            .args(["get", &format!("{}?watch=true&resourceVersion={version}", pods_of(namespace))]);
        let (child, output) = spawn(command).await?;
        let mut lines = output.lines();
        while let Ok(Some(line)) = lines.next_line().await
            && let Ok(change) = serde_json::from_str::<Change>(&line)
        {
            inventory.send_modify(|it| match change {
                Change::Added(pod) | Change::Modified(pod) => it.update(pod),
                Change::Deleted(pod) => drop(it.pods.remove(&pod.metadata.uid)),
            });
        }
        if let Err(why) = exit_of(child).await {
            tracing::warn!("the watch of namespace {namespace} has ended: {why}");
        }
        sleep(REOPEN).await;
    }
}
