//! Data types that a database has by its own means: what clients are answered at once, on a healthy cluster, has
//! to be what the type promises.

use std::sync::mpsc;
use std::time::Duration;

use splitbrain_backend::doctor::{Check, Status};
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::Name;
use splitbrain_targets::driver::Node;
use splitbrain_workload::{
    DataType, DriverTest, Heard, Keys, Objects, Transaction, WorkloadType, rehearse,
};
use tokio::time::{Instant, sleep, timeout};

use super::session::Wrong;
use super::{SEEN, Subject};

/// Clients that work at the same time.
const CLIENTS: usize = 4;
/// How long they may take.
const LIMIT: Duration = Duration::from_secs(60);

/// The pause between two attempts while the cluster starts.
const PAUSE: Duration = Duration::from_millis(500);

impl Subject<'_> {
    /// Runs the type's own test at this node.
    pub(super) async fn passes(
        &self,
        data_type: &DataType,
        test: &dyn DriverTest,
        node: &Node,
    ) -> Result<Check, Wrong> {
        let name = data_type.name;
        let key: Name = format!("{}{name}", self.prefix).into();
        self.keys.borrow_mut().entry(Some(name)).or_default().extend((data_type.parts)(&key));
        match test.run(self.driver, self.cluster, node, &key).await {
            Ok(verified) => Ok(Check::ok(name, verified)),
            Err(did) => Err(Wrong::of_driver(node, &did, data_type.promise())),
        }
    }

    /// Without registers, no earlier check has waited for a leader or found it, so each node is tried for a while.
    pub(super) async fn keeps(
        &self,
        data_type: &'static dyn WorkloadType,
        node: &Node,
    ) -> Result<Check, Wrong> {
        let (began, mut result) = (Instant::now(), self.rehearse_at(data_type, node, 0).await);
        for (attempt, node) in (1..).zip(self.cluster.nodes.iter().cycle()) {
            if result.is_ok() || self.has_registers() || began.elapsed() >= SEEN {
                break;
            }
            sleep(PAUSE).await;
            result = self.rehearse_at(data_type, node, attempt).await.or(result);
        }
        result
    }

    /// Lets clients at this node work on two objects of the type. A promise that is broken may be none of the
    /// database's, as where transactions are isolated less.
    async fn rehearse_at(
        &self,
        data_type: &'static dyn WorkloadType,
        node: &Node,
        attempt: usize,
    ) -> Result<Check, Wrong> {
        let name = data_type.name;
        let count = if self.driver.has_keys(name) { 2 } else { 1 };
        let (announce, used) = mpsc::channel();
        let heard: Heard = Box::new(move |key| _ = announce.send(key.clone()));
        let keys = Keys::new(&format!("{}{name}{attempt}-", self.prefix), count, None, Some(heard));
        let objects = Objects::of(data_type, keys, &Transaction::default());
        let rehearsed = timeout(LIMIT, async {
            let mut clients = Vec::new();
            for _ in 0..CLIENTS {
                clients.push(self.driver.connect_for(name, self.cluster, node).await?);
            }
            rehearse(data_type, &objects, clients, 0).await
        });
        let wrong = |did: String| Wrong::of_driver(node, &did, data_type.promise());
        let rehearsed = rehearsed.await;
        self.keys.borrow_mut().entry(Some(name)).or_default().extend(used.try_iter());
        let rehearsed = match rehearsed {
            Err(_) => {
                return Err(wrong(format!("{CLIENTS} clients did not finish within {LIMIT:?}")));
            }
            Ok(rehearsed) => rehearsed.map_err(wrong)?,
        };
        // A set may be grow-only.
        let mut required = rehearsed.errors.iter().filter(|(f, _)| f.as_str() != "remove");
        if let Some((f, why)) = required.find_map(|(f, error)| Some((f, error.as_ref()?))) {
            return Err(wrong(format!("no {f} succeeded: {why}")));
        }
        match (rehearsed.validity, rehearsed.failure) {
            (Validity::Invalid { witness }, _) => {
                let mend = format!(
                    "the driver reports wrong outcomes, unless the database does not guarantee \
                     with these settings that {}",
                    data_type.promise()
                );
                let found = format!("{}: {}", node.name, witness.sentence);
                Ok(Check::not(Status::Warn, name, found, mend))
            }
            (_, Some(why)) if rehearsed.done == 0 => {
                Err(wrong(format!("no operation succeeded: {why}")))
            }
            _ => {
                let found = format!(
                    "{} operations. The invariant holds: {}",
                    rehearsed.done,
                    data_type.promise()
                );
                Ok(Check::ok(name, found))
            }
        }
    }
}
