//! Reading histories from files, on all cores.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{self, Scope};

use splitbrain_checkers::format::{
    self, Chunk, Format, FormatError, Joiner, Reading, Recorded, jsonl,
};

use super::budget::{Budget, cost_of_text};
use super::cores;
use super::unpack::{IsCut, unpack};
use crate::support::memory::{Headroom, headroom};

/// Bytes of one block of lines. Small, so that its events are still in the cache when they are
/// joined.
const BLOCK: usize = 512 << 10;

/// Blocks that each core has to do or has done, and that are not joined yet.
const DEPTH: usize = 2;

/// Why a file could not be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    File(#[from] io::Error),
    /// It could, and is no history.
    #[error(transparent)]
    Format(#[from] FormatError),
}

/// Reads a history in any format that we know, packed or not, as [`read_recorded`].
pub fn read(path: &Path) -> Result<Reading, ReadError> {
    read_recorded(path).map(|recorded| recorded.reading)
}

/// Reads a history and says how. JSON lines are read block by block, parsed on all cores and joined
/// in order meanwhile, so a long file is never in memory as a whole; but for one whose events do
/// not stand as they happened.
///
/// # Errors
/// The file cannot be read or is no history. [`io::ErrorKind::OutOfMemory`] if it needs more than two
/// thirds of the memory that the host, the cgroup and the rlimits leave.
pub fn read_recorded(path: &Path) -> Result<Recorded, ReadError> {
    read_within(path, headroom())
}

fn read_within(path: &Path, headroom: Headroom) -> Result<Recorded, ReadError> {
    let source = Source::open(path, headroom)?;
    let is_cut = source.is_cut.clone();
    let mut recorded = match source.read_lines()? {
        Some(reading) => Recorded { reading, notes: Vec::new(), second_run: None },
        None => format::read_recorded(&source.read_all()?)?,
    };
    if is_cut.get() {
        recorded
            .notes
            .push("the compressed file is truncated; the intact part was read".to_owned());
    }
    Ok(recorded)
}

/// The bytes of a file, decompressed. The memory limit is that of [`read_recorded`].
pub fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    Source::open(path, headroom())?.read_all()
}

/// A file that may have to be read twice.
struct Source<'p> {
    path: &'p Path,
    /// What comes from a pipe comes only once.
    kept: Option<Vec<u8>>,
    size: u64,
    is_cut: IsCut,
    headroom: Headroom,
}

impl<'p> Source<'p> {
    fn open(path: &'p Path, mut headroom: Headroom) -> io::Result<Source<'p>> {
        let file = File::open(path)?;
        let metadata = file.metadata()?;
        let (mut kept, mut size) = (None, metadata.len());
        if !metadata.is_file() {
            let pipe = Blocks::new(Box::new(file), Budget::new(headroom, None));
            size = kept.insert(pipe.read_all(|bytes| bytes.len() as u64)?).len() as u64;
            headroom.bytes -= size;
        }
        Ok(Source { path, kept, size, is_cut: IsCut::default(), headroom })
    }

    fn blocks(&self) -> io::Result<Blocks<'_>> {
        let budget = Budget::new(self.headroom, Some(self.size));
        let file: Box<dyn Read + '_> = match &self.kept {
            Some(bytes) => Box::new(budget.track(&bytes[..])),
            None => Box::new(budget.track(File::open(self.path)?)),
        };
        Ok(Blocks::new(unpack(file, &self.is_cut)?, budget))
    }

    fn read_all(&self) -> io::Result<Vec<u8>> {
        self.blocks()?.read_all(cost_of_text)
    }

    /// A long file of JSON lines in their order; `None` if it is something else.
    fn read_lines(&self) -> Result<Option<Reading>, ReadError> {
        let mut blocks = self.blocks()?;
        let mut start = Vec::new();
        blocks.fill(&mut start, BLOCK)?;
        if blocks.is_over || !matches!(format::detect(&start), Ok(Format::JsonLines)) {
            return Ok(None);
        }
        blocks.left = start;
        read_lines(blocks)
    }
}

/// This thread reads and joins; one for each core parses. Blocks go round, so that they come
/// back in order.
fn read_lines(mut blocks: Blocks<'_>) -> Result<Option<Reading>, ReadError> {
    blocks.left = format::without_mark(&blocks.left).to_vec();
    let mut joiner = Joiner::new(Format::JsonLines);
    thread::scope(|scope| {
        let workers: Vec<Worker> = (0..cores()).map(|_| Worker::start(scope)).collect();
        let (mut sent, mut joined) = (0, 0);
        // Blocks that were parsed, to be filled again.
        let mut spare: Vec<Vec<u8>> = Vec::new();
        loop {
            while sent - joined < workers.len() * DEPTH
                && let Some(block) = blocks.next(spare.pop().unwrap_or_default())?
            {
                // Fails only if the worker has panicked, which ends the scope with its panic.
                let _ = workers[sent % workers.len()].blocks.send(block);
                sent += 1;
            }
            if joined == sent {
                return Ok(());
            }
            let Ok((chunk, bytes, block)) = workers[joined % workers.len()].parsed.recv() else {
                return Ok(());
            };
            blocks.budget.spend(bytes as u64)?;
            joiner.push(chunk);
            if !joiner.is_ordered() {
                return Ok(());
            }
            spare.push(block);
            joined += 1;
        }
    })
    .map_err(ReadError::File)?;
    match joiner.is_ordered() {
        true => Ok(Some(joiner.finish()?)),
        false => Ok(None),
    }
}

/// A thread that parses blocks.
struct Worker {
    blocks: SyncSender<Vec<u8>>,
    /// The events of a block, the memory that they will take, and the block.
    parsed: Receiver<(Chunk, usize, Vec<u8>)>,
}

impl Worker {
    fn start<'scope>(scope: &'scope Scope<'scope, '_>) -> Worker {
        let (blocks, to_parse) = sync_channel::<Vec<u8>>(DEPTH);
        let (done, parsed) = sync_channel(DEPTH);
        scope.spawn(move || {
            for block in to_parse {
                let chunk = jsonl::parse_chunk(&block);
                let bytes = chunk.history_bytes();
                if done.send((chunk, bytes, block)).is_err() {
                    // Reading has failed, and nobody waits any more.
                    return;
                }
            }
        });
        Worker { blocks, parsed }
    }
}

/// A file in blocks of whole lines.
struct Blocks<'s> {
    file: Box<dyn Read + 's>,
    /// Read, and not given out.
    left: Vec<u8>,
    is_over: bool,
    budget: Budget,
}

impl<'s> Blocks<'s> {
    fn new(file: Box<dyn Read + 's>, budget: Budget) -> Self {
        Blocks { file, left: Vec::new(), is_over: false, budget }
    }

    /// The whole file. `cost` gives the memory that a part of it needs.
    fn read_all(mut self, cost: fn(&[u8]) -> u64) -> io::Result<Vec<u8>> {
        let mut all = Vec::new();
        while !self.is_over {
            let start = all.len();
            self.fill(&mut all, BLOCK)?;
            self.budget.spend(cost(&all[start..]))?;
        }
        all.shrink_to_fit();
        Ok(all)
    }

    /// The next block, in the memory of one that is no longer needed. Only the last one may end
    /// within a line.
    fn next(&mut self, mut block: Vec<u8>) -> io::Result<Option<Vec<u8>>> {
        block.clear();
        block.append(&mut self.left);
        let mut searched = 0;
        loop {
            let end = block[searched..].iter().rposition(|&byte| byte == b'\n');
            match end {
                Some(end) if !self.is_over => {
                    let end = searched + end + 1;
                    self.left.extend_from_slice(&block[end..]);
                    block.truncate(end);
                    return Ok(Some(block));
                }
                _ if self.is_over => return Ok((!block.is_empty()).then_some(block)),
                _ => searched = block.len(),
            }
            if block.len() > BLOCK {
                // One line, which is in memory both as text and parsed.
                self.budget.allows(block.len() as u64 + cost_of_text(&block))?;
            }
            self.fill(&mut block, BLOCK)?;
        }
    }

    /// Appends so many bytes, or what is left of the file.
    fn fill(&mut self, buffer: &mut Vec<u8>, count: usize) -> io::Result<()> {
        buffer.reserve(count);
        let read = (&mut self.file).take(count as u64).read_to_end(buffer)?;
        self.is_over |= read < count;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use splitbrain_checkers::format::write_event;
    use splitbrain_checkers::history::{Event, Function, Kind, Process, Time, Value};

    use super::*;

    /// Lines of writes by one process, several blocks of them.
    fn long_history() -> Vec<u8> {
        let mut bytes = Vec::new();
        for index in 0..30_000 {
            let event = Event {
                index,
                time: Time(100 * index),
                process: Process::Client(0),
                node: Some("n1".into()),
                kind: if index % 2 == 0 { Kind::Invoke } else { Kind::Ok },
                f: Function::Write,
                key: Some("x".into()),
                value: Value::Int(index as i64),
                intended: None,
                error: None,
            };
            write_event(&event, &mut bytes);
        }
        bytes
    }

    fn read_file(bytes: &[u8]) -> Reading {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(bytes).unwrap();
        read(file.path()).unwrap()
    }

    #[test]
    fn a_long_file_reads_as_its_bytes_do() {
        let whole = long_history();
        assert!(whole.len() > 5 * BLOCK, "{}", whole.len());
        let mut broken = whole.clone();
        let end = broken.len() - 7;
        broken.truncate(end);
        for spoilt in [100, BLOCK, BLOCK + 1, 3 * BLOCK] {
            broken[spoilt] = b'\n';
        }
        let marked = [b"\xef\xbb\xbf".as_slice(), &whole].concat();
        for bytes in [&whole, &broken, &marked] {
            assert_eq!(read_file(bytes), format::read(bytes).unwrap());
        }
        // Two runs in one file, which only a look at all of it shows.
        let twice = [&whole[..], &whole].concat();
        assert_eq!(read_file(&twice), format::read(&twice).unwrap());
        assert!(read_file(&twice).has_gaps());
        assert!(read_file(&broken).problems.len() > 4);
    }

    #[test]
    fn keys_inside_values_are_found_in_a_long_file() {
        let event = |kind: &str| {
            format!("{{\"process\":0,\"type\":\"{kind}\",\"f\":\"write\",\"value\":[7,1]}}\n")
        };
        let bytes = (event("invoke") + &event("ok")).repeat(BLOCK / 80);
        assert_eq!(read_file(bytes.as_bytes()).history.operations[0].key.as_deref(), Some("7"));
    }

    #[test]
    fn a_history_that_exceeds_the_memory_limit_is_rejected() {
        let json = r#"{"process":0,"type":"invoke","f":"read"}
                      {"process":0,"type":"ok","f":"read"}"#;
        let edn = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}";
        let one_line = format!("{json}\n{{\"value\":\"{}\"}}", "x".repeat(4 * BLOCK));
        for text in
            [format!("{json}\n").repeat(20_000), format!("{edn}\n").repeat(10_000), one_line]
        {
            let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            gzip.write_all(text.as_bytes()).unwrap();
            for bytes in [gzip.finish().unwrap(), text.into_bytes()] {
                let file = tempfile::NamedTempFile::new().unwrap();
                std::fs::write(file.path(), bytes).unwrap();
                let read = |bytes| read_within(file.path(), Headroom { bytes, source: "here" });
                let error = read(3 << 20).err().unwrap().to_string();
                assert!(
                    error.contains("2 MiB of memory (two thirds of the 3 MiB here)"),
                    "{error}"
                );
                assert!(read(300 << 20).is_ok());
            }
        }
    }

    #[test]
    fn a_line_may_be_longer_than_a_block() {
        let mut bytes = long_history();
        let more = format!("{{\"unknown\":\"{}\",\"process\":9,", "x".repeat(3 * BLOCK));
        bytes.splice(0..1, more.into_bytes());
        let reading = read_file(&bytes);
        assert_eq!(reading, format::read(&bytes).unwrap());
        assert_eq!(reading.problems, []);
    }

    #[test]
    fn what_is_no_history_is_told_from_what_cannot_be_read() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "prose").unwrap();
        assert!(matches!(read(file.path()), Err(ReadError::Format(_))));
        assert!(matches!(read(Path::new("/nonexistent")), Err(ReadError::File(_))));
    }
}
