//! The rows of the partition table, and the overview that summarises them. Both work on cells, because
//! a row's runs and audits may exist only in the table that was written before.

use splitbrain_checkers::verdict::Kind;

use super::{Block, escaped};
use crate::campaign::matrix::report::audit::{self, NOT_AUDITED};
use crate::campaign::matrix::report::{claimed, remark};
use crate::campaign::matrix::{Pacelc, Row, Standing, System, is_consistent, settings, settle};
use crate::report::labels::State;
use crate::spec::Behaviour;

const SETTINGS: usize = 1;
const VERDICT: usize = 2;
const PACELC: usize = 3;
const AUDIT: usize = 4;
const RUNS: usize = 5;
const DETAILS: usize = 6;
const NONE: &str = "-";

/// Converts a row that an earlier release wrote: with the claim, without verdict and audit, and at
/// first without PACELC.
pub fn upgrade(cells: &mut Vec<String>) {
    if !matches!(cells.len(), 5 | 6) {
        return;
    }
    let verdict = settle(verdicts_in(&cells[3]));
    let kind = verdict.and_then(Behaviour::kind);
    if cells.len() == 5 {
        cells.insert(4, Pacelc::new(kind, None, kind != Some(Kind::SingleCopy)).to_string());
    }
    let [name, settings, runs, pacelc, details] = [0, 2, 3, 4, 5].map(|at| cells[at].clone());
    let audit = unaudited(verdict).to_string();
    let verdict = verdict.map_or(NONE.to_string(), |verdict| format!("**{verdict}**"));
    *cells = vec![name, settings, verdict, pacelc, audit, runs, details];
}

/// The verdicts in `**CP 2x, neither 1x**`.
fn verdicts_in(runs: &str) -> impl Iterator<Item = Behaviour> {
    let all = Kind::ALL.into_iter().filter(|kind| *kind != Kind::Inconclusive).map(Behaviour::Cap);
    let all = all.chain([Behaviour::Kept, Behaviour::Broken]);
    let mut found: Vec<_> = all.filter_map(|it| Some((runs.find(it.as_str())?, it))).collect();
    found.sort_by_key(|(position, _)| *position);
    found.into_iter().map(|(_, verdict)| verdict)
}

fn verdict_of(runs: &str, audit: &str) -> Option<Behaviour> {
    settle(verdicts_in(runs).chain(audit::cap_in(audit).map(Behaviour::Cap)))
}

/// Only a claim of consistency needs an audit.
fn unaudited(verdict: Option<Behaviour>) -> &'static str {
    match verdict.and_then(Behaviour::kind) {
        Some(Kind::CP | Kind::CHalts) => NOT_AUDITED,
        _ => NONE,
    }
}

fn is_measured(cells: &[String]) -> bool {
    cells[RUNS].starts_with("**") || ![NONE, NOT_AUDITED].contains(&cells[AUDIT].as_str())
}

fn earlier<'a>(old: &'a Block, row: &Row) -> Option<&'a Vec<String>> {
    let all = &row.plan.target.settings;
    old.iter().find(|cells| {
        cells.len() > DETAILS
            && is_measured(cells)
            && settings::is_named(&cells[SETTINGS], &row.settings, all)
    })
}

/// A row for every choice of settings, or one for all if none could ever be run.
pub fn rows(system: &System, old: &Block) -> Block {
    let never_run = system.rows.iter().all(|row| {
        row.standing == Standing::NotRunHere && row.audits.is_empty() && earlier(old, row).is_none()
    });
    let mut rows: Block =
        system.rows.iter().map(|it| cells(system, it, earlier(old, it))).collect();
    if never_run && rows.len() > 1 {
        rows[0][SETTINGS] = format!("{} configurations", rows.len());
        rows.truncate(1);
    }
    rows
}

fn cells(system: &System, row: &Row, old: Option<&Vec<String>>) -> Vec<String> {
    let (runs, details) = match (row.shown(), old) {
        (Some(run), _) => {
            let remark = remark(row);
            let remark = if remark.is_empty() { remark } else { format!(" ({remark})") };
            let details = escaped(&format!("{}{remark}", run.reason()));
            (format!("**{}**", row.verdict_in_words()), details)
        }
        (None, Some(old)) => (old[RUNS].clone(), old[DETAILS].clone()),
        (None, None) if row.standing == Standing::NotRunHere => {
            ("not run here".into(), escaped(&system.missing.join("; ")))
        }
        (None, None) => (row.verdict_in_words(), NONE.into()),
    };
    let audited = row.audit().map(|audit| escaped(&audit::cell(audit)));
    let audited = audited.or_else(|| old.map(|old| old[AUDIT].clone()));
    let audited = audited.filter(|cell| cell != NONE && cell != NOT_AUDITED).unwrap_or_default();
    let measured = verdict_of(&runs, &audited);
    let verdict = measured.map(|measured| row.with_counterexample(measured));
    let pacelc = Pacelc::new(verdict.and_then(Behaviour::kind), None, row.uncut.has_copies);
    let pacelc = pacelc.or(row.pacelc.clone());
    let pacelc = old.iter().fold(pacelc, |now, old| now.or(Pacelc::read(&old[PACELC])));
    let qualified = measured.map(|measured| qualified(measured, row, &audited));
    vec![
        String::new(),
        escaped(&row.label()),
        qualified.unwrap_or_else(|| NONE.into()),
        pacelc.to_string(),
        if audited.is_empty() { unaudited(verdict).into() } else { audited },
        runs,
        details,
    ]
}

/// The verdict with the row's note, and with a known counterexample that the audit does not name.
fn qualified(measured: Behaviour, row: &Row, audit: &str) -> String {
    let known = row.labels.counterexample.iter().map(|known| escaped(known));
    let known = known.filter(|known| is_consistent(measured) && !audit.contains(known.as_str()));
    let mut parts = vec![format!("**{}**", row.with_counterexample(measured))];
    parts.extend(row.labels.note.as_deref().map(escaped));
    parts.extend(known.map(|known| format!("known counterexample: {known}")));
    parts.join("; ")
}

/// One row for a system that has a verdict, from its rows in the partition table.
pub fn overview(system: &System, table: &Block) -> Block {
    let measured = system.rows.iter().filter_map(|row| {
        let cells = earlier(table, row)?;
        Some((row, cells, row.with_counterexample(verdict_of(&cells[RUNS], &cells[AUDIT])?)))
    });
    let measured: Vec<_> = measured.collect();
    if measured.is_empty() {
        return Block::new();
    }
    let default = measured.iter().find(|(row, ..)| row.labels.vendor_default);
    let consistent = measured.iter().filter(|(.., verdict)| is_consistent(*verdict));
    let best = consistent.min_by_key(|(row, cells, verdict)| {
        let is = |state: State| cells[AUDIT].starts_with(state.mark());
        let is_violated = row.labels.counterexample.is_some() || is(State::Refuted);
        (is_violated, !is(State::Valid), verdict.kind() == Some(Kind::CHalts))
    });
    let default_cell = default.map_or("not measured".to_string(), |(_, cells, _)| summary(cells));
    let best_cell = match best {
        Some((row, ..)) if row.labels.vendor_default => "the default".into(),
        Some((row, cells, _)) => {
            format!("{}: {}", escaped(&row.settings_in_words()), summary(cells))
        }
        None => "none found".into(),
    };
    let vendor = system.vendor.as_deref().map_or(NONE.to_string(), escaped);
    vec![vec![String::new(), claimed(system.claim.as_ref()), vendor, default_cell, best_cell]]
}

/// The verdict with the findings of the audit.
fn summary(cells: &[String]) -> String {
    let headline = audit::headline_in(&cells[AUDIT]);
    let findings = headline.split_once(" under network faults; ").map(|(_, findings)| findings);
    match headline {
        NONE => cells[VERDICT].clone(),
        NOT_AUDITED => format!("{}; {NOT_AUDITED}", cells[VERDICT]),
        _ => format!("{}; audit: {}", cells[VERDICT], findings.unwrap_or(headline)),
    }
}
