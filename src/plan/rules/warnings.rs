//! Warns of limits and checks that are valid, but cannot hold, cannot matter or test nothing.

use std::time::Duration;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::verdict::Kind;

use crate::faults::{FaultSpec, NodeState, Roles};
use crate::spec::expect::{self, Amount, Group, Limit, Quantity, Side};
use crate::spec::{Check, PhaseSpec, RunSpec, WorkloadSpec};
use crate::support::{duration, text};

/// The models that a lagging replica violates, although they do not require one copy.
const OF_SESSIONS: [&str; 8] = [
    "sequential",
    "causal",
    "causal-memory",
    "pram",
    "writes-follow-reads",
    "monotonic-writes",
    "monotonic-reads",
    "read-your-writes",
];
/// The models that a lost write violates, and no verdict excuses.
const OF_LOSS: [&str; 6] =
    ["set-full", "eventual-counter", "total-queue", "at-least-once", "log", "text"];

/// One line for each, which starts with `warning:` or `note:`.
pub fn warnings(plan: &RunSpec) -> Vec<String> {
    let hits = hits(plan);
    let mut lines = Vec::new();
    for limit in expect::limits(&plan.workload.expect) {
        let case = Case { plan, limit, hits: &hits };
        let warning = (case.without_quorum())
            .or_else(|| case.counts_a_stopped_node())
            .or_else(|| case.needs_more_elections())
            .or_else(|| case.is_overruled())
            .or_else(|| case.spares_the_leader());
        let note = || case.counts_an_isolated_node().or_else(|| case.exceeds_the_run());
        let warning = warning.map(|it| format!("warning: `{limit}` {it}"));
        lines.extend(warning.or_else(|| Some(format!("note: `{limit}` {}", note()?))));
    }
    lines.extend(counts_from_the_heal(&plan.workload, &hits));
    lines.extend(reads_no_replica(plan));
    lines
}

/// One injection of a fault, with the first node as the leader.
struct Hit<'a> {
    fault: &'a FaultSpec,
    name: String,
    /// The nodes that it affects, or that a partition isolates.
    nodes: Vec<Name>,
    /// The assumed leader, if it selects nodes by their role. Their names then mean nothing.
    leader: Option<Name>,
    /// Zero if it is brief, or depends on an event.
    shortest: Duration,
    longest: Duration,
}

impl Hit<'_> {
    fn stops(&self) -> bool {
        self.fault.stops_servers()
    }

    fn is_partition(&self) -> bool {
        self.fault.shape().is_some()
    }

    fn hits_the_leader(&self) -> bool {
        self.leader.as_ref().is_some_and(|leader| self.nodes.contains(leader))
    }
}

fn hits(plan: &RunSpec) -> Vec<Hit<'_>> {
    let topology = plan.target.nodes.topology();
    let roles = Roles { primary: topology.selectable().first().cloned(), ..Roles::default() };
    let mut hits = Vec::new();
    for phase in &plan.workload.phases {
        for fault in phase.faults() {
            let is_timed =
                !fault.is_brief() && fault.timing.when.is_none() && fault.timing.until.is_none();
            for (number, turn) in fault.turns(phase.length()).into_iter().enumerate() {
                let Ok(resolved) = fault.resolve(&topology, &roles, number) else { continue };
                let until = |end: Duration| turn.to.unwrap_or(end).saturating_sub(turn.from);
                hits.push(Hit {
                    fault,
                    name: fault.display_name(topology.all()),
                    nodes: resolved.nodes,
                    leader: roles.primary.clone().filter(|_| fault.has_roles(topology.all())),
                    shortest: if is_timed { until(phase.length()) } else { Duration::ZERO },
                    longest: until(phase.longest()),
                });
            }
        }
    }
    hits
}

/// Each method continues a sentence that starts with the limit.
struct Case<'a> {
    plan: &'a RunSpec,
    limit: &'a Limit,
    hits: &'a [Hit<'a>],
}

impl Case<'_> {
    fn is(&self, quantities: &[Quantity]) -> bool {
        quantities.contains(&self.limit.figure.quantity)
    }

    /// Whether the limit certainly covers a node with clients that the fault hits.
    fn covers(&self, hit: &Hit) -> bool {
        let (nodes, part) = (&self.plan.target.nodes, &self.limit.part);
        let (all, serving) = (nodes.all_names(), nodes.serving());
        let names = |word: &Name, node: &Name| match (Group::of(word, &all), &hit.leader) {
            (None, None) => word == node,
            (Some(Group::Leader), Some(leader)) => leader == node,
            (Some(Group::Followers), Some(leader)) => leader != node,
            _ => false,
        };
        let is_covered = |node: &Name| {
            serving.contains(node)
                && (part.nodes.is_empty() || part.nodes.iter().any(|word| names(word, node)))
        };
        part.side != Some(Side::Majority) && hit.nodes.iter().any(is_covered)
    }

    /// Whether an outage of this length violates the limit, which a run without one would meet.
    fn is_violated_by(&self, down: Duration) -> bool {
        let running = self.running_time().as_millis() as usize;
        let up = running.saturating_sub(down.as_millis() as usize);
        let (best, amount) = match self.limit.figure.quantity {
            _ if down.is_zero() => return false,
            Quantity::Outages => (Amount::ZERO, Amount::count(1)),
            Quantity::Uptime => (Amount::ALL, Amount::share(up, running.max(1))),
            Quantity::Available => (Amount::ALL, Amount::ZERO),
            _ => (Amount::ZERO, down.into()),
        };
        self.limit.allows(best) && !self.limit.allows(amount)
    }

    fn running_time(&self) -> Duration {
        let phases = self.plan.workload.phases.iter().filter(|phase| !phase.is_settle());
        phases.map(PhaseSpec::length).sum()
    }

    fn without_quorum(&self) -> Option<String> {
        use Quantity::{Failover, Mttr, Outage, Outages, Uptime};
        let topology = self.plan.target.nodes.topology();
        let (voters, serving) = (topology.voters(), topology.serving());
        let hit = self.hits.iter().find(|hit| {
            let stopped = voters.iter().filter(|node| hit.nodes.contains(node)).count();
            self.is(&[Failover, Mttr, Outage, Outages, Uptime])
                && hit.stops()
                && stopped * 2 >= voters.len()
                && serving.iter().any(|node| !hit.nodes.contains(node))
                && self.is_violated_by(hit.shortest)
        })?;
        (self.plan.workload.weak_verdict() != Some(Kind::AP)).then(|| {
            format!(
                "cannot hold if the store needs a quorum: `{}` leaves no majority for {}. `recovery` \
                 counts from the end of a fault",
                hit.name,
                duration::format(hit.shortest)
            )
        })
    }

    fn counts_a_stopped_node(&self) -> Option<String> {
        let hit = self.hits.iter().find(|hit| {
            self.is(&[Quantity::Outage, Quantity::Outages])
                && hit.stops()
                && self.covers(hit)
                && self.is_violated_by(hit.shortest)
        })?;
        let limit = self.limit;
        let others = limit.text_for(limit.figure.name, Some(Group::Untouched.word()));
        let spares_some = self.plan.target.nodes.serving().iter().any(|it| !hit.nodes.contains(it));
        let advice = match limit.figure.quantity {
            _ if !spares_some => "`recovery` and `mttr` count from the end of the fault".into(),
            Quantity::Outage if hit.hits_the_leader() => {
                format!(
                    "Use `{}` or `{others}` for the other nodes",
                    limit.text_for("failover", None)
                )
            }
            _ => format!("Use `{others}` for the other nodes"),
        };
        Some(format!(
            "cannot hold unless the clients of a stopped node are served elsewhere: `{}` keeps it down \
             for {}. {advice}",
            hit.name,
            duration::format(hit.shortest)
        ))
    }

    fn counts_an_isolated_node(&self) -> Option<String> {
        let isolations = self.hits.iter().filter(|it| it.is_partition() && self.covers(it));
        let longest = isolations.map(|hit| hit.shortest).max()?;
        let is_meant =
            self.plan.workload.weak_verdict().is_some() || self.limit.part.side.is_some();
        let is_violated =
            self.is(&[Quantity::Available, Quantity::Uptime]) && self.is_violated_by(longest);
        (is_violated && !is_meant && self.limit.part.nodes.is_empty()).then(|| {
            format!(
                "also covers isolated nodes, where a CP store does not serve. `{}` leaves them out",
                self.limit.text_for(self.limit.figure.name, Some("majority"))
            )
        })
    }

    fn needs_more_elections(&self) -> Option<String> {
        let ends = |hit: &Hit| hit.fault.kind().is_some_and(|it| it.leaves == NodeState::Ended);
        let stops = self.hits.iter().filter(|it| it.stops() && ends(it) && it.hits_the_leader());
        let count = stops.count();
        let is_exceeded = self.limit.is_upper() && !self.limit.allows(Amount::count(count));
        (self.is(&[Quantity::Elections]) && is_exceeded).then(|| {
            let times = text::count(count, "time", "times");
            format!(
                "cannot hold: the workload stops the leader {times}, and each needs an election"
            )
        })
    }

    /// A check fails the run at the first of what the limit tolerates.
    fn is_overruled(&self) -> Option<String> {
        let (workload, limit) = (&self.plan.workload, self.limit);
        let is_weak = workload.weak_verdict().is_some();
        let (first, rejects): (_, &dyn Fn(&Check) -> bool) = match limit.figure.quantity {
            Quantity::Lost if limit.allows(Amount::count(1)) => {
                ("lost write", &|check| match check {
                    Check::Durable => !is_weak || workload.ends_nodes(),
                    Check::Linearizable | Check::Convergent => !is_weak,
                    other => OF_LOSS.contains(&other.as_str()),
                })
            }
            Quantity::MadeUp if limit.allows(Amount::count(1)) => {
                ("value that no client wrote", &|check| check.is_of_agreement())
            }
            Quantity::Stale | Quantity::StaleBy if limit.bound > Amount::ZERO => {
                ("stale read", &|check| *check == Check::Linearizable && !is_weak)
            }
            Quantity::VersionsBehind if limit.allows(Amount::count(1)) => {
                ("stale read", &|check| *check == Check::Linearizable && !is_weak)
            }
            _ => return None,
        };
        let checks = workload.checks.iter().filter(|check| rejects(check));
        let checks = Vec::from_iter(checks.map(|check| format!("`{}`", check.as_str())));
        let can_assume = !is_weak && !workload.is_of_promise();
        let advice = match limit.figure.quantity {
            Quantity::MadeUp => "Use `made-up=0`",
            Quantity::Lost if workload.data_type.copies.is_some() => {
                "Use `check: [eventual]`, which allows lost writes"
            }
            Quantity::Lost => "List only checks that allow lost writes in `check`",
            _ if can_assume => "Add `assume: neither`, which allows stale reads",
            _ => "Remove the limit, or `promise`",
        };
        let fail = if checks.len() == 1 { "fails" } else { "fail" };
        (limit.is_upper() && !checks.is_empty()).then(|| {
            format!(
                "cannot matter: {} {fail} the run at the first {first}. {advice}",
                text::list(&checks)
            )
        })
    }

    fn spares_the_leader(&self) -> Option<String> {
        let mut faults = self.hits.iter().filter(|hit| hit.stops() || hit.is_partition());
        let is_of_followers = |hit: &Hit| {
            let nodes = self.plan.target.nodes.database().len();
            hit.leader.is_some()
                && !hit.hits_the_leader()
                && (1..nodes.div_ceil(2)).contains(&hit.nodes.len())
        };
        (self.is(&[Quantity::Failover]) && faults.all(is_of_followers)).then(|| {
            "tests no failover: no fault hits the leader. Use `kill: leader` or \
             `partition: { isolate: leader }`"
                .into()
        })
    }

    /// The run stops measuring before the bound, so a system that exceeds it is unknown.
    fn exceeds_the_run(&self) -> Option<String> {
        let workload = &self.plan.workload;
        let (longest, what, advice) = match self.limit.figure.quantity {
            Quantity::Failover if !self.hits.iter().any(|hit| hit.fault.is_brief()) => {
                let longest = self.hits.iter().map(|hit| hit.longest).max()?;
                (longest, "the longest fault lasts", "Raise its `for`")
            }
            _ if self.limit.figure.is_latency() => {
                (workload.timeout, "operations time out after", "Raise `timeout`")
            }
            _ => return None,
        };
        (self.limit.is_upper() && Amount::from(longest) < self.limit.bound).then(|| {
            let longest = duration::format(longest);
            format!("is unknown instead of violated if it is exceeded: {what} {longest}. {advice}")
        })
    }
}

/// `recovery<15s` is easily mistaken for the time of a failover.
fn counts_from_the_heal(workload: &WorkloadSpec, hits: &[Hit]) -> Option<String> {
    let hit =
        hits.iter().find(|it| it.stops() && it.hits_the_leader() && !it.shortest.is_zero())?;
    let mut limits = expect::limits(&workload.expect);
    let limit = limits
        .find(|it| matches!(it.figure.quantity, Quantity::ReadsBack | Quantity::WritesBack))?;
    (!workload.limits(Quantity::Failover)).then(|| {
        format!(
            "note: `{limit}` counts from the end of `{}`, when the node runs again. `{}` counts from its start",
            hit.name,
            limit.text_for("failover", None)
        )
    })
}

/// For a workload that asks how far replicas lag.
fn reads_no_replica(plan: &RunSpec) -> Option<String> {
    let (workload, setting) = (&plan.workload, plan.target.leader_reads()?);
    let mut checks = workload.checks.iter().map(|check| check.as_str());
    let limits = expect::limits(&workload.expect).find(|limit| {
        matches!(
            limit.figure.quantity,
            Quantity::Stale | Quantity::StaleBy | Quantity::VersionsBehind
        )
    });
    let subject =
        limits.map(|it| it.text.as_str()).or(checks.find(|it| OF_SESSIONS.contains(it)))?;
    (plan.target.nodes.database().len() > 1).then(|| {
        format!(
            "warning: `{subject}` tests no replica: with `{setting}`, every read goes to the leader. Use \
             `--set read=replica`"
        )
    })
}
