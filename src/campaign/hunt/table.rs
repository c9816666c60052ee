//! The findings of `--keep-going` as one table, and the bugs that they may hide.

use super::coverage::Coverage;
use super::identity::Identity;
use super::record::Shown;
use crate::analysis::story::SymptomKind;
use crate::support::text;

pub const HEADINGS: [&str; 5] = ["#", "symptom", "faults", "seen in", "replay fails"];
/// The most lines of a cell on a terminal.
const LINES: usize = 4;

/// The cells under [`HEADINGS`].
pub fn row(position: usize, shown: &Shown) -> [String; 5] {
    let (symptom, faults) = match &shown.identity {
        Some(it) => (it.symptom.name.clone(), faults(it)),
        None => (shown.witness.clone(), shown.faults.to_string()),
    };
    let rate = match shown.rate.runs {
        0 | 1 => "not measured".into(),
        runs => format!("{} of {runs}", shown.rate.failed),
    };
    let seen = text::count(shown.duplicates.len() + 1, "run", "runs");
    [(position + 1).to_string(), symptom, faults, seen, rate]
}

fn faults(identity: &Identity) -> String {
    match identity.trigger.faults.join("; ") {
        faults if faults.is_empty() => "none".into(),
        faults if identity.is_isolated => faults,
        faults => format!("probably {faults}"),
    }
}

/// A row on a terminal. The symptom and the faults share the spare columns.
pub fn lines(cells: &[impl AsRef<str>; 5], columns: usize) -> Vec<String> {
    let wide = (columns.saturating_sub(30) / 2).clamp(12, 50);
    let widths = [2, wide, wide, 8, 12];
    let wrap = |at: usize| text::wrap_within(&text::plain(cells[at].as_ref()), widths[at], LINES);
    let cells: [Vec<String>; 5] = std::array::from_fn(wrap);
    let line = |number: usize| {
        let part =
            |at: usize| text::left(cells[at].get(number).map_or("", String::as_str), widths[at]);
        Vec::from_iter((0..cells.len()).map(part)).join("  ")
    };
    (0..cells.iter().map(Vec::len).max().unwrap_or(0)).map(line).collect()
}

/// What the search could not see behind these findings, in sentences.
pub fn blind_spots(findings: &[&Shown], coverage: &Coverage) -> String {
    let mut text = "A bug with the symptom and similar faults of a finding counts as that finding."
        .to_string();
    let mut add = |is_wanted: fn(&Identity) -> bool, before: &str, after: &str| {
        let wanted =
            (1..).zip(findings).filter(|(_, it)| it.identity.as_ref().is_some_and(is_wanted));
        let numbers = Vec::from_iter(wanted.map(|(number, _)| format!("#{number}")));
        if !numbers.is_empty() {
            text += &format!(" {before} {}, {after}.", text::list(&numbers));
        }
    };
    add(
        |it| it.trigger.faults.is_empty(),
        "No fault is needed for",
        "so the same symptom under any fault is hidden",
    );
    add(
        |it| {
            matches!(
                it.symptom.kind,
                SymptomKind::Crash | SymptomKind::NoRecovery | SymptomKind::Divergence
            )
        },
        "Runs end at",
        "so later failures under the same faults are hidden",
    );
    add(
        |it| it.symptom.kind == SymptomKind::LoggedError,
        "Only a run's first error line counts, as in",
        "so later ones are hidden",
    );
    let effects = coverage.failing_effects();
    if !effects.is_empty() {
        text += &format!(" Most episodes with {} had a finding.", text::list(&effects));
    }
    text + " Hunt again after each fix."
}

#[cfg(test)]
mod tests {
    use super::super::identity::tests::shown;
    use super::*;

    #[test]
    fn a_row_fits_the_terminal_and_marks_unconfirmed_faults() {
        let mut shown = shown(1, SymptomKind::LostWrite, "kill: primary; pause: primary");
        let lines = lines(&row(0, &shown), 80);
        assert!(lines.len() > 1 && lines.iter().all(|it| text::columns(it) <= 80), "{lines:?}");
        assert!(lines[0].contains("probably kill") && lines[0].contains("not measured"));
        shown.identity.iter_mut().for_each(|it| it.narrow(it.trigger.clone()));
        assert!(row(0, &shown)[2].starts_with("kill"));
    }

    #[test]
    fn the_findings_that_hide_most_are_named() {
        let (crash, stale) =
            (shown(1, SymptomKind::Crash, "kill: all"), shown(2, SymptomKind::StaleRead, ""));
        let text = blind_spots(&[&crash, &stale], &Coverage::default());
        assert!(text.contains("Runs end at #1,") && text.contains("needed for #2,"), "{text}");
        assert!(!text.contains("error line"), "{text}");
    }
}
