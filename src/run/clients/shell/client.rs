//! Turns a request into a command's environment, and its exit status into a reply.

use std::ffi::OsString;
use std::os::unix::process::ExitStatusExt;
use std::process::Output;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_checkers::invariants::{INVARIANT, TRANSACTION, printed};
use splitbrain_support::text;
use splitbrain_targets::driver::{Client, Cluster, Node, Reply, Request};
use splitbrain_targets::exchange::{self, Ids};
use splitbrain_targets::types::{Answer, Operation, told};
use splitbrain_workload::script::Text;
use splitbrain_workload::types::shell::{REFUSED, mentions, operations_of, output, unreadable};

use super::process::Process;
use super::{Commands, KEPT};

type Variables = Vec<(String, String)>;

pub(super) struct ShellClient {
    commands: Arc<Commands>,
    cluster: Cluster,
    node: Node,
}

#[async_trait]
impl Client for ShellClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let (commands, f) = (&*self.commands, request.f.as_str());
        let Some(command) = commands.shell.command_for(request) else {
            return Reply::Fail(format!("`shell` has no command for `{f}`"));
        };
        let operation =
            operations_of(commands.plan.workload.data_type).iter().find(|it| it.name == f);
        let output = match self.execute(command, arguments(request)).await {
            Ok(output) => output,
            Err(reply) => return reply,
        };
        match output.status.code() {
            Some(0) => told(request, self.result(f, operation, &output)),
            Some(REFUSED)
                if f == TRANSACTION || operation.is_some_and(|it| it.refusal.is_some()) =>
            {
                Reply::Mismatch
            }
            Some(REFUSED) => Reply::Fail(self.describe(&output)),
            _ => Reply::Info(self.describe(&output)),
        }
    }
}

impl ShellClient {
    pub fn new(commands: &Arc<Commands>, cluster: &Cluster, node: &Node) -> ShellClient {
        ShellClient { commands: Arc::clone(commands), cluster: cluster.clone(), node: node.clone() }
    }

    pub async fn set_up(&self, command: &Text) -> Reply {
        match self.execute(command, Vec::new()).await {
            Ok(output) if output.status.success() => Reply::Ok(Value::Nil),
            Ok(output) => Reply::Info(self.describe(&output)),
            Err(reply) => reply,
        }
    }

    async fn execute(&self, command: &Text, arguments: Variables) -> Result<Output, Reply> {
        let Commands { shell, bash, secrets, .. } = &*self.commands;
        let Ids { client, request, .. } = Ids::take();
        let ids = [("CLIENT", client), ("REQUEST", request)]
            .map(|(name, id)| (name.to_string(), id.to_string()));
        exchange::sending(&self.node.name, || {
            let shown = arguments.iter().chain(&ids).filter(|it| mentions(command, &it.0));
            let assignments = shown.map(|(name, value)| format!("{name}={value} "));
            secrets
                .mask_text(&(String::from_iter(assignments) + command.text.trim()))
                .replace('\n', " ⏎ ")
        });
        // The last value of a name counts, so the user's parameters win.
        let mut variables = self.commands.variables.at(&self.cluster, &self.node);
        // A workload with `shell` may have its own `$URL`.
        let url = self.commands.launcher.as_ref().and_then(|it| it.url(&self.cluster, &self.node));
        let own = url.map(|it| ("URL".to_string(), it)).into_iter().chain(ids).chain(arguments);
        variables.extend(own.map(|(name, value)| (name, OsString::from(value))));
        // The store must not be blamed for a host that cannot start processes.
        let process =
            Process::start(bash, &command.text, &shell.directory, &variables).map_err(|error| {
                Reply::Broken(format!(
                    "cannot start bash in {}: {error}",
                    shell.directory.display()
                ))
            })?;
        let output = process.output().await.map_err(|error| Reply::Info(error.to_string()))?;
        exchange::received(|| match self.text_of(&output) {
            text if text.is_empty() => status(&output),
            text => format!("{}: {text}", status(&output)),
        });
        if let Some(latest) = &mut *self.commands.trial_output() {
            *latest = self.describe(&output);
        }
        Ok(output)
    }

    fn result(&self, f: &str, operation: Option<&Operation>, output: &Output) -> Reply {
        let stdout = String::from_utf8_lossy(&output.stdout);
        let masked = || self.commands.secrets.mask_text(stdout.trim());
        let is_padded = self.commands.plan.workload.data.value_size.is_some();
        match f {
            TRANSACTION => Reply::Ok(printed(1, "")),
            INVARIANT
                if stdout.trim().is_empty()
                    && output::has_error(&String::from_utf8_lossy(&output.stderr)) =>
            {
                Reply::Info(self.describe(output))
            }
            INVARIANT => {
                let start = String::from_iter(masked().chars().take(KEPT));
                Reply::Ok(printed(stdout.trim().lines().count(), &start))
            }
            _ => match output::parse(
                &stdout,
                operation.map_or(Answer::Nothing, |it| it.answer),
                is_padded,
            ) {
                Ok(value) => Reply::Ok(value),
                Err(expected) => Reply::Info(unreadable(&text::excerpt(&masked()), expected)),
            },
        }
    }

    /// The exit status with the end of the output, where programs print the cause.
    fn describe(&self, output: &Output) -> String {
        let text = self.text_of(output);
        match text.char_indices().nth_back(KEPT) {
            _ if text.is_empty() => format!("{} without output", status(output)),
            Some((start, _)) => format!("{}: …{}", status(output), &text[start..]),
            None => format!("{}: {text}", status(output)),
        }
    }

    fn text_of(&self, Output { stdout, stderr, .. }: &Output) -> String {
        let [stdout, stderr] = [stdout, stderr].map(|it| String::from_utf8_lossy(it));
        self.commands.secrets.mask_text(format!("{}\n{stderr}", stdout.trim()).trim())
    }
}

fn status(Output { status, .. }: &Output) -> String {
    match status.code() {
        Some(code) => format!("exit {code}"),
        None => format!("signal {}", status.signal().unwrap_or_default()),
    }
}

/// The variables that come from the request.
fn arguments(Request { f, key, value }: &Request) -> Variables {
    let variable = |name: &str, value: &Value| match value {
        Value::Nil => (name.to_string(), String::new()),
        Value::Text(text) => (name.to_string(), text.to_string()),
        other => (name.to_string(), serde_json::json!(other).to_string()),
    };
    let items = if let Value::List(items) = value { &items[..] } else { &[] };
    let named = items.iter().filter_map(Value::as_pair);
    let mut variables = vec![("KEY".to_string(), key.to_string()), variable("VALUE", value)];
    match (f.as_str(), value.as_pair()) {
        (TRANSACTION | INVARIANT, _) => {
            return named.map(|(name, value)| variable(&name.to_string(), value)).collect();
        }
        (_, Some((expected, new))) if *f == Function::Cas => {
            variables.extend([variable("EXPECTED", expected), variable("NEW", new)]);
        }
        _ => variables
            .extend(named.map(|(name, value)| variable(&name.to_string().to_uppercase(), value))),
    }
    variables
}
