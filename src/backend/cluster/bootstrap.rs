//! The bootstrap steps around the start of the nodes: the shared directory, `setup` and `after-start`.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_sandbox::HostPath;
use splitbrain_sandbox::data_paths::{DATA_ROOT, SHARED};
use splitbrain_spec::cluster::hooks::Hooks;
use splitbrain_store::SETUP_LOG;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::secrets::Secrets;
use splitbrain_support::text::excerpt;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::command;
use super::log_pipe::LogPipe;
use super::node::RunningNode;
use super::server::NOT_RUN;

const SETUP_WITHIN: Duration = Duration::from_secs(300);
/// In the node's directory of the results.
const AFTER_START_LOG: &str = "after-start.log";
/// The limit of `after-start` on a node without a ready check.
const DEFAULT_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(200);

/// Creates `{shared}` and runs `setup`. `nodes` is the directory of the nodes in the results.
pub async fn set_up(
    hooks: &Hooks,
    nodes: &Path,
    secrets: &Arc<Secrets>,
) -> Result<(), HarnessFault> {
    // The nodes may run as different users.
    fs::create_dir_all(SHARED)
        .and_then(|()| fs::set_permissions(SHARED, Permissions::from_mode(0o777)))
        .and_then(|()| fs::create_dir_all(DATA_ROOT))
        .map_err(|error| HarnessFault::Sandbox(format!("cannot create {SHARED}: {error}")))?;
    let Some(command) = &hooks.setup else { return Ok(()) };
    let log = nodes.with_file_name(SETUP_LOG);
    let problem = match timeout(SETUP_WITHIN, run_logged(command, &log, secrets)).await {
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
pub async fn run_logged(
    command: &str,
    log: &Path,
    secrets: &Arc<Secrets>,
) -> io::Result<ExitStatus> {
    let mut shell = command::shell(&HostPath::fill_in(command)?, Path::new(DATA_ROOT));
    let (file, pipe) = (File::create(log)?, LogPipe::new(secrets));
    let output = if secrets.is_empty() { file } else { pipe.to(file)? };
    shell.stdout(output.try_clone()?).stderr(output);
    let status = tokio::process::Command::from(shell).kill_on_drop(true).status().await;
    pipe.drained().await;
    status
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
        let printed = node.secrets().mask(&[output.stdout, output.stderr].concat()).into_owned();
        fs::write(log.with_file_name(AFTER_START_LOG), &printed)
            .map_err(HarnessFault::unwritten)?;
        if output.status.success() {
            return Ok(());
        }
        problem = format!("{}: {}", output.status, excerpt(&String::from_utf8_lossy(&printed)));
        if output.status.code().is_some_and(|code| NOT_RUN.contains(&code)) {
            return Err(failed(&problem));
        }
        sleep(PAUSE).await;
    }
    let reason = format!("`after-start` did not succeed: {}: {problem}", command.trim());
    Err(HarnessFault::NeverReady { within, reason, last_words: node.last_words() })
}
