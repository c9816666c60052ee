//! `results/suite`: the JUnit file and the index page of the latest suite.

use std::path::{Path, PathBuf};
use std::{fs, io};

use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use crate::analysis::Status;
use crate::campaign::batch::{Batch, BatchRun, Brief, Job};
use crate::campaign::index::{INDEX, Index, Row, stored_junit};
use crate::report::junit::document;
use crate::store::{JUNIT, write_atomically};

const DIRECTORY: &str = "suite";

pub struct Reports<'a> {
    results: &'a Path,
}

impl<'a> Reports<'a> {
    /// Removes those of an earlier suite, so that one that is rejected or killed leaves no stale pass.
    pub fn remove(results: &Path) -> io::Result<()> {
        let stale = [JUNIT, INDEX].map(|name| results.join(DIRECTORY).join(name));
        stale.iter().filter(|file| file.exists()).try_for_each(fs::remove_file)
    }

    pub fn create(results: &'a Path) -> io::Result<Reports<'a>> {
        fs::create_dir_all(results.join(DIRECTORY)).map(|()| Reports { results })
    }

    /// Returns the path of the index page.
    pub fn write(&self, jobs: &[Job], batch: &Batch) -> io::Result<PathBuf> {
        let directory = self.results.join(DIRECTORY);
        let junit = document(jobs.iter().flat_map(|job| suites(job, batch.result(job))));
        write_atomically(&directory, JUNIT, junit.map_err(io::Error::other)?.as_bytes())?;
        let mut rows = Vec::from_iter(jobs.iter().map(|job| Row::of_job(job, batch.result(job))));
        rows.sort_by_key(|row| std::cmp::Reverse(row.status.unwrap_or(Status::Unknown)));
        let (results, lead) =
            (&self.results.canonicalize()?, &format!("{}.", batch.outcome.headline));
        Index { title: "Suite", lead, results, to_results: "../", rows: &rows }
            .write(&directory)?;
        Ok(directory.join(INDEX))
    }
}

/// The run's own suites, under names that are unique in the file.
fn suites(job: &Job, run: Option<&BatchRun>) -> Vec<TestSuite> {
    let stored = run.and_then(|it| stored_junit(it.directory.as_ref()?));
    let mut suites = stored.unwrap_or_else(|| vec![without_file(job, run)]);
    if let Some(run) = run.filter(|it| it.known_failure.is_some()) {
        mark_known_failure(&mut suites, &run.outcome);
    }
    for suite in &mut suites {
        suite.name = format!("{}: {}", job.run.name, suite.name.as_str()).into();
        for case in &mut suite.test_cases {
            case.set_classname(suite.name.clone());
        }
    }
    suites
}

/// The failed cases are skipped, as pytest reports an `xfail`, unless the run fails the suite. A further case says
/// whether it failed as it must.
fn mark_known_failure(suites: &mut [TestSuite], outcome: &Brief) {
    let Some(suite) = suites.first_mut() else { return };
    for case in suite.test_cases.iter_mut().filter(|_| outcome.status != Status::Fail) {
        if let TestCaseStatus::NonSuccess { kind: NonSuccessKind::Failure, description, .. } =
            &case.status
        {
            let (message, ty) = (Some("known failure".into()), None);
            case.status = TestCaseStatus::Skipped { message, ty, description: description.clone() };
            suite.failures -= 1;
            suite.disabled += 1;
        }
    }
    let mut status = case_status(Some(outcome.status));
    status.set_message(outcome.headline.as_str()).set_description(outcome.headline.as_str());
    suite.add_test_case(TestCase::new("known-failure", status));
}

fn case_status(status: Option<Status>) -> TestCaseStatus {
    match status {
        Some(Status::Pass) => TestCaseStatus::success(),
        Some(Status::Fail) => TestCaseStatus::non_success(NonSuccessKind::Failure),
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    }
}

fn without_file(job: &Job, run: Option<&BatchRun>) -> TestSuite {
    let mut status = case_status(run.map(|it| it.outcome.status));
    status.set_message(run.map_or("not completed", |it| it.outcome.headline.as_str()));
    let mut suite = TestSuite::new(job.run.plan.target.name.as_str());
    suite.add_test_case(TestCase::new("verdict", status));
    suite
}
