//! Threads that wait until a time of their wall clock. The kernel compares such a deadline with the true
//! clock, so the wait is repeated with one on the true clock; when the clock is set, it is repeated again,
//! as the kernel does where somebody sets the clock of the machine.

use std::ffi::c_long;
use std::fs::read_to_string;
use std::io::Result;

use super::filter::{MARK, waits_by_wall_clock};
use super::patch;
use super::time::{NANOS_PER_SECOND, Shift};
use super::timer;
use super::tracee::{Call, Tracee};
use super::vdso::Vdso;

/// Words of the frame that `splitbrain_clock_again` expects, of which the first four are registers.
/// For a timer, an `itimerspec` takes the place of the two deadlines.
const TRUE_DEADLINE: u64 = 4 * 8;
const OWN_DEADLINE: u64 = 6 * 8;
const FRAME: u64 = 8 * 8;

/// Whether the thread seems to wait like that. What waits for something else is not to be disturbed: some
/// calls would end.
pub fn is_waiting(tracee: Tracee) -> bool {
    let call = read_to_string(format!("/proc/{}/syscall", tracee.0)).unwrap_or_default();
    let number = call.split(' ').next().and_then(|number| number.parse::<c_long>().ok());
    let waits = [libc::SYS_futex, libc::SYS_clock_nanosleep, libc::SYS_restart_syscall];
    number.is_some_and(|number| waits.contains(&number))
}

/// Lets a thread that was stopped in its wait go on waiting by the clock as it is now. One that does
/// something else by now goes on with that.
pub fn repeat(tracee: Tracee, vdso: &Vdso, shift: Shift) -> Result<()> {
    let registers = tracee.registers()?;
    let (Some(mut call), Some(again)) =
        (registers.interrupted(&tracee)?, patch::again(tracee, vdso)?)
    else {
        return Ok(());
    };
    // The kernel goes on with an interrupted `futex` by another call, with the same arguments.
    if call.number == libc::SYS_restart_syscall as u64 {
        call.number = libc::SYS_futex as u64;
    }
    let is_ours = call.arguments[4] == u64::from(MARK);
    // Lets the thread repeat the call with one argument pointing to `words` in a new frame.
    let redirect = |mut call: Call, place: usize, words: [u64; 4]| {
        let (saved, unused) = registers.saved();
        let frame = registers.stack() - unused - FRAME;
        tracee.write(frame, &saved)?;
        tracee.write(frame + TRUE_DEADLINE, &words)?;
        call.arguments[4] = MARK.into();
        call.arguments[place] = frame + TRUE_DEADLINE;
        tracee.set_registers(registers.calling(again, call).with_stack(frame))
    };
    if timer::is_settime(call.number) && !is_ours {
        let setting = timer::translated(tracee, &call, shift)?;
        return setting.map_or(Ok(()), |setting| redirect(call, timer::SETTING, setting));
    }
    let Some(place) = deadline(&call) else { return Ok(()) };
    let mut time = [0i64; 2];
    let at = call.arguments[place];
    tracee.read(if is_ours { at - TRUE_DEADLINE + OWN_DEADLINE } else { at }, &mut time)?;
    let until = shift.true_time(time[0].saturating_mul(NANOS_PER_SECOND).saturating_add(time[1]));
    let until = [until.max(0) / NANOS_PER_SECOND, until.max(0) % NANOS_PER_SECOND];
    if is_ours {
        tracee.write(at, &until.map(|word| word as u64))?;
        return tracee.set_registers(registers.calling(again, call));
    }
    redirect(call, place, [until[0], until[1], time[0], time[1]].map(|word| word as u64))
}

/// Which argument is a deadline on the wall clock, if one is.
fn deadline(Call { number, arguments }: &Call) -> Option<usize> {
    let [first, second, _, fourth, ..] = *arguments;
    if *number == libc::SYS_futex as u64 {
        (waits_by_wall_clock(second as u32) && fourth != 0).then_some(3)
    } else {
        let is_until = second as i32 & libc::TIMER_ABSTIME != 0;
        let is_sleep = *number == libc::SYS_clock_nanosleep as u64;
        (is_sleep && is_until && first as i32 == libc::CLOCK_REALTIME).then_some(2)
    }
}
