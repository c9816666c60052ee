//! The links between pods and the Kubernetes API server. It has no agent, so each pod blocks both directions.
//!
//! The rules name its ports, because the kubelet's probes may come from the same address.

use std::net::SocketAddr;

use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;

use super::keeper::{Attempt, Keeper, KeeperError};
use crate::spec::{NodeSpec, Site};

#[derive(Default)]
pub struct ApiServer {
    /// Its name with each of its addresses. Empty unless the nodes are pods.
    pub endpoints: Vec<(Name, SocketAddr)>,
    /// Of the pods that reach it without a fault. A NetworkPolicy may prevent that.
    pub attempts: Vec<Attempt>,
}

impl ApiServer {
    /// `keepers` are those of the pods.
    pub async fn new(nodes: &[NodeSpec], keepers: &[Keeper]) -> Result<ApiServer, KeeperError> {
        let Some(server) = nodes.iter().find(|it| matches!(it.site, Site::ApiServer(_))) else {
            return Ok(ApiServer::default());
        };
        let reach = async |(node, keeper): (&NodeSpec, &Keeper)| {
            let link = Link { from: node.name.clone(), to: server.name.clone() };
            let attempts = [Attempt {
                link,
                ip: server.ip,
                port: server.port.unwrap_or_default(),
                group: None,
            }];
            // One timeout may be a busy machine.
            for _ in 0..3 {
                if keeper.connect(&attempts).await?.into_values().all(|is_reached| is_reached) {
                    return Ok(attempts.to_vec());
                }
            }
            Ok::<_, KeeperError>(Vec::new())
        };
        let attempts = try_join_all(nodes.iter().zip(keepers).map(reach)).await?.concat();
        Ok(ApiServer { attempts, ..ApiServer::sketch(nodes) })
    }

    /// Without attempts.
    pub fn sketch(nodes: &[NodeSpec]) -> ApiServer {
        let mut endpoints = Vec::new();
        for node in nodes {
            if let Site::ApiServer(site) = &node.site {
                endpoints.extend(site.endpoints.iter().map(|it| (node.name.clone(), *it)));
            }
        }
        ApiServer { endpoints, attempts: Vec::new() }
    }
}
