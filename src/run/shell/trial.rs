//! Runs the `setup`, and tries each command before the first fault.
//!
//! A follower may reject a command and a new cluster may have no leader yet, so one that fails is repeated at
//! each node in turn.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::DataType::Counter;
use splitbrain_checkers::history::{Function, Kind, Value};
use splitbrain_checkers::invariants::INVARIANT;
use splitbrain_targets::driver::{Client, Reply, Request};
use splitbrain_targets::exchange::{ClientId, Ids};
use tokio::time::{Instant, sleep, timeout};

use super::Commands;
use super::client::ShellClient;
use crate::run::clients::{ClientGroup, NodeClients};
use crate::run::show_requests::Attempt;
use crate::support::error::HarnessFault;
use crate::support::progress::{Progress, Update};
use crate::support::text;
use crate::workload::Objects;
use crate::workload::final_reads::SettleClient;
use crate::workload::script::Text;
use crate::workload::shell::operations_of;

/// How long failures are repeated if the cluster is known to be ready, and otherwise.
const PATIENCE: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(30)];
const PAUSE: Duration = Duration::from_millis(250);
const SETUP_TIMEOUT: Duration = Duration::from_secs(600);

struct Failure<'a> {
    command: &'a Text,
    node: &'a NodeClients,
    error: String,
}

struct Trial<'a> {
    commands: &'a Arc<Commands>,
    group: &'a ClientGroup,
    progress: &'a Progress,
    /// The node at which the last command succeeded comes first.
    nodes: Vec<&'a NodeClients>,
    /// Set by the first failure of a series.
    deadline: Option<Instant>,
    failures: Vec<Failure<'a>>,
}

/// Does nothing for a workload without `shell`.
pub(in crate::run) async fn run(
    group: &ClientGroup,
    progress: &Progress,
) -> Result<(), HarnessFault> {
    let Some(commands) = &group.commands else { return Ok(()) };
    progress.show(&Update { phase: "trying the commands".into(), ..Update::default() });
    let nodes = group.serving().collect();
    let mut trial =
        Trial { commands, group, progress, nodes, deadline: None, failures: Vec::new() };
    trial.set_up().await;
    if trial.failures.is_empty() {
        trial.try_commands().await;
    }
    let count = text::count(trial.failures.len(), "command", "commands");
    let mut message = format!("{count} failed before any fault");
    for Failure { command, node, error } in &trial.failures {
        let name =
            commands.shell.all().find(|it| std::ptr::eq(it.1, *command)).map_or("", |it| it.0);
        let place =
            format!("{}:{}: `{name}` at {}", commands.shell.script.file, command.line, node.node);
        message += &format!("\n{}", text::plain(&place));
        let error = group.shared.recorder.mask_error(error);
        message.extend(error.lines().map(|line| format!("\n  | {}", text::plain(line))));
    }
    if trial.failures.is_empty() { Ok(()) } else { Err(HarnessFault::Sandbox(message)) }
}

impl<'a> Trial<'a> {
    async fn set_up(&mut self) {
        for command in &self.commands.shell.script.setup {
            let attempt = async |trial: &Self, node| {
                let (client, own) = (trial.client(node), command.clone());
                let result =
                    execute(node, async move { within(SETUP_TIMEOUT, client.set_up(&own)).await });
                result.await.map(drop).map_err(|error| Failure { command, node, error })
            };
            if self.failures.is_empty() {
                self.repeat(attempt).await;
            }
        }
    }

    async fn try_commands(&mut self) {
        let Commands { plan, shell, .. } = &**self.commands;
        let (workload, objects) = (&plan.workload, self.objects());
        let random = &mut ChaCha8Rng::seed_from_u64(plan.seed);
        let mut reads = objects.source().map(|it| it.final_reads()).unwrap_or_default();
        if let Some(key) = objects.keys().first() {
            reads.extend(workload.data_type.read(key));
            reads.extend(
                shell
                    .command("replica-read")
                    .map(|_| workload.data_type.question(Function::ReplicaRead, key)),
            );
        }
        for read in &reads {
            self.repeat(async |trial, node| trial.read_initial_state(node, read).await).await;
        }
        for command in
            workload.script().iter().flat_map(|it| &it.transactions).filter(|it| it.weight > 0)
        {
            self.try_requests(|| objects.source()?.write_to(&command.name, random)).await;
        }
        for f in operations_of(workload.data_type).iter().map(|it| Function::from_name(it.name)) {
            if f != Function::Read && workload.operations.get(&f) > Some(&0) {
                self.try_requests(|| Some(objects.request(&f, 0, random))).await;
            }
        }
        // Only a read with data shows whether its output has the right shape.
        for read in reads {
            self.try_requests(|| Some(read.clone())).await;
        }
    }

    async fn try_requests(&mut self, mut draw: impl FnMut() -> Option<Request>) {
        self.repeat(async |trial, node| {
            let (client, mut next) = (ClientId::default(), draw());
            while let Some(request) = next {
                let value = trial.send(node, client, &request).await?;
                next = value
                    .and_then(|it| trial.objects().ended(&request, Kind::Ok, &it))
                    .map(|it| it.1);
            }
            Ok(())
        })
        .await;
    }

    /// No node may return what the checks would report, such as a replica that has yet to apply the setup.
    async fn read_initial_state(
        &self,
        first: &'a NodeClients,
        read: &Request,
    ) -> Result<(), Failure<'a>> {
        let copies = self.commands.plan.workload.data_type.copies;
        for &node in &self.nodes {
            let value = match self.send(node, ClientId::default(), read).await {
                Err(failure) if node.node == first.node => return Err(failure),
                result => result.ok().flatten().unwrap_or_default(),
            };
            let is_empty = [Value::Nil, Value::list([])].contains(&value)
                || copies == Some(Counter) && value == Value::Int(0);
            let error = match value.as_pair() {
                Some((Value::Int(1..), lines)) if read.f.as_str() == INVARIANT => {
                    format!("it is violated before any command has run:\n{lines}")
                }
                _ if copies.is_some() && !is_empty => format!(
                    "it returned {value:#} before any write. Print nothing for a missing key, and \
                     use `$KEY` or clear the data in `setup`"
                ),
                _ => continue,
            };
            return Err(self.failure(node, read, error));
        }
        Ok(())
    }

    /// Notes the failure if the attempt succeeds at no node.
    async fn repeat(
        &mut self,
        mut attempt: impl AsyncFnMut(&Self, &'a NodeClients) -> Result<(), Failure<'a>>,
    ) {
        let target = &self.group.target;
        let is_ready = target.is_attached()
            || target.operations.contains(&Function::Read)
            || target.nodes.database().iter().all(|it| it.site.tells_when_ready());
        loop {
            let mut first = None;
            for _ in 0..self.nodes.len() {
                let Err(failure) = attempt(self, self.nodes[0]).await else {
                    self.deadline.take_if(|_| self.failures.is_empty());
                    return;
                };
                first.get_or_insert(failure);
                self.nodes.rotate_left(1);
            }
            let Some(failure) = first else { return };
            let now = Instant::now();
            if self.deadline.is_none() {
                let phase =
                    format!("trying again after {}", text::plain(&text::excerpt(&failure.error)));
                self.progress.show(&Update { phase, ..Update::default() });
            }
            if now >= *self.deadline.get_or_insert(now + PATIENCE[usize::from(!is_ready)]) {
                if self.failures.iter().all(|it| !std::ptr::eq(it.command, failure.command)) {
                    self.failures.push(failure);
                }
                return;
            }
            sleep(PAUSE).await;
        }
    }

    /// A single object has no keys to spare, so the checks must know of the writes to it.
    fn records_writes(&self) -> bool {
        let plan = &self.commands.plan;
        plan.workload.data_type.stores_data() && plan.may_have_one_object()
    }

    fn objects(&self) -> &'a Objects {
        let shared = &*self.group.shared;
        if self.records_writes() { &shared.objects } else { &shared.warm_up_objects }
    }

    /// The result, or `None` for a refusal that the operation allows.
    async fn send(
        &self,
        node: &'a NodeClients,
        id: ClientId,
        request: &Request,
    ) -> Result<Option<Value>, Failure<'a>> {
        let result = if self.records_writes() && Class::of(&request.f) == Some(Class::Write) {
            match node.send(vec![request.clone()]).await.pop() {
                Some(done) if done.answered() => Ok(done.error.is_none().then_some(done.output)),
                done => Err(done.and_then(|it| it.error).unwrap_or_default().to_string()),
            }
        } else {
            let (mut client, request, name) =
                (self.client(node), request.clone(), node.node.clone());
            let limit = self.commands.plan.workload.timeout;
            let reply = async move {
                let work = pin!(within(limit, client.request(&request)));
                let attempt =
                    Attempt { node: &name, request: &request, retry: 0, ids: Ids::next_of(id) };
                attempt.run(false, work).await.0
            };
            execute(node, reply).await
        };
        result.map_err(|error| self.failure(node, request, error))
    }

    fn failure(&self, node: &'a NodeClients, request: &Request, error: String) -> Failure<'a> {
        let command = self.commands.shell.command_for(request).expect("the plan has every command");
        Failure { command, node, error }
    }

    fn client(&self, at: &NodeClients) -> ShellClient {
        let cluster = &self.group.shared.cluster;
        let node = cluster.nodes.iter().find(|it| it.name == at.node).expect("clients have a node");
        ShellClient::new(self.commands, cluster, node)
    }
}

async fn within(limit: Duration, command: impl Future<Output = Reply>) -> Reply {
    let reply = timeout(limit, command).await;
    reply.unwrap_or_else(|_| Reply::Info(format!("timed out after {}", text::duration(limit))))
}

async fn execute(
    node: &NodeClients,
    command: impl Future<Output = Reply> + Send + 'static,
) -> Result<Option<Value>, String> {
    match node.run(command).await? {
        Reply::Ok(value) => Ok(Some(value)),
        Reply::Mismatch => Ok(None),
        Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) => Err(error),
    }
}
