//! `junit.xml`, for CI servers.
//!
//! Each reason for a failure is a JUnit failure, each reason for unknown an error, and an excused check is skipped.

use quick_junit::{NonSuccessKind, Report, SerializeError, TestCase, TestCaseStatus, TestSuite};
use splitbrain_analysis::{FailureCause, RunData, Status};
use splitbrain_spec::Note;
use splitbrain_support::text::{self, is_xml};

use super::{Case, TestResult};

/// The file of a run.
pub fn junit(data: &RunData) -> Result<String, SerializeError> {
    document(&TestResult::of_run(data))
}

/// Characters that XML forbids become U+FFFD.
pub fn document(result: &TestResult) -> Result<String, SerializeError> {
    let mut report = Report::new("splitbrain");
    report.add_test_suites(suites(result, &[]));
    Ok(report.to_string()?.replace(|c| !is_xml(c), "\u{fffd}"))
}

/// A result with a name is one suite, with the cases of its parts. Any other has the suites of its parts. Its own
/// notes hold for all its parts.
fn suites(result: &TestResult, inherited: &[String]) -> Vec<TestSuite> {
    let parts = result.parts.iter().map(|(_, part)| part);
    let own = Note::condensed(result.own_notes.clone()).into_iter().map(|it| it.message);
    let shared = Vec::from_iter(inherited.iter().cloned().chain(own));
    let Some(name) = &result.name else {
        return parts.flat_map(|part| suites(part, &shared)).collect();
    };
    let caveats = |of: &TestResult| {
        let mut all = of.caveats();
        all.retain(|it| !shared.contains(it));
        [shared.clone(), all].concat()
    };
    // Jenkins splits a class name into a package and a class at its last dot.
    let class = name.replace('.', "_");
    let mut suite = TestSuite::new(name.as_str());
    suite.time = result.duration;
    suite.add_property(("outcome", result.outcome.status.as_str()));
    suite.add_property(("headline", result.outcome.headline.as_str()));
    suite.add_properties(result.properties.iter().map(|(name, it)| (name.as_str(), it.as_str())));
    suite.add_properties(result.description.iter().map(|it| ("name", it.as_str())));
    suite.add_property(("command", result.command.as_str()));
    suite.add_properties(caveats(result).iter().map(|it| ("caveat", it.as_str())));
    for owner in parts.chain([result]) {
        let mut footer = Vec::from_iter(caveats(owner).iter().map(|it| format!("caveat: {it}")));
        footer.extend((!owner.command.is_empty()).then(|| format!("reproduce: {}", owner.command)));
        // The cause of a whole is that of one of its parts.
        let explained = headline_case(owner).filter(|_| !owner.parts.iter().any(has_cause));
        for (position, case) in owner.cases.iter().enumerate() {
            let cause = owner.outcome.cause.iter().filter(|_| explained == Some(position));
            let footer = Vec::from_iter(cause.flat_map(cause_lines).chain(footer.iter().cloned()));
            let mut element = TestCase::new(case.name.as_str(), status(case, &footer));
            element.set_classname(class.as_str()).set_time(owner.duration.unwrap_or_default());
            let output = [&case.output].into_iter().chain(&case.evidence).chain(&footer);
            element.set_system_out(text::ended(&Vec::from_iter(output.cloned())).trim());
            suite.add_test_case(element);
        }
    }
    vec![suite]
}

fn has_cause((_, part): &(String, TestResult)) -> bool {
    part.outcome.cause.is_some()
}

fn cause_lines(cause: &FailureCause) -> Vec<String> {
    let mut lines =
        vec![format!("cause: {}", cause.text), format!("fix: {}", cause.fix_with_price())];
    lines.extend(
        cause.experiments.iter().map(|it| format!("experiment: {}: {}", it.change, it.result())),
    );
    lines.extend(cause.source.iter().map(|it| format!("source: {it}")));
    lines.extend(cause.next.iter().map(|it| format!("next: {it}")));
    lines
}

/// The position of the failed case that the cause is about: that of the headline, or else the first.
fn headline_case(result: &TestResult) -> Option<usize> {
    let reasons =
        || result.cases.iter().map(|it| it.reason.as_ref().filter(|it| it.status == Status::Fail));
    let first = result.outcome.reasons.first();
    let of_headline = reasons().position(|it| it.is_some() && it == first);
    of_headline.or_else(|| reasons().position(|it| it.is_some()))
}

/// The text repeats the message and the `footer`, because GitLab shows neither attributes nor properties.
fn status(case: &Case, footer: &[String]) -> TestCaseStatus {
    if let Some(why) = &case.skipped {
        let mut status = TestCaseStatus::skipped();
        status.set_message(why.as_str());
        return status;
    }
    let Some(reason) = &case.reason else { return TestCaseStatus::success() };
    let mut status = TestCaseStatus::non_success(match reason.status {
        Status::Fail => NonSuccessKind::Failure,
        _ => NonSuccessKind::Error,
    });
    let mut lines = vec![reason.message.clone()];
    lines.extend(case.evidence.iter().filter(|it| **it != reason.message).cloned());
    lines.extend(reason.next_step.iter().map(|step| format!("fix: {step}")));
    lines.extend_from_slice(footer);
    status.set_type(case.kind.as_str()).set_description(lines.join("\n"));
    status.set_message(reason.message.lines().next().unwrap_or_default());
    status
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn it_parses_and_counts_what_failed() {
        let written = junit(&synthetic::stale_reads()).unwrap();
        let report = Report::deserialize_from_str(&written).unwrap();
        let suite = &report.test_suites[0];
        assert_eq!((suite.tests, suite.failures, suite.errors), (4, 1, 0));
        let names: Vec<&str> = suite.test_cases.iter().map(|case| case.name.as_str()).collect();
        assert_eq!(names, ["linearizable", "convergent", "available", "verdict"]);
    }

    #[test]
    fn a_class_name_has_no_version_and_no_dot() {
        let mut data = synthetic::stale_reads();
        data.scope.workload = "leader.v2".into();
        let written = junit(&data).unwrap();
        assert!(written.contains(r#"classname="leader_v2 on etcd""#), "{written}");
        assert!(written.contains(r#"name="version" value="3.4.23""#), "{written}");
    }

    #[test]
    fn what_was_expected_is_no_failure_and_a_limit_is_a_case() {
        let mut data = synthetic::with_a_retired_key(synthetic::stale_reads());
        data.plan.workload.expect = vec!["neither".parse().unwrap()];
        let limit =
            |limit: &str| splitbrain_analysis::judge::limits::judge(&limit.parse().unwrap(), &data);
        data.limits = ["lost=0", "stale<1%"].map(limit).to_vec();
        let data = synthetic::decided(data);
        let report = Report::deserialize_from_str(&junit(&data).unwrap()).unwrap();
        let failed = |case: &&TestCase| matches!(case.status, TestCaseStatus::NonSuccess { .. });
        let failed: Vec<&TestCase> =
            report.test_suites[0].test_cases.iter().filter(failed).collect();
        assert_eq!(failed.len(), 1, "{failed:?}");
        assert_eq!(failed[0].name.as_str(), "stale<1%");
    }

    #[test]
    fn the_case_of_a_part_has_its_own_notes_and_those_of_the_whole_once() {
        let notes = |all: &[&str]| Vec::from_iter(all.iter().map(|it| Note::warning(*it)));
        let part = |own: &[&str]| {
            let cases = vec![Case::new("case", None, "", "")];
            (String::new(), TestResult { own_notes: notes(own), cases, ..TestResult::default() })
        };
        let whole = TestResult {
            name: Some("hunt".into()),
            own_notes: notes(&["whole"]),
            parts: vec![part(&[]), part(&["part", "whole"])],
            ..TestResult::default()
        };
        let report = Report::deserialize_from_str(&document(&whole).unwrap()).unwrap();
        let cases = report.test_suites[0].test_cases.iter();
        let outputs = Vec::from_iter(cases.map(|it| it.system_out.as_ref().unwrap().as_str()));
        assert_eq!(outputs, ["caveat: whole", "caveat: whole\ncaveat: part"]);
    }

    #[test]
    fn the_cause_of_a_part_is_in_its_own_case_only() {
        let mut data = synthetic::stale_reads();
        data.outcome.cause = splitbrain_analysis::explain::cause::of_run(&data);
        let failed = |name: &str| {
            let mut result = TestResult::default();
            result.cases.push(Case::new(name, data.outcome.reasons.first(), "invalid", ""));
            result.outcome.cause.clone_from(&data.outcome.cause);
            result
        };
        let parts = vec![(String::new(), failed("finding"))];
        let whole = TestResult { name: Some("hunt".into()), parts, ..failed("search") };
        let report = Report::deserialize_from_str(&document(&whole).unwrap()).unwrap();
        let cases = report.test_suites[0].test_cases.iter();
        let has_cause = |it: &&TestCase| it.system_out.iter().any(|it| it.contains("cause: "));
        assert_eq!(Vec::from_iter(cases.filter(has_cause).map(|it| it.name.as_str())), ["finding"]);
    }

    #[test]
    fn characters_that_xml_forbids_are_replaced() {
        let name = Some("a\u{fffe}\u{ffff}\u{10000}".into());
        let written = document(&TestResult { name, ..TestResult::default() }).unwrap();
        assert!(written.contains("a\u{fffd}\u{fffd}\u{10000}"), "{written}");
    }

    #[test]
    fn hostile_text_does_not_break_it() {
        let written = junit(&synthetic::hostile()).unwrap();
        assert!(!written.contains("<script>"));
        let report = Report::deserialize_from_str(&written).unwrap();
        assert_eq!(report.test_suites[0].failures, 2);
    }
}
