//! Writes the history as it happens.
//!
//! An invocation is handed to the kernel (written, not buffered) before [`Recorder::record`] returns,
//! so it is in the page cache before its request leaves, and killing the controller loses no
//! operation. What went well is written with the next event, which halves the system calls: after a
//! kill it may look as if the last answers had not come, which promises less, never more. Index and
//! time are given under one lock: events are in time order in the file.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use splitbrain_checkers::abbreviate;
use splitbrain_checkers::format::{write_content, write_place};
use splitbrain_checkers::history::{Event, Function, Kind, Name, Outcome, Process, Time, Value};
use splitbrain_store::processes::Responses;
use splitbrain_support::clock::Clock;
use splitbrain_support::secrets::Secrets;

use super::feed::{self, Feed};
use super::masking::mask_error;
use super::request_log::{RequestLog, Sent};

/// In bytes. Of a longer error, such as a whole web page, only the ends are stored.
const LONGEST_ERROR: usize = 4096;

/// The open history of a run; shared by all threads.
#[derive(Debug)]
pub struct Recorder {
    clock: Clock,
    inner: Mutex<Inner>,
    feed: Arc<Feed>,
    secrets: OnceLock<Arc<Secrets>>,
    requests: OnceLock<RequestLog>,
}

#[derive(Debug)]
struct Inner {
    file: File,
    next_index: u64,
    /// Lines that the kernel does not have yet.
    waiting: Vec<u8>,
    /// When an operation last succeeded at each node.
    last_ok: Responses,
}

/// An event but for its index and time, which the recorder gives.
#[derive(Debug, Clone)]
pub struct Entry {
    pub process: Process,
    pub node: Option<Name>,
    pub kind: Kind,
    pub f: Function,
    pub key: Option<Name>,
    pub value: Value,
    pub intended: Option<Time>,
    pub error: Option<Name>,
}

impl Entry {
    /// The outcome of the operation that this entry completes.
    pub(crate) fn outcome(&self) -> Outcome {
        match self.kind {
            Kind::Ok => Outcome::Ok,
            Kind::Fail => Outcome::Fail,
            Kind::Invoke | Kind::Info => Outcome::Info,
        }
    }

    /// What the nemesis does: `f` names it, `value` says it.
    pub fn nemesis(f: &str, value: Value) -> Entry {
        Entry {
            process: Process::Nemesis,
            node: None,
            kind: Kind::Info,
            f: Function::from_name(f),
            key: None,
            value,
            intended: None,
            error: None,
        }
    }
}

impl Recorder {
    /// Creates the file; it must not be there yet.
    pub fn create(path: &Path, clock: Clock) -> io::Result<Recorder> {
        let file = File::options().append(true).create_new(true).open(path)?;
        Ok(Recorder::to(file, clock))
    }

    /// Records to an open file.
    pub fn to(file: File, clock: Clock) -> Recorder {
        let inner = Inner {
            file,
            next_index: 0,
            waiting: Vec::with_capacity(1024),
            last_ok: Responses::new(),
        };
        Recorder {
            clock,
            inner: Mutex::new(inner),
            feed: Arc::default(),
            secrets: OnceLock::new(),
            requests: OnceLock::new(),
        }
    }

    /// Sets the file for requests, and the secrets that are masked in them and in errors. Call it once, before
    /// the first operation.
    pub(crate) fn prepare(&self, requests: PathBuf, secrets: &Arc<Secrets>) {
        self.requests.get_or_init(|| RequestLog::new(requests, Arc::clone(secrets)));
        self.mask(secrets);
    }

    /// Sets the secrets that are masked in errors.
    pub(crate) fn mask(&self, secrets: &Arc<Secrets>) {
        if !secrets.is_empty() {
            self.secrets.get_or_init(|| Arc::clone(secrets));
        }
    }

    /// A driver's error as it may be stored.
    pub(crate) fn mask_error(&self, error: &str) -> String {
        self.secrets.get().map_or_else(|| error.into(), |secrets| mask_error(secrets, error))
    }

    /// Shortening comes second, because it could leave a part of a secret.
    fn stored_error(&self, error: &str) -> String {
        let masked = self.mask_error(error);
        if masked.len() > LONGEST_ERROR { abbreviate::message(&masked).into() } else { masked }
    }

    /// The feed on which every recorded event is published.
    pub(crate) fn feed(&self) -> &Arc<Feed> {
        &self.feed
    }

    /// Appends an event and returns its time. An error means that the history is incomplete
    /// from here on, so the run has to end.
    pub fn record(&self, entry: Entry) -> io::Result<Time> {
        self.record_indexed(entry).map(|(_, time)| time)
    }

    pub(crate) fn keeps_exchanges(&self) -> bool {
        self.requests.get().is_some_and(RequestLog::keeps_exchanges)
    }

    pub(crate) fn record_requests(&self, sent: &Sent<'_>) -> io::Result<()> {
        self.requests.get().map_or(Ok(()), |log| log.append(sent))
    }

    /// As [`record`](Self::record), and also returns the event's index.
    pub(crate) fn record_indexed(&self, entry: Entry) -> io::Result<(u64, Time)> {
        // These include `end`, after which the analysis reads the requests.
        if let (Process::Nemesis, Some(requests)) = (&entry.process, self.requests.get()) {
            requests.flush()?;
        }
        // What others wait for is as little as can be: whatever does not depend on the place in the
        // file is written down before.
        let mut content = Vec::with_capacity(256);
        let may_wait = entry.kind == Kind::Ok;
        let event = Event {
            index: 0,
            time: Time(0),
            process: entry.process,
            node: entry.node,
            kind: entry.kind,
            f: entry.f,
            key: entry.key,
            value: entry.value,
            intended: entry.intended,
            error: entry.error.map(|error| self.stored_error(&error).into()),
        };
        write_content(&event, &mut content);
        let mut inner = self
            .inner
            .lock()
            .map_err(|_| io::Error::other("a thread panicked while writing the history"))?;
        let inner = &mut *inner;
        let time = self.clock.now();
        write_place(inner.next_index, time, &mut inner.waiting);
        inner.waiting.extend_from_slice(&content);
        let index = inner.next_index;
        self.feed
            .publish(|| feed::Event::History(Arc::new(Event { index, time, ..event.clone() })));
        inner.next_index += 1;
        if let (true, Some(node)) = (may_wait, event.node) {
            inner.last_ok.insert(node, time);
        }
        if !may_wait {
            let written = inner.file.write_all(&inner.waiting);
            inner.waiting.clear();
            written?;
        }
        Ok((index, time))
    }

    /// When an operation last succeeded at each node.
    pub(crate) fn last_ok(&self) -> Responses {
        self.inner.lock().map(|inner| inner.last_ok.clone()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_readable_before_record_returns_and_indices_follow_time() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl");
        let recorder = Recorder::create(&path, Clock::start()).unwrap();
        recorder.record(Entry::nemesis("phase", "healthy".into())).unwrap();
        let written = std::fs::read_to_string(&path).unwrap();
        assert!(written.starts_with(r#"{"index":0,"time":"#), "{written}");
        assert!(written.ends_with("}\n"), "{written}");
        recorder.record(Entry::nemesis("phase", "settle".into())).unwrap();
        let events: Vec<serde_json::Value> = std::fs::read_to_string(&path)
            .unwrap()
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect();
        assert_eq!(events[1]["index"], 1);
        assert!(events[0]["time"].as_u64() <= events[1]["time"].as_u64());
    }

    #[test]
    fn what_went_well_is_written_with_the_next_event() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl");
        let recorder = Recorder::create(&path, Clock::start()).unwrap();
        let kinds = [Kind::Invoke, Kind::Ok, Kind::Invoke, Kind::Fail, Kind::Ok, Kind::Info];
        let lines = kinds.map(|kind| {
            recorder.record(Entry { kind, ..Entry::nemesis("read", Value::Nil) }).unwrap();
            std::fs::read_to_string(&path).unwrap().lines().count()
        });
        assert_eq!(lines, [1, 1, 3, 4, 4, 6]);
    }

    #[test]
    fn an_old_history_is_never_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl");
        std::fs::write(&path, "precious").unwrap();
        assert!(Recorder::create(&path, Clock::start()).is_err());
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "precious");
    }
}
