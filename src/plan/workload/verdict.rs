//! Gives a required CAP verdict the partitions that could refute it. If the leader can be replaced, CP needs it
//! isolated, and AP needs both roles isolated.

use splitbrain_checkers::history::Name;
use splitbrain_checkers::verdict::Kind;
use splitbrain_faults::kinds::partition::union;
use splitbrain_faults::{FaultSpec, FaultTarget, Roles, Topology};
use splitbrain_spec::workload::expect::{self, Quantity};
use splitbrain_spec::{Check, Partition, PhaseSpec, WorkloadSpec, cap_phases};

use super::{Draft, draw};
use crate::rules::{Problem, Subject};

/// A role that some partition has to isolate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Leader,
    Follower,
}

/// Aims random partitions at the roles that the verdict needs. The error names the phase to add.
pub fn ensure_roles(draft: &mut Draft, topology: &Topology) -> Result<(), Problem> {
    let Some((kind, roles)) = requirement(draft) else { return Ok(()) };
    // A built-in workload does not insist on a verdict that the user has not asked for.
    let is_optional = kind.is_none() && draft.adapts();
    let mut spared = Vec::new();
    for &role in roles {
        let phases = &mut draft.workload.phases;
        if is_spared(phases, role, topology) && (is_optional || !aim(phases, role, topology)) {
            spared.push(match role {
                Role::Leader => ("the leader", "leader"),
                Role::Follower => ("a follower", "follower"),
            });
        }
    }
    if spared.is_empty() {
        return Ok(());
    }
    if is_optional {
        draft.places.remove(&Subject::Check(Check::Available));
        return Ok(());
    }
    let claim = kind.map_or("a CAP verdict".into(), |it| format!("the verdict `{it}`"));
    let (nouns, words): (Vec<_>, Vec<_>) = spared.into_iter().unzip();
    let nouns = nouns.join(" and one that isolates ");
    let phases = Vec::from_iter(words.iter().map(|word| {
        format!("`{{ partition: {{ isolate: {word} }}, for: 12s }}` and `healthy: 4s`")
    }));
    Err(Problem {
        subject: Subject::Phases,
        message: format!(
            "{claim} needs a partition that isolates {nouns}, and no phase ensures that"
        ),
        accepted: format!(
            "add the phases {} before any other kind of fault, or `--failover=false` if nothing replaces a leader",
            phases.join(", then ")
        ),
    })
}

/// The expected verdict that needs the fewest roles, and those roles. `None` if the run can pass without any.
fn requirement(draft: &Draft) -> Option<(Option<Kind>, &'static [Role])> {
    let workload = &draft.workload;
    let roles = |kind: Kind| match kind {
        Kind::CP | Kind::CHalts => &[Role::Leader][..],
        Kind::AP => &[Role::Leader, Role::Follower],
        _ => &[],
    };
    match expect::verdicts(&workload.expect).min_by_key(|it| roles(*it).len()) {
        _ if !workload.may_get_cap_verdict() => None,
        Some(kind) => Some((Some(kind), roles(kind))),
        None => is_written(draft, Check::Available).then_some((None, &[Role::Leader])),
    }
}

/// A generated workload lists its checks without a place in a file.
fn is_written(draft: &Draft, check: Check) -> bool {
    draft.places.get(&Subject::Check(check)).is_some_and(|it| !it.is_empty())
}

/// Whether the phases can miss the role, for some leader. A leader stays in office until it is isolated.
fn is_spared(phases: &[PhaseSpec], role: Role, topology: &Topology) -> bool {
    let mut phases = Vec::from_iter(cap_phases(phases).into_iter().map(|at| phases[at].clone()));
    draw::draw(&mut phases, topology, 0);
    let is_missed = |leader: &Name| {
        // Other rules reject partitions that do not fit the cluster, or that leave no sides.
        let each = phases.iter().filter_map(|it| Some((it, isolated(it, leader, topology)?)));
        let has_role = |(phase, nodes): (&PhaseSpec, Vec<Name>)| {
            let is_chance = phase.faults().iter().any(|it| random_size(it, topology).is_some());
            match role {
                Role::Leader if is_chance => {
                    topology.ordinary_nodes().iter().all(|it| nodes.contains(it))
                }
                Role::Leader => nodes.contains(leader),
                Role::Follower if is_chance => nodes.len() > 1,
                Role::Follower => nodes.iter().any(|it| it != leader),
            }
        };
        each.map(has_role).reduce(|one, other| one || other) == Some(false)
    };
    topology.ordinary_nodes().iter().any(is_missed)
}

/// The database nodes that the phase leaves without a majority. `None` unless it splits the database.
fn isolated(phase: &PhaseSpec, leader: &Name, topology: &Topology) -> Option<Vec<Name>> {
    let roles = Roles { primary: Some(leader.clone()), ..Roles::default() };
    let cuts = phase.faults().iter().map(|fault| fault.resolve(topology, &roles, 0).ok()?.cut);
    let links = union(&cuts.collect::<Option<Vec<_>>>()?).links;
    let (voters, largest) = (topology.voters(), topology.sides(&links).into_iter().next()?);
    let has_majority = 2 * voters.iter().filter(|it| largest.contains(it)).count() > voters.len();
    let nodes = topology.database().iter().filter(|it| !has_majority || !largest.contains(it));
    topology.splits_database(&links).then(|| nodes.cloned().collect())
}

/// How many nodes the smaller side has, if the seed picks them.
fn random_size(fault: &FaultSpec, topology: &Topology) -> Option<usize> {
    let nodes = fault.candidates(topology).len();
    match fault.shape()? {
        Partition::IsolateOne => Some(1),
        Partition::Minority => Some(nodes.saturating_sub(1) / 2),
        Partition::HalvesRandom | Partition::GroupsRandom(2) => Some(nodes / 2),
        _ => None,
    }
}

/// Makes the first random partition that can isolate the role do so. Returns whether there is one.
fn aim(phases: &mut [PhaseSpec], role: Role, topology: &Topology) -> bool {
    let names = |words: &[&str]| Vec::from_iter(words.iter().copied().map(Name::from));
    for at in cap_phases(phases) {
        let [fault] = phases[at].faults() else { continue };
        let shape = match (random_size(fault, topology), role) {
            (Some(1), Role::Leader) => Partition::IsolatePrimary,
            (Some(1), Role::Follower) => Partition::IsolateReplica,
            (Some(2), _) => {
                Partition::Groups(vec![names(&["primary", "replica"]), names(&["replicas"])])
            }
            _ => continue,
        };
        phases[at].change_faults(|it| {
            (it.target, it.drawn) = (FaultTarget::Links(shape.clone()), Vec::new())
        });
        return true;
    }
    false
}

/// Rejects an `available` that decides nothing: it is violated by design in a CP system, so it only asks for a verdict.
pub fn idle_availability(draft: &Draft) -> Option<Problem> {
    let workload: &WorkloadSpec = &draft.workload;
    let is_idle = is_written(draft, Check::Available)
        && workload.checks.contains(&Check::Available)
        && !draft.adapts()
        && !draft.unclear.checks
        && !workload.wants_cap_verdict()
        && !workload.limits(Quantity::Available);
    is_idle.then(|| Problem {
        subject: Subject::Check(Check::Available),
        message:
            "`available` cannot fail this run: it only asks for a CAP verdict, which requires \
                  `linearizable` and no `promise`"
                .into(),
        accepted:
            "to require availability, use a limit such as `expect: [\"available(majority)>=99%\"]`"
                .into(),
    })
}
