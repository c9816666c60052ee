//! `results/suite`: the JUnit file and the index page of the latest suite.

use std::path::{Path, PathBuf};
use std::{fs, io};

use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use crate::analysis::Status;
use crate::campaign::batch::{Batch, BatchRun, Job};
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
    for suite in &mut suites {
        suite.name = format!("{}: {}", job.run.name, suite.name.as_str()).into();
        for case in &mut suite.test_cases {
            case.set_classname(suite.name.clone());
        }
    }
    suites
}

fn without_file(job: &Job, run: Option<&BatchRun>) -> TestSuite {
    let mut status = match run.map(|it| it.outcome.status) {
        Some(Status::Pass) => TestCaseStatus::success(),
        Some(Status::Fail) => TestCaseStatus::non_success(NonSuccessKind::Failure),
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_message(run.map_or("not completed", |it| it.outcome.headline.as_str()));
    let mut suite = TestSuite::new(job.run.plan.target.name.as_str());
    suite.add_test_case(TestCase::new("verdict", status));
    suite
}
