//! Overlapping faults on one node: it resumes or restarts when the last fault that holds it ends.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use tokio::time::Instant;

use super::{FaultId, Membership, Server, Servers};
use crate::sandbox::{MemoryGroup, NodeClock, NodeDisk};

/// The nodes of a cluster, with the faults that hold each one paused or down.
pub(crate) struct Holds {
    nodes: Vec<(Name, Arc<HeldNode>)>,
}

struct HeldNode {
    server: Arc<dyn Server>,
    holders: Mutex<Holders>,
    /// Keeps a pause and a resume from overtaking each other.
    signalling: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Holders {
    paused: BTreeSet<FaultId>,
    down: BTreeSet<FaultId>,
    /// A fault has asked for a restart, which waits for the other faults.
    restart_is_due: bool,
}

impl Holds {
    pub fn new(servers: &Servers) -> Holds {
        let held = |(name, server): &(Name, Arc<dyn Server>)| {
            let (holders, signalling) = Default::default();
            (name.clone(), Arc::new(HeldNode { server: Arc::clone(server), holders, signalling }))
        };
        Holds { nodes: servers.iter().map(held).collect() }
    }

    /// The nodes as one fault uses them.
    pub fn servers(&self, fault: FaultId) -> Servers {
        let view = |(name, node): &(Name, Arc<HeldNode>)| {
            (name.clone(), Arc::new(Hold { node: Arc::clone(node), fault }) as Arc<dyn Server>)
        };
        self.nodes.iter().map(view).collect()
    }
}

/// One fault's access to one node.
struct Hold {
    node: Arc<HeldNode>,
    fault: FaultId,
}

impl Hold {
    fn holders(&self) -> MutexGuard<'_, Holders> {
        self.node.holders.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A fault that takes the node down no longer needs to resume it.
    fn hold_down(&self) {
        let mut holders = self.holders();
        holders.paused.remove(&self.fault);
        holders.down.insert(self.fault);
    }

    async fn restart_if_released(&self) -> io::Result<Option<Instant>> {
        let is_released = {
            let mut holders = self.holders();
            let is_free = holders.paused.is_empty() && holders.down.is_empty();
            is_free && std::mem::take(&mut holders.restart_is_due)
        };
        if is_released { self.node.server.start().await } else { Ok(None) }
    }
}

#[async_trait]
impl Server for Hold {
    async fn freeze(&self) -> io::Result<()> {
        let _signalling = self.node.signalling.lock().await;
        let is_first = {
            let mut holders = self.holders();
            holders.paused.insert(self.fault) && holders.paused.len() == 1
        };
        if is_first { self.node.server.freeze().await } else { Ok(()) }
    }

    async fn thaw(&self) -> io::Result<()> {
        let signalling = self.node.signalling.lock().await;
        let is_last = {
            let mut holders = self.holders();
            holders.paused.remove(&self.fault) && holders.paused.is_empty()
        };
        if is_last {
            self.node.server.thaw().await?;
        }
        drop(signalling);
        self.restart_if_released().await.map(drop)
    }

    async fn kill(&self) -> io::Result<()> {
        self.hold_down();
        self.node.server.kill().await
    }

    async fn stop(&self) -> io::Result<bool> {
        self.hold_down();
        self.node.server.stop().await
    }

    async fn recover(&self) -> io::Result<()> {
        let is_last = self.holders().down.iter().all(|fault| *fault == self.fault);
        if is_last { self.node.server.recover().await } else { Ok(()) }
    }

    async fn start(&self) -> io::Result<Option<Instant>> {
        {
            let mut holders = self.holders();
            holders.down.remove(&self.fault);
            holders.restart_is_due = true;
        }
        self.restart_if_released().await
    }

    fn membership(&self) -> io::Result<Membership> {
        self.node.server.membership()
    }

    async fn join(&self) -> io::Result<()> {
        self.node.server.join().await
    }

    async fn answer_name(&self, of: &Name, answer: Option<&Name>) -> io::Result<()> {
        self.node.server.answer_name(of, answer).await
    }

    fn keep_on(&self, processors: &[usize]) -> io::Result<()> {
        self.node.server.keep_on(processors)
    }

    async fn run(&self, command: &str) -> io::Result<()> {
        self.node.server.run(command).await
    }

    fn disk(&self) -> io::Result<&NodeDisk> {
        self.node.server.disk()
    }

    fn memory(&self) -> io::Result<Arc<MemoryGroup>> {
        self.node.server.memory()
    }

    fn clock(&self) -> io::Result<NodeClock> {
        self.node.server.clock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Default)]
    struct Calls(Mutex<Vec<&'static str>>);

    impl Calls {
        fn push<T>(&self, call: &'static str, result: T) -> io::Result<T> {
            self.0.lock().unwrap().push(call);
            Ok(result)
        }
    }

    #[async_trait]
    impl Server for Calls {
        async fn freeze(&self) -> io::Result<()> {
            self.push("freeze", ())
        }

        async fn thaw(&self) -> io::Result<()> {
            self.push("thaw", ())
        }

        async fn kill(&self) -> io::Result<()> {
            self.push("kill", ())
        }

        async fn stop(&self) -> io::Result<bool> {
            self.push("stop", true)
        }

        async fn start(&self) -> io::Result<Option<Instant>> {
            self.push("start", None)
        }
    }

    /// Plays steps such as `1 freeze`, and returns what reached the server in each.
    async fn reached(steps: &str) -> String {
        let calls = Arc::new(Calls::default());
        let holds = Holds::new(&[("n1".into(), Arc::clone(&calls) as Arc<dyn Server>)].into());
        let mut reached = Vec::new();
        for (fault, step) in steps.split(", ").filter_map(|step| step.split_once(' ')) {
            let server = Arc::clone(&holds.servers(FaultId(fault.parse().unwrap()))[0].1);
            match step {
                "freeze" => server.freeze().await.unwrap(),
                "thaw" => server.thaw().await.unwrap(),
                "kill" => server.kill().await.unwrap(),
                _ => _ = server.start().await.unwrap(),
            }
            reached.push(std::mem::take(&mut *calls.0.lock().unwrap()).join("+"));
        }
        reached.join(",")
    }

    #[tokio::test]
    async fn a_node_is_released_by_its_last_fault() {
        for (steps, expected) in [
            ("1 freeze, 2 freeze, 2 thaw, 1 thaw", "freeze,,,thaw"),
            ("1 freeze, 2 freeze, 1 thaw, 2 thaw", "freeze,,,thaw"),
            ("1 kill, 2 kill, 1 start, 2 start", "kill,kill,,start"),
            ("1 freeze, 2 kill, 2 start, 1 thaw", "freeze,kill,,thaw+start"),
            ("1 kill, 2 freeze, 2 thaw, 1 start", "kill,freeze,thaw,start"),
            // A power cut pauses and never resumes.
            ("1 freeze, 1 kill, 1 start, 2 freeze", "freeze,kill,start,freeze"),
            // Memory pressure restarts what the OOM killer took, but not what a fault holds down.
            ("1 kill, 2 start, 1 start", "kill,,start"),
        ] {
            assert_eq!(reached(steps).await, expected, "{steps}");
        }
    }
}
