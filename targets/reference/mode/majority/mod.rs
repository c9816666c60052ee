//! Raft (Ongaro and Ousterhout, USENIX ATC 2014) by the crate openraft.
//!
//! Followers forward everything to the leader. Writes and compare-and-set go through the log and
//! are answered when a majority has them; reads are answered by the leader after a majority has
//! confirmed that it still leads (the read index, section 6.4 of Ongaro's thesis). A leader that
//! has not heard a majority for a second refuses at once.
//!
//! A follower that was cut off has stood for election in vain and comes back with a higher term,
//! which costs an election after the heal: openraft 0.9 has no pre-vote.

mod admin;
mod lease;
mod machine;
mod network;
mod read_index;
mod storage;
mod watch;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use openraft::raft::{AppendEntriesRequest, InstallSnapshotRequest, VoteRequest};
use openraft::{ChangeMembers, EmptyNode, LogIdOptionExt, Raft, RaftMetrics, SnapshotPolicy};
use serde::{Deserialize, Serialize};
use tokio::time::{Duration, sleep, timeout};

use self::lease::Lease;
use self::machine::Machine;
use self::network::Network;
use self::read_index::ReadIndex;
use self::storage::LogStore;
use super::{Mode, Starting};
use crate::driver::{Reply, Request};
use crate::reference::StartError;
use crate::reference::admin::Admin;
use crate::reference::bug::Bug;
use crate::reference::events::Changes;
use crate::reference::objects::Seen;
use crate::reference::operation::{Answer, Operation, Value};
use crate::reference::peers::{MESSAGE_LIMIT, OPERATION_LIMIT, Peers};
use crate::reference::replica::{MessageError, Node, Replica, Role, Status, decode, encode};

pub const MODE: Mode = Mode {
    name: "majority",
    types: &["watch"],
    bugs: &[
        Bug::AcknowledgeBeforeCommit,
        Bug::AcknowledgeBeforeFsync,
        Bug::CasIgnoresExpected,
        Bug::DefragmentInPlace,
        Bug::EarlyProgress,
        Bug::ForgetCompaction,
        Bug::JoinWithoutHistory,
        Bug::LoseWriteOnFailover,
        Bug::OverlapBatches,
        Bug::ReadBeforeCatchUp,
        Bug::ReadFromDeposedLeader,
        Bug::RemovedMemberVotes,
        Bug::SendAgain,
        Bug::SnapshotAheadOfData,
        Bug::SortEventsByKey,
        Bug::SplitRevision,
        Bug::StaleCache,
        Bug::TimerLease,
        Bug::WallClockLease,
    ],
    start: |node| start(node, Reads::Leader),
};

/// Who answers reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reads {
    Leader,
    /// Every node, from what it has applied.
    OwnState,
}

/// With send-again.
const SENDS_AGAIN_AFTER: Duration = Duration::from_millis(300);

/// How long a change of the members may take.
const CHANGE_LIMIT: Duration = Duration::from_secs(2);

/// A leader whom no majority has answered for so long refuses everything at once.
const SILENCE_LIMIT: Duration = Duration::from_secs(1);

openraft::declare_raft_types!(
    pub Types:
        D = Command,
        R = Answer,
        Node = EmptyNode,
        SnapshotData = std::io::Cursor<Vec<u8>>,
);

/// The payload of a log entry.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Command {
    Register(Operation),
    Watch(Changes),
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Forward(Operation),
    ForwardChanges(Changes),
    SetMember(String, bool),
    RemoveLearner(String),
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    InstallSnapshot(InstallSnapshotRequest<Types>),
    /// The leader asks its successor to start an election.
    TimeoutNow,
}

struct Majority {
    node: Node,
    reads: Reads,
    raft: Raft<Types>,
    read_index: ReadIndex,
    lease: Arc<Lease>,
    machine: Machine,
    log: LogStore,
    /// Locked during a leader transfer.
    transfer: tokio::sync::Mutex<()>,
    /// Whether this is a new member whose addition is not committed yet.
    is_joining: Arc<AtomicBool>,
}

pub fn start(node: Node, reads: Reads) -> Starting {
    Box::pin(async move {
        if node.joins && node.bug == Bug::RemovedMemberVotes {
            // The bug keeps the predecessor as a learner, and a leader panics if a learner's log shrinks.
            request_change(&node.peers, &Message::RemoveLearner(node.name.clone())).await;
        }
        let (journal, records) = node.open_journal()?;
        let log = LogStore::new(journal, records);
        let machine = Machine::new(log.clone(), node.bug);
        let raft = Raft::new(
            node.index,
            Arc::new(config()?),
            Network(node.peers.clone()),
            log.clone(),
            machine.clone(),
        )
        .await
        .map_err(|error| StartError::Raft(error.to_string()))?;
        if node.index == 1 && !node.joins {
            node.tasks.spawn(initialize(raft.clone(), node.peers.clone()));
        }
        let is_joining = Arc::new(AtomicBool::new(node.joins));
        if node.joins {
            node.tasks.spawn(join(node.name.clone(), node.peers.clone(), is_joining.clone()));
        }
        if node.bug == Bug::LoseWriteOnFailover {
            node.tasks.spawn(lose_writes(raft.clone(), node.index, machine.clone()));
        }
        let (read_index, serve) = ReadIndex::new(raft.clone());
        node.tasks.spawn(serve);
        let lease = Arc::new(Lease::new(node.bug));
        if node.bug == Bug::TimerLease {
            node.tasks.spawn(count_ticks(lease.clone()));
        }
        let transfer = tokio::sync::Mutex::default();
        let replica =
            Majority { node, reads, raft, read_index, lease, machine, log, transfer, is_joining };
        Ok(Arc::new(replica) as Arc<dyn Replica>)
    })
}

fn config() -> Result<openraft::Config, StartError> {
    let config = openraft::Config {
        cluster_name: "splitbrain-reference".to_owned(),
        // Also the time limit of every message to a follower.
        heartbeat_interval: 100,
        election_timeout_min: 300,
        election_timeout_max: 450,
        // Few enough for that limit on a busy machine, or a follower could never catch up.
        max_payload_entries: 50,
        snapshot_policy: SnapshotPolicy::Never,
        // Only `compact` purges the log.
        max_in_snapshot_log_to_keep: u64::MAX,
        snapshot_max_chunk_size: 64 << 10,
        install_snapshot_timeout: 5_000,
        replication_lag_threshold: u64::MAX,
        ..openraft::Config::default()
    };
    config.validate().map_err(|error| StartError::Raft(error.to_string()))
}

/// The first node founds the cluster when it reaches every other node.
async fn initialize(raft: Raft<Types>, peers: Arc<Peers>) {
    for peer in peers.others() {
        while !peers.reaches(peer, MESSAGE_LIMIT).await {
            sleep(Duration::from_millis(50)).await;
        }
    }
    let members: BTreeSet<u64> = (1..=peers.all().len() as u64).collect();
    // Refused if the cluster is there already (after a restart), which is as well.
    let _ = raft.initialize(members).await;
}

/// A new member requests its own addition. If it were added earlier, its predecessor could still
/// acknowledge entries under the same ID, and Raft does not allow a member to lose those.
async fn join(name: String, peers: Arc<Peers>, is_joining: Arc<AtomicBool>) {
    request_change(&peers, &Message::SetMember(name, true)).await;
    is_joining.store(false, Ordering::Relaxed);
}

/// Retries until the leader has committed the membership change.
async fn request_change(peers: &Peers, request: &Message) {
    loop {
        for peer in peers.others() {
            let response = peers.call::<_, Result<(), String>>(peer, request, CHANGE_LIMIT).await;
            if matches!(response, Ok(Ok(()))) {
                return;
            }
        }
        sleep(Duration::from_millis(50)).await;
    }
}

/// The bug lose-write-on-failover: drops the last entries whenever this node begins to lead.
async fn lose_writes(raft: Raft<Types>, own: u64, machine: Machine) {
    let mut metrics = raft.metrics();
    let mut led = false;
    while metrics.changed().await.is_ok() {
        let leads = metrics.borrow_and_update().current_leader == Some(own);
        if leads && !led {
            machine.lose_last_entries();
        }
        led = leads;
    }
}

/// The bug timer-lease: the only time that its leader knows.
async fn count_ticks(lease: Arc<Lease>) {
    loop {
        sleep(lease::TICK).await;
        lease.tick();
    }
}

/// Raft numbers the nodes from 1 in the order of the cluster.
fn name_of(peers: &Peers, id: u64) -> String {
    peers.all()[id as usize - 1].clone()
}

impl Majority {
    fn leader(&self) -> Option<String> {
        let leader = self.raft.metrics().borrow().current_leader;
        leader.map(|id| name_of(&self.node.peers, id))
    }

    fn id_of(&self, node: &str) -> Result<u64, String> {
        let position = self.node.peers.all().iter().position(|name| name == node);
        Ok(position.ok_or_else(|| format!("unknown node {node}"))? as u64 + 1)
    }

    /// Why this node cannot act as the leader now, if so.
    fn rejection(&self, is_write: bool, ignores_majority: bool) -> Option<String> {
        if self.leader().as_deref() != Some(&*self.node.name) {
            Some(format!("{} is not the leader", self.node.name))
        } else if self.lost_majority() && !ignores_majority {
            Some("the leader has not heard from a majority for 1 s".to_owned())
        } else if is_write && self.transfer.try_lock().is_err() {
            Some("a leader transfer is in progress".to_owned())
        } else {
            None
        }
    }

    /// Carries an operation out as the leader.
    async fn lead(&self, operation: Operation) -> Answer {
        if let Some(why) = self.rejection(!operation.is_read(), self.ignores_majority(&operation)) {
            return operation.not_done(why);
        }
        match &operation {
            Operation::Read { key } => self.read(key).await,
            Operation::Write { .. } if self.node.bug == Bug::AcknowledgeBeforeCommit => {
                match self.raft.client_write_ff(Command::Register(operation.clone())).await {
                    Ok(_) => Answer::Done,
                    Err(error) => operation.unknown(error.to_string()),
                }
            }
            Operation::Write { .. } if self.node.bug == Bug::RemovedMemberVotes => {
                tokio::select! {
                    answer = self.write(Command::Register(operation.clone())) => answer,
                    () = self.removed_have_it() => Answer::Done,
                }
            }
            Operation::Write { .. } | Operation::Cas { .. } => {
                self.write(Command::Register(operation)).await
            }
        }
    }

    /// Whether a leader that does not know yet that it is deposed can tell that it is cut off.
    fn lost_majority(&self) -> bool {
        let silence = self.raft.metrics().borrow().millis_since_quorum_ack;
        silence.is_some_and(|silence| Duration::from_millis(silence) > SILENCE_LIMIT)
    }

    /// The bugs that do without a majority.
    fn ignores_majority(&self, operation: &Operation) -> bool {
        match operation {
            Operation::Read { .. } => self.reads_alone(),
            Operation::Write { .. } => {
                matches!(self.node.bug, Bug::AcknowledgeBeforeCommit | Bug::RemovedMemberVotes)
            }
            Operation::Cas { .. } => false,
        }
    }

    /// The bugs with which a leader does not ask whether it still leads.
    fn reads_alone(&self) -> bool {
        match self.node.bug {
            Bug::ReadFromDeposedLeader => true,
            Bug::TimerLease | Bug::WallClockLease => self.lease.holds(),
            _ => false,
        }
    }

    async fn read(&self, key: &str) -> Answer {
        let early = (self.node.bug == Bug::ReadBeforeCatchUp).then(|| self.machine.get(key));
        if !self.reads_alone() {
            let asked = self.lease.now();
            if let Err(why) = self.read_index.confirm().await {
                return Answer::Unavailable(why);
            }
            self.lease.renew(asked);
        }
        Answer::Value(early.unwrap_or_else(|| self.machine.get(key)))
    }

    /// Changes the members as the leader.
    async fn change(&self, node: &str, is_member: bool) -> Result<(), String> {
        let id = self.id_of(node)?;
        let change = match is_member {
            true => ChangeMembers::AddVoters([(id, EmptyNode {})].into()),
            false => ChangeMembers::RemoveVoters([id].into()),
        };
        self.commit_change(change).await
    }

    async fn remove_learner(&self, node: &str) -> Result<(), String> {
        self.commit_change(ChangeMembers::RemoveNodes([self.id_of(node)?].into())).await
    }

    async fn commit_change(&self, change: ChangeMembers<u64, EmptyNode>) -> Result<(), String> {
        let goes_on = self.node.bug == Bug::RemovedMemberVotes;
        match timeout(CHANGE_LIMIT, self.raft.change_membership(change, goes_on)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err("the membership change timed out".to_owned()),
        }
    }

    /// The bug removed-member-votes: waits until this node and those that were let go have what comes next,
    /// and are as many as a majority.
    async fn removed_have_it(&self) {
        let mut metrics = self.raft.metrics();
        let before = metrics.borrow().last_log_index;
        let have_it = |metrics: &RaftMetrics<u64, EmptyNode>| {
            let voters = self.machine.voters();
            let last = metrics.last_log_index;
            let copies = metrics.replication.iter().flatten();
            let removed = copies.filter(|(id, copy)| {
                !voters.contains(id) && copy.is_some_and(|copy| Some(copy.index) >= last)
            });
            last > before && 1 + removed.count() > voters.len() / 2
        };
        if metrics.wait_for(have_it).await.is_err() {
            std::future::pending().await
        }
    }

    /// Once Raft has it, only its commit is a definite answer: even when this node is deposed,
    /// the next leader may have the entry.
    async fn write(&self, command: Command) -> Answer {
        match timeout(OPERATION_LIMIT, self.raft.client_write(command)).await {
            Ok(Ok(committed)) => committed.data,
            Ok(Err(error)) => Answer::Indeterminate(error.to_string()),
            Err(_) => Answer::Indeterminate("the commit timed out and may still succeed".into()),
        }
    }
}

#[async_trait]
impl Replica for Majority {
    async fn execute(&self, operation: Operation) -> Answer {
        if let (Operation::Read { key }, Reads::OwnState) = (&operation, self.reads) {
            return Answer::Value(self.machine.get(key));
        }
        match self.leader() {
            None => operation.not_done("no leader is known"),
            Some(leader) if leader == self.node.name => self.lead(operation).await,
            Some(leader) => {
                let message = Message::Forward(operation.clone());
                let answer = self.node.peers.forward(&leader, &operation, &message).await;
                if self.node.bug == Bug::SendAgain && matches!(answer, Answer::Indeterminate(_)) {
                    let peers = self.node.peers.clone();
                    self.node.tasks.spawn(async move {
                        sleep(SENDS_AGAIN_AFTER).await;
                        // Nobody waits for this answer.
                        let _ = peers.call::<_, Answer>(&leader, &message, MESSAGE_LIMIT).await;
                    });
                }
                answer
            }
        }
    }

    fn replica_read(&self, key: &str) -> Option<Value> {
        self.machine.get(key)
    }

    async fn object(&self, data_type: &str, request: &Request, seen: &mut Seen) -> Reply {
        match data_type {
            "watch" => self.watch(request, seen).await,
            _ => self.register(data_type, request).await,
        }
    }

    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError> {
        match decode(message)? {
            Message::Forward(operation) => encode(&self.lead(operation).await),
            Message::ForwardChanges(changes) => encode(&self.lead_changes(changes).await),
            Message::SetMember(node, is_member) => encode(&self.change(&node, is_member).await),
            Message::RemoveLearner(node) => encode(&self.remove_learner(&node).await),
            Message::Append(request) => {
                // A deposed leader that has missed this node's replacement sends entries without
                // their predecessor, and openraft would append them.
                let next = request.prev_log_id.next_index();
                if request.entries.first().is_some_and(|entry| entry.log_id.index != next) {
                    let gap = "the entries do not follow `prev_log_id`";
                    return Err(MessageError(serde::de::Error::custom(gap)));
                }
                if self.node.joins
                    && self.node.bug == Bug::JoinWithoutHistory
                    && let Some(decided) = request.leader_commit
                {
                    self.machine.history.get_or_init(|| decided.index);
                }
                encode(&self.raft.append_entries(request).await)
            }
            Message::Vote(request) => encode(&self.raft.vote(request).await),
            Message::InstallSnapshot(request) => encode(&self.raft.install_snapshot(request).await),
            Message::TimeoutNow => {
                encode(&self.raft.trigger().elect().await.map_err(|error| error.to_string()))
            }
        }
    }

    async fn set_member(&self, node: &str, is_member: bool) -> Result<(), String> {
        match self.leader() {
            None => Err("no leader is known".to_owned()),
            Some(leader) if leader == self.node.name => self.change(node, is_member).await,
            Some(leader) => {
                let message = Message::SetMember(node.to_owned(), is_member);
                let answer = self.node.peers.call(&leader, &message, CHANGE_LIMIT).await;
                answer.map_err(|error| error.to_string())?
            }
        }
    }

    async fn admin(&self, operation: Admin) -> Result<(), String> {
        self.run_admin(operation).await
    }

    fn status(&self) -> Status {
        let primary = self.leader();
        let leads = primary.as_deref() == Some(&*self.node.name);
        Status {
            role: if leads { Role::Primary } else { Role::Replica },
            ready: primary.is_some() && !self.is_joining.load(Ordering::Relaxed),
            primary,
        }
    }

    async fn stop(&self) {
        // An error says that it has stopped already.
        let _ = self.raft.shutdown().await;
    }
}
