//! The sabotage matrix: a correct store that misbehaves in one way, for each data type with its default
//! settings and checks, under a kill, a pause, a partition and no fault.

mod backend;
mod case;
mod causes;
mod cluster;
mod commands;
mod crashes;
mod drawn;
mod eventual;
mod feed;
mod figures;
mod gossip;
mod harness;
mod leader_only;
mod long_runs;
mod naive_count;
mod new_type;
mod next_steps;
mod parties;
mod probes;
mod process;
mod replicated;
mod responses;
mod rounds;
mod seeds;
mod shards;
mod statements;
mod store;
mod stories;
#[path = "../shared/tier.rs"]
mod tier;
mod verdicts;
mod workloads;

use std::collections::BTreeSet;
use std::fs;

use Sabotage::*;
use futures::stream::{self, StreamExt};
use harness::{plan, record, run, run_and};
use serde_json::json;
use splitbrain_analysis::{Outcome, RunData, Status, violated_model, warnings};
use splitbrain_checkers::history::{self, Operation};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::WEAK_VERDICTS;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_workload::{DataType, REGISTER, TYPES};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Kill,
    Pause,
    Partition,
    /// The sabotage begins in mid-run.
    None,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sabotage {
    Nothing,
    LosesEverything,
    LosesTail,
    LosesFirstRound,
    LosesOneWrite,
    AppliesTwice,
    ServesStaleData,
    InventsAValue,
    Crashes,
    /// Every write gets a conflict, from the start.
    RejectsWrites,
    /// Every write is acknowledged and has no effect, from the start.
    DiscardsWrites,
    ConflictsForEver,
    /// Writes to the workload's keys get a conflict for ever. Other keys work.
    LeaksLocks,
    /// As `LeaksLocks`, for the key of the last write before the heal.
    LeaksOneLock,
    /// As `LeaksOneLock`, until shortly before the clients stop.
    DelaysOneUnlock,
    /// `cas`, `dequeue`, `remove` and `delete` get a conflict for ever. Other writes work.
    StopsOneKind,
    FreezesAReplica,
    /// The open subscriptions deliver nothing more.
    SilencesWatches,
}

/// Whether these are found could depend on the kind of fault.
const UNDER_EVERY_FAULT: [Sabotage; 8] = [
    Nothing,
    LosesEverything,
    LosesTail,
    RejectsWrites,
    DiscardsWrites,
    ConflictsForEver,
    FreezesAReplica,
    SilencesWatches,
];
const UNDER_A_KILL: [Sabotage; 7] = [
    LosesOneWrite,
    AppliesTwice,
    ServesStaleData,
    InventsAValue,
    Crashes,
    LeaksLocks,
    StopsOneKind,
];

/// The cells that pass, and why the type allows that behaviour. No other sabotage may pass.
const ALLOWED: &[(&str, Sabotage, &str)] = &[
    ("lock", LosesOneWrite, "a lost release only keeps the lock taken until its lease expires"),
    ("register", AppliesTwice, "a write is idempotent, and a repeated cas is refused"),
    ("causal", AppliesTwice, "a write is idempotent"),
    ("rw-register", AppliesTwice, "a write is idempotent"),
    ("set", AppliesTwice, "add and remove are idempotent"),
    ("lock", AppliesTwice, "a repeated acquire or release is refused"),
    ("names", AppliesTwice, "a repeated claim is refused"),
    ("ids", AppliesTwice, "IDs must be unique, not consecutive"),
    ("stock", AppliesTwice, "the invariant forbids overselling, not selling too little"),
    ("log", ServesStaleData, "a poll may return a prefix of the log"),
    ("bank", ServesStaleData, "an old snapshot has the right total"),
    ("causal", LosesOneWrite, "under a weaker model, a write may lose to another of its register"),
    ("g-counter", ServesStaleData, "only the final reads count"),
    ("pn-counter", ServesStaleData, "only the final reads count"),
    ("ids", InventsAValue, "any value that was not issued before is a valid ID"),
    ("names", InventsAValue, "a response carries no value"),
    ("stock", InventsAValue, "a response carries no value"),
];

impl Sabotage {
    fn applies_to(self, data_type: &DataType) -> bool {
        match self {
            Nothing | Crashes | RejectsWrites | ConflictsForEver | LeaksLocks => true,
            StopsOneKind => data_type.functions().any(|f| store::is_secondary(&f)),
            // Other types have no replica reads.
            FreezesAReplica => data_type.copies.is_some(),
            SilencesWatches => data_type.name == "watch",
            // The seeded bugs of the reference store test the watch checker.
            _ => data_type.name != "watch",
        }
    }

    fn must_pass(self, data_type: &str) -> bool {
        self == Nothing || ALLOWED.iter().any(|(name, it, _)| (*name, *it) == (data_type, self))
    }
}

/// How many writes `durable` reports as lost; `None` if it is unknown or was not checked.
fn lost(data: &RunData) -> Option<usize> {
    let durable = data.findings.iter().find(|finding| finding.check == "durable")?;
    (durable.validity.rank() != 1).then_some(durable.violations)
}

/// A type, the type that the store implements for it, and what happens.
type Cell = (&'static DataType, &'static DataType, Fault, Sabotage);

/// What is wrong with the result of a cell, if anything.
async fn mistake((data_type, native, fault, sabotage): Cell) -> Option<String> {
    let data = run(&plan(data_type, fault, ""), native, sabotage).await;
    let is_expected = match (sabotage, data.outcome.status) {
        (_, status) if sabotage.must_pass(data_type.name) => status == Status::Pass,
        (RejectsWrites, status) => status == Status::Unknown,
        (_, status) => status == Status::Fail,
    };
    let is_counted = match sabotage {
        _ if !harness::properties(data_type).stores_data => true,
        Nothing => lost(&data) == Some(0),
        LosesOneWrite => lost(&data).is_some_and(|lost| (1..=2).contains(&lost)),
        LosesEverything | LosesTail if fault == Fault::Kill => lost(&data) > Some(0),
        _ => true,
    };
    let verdict = wrongly_excused(&data, sabotage);
    (!is_expected || !is_counted || verdict.is_some()).then(|| {
        let (name, lost) = (data_type.name, lost(&data));
        format!("{name}, {fault:?}, {sabotage:?}: lost {lost:?}, {verdict:?}, {:?}", data.outcome)
    })
}

/// Decides the run again with each verdict, both expected and observed. Returns the first wrong outcome.
fn wrongly_excused(data: &RunData, sabotage: Sabotage) -> Option<(Kind, Outcome)> {
    let data_type = data.plan.workload.data_type;
    let is_implied = match sabotage {
        // A stale response also denies a `cas` that took effect, or drops a dequeued item.
        ServesStaleData if data_type.name == "register" => {
            !keeps_denied_write(&data.history.operations)
        }
        ServesStaleData => ["set", "counter", "lock"].contains(&data_type.name),
        LosesEverything | LosesTail | LosesOneWrite => !data_type.stores_data(),
        // Both sides of a partition may grant a lock with any token.
        InventsAValue | DiscardsWrites => data_type.is_held(),
        _ => false,
    };
    let mut again = data.clone();
    // The planner rejects a verdict for the other types.
    Kind::ALL.into_iter().filter(|_| data_type.is_one_copy).find_map(|kind| {
        (again.verdict.kind, again.plan.workload.expect) = (kind, vec![Expectation::Verdict(kind)]);
        let outcome = splitbrain_analysis::synthetic::outcome(&again);
        let is_excused = is_implied && WEAK_VERDICTS.contains(&kind);
        let must_pass = sabotage.must_pass(data_type.name) || is_excused;
        ((outcome.status == Status::Pass) != must_pass).then_some((kind, outcome))
    })
}

/// Whether a key ends with the value of a write that had been refused.
fn keeps_denied_write(all: &[Operation]) -> bool {
    let mut denied = all.iter().filter(|it| it.outcome == history::Outcome::Fail);
    denied.any(|write| {
        let last = all.iter().rfind(|it| it.outcome == history::Outcome::Ok && it.key == write.key);
        last.is_some_and(|it| Some(&it.output) == write.written())
    })
}

async fn assert_all(cells: impl Iterator<Item = Cell>) {
    let cells = cells.filter(|(data_type, .., sabotage)| sabotage.applies_to(data_type));
    let mistakes = stream::iter(tier::sample(17, cells)).then(mistake);
    let mistakes: Vec<String> = mistakes.collect::<Vec<_>>().await.into_iter().flatten().collect();
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// The cells of every type but `sql` and `echo`, which the store does not have.
fn cells(fault: Fault, sabotages: &[Sabotage]) -> impl Iterator<Item = Cell> {
    let types = TYPES.iter().filter(|data_type| !["sql", "echo"].contains(&data_type.name));
    types.flat_map(move |&it| sabotages.iter().map(move |&sabotage| (it, it, fault, sabotage)))
}

#[tokio::test(start_paused = true)]
async fn no_sabotage_passes_under_a_kill() {
    assert_all(cells(Fault::Kill, &UNDER_EVERY_FAULT).chain(cells(Fault::Kill, &UNDER_A_KILL)))
        .await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn no_sabotage_passes_under_other_faults_or_none() {
    let faults = [Fault::Partition, Fault::Pause, Fault::None].into_iter();
    assert_all(faults.flat_map(|fault| cells(fault, &UNDER_EVERY_FAULT))).await;
}

#[tokio::test(start_paused = true)]
async fn types_built_on_compare_and_set_show_loss_and_conflicts_too() {
    let sabotages = [Nothing, LosesEverything, LosesTail, ConflictsForEver];
    let built = cells(Fault::Kill, &sabotages)
        .filter(|(it, ..)| it.on_cas.is_some() && harness::properties(it).stores_data);
    assert_all(
        built.map(|(data_type, _, fault, sabotage)| (data_type, &REGISTER, fault, sabotage)),
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_loss_fails_the_run_beside_the_users_own_checks() {
    let registers = DataType::find("rw-register").unwrap();
    let plan = plan(registers, Fault::Partition, "check: [{ isolation: read-committed }]");
    let outcome = run(&plan, registers, LosesEverything).await.outcome;
    assert_eq!((outcome.status, &*outcome.label), (Status::Fail, "writes lost"), "{outcome:?}");
    assert!(warnings(&run(&plan, registers, Nothing).await).is_empty());
}

#[tokio::test(start_paused = true)]
async fn undecided_loss_is_unknown_except_as_a_warning_in_a_stored_run() {
    let bank = DataType::find("bank").unwrap();
    let remove_final_reads = |folder: &splitbrain_store::RunFolder| {
        let history = fs::read_to_string(folder.history()).unwrap();
        let before = history.lines().take_while(|line| !line.contains("\"settle\""));
        let lines: Vec<&str> = before.chain(history.lines().last()).collect();
        fs::write(folder.history(), lines.join("\n") + "\n").unwrap();
    };
    for (fault, tracks_loss, status) in [
        (Fault::Pause, true, Status::Unknown),
        (Fault::Pause, false, Status::Pass),
        (Fault::Kill, false, Status::Unknown),
    ] {
        let mut plan = plan(bank, fault, "");
        plan.decisions.tracks_loss = tracks_loss;
        let data = run_and(&plan, bank, Nothing, remove_final_reads).await;
        assert_eq!(data.outcome.status, status, "{:?}", data.outcome);
        assert_eq!(warnings(&data).len(), usize::from(status == Status::Pass));
        assert!(!data.outcome.headline.contains("as expected"), "{:?}", data.outcome);
    }
}

#[tokio::test(start_paused = true)]
async fn discarded_writes_do_not_pass_a_check_that_allows_stale_reads() {
    for (name, check) in [("bank", "bank"), ("rw-register", "{ isolation: read-committed }")] {
        let data_type = DataType::find(name).unwrap();
        let mut plan = plan(data_type, Fault::None, &format!("check: [{check}]"));
        plan.workload.phases.pop();
        let outcome = run(&plan, data_type, DiscardsWrites).await.outcome;
        assert!(outcome.headline.starts_with("no write was ever seen"), "{name}: {outcome:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn no_prefix_of_a_correct_history_violates_a_model() {
    let check = |(data_type, native, fault, sabotage): Cell| async move {
        let plan = plan(data_type, fault, "");
        let run = record(&plan, native, sabotage).await;
        let history = fs::read_to_string(run.folder.history()).unwrap();
        let lines = Vec::from_iter(history.lines().take_while(|line| !line.contains("\"settle\"")));
        let mut unfinished = run.folder.record().unwrap();
        unfinished.ending = None;
        run.folder.write_json("run.json", &unfinished).unwrap();
        let violation = |eighths| {
            let prefix = lines[..lines.len() * eighths / 8].join("\n") + "\n";
            fs::write(run.folder.history(), prefix).unwrap();
            violated_model(&run.folder, plan.clone()).unwrap()
        };
        let found = (1..=8).find_map(violation).map(|result| result.finding);
        assert_eq!(found.is_some(), sabotage != Nothing, "{}: {found:?}", data_type.name);
    };
    let broken = cells(Fault::Kill, &[InventsAValue]);
    let broken = broken.filter(|(it, ..)| ["set", "bank", "list-append"].contains(&it.name));
    let all = stream::iter(
        tier::sample(8, cells(Fault::Kill, &[Nothing])).chain(tier::sample(3, broken)),
    );
    all.for_each(check).await;
}

#[tokio::test(start_paused = true)]
async fn a_history_that_ends_before_its_run_is_unknown() {
    let truncate = |folder: &splitbrain_store::RunFolder| {
        let history = fs::read_to_string(folder.history()).unwrap();
        let lines: Vec<&str> = history.lines().take(201).collect();
        fs::write(folder.history(), lines.join("\n") + "\n").unwrap();
    };
    let plan = plan(&REGISTER, Fault::Partition, "check: [linearizable]");
    let outcome = run_and(&plan, &REGISTER, Nothing, truncate).await.outcome;
    assert_eq!(outcome.status, Status::Unknown);
    assert!(outcome.headline.starts_with("history.jsonl ends at"), "{outcome:?}");
}

#[tokio::test(start_paused = true)]
async fn fixed_keys_stay_fixed_and_hide_no_loss() {
    for check in ["check: [durable]", "check: [convergent]", "assume: AP"] {
        let plan = plan(&REGISTER, Fault::Kill, &format!("keys: 3\n{check}"));
        for sabotage in [LosesEverything, LosesTail] {
            let data = run(&plan, &REGISTER, sabotage).await;
            let load = data.history.operations.iter().filter(|it| it.intended.is_some());
            assert_eq!(BTreeSet::from_iter(load.map(|it| &it.key)).len(), 3);
            assert_eq!(data.outcome.status, Status::Fail, "{check}, {sabotage:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn convergent_needs_the_evidence_of_durable() {
    // Without its write-once keys, the history has no write whose loss would show.
    let only_own_keys = |folder: &splitbrain_store::RunFolder| {
        let history = fs::read_to_string(folder.history()).unwrap();
        let is_kept =
            |line: &&str| !line.contains("\"key\":\"k") || line.contains("\"key\":\"k1\"");
        let renumber = |(index, line): (usize, &str)| {
            let mut event: serde_json::Value = serde_json::from_str(line).unwrap();
            event["index"] = index.into();
            format!("{event}\n")
        };
        let lines: String = history.lines().filter(is_kept).enumerate().map(renumber).collect();
        fs::write(folder.history(), lines).unwrap();
    };
    for check in ["[durable]", "[convergent]", "[convergent]\nassume: AP"] {
        let plan = plan(&REGISTER, Fault::Kill, &format!("keys: 1\ncheck: {check}"));
        let outcome = run_and(&plan, &REGISTER, Nothing, only_own_keys).await.outcome;
        assert_eq!(outcome.status, Status::Unknown, "{check}: {outcome:?}");
        assert!(outcome.headline.contains("no write-once key"), "{check}: {outcome:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_pass_names_the_loss_that_it_allows() {
    let plan = plan(&REGISTER, Fault::Kill, "keys: 1\ncheck: [eventual]\nloses: true");
    let outcome = run(&plan, &REGISTER, LosesEverything).await.outcome;
    assert_eq!(outcome.status, Status::Pass, "{outcome:?}");
    assert!(outcome.headline.contains("; allowed: at least "), "{outcome:?}");
    assert!(run(&plan, &REGISTER, Nothing).await.outcome.headline.starts_with("no violations"));
}

#[tokio::test(start_paused = true)]
async fn a_pass_on_a_single_object_states_its_limit() {
    let mut plan = plan(&REGISTER, Fault::Kill, "keys: 1\ncheck: [durable]");
    plan.target.warm_up = Default::default();
    let data = run(&plan, &REGISTER, Nothing).await;
    assert_eq!(data.outcome.status, Status::Pass, "{:?}", data.outcome);
    assert_eq!(data.convergence.as_ref().unwrap().keys.len(), 1);
    assert!(warnings(&data)[0].contains("single object"), "{:?}", warnings(&data));
    assert!(data.outcome.headline.ends_with("single object"), "{:?}", data.outcome);
}

#[tokio::test(start_paused = true)]
async fn the_limit_on_lost_writes_needs_no_check() {
    for (name, check) in [("register", "linearizable"), ("log", "log"), ("counter", "linearizable")]
    {
        let data_type = DataType::find(name).unwrap();
        let plan = plan(data_type, Fault::Kill, &format!("check: [{check}]\nexpect: [lost=0]"));
        for (sabotage, result) in [(Nothing, "valid"), (LosesTail, "invalid")] {
            let limits = run(&plan, data_type, sabotage).await.limits;
            assert_eq!(json!(limits[0].result), result, "{name}: {limits:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn final_reads_that_were_interrupted_prove_no_loss() {
    let lists = TYPES.iter().find(|it| it.name == "list-append").unwrap();
    let mut data = run(&plan(lists, Fault::Kill, ""), lists, LosesEverything).await;
    assert!(lost(&data) > Some(0));
    data.incomplete = Some("the run was interrupted".into());
    let data = splitbrain_analysis::synthetic::decided(data);
    let limit = splitbrain_analysis::judge::limits::judge(&"lost=0".parse().unwrap(), &data);
    assert_eq!(limit.result, splitbrain_analysis::Held::Unknown, "{limit:?}");
}
