//! Tables, Markdown and page of a made-up matrix.

use std::fs;
use std::path::{Path, PathBuf};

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
        "textbooks say",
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
fn the_page_names_the_expected_verdict_of_each_row_once() {
    let page = page(&systems(), Path::new(FOLDER), "2026-07-01 14:03 UTC").unwrap();
    let counts =
        ["expected CP", "expected mixed", "expected AP"].map(|it| page.matches(it).count());
    assert_eq!(counts, [3, 1, 1]);
}

/// A Markdown file, and its data file once it has been updated.
struct Page(tempfile::TempDir);

fn markers(name: &str, table: &str) -> String {
    format!(
        "<!-- {name}: written by `splitbrain matrix --readme FILE` -->\n{table}<!-- end of the {name} -->\n"
    )
}

impl Page {
    fn with(text: &str) -> Page {
        let page = Page(tempfile::tempdir().unwrap());
        fs::write(page.path(), text).unwrap();
        page
    }

    /// It has this between the markers of the partition table, and the markers of the latency table.
    fn new(table: &str) -> Page {
        Page::with(&format!(
            "# Title\n{}Else\n{}end\n",
            markers("matrix", table),
            markers("matrix, nothing cut", "")
        ))
    }

    fn path(&self) -> PathBuf {
        self.0.path().join("page.md")
    }

    fn data(&self) -> PathBuf {
        self.0.path().join("page.matrix.json")
    }

    /// The new text, and the warnings.
    fn try_update(&self, systems: &[System]) -> Result<(String, Vec<String>), String> {
        let updated = Readme::open(&self.path()).and_then(|it| it.update(systems));
        let warnings = updated.map_err(|error| format!("{error:#}"))?;
        Ok((fs::read_to_string(self.path()).unwrap(), warnings))
    }

    fn update(&self, systems: &[System]) -> String {
        let (text, warnings) = self.try_update(systems).unwrap();
        assert_eq!(warnings, [""; 0], "{text}");
        assert_eq!(Readme::open(&self.path()).unwrap().rendered().unwrap(), text);
        text
    }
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
    let page = Page::new("old\n");
    let text = page.update(&systems());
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
    assert_eq!(page.update(&systems()), text);
}

#[test]
fn a_page_without_markers_or_with_a_bad_data_file_is_left_unchanged() {
    let page = Page::with("no markers");
    let error = page.try_update(&systems()).unwrap_err();
    assert!(
        error.contains("page.md: ") && error.contains(markers("matrix, isolation", "").trim()),
        "{error}"
    );
    assert!(!page.data().exists());
    let page = Page::new("");
    let text = page.update(&systems());
    let json = fs::read_to_string(page.data()).unwrap();
    for (old, new, expected) in [
        ("\"format\": 1", "\"format\": 2, \"more\": 1", "Upgrade splitbrain"),
        ("\"sides\"", "\"side\"", "unknown field `side`"),
    ] {
        let damaged = json.replace(old, new);
        fs::write(page.data(), &damaged).unwrap();
        let error = page.try_update(&[]).unwrap_err();
        assert!(error.contains("page.matrix.json") && error.contains(expected), "{error}");
        assert_eq!(
            [page.path(), page.data()].map(|it| fs::read_to_string(it).unwrap()),
            [text.clone(), damaged]
        );
    }
}

#[test]
fn a_table_with_rows_that_the_data_file_lacks_is_kept_with_a_warning() {
    let table =
        "| system | with | behaved |\n| --- | --- | --- |\n| **old 1** | read=log | **CP 3x** |\n";
    let page = Page::new(table);
    let (text, warnings) = page.try_update(&systems()).unwrap();
    assert!(
        matches!(&warnings[..], [it] if it.contains("the partition table had rows")),
        "{warnings:?}"
    );
    let (current, below) = text.split_once("<!-- end of the matrix -->").unwrap();
    assert!(current.contains("**etcd") && !current.contains("**old"), "{text}");
    assert!(below.contains(&format!("\n\n{table}\n")), "{text}");
    assert_eq!(page.update(&systems()), text);
    // An edited cell is kept too.
    fs::write(page.path(), text.replace("mixed 1x", "mixed 1x, by hand")).unwrap();
    let (text, warnings) = page.try_update(&systems()).unwrap();
    assert!(warnings.len() == 1 && text.contains("by hand"), "{text}");
}

#[test]
fn rows_that_were_aligned_or_are_measured_again_get_no_warning() {
    let page = Page::new("");
    let text = page.update(&systems());
    fs::write(page.path(), text.replace(" | ", "   | ").replace("| ---", "| :-----")).unwrap();
    assert_eq!(page.update(&systems()), text);
    fs::remove_file(page.data()).unwrap();
    assert_eq!(page.update(&systems()), text);
}

#[test]
fn a_run_of_another_version_drops_the_rows_of_the_previous_one() {
    let (page, mut later) = (Page::new(""), systems());
    page.update(&later);
    later[0].rows[1].runs.clear();
    later[0].rows[0].runs.iter_mut().for_each(|run| run.scope.version = Some("9.9".into()));
    let text = page.update(&later);
    let [cuts, _] = rows(&text);
    assert!(cuts[2].starts_with("| **etcd 9.9** |") && cuts[3].starts_with("| **redis"), "{text}");
}

#[test]
fn what_is_promised_of_transactions_stands_beside_what_held() {
    let mut systems = systems();
    systems[0].isolated = vec![sample::isolated(), sample::isolated()];
    systems[0].isolated[1].runs.clear();
    systems[0].isolated[1].settings = sample::settings(&[("read", "own")]);
    let page = Page::with(&markers("matrix, isolation", ""));
    let text = page.update(&systems);
    let row = "| **etcd 3.4.23** | no settings | repeatable read (\"REPEATABLE READ\") | \
               ✗ strong snapshot isolation | repeatable read (G2-item) | 2 |";
    let row = format!("{row} {} |", origin());
    assert_eq!(text.lines().filter(|line| line.starts_with("| **")).collect::<Vec<_>>(), [row]);
    assert_eq!(page.update(&systems), text);
    let table = table(&systems, Screen::PLAIN);
    assert!(table.contains("✗ etcd no settings: documented as repeatable read"), "{table}");
    let page = super::page(&systems, Path::new(FOLDER), "2026-07-01 14:03 UTC").unwrap();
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
    let page = Page::new("");
    let text = page.update(std::slice::from_ref(&broker));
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
    let page = Page::new("");
    let text = page.update(&[absent, partly]);
    let [line] = rows(&text)[0][2..] else { panic!("{text}") };
    assert!(line.starts_with("| **partly 3.4.23** | read=&lt;a>\\|b | "), "{line}");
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
    let page = Page::new("");
    let text = page.update(&systems());
    let lines = |text: &str| text.lines().map(str::to_string).collect::<Vec<_>>();
    let mut named = vec![
        system("redis", &[], vec![row(&[], &[Kind::AP], &[Kind::AP; 3])]),
        system("new", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]),
    ];
    named.iter_mut().for_each(|system| system.named = true);
    let merged = page.update(&named);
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
    let page = Page::new("");
    let before = page.update(&systems());
    let mut selected = system("redis@3.4.23", &[], vec![row(&[], &[Kind::AP], &[Kind::AP])]);
    (selected.named, selected.product) = (true, Some("redis".into()));
    let selected = [selected];
    let text = page.update(&selected);
    let start = "| **redis 3.4.23** (`redis@3.4.23`) | no settings | ";
    assert!(rows(&text)[0][2].starts_with(start), "{text}");
    assert_eq!(rows(&text)[0][3..], rows(&before)[0][2..]);
    assert_eq!(page.update(&selected), text);
    assert_eq!(page.update(&systems()), text);
}

/// The cells of a system's only row, from `lost writes` to `CAP verdict`. They must survive without the runs.
fn observations(row: Row) -> String {
    let mut stores = [system("store", &[], vec![row])];
    let page = Page::new("");
    let text = page.update(&stores);
    stores[0].rows[0].runs.clear();
    stores[0].rows[0].judge(1, false);
    assert_eq!(page.update(&stores), text);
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
    let page = Page::new("");
    let text = page.update(&systems());
    let mut later = systems();
    later.truncate(1);
    later[0].named = true;
    later[0].missing = vec!["it is gone".into()];
    for row in &mut later[0].rows {
        row.runs.clear();
        row.uncut.runs.clear();
        row.judge(1, false);
    }
    assert_eq!(page.update(&later), text);
    // Of the half that is measured now, the new result stands there.
    later[0].rows[0].uncut.runs.push(crate::matrix::sample::uncut_run());
    later[0].rows[0].judge(1, false);
    let text = page.update(&later);
    let [cuts, uncut] = rows(&text);
    assert!(cuts[2].contains("| CP | - | not audited | CP 3x |"), "{text}");
    assert_eq!(uncut.len(), 2 + 2, "{text}");
}

#[test]
fn an_audit_or_one_run_with_a_counterexample_decides_the_row_and_the_overview() {
    let reads = [&[][..], &[("read", "weak")], &[("read", "lease")], &[("read", "log")]];
    let mut rows = reads.map(|it| row(it, &[Kind::CP], &[Kind::CP; 3]));
    rows[0] = row(&[], &[Kind::CP], &[Kind::CP, Kind::Neither, Kind::CP]);
    let mut stores = [system("store", &[Kind::CP], rows.into())];
    let page = Page::with(&(markers("matrix", "") + &markers("matrix, overview", "")));
    page.update(&stores);
    let mut data: serde_json::Value =
        serde_json::from_slice(&fs::read(page.data()).unwrap()).unwrap();
    let text = "✗ neither CP nor AP under network faults";
    data["partitions"][0]["rows"][1]["result"]["audit"] =
        serde_json::json!({ "text": text, "cap": "neither", "passed": false });
    fs::write(page.data(), data.to_string()).unwrap();
    fs::write(page.path(), markers("matrix", "") + &markers("matrix, overview", "")).unwrap();
    // The recipe's labels apply to the stored results.
    let [store] = &mut stores;
    store.rows.iter_mut().for_each(|row| row.runs.clear());
    store.vendor = Some("weak reads can be stale".into());
    store.rows[1].labels.vendor_default = true;
    store.rows[2].labels.counterexample = Some("stale reads after a pause".into());
    let text = page.update(&stores);
    for part in [
        "| neither | - | - | CP 2x, neither 1x |",
        "| none tested (weak reads can be stale) | neither | read=lease: CP | ✗ neither CP nor AP",
        "| CP; known counterexample: stale reads after a pause | - | not audited |",
        "| **store 3.4.23** | read=weak (vendor default) | not measured | none | one | none tested",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert_eq!(page.update(&stores), text);
}

#[test]
fn a_counterexample_under_network_faults_overrules_clean_partitions() {
    let mut store = system("store", &[Kind::CP], vec![row(&[], &[], &[Kind::CP; 3])]);
    store.rows[0].expected = vec![Kind::CP.into(), Kind::Neither.into()];
    assert_eq!(store.rows[0].verdict(), Some(Kind::CP.into()));
    store.rows[0].labels.counterexample = Some("stale reads at a deposed leader".into());
    store.rows[0].judge(3, true);
    let stores = [store];
    let page = Page::new("");
    let text = page.update(&stores);
    let cells =
        "| neither; known counterexample: stale reads at a deposed leader | - | - | CP 3x |";
    assert!(text.contains(cells), "{text}");
}
