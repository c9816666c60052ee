//! Tests of the summary: what it says, and that it fits.

use std::time::Duration;

use splitbrain_analysis::synthetic;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::history::Outcome as Ending;
use splitbrain_checkers::notation;

use super::*;
use crate::sections::downtime::tests::rated;

fn all() -> Vec<RunData> {
    let mut bare = synthetic::consistent();
    bare.findings.clear();
    bare.availability = Default::default();
    vec![
        synthetic::stale_reads(),
        synthetic::lost_writes(),
        synthetic::consistent(),
        synthetic::wordy(),
        synthetic::hostile(),
        bare,
    ]
}

fn brief(data: &RunData, screen: Screen) -> String {
    let frame = Frame { result: &TestResult::of_run(data), detail: Detail::Brief, screen };
    printout(data, frame, Vec::new()).to_string()
}

#[test]
fn the_brief_summary_fits_one_screen_with_or_without_colours() {
    for mut data in all() {
        data.diagnosis.violations = splitbrain_analysis::explain::violations::of_run(&data);
        data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
        let summary = brief(&data, Screen::PLAIN);
        assert!(summary.lines().count() < LINES, "{summary}");
        let coloured = brief(&data, Screen { colours: true, ..Screen::PLAIN });
        assert_eq!(anstream::adapter::strip_str(&coloured).to_string(), summary);
        for columns in [32, 50, 80] {
            for line in brief(&data, Screen { columns, ..Screen::PLAIN }).lines() {
                assert!(
                    text::columns(line) <= columns && !line.contains(char::is_control),
                    "{line}"
                );
            }
        }
    }
}

#[test]
fn a_pass_keeps_every_caveat_even_if_it_then_does_not_fit() {
    let mut data = synthetic::consistent();
    let change =
        |it| splitbrain_spec::NoteKind::Field.with(format!("{} <{it}>", "long ".repeat(90)));
    data.plan.decisions.changes = (0..9).map(change).collect();
    let summary = brief(&data, Screen::PLAIN);
    assert!((0..9).all(|it| summary.contains(&format!("<{it}>"))), "{summary}");
}

#[test]
fn every_summary_fits_the_width_of_the_terminal() {
    for (data, columns) in all().iter().flat_map(|data| [50, 80].map(|columns| (data, columns))) {
        let summary = terminal(data, Screen { columns, ..Screen::PLAIN });
        assert!(summary.lines().count() <= 3 * LINES, "{summary}");
        // The path and the command are there to be copied, and stay whole.
        for line in summary.lines().take_while(|line| !line.starts_with("report  ")) {
            assert!(text::columns(line) <= columns, "{line}");
        }
        assert!(!summary.replace('\n', "").chars().any(char::is_control), "{summary:?}");
    }
    assert!(terminal(&synthetic::consistent(), Screen::PLAIN).lines().count() <= LINES);
}

#[test]
fn it_gives_verdict_checks_faults_counterexample_command_and_outcome_in_that_order() {
    let summary = terminal(&synthetic::stale_reads(), Screen::PLAIN);
    let mut rest = summary.as_str();
    for text in [
        "CAP   neither",
        "\n  ✗ linearizable  ",
        "\n  ✓ convergent    10 keys agreed",
        "reads down  writes down\n",
        "partition n1 | n2 n3           5.0 s   7.99 s",
        "\n  n1  ",
        "\n  n2 n3  ",
        "partition n3 (leader) | n1 n2  16.0 s  7.99 s",
        "\nCounterexample, key k3\n",
        "  9.100–9.102 s    n2  w(7)    ok\n",
        "  10.502–10.503 s  n1  r -> 5  ok\n",
        "results/register-etcd/2026-07-01T14-03-11Z/report.html",
        "reproduce  splitbrain run register --target etcd --set read=serializable",
        "\nFAIL  register on etcd 3.4.23:\n      not linearizable",
    ] {
        rest = &rest[rest.find(text).unwrap_or_else(|| panic!("{text}\n{summary}"))..];
    }
}

#[test]
fn the_story_has_a_paragraph_and_fits() {
    for mut data in all() {
        data.diagnosis.violations = splitbrain_analysis::explain::violations::of_run(&data);
        data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
        let summary = terminal(&data, Screen::PLAIN);
        let story = summary
            .split("\n\n")
            .find(|it| it.starts_with(&data.diagnosis.story.title()))
            .expect(&summary);
        assert!(story.lines().all(|it| text::columns(it) <= 80 && !it.contains(char::is_control)));
        assert!(!summary.contains("Strongest that holds"), "{summary}");
    }
}

#[test]
fn a_run_that_could_have_had_a_verdict_has_its_line_whatever_its_outcome() {
    for status in [Status::Pass, Status::Unknown, Status::Fail] {
        let mut data = synthetic::stale_reads();
        (data.outcome.cap, data.verdict.reason) = (None, "too few reads".into());
        data.outcome.status = status;
        data.plan.workload.expect.clear();
        data.plan.workload.checks = vec![splitbrain_spec::Check::Linearizable];
        let page = crate::page::html::html(&data).unwrap();
        for text in [brief(&data, Screen::PLAIN), terminal(&data, Screen::PLAIN), page] {
            assert_eq!(text.matches("not measured: too few reads").count(), 1, "{text}");
        }
        data.cluster.windows.iter_mut().for_each(|it| it.cut.clear());
        assert!(!brief(&data, Screen::PLAIN).contains("CAP"));
    }
}

/// A link fault from 5 to 13 s. `ending` gives the latency in milliseconds of a write that is served, by its number
/// and its start in milliseconds. The others time out.
fn slow_link(ending: impl Fn(usize, u64) -> Option<u64>) -> RunData {
    let mut data = synthetic::consistent();
    let mut fault = synthetic::cost::slow(0, 50);
    (fault.commanded.0, fault.began.0) = (5_000_000_000, 5_000_000_000);
    (fault.heal_commanded.0, fault.healed.0) = (13_000_000_000, 13_000_000_000);
    data.cluster.windows = vec![fault.stretch(&data.plan.target.nodes.all_names())];
    data.history.operations.retain(|it| it.class().is_some());
    let mut writes = 0;
    for it in &mut data.history.operations {
        let is_slow = it.class() == Some(Class::Write) && fault.period().contains(&it.invoke);
        writes += usize::from(is_slow);
        let latency = if is_slow { ending(writes, it.invoke.0 / 1_000_000) } else { Some(2) };
        it.outcome = if latency.is_some() { Ending::Ok } else { Ending::Info };
        it.error = latency.is_none().then(|| "timed out".into());
        it.complete = Some(it.due() + Duration::from_millis(latency.unwrap_or(1_000)));
    }
    data.cluster.faults = vec![fault];
    rated(data)
}

#[test]
fn a_slow_link_shows_latency_and_errors_before_any_outage() {
    let effect = |data: &RunData| {
        let summary = brief(data, Screen { columns: 200, ..Screen::PLAIN });
        let row = summary.lines().find(|it| it.starts_with("  link")).expect(&summary);
        row.rsplit("  ").next().unwrap().to_string()
    };
    let slow = slow_link(|number, _| (number % 20 > 0).then_some(90));
    let expected = "writes p50 90 ms, 5 % timed out; reads p50 2 ms";
    assert_eq!(effect(&slow), expected);
    assert!(terminal(&slow, Screen::PLAIN).contains(expected));
    assert!(crate::page::html::html(&slow).unwrap().contains(expected));
    let down = effect(&slow_link(|_, start| (!(7_000..11_000).contains(&start)).then_some(90)));
    assert!(
        down.starts_with("writes p50 90 ms, 50 % timed out; reads p50 2 ms; writes down 4"),
        "{down}"
    );
}

#[test]
fn the_leader_of_two_nodes_is_not_isolated_with_its_follower() {
    for (name, is_reported) in [("isolate n1", true), ("isolate n2 (follower)", false)] {
        let mut data = synthetic::consistent();
        data.outcome.cap = None;
        data.history.operations.clear();
        let mut partition = data.cluster.windows[0].clone();
        partition.name = name.into();
        partition.components = vec![vec!["n1".into()], vec!["n2".into()]];
        data.plan.target.nodes =
            splitbrain_spec::sample::plan(&["n1".into(), "n2".into()]).target.nodes;
        let (from, to) = (data.phases[0].from, partition.heal_commanded);
        data.cluster.claims = vec![splitbrain_analysis::LeaderSpan { node: "n1".into(), from, to }];
        data.cluster.voters = partition.components.concat();
        data.cluster.partitions = vec![partition];
        let notes = splitbrain_analysis::warnings(&data).concat();
        assert_eq!(notes.contains("no other leader was observed"), is_reported, "{name}: {notes}");
    }
}

#[test]
fn the_page_has_a_note_in_one_form() {
    let mut data = synthetic::consistent();
    data.plan.workload.rate = Some(2.0);
    data.plan.workload.load.policy = splitbrain_spec::RatePolicy::LoweredFrom(50.0);
    let page = crate::page::html::html(&data).unwrap();
    let texts = page.split('<').filter_map(|it| Some(it.split_once('>')?.1));
    assert_eq!(texts.filter(|it| it.contains("fell behind")).count(), 1);
}

#[test]
fn a_fault_inside_another_has_its_own_time() {
    let mut data = synthetic::consistent();
    assert!(!terminal(&data, Screen::PLAIN).contains(": from "));
    let mut fault = splitbrain_analysis::synthetic::cost::slow(0, 5);
    (fault.began.0, fault.heal_commanded.0) = (7_200_000_000, 7_400_000_000);
    data.cluster.faults.push(fault);
    let summary = terminal(&data, Screen::PLAIN);
    assert!(summary.contains(": from 7.2 s for 200 ms"), "{summary}");
}

#[test]
fn a_restart_lasts_from_its_stop_signal_until_the_server_is_started() {
    let mut data = synthetic::consistent();
    let mut fault = splitbrain_analysis::synthetic::cost::slow(0, 5);
    (fault.fault, fault.options) = ("restart".into(), Default::default());
    (fault.commanded.0, fault.began.0) = (4_300_000_000, 5_500_000_000);
    (fault.heal_commanded.0, fault.healed.0) = (5_500_300_000, 5_600_000_000);
    data.cluster.windows[0] = fault.stretch(&data.plan.target.nodes.all_names());
    data.cluster.faults.push(fault);
    let summary = terminal(&data, Screen::PLAIN);
    assert!(summary.contains("4.3 s   1.3 s") && !summary.contains(": from "), "{summary}");
}

#[test]
fn a_leader_that_was_isolated_by_chance_is_marked() {
    let mut data = synthetic::stale_reads();
    let (from, to) = (data.phases[0].from, data.cluster.windows[0].heal_commanded);
    data.cluster.claims = vec![splitbrain_analysis::LeaderSpan { node: "n1".into(), from, to }];
    let summary = terminal(&data, Screen::PLAIN);
    assert!(summary.contains("partition n1 (leader) | n2 n3"), "{summary}");
}

#[test]
fn a_pass_says_so_and_has_no_counterexample() {
    let summary = terminal(&synthetic::consistent(), Screen::PLAIN);
    assert!(
        summary.contains("\nPASS  register on etcd 3.4.23: CP, no violations in "),
        "{summary}"
    );
    assert!(summary.starts_with("CAP   CP (as expected): "), "{summary}");
    assert!(!summary.contains("Counterexample") && !summary.contains('✗'), "{summary}");
}

#[test]
fn every_limit_has_a_row() {
    let mut data = synthetic::stale_reads();
    let judged =
        |limit: &str| splitbrain_analysis::judge::limits::judge(&limit.parse().unwrap(), &data);
    data.limits = ["stale<99%", "writes-back<200ms"].map(judged).to_vec();
    let summary = terminal(&data, Screen::PLAIN);
    assert!(summary.contains("✗ writes-back<200ms  231 ms"), "{summary}");
    assert!(summary.contains("✓ stale<99%  "), "{summary}");
}

#[test]
fn every_violated_limit_shows_its_value_however_full_the_screen_is() {
    let mut data = rated(synthetic::lost_writes());
    let judged =
        |limit: &str| splitbrain_analysis::judge::limits::judge(&limit.parse().unwrap(), &data);
    data.limits = ["failover<1s", "downtime<1s", "uptime>99%", "errors<1%"].map(judged).to_vec();
    let change =
        |it| splitbrain_spec::NoteKind::Field.with(format!("{} <{it}>", "long ".repeat(90)));
    data.plan.decisions.changes = (0..9).map(change).collect();
    let data = synthetic::decided(data);
    let summary = brief(&data, Screen::PLAIN);
    for limit in &data.limits {
        let value = limit.violating_value().unwrap();
        let has_both = |line: &str| line.contains(&limit.limit) && line.contains(value);
        assert!(summary.lines().any(has_both), "{}: {summary}", limit.limit);
    }
}

#[test]
fn every_summary_of_a_run_with_faults_has_the_downtime_of_the_service() {
    for data in [synthetic::consistent(), synthetic::stale_reads()].map(rated) {
        let line = Overview::of(&data).downtime.unwrap();
        assert!(line.starts_with("no node "), "{line}");
        let wide = Screen { columns: 200, ..Screen::PLAIN };
        for summary in [brief(&data, wide), terminal(&data, wide)] {
            assert!(summary.contains(&format!("\ndowntime   {line}\n")), "{summary}");
        }
        assert!(crate::page::html::html(&data).unwrap().contains(&line));
    }
    assert!(!brief(&synthetic::distant(), Screen::PLAIN).contains("downtime"));
}

#[test]
fn faults_that_do_not_fit_are_counted() {
    let summary = terminal(&synthetic::wordy(), Screen::PLAIN);
    assert!(summary.contains("3 more faults in the report"), "{summary}");
}

#[test]
fn the_faults_just_before_the_violation_are_shown() {
    let row = |number: usize| FaultRow {
        name: format!("kill n{number}"),
        from: String::new(),
        length: String::new(),
        sides: Vec::new(),
        requests: None,
        notes: Vec::new(),
        triggers: Vec::new(),
    };
    let rows: Vec<FaultRow> = (0..9).map(row).collect();
    let shown = |main| faults(&rows, main, true, 5, Screen::PLAIN)[1..].join(", ");
    assert_eq!(
        shown(Some(6)),
        "kill n4, kill n5, kill n6, 4 earlier and 2 later faults in the report"
    );
    assert_eq!(shown(Some(8)), "kill n6, kill n7, kill n8, 6 earlier faults in the report");
    assert_eq!(shown(Some(1)), shown(None));
}

#[test]
fn a_long_counterexample_keeps_its_last_operation() {
    let mut example = Overview::of(&synthetic::stale_reads()).counterexample.unwrap();
    let row = |number: usize| OperationRow {
        time: "1 s".into(),
        node: "n1".into(),
        request: format!("write {number}"),
        response: "x".repeat(1_000),
        requests: Vec::new(),
    };
    example.operations = (1..=10).map(row).collect();
    let lines = counterexample(&example, Screen::PLAIN);
    assert_eq!(lines[6].trim(), "(4 more in the report)");
    assert!(lines[5].contains("write 5 ") && lines[7].contains("write 10"), "{lines:#?}");
    assert!(lines.iter().all(|line| text::columns(line) <= 80), "{lines:#?}");
}

#[test]
fn colours_differ_by_status_and_change_no_word() {
    let coloured = |data: &RunData| terminal(data, Screen { colours: true, ..Screen::PLAIN });
    assert!(coloured(&synthetic::consistent()).contains("\n\u{1b}[1;32mPASS"));
    let data = synthetic::stale_reads();
    assert!(coloured(&data).contains("\n\u{1b}[1;31mFAIL"));
    let coloured = coloured(&data);
    assert_eq!(anstream::adapter::strip_str(&coloured).to_string(), terminal(&data, Screen::PLAIN));
}

#[test]
fn a_long_cell_continues_in_its_column() {
    let row = ["n1", "one two three four five six", "ok"].map(String::from);
    assert_eq!(align(&[row], 1, 22), [["n1  one two three   ok", "    four five six"]]);
}

#[test]
fn a_cp_verdict_points_to_the_audit_unless_the_run_is_part_of_one() {
    let points = |data: &RunData| terminal(data, Screen::PLAIN).contains("`splitbrain audit`");
    let mut data = synthetic::consistent();
    assert!(points(&data) && !points(&synthetic::stale_reads()));
    data.plan.decisions.audit = true;
    assert!(!points(&data));
}

#[test]
fn an_empty_dequeue_shows_its_nil() {
    let mut data = synthetic::stale_reads();
    let Validity::Invalid { witness } = &mut data.findings[0].validity else { panic!("valid") };
    witness.operations = notation::history("0 enqueue 1 0..1\n1 dequeue -> nil 2..3").operations;
    assert_eq!(witness.operations[1].to_string(), "dequeue -> nil");
    let summary = terminal(&data, Screen::PLAIN);
    assert!(summary.contains("dequeue -> nil  ok\n"), "{summary}");
}

#[test]
fn the_strongest_isolation_level_names_an_undecided_one() {
    let mut isolation = splitbrain_analysis::synthetic::isolation::write_skew();
    let strongest = isolation.strongest()[0].level;
    isolation.levels.iter_mut().filter(|it| it.level == strongest).for_each(|it| it.held = None);
    let data = RunData { isolation: Some(isolation), ..synthetic::consistent() };
    let summary = terminal(&data, Screen { columns: 400, ..Screen::PLAIN });
    let summary = summary.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(summary.contains("level that holds: at least "), "{summary}");
    assert!(summary.contains("; strong-snapshot-isolation was not decided."), "{summary}");
}

#[test]
fn a_pass_states_its_headline_once_and_why_several_nodes_failed_requests() {
    let mut data = synthetic::stale_reads();
    let violated = data.findings[0].validity.clone();
    data.findings.retain(|it| it.role() == splitbrain_analysis::Role::Availability);
    (data.findings[0].finding.validity, data.promises) = (violated, None);
    (data.outcome.status, data.outcome.headline) = (Status::Pass, "at a lowered rate".into());
    let (check, why) = ("available".into(), "informational".into());
    data.outcome.excused = vec![splitbrain_analysis::Excused { check, why }];
    data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
    let details = |data: &RunData| Overview::of(data).checks.remove(0).detail;
    assert_eq!(terminal(&data, Screen::PLAIN).matches("lowered").count(), 1);
    assert!(details(&data).contains("each while in the minority"), "{}", details(&data));
    data.cluster.windows[0].components.reverse();
    assert!(!details(&data).contains("each while"));
}

#[test]
fn an_unconfirmed_option_is_in_the_summary_and_on_the_page() {
    let mut data = synthetic::consistent();
    data.unconfirmed_options = vec!["syncLimt".into()];
    assert!(splitbrain_analysis::notes(&data).iter().any(|it| it.message.contains("syncLimt")));
    for text in [terminal(&data, Screen::PLAIN), crate::page::html::html(&data).unwrap()] {
        assert!(text.contains("syncLimt") && text.contains("may have had no effect"), "{text}");
    }
}

#[test]
fn an_excused_violation_is_not_the_counterexample_of_a_failure() {
    use splitbrain_analysis::{Excused, Status};
    let mut data = synthetic::stale_reads();
    let excused = |check: &str| Excused { check: check.into(), why: "AP was expected".into() };
    data.outcome.excused = data.findings.iter().map(|it| excused(&it.check)).collect();
    for (status, is_shown) in [(Status::Pass, true), (Status::Fail, false)] {
        data.outcome.status = status;
        assert_eq!(terminal(&data, Screen::PLAIN).contains("Counterexample"), is_shown);
        let page = crate::page::html::html(&data).unwrap();
        assert_eq!(page.contains("<section id=\"why\">"), is_shown);
        assert!(page.contains("id=\"finding-1\""));
    }
}

#[test]
fn texts_omit_the_prefix_of_keys_and_json_keeps_it() {
    let key = "splitbrain-20260102T030405-094c-k2";
    let operations = format!("1 write@{key} 1 50..51; 2 read@{key} -> nil 300..301");
    let mut run = synthetic::of_operations(&operations, 1);
    run.diagnosis.story = splitbrain_analysis::explain::story::of_run(&run);
    assert_eq!(run.diagnosis.story.key.as_deref(), Some(key));
    for text in [terminal(&run, Screen::PLAIN), crate::page::html::html(&run).unwrap()] {
        assert!(text.contains("w(1) on k2") && !text.contains("094c"), "{text}");
    }
}
