//! The process that serves a disk.

use std::collections::HashMap;
use std::mem::ManuallyDrop;
use std::path::Path;
use std::sync::mpsc;
use std::{fs, io, thread};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use serde_json::Value;
use splitbrain_injectors::disk::{ArmedBreakpoint, Base, Disk};

use super::protocol::{BreakpointRequest, DiskRequest, Message, Request, Response};
use crate::image::Tree;

/// The file with the disk's initial [`Tree`], if it has one, in its backing directory before the mount.
pub(super) const BASE: &str = "base.json";

/// Serves a disk until standard input is closed.
pub fn serve_disk(folder: &Path, behind: &Path) -> io::Result<()> {
    // The disk holds a descriptor for every cached inode, and the soft limit is often only 1,024.
    let (_, limit) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, limit, limit)?;
    let base = match fs::read(behind.join(BASE)) {
        Ok(tree) => Some(Box::new(serde_json::from_slice::<Tree>(&tree)?) as Box<dyn Base>),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    let disk = Disk::mount_over(base, folder, behind, move |error| {
        send(&Message::Failure(format!(
            "splitbrain's simulated disk ran out of file descriptors: {error}\n\
             It needs one for each file in the data directory, and the hard limit is {limit}. Raise \
             that limit (`ulimit -Hn`) and run again. The database is not at fault."
        )));
    });
    match disk {
        // A failed run still needs the backing files, so they stay mounted until the sandbox ends.
        Ok(disk) => serve(&ManuallyDrop::new(disk)),
        Err(error) => requests().try_for_each(|request| {
            respond(request?.0, Err(format!("cannot mount the simulated disk: {error}")));
            Ok(())
        }),
    }
}

/// A disk request can block until a breakpoint is released, so those requests have their own thread.
fn serve(disk: &Disk) -> io::Result<()> {
    thread::scope(|scope| {
        let (queue, queued) = mpsc::channel();
        scope.spawn(move || {
            for (number, request) in queued {
                respond(number, execute(disk, request).map_err(|error| error.to_string()));
            }
        });
        let mut armed = HashMap::new();
        for request in requests() {
            match request? {
                (number, Request::Disk(request)) => {
                    queue.send((number, request)).map_err(io::Error::other)?;
                }
                (number, Request::Breakpoint(request)) => {
                    control(disk, &mut armed, number, request)
                }
            }
        }
        Ok(())
    })
}

fn requests() -> impl Iterator<Item = io::Result<(u64, Request)>> {
    io::stdin().lines().map(|line| Ok(serde_json::from_str(&line?)?))
}

fn respond(number: u64, response: Response) {
    send(&Message::Response(number, response));
}

fn send(message: &Message) {
    println!("{}", serde_json::to_string(message).expect("a message is plain JSON"));
}

fn execute(disk: &Disk, request: DiskRequest) -> io::Result<Value> {
    match request {
        DiskRequest::AddMount(folder) => disk.add_mount(&folder)?,
        DiskRequest::Sync => disk.sync(),
        DiskRequest::Flush => return Ok(disk.flush().into()),
        DiskRequest::PowerOff => disk.power_off(),
        DiskRequest::PowerOn(survivors) => {
            return Ok(serde_json::to_value(disk.power_on_with_damage(survivors)?)?);
        }
        DiskRequest::Begin(trouble) => disk.begin(trouble)?,
        DiskRequest::End(trouble) => return Ok(disk.end(trouble)?.into()),
        DiskRequest::Flip { pattern, bits, seed } => {
            return Ok(serde_json::to_value(disk.flip(&pattern, bits, seed)?)?);
        }
        DiskRequest::Truncate { pattern, bytes, seed } => {
            return Ok(serde_json::to_value(disk.truncate(&pattern, bytes, seed)?)?);
        }
        DiskRequest::DiscardWritesOf(writers, survivors) => {
            return Ok(serde_json::to_value(disk.discard_writes_of(&writers, survivors)?)?);
        }
        DiskRequest::TakeCallCounts => return Ok(serde_json::to_value(disk.take_call_counts())?),
        DiskRequest::TakeFailedCalls => return Ok(serde_json::to_value(disk.take_failed_calls())?),
        DiskRequest::NeverSynced => return Ok(serde_json::to_value(disk.never_synced())?),
        DiskRequest::IgnoreCalls(is_ignoring) => disk.ignore_calls(is_ignoring),
        DiskRequest::StartRecord => disk.start_record()?,
        DiskRequest::EndRecord(number) => {
            return Ok(serde_json::to_value(disk.end_record(number)?)?);
        }
        DiskRequest::CrashStateDigests(record, crashes) => {
            return Ok(disk.crash_state_digests(record, &crashes)?.into());
        }
        DiskRequest::EnterCrashState(record, crash) => {
            return Ok(serde_json::to_value(disk.enter_crash_state(record, crash)?)?);
        }
        DiskRequest::LeaveCrashStates => disk.leave_crash_states()?,
    }
    Ok(Value::Null)
}

fn control(
    disk: &Disk,
    armed: &mut HashMap<u64, ArmedBreakpoint>,
    number: u64,
    request: BreakpointRequest,
) {
    match request {
        BreakpointRequest::Arm(id, breakpoint) => {
            let on_hit = move |path: &Path| respond(number, Ok(path.to_string_lossy().into()));
            armed.insert(id, disk.arm(breakpoint, on_hit));
            return;
        }
        BreakpointRequest::Ping => {}
        BreakpointRequest::FailCalls(id) => {
            armed.get(&id).into_iter().for_each(ArmedBreakpoint::fail_calls);
        }
        BreakpointRequest::Disarm(id) => drop(armed.remove(&id)),
    }
    respond(number, Ok(Value::Null));
}
