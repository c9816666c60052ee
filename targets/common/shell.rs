//! `driver: shell`, which sends no requests: the workload's `shell` commands do.

use std::collections::BTreeMap;

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name};

use crate::Mistake;
use crate::driver::{Client, Cluster, Driver, Node};

pub const NAME: &str = "shell";

/// Also stands in for the driver of a target that has none.
#[derive(Default)]
pub struct NullDriver;

impl NullDriver {
    pub(crate) fn new(
        section: &serde_json::Value,
        _: &BTreeMap<String, String>,
    ) -> Result<NullDriver, Vec<Mistake>> {
        section.is_null().then_some(NullDriver).ok_or_else(|| {
            vec![Mistake {
                path: Vec::new(),
                message: "`driver: shell` has neither options nor a login".into(),
                accepted: "move the commands to the workload's `shell`, and pass them secrets in \
                           the environment"
                    .into(),
            }]
        })
    }
}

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
