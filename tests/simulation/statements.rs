//! The oracle of explanations. On drawn runs, every step of the story and every figure of the summary and the page is compared
//! with the store's own journal.

mod counts;
mod page;
mod places;
mod steps;
mod times;
mod transactions;
mod truth;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::explain::story::Step;
use splitbrain_analysis::explain::story::facts::Fact;
use splitbrain_analysis::input::servers::{Actor, Basis};
use splitbrain_analysis::{RunData, judge_run};
use splitbrain_report::terminal::terminal;
use splitbrain_support::screen::Screen;
use truth::Truth;

use super::case::pick;
use super::process::{Lifecycle, Processes};
use super::replicated::{Data, Design, Primary, ReplicatedStore, Replication, Routing};
use super::{backend, seeds};

const FAULTS: [&str; 6] = [
    "partition: { isolate: n1 }",
    "partition: { isolate: NODE }",
    "kill: n1",
    "kill: NODE",
    "stop: NODE",
    "pause: NODE",
];

const ISOLATION_LEVELS: [&str; 3] = [
    "check: [{ isolation: serializable }]",
    "check: [{ isolation: strict-serializable }]",
    "check: [{ isolation: snapshot-isolation }]",
];

#[derive(Debug)]
struct Case {
    design: Design,
    faults: Vec<String>,
    /// The workload's checks and limits.
    claims: &'static str,
}

impl Case {
    fn draw(seed: u64) -> Case {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let millis = Duration::from_millis;
        let primary = Primary {
            election: pick(random, &[None, Some(300), Some(1_500), Some(1_500)]).map(millis),
            has_fencing: random.random(),
            reads_locally: random.random_bool(0.3),
            routing: pick(random, &[Routing::Unrecorded, Routing::Recorded, Routing::Forwarded]),
        };
        let repair = pick(random, &[None, Some(0), Some(9_000)]).map(millis);
        let (replication, claims): (_, &[_]) = match seed % 4 {
            0 => {
                (Replication::Leaderless { repair }, &["check: [convergent]", "check: [eventual]"])
            }
            _ => (
                Replication::Primary(primary),
                &[
                    "check: [linearizable, durable]",
                    "check: [linearizable, convergent]",
                    "check: [linearizable]",
                    "check: [durable]",
                    "check: [eventual]\nexpect: [downtime<1s]",
                ],
            ),
        };
        let lists = Data::Lists(millis(pick(random, &[0, 0, 60, 200])));
        let data = match replication {
            Replication::Primary(_) => {
                pick(random, &[Data::Register, Data::Register, Data::Counter, Data::Set, lists])
            }
            _ => pick(random, &[Data::Register, Data::Register, Data::Counter, Data::Set]),
        };
        let claims = if data == lists { &ISOLATION_LEVELS[..] } else { claims };
        let design = Design {
            data,
            lag: millis(pick(random, &[0, 0, 400])),
            replication,
            retries: if data == Data::Counter { pick(random, &[0.0, 0.2, 0.2]) } else { 0.0 },
            has_snapshot_isolation: seed % 4 != 3,
        };
        let count = random.random_range(1..=2);
        let fault = |_| pick(random, &FAULTS).replace("NODE", pick(random, &["n1", "n2", "n3"]));
        Case { design, faults: (0..count).map(fault).collect(), claims: pick(random, claims) }
    }

    async fn play(&self, seed: u64) -> (RunData, Truth) {
        let data = match self.design.data {
            Data::Register => "register\noperations: { read: 1, write: 1 }\nwrites-per-key: 8",
            Data::Counter => "counter",
            Data::Set => "set\noperations: { read: 1, add: 1 }",
            Data::Lists(_) => "list-append\nwrites-per-key: 16",
        };
        let faults =
            self.faults.iter().map(|it| format!("{{ {it}, for: 4s }}, {{ healthy: 7s }}, "));
        let workload = format!(
            "type: {data}\nclients: 1\nrate: 10/s\nkeys: 4\n{}\n\
             phases: [{{ healthy: 2s }}, {} {{ settle: 3s }}]",
            self.claims,
            String::from_iter(faults)
        );
        let target = "driver: memory\nnodes: 3\noperations: [read, write]\nstart: exec true\n\
                      failover-allowance: 2s\nrepair-time: 1s";
        let has_leader = matches!(self.design.replication, Replication::Primary(_));
        let plan = backend::load(&workload, target, has_leader, seed);
        let lifecycle = Lifecycle { stop_time: Duration::from_secs(2), ..Lifecycle::default() };
        let processes = Processes::new(&plan, lifecycle);
        let store = Arc::new(ReplicatedStore::new(self.design, &processes, seed));
        let firewall = Arc::new(processes.clone());
        let recording = tokio::select! {
            biased;
            recording = backend::play_sampled(&plan, &processes, store.clone(), firewall, has_leader) => recording.unwrap(),
            () = store.run() => unreachable!(),
        };
        let run = judge_run(&recording.folder, recording.folder.spec().unwrap()).unwrap().0;
        let truth = Truth::new(store.journal(), processes.conditions(), &run.history);
        (run, truth)
    }
}

fn summary(run: &RunData) -> String {
    terminal(run, Screen { columns: 10_000, ..Screen::PLAIN })
}

fn false_statements(run: &RunData, truth: &Truth) -> Vec<String> {
    let story = &run.diagnosis.story;
    let summary = summary(run);
    let mut wrong = steps::false_statements(story, truth);
    wrong.extend(counts::false_statements(&summary, truth));
    wrong.extend(counts::false_metric(run, truth));
    wrong.extend(places::false_statements(run, &summary, truth));
    wrong.extend(times::false_statements(run, &summary, truth));
    wrong.extend(transactions::false_statements(run, truth));
    wrong.extend(page::false_statements(run, truth));
    wrong
}

/// Returns the kinds of facts and the titles that the stories had. `--nocapture` prints the summaries.
async fn assert_true_statements(seeds: Range<u64>) -> BTreeSet<String> {
    let (mut wrong, mut kinds, mut steps) = (Vec::new(), BTreeSet::new(), 0);
    for seed in seeds.clone() {
        let case = Case::draw(seed);
        let (run, truth) = case.play(seed).await;
        let story = &run.diagnosis.story;
        let kind = |Step { event, .. }: &Step| {
            String::from_iter(
                format!("{:?}", event.fact).chars().take_while(|it| it.is_alphabetic()),
            )
        };
        kinds.extend(story.steps.iter().map(kind));
        kinds.extend(story.captions.iter().map(|it| it.name.clone()));
        steps += story.steps.len();
        println!("seed {seed}: {case:?}\n{}", summary(&run));
        wrong.extend(false_statements(&run, &truth).iter().map(|it| format!("seed {seed}: {it}")));
    }
    println!("{steps} steps in {} runs, of the kinds {kinds:?}", seeds.count());
    assert!(wrong.is_empty(), "{} false statements:\n{}", wrong.len(), wrong.join("\n"));
    kinds
}

#[tokio::test(start_paused = true)]
async fn a_sample_of_summaries_has_no_false_statement() {
    let runs = if crate::tier::is_full() { 40 } else { 8 };
    assert_true_statements(seeds::selected(0..runs)).await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn none_of_five_hundred_summaries_has_a_false_statement() {
    let kinds = assert_true_statements(0..500).await;
    let expected = "Start,Fault,Heal,Election,Demotion,Service,Outage,Operation,SplitBrain,Stale,Loss,\
                    Divergence,Contradiction,split brain,rollback,divergence,an isolated node served old data,\
                    write skew,lost update";
    let missing = Vec::from_iter(expected.split(',').filter(|it| !kinds.contains(*it)));
    assert!(missing.is_empty(), "no story had {missing:?}");
}

/// The oracle must reject what a story would say if it took the client's node for the server, and the end of an
/// injection for its start.
#[tokio::test(start_paused = true)]
async fn a_write_that_went_to_the_primary_is_not_credited_to_a_standby() {
    let routing = Routing::Unrecorded;
    let primary = Primary { election: None, has_fencing: true, reads_locally: false, routing };
    let design = Design {
        data: Data::Register,
        lag: Duration::from_millis(900),
        replication: Replication::Primary(primary),
        retries: 0.0,
        has_snapshot_isolation: false,
    };
    let case = Case { design, faults: vec!["stop: n1".into()], claims: "check: [durable]" };
    let (mut run, truth) = case.play(1).await;
    assert_eq!(false_statements(&run, &truth), [""; 0]);
    let screen = summary(&run);
    assert!(screen.contains("a client of n") && screen.contains("was gone"), "{screen}");

    let story = &mut run.diagnosis.story;
    for Step { event, .. } in &mut story.steps {
        match &mut event.fact {
            Fact::Operation { act, .. } => {
                act.actor = Actor::Server { node: "n3".into(), basis: Basis::Driver };
            }
            Fact::Fault { .. } => event.time = event.time + Duration::from_secs(2),
            Fact::Loss { .. } => event.text += ", like other writes that n2 had acknowledged",
            _ => {}
        }
    }
    let found = steps::false_statements(story, &truth).join("\n");
    for part in ["was not its server", "no fault began", "n2 served no such operation"] {
        assert!(found.contains(part), "{part}: {found}");
    }
    assert_eq!(
        counts::false_statements("at least 9,999 acknowledged writes lost", &truth).len(),
        1
    );
}
