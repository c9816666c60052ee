//! `pause-clients`: the clients of a node are suspended, as in a long garbage collection of the application.
//! A lock holder then outlives its lease (Kleppmann, "How to do distributed locking", 2016).
//!
//! The processes of an external driver are paused too.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::hosts::is_clients;
use splitbrain_support::text;

use super::pause::PAUSE;
use crate::effect::Unverified;
use crate::{
    Choice, Effect, Evidence, Fault, FaultContext, FaultSpec, FaultTarget, Injector, InvalidOption,
    NodeState, Ongoing, Options, RecoveredBy, process,
};

pub const PAUSE_CLIENTS: Fault = Fault {
    name: "pause-clients",
    about: "pauses the node's clients; with `type: lock`, while one of them holds a lock",
    example: "one",
    done: "without its clients",
    options: &[],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: true,
    injector: &PauseClients,
};

/// The clients of one node. Pauses may overlap.
#[async_trait]
pub trait Pausable: Send + Sync {
    /// Returns once they are paused, with the number of locks that they hold. `None` for a data type
    /// without locks.
    async fn pause(&self) -> io::Result<Option<usize>>;

    /// Ends one pause.
    fn resume(&self);
}

impl FaultSpec {
    pub fn pauses_clients(&self) -> bool {
        self.fault == PAUSE_CLIENTS.name
    }

    /// Replaces `pause: clients` with `pause-clients: one`, unless a node has that name.
    pub fn with_client_pause(self, cluster: &[Name]) -> FaultSpec {
        let names_clients = matches!(self.named_nodes(), [word] if is_clients(word, cluster));
        if self.fault != PAUSE.name || !names_clients {
            return self;
        }
        let (fault, target) = (PAUSE_CLIENTS.name.into(), FaultTarget::Nodes(Choice::One));
        FaultSpec { fault, target, ..self }
    }
}

struct PauseClients;

#[async_trait]
impl Injector for PauseClients {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let invalid = |_| InvalidOption {
            option: process::PROCESS.0,
            message: "`process` does not apply to clients".into(),
            accepted: "remove it".into(),
        };
        options.value(process::PROCESS.0).map(invalid).into_iter().collect()
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let locks = try_join_all(context.clients.iter().map(|clients| clients.pause())).await?;
        Ok(Box::new(Paused { clients: context.clients, locks: locks.into_iter().sum() }))
    }
}

struct Paused {
    clients: Vec<Arc<dyn Pausable>>,
    locks: Option<usize>,
}

#[async_trait]
impl Ongoing for Paused {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        self.clients.iter().for_each(|clients| clients.resume());
        let locks = self.locks.map(|it| format!(", holding {}", text::count(it, "lock", "locks")));
        Ok(format!("the clients were paused{}", locks.unwrap_or_default()).into())
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let unverified = (self.locks == Some(0)).then_some(Unverified::NoLockHolder);
        Ok((self.end().await?, Effect::unverified(unverified)))
    }
}
