//! Before a run on an existing cluster: announces what it will do, and asks for consent.

mod damage;
mod managers;
mod remembered;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IsTerminal};

use splitbrain_backend::attach::{self, discovery};
use splitbrain_checkers::history::Name;
use splitbrain_containers::engine;
use splitbrain_drivers as drivers;
use splitbrain_faults::{FaultSpec, NodeState, Timing};
use splitbrain_plan::{outlook, plan_file, stopped_containers};
use splitbrain_spec::cluster::application::ApplicationAddress;
use splitbrain_spec::{Clients, NodeSpec, PhaseSpec, RunSpec, Site, Survey, TargetSource, quoted};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{say, warn, wrap_beside};
use splitbrain_support::{duration, text};
use tokio::runtime::Runtime;

use crate::cli::commands::{refuse, runtime};

/// A label with its text. A row without a text is omitted.
type Row = (&'static str, Option<String>);

/// Where the faults of a run come from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Faults {
    Planned,
    /// The command may also inject their kinds. The faults of `--allow` are in a phase without a length.
    PlannedOrInjected,
    /// From the schedules of an audit, which the plan joins.
    Audited,
    /// From `inject`. The plan has only examples of them.
    Interactive,
    /// From a hunt that repeats the plan.
    Repeated,
    /// From a hunt that draws them. The plan has an example of each.
    Drawn,
}

impl Faults {
    fn is_hunt(self) -> bool {
        matches!(self, Faults::Repeated | Faults::Drawn)
    }
}

/// [Surveys](discovery::survey) the cluster, announces the run, and rejects it if the cluster is unusable or would be
/// damaged. Without `--yes`, a terminal asks for confirmation. Without either, no fault may end a process.
pub fn ask(plan: &mut RunSpec, faults: Faults, yes: bool) -> Result<(), Exit> {
    if !plan.target.is_attached() {
        return Ok(());
    }
    let is_unattended = yes || !io::stdin().is_terminal();
    if let Some(site) = plan.target.kubernetes().filter(|it| is_unattended && !it.is_context_named)
    {
        return Err(refuse(format!(
            "with `--yes` or without a terminal, name the context: the current one may be production, even if \
             its address looks local. It is {}. To test it, add `--context {}`",
            site.cluster,
            quoted(&site.cluster.context)
        )));
    }
    // A replay has that of the recorded run.
    plan.target.survey = Survey::default();
    let runtime = runtime()?;
    let mut signalled = check(plan, &runtime).map_err(refuse)?;
    if !plan.target.has_pods() {
        let planned = plan.workload.phases.clone();
        survey(plan, &runtime)?;
        if managers::offer_coordinator(plan, faults)? {
            survey(plan, &runtime)?;
        }
        plan.target.survey.is_unattended = is_unattended;
        if plan.workload.phases != planned {
            signalled = runtime.block_on(attach::check_supervision(plan)).map_err(refuse)?;
        }
    }
    let programs = runtime.block_on(attach::programs(plan));
    say(announcement(plan, faults, &programs, &signalled));
    review(plan, faults)?;
    managers::require_consent(plan, faults)?;
    let ending = ending_kinds(plan);
    if is_unattended && !yes && !ending.is_empty() {
        return Err(refuse(format!(
            "no fault was injected, because {} would end processes of an existing cluster, and there is no \
             terminal to confirm that\nhelp: add `--yes`",
            text::list(&ending)
        )));
    }
    if !is_unattended {
        // The runs of a campaign have their own plans, so it takes the flag.
        if plan.needs_failover_answer() && !faults.is_hunt() && faults != Faults::Audited {
            let failover = ask_about_failover();
            (plan.request.overrides.cluster.failover, plan.target.traits.failover) =
                (failover, failover);
        }
    }
    managers::require_known_programs(plan, faults)?;
    if !is_unattended {
        confirm(plan, faults, &runtime)?;
    }
    // Pods are reached through their agents, which require consent.
    if plan.target.has_pods() {
        survey(plan, &runtime)?;
        plan.target.overview().iter().for_each(|(label, text)| say(row(label, text)));
        review(plan, faults)?;
    }
    plan.target.survey.is_confirmed = yes || !is_unattended;
    Ok(())
}

/// For `matrix`, which has no confirmation, and whose rows follow each other on one existing cluster.
pub(crate) fn reject_rows(rows: &[&RunSpec]) -> Result<(), Exit> {
    let Some(first) = rows.first().filter(|it| it.target.is_attached()) else { return Ok(()) };
    let (mut target, runtime) = (first.target.clone(), runtime()?);
    runtime.block_on(discovery::survey(&mut target)).map_err(refuse)?;
    managers::reject_unfenced(&target.survey)?;
    target.survey.hazards = runtime.block_on(discovery::hazards(&target));
    rows.iter()
        .try_for_each(|&row| damage::reject_row(&RunSpec { target: target.clone(), ..row.clone() }))
}

/// The kinds of its faults that end a process, quoted.
fn ending_kinds(plan: &RunSpec) -> Vec<String> {
    let ending = plan
        .workload
        .faults()
        .filter_map(FaultSpec::kind)
        .filter(|it| it.leaves == NodeState::Ended);
    Vec::from_iter(BTreeSet::from_iter(ending.map(|it| format!("`{}`", it.name))))
}

fn survey(plan: &mut RunSpec, runtime: &Runtime) -> Result<(), Exit> {
    let planned = plan.all_changes();
    fit_to_cluster(plan, runtime).map_err(refuse)?;
    if plan.command.is_none() && plan.workload.faults().next().is_some() {
        plan.target.survey.hazards = runtime.block_on(discovery::hazards(&plan.target));
    }
    outlook::say_changes(plan.all_changes().iter().filter(|it| !planned.contains(it)));
    Ok(())
}

/// Surveys an existing cluster, and fits the plan to its roles and to the login's permissions.
pub(crate) fn fit_to_cluster(plan: &mut RunSpec, runtime: &Runtime) -> Result<(), String> {
    runtime.block_on(discovery::survey_with_application(plan))?;
    // Each fault that a command injects is checked then. Planned ones are checked once, before a campaign's first run.
    if plan.command.is_some() {
        plan.target.survey.hazards = runtime.block_on(discovery::hazards(&plan.target));
    }
    runtime.block_on(attach::check_shell_writes(plan))?;
    runtime.block_on(drivers::emulation::fit_to_login(plan));
    plan_file::fit_to_shards(plan);
    plan_file::fit_to_roles(plan)
}

/// Prints what the survey has found, and rejects separate clusters, partitions that could block nothing and faults
/// that would do damage.
fn review(plan: &RunSpec, faults: Faults) -> Result<(), Exit> {
    let cautions = plan.cautions().map(|it| it.sentence());
    for warning in plan.survey_warnings().into_iter().chain(cautions) {
        warn(warning);
    }
    if plan.has_only_open_links() {
        return Err(refuse("no link between these nodes can be blocked. Nothing was written"));
    }
    if plan.mixes_clusters() && !plan.request.overrides.consent.force {
        return Err(refuse(
            "nothing was written, because a check would mistake separate clusters for diverged replicas\n\
             help: list the nodes of one cluster, restore their replication, or add `--force`",
        ));
    }
    managers::require_voters(plan, faults)?;
    if managers::ends_early(plan, faults) { Ok(()) } else { damage::reject(plan, faults) }
}

/// `None` if the user does not know.
fn ask_about_failover() -> Option<bool> {
    answer(
        "Does anything promote a replica when the primary is cut off?\n[y/n, or Enter to wait for a failover]",
    )
}

/// Asks on the terminal. `None` for anything but yes and no.
fn answer(question: &str) -> Option<bool> {
    eprint!("{question} ");
    let mut line = String::new();
    io::stdin().read_line(&mut line).ok()?;
    match line.trim().to_lowercase().as_str() {
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}

fn row(label: &str, text: &str) -> String {
    format!("  {label:<12}  {}", text::plain(text))
}

/// Asks on the terminal, unless the user has confirmed these nodes and kinds of fault before.
fn confirm(plan: &RunSpec, faults: Faults, runtime: &Runtime) -> Result<(), Exit> {
    let with_daemons = |node: &NodeSpec| {
        affected(node)
            + &String::from_iter(node.daemons.iter().map(|it| format!(" with {}", it.program)))
    };
    let mut nodes: Vec<String> = plan.target.nodes.all().iter().map(with_daemons).collect();
    nodes.sort();
    let nodes = nodes.join(" ");
    let kinds = Vec::from_iter(BTreeSet::from_iter(plan.workload.faults().map(|it| &*it.fault)));
    // Addresses do not identify a Kubernetes cluster, and the faults of `up` are not known in advance.
    let is_open = faults.is_hunt() || faults == Faults::Interactive || plan.target.has_pods();
    let file = remembered::file().filter(|_| !is_open);
    if file.as_ref().is_some_and(|file| remembered::covers(file, &nodes, &kinds)) {
        return Ok(());
    }
    // Without a prompt, the run itself reports this.
    runtime.block_on(attach::require_root(&plan.target)).map_err(refuse)?;
    if !prompt() {
        say("splitbrain: cancelled. Nothing was started. Use `--yes` to skip this prompt.");
        return Err(Exit::Unknown);
    }
    if let Some(file) = file {
        // If that fails, the next run asks again.
        let _ = remembered::add(&file, &nodes, &kinds);
    }
    Ok(())
}

/// Whether the user agrees on the terminal.
pub(crate) fn prompt() -> bool {
    answer("Continue? [y/N]") == Some(true)
}

/// The node's address, and the ports of the processes that share its faults.
fn affected(node: &NodeSpec) -> String {
    let beside = node.beside.iter().map(|port| format!(" with the process on port {port}"));
    node.address() + &beside.collect::<String>()
}

/// Checks the containers and the driver of an existing cluster. Returns the units and containers that faults
/// may kill or stop.
pub(crate) fn check(plan: &RunSpec, runtime: &Runtime) -> Result<Vec<String>, String> {
    if plan.target.has_pods() {
        runtime.block_on(attach::preflight::admission::check(plan))?;
        // This reads the Secrets. The driver can connect only through the agents, which require consent.
        return drivers::driver(&plan.target).map(|_| Vec::new());
    }
    let signalled = runtime.block_on(attach::check_supervision(plan))?;
    for view @ RunSpec { workload, target, .. } in &plan.views() {
        attach::check_safety(view)?;
        // With clients in the nodes' namespaces, only the sweeper may be able to inspect the tables.
        if workload.table_type().is_some() && target.clients == Clients::Outside {
            runtime.block_on(drivers::driver_for_existing(target))?;
        }
    }
    Ok(signalled)
}

/// `signalled` lists the units and containers that faults may kill or stop.
fn announcement(
    plan: &RunSpec,
    faults: Faults,
    programs: &BTreeMap<Name, String>,
    signalled: &[String],
) -> String {
    let (workload, target) = (&plan.workload, &plan.target);
    let names = target.nodes.all_names();
    let partitions = per_phase(plan, |fault| {
        fault.shape()?;
        let is_known = !fault.has_roles(&names) && fault.timing == Timing::default();
        let cut = outlook::likely_cut(target, fault).ok().filter(|_| is_known);
        Some(cut.map_or_else(|| fault.display_name(&names), |cut| cut.name))
    });
    let links = per_phase(plan, |fault| fault.is_link().then(|| fault.display_name(&names)));
    let on_nodes = |fault: &FaultSpec| fault.shape().is_none() && !fault.is_link();
    let processes = per_phase(plan, |fault| on_nodes(fault).then(|| fault.display_name(&names)));
    let signalled =
        (!signalled.is_empty()).then(|| format!("all processes of {}", signalled.join(", ")));
    let views = plan.views();
    let peak = |it: &RunSpec| Some(it.total_rate(it.workload.rate.and(it.workload.peak_rate())?));
    let rate = match views.iter().map(peak).sum::<Option<f64>>() {
        _ if workload.clients == 0 => "none after the readiness checks".to_string(),
        Some(rate) => format!("{rate:.0} per second in total"),
        None => "as fast as the cluster responds".to_string(),
    };
    let is_planned = !matches!(faults, Faults::Interactive | Faults::Drawn);
    let kinds: BTreeSet<&str> = workload.faults().map(|fault| &*fault.fault).collect();
    let kinds = Vec::from_iter(kinds).join(", ");
    let unplanned = match faults {
        Faults::Planned | Faults::Repeated | Faults::Audited => None,
        Faults::Interactive => Some("those that you inject".to_string()),
        Faults::PlannedOrInjected if kinds.is_empty() => None,
        Faults::PlannedOrInjected => Some(format!("the command may inject, on any node: {kinds}")),
        Faults::Drawn => Some(format!("chosen at random for any node: {kinds}")),
    };
    let has_no_partition = !workload.has_partitions();
    let data = faults.is_hunt().then(|| "never reset: each run gets what earlier runs left".into());
    let rows = [
        ("faults", unplanned),
        (
            "partitions",
            partitions.or(has_no_partition.then(|| "none".into())).filter(|_| is_planned),
        ),
        ("links", links.filter(|_| is_planned)),
        ("processes", processes.filter(|_| is_planned)),
        ("signals to", signalled),
        ("operations", target.driver.is_some().then_some(rate)),
        ("address", target.survey.application.as_ref().map(application_client)),
        ("command", plan.command.as_ref().map(|command| command.to_string())),
    ];
    let rows = cluster_rows(plan, programs, !(is_planned && has_no_partition))
        .into_iter()
        .chain(target.overview().into_iter().map(|(label, text)| (label, Some(text))))
        .chain(rows)
        .chain(data_rows(plan))
        .chain([("data", data)])
        .filter_map(|(label, text)| Some(format!("\n{}", row(label, &text?))));
    let subject = if faults.is_hunt() { "hunt" } else { "run" };
    format!(
        "splitbrain: this {subject} affects an existing cluster and its users:{}",
        rows.collect::<String>()
    )
}

fn application_client(address: &ApplicationAddress) -> String {
    let verbs = if address.allows_writes { "reads and writes" } else { "only reads" };
    format!("one more client {verbs} at {}", address.hosts)
}

/// The rows of the announcement that `plan` adds to its faults and requests. The cluster is not surveyed.
pub(crate) fn footprint(plan: &RunSpec, columns: usize) -> String {
    let mut rows = cluster_rows(plan, &BTreeMap::new(), plan.workload.has_partitions());
    let injecting = plan.command.as_ref().filter(|it| !it.after_recovery);
    rows.push(("command", injecting.map(|_| "may inject these kinds of fault on any node".into())));
    rows.extend(data_rows(plan));
    let mut lines = vec!["This affects an existing cluster and its users:".to_string()];
    for (label, words) in rows {
        let (head, Some(words)) = (format!("{label:<13} "), words) else { continue };
        lines.extend(wrap_beside(&head, head.len(), &text::plain(&words), columns));
    }
    text::ended(&lines)
}

/// The nodes, containers or pods that a run affects.
fn cluster_rows(
    plan: &RunSpec,
    programs: &BTreeMap<Name, String>,
    may_partition: bool,
) -> Vec<Row> {
    let target = &plan.target;
    let node = |node: &NodeSpec| match (&node.site, programs.get(&node.name)) {
        (Site::Docker { container: server, .. }, _) | (_, Some(server)) => {
            format!("{} {} ({server})", node.name, affected(node))
        }
        _ => format!("{} {}", node.name, affected(node)),
    };
    let nodes: Vec<String> = target.nodes.all().iter().map(node).collect();
    let container = target.nodes.all().iter().find(|node| matches!(node.site, Site::Docker { .. }));
    let socket = container.and_then(|node| engine::socket(node.site.engine_socket()).ok());
    let stopped = stopped_containers(plan);
    let stopped = (!stopped.is_empty()).then(|| stopped.join(", "));
    // A URL may have selected the project, which the user then has not named.
    let project = match &plan.request.target.source {
        TargetSource::Compose { project, url: Some(_) } => Some(project.clone()),
        _ => None,
    };
    let cluster = [
        ("project", project),
        ("engine", socket.map(|socket| socket.display().to_string())),
        ("nodes", (!target.has_pods()).then(|| nodes.join(", "))),
        ("not running", stopped),
    ];
    pod_rows(plan, may_partition).into_iter().chain(cluster).collect()
}

/// What the clients open and write.
fn data_rows(plan: &RunSpec) -> [Row; 4] {
    let (target, views) = (&plan.target, plan.views());
    let connections = drivers::cluster(target)
        .connection_limit()
        .filter(|_| target.driver.is_some())
        .map(|limit| {
            let (most, operations) = (limit.per_server, limit.operations_per_node);
            format!("at most {most} per server ({operations} concurrent operations per node)")
        });
    let of_each = |notice: fn(&RunSpec) -> Option<String>| {
        let mut notices = Vec::from_iter(views.iter().filter_map(notice));
        notices.dedup();
        (!notices.is_empty()).then(|| notices.join("; "))
    };
    let keys = of_each(|it| match it.workload.shell {
        Some(_) if it.workload.code().is_some() => {
            Some("whatever `code` writes stays in the cluster".to_string())
        }
        Some(_) => Some("whatever the `shell` commands write stays in the cluster".to_string()),
        None => drivers::key_notice(&it.target).filter(|_| it.workload.sql.is_none()),
    });
    let tables = of_each(|it| match it.workload.sql {
        Some(_) => Some("in a new schema `splitbrain_*`, dropped afterwards".to_string()),
        None => drivers::table_notice(&it.target).filter(|_| it.workload.shell.is_none()),
    });
    [
        ("connections", target.driver.as_ref().and(connections)),
        ("keys", keys),
        ("preload", of_each(|it| Some(it.attributed(&it.workload.data.preload?.to_string())))),
        ("tables", tables),
    ]
}

/// Empty unless the nodes are pods.
fn pod_rows(plan: &RunSpec, may_partition: bool) -> Vec<Row> {
    let target = &plan.target;
    let pods = Vec::from_iter(target.nodes.selected().iter().filter_map(|node| node.site.pod()));
    let Some(first) = pods.first() else { return Vec::new() };
    let names = Vec::from_iter(target.nodes.selected().iter().filter_map(|node| {
        let pod = node.site.pod()?;
        let former = (*node.name != *pod.name).then(|| format!(" (replaces {})", node.name));
        Some(format!("{}/{}{}", pod.namespace, pod.name, former.unwrap_or_default()))
    }));
    let deletable =
        Vec::from_iter(pods.iter().filter(|pod| pod.undeletable.is_none()).map(|pod| &*pod.name));
    let agents = format!(
        "ephemeral containers of {}, which stay listed until a pod is replaced",
        first.agent_image
    );
    let sidecars = target.nodes.all().iter().filter(|node| node.is_sidecar());
    let sidecars = Vec::from_iter(sidecars.map(|node| node.name.as_str()));
    let operator = plan.missing_operator().filter(|_| may_partition).map(|resource| {
        format!(
            "no node is known to manage {resource}, so failovers may go untested. See `--operator`"
        )
    });
    vec![
        ("context", Some(first.cluster.context.clone())),
        ("API server", Some(first.cluster.server.clone())),
        ("pods", Some(names.join(", "))),
        ("container", Some(first.container.clone())),
        ("sidecars", (!sidecars.is_empty()).then(|| sidecars.join(", "))),
        ("operator", operator),
        ("may delete", (!deletable.is_empty()).then(|| deletable.join(", "))),
        ("agents", Some(agents)),
    ]
}

/// The faults of each phase that has any, with their longest duration.
fn per_phase(plan: &RunSpec, name: impl Fn(&FaultSpec) -> Option<String>) -> Option<String> {
    let awaits_kubelet = |fault: &FaultSpec| {
        plan.target.has_pods() && fault.kind().is_some_and(|it| it.leaves == NodeState::Ended)
    };
    let describe = |phase: &PhaseSpec| {
        // A fault with a length of its own has that in its name.
        let has_lengths =
            phase.faults().iter().any(|it| !it.timing.lasts.is_zero() && name(it).is_some());
        let bound = if has_lengths { "in a phase of up to" } else { "for up to" };
        let longest = format!("{bound} {}", duration::format(phase.longest()));
        let mut parts = Vec::new();
        for (awaits, length) in [(false, longest.as_str()), (true, "until Kubernetes restarts it")]
        {
            let faults = phase.faults().iter().filter(|it| awaits_kubelet(it) == awaits);
            let faults: Vec<String> = faults.filter_map(&name).collect();
            parts
                .extend((!faults.is_empty()).then(|| format!("{} {length}", faults.join(" and "))));
        }
        (!parts.is_empty() && !phase.longest().is_zero()).then(|| parts.join(" and "))
    };
    if let Some(soak) = &plan.request.overrides.soak {
        let mut longest_first = Vec::from_iter(&plan.workload.phases);
        longest_first.sort_by_key(|it| std::cmp::Reverse(it.longest()));
        let (nodes, mut seen) = (plan.target.nodes.all_names(), std::collections::BTreeSet::new());
        longest_first.retain(|it| seen.insert(it.display_name(&nodes)));
        let kinds = Vec::from_iter(longest_first.into_iter().filter_map(describe));
        return (!kinds.is_empty()).then(|| {
            format!("repeatedly for {soak}, with random nodes drawn anew: {}", kinds.join("; "))
        });
    }
    let phases: Vec<String> = plan.workload.phases.iter().filter_map(describe).collect();
    (!phases.is_empty()).then(|| phases.join(", then "))
}
