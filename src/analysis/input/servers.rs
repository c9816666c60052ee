//! Which server handled an operation. A history names only the client's node, and a driver or the user's code
//! may have sent the request elsewhere.

use splitbrain_checkers::history::{Function, Name, Operation};
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_spec::Clients;

use super::describe::{end, is_routed};
use crate::run_data::RunData;

/// The drivers whose clients connect only to their own node.
const DIRECT_DRIVERS: [&str; 7] =
    ["cassandra", "maelstrom", "nats", "olric", "rabbitmq", "reference-store", "zookeeper"];

/// Who performed an operation, as far as the record shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Actor {
    /// The node that received the request. It may have forwarded it.
    Server { node: Name, basis: Basis },
    /// The server is unknown.
    ClientOf(Name),
    /// The history names no node.
    Process(String),
}

/// How the record shows the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    /// The operation read the node's own replica.
    ReplicaRead,
    /// The request was recorded with its destination.
    Request,
    /// The driver connects only to the client's node.
    Driver,
    /// The client could reach no other node.
    OnlyReachable,
}

impl Actor {
    pub fn server(&self) -> Option<&Name> {
        if let Actor::Server { node, .. } = self { Some(node) } else { None }
    }

    pub fn is_replica(&self) -> bool {
        matches!(self, Actor::Server { basis: Basis::ReplicaRead, .. })
    }

    /// `n2`, `client of n2`.
    pub fn place(&self) -> String {
        match self {
            Actor::Server { node, .. } => node.to_string(),
            Actor::ClientOf(node) => format!("client of {node}"),
            Actor::Process(process) => format!("process {process}"),
        }
    }
}

impl RunData {
    pub fn actor(&self, operation: &Operation) -> Actor {
        let Some(own) = &operation.node else {
            return Actor::Process(operation.process.to_string());
        };
        match self.basis(operation, own) {
            Some(basis) => {
                let node = self.requests.responder(operation).unwrap_or(own).clone();
                Actor::Server { node, basis }
            }
            None => Actor::ClientOf(own.clone()),
        }
    }

    /// Whether no client can reach a server across a partition. Outside the nodes, only the built-in drivers
    /// are known to avoid that.
    pub(crate) fn confines_clients(&self) -> bool {
        let target = &self.plan.target;
        target.clients == Clients::Beside
            || self.plan.workload.shell.is_none() && !target.has_driver("external")
    }

    fn basis(&self, operation: &Operation, own: &Name) -> Option<Basis> {
        let (target, workload) = (&self.plan.target, &self.plan.workload);
        let is_direct = || DIRECT_DRIVERS.iter().any(|it| target.has_driver(it));
        if is_routed(operation) {
            None
        } else if self.requests.responder(operation).is_some() {
            Some(Basis::Request)
        } else if operation.f == Function::ReplicaRead && self.plan.inspects_replicas() {
            Some(Basis::ReplicaRead)
        } else if workload.code().is_none() && self.requests.has_destination(operation) {
            Some(Basis::Request)
        } else if workload.shell.is_none() && is_direct() {
            Some(Basis::Driver)
        } else {
            self.reaches_only(operation, own).then_some(Basis::OnlyReachable)
        }
    }

    fn reaches_only(&self, operation: &Operation, own: &Name) -> bool {
        let isolates = |it: &Partition| {
            it.began <= operation.invoke
                && end(operation) <= it.heal_commanded
                && it.proof == Proof::Confirmed
                && it.side(own).is_some_and(|side| it.components[side].len() == 1)
        };
        matches!(self.plan.target.nodes.database(), [only] if only.name == *own)
            || self.confines_clients() && self.cluster.partitions.iter().any(isolates)
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_store::requests::{ExchangeRecord, RequestRecord};

    use super::*;
    use crate::input::requests::Requests;
    use crate::synthetic;

    /// n1 is isolated from 100 to 200.
    fn run(driver: &str, operation: &str) -> RunData {
        let mut run = synthetic::of_operations(operation, 1);
        run.plan.target.driver = Some(driver.into());
        run.cluster.partitions.push(synthetic::fault_window(100, 200));
        run
    }

    fn place(run: &RunData) -> String {
        run.actor(&run.history.operations[0]).place()
    }

    #[test]
    fn a_server_is_named_only_if_the_request_cannot_have_gone_elsewhere() {
        for (driver, operation, expected) in [
            ("zookeeper", "2 write 1 10..11", "n2"),
            ("zookeeper", "2 txn [[w x 1]] 10..11", "client of n2"),
            ("postgres", "2 write 1 10..11", "client of n2"),
            ("postgres", "2 replica-read -> 1 10..11", "n2"),
            ("postgres", "1 write 1 110..111", "n1"),
            ("postgres", "1 write 1 199..201", "client of n1"),
            ("postgres", "2 write 1 110..111", "client of n2"),
        ] {
            assert_eq!(place(&run(driver, operation)), expected, "{driver}: {operation}");
        }
    }

    #[test]
    fn a_replica_read_that_was_sent_as_an_ordinary_read_names_no_server() {
        let mut run = run("postgres", "2 replica-read -> 1 10..11");
        run.plan.target.replication.replica_reads = Some(false);
        assert_eq!(place(&run), "client of n2");
    }

    #[test]
    fn an_external_driver_outside_the_nodes_may_cross_a_partition() {
        let mut run = run("external", "1 write 1 110..111");
        assert_eq!(place(&run), "n1");
        run.plan.target.clients = Clients::Outside;
        assert_eq!(place(&run), "client of n1");
    }

    #[test]
    fn a_recorded_request_names_its_destination() {
        let mut run = run("redis", "2 write 1 10..11");
        assert_eq!(place(&run), "client of n2");
        let sent =
            ExchangeRecord { retry: 0, node: "n2".into(), request: "SET".into(), response: None };
        let operation = run.history.operations[0].index;
        let record = RequestRecord { operation, exchanges: vec![sent], ..Default::default() };
        run.requests = Requests::new([record]);
        assert_eq!(place(&run), "n2");
    }
}
