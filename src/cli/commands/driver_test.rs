//! `splitbrain driver-test`: starts the target's cluster or uses the existing one, and verifies that
//! the driver reports outcomes correctly.

use std::cell::RefCell;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use splitbrain_backend::cluster::{Reporting, RunningCluster, wiring};
use splitbrain_backend::doctor::{Check, render};
use splitbrain_drivers as drivers;
use splitbrain_drivers::references::Expanded;
use splitbrain_drivers::{NewTables, Patience};
use splitbrain_faults::Needs;
use splitbrain_run::driver_test::{Subject, failed};
use splitbrain_run::observe::{masking, show_requests};
use splitbrain_run::recording::start_hint::with_hint;
use splitbrain_sandbox as sandbox;
use splitbrain_sandbox::{Inside, Network, Side};
use splitbrain_spec::TargetSpec;
use splitbrain_store::private;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::Screen;
use splitbrain_workload::REGISTER;
use tokio::sync::mpsc;

use super::{harness_error, refuse};
use crate::cli::prepare::loading::{programs_present, target};
use crate::cli::{DriverTestArgs, TargetUse};

pub(crate) fn execute(arguments: &DriverTestArgs) -> Exit {
    let name = match arguments.target.select_all(arguments.name.as_slice(), TargetUse::DriverTest) {
        Ok(mut names) => names.pop().unwrap_or_default(),
        Err(error) => return refuse(error),
    };
    let mut target = match target(&name, &arguments.target.set) {
        Ok(target) => target,
        Err(exit) => return exit,
    };
    if let Err(exit) = crate::cli::prepare::images::prepare(&mut target)
        .and_then(|()| programs_present(&target, &name))
        .map_err(refuse)
    {
        return exit;
    }
    if target.has_pods() {
        return refuse(crate::cli::target::PODS_NEED_CONFIRMATION);
    }
    if target.is_attached() {
        if let Err(unsupported) = drivers::check(&target) {
            return refuse(unsupported);
        }
        return test(None, &target, arguments.json);
    }
    match sandbox::enter_with(crate::cli::prepare::images::ids(&target)) {
        Ok(Side::Inside(inside)) => {
            std::process::exit(test(Some(&inside), &target, arguments.json) as i32)
        }
        Ok(Side::Outside { exit_code }) => std::process::exit(exit_code),
        Err(refusal) => harness_error(format!("{refusal}\nRun `splitbrain doctor` for details.")),
    }
}

/// Tests and says what was found. The logs are kept if anything is wrong.
fn test(inside: Option<&Inside>, target: &TargetSpec, json: bool) -> Exit {
    let folder = match tempfile::Builder::new()
        .prefix("splitbrain-driver-test-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir()
    {
        Ok(folder) => folder,
        Err(error) => return refuse(format!("cannot create a temporary directory: {error}")),
    };
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return harness_error(format!("cannot start a runtime: {error}")),
    };
    let checks = runtime.block_on(checks(inside, target, folder.path()));
    // Ends the programs of an external driver.
    drop(runtime);
    let exit = match &checks {
        Err(why) => harness_error(why),
        Ok(checks) => say(checks, json),
    };
    if exit != Exit::Valid {
        private::hand_over(folder.path());
        eprintln!("splitbrain: logs are in {}", folder.keep().display());
    }
    exit
}

fn say(checks: &[Check], json: bool) -> Exit {
    match serde_json::to_string_pretty(checks) {
        Ok(text) if json => println!("{text}"),
        Err(error) if json => return harness_error(error),
        _ => print!("{}", render(checks, Screen::stdout().columns)),
    }
    if failed(checks) { Exit::Invalid } else { Exit::Valid }
}

async fn checks(
    inside: Option<&Inside>,
    target: &TargetSpec,
    folder: &Path,
) -> Result<Vec<Check>, String> {
    let driver = match inside {
        Some(_) => drivers::driver(target)?,
        None => {
            drivers::driver_for_existing(&drivers::emulation::for_driver_test(target).await).await?
        }
    };
    let expanded = Expanded::of(target)?;
    show_requests::start(|| {
        let mut secrets = (*expanded.secrets).clone();
        masking::add_driver_section(&mut secrets, &target.driver_config);
        secrets.into()
    });
    let mut cluster = drivers::cluster(target);
    cluster.nodes.retain(|node| target.nodes.serving().contains(&node.name));
    cluster.surroundings.logs = Some(folder.join("driver"));
    let subject = Subject {
        driver: &*driver,
        cluster: &cluster,
        operations: &target.operations,
        has_replica_reads: target.has_replica_reads(REGISTER.name),
        sandboxed: inside.is_some(),
        prefix: format!("splitbrain-driver-test-{:08x}-", rand::random::<u32>()),
        keys: RefCell::default(),
    };
    let data_types = [vec![REGISTER.name], driver.types()].concat();
    let Some(inside) = inside else {
        drivers::announce_tables(target);
        let test = async {
            let checks = subject.test().await;
            let remaining = subject.delete_keys().await;
            if remaining > 0 {
                eprintln!(
                    "splitbrain: {remaining} keys with the prefix `{}` could not be deleted",
                    subject.prefix
                );
            }
            checks
        };
        return Ok(NewTables::around(&*driver, &cluster, &data_types, test).await);
    };
    inside.link_paths(target.folder.as_deref()).map_err(|error| error.to_string())?;
    let network = Network::create_with(inside, &target.sysctl, target.hosts(false, false));
    let mut network = network.map_err(|error| error.to_string())?;
    wiring::apply(target, &mut network).map_err(|error| error.to_string())?;
    let network = network.into();
    let (faults, mut faulted) = mpsc::unbounded_channel();
    let reporting = Reporting { monitor: Default::default(), faults };
    let tested = async {
        let nodes = folder.join("nodes");
        let running = RunningCluster::start(
            target,
            &expanded,
            Needs::default(),
            &network,
            &nodes,
            &reporting,
        )
        .await;
        let running = running.map_err(|fault| with_hint(&fault, target))?;
        let (node, patience) = (&cluster.nodes[0], Patience::of(target));
        if let Err(why) =
            drivers::create_tables(&*driver, &cluster, node, &data_types, patience).await
        {
            eprintln!("splitbrain: {why}");
        }
        let checks = subject.test().await;
        running.stop().await;
        Ok(checks)
    };
    tokio::select! {
        biased;
        Some(fault) = faulted.recv() => Err(with_hint(&fault, target)),
        checks = tested => checks,
    }
}
