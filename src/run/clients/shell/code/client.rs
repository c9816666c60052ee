//! Applies the rules of `shell` to the responses of the external driver.

use std::sync::Arc;

use async_trait::async_trait;
use serde_json::{Value as Json, json};
use splitbrain_checkers::history::{Function, Value};
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION, printed};
use splitbrain_support::text;
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request, SessionToken};
use splitbrain_targets::exchange;
use splitbrain_targets::external::ExternalDriver;
use splitbrain_targets::types::{Answer, REPLICA_READ};
use splitbrain_workload::types::shell::code::{AMBIGUOUS, call};
use splitbrain_workload::types::shell::{Code, operations_of, unreadable};

use super::super::{Commands, KEPT};
use super::refusals::{Meaning, Returned, Shape};
use super::threads::Thread;
use super::{Launcher, Processes};

pub(crate) struct CodeClient {
    commands: Arc<Commands>,
    launcher: Arc<Launcher>,
    processes: Arc<Processes>,
    cluster: Cluster,
    node: Node,
    /// It stays with the logical process, as its session.
    thread: Option<Thread>,
    connection: Option<(Arc<ExternalDriver>, Box<dyn Client>)>,
}

impl CodeClient {
    /// Returns when the client's process has loaded the code.
    pub(in super::super) async fn connect(
        commands: &Arc<Commands>,
        (launcher, processes): (&Arc<Launcher>, &Arc<Processes>),
        cluster: &Cluster,
        node: &Node,
    ) -> Result<CodeClient, String> {
        let mut client = CodeClient {
            commands: Arc::clone(commands),
            launcher: Arc::clone(launcher),
            processes: Arc::clone(processes),
            cluster: cluster.clone(),
            node: node.clone(),
            thread: None,
            connection: None,
        };
        client.route().await?;
        Ok(client)
    }

    /// The thread of the next call, and a connection to its process.
    async fn route(&mut self) -> Result<(&mut Thread, &mut Box<dyn Client>), String> {
        let CodeClient { processes, cluster, node, thread, connection, .. } = self;
        let thread = thread.get_or_insert_with(|| processes.threads.take(&node.name));
        let driver = processes.of_thread(thread.number);
        let current = match connection.take().filter(|it| Arc::ptr_eq(&it.0, driver)) {
            Some(current) => current,
            None => {
                let data_type = driver.types().first().copied().unwrap_or_default();
                (Arc::clone(driver), driver.connect_for(data_type, cluster, node).await?)
            }
        };
        Ok((thread, &mut connection.insert(current).1))
    }

    /// Also returns how a host describes the result. It does so in the `session`, in which Python gets its thread.
    async fn send(&mut self, request: &Request) -> (Reply, Option<Returned>) {
        let (is_host, has_threads) =
            (self.launcher.code.file().is_some(), matches!(self.launcher.code, Code::Python(_)));
        let (thread, external) = match self.route().await {
            Ok(route) => route,
            Err(error) => return (Reply::Fail(error), None),
        };
        if !is_host {
            return (external.request(request).await, None);
        }
        if has_threads {
            external.resume_session(Box::new(json!(thread.begin_call())));
        }
        let reply = external.request(request).await;
        thread.end_call();
        let session = external.take_session().and_then(|it| it.downcast::<Json>().ok());
        (reply, session.filter(|it| it.is_object()).and_then(|it| serde_json::from_value(*it).ok()))
    }

    /// The reply to an operation that can be refused, unless its result means success.
    fn doubt(&self, request: &Request, function: &str, returned: &Returned) -> Option<Reply> {
        let meaning = self.launcher.refusals().interpret(function, returned);
        let shown = |text: &str| text::excerpt(&self.shortened(text));
        let advice = || self.launcher.code.refusal_advice();
        match meaning {
            Meaning::Success => None,
            // Only invariants decide such a run.
            Meaning::Misread(_) if request.f.as_str() == TRANSACTION => None,
            Meaning::Misread(empty) => Some(Reply::Broken(format!(
                "`{function}` returned `{}` and then `{}`, so the former may be a refusal. {}",
                shown(&empty),
                shown(&returned.text),
                advice()
            ))),
            Meaning::Ambiguous => {
                let text = shown(&returned.text);
                self.launcher.warn_once(function, || {
                    format!("`{function}` returned `{text}`, which is ambiguous. {}", advice())
                });
                Some(Reply::Info(format!("{AMBIGUOUS} `{text}` of `{function}`")))
            }
        }
    }

    /// One line of limited length, without secrets.
    fn shortened(&self, text: &str) -> String {
        let masked = self.commands.secrets.mask_text(text);
        Vec::from_iter(masked.split_whitespace()).join(" ").chars().take(KEPT).collect()
    }

    fn result(&self, request: &Request, value: Value) -> Reply {
        let workload = &self.commands.plan.workload;
        let f = request.f.as_str();
        let operation = operations_of(workload.data_type).iter().find(|it| it.name == f);
        let allows_text = workload.data.value_size.is_some()
            || operation.is_some_and(|it| matches!(it.answer, Answer::Value | Answer::Steps));
        match (f, &value) {
            (TRANSACTION, _) => Reply::Ok(printed(1, "")),
            (INVARIANT, Value::List(rows)) => {
                let line = |row: &Value| match row {
                    Value::Text(text) => self.shortened(text),
                    other => self.shortened(&other.to_string()),
                };
                let lines = Vec::from_iter(rows.iter().take(KEPT).map(line)).join("\n");
                Reply::Ok(printed(rows.len(), &String::from_iter(lines.chars().take(KEPT))))
            }
            _ if allows_text || has_only_integers(&value) => Reply::Ok(value),
            _ => {
                let shown = text::excerpt(&self.shortened(&json!(value).to_string()));
                Reply::Info(unreadable(&shown, "integers"))
            }
        }
    }
}

#[async_trait]
impl Client for CodeClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let commands = Arc::clone(&self.commands);
        let Some(function) = commands.current().command_for(request) else {
            return Reply::Fail(format!("`code` has no function for `{}`", request.f));
        };
        exchange::sending(&self.node.name, || {
            call(&function.text, &request.f, &request.key, &request.value)
        });
        let mut sent = request.clone();
        if sent.f == Function::ReplicaRead && commands.current().command(REPLICA_READ).is_none() {
            sent.f = Function::Read;
        }
        let (reply, returned) = self.send(&sent).await;
        let reply = match reply {
            Reply::Ok(value) => returned
                .as_ref()
                .and_then(|it| self.doubt(request, &function.text, it))
                .unwrap_or_else(|| self.result(request, value)),
            Reply::Fail(error) => Reply::Fail(self.shortened(&error)),
            Reply::Info(error) => Reply::Info(self.shortened(&error)),
            other => other,
        };
        self.launcher.observe(request, &function.text, &reply);
        let unclear = returned.filter(|it| it.shape != Shape::True);
        let describe = || match &reply {
            Reply::Ok(Value::Nil) => "returned".to_string(),
            Reply::Ok(value) => format!("returned {}", self.shortened(&json!(value).to_string())),
            Reply::Mismatch => "returned false".to_string(),
            Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) => error.clone(),
        };
        exchange::received(describe);
        if let Some(latest) = &mut *commands.trial_output() {
            *latest = describe();
            *self.launcher.unclear_result() = unclear.map(|it| self.shortened(&it.text));
        }
        reply
    }

    fn take_session(&mut self) -> Option<SessionToken> {
        Some(Box::new(self.thread.take()?))
    }

    /// A session that has moved from another node gets a thread of this one.
    fn resume_session(&mut self, token: SessionToken) {
        let thread = token.downcast::<Thread>().ok().filter(|it| it.node == self.node.name);
        self.thread = thread.map(|it| *it).or(self.thread.take());
    }
}

/// Clients write integers, so other text is taken for an error message and never for a value.
fn has_only_integers(value: &Value) -> bool {
    match value {
        Value::List(items) => items.iter().all(has_only_integers),
        other => matches!(other, Value::Nil | Value::Int(_)),
    }
}
