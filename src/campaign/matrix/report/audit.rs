//! An audit in one line.

use splitbrain_report::sections::labels::State;
use splitbrain_support::screen::{Screen, wrap};
use splitbrain_support::text;

use crate::matrix::{Audited, System};

/// Whether the audit found a violation, and if not, whether it is complete.
pub fn state(audit: &Audited) -> State {
    match (audit.has_violation(), audit.is_complete()) {
        (true, _) => State::Refuted,
        (false, true) => State::Valid,
        (false, false) => State::Unknown,
    }
}

/// `✓ CP under network faults; no violations in 14 schedules`.
pub fn headline(audit: &Audited) -> String {
    let incomplete = if audit.is_complete() { "" } else { "; incomplete" };
    format!("{} {}{incomplete}", state(audit).mark(), audit.scorecard.outcome.headline)
}

/// The headline with the version and the effort.
pub fn cell(audit: &Audited) -> String {
    let card = &audit.scorecard;
    let version = card.subject.version.iter().map(|version| format!("version {version}"));
    let effort = card.effort.counts();
    format!("{} ({})", headline(audit), version.chain(effort).collect::<Vec<_>>().join(", "))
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
