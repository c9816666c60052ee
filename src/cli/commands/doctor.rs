//! `splitbrain doctor`: checks prerequisites on this host or an existing cluster and
//! suggests fixes.

mod target_file;

use splitbrain_backend::attach::{self, discovery};
use splitbrain_backend::doctor::{Check, Status, examine, healthy, render};
use splitbrain_spec::cluster::harm;
use splitbrain_spec::{FailoverFlags, Reach, TargetRef, TargetSource, TargetSpec};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::Screen;

use super::{harness_error, refuse, runtime};
use crate::cli::prepare::loading::existing_cluster;
use crate::cli::prepare::{discover, loading};
use crate::cli::{DoctorArgs, Selection, TargetArgs, TargetUse};

const MEMBERS: &str = "members";

pub(crate) fn execute(arguments: &DoctorArgs) -> Exit {
    let (target, stated, json) = (&arguments.target(), &arguments.cluster, arguments.json);
    let examined = match target.discovers() {
        true => discovered(target, stated),
        false => as_listed(target, stated).map(|checks| (checks, None)),
    };
    let (mut checks, file) = match examined {
        Ok(examined) => examined,
        Err(exit) => return exit,
    };
    if json {
        checks.extend(file.map(|text| Check::ok("target file", text)));
        match serde_json::to_string_pretty(&checks) {
            Ok(text) => println!("{text}"),
            Err(error) => return harness_error(error),
        }
    } else if let Some(file) = file {
        eprint!("{}", render(&checks, Screen::stderr().columns));
        print!("{file}");
    } else {
        print!("{}", render(&checks, Screen::stdout().columns));
    }
    if checks.iter().any(|check| check.status == Status::Fail) {
        Exit::Invalid
    } else {
        Exit::Valid
    }
}

fn as_listed(flags: &TargetArgs, stated: &FailoverFlags) -> Result<Vec<Check>, Exit> {
    match existing_cluster(flags, TargetUse::Doctor)? {
        Some((named, target)) => of_a_cluster(&named, target, stated),
        None => of_this_host(),
    }
}

/// The checks and the target file. A Compose project needs none.
fn discovered(
    flags: &TargetArgs,
    stated: &FailoverFlags,
) -> Result<(Vec<Check>, Option<String>), Exit> {
    let Selection { target, set } = flags.select(TargetUse::Doctor).map_err(refuse)?;
    if let Some(named @ TargetRef { source: TargetSource::Kube(pods), .. }) = &target {
        let (named, notes) = discover::with_database_pods(named, pods)?;
        let listed = loading::target(&named, &set)?;
        let file = target_file::of_pods(&named, &listed, &notes);
        return Ok((of_a_cluster(&named, listed, stated)?, Some(file)));
    }
    let is_supported = match &target {
        Some(TargetRef {
            source: TargetSource::Attach { .. } | TargetSource::Compose { url: Some(_), .. },
            ..
        }) => true,
        Some(named) => {
            loading::target(named, &set).map(|it| it.is_attached() && !it.is_containerized())?
        }
        None => false,
    };
    let Some(named) = target.filter(|_| is_supported) else {
        return Err(refuse(
            "`--discover` requires `--attach`, `--kube`, or a target file with `access: local`, `namespace` or `ssh`",
        ));
    };
    let discover::Explored { target: named, listed, members } = discover::explore(&named, true)?;
    let mut seed = named.clone();
    // A file with one local node is only a starting point, so the checks cover the members, as with `--attach`.
    if let ([node], [_, _, ..]) = (listed.nodes.all(), &members[..])
        && listed.is_local()
        && !named.attaches()
    {
        seed.source = TargetSource::Attach { addresses: node.address(), supporting: Vec::new() };
    }
    let named_all = discover::with_members(&seed, &listed, &members);
    let all = loading::target(&named_all, &set)?;
    // The variant that the server reported may have another driver than the one that asked.
    let listed = TargetSpec { driver: all.driver.clone(), ..listed };
    let mut checks = of_a_cluster(&named_all, all, stated)?;
    if let Some(found) = discover::not_found(&members) {
        checks.retain(|check| check.name != MEMBERS);
        let fix = "start it, or remove it from the cluster";
        checks.push(Check::not(Status::Fail, MEMBERS, found, fix));
    }
    let is_project = matches!(named.source, TargetSource::Compose { .. });
    Ok((checks, (!is_project).then(|| target_file::target_file(&named, &listed, &members))))
}

/// `None` if the nodes are all members, as far as the driver can tell.
fn of_members(named: &TargetRef, target: &TargetSpec) -> Option<Check> {
    let survey = &target.survey;
    let remedy =
        survey.remedy(named, |it, flag| format!("splitbrain doctor {}{flag}", it.arguments()));
    let found = match survey.missing_voters() {
        Some(reason) => format!("a run with partitions cannot pass: {reason}"),
        None => survey.missing_others().or(survey.doubt())?,
    };
    let fix = if survey.missing.is_empty() {
        "check that the nodes are all members of one cluster, and that none is missing"
    } else {
        &remedy
    };
    let is_degraded = survey.missing.iter().any(|it| it.votes && it.reach == Reach::Down);
    Some(Check::not(if is_degraded { Status::Fail } else { Status::Warn }, MEMBERS, found, fix))
}

fn of_this_host() -> Result<Vec<Check>, Exit> {
    // First of all: it may start no thread before.
    let mut checks = examine();
    checks.extend(runtime()?.block_on(attach::held_here()));
    Ok(checks)
}

fn of_a_cluster(
    named: &TargetRef,
    mut target: TargetSpec,
    stated: &FailoverFlags,
) -> Result<Vec<Check>, Exit> {
    stated.apply(&mut target);
    let runtime = runtime()?;
    // A survey would add agents to pods.
    if !target.has_pods() {
        runtime.block_on(discovery::survey(&mut target)).map_err(refuse)?;
        target.survey.hazards = runtime.block_on(discovery::hazards(&target));
    }
    let mut checks = runtime.block_on(attach::examine_cluster(&target)).map_err(harness_error)?;
    for (label, found) in target.overview() {
        checks.retain(|it| it.name != label || it.status != Status::Ok);
        checks.push(Check::ok(label, found));
    }
    let cautions = target.cautions().into_iter();
    checks.extend(cautions.map(|it| Check::not(Status::Warn, it.topic.name(), it.problem, it.fix)));
    for (hazard, nodes) in
        harm::by_problem(target.survey.hazards.iter().filter(|it| !it.is_unreachable))
    {
        let found = format!("{nodes}: {}. Faults that can cause this are rejected", hazard.problem);
        checks.push(Check::not(Status::Warn, "damage", found, &hazard.fix));
    }
    // If a node cannot be used, a refused query for the members has the same cause.
    if healthy(&checks) || !target.survey.missing.is_empty() {
        checks.extend(of_members(named, &target));
    }
    if !target.has_pods() {
        checks.extend(runtime.block_on(attach::links::support::examine(&target)));
    }
    Ok(checks)
}
