//! Tables, Markdown and page of a made-up matrix.

use std::path::Path;

use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::Guarantee;
use splitbrain_report::demo::Observed;
use splitbrain_spec::Behaviour;

use super::*;
use crate::matrix::sample::{self, row, system, systems};

const FOLDER: &str = "/results";

#[test]
fn the_table_fits_the_terminal_and_says_what_is_behind_it() {
    let wide = table(&systems(), Screen { columns: 120, ..Screen::PLAIN });
    assert!(wide.lines().next().is_some_and(|head| head.ends_with("weakest violated")), "{wide}");
    let table = table(&systems(), Screen::PLAIN);
    assert!(table.lines().all(|line| text::columns(line) <= 80), "{table}");
    let expected = "\
system  settings               textbook  measured         PACELC
etcd    no settings       CP       CP 3x            PC/?
        read=serializable               mixed            mixed/mixed
redis   no settings       CP, AP   ✗ neither        neither/?";
    let lines: Vec<&str> = table.lines().collect();
    for (line, expected) in lines.iter().zip(expected.lines()) {
        let words = |line: &str| line.split_whitespace().map(str::to_string).collect::<Vec<_>>();
        assert_eq!(words(line), words(expected), "{table}");
    }
    for part in [
        "✗ neither",
        "CP 3x",
        "not run here",
        "2 of 5 rows as expected, 1 unexpected, 1 without a verdict, 1 not run here.",
        "Latency trade-off measured for 1 row.",
        "redis no settings: expected CP.",
        "slow no settings: 2 runs without a verdict, most recently: ",
        "mongodb: mongod is missing; install it: see its site.",
    ] {
        assert!(table.replace('\n', " ").contains(part), "{part}\n{table}");
    }
}

#[test]
fn the_page_links_every_report_and_loads_nothing() {
    let page = page(&systems(), Path::new(FOLDER), "2026-07-01 14:03 UTC").unwrap();
    assert!(page.contains("href=\"matrix/register-etcd/1/report.html\""));
    assert!(!page.contains("<script") && !page.contains("src=") && !page.contains("://"));
    assert!(!page.contains("<b>before</b>"), "what a database answered is text");
    assert!(page.contains("href=\"matrix/cost-etcd/1/report.html\""));
    for part in [
        "textbook CP",
        "textbook AP",
        "read=serializable",
        "mongod is missing",
        "tcp_retries2=4",
        "mixed/mixed",
        "a write waits for 1.0 round trips; stale reads: 20 of 30, by 4.0 ms at most",
    ] {
        assert!(page.contains(part), "{part}");
    }
}

#[test]
fn the_pictures_stand_alone() {
    let mut positions = Positions::default();
    positions.update(&systems(), Path::new(FOLDER));
    let pictures = pictures(&positions).unwrap();
    for picture in &pictures {
        assert!(picture.starts_with("<svg xmlns=") && picture.ends_with("</svg>"), "{picture}");
        assert!(!picture.contains("href=") && !picture.contains("<b>"), "{picture}");
        assert!(picture.contains("--page: #") && picture.contains("--cp: #"), "{picture}");
    }
    let [cuts, uncut] = pictures;
    for part in ["textbook CP", "read=serializable", "mixed</tspan> stale reads"] {
        assert!(cuts.contains(part), "{part}\n{cuts}");
    }
    let place = |trips: f64| 178.0 + (1.0 - trips / 2.0) * 900.0;
    let point = format!("<circle cx=\"{}", (place(0.5) / 10.0) as u32);
    for part in ["etcd read=serializable</text>", "EC for writes, EL for reads</tspan>", &point] {
        assert!(uncut.contains(part), "{part}\n{uncut}");
    }
}

/// A Markdown file with a place for the tables of both halves, and this in that of cuts.
fn readme(table: &str) -> String {
    let marks = super::markdown::NoMarks.to_string();
    let marks: Vec<&str> = marks.lines().filter(|line| line.starts_with("<!--")).collect();
    let [begin, end, begin_uncut, end_uncut, ..] = marks[..] else { panic!("{marks:?}") };
    format!("# Title\n{begin}\n{table}{end}\nElse\n{begin_uncut}\n{end_uncut}\nend\n")
}

/// The last cell of a row with a made-up run.
fn origin() -> String {
    let scope = sample::run(Kind::CP).scope;
    format!("{}, {}", scope.machine.splitbrain, &scope.date[..10])
}

/// The rows of the first table and of the second one.
fn rows(text: &str) -> [Vec<&str>; 2] {
    let (cuts, uncut) = text.split_once("\nElse\n").expect(text);
    [cuts, uncut].map(|part| part.lines().filter(|line| line.starts_with('|')).collect())
}

#[test]
fn the_markdown_replaces_what_stood_between_its_marks() {
    let text = into_markdown(&readme("old\n"), &systems()).unwrap();
    let [cuts, uncut] = rows(&text);
    assert_eq!((cuts.len(), uncut.len()), (2 + 4, 2 + 1), "{text}");
    for (rows, bars) in [(&cuts, 12), (&uncut, 8)] {
        assert!(
            rows.iter().all(|row| row.replace("\\|", "").matches('|').count() == bars),
            "{text}"
        );
    }
    let cells = "| **etcd 3.4.23** | read=serializable | 0 | 1.0 | 20/30, 4.0 ms | **EC for writes, EL for reads** |";
    assert_eq!(uncut[2], format!("{cells} {} |", origin()));
    assert!(text.contains("| **redis") && text.contains("| neither |"), "{text}");
    assert!(!text.contains("cut off"), "the details of one run are left out: {text}");
    assert!(text.starts_with("# Title\n") && text.ends_with("\nend\n") && !text.contains("old"));
    assert_eq!(into_markdown(&text, &systems()).unwrap(), text);
    let refused = into_markdown("no marks", &systems()).unwrap_err().to_string();
    assert!(refused.contains("these two lines"));
}

#[test]
fn what_is_promised_of_transactions_stands_beside_what_held() {
    let mut systems = systems();
    systems[0].isolated = vec![sample::isolated(), sample::isolated()];
    systems[0].isolated[1].runs.clear();
    systems[0].isolated[1].settings = sample::settings(&[("read", "own")]);
    let marks = super::markdown::NoMarks.to_string();
    let marks: Vec<&str> = marks.lines().filter(|line| line.starts_with("<!--")).collect();
    let text = into_markdown(&marks[4..].join("\n"), &systems).unwrap();
    let row = "| **etcd 3.4.23** | no settings | repeatable read (\"REPEATABLE READ\") | \
               ✗ strong snapshot isolation | repeatable read (G2-item) | 2 |";
    let row = format!("{row} {} |", origin());
    assert_eq!(text.lines().filter(|line| line.starts_with("| **")).collect::<Vec<_>>(), [row]);
    assert_eq!(into_markdown(&text, &systems).unwrap(), text);
    let table = table(&systems, Screen::PLAIN);
    assert!(table.contains("✗ etcd no settings: documented as repeatable read"), "{table}");
    let page = page(&systems, Path::new(FOLDER), "2026-07-01 14:03 UTC").unwrap();
    assert!(page.contains("<td>repeatable read (G2-item)</td>"), "{page}");
}

#[test]
fn what_a_broker_kept_stands_among_the_verdicts() {
    let mut broker = system("broker", &[Kind::CP], vec![row(&[], &[], &[Kind::Inconclusive; 2])]);
    let row = &mut broker.rows[0];
    row.expected = vec![Behaviour::Kept];
    row.runs.iter_mut().for_each(|run| run.kept = Some(true));
    row.judge(2, true);
    assert_eq!(row.standing, Standing::AsExpected);
    let text = into_markdown(&readme(""), std::slice::from_ref(&broker)).unwrap();
    assert!(text.contains("| no settings | none | - |"), "{text}");
    assert!(text.contains("| - | - | - | no anomaly 2x |"), "{text}");
    broker.rows[0].runs[1].kept = Some(false);
    broker.rows[0].judge(2, true);
    let table = table(&[broker], Screen::PLAIN);
    assert!(table.contains("✗ kept 1x, brok"), "{table}");
    assert!(table.contains("broker no settings: expected kept"), "{table}");
}

#[test]
fn a_violation_that_only_some_runs_show_gets_its_number_of_repeats() {
    let remark = |runs: &[Kind]| remark(&row(&[], &[Kind::CP, Kind::Neither], runs));
    let mixed = remark(&[Kind::Neither, Kind::CP, Kind::Neither]);
    assert!(mixed.contains("in 2 of 3 runs") && mixed.contains("`--times 32`"), "{mixed}");
    assert_eq!(remark(&[Kind::CP; 3]) + &remark(&[Kind::Neither; 3]), "");
}

#[test]
fn the_markdown_omits_unmeasured_rows_and_escapes_the_others() {
    let measured = row(&[("read", "<a>|b")], &[Kind::AP], &[Kind::AP]);
    let partly = system("partly", &[Kind::CP], vec![row(&[], &[Kind::CP], &[]), measured]);
    let absent = system("absent", &[Kind::CP], vec![row(&[], &[Kind::CP], &[])]);
    let text = into_markdown(&readme(""), &[absent, partly]).unwrap();
    let [line] = rows(&text)[0][2..] else { panic!("{text}") };
    assert!(line.starts_with("| **partly 3.4.23** | read=&lt;a>\\|b | "), "{line}");
}

#[test]
fn a_row_of_an_earlier_release_has_only_what_its_verdict_implies() {
    let kept = "| **old 1** | read=log | **CP** | PC/EC | ✓ CP under network faults; no violations | **CP 3x** |";
    let mut other = system("other", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]);
    other.named = true;
    let others = [other];
    let upgraded = "| **old 1** | read=log | not measured | none | one | - | **CP** | - | \
                    ✓ CP under network faults; no violations | CP 3x | not recorded |";
    for details in ["", " linearizable (9 keys) |"] {
        let text = into_markdown(&readme(&format!("{kept}{details}\n")), &others).unwrap();
        assert_eq!(rows(&text)[0][2], upgraded);
        assert_eq!(into_markdown(&text, &others).unwrap(), text);
    }
}

#[test]
fn round_trips_are_a_range_over_the_nodes() {
    use splitbrain_analysis::measure::cost::waits_in_short;
    use splitbrain_checkers::history::Function::Write;
    let mut cost = sample::uncut_run().cost.unwrap();
    let measured = cost.waits.iter().find(|wait| wait.operation == Write).unwrap().clone();
    for (nodes, expected) in [
        ([Some(2.0), Some(0.1), Some(1.0)], "0–2.0"),
        ([Some(1.0), Some(1.02), Some(0.98)], "1.0"),
        ([Some(1.0), None, None], "1.0*"),
        ([None; 3], "?"),
    ] {
        cost.waits = vec![measured.clone(); 3];
        for (wait, round_trips) in cost.waits.iter_mut().zip(nodes) {
            match round_trips {
                Some(round_trips) => wait.fit.as_mut().unwrap().round_trips = round_trips,
                None => wait.fit = None,
            }
        }
        assert_eq!(waits_in_short(&cost, &Write), expected);
    }
}

#[test]
fn systems_that_were_named_leave_the_others_in_the_markdown() {
    let text = into_markdown(&readme(""), &systems()).unwrap();
    let lines = |text: &str| text.lines().map(str::to_string).collect::<Vec<_>>();
    let mut named = vec![
        system("redis", &[], vec![row(&[], &[Kind::AP], &[Kind::AP; 3])]),
        system("new", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]),
    ];
    named.iter_mut().for_each(|system| system.named = true);
    let merged = into_markdown(&text, &named).unwrap();
    let (old, merged) = (lines(&text), lines(&merged));
    let changed: Vec<usize> = (0..old.len()).filter(|at| old[*at] != merged[*at]).collect();
    let redis = old.iter().position(|line| line.contains("**redis")).unwrap();
    let end = old.iter().position(|line| line.contains("end of")).unwrap();
    assert_eq!((changed.first(), merged.len()), (Some(&redis), old.len() + 1));
    assert_eq!(merged[redis + 1..end - 1], old[redis + 1..end - 1]);
    assert!(merged[redis].contains("| AP 3x |") && merged[end - 1].contains("**new"), "{merged:?}");
}

#[test]
fn a_selected_version_and_the_installed_one_keep_each_others_rows() {
    let before = into_markdown(&readme(""), &systems()).unwrap();
    let mut selected = system("redis@3.4.23", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]);
    (selected.named, selected.product) = (true, Some("redis".into()));
    let selected = [selected];
    let text = into_markdown(&before, &selected).unwrap();
    let start = "| **redis 3.4.23** (`redis@3.4.23`) | no settings | ";
    assert!(rows(&text)[0][2].starts_with(start), "{text}");
    assert_eq!(rows(&text)[0][3..], rows(&before)[0][2..]);
    assert_eq!(into_markdown(&text, &selected).unwrap(), text);
    assert_eq!(into_markdown(&text, &systems()).unwrap(), text);
}

/// The cells of a system's only row, from `lost writes` to `CAP verdict`. They must survive without the runs.
fn observations(row: Row) -> String {
    let mut stores = [system("store", &[], vec![row])];
    let text = into_markdown(&readme(""), &stores).unwrap();
    stores[0].rows[0].runs.clear();
    stores[0].rows[0].judge(1, false);
    assert_eq!(into_markdown(&text, &stores).unwrap(), text);
    Vec::from_iter(rows(&text)[0][2].split(" | ").skip(2).take(5)).join(" | ")
}

#[test]
fn one_verdict_does_not_hide_a_loss_or_a_promise_that_held() {
    use splitbrain_checkers::ladder::{Model, Standing};
    let sequential = Guarantee::Model(Model::Sequential);
    for (lost, guarantee, standing, expected) in [
        (0, sequential, Standing::NotRefuted, "none | 9 | not measured | sequential: **held**"),
        (0, sequential, Standing::Unknown, "none | 9 | not measured | sequential: not measured"),
        (7, sequential, Standing::Refuted, "≥ 7 | 9 | not measured | sequential: **violated**"),
        (0, Guarantee::Durable, Standing::Refuted, "none | 9 | not measured | durable: **held**"),
        (
            7,
            Guarantee::Durable,
            Standing::Refuted,
            "≥ 7 | 9 | not measured | durable: **violated**",
        ),
    ] {
        // The newest run is clean, and must not hide the one before it.
        let mut row = row(&[], &[Kind::Neither], &[Kind::Neither; 2]);
        row.labels.guarantee = Some(guarantee);
        let results = [("1", lost, standing), ("2", 0, Standing::NotRefuted)];
        for (run, (report, lost, standing)) in row.runs.iter_mut().zip(results) {
            run.report = report.into();
            run.ladder.insert(Model::Sequential, standing);
            let (lost_writes, stale_reads) = (Some(lost), Some(9));
            let observed = Observed { lost_writes, stale_reads, ..Observed::default() };
            row.observed.insert(report.into(), observed);
        }
        assert_eq!(observations(row), format!("{expected} | neither"));
    }
}

#[test]
fn a_verdict_is_labelled_by_the_design_that_got_it() {
    let single = "single primary, no failover";
    for (kind, note, has_copies, label) in [
        (Kind::CP, None, true, "CP"),
        (Kind::CP, Some(single), true, single),
        (Kind::CHalts, None, true, "CP (both sides stop)"),
        (Kind::Neither, Some(single), true, "neither; single primary, no failover"),
        (Kind::Neither, None, false, "not linearizable"),
    ] {
        let mut row = row(&[], &[kind], &[kind]);
        row.labels.note = note.map(String::from);
        row.uncut.has_copies = has_copies;
        assert_eq!(observations(row).rsplit(" | ").next(), Some(label));
    }
}

#[test]
fn a_note_or_a_counterexample_qualifies_a_promised_isolation_level() {
    use splitbrain_checkers::transactions::Level;
    let mut row = sample::isolated();
    row.note = Some("not promised across nodes".into());
    let words = isolation::words(&row);
    assert!(words.promised.ends_with("; not promised across nodes"));
    assert_eq!(words.state, State::NotExercised);
    row.note = None;
    row.promised.level = Level::SnapshotIsolation;
    assert_eq!(isolation::words(&row).state, State::Valid);
    row.counterexample = Some("a long fork".into());
    let words = isolation::words(&row);
    assert!(words.held.starts_with("known counterexample: a long fork; these runs kept "));
    assert_eq!(words.state, State::Refuted);
}

#[test]
fn what_was_not_measured_now_stays_in_the_markdown() {
    let text = into_markdown(&readme(""), &systems()).unwrap();
    let mut later = systems();
    later.truncate(1);
    later[0].named = true;
    later[0].missing = vec!["it is gone".into()];
    for row in &mut later[0].rows {
        row.runs.clear();
        row.uncut.runs.clear();
        row.judge(1, false);
    }
    assert_eq!(into_markdown(&text, &later).unwrap(), text);
    // Of the half that is measured now, the new result stands there.
    later[0].rows[0].uncut.runs.push(crate::matrix::sample::uncut_run());
    later[0].rows[0].judge(1, false);
    let text = into_markdown(&text, &later).unwrap();
    let [cuts, uncut] = rows(&text);
    assert!(cuts[2].contains("| CP | - | not audited | CP 3x |"), "{text}");
    assert_eq!(uncut.len(), 2 + 2, "{text}");
}

#[test]
fn a_table_of_an_earlier_version_gets_the_column_that_it_lacks() {
    let old = "| system | claimed | with | behaved | what was seen |\n| --- | --- | --- | --- | --- |\n\
               | **old 1** | CP | default settings | **C, halts 3x** | it was linearizable |\n\
               |  |  | one=1 | **single copy 2x** | one node has it |\n";
    let mut other = system("other", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]);
    other.named = true;
    let text = into_markdown(&readme(old), &[other]).unwrap();
    let [cuts, _] = rows(&text);
    assert!(cuts[2].contains("| C, halts | - | not audited | C, halts 3x |"), "{text}");
    assert!(cuts[3].contains("| single copy | - | - | single copy 2x |"), "{text}");
}

#[test]
fn an_audit_or_one_run_with_a_counterexample_decides_the_row_and_the_overview() {
    let old = "| **store 1** | CP | default settings | **CP 2x, neither 1x** | PC/EC | seen |\n\
               |  | read=weak | **CP** | PC/EC | ✗ neither CP nor AP under network faults; stale reads (1 episode) \
               | **CP 3x** | seen |\n\
               |  |  | read=lease | **CP 3x** | PC/EC | seen |\n\
               |  |  | read=log | **CP 3x** | PC/EC | seen |\n";
    let reads = [&[][..], &[("read", "weak")], &[("read", "lease")], &[("read", "log")]];
    let mut store = system("store", &[Kind::CP], reads.map(|it| row(it, &[Kind::CP], &[])).into());
    store.vendor = Some("weak reads can be stale".into());
    store.rows[1].labels.vendor_default = true;
    store.rows[2].labels.counterexample = Some("stale reads after a pause".into());
    let marks = super::markdown::NoMarks.to_string();
    let overview: Vec<&str> =
        marks.lines().filter(|line| line.contains("matrix, overview")).collect();
    let stores = [store];
    let text = into_markdown(&(readme(old) + &overview.join("\n")), &stores).unwrap();
    for part in [
        "| neither | - | - | CP 2x, neither 1x | not recorded |",
        "| none tested (weak reads can be stale) | neither | read=lease: CP | ✗ neither CP nor AP",
        "| CP; known counterexample: stale reads after a pause | - | not audited |",
        "| **store 1** | read=weak (vendor default) | not measured | none | one | none tested",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert_eq!(into_markdown(&text, &stores).unwrap(), text);
}

#[test]
fn a_counterexample_under_network_faults_overrules_clean_partitions() {
    let mut store = system("store", &[Kind::CP], vec![row(&[], &[], &[Kind::CP; 3])]);
    store.rows[0].expected = vec![Kind::CP.into(), Kind::Neither.into()];
    assert_eq!(store.rows[0].verdict(), Some(Kind::CP.into()));
    store.rows[0].labels.counterexample = Some("stale reads at a deposed leader".into());
    store.rows[0].judge(3, true);
    let stores = [store];
    let text = into_markdown(&readme(""), &stores).unwrap();
    let cells =
        "| neither; known counterexample: stale reads at a deposed leader | - | - | CP 3x |";
    assert!(text.contains(cells), "{text}");
    let mut positions = Positions::default();
    positions.update(&stores, Path::new(FOLDER));
    assert!(!pictures(&positions).unwrap()[0].contains(">store"));
}

#[test]
fn stored_positions_keep_the_rows_that_were_not_measured_again() {
    let mut positions = Positions::default();
    positions.update(&systems(), Path::new(FOLDER));
    let stored = serde_json::to_string(&positions).unwrap();
    let mut positions: Positions = serde_json::from_str(&stored).unwrap();
    let mut later = systems();
    later.truncate(1);
    later[0].rows[0].labels.counterexample = Some("stale reads after a pause".into());
    for row in &mut later[0].rows {
        row.runs.clear();
        row.uncut.runs.clear();
    }
    positions.update(&later, Path::new(FOLDER));
    let [cuts, uncut] = pictures(&positions).unwrap();
    for label in [">etcd †</text>", ">etcd read=serializable</text>", ">redis</text>"] {
        assert!(cuts.contains(label), "{label}\n{cuts}");
    }
    assert!(uncut.contains(">etcd read=serializable</text>"), "{uncut}");
}
