//! Containers that do not listen on their node's port, such as a worker. Their first process stands for
//! the server.

use std::path::PathBuf;

use super::keeper::Keeper;
use super::{processes, tell};
use crate::backend::access::docker;
use crate::spec::{NodeSpec, Site};
use crate::support::engine;

#[derive(Clone)]
pub struct Portless {
    container: String,
    socket: PathBuf,
}

impl Portless {
    /// `None` if the node is not a container, or if a server listens at its address.
    pub async fn of(node: &NodeSpec, keeper: &Keeper) -> Option<Portless> {
        let Site::Docker { container, socket, .. } = &node.site else { return None };
        processes::roots(node, &keeper.sockets().await.ok()?).err()?;
        let socket = engine::socket(socket.as_deref()).ok()?;
        let (name, address) = (&node.name, node.address());
        if node.service.is_none() {
            tell(&[format!(
                "{name}: no server listens on {address}, so faults apply to its container"
            )]);
        }
        Some(Portless { container: container.clone(), socket })
    }

    /// The container's first process; `None` while it is not running.
    pub async fn process(&self) -> Result<Option<u32>, String> {
        Ok(docker::inspect(&self.socket, &self.container).await?.map(|found| found.process))
    }
}
