//! Reads the JSON files of a run strictly: most have one record on each line.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use serde::de::DeserializeOwned;

use crate::{Ending, RunFolder};

/// Why a record of a run cannot be trusted. It is the source of an [`io::Error`].
#[derive(Debug, thiserror::Error)]
pub enum Damage {
    #[error("line {line} of {file} is damaged")]
    Line { file: String, line: usize },
    #[error("{file} has {present} of its {recorded} lines")]
    MissingLines { file: String, present: usize, recorded: usize },
}

impl Damage {
    /// The damage that this error reports, if it does.
    pub fn of<'a>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a Damage> {
        error.downcast_ref::<io::Error>()?.get_ref()?.downcast_ref()
    }

    pub(crate) fn in_line(path: &Path, line: usize) -> io::Error {
        let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        io::Error::new(io::ErrorKind::InvalidData, Damage::Line { file, line })
    }
}

impl RunFolder {
    /// The records of a file. Empty if it is missing.
    ///
    /// # Errors
    /// If a line is damaged. Only a run that did not complete may have a partial last line.
    pub fn lines<T: DeserializeOwned>(&self, name: &str) -> io::Result<Vec<T>> {
        self.lines_at(&self.file(name))
    }

    /// As [`lines`](Self::lines), for a path.
    pub fn lines_at<T: DeserializeOwned>(&self, path: &Path) -> io::Result<Vec<T>> {
        let mut records = Vec::new();
        self.parse_lines(path, |text| serde_json::from_slice(text).map(|it| records.push(it)))?;
        Ok(records)
    }

    /// As [`lines_at`](Self::lines_at), for a file that may not fit into memory.
    pub fn parse_lines(
        &self,
        path: &Path,
        mut parse: impl FnMut(&[u8]) -> serde_json::Result<()>,
    ) -> io::Result<()> {
        let mut file = match File::open(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            file => BufReader::new(file?),
        };
        let is_complete = || self.record().is_ok_and(|it| it.ending == Some(Ending::Complete));
        let (mut line, mut text) = (1, Vec::new());
        while file.read_until(b'\n', &mut text)? > 0 {
            let is_unreadable = !text.trim_ascii().is_empty() && parse(&text).is_err();
            if is_unreadable && (text.ends_with(b"\n") || is_complete()) {
                return Err(Damage::in_line(path, line));
            }
            line += 1;
            text.clear();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;

    use super::*;

    fn read(text: &str, ending: Option<Ending>) -> Result<Vec<Vec<u8>>, String> {
        let directory = tempfile::tempdir().unwrap();
        let run = RunFolder::at(directory.path().into());
        let machine = json!({"cores": 1, "memory_mib": 1, "kernel": "6"});
        let record =
            json!({"splitbrain": "0", "started": "2026-01-01T00:00:00+00:00", "machine": machine});
        run.write_record(&crate::RunRecord { ending, ..serde_json::from_value(record).unwrap() })
            .unwrap();
        fs::write(run.file("a.jsonl"), text).unwrap();
        run.lines("a.jsonl").map_err(|error| Damage::of(&error).unwrap().to_string())
    }

    #[test]
    fn only_an_unfinished_run_may_end_in_a_partial_line() {
        let damaged = Err("line 2 of a.jsonl is damaged".into());
        assert_eq!(read("[1]\n[2", None), Ok(vec![vec![1]]));
        assert_eq!(read("[1]\n[2", Some(Ending::Complete)), damaged);
        assert_eq!(read("[1]\n[2\n[3]\n", None), damaged);
        assert_eq!(read("[1]\n{}\n", None), damaged);
        assert_eq!(read("[1]\r\n\n[2]", Some(Ending::Complete)), Ok(vec![vec![1], vec![2]]));
    }
}
