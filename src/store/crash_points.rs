//! `crash-points.jsonl`: the distinct calls that the simulated disks of a run saw.

use std::io;

use serde::{Deserialize, Serialize};

use super::{CRASH_POINTS, Call, RunFolder};

/// A call at which a `file` trigger can fire.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CrashPoint {
    /// A pattern for the trigger's `file`. For a rename it matches the new name.
    pub file: String,
    pub call: Call,
    /// Summed over all nodes.
    pub count: u64,
    /// Set for the writes to a file that lost data, was opened again and never had a sync, and for the renames that
    /// no sync of their directory ever followed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub never_synced: bool,
}

impl CrashPoint {
    pub fn new(file: impl Into<String>, call: Call, count: u64) -> CrashPoint {
        CrashPoint { file: file.into(), call, count, never_synced: false }
    }
}

impl RunFolder {
    /// Sorted by file and call. Empty if the run had no simulated disk.
    pub fn crash_points(&self) -> io::Result<Vec<CrashPoint>> {
        self.lines(CRASH_POINTS)
    }

    pub fn write_crash_points(&self, points: &[CrashPoint]) -> io::Result<()> {
        let mut lines = String::new();
        for point in points {
            lines += &serde_json::to_string(point)?;
            lines.push('\n');
        }
        self.write(CRASH_POINTS, lines.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_are_stored_one_per_line() {
        let folder = tempfile::tempdir().unwrap();
        let run = RunFolder::at(folder.path().to_path_buf());
        assert_eq!(run.crash_points().unwrap(), []);
        let points = [CrashPoint::new("*.snap", Call::Rename, 3)];
        run.write_crash_points(&points).unwrap();
        assert_eq!(run.crash_points().unwrap(), points);
        let text = std::fs::read_to_string(folder.path().join(CRASH_POINTS)).unwrap();
        assert_eq!(text, "{\"file\":\"*.snap\",\"call\":\"rename\",\"count\":3}\n");
    }
}
