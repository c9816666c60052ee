//! The sentences that `splitbrain plan` begins with: what the run does, and what decides its outcome.

use std::cmp::Ordering::Equal;

use splitbrain_checkers::history::Name;

use super::page::Page;
use crate::faults::Timing;
use crate::plan::workload::running_time;
use crate::spec::expect::{self, Group, INITIAL, Limit, Quantity, Side, Unit};
use crate::spec::{Check, PhaseSpec, RunSpec};
use crate::support::duration::format as time;
use crate::support::text;

/// The timeline has the others.
const FAULTS_NAMED: usize = 4;

const SHARDS: &str = "The target is sharded, so the leader is the primary of one shard. The clients \
                      of every node use all shards: an outage of one shard also counts at the nodes \
                      that no fault touches.";

pub(super) fn print(page: &mut Page, plan: &RunSpec) {
    page.wrapped("", 0, &what_happens(plan));
    if let Some(about) = &plan.target.about {
        let about = text::plain(about.trim_end().trim_end_matches('.'));
        page.wrapped("", 0, &format!("The recipe `{}`: {about}.", plan.target.name));
    }
    if plan.target.traits.sharded == Some(true) && plan.workload.faults().next().is_some() {
        page.wrapped("", 0, SHARDS);
    }
    page.gap();
    let changes = plan.all_changes();
    if !changes.is_empty() {
        page.put("Changed from what was written:");
        changes.iter().for_each(|it| page.wrapped("  - ", 4, &text::plain(&it.message)));
        page.gap();
    }
    for view in plan.views() {
        let subject =
            view.member.as_ref().map_or("It".into(), |name| format!("The workload `{name}`"));
        page.put(&format!("{subject} passes if:"));
        conditions(&view).iter().for_each(|condition| page.wrapped("  - ", 4, condition));
        page.wrapped("", 0, &otherwise(&view));
        page.gap();
    }
}

fn what_happens(plan: &RunSpec) -> String {
    let RunSpec { workload, target, .. } = plan;
    let clients = match workload.clients * target.nodes.serving().len() {
        _ if plan.has_members() => {
            format!("with {} workloads at once, all of which must pass", workload.members.len())
        }
        0 => "without clients".into(),
        count => {
            let clients = text::count(count, "client", "clients");
            format!("with {clients} of the type `{}`", workload.data_type.name)
        }
    };
    let nodes = text::count(target.nodes.topology().selectable().len(), "node", "nodes");
    let length = time(plan.decisions.soak.map_or(running_time(&workload.phases), |it| it.length));
    let settles = workload.clients > 0 && workload.phases.iter().any(PhaseSpec::is_settle);
    let end = if settles { " It then reads what the store has kept." } else { "" };
    let reads = target
        .leader_reads()
        .filter(|_| workload.clients > 0 && workload.shell.is_none() && !plan.has_members());
    let reads =
        reads.map(|it| format!(" Every read goes to the leader (`{it}`).")).unwrap_or_default();
    format!(
        "This run tests {nodes} of {} for {length}, {clients}.{reads} {}{end}",
        target.name,
        faults(plan)
    )
}

/// Equal phases are named once.
fn faults(plan: &RunSpec) -> String {
    let topology = plan.target.nodes.topology();
    let mut counted: Vec<(String, usize)> = Vec::new();
    for phase in plan.workload.phases.iter().filter(|phase| phase.is_fault()) {
        let mut name = topology.labelled(&phase.display_name(topology.all()));
        if phase.faults().iter().all(|it| it.timing == Timing::default() && !it.is_brief()) {
            name += &format!(" for {}", time(phase.length()));
        }
        match counted.iter_mut().find(|(other, _)| *other == name) {
            Some((_, count)) => *count += 1,
            None => counted.push((name, 1)),
        }
    }
    let more: usize = counted.iter().skip(FAULTS_NAMED).map(|(_, count)| count).sum();
    let named = counted.into_iter().take(FAULTS_NAMED).map(|(name, count)| match count {
        1 => name,
        _ => format!("{name} ({count} times)"),
    });
    let named = Vec::from_iter(named.chain((more > 0).then(|| format!("and {more} more"))));
    match named.is_empty() {
        true => "It schedules no fault.".into(),
        false => format!("It injects: {}.", named.join("; ")),
    }
}

/// Each continues "It passes if".
fn conditions(plan: &RunSpec) -> Vec<String> {
    let workload = &plan.workload;
    let mut all = Vec::from_iter(workload.promise.clone());
    all.extend(workload.checks.iter().filter_map(|check| of_check(*check, plan)));
    let verdicts = Vec::from_iter(expect::verdicts(&workload.expect).map(|kind| kind.as_str()));
    if !verdicts.is_empty() {
        all.push(format!("the CAP verdict is {}", verdicts.join(" or ")));
    } else if plan.asks_about_cap() && workload.wants_cap_verdict() {
        all.push("the partitions give a CAP verdict (`available`)".into());
    } else if plan.asks_about_cap() && workload.weak_verdict().is_none() {
        all.push("each node's availability can be measured (`available`)".into());
    }
    let nodes = plan.target.nodes.all_names();
    let has_partition = workload.faults().any(|fault| fault.shape().is_some());
    let limits = expect::limits(&workload.expect);
    all.extend(limits.map(|it| format!("{} (`{it}`)", of_limit(it, &nodes, has_partition))));
    all.extend(plan.command.as_ref().map(|_| "your command succeeds".into()));
    all.push("no server crashes or logs one of the target's errors, and all recover".into());
    all
}

/// `None` if the check cannot fail the run.
fn of_check(check: Check, plan: &RunSpec) -> Option<String> {
    let is_weak = plan.workload.weak_verdict().is_some();
    let excused = if is_weak { " that the verdict does not excuse" } else { "" };
    let name = check.as_str();
    let condition = match check {
        Check::Available => return None,
        _ if is_weak && check.needs_coordination() => return None,
        _ if check.is_of_agreement() && plan.may_diverge(is_weak) => {
            "the replicas end with values that were written, though they may differ".into()
        }
        Check::Linearizable => {
            "each operation takes effect at one instant, so no read is stale".into()
        }
        Check::Durable => format!("no acknowledged write is lost{excused}"),
        Check::Convergent => format!("the replicas agree in the end, and lack no write{excused}"),
        Check::EVENTUAL => "the replicas agree in the end, even if writes are lost".into(),
        _ if check.level().is_some() => {
            return Some(format!("transactions have the isolation level `{name}`"));
        }
        _ => return Some(format!("the history satisfies `{name}`")),
    };
    Some(format!("{condition} (`{name}`)"))
}

fn of_limit(limit: &Limit, cluster: &[Name], has_partition: bool) -> String {
    let Limit { figure, part, comparison, .. } = limit;
    let nodes = part.nodes.iter().map(|word| match Group::of(word, cluster) {
        Some(Group::Leader) => "the node that leads when a fault begins",
        Some(Group::Followers) => "the nodes that follow when a fault begins",
        Some(Group::Untouched) => "the nodes that a fault does not touch",
        None if **word == *INITIAL && !cluster.contains(word) => "the first leader",
        None => word.as_str(),
    });
    let nodes = Vec::from_iter(nodes);
    if figure.quantity == Quantity::Leader {
        let not = if comparison.allows(Equal) { "" } else { "a node other than " };
        return format!("{not}{} leads at the end", nodes.join(" or "));
    }
    let is_outage = figure.quantity == Quantity::Outage;
    let metric = match (figure.unit, figure.about.split_once(',')) {
        _ if is_outage => "longest outage".to_string(),
        (_, Some((latency, _))) if figure.is_latency() => format!("{latency} {}", limit.window()),
        (Unit::Count | Unit::Ratio, Some(_)) => format!("number of {},", figure.about),
        (Unit::Count | Unit::Ratio, None) => format!("number of {}", figure.about),
        _ => figure.about.into(),
    };
    let classes = Vec::from_iter(part.classes.iter().map(ToString::to_string));
    let narrowed = [
        (!classes.is_empty()).then(|| format!("for {}", text::list(&classes))),
        (!nodes.is_empty()).then(|| format!("at {}", text::list(&nodes))),
        part.side.map(|side| match side {
            Side::Majority => "on the majority side".into(),
            Side::Minority => "on the minority side".into(),
        }),
    ];
    let narrowed = Vec::from_iter(narrowed.into_iter().flatten()).join(" ");
    let comma = if narrowed.is_empty() { "" } else { ", " };
    let except = if is_outage && has_partition {
        ", except while a partition isolates the node"
    } else {
        ""
    };
    format!(
        "the {metric} is {} {}{comma}{narrowed}{except}",
        comparison.in_words(),
        limit.written_bound()
    )
}

fn otherwise(plan: &RunSpec) -> String {
    let workload = &plan.workload;
    let mut text =
        "It fails if one of these is violated, and is unknown without evidence for each."
            .to_string();
    if let Some(kind) = workload.weak_verdict() {
        text += &format!(" The verdict {kind} excuses stale reads and some lost writes.");
    }
    let limits_service = expect::limits(&workload.expect).any(|it| {
        use Quantity::{Available, Errors, Failover, Mttr, Outage, Outages, Uptime};
        matches!(
            it.figure.quantity,
            Available | Errors | Failover | Mttr | Outage | Outages | Uptime
        )
    });
    let is_asked = limits_service || expect::verdicts(&workload.expect).next().is_some();
    if workload.clients > 0 && workload.faults().next().is_some() && !is_asked {
        text += " Unavailability during a fault is reported, but does not fail it.";
    }
    text
}
