//! An audit as a table cell, which the next `--readme` reads back.

use splitbrain_checkers::verdict::Kind;

use crate::campaign::matrix::{Audited, System};
use crate::report::labels::State;
use crate::support::screen::{Screen, wrap};
use crate::support::text;

pub const NOT_AUDITED: &str = "not audited";

/// `✓ CP under network faults; no violations in 14 schedules`.
pub fn headline(audit: &Audited) -> String {
    let state = match (audit.has_violation(), audit.is_complete()) {
        (true, _) => State::Refuted,
        (false, true) => State::Valid,
        (false, false) => State::Unknown,
    };
    let incomplete = if audit.is_complete() { "" } else { "; incomplete" };
    format!("{} {}{incomplete}", state.mark(), audit.scorecard.outcome.headline)
}

/// The headline with the version and the effort.
pub fn cell(audit: &Audited) -> String {
    let card = &audit.scorecard;
    let version = card.subject.version.iter().map(|version| format!("version {version}"));
    let effort = card.effort.counts();
    format!("{} ({})", headline(audit), version.chain(effort).collect::<Vec<_>>().join(", "))
}

/// The headline of a [`cell`].
pub fn headline_in(cell: &str) -> &str {
    cell.rsplit_once(" (").map_or(cell, |(headline, _)| headline)
}

/// The CAP verdict of a [`cell`].
pub fn cap_in(cell: &str) -> Option<Kind> {
    let (_mark, verdict) = cell.split_once(" under network faults")?.0.split_once(' ')?;
    Kind::ALL.into_iter().find(|kind| verdict.starts_with(kind.as_str()))
}

/// For the terminal: a paragraph for each row that was audited.
pub fn lines(systems: &[System], screen: Screen) -> Vec<String> {
    let mut lines = Vec::new();
    for system in systems {
        for row in &system.rows {
            let Some(audit) = row.audit() else { continue };
            let unexpected = if row.has_unexpected_audit() { ", unexpected" } else { "" };
            let name = format!("{} {}", system.name, row.settings_in_words());
            let paragraph = format!("{name}: {}{unexpected}", cell(audit));
            lines.extend(wrap(&text::plain(&paragraph), screen.columns));
        }
    }
    lines
}
