//! Postpones termination by a signal until a cleanup has finished.
//!
//! Tokio's handlers do not fit: they stay installed for the life of the process.

use std::ffi::c_int;
use std::sync::atomic::{AtomicI32, Ordering};

use nix::libc;
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, raise, sigaction};

const NOTICE: &str = "splitbrain: cleaning up. Interrupt again to exit immediately\n";

/// The number of the postponed signal, or 0.
static PENDING: AtomicI32 = AtomicI32::new(0);

/// While it exists, the first SIGINT, SIGTERM or SIGHUP is held back. It terminates the process on drop.
pub struct DeferredSignals(Vec<(Signal, SigAction)>);

impl DeferredSignals {
    /// Signals that the process handles or ignores keep their action.
    pub fn begin() -> DeferredSignals {
        let flags = SaFlags::SA_RESETHAND | SaFlags::SA_RESTART;
        let action = SigAction::new(SigHandler::Handler(postpone), flags, SigSet::empty());
        let mut replaced = Vec::new();
        for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
            // SAFETY: `postpone` is async-signal-safe.
            let Ok(previous) = (unsafe { sigaction(signal, &action) }) else { continue };
            match previous.handler() {
                SigHandler::SigDfl => replaced.push((signal, previous)),
                _ => restore(signal, &previous),
            }
        }
        DeferredSignals(replaced)
    }
}

impl Drop for DeferredSignals {
    fn drop(&mut self) {
        for (signal, previous) in &self.0 {
            restore(*signal, previous);
            if PENDING.load(Ordering::SeqCst) == *signal as c_int {
                let _ = raise(*signal);
            }
        }
    }
}

fn restore(signal: Signal, previous: &SigAction) {
    // SAFETY: the kernel returned this action for the signal.
    let _ = unsafe { sigaction(signal, previous) };
}

extern "C" fn postpone(signal: c_int) {
    PENDING.store(signal, Ordering::SeqCst);
    // SAFETY: the buffer is static, and write(2) is async-signal-safe.
    unsafe { libc::write(libc::STDERR_FILENO, NOTICE.as_ptr().cast(), NOTICE.len()) };
}
