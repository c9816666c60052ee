//! Programs that speak the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom): JSON messages,
//! one per line, on standard input and output. The manual is `docs/your-store.md`.
//!
//! Each node runs a *bridge*, which starts the program and routes its messages to other nodes, to clients
//! and to the *services*. The driver translates operations into the RPCs of one Maelstrom workload and
//! sends them through the bridge.

mod bridge;
mod client;
mod message;
mod rpc;
mod services;
pub mod trace;
mod wire;

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use clap::Parser;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Name, Operation};

use crate::driver::{Client, Cluster, Driver, MessageCounts, Node, Request};
use crate::{Mistake, Settings, choices};
use client::{NodeClient, Shared};
use message::NodeIds;
use rpc::Workload;
use wire::Call;

/// The name of the driver, of its built-in target and of the hidden command.
pub const NAME: &str = "maelstrom";

/// The port on which a bridge serves the driver.
const CLIENT_PORT: u16 = 8000;
/// The directory of the Unix sockets. `/run` is private to the sandbox and shared by its nodes.
const SOCKETS: &str = "/run/splitbrain-maelstrom";

/// The name of each supported Maelstrom workload, with the data types that its RPCs can serve.
pub fn workloads() -> impl Iterator<Item = (&'static str, &'static [&'static str])> {
    Workload::ALL.into_iter().map(|workload| (workload.name(), workload.types()))
}

/// The IDs by which a program knows the nodes `n1` to `nN`, given the setting `first-id`.
pub fn node_ids(count: usize, first_id: &str) -> Vec<Name> {
    let ids = NodeIds::new(count, first_id == "n0");
    (0..count).map(|node| ids.of(node).into()).collect()
}

/// A recorded operation with the name and the key of its RPC, such as `broadcast` without a key for an
/// `add`. `None` if `workload` is not one of the [`workloads`].
pub fn as_sent(workload: &str, operation: &Operation) -> Option<Operation> {
    let workload = Workload::ALL.into_iter().find(|it| it.name() == workload)?;
    let Operation { f, key, input, .. } = operation.clone();
    let request = Request { f, key: key.clone().unwrap_or_default(), value: input };
    let body = workload.body(&request, |_| 0).unwrap_or_default();
    let number = |key: Name| client::key_number(&key).map_or(key, |it| it.to_string().into());
    Some(Operation {
        f: body["type"].as_str().map_or(request.f, Function::from_name),
        key: key.filter(|_| workload.has_keys()).map(number),
        ..operation.clone()
    })
}

/// The arguments of the hidden command `splitbrain maelstrom`, which the recipe runs.
#[derive(Debug, Parser)]
#[command(name = NAME)]
pub struct Arguments {
    #[command(subcommand)]
    process: Process,
}

#[derive(Debug, clap::Subcommand)]
enum Process {
    /// Run a program and route its messages
    Node(bridge::Options),
    /// Serve lin-kv, seq-kv, lww-kv and lin-tso
    Services,
}

/// Runs a bridge until its program exits, or the services for ever. Returns the program's exit code, or
/// 128 plus the signal that killed it.
///
/// # Errors
/// A socket cannot be opened, or the program cannot be started or does not initialise.
pub async fn serve(arguments: Arguments) -> io::Result<i32> {
    std::fs::create_dir_all(SOCKETS)?;
    match arguments.process {
        Process::Node(options) => bridge::run(options).await,
        Process::Services => services::serve().await,
    }
}

/// The driver for the Maelstrom workload that the setting `workload` names.
pub(crate) struct MaelstromDriver(Arc<Shared>);

impl MaelstromDriver {
    pub(crate) fn new(section: &Json, settings: &Settings) -> Result<Self, Vec<Mistake>> {
        let names = Workload::ALL.map(Workload::name);
        let mut mistakes = Vec::new();
        if !section.is_null() {
            let message = format!("the driver `{NAME}` has no section");
            mistakes.push(Mistake { path: Vec::new(), message, accepted: "remove it".into() });
        }
        let [chosen] = choices(settings, [("workload", &names[..])], mistakes)?;
        Ok(MaelstromDriver(Arc::new(Shared::new(Workload::ALL[chosen]))))
    }

    async fn client(&self, node: &Node) -> Result<NodeClient, String> {
        NodeClient::connect(Arc::clone(&self.0), node).await
    }
}

#[async_trait]
impl Driver for MaelstromDriver {
    async fn connect(&self, _: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        match self.0.workload {
            Workload::LinKv => Ok(Box::new(self.client(node).await?)),
            other => Err(format!("the workload `{}` has no registers", other.name())),
        }
    }

    async fn connect_for(
        &self,
        _: &str,
        _: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.client(node).await?))
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Err("Maelstrom's protocol does not report a leader".into())
    }

    fn knows_primary(&self) -> bool {
        false
    }

    fn client_port(&self) -> Option<u16> {
        Some(CLIENT_PORT)
    }

    async fn ping(&self, _: &Cluster, node: &Node) -> Option<Result<(), String>> {
        let ping = async { self.client(node).await?.call(&Call::Ping).await.map(drop) };
        Some(ping.await)
    }

    fn messages(&self) -> Option<MessageCounts> {
        Some(self.0.messages())
    }

    fn deletes(&self) -> bool {
        false
    }

    fn operations(&self) -> Vec<Function> {
        match self.0.workload {
            Workload::LinKv => {
                vec![Function::Read, Function::Write, Function::Cas, Function::ReplicaRead]
            }
            _ => Vec::new(),
        }
    }

    fn types(&self) -> Vec<&str> {
        self.0.workload.types().iter().copied().filter(|name| *name != "register").collect()
    }

    fn operations_of(&self, data_type: &str) -> Option<Vec<Function>> {
        let grow_only = || vec![Function::from_name("add"), Function::Read, Function::ReplicaRead];
        (data_type == "set").then(grow_only)
    }

    fn has_keys(&self, _: &str) -> bool {
        self.0.workload.has_keys()
    }
}

/// No code panics while it holds one of these maps.
fn lock<K, V>(map: &Mutex<BTreeMap<K, V>>) -> MutexGuard<'_, BTreeMap<K, V>> {
    map.lock().unwrap_or_else(PoisonError::into_inner)
}
