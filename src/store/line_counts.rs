//! Detects records that were deleted or cut between two lines, which their readers cannot notice.
//!
//! It counts lines instead of bytes, because a bundle replaces secrets in them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

use splitbrain_spec::RunSpec;

use crate::files::*;
use crate::{Damage, RunFolder};

/// The files on which the outcome depends.
const COUNTED: [&str; 14] = [
    RECORD,
    HISTORY,
    APPLICATION_HISTORY,
    LINKS,
    PARTITIONS,
    FAULTS,
    TRIGGERS,
    PROCESSES,
    PROBES,
    LEADERS,
    SHARD_LEADERS,
    BYPASSES,
    COMMAND,
    COMMAND_FAULTS,
];

/// By the path within the run's directory.
type Counts = BTreeMap<PathBuf, usize>;

impl RunFolder {
    /// Stores the number of lines in each record. Call it when the run has ended.
    pub fn count_lines(&self, plan: &RunSpec) -> io::Result<()> {
        let files = |view: &RunSpec| COUNTED.map(|name| self.view(view).file(name));
        let mut counts = Counts::new();
        // The workloads of a run share most files.
        for path in BTreeSet::from_iter(plan.views().iter().flat_map(files)) {
            let name = path.strip_prefix(&self.path).unwrap_or(&path);
            counts.insert(name.into(), lines_in(&path)?);
        }
        counts.retain(|_, lines| *lines > 0);
        self.write_json(LINE_COUNTS, &counts)
    }

    /// # Errors
    /// If a record has fewer lines than [`count_lines`](Self::count_lines) found.
    pub fn verify_lines(&self) -> io::Result<()> {
        for (name, recorded) in self.read_json_or_default::<Counts>(LINE_COUNTS)? {
            let path = self.path.join(&name);
            let present = lines_in(&path)?;
            // A compressed history has a checksum.
            let is_compressed =
                name.ends_with(HISTORY) && path.with_file_name(COMPRESSED_HISTORY).exists();
            if present < recorded && !is_compressed {
                let file = name.display().to_string();
                let damage = Damage::MissingLines { file, present, recorded };
                return Err(io::Error::new(io::ErrorKind::InvalidData, damage));
            }
        }
        Ok(())
    }
}

fn lines_in(path: &Path) -> io::Result<usize> {
    let mut file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(0),
        file => BufReader::new(file?),
    };
    let mut lines = 0;
    while file.skip_until(b'\n')? > 0 {
        lines += 1;
    }
    Ok(lines)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use splitbrain_spec::sample;

    use super::*;

    #[test]
    fn a_record_that_lost_lines_is_named() {
        let directory = tempfile::tempdir().unwrap();
        let run = RunFolder::at(directory.path().into());
        let damage = || run.verify_lines().map_err(|it| Damage::of(&it).unwrap().to_string());
        run.write(LEADERS, b"1\n2\n3\n").unwrap();
        assert_eq!(damage(), Ok(()));
        run.count_lines(&sample::of_three_nodes()).unwrap();

        run.write(LEADERS, b"1\r\n2\r\n3").unwrap();
        assert_eq!(damage(), Ok(()));
        run.write(LEADERS, b"1\n3\n").unwrap();
        assert_eq!(damage(), Err("leaders.jsonl has 2 of its 3 lines".into()));
        fs::remove_file(run.file(LEADERS)).unwrap();
        assert_eq!(damage(), Err("leaders.jsonl has 0 of its 3 lines".into()));
    }
}
