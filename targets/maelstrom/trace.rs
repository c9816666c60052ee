//! The message trace: what the programs sent to each other and to the services, and what arrived.
//!
//! All bridges append to one file, which survives their restarts. They therefore reach the limit at the same
//! instant, and no arrival before it is missing.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use splitbrain_checkers::history::{Name, Time};

use super::rpc;

/// The file to which the bridges append, inside the sandbox.
pub const PATH: &str = "/run/splitbrain-maelstrom/trace";
/// Recording stops when the file has this many bytes.
pub const LIMIT: u64 = 32 << 20;
/// A longer `type` or body is cut after this many characters.
const LONGEST_TEXT: usize = 4096;

/// One message between two nodes, or between a node and a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedMessage {
    pub sent: Time,
    /// When it reached the destination's bridge. `None` if it did not while messages were recorded.
    pub received: Option<Time>,
    /// The program's ID of a node, or the name of a service.
    pub src: Name,
    pub dest: Name,
    #[serde(rename = "type")]
    pub kind: String,
    /// The JSON text of the body without `type`, `msg_id` and `in_reply_to`. It ends with `…` if it was cut.
    pub body: String,
}

/// The recorded messages of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Trace {
    /// In the order of their recording.
    pub messages: Vec<TracedMessage>,
    /// When the [`LIMIT`] was reached, if it was.
    pub stopped: Option<Time>,
}

/// A line of the file. A link gives each message a unique number. Times are on `CLOCK_MONOTONIC`.
#[derive(Serialize, Deserialize)]
enum Event {
    Sent(Option<u64>, TracedMessage),
    Received(u64, Time),
}

impl Trace {
    /// Reads the trace of this sandbox. `origin` is the run's time 0 on `CLOCK_MONOTONIC`; earlier messages get
    /// the time 0.
    ///
    /// # Errors
    /// The file cannot be read, for example because no bridge has started.
    pub fn collect(origin: Duration) -> io::Result<Trace> {
        Trace::read(Path::new(PATH), LIMIT, origin)
    }

    fn read(path: &Path, limit: u64, origin: Duration) -> io::Result<Trace> {
        let mut bytes = Vec::new();
        File::open(path)?.take(limit).read_to_end(&mut bytes)?;
        let (mut messages, mut in_flight, mut last) = (Vec::new(), HashMap::new(), Time(0));
        // The last line may be incomplete.
        for event in bytes.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice::<Event>) {
            match event {
                Event::Sent(number, message) => {
                    last = message.sent - origin;
                    in_flight.extend(number.map(|number| (number, messages.len())));
                    let received = number.is_none().then_some(last);
                    messages.push(TracedMessage { sent: last, received, ..message });
                }
                Event::Received(number, time) => {
                    last = time - origin;
                    if let Some(position) = in_flight.remove(&number) {
                        messages[position].received = Some(last);
                    }
                }
            }
        }
        Ok(Trace { messages, stopped: (bytes.len() as u64 == limit).then_some(last) })
    }
}

/// Appends the events of one bridge.
pub(super) struct Recorder {
    file: File,
    limit: u64,
    is_full: AtomicBool,
}

impl Recorder {
    pub fn open(path: &Path, limit: u64) -> io::Result<Recorder> {
        let file = File::options().create(true).append(true).open(path)?;
        Ok(Recorder { file, limit, is_full: AtomicBool::new(false) })
    }

    /// Call it before sending. A message without a `number` crosses no link, and always arrives.
    pub fn sent(&self, number: Option<u64>, src: &str, dest: &str, line: &str) {
        self.append(|sent| {
            let mut body = rpc::body_of(line);
            let mut take = |field: &str| body.as_object_mut()?.remove(field);
            let [kind, ..] = ["type", "msg_id", "in_reply_to"].map(&mut take);
            let kind = cut(kind.as_ref().and_then(Json::as_str).unwrap_or_default());
            let (src, dest, body) = (src.into(), dest.into(), cut(&body.to_string()));
            Event::Sent(number, TracedMessage { sent, received: None, src, dest, kind, body })
        });
    }

    pub fn received(&self, number: u64) {
        self.append(|now| Event::Received(number, now));
    }

    /// An error ends the recording, but not the node.
    fn append(&self, event: impl FnOnce(Time) -> Event) {
        let write = || -> io::Result<u64> {
            let now = Time(0) + Duration::from(clock_gettime(ClockId::CLOCK_MONOTONIC)?);
            let mut line = serde_json::to_vec(&event(now))?;
            line.push(b'\n');
            // One write, so that the lines of several bridges do not mix.
            (&self.file).write_all(&line)?;
            (&self.file).stream_position()
        };
        if !self.is_full.load(Relaxed) && !write().is_ok_and(|size| size < self.limit) {
            self.is_full.store(true, Relaxed);
        }
    }
}

fn cut(text: &str) -> String {
    let end = text.char_indices().nth(LONGEST_TEXT);
    end.map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn record(limit: u64, events: impl Fn(&Recorder, &Recorder)) -> (Trace, u64) {
        let file = tempfile::NamedTempFile::new().unwrap();
        let [first, second] = [(); 2].map(|()| Recorder::open(file.path(), limit).unwrap());
        events(&first, &second);
        let size = file.path().metadata().unwrap().len();
        (Trace::read(file.path(), limit, Duration::ZERO).unwrap(), size)
    }

    fn line(value: impl Serialize) -> String {
        json!({ "body": { "type": "gossip", "msg_id": 9, "value": value } }).to_string()
    }

    #[test]
    fn the_arrival_of_an_identical_retry_does_not_count_for_the_first_attempt() {
        let (trace, _) = record(LIMIT, |n0, n1| {
            n0.sent(Some(1), "n0", "n1", &line(7));
            n0.sent(Some(2), "n0", "n1", &line(7));
            n1.received(2);
            n1.sent(None, "n1", "lin-kv", &line("é".repeat(LONGEST_TEXT)));
        });
        let [first, retry, long] = &trace.messages[..] else { panic!("{trace:?}") };
        assert_eq!((&*first.kind, &*first.body), ("gossip", r#"{"value":7}"#));
        assert_eq!((first.received, long.received, trace.stopped), (None, Some(long.sent), None));
        assert!(retry.received >= Some(retry.sent) && long.body.ends_with("é…"));
    }

    #[test]
    fn all_bridges_stop_at_the_limit_and_miss_no_earlier_arrival() {
        let (trace, size) = record(2000, |n0, n1| {
            for number in 0..100 {
                n0.sent(Some(number), "n0", "n1", &line(number));
                n1.received(number);
            }
        });
        let (last, earlier) = trace.messages.split_last().unwrap();
        assert!(earlier.len() > 5 && earlier.iter().all(|it| it.received.is_some()), "{trace:?}");
        assert!(trace.stopped >= Some(last.sent) && size < 2400, "{size}");
    }
}
