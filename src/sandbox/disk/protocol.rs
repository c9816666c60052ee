//! The JSON lines between the controller and the process that serves a disk.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use splitbrain_injectors::disk::{Breakpoint, Crash, Survivors, Trouble};

/// A line of the server's input is a number and a request.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    Disk(DiskRequest),
    Breakpoint(BreakpointRequest),
}

/// Executed in order. Some block while a call is held at a breakpoint.
#[derive(Debug, Serialize, Deserialize)]
pub enum DiskRequest {
    AddMount(PathBuf),
    Sync,
    Flush,
    PowerOff,
    PowerOn(Survivors),
    DiscardWritesOf(Vec<u64>, Survivors),
    Begin(Trouble),
    End(Trouble),
    Flip { pattern: String, bits: u32, seed: u64 },
    Truncate { pattern: String, bytes: Option<u64>, seed: u64 },
    TakeCallCounts,
    TakeFailedCalls,
    NeverSynced,
    IgnoreCalls(bool),
    StartRecord,
    EndRecord(usize),
    CrashStateDigests(usize, Vec<Crash>),
    EnterCrashState(usize, Crash),
    LeaveCrashStates,
}

/// Executed in order, without waiting for any [`DiskRequest`]. The controller numbers the breakpoints.
#[derive(Debug, Serialize, Deserialize)]
pub enum BreakpointRequest {
    /// The response comes at the hit, with the matching path.
    Arm(u64, Breakpoint),
    /// The response shows that the requests before it have taken effect.
    Ping,
    FailCalls(u64),
    Disarm(u64),
}

impl From<BreakpointRequest> for Request {
    fn from(request: BreakpointRequest) -> Request {
        Request::Breakpoint(request)
    }
}

pub type Response = Result<Value, String>;

/// A line of the server's output.
#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// To the request with this number.
    Response(u64, Response),
    /// The disk itself failed.
    Failure(String),
}
