//! `splitbrain audit`: plans the battery for a target, runs it and prints the scorecard.

use std::path::Path;

use splitbrain_backend::attach;
use splitbrain_campaign::audit::{
    Audit, Planned, Schedule, Scorecard, Subject, Unsupported, battery, report,
};
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::pool::AtOnce;
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::maelstrom::{names_workload, workload_setting};
use splitbrain_plan::stored_secrets::concealed_request;
use splitbrain_plan::{EVERY_NODE, Mistakes, Planner, add_expectations};
use splitbrain_spec::command::with_command;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_spec::{Overrides, RunRequest, RunSpec, TargetSpec, quoted};
use splitbrain_store::RunFolder;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, Screen, say};
use splitbrain_support::text;

use super::{harness_error, now, refuse, runtime, unwritable};
use crate::cli::messages::rejection_reason;
use crate::cli::prepare::loading::{
    host_rejection, missing_programs, programs_present, with_registry,
};
use crate::cli::prepare::{command, consent, discover, loading};
use crate::cli::{AuditArgs, Selection, TargetUse};

pub(crate) fn execute(arguments: &AuditArgs) -> Exit {
    let request = base_request(arguments);
    request.and_then(|request| audited(&request, arguments)).unwrap_or_else(|exit| exit)
}

/// The target and the settings that all schedules share.
fn base_request(arguments: &AuditArgs) -> Result<RunRequest, Exit> {
    let target = &arguments.target();
    discover::require_consent(target, arguments.yes)?;
    let Selection { target, set } = discover::select(target, TargetUse::Run)?;
    let workload = arguments.workload.as_deref().map(workload_setting);
    let set = workload.into_iter().chain(set).collect();
    let tolerance = arguments.tolerance.flags();
    let mut request =
        RunRequest { target: target.unwrap_or_default(), set, tolerance, ..RunRequest::default() };
    arguments.overrides.apply(&mut request);
    Ok(request)
}

fn audited(base: &RunRequest, arguments: &AuditArgs) -> Result<Exit, Exit> {
    let target = loading::target(&base.target, &base.set)?;
    loading::require_one_version(&target)?;
    if target.is_maelstrom() && !names_workload(&base.set) {
        return Err(refuse(
            "the audit of a Maelstrom program needs its workload. For example: splitbrain audit \
             broadcast --node ./my-node",
        ));
    }
    let user_command = arguments.command.given();
    if target.driver.is_none() && user_command.is_none() {
        return Err(refuse(
            "the target has no driver, so the audit needs your test. End the command line with \
             `-- COMMAND`, or select a driver with `--target`",
        ));
    }
    command::executable(user_command.as_ref())?;
    let seed = arguments.seed.unwrap_or_else(|| rand::random::<u32>().into());
    let planner = &Planner::new(loading::registry(), user_command.clone());
    let mut schedules = plans(planner, base, &target, arguments, seed)?;
    let expected = expectations(&arguments.expect, &mut schedules)?;
    // Two instances of a command would share their files.
    let at_once =
        AtOnce::new(arguments.at_once, &target, user_command.is_some()).map_err(refuse)?;
    programs_present(&target, &base.target).map_err(refuse)?;
    for (_, plan) in &mut schedules {
        if let Some(why) = plan.as_ref().ok().and_then(|plan| missing_here(plan, base)) {
            *plan = Err(why);
        }
    }
    let is_beyond_host = |(_, plan): &Planned| plan.as_ref().is_err_and(|why| why.by_host);
    // If only the host keeps everything from running, the audit is unknown and not a usage error.
    if schedules.iter().any(|(_, plan)| plan.is_ok()) || !schedules.iter().any(is_beyond_host) {
        let mut all = combined(&schedules)?;
        consent::ask(&mut all, consent::Faults::Audited, arguments.yes)?;
        if target.is_attached() {
            attach::preflight(&all).map_err(refuse)?;
        }
    }
    let without_leader = &without_leader(planner, &schedules);
    let folder = RunFolder::create_for_audit(&arguments.results, &target.name)
        .and_then(|folder| folder.become_latest().map(|()| folder))
        .map_err(|error| refuse(unwritable(&arguments.results, &error)))?;
    let subject = Subject {
        target: target.name,
        version: None,
        set: base.set.clone(),
        settings: target.settings,
        only: arguments.only.clone(),
        expected,
        seed,
        date: now(),
        stopped: None,
        command: with_command(
            splitbrain_plan::command(&words(base, arguments, seed)),
            user_command.as_ref(),
        ),
    };
    let subject = concealed_request(subject);
    let (schedules, interrupt) = (&schedules, &Interrupt::listen().map_err(harness_error)?);
    let audit =
        Audit { subject, schedules, without_leader, planner, folder: &folder, at_once, interrupt };
    Ok(conclude(&audit.run(), folder.path(), arguments.json))
}

/// Writes the files of the scorecard and prints it.
pub(super) fn conclude(card: &Scorecard, directory: &Path, json: bool) -> Exit {
    let written = report::write(card, directory);
    if json {
        match report::json(card) {
            Ok(text) => print!("{text}"),
            Err(error) => return harness_error(error),
        }
    } else {
        let here = std::env::current_dir().unwrap_or_default();
        let shown = directory.strip_prefix(here).unwrap_or(directory);
        print!("{}", report::terminal(card, shown, Detail::current(), Screen::stdout()));
    }
    match written {
        Ok(()) => card.exit(),
        Err(error) => harness_error(format!("{}: {error:#}", directory.display())),
    }
}

/// The selected schedules. The target is known to be valid, so whatever the planner rejects is a
/// schedule that the target does not support, unless an override is the cause.
fn plans(
    planner: &Planner,
    base: &RunRequest,
    target: &TargetSpec,
    arguments: &AuditArgs,
    seed: u64,
) -> Result<Vec<Planned>, Exit> {
    let is_selected =
        |it: &&Schedule| arguments.only.is_empty() || arguments.only.contains(&it.class);
    let battery = battery(&target.nodes.topology(), arguments.command.given().is_some());
    let plan = |schedule: &'static Schedule| {
        let request =
            RunRequest { workload: schedule.workload(), seed: Some(seed), ..base.clone() };
        if let Err(errors) =
            planner.plan(&RunRequest { overrides: Overrides::default(), ..request.clone() })
        {
            return Ok((schedule, Err(rejection(schedule, &errors))));
        }
        let plan = with_registry(|_| planner.plan(&request))?;
        if schedule.measures_availability() && plan.workload.load.routing.moves() {
            return Err(refuse(
                "the class `network` measures availability, which requires sticky clients. Remove \
                 `--routing`, or select other classes with `--only`",
            ));
        }
        Ok((schedule, Ok(plan)))
    };
    battery.into_iter().filter(is_selected).map(plan).collect()
}

/// The schedules that need the leader, planned as for a target without a leader query.
fn without_leader(planner: &Planner, schedules: &[Planned]) -> Vec<Planned> {
    let replan = |(schedule, plan): &Planned| {
        let plan = plan.as_ref().ok().filter(|plan| plan.needs_leader())?;
        let request =
            RunRequest { workload: schedule.workload() + EVERY_NODE, ..plan.request.clone() };
        Some((*schedule, planner.plan(&request).map_err(|it| rejection(schedule, &it))))
    };
    schedules.iter().filter_map(replan).collect()
}

/// The planner's reasons, without its advice to use another workload.
fn rejection(schedule: &Schedule, errors: &Mistakes) -> Unsupported {
    let mut reasons: Vec<&str> = Vec::new();
    for error in errors.iter() {
        let reason = rejection_reason(error, schedule.name);
        if !reasons.contains(&reason) {
            reasons.push(reason);
        }
    }
    Unsupported { reason: reasons.join("; "), by_host: false }
}

/// What this host lacks for one schedule, such as FUSE or the program that changes membership, or what
/// an existing cluster lacks.
fn missing_here(plan: &RunSpec, base: &RunRequest) -> Option<Unsupported> {
    let missing = missing_programs(&plan.target).first().map(|need| {
        let target = quoted(&base.target.base);
        format!("{} is missing. Run `splitbrain targets install {target}`", need.program)
    });
    match missing.or_else(|| host_rejection(plan)) {
        Some(why) => Some(Unsupported { reason: why.replace('\n', ". "), by_host: true }),
        None => unsupervised(plan).map(|reason| Unsupported { reason, by_host: false }),
    }
}

/// Why the servers of an existing cluster would not come back from the plan's kills. One node is named.
pub(super) fn unsupervised(plan: &RunSpec) -> Option<String> {
    let runtime = plan.target.is_attached().then(runtime)?.ok()?;
    let reasons = runtime.block_on(attach::unsupervised(plan));
    reasons.first().map(|reason| {
        format!("requires a supervisor or a start command. {}", reason.replace("\n  |", ""))
    })
}

/// Adds each limit to the requests of the schedules that measure it, and returns the verdicts.
fn expectations(written: &[String], schedules: &mut [Planned]) -> Result<Vec<Kind>, Exit> {
    let mut all = combined(schedules)?;
    let (verdicts, limits): (Vec<String>, Vec<String>) =
        written.iter().cloned().partition(|text| text.parse::<Kind>().is_ok());
    with_registry(|_| add_expectations(&mut all, &limits))?;
    let verdicts: Vec<Kind> = verdicts.iter().filter_map(|text| text.parse().ok()).collect();
    if all.target.is_maelstrom() && !verdicts.is_empty() {
        return Err(refuse("the audit of a Maelstrom program gives no CAP verdict to expect"));
    }
    let has_cap = schedules.iter().any(|(it, plan)| it.measures_availability() && plan.is_ok());
    if let Some(kind) = verdicts.iter().find(|kind| !has_cap && **kind != Kind::Inconclusive) {
        return Err(refuse(format!(
            "cannot expect `{kind}`: the CAP verdict requires the class `network` and a target \
             that can be partitioned"
        )));
    }
    for expectation in &all.workload.expect {
        let Expectation::Limit(limit) = expectation else { continue };
        let text = [limit.to_string()];
        let mut is_measured = false;
        for (schedule, plan) in schedules.iter_mut() {
            if let Ok(plan) = plan
                && schedule.measures(limit)
                && add_expectations(&mut plan.clone(), &text).is_ok()
            {
                plan.request.expect.extend_from_slice(&text);
                is_measured = true;
            }
        }
        if !is_measured {
            return Err(refuse(format!(
                "no selected schedule measures `{limit}`. Add `--only network`, or remove the limit"
            )));
        }
    }
    Ok(verdicts)
}

/// One plan with the phases of all schedules that can run, at the highest load of any. It is only for
/// validation and for the announcement on an existing cluster.
fn combined(schedules: &[Planned]) -> Result<RunSpec, Exit> {
    let plans = || schedules.iter().filter_map(|(_, plan)| plan.as_ref().ok());
    let load = |plan: &RunSpec| plan.workload.rate.unwrap_or(0.0) * plan.workload.clients as f64;
    let Some(heaviest) = plans().max_by(|a, b| load(a).total_cmp(&load(b))) else {
        say("splitbrain: no schedule can run on this target:");
        for (schedule, plan) in schedules {
            let why = plan.as_ref().err().map(|why| text::plain(&why.reason)).unwrap_or_default();
            say(format!("  {:19}  {why}", schedule.name));
        }
        return Err(Exit::BadArguments);
    };
    let mut all = heaviest.clone();
    all.workload.phases = plans().flat_map(|plan| plan.workload.phases.clone()).collect();
    Ok(all)
}

/// The arguments that repeat the audit.
fn words(base: &RunRequest, arguments: &AuditArgs, seed: u64) -> Vec<String> {
    let mut words = vec!["audit".to_string()];
    words.extend(base.target.words());
    let mut option = |name: &str, value: &str| words.extend([name.into(), value.into()]);
    base.set.iter().for_each(|setting| option("--set", setting));
    arguments.only.iter().for_each(|class| option("--only", class.as_str()));
    base.overrides.given().for_each(|(it, value)| option(it.flag(), value));
    option("--seed", &seed.to_string());
    arguments.expect.iter().for_each(|expected| option("--expect", expected));
    words.extend(base.tolerance.flags());
    words.extend(base.overrides.consent.words());
    words
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use splitbrain_plan::{AUDIT_PREFIX, WORKLOADS, partition_length};
    use splitbrain_spec::Topology;

    use super::*;
    use crate::cli::{CommandArgs, parse};

    fn planner() -> Planner {
        Planner::new(loading::registry(), None)
    }

    fn planned(options: &str) -> Vec<Planned> {
        try_to_plan(options).unwrap()
    }

    fn try_to_plan(options: &str) -> Result<Vec<Planned>, Exit> {
        let line = parse(format!("splitbrain audit {options}").split(' ')).unwrap();
        let CommandArgs::Audit(audit) = line.command else { panic!("{options}") };
        let base = base_request(&audit).unwrap();
        plans(&planner(), &base, &loading::target(&base.target, &base.set).unwrap(), &audit, 1)
    }

    fn unsupported(options: &str) -> Vec<(&'static str, String)> {
        let rejected = |(schedule, plan): Planned| Some((schedule.name, plan.err()?.reason));
        planned(options).into_iter().filter_map(rejected).collect()
    }

    #[test]
    fn the_battery_is_the_built_in_audit_workloads() {
        let built_in = WORKLOADS.iter().filter_map(|(name, _)| name.strip_prefix(AUDIT_PREFIX));
        let names = |services, has_command| -> Vec<&str> {
            let schedules = battery(&Topology::of_services(services), has_command);
            assert!(schedules.is_sorted_by_key(|schedule| schedule.class));
            schedules.iter().map(|schedule| schedule.name).collect()
        };
        let (of_database, of_services) = (names("db* migrate!", true), names("web db", true));
        let mut of_pods = names("db* api-server", true);
        of_pods.retain(|name| !of_database.contains(name));
        assert_eq!(
            built_in.collect::<Vec<_>>(),
            [&of_database[..], &of_services, &of_pods].concat()
        );
        assert_eq!(names("web db*", false), of_database);
        assert_eq!(names("web db*", true).len(), of_database.len() + of_services.len());
    }

    /// An error in a schedule's file would otherwise show only as "not tested".
    #[test]
    fn a_target_with_every_capability_runs_every_schedule() {
        assert_eq!(unsupported("-t reference"), []);
        assert_eq!(unsupported("-t etcd"), []);
    }

    #[test]
    fn only_schedules_that_need_a_missing_capability_are_left_out() {
        let names = |options| unsupported(options).into_iter().map(|it| it.0).collect::<Vec<_>>();
        let leaderless = "-t reference --set mode=quorum";
        assert_eq!(names(leaderless), ["leadership-transfer", "membership-change"]);
        let (_, reason) = &unsupported(leaderless)[1];
        assert!(reason.ends_with("does not support membership changes"), "{reason}");
        assert!(!reason.contains("cannot run"), "{reason}");
        assert!(names("-t reference --set mode=single").contains(&"clean-partitions"));
    }

    #[test]
    fn a_store_without_persistence_is_not_killed() {
        let all = unsupported("-t memcached");
        for name in ["kill-leader", "kill-all", "power-cut", "rolling-restart"] {
            let reason = all.iter().find(|it| it.0 == name).map(|it| &it.1);
            assert!(reason.is_some_and(|it| it.contains("only in memory")), "{name}: {all:?}");
        }
    }

    #[test]
    fn phases_follow_the_failover_allowance() {
        let longest = |target: &str, name: &str| {
            let all = planned(&format!("-t {target} --only network"));
            let plan = all.into_iter().find(|it| it.0.name == name).unwrap().1.unwrap();
            assert_eq!(partition_length::warning(&plan), None);
            let faults = plan.workload.phases.iter().filter(|phase| phase.is_fault());
            faults.map(|phase| phase.length().as_secs()).max().unwrap()
        };
        for name in ["clean-partitions", "slow-election"] {
            assert!(longest("etcd", name) < 20, "{name}");
            assert!(longest("patroni", name) > 45, "{name}");
        }
    }

    #[test]
    fn an_existing_cluster_gets_partitions_and_slow_links_but_no_power_cuts() {
        let all = unsupported("-t cockroachdb");
        let is_left_out = |name| all.iter().any(|it| it.0 == name);
        assert!(!is_left_out("clean-partitions") && !is_left_out("one-way-partitions"), "{all:?}");
        assert!(!is_left_out("slow-election") && !is_left_out("late-packets"), "{all:?}");
        assert!(is_left_out("power-cut"), "{all:?}");
    }

    #[test]
    fn without_a_leader_every_kind_of_episode_hits_every_node() {
        for nodes in [3, 5] {
            let with_leader = planned(&format!("-t reference --set n={nodes}"));
            assert!(
                with_leader.iter().flat_map(|it| &it.1).all(|plan| !plan.decisions.rotates_leader)
            );
            let plans = without_leader(&planner(), &with_leader);
            let plan = |name| plans.iter().find(|it| it.0.name == name).unwrap().1.as_ref();
            assert!(plan("leadership-transfer").is_err());
            for (name, kinds, written) in [
                ("clean-partitions", 1, 2),
                ("one-way-partitions", 2, 1),
                ("slow-election", 1, 5),
                ("late-packets", 3, 4),
                ("pause-leader", 1, 2),
                ("kill-leader", 1, 2),
                ("clock-jump", 1, 1),
            ] {
                let plan = plan(name).unwrap();
                assert!(plan.decisions.rotates_leader && plan.workload.name == name, "{name}");
                let phases = plan.workload.phases.iter().filter(|phase| phase.is_fault());
                let episodes: Vec<String> = phases.map(|phase| phase.display_name(&[])).collect();
                assert_eq!(episodes.len(), nodes.max(written) + (kinds - 1) * nodes, "{name}");
                assert_eq!(BTreeSet::from_iter(&episodes).len(), kinds * nodes, "{episodes:?}");
            }
        }
    }

    #[test]
    fn a_target_without_a_leader_query_rotates_from_the_start() {
        let all = planned("-t reference --set mode=quorum");
        assert_eq!(without_leader(&planner(), &all), []);
        let (_, plan) = all.iter().find(|it| it.0.name == "late-packets").unwrap();
        let note = plan.as_ref().unwrap().adaptation().unwrap();
        assert!(note.ends_with("every node in turn instead of the leader"), "{note}");
    }

    #[test]
    fn overrides_reach_every_schedule_or_are_rejected() {
        for (schedule, plan) in
            planned("-t etcd --rate 30 --concurrency 2n --latency 5 --node-count 5")
        {
            let plan = plan.expect(schedule.name);
            assert_eq!((plan.workload.clients, plan.workload.rate), (2, Some(3.0)));
            assert!(!plan.adapts_rate() && !plan.workload.network.is_empty());
        }
        let moving = planned("-t etcd --only process --routing failover");
        assert!(moving.into_iter().all(|it| it.1.unwrap().workload.load.routing.moves()));
        for flag in ["--rate x", "--concurrency 4", "--routing failover"] {
            assert_eq!(try_to_plan(&format!("-t etcd {flag}")), Err(Exit::BadArguments));
        }
    }

    #[test]
    fn limits_go_to_the_schedules_that_measure_them() {
        let written = ["CP", "lost=0", "available(majority)>=99%"].map(String::from);
        let mut all = planned("-t etcd");
        assert_eq!(expectations(&written, &mut all), Ok(vec![Kind::CP]));
        for (schedule, plan) in all {
            let limits = if schedule.measures_availability() { 2 } else { 1 };
            assert_eq!(plan.unwrap().request.expect, written[1..=limits], "{}", schedule.name);
        }
    }

    #[test]
    fn what_cannot_be_measured_cannot_be_expected() {
        for written in ["CP", "p99<1s", "lost", "outage(n9)<1s"] {
            let mut disk = planned("-t etcd --only disk");
            let result = expectations(&[written.to_string()], &mut disk);
            assert_eq!(result, Err(Exit::BadArguments), "{written}");
        }
    }
}
