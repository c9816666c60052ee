//! The bootstrap steps around the start of the nodes: the shared directory, `setup` and `after-start`.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use crate::backend::cluster::command;
use crate::backend::cluster::node::RunningNode;
use crate::backend::cluster::ready::shortened;
use crate::backend::cluster::server::NOT_RUN;
use crate::sandbox::data_paths::{DATA_ROOT, SHARED};
use crate::spec::admin::hooks::Hooks;
use crate::support::error::HarnessFault;

const SETUP_LOG: &str = "setup.log";
const SETUP_WITHIN: Duration = Duration::from_secs(300);
/// In the node's directory of the results.
const AFTER_START_LOG: &str = "after-start.log";
/// The limit of `after-start` on a node without a ready check.
const DEFAULT_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(200);

/// Creates `{shared}` and runs `setup`.
pub async fn set_up(hooks: &Hooks) -> Result<(), HarnessFault> {
    // The nodes may run as different users.
    fs::create_dir_all(SHARED)
        .and_then(|()| fs::set_permissions(SHARED, Permissions::from_mode(0o777)))
        .and_then(|()| fs::create_dir_all(DATA_ROOT))
        .map_err(|error| HarnessFault::Sandbox(format!("cannot create {SHARED}: {error}")))?;
    let Some(command) = &hooks.setup else { return Ok(()) };
    let log = Path::new(DATA_ROOT).join(SETUP_LOG);
    let problem = match timeout_at(Instant::now() + SETUP_WITHIN, run_logged(command, &log)).await {
        Ok(Ok(status)) if status.success() => return Ok(()),
        Ok(Ok(status)) => format!("failed ({status})"),
        Ok(Err(error)) => format!("could not be run ({error})"),
        Err(_) => format!("did not finish within {SETUP_WITHIN:?}"),
    };
    let (command, output) = (command.trim(), splitbrain_targets::bounded::log_tail(&log));
    let message = format!("the recipe's `setup` command {problem}: {command}\n{output}");
    Err(HarnessFault::Sandbox(message.trim_end().into()))
}

/// Runs a command outside the nodes, with its output in `log`.
pub async fn run_logged(command: &str, log: &Path) -> io::Result<ExitStatus> {
    let mut shell = command::shell(&command::fill(command)?, Path::new(DATA_ROOT));
    let output = File::create(log)?;
    shell.stdout(output.try_clone()?).stderr(output);
    tokio::process::Command::from(shell).kill_on_drop(true).status().await
}

/// Runs `after-start` on a node until it succeeds: the server, or the peer that it joins, may not be
/// listening yet. The log has the output of the last attempt.
pub async fn after_start(command: &str, node: &RunningNode) -> Result<(), HarnessFault> {
    let within = node.ready_within().unwrap_or(DEFAULT_WITHIN);
    let (deadline, log) = (Instant::now() + within, node.last_words().log);
    let failed = |problem: &str| {
        let (name, command) = (node.name(), command.trim());
        HarnessFault::Sandbox(format!("{name}: cannot run `after-start`: {command}: {problem}"))
    };
    let mut problem = "it is still running".to_string();
    while let Ok(output) = timeout_at(deadline, node.run(command)).await {
        let output = output.map_err(|error| failed(&error.to_string()))?;
        let printed = [output.stdout, output.stderr].concat();
        fs::write(log.with_file_name(AFTER_START_LOG), &printed)
            .map_err(HarnessFault::unwritten)?;
        if output.status.success() {
            return Ok(());
        }
        problem = format!("{}: {}", output.status, shortened(&String::from_utf8_lossy(&printed)));
        if output.status.code().is_some_and(|code| NOT_RUN.contains(&code)) {
            return Err(failed(&problem));
        }
        sleep(PAUSE).await;
    }
    let reason = format!("`after-start` did not succeed: {}: {problem}", command.trim());
    Err(HarnessFault::NeverReady { within, reason, last_words: node.last_words() })
}
