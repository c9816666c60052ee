//! The downtime of the whole service, in one line.

use std::cmp::Reverse;
use std::time::Duration;

use splitbrain_analysis::RunData;
use splitbrain_analysis::explain::metrics::{
    ApplicationDowntime, ClassDowntime, Metrics, ServiceDowntime,
};
use splitbrain_analysis::measure::downtime::Estimate;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::response::MISSING;
use splitbrain_support::screen::Screen;
use splitbrain_support::text;

use crate::terminal::frame::field;

/// The line does not mention a difference that is smaller.
const RESOLUTION: Duration = Duration::from_secs(1);
/// The most rows of the line in a terminal.
const ROWS: usize = 4;

/// The labelled line of a terminal summary.
pub(crate) fn lines(sentence: Option<&str>, screen: Screen) -> Vec<String> {
    sentence.map_or_else(Vec::new, |it| field("downtime", it, ROWS, screen))
}

/// `no node accepted writes for 15 s`. `None` for a run without faults or without clients.
pub(crate) fn sentence(data: &RunData, metrics: &Metrics) -> Option<String> {
    if data.cluster.windows.is_empty() || data.plan.workload.clients == 0 {
        return None;
    }
    let Some(downtime) = &metrics.downtime else { return Some("not measured".into()) };
    let servers = of_servers(data, metrics, downtime);
    Some(match (&data.plan.target.survey.application, &metrics.address_downtime) {
        (None, _) => servers,
        (Some(_), None) => format!("{servers}; the application's address served no request"),
        (Some(_), Some(address)) => with_address(data, address, downtime, servers),
    })
}

/// Puts the downtime of the application's address before that of the servers.
fn with_address(
    data: &RunData,
    address: &ServiceDowntime,
    downtime: &ServiceDowntime,
    servers: String,
) -> String {
    let (own, other) = (address.worst.time, downtime.worst.time);
    let scope = if address.writes.is_none() { ", which got only reads," } else { "" };
    let classes = address.reads.iter().chain(&address.writes);
    let worst = classes.max_by_key(|it| it.total).filter(|_| !own.is_zero());
    let clause = worst.map(|it| {
        let (longest, place) = (longest_outage(it), place(data, it, address.faults));
        format!("the application's address{scope} was down for {it}{longest}{place}")
    });
    match clause {
        Some(clause) if own > other + RESOLUTION && other.is_zero() => {
            format!("{clause}, while the servers were not")
        }
        Some(clause) if own > other + RESOLUTION => {
            format!("{clause}, and the servers for {}", downtime.worst)
        }
        // Its single key is in one shard, and its reads say nothing about writes.
        _ if own + RESOLUTION < other && address.writes.is_some() => servers,
        Some(clause) => format!("{clause}; servers: {servers}"),
        None if other.is_zero() && scope.is_empty() => servers,
        None => format!("the application's address{scope} was never down; servers: {servers}"),
    }
}

fn of_servers(data: &RunData, metrics: &Metrics, downtime: &ServiceDowntime) -> String {
    let all = downtime.writes.iter().chain(&downtime.reads);
    let (up, mut down): (Vec<_>, Vec<_>) = all.partition(|it| it.total.time.is_zero());
    let has_writes = down.iter().any(|it| it.class == Class::Write);
    // Brief outages of reads would only distract from those of writes.
    down.pop_if(|it| it.class == Class::Read && has_writes && it.total.time < RESOLUTION);
    down.sort_by_key(|it| Reverse(it.total.time));
    let application = of_application(data, metrics);
    let mut clauses = Vec::from_iter(application.clone());
    if let Some(worst) = down.first() {
        let words = match has_only_slow_keys(data, metrics) {
            true => format!("no complete outage; some keys' {} stalled for {worst}", worst.class),
            false => outages_in_words(&down),
        };
        clauses.push(words + &place(data, worst, downtime.faults));
        clauses.extend(missing_keys(data));
    }
    let open = up.into_iter().filter_map(|it| Some((it.at_most?, it.class, it.is_of_some_keys)));
    if let Some((most, class, is_of_some_keys)) = open.max() {
        // A shard can be down unnoticed at any rate.
        let scope = if is_of_some_keys { "some keys' " } else { "" };
        let most = text::length(most, false);
        clauses.push(format!("{scope}{class} may have been down for up to {most}"));
    }
    if clauses.is_empty() {
        clauses.push("none".into());
    }
    clauses.extend(longer_failover(data, metrics).filter(|_| application.is_none()));
    // The first clause is about the application's side in either form.
    clauses[0].extend(health_checks(metrics));
    clauses.join("; ")
}

/// An emulated type cannot be updated once its register is lost, although the servers are up.
fn missing_keys(data: &RunData) -> Option<String> {
    let downtimes = data.downtimes(Estimate::Measured).iter();
    let of_writes = downtimes.filter(|((_, class), _)| *class == Class::Write);
    let outages = Vec::from_iter(of_writes.flat_map(|(_, downtime)| &downtime.outages));
    let writes = data.history.operations.iter().filter(|it| it.class() == Some(Class::Write));
    let failed = writes.filter(|it| it.error.as_deref() == Some(MISSING));
    let count =
        failed.filter(|write| outages.iter().any(|it| it.during.contains(&write.invoke))).count();
    let writes = text::count(count, "write", "writes");
    (count > 0).then(|| format!("that includes {writes} that failed only for a missing key"))
}

/// Whether other keys were served during every outage, and only slow or lossy links caused them.
fn has_only_slow_keys(data: &RunData, metrics: &Metrics) -> bool {
    let is_of_links =
        |fault: Option<usize>| metrics.link_faults.iter().any(|it| Some(it.fault - 1) == fault);
    data.downtimes(Estimate::Measured).iter().all(|((fault, _), downtime)| {
        downtime.outages.iter().all(|it| it.is_of_shard && is_of_links(*fault))
    })
}

/// `the side with app could not write for 92 s`, if the downtime of the service understates that.
fn of_application(data: &RunData, metrics: &Metrics) -> Option<String> {
    let ApplicationDowntime { total, services, is_of_some_keys, fault, .. } =
        metrics.application_downtime.as_ref()?;
    let of_service = metrics.downtime.as_ref()?.writes.as_ref()?.total.time;
    if !of_service.is_zero() && total.time <= of_service + RESOLUTION {
        return None;
    }
    let side = match &services[..] {
        [] => "the majority".into(),
        [first, _, _, _, ..] => {
            format!("the side with {first} and {} other services", services.len() - 1)
        }
        few => format!("the side with {}", text::list(few)),
    };
    let keys = if *is_of_some_keys { " some keys" } else { "" };
    let place = if data.cluster.windows.len() > 1 {
        format!(" in {} {fault}", data.stretch())
    } else {
        String::new()
    };
    Some(format!("{side} could not write{keys} for {total}{place}"))
}

/// The clients bypass a proxy, behind which the application is down for longer.
fn health_checks(metrics: &Metrics) -> Option<String> {
    let proxies = &metrics.application_downtime.as_ref()?.proxies;
    (!proxies.is_empty())
        .then(|| format!(", not counting any health checks of {}", text::list(proxies)))
}

/// ` in partition 2`, unless the run has only one fault. `affected` counts the faults with downtime.
fn place(data: &RunData, worst: &ClassDowntime, affected: usize) -> String {
    let (kind, faults) = (data.stretch(), data.cluster.windows.len());
    match worst.fault {
        None => format!(", beginning before the first {kind}"),
        Some(_) if faults == 1 => String::new(),
        Some(_) if affected > 1 => format!(" in the worst of {faults} {kind}s"),
        Some(number) => format!(" in {kind} {number}"),
    }
}

/// ` (longest outage 3 s)`, unless that is all of the downtime.
fn longest_outage(downtime: &ClassDowntime) -> String {
    match downtime.total.time < downtime.longest_outage + RESOLUTION {
        true => String::new(),
        false => format!(" (longest outage {})", text::length(downtime.longest_outage, false)),
    }
}

/// `down` is not empty, and has the longer downtime first.
fn outages_in_words(down: &[&ClassDowntime]) -> String {
    let is_most_of = |part: Duration, whole: Duration| 10 * part >= 9 * whole;
    let requests = |names: &str, worst: &ClassDowntime| {
        let shard = if worst.is_of_some_keys { " of some keys" } else { "" };
        format!("{names}{shard} for {worst}{}", longest_outage(worst))
    };
    let own = |it: &&ClassDowntime| match it.class {
        Class::Read => requests("served reads", it),
        Class::Write => requests("accepted writes", it),
    };
    let words = match down {
        [worst, other] if is_most_of(other.total.time, worst.total.time) => {
            requests("served reads or writes", worst)
        }
        _ => Vec::from_iter(down.iter().map(own)).join(" or "),
    };
    format!("no node {words}")
}

/// The majority is down for longer than the service if an isolated leader keeps accepting writes.
fn longer_failover(data: &RunData, metrics: &Metrics) -> Option<String> {
    let failover = metrics.failover.filter(|it| !it.is_lower_bound)?;
    let downtime = metrics.downtime.as_ref()?.writes.as_ref()?.total.time;
    let target = &data.plan.target;
    let can_fail_over = target.nodes.database().len() > 1
        && !target.no_primary
        && target.traits.failover != Some(false);
    (can_fail_over && failover.time > downtime + RESOLUTION)
        .then(|| format!("the failover took {failover}"))
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::judge::limits::{self, Held};
    use splitbrain_analysis::synthetic;
    use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time};
    use splitbrain_spec::cluster::application::{APPLICATION, ApplicationAddress, Entry};
    use splitbrain_spec::workload::expect::Expectation;
    use splitbrain_spec::{NodeRole, NodeSpec, Service, Site};

    use super::*;
    use crate::sections::downtime::tests::{all_stopped, rated};

    fn sentence(data: &RunData) -> Option<String> {
        super::sentence(data, &Metrics::of(data))
    }

    /// n3 is the isolated leader of the second partition, and accepts every write.
    fn with_writes_in_isolation() -> RunData {
        let mut data = synthetic::stale_reads();
        for it in data.history.operations.iter_mut().filter(|it| it.node.as_deref() == Some("n3")) {
            (it.outcome, it.error) = (Outcome::Ok, None);
            it.complete = Some(it.invoke + Duration::from_millis(1));
        }
        rated(data)
    }

    #[test]
    fn the_line_has_the_downtime_of_the_service_and_not_that_of_a_node() {
        let line = sentence(&all_stopped()).unwrap();
        assert!(line.starts_with("no node served reads or writes for "), "{line}");
        let mut data = rated(synthetic::stale_reads());
        let line = sentence(&data).unwrap();
        assert!(line.starts_with("no node accepted writes for 1."), "{line}");
        assert!(line.ends_with(" s in partition 2"), "{line}");
        data.history.operations.retain(|it| it.class() == Some(Class::Read));
        assert_eq!(sentence(&data.clone()).unwrap(), "none");
        data.history.operations.retain(|it| !(6..9).contains(&(it.invoke.0 / 1_000_000_000)));
        assert!(
            sentence(&data.clone()).unwrap().starts_with("reads may have been down for up to 3")
        );
        data.cluster.windows.clear();
        assert_eq!(sentence(&data), None);
    }

    #[test]
    fn writes_that_lack_their_register_are_named() {
        let mut data = rated(synthetic::stale_reads());
        for write in data.history.operations.iter_mut().filter(|it| it.outcome != Outcome::Ok) {
            write.error = Some(MISSING.into());
        }
        let line = sentence(&data.clone()).unwrap();
        assert!(line.ends_with(" writes that failed only for a missing key"), "{line}");
    }

    #[test]
    fn a_leader_that_accepts_writes_in_isolation_does_not_hide_the_failover() {
        let mut data = with_writes_in_isolation();
        let line = sentence(&data).unwrap();
        assert!(line.starts_with("none; the failover took 1."), "{line}");
        let mut existing = data.clone();
        let nodes = existing.plan.target.nodes.all_mut();
        nodes.iter_mut().for_each(|it| it.site = Site::Local { process: None });
        let line = sentence(&existing).unwrap();
        assert!(line.starts_with("the majority could not write for 1."), "{line}");
        assert!(line.ends_with(" s in partition 2"), "{line}");
        data.plan.target.no_primary = true;
        assert_eq!(sentence(&data).unwrap(), "none", "a store without a leader has no failover");
    }

    /// The servers accept no write for 1.4 s. The address serves nothing for this time, from the second partition on.
    fn with_address(entry: Entry, down: Duration, functions: &[Function]) -> RunData {
        let mut data = rated(synthetic::stale_reads());
        let (began, template) = (data.cluster.windows[1].began, data.history.operations[0].clone());
        let times = (0..500).map(|it| Time(0) + it * Duration::from_millis(50));
        let requests = times.flat_map(|invoke| functions.iter().map(move |f| (invoke, f.clone())));
        let operation = |(invoke, f): (Time, Function)| Operation {
            node: Some(APPLICATION.into()),
            f,
            invoke,
            complete: Some(invoke + Duration::from_millis(1)),
            outcome: if (began..began + down).contains(&invoke) {
                Outcome::Info
            } else {
                Outcome::Ok
            },
            intended: None,
            ..template.clone()
        };
        let (operations, end) = (requests.map(operation).collect(), data.history.end);
        data.measurements.application = History { operations, end, nemesis: Vec::new() };
        let (hosts, entries) = (String::new(), vec![entry]);
        data.plan.target.survey.application =
            Some(ApplicationAddress { hosts, entries, allows_writes: true });
        data.clone()
    }

    #[test]
    fn the_applications_address_comes_first_and_is_limited_unless_it_is_one_member() {
        let (proxy, member) =
            (Entry::Proxy("127.0.0.1:1".parse().unwrap()), Entry::Member("n1".into()));
        let (long, both) = (Duration::from_secs(4), [Function::Read, Function::Write]);
        let Ok(Expectation::Limit(limit)) = "downtime<3s".parse() else { panic!("a limit") };
        for (entry, down, functions, start, held) in [
            (
                &proxy,
                long,
                &both[..],
                "the application's address was down for 4 s in partition 2, and the servers for 1.",
                Held::Invalid,
            ),
            (&member, long, &both, "the application's address was down for 4 s", Held::Valid),
            (
                &proxy,
                long / 2,
                &both,
                "the application's address was down for 2 s in partition 2; servers: no node",
                Held::Valid,
            ),
            (
                &proxy,
                long,
                &both[..1],
                "the application's address, which got only reads, was down for 4 s",
                Held::Invalid,
            ),
            (&proxy, long, &[], "no node accepted writes", Held::Unknown),
        ] {
            let data = with_address(entry.clone(), down, functions);
            let line = sentence(&data).unwrap();
            assert!(line.starts_with(start), "{line}");
            assert_eq!(limits::judge(&limit, &data).result, held, "{line}");
        }
    }

    /// A Compose project with these further containers, which the second partition puts beside `neighbour`, or else on
    /// a side of their own.
    fn with_containers(services: &[&str], neighbour: Option<&str>) -> RunData {
        let mut data = with_writes_in_isolation();
        let mut nodes = data.plan.target.nodes.all().to_vec();
        for name in services {
            let service = Service { is_proxy: *name == "router", ..Service::new(name, 1) };
            let (name, role) = ((*name).into(), NodeRole::Supporting);
            nodes.push(NodeSpec { name, role, service: Some(service), ..nodes[0].clone() });
        }
        for node in &mut nodes {
            node.site = Site::Docker { container: node.name.to_string(), process: 1, socket: None };
        }
        data.plan.target.nodes = nodes.into_iter().collect();
        let (sides, names) =
            (&mut data.cluster.windows[1].components, services.iter().copied().map(Name::from));
        match sides.iter().position(|side| side.iter().any(|it| Some(&**it) == neighbour)) {
            Some(index) => sides[index].extend(names),
            None => sides.push(names.collect()),
        }
        data
    }

    #[test]
    fn the_application_is_every_container_that_the_database_does_not_depend_on() {
        let mut data = with_containers(&["etcd-ui", "store", "router"], Some("n1"));
        data.plan.target.survey.dependencies = vec!["store".into()];
        let line = sentence(&data).unwrap();
        assert!(
            line.starts_with("the side with etcd-ui and router could not write for 1."),
            "{line}"
        );
        assert!(line.ends_with("not counting any health checks of router"), "{line}");

        let beside_leader = sentence(&with_containers(&["app"], Some("n3"))).unwrap();
        assert!(beside_leader.starts_with("none"), "{beside_leader}");

        let alone = with_containers(&["app"], None);
        let length = alone.cluster.windows[1].heal_commanded.since(alone.cluster.windows[1].began);
        assert_eq!(Metrics::of(&alone).application_downtime.unwrap().total.time, length);
    }
}
