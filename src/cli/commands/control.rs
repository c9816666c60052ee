//! `splitbrain inject`, `status` and `revert`: the clients of the control socket.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;

use serde_json::json;
use splitbrain_run::console::protocol::{
    self, CONTROL, NodeCondition, NodeStatus, Request, Response, SOCKET_VARIABLE, Status,
};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{self, Screen};
use splitbrain_support::text;

use super::shell::run_directories;
use super::{harness_error, refuse};
use crate::cli::messages::rendered_errors;
use crate::cli::{ControlArgs, InjectArgs, RevertArgs};

pub fn inject(arguments: &InjectArgs) -> Exit {
    send(&arguments.control, &Request::Inject { fault: arguments.fault.clone() })
}

pub fn revert(arguments: &RevertArgs) -> Exit {
    send(&arguments.control, &Request::Revert { id: arguments.id, wait: arguments.wait })
}

pub fn status(arguments: &ControlArgs) -> Exit {
    send(arguments, &Request::Status)
}

fn send(arguments: &ControlArgs, request: &Request) -> Exit {
    let stream = match (&arguments.run, std::env::var(SOCKET_VARIABLE)) {
        (None, Ok(socket)) => connect_to_own_run(&socket),
        (root, _) => connect(root.as_deref().unwrap_or(Path::new("results"))),
    };
    let response = match stream {
        Ok(stream) => protocol::call(stream, request)
            .unwrap_or_else(|error| Response::Failed(format!("no response from the run: {error}"))),
        Err(reason) => Response::Rejected(reason),
    };
    let (value, lines) = match &response {
        Response::Rejected(error) | Response::Failed(error) => {
            if arguments.json {
                println!("{}", json!({ "error": error }));
            }
            return match (&response, rendered_errors(error)) {
                // The count that closes the planner's errors applies only to `run`.
                (Response::Rejected(_), Some(errors)) => {
                    eprintln!("{errors}");
                    Exit::BadArguments
                }
                (Response::Rejected(_), None) => refuse(error),
                _ => harness_error(error),
            };
        }
        Response::NotReady { reverted, reason } => {
            if arguments.json {
                println!("{:#}", json!({ "reverted": reverted, "error": reason }));
            }
            screen::say(format!("splitbrain: reverted, but {}", text::plain(reason)));
            return Exit::Unknown;
        }
        Response::Status(status) => (json!(status), table(status)),
        Response::Injected(it) if it.active => (json!(it), format!("{}  {}\n", it.id, it.title())),
        Response::Injected(it) => (json!(it), format!("{}  {} (done)\n", it.id, it.title())),
        Response::Reverted(faults) => {
            let line = |it: &protocol::FaultStatus| format!("reverted {}  {}\n", it.id, it.title());
            let lines = match faults.is_empty() {
                true => "no fault is in effect\n".into(),
                false => faults.iter().map(line).collect(),
            };
            (json!({ "reverted": faults }), lines)
        }
    };
    match arguments.json {
        true => println!("{value:#}"),
        false => print!("{lines}"),
    }
    Exit::Valid
}

/// Never falls back to a cluster of `up`, which the command is not testing.
fn connect_to_own_run(socket: &str) -> Result<UnixStream, String> {
    if socket.is_empty() {
        return Err("a command cannot control faults in `audit` or `hunt`, or with \
                    `--after-recovery`. Use `splitbrain up -- COMMAND`"
            .into());
    }
    protocol::connect_to(socket)
        .map_err(|error| format!("cannot reach the run that ${SOCKET_VARIABLE} names: {error}"))
}

/// Connects to the cluster under `root` that came up last.
fn connect(root: &Path) -> Result<UnixStream, String> {
    let ready = |run: &Path| run.join(CONTROL).metadata().and_then(|data| data.modified()).ok();
    let mut runs = run_directories(root);
    runs.sort_by_key(|run| std::cmp::Reverse(ready(run)));
    let mut denied = None;
    for run in runs {
        match protocol::connect(&run) {
            Ok(stream) => return Ok(stream),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                denied = Some(format!("cannot control the cluster of {}: {error}", run.display()));
            }
            Err(_) => {}
        }
    }
    Err(denied.unwrap_or_else(|| {
        format!(
            "no cluster is up under {}. Start one with `splitbrain up`, or specify its directory \
             with --run DIR",
            root.display()
        )
    }))
}

/// The nodes and the faults in effect.
pub(super) fn table(status: &Status) -> String {
    let width = status.nodes.iter().map(|node| node.title().len()).max().unwrap_or_default();
    let row = |node: &NodeStatus| {
        let address = node.address.map(|address| address.to_string()).unwrap_or_default();
        let state = match node.state {
            NodeCondition::Up => "up",
            NodeCondition::Paused => "paused",
            NodeCondition::Down => "down",
            NodeCondition::Removed => "removed",
        };
        let role = if status.leader.as_ref() == Some(&node.name) { ", leader" } else { "" };
        format!("  {:width$}  {address:21}  {state}{role}", node.title())
    };
    let mut lines = vec![format!("{} is up", status.target)];
    lines.extend(status.nodes.iter().map(row));
    lines.extend(status.web.iter().map(|url| format!("Live page: {url}")));
    if let Some(note) = &status.note {
        lines.extend(screen::wrap(note, Screen::stdout().columns));
    }
    lines.push(if status.faults.is_empty() { "No faults" } else { "Faults" }.into());
    let faults = status.faults.iter();
    lines.extend(faults.map(|fault| format!("  {}  {}", fault.id, text::plain(fault.title()))));
    lines.join("\n") + "\n"
}
