//! An append-only file of JSON lines: what a replica has to know after a restart, also after a power cut.
//!
//! What is appended at once is one line, and on the disk before anything else happens, so the last line
//! alone can be damaged.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::bug::Bug;

/// With acknowledge-before-write: so many bytes are written at once.
const ENOUGH: usize = 1 << 16;

/// A journal of records of one type.
#[derive(Debug)]
pub struct Journal<T> {
    file: File,
    path: PathBuf,
    /// Some bugs are in what it does.
    bug: Bug,
    /// For acknowledge-before-write: what has yet to be written.
    gathered: Vec<u8>,
    record: PhantomData<fn(T)>,
}

impl<T: Serialize + DeserializeOwned> Journal<T> {
    /// Opens the file, creating it if need be, and returns what is in it. A damaged last line was
    /// being written when the process died or the power went: it is cut off, since nobody can have
    /// been told of it.
    pub fn open(path: &Path, bug: Bug) -> io::Result<(Journal<T>, Vec<T>)> {
        let mut file =
            OpenOptions::new().create(true).read(true).append(true).truncate(false).open(path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        if bug == Bug::ApplyTornEntry {
            bytes = completed(&bytes);
            overwrite(&mut file, &bytes)?;
        }
        let (mut records, mut whole) = (Vec::new(), 0);
        for line in bytes.split_inclusive(|byte| *byte == b'\n') {
            let is_last = whole + line.len() == bytes.len();
            match serde_json::from_slice::<Vec<T>>(line) {
                Ok(some) if line.ends_with(b"\n") => records.extend(some),
                Err(error) if !is_last && bug != Bug::AppendAfterTornEntry => {
                    return Err(error.into());
                }
                _ => break,
            }
            whole += line.len();
        }
        match bug {
            Bug::AppendAfterTornEntry => {}
            Bug::RecoverInPlace => overwrite(&mut file, &bytes[..whole])?,
            _ => file.set_len(whole as u64)?,
        }
        file.sync_all()?;
        // The name has to outlive a power cut too.
        sync_directory_of(path)?;
        let journal =
            Journal { file, path: path.into(), bug, gathered: Vec::new(), record: PhantomData };
        Ok((journal, records))
    }

    /// Writes one record.
    pub fn append(&mut self, record: &T) {
        self.append_all(std::slice::from_ref(record));
    }

    /// Writes one record that may be gone after a power cut, without waiting for the disk.
    pub fn append_soon(&mut self, record: &T) {
        self.keep(std::slice::from_ref(record), false);
    }

    /// Writes some records at once. A node that cannot keep its promises must not make any: if
    /// the disk fails, the process ends.
    pub fn append_all(&mut self, records: &[T]) {
        self.keep(records, self.bug != Bug::AcknowledgeBeforeFsync);
    }

    /// Atomically replaces all records.
    ///
    /// # Errors
    /// If the new file cannot be written. The journal is unchanged then.
    pub fn rewrite(&mut self, records: &[T]) -> io::Result<()> {
        let mut line = serde_json::to_vec(records)?;
        line.push(b'\n');
        if self.bug == Bug::DefragmentInPlace {
            OpenOptions::new().write(true).open(&self.path)?.write_all(&line)?;
            self.file.set_len(line.len() as u64)?;
            return self.file.sync_all();
        }
        let temporary = self.path.with_extension("new");
        let mut file = OpenOptions::new().create(true).append(true).open(&temporary)?;
        overwrite(&mut file, &line)?;
        file.sync_all()?;
        std::fs::rename(&temporary, &self.path)?;
        self.file = file;
        // A power cut could undo the rename, and with it every later record.
        if let Err(error) = sync_directory_of(&self.path) {
            exit(&error);
        }
        Ok(())
    }

    fn keep(&mut self, records: &[T], waits: bool) {
        if let Err(error) = self.try_keep(records, waits)
            && self.bug != Bug::IgnoreDiskErrors
        {
            exit(&error);
        }
    }

    fn try_keep(&mut self, records: &[T], waits: bool) -> io::Result<()> {
        let mut line = serde_json::to_vec(records)?;
        line.push(b'\n');
        if self.bug == Bug::AcknowledgeBeforeWrite {
            self.gathered.append(&mut line);
            if self.gathered.len() < ENOUGH {
                return Ok(());
            }
            line = std::mem::take(&mut self.gathered);
        }
        if self.bug == Bug::ApplyTornEntry {
            let value = line.iter().rposition(|byte| *byte == b':');
            line.truncate(value.map_or(0, |colon| colon + 1));
            line.push(b'\n');
        }
        self.file.write_all(&line)?;
        if waits { self.file.sync_data() } else { Ok(()) }
    }
}

/// Not atomic: a crash can leave the file empty.
fn overwrite(file: &mut File, bytes: &[u8]) -> io::Result<()> {
    file.set_len(0)?;
    file.write_all(bytes)
}

fn sync_directory_of(path: &Path) -> io::Result<()> {
    File::open(path.parent().unwrap_or(path))?.sync_all()
}

fn exit(error: &io::Error) -> ! {
    eprintln!("cannot write the journal: {error}. The node exits.");
    std::process::exit(1)
}

/// With apply-torn-entry operations are written without their value, which is to follow and never does. They
/// count all the same, with what is there in its place.
fn completed(bytes: &[u8]) -> Vec<u8> {
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    let complete = |line: &[u8]| match line.strip_suffix(b":\n") {
        Some(beginning) => [beginning, b":0}}]\n"].concat(),
        None => line.to_vec(),
    };
    lines.flat_map(complete).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_appended_is_read_again_and_a_torn_end_is_cut_off() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let (mut journal, records) = Journal::<(String, i64)>::open(&path, Bug::None).unwrap();
        assert!(records.is_empty());
        journal.append(&("x".into(), 1));
        journal.append(&("y".into(), 2));
        drop(journal);
        // What was being written, and what a disk makes of it that writes sector by sector.
        for torn in [&b"[[\"z\","[..], b"[[\"z\",3]]", b"[[\0\0\0,3]]\n", b"\0\0\0"] {
            OpenOptions::new().append(true).open(&path).unwrap().write_all(torn).unwrap();
            let (_, records) = Journal::<(String, i64)>::open(&path, Bug::None).unwrap();
            assert_eq!(records, [("x".into(), 1), ("y".into(), 2)], "{torn:?}");
        }
        let (mut journal, _) = Journal::<(String, i64)>::open(&path, Bug::None).unwrap();
        journal.append_all(&[("z".into(), 3), ("z".into(), 4)]);
        let (_, records) = Journal::<(String, i64)>::open(&path, Bug::None).unwrap();
        assert_eq!(records[2..], [("z".into(), 3), ("z".into(), 4)]);
    }

    #[test]
    fn what_was_gathered_is_lost_with_the_process() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let (mut journal, _) = Journal::<i64>::open(&path, Bug::AcknowledgeBeforeWrite).unwrap();
        journal.append(&1);
        drop(journal);
        assert!(Journal::<i64>::open(&path, Bug::None).unwrap().1.is_empty());
    }

    #[test]
    fn append_after_torn_entry_loses_later_entries_in_the_second_recovery() {
        for (bug, expected) in [(Bug::None, &[1, 3, 4][..]), (Bug::AppendAfterTornEntry, &[1])] {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("journal");
            std::fs::write(&path, "[1]\n[2").unwrap();
            let (mut journal, _) = Journal::<i64>::open(&path, bug).unwrap();
            journal.append(&3);
            journal.append(&4);
            assert_eq!(Journal::<i64>::open(&path, bug).unwrap().1, expected);
        }
    }

    #[test]
    fn a_damaged_line_in_the_middle_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        std::fs::write(&path, "[[\"x\",1]]\nrubbish\n[[\"y\",2]]\n").unwrap();
        assert!(Journal::<(String, i64)>::open(&path, Bug::None).is_err());
    }
}
