//! `splitbrain plan`: prints what a run would do, without starting anything.

use splitbrain_backend::attach;
use splitbrain_plan::summary::{brief, printed};
use splitbrain_plan::{outlook, partitions, search_space};
use splitbrain_sandbox::DataDirectory;
use splitbrain_spec::{Note, PhaseSpec, RunSpec};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, Screen, say, wrap};

use crate::cli::prepare::loading::{Planned, planned_with, request};
use crate::cli::prepare::{command, consent, images};
use crate::cli::{PlanArgs, RunOptions, WorkloadOptions};

pub(crate) fn execute(arguments: &PlanArgs) -> Exit {
    match arguments.more.is_suite(&arguments.plan.workload) {
        true => super::suite::plan(arguments).err().unwrap_or(Exit::Valid),
        false => print_workload(&arguments.plan, arguments),
    }
}

/// Prints the whole plan of one workload, which may be part of the suite in `arguments`.
pub(super) fn print_workload(workload: &WorkloadOptions, arguments: &PlanArgs) -> Exit {
    let options = &arguments.options;
    let planned =
        request(&arguments.target(), workload).and_then(|request| planned_with(&request, options));
    let printed =
        planned.and_then(|it| it.with_mode(options)).and_then(|Planned { mut plan, .. }| {
            let remarks = review(&mut plan, options)?;
            print(&plan, &remarks, arguments.rules, arguments.commands);
            Ok(())
        });
    printed.err().unwrap_or(Exit::Valid)
}

/// Validates what depends on this host, and returns the notes and warnings.
pub(super) fn review(plan: &mut RunSpec, options: &RunOptions) -> Result<Vec<Note>, Exit> {
    let data_dir = options.data_dir.as_deref();
    if let Some(parent) = data_dir {
        super::run::data_directory(parent, plan, DataDirectory::reserve).map_err(super::refuse)?;
    }
    command::allowed_faults(plan)?;
    let missing = images::pin(&mut plan.target).map_err(super::refuse)?;
    let mut remarks = Vec::from_iter(missing.into_iter().map(Note::warning));
    remarks.extend(outlook::outlook(plan));
    remarks.extend(crate::cli::prepare::capacity::estimate(plan, "results".as_ref(), data_dir));
    remarks.extend(supervision_warning(plan));
    remarks.extend(port_warning(plan));
    remarks.extend(command::rejection(plan.command.as_ref()).map(Note::warning));
    if plan.request.workload == search_space::DEFAULT {
        remarks.push(Note::info(
            "this is the schedule of `run hunt`. The command `hunt` generates its own \
             schedules and loads from what its earlier runs have seen",
        ));
    }
    Ok(remarks)
}

/// The notes and warnings in `remarks` follow the plan, so that a long one does not scroll them away.
fn print(plan: &RunSpec, remarks: &[Note], with_rules: bool, with_commands: bool) {
    let (columns, is_attached) = (Screen::stdout().columns, plan.target.is_attached());
    let is_full = with_rules || with_commands || Detail::current() == Detail::Full;
    let rules =
        |phase: &PhaseSpec| partitions(plan, phase, with_rules.then_some(attach::planned_rules));
    match is_full {
        true => println!("{}", printed(plan, columns, with_commands, &rules)),
        false => println!("{}", brief(plan, columns)),
    }
    if is_attached {
        println!("{}", consent::footprint(plan, columns));
    }
    if is_attached && with_rules {
        print!("{}", attach::root_commands(&plan.target));
        if plan.workload.needs().links {
            print!("{}", attach::link_commands(&plan.target));
        }
    }
    remarks.iter().for_each(|remark| say(format!("splitbrain: {remark}")));
    let result = if remarks.is_empty() { "Valid." } else { "Valid, but see above." };
    let more = match is_attached {
        true if !with_rules => "`--rules` shows the details and what runs as root.",
        false if !is_full => "`-v` shows the timeline, settings and nodes.",
        false if !with_commands => "`--commands` shows how the nodes are started.",
        _ => "",
    };
    println!("{}", wrap(&format!("{result} {more}"), columns).join("\n"));
}

/// For kills that `run` would reject.
fn supervision_warning(plan: &RunSpec) -> Option<Note> {
    let runtime = plan.target.is_attached().then(super::runtime)?.ok()?;
    runtime.block_on(attach::supervision_outlook(plan))
}

/// The driver of pods would read their Secrets.
fn port_warning(plan: &RunSpec) -> Option<Note> {
    if !plan.target.is_attached() || plan.target.has_pods() {
        return None;
    }
    let error = plan.views().iter().find_map(attach::missed_ports)?;
    Some(Note::warning(format!("`run` will reject this workload: {error}")))
}
