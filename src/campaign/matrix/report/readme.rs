//! The two files of `matrix --readme`: a Markdown page, and the data file beside it.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::Context;

use super::markdown::{self, Rendered};
use super::measurements::Measurements;
use crate::matrix::System;

#[derive(Debug)]
pub struct Readme {
    path: PathBuf,
    page: String,
    stored: Measurements,
}

impl Readme {
    /// Reads the page and its data file, which need not exist yet.
    ///
    /// # Errors
    /// One of them cannot be read.
    pub fn open(path: &Path) -> anyhow::Result<Readme> {
        let page = fs::read_to_string(path).with_context(|| path.display().to_string())?;
        let data = data_file(path);
        let stored = match fs::read_to_string(&data) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Measurements::default()),
            json => json.map_err(Into::into).and_then(|json| Measurements::parse(&json)),
        };
        let stored = stored
            .with_context(|| format!("cannot read the measurements in {}", data.display()))?;
        Ok(Readme { path: path.into(), page, stored })
    }

    /// The page as its data file renders it.
    ///
    /// # Errors
    /// The page has no markers.
    pub fn rendered(&self) -> anyhow::Result<String> {
        Ok(self.render(&self.stored)?.text)
    }

    /// Adds the results to the data file, and renders the page from it. Returns a warning for each table that
    /// had rows of another origin.
    ///
    /// # Errors
    /// The page has no markers, or a file cannot be written.
    pub fn update(self, systems: &[System]) -> anyhow::Result<Vec<String>> {
        let mut measurements = self.stored.clone();
        measurements.update(systems);
        let Rendered { text, moved } = self.render(&measurements)?;
        let (data, json) =
            (data_file(&self.path), serde_json::to_string_pretty(&measurements)? + "\n");
        for (path, text) in [(&data, json), (&self.path, text)] {
            fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;
        }
        let warning = |table| {
            format!(
                "{}: {table} had rows that {} lacks, so its previous text is now below its end marker. \
                 Delete that copy when you no longer need those rows",
                self.path.display(),
                data.display()
            )
        };
        Ok(moved.into_iter().map(warning).collect())
    }

    fn render(&self, measurements: &Measurements) -> anyhow::Result<Rendered> {
        markdown::render(&self.page, &self.stored, measurements)
            .with_context(|| self.path.display().to_string())
    }
}

/// The suffix keeps it apart from `matrix.json` and from the user's own files.
fn data_file(page: &Path) -> PathBuf {
    page.with_extension("matrix.json")
}
