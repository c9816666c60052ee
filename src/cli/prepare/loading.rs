//! From names, files and flags to plans and targets, with every target and driver that there is. What
//! does not fit is said on standard error.

use std::net::Ipv4Addr;
use std::path::Path;

use splitbrain_backend::access::docker;
use splitbrain_backend::attach;
use splitbrain_campaign::recorded::stored_plan;
use splitbrain_containers::engine;
use splitbrain_injectors::{clock, disk};
use splitbrain_install::{for_this_host, is_satisfied};
use splitbrain_plan::{Mistakes, Planner, Registry, load_recipe_needs, load_target_spec};
use splitbrain_sandbox::MemoryGroups;
use splitbrain_spec::cluster::versions::Build;
use splitbrain_spec::{
    Need, RunRequest, RunSpec, TargetRef, TargetSpec, Tolerance, built_in, quoted,
};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Screen, concealed, inform};

use super::{command, discover, images, outdated, replay};
use crate::cli::commands::refuse;
use crate::cli::{RunOptions, Selection, TargetArgs, TargetUse, WorkloadOptions};

/// What is to be run.
pub struct Planned {
    pub plan: RunSpec,
    /// The names of the cuts of the recorded run that this one repeats.
    pub cut_before: Vec<String>,
}

/// The request of `run` or `plan`. An error has been printed to standard error.
pub fn request(target: &TargetArgs, arguments: &WorkloadOptions) -> Result<RunRequest, Exit> {
    let Selection { target, set } = discover::select(target, TargetUse::Run)?;
    let name = &arguments.workload;
    if built_in::text(name).is_some() && Path::new(name).is_dir() {
        inform(format!(
            "`{name}` is the built-in workload. For the directory of that name, use `{name}/`"
        ));
    }
    Ok(RunRequest {
        workload: arguments.workload.clone(),
        target: target.unwrap_or_default(),
        set,
        control: arguments.control,
        seed: arguments.seed,
        time: arguments.time.clone(),
        expect: arguments.expect.clone(),
        fault: arguments.fault.clone(),
        overrides: Default::default(),
        tolerance: Default::default(),
    })
}

/// The validated plan. Errors have been printed to standard error.
pub fn planned_with(request: &RunRequest, options: &RunOptions) -> Result<Planned, Exit> {
    planned_by(&Planner::new(registry(), command::given(options)), request, options, report)
}

/// As [`planned_with`], for several plans from the same files. The planner has the command of `options`.
pub(crate) fn planned_by(
    planner: &Planner,
    request: &RunRequest,
    options: &RunOptions,
    report: impl FnOnce(&Mistakes),
) -> Result<Planned, Exit> {
    let request = &mut request.clone();
    options.overrides().apply(request);
    request.tolerance = Tolerance { assume: options.assume, ..options.tolerance.flags() };
    let recorded = stored_plan(&request.workload);
    if let Some(file) = recorded {
        let mut planned = replay::planned(&file, request)?;
        command::replace(&mut planned.plan, options);
        if planned.plan.has_members() && planned.plan.command.is_some() {
            return Err(refuse(
                "a run with a command does not support `workloads`. Remove the command",
            ));
        }
        return Ok(planned);
    }
    if request.target.is_empty() && splitbrain_targets::target(&request.workload).is_some() {
        let name = &request.workload;
        return Err(refuse(format!(
            "`{name}` is a target, not a workload. Try `register --target {name}`"
        )));
    }
    let plan = planner.plan(request).inspect_err(report).map_err(|_| Exit::BadArguments)?;
    Ok(Planned { plan, cut_before: Vec::new() })
}

impl Planned {
    /// Applies `--for-hunt` and `--fail-fast`. An error has been printed to standard error.
    pub(crate) fn with_mode(mut self, options: &RunOptions) -> Result<Planned, Exit> {
        self.plan.for_hunt |= options.for_hunt;
        if options.fail_fast {
            splitbrain_spec::fail_fast::enable(&mut self.plan).map_err(refuse)?;
        }
        Ok(self)
    }
}

/// A target with these settings; what does not fit has been said on standard error.
pub fn target(target: &TargetRef, set: &[String]) -> Result<TargetSpec, Exit> {
    with_registry(|registry| load_target_spec(target, set, registry))
}

/// The existing cluster that `doctor` or `heal` works on. `None` stands for this host. An error has
/// been printed to standard error.
pub fn existing_cluster(
    flags: &TargetArgs,
    usage: TargetUse,
) -> Result<Option<(TargetRef, TargetSpec)>, Exit> {
    let Selection { target: file, set } = discover::select(flags, usage)?;
    let Some(file) = file else {
        return match set.is_empty() {
            true => Ok(None),
            false => Err(refuse("`--set` needs a target. Add `--target`, or remove the flag")),
        };
    };
    let target = target(&file, &set)?;
    if target.is_attached() {
        return Ok(Some((file, target)));
    }
    Err(refuse(format!(
        "{file} does not describe an existing cluster: add `--attach`, `--compose` or `--kube`, or use \
         a target file with `access:` and a map of `nodes:`"
    )))
}

/// What a target needs; what does not fit has been said on standard error.
pub fn needs(target: &TargetRef) -> Result<Vec<Need>, Exit> {
    with_registry(|registry| load_recipe_needs(target, registry))
}

/// All built-in targets and drivers.
pub fn registry() -> Registry<'static> {
    Registry::built_in(&find_container)
}

/// Loads with the [`registry`], and prints the errors.
pub fn with_registry<T>(load: impl FnOnce(&Registry) -> Result<T, Mistakes>) -> Result<T, Exit> {
    load(&registry()).inspect_err(report).map_err(|_| Exit::BadArguments)
}

pub(crate) fn report(mistakes: &Mistakes) {
    eprint!("{}", concealed(mistakes.render(Screen::stderr())));
}

/// Asks the engine for a container.
fn find_container(socket: Option<&Path>, name: &str) -> Result<(u32, Option<Ipv4Addr>), String> {
    let socket = engine::socket(socket)?;
    let found = engine::block_on(docker::find(&socket, name))?;
    Ok((found.process, found.ip))
}

/// For an audit or a hunt without an upgrade, which would pass without running the second version.
pub(crate) fn require_one_version(target: &TargetSpec) -> Result<(), Exit> {
    let [_, new] = &target.versions.builds[..] else { return Ok(()) };
    Err(refuse(format!(
        "{} would not be tested, because no schedule has an `upgrade` fault. Select one version, or use \
         `splitbrain hunt upgrade`",
        new.version
    )))
}

/// Refuses a target whose programs or images are missing, and says how to get them. `written` is how the
/// user names it. A version that `@` selects is installed first.
pub fn programs_present(target: &TargetSpec, written: &TargetRef) -> Result<(), String> {
    if target.versions.builds.iter().any(|build| build.release.is_some()) {
        crate::cli::commands::targets::install_without_root(&missing_programs(target))?;
    }
    let missing: Vec<Need> = missing_programs(target).iter().map(for_this_host).collect();
    if missing.is_empty() {
        outdated::warn(target, written);
        return images::require(target);
    }
    let mut text = format!("cannot start {} on this host:", target.name);
    for Need { program, from, .. } in &missing {
        text += &format!("\n  {program} is missing: {from}");
    }
    if missing.iter().any(|need| !need.from.is_manual()) {
        let target = quoted(&written.named());
        text += &format!("\nto install what is missing, run: splitbrain targets install {target}");
    }
    Err(text)
}

/// Says why, where this machine or this user cannot have what a planned fault needs. What is made for that
/// outside of the sandbox is returned.
pub fn faults_possible(plan: &RunSpec) -> Result<Option<MemoryGroups>, String> {
    if let Some(reason) = host_rejection(plan) {
        return Err(reason);
    }
    memory_groups(plan)
}

/// Creates the cgroups for memory pressure, if the plan has any.
pub(crate) fn memory_groups(plan: &RunSpec) -> Result<Option<MemoryGroups>, String> {
    let needs = plan.workload.needs();
    let groups = needs.memory.then(|| MemoryGroups::make(&plan.target.nodes.all_names()));
    groups.transpose().map_err(|reason| {
        format!(
            "memory pressure requires cgroups, which splitbrain cannot create here: \
             {reason}\nRun as root or with `systemd-run --user --scope splitbrain ...`. In a \
             container, /sys/fs/cgroup must be writable"
        )
    })
}

/// Why this host cannot inject the plan's link, clock or disk faults, if it cannot.
pub fn host_rejection(plan: &RunSpec) -> Option<String> {
    let needs = plan.workload.needs();
    if needs.links && plan.target.is_attached() {
        return no_attached_links();
    }
    if needs.clock
        && let Some(reason) = clock::refusal()
    {
        return Some(format!("cannot inject clock skew on this host: {reason}"));
    }
    let error = needs.disk.then(disk::is_allowed)?.err()?;
    Some(format!(
        "power cuts, disk faults and `file` triggers require /dev/fuse, which this user cannot open: \
         {error}\nRun `sudo modprobe fuse && sudo chmod a+rw /dev/fuse`, or start the container with \
         `--device /dev/fuse`"
    ))
}

/// Why this host cannot inject link faults into an attached cluster, if it cannot.
pub fn no_attached_links() -> Option<String> {
    crate::cli::commands::runtime().ok()?.block_on(attach::links::support::rejection())
}

/// What the target needs and this machine does not have.
pub fn missing_programs(target: &TargetSpec) -> Vec<Need> {
    let releases = target.versions.builds.iter().filter_map(Build::need);
    releases.chain(target.needs.clone()).filter(|need| !is_satisfied(need)).collect()
}
