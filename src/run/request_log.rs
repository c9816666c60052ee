//! Writes `requests.jsonl`, within limits on each text, each operation and the file.

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use splitbrain_checkers::abbreviate;
use splitbrain_checkers::history::Name;
use splitbrain_targets::exchange::Exchange;

use crate::store::requests::{ExchangeRecord, RequestRecord};
use crate::support::secrets::Secrets;

/// The exchanges that are kept of one operation.
const EXCHANGES: usize = 16;
/// The bytes after which the exchanges of the load are no longer kept.
const LOAD_BYTES: usize = 24 << 20;
/// The same for final reads and retried writes, which are few and often in a counterexample.
const TOTAL_BYTES: usize = 32 << 20;

/// What a client sent for one operation.
pub(super) struct Sent<'a> {
    /// The index of its invocation in the history.
    pub operation: u64,
    /// The client's node.
    pub node: &'a Name,
    pub attempts: &'a [Vec<Exchange>],
    pub is_load: bool,
}

#[derive(Debug, Default)]
pub(super) struct RequestLog {
    path: PathBuf,
    secrets: Arc<Secrets>,
    /// Created with its first line.
    file: OnceLock<File>,
    /// The size of the lines that have exchanges.
    bytes: AtomicUsize,
    has_marked_limit: AtomicBool,
}

impl RequestLog {
    pub fn new(path: PathBuf, secrets: Arc<Secrets>) -> RequestLog {
        RequestLog { path, secrets, ..RequestLog::default() }
    }

    /// Retries and responders are recorded beyond the size limit too, because reports rely on all of them.
    pub fn append(&self, sent: &Sent<'_>) -> io::Result<()> {
        let attempts = sent.attempts.iter().enumerate();
        let mut exchanges =
            Vec::from_iter(attempts.flat_map(|(retry, all)| all.iter().map(move |it| (retry, it))));
        let mut record = RequestRecord {
            operation: sent.operation,
            retries: sent.attempts.len().saturating_sub(1),
            responder: exchanges.last().map(|(_, it)| it.node.clone()).filter(|it| it != sent.node),
            ..RequestRecord::default()
        };
        let limit = if sent.is_load && record.retries == 0 { LOAD_BYTES } else { TOTAL_BYTES };
        record.over_limit = self.bytes.load(Ordering::Relaxed) >= limit;
        if !record.over_limit {
            if exchanges.len() > EXCHANGES {
                record.omitted = exchanges.drain(EXCHANGES - 1..exchanges.len() - 1).count();
            }
            record.exchanges = exchanges.into_iter().map(|it| self.stored(it)).collect();
        }
        let marks_limit = record.over_limit && !self.has_marked_limit.swap(true, Ordering::Relaxed);
        let has_content =
            record.retries > 0 || record.responder.is_some() || !record.exchanges.is_empty();
        if has_content || marks_limit { self.write(&record) } else { Ok(()) }
    }

    fn stored(&self, (retry, exchange): (usize, &Exchange)) -> ExchangeRecord {
        // A secret that was cut in two could no longer be masked.
        let text =
            |text: &str| abbreviate::message(self.secrets.mask_text(text).trim()).into_owned();
        ExchangeRecord {
            retry,
            node: exchange.node.clone(),
            request: text(&exchange.request),
            response: exchange.response.as_deref().map(text),
        }
    }

    /// One write in append mode keeps the lines of concurrent clients whole.
    fn write(&self, record: &RequestRecord) -> io::Result<()> {
        let mut line = serde_json::to_vec(record)?;
        line.push(b'\n');
        if !record.exchanges.is_empty() {
            self.bytes.fetch_add(line.len(), Ordering::Relaxed);
        }
        let mut file = match self.file.get() {
            Some(file) => file,
            None => {
                let file = File::options().create(true).append(true).open(&self.path)?;
                self.file.get_or_init(|| file)
            }
        };
        file.write_all(&line)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use splitbrain_targets::exchange::{self, Ids};

    use super::*;

    const SECRET: &str = "correct-horse-battery";

    fn attempt(node: &str, texts: &[&str]) -> Vec<Exchange> {
        let work = async {
            for text in texts {
                exchange::sending(&node.into(), || text.to_string());
                exchange::received(|| text.to_string());
            }
        };
        exchange::attempt(Ids::fresh(), work).now_or_never().unwrap().1
    }

    /// The lines for these operations of a client of n1, in a log that has `bytes` already.
    fn logged(bytes: usize, operations: &[(bool, &[Vec<Exchange>])]) -> Vec<RequestRecord> {
        let (directory, mut secrets) = (tempfile::tempdir().unwrap(), Secrets::default());
        secrets.add(SECRET);
        let log = RequestLog::new(directory.path().join("log"), secrets.into());
        log.bytes.store(bytes, Ordering::Relaxed);
        for (operation, &(is_load, attempts)) in (0..).zip(operations) {
            log.append(&Sent { operation, node: &"n1".into(), attempts, is_load }).unwrap();
        }
        let text = std::fs::read_to_string(&log.path).unwrap_or_default();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    #[test]
    fn shortening_leaves_no_part_of_a_secret() {
        let text = format!("{}{SECRET}{}", ".".repeat(170), "ä".repeat(9_000));
        let stored = logged(0, &[(true, &[attempt("n1", &[&text])])]).remove(0).exchanges.remove(0);
        for text in [stored.request, stored.response.unwrap()] {
            assert!(text.contains(".***ä") && text.ends_with("ä (18,173 bytes)"), "{text}");
            assert!(text.chars().count() < 300);
        }
    }

    #[test]
    fn a_long_operation_keeps_its_last_exchange() {
        let attempts = [attempt("n1", &["GET"; 20]), Vec::new(), attempt("n2", &["PUT"])];
        let record = logged(0, &[(true, &attempts)]).remove(0);
        assert_eq!(
            (record.retries, record.omitted, record.responder.as_deref()),
            (2, 5, Some("n2"))
        );
        let last = &record.exchanges[EXCHANGES - 1];
        assert_eq!((last.retry, &*last.request), (2, "PUT"));
    }

    #[test]
    fn a_driver_without_exchanges_records_only_retries() {
        let records = logged(0, &[(true, &[Vec::new()]), (true, &[Vec::new(), Vec::new()])]);
        assert_eq!(records, [RequestRecord { operation: 1, retries: 1, ..Default::default() }]);
    }

    #[test]
    fn a_full_log_marks_its_limit_and_keeps_retries_and_responders() {
        let [own, other] = ["n1", "n2"].map(|node| vec![attempt(node, &["GET"])]);
        let retried = [own.clone(), own.clone()].concat();
        let kept = |bytes| {
            let all =
                [(true, &*own), (true, &*own), (true, &*other), (true, &*retried), (false, &*own)];
            let records = logged(bytes, &all);
            assert!(records.iter().all(|it| it.over_limit == it.exchanges.is_empty()));
            Vec::from_iter(records.iter().map(|it| (it.operation, it.exchanges.len())))
        };
        assert_eq!(kept(LOAD_BYTES - 1), [(0, 1), (1, 0), (2, 0), (3, 2), (4, 1)]);
        assert_eq!(kept(TOTAL_BYTES), [(0, 0), (2, 0), (3, 0)]);
    }
}
