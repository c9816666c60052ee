//! Verifies that a run tests the versions in its plan.

use std::io;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_backend::attach::pods;
use splitbrain_backend::cluster::RunningNode;
use splitbrain_checkers::history::Name;
use splitbrain_drivers as drivers;
use splitbrain_install as install;
use splitbrain_sandbox::HostPath;
use splitbrain_spec::RunSpec;
use splitbrain_spec::cluster::versions::{Build, Version, Versions};
use splitbrain_store::RunRecord;
use splitbrain_support::error::HarnessFault;
use splitbrain_targets::driver::Driver;
use tokio::time::{sleep, timeout};

use crate::Run;
use crate::session::Session;

const RESPONSE_WITHIN: Duration = Duration::from_secs(15);
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// The version for reports: `8.8.0`, or `7.4.7 to 8.8.0` for an upgrade.
pub(crate) async fn label(plan: &RunSpec) -> Option<String> {
    match &plan.target.versions.builds[..] {
        [] if plan.target.is_attached() => {
            pods::connect(&plan.target).await.ok()?;
            drivers::version(&plan.target).await
        }
        [] => printed(plan.target.version.as_deref()?),
        [old, new] if plan.workload.upgrades() => {
            Some(format!("{} to {}", old.version, new.version))
        }
        [build, ..] => Some(build.version.to_string()),
    }
}

/// Asks a server that splitbrain has started, unless the run has a [`label`].
pub(crate) async fn record_reported(run: &Run<'_>, session: &Session) -> io::Result<()> {
    if let Some(node) = session.handles.nodes.first()
        && let Ok(record @ RunRecord { target_version: None, .. }) = session.folder.record()
        && let Ok(target_version) =
            timeout(drivers::VERSION_WITHIN, ask_driver(node.name(), &*run.drivers[0], session))
                .await
    {
        session.folder.write_record(&RunRecord { target_version, ..record })?;
    }
    Ok(())
}

/// What the recipe's `version` command prints on this host.
pub fn printed(command: &str) -> Option<String> {
    install::first_line(&HostPath::fill_in(command).ok()?)
}

/// Checks the programs, before any node starts.
pub(crate) fn check_builds(versions: &Versions) -> Result<(), HarnessFault> {
    versions.builds.iter().try_for_each(|build| {
        compare("the target's `version` command", printed(&build.version_command), build)
    })
}

/// Checks the running servers. Not every driver can ask, but a `reported` command must respond.
pub(crate) async fn check_started(run: &Run<'_>, session: &Session) -> Result<(), HarnessFault> {
    check_nodes(run, session, !run.plan.target.versions.reported.is_empty()).await
}

/// Checks the servers at the end of a run with two versions. One that is down is left to `recovers`.
pub(crate) async fn check_upgraded(run: &Run<'_>, session: &Session) -> Result<(), HarnessFault> {
    if run.plan.target.versions.builds.len() > 1 {
        check_nodes(run, session, false).await
    } else {
        Ok(())
    }
}

async fn check_nodes(
    run: &Run<'_>,
    session: &Session,
    must_respond: bool,
) -> Result<(), HarnessFault> {
    let versions = &run.plan.target.versions;
    let checks = session.handles.nodes.iter().map(|node| async move {
        let Some(build) = Build::of(&versions.builds, &node.settings()) else { return Ok(()) };
        let reported = match versions.reported.get(node.name()) {
            Some(command) => timeout(RESPONSE_WITHIN, ask_command(node, command)).await.ok(),
            None => timeout(RESPONSE_WITHIN, ask_driver(node.name(), &*run.drivers[0], session))
                .await
                .ok()
                .flatten(),
        };
        if reported.is_some() || must_respond {
            compare(node.name(), reported, build)
        } else {
            Ok(())
        }
    });
    try_join_all(checks).await.map(drop)
}

async fn ask_driver(name: &Name, driver: &dyn Driver, session: &Session) -> Option<String> {
    let cluster = &session.shared.cluster;
    let node = cluster.nodes.iter().find(|node| node.name == *name)?;
    driver.version(cluster, node).await
}

/// Retries until the command prints something.
async fn ask_command(node: &RunningNode, command: &str) -> String {
    loop {
        let output = node.run(command).await.map(|output| output.stdout).unwrap_or_default();
        if let Some(line) = String::from_utf8_lossy(&output).trim().lines().next() {
            return line.into();
        }
        sleep(RETRY_AFTER).await;
    }
}

fn compare(source: &str, reported: Option<String>, build: &Build) -> Result<(), HarnessFault> {
    let found = reported.as_deref().and_then(|text| Version::all_in(text).next());
    let reported = reported.map_or("no version".into(), |text| format!("version {text}"));
    tracing::info!("{source} reports {reported}");
    if found.is_some_and(|found| found.numbers() == build.version.numbers()) {
        return Ok(());
    }
    Err(HarnessFault::Sandbox(format!(
        "{source} reports {reported}, but the plan has {build}\nCheck that the build is unchanged, \
         and that the target's commands find the server on PATH or in $SPLITBRAIN_BUILD"
    )))
}
