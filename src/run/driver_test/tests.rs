//! The checks against an in-memory store that rejects two of three updates.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use splitbrain_targets::driver::{Client, Request, SHADOWED, UNSUPPORTED};

use super::*;

#[derive(Clone)]
struct Busy {
    /// The value of each key, and the number of its updates.
    keys: Arc<Mutex<BTreeMap<Name, (Value, u32)>>>,
    error: String,
    applies_rejected: bool,
}

#[async_trait]
impl Driver for Busy {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.clone()))
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }
}

#[async_trait]
impl Client for Busy {
    async fn request(&mut self, request: &Request) -> Reply {
        let mut keys = self.keys.lock().unwrap();
        let (held, updates) = keys.entry(request.key.clone()).or_default();
        if request.value == Value::Nil {
            return Reply::Ok(held.clone());
        }
        *updates += 1;
        let is_rejected = *updates % 3 != 0;
        let (expected, new) = request.value.as_pair().unwrap_or((&*held, &request.value));
        let (matches, new) = (*expected == *held, new.clone());
        if matches && (!is_rejected || self.applies_rejected) {
            *held = new;
        }
        match (is_rejected, matches) {
            (true, _) => Reply::Fail(self.error.clone()),
            (false, true) => Reply::Ok(Value::Nil),
            (false, false) => Reply::Mismatch,
        }
    }
}

/// It lists no register operation.
fn subject<'a>(driver: &'a dyn Driver, cluster: &'a Cluster) -> Subject<'a> {
    Subject {
        driver,
        cluster,
        operations: &[],
        has_replica_reads: true,
        sandboxed: false,
        prefix: String::new(),
        keys: RefCell::default(),
    }
}

/// The errors of the checks that write.
async fn errors(error: &str, applies_rejected: bool) -> Vec<String> {
    let driver = Busy { keys: Arc::default(), error: error.into(), applies_rejected };
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    let subject = subject(&driver, &cluster);
    let errors = [
        subject.compares_and_sets(&node).await.err(),
        subject.many_at_once(&node).await.err(),
        subject.own_copies(&node).await.err(),
    ];
    errors.into_iter().flatten().map(|wrong| wrong.did).collect()
}

#[tokio::test]
async fn rejected_updates_are_retried() {
    assert_eq!(errors("503 busy", false).await, [""; 0]);
}

#[tokio::test]
async fn a_retry_hides_neither_an_applied_failure_nor_a_shadowed_condition() {
    for (error, is_applied, expected) in [("503", true, "took effect"), (SHADOWED, false, SHADOWED)]
    {
        let errors = errors(error, is_applied).await;
        assert!(errors.len() == 3 && errors.iter().all(|it| it.contains(expected)), "{errors:?}");
    }
}

/// A counter that can be read, and gives this reply to every increment.
#[derive(Clone)]
struct Stuck(Reply);

#[async_trait]
impl Driver for Stuck {
    fn types(&self) -> Vec<&str> {
        vec!["counter"]
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }

    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.clone()))
    }
}

#[async_trait]
impl Client for Stuck {
    async fn request(&mut self, request: &Request) -> Reply {
        if request.f == Function::Read { Reply::Ok(Value::Nil) } else { self.0.clone() }
    }
}

#[tokio::test(start_paused = true)]
async fn a_type_whose_updates_never_succeed_is_not_ok() {
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let cluster = Cluster::new(vec![node], BTreeMap::new());
    for (reply, status, found) in [
        (Reply::Info("ERR".into()), Status::Fail, "n1: no add succeeded: ERR"),
        (Reply::Broken(format!("{UNSUPPORTED}INCRBY")), Status::Warn, "not supported: INCRBY"),
    ] {
        let checks = subject(&Stuck(reply), &cluster).test().await;
        assert_eq!((checks[0].status, &*checks[0].found), (status, found));
    }
}
