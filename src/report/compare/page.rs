//! The page of a comparison. It needs no other file, so that it can be sent.

use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use askama::Template;
use splitbrain_analysis::{Course, RunData};
use splitbrain_support::text::{self, direction};

use super::{Comparison, Digest, Row};
use crate::page::sparkline;
use crate::result::TestResult;
use crate::sections::overview::Overview;
use crate::sections::remedy;

/// The most columns of the list of a run's faults.
const FAULTS: usize = 400;

#[derive(Template)]
#[template(path = "compare.html")]
struct Page<'a> {
    title: String,
    /// One for each workload.
    parts: Vec<Part<'a>>,
}

struct Part<'a> {
    comparison: &'a Comparison,
    digest: &'a Digest,
    runs: [Run<'a>; 2],
    /// What a changed setting gains and costs, if the first run's failure suggested it.
    remedy: Option<String>,
    /// The recorded settings that are the same in both runs.
    settings: Vec<(String, String)>,
}

struct Run<'a> {
    name: &'a str,
    /// The address of its page.
    link: String,
    date: &'a str,
    faults: String,
    downtime: Option<String>,
    /// HTML.
    sparklines: String,
    result: TestResult,
}

/// The comparison of one workload in two runs.
pub struct Compared<'a> {
    pub runs: [&'a RunData; 2],
    pub courses: [&'a Course; 2],
    pub comparison: Comparison,
    pub digest: Digest,
}

/// The run's page, relative to the directory of this one.
fn link(directory: &Path, data: &RunData) -> String {
    let absolute = |path: &Path| std::path::absolute(path).unwrap_or_default();
    let page =
        Path::new(&data.scope.folder).join(data.own_directory()).join(splitbrain_store::REPORT);
    let (from, to) = (absolute(directory), absolute(&page));
    let shared = from.iter().zip(&to).take_while(|(one, other)| one == other).count();
    let up: PathBuf = from.iter().skip(shared).map(|_| "..").collect();
    text::url_path(up.join(to.iter().skip(shared).collect::<PathBuf>()).as_os_str().as_bytes())
}

impl<'a> Part<'a> {
    fn of(
        Compared { runs, courses, comparison, digest }: &'a Compared<'_>,
        directory: &Path,
    ) -> askama::Result<Part<'a>> {
        let run = |position: usize| -> askama::Result<Run<'a>> {
            let data: &'a RunData = runs[position];
            let Overview { faults, downtime, .. } = Overview::of(data);
            let faults = faults.iter().map(|it| format!("{} for {}", it.name, it.length));
            Ok(Run {
                name: &digest.names[position],
                link: link(directory, data),
                date: &data.scope.date,
                faults: text::fit(&Vec::from_iter(faults).join("; "), FAULTS),
                downtime,
                sparklines: sparkline::html(courses[position])?,
                result: TestResult::of_run(data),
            })
        };
        let later = BTreeMap::from_iter(runs[1].recorded_settings.pairs());
        let mut settings = runs[0].recorded_settings.pairs();
        settings.retain(|(name, value)| later.get(name) == Some(value));
        let remedy = remedy::tried_in(runs[0], runs[1]);
        Ok(Part { comparison, digest, runs: [run(0)?, run(1)?], remedy, settings })
    }

    /// The rows of the digest, and then all rows.
    fn tables(&self) -> [&[Row]; 2] {
        [&self.digest.rows, &self.comparison.rows]
    }
}

pub fn html(all: &[Compared<'_>], directory: &Path) -> askama::Result<String> {
    let title = all.first().map_or(String::new(), |it| it.digest.names.join(" compared with "));
    let parts = all.iter().map(|it| Part::of(it, directory)).collect::<askama::Result<Vec<_>>>()?;
    Ok(direction::visible(&Page { title, parts }.render()?))
}
