//! Logs, leader changes, exits and kept data: fragments of the page and lines for the terminal.

use splitbrain_analysis::{LeaderSpan, Role, RowKind, RunData, ServerFailure, Status, fold};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::Time;
use splitbrain_store::exits::Cause;
use splitbrain_store::node_data::KeptData;
use splitbrain_store::node_logs::LogFile;
use splitbrain_support::screen::Detail;
use splitbrain_support::text::{self, escape};

/// Rows of the tables of leaders and exits, and names of omitted files.
const ROWS: usize = 30;

/// The merged logs around the counterexample of a finding; empty if there are none.
pub fn excerpt(data: &RunData, finding: &Finding) -> String {
    let excerpts = &data.diagnosis.excerpts;
    let Some(excerpt) = excerpts.iter().find(|excerpt| excerpt.check == finding.check) else {
        return String::new();
    };
    let rows = excerpt.rows.iter().map(|it| {
        let (class, from) = match it.kind {
            RowKind::Log(None) => ("", it.source.clone()),
            RowKind::Log(Some(_)) => ("severe", it.source.clone()),
            RowKind::Operation => ("operation", format!("{} client", it.source)),
            RowKind::Event => ("event", it.source.clone()),
        };
        let class = if it.is_anchor { format!("{class} anchor") } else { class.into() };
        folded_row(&class, &[&time(it.time), &from], it.folded.as_deref(), &it.text)
    });
    let omitted = match excerpt.omitted {
        0 => String::new(),
        lines => format!(" Omitted: {} further from it.", text::count(lines, "line", "lines")),
    };
    format!(
        "<details class=\"logs\"><summary>Logs of all nodes, {} to {}</summary>{}\
         <p class=\"note\">A line has the time at which it reached its log file. Highlighted rows \
         are the counterexample, faults and leader changes.{omitted} The full logs are in \
         <a href=\"{}\">nodes/</a>.</p></details>",
        excerpt.window.start(),
        excerpt.window.end(),
        table(&["time", "from", "line"], rows),
        data.shared_link("nodes/"),
    )
}

/// Stacks, exits, severe log lines, leader changes and kept data; empty if there is none of them.
pub fn section(data: &RunData) -> String {
    [stacks(data), exits(data), severe(data), leaders(&data.cluster.claims), kept(data)].concat()
}

/// Each line with its label.
pub(crate) fn terminal_lines(data: &RunData, detail: Detail) -> Vec<(&'static str, String)> {
    let diagnosis = &data.diagnosis;
    // Crashes and unclear exits have a check of their own.
    let is_excused = |cause: &Cause| matches!(cause, Cause::Fault(_) | Cause::Restart);
    let mut excused = diagnosis.exits.iter().filter(|exit| is_excused(&exit.cause));
    let exits = excused.next().map(|first| match excused.count() {
        0 => first.to_string(),
        more => format!("{first}, and {more} more"),
    });
    let kept = diagnosis.kept.as_ref().map(|kept| format!("kept in data/: {}", amount(kept)));
    // The summary shows only the worst counterexample, but a panic line is always quoted.
    let crash =
        data.violations().skip(1).find(|it| it.role() == Role::Server(ServerFailure::Crash));
    let crash = crash.and_then(|it| it.validity.witness()).map(|it| it.sentence.clone());
    let stacks = Vec::from_iter(diagnosis.stacks.iter().map(stacks_file));
    let stacks = (!stacks.is_empty()).then(|| stacks.join(", "));
    // Healthy servers log errors in every fault, so these are a lead only if nothing else explains the outcome.
    let needs_logs = detail == Detail::Full
        || data.outcome.status == Status::Unknown
        || data.violations().any(|it| it.role() == Role::Server(ServerFailure::NoRecovery));
    // An error that is new after the last heal may say why replication has stopped.
    let has_diverged = data.outcome.status == Status::Fail && data.replicas_differ();
    let last_heal =
        data.cluster.windows.last().filter(|_| has_diverged).map(|it| it.heal_commanded);
    let new_error = || diagnosis.severe.newest_since(last_heal?);
    let lines = [
        ("crash", crash),
        ("exits", exits),
        ("logs", diagnosis.severe.in_short().filter(|_| needs_logs).or_else(new_error)),
        ("stacks", stacks),
        ("data", kept.filter(|_| detail == Detail::Full)),
    ];
    lines.into_iter().filter_map(|(label, line)| Some((label, line?))).collect()
}

fn stacks_file(log: &LogFile) -> String {
    format!("nodes/{}", log.stacks_path().display())
}

fn stacks(data: &RunData) -> String {
    let links = Vec::from_iter(data.diagnosis.stacks.iter().map(|log| {
        let address = data.shared_link(&text::url_path(stacks_file(log).as_bytes()));
        format!("<a href=\"{address}\">{}</a>", escape(&log.label()))
    }));
    if links.is_empty() {
        return String::new();
    }
    let note = "The state of each thread after the last probe, and a stack dump for Go and Java.";
    part("Threads and stacks", format!("<p>{}</p>", links.join(", ")), note)
}

fn exits(data: &RunData) -> String {
    let exits = &data.diagnosis.exits;
    let rows = exits.iter().take(ROWS).map(|exit| {
        let class = if exit.cause == Cause::Crash { "severe" } else { "" };
        row(class, &[&time(exit.time)], &exit.to_string())
    });
    part("Server exits", table(&["time", "event"], rows), &more(exits.len()))
}

fn severe(data: &RunData) -> String {
    let severe = &data.diagnosis.severe;
    let rows = severe.groups.iter().map(|group| {
        let nodes: Vec<&str> = group.nodes.iter().map(|node| node.as_str()).collect();
        let (count, first) = (text::thousands(group.count as u64), group.first.map(time));
        let cells =
            [&count, group.severity.as_str(), &nodes.join(" "), first.as_deref().unwrap_or("-")];
        folded_row("", &cells, fold(&group.example).as_deref(), &group.example)
    });
    let listed: usize = severe.groups.iter().map(|group| group.count).sum();
    let unlisted = match severe.total - listed {
        0 => String::new(),
        lines => format!(" Not listed: {}.", text::count(lines, "line", "lines")),
    };
    let note = format!(
        "{} at level error or above, grouped by message, without those of the teardown. Only the \
         target's errors: patterns fail a run.{unlisted}",
        text::count(severe.total, "line", "lines")
    );
    part("Severe log lines", table(&["count", "level", "nodes", "first", "line"], rows), &note)
}

fn leaders(spans: &[LeaderSpan]) -> String {
    let rows = spans.iter().take(ROWS).map(|span| {
        let rivals = spans.iter().filter(|other| other.node != span.node).filter_map(|other| {
            let (from, to) = (span.from.max(other.from), span.to.min(other.to));
            (from <= to).then(|| format!("{} also claimed to lead from {from} to {to}", other.node))
        });
        let rivals = rivals.take(3).collect::<Vec<_>>().join(", ");
        let class = if rivals.is_empty() { "" } else { "severe" };
        row(class, &[span.node.as_str(), &span.from.to_string(), &span.to.to_string()], &rivals)
    });
    let note = format!(
        "Sampled, so a short term can be missed. An overlap is a split brain if both leaders \
         acknowledged writes. {}",
        more(spans.len())
    );
    part("Leaders", table(&["node", "from", "to", "overlap"], rows), &note)
}

fn kept(data: &RunData) -> String {
    let Some(kept) = &data.diagnosis.kept else { return String::new() };
    let omitted = match kept.omitted.is_empty() {
        true => String::new(),
        false => {
            let names = kept.omitted[..kept.omitted.len().min(ROWS)].join(", ");
            format!("Omitted: {names}. {}", more(kept.omitted.len()))
        }
    };
    let body = format!(
        "<p>The nodes' data at the end of the run, or in its failed crash state, is in <a href=\"{}\">data/</a>: {}.</p>",
        data.shared_link("data/"),
        amount(kept)
    );
    part("Data directories", body, &omitted)
}

/// `12 files, 1.2 MiB (limit 100 MiB)`.
fn amount(kept: &KeptData) -> String {
    let size = match kept.bytes {
        bytes @ ..0x10_0000 => format!("{} KiB", bytes.div_ceil(1 << 10)),
        bytes => format!("{:.1} MiB", bytes as f64 / f64::from(1 << 20)),
    };
    let omitted = match kept.omitted.len() {
        0 => String::new(),
        files => format!(", {} omitted", text::count(files, "file", "files")),
    };
    let files = text::count(kept.files, "file", "files");
    format!("{files}, {size} (limit {} MiB{omitted})", kept.limit >> 20)
}

fn more(rows: usize) -> String {
    match rows.saturating_sub(ROWS) {
        0 => String::new(),
        more => format!("{} more are not listed.", text::thousands(more as u64)),
    }
}

fn time(time: Time) -> String {
    if time == Time(0) { "startup".into() } else { time.to_string() }
}

/// `body` is HTML; without it there is no part.
fn part(title: &str, body: String, note: &str) -> String {
    match (body.is_empty(), note.trim()) {
        (true, _) => body,
        (false, "") => format!("<h3>{title}</h3>{body}"),
        (false, note) => format!("<h3>{title}</h3>{body}<p class=\"note\">{}</p>", escape(note)),
    }
}

/// Empty without rows.
pub(crate) fn table(heads: &[&str], rows: impl Iterator<Item = String>) -> String {
    let rows: String = rows.collect();
    if rows.is_empty() {
        return rows;
    }
    let heads = heads.join("</th><th>");
    format!(
        "<div class=\"log-scroll\" tabindex=\"0\"><table class=\"log\"><thead><tr><th>{heads}</th>\
         </tr></thead><tbody>\n{rows}</tbody></table></div>"
    )
}

/// Short cells, then one that wraps.
pub(crate) fn row(class: &str, cells: &[&str], last: &str) -> String {
    folded_row(class, cells, None, last)
}

/// The same with a short form of the last cell, which unfolds on a click.
fn folded_row(class: &str, cells: &[&str], short: Option<&str>, last: &str) -> String {
    let cells = cells.iter().map(|cell| escape(cell)).collect::<Vec<_>>().join("</td><td>");
    let last = escape(&text::plain(last));
    let last = match short {
        Some(short) => format!("<details><summary>{}</summary>{last}</details>", escape(short)),
        None => last,
    };
    format!("<tr class=\"{class}\"><td>{cells}</td><td class=\"text\">{last}</td></tr>\n")
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn a_run_without_any_of_it_shows_nothing() {
        let data = synthetic::stale_reads();
        assert_eq!(section(&data) + &excerpt(&data, &data.findings[0]), "");
        assert_eq!(terminal_lines(&data, Detail::Full), []);
    }

    #[test]
    fn two_leaders_are_named_and_file_names_are_escaped() {
        let mut data = synthetic::stale_reads();
        let span = |node: &str, from: u64, to: u64| LeaderSpan {
            node: node.into(),
            from: Time(from * 1_000_000_000),
            to: Time(to * 1_000_000_000),
        };
        data.cluster.claims = vec![span("n1", 1, 5), span("n2", 3, 8), span("n3", 9, 10)];
        let omitted = vec!["n1/<script>".to_string()];
        data.diagnosis.kept =
            Some(KeptData { files: 2, bytes: 3 << 19, limit: 100 << 20, omitted });
        let html = section(&data);
        assert!(html.contains("n2 also claimed to lead from 3.000 s to 5.000 s"), "{html}");
        assert!(!html.contains("n3 also") && !html.contains("<script>"), "{html}");
        let line = "kept in data/: 2 files, 1.5 MiB (limit 100 MiB, 1 file omitted)";
        assert_eq!(terminal_lines(&data, Detail::Full), [("data", line.to_string())]);
    }
}
