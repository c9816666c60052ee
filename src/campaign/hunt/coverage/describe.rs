//! The coverage in words: its table, its notes, and what a headline says was not tested.

use std::collections::BTreeSet;
use std::time::Duration;

use splitbrain_faults::At;
use splitbrain_spec::built_in::AUDIT_PREFIX;
use splitbrain_spec::{Note, NoteKind};
use splitbrain_support::screen::wrap_beside;
use splitbrain_support::{bytes, text};

use super::{CRASH_STATES, Coverage};
use crate::hunt::reach::missed;

/// The width of the labels.
const LABEL: usize = 14;
/// Reasons for unknown runs that are shown.
const REASONS: usize = 3;
/// Crash points without a crash that are named.
const POINTS: usize = 3;
/// Untested faults or effects that a headline names. The table has all.
const GAPS: usize = 3;
const UNPADDED: &str = "a run with large text values could write nothing, so the hunt continued with integers. \
    They are too small to test torn writes and long transfers of snapshots";

impl Coverage {
    /// The faults and the schedules of the audit that could be drawn, but were not tested.
    fn not_covered(&self) -> Vec<String> {
        let mut names = missed(&self.faults);
        names.extend(missed(&self.audit_episodes).iter().map(|it| format!("{AUDIT_PREFIX}{it}")));
        // File operations are seen only on the simulated disk, which a power cut brings.
        let may_have_points =
            !self.crash_points.is_empty() || self.faults.get("power-cut") == Some(&0);
        let may_crash = ["kill", "power-cut"].iter().any(|it| self.faults.contains_key(*it));
        if may_have_points && may_crash && self.crashed_at.is_empty() {
            names.push("crash points".into());
        }
        let may_search =
            self.faults.contains_key("power-cut") && !self.skipped.contains_key(CRASH_STATES);
        if may_search && self.crash_states.0 == 0 {
            names.push(CRASH_STATES.into());
        }
        names
    }

    /// The effects and the states that no verified episode had.
    fn not_reached(&self) -> Vec<String> {
        let states = self.reach.missed_states().into_iter().map(|it| format!("faults while {it}"));
        self.reach.missed_effects().into_iter().chain(states).collect()
    }

    /// Those of the runs, and the reasons why the search tested less than was planned.
    pub fn notes(&self) -> Vec<Note> {
        let mut all = self.notes.notes();
        let stress = self.reach.ineffective_stress().into_iter();
        all.extend(stress.map(|name| {
            Note::warning(format!("the stress setting `{name}` had no visible effect"))
        }));
        if self.unverified > 0 {
            let faults = text::count(self.unverified, "fault", "faults");
            all.push(NoteKind::UnverifiedFault.with(format!(
                "the effect of {faults} could not be verified. Only verified faults count as tried"
            )));
        }
        if self.is_unpadded {
            all.push(NoteKind::Untested.about("padding", UNPADDED));
        }
        // Older records have only this count.
        if self.lowered_rate_runs > 0 && all.iter().all(|it| it.kind != NoteKind::LoweredRate) {
            let runs = text::count(self.lowered_rate_runs, "run", "runs");
            all.push(NoteKind::LoweredRate.with(format!(
                "the store fell behind, so the rate was lowered in {runs}, which makes races rarer"
            )));
        }
        all
    }

    /// Adds to the headline of a pass what was not tested, and how long that would take.
    pub fn qualify(&self, headline: &str) -> String {
        let time = match self.opening_left_ms.div_ceil(1000) {
            0 => String::new(),
            seconds @ ..=90 => format!(" (about {} s more)", seconds.next_multiple_of(10)),
            seconds => format!(" (about {} min more)", seconds.div_ceil(60)),
        };
        let sentence = |label: &str, names: Vec<String>| match names.len() {
            0 => String::new(),
            1..=GAPS => format!(". {label}: {}", names.join(", ")),
            all => format!(". {label}: {} and {} more", names[..GAPS].join(", "), all - GAPS),
        };
        let untried = sentence(&format!("Not tried{time}"), self.not_covered());
        format!("{headline}{untried}{}", sentence("Not reached", self.not_reached()))
    }

    /// A table for the terminal. It is empty if nothing was recorded.
    pub fn table(&self, columns: usize) -> String {
        let rows = self.rows().into_iter().filter(|(_, value)| !value.is_empty());
        let lines = rows.flat_map(|(label, value)| {
            wrap_beside(&text::left(label, LABEL), LABEL + 2, &text::plain(&value), columns)
        });
        lines.map(|line| line + "\n").collect()
    }

    fn crash_point_row(&self) -> String {
        // Older records do not have the sides of the calls.
        let (crashed, seen) = match self.crashed_at_sides.len() {
            0 => (self.crashed_at.len(), self.crash_points.len()),
            sides => (sides, 2 * self.crash_points.len()),
        };
        let mut row = format!("crashed at {crashed} of the {seen} that were seen");
        if let (tested @ 1.., built) = self.crash_states {
            row += &format!(
                ", and tested {tested} of {}",
                text::count(built, "crash state", "crash states")
            );
        }
        let sides = |point| [At::Before, At::After].map(|at| format!("{at} {point}"));
        let left = self.crash_points.iter().flat_map(sides);
        let left = Vec::from_iter(left.filter(|side| !self.crashed_at_sides.contains(side)));
        // Without any side there was no crash, or the record has none.
        if self.crashed_at_sides.is_empty() || left.is_empty() {
            return row;
        }
        let more = left.len().checked_sub(POINTS).filter(|more| *more > 0);
        let more = more.map(|more| format!(" and {more} more")).unwrap_or_default();
        format!("{row}. No crash {}{more}", joined(left.iter().take(POINTS)))
    }

    /// Labels and values. A value may be empty.
    pub(in crate::hunt) fn rows(&self) -> Vec<(&'static str, String)> {
        let count = |number: usize| text::thousands(number as u64);
        let hit = Vec::from_iter(self.faults.iter().filter(|(_, it)| **it > 0));
        let mut rows = Vec::new();
        if self.operations > 0 {
            let operations = text::count(self.operations, "operation", "operations");
            rows.push(("checked", format!("{operations} for {}", joined(self.checks.iter()))));
        } else {
            rows.push(("checked", joined(self.checks.iter())));
        }
        rows.push((
            "faults",
            joined(hit.iter().map(|(name, it)| format!("{name} {}", count(**it)))),
        ));
        if !hit.is_empty() {
            let (during, after) = (count(self.overlapping), count(self.during_recovery));
            let timing =
                format!("{during} began during another fault, {after} within 1 s of a heal");
            rows.push(("timing", timing));
            rows.push(("states", self.reach.state_row()));
        }
        if !self.crash_points.is_empty() {
            rows.push(("crash points", self.crash_point_row()));
        }
        let drawn = self.settings.iter().filter(|it| it.1.len() > 1 || self.stress.contains(it.0));
        let drawn = drawn.map(|(name, values)| {
            format!("{name}={}", values.iter().cloned().collect::<Vec<_>>().join("|"))
        });
        rows.push(("settings", joined(drawn)));
        let load = [
            range(&self.rates).map(|rates| format!("{rates} operations/s")),
            range(&self.keys).map(|keys| format!("keys: {keys}")),
            self.value_sizes.last().map(|size| format!("values up to {}", bytes::format(*size))),
            self.preloaded_keys.last().map(|keys| format!("up to {} preloaded keys", count(*keys))),
        ];
        rows.push(("load", joined(load.into_iter().flatten())));
        if let Some(percent) =
            (100 * self.episodes_ms).checked_div(self.cluster_ms).filter(|_| !hit.is_empty())
        {
            let total = text::duration(Duration::from_millis(self.cluster_ms));
            rows.push((
                "cluster time",
                format!("{total}, {percent} % of it in faults and recovery"),
            ));
        }
        rows.push(("not covered", self.not_covered().join(", ")));
        rows.push(("not reached", self.not_reached().join(", ")));
        rows.extend(self.skipped.iter().map(|(name, why)| ("skipped", format!("{name}: {why}"))));
        let mut unknown: Vec<_> = self.unknown.values().collect();
        unknown.sort_by_key(|(_, runs)| std::cmp::Reverse(*runs));
        rows.extend(unknown.into_iter().take(REASONS).map(|(reason, runs)| {
            (
                "unknown",
                format!("{}: {}", text::count(*runs, "run", "runs"), text::fit(reason, 200)),
            )
        }));
        rows
    }
}

fn joined(items: impl Iterator<Item = impl ToString>) -> String {
    items.map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

/// `3`, or `3 to 8`.
fn range<T: Ord + ToString>(values: &BTreeSet<T>) -> Option<String> {
    let (least, most) = (values.first()?.to_string(), values.last()?.to_string());
    Some(if least == most { least } else { format!("{least} to {most}") })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use splitbrain_checkers::history::Time;

    use super::*;
    use crate::hunt::schedules::effects::Effect;
    use crate::hunt::schedules::goal;
    use crate::hunt::schedules::goal::{Goal, Pattern, Source, State};

    #[test]
    fn a_crash_on_one_side_of_a_call_leaves_the_other() {
        let set = |text: &str| BTreeSet::from([text.to_string()]);
        let coverage = Coverage {
            crash_points: set("rename state"),
            crashed_at: set("rename state"),
            crashed_at_sides: set("after rename state"),
            ..Coverage::default()
        };
        let expected = "crashed at 1 of the 2 that were seen. No crash before rename state";
        assert_eq!(coverage.crash_point_row(), expected);
    }

    #[test]
    fn the_headline_names_what_no_part_has_tried() {
        let part = |tried: usize, seconds| {
            let mut part =
                Coverage { faults: [("pause".into(), tried)].into(), ..Coverage::default() };
            part.audit_episodes.insert("clock-jump".into(), tried);
            part.set_time_left(Duration::from_secs(seconds));
            part
        };
        let mut all = part(0, 100);
        assert_eq!(all.qualify("ok"), "ok. Not tried (about 2 min more): pause, audit/clock-jump");
        all.merge(&part(1, 0));
        assert_eq!(all.qualify("ok"), "ok");
        all.faults.extend(["a", "b", "c", "d", "e"].map(|it| (it.to_string(), 0)));
        assert!(all.qualify("ok").ends_with(": a, b, c and 2 more"));
        assert!(all.table(80).contains("a, b, c, d, e"));
    }

    #[test]
    fn a_pass_names_the_effects_states_and_settings_that_no_part_has_reached() {
        let pattern = Pattern::In(State::Electing, Effect::SyncError);
        let goal = Goal { pattern, role: goal::Role::Follower, source: Source::Drawn };
        let part = |has_effects, has_state| {
            let mut part = Coverage { lowered_rate_runs: 1, ..Coverage::default() };
            part.add_goal(&goal, has_effects, has_state);
            part.reach.add_stress("snapshots", has_state);
            part
        };
        let mut all = part(false, false);
        assert_eq!(all.qualify("ok"), "ok. Not reached: fsync error, faults while electing");
        all.merge(&part(true, false));
        assert_eq!(all.qualify("ok"), "ok. Not reached: faults while electing");
        assert!(all.notes()[0].message.contains("`snapshots` had no visible effect"));
        all.merge(&part(true, true));
        assert_eq!(all.qualify("ok"), "ok");
        assert_eq!(all.reach.state_row(), "effects on roles: electing 1 of 1");
        assert!(matches!(&all.notes()[..], [rate] if rate.message.contains("lowered in 3 runs")));
    }

    #[test]
    fn crash_points_are_untried_only_where_a_crash_can_be_drawn() {
        for (fault, count, has_points, is_named) in [
            ("power-cut", 0, false, true),
            ("power-cut", 1, false, false),
            ("kill", 1, true, true),
            ("disk", 1, true, false),
        ] {
            let coverage = Coverage {
                faults: [(fault.into(), count)].into(),
                crash_points: BTreeSet::from_iter(has_points.then(|| "rename state".into())),
                ..Coverage::default()
            };
            assert_eq!(coverage.qualify("").contains("crash points"), is_named, "{fault} {count}");
        }
    }

    #[test]
    fn crash_states_are_untried_until_one_is_tested() {
        let mut coverage =
            Coverage { faults: [("power-cut".into(), 1)].into(), ..Coverage::default() };
        assert_eq!(coverage.not_covered(), [CRASH_STATES]);
        let skipped = [(CRASH_STATES.into(), "a reason".into())].into();
        assert!(Coverage { skipped, ..coverage.clone() }.not_covered().is_empty());
        coverage.add_states((1, 5));
        assert!(coverage.not_covered().is_empty());
    }

    #[test]
    fn the_table_names_what_was_not_exercised() {
        let during = |name: &str, from: u64, to: u64| {
            (name.to_string(), Time(from * 100_000_000)..Time(to * 100_000_000))
        };
        let skipped = BTreeMap::from([("clock".to_string(), "no seccomp".to_string())]);
        let drawable = ["kill", "link", "pause"].map(String::from).into_iter();
        let mut part = Coverage::new(drawable, ["snapshots".into()].into(), skipped);
        part.settings.extend(["n", "snapshots"].map(|name| (name.into(), ["3".into()].into())));
        part.add_faults(&[during("link", 0, 50), during("kill", 10, 20), during("kill", 55, 60)]);
        part.add_unknown("n1 was late by 3 s");
        part.add_unknown("n2 was late by 4 s");
        let mut all = Coverage::default();
        all.merge(&part);
        assert_eq!(all, part);
        all.merge(&part);
        assert_eq!(
            all.table(80),
            "faults        kill 4, link 2\n\
             timing        2 began during another fault, 2 within 1 s of a heal\n\
             settings      snapshots=3\n\
             not covered   pause\n\
             skipped       clock: no seccomp\n\
             unknown       4 runs: n1 was late by 3 s\n"
        );
        assert_eq!(Coverage::default().table(80), "");
    }
}
