//! The summary of all rounds, for the terminal, JSON and JUnit.

use std::cmp::Reverse;

use quick_junit::{TestCase, TestSuite};
use serde::Serialize;

use crate::analysis::soak::{RoundCheck, Rounds, Trend};
use crate::analysis::{Outcome, RandomFaults, RunData, Scope, Status, Summary, from_here};
use crate::report::labels::State;
use crate::report::overview::CheckRow;
use crate::report::terminal::brief::{self, Density};
use crate::report::terminal::{self, Printout, joined, paragraph};
use crate::report::{badge, fault_stats, junit};
use crate::spec::{Change, RunSpec, expect};
use crate::store::rounds::{OldKeyCounts, ROUNDS};
use crate::store::{BADGE, JUNIT, REPORT, ROUND_RESULTS, RunFolder, SUMMARY, VERDICT};
use crate::support::screen::{Detail, Screen};
use crate::support::text;
use splitbrain_checkers::verdict::Kind;

/// The most lines of a paragraph.
const LINES: usize = 4;

pub(crate) struct Overview {
    pub outcome: Outcome,
    /// Its measurements are those of the decisive round.
    pub summary: Summary,
    pub(super) rounds: Rounds,
    /// What the rounds do and do not cover, a sentence each.
    pub coverage: Vec<String>,
    pub(super) changes: Vec<Change>,
}

/// `soak` in `summary.json`.
#[derive(Serialize)]
pub(crate) struct Totals<'a> {
    rounds: usize,
    failed: usize,
    unknown: usize,
    decisive_round: Option<usize>,
    seconds: f64,
    operations: usize,
    faults: usize,
    old_keys: OldKeyCounts,
    coverage: &'a [String],
    trend: Option<Trend>,
}

impl Overview {
    pub(super) fn new(
        run: &RunFolder,
        views: &[RunSpec],
        rounds: Rounds,
        decisive: Summary,
    ) -> Overview {
        let outcome = rounds.outcome(views, run.record().ok().and_then(|it| it.ending).as_ref());
        let scope = Scope {
            seed: views[0].seed,
            command: views[0].again(run.path()),
            folder: from_here(run.path()).to_string_lossy().into_owned(),
            ..decisive.scope
        };
        let incomplete =
            outcome.reasons.iter().find(|it| it.source == crate::analysis::Source::Incomplete);
        let summary = Summary {
            outcome: Some(outcome.clone()),
            unexcused: Some(outcome.reasons.clone()),
            incomplete: incomplete.map(|it| it.message.clone()),
            kind: outcome.cap.unwrap_or(Kind::Inconclusive),
            kept: decisive.kept.filter(|kept| !kept || outcome.status == Status::Pass),
            sentence: format!("{}: {}", scope.target_and_version(), outcome.headline),
            report: run.report().to_string_lossy().into_owned(),
            warnings: warnings(&rounds),
            scope,
            ..decisive
        };
        let changes = Change::condensed(views.iter().flat_map(RunSpec::all_changes).collect());
        Overview { outcome, summary, coverage: coverage(&rounds, views), rounds, changes }
    }

    /// A live page reloads itself.
    pub(super) fn write(&self, run: &RunFolder, is_live: bool) -> anyhow::Result<()> {
        run.write_lines(ROUND_RESULTS, &self.rounds.0)?;
        let mut summary = serde_json::to_value(&self.summary)?;
        summary["soak"] = serde_json::to_value(self.totals())?;
        run.write_json(SUMMARY, &summary)?;
        run.write_json(
            VERDICT,
            &serde_json::json!({ "outcome": self.outcome, "scope": self.summary.scope }),
        )?;
        run.write(JUNIT, self.junit()?.as_bytes())?;
        run.write(BADGE, badge::of_outcome(&self.outcome).as_bytes())?;
        Ok(run.write(REPORT, super::page::html(self, is_live)?.as_bytes())?)
    }

    pub fn totals(&self) -> Totals<'_> {
        let rounds = &self.rounds;
        Totals {
            rounds: rounds.0.len(),
            failed: rounds.count(Status::Fail),
            unknown: rounds.count(Status::Unknown),
            decisive_round: rounds.decisive().map(|it| it.record.number),
            seconds: rounds.length().as_secs_f64(),
            operations: rounds.0.iter().map(|it| it.operations).sum(),
            faults: rounds.0.iter().map(|it| it.faults.len()).sum(),
            old_keys: old_keys(rounds),
            coverage: &self.coverage,
            trend: Trend::of(rounds),
        }
    }

    /// One line that compares the first and the last round.
    pub(super) fn trend(&self) -> Option<String> {
        Trend::of(&self.rounds).map(|it| it.to_string())
    }

    /// The worst status that counts, the name, and `held in 70 rounds, violated in 2`.
    pub(super) fn checks(&self) -> Vec<(Option<Status>, &str, String)> {
        let all = self.rounds.0.iter().flat_map(|it| &it.checks);
        let rows = grouped(all, |it| it.name.clone()).into_iter().map(|own| {
            let word = |it: &&&RoundCheck| match (it.status, it.is_excused) {
                (Status::Pass, _) => "held",
                (Status::Unknown, _) => "undecided",
                (Status::Fail, true) => "violated as expected",
                (Status::Fail, false) => "violated",
            };
            let counts = grouped(own.iter(), word).into_iter();
            let counts = counts.map(|it| {
                format!("{} in {}", word(&it[0]), text::count(it.len(), "round", "rounds"))
            });
            let status = own.iter().filter(|it| !it.is_excused).map(|it| it.status).max();
            let status =
                status.filter(|it| *it != Status::Pass || own.iter().all(|it| !it.is_excused));
            (status, own[0].name.as_str(), Vec::from_iter(counts).join(", "))
        });
        rows.collect()
    }

    fn state(status: Option<Status>) -> State {
        match status {
            Some(Status::Pass) => State::Valid,
            Some(Status::Unknown) => State::Unknown,
            Some(Status::Fail) => State::Refuted,
            None => State::NotExercised,
        }
    }

    pub(super) fn mark(status: &Option<Status>) -> &'static str {
        Overview::state(*status).mark()
    }

    /// `decisive` is the worst workload of that round.
    pub fn printout(&self, decisive: &RunData, detail: Detail, screen: Screen) -> Printout {
        let Summary { scope, warnings, sentence, witness, .. } = &self.summary;
        let (status, headline) = (self.outcome.status, format!("{} on {sentence}", scope.workload));
        let checks = Vec::from_iter(self.checks().into_iter().map(|(status, name, counts)| {
            let is_bare = detail != Detail::Full && status == Some(Status::Pass);
            let detail = if is_bare { String::new() } else { counts };
            CheckRow { state: Overview::state(status), name: name.into(), detail }
        }));
        let round = self.rounds.decisive().filter(|it| it.outcome.status != Status::Pass);
        let mut end = self.trend().map_or(Vec::new(), |it| paragraph("", &it, LINES, screen));
        end.extend(round.map(|it| {
            let (number, folder) = (it.record.number, text::plain(&scope.folder));
            format!("{:11}{folder}/{ROUNDS}/{number}/{REPORT}", format!("round {number}"))
        }));
        end.extend(terminal::next_steps(scope, &self.outcome, detail, screen));
        let titled = |story: Vec<String>| {
            let number = round.filter(|it| it.outcome.status == Status::Fail)?.record.number;
            Some([vec![format!("Round {number}, on its own clock:")], story].concat())
        };
        let tables = fault_stats::terminal(&self.rounds.faults(), screen);
        let body = match detail {
            Detail::Quiet => Vec::new(),
            Detail::Brief => {
                return brief::fitted(screen, |density| {
                    let kinds = || tables.iter().take_while(|it| !it.is_empty()).cloned().collect();
                    let course = brief::story(decisive, density, screen)
                        .and_then(titled)
                        .unwrap_or_else(kinds);
                    let parts =
                        [course, self.results(checks.clone(), density, screen), end.clone()];
                    let body =
                        if density == Density::Dense { parts.concat() } else { joined(parts) };
                    Printout { body, status, headline: headline.clone() }
                });
            }
            Detail::Full => {
                let mut story = terminal::story(&decisive.diagnosis.story, screen);
                story.extend(witness.iter().flat_map(|it| paragraph("  ", it, LINES, screen)));
                let notes =
                    warnings.iter().map(|it| format!("Warning: {it}")).chain(self.coverage.clone());
                let notes = terminal::notes(&Vec::from_iter(notes), screen);
                let notes = [terminal::changes(&self.changes, screen), notes].concat();
                let checks = terminal::checks(&checks, LINES, screen);
                joined([tables, notes, checks, titled(story).unwrap_or_default(), end])
            }
        };
        Printout { body, status, headline }
    }

    /// Everything that limits the outcome.
    pub fn caveats(&self) -> Vec<String> {
        [self.coverage.clone(), self.changes_and_warnings()].concat()
    }

    fn changes_and_warnings(&self) -> Vec<String> {
        let changes = self.changes.iter().map(|it| &it.message);
        changes.chain(&self.summary.warnings).cloned().collect()
    }

    /// The checks with their caveats. A failure holds whatever the rounds covered.
    fn results(&self, checks: Vec<CheckRow>, density: Density, screen: Screen) -> Vec<String> {
        let status = self.outcome.status;
        [
            brief::results(checks, LINES, screen),
            brief::remarks(if status == Status::Fail { &[] } else { &self.coverage }, screen),
            brief::caveats(&self.changes_and_warnings(), status, density, screen),
        ]
        .concat()
    }

    /// A case for each round, and one for the whole run.
    fn junit(&self) -> Result<String, quick_junit::SerializeError> {
        let scope = &self.summary.scope;
        let mut suite =
            TestSuite::new(format!("{} on {}", scope.workload, scope.target_and_version()));
        suite.set_time(self.rounds.length().since(Default::default()));
        suite.add_property(("outcome", self.outcome.status.as_str()));
        suite.add_property(("headline", self.outcome.headline.as_str()));
        suite.add_property(("command", scope.command.as_str()));
        for caveat in self.caveats() {
            suite.add_property(("caveat", caveat.as_str()));
        }
        let rounds =
            self.rounds.0.iter().map(|it| (format!("round {}", it.record.number), &it.outcome));
        let cases = rounds.chain([("all rounds".into(), &self.outcome)]).map(|(name, outcome)| {
            let mut case = TestCase::new(name, junit::status(outcome.reasons.first(), "invalid"));
            case.set_system_out(outcome.headline.as_str());
            case
        });
        junit::document([junit::with_cases(suite, cases)])
    }
}

/// The items with equal keys, in the order of their first occurrence.
fn grouped<T, K: PartialEq>(items: impl Iterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<(K, Vec<T>)> = Vec::new();
    for item in items {
        let own = key(&item);
        match groups.iter_mut().find(|it| it.0 == own) {
            Some((_, group)) => group.push(item),
            None => groups.push((own, vec![item])),
        }
    }
    groups.into_iter().map(|it| it.1).collect()
}

/// Those of the run, then the first of each kind that its rounds have, the most common first.
fn warnings(rounds: &Rounds) -> Vec<String> {
    let mut all = RandomFaults::of(&rounds.faults()).tolerated;
    let paused: std::time::Duration = rounds.0.iter().map(|it| it.record.paused).sum();
    if !paused.is_zero() {
        all.push(format!(
            "the load paused for {} in all, because the analysis fell behind.",
            text::duration(paused)
        ));
    }
    let each =
        rounds.0.iter().flat_map(|round| round.warnings.iter().map(|it| (round.record.number, it)));
    // Warnings of one kind begin alike, and differ in their figures and nodes.
    let mut kinds = grouped(each, |it| {
        String::from_iter(it.1.chars().filter(|it| it.is_alphabetic()).take(24))
    });
    kinds.iter_mut().for_each(|own| own.dedup_by_key(|it| it.0));
    kinds.sort_by_key(|own| Reverse(own.len()));
    all.extend(kinds.iter().map(|own| match own.len() - 1 {
        0 => format!("in round {}, {}", own[0].0, own[0].1),
        more => format!("in round {} and {more} more, {}", own[0].0, own[0].1),
    }));
    all
}

/// The counts of the last round that read any, with the first reads of all.
fn old_keys(rounds: &Rounds) -> OldKeyCounts {
    let mut each = rounds.0.iter().map(|it| it.old_keys);
    let first_reads = each.clone().map(|it| it.first_reads).sum();
    OldKeyCounts { first_reads, ..each.rfind(|it| it.read > 0).unwrap_or_default() }
}

fn coverage(rounds: &Rounds, views: &[RunSpec]) -> Vec<String> {
    let unread = |view: &RunSpec| {
        Some(view.attributed(&format!("Old data was not read: {}", view.why_no_old_keys()?)) + ".")
    };
    let mut all = Vec::from_iter(views.iter().filter_map(unread));
    let OldKeyCounts { known, read, first_reads } = old_keys(rounds);
    let share = |part: usize| format!("{} %", part * 100 / known);
    if known > 0 {
        let keys = text::count(known, "key", "keys");
        all.push(format!(
            "Of {keys} from earlier rounds, {} were read again, and {} in the last check.",
            share(first_reads),
            share(read)
        ));
    } else if all.len() < views.len() {
        all.push("No key from an earlier round was read.".into());
    }
    let has_limits = views.iter().any(|it| expect::limits(&it.workload.expect).next().is_some());
    all.push(format!(
        "Only `retained` spans rounds. Session and real-time order across keys{} are checked per round.",
        if has_limits { ", and all limits," } else { "" }
    ));
    all
}
