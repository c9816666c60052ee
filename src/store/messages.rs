//! The messages of a Maelstrom program: `messages.json` has the counts, and `messages.jsonl` the trace.
//! docs/your-store.md#network defines their fields.

use std::io;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Time;
use splitbrain_targets::driver::MessageCounts;
use splitbrain_targets::maelstrom::trace::Trace;

use super::{MESSAGE_TRACE, MESSAGES, RunFolder};

#[derive(Serialize, Deserialize)]
struct Totals {
    #[serde(flatten)]
    counts: MessageCounts,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    trace_stopped: Option<Time>,
}

impl RunFolder {
    pub fn write_messages(&self, counts: MessageCounts, trace: &Trace) -> io::Result<()> {
        let mut lines = Vec::new();
        for message in &trace.messages {
            serde_json::to_writer(&mut lines, message)?;
            lines.push(b'\n');
        }
        self.write(MESSAGE_TRACE, &lines)?;
        self.write_json(MESSAGES, &Totals { counts, trace_stopped: trace.stopped })
    }

    /// `None` if the run has no readable trace.
    pub fn message_trace(&self) -> Option<Trace> {
        let trace = Trace {
            stopped: self.read_json::<Totals>(MESSAGES).ok()?.trace_stopped,
            messages: self.lines(MESSAGE_TRACE).ok()?,
        };
        self.path.join(MESSAGE_TRACE).exists().then_some(trace)
    }
}
