//! `splitbrain list workloads`: one line for each built-in workload, from `workloads.yaml`.

use crate::document::source::Source;
use crate::document::{self, Entry, Kind, Node};
use crate::support::screen::{wrap, wrap_beside};

/// Each heading with the names and summaries under it.
fn index() -> Node {
    let source = Source::new("workloads.yaml", include_str!("workloads.yaml"));
    document::parse(&source).expect("the index is YAML")
}

fn entries(node: &Node) -> &[Entry] {
    if let Kind::Map(entries) = &node.kind { entries } else { &[] }
}

pub(super) fn lines(columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for group in entries(&index()) {
        lines.extend(wrap(&format!("{}:", group.key), columns));
        let workloads = entries(&group.value);
        let width = workloads.iter().map(|workload| workload.key.len() + 2).max().unwrap_or(0);
        for Entry { key, value, .. } in workloads {
            let (name, summary) = (format!("{key:width$}"), value.as_text().unwrap_or_default());
            lines.extend(wrap_beside(&name, width.min(columns / 2), summary, columns));
        }
        lines.push(String::new());
    }
    lines.extend(wrap("`splitbrain show NAME` prints a workload with its description.", columns));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::WORKLOADS;

    #[test]
    fn every_workload_has_one_line() {
        let index = index();
        let groups = entries(&index);
        let indexed = groups.iter().flat_map(|group| entries(&group.value));
        let mut indexed: Vec<&str> = indexed.map(|workload| workload.key.as_str()).collect();
        let mut listed: Vec<&str> = WORKLOADS.iter().map(|(name, _)| *name).collect();
        indexed.sort_unstable();
        listed.sort_unstable();
        assert_eq!(indexed, listed, "update src/cli/commands/list/workloads.yaml");
        assert_eq!(entries(&groups[0].value).len(), 12, "the first group is a short selection");
        let lines = lines(80);
        assert_eq!(lines.len(), listed.len() + 2 * groups.len() + 1, "{}", lines.join("\n"));
    }
}
