//! The driver of a target that has none. Such a target has no database nodes, so nothing connects.

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_targets::driver::{Client, Cluster, Driver, Node};

pub struct NullDriver;

#[async_trait]
impl Driver for NullDriver {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Err("the target has no driver".into())
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }

    fn knows_primary(&self) -> bool {
        false
    }

    fn deletes(&self) -> bool {
        false
    }

    fn operations(&self) -> Vec<Function> {
        Vec::new()
    }
}
