//! Copies a round's part of the files that the backend writes for the whole run, and converts their times.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::verdict::Bypass;
use splitbrain_sandbox::LinkEvent;
use splitbrain_spec::TargetSpec;
use splitbrain_store::node_logs::{LogFile, LogSize};
use splitbrain_store::{
    ADJUSTED_OPTIONS, BYPASSES, CLUSTER, LINKS, LOG, LOG_TIMES, OUTSIDE_FILES, RunFolder, SETTINGS,
    UNCONFIRMED_OPTIONS,
};

pub(super) struct Sealer {
    run: RunFolder,
    /// The bytes of each node's log that earlier rounds have, by [`LogFile::path`].
    pub logs: BTreeMap<PathBuf, u64>,
    /// The same for the other files.
    files: BTreeMap<&'static str, u64>,
    /// The last event of each link.
    links: BTreeMap<(Name, Name), LinkEvent>,
}

impl Sealer {
    pub fn new(run: &RunFolder, target: &TargetSpec) -> Sealer {
        let logs = LogFile::all(target).iter().map(|it| (it.path(), 0)).collect();
        Sealer { run: run.clone(), logs, files: BTreeMap::new(), links: BTreeMap::new() }
    }

    /// Gives everything that is new to the round that began at `start`.
    pub fn seal(&mut self, round: &RunFolder, start: Duration, is_last: bool) -> io::Result<()> {
        let mut sizes: Vec<LogSize> = self.new_records(LOG_TIMES)?;
        let starts = self.logs.clone();
        for (log, offset) in &mut self.logs {
            copy_lines(&self.run.nodes().join(log), offset, &round.nodes().join(log), is_last)?;
        }
        for it in &mut sizes {
            if let Some((first, end)) = starts.get(&it.log).zip(self.logs.get(&it.log)) {
                // An unfinished line is left to the next round, and must not seem to be missing from this one.
                it.size = it.size.min(*end).saturating_sub(*first);
            }
            it.time = it.time - start;
        }
        round.write_lines(LOG_TIMES, &sizes)?;
        copy_lines(&self.run.log(), self.files.entry(LOG).or_default(), &round.log(), is_last)?;

        let mut links =
            Vec::from_iter(self.links.values().map(|it| LinkEvent { time: Time(0), ..it.clone() }));
        for event in self.new_records::<LinkEvent>(LINKS)? {
            links.push(LinkEvent { time: event.time - start, ..event.clone() });
            self.links.insert((event.from.clone(), event.to.clone()), event);
        }
        round.write_lines(LINKS, &links)?;
        for mut bypass in self.new_records::<Bypass>(BYPASSES)? {
            bypass.time = bypass.time - start;
            round.append_bypass(&bypass)?;
        }
        for name in [ADJUSTED_OPTIONS, UNCONFIRMED_OPTIONS, SETTINGS, OUTSIDE_FILES, CLUSTER] {
            if self.run.file(name).exists() {
                fs::copy(self.run.file(name), round.file(name))?;
            }
        }
        Ok(())
    }

    fn new_records<T: DeserializeOwned>(&mut self, name: &'static str) -> io::Result<Vec<T>> {
        let (path, mut text) = (self.run.file(name), Vec::new());
        if path.exists() {
            new_lines(&path, self.files.entry(name).or_default(), &mut text, false)?;
        }
        Ok(serde_json::Deserializer::from_slice(&text).into_iter().collect::<Result<_, _>>()?)
    }
}

/// A log that the run could not collect is missing from its rounds too.
fn copy_lines(from: &Path, offset: &mut u64, to: &Path, is_last: bool) -> io::Result<()> {
    let Some(directory) = to.parent().filter(|_| from.exists()) else { return Ok(()) };
    fs::create_dir_all(directory)?;
    new_lines(from, offset, &mut BufWriter::new(File::create(to)?), is_last)
}

/// An unfinished line is left to the next round, so that no error pattern is split.
fn new_lines(from: &Path, offset: &mut u64, to: &mut impl Write, is_last: bool) -> io::Result<()> {
    let (mut file, mut line) = (BufReader::new(File::open(from)?), Vec::new());
    let end = file.get_ref().metadata()?.len();
    file.seek(SeekFrom::Start(*offset))?;
    while *offset < end
        && file.read_until(b'\n', &mut line)? > 0
        && (is_last || line.ends_with(b"\n"))
    {
        to.write_all(&line)?;
        *offset += line.len() as u64;
        line.clear();
    }
    to.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_of_a_log_is_in_one_round_and_no_line_is_split() {
        let (mut log, mut offset) = (tempfile::NamedTempFile::new().unwrap(), 0);
        for (written, is_last, copied) in
            [("a\npan", false, "a\n"), ("", false, ""), ("ic\nb", true, "panic\nb")]
        {
            log.write_all(written.as_bytes()).unwrap();
            let mut part = Vec::new();
            new_lines(log.path(), &mut offset, &mut part, is_last).unwrap();
            assert_eq!(part, copied.as_bytes());
        }
    }
}
