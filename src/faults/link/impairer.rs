//! What a backend provides for link faults.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::BoxFuture;
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::Impairment;
use tokio::task::spawn_blocking;

use crate::sandbox::{Observed, SandboxLinks};

/// A link fault that is in effect. Awaiting it heals the fault and returns its measurements.
pub(crate) type Heal = BoxFuture<'static, io::Result<Observed>>;

#[async_trait]
pub(crate) trait Impairer: Send + Sync {
    /// Impairs these links at one instant, on top of other faults.
    async fn impair(self: Arc<Self>, impairments: Vec<(Link, Impairment)>) -> io::Result<Heal>;
}

#[async_trait]
impl Impairer for SandboxLinks {
    async fn impair(self: Arc<Self>, impairments: Vec<(Link, Impairment)>) -> io::Result<Heal> {
        let fault = self.inject(&impairments).map_err(io::Error::other)?;
        Ok(Box::pin(async move {
            spawn_blocking(move || self.heal(fault)).await?.map_err(io::Error::other)
        }))
    }
}
