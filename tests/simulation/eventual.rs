//! Cases of AP stores: lost writes, deletes and agreement.

use std::sync::Arc;
use std::time::Duration;

use rand::Rng;
use splitbrain_checkers::verdict::Kind;
use splitbrain_support::error::HarnessFault;

use super::backend::{self, Recording};
use super::case::{Case, Truth, assert_truth, pick, pick_seconds};
use super::gossip::{Flaw, Gossip, GossipStore, Merge, Object};
use super::process::{Host, Lifecycle, Processes};

const OBJECTS: [Object; 4] = [Object::Register, Object::Deletable, Object::Set, Object::Counter];
const MERGES: [Merge; 3] = [Merge::Timestamp, Merge::Version, Merge::WholeObject];
const FLAWS: [Flaw; 6] = [
    Flaw::DropsHints,
    Flaw::RepairsAfterNextFault,
    Flaw::SkipsExistingKeys,
    Flaw::DiscardsIsolatedWrites,
    Flaw::PurgesTombstones,
    Flaw::RestoresDeleted,
];
const LIMIT: &str = "agreed<3s";

/// A run that begins with a fault of n3. The target declares the store's `repair-time`.
#[derive(Debug, Clone, Copy, Default)]
pub struct ApCase {
    store: Gossip,
    host: Host,
    /// If set, n3 is killed instead of isolated, and then needs longer to start than the healthy phase lasts.
    restarts_slowly: bool,
    second_fault: Option<&'static str>,
    /// Whether AP is expected, which takes far more operations than if it is assumed.
    expects_ap: bool,
    /// Whether the workload keeps its keys, so that its later writes repair them.
    has_fixed_keys: bool,
    /// Whether it has [`LIMIT`].
    has_limit: bool,
    declares_divergence: bool,
    /// Whether the target excuses only the divergence that a kill causes.
    diverges_in_kills: bool,
}

impl ApCase {
    pub fn of(store: Gossip, has_fixed_keys: bool) -> ApCase {
        ApCase { store, has_fixed_keys, ..ApCase::default() }
    }

    pub fn draw(random: &mut impl Rng) -> ApCase {
        let flaw = Some(pick(random, &FLAWS)).filter(|_| random.random());
        loop {
            let store = Gossip {
                object: pick(random, &OBJECTS),
                merge: pick(random, &MERGES),
                repair: pick_seconds(random, &[0, 0, 1, 8]),
                resends_recent: random.random(),
                flaw,
                culprit: None,
            };
            let faults = ["partition: { isolate: n1 }", "kill: n3", "kill: all", "pause: n2"];
            let case = ApCase {
                store,
                host: if random.random_bool(0.2) { Host::Busy } else { Host::Idle },
                second_fault: Some(pick(random, &faults)).filter(|_| random.random()),
                expects_ap: random.random_bool(0.1),
                has_fixed_keys: random.random_bool(0.3),
                has_limit: flaw.is_none() && random.random_bool(0.4),
                declares_divergence: flaw == Some(Flaw::DropsHints) && random.random(),
                ..ApCase::default()
            };
            if case.exercises_flaw() {
                return case;
            }
        }
    }

    fn exercises_flaw(&self) -> bool {
        let Gossip { object, merge, flaw, .. } = self.store;
        match flaw {
            Some(Flaw::RepairsAfterNextFault) => self.second_fault.is_some(),
            Some(Flaw::PurgesTombstones | Flaw::RestoresDeleted) => {
                object == Object::Set && merge != Merge::WholeObject || object == Object::Deletable
            }
            _ => true,
        }
    }

    fn workload(&self, phases: &str) -> String {
        let object = match self.store.object {
            Object::Register => "register\noperations: { read: 1, write: 1 }",
            Object::Deletable => "register\noperations: { read: 2, write: 2, delete: 2 }",
            Object::Set => "set\noperations: { read: 2, add: 2, remove: 1 }",
            Object::Counter => "counter",
        };
        let (claim, verdict) = match self.expects_ap {
            true => ("rate: 80/s", Some("AP")),
            false => ("rate: 10/s\nassume: AP\ncheck: [linearizable, convergent, durable]", None),
        };
        let keys = if self.has_fixed_keys { "" } else { "writes-per-key: 8" };
        let expected = Vec::from_iter(verdict.into_iter().chain(self.has_limit.then_some(LIMIT)));
        let expect = if expected.is_empty() { "" } else { &format!("expect: {expected:?}") };
        // These merges discard updates that have no rival, which the workload has to allow.
        let discards = matches!(
            (self.store.object, self.store.merge),
            (Object::Set, Merge::Version) | (Object::Set | Object::Counter, Merge::WholeObject)
        );
        let loses = discards && (self.store.flaw.is_none() || self.declares_divergence);
        format!(
            "type: {object}\nclients: 1\nkeys: 4\n{keys}\n{claim}\n{expect}\nloses: {loses}\nphases: {phases}"
        )
    }

    fn phases(&self) -> String {
        // A partition that is far too short for a verdict is not extended.
        let length = if self.expects_ap { 12 } else { 6 };
        let second =
            self.second_fault.map(|it| format!("{{ {it}, for: {length}s }}, {{ healthy: 4s }},"));
        let first = if self.restarts_slowly { "kill: n3" } else { "partition: { isolate: n3 }" };
        format!(
            "[{{ healthy: 3s }}, {{ {first}, for: {length}s }}, {{ healthy: 10s }}, \
             {} {{ settle: 3s }}]",
            second.unwrap_or_default()
        )
    }

    /// Plays these phases in place of its own.
    pub async fn play_phases(&self, phases: &str, seed: u64) -> Result<Recording, HarnessFault> {
        let target = format!(
            "driver: memory\nnodes: 3\noperations: [read, write, delete]\nstart: exec true\n\
             ready: {{ command: 'true' }}\nfailover-allowance: 1s\nrepair-time: {}s\ndiverges: {}",
            self.store.repair.as_secs() + 1,
            if self.diverges_in_kills {
                "[kill]".into()
            } else {
                self.declares_divergence.to_string()
            }
        );
        let plan = backend::load(&self.workload(phases), &target, false, seed);
        let start_time = Duration::from_secs(if self.restarts_slowly { 14 } else { 0 });
        let lifecycle = Lifecycle { host: self.host, start_time, ..Lifecycle::default() };
        let processes = Processes::new(&plan, lifecycle);
        let store = Arc::new(GossipStore::new(self.store, &processes));
        backend::play(&plan, &processes, store, Arc::new(processes.clone())).await
    }
}

impl Case for ApCase {
    fn truth(&self) -> Truth {
        match self.store.flaw {
            Some(Flaw::DropsHints) if self.declares_divergence => Truth::Correct,
            Some(_) => Truth::Broken(&["convergent", "durable"]),
            None if self.has_limit && self.store.repair.as_secs() >= 3 => Truth::Broken(&[LIMIT]),
            None => Truth::Correct,
        }
    }

    fn verdict(&self) -> Option<Kind> {
        (self.expects_ap && self.truth() == Truth::Correct).then_some(Kind::AP)
    }

    fn is_noisy(&self) -> bool {
        self.host == Host::Busy
    }

    async fn play(&self, seed: u64) -> Result<Recording, HarnessFault> {
        self.play_phases(&self.phases(), seed).await
    }
}

/// A case of each object that can have this flaw.
fn with_flaw(flaw: Flaw, case: ApCase) -> impl Iterator<Item = ApCase> {
    let store = |object| Gossip { object, flaw: Some(flaw), ..case.store };
    OBJECTS.map(|it| ApCase { store: store(it), ..case }).into_iter().filter(ApCase::exercises_flaw)
}

#[tokio::test(start_paused = true)]
async fn a_store_that_loses_only_what_is_allowed_passes() {
    let case = |object, merge| ApCase {
        store: Gossip { object, merge, ..Gossip::default() },
        expects_ap: (object, merge) == (Object::Register, Merge::Version),
        ..ApCase::default()
    };
    assert_truth(OBJECTS.into_iter().flat_map(|it| MERGES.map(|merge| case(it, merge)))).await;
}

#[tokio::test(start_paused = true)]
async fn divergence_fails_unless_it_is_declared() {
    for declares_divergence in [false, true] {
        let case = ApCase { declares_divergence, ..ApCase::default() };
        assert_truth(with_flaw(Flaw::DropsHints, case)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_loss_that_no_conflict_explains_fails() {
    assert_truth(with_flaw(Flaw::DiscardsIsolatedWrites, ApCase::default())).await;
}

#[tokio::test(start_paused = true)]
async fn a_deleted_value_that_returns_fails() {
    let flaws = [Flaw::PurgesTombstones, Flaw::RestoresDeleted].into_iter();
    assert_truth(flaws.flat_map(|flaw| with_flaw(flaw, ApCase::default()))).await;
}

#[tokio::test(start_paused = true)]
async fn a_later_fault_hides_no_divergence() {
    let case = ApCase { second_fault: Some("kill: n3"), ..ApCase::default() };
    assert_truth(with_flaw(Flaw::RepairsAfterNextFault, case)).await;
}

#[tokio::test(start_paused = true)]
async fn an_excused_fault_hides_no_earlier_divergence() {
    let case = |flaw| ApCase {
        store: Gossip { flaw, ..Gossip::default() },
        second_fault: Some("kill: n3"),
        diverges_in_kills: true,
        ..ApCase::default()
    };
    assert_truth([None, Some(Flaw::RepairsAfterNextFault), Some(Flaw::DropsHints)].map(case)).await;
}

#[tokio::test(start_paused = true)]
async fn a_slow_restart_hides_no_divergence() {
    let case = |flaw| ApCase {
        store: Gossip { flaw, ..Gossip::default() },
        restarts_slowly: true,
        second_fault: Some("pause: n2"),
        ..ApCase::default()
    };
    assert_truth([None, Some(Flaw::RepairsAfterNextFault)].map(case)).await;
}

#[tokio::test(start_paused = true)]
async fn later_writes_hide_no_divergence() {
    let case = ApCase { has_fixed_keys: true, ..ApCase::default() };
    assert_truth(with_flaw(Flaw::SkipsExistingKeys, case)).await;
}

#[tokio::test(start_paused = true)]
async fn the_time_to_agreement_is_that_of_the_slowest_repair() {
    let case = |(seconds, resends_recent)| ApCase {
        store: Gossip { repair: Duration::from_secs(seconds), resends_recent, ..Gossip::default() },
        has_limit: true,
        ..ApCase::default()
    };
    assert_truth([(1, true), (8, false), (8, true)].map(case)).await;
}
