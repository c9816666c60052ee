//! Timers armed with an absolute wall-clock time: `timerfd_settime` and `timer_settime`.
//!
//! The kernel compares the expiry with the true clock, so it is translated when the timer is armed.

use std::ffi::c_long;
use std::fs::read_to_string;
use std::io::{Error, Result};

use super::time::{NANOS_PER_SECOND, Shift};
use super::tracee::{Call, Tracee};

/// The argument that points to the `itimerspec`, in both calls.
pub const SETTING: usize = 2;

const WALL_CLOCKS: [i32; 3] = [libc::CLOCK_REALTIME, libc::CLOCK_REALTIME_ALARM, libc::CLOCK_TAI];

/// Whether this system call arms a timer.
pub fn is_settime(number: u64) -> bool {
    [libc::SYS_timerfd_settime, libc::SYS_timer_settime].contains(&(number as c_long))
}

/// The call's `itimerspec` with its expiry on the true clock. `None` if the call needs no translation:
/// it is relative, disarms the timer, uses another clock, or is going to fail.
///
/// # Errors
/// If the timer's clock cannot be determined.
pub fn translated(tracee: Tracee, call: &Call, shift: Shift) -> Result<Option<[u64; 4]>> {
    let [timer, flags, setting, ..] = call.arguments;
    let mut words = [0i64; 4];
    // TFD_TIMER_ABSTIME has the same value.
    if flags as i32 & libc::TIMER_ABSTIME == 0 || tracee.read(setting, &mut words).is_err() {
        return Ok(None);
    }
    let [interval_seconds, interval_nanos, seconds, nanos] = words;
    let is_valid = seconds >= 0 && (0..NANOS_PER_SECOND).contains(&nanos);
    if !is_valid || (seconds, nanos) == (0, 0) {
        return Ok(None);
    }
    let clock = match call.number as c_long {
        libc::SYS_timerfd_settime => timerfd_clock(tracee, timer as i32),
        _ => posix_timer_clock(tracee, timer as i32)?,
    };
    if !clock.is_some_and(|clock| WALL_CLOCKS.contains(&clock)) {
        return Ok(None);
    }
    let expiry = seconds.saturating_mul(NANOS_PER_SECOND).saturating_add(nanos);
    // Zero would disarm the timer.
    let expiry = shift.true_time(expiry).max(1);
    let (seconds, nanos) = (expiry / NANOS_PER_SECOND, expiry % NANOS_PER_SECOND);
    Ok(Some([interval_seconds, interval_nanos, seconds, nanos].map(|word| word as u64)))
}

/// `None` if the descriptor is no timerfd. See proc_pid_fdinfo(5).
fn timerfd_clock(tracee: Tracee, descriptor: i32) -> Option<i32> {
    let info = read_to_string(format!("/proc/{}/fdinfo/{descriptor}", tracee.0)).ok()?;
    info.lines().find_map(|line| line.strip_prefix("clockid:")?.trim().parse().ok())
}

/// `None` if there is no such timer. See proc_pid_timers(5).
fn posix_timer_clock(tracee: Tracee, id: i32) -> Result<Option<i32>> {
    let path = format!("/proc/{}/timers", tracee.0);
    let timers = read_to_string(&path)
        .map_err(|error| Error::other(format!("cannot translate a timer: {path}: {error}")))?;
    let header = format!("ID: {id}");
    let mut lines = timers.lines().skip_while(|line| *line != header);
    Ok(lines.find_map(|line| line.strip_prefix("ClockID:")?.trim().parse().ok()))
}
