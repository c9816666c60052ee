//! Everything that a hunt can test on one target: each fault variant on each role in each state, all pairs of
//! effects, the crash points and the phases of the audit.

use splitbrain_plan::search_space::SearchSpace;

use super::crash_points::Cause;
use super::effects::Effect::{self, *};
use super::effects::{ADMINISTERS, ENDS_PROCESS};
use super::faults::{Row, Variant};
use super::goal::Pattern::{self, After, Backlog, CrashPoints, During, In, Prolonged, Repeated};
use super::goal::Role::{self, Cluster, Follower, Leader};
use super::goal::State::{self, CatchingUp, Electing, ReceivingSnapshot, Recovering, Steady};
use super::goal::{Focus, Goal, Source};
use super::menu::Menu;
use super::{audit, services};

/// The weight of a class that is played once per round, from the first on.
pub const EVERY_ROUND: u32 = 4;
/// The least weight of a class that is played by the second round. Every kind of fault, effect, state and
/// schedule of the audit has such a class.
pub const BASIC: u32 = 2;
/// The weight of all that no rule names.
pub const RARE: u32 = 1;

/// Similar goals, which take turns.
pub struct Class {
    /// How often it is played in [`EVERY_ROUND`] rounds.
    pub weight: u32,
    /// At least one. All have the same focus.
    pub goals: Vec<Goal>,
}

/// The weights of the patterns that are known to expose bugs.
const WEIGHTS: &[(Pattern, Role, u32)] = &[
    // Requests wait at a deposed leader.
    (In(Steady, Isolation), Leader, 7),
    (In(Steady, Crash), Leader, 5),
    (In(Steady, Crash), Cluster, 3),
    (In(Steady, PowerLoss), Cluster, 3),
    (In(Steady, Membership), Follower, 4),
    (Prolonged(Isolation), Leader, 3),
    (Prolonged(Isolation), Follower, 3),
    (Prolonged(Crash), Follower, 2),
    (Prolonged(Pause), Leader, RARE),
    // Replicas apply a write at different times, without an election.
    (In(Steady, InboundDelay), Follower, 8),
    (In(Steady, Delay), Leader, 4),
    // It also gives the first run the simulated disk, which lists the crash points for the second.
    (In(Steady, SlowSync), Follower, 7),
    // Requests time out although they take effect, and are retried.
    (In(Steady, Stall), Leader, 6),
    (In(Steady, Reset), Cluster, 4),
    (In(Steady, PacketLoss), Leader, 3),
    (In(Steady, LostResponses), Cluster, 3),
    (In(Steady, LostResponses), Leader, 3),
    // A transfer is interrupted, or a stale node stands for election.
    (In(ReceivingSnapshot, Reset), Follower, 7),
    (In(ReceivingSnapshot, Crash), Follower, 5),
    (In(ReceivingSnapshot, Isolation), Leader, 3),
    (In(CatchingUp, Isolation), Leader, 5),
    (In(CatchingUp, Crash), Leader, 2),
    // A node must remember its vote, and the recovery itself must be atomic.
    (In(Electing, Crash), Follower, 4),
    (In(Electing, PowerLoss), Follower, 2),
    (In(Recovering, Isolation), Leader, 2),
    (In(Recovering, Crash), Follower, 2),
    (Repeated(Isolation), Leader, 3),
    (Repeated(Pause), Leader, 3),
    (Repeated(Crash), Cluster, 3),
    (Repeated(PowerLoss), Cluster, 3),
    // A delay widens the window between two steps of a protocol, and the second fault falls into it.
    (During(SlowSync, PowerLoss), Cluster, 7),
    (During(SlowSync, TornWrite), Cluster, 7),
    (During(SlowSync, Crash), Leader, 2),
    (During(Delay, Crash), Leader, 4),
    (During(Delay, Crash), Cluster, 3),
    (During(Delay, PowerLoss), Cluster, 2),
    (During(Delay, Isolation), Leader, 3),
    (During(Delay, Handover), Cluster, 2),
    // Messages from before a change of leader arrive after it.
    (During(LateMessages, Isolation), Leader, 3),
    (During(LateMessages, Handover), Cluster, 3),
    // A node that cannot ask the others relies on its own sense of time.
    (During(Isolation, ClockSkew), Leader, 2),
    (During(Isolation, Pause), Leader, 2),
    // The old and the new configuration have different majorities.
    (During(Membership, Isolation), Leader, 4),
    (During(Membership, Crash), Leader, 3),
    // A node must not acknowledge what it could not store.
    (During(WriteError, PowerLoss), Cluster, 6),
    (During(DiskFull, Crash), Cluster, 3),
    (During(SyncError, PowerLoss), Cluster, 6),
    // Damage to stored state stays hidden until a restart.
    (After(DiskFull, Crash), Cluster, 7),
    (After(DiskFull, Crash), Leader, 2),
    (After(WriteError, Crash), Follower, 3),
    (After(SyncError, PowerLoss), Leader, 2),
    (After(Isolation, Crash), Cluster, 5),
    (After(Isolation, PowerLoss), Cluster, 2),
    (After(Maintenance, Crash), Cluster, 5),
    (After(Maintenance, PowerLoss), Cluster, 2),
    (After(Membership, Crash), Cluster, 2),
];

/// The patterns that hurt a client under test. Its pool, its timeouts and its retries see a short pause, a restart
/// and a failover, but not what happens between the servers or on their disks.
const OF_CLIENTS: &[(Pattern, Role, u32)] = &[
    (Repeated(Pause), Leader, 12),
    (In(Steady, Crash), Leader, 8),
    (In(Steady, Crash), Cluster, 4),
    (In(Steady, Isolation), Leader, 4),
    (In(Steady, Handover), Cluster, 4),
];

/// The faults of such a client's own connections, with their weights.
const CLIENT_LINKS: [Row; 2] = [
    (LostResponses, 8, "{ node: clients, reset: 10% }"),
    (LostResponses, 4, "{ to: clients, lost-responses: 10% }"),
];
const HTTP_ERRORS: Row = (HttpErrors, 12, "{ to: clients, http-errors: 10% }");

/// The weights of each cause of crash points, with a kill and with a power cut.
const CRASH_POINTS: [(Cause, [u32; 2]); 6] = [
    // It is drawn only for a store with a file that it never syncs, and a kill loses nothing of that.
    (Cause::Election, [0, 8]),
    (Cause::Recovery, [8, 3]),
    (Cause::CatchUp, [3, 7]),
    (Cause::Operation, [7, 3]),
    (Cause::Load, [3, 4]),
    (Cause::Restart, [2, 2]),
];

/// The effects that every supporting service gets in every round.
const OF_SERVICES: [Effect; 6] = [Crash, PowerLoss, Isolation, LostResponses, HttpErrors, Pause];

pub fn classes(space: &SearchSpace, menu: &Menu) -> Vec<Class> {
    let topology = space.plan.target.nodes.topology();
    let services = Vec::from_iter((0..topology.supporting_services().len()).map(Role::Service));
    let mut catalog =
        Catalog { space, menu, effects: menu.effects(), classes: audit::classes(space, menu) };
    for &(pattern, role, weight) in WEIGHTS {
        catalog.add(pattern, role, weight);
    }
    for &service in &services {
        OF_SERVICES.iter().for_each(|it| catalog.add(In(Steady, *it), service, EVERY_ROUND));
        WEIGHTS
            .iter()
            .for_each(|(pattern, _, weight)| catalog.add(*pattern, service, BASIC.min(*weight)));
    }
    for (position, (name, effect)) in
        [("kill", Crash), ("power-cut", PowerLoss)].into_iter().enumerate()
    {
        for (cause, weights) in CRASH_POINTS {
            if weights[position] > 0 && menu.has(name) && cause.is_possible(space, menu) {
                catalog.add_drawn(&[CrashPoints(cause, effect)], &[Role::Node], weights[position]);
            }
        }
        if menu.has(name) && menu.has("pause") && services::groups(&topology).len() > 1 {
            catalog.add_drawn(&[Backlog(effect)], &[Cluster], 3 * EVERY_ROUND);
        }
    }
    catalog.add_states(&[&[Leader, Follower, Cluster][..], &services].concat());
    catalog.add_pairs();
    catalog.add_kinds();
    if space.tests_client() {
        catalog.put_clients_first();
    }
    catalog.classes
}

struct Catalog<'a> {
    space: &'a SearchSpace,
    menu: &'a Menu,
    effects: Vec<Effect>,
    classes: Vec<Class>,
}

impl Catalog<'_> {
    /// Adds a goal for each variant of the pattern's main effect that hits the role, unless they exist.
    fn add(&mut self, pattern: Pattern, role: Role, weight: u32) {
        let role = self.known(role);
        let exists = self
            .classes
            .iter()
            .any(|it| (it.goals[0].pattern, it.goals[0].role) == (pattern, role));
        if exists || !self.is_possible(pattern, role) {
            return;
        }
        let variants = pattern.effects().pop().into_iter().flat_map(|it| self.menu.variants(it));
        let sources = variants.filter(|it| role.is_hit_by(it)).cloned().map(Source::Variant);
        let goals = sources.map(|source| Goal { pattern, role, source }).collect();
        self.push(goals, weight);
    }

    fn add_drawn(&mut self, patterns: &[Pattern], roles: &[Role], weight: u32) {
        let goal = |pattern, role| Goal { pattern, role: self.known(role), source: Source::Drawn };
        let goals =
            roles.iter().flat_map(|role| patterns.iter().map(move |it| goal(*it, *role))).collect();
        self.push(goals, weight);
    }

    fn push(&mut self, mut goals: Vec<Goal>, weight: u32) {
        goals.sort_by_key(|goal| std::cmp::Reverse(goal.weight()));
        if !goals.is_empty() {
            self.classes.push(Class { weight, goals });
        }
    }

    fn add_states(&mut self, roles: &[Role]) {
        for state in State::ALL {
            for effect in self.effects.clone() {
                for &role in roles {
                    let has_effect =
                        self.basic_goals().any(|it| it.pattern.effects().contains(&effect));
                    let has_state = self
                        .basic_goals()
                        .any(|it| matches!(it.pattern, In(its, _) if its == state));
                    self.add(
                        In(state, effect),
                        role,
                        if has_effect && has_state { RARE } else { BASIC },
                    );
                }
            }
        }
    }

    /// A truncation has a form of its own, and a membership change needs a working cluster to begin.
    fn add_pairs(&mut self) {
        let firsts = Vec::from_iter(self.effects.iter().copied().filter(|it| *it != Truncation));
        for &second in firsts.iter().filter(|it| **it != Membership) {
            let pairs =
                firsts.iter().flat_map(|first| [During(*first, second), After(*first, second)]);
            let (crashing, others): (Vec<_>, Vec<_>) =
                pairs.partition(|it| it.focus() == Focus::Durability);
            self.add_drawn(&crashing, &[Leader, Follower], RARE);
            self.add_drawn(&others, &[Leader, Follower], RARE);
        }
    }

    /// Several kinds of fault share an effect, such as `kill` and `stop`. None waits for the turns of the others.
    fn add_kinds(&mut self) {
        for kind in self.menu.names(self.space) {
            let is_kind = |goal: &&Goal| goal.variant().is_some_and(|it| it.kind() == kind);
            if !self.basic_goals().any(|it| is_kind(&it)) {
                let mut all = self.classes.iter().flat_map(|class| &class.goals).filter(is_kind);
                let goal = all.find(|it| matches!(it.pattern, In(Steady, _))).cloned();
                self.push(Vec::from_iter(goal), BASIC);
            }
        }
    }

    /// Leaves the first round to the faults that hurt a client under test.
    fn put_clients_first(&mut self) {
        self.classes.iter_mut().for_each(|it| it.weight = it.weight.min(BASIC));
        for &(pattern, role, weight) in OF_CLIENTS {
            let goal = (pattern, self.known(role));
            self.classes.retain(|it| (it.goals[0].pattern, it.goals[0].role) != goal);
            self.add(pattern, role, weight);
        }
        let http = self.space.plan.target.speaks_plain_http().then_some(HTTP_ERRORS);
        for (effect, weight, value) in CLIENT_LINKS.into_iter().chain(http) {
            let (name, value) = ("link", value.into());
            let source = Source::Variant(Variant { name, effect, weight, value, service: None });
            let goal = Goal { pattern: In(Steady, effect), role: Cluster, source };
            self.push(Vec::from_iter(self.menu.allows(&goal).then_some(goal)), weight);
        }
    }

    /// The goals that are played by the second round.
    fn basic_goals(&self) -> impl Iterator<Item = &Goal> {
        self.classes.iter().filter(|class| class.weight >= BASIC).map(|class| &class.goals[0])
    }

    fn known(&self, role: Role) -> Role {
        match role {
            Leader | Follower if !self.space.has_leader() => Role::Node,
            _ => role,
        }
    }

    fn is_possible(&self, pattern: Pattern, role: Role) -> bool {
        let Catalog { space, menu, .. } = self;
        let is_replicated = space.plan.target.nodes.database().len() > 1;
        let is_reachable = match pattern {
            In(Steady, _) => true,
            In(..) | During(Membership, _) if matches!(role, Role::Service(_)) => false,
            In(_, Membership | Truncation) => false,
            In(Electing | Recovering, it) if it.is(ADMINISTERS) => false,
            In(Electing, _) => {
                space.has_leader() && space.audit_limit().is_some() && menu.has("partition")
            }
            In(Recovering, _) => menu.has("kill"),
            In(_, it) => {
                is_replicated && menu.has(if it.is(ENDS_PROCESS) { "kill" } else { "partition" })
            }
            _ => true,
        };
        is_reachable && pattern.effects().iter().all(|it| self.effects.contains(it))
    }
}
