//! The part of a run that records: inside the sandbox, or attached to a cluster.
//!
//! It takes the plan from the run's folder, so every run shows that `plan.yaml` and its secrets are all that is
//! needed, and only records: what it means is concluded afterwards, when the sandbox is gone or the
//! cluster released.

pub mod start_hint;

use std::io::{self, Write};

use indicatif::ProgressBar;
use nix::sys::signal::{self as signals, SaFlags, SigAction, SigHandler, SigSet};
use splitbrain_drivers::references::Expanded;
use splitbrain_sandbox::{Inside, Running};
use splitbrain_spec::RunSpec;
use splitbrain_store::{Ending, Machine, RunFolder, RunRecord, SecretValues};
use splitbrain_support::exit::{ENDED_AT_ONCE, Exit};
use splitbrain_support::logging;
use splitbrain_support::progress::Progress;
use splitbrain_support::screen::{Detail, say};
use start_hint::with_hint;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

use super::console::Console;
use crate as run;

/// Bytes of disk space that are held back for the ending and the reports, unless that is over a quarter of what is free.
const RESERVE: u64 = 1 << 20;

/// Records a run in its directory. Valid if there is something to judge: the whole run, or the part
/// before an interrupt or a crash. A harness error goes to `run.json` and to standard error.
pub fn record(
    inside: Option<&Inside>,
    folder: &RunFolder,
    secrets: &SecretValues,
    expanded: &Expanded,
    progress_json: bool,
    console: Option<&Console>,
    verbose: u8,
) -> Exit {
    match try_to_record(inside, folder, secrets, expanded, progress_json, console, verbose) {
        Ok(Ok(())) => Exit::Valid,
        Ok(Err(fault)) => {
            say(format!("splitbrain: {fault}"));
            Exit::HarnessFault
        }
        Err(error) => {
            say(format!("splitbrain: {}: {error}", folder.path().display()));
            Exit::HarnessFault
        }
    }
}

fn try_to_record(
    inside: Option<&Inside>,
    folder: &RunFolder,
    secrets: &SecretValues,
    expanded: &Expanded,
    progress_json: bool,
    console: Option<&Console>,
    verbose: u8,
) -> io::Result<Result<(), String>> {
    logging::start(&folder.log(), &expanded.secrets, verbose)?;
    let plan = folder.spec_with(secrets)?;
    if let Some(inside) = inside {
        Running::of(inside, plan.target.nodes.all_names())?.write(folder.path())?;
        inside.link_paths(plan.target.folder.as_deref())?;
        if Console::prepared(console, &plan).workload.needs().clock {
            inside.start_clocks()?;
        }
    }
    // Redrawing would erase the log lines of `--verbose`.
    let progress = match Progress::new(progress_json, &plan.target.name) {
        Progress::Json => Progress::Json,
        bar @ Progress::Bar(_) if verbose == 0 => bar,
        _ if Detail::current() == Detail::Quiet => Progress::Quiet,
        _ => Progress::Bar(ProgressBar::hidden()),
    };
    // One worker: the clients have threads of their own.
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    runtime.block_on(play(inside, &plan, folder, expanded, &progress, console))
}

/// Runs, and keeps in `run.json` how that ended.
async fn play(
    inside: Option<&Inside>,
    plan: &RunSpec,
    folder: &RunFolder,
    expanded: &Expanded,
    progress: &Progress,
    console: Option<&Console>,
) -> io::Result<Result<(), String>> {
    let mut record = RunRecord {
        splitbrain: env!("CARGO_PKG_VERSION").into(),
        target_version: super::observe::versions::label(plan).await,
        started: RunRecord::now(),
        machine: Machine::here(),
        ending: None,
    };
    folder.write_record(&record)?;
    // The file has no name, so it cannot be left behind. A run also works without it.
    let bytes = RESERVE.min(splitbrain_store::free_space(folder.path()) / 4) as usize;
    let reserve = tempfile::tempfile_in(folder.path())
        .and_then(|mut file| file.write_all(&vec![0; bytes]).map(|()| file));
    let stop = [false; 2].map(watch::Sender::new);
    let stopped = run::Signals { interrupt: stop[0].subscribe(), terminate: stop[1].subscribe() };
    let signals = [signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?];
    let attached = plan.target.is_attached().then(|| plan.request.target.arguments());
    tokio::spawn(listen(signals, stop, attached));
    tracing::info!(seed = plan.seed, target = %plan.target.name, "run started");
    let result = run::run(inside, plan, expanded, folder, progress, stopped, console).await;
    drop(reserve);
    let result = result.map_err(|fault| {
        (expanded.secrets.mask_text(&with_hint(&fault, &plan.target)), fault.log())
    });
    let ending = result.clone().unwrap_or_else(|(message, log)| Ending::Fault { message, log });
    progress.finish();
    tracing::info!(?ending, "run ended");
    record.ending = Some(ending);
    record.target_version = record.target_version.or_else(|| folder.record().ok()?.target_version);
    folder.write_record(&record)?;
    // A soak seals each round instead.
    if record.ending == Some(Ending::Complete) && plan.decisions.soak.is_none() {
        folder.count_lines(plan)?;
    }
    Ok(result.map(drop).map_err(|(message, _)| message))
}

/// The first interrupt asks the run to heal and end; the second ends at once, and the kernel
/// takes the sandbox away. Of an attached cluster, whose arguments are given, the guards take the
/// rules out then.
async fn listen(
    [mut interrupt, mut terminate]: [Signal; 2],
    [stop, terminated]: [watch::Sender<bool>; 2],
    attached: Option<String>,
) {
    loop {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => drop(terminated.send_replace(true)),
        }
        if stop.send_replace(true) {
            if let Some(target) = attached {
                say(format!(
                    "splitbrain: the cluster's health was not checked, and the watchdog removes the firewall rules \
                     within 30 s. To remove them now: splitbrain heal {target}"
                ));
            }
            std::process::exit(i32::from(ENDED_AT_ONCE));
        }
        tracing::info!("interrupted");
        say(
            "splitbrain: healing, then checking the history so far. Press Ctrl-C again to quit now",
        );
    }
}

/// Lets interrupts end the program again, after [`record`] has listened to them.
pub fn end_by_interrupts_again() {
    let default = SigAction::new(SigHandler::SigDfl, SaFlags::empty(), SigSet::empty());
    for signal in [signals::Signal::SIGINT, signals::Signal::SIGTERM] {
        // SAFETY: the default action runs none of our code. It cannot fail for these two.
        let _ = unsafe { signals::sigaction(signal, &default) };
    }
}
