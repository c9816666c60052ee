//! `splitbrain up`: a cluster to inject faults into by hand.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use splitbrain_analysis::Purpose;
use splitbrain_injectors::{clock, disk};
use splitbrain_plan::{Mistakes, load_admin_operations, load_for_session};
use splitbrain_report::page::assets::{CLUSTER_STYLE, with_cluster};
use splitbrain_run::console::protocol::Status;
use splitbrain_run::console::web::Assets;
use splitbrain_run::console::{Console, Planner, Rejection, WORKLOAD_FILE, Web};
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Check, Overrides, PhaseSpec, RatePolicy, RunRequest, RunSpec, quoted};
use splitbrain_store::PLAN;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen;

use super::run::{RunSettings, play, say};
use super::{control, refuse};
use crate::cli::prepare::loading::{Planned, with_registry};
use crate::cli::prepare::{command, discover};
use crate::cli::{Selection, TargetUse, UpArgs};

const WORKLOAD: &str = "up";
const TARGET: &str = "reference";
/// Needs no preparation, and every cluster supports it.
const ANY_FAULT: &str = "pause: one";
const COMMAND_LIMIT: Duration = Duration::from_secs(3600);
/// The only phase before `settle` in a session with a command. The run then waits for the command.
const LEAD_IN: PhaseSpec = PhaseSpec::healthy(Duration::from_secs(2));

pub(crate) fn execute(arguments: &UpArgs, verbose: u8) -> Exit {
    session(arguments, verbose).unwrap_or_else(|exit| exit)
}

fn session(arguments: &UpArgs, verbose: u8) -> Result<Exit, Exit> {
    let target = &arguments.target();
    let default_target = if arguments.workload.is_none() { TARGET } else { "" };
    discover::require_consent(target, arguments.yes)?;
    let Selection { target, set } = discover::select(target, TargetUse::Run)?;
    let request = RunRequest {
        workload: arguments.workload.clone().unwrap_or_else(|| WORKLOAD.into()),
        target: target.unwrap_or_else(|| default_target.into()),
        set,
        seed: Some(arguments.seed.unwrap_or_else(|| rand::random::<u32>().into())),
        overrides: Overrides {
            cluster: arguments.cluster.clone(),
            processes: arguments.processes.clone(),
            ..Overrides::default()
        },
        ..RunRequest::default()
    };
    let mut plan = prepared(&request, arguments)?;
    plan.request.overrides.consent = arguments.consent;
    let settings = RunSettings::new(&arguments.results, arguments.json, verbose);
    let settings = RunSettings { yes: arguments.yes, ..settings };
    let limit = arguments.command_timeout.or(Some(COMMAND_LIMIT));
    if let Some(command) = UserCommand::new(&arguments.command, limit) {
        // On an existing cluster, the examples would allow what the user has not asked for.
        let allow = if plan.target.is_attached() { &arguments.allow } else { &plan.request.fault };
        let command = UserCommand { allow: allow.clone(), ..command };
        return run_command(plan, command, &settings);
    }
    let nodes = plan.target.nodes.all().to_vec();
    let planner: Planner = Arc::new(move |faults, seed| {
        let request = RunRequest { fault: faults.to_vec(), seed: Some(seed), ..request.clone() };
        let loaded =
            with_registry(|registry| Ok(load_for_session(&request, registry, Some(&nodes))));
        loaded.expect("the closure does not fail").map_err(Rejection::from)
    });
    let is_json = arguments.json;
    let announce = Box::new(move |status: &Status| announce(status, is_json));
    let address = SocketAddrV4::new(
        arguments.web_listen.unwrap_or(Ipv4Addr::LOCALHOST),
        arguments.web_port.unwrap_or(0),
    );
    let assets = || Assets::new(CLUSTER_STYLE, with_cluster);
    let web =
        arguments.web.then(|| Web::bind(&plan, address, assets())).transpose().map_err(refuse)?;
    if let Some(warning) = web.as_ref().and_then(Web::warning) {
        screen::warn(warning);
    }
    let console = Console::open(&plan, arguments.port, web, planner, announce).map_err(refuse)?;
    let command = if plan.workload.clients == 0 { " -- COMMAND" } else { "" };
    let planned = Planned { plan, cut_before: Vec::new() };
    let conclusion = play(planned, &settings, Purpose::Test, Some(console))?;
    let exit = say(&settings, &conclusion);
    let file = format!("{}/{WORKLOAD_FILE}", conclusion.file.summary.scope.folder);
    screen::say(format!("To replay the faults: splitbrain run {}{command}", quoted(&file)));
    Ok(exit)
}

/// An ordinary run without a schedule, whose command injects the faults.
fn run_command(
    mut plan: RunSpec,
    command: UserCommand,
    settings: &RunSettings,
) -> Result<Exit, Exit> {
    command::executable(Some(&command))?;
    plan.command = Some(command);
    let workload = &mut plan.workload;
    workload.phases.retain(PhaseSpec::is_settle);
    workload.phases.insert(0, LEAD_IN);
    workload.load.policy = RatePolicy::Kept;
    workload.checks.retain(|check| *check != Check::Available);
    plan.decisions = plan.decisions.of_session();
    let console = command::console(&mut plan)?;
    // No workload describes this run, so it is reproduced from its directory.
    (plan.request.workload, plan.request.fault) = (PLAN.into(), Vec::new());
    let planned = Planned { plan, cut_before: Vec::new() };
    Ok(say(settings, &play(planned, settings, Purpose::Test, console)?))
}

/// A plan with an example of every fault that the target and this host support, so that the cluster is
/// started with all that they need.
fn prepared(request: &RunRequest, arguments: &UpArgs) -> Result<RunSpec, Exit> {
    let mut request = request.clone();
    request.fault = match arguments.allow.is_empty() {
        true => vec![ANY_FAULT.into()],
        false => arguments.allow.clone(),
    };
    let mut plan = with_registry(|registry| load_for_session(&request, registry, None))?;
    let has_links = !plan.target.is_attached()
        || !arguments.native && crate::cli::prepare::loading::no_attached_links().is_none();
    let mut examples = Vec::from_iter(has_links.then(|| "link: { delay: 1ms }".to_string()));
    examples.push("member: { remove: one }".into());
    // Client hosts would break an external driver that connects to 127.0.0.1.
    if has_links && !plan.target.has_driver("external") {
        examples.push("link: { delay: 1ms, to: clients }".into());
    }
    if !plan.target.is_attached() {
        let operations = with_registry(|registry| load_admin_operations(&plan.request, registry))?;
        examples.extend(operations.iter().map(|operation| format!("admin: '{operation}'")));
    }
    if !arguments.native {
        examples.extend(clock::refusal().is_none().then(|| "clock: { jump: 1s }".into()));
        examples.extend(disk::is_allowed().is_ok().then(|| "disk: { slow: 1ms }".into()));
    }
    for example in examples {
        request.fault.push(example);
        // A membership change may need programs that are not installed.
        match try_load(&request).ok().filter(|more| missing(more) <= missing(&plan)) {
            Some(more) => plan = more,
            None => drop(request.fault.pop()),
        }
    }
    Ok(plan)
}

fn missing(plan: &RunSpec) -> usize {
    crate::cli::prepare::loading::missing_programs(&plan.target).len()
}

fn try_load(request: &RunRequest) -> Result<RunSpec, Mistakes> {
    with_registry(|registry| Ok(load_for_session(request, registry, None)))
        .expect("the closure does not fail")
}

fn announce(status: &Status, is_json: bool) {
    if is_json {
        return println!("{}", serde_json::to_string(status).unwrap_or_default());
    }
    println!("{}", control::table(status));
    println!("In another terminal, in this directory:");
    println!("  splitbrain inject 'partition: {{ isolate: one }}'");
    println!("  splitbrain status");
    println!("  splitbrain revert");
    println!("Press Ctrl-C to heal all faults, check the history and write the report.");
}
