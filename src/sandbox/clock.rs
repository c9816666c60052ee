//! A node's wall clock, and a probe process on the node that reads it to verify the skew and the heal.

use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_injectors::clock::{Clock, Course, Skew};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio::time::timeout;

use super::node::NodeEntry;

/// The tolerance between the requested and the measured offset.
const EXACT_NS: i64 = 1_000_000;
/// How long the probe may take to measure the requested offset.
const WITHIN: Duration = Duration::from_secs(5);

/// One fault's access to a node's clock. The probe runs until this is dropped.
pub struct NodeClock {
    clock: Arc<Clock>,
    skew: Skew,
    readings: watch::Receiver<Reading>,
    /// Ended when this is dropped.
    _reader: Child,
}

/// The probe's latest report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reading {
    /// The offset from the host's clock in nanoseconds. Negative means behind.
    pub ahead: i64,
    /// The number of reports: one at the start, and one for each change of the offset.
    pub changes: u32,
}

impl NodeClock {
    pub(super) fn read(clock: Arc<Clock>, entry: NodeEntry) -> io::Result<NodeClock> {
        let mut command = Command::new("/proc/self/exe");
        // An interrupt from the terminal is not for it.
        command.arg("clock").process_group(0).kill_on_drop(true);
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        // SAFETY: `enter` makes system calls only.
        unsafe { command.pre_exec(move || entry.enter()) };
        let mut reader = command.spawn()?;
        let output = reader.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let (say, readings) = watch::channel(Reading::default());
        tokio::spawn(async move {
            let mut lines = BufReader::new(output).lines();
            while let Ok(Some(line)) = lines.next_line().await {
                let Ok(ahead) = line.parse() else { return };
                say.send_modify(|reading| {
                    *reading = Reading { ahead, changes: reading.changes + 1 };
                });
            }
        });
        Ok(NodeClock { skew: clock.add_skew(), clock, readings, _reader: reader })
    }

    /// Sets the skew for all processes of the node. It adds to the skews of other faults.
    ///
    /// # Errors
    /// As for [`Clock::set`].
    pub fn set(&self, course: Course) -> io::Result<()> {
        self.skew.set(course)
    }

    /// Waits until the probe measures the requested offset, to within a millisecond.
    ///
    /// # Errors
    /// If it does not within five seconds, or if the clock of some program could not be skewed.
    pub async fn agrees(&self) -> io::Result<Reading> {
        if let Some(complaint) = self.clock.clocks().complaints().into_iter().next() {
            return Err(io::Error::other(complaint));
        }
        let mut readings = self.readings.clone();
        let is_asked = |reading: &Reading| {
            reading.changes > 0 && (reading.ahead - self.clock.ahead()).abs() < EXACT_NS
        };
        let read = timeout(WITHIN, readings.wait_for(is_asked)).await;
        if let Ok(Ok(reading)) = read {
            return Ok(*reading);
        }
        let (found, asked) = (*self.readings.borrow(), self.clock.ahead());
        let why = match found.changes {
            0 => "the clock probe on the node reported nothing".to_string(),
            _ => format!("the node's clock offset is {} ns instead of {asked} ns", found.ahead),
        };
        Err(io::Error::other(why))
    }
}
