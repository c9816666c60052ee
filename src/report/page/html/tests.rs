//! Tests of the page: what it says, that it is whole, and that it loads nothing.

use splitbrain_analysis::measure::replicas::Replicas;
use splitbrain_analysis::{Reason, Source, synthetic};
use splitbrain_checkers::convergence::Agreement;
use splitbrain_checkers::history::Value;

use super::*;
use crate::page::message;

/// Elements that are never closed.
const VOID: [&str; 9] = ["meta", "br", "link", "img", "input", "hr", "rect", "line", "path"];

/// Everything of the page that is markup: without the content of style and script.
fn markup(page: &str) -> String {
    let mut out = String::new();
    let mut rest = page;
    while let Some(start) = ["<style", "<script"].iter().filter_map(|t| rest.find(t)).min() {
        let open = start + rest[start..].find('>').unwrap() + 1;
        let close = open + rest[open..].find("</s").unwrap();
        out.push_str(&rest[..open]);
        rest = &rest[close..];
    }
    out + rest
}

/// The first tag that does not fit the ones before it.
fn ill_formed(page: &str) -> Option<String> {
    let markup = markup(page);
    let mut open: Vec<&str> = Vec::new();
    for tag in markup.split('<').skip(1) {
        let Some((tag, _)) = tag.split_once('>') else { return Some(tag.to_string()) };
        let name = tag.split([' ', '/', '\n']).next().unwrap_or_default();
        if let Some(closed) = tag.strip_prefix('/') {
            if open.pop() != Some(closed) {
                return Some(format!("</{closed}> closes {open:?}"));
            }
        } else if !tag.ends_with('/') && !tag.starts_with('!') && !VOID.contains(&name) {
            open.push(name);
        }
    }
    (!open.is_empty()).then(|| format!("never closed: {open:?}"))
}

fn all() -> Vec<RunData> {
    vec![
        synthetic::stale_reads(),
        synthetic::lost_writes(),
        synthetic::consistent(),
        synthetic::wordy(),
        synthetic::hostile(),
    ]
}

#[test]
fn every_page_is_well_formed_and_says_its_verdict_in_text() {
    for data in all() {
        let page = html(&data).unwrap();
        assert_eq!(ill_formed(&page), None);
        assert!(markup(&page).contains(&message(&data.outcome.headline)));
    }
}

#[test]
fn the_check_for_well_formed_pages_can_fail() {
    assert!(ill_formed("<p><b></p>").is_some());
    assert!(ill_formed("<p>").is_some());
    assert_eq!(ill_formed("<p><br></p><style>a > b {}</style>"), None);
}

#[test]
fn nothing_is_loaded_from_a_network() {
    let page = html(&synthetic::lost_writes()).unwrap();
    for start in ["src=", "@import", "fetch(", "XMLHttpRequest"] {
        assert!(!page.contains(start), "{start}");
    }
    for (position, _) in page.match_indices("url(") {
        assert!(page[position..].starts_with("url(#"), "{}", &page[position..position + 40]);
    }
    for (position, _) in page.match_indices("href=\"") {
        let address = &page[position + 6..];
        let address = &address[..address.find('"').unwrap()];
        assert!(!address.contains(':') && !address.starts_with("//"), "{address}");
    }
}

#[test]
fn hostile_text_neither_ends_nor_begins_an_element() {
    let plain = html(&synthetic::lost_writes()).unwrap();
    let page = html(&synthetic::hostile()).unwrap();
    for tag in ["<script", "</script", "<b>"] {
        assert_eq!(page.matches(tag).count(), plain.matches(tag).count(), "{tag}");
    }
}

#[test]
fn the_chart_data_is_json_of_the_run() {
    let data = synthetic::hostile();
    let page = html(&data).unwrap();
    let start = page.find(r#"id="data">"#).unwrap() + r#"id="data">"#.len();
    let json = &page[start..start + page[start..].find("</script>").unwrap()];
    let value: serde_json::Value = serde_json::from_str(json).unwrap();
    assert_eq!(value["nodes"].as_array().unwrap().len(), 3);
    assert_eq!(value["faults"][0]["name"], data.cluster.windows[0].name);
    assert_eq!(value["violations"].as_array().unwrap().len(), 2);
}

#[test]
fn every_violation_of_the_timeline_has_its_witness_on_the_page() {
    let page = html(&synthetic::lost_writes()).unwrap();
    for id in ["finding-1", "finding-2"] {
        assert!(page.contains(&format!("<article class=\"example\" id=\"{id}\"")));
        assert!(page.contains(&format!("\"id\":\"{id}\"")));
    }
}

#[test]
fn a_long_run_stays_small() {
    let invented = synthetic::Invented { nodes: 5, rate: 1_000.0, seconds: 40, stale: true };
    let data = invented.run();
    assert!(data.history.operations.len() > 150_000);
    let size = html(&data).unwrap().len();
    assert!(size < 3_500_000, "{size} bytes");
}

#[test]
fn what_is_missing_is_said() {
    let mut data = synthetic::consistent();
    data.convergence = None;
    data.links.clear();
    data.cluster.windows.clear();
    assert!(html(&data).unwrap().contains("the run ended before it was verified"));
    data.phases.retain(|phase| phase.name != "partition");
    data.availability = Default::default();
    data.findings.clear();
    let page = html(&data).unwrap();
    for text in [
        "Final values were not compared",
        "No probes were recorded",
        "No faults were injected",
        "Availability was not measured",
        "linearizable was not checked",
    ] {
        assert!(page.contains(text), "{text}");
    }
}

#[test]
fn not_known_is_neither_agreed_nor_refuted() {
    let mut data = synthetic::consistent();
    let reason = "n2 was never read".to_string();
    let mut finals = (data.convergence.clone().unwrap(), data.findings[1].finding.clone());
    finals.0.agreement = Agreement::Unknown { reason };
    data.replicas = Some(Replicas::of(
        &data.plan,
        &data.history,
        &Default::default(),
        &Default::default(),
        &mut finals,
    ));
    let page = html(&data).unwrap();
    assert!(page.contains("Unknown: n2 was never read."));
    assert!(!page.contains("<td>Yes") && !page.contains("No loss is visible"));
}

#[test]
fn the_story_one_counterexample_and_the_timeline_come_before_the_folds() {
    let mut data = synthetic::lost_writes();
    data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
    let page = html(&data).unwrap();
    assert_eq!(ill_formed(&page), None);
    let ids =
        ["verdict", "story", "finding-1", "timeline", "notes", "checks", "history", "finding-2"];
    let places = ids.map(|id| page.find(&format!("id=\"{id}\"")).expect(id));
    assert!(places.is_sorted() && !page.contains(" open>"), "{places:?}");
    assert!(html(&synthetic::consistent()).unwrap().contains(" open><summary><h2>Checks"));
}

#[test]
fn nodes_show_values_only_in_the_story_of_a_violation() {
    let shows_values = |mut data: RunData| {
        data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
        data.diagnosis.story.key = Some("k1".into());
        html(&data).unwrap().contains("Values of k1")
    };
    assert!(shows_values(synthetic::stale_reads()));
    assert!(!shows_values(synthetic::consistent()));
}

#[test]
fn an_unknown_outcome_has_its_fix_below_the_headline() {
    let mut data = synthetic::consistent();
    assert!(!html(&data).unwrap().contains("<b>Fix</b>"));
    data.outcome.status = Status::Unknown;
    data.outcome.reasons = vec![Reason {
        status: Status::Unknown,
        next_step: Some("<a>.yaml:4: use `for: 41s`".into()),
        ..Reason::failure(Source::Check, "available", "too few operations".into())
    }];
    let page = html(&data).unwrap();
    let header = page.split_once("</header>").unwrap().0;
    assert!(header.contains("<b>Fix</b> <span>&lt;a&gt;.yaml:4: use <code>for: 41s</code>"));
}

#[test]
fn outcomes_differ_in_words_and_in_colour() {
    for (status, expected) in [
        (Status::Pass, "status valid\">PASS<"),
        (Status::Fail, "status refuted\">FAIL<"),
        (Status::Unknown, "status unknown\">UNKNOWN<"),
    ] {
        let mut data = synthetic::consistent();
        data.outcome.status = status;
        assert!(html(&data).unwrap().contains(expected), "{expected}");
    }
}

#[test]
fn huge_values_keys_and_errors_are_abbreviated() {
    let mut data = synthetic::lost_writes();
    let before = html(&data).unwrap().len();
    let huge = "x".repeat(1_000_000);
    let value = Value::Text(huge.as_str().into());
    for finding in data.findings.iter_mut().map(|result| &mut result.finding) {
        let Validity::Invalid { witness } = &mut finding.validity else { continue };
        finding.keys[0] = huge.as_str().into();
        (witness.sentence, witness.instead) = (huge.clone(), Some(huge.clone()));
        for operation in &mut witness.operations {
            (operation.input, operation.output) = (value.clone(), value.clone());
            operation.key = Some(huge.as_str().into());
        }
    }
    let convergence = data.convergence.as_mut().unwrap();
    convergence.phantoms[0].value = value.clone();
    convergence.keys[0].key = huge.as_str().into();
    convergence.lost[0].value = value;
    let mut failed = data.history.operations.iter_mut().filter(|it| !it.answered());
    failed.next().unwrap().error = Some(huge.as_str().into());
    let after = html(&data).unwrap().len();
    assert!(after < before + 50_000, "{before} bytes became {after}");
}

#[test]
fn backticks_become_code() {
    assert_eq!(message("set `a<b`"), "set <code>a&lt;b</code>");
    assert_eq!(message("one ` alone"), "one ` alone");
}

#[test]
fn a_run_without_operations_has_a_page() {
    let mut data = synthetic::consistent();
    data.history = Default::default();
    data.availability = Default::default();
    data.cluster.windows.clear();
    data.phases.clear();
    assert_eq!(ill_formed(&html(&data).unwrap()), None);
}
