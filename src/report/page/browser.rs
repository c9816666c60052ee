//! The data of the history browser: the operations and violations of each violated key. `js/data.js`
//! reads it. Times are in nanoseconds, and operations refer to each other by their index.

mod groups;
mod select;

use askama::Template;
use groups::{Group, Writers};
use select::{Key, select};
use serde::Serialize;
use splitbrain_analysis::explain::violations::ViolationKind;
use splitbrain_checkers::clock::Clock;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_support::text;

use super::cards;
use crate::page::recording::Recording;

/// The size of the operations and violations of all keys together, in bytes of JSON.
const BUDGET: usize = 2_400_000;
/// The most keys on a page, which leaves room for about 50 operations of each.
const KEYS: usize = 800;

#[derive(Serialize, Template)]
#[template(path = "page/browser.html")]
pub(super) struct Browser<'a> {
    /// Whether the times are only the positions of events.
    untimed: bool,
    end: Time,
    decimals: u32,
    faults: Vec<Span>,
    leaders: Vec<Span>,
    /// The singular and plural of each kind of violation.
    kinds: Vec<(ViolationKind, (&'static str, &'static str))>,
    /// The worst first.
    keys: Vec<Key<'a>>,
    /// The violation that is shown at first.
    main: Option<(ViolationKind, u64)>,
    /// What the page has no room for.
    #[serde(skip)]
    omitted: String,
}

#[derive(Serialize)]
struct Span {
    name: String,
    from: Time,
    to: Time,
}

impl<'a> Browser<'a> {
    pub fn of(recording: &Recording<'a>) -> serde_json::Result<Browser<'a>> {
        Browser::within(recording, BUDGET)
    }

    pub(super) fn within(
        recording: &Recording<'a>,
        budget: usize,
    ) -> serde_json::Result<Browser<'a>> {
        let Recording { history, windows, .. } = *recording;
        let mut groups = groups::of(recording);
        let all = Totals::of(&groups);
        groups.truncate(KEYS);
        let writers = Writers::of(history, &groups);
        // Small keys go first, and leave what they do not need to the others.
        let mut order: Vec<usize> = (0..groups.len()).collect();
        order.sort_by_key(|at| groups[*at].operations.len());
        let (mut keys, mut left) = (Vec::new(), budget);
        for (done, at) in order.into_iter().enumerate() {
            let (key, size) =
                select(recording, &groups[at], &writers, left / (groups.len() - done))?;
            left = left.saturating_sub(size);
            keys.push((at, key));
        }
        keys.sort_by_key(|(at, _)| *at);
        let keys: Vec<Key<'a>> = keys.into_iter().map(|(_, key)| key).collect();

        let fault = |at: usize| Span {
            name: text::plain(&format!("{}: {}", at + 1, recording.fault_name(at))),
            from: windows[at].began,
            to: windows[at].healed.unwrap_or(history.end),
        };
        let leaders = recording.run.into_iter().flat_map(|run| &run.cluster.claims);
        let leader = |node: &Name, from, to| Span { name: node.to_string(), from, to };
        let main = recording.main_violation();
        Ok(Browser {
            untimed: recording.clock == Clock::Events,
            end: history.end,
            decimals: recording.decimals(),
            faults: (0..windows.len()).map(fault).collect(),
            leaders: leaders.map(|it| leader(&it.node, it.from, it.to)).collect(),
            kinds: cards::kinds(recording)
                .into_iter()
                .map(|it| (it, cards::nouns(recording, it)))
                .collect(),
            main: main.and_then(|it| Some((it.kind, history.operations[it.operation()?].index))),
            omitted: all.omitted(&keys),
            keys,
        })
    }
}

/// Of all violated keys.
struct Totals {
    keys: usize,
    violations: usize,
    operations: usize,
}

impl Totals {
    fn of(groups: &[Group<'_>]) -> Totals {
        Totals {
            keys: groups.len(),
            violations: groups.iter().map(|group| group.violations.len()).sum(),
            operations: groups.iter().map(|group| group.operations.len()).sum(),
        }
    }

    /// Empty if the page has everything.
    fn omitted(&self, shown: &[Key<'_>]) -> String {
        let sum = |count: fn(&Key<'_>) -> usize| shown.iter().map(count).sum::<usize>();
        let parts = [
            (shown.len(), self.keys, "violated keys"),
            (sum(|key| key.violations.len()), self.violations, "violations"),
            (sum(|key| key.operations.len()), self.operations, "operations on these keys"),
        ];
        let number = |count: usize| text::thousands(count as u64);
        let parts = parts.into_iter().filter(|(shown, all, _)| shown < all);
        let parts: Vec<String> = parts
            .map(|(shown, all, noun)| format!("{} of {} {noun}", number(shown), number(all)))
            .collect();
        match parts.is_empty() {
            true => String::new(),
            false => format!(
                "To limit its size, the history browser has {}: an even sample of the violations, with the \
                 operations around each. The counts and the timeline cover all of them.",
                text::list(&parts)
            ),
        }
    }
}
