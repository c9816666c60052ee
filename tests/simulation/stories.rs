//! Stores whose bug is armed by one of several faults. The story of the run must name that fault.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::explain::story::EventKind;
use splitbrain_analysis::{RunData, Status, judge_run};
use splitbrain_support::error::HarnessFault;

use super::backend::{self, Recording};
use super::case::{pick, pick_seconds};
use super::cluster::{Design, SimulatedCluster};
use super::eventual::ApCase;
use super::gossip::{Culprit, Flaw, Gossip, Object};
use super::process::{Lifecycle, Processes};

const ISOLATE: &str = "partition: { isolate: NODE }";
const KILL: &str = "kill: NODE";
const ANY_FAULT: &[&str] = &[ISOLATE, ISOLATE, KILL, "pause: NODE"];
const ANY_OBJECT: &[Object] = &[Object::Register, Object::Deletable, Object::Set, Object::Counter];
const WITH_DELETES: &[Object] = &[Object::Deletable, Object::Set];

#[derive(Debug, Clone, Copy)]
enum Bug {
    /// With the objects that can have it.
    Gossip(Flaw, &'static [Object]),
    NoFencing,
    StaleReads,
}

/// Each with the faults that can trigger it.
const BUGS: [(Bug, &[&str]); 10] = [
    (Bug::Gossip(Flaw::DropsHints, ANY_OBJECT), ANY_FAULT),
    (Bug::Gossip(Flaw::SkipsExistingKeys, ANY_OBJECT), ANY_FAULT),
    (Bug::Gossip(Flaw::DiscardsIsolatedWrites, ANY_OBJECT), &[ISOLATE]),
    (Bug::Gossip(Flaw::PurgesTombstones, WITH_DELETES), ANY_FAULT),
    (Bug::Gossip(Flaw::RestoresDeleted, WITH_DELETES), ANY_FAULT),
    (Bug::Gossip(Flaw::ForgetsOnRestart, ANY_OBJECT), &[KILL]),
    (Bug::Gossip(Flaw::StopsReplicating, ANY_OBJECT), ANY_FAULT),
    (Bug::Gossip(Flaw::CountsHintsTwice, &[Object::Counter]), ANY_FAULT),
    (Bug::NoFencing, &["partition: { isolate: leader }"]),
    (Bug::StaleReads, &[ISOLATE]),
];

#[derive(Debug)]
struct StoryCase {
    store: Store,
    culprit: Culprit,
    faults: Vec<String>,
}

#[derive(Debug)]
enum Store {
    Gossip(ApCase),
    /// With the checks of its workload.
    Leader(Design, &'static str),
}

impl StoryCase {
    fn draw(seed: u64) -> StoryCase {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let (bug, triggers) = BUGS[seed as usize % BUGS.len()];
        let count = random.random_range(3..=4);
        let culprit =
            Culprit { fault: random.random_range(0..count), node: random.random_range(0..3) };
        let fault = |number: usize| {
            let (kinds, node) = match number == culprit.fault {
                true => (triggers, culprit.node),
                false => (ANY_FAULT, random.random_range(0..3)),
            };
            pick(random, kinds).replace("NODE", &format!("n{}", node + 1))
        };
        let faults = (0..count).map(fault).collect();
        let store = match bug {
            Bug::Gossip(flaw, objects) => {
                let store = Gossip {
                    object: pick(random, objects),
                    repair: pick_seconds(random, &[0, 0, 1, 3]),
                    flaw: Some(flaw),
                    culprit: Some(culprit),
                    ..Gossip::default()
                };
                Store::Gossip(ApCase::of(store, random.random_bool(0.2)))
            }
            Bug::NoFencing | Bug::StaleReads => {
                let has_stale_reads = matches!(bug, Bug::StaleReads);
                let design = Design {
                    failover: Some(Duration::from_secs(2)),
                    has_fencing: has_stale_reads,
                    has_stale_reads,
                    hangs: random.random(),
                    flawed_fault: Some(culprit.fault),
                    ..Design::default()
                };
                Store::Leader(design, pick(random, &["linearizable", "linearizable, durable"]))
            }
        };
        StoryCase { store, culprit, faults }
    }

    async fn play(&self, seed: u64) -> Recording {
        let faults = self.faults.iter().map(|it| format!("{{ {it}, for: 5s }}, {{ healthy: 6s }}"));
        let phases =
            format!("[{{ healthy: 3s }}, {}, {{ settle: 3s }}]", Vec::from_iter(faults).join(", "));
        let played = match &self.store {
            Store::Gossip(case) => case.play_phases(&phases, seed).await,
            Store::Leader(design, checks) => play_with_leader(*design, checks, &phases, seed).await,
        };
        played.unwrap()
    }
}

/// Plays the phases on a cluster of registers that has a leader.
pub async fn play_with_leader(
    design: Design,
    checks: &str,
    phases: &str,
    seed: u64,
) -> Result<Recording, HarnessFault> {
    let workload = format!(
        "type: register\nclients: 1\nrate: 10/s\nkeys: 4\nwrites-per-key: 8\n\
         check: [{checks}]\nphases: {phases}"
    );
    let plan = backend::load(&workload, "driver: memory\nnodes: 3\nstart: exec true", true, seed);
    let processes = Processes::new(&plan, Lifecycle::default());
    let cluster = Arc::new(SimulatedCluster::new(design, None, &plan, &processes));
    backend::play(&plan, &processes, cluster.clone(), cluster).await
}

/// The positions in the schedule of the faults that the story has.
fn named_faults(run: &RunData) -> BTreeSet<usize> {
    let steps = run.diagnosis.story.steps.iter().filter(|it| it.event.kind == EventKind::Fault);
    let position = |time| run.cluster.windows.iter().rposition(|it| it.commanded <= time).unwrap();
    steps.map(|it| position(it.event.time)).collect()
}

/// Plays seeds until this many runs have failed, and returns how many stories name only the culprit.
/// `--nocapture` lists the others.
async fn assert_stories(runs: usize) -> usize {
    let (mut failed, mut named, mut exact, mut wrong) = (0, 0, 0, Vec::new());
    for seed in 0..2 * runs as u64 {
        let case = StoryCase::draw(seed);
        let recording = case.play(seed).await;
        let run = judge_run(&recording.folder, recording.folder.spec().unwrap()).unwrap().0;
        assert_eq!(run.cluster.windows.len(), case.faults.len(), "seed {seed}: {case:?}");
        // The fault may have found no data to damage, or later writes may have repaired it.
        if run.outcome.status != Status::Fail {
            continue;
        }
        let faults = named_faults(&run);
        let is_named = faults.contains(&case.culprit.fault);
        let is_exact = is_named && faults.len() == 1;
        if !is_exact {
            println!("seed {seed}: names {faults:?}, of {case:?}");
            for step in &run.diagnosis.story.steps {
                println!("    {}  {}", step.event.time, step.event.text);
            }
        }
        if !is_named && !faults.is_empty() {
            wrong.push((seed, recording.results.keep()));
        }
        named += usize::from(is_named);
        exact += usize::from(is_exact);
        failed += 1;
        if failed == runs {
            break;
        }
    }
    println!("{named} of {failed} stories name the fault, and {exact} no other");
    assert!(wrong.is_empty(), "these seeds blame only other faults: {wrong:?}");
    assert!(failed == runs && 100 * named >= 95 * runs, "{named} of {failed} name the fault");
    exact
}

#[tokio::test(start_paused = true)]
async fn a_story_names_the_fault_that_triggered_the_bug() {
    let runs = if crate::tier::is_full() { BUGS.len() } else { 3 };
    assert!(assert_stories(runs).await > runs / 2);
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn none_of_two_hundred_stories_blames_only_another_fault() {
    // A story that listed every fault would name the right one too.
    assert!(assert_stories(200).await >= 150);
}
