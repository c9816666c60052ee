//! What decides the outcome of a workload, in plain words.

use std::cmp::Ordering::Equal;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::registry;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::{
    Group, INITIAL, Limit, Quantity, Side, StoppedNodes, Unit,
};
use splitbrain_spec::{Check, RunSpec, WorkloadSpec};
use splitbrain_support::text;

/// Each continues "passes if".
pub(super) fn required(plan: &RunSpec) -> Vec<String> {
    let workload = &plan.workload;
    let mut all =
        Vec::from_iter(plan.judged_checks().into_iter().filter_map(|it| of_check(it, plan)));
    if plan.decisions.soak.is_some() && plan.why_no_old_keys().is_none() {
        all.push("the keys of earlier rounds keep their values (`retained`)".into());
    }
    if workload.searches_crash_states() {
        all.push("the servers recover from every tested crash state (`crash-states`)".into());
    }
    let verdicts = Vec::from_iter(expect::verdicts(&workload.expect).map(|kind| kind.as_str()));
    if !verdicts.is_empty() {
        all.push(format!("the CAP verdict is {}", verdicts.join(" or ")));
    } else if plan.asks_about_cap() && workload.wants_cap_verdict() {
        all.push("the partitions give a CAP verdict (`available`)".into());
    } else if plan.asks_about_cap() && workload.weak_verdict().is_none() {
        all.push("each node's availability can be measured (`available`)".into());
    }
    let nodes = plan.target.nodes.all_names();
    let limits = expect::limits(&workload.expect);
    all.extend(limits.map(|it| format!("{} (`{it}`)", of_limit(it, &nodes, workload))));
    all.extend(plan.command.as_ref().map(|_| "your command succeeds".into()));
    all.extend(workload.code().map(|_| "the client does not crash, and recovers".into()));
    all.push("no server crashes or logs a known error, and all recover".into());
    all
}

/// `None` if the check cannot fail the run.
fn of_check(check: Check, plan: &RunSpec) -> Option<String> {
    let (workload, name) = (&plan.workload, check.as_str());
    let allows_stale = workload.weak_verdict().is_some() || workload.staleness_limit().is_some();
    let condition = match check {
        Check::Available => return None,
        Check::Durable if workload.loss_allowance().is_some() => return None,
        _ if allows_stale && check.needs_coordination() => return None,
        _ if check.is_of_agreement() && plan.may_diverge() => {
            "the replicas end with values that were written, though they may differ".into()
        }
        _ if check.is_of_agreement() => "the replicas agree in the end".into(),
        Check::Linearizable => workload.data_type.promise.into(),
        Check::Durable => "no acknowledged write is lost".into(),
        _ => match (check.level(), plan.workload.script()) {
            (Some(level), _) => format!("transactions are isolated: {}", level.about()),
            (None, Some(script)) => {
                let names = Vec::from_iter(script.invariants.iter().map(|it| &*it.name));
                format!("every check of {} succeeds", text::list(&names))
            }
            (None, None) => of_model(name).into(),
        },
    };
    Some(format!("{condition} (`{name}`)"))
}

/// The checker's description without its last clause, which is the complexity.
fn of_model(name: &str) -> &'static str {
    let about = registry::find(name).map_or("the history is valid", |model| model.about);
    about.rsplit_once("; ").map_or(about, |(meaning, _)| meaning)
}

fn of_limit(limit: &Limit, cluster: &[Name], workload: &WorkloadSpec) -> String {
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
    let has_partition = workload.faults().any(|fault| fault.shape().is_some());
    let meets_stops = figure.may_count_stopped()
        && !limit.omits_faults()
        && workload.faults().any(|fault| fault.stops_servers() && !fault.is_brief());
    let except = match limit.stopped {
        _ if is_outage && has_partition => ", except while a partition isolates the node",
        _ if !meets_stops => "",
        StoppedNodes::UnlessOthersServe => ", except at a stopped node while others serve",
        StoppedNodes::Excluded => ", except at a stopped node",
        StoppedNodes::Included => ", also at a stopped node",
    };
    format!(
        "the {metric} is {} {}{comma}{narrowed}{except}",
        comparison.in_words(),
        limit.written_bound()
    )
}

/// What does not fail the run, although a user may expect it to.
pub(super) fn tolerated(plan: &RunSpec) -> Vec<String> {
    let workload = &plan.workload;
    let verdict = workload.weak_verdict();
    let mut all =
        Vec::from_iter(verdict.map(|it| format!("stale reads, given the verdict `{it}`")));
    match workload.loss_allowance() {
        Some(name) => all.push(format!("lost writes and the reads that miss them, given `{name}`")),
        None if workload.allows_conflicts() && workload.data_type.properties().overwrites => {
            all.push("a write that loses to another write of its key".into());
        }
        None => {}
    }
    all.extend(plan.hidden_loss().map(String::from));
    let limits_service = expect::limits(&workload.expect).any(|it| {
        use Quantity::{Available, Downtime, Errors, Failover, Mttr, Outage, Outages, Uptime};
        matches!(
            it.figure.quantity,
            Available | Downtime | Errors | Failover | Mttr | Outage | Outages | Uptime
        )
    });
    let is_asked = limits_service || expect::verdicts(&workload.expect).next().is_some();
    if workload.clients > 0 && workload.faults().next().is_some() && !is_asked {
        all.push("unavailability during a fault, which is only reported".into());
    }
    all
}
