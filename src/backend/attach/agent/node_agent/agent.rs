//! Calls the node agent, `keeper.sh`.

use super::{KeeperError, PROGRAM, Rules, modules};
use crate::access::Machine;

/// Exit codes of the agent.
const TAKEN: i32 = 3;
const LOST: i32 = 4;

/// A command of the agent.
#[derive(Debug, Clone, Copy)]
pub(super) enum Verb {
    Claim,
    Beat,
    Guarded,
    Group,
    Unmark,
    Pause,
    GoOn,
    Stopped,
    Started,
    Launcher,
    Launch,
    Containers,
    Apply,
    Counters,
    Connect,
    Release,
    Heal,
    Places,
    Forget,
    Look,
}

impl Verb {
    pub fn as_str(self) -> &'static str {
        match self {
            Verb::Claim => "claim",
            Verb::Beat => "beat",
            Verb::Guarded => "guarded",
            Verb::Group => "group",
            Verb::Unmark => "unmark",
            Verb::Pause => "pause",
            Verb::GoOn => "go-on",
            Verb::Stopped => "stopped",
            Verb::Started => "started",
            Verb::Launcher => "launcher",
            Verb::Launch => "launch",
            Verb::Containers => "containers",
            Verb::Apply => "apply",
            Verb::Counters => "counters",
            Verb::Connect => "connect",
            Verb::Release => "release",
            Verb::Heal => "heal",
            Verb::Places => "places",
            Verb::Forget => "forget",
            Verb::Look => "look",
        }
    }

    /// Whether it concerns the whole network namespace, and not one node in it.
    pub fn is_for_namespace(self) -> bool {
        matches!(self, Verb::Apply | Verb::Beat | Verb::Counters | Verb::Release)
    }
}

impl Rules {
    /// The arguments and the input of [`Verb::Apply`].
    pub(super) fn encoded(&self) -> (&'static [&'static str], String) {
        let arguments: &[&str] = if self.ipv6.is_empty() { &[] } else { &["ipv6"] };
        (arguments, format!("{}\n#ipv6\n{}", self.ipv4, self.ipv6))
    }
}

/// Takes a machine for this owner. Returns the firewalls that it has.
pub(super) async fn take(machine: &dyn Machine, owner: &str) -> Result<String, KeeperError> {
    let size = PROGRAM.len().to_string();
    call(machine, Verb::Claim, owner, &[&size], PROGRAM.as_bytes()).await
}

pub(super) async fn call(
    machine: &dyn Machine,
    verb: Verb,
    owner: &str,
    arguments: &[&str],
    input: &[u8],
) -> Result<String, KeeperError> {
    let mut command = vec!["sh", "-c", PROGRAM, "keeper", verb.as_str(), owner];
    command.extend(arguments);
    let output = machine.run(&command, input).await?;
    let said = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_string();
    let complaint = || said(&output.stderr).replace('\n', "; ");
    let machine = machine.name().to_string();
    match output.status {
        0 => Ok(said(&output.stdout)),
        TAKEN => Err(KeeperError::Taken { machine, owner: complaint() }),
        LOST => Err(KeeperError::Lost { machine, reason: complaint() }),
        status => {
            let advice = modules::advice(&complaint()).unwrap_or_default();
            let complaint = format!("exit code {status} ({}){advice}", complaint());
            Err(KeeperError::Refused { machine, verb: verb.as_str().into(), complaint })
        }
    }
}

/// The path at which the node agent can run this program.
pub(crate) fn own_program() -> String {
    std::env::current_exe().map_or_else(|_| "splitbrain".into(), |it| it.to_string_lossy().into())
}
