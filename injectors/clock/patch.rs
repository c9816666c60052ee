//! Gives a program that has just begun the clock of its node.

use std::ffi::{c_int, c_long};
use std::fs::File;
use std::io::{Error, Result};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::path::Path;
use std::slice;

use super::notice::send;
use super::page::{CODE, SIZE};
use super::tracee::{Call, EVENT_STOP, Tracee};
use super::vdso::{Function, Vdso};

// In `code_*.s`, in this order.
unsafe extern "C" {
    safe static splitbrain_clock_code: u8;
    safe static splitbrain_clock_gettime: u8;
    safe static splitbrain_clock_gettimeofday: u8;
    safe static splitbrain_clock_time: u8;
    safe static splitbrain_clock_again: u8;
    safe static splitbrain_clock_words: u8;
    safe static splitbrain_clock_end: u8;
}

/// What takes the place of the vDSO's functions.
pub fn code() -> &'static [u8] {
    let length = place(&splitbrain_clock_end) as usize;
    // SAFETY: from the first to the last label it is one piece, which nobody changes.
    unsafe { slice::from_raw_parts(&raw const splitbrain_clock_code, length) }
}

/// How far behind the beginning of the code a label is.
fn place(label: &'static u8) -> u64 {
    (&raw const *label).addr() as u64 - (&raw const splitbrain_clock_code).addr() as u64
}

/// Of a process that has stopped because a program begins, of which nothing has run: lets its vDSO's
/// functions be ours, with the clock in that file.
///
/// # Errors
/// Why it keeps the true clock; ESRCH if it has ended.
pub fn patch(tracee: Tracee, vdso: &Vdso, clock: &Path) -> Result<()> {
    let base = base(tracee)?;
    // No signal comes in between, but for SIGSTOP.
    let (mut before, all) = (0u64, u64::MAX);
    let size = size_of::<u64>() as u64;
    tracee.ask(libc::PTRACE_GETSIGMASK as c_long, size, &raw mut before as u64)?;
    tracee.ask(libc::PTRACE_SETSIGMASK as c_long, size, &raw const all as u64)?;
    let mut is_stopped = false;
    let done = replace(tracee, vdso, base, clock, &mut is_stopped);
    tracee.ask(libc::PTRACE_SETSIGMASK as c_long, size, &raw const before as u64)?;
    if is_stopped {
        // SAFETY: a plain system call.
        unsafe { libc::kill(tracee.0, libc::SIGSTOP) };
    }
    done
}

fn replace(
    tracee: Tracee,
    vdso: &Vdso,
    base: u64,
    clock: &Path,
    is_stopped: &mut bool,
) -> Result<()> {
    // The end of `execve` overwrites the result: step past it.
    go_on(tracee, libc::PTRACE_SYSCALL as c_long, is_stopped)?;
    let before = tracee.registers()?;
    let mut call = |number: c_long, arguments: [u64; 6]| -> Result<u64> {
        let call = Call { number: number as u64, arguments };
        tracee.set_registers(before.calling(base + vdso.system_call, call))?;
        go_on(tracee, libc::PTRACE_SINGLESTEP as c_long, is_stopped)?;
        match tracee.registers()?.result() as i64 {
            error @ -4095..0 => Err(Error::from_raw_os_error(-error as i32)),
            result => Ok(result as u64),
        }
    };
    let mut path = clock.as_os_str().as_encoded_bytes().to_vec();
    path.resize(path.len() / 8 * 8 + 8, 0);
    let path: Vec<u64> =
        path.as_chunks().0.iter().map(|bytes| u64::from_ne_bytes(*bytes)).collect();
    // Below the stack, where the new program has nothing yet.
    let scratch = (before.stack() - 256 - 8 * path.len().max(MESSAGE_WORDS) as u64) & !15;
    tracee.write(scratch, &path)?;
    let mut map = || -> Result<(u64, u64)> {
        let (read, execute) = (libc::PROT_READ as u64, libc::PROT_EXEC as u64);
        let (shared, private) = (libc::MAP_SHARED as u64, libc::MAP_PRIVATE as u64);
        let (here, size) = (libc::AT_FDCWD as u64, SIZE as u64);
        let opened = call(libc::SYS_openat, [here, scratch, libc::O_RDONLY as u64, 0, 0, 0]);
        let file = opened.or_else(|unreachable| {
            pass(tracee, clock, scratch, &mut call).map_err(|error| match error.raw_os_error() {
                Some(libc::ESRCH) => error,
                _ => Error::other(format!(
                    "it cannot open {} ({unreachable}), nor receive it ({error})",
                    clock.display()
                )),
            })
        })?;
        let data = call(libc::SYS_mmap, [0, size, read, shared, file, 0]);
        let code = call(libc::SYS_mmap, [0, size, read | execute, private, file, CODE as u64]);
        call(libc::SYS_close, [file, 0, 0, 0, 0, 0])?;
        Ok((data?, code?))
    };
    let mapped = map();
    tracee.set_registers(before)?;
    let (data, code) = mapped?;
    let words = [data, base + vdso.gettime, base + vdso.gettimeofday];
    tracee.write(code + place(&splitbrain_clock_words), &words)?;
    vdso.symbols.iter().try_for_each(|(at, function)| {
        let label = match function {
            Function::Gettime => &splitbrain_clock_gettime,
            Function::Gettimeofday => &splitbrain_clock_gettimeofday,
            Function::Time => &splitbrain_clock_time,
        };
        tracee.write(base + at, &[(code + place(label)).wrapping_sub(base)])
    })
}

/// A `msghdr`, and a control message with one descriptor.
const MESSAGE_WORDS: usize = 10;

/// Gives a file to a process that has another root, and returns its descriptor there. `call` makes a
/// system call in the process, and `scratch` is free memory of it. Requires Linux 5.6.
fn pass(
    tracee: Tracee,
    file: &Path,
    scratch: u64,
    call: &mut dyn FnMut(c_long, [u64; 6]) -> Result<u64>,
) -> Result<u64> {
    let own = |descriptor: c_long| match descriptor {
        -1 => Err(Error::last_os_error()),
        // SAFETY: the kernel has just created it.
        descriptor => Ok(unsafe { OwnedFd::from_raw_fd(descriptor as c_int) }),
    };
    call(libc::SYS_socketpair, [libc::AF_UNIX as u64, libc::SOCK_DGRAM as u64, 0, scratch, 0, 0])?;
    let mut pair: [c_int; 2] = [0; 2];
    tracee.read(scratch, &mut pair)?;
    let mut receive = || {
        // SAFETY: a system call without pointers.
        let process = own(unsafe { libc::syscall(libc::SYS_pidfd_open, tracee.0, 0) })?;
        // SAFETY: as above.
        let sender =
            own(unsafe { libc::syscall(libc::SYS_pidfd_getfd, process.as_raw_fd(), pair[0], 0) })?;
        send(sender.as_raw_fd(), b"", Some(File::open(file)?.as_raw_fd()), 0)?;
        // No address and no data. The control message has 24 bytes, and its descriptor is at offset 16.
        let control = scratch + 56;
        let message: [u64; MESSAGE_WORDS] = [0, 0, 0, 0, control, 24, 0, 0, 0, u64::MAX];
        tracee.write(scratch, &message)?;
        call(libc::SYS_recvmsg, [pair[1] as u64, scratch, libc::MSG_DONTWAIT as u64, 0, 0, 0])?;
        let mut descriptor: [c_int; 1] = [-1];
        tracee.read(control + 16, &mut descriptor)?;
        u64::try_from(descriptor[0]).map_err(|_| Error::from_raw_os_error(libc::EMFILE))
    };
    let received = receive();
    for end in pair {
        call(libc::SYS_close, [end as u64, 0, 0, 0, 0, 0])?;
    }
    received
}

/// Lets it run until what was requested has happened.
fn go_on(tracee: Tracee, request: c_long, is_stopped: &mut bool) -> Result<()> {
    loop {
        tracee.ask(request, 0, 0)?;
        let status = tracee.stopped()?;
        let (signal, event) = (libc::WSTOPSIG(status), status >> 16);
        if event == 0 && signal & !SYSTEM_CALL_STOP == libc::SIGTRAP {
            return Ok(());
        }
        // Nothing of it has run: what was to stop it does so afterwards.
        *is_stopped |= signal == libc::SIGSTOP || event == EVENT_STOP && signal != libc::SIGTRAP;
    }
}

/// In the signal of a stop at a system call, with PTRACE_O_TRACESYSGOOD.
const SYSTEM_CALL_STOP: c_int = 0x80;

/// Where `splitbrain_clock_again` is in a process; none if it keeps the true clock.
pub fn again(tracee: Tracee, vdso: &Vdso) -> Result<Option<u64>> {
    let base = base(tracee)?;
    let gettime = vdso.symbols.iter().find(|(_, function)| *function == Function::Gettime);
    let (at, _) = gettime.expect("the vDSO has it");
    let mut value = [0u64];
    tracee.read(base + at, &mut value)?;
    let code = base.wrapping_add(value[0]).wrapping_sub(place(&splitbrain_clock_gettime));
    Ok((value[0] != vdso.gettime).then(|| code + place(&splitbrain_clock_again)))
}

/// Where a process has its vDSO.
fn base(tracee: Tracee) -> Result<u64> {
    let table = std::fs::read(format!("/proc/{}/auxv", tracee.0))?;
    if table.is_empty() {
        // It has no memory any more.
        return Err(Error::from_raw_os_error(libc::ESRCH));
    }
    let (words, _) = table.as_chunks();
    let words: Vec<u64> = words.iter().map(|bytes| u64::from_ne_bytes(*bytes)).collect();
    let mut entries = words.chunks_exact(2);
    let entry = entries.find(|entry| entry[0] == libc::AT_SYSINFO_EHDR);
    entry
        .map(|entry| entry[1])
        .ok_or_else(|| Error::other("it has no 64-bit vDSO. 32-bit programs are not supported"))
}
