//! Draws the workload as well as the store, and requires:
//!
//! 1. A store that loses acknowledged writes, or whose replicas stay different, fails unless the workload allows that
//!    very thing by name. It then fails no check of that, and the outcome of a pass names what was allowed.
//! 2. A correct store passes, unless `plan` has rejected the file or warned of the limit that is unknown.
//! 3. A further check, a tighter limit or a written default never turns another outcome into a pass.
//!
//! All draws run before the test fails. It then lists each disagreement, and keeps the recordings.

mod choices;
mod file;
mod ledger;
mod times;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use choices::Choices;
use file::File;
use futures::FutureExt;
use ledger::{Design, Flaw, Ledger};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::{Reason, RunData, Source, Status, Workloads, warnings};
use splitbrain_plan::outlook::outlook;
use splitbrain_spec::waits::RunTime;
use splitbrain_spec::{RunRequest, RunSpec};
use tokio::time::Instant;

use super::backend::{self, Recording};
use super::process::{Lifecycle, Processes};
use crate::tier;

/// The write-once keys are a sample, so a smaller loss may go unnoticed, unless it is of all data.
const NOTICEABLE: usize = 5;
/// The draws of `make test`.
const SAMPLE: u64 = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Disagreement {
    FalsePass,
    FalseAlarm,
    PassesIfStricter,
    /// The run has no outcome.
    Error,
    NeedlessUnknown,
    Rejected,
}

impl Disagreement {
    /// The share of all draws that may have it, in percent.
    const TOLERATED: [(Disagreement, usize); 6] = [
        (Disagreement::FalsePass, 0),
        (Disagreement::FalseAlarm, 0),
        (Disagreement::PassesIfStricter, 0),
        (Disagreement::Error, 0),
        (Disagreement::NeedlessUnknown, 1),
        (Disagreement::Rejected, 5),
    ];
}

/// A disagreement, and its description.
type Finding = (Disagreement, String);

/// One workload of a judged run.
struct Judged {
    data: RunData,
    /// The acknowledged writes that the store really lost.
    lost: usize,
    /// The keys on which its replicas really differ.
    diverged: usize,
}

impl Judged {
    fn disagreement(&self, workload: &file::Workload, flaw: Flaw) -> Option<Disagreement> {
        let (outcome, allowed) = (&self.data.outcome, workload.allowed_loss());
        let noticeable = if flaw == Flaw::Erases { 1 } else { NOTICEABLE };
        let has_diverged = self.diverged >= NOTICEABLE;
        let must_fail = allowed.is_some_and(|it| self.lost >= it + noticeable)
            || has_diverged && !workload.allows_divergence();
        let must_pass = flaw == Flaw::None && !workload.has_tight_limit();
        let fails =
            |name| outcome.reason(Source::Check, name).is_some_and(|it| it.status == Status::Fail);
        // No limit counts an undone remove.
        let is_counted = self.data.durability.undone_removes.is_empty();
        let ignores_allowance = allowed.is_none_or(|it| it > 0 && is_counted) && fails("durable")
            || workload.allows_divergence() && flaw == Flaw::Diverges && fails("eventual");
        let is_shown =
            |check| self.data.result_named(check).is_some_and(|it| it.validity.is_invalid());
        let hides_allowance = is_shown("durable") && !outcome.headline.contains("allowed")
            || has_diverged && !outcome.headline.contains("diverged");
        match outcome.status {
            Status::Pass if must_fail || hides_allowance => Some(Disagreement::FalsePass),
            Status::Fail if must_pass || ignores_allowance => Some(Disagreement::FalseAlarm),
            Status::Unknown if must_fail || must_pass && !self.was_foreseen() => {
                Some(Disagreement::NeedlessUnknown)
            }
            _ => None,
        }
    }

    /// Whether `plan` has warned of each reason for the outcome.
    fn was_foreseen(&self) -> bool {
        let notes = outlook(&self.data.plan);
        let is_named = |reason: &Reason| {
            notes.iter().any(|it| it.message.contains(&format!("`{}`", reason.name)))
        };
        self.data.outcome.reasons.iter().all(is_named)
    }

    fn summary(&self) -> String {
        let Judged { data, lost, diverged } = self;
        let (name, outcome) = (data.workload_name(), &data.outcome);
        let mut lines = vec![format!(
            "{name} lost {lost}, diverged {diverged}: {:?}: {}",
            outcome.status, outcome.headline
        )];
        lines.extend(data.findings.iter().map(|it| format!("{}: {}", it.check, it.summary)));
        lines.extend(data.limits.iter().map(|it| format!("{:?}: {}", it.result, it.measured)));
        lines.extend(outcome.reasons.iter().map(|it| format!("? {}: {}", it.name, it.message)));
        lines.extend(warnings(data).iter().map(|it| format!("! {it}")));
        lines.extend(outlook(&data.plan).iter().map(|it| format!("plan: {}", it.message)));
        lines.join("\n    ")
    }
}

struct Draw {
    seed: u64,
    design: Design,
    /// Whether the store has lost an acknowledged write.
    has_lost: bool,
    /// Whether its replicas have diverged.
    has_diverged: bool,
    /// Of the runs so far.
    recordings: Vec<Recording>,
}

fn plan_of(file: &File, design: Design, seed: u64) -> Result<RunSpec, String> {
    let target = format!("nodes: {}\n{}", design.nodes, Choices::get().target);
    let flags = RunRequest { seed: Some(seed), ..RunRequest::default() };
    backend::try_load(&file.text(), &target, &design.native_types(), false, flags)
}

impl Draw {
    async fn play(&mut self, file: &File) -> Result<Vec<Judged>, Finding> {
        let describe = |kind, error: String| (kind, format!("{}{error}", file.text()));
        let plan = plan_of(file, self.design, self.seed)
            .map_err(|it| describe(Disagreement::Rejected, it))?;
        let processes = Processes::new(&plan, Lifecycle::default());
        let store = Arc::new(Ledger::new(self.design, &plan, &processes));
        let played = backend::play(&plan, &processes, store.clone(), Arc::new(processes.clone()));
        let began = Instant::now();
        let recording = played.await.map_err(|it| describe(Disagreement::Error, it.to_string()))?;
        assert!(began.elapsed() <= RunTime::of(&plan).maximum, "the run exceeded its maximum");
        let Workloads(all) = Workloads::judge(&recording.folder, plan.views()).unwrap();
        self.recordings.push(recording);
        let judged = |data: RunData| {
            let operations = &data.history.operations;
            let diverged = store.diverged(data.plan.workload.data_type, operations);
            Judged { lost: store.lost(operations), diverged, data }
        };
        Ok(all.into_iter().map(|(data, _)| judged(data)).collect())
    }

    async fn verify(&mut self, file: &File, random: &mut impl Rng) -> Result<(), Finding> {
        let judged = self.play(file).await?;
        self.has_lost = judged.iter().any(|it| it.lost > 0);
        self.has_diverged = judged.iter().any(|it| it.diverged > 0);
        let flaw = self.design.flaw;
        for (run, workload) in judged.iter().zip(&file.workloads) {
            if let Some(kind) = run.disagreement(workload, flaw) {
                return Err((kind, format!("{}{}", file.text(), run.summary())));
            }
        }
        let Some(position) = judged.iter().position(|it| it.data.outcome.status != Status::Pass)
        else {
            return Ok(());
        };
        let first = &judged[position];
        let stricter = file.stricter(position, &first.data.plan, random);
        let second = self.play(&stricter).await?.swap_remove(position);
        let kind = match second.data.outcome.status {
            Status::Pass => Some(Disagreement::PassesIfStricter),
            _ => second.disagreement(&stricter.workloads[position], flaw),
        };
        kind.map_or(Ok(()), |kind| {
            let both = [file.text() + &first.summary(), stricter.text() + &second.summary()];
            Err((kind, both.join("\nand stricter:\n")))
        })
    }
}

/// Plays one seed, and prints its disagreement.
async fn play_seed(seed: u64) -> (Draw, Option<Disagreement>) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let design = Design::draw(random);
    let file = File::draw(design, random);
    let mut draw =
        Draw { seed, design, has_lost: false, has_diverged: false, recordings: Vec::new() };
    let verified = AssertUnwindSafe(Box::pin(draw.verify(&file, random))).catch_unwind().await;
    let Err((kind, text)) =
        verified.unwrap_or_else(|_| Err((Disagreement::Error, file.text() + "a panic")))
    else {
        return (draw, None);
    };
    let folders = Vec::from_iter(draw.recordings.iter().map(|it| it.folder.path().to_owned()));
    println!("seed {seed}: {kind:?}: {design:?}\n{text}\nrecordings: {folders:?}\n");
    (draw, Some(kind))
}

#[tokio::test(start_paused = true)]
async fn drawn_workloads_get_the_right_outcomes() {
    let seeds = super::seeds::selected(0..tier::size(SAMPLE, 1000));
    let (mut kinds, mut recordings, mut lossy, mut diverged) = (Vec::new(), Vec::new(), 0, 0);
    for seed in seeds.clone() {
        let (draw, disagreement) = play_seed(seed).await;
        lossy += usize::from(draw.has_lost);
        diverged += usize::from(draw.has_diverged);
        if let Some(kind) = disagreement {
            kinds.push(kind);
            recordings.extend(draw.recordings);
        }
    }
    let (draws, mut is_tolerated) = (seeds.count(), true);
    println!("{lossy} of {draws} stores lost acknowledged writes");
    println!("{diverged} of {draws} stores diverged");
    for (kind, percent) in Disagreement::TOLERATED {
        let found = kinds.iter().filter(|it| **it == kind).count();
        println!("{kind:?}: {found} of {draws} draws");
        is_tolerated &= 100 * found <= percent * draws;
    }
    if !is_tolerated {
        let kept = Vec::from_iter(recordings.into_iter().map(|it| it.results.keep()));
        panic!("too many disagreements; {} recordings are kept", kept.len());
    }
    assert!(5 * lossy > draws || draws < SAMPLE as usize, "the flaws cause too few losses");
    assert!(diverged > 0 || draws < SAMPLE as usize, "no store diverged");
}
