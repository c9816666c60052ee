//! Writes registers before the run (`preload`), so that the cluster has data to snapshot and compact.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::future::try_join_all;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_targets::driver::{Cluster, Driver, Reply, Request};
use tokio::time::sleep;

use super::create::send;

/// Part of the name of every preloaded key, and of no other.
pub const PRELOADED: &str = "preload-";
const WRITERS: usize = 16;
const PAUSE: Duration = Duration::from_millis(100);

/// Registers to write. They are not part of the history.
pub struct Preloader<'a> {
    pub registers: &'a dyn Driver,
    pub cluster: &'a Cluster,
    /// What the names of the run's keys begin with.
    pub prefix: &'a str,
    /// Called with each key and its number, from 1, before the key is written.
    pub announce: &'a dyn Fn(&Name, usize),
    /// How long one write is retried.
    pub patience: Duration,
}

impl Preloader<'_> {
    /// Returns when all writes are acknowledged.
    ///
    /// # Errors
    /// The last error of a write that was never acknowledged, or that the target has only one register.
    pub async fn write(&self, keys: usize) -> Result<(), String> {
        let allowed = self.cluster.connection_limit().map_or(WRITERS, |it| it.operations_per_node);
        let last = Cell::new(0);
        let writers = (0..allowed.clamp(1, WRITERS)).map(|first| self.writer(first, &last, keys));
        try_join_all(writers).await?;
        let read = Request { f: Function::Read, key: self.key(0), value: Value::Nil };
        let Some(node) = self.cluster.nodes.first() else { return Ok(()) };
        match send(self.registers, self.cluster, node, &mut None, &read).await {
            Reply::Ok(value) if value != Value::Nil => {
                Err(format!("the target ignores `{{key}}`: {} has a value", read.key))
            }
            _ => Ok(()),
        }
    }

    /// Stays with a node for as long as it accepts writes.
    async fn writer(&self, first: usize, last: &Cell<usize>, keys: usize) -> Result<(), String> {
        let nodes = &self.cluster.nodes;
        let (mut position, mut client) = (first, None);
        while last.get() < keys {
            let number = last.get() + 1;
            last.set(number);
            let (key, value) = (self.key(number), Value::Int(number as i64));
            (self.announce)(&key, number);
            let request = Request { f: Function::Write, key, value };
            let deadline = Instant::now() + self.patience;
            loop {
                let node = &nodes[position % nodes.len()];
                // A retry writes the same value, so it is safe after an indeterminate write.
                match send(self.registers, self.cluster, node, &mut client, &request).await {
                    Reply::Ok(_) => break,
                    Reply::Fail(_) | Reply::Info(_) if Instant::now() < deadline => position += 1,
                    Reply::Mismatch => return Err("a write returned a mismatch".into()),
                    Reply::Fail(why) | Reply::Info(why) | Reply::Broken(why) => return Err(why),
                }
                sleep(PAUSE).await;
            }
        }
        Ok(())
    }

    fn key(&self, number: usize) -> Name {
        format!("{}{PRELOADED}{number}", self.prefix).into()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::collections::BTreeSet;
    use std::sync::{Arc, Mutex};

    use async_trait::async_trait;
    use splitbrain_targets::driver::{Client, Node};

    use super::*;

    /// Accepts writes only at the node named `primary`.
    #[derive(Clone, Default)]
    struct Store {
        keys: Arc<Mutex<BTreeSet<Name>>>,
        is_primary: bool,
    }

    #[async_trait]
    impl Driver for Store {
        async fn connect(&self, _: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
            Ok(Box::new(Store { is_primary: node.name == "primary", ..self.clone() }))
        }

        async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
            Ok(None)
        }
    }

    #[async_trait]
    impl Client for Store {
        async fn request(&mut self, request: &Request) -> Reply {
            if !self.is_primary {
                return Reply::Fail("read-only".into());
            }
            self.keys.lock().unwrap().insert(request.key.clone());
            Reply::Ok(Value::Nil)
        }
    }

    #[tokio::test]
    async fn every_key_is_announced_and_acknowledged_or_the_preload_fails() {
        for (second, patience, expected, count) in [
            ("primary", Duration::from_secs(30), Ok(()), 50),
            ("standby", Duration::ZERO, Err("read-only".to_string()), 0),
        ] {
            let node = |(index, name): (usize, &str)| Node {
                name: name.into(),
                index,
                ip: [127, 0, 0, 1].into(),
                port: None,
            };
            let cluster = Cluster::new([(1, "n1"), (2, second)].map(node).into(), [].into());
            let (store, announced) = (Store::default(), RefCell::new(BTreeSet::new()));
            let preloader = Preloader {
                registers: &store,
                cluster: &cluster,
                prefix: "run-",
                announce: &|key, _| announced.borrow_mut().extend([key.clone()]),
                patience,
            };
            assert_eq!(preloader.write(50).await, expected);
            let keys = store.keys.lock().unwrap();
            assert_eq!(keys.len(), count);
            assert!(keys.is_subset(&announced.borrow()));
        }
    }
}
