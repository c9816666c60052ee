//! Log lines of level error and above, grouped by message.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_store::node_logs::{Line, LogFile, Severity, pattern, printable, write_pattern};
use splitbrain_support::text;

/// Distinct messages that are counted per severity. Further ones count only in the total.
const MESSAGES: usize = 1_000;
/// Groups that are kept.
const GROUPS: usize = 20;
/// Columns of the line that a summary quotes.
const QUOTED: usize = 140;

/// `severe_log_lines` in `summary.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SevereLines {
    pub total: usize,
    /// The most severe first, then the most frequent.
    pub groups: Vec<Group>,
}

/// Lines that differ only in words with digits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    pub severity: Severity,
    pub count: usize,
    pub nodes: BTreeSet<Name>,
    /// Of the example; `None` if the run has no timestamps.
    pub first: Option<Time>,
    /// The earliest line.
    pub example: String,
}

impl Group {
    fn quote(&self) -> String {
        text::log_line(super::fold(&self.example).as_ref().unwrap_or(&self.example), QUOTED)
    }
}

impl SevereLines {
    pub fn is_empty(&self) -> bool {
        self.total == 0
    }

    /// Adds the lines of another run.
    pub fn merge(&mut self, other: &SevereLines) {
        self.total += other.total;
        for group in &other.groups {
            let is_same = |own: &&mut Group| pattern(&own.example) == pattern(&group.example);
            match self.groups.iter_mut().find(is_same) {
                Some(own) => {
                    own.count += group.count;
                    own.nodes.extend(group.nodes.iter().cloned());
                }
                None => self.groups.push(group.clone()),
            }
        }
        self.rank();
    }

    /// `94 severe log lines, 90 like: CRITICAL no journal`. `None` if there are none.
    pub fn in_short(&self) -> Option<String> {
        let group = self.groups.first()?;
        let (count, example) = (&group.count, group.quote());
        let total = text::count(self.total, "severe log line", "severe log lines");
        Some(match *count {
            _ if self.total == 1 => format!("{total}: {example}"),
            1 => format!("{total}, such as: {example}"),
            count => format!("{total}, {} like: {example}", text::thousands(count as u64)),
        })
    }

    /// `n2 and n3: ERROR no such position`, for the message that was the last to appear. `None` if that was earlier.
    pub fn newest_since(&self, time: Time) -> Option<String> {
        let newest = self.groups.iter().max_by_key(|it| it.first)?;
        let nodes = text::list(&Vec::from_iter(&newest.nodes));
        (newest.first? >= time).then(|| format!("{nodes}: {}", newest.quote()))
    }

    fn rank(&mut self) {
        self.groups.sort_by_key(|group| Reverse((group.severity, group.count)));
        self.groups.truncate(GROUPS);
    }
}

#[derive(Default)]
pub struct Counter {
    total: usize,
    groups: BTreeMap<Severity, BTreeMap<Vec<u8>, Group>>,
    /// The pattern of the current line.
    key: Vec<u8>,
}

impl Counter {
    pub fn add(&mut self, log: &LogFile, line: &Line<'_>, severity: Severity) {
        self.total += 1;
        let (groups, example) =
            (self.groups.entry(severity).or_default(), printable(line.text.trim()));
        write_pattern(&example, &mut self.key);
        let first = line.time;
        let Some(group) = groups.get_mut(&self.key) else {
            if groups.len() < MESSAGES {
                let nodes = BTreeSet::from([log.node.clone()]);
                groups
                    .insert(self.key.clone(), Group { severity, count: 1, nodes, first, example });
            }
            return;
        };
        group.count += 1;
        if !group.nodes.contains(&log.node) {
            group.nodes.insert(log.node.clone());
        }
        if first < group.first {
            (group.first, group.example) = (first, example);
        }
    }

    pub fn finish(self) -> SevereLines {
        let groups = self.groups.into_values().flat_map(BTreeMap::into_values).collect();
        let mut lines = SevereLines { total: self.total, groups };
        lines.rank();
        lines
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_store::node_logs::sample::server_log;

    use super::*;

    #[test]
    fn repeats_are_one_group_and_the_worst_comes_first() {
        let mut counter = Counter::default();
        for (node, time, text) in [
            ("n1", 5, "10:05 ERROR peer n3 lost"),
            ("n1", 6, "10:06 CRITICAL no journal"),
            ("n2", 4, "10:04 ERROR peer n1 lost"),
        ] {
            let line = Line { number: 1, offset: 0, time: Some(Time(time)), text, is_error: false };
            counter.add(&server_log(node), &line, Severity::of(text).unwrap());
        }
        let mut lines = counter.finish();
        let error = &lines.groups[1];
        assert_eq!((error.count, error.nodes.len()), (2, 2));
        assert_eq!(error.example, "10:04 ERROR peer n1 lost");
        assert_eq!(lines.newest_since(Time(6)).unwrap(), "n1: 10:06 CRITICAL no journal");
        assert_eq!(lines.newest_since(Time(7)), None);
        lines.merge(&lines.clone());
        assert_eq!(
            lines.in_short().unwrap(),
            "6 severe log lines, 2 like: 10:06 CRITICAL no journal"
        );
        assert_eq!(SevereLines::default().in_short(), None);
    }
}
